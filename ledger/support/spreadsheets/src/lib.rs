//! The table type that all programs and pages export, and its output formats. The files open with a double click,
//! and no cell in them can become a formula.
//!
//! ```
//! use tamga_spreadsheets::{Cell, Column, Form, Table};
//! use tamga_words::Language;
//!
//! let language = Language::Ru;
//! let columns = ["Кандидат", "Голоса", "Доля"].map(Column::from).into_iter();
//! let mut table = Table::new("Округ 1", language, columns.chain([Column::from("Запись").proof()]));
//! table.push([Cell::from("Үлгүев Көчүрмө"), Cell::from(3_690_u32), Cell::Share(3_690), Cell::from(17_u64)]);
//! assert_eq!(
//!     String::from_utf8(table.write(Form::Csv)?)?,
//!     "\u{feff}Кандидат;Голоса;Доля;Запись\r\nҮлгүев Көчүрмө;3690;36,90%;17\r\n"
//! );
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! | format | intended for | text that a spreadsheet would evaluate or alter |
//! |---|---|---|
//! | [`Form::Workbook`] | opening on any system | unchanged, in a cell marked as text |
//! | [`Form::Csv`] | opening on Russian or Kyrgyz Windows | prefixed with an apostrophe |
//! | [`Form::EnglishCsv`] | opening with English regional settings | prefixed with an apostrophe |
//! | [`Form::Plain`] | programs | prefixed with an apostrophe if it starts like a formula |
//!
//! To recover the original text, remove one leading apostrophe. Text that already starts with one gets a second.

mod csv;
mod workbook;

pub use csv::no_formula;
pub use workbook::{CELL_MAX, COLUMNS_MAX, ROWS_MAX, is_own_workbook, stream_workbook, workbook};

use std::borrow::Cow;
use std::io;
use tamga_platform::calendar::BishkekTime;
use tamga_words::Language;

/// A table to export. Its language applies to the heading and to the words for yes and no.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Table {
    title: String,
    language: Language,
    columns: Vec<Column>,
    rows: Vec<Vec<Cell>>,
    /// The indexes of the rows that [`Form::Plain`] omits, in ascending order.
    rows_for_people: Vec<usize>,
}

/// A column's machine-readable key, its title, and the output formats in which it appears.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Column {
    key: Cow<'static, str>,
    title: String,
    group: ColumnGroup,
    people: bool,
    programs: bool,
}

/// The groups of columns, in the order in which human-readable formats show them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ColumnGroup {
    Names,
    Figures,
    Proofs,
}

/// The value of one cell.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cell {
    /// A missing value, which is distinct from zero.
    Empty,
    /// Text, which may be untrusted. It is never evaluated as a formula.
    Text(String),
    /// An enumerated value, as a machine-readable code and a human-readable label.
    Code(String, String),
    /// A whole number.
    Number(i64),
    /// A share in hundredths of a per cent: 3334 is 33.34 %.
    Share(u32),
    /// A yes/no value.
    Flag(bool),
    /// A time in Unix milliseconds. Human-readable formats show it in Bishkek time.
    Time(u64),
}

/// An output format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Form {
    /// An `.xlsx` workbook, which opens on any system and keeps numbers and text distinct.
    Workbook,
    /// A `.csv` file that opens correctly on Russian or Kyrgyz Windows. It has a byte order mark, `;` between columns
    /// and a decimal comma.
    Csv,
    /// Like [`Csv`](Self::Csv), but with `,` between columns and a decimal point.
    EnglishCsv,
    /// A machine-readable RFC 4180 `.csv` file. The heading has the columns' keys, the columns are in their declared
    /// order, and percentages and times are integers.
    Plain,
}

/// Why a table cannot be written.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("table_write")]
pub enum WriteError {
    /// The table exceeds the size of a sheet.
    #[error("{rows} rows and {columns} columns do not fit into a spreadsheet: save the table as CSV")]
    TooLarge {
        /// The number of rows, excluding the heading.
        rows: usize,
        /// The number of columns.
        columns: usize,
    },
    /// The workbook library returned an error.
    #[error("cannot write a spreadsheet: {0}")]
    Workbook(#[from] rust_xlsxwriter::XlsxError),
}

impl Table {
    /// Creates an empty table. `title` becomes the sheet name in a workbook.
    pub fn new(
        title: impl Into<String>,
        language: Language,
        columns: impl IntoIterator<Item = impl Into<Column>>,
    ) -> Self {
        let columns = columns.into_iter().map(Into::into).collect();
        Self { title: title.into(), language, columns, rows: Vec::new(), rows_for_people: Vec::new() }
    }

