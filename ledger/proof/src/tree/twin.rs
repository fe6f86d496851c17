//! Proofs in both trees at once. Receipts carry these, and Tamga's verifier requires them.

use serde::{Deserialize, Serialize};

use super::frontier::{Roots, TreeHead};
use super::hash::{Blake3Tree, LeafHashes, Sha256Tree};
use super::position::{LeafIndex, TreeSize};
use super::proof::{ConsistencyProof, InclusionProof, ProofError};

/// A proof error, tagged with the tree in which it occurred.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("twin_proof")]
pub enum TwinProofError {
    /// The proof for the SHA-256 tree is invalid.
    #[error("SHA-256 tree: {0}")]
    Sha256(ProofError),
    /// The proof for the BLAKE3 tree is invalid.
    #[error("BLAKE3 tree: {0}")]
    Blake3(ProofError),
}

/// Inclusion proofs for one entry in the SHA-256 and BLAKE3 trees.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TwinInclusionProof {
    /// The audit path in the SHA-256 tree.
    pub sha256: InclusionProof<Sha256Tree>,
    /// The audit path in the BLAKE3 tree.
    pub blake3: InclusionProof<Blake3Tree>,
}

impl TwinInclusionProof {
    /// Checks that `entry` is at `index` in both the SHA-256 and the BLAKE3 tree.
    ///
    /// # Errors
    /// A [`TwinProofError`] naming the tree whose proof is invalid.
    pub fn verify(&self, entry: &[u8], index: LeafIndex, head: &TreeHead) -> Result<(), TwinProofError> {
        self.verify_leaf(LeafHashes::from_entry(entry), index, head)
    }

    /// Like `verify`, but takes the entry's leaf hashes.
    ///
    /// # Errors
    /// A [`TwinProofError`] naming the tree whose proof is invalid.
    pub fn verify_leaf(&self, leaf: LeafHashes, index: LeafIndex, head: &TreeHead) -> Result<(), TwinProofError> {
        let TreeHead { size, roots } = head;
        self.sha256.verify(leaf.sha256, index, *size, &roots.sha256).map_err(TwinProofError::Sha256)?;
        self.blake3.verify(leaf.blake3, index, *size, &roots.blake3).map_err(TwinProofError::Blake3)
    }
}

/// Consistency proofs, for the SHA-256 and BLAKE3 trees, that one tree head is a prefix of another.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TwinConsistencyProof {
    /// The proof in the SHA-256 tree.
    pub sha256: ConsistencyProof<Sha256Tree>,
    /// The proof in the BLAKE3 tree.
    pub blake3: ConsistencyProof<Blake3Tree>,
}

impl TwinConsistencyProof {
    /// Checks that `old` is a prefix of `new` in both the SHA-256 and the BLAKE3 tree.
    ///
    /// # Errors
    /// [`TwinProofError`] naming the tree whose proof fails.
    pub fn verify(&self, old: &TreeHead, new: &TreeHead) -> Result<(), TwinProofError> {
        let sizes: (TreeSize, TreeSize) = (old.size, new.size);
        let (before, after): (Roots, Roots) = (old.roots, new.roots);
        self.sha256.verify(sizes.0, &before.sha256, sizes.1, &after.sha256).map_err(TwinProofError::Sha256)?;
        self.blake3.verify(sizes.0, &before.blake3, sizes.1, &after.blake3).map_err(TwinProofError::Blake3)
    }
}
