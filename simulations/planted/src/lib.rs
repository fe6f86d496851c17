//! Ledgers with planted errors, so that auditors and their programs can be tested (docs/guides/test-an-auditor.md).
//!
//! ```text
//! seed ─► an election day ─► honest copy ─► numbered copies, one error each ─► folder to hand over
//!                                                └─► answers, sealed by their digest in that folder
//! ```
//!
//! | file | what |
//! |---|---|
//! | `day` | the election, and lies that are told in it; `day/version_4` is a second election, under rules version 4 |
//! | `publish` | checkpoints by those who have keys, and the copy |
//! | `errors` | every error, with what an audit has to find |
//! | `set` | the folder, its words for people, and the answers |

#![allow(clippy::unwrap_used, reason = "an election that is made here from fixed keys; files are written without it")]

mod chance;
mod day;
mod errors;
mod publish;
mod set;

pub use errors::{Due, ERRORS, ERRORS_V4, Error};
pub use set::{Planted, Set};
