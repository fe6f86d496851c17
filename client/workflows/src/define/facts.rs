//! The facts about an election that no table states.

use super::ElectionSettings;
use tamga_import::election::normalise_time;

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
    #[error(
        "is this rule the whole law on who gets a seat? Answer “no” if the law has anything else, such as lists that \
         are exempt from a threshold. The ledger then shows the totals, and no seats"
    )]
    WholeLaw,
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
    /// Whether the counting rule is the whole law, if the user has said.
    pub(super) is_whole_law: Option<bool>,
    /// Whether a rehearsal's options state every parameter of the rule, which is then taken for the whole law.
    pub(super) assumes_whole_law: bool,
}

/// Returns whether laws commonly have more to say about seats than this rule can express.
pub(super) fn may_lack_provisions(rule: &str) -> bool {
    matches!(rule, "closed-lists" | "reserved-seats")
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

/// Parses a time of day into minutes after midnight.
pub(super) fn parse_minutes(text: &str) -> Option<usize> {
    let time = normalise_time(text.trim())?;
    let (hours, minutes) = time.split_once(':')?;
    Some(hours.parse::<usize>().ok()? * 60 + minutes.parse::<usize>().ok()?)
}

/// Returns the zone in which to write the files. Only a rehearsal is ever written without a stated one.
pub(super) fn choose_zone(settings: &ElectionSettings) -> &str {
    if settings.utc_offset.is_empty() { REHEARSAL_ZONE } else { &settings.utc_offset }
}
