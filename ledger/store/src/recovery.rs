//! Opening a ledger: truncates data that was never durable, rejects damage, and rebuilds derived files.
//!
//! Opening reads and hashes the last segment, but only the headers and index files of the others. Everything is read if
//! `verify_all` is set or tiles are missing.

use std::path::Path;
use std::sync::{Arc, Mutex, OnceLock, RwLock};

use tamga_platform::disk::{Disk, Open};

use tamga_proof::tree::{
    Blake3Tree, CompleteTile, Hash, LeafHashes, Roots, Sha256Tree, TileBuilder, TileKind, TilePath, TreeHash, TreeSize,
    TwinFrontier, tile_root,
};

use super::Store;
use super::archive::{Archive, ArchiveScan, scan_archive};
use super::confidential::{BodyWriter, Erased, class_segments, first_bad_body, read_erased, remove_bodies};
use super::error::StoreError;
use super::frame::BodyPlace;
use super::layout::{Folders, SEGMENT_HEADER_BYTES, SegmentHeader, segment_number};
use super::mark::{Mark, MarkWriter, read_mark};
use super::scan::{ScannedFrame, Tail, read_header, scan_segment};
use super::segments::{EntrySegment, SegmentIndex, Segments};
use super::tiles::{Edges, TileFiles, flatten, frontier_of, full_tiles};
use super::types::{CLASS_MAX, LogPosition, Options, Recovery};
use super::writer::{StoreWriter, check_segment_bytes, create_segment};

/// Opens or creates a ledger.
pub(super) fn open(disk: Arc<dyn Disk>, folder: &Path, options: Options) -> Result<(Store, Recovery), StoreError> {
    check_segment_bytes(options.segment_bytes)?;
    let folders = Folders::new(folder);
    super::repair::refuse_unfinished(&disk, &folders)?;
    create_folders(&disk, &folders)?;
    let erased = read_erased(&disk, &folders)?;
    let count = find_segments(&disk, &folders)?;
    let segments = Segments::new(Arc::clone(&disk), folders.clone());
    let mut opening = SegmentOpener { disk, folders, options, erased, segments, indexes_rebuilt: 0 };
    let mut before = (0, None);
    for number in 0..count - 1 {
        before = opening.closed_segment(number, before)?;
    }
    opening.last_segment(count - 1, before)
}

fn create_folders(disk: &Arc<dyn Disk>, folders: &Folders) -> Result<(), StoreError> {
    for folder in [folders.entries(), folders.confidential(), folders.tiles(), folders.checkpoints()] {
        disk.create_dir_all(&folder).map_err(StoreError::io("create", &folder))?;
    }
    disk.sync_dir(folders.root()).map_err(StoreError::io("sync", folders.root()))?;
    let Some(parent) = folders.root().parent().filter(|parent| !parent.as_os_str().is_empty()) else { return Ok(()) };
    disk.sync_dir(parent).map_err(StoreError::io("sync", parent))
}

/// Counts the segment files. Reports the store as damaged if there is a gap in their numbering.
pub(super) fn list_segments(disk: &Arc<dyn Disk>, folders: &Folders) -> Result<u32, StoreError> {
    let names = disk.list(&folders.entries()).map_err(StoreError::io("list", &folders.entries()))?;
    let mut count = 0;
    for number in names.iter().filter_map(|name| segment_number(name)) {
        if number != count {
            return Err(StoreError::damaged(&folders.segment(count), 0, None, "an entry segment is missing"));
        }
        count += 1;
    }
    Ok(count)
}

/// Fails if the last segment is missing. This is detected from the sync mark, which records how much of the ledger is
/// durable.
pub(super) fn refuse_missing_last(folders: &Folders, mark: Mark, count: u32) -> Result<(), StoreError> {
    if mark.offset > 0 && mark.segment >= count {
        return Err(StoreError::damaged(&folders.segment(mark.segment), 0, None, "the last entry segment is missing"));
    }
    Ok(())
}

