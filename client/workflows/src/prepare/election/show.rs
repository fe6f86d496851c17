//! Describes an election definition, as text and as JSON.

use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use tamga_author::author::can_be_founded;
use tamga_author::author::ceremony::{CeremonyError, describe_weaknesses};
use tamga_author::document::Problem;
use tamga_author::election::{
    ElectionPlan, Follows, NotOnBallot, PollingHours, Rules, describe_choices, describe_extras,
};
use tamga_ledger::definition::{Definition, LegalChoices, StationLimits, Territory};
use tamga_ledger::forms::in_words;
use tamga_ledger::kinds::{Candidate, Code, Decree, OfficialHour, Sex, Station, StationKind, Title};
use tamga_ledger::succession::LinkKind;
use tamga_platform::calendar::{BISHKEK_OFFSET_MINUTES, iso_utc};
use tamga_verify::report::is_single_office;
use tamga_words::{Language, say};

/// Summary statistics of a definition.
#[derive(Serialize)]
pub(super) struct DefinitionSummary<'a> {
    #[serde(skip)]
    definition: &'a Definition,
    rules_version: u32,
    rehearsal: bool,
    title: Title,
    origin: String,
    constituencies: usize,
    seats: u64,
    candidates: usize,
    women: usize,
    stations: usize,
    stations_ordinary: usize,
    stations_remote: usize,
    stations_abroad: usize,
    units: usize,
    mobile_units: u64,
    forms: usize,
    /// The number of records needed to submit the definition.
    parts: usize,
    /// Whether a candidate needs the votes of more than half of the participating voters to win a seat.
    majority: bool,
    /// A reference to the ledger that this one succeeds.
    #[serde(skip_serializing_if = "Option::is_none")]
    follows: Option<Follows>,
    regions: usize,
    districts: usize,
    units_without_scanner: usize,
    /// The number of keys carried over from that ledger.
    #[serde(skip_serializing_if = "Option::is_none")]
    carried_keys: Option<usize>,
    /// The legal choices, under rules version 4.
    #[serde(skip_serializing_if = "Option::is_none")]
    law: Option<&'a LegalChoices>,
    /// The usual limits (station 0) and each station's own, under rules version 5.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    station_limits: &'a [StationLimits],
    /// The known weaknesses of a real election's rules version, in English.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    weaknesses: Vec<String>,
    /// Warnings about things that are valid but probably unintended.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notices: Vec<Problem>,
    /// Whether the election's day is one on which sources disagree.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    confirm_day: bool,
}

/// The days that different sources give for the first round of the presidential election of 2027.
const DISPUTED_DAYS: [&str; 2] = ["2027-01-24", "2027-01-27"];

/// Returns whether the plan is the first round of a presidential election on one of the [`DISPUTED_DAYS`].
fn has_disputed_day(plan: &ElectionPlan) -> bool {
    let is_disputed = |hours: &PollingHours| {
        let local = iso_utc(hours.opens_ms.saturating_add_signed(hours.offset_minutes * 60_000));
        DISPUTED_DAYS.iter().any(|day| local.starts_with(day))
    };
    plan.definition().needs_majority() && !plan.definition().is_second_round() && plan.voting().iter().any(is_disputed)
}

/// Describes the known weaknesses of a rules version. Returns no lines for a rehearsal.
fn weaknesses(rules_version: u32, is_rehearsal: bool, language: Language) -> Vec<String> {
    if is_rehearsal { Vec::new() } else { describe_weaknesses(rules_version, language) }
}

