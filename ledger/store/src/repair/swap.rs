//! Atomic replacement of a set of damaged files.
//!
//! Each new file is written next to the old one, with the suffix `.repaired`, and synced. A single journal, `repair`,
//! then lists them all. Once the journal is durable the repair is committed, and the next run will finish it if this
//! one does not. Every step is idempotent.
//!
//! The journal consists of the line `TAMGA/RJ`, a line with the quarantine's path, lines `replace NAME` or `remove
//! NAME`, and a little-endian CRC-32C of all preceding bytes.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tamga_platform::disk::{Disk, Open};

use super::super::error::StoreError;
use super::super::layout::{Folders, seal, unseal};
use super::super::types::CLASS_MAX;

const MAGIC: &[u8] = b"TAMGA/RJ\n";
const STAGED: &str = ".repaired";
const JOURNAL_BYTES_MAX: u64 = 1 << 20;

pub(super) fn journal(folders: &Folders) -> PathBuf {
    folders.root().join("repair")
}

fn staged_path(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(STAGED);
    PathBuf::from(name)
}

/// Returns the quarantine path for a ledger file that is being replaced.
pub(super) fn quarantine_path(folders: &Folders, quarantine: &Path, path: &Path) -> Option<PathBuf> {
    Some(quarantine.join("ledger").join(path.strip_prefix(folders.root()).ok()?))
}

/// Durably creates the parent folders of `path`, which is under `root`.
pub(super) fn create_parents(disk: &Arc<dyn Disk>, root: &Path, path: &Path) -> Result<(), StoreError> {
    let Some(folder) = path.parent() else { return Ok(()) };
    disk.create_dir_all(folder).map_err(StoreError::io("create", folder))?;
    let chain = folder.ancestors().take_while(|above| above.starts_with(root)).chain(root.parent());
    chain.into_iter().try_for_each(|folder| disk.sync_dir(folder).map_err(StoreError::io("sync", folder)))
}

/// A set of pending file replacements and removals.
pub(super) struct Swap<'a> {
    disk: &'a Arc<dyn Disk>,
    folders: &'a Folders,
    quarantine: &'a Path,
    /// The affected paths in the ledger's folder. The flag is `true` if a replacement has been staged for the file, and
    /// `false` if the file is to be removed.
    files: Vec<(PathBuf, bool)>,
}

impl<'a> Swap<'a> {
    pub(super) const fn new(disk: &'a Arc<dyn Disk>, folders: &'a Folders, quarantine: &'a Path) -> Self {
        Self { disk, folders, quarantine, files: Vec::new() }
    }

    /// Writes a file's new contents to a temporary file beside it, ready to replace the original on commit.
    pub(super) fn stage(&mut self, path: &Path, bytes: &[u8]) -> Result<(), StoreError> {
        let new = staged_path(path);
        if let Some(folder) = path.parent() {
            self.disk.create_dir_all(folder).map_err(StoreError::io("create", folder))?;
        }
        let file = self.disk.open(&new, Open::ReadWrite).map_err(StoreError::io("create", &new))?;
        file.set_len(0).and_then(|()| file.write_all_at(bytes, 0)).map_err(StoreError::io("write", &new))?;
        file.sync_data().map_err(StoreError::io("sync", &new))?;
        // A crash here leaves a file that is never read. The next repair overwrites it.
        self.files.push((path.to_owned(), true));
        Ok(())
    }

    /// Schedules a file for removal.
    pub(super) fn remove(&mut self, path: &Path) {
        self.files.push((path.to_owned(), false));
    }

    /// Lists the pending file replacements in the repair journal, then carries them out.
    pub(super) fn commit(self) -> Result<(), StoreError> {
        if self.files.is_empty() {
            return Ok(());
        }
        let mut text = String::from_utf8_lossy(MAGIC).into_owned();
        text.push_str(&format!("{}\n", self.quarantine.display()));
        for (path, new) in &self.files {
            let name = path.strip_prefix(self.folders.root()).unwrap_or(path);
            text.push_str(&format!("{} {}\n", if *new { "replace" } else { "remove" }, name.display()));
            if let Some(folder) = path.parent() {
                self.disk.sync_dir(folder).map_err(StoreError::io("sync", folder))?;
            }
        }
        let path = journal(self.folders);
        // This is the commit point. A crash before it leaves the ledger unchanged.
        self.disk.replace(&path, &seal(text.into_bytes())).map_err(StoreError::io("write", &path))?;
        finish(self.disk, self.folders)
    }
}

