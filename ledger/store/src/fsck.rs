//! Verification of a whole ledger. It only reads, and its findings do not depend on what recovery would do.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tamga_platform::disk::{Disk, DiskFile, Open};

use tamga_proof::tree::{
    Blake3Tree, CompleteTile, Hash, LeafHashes, LeafIndex, Sha256Tree, TILE_WIDTH, TileBuilder, TileKind, TreeHash,
    TreeHead, TwinFrontier,
};

use super::archive::scan_archive;
use super::confidential::{Erased, first_bad_body, read_erased_class};
use super::error::StoreError;
use super::frame::{BodyPlace, EntryFrame, FRAME_HEADER_BYTES, FrameHeader};
use super::layout::{BODIES_HEADER_BYTES, Folders, SEGMENT_HEADER_BYTES, SegmentHeader, bodies_header};
use super::mark::{Mark, readable_mark};
use super::recovery::{list_segments, refuse_missing_last};
use super::repair::refuse_unfinished;
use super::scan::{ScannedFrame, Tail, is_vouched_for, next_frame, read_header, scan_from};
use super::segments::SegmentIndex;
use super::tiles::{TileFiles, full_tiles};
use super::types::{CLASS_MAX, FAULTS_MAX, Fault, FsckReport, LogPosition};

/// Verifies all of a ledger's files without writing anything. This checks every frame and body, the index files and the
/// checkpoint archive. It also recomputes both trees from the entries and compares them with the tiles and segment
/// headers.
///
/// After a fault in the entries the trees cannot be recomputed any further, but later frames, bodies and tile checksums
/// are still checked.
///
/// # Errors
/// [`StoreError::Io`] if a file or folder cannot be opened. Corrupt or unreadable data is listed in the report instead.
pub fn fsck(disk: &Arc<dyn Disk>, folder: &Path) -> Result<FsckReport, StoreError> {
    let folders = Folders::new(folder);
    let mut check = Fsck {
        disk: Arc::clone(disk),
        end: (folders.segment(0), 0),
        sha256_files: TileFiles::open::<Sha256Tree>(disk, &folders.tiles(), Open::Read)?,
        blake3_files: TileFiles::open::<Blake3Tree>(disk, &folders.tiles(), Open::Read)?,
        erased: Erased::new(),
        mark: Mark::default(),
        folders,
        frontier: TwinFrontier::new(),
        sha256: TileBuilder::new(),
        blake3: TileBuilder::new(),
        unbroken: true,
        next_leaf: 0,
        in_last: false,
        position: None,
        torn_bytes: 0,
        faults: Vec::new(),
        faults_total: 0,
    };
    check.run()?;
    Ok(check.report())
}

struct Fsck {
    disk: Arc<dyn Disk>,
    folders: Folders,
    sha256_files: TileFiles,
    blake3_files: TileFiles,
    erased: Erased,
    mark: Mark,
    frontier: TwinFrontier,
    sha256: TileBuilder<Sha256Tree>,
    blake3: TileBuilder<Blake3Tree>,
    /// Whether the entries have been intact so far, so that the Merkle trees can still be recomputed.
    unbroken: bool,
    next_leaf: u64,
    /// The file and byte offset at which the ledger's entries end.
    end: (PathBuf, u64),
    /// Whether the segment being checked is the last one. If so, the Merkle tiles filled by its entries may not have
    /// been synced to disk yet.
    in_last: bool,
    position: Option<LogPosition>,
    torn_bytes: u64,
    faults: Vec<Fault>,
    faults_total: u64,
}

impl Fsck {
    fn report(self) -> FsckReport {
        let head = TreeHead { size: self.frontier.size(), roots: self.frontier.roots() };
        let Self { position, torn_bytes, faults, faults_total, .. } = self;
        FsckReport { head, position, torn_bytes, faults, faults_total }
    }