impl<'a> DefinitionSummary<'a> {
    pub(super) fn new(plan: &'a ElectionPlan) -> Self {
        let election = plan.file();
        let definition = &election.definition;
        let of_kind =
            |kind: Code<StationKind>| definition.stations.iter().filter(|station| station.station_kind == kind).count();
        let candidates = || definition.constituencies.iter().flat_map(|one| &one.candidates);
        let whole = plan.definition();
        let regions = whole.territories().iter().filter(|territory| territory.is_region()).count();
        Self {
            definition: whole,
            rules_version: plan.rules_version(),
            regions,
            districts: whole.territories().len() - regions,
            units_without_scanner: whole.units_without_scanner().len(),
            carried_keys: whole.carried_keys().map(|carried| carried.keys.len()),
            law: whole.has_choices().then(|| whole.choices()),
            station_limits: whole.station_limits(),
            rehearsal: election.rehearsal,
            title: election.title.clone(),
            origin: election.origin_prefix.clone(),
            constituencies: definition.constituencies.len(),
            seats: definition.constituencies.iter().map(|one| u64::from(one.seats)).sum(),
            candidates: candidates().count(),
            women: candidates().filter(|candidate| candidate.sex == Sex::Female).count(),
            stations: definition.stations.len(),
            stations_ordinary: of_kind(StationKind::Ordinary.code()),
            stations_remote: of_kind(StationKind::Remote.code()),
            stations_abroad: of_kind(StationKind::Abroad.code()),
            units: definition.stations.iter().map(|station| station.units.len()).sum(),
            mobile_units: election.mobile_units,
            forms: definition.forms.len(),
            parts: election.parts,
            majority: plan.definition().needs_majority(),
            follows: plan.follows().copied(),
            weaknesses: weaknesses(plan.rules_version(), election.rehearsal, Language::En),
            notices: plan.notices().to_vec(),
            confirm_day: has_disputed_day(plan),
        }
    }

    pub(super) fn text(&self, language: Language) -> String {
        let standing = if self.rehearsal {
            language.say("REHEARSAL, not a real election")
        } else {
            language.say("A REAL ELECTION")
        };
        let Self { title, origin, constituencies, seats, candidates, women, stations, .. } = self;
        let Self { stations_ordinary: ordinary, stations_remote: remote, stations_abroad: abroad, .. } = self;
        let Self { units, mobile_units: mobile, forms, parts, .. } = self;
        // The spares have a line of their own.
        let spares = self.definition.stations().keys().filter(|station| self.definition.is_spare(**station)).count();
        let [stations, ordinary, units] = [stations, ordinary, units].map(|count| count.saturating_sub(spares));
        let ballots = if !self.definition.has_sex() {
            say!(
                language,
                "constituencies: {constituencies}; seats: {seats}; candidates, lists or options: {candidates}",
                constituencies,
                seats,
                candidates
            )
        } else if self.law.is_some() && *seats == 1 {
            say!(language, "one winner; candidates: {candidates} (women: {women})", candidates, women)
        } else {
            say!(
                language,
                "{constituencies} constituencies, {seats} seats, {candidates} candidates ({women} women)",
                constituencies,
                seats,
                candidates,
                women
            )
        };
        let numbers = say!(
            language,
            "  origin {origin}\n  {ballots}\n  {stations} stations: {ordinary} ordinary, {remote} remote, {abroad} \
             abroad; {units} units, {mobile} of them mobile\n  {forms} forms; {parts} definition records",
            origin,
            ballots,
            stations,
            ordinary,
            remote,
            abroad,
            units,
            mobile,
            forms,
            parts
        );
        let standing = [vec![standing.to_owned()], weaknesses(self.rules_version, self.rehearsal, language)];
        let mut standing = standing.concat().join("\n");
        if !can_be_founded(self.rules_version) {
            standing += &format!("\n! {}", CeremonyError::OlderRules(self.rules_version).in_words(language));
        }
        let mut text = format!("{standing}\n{}\n{}\n{}\n{numbers}", title.ky, title.ru, title.en);
        if self.law.is_some() {
            text += &say!(language, "\n  rules version {version}", version = self.rules_version);
        } else if self.majority {
            text += language.say("\n  winning a seat requires the votes of more than half of those who take part");
        }
        if let Some(Follows { kind, election, .. }) = &self.follows {
            let what = match kind {
                LinkKind::Correction => language.say("a correction; the corrected ledger is"),
                LinkKind::SecondRound => language.say("a second round; the first round is"),
                LinkKind::RepeatElection => language.say("a repeat election; the earlier ledger is"),
            };
            let _ = write!(text, "\n  {what} {election}");
        }
        for line in describe_extras(self.definition, language) {
            let _ = write!(text, "\n  {line}");
        }
        for line in describe_choices(self.definition, language) {
            let _ = write!(text, "\n{line}");
        }
        for notice in &self.notices {
            let _ = write!(text, "\n{}: {}", language.say("notice"), language.translate_error(&notice.to_string()));
        }
        if self.confirm_day {
            let reminder = language.say(
                "sources disagree on whether the presidential election is on 24 or 27 January 2027. Confirm the day \
                 with the Central Election Commission",
            );
            let _ = write!(text, "\n{}: {reminder}", language.say("notice"));
        }
        text
    }
}

