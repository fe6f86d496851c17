//! Definition parts 6 to 9: they need version 4, must fit the other parts, and default to version 3's behaviour.

use crate::prelude::*;
use crate::rules::keys::territories::plan_with_territories;
use tamga_ledger::definition::*;

fn assemble(plan: &Plan4) -> Result<Definition, String> {
    let mut definition = Definition::default();
    plan.parts().iter().try_for_each(|part| definition.add(part)).map_err(|error| error.what)?;
    definition.check_whole().map(|()| definition)
}

#[track_caller]
fn assert_invalid(words: &str, change: impl FnOnce(&mut Plan4)) {
    let mut plan = plan_with_territories();
    assemble(&plan).unwrap();
    change(&mut plan);
    let error = assemble(&plan).unwrap_err();
    assert!(error.contains(words), "{error}");
}

fn carried(keys: impl IntoIterator<Item = (u32, HolderClass, Scope, Kind)>) -> CarriedKeys {
    let mut carried = CarriedKeys::new(ElectionId([1; 32]), 5, Digest([2; 32]));
    let entry = |(seed, class, scope, kind)| CarriedKey::new(public(&key(seed)), class, scope, vec![kind as u16]);
    carried.keys = keys.into_iter().map(entry).collect();
    carried.keys.sort_by_key(|key| key.key);
    carried
}

#[test]
fn version_3_rejects_the_new_parts() {
    let mut plan = Plan4::new();
    plan.founding.rules = 3;
    plan.choices();
    let mut world = World { state: Default::default(), time_ms: NOON_MS, sequence: 1, leaves: Vec::new() };
    assert_eq!(world.submit(&sign_genesis(&plan.election())), clean());
    for part in plan.parts() {
        let due = if part.part_kind == PartKind::Choices { refused(Refusal::ContentInvalid) } else { clean() };
        assert_eq!(world.by_organisations(&[1], Scope::Election, &part), due);
    }
}

#[test]
fn definition_without_the_new_parts_behaves_as_in_version_3() {
    let definition = assemble(&Plan4::new()).unwrap();
    assert!(definition.admits(1, 1) && definition.admits(1, 3) && definition.admits(4, 1) && !definition.admits(1, 2));
    assert_eq!([1, 3, 4].map(|station| definition.shown_constituency(station)), [1, 2, 0]);
    assert!(definition.has_scanner(unit(1)) && definition.holds_vote(1) && definition.territories().is_empty());
    assert_eq!((definition.result_deadline_ms(), definition.registration_order(1)), (None, None));
}

#[test]
fn choices_must_fit_the_election() {
    assert_invalid("single constituency", |plan| plan.single_constituency = false);
    assert_invalid("must not disclose", |plan| plan.choices().majority_base = Base::Line("10".to_owned()));
    assert_invalid("every form", |plan| plan.choices().turnout_base = Base::Line("77".to_owned()));
    assert_invalid("only be the base of the turnout", |plan| plan.choices().share_base = Base::IdentifiedVoters);
    assert_invalid("fraction", |plan| plan.choices().cancelled = CancelledLimit::new(1, 0, StruckVotes::Counted));
    assert_invalid("366 days", |plan| plan.choices().deadlines.result_ms = DURATION_MS_MAX + 1);
    assert_invalid("order of registration", |plan| {
        plan.choices().ties = TieRule::EarlierRegistration;
        plan.choices().registration_order = vec![vec![1, 2, 2]];
    });
    assert_invalid("winning rule", |plan| {
        plan.majority = true;
        plan.choices().round = Round::Second;
    });
}

#[test]
fn territories_must_hold_every_station_once() {
    assert_invalid("belongs to no territory", |plan| plan.extra.territories[1].stations = vec![3]);
    assert_invalid("listed twice", |plan| plan.extra.territories[1].stations = vec![2, 3, 4]);
    assert_invalid("does not exist", |plan| plan.extra.territories[1].stations = vec![3, 4, 5]);
    assert_invalid("not an earlier region", |plan| plan.extra.territories[0].parent = 2);
    assert_invalid("not an earlier region", |plan| {
        plan.extra.territories.push(Territory::new(4, 3, title("t"), vec![]))
    });
    assert_invalid("has no stations", |plan| plan.extra.territories.push(Territory::new(4, 0, title("t"), vec![])));
    assert_invalid("is taken", |plan| plan.extra.territories.iter_mut().for_each(|one| one.tile = vec![0, 0]));
    assert_invalid("does not exist", |plan| plan.extra.without_scanner = vec![unit(9)]);
}

#[test]
fn carried_keys_cannot_have_more_rights_than_granted_ones() {
    let cases = [
        (HolderClass::Organisation, Scope::Election, Kind::Seal),
        (HolderClass::ShareHolder, Scope::Election, Kind::Release),
        (HolderClass::Member, Scope::Election, Kind::Protocol),
        (HolderClass::Observer, Scope::Station(1), Kind::Protocol),
        (HolderClass::Member, Scope::Station(9), Kind::Protocol),
    ];
    for (class, scope, kind) in cases {
        assert_invalid("permissions", |plan| plan.extra.carried_keys = Some(carried([(9_000, class, scope, kind)])));
    }
}

#[test]
fn a_long_list_of_carried_keys_is_split_and_reassembled() {
    let mut plan = Plan4::new();
    let keys = carried((9_000..12_000).map(|seed| (seed, HolderClass::Member, Scope::Station(1), Kind::Protocol)));
    plan.extra.carried_keys = Some(keys.clone());
    let parts = plan.extra.to_parts(0);
    assert!(parts.len() > 1 && parts.iter().all(|part| part.to_bytes().len() < RECORD_BYTES_MAX - 1_024));
    assert!(parts.iter().all(|part| codec::check(&part.content).is_ok()));
    let world = World::defined_4(&plan);
    assert_eq!(world.state.definition().carried_keys(), Some(&keys));
    assert!(world.state.key(&id(&key(11_999))).is_some());
}
