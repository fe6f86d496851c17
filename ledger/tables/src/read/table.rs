//! One table, whatever it was saved as: rows with their lines, cells as text.

use super::appearance::SHEET_ROWS_MAX;
use super::book::{read_whole, read_workbook};
use super::cut::{BetterSeparator, Cut, Head};
use super::encoding::Encoding;
use super::error::{Defect, TableError};
use super::figure::{Marks, NotWhole};
use super::grid::{Grid, UNCOMPUTED};
use super::markup::{is_markup, read_markup};
use super::names::{is_failed, trimmed};
use std::borrow::Cow;
use std::collections::VecDeque;
use std::io::Read;

/// What is known of a file beforehand. What is not said is found out.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Format {
    /// How bytes are letters.
    pub encoding: Option<Encoding>,
    /// What stands between cells.
    pub separator: Option<u8>,
    /// What stands around cells; `Some(None)` if nothing does.
    pub quote: Option<Option<u8>>,
    /// Which sheet of a workbook; needed only where several have cells.
    pub sheet: Option<String>,
}

/// What a cell was in a workbook. Cells of a text are all [`Kind::Text`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Kind {
    /// Letters, or anything in a text file.
    #[default]
    Text,
    /// A number: what stands before its first digit is lost, zeros as well.
    Number,
    /// A date or a time, written as `2025-11-30` or `2025-11-30T14:15:00`.
    Date,
    /// What a formula gives that cannot be computed, such as `#REF!`.
    Wrong,
}

impl Kind {
    /// Returns the marks with which to read a cell of this kind, in a column whose text cells have `marks`.
    #[must_use]
    pub const fn marks(self, marks: Marks) -> Marks {
        if matches!(self, Self::Number) { Marks::NUMERIC_CELL } else { marks }
    }
}

/// One row as it was read.
#[derive(Debug, Clone, Copy)]
pub struct Row<'a> {
    /// The line at which it begins, from 1; in a workbook the row's number.
    pub line: u64,
    /// How many lines it takes.
    pub lines: u64,
    /// Longer than a row may be; its cells are not here.
    pub too_long: bool,
    /// All cells, one after another.
    pub(super) bytes: &'a [u8],
    /// Where each cell ends in `bytes`.
    pub(super) ends: &'a [usize],
    /// None for a text.
    pub(super) kinds: &'a [Kind],
    pub(super) encoding: Encoding,
    pub(super) defect: Option<Defect>,
}

impl<'a> Row<'a> {
    /// How many cells it has.
    #[must_use]
    pub const fn width(&self) -> usize {
        self.ends.len()
    }

