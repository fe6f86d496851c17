//! The kinds of record that rules version 6 added.
use crate::prelude::*;
use crate::verdicts::{clean, refused};
use tamga_test_election::parallel::plan;

const FILE: Digest = Digest([7; 32]);

fn parallel_count(rules: u32) -> World {
    World { time_ms: EMBARGO_MS, ..World::defined_4(&under(rules, plan())) }
}

#[test]
fn version_5_does_not_know_a_later_kind() {
    let mut world = parallel_count(5);
    let record = world.draft(Scope::Election, &[&record_key(1)], &Takedown::new(FILE, "a face"));
    assert_eq!(world.state.review_draft(world.time_ms, &record.to_bytes()), Err(Rejection::UnknownKind(39)));
}

#[test]
fn only_a_quorum_of_takedown_records_takes_a_file_down() {
    let mut world = parallel_count(6);
    let vote = Takedown::new(FILE, "a face");
    for organisation in QUORUM {
        assert_eq!(
            world.by_organisations(&[organisation], Scope::Election, &takedown_statement(FILE, "a face")),
            clean()
        );
        assert_eq!(world.by_organisations(&[2], Scope::Election, &vote), clean());
    }
    assert_eq!(world.by_organisations(&[3, 4], Scope::Election, &vote), refused(Refusal::KeyNotAuthorised));
    assert_eq!(
        world.by_organisations(&[3], Scope::Election, &Takedown::new(FILE, "\n")),
        refused(Refusal::ContentInvalid)
    );
    assert_eq!(world.state.takedown(&FILE), None);
    for organisation in [3, 4] {
        assert_eq!(world.by_organisations(&[organisation], Scope::Election, &vote), clean());
    }
    assert!(world.state.takedown(&FILE).is_some());
    check_story(&world);
}

#[test]
fn key_for_copies_cannot_sign_official_figures() {
    let mut world = parallel_count(6);
    let mut delegation = world.daily_delegation(2, &key(900));
    delegation.grants[0].kinds = vec![Kind::Countersign as u16];
    assert_eq!(world.by_organisations(&[2], Scope::Election, &delegation), clean());
    let scope = Scope::Unit(unit(1));
    let disguised = OfficialFigures::new(EMBARGO_MS, "web", vec![24, 3, 1, 0, 0]);
    let figures = OfficialCounts::from(disguised.clone());
    assert_eq!(world.record(scope, &[&key(900)], &disguised), refused(Refusal::KeyNotAuthorised));
    assert_eq!(world.record(scope, &[&key(900)], &figures), refused(Refusal::KeyNotAuthorised));
    let entry = Entry::from_bytes(&world.leaves.last().unwrap().entry).unwrap();
    assert!(matches!(entry.payload, Payload::Stub(stub) if stub.kind == 38));
    assert_eq!(world.by_organisations(&[2], scope, &figures), clean());
    assert_eq!(world.state.official_versions()[0].stations[&1].counts, disguised.counts);
    check_story(&world);
}
