//! Selects the keys that carry over to a successor, and names those that do not.

use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::definition::{CarriedKeys, Definition};
use tamga_ledger::ids::KeyId;
use tamga_ledger::irregularities::{KeyIrregularity, KeyNote, key_notes};
use tamga_ledger::kinds::HolderClass;
use tamga_ledger::state::{KeyEntry, State};
use tamga_ledger::succession::LinkKind;
use tamga_words::{Language, say};

/// Returns the keys of the earlier ledger's `state` that carry over to `successor`.
///
/// Carried keys are all registered at once, and then take seats in the order of their ids. Under rules version 5,
/// surplus keys are therefore left behind, or they could take the seats of appointed members.
pub(in crate::election) fn select_carried(state: &State, kind: LinkKind, successor: &Definition) -> CarriedKeys {
    let mut carried = state.keys_to_carry(successor);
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
    if kind != LinkKind::SecondRound {
        state.mark_vacated_seats(&mut carried, successor);
    }
    carried
}

/// Describes some of the earlier ledger's keys as lost: one line for each station, and one for each other key.
#[must_use]
pub fn describe_lost_keys<'a>(
    state: &State,
    keys: impl IntoIterator<Item = (&'a KeyId, &'a KeyEntry)>,
    language: Language,
) -> Vec<String> {
    let mut by_station: BTreeMap<u32, BTreeMap<&str, usize>> = BTreeMap::new();
    let mut others = Vec::new();
    for (id, key) in keys {
        let role = tamga_labels::role(key.class, language);
        match key.scope.station() {
            Some(station) => *by_station.entry(station).or_default().entry(role).or_default() += 1,
            None => others.push(say!(language, "Key {id} ({role}) is not carried over", id, role)),
        }
    }
    let describe = |(station, roles): (u32, BTreeMap<&str, usize>)| {
        let keys = roles.iter().map(|(role, count)| format!("{role} × {count}")).collect::<Vec<_>>().join(", ");
        say!(language, "Station {code} loses these keys: {keys}", code = state.definition().station_code(station), keys)
    };
    by_station.into_iter().map(describe).chain(others).collect()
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
