//! An imported roll: the roll leaves of each station, derived from a table of voters. They cannot be linked to people
//! without both the registry's and the commission's key.
//!
//! ```text
//! "tamga roll v1\n" ‖ election id (32) ‖ stations u32 ‖ voters u64
//! per station, ascending:  station u32 ‖ voters u32 ‖ roll leaves (16 each, ascending)
//! BLAKE3 derive_key "tamga 2025 imported roll v1" over all that comes before (32)
//! ```
//!
//! Integers are big-endian. The file is written under a temporary name, and renamed once it is complete and durable.
//! Readers check its digest, order and counts before using it.

use super::adapter::{RegistryAdapter, RegistryError, RollEntry};
use super::number::PersonalNumber;
use super::tag::TagKeys;
use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use tamga_ledger::ids::{Digest, ElectionId, RollLeaf};

/// The maximum number of voters on the rolls of all stations.
pub const VOTERS_MAX: usize = 50_000_000;

const HEADER: &[u8] = b"tamga roll v1\n";
const CONTEXT: &str = "tamga 2025 imported roll v1";
const LEAF_BYTES: usize = 16;

/// Why an imported roll cannot be used.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("imported_roll")]
pub enum ImportedRollError {
    /// An I/O error.
    #[error("the imported roll cannot be read: {0}")]
    Io(#[from] io::Error),
    /// The file is damaged, or is not an imported roll.
    #[error("this is not an imported roll, or it is damaged: {0}; import the roll again")]
    Damaged(&'static str),
    /// The roll belongs to another election.
    #[error("the imported roll belongs to election {found}, not {asked}")]
    OtherElection {
        /// The id of the election that the imported roll belongs to.
        found: ElectionId,
        /// The expected election.
        asked: ElectionId,
    },
}

/// The rolls of all stations.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ImportedRoll {
    election: ElectionId,
    /// The roll leaves of each station's voters, in ascending order. Each voter is on only one roll.
    stations: BTreeMap<u32, Vec<RollLeaf>>,
}

impl ImportedRoll {
    /// Creates the rolls from each voter's roll leaf and station. A repeated voter is kept once. The caller must have
    /// checked that nobody is listed at two stations, and that there are at most [`VOTERS_MAX`] voters.
    #[must_use]
    pub fn from_voters(election: ElectionId, voters: impl IntoIterator<Item = (RollLeaf, u32)>) -> Self {
        let mut stations: BTreeMap<u32, Vec<RollLeaf>> = BTreeMap::new();
        for (leaf, station) in voters {
            stations.entry(station).or_default().push(leaf);
        }
        for leaves in stations.values_mut() {
            leaves.sort_unstable();
            leaves.dedup();
        }
        Self { election, stations }
    }

    /// Returns the election's id.
    #[must_use]
    pub const fn election(&self) -> &ElectionId {
        &self.election
    }

    /// Returns each station's roll as a sorted list of roll leaves.
    #[must_use]
    pub const fn stations(&self) -> &BTreeMap<u32, Vec<RollLeaf>> {
        &self.stations
    }

    /// Returns the total number of voters.
    #[must_use]
    pub fn voters(&self) -> u64 {
        self.stations.values().map(|leaves| leaves.len() as u64).sum()
    }

    /// Writes the roll followed by its digest, and returns the digest.
    ///
    /// # Errors
    /// Any error from the writer.
    pub fn write(&self, writer: &mut impl Write) -> io::Result<Digest> {
        let mut out = HashingStream { inner: writer, hasher: blake3::Hasher::new_derive_key(CONTEXT) };
        out.write_all(HEADER)?;
        out.write_all(self.election.as_ref())?;
        // The casts fit: there are at most VOTERS_MAX voters, and every station has at least one.
        out.write_all(&(self.stations.len() as u32).to_be_bytes())?;
        out.write_all(&self.voters().to_be_bytes())?;
        for (station, leaves) in &self.stations {
            out.write_all(&station.to_be_bytes())?;
            out.write_all(&(leaves.len() as u32).to_be_bytes())?;
            for leaf in leaves {
                out.write_all(&leaf.0)?;
            }
        }
        let digest = Digest(*out.hasher.finalize().as_bytes());
        out.inner.write_all(&digest.0)?;
        out.inner.flush()?;
        Ok(digest)
    }

