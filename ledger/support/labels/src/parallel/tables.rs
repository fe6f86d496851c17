//! A parallel count's spreadsheets, for the site and for exports. docs/reference/exports.md lists the columns.

use tamga_ledger::definition::Definition;
use tamga_spreadsheets::{Cell, Column, Table};
use tamga_words::Language;

use super::{Baseline, OfficialReport, ParallelReport, StationReport, Totals, words};
use crate::zone::Zone;

/// The names of the tables.
pub const NAMES: [&str; 5] = ["candidates", "stations", "official", "differences", "territories"];

/// The most differences that the table lists for one station. Without a limit, one importer could make the table too
/// large for a workbook, and so stop every mirror.
const DIFFERENCES_MAX: usize = 8;

/// Returns the title of the table with this name.
#[must_use]
pub fn title(name: &str, language: Language) -> &'static str {
    match name {
        "candidates" => language.say("Votes for all candidates"),
        "stations" => language.say("Copies by station"),
        "official" => language.say("Latest official figures"),
        "differences" => language.say("Differences"),
        _ => language.say("Votes by territory"),
    }
}

/// Builds the tables of one report.
#[derive(Debug)]
pub struct TableBuilder<'a> {
    /// The figures.
    pub report: &'a ParallelReport,
    /// The names of the candidates and places.
    pub definition: &'a Definition,
    /// The columns that identify the checkpoint, each with its value for every row.
    pub stamp: Vec<(Column, Cell)>,
    /// The language of the labels.
    pub language: Language,
}

