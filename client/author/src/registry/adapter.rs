//! The interface to the population register, and a file-backed implementation.

use super::number::PersonalNumber;
use super::roll_file::{RollFileError, SortedRoll, read_roll};
use super::tag::TagKeys;
use crate::streams::FileReader;
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::path::Path;
use tamga_ledger::ids::{RollLeaf, Tag};
use tamga_platform::disk::Disk;

/// A voter's entry in the registry. It does not implement `Debug`, because it holds the tag.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct RollEntry {
    /// The voter's tag.
    pub tag: Tag,
    /// The station whose roll lists the voter.
    pub home_station: u32,
}

/// Why a registry cannot answer.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("registry")]
pub enum RegistryError {
    /// The roll file is unreadable or invalid.
    #[error(transparent)]
    RollFile(#[from] RollFileError),
    /// The registry behind the adapter is temporarily unavailable.
    #[error("the registry is not responding: {0}; try again")]
    Unavailable(String),
    /// The registry refused this device.
    #[error("the registry refuses this device: check the station, unit and key against the device's card")]
    Refused,
    /// The ledger has revoked this device's key.
    #[error("the registry refuses this device because its key has been revoked; tell the commission")]
    Revoked,
}

/// An interface to the population register, limited to the queries that an election needs.
pub trait RegistryAdapter: Send + Sync {
    /// Looks up a voter by personal number. Returns `None` if the voter is not on the roll.
    ///
    /// # Errors
    /// [`RegistryError::Unavailable`] if the register cannot be reached.
    fn find(&self, number: &PersonalNumber) -> Result<Option<RollEntry>, RegistryError>;

    /// Returns the roll of every station that has voters. The stations, and the values on each roll, are in ascending
    /// order.
    ///
    /// # Errors
    /// [`RegistryError::Unavailable`] if the register cannot be reached.
    fn rolls(&self) -> Result<BTreeMap<u32, Vec<RollLeaf>>, RegistryError>;
}

/// A registry whose roll was read from a file. It stores 20 bytes per voter, and no personal numbers.
#[derive(Debug)]
pub struct FileRegistry {
    keys: TagKeys,
    roll: SortedRoll,
}

impl FileRegistry {
    /// Reads the roll from a reader.
    ///
    /// # Errors
    /// [`RollFileError`] if the roll is unreadable or has any invalid line. Nothing is imported in that case.
    pub fn read(reader: impl BufRead, keys: TagKeys) -> Result<Self, RollFileError> {
        Ok(Self { roll: read_roll(reader, &keys)?, keys })
    }

    /// Reads the roll from a file.
    ///
    /// # Errors
    /// [`RollFileError`] if the file is unreadable or has any invalid line. Nothing is imported in that case.
    pub fn open(disk: &dyn Disk, path: &Path, keys: TagKeys) -> Result<Self, RollFileError> {
        let file = FileReader::open(disk, path).map_err(|error| RollFileError::Io { line: 0, error })?;
        Self::read(BufReader::with_capacity(1 << 16, file), keys)
    }

    /// Returns the total number of voters.
    #[must_use]
    pub fn voters(&self) -> usize {
        self.roll.len()
    }
}

impl RegistryAdapter for FileRegistry {
    fn find(&self, number: &PersonalNumber) -> Result<Option<RollEntry>, RegistryError> {
        let tag = self.keys.tag(number);
        let index = self.roll.binary_search_by_key(&tag.roll_leaf(), |(leaf, _)| *leaf);
        let entry = index.ok().and_then(|index| self.roll.get(index));
        Ok(entry.map(|(_, home_station)| RollEntry { tag, home_station: *home_station }))
    }

    fn rolls(&self) -> Result<BTreeMap<u32, Vec<RollLeaf>>, RegistryError> {
        let mut rolls: BTreeMap<u32, Vec<RollLeaf>> = BTreeMap::new();
        for (leaf, station) in &self.roll {
            rolls.entry(*station).or_default().push(*leaf);
        }
        Ok(rolls)
    }
}
