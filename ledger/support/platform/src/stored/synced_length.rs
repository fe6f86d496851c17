//! Tells the damaged end of an append-only file from an append that a crash interrupted.
//!
//! The file alone cannot show the difference, so `NAME.synced` notes a length that was once durable. The note is
//! written after each sync and is not synced itself. A crash may leave it outdated or torn, but never too large.

use super::{StoredError, StoredFile};
use crate::disk::{Disk, Open};
use std::path::Path;

/// A lower bound on the length of an append-only file.
#[derive(Debug)]
pub struct SyncedLength<'a> {
    log: &'a Path,
    note: StoredFile<'a>,
}

impl<'a> SyncedLength<'a> {
    #[must_use]
    pub fn new(disk: &'a dyn Disk, log: &'a Path) -> Self {
        Self { log, note: StoredFile::new(disk, log).companion(".synced") }
    }

    /// Returns the noted length, which is 0 if the note is torn, or `None` if there is no note.
    pub fn read(&self) -> Result<Option<u64>, StoredError> {
        let decode = |bytes: Vec<u8>| {
            let length = bytes.first_chunk().map(|length| u64::from_be_bytes(*length));
            length.filter(|length| encode(*length) == bytes).unwrap_or(0)
        };
        Ok(self.note.read()?.map(decode))
    }

    /// Notes that the file's first `length` bytes are durable.
    pub fn advance(&self, length: u64) {
        // After a failure, the earlier length is still a lower bound.
        let note = self.note.disk.open(&self.note.path, Open::ReadWrite);
        let _ = note.and_then(|note| note.write_all_at(&encode(length), 0));
    }

    /// Durably sets the length to 0. Call this before replacing the file with a shorter one.
    pub fn reset(&self) -> Result<(), StoredError> {
        self.note.write(&encode(0))
    }

    /// Returns the error for a file whose intact part is shorter than the noted length.
    #[must_use]
    pub fn shortfall(&self) -> StoredError {
        StoredError::Shortened { path: self.log.to_owned(), note: self.note.path.clone() }
    }
}

fn encode(length: u64) -> Vec<u8> {
    let length = length.to_be_bytes();
    [&length[..], &blake3::hash(&length).as_bytes()[..8]].concat()
}
