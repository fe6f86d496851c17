//! A device's disk for a whole day: a simulated disk, plus a plain map for promise files.
//!
//! A device stores each promise in its own small file. The simulated disk tracks the sectors and names of every file to
//! model crashes, and with 400,000 files that took CPU time from the nodes. A promise is written durably in one call,
//! and the simulation cuts power only between calls, so a plain map behaves the same. The spool, from which a device
//! recovers, stays on the simulated disk.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tamga_platform::disk::{Disk, DiskFile, LockGuard, MemDisk, Open};

type Promises = BTreeMap<OsString, Box<[u8]>>;

/// An in-memory disk that simulates power loss. To save CPU time, files that hold promises bypass the simulation and
/// are kept in a plain map.
#[derive(Debug, Default)]
pub struct DeviceDisk {
    simulated: MemDisk,
    promises: Mutex<Promises>,
}

impl DeviceDisk {
    /// Simulates a power loss by discarding unsynced data. Deleted promise files always stay deleted, which is one of
    /// the outcomes that a real disk allows.
    pub(crate) fn power_loss(&self) {
        self.simulated.power_loss();
    }

    fn promises(&self) -> MutexGuard<'_, Promises> {
        self.promises.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn is_promise(path: &Path) -> bool {
    path.as_os_str().as_encoded_bytes().ends_with(b".promise")
}

impl Disk for DeviceDisk {
    fn replace(&self, path: &Path, bytes: &[u8]) -> io::Result<()> {
        if !is_promise(path) {
            return self.simulated.replace(path, bytes);
        }
        self.promises().insert(path.into(), bytes.into());
        Ok(())
    }

    fn read(&self, path: &Path, max: u64) -> io::Result<Vec<u8>> {
        match self.promises().get(path.as_os_str()) {
            Some(bytes) if bytes.len() as u64 > max => Err(io::ErrorKind::InvalidData.into()),
            Some(bytes) => Ok(bytes.to_vec()),
            None => self.simulated.read(path, max),
        }
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        if !is_promise(path) {
            return self.simulated.remove(path);
        }
        self.promises().remove(path.as_os_str()).map(drop).ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<String>> {
        let mut names = self.simulated.list(folder)?;
        let promises = self.promises();
        let here = promises.keys().map(Path::new).filter(|path| path.parent() == Some(folder));
        names.extend(here.filter_map(|path| Some(path.file_name()?.to_str()?.to_owned())));
        names.sort_unstable();
        Ok(names)
    }

    fn open(&self, path: &Path, how: Open) -> io::Result<Box<dyn DiskFile>> {
        if is_promise(path) {
            return Err(io::Error::new(io::ErrorKind::Unsupported, "promises are read and written whole here"));
        }
        self.simulated.open(path, how)
    }

    fn create_dir_all(&self, folder: &Path) -> io::Result<()> {
        self.simulated.create_dir_all(folder)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.simulated.rename(from, to)
    }

    fn sync_dir(&self, folder: &Path) -> io::Result<()> {
        self.simulated.sync_dir(folder)
    }

    fn free_bytes(&self, folder: &Path) -> io::Result<u64> {
        self.simulated.free_bytes(folder)
    }

    fn lock(&self, path: &Path) -> io::Result<LockGuard> {
        self.simulated.lock(path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_same_files_as_on_the_simulated_disk() {
        let folder = Path::new("/d");
        let kept = Path::new("/d/a.promise");
        let gone = Path::new("/d/z.promise");
        let write = |disk: &dyn Disk| {
            disk.create_dir_all(folder).unwrap();
            disk.replace(kept, b"kept").unwrap();
            disk.replace(gone, b"gone").unwrap();
            disk.remove(gone).unwrap();
            disk.replace(&folder.join("records"), b"synced").unwrap();
            disk.open(&folder.join("records"), Open::ReadWrite).unwrap().write_all_at(b"not synced", 0).unwrap();
        };
        let found = |disk: &dyn Disk| {
            let read = |name: String| (disk.read(&folder.join(&name), 99).unwrap(), name);
            disk.list(folder).unwrap().into_iter().map(read).collect::<Vec<_>>()
        };
        let ours = DeviceDisk::default();
        let simulated = MemDisk::default();
        write(&ours);
        write(&simulated);
        ours.power_loss();
        simulated.power_loss();
        assert_eq!(found(&ours), found(&simulated));
        assert_eq!(found(&ours).len(), 2);
    }
}