/// Finishes the file replacements that an interrupted repair had committed.
///
/// If the journal that lists those replacements is unreadable, the journal is moved to `quarantine` instead. Any files
/// that were not replaced remain damaged, and the current repair will find them.
pub(super) fn resume(disk: &Arc<dyn Disk>, folders: &Folders, quarantine: &Path) -> Result<(), StoreError> {
    let path = journal(folders);
    match finish(disk, folders) {
        Err(error) if error.damage().is_some_and(|fault| fault.path == path) => {}
        done => return done,
    }
    if let Some(aside) = quarantine_path(folders, quarantine, &path) {
        create_parents(disk, quarantine, &aside)?;
        disk.rename(&path, &aside).map_err(StoreError::io("move aside", &path))?;
        sync_parent(disk, &aside)?;
    }
    sync_parent(disk, &path)
}

/// Carries out the file replacements listed in the repair journal, if there is one.
fn finish(disk: &Arc<dyn Disk>, folders: &Folders) -> Result<(), StoreError> {
    let path = journal(folders);
    let bytes = match disk.read(&path, JOURNAL_BYTES_MAX) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(StoreError::io("read", &path)(error)),
    };
    let (quarantine, files) = read_journal(&bytes)
        .ok_or_else(|| StoreError::damaged(&path, 0, None, "the journal of an interrupted repair is unreadable"))?;
    for (name, new) in &files {
        exchange(disk, folders, &quarantine, &folders.root().join(name), *new)?;
    }
    // After a crash before this, the next run finds all the steps above done and removes the journal.
    disk.remove(&path).map_err(StoreError::io("remove", &path))?;
    disk.sync_dir(folders.root()).map_err(StoreError::io("sync", folders.root()))
}

/// Removes staged files left by a repair that never committed. Nothing reads them, but they use disk space and may
/// contain confidential bodies that an erasure would miss.
pub(crate) fn sweep(disk: &Arc<dyn Disk>, folders: &Folders) -> Result<(), StoreError> {
    let classes = (1..=CLASS_MAX).map(|class| folders.class(class));
    let all = [folders.root().to_owned(), folders.entries(), folders.checkpoints(), folders.confidential()];
    for folder in all.into_iter().chain(classes) {
        let names = match disk.list(&folder) {
            Ok(names) => names,
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            Err(error) => return Err(StoreError::io("list", &folder)(error)),
        };
        for name in names.iter().filter(|name| name.ends_with(STAGED) || *name == "repair.new") {
            let path = folder.join(name);
            disk.remove(&path).map_err(StoreError::io("remove", &path))?;
            disk.sync_dir(&folder).map_err(StoreError::io("sync", &folder))?;
        }
    }
    Ok(())
}

fn read_journal(bytes: &[u8]) -> Option<(PathBuf, Vec<(PathBuf, bool)>)> {
    let text = std::str::from_utf8(unseal(bytes)?.strip_prefix(MAGIC)?).ok()?;
    let mut lines = text.lines();
    let quarantine = PathBuf::from(lines.next()?);
    let file = |line: &str| {
        let (what, name) = line.split_once(' ')?;
        let plain = Path::new(name).components().all(|part| matches!(part, std::path::Component::Normal(_)));
        plain.then(|| (PathBuf::from(name), what == "replace"))
    };
    Some((quarantine, lines.map(file).collect::<Option<_>>()?))
}

fn exchange(
    disk: &Arc<dyn Disk>,
    folders: &Folders,
    quarantine: &Path,
    path: &Path,
    replace: bool,
) -> Result<(), StoreError> {
    let new = staged_path(path);
    if !exists(disk, if replace { &new } else { path })? {
        return Ok(()); // Already done before a crash.
    }
    if exists(disk, path)?
        && let Some(aside) = quarantine_path(folders, quarantine, path)
    {
        create_parents(disk, quarantine, &aside)?;
        disk.rename(path, &aside).map_err(StoreError::io("move aside", path))?;
        sync_parent(disk, &aside)?;
        // After a crash here, the old file is in quarantine and the new one is still staged. The next run continues
        // with the rename below.
    }
    if replace {
        disk.rename(&new, path).map_err(StoreError::io("name", path))?;
    }
    sync_parent(disk, path)
}

/// Returns whether a file exists. A file that cannot be opened must not pass for a missing one, because a step of the
/// repair would then be skipped.
pub(super) fn exists(disk: &Arc<dyn Disk>, path: &Path) -> Result<bool, StoreError> {
    match disk.open(path, Open::Read) {
        Ok(_) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(StoreError::io("open", path)(error)),
    }
}

fn sync_parent(disk: &Arc<dyn Disk>, path: &Path) -> Result<(), StoreError> {
    let Some(folder) = path.parent() else { return Ok(()) };
    disk.sync_dir(folder).map_err(StoreError::io("sync", folder))
}

/// Fails if a repair was committed but not finished. Such a ledger must not be opened.
pub(crate) fn refuse_unfinished(disk: &Arc<dyn Disk>, folders: &Folders) -> Result<(), StoreError> {
    let path = journal(folders);
    if !exists(disk, &path)? {
        return Ok(());
    }
    let what = "a repair of this ledger was interrupted; running it again finishes it";
    Err(StoreError::damaged(&path, 0, None, what))
}
