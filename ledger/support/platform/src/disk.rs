//! The file system interface. It has only the few operations that Tamga needs, so that it can be simulated faithfully.
//!
//! Every implementation follows this contract:
//! - Written bytes are *durable* only after `sync_data` on the same file returns `Ok`. Creating, renaming or removing a
//!   file is durable only after `sync_dir` on its folder returns `Ok`. Folders are durable as soon as `create_dir_all`
//!   returns `Ok`.
//! - After any error from `sync_data` or `sync_dir`, the caller must stop the process (fail-stop). The kernel may have
//!   dropped the dirty pages, so a retry could report success for data that is gone (Rebello et al., ATC 2020).

#[cfg_attr(unix, path = "disk/unix.rs")]
#[cfg_attr(windows, path = "disk/windows.rs")]
mod os;
#[cfg(target_os = "linux")]
mod volume;

use std::any::Any;
use std::fmt::Debug;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// Whether [`Disk::replace`] and [`Disk::rename`] work while the target is open. On Windows, that depends on the file
/// system.
pub const CAN_REPLACE_OPEN_FILES: bool = !cfg!(windows);

/// The access mode for [`Disk::open`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Open {
    /// Opens an existing file for reading.
    Read,
    /// Opens a file for reading and writing, and creates it if it does not exist.
    ReadWrite,
    /// Creates a file for reading and writing. Fails if the file already exists.
    CreateNew,
}

/// A file system, or a part of one.
pub trait Disk: Debug + Send + Sync + 'static {
    /// Opens a file. New files get mode 0600; on Windows they inherit their folder's permissions.
    ///
    /// # Errors
    /// Any operating system error. Callers can rely on the kinds `NotFound` and `AlreadyExists`.
    fn open(&self, path: &Path, how: Open) -> io::Result<Box<dyn DiskFile>>;
    /// Returns the sorted names (not paths) of the files and folders in a folder.
    ///
    /// # Errors
    /// `NotFound` if the folder does not exist.
    fn list(&self, folder: &Path) -> io::Result<Vec<String>>;
    /// Creates a folder and any missing parents, and makes them durable.
    ///
    /// # Errors
    /// Any operating system error. The caller must treat it as fatal (see the module's contract).
    fn create_dir_all(&self, folder: &Path) -> io::Result<()>;
    /// Renames a file, replacing the target atomically.
    ///
    /// # Errors
    /// Any operating system error.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;
    /// Removes a file.
    ///
    /// # Errors
    /// Any operating system error.
    fn remove(&self, path: &Path) -> io::Result<()>;
    /// Makes creations, renames and removals in `folder` durable.
    ///
    /// # Errors
    /// Any error is fatal for the caller (see the module's contract).
    fn sync_dir(&self, folder: &Path) -> io::Result<()>;
    /// Returns the free space, in bytes, available to this process on the file system that holds `folder`.
    ///
    /// # Errors
    /// Any operating system error, or `Unsupported` on Windows.
    fn free_bytes(&self, folder: &Path) -> io::Result<u64>;

    /// Locks `path` exclusively, creating the file if necessary. The lock is held until the guard is dropped or the
    /// process exits.
    ///
    /// # Errors
    /// `WouldBlock` if another process holds the lock, or `Unsupported` if this disk has no locking.
    fn lock(&self, path: &Path) -> io::Result<LockGuard> {
        let _ = path;
        Err(io::ErrorKind::Unsupported.into())
    }

    /// Reads a whole file of at most `max` bytes.
    ///
    /// # Errors
    /// `InvalidData` when the file is larger than `max`.
    fn read(&self, path: &Path, max: u64) -> io::Result<Vec<u8>> {
        let file = self.open(path, Open::Read)?;
        let len = file.len()?;
        if len > max {
            let message = format!("{} is {len} bytes long; the limit is {max}", path.display());
            return Err(io::Error::new(io::ErrorKind::InvalidData, message));
        }
        let mut bytes = vec![0; usize::try_from(len).map_err(io::Error::other)?];
        file.read_exact_at(&mut bytes, 0)?;
        Ok(bytes)
    }

    /// Replaces a file's content atomically and durably: write `path.new`, sync, rename, sync the folder.
    ///
    /// # Errors
    /// Any error is fatal for the caller (see the module's contract).
    fn replace(&self, path: &Path, bytes: &[u8]) -> io::Result<()> {
        let mut staged = path.as_os_str().to_owned();
        staged.push(".new");
        let staged = PathBuf::from(staged);
        let file = self.open(&staged, Open::ReadWrite)?;
        file.set_len(0)?;
        file.write_all_at(bytes, 0)?;
        file.sync_data()?;
        // After a crash here, the old content is intact and the next attempt overwrites `.new`.
        self.rename(&staged, path)?;
        // The parent of a bare file name is empty, and means the current folder.
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
        self.sync_dir(folder.unwrap_or_else(|| Path::new(".")))
    }

    /// Returns the file system that holds `folder`, if this disk can sync all of it at once.
    fn open_volume(&self, folder: &Path) -> Option<Box<dyn Volume>> {
        let _ = folder;
        None
    }
}

