//! Drafts the hand protocol, collects the members' signatures, and sends it once the embargo has ended.

use super::BallotCount;
use crate::context::{DeskError, ReportOutcome};
use crate::storage::{Count, MemberSignature};
use std::io;
use std::sync::PoisonError;
use tamga_author::author::{Share, check_protocol};
use tamga_author::counting::Opening;
use tamga_author::paper_protocol::Sheet;
use tamga_ledger::ids::{KeyId, PublicKey, RecordId};
use tamga_ledger::kinds::Protocol;
use tamga_ledger::record::Scope;
use tamga_ledger::sign::Signer;

/// An extra delay after the embargo, because the nodes' clocks may differ from this machine's.
const AFTER_EMBARGO_MS: u64 = 60_000;

impl BallotCount {
    pub(crate) fn draft_protocol(&self, signers: &[PublicKey], seals: Vec<String>) -> Result<(), DeskError> {
        self.draft_protocol_with_dissent(signers, seals, &[])
    }

    /// Like [`draft_protocol`](Self::draft_protocol), but also records which members have a dissenting opinion. They
    /// need not be among the signers.
    pub(crate) fn draft_protocol_with_dissent(
        &self,
        signers: &[PublicKey],
        seals: Vec<String>,
        dissenting: &[KeyId],
    ) -> Result<(), DeskError> {
        let day = self.context.day();
        let sheet = self.sheet(None, &[]);
        let (Some(count), Some(sheet)) = (&day.count, sheet) else { return Ok(()) };
        if count.typed.len() < 2 || !count.unresolved_fields().is_empty() {
            return Ok(());
        }
        // A stale page was resubmitted. A new draft would overwrite the openings of the protocol that is being sent.
        if count.is_signed() && count.refusal == 0 {
            return Ok(());
        }
        let unit = self.context.unit();
        let (mut protocol, openings) = self.build_protocol(&sheet, count)?;
        protocol.seals.clone_from(&seals);
        protocol.explanation = count.explanation;
        // An ordered recount outranks a plain protocol, so its own corrections must be recounts too.
        let order = self.context.recount_order();
        if order.is_some() {
            protocol.basis = tamga_ledger::kinds::ProtocolBasis::Recount.code();
        }
        protocol.dissenting = dissenting.to_vec();
        // Otherwise a member who refuses to sign would be shown as absent.
        protocol.present = dissenting.iter().copied().filter(|id| signers.iter().all(|key| key.id() != *id)).collect();
        check_protocol(sheet.form, &protocol)?;
        // The higher sequence number wins if versions arrive out of order, even when their authors differ.
        if let Some((author, earlier)) = signers.first().zip(day.corrected.as_ref().and_then(Count::decode_draft)) {
            self.context.builder().resume(author.id(), earlier.record().sequence);
        }
        self.context.resume_author(signers, false)?;
        let draft = self.context.builder().draft(Scope::Unit(unit), signers, &protocol)?;
        let draft = draft.with_recount_order(self.context.election(), order.as_slice(), self.context.node_time_ms())?;
        let draft = match count.corrects {
            Some(earlier) => draft.superseding(earlier)?,
            None => draft,
        };
        let attachments = self.draft_attachments(count, &draft, signers, &openings)?;
        self.set_protocol_refusal(None);
        Ok(self.store.update(|day| {
            if let Some(count) = &mut day.count {
                count.discard_draft();
                count.draft = draft.bytes().to_vec();
                count.seals = Some(seals);
                count.attach(attachments);
            }
        })?)
    }

    /// Builds the protocol's body from the agreed figures, and returns it with the openings of its hidden cells.
    pub(super) fn build_protocol(&self, sheet: &Sheet<'_>, count: &Count) -> io::Result<(Protocol, Vec<Opening>)> {
        let seed = self.unit_seed()?;
        self.filing().hand_protocol(sheet, &count.figures(), &seed).map_err(io::Error::other)
    }

