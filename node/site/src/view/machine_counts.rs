//! The scanners' published counts, whichever record carried them, and their differences from the hand counts.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_ledger::tally::ballots_counted_differently;

use super::{Supplement, UnitView};

/// The counts that units have revealed by opening their scanner's commitments.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Openings {
    /// Each unit's counts for its own constituency, sorted by unit.
    counts: Arc<Vec<(UnitId, Vec<u64>)>>,
    /// The number of entries that open a total. `counts` is only recomputed when it changes.
    entries: u64,
}

impl Openings {
    /// Collects the openings in `state`. `previous` must belong to an earlier state of the same ledger.
    pub(super) fn compute(state: &State, previous: &Self) -> Self {
        let entries = state.counts().by_kind.get(&Kind::TotalOpening).map_or(0, |counts| counts.iter().sum());
        if entries == previous.entries {
            return previous.clone();
        }
        let opening = |id| Some((id, state.unit(id)?.own_opening.clone()?));
        Self { counts: Arc::new(state.definition().units().filter_map(opening).collect()), entries }
    }

    fn get(&self, unit: UnitId) -> Option<&[u64]> {
        let place = self.counts.binary_search_by_key(&unit, |(id, _)| *id).ok()?;
        self.counts.get(place).map(|(_, counts)| &counts[..])
    }
}

impl Supplement {
    /// Returns the scanner's counts for the unit's own constituency, or `None` if they are missing or withheld. They
    /// come from the unit's opening, or else from its machine protocol.
    pub(crate) fn machine_counts<'a>(&'a self, unit: &'a UnitView) -> Option<&'a [u64]> {
        let stated = || unit.machine.as_ref().map(|protocol| &protocol.counts[..]);
        self.openings.get(unit.unit).or_else(stated).filter(|counts| !counts.is_empty())
    }

    /// Returns how many ballots the scanner and the hand count treat differently, or `None` unless both are shown.
    pub(crate) fn ballots_counted_differently(&self, unit: &UnitView) -> Option<u64> {
        let machine = self.machine_counts(unit)?;
        let hand = unit.hand.as_ref().filter(|hand| hand.counts.len() == machine.len())?;
        Some(ballots_counted_differently(machine, &hand.counts))
    }
}