/// A whole file system. Syncing it once is several times faster than syncing thousands of small files.
pub trait Volume: Debug + Send + Sync {
    /// Creates a folder and its parents without syncing them.
    ///
    /// # Errors
    /// `CrossesDevices` if the folder is on another file system, which [`sync`](Self::sync) does not cover.
    fn create_dir_all(&self, folder: &Path) -> io::Result<()>;
    /// Makes all files, folders and renames on the file system durable.
    ///
    /// # Errors
    /// Fails if any write to the file system has failed since it was opened.
    fn sync(&self) -> io::Result<()>;
}

/// Returns whether an error was caused by a full disk or an exceeded quota.
#[must_use]
pub fn lacks_room(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

/// A guard that holds the lock taken by [`Disk::lock`] until it is dropped.
pub type LockGuard = Box<dyn Any + Send + Sync>;

/// The buffer size used by [`DiskFile::write_again`].
const REWRITE_BYTES: u64 = 1 << 20;

/// An open file. Offsets are absolute: there is no cursor.
#[expect(clippy::len_without_is_empty, reason = "a length on disk, fallible; nobody asks whether a file is empty")]
pub trait DiskFile: Debug + Send + Sync + 'static {
    /// Returns the file's length in bytes.
    ///
    /// # Errors
    /// Any operating system error.
    fn len(&self) -> io::Result<u64>;
    /// Reads up to `buf.len()` bytes. It reads fewer only at the end of the file.
    ///
    /// # Errors
    /// Any operating system error.
    fn read_at(&self, buf: &mut [u8], offset: u64) -> io::Result<usize>;
    /// Writes all of `bytes`, extending the file if necessary.
    ///
    /// # Errors
    /// Any operating system error. The bytes on disk are then unknown.
    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;
    /// Truncates the file or extends it with zeros.
    ///
    /// # Errors
    /// Any operating system error.
    fn set_len(&self, len: u64) -> io::Result<()>;
    /// Makes all bytes written so far, and the length, durable.
    ///
    /// # Errors
    /// Any error is fatal for the caller (see the module's contract).
    fn sync_data(&self) -> io::Result<()>;

    /// Reads the range `from..to` and writes it back, so that the next sync flushes it.
    ///
    /// Use this on data left by an earlier process. After a failed sync, pages may remain in the page cache, marked
    /// clean, without ever having reached the disk. A sync alone would then report success for data that the next power
    /// cut would lose. Rewriting the pages marks them dirty again.
    ///
    /// # Errors
    /// Any error from reading or writing.
    fn write_again(&self, from: u64, to: u64) -> io::Result<()> {
        let mut at = from;
        while at < to {
            let mut piece = vec![0; usize::try_from((to - at).min(REWRITE_BYTES)).map_err(io::Error::other)?];
            self.read_exact_at(&mut piece, at)?;
            self.write_all_at(&piece, at)?;
            at += piece.len() as u64;
        }
        Ok(())
    }

    /// Fills `buf` or fails with `UnexpectedEof`.
    ///
    /// # Errors
    /// `UnexpectedEof` when the file is shorter.
    fn read_exact_at(&self, buf: &mut [u8], offset: u64) -> io::Result<()> {
        let mut done = 0;
        while done < buf.len() {
            match self.read_at(&mut buf[done..], offset + done as u64)? {
                0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                n => done += n,
            }
        }
        Ok(())
    }
}

