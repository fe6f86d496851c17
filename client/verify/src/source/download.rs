//! Downloads a copy of a ledger: a checkpoint and everything it covers, including partial tiles.
//!
//! Several files are fetched concurrently. Each is synced, and the checkpoint is written last, so a copy that has a
//! checkpoint is complete. An interrupted download resumes where it stopped (`intact`). The files are not audited here.
//! A mirror ([`crate::mirror`]) downloads new files into a separate folder and audits them before publishing them.

use super::concurrent::run_concurrently;
use super::files::bundle_count;
use super::intact::{bodies_match, entries_match, intact_checkpoints, merge_signatures};
use super::narrow::remove_partial_tiles;
use super::{Archive, FetchOutcome, LedgerFiles, ListedFiles, Resource, Source, SourceError, Tree, archive};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use tamga_ledger::note::{CheckpointVerifyError, VerifiedCheckpoint};
use tamga_ledger::tree::{TILE_WIDTH, TileKind, TilePath, TileWidth, TreeSize};
use tamga_ledger::trust::Trust;
use tamga_platform::disk::{Disk, Open};
use tamga_platform::stored::{StoredError, StoredFile};

/// The reason a download failed.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("download")]
pub enum DownloadError {
    /// The source could not be read.
    #[error(transparent)]
    Source(#[from] SourceError),
    /// The source's checkpoint does not verify: nothing was copied.
    #[error("the checkpoint failed verification, so nothing was copied: {0}")]
    Checkpoint(#[from] CheckpointVerifyError),
    /// The folder cannot be written.
    #[error("{path}: {error}")]
    Disk {
        /// The file involved.
        path: PathBuf,
        /// The underlying I/O error.
        error: io::Error,
    },
    /// The folder holds a copy with more entries.
    #[error("the folder holds a copy with {here} entries, but the source's checkpoint has {there}; use another folder")]
    Smaller {
        /// The number of entries in the existing copy.
        here: TreeSize,
        /// The number of entries that the source has.
        there: TreeSize,
    },
}

/// A summary of a completed download.
#[derive(Debug, Clone)]
pub struct DownloadSummary {
    /// The verified checkpoint of the downloaded copy of the ledger.
    pub checkpoint: VerifiedCheckpoint,
    /// The number of files written.
    pub files: u64,
    /// The number of files that did not need downloading because they were already present.
    pub kept: u64,
    /// The number of bytes written.
    pub bytes: u64,
    /// Whether the downloaded ledger includes confidential bodies, which are only available after the Voting seal.
    pub confidential: bool,
    /// The number of archived checkpoints in the copy, or `None` if the source has no archive.
    pub archived: Option<u64>,
}

/// Copies a ledger into `folder`. `progress` receives the number of files done and their total.
///
/// # Errors
/// Returns [`DownloadError`] if the source cannot be read, its checkpoint does not verify, the folder cannot be
/// written, or the folder already holds a larger copy.
pub fn download(
    source: &dyn Source,
    trust: &Trust,
    disk: &dyn Disk,
    folder: &Path,
    progress: impl FnMut(u64, u64),
) -> Result<DownloadSummary, DownloadError> {
    download_with_base(source, trust, disk, folder, None, progress)
}

/// Like [`download`], but skips immutable files that are already in the verified copy `base`, or that an interrupted
/// download left in `folder`. The new archive index also lists the checkpoints in `base`.
pub(crate) fn download_with_base(
    source: &dyn Source,
    trust: &Trust,
    disk: &dyn Disk,
    folder: &Path,
    base: Option<&ListedFiles<'_>>,
    mut progress: impl FnMut(u64, u64),
) -> Result<DownloadSummary, DownloadError> {
    let files = LedgerFiles::new(source);
    let note = files.checkpoint()?;
    let checkpoint = trust.verify_checkpoint(&note)?;
    let size = checkpoint.checkpoint().size;
    let history = files.history()?;
    let copy = Downloader { files, trust, disk, folder, base };
    let before = copy.refuse_shrinking(size)?;
    let tiles = tile_paths(size);
    let bundles = bundle_count(size);
    let total = 2 * tiles.len() as u64 + 2 * bundles + 2;
    let mut done = 0;
    let mut step = || {
        done += 1;
        progress(done, total);
    };
    let mut sum = copy.write(&Resource::Genesis, &files.genesis(Some(size))?)?;
    step();
    for tree in [Tree::Sha256, Tree::Blake3] {
        sum.add(copy_all(&tiles, |path| copy.copy_file(Resource::Tile(tree, *path)), &mut step)?);
    }
    let bundles: Vec<_> = (0..bundles).filter_map(|index| TilePath::in_tree(TileKind::Entries, index, size)).collect();
    let has_old_tiles = base.is_none() && sum.kept > 0;
    sum.add(copy_all(&bundles, |path| copy.copy_entries(*path, has_old_tiles), &mut step)?);
    // If the source withholds the first confidential bundle, do not ask for the others.
    let (first, others) = bundles.split_at(bundles.len().min(1));
    let take = |path: &TilePath| copy.copy_if_public(Resource::Confidential(*path));
    sum.add(copy_all(first, take, &mut step)?);
    match sum.withheld {
        0 => sum.add(copy_all(others, take, &mut step)?),
        _ => others.iter().for_each(|_| step()),
    }
    if let Some(history) = history {
        sum.add(copy.write(&Resource::History, &history)?);
    }
    let archived = copy.archive(size, &mut sum)?;
    // A crash before this write leaves no checkpoint, or the previous one, whose files are all still present.
    sum.add(copy.write(&Resource::Checkpoint, &note)?);
    if let Some(before) = before {
        remove_partial_tiles(disk, folder, before, size);
    }
    step();
    let FileCounts { written: files, kept, bytes, withheld } = sum;
    let confidential = withheld == 0;
    let archived = archived.map(|sizes| sizes.len() as u64);
    Ok(DownloadSummary { checkpoint, files, kept, bytes, confidential, archived })
}

/// Copies files concurrently, and calls `step` after each.
fn copy_all<T: Sync>(
    items: &[T],
    copy: impl Fn(&T) -> Result<FileCounts, DownloadError> + Sync,
    step: &mut impl FnMut(),
) -> Result<FileCounts, DownloadError> {
    let mut sum = FileCounts::default();
    run_concurrently(items, copy, |counts| {
        sum.add(counts);
        step();
    })?;
    Ok(sum)
}

/// Lists all hash tiles of a tree of this size.
pub(crate) fn tile_paths(size: TreeSize) -> Vec<TilePath> {
    let mut paths = Vec::new();
    for level in 0..8 {
        let before = paths.len();
        paths.extend((0..).map_while(|index| TilePath::in_tree(TileKind::Hashes(level), index, size)));
        if paths.len() == before {
            break;
        }
    }
    paths
}

/// How many of the newest archived checkpoints are fetched again, since signatures can arrive after publication.
const REFETCHED_CHECKPOINTS: usize = 16;

struct Downloader<'a> {
    files: LedgerFiles<'a>,
    trust: &'a Trust,
    disk: &'a dyn Disk,
    folder: &'a Path,
    base: Option<&'a ListedFiles<'a>>,
}

/// Counters for the files handled so far.
#[derive(Debug, Clone, Copy, Default)]
struct FileCounts {
    /// The number of files written.
    written: u64,
    bytes: u64,
    /// The number of files that did not need downloading because they were already present.
    kept: u64,
    /// The number of files that the source withholds. They may become available later.
    withheld: u64,
}

impl FileCounts {
    const KEPT: Self = Self { written: 0, bytes: 0, kept: 1, withheld: 0 };
    const WITHHELD: Self = Self { written: 0, bytes: 0, kept: 0, withheld: 1 };

