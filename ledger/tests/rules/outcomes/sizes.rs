//! No outcome is named that depends on a figure which the ledger cannot corroborate, until two organisations confirm
//! it.

use crate::prelude::*;
use crate::prelude::{EMPTY, file, presidential, result};
use crate::rules::outcomes::certain::{counted, evening};
use crate::rules::{confirm, enact, reasons};
use tamga_ledger::irregularities::notes_of;
use tamga_ledger::tally::Outcome;
use tamga_ledger::testing::assess;

/// Two stations have 30 voters each, and the majority is measured against their signatures. Station 2 states `line`.
fn count_with_line(rules: u32, first: [u64; 5], second: [u64; 5], line: u64) -> World {
    let mut plan = under(rules, presidential());
    plan.choices().majority_base = Base::Line("1".to_owned());
    let mut world = evening(&plan, [30, 30, 0]);
    file(&mut world, 1, first);
    for station in [3, 4] {
        let mut body = protocol_4(station, &[], &[(1, EMPTY)]);
        body.lines[0].value = 0;
        assert!(world.file_protocol(station, &body).is_accepted());
    }
    let mut body = protocol_4(2, &second, &[]);
    body.lines[0].value = line;
    assert!(world.file_protocol(2, &body).is_accepted());
    world
}

#[test]
fn line_below_the_units_ballots_does_not_elect_a_candidate_without_a_majority() {
    let count = |rules, line| result(&count_with_line(rules, [14, 10, 6, 0, 0], [10, 11, 9, 0, 0], line), 1);
    assert_eq!(count(5, 30).outcome, Outcome::SecondRound);
    // The secretary drops a digit.
    let mistyped = count(5, 3);
    assert_eq!((mistyped.outcome, mistyped.base.value), (Outcome::Undecided, 60));
    assert_eq!(reasons(&mistyped.bound.causes), [Reason::LineUnconfirmed]);

    assert_eq!(count(4, 30).doubts, []);
    let mistyped = count(4, 3);
    assert_eq!((mistyped.outcome, reasons(&mistyped.doubts)), (Outcome::Elected, vec![Reason::LineUnconfirmed]));
}

#[test]
fn line_that_differs_from_the_voters_by_one_is_objected_to() {
    for line in [29, 30, 31] {
        let world = count_with_line(6, [16, 8, 6, 0, 0], [15, 9, 6, 0, 0], line);
        let expected = Vec::from_iter((line != 30).then_some(Reason::LineUnconfirmed));
        assert_eq!(assess(&world.state).unit(unit(2)).unwrap().objections, expected, "{line}");
    }
}

#[test]
fn line_above_the_admitted_voters_is_reported_and_forces_no_second_round_unless_confirmed() {
    let count = |line| count_with_line(5, [16, 8, 6, 0, 0], [15, 9, 6, 0, 0], line);
    assert_eq!(result(&count(30), 1).outcome, Outcome::Elected);
    let mut world = count(33);
    assert_eq!(result(&world, 1).outcome, Outcome::Undecided);
    assert_eq!(notes_of(&world.state, unit(2)), [UnitNote::LineImplausible { line: 33, voters: 30, ballots: 30 }]);
    assert_eq!(confirm(&mut world, &[1, 2], unit(2)), clean());
    assert_eq!(result(&world, 1).outcome, Outcome::SecondRound);
    check_story(&world);
}

/// Station 2 admits two voters, loses its equipment, and serves 28 more from the printed list. They elect candidate 3.
pub(crate) fn continue_on_paper(rules: u32) -> World {
    let mut world = World::open_4(&under(rules, presidential()), &[1, 2, 3, 4]);
    world.admit(1, 1, 0..30);
    world.admit(2, 2, 0..2);
    assert!(world.by_members_of(unit(2), &UnitSetup { setup: Setup::ScannerFailed.code() }).is_accepted());
    world.time_ms = CLOSES_MS;
    let counters = Counters { identified_local: 30, slips: 30, signatures: 30, printed_own: 30, ..Counters::default() };
    assert!(world.report(unit(2), Phase::Close, counters).is_accepted());
    for (station, ballots) in [(1, 30), (3, 0), (4, 0)] {
        world.close_4(station, [ballots, 0]);
    }
    assert!(world.seal_voting_4().is_accepted());
    for (station, counts) in [(1, [20, 0, 10, 0, 0]), (2, [5, 0, 25, 0, 0]), (3, EMPTY), (4, EMPTY)] {
        file(&mut world, station, counts);
    }
    world
}

#[test]
fn voters_served_on_paper_are_in_the_bound_until_the_capacity_is_raised() {
    let mut world = continue_on_paper(5);
    let before = result(&world, 1);
    assert_eq!((before.outcome, before.bound.missing), (Outcome::Undecided, 30));
    let raise = ActEffect::RaiseCapacity { constituency: 1, ballots: 30 };
    assert_eq!(enact(&mut world, &[1, 2], Scope::Unit(unit(2)), raise), clean());
    assert_eq!(result(&world, 1).elected[0].position, 3);
    check_story(&world);

    let earlier = result(&continue_on_paper(4), 1);
    assert_eq!((earlier.elected[0].position, reasons(&earlier.doubts)), (1, vec![Reason::ProtocolBlocked]));
}

