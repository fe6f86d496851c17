//! Plans with a method (rules version 5): unusable bags, second counts, piles, fixed samples and forecasts.

use super::acts::enact;
use super::{Election, REPORTED, STATIONS};
use crate::prelude::*;
use std::process::Command;
use tamga_ledger::definition::Base;
use tamga_ledger::kinds::{AuditMethod, BallotCondition, BettingPlan, PileCount, ProtocolBasis};
use tamga_paper_audit::{
    ExpectedElection, ExpectedVotes, Finding, PendingCount, default_method, estimate_plan, pending_counts,
    recounts_called_for,
};
use tamga_test_election::{key, station_code, unit};

const FRAUD: [u64; 5] = [3, 8, 1, 0, 0];

/// Returns a presidential election whose majority is measured against line 2. Every station reports `counts`.
pub(super) fn count_presidential(counts: [u64; 5]) -> Election {
    let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::newest() };
    plan.founding.stations = (1..=STATIONS).map(|station| (station, 0, 1)).collect();
    plan.choices().majority_base = Base::Line("2".to_owned());
    Election::counted(&plan, counts)
}

/// Plans an audit with the default method and this fixed size, rolls the dice, and gives boards 1 and 2 their keys.
fn start(election: &mut Election, constituencies: &[u32], draws_max: u32) {
    let world = &mut election.world;
    let default = default_method(&world.state).unwrap();
    let method = AuditMethod::new(default.stake_ppm, draws_max, default.turnout_max_ppm);
    let roll_ms = world.time_ms + 60_000;
    let plan = AuditPlan { constituencies: constituencies.to_vec(), risk_limit_ppm: 50_000, roll_ms };
    assert!(world.by_organisations(&[1, 2, 3], Scope::Election, &BettingPlan::new(plan, method)).is_accepted());
    let units: Vec<UnitId> = world.state.definition().units().collect();
    for (board, organisation) in [(1, 2), (1, 3), (2, 2), (2, 3)] {
        assert!(world.delegate(organisation, &key(990_000 + 10 * board + organisation), &units).is_accepted());
    }
    election.roll_dice();
}

#[track_caller]
fn report(election: &mut Election, board: u32, unit: UnitId, piles: &[u32], change: impl FnOnce(&mut AuditCount)) {
    let condition = BallotCondition::Intact.code();
    let mut count = AuditCount { plan: election.audit().plan, condition, counts: vec![], mismatches: vec![], line: 0 };
    change(&mut count);
    let [first, second] = [2, 3].map(|organisation| key(990_000 + 10 * board + organisation));
    let verdict = election.world.record(Scope::Unit(unit), &[&first, &second], &PileCount::new(count, piles.to_vec()));
    assert!(verdict.is_accepted(), "{verdict}");
}

#[track_caller]
fn count(election: &mut Election, board: u32, unit: UnitId, counts: [u64; 5]) {
    report(election, board, unit, &[1], |count| {
        count.counts = counts.to_vec();
        count.line = 12;
    });
}

fn list_pending(election: &Election) -> Vec<PendingCount> {
    pending_counts(&election.world.state, &status(&election.world.state).unwrap())
}

/// Has board 1 make every first count that the audit requires.
fn finish(election: &mut Election, paper: [u64; 5]) {
    while let Some(next) = list_pending(election).into_iter().find(|next| !next.is_second && !next.is_optional) {
        count(election, 1, next.unit, paper);
    }
}

fn file_recount(election: &mut Election, station: u32, counts: [u64; 5]) {
    enact(election, Scope::Station(station), ActEffect::Recount);
    let basis = ProtocolBasis::Recount.code();
    let protocol = Protocol { basis, explanation: 1, ..protocol_4(station, &counts, &[]) };
    assert!(election.world.file_protocol(station, &protocol).is_accepted());
}

#[test]
fn torn_seal_and_counting_error_extend_the_sample_but_do_not_force_a_full_count() {
    play_mishaps(Election::assert_audit_agrees);
}

