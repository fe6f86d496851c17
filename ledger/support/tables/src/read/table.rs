//! A uniform view of a table in any file format: rows with line numbers, and cells as text.

use super::appearance::SHEET_ROWS_MAX;
use super::corrections::{Corrections, Question};
use super::csv_rows::{BetterSeparator, CsvRows, FileHead};
use super::encoding::Encoding;
use super::error::{Defect, TableError};
use super::figure::{Marks, NotWhole};
use super::grid::{Grid, UNCOMPUTED};
use super::markup::{is_markup, read_markup};
use super::names::is_error_value;
use super::workbook::{is_workbook, read_whole, read_workbook};
use std::borrow::Cow;
use std::collections::VecDeque;
use std::io::Read;
use tamga_words::spelling::trimmed;

/// The properties of a file that are known in advance. Except for the encoding, those left as `None`
/// are detected.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Format {
    /// The character encoding. A byte order mark overrides it. The default is UTF-8, or what a page declares.
    pub encoding: Option<Encoding>,
    /// The separator between cells.
    pub separator: Option<u8>,
    /// The quote character. `Some(None)` means that cells are never quoted, and `None` that the character is detected
    /// automatically.
    pub quote: Option<Option<u8>>,
    /// The workbook sheet to read. Only needed if several sheets have cells.
    pub sheet: Option<String>,
}

/// The type of a workbook cell. All cells of a text file are [`Kind::Text`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Kind {
    /// A text cell, or any cell of a text file.
    #[default]
    Text,
    /// A numeric cell, which has lost any leading zeros.
    Number,
    /// A date or a time, written as `2025-11-30` or `2025-11-30T14:15:00`.
    Date,
    /// A formula error, such as `#REF!`.
    Wrong,
}

impl Kind {
    /// Returns the decimal and thousands separators to use when parsing a cell of this kind. Numeric workbook cells
    /// have fixed separators, and all other cells use `marks`.
    #[must_use]
    pub const fn marks(self, marks: Marks) -> Marks {
        if matches!(self, Self::Number) { Marks::NUMERIC_CELL } else { marks }
    }
}

/// One row as it was read.
#[derive(Debug, Clone, Copy)]
pub struct Row<'a> {
    /// The line on which the row starts, from 1. In a workbook this is the row number.
    pub line: u64,
    /// The number of lines that the row spans.
    pub lines: u64,
    /// Whether the row was too long to read, in which case it has no cells.
    pub too_long: bool,
    /// The bytes of all the row's cells, concatenated. They are UTF-8, unless the row is undecodable.
    pub(super) bytes: &'a [u8],
    /// Where each cell ends in `bytes`.
    pub(super) ends: &'a [usize],
    /// The type of each cell. Empty for a text file.
    pub(super) kinds: &'a [Kind],
    pub(super) encoding: Encoding,
    pub(super) defect: Option<Defect>,
}

impl<'a> Row<'a> {
    /// Returns the number of table cells in the row.
    #[must_use]
    pub const fn width(&self) -> usize {
        self.ends.len()
    }

