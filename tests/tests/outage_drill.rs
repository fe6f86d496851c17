//! Voting continues through outages, no admission is forgotten, and the winners are those of the paper ballots.
//! See [`tamga_tests::drill`].

use crate::prelude::*;
use std::io::Write as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use tamga_tests::drill;
use tamga_tests::drill::check::{Finding, Identification, LedgerReport, Outcome, Visit, check_desks, check_ledger};
use tamga_tests::drill::paper::{PublishedResult, check_result};
use tamga_tests::drill::schedule::Part::{Node, Registry, Station};
use tamga_tests::drill::schedule::{Episode, Fault, Schedule};
use tamga_tests::faults::needs::{mounts, namespaces};

async fn run_drill(schedule: &Schedule) -> String {
    mounts().unwrap();
    namespaces().unwrap();
    drill::run(schedule).await
}

fn schedule_every_fault() -> Schedule {
    let episodes = [
        Episode::Outage(vec![
            (Registry(1), Fault::Stale),
            (Registry(2), Fault::Dead),
            (Node(1), Fault::Hung),
            (Station(1), Fault::FastClock),
        ]),
        Episode::Recovery { hours: 2 },
        Episode::Outage(vec![
            (Registry(2), Fault::Revoked),
            (Station(1), Fault::SlowClock),
            (Station(3), Fault::FullDisk),
        ]),
    ];
    Schedule::from_episodes(1001, &episodes)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = ".ci/run: needs root and libfaketime"]
