//! The read path. Each call uses the ledger size that was visible when it started, and never waits for a write.

use std::ops::Range;
use std::sync::PoisonError;

use tamga_proof::tree::{
    Blake3Tree, ConsistencyProof, Hash, InclusionProof, LeafIndex, ProveError, Roots, Sha256Tree, TILE_WIDTH,
    TileBuilder, TileKind, TilePath, TileReadError, TileWidth, TreeHash, TreeHead, TreeSize, prove_consistency,
    prove_inclusion, root_at,
};

use super::Store;
use super::error::StoreError;
use super::scan::{read_header, scan_segment};
use super::segments::ReadEntry;
use super::tiles::{Edges, TileFiles, flatten, reader, tile_bytes};
use super::types::{ArchivedCheckpoint, Confidential, DiskUsage, LogPosition};

/// The size in bytes of the length prefix before each entry.
const PREFIX_BYTES: usize = 2;
/// Maximum number of entries returned by one call to [`Store::entries`].
const ENTRIES_MAX: u64 = 65_536;

/// A Merkle tree whose hashes the store keeps in tiles: [`Sha256Tree`] or [`Blake3Tree`].
pub trait StoredTree: TreeHash + Sized + private::SealedTree {}

impl StoredTree for Sha256Tree {}
impl StoredTree for Blake3Tree {}

mod private {
    use super::{Blake3Tree, Edges, Sha256Tree, Store, TileBuilder, TileFiles, TreeHash};

    pub trait SealedTree: TreeHash + Sized {
        #[expect(private_interfaces, reason = "callable inside the store only")]
        fn side<'a>(store: &'a Store, edges: &'a Edges) -> (&'a TileBuilder<Self>, &'a TileFiles);
    }

    impl SealedTree for Sha256Tree {
        #[expect(private_interfaces, reason = "callable inside the store only")]
        fn side<'a>(store: &'a Store, edges: &'a Edges) -> (&'a TileBuilder<Self>, &'a TileFiles) {
            (&edges.sha256, &store.sha256)
        }
    }

    impl SealedTree for Blake3Tree {
        #[expect(private_interfaces, reason = "callable inside the store only")]
        fn side<'a>(store: &'a Store, edges: &'a Edges) -> (&'a TileBuilder<Self>, &'a TileFiles) {
            (&edges.blake3, &store.blake3)
        }
    }
}

impl Store {
    /// Returns the Raft log position of the last append, or `None` for a new ledger.
    #[must_use]
    pub fn position(&self) -> Option<LogPosition> {
        self.edges().position
    }

    /// Returns the ledger's size and roots after the last append.
    #[must_use]
    pub fn head(&self) -> TreeHead {
        self.edges().head
    }

    /// Returns the number of entries in the ledger.
    #[must_use]
    pub fn size(&self) -> TreeSize {
        self.edges().head.size
    }

    /// Reads one entry and checks it against its leaf hash.
    ///
    /// # Errors
    /// [`StoreError::NoSuchLeaf`] if the leaf is out of range, or [`StoreError::Damaged`] or [`StoreError::Io`] if the
    /// read fails.
    pub fn entry(&self, leaf: LeafIndex) -> Result<Vec<u8>, StoreError> {
        let mut found = Vec::new();
        self.read_checked(leaf.get(), leaf.get() + 1, |place| {
            found = place.entry().to_vec();
            true
        })?;
        Ok(found)
    }

    /// Reads the entries in `range` in order, checking each against its leaf hash. Stops before the total would exceed
    /// `max_bytes`, or after 65,536 entries. A non-empty range always yields at least one entry.
    ///
    /// # Errors
    /// [`StoreError::NoSuchLeaf`] if the range extends beyond the ledger, or [`StoreError::Damaged`] or
    /// [`StoreError::Io`] if the read fails.
    pub fn entries(&self, range: Range<LeafIndex>, max_bytes: usize) -> Result<Vec<Vec<u8>>, StoreError> {
        let mut found = Vec::new();
        let mut total = 0_usize;
        if range.is_empty() {
            return Ok(found);
        }
        let end = range.end.get().min(range.start.get().saturating_add(ENTRIES_MAX));
        self.read_checked(range.start.get(), end, |place| {
            total = total.saturating_add(place.entry().len());
            let fits = total <= max_bytes || found.is_empty();
            if fits {
                found.push(place.entry().to_vec());
            }
            fits
        })?;
        Ok(found)
    }

    /// Builds a tlog-tiles entry bundle: `width` entries starting at `256 × index`, each prefixed with its length as a
    /// big-endian `u16`.
    ///
    /// # Errors
    /// [`StoreError::NoSuchTile`] if the ledger does not have all of those entries, or [`StoreError::Damaged`] or
    /// [`StoreError::Io`] if the read fails.
    pub fn entry_bundle(&self, index: u64, width: TileWidth) -> Result<Vec<u8>, StoreError> {
        let size = self.size();
        let missing = StoreError::NoSuchTile { level: 0, index, width: width.count(), size };
        let Some(first) = index.checked_mul(TILE_WIDTH) else { return Err(missing) };
        let end = first.saturating_add(width.count() as u64);
        if end > size.get() {
            return Err(missing);
        }
        let mut bundle = Vec::new();
        self.read_checked(first, end, |place| {
            bundle.extend_from_slice(place.prefixed);
            true
        })?;
        Ok(bundle)
    }

