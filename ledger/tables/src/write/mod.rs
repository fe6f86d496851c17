//! One type of table for all that programs and pages give away, and the forms in which it is given.
//!
//! ```
//! use tamga_tables::write::{Cell, Column, Form, Table};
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
//! | form | for | text that a spreadsheet would compute or change |
//! |---|---|---|
//! | [`Form::Workbook`] | a double click on any system | stays as it is: the cell is marked as text |
//! | [`Form::Csv`] | a double click on a Russian or Kyrgyz Windows | has an apostrophe in front |
//! | [`Form::Plain`] | programs | has an apostrophe in front if it begins like a formula |
//!
//! A reader takes one leading apostrophe away and has the text again: a text that begins with one gets a second.

mod csv;
mod stream;
mod workbook;

pub use csv::no_formula;
pub use workbook::{CELL_MAX, COLUMNS_MAX, ROWS_MAX, workbook};

use std::borrow::Cow;
use tamga_platform::calendar::iso_utc;
use tamga_words::Language;

/// A table with its heading. Its language is that of the heading, and of the words for yes and no.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Table {
    title: String,
    language: Language,
    columns: Vec<Column>,
    rows: Vec<Vec<Cell>>,
}

/// A column's names, and for whom it is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Column {
    key: Cow<'static, str>,
    title: String,
    group: Group,
    people: bool,
    programs: bool,
}

/// In this order people have the columns.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Group {
    Names,
    Figures,
    Proofs,
}

/// What stands in a row under a column.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cell {
    /// There is no such figure. It never means 0.
    Empty,
    /// Text, whoever wrote it. It is never computed.
    Text(String),
    /// One of several values that programs know: its name for them, and its words for people.
    Code(String, String),
    /// A whole number.
    Number(i64),
    /// A share in hundredths of a per cent: 3334 is 33.34 %.
    Share(u32),
    /// Yes or no.
    Flag(bool),
    /// A time, ms UTC. People read it by the clock of Bishkek.
    Time(u64),
}

/// How a table is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Form {
    /// `.xlsx`: opens by a double click everywhere, figures are figures and texts are texts.
    Workbook,
    /// `.csv` for a double click on a Russian or Kyrgyz Windows: a byte order mark, `;` between columns, `,` in figures.
    Csv,
    /// `.csv` as in RFC 4180, for programs: keys in the heading, columns in their order, shares and times as whole numbers.
    Plain,
}

/// Why a table cannot be written.
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    /// More than a sheet has.
    #[error("{rows} rows and {columns} columns do not fit into a spreadsheet: save the table as CSV")]
    TooLarge {
        /// Rows, without the heading.
        rows: usize,
        /// Columns.
        columns: usize,
    },
    /// The writer of workbooks refuses.
    #[error("cannot write a spreadsheet: {0}")]
    Workbook(#[from] rust_xlsxwriter::XlsxError),
}

impl Table {
    /// A table without rows. `title` names the sheet of a workbook.
    pub fn new(
        title: impl Into<String>,
        language: Language,
        columns: impl IntoIterator<Item = impl Into<Column>>,
    ) -> Self {
        let columns = columns.into_iter().map(Into::into).collect();
        Self { title: title.into(), language, columns, rows: Vec::new() }
    }

    /// Adds a row. Cells that are missing at its end are empty; those without a column are left out.
    pub fn push(&mut self, row: impl IntoIterator<Item = impl Into<Cell>>) {
        let mut row: Vec<Cell> = row.into_iter().map(Into::into).collect();
        row.resize(self.columns.len(), Cell::Empty);
        self.rows.push(row);
    }

    /// What the table is called.
    #[must_use]
    pub fn title(&self) -> &str {
        &self.title
    }

    /// Its rows.
    #[must_use]
    pub fn rows(&self) -> &[Vec<Cell>] {
        &self.rows
    }

    /// The file's bytes.
    ///
    /// # Errors
    /// [`WriteError`]: a workbook has at most [`ROWS_MAX`] rows and [`COLUMNS_MAX`] columns. CSV has no limits.
    pub fn write(&self, form: Form) -> Result<Vec<u8>, WriteError> {
        match form {
            Form::Workbook => workbook([self]),
            Form::Csv => Ok(csv::for_people(self)),
            Form::Plain => Ok(csv::for_programs(self)),
        }
    }

    /// The columns for people with their places: names first, proofs last.
    fn for_people(&self) -> Vec<(usize, &Column)> {
        let mut columns: Vec<_> = self.columns.iter().enumerate().filter(|(_, column)| column.people).collect();
        columns.sort_by_key(|(_, column)| column.group);
        columns
    }
}

