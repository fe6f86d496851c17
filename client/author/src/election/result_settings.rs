//! Parses and checks the settings of rules version 6: a ledger of protocols, counting rules, labels and links.

use super::form::TITLE_BYTES_MAX;
use super::lists::{Lists, WithLocation};
use super::main_file::MainFile;
use crate::document::{Problems, Section, TextOrNumber};
use std::collections::BTreeMap;
use tamga_ledger::definition::{
    BallotNumbers, CountingRule, ExtraParts, LABEL_BYTES_MAX, LinkedLedger, Presentation, ProtocolsOnly, StationLabel,
};
use tamga_ledger::tally::counting::Rule;

/// The settings that need rules version 6, collected from all of the definition's files.
#[derive(Debug, Default)]
pub(super) struct ResultSettings {
    /// The first key that needs that version.
    first_use: Option<WithLocation<String>>,
    protocols: Option<ProtocolsOnly>,
    presentation: Option<Presentation>,
    has_default_rule: bool,
    rules: BTreeMap<u32, CountingRule>,
    remote_ballots_max: BTreeMap<u32, u32>,
    ballot_numbers: BTreeMap<u32, Vec<u32>>,
    labels: BTreeMap<u32, StationLabel>,
}

impl ResultSettings {
    /// Reads the sections of the main file. The lists depend on them, and must be read afterwards.
    pub(super) fn from_main_file(file: &Section<'_, '_>, utc_offset_minutes: i64) -> Self {
        let mut settings = Self { has_default_rule: file.has("counting"), ..Self::default() };
        settings.note_use(file, &["protocols", "ballot", "counting", "link"]);
        settings.protocols = file.section("protocols").map(|section| read_protocols(&section));
        settings.read_rule(file, 0);
        let presentation = settings.presentation.insert(Presentation::new(utc_offset_minutes));
        presentation.has_sex = true;
        presentation.has_against_all = true;
        if let Some(section) = file.section("ballot") {
            presentation.has_sex = section.flag("sex").is_none_or(|flag| flag.value);
            presentation.has_against_all = section.flag("against_all").is_none_or(|flag| flag.value);
            section.finish();
        }
        for section in file.sections("link") {
            let link = section.title_due("title", TITLE_BYTES_MAX).zip(section.text_due("address"));
            presentation.links.extend(link.map(|(title, address)| LinkedLedger::new(title, address.value)));
            section.finish();
        }
        settings
    }

    fn note_use(&mut self, section: &Section<'_, '_>, keys: &[&str]) {
        if self.first_use.is_none() {
            let found = section.keys().into_iter().find(|key| keys.contains(&key.value.as_str()));
            self.first_use = found.map(|key| WithLocation { at: section.at(&key.span), value: key.value });
        }
    }

    pub(super) fn has_sex(&self) -> bool {
        self.presentation.as_ref().is_none_or(|presentation| presentation.has_sex)
    }

    /// Reads a constituency's own settings, and returns whether a counting rule applies to it.
    pub(super) fn read_constituency(&mut self, section: &Section<'_, '_>, number: u32) -> bool {
        self.note_use(section, &["counting"]);
        self.read_rule(section, number);
        if self.protocols.is_some()
            && let Some(ballots) = section.number("remote_ballots_max", 0..=u64::from(u32::MAX))
        {
            self.remote_ballots_max.insert(number, ballots.value as u32);
        }
        self.has_default_rule || section.has("counting")
    }

    fn read_rule(&mut self, parent: &Section<'_, '_>, constituency: u32) {
        let Some(section) = parent.section("counting") else { return };
        let Some(name) = section.text_due("rule") else { return };
        let mut parameters = Vec::new();
        for key in section.keys().into_iter().filter(|key| key.value != "rule") {
            let value = match section.item(&key.value).map(|item| item.value) {
                Some(TextOrNumber::Text(text)) => text,
                Some(TextOrNumber::Number(number)) => number.to_string(),
                None => return,
            };
            parameters.push((key.value.replace('_', "-"), value));
        }
        let pairs = parameters.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        if let Err(error) = Rule::parse(&name.value, pairs) {
            section.problem(&name.span, error.to_string());
        }
        self.rules.insert(constituency, CountingRule::new(constituency, name.value, parameters));
    }

