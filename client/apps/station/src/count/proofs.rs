//! Drafts and sends a protocol's notice and proofs.
//!
//! ```text
//! signed ─► notice, while the embargo lasts ─► protocol ─► accepted ─► proofs, with the holders' encrypted shares
//! ```

use super::BallotCount;
use crate::context::{DeskError, ReportOutcome};
use crate::storage::{Attachment, Count, ProofStatus};
use tamga_author::author::Draft;
use tamga_author::counting::{Opening, ShareRecipients};
use tamga_device::DeliveryStage;
use tamga_ledger::commitment::commit;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::ProtocolNotice;
use tamga_ledger::record::Scope;
use tamga_ledger::sign::Signer;

impl BallotCount {
    /// Drafts the records that members sign together with `protocol`.
    ///
    /// No new proof is drafted for a cell that already has one in the ledger. If the holders are not known yet, the
    /// protocol is signed without proofs, and the members are asked to sign the proofs later.
    pub(super) fn draft_attachments(
        &self,
        count: &Count,
        protocol: &Draft,
        signers: &[PublicKey],
        openings: &[Opening],
    ) -> Result<Vec<Attachment>, DeskError> {
        let mut drafts = Vec::new();
        // An act can renew the embargo until the unit's counts are public, so a first protocol always gets a notice.
        // It is only sent if the protocol is held back.
        if count.corrects.is_none() || self.context.node_time_ms() < self.context.embargo_end_ms() {
            self.context.resume_author(signers, false)?;
            let notice = ProtocolNotice { protocol: protocol.id() };
            drafts.push(self.context.builder().draft(Scope::Unit(self.context.unit()), signers, &notice)?);
        }
        if let Some(recipients) = self.context.share_recipients() {
            let unproven = select_openings(count, openings, |status| *status != ProofStatus::Recorded);
            drafts.extend(self.draft_proofs(signers, &recipients, &unproven)?);
        }
        Ok(drafts.iter().map(Attachment::from_draft).collect())
    }

    /// Drafts the proofs of the given hidden cells, and gives each record a sequence number that other machines will
    /// not use.
    fn draft_proofs(
        &self,
        signers: &[PublicKey],
        recipients: &ShareRecipients,
        openings: &[Opening],
    ) -> Result<Vec<Draft>, DeskError> {
        let mut drafts = Vec::new();
        for proven in self.context.builder().prove_cells(self.context.unit(), recipients, openings)? {
            self.context.resume_author(signers, false)?;
            drafts.push(self.context.builder().draft_proven(signers, self.context.unit(), recipients, proven)?);
        }
        Ok(drafts)
    }

    pub(crate) async fn prove_again(&self, members: &[&dyn Signer]) -> Result<(), DeskError> {
        let count = self.context.day().count.filter(|count| count.is_signed() && count.refusal == 0);
        let (Some(count), Some(sheet)) = (count, self.sheet(None, &[])) else { return Ok(()) };
        let status = count.proof_status();
        if status == ProofStatus::Pending {
            return Ok(());
        }
        let recipients = self.context.share_recipients().ok_or(DeskError::HoldersUnknown)?;
        let (_, mut openings) = self.build_protocol(&sheet, &count)?;
        if status.needs_new_proof() {
            openings = select_openings(&count, &openings, ProofStatus::needs_new_proof);
        }
        let signers: Vec<PublicKey> = members.iter().map(|member| member.public_key()).collect();
        let mut attachments = Vec::new();
        for draft in self.draft_proofs(&signers, &recipients, &openings)? {
            let shares = members.iter().map(|member| draft.share_with(*member)).collect::<Result<Vec<_>, _>>()?;
            attachments.push(Attachment::from_draft(&draft).with_signatures(&shares));
        }
        self.store.update(|day| {
            // Proving takes a second, in which the form may have been sent twice or a correction started.
            if let Some(current) = day.count.as_mut().filter(|current| **current == count) {
                current.attach(attachments);
            }
        })?;
        self.send_attachments().await
    }

    /// Sends the protocol notice during the embargo, and the cell proofs once the ledger has the protocol.
    pub(super) async fn send_attachments(&self) -> Result<(), DeskError> {
        let Some(count) = self.context.day().count.filter(|count| count.is_signed()) else { return Ok(()) };
        let is_held = count.leaf.is_none() && self.context.node_time_ms() < self.context.embargo_end_ms();
        let is_due = |attachment: &&Attachment| if attachment.is_proof() { count.is_recorded() } else { is_held };
        for attachment in count.pending_attachments().filter(is_due) {
            if let Some(reason) = self.send_attachment(attachment).await? {
                self.store.update(|day| {
                    day.count.iter_mut().for_each(|count| count.reject_attachment(&attachment.id, reason.clone()));
                })?;
            }
        }
        Ok(())
    }

    /// Queues a protocol notice or cell proof for delivery, unless it is queued already. If the nodes refused to take
    /// the record, returns their reason.
    async fn send_attachment(&self, attachment: &Attachment) -> Result<Option<String>, DeskError> {
        let spooled = self.context.device().stages().into_iter().find(|waiting| waiting.record == attachment.id);
        match (spooled.map(|waiting| waiting.stage), attachment.submission()) {
            (Some(DeliveryStage::Refused { text, .. }), _) => {
                self.context.device().withdraw(&attachment.id)?;
                Ok(Some(text))
            }
            (None, Some(submission)) => match self.context.submit_signed(&submission).await? {
                ReportOutcome::NotTaken(reason) => Ok(Some(reason)),
                _ => Ok(None),
            },
            _ => Ok(None),
        }
    }

    /// Returns the number of proofs that the signed protocol needs and that are neither queued for delivery nor in the
    /// ledger.
    pub(crate) fn proofs_not_sent(&self) -> usize {
        let Some(count) = self.context.day().count.filter(|count| count.is_signed() && !self.has_part()) else {
            return 0;
        };
        let spooled = self.context.device().waiting();
        let unsent = count.pending_attachments().filter(|one| one.is_proof() && !spooled.contains(&one.id));
        unsent.count() + usize::from(count.proof_status().needs_new_proof())
    }
}

/// Returns the `openings` of the hidden cells whose proof status satisfies `is_wanted`.
fn select_openings(count: &Count, openings: &[Opening], is_wanted: impl Fn(&ProofStatus) -> bool) -> Vec<Opening> {
    let status =
        |opening: &Opening| count.cell_status(opening.constituency, &commit(&opening.counts, &opening.blinding));
    openings.iter().filter(|opening| is_wanted(&status(opening))).cloned().collect()
}