    /// Returns the bytes of all the row's cells, concatenated.
    #[must_use]
    pub const fn bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// Returns a cell's bytes, or `None` past the last cell.
    #[must_use]
    pub fn cell(&self, place: usize) -> Option<&'a [u8]> {
        let end = *self.ends.get(place)?;
        let start = place.checked_sub(1).map_or(Some(0), |before| self.ends.get(before).copied())?;
        self.bytes.get(start..end)
    }

    /// Returns a cell's text, trimmed of whitespace and invisible characters. Past the last cell, the text is empty.
    ///
    /// In a text file, one leading apostrophe or an enclosing `="…"` is removed. Both only tell a spreadsheet to treat
    /// the cell as text.
    #[must_use]
    pub fn text(&self, place: usize) -> Cow<'a, str> {
        match String::from_utf8_lossy(self.cell(place).unwrap_or_default()) {
            Cow::Borrowed(text) => Cow::Borrowed(self.bare(text)),
            Cow::Owned(text) => Cow::Owned(self.bare(&text).to_owned()),
        }
    }

    fn bare<'t>(&self, text: &'t str) -> &'t str {
        if !self.kinds.is_empty() {
            return trimmed(text);
        }
        // Check before trimming: an apostrophe after whitespace belongs to the text.
        if let Some(marked) = text.strip_prefix('\'') {
            return trimmed(marked);
        }
        let text = trimmed(text);
        // Web exports write `="0011"` to preserve leading zeros.
        text.strip_prefix("=\"").and_then(|rest| rest.strip_suffix('"')).unwrap_or(text)
    }

    /// Returns a cell's type in a workbook.
    #[must_use]
    pub fn kind(&self, place: usize) -> Kind {
        self.kinds.get(place).copied().unwrap_or_default()
    }

    /// Reads a cell as a whole number.
    ///
    /// # Errors
    /// Returns a [`NotWhole`] that says why the cell is not one.
    pub fn figure(&self, place: usize) -> Result<u64, NotWhole> {
        self.kind(place).marks(Marks::default()).read(&self.text(place))
    }

    /// Returns whether a cell is empty or has only a dash or a cross, which people write for "does not apply".
    #[must_use]
    pub fn is_blank(&self, place: usize) -> bool {
        matches!(&*self.text(place), "" | "-" | "–" | "—" | "x" | "X" | "х" | "Х")
    }

    /// Returns the row's defect, if any. A row is defective if it is hidden, struck through, or merged with other rows
    /// by a stray quotation mark.
    #[must_use]
    pub const fn defect(&self) -> Option<Defect> {
        self.defect
    }

    /// Checks the cell at index `place` for a spreadsheet error such as `#N/A`, or a formula that was never computed.
    /// Returns `None` if it has neither.
    #[must_use]
    pub fn cell_defect(&self, place: usize) -> Option<Defect> {
        let is_error = self.kind(place) == Kind::Wrong;
        if !is_error && self.cell(place)?.first()?.is_ascii_digit() {
            return None;
        }
        let text = self.text(place);
        if is_error && text == UNCOMPUTED {
            return Some(Defect::Uncomputed);
        }
        (is_error || is_error_value(&text)).then_some(Defect::ErrorValue { column: place + 1 })
    }

    /// Returns the encoding in which the file was read.
    #[must_use]
    pub const fn encoding(&self) -> Encoding {
        self.encoding
    }

    /// Returns whether all cells are blank. Spreadsheets often write such rows after the last real one.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        !self.too_long
            && (self.bytes.iter().all(u8::is_ascii_whitespace)
                || (0..self.width()).all(|place| self.text(place).is_empty()))
    }

    /// Fails if the row is too long to have cells, or has bytes from another encoding.
    pub fn require_readable(&self) -> Result<(), TableError> {
        let line = self.line;
        if self.too_long {
            return Err(self.defect.map_or(TableError::TooLong { line }, |defect| TableError::Row { line, defect }));
        }
        self.undecodable().map_or(Ok(()), |_| Err(TableError::Undecodable { line, encoding: self.encoding.name() }))
    }

    /// Returns the first byte that is invalid in the table's encoding, along with the index of its cell.
    #[must_use]
    pub fn undecodable(&self) -> Option<(usize, u8)> {
        let find_zero = || Some((self.bytes.iter().position(|byte| *byte == 0)?, 0));
        let (at, byte) = self.encoding.find_undecodable(self.bytes).or_else(find_zero)?;
        Some((self.ends.partition_point(|end| *end <= at), byte))
    }
}

/// An owned copy of a row, which stays valid after the next row has been read.
#[derive(Debug)]
pub struct OwnedRow {
    line: u64,
    lines: u64,
    too_long: bool,
    bytes: Vec<u8>,
    ends: Vec<usize>,
    kinds: Vec<Kind>,
    encoding: Encoding,
    defect: Option<Defect>,
}

impl From<&Row<'_>> for OwnedRow {
    fn from(row: &Row<'_>) -> Self {
        let Row { line, lines, too_long, bytes, ends, kinds, encoding, defect } = *row;
        Self { line, lines, too_long, bytes: bytes.into(), ends: ends.into(), kinds: kinds.into(), encoding, defect }
    }
}

impl OwnedRow {
    /// Returns a borrowed view of this row.
    #[must_use]
    pub fn row(&self) -> Row<'_> {
        let Self { line, lines, too_long, ref bytes, ref ends, ref kinds, encoding, defect } = *self;
        Row { line, lines, too_long, bytes, ends, kinds, encoding, defect }
    }
}

