//! Recomputes and checks the data derived from the entries: both trees' tiles and the indexes of closed segments.

use std::path::{Path, PathBuf};

use tamga_platform::disk::Open;

use tamga_proof::tree::{
    Blake3Tree, CompleteTile, LeafHashes, Sha256Tree, TILE_BYTES, TileBuilder, TileKind, TreeHead, TwinFrontier,
};

use super::super::error::StoreError;
use super::super::layout::{Folders, SEGMENT_HEADER_BYTES, SegmentHeader};
use super::super::mark::read_mark;
use super::super::recovery::list_segments;
use super::super::scan::{ScannedFrame, Tail, read_header, scan_segment};
use super::super::segments::SegmentIndex;
use super::super::tiles::TileFiles;
use super::segment::SEGMENT_FILE_BYTES_MAX;
use super::swap::{Swap, create_parents, quarantine_path};
use super::{Job, RepairError, RepairStep};

/// The number of leaves between progress reports.
const LEAVES_PER_STEP: u64 = 10_000;

/// The outcome of recomputing the Merkle tiles and segment indexes from the entries.
pub(super) struct TreeRepairs {
    /// Whether the recomputed roots match all published checkpoints. Checkpoints beyond the end of the ledger are
    /// ignored.
    pub(super) roots_agree: bool,
    pub(super) tiles: u64,
    pub(super) files: Vec<(PathBuf, String)>,
}

/// Recomputes both trees over all entries, and rewrites any tiles and indexes that differ.
pub(super) fn rebuild(job: &Job<'_>, folders: &Folders, published: &[TreeHead]) -> Result<TreeRepairs, RepairError> {
    let mut trees = Trees {
        job,
        folders,
        published,
        sha256_files: TileFiles::open::<Sha256Tree>(job.disk, &folders.tiles(), Open::ReadWrite)?,
        blake3_files: TileFiles::open::<Blake3Tree>(job.disk, &folders.tiles(), Open::ReadWrite)?,
        frontier: TwinFrontier::new(),
        sha256: TileBuilder::new(),
        blake3: TileBuilder::new(),
        done: TreeRepairs { roots_agree: true, tiles: 0, files: Vec::new() },
        differ: false,
    };
    trees.run()?;
    Ok(trees.done)
}

struct Trees<'w, 'a> {
    job: &'w Job<'a>,
    folders: &'w Folders,
    published: &'w [TreeHead],
    sha256_files: TileFiles,
    blake3_files: TileFiles,
    frontier: TwinFrontier,
    sha256: TileBuilder<Sha256Tree>,
    blake3: TileBuilder<Blake3Tree>,
    done: TreeRepairs,
    differ: bool,
}

impl Trees<'_, '_> {
    fn run(&mut self) -> Result<(), RepairError> {
        let job = self.job;
        let folders = self.folders;
        let count = list_segments(job.disk, folders)?;
        let mut swap = Swap::new(job.disk, folders, job.quarantine);
        for number in 0..count {
            let last = number + 1 == count;
            let Some(index) = self.segment(number, last, &mut swap)? else { break };
            if !last {
                self.index(&index, &mut swap)?;
            }
        }
        for files in [&self.sha256_files, &self.blake3_files] {
            files.cut(self.frontier.size())?;
            files.sync(true)?;
        }
        swap.commit()?;
        self.done.roots_agree = !self.differ;
        Ok(())
    }

    /// Rehashes one segment and returns its index. Returns `None` for a half-created last segment, which recovery
    /// removes.
    fn segment(&mut self, number: u32, last: bool, swap: &mut Swap<'_>) -> Result<Option<SegmentIndex>, RepairError> {
        let path = self.folders.segment(number);
        let file = self.job.disk.open(&path, Open::Read).map_err(StoreError::io("open", &path))?;
        let Some(header) = read_header(file.as_ref(), &path, number)? else {
            if last {
                return Ok(None);
            }
            return Err(StoreError::damaged(&path, 0, None, "the segment's header is damaged").into());
        };
        if header.first_leaf == self.frontier.size().get() && header.roots != self.frontier.roots() {
            self.header(&path, SegmentHeader { roots: self.frontier.roots(), ..header }, swap)?;
        }
        let durable = if last { Some(read_mark(self.job.disk, self.folders)?.durable_of(number)) } else { None };
        let scanned = scan_segment(file.as_ref(), &path, &header, durable, |frame| self.frame(frame));
        match scanned? {
            (_, Tail::Damaged(fault)) => Err(StoreError::Damaged(fault).into()),
            (index, Tail::Whole | Tail::Torn(_)) => Ok(Some(index)),
        }
    }

