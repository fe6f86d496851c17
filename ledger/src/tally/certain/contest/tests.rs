//! Compares the closed formulas with an oracle that tries every completion of small contests, and every way to break
//! their ties. The oracle applies the rules to exact counts and shares no code with the formulas.

use super::*;
use crate::kinds::Code;
use itertools::Itertools as _;
use rand_chacha::ChaCha20Rng;
use rand_core::{Rng as _, SeedableRng as _};
use std::collections::{BTreeMap, BTreeSet};

fn candidates(sexes: &[u8]) -> Vec<Candidate> {
    let candidate = |(sex, position): (&u8, u32)| Candidate {
        position,
        name_ky: String::new(),
        name_ru: String::new(),
        sex: Code::from_number(*sex),
    };
    sexes.iter().zip(1..).map(candidate).collect()
}

/// Builds a plurality contest for one seat, with exact counts. All rules that could make the election fail are
/// disabled.
fn contest<'a>(candidates: &'a [Candidate], counts: &'a [u64]) -> BoundedContest<'a> {
    BoundedContest {
        candidates,
        counts,
        missing: 0,
        excess: 0,
        annulled: Interval::default(),
        struck: &[],
        without_seat: &[],
        seats: 1,
        same_sex_max: 0,
        reserved_for_women: 0,
        ties: TieBreak::Lots(&[]),
        majority: None,
        against_all_fails: false,
        cancellation_limit: None,
    }
}

fn positions(named: &[ElectedCandidate]) -> BTreeSet<u32> {
    named.iter().map(|one| one.position).collect()
}

/// The outcome of a contest whose counts are known exactly.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Exact {
    Failed { cancelled: bool, against_all: bool },
    Elected(BTreeSet<u32>),
    SecondRound(BTreeSet<u32>),
}

/// Elects candidates in ranking order until the seats are filled. Skips anyone who has no votes or would exceed the
/// gender quota.
fn seat_in_turn(rules: &BoundedContest<'_>, counts: &[u64], order: &[u32], seats: u32, limit: u32) -> BTreeSet<u32> {
    let sex = |position: u32| rules.candidates[position as usize - 1].sex;
    let mut ranking: Vec<u32> = order.iter().copied().filter(|one| !rules.without_seat.contains(one)).collect();
    ranking.sort_by_key(|position| Reverse(counts[*position as usize - 1]));
    let mut seated = BTreeSet::new();
    for position in ranking {
        let alike = seated.iter().filter(|other| sex(**other) == sex(position)).count() as u32;
        if counts[position as usize - 1] > 0 && (seated.len() as u32) < seats && (limit == 0 || alike < limit) {
            seated.insert(position);
        }
    }
    seated
}

fn decide_exactly(rules: &BoundedContest<'_>, counts: &[u64], annulled: u64, base: u64, order: &[u32]) -> Exact {
    let votes = |position: &u32| counts[*position as usize - 1];
    let leader = seat_in_turn(rules, counts, order, 1, 0);
    let leading: u64 = leader.iter().map(votes).sum();
    let cancelled = rules.cancellation_limit.is_some_and(|limit| {
        let struck: u64 = rules.struck.iter().filter(|_| limit.includes_struck).map(votes).sum();
        let came = annulled + counts.iter().sum::<u64>();
        (annulled + struck) * u64::from(limit.denominator) > came * u64::from(limit.numerator)
    });
    let against_all = rules.against_all_fails && leading < counts[rules.candidates.len()];
    match rules.majority {
        _ if cancelled || against_all => Exact::Failed { cancelled, against_all },
        None => Exact::Elected(seat_in_turn(rules, counts, order, rules.seats, rules.same_sex_max)),
        Some(_) if 2 * leading > base => Exact::Elected(leader),
        Some(majority) => Exact::SecondRound(seat_in_turn(rules, counts, order, majority.advancing, 0)),
    }
}

/// Returns every count vector that results from removing up to `excess` ballots and adding up to `missing`.
fn completions(rules: &BoundedContest<'_>) -> BTreeSet<Vec<u64>> {
    let mut all = BTreeSet::from([rules.counts.to_vec()]);
    for change in std::iter::repeat_n(-1, rules.excess as usize).chain(std::iter::repeat_n(1, rules.missing as usize)) {
        for (mut counts, place) in all.clone().into_iter().cartesian_product(0..rules.counts.len()) {
            counts[place] = counts[place].saturating_add_signed(change);
            all.insert(counts);
        }
    }
    all
}

