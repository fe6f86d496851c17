//! Tells protocols apart from a table's other rows. Totals are verified after the last row, because a total may come
//! before its rows.

use super::Checker;
use super::parse::is_number;
use crate::protocols::columns::Columns;
use crate::protocols::finding::{RowLocation, TableFinding};
use crate::protocols::notice::{Unlikely, note};
use crate::table::GridRow;
use crate::table::scanner::RowKind;
use std::io;
use tamga_tables::read::{Defect, OwnedRow, Position, Row, Totals, fits, is_area};
use tamga_words::spelling::plain;

/// The most rows without a station number that wait as possible totals. Further ones are checked as protocols at once.
const HELD_MAX: usize = 1_000;
/// The most figures that are kept from rows that are labelled as totals.
const FIGURES_MAX: usize = 1_600_000;

/// A row that may be a total, with its position among the protocols and its figures.
type StatedSum<T> = (T, Position, Vec<Option<u64>>);

/// The totals found so far, and the running sums to verify them against.
#[derive(Default)]
pub(super) struct StatedSums {
    totals: Totals,
    /// The same sums, marked only where a group of rows certainly ends. A row that waits may yet be a protocol.
    groups: Totals,
    named: Vec<StatedSum<RowLocation>>,
    held: Vec<StatedSum<OwnedRow>>,
    /// The largest figure in any protocol so far.
    largest: u64,
}

impl StatedSums {
    /// Adds a protocol's figures to the running sums.
    pub(super) fn add(&mut self, figures: &[Option<u64>]) {
        self.totals.add(figures);
        self.groups.add(figures);
        self.largest = figures.iter().flatten().copied().fold(self.largest, u64::max);
    }
}

fn has_station_number(name: &str) -> bool {
    is_number(name) || (name.contains(|letter: char| letter.is_ascii_digit()) && !is_area(name))
}

/// Returns whether a third of the first rows have a station number. If not, the table names its stations.
pub(super) fn has_numbered_stations(columns: &Columns, rows: &[GridRow]) -> bool {
    let rows = &rows[..rows.len().min(200)];
    let count = |column| rows.iter().filter(|row| has_station_number(&row.text(column))).count();
    columns.identity[3].is_some_and(|column| count(column) * 3 >= rows.len())
}

impl Checker<'_> {
    /// Counts a row that is empty, a subheading or skipped by the mapping, and returns whether it is one of those.
    pub(super) fn passes_over(&mut self, source: &Row<'_>, kind: RowKind, row: &GridRow) -> bool {
        let is_skipped = |(column, patterns): &(usize, Vec<String>)| {
            let cell = source.cell(*column).map(|_| plain(&source.text(*column)));
            cell.is_some_and(|cell| patterns.iter().any(|pattern| fits(pattern, &cell)))
        };
        if kind == RowKind::Empty {
            self.report.empty += 1;
            return true;
        }
        if self.columns.skip.iter().any(is_skipped) {
            self.report.skipped += 1;
        } else if kind == RowKind::RepeatedHeading
            || (kind != RowKind::Total && row.find_lone_text().is_some_and(is_area))
        {
            self.note(Unlikely::Subheading, source);
            self.stated.groups.mark();
        } else {
            return false;
        }
        self.stated.totals.mark();
        true
    }

    /// Returns whether the row whose figures have just been read is a total, or waits because it may be one.
    pub(super) fn is_sum(&mut self, row: &Row<'_>, kind: RowKind) -> bool {
        let precinct = self.columns.identity[3].map(|column| row.text(column)).unwrap_or_default();
        let is_numbered = has_station_number(&precinct);
        // In a language that we do not know, a row of nothing but formulas is still a total.
        let is_formula = |column: usize| row.cell_defect(column) == Some(Defect::Uncomputed);
        let figures = &self.mapped;
        if kind == RowKind::Total
            || (!is_numbered && self.columns.figures().flatten().all(is_formula))
            || self.stated.groups.is_running_sum(figures)
        {
            self.report.sums += 1;
            self.stated.groups.mark();
            let total = (self.place(row), self.stated.totals.mark(), figures.clone());
            if self.stated.named.len() * figures.len().max(16) < FIGURES_MAX {
                self.stated.named.push(total);
            } else {
                self.note(Unlikely::Sum, row);
            }
            return true;
        }
        let is_held = self.has_numbered_stations
            && !is_numbered
            && self.other_heading.is_none()
            && self.stated.held.len() < HELD_MAX
            && figures.iter().all(Option::is_some)
            && figures.iter().any(|figure| *figure > Some(0))
            && (!precinct.is_empty() || figures.iter().flatten().any(|figure| figure / 3 > self.stated.largest / 2));
        if is_held {
            self.stated.held.push((row.into(), self.stated.totals.mark(), figures.clone()));
        }
        is_held
    }

    /// Verifies the totals. A row that waited and turns out not to be one is checked as a protocol.
    pub(super) fn verify_sums(&mut self, sink: &mut impl FnMut(TableFinding) -> io::Result<()>) -> io::Result<()> {
        let StatedSums { mut totals, named, held, .. } = std::mem::take(&mut self.stated);
        let verdicts: Vec<_> = held.iter().map(|(_, position, figures)| totals.agrees(*position, figures)).collect();
        self.other_heading = None;
        for ((source, position, figures), agrees) in held.iter().zip(verdicts) {
            let source = source.row();
            if agrees == Some(true) {
                self.report.sums += 1;
                self.note(Unlikely::Sum, &source);
            } else {
                totals.insert(*position, figures);
                let row = GridRow::from_row(&source, self.columns.names.len());
                let faults = self.read(&source, &row);
                self.note(Unlikely::Unnumbered, &source);
                self.check_protocol(&source, row, faults, sink)?;
            }
        }
        for (place, position, figures) in named {
            let is_wrong = totals.agrees(position, &figures) == Some(false);
            note(&mut self.report.notices, if is_wrong { Unlikely::WrongSum } else { Unlikely::Sum }, || place);
        }
        Ok(())
    }
}
