//! Inquiries, which ask one node whether a voter has been admitted, and the node's signed answers.
//!
//! ```text
//! inquiry = [ 1, election, node, key id, at ms, nonce, home station, tag, [? [[station, unit], method, attestation]] ]
//! answer  = [ 1, election, node, digest of the inquiry as sent, at ms, size, listed 0/1, [? leaf] ]
//! ```
//!
//! Until the Voting seal, the public API must not reveal whether a voter has voted. An inquiry is therefore signed,
//! addressed to one node and valid for one minute. Only two parties may ask:
//! - The registry may ask about any voter on its rolls. It created the tags, and it answers voters who ask about their
//!   own status.
//! - A unit's device may ask about a voter whom the registry has attested to that same device. The voter is present,
//!   and submitting the identification would reveal the same information, although it would leave a record.
//!
//! A stolen device therefore reveals nothing about absent voters, and a captured inquiry cannot be replayed to another
//! node or after it expires.
//!
//! Answers are linearizable: the node consults a quorum first, so the answer reflects everything committed before the
//! inquiry was made. Like a promise, an answer is only the node's assertion, and it is signed with the same key. For
//! proof, fetch the receipt of the leaf it names.

use crate::code::Code;
use crate::codec::{self, CodecError};
use crate::ids::{Digest, ElectionId, KeyId, Nonce, PublicKey, RollLeaf, Tag};
use crate::kinds::{Attestation, AttestedVoter, HolderClass, IdentificationMethod};
use crate::record::{Scope, UnitId};
use crate::sign::{self, Domain, SignedMessage, Signer, SignerError};
use crate::state::{KeyEntry, State};
use crate::tree::{LeafIndex, TreeSize};
use ed25519_dalek::SigningKey;
use minicbor::{Decode, Encode};

/// Maximum size of an encoded inquiry or answer, in bytes.
pub const INQUIRY_BYTES_MAX: usize = 4_096;
/// Maximum difference between an inquiry's timestamp and the receiving node's clock, in milliseconds.
pub const INQUIRY_VALIDITY_MS: u64 = 60_000;

/// The registry's attestation that a voter is present at a device, which authorises that device to make inquiries about
/// the voter.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct VoterPresence {
    /// The unit where the voter is present.
    #[n(0)]
    pub unit: UnitId,
    /// How the voter was identified.
    #[n(1)]
    pub method: Code<IdentificationMethod>,
    /// The registry's attestation. Sending it in an inquiry does not use it up, so it can still be used for an
    /// identification.
    #[n(2)]
    pub attestation: Attestation,
}

/// A request that asks a node whether one voter has already been admitted.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Inquiry {
    /// Format version; always 1.
    #[n(0)]
    pub version: u64,
    /// The id of the election.
    #[n(1)]
    pub election: ElectionId,
    /// The id of the node that the inquiry is addressed to. Other nodes refuse it.
    #[n(2)]
    pub node: u32,
    /// The id of the sender's signing key.
    #[n(3)]
    pub key: KeyId,
    /// The time of the inquiry by the sender's clock, in milliseconds (UTC).
    #[n(4)]
    pub at_ms: u64,
    /// A nonce that makes each inquiry, and therefore each answer, unique.
    #[n(5)]
    pub nonce: Nonce,
    /// The station on whose roll the voter is listed.
    #[n(6)]
    pub home_station: u32,
    /// The voter's tag.
    #[n(7)]
    pub tag: Tag,
    /// The proof that the voter is present. It has one element if the sender is a device, and is empty if the sender is
    /// the registry.
    #[n(8)]
    pub standing: Vec<VoterPresence>,
}

/// The reason an inquiry was refused. The message is meant for the sender and reveals nothing about the voter.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("inquiry")]
pub enum InquiryError {
    /// The encoding is not canonical.
    #[error("the inquiry is not canonical: {0}")]
    Codec(#[from] CodecError),
    /// The inquiry's format version is unknown, or it has more than one proof of the voter's presence.
    #[error("the inquiry has an unknown version, or invalid content")]
    Content,
    /// The inquiry is addressed to another election or node.
    #[error("the inquiry is for another election or another node")]
    NotForHere,
    /// The timestamp is too far in the past or the future.
    #[error(
        "the inquiry's time differs from this node's clock by {off_ms} ms, and the limit is {INQUIRY_VALIDITY_MS}: \
         check the clock and try again"
    )]
    Stale {
        /// The difference between the inquiry's timestamp and the node's clock, in milliseconds.
        off_ms: u64,
    },
    /// The key is not authorised to make inquiries.
    #[error("the key is not registered, is not currently valid, or is neither a registry key nor a device key")]
    Key,
    /// The signature is invalid.
    #[error("the signature on the inquiry does not verify")]
    Signature,
    /// A device asked about a voter without a valid attestation from the registry for that device.
    #[error("the registry's attestation of this voter for this device is missing, expired, or does not verify")]
    Attestation,
}

