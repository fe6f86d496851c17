//! Signs and sends the members' reports.

use super::sequence_numbers::SequenceLane;
use super::{DeskError, ReportOutcome, UnitContext};
use crate::storage::MemberReport;
use std::io;
use tamga_author::author::check_writable;
use tamga_device::{DeliveryError, DeliveryStage, PendingRecord, SubmitOutcome};
use tamga_ledger::ids::{PublicKey, RecordId};
use tamga_ledger::kinds::{IdentificationVoid, Phase, Setup, StationPhase, UnitSetup};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::sign::Signer;
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::{Refusal, Verdict};

/// The maximum number of attempts to sign a report if its sequence number turns out to be taken already.
const SIGNING_ATTEMPTS_MAX: u32 = 3;

/// A report that members sign during voting.
#[derive(Clone, Copy)]
pub(crate) enum ReportBody<'a> {
    /// A change in the unit's phase.
    Phase(&'a StationPhase),
    /// An admitted voter has left without a ballot.
    Left(&'a IdentificationVoid),
    /// This unit's scanner has failed, or one of the station's mobile boxes was not used.
    Setup(UnitId, Setup),
}

impl UnitContext {
    /// Signs and sends a members' report, retrying with a new sequence number if the first is already used.
    pub(crate) async fn sign(&self, members: &[&dyn Signer], body: ReportBody<'_>) -> Result<ReportOutcome, DeskError> {
        let mut attempts = 1;
        loop {
            let (record, outcome) = self.sign_once(members, body).await?;
            let is_number_used =
                matches!(outcome, ReportOutcome::Refused(Refusal::SequenceUsed | Refusal::SequenceTooOld));
            if is_number_used || matches!(outcome, ReportOutcome::NotTaken(_)) {
                self.storage.journal().update(|day| day.reports.retain(|report| report.record != record))?;
            }
            if !is_number_used || attempts == SIGNING_ATTEMPTS_MAX {
                return Ok(outcome);
            }
            // The author has since signed on the command line or on another machine. If the ledger cannot be read, try
            // the next number anyway.
            let _ = self.catch_up().await;
            attempts += 1;
        }
    }

    async fn sign_once(
        &self,
        members: &[&dyn Signer],
        body: ReportBody<'_>,
    ) -> Result<(RecordId, ReportOutcome), DeskError> {
        let keys: Vec<PublicKey> = members.iter().map(|member| member.public_key()).collect();
        let takes_over = match body {
            ReportBody::Phase(phase) => phase.phase == Phase::Replace && phase.list_total > 0,
            ReportBody::Left(_) | ReportBody::Setup(..) => false,
        };
        self.resume_author(&keys, takes_over)?;
        let scope = Scope::Unit(self.unit);
        let (draft, phase, about) = match body {
            ReportBody::Phase(phase) => (self.builder.draft(scope, &keys, phase)?, phase.phase.number(), None),
            ReportBody::Left(left) => (self.builder.draft(scope, &keys, left)?, 0, Some(left.target)),
            ReportBody::Setup(unit, setup) => {
                let draft = self.builder.draft(Scope::Unit(unit), &keys, &UnitSetup { setup: setup.code() })?;
                (draft, 0, None)
            }
        };
        let shares = members.iter().map(|member| draft.share_with(*member)).collect::<Result<Vec<_>, _>>()?;
        self.storage.journal().update(|day| day.note_sequence(draft.record()))?;
        self.note_for_spare(draft.id(), draft.record())?;
        let submission = draft.merge(&shares)?;
        let record = submission.signed.id();
        let at_ms = self.clock.now_ms();
        self.device.keep(&submission)?;
        let report = MemberReport { record, phase, at_ms, leaf: None, refusal: 0, elsewhere: None, about, named: None };
        self.storage.journal().update(|day| match body {
            ReportBody::Phase(phase) => day.add_report(report, phase),
            ReportBody::Left(_) => day.reports.push(report),
            ReportBody::Setup(unit, setup) => day.reports.push(report.with_setup(unit, setup)),
        })?;
        if self.day().is_offline() {
            // The members have declared this machine offline, so do not wait for the nodes.
            return Ok((record, ReportOutcome::Kept));
        }
        Ok((record, self.submit_signed(&submission).await?))
    }

    /// Advances the author's sequence number past any numbers that were used elsewhere. Members can also sign records
    /// on other machines and from the command line, which uses up numbers too.
    ///
    /// Every new record of the members starts here, so this also refuses those of an older rules version.
    pub(crate) fn resume_author(&self, signers: &[PublicKey], takes_over: bool) -> Result<(), DeskError> {
        check_writable(self.election())?;
        if let Some(author) = signers.first().map(PublicKey::id) {
            let day = self.day();
            // A protocol that waits for the embargo has its numbers already, but is not in the spool yet.
            let drafted = day.count.as_ref().map_or(0, |count| count.last_sequence(&author));
            self.builder.resume(author, drafted);
            // Desk 1 and its spare keep their lanes, however often they take over from each other.
            let has_spare = self.spare().link.is_some();
            let takes_over = if has_spare { self.number() > 1 } else { takes_over || day.before.is_some() };
            let numbers = day.numbers.unwrap_or_default();
            let published = numbers.get(&author).copied().unwrap_or(0);
            let used = self.device.used_numbers(&author)?.sequence.max(self.builder.last_used(&author)).max(published);
            let lane = SequenceLane {
                unit: self.unit.unit,
                takes_over,
                device: self.device_id(),
                opens_ms: self.station.opens_ms,
            };
            self.builder.resume(author, lane.next(used, self.clock.now_ms()).saturating_sub(1));
        }
        Ok(())
    }

    /// Stores and sends a record that members have signed, and applies the verdict to the journal.
    pub(crate) async fn submit_signed(&self, submission: &Submission) -> Result<ReportOutcome, DeskError> {
        let record = submission.signed.id();
        if self.must_report_first() {
            self.device.keep(submission)?;
            return Ok(ReportOutcome::Kept);
        }
        let answered = match self.device.submit_for_verdict(submission).await {
            Ok(answered) => answered,
            Err(DeliveryError::Nodes(_)) => return Ok(ReportOutcome::Kept),
            Err(error) => return Err(error.into()),
        };
        self.apply_pending_verdicts()?;
        match answered.outcome {
            SubmitOutcome::Promised { promise, .. } => {
                let Some(judged) = promise.judged else { return Ok(ReportOutcome::Kept) };
                // The members have only just signed the record, so its ledger time is the current time.
                self.clock.compare_with_node(judged.time_ms);
                self.apply_verdict(&record, &judged)?;
                Ok(match judged.verdict {
                    Verdict::Accepted(flags) => ReportOutcome::Recorded(flags.iter().map(|flag| flag.code).collect()),
                    Verdict::Refused(refusal) => ReportOutcome::Refused(refusal),
                })
            }
            SubmitOutcome::Refused { refusal, .. } => {
                self.device.withdraw(&record)?;
                if refusal.code == Refusal::Embargo.slug() {
                    // Either this machine's clock is fast, or an act that it has not read yet has renewed the embargo.
                    // Keep the record for later.
                    self.clock.compare_with_node(refusal.time_ms);
                    self.refresh_facts().await;
                    return Ok(ReportOutcome::Kept);
                }
                if refusal.code == Refusal::SmallCell.slug() && self.withhold_refused_opening(&record)? {
                    return Ok(ReportOutcome::Kept);
                }
                Ok(ReportOutcome::NotTaken(refusal.text))
            }
        }
    }

    /// Updates the station journal with the verdicts on records that still await receipts, such as those stored while
    /// offline.
    pub(crate) fn apply_pending_verdicts(&self) -> io::Result<()> {
        let stages = self.device.stages();
        self.storage.journal().update(|day| {
            for PendingRecord { record, stage } in &stages {
                if let DeliveryStage::Judged(judged) = stage {
                    day.apply_verdict(record, judged);
                }
            }
        })
    }
}
