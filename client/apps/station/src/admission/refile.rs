//! Reports a voter again whose identification the ledger rejected after they had received a ballot.
//!
//! That happens in three cases. The identification was in flight when the connection dropped, the voter was given a
//! ballot offline, and the record then arrived too late. Or a cluster recovery lost the accepted record, and the ledger
//! rejected it the second time. Or the folder was restored from a backup (`restored`). Without a new record, the voter
//! could vote again unnoticed.
//!
//! The second record cannot be written earlier: if only the response was lost, the ledger would have two admissions of
//! one voter by this unit.

use super::restored::is_number_taken;
use super::{Admission, is_attested, read_secret};
use crate::context::{DeskError, ReportBody, ReportOutcome};
use std::sync::PoisonError;
use tamga_device::{DeliveryStage, PendingRecord};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Phase, StationPhase};
use tamga_ledger::promise::Judgement;
use tamga_ledger::sign::Signer;
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::{Refusal, Verdict};

impl Admission {
    /// Resends the identifications that were in flight when the connection dropped, and acts on their verdicts.
    ///
    /// # Errors
    /// [`DeskError::Device`] if the station is offline. The identifications are then retried later.
    pub(crate) async fn resend_unanswered(&self) -> Result<(), DeskError> {
        for record in self.context.day().unanswered.unwrap_or_default() {
            if let Some(submission) = self.context.device().submission(&record)? {
                let answered = self.context.device().submit_for_verdict(&submission).await?;
                if let Some(judged) = answered.outcome.judged() {
                    self.refile_if_rejected(&record, judged)?;
                } else {
                    // The nodes refused to take it, so it is not in the ledger.
                    self.refile(&record, Refusal::AttestationInvalid, None)?;
                    self.context.device().withdraw(&record)?;
                }
            }
            self.store.update(|day| day.forget_unanswered(&record))?;
        }
        Ok(())
    }

    /// Acts on the rejections that have no receipt yet. After a recovery, receipts may take much longer than verdicts.
    pub(crate) fn refile_pending(&self) -> Result<(), DeskError> {
        for PendingRecord { record, stage } in self.context.device().stages() {
            if let DeliveryStage::Judged(judged) = stage {
                self.refile_if_rejected(&record, &judged)?;
            }
        }
        Ok(())
    }

    /// Stores a second record if `record` is a rejected identification on which a voter has, or is due, a ballot. Call
    /// this before the record leaves the spool. It is idempotent.
    pub(crate) fn refile_if_rejected(&self, record: &RecordId, judged: &Judgement) -> Result<(), DeskError> {
        match judged.verdict {
            Verdict::Refused(refusal) => self.refile(record, refusal, Some(judged.leaf.get())),
            Verdict::Accepted(_) => Ok(()),
        }
    }

    fn refile(&self, record: &RecordId, refusal: Refusal, leaf: Option<u64>) -> Result<(), DeskError> {
        let _numbering = self.numbering.lock().unwrap_or_else(PoisonError::into_inner);
        let visit = self
            .context
            .journal()
            .day()
            .visits_with_ballot()
            .find(|visit| visit.records.last() == Some(record))
            .cloned();
        let Some(visit) = visit else { return Ok(()) };
        // Desk 1 has the same record now, and two second records would count the voter twice.
        if self.context.room().is_handed_over {
            return Ok(());
        }
        let Some(rejected) = self.context.device().submission(record)? else { return Ok(()) };
        // A record that a cluster recovery has lost was accepted once, so its number was never at fault.
        if is_number_taken(refusal) && visit.leaves.is_empty() {
            self.renumber_after(&rejected)?;
        }
        // The builder repeats an offline identification only for this reason.
        let refusal = if is_number_taken(refusal) { Refusal::SequenceTooOld } else { refusal };
        let Some(second) = self.store_second_record(&rejected, refusal)? else { return Ok(()) };
        Ok(self.store.update(|day| {
            if let Some(visit) = day.visits.values_mut().find(|visit| visit.records.last() == Some(record)) {
                visit.records.push(second.signed.id());
                // A leaf from before a recovery now belongs to another record.
                visit.leaves.clear();
            }
            day.identified_offline += u32::from(is_attested(&rejected) && !is_attested(&second));
            // The second record's verdict decides whether there is a conflict.
            day.conflicts.retain(|conflict| Some(conflict.leaf) != leaf || conflict.first.is_some());
        })?)
    }

    /// Stores the record that replaces `rejected`, or finds the one that was stored just before a power cut. Returns
    /// `None` if the ledger would accept no other record either.
    fn store_second_record(&self, rejected: &Submission, refusal: Refusal) -> Result<Option<Submission>, DeskError> {
        let id = rejected.signed.id();
        let Some(secret) = read_secret(rejected) else { return Ok(None) };
        for later in self.context.device().waiting().iter().skip_while(|record| **record != id).skip(1) {
            let later = self.context.device().submission(later)?;
            if later.as_ref().and_then(read_secret).is_some_and(|other| other.tag == secret.tag) {
                return Ok(later);
            }
        }
        let was_unanswered = self.context.journal().day().unanswered.iter().flatten().any(|record| *record == id);
        let second = self.context.builder().refile_identification(
            self.context.device_key(),
            rejected,
            refusal,
            self.next_device_counter()?,
            !was_unanswered,
        )?;
        if let Some(second) = &second {
            self.context.device().keep(second)?;
        }
        Ok(second)
    }

    pub(crate) async fn report(
        &self,
        members: &[&dyn Signer],
        phase: &StationPhase,
    ) -> Result<ReportOutcome, DeskError> {
        if phase.phase == Phase::Open && self.context.is_corrected() {
            return Err(DeskError::Corrected);
        }
        if [Phase::OfflineEnd.code(), Phase::Close.code()].contains(&phase.phase) && self.context.day().is_offline() {
            // Offline identifications after this report are flagged, so try to send them first. If the nodes do not
            // answer, they are sent after it.
            let _ = self.resend_unanswered().await;
            self.refile_pending()?;
        }
        self.context.sign(members, ReportBody::Phase(phase)).await
    }
}
