//! The pages for people who do not use a terminal. They call `tamga-workflows`.
//!
//! | module | page |
//! |---|---|
//! | [`start`] | the first page: verify a file, audit an election, or open another page |
//! | [`office`] | one party's steps from an empty machine to the archive |
//! | [`holder`] | all of a holder's work |

#![allow(missing_docs, reason = "only Tamga's own crates use these items")]

pub mod admin;
pub mod holder;
pub mod live_pages;
pub mod office;
pub mod start;
