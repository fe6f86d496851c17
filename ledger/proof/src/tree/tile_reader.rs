//! Builds proofs from tiles, so that a client with access only to static files can construct any proof.
//!
//! Nothing is verified here. A proof built from wrong tiles will fail to verify against a cosigned root.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::marker::PhantomData;

use super::hash::{Hash, TreeHash};
use super::position::{LeafIndex, TreeSize};
use super::proof::ProofError;
use super::prove::{HashReader, ProveError, prove_consistency, prove_inclusion, root_at};
use super::tile::{TILE_HEIGHT, TILE_WIDTH, TileError, TileKind, TilePath, complete_root, tile_hashes};

/// Maximum number of cached tiles. A single proof reads fewer than twenty.
const CACHED_TILES_MAX: usize = 64;

/// An error from reading a hash out of tiles.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("tile_read")]
pub enum TileReadError<E> {
    /// The source of tiles failed to return a tile.
    #[error("a tile could not be read: {0}")]
    Read(E),
    /// The source returned a malformed tile.
    #[error(transparent)]
    Malformed(TileError),
    /// The requested subtree extends beyond the end of the tree.
    #[error("subtree {index} of level {level} is not complete in a tree of size {size}")]
    Incomplete {
        /// Tree level of the subtree.
        level: u8,
        /// The subtree's index within its level.
        index: u64,
        /// The tree size that the reader was created for.
        size: TreeSize,
    },
}

/// Reads the subtree hashes of a tree of a fixed size from a source of tiles. At the tree's right edge, it requests
/// partial tiles.
pub struct TileHashReader<H, F> {
    size: TreeSize,
    read: F,
    kept: BTreeMap<TilePath, Vec<Hash>>,
    hashed_with: PhantomData<fn() -> H>,
}

impl<H: TreeHash, F, E> TileHashReader<H, F>
where
    F: FnMut(&TilePath) -> Result<Vec<u8>, E>,
{
    /// Creates a reader for the tree of the given size. `read` must return a tile's bytes.
    pub const fn new(size: TreeSize, read: F) -> Self {
        Self { size, read, kept: BTreeMap::new(), hashed_with: PhantomData }
    }

    fn tile(&mut self, path: &TilePath) -> Result<&[Hash], TileReadError<E>> {
        if !self.kept.contains_key(path) {
            let bytes = (self.read)(path).map_err(TileReadError::Read)?;
            let hashes = tile_hashes(path, &bytes)?;
            if self.kept.len() >= CACHED_TILES_MAX {
                self.kept.clear();
            }
            self.kept.insert(*path, hashes);
        }
        Ok(self.kept.get(path).map_or(&[], Vec::as_slice))
    }
}

impl<H: TreeHash, F, E> HashReader for TileHashReader<H, F>
where
    F: FnMut(&TilePath) -> Result<Vec<u8>, E>,
{
    type Error = TileReadError<E>;

    fn subtree(&mut self, level: u8, index: u64) -> Result<Hash, Self::Error> {
        let incomplete = || TileReadError::Incomplete { level, index, size: self.size };
        let place = TileSpan::for_subtree(level, index, self.size).ok_or_else(incomplete)?;
        let part = self.tile(&place.tile)?.get(place.first..place.first + place.count);
        match part {
            Some(hashes) => Ok(complete_root::<H>(hashes)),
            None => Err(TileReadError::Incomplete { level, index, size: self.size }),
        }
    }
}

/// A run of `count` consecutive hashes in one tile, from which the root of a complete subtree can be computed.
struct TileSpan {
    tile: TilePath,
    first: usize,
    count: usize,
}

impl TileSpan {
    /// Finds the stored hashes from which a subtree's root can be computed. Returns `None` if the subtree extends past
    /// the end of a tree of the given size.
    fn for_subtree(level: u8, index: u64, size: TreeSize) -> Option<Self> {
        let complete = size.get().checked_shr(u32::from(level)).unwrap_or(0);
        if index >= complete {
            return None;
        }
        let below = level % TILE_HEIGHT;
        let first = index << below; // fits: index < size >> level
        let tile = TilePath::in_tree(TileKind::Hashes(level / TILE_HEIGHT), first / TILE_WIDTH, size)?;
        Some(Self { tile, first: (first % TILE_WIDTH) as usize, count: 1 << below })
    }
}

/// Lists the tiles that an inclusion proof will read, so that they can be prefetched in parallel.
///
/// # Errors
/// [`ProofError::IndexOutsideTree`] if `index` is not in the tree.
pub fn tiles_for_inclusion(index: LeafIndex, size: TreeSize) -> Result<BTreeSet<TilePath>, ProofError> {
    record_tiles(size, |plan| prove_inclusion::<super::Sha256Tree, _>(plan, index, size).map(drop))
}

/// Lists the tiles that a consistency proof will read from the tree of size `new`.
///
/// # Errors
/// [`ProofError::Shrinks`] if `old > new`.
pub fn tiles_for_consistency(old: TreeSize, new: TreeSize) -> Result<BTreeSet<TilePath>, ProofError> {
    record_tiles(new, |plan| prove_consistency::<super::Sha256Tree, _>(plan, old, new).map(drop))
}

/// Lists the tiles needed to compute the root.
#[must_use]
pub fn tiles_for_root(size: TreeSize) -> BTreeSet<TilePath> {
    record_tiles(size, |plan| root_at::<super::Sha256Tree, _>(plan, size).map(drop).map_err(ProveError::Read))
        .unwrap_or_default()
}

/// A hash reader that returns dummy hashes and records which tiles a proof would read.
struct TileRecorder {
    size: TreeSize,
    tiles: BTreeSet<TilePath>,
}

impl HashReader for TileRecorder {
    type Error = Infallible;

    fn subtree(&mut self, level: u8, index: u64) -> Result<Hash, Infallible> {
        self.tiles.extend(TileSpan::for_subtree(level, index, self.size).map(|place| place.tile));
        Ok(Hash::new([0; 32]))
    }
}

fn record_tiles(
    size: TreeSize,
    prove: impl FnOnce(&mut TileRecorder) -> Result<(), ProveError<Infallible>>,
) -> Result<BTreeSet<TilePath>, ProofError> {
    let mut plan = TileRecorder { size, tiles: BTreeSet::new() };
    match prove(&mut plan) {
        Ok(()) => Ok(plan.tiles),
        Err(ProveError::Impossible(error)) => Err(error),
        Err(ProveError::Read(never)) => match never {},
    }
}
