//! Attacks on hidden cells whose seed has leaked or is easy to guess.
//!
//! The derivations repeat those of the station program, as an attacker's would. The planted leaks in `secrecy.rs` fail
//! if the two drift apart.

use super::cells::{ExposedBallots, SINGLE_BALLOTS, claim_cell, count_ballots};
use super::knowledge::{AttackerKnowledge, CommittedCell};
use std::collections::BTreeSet;
use tamga_ledger::commitment::{Blinding, BlindingPurpose, Counts, commit, sum};
use tamga_ledger::kinds::{Basis, ProtocolBasis};
use tamga_ledger::record::UnitId;

type Seed = [u8; 32];

/// Searches for the seeds from which each unit derives the blinding factors of its scanner's and its hand count.
pub(super) fn open_with_leaked_seeds(seen: &AttackerKnowledge) -> Vec<ExposedBallots> {
    let mut found = Vec::new();
    for (unit, cells) in &seen.cells {
        for basis in Basis::ALL {
            let cells: Vec<&CommittedCell> = cells.iter().filter(|cell| cell.basis == basis).collect();
            let mut candidates = list_candidates(seen, *unit, basis).into_iter();
            let Some(seed) = candidates.find(|seed| is_units_seed(seen, *unit, &cells, seed)) else { continue };
            for cell in cells.iter().filter(|cell| cell.papers > 0 && cell.papers < seen.minimum) {
                let counts = open_single_ballot(seen, *unit, cell, &seed).unwrap_or_default();
                found.push(claim_cell("a seed that slipped out", *unit, cell, counts));
            }
        }
    }
    found
}

/// Returns a few obvious values and the 32-byte strings in a unit's records. Each is tried as the content of a seed
/// file, and as the unit's own seed, which its audit code prints.
///
/// Trying a seed on a hand count takes one commitment for each ballot position, so the many strings in identifications
/// are only tried on the scanner's count.
fn list_candidates(seen: &AttackerKnowledge, unit: UnitId, basis: Basis) -> Vec<Seed> {
    let strings = if basis == Basis::Machine { &seen.strings } else { &seen.members_strings };
    let mut candidates: BTreeSet<Seed> = strings.get(&unit).cloned().unwrap_or_default();
    for cell in seen.cells.get(&unit).into_iter().flatten() {
        candidates.remove(&cell.commitment.to_bytes());
    }
    let hashed_number = *blake3::hash(&unit.station.to_be_bytes()).as_bytes();
    candidates.extend([[0; 32], [unit.station as u8; 32], seen.election.0, hashed_number]);
    candidates.into_iter().flat_map(|seed| [seed, derive_unit_seed(seen, unit, &seed)]).collect()
}

fn derive_unit_seed(seen: &AttackerKnowledge, unit: UnitId, seed: &Seed) -> Seed {
    let input = [seed, &seen.election.0[..], &unit.station.to_be_bytes(), &unit.unit.to_be_bytes()].concat();
    blake3::derive_key("tamga 2026 seed of a unit's batches v1", &input)
}

/// Returns whether `seed` reproduces the blinding factor with which the unit opened these `cells`. If it has not opened
/// them, checks whether the seed opens a cell with a single ballot.
fn is_units_seed(seen: &AttackerKnowledge, unit: UnitId, cells: &[&CommittedCell], seed: &Seed) -> bool {
    let is_scanned = cells.first().is_some_and(|cell| cell.basis == Basis::Machine);
    let mut openings = seen.statements.iter().filter(|one| one.basis == Basis::Machine && one.blinding.is_some());
    if is_scanned && let Some(own) = openings.find(|one| one.units.len() == 1 && one.units.contains(&unit)) {
        let batches = cells.iter().filter(|cell| cell.constituency == own.constituency);
        let sum = batches.map(|cell| derive_blinding(unit, cell, &[], seed)).reduce(|sum, one| sum.add(&one));
        return sum.map(|sum| sum.reveal()) == own.blinding;
    }
    let single = cells.iter().find(|cell| cell.papers == 1);
    single.is_some_and(|cell| open_single_ballot(seen, unit, cell, seed).is_some())
}

/// Returns the blinding factor that a cell has if it holds `counts`. Those of a scanner do not depend on the counts.
fn derive_blinding(unit: UnitId, cell: &CommittedCell, counts: &[u64], seed: &Seed) -> Blinding {
    let constituency = u16::try_from(cell.constituency).unwrap_or(0);
    if cell.basis == Basis::Machine {
        return Blinding::derive(seed, cell.number, constituency, BlindingPurpose::BallotBatch);
    }
    let mut hasher = blake3::Hasher::new_derive_key("tamga 2025 hand protocol number v1");
    hasher.update(&unit.station.to_be_bytes()).update(&unit.unit.to_be_bytes()).update(&[ProtocolBasis::Hand as u8]);
    hasher.update(&cell.constituency.to_be_bytes()).update(&(counts.len() as u64).to_be_bytes());
    for count in counts {
        hasher.update(&count.to_be_bytes());
    }
    let mut number = [0; 8];
    hasher.finalize_xof().fill(&mut number);
    Blinding::derive(seed, u64::from_be_bytes(number), constituency, BlindingPurpose::Protocol)
}

/// Recovers the vote in a single-ballot cell from the unit's seed. Returns `None` if the seed is wrong, or if the cell
/// does not have exactly one ballot.
fn open_single_ballot(seen: &AttackerKnowledge, unit: UnitId, cell: &CommittedCell, seed: &Seed) -> Option<Vec<u64>> {
    if cell.papers != 1 {
        return None;
    }
    let positions = seen.definition.constituency(cell.constituency)?.positions();
    let no_ballot = Counts::new(vec![0]).ok()?;
    let mask = |counts: &[u64]| commit(&no_ballot, &derive_blinding(unit, cell, counts, seed));
    let scanner_mask = (cell.basis == Basis::Machine).then(|| mask(&[]));
    SINGLE_BALLOTS.iter().take(positions).enumerate().find_map(|(choice, ballot)| {
        let counts = count_ballots(positions, &[choice]);
        (sum(&[scanner_mask.unwrap_or_else(|| mask(&counts)), *ballot]) == cell.commitment).then_some(counts)
    })
}
