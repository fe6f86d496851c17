//! Imports the tables that people bring: lists of voters, candidates, stations and members, protocols, results and
//! scanners' counts.
//!
//! | module | purpose |
//! |---|---|
//! | [`table`] | works out what each column and row holds, and accounts for it |
//! | [`election`] | turns tables into a definition's lists, and into protocols to record |
//! | [`roll`] | reads tables of voters |
//! | [`counts`] | parses a scanner's counts for each time window |
//! | [`protocols`] | checks tables of past or foreign protocols against a form's relations |
//! | `page` | the form field with which a page imports a table (feature `page`) |
//!
//! `tamga-tables` decodes the files, and `tamga-author` builds records from what is imported. This crate signs nothing
//! and submits nothing.

pub mod counts;
pub mod election;
#[cfg(feature = "page")]
pub mod page;
pub mod protocols;
pub mod roll;
pub mod table;
