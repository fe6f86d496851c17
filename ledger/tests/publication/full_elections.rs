//! Under rules version 6, size alone removes no shown counts from the totals of an election with a roll.

use super::*;
use crate::prelude::*;
use crate::rules::outcomes::certain::counted;
use crate::rules::outcomes::sizes::continue_on_paper;
use tamga_ledger::tally::Outcome;

#[test]
fn shown_counts_above_capacity_are_counted_but_decide_nothing_until_confirmed() {
    let mut world = continue_on_paper(6);
    assert_eq!(result(&world, 1).counts, [25, 0, 35, 0, 0]);
    assert_eq!(standing(&world), (Outcome::Undecided, 0, 28));
    assert_eq!(confirm(&mut world, &[1, 2], unit(2)), clean());
    assert_eq!(result(&world, 1).elected[0].position, 3);
    check_story(&world);

    let earlier = continue_on_paper(5).state;
    let blocked = &unit_results(&earlier, &earlier.legal())[1];
    assert_eq!((&blocked.hand, blocked.withheld), (&None, None), "no relation is broken");
}

#[test]
fn admissions_above_the_ceiling_corroborate_no_ballot() {
    let mut plan = under(6, presidential());
    plan.extra.station_limits = vec![StationLimits::new(2, 3, 1, 20)];
    let mut world = counted(&plan, [[14, 0, 16, 0, 0], [21, 0, 0, 0, 0], EMPTY]);
    assert_eq!(standing(&world), (Outcome::Undecided, 0, 21));
    assert_eq!(reasons(&result(&world, 1).bound.causes), [Reason::AboveCeiling]);
    assert_eq!(confirm(&mut world, &[1, 2], unit(2)), clean());
    assert_eq!(result(&world, 1).elected[0].votes, 35);
}

#[test]
fn hidden_cell_above_capacity_enters_no_release_until_confirmed() {
    let mut world = World::open_4(&under(6, Plan4::new()), &[1, 2, 3, 4]);
    world.admit(1, 1, 0..20);
    for station in [1, 2, 4] {
        world.admit(station, 3, 5 * station..5 * station + 5);
    }
    for (station, ballots) in [(1, [20, 5]), (2, [0, 5]), (3, [0, 0]), (4, [0, 5])] {
        world.close_4(station, ballots);
    }
    assert!(world.seal_voting_4().is_accepted());
    assert!(world.count_4(1, &[20, 0, 0, 0, 0], &[(2, [50, 0, 0, 0, 0])]).is_accepted());
    for station in [2, 4] {
        assert!(world.count_4(station, &[], &[(1, EMPTY), (2, [0, 0, 5, 0, 0])]).is_accepted());
    }
    file(&mut world, 3, EMPTY);
    let releasable = |world: &World| world.state.next_release_set(2, &world.state.legal()).map(|set| set.ballots());
    assert_eq!(releasable(&world), Err(Refusal::ReleaseTooSmall));
    assert_eq!(result(&world, 1).counts[0], 20);
    let cause = &result(&world, 2).bound.causes[0];
    assert_eq!((cause.reason, cause.ballots), (Reason::ProtocolUnconfirmed, 50));
    assert_eq!(confirm(&mut world, &[1, 2], unit(1)), clean());
    assert_eq!(releasable(&world), Ok(60));
}

/// Two stations have no roll. The first is transcribed and confirmed, with candidate 1 ahead by 200 votes.
fn confirm_first_of_two(rules: u32, ceiling: u32) -> World {
    let mut plan = under(rules, presidential());
    plan.founding.stations.truncate(2);
    // Without keys, nobody could declare a box unused.
    plan.untidy.has_hand_counts = false;
    plan.extra.station_limits = vec![StationLimits::new(0, 3, 1, ceiling)];
    let mut world = World::defined_4(&plan);
    world.appoint_holders();
    assert!(world.seal(Stage::Roll).is_accepted());
    assert!(world.seal_voting_4().is_accepted());
    transcribe(&mut world, 1, [300, 0, 100, 0, 0]);
    assert_eq!(confirm(&mut world, &[1, 2], unit(1)), clean());
    world
}

fn transcribe(world: &mut World, station: u32, counts: [u64; 5]) {
    let body = transcribed(protocol_4(station, &counts, &[]));
    assert!(world.by_organisations(&[1, 2], Scope::Unit(unit(station)), &body).is_accepted());
}

#[test]
fn missing_station_without_a_roll_may_hold_its_ceiling() {
    assert_eq!(standing(&confirm_first_of_two(6, 199)), (Outcome::Elected, 199, 0));
    assert_eq!(standing(&confirm_first_of_two(6, 200)), (Outcome::Undecided, 200, 0));
    assert_eq!(standing(&confirm_first_of_two(6, 0)), (Outcome::Undecided, 65_535, 0));
    assert_eq!(reasons(&result(&confirm_first_of_two(5, 0), 1).doubts), [Reason::ProtocolMissing]);
}

#[test]
fn loser_whom_version_5_names_gets_a_doubt_and_version_6_names_nobody() {
    let count = |rules| {
        let mut world = confirm_first_of_two(rules, 100);
        assert_eq!(result(&world, 1).doubts, []);
        transcribe(&mut world, 2, [0, 0, 500, 0, 0]);
        result(&world, 1)
    };
    let frozen = count(5);
    assert_eq!((frozen.elected[0].position, frozen.bound.missing), (1, 3));
    assert_eq!((frozen.doubts[0].reason, frozen.doubts[0].ballots), (Reason::ProtocolUnconfirmed, 500));
    let current = count(6);
    assert_eq!((current.outcome, current.counts[2]), (Outcome::Undecided, 600));
}

#[test]
fn loser_whom_version_5_names_is_not_displayed_as_elected() {
    let display = |world: &World| tamga_ledger::results::Results::new(&world.state).take_certain();
    let mut world = confirm_first_of_two(5, 100);
    assert_eq!(display(&world), [result(&world, 1)]);
    transcribe(&mut world, 2, [0, 0, 500, 0, 0]);
    let shown = display(&world).remove(0);
    assert_eq!((shown.outcome, shown.bound.missing, shown.revision.number()), (Outcome::Undecided, 500, 2));
}
