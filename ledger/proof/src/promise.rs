//! A node's immediate response to a submission.
//!
//! A signed promise says that the record will be in the ledger, or that it already is and with which verdict. A signed
//! refusal says why it will not be.

mod batched;

use crate::codec::{self, CodecError};
use crate::ids::{Digest, ElectionId, PublicKey, RecordId};
use crate::sign::{Domain, SignatureCheck, SignedMessage, Signer, SignerError, VerificationKey};
use crate::tree::LeafIndex;
use crate::verdict::{Flag, Verdict};
use ed25519_dalek::SigningKey;
use minicbor::{Decode, Encode};

/// Maximum size of an encoded promise or refusal.
pub const PROMISE_BYTES_MAX: usize = 4_096;

/// The gRPC metadata key with which a client says that it can verify batched promises. The value is ignored.
pub const BATCHED_PROMISES_HEADER: &str = "tamga-batched-promises";

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct PromiseBytes {
    #[n(0)]
    version: u64,
    #[n(1)]
    election: ElectionId,
    #[n(2)]
    record: RecordId,
    #[n(3)]
    node: u32,
    #[n(4)]
    deadline_ms: u64,
    #[n(5)]
    judged: Vec<JudgementBytes>,
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct JudgementBytes {
    #[n(0)]
    leaf: u64,
    #[n(1)]
    time_ms: u64,
    #[n(2)]
    verdict: u8,
    #[n(3)]
    code: u16,
    #[n(4)]
    flags: Vec<Flag>,
}

/// A node's promise to include a record in the ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Promise {
    /// The id of the election.
    pub election: ElectionId,
    /// The id of the record that the promise is about.
    pub record: RecordId,
    /// The id of the node that makes the promise.
    pub node: u32,
    /// The time by which a published checkpoint will cover the record, in Unix milliseconds.
    pub deadline_ms: u64,
    /// The record's position in the ledger and its verdict, if this node has already applied the record.
    pub judged: Option<Judgement>,
}

/// The position, time and verdict of a judged record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Judgement {
    /// The record's leaf index.
    pub leaf: LeafIndex,
    /// The time that the ledger assigned to the record, in Unix milliseconds.
    pub time_ms: u64,
    /// The outcome of judging the record.
    pub verdict: Verdict,
}

/// A node's statement of why it refused to take a submission. Unlike a rejected record, a refused submission is not
/// recorded in the ledger.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct NodeRefusal {
    /// The format version, currently 1.
    #[n(0)]
    pub version: u64,
    /// The id of the election.
    #[n(1)]
    pub election: ElectionId,
    /// The BLAKE3 hash of the refused submission's bytes.
    #[n(2)]
    pub submission: Digest,
    /// The id of the refusing node.
    #[n(3)]
    pub node: u32,
    /// The time of the refusal by the node's clock, in Unix milliseconds.
    #[n(4)]
    pub time_ms: u64,
    /// A machine-readable error code.
    #[n(5)]
    pub code: String,
    /// A human-readable explanation of what the author can do about the refusal.
    #[n(6)]
    pub text: String,
}

impl Promise {
    /// Signs the promise with the node's promise key, and returns the encoded message.
    #[must_use]
    pub fn sign(&self, key: &SigningKey) -> Vec<u8> {
        SignedMessage::seal(key, Domain::Promise, self.message())
    }

    /// Like [`sign`](Self::sign), but the key may be held in a device.
    ///
    /// # Errors
    /// A [`SignerError`] if the device fails. An in-memory key never fails.
    pub fn sign_with(&self, signer: &dyn Signer) -> Result<Vec<u8>, SignerError> {
        SignedMessage::seal_with(signer, Domain::Promise, self.message())
    }

    fn message(&self) -> Vec<u8> {
        let judged = self.judged.iter().map(|judged| JudgementBytes {
            leaf: judged.leaf.get(),
            time_ms: judged.time_ms,
            verdict: judged.verdict.number(),
            code: judged.verdict.code(),
            flags: judged.verdict.flags().to_vec(),
        });
        codec::encode(&PromiseBytes {
            version: 1,
            election: self.election,
            record: self.record,
            node: self.node,
            deadline_ms: self.deadline_ms,
            judged: judged.collect(),
        })
    }

    /// Decodes a promise and verifies it against the named node's keys ([`crate::nodes::Nodes::promise_keys`]).
    ///
    /// # Errors
    /// A [`PromiseError`] if the promise is malformed, the node is unknown or the signature is invalid.
    pub fn verify<K: IntoIterator<Item = PublicKey>>(
        bytes: &[u8],
        keys_of: impl FnOnce(u32) -> K,
    ) -> Result<Self, PromiseError> {
        Self::verify_prepared(bytes, |node| keys_of(node).into_iter().map(|key| VerificationKey::new(&key)))
    }

