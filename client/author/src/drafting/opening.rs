//! Opens a unit's own machine count.
//!
//! Drafting an opening reveals the counts to the drafter. These functions therefore take the audited state and apply
//! the ledger's own rules, so that nothing is opened that the ledger would not allow to be shown.

use super::{DraftError, PartProblem};
use crate::counting::Part;
use tamga_ledger::commitment::verify_opening;
use tamga_ledger::kinds::{Basis, TotalOpening};
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;

/// Checks that the vote counts for `scope` may be published at `now_ms`. Call it before revealing any counts.
///
/// # Errors
/// Returns [`DraftError::Embargo`] until the embargo and every extension of voting have ended.
pub fn check_embargo_ended(state: &State, scope: Scope, now_ms: u64) -> Result<(), DraftError> {
    let ends_ms = state.embargo_end_ms(scope, now_ms);
    if now_ms < ends_ms { Err(DraftError::Embargo { ends_ms }) } else { Ok(()) }
}

/// Builds the record body that reveals a unit's machine count for its own constituency. `part` holds the unit's secret
/// counts, and `path` is the file name to show in error messages.
///
/// # Errors
/// Fails if the part does not cover all of the unit's batches, if the ledger would reject the opening, or if the counts
/// do not match the commitment.
pub fn open_unit_count(state: &State, part: &Part, path: &str) -> Result<TotalOpening, DraftError> {
    if part.basis != Basis::Machine || !part.is_whole(state) {
        return Err(PartProblem::Incomplete(format!("{part:?}")).at(path));
    }
    let (recorded, commitment) = state.own_cell_to_open(part.unit).map_err(DraftError::WouldBeRejected)?;
    let constituency = state.definition().shown_constituency(part.unit.station);
    let opening = part.opening(constituency).ok_or_else(|| PartProblem::CellMissing(constituency).at(path))?;
    let found = opening.papers();
    if found != recorded || verify_opening(&commitment, &opening.counts, opening.blinding.reveal()).is_err() {
        return Err(PartProblem::Mismatch { constituency, recorded, found }.at(path));
    }
    Ok(opening.body())
}
