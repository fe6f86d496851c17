//! The findings that an auditor reports, and the checks that produce them.

use crate::definition::{Definition, StationLabel};
use crate::note::{CheckpointVerifyError, SignatureError};
use crate::record::Scope;
use serde::{Deserialize, Serialize};

/// The kind of guarantee that an audit finding violates.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Class {
    /// Data that was published is missing from the audited copy of the ledger.
    Completeness,
    /// A record or checkpoint lacks the signatures that it requires.
    Authenticity,
    /// Parts of the ledger contradict each other or the rules.
    Consistency,
    /// Bytes are damaged or do not match their hash.
    Integrity,
    /// One key signed two statements that cannot both be true.
    Evidence,
}

/// The checks that an audit performs. Each check has a number, which is never reused for another check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[repr(u16)]
pub enum Check {
    /// 101: an entry is not canonically encoded or has an unknown version.
    EntryMalformed = 101,
    /// 102: a record's bytes or signatures are not authentic.
    RecordUnauthentic = 102,
    /// 103: an entry's ledger time goes backwards where the rules do not allow it.
    TimeReversed = 103,
    /// 104: a record appears twice.
    Duplicate = 104,
    /// 105: an entry's verdict or bytes differ from what the rules produce.
    VerdictDiffers = 105,
    /// 106: an entry is backdated. It was added after a checkpoint was cosigned, but its timestamp is much earlier than
    /// the cosignatures.
    Backdated = 106,
    /// 107: a seal, an act or an audit plan states an outcome that the revision of the method it names does not give.
    OutcomeFalse = 107,
    /// 108: a stated outcome names a revision of the method that this software does not know.
    OutcomeUnchecked = 108,
    /// 201: a checkpoint carries a false signature.
    CheckpointInvalid = 201,
    /// 202: the entries do not hash to a published root.
    RootDiffers = 202,
    /// 203: two published checkpoints contradict each other.
    SplitView = 203,
    /// 204: the audit was given no checkpoint to compare the entries with.
    NoCheckpoint = 204,
    /// 205: entries that a checkpoint covers are missing.
    EntriesMissing = 205,
    /// 206: the audited copy does not start with the genesis record of the expected election.
    OtherElection = 206,
    /// 207: the checkpoints were verified with trust policies other than those that the ledger put in force.
    PolicyDiffers = 207,
    /// 208: a published checkpoint is missing from the audited copy, is damaged, or lacks signatures.
    CheckpointMissing = 208,
    /// 209: the audited copy has some confidential bodies, but not all of them.
    BodyMissing = 209,
    /// 301: a Merkle tree tile differs from the one computed from the entries.
    TileDiffers = 301,
    /// 302: an entry does not match the leaf hash that the Merkle tree tiles store for it.
    LeafDiffers = 302,
    /// 303: a file of entries or confidential bodies contains more items than its name indicates.
    BundleLong = 303,
}

impl Check {
    /// All checks, in ascending order of number.
    pub const ALL: [Self; 20] = [
        Self::EntryMalformed,
        Self::RecordUnauthentic,
        Self::TimeReversed,
        Self::Duplicate,
        Self::VerdictDiffers,
        Self::Backdated,
        Self::OutcomeFalse,
        Self::OutcomeUnchecked,
        Self::CheckpointInvalid,
        Self::RootDiffers,
        Self::SplitView,
        Self::NoCheckpoint,
        Self::EntriesMissing,
        Self::OtherElection,
        Self::PolicyDiffers,
        Self::CheckpointMissing,
        Self::BodyMissing,
        Self::TileDiffers,
        Self::LeafDiffers,
        Self::BundleLong,
    ];

    /// Returns the check's number.
    #[must_use]
    pub const fn number(self) -> u16 {
        self as u16
    }

    /// Returns `true` if a failure of this check proves that the audited data is false. Returns `false` for checks that
    /// only report missing data or extra, unsigned data.
    #[must_use]
    pub const fn refutes(self) -> bool {
        !matches!(
            self,
            Self::OutcomeUnchecked
                | Self::NoCheckpoint
                | Self::EntriesMissing
                | Self::PolicyDiffers
                | Self::CheckpointMissing
                | Self::BodyMissing
                | Self::BundleLong
        )
    }

    /// Returns the check that a checkpoint fails with this error. Only a whole signature that is false proves anything:
    /// a file that has lost signatures looks the same as a checkpoint that never had them.
    #[must_use]
    pub const fn from_checkpoint_error(error: &CheckpointVerifyError) -> Self {
        match error {
            CheckpointVerifyError::BadSignature {
                error: SignatureError::DoesNotVerify | SignatureError::TimeTooLarge(_),
                ..
            } => Self::CheckpointInvalid,
            _ => Self::CheckpointMissing,
        }
    }

    /// Returns whether a failure of this check concerns only the files of the audited copy. In that case, another copy
    /// of the same ledger may pass the check.
    #[must_use]
    pub const fn is_of_copy(self) -> bool {
        let of_files = matches!(self, Self::TileDiffers | Self::LeafDiffers | Self::RootDiffers | Self::OtherElection);
        of_files || matches!(self, Self::CheckpointInvalid) || !(self.refutes() || self.is_of_outcome())
    }

    /// Returns whether this check concerns an outcome that a record's signers stated, rather than the ledger itself.
    #[must_use]
    pub const fn is_of_outcome(self) -> bool {
        matches!(self, Self::OutcomeFalse | Self::OutcomeUnchecked)
    }

