//! Stream adapters for files on a [`Disk`]: sequential reads and atomic writes.

use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use tamga_platform::disk::{Disk, DiskFile, Open};

/// Reads a file sequentially from its start.
#[derive(Debug)]
pub struct FileReader {
    file: Box<dyn DiskFile>,
    at: u64,
}

impl FileReader {
    /// Opens a file for reading.
    ///
    /// # Errors
    /// Returns the disk's error if the file cannot be opened.
    pub fn open(disk: &dyn Disk, path: &Path) -> io::Result<Self> {
        Ok(Self { file: disk.open(path, Open::Read)?, at: 0 })
    }

    /// Returns the file's length in bytes.
    ///
    /// # Errors
    /// Returns the disk's error if the length cannot be read.
    pub fn len_bytes(&self) -> io::Result<u64> {
        self.file.len()
    }
}

impl Read for FileReader {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        let read = self.file.read_at(buf, self.at)?;
        self.at += read as u64;
        Ok(read)
    }
}

/// An unbuffered writer that creates a file atomically. It writes to a temporary file with the suffix `.new`, which
/// [`StagedFile::finish`] renames. A leftover temporary file is overwritten by the next attempt.
#[derive(Debug)]
pub struct StagedFile {
    file: Box<dyn DiskFile>,
    at: u64,
    staged: PathBuf,
    path: PathBuf,
}

impl StagedFile {
    /// Creates or truncates the temporary file for `path`.
    ///
    /// # Errors
    /// Returns the disk's error if it cannot be created.
    pub fn create(disk: &dyn Disk, path: &Path) -> io::Result<Self> {
        let mut staged = path.as_os_str().to_owned();
        staged.push(".new");
        let staged = PathBuf::from(staged);
        let file = disk.open(&staged, Open::ReadWrite)?;
        file.set_len(0)?;
        Ok(Self { file, at: 0, staged, path: path.to_owned() })
    }

    /// Syncs the file and renames it to its final name.
    ///
    /// # Errors
    /// Returns the disk's error if syncing or renaming fails. The final name never refers to a partial file.
    pub fn finish(self, disk: &dyn Disk) -> io::Result<()> {
        self.file.sync_data()?;
        // After a crash here, only the temporary file exists.
        disk.rename(&self.staged, &self.path)?;
        let folder = self.path.parent().filter(|folder| !folder.as_os_str().is_empty());
        disk.sync_dir(folder.unwrap_or_else(|| Path::new(".")))
    }

    /// Abandons the write and deletes the temporary file.
    pub fn discard(self, disk: &dyn Disk) {
        // If this fails, the next attempt overwrites the leftover file.
        let _ = disk.remove(&self.staged);
    }
}

impl Write for StagedFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write_all_at(bytes, self.at)?;
        self.at += bytes.len() as u64;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
