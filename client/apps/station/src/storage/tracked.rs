//! A record that the annex keeps until the ledger has judged it.

use minicbor::{Decode, Encode};
use tamga_ledger::ids::{RecordId, Signature};
use tamga_ledger::record::SignedRecord;
use tamga_ledger::submission::Submission;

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
    /// The ledger's rejection code, if the rejection was a verdict.
    #[n(5)]
    pub(crate) refusal: Option<u16>,
}

impl TrackedRecord {
    pub(crate) fn new(signed: SignedRecord) -> Self {
        Self {
            id: signed.id(),
            bytes: signed.record,
            signatures: signed.signatures,
            leaf: None,
            rejection: None,
            refusal: None,
        }
    }

    /// Whether the record has neither been accepted nor rejected yet.
    pub(crate) const fn is_pending(&self) -> bool {
        self.leaf.is_none() && self.rejection.is_none()
    }

    pub(crate) fn reject(&mut self, reason: &str, refusal: Option<u16>) {
        // A cluster recovery can reverse a verdict that has no receipt yet.
        self.leaf = None;
        self.rejection = Some(reason.to_string());
        self.refusal = refusal;
    }

    pub(crate) fn submission(&self) -> Submission {
        let signed = SignedRecord { record: self.bytes.clone(), signatures: self.signatures.clone() };
        Submission { signed, confidential: Vec::new() }
    }
}
