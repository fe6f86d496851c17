//! Compares the standing with a search of every choice of accounts and every way to mark the missing ballots.
//!
//! The search has its own counting rules, and knows only the figures that the test filed.

use super::*;
use crate::counting::dice;
use std::collections::BTreeSet;
use tamga_ledger::definition::{AgainstAllRule, Territory};
use tamga_ledger::kinds::Sex;

/// The votes of four candidates, of whom the last two are women, then "against all" and the invalid ballots.
type Counts = [u64; 6];
/// The indices of those who are elected, or of the adopted option, or the seats of each list; and of those who
/// advance. `None` is a tie.
type Decision = Option<(Vec<usize>, Vec<usize>)>;

struct Law {
    rule: &'static str,
    seats: u32,
    /// Counts of one station around which the outcome is close.
    typical: Counts,
    decide: fn(&Counts) -> Decision,
}

const ELECTORATE: u64 = 300;
const LAWS: [Law; 14] = [
    Law { rule: "plurality", seats: 2, typical: [9, 9, 6, 4, 8, 4], decide: |v| unless_against_all(v, 2) },
    Law { rule: "plurality", seats: 1, typical: [9, 7, 6, 4, 7, 4], decide: |v| unless_against_all(v, 1) },
    Law { rule: "plurality", seats: 2, typical: [10, 9, 7, 7, 3, 4], decide: |votes| elect(top(votes, 2, 2)) },
    Law { rule: "reserved-seats women=1", seats: 2, typical: [12, 10, 7, 5, 3, 4], decide: |v| elect(top(v, 2, 1)) },
    Law { rule: "majority", seats: 1, typical: [28, 9, 6, 4, 4, 4], decide: |votes| majority(votes, sum(&votes[..5])) },
    Law { rule: "majority base=all-ballots", seats: 1, typical: [28, 9, 7, 4, 4, 4], decide: |v| majority(v, sum(v)) },
    Law {
        rule: "majority base=electorate",
        seats: 1,
        typical: [49, 9, 6, 4, 4, 4],
        decide: |v| majority(v, ELECTORATE),
    },
    Law {
        rule: "referendum proposal=1 majority=>=2/3",
        seats: 1,
        typical: [44, 4, 4, 4, 4, 4],
        decide: |votes| adopt(3 * votes[0] >= 2 * sum(&votes[..5])),
    },
    Law {
        rule: "referendum proposal=1 turnout=1/2",
        seats: 1,
        typical: [25, 4, 4, 4, 4, 4],
        decide: |votes| adopt(2 * votes[0] > sum(&votes[..5]) && 2 * sum(votes) >= ELECTORATE),
    },
    Law {
        rule: "majority advancing=0",
        seats: 1,
        typical: [19, 4, 4, 4, 4, 4],
        decide: |votes| adopt(2 * votes[0] > sum(&votes[..5])),
    },
    Law {
        rule: "closed-lists method=dhondt threshold=1/6",
        seats: 5,
        typical: [21, 12, 8, 3, 3, 4],
        decide: |votes| by_quotients(&qualify(votes, |at| 6 * votes[at] >= sum(&votes[..5])), 5),
    },
    Law {
        rule: "closed-lists method=dhondt cap=2",
        seats: 5,
        typical: [24, 12, 9, 5, 3, 4],
        decide: |votes| by_quotients(&qualify(votes, |_| true), 2),
    },
    Law {
        rule: "closed-lists method=largest-remainder threshold=1/8",
        seats: 5,
        typical: [21, 12, 6, 3, 3, 4],
        decide: |votes| by_remainders(&qualify(votes, |at| 8 * votes[at] >= sum(&votes[..5])), 5, 5),
    },
    Law {
        rule: "closed-lists method=largest-remainder cap=2",
        seats: 5,
        typical: [28, 12, 8, 3, 3, 4],
        decide: |votes| by_remainders(&qualify(votes, |_| true), 5, 2),
    },
];