    const fn add(&mut self, other: Self) {
        self.written += other.written;
        self.bytes += other.bytes;
        self.kept += other.kept;
        self.withheld += other.withheld;
    }
}

impl Downloader<'_> {
    /// Returns the number of entries in the existing copy, if there is one. Fails if the copy has more than `there`
    /// entries, which is the size of the source's ledger.
    fn refuse_shrinking(&self, there: TreeSize) -> Result<Option<TreeSize>, DownloadError> {
        let path = self.folder.join(Resource::Checkpoint.to_string());
        let note = match StoredFile::new(self.disk, path).with_limit(Resource::Checkpoint.bytes_max() as u64).read() {
            Ok(Some(note)) => note,
            Err(StoredError::Unreadable { path, error }) => return Err(DownloadError::Disk { path, error }),
            // A download repairs a damaged copy.
            _ => return Ok(None),
        };
        match self.trust.verify_checkpoint(&note).map(|here| here.checkpoint().size) {
            Ok(here) if here > there => Err(DownloadError::Smaller { here, there }),
            here => Ok(here.ok()),
        }
    }

    /// Fetches an entry bundle. Hash tiles that an earlier download left in the folder may have been damaged since, so
    /// if there are any, the bundle is checked against its tiles, and those are fetched again on a mismatch.
    fn copy_entries(&self, path: TilePath, has_old_tiles: bool) -> Result<FileCounts, DownloadError> {
        let mut taken = self.copy_file(Resource::Entries(path))?;
        let is_suspect = has_old_tiles && path.width() == TileWidth::Full;
        if is_suspect && taken.written > 0 && !entries_match(self.disk, self.folder, path) {
            let Ok(tile) = TilePath::new(TileKind::Hashes(0), path.index(), TileWidth::Full) else { return Ok(taken) };
            for resource in [Resource::Tile(Tree::Sha256, tile), Resource::Tile(Tree::Blake3, tile)] {
                taken.add(self.write(&resource, &self.files.fetch_required(resource)?)?);
            }
        }
        Ok(taken)
    }

