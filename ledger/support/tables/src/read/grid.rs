//! The cells of one sheet as text, stored compactly and within fixed limits.

use super::csv_rows::COLUMNS_MAX;
use super::encoding::Encoding;
use super::error::{Defect, Measure, TableError};
use super::figure::nearly_whole;
use super::memory::{MEMORY_BYTES_MAX, MemoryBudget, out_of_memory};
use super::raised::RaisedDigits;
use super::table::{Kind, Row};
use calamine::Data;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The maximum total size of the files inside a workbook, once unpacked.
pub(crate) const UNPACKED_BYTES_MAX: u64 = 512 << 20;
/// The maximum number of cells in a sheet, including empty ones between others.
pub const BOOK_CELLS_MAX: u64 = 8_000_000;
/// The text of a cell whose formula has no stored value.
pub(super) const UNCOMPUTED: &str = "#FORMULA?";

pub(super) const fn too_large(max: u64, what: Measure) -> TableError {
    TableError::TooLarge { max, what }
}

/// The properties of a sheet that affect how it looks, such as hidden or struck-through rows. Rows and columns are
/// counted from 0.
#[derive(Debug, Default)]
pub(super) struct Appearance {
    pub(super) hidden_rows: BTreeSet<u32>,
    /// Rows in which a value is struck through.
    pub(super) struck_rows: BTreeSet<u32>,
    /// Cells with a formula that was never computed.
    pub(super) uncomputed: BTreeSet<(u32, u32)>,
    /// Cells whose text has raised or lowered digits.
    pub(super) raised: BTreeMap<(u32, u32), RaisedDigits>,
    /// Whether each column is hidden. The list ends at the last hidden column.
    hidden_columns: Vec<bool>,
}

impl Appearance {
    /// Returns an estimate of the memory that the sets take.
    pub(super) fn memory_bytes(&self) -> u64 {
        (12 * (self.hidden_rows.len() + self.struck_rows.len()) + 24 * self.uncomputed.len() + 40 * self.raised.len())
            as u64
    }

    /// Marks columns as hidden. Columns beyond the maximum table width cannot have values, so they are ignored.
    pub(super) fn hide_columns(&mut self, columns: Range<u64>) {
        let end = columns.end.min(COLUMNS_MAX as u64) as usize;
        if columns.start < end as u64 {
            self.hidden_columns.resize(self.hidden_columns.len().max(end), false);
            self.hidden_columns[columns.start as usize..end].fill(true);
        }
    }
}

/// Returns a column's name as a spreadsheet shows it, such as `A` for column 0 and `AA` for column 26.
fn column_letters(column: usize) -> String {
    let mut letters = (column / 26).checked_sub(1).map(column_letters).unwrap_or_default();
    letters.push(char::from(b'A' + (column % 26) as u8));
    letters
}

/// A sheet's cells as text.
#[derive(Default)]
pub(super) struct Grid {
    text: String,
    /// Each cell's end offset in `text`, and the cell's type.
    cells: Vec<(u32, Kind)>,
    /// For each row, its 1-based row number and the index in `cells` at which it ends.
    rows: Vec<(u32, u32)>,
    /// The number of cells in the widest row. All rows are padded to this width, as when a spreadsheet exports CSV.
    width: usize,
    next: usize,
    /// The end offset of each cell in the current row.
    ends: Vec<usize>,
    kinds: Vec<Kind>,
    pub(super) appearance: Appearance,
    pub(super) read_bytes: u64,
    /// The memory that is in use besides the grid.
    budget: MemoryBudget,
}

impl Grid {
    pub(super) fn new(appearance: Appearance, budget: MemoryBudget) -> Self {
        Self { appearance, budget, ..Self::default() }
    }

