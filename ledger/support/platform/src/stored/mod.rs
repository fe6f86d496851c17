//! Files that a program keeps for its own later use.
//!
//! Only a file that does not exist is absent. A damaged or unreadable one is an error that names it, so that no caller
//! mistakes it for a fresh start and overwrites it.
//!
//! JSON often still parses after a bit has flipped, so a JSON file holds its checksum in its last line. That line
//! consists of spaces and tabs, which earlier versions and other JSON readers ignore. A file without it is accepted.
//! Any other format whose readers ignore trailing bytes can end with the same checksum.

#![allow(missing_docs, reason = "only Tamga's own crates use these items")]

mod synced_length;

pub use synced_length::SyncedLength;

use crate::disk::Disk;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

const BYTES_MAX: u64 = 256 << 20;
const CHECKSUM_BITS: usize = 64;
/// The maximum number of different damaged versions of one file that are kept.
const COPIES_MAX: u32 = 100;

/// The reason why a stored file cannot be used.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("stored")]
pub enum StoredError {
    #[error("{path} is damaged; keep a copy of it, and restore it from a backup")]
    Damaged { path: PathBuf },
    #[error(
        "{path} is damaged: some of what was saved in it is gone. Keep a copy of it, and restore it from a backup. To \
         continue with what is left, delete {note}"
    )]
    Shortened { path: PathBuf, note: PathBuf },
    #[error("the saved file {path} cannot be read: {error}")]
    Unreadable { path: PathBuf, error: io::Error },
    #[error("the file {path} cannot be saved: {error}")]
    Unwritable { path: PathBuf, error: io::Error },
}

impl StoredError {
    #[must_use]
    pub fn path(&self) -> &Path {
        let (Self::Damaged { path }
        | Self::Shortened { path, .. }
        | Self::Unreadable { path, .. }
        | Self::Unwritable { path, .. }) = self;
        path
    }
}

impl From<StoredError> for io::Error {
    fn from(error: StoredError) -> Self {
        let kind = match &error {
            StoredError::Damaged { .. } | StoredError::Shortened { .. } => ErrorKind::InvalidData,
            StoredError::Unreadable { error, .. } | StoredError::Unwritable { error, .. } => error.kind(),
        };
        Self::new(kind, error)
    }
}

/// A file that is read whole and replaced atomically. Reading returns `None` only if the file does not exist.
#[derive(Debug)]
pub struct StoredFile<'a> {
    disk: &'a dyn Disk,
    path: PathBuf,
    bytes_max: u64,
}

impl<'a> StoredFile<'a> {
    pub fn new(disk: &'a dyn Disk, path: impl Into<PathBuf>) -> Self {
        Self { disk, path: path.into(), bytes_max: BYTES_MAX }
    }

    /// Sets the size above which the file counts as damaged.
    #[must_use]
    pub fn with_limit(self, bytes_max: u64) -> Self {
        Self { bytes_max, ..self }
    }

    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the file whose name is this file's, followed by `suffix`.
    #[must_use]
    pub fn companion(&self, suffix: &str) -> Self {
        let mut path = self.path.clone().into_os_string();
        path.push(suffix);
        Self::new(self.disk, path)
    }

