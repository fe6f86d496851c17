//! Parses a definition's lists of constituencies, candidates and stations, which may be in separate files.

use super::extras::Extras;
use super::form::TITLE_BYTES_MAX;
use super::hours::{Hours, PollingHours};
use super::limits::StatedLimits;
use super::numbers::numbers;
use super::result_settings::ResultSettings;
use crate::document::{FileLocation, Section};
use std::ops::Range;
use tamga_ledger::definition::{CANDIDATES_MAX, CONSTITUENCIES_MAX};
use tamga_ledger::kinds::{Candidate, Code, Constituency, Station};

/// The maximum number of stations in an election.
pub const STATIONS_MAX: usize = 50_000;
/// The longest title of a group of stations. It is checked first, because every station gets a copy.
const GROUP_TITLE_BYTES_MAX: usize = 4_096;
/// The highest station number.
const STATION_NUMBER_MAX: u64 = 999_999;
/// The maximum number of polling rooms in a station. The same limit applies to its mobile boxes.
const UNITS_MAX: u64 = 16;
/// The maximum length of a name, in bytes.
const NAME_BYTES_MAX: usize = 400;
/// The most seats that a counting rule can share out in one constituency.
const RULE_SEATS_MAX: u64 = 10_000;

/// A parsed value with its source location.
#[derive(Debug, Clone)]
pub(super) struct WithLocation<T> {
    pub(super) value: T,
    pub(super) at: FileLocation,
}

/// A nominated candidate who is not on the ballot.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct NotOnBallot {
    /// The constituency's number.
    pub constituency: u32,
    /// The candidate's name in Russian.
    pub name_ru: String,
    /// Why the candidate is not on the ballot: `withdrawn`, `refused` or `struck-out`.
    pub status: &'static str,
}

/// The constituencies, stations and territories collected from all of the definition's files.
#[derive(Debug, Default)]
pub(super) struct Lists {
    pub(super) constituencies: Vec<WithLocation<Constituency>>,
    pub(super) stations: Vec<WithLocation<Station>>,
    /// The total number of units that are mobile boxes.
    pub(super) mobile: u64,
    /// Each distinct pair of opening and closing times, with its time zone.
    pub(super) voting: Vec<PollingHours>,
    pub(super) not_on_ballot: Vec<NotOnBallot>,
    /// Whether a constituency could not be read. Checks that need the full list are then skipped, because the cause is
    /// already reported.
    pub(super) lacks_constituencies: bool,
    /// Whether any station failed to parse, or has a constituency that failed to parse.
    pub(super) lacks_stations: bool,
    pub(super) extras: Extras,
    pub(super) result_settings: ResultSettings,
    /// The limits that each `[[stations]]` group states, with its station numbers.
    pub(super) limits: Vec<(StatedLimits, Vec<u32>)>,
}

impl Lists {
    /// Adds a file's constituencies, stations and territories.
    pub(super) fn read(&mut self, file: &Section<'_, '_>, hours: &Hours) {
        self.extras.read_territories(file);
        for section in file.sections("constituency") {
            let before = self.constituencies.len();
            self.read_constituency(&section);
            self.lacks_constituencies |= self.constituencies.len() == before;
            section.finish();
        }
        for section in file.sections("stations") {
            let before = self.stations.len();
            if before > STATIONS_MAX {
                break;
            }
            self.read_station_group(&section, hours);
            self.lacks_stations |= self.stations.len() == before || self.stations.len() > STATIONS_MAX;
            if self.stations.len() > STATIONS_MAX {
                section.problem(&section.span(), format!("an election can have at most {STATIONS_MAX} stations"));
            }
            section.finish();
        }
    }

