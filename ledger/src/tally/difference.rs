//! Compares each unit's machine count with its hand count.

use super::Coverage;
use crate::kinds::Basis;
use crate::record::UnitId;
use crate::state::{State, UnitState};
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

impl Difference {
    /// Returns the number of ballots that the two counts treat differently. See [`ballots_counted_differently`].
    #[must_use]
    pub fn ballots(&self) -> u64 {
        ballots_counted_differently(&self.machine, &self.hand)
    }
}

/// Returns the smallest number of ballots that explains the difference between two counts. A ballot that moved from one
/// candidate to another counts once, although it changes two figures.
#[must_use]
pub fn ballots_counted_differently(machine: &[u64], hand: &[u64]) -> u64 {
    let surplus = |more: &[u64], fewer: &[u64]| {
        more.iter().zip(fewer).map(|(more, fewer)| more.saturating_sub(*fewer)).fold(0, u64::saturating_add)
    };
    surplus(machine, hand).max(surplus(hand, machine))
}

impl UnitState {
    /// Returns the scanner's published counts for the unit's own constituency, whichever record carried them. The
    /// opening takes priority over a machine protocol, because it is checked against the scanner's commitments.
    #[must_use]
    pub fn machine_counts(&self) -> Option<&[u64]> {
        let stated = || self.protocol(Basis::Machine).map(|protocol| &protocol.counts[..]);
        self.own_opening.as_deref().or_else(stated).filter(|counts| !counts.is_empty())
    }
}

impl State {
    /// Returns whether a unit has filed its machine count, as a protocol or as an opening. If it has no counts that may
    /// be shown, its batches and its hand protocol are all that it has to file.
    #[must_use]
    pub fn has_machine_count(&self, id: UnitId) -> bool {
        let Some(unit) = self.unit(id) else { return false };
        let home = self.definition().shown_constituency(id.station);
        let has_nothing_to_show = || {
            let is_hidden = home == 0 || super::own_counts(self, unit, home, Basis::Machine).is_some();
            unit.batches_complete && unit.protocol(Basis::Hand).is_some() && is_hidden
        };
        unit.own_opening.is_some() || unit.protocol(Basis::Machine).is_some() || has_nothing_to_show()
    }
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
        let (Some(machine), Some(hand)) = (unit.machine_counts(), unit.protocol(Basis::Hand)) else { continue };
        if hand.counts.len() != machine.len() {
            continue;
        }
        compared.n += 1;
        let votes = machine.iter().zip(&hand.counts).map(|(machine, hand)| machine.abs_diff(*hand)).sum();
        if votes > 0 {
            let swap = machine.iter().sum::<u64>() == hand.counts.iter().sum::<u64>();
            let machine = machine.to_vec();
            let hand = hand.counts.clone();
            found.push(Difference { unit: id, constituency: home, machine, hand, votes, swap });
        }
    }
    found.sort_by_key(|one| (std::cmp::Reverse(one.votes), one.unit));
    (found, compared)
}