/// The operating system's file system.
#[derive(Debug, Clone, Copy, Default)]
pub struct OsDisk;

/// Like [`OsDisk`], but new files are world-readable (mode 0644, subject to the umask). Use it for copies that a web
/// server running as another user will publish.
#[derive(Debug, Clone, Copy, Default)]
pub struct PublicDisk;

impl Disk for PublicDisk {
    fn open(&self, path: &Path, how: Open) -> io::Result<Box<dyn DiskFile>> {
        open_with_mode(path, how, 0o644)
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<String>> {
        OsDisk.list(folder)
    }

    fn create_dir_all(&self, folder: &Path) -> io::Result<()> {
        OsDisk.create_dir_all(folder)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        OsDisk.rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        OsDisk.remove(path)
    }

    fn sync_dir(&self, folder: &Path) -> io::Result<()> {
        OsDisk.sync_dir(folder)
    }

    fn free_bytes(&self, folder: &Path) -> io::Result<u64> {
        OsDisk.free_bytes(folder)
    }

    fn lock(&self, path: &Path) -> io::Result<LockGuard> {
        OsDisk.lock(path)
    }

    #[cfg(target_os = "linux")]
    fn open_volume(&self, folder: &Path) -> Option<Box<dyn Volume>> {
        Some(Box::new(volume::LinuxVolume::open(folder).ok()?))
    }
}

#[derive(Debug)]
struct OsFile(fs::File);

fn open_with_mode(path: &Path, how: Open, mode: u32) -> io::Result<Box<dyn DiskFile>> {
    let mut options = os::options_with_mode(mode);
    options.read(true);
    match how {
        Open::Read => {}
        Open::ReadWrite => {
            options.write(true).create(true).truncate(false);
        }
        Open::CreateNew => {
            options.write(true).create_new(true);
        }
    }
    Ok(Box::new(OsFile(options.open(path)?)))
}

impl Disk for OsDisk {
    fn open(&self, path: &Path, how: Open) -> io::Result<Box<dyn DiskFile>> {
        open_with_mode(path, how, 0o600)
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in fs::read_dir(folder)? {
            names.push(entry?.file_name().to_string_lossy().into_owned());
        }
        names.sort();
        Ok(names)
    }

    fn create_dir_all(&self, folder: &Path) -> io::Result<()> {
        let missing: Vec<&Path> = folder.ancestors().take_while(|path| is_missing(path)).collect();
        // An existing folder may not be durable yet, because its creator may have crashed before syncing it.
        if let Some(there) = folder.ancestors().nth(missing.len()) {
            sync_name(there)?;
        }
        for path in missing.into_iter().rev() {
            match fs::create_dir(path) {
                Err(error) if error.kind() != io::ErrorKind::AlreadyExists || !path.is_dir() => return Err(error),
                _ => sync_name(path)?,
            }
        }
        if folder.is_dir() { Ok(()) } else { Err(io::ErrorKind::NotADirectory.into()) }
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        os::rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        fs::remove_file(path)
    }

    fn sync_dir(&self, folder: &Path) -> io::Result<()> {
        os::sync_folder(&os::open_folder(folder)?)
    }

    fn free_bytes(&self, folder: &Path) -> io::Result<u64> {
        os::free_bytes(folder)
    }

