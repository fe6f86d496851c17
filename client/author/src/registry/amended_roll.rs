//! An imported roll with the ledger's amendments applied on top.

use super::import::ImportedRoll;
use std::collections::BTreeMap;
use tamga_ledger::ids::RollLeaf;

/// The imported roll of all stations, with the ledger's amendments applied. The imported data takes 20 bytes per voter
/// and never changes.
///
/// Only the latest amendment of each voter at each station counts. Amendments can therefore be applied in any order and
/// more than once, and the imported roll may already include some of them.
pub(super) struct AmendedRoll {
    /// The roll leaf and station number of each imported voter, sorted by roll leaf.
    imported: Vec<(RollLeaf, u32)>,
    amended: BTreeMap<(RollLeaf, u32), Amendment>,
    voters: u64,
}

#[derive(Clone, Copy)]
struct Amendment {
    /// The entry number of the record that amended the roll.
    position: u64,
    is_listed: bool,
}

/// The running totals of a comparison between the imported roll and the rolls in the ledger.
#[derive(Default)]
pub(super) struct Comparison {
    /// The number of voters who are on a roll in the ledger but not in the imported roll.
    pub(super) missing: u64,
    matching: u64,
}

impl AmendedRoll {
    pub(super) fn new(roll: &ImportedRoll) -> Self {
        let mut imported = Vec::with_capacity(roll.stations().values().map(Vec::len).sum());
        for (station, leaves) in roll.stations() {
            imported.extend(leaves.iter().map(|leaf| (*leaf, *station)));
        }
        imported.sort_unstable();
        Self { voters: imported.len() as u64, imported, amended: BTreeMap::new() }
    }

    pub(super) const fn voters(&self) -> u64 {
        self.voters
    }

    /// Returns the station whose roll lists the voter now.
    pub(super) fn station_of(&self, voter: RollLeaf) -> Option<u32> {
        let mut amendments = self.amended.range((voter, 0)..=(voter, u32::MAX));
        let added = amendments.find(|(_, amendment)| amendment.is_listed).map(|((_, station), _)| *station);
        added.or_else(|| self.imported_station(voter).filter(|station| !self.amended.contains_key(&(voter, *station))))
    }

    fn imported_station(&self, voter: RollLeaf) -> Option<u32> {
        let index = self.imported.binary_search_by_key(&voter, |(leaf, _)| *leaf).ok()?;
        self.imported.get(index).map(|(_, station)| *station)
    }

    /// Records that the ledger's entry at `position` added the voter to a station's roll, or struck them off it.
    pub(super) fn amend(&mut self, position: u64, station: u32, voter: RollLeaf, is_listed: bool) {
        let was_listed = self.station_of(voter).is_some();
        let amendment = Amendment { position, is_listed };
        let latest = self.amended.entry((voter, station)).or_insert(amendment);
        if latest.position < position {
            *latest = amendment;
        }
        self.voters = self.voters + u64::from(self.station_of(voter).is_some()) - u64::from(was_listed);
    }

    /// Compares part of a station's submitted roll with the imported one. Voters affected by a roll amendment are
    /// skipped, because the amendment determines their station.
    pub(super) fn compare(&self, station: u32, submitted: &[RollLeaf], comparison: &mut Comparison) {
        for voter in submitted.iter().filter(|voter| !self.amended.contains_key(&(**voter, station))) {
            // The ledger may list a voter at two stations. Either one is a valid answer.
            comparison.missing += u64::from(self.station_of(*voter).is_none());
            comparison.matching += u64::from(self.imported_station(*voter) == Some(station));
        }
    }

    /// Returns the number of imported voters who are missing from their station's roll in the ledger. Call it after all
    /// rolls have been compared.
    pub(super) fn surplus(&self, comparison: &Comparison) -> u64 {
        let amended = self.amended.keys().filter(|(voter, station)| self.imported_station(*voter) == Some(*station));
        ((self.imported.len() - amended.count()) as u64).saturating_sub(comparison.matching)
    }

    /// Returns each station's current roll as a sorted list of roll leaves.
    pub(super) fn by_station(&self) -> BTreeMap<u32, Vec<RollLeaf>> {
        let kept = self.imported.iter().filter(|entry| !self.amended.contains_key(*entry));
        let added = self.amended.iter().filter(|(_, amendment)| amendment.is_listed).map(|(entry, _)| entry);
        let mut rolls: BTreeMap<u32, Vec<RollLeaf>> = BTreeMap::new();
        for (voter, station) in kept.chain(added) {
            rolls.entry(*station).or_default().push(*voter);
        }
        rolls.values_mut().for_each(|roll| roll.sort_unstable());
        rolls
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amendments_give_the_same_roll_in_any_order_and_from_any_version_of_the_table() {
        let voter = RollLeaf([1; 16]);
        // The voter moves from station 1 to 2, back to 1, and then to 3.
        let moves = [(1, 1, false), (2, 2, true), (3, 2, false), (4, 1, true), (5, 1, false), (6, 3, true)];
        for imported in [vec![], vec![(voter, 1)], vec![(voter, 2)], vec![(voter, 3)]] {
            for first in 0..moves.len() {
                let voters = imported.len() as u64;
                let mut roll = AmendedRoll { imported: imported.clone(), amended: BTreeMap::new(), voters };
                for (position, station, is_listed) in moves.iter().rev().cycle().skip(first).take(8) {
                    roll.amend(*position, *station, voter, *is_listed);
                }
                assert_eq!((roll.station_of(voter), roll.voters()), (Some(3), 1));
                assert_eq!(roll.by_station(), BTreeMap::from([(3, vec![voter])]));
            }
        }
    }
}