fn play_mishaps(assert_agrees: fn(&Election, Decision)) {
    let mut election = count_presidential(REPORTED);
    start(&mut election, &[1], 0);
    let first = election.audit();
    assert_eq!((first.method, first.initial_draws), (Some(AuditMethod::new(900_000, 0, 600_000)), Some(9)));
    let once: Vec<UnitId> = first.sample.iter().filter(|one| one.draws == 1).map(|one| one.unit).collect();

    count(&mut election, 1, once[0], [1_010, 1, 1, 0, 0]);
    finish(&mut election, REPORTED);
    assert_agrees(&election, Decision::Counting);
    let pending = list_pending(&election);
    assert_eq!(
        (pending.len(), pending[0].unit, pending[0].is_second, pending[0].is_optional),
        (1, once[0], true, false)
    );
    let ran = election.tamga(&election.write_copy(), "paper-audit status", "");
    assert_prints(
        &ran,
        2,
        &["Impossible count", &format!("another board to count again: {}", station_code(once[0].station))],
    );
    count(&mut election, 2, once[0], REPORTED);
    assert_agrees(&election, Decision::Confirmed);
    assert_eq!((election.audit().draws, election.audit().discrepancies().count()), (9, 0));

    // The worse of two possible counts stands, whichever came first.
    report(&mut election, 2, once[1], &[1], |count| count.condition = BallotCondition::SealsBroken.code());
    assert_agrees(&election, Decision::DrawMore);
    finish(&mut election, REPORTED);
    let audit = election.audit();
    assert!(audit.decision == Decision::Confirmed && audit.units_counted <= STATIONS * 2 / 3, "{audit:#?}");
    assert_eq!(audit.discrepancies().next().unwrap().count.as_ref().unwrap().finding, Finding::SealsBroken);
}

#[test]
fn failed_audit_calls_for_recounts_and_only_a_recount_lets_a_second_board_overrule_the_first() {
    play_failure(Election::assert_audit_agrees);
}

fn play_failure(assert_agrees: fn(&Election, Decision)) {
    let mut election = count_presidential(REPORTED);
    start(&mut election, &[1], 0);
    // The majority has a margin of 192, and each of these counts takes 14 from it.
    for station in 1..=STATIONS {
        count(&mut election, 1, unit(station), if station <= 14 { FRAUD } else { REPORTED });
    }
    let list_recounts = |election: &Election| -> Vec<u32> {
        let state = &election.world.state;
        recounts_called_for(state, &status(state).unwrap()).iter().map(|recount| recount.unit.station).collect()
    };
    assert_eq!(list_recounts(&election), Vec::from_iter(1..=14));
    count(&mut election, 2, unit(1), REPORTED);
    assert_agrees(&election, Decision::NotConfirmed);
    let desk = election.write_copy();
    let ran = election.tamga(&desk, "paper-audit status", "--out sample.csv");
    assert_prints(&ran, 1, &["Recounts that the audit calls for", "which does not stand: Matches the protocol"]);
    assert_eq!(std::fs::read_to_string(desk.path("sample.csv")).unwrap().lines().count(), 1 + 24 + 1);

    file_recount(&mut election, 2, REPORTED);
    election.correct(3, FRAUD);
    assert_eq!(list_recounts(&election), Vec::from_iter([1].into_iter().chain(4..=14)));
    assert_eq!(election.audit().decision, Decision::NotConfirmed, "a station's own recount overrules no board");
    let pending = list_pending(&election);
    assert_eq!(
        (pending.len(), pending[0].unit, pending[0].is_second, pending[0].is_optional),
        (1, unit(2), true, true)
    );
    count(&mut election, 2, unit(2), REPORTED);
    assert_agrees(&election, Decision::Confirmed);
}

#[test]
fn fixed_sample_reports_the_risk_that_it_reached_and_accuses_nobody() {
    play_fixed_sample(Election::assert_audit_agrees);
}

