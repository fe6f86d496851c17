//! The claims that an evidence file can make, and the file's encoding:
//! `[ "tamga/evidence/v1", election, genesis, [* receipt], kind, content ]`.

use super::{Evidence, EvidenceError};
use crate::codec;
use crate::history::HISTORY_STEPS_MAX;
use crate::ids::{Digest, ElectionId, PublicKey, Signature};
use crate::receipt::RECEIPT_BYTES_MAX;
use crate::record::SIGNED_RECORD_BYTES_MAX;
use crate::tree::{Hash, PROOF_HASHES_MAX};
use minicbor::{Decode, Encode};

/// Maximum size of an evidence file, in bytes.
pub const EVIDENCE_BYTES_MAX: usize = 16 << 20;
/// Maximum number of receipts in an evidence file. The verifier starts from the genesis record and needs a receipt for
/// every later governance decision, so the limit allows for all of them. Tamga 0.1.0 reads at most 64 receipts.
pub const RECEIPTS_MAX: usize = HISTORY_STEPS_MAX;
/// Maximum total size of the entries embedded in an evidence file, in bytes. If the ledger is larger, the verifier must
/// supply their own copy of it.
pub const INLINE_BYTES_MAX: usize = 8 << 20;
/// Maximum number of public keys in evidence that accuses a batch of containing an inauthentic record. It equals the
/// limit of 32 signers per record.
const KEYS_MAX: usize = crate::record::SIGNERS_MAX;
/// Maximum size, in bytes, of the signed message in a claim that a key was misused.
const MESSAGE_BYTES_MAX: usize = 64 << 10;

const VERSION: &str = "tamga/evidence/v1";

/// The misbehaviour that an evidence file alleges. Signed data is included exactly as it was signed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Claim {
    /// Kind 1: two signed checkpoints that contradict each other. Either they have the same size and different roots,
    /// or they have different sizes and a [`Link`] shows the conflict.
    Notes {
        /// The signed note of the smaller checkpoint, or of either one if the sizes are equal.
        first: String,
        /// The signed note of the second checkpoint, which is at least as large as the one in `first`.
        second: String,
        /// A proof that the smaller tree is not a prefix of the larger one. It is only needed if the two checkpoints
        /// have different sizes.
        link: Option<Link>,
    },
    /// Kind 2: two different signed batches for the same epoch, term and batch number.
    Batches {
        /// The canonical bytes of the first batch.
        first: Vec<u8>,
        /// The canonical bytes of the second batch.
        second: Vec<u8>,
    },
    /// Kind 3: a signed batch with an item that an honest proposer would have rejected.
    Item {
        /// Canonical bytes of the signed batch.
        batch: Vec<u8>,
        /// The zero-based index of the offending submission in the batch.
        item: u64,
        /// The public keys that should have signed the offending submission. The evidence need not prove that they are
        /// registered, because the submission names each signer by key id, which is the hash of the key.
        keys: Vec<PublicKey>,
    },
    /// Kind 4: a promise, and a checkpoint from after its deadline that does not include the record.
    Promise {
        /// The signed promise.
        promise: Vec<u8>,
        /// A checkpoint that was published after the promise's deadline.
        checkpoint: String,
        /// All the entries that the checkpoint covers.
        entries: Entries,
    },
    /// Kind 5: a promise that states a leaf index and a verdict, and proof that the ledger has something else at that
    /// index.
    PromisedLeaf {
        /// The signed promise.
        promise: Vec<u8>,
        /// A receipt for the entry at the promised leaf index.
        receipt: Vec<u8>,
    },
    /// Kind 6: two records by one author with the same sequence number.
    Sequence {
        /// The author's key.
        author: PublicKey,
        /// The first of the two signed records that share a sequence number.
        first: Vec<u8>,
        /// The second of the two signed records that share a sequence number.
        second: Vec<u8>,
    },
    /// Kind 7: a signature made for a purpose that the key is not meant for.
    Misuse {
        /// The key that was allegedly misused.
        key: PublicKey,
        /// The signed bytes, including the domain separation prefix that states their purpose.
        message: Vec<u8>,
        /// The misused key's signature over the message.
        signature: Signature,
    },
}

/// Selects which of the ledger's two Merkle trees a proof uses. One is enough, because an honest signer never signs
/// conflicting roots for either tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WhichTree {
    /// The SHA-256 tree (RFC 6962).
    Sha256,
    /// The keyed BLAKE3 tree.
    Blake3,
}

