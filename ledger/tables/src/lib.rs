//! Reads and writes spreadsheets and CSV files for all of Tamga's programs.
//!
//! - The `read` feature reads rows and cells from CSV files, workbooks and web pages, however they were saved.
//! - The `write` feature writes tables that open with a double click, and in which no cell can become a formula.
//!
//! An importer names the columns that it needs. The encoding, the separator and the position of the heading are
//! detected:
//!
//! ```
//! use tamga_tables::read::{Column, Format, Table};
//!
//! let file = "Station;Voters\r\n1001;1850\r\n1002;2310\r\n";
//! let columns = [Column::due("station", &["Station"]), Column::due("voters", &["Voters"])];
//! let records = Table::open(file.as_bytes(), &Format::default())?.records(&columns)?;
//! assert_eq!(records.rows[1].text(0), "1002");
//! assert_eq!(records.rows[1].figure(1), Ok(2_310));
//! # Ok::<(), tamga_tables::read::TableError>(())
//! ```

#[cfg(feature = "read")]
mod compat;
#[cfg(feature = "read")]
pub mod read;
#[cfg(feature = "write")]
pub mod write;
