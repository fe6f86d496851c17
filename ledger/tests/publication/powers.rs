//! The powers of a single party with real keys on a ledger of protocols.

use super::*;
use crate::rules::under;
use kit::planned::{Plan4, transcribed};

#[test]
fn only_the_commission_signs_protocols_totals_and_scans() {
    let mut world = publish_all(&plan_with_remote_votes());
    let scope = Scope::Unit(unit(4));
    let scan = ProtocolScan::new(last_id(&world), Digest([1; 32]));
    let protocol = world.published_protocol(4, Basis::Machine, 92, &COUNTS);
    let total = world.state.build_remote_total(Basis::Hand, COUNTS.to_vec());
    for organisation in [1, 2] {
        let delegation = world.daily_delegation(organisation, &key(70 + organisation));
        assert_eq!(world.by_organisations(&[organisation], Scope::Election, &delegation), clean());
    }
    let denied = refused(Refusal::KeyNotAuthorised);
    assert_eq!(world.by_organisations(&[2, 3, 4], scope, &transcribed(protocol.clone())), denied);
    for (key, verdict) in [(record_key(2), &denied), (key(72), &denied), (key(71), &clean())] {
        assert_eq!(world.record(scope, &[&key], &protocol), *verdict);
        assert_eq!(world.record(scope, &[&key], &scan), *verdict);
        assert_eq!(world.record(Scope::Constituency(1), &[&key], &total), *verdict);
    }
    check_story(&world);
}

#[test]
fn commission_gains_none_of_these_powers_in_a_full_election() {
    let mut world = World::defined_4(&under(6, Plan4::new()));
    world.time_ms = EMBARGO_MS;
    assert_eq!(world.publish(1, &COUNTS), refused(Refusal::KeyNotAuthorised));
    assert_eq!(world.publish_remote_total(1, Basis::Hand, &COUNTS), refused(Refusal::KeyNotAuthorised));
}

#[test]
fn every_change_must_name_the_figures_that_it_replaces_and_is_flagged() {
    let mut world = publish_all(&plan_with_remote_votes());
    let body = Protocol { explanation: 1, ..world.published_protocol(4, Basis::Hand, 90, &[0, 90, 0, 0, 0]) };
    for _ in 0..=HAND_PROTOCOLS_MAX {
        let replaced = world.state.size().get() - 1;
        assert_eq!(world.publish_protocol(4, &body), flagged(&[(FlagCode::Correction, replaced)]));
    }
    let key = record_key(1);
    for named in [None, Some(world.leaves[0].id)] {
        let mut record = world.draft(Scope::Unit(unit(4)), &[&key], &body);
        record.supersedes = Maybe(named);
        let submission = Submission::public(record.sign(&[&key]).unwrap());
        assert_eq!(world.submit(&submission), refused(Refusal::SupersedesInvalid));
    }
    let total = world.state.build_remote_total(Basis::Hand, COUNTS.to_vec());
    assert_eq!(world.by_organisations(&[1], Scope::Constituency(1), &total), clean());
    assert_eq!(world.by_organisations(&[1], Scope::Constituency(1), &total), refused(Refusal::SupersedesInvalid));
    check_story(&world);
}

#[test]
fn commission_cannot_add_votes_that_the_election_does_not_have() {
    let mut world = ProtocolsPlan::new().found();
    assert_eq!(world.publish_remote_total(1, Basis::Hand, &COUNTS), refused(Refusal::ScopeInvalid));
    let mut world = plan_with_remote_votes().found();
    for counts in [&[50, 30, 10, 1, 0][..], &[50, 30, 0, 0], &[1 << 40, 0, 0, 0, 0]] {
        assert_eq!(world.publish(1, counts), refused(Refusal::ContentInvalid));
        assert_eq!(world.publish_remote_total(1, Basis::Hand, counts), refused(Refusal::ContentInvalid));
    }
    let mut total = world.state.build_remote_total(Basis::Hand, COUNTS.to_vec());
    total.ballots += 1;
    assert_eq!(world.by_organisations(&[1], Scope::Constituency(1), &total), refused(Refusal::ContentInvalid));
    check_story(&world);
}

#[test]
fn observers_file_copies_and_complaints_but_stations_get_no_keys() {
    let mut world = publish_all(&ProtocolsPlan::new());
    let key = key(70);
    for (class, verdict) in
        [(HolderClass::Member, refused(Refusal::KeyNotAuthorised)), (HolderClass::Observer, clean())]
    {
        let grants = vec![world.grant(&key, class, Scope::Station(1), &[Kind::Countersign, Kind::Case])];
        assert_eq!(world.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants }), verdict);
    }
    let holders = world.holders_body(2, 3);
    assert_eq!(world.by_organisations(&[1, 2, 3], Scope::Election, &holders), refused(Refusal::KeyNotAuthorised));

    let copy = world.state.build_copy(1, Vec::new(), vec![0, 9_000, 10, 0, 2], None);
    assert_eq!(world.record(Scope::Unit(unit(1)), &[&key], &copy), flagged(&[(FlagCode::CopyDiffers, 2)]));
    let none = Maybe(None);
    let document = Digest([1; 32]);
    let case = Case { category: 1, state: 1, opened_by: none, deadline_ms: 0, target: none, act: none, document };
    assert_eq!(world.record(Scope::Station(1), &[&key], &case), clean());
    assert_eq!(standing(&world), (Outcome::Elected, 0, 0));
    check_story(&world);
}

#[test]
fn seals_change_no_total_and_only_an_ordered_recount_follows_them() {
    let mut world = plan_with_remote_votes().found();
    assert_eq!(world.publish_remote_total(1, Basis::Hand, &COUNTS), clean());
    assert_eq!(world.publish(1, &COUNTS), clean());
    let scan = ProtocolScan::new(last_id(&world), Digest([1; 32]));
    let before = result(&world, 1);
    assert_eq!(world.seal_by(&[1], Stage::Voting), clean());
    assert_eq!(world.seal_by(&[1], Stage::Results), refused(Refusal::SecondSignatureMissing));
    assert_eq!(world.seal_by(&[1, 2], Stage::Results), clean());
    assert_eq!(result(&world, 1), before);
    assert_eq!(world.by_organisations(&[1], Scope::Unit(unit(1)), &scan), clean());

    let correct = |world: &mut World| [world.publish(1, &COUNTS), world.publish_remote_total(1, Basis::Hand, &COUNTS)];
    assert_eq!(correct(&mut world), [Refusal::StageClosed; 2].map(refused));
    assert_eq!(enact(&mut world, &[1], Scope::Station(1), ActEffect::Recount), clean());
    assert!(correct(&mut world).iter().all(Verdict::is_accepted));
    assert_eq!(correct(&mut world), [Refusal::StageClosed; 2].map(refused));
    check_story(&world);
}
