//! Creates commitments for individual cells, and for all the hidden cells of a hand protocol.

use super::batch::UnitSeed;
use super::{CountingError, CountsByConstituency, Opening};
use tamga_ledger::commitment::{self, Blinding, BlindingPurpose, Counts, commit};
use tamga_ledger::definition::Definition;
use tamga_ledger::hidden::CELL_BALLOTS_MAX;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::{Basis, Cell, Constituency, ProtocolBasis};
use tamga_ledger::record::UnitId;

/// Builds the commitments for a hand protocol's cells. Returns one cell for each constituency except `shown`, and
/// the openings (counts and blinding factors) of the cells that have ballots.
///
/// An empty cell gets the group's identity element as its commitment. The blinding factor of any other cell derives
/// from the seed, the election, the unit and that cell's own counts. A correction therefore keeps the commitment, and
/// with it the proof, of each cell that it does not change, while changed counts always get a new blinding factor.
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
    hide_unit_cells(&seed.of_unit(election, unit), unit, definition, counts, shown)
}

/// Like [`hide_cells`], for a seed that has already been derived for this unit and election.
pub(super) fn hide_unit_cells(
    seed: &UnitSeed,
    unit: UnitId,
    definition: &Definition,
    counts: &CountsByConstituency,
    shown: Option<u32>,
) -> Result<(Vec<Cell>, Vec<Opening>), CountingError> {
    let mut cells = Vec::new();
    let mut openings = Vec::new();
    for constituency in hidden_constituencies(definition, counts, shown)? {
        let own_counts = counts.get(&constituency.number).cloned().unwrap_or_default();
        let own_counts = CountsByConstituency::from([(constituency.number, own_counts)]);
        let number = protocol_number(unit, ProtocolBasis::Hand, &own_counts);
        let (mut cell, opening) = commit_hand_cell(seed, number, constituency, counts)?;
        match cell.papers {
            0 => cell.commitment = commitment::sum(&[]),
            1..=CELL_BALLOTS_MAX => openings.push(opening),
            _ => return Err(CountingError::Papers(constituency.number)),
        }
        cells.push(cell);
    }
    Ok((cells, openings))
}

/// Returns the constituencies that get a hidden cell: all except `shown`. Fails if `counts` names an unknown
/// constituency.
fn hidden_constituencies<'a>(
    definition: &'a Definition,
    counts: &CountsByConstituency,
    shown: Option<u32>,
) -> Result<impl Iterator<Item = &'a Constituency>, CountingError> {
    if let Some(unknown) = counts.keys().find(|number| definition.constituency(**number).is_none()) {
        return Err(CountingError::UnknownConstituency(*unknown));
    }
    Ok(definition.constituencies().iter().filter(move |constituency| Some(constituency.number) != shown))
}

/// Builds the commitment for one constituency's cell in a hand protocol. `number` identifies the protocol, and is used
/// to derive the blinding factor.
fn commit_hand_cell(
    seed: &UnitSeed,
    number: u64,
    constituency: &Constituency,
    counts: &CountsByConstituency,
) -> Result<(Cell, Opening), CountingError> {
    let purpose = (BlindingPurpose::Protocol, number);
    let given = counts.get(&constituency.number);
    let (cell, counts, blinding) = commit_cell(seed, purpose, constituency.number, constituency.positions(), given)?;
    Ok((cell, Opening { basis: Basis::Hand, constituency: constituency.number, counts, blinding }))
}

/// Derives the number that is mixed into a hand cell's blinding factor.
///
/// Different counts give different numbers, so two cells only share a blinding factor if they are identical. Anyone
/// with the unit's seed and the counts on paper can recompute this number.
pub(super) fn protocol_number(unit: UnitId, basis: ProtocolBasis, counts: &CountsByConstituency) -> u64 {
    let mut hasher = blake3::Hasher::new_derive_key("tamga 2025 hand protocol number v1");
    hasher.update(&unit.station.to_be_bytes()).update(&unit.unit.to_be_bytes()).update(&[basis as u8]);
    for (constituency, counts) in counts {
        hasher.update(&constituency.to_be_bytes()).update(&(counts.len() as u64).to_be_bytes());
        for count in counts {
            hasher.update(&count.to_be_bytes());
        }
    }
    let mut number = [0; 8];
    hasher.finalize_xof().fill(&mut number);
    u64::from_be_bytes(number)
}

/// Builds the commitment to one cell's counts. If `given` is `None`, all counts are zero. The blinding factor is
/// derived from `seed`, `purpose`, `number` and `constituency`.
pub(super) fn commit_cell(
    seed: &UnitSeed,
    (purpose, number): (BlindingPurpose, u64),
    constituency: u32,
    positions: usize,
    given: Option<&Vec<u64>>,
) -> Result<(Cell, Counts, Blinding), CountingError> {
    let values = given.cloned().unwrap_or_else(|| vec![0; positions]);
    if values.len() != positions {
        return Err(CountingError::Positions { constituency, found: values.len(), due: positions });
    }
    let counts = Counts::new(values).map_err(|error| CountingError::Counts { constituency, error })?;
    let papers = u32::try_from(counts.total()).map_err(|_| CountingError::Papers(constituency))?;
    let short = u16::try_from(constituency).map_err(|_| CountingError::UnknownConstituency(constituency))?;
    let blinding = Blinding::derive(seed.bytes(), number, short, purpose);
    let commitment = commit(&counts, &blinding);
    Ok((Cell { constituency, papers, commitment }, counts, blinding))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn protocol_number_is_deterministic_and_differs_between_protocols() {
        let unit = |station, unit| UnitId { station, unit };
        let counts =
            |counts: &[(u32, &[u64])]| counts.iter().map(|(number, counts)| (*number, counts.to_vec())).collect();
        let all = [
            (unit(1, 1), ProtocolBasis::Hand, counts(&[(1, &[2, 3])])),
            (unit(1, 2), ProtocolBasis::Hand, counts(&[(1, &[2, 3])])),
            (unit(2, 1), ProtocolBasis::Hand, counts(&[(1, &[2, 3])])),
            (unit(1, 1), ProtocolBasis::Recount, counts(&[(1, &[2, 3])])),
            (unit(1, 1), ProtocolBasis::Hand, counts(&[(1, &[3, 2])])),
            (unit(1, 1), ProtocolBasis::Hand, counts(&[(2, &[2, 3])])),
            (unit(1, 1), ProtocolBasis::Hand, counts(&[(1, &[2]), (3, &[])])),
            (unit(1, 1), ProtocolBasis::Hand, counts(&[])),
        ];
        let numbers = || all.iter().map(|(unit, basis, counts)| protocol_number(*unit, *basis, counts));
        let different: std::collections::BTreeSet<u64> = numbers().collect();
        assert_eq!(different.len(), all.len());
        assert!(numbers().eq(numbers()));
    }
}
