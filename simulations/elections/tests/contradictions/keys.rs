//! The commission gets no second chance to register a unit's first keys.

use super::{
    SECOND_STATION, SWAPPED, TRUE, assert_accepted, assert_disputed, build_protocol, close, elect_president,
    plan_president, send_batch,
};
use itertools::Itertools as _;
use tamga_ledger::kinds::{
    Counters, HolderClass, KeyRegistration, KeyRevocation, Phase, RotationReason, Setup, Stage, UnitSetup,
};
use tamga_ledger::record::Scope;
use tamga_test_election::mobile_box::{BOX, box_members, opening_report, plan};
use tamga_test_election::planned::{member_kinds, members, replacement};
use tamga_test_election::{World, bodies, id, key, unit};

#[test]
fn box_that_its_station_declared_unused_settles_nothing() {
    const ROOM: [u64; 5] = [3, 0, 9, 0, 0];
    let strangers = box_members();
    let seize = |rules| {
        let mut world = World::open_4(&plan(rules), &[1, 2]);
        (1..=2).for_each(|station| world.admit(station, station, 0..12));
        assert_accepted(world.by_members_of(BOX, &UnitSetup { setup: Setup::Unused.code() }));
        world.enrol_box();
        world.record(Scope::Unit(BOX), &strangers.each_ref(), &opening_report()).is_accepted().then_some(world)
    };
    assert!(seize(6).is_none());

    let mut world = seize(5).unwrap();
    world.serve_at_home(12..30);
    (1..=2).for_each(|station| close(&mut world, station, ROOM));
    assert_accepted(world.seal_voting_4());
    (1..=2).for_each(|station| assert_accepted(world.file_protocol(station, &build_protocol(ROOM))));
    assert_accepted(world.file_protocol_by(BOX, &strangers, &build_protocol([18, 0, 0, 0, 0])));
    assert_disputed(&world, BOX);
}

/// Plays a second round in which strangers file false counts for station 1.
fn forge_second_round(first: &World) -> World {
    let strangers = [key(901), key(902)];
    let mut plan = plan_president(first.state.rules());
    plan.extra.carried_keys = Some(first.state.keys_to_carry(first.state.definition()));
    let mut world = World::defined_4(&plan);
    if world.state.key(&id(&strangers[0])).is_none() {
        let grant = |key| world.grant(key, HolderClass::Member, Scope::Station(1), &member_kinds());
        let registration = KeyRegistration { grants: strangers.iter().map(grant).collect() };
        assert_accepted(world.by_organisations(&[1, 2], Scope::Election, &registration));
    }
    (1..=2).for_each(|station| assert_accepted(world.roll(station)));
    world.appoint_holders();
    assert_accepted(world.seal(Stage::Roll));
    let report = |phase, counters| bodies::phase(phase, 30, counters, id(&strangers[0]));
    let scope = Scope::Unit(unit(1));
    assert_accepted(world.record(scope, &strangers.each_ref(), &report(Phase::Open, Counters::default())));
    assert_accepted(world.report(unit(2), Phase::Open, Counters::default()));
    for mobile_box in world.state.definition().units().filter(|one| one.is_mobile()).collect_vec() {
        assert_accepted(world.by_members_of(mobile_box, &UnitSetup { setup: Setup::Unused.code() }));
    }
    (1..=2).for_each(|station| world.admit(station, station, 0..30));
    close(&mut world, 2, SECOND_STATION);
    send_batch(&mut world, 1, TRUE);
    assert_accepted(world.record(scope, &strangers.each_ref(), &report(Phase::Close, world.true_counters(1))));
    assert_accepted(world.seal_voting_4());
    assert_accepted(world.file_protocol(2, &build_protocol(SECOND_STATION)));
    assert_accepted(world.file_protocol_by(unit(1), &strangers, &build_protocol(SWAPPED)));
    world
}

/// Version 5 carries imposed keys like any others, and only warns the founders.
#[test]
fn keys_imposed_in_the_first_round_do_not_settle_the_second() {
    let mut first = elect_president(6, TRUE);
    for (old, new) in members(1).iter().zip([key(901), key(902)]) {
        let body = replacement(&first, old, &new);
        assert_accepted(first.by_organisations(&[1, 2], Scope::Station(1), &body));
    }
    assert_disputed(&forge_second_round(&first), unit(1));
}

#[test]
fn seats_vacated_in_the_first_round_do_not_settle_the_second() {
    for rules in [5, 6] {
        let mut first = elect_president(rules, TRUE);
        let revocation = KeyRevocation {
            keys: members(1).iter().map(id).sorted().collect(),
            reason: RotationReason::Routine.code(),
        };
        assert_accepted(first.by_organisations(&[1], Scope::Election, &revocation));
        assert_disputed(&forge_second_round(&first), unit(1));
    }
}
