//! The working folder of one run.

use crate::error::{RunResult, io_error};
use std::path::{Path, PathBuf};
use tamga_platform::disk::{Disk as _, OsDisk};

/// The folder that holds all of a run's files. It is removed on drop unless `keep` is set.
#[derive(Debug)]
pub struct Folder {
    /// Where the folder is.
    pub path: PathBuf,
    /// Whether the folder outlives the run.
    pub keep: bool,
}

impl Folder {
    /// Sets up the folder for a run. If `wanted` is given, that folder must be empty and is kept after the run.
    /// Otherwise a temporary folder is created.
    pub fn new(wanted: Option<&Path>, program: &str) -> RunResult<Self> {
        let (path, keep) = match wanted {
            Some(path) => (path.to_owned(), true),
            None => (std::env::temp_dir().join(format!("tamga-{program}-{}", std::process::id())), false),
        };
        OsDisk.create_dir_all(&path).map_err(io_error(format!("create {}", path.display())))?;
        let path = path.canonicalize().map_err(io_error(format!("find {}", path.display())))?;
        let listing = std::fs::read_dir(&path).map_err(io_error(format!("read {}", path.display())))?;
        if listing.count() > 0 {
            return Err(format!(
                "{} is not empty; refusing to overwrite another run's keys and ledgers",
                path.display()
            )
            .into());
        }
        Ok(Self { path, keep })
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        if !self.keep {
            // A failed cleanup is not worth reporting at the end of a run.
            let _ = std::fs::remove_dir_all(&self.path);
        }
    }
}
