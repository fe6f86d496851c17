//! A single inclusion proof for several leaves of one tree, in which shared hashes appear only once.
//!
//! The proof lists, from left to right, the hash of each maximal subtree of the RFC 9162 tree that contains none of the
//! leaves. The verifier computes the root from the leaves and the proof:
//! ```text
//! root(range) = next hash of the proof, if no leaf is in the range
//!             = the leaf's hash,        if the range is one leaf
//!             = node(root(left), root(right)), split at the largest power of two below the range's length, otherwise
//! ```
//! Each hash is used exactly once, and a proof with too few or too many is invalid. For a single leaf, the proof has
//! the same hashes as an ordinary inclusion proof, in a different order.

use super::hash::{Hash, TreeHash};
use super::position::{LeafIndex, TreeSize};
use super::proof::ProofError;
use super::prove::{HashReader, range_hash, split};
use std::marker::PhantomData;

/// An unverified inclusion proof for several leaves.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MultiProof<H> {
    hashes: Vec<Hash>,
    hashed_with: PhantomData<fn() -> H>,
}

/// An error from verifying a proof for several leaves.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("multi_proof")]
pub enum MultiProofError {
    /// The list of leaves is empty or not in ascending order.
    #[error("the list of leaves is empty or not in ascending order")]
    NotAscending,
    /// A leaf is outside the tree, or the computed root is wrong.
    #[error(transparent)]
    Proof(#[from] ProofError),
    /// The proof has too many or too few hashes.
    #[error("the {0} proof for several leaves has too many or too few hashes")]
    Length(&'static str),
}

impl<H: TreeHash> MultiProof<H> {
    /// Creates a proof from hashes in left-to-right order. This does not limit the number of hashes. When decoding
    /// untrusted input, the caller must not allocate more hashes than the input can hold.
    #[must_use]
    pub const fn new(hashes: Vec<Hash>) -> Self {
        Self { hashes, hashed_with: PhantomData }
    }

    /// Returns the proof's hashes, from left to right in the tree.
    #[must_use]
    pub fn hashes(&self) -> &[Hash] {
        &self.hashes
    }

    /// Builds the proof for `leaves`, which must be in ascending order, in the tree of the given size. Hashes from
    /// `reader` are not checked: a wrong one produces a proof that does not verify.
    ///
    /// # Errors
    /// Any error from `reader`.
    pub fn prove<R: HashReader>(reader: &mut R, leaves: &[LeafIndex], size: TreeSize) -> Result<Self, R::Error> {
        let mut hashes = Vec::new();
        collect_hashes::<H, R>(reader, leaves, 0, size.get(), &mut hashes)?;
        Ok(Self::new(hashes))
    }

    /// Verifies that `leaves`, in ascending order, are in the tree with the given size and root. For any input, this
    /// takes at most 53 steps per leaf.
    ///
    /// # Errors
    /// A [`MultiProofError`] if the leaves are out of order or the proof is invalid.
    pub fn verify(&self, leaves: &[(LeafIndex, Hash)], size: TreeSize, root: &Hash) -> Result<(), MultiProofError> {
        let Some((last, _)) = leaves.last() else { return Err(MultiProofError::NotAscending) };
        if !leaves.is_sorted_by(|(a, _), (b, _)| a < b) {
            return Err(MultiProofError::NotAscending);
        }
        if last.get() >= size.get() {
            return Err(ProofError::IndexOutsideTree { index: *last, size }.into());
        }
        let mut rest = self.hashes.iter();
        let computed = compute::<H>(leaves, &mut rest, 0, size.get()).ok_or(MultiProofError::Length(H::NAME))?;
        if rest.next().is_some() {
            return Err(MultiProofError::Length(H::NAME));
        }
        if computed != *root {
            return Err(ProofError::RootMismatch { tree: H::NAME, computed, stated: *root }.into());
        }
        Ok(())
    }
}

/// Collects the proof's hashes for the range `low..high`. Each step halves the range, so the depth is at most 53.
fn collect_hashes<H: TreeHash, R: HashReader>(
    reader: &mut R,
    leaves: &[LeafIndex],
    low: u64,
    high: u64,
    hashes: &mut Vec<Hash>,
) -> Result<(), R::Error> {
    if leaves.is_empty() {
        hashes.push(range_hash::<H, R>(reader, low, high)?);
        return Ok(());
    }
    if high - low <= 1 {
        return Ok(());
    }
    let middle = low + split(high - low);
    let (left, right) = leaves.split_at(leaves.partition_point(|leaf| leaf.get() < middle));
    collect_hashes::<H, R>(reader, left, low, middle, hashes)?;
    collect_hashes::<H, R>(reader, right, middle, high, hashes)
}

fn compute<H: TreeHash>(
    leaves: &[(LeafIndex, Hash)],
    rest: &mut std::slice::Iter<'_, Hash>,
    low: u64,
    high: u64,
) -> Option<Hash> {
    let Some((_, first)) = leaves.first() else { return rest.next().copied() };
    if high - low <= 1 {
        return Some(*first);
    }
    let middle = low + split(high - low);
    let (left, right) = leaves.split_at(leaves.partition_point(|(leaf, _)| leaf.get() < middle));
    let left = compute::<H>(left, rest, low, middle)?;
    let right = compute::<H>(right, rest, middle, high)?;
    Some(H::node(&left, &right))
}