    /// Reads entries and checks each against its leaf hash, so that corrupt or misplaced data is never returned. Either
    /// tree would do, but BLAKE3 is several times faster on processors without SHA instructions.
    fn read_checked(&self, from: u64, to: u64, mut take: impl FnMut(ReadEntry<'_>) -> bool) -> Result<(), StoreError> {
        let edges = self.edges();
        if to > edges.head.size.get() {
            return Err(StoreError::NoSuchLeaf { leaf: to - 1, size: edges.head.size });
        }
        let mut tile = (u64::MAX, Vec::new());
        let read = self.segments.read(from, to, |place| {
            let index = place.leaf / TILE_WIDTH;
            if tile.0 != index {
                tile = (index, self.leaf_tile(&edges, index)?);
            }
            let expected = tile.1.as_chunks::<32>().0.get((place.leaf % TILE_WIDTH) as usize).copied().map(Hash::new);
            if expected != Some(Blake3Tree::leaf(place.entry())) {
                let what = format!(
                    "the entry at leaf {} does not hash to its leaf hash (a {PREFIX_BYTES}-byte length \
                                    prefix starts here)",
                    place.leaf
                );
                return Err(StoreError::damaged(place.path, u64::from(place.offset), Some(place.leaf), what));
            }
            Ok(take(place))
        });
        self.record_damage(read)
    }

    /// Returns the BLAKE3 leaf hashes of a level-0 tile, full or partial.
    fn leaf_tile(&self, edges: &Edges, index: u64) -> Result<Vec<u8>, StoreError> {
        match TilePath::in_tree(TileKind::Hashes(0), index, edges.head.size) {
            Some(path) => tile_bytes(&edges.blake3, &self.blake3, &path),
            None => Ok(Vec::new()),
        }
    }

    /// Reads an entry's confidential body, if it has one that has not been erased, and verifies its checksum. To read
    /// many bodies, use [`Store::bodies`].
    ///
    /// # Errors
    /// [`StoreError::NoSuchLeaf`] if the leaf is out of range, or [`StoreError::Damaged`] or [`StoreError::Io`] if the
    /// read fails.
    pub fn confidential(&self, leaf: LeafIndex) -> Result<Confidential, StoreError> {
        self.bodies().read(leaf)
    }

    /// Reads a tile of Merkle tree hashes with the given width, at 32 bytes per hash. A tile can still be read at a
    /// smaller width after it has become full.
    ///
    /// # Errors
    /// [`StoreError::NoSuchTile`] if the tile does not exist or is narrower than `width`, or [`StoreError::Damaged`] or
    /// [`StoreError::Io`] if the read fails.
    pub fn tile<H: StoredTree>(&self, level: u8, index: u64, width: TileWidth) -> Result<Vec<u8>, StoreError> {
        let edges = self.edges();
        let size = edges.head.size;
        let widest = TilePath::in_tree(TileKind::Hashes(level), index, size);
        let missing = StoreError::NoSuchTile { level, index, width: width.count(), size };
        let Some(path) = widest.filter(|path| path.width().count() >= width.count()) else { return Err(missing) };
        let (builder, files) = H::side(self, &edges);
        let mut bytes = self.record_damage(tile_bytes(builder, files, &path))?;
        bytes.truncate(width.count() * 32);
        Ok(bytes)
    }

    /// Returns the roots of both trees over the first `size` entries.
    ///
    /// # Errors
    /// [`StoreError::NoSuchSize`] if the ledger is smaller, or [`StoreError::Damaged`] or [`StoreError::Io`] if a tile
    /// cannot be read.
    pub fn roots_at(&self, size: TreeSize) -> Result<Roots, StoreError> {
        let edges = self.edges();
        if size == edges.head.size {
            return Ok(edges.head.roots);
        }
        Ok(Roots {
            sha256: self.root_at::<Sha256Tree>(&edges, size)?,
            blake3: self.root_at::<Blake3Tree>(&edges, size)?,
        })
    }

    fn root_at<H: StoredTree>(&self, edges: &Edges, size: TreeSize) -> Result<Hash, StoreError> {
        within(size, edges)?;
        let (builder, files) = H::side(self, edges);
        self.record_damage(
            root_at::<H, _>(&mut reader(builder, files, size), size).map_err(|error| flatten(files, error)),
        )
    }

    /// Proves that an entry is in the tree over the first `size` entries.
    ///
    /// # Errors
    /// [`StoreError::NoSuchSize`] if the ledger is smaller, [`StoreError::NoProof`] if the leaf is outside that tree,
    /// or [`StoreError::Damaged`] or [`StoreError::Io`] if a tile cannot be read.
    pub fn inclusion_proof<H: StoredTree>(
        &self,
        leaf: LeafIndex,
        size: TreeSize,
    ) -> Result<InclusionProof<H>, StoreError> {
        let edges = self.edges();
        within(size, &edges)?;
        let (builder, files) = H::side(self, &edges);
        let proof = prove_inclusion(&mut reader(builder, files, size), leaf, size);
        self.record_damage(proof.map_err(|error| proof_error(files, error)))
    }

    /// Proves that the tree over the first `old` entries is a prefix of the tree over the first `new`.
    ///
    /// # Errors
    /// [`StoreError::NoSuchSize`] if the ledger is smaller than `new`, [`StoreError::NoProof`] if `old > new`, or
    /// [`StoreError::Damaged`] or [`StoreError::Io`] if a tile cannot be read.
    pub fn consistency_proof<H: StoredTree>(
        &self,
        old: TreeSize,
        new: TreeSize,
    ) -> Result<ConsistencyProof<H>, StoreError> {
        let edges = self.edges();
        within(new, &edges)?;
        let (builder, files) = H::side(self, &edges);
        let proof = prove_consistency(&mut reader(builder, files, new), old, new);
        self.record_damage(proof.map_err(|error| proof_error(files, error)))
    }

    /// Returns the archived checkpoint with the largest size.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] or [`StoreError::Io`] if the archive is corrupt or unreadable.
    pub fn checkpoint_latest(&self) -> Result<Option<ArchivedCheckpoint>, StoreError> {
        self.record_damage(self.archive.latest())
    }

    /// Returns the archived checkpoint with exactly this size.
    ///
    /// # Errors
    /// Returns the same errors as [`Store::checkpoint_latest`].
    pub fn checkpoint_at(&self, size: TreeSize) -> Result<Option<ArchivedCheckpoint>, StoreError> {
        self.record_damage(self.archive.at(size))
    }

    /// Returns the last archived checkpoint at or before `time_ms`, in Unix milliseconds.
    ///
    /// # Errors
    /// Returns the same errors as [`Store::checkpoint_latest`].
    pub fn checkpoint_before_time(&self, time_ms: u64) -> Result<Option<ArchivedCheckpoint>, StoreError> {
        self.record_damage(self.archive.before(time_ms))
    }

    /// Returns the smallest archived checkpoint that covers `leaf`.
    ///
    /// # Errors
    /// Returns the same errors as [`Store::checkpoint_latest`].
    pub fn checkpoint_covering(&self, leaf: LeafIndex) -> Result<Option<ArchivedCheckpoint>, StoreError> {
        self.record_damage(self.archive.from(leaf.size_after()))
    }

    /// Returns up to `max` archived checkpoints whose sizes are in the range, in order of size.
    ///
    /// # Errors
    /// Returns the same errors as [`Store::checkpoint_latest`].
    pub fn checkpoints(&self, sizes: Range<TreeSize>, max: usize) -> Result<Vec<ArchivedCheckpoint>, StoreError> {
        self.record_damage(self.archive.range(sizes, max))
    }

    /// Returns the disk usage, broken down by purpose.
    #[must_use]
    pub fn disk_bytes(&self) -> DiskUsage {
        let usage = self.segments.usage(&self.erased.read().unwrap_or_else(PoisonError::into_inner));
        let tiles = self.sha256.disk_bytes() + self.blake3.disk_bytes();
        DiskUsage { tiles, checkpoints: self.archive.disk_bytes(), ..usage }
    }

    /// Returns the total size of the entries in bytes, excluding framing.
    #[must_use]
    pub fn entry_bytes(&self) -> u64 {
        self.segments.entry_bytes()
    }
}

fn within(size: TreeSize, edges: &Edges) -> Result<(), StoreError> {
    if size > edges.head.size {
        return Err(StoreError::NoSuchSize { asked: size, size: edges.head.size });
    }
    Ok(())
}

fn proof_error(files: &TileFiles, error: ProveError<TileReadError<StoreError>>) -> StoreError {
    match error {
        ProveError::Impossible(error) => error.into(),
        ProveError::Read(error) => flatten(files, error),
    }
}

impl Store {
    /// Returns the Raft log position of the last append that left the ledger at exactly this size, counting empty
    /// appends. Returns `None` if no append ended there or the ledger is smaller.
    ///
    /// This scans a whole segment, so use it at start-up rather than for every request.
    ///
    /// # Errors
    /// [`StoreError::Io`] if the segment cannot be read.
    pub fn position_at(&self, size: TreeSize) -> Result<Option<LogPosition>, StoreError> {
        let mut found = None;
        for segment in self.segments.ending_at(size.get()) {
            let file = segment.file.as_ref();
            let path = &segment.path;
            let Some(header) = read_header(file, path, segment.index.number)? else { break };
            // Any torn tail after the last frame is irrelevant here.
            let _tail = scan_segment(file, path, &header, None, |frame| {
                if frame.first_leaf + frame.entries.len() as u64 == size.get() {
                    found = Some(frame.position);
                }
                Ok(true)
            })?;
        }
        Ok(found)
    }
}
