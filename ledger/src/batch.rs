//! Batches of submissions, which the leader proposes to consensus. A batch is signed, so two different batches for the
//! same position prove that their proposer misbehaved.
//!
//! A batch's position is (cluster epoch, term, number). Batches are not hashed into the ledger: leaves are made from
//! the records in committed batches, and a replay needs only the entries.
//!
//! Numbers start at 1 in each term, so no node has to store one. A batch stays valid if its proposer has just been
//! demoted, because a leader acts on that decision only after applying it. The batches of a removed node are invalid.

use crate::codec::{self, CodecError};
use crate::ids::{ElectionId, PublicKey};
use crate::nodes::Nodes;
use crate::sign::{self, Domain, SignedMessage, Signer, SignerError};
use ed25519_dalek::SigningKey;
use minicbor::{Decode, Encode};

/// Maximum total size of the submissions in a batch, in bytes.
pub const BATCH_ITEM_BYTES_MAX: usize = 1 << 20;
/// Maximum size of an encoded batch, in bytes.
pub const BATCH_BYTES_MAX: usize = BATCH_ITEM_BYTES_MAX + crate::submission::SUBMISSION_BYTES_MAX + 4_096;
/// Maximum number of submissions in a batch.
pub const BATCH_ITEMS_MAX: usize = 4_096;

/// A batch of submissions that the leader proposes to the cluster, without its signature.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Batch {
    /// Format version; always 1.
    #[n(0)]
    pub version: u64,
    /// The id of the election.
    #[n(1)]
    pub election: ElectionId,
    /// The cluster epoch, which increases each time the cluster is recovered (docs/design/nodes.md).
    #[n(2)]
    pub epoch: u32,
    /// The Raft term in which the proposer was leader.
    #[n(3)]
    pub term: u64,
    /// The batch's sequence number within the term, starting at 1.
    #[n(4)]
    pub number: u64,
    /// The time at which the batch was proposed, by the proposing node's clock, in milliseconds (UTC).
    #[n(5)]
    pub time_ms: u64,
    /// The id of the node that proposed the batch.
    #[n(6)]
    pub proposer: u32,
    /// 1 if a checkpoint is to be created after this batch, otherwise 0. The leader sets it to 1 when no more
    /// submissions are arriving.
    #[n(7)]
    pub cut: u8,
    /// The submissions in the batch, in order.
    #[n(8)]
    pub items: Vec<Item>,
}

/// The canonical bytes of one [`crate::submission::Submission`], not yet parsed.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
pub struct Item(
    #[n(0)]
    #[cbor(with = "minicbor::bytes")]
    pub Vec<u8>,
);

/// A batch with a valid signature by its proposer. It can only be created by verifying ([`SignedBatch::verify`]) or
/// signing ([`Batch::sign`]).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignedBatch {
    batch: Batch,
    bytes: Vec<u8>,
}

impl Batch {
    /// Reads the timestamp of a signed batch without decoding or verifying the rest, so that the batch can be rejected
    /// early. Returns `None` if the timestamp cannot be decoded.
    #[must_use]
    pub fn stated_time_ms(signed: &[u8]) -> Option<u64> {
        let mut signed = minicbor::Decoder::new(signed);
        signed.array().ok()?;
        let mut batch = minicbor::Decoder::new(signed.bytes().ok()?);
        batch.array().ok()?;
        // Skip the version, election, epoch, term and number.
        for _ in 0..5 {
            batch.skip().ok()?;
        }
        batch.u64().ok()
    }

    /// Signs the batch with the proposer's batch key.
    ///
    /// Ed25519 signs a BLAKE3 digest of the batch (context `tamga 2025 batch v1`), which avoids hashing a megabyte
    /// twice with SHA-512.
    #[must_use]
    pub fn sign(self, key: &SigningKey) -> SignedBatch {
        let message = codec::encode(&self);
        let signature = sign::sign(key, Domain::Batch, &digest(&message));
        SignedBatch { batch: self, bytes: codec::encode(&SignedMessage { message, signature }) }
    }

    /// Like [`sign`](Self::sign), but the key may be held in a hardware device.
    ///
    /// # Errors
    /// Returns [`SignerError`] if the device fails. An in-memory key never fails.
    pub fn sign_with(self, signer: &dyn Signer) -> Result<SignedBatch, SignerError> {
        let message = codec::encode(&self);
        let signature = sign::sign_with(signer, Domain::Batch, &digest(&message))?;
        Ok(SignedBatch { batch: self, bytes: codec::encode(&SignedMessage { message, signature }) })
    }
}

