//! The sources of a definition's files: a folder, or the files built into the program.

use super::shipped::ShippedElection;
use crate::document::{DOCUMENT_BYTES_MAX, FileLocation, Problems};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use tamga_platform::disk::Disk;

/// Reads the files that a definition refers to, by their path relative to it.
pub trait DefinitionSource {
    /// Returns a file's contents.
    ///
    /// # Errors
    /// A human-readable message if the file cannot be read.
    fn read(&self, name: &str) -> Result<Vec<u8>, String>;
}

/// A folder on disk that holds a definition's files.
#[derive(Debug)]
pub struct DefinitionFolder<'a> {
    disk: &'a dyn Disk,
    folder: PathBuf,
}

impl<'a> DefinitionFolder<'a> {
    /// Creates a reader for the folder that contains the definition's main file. Also returns the main file's name.
    #[must_use]
    pub fn from_main_file(disk: &'a dyn Disk, file: &Path) -> (Self, String) {
        let folder = file.parent().unwrap_or_else(|| Path::new("")).to_owned();
        let name = file.file_name().map_or_else(String::new, |name| name.to_string_lossy().into_owned());
        (Self { disk, folder }, name)
    }
}

impl DefinitionSource for DefinitionFolder<'_> {
    fn read(&self, name: &str) -> Result<Vec<u8>, String> {
        let path = self.folder.join(name);
        self.disk.read(&path, DOCUMENT_BYTES_MAX).map_err(|error| format!("cannot read {}: {error}", path.display()))
    }
}

impl DefinitionSource for ShippedElection {
    fn read(&self, name: &str) -> Result<Vec<u8>, String> {
        let file = self.files.iter().find(|(file, _)| *file == name);
        file.map(|(_, bytes)| bytes.to_vec()).ok_or_else(|| format!("{name} is not built into the program"))
    }
}

/// Reads a file as text. If that fails, the error is reported at the place in the definition that references the file.
pub(super) fn read_text(
    files: &dyn DefinitionSource,
    name: &str,
    at: &FileLocation,
    problems: &mut Problems,
) -> Option<String> {
    let read = files.read(name).and_then(|bytes| {
        // UTF-8 is left as it is: other line ends could change the digest of a decree that is written out in the file.
        let utf16 = |error: std::string::FromUtf8Error| {
            tamga_keys::decode_text(error.as_bytes()).map(|text| text.as_str().to_owned())
        };
        String::from_utf8(bytes).or_else(|error| utf16(error).ok_or_else(|| format!("{name} is not UTF-8")))
    });
    read.map_err(|what| problems.add(at.problem(&what))).ok()
}

/// The contents of a definition's files, including the main file, by file name.
pub type DefinitionFiles = BTreeMap<String, String>;
