//! Tests the per-author limits, which keep one author from using up the capacity that others need.

use crate::prelude::*;
use crate::rules::check_story_with_more_indexes;

fn remark(world: &mut World, author: &SigningKey, station: u32) -> Verdict {
    let body = countersign(CountersignFinding::NotPosted);
    world.record(Scope::Unit(unit(station)), &[author], &body)
}

fn case(world: &mut World, author: &SigningKey, state: CaseState, opened_by: Option<RecordId>) -> Verdict {
    let body = case_step(state, opened_by);
    world.record(Scope::Station(1), &[author], &body)
}

/// Before version 3, one key could use up all remarks before the observers had made theirs.
#[test]
fn one_organisation_cannot_use_up_the_remark_limit() {
    let one = record_key(2);
    let other = record_key(3);
    for (mut world, most) in [(World::open_1(), 256), (World::open_2(&[1]), 256), (World::open_under(3, &[1]), 128)] {
        for number in 1..=most {
            assert_eq!(remark(&mut world, &one, 1), clean(), "remark {number}");
        }
        assert_eq!(remark(&mut world, &one, 1), refused(Refusal::TooManyActs));
        let due = if most == 256 { refused(Refusal::TooManyActs) } else { clean() };
        assert_eq!(remark(&mut world, &other, 1), due, "another author");
        assert_eq!(remark(&mut world, &one, 2), clean(), "another unit");
    }
}

/// Returns a world with an observer's key whose scope is only station 1.
fn observed(rules: u32) -> (World, SigningKey) {
    let mut world = World::open_under(rules, &[1]);
    let observer = key(70);
    let grant = world.grant(&observer, HolderClass::Observer, Scope::Station(1), &[Kind::Countersign, Kind::Case]);
    let registration = KeyRegistration { grants: vec![grant] };
    assert_eq!(world.record(Scope::Election, &[&record_key(1)], &registration), clean());
    (world, observer)
}

/// There are thousands of keys for single stations, so with the larger limit a few of them could use up everything.
#[test]
fn single_station_keys_have_lower_remark_and_case_limits() {
    let (mut world, observer) = observed(3);
    for number in 1..=16 {
        assert_eq!(remark(&mut world, &observer, 1), clean(), "remark {number}");
    }
    assert_eq!(remark(&mut world, &observer, 1), refused(Refusal::TooManyActs));
    for number in 1..=256 {
        assert_eq!(case(&mut world, &observer, CaseState::Filed, None), clean(), "case {number}");
    }
    assert_eq!(case(&mut world, &observer, CaseState::Filed, None), refused(Refusal::TooManyActs));
    let first = world.leaves.iter().find(|leaf| leaf.kind == Kind::Case).unwrap().id;
    let withdrawn = case(&mut world, &observer, CaseState::Withdrawn, Some(first));
    assert_eq!(withdrawn, clean(), "steps of cases that are there need no room");
    check_story_with_more_indexes(&world);
}

/// On a bad day, an organisation that observes every station in the country files several thousand complaints.
#[test]
fn one_organisation_may_open_half_of_all_cases() {
    let mut world = World::open_under(3, &[1]);
    let one = record_key(2);
    let other = record_key(3);
    for number in 1..=8_192 {
        assert_eq!(case(&mut world, &one, CaseState::Filed, None), clean(), "case {number}");
    }
    assert_eq!(case(&mut world, &one, CaseState::Filed, None), refused(Refusal::TooManyActs));
    assert_eq!(case(&mut world, &other, CaseState::Filed, None), clean(), "another author");
}

#[test]
fn version_2_has_no_lower_limits_for_a_single_station_observer() {
    let (mut world, observer) = observed(2);
    for number in 1..=17 {
        assert_eq!(remark(&mut world, &observer, 1), clean(), "remark {number}");
    }
    for number in 1..=257 {
        assert_eq!(case(&mut world, &observer, CaseState::Filed, None), clean(), "case {number}");
    }
    check_story_with_more_indexes(&world);
}