/// Returns the votes of the four lists, with 0 for one that misses a threshold.
fn qualify(votes: &Counts, passes: impl Fn(usize) -> bool) -> [u64; 4] {
    std::array::from_fn(|at| if passes(at) { votes[at] } else { 0 })
}

/// Returns each list's number of five seats under D'Hondt. All divisors divide 60.
fn by_quotients(votes: &[u64; 4], cap: u64) -> Decision {
    let claims = (0..4).cartesian_product(1..=cap).map(|(at, divisor)| (60 * votes[at] / divisor, at));
    let claims = claims.sorted().rev().collect_vec();
    let seats = (0..4).map(|at| claims[..5].iter().filter(|claim| claim.1 == at).count());
    elect((claims[4].0 > claims[5].0).then(|| seats.collect()))
}

/// Tries every division of the seats, and takes the one that is closest to the exact shares.
fn by_remainders(votes: &[u64; 4], seats: usize, cap: usize) -> Decision {
    let count = |taken: Vec<usize>| (0..4).map(|at| taken.iter().filter(|one| **one == at).count()).collect_vec();
    let divisions = (0..4).filter(|at| votes[*at] > 0).combinations_with_replacement(seats).map(count);
    let error = |own: &Vec<usize>, at: usize| (own[at] as u64 * sum(votes)).abs_diff(seats as u64 * votes[at]).pow(2);
    let best = divisions.min_set_by_key(|own| (0..4).map(|at| error(own, at)).sum::<u64>());
    let Some(capped) = (0..4).find(|at| best.iter().all(|own| own[*at] > cap)) else {
        return elect(best.into_iter().exactly_one().ok());
    };
    let others = std::array::from_fn(|at| if at == capped { 0 } else { votes[at] });
    let (mut rest, _) = by_remainders(&others, seats - cap, cap)?;
    rest[capped] = cap;
    elect(Some(rest))
}

fn sum(votes: &[u64]) -> u64 {
    votes.iter().sum()
}

/// Returns the set of `seats` candidates with the most votes and at most `men_max` men, unless two sets tie.
fn top(votes: &Counts, seats: usize, men_max: usize) -> Option<Vec<usize>> {
    let allowed = (0..4_usize).combinations(seats).filter(|set| set.iter().filter(|one| **one < 2).count() <= men_max);
    allowed.max_set_by_key(|set| set.iter().map(|one| votes[*one]).sum::<u64>()).into_iter().exactly_one().ok()
}

fn elect(winners: Option<Vec<usize>>) -> Decision {
    Some((winners?, Vec::new()))
}

fn adopt(is_adopted: bool) -> Decision {
    elect(Some(Vec::from_iter(is_adopted.then_some(0))))
}

fn unless_against_all(votes: &Counts, seats: usize) -> Decision {
    if votes[..4].iter().all(|own| *own < votes[4]) { adopt(false) } else { elect(top(votes, seats, seats)) }
}

fn majority(votes: &Counts, base: u64) -> Decision {
    if 2 * votes[0] > base { adopt(true) } else { Some((Vec::new(), top(votes, 2, 2)?)) }
}

/// Returns `counts`, and every way of adding or removing ballots until there are as many as `voters`.
fn complete(counts: Counts, voters: u64) -> BTreeSet<Counts> {
    let mut all = BTreeSet::from([counts]);
    for position in (0..6).filter(|_| sum(&counts) != voters) {
        let mut next = counts;
        next[position] = next[position].saturating_add_signed(if sum(&counts) < voters { 1 } else { -1 });
        if next != counts {
            all.extend(complete(next, voters));
        }
    }
    all
}

