//! Parses a row into figures, and finds the errors that make it malformed.

use super::{CheckError, Checker, EXCERPT_LETTERS_MAX};
use crate::protocols::columns::{Columns, excerpt};
use crate::protocols::finding::RowFault;
use crate::protocols::heading::MappingMismatch;
use crate::protocols::malformed::MalformedReason;
use crate::protocols::mapping::{EmptyCells, Mapping};
use crate::protocols::notice::Unlikely;
use crate::protocols::rows::label;
use crate::table::GridRow;
use crate::table::cells::GridCell;
use tamga_tables::read::{Kind, Marks, NotWhole, Row, is_date};
use tamga_words::spelling::same;
use tamga_words::stations::station_key;

/// The maximum number of errors reported for one row.
const ROW_FAULTS_MAX: usize = 16;

pub(super) fn is_number(cell: &str) -> bool {
    !cell.is_empty() && cell.bytes().all(|byte| byte.is_ascii_digit())
}

/// Infers each column's decimal and thousands separators from these `rows`. Fails if a figure stays ambiguous.
pub(super) fn infer_marks(mapping: &Mapping, columns: &Columns, rows: &[GridRow]) -> Result<Vec<Marks>, CheckError> {
    let thousands = mapping.thousands.iter().copied().find(|letter| matches!(letter, '.' | ','));
    let mut marks = vec![Marks::with_separators(thousands, mapping.decimal); columns.names.len()];
    rows.iter().for_each(|row| row.infer_marks(&mut marks));
    for (row, index) in rows.iter().flat_map(|row| columns.figures().flatten().map(move |index| (row, index))) {
        if let Err(NotWhole::Either { small, large }) = row.read_figure(index, marks[index]) {
            let text = row.text(index);
            let mark = if text.contains(',') { ',' } else { '.' };
            let column = columns.name(index);
            return Err(MappingMismatch::Mark { line: row.line, column, text, small, large, mark, same: mark }.into());
        }
    }
    Ok(marks)
}

