//! Builds tiles as a tree grows: emits each tile once it is full, and keeps the partial tiles at the right edge.

use std::fmt;
use std::marker::PhantomData;

use super::frontier::join_right_to_left;
use super::hash::{Hash, TreeHash};
use super::position::{LeafIndex, PositionError, TreeSize};
use super::tile::{
    TILE_HEIGHT, TILE_WIDTH, TileError, TileKind, TilePath, TileWidth, complete_root, tile_hashes, tile_root,
};
use super::tile_reader::TileReadError;

/// A tile that has just been filled and will never change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CompleteTile {
    /// The path of the completed tile. It is never the path of a partial tile.
    pub path: TilePath,
    /// The tile's 8,192 bytes.
    pub bytes: Vec<u8>,
}

/// Builds a Merkle tree's tiles as leaves are appended. It keeps only the partial tiles, one per level. Each has at
/// most 255 hashes (8 KiB), and there are at most 7 levels.
///
/// Invariant: `levels[l].len() == (size >> 8·l) mod 256`.
pub struct TileBuilder<H> {
    size: TreeSize,
    levels: Vec<Vec<Hash>>,
    hashed_with: PhantomData<fn() -> H>,
}

impl<H: TreeHash> TileBuilder<H> {
    /// Creates a builder for the empty tree.
    #[must_use]
    pub const fn new() -> Self {
        Self { size: TreeSize::ZERO, levels: Vec::new(), hashed_with: PhantomData }
    }

    /// Restores the right edge of a tree from its partial tiles, which [`tiles_of_size`] lists. The tiles are not
    /// verified, so compare [`TileBuilder::root`] with a trusted root.
    ///
    /// # Errors
    /// Any error from `read`, or [`TileError::WrongLength`] if it returns a tile of the wrong length.
    pub fn restore<E>(
        size: TreeSize,
        mut read: impl FnMut(&TilePath) -> Result<Vec<u8>, E>,
    ) -> Result<Self, TileReadError<E>> {
        let mut levels = Vec::new();
        for level in 0.. {
            let at_level = hashes_at(level, size);
            if at_level == 0 {
                break;
            }
            let edge = TilePath::in_tree(TileKind::Hashes(level), at_level / TILE_WIDTH, size);
            levels.push(match edge {
                Some(path) => tile_hashes(&path, &read(&path).map_err(TileReadError::Read)?)?,
                None => Vec::new(),
            });
        }
        Ok(Self { size, levels, hashed_with: PhantomData })
    }

    /// The number of leaves so far.
    #[must_use]
    pub const fn size(&self) -> TreeSize {
        self.size
    }

    /// Appends a leaf hash and returns the tiles that it completes, lowest level first. Usually there are none.
    ///
    /// # Errors
    /// [`PositionError::IndexTooLarge`] if the log is full. The builder is then unchanged.
    pub fn push(&mut self, leaf: Hash) -> Result<Vec<CompleteTile>, PositionError> {
        let index = self.size.next_index()?;
        self.size = index.size_after();
        let mut complete = Vec::new();
        let mut node = leaf;
        for level in 0.. {
            if self.levels.len() == usize::from(level) {
                self.levels.push(Vec::new());
            }
            let Some(edge) = self.levels.get_mut(usize::from(level)) else { break };
            edge.push(node);
            if edge.len() < TileWidth::Full.count() {
                break;
            }
            node = complete_root::<H>(edge);
            complete.extend(Self::close(level, index, edge));
            edge.clear();
        }
        Ok(complete)
    }

    fn close(level: u8, last: LeafIndex, edge: &[Hash]) -> Option<CompleteTile> {
        let index = hashes_at(level + 1, last.size_after()) - 1;
        let path = TilePath::new(TileKind::Hashes(level), index, TileWidth::Full).ok()?;
        Some(CompleteTile { path, bytes: to_bytes(edge) })
    }

