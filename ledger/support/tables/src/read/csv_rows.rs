//! Splits a text table (RFC 4180, with any common separator) into rows, each with its starting line.
//!
//! `csv-core` does the parsing. This module detects the dialect, feeds the parser, counts lines, and limits memory to
//! one input buffer and one row buffer. A row that is too long, typically because of an unclosed quotation mark, is
//! skipped to its end and reported.

use super::encoding::{Encoding, Utf8Stream};
use super::error::{Defect, TableError};
use super::table::{Format, Row};
use csv_core::{ReadRecordResult, Reader, ReaderBuilder};
use std::io::{self, Chain, Cursor, Read};

/// The maximum size of one row.
pub const ROW_BYTES_MAX: usize = 256 * 1024;
/// The maximum number of columns in a table.
pub const COLUMNS_MAX: usize = 4_096;
const INPUT_BYTES: usize = 64 * 1024;
/// The supported separators, in order of preference when several fit equally well.
const SEPARATORS: [u8; 4] = *b"\t;|,";

/// A streaming reader of the rows of a text table.
pub(super) struct CsvRows<R> {
    input: Utf8Stream<Chain<Cursor<Vec<u8>>, R>>,
    encoding: Encoding,
    parser: Reader,
    /// The separator, as specified or detected.
    pub(super) separator: u8,
    /// A separator that fits the file better than the specified one, if there is one.
    pub(super) better: Option<BetterSeparator>,
    buffer: Vec<u8>,
    used: usize,
    /// The one-based number of the line that contains the next byte.
    line: u64,
    after_return: bool,
    quote: Option<u8>,
    /// The quoting state at the next byte.
    at: QuoteState,
    /// The line number of the most recent opening quotation mark.
    opened: u64,
    /// Whether a quotation mark was left unclosed, so that several rows were read as one cell. This is detected when
    /// the apparent closing mark turns out to open another cell.
    unclosed: bool,
    started: bool,
    /// The number of cells in the previous row.
    last_width: usize,
    output: Vec<u8>,
    ends: Vec<usize>,
}

/// The quoting state within a cell.
#[derive(Clone, Copy, PartialEq, Eq)]
enum QuoteState {
    Start,
    Bare,
    Quoted,
    /// The parser has just read a quotation mark inside a quoted cell. The mark closes the cell, unless a second one
    /// follows to form an escaped quote.
    Closed,
}

/// A CSV separator that seems to fit the file better than the one that the user specified, because it splits the first
/// rows into more cells.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BetterSeparator {
    /// The CSV separator that seems to fit the file better than the one that the user specified.
    pub separator: u8,
    /// The number of cells per row with the suggested separator.
    pub cells: usize,
    /// The number of cells per row when rows are split at the user-specified separator.
    pub said_cells: usize,
}

/// The first bytes of a file, which are enough to detect its format, and a reader for the rest of it.
pub(super) struct FileHead<R> {
    pub(super) reader: R,
    pub(super) bytes: Vec<u8>,
}

impl<R: Read> FileHead<R> {
    pub(super) fn read(mut reader: R) -> io::Result<Self> {
        let mut bytes = Vec::with_capacity(INPUT_BYTES);
        reader.by_ref().take(INPUT_BYTES as u64).read_to_end(&mut bytes)?;
        Ok(Self { reader, bytes })
    }
}

impl<R: Read> CsvRows<R> {
    pub(super) fn new(head: FileHead<R>, format: &Format) -> Result<Self, TableError> {
        let encoding = Encoding::choose(&head.bytes, format.encoding)?;
        let mut input = Utf8Stream::new(Cursor::new(head.bytes).chain(head.reader), encoding);
        let buffer = FileHead::read(&mut input.text).map_err(|error| TableError::Read { line: 0, error })?.bytes;
        let mut used = 0;
        let mut line = 1;
        let mut separator = format.separator;
        if let Some((named, bytes)) = separator_line(&buffer) {
            separator = separator.or(Some(named));
            used += bytes;
            line += 1;
        }
        let rest = &buffer[used..];
        let quote = format.quote.unwrap_or_else(|| Some(quote_of(rest)));
        let likeliest = separator_of(rest, quote);
        let separator = separator.unwrap_or(likeliest);
        let cells = |separator| likeness(rest, separator, quote).1.max(1);
        let better = BetterSeparator { separator: likeliest, cells: cells(likeliest), said_cells: cells(separator) };
        Ok(Self {
            input,
            encoding,
            parser: parser(separator, quote),
            separator,
            better: Some(better).filter(|better| better.cells > better.said_cells),
            buffer,
            used,
            line,
            after_return: false,
            quote,
            at: QuoteState::Start,
            opened: 0,
            unclosed: false,
            started: false,
            last_width: 0,
            output: vec![0; ROW_BYTES_MAX],
            ends: vec![0; COLUMNS_MAX + 1],
        })
    }