/// Returns the number of segments. If a crash left the last segment half-created, it is removed first. If there are no
/// segments, an empty one is created.
fn find_segments(disk: &Arc<dyn Disk>, folders: &Folders) -> Result<u32, StoreError> {
    let mut count = list_segments(disk, folders)?;
    let mark = read_mark(disk, folders)?;
    refuse_missing_last(folders, mark, count)?;
    if let Some(last) = count.checked_sub(1) {
        let path = folders.segment(last);
        let file = disk.open(&path, Open::Read).map_err(StoreError::io("open", &path))?;
        let length = file.len().map_err(StoreError::io("read", &path))?;
        // Frames are written only after the header is durable, so this is a crash in `create_segment`.
        let unfinished = length <= u64::from(SEGMENT_HEADER_BYTES) && mark.durable_of(last) == 0;
        if unfinished && read_header(file.as_ref(), &path, last)?.is_none() {
            disk.remove(&path).map_err(StoreError::io("remove", &path))?;
            disk.sync_dir(&folders.entries()).map_err(StoreError::io("sync", &folders.entries()))?;
            count = last;
        }
    }
    if count == 0 {
        let header = SegmentHeader { number: 0, first_leaf: 0, roots: Roots::empty(), position: None };
        create_segment(disk, folders, &header)?;
        count = 1;
    }
    Ok(count)
}

/// The values that a segment's header must have to continue the previous segment: the next leaf index and the last Raft
/// log position.
type SegmentStart = (u64, Option<LogPosition>);

/// Opens a ledger's segments in order, and tracks the state recovered so far.
struct SegmentOpener {
    disk: Arc<dyn Disk>,
    folders: Folders,
    options: Options,
    erased: Erased,
    segments: Segments,
    indexes_rebuilt: u64,
}

impl SegmentOpener {
    /// Opens a segment, reads its header and checks that it continues the previous segment.
    fn start_segment(&self, number: u32, before: SegmentStart) -> Result<(EntrySegment, SegmentHeader), StoreError> {
        let path = self.folders.segment(number);
        // Opened for writing because `sync_data` is called on it.
        let file = self.disk.open(&path, Open::ReadWrite).map_err(StoreError::io("open", &path))?;
        let header = read_header(file.as_ref(), &path, number)?;
        let header = header.ok_or_else(|| StoreError::damaged(&path, 0, None, "the segment's header is damaged"))?;
        if (header.first_leaf, header.position) != before {
            let what = format!("the segment does not continue the one before, which ends before leaf {}", before.0);
            return Err(StoreError::damaged(&path, 0, Some(before.0), what));
        }
        let index = SegmentIndex::new(number, header.first_leaf, SEGMENT_HEADER_BYTES, header.position);
        Ok((EntrySegment { file: Arc::from(file), path: path.into(), index, index_bytes: 0 }, header))
    }

    fn closed_segment(&mut self, number: u32, before: SegmentStart) -> Result<SegmentStart, StoreError> {
        let (mut segment, header) = self.start_segment(number, before)?;
        let length = segment.file.len().map_err(StoreError::io("read", &segment.path))?;
        let known = if self.options.verify_all { None } else { self.index_file(&header, length)? };
        segment.index = match known {
            Some(index) => index,
            None => self.scan_closed(&segment, &header)?,
        };
        self.check_bodies_length(&segment.index)?;
        segment.index_bytes = segment.index.file_bytes();
        let end = (segment.index.next_leaf(), segment.index.position);
        self.segments.push(segment);
        Ok(end)
    }

    /// Reads the index file, if it is intact and matches the segment.
    fn index_file(&self, header: &SegmentHeader, length: u64) -> Result<Option<SegmentIndex>, StoreError> {
        let path = self.folders.index(header.number);
        let bytes = match self.disk.read(&path, 4096 + 8 * length) {
            Ok(bytes) => bytes,
            Err(error) if matches!(error.kind(), std::io::ErrorKind::NotFound | std::io::ErrorKind::InvalidData) => {
                return Ok(None);
            }
            Err(error) => return Err(StoreError::io("read", &path)(error)),
        };
        let index = SegmentIndex::parse(&bytes);
        let fits = |index: &SegmentIndex| {
            (index.number, index.first_leaf, u64::from(index.end)) == (header.number, header.first_leaf, length)
        };
        Ok(index.filter(fits))
    }

