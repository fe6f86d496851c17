//! An in-memory cache of hash tiles and of the subtree hashes inside them.
//!
//! On election night, all readers request the same few thousand tiles. Proofs also need hashes *inside* tiles, each of
//! which would otherwise be computed from up to 128 others. The store verifies each tile when it is read, and a full
//! tile never changes. A partial tile is only cached if it belongs to the published size. Cache misses are read on a
//! blocking thread, so losing the cache only costs time.

use std::marker::PhantomData;
use std::num::NonZeroUsize;
use std::sync::Arc;

use bytes::Bytes;
use lru::LruCache;
use parking_lot::Mutex;
use tamga_ledger::tree::{Hash, HashReader, TILE_HEIGHT, TILE_WIDTH, TileKind, TilePath, TileWidth, TreeSize};
use tamga_store::{Store, StoreError, StoredTree};

use super::tree_edge::TreeEdge;

/// The number of Merkle tree tiles in the cache. At 8 KiB each, they take 8 MiB and cover both trees for 130,000
/// entries.
const TILES_KEPT: NonZeroUsize = NonZeroUsize::new(1_024).unwrap();
/// The number of tiles whose subtree hashes stay cached, even after the tile itself is evicted. Reading a tile again is
/// far cheaper than hashing it. At 2 KiB each, they take 8 MiB and cover both trees for 520,000 entries, which is more
/// than the country's busiest two hours.
const SUBTREES_KEPT: NonZeroUsize = NonZeroUsize::new(4_096).unwrap();
/// The number of sizes whose edges are cached. Most readers hold one of the last few checkpoints.
const EDGES_KEPT: NonZeroUsize = NonZeroUsize::new(256).unwrap();
/// The minimum height of a subtree whose hash is cached. Smaller subtrees are hashed on demand, which costs four hashes
/// per proof but saves three quarters of the memory.
const HEIGHT_KEPT_MIN: u8 = 3;

/// A Merkle tree tile, together with precomputed hashes of its larger complete subtrees.
#[derive(Debug)]
pub(super) struct Tile {
    /// The tile's bytes, as served.
    pub(super) bytes: Bytes,
    above: Arc<SubtreeHashes>,
}

/// A tile's subtree hashes, row by row ([`row_start`]), from the root of a full tile down to [`HEIGHT_KEPT_MIN`]. All
/// rows share one array to avoid pointer chasing, since a proof reads one hash from each row.
type SubtreeHashes = [Hash; row_start(HEIGHT_KEPT_MIN - 1)];