    /// Computes the current root from the partial tiles.
    #[must_use]
    pub fn root(&self) -> Hash {
        let occupied = self.levels.iter().rev().filter(|edge| !edge.is_empty());
        // Each hash in a tile covers a complete subtree, and lower levels cover smaller subtrees further to the right.
        // A tile of width w is itself a row of complete subtrees, one per set bit of w.
        let edge: Vec<Hash> = occupied.flat_map(|hashes| complete_parts::<H>(hashes)).collect();
        join_right_to_left::<H>(&edge)
    }

    /// Returns the bytes of a partial tile at the tree's right edge. `path` may ask for the tile's current width or a
    /// smaller one. Returns `None` for full tiles, which the builder does not keep.
    #[must_use]
    pub fn partial(&self, path: &TilePath) -> Option<Vec<u8>> {
        let (TileKind::Hashes(level), TileWidth::Partial(width)) = (path.kind(), path.width()) else { return None };
        if path.index() != hashes_at(level, self.size) / TILE_WIDTH {
            return None;
        }
        Some(to_bytes(self.levels.get(usize::from(level))?.get(..usize::from(width.get()))?))
    }
}

/// Splits a row of hashes into complete subtrees and returns their roots, largest first.
fn complete_parts<H: TreeHash>(hashes: &[Hash]) -> Vec<Hash> {
    let mut parts = Vec::new();
    let mut rest = hashes;
    while let Some(level) = rest.len().checked_ilog2() {
        let (complete, right) = rest.split_at(1 << level);
        parts.push(tile_root::<H>(complete));
        rest = right;
    }
    parts
}

fn to_bytes(hashes: &[Hash]) -> Vec<u8> {
    hashes.iter().flat_map(|hash| hash.to_bytes()).collect()
}

/// Returns the total number of hashes in the tiles at `level`. There is one for each complete subtree of 256^level
/// leaves.
fn hashes_at(level: u8, size: TreeSize) -> u64 {
    size.get().checked_shr(u32::from(level) * u32::from(TILE_HEIGHT)).unwrap_or(0)
}

/// Returns the hash tiles that become full when the tree grows from size `old` to size `new`, lowest level first. Each
/// level-0 tile in the result corresponds to an entry bundle that also becomes full.
pub fn full_tiles_between(old: TreeSize, new: TreeSize) -> impl Iterator<Item = TilePath> {
    (0..8_u8).flat_map(move |level| {
        (hashes_at(level + 1, old)..hashes_at(level + 1, new))
            .filter_map(move |index| TilePath::new(TileKind::Hashes(level), index, TileWidth::Full).ok())
    })
}

/// Lists the partial tiles of a tree of the given size, entry bundle first. An export must write these in addition to
/// the full tiles, and [`TileBuilder::restore`] reads them.
#[must_use]
pub fn tiles_of_size(size: TreeSize) -> Vec<TilePath> {
    let bundle = TilePath::in_tree(TileKind::Entries, size.get() / TILE_WIDTH, size);
    let hashes = (0..8)
        .filter_map(|level| TilePath::in_tree(TileKind::Hashes(level), hashes_at(level, size) / TILE_WIDTH, size));
    bundle.into_iter().chain(hashes).collect()
}

impl<H: TreeHash> Default for TileBuilder<H> {
    fn default() -> Self {
        Self::new()
    }
}

impl<H> Clone for TileBuilder<H> {
    fn clone(&self) -> Self {
        Self { size: self.size, levels: self.levels.clone(), hashed_with: PhantomData }
    }
}

impl<H: TreeHash> fmt::Debug for TileBuilder<H> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let widths: Vec<usize> = self.levels.iter().map(Vec::len).collect();
        write!(out, "TileBuilder<{}> at size {}, edge widths {widths:?}", H::NAME, self.size)
    }
}

impl<E> From<TileError> for TileReadError<E> {
    fn from(error: TileError) -> Self {
        Self::Malformed(error)
    }
}
