//! A copy of a ledger in a folder.

use super::page::is_wrong_content;
use super::{FetchOutcome, Resource, Source, SourceError, is_page};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::tree::LeafIndex;
use tamga_platform::disk::{Disk, Open};

/// A source that reads a static copy of a ledger from a folder.
#[derive(Debug)]
pub struct DirectorySource {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    name: String,
}

impl DirectorySource {
    /// Creates a source for the copy in `folder`.
    #[must_use]
    pub fn new(disk: Arc<dyn Disk>, folder: &Path) -> Self {
        Self { disk, folder: folder.to_owned(), name: folder.display().to_string() }
    }

    fn beginning(&self, path: &Path) -> Option<Vec<u8>> {
        let mut bytes = vec![0; 512];
        let read = self.disk.open(path, Open::Read).ok()?.read_at(&mut bytes, 0).ok()?;
        bytes.truncate(read);
        Some(bytes)
    }

    fn read(&self, name: &str, max: usize) -> Result<FetchOutcome, SourceError> {
        let path = self.folder.join(name);
        let place = || path.display().to_string();
        match self.disk.read(&path, max as u64) {
            Ok(bytes) => Ok(FetchOutcome::Found(bytes)),
            Err(error) => match error.kind() {
                io::ErrorKind::NotFound | io::ErrorKind::NotADirectory => Ok(FetchOutcome::Absent),
                // The file is too long, but it may be an HTML page that was saved in place of the real file.
                io::ErrorKind::InvalidData => match self.beginning(&path) {
                    Some(page) if is_page(&page) => Ok(FetchOutcome::Found(page)),
                    _ => Err(SourceError::TooLarge { place: place(), max }),
                },
                _ => Err(SourceError::Unreadable { place: place(), what: error.to_string() }),
            },
        }
    }
}

impl Source for DirectorySource {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        match self.read(&resource.to_string(), resource.bytes_max())? {
            // Unlike a web server, a folder has no reason to answer for a file that it does not have.
            FetchOutcome::Found(bytes) if is_wrong_content(resource, &bytes) => {
                Err(SourceError::Page(self.folder.join(resource.to_string()).display().to_string()))
            }
            fetched => Ok(fetched),
        }
    }

    fn document(&self, digest: &Digest, bytes_max: usize) -> Result<FetchOutcome, SourceError> {
        self.read(&format!("documents/{digest}"), bytes_max)
    }

    fn find(&self, _: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        Ok(None)
    }

    fn name(&self) -> &str {
        &self.name
    }
}
