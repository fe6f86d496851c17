//! Checks the method against published figures and an exhaustive search.
//!
//! The figures of the audits by station were computed with exact fractions. Those for one seat, three seats and the
//! majority also agree with VotingWorks' Arlo (`server/audit_math/macro.py`, at 8d86156c).

mod betting;
mod oracles;
mod simulation;

use super::assertion::{Claim, Contest};
use super::batch::{Batch, Observation};
use super::draw::tickets;
use super::population::Population;
use super::risk::{Risk, Sample, StoppingRule};
use super::standing::CountsInForce;
use super::{ONE, forecast, format_risk};
use crate::definition::{Base, CancelledLimit, StruckVotes};
use crate::ids::RecordId;
use crate::kinds::{Candidate, Code};
use crate::record::UnitId;
use crate::tally::{Outcome, Seats, seats};

const FIVE_PERCENT: u32 = 50_000;
const PLAN: RecordId = RecordId([7; 32]);

fn candidates(sexes: &[u8]) -> Vec<Candidate> {
    let candidate = |(position, sex): (u32, &u8)| Candidate {
        position,
        name_ky: String::new(),
        name_ru: String::new(),
        sex: Code::from_number(*sex),
    };
    (1..).zip(sexes).map(candidate).collect()
}

fn contest<'a>(candidates: &'a [Candidate], counts: &'a [u64], named: &'a [u32]) -> Contest<'a> {
    Contest {
        outcome: Outcome::Elected,
        candidates,
        named,
        places: named.len() as u32,
        same_sex_max: 0,
        struck: &[],
        without_seat: &[],
        tie_order: None,
        lots: None,
        majority: None,
        against_all_fails: false,
        cancelled_limit: None,
        counts,
        missing: 0,
        excess: 0,
        base: [0, 0],
        annulled: [0, 0],
    }
}

/// Groups of identical stations. Each tuple holds the number of stations in the group and one station's vote counts.
type Stations<'a> = [(usize, &'a [u64])];

fn totals(stations: &Stations<'_>) -> Vec<u64> {
    let total = |position: usize| stations.iter().map(|(many, counts)| *many as u64 * counts[position]).sum();
    (0..stations[0].1.len()).map(total).collect()
}

fn batch(station: u32, counts: &[u64]) -> Batch<'_> {
    Batch::from_counts(UnitId { station, unit: 1 }, counts)
}

fn clean_draws(total_weight: u128, limit_ppm: u32) -> Option<u32> {
    StoppingRule::new(limit_ppm, None).initial_draws(total_weight)
}

/// Returns the error of a batch in which one board found `counts`.
fn error_of(population: &Population<'_>, index: usize, counts: &[u64]) -> u128 {
    population.error(index, &CountsInForce::First(counted(counts)))
}

fn population<'a>(contest: &Contest<'_>, stations: &Stations<'a>) -> Population<'a> {
    let all = stations.iter().flat_map(|(many, counts)| std::iter::repeat_n(*counts, *many));
    Population::new(contest.assertions(), (1..).zip(all).map(|(station, counts)| batch(station, counts)).collect())
}

fn counted(counts: &[u64]) -> Observation<'_> {
    Observation::Counted { counts, line: counts.iter().sum() }
}

fn margins(contest: &Contest<'_>) -> Vec<i128> {
    contest.assertions().iter().map(|assertion| assertion.margin).collect()
}

/// Asserts that the total weight `U` equals `numerator / denominator`, and that an audit that finds no errors needs
/// `draws` draws.
fn assert_size(population: &Population<'_>, [numerator, denominator]: [u128; 2], limit_ppm: u32, draws: u32) {
    let excess = population.total_weight().checked_sub(ONE * numerator / denominator);
    assert!(excess.is_some_and(|excess| excess <= population.batches.len() as u128), "{excess:?}");
    assert_eq!(clean_draws(population.total_weight(), limit_ppm), Some(draws));
}

