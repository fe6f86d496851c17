//! The steps behind the commands, the office's pages and the practice election.
//!
//! ```text
//! table ─► define ─► election files ─► rehearsal, or the ordinary ceremony ─► ledger
//! table ─► import: compare with the audited ledger ─► filing: sign, journal, submit ─► scans
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | [`tasks`] | the steps below with the options that pages use |
//! | [`prepare`] | definitions, keys and the founding ceremony |
//! | [`registry`] | the voter roll and its tag keys |
//! | [`record`] | drafts, signs and submits records and their documents; [`warnings`] says what signers should know |
//! | [`open_seats`] | the contests that are undecided, and the steps that would decide them |
//! | [`holders`] | opens the totals of hidden counts |
//! | [`verify`] | audits, receipts, bundles and copies |
//! | [`support`] | files, keys, sources, reports, errors and the process runner |
//! | [`define`] | writes an election's files from a table of stations or results |
//! | [`rehearsal`] | founds a rehearsal whose keys are all on this machine |
//! | [`import`] | finds the rows that are new or have changed |
//! | [`filing`] | submits records so that an interrupted run leaves no duplicates |
//! | [`scans`] | adds scans to protocols that are already published |
//! | [`mirror_site`] | renders a mirror's pages |
//!
//! These steps are commands, but know nothing about terminals or servers. A step's options are declared once, in the
//! `options.rs` beside it: clap parses them from a command line, and a page fills them in. The doc comments on their
//! fields become `--help`. A step runs in a [`Session`](support::session::Session), which hands its report, as text,
//! JSON or a page for printing, and its notices and questions to a terminal or a page. Where a guess has no support, a
//! step asks or fails.

#![allow(missing_docs, reason = "only Tamga's own crates use these items")]

pub mod define;
mod error;
pub mod filing;
pub mod holders;
pub mod import;
pub mod mirror_site;
pub mod open_seats;
pub mod papers;
pub mod prepare;
pub mod record;
pub mod registry;
pub mod rehearsal;
pub mod scans;
pub mod support;
pub mod tasks;
pub mod verify;
pub mod warnings;

pub use error::WorkflowError;
pub use tamga_import::table::{self, Notice, Problem, RowProblem};

/// Receives the number of finished items, and their total.
pub type Progress<'a> = &'a (dyn Fn(u64, u64) + Sync);
