//! Tables as people keep them, read and written in one place for all programs.
//!
//! `read` (a feature): rows and cells of CSV files, workbooks and web pages, however they were saved.
//! `write` (a feature): tables that open by a double click, in which no cell can become a formula.

#[cfg(feature = "read")]
pub mod read;
#[cfg(feature = "write")]
pub mod write;
