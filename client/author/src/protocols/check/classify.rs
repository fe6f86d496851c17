//! Tells protocols apart from a table's other rows: skipped rows, subheadings and totals.

use super::Checker;
use super::cells::{has_station_number, is_number};
use crate::protocols::notice::Unlikely;
use tamga_tables::read::{Defect, Row, is_area, is_total, plain};

impl Checker<'_> {
    pub(super) fn is_skipped(&self, row: &Row<'_>) -> bool {
        self.columns.skip.iter().any(|(column, equals)| {
            let cell = row.cell(*column).map(|_| plain(&row.text(*column)));
            cell.is_some_and(|cell| equals.iter().any(|pattern| tamga_tables::read::fits(pattern, &cell)))
        })
    }

    fn precinct<'r>(&self, row: &Row<'r>) -> std::borrow::Cow<'r, str> {
        self.columns.identity[3].map(|place| row.text(place)).unwrap_or_default()
    }

    /// Returns whether the row only names a district, or repeats the heading.
    pub(super) fn is_subheading(&self, row: &Row<'_>) -> bool {
        if row.too_long || is_number(self.precinct(row).as_bytes()) {
            return false;
        }
        let mut filled = (0..row.width()).map(|place| row.text(place)).filter(|text| !text.is_empty());
        let repeats = |(place, name): (usize, &String)| plain(&row.text(place)) == *name;
        (filled.next().is_some_and(|text| is_area(&text) && !is_total(&text)) && filled.next().is_none())
            || self.columns.names.iter().enumerate().all(repeats)
    }

    /// Returns `true` if the row should not be checked as a protocol now: either its label or figures show that it is a
    /// total, or it may be one and has been set aside for later.
    pub(super) fn is_sum(&mut self, row: &Row<'_>) -> bool {
        let precinct = self.precinct(row);
        let mut named = false;
        if !is_number(precinct.as_bytes()) {
            let mut cells = self.columns.identity.iter().flatten().copied().chain([0]);
            // In a language that we do not know, a row of nothing but formulas is still a total.
            let is_formula = |place: usize| row.cell_defect(place) == Some(Defect::Uncomputed);
            named = cells.any(|place| is_total(&row.text(place)))
                || (!has_station_number(&precinct) && self.columns.figures().flatten().all(is_formula));
        }
        if named || self.sums.is_sum_of_several(&self.mapped) {
            self.report.sums += 1;
            self.sums.start_group();
            if !self.stated.add_named(self.place(row), &self.mapped) {
                self.note(Unlikely::Sum, row);
            }
            return true;
        }
        self.has_numbered_stations
            && !has_station_number(&precinct)
            && self.mapped.iter().all(Option::is_some)
            && self.mapped.iter().any(|figure| *figure > Some(0))
            && (!precinct.is_empty() || self.stated.exceeds_protocols(&self.mapped))
            && self.stated.hold(row, &self.mapped)
    }
}
