//! When counts may appear, how extensions move that time, and notices of protocols that are still waiting.

use crate::prelude::*;
use crate::verdicts::flagged;
use tamga_ledger::definition::EmbargoRule;

const EXTENDED_MS: u64 = EMBARGO_MS + 3_600_000;

/// Station 1 has closed with ten ballots. Station 4 is the last to close, at the election's embargo.
fn world_under(embargo: EmbargoRule) -> World {
    let mut plan = Plan4 { closing_times_ms: vec![(4, EMBARGO_MS)], ..Plan4::new() };
    plan.choices().embargo = embargo;
    let mut world = World::open_4(&plan, &[1]);
    world.admit(1, 1, 0..10);
    world.close_4(1, [10, 0]);
    world
}

fn shown() -> Protocol {
    protocol_4(1, &[10, 0, 0, 0, 0], &[(2, [0; 5])])
}

#[test]
fn counts_wait_for_the_last_station_including_its_extension() {
    let mut world = world_under(EmbargoRule::LastStation);
    assert_eq!(world.file_protocol(1, &shown()), refused(Refusal::Embargo));
    assert_eq!(world.act(4, "1", ActEffect::Extend { until_ms: EXTENDED_MS }), clean());
    world.time_ms = EXTENDED_MS - 1;
    assert_eq!(world.file_protocol(1, &shown()), refused(Refusal::Embargo));
    world.time_ms = EXTENDED_MS;
    assert_eq!(world.file_protocol(1, &shown()), clean());
    check_story(&world);
}

#[test]
fn counts_can_appear_as_each_station_closes_but_totals_still_wait() {
    let mut world = world_under(EmbargoRule::OwnStation);
    assert_eq!(world.act(4, "1", ActEffect::Extend { until_ms: EXTENDED_MS }), clean());
    assert_eq!(world.by_members(1, &opening(1, [10, 0, 0, 0, 0], &[(1, 1)], Basis::Machine)), clean());
    assert_eq!(world.file_protocol(1, &shown()), clean());
    let end_ms = |scope| world.state.embargo_end_ms(scope, world.time_ms);
    assert_eq!([Scope::Station(1), Scope::Constituency(1)].map(end_ms), [CLOSES_MS, EXTENDED_MS]);
    check_story(&world);
}

#[test]
fn extending_a_station_extends_its_embargo_and_lets_it_reopen() {
    let mut world = world_under(EmbargoRule::OwnStation);
    assert_eq!(world.act(1, "1", ActEffect::Extend { until_ms: EXTENDED_MS }), clean());
    assert_eq!(world.file_protocol(1, &shown()), refused(Refusal::Embargo));
    assert_eq!(world.report(unit(1), Phase::Resume, Counters::default()), flagged(&[(FlagCode::Reopened, 0)]));
    check_story(&world);
}

#[test]
fn a_unit_cannot_reopen_by_hiding_counts_that_it_has_shown() {
    let mut world = world_under(EmbargoRule::OwnStation);
    assert_eq!(world.file_protocol(1, &shown()), clean());
    assert!(world.file_protocol(1, &protocol_4(1, &[], &[(1, [10, 0, 0, 0, 0]), (2, [0; 5])])).is_accepted());
    assert_eq!(world.act(1, "1", ActEffect::Extend { until_ms: EXTENDED_MS }), clean());
    assert_eq!(world.report(unit(1), Phase::Resume, Counters::default()), refused(Refusal::PhaseInvalid));
    check_story(&world);
}

#[test]
fn an_extension_after_the_voting_seal_delays_nothing() {
    let mut world = world_under(EmbargoRule::LastStation);
    assert!(world.seal_voting_4().is_accepted());
    assert_eq!(world.act(4, "1", ActEffect::Extend { until_ms: EXTENDED_MS }), clean());
    assert_eq!(world.file_protocol(1, &shown()), clean());
}

#[test]
fn a_member_quorum_announces_a_limited_number_of_protocols() {
    let mut world = world_under(EmbargoRule::LastStation);
    let notice = |number: usize| ProtocolNotice { protocol: RecordId([number as u8; 32]) };
    let alone = world.record(Scope::Unit(unit(1)), &[&member_key(1, 1)], &notice(0));
    assert_eq!(alone, refused(Refusal::QuorumMissing));
    let leaf = world.state.size().get();
    assert_eq!(world.by_members(1, &notice(0)), clean());
    assert_eq!(world.state.protocol_notices().collect::<Vec<_>>(), [(unit(1), notice(0).protocol, leaf)]);
    assert_eq!(world.by_members(1, &notice(0)), refused(Refusal::ContentInvalid));
    (1..NOTICES_MAX).for_each(|number| assert_eq!(world.by_members(1, &notice(number)), clean()));
    assert_eq!(world.by_members(1, &notice(NOTICES_MAX)), refused(Refusal::TooManyActs));
    check_story(&world);
}

#[test]
fn a_copy_of_a_protocol_follows_the_embargo_of_its_station() {
    let copy = Countersign { counts: shown().counts, ..countersign(CountersignFinding::Copy) };
    let mut world = world_under(EmbargoRule::OwnStation);
    assert_eq!(world.by_organisations(&[2], Scope::Unit(unit(1)), &copy), clean());
    assert_eq!(world.act(2, "1", ActEffect::Extend { until_ms: EXTENDED_MS }), clean());
    assert_eq!(world.by_organisations(&[2], Scope::Unit(unit(2)), &copy), refused(Refusal::Embargo));
    check_story(&world);
}
