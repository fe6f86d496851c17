//! The annex of the station journal: the scanner's counts and the filed cases, with their signed records.
//!
//! A record is saved here before it is queued for delivery, and queued again until it has a verdict. A power cut
//! therefore loses none, and the ledger ignores duplicates.

use crate::cases::FiledCase;
use crate::encrypted_file::FileContent;
use crate::scanner::ScannerCount;
use crate::scanner_secrecy::WithheldReason;
use crate::{Desk, DeskError, ReportOutcome};
use minicbor::{Decode, Encode};
use std::io;
use tamga_device::DeliveryStage;
use tamga_ledger::ids::{PublicKey, RecordId, Signature};
use tamga_ledger::kinds::Body;
use tamga_ledger::promise::Judgement;
use tamga_ledger::record::{Scope, SignedRecord};
use tamga_ledger::sign::Signer;
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::{Refusal, Verdict};

/// The state that is stored alongside the station journal: scanner counts, filed cases and the hand-over of hidden
/// counts.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct Annex {
    #[n(0)]
    pub(crate) scanner: ScannerCount,
    /// The cases filed on this machine, oldest first.
    #[n(1)]
    pub(crate) cases: Vec<FiledCase>,
    /// The id of the protocol whose file of hidden counts the members have handed over to the commission. Only used
    /// under rules versions 1 to 3.
    #[n(2)]
    pub(crate) part_handed_over: Option<RecordId>,
}

impl FileContent for Annex {
    const FILE_NAME: &'static str = "annex";
    const HEADER: &'static [u8] = b"tamga station annex v1\n";
}

impl Annex {
    fn records(&self) -> impl Iterator<Item = &TrackedRecord> {
        // The opening of a rejected batch is never sent.
        let opening = self.scanner.opening.iter().filter(|_| self.scanner.is_signed());
        self.scanner.batch.iter().chain(opening).chain(self.cases.iter().map(|case| &case.record))
    }

    fn record_mut(&mut self, id: &RecordId) -> Option<&mut TrackedRecord> {
        let scanner = self.scanner.batch.iter_mut().chain(&mut self.scanner.opening);
        scanner.chain(self.cases.iter_mut().map(|case| &mut case.record)).find(|record| record.id == *id)
    }
}

/// A signed record, and whether the ledger has accepted or rejected it.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct TrackedRecord {
    #[n(0)]
    pub(crate) id: RecordId,
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    bytes: Vec<u8>,
    #[n(2)]
    signatures: Vec<Signature>,
    /// The record's leaf, once the ledger has accepted it.
    #[n(3)]
    pub(crate) leaf: Option<u64>,
    /// Why the record was rejected, in English.
    #[n(4)]
    pub(crate) rejection: Option<String>,
}

impl TrackedRecord {
    /// Whether the record has neither been accepted nor rejected yet.
    pub(crate) const fn is_pending(&self) -> bool {
        self.leaf.is_none() && self.rejection.is_none()
    }

    fn submission(&self) -> Submission {
        let signed = SignedRecord { record: self.bytes.clone(), signatures: self.signatures.clone() };
        Submission { signed, confidential: Vec::new() }
    }
}

impl Desk {
    /// Signs a record about this unit. The caller must save it in the annex, the part of the station journal that holds
    /// scanner counts and cases.
    pub(crate) fn sign_tracked(&self, members: &[&dyn Signer], body: &impl Body) -> Result<TrackedRecord, DeskError> {
        let keys: Vec<PublicKey> = members.iter().map(|member| member.public_key()).collect();
        self.resume_author(&keys, false)?;
        let draft = self.builder().draft(Scope::Unit(self.unit()), &keys, body)?;
        let shares = members.iter().map(|member| draft.share_with(*member)).collect::<Result<Vec<_>, _>>()?;
        self.journal().update(|day| day.note_sequence(draft.record()))?;
        let signed = draft.merge(&shares)?.signed;
        let id = signed.id();
        Ok(TrackedRecord { id, bytes: signed.record, signatures: signed.signatures, leaf: None, rejection: None })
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

    /// Queues each tracked record that is due but not queued yet, and withdraws any that the nodes have refused.
    pub(crate) async fn send_tracked_records(&self) -> Result<(), DeskError> {
        let annex = self.annex().content().clone();
        let held_back = annex.scanner.opening.as_ref().filter(|_| !self.may_open_scanner_count()).map(|held| held.id);
        let pending: Vec<_> = annex.records().filter(|one| one.is_pending()).collect();
        for record in pending {
            let is_held_back = Some(record.id) == held_back;
            let queued = self.device().stages().into_iter().find(|waiting| waiting.record == record.id);
            match queued.map(|waiting| waiting.stage) {
                None if !is_held_back => self.send_tracked(record).await?,
                // The counts were queued while the connection was down, and the hand count has since shown a gap.
                Some(DeliveryStage::NotSent) if is_held_back && self.scanner_withholding().is_some() => {
                    self.device().withdraw(&record.id)?;
                }
                Some(DeliveryStage::Refused { code, text }) => {
                    self.device().withdraw(&record.id)?;
                    let is_withheld = code == Refusal::SmallCell.slug() && self.withhold_refused_opening(&record.id)?;
                    if code != Refusal::Embargo.slug() && !is_withheld {
                        self.reject_tracked(&record.id, text)?;
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Stores the ledger's verdict on the record `id` if that record is in the station journal's annex. The annex holds
    /// the scanner's counts and the filed cases.
    pub(crate) fn apply_tracked_verdict(&self, id: &RecordId, judged: &Judgement) -> io::Result<()> {
        match &judged.verdict {
            Verdict::Accepted(_) => self.update_tracked(id, |record| record.leaf = Some(judged.leaf.get())),
            Verdict::Refused(Refusal::SmallCell) if self.withhold_refused_opening(id)? => Ok(()),
            Verdict::Refused(refusal) => self.reject_tracked(id, refusal.text().to_owned()),
        }
    }

    fn reject_tracked(&self, id: &RecordId, reason: String) -> io::Result<()> {
        self.update_tracked(id, |record| record.rejection = Some(reason))
    }

    fn update_tracked(&self, id: &RecordId, change: impl FnOnce(&mut TrackedRecord)) -> io::Result<()> {
        self.annex().update(|annex| {
            if let Some(record) = annex.record_mut(id) {
                change(record);
            }
        })
    }

    /// Counts the records in the annex (extra state stored next to the station journal) that have no verdict and are
    /// not queued for delivery. Scanner counts that will not be published are not counted.
    pub(crate) fn tracked_not_sent(&self) -> usize {
        let queued = self.device().waiting();
        let is_withheld = self.scanner_withholding() == Some(WithheldReason::WhileProtocolStands);
        let annex = self.annex();
        let unsent = annex.content().records().filter(|record| record.is_pending() && !queued.contains(&record.id));
        unsent.filter(|record| !(is_withheld && annex.content().scanner.is_opening(&record.id))).count()
    }
}
