//! The tables of the assessment: each contest's summed differences, and the accounts of the units that need attention.

use super::{TableBuilder, code};
use std::io;
use std::path::Path;
use tamga_labels::assessment::{EvidenceSummary, terms};
use tamga_labels::places;
use tamga_platform::disk::Disk;
use tamga_spreadsheets::{Cell, Column, Table as Sheet};

/// The tables that an export has only while there is something to report in them.
pub const OCCASIONAL_TABLES: [&str; 3] = ["doubts.csv", "assessment.csv", "accounts.csv"];

/// Removes an earlier export's tables about a dispute from `folder`, unless they are among the current `tables`. They
/// would otherwise keep accusing a station that has been cleared.
///
/// # Errors
/// Fails if one of them cannot be removed.
pub fn remove_resolved_tables(disk: &dyn Disk, folder: &Path, tables: &[(&str, Sheet)]) -> io::Result<()> {
    let names = OCCASIONAL_TABLES.into_iter();
    let mut resolved = names.filter(|name| tables.iter().all(|(current, _)| current != name));
    resolved.try_for_each(|name| match disk.remove(&folder.join(name)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    })
}

impl TableBuilder<'_> {
    /// Builds both tables, or none if nothing needs a remark.
    pub(super) fn assessment_tables(&self, summary: &EvidenceSummary) -> Vec<(&'static str, Sheet)> {
        if !summary.is_notable() {
            return Vec::new();
        }
        vec![("assessment.csv", self.build_sums(summary)), ("accounts.csv", self.build_accounts(summary))]
    }

    /// Like [`sheet`](Self::sheet), with the column that marks a parallel count as unofficial.
    fn marked_sheet(&self, title: &str, columns: Vec<Column>, rows: Vec<Vec<Cell>>) -> Sheet {
        let is_unofficial = self.definition.is_parallel();
        let label = tamga_labels::parallel::words::label(self.language);
        let mark = is_unofficial.then(|| Column::new("unofficial", label).name());
        let mut sheet = Sheet::new(title, self.language, mark.into_iter().chain(self.stamp_columns()).chain(columns));
        for row in rows {
            sheet.push(is_unofficial.then_some(Cell::Flag(true)).into_iter().chain(self.stamp_cells()).chain(row));
        }
        sheet
    }

    fn choice_columns(&self) -> Vec<Column> {
        vec![
            Column::new("position", self.language.say("Ballot position")),
            Column::from(self.language.say("Choice on the ballot")).name().for_people(),
        ]
    }

    fn choice_cells(&self, constituency: u32, place: usize) -> Vec<Cell> {
        vec![self.position(constituency, place), self.choice(self.definition.constituency(constituency), place)]
    }

    fn build_sums(&self, summary: &EvidenceSummary) -> Sheet {
        let language = self.language;
        let mut columns = vec![
            self.constituency_column(),
            Column::new("standing", language.say("Status")),
            Column::new("margin", language.say("Margin")),
            Column::new("source", language.say("Source")),
            Column::new("units", language.say("Protocols")),
        ];
        columns.extend(self.choice_columns());
        columns.extend([
            Column::new("in_force", language.say("Votes in the totals")),
            Column::new("stated", language.say("Votes according to the source")),
            Column::new("gain", language.say("Difference")),
        ]);
        let mut rows = Vec::new();
        for contest in &summary.contests {
            let number = contest.constituency;
            let standing = code(Some(contest.standing), |standing| terms::standing(standing, language));
            let start: Vec<Cell> = vec![number.into(), standing, contest.margin.map(|lead| lead.votes).into()];
            rows.extend(contest.differences.is_empty().then(|| start.clone()));
            for sum in &contest.differences {
                let source = vec![code(Some(sum.source), |source| terms::source(source, language)), sum.units.into()];
                let figures = sum.in_force.iter().zip(&sum.stated).zip(&sum.gains).enumerate();
                for (place, ((in_force, stated), gain)) in figures.filter(|(place, _)| self.is_listed(number, *place)) {
                    let votes = vec![(*in_force).into(), (*stated).into(), (*gain).into()];
                    rows.push([start.clone(), source.clone(), self.choice_cells(number, place), votes].concat());
                }
            }
        }
        self.marked_sheet(language.say("All differences added up"), columns, rows)
    }

    fn build_accounts(&self, summary: &EvidenceSummary) -> Sheet {
        /// Without a limit, one filer could make the table too large for a workbook, and so stop every mirror.
        const ROWS_MAX: usize = 500_000;
        let language = self.language;
        let mut columns = vec![
            Column::new("station", language.say("Station")),
            Column::new("unit", language.say("Unit")),
            Column::new("source", language.say("Source")),
            Column::new("status", language.say("Status")),
            Column::new("leaf", language.say("Entry")).proof(),
            Column::new("ballots", language.say("Ballots")),
        ];
        columns.extend(self.choice_columns());
        columns.push(Column::new("votes", language.say("Votes")));
        let mut rows = Vec::new();
        for unit in &summary.attention {
            for account in &unit.accounts {
                let start = vec![
                    places::station_cell(self.definition, unit.unit.station),
                    unit.unit.unit.into(),
                    code(Some(account.source), |source| terms::source(source, language)),
                    code(Some(account.status), |status| terms::account_status(status, language)),
                    account.leaf.into(),
                    account.ballots.into(),
                ];
                rows.extend(account.counts.is_empty().then(|| start.clone()));
                let counts = account.counts.iter().enumerate();
                for (place, votes) in counts.filter(|(place, _)| self.is_listed(unit.constituency, *place)) {
                    let choice = self.choice_cells(unit.constituency, place);
                    rows.push([start.clone(), choice, vec![(*votes).into()]].concat());
                }
            }
            if rows.len() >= ROWS_MAX {
                break;
            }
        }
        self.marked_sheet(language.say("All counts side by side"), columns, rows)
    }
}
