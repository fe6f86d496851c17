//! Verification errors, and whether each one proves that data is false or only that it could not be checked.

use super::bundle::BundleFileError;
use super::classify::Refutation;
use super::file::NoReceipt;
use crate::source::{DownloadError, SourceError};
use std::path::PathBuf;
use tamga_ledger::audit::Check;
use tamga_ledger::court::{CourtError, CourtFileError};
use tamga_ledger::evidence::EvidenceError;
use tamga_ledger::history::HistoryError;
use tamga_ledger::ids::{ElectionId, RecordId};
use tamga_ledger::kinds::Title;
use tamga_ledger::note::CheckpointVerifyError;
use tamga_ledger::receipt::ReceiptError;
use tamga_ledger::succession::{Link, SuccessorFault};
use tamga_ledger::tree::{LeafIndex, TileReadError, TreeSize};
use tamga_ledger::trust::{Trust, TrustError};
use tamga_platform::stored::StoredError;

/// The severity of an error: either the ledger's data is proven false, or it could not be checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailureKind {
    /// The data is provably false.
    Refuted,
    /// The check could not be completed, so nothing is proven either way.
    Unchecked,
}

/// An error from verifying a ledger or a proof. The data is either invalid or could not be checked.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("verify")]
pub enum VerifyError {
    /// The source could not be read, or a file is missing or malformed.
    #[error(transparent)]
    Source(#[from] SourceError),
    /// The data belongs to a validly signed election other than the pinned one.
    #[error(
        "this belongs to another election: {}, genesis digest {found}; expected {pinned}",
        named(title, *rehearsal)
    )]
    OtherElection {
        /// The election that was asked for.
        pinned: ElectionId,
        /// The election that the data belongs to.
        found: ElectionId,
        /// The title of the election that the data belongs to.
        title: Box<Title>,
        /// Whether the data belongs to a rehearsal.
        rehearsal: bool,
    },
    /// The program runs in practice mode, and the election is real.
    #[error(
        "this is a real election, and the program was started as part of a practice election: unset TAMGA_PRACTICE"
    )]
    Practice,
    /// Entry 0 is not the pinned genesis record.
    #[error("genesis: {0}")]
    Trust(#[from] TrustError),
    /// The checkpoint does not satisfy the trust policy.
    #[error("checkpoint: {0}")]
    Checkpoint(#[from] CheckpointVerifyError),
    /// The chain of decisions from the genesis record to the current trust policy does not verify.
    #[error("the organisations' decisions: {0}")]
    History(#[from] HistoryError),
    /// The source's tiles show that two published checkpoints contradict each other.
    #[error("the checkpoint of size {to} does not extend the one of size {from}: {what}")]
    NotExtended {
        /// The size of the earlier checkpoint.
        from: TreeSize,
        /// The size of the later checkpoint.
        to: TreeSize,
        /// A description of the contradiction.
        what: String,
    },
    /// Complete tiles do not match the checkpoint.
    #[error("tiles: {0}")]
    Tile(String),
    /// The proof or the receipt does not verify.
    #[error(transparent)]
    Receipt(#[from] ReceiptError),
    /// The file is not a proof.
    #[error(transparent)]
    NoReceipt(#[from] NoReceipt),
    /// The file is neither a proof bundle nor a receipt.
    #[error(transparent)]
    BundleFile(#[from] BundleFileError),
    /// The file is not a well-formed court bundle.
    #[error(transparent)]
    CourtFile(#[from] CourtFileError),
    /// A court bundle does not verify.
    #[error("court bundle: {0}")]
    Court(#[from] CourtError),
    /// An evidence file does not prove its claim, or cannot be verified here.
    #[error("evidence: {0}")]
    Evidence(#[from] EvidenceError),
    /// The source's entries do not match the checkpoint. The field holds the checkpoint's size.
    #[error(
        "the source's entries do not hash to the checkpoint of size {0}: they are not what the organisations cosigned; \
         `tamga audit` shows where they differ"
    )]
    OtherEntries(TreeSize),
    /// The audit's temporary file could not be read back, so later verdicts may be wrong.
    #[error("the audit was aborted: {0}; do not run an audit on a failing disk")]
    Scratch(String),
    /// The ledger could not be downloaded.
    #[error(transparent)]
    Download(#[from] DownloadError),
    /// The checkpoint does not cover the leaf.
    #[error("entry {leaf} is not covered by the published checkpoint of size {size}")]
    NotCovered {
        /// The leaf asked for.
        leaf: LeafIndex,
        /// Size of the checkpoint.
        size: TreeSize,
    },
    /// The ledger has no entry for the requested record.
    #[error("record {record} is not among the {size} entries that the published checkpoint covers")]
    NoSuchRecord {
        /// The record asked for.
        record: RecordId,
        /// Size of the checkpoint.
        size: TreeSize,
    },
    /// The entry at this leaf index contains a different record from the one requested.
    #[error("entry {leaf} holds record {found}, not {asked}: the source gave a wrong entry number")]
    OtherRecord {
        /// The leaf index that was checked.
        leaf: LeafIndex,
        /// The record that the entry actually holds.
        found: RecordId,
        /// The record asked for.
        asked: RecordId,
    },
    /// One of the program's own files is damaged or unreadable.
    #[error(transparent)]
    Stored(StoredError),
    /// The record of what earlier audits saw is damaged, so a rewritten history could go unnoticed.
    #[error(
        "{0} is damaged, so the source cannot be compared with what earlier audits saw. Restore it from a backup, or \
         move it elsewhere to continue without it"
    )]
    CacheDamaged(PathBuf),
    /// The source has fewer entries than a checkpoint that it is compared with, so the two cannot be compared.
    #[error("the source is behind: it has {shown} entries, but a checkpoint of {known} is already known")]
    Behind {
        /// The size of the source's checkpoint.
        shown: TreeSize,
        /// The size of the other checkpoint.
        known: TreeSize,
    },
    /// The source shows an older state than an earlier audit saw.
    #[error(
        "{place} is out of date: its checkpoint has size {shown}, and this computer has already verified size {seen}. \
         Use another source. Commands that only read can show the older state with --past"
    )]
    Outdated {
        /// The source's address or folder.
        place: String,
        /// The size of the source's checkpoint.
        shown: TreeSize,
        /// The size of the newest checkpoint seen.
        seen: TreeSize,
    },
    /// The source is a node that no longer receives new entries.
    #[error(
        "{0} is a node that has been removed, so its data may be out of date. Use another source, or add --past to \
         read its last state"
    )]
    RemovedNode(String),
    /// A correction has replaced the ledger.
    #[error(
        "a correction has replaced this ledger, so nothing in it counts. Use ledger {}: `tamga audit` finds it, and \
         moves a pinned name to it",
        .0.successor
    )]
    Replaced(Box<Link>),
    /// The ledger that a link names cannot be followed.
    #[error(transparent)]
    Successor(#[from] SuccessorFault),
    /// A checkpoint lacks a quorum, and those who did sign it have signed an entry that breaks the rules.
    #[error("too few organisations have signed the checkpoint, and {signers} signed a false entry with it: {finding}")]
    FalselySigned {
        /// The names of the keys that signed.
        signers: String,
        /// The first violation.
        finding: String,
    },
}

