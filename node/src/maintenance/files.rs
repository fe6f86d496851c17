//! File operations that several kinds of maintenance share.

use std::io;
use std::path::Path;

use tamga_platform::disk::Disk;

/// Removes every file under `folder`, if it exists. The folders themselves stay.
pub(crate) fn remove_files(disk: &dyn Disk, folder: &Path) -> io::Result<()> {
    match disk.list(folder) {
        Ok(names) => names.iter().try_for_each(|name| remove_files(disk, &folder.join(name))),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        // Listing fails if the path is a file.
        Err(_) => disk.remove(folder),
    }
}