impl Inquiry {
    /// Signs the inquiry and returns the bytes to send. `key` must be the key that the inquiry names.
    #[must_use]
    pub fn sign(&self, key: &SigningKey) -> Vec<u8> {
        SignedMessage::seal(key, Domain::Inquiry, codec::encode(self))
    }

    /// Like [`sign`](Self::sign), but the key may be held in a hardware device.
    ///
    /// # Errors
    /// Returns [`SignerError`] if the device fails. An in-memory key never fails.
    pub fn sign_with(&self, signer: &dyn Signer) -> Result<Vec<u8>, SignerError> {
        SignedMessage::seal_with(signer, Domain::Inquiry, codec::encode(self))
    }

    /// Decodes an inquiry and checks that its sender is authorised, using the keys in `state` and this node's clock.
    ///
    /// # Errors
    /// Returns [`InquiryError`] if the inquiry is malformed, misaddressed, stale or unauthorised.
    pub fn admit(bytes: &[u8], state: &State, node: u32, now_ms: u64) -> Result<Self, InquiryError> {
        let signed: SignedMessage = codec::decode(bytes, INQUIRY_BYTES_MAX)?;
        let inquiry: Self = codec::decode(&signed.message, INQUIRY_BYTES_MAX)?;
        if inquiry.version != 1 || inquiry.standing.len() > 1 {
            return Err(InquiryError::Content);
        }
        if inquiry.election != state.election_id() || inquiry.node != node {
            return Err(InquiryError::NotForHere);
        }
        let off_ms = now_ms.abs_diff(inquiry.at_ms);
        if off_ms > INQUIRY_VALIDITY_MS {
            return Err(InquiryError::Stale { off_ms });
        }
        let key = state.key(&inquiry.key).filter(|key| is_valid(key, now_ms)).ok_or(InquiryError::Key)?;
        if !signed.is_by(&key.key, Domain::Inquiry) {
            return Err(InquiryError::Signature);
        }
        match (key.class, inquiry.standing.as_slice()) {
            (HolderClass::Registry, []) => Ok(inquiry),
            (HolderClass::Device, [standing]) if key.scope == Scope::Unit(standing.unit) => {
                let attested = inquiry.is_attested(standing, state, now_ms);
                if attested { Ok(inquiry) } else { Err(InquiryError::Attestation) }
            }
            (HolderClass::Device, _) => Err(InquiryError::Attestation),
            _ => Err(InquiryError::Key),
        }
    }

    fn is_attested(&self, standing: &VoterPresence, state: &State, now_ms: u64) -> bool {
        let Attestation { registry, at_ms, nonce, signature } = &standing.attestation;
        let validity_ms = state.election().map_or(0, |election| election.attestation_validity_ms);
        // Same check as in judging: a device that cannot identify a voter must not ask about them either.
        let registry = state.key(registry).filter(|key| key.class == HolderClass::Registry && is_valid(key, now_ms));
        let voter = AttestedVoter {
            unit: standing.unit,
            device: self.key,
            tag: self.tag,
            home_station: self.home_station,
            method: standing.method,
        };
        let message = Attestation::message(&self.election, &voter, *at_ms, nonce);
        now_ms.abs_diff(*at_ms) <= validity_ms
            && registry.is_some_and(|key| sign::verify(&key.key, Domain::Attestation, &message, signature))
    }

    /// Computes the answer to this inquiry from the ledger's state. The caller must bring `state` up to date first.
    #[must_use]
    pub fn answer(&self, sent: &[u8], state: &State, now_ms: u64) -> Answer {
        let leaf: RollLeaf = self.tag.roll_leaf();
        let roll = state.roll(self.home_station);
        let admitted = roll.and_then(|roll| roll.admission(&leaf)).and_then(|leaf| LeafIndex::new(leaf).ok());
        Answer {
            election: self.election,
            node: self.node,
            inquiry: digest(sent),
            at_ms: now_ms,
            size: state.head().size,
            listed: roll.is_some_and(|roll| roll.voters.find(&leaf).is_some()),
            admitted,
        }
    }
}