/// A *valid* consistency proof showing that two checkpoints conflict: the larger tree, truncated to the smaller
/// checkpoint's size, has a different root.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link {
    /// Which of the two Merkle trees, SHA-256 or BLAKE3, the proof uses.
    pub tree: WhichTree,
    /// The root that the larger of the two conflicting trees had at the smaller tree's size.
    pub root: Hash,
    /// The Merkle consistency proof between `root` and the larger checkpoint's root (RFC 9162 §2.1.4.1).
    pub path: Vec<Hash>,
}

/// Where the verifier gets the ledger's entries from, to check a claim that a node broke its promise.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Entries {
    /// The ledger's entries are embedded in the evidence file. Their total size is at most [`INLINE_BYTES_MAX`].
    Here(Vec<Vec<u8>>),
    /// The ledger's entries are not in the evidence file. Whoever verifies the file supplies their own copy of the
    /// ledger, which is checked against the checkpoint.
    Copy,
}

/// A wrapper that encodes a list element as a CBOR byte string.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
struct Raw(
    #[n(0)]
    #[cbor(with = "minicbor::bytes")]
    Vec<u8>,
);

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct FileBytes {
    #[n(0)]
    version: String,
    #[n(1)]
    election: ElectionId,
    #[n(2)]
    #[cbor(with = "minicbor::bytes")]
    genesis: Vec<u8>,
    #[n(3)]
    receipts: Vec<Raw>,
    #[n(4)]
    kind: u16,
    #[n(5)]
    #[cbor(with = "minicbor::bytes")]
    content: Vec<u8>,
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct LinkBytes {
    #[n(0)]
    tree: u8,
    #[n(1)]
    root: Digest,
    #[n(2)]
    path: Vec<Digest>,
}

impl Evidence {
    /// Encodes the evidence canonically.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let raw = |bytes: &Vec<u8>| Raw(bytes.clone());
        let content = match &self.claim {
            Claim::Notes { first, second, link } => {
                let link: Vec<LinkBytes> = link.iter().map(LinkBytes::from_link).collect();
                codec::encode(&(first, second, link))
            }
            Claim::Batches { first, second } => codec::encode(&(raw(first), raw(second))),
            Claim::Item { batch, item, keys } => codec::encode(&(raw(batch), item, keys)),
            Claim::Promise { promise, checkpoint, entries } => {
                let (here, entries) = match entries {
                    Entries::Here(entries) => (1_u8, entries.iter().map(raw).collect()),
                    Entries::Copy => (0, Vec::new()),
                };
                codec::encode(&(raw(promise), checkpoint, here, entries))
            }
            Claim::PromisedLeaf { promise, receipt } => codec::encode(&(raw(promise), raw(receipt))),
            Claim::Sequence { author, first, second } => codec::encode(&(author, raw(first), raw(second))),
            Claim::Misuse { key, message, signature } => codec::encode(&(key, raw(message), signature)),
        };
        codec::encode(&FileBytes {
            version: VERSION.to_owned(),
            election: self.election,
            genesis: self.genesis.clone(),
            receipts: self.receipts.iter().map(raw).collect(),
            kind: self.claim.number(),
            content,
        })
    }

    /// Decodes an evidence file without verifying it.
    ///
    /// # Errors
    /// [`EvidenceError::Codec`] for non-canonical bytes, or [`EvidenceError::Content`] for an unknown version or kind
    /// or an exceeded limit.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, EvidenceError> {
        let file: FileBytes = codec::decode(bytes, EVIDENCE_BYTES_MAX).map_err(EvidenceError::Codec)?;
        if file.version != VERSION {
            return Err(EvidenceError::Content("its version is not known here; this software reads tamga/evidence/v1"));
        }
        if file.genesis.len() > SIGNED_RECORD_BYTES_MAX
            || file.receipts.len() > RECEIPTS_MAX
            || file.receipts.iter().any(|receipt| receipt.0.len() > RECEIPT_BYTES_MAX)
        {
            return Err(EvidenceError::Content("its genesis record or its receipts are more than allowed"));
        }
        let claim = Claim::read(file.kind, &file.content)?;
        let receipts = file.receipts.into_iter().map(|receipt| receipt.0).collect();
        Ok(Self { election: file.election, genesis: file.genesis, receipts, claim })
    }
}

