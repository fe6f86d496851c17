//! Formats a second round's definition files as TOML.

use super::clock::{Clock, LocalHours, offset, time_of_day};
use super::law::write_law;
use super::result_settings::{format_label, write_settings};
use super::{SecondRoundDecree, SecondRoundError};
use crate::election::file::{REHEARSAL_TITLES, has_rehearsal_mark};
use crate::election::follows::Follows;
use crate::election::form::FormFile;
use crate::election::shipped::shipped_forms;
use crate::election::successor::{CARRIED_KEYS_FILE, GeneratedFile};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use tamga_ledger::definition::{Definition, StationLimits, Territory};
use tamga_ledger::forms::in_words;
use tamga_ledger::kinds::{Candidate, Code, Constituency, Election, Form, Sex, Station, StationKind, Title};
use tamga_ledger::record::UnitId;
use tamga_words::Language;

/// The maximum number of polling rooms that a definition allows per station. The generated file lists any further units
/// as mobile boxes.
const HALL_UNITS_MAX: usize = 16;

/// Quotes and escapes a string for TOML.
#[must_use]
pub fn quoted(text: &str) -> String {
    toml::Value::String(text.to_owned()).to_string()
}

/// Formats a title as an inline TOML table.
#[must_use]
pub fn title(title: &Title) -> String {
    format!("{{ ky = {}, ru = {}, en = {} }}", quoted(&title.ky), quoted(&title.ru), quoted(&title.en))
}

/// Formats the settings at the top of the second round's main definition file.
pub(super) fn head(
    election: &Election,
    definition: &Definition,
    forms: &[String],
    follows: &Follows,
    advancing: &super::AdvancingCandidates<'_>,
    decree: &SecondRoundDecree,
    clock: &Clock,
) -> Result<String, SecondRoundError> {
    let named = second_round_title(&election.title, election.real.is_false());
    let time = |ms: u64| clock.time(ms).map(|time| quoted(&time));
    let hours: Option<Vec<String>> = election.official_hours.iter().map(|hour| time(hour.at_ms)).collect();
    let hours = hours.ok_or(SecondRoundError::Unwritable("an official hour is no time of the day of voting"))?;
    let forms: Vec<String> = forms.iter().map(|form| quoted(form)).collect();
    let mut text = format!(
        "# The second round. Made by `tamga election second-round` from the ledger of the first one; check it, then \
         found it as any\n# election (docs/guides/founding.md). Stations abroad: has summer time begun or ended there since \
         the first round?\n\nforms = [{}]\n\n",
        forms.join(", ")
    );
    let _ = writeln!(text, "rehearsal = {}", election.real.is_false());
    // The site reads the first round's ballot positions from the origin, so that both candidates keep their colours.
    let runoff = match (definition.constituencies(), advancing.first().map(|(_, candidates)| &candidates[..])) {
        ([_], Some([first, second])) => format!("/runoff-{}-{}", first.position, second.position),
        _ => String::new(),
    };
    let origin = format!("{}{runoff}/{}", election.origin_prefix, follows.predecessor());
    let _ = writeln!(text, "origin = {}", quoted(&origin));
    let _ = writeln!(text, "title = {}\n", title(&named));
    let LocalHours { opens, closes, .. } = clock.home;
    let _ = writeln!(text, "day = {}\nutc_offset = \"{}\"", decree.day, offset(clock.home.offset));
    let _ = writeln!(text, "opens = \"{}\"\ncloses = \"{}\"", time_of_day(opens), time_of_day(closes));
    let _ = writeln!(text, "official_hours = [{}]", hours.join(", "));
    let _ = writeln!(text, "embargo = {}\n", clock.format_shifted(election.embargo_ms));
    follows.write(&mut text);
    if !definition.is_protocols_only() {
        let _ = writeln!(text, "keys = {}", quoted(CARRIED_KEYS_FILE));
    }
    text.push('\n');
    let SecondRoundDecree { number, date, file, .. } = decree;
    let _ = writeln!(text, "[decree]\nnumber = {}\ndate = {}", quoted(number), quoted(date));
    let _ = writeln!(text, "file = {}\n", quoted(file));
    rules(&mut text, election, definition, follows);
    write_settings(&mut text, definition);
    write_law(&mut text, definition.choices());
    Ok(text)
}

/// Appends "second round" to the first round's title. A rehearsal's title also gets the required prefix.
fn second_round_title(first: &Title, rehearsal: bool) -> Title {
    let named = |title: &str, mark: &str, round: &str| {
        let mark = if rehearsal && !has_rehearsal_mark(title, mark) { format!("{mark} ") } else { String::new() };
        format!("{mark}{title}, {round}")
    };
    let [ky, ru, en] = REHEARSAL_TITLES;
    Title {
        ky: named(&first.ky, ky, Language::Ky.say("second round")),
        ru: named(&first.ru, ru, Language::Ru.say("second round")),
        en: named(&first.en, en, "second round"),
    }
}

