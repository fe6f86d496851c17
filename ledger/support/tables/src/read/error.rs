//! Errors from reading a table. Each message is one sentence that names the cause.

use super::csv_rows::{COLUMNS_MAX, ROW_BYTES_MAX};
use std::io;

/// The workbook limit that was exceeded, such as file size or number of cells.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("table_limit")]
pub enum Measure {
    /// The limit on the workbook's file size.
    #[error("MiB")]
    Size,
    /// The limit on the workbook's decompressed size.
    #[error("MiB when unpacked")]
    Unpacked,
    /// The limit on the number of cells in a workbook. Empty cells between filled ones count towards it.
    #[error("cells")]
    Cells,
    /// The limit on the number of columns in one sheet.
    #[error("columns")]
    Columns,
    /// The limit on the number of strings or styles in a workbook.
    #[error("strings")]
    Texts,
}

/// Why a row cannot be trusted. Messages never quote a cell's contents, which may hold a personal number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("table_row")]
pub enum Defect {
    /// The row has the wrong number of cells, so its values may be in the wrong columns.
    #[error(
        "the row has {cells} cells, but the heading has {expected}: add the missing cell, or put quotation marks \
         around a value that contains the separator"
    )]
    Width {
        /// The number of cells in the row.
        cells: usize,
        /// The number of cells that each row should have.
        expected: usize,
    },
    /// There is a value to the right of the last heading.
    #[error("column {column} has a value but no heading: check whether the row's cells have shifted")]
    NoHeading {
        /// The number of the column without a heading, counted from 1.
        column: usize,
    },
    /// A stray quotation mark has joined several rows into one cell.
    #[error("a quotation mark joins all rows up to line {last} into one cell: remove it or close it")]
    JoinedRows {
        /// The number of the last line that was merged into the cell because of the stray quotation mark.
        last: u64,
    },
    /// The row is hidden or filtered out, so someone viewing the spreadsheet would not see it.
    #[error("the row is hidden: unhide it (or clear the filter) to keep it, or delete it")]
    Hidden,
    /// A value in the row is struck through.
    #[error("the row has struck-through text: remove the formatting to keep the row, or delete it")]
    StruckThrough,
    /// A formula has no stored value.
    #[error("the workbook has formulas that were never computed: open it in a spreadsheet, recalculate and save it")]
    Uncomputed,
    /// A cell holds an error value such as `#N/A`.
    #[error("column {column} has a spreadsheet error such as #N/A or #REF! instead of a value: fix the formula")]
    ErrorValue {
        /// The number of the column with the error value, counted from 1.
        column: usize,
    },
    /// A data row is above the heading, which happens when the heading is sorted together with the data.
    #[error("this row of data is above the heading: move the heading to the top")]
    AboveHeading,
    /// A totals row states a number of rows that does not match the table.
    #[error("the total says {stated}, which does not match its rows (the table has {rows}): rows may be missing")]
    WrongCount {
        /// The number of data rows stated in the table's totals row.
        stated: u32,
        /// The actual number of data rows in the whole table.
        rows: u64,
    },
    /// The figures in a totals row are not the sums of the rows that it covers.
    #[error("the total is not the sum of its rows: a row is missing or a figure is wrong")]
    WrongTotal,
    /// A title or a subheading says that the rows below it do not belong in the list.
    #[error(
        "this title or subheading marks the rows below it as removed or in reserve, but they would be imported: delete \
         those rows, or only this one if it does not apply to them"
    )]
    RemovalHeading,
}

