//! An in-memory disk that follows the contract of [`crate::disk`], and behaves as badly as that contract allows.
//!
//! ```text
//! SimDisk ── state.rs: handles, locks, capacity, faults ──► volume.rs: files and folders, cached and durable
//!    │           │                                                │
//!    │       faults.rs: fault injection and counters         change.rs: one operation; loss.rs: its fate in a crash
//!    └── journal.rs: all operations in order ──► the disk after a crash at any one (enumerate.rs: at every one)
//! ```
//! A write is visible immediately but durable only after a sync. Until then each 512-byte sector, each length and each
//! name is *pending*, and a crash decides the fate of each separately ([`Loss`]). Files are identified by inode number,
//! so a handle remains valid when its file is renamed or removed. A crash invalidates all handles and locks.
//!
//! The same seed and the same calls always give the same disk: there is no clock, hash map or outside randomness.
//!
//! The simulation does not model permissions, hard links, renaming or removing folders, or blocks that expose a
//! previous file's data.
//!
//! We do not use turmoil's disk, which lacks directory syncs, failing syncs and handles that outlive a rename.

mod change;
mod content;
mod enumerate;
mod faults;
mod file;
mod journal;
mod loss;
mod slow;
mod state;
mod volume;

#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

pub use enumerate::{Crash, Plan};
pub use faults::{Delays, Faults, InjectedFaults};
pub use journal::{Journal, Operation, Replay};
pub use loss::Loss;
pub use slow::SlowInline;

use change::Action;
use state::DiskState;
use volume::Volume;

/// A simulated disk. Clones refer to the same disk.
///
/// The default disk behaves as if every folder existed, for tests that do not care about folders. With
/// [`SimDisk::new`], folders must be created first.
#[derive(Debug, Clone)]
pub struct SimDisk(Arc<Mutex<DiskState>>);

impl Default for SimDisk {
    fn default() -> Self {
        let disk = Self::new(0);
        disk.state().implicit_folders = true;
        disk
    }
}

impl SimDisk {
    /// Creates an empty disk whose random faults are determined by `seed`.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        Self::from_volume(Volume::default(), seed)
    }

    fn from_volume(volume: Volume, seed: u64) -> Self {
        Self(Arc::new(Mutex::new(DiskState::new(volume, seed))))
    }

    fn state(&self) -> MutexGuard<'_, DiskState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Creates an independent disk with the same cached and durable contents, and no fault injection.
    #[must_use]
    pub fn fork(&self, seed: u64) -> Self {
        let state = self.state();
        let other = Self::from_volume(state.volume.clone(), seed);
        other.state().implicit_folders = state.implicit_folders;
        other
    }

    /// Simulates a crash of the process or machine. Handles and locks become invalid, and `loss` decides which unsynced
    /// data survives. This also clears any limit set by [`cut_after`](Self::cut_after).
    pub fn crash(&self, loss: Loss) {
        self.state().crash(loss);
    }

    /// Simulates a power cut that loses everything unsynced: data, file lengths and directory entries.
    pub fn power_loss(&self) {
        self.crash(Loss::Everything);
    }

    /// Simulates a failed disk. From now on, every write, sync and change to a directory entry fails. Reads still work.
    pub fn break_down(&self) {
        self.state().broken = true;
    }

    /// Undoes [`break_down`](Self::break_down).
    pub fn repair(&self) {
        self.state().broken = false;
    }

    /// Allows `changes` more changes (writes, resizes, directory updates and syncs), then fails all further ones until
    /// [`crash`](Self::crash) is called. This simulates a machine that stops mid-operation, so the interrupted write is
    /// only partly done.
    pub fn cut_after(&self, changes: u64) {
        self.state().changes_left = Some(changes);
    }

    /// Returns whether the limit set by [`cut_after`](Self::cut_after) has been hit, so that it is time to call
    /// [`crash`](Self::crash).
    #[must_use]
    pub fn is_cut(&self) -> bool {
        self.state().is_cut
    }

    /// Returns the number of modifications made to the disk since it was created.
    #[must_use]
    pub fn changes(&self) -> u64 {
        self.state().changes
    }

    /// Sets the capacity in bytes, or removes the limit if `None`. Existing data is kept.
    pub fn set_capacity(&self, bytes: Option<u64>) {
        self.state().capacity = bytes;
    }

    /// Returns the space used by linked or open files, rounded up to whole 4 KiB pages.
    #[must_use]
    pub fn used_bytes(&self) -> u64 {
        self.state().used_bytes()
    }

    /// Returns the fault configuration.
    #[must_use]
    pub fn faults(&self) -> Faults {
        self.state().injector.plan.clone()
    }

    /// Sets the fault configuration, starting with the next operation.
    pub fn set_faults(&self, faults: Faults) {
        self.state().injector.plan = faults;
    }

    /// Returns counts of the faults injected so far.
    #[must_use]
    pub fn injected(&self) -> InjectedFaults {
        self.state().injector.injected.clone()
    }

    /// Simulates bit rot by XORing the on-disk byte at `offset` with `mask`. Reads see the corruption immediately,
    /// unless the sector has unsynced changes. Returns `false` if the byte does not exist.
    pub fn rot(&self, path: &Path, offset: u64, mask: u8) -> bool {
        self.state().rot(path, offset, mask)
    }

    /// Flips a random bit in the durable contents of a random file under `folder`. Returns the file's path and the
    /// offset of the corruption.
    pub fn rot_somewhere(&self, folder: &Path) -> Option<(PathBuf, u64)> {
        self.state().rot_somewhere(folder)
    }

    /// Makes the sector that contains `offset` unreadable until it is completely overwritten. Returns `false` if the
    /// file does not exist.
    pub fn spoil(&self, path: &Path, offset: u64) -> bool {
        self.state().spoil(path, offset)
    }

    /// Drops the clean pages from the page cache, so that reads reveal any lost or misdirected writes.
    pub fn evict(&self) {
        self.state().make("/".into(), Action::Evict);
    }

    /// Returns the durable contents of the file that is currently at `path`.
    #[must_use]
    pub fn durable(&self, path: &Path) -> Option<Vec<u8>> {
        let state = self.state();
        let ino = state.volume.place(path).ok()?.ino?;
        Some(state.volume.files.get(&ino)?.durable.bytes())
    }

    /// Returns the sorted paths of all files under `folder`.
    #[must_use]
    pub fn files_below(&self, folder: &Path) -> Vec<PathBuf> {
        self.state().files_below(folder)
    }

    /// Starts recording disk operations in a new journal, beginning from the disk's current state.
    pub fn record(&self) {
        let mut state = self.state();
        state.journal = Some(Journal { base: state.volume.clone(), operations: Vec::new() });
    }

    /// Returns the number of disk operations recorded in the journal so far.
    #[must_use]
    pub fn recorded(&self) -> usize {
        self.state().journal.as_ref().map_or(0, |journal| journal.operations.len())
    }

    /// Returns a copy of the disk operations recorded since [`record`](Self::record) was called, without stopping the
    /// recording. The result is empty if recording was never started.
    #[must_use]
    pub fn journal(&self) -> Journal {
        let state = self.state();
        let empty = || Journal { base: state.volume.clone(), operations: Vec::new() };
        state.journal.clone().unwrap_or_else(empty)
    }

    /// Returns and resets the latency accumulated under the configured [`Delays`]. The disk itself never sleeps, so the
    /// caller must wait for this long, as [`SlowInline`] does.
    #[must_use]
    pub fn take_delay(&self) -> Duration {
        std::mem::take(&mut self.state().injector.delay)
    }
}