/// Returns every result that the contest can still have. `ballots` computes, from the counts, the total against which a
/// majority is measured.
fn possible_results(rules: &BoundedContest<'_>, ballots: impl Fn(&[u64]) -> u64) -> BTreeSet<Exact> {
    let many = rules.candidates.len();
    let orders: Vec<Vec<u32>> = match rules.ties {
        TieBreak::Order(order) => vec![order.to_vec()],
        TieBreak::Lots(_) => (1..=many as u32).permutations(many).collect(),
    };
    let mut results = BTreeSet::new();
    for counts in completions(rules) {
        let base = match rules.majority.map(|majority| majority.base) {
            Some(MajorityBase::External(base)) => base,
            _ => Interval::exactly(ballots(&counts)),
        };
        let orders = if counts[..many].iter().all_unique() { &orders[..1] } else { &orders[..] };
        let annulled = rules.annulled.min..=rules.annulled.max;
        for (annulled, base, order) in itertools::iproduct!(annulled, base.min..=base.max, orders) {
            results.insert(decide_exactly(rules, &counts, annulled, base, order));
        }
    }
    results
}

fn assert_sound(rules: &BoundedContest<'_>, conclusion: &Conclusion, result: &Exact) {
    let elected = positions(&conclusion.elected);
    let advancing = positions(&conclusion.advancing);
    let listed = |winners: &BTreeSet<u32>| {
        let named = |one: &u32| elected.contains(one) || advancing.contains(one) || conclusion.contenders.contains(one);
        // A tie lists only the candidates of the next lot.
        conclusion.outcome == Outcome::Tied || winners.iter().all(named)
    };
    let names_nobody = elected.is_empty() && advancing.is_empty() && !conclusion.second_round;
    let sound = match (conclusion.outcome, result) {
        (Outcome::FailedCancelled, Exact::Failed { cancelled, .. }) => *cancelled,
        (Outcome::FailedAgainstAll, Exact::Failed { against_all, .. }) => *against_all,
        (Outcome::FailedNoMajority, Exact::Failed { .. }) => true,
        (Outcome::FailedNoMajority, Exact::SecondRound(winners)) => winners.is_empty(),
        (Outcome::Elected, Exact::Elected(winners)) => *winners == elected,
        (Outcome::SecondRound, Exact::SecondRound(winners)) => *winners == advancing,
        (Outcome::Undecided | Outcome::MayFail, Exact::Failed { .. }) => names_nobody,
        (Outcome::MayFail, _) => names_nobody,
        (Outcome::Undecided | Outcome::Tied, Exact::Elected(winners)) => {
            !conclusion.second_round && elected.is_subset(winners) && listed(winners)
        }
        (Outcome::Undecided | Outcome::Tied, Exact::SecondRound(winners)) => {
            elected.is_empty() && advancing.is_subset(winners) && listed(winners)
        }
        _ => false,
    };
    assert!(sound, "{conclusion:?} contradicts the possible result {result:?} of {rules:?}");
}

/// Checks one random contest against the oracle and returns its outcome.
fn check_random_contest(random: &mut ChaCha20Rng) -> Outcome {
    let mut below = |end: u64| random.next_u64() % end;
    let sexes: Vec<u8> = (0..2 + below(3)).map(|_| below(2) as u8).collect();
    let list = candidates(&sexes);
    let many = list.len() as u64;
    let mut counts: Vec<u64> = (0..many).map(|_| below(4) * below(6)).collect();
    counts.extend([below(3) * below(6), below(3)]);
    let struck: Vec<u32> = (1..=many as u32).filter(|_| below(8) == 0).collect();
    let without_seat: Vec<u32> = (1..=many as u32).filter(|one| struck.contains(one) || below(12) == 0).collect();
    let mut order: Vec<u32> = (1..=many as u32).collect();
    order.sort_by_cached_key(|_| below(100));
    let valid_only = below(2) == 0;
    let ballots = |counts: &[u64]| match valid_only {
        true => crate::tally::without(counts, &struck).iter().rev().skip(1).sum(),
        false => counts.iter().sum::<u64>(),
    };
    let line = below(30);
    let base = match below(3) {
        0 => MajorityBase::External(Interval { min: line, max: line + below(3) }),
        _ => MajorityBase::Ballots(ballots(&counts)),
    };
    let annulled = below(3) * below(6);
    let limit = CancellationLimit { numerator: 1, denominator: 2 + below(2) as u32, includes_struck: below(2) == 0 };
    // Only exact counts can be tied, so a quarter of the contests get no bound at all.
    let bound_end = if below(4) == 0 { 1 } else { 3 };
    let rules = BoundedContest {
        missing: below(bound_end),
        excess: below(bound_end),
        annulled: Interval { min: annulled, max: annulled + below(2) * below(3) },
        struck: &struck,
        without_seat: &without_seat,
        seats: 1 + below(many.min(3)) as u32,
        same_sex_max: below(3) as u32,
        ties: if below(2) == 0 { TieBreak::Order(&order) } else { TieBreak::Lots(&[]) },
        majority: (below(3) == 0).then_some(Majority { base, advancing: below(4).min(1) as u32 * 2 }),
        against_all_fails: below(2) == 0,
        cancellation_limit: (below(3) == 0).then_some(limit),
        ..contest(&list, &counts)
    };
    let conclusion = rules.conclude();
    let results = possible_results(&rules, ballots);
    results.iter().for_each(|result| assert_sound(&rules, &conclusion, result));
    if rules.bound() == 0 && results.len() == 1 {
        let open = [Outcome::Undecided, Outcome::Tied, Outcome::MayFail];
        assert!(!open.contains(&conclusion.outcome), "exact counts leave {conclusion:?} open in {rules:?}");
    }
    conclusion.outcome
}