    /// Like [`verify`](Self::verify), but takes keys that are already decompressed. This is faster when verifying many
    /// promises from the same nodes.
    ///
    /// # Errors
    /// A [`PromiseError`] if the promise is malformed, the node is unknown or the signature is invalid.
    pub(crate) fn verify_prepared<K: IntoIterator<Item = VerificationKey>>(
        bytes: &[u8],
        keys_of: impl FnOnce(u32) -> K,
    ) -> Result<Self, PromiseError> {
        Self::verify_by(bytes, keys_of, &mut VerificationKey::verify)
    }

    /// Like `verify_prepared`, but checks the signature with `is_valid`. A caller can use this
    /// to verify the shared signature of batched promises only once.
    ///
    /// # Errors
    /// A [`PromiseError`] if the promise is malformed, the node is unknown or the signature is invalid.
    pub fn verify_by<K: IntoIterator<Item = VerificationKey>>(
        bytes: &[u8],
        keys_of: impl FnOnce(u32) -> K,
        is_valid: &mut SignatureCheck<'_>,
    ) -> Result<Self, PromiseError> {
        let (message, signed, domain) = if batched::is_batched(bytes) {
            let (message, head) = batched::decode(bytes)?;
            (message, head, Domain::PromiseBatch)
        } else {
            let signed: SignedMessage = codec::decode(bytes, PROMISE_BYTES_MAX)?;
            (signed.message.clone(), signed, Domain::Promise)
        };
        let raw: PromiseBytes = codec::decode(&message, PROMISE_BYTES_MAX)?;
        check(&signed, domain, raw.node, keys_of, is_valid)?;
        let judged = match raw.judged.as_slice() {
            [] => None,
            [judged] => Some(Judgement {
                leaf: LeafIndex::new(judged.leaf).map_err(|_| PromiseError::Content)?,
                time_ms: judged.time_ms,
                verdict: Verdict::from_parts(judged.verdict, judged.code, judged.flags.clone())
                    .ok_or(PromiseError::Content)?,
            }),
            _ => return Err(PromiseError::Content),
        };
        let PromiseBytes { election, record, node, deadline_ms, .. } = raw;
        Ok(Self { election, record, node, deadline_ms, judged })
    }
}

impl NodeRefusal {
    /// Signs the refusal with the node's promise key, and returns the encoded message.
    #[must_use]
    pub fn sign(&self, key: &SigningKey) -> Vec<u8> {
        SignedMessage::seal(key, Domain::Refusal, codec::encode(self))
    }

    /// Like [`sign`](Self::sign), but the key may be held in a device.
    ///
    /// # Errors
    /// A [`SignerError`] if the device fails. An in-memory key never fails.
    pub fn sign_with(&self, signer: &dyn Signer) -> Result<Vec<u8>, SignerError> {
        SignedMessage::seal_with(signer, Domain::Refusal, codec::encode(self))
    }

    /// Decodes a refusal and verifies it against the named node's keys ([`crate::nodes::Nodes::promise_keys`]).
    ///
    /// # Errors
    /// A [`PromiseError`] if the refusal is malformed, the node is unknown or the signature is invalid.
    pub fn verify<K: IntoIterator<Item = PublicKey>>(
        bytes: &[u8],
        keys_of: impl FnOnce(u32) -> K,
    ) -> Result<Self, PromiseError> {
        let signed: SignedMessage = codec::decode(bytes, PROMISE_BYTES_MAX)?;
        let refusal: Self = codec::decode(&signed.message, PROMISE_BYTES_MAX)?;
        let keys_of = |node| keys_of(node).into_iter().map(|key| VerificationKey::new(&key));
        check(&signed, Domain::Refusal, refusal.node, keys_of, &mut VerificationKey::verify)?;
        Ok(refusal)
    }
}

fn check<K: IntoIterator<Item = VerificationKey>>(
    signed: &SignedMessage,
    domain: Domain,
    node: u32,
    keys_of: impl FnOnce(u32) -> K,
    is_valid: &mut SignatureCheck<'_>,
) -> Result<(), PromiseError> {
    let mut keys = keys_of(node).into_iter().peekable();
    if keys.peek().is_none() {
        return Err(PromiseError::UnknownNode(node));
    }
    if keys.any(|key| is_valid(&key, domain, &signed.message, &signed.signature)) {
        Ok(())
    } else {
        Err(PromiseError::Signature(node))
    }
}

/// An error from decoding or verifying a promise or refusal.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("promise")]
pub enum PromiseError {
    /// The encoding is not canonical.
    #[error("not canonical: {0}")]
    Codec(#[from] CodecError),
    /// The leaf index, the verdict or the position in a batch of promises is invalid.
    #[error("it has an invalid verdict or entry number")]
    Content,
    /// The named node is not registered in this election.
    #[error("node {0} does not belong to this election")]
    UnknownNode(u32),
    /// The signature does not verify under any of the node's keys.
    #[error("the signature of node {0} does not verify")]
    Signature(u32),
}
