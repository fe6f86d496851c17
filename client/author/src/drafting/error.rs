//! The reasons why a record should not be drafted, with their messages in all three languages.

use crate::author::time_in_words;
use std::fmt::{self, Display};
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::Title;
use tamga_ledger::verdict::Refusal;
use tamga_verify::verify::VerifyError;
use tamga_words::{Language, error_code, say};

/// The reason why a record should not be drafted. `Display` gives the English message.
#[derive(Debug)]
pub enum DraftError {
    /// The ledger could not be read or verified.
    Verify(Box<VerifyError>),
    /// A record could not be decoded or signed. Holds the underlying error's English message.
    Record(String),
    /// The ledger would reject the record.
    WouldBeRejected(Refusal),
    /// The ledger does not have all parts of the election's definition yet.
    DefinitionMissing,
    /// The embargo has not ended, so counts may not be published yet.
    Embargo {
        /// When the embargo ends, in milliseconds since the Unix epoch.
        ends_ms: u64,
    },
    /// The unit's last batch is already in the ledger.
    LastBatchRecorded,
    /// This batch is already in the ledger.
    BatchRecorded {
        /// The number of the ballot batch that is already in the ledger.
        number: u32,
        /// The number of the unit's next batch.
        next: u64,
    },
    /// A part, the secret file that opens a unit's cells, cannot be used.
    UnusablePart {
        /// The caller's name for the unusable file of secret counts. This is usually its path.
        path: String,
        /// The reason the file of secret counts cannot be used.
        problem: PartProblem,
    },
    /// The given code does not match any line of the protocol form.
    UnknownLine {
        /// The unknown line code.
        code: String,
    },
    /// A line of the form was given twice.
    RepeatedLine {
        /// The code of the repeated form line.
        code: String,
    },
    /// No value was given for one of the form's lines.
    MissingLine {
        /// The code of the missing form line.
        code: String,
        /// The title of the missing form line.
        title: Box<Title>,
    },
    /// The counts for a constituency were given twice.
    RepeatedConstituency {
        /// The constituency's number.
        number: u32,
    },
    /// There are so few ballots that their counts could reveal how individuals voted.
    TooFewBallots {
        /// The number of ballots that the counts cover.
        ballots: u64,
        /// The minimum number of ballots for which vote counts may be published.
        minimum: u64,
        /// The unit's own constituency, or 0 if it has none.
        constituency: u32,
    },
    /// A member is listed twice.
    RepeatedMember {
        /// The member's key.
        key: KeyId,
    },
    /// Two of a unit's members are listed as chair, or two as secretary.
    RepeatedRole {
        /// The role (chair or secretary) that two members are listed in.
        name: &'static str,
    },
    /// The ledger already has this act.
    ActRecorded {
        /// The official number of the legal act, as assigned by its issuer.
        number: String,
        /// The entry number of the act that is already in the ledger.
        leaf: u64,
        /// The record id of the act that is already in the ledger.
        id: RecordId,
    },
    /// The election has no station with this number.
    UnknownStation {
        /// The unknown station number.
        number: u32,
    },
    /// The extended closing time does not fall within the week after the station's scheduled closing time.
    ExtensionOutOfRange {
        /// The station's code.
        station: String,
        /// The station's closing time, in milliseconds since the Unix epoch.
        closes_ms: u64,
        /// The requested end of voting, in milliseconds since the Unix epoch.
        until_ms: u64,
    },
    /// A legal act's effective date is so far from election day that it must be a typo.
    ImplausibleDate {
        /// When the act would take effect, in milliseconds since the Unix epoch.
        effective_ms: u64,
        /// When voting ends, in milliseconds since the Unix epoch.
        voting_ends_ms: u64,
    },
    /// The Roll seal was requested before the holders were named.
    HoldersMissing,
    /// The Roll seal was requested before every holder had passed the key test.
    HoldersUntested {
        /// The organisations whose holders have not passed the key test.
        organisations: Vec<String>,
    },
    /// A quorum is trying to seal a stage without the commission, although the commission still has time to do so
    /// itself.
    QuorumTooEarly {
        /// The commission's deadline for sealing the stage, in milliseconds since the Unix epoch.
        deadline_ms: u64,
    },
    /// A quorum has already given another answer to the question of a quorum's statement.
    QuestionAnswered {
        /// The entry that completed that answer.
        leaf: u64,
    },
    /// The retention period has already started.
    RetentionStarted,
    /// The retention period cannot start before the Results seal.
    RetentionTooEarly,
    /// Some nodes run a release that would ignore the start of the retention period.
    NodesOutdated {
        /// The ids of those nodes.
        nodes: Vec<u32>,
    },
    /// An added voter would remain on another station's roll.
    VoterOnTwoRolls {
        /// The station that adds the voter.
        station: String,
        /// The station whose roll still lists the voter.
        other: String,
    },
}