/// The name of a Merkle tree, and the path of one of its tiles.
type TileKey = (&'static str, TilePath);

/// Returns the offset in [`SubtreeHashes`] of the row of hashes at `height`. Rows are stored from the top down, and
/// each holds one more hash than all the rows above it combined.
const fn row_start(height: u8) -> usize {
    (1 << (TILE_HEIGHT - height)) - 1
}

fn hash_subtrees<H: StoredTree>(tile: &[u8]) -> Arc<SubtreeHashes> {
    let mut row: Vec<Hash> = tile.as_chunks::<32>().0.iter().copied().map(Hash::new).collect();
    let mut above = [Hash::new([0; 32]); _];
    for height in 1..=TILE_HEIGHT {
        row = row.as_chunks::<2>().0.iter().map(|[left, right]| H::node(left, right)).collect();
        above.iter_mut().skip(row_start(height)).zip(&row).for_each(|(kept, hash)| *kept = *hash);
    }
    Arc::new(above)
}

impl Tile {
    /// Returns the root hash of a subtree within this tile. The subtree spans `2^height` hashes, starting at hash
    /// number `place * 2^height`. Returns `None` if it extends beyond the tile.
    fn hash<H: StoredTree>(&self, height: u8, place: usize) -> Option<Hash> {
        match height {
            0 => self.bytes.as_chunks::<32>().0.get(place).copied().map(Hash::new),
            1..HEIGHT_KEPT_MIN => {
                Some(H::node(&self.hash::<H>(height - 1, 2 * place)?, &self.hash::<H>(height - 1, 2 * place + 1)?))
            }
            HEIGHT_KEPT_MIN..=TILE_HEIGHT if place < (self.bytes.len() / 32) >> height => {
                self.above.get(row_start(height) + place).copied()
            }
            _ => None,
        }
    }
}

/// The edges of both trees at one size.
#[derive(Debug)]
pub(super) struct Edges {
    pub(super) sha256: TreeEdge,
    pub(super) blake3: TreeEdge,
}

/// The cached hash tiles of the SHA-256 and BLAKE3 Merkle trees.
#[derive(Debug)]
pub(super) struct TileCache {
    tiles: Mutex<LruCache<TileKey, Arc<Tile>>>,
    /// The subtree hashes of full tiles.
    subtrees: Mutex<LruCache<TileKey, Arc<SubtreeHashes>>>,
    edges: Mutex<LruCache<u64, Arc<Edges>>>,
}

impl Default for TileCache {
    fn default() -> Self {
        Self {
            tiles: Mutex::new(LruCache::new(TILES_KEPT)),
            subtrees: Mutex::new(LruCache::new(SUBTREES_KEPT)),
            edges: Mutex::new(LruCache::new(EDGES_KEPT)),
        }
    }
}

impl TileCache {
    pub(super) fn edges(&self, size: TreeSize) -> Option<Arc<Edges>> {
        self.edges.lock().get(&size.get()).cloned()
    }

    /// Keeps the edges at a published size, which never change.
    pub(super) fn keep_edges(&self, size: TreeSize, edges: Edges) {
        self.edges.lock().put(size.get(), Arc::new(edges));
    }

    /// Returns a hash tile if it is cached.
    pub(super) fn kept<H: StoredTree>(&self, path: &TilePath) -> Option<Arc<Tile>> {
        self.tiles.lock().get(&(H::NAME, *path)).map(Arc::clone)
    }

    /// Returns a hash tile, reading it from the store on a miss. `published` determines which partial tiles are worth
    /// caching. May block.
    pub(super) fn tile<H: StoredTree>(
        &self,
        store: &Store,
        path: &TilePath,
        published: TreeSize,
    ) -> Result<Arc<Tile>, StoreError> {
        if let Some(tile) = self.kept::<H>(path) {
            return Ok(tile);
        }
        let TileKind::Hashes(level) = path.kind() else { return Err(absent(path, published)) };
        let bytes = store.tile::<H>(level, path.index(), path.width())?;
        let known = self.subtrees.lock().get(&(H::NAME, *path)).map(Arc::clone);
        let above = known.unwrap_or_else(|| hash_subtrees::<H>(&bytes));
        if path.width() == TileWidth::Full {
            self.subtrees.lock().put((H::NAME, *path), Arc::clone(&above));
        }
        let tile = Arc::new(Tile { bytes: bytes.into(), above });
        if path.width() == TileWidth::Full || TilePath::in_tree(path.kind(), path.index(), published) == Some(*path) {
            let mut tiles = self.tiles.lock();
            tiles.put((H::NAME, *path), Arc::clone(&tile));
        }
        Ok(tile)
    }

    /// Returns the tiles at `paths`, if all are cached.
    fn kept_all<H: StoredTree>(&self, paths: &[TilePath]) -> Option<Vec<(TilePath, Arc<Tile>)>> {
        let mut tiles = self.tiles.lock();
        paths.iter().map(|path| Some((*path, Arc::clone(tiles.get(&(H::NAME, *path))?)))).collect()
    }
}

/// The tiles of one Merkle tree that are needed to build a proof. They are fetched in advance, so that the proof can be
/// computed in one pass without blocking.
#[derive(Debug)]
pub(super) struct ProofTiles<H> {
    tiles: Vec<(TilePath, Arc<Tile>)>,
    published: TreeSize,
    tree: PhantomData<fn() -> H>,
}

impl<H: StoredTree> ProofTiles<H> {
    const fn new(tiles: Vec<(TilePath, Arc<Tile>)>, published: TreeSize) -> Self {
        Self { tiles, published, tree: PhantomData }
    }

    /// Returns the tiles for proofs about the leaf indexes and tree sizes in `places`, if all are in memory.
    pub(super) fn kept(cache: &TileCache, places: &[u64], published: TreeSize) -> Option<Self> {
        Some(Self::new(cache.kept_all::<H>(&paths(places, published))?, published))
    }

    /// Like [`kept`](Self::kept), but reads missing tiles from the store. May block.
    pub(super) fn read(
        cache: &TileCache,
        store: &Store,
        places: &[u64],
        published: TreeSize,
    ) -> Result<Self, StoreError> {
        let read = |path| Ok((path, cache.tile::<H>(store, &path, published)?));
        let tiles = paths(places, published).into_iter().map(read).collect::<Result<_, StoreError>>()?;
        Ok(Self::new(tiles, published))
    }

    /// Returns a reader for the subtree hashes of the tree with `size` entries.
    pub(super) const fn hashes(&self, size: TreeSize) -> Hashes<'_, H> {
        Hashes { tiles: self, size }
    }
}