impl Checker<'_> {
    /// Parses a cell as a count, allowing the separators that the mapping declares.
    fn parse_figure(&self, source: &Row<'_>, row: &GridRow, column: usize) -> Result<u64, MalformedReason> {
        let is_separator = |letter: char| self.mapping.thousands.contains(&letter) && !matches!(letter, '.' | ',');
        let marks = self.marks[column];
        let figure = match &row.cells[column] {
            GridCell::Text(cell) if cell.0.contains(is_separator) => marks.read(&cell.0.replace(is_separator, " ")),
            _ => row.read_figure(column, marks),
        };
        let quote = || excerpt(&source.text(column), EXCERPT_LETTERS_MAX);
        match figure {
            Ok(figure) if u32::try_from(figure).is_ok() => Ok(figure),
            Ok(_) | Err(NotWhole::TooLarge) => Err(MalformedReason::TooLarge),
            Err(why) => Err(match (source.cell_defect(column), why) {
                (Some(defect), _) => MalformedReason::Row(defect),
                (None, NotWhole::Empty) => MalformedReason::Empty,
                (None, NotWhole::Negative) => MalformedReason::Negative(quote()),
                (None, _) => MalformedReason::NotANumber(quote()),
            }),
        }
    }

    /// Takes the region, constituency and commission from the row, or from above if its cells are merged.
    pub(super) fn enter_area(&mut self, source: &Row<'_>, row: &mut GridRow) {
        let mut is_filled = false;
        for (level, column) in self.columns.identity.into_iter().take(3).enumerate() {
            let Some(column) = column else { continue };
            if source.is_blank(column) {
                row.cells[column] = GridCell::Blank;
            }
            is_filled |= self.fillers[level].fill(row, column);
            let name = row.text(column);
            if name != self.area[level] {
                self.area[level] = label(&name);
                // A commission never continues into another region.
                if level == 0 {
                    self.fillers[2].end_place();
                }
            }
        }
        if let Some(collector) = &mut self.collector {
            collector.table.filled_rows += u64::from(is_filled);
        }
    }

    /// Parses the row into [`Self::figures`]. Unreadable figures are stored as `None` and reported in the returned
    /// errors.
    pub(super) fn read(&mut self, row: &Row<'_>, cells: &GridRow) -> Vec<RowFault> {
        let mut faults = Vec::new();
        if let Some((place, byte)) = row.undecodable() {
            let what = MalformedReason::Undecodable { byte, encoding: row.encoding().name() };
            faults.push(self.fault(row, Some(place), what));
        }
        let mut figures = std::mem::take(&mut self.figures);
        let mut mapped = std::mem::take(&mut self.mapped);
        figures.clear();
        mapped.clear();
        let lines = self.columns.lines.len();
        let candidates = lines..lines + self.columns.candidates.as_ref().map_or(0, Vec::len);
        let mut missing = 0;
        let mut there = 0;
        for (number, column) in self.columns.figures().enumerate() {
            let Some(column) = column else {
                // The table has no column for this line. That is not an error, but relations that use it are skipped.
                figures.push(None);
                continue;
            };
            let is_zero = self.mapping.empty == EmptyCells::Zero && candidates.contains(&number);
            let figure = match self.parse_figure(row, cells, column) {
                Err(MalformedReason::Empty) if is_zero => Ok(0),
                figure => figure,
            };
            missing += usize::from(figure == Err(MalformedReason::Empty));
            there += usize::from(figure.as_ref().is_ok_and(|figure| *figure > 0));
            if let Err(what) = &figure
                && faults.len() < ROW_FAULTS_MAX
            {
                faults.push(self.fault(row, Some(column), what.clone()));
            }
            let figure = figure.ok();
            figures.push(figure);
            mapped.push(figure);
        }
        // Report a blank form as one error rather than one per line.
        if there == 0
            && faults.iter().all(|fault| fault.what == MalformedReason::Empty)
            && faults.len() == missing.min(ROW_FAULTS_MAX)
        {
            faults = vec![self.fault(row, None, MalformedReason::Blank)];
        }
        (self.figures, self.mapped) = (figures, mapped);
        faults
    }

    /// Returns an error if the row cannot be parsed at all, because it is too long or has the wrong number of cells.
    pub(super) fn check_shape(&self, row: &Row<'_>) -> Option<RowFault> {
        if row.too_long {
            let what = row.defect().map_or(MalformedReason::TooLong { lines: row.lines }, MalformedReason::Row);
            return Some(self.fault(row, None, what));
        }
        let behind = (self.columns.names.len()..row.width()).any(|place| !row.text(place).is_empty());
        if row.width() < self.columns.due || behind {
            let what = MalformedReason::Width { cells: row.width(), due: self.columns.names.len(), lines: row.lines };
            return Some(self.fault(row, None, what));
        }
        None
    }

    /// Checks that the row names a station, and that no earlier row names the same one.
    pub(super) fn check_identity(&mut self, row: &Row<'_>) -> Option<RowFault> {
        let precinct = self.columns.identity[3];
        let name = precinct.map(|place| row.text(place)).unwrap_or_default();
        if name.is_empty() {
            return Some(self.fault(row, precinct, MalformedReason::NoPrecinct));
        }
        if let Some(defect) = precinct.and_then(|place| row.cell_defect(place)) {
            return Some(self.fault(row, precinct, MalformedReason::Row(defect)));
        }
        if precinct.is_some_and(|place| row.kind(place) == Kind::Date) || (!is_number(&name) && is_date(&name)) {
            self.note(Unlikely::Date, row);
        }
        let mut hasher = blake3::Hasher::new();
        let [region, constituency, commission] = self.area.each_ref().map(String::as_str);
        let keys: [fn(&str) -> String; 4] = [same, same, same, station_key];
        let cells = [region, constituency, commission, &*name];
        for ((cell, key), unique) in cells.into_iter().zip(keys).zip(self.columns.unique) {
            let cell = if unique { cell } else { "" };
            // Most stations are plain numbers, which only need their leading zeros removed.
            let spelling = if is_number(cell) { None } else { Some(key(cell)) };
            let cell = spelling.as_deref().unwrap_or(cell).trim_start_matches('0');
            hasher.update(&(cell.len() as u64).to_be_bytes()).update(cell.as_bytes());
        }
        let mut key = [0; 16];
        hasher.finalize_xof().fill(&mut key);
        let first = *self.seen.entry(key).or_insert(row.line);
        (first != row.line).then(|| self.fault(row, precinct, MalformedReason::DuplicatePrecinct { first }))
    }
}