    pub fn read(&self) -> Result<Option<Vec<u8>>, StoredError> {
        match self.disk.read(&self.path, self.bytes_max) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if is_absence(&error) => Ok(None),
            Err(error) if error.kind() == ErrorKind::InvalidData => Err(self.damage()),
            Err(error) => Err(StoredError::Unreadable { path: self.path.clone(), error }),
        }
    }

    /// Reads and decodes the file, which is damaged if `decode` returns `None`.
    pub fn read_with<T>(&self, decode: impl FnOnce(Vec<u8>) -> Option<T>) -> Result<Option<T>, StoredError> {
        self.read()?.map(|bytes| decode(bytes).ok_or_else(|| self.damage())).transpose()
    }

    pub fn read_json<T: DeserializeOwned>(&self) -> Result<Option<T>, StoredError> {
        self.read_checksummed(|json| serde_json::from_slice(json).ok())
    }

    /// Like [`read_with`](Self::read_with), for a file that may end with a checksum.
    pub fn read_checksummed<T>(&self, decode: impl FnOnce(&[u8]) -> Option<T>) -> Result<Option<T>, StoredError> {
        self.read_with(|bytes| decode(strip_checksum(&bytes)?))
    }

    /// Replaces the file atomically and durably, and creates its folder if that is missing.
    pub fn write(&self, bytes: &[u8]) -> Result<(), StoredError> {
        let written = match (self.disk.replace(&self.path, bytes), self.path.parent()) {
            (Err(error), Some(folder)) if error.kind() == ErrorKind::NotFound => {
                self.disk.create_dir_all(folder).and_then(|()| self.disk.replace(&self.path, bytes))
            }
            (written, _) => written,
        };
        written.map_err(|error| self.write_failure(error))
    }

    pub fn write_json(&self, value: &impl Serialize) -> Result<(), StoredError> {
        let mut bytes = serde_json::to_vec(value).map_err(|error| self.write_failure(error.into()))?;
        bytes.push(b'\n');
        self.write_checksummed(bytes)
    }

    /// Like [`write_json`](Self::write_json), for a value that was derived again without reading the file. A damaged or
    /// unreadable file is set aside first.
    pub fn write_derived_json<T: Serialize + DeserializeOwned>(&self, value: &T) -> Result<(), StoredError> {
        if self.read_json::<T>().is_err() {
            self.set_aside()?;
        }
        self.write_json(value)
    }

    /// Like [`write`](Self::write), but appends a checksum.
    pub fn write_checksummed(&self, mut bytes: Vec<u8>) -> Result<(), StoredError> {
        bytes.extend(compute_checksum(&bytes));
        self.write(&bytes)
    }

    /// Copies the file to `NAME.damaged`, or to `NAME.2.damaged` and so on if that holds something else. Returns the
    /// copy's path, after which the file may be replaced, or `None` if there is no file.
    pub fn keep_damaged(&self) -> Result<Option<PathBuf>, StoredError> {
        self.keep_damaged_as(&self.path)
    }

    /// Like [`keep_damaged`](Self::keep_damaged), with `name` as the copy's `NAME`.
    pub fn keep_damaged_as(&self, name: &Path) -> Result<Option<PathBuf>, StoredError> {
        let Some(bytes) = Self::new(self.disk, &self.path).read()? else { return Ok(None) };
        let named = Self::new(self.disk, name);
        for copy in named.damaged_copies() {
            match copy.read()? {
                Some(earlier) if earlier != bytes => continue,
                Some(_) => {}
                None => copy.write(&bytes)?,
            }
            return Ok(Some(copy.path));
        }
        Err(self.damage())
    }

    /// Like [`keep_damaged`](Self::keep_damaged), but renames the file, which may therefore be large or unreadable.
    /// The caller syncs the folder.
    pub fn set_aside(&self) -> Result<(), StoredError> {
        let folder = self.path.parent().unwrap_or_else(|| Path::new("."));
        let names = list_folder(self.disk, folder)?;
        let exists = |file: &Self| names.iter().any(|name| file.path.ends_with(name));
        if !exists(self) {
            return Ok(());
        }
        let free = self.damaged_copies().find(|copy| !exists(copy)).ok_or_else(|| self.damage())?;
        self.disk.rename(&self.path, &free.path).map_err(|error| free.write_failure(error))
    }

    /// Iterates over the files that may hold this file's damaged versions.
    fn damaged_copies(&self) -> impl Iterator<Item = Self> {
        let numbered = (2..=COPIES_MAX).map(move |number| self.companion(&format!(".{number}.damaged")));
        std::iter::once(self.companion(".damaged")).chain(numbered)
    }

    /// Returns the error for contents that fail the caller's own checks.
    #[must_use]
    pub fn damage(&self) -> StoredError {
        StoredError::Damaged { path: self.path.clone() }
    }

    /// Returns the error for a file that must exist and does not.
    #[must_use]
    pub fn absence(&self) -> StoredError {
        StoredError::Unreadable { path: self.path.clone(), error: ErrorKind::NotFound.into() }
    }

    fn write_failure(&self, error: io::Error) -> StoredError {
        StoredError::Unwritable { path: self.path.clone(), error }
    }
}

/// Returns the sorted names in a folder. A folder that does not exist is empty.
pub fn list_folder(disk: &dyn Disk, folder: &Path) -> Result<Vec<String>, StoredError> {
    match disk.list(folder) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        names => names.map_err(|error| StoredError::Unreadable { path: folder.to_owned(), error }),
    }
}

fn is_absence(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
}

fn compute_checksum(content: &[u8]) -> [u8; CHECKSUM_BITS] {
    let digest = blake3::hash(content);
    std::array::from_fn(|bit| if (digest.as_bytes()[bit / 8] >> (bit % 8)) & 1 == 1 { b'\t' } else { b' ' })
}

/// Returns the content before the checksum, or `None` if the two do not match.
fn strip_checksum(bytes: &[u8]) -> Option<&[u8]> {
    match bytes.split_last_chunk::<CHECKSUM_BITS>() {
        Some((content, stated)) if stated.iter().all(|byte| matches!(byte, b' ' | b'\t')) => {
            (*stated == compute_checksum(content)).then_some(content)
        }
        _ => Some(bytes),
    }
}