    pub(super) fn memory_bytes(&self) -> u64 {
        (self.text.len() + 8 * (self.cells.len() + self.rows.len())) as u64 + self.appearance.memory_bytes()
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    pub(super) const fn cell_count(&self) -> u64 {
        self.cells.len() as u64
    }

    /// Returns whether the sheet has at least two rows and two columns.
    pub(super) const fn is_tabular(&self) -> bool {
        self.rows.len() > 1 && self.width > 1
    }

    /// Adds a workbook cell, formatted as a spreadsheet would display it.
    pub(super) fn push_value(&mut self, row: u32, column: u32, value: &Data) -> Result<(), TableError> {
        if self.appearance.uncomputed.contains(&(row, column)) {
            return self.push(row, column, UNCOMPUTED, Kind::Wrong);
        }
        let (text, kind) = match value {
            Data::Empty => return Ok(()),
            Data::String(text) => match self.appearance.raised.get(&(row, column)) {
                Some(digits) => (digits.apply(text), Kind::Text),
                None => return self.push(row, column, text, Kind::Text),
            },
            Data::Int(number) => (number.to_string(), Kind::Number),
            // Written without an exponent, and without decimals where there are none.
            Data::Float(number) => (nearly_whole(*number).unwrap_or(*number).to_string(), Kind::Number),
            Data::Bool(value) => (if *value { "TRUE" } else { "FALSE" }.to_owned(), Kind::Text),
            Data::DateTime(date) => {
                let (year, month, day, hour, minute, second, _) = date.to_ymd_hms_milli();
                let mut text = format!("{year:04}-{month:02}-{day:02}");
                // A value below 1 is a time without a date, so write the time even at midnight.
                if (hour, minute, second) != (0, 0, 0) || date.as_f64() < 1.0 {
                    text += &format!("T{hour:02}:{minute:02}:{second:02}");
                }
                (text, Kind::Date)
            }
            Data::DateTimeIso(date) | Data::DurationIso(date) => (date.clone(), Kind::Date),
            Data::Error(error) => (error.to_string(), Kind::Wrong),
        };
        self.push(row, column, &text, kind)
    }

    /// Adds a cell. Cells must come row by row, and from left to right.
    pub(super) fn push(&mut self, row: u32, column: u32, text: &str, kind: Kind) -> Result<(), TableError> {
        if text.is_empty() {
            return Ok(());
        }
        // A file can store one long text once and show it in every cell.
        let memory = self.memory_bytes() + text.len() as u64;
        self.budget.check(memory)?;
        // Swapping rows and columns needs two grids.
        if memory > MEMORY_BYTES_MAX / 2 {
            return Err(out_of_memory());
        }
        if column as usize >= COLUMNS_MAX {
            return Err(too_large(COLUMNS_MAX as u64, Measure::Columns));
        }
        let line = row.saturating_add(1);
        if self.rows.last().is_none_or(|(last, _)| *last != line) {
            self.rows.push((line, self.cells.len() as u32));
        }
        let begin = self.rows.len().checked_sub(2).map_or(0, |last| self.rows[last].1) as usize;
        if self.cells.len() - begin > column as usize {
            return Err(TableError::Book { why: format!("row {line}: cells overlap") });
        }
        // Cells that the file leaves out are empty.
        self.cells.resize(begin + column as usize, (self.text.len() as u32, Kind::Text));
        self.text.push_str(text);
        self.cells.push((self.text.len() as u32, kind));
        self.width = self.width.max(self.cells.len() - begin);
        if let Some((_, end)) = self.rows.last_mut() {
            *end = self.cells.len() as u32;
        }
        if self.cells.len() as u64 > BOOK_CELLS_MAX {
            return Err(too_large(BOOK_CELLS_MAX, Measure::Cells));
        }
        Ok(())
    }

    /// Fails if a hidden column has a value. Reading the column would import data that the user never saw, and skipping
    /// it could drop a candidate or a status.
    pub(super) fn check_hidden_columns(&self) -> Result<(), TableError> {
        let mut begin = 0;
        let mut found = BTreeSet::new();
        for (_, end) in &self.rows {
            let cells = (begin..*end as usize).zip(&self.appearance.hidden_columns).enumerate();
            for (column, (cell, is_hidden)) in cells {
                if *is_hidden && !self.text[self.start_of(cell)..self.cells[cell].0 as usize].trim().is_empty() {
                    found.insert(column);
                }
            }
            begin = *end as usize;
        }
        let letters: Vec<String> = found.into_iter().map(column_letters).collect();
        if letters.is_empty() { Ok(()) } else { Err(TableError::HiddenColumns { columns: super::listed(&letters) }) }
    }

    /// Returns the grid with rows and columns swapped.
    pub(super) fn transpose(&self) -> Result<Self, TableError> {
        let mut result = Self::default();
        for column in 0..self.width {
            let mut begin = 0;
            for (line, end) in &self.rows {
                let cell = begin + column;
                begin = *end as usize;
                if cell < begin {
                    let (end, kind) = self.cells[cell];
                    result.push(column as u32, line - 1, &self.text[self.start_of(cell)..end as usize], kind)?;
                }
            }
        }
        Ok(result)
    }

    fn start_of(&self, cell: usize) -> usize {
        cell.checked_sub(1).map_or(0, |last| self.cells[last].0) as usize
    }

    /// Returns the next non-empty row.
    pub(super) fn next(&mut self) -> Option<Row<'_>> {
        let (line, end) = *self.rows.get(self.next)?;
        let begin = self.next.checked_sub(1).map_or(0, |last| self.rows[last].1) as usize;
        self.next += 1;
        let start = self.start_of(begin);
        let cells = &self.cells[begin..end as usize];
        self.ends.clear();
        self.ends.extend(cells.iter().map(|(end, _)| *end as usize - start));
        let length = self.ends.last().copied().unwrap_or_default();
        self.ends.resize(self.width, length);
        self.kinds.clear();
        self.kinds.extend(cells.iter().map(|(_, kind)| *kind));
        let hidden = self.appearance.hidden_rows.contains(&(line - 1)).then_some(Defect::Hidden);
        let defect = hidden.or(self.appearance.struck_rows.contains(&(line - 1)).then_some(Defect::StruckThrough));
        Some(Row {
            line: line.into(),
            lines: 1,
            too_long: false,
            bytes: &self.text.as_bytes()[start..start + length],
            ends: &self.ends,
            kinds: &self.kinds,
            encoding: Encoding::UTF_8,
            defect,
        })
    }
}
