//! The betting test, second counts and samples of fixed size, on single cases.

use super::{FIVE_PERCENT, PLAN, Stations, candidates, contest, counted, population, totals};
use crate::definition::Base;
use crate::kinds::AuditMethod;
use crate::paper_audit::assertion::{Assertion, Contest};
use crate::paper_audit::batch::Observation;
use crate::paper_audit::draw::tickets;
use crate::paper_audit::examination::{Conclusion, CurrentAssertion, Examination};
use crate::paper_audit::method::choose_stake;
use crate::paper_audit::population::Population;
use crate::paper_audit::risk::{Risk, StoppingRule};
use crate::paper_audit::standing::CountsInForce;
use crate::paper_audit::{Decision, MILLION, ONE, forecast_default_method};
use crate::tally::Outcome;

const REPORTED: &[u64] = &[55, 45, 0, 0];
const STAKE: AuditMethod = AuditMethod::new(900_000, 0, 0);

fn unchanged(assertions: Vec<Assertion>) -> Vec<CurrentAssertion> {
    assertions.into_iter().map(|assertion| CurrentAssertion { margin: assertion.margin, assertion }).collect()
}

/// Returns an audit in which nothing has been counted, and no act has changed anything.
pub(super) fn examine(population: Population<'_>, rule: StoppingRule) -> Examination<'_> {
    Examination {
        standings: vec![CountsInForce::Uncounted; population.batches.len()],
        is_annulled: vec![false; population.batches.len()],
        assertions: unchanged(population.assertions.clone()),
        other_leaders: Vec::new(),
        rule,
        population,
    }
}

pub(super) fn conclude(examination: &Examination<'_>, run: u32) -> Conclusion {
    examination.conclude(tickets(&PLAN, 1, &format!("{run:020}"), examination.population.total_weight()))
}

/// Returns the audit of 200 stations that each report a lead of 55 to 45.
pub(super) fn examine_lead(limit_ppm: u32, method: AuditMethod) -> Examination<'static> {
    let stations: &Stations<'static> = &[(200, REPORTED)];
    let candidates = candidates(&[0, 0]);
    let counts = totals(stations);
    examine(population(&contest(&candidates, &counts, &[1]), stations), StoppingRule::new(limit_ppm, Some(method)))
}

fn count_as_reported(examination: &mut Examination<'_>, draws: &[usize]) {
    for index in draws {
        examination.standings[*index] = CountsInForce::First(counted(REPORTED));
    }
}

/// Returns the number of draws that meet a risk limit of 5 %, if the first `unusable` of them have a taint of 1.
fn count_draws(lead_ppm: u128, stake_ppm: u32, unusable: u32) -> Option<u32> {
    let mut risk = Risk::new(ONE + ONE * u128::from(MILLION) / lead_ppm, ONE, Some(stake_ppm));
    (1..=10_000).find(|draw| {
        risk.update(ONE, if *draw <= unusable { ONE } else { 0 });
        risk.ppm() <= FIVE_PERCENT
    })
}

#[test]
fn one_unusable_bag_extends_a_sample_unless_everything_is_staked() {
    let leads = [5_000, 20_000, 100_000, 300_000];
    assert_eq!(leads.map(|lead| count_draws(lead, MILLION, 0)), [601, 152, 32, 12].map(Some));
    assert_eq!(leads.map(|lead| count_draws(lead, MILLION, 1)), [None; 4]);
    assert_eq!(leads.map(|lead| count_draws(lead, 900_000, 0)), [668, 168, 35, 13].map(Some));
    assert_eq!(leads.map(|lead| count_draws(lead, 900_000, 1)), [1_182, 298, 63, 24].map(Some));
}

#[test]
fn the_largest_weights_and_risks_do_not_overflow() {
    let total = u128::from(MILLION) * ONE;
    let mut risk = Risk::new(total, total, Some(500_000));
    (0..9).for_each(|_| risk.update(total, total));
    assert_eq!(risk.ppm(), MILLION);
    risk.update(total, 0);
    assert_eq!(risk.ppm(), 1);
}

#[test]
fn the_default_stake_falls_with_the_margin() {
    assert_eq!([0, 59, 60, 99, 1_000_000].map(|units| choose_stake(units * ONE) / 10_000), [90, 90, 80, 70, 50]);
    assert_eq!(forecast_default_method(20_000, 2_500, FIVE_PERCENT).draws, Some(283));
}

