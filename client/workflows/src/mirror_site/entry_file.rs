//! Keeps the entries that pages read in a temporary file, because a national ledger's protocols are large.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tamga_platform::disk::{Disk, DiskFile, Open};

/// Encoded entries by leaf index. The file is unlinked, so it disappears with the process.
#[derive(Debug)]
pub(super) struct EntryFile {
    file: Box<dyn DiskFile>,
    index: Mutex<EntryIndex>,
}

#[derive(Debug, Default)]
struct EntryIndex {
    /// The offset and length of each entry.
    places: BTreeMap<u64, (u64, usize)>,
    end: u64,
    failure: Option<io::Error>,
}

impl EntryFile {
    pub(super) fn create(disk: &dyn Disk, path: &Path) -> io::Result<Self> {
        let file = disk.open(path, Open::ReadWrite)?;
        disk.remove(path)?;
        Ok(Self { file, index: Mutex::default() })
    }

    fn index(&self) -> MutexGuard<'_, EntryIndex> {
        self.index.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn insert(&self, leaf: u64, bytes: &[u8]) {
        let index = &mut *self.index();
        match self.file.write_all_at(bytes, index.end) {
            Ok(()) => {
                index.places.insert(leaf, (index.end, bytes.len()));
                index.end += bytes.len() as u64;
            }
            Err(error) => index.failure = Some(error),
        }
    }

    pub(super) fn get(&self, leaf: u64) -> Option<Vec<u8>> {
        let (offset, length) = *self.index().places.get(&leaf)?;
        let mut bytes = vec![0; length];
        self.file.read_exact_at(&mut bytes, offset).map_err(|error| self.index().failure = Some(error)).ok()?;
        Some(bytes)
    }

    /// Fails if an entry could not be written or read. Pages rendered since then may lack figures.
    pub(super) fn check(&self) -> io::Result<()> {
        self.index().failure.take().map_or(Ok(()), Err)
    }
}