/// Applies the draws and checks the risk after each. A draw is
/// `(batch index, repetitions, recounted votes, expected risk in ppm)`.
fn assert_risks(population: &Population<'_>, draws: &[(usize, u32, &[u64], u32)]) {
    let mut risk = Risk::new(population.total_weight(), ONE, None);
    for (index, times, recount, expected_ppm) in draws {
        for _ in 0..*times {
            risk.update(population.weight(*index), error_of(population, *index, recount));
        }
        assert_eq!(risk.ppm(), *expected_ppm, "after {recount:?}");
    }
}

#[test]
fn one_seat_agrees_with_arlo() {
    let stations: &Stations<'_> = &[(200, &[200, 180, 20, 0]), (200, &[100, 90, 10, 0])];
    let candidates = candidates(&[0, 0]);
    let counts = totals(stations);
    let contest = contest(&candidates, &counts, &[1]);
    assert_eq!(margins(&contest), [6_000]);
    let population = population(&contest, stations);
    assert_size(&population, [21, 1], 250_000, 29);
    assert_risks(&population, &[(0, 30, &[200, 180, 20, 0], 231_378), (0, 6, &[190, 190, 20, 0], 231_378)]);
}

#[test]
fn three_seats_agree_with_arlo() {
    let stations: &Stations<'_> = &[(50, &[200, 150, 120, 60, 40, 30, 0]), (33, &[90, 140, 110, 30, 20, 10, 0])];
    let candidates = candidates(&[0; 5]);
    let counts = totals(stations);
    let contest = contest(&candidates, &counts, &[1, 2, 3]);
    assert_eq!(margins(&contest), [5_640, 6_970, 8_130, 8_980, 9_460, 10_310]);
    let population = population(&contest, stations);
    assert_size(&population, [407, 47], FIVE_PERCENT, 25);
    assert_risks(
        &population,
        &[
            (0, 14, stations[0].1, 179_438),
            (50, 9, stations[1].1, 59_469),
            (0, 1, &[200, 150, 117, 63, 40, 30, 0], 53_084),
            (50, 1, &[90, 140, 112, 28, 20, 10, 0], 46_954),
        ],
    );
}

#[test]
fn a_majority_agrees_with_arlo_whether_its_base_is_the_ballots_or_a_line() {
    let stations: &Stations<'_> = &[(1_200, &[520, 230, 90, 8, 12]), (1_175, &[240, 245, 70, 5, 10])];
    let candidates = candidates(&[0; 3]);
    let counts = totals(stations);
    for base in [Base::AllBallots, Base::Line("4".to_owned())] {
        let sum = counts.iter().sum();
        let contest = Contest { majority: Some(&base), base: [sum, sum], ..contest(&candidates, &counts, &[1]) };
        assert_eq!(margins(&contest)[0], 110_250);
        let population = population(&contest, stations);
        assert_size(&population, [2_416, 147], FIVE_PERCENT, 48);
        let clean = [(0, 30, stations[0].1, 152_100), (1_200, 12, stations[1].1, 71_611)];
        assert_risks(&population, &[clean[0], clean[1], (0, 2, &[512, 236, 90, 8, 14], 65_151)]);
        assert_risks(&population, &[clean[0], clean[1], (0, 2, &[220, 530, 90, 8, 12], 352_870)]);
    }
}

#[test]
fn a_second_round_agrees_with_exact_fractions() {
    let stations: &Stations<'_> = &[(1_200, &[380, 300, 160, 8, 12]), (1_175, &[200, 210, 145, 5, 10])];
    let candidates = candidates(&[0; 3]);
    let counts = totals(stations);
    let contest = Contest {
        outcome: Outcome::SecondRound,
        majority: Some(&Base::AllBallots),
        against_all_fails: true,
        ..contest(&candidates, &counts, &[1, 2])
    };
    // Exactly half is no majority, and a tie with "against all" does not fail the election. That adds 1 to the margins
    // of the reference figures, which also lack the runner-up's claim to have no majority.
    assert_eq!(margins(&contest), [244_375, 319_751, 328_625, 488_251, 675_526]);
    let population = population(&contest, stations);
    assert_eq!(clean_draws(population.total_weight(), FIVE_PERCENT), Some(23));
    assert_risks(&population, &[(0, 15, stations[0].1, 133_622), (1_200, 10, stations[1].1, 34_925)]);
}