/// Formats an election's name, such as `“A tiny election”, a rehearsal`.
fn named(title: &Title, rehearsal: bool) -> String {
    format!("“{}”, {}", title.en, if rehearsal { "a rehearsal" } else { "a real election" })
}

impl VerifyError {
    /// Classifies this error: either it proves the ledger's data false, or the check could not be completed.
    #[must_use]
    pub const fn weight(&self) -> FailureKind {
        FailureKind::from_refutation(Refutation::from_error(self))
    }

    /// Returns the audit check (docs/reference/audit.md) that corresponds to this error, if any. Only checks that run
    /// before any entry is read have a corresponding error.
    #[must_use]
    pub const fn check(&self) -> Option<Check> {
        match self {
            Self::Checkpoint(error) => Some(Check::from_checkpoint_error(error)),
            Self::FalselySigned { .. } => Some(Check::CheckpointInvalid),
            Self::OtherElection { .. } | Self::Trust(_) => Some(Check::OtherElection),
            Self::NotExtended { .. } => Some(Check::SplitView),
            _ => None,
        }
    }

    /// Creates the error for data that has a valid genesis record but belongs to the election `other` instead of the
    /// pinned one.
    #[must_use]
    pub fn other_election(pinned: ElectionId, other: &Trust) -> Self {
        let election = other.election();
        let title = Box::new(election.title.clone());
        let rehearsal = election.real.is_false();
        Self::OtherElection { pinned, found: *other.election_id(), title, rehearsal }
    }

    /// Returns whether the source or the disk was unreadable, in which case nothing is known about its contents.
    #[must_use]
    pub const fn is_out_of_reach(&self) -> bool {
        match self {
            Self::Source(error) | Self::Download(DownloadError::Source(error)) => !error.is_malformed(),
            Self::Download(DownloadError::Disk { .. }) | Self::Scratch(_) | Self::Stored(_) | Self::CacheDamaged(_) => {
                true
            }
            _ => false,
        }
    }
}

impl From<TileReadError<SourceError>> for VerifyError {
    fn from(error: TileReadError<SourceError>) -> Self {
        match error {
            TileReadError::Read(error) => Self::Source(error),
            other => Self::Tile(other.to_string()),
        }
    }
}
