//! The notices and problems that a step reports besides its result.

use serde::{Serialize, Serializer};
use tamga_message::Message;
use tamga_tables::read::{Defect, NotWhole};
use tamga_words::{Language, error_code};

/// The most problems that are put into words. JSON has all of them.
const PROBLEMS_SHOWN_MAX: usize = 50;

/// Something that the user should check, although the step has gone ahead.
#[derive(Debug, Clone, thiserror::Error, tamga_message::ToMessage)]
#[error_code("workflow_notice")]
pub enum Notice {
    #[error("the column “{heading}” has notes such as “annulled” or “draft”, which were not applied")]
    StatusColumn { heading: String },
    #[error("in most rows, the votes do not add up to the column “{heading}”: check that no column was misread")]
    SumsDisagree { heading: String },
    #[error("the totals in rows {rows} differ from the sums of the stations: check that no station is missing")]
    WrongTotals { rows: String },
    #[error("these candidates have no column, and were left off the ballot: {names}")]
    CandidatesWithoutColumn { names: String },
    #[error("these columns are not in the table of candidates, and are named after their headings: {headings}")]
    ColumnsWithoutCandidate { headings: String },
    #[error("each constituency has one seat, because no number was given with --seats")]
    OneSeat,
    #[error(
        "stations with fewer than {minimum} ballots: {count}. Their counts will be withheld, and missing from the \
         totals. If the law publishes every station, use --publish-small-stations"
    )]
    SmallStations { minimum: u64, count: usize },
    #[error("the table has no electorate, so the protocols state the one in the election's definition")]
    ElectorateFromDefinition,
    #[error("rows {rows} have only zeros, and count as stations where nobody voted")]
    Zeros { rows: String },
    #[error(
        "rows {rows} have only zeros, so the result below takes them for stations that have not reported. If nobody \
         voted there, publish them with --confirm-zeros"
    )]
    UnreportedZeros { rows: String },
    #[error("row {row}: the total of “{heading}” is {stated}, but its stations add up to {sum}")]
    TotalDiffers { row: u64, heading: String, stated: u64, sum: u64 },
    #[error("no sum in the table confirms which columns hold votes: check that each of them is a candidate")]
    UncheckedVotes,
    #[error(
        "rows that repeat a station's number with other figures, and cannot be used: {count}. If the numbers restart \
         in each district, name its column with --district-column"
    )]
    RepeatedNumbers { count: usize },
    #[error("rows whose ballots contradict their own totals or electorate ({count}): {rows}")]
    Contradictions { count: usize, rows: String },
    #[error("the column “{heading}” has more than {max} territories, so the results will not be added up by it")]
    TooManyTerritories { heading: String, max: usize },
    #[error("the table puts these rows in doubt, so they are not in the totals below: {rows}")]
    RowsInDoubt { rows: String },
    #[error(
        "the column “{heading}” marks these rows as unfinished, so their votes were left out: {rows}. To use them \
         anyway, add --ignore-column \"{heading}\""
    )]
    UnfinishedRows { heading: String, rows: String },
    #[error("a winner needs over half of the valid ballots. If invalid ones count, add --parameter base=all-ballots")]
    AssumedMajorityBase,
    #[error(
        "the proposal needs over half of the valid ballots. If the law asks for more, add --parameter \
         majority-base=electorate, majority-base=all-ballots or majority=2/3"
    )]
    AssumedReferendumMajority,
    #[error("any turnout is enough. If the law sets a minimum, add it as in --parameter turnout=30%")]
    AssumedNoTurnout,
    #[error(
        "lists need no minimum share. If the law sets one, add it as in --parameter threshold=5%, \
         national-threshold=5% or regional-threshold=0.7%"
    )]
    AssumedNoThreshold,
    #[error("one list can win any number of seats. If the law limits them, add the limit as in --parameter cap=65")]
    AssumedNoCap,
    #[error("the rule is the whole law on seats. If the law has anything else, add --answer whole-law=no")]
    AssumedWholeLaw,
    #[error("no law was named with --law, so all the legal choices below are assumptions: check each of them")]
    AssumedLaw,
    #[error(
        "the law counts the voters who took part, but no single line states them, so all ballots are counted instead"
    )]
    BallotsAsBase,
    #[error("the table of candidates has no order of registration, so a tie is left to a lot, unlike in the law")]
    TiesByLot,
    #[error("if these are stations that were added, file them with --add-stations \"{names}\"")]
    AddedStations { names: String },
    #[error("the export was not recorded, so readers do not see which of its rows are unfiled. The cause: {0}")]
    ExportNotRecorded(Message),
}

