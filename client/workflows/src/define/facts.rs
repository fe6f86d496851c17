//! The facts about an election that no table states: which are still missing, and how their answers are read.

use super::ElectionSettings;
use super::law::ShippedLaw;
use super::open::{OpenQuestion, OpenQuestions};
use super::parameters::is_parameter;
use crate::WorkflowError;
use crate::table::Mapping;
use tamga_author::election::import::{RowFault, normalise_time};
use tamga_author::election::parse_utc_offset;

/// The answer that the law has no such rule.
pub(super) const NONE: &str = "none";
/// The zone of a rehearsal for which nobody has named one.
const REHEARSAL_ZONE: &str = "+06:00";

/// A fact that the user has to state.
#[derive(Debug, Clone, thiserror::Error, tamga_message::ToMessage)]
#[error_code("define")]
pub(super) enum Fact {
    #[error("the winner needs more than half of what?")]
    MajorityBase,
    #[error("how many candidates go to a second round? With 0, the election fails instead")]
    Advancing,
    #[error("how many seats in each constituency are reserved for women?")]
    Women,
    #[error("if too few women stand, are their seats open to men, or do they stay vacant?")]
    Unfilled,
    #[error("what share of the votes does the proposal need?")]
    Majority,
    #[error("what share of the electorate must vote?")]
    Turnout,
    #[error("which ballots count towards the minimum turnout, if there is one?")]
    TurnoutBase,
    #[error("by which method do the lists share the seats?")]
    Method,
    #[error("what share of the votes does a list need in the constituency?")]
    Threshold,
    #[error("what share of the votes does a list need in the whole country?")]
    NationalThreshold,
    #[error("what share of the votes does a list need in every region?")]
    RegionalThreshold,
    #[error("if the law sets that share, what is it a share of?")]
    ShareBase,
    #[error("what is the most seats that one list can win in a constituency?")]
    Cap,
    #[error("how many seats does each constituency have?")]
    Seats,
    #[error("what is the most winners of one sex in a constituency?")]
    SameSexMax,
    #[error("does the election fail if “against all” has more votes than the leading candidate?")]
    AgainstAll,
    #[error(
        "what is the most ballots that a station can have? Answer “electorate” only if no voter can be added on the \
         day. A larger electorate always raises a station's ceiling"
    )]
    Ceiling,
    #[error("row {row} has {ballots} ballots, but a ceiling of {ceiling}. Correct the row, or raise the ceiling")]
    RefutedCeiling { row: u64, ballots: u64, ceiling: u64 },
    #[error(
        "row {row} has no electorate, so nothing limits its ballots. What is the most that a station can have? The \
         table's largest has {largest}"
    )]
    NoVoterList { row: u64, largest: u64 },
    #[error("what is the most remote ballots that a constituency can have, from voters who voted elsewhere?")]
    RemoteCeiling,
    #[error("what is the election's time zone? Give stations in other zones a column with the role time-zone")]
    Zone,
    #[error("when do the stations open and close?")]
    Hours,
    #[error("does the law publish a ballot scanner's count at once, or only after the hand count?")]
    ScannerCounts,
    #[error(
        "the law breaks a tie by the order of registration, which the table of candidates lacks. Add that column, or \
         leave a tie to a lot"
    )]
    Ties,
    #[error(
        "the law's majority is of the voters who took part, but no single column states them. Name that column, or \
         count all ballots instead"
    )]
    LawBase,
    #[error(
        "the counting rule needs the invalid ballots, which the table lacks. Name their column, derive it as in \
         \"Took part - Valid\", or choose a base without them"
    )]
    NeedsInvalid,
    #[error("the table seems to have a column for each station. Which row has the stations' numbers or names?")]
    StationsRow,
    #[error("“{name}” never shares a station with {others}. If they are one candidate, which name is the usual one?")]
    Spelling { name: String, others: String },
    #[error("“{answer}” is not a valid answer to {key}")]
    InvalidAnswer { key: String, answer: String },
    #[error("this election has no setting {key}")]
    UnknownKey { key: String },
}

