//! The photographs: one file for each, named by its digest.
//!
//! A photograph is written to `incoming/`, synced, and renamed into `images/`, without any lock. Only then may an event
//! name it. A crash therefore leaves at most a file that nothing refers to.

use crate::inbox::{IMAGES_FOLDER, INCOMING_FOLDER};
use crate::{Inbox, InboxError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_ledger::documents::{FILE_BYTES_MAX, MediaType, digest_file};
use tamga_ledger::ids::Digest;
use tamga_platform::disk::{Disk, DiskFile, Open};
use tamga_platform::entropy::random_bytes;
use tamga_platform::stored::StoredFile;

/// Photographs are refused when less space is free, so that the typists' work can still be saved.
pub(crate) const FREE_BYTES_MIN: u64 = 64 << 20;

/// A temporary file, which keeps a slow upload out of memory. It is removed when it is dropped.
pub(crate) struct Spool {
    // The file is closed before it is removed, as Windows requires.
    file: Box<dyn DiskFile>,
    size: u64,
    name: TemporaryName,
}

struct TemporaryName {
    disk: Arc<dyn Disk>,
    path: PathBuf,
}

impl Drop for TemporaryName {
    fn drop(&mut self) {
        // The file may have been renamed. If it stays behind, the server removes it when it next starts.
        let _ = self.disk.remove(&self.path);
    }
}

impl Spool {
    pub(crate) fn append(&mut self, bytes: &[u8]) -> Result<(), InboxError> {
        self.file.write_all_at(bytes, self.size)?;
        self.size += bytes.len() as u64;
        Ok(())
    }

    pub(crate) fn read(&self) -> Result<Vec<u8>, InboxError> {
        let mut bytes = vec![0; self.size as usize];
        self.file.read_exact_at(&mut bytes, 0)?;
        Ok(bytes)
    }
}

impl Inbox {
    pub(crate) fn spool(&self) -> Result<Spool, InboxError> {
        // Windows does not report the free space.
        if self.disk().free_bytes(self.folder()).is_ok_and(|free| free < FREE_BYTES_MIN) {
            return Err(InboxError::DiskFull);
        }
        let name = hex::encode(random_bytes::<16>(&*self.platform().entropy));
        let path = self.folder().join(INCOMING_FOLDER).join(name);
        let file = self.disk().open(&path, Open::CreateNew)?;
        Ok(Spool { file, size: 0, name: TemporaryName { disk: Arc::clone(&self.platform().disk), path } })
    }

    /// Removes a photograph's metadata, stores it durably, and returns the digest of what was stored.
    pub fn store_image(&self, bytes: &[u8]) -> Result<Digest, InboxError> {
        if !MediaType::from_start(bytes).is_image() {
            return Err(InboxError::NotAnImage);
        }
        let image = tamga_pictures::prepare_image(bytes)?;
        let digest = digest_file(&image);
        let mut spool = self.spool()?;
        spool.append(&image)?;
        let Spool { file, name, .. } = spool;
        file.sync_data()?;
        drop(file);
        self.disk().rename(&name.path, &self.image_path(&digest))?;
        self.journal().stop_on_error(self.disk().sync_dir(&self.folder().join(IMAGES_FOLDER)))?;
        Ok(digest)
    }

    /// Reads a photograph, and checks it against its digest.
    pub fn read_image(&self, digest: &Digest) -> Result<Vec<u8>, InboxError> {
        let file = StoredFile::new(self.disk(), self.image_path(digest)).with_limit(FILE_BYTES_MAX as u64);
        file.read_with(|bytes| (digest_file(&bytes) == *digest).then_some(bytes))?.ok_or(InboxError::MissingImage)
    }

    /// Fails unless a photograph is stored. Within a transaction, this excludes a race with [`erase`](Self::erase).
    pub(crate) fn require_image(&self, digest: &Digest) -> Result<(), InboxError> {
        self.disk().open(&self.image_path(digest), Open::Read).map(drop).map_err(explain_missing)
    }

    fn image_path(&self, digest: &Digest) -> PathBuf {
        self.folder().join(IMAGES_FOLDER).join(digest.to_string())
    }

    /// Writes a photograph again, because its file's time is that of its upload.
    pub(crate) fn rewrite_image(&self, digest: &Digest) -> Result<(), InboxError> {
        let file = StoredFile::new(self.disk(), self.image_path(digest));
        Ok(file.read()?.map_or(Ok(()), |bytes| file.write(&bytes))?)
    }

    /// Removes the temporary files. They are not overwritten, because an upload may still be using its file.
    pub(crate) fn remove_unfinished_uploads(&self) -> io::Result<()> {
        let folder = self.folder().join(INCOMING_FOLDER);
        // A file that cannot be removed has just been renamed, or is in use and will be removed by its upload.
        self.disk().list(&folder)?.iter().for_each(|name| drop(self.disk().remove(&folder.join(name))));
        Ok(())
    }
}

/// Erases the files of a folder that `is_selected` accepts by name, and returns their number.
pub(crate) fn erase_files(disk: &dyn Disk, folder: &Path, is_selected: impl Fn(&str) -> bool) -> io::Result<usize> {
    let mut names = disk.list(folder)?;
    names.retain(|name| is_selected(name));
    for name in &names {
        match erase_file(disk, &folder.join(name)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
    }
    disk.sync_dir(folder)?;
    Ok(names.len())
}

/// Overwrites a file and removes it. The file is renamed first, so that a kill cannot leave zeros under its name.
fn erase_file(disk: &dyn Disk, path: &Path) -> io::Result<()> {
    let doomed = path.with_extension("erased");
    if doomed != path {
        disk.rename(path, &doomed)?;
    }
    let file = disk.open(&doomed, Open::ReadWrite)?;
    file.write_all_at(&vec![0; file.len()? as usize], 0)?;
    file.sync_data()?;
    drop(file);
    disk.remove(&doomed)
}

fn explain_missing(error: io::Error) -> InboxError {
    if error.kind() == io::ErrorKind::NotFound { InboxError::MissingImage } else { error.into() }
}
