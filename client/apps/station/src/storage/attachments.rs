//! The records that accompany a protocol: its notice, and the proofs of its hidden cells.
//!
//! Members sign them together with the protocol. They stay in the station journal until the ledger has them, so a power
//! cut loses none of them.

use super::{Count, MemberSignature};
use minicbor::{Decode, Encode};
use tamga_author::author::{AuthorError, Draft, Share};
use tamga_ledger::commitment::Commitment;
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::{CellProof, Content, ShareComplaint};
use tamga_ledger::promise::Judgement;
use tamga_ledger::record::Record;
use tamga_ledger::sign::Signer;
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::Verdict;

/// The maximum number of times that a protocol notice or cell proof is sent if nodes keep rejecting it. Retrying can
/// help, because a node that has not yet applied a protocol rejects its cell proofs.
const REJECTIONS_MAX: u8 = 5;

/// A record that accompanies a protocol (a protocol notice or a cell proof), tracked from its draft to its verdict.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct Attachment {
    #[n(0)]
    pub(crate) id: RecordId,
    /// The encoded record. It is dropped once the ledger has accepted it.
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    record: Vec<u8>,
    /// The shares, encrypted for the holders. They are dropped once the ledger has accepted the record.
    #[n(2)]
    #[cbor(with = "minicbor::bytes")]
    ciphertexts: Vec<u8>,
    #[n(3)]
    author: Option<KeyId>,
    #[n(4)]
    sequence: u64,
    /// The constituency and commitment of each cell that this record proves. Empty for a protocol notice.
    #[n(5)]
    cells: Vec<(u32, Commitment)>,
    #[n(6)]
    signatures: Vec<MemberSignature>,
    #[n(7)]
    is_accepted: bool,
    #[n(8)]
    rejections: u8,
    /// The error message from the last time the nodes rejected this record, in English.
    #[n(9)]
    reason: String,
    /// Whether the ledger has upheld a holder's complaint about this cell proof.
    #[n(10)]
    has_complaint: bool,
}

impl Attachment {
    pub(crate) fn from_draft(draft: &Draft) -> Self {
        let record = draft.record();
        let body = Content::decode_as::<CellProof>(record).ok();
        let cells = body.iter().flat_map(|body| &body.proof.cells);
        Self {
            id: draft.id(),
            record: draft.bytes().to_vec(),
            ciphertexts: draft.confidential().to_vec(),
            author: record.author_key(),
            sequence: record.sequence,
            cells: cells.map(|cell| (cell.constituency, cell.commitment)).collect(),
            signatures: Vec::new(),
            is_accepted: false,
            rejections: 0,
            reason: String::new(),
            has_complaint: false,
        }
    }

    pub(crate) fn with_signatures(self, shares: &[Share]) -> Self {
        let signatures =
            shares.iter().map(|share| MemberSignature { key: share.key, signature: share.signature }).collect();
        Self { signatures, ..self }
    }

    pub(crate) const fn is_proof(&self) -> bool {
        !self.cells.is_empty()
    }

    const fn has_failed(&self) -> bool {
        self.rejections >= REJECTIONS_MAX && !self.is_accepted
    }

    const fn is_pending(&self) -> bool {
        !self.is_accepted && !self.has_failed()
    }

    fn draft(&self) -> Result<Draft, AuthorError> {
        Draft::from_parts(&self.record, self.ciphertexts.clone())
    }

    /// Returns the signed record, or `None` if a signature is missing.
    pub(crate) fn submission(&self) -> Option<Submission> {
        let shares: Vec<Share> =
            self.signatures.iter().map(|signed| Share { key: signed.key, signature: signed.signature }).collect();
        self.draft().ok()?.merge(&shares).ok()
    }
}

/// The status of the cell proofs for a protocol's hidden cells.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProofStatus {
    /// The protocol has no hidden ballots.
    NotNeeded,
    /// The proofs have not been recorded yet. They are waiting for signatures, for the protocol or for a connection.
    Pending,
    /// The ledger has a proof of every hidden cell.
    Recorded,
    /// A cell has no proof, for example because the holders were not known when the protocol was drafted.
    Missing,
    /// The nodes rejected a cell proof. Holds the reason, in English.
    Rejected(String),
    /// A holder has proved that the share it received from this unit is invalid.
    Complaint,
}

impl ProofStatus {
    /// Whether the members have to sign a new proof. Until they do, the hidden ballots are left out of all totals.
    #[must_use]
    pub(crate) const fn needs_new_proof(&self) -> bool {
        matches!(self, Self::Missing | Self::Rejected(_) | Self::Complaint)
    }
}

impl Count {
    /// Returns the progress of the drafted protocol's proofs.
    #[must_use]
    pub fn proof_status(&self) -> ProofStatus {
        let cells = self.protocol().map(|protocol| protocol.cells).unwrap_or_default();
        let mut status = ProofStatus::NotNeeded;
        for cell in cells.iter().filter(|cell| cell.papers > 0) {
            match self.cell_status(cell.constituency, &cell.commitment) {
                found if found.needs_new_proof() => return found,
                found if status != ProofStatus::Pending => status = found,
                _ => {}
            }
        }
        status
    }

