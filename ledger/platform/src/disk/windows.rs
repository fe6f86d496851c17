//! File operations on Windows. `docs/guides/windows.md` lists the differences that users can notice.

use std::fs::{File, OpenOptions};
use std::io;
use std::os::windows::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::Path;

/// The flag that `CreateFile` requires in order to open a folder.
const FILE_FLAG_BACKUP_SEMANTICS: u32 = 0x0200_0000;
const ERROR_INVALID_FUNCTION: i32 = 1;
const ERROR_NOT_SUPPORTED: i32 = 50;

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