impl DraftError {
    pub(super) fn from_verify(error: impl Into<VerifyError>) -> Self {
        Self::Verify(Box::new(error.into()))
    }

    pub(super) fn from_record(error: impl Display) -> Self {
        Self::Record(error.to_string())
    }

    /// Returns the error's stable code.
    #[must_use]
    pub fn code(&self) -> &'static str {
        match self {
            Self::Verify(error) => error_code(error),
            Self::Record(error) => error_code(error),
            Self::WouldBeRejected(_) => "draft.would_be_rejected",
            Self::DefinitionMissing => "draft.definition_missing",
            Self::Embargo { .. } => "draft.embargo",
            Self::LastBatchRecorded => "draft.last_batch_recorded",
            Self::BatchRecorded { .. } => "draft.batch_recorded",
            Self::UnusablePart { .. } => "draft.unusable_part",
            Self::UnknownLine { .. } => "draft.unknown_line",
            Self::RepeatedLine { .. } => "draft.repeated_line",
            Self::MissingLine { .. } => "draft.missing_line",
            Self::RepeatedConstituency { .. } => "draft.repeated_constituency",
            Self::TooFewBallots { .. } => "draft.too_few_ballots",
            Self::RepeatedMember { .. } => "draft.repeated_member",
            Self::RepeatedRole { .. } => "draft.repeated_role",
            Self::ActRecorded { .. } => "draft.act_recorded",
            Self::UnknownStation { .. } => "draft.unknown_station",
            Self::ExtensionOutOfRange { .. } => "draft.extension_out_of_range",
            Self::ImplausibleDate { .. } => "draft.implausible_date",
            Self::HoldersMissing => "draft.holders_missing",
            Self::HoldersUntested { .. } => "draft.holders_untested",
            Self::QuorumTooEarly { .. } => "draft.quorum_too_early",
            Self::QuestionAnswered { .. } => "draft.question_answered",
            Self::RetentionStarted => "draft.retention_started",
            Self::RetentionTooEarly => "draft.retention_too_early",
            Self::NodesOutdated { .. } => "draft.nodes_outdated",
            Self::VoterOnTwoRolls { .. } => "draft.voter_on_two_rolls",
        }
    }

    /// Returns the message in the given language.
    #[must_use]
    pub fn message(&self, language: Language) -> String {
        let translate = |value: &dyn Display| language.translate_error(value.to_string().as_str());
        let time = |time_ms: &u64| translate(&time_in_words(*time_ms));
        match self {
            Self::Verify(error) => language.translate_error(error),
            Self::Record(error) => translate(error),
            Self::WouldBeRejected(refusal) => describe_rejection(*refusal, language),
            Self::DefinitionMissing => {
                language.say("the ledger does not have the complete election definition").to_owned()
            }
            Self::Embargo { ends_ms } => {
                say!(language, "counts are not shown before the embargo ends: {ends}", ends = time(ends_ms))
            }
            Self::LastBatchRecorded => language
                .say(
                    "the unit's last batch is already in the ledger: nothing was drafted, and only the part was \
                     recreated",
                )
                .to_owned(),
            Self::BatchRecorded { number, next } => say!(
                language,
                "batch {number} of this unit is already in the ledger, and its ballots would be counted twice: nothing \
                 was drafted, and only the part was recreated. Ballots counted since then belong in batch {next}",
                number,
                next
            ),
            Self::UnusablePart { path, problem } => problem.message(&translate(path), language),
            Self::UnknownLine { code } => say!(language, "the form has no line \"{code}\"", code = translate(code)),
            Self::RepeatedLine { code } => say!(language, "line \"{code}\" is given twice", code = translate(code)),
            Self::MissingLine { code, title } => say!(
                language,
                "line \"{code}\" ({title}) is missing",
                code,
                title = language.select(&title.ky, &title.ru, &title.en)
            ),
            Self::RepeatedConstituency { number } => {
                say!(
                    language,
                    "votes for constituency {number} are given twice, but would only be counted once",
                    number
                )
            }
            Self::TooFewBallots { ballots, minimum, constituency } => say!(
                language,
                "too few ballots to show the counts ({papers}; the minimum is {least}): use --remote {own}=… instead \
                 of --counts, and enter 0 in the lines that reveal how ballots were marked",
                papers = ballots,
                least = minimum,
                own = constituency
            ),
            Self::QuestionAnswered { leaf } => {
                say!(language, "a quorum has decided this differently in entry {leaf}, and that is final", leaf)
            }
            Self::RetentionStarted => language.say("the retention period has already started").to_owned(),
            Self::RetentionTooEarly => {
                language.say("the retention period cannot start before the results are sealed").to_owned()
            }
            Self::NodesOutdated { nodes } => say!(
                language,
                "these nodes run a release that would ignore this statement: {nodes}. Upgrade or remove them first",
                nodes = nodes.iter().map(u32::to_string).collect::<Vec<_>>().join(", ")
            ),
            Self::RepeatedMember { key } => say!(language, "member {key} is named twice", key),
            Self::RepeatedRole { name } => {
                say!(language, "a unit has only one {name}, but --role {name} is given twice", name = translate(name))
            }
            Self::ActRecorded { number, leaf, id } => say!(
                language,
                "act {number} is already in the ledger as entry {leaf} (record {id}). To record it again on purpose, \
                 add --allow-duplicate",
                number = translate(number),
                leaf,
                id
            ),
            Self::UnknownStation { number } => say!(language, "there is no station {number}", number),
            Self::ExtensionOutOfRange { station, closes_ms, until_ms } => say!(
                language,
                "station {number} closes at {closes}: voting cannot be extended to {until}, because the new time must \
                 be later, by at most a week",
                number = station,
                closes = time(closes_ms),
                until = time(until_ms)
            ),
            Self::ImplausibleDate { effective_ms, voting_ends_ms } => say!(
                language,
                "the act would take effect at {at}, but voting ends at {voting}: check the date",
                at = time(effective_ms),
                voting = time(voting_ends_ms)
            ),
            Self::HoldersMissing => language
                .say(
                    "the Roll seal needs holders: appoint them with tamga record draft holders \
                     (docs/guides/holders.md)",
                )
                .to_owned(),
            Self::HoldersUntested { organisations } => say!(
                language,
                "the holders of these organisations must first run tamga holders test: {names}",
                names = translate(&abbreviate(organisations))
            ),
            Self::QuorumTooEarly { deadline_ms } => {
                say!(language, "a quorum cannot seal without the commission before {time}", time = time(deadline_ms))
            }
            Self::VoterOnTwoRolls { station, other } => say!(
                language,
                "a voter to be added at station {station} is on the roll of station {other}, and must be removed from \
                 it first",
                station,
                other
            ),
        }
    }
}