/// Returns the paths of the tiles needed for a proof. `places` holds the leaf indexes and tree sizes involved. Each
/// index or size needs only one tile per tree level, because that tile also holds the required sibling hashes.
fn paths(places: &[u64], published: TreeSize) -> Vec<TilePath> {
    let mut paths = Vec::new();
    for level in (0_u8..).take_while(|level| published.get() >> (level * TILE_HEIGHT) > 0) {
        for place in places {
            let index = (place >> (level * TILE_HEIGHT)) / TILE_WIDTH;
            let path = TilePath::in_tree(TileKind::Hashes(level), index, published);
            paths.extend(path.filter(|path| !paths.contains(path)));
        }
    }
    paths
}

/// Reads subtree hashes from cached tiles, for a Merkle tree of a fixed size.
pub(super) struct Hashes<'a, H> {
    tiles: &'a ProofTiles<H>,
    size: TreeSize,
}

impl<H: StoredTree> HashReader for Hashes<'_, H> {
    type Error = StoreError;

    fn subtree(&mut self, level: u8, index: u64) -> Result<Hash, StoreError> {
        let outside = || StoreError::NoSuchSize { asked: self.size, size: self.tiles.published };
        let complete = self.size.get().checked_shr(level.into()).unwrap_or(0);
        if index >= complete {
            return Err(outside());
        }
        let height = level % TILE_HEIGHT;
        let first = index << height; // fits: index < size >> level
        // Use the published tree's tile, which is the cached one and starts with the smaller tree's hashes. While
        // records are arriving, a reader's checkpoint is usually a few seconds old.
        let path = TilePath::in_tree(TileKind::Hashes(level / TILE_HEIGHT), first / TILE_WIDTH, self.tiles.published);
        let path = path.ok_or_else(outside)?;
        let tile = self.tiles.tiles.iter().find(|(at, _)| *at == path).map(|(_, tile)| tile);
        let tile = tile.ok_or_else(|| absent(&path, self.size))?;
        tile.hash::<H>(height, (first % TILE_WIDTH) as usize >> height).ok_or_else(outside)
    }
}