/// All details of a definition for display, except the list of stations, which may have thousands of items.
#[derive(Serialize)]
pub(super) struct DefinitionDetails<'a> {
    #[serde(flatten)]
    summary: DefinitionSummary<'a>,
    decree: &'a Decree,
    embargo_ms: u64,
    official_hours: &'a [OfficialHour],
    rules: Rules,
    same_sex_max: u32,
    /// Each pair of opening and closing times (milliseconds since the Unix epoch), with its number of stations.
    voting: Vec<((u64, u64), usize)>,
    /// The voting hours, with the stations' time zones.
    hours: &'a [PollingHours],
    constituency_list: &'a [tamga_ledger::kinds::Constituency],
    not_on_ballot: &'a [NotOnBallot],
    form_list: Vec<FormView<'a>>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    territory_list: &'a [Territory],
}

#[derive(Serialize)]
struct FormView<'a> {
    code: &'a str,
    version: u32,
    source: &'a str,
    lines: usize,
    /// The form's control relations, as (code, hard or soft, formula that the ledger will check).
    relations: Vec<(&'a str, &'static str, String)>,
}

impl<'a> DefinitionDetails<'a> {
    pub(super) fn new(plan: &'a ElectionPlan) -> Self {
        let election = plan.file();
        let forms = election.forms.iter().map(|file| FormView {
            code: &file.form.code,
            version: file.form.version,
            source: &file.source,
            lines: file.form.lines.len(),
            relations: file
                .relations
                .iter()
                .zip(&file.form.relations)
                .map(|(named, relation)| {
                    (named.code.as_str(), if named.hard { "hard" } else { "soft" }, in_words(relation))
                })
                .collect(),
        });
        Self {
            summary: DefinitionSummary::new(plan),
            decree: &election.decree,
            embargo_ms: election.embargo_ms,
            official_hours: &election.official_hours,
            rules: election.rules,
            same_sex_max: election.definition.seat_rule.same_sex_max,
            voting: count_by_hours(&election.definition.stations),
            hours: plan.voting(),
            constituency_list: &election.definition.constituencies,
            not_on_ballot: &election.not_on_ballot,
            form_list: forms.collect(),
            territory_list: plan.definition().territories(),
        }
    }

