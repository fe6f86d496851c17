//! A hand protocol's hidden cells under rules version 4, and the holders that their shares are encrypted for.

use super::batch::UnitSeed;
use super::cells::{commit_cell, protocol_number};
use super::{CountingError, CountsByConstituency, Opening};
use tamga_ledger::codec;
use tamga_ledger::commitment::{self, BlindingPurpose};
use tamga_ledger::definition::Definition;
use tamga_ledger::hidden::{CELL_BALLOTS_MAX, EncryptionKey, HolderSet, ProvenCells};
use tamga_ledger::ids::{ElectionId, RecordId};
use tamga_ledger::kinds::{Basis, Body as _, Cell, CellProof, Holders, Kind, ProtocolBasis};
use tamga_ledger::record::{RECORD_BYTES_MAX, Record, UnitId};
use tamga_ledger::state::State;

/// Commits a hand protocol's cells under rules version 4. Returns one cell for each constituency except `shown`, and
/// the openings of the cells that have ballots.
///
/// An empty cell gets the identity as its commitment. The blinding of any other cell derives from the seed, the
/// election, the unit and that cell's own counts. A correction therefore keeps the commitment, and with it the proof,
/// of each cell that it does not change, while changed counts always get a new blinding.
///
/// # Errors
/// [`CountingError`] if the counts name an unknown constituency, have the wrong number of positions or are too large.
pub fn hide_cells(
    seed: &UnitSeed,
    election: &ElectionId,
    unit: UnitId,
    definition: &Definition,
    counts: &CountsByConstituency,
    shown: Option<u32>,
) -> Result<(Vec<Cell>, Vec<Opening>), CountingError> {
    if let Some(unknown) = counts.keys().find(|number| definition.constituency(**number).is_none()) {
        return Err(CountingError::UnknownConstituency(*unknown));
    }
    let seed = seed.of_unit(election, unit);
    let mut cells = Vec::new();
    let mut openings = Vec::new();
    for known in definition.constituencies().iter().filter(|known| Some(known.number) != shown) {
        let constituency = known.number;
        let given = counts.get(&constituency);
        let alone = CountsByConstituency::from([(constituency, given.cloned().unwrap_or_default())]);
        let purpose = (BlindingPurpose::Protocol, protocol_number(unit, ProtocolBasis::Hand, &alone));
        let (mut cell, counts, blinding) = commit_cell(&seed, purpose, constituency, known.positions(), given)?;
        match cell.papers {
            0 => cell.commitment = commitment::sum(&[]),
            1..=CELL_BALLOTS_MAX => openings.push(Opening { basis: Basis::Hand, constituency, counts, blinding }),
            _ => return Err(CountingError::Papers(constituency)),
        }
        cells.push(cell);
    }
    Ok((cells, openings))
}

/// The holders that a station encrypts its shares for.
///
/// Whoever has the secrets of enough of these keys can read the station's hidden counts, so only take them from an
/// audited state or a verified entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShareRecipients {
    record: RecordId,
    keys: Vec<EncryptionKey>,
    set: HolderSet,
}

impl ShareRecipients {
    /// Returns the holders in force, or `None` if the ledger has not named any.
    #[must_use]
    pub fn from_state(state: &State) -> Option<Self> {
        let holders = state.holders()?;
        Some(Self { record: holders.id, keys: holders.encryption_keys(), set: state.holder_set()? })
    }

    /// Reads the holders from the bytes of a Holders record, or returns `None` for any other record. Proofs are bound
    /// to the last Holders record that was accepted before the Roll seal.
    #[must_use]
    pub fn from_record(bytes: &[u8]) -> Option<Self> {
        let header: Record = codec::decode(bytes, RECORD_BYTES_MAX).ok()?;
        let body = Holders::from_bytes(&header.body).ok().filter(|_| header.kind == Kind::Holders as u16)?;
        let record = RecordId::of(bytes);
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
