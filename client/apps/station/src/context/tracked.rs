//! Signs and sends the records that the annex keeps: the scanner's counts and the filed cases.
//!
//! A record is saved in the annex before it is queued for delivery, and queued again until it has a verdict. A power
//! cut therefore loses none, and the ledger ignores duplicates.

use super::{DeskError, ReportOutcome, UnitContext};
use crate::storage::TrackedRecord;
use std::io;
use tamga_ledger::ids::{PublicKey, RecordId};
use tamga_ledger::kinds::Body;
use tamga_ledger::promise::Judgement;
use tamga_ledger::record::Scope;
use tamga_ledger::sign::Signer;
use tamga_ledger::verdict::{Refusal, Verdict};

impl UnitContext {
    /// Signs a record about this unit. The caller must save it in the annex, the part of the station journal that holds
    /// scanner counts and cases.
    pub(crate) fn sign_tracked(&self, members: &[&dyn Signer], body: &impl Body) -> Result<TrackedRecord, DeskError> {
        let keys: Vec<PublicKey> = members.iter().map(|member| member.public_key()).collect();
        self.resume_author(&keys, false)?;
        let draft = self.builder().draft(Scope::Unit(self.unit()), &keys, body)?;
        let shares = members.iter().map(|member| draft.share_with(*member)).collect::<Result<Vec<_>, _>>()?;
        self.storage.journal().update(|day| day.note_sequence(draft.record()))?;
        Ok(TrackedRecord::new(draft.merge(&shares)?.signed))
    }

    /// Queues a saved record for delivery and, unless the station is offline, waits for its verdict.
    pub(crate) async fn send_tracked(&self, record: &TrackedRecord) -> Result<(), DeskError> {
        if self.day().is_offline() {
            self.device().keep(&record.submission())?;
        } else if let ReportOutcome::NotTaken(reason) = self.submit_signed(&record.submission()).await? {
            self.reject_tracked(&record.id, reason)?;
        }
        Ok(())
    }

    /// Stores the ledger's verdict on the record `id` if that record is in the station journal's annex. The annex holds
    /// the scanner's counts and the filed cases.
    pub(crate) fn apply_tracked_verdict(&self, id: &RecordId, judged: &Judgement) -> io::Result<()> {
        match &judged.verdict {
            Verdict::Accepted(_) => self.update_tracked(id, |record| {
                record.leaf = Some(judged.leaf.get());
                record.rejection = None;
                record.refusal = None;
            }),
            Verdict::Refused(Refusal::SmallCell) if self.withhold_refused_opening(id)? => Ok(()),
            Verdict::Refused(refusal) => {
                self.update_tracked(id, |record| record.reject(refusal.text(), Some(refusal.number())))
            }
        }
    }

    pub(crate) fn reject_tracked(&self, id: &RecordId, reason: String) -> io::Result<()> {
        self.update_tracked(id, |record| record.reject(&reason, None))
    }

    fn update_tracked(&self, id: &RecordId, change: impl FnOnce(&mut TrackedRecord)) -> io::Result<()> {
        self.storage.annex().update(|annex| {
            if let Some(record) = annex.record_mut(id) {
                change(record);
            }
        })
    }
}
