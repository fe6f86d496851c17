//! The folder of a saved state and its shelf: what its files are called, and whether a read from one has failed.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use tamga_platform::disk::Disk;

const HEAD: &str = "head";
const JOURNAL: &str = "journal";
const SHELF: &str = "shelf";

/// Where a state is saved and shelved. One state at a time may use it.
#[derive(Debug)]
pub struct Folder {
    disk: Arc<dyn Disk>,
    path: PathBuf,
    failure: OnceLock<String>,
}

impl Folder {
    /// Touches nothing yet: the folder is made when something is written.
    #[must_use]
    pub fn new(disk: Arc<dyn Disk>, path: PathBuf) -> Arc<Self> {
        Arc::new(Self { disk, path, failure: OnceLock::new() })
    }

    /// The disk on which it lies.
    #[must_use]
    pub fn disk(&self) -> &dyn Disk {
        self.disk.as_ref()
    }

    /// The folder itself.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The head of the saved state.
    #[must_use]
    pub fn head(&self) -> PathBuf {
        self.path.join(HEAD)
    }

    /// The first read from the shelf that failed. Every answer of the state since then may be false.
    #[must_use]
    pub fn failure(&self) -> Option<&str> {
        self.failure.get().map(String::as_str)
    }

    /// Remembers a failed read, and removes the head: no later start shall rely on the same file.
    pub(super) fn fail(&self, name: &str, what: &str) {
        if self.failure.set(format!("{} {what}", self.path.join(name).display())).is_ok() {
            // If the head stays, the same read fails again after the next start, and this is tried again.
            let _ = self.disk.remove(&self.head()).and_then(|()| self.disk.sync_dir(&self.path));
        }
    }

    /// A number that no file has in its name, and that is above `last`.
    pub(super) fn number_after(&self, last: u32) -> io::Result<u32> {
        let names = self.disk.list(&self.path)?;
        let highest = names.iter().filter_map(|name| number_in(name)).fold(last, u32::max);
        highest.checked_add(1).ok_or_else(|| io::Error::other("no number is left for the files of a shelf"))
    }

    /// Removes journals and files of shelves, except these.
    ///
    /// # Errors
    /// Those of the disk.
    pub fn sweep(&self, kept: &[String]) -> io::Result<()> {
        let names = self.disk.list(&self.path)?;
        let mut left_over = names.iter().filter(|name| number_in(name).is_some() && !kept.contains(name));
        // A file that comes back after a crash is named by nothing, and goes with the next sweep.
        left_over.try_for_each(|name| self.disk.remove(&self.path.join(name)))
    }
}

/// The journal that goes on behind the shelf of this number; 0 is no shelf.
pub(crate) fn journal_name(shelf: u32) -> String {
    if shelf == 0 { JOURNAL.to_owned() } else { format!("{JOURNAL}-{shelf}") }
}

pub(super) fn table_name(shelf: u32, kind: &str) -> String {
    format!("{SHELF}-{shelf}-{kind}")
}

/// The number of the shelf to which a file belongs; none for any other file.
fn number_in(name: &str) -> Option<u32> {
    let mut words = name.split('-');
    match (words.next()?, words.next()) {
        (JOURNAL, None) => Some(0),
        (JOURNAL | SHELF, Some(number)) => number.parse().ok(),
        _ => None,
    }
}
