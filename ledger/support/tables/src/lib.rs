//! Reads rows and cells from CSV files, workbooks and web pages, however they were saved. `tamga-spreadsheets` writes
//! tables, so that nodes and verifiers need none of these parsers.
//!
//! An importer names the columns that it needs, and the separator and the position of the heading are detected. The
//! [`read`] module has an example.

pub mod read;