    fn run(&mut self) -> Result<(), StoreError> {
        let disk = Arc::clone(&self.disk);
        let finished = refuse_unfinished(&disk, &self.folders);
        self.record_if_damaged(finished)?;
        for class in 1..=CLASS_MAX {
            let read = read_erased_class(&disk, &self.folders, class);
            // If the erasure mark is damaged, we cannot know which bodies should exist, so require none.
            let below = self.record_if_damaged(read)?.unwrap_or(Some(u32::MAX));
            self.erased.extend(below.map(|below| (class, below)));
        }
        let listed = list_segments(&disk, &self.folders);
        let count = self.record_if_damaged(listed)?.unwrap_or(0);
        let (mark, unreadable) = readable_mark(&disk, &self.folders)?;
        self.record_if_damaged(unreadable.map_or(Ok(()), Err))?;
        self.mark = mark;
        let present = refuse_missing_last(&self.folders, mark, count);
        self.record_if_damaged(present)?;
        for number in 0..count {
            let checked = self.segment(number, number + 1 == count);
            if self.record_if_damaged(checked)?.is_none() {
                self.unbroken = false;
            }
        }
        let checked = self.tile_checksums();
        self.record_if_damaged(checked)?;
        let checked = self.archive();
        self.record_if_damaged(checked).map(drop)
    }

    fn fault(&mut self, fault: Fault) {
        self.faults_total += 1;
        if self.faults.len() < FAULTS_MAX {
            self.faults.push(fault);
        }
    }

    /// Records corrupt or unreadable data as a fault in the report. Any other error aborts the check.
    fn record_if_damaged<T>(&mut self, result: Result<T, StoreError>) -> Result<Option<T>, StoreError> {
        match result {
            Ok(value) => Ok(Some(value)),
            Err(error) => {
                self.fault(error.damage().ok_or(error)?);
                Ok(None)
            }
        }
    }

    fn record_damage(&mut self, path: &Path, offset: u64, leaf: Option<u64>, what: &str) {
        if let StoreError::Damaged(fault) = StoreError::damaged(path, offset, leaf, what) {
            self.fault(fault);
        }
    }

    fn segment(&mut self, number: u32, last: bool) -> Result<(), StoreError> {
        let path = self.folders.segment(number);
        let file = self.disk.open(&path, Open::Read).map_err(StoreError::io("open", &path))?;
        let length = file.len().map_err(StoreError::io("read", &path))?;
        let durable = last.then(|| self.mark.durable_of(number));
        self.end = (path.clone(), 0);
        let Some(header) = read_header(file.as_ref(), &path, number)? else {
            // The process crashed while creating the last segment, so nothing in it was ever durable.
            if durable == Some(0) && length <= u64::from(SEGMENT_HEADER_BYTES) {
                self.torn_bytes += length;
            } else {
                self.record_damage(&path, 0, None, "the segment's header is damaged");
                self.unbroken = false;
            }
            return Ok(());
        };
        self.header(&path, &header);
        self.in_last = last;
        let mut index = SegmentIndex::new(number, header.first_leaf, SEGMENT_HEADER_BYTES, header.position);
        let was_durable = |offset: u32| match durable {
            Some(durable) if durable <= offset => is_vouched_for(file.as_ref(), &path, number, offset),
            _ => Ok(true),
        };
        let mut whole = true;
        loop {
            let scanned =
                scan_from(file.as_ref(), &path, index, durable, |frame| self.frame(number, frame, &was_durable));
            let (read, tail) = match scanned {
                Ok(scanned) => scanned,
                Err(error) => {
                    self.record_if_damaged::<()>(Err(error))?;
                    self.unbroken = false;
                    return Ok(());
                }
            };
            (self.next_leaf, self.position) = (read.next_leaf(), read.position.or(self.position));
            self.end.1 = u64::from(read.end);
            match tail {
                Tail::Whole => {}
                Tail::Torn(bytes) => self.torn_bytes += bytes,
                Tail::Damaged(fault) => {
                    let fault = self.pinpoint(file.as_ref(), fault);
                    self.fault(fault);
                    (self.unbroken, whole) = (false, false);
                    if let Some(resumed) = next_frame(file.as_ref(), &path, number, read.end)? {
                        index = resumed;
                        continue;
                    }
                }
            }
            if read.end < durable.unwrap_or(0) {
                self.record_damage(
                    &path,
                    u64::from(read.end),
                    Some(self.next_leaf),
                    "the segment was durable beyond this byte",
                );
            }
            // The entries are intact even if one of the following files is unreadable.
            let checked = self.body_headers(&read, header.first_leaf);
            self.record_if_damaged(checked)?;
            if whole && !last {
                let checked = self.index_file(&read);
                self.record_if_damaged(checked)?;
            }
            return Ok(());
        }
    }