fn absent(path: &TilePath, size: TreeSize) -> StoreError {
    StoreError::NoSuchTile { level: 0, index: path.index(), width: path.width().count(), size }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use tamga_ledger::tree::{
        Blake3Tree, LeafIndex, Sha256Tree, TileHashReader, TreeHash, prove_consistency, prove_inclusion, root_at,
    };
    use tamga_platform::disk::MemDisk;
    use tamga_store::{LogPosition, NewEntry, Options};

    use super::*;

    #[test]
    fn an_evicted_tile_is_not_hashed_again_and_gives_the_same_proofs() {
        fn check<H: StoredTree>(cache: &TileCache, store: &Store) {
            let size = store.size();
            for index in [0, 300, 599] {
                let read = || ProofTiles::<H>::read(cache, store, &[index, size.get()], size).unwrap();
                let first = read();
                cache.tiles.lock().clear();
                let again = read();
                for ((path, first), (_, again)) in first.tiles.iter().zip(&again.tiles) {
                    assert_eq!(Arc::ptr_eq(&first.above, &again.above), path.width() == TileWidth::Full, "{path}");
                }
                let leaf = LeafIndex::new(index).unwrap();
                let proof = prove_inclusion::<H, _>(&mut again.hashes(size), leaf, size).unwrap();
                assert_eq!(proof.path(), store.inclusion_proof::<H>(leaf, size).unwrap().path());
            }
        }
        let (store, _) = Store::open(Arc::new(MemDisk::default()), Path::new("/l"), Options::default()).unwrap();
        let entries: Vec<_> = (0..600_u32).map(u32::to_be_bytes).collect();
        let entries: Vec<_> = entries.iter().map(|entry| NewEntry::public(entry)).collect();
        store.append(LogPosition { term: 1, leader: 1, index: 1 }, &entries).unwrap();
        let cache = TileCache::default();
        check::<Sha256Tree>(&cache, &store);
        check::<Blake3Tree>(&cache, &store);
    }

    /// The subtree hashes cached for a tile match those that the ledger's own hash reader computes. Tests every tree
    /// size near a tile boundary.
    #[test]
    fn cached_tile_hashes_match_the_tree() {
        fn compare<H: StoredTree>(count: u64) {
            let leaves: Vec<Hash> = (0..count).map(|n| H::leaf(&n.to_be_bytes())).collect();
            let size = TreeSize::new(count).unwrap();
            let bytes = |path: &TilePath| -> Result<Vec<u8>, ()> {
                let TileKind::Hashes(level) = path.kind() else { return Err(()) };
                let width = 256_usize.pow(level.into());
                let row = leaves.chunks(width).filter(|chunk| chunk.len() == width).map(whole::<H>);
                let row = row.skip(path.index() as usize * 256).take(path.width().count());
                Ok(row.flat_map(|hash| *hash.as_bytes()).collect())
            };
            let cache = TileCache::default();
            for level in 0..2 {
                for index in 0.. {
                    let Some(path) = TilePath::in_tree(TileKind::Hashes(level), index, size) else { break };
                    let bytes = bytes(&path).unwrap();
                    let tile = Tile { above: hash_subtrees::<H>(&bytes), bytes: bytes.into() };
                    cache.tiles.lock().put((H::NAME, path), Arc::new(tile));
                }
            }
            // Every proof finds what it needs in the tiles that are fetched for it.
            let tiles = |places: &[u64]| ProofTiles::<H>::kept(&cache, places, size).unwrap();
            let mut expected = TileHashReader::<H, _>::new(size, bytes);
            for leaf in (0..count).step_by(7).chain([count - 1]) {
                let tiles = tiles(&[leaf, count]);
                let leaf = LeafIndex::new(leaf).unwrap();
                let proof = prove_inclusion::<H, _>(&mut tiles.hashes(size), leaf, size).unwrap();
                assert_eq!(proof.path(), prove_inclusion::<H, _>(&mut expected, leaf, size).unwrap().path());
            }
            let root = root_at::<H, _>(&mut tiles(&[count]).hashes(size), size).unwrap();
            assert_eq!(root, root_at::<H, _>(&mut expected, size).unwrap());
            // The same tiles serve a smaller tree, up to its edge and no further.
            for smaller in (1..count).step_by(13) {
                let tiles = tiles(&[smaller - 1, smaller, count]);
                let last = LeafIndex::new(smaller - 1).unwrap();
                let smaller = TreeSize::new(smaller).unwrap();
                let mut hashes = tiles.hashes(smaller);
                let mut expected_smaller = TileHashReader::<H, _>::new(smaller, bytes);
                let proof = prove_inclusion::<H, _>(&mut hashes, last, smaller).unwrap();
                assert_eq!(proof.path(), prove_inclusion::<H, _>(&mut expected_smaller, last, smaller).unwrap().path());
                let root = root_at::<H, _>(&mut hashes, smaller).unwrap();
                assert_eq!(root, root_at::<H, _>(&mut expected_smaller, smaller).unwrap());
                assert!(hashes.subtree(0, smaller.get()).is_err());
                let proof = prove_consistency::<H, _>(&mut tiles.hashes(size), smaller, size).unwrap();
                assert_eq!(proof.path(), prove_consistency::<H, _>(&mut expected, smaller, size).unwrap().path());
            }
        }
        for count in [1, 2, 255, 256, 257, 511, 512, 700, 1_029] {
            compare::<Sha256Tree>(count);
            compare::<Blake3Tree>(count);
        }
    }

    fn whole<H: TreeHash>(leaves: &[Hash]) -> Hash {
        match leaves {
            [one] => *one,
            _ => {
                let (left, right) = leaves.split_at(leaves.len() / 2);
                H::node(&whole::<H>(left), &whole::<H>(right))
            }
        }
    }
}
