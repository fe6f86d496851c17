//! The temporary file in which an audit keeps record ids and roll leaves.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use tamga_platform::disk::DiskFile;

/// A shortened record id or a roll leaf.
pub(super) type Row = [u8; 16];

/// A private, append-only file of rows. Its contents do not outlive the process, so it is never synced. Rows never
/// change, so clones of a state can share the file even if they diverge.
///
/// Judging cannot return errors, so a failed read is recorded here instead. The caller that supplied the file must
/// check [`failure`](Self::failure) before relying on any later verdict.
#[derive(Debug)]
pub(crate) struct SpillFile {
    file: Box<dyn DiskFile>,
    rows: AtomicU64,
    failure: OnceLock<String>,
}

impl SpillFile {
    pub(crate) const fn new(file: Box<dyn DiskFile>) -> Self {
        Self { file, rows: AtomicU64::new(0), failure: OnceLock::new() }
    }

    /// Appends rows, and returns the number of the first. Returns `None` if the write fails, in which case the caller
    /// keeps the rows in memory.
    pub(super) fn append(&self, rows: &[Row]) -> Option<u64> {
        let first = self.rows.fetch_add(rows.len() as u64, Ordering::Relaxed);
        self.file.write_all_at(rows.as_flattened(), offset(first)).ok().map(|()| first)
    }

    /// Fills `rows`, starting at row number `first`. On error, records the failure and fills them with zeros.
    pub(super) fn read(&self, first: u64, rows: &mut [Row]) {
        if let Err(error) = self.file.read_exact_at(rows.as_flattened_mut(), offset(first)) {
            // Keep the first failure, which is the most informative.
            let _ = self.failure.set(format!("record ids that were put aside cannot be read again: {error}"));
            rows.fill(Row::default());
        }
    }

    pub(super) fn failure(&self) -> Option<&str> {
        self.failure.get().map(String::as_str)
    }
}

const fn offset(row: u64) -> u64 {
    row * size_of::<Row>() as u64
}
