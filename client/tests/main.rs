//! The client's tests form one program, so that they are linked once and a long test does not hold up the others.
//!
//! To run one topic: `cargo test --workspace --test client ceremony`.

#![allow(clippy::unwrap_used, reason = "test code")]

mod analyse;
mod cards;
mod ceremony;
mod certain;
mod cli;
mod court_story;
mod definition;
mod doubts;
mod exports;
mod falsification;
mod founding;
mod fuzz;
mod fuzz_files;
mod governance;
mod inbox;
mod keys;
mod languages;
mod legal_choices;
mod mirror;
mod nist;
mod older_rules;
mod paper_audit;
mod parallel_readers;
mod prelude;
mod programs;
mod protocols;
mod published_readers;
mod receipts;
mod registry_service;
mod roll_import;
mod second_round;
mod signer_warnings;
mod start_page;
mod station;
mod station_day;
mod succession;
mod tables;
