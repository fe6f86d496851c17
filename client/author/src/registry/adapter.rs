//! The interface to the population register.

use super::number::PersonalNumber;
use std::collections::BTreeMap;
use tamga_ledger::ids::{RollLeaf, Tag};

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
