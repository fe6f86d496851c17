//! Supplies ledger entries from a source, for evidence that refers to a copy of the ledger. The entries are untrusted
//! and are verified against the checkpoint.

use crate::source::LedgerFiles;
use tamga_ledger::evidence::LedgerCopy;
use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_ledger::tree::{TILE_WIDTH, TreeSize};

/// A wrapper around a source that exposes only the first `size` entries of its ledger.
pub struct SourceCopy<'a> {
    files: LedgerFiles<'a>,
    size: TreeSize,
}

impl<'a> SourceCopy<'a> {
    /// Creates a copy of the ledger that consists of the first `size` entries in `files`.
    #[must_use]
    pub const fn new(files: LedgerFiles<'a>, size: TreeSize) -> Self {
        Self { files, size }
    }
}

impl LedgerCopy for SourceCopy<'_> {
    fn entries(&mut self, from: u64) -> Result<Vec<Vec<u8>>, String> {
        let read = |files: LedgerFiles<'_>| files.entries(from / TILE_WIDTH, self.size);
        // If the source has grown since the claim, its last entries are at the start of a longer file.
        let bundle = read(self.files).or_else(|error| match latest(self.files) {
            Some(latest) => read(self.files.with_latest(latest)),
            None => Err(error),
        });
        let bundle = bundle.map_err(|error| error.to_string())?;
        match bundle.fault {
            Some(fault) => Err(fault.to_string()),
            None => Ok(bundle.entries.into_iter().skip((from % TILE_WIDTH) as usize).collect()),
        }
    }
}

/// Returns the ledger size that the source claims, without verifying it.
fn latest(files: LedgerFiles<'_>) -> Option<TreeSize> {
    let note = files.checkpoint().ok()?;
    Some(UnverifiedCheckpoint::from_bytes(&note).ok()?.claimed().size)
}
