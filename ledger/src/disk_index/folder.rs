//! The folder that holds a saved state and its on-disk index: file names, and tracking of failed reads.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use tamga_platform::disk::Disk;

const HEAD: &str = "head";
const JOURNAL: &str = "journal";
const INDEX_PREFIX: &str = "shelf";

/// The folder in which a state and its on-disk index are stored. Only one state may use it at a time.
#[derive(Debug)]
pub struct StateFolder {
    disk: Arc<dyn Disk>,
    path: PathBuf,
    failure: OnceLock<String>,
}

impl StateFolder {
    /// Creates a handle to the state folder at `path`, without touching the disk. The folder is created on the first
    /// write.
    #[must_use]
    pub fn new(disk: Arc<dyn Disk>, path: PathBuf) -> Arc<Self> {
        Arc::new(Self { disk, path, failure: OnceLock::new() })
    }

    /// Returns the disk that holds the folder.
    #[must_use]
    pub fn disk(&self) -> &dyn Disk {
        self.disk.as_ref()
    }

    /// Returns the folder's path.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the path of the saved state's head file, which lists the state's other files.
    #[must_use]
    pub fn head(&self) -> PathBuf {
        self.path.join(HEAD)
    }

    /// Returns the first error from reading the on-disk index, if any. Anything computed from the judging state after
    /// that error may be wrong.
    #[must_use]
    pub fn failure(&self) -> Option<&str> {
        self.failure.get().map(String::as_str)
    }

    /// Records that an index file could not be read. Also deletes the saved state's head file, so that the damaged
    /// index is not loaded again after a restart.
    pub(super) fn fail(&self, name: &str, what: &str) {
        if self.failure.set(format!("{} {what}", self.path.join(name).display())).is_ok() {
            // If the removal fails, the same read will fail after the next start and we will try again.
            let _ = self.disk.remove(&self.head()).and_then(|()| self.disk.sync_dir(&self.path));
        }
    }

    /// Returns an unused index generation number: one that exceeds both `last` and every number in the folder's file
    /// names.
    pub(super) fn number_after(&self, last: u32) -> io::Result<u32> {
        let names = self.disk.list(&self.path)?;
        let highest = names.iter().filter_map(|name| number_in(name)).fold(last, u32::max);
        highest.checked_add(1).ok_or_else(|| io::Error::other("no number is left for the files of a shelf"))
    }

    /// Removes all journals and index files except those in `kept`.
    ///
    /// # Errors
    /// Fails if the folder cannot be listed or a file cannot be removed.
    pub fn sweep(&self, kept: &[String]) -> io::Result<()> {
        let names = self.disk.list(&self.path)?;
        let mut left_over = names.iter().filter(|name| number_in(name).is_some() && !kept.contains(name));
        // No sync is needed: a file that reappears after a crash is unreferenced, and the next sweep removes it.
        left_over.try_for_each(|name| self.disk.remove(&self.path.join(name)))
    }
}

/// Returns the file name of the journal of changes made since this index generation was flushed. Generation 0 means
/// that there is no index.
pub(crate) fn journal_name(generation: u32) -> String {
    if generation == 0 { JOURNAL.to_owned() } else { format!("{JOURNAL}-{generation}") }
}

pub(super) fn table_name(generation: u32, kind: &str) -> String {
    format!("{INDEX_PREFIX}-{generation}-{kind}")
}

/// Parses the generation number from the name of a journal or index file. Returns `None` for any other name.
fn number_in(name: &str) -> Option<u32> {
    let mut words = name.split('-');
    match (words.next()?, words.next()) {
        (JOURNAL, None) => Some(0),
        (JOURNAL | INDEX_PREFIX, Some(number)) => number.parse().ok(),
        _ => None,
    }
}
