//! No act, and no cancellation of one, makes an audit confirm an outcome that the paper ballots contradict.

use super::Election;
use crate::prelude::*;
use tamga_ledger::tally::Outcome;
use tamga_ledger::testing::certain_results;
use tamga_test_election::unit;

type Counts = [u64; 5];

/// Candidates 1 and 3 compete for one seat, and candidate 2 takes the other.
const REPORTED: [Counts; 4] = [[9, 4, 7, 0, 0]; 4];

/// The first paper elects the reported winners unless station 1 is annulled. The next two show a rival's win and a tie.
const PAPERS: [[Counts; 4]; 4] = [
    [[14, 4, 2, 0, 0], [7, 4, 9, 0, 0], [7, 4, 9, 0, 0], [7, 4, 9, 0, 0]],
    [[7, 4, 9, 0, 0]; 4],
    [[8, 4, 8, 0, 0]; 4],
    REPORTED,
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Timing {
    AfterPlan,
    CancelledLater,
    SuspendedLater,
}

/// Returns an election of four stations. Those without `counts` have no voters and no protocol.
fn count_election(rules: u32, counts: &[Counts]) -> Election {
    let mut plan = Plan4 { single_constituency: true, ..Plan4::new() };
    plan.founding.rules = rules;
    plan.founding.stations = (1..=4).map(|station| (station, 0, 1)).collect();
    let mut election = Election::open(&plan, &[1, 2, 3, 4]);
    let world = &mut election.world;
    let voters = |station: u32| counts.get(station as usize - 1).map_or(0, |counts| counts.iter().sum::<u64>());
    (1..=4).for_each(|station| world.admit(station, station, 0..voters(station) as u32));
    (1..=4).for_each(|station| world.close_4(station, [voters(station), 0]));
    assert!(world.seal_voting_4().is_accepted());
    for (station, counts) in (1..).zip(counts) {
        assert!(world.count_4(station, counts, &[]).is_accepted());
    }
    election
}

/// Lists an act of every kind that can follow the Voting seal.
fn list_acts(election: &Election) -> Vec<(Scope, ActEffect)> {
    let state = &election.world.state;
    let mut acts = vec![
        (Scope::Station(1), ActEffect::Annul),
        (Scope::Constituency(1), ActEffect::Annul),
        (Scope::Constituency(1), ActEffect::Strike { position: 1 }),
        (Scope::Constituency(1), ActEffect::Strike { position: 3 }),
        (Scope::Constituency(1), ActEffect::Withdraw { position: 3 }),
        (Scope::Station(1), ActEffect::Recount),
        (Scope::Constituency(1), ActEffect::Lot { order: vec![3, 1] }),
        (Scope::Constituency(1), ActEffect::Elect { positions: vec![1, 2] }),
        (Scope::Constituency(1), ActEffect::Succeed { vacated: 1, successor: 3 }),
        (Scope::Unit(unit(1)), ActEffect::RaiseCapacity { constituency: 1, ballots: 60 }),
    ];
    if state.rules() >= 5 {
        let protocol = state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().id;
        acts.push((Scope::Unit(unit(1)), ActEffect::Confirm { protocol }));
    }
    acts
}

#[track_caller]
pub(super) fn enact(election: &mut Election, scope: Scope, effect: ActEffect) -> RecordId {
    let act = legal_act(&election.world.leaves.len().to_string(), Issuer::Supreme, effect);
    let verdict = election.world.by_organisations(&[1, 2, 3], scope, &act);
    assert!(verdict.is_accepted(), "{act:?}: {verdict}");
    election.world.state.acts().last().unwrap().id
}

/// Plans an audit, rolls the dice, and has boards count every frozen unit. Returns whether the plan was accepted.
fn audit_in_full(election: &mut Election, paper: &[Counts]) -> bool {
    let plan = AuditPlan { constituencies: vec![1], risk_limit_ppm: 50_000, roll_ms: election.world.time_ms + 60_000 };
    if !election.world.by_organisations(&[1, 2, 3], Scope::Election, &plan).is_accepted() {
        return false;
    }
    election.roll_dice();
    let frozen = Arc::clone(&election.world.state.paper_audits()[0].frozen);
    for unit in frozen.units.keys() {
        election.report(*unit, |count| count.counts = paper[unit.station as usize - 1].to_vec());
    }
    true
}

fn find_outcome(election: &Election) -> (Outcome, Vec<u32>) {
    let result = certain_results(&election.world.state).remove(0);
    let mut elected: Vec<u32> = result.elected.iter().map(|one| one.position).collect();
    elected.sort_unstable();
    (result.outcome, elected)
}

/// Audits the reported election in full with one of its acts. Returns `None` if the act leaves nothing to plan.
fn play_act(reported: &Election, act: usize, timing: Timing, paper: &[Counts]) -> Option<Election> {
    let mut election = reported.clone();
    let (scope, effect) = list_acts(reported).swap_remove(act);
    if timing == Timing::AfterPlan {
        assert!(audit_in_full(&mut election, paper));
        enact(&mut election, scope, effect);
        return Some(election);
    }
    let act = enact(&mut election, scope, effect);
    let is_planned = audit_in_full(&mut election, paper);
    let undoing = if timing == Timing::CancelledLater { ActEffect::Cancel { act } } else { ActEffect::Suspend { act } };
    enact(&mut election, Scope::Election, undoing);
    is_planned.then_some(election)
}

#[test]
fn confirmed_outcome_is_the_one_that_true_protocols_give_under_the_same_acts() {
    for rules in [4, 5] {
        let reported = count_election(rules, &REPORTED);
        let mut confirmed = 0;
        for paper in &PAPERS {
            let truthful = count_election(rules, paper);
            for (act, (scope, effect)) in list_acts(&truthful).into_iter().enumerate() {
                for timing in [Timing::AfterPlan, Timing::CancelledLater, Timing::SuspendedLater] {
                    let Some(election) = play_act(&reported, act, timing, paper) else { continue };
                    if status(&election.world.state).is_none_or(|audit| audit.decision != Decision::Confirmed) {
                        continue;
                    }
                    let mut lawful = truthful.clone();
                    if timing == Timing::AfterPlan {
                        enact(&mut lawful, scope, effect.clone());
                    }
                    assert_eq!(
                        find_outcome(&election),
                        find_outcome(&lawful),
                        "{rules}: {effect:?} {timing:?} {paper:?}"
                    );
                    confirmed += 1;
                }
            }
        }
        assert!(confirmed >= 30, "{confirmed}");
    }
}

#[test]
fn ballots_that_a_raised_capacity_admits_after_the_plan_reduce_the_margin() {
    play_raised_capacity(Election::assert_audit_agrees);
}

fn play_raised_capacity(assert_agrees: fn(&Election, Decision)) {
    for rules in [4, 5] {
        let mut election = count_election(rules, &[[25, 4, 1, 0, 0]; 3]);
        assert!(audit_in_full(&mut election, &[[20, 4, 6, 0, 0]; 3]));
        assert_eq!(election.audit().decision, Decision::Confirmed);
        // The protocols still elect candidate 1 by 75 votes to 63, but the paper now says 60 to 78.
        enact(&mut election, Scope::Unit(unit(4)), ActEffect::RaiseCapacity { constituency: 1, ballots: 60 });
        assert!(election.world.count_4(4, &[0, 0, 60, 0, 0], &[]).is_accepted());
        assert_agrees(&election, Decision::NotConfirmed);
    }
}

#[test]
fn tie_on_paper_is_confirmed_only_while_its_lot_is_in_force() {
    play_cancelled_lot(Election::assert_audit_agrees);
}

fn play_cancelled_lot(assert_agrees: fn(&Election, Decision)) {
    let mut election = count_election(4, &PAPERS[2]);
    let lot = enact(&mut election, Scope::Constituency(1), ActEffect::Lot { order: vec![1, 3] });
    assert!(audit_in_full(&mut election, &PAPERS[2]));
    assert_agrees(&election, Decision::Confirmed);
    election.correct(1, [9, 4, 7, 0, 0]);
    enact(&mut election, Scope::Election, ActEffect::Cancel { act: lot });
    assert_agrees(&election, Decision::NotConfirmed);
}

#[test]
#[ignore = ".ci/release stories: needs the Python checker's packages"]
fn the_python_checker_follows_every_act_and_its_cancellation() {
    for (rules, timing) in [(4, Timing::CancelledLater), (5, Timing::AfterPlan)] {
        let reported = count_election(rules, &REPORTED);
        let elections = (0..list_acts(&reported).len()).filter_map(|act| play_act(&reported, act, timing, &PAPERS[0]));
        for election in elections {
            if let Some(audit) = status(&election.world.state) {
                election.assert_python_agrees(audit.decision);
            }
        }
    }
    play_raised_capacity(Election::assert_python_agrees);
    play_cancelled_lot(Election::assert_python_agrees);
}