impl Display for DraftError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.message(Language::En))
    }
}

impl std::error::Error for DraftError {}

/// The reason a part (a unit's secret counts and blinding factors) does not open the unit's cells in the ledger.
#[derive(Debug)]
pub enum PartProblem {
    /// The file of secret counts is for another unit or the wrong kind of count (machine or hand), or it lacks some
    /// batches. The string describes the file without revealing its secrets.
    Incomplete(String),
    /// The unit's file of secret counts has no counts for the constituency with this number.
    CellMissing(u32),
    /// The counts do not match the commitment in the ledger.
    Mismatch {
        /// The constituency's number.
        constituency: u32,
        /// The number of ballots according to the ledger.
        recorded: u64,
        /// The number of ballots according to the unit's file of secret counts.
        found: u64,
    },
}

impl PartProblem {
    pub(super) fn at(self, path: &str) -> DraftError {
        DraftError::UnusablePart { path: path.to_owned(), problem: self }
    }

    fn message(&self, path: &str, language: Language) -> String {
        match self {
            Self::Incomplete(summary) => say!(
                language,
                "{path}: this is not this unit's complete part, including the last batch: {part}",
                path,
                part = language.translate_error(summary)
            ),
            Self::CellMissing(number) => say!(language, "{path}: no cell {number}", path, number),
            Self::Mismatch { constituency, recorded, found } => say!(
                language,
                "{path}: the file does not open the ledger's commitments for constituency {number} (ballots in the \
                 ledger: {papers}, in the file: {here})",
                path,
                number = constituency,
                papers = recorded,
                here = found
            ),
        }
    }
}

pub(super) fn describe_rejection(refusal: Refusal, language: Language) -> String {
    let code = refusal.slug();
    let text = language.say(refusal.text());
    say!(language, "the ledger would reject the record ({code}): {text}", code, text)
}

fn join<T: ToString>(items: &[T]) -> String {
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

/// Formats the first ten items as a list. If there are more, it appends the total number of items.
pub(super) fn abbreviate<T: ToString>(items: &[T]) -> String {
    if items.len() > 10 { format!("{}, … ({})", join(&items[..10]), items.len()) } else { join(items) }
}