impl SignedBatch {
    /// Decodes a batch and verifies it with the batch key of the proposer it names ([`Nodes::batch_key`]).
    ///
    /// The result depends only on the bytes and on which nodes are known. Verification can therefore run early, and
    /// only has to be repeated if the proposer was not yet known ([`BatchError::wants_node`]). Use
    /// [`check_member`](Self::check_member) to check that the proposer is a member at the batch's position.
    ///
    /// # Errors
    /// Returns [`BatchError`] if the batch is malformed, belongs to another election, names an unknown proposer or has
    /// an invalid signature.
    pub fn verify(
        bytes: &[u8],
        election: &ElectionId,
        key_of: impl Fn(u32) -> Option<PublicKey>,
    ) -> Result<Self, BatchError> {
        let signed: SignedMessage = codec::decode(bytes, BATCH_BYTES_MAX)?;
        let batch: Batch = codec::decode(&signed.message, BATCH_BYTES_MAX)?;
        if batch.version != 1 || batch.cut > 1 || batch.items.len() > BATCH_ITEMS_MAX {
            return Err(BatchError::Content);
        }
        if batch.election != *election {
            return Err(BatchError::OtherElection(batch.election));
        }
        let key = key_of(batch.proposer).ok_or(BatchError::UnknownProposer(batch.proposer))?;
        if !sign::verify(&key, Domain::Batch, &digest(&signed.message), &signed.signature) {
            return Err(BatchError::Signature(batch.proposer));
        }
        Ok(Self { batch, bytes: bytes.to_vec() })
    }

    /// Checks that the proposer is a member of the cluster. `nodes` must be the node registry as of the start of the
    /// batch.
    ///
    /// # Errors
    /// Returns [`BatchError::UnknownProposer`] or [`BatchError::RemovedProposer`] if it is not. The batch is then void
    /// and produces no leaves.
    pub fn check_member(&self, nodes: &Nodes) -> Result<(), BatchError> {
        let proposer = self.batch.proposer;
        match nodes.get(proposer).ok_or(BatchError::UnknownProposer(proposer))?.removed {
            None => Ok(()),
            Some(leaf) => Err(BatchError::RemovedProposer { node: proposer, leaf }),
        }
    }

    /// Returns the batch's contents.
    #[must_use]
    pub const fn batch(&self) -> &Batch {
        &self.batch
    }

    /// Moves the submissions out of the batch so that they can be checked separately. Copying them instead would take
    /// as long as hashing them.
    #[must_use]
    pub fn take_items(&mut self) -> Vec<Item> {
        std::mem::take(&mut self.batch.items)
    }

    /// Returns the batch's contents, discarding the signature.
    #[must_use]
    pub fn into_batch(self) -> Batch {
        self.batch
    }

    /// Returns the canonical encoding, including the signature.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }
}

fn digest(batch: &[u8]) -> [u8; 32] {
    *blake3::Hasher::new_derive_key("tamga 2025 batch v1").update(batch).finalize().as_bytes()
}

/// The reason a batch is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("batch")]
pub enum BatchError {
    /// The encoding is not canonical.
    #[error("the batch is not canonical: {0}")]
    Codec(#[from] CodecError),
    /// The batch has an unknown version, too many submissions, or a checkpoint flag (`cut`) other than 0 or 1.
    #[error("the batch has an unknown version or too many items")]
    Content,
    /// The batch belongs to another election.
    #[error("the batch belongs to election {0}")]
    OtherElection(ElectionId),
    /// The proposer is not a registered node.
    #[error("node {0} does not belong to this election")]
    UnknownProposer(u32),
    /// The proposer had already been removed from the cluster.
    #[error("node {node} was removed by entry {leaf}; its later proposals are void")]
    RemovedProposer {
        /// The id of the removed node that proposed the batch.
        node: u32,
        /// The leaf index of the decision that removed the proposing node.
        leaf: u64,
    },
    /// The proposer's signature is invalid.
    #[error("the signature of node {0} on the batch does not verify")]
    Signature(u32),
}

impl BatchError {
    /// Returns whether the batch failed verification only because its proposer is not registered yet. If so, verify the
    /// batch again when applying it.
    #[must_use]
    pub const fn wants_node(&self) -> bool {
        matches!(self, Self::UnknownProposer(_))
    }
}
