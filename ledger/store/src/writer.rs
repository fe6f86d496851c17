//! The write path after recovery: appending, syncing, segment rollover and erasing.

use std::path::PathBuf;
use std::sync::Arc;

use rayon::prelude::*;
use tamga_platform::disk::{Disk, DiskFile, Open};

use tamga_proof::tree::{CompleteTile, LeafHashes, TileKind, TreeHead, TreeSize, TwinFrontier};

use super::confidential::{BodyWriter, remove_bodies, write_erased};
use super::error::StoreError;
use super::frame::{EntryFrame, FRAME_BYTES_MAX, FRAME_HEADER_BYTES, FrameHeader, build_frame};
use super::layout::{BODIES_HEADER_BYTES, Folders, SEGMENT_HEADER_BYTES, SegmentHeader};
use super::mark::{Mark, MarkWriter};
use super::segments::{EntrySegment, SegmentIndex};
use super::tiles::{Edges, TileFiles};
use super::types::{CLASS_MAX, CONFIDENTIAL_BYTES_MAX, LogPosition, NewEntry, SEGMENT_BYTES_MAX};
use super::{ENTRY_BYTES_MAX, Store};

/// Batches with at least this many entries are hashed in parallel.
const PARALLEL_FROM: usize = 64;
/// The smallest configurable segment size.
const SEGMENT_BYTES_MIN: u32 = 4096;

/// The state needed to append to the store. Each store has exactly one writer.
#[derive(Debug)]
pub(super) struct StoreWriter {
    pub(super) segment_bytes: u32,
    pub(super) segment: u32,
    pub(super) file: Arc<dyn DiskFile>,
    /// The byte offset at which the last frame ends and the next one will be written.
    pub(super) end: u32,
    /// How many bytes of the current segment are known to be durable. This is always at a frame boundary.
    pub(super) synced: u32,
    pub(super) bodies: BodyWriter,
    pub(super) mark: MarkWriter,
    pub(super) frontier: TwinFrontier,
}

/// The work for one sync: everything that was written before the sync began.
#[derive(Debug)]
pub(super) struct PendingSync {
    /// The files to sync, in order. Files of confidential bodies come first because frames refer to them.
    files: Vec<(PathBuf, Arc<dyn DiskFile>)>,
    /// The end offset of the last frame that this sync covers.
    end: u32,
    size: TreeSize,
}

/// Rejects segment sizes outside the supported range.
pub(super) const fn check_segment_bytes(bytes: u32) -> Result<(), StoreError> {
    if bytes < SEGMENT_BYTES_MIN || bytes > SEGMENT_BYTES_MAX {
        return Err(StoreError::BadSegmentBytes(bytes));
    }
    Ok(())
}

