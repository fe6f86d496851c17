//! Reads and writes spreadsheets and CSV files for all of Tamga's programs.
//!
//! - The `read` feature reads rows and cells from CSV files, workbooks and web pages, however they were saved.
//! - The `write` feature writes tables that open with a double click, and in which no cell can become a formula.
//!
//! An importer names the columns that it needs, and the separator and the position of the heading are detected. The
//! `read` module has an example.

#[cfg(feature = "read")]
#[cfg(feature = "read")]
pub mod read;
#[cfg(feature = "write")]
pub mod write;