    /// Rewrites a segment's header with the roots that were recomputed from the entries.
    fn header(&mut self, path: &Path, header: SegmentHeader, swap: &mut Swap<'_>) -> Result<(), RepairError> {
        let mut bytes = self.job.disk.read(path, SEGMENT_FILE_BYTES_MAX).map_err(StoreError::io("read", path))?;
        if let Some(start) = bytes.get_mut(..SEGMENT_HEADER_BYTES as usize) {
            start.copy_from_slice(&header.to_bytes());
        }
        swap.stage(path, &bytes)?;
        self.done.files.push((path.to_owned(), "the roots in its header computed again".to_owned()));
        Ok(())
    }

    fn frame(&mut self, frame: &ScannedFrame<'_>) -> Result<bool, StoreError> {
        for (_, entry) in frame.entries {
            let leaf = LeafHashes::from_entry(entry);
            self.frontier.push(leaf)?;
            let sha256 = self.sha256.push(leaf.sha256)?;
            let blake3 = self.blake3.push(leaf.blake3)?;
            self.done.tiles += rewrite_tiles(self.job, self.folders, &self.sha256_files, &sha256)?;
            self.done.tiles += rewrite_tiles(self.job, self.folders, &self.blake3_files, &blake3)?;
            let size = self.frontier.size();
            if self.published.iter().any(|head| head.size == size && *head != self.frontier.head()) {
                self.differ = true;
            }
            if size.get().is_multiple_of(LEAVES_PER_STEP) {
                (self.job.progress)(RepairStep::Trees(size.get()));
            }
        }
        Ok(true)
    }

    fn index(&mut self, index: &SegmentIndex, swap: &mut Swap<'_>) -> Result<(), RepairError> {
        let path = self.folders.index(index.number);
        let bytes = index.to_bytes();
        if self.job.disk.read(&path, bytes.len() as u64).is_ok_and(|read| read == bytes) {
            return Ok(());
        }
        swap.stage(&path, &bytes)?;
        self.done.files.push((path, "computed again from its segment".to_owned()));
        Ok(())
    }
}

/// Rewrites the Merkle tiles that are missing on disk or differ from `tiles`. Returns the number of tiles written.
fn rewrite_tiles(
    job: &Job<'_>,
    folders: &Folders,
    files: &TileFiles,
    tiles: &[CompleteTile],
) -> Result<u64, StoreError> {
    let mut written = 0;
    for tile in tiles {
        let (TileKind::Hashes(level), index) = (tile.path.kind(), tile.path.index()) else { continue };
        let old = match files.read_raw(level, index) {
            // Overwriting the whole tile makes its disk blocks readable again.
            Err(error) if error.damage().is_some() => None,
            read => read?,
        };
        if old.as_ref().is_some_and(|(bytes, good)| *good && *bytes == tile.bytes) {
            continue;
        }
        if let Some((bytes, _)) = old
            && let Some(mut aside) = quarantine_path(folders, job.quarantine, &files.path(level))
        {
            debug_assert_eq!(bytes.len(), TILE_BYTES);
            aside.set_extension(format!("tile-{index}"));
            create_parents(job.disk, job.quarantine, &aside)?;
            job.disk.replace(&aside, &bytes).map_err(StoreError::io("write", &aside))?;
        }
        // If a crash tears this write, the checksum reveals it and the next repair rewrites the tile.
        files.write(level, index, &tile.bytes)?;
        written += 1;
    }
    Ok(written)
}
