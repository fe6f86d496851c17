//! The copy of the election that a station keeps in its folder so that it can start offline.
//!
//! The file is replaced atomically and authenticated with a key derived from the device's key, so someone who has only
//! the disk cannot change the definition or mark a forged voter list as verified.

use crate::support::error::{CliResult, library_error};
use crate::support::files::replace_file;
use ed25519_dalek::SigningKey;
use minicbor::{Decode, Encode};
use std::io;
use std::path::Path;
use std::sync::Arc;
use tamga_ledger::definition::Definition;
use tamga_ledger::history::History;
use tamga_ledger::ids::{Digest, ElectionId};
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;
use zeroize::Zeroizing;

pub(super) const SAVED_ELECTION_FILE: &str = "election";
const HEADER: &[u8] = b"tamga station election v1\n";
const BYTES_MAX: u64 = 64 << 20;

/// The data that the station read from the ledger and verified on earlier runs.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(super) struct SavedElection {
    /// The genesis entry.
    #[n(0)]
    #[cbor(with = "minicbor::bytes")]
    pub(super) genesis: Vec<u8>,
    /// The organisations' governance decisions, with their proofs.
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    pub(super) history: Vec<u8>,
    #[n(2)]
    pub(super) definition: Definition,
    /// The id and address of the node that the ledger was read from.
    #[n(3)]
    pub(super) node: Option<(u32, String)>,
    /// The BLAKE3 digest of the last offline voter list that was accepted, or zeros if there was none. It is `None`
    /// only in a folder of an earlier release, which did not record its unsigned list.
    #[n(4)]
    pub(super) verified_pack: Option<Digest>,
}

impl SavedElection {
    /// Reads the saved election data from the station's folder. Fails with [`io::ErrorKind::InvalidData`] if the file
    /// is damaged or belongs to another device or election.
    pub(super) fn read(disk: &dyn Disk, folder: &Path, key: &SigningKey, election: &ElectionId) -> io::Result<Self> {
        let bytes = disk.read(&folder.join(SAVED_ELECTION_FILE), BYTES_MAX)?;
        let decode = || {
            let (tag, body) = bytes.strip_prefix(HEADER)?.split_first_chunk::<32>()?;
            (authenticate(key, election, body) == *tag).then(|| minicbor::decode(body).ok())?
        };
        decode().ok_or_else(|| io::ErrorKind::InvalidData.into())
    }

    pub(super) fn write(
        &self,
        disk: &Arc<dyn Disk>,
        folder: &Path,
        key: &SigningKey,
        election: &ElectionId,
    ) -> CliResult {
        let body = minicbor::to_vec(self).map_err(|error| library_error(error.to_string()))?;
        replace_file(
            disk,
            &folder.join(SAVED_ELECTION_FILE),
            &[HEADER, authenticate(key, election, &body).as_bytes(), &body].concat(),
        )
    }

    /// Rebuilds the election's keys and trust policy from the saved genesis entry and history, verifying both against
    /// the pinned genesis digest.
    pub(super) fn trust(&self, election: &ElectionId) -> Result<Trust, tamga_verify::verify::VerifyError> {
        Ok(Trust::from_entry(&self.genesis, election)?.follow(&History::from_bytes(&self.history)?)?)
    }

    /// Replaces the saved history of governance decisions with `history`, unless the saved one is newer. The saved
    /// history can be newer if `history` came from a lagging node or an outdated copy of the ledger.
    pub(super) fn update_history(&mut self, history: &History) {
        let last_leaf = |history: &History| history.steps.last().map(|step| step.leaf);
        if last_leaf(history) >= last_leaf(&History::from_bytes(&self.history).unwrap_or_default()) {
            self.history = history.to_bytes();
        }
    }
}

fn authenticate(key: &SigningKey, election: &ElectionId, body: &[u8]) -> blake3::Hash {
    let mac_key = Zeroizing::new(blake3::derive_key("tamga station election v1", key.as_bytes()));
    blake3::Hasher::new_keyed(&mac_key).update(election.as_ref()).update(body).finalize()
}