    /// All cells' bytes, one after another.
    #[must_use]
    pub const fn bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// A cell's bytes as they stand in the file; none past the last one.
    #[must_use]
    pub fn cell(&self, place: usize) -> Option<&'a [u8]> {
        let end = *self.ends.get(place)?;
        let start = place.checked_sub(1).map_or(Some(0), |before| self.ends.get(before).copied())?;
        self.bytes.get(start..end)
    }

    /// A cell's letters without the blanks around them, also those that nobody sees; nothing past the last cell.
    ///
    /// In a text file one apostrophe in front is left out, and so is `="…"`: they tell a spreadsheet that the cell is a text.
    #[must_use]
    pub fn text(&self, place: usize) -> Cow<'a, str> {
        match self.encoding.decode(self.cell(place).unwrap_or_default()) {
            Cow::Borrowed(text) => Cow::Borrowed(self.bare(text)),
            Cow::Owned(text) => Cow::Owned(self.bare(&text).to_owned()),
        }
    }

    fn bare<'t>(&self, text: &'t str) -> &'t str {
        if !self.kinds.is_empty() {
            return trimmed(text);
        }
        // In front of a blank it is the text's own.
        if let Some(marked) = text.strip_prefix('\'') {
            return trimmed(marked);
        }
        let text = trimmed(text);
        // `="0011"`: registers on the web keep zeros so.
        text.strip_prefix("=\"").and_then(|rest| rest.strip_suffix('"')).unwrap_or(text)
    }

    /// What a cell was in a workbook.
    #[must_use]
    pub fn kind(&self, place: usize) -> Kind {
        self.kinds.get(place).copied().unwrap_or_default()
    }

    /// Reads a cell as a whole number.
    ///
    /// # Errors
    /// [`NotWhole`]: what the cell has instead.
    pub fn figure(&self, place: usize) -> Result<u64, NotWhole> {
        self.kind(place).marks(Marks::default()).read(&self.text(place))
    }

    /// Returns whether a cell is empty or has only a dash or a cross, which people write for "does not apply".
    #[must_use]
    pub fn is_blank(&self, place: usize) -> bool {
        matches!(&*self.text(place), "" | "-" | "–" | "—" | "x" | "X" | "х" | "Х")
    }

    /// Returns the defect of a row that is hidden, struck through, or joined with others by a quotation mark.
    #[must_use]
    pub const fn defect(&self) -> Option<Defect> {
        self.defect
    }

    /// Returns the defect of a cell that has an error value or a formula without a value.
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
        (is_error || is_failed(&text)).then_some(Defect::ErrorValue { column: place + 1 })
    }

    /// How its bytes are letters.
    #[must_use]
    pub const fn encoding(&self) -> Encoding {
        self.encoding
    }

    /// Whether all cells are blank: spreadsheets write such rows behind the last one.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        !self.too_long
            && (self.bytes.iter().all(u8::is_ascii_whitespace)
                || (0..self.width()).all(|place| self.text(place).is_empty()))
    }

    /// The first byte that is no letter of the table's encoding, and in which cell it stands.
    #[must_use]
    pub fn undecodable(&self) -> Option<(usize, u8)> {
        let wrong = self.encoding.first_undecodable(self.bytes);
        let at = wrong.or_else(|| self.bytes.iter().position(|byte| *byte == 0))?;
        Some((self.ends.partition_point(|end| *end <= at), *self.bytes.get(at)?))
    }
}

/// A copy of a row that outlives the reading of the next one.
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
    /// Borrows the row.
    #[must_use]
    pub fn row(&self) -> Row<'_> {
        let Self { line, lines, too_long, ref bytes, ref ends, ref kinds, encoding, defect } = *self;
        Row { line, lines, too_long, bytes, ends, kinds, encoding, defect }
    }
}

/// A table while it is read: one row after the other, in bounded memory.
pub struct Table<R> {
    source: Source<R>,
    encoding: Option<Encoding>,
    /// Read ahead and not given yet.
    ahead: VecDeque<OwnedRow>,
    current: Option<OwnedRow>,
    /// The last line given.
    line: u64,
    /// The number that a spreadsheet would give to the last row read, and whether that row had a value.
    last_row: (u64, bool),
    /// The rows above the heading, with their lines.
    pub(super) titles: Vec<(u64, Vec<String>)>,
}

enum Source<R> {
    Text(Box<Cut<R>>),
    Book(Box<Grid>),
}

/// Rows at which spreadsheets cut off a longer file: before Excel 2007, and since.
const ROW_LIMITS: [u64; 2] = [1 << 16, SHEET_ROWS_MAX];
/// Most bytes that are looked at before the first row is given.
const AHEAD_BYTES_MAX: usize = 1 << 20;

impl<R: Read> Table<R> {
    /// Finds out what the file is. What `format` says of a text is not looked for, and a file that surely is something
    /// else is refused.
    ///
    /// # Errors
    /// [`TableError`]: it cannot be read, or is nothing that can be read.
    pub fn open(reader: R, format: &Format) -> Result<Self, TableError> {
        let head = Head::read(reader).map_err(|error| TableError::Read { line: 0, error })?;
        let is_workbook = head.bytes.starts_with(&[0xd0, 0xcf, 0x11, 0xe0]) || head.bytes.starts_with(b"PK\x03\x04");
        let (source, encoding) = if is_workbook || is_markup(&head.bytes) {
            let bytes = read_whole(head)?;
            let read_bytes = bytes.len() as u64;
            let sheet = format.sheet.as_deref();
            let mut grid = if is_workbook { read_workbook(bytes, sheet)? } else { read_markup(&bytes, sheet)? };
            grid.read_bytes = read_bytes;
            (Source::Book(Box::new(grid)), Some(Encoding::Utf8))
        } else if is_document(&head.bytes) {
            return Err(TableError::NoTable);
        } else if let Some(name) = &format.sheet {
            return Err(TableError::NoSheets { name: name.clone() });
        } else {
            let (cut, encoding) = Cut::new(head, format)?;
            (Source::Text(Box::new(cut)), encoding)
        };
        Ok(Self {
            source,
            encoding,
            ahead: VecDeque::new(),
            current: None,
            line: 0,
            last_row: (0, false),
            titles: Vec::new(),
        })
    }

