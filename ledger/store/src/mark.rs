//! The sync mark: a small file that records how much of the last entry segment is durable.
//!
//! The mark is written after each sync but is not synced itself. It can lag but never lead, because the data that it
//! describes was durable before it was written. It lets recovery recognise corruption as damage, rather than as a torn
//! tail, in frames that no later frame vouches for.

use std::io;
use std::path::Path;
use std::sync::Arc;

use tamga_platform::disk::{Disk, DiskFile, Open};

use super::error::StoreError;
use super::layout::{Fields, Folders, seal, unseal};

/// The number of slots in the sync mark file. The slots are one disk sector apart and are written alternately, so that
/// a torn write leaves one of them intact.
const SLOTS: u64 = 2;
const SLOT_STRIDE: u64 = 4096;
const SLOT_BYTES: usize = 16;
const MAGIC: &[u8; 4] = b"TSM1";

/// A sync mark, which records that the first `offset` bytes of `segment` are durable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(super) struct Mark {
    pub(super) segment: u32,
    pub(super) offset: u32,
}

impl Mark {
    fn to_bytes(self) -> Vec<u8> {
        let mut bytes = MAGIC.to_vec();
        bytes.extend_from_slice(&self.segment.to_le_bytes());
        bytes.extend_from_slice(&self.offset.to_le_bytes());
        seal(bytes)
    }

    fn parse(bytes: &[u8]) -> Option<Self> {
        let mut fields = Fields(unseal(bytes)?);
        if fields.array()? != *MAGIC {
            return None;
        }
        Some(Self { segment: fields.u32()?, offset: fields.u32()? })
    }

    /// Returns how many bytes of `segment` are durable according to this sync mark.
    pub(super) const fn durable_of(self, segment: u32) -> u32 {
        if self.segment == segment { self.offset } else { 0 }
    }
}

/// Reads the latest valid sync mark, which records how much of the ledger is durable. If there is none, returns the
/// default mark, which means that nothing is durable.
pub(super) fn read_mark(disk: &Arc<dyn Disk>, folders: &Folders) -> Result<Mark, StoreError> {
    let (mark, unreadable) = readable_mark(disk, folders)?;
    unreadable.map_or(Ok(mark), Err)
}

/// Reads both slots of the sync mark file, and returns the more advanced of the marks that can be read. If a slot is
/// unreadable, also returns the read error.
pub(super) fn readable_mark(disk: &Arc<dyn Disk>, folders: &Folders) -> Result<(Mark, Option<StoreError>), StoreError> {
    let path = folders.mark();
    let mut furthest = Mark::default();
    let mut unreadable = None;
    let file = match disk.open(&path, Open::Read) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok((furthest, None)),
        Err(error) => return Err(StoreError::io("open", &path)(error)),
    };
    for slot in 0..SLOTS {
        let mut bytes = [0; SLOT_BYTES];
        match file.read_at(&mut bytes, slot * SLOT_STRIDE) {
            Ok(read) => furthest = furthest.max(bytes.get(..read).and_then(Mark::parse).unwrap_or_default()),
            Err(error) => unreadable = Some(StoreError::io("read", &path)(error)),
        }
    }
    Ok((furthest, unreadable))
}

/// Returns the contents of a sync mark file with `mark` in both slots. Repair uses this once everything up to the mark
/// is durable.
pub(super) fn mark_file(mark: Mark) -> Vec<u8> {
    let mut bytes = mark.to_bytes();
    bytes.resize(SLOT_STRIDE as usize, 0);
    bytes.extend_from_slice(&mark.to_bytes());
    bytes
}

/// Writes the sync mark file, which records how much of the ledger is durable.
#[derive(Debug)]
pub(super) struct MarkWriter {
    file: Box<dyn DiskFile>,
    slot: u64,
}

impl MarkWriter {
    /// Opens or creates the sync mark file and durably writes the initial mark.
    pub(super) fn open(disk: &Arc<dyn Disk>, folders: &Folders, mark: Mark) -> Result<Self, StoreError> {
        let path = folders.mark();
        let file = disk.open(&path, Open::ReadWrite).map_err(StoreError::io("open", &path))?;
        let mut writer = Self { file, slot: 0 };
        for _ in 0..SLOTS {
            writer.write(&path, mark)?;
        }
        writer.file.sync_data().map_err(StoreError::io("sync", &path))?;
        disk.sync_dir(&folders.entries()).map_err(StoreError::io("sync", &folders.entries()))?;
        Ok(writer)
    }

    /// Writes a new sync mark after a sync, to record how much of the ledger is now durable.
    pub(super) fn write(&mut self, path: &Path, mark: Mark) -> Result<(), StoreError> {
        self.slot = (self.slot + 1) % SLOTS;
        self.file.write_all_at(&mark.to_bytes(), self.slot * SLOT_STRIDE).map_err(StoreError::io("write", path))
    }
}
