//! Ledgers with planted errors, so that auditors and their programs can be tested (docs/guides/test-an-auditor.md).
//!
//! ```text
//! seed ─► an election day ─► honest copy ─► numbered copies, one error each ─► folder to hand over
//!                                                └─► answers, sealed by their digest in that folder
//! ```
//!
//! | file | purpose |
//! |---|---|
//! | `day` | runs the election and plants lies in it; `day/version_4` is a second election, under rules version 4 |
//! | `publish` | signs checkpoints and builds the copy that a node would serve |
//! | `errors` | lists every error, with the finding that an audit must report |
//! | `set` | writes the folder, its README and the answers |

#![allow(clippy::unwrap_used, reason = "an election that is made here from fixed keys; files are written without it")]

mod chance;
mod day;
mod errors;
mod publish;
mod set;

pub use errors::{Due, ERRORS, ERRORS_V4, Error};
pub use set::{Planted, Set};
