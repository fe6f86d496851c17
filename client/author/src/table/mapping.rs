//! The file that remembers what a table's columns hold.

use super::{Encoding, ReadingError, Role};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::Path;
use tamga_platform::disk::Disk;
use tamga_verify::stored::StoredFile;

/// The mapping's name, in an election's folder and in the folder of its imports.
pub const MAPPING_FILE: &str = "columns.toml";
const MAPPING_BYTES_MAX: u64 = 4 << 20;

/// How to read the tables of one source.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Mapping {
    /// The encoding of the source's text files, if the user has named one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encoding: Option<Encoding>,
    /// Whether an empty cell is zero, in a row that has other votes.
    pub empty_is_zero: bool,
    /// Whether a table without invalid ballots is recorded as having none.
    pub no_invalid: bool,
    /// The role of each column, by its heading. A column without a heading of its own is `#` and its number.
    pub columns: BTreeMap<String, Role>,
    /// The code of the spare station that holds each added one, by its name in the table.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub added: BTreeMap<String, String>,
}

impl Mapping {
    /// Parses a mapping, which an editor may have saved in another encoding.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, ReadingError> {
        let text = tamga_keys::decode_text(bytes);
        let parsed = toml::from_slice(text.as_ref().map_or(bytes, |text| text.as_bytes()));
        parsed.map_err(|error| ReadingError::from_other(error.message()))
    }

    /// Replaces the remembered encoding, if the user has named one for this table.
    pub fn name_encoding(&mut self, encoding: Option<Encoding>) {
        self.encoding = encoding.or(self.encoding);
    }

    /// Reads the mapping in `folder`. It is empty if the folder has none.
    pub fn from_folder(disk: &dyn Disk, folder: &Path) -> Result<Self, ReadingError> {
        Self::from_file(disk, &folder.join(MAPPING_FILE))
    }

    /// Reads a saved mapping. It is empty only if the file does not exist.
    pub fn from_file(disk: &dyn Disk, path: &Path) -> Result<Self, ReadingError> {
        let file = StoredFile::new(disk, path).with_limit(MAPPING_BYTES_MAX);
        match file.read()? {
            None => Ok(Self::default()),
            // An empty file is valid TOML, but is never written.
            Some(bytes) if bytes.is_empty() => Err(file.damage().into()),
            Some(bytes) => Self::from_bytes(&bytes)
                .map_err(|error| ReadingError::DamagedMapping { path: path.to_owned(), why: error.to_string() }),
        }
    }

    /// Replaces the saved mapping, unless it is already this one. Returns whether the file was written.
    pub fn save(&self, disk: &dyn Disk, path: &Path) -> Result<bool, ReadingError> {
        let has_changed = Self::from_file(disk, path)? != *self;
        if has_changed {
            StoredFile::new(disk, path).write(self.to_toml().as_bytes())?;
        }
        Ok(has_changed)
    }

    pub fn to_toml(&self) -> String {
        // Serialising strings and flags cannot fail.
        "# What each column holds: docs/guides/publish-protocols.md.\n".to_owned()
            + &toml::to_string(self).unwrap_or_default()
    }
}
