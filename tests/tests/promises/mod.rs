//! Every public path and plain method of the promised commits. Those of 0c3142f and 79e1e5b are in one generated file
//! for each crate, and each later commit has a file with what it added.
//!
//! The test is that these files compile. An item that moves or is renamed must leave a re-export or a hidden alias.
//! `.ci/api` also checks variants, fields, signatures and traits: see `docs/reference/compatibility.md`.

#![allow(unused_imports, deprecated, elided_lifetimes_in_paths, clippy::all, reason = "generated")]

/// Imports the listed members of each module.
macro_rules! paths {
    ($($($module:ident)::+: $($name:ident)+;)+) => {
        $(use $($module)::+::{$($name as _),+};)+
    };
}

/// Names the listed methods of each type.
macro_rules! methods {
    ($($owner:ty: $($name:ident)+;)+) => {
        #[test]
        fn every_method_is_still_there() {
            $($(let _ = <$owner>::$name;)+)+
        }
    };
}

mod client;
mod commit_4c3ac42;
mod commit_b40eb4a;
mod commit_bb471c21;
mod consensus;
mod device;
mod keys;
mod ledger;
mod node;
mod platform;
mod proof;
mod site;
mod tables;
mod verify;
mod words;
