//! A disk that fails when a test wants it to. It wraps the real or the simulated disk.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use crate::disk::{Disk, DiskFile, LockGuard, Open};

/// The operations that a [`FailingDisk`] reports to its hook.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operation {
    /// A write to a file.
    Write,
    /// A sync of a file.
    Sync,
    /// Any other change: to a file's length, or to the names in a folder.
    OtherChange,
    /// The query for free space, which is not a change.
    FreeBytes,
    /// Opening a file for reading, which is not a change either.
    OpenToRead,
}

type Hook = dyn Fn(Operation, &Path) -> io::Result<()> + Send + Sync;

/// A disk that fails after a number of changes, or when a hook says so. Clones share the count.
#[derive(Clone)]
pub struct FailingDisk {
    inner: Arc<dyn Disk>,
    changes_left: Arc<AtomicI64>,
    hook: Arc<Hook>,
}

impl FailingDisk {
    /// Creates a disk that allows this many changes and fails all later ones, as if the process had died. A write that
    /// fails in this way is half applied.
    pub fn after(inner: impl Disk, changes: i64) -> Self {
        Self { inner: Arc::new(inner), changes_left: Arc::new(AtomicI64::new(changes)), hook: Arc::new(|_, _| Ok(())) }
    }

    /// Creates a disk that calls `hook` before each operation, and skips the operation if the hook fails.
    pub fn with_hook(
        inner: impl Disk,
        hook: impl Fn(Operation, &Path) -> io::Result<()> + Send + Sync + 'static,
    ) -> Self {
        Self { hook: Arc::new(hook), ..Self::after(inner, i64::MAX) }
    }

    /// Returns the number of changes still allowed. A negative value counts refused changes.
    #[must_use]
    pub fn left(&self) -> i64 {
        self.changes_left.load(Ordering::SeqCst)
    }

    fn count_change(&self) -> io::Result<()> {
        let is_allowed = self.changes_left.fetch_sub(1, Ordering::SeqCst) > 0;
        if is_allowed { Ok(()) } else { Err(io::Error::other("simulated failure")) }
    }

    fn permit(&self, change: Operation, path: &Path) -> io::Result<()> {
        (self.hook)(change, path)?;
        self.count_change()
    }
}

impl fmt::Debug for FailingDisk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FailingDisk").field("changes_left", &self.changes_left).finish_non_exhaustive()
    }
}

impl Disk for FailingDisk {
    fn open(&self, path: &Path, how: Open) -> io::Result<Box<dyn DiskFile>> {
        if how == Open::CreateNew {
            self.permit(Operation::OtherChange, path)?;
        } else if how == Open::Read {
            (self.hook)(Operation::OpenToRead, path)?;
        }
        Ok(Box::new(FailingFile { file: self.inner.open(path, how)?, path: path.to_owned(), disk: self.clone() }))
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<String>> {
        self.inner.list(folder)
    }

    fn create_dir_all(&self, folder: &Path) -> io::Result<()> {
        self.permit(Operation::OtherChange, folder)?;
        self.inner.create_dir_all(folder)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.permit(Operation::OtherChange, to)?;
        self.inner.rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.permit(Operation::OtherChange, path)?;
        self.inner.remove(path)
    }

    fn sync_dir(&self, folder: &Path) -> io::Result<()> {
        self.permit(Operation::OtherChange, folder)?;
        self.inner.sync_dir(folder)
    }

    fn free_bytes(&self, folder: &Path) -> io::Result<u64> {
        (self.hook)(Operation::FreeBytes, folder)?;
        self.inner.free_bytes(folder)
    }

    fn lock(&self, path: &Path) -> io::Result<LockGuard> {
        self.inner.lock(path)
    }
}

#[derive(Debug)]
struct FailingFile {
    file: Box<dyn DiskFile>,
    path: PathBuf,
    disk: FailingDisk,
}

impl DiskFile for FailingFile {
    fn len(&self) -> io::Result<u64> {
        self.file.len()
    }

    fn read_at(&self, buf: &mut [u8], offset: u64) -> io::Result<usize> {
        self.file.read_at(buf, offset)
    }

    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        (self.disk.hook)(Operation::Write, &self.path)?;
        let allowed = self.disk.count_change();
        let length = if allowed.is_ok() { bytes.len() } else { bytes.len() / 2 };
        self.file.write_all_at(&bytes[..length], offset)?;
        allowed
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.disk.permit(Operation::OtherChange, &self.path)?;
        self.file.set_len(len)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.disk.permit(Operation::Sync, &self.path)?;
        self.file.sync_data()
    }
}