    fn read_constituency(&mut self, section: &Section<'_, '_>) {
        let number = section.number_due("number", 1..=CONSTITUENCIES_MAX as u64);
        let title = section.title_due("title", TITLE_BYTES_MAX);
        if let Some(title) = &title {
            check_letters(section, &section.span(), &[&title.ky, &title.ru, &title.en]);
        }
        let number = number.map(|number| number.value as u32);
        let has_rule = self.result_settings.read_constituency(section, number.unwrap_or(0));
        let seats = section.number_due("seats", 1..=if has_rule { RULE_SEATS_MAX } else { CANDIDATES_MAX as u64 });
        let mut candidates: Vec<Candidate> = Vec::new();
        for one in section.sections("candidate") {
            self.read_candidate(&one, number.unwrap_or(0), &mut candidates);
            one.finish();
        }
        if candidates.len() > CANDIDATES_MAX || candidates.is_empty() {
            let what = format!("{} candidates on the ballot; there must be 1 to {CANDIDATES_MAX}", candidates.len());
            section.problem(&section.span(), what);
        } else if let Some(seats) = seats.as_ref().filter(|seats| !has_rule && seats.value > candidates.len() as u64) {
            section.problem(&seats.span, format!("{} seats for {} candidates", seats.value, candidates.len()));
        }
        if let (Some(number), Some(title), Some(seats)) = (number, title, seats) {
            let value = Constituency { number, title, seats: seats.value as u32, candidates };
            self.constituencies.push(WithLocation { value, at: section.at(&section.span()) });
        }
    }

    fn read_candidate(&mut self, section: &Section<'_, '_>, constituency: u32, candidates: &mut Vec<Candidate>) {
        let sex =
            self.result_settings.has_sex().then(|| section.word_due("sex", &[("man", 0_u8), ("woman", 1)])).flatten();
        let statuses = [
            ("registered", None),
            ("withdrawn", Some("withdrawn")),
            ("refused", Some("refused")),
            ("struck-out", Some("struck-out")),
        ];
        let stated = section.word("status", &statuses);
        // With an unknown status, only the position shows whether the candidate is meant to be on the ballot.
        let is_off_ballot = stated.is_none() && section.has("status") && !section.has("position");
        let status = stated.and_then(|status| status.value);
        self.extras.read_registration(section, constituency, status.is_none() && !is_off_ballot);
        let name = section.section_due("name").and_then(|name| {
            let text = |key| {
                let text = name.text_due(key)?;
                if text.value.len() > NAME_BYTES_MAX {
                    name.problem(&text.span, format!("longer than {NAME_BYTES_MAX} bytes"));
                }
                check_letters(&name, &text.span, &[&text.value]);
                // Trim the name and collapse repeated spaces.
                Some(text.value.split_whitespace().collect::<Vec<_>>().join(" "))
            };
            let ky = text("ky");
            let ru = text("ru");
            name.finish();
            Some((ky?, ru?))
        });
        if let Some(status) = status {
            if let Some(position) = section.number("position", 0..=u64::MAX) {
                let what = "only registered candidates have a position; a withdrawal after the ballots are printed is \
                            recorded as a legal act";
                section.problem(&position.span, what);
            }
            let name_ru = name.map_or_else(String::new, |(_, ru)| ru);
            self.not_on_ballot.push(NotOnBallot { constituency, name_ru, status });
            return;
        }
        if is_off_ballot {
            return;
        }
        let due = candidates.len() as u64 + 1;
        let position = section.number_due("position", 1..=CANDIDATES_MAX as u64);
        if let Some(position) = position.filter(|position| position.value != due) {
            let what = format!(
                "found position {} where {due} was expected: list the candidates in ballot order",
                position.value
            );
            section.problem(&position.span, what);
        }
        self.result_settings.read_ballot_number(section, constituency, due as u32);
        // An invalid candidate keeps their position, so that the next one is not reported as out of order.
        let (name_ky, name_ru) = name.unwrap_or_default();
        let sex = sex.map_or(0, |sex| sex.value);
        candidates.push(Candidate { position: due as u32, name_ky, name_ru, sex: Code::from_number(sex) });
    }