/// An error in a row or a scan.
#[derive(Debug, Clone, thiserror::Error, tamga_message::ToMessage)]
#[error_code("workflow_problem")]
pub enum Problem {
    #[error(transparent)]
    Defect(Defect),
    #[error("the row is too long, or has bytes from another encoding")]
    Unreadable,
    #[error("“{text}” in the column “{heading}”: {why}")]
    Figure { heading: String, text: String, why: NotWhole },
    #[error("the column “{heading}” is empty. If an empty cell means zero, use --empty-is-zero")]
    EmptyFigure { heading: String },
    #[error("the column “{heading}” is empty")]
    EmptyPlace { heading: String },
    #[error("“{name}” is not exactly one of the election's stations")]
    UnknownStation { name: String },
    #[error("“{name}” is not one of the election's constituencies")]
    UnknownConstituency { name: String },
    #[error("the station is not in constituency “{name}”")]
    OtherConstituency { name: String },
    #[error("“{name}” is also in row {other}")]
    Repeated { name: String, other: u64 },
    #[error("station “{name}” is also in row {other}; if their districts differ, use --column district=COLUMN")]
    RepeatedCode { name: String, other: u64 },
    #[error("the column “{heading}” has votes, but is not on this ballot")]
    NotOnBallot { heading: String },
    #[error("exactly one column must hold the votes for “{name}”")]
    CandidateColumn { name: String },
    #[error("all figures are zero. If nobody voted there, confirm that with --confirm-zeros")]
    Zeros,
    #[error("the figures differ from the published ones. To file a correction, give its reason with --reason")]
    NeedsReason,
    #[error("the station has no published protocol yet")]
    NoProtocol,
    #[error("the file is the same as {other}")]
    CopiedScan { other: String },
    #[error("station {station} has {ballots} ballots, which contradicts {stated} in the column “{heading}”")]
    Contradiction { station: String, ballots: u64, stated: u64, heading: String },
    #[error("the figures of station {station} break the form's relation {relation}")]
    BrokenRelation { station: String, relation: String },
    #[error("the row has votes, but no name")]
    NamelessPile,
    #[error("it is below a different heading in row {heading}")]
    BelowOtherHeading { heading: u64 },
    #[error(
        "it waits below a different heading in row {heading}. Publish these rows as a file of their own, or if the \
         columns hold the same things, use --accept-rows {heading}"
    )]
    OtherHeading { heading: u64 },
    #[error("it waits because the column “{heading}” says “{text}”. To file it anyway, use --accept-rows {row}")]
    Unfinished { heading: String, text: String, row: u64 },
    #[error("it waits because the file may be cut short in its last figure. If it is whole, use --accept-rows {row}")]
    CutShort { row: u64 },
    #[error("the total in row {total} differs from its rows, so they wait. To file them, use --accept-rows {total}")]
    WrongTotal { total: u64 },
    #[error("“{name}” cannot be added, because its constituency has no free spare station")]
    NoSpare { name: String },
    #[error(
        "“{name}” may be the station that is published as {spare}. If so, use --add-stations \"{name}={spare}\". \
         Otherwise name a free spare station in the same way"
    )]
    UnclaimedSpare { name: String, spare: String },
    #[error("station “{name}” cannot be closed, because it has a row or a protocol, is annulled, or is a spare")]
    NotClosable { name: String },
    #[error("{accident}. The row waits: if it is right, use --accept-rows {row}")]
    Suspected { row: u64, accident: Message },
    #[error("the ledger does not accept it: {0}")]
    Rejected(Message),
    #[error("{0}")]
    Other(Message),
}

/// A row, and what is wrong with it.
#[derive(Debug, Clone, Serialize, thiserror::Error, tamga_message::ToMessage)]
#[error_code("workflow_row")]
#[error("row {row}: {problem}")]
pub struct RowProblem {
    pub row: u64,
    #[serde(flatten)]
    pub problem: Problem,
}

impl RowProblem {
    /// Returns one line for each of the first problems.
    pub fn describe_all(problems: &[Self], language: Language) -> Vec<String> {
        let shown = problems.iter().take(PROBLEMS_SHOWN_MAX);
        let mut lines: Vec<String> = shown.map(|problem| language.translate_error(problem)).collect();
        if problems.len() > PROBLEMS_SHOWN_MAX {
            lines.push(format!("{} {}", language.say("and more:"), problems.len() - PROBLEMS_SHOWN_MAX));
        }
        lines
    }
}

impl Problem {
    pub const fn in_row(self, row: u64) -> RowProblem {
        RowProblem { row, problem: self }
    }
}

impl Serialize for Notice {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map([("code", error_code(self)), ("message", self.to_string().as_str())])
    }
}

impl Serialize for Problem {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map([("code", error_code(self)), ("message", self.to_string().as_str())])
    }
}
