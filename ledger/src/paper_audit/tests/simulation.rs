//! Seeded audits that run from the dice to the decision. Pass `--nocapture` to see their figures.

use super::betting::{conclude, examine, examine_lead};
use super::{FIVE_PERCENT, batch, candidates, contest, counted};
use crate::definition::Base;
use crate::ids::RecordId;
use crate::kinds::AuditMethod;
use crate::paper_audit::assertion::Contest;
use crate::paper_audit::batch::{Batch, Observation, find_unrecorded_max};
use crate::paper_audit::draw::tickets;
use crate::paper_audit::examination::{Conclusion, Examination};
use crate::paper_audit::method::{choose_stake, method_for_turnout};
use crate::paper_audit::population::Population;
use crate::paper_audit::risk::StoppingRule;
use crate::paper_audit::standing::CountsInForce;
use crate::paper_audit::{Decision, MILLION};

/// Returns a pseudorandom number below `range` for one station in one run, independent of the draw.
fn roll_for(run: u32, station: usize, range: u128) -> u128 {
    tickets(&RecordId([9; 32]), run, &station.to_string(), range).next().unwrap()
}

/// Counts whatever the audit asks for, until it ends or asks for a full count.
fn play<'a>(
    mut audit: Examination<'a>,
    run: u32,
    count: impl Fn(usize, &Batch<'a>) -> CountsInForce<'a>,
) -> Conclusion {
    loop {
        let conclusion = conclude(&audit, run);
        if conclusion.is_inconclusive || !matches!(conclusion.decision, Decision::Counting | Decision::DrawMore) {
            return conclusion;
        }
        for index in conclusion.draws {
            if !audit.standings[index].is_counted() {
                audit.standings[index] = count(index, &audit.population.batches[index]);
            }
        }
    }
}

/// Returns what stands after boards have counted `paper`. One bag in 200 is unusable, and one first count in ten is an
/// impossible slip. Every discrepancy gets a second count, whose board fishes for a pass by copying the protocol.
fn count_with_mishaps<'a>(chance: u128, batch: &Batch<'a>, paper: &'a [u64]) -> CountsInForce<'a> {
    let found = counted(paper).within(batch);
    let copied = counted(batch.counts.unwrap());
    let (first, second) = match chance {
        0 => (Observation::Unverifiable, copied),
        1..=20 => (counted(&[1_055, 45, 0, 0]).within(batch), found),
        _ => (found, copied),
    };
    CountsInForce::new(first, Some(second), [false; 2])
}

#[test]
fn wrong_outcomes_stay_within_the_risk_limit_despite_unusable_bags_and_second_counts() {
    const RUNS: u32 = 200;
    let mut total = 0;
    // In each case the paper shows a tie, which is the wrong outcome that is hardest to detect.
    let cases: [(usize, &[u64]); 3] = [(20, &[5, 95, 0, 0]), (50, &[35, 65, 0, 0]), (100, &[45, 55, 0, 0])];
    for (falsified, false_paper) in cases {
        for (stake_ppm, fixed_draws) in [(900_000, 0), (500_000, 0), (900_000, 40)] {
            let audit = examine_lead(100_000, AuditMethod::new(stake_ppm, fixed_draws, 0));
            let is_confirmed = |run: &u32| {
                let conclusion = play(audit.clone(), *run, |station, batch| {
                    let paper = if station < falsified { false_paper } else { batch.counts.unwrap() };
                    count_with_mishaps(roll_for(*run, station, 200), batch, paper)
                });
                conclusion.decision == Decision::Confirmed
            };
            let confirmed = (0..RUNS).filter(is_confirmed).count() as u32;
            eprintln!("{falsified} false, stake {stake_ppm}, fixed {fixed_draws}: {confirmed} of {RUNS} confirmed");
            // The limit of 10 % allows 20 on average, with a standard deviation of 4.2.
            assert!(confirmed <= 28, "{confirmed} of {RUNS} with {falsified} false protocols");
            total += confirmed;
        }
    }
    assert!((1..=9 * RUNS / 10).contains(&total), "{total}");
}

#[test]
fn right_outcomes_are_confirmed_despite_unusable_bags_and_slips() {
    let audit = examine_lead(100_000, AuditMethod::new(900_000, 0, 0));
    let is_confirmed = |run: &u32| {
        let conclusion = play(audit.clone(), *run, |station, batch| {
            count_with_mishaps(roll_for(*run, station, 200), batch, batch.counts.unwrap())
        });
        conclusion.decision == Decision::Confirmed
    };
    let confirmed = (0..100).filter(is_confirmed).count();
    assert!(confirmed >= 95, "{confirmed}");
}

