//! The ledger's tests by topic, in one program so that they are linked only once. The vectors have their own.
//!
//! To run one topic, use `cargo test --workspace --test ledger tally`.

#![allow(clippy::unwrap_used, reason = "test code")]

mod assessment;
mod audit;
mod batch_verify;
mod commitment;
mod counting;
mod courier;
mod custody;
mod drafting;
mod epochs;
mod evidence;
mod forms;
mod governance;
mod hidden;
mod inquiry;
mod later_kinds;
mod legal;
mod papers;
mod prelude;
mod publication;
mod refusals;
mod rules;
mod saved;
mod stated_outcomes;
mod stations;
mod status;
mod stories;
mod tally;
mod verdicts;
