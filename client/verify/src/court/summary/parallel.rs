//! The summary of a bundle from a parallel count: the copies, and how the official figures differ from them.
//!
//! The bundle proves all of these entries, so only the assessment and the lead need the audited ledger.

use super::{Headline, Section, Summary, evidence, from_ledger, irregularities, sources};
use crate::court::describe::Signers;
use crate::court::facts::Facts;
use std::collections::BTreeMap;
use tamga_labels::parallel::{Baseline, CopyFigures, Difference, OfficialReport, words};
use tamga_ledger::assessment::Source;
use tamga_ledger::court::VerifiedCourt;
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::{Content, Countersign, CountersignFinding, Kind};
use tamga_ledger::parallel::OfficialFigures;
use tamga_ledger::tally::ballots_counted_differently;
use tamga_words::Language;

/// The records in force about one station.
#[derive(Default)]
struct StationRecords {
    /// Each organisation's copy.
    copies: BTreeMap<String, CopyFigures>,
    /// The key and the sequence number of each organisation's latest copy or withdrawal.
    authors: BTreeMap<String, (KeyId, u64)>,
    /// Each version of the official figures, by date and importer.
    official: BTreeMap<(u64, String), OfficialReport>,
}

/// The sums of the differences that the file lists, for a reader without the ledger.
#[derive(Default)]
struct GainsInFile {
    gains: Vec<i64>,
    stations: u32,
}

impl GainsInFile {
    fn add_station(&mut self, found: &[Difference<'_>]) {
        // Like the assessment, take the figures that differ most.
        let shown = found.iter().filter(|one| one.figures().next().is_some()).filter_map(|one| match one.baseline {
            Baseline::Copy(copy) => Some((ballots_counted_differently(&copy.counts, &one.official.counts), one)),
            Baseline::Earlier(_) => None,
        });
        let Some((_, difference)) = shown.max_by_key(|&(ballots, one)| (ballots, &one.official.counts)) else { return };
        self.stations += 1;
        self.gains.resize(self.gains.len().max(difference.official.counts.len()), 0);
        for (place, copy, official) in difference.figures() {
            if let Some(gain) = self.gains.get_mut(place) {
                *gain = gain.saturating_add_unsigned(official).saturating_sub_unsigned(copy);
            }
        }
    }

    fn describe(&self, facts: &Facts<'_>, language: Language) -> Option<String> {
        let constituency = facts.constituency().filter(|_| self.stations > 0)?.number;
        let wording = facts.format_evidence(language);
        Some(wording.describe_gains(constituency, Source::Official, &self.gains, self.stations))
    }
}

pub(super) fn summarise(facts: &Facts<'_>, verified: &VerifiedCourt, language: Language) -> Summary {
    let mut copies = Vec::new();
    let mut differences = Vec::new();
    let mut sums = GainsInFile::default();
    let wording = facts.format_evidence(language);
    for (station, records) in read_stations(verified, language) {
        let filed: Vec<CopyFigures> = records.copies.into_values().collect();
        let mut versions = Vec::new();
        records.official.into_values().for_each(|version| version.append_to(&mut versions));
        copies.extend(filed.iter().map(|copy| words::copy(station, copy, wording)));
        let found = Difference::find_all(&filed, &versions);
        sums.add_station(&found);
        differences.extend(found.iter().map(|one| words::difference(station, one, wording)));
    }
    let none = language.say("None in this file.");
    differences.insert(0, if differences.is_empty() { none } else { words::caution(language) }.to_owned());
    if copies.is_empty() {
        copies.push(none.to_owned());
    }
    let lead = match facts.ledger.and_then(|ledger| ledger.parallel.as_ref()) {
        Some(contest) => from_ledger(&words::summarise(contest, facts.definition, language)),
        None => language.say("This file cannot show it: the outcome depends on the whole ledger.").to_owned(),
    };
    Summary {
        alarm: evidence::alarm(facts, language),
        evidence: match facts.ledger {
            Some(_) => evidence::section(facts, language),
            None => evidence::with_lines(Vec::from_iter(sums.describe(facts, language)), language),
        },
        headline: Headline { text: words::notice(language).to_owned(), is_annulment: false },
        acts: Section {
            title: language.say("Differences from the official figures"),
            lines: differences,
            first_sheet_max: 4,
        },
        irregularities: irregularities::section(facts, language),
        table: evidence::table(facts, language).map(|table| super::RenderedTable::new(&table)),
        calculation: super::calculation::Calculation::new(facts, language),
        comparison: Section { title: language.say("Copies by station"), lines: copies, first_sheet_max: 2 },
        corrections: Section::OMITTED,
        recounts: Section::OMITTED,
        outcome: Section { title: language.say("Who leads"), lines: vec![lead], first_sheet_max: usize::MAX },
        stage: None,
        sources: sources(facts, verified, language),
    }
}

/// Selects the copies and official figures that the rules keep: an organisation's latest, except that a copy which
/// arrives after a later one from the same key replaces nothing.
fn read_stations(verified: &VerifiedCourt, language: Language) -> BTreeMap<u32, StationRecords> {
    let signers = Signers::new(verified);
    let mut stations: BTreeMap<u32, StationRecords> = BTreeMap::new();
    for item in verified.items.iter().filter(|item| item.asked && item.entry.verdict.is_accepted()) {
        let Some(record) =
            item.record.as_ref().filter(|record| record.is_kind(Kind::Countersign) || OfficialFigures::are_in(record))
        else {
            continue;
        };
        let Some((station, key)) = record.scope.station().zip(record.author_key()) else { continue };
        let organisation = signers.organisation(&key, language);
        let leaf = item.leaf.get();
        let records = stations.entry(station).or_default();
        if let Ok(figures) = Content::decode_as::<OfficialFigures>(record) {
            // Official figures have had their own kind of record since they are withheld for few ballots alone.
            let has_own_kind = !record.is_kind(Kind::Countersign);
            let version = OfficialReport::new(leaf, &organisation, figures.as_of_ms, &figures.counts, has_own_kind);
            records.official.insert((figures.as_of_ms, organisation), version);
        } else if let Ok(Countersign { finding, lines, counts, photo, .. }) = Content::decode_as::<Countersign>(record)
            && finding == CountersignFinding::Copy
            && records.authors.get(&organisation).is_none_or(|(own, last)| *own != key || *last <= record.sequence)
        {
            records.authors.insert(organisation.clone(), (key, record.sequence));
            records.copies.remove(&organisation);
            // A copy without figures withdraws the previous one.
            if !lines.is_empty() || !counts.is_empty() {
                let copy = CopyFigures { leaf, organisation, lines, counts, photo: photo.0, is_counted: false };
                records.copies.insert(copy.organisation.clone(), copy);
            }
        }
    }
    stations
}