    /// Returns the guarantee that this check tests.
    #[must_use]
    pub const fn class(self) -> Class {
        match self {
            Self::EntryMalformed | Self::RootDiffers | Self::TileDiffers | Self::LeafDiffers | Self::BundleLong => {
                Class::Integrity
            }
            Self::RecordUnauthentic | Self::CheckpointInvalid | Self::OtherElection | Self::PolicyDiffers => {
                Class::Authenticity
            }
            Self::TimeReversed | Self::Duplicate | Self::VerdictDiffers | Self::Backdated | Self::OutcomeFalse => {
                Class::Consistency
            }
            Self::OutcomeUnchecked
            | Self::NoCheckpoint
            | Self::EntriesMissing
            | Self::CheckpointMissing
            | Self::BodyMissing => Class::Completeness,
            Self::SplitView => Class::Evidence,
        }
    }
}

/// A single failure of a check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// The check that failed.
    pub check: Check,
    /// The check's number ([`Check::number`]).
    pub number: u16,
    /// The category of the failed check, such as completeness, authenticity or integrity.
    pub class: Class,
    /// The index of the affected leaf, if any.
    pub leaf: Option<u64>,
    /// The station that the affected entry concerns, if any.
    pub station: Option<u32>,
    /// The number of the unit that the affected entry concerns, if any.
    pub unit: Option<u32>,
    /// A description of the problem.
    pub text: String,
    /// The code of that station, if the entries before the affected one gave it a code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub station_code: Option<String>,
}

impl Finding {
    /// Creates a finding without a station or unit.
    #[must_use]
    pub const fn new(check: Check, leaf: Option<u64>, text: String) -> Self {
        Self {
            check,
            number: check.number(),
            class: check.class(),
            leaf,
            station: None,
            unit: None,
            text,
            station_code: None,
        }
    }

    /// Sets the station and unit from an entry's scope.
    #[must_use]
    pub fn at(mut self, scope: Scope, definition: &Definition) -> Self {
        self.station_code =
            scope.station().and_then(|station| definition.station_label(station)).map(StationLabel::full_code);
        (self.station, self.unit) = match scope {
            Scope::Unit(unit) => (Some(unit.station), Some(unit.unit)),
            Scope::Station(station) => (Some(station), None),
            _ => (None, None),
        };
        self
    }
}

/// A claim that an audit of the ledger cannot prove. Each audit report lists the claims that it leaves unproven.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NotProven {
    /// The audit cannot prove that the ballots reflect the voters' intent.
    Papers,
    /// The audit cannot prove that the devices and the population register reported truthfully.
    Devices,
    /// The audit cannot rule out negative counts in hidden cells, because only their sums are opened.
    ClosedCells,
    /// The audit cannot rule out collusion by a whole quorum of organisations.
    Collusion,
    /// The audit cannot detect changes that have no effect on any result, such as changes to surplus signature lines.
    Weightless,
    /// The audit cannot check the contents of withheld confidential bodies.
    Withheld,
    /// The audit cannot prove that records stored only as stubs were correctly rejected.
    Stubs,
    /// The audited copy has no checkpoint archive, so the audit cannot prove that earlier checkpoints were properly
    /// published.
    Archive,
    /// This audit resumed where an earlier run stopped. It did not reread the entries that the earlier run checked, so
    /// it cannot prove that they are still unchanged in the audited copy.
    EarlierRun,
    /// The audit proves nothing about the entries after the last published checkpoint.
    Unpublished,
    /// Ledger time moved backwards, and the audit cannot prove that the reason was a genuine clock correction.
    TimeSetBack,
    /// The calculation does not confirm some stated outcome, for a reason that accuses nobody.
    Outcomes,
}

impl NotProven {
    /// Returns the English sentence that describes this limitation.
    #[must_use]
    pub const fn text(self) -> &'static str {
        match self {
            Self::Papers => {
                "That people marked the ballots that were counted: the paper ballots and the hand count remain \
                 decisive."
            }
            Self::Devices => {
                "That the devices and the population register told the truth about who was present at the polling \
                 station."
            }
            Self::ClosedCells => {
                "That counts inside cells that are never opened are not negative: only their sums are opened."
            }
            Self::Collusion => {
                "That a full quorum of organisations did not collude: outside witnesses and saved receipts provide \
                 evidence of that."
            }
            Self::Weightless => {
                "That nothing irrelevant to verification was altered, for example signature lines beyond those that \
                 the quorum needs."
            }
            Self::Withheld => {
                "Anything about identifications whose confidential body is withheld, beyond their signatures and entry \
                 numbers; nor, without those bodies, the root hash of admitted voters in the Voting seal."
            }
            Self::Stubs => {
                "That records shown only as stubs were rejected for the stated reason: their content must not become \
                 public."
            }
            Self::Archive => {
                "That each earlier checkpoint was properly cosigned: this copy has no archive of them, only the latest \
                 and those at which the trust policy changed."
            }
            Self::EarlierRun => {
                "That the copy still has the entries that an earlier run read: they were not read again, but the \
                 current checkpoint extends the tree that they form."
            }
            Self::Unpublished => {
                "Anything about entries after the last published checkpoint: nobody has cosigned them yet."
            }
            Self::Outcomes => {
                "That every stated outcome follows from the counts: some rest on a court's decision, a lot, a counting \
                 rule that gives no answer, or an earlier revision of the method."
            }
            Self::TimeSetBack => {
                "That the ledger's time went back only to correct a wrong clock: ask the organisations to explain each step back."
            }
        }
    }
}