    /// Scans a closed segment, verifying every checksum, and rewrites its index file if that differs.
    fn scan_closed(&mut self, segment: &EntrySegment, header: &SegmentHeader) -> Result<SegmentIndex, StoreError> {
        let mut bad_body = None;
        let (index, tail) = scan_segment(segment.file.as_ref(), &segment.path, header, None, |frame| {
            if self.options.verify_all {
                bad_body = self.bad_body(header.number, frame)?;
            }
            Ok(bad_body.is_none())
        })?;
        if let Some((path, offset)) = bad_body {
            let leaf = Some(index.next_leaf());
            return Err(StoreError::damaged(&path, offset, leaf, "a confidential body is not what was written"));
        }
        if let Tail::Damaged(fault) = tail {
            return Err(StoreError::Damaged(fault));
        }
        let path = self.folders.index(header.number);
        let bytes = index.to_bytes();
        if self.disk.read(&path, bytes.len() as u64).ok().as_ref() != Some(&bytes) {
            self.disk.replace(&path, &bytes).map_err(StoreError::io("write", &path))?;
            self.indexes_rebuilt += 1;
        }
        Ok(index)
    }

    /// Finds the first confidential body of a frame that is missing or corrupt. Bodies whose confidentiality class has
    /// been erased are skipped.
    fn bad_body(&self, number: u32, frame: &ScannedFrame<'_>) -> Result<Option<(std::path::PathBuf, u64)>, StoreError> {
        let kept = |place: &&BodyPlace| self.erased.get(&place.class).is_none_or(|below| number >= *below);
        let places: Vec<BodyPlace> = frame.bodies.iter().filter(kept).copied().collect();
        first_bad_body(&self.disk, &self.folders, number, frame.first_leaf, &places)
    }

    /// Fails if a file of confidential bodies is shorter than the length recorded in the segment's index. Erased
    /// confidentiality classes are skipped.
    fn check_bodies_length(&self, index: &SegmentIndex) -> Result<(), StoreError> {
        for (class, bodies) in &index.bodies {
            if self.erased.get(class).is_some_and(|below| index.number < *below) {
                continue;
            }
            let path = self.folders.bodies(*class, index.number);
            let length = match self.disk.open(&path, Open::Read) {
                Ok(file) => file.len().map_err(StoreError::io("read", &path))?,
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => 0,
                Err(error) => return Err(StoreError::io("open", &path)(error)),
            };
            if length < u64::from(bodies.end) {
                let leaf = Some(index.first_leaf);
                return Err(StoreError::damaged(
                    &path,
                    length,
                    leaf,
                    "confidential bodies of this segment are missing",
                ));
            }
        }
        Ok(())
    }

    fn last_segment(self, number: u32, before: SegmentStart) -> Result<(Store, Recovery), StoreError> {
        let (mut segment, header) = self.start_segment(number, before)?;
        let sha256 = TileFiles::open::<Sha256Tree>(&self.disk, &self.folders.tiles(), Open::ReadWrite)?;
        let blake3 = TileFiles::open::<Blake3Tree>(&self.disk, &self.folders.tiles(), Open::ReadWrite)?;
        let durable = read_mark(&self.disk, &self.folders)?.durable_of(number);
        let mut growth =
            TreeRebuilder::start(&self.folders, &self.segments, self.options.verify_all, &header, &sha256, &blake3)?;
        let (index, tail) = scan_segment(segment.file.as_ref(), &segment.path, &header, Some(durable), |frame| {
            // A frame whose bodies did not reach the disk is truncated like a torn one.
            if self.bad_body(number, frame)?.is_some() {
                return Ok(false);
            }
            growth.take(frame.entries.iter().map(|(_, entry)| *entry))?;
            Ok(true)
        })?;
        let cut_bytes = match tail {
            Tail::Whole => 0,
            Tail::Torn(bytes) => bytes,
            Tail::Damaged(fault) => return Err(StoreError::Damaged(fault)),
        };
        if index.end < durable {
            let what = format!("the segment was durable up to byte {durable}, but its frames end here");
            return Err(StoreError::damaged(&segment.path, u64::from(index.end), Some(index.next_leaf()), what));
        }
        let checkpoints = self.scan_checkpoints(&index)?;
        let cut_checkpoint_bytes = checkpoints.torn;
        // Nothing has been truncated before this point. After a crash below, the next open reaches the same result.
        let file = segment.file.as_ref();
        file.set_len(u64::from(index.end)).map_err(StoreError::io("cut", &segment.path))?;
        // This also makes durable anything that a killed process wrote but did not sync, or failed to sync.
        file.write_again(durable.into(), index.end.into()).map_err(StoreError::io("write again", &segment.path))?;
        file.sync_data().map_err(StoreError::io("sync", &segment.path))?;
        self.cut_bodies(&index)?;
        super::repair::sweep(&self.disk, &self.folders)?;
        let TreeRebuilder { frontier, sha256: edge, blake3: other_edge, rebuilt, .. } = growth;
        for files in [&sha256, &blake3] {
            files.cut(frontier.size())?;
            files.sync(true)?;
        }
        let archive = Archive::open(&self.disk, &self.folders, checkpoints)?;
        let head = frontier.head();
        let edges = Edges { head, position: index.position, sha256: edge, blake3: other_edge };
        let recovery = Recovery {
            position: index.position,
            head,
            cut_bytes,
            cut_checkpoint_bytes,
            tiles_rebuilt: rebuilt,
            indexes_rebuilt: self.indexes_rebuilt,
        };
        let ends = index.bodies.iter().map(|(class, bodies)| (*class, bodies.end)).collect();
        let bodies = BodyWriter::new(Arc::clone(&self.disk), self.folders.clone(), number, index.first_leaf, ends);
        let mark = MarkWriter::open(&self.disk, &self.folders, Mark { segment: number, offset: index.end })?;
        let writer = StoreWriter {
            mark,
            segment_bytes: self.options.segment_bytes,
            segment: number,
            file: Arc::clone(&segment.file),
            end: index.end,
            synced: index.end,
            bodies,
            frontier,
        };
        segment.index = index;
        self.segments.push(segment);
        let store = Store {
            disk: self.disk,
            folders: self.folders,
            segments: self.segments,
            sha256,
            blake3,
            archive,
            edges: RwLock::new(Arc::new(edges)),
            erased: RwLock::new(self.erased),
            syncing: Mutex::default(),
            writer: Mutex::new(writer),
            failed: OnceLock::new(),
            damage: OnceLock::new(),
        };
        Ok((store, recovery))
    }