    /// Reads the number that the ballot prints beside a candidate. It defaults to the position.
    pub(super) fn read_ballot_number(&mut self, section: &Section<'_, '_>, constituency: u32, position: u32) {
        self.note_use(section, &["ballot_number"]);
        let stated = section.number("ballot_number", 0..=u64::from(u32::MAX));
        let number = stated.as_ref().map_or(position, |number| number.value as u32);
        let numbers = self.ballot_numbers.entry(constituency).or_default();
        if let Some(stated) = stated.filter(|_| numbers.contains(&number)) {
            section.problem(&stated.span, format!("two candidates have the ballot number {number}"));
        }
        numbers.push(number);
    }

    /// Reads the code, district and electorate of a group of stations.
    pub(super) fn read_labels(&mut self, section: &Section<'_, '_>, stations: &[u32]) {
        const KEYS: [&str; 3] = ["code", "district", "electorate"];
        if !KEYS.iter().any(|key| section.has(key)) {
            return;
        }
        self.note_use(section, &KEYS);
        let read_text = |key| {
            let text = section.text(key)?;
            if text.value.len() > LABEL_BYTES_MAX {
                section.problem(&text.span, format!("a code or district can have at most {LABEL_BYTES_MAX} bytes"));
            }
            Some(text.value)
        };
        let code = read_text("code");
        let district = read_text("district").unwrap_or_default();
        let electorate = section.number("electorate", 0..=u64::from(u32::MAX)).map_or(0, |number| number.value as u32);
        for station in stations {
            let code = code.clone().unwrap_or_else(|| station.to_string());
            self.labels.insert(*station, StationLabel::new(*station, district.clone(), code, electorate));
        }
    }
}

fn read_protocols(section: &Section<'_, '_>) -> ProtocolsOnly {
    let read_codes = |key| section.texts(key).into_iter().map(|code| code.value).collect();
    let settings = ProtocolsOnly {
        publishes_every_station: section.flag("publish_small_stations").is_some_and(|flag| flag.value),
        electorate_lines: read_codes("electorate_lines"),
        took_part_lines: read_codes("took_part_lines"),
        ..ProtocolsOnly::default()
    };
    section.finish();
    settings
}

/// Checks the settings, and adds their definition parts. A version 6 definition always states its zone, so that its
/// parts alone show which version it needs.
pub(super) fn add_parts(main_file: &MainFile, lists: &Lists, parts: &mut ExtraParts, problems: &mut Problems) {
    let settings = &lists.result_settings;
    if main_file.version < 6 {
        if let Some(WithLocation { value: key, at }) = &settings.first_use {
            problems.add(at.problem(&format!("{key} needs version = 6 in [rules]")));
        }
        return;
    }
    parts.presentation.clone_from(&settings.presentation);
    parts.counting_rules = settings.rules.values().cloned().collect();
    for (constituency, numbers) in &settings.ballot_numbers {
        if numbers.iter().zip(1..).any(|(number, position): (_, u32)| *number != position) {
            parts.ballot_numbers.push(BallotNumbers::new(*constituency, numbers.clone()));
        }
    }
    if !settings.labels.is_empty() {
        parts.station_labels = label_stations(lists, problems);
    }
    parts.protocols_only.clone_from(&settings.protocols);
    if let Some(protocols) = parts.protocols_only.as_mut().filter(|_| !settings.remote_ballots_max.is_empty()) {
        let stated = lists.constituencies.iter().map(|one| settings.remote_ballots_max.get(&one.value.number));
        protocols.remote_ballots_max = stated.map(|ballots| ballots.copied().unwrap_or(0)).collect();
    }
}

/// Returns a label for every station. One without a code is known by its number.
fn label_stations(lists: &Lists, problems: &mut Problems) -> Vec<StationLabel> {
    let mut labels = Vec::new();
    let mut owners = BTreeMap::new();
    for station in &lists.stations {
        let number = station.value.number;
        let stated = lists.result_settings.labels.get(&number).cloned();
        let label = stated.unwrap_or_else(|| StationLabel::new(number, String::new(), number.to_string(), 0));
        let other = *owners.entry((label.district.clone(), label.code.clone())).or_insert(number);
        if other != number {
            problems.add(station.at.problem(&format!("stations {other} and {number} have the same district and code")));
        }
        labels.push(label);
    }
    labels
}