    /// Returns the number of bytes taken from the reader.
    pub(super) fn read_bytes(&self) -> u64 {
        self.input.read_bytes()
    }

    /// Refills the buffer if it is exhausted. Returns false at the end of the file.
    fn fill(&mut self) -> io::Result<bool> {
        if self.used == self.buffer.len() {
            self.used = 0;
            self.buffer.clear();
            self.input.text.by_ref().take(INPUT_BYTES as u64).read_to_end(&mut self.buffer)?;
        }
        Ok(self.used < self.buffer.len())
    }

    /// Consumes `bytes` bytes, tracking quotes and line numbers. CR LF, LF and CR each count as one line ending.
    fn count(&mut self, bytes: usize) {
        for byte in &self.buffer[self.used..self.used + bytes] {
            let ends = *byte == b'\r' || (*byte == b'\n' && !self.after_return);
            self.at = match self.at {
                QuoteState::Start if self.quote == Some(*byte) => {
                    self.opened = self.line;
                    QuoteState::Quoted
                }
                QuoteState::Closed if self.quote == Some(*byte) => QuoteState::Quoted,
                QuoteState::Quoted if self.quote == Some(*byte) => QuoteState::Closed,
                QuoteState::Quoted => QuoteState::Quoted,
                _ if *byte == self.separator || matches!(byte, b'\r' | b'\n') => QuoteState::Start,
                QuoteState::Closed => {
                    self.unclosed |= self.line > self.opened && *byte != b' ';
                    QuoteState::Bare
                }
                QuoteState::Start | QuoteState::Bare => QuoteState::Bare,
            };
            self.line += u64::from(ends);
            self.after_return = *byte == b'\r';
        }
        self.used += bytes;
    }

    /// Skips empty lines, so that the next row is numbered by the line on which its content starts.
    fn skip_line_ends(&mut self) -> io::Result<()> {
        while self.fill()? {
            let rest = &self.buffer[self.used..];
            let ends = rest.iter().take_while(|byte| matches!(byte, b'\r' | b'\n')).count();
            let more = ends == rest.len();
            self.count(ends);
            if !more {
                break;
            }
        }
        Ok(())
    }

    /// Returns the next row, or `None` at the end of the file.
    pub(super) fn next(&mut self) -> io::Result<Option<Row<'_>>> {
        self.skip_line_ends()?;
        let first_line = self.line;
        self.unclosed = false;
        let mut written = 0;
        let mut cells = 0;
        let mut too_long = false;
        loop {
            let more = self.fill()?;
            if !more && !self.started {
                return Ok(None);
            }
            self.started = true;
            let input = &self.buffer[self.used..];
            let (result, used, out, ends) =
                self.parser.read_record(input, &mut self.output[written..], &mut self.ends[cells..]);
            self.count(used);
            written += out;
            cells += ends;
            match result {
                ReadRecordResult::InputEmpty => {}
                ReadRecordResult::OutputFull | ReadRecordResult::OutputEndsFull => {
                    too_long = true;
                    (written, cells) = (0, 0);
                }
                ReadRecordResult::Record => break,
                ReadRecordResult::End => return Ok(None),
            }
        }
        too_long |= self.unclosed || (self.at == QuoteState::Quoted && self.line > self.opened);
        // The line ending belongs to the row's last line. The LF of a CR LF may not have been read yet.
        let lines = (self.line - first_line).max(1);
        let is_multiline = lines > 1 || !matches!(self.buffer[..self.used].last(), Some(b'\r' | b'\n'));
        let joined = if !too_long && is_multiline { self.joined_lines(&self.ends[..cells]) } else { None };
        let defect = joined.map(|breaks| Defect::JoinedRows { last: first_line + breaks });
        too_long |= defect.is_some();
        if !too_long {
            self.last_width = cells;
        }
        // `ends` is relative to the start of the row. That no longer holds for a skipped row, so it gets no cells.
        let (bytes, ends) = if too_long { (&[][..], &[][..]) } else { (&self.output[..written], &self.ends[..cells]) };
        Ok(Some(Row { line: first_line, lines, too_long, bytes, ends, kinds: &[], encoding: self.encoding, defect }))
    }

    /// Detects a quoted cell that has swallowed several rows, and returns the number of line breaks in that cell.
    ///
    /// This happens when a stray quotation mark opens a cell and another one closes it several rows later.
    fn joined_lines(&self, ends: &[usize]) -> Option<u64> {
        let width = if self.last_width > 1 { self.last_width.min(ends.len()) } else { ends.len() };
        let needed = width.checked_sub(1).filter(|needed| *needed > 0)?;
        let starts = std::iter::once(0).chain(ends.iter().copied());
        starts.zip(ends).enumerate().find_map(|(place, (start, end))| {
            let lines = self.output[start..*end].split(|byte| matches!(byte, b'\r' | b'\n'));
            let count = |line: &[u8]| line.iter().filter(|byte| **byte == self.separator).count();
            let separators: Vec<usize> = lines.filter(|line| !line.is_empty()).map(count).collect();
            let [first, middle @ .., last] = &separators[..] else { return None };
            let ends_are_rows = place + first >= needed && last + (ends.len() - 1 - place) >= needed;
            (ends_are_rows || middle.iter().any(|count| *count >= needed)).then_some(separators.len() as u64 - 1)
        })
    }
}

