//! Reads the entries from any leaf on, and hands out each bundle only once it is proven to be in the checkpoint.
//!
//! [`over_entries`](super::over_entries) starts at leaf 0, and only knows at the end whether the entries were true.
//! Here each bundle gets its own inclusion proof, at the price of one tile of each tree for every 256 bundles.

use super::error::VerifyError;
use super::extends::extends_head;
use super::open::VerifiedSource;
use super::tiles::check_tile_ends;
use crate::source::{SourceError, Tree, bundle_count, map_concurrently};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use tamga_ledger::tree::{
    Blake3Tree, Hash, LeafIndex, ProveError, Sha256Tree, TILE_WIDTH, TileHashReader, TileKind, TilePath, TreeHash,
    TreeHead, prove_inclusion,
};

/// The number of bundles that are fetched side by side.
const BUNDLES_AT_ONCE: usize = 4;

/// A position in the log, which only moves past verified entries of one history.
#[derive(Debug)]
pub struct LogReader {
    next: u64,
    /// The largest checkpoint that has been read from.
    head: Option<TreeHead>,
    /// The tiles that earlier proofs under `head` have needed.
    tiles: BTreeMap<(Tree, TilePath), Vec<u8>>,
}

impl LogReader {
    /// Creates a reader whose first entry is the one at leaf `from`.
    #[must_use]
    pub const fn new(from: u64) -> Self {
        Self { next: from, head: None, tiles: BTreeMap::new() }
    }

    /// Returns the leaf of the next entry.
    #[must_use]
    pub const fn position(&self) -> u64 {
        self.next
    }

    /// Returns the next entries with their leaves, or none at the end of the ledger's checkpoint. After an error, the
    /// position is unchanged, and the call may be repeated with another source.
    ///
    /// # Errors
    /// - [`VerifyError::OtherEntries`] if the source's files do not match its checkpoint.
    /// - [`VerifyError::NotExtended`] if the checkpoint contradicts one that was read before.
    /// - [`VerifyError::Behind`] if it is smaller than that one.
    /// - Another error if the files cannot be read.
    pub fn read(&mut self, ledger: &VerifiedSource<'_>) -> Result<Vec<(u64, Vec<u8>)>, VerifyError> {
        let head = ledger.checkpoint.checkpoint().head();
        if self.head != Some(head) {
            self.head.map(|earlier| extends_head(ledger, &earlier)).transpose()?;
            self.head = Some(head);
            self.tiles.clear();
        }
        if self.next >= head.size.get() {
            return Ok(Vec::new());
        }
        let files = ledger.files;
        let indexes: Vec<u64> = (self.next / TILE_WIDTH..bundle_count(head.size)).take(BUNDLES_AT_ONCE).collect();
        let bundles = map_concurrently(&indexes, |index| {
            let bundle = files.entries(*index, head.size)?;
            bundle.fault.map_or(Ok(bundle.entries), Err)
        })?;
        let mut verified = Vec::new();
        for (index, entries) in indexes.into_iter().zip(bundles) {
            self.check_bundle::<Sha256Tree>(ledger, Tree::Sha256, &head.roots.sha256, index, &entries)
                .and_then(|()| {
                    self.check_bundle::<Blake3Tree>(ledger, Tree::Blake3, &head.roots.blake3, index, &entries)
                })
                .inspect_err(|_| self.tiles.clear())?;
            verified.extend((index * TILE_WIDTH..).zip(entries).filter(|(leaf, _)| *leaf >= self.next));
        }
        self.next += verified.len() as u64;
        Ok(verified)
    }

    /// Proves the bundle's first entry, with the bundle's own hashes in place of its tile. Each other entry of the
    /// bundle goes into one hash of that proof, so the root covers them all.
    fn check_bundle<H: TreeHash>(
        &mut self,
        ledger: &VerifiedSource<'_>,
        tree: Tree,
        root: &Hash,
        index: u64,
        entries: &[Vec<u8>],
    ) -> Result<(), VerifyError> {
        let size = ledger.size();
        let own_tile = TilePath::in_tree(TileKind::Hashes(0), index, size);
        let read_tile = |path: &TilePath| -> Result<Vec<u8>, SourceError> {
            if Some(*path) == own_tile {
                return Ok(entries.iter().flat_map(|entry| H::leaf(entry).to_bytes()).collect());
            }
            Ok(match self.tiles.entry((tree, *path)) {
                Entry::Occupied(known) => known.get().clone(),
                Entry::Vacant(unknown) => unknown.insert(ledger.files.tile(tree, path)?).clone(),
            })
        };
        let (Ok(leaf), Some(first)) = (LeafIndex::new(index * TILE_WIDTH), entries.first()) else {
            return Err(VerifyError::OtherEntries(size));
        };
        let proof = match prove_inclusion::<H, _>(&mut TileHashReader::<H, _>::new(size, read_tile), leaf, size) {
            Ok(proof) => proof,
            Err(ProveError::Read(error)) => return Err(error.into()),
            Err(ProveError::Impossible(error)) => return Err(VerifyError::Tile(error.to_string())),
        };
        if proof.verify(H::leaf(first), leaf, size, root).is_err() {
            check_tile_ends(ledger.files, size, leaf.get())?;
            return Err(VerifyError::OtherEntries(size));
        }
        Ok(())
    }
}