/// Files up to four accounts of a station, and returns everything that its ballots may really be.
fn file_accounts(world: &mut World, station: u32, law: &Law, roll: &mut impl FnMut(u64) -> u64) -> BTreeSet<Counts> {
    let counts = law.typical.map(|votes| votes + roll(3));
    let voters = sum(&counts) + [0, 1, 1, 1, 1, 2][roll(6) as usize] - 1;
    let [earlier, scanned, copied] = [(); 3].map(|()| {
        let mut other = counts;
        let moved = 1 + roll(2);
        other[roll(4) as usize] -= moved;
        other[roll(6) as usize] += moved + [0, 1, 1, 1, 1, 2][roll(6) as usize] - 1;
        (roll(3) == 0).then_some(other)
    });
    for (basis, counts) in [(Basis::Hand, earlier), (Basis::Machine, scanned), (Basis::Hand, Some(counts))] {
        if let Some(counts) = counts {
            accepted(world.publish_protocol(station, &world.published_protocol(station, basis, voters, &counts)));
        }
    }
    if let Some(copied) = copied {
        kit::doubts::file_copy(world, station, &copied);
    }
    if roll(6) == 0 {
        accepted(confirm(world, &[1, 2], unit(station)));
        return BTreeSet::from([counts]);
    }
    [earlier, scanned, copied, Some(counts)].into_iter().flatten().flat_map(|one| complete(one, voters)).collect()
}

/// The standings of some contests.
#[derive(Default)]
struct Score(Vec<Standing>);

impl Score {
    /// Checks that a settled result holds in every world, and that a disputed one does not.
    fn add(&mut self, world: &World, decisions: &BTreeSet<Decision>, name: &str) {
        let holds = decisions.len() == 1 && !decisions.contains(&None);
        let found = contest(world);
        assert_ne!(
            found.standing,
            if holds { Standing::Disputed } else { Standing::Settled },
            "{name}: {decisions:?}\n{found:#?}"
        );
        self.0.extend(found.result.is_decided().then_some(found.standing));
    }

    fn has_both_since(&self, start: usize) -> bool {
        [Standing::Settled, Standing::Disputed].iter().all(|standing| self.0[start..].contains(standing))
    }

    fn check_unproven(&self) {
        let unproven = self.0.iter().filter(|standing| **standing == Standing::Incomplete).count();
        println!("{unproven} of {} decided contests are neither proven nor disputed", self.0.len());
        assert!(50 * unproven <= self.0.len(), "{unproven} of {}", self.0.len());
    }
}

fn plan(law: &Law, homes: [u32; 3]) -> ProtocolsPlan {
    let mut plan = plan_with_rule(law.rule, &vec![4; homes[2] as usize], &homes.map(|home| (home, 100)));
    plan.settings().publishes_every_station = true;
    // The search's own counting rules know no acts.
    plan.untidy.withdrawn = None;
    for constituency in &mut plan.constituencies {
        constituency.seats = law.seats;
        constituency.candidates[2..].iter_mut().for_each(|candidate| candidate.sex = Sex::Female.code());
    }
    plan
}

fn add(first: &Counts, second: &Counts) -> Counts {
    std::array::from_fn(|at| first[at] + second[at])
}

#[test]
fn result_is_settled_only_if_no_choice_of_accounts_changes_it_and_disputed_only_if_one_does() {
    let mut score = Score::default();
    for (number, law) in LAWS.iter().enumerate() {
        let mut plan = plan(law, [1; 3]);
        if number < 2 {
            plan.choices().against_all = AgainstAllRule::FailsIfAhead;
        }
        let founded = plan.found();
        let start = score.0.len();
        for seed in 0..60 {
            let mut roll = dice(100 * seed + number as u64);
            let mut world = World { state: founded.state.clone(), leaves: Vec::new(), ..founded };
            let mut totals: BTreeSet<Counts> = BTreeSet::from([[0; 6]]);
            for station in 1..=3 {
                let own = file_accounts(&mut world, station, law, &mut roll);
                totals = totals.iter().cartesian_product(&own).map(|(total, own)| add(total, own)).collect();
            }
            score.add(&world, &totals.iter().map(law.decide).collect(), &format!("law {number}, seed {seed}"));
        }
        assert!(score.has_both_since(start), "law {number}: {:?}", &score.0[start..]);
    }
    score.check_unproven();
}

