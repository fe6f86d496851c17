//! Compares a successor's definition with a founder's own audit of the earlier ledger. A second round follows from that
//! ledger in full. A correction or a repeat election may change anything but the keys.

use super::law::write_law;
use super::{AdvancingCandidates, advancing_candidates, stations_voting_again};
use crate::election::successor::keys::select_carried;
use crate::election::{ElectionPlan, Follows, UNSTATED_RULES};
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::definition::{CarriedKey, CarriedKeys, Definition};
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::{Candidate, Constituency, Election, Station};
use tamga_ledger::record::UnitId;
use tamga_ledger::results::Results;
use tamga_ledger::state::State;
use tamga_ledger::succession::LinkKind;

/// A way in which a successor's definition contradicts the earlier ledger.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("carried_keys")]
pub enum Discrepancy {
    /// The `[follows]` section or the list of carried keys refers to a checkpoint or result that differs from the first
    /// round's.
    #[error("the definition names a checkpoint or a result that the first round does not have")]
    Checkpoint,
    /// The ballots do not list exactly the candidates who advance.
    #[error("the candidates are not those who advance from the first round")]
    Candidates,
    /// A key is carried over although it was not valid in the first round, or had different permissions there.
    #[error("key {0} is carried over, but the first round had no such valid key with these permissions")]
    AddedKey(KeyId),
    /// A valid key of the first round is missing from the list of carried keys.
    #[error("key {0} was valid in the first round but is not carried over")]
    MissingKey(KeyId),
    /// The list of revoked keys differs from the first round's.
    #[error("the list of revoked keys differs from that of the first round")]
    RevokedKeys,
    /// An act or a protocol after the checkpoint in `[follows]` has changed who advances, or made it uncertain.
    #[error("the first round's result has changed since this definition was made: these candidates may not advance")]
    Outdated,
    /// A key of `[rules]` or `[law]` has another value than in the first round.
    #[error("the setting {0} differs from the first round's")]
    Setting(String),
    /// A station was added or removed, or has another kind, constituency, territory, list of units or scanners.
    #[error("station {0} was added, removed or changed since the first round")]
    Station(String),
    /// A station has other seats, desks or ceiling than in the first round.
    #[error("the limits of station {0} differ from the first round's")]
    Limits(String),
    /// A correction or a repeat election was not made from this ledger.
    #[error("the definition was made from another ledger, or from a checkpoint that this ledger does not have")]
    Predecessor,
    /// A correction or a repeat election has other carried or revoked keys than the earlier ledger gives.
    #[error("the carried and revoked keys are not those of the earlier ledger: make the definition again")]
    Keys,
}

/// Lists the ways in which a successor's `plan` contradicts the earlier ledger. `earlier` is that ledger's audited
/// state at the checkpoint named in the definition's `[follows]` section.
#[must_use]
pub fn discrepancies(plan: &ElectionPlan, earlier: &State) -> Vec<Discrepancy> {
    let Some(follows) = plan.follows().filter(|follows| follows.kind != LinkKind::SecondRound) else {
        return compare_rounds(plan, earlier);
    };
    if *follows != Follows::new(follows.kind, earlier) {
        return vec![Discrepancy::Predecessor];
    }
    let definition = plan.definition();
    let expected = definition.has_roll().then(|| select_carried(earlier, follows.kind, definition));
    if definition.carried_keys() == expected.as_ref() { Vec::new() } else { vec![Discrepancy::Keys] }
}

fn compare_rounds(plan: &ElectionPlan, first_round: &State) -> Vec<Discrepancy> {
    let kind = LinkKind::SecondRound;
    let definition = plan.definition();
    let carried = definition.carried_keys().map(|stated| (stated, select_carried(first_round, kind, definition)));
    let is_same_root = carried.as_ref().is_none_or(|(stated, expected)| stated.blake3_root == expected.blake3_root);
    if plan.follows() != Some(&Follows::new(kind, first_round)) || !is_same_root {
        return vec![Discrepancy::Checkpoint];
    }
    let mut found = Vec::new();
    let advancing = advancing_candidates(first_round.definition(), &Results::new(first_round)).unwrap_or_default();
    if !has_candidates(definition, &advancing) {
        found.push(Discrepancy::Candidates);
    } else if !keeps_registration_order(first_round.definition(), &advancing, definition) {
        found.push(Discrepancy::Setting("registration".to_owned()));
    }
    if let Some((stated, expected)) = carried {
        found.extend(compare_keys(stated, &expected));
    }
    if let Some(election) = first_round.election() {
        found.extend(compare_rules(plan, election));
        found.extend(compare_law(first_round.definition(), definition));
        found.extend(compare_publication(first_round.definition(), &advancing, definition));
        found.extend(compare_stations(election, first_round.definition(), &advancing, definition));
    }
    found
}