    /// Adds a row, padding it with empty cells or truncating it to the number of columns.
    pub fn push(&mut self, row: impl IntoIterator<Item = impl Into<Cell>>) {
        let mut row: Vec<Cell> = row.into_iter().map(Into::into).collect();
        row.resize(self.columns.len(), Cell::Empty);
        self.rows.push(row);
    }

    /// Adds a row that [`Form::Plain`] omits. Use it for a row that is unlike the others, such as a subtotal, and that
    /// a program reading the file would not expect.
    pub fn push_for_people(&mut self, row: impl IntoIterator<Item = impl Into<Cell>>) {
        self.rows_for_people.push(self.rows.len());
        self.push(row);
    }

    /// Returns the table's title.
    #[must_use]
    pub fn title(&self) -> &str {
        &self.title
    }

    /// Returns the table's rows.
    #[must_use]
    pub fn rows(&self) -> &[Vec<Cell>] {
        &self.rows
    }

    /// Returns the contents of the file in the given format.
    ///
    /// # Errors
    /// Returns a [`WriteError`] if a workbook would exceed [`ROWS_MAX`] rows or [`COLUMNS_MAX`] columns. CSV has no
    /// limits.
    pub fn write(&self, form: Form) -> Result<Vec<u8>, WriteError> {
        match form {
            Form::Workbook => workbook([self]),
            Form::Csv | Form::EnglishCsv | Form::Plain => Ok(csv::write(self, form, std::iter::empty())),
        }
    }

    /// Like [`write`](Self::write), but also appends `rows`. They are read on demand, so they are never all in memory
    /// at once.
    ///
    /// # Errors
    /// Returns the same errors as [`write`](Self::write).
    pub fn write_streaming(self, form: Form, rows: impl Iterator<Item = Vec<Cell>>) -> Result<Vec<u8>, WriteError> {
        match form {
            Form::Workbook => stream_workbook(vec![(self, rows)]),
            Form::Csv | Form::EnglishCsv | Form::Plain => Ok(csv::write(&self, form, rows)),
        }
    }

    /// Writes the table and then `rows` to `out`, line by line. `form` is one of the CSV formats.
    ///
    /// # Errors
    /// Returns the first error from `out`.
    pub fn write_csv(
        &self,
        form: Form,
        rows: impl Iterator<Item = Vec<Cell>>,
        out: &mut dyn io::Write,
    ) -> io::Result<()> {
        csv::write_lines(self, form, rows, |line| out.write_all(line))
    }

    /// Returns the columns to include in human-readable output, each with its index. Columns that identify the row come
    /// first, and columns that trace it back to the ledger come last.
    fn for_people(&self) -> Vec<(usize, &Column)> {
        let mut columns: Vec<_> = self.columns.iter().enumerate().filter(|(_, column)| column.people).collect();
        columns.sort_by_key(|(_, column)| column.group);
        columns
    }
}

impl Column {
    /// Creates a column with a `key` for programs and a `title` for people, in the table's language.
    pub fn new(key: &'static str, title: impl Into<String>) -> Self {
        Self { key: Cow::Borrowed(key), ..Self::from(title.into()) }
    }

    /// Marks the column as one that identifies the row, such as a name. Human-readable formats put such columns first.
    #[must_use]
    pub fn name(self) -> Self {
        Self { group: ColumnGroup::Names, ..self }
    }

    /// Marks the column as one that traces the row back to the ledger, such as a record id, a root hash or an entry
    /// number. Human-readable formats show it last.
    #[must_use]
    pub fn proof(self) -> Self {
        Self { group: ColumnGroup::Proofs, ..self }
    }

    /// Omits the column from [`Form::Plain`].
    #[must_use]
    pub fn for_people(self) -> Self {
        Self { programs: false, ..self }
    }

