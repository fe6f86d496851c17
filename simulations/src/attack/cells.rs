//! Attacks on hidden cells: subtracting published totals, and opening commitments that have no blinding.

use super::knowledge::{AttackerKnowledge, CommittedCell, Statement};
use super::seeds::open_with_leaked_seeds;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;
use tamga_ledger::commitment::{Blinding, Commitment, Counts, POSITIONS_MAX, commit, sum};
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::UnitId;

/// For each ballot position, the commitment to a single ballot without a blinding factor. Adding these is much faster
/// than committing to each guess.
pub(super) static SINGLE_BALLOTS: LazyLock<Vec<Commitment>> = LazyLock::new(|| {
    let unblinded = |position| {
        let counts = Counts::new(count_ballots(POSITIONS_MAX, &[position])).ok()?;
        Some(commit(&counts, &Blinding::from_canonical_bytes([0; 32]).ok()?))
    };
    (0..POSITIONS_MAX).map_while(unblinded).collect()
});

/// Returns the number of votes for each position, given the position that each ballot chose.
pub(super) fn count_ballots(positions: usize, choices: &[usize]) -> Vec<u64> {
    (0..positions).map(|position| choices.iter().filter(|choice| **choice == position).count() as u64).collect()
}

/// A set of ballots that should be secret, but that the attack has exposed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExposedBallots {
    /// The name of the technique that exposed the ballots.
    pub how: &'static str,
    /// Whether the counts are from the machine count or the hand count.
    pub basis: Basis,
    /// The constituency that the ballots were cast for.
    pub constituency: u32,
    /// The units at which the ballots were cast.
    pub units: BTreeSet<UnitId>,
    /// The votes by ballot position, or empty if the attack learned something about the votes but not the full counts.
    pub counts: Vec<u64>,
    /// The number of ballots that the attack exposed.
    pub papers: u64,
}

/// Runs the attacks on ballot secrecy. Returns the groups of ballots that are too small to be published, but whose
/// counts were recovered anyway.
#[must_use]
pub fn open_cells(seen: &AttackerKnowledge) -> Vec<ExposedBallots> {
    let mut found = open_by_subtraction(seen);
    found.extend(seen.disclosing_lines.iter().map(|(unit, papers)| ExposedBallots {
        how: "a line that discloses",
        basis: Basis::Hand,
        constituency: seen.home(*unit),
        units: BTreeSet::from([*unit]),
        counts: Vec::new(),
        papers: *papers,
    }));
    found.extend(open_unscanned(seen));
    found.extend(open_unblinded(seen));
    found.extend(open_with_leaked_seeds(seen));
    found
}

/// Subtracts published totals from each other to expose groups of ballots that are too small to be published.
///
/// Three groups are checked for each total: the total itself, the total minus each subtotal, and the total minus all
/// counts that individual units published.
fn open_by_subtraction(seen: &AttackerKnowledge) -> Vec<ExposedBallots> {
    let mut found = Vec::new();
    for whole in &seen.statements {
        let same = |other: &&Statement| (other.basis, other.constituency) == (whole.basis, whole.constituency);
        let inside = |other: &&Statement| other.units.is_subset(&whole.units) && other.units != whole.units;
        let parts: Vec<&Statement> = seen.statements.iter().filter(same).filter(inside).collect();
        found.extend(subtract(seen, whole, &[], "published"));
        found.extend(parts.iter().filter_map(|part| subtract(seen, whole, &[part], "one total less another")));
        let single: BTreeMap<_, _> =
            parts.iter().filter(|part| part.units.len() == 1).map(|part| (part.units.clone(), *part)).collect();
        let single: Vec<&Statement> = single.into_values().collect();
        if single.len() > 1 {
            found.extend(subtract(seen, whole, &single, "a sum less its units"));
        }
    }
    found
}

