//! Swaps the old ledger and log for the new ones, safely across crashes.
//!
//! `recovering/cluster-epoch` is the commit marker, written once everything else in `recovering/` is durable. Without
//! it, the recovery has not happened, and the folder's contents are overwritten. With it, the recovery can only be
//! completed, never restarted. For each folder whose replacement is still in `recovering/`, the old one is moved aside
//! and the replacement moved in. The marker moves last, and a node refuses to start until it has.

use std::io;
use std::path::{Path, PathBuf};

use tamga_platform::disk::{Disk, Open};

use super::{RecoverError, io};
use crate::roster::epoch::{EPOCH_FILE, NewEpoch};

/// The folder in which the new ledger and log are built.
const BUILDING: &str = "recovering";
/// The folders that a recovery replaces. Everything else in the data folder stays.
const RENEWED: [&str; 2] = ["ledger", "raft"];

/// The paths of the folders that one recovery uses for the old and new ledger and Raft log.
#[derive(Debug)]
pub(super) struct RecoveryFolders {
    data: PathBuf,
    number: u32,
}

/// Returns whether a cluster recovery was interrupted after it had been committed, so that it still has to be finished.
pub(crate) fn is_unfinished(disk: &dyn Disk, data: &Path) -> io::Result<bool> {
    exists(disk, &data.join(BUILDING).join(EPOCH_FILE))
}

fn exists(disk: &dyn Disk, file: &Path) -> io::Result<bool> {
    match disk.open(file, Open::Read) {
        Ok(_) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error),
    }
}

impl RecoveryFolders {
    pub(super) fn new(data: &Path, number: u32) -> Self {
        Self { data: data.to_owned(), number }
    }

    pub(super) fn building(&self) -> PathBuf {
        self.data.join(BUILDING)
    }

    /// Returns the folder in which a recovery keeps the old ledger and Raft log.
    pub(super) fn before(&self) -> PathBuf {
        self.data.join(format!("before-epoch-{}", self.number))
    }

    /// Writes the marker file that commits the recovery. Everything in `recovering/` must already be durable.
    pub(super) fn mark(&self, disk: &dyn Disk, epoch: &NewEpoch) -> Result<(), RecoverError> {
        let path = self.building().join(EPOCH_FILE);
        disk.replace(&path, &epoch.bytes).map_err(io("write", &path))
    }

    /// Completes an interrupted recovery. That recovery must have been started with the same governance decision as
    /// `epoch`. Returns `None` if there is nothing to complete.
    pub(super) fn finish(&self, disk: &dyn Disk, epoch: &NewEpoch) -> Result<Option<PathBuf>, RecoverError> {
        let path = self.building().join(EPOCH_FILE);
        if !is_unfinished(disk, &self.data).map_err(io("look for", &path))? {
            return Ok(None);
        }
        let kept = disk.read(&path, epoch.bytes.len() as u64 + 1).map_err(io("read", &path))?;
        if kept != epoch.bytes {
            let what = "a recovery by another decision was interrupted: finish it with that decision first";
            return Err(RecoverError::Refused(what.to_owned()));
        }
        self.change(disk)?;
        Ok(Some(self.before()))
    }

    /// Swaps in the rebuilt ledger and Raft folders, and moves the old ones aside. If this crashes, the recovery marker
    /// remains and [`RecoveryFolders::finish`] completes the swap.
    pub(super) fn change(&self, disk: &dyn Disk) -> Result<(), RecoverError> {
        let building = self.building();
        let before = self.before();
        disk.create_dir_all(&before).map_err(io("create", &before))?;
        let waiting = disk.list(&building).map_err(io("list", &building))?;
        for name in RENEWED.iter().filter(|name| waiting.iter().any(|waits| waits == *name)) {
            let place = self.data.join(name);
            let there = disk.list(&self.data).map_err(io("list", &self.data))?;
            if there.iter().any(|found| found == name) {
                disk.rename(&place, &before.join(name)).map_err(io("move aside", &place))?;
                disk.sync_dir(&before).map_err(io("sync", &before))?;
                disk.sync_dir(&self.data).map_err(io("sync", &self.data))?;
            }
            // After a crash here, the folder is missing and its replacement is still in `recovering/`.
            disk.rename(&building.join(name), &place).map_err(io("move into", &place))?;
            disk.sync_dir(&self.data).map_err(io("sync", &self.data))?;
            disk.sync_dir(&building).map_err(io("sync", &building))?;
        }
        let mark = building.join(EPOCH_FILE);
        let kept = self.data.join(EPOCH_FILE);
        disk.rename(&mark, &kept).map_err(io("move into", &kept))?;
        disk.sync_dir(&self.data).map_err(io("sync", &self.data))?;
        disk.sync_dir(&building).map_err(io("sync", &building))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::ids::RecordId;
    use tamga_ledger::tree::{Hash, Roots};
    use tamga_platform::disk::OsDisk;
    use tamga_platform::failing_disk::FailingDisk;

    fn decision(byte: u8) -> NewEpoch {
        let roots = Roots { sha256: Hash::new([0; 32]), blake3: Hash::new([0; 32]) };
        let voters = vec![1];
        let learners = Vec::new();
        NewEpoch { number: 2, size: 7, roots, voters, learners, id: RecordId([byte; 32]), bytes: vec![byte; 9].into() }
    }

    /// Creates the folders as a recovery leaves them just before the swap: the old ledger and Raft log, the rebuilt
    /// ones, and the commit marker.
    fn laid_out(data: &Path, epoch: &NewEpoch) -> RecoveryFolders {
        let folders = RecoveryFolders::new(data, epoch.number);
        for (folder, what) in [(data.to_owned(), "old"), (folders.building(), "new")] {
            for name in RENEWED {
                std::fs::create_dir_all(folder.join(name)).unwrap();
                std::fs::write(folder.join(name).join("what"), what).unwrap();
            }
        }
        folders.mark(&OsDisk, epoch).unwrap();
        folders
    }

    #[test]
    fn interrupted_folder_swap_is_finished_and_loses_neither_old_nor_new_data() {
        let epoch = decision(1);
        let mut died = 0;
        for steps in 0.. {
            let folder = tempfile::tempdir().unwrap();
            let folders = laid_out(folder.path(), &epoch);
            assert!(is_unfinished(&OsDisk, folder.path()).unwrap());
            let first = folders.change(&FailingDisk::after(OsDisk, steps));
            died += u32::from(first.is_err());
            // These files must not be used to complete a different decision.
            if is_unfinished(&OsDisk, folder.path()).unwrap() {
                assert!(folders.finish(&OsDisk, &decision(2)).is_err());
            }
            let left = is_unfinished(&OsDisk, folder.path()).unwrap();
            assert_eq!(folders.finish(&OsDisk, &epoch).unwrap().is_some(), left, "{steps}");
            let read = |path: PathBuf| std::fs::read_to_string(path).unwrap();
            for name in RENEWED {
                assert_eq!(read(folder.path().join(name).join("what")), "new", "{steps}");
                assert_eq!(read(folders.before().join(name).join("what")), "old", "{steps}");
            }
            assert_eq!(std::fs::read(folder.path().join(EPOCH_FILE)).unwrap(), epoch.bytes, "{steps}");
            assert!(!is_unfinished(&OsDisk, folder.path()).unwrap());
            if first.is_ok() {
                break;
            }
        }
        assert!(died > 10, "{died}");
    }
}
