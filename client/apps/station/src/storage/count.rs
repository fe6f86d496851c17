//! The hand count as the journal stores it: the members' figures, the draft protocol and its signatures.

use super::attachments::Attachment;
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;
use tamga_author::author::{Draft, Share};
use tamga_author::paper_protocol::{Field, Figures};
use tamga_ledger::ids::{KeyId, PublicKey, RecordId, Signature};
use tamga_ledger::kinds::{Content, Protocol};
use tamga_ledger::submission::Submission;

/// The protocol's figures as one member entered them.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct MemberFigures {
    /// The name of the member who entered the figures.
    #[n(0)]
    pub by: String,
    /// The figures that the member entered.
    #[n(1)]
    pub figures: Figures,
}

impl MemberFigures {
    /// The name under which the figures from the device API are stored.
    pub(crate) const DEVICE: &str = "API";
}

/// The hand protocol that the members are currently preparing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Count {
    /// The code of the protocol form that is being filled in.
    #[n(0)]
    pub form: String,
    /// The sets of figures entered so far. Two members each enter one set, independently.
    #[n(1)]
    pub typed: Vec<MemberFigures>,
    /// The figures that the members entered after rechecking the paper protocol. They override the figures typed
    /// earlier.
    #[n(2)]
    pub settled: Figures,
    /// The encoded draft that members sign. Empty until it has been drafted.
    #[n(3)]
    #[cbor(with = "minicbor::bytes")]
    pub(crate) draft: Vec<u8>,
    #[n(4)]
    pub(crate) shares: Vec<MemberSignature>,
    /// The protocol's leaf in the ledger, once it is known.
    #[n(5)]
    pub leaf: Option<u64>,
    /// The ledger's rejection code for the protocol, or 0 if it was not rejected.
    #[n(6)]
    pub refusal: u16,
    /// The protocol that this one replaces.
    #[n(7)]
    pub corrects: Option<RecordId>,
    /// The reason code for the correction, or 0 for the original protocol.
    #[n(8)]
    pub explanation: u32,
    /// The seal numbers on the packed ballots, as last entered. They are kept when a draft is discarded.
    #[n(9)]
    pub seals: Option<Vec<String>>,
    /// The protocol notice and cell proofs, oldest first. If this protocol corrects earlier ones, their accepted cell
    /// proofs are included too.
    #[n(10)]
    pub(crate) attachments: Option<Vec<Attachment>>,
    /// When the last signature was added, in milliseconds since the Unix epoch.
    #[n(11)]
    pub(crate) signed_ms: Option<u64>,
}

/// One member's signature over a draft, as the journal stores it.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct MemberSignature {
    #[n(0)]
    pub(crate) key: PublicKey,
    #[n(1)]
    pub(crate) signature: Signature,
}

impl Count {
    /// Returns a field's agreed figure: either the value that both members typed, or the value that a recheck settled
    /// on. Returns `None` if there is no agreed figure yet.
    #[must_use]
    pub fn figure(&self, field: Field) -> Option<u32> {
        let [first, second] = self.typed.as_slice() else { return None };
        let typed = |typed: &MemberFigures| typed.figures.get(&field).copied().unwrap_or(0);
        let same = Some(typed(first)).filter(|figure| *figure == typed(second));
        self.settled.get(&field).copied().or(same)
    }

    /// Returns the fields that the two members typed differently and that have not been rechecked yet.
    #[must_use]
    pub(crate) fn unresolved_fields(&self) -> Vec<Field> {
        let typed = || self.typed.iter().flat_map(|typed| typed.figures.keys().copied());
        let all: BTreeSet<Field> = typed().collect();
        all.into_iter().filter(|field| self.typed.len() == 2 && self.figure(*field).is_none()).collect()
    }

    /// Returns the agreed figures: those that both members typed identically, and those that a recheck settled.
    /// Unresolved fields are omitted.
    #[must_use]
    pub fn figures(&self) -> Figures {
        let all = self.typed.iter().flat_map(|typed| typed.figures.keys());
        all.filter_map(|field| Some((*field, self.figure(*field)?))).collect()
    }

    /// Returns the figures that a terminal has sent through the device API, in place of one member's.
    #[must_use]
    pub fn device_figures(&self) -> Option<&Figures> {
        self.typed.iter().find(|typed| typed.by == MemberFigures::DEVICE).map(|typed| &typed.figures)
    }

    /// Returns the drafted protocol, or `None` if there is no draft yet.
    #[must_use]
    pub fn protocol(&self) -> Option<Protocol> {
        Content::decode_as::<Protocol>(self.decode_draft()?.record()).ok()
    }

    pub(crate) fn decode_draft(&self) -> Option<Draft> {
        Draft::from_bytes(&self.draft).ok()
    }

    /// Returns the id of the record that members sign, or `None` if there is no draft yet.
    #[must_use]
    pub fn record(&self) -> Option<RecordId> {
        (!self.draft.is_empty()).then(|| RecordId::from_record_bytes(&self.draft))
    }

    /// Returns the key id of each of the protocol's signers, and whether they have signed yet.
    #[must_use]
    pub fn signers(&self) -> Vec<(KeyId, bool)> {
        let signed = |id: &KeyId| self.shares.iter().any(|share| share.key.id() == *id);
        let signers = self.decode_draft().map(|draft| draft.record().signers.clone()).unwrap_or_default();
        signers.into_iter().map(|id| (id, signed(&id))).collect()
    }

    /// Whether any member has started entering the protocol's figures.
    #[must_use]
    pub const fn has_begun(&self) -> bool {
        !self.typed.is_empty()
    }

    /// Whether all signers have signed.
    #[must_use]
    pub fn is_signed(&self) -> bool {
        let signers = self.signers();
        !signers.is_empty() && signers.iter().all(|(_, signed)| *signed)
    }

    /// Whether the ledger has accepted the protocol.
    #[must_use]
    pub const fn is_recorded(&self) -> bool {
        self.leaf.is_some() && self.refusal == 0
    }

    /// Whether this is a correction that the members can still abandon, either because it is not fully signed or
    /// because the ledger rejected it.
    #[must_use]
    pub(crate) fn can_be_given_up(&self) -> bool {
        self.corrects.is_some() && (!self.is_signed() || self.refusal > 0)
    }

    pub(crate) fn submission(&self) -> Option<Submission> {
        let shares = self.shares.iter().map(|one| Share { key: one.key, signature: one.signature });
        self.decode_draft()?.merge(&shares.collect::<Vec<_>>()).ok()
    }

    /// Discards the draft, its signatures and its verdict, but keeps the figures.
    pub(crate) fn discard_draft(&mut self) {
        self.draft.clear();
        self.shares.clear();
        self.attachments = self.accepted_proofs();
        (self.leaf, self.refusal) = (None, 0);
    }
}
