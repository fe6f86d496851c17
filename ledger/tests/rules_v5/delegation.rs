//! A delegated key signs for its own organisation, and only what that organisation has listed. The conformance vectors
//! of version 5 show each rejection.

use super::kit::founding::organisation_name;
use super::kit::version_4::{Plan4, legal_act};
use super::kit::{Outcome, World, id, key, record_key, unit};
use super::{check_story, clean, refused, under};
use crate::rules_v4::evidence::accuse;
use tamga_ledger::evidence::{EvidenceError, KeyUse};
use tamga_ledger::ids::Maybe;
use tamga_ledger::irregularities::key_notes;
use tamga_ledger::kinds::{
    ActEffect, DELEGATED_KEYS_MAX, DELEGATED_UNITS_MAX, Delegation, GRANTS_MAX, Issuer, Kind, Statement,
};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::sign::Domain;
use tamga_ledger::submission::{Rejection, Submission};
use tamga_ledger::verdict::Refusal;

fn enrolled() -> World {
    World::enrolled_4(&under(5, Plan4::new()))
}

#[test]
fn version_4_does_not_know_delegations() {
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
    let statement = Statement { topic: 3, subject: Maybe(None), text: "hello".to_owned() };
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
fn evidence_names_a_delegated_keys_organisation_and_never_for_its_own_work() {
    let mut world = enrolled();
    assert_eq!(world.delegate(2, &key(900), &[unit(1)]), clean());
    let holder = accuse(&world, &key(900), Domain::Promise, Kind::Key).unwrap();
    assert_eq!((holder.key_use, holder.organisation.as_deref()), (KeyUse::Delegated, Some("org2")));
    for domain in [Domain::Record, Domain::Possession] {
        assert_eq!(accuse(&world, &key(900), domain, Kind::Key), Err(EvidenceError::RightfulUse));
    }
}