fn play_fixed_sample(assert_agrees: fn(&Election, Decision)) {
    let mut election = count_presidential(REPORTED);
    start(&mut election, &[1], 3);
    assert_eq!((election.audit().decision, election.audit().draws), (Decision::Counting, 3));
    finish(&mut election, REPORTED);
    assert_agrees(&election, Decision::DrawMore);
    assert!(election.audit().is_inconclusive && election.remaining().is_empty());
    let ran = election.tamga(&election.write_copy(), "paper-audit status", "");
    assert_prints(&ran, 2, &["Sample counted, risk limit not met", "a risk of 36.45", "Further units"]);
    for optional in list_pending(&election) {
        count(&mut election, 1, optional.unit, REPORTED);
    }
    assert_agrees(&election, Decision::Confirmed);
}

#[test]
fn boards_count_only_the_piles_that_a_sample_needs_and_summaries_say_what_was_covered() {
    play_piles(Election::assert_audit_agrees);
}

fn play_piles(assert_agrees: fn(&Election, Decision)) {
    let mut plan = Plan4 { more_constituencies: 1, ..Plan4::newest() };
    plan.founding.stations = vec![(1, 0, 1), (2, 0, 1), (3, 0, 2), (4, 0, 3)];
    plan.extra.without_scanner = (1..=4).map(unit).collect();
    let mut election = Election::open(&plan, &[1, 2, 3, 4]);
    let world = &mut election.world;
    // Station 2 reports nobody. Station 3 has a visitor from constituency 1.
    [1, 3, 4].into_iter().for_each(|station| world.admit(station, station, 0..25));
    world.admit(3, 1, 25..26);
    (1..=4).for_each(|station| world.close_4(station, [0, 0]));
    assert!(world.seal_voting_4().is_accepted());
    let none = [0; 5];
    let shown = [18, 5, 2, 0, 0];
    assert!(world.count_4(1, &shown, &[(2, none), (3, none)]).is_accepted());
    assert!(world.count_4(2, &[], &[(1, none), (2, none), (3, none)]).is_accepted());
    assert!(world.count_4(3, &shown, &[(1, [1, 0, 0, 0, 0]), (3, none)]).is_accepted());
    assert!(world.count_4(4, &shown, &[(1, none), (2, none)]).is_accepted());
    start(&mut election, &[1, 2], 0);
    let list_piles = |election: &Election| -> Vec<(u32, Vec<u32>)> {
        list_pending(election).into_iter().map(|count| (count.unit.station, count.piles)).collect()
    };
    assert_eq!(list_piles(&election), [(1, vec![1]), (2, vec![1]), (3, vec![2])]);

    report(&mut election, 1, unit(1), &[1], |count| count.counts = shown.to_vec());
    report(&mut election, 1, unit(3), &[2], |count| count.counts = shown.to_vec());
    assert_eq!(list_piles(&election), [(2, vec![1])], "the empty hall could hold enough ballots to change the outcome");
    let mut omitted = election.clone();
    report(&mut omitted, 1, unit(2), &[1], |count| count.mismatches = vec![1]);
    assert_agrees(&omitted, Decision::NotConfirmed);
    report(&mut election, 1, unit(2), &[1], |_| {});
    assert_agrees(&election, Decision::Confirmed);

    let desk = election.write_copy();
    let covered = ["Confirmed in part", "Constituencies audited: 2 of 3. Confirmed: 2. Units counted: 3 of 3."];
    for command in ["paper-audit status", "audit"] {
        assert_prints(&election.tamga(&desk, command, ""), 0, &covered);
    }
    assert_prints(&election.tamga(&desk, "export", "--out plain"), 0, &["paper-audit-sample.csv"]);
    let table = std::fs::read_to_string(desk.path("plain/paper-audit.csv")).unwrap();
    assert!(table.contains(",2,confirmed,0,0,500,") && table.contains(",3,not-audited,"), "{table}");
    assert_prints(&election.tamga(&desk, "export", "--out people --spreadsheet"), 0, &[]);
    let table = std::fs::read_to_string(desk.path("people/paper-audit.csv")).unwrap();
    assert!(table.contains(" 14:17"), "the dice were rolled at 08:17 UTC: {table}");
}