    /// Reads and validates a roll that [`Self::write`] wrote.
    ///
    /// # Errors
    /// [`ImportedRollError`] if reading fails, or the header, counts, order or digest are wrong.
    pub fn read(reader: &mut impl Read) -> Result<(Self, Digest), ImportedRollError> {
        let damaged = |what| Err(ImportedRollError::Damaged(what));
        let mut input = HashingStream { inner: reader, hasher: blake3::Hasher::new_derive_key(CONTEXT) };
        if input.take::<14>()?.as_slice() != HEADER {
            return damaged("it begins otherwise");
        }
        let election = ElectionId(input.take()?);
        let count = u32::from_be_bytes(input.take()?);
        let voters = u64::from_be_bytes(input.take()?);
        if voters > VOTERS_MAX as u64 || u64::from(count) > voters {
            return damaged("it claims more voters or stations than are possible");
        }
        let mut stations = BTreeMap::new();
        let mut read = 0_u64;
        for _ in 0..count {
            let station = u32::from_be_bytes(input.take()?);
            let here = u32::from_be_bytes(input.take()?);
            read += u64::from(here);
            if here == 0 || read > voters || stations.last_key_value().is_some_and(|(last, _)| *last >= station) {
                return damaged("stations or their voters are not as announced");
            }
            // Do not preallocate from the untrusted count.
            let mut leaves: Vec<RollLeaf> = Vec::new();
            for _ in 0..here {
                let leaf = RollLeaf(input.take::<LEAF_BYTES>()?);
                if leaves.last().is_some_and(|last| *last >= leaf) {
                    return damaged("leaves do not ascend");
                }
                leaves.push(leaf);
            }
            stations.insert(station, leaves);
        }
        let digest = Digest(*input.hasher.finalize().as_bytes());
        let mut stated = [0; 32];
        input.inner.read_exact(&mut stated)?;
        if read != voters || stated != digest.0 || input.inner.read(&mut [0])? != 0 {
            return damaged("its digest does not fit");
        }
        Ok((Self { election, stations }, digest))
    }

    /// Converts the roll into a registry that can look voters up. This needs both of the secret keys from which tags
    /// are derived.
    ///
    /// # Errors
    /// [`ImportedRollError::OtherElection`] if the keys are for another election.
    pub fn into_registry(self, keys: TagKeys) -> Result<ImportedRegistry, ImportedRollError> {
        if self.election != *keys.election() {
            return Err(ImportedRollError::OtherElection { found: self.election, asked: *keys.election() });
        }
        Ok(ImportedRegistry { keys, roll: self })
    }
}

/// A registry backed by an imported roll.
#[derive(Debug)]
pub struct ImportedRegistry {
    keys: TagKeys,
    roll: ImportedRoll,
}

impl RegistryAdapter for ImportedRegistry {
    fn find(&self, number: &PersonalNumber) -> Result<Option<RollEntry>, RegistryError> {
        let tag = self.keys.tag(number);
        let leaf = tag.roll_leaf();
        let home = self.roll.stations.iter().find(|(_, leaves)| leaves.binary_search(&leaf).is_ok());
        Ok(home.map(|(station, _)| RollEntry { tag, home_station: *station }))
    }

    fn rolls(&self) -> Result<BTreeMap<u32, Vec<RollLeaf>>, RegistryError> {
        Ok(self.roll.stations.clone())
    }
}

/// A reader or writer that hashes the bytes passing through it.
struct HashingStream<'a, T> {
    inner: &'a mut T,
    hasher: blake3::Hasher,
}

impl<T: Write> HashingStream<'_, T> {
    fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.hasher.update(bytes);
        self.inner.write_all(bytes)
    }
}

impl<T: Read> HashingStream<'_, T> {
    fn take<const N: usize>(&mut self) -> io::Result<[u8; N]> {
        let mut bytes = [0; N];
        self.inner.read_exact(&mut bytes)?;
        self.hasher.update(&bytes);
        Ok(bytes)
    }
}
