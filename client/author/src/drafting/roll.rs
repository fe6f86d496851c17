//! Works out the amendments that turn the rolls in the ledger into a corrected roll.

use super::DraftError;
use crate::author::RollChange;
use crate::registry::ImportedRoll;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::RollLeaf;
use tamga_verify::verify::RecordedRoll;

/// Computes, for each station, the additions and removals that turn its `recorded` roll into the one in `roll`.
/// Unchanged stations are omitted. If `add_only` is set, nobody is removed.
#[must_use]
pub fn diff_rolls(
    roll: &ImportedRoll,
    recorded: &BTreeMap<u32, RecordedRoll>,
    add_only: bool,
) -> BTreeMap<u32, RollChange> {
    let mut changes = BTreeMap::new();
    for (station, before) in recorded {
        let after: BTreeSet<RollLeaf> = roll.stations().get(station).into_iter().flatten().copied().collect();
        let removed = if add_only { Vec::new() } else { before.leaves.difference(&after).copied().collect() };
        let change = RollChange {
            list_version: before.list_version,
            before: before.leaves.len(),
            removed,
            added: after.difference(&before.leaves).copied().collect(),
        };
        if !change.removed.is_empty() || !change.added.is_empty() {
            changes.insert(*station, change);
        }
    }
    changes
}

/// Checks that no voter who is added to a roll remains on another roll. The ledger checks this too, but by the time it
/// rejected the addition, the removals would already have been applied. Each change's `removed` list must be sorted, as
/// it is in the output of [`diff_rolls`].
///
/// # Errors
/// Returns [`DraftError::VoterOnTwoRolls`] for the first such voter.
pub fn check_voters_on_one_roll(
    definition: &Definition,
    changes: &BTreeMap<u32, RollChange>,
    recorded: &BTreeMap<u32, RecordedRoll>,
) -> Result<(), DraftError> {
    // A national roll has millions of voters and thousands of stations, so look each recorded voter up only once.
    let mut added: Vec<(RollLeaf, u32)> = Vec::new();
    for (station, change) in changes {
        added.extend(change.added.iter().map(|leaf| (*leaf, *station)));
    }
    added.sort_unstable();
    for (other, roll) in recorded {
        let is_removed =
            |leaf: &RollLeaf| changes.get(other).is_some_and(|one| one.removed.binary_search(leaf).is_ok());
        for leaf in &roll.leaves {
            if let Ok(index) = added.binary_search_by_key(leaf, |(leaf, _)| *leaf)
                && !is_removed(leaf)
            {
                return Err(DraftError::VoterOnTwoRolls {
                    station: definition.station_code(added[index].1),
                    other: definition.station_code(*other),
                });
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// In this test, some voters from each station move to a neighbouring station's roll.
    #[test]
    fn moved_voter_must_be_removed_from_their_previous_roll() {
        const STATIONS: u32 = 20;
        let leaf = |station: u32, voter: u8| {
            let mut bytes = [voter; 16];
            bytes[..4].copy_from_slice(&station.to_be_bytes());
            RollLeaf(bytes)
        };
        let voters = |station: u32, count: u8| (0..count).map(move |voter| leaf(station, voter));
        let mut changes = BTreeMap::new();
        let mut recorded = BTreeMap::new();
        for station in 0..STATIONS {
            let removed = voters(station, 40).collect();
            let added = voters((station + 1) % STATIONS, 40).collect();
            changes.insert(station, RollChange { list_version: 1, before: 80, removed, added });
            let leaves = voters(station, 80).collect();
            recorded.insert(station, RecordedRoll { list_version: 1, amendments: 0, leaves });
        }
        assert!(check_voters_on_one_roll(&Definition::default(), &changes, &recorded).is_ok());
        // One of them is not struck off at station 8.
        changes.entry(8).or_default().removed.pop();
        let message = check_voters_on_one_roll(&Definition::default(), &changes, &recorded).unwrap_err().to_string();
        assert!(message.contains("station 7 is on the roll of station 8"), "{message}");
    }
}
