//! Selects the keys that carry over. Before rules version 4 none does, so each holder must request a new registration
//! for their existing key.

use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::definition::{CarriedKeys, Definition};
use tamga_ledger::ids::KeyId;
use tamga_ledger::irregularities::{KeyIrregularity, KeyNote, key_notes};
use tamga_ledger::kinds::{HolderClass, Station};
use tamga_ledger::record::Scope;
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

/// Lists the keys that must be registered again for the second round. Returns the key count and a CSV file. For each
/// key, the file gives the command that its owner must run once the second round's election id is known.
pub(super) fn list(state: &State, renumbered: &BTreeMap<u32, u32>, stations: &[Station]) -> (usize, Vec<u8>) {
    let votes_again = |number: u32| stations.iter().any(|station| station.number == number);
    let mut rows: Vec<[String; 4]> = Vec::new();
    for (id, key) in state.keys() {
        let Some(entry) = state.key(id).filter(|entry| entry.revoked.is_none()) else { continue };
        let Some(class) = class_word(entry.class) else { continue };
        let place = match entry.scope {
            Scope::Election => Some(String::new()),
            Scope::Constituency(old) => renumbered.get(&old).map(|number| format!(" --constituency {number}")),
            Scope::Station(number) => votes_again(number).then(|| format!(" --station {number}")),
            Scope::Unit(unit) => {
                votes_again(unit.station).then(|| format!(" --station {} --unit {}", unit.station, unit.unit))
            }
        };
        let Some(place) = place else { continue };
        let request =
            format!("tamga key request --genesis NEW-ID --class {class}{place} --key record.key --out {id}.request");
        rows.push([class.to_owned(), place.trim().to_owned(), key.to_string(), request]);
    }
    rows.sort_unstable();
    let mut table = csv::Writer::from_writer(Vec::new());
    // Writing into memory does not fail.
    let _ = table.write_record(["class", "place", "public_key", "its_holder_runs"]);
    rows.iter().for_each(|row| drop(table.write_record(row)));
    (rows.len(), table.into_inner().unwrap_or_default())
}

/// Returns the class name for `tamga key request --class`. Organisations and nodes have none, because their keys are in
/// the genesis record.
const fn class_word(class: HolderClass) -> Option<&'static str> {
    Some(match class {
        HolderClass::Organisation | HolderClass::Node | HolderClass::ShareHolder | HolderClass::Territorial => {
            return None;
        }
        HolderClass::Registry => "registry",
        HolderClass::Device => "device",
        HolderClass::Scanner => "scanner",
        HolderClass::Member => "member",
        HolderClass::Observer => "observer",
        HolderClass::Custodian => "custodian",
    })
}
