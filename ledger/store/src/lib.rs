//! The append-only files that hold one node's ledger (FORMAT.md §12).
//!
//! This crate knows nothing about the rules or the state.
//!
//! There is one writer and many readers, which share the [`Store`] through an `Arc`. [`Store::append`] takes an
//! internal writer lock. Reads take only an in-memory lock that is never held during disk I/O.
//!
//! Readers see an append as soon as it returns, when it is written but not necessarily durable. It is durable once a
//! [`Store::sync`] that started after it has returned. Appends can continue during a sync.
//!
//! | file | contents |
//! |---|---|
//! | `writer` | the write path: append, sync, segment rollover, erase |
//! | `retention` | when confidential bodies are withheld and erased, for nodes and mirrors |
//! | `recovery` | opening: truncating torn writes, rejecting damage, rebuilding derived files |
//! | `reader`, `bodies` | all reads, and finding the log position for a size |
//! | `fsck` | read-only verification of all files |
//! | [`repair`] | rebuilding damaged files from verified data |
//! | `frame`, `scan`, `segments`, `closed`, `mark` | entry segments and the location of each leaf |
//! | `tiles` | the full tiles of both trees, and the right edges that readers see |
//! | `confidential`, `archive` | confidential bodies and archived checkpoints |
//! | `classes` | which body is stored for an entry |
//! | `layout`, `types`, `error` | file headers and names; public types; errors |
//!
//! # Guarantees
//!
//! 1. After any crash, the ledger contains a whole number of appends: at least those that were synced, and at most
//!    those that were started.
//! 2. Durable bytes are never truncated. A bad frame counts as a torn tail only if no later frame, sync mark or
//!    archived checkpoint shows that it was durable. Anything else is [`StoreError::Damaged`], with the file, offset
//!    and leaf.
//! 3. A read returns either the bytes that were written or an error. Entries are checked against their leaf hashes.
//!    Tiles, bodies and checkpoints are checked against a checksum that also covers their location.
//! 4. After a failed write or sync, all further writes are rejected ([`StoreError::Poisoned`]).
//!
//! The write order is confidential bodies, frame, tiles. The sync order is bodies, entries, sync mark (written but not
//! synced), tiles, checkpoints. Rolling over to a new segment syncs everything before it, including tiles, so recovery
//! only has to read the last segment.
//!
//! The store does not interpret entries, validate checkpoint notes, or protect a folder from use by several processes.
//!
//! # Files
//!
//! All integers are little-endian, except for an entry's length prefix, which is big-endian as in a tlog-tiles bundle.
//! Checksums are CRC-32C (u32). Unless stated otherwise, "sum" below is a checksum over everything before it in the
//! header or record. Unused bytes are 0.
//!
//! ```text
//! entries/NNNNNNNN.seg      segment: header, then contiguous frames; numbered consecutively from 00000000
//! entries/NNNNNNNN.idx      index of a closed segment; derived
//! entries/synced            sync marks
//! confidential/C/NNNNNNNN.seg   bodies of class C (1 to 15) for the entries in segment N
//! confidential/C.erased     erasure mark: class C is erased below this segment: segment u32, sum
//! tiles/TREE/L              full tiles of level L of TREE (sha256, blake3), tile i at i × 8192; derived
//! tiles/TREE/L.sum          one sum per tile, at i × 4: over TREE, L (1 byte), i (u64), tile; derived
//! checkpoints/archive.log   header, then contiguous records
//! repair                    journal of an unfinished repair; the ledger cannot be opened while it exists
//! ```
//!
//! A segment header is 128 bytes and describes the ledger before the segment's first frame.
//!
//! | offset | size | field |
//! |---|---|---|
//! | 0 | 8 | `TAMGA/EN` |
//! | 8 | 4 | version, 1 |
//! | 12 | 4 | segment number |
//! | 16 | 8 | first leaf |
//! | 24 | 32 + 32 | SHA-256 root, BLAKE3 root of all earlier entries |
//! | 88 | 4 + 3 × 8 | 1 and the previous log position (term, leader, index); all zeros in a new ledger |
//! | 116 | 8 | unused |
//! | 124 | 4 | sum |
//!
//! A frame holds one append.
//!
//! | offset | size | field |
//! |---|---|---|
//! | 0 | 4 | `TFR1` |
//! | 4 | 4 | payload bytes, p |
//! | 8 | 8 | first leaf |
//! | 16 | 3 × 8 | log position: term, leader, index |
//! | 40 | 4 | number of entries, n; may be 0 |
//! | 44 | 4 | section bytes, s; 0 when no entry has a body |
//! | 48 | 4 | bytes of this segment that were durable when the frame was written |
//! | 52 | 4 | segment number |
//! | 56 | 4 | offset of this frame in the segment |
//! | 60 | 4 | sum |
//! | 64 | p | n times: length u16 **big-endian**, entry |
//! | 64 + p | s | the confidential section, described below |
//! | 64 + p + s | 4 | sum over the whole frame |
//!
//! The confidential section contains: one class byte per entry (0 means no body); the number of classes u32; for each
//! class, (class u32, offset of its first body u32); and for each entry that has a body, its length u32.
//!
//! The index of a closed segment contains: `TAMGA/IX`, version u32, segment u32, first leaf u64, end of the last frame
//! u32, log position as in the header (28 bytes), total entry bytes without framing u64, number of leaves u32 and
//! number of classes u32. Then comes one u32 word per leaf (`class << 28 | offset of the length prefix`). Then, for
//! each class: class u32, end of its last body u32, number of marks u32, and a mark for every 16th body (leaf − first
//! leaf u32, offset u32). It ends with a sum. An index takes about four bytes per leaf.
//!
//! The sync mark file has two 16-byte slots, at offsets 0 and 4096, which are written alternately: `TSM1`, segment u32,
//! offset u32, sum. The furthest valid mark wins.
//!
//! A body file has a 32-byte header (`TAMGA/CF`, version u32, class u32, segment u32, first leaf u64, sum), followed by
//! contiguous bodies: `TBD1`, length u32, leaf u64, class u32, sum over these 20 bytes and the body, body.
//!
//! The archive has a 16-byte header (`TAMGA/CP`, version u32, sum), followed by records: `TCP1`, note length u32, tree
//! size u64, time in ms u64, offset of this record u64, durable length of the archive when the record was written u64,
//! sum over these 40 bytes and the note, note (UTF-8). If several records have the same tree size, the last one wins.
//!
//! Limits: 65,535 bytes per entry, 256 KiB per body, 64 MiB per frame, 128 MiB plus one frame per segment, and 64 KiB
//! per note. The store keeps one file open per segment and four per tile level.