    /// Continues with the rows of `grid`. All rows of the file must have been read.
    pub(super) fn replace_rows(&mut self, mut grid: Grid) {
        grid.read_bytes = self.read_bytes();
        self.source = Source::Book(Box::new(grid));
        self.encoding = Some(Encoding::Utf8);
        self.line = 0;
    }

    /// The next row, empty ones included; none at the end.
    ///
    /// # Errors
    /// [`TableError::Read`], or [`TableError::CutOff`] at the end of a table that fills a spreadsheet exactly.
    pub fn next_row(&mut self) -> Result<Option<Row<'_>>, TableError> {
        if let Some(kept) = self.ahead.pop_front() {
            self.line = kept.line;
            return Ok(Some(self.current.insert(kept).row()));
        }
        self.read_row()
    }

    fn read_row(&mut self) -> Result<Option<Row<'_>>, TableError> {
        let line = self.line;
        let row = match &mut self.source {
            Source::Book(book) => book.next(),
            Source::Text(cut) => {
                let row = cut.next(self.encoding.unwrap_or(Encoding::Utf8));
                row.map_err(|error| TableError::Read { line, error })?
            }
        };
        let Some(mut row) = row else {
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
        // The first letter that is not ASCII tells the two encodings apart.
        if self.encoding.is_none() && !row.bytes.is_ascii() {
            let encoding = Encoding::of(row.bytes);
            self.encoding = Some(encoding);
            row.encoding = encoding;
        }
        self.line = row.line;
        Ok(Some(row))
    }

    /// Calls `look` with the first rows that were not given yet, without taking them, until it says `false`.
    ///
    /// # Errors
    /// [`TableError::Read`].
    pub fn look(&mut self, mut look: impl FnMut(Row<'_>) -> bool) -> Result<(), TableError> {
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
            if !look(kept.row()) {
                break;
            }
        }
        self.line = line;
        Ok(())
    }

    /// Its encoding as far as it is known: a table of digits has none. Workbooks are UTF-8.
    #[must_use]
    pub const fn encoding(&self) -> Option<Encoding> {
        self.encoding
    }

    /// Whether the file is UTF-16; its rows are UTF-8 then.
    #[must_use]
    pub const fn is_utf16(&self) -> bool {
        match &self.source {
            Source::Text(cut) => cut.is_utf16(),
            Source::Book(_) => false,
        }
    }

    /// What stands between cells; none in a workbook.
    #[must_use]
    pub fn separator(&self) -> Option<u8> {
        match &self.source {
            Source::Text(cut) => Some(cut.separator),
            Source::Book(_) => None,
        }
    }

    /// Another separator that fits better than the one that was said.
    #[must_use]
    pub fn better_separator(&self) -> Option<BetterSeparator> {
        match &self.source {
            Source::Text(cut) => cut.better,
            Source::Book(_) => None,
        }
    }

    /// Bytes read, to show progress.
    #[must_use]
    pub fn read_bytes(&self) -> u64 {
        match &self.source {
            Source::Text(cut) => cut.read_bytes(),
            Source::Book(book) => book.read_bytes,
        }
    }

    /// The last line given; 0 before the first.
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
        f.debug_struct("Table").field("encoding", &self.encoding).field("line", &self.line).finish_non_exhaustive()
    }
}
