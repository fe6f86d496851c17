//! The files of a second round, as text.

use super::clock::{Clock, Voting, offset, time_of_day};
use super::{Appointed, SecondRoundError, SecondRoundFile};
use crate::election::file::REHEARSAL_TITLES;
use crate::election::follows::Follows;
use crate::election::form::FormFile;
use crate::election::shipped::shipped_forms;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use tamga_ledger::forms::in_words;
use tamga_ledger::kinds::{Candidate, Constituency, Election, Form, Station, Title};
use tamga_words::Language;

/// Maximum number of polling-room units in a definition. Any further units are written as mobile boxes.
const HALL_UNITS_MAX: usize = 16;

/// Quotes and escapes a string for TOML.
pub(in crate::election) fn quoted(text: &str) -> String {
    toml::Value::String(text.to_owned()).to_string()
}

pub(in crate::election) fn title(title: &Title) -> String {
    format!("{{ ky = {}, ru = {}, en = {} }}", quoted(&title.ky), quoted(&title.ru), quoted(&title.en))
}

/// Formats the main file's settings.
pub(super) fn head(
    election: &Election,
    forms: &[String],
    follows: &Follows,
    appointed: &Appointed,
    clock: &Clock,
) -> Result<String, SecondRoundError> {
    let named = named(&election.title, election.real == 0);
    let time = |ms: u64| clock.time(ms).map(|time| quoted(&time));
    let hours: Option<Vec<String>> = election.official_hours.iter().map(|hour| time(hour.at_ms)).collect();
    let hours = hours.ok_or(SecondRoundError::Unwritable("an official hour is no time of the day of voting"))?;
    let forms: Vec<String> = forms.iter().map(|form| quoted(form)).collect();
    let mut text = format!(
        "# The second round. Made by `tamga election second-round` from the ledger of the first one; check it, then \
         found it as any\n# election (docs/CEREMONY.md). Stations abroad: has summer time begun or ended there since \
         the first round?\n\nforms = [{}]\n\n",
        forms.join(", ")
    );
    let _ = writeln!(text, "rehearsal = {}", election.real == 0);
    let _ = writeln!(text, "origin = {}", quoted(&format!("{}/{}", election.origin_prefix, follows.named())));
    let _ = writeln!(text, "title = {}\n", title(&named));
    let Voting { opens, closes, .. } = clock.home;
    let _ = writeln!(text, "day = {}\nutc_offset = \"{}\"", appointed.day, offset(clock.home.offset));
    let _ = writeln!(text, "opens = \"{}\"\ncloses = \"{}\"", time_of_day(opens), time_of_day(closes));
    let _ = writeln!(text, "official_hours = [{}]", hours.join(", "));
    let _ = writeln!(text, "embargo = {}\n", clock.later(election.embargo_ms));
    follows.write(&mut text);
    let Appointed { number, date, file, .. } = appointed;
    let _ = writeln!(text, "[decree]\nnumber = {}\ndate = {}", quoted(number), quoted(date));
    let _ = writeln!(text, "file = {}\n", quoted(file));
    rules(&mut text, election, follows);
    Ok(text)
}

/// Appends "second round" to the first round's title. A rehearsal's title also gets the required prefix.
fn named(first: &Title, rehearsal: bool) -> Title {
    let named = |title: &str, mark: &str, round: &str| {
        let mark = if rehearsal && !title.starts_with(mark) { format!("{mark} ") } else { String::new() };
        format!("{mark}{title}, {round}")
    };
    let [ky, ru, en] = REHEARSAL_TITLES;
    Title {
        ky: named(&first.ky, ky, Language::Ky.say("second round")),
        ru: named(&first.ru, ru, Language::Ru.say("second round")),
        en: named(&first.en, en, "second round"),
    }
}

/// Writes the first round's rules, without the majority requirement: the candidate with more votes wins.
fn rules(text: &mut String, election: &Election, follows: &Follows) {
    let _ = writeln!(text, "[rules]\nmember_quorum = {}\nsame_sex_max = 0", election.member_quorum);
    let _ = writeln!(text, "ballot_design = {}", quoted(&format!("second round, {}", follows.named())));
    let _ = writeln!(text, "cell_papers_min = {}", election.cell_papers_min);
    let _ = writeln!(text, "attestation_validity_s = {}", election.attestation_validity_ms.div_ceil(1_000));
    let _ = writeln!(text, "offline_identifications_max = {}", election.offline_identifications_max);
    let _ = writeln!(text, "checkpoint_interval_ms = {}", election.checkpoint_interval_ms);
    let _ = writeln!(text, "retention_months = {}\n", election.retention_months);
}