impl TableBuilder<'_> {
    /// Builds a table. Returns `None` unless `name` is one of [`NAMES`].
    #[must_use]
    pub fn build(&self, name: &str) -> Option<Table> {
        let (columns, rows) = match name {
            "candidates" => self.candidates(),
            "stations" => self.copies(),
            "official" => self.official(),
            "differences" => self.differences(),
            "territories" => self.territories(),
            _ => return None,
        };
        let label = Column::new("unofficial", words::label(self.language)).name();
        let stamped = self.stamp.iter().map(|(column, _)| column.clone());
        let mut table =
            Table::new(title(name, self.language), self.language, [label].into_iter().chain(stamped).chain(columns));
        for row in rows {
            let stamp = self.stamp.iter().map(|(_, cell)| cell.clone());
            table.push([Cell::Flag(true)].into_iter().chain(stamp).chain(row));
        }
        Some(table)
    }

    fn choice_columns(&self) -> Vec<Column> {
        let language = self.language;
        let constituency = Column::new("constituency", language.say("Constituency"));
        vec![
            if self.definition.constituencies().len() == 1 { constituency.for_programs() } else { constituency },
            Column::new("position", language.say("Ballot position")),
            Column::new("name", language.say("Choice on the ballot")).name(),
        ]
    }

    fn choice_cells(&self, constituency: u32, place: Option<usize>) -> Vec<Cell> {
        let name = place.map(|place| words::exported_choice(self.definition, constituency, place, self.language));
        vec![constituency.into(), place.map(|place| place + 1).into(), name.into()]
    }

    fn total_columns(&self) -> Vec<Column> {
        let language = self.language;
        let figures = vec![
            Column::new("votes", language.say("Votes")),
            Column::new("share_hundredths", language.say_as("votes", "Share")),
            Column::new("share_base", language.say("Base of the share")),
            Column::new("stations_counted", language.say("Stations counted")),
            Column::new("stations", language.say("Polling stations")),
        ];
        [self.choice_columns(), figures].concat()
    }

    fn total_cells(&self, totals: &Totals, place: usize) -> Vec<Cell> {
        let base = totals.base.slug();
        let figures = vec![
            totals.counts.get(place).copied().filter(|_| totals.stations.n > 0).into(),
            totals.shares.get(place).copied().map(Cell::Share).into(),
            Cell::Code(base.to_owned(), crate::ballot::base(self.definition, totals.base, self.language).to_owned()),
            totals.stations.n.into(),
            totals.stations.of.into(),
        ];
        [self.choice_cells(totals.constituency, Some(place)), figures].concat()
    }

    fn station_columns(&self, more: Vec<Column>) -> Vec<Column> {
        let language = self.language;
        let name = Column::from(language.say("Station name")).name().for_people();
        [vec![name, Column::new("station", language.say("Station"))], self.choice_columns(), more].concat()
    }

    fn station_cells(&self, station: &StationReport, place: Option<usize>, more: Vec<Cell>) -> Vec<Cell> {
        let number = station.station;
        let name = self.definition.station(number).map(|station| &station.title);
        let choice = self.choice_cells(self.definition.shown_constituency(number), place);
        [vec![name.into(), crate::places::station_cell(self.definition, number)], choice, more].concat()
    }

    fn candidates(&self) -> (Vec<Column>, Vec<Vec<Cell>>) {
        let language = self.language;
        let more = vec![
            Column::new("leads", language.say("Leads, whatever the uncounted ballots show")),
            Column::new("uncounted_ballots_max", language.say("Ballots that may be missing")),
            Column::new("estimate_hundredths", language.say("Estimate")),
            Column::new("margin_hundredths", language.say("Margin of error")),
        ];
        let mut rows = Vec::new();
        for contest in &self.report.overview.contests {
            for (place, position) in (0..contest.totals.counts.len()).zip(1..) {
                let estimate = contest.estimate.as_ref().and_then(|estimate| estimate.shares.get(place));
                let cells = vec![
                    (contest.lead != super::Lead::Tied && contest.leaders.contains(&position)).into(),
                    contest.uncounted_ballots_max.into(),
                    estimate.map(|one| Cell::Share(one.hundredths)).into(),
                    estimate.and_then(|one| one.margin_hundredths).map(Cell::Share).into(),
                ];
                rows.push([self.total_cells(&contest.totals, place), cells].concat());
            }
        }
        ([self.total_columns(), more].concat(), rows)
    }

    fn territories(&self) -> (Vec<Column>, Vec<Vec<Cell>>) {
        let language = self.language;
        let columns = vec![
            Column::new("territory", "№"),
            Column::new("territory_name", language.say("Territory")).name(),
            Column::new("region", language.say("Region")),
        ];
        let mut rows = Vec::new();
        for one in &self.report.overview.territories {
            let Some(territory) = self.definition.territory(one.territory) else { continue };
            let title = &territory.title;
            let names: Vec<Cell> = vec![
                one.territory.into(),
                language.select(&title.ky, &title.ru, &title.en).into(),
                (!territory.is_region()).then_some(territory.parent).into(),
            ];
            for totals in &one.totals {
                rows.extend(
                    (0..totals.counts.len()).map(|place| [names.clone(), self.total_cells(totals, place)].concat()),
                );
            }
        }
        ([columns, self.total_columns()].concat(), rows)
    }

    /// Builds a row for each copy and ballot position. A station without public votes gets a row without a position.
    fn copies(&self) -> (Vec<Column>, Vec<Vec<Cell>>) {
        let language = self.language;
        let columns = vec![
            Column::new("status", language.say("Status")),
            Column::new("organisation", language.say("Organisation")),
            Column::new("votes", language.say("Votes")),
            Column::new("counted", language.say("Included in the totals")),
            Column::new("leaf", language.say("Entry")).proof(),
            Column::new("photo", language.say("Document digest")).proof(),
            Column::new("differs", language.say("Comparison with the official figures")).proof(),
        ];
        let mut rows = Vec::new();
        for station in &self.report.stations {
            let comparison = words::comparison(station, language);
            let differs = Cell::Code(u8::from(station.has_difference()).to_string(), comparison.into());
            let text = words::status(station.status, language);
            let status = Cell::Code(station.status.slug().to_owned(), text.to_owned());
            if station.copies.is_empty() {
                rows.push(self.station_cells(station, None, vec![status.clone()]));
            }
            for copy in &station.copies {
                for (place, votes) in list_votes(&copy.counts) {
                    let cells = vec![
                        status.clone(),
                        Cell::from(&copy.organisation),
                        votes.into(),
                        copy.is_counted.into(),
                        copy.leaf.into(),
                        copy.photo.map(|digest| digest.to_string()).into(),
                        differs.clone(),
                    ];
                    rows.push(self.station_cells(station, place, cells));
                }
            }
        }
        (self.station_columns(columns), rows)
    }

    fn official_columns(&self) -> Vec<Column> {
        let language = self.language;
        vec![
            Column::new("official", language.say("Official figures")),
            Column::new("official_as_of_ms", language.say("Date of the official figures")),
            Column::new("importer", language.say("Imported by")),
            Column::new("official_leaf", language.say("Entry")).proof(),
        ]
    }

    fn official(&self) -> (Vec<Column>, Vec<Vec<Cell>>) {
        let mut rows = Vec::new();
        for station in &self.report.stations {
            for (index, official) in station.official.iter().enumerate() {
                if station.official[index + 1..].iter().all(|later| later.organisation != official.organisation) {
                    let row = |(place, votes)| {
                        self.station_cells(station, place, official_cells(self.definition, official, votes))
                    };
                    rows.extend(list_votes(&official.counts).into_iter().map(row));
                }
            }
        }
        (self.station_columns(self.official_columns()), rows)
    }

    /// Builds a row for each figure that differs. A difference with withheld figures gets a row without a position.
    fn differences(&self) -> (Vec<Column>, Vec<Vec<Cell>>) {
        let language = self.language;
        let columns = vec![
            Column::new("compared_with", language.say("Compared with")),
            Column::new("compared_votes", language.say("Votes")),
            Column::new("compared_as_of_ms", language.say("Date")),
            Column::new("compared_leaf", language.say("Entry that was compared")).proof(),
        ];
        let mut rows = Vec::new();
        for station in self.report.differences(0) {
            for difference in station.differences().iter().take(DIFFERENCES_MAX) {
                let (code, text, as_of_ms, leaf) = match difference.baseline {
                    Baseline::Copy(copy) => ("copy", language.say("Observers' copy"), None, copy.leaf),
                    Baseline::Earlier(one) => {
                        ("earlier-version", language.say("Earlier official figures"), Some(one.as_of_ms), one.leaf)
                    }
                };
                let mut figures: Vec<_> = difference
                    .figures()
                    .map(|(place, before, after)| (Some(place), Some(before), Some(after)))
                    .collect();
                if figures.is_empty() {
                    figures.push((None, None, None));
                }
                for (place, before, after) in figures {
                    let kind = Cell::Code(code.to_owned(), text.to_owned());
                    let baseline = vec![
                        kind,
                        before.into(),
                        as_of_ms.map(|ms| Zone::new(self.definition).cell(ms)).into(),
                        leaf.into(),
                    ];
                    let cells = [baseline, official_cells(self.definition, difference.official, after)].concat();
                    rows.push(self.station_cells(station, place, cells));
                }
            }
        }
        (self.station_columns([columns, self.official_columns()].concat()), rows)
    }
}

fn official_cells(definition: &Definition, official: &OfficialReport, votes: Option<u64>) -> Vec<Cell> {
    vec![
        votes.into(),
        Zone::new(definition).cell(official.as_of_ms),
        Cell::from(&official.organisation),
        official.leaf.into(),
    ]
}

/// Pairs each count with its zero-based ballot position. Withheld counts give one pair without either.
fn list_votes(counts: &[u64]) -> Vec<(Option<usize>, Option<u64>)> {
    if counts.is_empty() {
        return vec![(None, None)];
    }
    counts.iter().enumerate().map(|(place, votes)| (Some(place), Some(*votes))).collect()
}