#[test]
fn second_count_replaces_only_an_impossible_first_or_one_that_a_recount_overrules() {
    let audit = examine_lead(FIVE_PERCENT, STAKE);
    let batch = &audit.population.batches[0];
    let inequality = &audit.population.assertions[0].inequality;
    let overstatement = |first: &[u64], second: &[u64], is_upheld| {
        let standing = CountsInForce::new(counted(first).within(batch), Some(counted(second).within(batch)), is_upheld);
        standing.overstatement(batch, inequality)
    };
    let fraud: &[u64] = &[35, 65, 0, 0];
    let slip: &[u64] = &[55, 1_045, 0, 0];
    assert_eq!(overstatement(slip, REPORTED, [false; 2]), 0);
    assert_eq!(overstatement(slip, fraud, [false; 2]), 40);
    assert_eq!(overstatement(fraud, REPORTED, [false; 2]), 40);
    assert_eq!(overstatement(REPORTED, fraud, [false; 2]), 40);
    assert_eq!(overstatement(fraud, REPORTED, [false, true]), 0);
    assert_eq!(overstatement(REPORTED, fraud, [true, false]), 0);
    assert_eq!(overstatement(REPORTED, slip, [false; 2]), 110, "a slip in the second count costs one batch at most");
    assert_eq!(overstatement(slip, slip, [false; 2]), 2_000, "two boards found a thousand omitted ballots");
    let padded: &[u64] = &[55, 50, 0, 0];
    assert_eq!(overstatement(slip, padded, [false; 2]), 110, "a surplus that only one board reports is unverifiable");
    assert_eq!(overstatement(padded, slip, [false; 2]), 110);
    let stuffed: &[u64] = &[4_000_000_000, 45, 0, 0];
    assert_eq!(overstatement(stuffed, stuffed, [false; 2]), 0, "surplus ballots never help the winner");
}

#[test]
fn omitted_ballots_in_a_unit_that_was_not_drawn_stop_the_confirmation() {
    let mut audit = examine_lead(FIVE_PERCENT, STAKE);
    let draws = conclude(&audit, 0).draws;
    count_as_reported(&mut audit, &draws);
    assert_eq!(conclude(&audit, 0).decision, Decision::Confirmed);

    let index = (0..200).find(|index| !draws.contains(index)).unwrap();
    let found = counted(&[55, 2_500, 0, 0]).within(&audit.population.batches[index]);
    audit.standings[index] = CountsInForce::new(found, None, [false; 2]);
    assert_eq!(conclude(&audit, 0).decision, Decision::Counting);
    audit.standings[index] = CountsInForce::new(found, Some(found), [false; 2]);
    assert_eq!(conclude(&audit, 0).decision, Decision::CountEverything);
}

#[test]
fn fixed_sample_reports_its_risk_and_can_be_continued_to_the_limit() {
    let mut audit = examine_lead(FIVE_PERCENT, AuditMethod::new(900_000, 10, 0));
    let first = conclude(&audit, 0);
    assert_eq!((first.decision, first.draws.len()), (Decision::Counting, 10));
    count_as_reported(&mut audit, &first.draws);
    let ended = conclude(&audit, 0);
    // Each clean draw divides the risk by 1.09.
    assert_eq!((ended.is_inconclusive, ended.risk_ppm, ended.optional_draws.len()), (true, 422_411, 25));
    count_as_reported(&mut audit, &ended.optional_draws);
    let continued = conclude(&audit, 0);
    assert_eq!(
        (continued.decision, continued.is_inconclusive, continued.draws.len()),
        (Decision::Confirmed, false, 35)
    );
}

#[test]
fn fixed_sample_is_counted_in_full_although_fewer_draws_meet_the_limit() {
    let mut audit = examine_lead(FIVE_PERCENT, AuditMethod::new(900_000, 60, 0));
    let draws = conclude(&audit, 0).draws;
    count_as_reported(&mut audit, &draws[..40]);
    assert_eq!(conclude(&audit, 0).decision, Decision::Counting);
    count_as_reported(&mut audit, &draws);
    let ended = conclude(&audit, 0);
    assert_eq!((ended.decision, ended.risk_ppm), (Decision::Confirmed, 5_681));
}

#[test]
fn runoff_is_confirmed_if_either_finalist_is_ahead_of_against_all() {
    let stations: &Stations<'_> = &[(10, &[34, 30, 5, 31, 0])];
    let candidates = candidates(&[0; 3]);
    let counts = totals(stations);
    let contest = Contest {
        outcome: Outcome::SecondRound,
        majority: Some(&Base::AllBallots),
        against_all_fails: true,
        ..contest(&candidates, &counts, &[1, 2])
    };
    let mut audit = examine(population(&contest, stations), StoppingRule::new(FIVE_PERCENT, None));
    audit.other_leaders = unchanged(contest.assertions_of_other_leaders());
    let cases: [(&[u64], Decision); 2] =
        [(&[30, 34, 5, 31, 0], Decision::Confirmed), (&[30, 31, 5, 34, 0], Decision::NotConfirmed)];
    for (paper, expected) in cases {
        audit.standings.fill(CountsInForce::First(Observation::Counted { counts: paper, line: 100 }));
        assert_eq!(conclude(&audit, 0).decision, expected, "{paper:?}");
    }
}
