//! Parses a row into figures, and finds the errors that make it malformed.

use super::Checker;
use super::cells::{is_number, parse_figure};
use crate::protocols::finding::RowFault;
use crate::protocols::malformed::MalformedReason;
use crate::protocols::mapping::EmptyCells;
use crate::protocols::notice::Unlikely;
use tamga_tables::read::{Kind, Row, is_date, same, station_key};

/// The maximum number of errors reported for one row.
const ROW_FAULTS_MAX: usize = 16;

impl Checker<'_> {
    /// Parses the row into [`Self::figures`]. Unreadable figures are stored as `None` and reported in the returned
    /// errors.
    pub(super) fn read(&mut self, row: &Row<'_>) -> Vec<RowFault> {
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
            let empty = if candidates.contains(&number) { self.mapping.empty } else { EmptyCells::Malformed };
            let figure = parse_figure(row, column, &self.mapping, self.marks[column], empty);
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
        let behind = (self.columns.width..row.width()).any(|place| !row.text(place).is_empty());
        if row.width() < self.columns.due || behind {
            let what = MalformedReason::Width { cells: row.width(), due: self.columns.width, lines: row.lines };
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
        if precinct.is_some_and(|place| row.kind(place) == Kind::Date)
            || (!is_number(name.as_bytes()) && is_date(&name))
        {
            self.note(Unlikely::Date, row);
        }
        let mut hasher = blake3::Hasher::new();
        let [region, constituency, commission] = self.areas.names();
        let keys: [fn(&str) -> String; 4] = [same, same, same, station_key];
        let cells = [region, constituency, commission, &*name];
        for ((cell, key), unique) in cells.into_iter().zip(keys).zip(self.mapping.unique) {
            let cell = if unique { cell } else { "" };
            // Most stations are plain numbers, which only need their leading zeros removed.
            let spelling = if is_number(cell.as_bytes()) { None } else { Some(key(cell)) };
            let cell = spelling.as_deref().unwrap_or(cell).trim_start_matches('0');
            hasher.update(&(cell.len() as u64).to_be_bytes()).update(cell.as_bytes());
        }
        let mut key = [0; 16];
        hasher.finalize_xof().fill(&mut key);
        match self.seen.entry(key) {
            std::collections::hash_map::Entry::Vacant(free) => {
                free.insert(row.line);
                None
            }
            std::collections::hash_map::Entry::Occupied(first) => {
                let what = MalformedReason::DuplicatePrecinct { first: *first.get() };
                Some(self.fault(row, precinct, what))
            }
        }
    }
}
