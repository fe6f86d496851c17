//! A row's cells, as figures and places. Tables in memory and streamed ones read them alike.

use tamga_tables::read::vocabulary::is_ditto;
use tamga_tables::read::{Kind, Marks, NotWhole, Row};
use tamga_words::spelling::plain;

/// Nearly all cells are plain figures or empty, and need no text.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum GridCell {
    #[default]
    Blank,
    Figure(u32),
    Text(Box<(String, Kind)>),
}

/// Parses a figure that would be printed exactly as it was written. Others, such as `007`, may be codes.
fn parse_plain_figure(text: &str) -> Option<u32> {
    text.parse().ok().filter(|_| text == "0" || !text.starts_with(['0', '+']))
}

/// Returns whether a trimmed text has only ASCII, Cyrillic letters and single spaces, so that it needs no [`plain`].
fn is_plain(text: &str) -> bool {
    text.chars().all(|letter| matches!(letter, ' '..='~' | '\u{400}'..='\u{481}')) && !text.contains("  ")
}

impl GridCell {
    pub(super) fn from_text(text: String) -> Self {
        parse_plain_figure(&text).map_or_else(|| Self::Text(Box::new((text, Kind::Text))), Self::Figure)
    }

    fn read(row: &Row<'_>, column: usize) -> Self {
        // This spares nearly all cells of a large table their decoding.
        if let Some(digits @ ([b'0'] | [b'1'..=b'9', ..])) = row.cell(column)
            && digits.len() < 10
            && digits.iter().all(u8::is_ascii_digit)
        {
            return Self::Figure(digits.iter().fold(0, |sum, digit| sum * 10 + u32::from(digit - b'0')));
        }
        let text = row.text(column);
        match parse_plain_figure(&text) {
            Some(figure) => Self::Figure(figure),
            _ if text.is_empty() => Self::Blank,
            _ if is_plain(&text) => Self::Text(Box::new((text.into_owned(), row.kind(column)))),
            _ => Self::Text(Box::new((plain(&text), row.kind(column)))),
        }
    }
}

pub struct GridRow {
    pub line: u64,
    pub(crate) cells: Vec<GridCell>,
}

impl GridRow {
    pub(crate) fn from_row(row: &Row<'_>, width: usize) -> Self {
        Self { line: row.line, cells: (0..width).map(|column| GridCell::read(row, column)).collect() }
    }

    pub fn text(&self, column: usize) -> String {
        match &self.cells[column] {
            GridCell::Blank => String::new(),
            GridCell::Figure(figure) => figure.to_string(),
            GridCell::Text(cell) => cell.0.clone(),
        }
    }

    /// Returns whether a cell is empty, or has a mark for "does not apply".
    pub fn is_blank(&self, column: usize) -> bool {
        match &self.cells[column] {
            GridCell::Blank => true,
            GridCell::Figure(_) => false,
            GridCell::Text(cell) => {
                matches!(&*cell.0, "x" | "X" | "х" | "Х" | "NA" | "N/A" | "n/a" | "н/д")
                    || cell.0.chars().all(|letter| matches!(letter, '-' | '–' | '—' | '−'))
            }
        }
    }

    /// Returns whether a cell has anything in it, even a dash.
    pub(super) fn is_filled(&self, column: usize) -> bool {
        self.cells[column] != GridCell::Blank
    }

    /// Reads a figure as it was typed, so that a dash is illegible and not empty.
    pub(crate) fn read_figure(&self, column: usize, marks: Marks) -> Result<u64, NotWhole> {
        match &self.cells[column] {
            GridCell::Blank => Err(NotWhole::Empty),
            GridCell::Figure(figure) => Ok(u64::from(*figure)),
            GridCell::Text(cell) => cell.1.marks(marks).read(&cell.0),
        }
    }

    /// Updates each column's decimal and thousands separators from this row.
    pub(crate) fn infer_marks(&self, marks: &mut [Marks]) {
        for (cell, marks) in self.cells.iter().zip(marks) {
            if let GridCell::Text(cell) = cell
                && cell.1 == Kind::Text
            {
                marks.learn(&cell.0);
            }
        }
    }

    /// Returns the row's text, if it has only one cell and that is no figure.
    pub(crate) fn find_lone_text(&self) -> Option<&str> {
        let mut filled = self.cells.iter().filter(|cell| **cell != GridCell::Blank);
        let (Some(GridCell::Text(cell)), None) = (filled.next(), filled.next()) else { return None };
        Some(&cell.0)
    }

    pub(super) fn count_figures(&self) -> usize {
        self.cells.iter().filter(|cell| matches!(cell, GridCell::Figure(_))).count()
    }

    pub(super) fn has_digits(&self) -> bool {
        self.count_figures() > 0 || (0..self.cells.len()).any(|column| self.text(column).contains(char::is_numeric))
    }

    pub(super) fn kind(&self, column: usize) -> Kind {
        if let GridCell::Text(cell) = &self.cells[column] { cell.1 } else { Kind::Text }
    }
}

/// Fills a column of places from above, row by row.
///
/// A spreadsheet saves merged cells as one value followed by empty cells. A column that has spelled out one value in
/// two consecutive rows is not merged, so an empty cell in it means no such place, as for a station abroad.
#[derive(Default)]
pub(crate) struct PlaceFiller {
    above: GridCell,
    /// Whether the previous row spelled out `above`.
    is_adjacent: bool,
    is_spelled_out: bool,
}

impl PlaceFiller {
    /// Creates a filler that already knows whether any of these `rows` repeats the place above it.
    pub(super) fn from_rows(rows: &[GridRow], column: usize) -> Self {
        let repeats = |pair: &[GridRow]| !pair[0].is_blank(column) && pair[0].cells[column] == pair[1].cells[column];
        Self { is_spelled_out: rows.windows(2).any(repeats), ..Self::default() }
    }

    /// Replaces a ditto mark or a merged cell with the place above, and returns whether it did.
    pub(crate) fn fill(&mut self, row: &mut GridRow, column: usize) -> bool {
        if self.is_adjacent && row.cells[column] == self.above {
            self.is_spelled_out = self.is_spelled_out || !row.is_blank(column);
            return false;
        }
        let cell = &mut row.cells[column];
        let has_ditto = matches!(cell, GridCell::Text(text) if is_ditto(&text.0));
        let is_stated = *cell != GridCell::Blank && !has_ditto;
        let is_filled = !is_stated && self.above != GridCell::Blank && (has_ditto || !self.is_spelled_out);
        if is_filled {
            cell.clone_from(&self.above);
        } else if is_stated {
            self.above.clone_from(cell);
        }
        self.is_adjacent = is_stated;
        is_filled
    }

    /// Ends the place above, as when the larger place around it ends.
    pub(crate) fn end_place(&mut self) {
        self.above = GridCell::Blank;
        self.is_adjacent = false;
    }
}
