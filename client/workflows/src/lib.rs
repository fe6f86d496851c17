//! The steps behind the commands and pages that publish a commission's protocols (docs/guides/publish-protocols.md).
//! Nothing here is part of the API.
//!
//! ```text
//! table ─► define ─► election files ─► rehearsal, or the ordinary ceremony ─► ledger
//! table ─► import: compare with the audited ledger ─► filing: sign, journal, submit ─► scans
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | [`table`] | reads a table, and works out what each column holds |
//! | [`define`] | writes an election's files from a table of stations or results |
//! | [`rehearsal`] | founds a rehearsal whose keys are all on this machine |
//! | [`import`] | finds the rows that are new or have changed |
//! | [`filing`] | submits records so that an interrupted run leaves no duplicates |
//! | [`scans`] | adds scans to protocols that are already published |
//!
//! This crate knows nothing about terminals or HTML, and starts no processes. A step returns its result with the
//! [`Notice`]s that the caller must show. Where a guess has no support, it fails with an error that names the option.

#![doc(hidden)]

pub mod define;
mod error;
pub mod filing;
pub mod import;
mod notice;
pub mod rehearsal;
pub mod scans;
pub mod table;

pub use error::WorkflowError;
pub use notice::{Notice, Problem, RowProblem};

/// Receives the number of finished items, and their total.
pub type Progress<'a> = &'a (dyn Fn(u64, u64) + Sync);
