//! The risk-limiting audit of paper ballots, with its descriptions for people.
//!
//! The assessment reads the audit's sample, so the arithmetic is in [`tamga_ledger::paper_audit`]. This crate adds
//! [`words`], which the ledger cannot have because it knows no language.

pub mod words;

pub use tamga_ledger::paper_audit::*;
