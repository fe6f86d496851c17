//! Compares each unit's machine count with its hand count.

use super::Coverage;
use crate::kinds::Basis;
use crate::record::UnitId;
use crate::state::State;
use serde::{Deserialize, Serialize};

/// A mismatch between the machine count and the hand count of the same ballots.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    /// The unit whose counts differ.
    pub unit: UnitId,
    /// The unit's own constituency.
    pub constituency: u32,
    /// The machine counts, by ballot position.
    pub machine: Vec<u64>,
    /// The hand counts, by ballot position.
    pub hand: Vec<u64>,
    /// The absolute difference between the machine count and the hand count, summed over all ballot positions.
    pub votes: u64,
    /// Whether the machine count and the hand count have the same total, so that they only differ in who got the votes.
    pub swap: bool,
}

/// Returns the units whose machine count and hand count differ, largest difference first and then in unit order. Only
/// the counts for each unit's own constituency are compared.
///
/// Also returns how many units were compared, out of all units that have their own constituency. A unit is skipped if
/// its counts are withheld because it has too few ballots.
#[must_use]
pub fn differences(state: &State) -> (Vec<Difference>, Coverage) {
    let mut found = Vec::new();
    let mut compared = Coverage::default();
    for id in state.definition().units() {
        let home = state.definition().shown_constituency(id.station);
        if home == 0 {
            continue;
        }
        compared.of += 1;
        let Some(unit) = state.unit(id) else { continue };
        let (Some(machine), Some(hand)) = (&unit.own_opening, unit.protocol(Basis::Hand)) else { continue };
        if hand.counts.len() != machine.len() {
            continue;
        }
        compared.n += 1;
        let votes = machine.iter().zip(&hand.counts).map(|(machine, hand)| machine.abs_diff(*hand)).sum();
        if votes > 0 {
            let swap = machine.iter().sum::<u64>() == hand.counts.iter().sum::<u64>();
            let machine = machine.clone();
            let hand = hand.counts.clone();
            found.push(Difference { unit: id, constituency: home, machine, hand, votes, swap });
        }
    }
    found.sort_by_key(|one| (std::cmp::Reverse(one.votes), one.unit));
    (found, compared)
}
