//! The right edge of a growing tree, which is enough to append leaves and compute the root.

use std::fmt;
use std::marker::PhantomData;

use serde::{Deserialize, Serialize};

use super::hash::{Blake3Tree, Hash, LeafHashes, Sha256Tree, TreeHash};
use super::position::{LeafIndex, PositionError, TreeSize};

/// The roots of the SHA-256 and BLAKE3 Merkle trees over the same entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Roots {
    /// The root of the SHA-256 tree.
    pub sha256: Hash,
    /// The root of the BLAKE3 tree.
    pub blake3: Hash,
}

impl Roots {
    /// Returns the SHA-256 and BLAKE3 root hashes of a ledger with no entries.
    #[must_use]
    pub fn empty() -> Self {
        Self { sha256: Sha256Tree::empty(), blake3: Blake3Tree::empty() }
    }
}

/// A tree size with the SHA-256 and BLAKE3 roots at that size.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TreeHead {
    /// The number of entries in the tree.
    pub size: TreeSize,
    /// The SHA-256 and BLAKE3 roots over the first `size` entries.
    pub roots: Roots,
}

/// An error from restoring a stored frontier, which is the right edge of a Merkle tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("frontier")]
pub enum FrontierError {
    /// The number of hashes does not match the size. A tree of size n has one complete subtree per set bit of n.
    #[error("a frontier of size {size} has {expected} subtree hashes, but {actual} were given")]
    WrongHashCount {
        /// The tree size that the caller supplied.
        size: TreeSize,
        /// The number of hashes required, which is the number of set bits in the tree size.
        expected: u32,
        /// The number of hashes supplied.
        actual: usize,
    },
    /// The input has an invalid length. It must consist of an 8-byte tree size and a whole number of 32-byte hashes.
    #[error("{0} bytes are not a stored frontier: 8 bytes of size and 32 bytes per hash were expected")]
    WrongLength(usize),
    /// The encoded tree size exceeds the maximum.
    #[error(transparent)]
    Position(#[from] PositionError),
}

/// The right edge of a Merkle tree, also called a compact range: the roots of the complete subtrees that cover the
/// leaves `[0, size)`, largest and leftmost first.
///
/// Invariant: `edge.len() == size.count_ones()`; the i-th hash covers the i-th highest 1-bit of the size.
pub struct Frontier<H> {
    size: TreeSize,
    edge: Vec<Hash>,
    hashed_with: PhantomData<fn() -> H>,
}

impl<H: TreeHash> Frontier<H> {
    /// The frontier of the empty tree.
    #[must_use]
    pub const fn new() -> Self {
        Self { size: TreeSize::ZERO, edge: Vec::new(), hashed_with: PhantomData }
    }

    /// Restores a frontier from its size and subtree hashes. The hashes are not verified, so compare [`Frontier::root`]
    /// with a trusted root.
    ///
    /// # Errors
    /// [`FrontierError::WrongHashCount`] unless there is one hash per set bit of the size.
    pub fn from_parts(size: TreeSize, edge: Vec<Hash>) -> Result<Self, FrontierError> {
        let expected = size.get().count_ones();
        if edge.len() != expected as usize {
            return Err(FrontierError::WrongHashCount { size, expected, actual: edge.len() });
        }
        Ok(Self { size, edge, hashed_with: PhantomData })
    }

    /// The number of leaves so far.
    #[must_use]
    pub const fn size(&self) -> TreeSize {
        self.size
    }

    /// The roots of the complete subtrees, largest first.
    #[must_use]
    pub fn edge(&self) -> &[Hash] {
        &self.edge
    }

    /// Appends a leaf hash and returns its index.
    ///
    /// # Errors
    /// [`PositionError::IndexTooLarge`] if the log is full. The frontier is then unchanged.
    pub fn push(&mut self, leaf: Hash) -> Result<LeafIndex, PositionError> {
        let index = self.size.next_index()?;
        let mut node = leaf;
        // Each trailing set bit of the old size is a complete subtree that now merges with the new leaf's subtree.
        for _ in 0..index.get().trailing_ones() {
            if let Some(left) = self.edge.pop() {
                node = H::node(&left, &node);
            }
        }
        self.edge.push(node);
        self.size = index.size_after();
        Ok(index)
    }

    /// Appends several leaf hashes.
    ///
    /// # Errors
    /// [`PositionError::IndexTooLarge`] if the log is full. Leaves appended before the error are kept.
    pub fn extend(&mut self, leaves: impl IntoIterator<Item = Hash>) -> Result<(), PositionError> {
        leaves.into_iter().try_for_each(|leaf| self.push(leaf).map(drop))
    }

    /// Computes the root (RFC 9162 §2.1.1) by combining the complete subtrees from right to left.
    #[must_use]
    pub fn root(&self) -> Hash {
        join_right_to_left::<H>(&self.edge)
    }

    /// Encodes the size as 8 big-endian bytes, followed by the subtree hashes. The result is at most 8 + 53 × 32 bytes.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = self.size.get().to_be_bytes().to_vec();
        self.edge.iter().for_each(|hash| bytes.extend_from_slice(hash.as_bytes()));
        bytes
    }

    /// Decodes the output of [`Frontier::to_bytes`].
    ///
    /// # Errors
    /// A [`FrontierError`] if the length is wrong or the size is too large.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, FrontierError> {
        let wrong = FrontierError::WrongLength(bytes.len());
        let (size, rest) = bytes.split_first_chunk::<8>().ok_or(wrong)?;
        let (hashes, []) = rest.as_chunks::<32>() else { return Err(wrong) };
        if hashes.len() > 64 {
            return Err(wrong);
        }
        let size = TreeSize::new(u64::from_be_bytes(*size))?;
        Self::from_parts(size, hashes.iter().copied().map(Hash::new).collect())
    }
}