    fn copy_file(&self, resource: Resource) -> Result<FileCounts, DownloadError> {
        if self.has(&resource) {
            return Ok(FileCounts::KEPT);
        }
        self.write(&resource, &self.files.fetch_required(resource)?)
    }

    fn copy_if_public(&self, resource: Resource) -> Result<FileCounts, DownloadError> {
        if self.has(&resource) {
            return Ok(FileCounts::KEPT);
        }
        match self.files.fetch_optional(resource)? {
            FetchOutcome::Found(bytes) => self.write(&resource, &bytes),
            FetchOutcome::Absent | FetchOutcome::Withheld(_) => Ok(FileCounts::WITHHELD),
        }
    }

    /// Copies every published checkpoint up to `size`. The newest ones are fetched again even if they are already on
    /// disk. The index is written last, so that it only lists files that exist.
    ///
    /// The partial tiles of older checkpoints are not copied; only mirrors write those. An audit needs only the newest
    /// checkpoint's tiles, but would have to read any others in the copy too.
    fn archive(&self, size: TreeSize, sum: &mut FileCounts) -> Result<Option<BTreeSet<TreeSize>>, DownloadError> {
        let mut sizes = self.archived_before()?;
        let after = sizes.iter().rev().nth(REFETCHED_CHECKPOINTS).copied().unwrap_or(TreeSize::ZERO);
        let Some((mut archive, mut page)) = Archive::open(self.files, after, size)? else { return Ok(None) };
        loop {
            if let Some(missing) = page.missing.first() {
                return Err(SourceError::Missing(Resource::Archived(*missing).to_string()).into());
            }
            // A source could list one size twice, and two threads must not write one file.
            let notes: BTreeMap<TreeSize, &[u8]> = page.notes.iter().map(|(size, note)| (*size, &note[..])).collect();
            sizes.extend(notes.keys());
            let write = |(size, note): &(TreeSize, &[u8])| self.write_note(&Resource::Archived(*size), note);
            sum.add(copy_all(&Vec::from_iter(notes), write, &mut || {})?);
            match archive.next_page()? {
                Some(next) => page = next,
                None => break,
            }
        }
        let index: String = sizes.iter().map(|size| format!("{size}\n")).collect();
        sum.add(self.write(&Resource::ArchiveIndex, index.as_bytes())?);
        Ok(Some(sizes))
    }

