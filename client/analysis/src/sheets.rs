//! Presents an analysis as spreadsheets.

use crate::analysis::{Analysis, Topic};
use crate::dataset::{SecondCount, Station};
use crate::desks::DeskAnalysis;
use crate::quick_count::QuickCount;
use crate::statistics::ratio;
use crate::turnout::TurnoutAnalysis;
use tamga_spreadsheets::{Cell, Form, Table, WriteError, workbook};
use tamga_words::{Language, say};

/// A function that selects a station's second count: either the machine count or the observer's copy of the protocol.
type OtherCount = fn(&Station) -> Option<&SecondCount>;

impl Analysis {
    /// Returns a workbook that lists the stations recommended for a visit. It also has a sheet of data for each chart.
    ///
    /// # Errors
    /// Fails if a sheet is too large for a spreadsheet.
    pub fn to_workbook(&self, language: Language) -> Result<Vec<u8>, WriteError> {
        let machine = self.machine.as_ref().map(|part| {
            let bins = part.changes.iter().map(|bin| (bin.label(), bin.stations));
            bins_sheet(Topic::Machine, language.say("Hand count minus machine count"), bins, language)
        });
        let offline = self.offline.as_ref().map(|part| {
            let bins = part.shares.iter().map(|bin| (bin.label(), bin.stations));
            bins_sheet(Topic::Offline, language.say("Share of offline identifications"), bins, language)
        });
        let sheets = [
            Some(self.named_sheet(language)),
            self.quick_count.as_ref().map(|part| self.quick_count_sheet(part, language)),
            self.turnout.as_ref().map(|part| self.territories_sheet(part, language)),
            machine,
            self.desks.as_ref().map(|part| pace_sheet(part, language)),
            offline,
            self.quick_count.as_ref().map(|part| copies_sheet(part, language)),
            Some(self.findings_sheet(language)),
        ];
        workbook(sheets.iter().flatten())
    }

    /// Returns a workbook with one row for each station.
    ///
    /// # Errors
    /// Fails if the sheet is too large for a spreadsheet.
    pub fn to_stations_workbook(&self, language: Language) -> Result<Vec<u8>, WriteError> {
        let dataset = &self.dataset;
        let labels = self.count_labels(language);
        let candidates = labels.len() - 2;
        let mut columns = [
            language.say("Station"),
            language.say("Place"),
            language.say("Status"),
            language.say("Voters on the roll"),
            language.say("Turnout"),
            language.say("Share of the charted candidate"),
        ]
        .map(str::to_owned)
        .to_vec();
        if self.offline.is_some() {
            columns
                .extend([language.say("Identifications"), language.say("Offline identifications")].map(str::to_owned));
        }
        columns.extend(labels.iter().cloned());
        let mut others: Vec<OtherCount> = Vec::new();
        if self.machine.is_some() {
            columns.extend(labels.iter().map(|figure| say!(language, "{figure} (machine)", figure)));
            others.push(|station| station.machine.as_ref());
        }
        if self.quick_count.is_some() {
            columns.extend(labels.iter().map(|figure| say!(language, "{figure} (copy)", figure)));
            others.push(Station::usable_copy);
        }
        let statuses = self.stations_by_status().into_keys().map(|status| (status, status.label(language)));
        let statuses: Vec<_> = statuses.collect();
        let width = columns.len();
        let row = |station: &Station| {
            let fraction = |(part, whole)| share(ratio(part, whole));
            let mut cells = Vec::with_capacity(width);
            cells.extend([
                station.number().into(),
                dataset.place_label(station, language).into(),
                statuses.iter().find(|(status, _)| *status == station.status).map(|(_, label)| *label).into(),
                station.voters.into(),
                station.turnout().map(fraction).into(),
                dataset.charted_votes(station).map(fraction).into(),
            ]);
            if self.offline.is_some() {
                cells.push(station.identifications.map(|counts| counts.total).into());
                cells.push(station.identifications.map(|counts| counts.offline).into());
            }
            push_counts(&mut cells, &station.counts, candidates, dataset.lacks_invalid_ballots);
            for other in &others {
                let counts = other(station).map_or(&[][..], |count| &count.counts);
                push_counts(&mut cells, counts, candidates, dataset.lacks_invalid_ballots);
            }
            cells
        };
        let table = Table::new(language.say("All stations"), language, columns);
        table.write_streaming(Form::Workbook, dataset.stations.iter().map(row))
    }

    /// Returns the column headings for the counts. If constituencies have different candidates, the headings give
    /// ballot positions instead of names.
    fn count_labels(&self, language: Language) -> Vec<String> {
        let constituencies = &self.dataset.constituencies;
        let longest = constituencies.iter().map(|one| one.candidates.len()).max().unwrap_or(0);
        let is_one_ballot = constituencies.windows(2).all(|pair| pair[0].candidates == pair[1].candidates);
        let label = |index: usize| match is_one_ballot {
            true => self.dataset.exported_label(0, index, language),
            false => say!(language, "Candidate {position}", position = index + 1),
        };
        let last = [language.say("Against all"), language.say("Invalid ballots")].map(str::to_owned);
        (0..longest).map(label).chain(last).collect()
    }