/// Combines complete subtrees, given largest first, into one root. An empty slice gives the root of the empty tree.
pub(super) fn join_right_to_left<H: TreeHash>(edge: &[Hash]) -> Hash {
    let mut from_the_right = edge.iter().rev();
    let Some(last) = from_the_right.next() else { return H::empty() };
    from_the_right.fold(*last, |right, left| H::node(left, &right))
}

impl<H: TreeHash> Default for Frontier<H> {
    fn default() -> Self {
        Self::new()
    }
}

// Implemented by hand because deriving would put the same bounds on `H`, which is only a marker type.
impl<H> Clone for Frontier<H> {
    fn clone(&self) -> Self {
        Self { size: self.size, edge: self.edge.clone(), hashed_with: PhantomData }
    }
}

impl<H> PartialEq for Frontier<H> {
    fn eq(&self, other: &Self) -> bool {
        self.size == other.size && self.edge == other.edge
    }
}

impl<H> Eq for Frontier<H> {}

impl<H: TreeHash> fmt::Debug for Frontier<H> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "Frontier<{}>", H::NAME)?;
        out.debug_struct("").field("size", &self.size.get()).field("edge", &self.edge).finish()
    }
}

/// The frontiers (right edges) of the SHA-256 and BLAKE3 trees, which always have the same size.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TwinFrontier {
    sha256: Frontier<Sha256Tree>,
    blake3: Frontier<Blake3Tree>,
}

impl TwinFrontier {
    /// Creates the frontiers of two empty Merkle trees.
    #[must_use]
    pub const fn new() -> Self {
        Self { sha256: Frontier::new(), blake3: Frontier::new() }
    }

    /// Combines two frontiers of the same size.
    ///
    /// # Errors
    /// [`FrontierError::WrongHashCount`] if the sizes differ.
    pub fn from_parts(sha256: Frontier<Sha256Tree>, blake3: Frontier<Blake3Tree>) -> Result<Self, FrontierError> {
        if sha256.size() != blake3.size() {
            return Err(FrontierError::WrongHashCount {
                size: sha256.size(),
                expected: sha256.size().get().count_ones(),
                actual: blake3.edge().len(),
            });
        }
        Ok(Self { sha256, blake3 })
    }

    /// The number of leaves so far.
    #[must_use]
    pub const fn size(&self) -> TreeSize {
        self.sha256.size()
    }

    /// Returns the frontier of the SHA-256 tree.
    #[must_use]
    pub const fn sha256(&self) -> &Frontier<Sha256Tree> {
        &self.sha256
    }

    /// Returns the frontier of the BLAKE3 tree.
    #[must_use]
    pub const fn blake3(&self) -> &Frontier<Blake3Tree> {
        &self.blake3
    }

    /// Appends one entry's leaf hashes to both trees.
    ///
    /// # Errors
    /// [`PositionError::IndexTooLarge`] if the log is full. The frontiers are then unchanged.
    pub fn push(&mut self, leaf: LeafHashes) -> Result<LeafIndex, PositionError> {
        self.sha256.push(leaf.sha256)?;
        self.blake3.push(leaf.blake3)
    }

    /// Hashes an entry's bytes and appends it to both trees.
    ///
    /// # Errors
    /// Returns the same errors as [`TwinFrontier::push`].
    pub fn push_entry(&mut self, entry: &[u8]) -> Result<LeafIndex, PositionError> {
        self.push(LeafHashes::from_entry(entry))
    }

    /// Appends the leaf hashes of several entries.
    ///
    /// # Errors
    /// Returns the same errors as [`TwinFrontier::push`]. Leaves appended before the error are kept.
    pub fn extend(&mut self, leaves: impl IntoIterator<Item = LeafHashes>) -> Result<(), PositionError> {
        leaves.into_iter().try_for_each(|leaf| self.push(leaf).map(drop))
    }

    /// Returns the current roots of the SHA-256 and BLAKE3 trees.
    #[must_use]
    pub fn roots(&self) -> Roots {
        Roots { sha256: self.sha256.root(), blake3: self.blake3.root() }
    }

    /// Returns the current size and roots.
    #[must_use]
    pub fn head(&self) -> TreeHead {
        TreeHead { size: self.size(), roots: self.roots() }
    }

    /// Encodes the size as 8 big-endian bytes, followed by the subtree hashes of the SHA-256 tree and then those of the
    /// BLAKE3 tree.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = self.sha256.to_bytes();
        self.blake3.edge().iter().for_each(|hash| bytes.extend_from_slice(hash.as_bytes()));
        bytes
    }

    /// Decodes the output of [`TwinFrontier::to_bytes`].
    ///
    /// # Errors
    /// A [`FrontierError`] if the length is wrong or the size is too large.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, FrontierError> {
        let wrong = FrontierError::WrongLength(bytes.len());
        let (size, edges) = bytes.split_first_chunk::<8>().ok_or(wrong)?;
        if !edges.len().is_multiple_of(64) {
            return Err(wrong);
        }
        let (sha256, blake3) = edges.split_at(edges.len() / 2);
        Self::from_parts(
            Frontier::from_bytes(&[size.as_slice(), sha256].concat())?,
            Frontier::from_bytes(&[size.as_slice(), blake3].concat())?,
        )
    }
}
