//! The verdicts of rules versions 1 to 5 that depend on the results. No other file of the rules may read the tally.
//!
//! Those ledgers are always computed by the first revision of the method, so a later one changes none of their
//! verdicts.

use super::acts::ActEffect;
use super::paper_audit::{PaperAudit, PlannedProtocol};
use super::seals::Seal;
use crate::record::{Scope, UnitId};
use crate::state::State;
use crate::tally::{FrozenResults, Revision, Seats, result_of, results_digest, succession_fits};
use crate::verdict::{Flag, FlagCode, Refusal};

/// The results that are stored with a plan. The other rules never look inside.
pub(super) type PlanResults = FrozenResults;

fn assert_frozen(state: &State) {
    debug_assert!(!state.has_rules_6() && Revision::for_ledger(state) == Revision::FROZEN);
}

/// Checks the digest in a Results seal.
pub(super) fn check_seal(state: &State, seal: &Seal, time_ms: u64) -> Result<(), Refusal> {
    assert_frozen(state);
    if seal.tally.0 == Some(results_digest(state, time_ms)) { Ok(()) } else { Err(Refusal::SealTallyMismatch) }
}

/// Returns the flag for an act that contradicts the computed result.
pub(super) fn act_flag(state: &State, effect: &ActEffect, scope: Scope, time_ms: u64) -> Option<Flag> {
    assert_frozen(state);
    let Scope::Constituency(number) = scope else { return None };
    let constituency = state.definition.constituency(number)?;
    let result = || result_of(state, constituency, &state.legal_at(time_ms));
    let (fits, code) = match effect {
        ActEffect::Elect { positions } => (result().list_elected().as_ref() == Some(positions), FlagCode::SeatsDiffer),
        ActEffect::Lot { order } => {
            let is_due = match result().seats {
                Seats::NeedsLot { tied, .. } => tied.iter().all(|position| order.contains(position)),
                _ => false,
            };
            (is_due, FlagCode::LotNotDue)
        }
        ActEffect::Succeed { vacated, successor } => {
            (succession_fits(state, constituency, *vacated, *successor, time_ms), FlagCode::SuccessionDiffers)
        }
        _ => return None,
    };
    (!fits).then_some(Flag::new(code))
}

/// Freezes the results that a plan covers. Each must be decided, and must not have had its dice roll.
pub(super) fn freeze_for_plan(
    state: &State,
    constituencies: &[u32],
    has_method: bool,
    time_ms: u64,
) -> Result<FrozenResults, Refusal> {
    assert_frozen(state);
    let legal = state.legal_at(time_ms);
    let frozen = match has_method {
        true => state.freeze_results_with_rolls(constituencies, &legal)?,
        false => state.freeze_results(constituencies, &legal)?,
    };
    let is_repeated = frozen.contests.iter().any(|contest| state.has_had_dice_roll(contest, time_ms));
    if is_repeated { Err(Refusal::AuditExists) } else { Ok(frozen) }
}

/// Returns the figures with which a count of `unit` is compared, if its protocol is part of the frozen results.
pub(super) fn planned_protocol(audit: &PaperAudit, unit: UnitId) -> Option<PlannedProtocol> {
    let frozen = audit.frozen.units.get(&unit)?;
    Some(PlannedProtocol { shown: frozen.shown, counts: frozen.counts.clone(), line: frozen.line })
}
