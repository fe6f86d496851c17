//! Each layer's own output, for the tests and simulators that compare one layer with an oracle.
//!
//! Programs use [`Results`](crate::results::Results), which gives the same figures together with their status.

use crate::assessment::{ContestAssessment, REVISION, RunningResults, Standing, UnitAssessment};
use crate::kinds::Constituency;
use crate::record::UnitId;
use crate::results::official::convert_tally;
use crate::state::{Legal, State};
use crate::tally::{CertainResult, ContestFigures, ElectionFigures, Flip, SeatRules, seats_of};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

pub use crate::tally::majority::{MajorityContest, SecondRound};
pub use crate::tally::seats::{Seats, seats};

/// The assessment of a whole ledger.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assessment {
    /// The revision of the method of assessment.
    pub revision: u32,
    /// Every constituency, in the definition's order.
    pub contests: Vec<ContestAssessment>,
    /// Every unit of the definition, in ascending order.
    pub units: Vec<UnitAssessment>,
}

impl Assessment {
    /// Looks up a constituency.
    #[must_use]
    pub fn contest(&self, constituency: u32) -> Option<&ContestAssessment> {
        self.contests.iter().find(|contest| contest.result.constituency == constituency)
    }

    /// Looks up a unit.
    #[must_use]
    pub fn unit(&self, unit: UnitId) -> Option<&UnitAssessment> {
        self.units.get(self.units.binary_search_by_key(&unit, |one| one.unit).ok()?)
    }

    /// Returns the worst standing of any contest.
    #[must_use]
    pub fn standing(&self) -> Standing {
        self.contests.iter().map(|contest| contest.standing).max().unwrap_or(Standing::Incomplete)
    }

    /// Returns the units that need a second look, largest difference first.
    #[must_use]
    pub fn needing_attention(&self) -> Vec<&UnitAssessment> {
        let mut units: Vec<_> = self.units.iter().filter(|unit| unit.needs_attention).collect();
        units.sort_by_key(|unit| std::cmp::Reverse(unit.difference));
        units
    }
}

/// Assesses every unit and contest, under the acts in force at the ledger's current time.
#[must_use]
pub fn assess(state: &State) -> Assessment {
    assess_under(state, &state.legal())
}

/// Like [`assess`], under the acts in `legal`. The time taken is proportional to the number of cells.
#[must_use]
pub fn assess_under(state: &State, legal: &Legal) -> Assessment {
    let mut running = RunningResults::default();
    let current = running.update(state, legal);
    let contests = current.assess_contests();
    let units: Vec<_> = current.assess_units(&contests).collect();
    // Once nothing else holds the units, they are moved instead of copied.
    drop(current);
    drop(running);
    Assessment { revision: REVISION, contests, units: units.into_iter().map(Arc::unwrap_or_clone).collect() }
}

/// Like [`assess_under`], without the units.
#[must_use]
pub fn assess_contests(state: &State, legal: &Legal) -> Vec<ContestAssessment> {
    RunningResults::default().update(state, legal).assess_contests()
}

/// Computes every constituency's result by the ledger's own revision, under the acts in force at its current time.
#[must_use]
pub fn certain_results(state: &State) -> Vec<CertainResult> {
    certain_results_under(state, &state.legal())
}

/// Like [`certain_results`], under the acts in `legal`.
#[must_use]
pub fn certain_results_under(state: &State, legal: &Legal) -> Vec<CertainResult> {
    crate::assessment::certain_results_under(state, legal)
}

/// Computes the tally that rules versions 1 to 3 seal, under the acts in force at the ledger's current time.
#[must_use]
pub fn tally(state: &State) -> ElectionFigures {
    tally_at(state, state.time_ms())
}

/// Like [`tally`], under the acts in force at `time_ms`.
#[must_use]
pub fn tally_at(state: &State, time_ms: u64) -> ElectionFigures {
    crate::tally::tally_at(state, time_ms)
}

impl ContestFigures {
    /// Returns the allocation of seats by which rules versions 1 to 5 judge acts.
    #[must_use]
    pub const fn seats(&self) -> &Seats {
        &self.seats
    }

    /// Returns the second round that goes with that allocation.
    #[must_use]
    pub fn second_round(&self) -> Option<SecondRound> {
        self.standing.second_round.clone()
    }

    /// Returns the ballot positions that those rules expect in a declaration, in ascending order.
    #[must_use]
    pub fn elected(&self) -> Option<Vec<u32>> {
        self.list_elected()
    }

    /// Allocates the seats as rules versions 1 to 3 do for these made-up figures, and returns the official result.
    pub fn decide(&mut self, constituency: &Constituency, same_sex_max: u32, needs_majority: bool) -> CertainResult {
        let rules = SeatRules { same_sex_max, needs_majority };
        if self.hand.is_complete() {
            (self.seats, self.standing.second_round) = seats_of(rules, constituency, self, &[]);
        }
        convert_tally(self, constituency, rules, None)
    }
}

impl Flip {
    /// Returns the allocation of seats that would result.
    #[must_use]
    pub const fn seats(&self) -> &Seats {
        &self.seats
    }
}

/// Returns the ballot positions of all candidates who could win, depending on how ties are decided by lot.
///
/// Allocation continues past a tied seat, because the gender quota may give a later seat to the same candidate whoever
/// wins the tie.
#[must_use]
pub fn possible_winners(constituency: &Constituency, counts: &[u64], places: u32, same_sex_max: u32) -> Vec<u32> {
    match seats(&constituency.candidates, counts, places, same_sex_max) {
        Seats::Filled { elected } => elected.into_iter().map(|winner| winner.position).collect(),
        Seats::NeedsLot { tied, .. } => {
            let winners_if_first = |first: u32| {
                // Doubling keeps the order, and leaves room to put one tied candidate ahead.
                let broken = (1..).zip(counts).map(|(position, votes)| 2 * votes + u64::from(position == first));
                possible_winners(constituency, &broken.collect::<Vec<_>>(), places, same_sex_max)
            };
            tied.into_iter().flat_map(winners_if_first).collect()
        }
        _ => Vec::new(),
    }
}