/// Subtracts the published counts in `parts` from those in `whole`. Returns the remainder if it covers so few ballots
/// that it should have stayed secret.
fn subtract(
    seen: &AttackerKnowledge,
    whole: &Statement,
    parts: &[&Statement],
    how: &'static str,
) -> Option<ExposedBallots> {
    let mut units = whole.units.clone();
    let mut counts = whole.counts.clone();
    for part in parts {
        units.retain(|unit| !part.units.contains(unit));
        for (left, taken) in counts.iter_mut().zip(&part.counts) {
            // A negative count means that the statements cover different ballots, so the difference reveals nothing.
            *left = left.checked_sub(*taken)?;
        }
    }
    let papers: u64 = counts.iter().sum();
    let hidden = papers > 0 && papers < seen.minimum && !units.is_empty();
    hidden.then_some(ExposedBallots {
        how,
        basis: whole.basis,
        constituency: whole.constituency,
        units,
        counts,
        papers,
    })
}

/// Subtracts each unit's scanner count from its hand count, as it stands and with any two columns swapped back.
fn open_unscanned(seen: &AttackerKnowledge) -> Vec<ExposedBallots> {
    let of_units = |basis: Basis| seen.statements.iter().filter(move |one| one.basis == basis && one.units.len() == 1);
    let scanned: BTreeMap<_, _> = of_units(Basis::Machine).map(|one| ((&one.units, one.constituency), one)).collect();
    let open = |hand: &Statement| {
        let scanned = scanned.get(&(&hand.units, hand.constituency))?;
        let mut swaps = (0..hand.counts.len()).flat_map(|first| (0..=first).map(move |second| (first, second)));
        swaps.find_map(|(first, second)| {
            let mut counts = hand.counts.clone();
            counts.swap(first, second);
            let left = counts.iter().zip(&scanned.counts).map(|(hand, scanned)| hand.checked_sub(*scanned));
            let counts: Vec<u64> = left.collect::<Option<_>>()?;
            let papers: u64 = counts.iter().sum();
            (papers > 0 && papers < seen.minimum).then(|| ExposedBallots {
                how: "a hand count less its scanner's",
                basis: Basis::Hand,
                constituency: hand.constituency,
                units: hand.units.clone(),
                counts,
                papers,
            })
        })
    };
    of_units(Basis::Hand).filter_map(open).collect()
}

/// Recovers the counts of cells that have one or two ballots and were committed without a blinding factor. Each cell's
/// commitment is looked up in a precomputed table of all possible commitments.
fn open_unblinded(seen: &AttackerKnowledge) -> Vec<ExposedBallots> {
    let positions = seen.definition.constituencies().iter().map(|one| one.positions()).max().unwrap_or(0);
    let mut table: BTreeMap<[u8; 32], Vec<u64>> = BTreeMap::new();
    let ballots = || SINGLE_BALLOTS.iter().enumerate().take(positions);
    for (first, ballot) in ballots() {
        table.insert(ballot.to_bytes(), count_ballots(positions, &[first]));
        for (second, other) in ballots().skip(first) {
            table.insert(sum(&[*ballot, *other]).to_bytes(), count_ballots(positions, &[first, second]));
        }
    }
    let cells = seen.cells.iter().flat_map(|(unit, cells)| cells.iter().map(move |cell| (unit, cell)));
    let open = |(unit, cell): (&UnitId, &CommittedCell)| {
        let counts = table.get(&cell.commitment.to_bytes())?;
        Some(claim_cell("no blinding", *unit, cell, counts.clone()))
    };
    cells.filter(|(_, cell)| cell.papers > 0).filter_map(open).collect()
}

pub(super) fn claim_cell(how: &'static str, unit: UnitId, cell: &CommittedCell, counts: Vec<u64>) -> ExposedBallots {
    let units = BTreeSet::from([unit]);
    ExposedBallots { how, basis: cell.basis, constituency: cell.constituency, units, counts, papers: cell.papers }
}
