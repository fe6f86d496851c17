//! Reads hand-written TOML files and reports *every* error with its line and column, not just the first.
//!
//! | file | purpose |
//! |---|---|
//! | `problem` | [`Problem`], [`Problems`]: errors and their locations |
//! | `section` | [`Document`], [`Section`], [`At`]: tables and values with source locations |
//!
//! A caller takes the keys it knows from a [`Section`]. Any remaining key is an error, so a misspelt key is never
//! silently ignored.

mod problem;
mod section;

pub use problem::{PROBLEMS_LISTED_MAX, Problem, Problems, Where};
pub use section::{At, DOCUMENT_BYTES_MAX, Document, Item, Section};