/// Rejects a batch that cannot be encoded, before anything is written.
pub(super) fn check_batch(entries: &[NewEntry<'_>]) -> Result<(), StoreError> {
    let mut bytes = FRAME_HEADER_BYTES;
    for (place, new) in entries.iter().enumerate() {
        if new.entry.len() > ENTRY_BYTES_MAX {
            return Err(StoreError::EntryTooLong { place, length: new.entry.len() });
        }
        let length = new.confidential.len();
        if length > 0 && (length > CONFIDENTIAL_BYTES_MAX || !(1..=CLASS_MAX).contains(&new.class)) {
            return Err(StoreError::BadConfidential { place, class: new.class, length });
        }
        // The length prefix, class, body length and body header take less than 32 bytes per entry.
        bytes = bytes.saturating_add(32 + new.entry.len() + length);
    }
    if bytes > FRAME_BYTES_MAX - 1024 {
        return Err(StoreError::BatchTooLarge { entries: entries.len(), bytes });
    }
    Ok(())
}

fn hash_leaves(entries: &[NewEntry<'_>]) -> Vec<LeafHashes> {
    if entries.len() < PARALLEL_FROM {
        return entries.iter().map(|new| LeafHashes::from_entry(new.entry)).collect();
    }
    entries.par_iter().with_min_len(PARALLEL_FROM / 2).map(|new| LeafHashes::from_entry(new.entry)).collect()
}

fn write_tiles(files: &TileFiles, tiles: &[CompleteTile]) -> Result<(), StoreError> {
    for tile in tiles {
        if let TileKind::Hashes(level) = tile.path.kind() {
            files.write(level, tile.path.index(), &tile.bytes)?;
        }
    }
    Ok(())
}

impl StoreWriter {
    /// Performs one append: writes the confidential bodies, the frame and the tiles, then makes the new entries visible
    /// to readers.
    pub(super) fn append(
        &mut self,
        store: &Store,
        position: LogPosition,
        entries: &[NewEntry<'_>],
    ) -> Result<TreeHead, StoreError> {
        let first_leaf = self.frontier.size().get();
        let header = FrameHeader {
            payload_bytes: 0,
            first_leaf,
            position,
            count: entries.len() as u32,
            section_bytes: 0,
            synced: self.synced,
            segment: self.segment,
            offset: self.end,
        };
        let bytes = build_frame(header, entries, &self.bodies.ends, BODIES_HEADER_BYTES);
        let path = store.folders.segment(self.segment);
        let laid_out = EntryFrame::parse(&bytes).and_then(|frame| Some((frame, frame.entries()?, frame.bodies()?)));
        let (frame, places, bodies) = laid_out.ok_or_else(|| {
            StoreError::damaged(&path, u64::from(self.end), Some(first_leaf), "a frame just built does not parse")
        })?;
        // A crash during this write leaves bodies that no frame refers to. They are truncated on open and reapplied.
        self.bodies.append(first_leaf, entries)?;
        // A crash during this write leaves a torn frame. It is truncated along with its bodies, and reapplied.
        self.file.write_all_at(&bytes, u64::from(self.end)).map_err(StoreError::io("write", &path))?;
        // If the process dies from here on, the kernel has the frame and the next open finds it. If power is lost
        // before `sync` returns, any part of the frame, bodies and tiles may survive. Intact frames are kept and the
        // rest is truncated.
        let leaves = hash_leaves(entries);
        let edges = self.grow(store, position, leaves)?;
        self.end += bytes.len() as u32;
        store.segments.extend(&frame, &places, &bodies);
        let head = edges.head;
        store.publish(edges);
        Ok(head)
    }

    /// Extends both Merkle trees and writes any tiles that are now full. If the process crashes during this call, the
    /// tiles are recomputed when the store is next opened.
    fn grow(&mut self, store: &Store, position: LogPosition, leaves: Vec<LeafHashes>) -> Result<Edges, StoreError> {
        let mut edges = Edges::clone(&store.edges());
        for leaf in leaves {
            self.frontier.push(leaf)?;
            write_tiles(&store.sha256, &edges.sha256.push(leaf.sha256)?)?;
            write_tiles(&store.blake3, &edges.blake3.push(leaf.blake3)?)?;
        }
        edges.head = self.frontier.head();
        edges.position = Some(position);
        Ok(edges)
    }

    /// Returns whether the next frame must start a new segment.
    pub(super) fn is_full(&self) -> bool {
        self.end >= self.segment_bytes || self.bodies.largest() >= self.segment_bytes
    }

    /// Collects the files that have unsynced writes. The caller must sync them. If a sync fails, the caller must stop
    /// all further writes to the store.
    pub(super) fn due(&mut self, store: &Store) -> PendingSync {
        let mut files = self.bodies.take_unsynced();
        if self.synced < self.end {
            files.push((store.folders.segment(self.segment), Arc::clone(&self.file)));
        }
        PendingSync { files, end: self.end, size: self.frontier.size() }
    }

    /// Advances the sync mark, to record that the entries and confidential bodies in `due` are now durable.
    fn mark_durable(&mut self, store: &Store, due: &PendingSync) -> Result<(), StoreError> {
        if self.synced == due.end {
            return Ok(());
        }
        self.synced = due.end;
        // If a crash loses this mark, the older one remains. That is safe, since it vouches for less.
        self.mark.write(&store.folders.mark(), Mark { segment: self.segment, offset: due.end })
    }

    /// Like [`Store::sync_due`], but holds the writer lock throughout. Use it for operations that can only proceed once
    /// all writes are durable.
    fn sync(&mut self, store: &Store) -> Result<(), StoreError> {
        let due = self.due(store);
        due.sync_files()?;
        self.mark_durable(store, &due)?;
        store.sync_derived(&due)
    }

    /// Closes the segment and starts the next. This makes all closed segments durable, along with every tile below the
    /// new segment's first leaf, so recovery only has to examine the last segment.
    pub(super) fn roll(&mut self, store: &Store) -> Result<(), StoreError> {
        self.sync(store)?;
        let index_path = store.folders.index(self.segment);
        let index = store.segments.close_last();
        store.disk.replace(&index_path, &index).map_err(StoreError::io("write", &index_path))?;
        // After a crash here, this segment is still the last. Its index file is ignored and rewritten at the next
        // rollover.
        let edges = store.edges();
        let header = SegmentHeader {
            number: self.segment + 1,
            first_leaf: edges.head.size.get(),
            roots: edges.head.roots,
            position: edges.position,
        };
        let segment = create_segment(&store.disk, &store.folders, &header)?;
        self.segment = header.number;
        self.file = Arc::clone(&segment.file);
        (self.end, self.synced) = (SEGMENT_HEADER_BYTES, SEGMENT_HEADER_BYTES);
        let disk = Arc::clone(&store.disk);
        let folders = store.folders.clone();
        self.bodies = BodyWriter::new(disk, folders, header.number, header.first_leaf, Default::default());
        store.segments.push(segment);
        Ok(())
    }

    /// Erases all bodies of a class that have been written so far.
    pub(super) fn erase(&mut self, store: &Store, class: u8) -> Result<(), StoreError> {
        self.sync(store)?;
        if self.bodies.ends.contains_key(&class) {
            self.roll(store)?;
        }
        write_erased(&store.disk, &store.folders, class, self.segment)?;
        store.mark_erased(class, self.segment);
        // After a crash here, the mark is durable and the next open removes the files.
        remove_bodies(&store.disk, &store.folders, class, |number| number < self.segment)
    }
}

impl PendingSync {
    /// Syncs the confidential bodies and then the entries. A crash partway through is safe. It leaves either bodies
    /// that no frame refers to, which recovery removes, or frames that are not yet marked as durable.
    fn sync_files(&self) -> Result<(), StoreError> {
        self.files.iter().try_for_each(|(path, file)| file.sync_data().map_err(StoreError::io("sync", path)))
    }
}

impl Store {
    /// Makes the writes in `due` durable: first bodies and entries, then tiles, then checkpoints. The order matters
    /// because frames refer to bodies, and a checkpoint on disk implies that its entries are durable.
    ///
    /// Appends continue concurrently, so a newer frame may reach the disk without its bodies. That can happen to any
    /// unsynced data and is safe. The sync mark, later frames and archived checkpoints only declare `due` durable, so
    /// the next open truncates such a frame.
    ///
    /// The caller must hold the `syncing` lock and, on failure, poison the store before releasing it. Otherwise a
    /// segment could be closed in the meantime, or another sync could treat the unwritten data as durable.
    pub(super) fn sync_due(&self, due: &PendingSync) -> Result<(), StoreError> {
        due.sync_files()?;
        // After a crash here, the sync mark lags behind, which is safe.
        self.writer()?.mark_durable(self, due)?;
        self.sync_derived(due)
    }

    fn sync_derived(&self, due: &PendingSync) -> Result<(), StoreError> {
        // After a crash here, the entries are durable and missing tiles are recomputed.
        self.sha256.sync(false)?;
        self.blake3.sync(false)?;
        // After a crash here, the entries are durable and recently published checkpoints are fetched again from peers.
        self.archive.sync(due.size)
    }
}

/// Durably creates an entry segment.
pub(super) fn create_segment(
    disk: &Arc<dyn Disk>,
    folders: &Folders,
    header: &SegmentHeader,
) -> Result<EntrySegment, StoreError> {
    let path = folders.segment(header.number);
    let file = disk.open(&path, Open::CreateNew).map_err(StoreError::io("create", &path))?;
    file.write_all_at(&header.to_bytes(), 0).map_err(StoreError::io("write", &path))?;
    file.sync_data().map_err(StoreError::io("sync", &path))?;
    // After a crash before the folder is synced, the file is either missing or has no frames. The next open removes it
    // if its header is incomplete.
    disk.sync_dir(&folders.entries()).map_err(StoreError::io("sync", &folders.entries()))?;
    let index = SegmentIndex::new(header.number, header.first_leaf, SEGMENT_HEADER_BYTES, header.position);
    Ok(EntrySegment { file: Arc::from(file), path: path.into(), index, index_bytes: 0 })
}

/// Returns the tree size after appending `entries`, or an error if it would exceed the limit.
pub(super) fn size_after(size: TreeSize, entries: &[NewEntry<'_>]) -> Result<TreeSize, StoreError> {
    Ok(TreeSize::new(size.get().saturating_add(entries.len() as u64))?)
}
