//! The table of units, which has a row for each unit and ballot position.

use super::{LongRows, TableBuilder, code, shown_if};
use crate::report::labels::explain_withheld;
use std::collections::BTreeSet;
use tamga_labels::places::station_cell;
use tamga_ledger::record::UnitId;
use tamga_spreadsheets::{Cell, Column, Table as Sheet};

pub(super) const FILE: &str = "units.csv";

impl TableBuilder<'_> {
    pub(super) fn units(&self, rows: LongRows) -> Sheet {
        let mut sheet = self.units_heading();
        if rows == LongRows::Included {
            self.unit_rows().for_each(|row| sheet.push(row));
            self.remote_unit_rows().for_each(|row| sheet.push_for_people(row));
        }
        sheet
    }

    /// Returns the units whose hand counts are left out of the totals until they are recounted.
    fn recounted_units(&self) -> &[UnitId] {
        let are_excluded = self.results.constituencies.first().is_some_and(|view| view.result.excludes_recounts());
        if are_excluded { &self.results.tally.awaiting_recount } else { &[] }
    }

    fn list_doubtful_units(&self) -> BTreeSet<UnitId> {
        self.certain.iter().flat_map(|certain| &certain.assessment.attention).map(|one| one.unit).collect()
    }

    fn units_heading(&self) -> Sheet {
        let language = self.language;
        let mut columns = vec![
            Column::from(language.say("Station name")).name().for_people(),
            Column::from(language.say("Choice on the ballot")).name().for_people(),
            Column::new("station", language.say("Station")),
            shown_if(self.definition.has_roll(), Column::new("unit", language.say("Unit"))),
            self.constituency_column(),
            shown_if(self.definition.has_roll(), Column::new("identified", language.say("Voters identified"))),
            shown_if(self.definition.has_roll(), Column::new("papers", language.say("Ballots scanned"))),
            Column::new("position", language.say("Ballot position")),
            Column::new("machine", language.say("Votes counted by machine")),
            Column::new("hand", language.say("Votes counted by hand")),
            Column::new("withheld", language.say("Why no counts are shown")),
            Column::new("annulled", language.say("Annulled")),
        ];
        if !self.recounted_units().is_empty() {
            columns.push(Column::new("awaiting_recount", language.say("Awaiting a recount")));
        }
        if !self.list_doubtful_units().is_empty() {
            columns.push(Column::new("needs_attention", language.say("Need attention")));
        }
        self.sheet(language.say_as("table", "Units"), columns, [])
    }

    /// Yields one row per unit and ballot position. A unit whose counts are not shown gets one row without a position.
    pub(super) fn unit_rows(&self) -> impl Iterator<Item = Vec<Cell>> {
        let explain = |why| explain_withheld(self.definition, why, self.language);
        let doubtful = self.list_doubtful_units();
        self.results.units.iter().flat_map(move |unit| {
            let known = self.definition.constituency(unit.constituency);
            let title = self.station(unit.unit.station);
            let station = station_cell(self.definition, unit.unit.station);
            let is_recounted =
                (!self.recounted_units().is_empty()).then(|| self.recounted_units().contains(&unit.unit));
            let needs_attention = (!doubtful.is_empty()).then(|| doubtful.contains(&unit.unit));
            let machine = unit.machine.as_deref().unwrap_or(&[]);
            let hand = unit.hand.as_deref().unwrap_or(&[]);
            let positions = machine.len().max(hand.len());
            let places = (0..positions).filter(move |place| self.is_listed(unit.constituency, *place)).map(Some);
            places.chain((positions == 0).then_some(None)).map(move |place| {
                let cells = [
                    title.clone(),
                    place.map(|place| self.choice(known, place)).into(),
                    station.clone(),
                    unit.unit.unit.into(),
                    unit.constituency.into(),
                    self.definition.has_roll().then_some(unit.identified).into(),
                    self.definition.has_roll().then_some(unit.papers).into(),
                    place.map(|place| self.position(unit.constituency, place)).into(),
                    place.and_then(|place| machine.get(place)).copied().into(),
                    place.and_then(|place| hand.get(place)).copied().into(),
                    code(unit.withheld, explain),
                    (!unit.annulled_by.is_empty()).into(),
                ];
                let optional = is_recounted.into_iter().chain(needs_attention).map(Cell::Flag);
                self.stamp_cells().into_iter().chain(cells).chain(optional).collect()
            })
        })
    }

    /// Yields the rows of the remote votes, with which the human-readable sheet adds up to the results.
    pub(super) fn remote_unit_rows(&self) -> impl Iterator<Item = Vec<Cell>> {
        self.remote_votes().map(|remote| {
            let names =
                [self.remote_label().into(), remote.choice, Cell::Empty, Cell::Empty, remote.constituency.into()];
            let figures = [Cell::Empty, Cell::Empty, remote.position, remote.machine.into(), remote.hand.into()];
            let status = [Cell::Empty, remote.is_annulled.into()];
            self.stamp_cells().into_iter().chain(names).chain(figures).chain(status).collect()
        })
    }
}
