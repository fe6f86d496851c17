//! Decides whether a total still waits for its holders.

use tamga_ledger::state::{Legal, State};
use tamga_ledger::tally::{Outcome, Revision, certain_result_by};

/// Returns whether honest holders would start a release for this constituency, once voting is over.
#[must_use]
pub fn is_release_due(state: &State, constituency: u32, legal: &Legal) -> bool {
    let next = state.next_release(constituency, legal);
    next.is_ok_and(|(_, order)| order.is_none() || has_open_seat(state, constituency, legal))
}

/// Returns whether uncounted ballots could change the outcome. Only that justifies a further sum.
pub(crate) fn has_open_seat(state: &State, constituency: u32, legal: &Legal) -> bool {
    state.definition().constituency(constituency).is_some_and(|known| {
        let result = certain_result_by(state, known, legal, Revision::CURRENT);
        matches!(result.outcome, Outcome::Undecided | Outcome::MayFail)
    })
}
