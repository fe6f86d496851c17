//! File operations on Windows. `docs/guides/install.md` lists the differences that users can notice.

use std::fs::{File, OpenOptions};
use std::io;
use std::os::windows::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::Path;
use std::time::Duration;

/// The flag that `CreateFile` requires in order to open a folder.
const FILE_FLAG_BACKUP_SEMANTICS: u32 = 0x0200_0000;
const ERROR_INVALID_FUNCTION: i32 = 1;
const ERROR_ACCESS_DENIED: i32 = 5;
const ERROR_SHARING_VIOLATION: i32 = 32;
const ERROR_NOT_SUPPORTED: i32 = 50;

/// An operation that another process blocks is retried for two seconds.
const RETRIES: u32 = 40;
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// Ignores the mode: a new file inherits the access control list of its folder.
pub(super) fn options_with_mode(_mode: u32) -> OpenOptions {
    OpenOptions::new()
}

/// Reads at an offset. This also moves the file's cursor, which nothing uses.
pub(super) fn read_at(file: &File, buf: &mut [u8], offset: u64) -> io::Result<usize> {
    file.seek_read(buf, offset)
}

pub(super) fn write_all_at(file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
    let mut written = 0;
    while written < bytes.len() {
        match file.seek_write(&bytes[written..], offset + written as u64)? {
            0 => return Err(io::ErrorKind::WriteZero.into()),
            count => written += count,
        }
    }
    Ok(())
}

/// Opens a folder so that it can be synced. `FlushFileBuffers` requires write access.
pub(super) fn open_folder(folder: &Path) -> io::Result<File> {
    OpenOptions::new().write(true).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(folder)
}

/// Flushes a folder's entries. Some file systems, such as network shares, do not support this. The resulting error is
/// ignored, so that a report can still be saved on such a file system.
pub(super) fn sync_folder(folder: &File) -> io::Result<()> {
    match folder.sync_all() {
        Err(error) if matches!(error.raw_os_error(), Some(ERROR_INVALID_FUNCTION | ERROR_NOT_SUPPORTED)) => Ok(()),
        result => result,
    }
}

/// Always fails. Only nodes monitor free space, and they run on Linux.
pub(super) fn free_bytes(_folder: &Path) -> io::Result<u64> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Renames a file. Retries briefly, because virus scanners and search indexers hold new files open for a moment.
pub(super) fn rename(from: &Path, to: &Path) -> io::Result<()> {
    let is_open =
        |error: &io::Error| matches!(error.raw_os_error(), Some(ERROR_ACCESS_DENIED | ERROR_SHARING_VIOLATION));
    retry_while(is_open, || std::fs::rename(from, to))
}

/// Locks a file. Retries briefly, because Windows may release a killed process's locks only after a delay.
pub(super) fn lock(file: &File) -> io::Result<()> {
    retry_while(|error| error.kind() == io::ErrorKind::WouldBlock, || Ok(file.try_lock()?))
}

fn retry_while(is_transient: impl Fn(&io::Error) -> bool, operation: impl Fn() -> io::Result<()>) -> io::Result<()> {
    for _ in 0..RETRIES {
        match operation() {
            Err(error) if is_transient(&error) => std::thread::sleep(RETRY_PAUSE),
            result => return result,
        }
    }
    operation()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::{Disk as _, OsDisk};

    fn drop_soon(value: impl Send + 'static) {
        std::thread::spawn(move || {
            std::thread::sleep(RETRY_PAUSE * 4);
            drop(value);
        });
    }

    #[test]
    fn file_is_replaced_once_a_virus_scanner_has_closed_it() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("state");
        OsDisk.replace(&path, b"one").unwrap();
        let scanner = OpenOptions::new().read(true).share_mode(0).open(&path).unwrap();
        assert!(OsDisk.replace(&path, b"two").is_err());
        drop_soon(scanner);
        OsDisk.replace(&path, b"two").unwrap();
        assert_eq!(OsDisk.read(&path, 3).unwrap(), b"two");
    }

    #[test]
    fn lock_is_acquired_if_it_is_released_after_a_delay() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("LOCK");
        drop_soon(OsDisk.lock(&path).unwrap());
        OsDisk.lock(&path).unwrap();
    }
}