    /// Returns the tree sizes of the archived checkpoints that are already on disk. Reads the archive index if this
    /// download extends an existing copy of the ledger, and otherwise scans the files left by an earlier download.
    fn archived_before(&self) -> Result<BTreeSet<TreeSize>, DownloadError> {
        let Some(base) = self.base else { return Ok(intact_checkpoints(self.disk, self.folder, self.trust)) };
        let path = base.root.join(Resource::ArchiveIndex.to_string());
        let bytes = match self.disk.read(&path, Resource::ArchiveIndex.bytes_max() as u64) {
            Ok(bytes) => bytes,
            // The source had no archive when the base was created.
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(BTreeSet::new()),
            Err(error) => return Err(DownloadError::Disk { path, error }),
        };
        let damaged = || DownloadError::Disk { path: path.clone(), error: io::ErrorKind::InvalidData.into() };
        Ok(archive::sizes(&bytes).ok_or_else(damaged)?.into_iter().collect())
    }

    /// Writes an archived checkpoint to disk if it is not there yet or has signatures that the stored copy lacks.
    fn write_note(&self, resource: &Resource, bytes: &[u8]) -> Result<FileCounts, DownloadError> {
        let there = self.disk.read(&self.folder.join(resource.to_string()), resource.bytes_max() as u64);
        match there.ok().filter(|there| !there.is_empty()) {
            None => self.write(resource, bytes),
            Some(there) => match merge_signatures(&there, bytes, self.trust) {
                Some(more) => self.write(resource, &more),
                None => Ok(FileCounts::KEPT),
            },
        }
    }

    /// Returns whether a file is already on disk and need not be fetched.
    ///
    /// Full hash tiles never change, so only their length is checked. A full bundle is checked against its hashes, so
    /// that downloading again repairs a damaged copy. The hash check is skipped if the download builds on an existing
    /// copy (`base`), because such a download is always followed by an audit.
    fn has(&self, resource: &Resource) -> bool {
        let is_in_base = || self.base.is_some_and(|base| base.contains(resource).unwrap_or(false));
        let read_length = || {
            let file = self.disk.open(&self.folder.join(resource.to_string()), Open::Read);
            file.and_then(|file| file.len()).ok()
        };
        match resource {
            Resource::Tile(_, path) if path.width() == TileWidth::Full => {
                is_in_base() || read_length() == Some(TILE_WIDTH * 32)
            }
            Resource::Entries(path) | Resource::Confidential(path) if path.width() == TileWidth::Full => {
                match (self.base, resource) {
                    (Some(_), _) => is_in_base() || read_length().is_some(),
                    (None, Resource::Entries(_)) => entries_match(self.disk, self.folder, *path),
                    (None, _) => bodies_match(self.disk, self.folder, *path),
                }
            }
            _ => false,
        }
    }

    fn write(&self, resource: &Resource, bytes: &[u8]) -> Result<FileCounts, DownloadError> {
        let path = self.folder.join(resource.to_string());
        let fault = |error| DownloadError::Disk { path: path.clone(), error };
        let parent = path.parent().unwrap_or(self.folder);
        self.disk.create_dir_all(parent).map_err(fault)?;
        self.disk.replace(&path, bytes).map_err(fault)?;
        Ok(FileCounts { written: 1, bytes: bytes.len() as u64, ..FileCounts::default() })
    }
}
