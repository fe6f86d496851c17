//! Finds out which files a copy has by listing its folders. A national ledger has 25,000 files in about 30 folders, so
//! this is much faster than opening each.

use super::Resource;
use std::collections::hash_map::{Entry, HashMap};
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use tamga_platform::disk::Disk;

/// The files of a copy. Each folder is listed once, so later changes to it are not seen.
#[derive(Debug)]
pub(crate) struct ListedFiles<'a> {
    disk: &'a dyn Disk,
    pub(super) root: &'a Path,
    /// The sorted names in each folder that has been listed.
    folders: Mutex<HashMap<String, Vec<String>>>,
}

impl<'a> ListedFiles<'a> {
    pub(crate) fn new(disk: &'a dyn Disk, root: &'a Path) -> Self {
        Self { disk, root, folders: Mutex::default() }
    }

    pub(crate) fn contains(&self, resource: &Resource) -> io::Result<bool> {
        let address = resource.to_string();
        let (folder, name) = address.rsplit_once('/').unwrap_or(("", &address));
        let mut folders = self.folders.lock().unwrap_or_else(PoisonError::into_inner);
        let names = match folders.entry(folder.to_owned()) {
            Entry::Occupied(listed) => listed.into_mut(),
            Entry::Vacant(unlisted) => unlisted.insert(match self.disk.list(&self.root.join(folder)) {
                Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Vec::new(),
                names => names?,
            }),
        };
        Ok(names.binary_search_by(|other| other.as_str().cmp(name)).is_ok())
    }
}