#[test]
fn no_completion_of_the_count_contradicts_a_certain_outcome() {
    let mut random = ChaCha20Rng::seed_from_u64(2027);
    let mut seen: BTreeMap<&str, u32> = BTreeMap::new();
    for _ in 0..4_000 {
        *seen.entry(check_random_contest(&mut random).slug()).or_default() += 1;
    }
    // A function that concluded nothing would be sound too, so each outcome that counts can give must occur.
    assert!(seen.len() == 8 && seen.values().all(|times| *times >= 10), "{seen:?}");
}

#[test]
fn seats_are_named_one_by_one_under_the_limit_for_one_sex() {
    let list = candidates(&[0, 0, 0, 1, 1]);
    let counts = [900, 500, 490, 100, 20, 0, 0];
    let with = |missing| BoundedContest { missing, seats: 3, same_sex_max: 2, ..contest(&list, &counts) }.conclude();
    assert_eq!((with(9).outcome, positions(&with(9).elected)), (Outcome::Elected, [1, 2, 4].into()));
    assert_eq!((with(10).outcome, positions(&with(10).elected)), (Outcome::Undecided, [1, 4].into()));
    assert_eq!(with(10).contenders, [2, 3]);
    assert_eq!((positions(&with(80).elected), with(80).contenders), ([1].into(), vec![2, 3, 4, 5]));
}

#[test]
fn earlier_registration_wins_a_tie_that_the_bound_can_only_just_reach() {
    let list = candidates(&[0, 0]);
    let counts = [14, 10, 0, 0];
    let with = |ties| BoundedContest { missing: 3, excess: 1, ties, ..contest(&list, &counts) }.conclude().outcome;
    assert_eq!(with(TieBreak::Order(&[1, 2])), Outcome::Elected);
    assert_eq!(with(TieBreak::Order(&[2, 1])), Outcome::Undecided);
}

#[test]
fn a_lot_decides_only_a_tie_of_exact_counts() {
    let list = candidates(&[0, 0, 0, 1]);
    let counts = [9, 9, 9, 2, 0, 0];
    let tied = BoundedContest { seats: 3, same_sex_max: 2, ..contest(&list, &counts) };
    let before = tied.conclude();
    assert_eq!((before.outcome, before.contenders), (Outcome::Tied, vec![1, 2, 3]));
    assert_eq!(positions(&before.elected), [4].into(), "her seat does not depend on the lot");
    let lots = [vec![3, 1, 2]];
    let drawn = BoundedContest { ties: TieBreak::Lots(&lots), ..tied };
    assert_eq!((drawn.conclude().outcome, positions(&drawn.conclude().elected)), (Outcome::Elected, [1, 3, 4].into()));
    let inexact = BoundedContest { missing: 1, ..drawn }.conclude();
    assert_eq!((inexact.outcome, positions(&inexact.elected)), (Outcome::Undecided, [4].into()));
}

#[test]
fn exactly_one_third_cancelled_is_not_a_failure() {
    let list = candidates(&[0, 0]);
    let counts = [150, 50, 0, 0];
    let cancellation_limit = Some(CancellationLimit { numerator: 1, denominator: 3, includes_struck: true });
    let with = |annulled| BoundedContest { annulled, cancellation_limit, ..contest(&list, &counts) }.conclude().outcome;
    assert_eq!(with(Interval::exactly(100)), Outcome::Elected);
    assert_eq!(with(Interval::exactly(101)), Outcome::FailedCancelled);
    assert_eq!(with(Interval::up_to(101)), Outcome::MayFail);
}

#[test]
fn the_largest_figures_do_not_overflow() {
    let list = candidates(&[0, 1]);
    let limit = CancellationLimit { numerator: u32::MAX - 1, denominator: u32::MAX, includes_struck: true };
    let rules = BoundedContest {
        missing: u64::MAX,
        excess: u64::MAX,
        annulled: Interval::up_to(u64::MAX),
        struck: &[2],
        majority: Some(Majority { base: MajorityBase::Ballots(u64::MAX), advancing: 2 }),
        against_all_fails: true,
        cancellation_limit: Some(limit),
        ..contest(&list, &[u64::MAX; 4])
    };
    assert_eq!(rules.conclude().outcome, Outcome::Undecided);
}
