//! The checkpoint archive: a log file that permanently stores every published checkpoint, with a small in-memory index.
//!
//! A note stays in memory until `sync` has made its entries durable. A checkpoint on disk therefore proves that the
//! entries it covers were durable, so recovery can treat their absence as damage rather than as a torn tail.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tamga_platform::disk::{Disk, DiskFile, Open};

use tamga_proof::tree::TreeSize;

use super::error::StoreError;
use super::layout::{ARCHIVE_HEADER_BYTES, Fields, Folders, archive_header};
use super::scan::Window;
use super::types::{ArchivedCheckpoint, NOTE_BYTES_MAX};

const MAGIC: &[u8; 4] = b"TCP1";
const RECORD_HEADER_BYTES: u64 = 44;

/// The header of a record in the checkpoint archive. The signed checkpoint (the note) follows it in the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ArchiveRecord {
    pub(super) size: u64,
    pub(super) time_ms: u64,
    pub(super) offset: u64,
    /// The number of bytes of the archive that had been synced to disk when this record was written. See
    /// `FrameHeader::synced`.
    pub(super) synced: u64,
    pub(super) length: u32,
}

impl ArchiveRecord {
    fn start(&self) -> Vec<u8> {
        let mut bytes = MAGIC.to_vec();
        bytes.extend_from_slice(&self.length.to_le_bytes());
        for field in [self.size, self.time_ms, self.offset, self.synced] {
            bytes.extend_from_slice(&field.to_le_bytes());
        }
        bytes
    }

    pub(super) fn to_bytes(self, note: &str) -> Vec<u8> {
        let mut bytes = self.start();
        let sum = crc32c::crc32c_append(crc32c::crc32c(&bytes), note.as_bytes());
        bytes.extend_from_slice(&sum.to_le_bytes());
        bytes.extend_from_slice(note.as_bytes());
        bytes
    }

    /// Parses the record at `offset`. Returns `None` if no intact record starts there.
    pub(super) fn parse(bytes: &[u8], offset: u64) -> Option<(Self, &str)> {
        let mut fields = Fields(bytes);
        if fields.array()? != *MAGIC {
            return None;
        }
        let length = fields.u32().filter(|length| *length as usize <= NOTE_BYTES_MAX)?;
        let size = fields.u64()?;
        let time_ms = fields.u64()?;
        let at = fields.u64()?;
        let synced = fields.u64()?;
        let record = Self { size, time_ms, offset: at, synced, length };
        let sum = fields.u32()?;
        let note = fields.bytes(length as usize)?;
        let good = at == offset && crc32c::crc32c_append(crc32c::crc32c(&record.start()), note) == sum;
        if good { Some((record, std::str::from_utf8(note).ok()?)) } else { None }
    }

    pub(super) const fn end(&self) -> u64 {
        self.offset + RECORD_HEADER_BYTES + self.length as u64
    }
}

/// The result of scanning the checkpoint archive.
#[derive(Debug, Default)]
pub(super) struct ArchiveScan {
    pub(super) records: Vec<ArchiveRecord>,
    /// The offset at which the archive's last intact record ends.
    pub(super) end: u64,
    /// The number of bytes at the end of the archive that belong to a torn (incomplete, never synced) write.
    pub(super) torn: u64,
}

/// Scans the checkpoint archive. Fails if a record that had been synced to disk is damaged.
pub(super) fn scan_archive(file: &dyn DiskFile, path: &Path) -> Result<ArchiveScan, StoreError> {
    let length = file.len().map_err(StoreError::io("read", path))?;
    let mut header = [0; ARCHIVE_HEADER_BYTES as usize];
    if length < ARCHIVE_HEADER_BYTES {
        // The process crashed while creating the archive.
        return Ok(ArchiveScan { records: Vec::new(), end: 0, torn: length });
    }
    file.read_exact_at(&mut header, 0).map_err(StoreError::io("read", path))?;
    if header[..] != archive_header()[..] {
        if length == ARCHIVE_HEADER_BYTES {
            // Power was lost while creating the archive: the length reached the disk but the bytes did not. There are
            // no records to lose.
            return Ok(ArchiveScan { records: Vec::new(), end: 0, torn: length });
        }
        return Err(StoreError::damaged(path, 0, None, "the header of the checkpoint archive is not what was written"));
    }
    let mut scan = ArchiveScan { records: Vec::new(), end: ARCHIVE_HEADER_BYTES, torn: 0 };
    let mut window = Window::new(file, length);
    while scan.end < length {
        match next_record(&mut window, scan.end).map_err(StoreError::io("read", path))? {
            Some(record) => {
                scan.end = record.end();
                scan.records.push(record);
            }
            None if durable_beyond(file, path, scan.end, length)? => {
                return Err(StoreError::damaged(path, scan.end, None, "an archived checkpoint is damaged"));
            }
            None => {
                scan.torn = length - scan.end;
                break;
            }
        }
    }
    Ok(scan)
}