mod archive;
mod bodies;
mod classes;
mod closed;
mod confidential;
mod error;
mod frame;
mod fsck;
mod layout;
mod mark;
mod reader;
mod recovery;
pub mod repair;
mod retention;
mod scan;
mod segments;
mod tiles;
mod types;
mod writer;

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, RwLock};

use tamga_platform::disk::Disk;

use tamga_proof::tree::{ENTRY_BYTES_MAX, TreeHead, TreeSize};

use self::archive::Archive;
use self::confidential::Erased;
use self::layout::Folders;
use self::segments::Segments;
use self::tiles::Edges;
use self::tiles::TileFiles;
use self::types::CLASS_MAX;
use self::writer::{StoreWriter, check_batch, size_after};

pub use bodies::Bodies;
pub use classes::stored_body;
pub use error::StoreError;
pub use fsck::fsck;
pub use reader::StoredTree;
pub use retention::{Retention, RetentionStage};
pub use types::{
    ArchivedCheckpoint, CONFIDENTIAL_BYTES_MAX, Confidential, DiskUsage, FAULTS_MAX, Fault, FsckReport, LogPosition,
    NOTE_BYTES_MAX, NewEntry, Options, Recovery, SEGMENT_BYTES, SEGMENT_BYTES_MAX,
};