    /// Scans the checkpoint archive, and fails if a checkpoint covers entries that are missing. Entries are synced
    /// before their checkpoint is archived, so a crash cannot explain their loss.
    fn scan_checkpoints(&self, index: &SegmentIndex) -> Result<ArchiveScan, StoreError> {
        let path = self.folders.archive();
        let file = match self.disk.open(&path, Open::Read) {
            Ok(file) => file,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(ArchiveScan::default()),
            Err(error) => return Err(StoreError::io("open", &path)(error)),
        };
        let scan = scan_archive(file.as_ref(), &path)?;
        let size = scan.records.iter().map(|record| record.size).max().unwrap_or(0);
        if size > index.next_leaf() {
            let what = format!("a checkpoint of size {size} is archived, but the entries end here");
            let path = self.folders.segment(index.number);
            return Err(StoreError::damaged(&path, u64::from(index.end), Some(index.next_leaf()), what));
        }
        Ok(scan)
    }

    /// Truncates or deletes the files that store confidential bodies, leaving only the bodies that a frame refers to.
    fn cut_bodies(&self, index: &SegmentIndex) -> Result<(), StoreError> {
        for class in 1..=CLASS_MAX {
            let erased = self.erased.get(&class).copied().unwrap_or(0);
            let end = index.bodies.get(&class).map(|bodies| u64::from(bodies.end));
            let unused =
                |number: u32| number < erased || number > index.number || number == index.number && end.is_none();
            remove_bodies(&self.disk, &self.folders, class, unused)?;
            let Some(end) = end.filter(|_| index.number >= erased) else { continue };
            debug_assert!(
                class_segments(&self.disk, &self.folders, class).is_ok_and(|all| all.contains(&index.number))
            );
            let path = self.folders.bodies(class, index.number);
            let file = self.disk.open(&path, Open::ReadWrite).map_err(StoreError::io("open", &path))?;
            file.set_len(end).map_err(StoreError::io("cut", &path))?;
            file.write_again(0, end).map_err(StoreError::io("write again", &path))?;
            file.sync_data().map_err(StoreError::io("sync", &path))?;
        }
        Ok(())
    }
}

/// Rebuilds both Merkle trees from the entries on disk.
pub(super) struct TreeRebuilder<'a> {
    pub(super) frontier: TwinFrontier,
    pub(super) sha256: TileBuilder<Sha256Tree>,
    pub(super) blake3: TileBuilder<Blake3Tree>,
    sha256_files: &'a TileFiles,
    blake3_files: &'a TileFiles,
    /// The ledger's size at the start of the last segment. All tiles up to this size are durable.
    durable: TreeSize,
    pub(super) rebuilt: u64,
}

