//! The file that remembers what a table's columns hold.

use super::Role;
use crate::WorkflowError;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;
use tamga_platform::disk::Disk;
use tamga_tables::read::same_heading;

/// The mapping's name, in an election's folder and in the folder of its imports.
pub const MAPPING_FILE: &str = "columns.toml";
const MAPPING_BYTES_MAX: u64 = 4 << 20;

/// How to read a commission's tables.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Mapping {
    /// Whether an empty cell is zero, in a row that has other votes.
    pub empty_is_zero: bool,
    /// Whether a table without invalid ballots is recorded as having none.
    pub no_invalid: bool,
    /// The role of each column, by its heading. A column without a heading of its own is `#` and its number.
    pub columns: BTreeMap<String, Role>,
}

impl Mapping {
    /// Parses a mapping, which an editor may have saved in another encoding.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, WorkflowError> {
        let text = tamga_keys::decode_text(bytes);
        let parsed = toml::from_slice(text.as_ref().map_or(bytes, |text| text.as_bytes()));
        parsed.map_err(|error| WorkflowError::from_other(error.message()))
    }

    /// Reads the mapping in `folder`. It is empty if the folder has none.
    pub fn from_folder(disk: &dyn Disk, folder: &Path) -> Result<Self, WorkflowError> {
        let path = folder.join(MAPPING_FILE);
        match disk.read(&path, MAPPING_BYTES_MAX) {
            Ok(bytes) => Self::from_bytes(&bytes).map_err(|error| WorkflowError::from_file(&path, error)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Self::default()),
            Err(error) => Err(WorkflowError::from_file(&path, error)),
        }
    }

    pub(crate) fn to_toml(&self) -> String {
        // Serialising strings and flags cannot fail.
        "# What each column holds: docs/guides/publish-protocols.md.\n".to_owned()
            + &toml::to_string(self).unwrap_or_default()
    }

    /// Returns the role of each of a table's columns, as far as the mapping knows it.
    pub(super) fn find_roles(&self, headings: &[String]) -> Vec<Option<Role>> {
        let mut loose: BTreeMap<_, _> = self.columns.iter().map(|(name, role)| (same_heading(name), role)).collect();
        loose.remove("");
        let find = |heading: &String| self.columns.get(heading).or_else(|| loose.get(&same_heading(heading)).copied());
        headings
            .iter()
            .zip(list_keys(headings))
            .map(|(heading, key)| find(&key).or_else(|| find(heading)).cloned())
            .collect()
    }
}

/// Returns the key under which a mapping keeps each column.
pub(super) fn list_keys(headings: &[String]) -> Vec<String> {
    let is_unique = |heading: &String| headings.iter().filter(|other| *other == heading).count() == 1;
    let key = |(index, heading): (usize, &String)| match !heading.is_empty() && is_unique(heading) {
        true => heading.clone(),
        false => format!("{heading}#{}", index + 1),
    };
    headings.iter().enumerate().map(key).collect()
}
