//! Leaf hashes that have been verified against a published root.
//!
//! The tiles at the right edge are verified together, by computing the root from them. Every other tile is full, and
//! the root of its 256 hashes is stored in the tile above it. A local tile that passes this check does not need to be
//! fetched.

use std::collections::BTreeMap;

use tamga_proof::tree::{
    Hash, TileBuilder, TileHashReader, TileKind, TilePath, TileReadError, TileWidth, TreeHash, TreeSize, root_at,
    tile_hashes, tile_root,
};

use super::super::error::StoreError;
use super::super::tiles::TileFiles;
use super::peers::PeerFetcher;
use super::{RepairError, TreeName};

/// Maximum number of cached verified tiles. Reading in leaf order needs one per level.
const CACHED_TILES_MAX: usize = 32;

/// A source of one Merkle tree's tiles, verified against a published checkpoint.
pub(super) struct VerifiedTiles<H> {
    tree: TreeName,
    size: TreeSize,
    own: TileFiles,
    edge: TileBuilder<H>,
    kept: BTreeMap<TilePath, Vec<Hash>>,
}

impl<H: TreeHash> VerifiedTiles<H> {
    /// Fetches the tiles along the Merkle tree's right edge from peers, and verifies them against `root`.
    pub(super) fn new(
        tree: TreeName,
        (size, root): (TreeSize, Hash),
        own: TileFiles,
        fetcher: &mut PeerFetcher<'_>,
    ) -> Result<Self, RepairError> {
        let mut paths = Vec::new();
        // Do a dry run with dummy hashes to find out which tiles are at the edge.
        let _unproven = TileBuilder::<H>::restore::<std::convert::Infallible>(size, |path| {
            paths.push(*path);
            Ok(vec![0; path.width().count() * 32])
        });
        let restore = |tiles: &[Vec<u8>]| {
            let mut tiles = paths.iter().zip(tiles);
            let given = |path: &TilePath| match tiles.next() {
                Some((due, bytes)) if due == path => Ok(bytes.clone()),
                _ => Err(()),
            };
            TileBuilder::<H>::restore(size, given).ok().filter(|edge| edge.root() == root)
        };
        let edge = if paths.is_empty() { restore(&[]) } else { None };
        let edge = match edge {
            Some(edge) => edge,
            None => fetcher.tile_set(tree, &paths, restore)?,
        };
        Ok(Self { tree, size, own, edge, kept: BTreeMap::new() })
    }

    /// Returns a leaf's verified hash, or `None` if the leaf is not covered by the published checkpoint.
    pub(super) fn leaf(&mut self, leaf: u64, fetcher: &mut PeerFetcher<'_>) -> Result<Option<Hash>, RepairError> {
        let Some(path) = TilePath::in_tree(TileKind::Hashes(0), leaf / 256, self.size) else { return Ok(None) };
        Ok(self.tile(path, fetcher)?.get((leaf % 256) as usize).copied())
    }

    /// Computes the root over the first `size` entries. `size` must not exceed the size of the published checkpoint.
    pub(super) fn root_at(&mut self, size: TreeSize, fetcher: &mut PeerFetcher<'_>) -> Result<Hash, RepairError> {
        let whole = self.size;
        let mut reader = TileHashReader::<H, _>::new(whole, |path: &TilePath| {
            let hashes = self.tile(*path, fetcher)?;
            Ok::<_, RepairError>(hashes.iter().flat_map(|hash| *hash.as_bytes()).collect())
        });
        root_at::<H, _>(&mut reader, size).map_err(|error| match error {
            TileReadError::Read(error) => error,
            other => StoreError::damaged(std::path::Path::new("tiles"), 0, None, other.to_string()).into(),
        })
    }

    fn tile(&mut self, path: TilePath, fetcher: &mut PeerFetcher<'_>) -> Result<&[Hash], RepairError> {
        if !self.kept.contains_key(&path) {
            let found = self.prove(path, fetcher)?;
            if self.kept.len() >= CACHED_TILES_MAX {
                self.kept.clear();
            }
            self.kept.insert(path, found);
        }
        Ok(self.kept.get(&path).map_or(&[], Vec::as_slice))
    }

    fn prove(&mut self, path: TilePath, fetcher: &mut PeerFetcher<'_>) -> Result<Vec<Hash>, RepairError> {
        let size = self.size;
        let unprovable = || {
            let what = format!("{path} cannot be proven at size {size}");
            RepairError::from(StoreError::damaged(std::path::Path::new("tiles"), 0, None, what))
        };
        let TileKind::Hashes(level) = path.kind() else { return Err(unprovable()) };
        if path.width() != TileWidth::Full {
            let bytes = self.edge.partial(&path).ok_or_else(unprovable)?;
            return tile_hashes(&path, &bytes).map_err(|_| unprovable());
        }
        let above = TilePath::in_tree(TileKind::Hashes(level + 1), path.index() / 256, self.size);
        let above = above.ok_or_else(unprovable)?;
        // This recurses at most seven levels deep.
        let expected = self.tile(above, fetcher)?.get((path.index() % 256) as usize).copied();
        let expected = expected.ok_or_else(unprovable)?;
        let proves = |hashes: Vec<Hash>| (tile_root::<H>(&hashes) == expected).then_some(hashes);
        let own = self.own.read_raw(level, path.index()).unwrap_or_default();
        match own.and_then(|(bytes, _)| proves(tile_hashes(&path, &bytes).ok()?)) {
            Some(hashes) => Ok(hashes),
            None => fetcher.tile(self.tree, &path, proves),
        }
    }
}