    pub(crate) fn protocol_refusal(&self) -> Option<String> {
        self.protocol_refusal.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(super) fn set_protocol_refusal(&self, reason: Option<String>) {
        *self.protocol_refusal.lock().unwrap_or_else(PoisonError::into_inner) = reason;
    }

    pub(crate) async fn sign_protocol(
        &self,
        shown: &RecordId,
        signer: &dyn Signer,
    ) -> Result<Option<ReportOutcome>, DeskError> {
        let Some(count) = self.context.day().count else { return Ok(None) };
        let Some(draft) = count.decode_draft().filter(|draft| draft.id() == *shown) else { return Ok(None) };
        let Share { key, signature } = draft.share_with(signer)?;
        let attached = count.sign_attachments(signer)?;
        let now_ms = self.context.node_time_ms();
        self.store.update(|day| {
            let count = day.count.as_mut().filter(|count| count.record() == Some(draft.id()));
            if let Some(count) = count.filter(|count| count.shares.iter().all(|share| share.key != key)) {
                count.shares.push(MemberSignature { key, signature });
                count.add_attachment_signatures(attached);
                count.signed_ms = Some(now_ms);
            }
        })?;
        self.send_count().await
    }

    pub(crate) fn protocol_due_ms(&self) -> u64 {
        self.context.embargo_end_ms().saturating_add(AFTER_EMBARGO_MS)
    }

    /// Whether there is a signed protocol that has not been queued for delivery yet.
    pub(crate) fn has_unsent_protocol(&self) -> bool {
        let count = self.context.day().count.filter(|count| count.is_signed() && count.leaf.is_none());
        count.and_then(|count| count.record()).is_some_and(|record| !self.context.device().waiting().contains(&record))
    }

    /// Sends whichever records are ready: the protocol notice during the embargo, then the protocol, then its cell
    /// proofs. Returns the protocol's outcome if this call sent it.
    pub(crate) async fn send_count(&self) -> Result<Option<ReportOutcome>, DeskError> {
        self.withdraw_corrected()?;
        let outcome = self.send_protocol().await?;
        self.send_attachments().await?;
        Ok(outcome)
    }

    /// Takes a protocol that no node has seen out of the spool once its correction is signed. If somebody submitted the
    /// printed correction first, the ledger would reject the earlier version and list that against the station.
    fn withdraw_corrected(&self) -> Result<(), DeskError> {
        let Some(earlier) = self.signed_count().and_then(|count| count.corrects) else { return Ok(()) };
        if self
            .context
            .waiting()
            .iter()
            .any(|one| one.record == earlier && one.stage == tamga_device::DeliveryStage::NotSent)
        {
            self.context.device().withdraw(&earlier)?;
        }
        Ok(())
    }

    async fn send_protocol(&self) -> Result<Option<ReportOutcome>, DeskError> {
        if !self.has_unsent_protocol() || self.context.node_time_ms() < self.protocol_due_ms() {
            return Ok(None);
        }
        let Some(submission) = self.context.day().count.and_then(|count| count.submission()) else { return Ok(None) };
        let outcome = self.context.submit_signed(&submission).await?;
        if let ReportOutcome::NotTaken(reason) = &outcome {
            self.store.update(|day| day.count.iter_mut().for_each(Count::discard_draft))?;
            self.set_protocol_refusal(Some(reason.clone()));
        }
        Ok(Some(outcome))
    }

    /// Makes a corrected protocol's part (its secret counts and blinding factors) the current one. Does nothing until
    /// the ledger has accepted the correction.
    pub(crate) fn promote_corrected_part(&self) -> io::Result<()> {
        // Hold the lock throughout, so that a new correction cannot start and have its part promoted instead.
        let journal = self.context.journal();
        if !journal.day().count.as_ref().is_some_and(|count| count.corrects.is_some() && count.is_recorded()) {
            return Ok(());
        }
        self.promote_next_part()
    }

    /// Returns the signed protocol that a scan would show, unless the ledger has rejected it.
    pub(crate) fn signed_count(&self) -> Option<Count> {
        self.context.day().count.filter(|count| count.is_signed() && count.refusal == 0)
    }
}
