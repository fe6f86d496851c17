//! Works out what remains to be done before the station's machine may be switched off.

use super::Delivery;
use crate::context::DeskError;
use crate::count::WithheldReason;
use crate::storage::{Count, Day, ProofStatus};
use tamga_ledger::ids::RecordId;

/// A task on the station's end-of-day checklist.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EveningTask {
    /// Get the scanner's counts into the ledger, or report that the scanner has failed.
    SendScannerCounts,
    ClosePolls,
    SignProtocol,
    /// Wait until the ledger has accepted the protocol.
    SendProtocol,
    /// Submit the cell proofs for the hidden counts to the ledger, together with the holders' shares.
    ProveHiddenCounts,
    /// Give the commission the file that opens the hidden counts (rules versions 1 to 3).
    HandOverPart,
    /// File the protocol of a recount that a legal act has ordered.
    FileRecount,
    /// Wait until the nodes have the scan that a member has attached.
    SendScan,
    /// Wait until every record has a verified receipt.
    DeliverRecords,
}

/// Something that has not reached the results, and that waiting will not fix.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Obstacle {
    ProtocolBlocked,
    /// The scanner's counts were rejected, or were lost with the computer that signed their batch.
    ScannerCountsMissing,
    ScanRejected,
    /// The ledger rejected the identification of a voter who received a ballot.
    AdmissionsRejected,
    /// Identifications arrived after the Voting seal, so two organisations must confirm them.
    AdmissionsLate,
    /// The paper list has voters from before a takeover whom the ledger does not count.
    AdmissionsMissing,
    /// The computer that filed the protocol failed before it sent the proofs of the hidden counts.
    ProofsMissing,
}

impl Obstacle {
    /// Returns the task that must not be shown as done.
    pub(crate) const fn task(self) -> EveningTask {
        match self {
            Self::ProtocolBlocked => EveningTask::SendProtocol,
            Self::ScannerCountsMissing => EveningTask::SendScannerCounts,
            Self::ScanRejected => EveningTask::SendScan,
            Self::AdmissionsRejected | Self::AdmissionsLate | Self::AdmissionsMissing => EveningTask::DeliverRecords,
            Self::ProofsMissing => EveningTask::ProveHiddenCounts,
        }
    }
}

impl Delivery {
    pub(crate) fn obstacles(&self) -> Vec<Obstacle> {
        let has_late_admissions = self.context.annex().content().has_late_admissions.is_some();
        let found = [
            self.lacks_admissions().then_some(Obstacle::AdmissionsMissing),
            self.context.lacks_proofs_from_elsewhere().then_some(Obstacle::ProofsMissing),
            has_late_admissions.then_some(Obstacle::AdmissionsLate),
            self.context.is_protocol_blocked().then_some(Obstacle::ProtocolBlocked),
            self.lacks_scanner_counts().then_some(Obstacle::ScannerCountsMissing),
            self.current_scan().and_then(|scan| scan.record.rejection).map(|_| Obstacle::ScanRejected),
            self.context.day().conflicts.iter().any(|one| one.first.is_none()).then_some(Obstacle::AdmissionsRejected),
        ];
        found.into_iter().flatten().collect()
    }

    fn lacks_admissions(&self) -> bool {
        let day = self.context.day();
        let total = |[own, other]: [u32; 2]| u64::from(own) + u64::from(other);
        day.before.map_or(0, total) > day.elsewhere.map_or(0, |elsewhere| total(elsewhere.admitted))
    }

    fn lacks_scanner_counts(&self) -> bool {
        let scanner = self.context.scanner_count();
        if scanner.is_signed() || scanner.is_too_late() {
            return scanner.rejection().is_some();
        }
        let day = self.context.day();
        let is_replacement = day.is_new_here() || day.before.is_some() || self.admission.has_forgotten_voters();
        // Fewer ballots are never published.
        let ballots_min = u64::from(self.context.election().cell_papers_min);
        let is_due = self
            .context
            .last_known_batches()
            .is_some_and(|batches| batches.is_complete && batches.ballots >= ballots_min);
        let home = self.context.definition().shown_constituency(self.context.unit().station);
        is_replacement
            && is_due
            && home > 0
            && !day.has_scanner_failed(self.context.unit())
            && self.context.scanned_counts(home).is_none()
    }

    /// Returns the steps that apply to this unit, in order, and whether each is done.
    pub(crate) fn checklist(&self) -> Vec<(EveningTask, bool)> {
        let day = self.context.day();
        let count = day.count.clone().unwrap_or_default();
        let is_begun_here = count.has_begun() || count.corrects.is_some();
        let is_filed_elsewhere = !is_begun_here && self.context.hand_ballots_in_ledger().is_some();
        let mut tasks = Vec::new();
        if self.context.has_scanner() {
            tasks.push((EveningTask::SendScannerCounts, self.is_scanner_done(&day)));
        }
        tasks.push((EveningTask::ClosePolls, day.is_closed()));
        tasks.push((EveningTask::SignProtocol, is_filed_elsewhere || (count.is_signed() && count.refusal == 0)));
        tasks.push((EveningTask::SendProtocol, is_filed_elsewhere || count.is_recorded()));
        tasks.extend(
            self.context.recount_order().map(|_| (EveningTask::FileRecount, self.context.awaited_recount().is_none())),
        );
        tasks.extend(self.hidden_counts_task(&count));
        let scan = self.current_scan().filter(|scan| scan.record.rejection.is_none());
        tasks.extend(scan.map(|scan| (EveningTask::SendScan, scan.is_stored)));
        tasks.push((
            EveningTask::DeliverRecords,
            self.not_sent() == 0 && self.context.waiting().is_empty() && !self.context.is_protocol_unchecked(),
        ));
        tasks
    }

    pub(crate) fn can_switch_off(&self) -> bool {
        if self.context.is_further() {
            return self.context.room().is_handed_over && self.context.waiting().is_empty();
        }
        self.checklist().iter().all(|(_, is_done)| *is_done)
    }

    fn is_scanner_done(&self, day: &Day) -> bool {
        let scanner = self.context.scanner_count();
        if scanner.is_signed() {
            let is_withheld = self.counting.scanner_withholding() == Some(WithheldReason::WhileProtocolStands);
            return scanner.is_recorded()
                && (is_withheld || scanner.opening.is_none_or(|opening| !opening.is_pending()));
        }
        day.has_scanner_failed(self.context.unit())
            || scanner.is_too_late()
            || self.context.last_known_batches().is_some_and(|batches| batches.is_complete)
    }

    fn hidden_counts_task(&self, count: &Count) -> Option<(EveningTask, bool)> {
        if !self.counting.has_part() {
            let status = count.proof_status();
            let is_done = status == ProofStatus::Recorded;
            return (status != ProofStatus::NotNeeded).then_some((EveningTask::ProveHiddenCounts, is_done));
        }
        // Even an empty cell has a blinding factor that the commission needs.
        let has_cells = !count.protocol()?.cells.is_empty();
        has_cells
            .then(|| (EveningTask::HandOverPart, self.context.annex().content().part_handed_over == count.record()))
    }

    /// Records that the commission has received the secret file needed to open this protocol's hidden counts.
    pub(crate) fn mark_part_handed_over(&self, protocol: RecordId) -> Result<(), DeskError> {
        Ok(self.store.set_part_handed_over(protocol)?)
    }
}