    fn lock(&self, path: &Path) -> io::Result<LockGuard> {
        let file = os::options_with_mode(0o600).read(true).write(true).create(true).truncate(false).open(path)?;
        os::lock(&file)?;
        Ok(Box::new(OsLock(file)))
    }
}

/// A lock that belongs to an open file. It is released when the last handle is closed, even after SIGKILL.
struct OsLock(fs::File);

impl Drop for OsLock {
    /// Unlocks explicitly. A child process that is being spawned holds a copy of the handle until it calls exec, so the
    /// lock would otherwise briefly outlive its guard.
    fn drop(&mut self) {
        let _ = self.0.unlock();
    }
}

fn is_missing(path: &Path) -> bool {
    !path.as_os_str().is_empty()
        && fs::symlink_metadata(path).is_err_and(|error| error.kind() == io::ErrorKind::NotFound)
}

/// Syncs the parent of `folder`, so that the folder's own directory entry is durable. If this user lacks permission to
/// open the parent, the sync is skipped, on the assumption that this process did not create `folder`.
fn sync_name(folder: &Path) -> io::Result<()> {
    let Some(parent) = folder.parent() else { return Ok(()) };
    let parent = if parent.as_os_str().is_empty() { Path::new(".") } else { parent };
    match os::open_folder(parent) {
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Ok(()),
        opened => os::sync_folder(&opened?),
    }
}

impl DiskFile for OsFile {
    fn len(&self) -> io::Result<u64> {
        Ok(self.0.metadata()?.len())
    }

    fn read_at(&self, buf: &mut [u8], offset: u64) -> io::Result<usize> {
        os::read_at(&self.0, buf, offset)
    }

    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        os::write_all_at(&self.0, bytes, offset)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.0.set_len(len)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.0.sync_data()
    }
}

/// The disk for unit tests: a [`SimDisk`](crate::sim_disk::SimDisk), on which all folders exist by default.
#[cfg(any(test, feature = "testing"))]
pub type MemDisk = crate::sim_disk::SimDisk;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn power_loss_drops_unsynced_bytes_and_names() {
        let disk = MemDisk::default();
        let folder = Path::new("/d");
        let kept = Path::new("/d/kept");
        let lost = Path::new("/d/lost");
        let file = disk.open(kept, Open::CreateNew).unwrap();
        file.write_all_at(b"abc", 0).unwrap();
        file.sync_data().unwrap();
        disk.sync_dir(folder).unwrap();
        file.write_all_at(b"def", 3).unwrap();
        disk.open(lost, Open::CreateNew).unwrap().sync_data().unwrap();
        disk.power_loss();
        assert_eq!(disk.read(kept, 10).unwrap(), b"abc");
        assert_eq!(disk.open(lost, Open::Read).unwrap_err().kind(), io::ErrorKind::NotFound);
    }

    #[test]
    fn lock_is_exclusive_until_its_guard_is_dropped() {
        let folder = tempfile::tempdir().unwrap();
        for disk in [&OsDisk as &dyn Disk, &MemDisk::default()] {
            let path = folder.path().join("LOCK");
            let guard = disk.lock(&path).unwrap();
            assert_eq!(disk.lock(&path).map(drop).unwrap_err().kind(), io::ErrorKind::WouldBlock);
            drop(guard);
            disk.lock(&path).unwrap();
        }
    }

    #[test]
    fn dropping_the_guard_releases_a_lock_even_if_a_child_inherited_the_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("LOCK");
        let guard = OsDisk.lock(&path).unwrap().downcast::<OsLock>().unwrap();
        let copy = guard.0.try_clone().unwrap();
        assert!(OsDisk.lock(&path).is_err());
        drop(guard);
        OsDisk.lock(&path).unwrap();
        drop(copy);
    }

    #[test]
    fn replace_is_atomic_and_durable() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("state");
        OsDisk.replace(&path, b"one").unwrap();
        OsDisk.replace(&path, b"two").unwrap();
        assert_eq!(OsDisk.read(&path, 3).unwrap(), b"two");
        assert_eq!(OsDisk.read(&path, 2).unwrap_err().kind(), io::ErrorKind::InvalidData);
        assert_eq!(OsDisk.list(folder.path()).unwrap(), ["state"]);
    }
}
