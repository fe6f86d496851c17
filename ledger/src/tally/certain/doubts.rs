//! Finds the outcomes that rest on figures which the ledger cannot corroborate.
//!
//! The verdicts of rules versions 1 to 5 read their outcomes, so those cannot change. On a ledger of protocols, the
//! commission's figures are the result even if they are implausible. In both cases the result is computed again with
//! stricter checks, and every output shows a warning if that names fewer winners.

use super::calculation::Calculation;
use super::contest::Conclusion;
use super::units::TallyUnits;
use super::{Cause, CertainResult, Outcome, Reason};
use crate::ids::KeyId;
use crate::kinds::{HolderClass, ProtocolBasis};
use crate::record::UnitId;
use crate::rules::keys::expected_keys;
use crate::rules::versions::Guard;
use crate::state::{KeyEntry, Legal, ProtocolInForce, State};

/// Fills in [`CertainResult::doubts`].
pub(super) fn add_doubts(state: &State, legal: &Legal, results: &mut [CertainResult]) {
    if !state.enforces(Guard::Doubts) || !results.iter().any(names_anything) {
        return;
    }
    let Some(units) = TallyUnits::with_doubts(state, legal) else { return };
    for result in results.iter_mut().filter(|result| names_anything(result)) {
        let Some(constituency) = state.definition().constituency(result.constituency) else { continue };
        let calculation = Calculation::new(&units, constituency);
        if !supports(&calculation.conclude(), result) {
            let is_new = |cause: &Cause| !result.bound.causes.contains(cause);
            result.doubts = calculation.count.bound.causes.into_iter().filter(is_new).collect();
        }
    }
}

/// Returns why version 5 would not count this protocol, apart from its size.
pub(super) fn find_doubt(state: &State, unit: UnitId, protocol: &ProtocolInForce) -> Option<Reason> {
    if state.needlessly_hidden_ballots(unit).is_some() {
        return Some(Reason::CountsHidden);
    }
    let is_usual = if protocol.basis == ProtocolBasis::Transcribed && protocol.signers.len() == 1 {
        // The commission alone can hide negative votes in a cell, even in one without ballots.
        protocol.cells.is_empty()
    } else {
        let has_all_signers = |mut members: Vec<(KeyId, &KeyEntry)>| {
            members.truncate(expected_keys(state, unit, HolderClass::Member, &members));
            protocol.signers.iter().all(|signer| members.iter().any(|(id, _)| id == signer))
        };
        protocol.basis == ProtocolBasis::Transcribed
            || state.key_groups(unit, HolderClass::Member).into_iter().any(has_all_signers)
    };
    (!is_usual).then_some(Reason::UnusualSigners)
}

fn names_anything(result: &CertainResult) -> bool {
    // Any uncertain ballot makes the seats of lists provisional, so a doubt about them would say nothing.
    result.outcome != Outcome::Allocated && (result.is_decided() || result.second_round || !result.elected.is_empty())
}

/// Returns whether the stricter `conclusion` names everything that `result` does.
fn supports(conclusion: &Conclusion, result: &CertainResult) -> bool {
    (conclusion.outcome == result.outcome || !result.is_decided())
        && (conclusion.second_round || !result.second_round)
        && result.elected.iter().all(|named| conclusion.elected.iter().any(|one| one.position == named.position))
        && result.advancing.iter().all(|named| conclusion.advancing.iter().any(|one| one.position == named.position))
}
