//! Units without a working scanner and unused mobile boxes get no undeserved flags and do not block the Voting seal.

use crate::prelude::*;
use crate::verdicts::flagged;

const BOX: UnitId = UnitId { station: 1, unit: 2 };

fn setup(setup: Setup) -> UnitSetup {
    UnitSetup { setup: setup.code() }
}

fn protocol(ballots: u64) -> Protocol {
    protocol_4(1, &[ballots, 0, 0, 0, 0], &[(2, [0; 5])])
}

#[test]
fn a_day_without_scanners_has_no_flag() {
    let mut plan = Plan4 { mobile_boxes: vec![1], ..Plan4::new() };
    plan.extra.without_scanner = (1..=4).map(unit).collect();
    let mut world = World::open_4(&plan, &[1, 2, 3, 4]);
    world.admit(1, 1, 0..12);
    world.admit(1, 3, 0..1);
    (1..=4).for_each(|station| world.close_4(station, [0, 0]));
    assert_eq!(world.by_members_of(BOX, &setup(Setup::Unused)), clean());
    assert_eq!(world.seal_voting_4(), clean());
    assert_eq!(world.file_protocol(1, &protocol_4(1, &[12, 0, 0, 0, 0], &[(2, [1, 0, 0, 0, 0])])), clean());
    assert!(world.leaves.iter().all(|leaf| leaf.verdict == clean()));
    let results = tally(&world.state);
    assert_eq!((results.machine_protocols.of, results.hand_protocols.of), (0, 4));
    check_story(&world);
}

#[test]
fn only_the_commission_removes_a_scanner_and_only_before_the_unit_opens() {
    let mut world = World::open_4(&Plan4::new(), &[2]);
    let no_scanner = setup(Setup::NoScanner);
    assert_eq!(world.by_members(1, &no_scanner), refused(Refusal::KeyNotAuthorised));
    assert_eq!(world.by_organisations(&[2], Scope::Unit(unit(1)), &no_scanner), refused(Refusal::KeyNotAuthorised));
    assert_eq!(world.by_organisations(&[1], Scope::Unit(unit(2)), &no_scanner), refused(Refusal::PhaseInvalid));
    assert_eq!(world.by_organisations(&[1], Scope::Unit(unit(1)), &no_scanner), clean());
    assert_eq!(world.report(unit(1), Phase::Open, Counters::default()), clean());
    assert_eq!(world.batch(1, 1, [[0; 5]; 2], true), refused(Refusal::NoScanner));
    check_story(&world);
}

#[test]
fn a_failed_scanner_ends_the_batches_and_keeps_its_partial_count_hidden() {
    let mut world = World::open_4(&Plan4::new(), &[1]);
    world.admit(1, 1, 0..12);
    assert_eq!(world.batch(1, 1, [[11, 0, 0, 0, 0], [0; 5]], false), clean());
    let failure = setup(Setup::ScannerFailed);
    assert_eq!(world.by_organisations(&[1], Scope::Unit(unit(1)), &failure), refused(Refusal::KeyNotAuthorised));
    assert_eq!(world.by_members(1, &failure), flagged(&[(FlagCode::ScannerFailed, 0)]));
    assert_eq!(world.batch(1, 2, [[1, 0, 0, 0, 0], [0; 5]], true), refused(Refusal::NoScanner));
    world.time_ms = CLOSES_MS;
    assert_eq!(world.report(unit(1), Phase::Close, Counters { scanned: 12, ..world.true_counters(1) }), clean());
    assert!(world.seal_voting_4().is_accepted());

    // Its difference from the hand count would be the last voter's ballot.
    let partial = opening(1, [11, 0, 0, 0, 0], &[(1, 1)], Basis::Machine);
    assert_eq!(world.by_members(1, &partial), refused(Refusal::NoScanner));
    let machine = Protocol { basis: ProtocolBasis::Machine.code(), cells: vec![], ..protocol(11) };
    assert_eq!(world.file_protocol(1, &machine), refused(Refusal::NoScanner));
    assert_eq!(world.file_protocol(1, &protocol(12)), clean());
    let too_few = world.file_protocol(1, &protocol(10));
    assert!(too_few.flags().iter().any(|flag| flag.code == FlagCode::CellDiffers as u16), "{too_few}");
    check_story(&world);
}

#[test]
fn a_station_cannot_disown_its_scanner_after_the_last_batch() {
    let mut world = World::open_4(&Plan4::new(), &[1]);
    world.close_4(1, [0, 0]);
    assert_eq!(world.by_members(1, &setup(Setup::ScannerFailed)), refused(Refusal::BatchAfterLast));
}

#[test]
fn a_withheld_last_batch_cannot_block_the_voting_seal() {
    let mut world = World::open_4(&Plan4::new(), &[1]);
    world.time_ms = EMBARGO_MS;
    assert_eq!(world.report(unit(1), Phase::Close, Counters::default()), clean());
    assert_eq!(world.seal_by(&[1], Stage::Voting), refused(Refusal::SealPremature));
    assert_eq!(world.close_by_commission(1, 2), flagged(&[(FlagCode::ClosedByCommission, 2)]));
    assert_eq!(world.close_by_commission(1, 2), refused(Refusal::PhaseInvalid));
    assert!(world.seal_by(&[1], Stage::Voting).is_accepted());
    check_story(&world);
}

#[test]
fn an_unused_box_has_no_capacity() {
    let mut world = World::open_4(&Plan4 { mobile_boxes: vec![1], ..Plan4::new() }, &[]);
    assert_eq!(world.by_members(1, &setup(Setup::Unused)), refused(Refusal::ScopeInvalid));
    assert_eq!(world.by_members_of(BOX, &setup(Setup::Unused)), clean());
    assert!(world.seal_voting_4().is_accepted());
    assert_eq!(world.state.capacity(BOX, 1), Some(0));
    let one_ballot = protocol_4(1, &[], &[(1, [1, 0, 0, 0, 0]), (2, [0; 5])]);
    assert!(world.file_protocol_by(BOX, &members(1), &one_ballot).is_accepted());
    assert_eq!(tally(&world.state).blocked, [BOX]);
    check_story(&world);
}

#[test]
fn mobile_box_that_opens_is_no_longer_marked_unused() {
    let mut world = World::open_4(&Plan4 { mobile_boxes: vec![1], ..Plan4::new() }, &[]);
    assert_eq!(world.by_members_of(BOX, &setup(Setup::Unused)), clean());
    assert_eq!(world.report(BOX, Phase::Open, Counters::default()), clean());
    assert!(!world.state.is_unused(BOX));
    assert_eq!(world.by_members_of(BOX, &setup(Setup::Unused)), refused(Refusal::PhaseInvalid));
}
