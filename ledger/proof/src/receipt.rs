//! Receipts: everything needed to prove, offline and years later, that an entry is in the ledger.

use crate::checkpoint::{CheckpointVerifyError, VerifiedCheckpoint};
use crate::codec::{self, CodecError};
use crate::entry::{Entry, EntryError};
use crate::ids::RecordId;
use crate::tree::{
    ConsistencyProof, Hash, InclusionProof, LeafIndex, PROOF_HASHES_MAX, Sha256Tree, TreeHash as _,
    TwinConsistencyProof, TwinInclusionProof, TwinProofError,
};
use crate::trust::Trust;
use minicbor::{Decode, Encode};

/// Maximum size of an encoded receipt, which holds an entry, two proofs and a signed checkpoint.
pub const RECEIPT_BYTES_MAX: usize = 1 << 18;

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct ReceiptBytes {
    #[n(0)]
    version: u64,
    #[n(1)]
    leaf: u64,
    #[n(2)]
    #[cbor(with = "minicbor::bytes")]
    entry: Vec<u8>,
    #[n(3)]
    sha256: Vec<Path>,
    #[n(4)]
    blake3: Vec<Path>,
    #[n(5)]
    checkpoint: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
struct Path(#[n(0)] crate::ids::Digest);

/// An unverified receipt: an entry, its inclusion proofs in both trees, and a published checkpoint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Receipt {
    /// The entry's leaf index.
    pub leaf: LeafIndex,
    /// The entry's bytes.
    pub entry: Vec<u8>,
    /// The entry's inclusion proofs in the SHA-256 and BLAKE3 trees.
    pub proof: TwinInclusionProof,
    /// The published checkpoint, as a signed note.
    pub checkpoint: String,
}

/// The first line of a C2SP tlog-proof.
const TLOG_PROOF: &str = "c2sp.org/tlog-proof@v1";

/// An unverified C2SP tlog-proof: an inclusion proof in the SHA-256 tree, with a published checkpoint. The entry itself
/// is stored in a separate file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TlogProof {
    /// The entry's leaf index.
    pub leaf: LeafIndex,
    /// The inclusion proof for the SHA-256 tree.
    pub proof: InclusionProof<Sha256Tree>,
    /// The published checkpoint, as a signed note.
    pub checkpoint: String,
}

impl TlogProof {
    /// Returns whether the text starts with a tlog-proof header of any version.
    #[must_use]
    pub fn is_one(text: &str) -> bool {
        text.starts_with("c2sp.org/tlog-proof@")
    }

    /// Parses a tlog-proof without verifying it. The `extra` line is unsigned, so it is ignored.
    ///
    /// # Errors
    /// [`ReceiptError::Content`] if the text is malformed.
    pub fn from_text(text: &str) -> Result<Self, ReceiptError> {
        let (head, checkpoint) = text.split_once("\n\n").ok_or(ReceiptError::Content)?;
        let mut lines = head.split('\n').peekable();
        if lines.next() != Some(TLOG_PROOF) {
            return Err(ReceiptError::Content);
        }
        lines.next_if(|line| line.starts_with("extra "));
        let index = lines.next().and_then(|line| line.strip_prefix("index ")).ok_or(ReceiptError::Content)?;
        let leaf: u64 = index.parse().map_err(|_| ReceiptError::Content)?;
        let leaf = LeafIndex::new(leaf).ok().filter(|leaf| leaf.to_string() == index).ok_or(ReceiptError::Content)?;
        let hashes = lines.map(Hash::from_base64).collect::<Result<Vec<_>, _>>().map_err(|_| ReceiptError::Content)?;
        let proof = InclusionProof::new(hashes).map_err(|_| ReceiptError::Content)?;
        Ok(Self { leaf, proof, checkpoint: checkpoint.to_owned() })
    }

    /// Verifies the checkpoint's signatures and quorum against the pinned election, and the inclusion of `entry` in the
    /// SHA-256 tree.
    ///
    /// # Errors
    /// A [`ReceiptError`] for the first check that fails.
    pub fn verify(&self, entry: &[u8], trust: &Trust) -> Result<VerifiedReceipt, ReceiptError> {
        let checkpoint = trust.verify_checkpoint(self.checkpoint.as_bytes())?;
        let head = checkpoint.checkpoint().head();
        let hash = Sha256Tree::leaf(entry);
        self.proof.verify(hash, self.leaf, head.size, &head.roots.sha256).map_err(TwinProofError::Sha256)?;
        Ok(VerifiedReceipt { leaf: self.leaf, entry: Entry::from_bytes(entry)?, checkpoint })
    }
}

/// A verified receipt. Only [`Receipt::verify`] and [`TlogProof::verify`] can construct one.
#[derive(Debug, Clone)]
pub struct VerifiedReceipt {
    leaf: LeafIndex,
    entry: Entry,
    checkpoint: VerifiedCheckpoint,
}

impl VerifiedReceipt {
    /// Returns the entry's leaf index.
    #[must_use]
    pub const fn leaf(&self) -> LeafIndex {
        self.leaf
    }

    /// Returns the entry that the receipt proves to be in the ledger.
    #[must_use]
    pub const fn entry(&self) -> &Entry {
        &self.entry
    }

    /// Returns the id of the entry's record.
    #[must_use]
    pub fn record_id(&self) -> RecordId {
        self.entry.record_id()
    }

    /// Returns the checkpoint that covers the entry, including its cosigners.
    #[must_use]
    pub const fn checkpoint(&self) -> &VerifiedCheckpoint {
        &self.checkpoint
    }
}

