//! Moves older entries and whole rolls from the judging state to its shelf ([`tamga_ledger::shelf`]), so that neither
//! memory nor a start grows with the ledger. It changes where the state keeps things, never what it says.

use std::io;
use std::sync::Arc;

use tamga_ledger::shelf::Folder;
use tamga_ledger::state::State;

use super::lock::Lock;
use crate::core::Tuning;

/// Most entries that stay in memory, and that a start reads from the journal: some 10 MB.
const ENTRIES_MAX: u32 = 1 << 18;

/// Shelves one state, and removes the files that nothing needs any more. One call at a time; all of them block.
#[derive(Debug, Clone)]
pub(crate) struct Shelver {
    pub(crate) folder: Arc<Folder>,
    /// The files that a head on the disk may name.
    pub(crate) named: Vec<String>,
    entries: u32,
    /// Left free for the ledger, whose failed write would stop the node.
    reserve_bytes: u64,
}

impl Shelver {
    pub(crate) fn new(folder: Arc<Folder>, named: Vec<String>, tuning: &Tuning) -> Self {
        // A node that saves every few entries, as in tests and in the simulator, also shelves every few saves.
        let entries = tuning.save_entries.saturating_mul(tuning.save_entries);
        let entries = u32::try_from(entries).map_or(ENTRIES_MAX, |entries| entries.min(ENTRIES_MAX));
        Self { folder, named, entries, reserve_bytes: tuning.disk_reserve_bytes }
    }

    /// Shelves if the state holds too much; whether it did. After an error the state is as before.
    pub(crate) fn shelve(&self, state: &Lock<State>) -> io::Result<bool> {
        let Some(packing) = state.read().packing(self.entries) else { return Ok(false) };
        let (disk, path) = (self.folder.disk(), self.folder.path());
        disk.create_dir_all(path)?;
        let due = packing.bytes().saturating_add(self.reserve_bytes);
        if disk.free_bytes(path)? < due {
            return Err(io::Error::new(io::ErrorKind::StorageFull, format!("fewer than {due} bytes are free")));
        }
        let shelved = packing.write(&self.folder).map(|packed| state.write().shelve(packed));
        self.sweep(state);
        shelved.map(|()| true)
    }

    pub(crate) fn sweep(&self, state: &Lock<State>) {
        let kept = [state.read().files(), self.named.clone()].concat();
        if let Err(error) = self.folder.sweep(&kept) {
            tracing::warn!(%error, "files of earlier saved states stay on the disk until the next save");
        }
    }
}