/// A node's answer about one voter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    /// The id of the election.
    pub election: ElectionId,
    /// The id of the node that gave the answer.
    pub node: u32,
    /// BLAKE3 digest of the inquiry as it was sent.
    pub inquiry: Digest,
    /// The time of the answer by the node's clock, in milliseconds (UTC).
    pub at_ms: u64,
    /// The ledger size when the node answered. The size covers every record that was committed before the inquiry was
    /// made.
    pub size: TreeSize,
    /// Whether the voter is on the roll of the home station named in the inquiry.
    pub listed: bool,
    /// The leaf of the voter's admission, or `None` if the voter has not been admitted.
    pub admitted: Option<LeafIndex>,
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct AnswerBytes {
    #[n(0)]
    version: u64,
    #[n(1)]
    election: ElectionId,
    #[n(2)]
    node: u32,
    #[n(3)]
    inquiry: Digest,
    #[n(4)]
    at_ms: u64,
    #[n(5)]
    size: u64,
    #[n(6)]
    listed: u8,
    #[n(7)]
    admitted: Vec<u64>,
}

/// The reason why a node's answer to an inquiry about a voter is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("inquiry_answer")]
pub enum AnswerError {
    /// The encoding is not canonical.
    #[error("the answer is not canonical: {0}")]
    Codec(#[from] CodecError),
    /// The version is unknown, or the fields are out of range or inconsistent.
    #[error("the answer has an unknown version, or invalid content")]
    Content,
    /// The answer is for a different inquiry, election or node.
    #[error("the answer is for another inquiry or from another node")]
    OtherInquiry,
    /// The node's signature is invalid.
    #[error("the node's signature on the answer does not verify")]
    Signature,
}

impl Answer {
    /// Signs the answer with the node's promise key.
    #[must_use]
    pub fn sign(&self, key: &SigningKey) -> Vec<u8> {
        SignedMessage::seal(key, Domain::Answer, self.message())
    }

    /// Like [`sign`](Self::sign), but the key may be held in a hardware device.
    ///
    /// # Errors
    /// Returns [`SignerError`] if the device fails. An in-memory key never fails.
    pub fn sign_with(&self, signer: &dyn Signer) -> Result<Vec<u8>, SignerError> {
        SignedMessage::seal_with(signer, Domain::Answer, self.message())
    }

    fn message(&self) -> Vec<u8> {
        codec::encode(&AnswerBytes {
            version: 1,
            election: self.election,
            node: self.node,
            inquiry: self.inquiry,
            at_ms: self.at_ms,
            size: self.size.get(),
            listed: u8::from(self.listed),
            admitted: self.admitted.iter().map(|leaf| leaf.get()).collect(),
        })
    }

    /// Decodes the answer to `asked` and verifies it with the node's promise key. `sent` is the inquiry's signed bytes.
    ///
    /// # Errors
    /// Returns [`AnswerError`] if the answer is malformed, has an invalid signature or belongs to another inquiry.
    pub fn verify(bytes: &[u8], asked: &Inquiry, sent: &[u8], promise_key: &PublicKey) -> Result<Self, AnswerError> {
        let signed: SignedMessage = codec::decode(bytes, INQUIRY_BYTES_MAX)?;
        let raw: AnswerBytes = codec::decode(&signed.message, INQUIRY_BYTES_MAX)?;
        if !signed.is_by(promise_key, Domain::Answer) {
            return Err(AnswerError::Signature);
        }
        if raw.election != asked.election || raw.node != asked.node || raw.inquiry != digest(sent) {
            return Err(AnswerError::OtherInquiry);
        }
        let admitted = match raw.admitted.as_slice() {
            [] => None,
            [leaf] if *leaf < raw.size && raw.listed == 1 => {
                Some(LeafIndex::new(*leaf).map_err(|_| AnswerError::Content)?)
            }
            _ => return Err(AnswerError::Content),
        };
        if raw.version != 1 || raw.listed > 1 {
            return Err(AnswerError::Content);
        }
        let size = TreeSize::new(raw.size).map_err(|_| AnswerError::Content)?;
        let AnswerBytes { election, node, inquiry, at_ms, listed, .. } = raw;
        Ok(Self { election, node, inquiry, at_ms, size, listed: listed == 1, admitted })
    }
}

fn is_valid(key: &KeyEntry, now_ms: u64) -> bool {
    key.revoked.is_none() && (key.valid_from_ms..=key.valid_until_ms).contains(&now_ms)
}

fn digest(sent: &[u8]) -> Digest {
    Digest(*blake3::Hasher::new_derive_key("tamga 2025 inquiry v1").update(sent).finalize().as_bytes())
}