fn parser(separator: u8, quote: Option<u8>) -> Reader {
    let mut builder = ReaderBuilder::new();
    builder.delimiter(separator);
    match quote {
        Some(quote) => builder.quote(quote),
        None => builder.quoting(false),
    };
    builder.build()
}

/// Parses the `sep=;` line that spreadsheets put first. Returns the separator and the line's length in bytes.
fn separator_line(head: &[u8]) -> Option<(u8, usize)> {
    let end = head.iter().position(|byte| matches!(byte, b'\r' | b'\n'))?;
    let line = head[..end].trim_ascii_start();
    let quoted = line.strip_prefix(b"\"").unwrap_or(line);
    let (name, rest) = quoted.split_at_checked(4)?;
    let (separator, after) = rest.split_first()?;
    let known = name.eq_ignore_ascii_case(b"sep=") && SEPARATORS.contains(separator);
    // A spreadsheet pads the line to the width of the table.
    let padded = after.iter().all(|byte| matches!(byte, b'"' | b' ') || SEPARATORS.contains(byte));
    let ending = if head[end..].starts_with(b"\r\n") { 2 } else { 1 };
    (known && padded).then_some((*separator, end + ending))
}

/// Detects the quote character. `'` is rare, so it is only chosen if no cell starts with `"`.
fn quote_of(head: &[u8]) -> u8 {
    let begins = |quote: u8| {
        let pairs = head.windows(2).filter(|pair| pair[1] == quote);
        pairs.filter(|pair| matches!(pair[0], b'\r' | b'\n') || SEPARATORS.contains(&pair[0])).count()
            + usize::from(head.first() == Some(&quote))
    };
    let ends = |quote: u8| {
        let pairs = head.windows(2).filter(|pair| pair[0] == quote);
        pairs.filter(|pair| matches!(pair[1], b'\r' | b'\n') || SEPARATORS.contains(&pair[1])).count()
    };
    // A lone `'` marks a number as text (`'123`) or is part of a name, so require at least one pair per row.
    let rows = head.iter().filter(|byte| **byte == b'\n').count().max(1);
    let pairs = begins(b'\'');
    if begins(b'"') == 0 && pairs >= rows && ends(b'\'') == pairs { b'\'' } else { b'"' }
}

/// Detects the separator that splits the first rows into the most consistent number of cells. Ties go to the one that
/// gives more cells.
fn separator_of(head: &[u8], quote: Option<u8>) -> u8 {
    let scored = SEPARATORS.into_iter().rev().map(|separator| (likeness(head, separator, quote), separator));
    // `max_by_key` returns the last of equal items, which is the preferred one because the list is reversed.
    let best = scored.filter(|(likeness, _)| likeness.1 > 1).max_by_key(|(likeness, _)| *likeness);
    best.map_or(b',', |(_, separator)| separator)
}

/// Measures how consistently `separator` splits the first rows, ignoring rows with only one cell. Returns the
/// percentage of rows that have the most common cell count, and that count.
fn likeness(head: &[u8], separator: u8, quote: Option<u8>) -> (usize, usize) {
    let widths = widths(head, separator, quote);
    let alike = |width: usize| widths.iter().filter(|other| **other == width).count();
    let commonest = widths.iter().copied().filter(|width| *width > 1).max_by_key(|width| (alike(*width), *width));
    commonest.map_or((0, 0), |width| (alike(width) * 100 / widths.len(), width))
}

/// Returns the number of cells in each row of `head`, the start of the file. Only the first 50 complete rows are
/// examined.
fn widths(head: &[u8], separator: u8, quote: Option<u8>) -> Vec<usize> {
    const ROWS: usize = 50;
    let mut parser = parser(separator, quote);
    let mut rest = head;
    let mut output = vec![0; head.len() + 1];
    let mut ends = vec![0; COLUMNS_MAX + 1];
    let mut widths = Vec::new();
    while widths.len() < ROWS {
        let (result, used, _, cells) = parser.read_record(rest, &mut output, &mut ends);
        rest = &rest[used..];
        match result {
            ReadRecordResult::Record => widths.push(cells),
            // The row has too many columns. That is reported when the row is read.
            ReadRecordResult::OutputEndsFull => {
                widths.push(cells);
                break;
            }
            // The last row may be truncated, so count it only if it is the only one.
            ReadRecordResult::InputEmpty if widths.is_empty() && !head.is_empty() => {
                widths.push(cells + 1);
                break;
            }
            _ => break,
        }
    }
    widths
}