/// An error that makes a whole table unusable.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("table")]
pub enum TableError {
    /// The file cannot be read.
    #[error("the table cannot be read after line {line}: {error}")]
    Read {
        /// The number of the last line that was read.
        line: u64,
        /// The underlying error.
        error: io::Error,
    },
    /// The table has no rows at all.
    #[error("the table is empty")]
    Empty,
    /// The table has a heading but no data rows.
    #[error("the table has no rows below its heading")]
    NoRows,
    /// The file is not text in the default encoding, or in the one that was named.
    #[error(
        "line {line}: the text is not {encoding}. Name the file's encoding, for example with --encoding windows-1251, \
         or save it as .xlsx or as CSV UTF-8"
    )]
    WrongEncoding {
        /// The first line that cannot be decoded.
        line: u64,
        /// The encoding in which the file was read.
        encoding: &'static str,
    },
    /// The text is in the right encoding, but has a zero byte.
    #[error("line {line} has a zero byte, so the file is probably damaged: export or copy it again")]
    ZeroByte {
        /// The line that has the byte.
        line: u64,
    },
    /// The file is UTF-8, but another encoding was named.
    #[error("the file is UTF-8, not {encoding}: use --encoding utf-8, or save it as .xlsx")]
    Utf8 {
        /// The encoding that was named.
        encoding: &'static str,
    },
    /// The name of an encoding is not known.
    #[error("“{name}” is not a known encoding: write a name such as utf-8, windows-1251 or ibm866")]
    UnknownEncoding {
        /// The name that was given.
        name: String,
    },
    /// The workbook cannot be parsed.
    #[error("the file is a spreadsheet or an archive that cannot be read ({why}): save the sheet as CSV")]
    Book {
        /// The parser's error message.
        why: String,
    },
    /// An `.xls` file whose container is damaged.
    #[error("the file is an old spreadsheet (.xls): save it as .xlsx or as CSV")]
    OldBook,
    /// The workbook is password-protected.
    #[error("the workbook is password-protected: save it without a password")]
    Locked,
    /// The file is a text document, a PDF, an image, JSON, or a web page without a table.
    #[error("the file is not a table: copy the table into a spreadsheet and save it as .xlsx")]
    NoTable,
    /// Several sheets contain data, and none was selected.
    #[error(
        "the workbook has several non-empty sheets ({names}): choose one with --sheet, or save it as a separate file"
    )]
    Sheets {
        /// The names of the sheets that contain data.
        names: String,
    },
    /// The workbook has no sheet with the requested name.
    #[error("the workbook has no sheet “{name}”; its sheets are {names}")]
    NoSheet {
        /// The requested sheet name.
        name: String,
        /// The names of the workbook's sheets.
        names: String,
    },
    /// A sheet was requested, but the file is plain text.
    #[error("the file is not a workbook, so it has no sheet “{name}”")]
    NoSheets {
        /// The requested sheet name.
        name: String,
    },
    /// The workbook exceeds a limit.
    #[error("the workbook is too large: it has more than {max} {what}; save the sheet as CSV")]
    TooLarge {
        /// The limit that the workbook exceeds.
        max: u64,
        /// Which limit was exceeded, such as file size or number of cells.
        what: Measure,
    },
    /// Required columns are missing.
    #[error("line {line}: the table has no column {missing}; its columns are {there}")]
    Columns {
        /// The line number of the heading row, or of the row most likely to be the heading.
        line: u64,
        /// The names of the missing columns.
        missing: String,
        /// The names of the columns that the table has.
        there: String,
    },
    /// Two columns have the same name.
    #[error("line {line}: columns {first} and {second} are both called {name}")]
    Twice {
        /// The line number of the heading row.
        line: u64,
        /// The number of the first column with the duplicate name, counted from 1.
        first: usize,
        /// The number of the second column with the duplicate name, counted from 1.
        second: usize,
        /// The name that both columns have.
        name: String,
    },
    /// A row is too long, typically because of an unclosed quotation mark.
    #[error(
        "line {line}: the row has more than {ROW_BYTES_MAX} bytes or {COLUMNS_MAX} columns: check for an unclosed \
         quotation mark"
    )]
    TooLong {
        /// The line on which the row starts.
        line: u64,
    },
    /// One of the imported columns contains a formula error.
    #[error("line {line}: found {text} instead of a formula's value: fix the formula and save the table again")]
    Formula {
        /// The line number of the row with the formula error.
        line: u64,
        /// The error value that the spreadsheet shows.
        text: String,
    },
    /// A row contains bytes that are invalid in the table's encoding.
    #[error("line {line}: a byte is not valid in {encoding}: tables with two different encodings were combined")]
    Undecodable {
        /// The line number of the row that cannot be decoded.
        line: u64,
        /// The text encoding of the rows before the one that cannot be decoded.
        encoding: &'static str,
    },
    /// A row has a defect that makes its data unreliable.
    #[error("line {line}: {defect}")]
    Row {
        /// The line on which the row starts.
        line: u64,
        /// Why the row cannot be trusted.
        defect: Defect,
    },
    /// A ZIP archive that is not a workbook.
    #[error("the file is a ZIP archive, not a workbook: unpack it and use the table inside")]
    Archive,
    /// The table ends exactly at a spreadsheet's row limit, so it was probably truncated.
    #[error(
        "the table ends at row {rows}, the last row of a spreadsheet, so the rest was probably cut off. Use the \
         original file. If the table is complete, confirm that by adding a total as the last line of the CSV file"
    )]
    CutOff {
        /// The spreadsheet's row limit.
        rows: u64,
    },
    /// More rows than the importer accepts.
    #[error("the table has more than {max} rows, which is the limit for this kind of list")]
    TooManyRows {
        /// The maximum number of rows that the importer accepts.
        max: usize,
    },
    /// Some hidden columns contain values, which someone viewing the sheet would not see.
    #[error("these columns are hidden but have values: {columns}. Unhide them to keep them, or delete them")]
    HiddenColumns {
        /// The letters of the hidden columns.
        columns: String,
    },
    /// Some columns were not imported, although their contents could affect the outcome of the import.
    #[error(
        "these columns were not read, but could change the result: {columns}. Rename them as the manual describes, \
         or confirm each with --ignore-column"
    )]
    Unconfirmed {
        /// The headings of the unread columns.
        columns: String,
    },
    /// Several sheets contain data, and the user has no way to select one.
    #[error("the workbook has several sheets with cells ({names}): save the one that is meant in a file of its own")]
    OneSheetOnly {
        /// The names of the sheets that contain data.
        names: String,
    },
    /// The user has named a column that the table lacks.
    #[error("the table has no column “{name}”; its columns are {headings}")]
    #[allow(missing_docs, reason = "the message describes the fields")]
    UnknownColumn { name: String, headings: String },
    /// The user has given a column a role that this kind of table lacks.
    #[error("“{role}” is not a role in this kind of table; the roles are {roles}")]
    #[allow(missing_docs, reason = "the message describes the fields")]
    UnknownRole { role: String, roles: String },
    /// Several headings fit one role.
    #[error("the columns {columns} seem to hold the same thing: leave out all but one with --ignore-column")]
    #[allow(missing_docs, reason = "the message describes the fields")]
    Rivals { columns: String },
    /// An error of the importer, with its own code.
    #[error("{0}")]
    Other(tamga_message::Message),
}

impl TableError {
    /// Replaces advice to use `--sheet`, for a table to which no such option applies.
    #[must_use]
    pub fn without_sheet_option(self) -> Self {
        match self {
            Self::Sheets { names } => Self::OneSheetOnly { names },
            other => other,
        }
    }
}
