//! Checks that a copy's tiles hash to the published root. Valid tiles can pinpoint a false entry. False and damaged
//! tiles are reported separately, and neither is used.

use crate::source::{LedgerFiles, Resource, SourceError, Tree};
use std::collections::BTreeMap;
use std::marker::PhantomData;
use tamga_ledger::tree::{
    Blake3Tree, Hash, Sha256Tree, TILE_WIDTH, TileHashReader, TileKind, TilePath, TileReadError, TileWidth, TreeHash,
    TreeSize, root_at, tile_root,
};

/// Maximum number of cached tiles. Traversing the leaves in order needs one tile per tree level.
const KEPT_MAX: usize = 32;

/// Verifies the tiles of one of the ledger's Merkle trees, in leaf order.
pub(super) struct TileSide<'a, H> {
    files: LedgerFiles<'a>,
    tree: Tree,
    size: TreeSize,
    /// Whether the tiles on the tree's right edge hash to the published root.
    edge_sound: bool,
    kept: BTreeMap<TilePath, Option<Vec<Hash>>>,
    /// The false tiles that the caller has not collected yet.
    faults: Vec<(u64, String)>,
    /// The error for the first tile that was damaged rather than false.
    pub(super) damage: Option<SourceError>,
    hashed_with: PhantomData<fn() -> H>,
}

impl<'a, H: TreeHash> TileSide<'a, H> {
    pub(super) fn new(files: LedgerFiles<'a>, tree: Tree, size: TreeSize, root: &Hash) -> Result<Self, SourceError> {
        let mut side = Self {
            files,
            tree,
            size,
            edge_sound: false,
            kept: BTreeMap::new(),
            faults: Vec::new(),
            damage: None,
            hashed_with: PhantomData,
        };
        let mut reader = TileHashReader::<H, _>::new(size, |path: &TilePath| files.tile(tree, path));
        let last = size.get().saturating_sub(1);
        match root_at::<H, _>(&mut reader, size) {
            Ok(found) if found == *root => side.edge_sound = true,
            Ok(_) => side.fault(last, "the tiles at the right edge do not hash to the published root"),
            Err(TileReadError::Read(error)) => side.note_damage(error)?,
            Err(error) => side.fault(last, &error.to_string()),
        }
        Ok(side)
    }

    /// Returns the problems found since the last call, as (first affected leaf, description).
    pub(super) fn take_faults(&mut self) -> Vec<(u64, String)> {
        std::mem::take(&mut self.faults)
    }

    /// Returns the leaf hashes for entry bundle `index`, or `None` if they do not hash to the published root.
    pub(super) fn leaves(&mut self, index: u64) -> Result<Option<Vec<Hash>>, SourceError> {
        let Some(path) = TilePath::in_tree(TileKind::Hashes(0), index, self.size) else { return Ok(None) };
        self.sound(path)
    }

    fn sound(&mut self, path: TilePath) -> Result<Option<Vec<Hash>>, SourceError> {
        if let Some(known) = self.kept.get(&path) {
            return Ok(known.clone());
        }
        let found = self.check(path)?;
        if self.kept.len() >= KEPT_MAX {
            self.kept.clear();
        }
        self.kept.insert(path, found.clone());
        Ok(found)
    }

    /// Verifies a hash tile. For a full tile, its root hash must appear in its parent tile. Partial tiles form the
    /// tree's right edge, and are verified together against the published root.
    fn check(&mut self, path: TilePath) -> Result<Option<Vec<Hash>>, SourceError> {
        let TileKind::Hashes(level) = path.kind() else { return Ok(None) };
        let hashes = match self.files.hashes(self.tree, &path) {
            Ok(hashes) => hashes,
            Err(error) => return self.note_damage(error).map(|()| None),
        };
        if path.width() != TileWidth::Full {
            return Ok(self.edge_sound.then_some(hashes));
        }
        let above = TilePath::in_tree(TileKind::Hashes(level + 1), path.index() / TILE_WIDTH, self.size);
        let Some(above) = above else { return Ok(self.edge_sound.then_some(hashes)) };
        let Some(parents) = self.sound(above)? else { return Ok(None) };
        let due = parents.get((path.index() % TILE_WIDTH) as usize);
        if due == Some(&tile_root::<H>(&hashes)) {
            return Ok(Some(hashes));
        }
        self.fault(first_leaf(level, path.index()), &format!("{path} does not hash to its place in the tile above"));
        Ok(None)
    }

    fn fault(&mut self, leaf: u64, what: &str) {
        match check_tile_ends(self.files, self.size, leaf) {
            Ok(()) => self.faults.push((leaf, format!("{} tree: {what}", H::NAME))),
            Err(error) => self.damage = self.damage.take().or(Some(error)),
        }
    }

    /// Remembers a damaged tile, without which the entries can still be audited. Returns any other error.
    fn note_damage(&mut self, error: SourceError) -> Result<(), SourceError> {
        if !error.is_malformed() {
            return Err(error);
        }
        self.damage.get_or_insert(error);
        Ok(())
    }
}

/// Fails if zeros have replaced the last few bytes of a tile above `leaf`, or on the tree's right edge. Call this
/// before blaming a mismatch on the tiles. It recomputes each suspicious hash, because honest ones end in zeros too.
pub(super) fn check_tile_ends(files: LedgerFiles<'_>, size: TreeSize, leaf: u64) -> Result<(), SourceError> {
    for level in 0..7 {
        let tile_above = |leaf: u64| TilePath::in_tree(TileKind::Hashes(level), leaf >> (8 * (level + 1)), size);
        for path in [leaf, size.get()].into_iter().filter_map(tile_above) {
            check_tile_end::<Sha256Tree>(files, Tree::Sha256, size, level, path)?;
            check_tile_end::<Blake3Tree>(files, Tree::Blake3, size, level, path)?;
        }
    }
    Ok(())
}

fn check_tile_end<H: TreeHash>(
    files: LedgerFiles<'_>,
    tree: Tree,
    size: TreeSize,
    level: u8,
    path: TilePath,
) -> Result<(), SourceError> {
    let is_zero_filled = || {
        let stored = files.hashes(tree, &path).ok()?.last()?.to_bytes();
        let kept = stored.iter().rposition(|byte| *byte != 0).filter(|last| last + 1 < stored.len())?;
        let last = path.index() * TILE_WIDTH + path.width().count() as u64 - 1;
        let computed = match level.checked_sub(1) {
            None => H::leaf(files.entries(path.index(), size).ok()?.entries.last()?),
            Some(below) => {
                tile_root::<H>(&files.hashes(tree, &TilePath::in_tree(TileKind::Hashes(below), last, size)?).ok()?)
            }
        };
        let computed = computed.to_bytes();
        Some(computed != stored && computed[..=kept] == stored[..=kept])
    };
    match is_zero_filled() {
        Some(true) => Err(SourceError::ZeroFilled(files.place(&Resource::Tile(tree, path)))),
        _ => Ok(()),
    }
}

/// Returns the index of the first leaf under a tile.
fn first_leaf(level: u8, index: u64) -> u64 {
    index.saturating_mul(TILE_WIDTH.saturating_pow(u32::from(level) + 1))
}
