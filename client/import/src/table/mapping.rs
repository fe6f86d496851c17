//! The file that remembers what a table's columns hold.

use super::{Encoding, ReadingError, Role};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::Path;
use tamga_platform::disk::Disk;
use tamga_platform::stored::StoredFile;
use toml::Value;

/// The mapping's name, in an election's folder and in the folder of its imports.
pub const MAPPING_FILE: &str = "columns.toml";
const MAPPING_BYTES_MAX: u64 = 4 << 20;
/// Stands for a missing answer in a draft. A key with this value is read as if it were absent.
pub const UNANSWERED: &str = "?";

/// When the law publishes a ballot scanner's count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ScannerCounts {
    AtOnce,
    AfterHandCount,
}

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
    /// The row that names the stations, in a table that has a column for each.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stations_row: Option<u64>,
    /// `None` if nobody has said when the law publishes the scanners' counts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scanner_counts: Option<ScannerCounts>,
    /// The answers about the election itself. They go into its definition, so later imports do not read them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub election: BTreeMap<String, String>,
    /// The role of each column, by its heading. A column without a heading of its own is `#` and its number, and
    /// `A - B` is the difference of two columns.
    pub columns: BTreeMap<String, Role>,
    /// The usual spelling of each name that has two. A name that maps to itself is a candidate of its own.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub spellings: BTreeMap<String, String>,
    /// The code of the spare station that holds each added one, by its name in the table.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub added: BTreeMap<String, String>,
}

impl Mapping {
    /// Parses a mapping, which an editor may have saved in another encoding.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, ReadingError> {
        let text = tamga_keys::decode_text(bytes);
        let parsed = toml::from_slice(text.as_ref().map_or(bytes, |text| text.as_bytes()));
        parsed.and_then(Self::from_answers).map_err(|error| ReadingError::from_other(error.message()))
    }

    /// Drops the open questions. Any answer may be written with or without quotation marks.
    fn from_answers(mut table: toml::Table) -> Result<Self, toml::de::Error> {
        let is_answered = |value: &Value| value.as_str() != Some(UNANSWERED);
        table.retain(|_, value| is_answered(value));
        for (_, value) in &mut table {
            match value {
                Value::Table(section) => {
                    section.retain(|_, value| is_answered(value));
                    for (_, number) in section.iter_mut().filter(|(_, value)| value.is_integer()) {
                        *number = number.to_string().into();
                    }
                }
                Value::String(text) => {
                    if let Ok(typed) = text.parse().map(Value::Boolean).or_else(|_| text.parse().map(Value::Integer)) {
                        *value = typed;
                    }
                }
                _ => {}
            }
        }
        table.try_into()
    }

    /// Stores the answer to a question. `key` is a top-level key, `spellings.NAME`, or a key of `[election]`.
    pub fn set_answer(&mut self, key: &str, answer: &str) -> Result<(), ReadingError> {
        let answer = answer.trim().to_owned();
        let top_level = key.replace('-', "_");
        if let Some(name) = key.strip_prefix("spellings.") {
            self.spellings.insert(name.to_owned(), answer);
        } else if ["encoding", "empty_is_zero", "no_invalid", "stations_row", "scanner_counts"].contains(&&*top_level) {
            let mut table = toml::Table::try_from(&*self).unwrap_or_default();
            table.insert(top_level, answer.into());
            *self = Self::from_answers(table).map_err(|error| ReadingError::from_other(error.message()))?;
        } else {
            self.election.insert(key.replace('_', "-"), answer);
        }
        Ok(())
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