#[test]
fn confirmation_needs_two_organisations_and_ends_with_its_act_or_its_protocol() {
    let mut world = continue_on_paper(5);
    assert_eq!(confirm(&mut world, &[1], unit(2)), refused(Refusal::SecondSignatureMissing));
    let other = ActEffect::Confirm { protocol: last_id(&world) };
    assert_eq!(enact(&mut world, &[1, 2], Scope::Unit(unit(2)), other), refused(Refusal::ContentInvalid));

    assert_eq!(confirm(&mut world, &[1, 2], unit(2)), clean());
    assert_eq!(result(&world, 1).elected[0].position, 3);
    let cancel = ActEffect::Cancel { act: last_id(&world) };
    assert_eq!(enact(&mut world, &[1], Scope::Election, cancel), clean());
    assert_eq!(result(&world, 1).outcome, Outcome::Undecided);

    assert_eq!(confirm(&mut world, &[2, 3, 4], unit(2)), clean());
    file(&mut world, 2, [30, 0, 0, 0, 0]);
    assert_eq!(reasons(&result(&world, 1).bound.causes), [Reason::ProtocolUnconfirmed]);
    check_story(&world);
}

#[test]
fn nobody_is_named_before_the_voting_seal_even_after_the_embargo() {
    let mut world = World::open_4(&under(6, presidential()), &[1, 2, 3, 4]);
    world.admit(1, 1, 0..30);
    (1..).zip([30, 0, 0, 0]).for_each(|(station, ballots)| world.close_4(station, [ballots, 0]));
    world.time_ms = EMBARGO_MS;
    (1..).zip([[30, 0, 0, 0, 0], EMPTY, EMPTY, EMPTY]).for_each(|(station, counts)| file(&mut world, station, counts));
    assert_eq!(result(&world, 1).outcome, Outcome::Voting);
    assert!(world.seal_voting_4().is_accepted());
    assert_eq!(result(&world, 1).outcome, Outcome::Elected);
}

#[test]
fn station_that_never_opened_cannot_count_its_roll_once_for_each_unit() {
    let count = |rules| {
        let mut world = World::open_4(&under(rules, Plan4 { mobile_boxes: vec![2], ..presidential() }), &[1, 3, 4]);
        world.admit(1, 1, 0..30);
        world.admit(3, 3, 0..15);
        for (station, ballots) in [(1, 30), (3, 15), (4, 0)] {
            world.close_4(station, [ballots, 0]);
        }
        assert!(world.seal_voting_4().is_accepted());
        for (station, counts) in [(1, [30, 0, 0, 0, 0]), (3, [15, 0, 0, 0, 0]), (4, EMPTY)] {
            file(&mut world, station, counts);
        }
        for unit in [1, 2] {
            let body = protocol_4(2, &[0, 0, 30, 0, 0], &[]);
            assert!(world.file_protocol_by(UnitId { station: 2, unit }, &members(2), &body).is_accepted());
        }
        check_story(&world);
        result(&world, 1)
    };
    let result = count(5);
    assert_eq!((result.counts[2], result.outcome), (0, Outcome::Undecided));
    let earlier = count(4);
    assert_eq!((earlier.elected[0].position, reasons(&earlier.doubts)), (3, vec![Reason::SurplusBallots]));
}

#[test]
fn excess_ballots_within_the_allowance_are_counted_but_cannot_decide_the_outcome() {
    let mut world = counted(&under(5, presidential()), [[15, 0, 15, 0, 0], [14, 0, 15, 0, 0], EMPTY]);
    file(&mut world, 2, [17, 0, 15, 0, 0]);
    let result = result(&world, 1);
    assert_eq!((result.counts[0], result.bound.excess, result.outcome), (32, 3, Outcome::Undecided));
}

#[test]
fn unit_above_its_ceiling_admits_everyone_but_needs_a_confirmation() {
    let mut plan = under(5, presidential());
    plan.extra.station_limits = vec![StationLimits::new(0, 3, 1, 30), StationLimits::new(2, 3, 1, 20)];
    let mut world = counted(&plan, [[14, 0, 16, 0, 0], [21, 0, 0, 0, 0], EMPTY]);
    assert_eq!(world.state.block_reason(unit(1)), None);
    assert_eq!(world.state.block_reason(unit(2)), Some(BlockReason::AboveCeiling { voters: 21, ceiling: 20 }));
    assert_eq!(notes_of(&world.state, unit(2)), [UnitNote::AboveCeiling { voters: 21, ceiling: 20 }]);
    assert_eq!(result(&world, 1).outcome, Outcome::Undecided);
    assert_eq!(confirm(&mut world, &[1, 2], unit(2)), clean());
    assert_eq!(result(&world, 1).elected[0].position, 1);
    check_story(&world);
}
