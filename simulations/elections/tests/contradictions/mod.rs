//! Fixed stories in which the ledger's own entries speak against the protocols, with real signatures and proofs.
//!
//! Candidate 3 has always won, and the false figures favour candidate 1. Records are judged without a node's admission
//! checks, as a dishonest node would have it. Where a version's verdicts let them in, the result must be disputed.

mod further_sums;
mod keys;
mod recounts;
mod small_box;

use tamga_ledger::assessment::Standing;
use tamga_ledger::kinds::{BallotBatch, Basis, Code, Phase, Protocol};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::testing::assess;
use tamga_ledger::verdict::Verdict;
use tamga_test_election::doubts::file_copy;
use tamga_test_election::planned::{Plan4, protocol_4};
use tamga_test_election::{self as kit, World, counted, mobile_box, unit};

const EMPTY: [u64; 5] = [0; 5];
/// The ballots of stations 1 and 2 in the presidential election.
const TRUE: [u64; 5] = [10, 0, 20, 0, 0];
const SECOND_STATION: [u64; 5] = [16, 0, 14, 0, 0];
const SWAPPED: [u64; 5] = [20, 0, 10, 0, 0];
/// The remote ballots of station 4 in the parliamentary election.
const PILE: [u64; 5] = [2, 0, 16, 0, 0];

#[track_caller]
fn assert_accepted(verdict: Verdict) {
    assert!(verdict.is_accepted(), "{verdict}");
}

#[track_caller]
fn assert_true_winner(world: &World) {
    let result = assess(&world.state).contests.remove(0).result;
    assert_eq!(result.elected.iter().map(|one| one.position).collect::<Vec<_>>(), [3]);
}

/// Checks that the loser is named, but in a dispute about `unit`.
#[track_caller]
fn assert_disputed(world: &World, unit: UnitId) {
    let contest = assess(&world.state).contests.remove(0);
    assert!(contest.result.elected.iter().any(|one| one.position == 1), "{contest:?}");
    assert_eq!(contest.standing, Standing::Disputed, "version {}", world.state.rules());
    assert!(!contest.result.doubts.is_empty());
    assert_eq!(contest.dispute.unwrap().units[0].unit, Some(unit));
}

fn plan_president(rules: u32) -> Plan4 {
    let mut plan = Plan4 { mobile_boxes: Vec::new(), ..mobile_box::plan(rules) };
    plan.extra.without_scanner.clear();
    plan.untidy.withdrawn = Some((1, 2));
    plan
}

fn build_protocol(counts: [u64; 5]) -> Protocol {
    Protocol { explanation: 1, ..protocol_4(1, &counts, &[]) }
}

/// Sends the only batch of a scanner that has read these ballots for constituency 1.
fn send_batch(world: &mut World, station: u32, scanned: [u64; 5]) {
    world.time_ms = world.time_ms.max(kit::EMBARGO_MS);
    let mut cells = counted::cells(station, 1, [scanned, EMPTY]);
    cells.truncate(world.state.definition().constituencies().len());
    let batch = BallotBatch { number: 1, cells, last: Code::TRUE };
    assert_accepted(world.record(Scope::Unit(unit(station)), &[&kit::scanner_key(station)], &batch));
}

fn close(world: &mut World, station: u32, scanned: [u64; 5]) {
    if world.state.has_working_scanner(unit(station)) {
        send_batch(world, station, scanned);
    }
    assert_accepted(world.report(unit(station), Phase::Close, world.true_counters(station)));
}

/// Plays a presidential election that ends 34 to 26, in which station 1 files `stated`.
fn elect_president(rules: u32, stated: [u64; 5]) -> World {
    let mut world = World::open_4(&plan_president(rules), &[1, 2]);
    (1..=2).for_each(|station| world.admit(station, station, 0..30));
    close(&mut world, 1, TRUE);
    close(&mut world, 2, SECOND_STATION);
    assert_accepted(world.seal_voting_4());
    assert_accepted(world.file_protocol(2, &build_protocol(SECOND_STATION)));
    assert_accepted(world.file_protocol(1, &build_protocol(stated)));
    world
}

/// Plays a parliamentary election in which candidate 1 leads by 5 without station 4. That station has scanned [`PILE`],
/// has this many admissions on the ledger, and files `stated`.
fn elect_parliament(rules: u32, admitted: u32, stated: [u64; 5]) -> World {
    const OWN: [u64; 5] = [10, 15, 5, 0, 0];
    const VISITORS: [u64; 5] = [1, 2, 1, 0, 0];
    let mut plan = Plan4::new();
    plan.founding.rules = rules;
    plan.founding.stations.extend([(5, 1, 0), (6, 1, 0)]);
    plan.extra.without_scanner = vec![unit(2)];
    let mut world = World::open_4(&plan, &[1, 2, 3, 4, 5, 6]);
    world.admit(1, 1, 0..30);
    for (station, voters) in [(4, 0..admitted), (3, 18..22), (5, 22..26), (6, 26..30)] {
        world.admit(station, 2, voters);
    }
    for (scanned, station) in [OWN, EMPTY, VISITORS, PILE, VISITORS, VISITORS].into_iter().zip(1..) {
        close(&mut world, station, scanned);
    }
    assert_accepted(world.seal_voting_4());
    assert_accepted(world.count_4(1, &OWN, &[(2, EMPTY)]));
    for (pile, station) in [EMPTY, VISITORS, stated, VISITORS, VISITORS].into_iter().zip(2..) {
        assert_accepted(world.count_4(station, &[], &[(1, pile), (2, EMPTY)]));
    }
    assert_eq!(world.release_totals(&[1, 2]), [1]);
    world
}

#[test]
fn true_protocols_settle_both_elections() {
    for world in [elect_president(6, TRUE), elect_parliament(6, 18, PILE)] {
        assert_eq!(assess(&world.state).contests[0].standing, Standing::Settled);
    }
}

#[test]
fn pile_that_was_left_blank_is_disputed() {
    for rules in [5, 6] {
        assert_disputed(&elect_parliament(rules, 18, EMPTY), unit(4));
    }
}

#[test]
fn protocol_that_the_scanner_or_a_copy_contradicts_is_disputed() {
    for rules in [5, 6] {
        let mut world = elect_president(rules, SWAPPED);
        assert_accepted(world.by_members(1, &counted::opening(1, TRUE, &[(1, 1)], Basis::Machine)));
        assert_disputed(&world, unit(1));

        let mut world = elect_president(rules, SWAPPED);
        file_copy(&mut world, 1, &TRUE);
        assert_disputed(&world, unit(1));
    }
}

#[test]
fn pile_without_admissions_is_bounded_by_what_its_protocol_and_scanner_state() {
    assert_disputed(&elect_parliament(4, 0, PILE), unit(4));
    for rules in [5, 6] {
        let result = assess(&elect_parliament(rules, 0, PILE).state).contests.remove(0).result;
        assert_eq!((result.bound.missing, result.contenders), (18, vec![1, 3]), "version {rules}");
    }
}
