//! Builds roots and proofs from stored subtree hashes.
//!
//! The *complete subtree* (level, index) covers the 2^level leaves starting at `index << level`; level 0 is a leaf
//! hash. Complete subtrees never change, so a program that stores them can build proofs for any past size. The stored
//! hashes are not checked here: a wrong one produces a proof that does not verify.

use super::frontier::join_right_to_left;
use super::hash::{Hash, TreeHash};
use super::position::{LeafIndex, TreeSize};
use super::proof::{ConsistencyProof, InclusionProof, ProofError};

/// A source of complete subtree hashes for one tree.
///
/// It is implemented for any closure `FnMut(level, index) -> Result<Hash, E>`.
pub trait HashReader {
    /// Why a hash could not be read.
    type Error;

    /// Returns the hash of the complete subtree over the leaves `[index << level, (index + 1) << level)`.
    ///
    /// # Errors
    /// Any error from the underlying source.
    fn subtree(&mut self, level: u8, index: u64) -> Result<Hash, Self::Error>;
}

impl<F, E> HashReader for F
where
    F: FnMut(u8, u64) -> Result<Hash, E>,
{
    type Error = E;

    fn subtree(&mut self, level: u8, index: u64) -> Result<Hash, E> {
        self(level, index)
    }
}

/// An error from building a proof.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("prove")]
pub enum ProveError<E> {
    /// The requested proof cannot exist, because the leaf index or a tree size is out of range.
    #[error(transparent)]
    Impossible(#[from] ProofError),
    /// A stored hash could not be read.
    #[error("a stored hash could not be read: {0}")]
    Read(E),
}

/// Computes the root of the tree over the first `size` entries.
///
/// # Errors
/// Any error from `reader`.
pub fn root_at<H: TreeHash, R: HashReader>(reader: &mut R, size: TreeSize) -> Result<Hash, R::Error> {
    range_hash::<H, R>(reader, 0, size.get())
}

/// Builds an inclusion proof: `PATH(index, D[size])` in RFC 9162 §2.1.3.1.
///
/// # Errors
/// [`ProofError::IndexOutsideTree`] if `index` is not in the tree, or any error from `reader`.
pub fn prove_inclusion<H: TreeHash, R: HashReader>(
    reader: &mut R,
    index: LeafIndex,
    size: TreeSize,
) -> Result<InclusionProof<H>, ProveError<R::Error>> {
    index.within(size).map_err(|_| ProofError::IndexOutsideTree { index, size })?;
    let mut path = Vec::with_capacity(size.get().ilog2() as usize + 1);
    let mut low = 0;
    let mut high = size.get();
    while high - low > 1 {
        let middle = low + split(high - low);
        if index.get() < middle {
            path.push(range_hash::<H, R>(reader, middle, high).map_err(ProveError::Read)?);
            high = middle;
        } else {
            path.push(range_hash::<H, R>(reader, low, middle).map_err(ProveError::Read)?);
            low = middle;
        }
    }
    path.reverse();
    Ok(InclusionProof::new(path)?)
}

/// Builds a consistency proof: `PROOF(old, D[new])` in RFC 9162 §2.1.4.1. The proof is empty if the sizes are equal or
/// the old tree is empty.
///
/// # Errors
/// [`ProofError::Shrinks`] if `old > new`, or any error from `reader`.
pub fn prove_consistency<H: TreeHash, R: HashReader>(
    reader: &mut R,
    old: TreeSize,
    new: TreeSize,
) -> Result<ConsistencyProof<H>, ProveError<R::Error>> {
    if old > new {
        return Err(ProofError::Shrinks { old, new }.into());
    }
    let mut path = Vec::new();
    let mut low = 0;
    let mut high = new.get();
    // SUBPROOF(m, D[low:high], low == 0), descending towards the subtree that ends at `old`.
    while !old.is_empty() && old.get() < high {
        let middle = low + split(high - low);
        if old.get() <= middle {
            path.push(range_hash::<H, R>(reader, middle, high).map_err(ProveError::Read)?);
            high = middle;
        } else {
            path.push(range_hash::<H, R>(reader, low, middle).map_err(ProveError::Read)?);
            low = middle;
        }
    }
    if low > 0 {
        path.push(range_hash::<H, R>(reader, low, high).map_err(ProveError::Read)?);
    }
    path.reverse();
    Ok(ConsistencyProof::new(path)?)
}

/// The largest power of two smaller than `count`, for `count > 1`.
pub(super) const fn split(count: u64) -> u64 {
    1 << (count - 1).ilog2()
}

/// Computes the Merkle hash of the leaves `low..high`, which is `MTH(D[low:high])` in RFC 9162. `low` must be a
/// multiple of the range's length rounded up to a power of two. This holds for every subrange that the RFC's algorithms
/// produce.
pub(super) fn range_hash<H: TreeHash, R: HashReader>(reader: &mut R, low: u64, high: u64) -> Result<Hash, R::Error> {
    if (high - low).is_power_of_two() {
        // Fast path without allocation, taken for all but one of a proof's hashes.
        let level = (high - low).ilog2();
        return reader.subtree(level as u8, low >> level);
    }
    let mut edge = Vec::new();
    let mut at = low;
    while at < high {
        let level = (high - at).ilog2();
        edge.push(reader.subtree(level as u8, at >> level)?);
        at += 1 << level;
    }
    Ok(join_right_to_left::<H>(&edge))
}