/// Reads the length of the signed checkpoint from an archive record's header, without validating the header.
fn note_length(header: &[u8]) -> usize {
    Fields(header).array::<8>().map_or(0, |start| u32::from_le_bytes([start[4], start[5], start[6], start[7]])) as usize
}

/// Reads the record at `offset`, if it is intact. There may be a million records, so this reads through a buffer
/// instead of making a system call for each.
fn next_record(window: &mut Window<'_>, offset: u64) -> io::Result<Option<ArchiveRecord>> {
    let header = RECORD_HEADER_BYTES as usize;
    let length = note_length(window.get(offset, header)?);
    if length > NOTE_BYTES_MAX {
        return Ok(None);
    }
    Ok(ArchiveRecord::parse(window.get(offset, header + length)?, offset).map(|(record, _)| record))
}

fn read_record(file: &dyn DiskFile, path: &Path, offset: u64) -> Result<Option<(ArchiveRecord, String)>, StoreError> {
    let mut bytes = vec![0; RECORD_HEADER_BYTES as usize];
    let short = file.read_at(&mut bytes, offset).map_err(StoreError::io("read", path))? < bytes.len();
    let length = note_length(&bytes);
    if short || length > NOTE_BYTES_MAX {
        return Ok(None);
    }
    bytes.resize(bytes.len() + length, 0);
    match file.read_exact_at(&mut bytes, offset) {
        Ok(()) => Ok(ArchiveRecord::parse(&bytes, offset).map(|(record, note)| (record, note.to_owned()))),
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(None),
        Err(error) => Err(StoreError::io("read", path)(error)),
    }
}

/// Returns whether the damaged bytes at offset `bad` had been synced to disk. This is the case if a later, intact
/// archive record marks them as durable.
fn durable_beyond(file: &dyn DiskFile, path: &Path, bad: u64, length: u64) -> Result<bool, StoreError> {
    const STEP: u64 = 1 << 20;
    let mut at = bad + 1;
    while at < length {
        let mut bytes = vec![0; STEP.min(length - at) as usize + 3];
        let read = file.read_at(&mut bytes, at).map_err(StoreError::io("read", path))?;
        bytes.truncate(read);
        for (skipped, _) in bytes.windows(4).enumerate().filter(|(_, window)| window == MAGIC) {
            if read_record(file, path, at + skipped as u64)?.is_some_and(|(record, _)| record.synced > bad) {
                return Ok(true);
            }
        }
        at += STEP;
    }
    Ok(false)
}

#[derive(Debug, Clone)]
enum NotePlace {
    /// The signed checkpoint is in memory, and will be written by the next sync.
    Pending(Arc<str>),
    Disk(ArchiveRecord),
}

#[derive(Debug, Default)]
struct Index {
    by_size: BTreeMap<u64, (u64, NotePlace)>,
    by_time: BTreeSet<(u64, u64)>,
    /// The tree sizes of the checkpoints that the next sync will write.
    pending: BTreeSet<u64>,
    end: u64,
    synced: u64,
}

impl Index {
    fn put(&mut self, size: u64, time_ms: u64, place: NotePlace) {
        if matches!(place, NotePlace::Pending(_)) {
            self.pending.insert(size);
        }
        if let Some((earlier, _)) = self.by_size.insert(size, (time_ms, place)) {
            self.by_time.remove(&(earlier, size));
        }
        self.by_time.insert((time_ms, size));
    }
}

/// The number of bytes at the end of the checkpoint archive that are rewritten when it is opened. It exceeds the amount
/// of data that is ever written between two syncs.
const REWRITE_BYTES: u64 = 1 << 20;

/// The open checkpoint archive. Checkpoints are never deleted; if several have the same tree size, the last one wins.
#[derive(Debug)]
pub(super) struct Archive {
    path: PathBuf,
    file: Box<dyn DiskFile>,
    index: Mutex<Index>,
}

impl Archive {
    /// Opens or creates the archive and truncates any torn tail. `scan` is the result of scanning the file, or the
    /// default value if there is no file.
    pub(super) fn open(disk: &Arc<dyn Disk>, folders: &Folders, scan: ArchiveScan) -> Result<Self, StoreError> {
        let folder = folders.checkpoints();
        let path = folders.archive();
        disk.create_dir_all(&folder).map_err(StoreError::io("create", &folder))?;
        let file = disk.open(&path, Open::ReadWrite).map_err(StoreError::io("open", &path))?;
        let mut end = scan.end;
        file.set_len(end).map_err(StoreError::io("cut", &path))?;
        if end == 0 {
            file.write_all_at(&archive_header(), 0).map_err(StoreError::io("write", &path))?;
            end = ARCHIVE_HEADER_BYTES;
        }
        // Rewrite the tail in case an earlier process failed to sync it. That can affect at most one sync's worth.
        file.write_again(end.saturating_sub(REWRITE_BYTES), end).map_err(StoreError::io("write again", &path))?;
        file.sync_data().map_err(StoreError::io("sync", &path))?;
        disk.sync_dir(&folder).map_err(StoreError::io("sync", &folder))?;
        let mut index = Index { end, synced: end, ..Index::default() };
        for record in scan.records {
            index.put(record.size, record.time_ms, NotePlace::Disk(record));
        }
        Ok(Self { path, file, index: Mutex::new(index) })
    }

