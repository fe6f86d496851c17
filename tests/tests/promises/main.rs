//! Every public path and plain method of commits 0c3142f and 79e1e5b, in one generated file for each crate.
//!
//! The test is that these files compile. An item that moves or is renamed must leave a re-export or a hidden alias.

#![allow(unused_imports, deprecated, clippy::all, reason = "generated")]

mod client;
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