/// The answers for which [`ElectionSettings`] has no value of its own.
#[derive(Debug, Default)]
pub(super) struct Choices {
    /// Whether the user has said that each station's electorate bounds its ballots.
    pub(super) has_electorate_ceiling: bool,
    pub(super) has_no_remote_voting: bool,
    pub(super) has_no_limit_by_sex: bool,
    pub(super) accepts_lot: bool,
    pub(super) accepts_all_ballots: bool,
    pub(super) against_all: Option<String>,
}

/// The facts that the tables show, as far as they could be read.
#[derive(Debug, Default)]
pub(super) struct TableFacts {
    /// Whether every column's role is certain.
    pub(super) is_read: bool,
    pub(super) has_results: bool,
    pub(super) has_own_ceilings: bool,
    pub(super) has_seats: bool,
    pub(super) has_reserved_seats: bool,
    pub(super) has_several_seats: bool,
    pub(super) has_against_all: bool,
    /// Whether "against all" has as many votes as the leader somewhere.
    pub(super) may_fail: bool,
}

/// Returns the settings with the mapping's answers added. A setting overrides an answer.
pub(super) fn apply_answers(
    given: &ElectionSettings,
    mapping: &Mapping,
) -> Result<(ElectionSettings, Choices), WorkflowError> {
    let mut settings = given.clone();
    let mut choices = Choices::default();
    settings.parameters.iter_mut().for_each(|(name, _)| *name = name.replace('_', "-"));
    for (key, answer) in &mapping.election {
        let key = key.replace('_', "-");
        let invalid = || WorkflowError::from_other(Fact::InvalidAnswer { key: key.clone(), answer: answer.clone() });
        let number = || answer.parse::<u32>().map_err(|_| invalid());
        match (key.as_str(), answer.as_str()) {
            ("ceiling", "electorate") => choices.has_electorate_ceiling = true,
            ("ceiling", "0") => return Err(invalid()),
            ("ceiling", _) => settings.ceiling = given.ceiling.or(Some(number()?)),
            ("remote-ceiling", NONE | "0") => choices.has_no_remote_voting = true,
            ("remote-ceiling", _) => settings.remote_ceiling = given.remote_ceiling.or(Some(number()?)),
            ("same-sex-max", NONE | "0") => choices.has_no_limit_by_sex = true,
            ("same-sex-max", _) if given.same_sex_max == 0 => settings.same_sex_max = number()?,
            ("seats", _) if given.seats.is_empty() => settings.seats = parse_seats(answer).ok_or_else(invalid)?,
            ("utc-offset", _) if given.utc_offset.is_empty() => settings.utc_offset.clone_from(answer),
            ("same-sex-max" | "seats" | "utc-offset", _) => {}
            ("hours", _) => settings.hours = given.hours.or(Some(parse_hours(answer).ok_or_else(invalid)?)),
            ("ties", "lot") => choices.accepts_lot = true,
            ("law-base", "all-ballots") => choices.accepts_all_ballots = true,
            ("against-all", "ignored" | "fails-if-ahead") => choices.against_all = Some(answer.clone()),
            ("ties" | "law-base" | "against-all", _) => return Err(invalid()),
            _ if settings.parameters.iter().any(|(name, _)| *name == key) => {}
            _ if is_parameter(&settings.rule, &key) => settings.parameters.push((key, answer.clone())),
            _ => return Err(WorkflowError::from_other(Fact::UnknownKey { key })),
        }
    }
    if !settings.utc_offset.is_empty() && parse_utc_offset(&settings.utc_offset).is_none() {
        return Err(WorkflowError::from_other(RowFault::Offset { text: settings.utc_offset }));
    }
    Ok((settings, choices))
}