/// A country of 2,500 stations, whose rolls of 600 to 2,760 voters add up to 4.2 million. A third of them vote.
struct Country {
    rolls: Vec<u64>,
    counts: Vec<[u64; 4]>,
}

impl Country {
    /// The winner leads by `lead_permille` of all ballots.
    fn new(lead_permille: u64) -> Self {
        let rolls: Vec<u64> = (0..2_500).map(|station| 600 + 240 * (station % 10)).collect();
        let mut ballots_so_far = 0;
        let count = |roll: &u64| {
            let won_before = ballots_so_far * (1_000 + lead_permille) / 2_000;
            ballots_so_far += roll / 3;
            let won = ballots_so_far * (1_000 + lead_permille) / 2_000 - won_before;
            [won, roll / 3 - won, 0, 0]
        };
        Self { counts: rolls.iter().map(count).collect(), rolls }
    }

    /// Returns the audit of the winner's majority of the signatures, as in the presidential election of 2027.
    fn examine(&self, method: Option<AuditMethod>) -> Examination<'_> {
        let totals = [0, 1, 2, 3].map(|position| self.counts.iter().map(|counts| counts[position]).sum::<u64>());
        let candidates = candidates(&[0, 0]);
        let line = Base::Line("4".to_owned());
        let base = [totals.iter().sum(); 2];
        let contest = Contest { majority: Some(&line), base, ..contest(&candidates, &totals, &[1]) };
        let halls = (1..).zip(self.counts.iter().zip(&self.rolls)).map(|(station, (counts, roll))| {
            let hall = batch(station, counts);
            Batch { unrecorded_max: find_unrecorded_max(*roll, hall.ballots, method), ..hall }
        });
        examine(Population::new(contest.assertions(), halls.collect()), StoppingRule::new(FIVE_PERCENT, method))
    }

    fn default_method(&self) -> AuditMethod {
        let mut method = method_for_turnout(self.counts.iter().flatten().sum(), self.rolls.iter().sum());
        method.stake_ppm = choose_stake(self.examine(Some(method)).population.total_weight());
        method
    }
}

#[test]
fn one_unusable_bag_in_500_rarely_forces_a_national_recount_at_a_lead_of_two_points() {
    let country = Country::new(20);
    let count_full_counts = |method: Option<AuditMethod>, runs: u32| {
        let audit = country.examine(method);
        let mut draws = 0;
        let mut full_counts = 0;
        for run in 0..runs {
            let conclusion = play(audit.clone(), run, |station, batch| match roll_for(run, station, 500) {
                0 => CountsInForce::First(Observation::Unverifiable),
                _ => CountsInForce::First(counted(batch.counts.unwrap())),
            });
            draws += conclusion.draws.len() as u32;
            full_counts += u32::from(conclusion.decision != Decision::Confirmed);
        }
        eprintln!("{method:?}: {full_counts} of {runs} end in a full count; {} draws on average", draws / runs);
        full_counts
    };
    assert!(count_full_counts(Some(country.default_method()), 500) <= 5);
    assert!(count_full_counts(None, 100) >= 10, "the Kaplan–Markov test should fail about one audit in four");
}

#[test]
fn stations_that_leave_out_voters_with_their_ballots_are_drawn_by_their_rolls() {
    const RUNS: u32 = 40;
    // The reported lead is 7,000 votes. Eight stations with 2,280 voters on the roll report 40 ballots each, and leave
    // out 1,000 for the loser.
    let mut country = Country::new(5);
    let is_omitting = |station: usize| station < 80 && station % 10 == 7;
    (0..80).filter(|station| is_omitting(*station)).for_each(|station| country.counts[station] = [20, 20, 0, 0]);
    let count_confirmations = |method: AuditMethod| {
        let audit = country.examine(Some(method));
        let is_confirmed = |run: &u32| {
            let conclusion = play(audit.clone(), *run, |station, batch| {
                let found = counted(if is_omitting(station) { &[20, 1_020, 0, 0] } else { batch.counts.unwrap() });
                CountsInForce::new(found.within(batch), Some(found.within(batch)), [false; 2])
            });
            conclusion.decision == Decision::Confirmed
        };
        let confirmed = (0..RUNS).filter(is_confirmed).count() as u32;
        let draws = audit.rule.initial_draws(audit.population.total_weight());
        eprintln!("{method:?}: {confirmed} of {RUNS} confirm the wrong outcome; {draws:?} draws at first");
        confirmed
    };
    assert!(count_confirmations(AuditMethod::new(900_000, 0, 0)) >= RUNS * 3 / 4);
    assert!(count_confirmations(country.default_method()) <= RUNS / 20);
    assert!(count_confirmations(AuditMethod::new(900_000, 0, MILLION)) <= RUNS / 20);
}