/// Writes the second round's rules, based on the first round's. `majority` is omitted, because the second round has its
/// own rule for winning.
fn rules(text: &mut String, election: &Election, definition: &Definition, follows: &Follows) {
    let _ = writeln!(text, "[rules]\nmember_quorum = {}\nsame_sex_max = 0", election.member_quorum);
    let _ = writeln!(text, "version = {}", election.rules_version);
    text.push_str(&format_limits(definition.limits_of(election, 0)));
    let _ = writeln!(text, "ballot_design = {}", quoted(&format!("second round, {}", follows.predecessor())));
    let _ = writeln!(text, "cell_papers_min = {}", election.cell_papers_min);
    let _ = writeln!(text, "attestation_validity_s = {}", election.attestation_validity_ms.div_ceil(1_000));
    let _ = writeln!(text, "offline_identifications_max = {}", election.offline_identifications_max);
    let _ = writeln!(text, "checkpoint_interval_ms = {}", election.checkpoint_interval_ms);
    let _ = writeln!(text, "retention_months = {}\n", election.retention_months);
}

fn format_limits(limits: StationLimits) -> String {
    format!("seats = {}\ndesks = {}\nvoters_max = {}\n", limits.seats, limits.desks, limits.voters_max)
}

/// Writes a second-round constituency as TOML, with its new number and the candidates who advanced. `definition` is the
/// first round's. Candidates keep their ballot numbers on a ledger of protocols, and wherever they are not positions.
pub(super) fn constituency(
    text: &mut String,
    number: u32,
    known: &Constituency,
    advancing: &[&Candidate],
    definition: &Definition,
) {
    let registered = definition.registration_order(known.number).unwrap_or_default();
    let _ = writeln!(text, "[[constituency]]\nnumber = {number}\nseats = 1\ntitle = {}", title(&known.title));
    if definition.is_protocols_only() && definition.has_remote_votes() {
        let _ = writeln!(text, "remote_ballots_max = {}", definition.remote_ballots_max(known.number));
    }
    let ballot_number = |candidate: &Candidate| definition.ballot_number(known.number, candidate.position);
    let keeps_numbers =
        definition.is_protocols_only() || known.candidates.iter().any(|one| ballot_number(one) != one.position);
    let _ = writeln!(text, "candidate = [");
    for (candidate, position) in advancing.iter().zip(1..) {
        let ky = quoted(&candidate.name_ky);
        let ru = quoted(&candidate.name_ru);
        let sex = if candidate.sex == Sex::Female { "woman" } else { "man" };
        let mut labels = if definition.has_sex() { format!(", sex = \"{sex}\"") } else { String::new() };
        if keeps_numbers {
            let _ = write!(labels, ", ballot_number = {}", ballot_number(candidate));
        }
        let index = registered.iter().position(|other| *other == candidate.position);
        let registration = index.map_or_else(String::new, |index| format!(", registration = {}", index + 1));
        let name = format!("{{ ky = {ky}, ru = {ru} }}");
        let _ = writeln!(text, "  {{ position = {position}, name = {name}{labels}{registration} }},");
    }
    let _ = writeln!(text, "]\n");
}

/// The settings that the stations of one group share.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct StationGroup {
    kind: Code<StationKind>,
    constituency: u32,
    territory: Option<u32>,
    units: StationUnits,
    voting: LocalHours,
    title: String,
    /// The lines that state the stations' own limits and label. It is empty if they have neither.
    limits: String,
}

/// A station's polling rooms and mobile boxes, and which of them have scanners.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct StationUnits {
    rooms: usize,
    boxes: usize,
    /// Two flags: whether the station's polling rooms have scanners, and whether its mobile boxes do.
    scanners: (bool, bool),
}

impl StationUnits {
    /// Splits a station's units into polling rooms and mobile boxes. The ledger does not record which is which, so
    /// the split is inferred from the scanner settings. The first mobile box is the first unit whose scanner setting
    /// differs from unit 1's.
    fn of_station(station: &Station, definition: &Definition) -> Result<Self, SecondRoundError> {
        let count = station.units.len();
        if count > 2 * HALL_UNITS_MAX || !station.units.iter().copied().eq(1..=count as u32) {
            return Err(SecondRoundError::Unwritable("the units of a station are not numbered from 1 without gaps"));
        }
        let has_scanner = |unit: &u32| definition.has_scanner(UnitId { station: station.number, unit: *unit });
        let rooms_scan = has_scanner(&1);
        let rooms =
            station.units.iter().take(HALL_UNITS_MAX).take_while(|unit| has_scanner(unit) == rooms_scan).count();
        let boxes = &station.units[rooms..];
        let boxes_scan = boxes.iter().any(has_scanner);
        if boxes.iter().any(|unit| has_scanner(unit) != boxes_scan) {
            return Err(SecondRoundError::Unwritable("only some mobile boxes of a station have scanners"));
        }
        Ok(Self { rooms, boxes: boxes.len(), scanners: (rooms_scan, boxes_scan) })
    }