/// A table reader that yields one row at a time, in bounded memory.
pub struct Table<R> {
    source: RowSource<R>,
    /// Whether the encoding has fitted so far, so that an undecodable row is a fault of that row alone.
    is_encoding_confirmed: bool,
    /// Rows that were read ahead and have not been returned yet.
    ahead: VecDeque<OwnedRow>,
    current: Option<OwnedRow>,
    /// The line number of the last row returned.
    line: u64,
    /// The spreadsheet row number of the last row read, and whether that row had a value.
    last_row: (u64, bool),
    /// The title rows above the heading, each with its line number.
    pub(super) titles: Vec<(u64, Vec<String>)>,
    pub(super) corrections: Option<Corrections>,
    /// Whether a heading such as "votes" or "%" takes the name above it.
    pub(super) resolves_units: bool,
}

enum RowSource<R> {
    Text(Box<CsvRows<R>>),
    Workbook(Box<Grid>),
}

/// The row limits of Excel before 2007 and of current versions. A spreadsheet program truncates any longer file.
const ROW_LIMITS: [u64; 2] = [1 << 16, SHEET_ROWS_MAX];
/// The maximum number of bytes that may be buffered when reading ahead in a table.
const AHEAD_BYTES_MAX: usize = 1 << 20;

/// Returns whether a file starts like a JSON object or array. A heading such as `[Station]` does not.
fn is_json(head: &[u8]) -> bool {
    let text = head.strip_prefix("\u{feff}".as_bytes()).unwrap_or(head);
    let mut marks = text.iter().filter(|byte| !byte.is_ascii_whitespace());
    matches!(
        (marks.next(), marks.next()),
        (Some(b'{'), Some(b'"' | b'}')) | (Some(b'['), Some(b'{' | b'[' | b'"' | b']'))
    )
}

impl<R: Read> Table<R> {
    /// Opens a table. Any property that is not set in `format`, such as the separator, is detected from the file. The
    /// file is rejected if it clearly contradicts `format`.
    ///
    /// # Errors
    /// Returns a [`TableError`] if reading fails or the file is not a table in a supported format.
    pub fn open(reader: R, format: &Format) -> Result<Self, TableError> {
        let head = FileHead::read(reader).map_err(|error| TableError::Read { line: 0, error })?;
        let has_mark = Encoding::from_mark(&head.bytes).is_some();
        let source = if is_workbook(&head.bytes) || is_markup(&head.bytes, format.encoding) {
            let bytes = read_whole(head)?;
            let read_bytes = bytes.len() as u64;
            let mut grid = match is_workbook(&bytes) {
                true => read_workbook(bytes, format.sheet.as_deref())?,
                false => read_markup(&bytes, format)?,
            };
            grid.check_hidden_columns()?;
            grid.read_bytes = read_bytes;
            RowSource::Workbook(Box::new(grid))
        } else if is_document(&head.bytes) || is_json(&head.bytes) {
            return Err(TableError::NoTable);
        } else if let Some(name) = &format.sheet {
            return Err(TableError::NoSheets { name: name.clone() });
        } else {
            RowSource::Text(Box::new(CsvRows::new(head, format)?))
        };
        Ok(Self {
            is_encoding_confirmed: has_mark || matches!(source, RowSource::Workbook(_)),
            source,
            ahead: VecDeque::new(),
            current: None,
            line: 0,
            last_row: (0, false),
            titles: Vec::new(),
            corrections: None,
            resolves_units: false,
        })
    }

    /// Returns the line and cells of each title row above the heading, once that has been read.
    #[must_use]
    pub fn titles(&self) -> &[(u64, Vec<String>)] {
        &self.titles
    }

    /// Replaces the table's rows with those of `grid`. All rows of the file must already have been read.
    pub(super) fn replace_rows(&mut self, mut grid: Grid) {
        grid.read_bytes = self.read_bytes();
        self.source = RowSource::Workbook(Box::new(grid));
        self.line = 0;
    }