/// Checks that the same candidates advance `at_checkpoint` and in the first round's `latest` state, under the acts in
/// force at `now_ms`. The drafter chooses the checkpoint in `[follows]`, so [`discrepancies`] alone would approve
/// candidates who no longer advance.
#[must_use]
pub fn later_discrepancy(at_checkpoint: &State, latest: &State, now_ms: u64) -> Option<Discrepancy> {
    let then = advancing_candidates(at_checkpoint.definition(), &Results::new(at_checkpoint));
    let now = advancing_candidates(
        latest.definition(),
        &Results::with_acts(latest, latest.legal_at(now_ms.max(latest.time_ms()))),
    );
    (then.ok() != now.ok()).then_some(Discrepancy::Outdated)
}

fn has_candidates(second: &Definition, advancing: &AdvancingCandidates<'_>) -> bool {
    let expected = advancing.iter().map(|(_, candidates)| sorted_names(candidates.iter().copied()));
    expected.eq(second.constituencies().iter().map(|one| sorted_names(one.candidates.iter())))
}

/// Returns whether a tie would go to the same candidate in both rounds.
fn keeps_registration_order(first: &Definition, advancing: &AdvancingCandidates<'_>, second: &Definition) -> bool {
    let names_in_order = |definition: &Definition, known: &Constituency, candidates: &[&Candidate]| -> Vec<String> {
        let order = definition.registration_order(known.number).unwrap_or_default().iter();
        let ordered = order.filter_map(|position| candidates.iter().find(|one| one.position == *position));
        ordered.map(|one| format!("{} / {}", one.name_ky, one.name_ru)).collect()
    };
    advancing.iter().zip(second.constituencies()).all(|((before, candidates), after)| {
        let standing: Vec<&Candidate> = after.candidates.iter().collect();
        names_in_order(first, before, candidates) == names_in_order(second, after, &standing)
    })
}

fn compare_rules(plan: &ElectionPlan, first: &Election) -> Vec<Discrepancy> {
    let rules = plan.file().rules;
    let settings = [
        ("version", plan.rules_version(), first.rules_version.max(UNSTATED_RULES)),
        ("member_quorum", rules.member_quorum, first.member_quorum),
        ("cell_papers_min", rules.cell_papers_min, first.cell_papers_min),
        ("offline_identifications_max", rules.offline_identifications_max, first.offline_identifications_max),
    ];
    let differing = settings.into_iter().filter(|(_, stated, expected)| stated != expected);
    differing.map(|(key, ..)| Discrepancy::Setting(format!("rules.{key}"))).collect()
}

/// Compares the legal choices as `[law]` spells them. Their sources may be updated between the rounds.
fn compare_law(first: &Definition, second: &Definition) -> Vec<Discrepancy> {
    let spell = |definition: &Definition| {
        let mut text = String::new();
        write_law(&mut text, definition.choices());
        text
    };
    let expected = spell(first);
    let stated = spell(second);
    let pairs = expected.lines().zip(stated.lines()).take_while(|(line, _)| !line.is_empty());
    let differing = pairs.filter(|(expected, stated)| expected != stated);
    let mut keys: BTreeSet<&str> = differing.filter_map(|(line, _)| line.split(' ').next()).collect();
    // `write_law` spells the base of the majority in place of this one.
    if second.has_choices() && second.choices().share_base != first.choices().majority_base {
        keys.insert("share_base");
    }
    keys.into_iter().map(|key| Discrepancy::Setting(format!("law.{key}"))).collect()
}