/// Writes a constituency with its new number and its advancing candidates.
pub(super) fn constituency(text: &mut String, number: u32, known: &Constituency, going_on: &[&Candidate]) {
    let _ = writeln!(text, "[[constituency]]\nnumber = {number}\nseats = 1\ntitle = {}", title(&known.title));
    let _ = writeln!(text, "candidate = [");
    for (candidate, position) in going_on.iter().zip(1..) {
        let (ky, ru) = (quoted(&candidate.name_ky), quoted(&candidate.name_ru));
        let sex = if candidate.sex == 1 { "woman" } else { "man" };
        let _ = writeln!(text, "  {{ position = {position}, name = {{ ky = {ky}, ru = {ru} }}, sex = \"{sex}\" }},");
    }
    let _ = writeln!(text, "]\n");
}

/// The settings that the stations of one group share.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Group {
    kind: u8,
    constituency: u32,
    units: usize,
    voting: Voting,
    title: String,
}

/// Writes the stations, grouping those that differ only by number. Their constituencies must already be renumbered.
pub(super) fn stations(text: &mut String, stations: &[Station], clock: &Clock) -> Result<(), SecondRoundError> {
    let mut groups: BTreeMap<Group, Vec<u32>> = BTreeMap::new();
    for station in stations {
        let number = station.number;
        let voting = clock.voting(station).ok_or(SecondRoundError::Hours { station: number })?;
        let units = station.units.len();
        if units > 2 * HALL_UNITS_MAX || !station.units.iter().copied().eq(1..=units as u32) {
            return Err(SecondRoundError::Unwritable("the units of a station are not numbered from 1 without gaps"));
        }
        let title = station.title.replace(&number.to_string(), "{number}");
        let (kind, constituency) = (station.station_kind, station.constituency);
        groups.entry(Group { kind, constituency, units, voting, title }).or_default().push(number);
    }
    for (Group { kind, constituency, units, voting, title }, numbers) in groups {
        let alone = !title.contains("{number}");
        for numbers in numbers.chunks(if alone { 1 } else { usize::MAX }) {
            let _ = writeln!(text, "[[stations]]\nnumbers = \"{}\"", ranges(numbers));
            let _ = writeln!(
                text,
                "kind = \"{}\"",
                ["ordinary", "remote", "abroad"].get(usize::from(kind)).unwrap_or(&"?")
            );
            if constituency != 0 {
                let _ = writeln!(text, "constituency = {constituency}");
            }
            let _ = writeln!(text, "title = {}", quoted(&title));
            let _ = writeln!(text, "units = {}", units.min(HALL_UNITS_MAX));
            if units > HALL_UNITS_MAX {
                let _ = writeln!(text, "mobile_units = {}", units - HALL_UNITS_MAX);
            }
            if voting != clock.home {
                let (opens, closes) = (time_of_day(voting.opens), time_of_day(voting.closes));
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

/// `1-30, 41`.
fn ranges(numbers: &[u32]) -> String {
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

/// Returns the names by which the main file refers to the forms, and files for the forms that are not built in.
pub(super) fn forms<'a>(forms: impl Iterator<Item = &'a Form>) -> (Vec<String>, Vec<SecondRoundFile>) {
    let (mut names, mut files) = (Vec::new(), Vec::new());
    for form in forms {
        let same = |text: &str| FormFile::parse("", text).is_ok_and(|known| known.form == *form);
        if let Some(shipped) = shipped_forms().iter().find(|shipped| same(shipped.text)) {
            names.push(shipped.code.to_owned());
            continue;
        }
        let name = format!("form-{}.toml", names.len() + 1);
        files.push(SecondRoundFile { name: name.clone(), bytes: form_file(form).into_bytes() });
        names.push(name);
    }
    (names, files)
}

fn form_file(form: &Form) -> String {
    let Form { code, version, lines, relations } = form;
    let mut text = format!("code = {}\nversion = {version}\nsource = \"as in the first round\"\n", quoted(code));
    for line in lines {
        let _ = write!(text, "\n[[line]]\ncode = {}\ntitle = {}\n", quoted(&line.code), title(&line.title));
        if line.discloses == 1 {
            text += "discloses = true\n";
        }
    }
    for relation in relations {
        let (expression, hard) = (quoted(&in_words(relation)), relation.hard == 1);
        let _ = write!(text, "\n[[relation]]\nexpression = {expression}\nhard = {hard}\n");
    }
    text
}
