//! The client's tests form one program, so that they are linked once and a long test does not hold up the others.
//!
//! To run one topic: `cargo test --workspace --test client tampering`.

#![allow(clippy::unwrap_used, reason = "test code")]

#[path = "common/cards.rs"]
mod cards;
mod common;

mod analyse;
mod anomalies;
mod audit;
mod ceremony;
mod certain;
mod cli;
mod copies;
mod counting;
mod court;
mod court_story;
mod definition;
mod doubts;
mod election;
mod entry_index;
mod evening;
mod evidence;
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
mod monitor;
mod nist;
mod older_rules;
mod paper_audit;
mod parallel_readers;
mod prelude;
mod programs;
mod protocols;
mod published_readers;
mod receipts;
mod registry;
mod registry_service;
mod second_round;
mod share_holders;
mod signer_warnings;
mod start_page;
mod station;
mod station_day;
mod tables;
mod tampering;