/// Compares the settings of rules version 6. A counting rule would replace the second round's own winning rule.
fn compare_publication(
    first: &Definition,
    advancing: &AdvancingCandidates<'_>,
    second: &Definition,
) -> Vec<Discrepancy> {
    let outline = |definition: &Definition| {
        let settings = definition.protocols_only().cloned();
        settings.map(|settings| (settings.publishes_every_station, settings.electorate_lines, settings.took_part_lines))
    };
    let mut pairs = advancing.iter().map(|(known, _)| known.number).zip(1..);
    let differences = [
        ("protocols", outline(first) != outline(second)),
        ("counting", !second.counting_rules().is_empty()),
        (
            "remote_ballots_max",
            first.is_protocols_only()
                && pairs.any(|(old, new)| first.remote_ballots_max(old) != second.remote_ballots_max(new)),
        ),
    ];
    differences
        .into_iter()
        .filter(|(_, differs)| *differs)
        .map(|(key, _)| Discrepancy::Setting(key.to_owned()))
        .collect()
}

/// Compares the stations and their limits. Titles and hours may change between the rounds.
fn compare_stations(
    election: &Election,
    first: &Definition,
    advancing: &AdvancingCandidates<'_>,
    second: &Definition,
) -> Vec<Discrepancy> {
    let outline = |definition: &Definition, station: &Station| {
        let number = station.number;
        let with_scanner = |unit: &u32| (*unit, definition.has_scanner(UnitId { station: number, unit: *unit }));
        let units: Vec<(u32, bool)> = station.units.iter().map(with_scanner).collect();
        let territory = definition.territory_of(number).map(|territory| territory.title.ru.clone());
        let label = (definition.station_code(number), definition.electorate(number));
        (station.station_kind, station.constituency, units, territory, label)
    };
    let renumbered = advancing.iter().map(|(known, _)| known.number).zip(1..).collect();
    let expected = stations_voting_again(first.stations().values(), &renumbered);
    let mut added: BTreeSet<u32> = second.stations().keys().copied().collect();
    let mut found = Vec::new();
    for before in &expected {
        let number = before.number;
        added.remove(&number);
        if second.station(number).is_none_or(|after| outline(second, after) != outline(first, before)) {
            found.push(Discrepancy::Station(first.station_code(number)));
        } else if second.limits_of(election, number) != first.limits_of(election, number) {
            found.push(Discrepancy::Limits(first.station_code(number)));
        }
    }
    found.extend(added.into_iter().map(|number| Discrepancy::Station(second.station_code(number))));
    found
}

/// Returns the candidates' names, sorted so that they can be compared across rounds. Ballot order cannot be used,
/// because the second round may draw new positions by lot.
fn sorted_names<'a>(candidates: impl Iterator<Item = &'a Candidate>) -> Vec<(&'a str, &'a str)> {
    let mut names: Vec<_> = candidates.map(|one| (one.name_ky.as_str(), one.name_ru.as_str())).collect();
    names.sort_unstable();
    names
}

fn compare_keys(stated: &CarriedKeys, expected: &CarriedKeys) -> Vec<Discrepancy> {
    let mut unmatched: BTreeMap<KeyId, &CarriedKey> = expected.keys.iter().map(|key| (key.key.id(), key)).collect();
    let mut found = Vec::new();
    for key in &stated.keys {
        let id = key.key.id();
        if unmatched.remove(&id) != Some(key) {
            found.push(Discrepancy::AddedKey(id));
        }
    }
    found.extend(unmatched.into_keys().map(Discrepancy::MissingKey));
    if stated.revoked != expected.revoked {
        found.push(Discrepancy::RevokedKeys);
    }
    found
}

#[cfg(test)]
mod tests {
    use super::super::ELECTION_FILE;
    use super::*;
    use crate::election::successor::{GeneratedFile, read_generated};
    use crate::election::{DefinitionSource as _, shipped_election};

    #[test]
    fn a_changed_filing_order_is_noticed() {
        let bytes = shipped_election("example-president-small-v6").unwrap().read(ELECTION_FILE).unwrap();
        let text = String::from_utf8(bytes).unwrap();
        let read = |text: &str| {
            let files = [GeneratedFile { name: ELECTION_FILE.to_owned(), bytes: text.as_bytes().to_vec() }];
            read_generated(&files).unwrap()
        };
        let plan = read(&text);
        let first = plan.definition();
        let advancing: AdvancingCandidates<'_> =
            first.constituencies().iter().map(|known| (known, known.candidates.iter().collect())).collect();
        assert!(keeps_registration_order(first, &advancing, first));
        let changed = read(&text.replace("registration = 1", "registration = 9"));
        assert!(!keeps_registration_order(first, &advancing, changed.definition()));
    }
}
