//! Ledgers with planted errors, so that auditors and their programs can be tested (docs/guides/test-an-auditor.md).
//!
//! ```text
//! seed ─► an election day ─► honest copy ─► numbered copies, one error each ─► folder to hand over
//!                                                └─► answers, sealed by their digest in that folder
//! ```
//!
//! ```no_run
//! let set = tamga_planted::Set::from_seed("words that nobody guesses");
//! set.write(std::path::Path::new("exercise"))?;
//! println!("{} copies of election {}", set.copies.len(), set.genesis);
//! # Ok::<(), std::io::Error>(())
//! ```
//!
//! | file | purpose |
//! |---|---|
//! | `day` | runs the election and falsifies a record; `day/version_4` is a second election, under rules version 4 |
//! | `publish` | signs checkpoints and builds the copy that a node would serve |
//! | `errors` | lists every error, with the finding that an audit must report |
//! | `set` | writes the folder, its README and the answers |

#![allow(clippy::unwrap_used, reason = "an election that is made here from fixed keys; files are written without it")]

mod day;
mod errors;
mod publish;
mod random;
mod set;

pub use errors::{Due, ERRORS, ERRORS_V4, Error, NEWEST_ERRORS};
pub use set::{PlantedCopy, Set};