#[test]
fn the_gender_rule_agrees_with_exact_fractions() {
    let stations: &Stations<'_> = &[(83, &[220, 160, 110, 45, 30, 20, 15])];
    let candidates = candidates(&[0, 0, 0, 1, 1]);
    let counts = totals(stations);
    let contest = Contest { same_sex_max: 2, against_all_fails: true, ..contest(&candidates, &counts, &[1, 2, 4]) };
    assert_eq!(margins(&contest), [1_245, 4_150, 9_130, 10_790, 15_770, 16_601]);
    let population = population(&contest, stations);
    assert_size(&population, [41, 1], FIVE_PERCENT, 122);
    assert_risks(&population, &[(0, 40, stations[0].1, 372_431)]);
}

#[test]
fn counts_that_satisfy_the_assertions_always_elect_the_same_candidates() {
    let all_counts = || (0..4_u64.pow(5)).map(|code| [1, 4, 16, 64, 256, 1_024, 1_024].map(|step| code / step % 4));
    for sexes in [[0, 0, 0, 1, 1], [0, 0, 0, 0, 1], [0; 5]] {
        let candidates = candidates(&sexes);
        let winners = |counts: &[u64]| match seats(&candidates, counts, 3, 2) {
            Seats::Filled { elected } => {
                let mut positions: Vec<u32> = elected.iter().map(|one| one.position).collect();
                positions.sort_unstable();
                Some(positions)
            }
            _ => None,
        };
        let outcomes: Vec<_> = all_counts().map(|counts| (counts, winners(&counts))).collect();
        for (reported, named) in outcomes.iter().step_by(7) {
            let Some(named) = named else { continue };
            let assertions =
                Contest { places: 3, same_sex_max: 2, ..contest(&candidates, reported, named) }.assertions();
            for (actual, elected) in &outcomes {
                let holds = assertions.iter().all(|one| one.inequality.weigh(actual) + one.inequality.constant > 0);
                assert_eq!(holds, elected.as_ref() == Some(named), "{sexes:?}: {reported:?} against {actual:?}");
            }
        }
    }
}

#[test]
fn uncounted_ballots_reduce_every_margin() {
    let candidates = candidates(&[0, 0]);
    let line = Base::Line("4".to_owned());
    let contest = Contest {
        majority: Some(&line),
        base: [1_000, 1_030],
        missing: 30,
        excess: 5,
        annulled: [100, 120],
        cancelled_limit: Some(CancelledLimit::new(1, 3, StruckVotes::Counted)),
        ..contest(&candidates, &[600, 300, 60, 40], &[1])
    };
    let found: Vec<_> = contest.assertions().iter().map(|assertion| (assertion.claim, assertion.margin)).collect();
    let expected = [
        (Claim::Majority { candidate: 1 }, 2 * (600 - 5) - 1_030),
        (Claim::Outranks { winner: 1, loser: 2 }, 300 - 35),
        (Claim::FewCancelled, (1_000 - 5) - 2 * 120 + 1),
    ];
    assert_eq!(found, expected);
}

#[test]
fn a_win_for_against_all_is_audited_against_every_candidate() {
    let candidates = candidates(&[0, 0]);
    let contest = Contest { outcome: Outcome::FailedAgainstAll, ..contest(&candidates, &[30, 20, 45, 5], &[]) };
    assert_eq!(margins(&contest), [15, 25]);
}