    /// Narrows a fault down to one entry of the damaged frame. This is only possible if the frame's header is intact
    /// and its leaf hashes are in a full tile.
    fn pinpoint(&self, file: &dyn DiskFile, fault: Fault) -> Fault {
        let mut bytes = vec![0; FRAME_HEADER_BYTES];
        if file.read_exact_at(&mut bytes, fault.offset).is_err() {
            return fault;
        }
        let Some(header) = FrameHeader::parse(&bytes) else { return fault };
        bytes.resize(header.total_bytes(), 0);
        if file.read_exact_at(&mut bytes, fault.offset).is_err() {
            return fault;
        }
        let Some(frame) = EntryFrame::unchecked(header, &bytes) else { return fault };
        for (leaf, (offset, entry)) in (header.first_leaf..).zip(frame.walk()) {
            let Ok(Some((tile, true))) = self.sha256_files.read_raw(0, leaf / TILE_WIDTH) else { continue };
            let stored = tile.as_chunks::<32>().0.get((leaf % TILE_WIDTH) as usize).copied().map(Hash::new);
            if stored != Some(Sha256Tree::leaf(entry)) {
                let offset = u64::from(offset);
                let leaf = LeafIndex::new(leaf).ok();
                return Fault { offset, leaf, what: "the entry does not hash to its leaf hash".to_owned(), ..fault };
            }
        }
        fault
    }

    /// Checks that a segment's header matches the size, Raft log position and roots computed from the earlier segments.
    fn header(&mut self, path: &Path, header: &SegmentHeader) {
        if !self.unbroken {
            return;
        }
        if (header.first_leaf, header.position) != (self.next_leaf, self.position) {
            self.record_damage(path, 16, Some(self.next_leaf), "the segment does not continue the one before");
            self.unbroken = false;
        } else if header.roots != self.frontier.roots() {
            self.record_damage(
                path,
                24,
                Some(self.next_leaf),
                "the entries before do not hash to the roots in the header",
            );
        }
    }

    /// Checks a frame's confidential bodies and adds its entries to the Merkle trees. Returns `false` if the frame was
    /// never synced and its bodies did not reach the disk. Recovery truncates such a frame.
    fn frame(
        &mut self,
        number: u32,
        frame: &ScannedFrame<'_>,
        was_durable: &dyn Fn(u32) -> Result<bool, StoreError>,
    ) -> Result<bool, StoreError> {
        let kept = |place: &&BodyPlace| self.erased.get(&place.class).is_none_or(|below| number >= *below);
        let places: Vec<BodyPlace> = frame.bodies.iter().filter(kept).copied().collect();
        // A bad body does not affect the entries themselves.
        match first_bad_body(&self.disk, &self.folders, number, frame.first_leaf, &places) {
            Ok(None) => {}
            Ok(Some((path, offset))) => {
                let start = frame.entries.first().map_or(0, |(at, _)| at.saturating_sub(FRAME_HEADER_BYTES as u32));
                if !was_durable(start)? {
                    return Ok(false);
                }
                let what = "a confidential body of this frame is not what was written";
                self.record_damage(&path, offset, Some(frame.first_leaf), what);
            }
            Err(error) => {
                self.record_if_damaged::<()>(Err(error))?;
            }
        }
        let hashable = if self.unbroken { frame.entries } else { &[] };
        for (_, entry) in hashable {
            let leaf = LeafHashes::from_entry(entry);
            self.frontier.push(leaf)?;
            let sha256 = self.sha256.push(leaf.sha256)?;
            let blake3 = self.blake3.push(leaf.blake3)?;
            let faults = [self.compare(&self.sha256_files, &sha256)?, self.compare(&self.blake3_files, &blake3)?];
            faults.into_iter().flatten().for_each(|fault| self.fault(fault));
        }
        Ok(true)
    }