    fn named_sheet(&self, language: Language) -> Table {
        let columns =
            [language.say("Station"), language.say("Place"), language.say("Chart"), language.say("Description")];
        let mut sheet = Table::new(language.say("Stations worth a visit"), language, columns);
        for topic in self.named_counts().into_keys() {
            for one in self.named_stations(topic, usize::MAX, language) {
                let place = self.dataset.place_label(one.station, language);
                sheet.push([one.station.number(), &place, topic.title(language), &one.reason]);
            }
        }
        sheet
    }

    /// Lists what concerns whole territories or the whole election, and what could not be tested.
    fn findings_sheet(&self, language: Language) -> Table {
        let columns = [language.say("Place"), language.say("Description")];
        let mut sheet = Table::new(language.say("Whole territories"), language, columns);
        for one in self.territory_tests.iter().flat_map(|part| &part.named) {
            sheet.push([self.dataset.named_territory_label(one, language), one.explain(language)]);
        }
        let gaps = self.not_computed.iter().map(|gap| gap.explain(language).to_owned());
        for text in self.whole_percentages.map(|part| part.describe(language)).into_iter().chain(gaps) {
            sheet.push([language.say("All stations"), &text]);
        }
        sheet
    }

    fn quick_count_sheet(&self, count: &QuickCount, language: Language) -> Table {
        let columns = [
            language.say("Constituency"),
            language.say("Candidate"),
            language.say("Stations"),
            language.say("Ballots"),
            language.say("Votes"),
            language.say("Quick count"),
            language.say("Margin of error"),
            language.say("Official share"),
        ];
        let mut sheet = Table::new(Topic::QuickCount.title(language), language, columns);
        for estimate in &count.constituencies {
            for one in &estimate.shares {
                sheet.push([
                    self.dataset.constituency_label(estimate.constituency, language).into(),
                    self.dataset.exported_label(estimate.constituency, one.position, language).into(),
                    estimate.stations.into(),
                    estimate.ballots.into(),
                    one.votes.into(),
                    share(one.share),
                    one.margin.map(share).into(),
                    one.official.map(share).into(),
                ]);
            }
        }
        sheet
    }

    fn territories_sheet(&self, turnout: &TurnoutAnalysis, language: Language) -> Table {
        let columns = [
            language.say("Place"),
            language.say("Candidate"),
            language.say("Stations"),
            language.say("Median turnout"),
            language.say("Median share"),
            language.say("Stations worth a visit"),
        ];
        let mut sheet = Table::new(Topic::Turnout.title(language), language, columns);
        for panel in &turnout.panels {
            sheet.push([
                self.dataset.panel_label(panel, language).into(),
                self.dataset.charted_label(panel.constituency, language).into(),
                panel.stations.into(),
                share(panel.median_turnout),
                share(panel.median_share),
                panel.named.into(),
            ]);
        }
        sheet
    }
}

fn copies_sheet(count: &QuickCount, language: Language) -> Table {
    let columns = [language.say("Station"), language.say("Description")];
    let mut sheet = Table::new(language.say("Copies left out"), language, columns);
    sheet.push([language.say("All stations"), &count.describe_copies(language)]);
    for (reason, ids) in count.list_omissions(language) {
        for id in ids {
            sheet.push([id.as_str(), reason]);
        }
    }
    sheet
}

fn pace_sheet(desks: &DeskAnalysis, language: Language) -> Table {
    let columns = [
        language.say("Time"),
        language.say("Identifications"),
        language.say("Active desks"),
        language.say("Median desk"),
        language.say("Busiest desk"),
    ];
    let mut sheet = Table::new(Topic::Desks.title(language), language, columns);
    for bin in &desks.bins {
        let median = Cell::Number(bin.median.round() as i64);
        sheet.push([
            Cell::Time(bin.start_ms),
            bin.identifications.into(),
            bin.desks.into(),
            median,
            bin.busiest.into(),
        ]);
    }
    sheet
}

fn bins_sheet(topic: Topic, heading: &str, bins: impl Iterator<Item = (String, usize)>, language: Language) -> Table {
    let mut sheet = Table::new(topic.title(language), language, [heading, language.say("Stations")]);
    for (label, stations) in bins {
        sheet.push([Cell::from(label), Cell::from(stations)]);
    }
    sheet
}

fn share(fraction: f64) -> Cell {
    Cell::Share((fraction * 10_000.0).round() as u32)
}

/// Appends the candidates' counts, padded to `candidates` cells, followed by "against all" and invalid ballots.
fn push_counts(cells: &mut Vec<Cell>, counts: &[u64], candidates: usize, lacks_invalid: bool) {
    let end = cells.len() + candidates;
    let (votes, last) = counts.split_at(counts.len().saturating_sub(2));
    cells.extend(votes.iter().map(|count| Cell::from(*count)));
    cells.resize(end, Cell::Empty);
    let known = last.strip_suffix(&[0]).filter(|_| lacks_invalid).unwrap_or(last);
    cells.extend(known.iter().map(|count| Cell::from(*count)));
    cells.resize(end + 2, Cell::Empty);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unreported_invalid_ballots_get_an_empty_cell() {
        for (lacks_invalid, invalid) in [(true, Cell::Empty), (false, Cell::from(0_u64))] {
            let mut cells = Vec::new();
            push_counts(&mut cells, &[7, 0, 0], 1, lacks_invalid);
            assert_eq!(cells, [Cell::from(7_u64), Cell::from(0_u64), invalid]);
        }
    }
}