#[test]
fn national_and_regional_thresholds_are_proven_over_all_constituencies() {
    let mut score = Score::default();
    for (rule, is_regional) in [
        ("closed-lists method=dhondt national-threshold=1/6", false),
        ("closed-lists method=dhondt regional-threshold=1/6", true),
    ] {
        let law = Law { rule, seats: 5, typical: [36, 21, 14, 4, 3, 4], decide: |_| None };
        let mut plan = plan(&law, [1, 2, 2]);
        let region = |number, name, stations| Territory::new(number, 0, kit::title(name), stations);
        plan.extra.territories = vec![region(1, "North", vec![1, 2]), region(2, "South", vec![3])];
        let founded = plan.found();
        let start = score.0.len();
        for seed in 0..50 {
            let mut roll = dice(seed);
            let mut world = World { state: founded.state.clone(), leaves: Vec::new(), ..founded };
            let [own, north, south] = [1, 2, 3].map(|station| file_accounts(&mut world, station, &law, &mut roll));
            let qualifying = itertools::iproduct!(&own, &north, &south).map(|(own, north, south)| {
                let areas = if is_regional { [add(own, north), *south] } else { [add(&add(own, north), south); 2] };
                qualify(own, |at| areas.iter().all(|votes| 6 * votes[at] >= sum(&votes[..5])))
            });
            let decisions = qualifying.unique().map(|votes| by_quotients(&votes, 5)).collect();
            score.add(&world, &decisions, &format!("{rule}, seed {seed}"));
        }
        assert!(score.has_both_since(start), "{rule}: {:?}", &score.0[start..]);
    }
    score.check_unproven();
}

#[test]
fn early_winner_is_disputed_if_two_rivals_can_only_overtake_together() {
    for (votes, expected) in [(29, Standing::Disputed), (31, Standing::Incomplete)] {
        let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 100); 2]);
        plan.constituencies[0].seats = 2;
        plan.untidy.withdrawn = None;
        let mut world = plan.found();
        accepted(world.publish(1, &[votes, 20, 20, 0, 10]));
        accepted(world.publish(2, &[20, 20, 20, 0, 10]));
        kit::doubts::file_copy(&mut world, 1, &[votes, 30, 20, 0, 0]);
        kit::doubts::file_copy(&mut world, 2, &[20, 20, 30, 0, 0]);
        assert_eq!((contest(&world).result.elected.len(), standing(&world)), (1, expected));
    }
}

#[test]
fn majority_is_disputed_if_a_disqualified_candidates_votes_may_have_been_valid() {
    for (moved, expected) in [(10, Standing::Disputed), (9, Standing::Settled)] {
        let mut plan = plan_with_rule("majority", &[3], &[(1, 100); 2]);
        plan.settings().publishes_every_station = true;
        let mut world = plan.found();
        accepted(enact(&mut world, &QUORUM, Scope::Constituency(1), ActEffect::Strike { position: 3 }));
        for station in [1, 2] {
            accepted(world.publish(station, &[30, 20, 20, 0, 0]));
        }
        // The winner has 60 of 100 valid votes. Only both copies together can raise those to 120.
        kit::doubts::file_copy(&mut world, 1, &[30, 20 + moved, 20 - moved, 0, 0]);
        kit::doubts::file_copy(&mut world, 2, &[30, 20, 20 - moved, moved, 0]);
        assert_eq!((contest(&world).result.winners(), standing(&world)), (Some(vec![1]), expected));
    }
}

#[test]
fn second_round_is_disputed_if_a_copy_fills_its_empty_place() {
    let mut plan = plan_with_rule("majority", &[3], &[(1, 100)]);
    plan.untidy.withdrawn = Some((1, 2));
    let mut world = plan.found();
    accepted(world.publish(1, &[30, 0, 0, 50, 0]));
    assert_eq!((contest(&world).result.advancing.len(), standing(&world)), (1, Standing::Settled));
    kit::doubts::file_copy(&mut world, 1, &[30, 0, 10, 40, 0]);
    assert_eq!(standing(&world), Standing::Disputed);
}
