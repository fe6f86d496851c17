//! A recording of disk operations, which can reproduce the disk's state after a crash at any point.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::SimDisk;
use super::change::Action;
use super::loss::{CrashResolver, Loss};
use super::volume::Volume;

/// One operation that changed the disk.
#[derive(Debug, Clone)]
pub struct Operation {
    path: PathBuf,
    pub(super) action: Action,
}

impl Operation {
    pub(super) const fn new(path: PathBuf, action: Action) -> Self {
        Self { path, action }
    }

    /// Returns the path of the affected file or folder.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the number of bytes written, or zero if the operation is not a write.
    #[must_use]
    pub fn bytes(&self) -> usize {
        match &self.action {
            Action::Write { bytes, .. } => bytes.len(),
            _ => 0,
        }
    }

    /// Returns whether the operation is a sync of a file or folder.
    #[must_use]
    pub const fn is_sync(&self) -> bool {
        matches!(self.action, Action::Sync { .. } | Action::SyncFolder { .. })
    }
}

impl fmt::Display for Operation {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.path.display();
        match &self.action {
            Action::MakeFolder { .. } => write!(out, "make folder {path}"),
            Action::Create { .. } => write!(out, "create {path}"),
            Action::Rename { to, .. } => write!(out, "rename {path} to …/{}", to.1),
            Action::Remove { .. } => write!(out, "remove {path}"),
            Action::SyncFolder { .. } => write!(out, "sync folder {path}"),
            Action::Write { offset, bytes, .. } => write!(out, "write {} bytes at {offset} of {path}", bytes.len()),
            Action::SetLen { len, .. } => write!(out, "set length {len} of {path}"),
            Action::Sync { .. } => write!(out, "sync {path}"),
            Action::FailSync { .. } => write!(out, "fail to sync {path}"),
            Action::Rot { offset, .. } => write!(out, "rot at {offset} of {path}"),
            Action::Evict => write!(out, "evict"),
        }
    }
}

/// The operations performed since [`SimDisk::record`] was called.
#[derive(Debug, Clone)]
pub struct Journal {
    pub(super) base: Volume,
    pub(super) operations: Vec<Operation>,
}

impl Journal {
    /// Returns the operations in the order in which they were performed.
    #[must_use]
    pub fn operations(&self) -> &[Operation] {
        &self.operations
    }

    /// Returns a cursor at the start of the journal.
    #[must_use]
    pub fn replay(&self) -> Replay<'_> {
        Replay { journal: self, volume: self.base.clone(), done: 0 }
    }
}

/// A cursor for replaying a journal of disk operations. It holds the disk's state after the operations replayed so far.
#[derive(Debug, Clone)]
pub struct Replay<'a> {
    journal: &'a Journal,
    volume: Volume,
    done: usize,
}

impl<'a> Replay<'a> {
    /// Returns the number of operations replayed so far.
    #[must_use]
    pub const fn done(&self) -> usize {
        self.done
    }

    /// Returns the next operation without replaying it.
    #[must_use]
    pub fn next(&self) -> Option<&'a Operation> {
        self.journal.operations.get(self.done)
    }

    /// Replays the next operation. Returns `false` at the end of the journal.
    pub fn step(&mut self) -> bool {
        let Some(next) = self.next() else { return false };
        self.volume.apply(&next.action);
        self.done += 1;
        true
    }

    /// Returns the number of unsynced changes to sectors, file lengths and directory entries. Each corresponds to one
    /// bit in the mask of [`Loss::Chosen`].
    #[must_use]
    pub fn unsynced(&self) -> u32 {
        let mut resolver = CrashResolver::new(Loss::Everything, &[]);
        for file in self.volume.files.values() {
            resolver.strays(file);
            resolver.file(file);
        }
        for folder in self.volume.folders.values() {
            resolver.names(folder);
        }
        resolver.decided()
    }

    /// Returns the disk as it would be after a crash at this point.
    #[must_use]
    pub fn crash(&self, loss: Loss) -> SimDisk {
        self.after(self.volume.clone(), loss)
    }

    /// Simulates a crash in the middle of a write, and returns the resulting disk. If the next operation is a write,
    /// only its first `bytes` bytes are written before the crash.
    #[must_use]
    pub fn crash_within(&self, bytes: usize, loss: Loss) -> SimDisk {
        let mut volume = self.volume.clone();
        if let Some(Operation { action: Action::Write { file, offset, bytes: all, fate }, .. }) = self.next() {
            let bytes = Arc::from(&all[..bytes.min(all.len())]);
            volume.apply(&Action::Write { file: *file, offset: *offset, bytes, fate: *fate });
        }
        self.after(volume, loss)
    }

    fn after(&self, mut volume: Volume, loss: Loss) -> SimDisk {
        volume.lose(loss);
        SimDisk::from_volume(volume, self.done as u64)
    }
}
