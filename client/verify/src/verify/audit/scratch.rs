//! Temporary files for an audit.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_platform::disk::{Disk, DiskFile, Open};

/// The maximum number of names to try when creating a temporary file.
const NAMES: u32 = 1_000;

/// A folder for an audit's temporary files.
#[derive(Debug, Clone)]
pub struct Scratch {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
}

impl Scratch {
    /// Uses `folder` for temporary files. An audit needs 16 bytes of space per entry and registered voter.
    #[must_use]
    pub fn new(disk: Arc<dyn Disk>, folder: &Path) -> Self {
        Self { disk, folder: folder.to_owned() }
    }

    /// Creates an unlinked file, which disappears when it is closed or the process dies.
    ///
    /// # Errors
    /// Fails if the file cannot be created or unlinked, or if every temporary file name that it tries is already taken.
    pub(super) fn file(&self) -> io::Result<Box<dyn DiskFile>> {
        for number in 0..NAMES {
            let path = self.folder.join(format!("tamga-audit-ids-{number}"));
            match self.disk.open(&path, Open::CreateNew) {
                // A crash before the unlink leaves a harmless empty file.
                Ok(file) => return self.disk.remove(&path).map(|()| file),
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                Err(error) => return Err(error),
            }
        }
        Err(io::ErrorKind::AlreadyExists.into())
    }
}