/// Parses `3` or `North=7,South=6`.
fn parse_seats(text: &str) -> Option<Vec<(String, u32)>> {
    let parse = |part: &str| {
        let (name, seats) = part.rsplit_once('=').unwrap_or(("", part));
        Some((name.trim().to_owned(), seats.trim().parse().ok()?))
    };
    text.split(',').map(parse).collect()
}

/// Parses a time of day into minutes after midnight.
pub(super) fn parse_minutes(text: &str) -> Option<usize> {
    let time = normalise_time(text.trim())?;
    let (hours, minutes) = time.split_once(':')?;
    Some(hours.parse::<usize>().ok()? * 60 + minutes.parse::<usize>().ok()?)
}

fn parse_hours(text: &str) -> Option<(usize, usize)> {
    let (opens, closes) = text.split_once(['-', '–'])?;
    parse_minutes(opens).zip(parse_minutes(closes))
}

/// Returns the zone in which to write the files. Only a rehearsal is ever written without a stated one.
pub(super) fn choose_zone(settings: &ElectionSettings) -> &str {
    if settings.utc_offset.is_empty() { REHEARSAL_ZONE } else { &settings.utc_offset }
}

/// Asks for the missing facts, other than the counting rule's parameters.
pub(super) fn ask_facts(
    settings: &ElectionSettings,
    choices: &Choices,
    law: Option<&ShippedLaw>,
    table: &TableFacts,
    mapping: &Mapping,
    open: &mut OpenQuestions,
) {
    let is_real = settings.real.is_some();
    let lacks_law = is_real && law.is_none();
    let rule = settings.rule.as_str();
    let lacks_seats = settings.seats.is_empty() && settings.default_seats.is_none() && !table.has_seats;
    let needs_seats = matches!(rule, "closed-lists" | "reserved-seats") || (is_real && rule == "plurality");
    let lacks_ceiling = settings.ceiling.is_none() && !choices.has_electorate_ceiling && !table.has_own_ceilings;
    let admits_visitors = law.is_some_and(ShippedLaw::counts_visitors_at_station) && !table.has_results;
    let lacks_remote = settings.remote_ceiling.is_none() && !choices.has_no_remote_voting;
    let may_limit_sex = rule == "plurality" && (table.has_several_seats || lacks_seats || !table.is_read);
    let lacks_limit = settings.same_sex_max == 0 && !choices.has_no_limit_by_sex;
    let may_fail = law.is_none() && (table.may_fail || (table.has_against_all && (is_real || !table.is_read)));
    let elects = !matches!(rule, "totals-only" | "referendum");
    let facts = [
        (lacks_seats && needs_seats, "seats", "N | NAME=N,NAME=N", Fact::Seats),
        (lacks_law && may_limit_sex && lacks_limit, "same-sex-max", "N | none", Fact::SameSexMax),
        (
            may_fail && elects && choices.against_all.is_none(),
            "against-all",
            "fails-if-ahead | ignored",
            Fact::AgainstAll,
        ),
        (lacks_ceiling && (is_real || admits_visitors || !table.is_read), "ceiling", "N | electorate", Fact::Ceiling),
        (
            lacks_remote && law.map_or(is_real, ShippedLaw::has_remote_ballots),
            "remote-ceiling",
            "N | none",
            Fact::RemoteCeiling,
        ),
        (is_real && settings.utc_offset.is_empty(), "utc-offset", "+HH:MM | -HH:MM", Fact::Zone),
        (is_real && settings.hours.is_none(), "hours", "HH:MM-HH:MM", Fact::Hours),
        (
            is_real && mapping.scanner_counts.is_none(),
            "scanner_counts",
            "at-once | after-hand-count",
            Fact::ScannerCounts,
        ),
    ];
    for (_, key, answers, fact) in facts.into_iter().filter(|(is_missing, ..)| *is_missing) {
        open.add(OpenQuestion::new(fact, key, answers));
    }
}
