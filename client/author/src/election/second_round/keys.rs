//! Selects the keys that carry over to a second round.

use std::collections::BTreeSet;
use tamga_ledger::definition::{CarriedKeys, Definition};
use tamga_ledger::ids::KeyId;
use tamga_ledger::irregularities::{KeyIrregularity, KeyNote, key_notes};
use tamga_ledger::kinds::HolderClass;
use tamga_ledger::state::State;

/// Returns the keys of the first round's `state` that carry over to `second_round`.
///
/// Carried keys are all registered at once, and then take seats in the order of their ids. Under rules version 5,
/// surplus keys are therefore left behind, or they could take the seats of appointed members.
pub(super) fn select_carried(state: &State, second_round: &Definition) -> CarriedKeys {
    let mut carried = state.keys_to_carry(second_round);
    if state.rules() < 5 {
        return carried;
    }
    let notes = key_notes(state).into_iter().filter(|note| note.irregularity == KeyIrregularity::Surplus);
    let with_successors = |note: KeyNote| std::iter::successors(Some(note.key), |key| state.replacement_of(key));
    let surplus: BTreeSet<KeyId> = notes.flat_map(with_successors).collect();
    carried.keys.retain(|key| match key.class {
        HolderClass::Member => {
            state.units_of(key.scope).first().is_some_and(|unit| state.seated_keys(*unit).contains(&key.key.id()))
        }
        _ => !surplus.contains(&key.key.id()),
    });
    carried
}

/// Returns the carried keys that organisations imposed on a station in the first round. The second round treats them as
/// ordinary keys, so its founders must look at them.
#[must_use]
pub fn imposed_keys(first_round: &State, carried: &CarriedKeys) -> Vec<KeyNote> {
    let ids: BTreeSet<KeyId> = carried.keys.iter().map(|key| key.key.id()).collect();
    let mut notes = key_notes(first_round);
    notes.retain(|note| note.irregularity == KeyIrregularity::Imposed && ids.contains(&note.key));
    notes
}
