//! Reads tables prepared by people. All imports of rolls, protocols, counts, candidates and stations use this module.
//!
//! ```text
//! bytes ─► detect type ─┬─ text: encoding, separator, quotation marks ─► rows, streamed ─┬─► heading ─► rows below it
//!                       └─ workbook, web page: bounded, then cells as text ──────────────┘
//! ```
//!
//! A table that fits into memory is read with [`Table::import`]:
//!
//! ```
//! use tamga_tables::read::{Column, Format, ImportPlan, Table};
//!
//! let columns = [Column::due("constituency", &["Округ", "Constituency"]), Column::due("name", &["ФИО", "Name"])];
//! let plan = ImportPlan::new(&columns, 1_000).filling_down(0, &|_| true);
//! let file = "\u{feff}Список кандидатов;\r\nОкруг;ФИО\r\n1;Мисалова Үлгү\r\n;Үлгүев Көчүрмө\r\nВсего: 2;\r\n";
//! let imported = Table::open(file.as_bytes(), &Format::default())?.import(
//!     &plan,
//!     |_, defect| defect.to_string(),
//!     |table, _errors| Ok(table.records.rows.iter().map(|row| row.figure(0)).collect::<Vec<_>>()),
//! );
//! imported.expect("the table is valid").report(|constituencies, omitted| {
//!     assert_eq!(constituencies, [Ok(1), Ok(1)]);
//!     assert_eq!((omitted.titles, omitted.filled_down, omitted.totals), (vec![1], vec![4], vec![5]));
//! });
//! # Ok::<(), tamga_tables::read::TableError>(())
//! ```
//!
//! A larger table is read with [`Table::heading`] and [`Table::stream`], which applies the same checks.
//!
//! | input | handled by |
//! |---|---|
//! | separator, quotation marks, `sep=` lines, byte order marks | [`Table::open`], unless set in [`Format`] |
//! | text that is not UTF-8 | the [`Encoding`] in [`Format`], or the one that the file declares |
//! | title rows, merged headings, a row that only numbers the columns | [`Table::heading`] |
//! | headings in another case, order or language, or with invisible characters | [`Column`] |
//! | `8.0`, `1 234`, `1,234`; `1,000` depending on the rest of its column | [`Marks`] |
//! | totals, subheadings, repeated headings, unread columns | listed in [`Omissions`] |
//! | wrong widths, hidden rows, error values, totals that disagree | reported as a [`Defect`] |
//! | hidden columns that have values; workbooks above a limit | [`Table::open`] rejects them |
//! | `УИК № 5` is a station, `Округ № 5` is not | [`Marks::read_as`] |
//! | one column for each station | [`Table::transpose_station_columns`] |
//! | one name in two spellings (`011А` and `11A`) | [`same`](tamga_words::spelling::same) |
//!
//! Untidy input with only one possible meaning is read as if it were clean. Anything else produces a [`TableError`], or
//! a [`NotWhole`] for a single cell, that names the cause.

mod appearance;
mod binary;
mod cell_text;
mod corrections;
mod csv_rows;
mod dimensions;
mod encoding;
mod error;
mod figure;
mod grid;
mod heading;
mod import;
mod labels;
mod markup;
mod memory;
mod names;
mod raised;
mod records;
mod screen;
mod stream;
mod table;
mod totals;
mod transpose;
pub mod vocabulary;
mod voters;
mod workbook;

pub use corrections::{
    Corrections, IGNORE, Outline, Question, ReadingLog, column_keys, find_named_columns, find_saved_roles,
};
pub use csv_rows::{BetterSeparator, COLUMNS_MAX, ROW_BYTES_MAX};
pub use encoding::Encoding;
pub use error::{Defect, Measure, TableError};
pub use figure::{Marks, NotWhole, is_date};
pub use grid::BOOK_CELLS_MAX;
pub use heading::{Column, Heading, fits, listed, places_of};
pub use import::{ImportErrors, ImportOutcome, ImportPlan};
pub use labels::mentions_removal;
pub use labels::{Noun, is_area};
pub use names::is_total;
pub use records::{Cell, Record, Records, TableContents};
pub use screen::{Omissions, Role, Screen, UnreadColumn, Usage};
pub use stream::RowStream;
pub use table::{Format, Kind, OwnedRow, Row, Table};
pub use tamga_words::spelling::{is_one_of, words};
pub use totals::{Position, Totals};
pub use workbook::BOOK_BYTES_MAX;