    /// Returns the next row as it stands. Only for readers that account for every row themselves, because their
    /// tables have no fixed columns, or because they keep the damaged rows.
    pub fn next_unchecked_row(&mut self) -> Result<Option<Row<'_>>, TableError> {
        if let Some(kept) = self.ahead.pop_front() {
            self.line = kept.line;
            return Ok(Some(self.current.insert(kept).row()));
        }
        self.read_row()
    }

    fn read_row(&mut self) -> Result<Option<Row<'_>>, TableError> {
        let line = self.line;
        let row = match &mut self.source {
            RowSource::Workbook(workbook) => workbook.next(),
            RowSource::Text(rows) => rows.next().map_err(|error| TableError::Read { line, error })?,
        };
        let Some(row) = row else {
            return match std::mem::take(&mut self.last_row) {
                (rows, true) if ROW_LIMITS.contains(&rows) => Err(TableError::CutOff { rows }),
                _ => Ok(None),
            };
        };
        let number = if row.kinds.is_empty() { self.last_row.0 + 1 } else { row.line };
        // A total in the last row shows that nothing was cut off.
        let may_be_cut = ROW_LIMITS.contains(&number)
            && !row.is_empty()
            && !(0..row.width()).any(|place| super::is_total(&row.text(place)));
        self.last_row = (number, may_be_cut);
        // In UTF-16 without a byte order mark, the first row looks like ASCII with zeros.
        if !self.is_encoding_confirmed && (!row.bytes.is_ascii() || number == 1) {
            let zeros = row.bytes.iter().filter(|byte| **byte == 0).count();
            // In Latin and Cyrillic UTF-16, every second byte is 0 or 4.
            let high_bytes = row.bytes.iter().filter(|byte| matches!(byte, 0 | 4)).count();
            if row.encoding.find_undecodable(row.bytes).is_some() || (zeros > 0 && high_bytes * 3 > row.bytes.len()) {
                self.corrections.iter().for_each(|corrections| corrections.log.ask(Question::Encoding));
                return Err(TableError::WrongEncoding { line: row.line, encoding: row.encoding.name() });
            }
            if zeros > 0 {
                return Err(TableError::ZeroByte { line: row.line });
            }
            self.is_encoding_confirmed = !row.bytes.is_ascii();
        }
        self.line = row.line;
        Ok(Some(row))
    }

    /// Passes the upcoming rows to `inspect` without consuming them, until it returns `false` or the read-ahead limit
    /// is reached.
    ///
    /// # Errors
    /// Returns [`TableError::Read`] if reading fails.
    pub fn peek_rows(&mut self, mut inspect: impl FnMut(Row<'_>) -> bool) -> Result<(), TableError> {
        let line = self.line;
        let mut bytes = 0;
        for number in 0.. {
            if number == self.ahead.len() {
                if bytes > AHEAD_BYTES_MAX {
                    break;
                }
                let Some(kept) = self.read_row()?.map(|row| OwnedRow::from(&row)) else { break };
                self.ahead.push_back(kept);
            }
            let Some(kept) = self.ahead.get(number) else { break };
            bytes += kept.bytes.len() + size_of::<OwnedRow>() + kept.ends.len() * size_of::<usize>();
            if !inspect(kept.row()) {
                break;
            }
        }
        self.line = line;
        Ok(())
    }

    /// Returns the separator between cells, or `None` for a workbook.
    #[must_use]
    pub fn separator(&self) -> Option<u8> {
        match &self.source {
            RowSource::Text(rows) => Some(rows.separator),
            RowSource::Workbook(_) => None,
        }
    }

    /// Returns a separator that fits the file better than the specified one, if there is one.
    #[must_use]
    pub fn better_separator(&self) -> Option<BetterSeparator> {
        match &self.source {
            RowSource::Text(rows) => rows.better,
            RowSource::Workbook(_) => None,
        }
    }

    /// Returns the number of bytes read so far, for showing progress.
    #[must_use]
    pub fn read_bytes(&self) -> u64 {
        match &self.source {
            RowSource::Text(rows) => rows.read_bytes(),
            RowSource::Workbook(workbook) => workbook.read_bytes,
        }
    }

    /// Returns the line number of the last row returned, or 0 if none has been returned yet.
    #[must_use]
    pub const fn line(&self) -> u64 {
        self.line
    }
}

/// Returns whether a file is a PDF or RTF document or a picture.
fn is_document(head: &[u8]) -> bool {
    let text = head.strip_prefix(b"\xef\xbb\xbf").unwrap_or(head).trim_ascii_start();
    [&b"%PDF"[..], b"{\\rtf", b"\x89PNG", b"\xff\xd8\xff"].iter().any(|first| text.starts_with(first))
}

impl<R> std::fmt::Debug for Table<R> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Table").field("line", &self.line).finish_non_exhaustive()
    }
}
