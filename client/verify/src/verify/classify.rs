//! Classifies errors. Data only counts as refuted if it makes a false claim about this election.
//!
//! A truncated file, a web page in place of a tile or a receipt from another election makes no such claim, so it proves
//! nothing. A bad signature, an entry that does not match a signed root, or two contradictory signed roots are provably
//! false.

use super::error::{FailureKind, VerifyError};
use crate::source::DownloadError;
use tamga_ledger::court::CourtError;
use tamga_ledger::evidence::EvidenceError;
use tamga_ledger::history::HistoryError;
use tamga_ledger::judge::GenesisError;
use tamga_ledger::note::CheckpointVerifyError;
use tamga_ledger::receipt::ReceiptError;
use tamga_ledger::submission::Rejection;
use tamga_ledger::trust::TrustError;

pub(super) const fn failure_kind(error: &VerifyError) -> FailureKind {
    let refuted = match error {
        VerifyError::Trust(error) => trust(error),
        VerifyError::Checkpoint(error) | VerifyError::Download(DownloadError::Checkpoint(error)) => checkpoint(error),
        VerifyError::History(error) => history(error),
        VerifyError::Receipt(error) => receipt(error),
        VerifyError::Court(error) => court(error),
        VerifyError::Evidence(error) => evidence(error),
        VerifyError::NotExtended { .. }
        | VerifyError::Tile(_)
        | VerifyError::OtherEntries(_)
        | VerifyError::OtherRecord { .. } => true,
        VerifyError::Source(_)
        | VerifyError::Download(_)
        | VerifyError::BundleFile(_)
        | VerifyError::CourtFile(_)
        | VerifyError::NoReceipt(_)
        | VerifyError::OtherElection { .. }
        | VerifyError::Practice
        | VerifyError::Scratch(_)
        | VerifyError::Stored(_)
        | VerifyError::CacheDamaged(_)
        | VerifyError::NotCovered { .. }
        | VerifyError::NoSuchRecord { .. } => false,
    };
    if refuted { FailureKind::Refuted } else { FailureKind::Unchecked }
}

/// Returns whether a checkpoint error proves that the source served false data. Too few valid signatures count as proof
/// even if the signing keys are unknown, because the source must supply every governance decision needed to verify its
/// checkpoints.
const fn checkpoint(error: &CheckpointVerifyError) -> bool {
    matches!(
        error,
        CheckpointVerifyError::BadSignature { .. }
            | CheckpointVerifyError::NoQuorum { .. }
            | CheckpointVerifyError::NoLogSignature { .. }
    )
}

const fn receipt(error: &ReceiptError) -> bool {
    match error {
        // Without the later decisions, a genuine receipt can appear to have too few or unknown signers.
        ReceiptError::Checkpoint(error) => matches!(error, CheckpointVerifyError::BadSignature { .. }),
        ReceiptError::Proof(_) => true,
        // For example, a correctly included entry that only newer software can read.
        _ => false,
    }
}

const fn trust(error: &TrustError) -> bool {
    match error {
        TrustError::Rejected(rejection) => record(rejection),
        TrustError::Invalid(GenesisError::RulesVersion(_)) => false,
        // `trust_of` has already handled valid records of other elections, so this one is not validly signed.
        TrustError::OtherElection { .. } | TrustError::Invalid(_) => true,
        // The bytes are not a genesis record at all.
        _ => false,
    }
}

const fn record(rejection: &Rejection) -> bool {
    !matches!(rejection, Rejection::UnknownKind(_) | Rejection::UnknownKindVersion { .. })
}

const fn history(error: &HistoryError) -> bool {
    match error {
        HistoryError::Receipt(error) => receipt(error),
        HistoryError::Checkpoint { error, .. } => checkpoint(error),
        HistoryError::Trust(error) => trust(error),
        HistoryError::NotNext { .. } | HistoryError::Proof { .. } => true,
        _ => false,
    }
}

/// Returns whether an error proves that an evidence file is false. A failed verification counts as proof. A malformed
/// file, or evidence about another election, does not.
const fn evidence(error: &EvidenceError) -> bool {
    match error {
        EvidenceError::Codec(_) | EvidenceError::Content(_) | EvidenceError::OtherElection(_) => false,
        EvidenceError::Trust(error) => trust(error),
        EvidenceError::History(error) => history(error),
        EvidenceError::Receipt(error) => receipt(error),
        EvidenceError::Checkpoint(error) => checkpoint(error),
        error => !error.is_unchecked(),
    }
}

const fn court(error: &CourtError) -> bool {
    match error {
        CourtError::Trust(error) => trust(error),
        CourtError::History(error) => history(error),
        CourtError::Checkpoint { error, .. } => checkpoint(error),
        CourtError::Record { error, .. } => record(error),
        CourtError::Entry { .. } => false,
        _ => true,
    }
}