impl Column {
    /// A column with a name for programs, and one for people in the table's language.
    pub fn new(key: &'static str, title: impl Into<String>) -> Self {
        Self { key: Cow::Borrowed(key), ..Self::from(title.into()) }
    }

    /// The same column as one that says who or what the row is about. People get it first.
    #[must_use]
    pub fn name(self) -> Self {
        Self { group: Group::Names, ..self }
    }

    /// The same column as one that proves where the row comes from: an id, a root, the number of an entry. People get it last.
    #[must_use]
    pub fn proof(self) -> Self {
        Self { group: Group::Proofs, ..self }
    }

    /// The same column, left out of [`Form::Plain`].
    #[must_use]
    pub fn for_people(self) -> Self {
        Self { programs: false, ..self }
    }

    /// The same column, in [`Form::Plain`] only.
    #[must_use]
    pub fn for_programs(self) -> Self {
        Self { people: false, ..self }
    }
}

impl From<String> for Column {
    fn from(title: String) -> Self {
        Self { key: Cow::Owned(title.clone()), title, group: Group::Figures, people: true, programs: true }
    }
}

impl From<&str> for Column {
    fn from(title: &str) -> Self {
        Self::from(title.to_owned())
    }
}

impl Form {
    /// By a file's ending, in any case; `.csv` is the one for people.
    #[must_use]
    pub fn of_ending(ending: &str) -> Option<Self> {
        let is = |known: &str| ending.eq_ignore_ascii_case(known);
        if is("xlsx") { Some(Self::Workbook) } else { is("csv").then_some(Self::Csv) }
    }

    /// The ending of files of this form.
    #[must_use]
    pub const fn ending(self) -> &'static str {
        match self {
            Self::Workbook => "xlsx",
            Self::Csv | Self::Plain => "csv",
        }
    }

    /// Their type in HTTP.
    #[must_use]
    pub const fn media_type(self) -> &'static str {
        match self {
            Self::Workbook => "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
            Self::Csv | Self::Plain => "text/csv; charset=utf-8",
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

/// Spreadsheets show longer numbers as `1,2E+13`, and some keep no more of them than that.
const DIGITS_MAX: u32 = 11;

/// Whether a spreadsheet shows all digits of a number.
const fn is_short(number: i64) -> bool {
    number.unsigned_abs() < 10_u64.pow(DIGITS_MAX)
}

const fn yes_or_no(holds: bool, language: Language) -> &'static str {
    if holds { language.say("yes") } else { language.say("no") }
}

/// Kyrgyzstan has had UTC+6 without summer time since 2005.
const BISHKEK_MS: u64 = 6 * 3_600_000;

/// `30.11.2025 14:05:12`, by the clock of Bishkek.
fn local_time(ms: u64) -> String {
    let iso = iso_utc(ms.saturating_add(BISHKEK_MS));
    match (iso.get(..4), iso.get(5..7), iso.get(8..10), iso.get(11..19)) {
        (Some(year), Some(month), Some(day), Some(time)) => format!("{day}.{month}.{year} {time}"),
        _ => iso,
    }
}

/// Whether a spreadsheet that reads CSV takes a text for something else than it is: a formula, a date, or a number that it cuts.
fn is_changed(text: &str) -> bool {
    let shown = text.trim_start_matches(is_blank);
    if shown.len() > 1 && shown.starts_with(csv::BEGINNINGS) || text.starts_with(['\'', '\t', '\r', '\n']) {
        return true;
    }
    let like_a_figure = |one: char| one.is_ascii_digit() || is_blank(one) || ".,:/-+%eE".contains(one);
    if !shown.contains(|one: char| one.is_ascii_digit()) || !shown.chars().all(like_a_figure) {
        return false;
    }
    // `42`, `10:00` and `2025-11-30` come out as what they are.
    let shape: String = text.chars().map(|one| if one.is_ascii_digit() { '0' } else { one }).collect();
    let whole = shape.bytes().all(|one| one == b'0') && text.len() <= DIGITS_MAX as usize;
    let kept = whole && (text == "0" || !text.starts_with('0')) || ["00:00", "0000-00-00"].contains(&shape.as_str());
    !kept
}

/// Blanks, seen and unseen, that spreadsheets pass over.
fn is_blank(one: char) -> bool {
    one.is_whitespace() || matches!(one, '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}')
}