/// One node's open ledger. The module documentation describes its guarantees and file formats.
#[derive(Debug)]
pub struct Store {
    disk: Arc<dyn Disk>,
    folders: Folders,
    segments: Segments,
    sha256: TileFiles,
    blake3: TileFiles,
    archive: Archive,
    /// The snapshot of both Merkle trees that readers see. It is replaced whole after each append, so a reader always
    /// sees one consistent size.
    edges: RwLock<Arc<Edges>>,
    erased: RwLock<Erased>,
    /// A lock that is held for the duration of each disk sync. Take it before the writer lock, never after.
    syncing: Mutex<()>,
    writer: Mutex<StoreWriter>,
    /// The first write failure. It is set once and never cleared.
    failed: OnceLock<String>,
    /// The first damage found by a read. It is set once and never cleared.
    damage: OnceLock<Fault>,
}

impl Store {
    /// Opens a ledger, or creates one if the folder has none, and recovers from any earlier crash.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] if durable data is corrupt or unreadable, in which case nothing has been truncated.
    /// [`StoreError::BadSegmentBytes`] for an invalid segment size, or [`StoreError::Io`] if a disk operation fails.
    pub fn open(disk: Arc<dyn Disk>, folder: &Path, options: Options) -> Result<(Self, Recovery), StoreError> {
        recovery::open(disk, folder, options).map_err(|error| error.damage().map_or(error, StoreError::Damaged))
    }

    /// Appends the ledger entries produced by one Raft log entry as a single frame, and returns the new size and roots.
    /// After a crash, either all of them are present or none are. An empty batch only advances the Raft log position.
    ///
    /// The entries are not durable until [`Store::sync`]. When the segment has reached `segment_bytes`, the next append
    /// first syncs and closes it.
    ///
    /// # Errors
    /// [`StoreError::EntryTooLong`], [`StoreError::BadConfidential`], [`StoreError::BatchTooLarge`] (over 64 MiB
    /// including bodies) and [`StoreError::Full`] are returned before anything is written. [`StoreError::Io`] poisons
    /// the store, and every later write then fails with [`StoreError::Poisoned`].
    pub fn append(&self, position: LogPosition, entries: &[NewEntry<'_>]) -> Result<TreeHead, StoreError> {
        check_batch(entries)?;
        let mut writer = self.writer()?;
        size_after(self.size(), entries)?;
        if writer.is_full() {
            drop(writer);
            writer = self.roll()?;
        }
        let done = writer.append(self, position, entries);
        self.poison_on_error(done)
    }

    /// Starts a new segment if the current one is full, and returns the locked writer.
    fn roll(&self) -> Result<MutexGuard<'_, StoreWriter>, StoreError> {
        let _syncing = self.syncing()?;
        let mut writer = self.writer()?;
        if writer.is_full() {
            let done = writer.roll(self);
            self.poison_on_error(done)?;
        }
        Ok(writer)
    }

    /// Makes everything appended or archived so far durable: first confidential bodies and entries, then tiles, then
    /// checkpoints. Appends can continue concurrently, and are left for the next sync.
    ///
    /// # Errors
    /// [`StoreError::Io`] if the disk fails, which poisons the store, or [`StoreError::Poisoned`] after an earlier
    /// failure.
    pub fn sync(&self) -> Result<(), StoreError> {
        let _syncing = self.syncing()?;
        let due = self.writer()?.due(self);
        let done = self.sync_due(&due);
        self.poison_on_error(done)
    }