async fn parliament_is_elected_as_on_paper_despite_every_fault() {
    println!("{}", run_drill(&schedule_every_fault()).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: replaces four nodes, and measures every program for two minutes"]
async fn every_node_is_replaced_during_voting_and_no_other_program_is_reconfigured() {
    drill::unattended::run().await;
}

fn read_setting(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |value| value.parse().unwrap_or_else(|_| panic!("{name} is not a number")))
}

/// Runs one seed on a runtime of its own, prints how it went, and returns whether it passed.
fn run_seed(seed: u64) -> bool {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let result = catch_unwind(AssertUnwindSafe(|| runtime.block_on(run_drill(&Schedule::from_seed(seed)))));
    let report = match &result {
        Ok(summary) => format!("seed {seed} passed: {summary}"),
        Err(_) => format!(
            "seed {seed} FAILED. To replay it:\n  TAMGA_DRILL_FIRST={seed} TAMGA_DRILL_SEEDS=1 \
             cargo test --workspace --test stories seeded_outages -- --ignored --nocapture"
        ),
    };
    // The test harness would hold back `println!` until the last seed has ended.
    let _ = writeln!(std::io::stderr(), "{report}");
    result.is_ok()
}

#[test]
#[ignore = ".ci/release: 50 seeds; runs alone; needs root and libfaketime"]
fn parliament_is_elected_as_on_paper_despite_seeded_outages() {
    let first = read_setting("TAMGA_DRILL_FIRST", 1);
    let seeds = Mutex::new(first..first + read_setting("TAMGA_DRILL_SEEDS", 50));
    let take_seed = || seeds.lock().unwrap().next();
    let find_failures = || std::iter::from_fn(take_seed).filter(|seed| !run_seed(*seed)).collect::<Vec<u64>>();
    // A drill mostly waits for timeouts, so several can share a core.
    let failed: BTreeSet<u64> = std::thread::scope(|scope| {
        let jobs: Vec<_> =
            (0..read_setting("TAMGA_DRILL_JOBS", 8).max(1)).map(|_| scope.spawn(find_failures)).collect();
        jobs.into_iter().flat_map(|job| job.join().unwrap()).collect()
    });
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}

#[test]
fn single_drill_injects_every_fault() {
    let faults: BTreeSet<Fault> = schedule_every_fault().faults().map(|(_, fault)| fault).collect();
    assert_eq!(faults, BTreeSet::from(Fault::ALL));
}

#[test]
fn fifty_seeds_inject_every_fault_into_every_kind_of_component() {
    let schedules: Vec<Schedule> = (1..=50).map(Schedule::from_seed).collect();
    let kind_of = |part| match part {
        Node(_) => "node",
        Registry(_) => "registry",
        _ => "station",
    };
    let faults = schedules.iter().flat_map(Schedule::faults);
    let pairs: BTreeSet<(&str, Fault)> = faults.map(|(part, fault)| (kind_of(part), fault)).collect();
    // Only a registry instance has its key revoked.
    assert_eq!(pairs.len(), 3 * Fault::ALL.len() - 2, "{pairs:?}");
}

#[test]
fn each_seed_always_gives_the_same_schedule() {
    for seed in 0..1_000 {
        assert_eq!(Schedule::from_seed(seed), Schedule::from_seed(seed));
    }
}

#[test]
fn drill_checker_rejects_a_result_that_differs_from_the_paper() {
    // Three men lead, so a woman gets the last seat. The women are tied, and number 2 registered first.
    let paper = [9, 3, 8, 7, 3, 1, 0];
    let exact = PublishedResult { counts: paper, missing: 0, excess: 0, elected: [1, 2, 3].into(), is_decided: true };
    let check = |change: fn(&mut PublishedResult)| {
        let mut result = exact.clone();
        change(&mut result);
        check_result(&paper, &result)
    };
    assert_eq!(check(|_| ()), Ok(()));
    assert_violation(check(|result| result.elected = [1, 3, 4].into()), "a loser is elected");
    assert_violation(check(|result| result.elected = [1, 3, 5].into()), "a loser is elected");
    assert_violation(check(|result| result.elected = [1, 3].into()), "a winner is left out");
    assert_violation(check(|result| result.counts[0] -= 1), "votes are lost");
    assert_violation(check(|result| result.counts[6] += 1), "votes are invented");
    let counts = [9, 2, 8, 7, 4, 1, 0];
    let bounded = PublishedResult { counts, missing: 1, excess: 1, elected: [1].into(), is_decided: false };
    assert_eq!(check_result(&paper, &bounded), Ok(()));
}

const HOME: u32 = 1;
const AWAY: u32 = 3;
const VOTER: Voter = Voter { home: HOME, number: 0 };

const fn visit(station: u32, outcome: Outcome) -> Visit {
    Visit { station, voter: VOTER, is_removed: false, had_connection: true, outcome }
}

fn turn_away(station: u32) -> Visit {
    visit(station, Outcome::TurnedAway("no-line".to_owned()))
}

/// Builds a ledger with one identification of the voter for each station and verdict, and a report of its collisions.
fn build_ledger(verdicts: &[(u32, Finding)], turnout: u64) -> LedgerReport {
    let identify =
        |(&(station, finding), leaf): (&(u32, Finding), u64)| Identification { leaf, station, voter: VOTER, finding };
    let identifications: Vec<Identification> = verdicts.iter().zip(0..).map(identify).collect();
    let collisions = identifications.iter().filter(|one| one.finding == Finding::Collision);
    let reported_duplicates = collisions.map(|one| one.leaf).collect();
    LedgerReport { identifications, reported_duplicates, turnout }
}

#[track_caller]
fn assert_violation(result: Result<(), String>, expected: &str) {
    assert!(result.as_ref().is_err_and(|violation| violation.starts_with(expected)), "{result:?}");
}

#[test]
fn drill_checker_rejects_a_voter_who_is_wrongly_turned_away() {
    let without_connection = |visit| Visit { had_connection: false, ..visit };
    assert_violation(check_desks(&[without_connection(turn_away(HOME))]), "an own voter got no ballot");
    assert_violation(check_desks(&[turn_away(AWAY)]), "a visitor got no ballot");
    assert_eq!(check_desks(&[without_connection(turn_away(AWAY))]), Ok(()));
    assert_eq!(check_desks(&[Visit { is_removed: true, ..turn_away(HOME) }]), Ok(()));
    assert_eq!(check_desks(&[visit(AWAY, Outcome::Ballot), turn_away(HOME), turn_away(AWAY)]), Ok(()));
}

#[test]
fn drill_checker_rejects_a_ballot_that_the_desk_could_have_refused() {
    let online = |station| visit(station, Outcome::Ballot);
    let offline = |station| visit(station, Outcome::OfflineBallot);
    assert_violation(check_desks(&[online(HOME), online(AWAY)]), "a voter got two ballots online");
    assert_violation(check_desks(&[online(HOME), offline(HOME)]), "one desk gave a voter two ballots");
    assert_violation(check_desks(&[offline(AWAY)]), "a visitor got a ballot offline");
    assert_violation(check_desks(&[Visit { is_removed: true, ..online(HOME) }]), "a removed voter got a ballot");
    assert_eq!(check_desks(&[online(AWAY), offline(HOME)]), Ok(()));
    assert_eq!(check_desks(&[offline(HOME), online(AWAY)]), Ok(()));
}

#[test]
fn drill_checker_rejects_a_ledger_that_differs_from_the_ballots() {
    use Finding::{Admission, Collision, Rejection};
    let once = [visit(HOME, Outcome::Ballot)];
    let check_once = |verdicts: &[(u32, Finding)], turnout| check_ledger(&once, &build_ledger(verdicts, turnout));
    assert_eq!(check_once(&[(HOME, Rejection), (HOME, Admission)], 1), Ok(()));
    assert_violation(check_once(&[(HOME, Rejection)], 1), "a ballot is not on the ledger");
    assert_violation(check_once(&[(AWAY, Admission)], 1), "a ballot is not on the ledger");
    assert_violation(check_once(&[(HOME, Admission), (HOME, Collision)], 1), "one station's voter is on the ledger");
    assert_violation(check_once(&[(HOME, Admission), (AWAY, Collision)], 1), "the ledger has a voter who never came");
    assert_violation(check_once(&[(HOME, Admission)], 0), "the site's turnout is 0");

    let removed = [Visit { is_removed: true, ..visit(HOME, Outcome::OfflineBallot) }];
    assert_eq!(check_ledger(&removed, &build_ledger(&[(HOME, Rejection)], 0)), Ok(()));
    assert_violation(check_ledger(&removed, &build_ledger(&[], 0)), "a ballot is not on the ledger");
}

#[test]
fn drill_checker_rejects_a_duplicate_that_the_audit_hides() {
    let twice = [visit(AWAY, Outcome::Ballot), visit(HOME, Outcome::OfflineBallot)];
    let mut ledger = build_ledger(&[(AWAY, Finding::Admission), (HOME, Finding::Collision)], 1);
    assert_eq!(check_ledger(&twice, &ledger), Ok(()));
    ledger.reported_duplicates.clear();
    assert_violation(check_ledger(&twice, &ledger), "the audit does not show a duplicate");
    let unflagged = build_ledger(&[(AWAY, Finding::Admission), (HOME, Finding::Admission)], 1);
    assert_violation(check_ledger(&twice, &unflagged), "the ledger admitted a voter twice");
}
