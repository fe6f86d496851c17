//! A delegated key signs for its own organisation, and only what that organisation has listed. The conformance vectors
//! of version 5 show each rejection.

use crate::prelude::kit::founding::organisation_name;
use crate::prelude::*;
use crate::rules::keys::evidence::accuse;
use tamga_ledger::evidence::{EvidenceError, KeyUse};
use tamga_ledger::irregularities::key_notes;
use tamga_ledger::kinds::Code;

fn enrolled() -> World {
    World::enrolled_4(&under(5, Plan4::new()))
}

#[test]
fn version_4_rejects_delegations() {
    let mut world = World::enrolled_4(&Plan4::new());
    let body = Delegation::new(organisation_name(2), vec![world.delegated_grant(2, &key(900), &[unit(1)])]);
    let signed = world.draft(Scope::Election, &[&record_key(2)], &body).sign(&[&record_key(2)]).unwrap();
    let outcome = world.try_submit(&Submission::public(signed));
    assert!(matches!(outcome, Outcome::Rejected(Rejection::UnknownKindVersion { kind: 3, version: 2 })), "{outcome:?}");
}

#[test]
fn delegated_keys_have_none_of_their_organisations_other_powers() {
    let mut world = enrolled();
    let keys = [key(901), key(902), key(903)];
    for (organisation, key) in (1..).zip(&keys) {
        assert_eq!(world.delegate(organisation, key, &[unit(1)]), clean());
    }
    assert_eq!(world.state.organisation_of(&id(&keys[1])), Some("org2"));
    let place = Scope::Unit(unit(1));
    let annulment = legal_act("1", Issuer::Supreme, ActEffect::Annul);
    assert_eq!(world.record(place, &keys.each_ref(), &annulment), refused(Refusal::KeyNotAuthorised));
    let statement = Statement { topic: Code::from_number(3), subject: Maybe(None), text: "hello".to_owned() };
    assert_eq!(world.record(place, &[&keys[0]], &statement), refused(Refusal::KeyNotAuthorised));

    assert_eq!(key_notes(&world.state), []);
    let carried = world.state.keys_to_carry(world.state.definition());
    assert!(carried.keys.iter().all(|carried| carried.key.id() != id(&keys[0])));
    check_story(&world);
}

#[test]
fn delegating_a_key_again_replaces_its_units_and_keeps_its_sequence_numbers() {
    let mut world = enrolled();
    let member = key(900);
    assert_eq!(world.delegate(2, &member, &[unit(1)]), clean());
    // A rejected record also uses up its sequence number.
    world.record(Scope::Unit(unit(1)), &[&member], &legal_act("1", Issuer::Supreme, ActEffect::Annul));
    let next = world.state.next_number(&id(&member));
    assert!(next > Some(1));
    assert_eq!(world.delegate(2, &member, &[unit(2), unit(3)]), clean());
    assert_eq!(world.state.next_number(&id(&member)), next);
    assert_eq!([1, 2, 3].map(|station| world.state.may_count(&id(&member), unit(station))), [false, true, true]);
    check_story(&world);
}

#[test]
fn one_organisation_cannot_use_up_the_keys_of_another() {
    let mut world = enrolled();
    let seeds: Vec<u32> = (100_000..).take(DELEGATED_KEYS_MAX).collect();
    for seeds in seeds.chunks(GRANTS_MAX) {
        let grants = seeds.iter().map(|seed| world.delegated_grant(2, &key(*seed), &[unit(1)])).collect();
        let body = Delegation::new(organisation_name(2), grants);
        assert_eq!(world.by_organisations(&[2], Scope::Election, &body), clean());
    }
    assert_eq!(world.delegate(2, &key(900), &[unit(1)]), refused(Refusal::TooManyActs));
    assert_eq!(world.delegate(2, &key(seeds[0]), &[unit(2)]), clean(), "a key can still be assigned other units");
    assert_eq!(world.delegate(3, &key(900), &[unit(1)]), clean());
}

#[test]
fn organisation_never_counts_twice_with_its_daily_key() {
    let mut world = enrolled();
    let daily = [key(901), key(902)];
    for (organisation, key) in (1..).zip(&daily) {
        let body = world.daily_delegation(organisation, key);
        assert_eq!(world.by_organisations(&[organisation], Scope::Election, &body), clean());
    }
    let place = Scope::Unit(unit(1));
    let raise = legal_act("1", Issuer::Central, ActEffect::RaiseCapacity { constituency: 1, ballots: 999 });
    assert_eq!(world.record(place, &[&record_key(1), &daily[0]], &raise), refused(Refusal::SecondSignatureMissing));
    assert_eq!(world.record(place, &daily.each_ref(), &raise), clean());

    let annulment = legal_act("2", Issuer::Supreme, ActEffect::Annul);
    let two = [&record_key(2), &daily[1], &record_key(3)];
    assert_eq!(world.record(place, &two, &annulment), refused(Refusal::GovernanceQuorum));
    assert_eq!(world.record(place, &[&daily[1], &record_key(3), &record_key(4)], &annulment), clean());
    let seal = world.seal_of(Stage::Roll);
    assert_eq!(world.record(Scope::Election, &[&daily[0]], &seal), refused(Refusal::KeyNotAuthorised));
    check_story(&world);
}

#[test]
fn keys_for_observers_copies_sign_nothing_else_and_share_one_quota() {
    let mut world = enrolled();
    let keys = [key(901), key(902)];
    for key in &keys {
        let mut body = world.daily_delegation(2, key);
        body.grants[0].kinds = vec![Kind::Countersign as u16];
        assert_eq!(world.by_organisations(&[2], Scope::Election, &body), clean());
    }
    let place = Scope::Unit(unit(1));
    let annulment = legal_act("1", Issuer::Supreme, ActEffect::Annul);
    assert_eq!(world.record(place, &[&keys[0]], &annulment), refused(Refusal::KeyNotAuthorised));
    let finding = CountersignFinding::NotPosted.code();
    let report =
        Countersign { target: Maybe(None), finding, lines: Vec::new(), counts: Vec::new(), photo: Maybe(None) };
    for _ in 0..COUNTERSIGNS_MAX / 2 {
        assert_eq!(world.record(place, &[&keys[0]], &report), clean());
    }
    assert_eq!(world.record(place, &[&keys[1]], &report), refused(Refusal::TooManyActs));
    assert_eq!(world.by_organisations(&[3], place, &report), clean());
}

#[test]
fn key_is_assigned_a_limited_number_of_units() {
    let mut plan = under(5, Plan4::new());
    let stations = DELEGATED_UNITS_MAX as u32 + 1;
    plan.founding.stations.extend((5..=stations).map(|station| (station, 1, 0)));
    let mut world = World::defined_4(&plan);
    let units: Vec<UnitId> = (1..=stations).map(unit).collect();
    assert_eq!(world.delegate(2, &key(900), &units), refused(Refusal::ContentInvalid));
    assert_eq!(world.delegate(2, &key(900), &units[1..]), clean());
}

#[test]
fn evidence_identifies_a_delegated_keys_organisation_and_rejects_legitimate_key_use() {
    let mut world = enrolled();
    assert_eq!(world.delegate(2, &key(900), &[unit(1)]), clean());
    let holder = accuse(&world, &key(900), Domain::Promise, Kind::Key).unwrap();
    assert_eq!((holder.key_use, holder.organisation.as_deref()), (KeyUse::Delegated, Some("org2")));
    for domain in [Domain::Record, Domain::Possession] {
        assert_eq!(accuse(&world, &key(900), domain, Kind::Key), Err(EvidenceError::RightfulUse));
    }
}