    /// Permanently and durably erases all confidential bodies of a class that have been appended so far. The trees do
    /// not change.
    ///
    /// This deletes the files. Making the data unrecoverable from the medium, for example with disk encryption, is the
    /// operator's responsibility.
    ///
    /// # Errors
    /// [`StoreError::BadConfidential`] for an invalid class, [`StoreError::Io`] if the disk fails, which poisons the
    /// store, or [`StoreError::Poisoned`] after an earlier failure.
    pub fn erase_confidential(&self, class: u8) -> Result<(), StoreError> {
        if !(1..=CLASS_MAX).contains(&class) {
            return Err(StoreError::BadConfidential { place: 0, class, length: 0 });
        }
        let _syncing = self.syncing()?;
        let mut writer = self.writer()?;
        let done = writer.erase(self, class);
        self.poison_on_error(done)
    }

    /// Permanently archives a published checkpoint: the signed text (`note`) with its cosignatures. A later note for
    /// the same size replaces the earlier one, so merge their cosignatures first. Readers see the note immediately, and
    /// it is durable after the next [`Store::sync`].
    ///
    /// `time_ms` is the checkpoint's time in Unix milliseconds, used by [`Store::checkpoint_before_time`].
    ///
    /// # Errors
    /// [`StoreError::NoteTooLong`] for an oversized note, [`StoreError::CheckpointAhead`] if the ledger has not reached
    /// `size`, or [`StoreError::Poisoned`] after an earlier failure.
    pub fn archive_checkpoint(&self, size: TreeSize, time_ms: u64, note: &str) -> Result<(), StoreError> {
        if note.len() > NOTE_BYTES_MAX {
            return Err(StoreError::NoteTooLong(note.len()));
        }
        if size > self.size() {
            return Err(StoreError::CheckpointAhead { asked: size, size: self.size() });
        }
        self.refuse_if_failed()?;
        self.archive.put(size, time_ms, note);
        Ok(())
    }

    /// Returns the first damage (corrupt or unreadable bytes) that any read has found since the ledger was opened.
    /// Damaged data is never returned to callers. Run [`fsck`] to find any other damage.
    #[must_use]
    pub fn damage(&self) -> Option<&Fault> {
        self.damage.get()
    }

    /// Remembers any data corruption that a read reported, because the caller might discard the error.
    fn record_damage<T>(&self, read: Result<T, StoreError>) -> Result<T, StoreError> {
        read.inspect_err(|error| {
            if let Some(fault) = error.damage() {
                let _first_stays = self.damage.set(fault);
            }
        })
    }

    /// Takes the sync lock. Fails if an earlier sync panicked: it may have marked files as clean without syncing them,
    /// and later syncs would skip those files.
    fn syncing(&self) -> Result<MutexGuard<'_, ()>, StoreError> {
        self.syncing.lock().map_err(|_| StoreError::Poisoned { first: "a sync panicked".to_owned() })
    }

    fn writer(&self) -> Result<MutexGuard<'_, StoreWriter>, StoreError> {
        let writer = self.writer.lock().unwrap_or_else(PoisonError::into_inner);
        self.refuse_if_failed()?;
        Ok(writer)
    }

    fn refuse_if_failed(&self) -> Result<(), StoreError> {
        match self.failed.get() {
            Some(first) => Err(StoreError::Poisoned { first: first.clone() }),
            None => Ok(()),
        }
    }

    /// Poisons the store on any error. After a failed write the state of the disk is unknown, and a retry might appear
    /// to succeed.
    fn poison_on_error<T>(&self, done: Result<T, StoreError>) -> Result<T, StoreError> {
        done.inspect_err(|error| {
            let _first_stays = self.failed.set(error.to_string());
        })
    }

    fn edges(&self) -> Arc<Edges> {
        Arc::clone(&self.edges.read().unwrap_or_else(PoisonError::into_inner))
    }

    fn publish(&self, edges: Edges) {
        *self.edges.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(edges);
    }

    fn erased_below(&self, class: u8) -> u32 {
        self.erased.read().unwrap_or_else(PoisonError::into_inner).get(&class).copied().unwrap_or(0)
    }

    fn mark_erased(&self, class: u8, below: u32) {
        self.erased.write().unwrap_or_else(PoisonError::into_inner).insert(class, below);
    }
}