    fn write(&self, text: &mut String) {
        let _ = writeln!(text, "units = {}", self.rooms);
        if self.boxes > 0 {
            let _ = writeln!(text, "mobile_units = {}", self.boxes);
        }
        let (rooms_scan, boxes_scan) = self.scanners;
        if !rooms_scan {
            text.push_str("scanner = false\n");
        }
        if boxes_scan {
            text.push_str("mobile_scanner = true\n");
        }
    }
}

/// Writes the stations as TOML, grouping those that differ only by number. `stations` and `territories` must already
/// use the second round's numbering. `definition` is the first round's definition.
pub(super) fn stations(
    text: &mut String,
    stations: &[Station],
    territories: &[Territory],
    definition: &Definition,
    clock: &Clock,
) -> Result<(), SecondRoundError> {
    let mut groups: BTreeMap<StationGroup, Vec<u32>> = BTreeMap::new();
    for station in stations {
        let number = station.number;
        let voting = clock
            .voting(station)
            .ok_or_else(|| SecondRoundError::Hours { station: definition.station_code(number) })?;
        let units = StationUnits::of_station(station, definition)?;
        let territory = territories.iter().find(|territory| territory.stations.binary_search(&number).is_ok());
        let territory = territory.map(|territory| territory.number);
        let title = station.title.replace(&number.to_string(), "{number}");
        let kind = station.station_kind;
        let constituency = station.constituency;
        let stated = definition.station_limits();
        let own = stated.binary_search_by_key(&number, |limits| limits.station).ok();
        let limits =
            own.map(|index| format_limits(stated[index])).unwrap_or_default() + &format_label(definition, number);
        let group = StationGroup { kind, constituency, territory, units, voting, title, limits };
        groups.entry(group).or_default().push(number);
    }
    for (StationGroup { kind, constituency, territory, units, voting, title, limits }, numbers) in groups {
        let alone = !title.contains("{number}");
        for numbers in numbers.chunks(if alone { 1 } else { usize::MAX }) {
            let _ = writeln!(text, "[[stations]]\nnumbers = \"{}\"", ranges(numbers));
            let _ = writeln!(
                text,
                "kind = \"{}\"",
                ["ordinary", "remote", "abroad"].get(usize::from(kind.number())).unwrap_or(&"?")
            );
            if constituency != 0 {
                let _ = writeln!(text, "constituency = {constituency}");
            }
            let _ = writeln!(text, "title = {}", quoted(&title));
            if let Some(territory) = territory {
                let _ = writeln!(text, "territory = {territory}");
            }
            units.write(text);
            text.push_str(&limits);
            if voting != clock.home {
                let opens = time_of_day(voting.opens);
                let closes = time_of_day(voting.closes);
                let _ = writeln!(
                    text,
                    "utc_offset = \"{}\"\nopens = \"{opens}\"\ncloses = \"{closes}\"",
                    offset(voting.offset)
                );
            }
            text.push('\n');
        }
    }
    Ok(())
}

/// Formats ascending numbers as ranges, such as `1-30, 41`.
pub(in crate::election) fn ranges(numbers: &[u32]) -> String {
    let mut runs: Vec<(u32, u32)> = Vec::new();
    for number in numbers {
        match runs.last_mut() {
            Some((_, last)) if *last + 1 == *number => *last = *number,
            _ => runs.push((*number, *number)),
        }
    }
    let run = |(first, last): &(u32, u32)| if first == last { first.to_string() } else { format!("{first}-{last}") };
    runs.iter().map(run).collect::<Vec<_>>().join(", ")
}

/// Prepares the protocol forms for the second round's definition. Returns the form names to list in the main file, and
/// a generated file for each form that is not built in.
pub(super) fn forms<'a>(forms: impl Iterator<Item = &'a Form>) -> (Vec<String>, Vec<GeneratedFile>) {
    let mut names = Vec::new();
    let mut files = Vec::new();
    for form in forms {
        let same = |text: &str| FormFile::parse("", text).is_ok_and(|known| known.form == *form);
        if let Some(shipped) = shipped_forms().iter().find(|shipped| same(shipped.text)) {
            names.push(shipped.code.to_owned());
            continue;
        }
        let name = format!("form-{}.toml", names.len() + 1);
        files.push(GeneratedFile { name: name.clone(), bytes: form_file(form).into_bytes() });
        names.push(name);
    }
    (names, files)
}

fn form_file(form: &Form) -> String {
    let Form { code, version, lines, relations } = form;
    let mut text = format!("code = {}\nversion = {version}\nsource = \"as in the first round\"\n", quoted(code));
    for line in lines {
        let _ = write!(text, "\n[[line]]\ncode = {}\ntitle = {}\n", quoted(&line.code), title(&line.title));
        if line.discloses.is_true() {
            text += "discloses = true\n";
        }
    }
    for relation in relations {
        let expression = quoted(&in_words(relation));
        let hard = relation.hard.is_true();
        let _ = write!(text, "\n[[relation]]\nexpression = {expression}\nhard = {hard}\n");
    }
    text
}
