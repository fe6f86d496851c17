//! Leaf indices and tree sizes. They are separate types because confusing "entry 41" with "the first 41 entries" is an
//! easy way to check a proof against the wrong tree.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The maximum tree size, 2⁵³ − 1. Every format that we write can represent it exactly, including JSON in browsers.
pub const POSITION_MAX: u64 = (1 << 53) - 1;

/// An invalid leaf index or tree size.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("tree_position")]
pub enum PositionError {
    /// A tree size above [`POSITION_MAX`].
    #[error("tree size {0} is above the limit of 2^53 - 1")]
    SizeTooLarge(u64),
    /// A leaf index so large that the tree would have more than [`POSITION_MAX`] leaves.
    #[error("leaf index {0} is above the limit of 2^53 - 2")]
    IndexTooLarge(u64),
    /// The leaf index is beyond the end of the tree.
    #[error("leaf index {index} is outside a tree of size {size}; the last index is one less than the size")]
    OutsideTree {
        /// The requested leaf index.
        index: LeafIndex,
        /// The size of the tree.
        size: TreeSize,
    },
}

/// The zero-based position of an entry in the log. At most 2⁵³ − 2, so that [`LeafIndex::size_after`] always exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
#[serde(try_from = "u64", into = "u64")]
pub struct LeafIndex(u64);

/// The number of entries in a tree: the first `size` entries of the log. At most 2⁵³ − 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
#[serde(try_from = "u64", into = "u64")]
pub struct TreeSize(u64);

impl LeafIndex {
    /// The index of the first entry.
    pub const ZERO: Self = Self(0);

    /// Creates a leaf index, checking the limit.
    ///
    /// # Errors
    /// [`PositionError::IndexTooLarge`] if `index` exceeds 2⁵³ − 2.
    pub const fn new(index: u64) -> Result<Self, PositionError> {
        if index < POSITION_MAX { Ok(Self(index)) } else { Err(PositionError::IndexTooLarge(index)) }
    }

    /// Returns the index as an integer.
    #[must_use]
    pub const fn get(self) -> u64 {
        self.0
    }

    /// Checks that the index is inside a tree of the given size, and returns it.
    ///
    /// # Errors
    /// [`PositionError::OutsideTree`] if it is not.
    pub const fn within(self, size: TreeSize) -> Result<Self, PositionError> {
        if self.0 < size.0 { Ok(self) } else { Err(PositionError::OutsideTree { index: self, size }) }
    }

    /// The size of the smallest tree that holds this leaf.
    #[must_use]
    pub const fn size_after(self) -> TreeSize {
        TreeSize(self.0 + 1)
    }
}

impl TreeSize {
    /// The size of the empty tree.
    pub const ZERO: Self = Self(0);

    /// Creates a tree size, checking the limit.
    ///
    /// # Errors
    /// [`PositionError::SizeTooLarge`] if `size` exceeds [`POSITION_MAX`].
    pub const fn new(size: u64) -> Result<Self, PositionError> {
        if size <= POSITION_MAX { Ok(Self(size)) } else { Err(PositionError::SizeTooLarge(size)) }
    }

    /// Returns the size as an integer.
    #[must_use]
    pub const fn get(self) -> u64 {
        self.0
    }

    /// Whether the tree has no leaves.
    #[must_use]
    pub const fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// The index the next entry will get.
    ///
    /// # Errors
    /// [`PositionError::IndexTooLarge`] when the log is full.
    pub const fn next_index(self) -> Result<LeafIndex, PositionError> {
        LeafIndex::new(self.0)
    }

    /// Returns the index of the last entry, or `None` if the tree is empty.
    #[must_use]
    pub const fn last_index(self) -> Option<LeafIndex> {
        match self.0.checked_sub(1) {
            Some(index) => Some(LeafIndex(index)),
            None => None,
        }
    }
}

impl TryFrom<u64> for LeafIndex {
    type Error = PositionError;
    fn try_from(index: u64) -> Result<Self, PositionError> {
        Self::new(index)
    }
}

impl TryFrom<u64> for TreeSize {
    type Error = PositionError;
    fn try_from(size: u64) -> Result<Self, PositionError> {
        Self::new(size)
    }
}

impl From<LeafIndex> for u64 {
    fn from(index: LeafIndex) -> Self {
        index.0
    }
}

impl From<TreeSize> for u64 {
    fn from(size: TreeSize) -> Self {
        size.0
    }
}

impl fmt::Display for LeafIndex {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, out)
    }
}

impl fmt::Display for TreeSize {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, out)
    }
}