#[test]
fn hidden_cells_and_omitted_ballots_get_their_full_weight() {
    let candidates = candidates(&[0, 0]);
    let assertions = contest(&candidates, &[600, 500, 0, 0], &[1]).assertions();
    let hidden = Batch { counts: None, ..batch(1, &[10, 0, 0, 0]) };
    let omitted = Batch { ballots_max: 50, ..batch(2, &[0; 4]) };
    let population = Population::new(assertions, vec![hidden, omitted]);
    assert_eq!([population.weight(0), population.weight(1)], [ONE / 5, ONE / 2]);
    assert_eq!(error_of(&population, 0, &[]), 0);
    assert_eq!(population.error(0, &CountsInForce::First(Observation::Unverifiable)), ONE / 5);
    assert_eq!(error_of(&population, 1, &[0, u64::MAX / 2, 0, 0]), ONE / 2);
}

#[test]
fn the_draw_matches_the_example_in_the_specification() {
    let drawn: Vec<u128> = tickets(&PLAN, 1, "31415926535897932384", 21 * ONE).take(3).collect();
    assert_eq!(drawn, [13_227_035_253_317, 5_663_514_697_964, 2_074_544_175_550]);
    assert_eq!(tickets(&PLAN, 1, "0", 0).next(), None);
}

#[test]
fn tickets_are_uniform_even_if_most_of_the_range_is_left_over() {
    // Without rejection, the lower half of these tickets would be drawn twice as often as the upper half.
    let total = (1 << 65) / 3;
    let low = tickets(&PLAN, 1, "0", total).take(2_000).filter(|ticket| *ticket < total / 2).count();
    assert!((930..1_070).contains(&low), "{low}");
}

/// Returns how many of `runs` audits confirm a reported lead of 55 to 45, if `paper` gives each station's true counts.
fn count_confirmations<'a>(runs: u32, paper: impl Fn(usize) -> &'a [u64]) -> usize {
    let stations: &Stations<'_> = &[(200, &[55, 45, 0, 0])];
    let candidates = candidates(&[0, 0]);
    let counts = totals(stations);
    let population = population(&contest(&candidates, &counts, &[1]), stations);
    let errors: Vec<_> = (0..200).map(|station| Some(error_of(&population, station, paper(station)))).collect();
    let confirms = |run: &u32| {
        let dice = format!("{run:020}");
        let tickets = tickets(&PLAN, 1, &dice, population.total_weight());
        Sample::new(&population, tickets, &errors, ONE, StoppingRule::new(100_000, None)).is_sufficient
    };
    (0..runs).filter(confirms).count()
}

#[test]
fn wrong_outcomes_are_confirmed_no_more_often_than_the_risk_limit_allows() {
    assert_eq!(count_confirmations(50, |_| &[55, 45, 0, 0]), 50);
    // In each case the paper shows a tie, which is the wrong outcome that is hardest to detect.
    let cases: [(usize, &[u64]); 3] = [(20, &[5, 95, 0, 0]), (50, &[35, 65, 0, 0]), (100, &[45, 55, 0, 0])];
    for (falsified, paper) in cases {
        let confirmed = count_confirmations(500, |station| if station < falsified { paper } else { &[55, 45, 0, 0] });
        // The limit of 10 % allows 50 on average, with a standard deviation of 6.7.
        assert!((20..=63).contains(&confirmed), "{confirmed} of 500 with {falsified} false protocols");
    }
}

#[test]
fn a_forecast_needs_more_draws_for_a_smaller_margin() {
    let draws = [80_000, 40_000, 20_000, 10_000].map(|margin| forecast(margin, 2_500, FIVE_PERCENT).draws);
    assert_eq!(draws, [39, 77, 152, 302].map(Some));
    assert_eq!(forecast(10_000, 2_500, FIVE_PERCENT).expected_units, 285);
    for (margin, units) in [(10_000, 83), (1, u32::MAX), (0, 10)] {
        let forecast = forecast(margin, units, FIVE_PERCENT);
        assert_eq!((forecast.draws, forecast.expected_units), (None, units));
    }
}

#[test]
fn risks_are_rounded_up() {
    assert_eq!([0, 1, 46_954, 50_000, 1_000_000].map(format_risk), ["0", "0.01", "4.7", "5", "100"]);
}
