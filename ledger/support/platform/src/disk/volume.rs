//! Syncs a whole file system with Linux's `syncfs`, which reports failed writes since Linux 5.8.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

#[derive(Debug)]
pub(super) struct LinuxVolume {
    folder: File,
    device: u64,
}

impl LinuxVolume {
    pub(super) fn open(folder: &Path) -> io::Result<Self> {
        let folder = File::open(folder)?;
        Ok(Self { device: folder.metadata()?.dev(), folder })
    }
}

impl super::Volume for LinuxVolume {
    fn create_dir_all(&self, folder: &Path) -> io::Result<()> {
        let found = fs::metadata(folder).or_else(|_| fs::create_dir_all(folder).and_then(|()| fs::metadata(folder)))?;
        if found.dev() == self.device { Ok(()) } else { Err(io::ErrorKind::CrossesDevices.into()) }
    }

    fn sync(&self) -> io::Result<()> {
        Ok(rustix::fs::syncfs(&self.folder)?)
    }
}