impl Claim {
    /// Returns the number that identifies this kind of claim in an evidence file.
    #[must_use]
    pub const fn number(&self) -> u16 {
        match self {
            Self::Notes { .. } => 1,
            Self::Batches { .. } => 2,
            Self::Item { .. } => 3,
            Self::Promise { .. } => 4,
            Self::PromisedLeaf { .. } => 5,
            Self::Sequence { .. } => 6,
            Self::Misuse { .. } => 7,
        }
    }

    /// Returns a machine-readable name for the claim's kind, which is also used in file names.
    #[must_use]
    pub const fn slug(&self) -> &'static str {
        match self {
            Self::Notes { .. } => "contradiction",
            Self::Batches { .. } => "two-batches",
            Self::Item { .. } => "unauthentic-item",
            Self::Promise { .. } => "broken-promise",
            Self::PromisedLeaf { .. } => "false-promise",
            Self::Sequence { .. } => "number-twice",
            Self::Misuse { .. } => "key-misuse",
        }
    }

    fn read(kind: u16, content: &[u8]) -> Result<Self, EvidenceError> {
        fn decode<T: Encode<()> + for<'b> Decode<'b, ()>>(content: &[u8]) -> Result<T, EvidenceError> {
            codec::decode(content, EVIDENCE_BYTES_MAX).map_err(EvidenceError::Codec)
        }
        Ok(match kind {
            1 => {
                let (first, second, links): (String, String, Vec<LinkBytes>) = decode(content)?;
                let link = match links.as_slice() {
                    [] => None,
                    [link] => Some(link.read()?),
                    _ => return Err(EvidenceError::Content("more than one proof")),
                };
                Self::Notes { first, second, link }
            }
            2 => {
                let (first, second): (Raw, Raw) = decode(content)?;
                Self::Batches { first: first.0, second: second.0 }
            }
            3 => {
                let (batch, item, keys): (Raw, u64, Vec<PublicKey>) = decode(content)?;
                if keys.len() > KEYS_MAX {
                    return Err(EvidenceError::Content("more keys than a record has signers"));
                }
                Self::Item { batch: batch.0, item, keys }
            }
            4 => {
                let (promise, checkpoint, here, entries): (Raw, String, u8, Vec<Raw>) = decode(content)?;
                let entries: Vec<Vec<u8>> = entries.into_iter().map(|entry| entry.0).collect();
                let entries = match here {
                    1 if entries.iter().map(Vec::len).sum::<usize>() <= INLINE_BYTES_MAX => Entries::Here(entries),
                    0 if entries.is_empty() => Entries::Copy,
                    _ => return Err(EvidenceError::Content("its entries are more than allowed")),
                };
                Self::Promise { promise: promise.0, checkpoint, entries }
            }
            5 => {
                let (promise, receipt): (Raw, Raw) = decode(content)?;
                Self::PromisedLeaf { promise: promise.0, receipt: receipt.0 }
            }
            6 => {
                let (author, first, second): (PublicKey, Raw, Raw) = decode(content)?;
                Self::Sequence { author, first: first.0, second: second.0 }
            }
            7 => {
                let (key, message, signature): (PublicKey, Raw, Signature) = decode(content)?;
                if message.0.len() > MESSAGE_BYTES_MAX {
                    return Err(EvidenceError::Content("its message is longer than any that is signed"));
                }
                Self::Misuse { key, message: message.0, signature }
            }
            _ => return Err(EvidenceError::Content("its kind is not known here; a later version may know it")),
        })
    }
}

impl LinkBytes {
    fn from_link(link: &Link) -> Self {
        let tree = match link.tree {
            WhichTree::Sha256 => 0,
            WhichTree::Blake3 => 1,
        };
        let digest = |hash: &Hash| Digest(hash.to_bytes());
        Self { tree, root: digest(&link.root), path: link.path.iter().map(digest).collect() }
    }

    fn read(&self) -> Result<Link, EvidenceError> {
        let tree = match self.tree {
            0 => WhichTree::Sha256,
            1 => WhichTree::Blake3,
            _ => return Err(EvidenceError::Content("its proof is in no known tree")),
        };
        if self.path.len() > PROOF_HASHES_MAX {
            return Err(EvidenceError::Content("its proof is longer than any tree needs"));
        }
        let path = self.path.iter().map(|digest| Hash::new(digest.0)).collect();
        Ok(Link { tree, root: Hash::new(self.root.0), path })
    }
}
