//! The tables of the certain result: outcomes, the units whose ballots are uncounted, and territories.

use super::{LongRows, TableBuilder, share_cell, shown_if};
use crate::verify::CertainView;
use tamga_labels::assessment::terms;
use tamga_labels::names::{export_language, join_candidates};
use tamga_labels::{ballot, causes as sentences, counting, places, publication};
use tamga_ledger::tally::{Cause, CertainResult, ElectedCandidate, Outcome, TerritoryResult};
use tamga_spreadsheets::{Cell, Column, Table as Sheet};
use tamga_words::results as words;

pub(super) const UNCOUNTED: &str = "uncounted.csv";
pub(super) const DOUBTS: &str = "doubts.csv";

/// Builds a table cell that shows `slug` in machine-readable output, and its translated label in human-readable output.
fn labelled_cell(slug: &str, words: &str) -> Cell {
    Cell::Code(slug.to_owned(), words.to_owned())
}

impl TableBuilder<'_> {
    /// Builds the tables for the certain result and, if the election has any, for the territories. Under rules versions
    /// 1 to 3 the certain result is only advisory, so its tables are omitted unless there are uncounted ballots or
    /// doubts.
    pub(super) fn certain_tables(&self, certain: &CertainView, rows: LongRows) -> Vec<(&'static str, Sheet)> {
        let mut tables = Vec::new();
        let results = &certain.constituencies;
        if certain.has_doubts() || results.iter().any(|result| !result.advisory || !result.bound.causes.is_empty()) {
            tables.push(("outcomes.csv", self.build_outcomes(results)));
            tables.push((UNCOUNTED, self.build_causes(UNCOUNTED, self.language.say("Uncounted ballots"), rows)));
        }
        if certain.has_doubts() {
            tables.push((DOUBTS, self.build_causes(DOUBTS, self.language.say("Doubtful outcome"), rows)));
        }
        if !certain.territories.is_empty() {
            tables.push(("territories.csv", self.build_territories(&certain.territories)));
        }
        tables
    }

    /// Returns the column that warns of doubtful outcomes. A table only has it if some outcome is doubtful.
    pub(super) fn doubt_column(&self) -> Option<Column> {
        self.certain?.has_doubts().then(|| Column::new("doubtful", self.language.say("Doubtful outcome")))
    }

    /// Returns a constituency's cell in the [`doubt_column`](Self::doubt_column), if there is one.
    pub(super) fn doubt_cell(&self, constituency: u32) -> Option<Cell> {
        let certain = self.certain.filter(|certain| certain.has_doubts())?;
        let contest = certain.assessment.contest(constituency);
        Some(contest.map_or(Cell::Flag(false), |contest| terms::doubt_cell(contest.standing, self.language)))
    }

    /// Builds a table cell that lists candidates: by ballot position in machine-readable output, and by name in
    /// human-readable output.
    fn candidates_cell(&self, constituency: u32, positions: &[u32]) -> Cell {
        let known = self.definition.constituency(constituency);
        let Some(known) = known.filter(|_| !positions.is_empty()) else { return Cell::Empty };
        let numbers: Vec<String> = positions.iter().map(u32::to_string).collect();
        let names = join_candidates(self.definition, known, positions.iter().copied(), export_language(self.language));
        Cell::Code(numbers.join(" "), names)
    }

    /// Builds the cell of a result's outcome. People read which option of a referendum leads.
    fn outcome_cell(&self, result: &CertainResult) -> Cell {
        let is_referendum = matches!(result.outcome, Outcome::Adopted | Outcome::Rejected);
        let headline = counting::headline(self.definition, result, self.language).filter(|_| is_referendum);
        let general = sentences::outcome(self.definition, result.outcome, self.language);
        labelled_cell(result.outcome.slug(), headline.as_deref().unwrap_or(general))
    }

    /// Builds the cell of the winners whom a quorum has declared instead. Position 0 stands for no winner.
    fn declared_cell(&self, result: &CertainResult) -> Cell {
        match result.other_declaration.as_ref().map(|declared| declared.positions.as_slice()) {
            Some([]) => labelled_cell("0", self.language.say("no winner")),
            positions => self.candidates_cell(result.constituency, positions.unwrap_or_default()),
        }
    }

    fn build_outcomes(&self, results: &[CertainResult]) -> Sheet {
        let language = self.language;
        let mut columns = vec![
            self.constituency_name_column(),
            self.constituency_column(),
            Column::new("advisory", language.say("Advisory only")),
            Column::new("remote_unproven", language.say("Includes an unproven total")),
            Column::new("outcome", language.say("Outcome")),
            Column::new("elected", language.say_as("outcome", "Elected")),
            Column::new("advancing", language.say("In the second round")),
            Column::new("contenders", language.say("Still in contention")),
            Column::new("missing", language.say("Ballots that may be missing")),
            Column::new("excess", language.say("Ballots that may be wrongly counted")),
            Column::new("cancelled", language.say("Cancelled votes")),
            Column::new("base_kind", language.say("Type of base")),
            Column::new("base", language.say("Percentage base")),
            Column::new("voters", language.say("Voters who took part")),
            Column::new("turnout_hundredths", language.say("Turnout")),
        ];
        columns.extend(self.doubt_column());
        let has_revision = results.iter().any(|result| ballot::describe_revision(result, language).is_some());
        columns.extend(has_revision.then(|| Column::new("revision", language.say("Revision of the method")).proof()));
        let has_declared = results.iter().any(|result| result.other_declaration.is_some());
        columns.extend(has_declared.then(|| Column::new("declared", language.say("Declared by a quorum instead"))));
        let positions = |named: &[ElectedCandidate]| named.iter().map(|one| one.position).collect::<Vec<_>>();
        let rows = results.iter().map(|result| {
            let mut cells = vec![
                self.constituency(result.constituency),
                result.constituency.into(),
                result.advisory.into(),
                result.remote_unproven.into(),
                self.outcome_cell(result),
                self.candidates_cell(result.constituency, &positions(&result.elected)),
                self.candidates_cell(result.constituency, &positions(&result.advancing)),
                self.candidates_cell(result.constituency, &result.contenders),
                result.bound.missing.into(),
                result.bound.excess.into(),
                result.cancelled.into(),
                labelled_cell(result.base.kind.slug(), ballot::base(self.definition, result.base.kind, language)),
                result.base.value.into(),
                result.turnout.voters.into(),
                result.turnout.hundredths.map(Cell::Share).into(),
            ];
            cells.extend(self.doubt_cell(result.constituency));
            cells.extend(has_revision.then(|| Cell::from(result.revision.number())));
            cells.extend(has_declared.then(|| self.declared_cell(result)));
            cells
        });
        self.sheet(language.say("Outcomes"), columns, rows)
    }

    fn build_causes(&self, file: &'static str, title: &str, rows: LongRows) -> Sheet {
        let language = self.language;
        let columns = vec![
            Column::from(language.say("Station name")).name().for_people(),
            self.constituency_column(),
            Column::new("station", language.say("Station")),
            Column::new("unit", language.say("Unit")),
            Column::new("reason", language.say("Reason")),
            Column::new("effect", language.say("Effect")),
            Column::new("ballots", language.say("Ballots")),
            Column::new("remedy", language.say("Remedy")),
        ];
        let mut sheet = self.sheet(title, columns, []);
        if rows == LongRows::Included {
            self.cause_rows(file).for_each(|row| sheet.push(row));
        }
        sheet
    }

    /// Yields the rows of [`UNCOUNTED`] or of [`DOUBTS`].
    pub(super) fn cause_rows(&self, file: &'static str) -> impl Iterator<Item = Vec<Cell>> {
        self.certain.into_iter().flat_map(|certain| &certain.constituencies).flat_map(move |result| {
            let causes = if file == DOUBTS { &result.doubts } else { &result.bound.causes };
            causes.iter().flat_map(move |cause| self.rows_of_cause(result.constituency, cause))
        })
    }

    fn rows_of_cause(&self, constituency: u32, cause: &Cause) -> impl Iterator<Item = Vec<Cell>> {
        let language = self.language;
        // A remote total belongs to no unit.
        let whole = cause.units.is_empty().then_some((None, cause.ballots));
        let parts = cause.units.iter().map(|one| (Some(one.unit), one.ballots)).chain(whole);
        parts.map(move |(unit, ballots)| {
            let cells = [
                unit.map(|unit| self.station(unit.station)).into(),
                constituency.into(),
                unit.map(|unit| places::station_cell(self.definition, unit.station)).into(),
                unit.map(|unit| unit.unit).into(),
                labelled_cell(cause.reason.slug(), sentences::reason(self.definition, cause.reason, language)),
                labelled_cell(cause.effect.slug(), words::effect(cause.effect.slug(), language)),
                ballots.into(),
                labelled_cell(cause.remedy.slug(), sentences::remedy(self.definition, cause.remedy, language)),
            ];
            self.stamp_cells().into_iter().chain(cells).collect()
        })
    }

    /// Builds one row per territory, constituency and ballot position. A territory whose stations show no counts gets
    /// one row without a position.
    fn build_territories(&self, results: &[TerritoryResult]) -> Sheet {
        let language = self.language;
        let mut columns = vec![
            Column::from(language.say("Territory name")).name().for_people(),
            Column::from(language.say("Choice on the ballot")).name().for_people(),
            Column::new("territory", language.say("Territory")),
            Column::new("parent", language.say("Region")),
            Column::new("hand_units", language.say("Units counted by hand")),
            Column::new("units", language.say("Total units")),
            Column::new("roll", publication::electorate(self.definition, language)),
            Column::new("voters", language.say("Voters who took part")),
            Column::new("turnout_hundredths", language.say("Turnout")),
            shown_if(
                !self.definition.publishes_every_station(),
                Column::new("hidden_ballots", language.say("Hidden ballots")),
            ),
            self.constituency_column(),
            Column::new("position", language.say("Ballot position")),
            Column::new("hand", language.say("Votes counted by hand")),
            Column::new("share_hundredths", language.say_as("votes", "Share")),
        ];
        let annulled = self.results.tally.constituencies.iter().filter(|row| !row.standing.annulled_by.is_empty());
        let annulled: Vec<u32> = annulled.map(|row| row.constituency).collect();
        // The sums leave annulled units out, but keep the votes of an annulled constituency.
        let flag = |constituency: u32| (!annulled.is_empty()).then(|| Cell::from(annulled.contains(&constituency)));
        columns.extend(flag(0).map(|_| Column::new("annulled", language.say("the vote is annulled"))));
        let mut rows = Vec::new();
        for result in results {
            let Some(known) = self.definition.territory(result.territory) else { continue };
            let row = |choice: Cell, constituency: u32, counts: [Cell; 4]| {
                let figures = [
                    language.select(&known.title.ky, &known.title.ru, &known.title.en).into(),
                    choice,
                    result.territory.into(),
                    (known.parent != 0).then_some(known.parent).into(),
                    result.protocols.n.into(),
                    result.protocols.of.into(),
                    result.turnout.roll.into(),
                    result.turnout.voters.into(),
                    result.turnout.hundredths.map(Cell::Share).into(),
                    result.hidden_ballots.into(),
                ];
                figures.into_iter().chain(counts).chain(flag(constituency)).collect::<Vec<Cell>>()
            };
            if result.constituencies.is_empty() {
                rows.push(row(Cell::Empty, 0, [Cell::Empty, Cell::Empty, Cell::Empty, Cell::Empty]));
            }
            for shown in &result.constituencies {
                for (place, votes) in
                    shown.counts.iter().enumerate().filter(|(place, _)| self.is_listed(shown.constituency, *place))
                {
                    let choice = self.choice(self.definition.constituency(shown.constituency), place);
                    let share = share_cell(&shown.shares, place);
                    rows.push(row(
                        choice,
                        shown.constituency,
                        [shown.constituency.into(), self.position(shown.constituency, place), (*votes).into(), share],
                    ));
                }
            }
        }
        let mut sheet = self.sheet(language.say("Territories"), columns, rows);
        for remote in self.remote_votes().filter(|remote| remote.hand.is_some()) {
            let names = [self.remote_label().into(), remote.choice];
            let territory_figures = std::iter::repeat_n(Cell::Empty, 8);
            let votes = [remote.constituency.into(), remote.position, remote.hand.into(), Cell::Empty];
            let votes = votes.into_iter().chain(flag(remote.constituency));
            sheet.push_for_people(self.stamp_cells().into_iter().chain(names).chain(territory_figures).chain(votes));
        }
        sheet
    }
}