    /// Includes the column in [`Form::Plain`] only.
    #[must_use]
    pub fn for_programs(self) -> Self {
        Self { people: false, ..self }
    }
}

impl From<String> for Column {
    fn from(title: String) -> Self {
        Self { key: Cow::Owned(title.clone()), title, group: ColumnGroup::Figures, people: true, programs: true }
    }
}

impl From<&str> for Column {
    fn from(title: &str) -> Self {
        Self::from(title.to_owned())
    }
}

impl Form {
    /// Returns the format for a file extension, ignoring case. `csv` selects the human-readable CSV format.
    #[must_use]
    pub fn of_ending(ending: &str) -> Option<Self> {
        let is = |known: &str| ending.eq_ignore_ascii_case(known);
        if is("xlsx") { Some(Self::Workbook) } else { is("csv").then_some(Self::Csv) }
    }

    /// Returns the variant of this format that readers of `language` can open.
    #[must_use]
    pub fn for_language(self, language: Language) -> Self {
        if self == Self::Csv && language == Language::En { Self::EnglishCsv } else { self }
    }

    /// Returns the file extension of this format.
    #[must_use]
    pub const fn ending(self) -> &'static str {
        match self {
            Self::Workbook => "xlsx",
            Self::Csv | Self::EnglishCsv | Self::Plain => "csv",
        }
    }

    /// Returns the HTTP media type of this format.
    #[must_use]
    pub const fn media_type(self) -> &'static str {
        match self {
            Self::Workbook => "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
            Self::Csv | Self::EnglishCsv | Self::Plain => "text/csv; charset=utf-8",
        }
    }
}

impl From<&str> for Cell {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl From<String> for Cell {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

impl From<&String> for Cell {
    fn from(text: &String) -> Self {
        Self::Text(text.clone())
    }
}

impl From<bool> for Cell {
    fn from(holds: bool) -> Self {
        Self::Flag(holds)
    }
}

impl From<i64> for Cell {
    fn from(number: i64) -> Self {
        Self::Number(number)
    }
}

impl From<u32> for Cell {
    fn from(number: u32) -> Self {
        Self::Number(number.into())
    }
}

impl From<u64> for Cell {
    fn from(number: u64) -> Self {
        i64::try_from(number).map_or_else(|_| Self::Text(number.to_string()), Self::Number)
    }
}

impl From<usize> for Cell {
    fn from(number: usize) -> Self {
        Self::from(number as u64)
    }
}

impl<T: Into<Self>> From<Option<T>> for Cell {
    fn from(cell: Option<T>) -> Self {
        cell.map_or(Self::Empty, Into::into)
    }
}

/// The maximum number of digits that spreadsheets display in full. They show a longer number in scientific notation
/// (`1,2E+13`), and some discard the digits that are not shown.
const DIGITS_MAX: u32 = 11;

/// Returns whether a number is short enough for a spreadsheet to show all its digits.
const fn is_short(number: i64) -> bool {
    number.unsigned_abs() < 10_u64.pow(DIGITS_MAX)
}

const fn yes_or_no(holds: bool, language: Language) -> &'static str {
    if holds { language.say("yes") } else { language.say("no") }
}

/// Formats a time like `30.11.2025 14:05:12`, in Bishkek time.
fn local_time(ms: u64) -> String {
    let time = BishkekTime::new(ms);
    if time.is_in_range() {
        format!("{} {}", time.dotted_date(), time.hour_minute_second())
    } else {
        time.dotted_date()
    }
}

/// Returns whether a spreadsheet that reads `text` from CSV would misinterpret it as a formula, a date, or a number
/// that loses digits.
fn would_be_misread(text: &str) -> bool {
    let shown = text.trim_start_matches(is_blank);
    if shown.len() > 1 && shown.starts_with(csv::BEGINNINGS) || text.starts_with(['\'', '\t', '\r', '\n']) {
        return true;
    }
    let like_a_figure = |one: char| one.is_ascii_digit() || is_blank(one) || ".,:/-+%eE".contains(one);
    if !shown.contains(|one: char| one.is_ascii_digit()) || !shown.chars().all(like_a_figure) {
        return false;
    }
    // Values such as `42`, `10:00` and `2025-11-30` survive unchanged.
    let shape: String = text.chars().map(|one| if one.is_ascii_digit() { '0' } else { one }).collect();
    let whole = shape.bytes().all(|one| one == b'0') && text.len() <= DIGITS_MAX as usize;
    let kept = whole && (text == "0" || !text.starts_with('0')) || ["00:00", "0000-00-00"].contains(&shape.as_str());
    !kept
}

/// Returns whether spreadsheets skip this character because it is whitespace or invisible.
fn is_blank(one: char) -> bool {
    one.is_whitespace() || matches!(one, '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}')
}