    /// Reads a group of stations that differ only in number and constituency.
    fn read_station_group(&mut self, section: &Section<'_, '_>, hours: &Hours) {
        let kind = section.word_due("kind", &[("ordinary", 0_u8), ("remote", 1), ("abroad", 2)]);
        let title = section.text_due("title");
        let units = section.number("units", 1..=UNITS_MAX).map_or(1, |units| units.value);
        let mobile = section.number("mobile_units", 0..=UNITS_MAX).map_or(0, |units| units.value);
        let here = self.station_numbers(section);
        self.extras.read_group(section, &here, units as u32, mobile as u32);
        self.result_settings.read_labels(section, &here);
        self.limits.push((StatedLimits::read(section), here.clone()));
        let constituencies = constituencies_of(section, kind.as_ref().map(|kind| kind.value));
        self.lacks_stations |= constituencies.is_empty() && kind.as_ref().is_some_and(|kind| kind.value == 0);
        let voting = hours.for_group(section);
        let Some(title) = title else { return };
        if here.len() > 1 && title.value.len() > GROUP_TITLE_BYTES_MAX {
            let bytes_max = GROUP_TITLE_BYTES_MAX;
            return section.problem(&title.span, format!("longer than {bytes_max} bytes"));
        }
        check_letters(section, &title.span, &[&title.value]);
        if here.len() > 1 && !title.value.contains("{number}") {
            section.problem(
                &title.span,
                "stations in a group need {number} in their title; otherwise they all get the same name",
            );
        }
        let (Some(kind), Some(voting)) = (kind, voting) else { return };
        let PollingHours { opens_ms, closes_ms, .. } = voting;
        if let Some(same) = self.voting.iter_mut().find(|other| PollingHours { stations: 0, ..**other } == voting) {
            same.stations += here.len();
        } else if !here.is_empty() {
            self.voting.push(PollingHours { stations: here.len(), ..voting });
        }
        self.mobile += mobile * here.len() as u64;
        let at = section.at(&section.span());
        for (place, number) in here.into_iter().enumerate() {
            let turn = place.checked_rem(constituencies.len()).unwrap_or(0);
            let value = Station {
                number,
                station_kind: Code::from_number(kind.value),
                constituency: constituencies.get(turn).copied().unwrap_or(0),
                title: title.value.replace("{number}", &number.to_string()),
                opens_ms,
                closes_ms,
                units: (1..=(units + mobile) as u32).collect(),
            };
            self.stations.push(WithLocation { value, at: at.clone() });
        }
    }

    fn station_numbers(&self, section: &Section<'_, '_>) -> Vec<u32> {
        if section.has("number") == section.has("numbers") {
            section.problem(&section.span(), "give number = 5 for one station or numbers = \"1-30\" for many");
        }
        let one = section.number("number", 1..=STATION_NUMBER_MAX).map(|number| vec![number.value as u32]);
        let remaining = STATIONS_MAX.saturating_sub(self.stations.len());
        let many = section.text("numbers").and_then(|text| {
            let read = numbers(&text.value, STATION_NUMBER_MAX as u32, remaining + 1);
            read.map_err(|what| section.problem(&text.span, what)).ok()
        });
        one.or(many).unwrap_or_default()
    }
}

/// Returns whether some letters of a name appear to have been replaced by `?`. This happens when a file is saved as
/// Windows-1251, which lacks the letters specific to Kyrgyz.
pub fn has_lost_letters(name: &str) -> bool {
    let letters: Vec<char> = name.chars().collect();
    name.contains('\u{fffd}')
        || letters.windows(2).any(|pair| matches!(pair, ['?', other] | [other, '?'] if other.is_alphabetic()))
}

pub(super) fn check_letters(section: &Section<'_, '_>, span: &Range<usize>, texts: &[&str]) {
    for text in texts.iter().filter(|text| has_lost_letters(text)) {
        let what = format!(
            "{text:?} has a question mark between letters: the table that it came from was saved without ң, ө, ү"
        );
        section.problem(span, what);
    }
}

/// Returns the constituencies to assign round-robin to the stations of a `[[stations]]` group, or an empty list if
/// those stations have no constituency.
fn constituencies_of(section: &Section<'_, '_>, kind: Option<u8>) -> Vec<u32> {
    let one = section.number("constituency", 1..=CONSTITUENCIES_MAX as u64);
    let many = section.text("constituencies");
    let span = one.as_ref().map(|one| one.span.clone()).or_else(|| many.as_ref().map(|many| many.span.clone()));
    match (kind, &span) {
        (Some(0), None) if !section.has("constituency") && !section.has("constituencies") => {
            section.problem(
                &section.span(),
                "ordinary stations need constituency = 5, or constituencies = \"1-30\" to assign them in rotation",
            );
        }
        (Some(1 | 2), Some(span)) => {
            section.problem(span, "remote stations and stations abroad have no constituency of their own");
            return Vec::new();
        }
        _ => {}
    }
    if one.is_some() && many.is_some() {
        section.problem(&section.span(), "give either constituency or constituencies");
    }
    let one = one.map(|one| vec![one.value as u32]);
    let many = many.and_then(|text| {
        let read = numbers(&text.value, CONSTITUENCIES_MAX as u32, CONSTITUENCIES_MAX + 1);
        read.map_err(|what| section.problem(&text.span, what)).ok()
    });
    one.or(many).unwrap_or_default()
}