    pub(super) fn text(&self, language: Language) -> String {
        let mut text = self.summary.text(language);
        let hours = self.official_hours.iter().map(|hour| hour.label.as_str()).collect::<Vec<_>>().join(", ");
        let number = &self.decree.number;
        let date = &self.decree.date;
        let embargo = format!(
            "{} ({})",
            format_local_time(self.embargo_ms, BISHKEK_OFFSET_MINUTES),
            language.say("Bishkek time")
        );
        let members = self.rules.member_quorum;
        let cell = self.rules.cell_papers_min;
        let _ = write!(text, "\n\n");
        let _ = write!(text, "{}", say!(language, "Act {number}, {date}", number, date));
        let _ = writeln!(text, "\n  SHA-256 {}", self.decree.sha256);
        let _ = writeln!(
            text,
            "{}",
            say!(
                language,
                "Embargo until {embargo}; turnout at {hours}\nMember quorum {members}; minimum ballots per cell {cell}",
                embargo,
                hours,
                members,
                cell
            )
        );
        if self.same_sex_max > 0 {
            let most = self.same_sex_max;
            let _ = writeln!(text, "{}", say!(language, "A constituency elects at most {most} of the same sex", most));
        }
        for PollingHours { opens_ms, closes_ms, offset_minutes: ahead, stations } in self.hours {
            let opens = format_local_time(*opens_ms, BISHKEK_OFFSET_MINUTES);
            let closes = format_local_time(*closes_ms, BISHKEK_OFFSET_MINUTES);
            let line = if *ahead == BISHKEK_OFFSET_MINUTES {
                say!(
                    language,
                    "Voting {opens} to {closes} (Bishkek time): {stations} stations",
                    opens,
                    closes,
                    stations
                )
            } else {
                let sign = if *ahead < 0 { '-' } else { '+' };
                let offset = format!("{sign}{:02}:{:02}", ahead.abs() / 60, ahead.abs() % 60);
                say!(
                    language,
                    "Voting {there_opens} to {there_closes} local time (UTC{offset}), which is {opens} to {closes} \
                     in Bishkek: {stations} stations",
                    there_opens = format_local_time(*opens_ms, *ahead),
                    there_closes = format_local_time(*closes_ms, *ahead),
                    offset,
                    opens,
                    closes,
                    stations
                )
            };
            let _ = writeln!(text, "{line}");
        }
        for one in self.constituency_list {
            let Title { ky, ru, en } = &one.title;
            let title = join_translations([language.select(ky, ru, en), ky, ru, en]);
            let _ = match is_single_office(self.summary.definition) {
                true => writeln!(text, "\n{title}"),
                false => writeln!(text, "\n{title} ({}: {})", language.say("seats"), one.seats),
            };
            for candidate in &one.candidates {
                let definition = self.summary.definition;
                let sex = match candidate.sex.known() {
                    _ if !definition.has_sex() => "",
                    Some(Sex::Female) => language.say("f"),
                    _ => language.say("m"),
                };
                let number = definition.ballot_number(one.number, candidate.position);
                let _ = writeln!(text, "  {number:>3} {sex}  {}", candidate_name(candidate, language));
            }
            for other in self.not_on_ballot.iter().filter(|other| other.constituency == one.number) {
                let _ = writeln!(text, "    –    {} ({})", other.name_ru, other.status);
            }
        }
        text += &list_territories(self.summary.definition, language);
        for FormView { code, version, source, lines, relations } in &self.form_list {
            let _ = writeln!(
                text,
                "\n{}",
                say!(language, "Form {code} version {version}: {lines} lines. {source}", code, version, lines, source)
            );
            for (code, weight, relation) in relations {
                let weight = if *weight == "hard" { language.say("hard") } else { language.say("soft") };
                let _ = writeln!(text, "  {code:<4} {weight}  {relation}");
            }
        }
        text
    }
}

/// Lists the regions, each followed by its districts. Each line shows how many stations the territory has.
fn list_territories(definition: &Definition, language: Language) -> String {
    let line = |territory: &Territory, indent: &str| {
        let Title { ky, ru, en } = &territory.title;
        let title = join_translations([language.select(ky, ru, en), ky, ru, en]);
        let stations = definition.stations_in(territory.number).len();
        format!(
            "{indent}{:>3}  {}\n",
            territory.number,
            say!(language, "{title} (stations: {stations})", title, stations)
        )
    };
    let mut text = String::new();
    for region in definition.territories().iter().filter(|territory| territory.is_region()) {
        text += &line(region, "\n  ");
        text.extend(definition.districts_of(region.number).map(|district| line(district, "      ")));
    }
    text
}

fn candidate_name(candidate: &Candidate, language: Language) -> String {
    let Candidate { name_ky: ky, name_ru: ru, .. } = candidate;
    join_translations([language.select(ky, ru, ru), ky, ru, ru])
}

/// Joins the distinct translations of a name, starting with the reader's language. Showing all of them helps the user
/// to catch a mistranslation before the genesis record is signed.
fn join_translations(names: [&str; 4]) -> String {
    let is_new = |index: usize| !names[..index].contains(&names[index]);
    let distinct = (0..names.len()).filter(|index| is_new(*index)).map(|index| names[index]);
    distinct.collect::<Vec<_>>().join(" / ")
}

/// Groups the stations by opening and closing time, and counts each group. The groups are sorted by time, which makes a
/// wrong time zone easy to spot.
fn count_by_hours(stations: &[Station]) -> Vec<((u64, u64), usize)> {
    let mut hours: BTreeMap<(u64, u64), usize> = BTreeMap::new();
    stations.iter().for_each(|station| *hours.entry((station.opens_ms, station.closes_ms)).or_default() += 1);
    hours.into_iter().collect()
}

/// Formats a time like `2026-05-17 08:00`, in a zone that is `ahead` minutes ahead of UTC.
fn format_local_time(ms: u64, ahead: i64) -> String {
    let text = iso_utc(ms.saturating_add_signed(ahead * 60_000));
    text.get(..16).map_or(text.clone(), |text| text.replace('T', " "))
}
