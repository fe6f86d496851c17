//! Decides whether a failure is an accusation. Every reading command, the mirror and the monitor ask this module.
//!
//! A [`Refutation`] needs complete, well-formed data that contradicts a signed statement, or signed statements that
//! contradict each other or the rules. Data that is absent, older, cut short, filled with zeros, not in the format or
//! short of signatures proves nothing. Each `match` below lists the contradictions, so an error that nobody has
//! considered accuses nobody.

use super::error::{FailureKind, VerifyError};
#[cfg(feature = "reports")]
use crate::mirror::MirrorError;
use crate::monitor::AlarmKind;
use crate::source::{DownloadError, SourceError, looks_zero_filled};
use tamga_ledger::audit::{Check, Class, Finding, Report};
use tamga_ledger::court::CourtError;
use tamga_ledger::documents::read_attachments;
use tamga_ledger::evidence::EvidenceError;
use tamga_ledger::history::HistoryError;
use tamga_ledger::judge::GenesisError;
use tamga_ledger::note::CheckpointVerifyError;
use tamga_ledger::receipt::ReceiptError;
use tamga_ledger::submission::Rejection;
use tamga_ledger::trust::TrustError;
use tamga_words::Language;

const SECTOR_BYTES: usize = 512;

/// A proven contradiction, which is the reason for exit code 1. Only this module can create one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Refutation {
    /// Whether the signers are proven dishonest. Otherwise only the copy is known to be false.
    convicts_signers: bool,
}

impl Refutation {
    const FALSE_COPY: Self = Self { convicts_signers: false };
    const DISHONEST_SIGNERS: Self = Self { convicts_signers: true };

    /// Returns the contradiction that an error proves, if any.
    #[must_use]
    pub const fn from_error(error: &VerifyError) -> Option<Self> {
        let is_false_copy = match error {
            VerifyError::NotExtended { .. } | VerifyError::FalselySigned { .. } => {
                return Some(Self::DISHONEST_SIGNERS);
            }
            VerifyError::Trust(error) => trust(error),
            VerifyError::Checkpoint(error) | VerifyError::Download(DownloadError::Checkpoint(error)) => {
                checkpoint(error)
            }
            VerifyError::History(error) => history(error),
            VerifyError::Receipt(error) => receipt(error),
            VerifyError::Court(error) => court(error),
            VerifyError::Evidence(error) => evidence(error),
            VerifyError::Tile(_) | VerifyError::OtherEntries(_) | VerifyError::OtherRecord { .. } => true,
            _ => false,
        };
        if is_false_copy { Some(Self::FALSE_COPY) } else { None }
    }

    /// Returns the contradiction that an audit has found, if any.
    #[must_use]
    pub fn from_report(report: &Report) -> Option<Self> {
        let signed_entries = report.entries.saturating_sub(report.entries_unconfirmed);
        let convicts_signers = report.findings.iter().any(|finding| convicts_signers(finding, signed_entries));
        report.refutes().then_some(Self { convicts_signers })
    }

    /// Returns the contradiction that stopped a mirror's update, if any.
    #[cfg(feature = "reports")]
    #[must_use]
    pub fn from_mirror_error(error: &MirrorError) -> Option<Self> {
        match error {
            MirrorError::Verify(error) => Self::from_error(error),
            MirrorError::Refuted(report) => Self::from_report(report),
            MirrorError::Rewritten(_) => Some(Self::FALSE_COPY),
            _ => None,
        }
    }

    /// Returns the contradiction that a monitor's alarm stands for, if any.
    #[must_use]
    pub const fn from_alarm(kind: AlarmKind) -> Option<Self> {
        match kind {
            AlarmKind::SplitView | AlarmKind::BrokenPromise | AlarmKind::Finding | AlarmKind::Contradiction => {
                Some(Self::DISHONEST_SIGNERS)
            }
            AlarmKind::Invalid | AlarmKind::FalseFiles => Some(Self::FALSE_COPY),
            _ => None,
        }
    }

    /// Returns the contradiction in a bundle's file whose attachments its records do not name, if any.
    #[must_use]
    pub fn from_unnamed_attachment(file: &[u8]) -> Option<Self> {
        // Honest pictures have short runs of zeros, so only a lost sector counts.
        let has_hole = file.split(|byte| *byte != 0).any(|run| run.len() >= SECTOR_BYTES);
        (read_attachments(file).is_ok() && !has_hole).then_some(Self::FALSE_COPY)
    }

    /// Says whom the contradiction accuses, and what to do next.
    #[must_use]
    pub const fn describe(self, language: Language) -> &'static str {
        if self.convicts_signers {
            language.say(
                "This shows dishonest signers: what they signed contradicts itself or the rules. Keep the files as \
                 evidence.",
            )
        } else {
            language.say(
                "This shows a false copy: it differs from what was signed. It proves nothing against the signers. Keep \
                 it, and compare another node or mirror.",
            )
        }
    }
}

impl FailureKind {
    /// Returns `Refuted` exactly if there is a refutation.
    #[must_use]
    pub const fn from_refutation(refutation: Option<Refutation>) -> Self {
        if refutation.is_some() { Self::Refuted } else { Self::Unchecked }
    }
}

impl VerifyError {
    /// Replaces a refutation of the file at `place` with a report of damage, if zeros in `bytes` may have caused it.
    #[must_use]
    pub fn unless_zero_filled(self, bytes: &[u8], place: &str) -> Self {
        if Refutation::from_error(&self).is_some() && looks_zero_filled(bytes) {
            return SourceError::ZeroFilled(place.to_owned()).into();
        }
        self
    }
}

/// Returns whether a finding is about signed data. The first `signed_entries` entries hash to a signed root.
pub(super) fn convicts_signers(finding: &Finding, signed_entries: u64) -> bool {
    let is_signed = finding.leaf.is_some_and(|leaf| leaf < signed_entries);
    match finding.check {
        Check::SplitView => true,
        // A signed root that differs from the start of a longer signed ledger is a second history.
        Check::EntryMalformed | Check::RootDiffers => is_signed,
        // A confidential body is outside the tree, so the copy alone may have changed it.
        Check::RecordUnauthentic => is_signed && !finding.text.ends_with(&Rejection::ConfidentialDigest.to_string()),
        check => is_signed && check.class() == Class::Consistency,
    }
}

const fn checkpoint(error: &CheckpointVerifyError) -> bool {
    Check::from_checkpoint_error(error).refutes()
}

const fn receipt(error: &ReceiptError) -> bool {
    match error {
        ReceiptError::Checkpoint(error) => checkpoint(error),
        ReceiptError::Proof(_) => true,
        _ => false,
    }
}

const fn trust(error: &TrustError) -> bool {
    match error {
        TrustError::Rejected(rejection) => record(rejection),
        TrustError::Invalid(GenesisError::RulesVersion(_)) => false,
        // `trust_of` has already handled valid records of other elections, so this one is not validly signed.
        TrustError::OtherElection { .. } | TrustError::Invalid(_) => true,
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
        HistoryError::Proof { .. } => true,
        _ => false,
    }
}

/// Returns whether an evidence file is false, which it is if its signed contents do not bear out its claim.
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
        CourtError::NotExtended { .. }
        | CourtError::Proof(_)
        | CourtError::NoOrder(_)
        | CourtError::OtherSubject(_)
        | CourtError::NoPlace(_)
        | CourtError::Incomplete => true,
        _ => false,
    }
}