    /// Returns the proof status of one hidden cell. As in the ledger, only the cell's newest proof counts.
    pub(crate) fn cell_status(&self, constituency: u32, commitment: &Commitment) -> ProofStatus {
        let cell = (constituency, *commitment);
        let proofs = || self.attachments().iter().rev().filter(|proof| proof.cells.contains(&cell));
        let newest = proofs().find(|proof| !proof.has_failed());
        match (newest, proofs().next().filter(|proof| proof.has_failed())) {
            (Some(proof), _) if proof.is_pending() => ProofStatus::Pending,
            (Some(proof), _) if !proof.has_complaint => ProofStatus::Recorded,
            (_, Some(failed)) => ProofStatus::Rejected(failed.reason.clone()),
            (Some(_), None) => ProofStatus::Complaint,
            (None, None) => ProofStatus::Missing,
        }
    }

    /// Returns the total number of protocol notices and cell proofs. The total changes whenever a new proof is signed.
    pub(crate) fn attachment_count(&self) -> usize {
        self.attachments().len()
    }

    fn attachments(&self) -> &[Attachment] {
        self.attachments.as_deref().unwrap_or_default()
    }

    /// Returns the protocol notices and cell proofs that have no final outcome yet.
    pub(crate) fn pending_attachments(&self) -> impl Iterator<Item = &Attachment> {
        self.attachments().iter().filter(|attachment| attachment.is_pending())
    }

    /// Returns the cell proofs that the ledger has accepted. They are kept when the draft protocol is discarded.
    pub(crate) fn accepted_proofs(&self) -> Option<Vec<Attachment>> {
        let accepted = self.attachments().iter().filter(|attachment| attachment.is_proof() && attachment.is_accepted);
        Some(accepted.cloned().collect::<Vec<_>>()).filter(|accepted| !accepted.is_empty())
    }

    pub(crate) fn attach(&mut self, attachments: Vec<Attachment>) {
        if !attachments.is_empty() {
            self.attachments.get_or_insert_default().extend(attachments);
        }
    }

    fn attachment_mut(&mut self, id: &RecordId) -> Option<&mut Attachment> {
        self.attachments.iter_mut().flatten().find(|attachment| attachment.id == *id)
    }

    /// Signs the pending protocol notices and cell proofs, and returns the signatures by record id.
    pub(crate) fn sign_attachments(&self, signer: &dyn Signer) -> Result<Vec<(RecordId, Share)>, AuthorError> {
        let key = signer.public_key();
        let unsigned = self.pending_attachments().filter(|one| one.signatures.iter().all(|signed| signed.key != key));
        unsigned.map(|attachment| Ok((attachment.id, attachment.draft()?.share_with(signer)?))).collect()
    }

    pub(crate) fn add_attachment_signatures(&mut self, signatures: Vec<(RecordId, Share)>) {
        for (id, Share { key, signature }) in signatures {
            if let Some(attachment) = self.attachment_mut(&id) {
                attachment.signatures.push(MemberSignature { key, signature });
            }
        }
    }

    /// Records that a node rejected a protocol notice or cell proof.
    pub(crate) fn reject_attachment(&mut self, id: &RecordId, reason: String) {
        if let Some(attachment) = self.attachment_mut(id) {
            attachment.rejections = attachment.rejections.saturating_add(1);
            attachment.reason = reason;
        }
    }

    /// Applies the ledger's verdict if it is about this protocol's notice or one of its cell proofs. This is
    /// idempotent.
    pub(crate) fn apply_attachment_verdict(&mut self, id: &RecordId, judged: &Judgement) {
        let Some(attachment) = self.attachment_mut(id) else { return };
        match &judged.verdict {
            Verdict::Accepted(_) => attachment.is_accepted = true,
            Verdict::Refused(refusal) => {
                // A cluster recovery can reverse a verdict that has no receipt yet.
                attachment.is_accepted = false;
                attachment.rejections = REJECTIONS_MAX;
                attachment.reason = refusal.text().to_owned();
            }
        }
        attachment.record = Vec::new();
        attachment.ciphertexts = Vec::new();
    }

    /// Applies an accepted record if it is a share complaint about one of this protocol's cell proofs.
    pub(crate) fn apply_complaint(&mut self, record: &Record) {
        if let Ok(complaint) = Content::decode_as::<ShareComplaint>(record)
            && let Some(proof) = self.attachment_mut(&complaint.proof)
        {
            proof.has_complaint = true;
        }
    }

    /// Returns the highest sequence number that `author` has used for the protocol, its notice or its cell proofs, or
    /// 0.
    pub(crate) fn last_sequence(&self, author: &KeyId) -> u64 {
        let protocol = self.decode_draft().map(|draft| (draft.record().author_key(), draft.record().sequence));
        let attached = self.attachments().iter().map(|attachment| (attachment.author, attachment.sequence));
        let own = attached.chain(protocol).filter(|(key, _)| *key == Some(*author));
        own.map(|(_, sequence)| sequence).max().unwrap_or(0)
    }
}