impl Receipt {
    /// Encodes the receipt canonically.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let path = |hashes: &[Hash]| hashes.iter().map(|hash| Path(crate::ids::Digest(hash.to_bytes()))).collect();
        codec::encode(&ReceiptBytes {
            version: 1,
            leaf: self.leaf.get(),
            entry: self.entry.clone(),
            sha256: path(self.proof.sha256.path()),
            blake3: path(self.proof.blake3.path()),
            checkpoint: self.checkpoint.clone(),
        })
    }

    /// Decodes a receipt without verifying it.
    ///
    /// # Errors
    /// [`ReceiptError::Codec`] for non-canonical bytes, or [`ReceiptError::Content`] if a field is out of range.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, ReceiptError> {
        let raw: ReceiptBytes = codec::decode(bytes, RECEIPT_BYTES_MAX)?;
        let leaf = LeafIndex::new(raw.leaf).map_err(|_| ReceiptError::Content)?;
        if raw.version != 1 || raw.sha256.len() > PROOF_HASHES_MAX || raw.blake3.len() > PROOF_HASHES_MAX {
            return Err(ReceiptError::Content);
        }
        let path = |hashes: Vec<Path>| hashes.into_iter().map(|path| Hash::new(path.0.0)).collect::<Vec<_>>();
        let proof = TwinInclusionProof {
            sha256: InclusionProof::new(path(raw.sha256)).map_err(|_| ReceiptError::Content)?,
            blake3: InclusionProof::new(path(raw.blake3)).map_err(|_| ReceiptError::Content)?,
        };
        Ok(Self { leaf, entry: raw.entry, proof, checkpoint: raw.checkpoint })
    }

    /// Formats the receipt as a C2SP tlog-proof (`.tlog-proof`): the index, the SHA-256 path and the checkpoint.
    ///
    /// This is for generic transparency-log verifiers. The recipient also needs the entry's bytes, and can check only
    /// one of the two trees.
    #[must_use]
    pub fn to_tlog_proof(&self) -> String {
        let hashes: String = self.proof.sha256.path().iter().map(|hash| hash.to_base64() + "\n").collect();
        format!("{TLOG_PROOF}\nindex {}\n{hashes}\n{}", self.leaf, self.checkpoint)
    }

    /// Verifies the checkpoint's signatures and quorum against the pinned election, and both inclusion proofs.
    ///
    /// # Errors
    /// A [`ReceiptError`] for the first check that fails.
    pub fn verify(&self, trust: &Trust) -> Result<VerifiedReceipt, ReceiptError> {
        self.verify_against(trust.verify_checkpoint(self.checkpoint.as_bytes())?)
    }

    /// Verifies both proofs against `checkpoint`, which must be this receipt's own checkpoint.
    fn verify_against(&self, checkpoint: VerifiedCheckpoint) -> Result<VerifiedReceipt, ReceiptError> {
        self.proof.verify(&self.entry, self.leaf, &checkpoint.checkpoint().head())?;
        Ok(VerifiedReceipt { leaf: self.leaf, entry: Entry::from_bytes(&self.entry)?, checkpoint })
    }
}

/// Verifies a sequence of receipts. If consecutive receipts share a checkpoint, its signatures are checked only once.
#[derive(Debug)]
pub struct ReceiptVerifier<'a> {
    trust: &'a Trust,
    last: Option<(String, VerifiedCheckpoint)>,
}

impl<'a> ReceiptVerifier<'a> {
    /// Creates a receipt verifier for the election that `trust` describes.
    #[must_use]
    pub const fn new(trust: &'a Trust) -> Self {
        Self { trust, last: None }
    }

    /// Verifies a receipt, like [`Receipt::verify`].
    ///
    /// # Errors
    /// A [`ReceiptError`] for the first check that fails.
    pub fn verify(&mut self, receipt: &Receipt) -> Result<VerifiedReceipt, ReceiptError> {
        let known = self.last.as_ref().filter(|(note, _)| *note == receipt.checkpoint);
        let checkpoint = match known {
            Some((_, checkpoint)) => checkpoint.clone(),
            None => {
                let checkpoint = self.trust.verify_checkpoint(receipt.checkpoint.as_bytes())?;
                self.last = Some((receipt.checkpoint.clone(), checkpoint.clone()));
                checkpoint
            }
        };
        receipt.verify_against(checkpoint)
    }
}

/// Checks that one verified checkpoint extends another.
///
/// # Errors
/// [`ReceiptError::Proof`] if either consistency proof is invalid.
pub fn verify_extends(
    old: &VerifiedCheckpoint,
    new: &VerifiedCheckpoint,
    sha256: ConsistencyProof<Sha256Tree>,
    blake3: ConsistencyProof<crate::tree::Blake3Tree>,
) -> Result<(), ReceiptError> {
    let proof = TwinConsistencyProof { sha256, blake3 };
    Ok(proof.verify(&old.checkpoint().head(), &new.checkpoint().head())?)
}

/// An error from decoding or verifying a receipt.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("proof_receipt")]
pub enum ReceiptError {
    /// The encoding is not canonical.
    #[error("the receipt is not canonical: {0}")]
    Codec(#[from] CodecError),
    /// The receipt has an unknown version, an impossible leaf index or a proof that is too long.
    #[error("the receipt has an unknown version, an invalid entry number or a proof that is too long")]
    Content,
    /// The checkpoint does not satisfy the trust policy.
    #[error("checkpoint: {0}")]
    Checkpoint(#[from] CheckpointVerifyError),
    /// An inclusion or consistency proof is invalid.
    #[error("proof: {0}")]
    Proof(#[from] TwinProofError),
    /// The entry cannot be decoded.
    #[error("entry: {0}")]
    Entry(#[from] EntryError),
}