#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn the_python_checker_agrees_on_plans_with_a_method() {
    for play in [play_mishaps, play_failure, play_fixed_sample, play_piles] {
        play(Election::assert_python_agrees);
    }
}

#[test]
#[ignore = ".ci/run: needs the Python checker's packages, and outside data"]
fn the_python_checker_agrees_with_the_oracles() {
    let mut python = Command::new(tools::checker_python());
    python.args(["-B", "test_oracles.py"]).current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/checker"));
    let output = python.output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn forecast_for_the_true_shares_has_the_method_and_the_draws_of_the_real_plan() {
    // A majority, and a second round whose closest claim is that the leader has no majority.
    for (counts, shares) in [([9, 3, 0, 0, 0], [750_000, 250_000]), ([5, 5, 2, 0, 0], [416_667, 416_667])] {
        let mut election = count_presidential(counts);
        let state = election.world.state.clone();
        let expected = ExpectedElection {
            definition: state.definition(),
            constituencies: state.definition().constituencies().iter().collect(),
            votes: ExpectedVotes::Shares(shares.to_vec()),
            voters: 30 * STATIONS,
            turnout_ppm: 400_000,
            remote_ppm: 120_000,
        };
        let method = AuditMethod::new(900_000, 20, 600_000);
        assert_eq!(Some(expected.default_method()), default_method(&state));
        let frozen = state.freeze_results(&[1], &state.legal()).unwrap();
        for method in [None, default_method(&state), Some(method)] {
            assert_eq!(expected.estimate(50_000, method), estimate_plan(&state, &frozen, 50_000, method), "{counts:?}");
        }
        start(&mut election, &[1], 0);
        let forecast = expected.estimate(50_000, default_method(&state)).constituencies.remove(0);
        let real = election.audit();
        assert_eq!(forecast.draws, real.initial_draws.filter(|_| real.decision == Decision::Counting));
    }
}

#[test]
fn forecast_takes_the_election_and_its_expected_outcome() {
    let desk = Desk::new();
    let forecast = |options: &str| {
        let line = format!("paper-audit forecast {options} --voters 4300000 --turnout 33");
        desk.tamga(&line.split(' ').collect::<Vec<_>>())
    };
    assert_prints(
        &forecast("kg-2027-president-v6 --shares 49,30,12"),
        0,
        &["Draws: 910.", "Candidate 1 has no majority"],
    );
    assert_prints(
        &forecast("kg-2027-president-v6 --shares 51,30,12"),
        0,
        &["Draws: 286.", "Candidate 1 has a majority"],
    );
    let fixed = forecast("kg-2027-president-v6 --shares 51,30,12 --sample-size 100 --stake 90 --turnout-max 0");
    assert_prints(&fixed, 0, &["Draws: 100.", "Risk reached: 16.", "assumes that no station left out"]);

    let parliament: Value = serde_json::from_str(&forecast("kg-2025-parliament-v6 --margin 2 --json").out).unwrap();
    assert_eq!(parliament["constituencies"].as_array().unwrap().len(), 30);
    assert!(parliament["expected_ballots"].as_u64().unwrap() * 10 >= parliament["ballots"].as_u64().unwrap() * 9);

    for (options, advice) in [
        ("kg-2027-president-v6 --margin 2", "give --shares"),
        ("kg-2027-president-v6 --shares 60,50", "at most 100"),
        ("kg-2027-president-v6 --shares 51 --stake 40", "from 50 to 100"),
        ("kg-2025-parliament-v6 --shares 30,20", "add --constituency"),
    ] {
        assert_prints(&forecast(options), 2, &[advice]);
    }
}