    fn index(&self) -> MutexGuard<'_, Index> {
        self.index.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Queues a signed checkpoint for writing. It becomes durable with the next [`Archive::sync`].
    pub(super) fn put(&self, size: TreeSize, time_ms: u64, note: &str) {
        self.index().put(size.get(), time_ms, NotePlace::Pending(note.into()));
    }

    /// Writes and syncs the queued checkpoints whose tree size is at most `durable`. The caller must already have
    /// synced that many ledger entries, and must not run two syncs at once.
    pub(super) fn sync(&self, durable: TreeSize) -> Result<(), StoreError> {
        let mut records = Vec::new();
        let mut bytes = Vec::new();
        let start = self.index().end;
        {
            let index = self.index();
            for size in index.pending.range(..=durable.get()) {
                let Some((time_ms, NotePlace::Pending(note))) = index.by_size.get(size) else { continue };
                let offset = start + bytes.len() as u64;
                let length = note.len() as u32;
                let record = ArchiveRecord { size: *size, time_ms: *time_ms, offset, synced: index.synced, length };
                bytes.extend_from_slice(&record.to_bytes(note));
                records.push((record, Arc::clone(note)));
            }
        }
        if records.is_empty() {
            return Ok(());
        }
        // A crash before the sync returns may tear or lose these records. Consensus or peers will supply them again.
        self.file.write_all_at(&bytes, start).map_err(StoreError::io("write", &self.path))?;
        self.file.sync_data().map_err(StoreError::io("sync", &self.path))?;
        let mut index = self.index();
        index.end = start + bytes.len() as u64;
        index.synced = index.end;
        for (record, written) in records {
            // If the note was replaced in the meantime, the new one stays pending.
            if let Some((_, place)) = index.by_size.get_mut(&record.size)
                && matches!(place, NotePlace::Pending(note) if Arc::ptr_eq(note, &written))
            {
                *place = NotePlace::Disk(record);
                index.pending.remove(&record.size);
            }
        }
        Ok(())
    }

    fn read(&self, found: Option<(u64, (u64, NotePlace))>) -> Result<Option<ArchivedCheckpoint>, StoreError> {
        let Some((size, (time_ms, place))) = found else { return Ok(None) };
        let note = match place {
            NotePlace::Pending(note) => note.to_string(),
            NotePlace::Disk(record) => match read_record(self.file.as_ref(), &self.path, record.offset)? {
                Some((read, note)) if read == record => note,
                _ => return Err(self.damaged(&record)),
            },
        };
        Ok(Some(ArchivedCheckpoint { size: TreeSize::new(size)?, time_ms, note }))
    }

    fn damaged(&self, record: &ArchiveRecord) -> StoreError {
        let what = format!("the archived checkpoint of size {} is not what was written", record.size);
        StoreError::damaged(&self.path, record.offset, None, what)
    }

    /// Returns the checkpoint with the largest size.
    pub(super) fn latest(&self) -> Result<Option<ArchivedCheckpoint>, StoreError> {
        let found = self.index().by_size.last_key_value().map(|(size, slot)| (*size, slot.clone()));
        self.read(found)
    }

    /// Returns the archived checkpoint whose tree size is exactly `size`.
    pub(super) fn at(&self, size: TreeSize) -> Result<Option<ArchivedCheckpoint>, StoreError> {
        let found = self.index().by_size.get(&size.get()).map(|slot| (size.get(), slot.clone()));
        self.read(found)
    }

    /// Returns the latest archived checkpoint that is dated `time_ms` or earlier.
    pub(super) fn before(&self, time_ms: u64) -> Result<Option<ArchivedCheckpoint>, StoreError> {
        let found = {
            let index = self.index();
            let last = index.by_time.range(..=(time_ms, u64::MAX)).next_back();
            last.and_then(|(_, size)| Some((*size, index.by_size.get(size)?.clone())))
        };
        self.read(found)
    }

    /// Returns the first archived checkpoint whose tree size is at least `size`.
    pub(super) fn from(&self, size: TreeSize) -> Result<Option<ArchivedCheckpoint>, StoreError> {
        let found = self.index().by_size.range(size.get()..).next().map(|(size, slot)| (*size, slot.clone()));
        self.read(found)
    }

    /// Returns up to `max` archived checkpoints whose tree sizes are in `sizes`.
    pub(super) fn range(&self, sizes: Range<TreeSize>, max: usize) -> Result<Vec<ArchivedCheckpoint>, StoreError> {
        if sizes.is_empty() {
            return Ok(Vec::new());
        }
        let found: Vec<_> = {
            let index = self.index();
            let range = index.by_size.range(sizes.start.get()..sizes.end.get());
            range.take(max).map(|(size, slot)| (*size, slot.clone())).collect()
        };
        found.into_iter().filter_map(|slot| self.read(Some(slot)).transpose()).collect()
    }

    pub(super) fn disk_bytes(&self) -> u64 {
        self.index().end
    }
}
