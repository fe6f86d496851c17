//! The holders that a station encrypts the shares of its hidden cells for (rules version 4).

use tamga_ledger::codec;
use tamga_ledger::hidden::{EncryptionKey, HolderSet, ProvenCells};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{CellProof, Content, Holders};
use tamga_ledger::record::{RECORD_BYTES_MAX, Record};
use tamga_ledger::state::State;

/// The holders that a station encrypts its shares for.
///
/// Only take their keys from an audited state or a verified entry. An attacker who substituted enough of the keys could
/// read the station's hidden counts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShareRecipients {
    record: RecordId,
    keys: Vec<EncryptionKey>,
    set: HolderSet,
}

impl ShareRecipients {
    /// Returns the holders that the ledger currently names, or `None` if it has not named any.
    #[must_use]
    pub fn from_state(state: &State) -> Option<Self> {
        let holders = state.holders()?;
        Some(Self { record: holders.id, keys: holders.encryption_keys(), set: state.holder_set()? })
    }

    /// Reads the holders from the bytes of a Holders record, or returns `None` for any other record. Pass the last
    /// Holders record that was accepted before the Roll seal, because cell proofs are bound to that record.
    #[must_use]
    pub fn from_record(bytes: &[u8]) -> Option<Self> {
        let header: Record = codec::decode(bytes, RECORD_BYTES_MAX).ok()?;
        let body = Content::decode_as::<Holders>(&header).ok()?;
        let record = RecordId::from_record_bytes(bytes);
        let keys: Vec<EncryptionKey> = body.holders.iter().map(|holder| holder.encryption_key).collect();
        let set = HolderSet::new(header.election, record, body.threshold, &keys).ok()?;
        Some(Self { record, keys, set })
    }

    pub(crate) const fn holder_set(&self) -> &HolderSet {
        &self.set
    }

    /// Returns the body of the CellProof that carries `proof`.
    pub(crate) fn cell_proof(&self, proof: ProvenCells) -> CellProof {
        CellProof { holders: self.record, threshold: self.set.threshold(), encryption_keys: self.keys.clone(), proof }
    }
}