impl<'a> TreeRebuilder<'a> {
    /// Restores both Merkle trees to their state at the start of the last segment. The trees are normally loaded from
    /// their tiles. If tiles are missing or `verify_all` is set, all earlier entries are rehashed instead.
    pub(super) fn start(
        folders: &Folders,
        segments: &Segments,
        verify_all: bool,
        header: &SegmentHeader,
        sha256_files: &'a TileFiles,
        blake3_files: &'a TileFiles,
    ) -> Result<Self, StoreError> {
        let durable = TreeSize::new(header.first_leaf)?;
        let (frontier, sha256, blake3) = Default::default();
        let mut growth = Self { frontier, sha256, blake3, sha256_files, blake3_files, durable, rebuilt: 0 };
        let complete = |files: &TileFiles| (0..7).all(|level| files.count(level) >= full_tiles(level, durable));
        if verify_all || !complete(sha256_files) || !complete(blake3_files) {
            segments.read(0, header.first_leaf, |place| {
                growth.take([place.entry()])?;
                Ok(true)
            })?;
        } else {
            growth.sha256 = restore(segments, sha256_files, durable)?;
            growth.blake3 = restore(segments, blake3_files, durable)?;
            let sha256 = frontier_of(&growth.sha256, sha256_files)?;
            let blake3 = frontier_of(&growth.blake3, blake3_files)?;
            growth.frontier = TwinFrontier::from_parts(sha256, blake3)
                .map_err(|error| sha256_files.damaged(0, 0, error.to_string()))?;
        }
        if growth.frontier.roots() != header.roots {
            let what = "entries or tiles before this segment do not hash to the roots in its header";
            let path = folders.segment(header.number);
            return Err(StoreError::damaged(&path, 24, Some(header.first_leaf), what));
        }
        Ok(growth)
    }

    pub(super) fn take<'e>(&mut self, entries: impl IntoIterator<Item = &'e [u8]>) -> Result<(), StoreError> {
        for entry in entries {
            let leaf = LeafHashes::from_entry(entry);
            self.frontier.push(leaf)?;
            let sha256 = self.sha256.push(leaf.sha256)?;
            let blake3 = self.blake3.push(leaf.blake3)?;
            self.rebuild_tiles(self.sha256_files, &sha256)?;
            self.rebuild_tiles(self.blake3_files, &blake3)?;
        }
        Ok(())
    }

    /// Compares computed tiles with those on disk. Writes any that are missing or incomplete, and fails if a durable
    /// tile differs.
    fn rebuild_tiles(&mut self, files: &TileFiles, tiles: &[CompleteTile]) -> Result<(), StoreError> {
        for tile in tiles {
            let (TileKind::Hashes(level), index) = (tile.path.kind(), tile.path.index()) else { continue };
            match files.read_raw(level, index)? {
                Some((bytes, true)) if bytes == tile.bytes => continue,
                Some(_) if index < full_tiles(level, self.durable) => {
                    let what = format!("tile {index} of level {level} is not what the entries hash to");
                    return Err(files.damaged(level, index, what));
                }
                _ => files.write(level, index, &tile.bytes)?,
            }
            self.rebuilt += 1;
        }
        Ok(())
    }
}

/// Restores a tree's right edge as of the start of the last segment. Leaf hashes are computed from the entries, and
/// each higher level from the full tiles below it.
fn restore<H: TreeHash>(segments: &Segments, files: &TileFiles, size: TreeSize) -> Result<TileBuilder<H>, StoreError> {
    let edge_tile = |path: &TilePath| -> Result<Vec<u8>, StoreError> {
        let TileKind::Hashes(level) = path.kind() else { return Ok(Vec::new()) };
        let first = path.index() * 256;
        let count = path.width().count() as u64;
        let mut bytes = Vec::new();
        let Some(below) = level.checked_sub(1) else {
            segments.read(first, first + count, |place| {
                bytes.extend_from_slice(H::leaf(place.entry()).as_bytes());
                Ok(true)
            })?;
            return Ok(bytes);
        };
        for index in first..first + count {
            let full = files.read(below, index)?;
            let hashes: Vec<_> = full.as_chunks::<32>().0.iter().copied().map(Hash::new).collect();
            bytes.extend_from_slice(tile_root::<H>(&hashes).as_bytes());
        }
        Ok(bytes)
    };
    TileBuilder::restore(size, edge_tile).map_err(|error| flatten(files, error))
}
