//! Reads hand-written TOML files and reports *every* error with its line and column, not just the first.
//!
//! | file | purpose |
//! |---|---|
//! | `problem` | [`Problem`], [`Problems`]: errors and their locations |
//! | `section` | [`Document`], [`Section`], [`WithSpan`]: tables and values with source locations |
//!
//! A caller takes the keys it knows from a [`Section`]. Any remaining key is an error, so a misspelt key is never
//! silently ignored.

mod problem;
mod section;

pub use problem::{FileLocation, Problem, Problems};
pub use section::{DOCUMENT_BYTES_MAX, Document, Section, TextOrNumber, WithSpan};
