//! Moves old entries and whole rolls from memory to the on-disk index ([`tamga_ledger::disk_index`]), so that neither
//! memory use nor startup time grows with the ledger. Apart from the erasure of admitted voters, this changes
//! where the judging state keeps data, never its contents.

use std::io;
use std::sync::Arc;

use tamga_ledger::disk_index::{PendingFlush, StateFolder};
use tamga_ledger::state::State;

use crate::shared::lock::Lock;
use crate::shared::settings::Tuning;

/// The maximum number of entries that the judging state keeps in memory (about 10 MB). This also limits how much has to
/// be loaded at startup.
const ENTRIES_MAX: u32 = 1 << 18;

/// Maintains a state's on-disk index and deletes obsolete files. All methods block and must not run concurrently.
#[derive(Debug, Clone)]
pub(crate) struct DiskIndexWriter {
    pub(crate) folder: Arc<StateFolder>,
    /// The on-disk index files that the most recently committed saved state may still refer to. They must not be
    /// deleted.
    pub(crate) named: Vec<String>,
    entries: u32,
    /// Disk space to leave for the ledger, because a failed ledger write stops the node.
    reserve_bytes: u64,
}

impl DiskIndexWriter {
    pub(crate) fn new(folder: Arc<StateFolder>, named: Vec<String>, tuning: &Tuning) -> Self {
        // A node that saves every few entries, as in tests and the simulator, also moves data to disk every few saves.
        let entries = tuning.save_entries.saturating_mul(tuning.save_entries);
        let entries = u32::try_from(entries).map_or(ENTRIES_MAX, |entries| entries.min(ENTRIES_MAX));
        Self { folder, named, entries, reserve_bytes: tuning.disk_reserve_bytes }
    }

    /// Moves data from the judging state to the on-disk index if too much is in memory, and returns whether it did. On
    /// error, the state is unchanged.
    pub(crate) fn move_to_disk(&self, state: &Lock<State>) -> io::Result<bool> {
        let Some(flush) = state.read().prepare_flush(self.entries) else { return Ok(false) };
        self.write(flush, state).map(|()| true)
    }

    /// Makes the state forget who was admitted, and starts an on-disk index without them.
    pub(crate) fn forget_voters(&self, state: &Lock<State>) -> io::Result<()> {
        let flush = state.read().prepare_forgetting_voters(self.entries);
        self.write(flush.ok_or_else(|| io::Error::other("the ledger is too large"))?, state)
    }

    fn write(&self, flush: PendingFlush, state: &Lock<State>) -> io::Result<()> {
        let disk = self.folder.disk();
        let path = self.folder.path();
        disk.create_dir_all(path)?;
        let due = flush.bytes().saturating_add(self.reserve_bytes);
        if disk.free_bytes(path)? < due {
            return Err(io::Error::new(io::ErrorKind::StorageFull, format!("fewer than {due} bytes are free")));
        }
        let moved = flush.write(&self.folder).map(|completed| state.write().finish_flush(completed));
        self.sweep(state);
        moved
    }

    pub(crate) fn sweep(&self, state: &Lock<State>) {
        let kept = [state.read().files(), self.named.clone()].concat();
        if let Err(error) = self.folder.sweep(&kept) {
            tracing::warn!(%error, "failed to remove the files of earlier saved states; will retry at the next save");
        }
    }
}