    /// Checks the header of each confidential body file that the scanned frames refer to. `first_leaf` is the segment's
    /// first leaf. `index` may start at a later leaf if the scan resumed after a damaged frame.
    fn body_headers(&mut self, index: &SegmentIndex, first_leaf: u64) -> Result<(), StoreError> {
        let kept = |class: &&u8| self.erased.get(*class).is_none_or(|below| index.number >= *below);
        for class in index.bodies.keys().filter(kept).copied().collect::<Vec<_>>() {
            let path = self.folders.bodies(class, index.number);
            let mut found = [0; BODIES_HEADER_BYTES as usize];
            // A missing file has already been reported for its bodies.
            let Ok(file) = self.disk.open(&path, Open::Read) else { continue };
            let read = file.read_at(&mut found, 0).map_err(StoreError::io("read", &path))?;
            if read < found.len() || found[..] != bodies_header(class, index.number, first_leaf)[..] {
                self.record_damage(&path, 0, Some(first_leaf), "the header of this file is not what was written");
            }
        }
        Ok(())
    }

    fn index_file(&mut self, index: &SegmentIndex) -> Result<(), StoreError> {
        let path = self.folders.index(index.number);
        let bytes = index.to_bytes();
        let what = match self.disk.read(&path, bytes.len() as u64) {
            Ok(read) if read == bytes => return Ok(()),
            Err(error) if !matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::InvalidData) => {
                return Err(StoreError::io("read", &path)(error));
            }
            _ => "the index file is missing or not what the frames say; it is rebuilt when removed",
        };
        self.record_damage(&path, 0, Some(index.first_leaf), what);
        Ok(())
    }

    /// Verifies the checksums of the Merkle tiles beyond the first damaged entry. Those tiles cannot be recomputed, so
    /// no other check is possible.
    fn tile_checksums(&mut self) -> Result<(), StoreError> {
        let size = self.frontier.size();
        let mut faults = Vec::new();
        for files in [&self.sha256_files, &self.blake3_files] {
            for level in 0..7 {
                for index in full_tiles(level, size)..files.count(level) {
                    if !self.unbroken && matches!(files.read_raw(level, index)?, Some((_, false)) | None) {
                        faults.push(files.damaged(level, index, format!("tile {index} of level {level} is damaged")));
                    }
                }
            }
        }
        faults.into_iter().try_for_each(|fault| self.record_if_damaged::<()>(Err(fault)).map(drop))
    }

    fn archive(&mut self) -> Result<(), StoreError> {
        let path = self.folders.archive();
        let file = match self.disk.open(&path, Open::Read) {
            Ok(file) => file,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            Err(error) => return Err(StoreError::io("open", &path)(error)),
        };
        let scanned = scan_archive(file.as_ref(), &path);
        let Some(scan) = self.record_if_damaged(scanned)? else { return Ok(()) };
        self.torn_bytes += scan.torn;
        let largest = scan.records.iter().map(|record| record.size).max().unwrap_or(0);
        if largest > self.next_leaf {
            // The checkpoint is intact, so report the fault where the entries end.
            let what = format!("a checkpoint of size {largest} is archived, but the entries end here");
            let (path, offset) = self.end.clone();
            self.record_damage(&path, offset, Some(self.next_leaf), &what);
        }
        Ok(())
    }

    /// Compares the recomputed Merkle tiles with those on disk. A missing tile in the last segment is not a fault,
    /// because it is recomputed when the store is next opened.
    fn compare(&self, files: &TileFiles, tiles: &[CompleteTile]) -> Result<Vec<Fault>, StoreError> {
        let mut faults = Vec::new();
        for tile in tiles {
            let (TileKind::Hashes(level), index) = (tile.path.kind(), tile.path.index()) else { continue };
            let what = match files.read_raw(level, index) {
                Ok(Some((bytes, true))) if bytes == tile.bytes => continue,
                Ok(Some((bytes, _))) if bytes == tile.bytes => "the checksum of this tile is damaged",
                Ok(Some(_)) => "the tile is not what the entries hash to",
                Ok(None) if self.in_last => continue,
                Ok(None) => "the tile is missing; it is computed again when the ledger is opened",
                Err(error) => {
                    faults.push(error.damage().ok_or(error)?);
                    continue;
                }
            };
            if let StoreError::Damaged(fault) = files.damaged(level, index, what.to_owned()) {
                faults.push(fault);
            }
        }
        Ok(faults)
    }
}
