//! Reduces the frozen margins by what acts and protocols have changed since the plan.

use super::assertion::Assertion;
use super::batch::{Batch, read_frozen_ballots};
use super::examination::CurrentAssertion;
use crate::kinds::Basis;
use crate::record::UnitId;
use crate::state::{Legal, PaperAudit, State};
use crate::tally::{Scenarios, TallyUnits};
use std::cell::LazyCell;

/// The ballots of one constituency that have left or joined its result since the plan.
#[derive(Debug)]
pub(super) struct Changes<'a> {
    /// The batches whose units have been annulled.
    annulled: Vec<Batch<'a>>,
    /// The most ballots that were not counted when the audit was planned, and that have been annulled since.
    uncounted_annulled: i128,
    /// The most ballots that have joined the result, and that neither a weight nor the frozen bound covers.
    added: i128,
}

impl<'a> Changes<'a> {
    /// `refiled` comes from [`find_refiled_units`].
    pub(super) fn new(
        state: &State,
        legal: &Legal,
        audit: &PaperAudit,
        constituency: u32,
        batches: &[Batch<'a>],
        refiled: &[UnitId],
    ) -> Self {
        // Most audits see no act, and then the tally is not computed.
        let units = LazyCell::new(|| TallyUnits::new(state, legal));
        let scenarios =
            LazyCell::new(|| Some(Scenarios::new(&units, state.definition().constituency(constituency)?).0));
        let ballots_max = |unit: UnitId| {
            scenarios.as_ref().and_then(|scenarios| scenarios.contribution(unit)).map_or(0, |part| part.ballots_max)
        };
        let uncounted = |unit: &UnitId| match audit.frozen.units.get(unit) {
            Some(frozen) => {
                let cells = frozen.cells.iter().filter(|cell| cell.constituency == constituency && !cell.is_in_total);
                cells.map(|cell| u64::from(cell.ballots)).sum()
            }
            None => ballots_max(*unit),
        };
        let annulled = legal.annulled_units.keys().filter(|unit| audit.frozen.annulled.binary_search(unit).is_err());
        let restored = audit.frozen.annulled.iter().filter(|unit| !legal.is_annulled(**unit));
        let restored_ballots: i128 = restored.map(|unit| i128::from(ballots_max(*unit))).sum();
        // An act can raise a capacity or confirm a protocol, and so admit ballots that the plan had ruled out.
        let unforeseen = |unit: &UnitId| {
            let frozen = audit.frozen.units.get(unit).map_or(0, |frozen| read_frozen_ballots(frozen, constituency).0);
            let stated = state.hand_ballots(*unit, constituency).unwrap_or(0);
            if stated <= frozen {
                return 0;
            }
            i128::from(stated.saturating_sub(frozen.max(state.admitted_voters(*unit, constituency).unwrap_or(0))))
        };
        Self {
            annulled: batches.iter().filter(|batch| legal.is_annulled(batch.unit)).copied().collect(),
            uncounted_annulled: annulled.map(|unit| i128::from(uncounted(unit))).sum(),
            added: restored_ballots + refiled.iter().map(unforeseen).sum::<i128>(),
        }
    }

    /// Returns `assertion` with the margin that is left in the worst case.
    pub(super) fn apply(&self, assertion: Assertion) -> CurrentAssertion {
        let inequality = &assertion.inequality;
        let removed =
            |batch: &Batch<'_>| batch.reported(inequality) - inequality.annulled.min(0) * i128::from(batch.line_max);
        let loss_per_ballot = inequality.loss_max() - inequality.line.min(0) + inequality.annulled.max(0);
        let margin = assertion.margin - self.annulled.iter().map(removed).sum::<i128>() - loss_per_ballot * self.added
            + inequality.annulled.min(0) * self.uncounted_annulled;
        CurrentAssertion { assertion, margin }
    }
}

/// Returns the units that have an unblocked hand protocol which the plan did not freeze. Units that are annulled, or
/// were at the time of the plan, are left out.
pub(super) fn find_refiled_units(state: &State, legal: &Legal, audit: &PaperAudit) -> Vec<UnitId> {
    let is_refiled = |unit: &UnitId| {
        let protocol = state.unit(*unit).and_then(|recorded| recorded.protocol(Basis::Hand));
        let frozen = audit.frozen.units.get(unit).map(|frozen| frozen.protocol);
        protocol.is_some_and(|protocol| !protocol.blocked && Some(protocol.id) != frozen)
            && !legal.is_annulled(*unit)
            && audit.frozen.annulled.binary_search(unit).is_err()
    };
    state.definition().units().filter(is_refiled).collect()
}
