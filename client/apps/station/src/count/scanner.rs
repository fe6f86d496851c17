//! The counts of a ballot scanner that does not send them to the ledger itself.
//!
//! ```text
//! entered (can be replaced) ─► signed with the closing report ─► batch ─► closing ─► embargo ends ─► opening
//! ```
//!
//! The batch only commits to the counts. The opening reveals those of the unit's own constituency, unless there are so
//! few ballots that it would reveal votes. It is also withheld if it may lack a few ballots (`scanner_secrecy`). A
//! notice then takes its place if the counts contradict the hand count.

use super::BallotCount;
use crate::context::DeskError;
use crate::storage::{ScannerCount, TrackedRecord};
use std::io;
use tamga_author::counting::{CountingError, CountsByConstituency, UnitSeed};
use tamga_ledger::kinds::{CELL_BALLOTS_MAX, ProtocolNotice};
use tamga_ledger::sign::Signer;
use tamga_platform::entropy::random_bytes;

/// The reason a scanner's counts were not saved.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("scanner_counts")]
pub(crate) enum ScannerError {
    /// The scanner's counts cannot be entered: the unit has no working scanner, the unit has not opened, or the counts
    /// have already been entered.
    #[error("the scanner's counts cannot be entered now")]
    NotExpected,
    /// The counts are not valid for the election's ballots.
    #[error(transparent)]
    Counts(#[from] CountingError),
    /// The counts could not be stored.
    #[error(transparent)]
    Desk(#[from] DeskError),
}

impl BallotCount {
    /// Whether the scanner's counts can be entered on this machine now.
    pub(crate) fn expects_scanner_counts(&self) -> bool {
        let scanner_sends =
            self.context.last_known_batches().is_some_and(|batches| batches.is_complete || batches.ballots > 0);
        self.context.can_report_scanner_failure() && !scanner_sends && self.context.day().has_begun()
    }

    /// Stores the scanner's final counts in place of any earlier ones. Constituencies without ballots may be omitted.
    pub(crate) fn enter_scanner_counts(&self, mut counts: CountsByConstituency) -> Result<(), ScannerError> {
        if !self.expects_scanner_counts() {
            return Err(ScannerError::NotExpected);
        }
        let is_too_large = |counts: &Vec<u64>| counts.iter().any(|count| *count > u64::from(CELL_BALLOTS_MAX));
        if let Some((constituency, _)) = counts.iter().find(|(_, counts)| is_too_large(counts)) {
            return Err(CountingError::Papers(*constituency).into());
        }
        let seed = random_bytes(self.context.entropy());
        self.filing().scanner_records(UnitSeed::new(seed), &counts)?;
        counts.retain(|_, counts| counts.iter().any(|count| *count > 0));
        let mut outcome = Err(ScannerError::NotExpected);
        let enter = |scanner: &mut ScannerCount| {
            if !scanner.is_signed() {
                *scanner = ScannerCount { counts: Some(counts), seed, ..ScannerCount::default() };
                outcome = Ok(());
            }
        };
        self.store.update_scanner(enter).map_err(DeskError::from)?;
        outcome
    }

    /// Whether the stored counts are these, apart from constituencies without ballots.
    pub(crate) fn has_scanner_counts(&self, counts: &CountsByConstituency) -> bool {
        let cast = counts.clone().into_iter().filter(|(_, counts)| counts.iter().any(|count| *count > 0));
        self.context.scanner_count().counts == Some(cast.collect())
    }

    /// Signs the ballot batch and its opening, and then sends the batch. Records that are already signed are signed
    /// again only after a rejection. `shown` is the scanner count that the members checked. Nothing is signed if the
    /// stored count no longer matches `shown`.
    pub(crate) async fn sign_scanner_counts(
        &self,
        members: &[&dyn Signer],
        shown: &ScannerCount,
    ) -> Result<(), DeskError> {
        let Some(counts) = &shown.counts else { return Ok(()) };
        let seed = UnitSeed::new(shown.seed);
        let (batch, opening) = self.filing().scanner_records(seed, counts).map_err(io::Error::other)?;
        let mut signed = shown.clone();
        if !shown.is_signed() {
            signed.batch = Some(self.context.sign_tracked(members, &batch)?);
        }
        if !shown.is_signed() || shown.rejection().is_some() {
            signed.opening = opening.map(|opening| self.context.sign_tracked(members, &opening)).transpose()?;
            let sign_notice = |_| self.context.sign_tracked(members, &ProtocolNotice::SCANNER_DIFFERS);
            signed.unused_notice = signed.opening.as_ref().map(sign_notice).transpose()?;
            signed.notice = None;
        }
        self.store.update_scanner(|scanner| {
            if *scanner == *shown {
                *scanner = signed;
            }
        })?;
        match self.context.scanner_count().batch.filter(TrackedRecord::is_pending) {
            Some(batch) => self.context.send_tracked(&batch).await,
            None => Ok(()),
        }
    }

    pub(crate) async fn report_scanner_counts(
        &self,
        members: &[&dyn Signer],
        counts: CountsByConstituency,
    ) -> Result<(), DeskError> {
        if self.expects_scanner_counts() {
            self.enter_scanner_counts(counts).map_err(io::Error::other)?;
        }
        self.sign_scanner_counts(members, &self.context.scanner_count()).await
    }

    /// Whether the record that reveals the scanner's counts may be sent yet. Like a protocol, it must wait until the
    /// embargo ends. It must also be safe to publish.
    pub(crate) fn may_open_scanner_count(&self) -> bool {
        let is_due = self.context.day().is_closed() && self.context.node_time_ms() >= self.protocol_due_ms();
        is_due && self.context.scanner_count().is_recorded() && self.scanner_withholding().is_none()
    }
}
