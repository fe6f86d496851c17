//! Replaces many files with few syncs.
//!
//! ```text
//! write each NAME.new ─► sync the contents ─► rename each to NAME ─► sync the folders
//! ```
//!
//! After a crash, each file is either the old or the new one, but files do not appear in the order in which they were
//! written. Commit the batch before writing a file that vouches for the others.

use super::{MirrorError, PageWriter};
use crate::source::run_concurrently;
use std::collections::{BTreeSet, HashSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tamga_platform::disk::{Disk, DiskFile, Open, Volume};

/// Up to this many files are synced one by one, because syncing a file system also waits for other programs' writes.
const FEW_FILES: usize = 64;
/// The limits of a batch, which bound the work that an interruption loses.
const FILES_MAX: usize = 8_192;
const BYTES_MAX: usize = 256 << 20;

/// A disk on which [`replace`](Disk::replace) creates the file's folder, and is only durable after
/// [`commit`](Self::commit). Until then, only [`open`](Disk::open) on this handle sees the new file. Two threads must
/// not write the same file at once.
#[derive(Debug)]
pub(super) struct FileBatch {
    disk: Arc<dyn Disk>,
    root: PathBuf,
    volume: Option<Box<dyn Volume>>,
    pending: Mutex<PendingFiles>,
}

#[derive(Debug, Default)]
struct PendingFiles {
    paths: HashSet<PathBuf>,
    bytes: usize,
}

impl FileBatch {
    /// Starts a batch of files below the existing folder `root`.
    pub(super) fn new(disk: &Arc<dyn Disk>, root: &Path) -> Self {
        Self {
            disk: Arc::clone(disk),
            root: root.to_owned(),
            volume: disk.open_volume(root),
            pending: Mutex::default(),
        }
    }

    pub(super) fn add(&self, address: &str, bytes: &[u8]) -> Result<(), MirrorError> {
        let path = self.root.join(address);
        self.replace(&path, bytes).map_err(|error| MirrorError::Disk { path, error })
    }

    /// Returns once all files are in place and durable.
    pub(super) fn commit(&self) -> Result<(), MirrorError> {
        self.move_into_place(&mut self.pending()).map_err(|error| MirrorError::Disk { path: self.root.clone(), error })
    }

    fn pending(&self) -> MutexGuard<'_, PendingFiles> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn move_into_place(&self, pending: &mut PendingFiles) -> io::Result<()> {
        // A failed sync must not be retried, so the files are forgotten first.
        let mut paths = Vec::from_iter(std::mem::take(pending).paths);
        paths.sort_unstable_by(|one, other| one.as_os_str().cmp(other.as_os_str()));
        let rename = |path: &PathBuf| self.disk.rename(&staged_path(path), path);
        if let Some(volume) = self.volume.as_ref().filter(|_| paths.len() > FEW_FILES) {
            volume.sync()?;
            let chunks = Vec::from_iter(paths.chunks(FEW_FILES));
            run_concurrently(&chunks, |chunk| chunk.iter().try_for_each(rename), drop)?;
            return volume.sync();
        }
        let sync = |path: &PathBuf| self.disk.open(&staged_path(path), Open::ReadWrite)?.sync_data();
        run_concurrently(&paths, |path| sync(path).and_then(|()| rename(path)), drop)?;
        // The folders themselves may be new too.
        let folders = paths.iter().flat_map(|path| path.ancestors().skip(1));
        let folders: BTreeSet<&Path> = folders.filter(|folder| folder.starts_with(&self.root)).collect();
        run_concurrently(&Vec::from_iter(folders), |folder| self.disk.sync_dir(folder), drop)
    }

    /// Returns the underlying disk, once it has all pending files.
    fn committed_disk(&self) -> io::Result<&dyn Disk> {
        self.move_into_place(&mut self.pending()).map(|()| &*self.disk)
    }
}

fn staged_path(path: &Path) -> PathBuf {
    let mut staged = path.as_os_str().to_owned();
    staged.push(".new");
    staged.into()
}

impl Disk for FileBatch {
    fn replace(&self, path: &Path, bytes: &[u8]) -> io::Result<()> {
        let folder = path.parent().unwrap_or(&self.root);
        match self.volume.as_ref().map(|volume| volume.create_dir_all(folder)) {
            Some(Err(error)) if error.kind() == io::ErrorKind::CrossesDevices => {
                self.disk.create_dir_all(folder)?;
                return self.disk.replace(path, bytes);
            }
            Some(created) => created?,
            None => self.disk.create_dir_all(folder)?,
        }
        // If this write fails, its remains must not be moved into place. Nor can a commit then move the file while it
        // is being written, so threads write different files without holding the lock.
        self.pending().paths.remove(path);
        let file = self.disk.open(&staged_path(path), Open::ReadWrite)?;
        file.write_all_at(bytes, 0)?;
        if file.len()? > bytes.len() as u64 {
            file.set_len(bytes.len() as u64)?;
        }
        drop(file);
        let mut pending = self.pending();
        pending.paths.insert(path.to_owned());
        pending.bytes += bytes.len();
        let is_full = pending.paths.len() >= FILES_MAX || pending.bytes >= BYTES_MAX;
        if is_full { self.move_into_place(&mut pending) } else { Ok(()) }
    }

    fn open(&self, path: &Path, how: Open) -> io::Result<Box<dyn DiskFile>> {
        let pending = self.pending();
        if pending.paths.contains(path) {
            return self.disk.open(&staged_path(path), how);
        }
        drop(pending);
        self.disk.open(path, how)
    }

    /// Does nothing, because `replace` creates the folders.
    fn create_dir_all(&self, _: &Path) -> io::Result<()> {
        Ok(())
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<String>> {
        self.disk.list(folder)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.committed_disk()?.rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.disk.remove(path)
    }

    fn sync_dir(&self, folder: &Path) -> io::Result<()> {
        self.committed_disk()?.sync_dir(folder)
    }

    fn free_bytes(&self, folder: &Path) -> io::Result<u64> {
        self.disk.free_bytes(folder)
    }
}

impl PageWriter for FileBatch {
    fn put(&mut self, address: &str, bytes: &[u8]) -> Result<(), MirrorError> {
        self.add(address, bytes)
    }

    fn flush(&mut self) -> Result<(), MirrorError> {
        self.commit()
    }
}

impl Drop for FileBatch {
    /// Frees the space that a failed update has taken. A file that stays behind is overwritten by the next update.
    fn drop(&mut self) {
        for path in &self.pending().paths {
            let _ = self.disk.remove(&staged_path(path));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_platform::disk::MemDisk;
    use tamga_platform::failing_disk::FailingDisk;

    #[test]
    fn each_file_is_old_or_new_after_a_power_loss_at_any_step() {
        let root = Path::new("/site");
        let names = ["a/1", "a/2", "b/c/3"];
        for steps in 0.. {
            let memory = MemDisk::default();
            let write = |disk: Arc<dyn Disk>, content: &[u8]| {
                let batch = FileBatch::new(&disk, root);
                for name in names {
                    batch.add(name, b"a longer draft")?;
                    batch.add(name, content)?;
                }
                batch.commit()
            };
            write(Arc::new(memory.clone()), b"old").unwrap();
            let is_done = write(Arc::new(FailingDisk::after(memory.clone(), steps)), b"new").is_ok();
            memory.power_loss();
            for name in names {
                let found = memory.read(&root.join(name), 100).unwrap();
                assert!(found == b"new" || (found == b"old" && !is_done), "{name} after {steps} steps: {found:?}");
            }
            if is_done {
                break;
            }
        }
    }
}
