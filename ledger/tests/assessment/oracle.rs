//! Compares the standing with a search of every choice of accounts and every way to mark the missing ballots.
//!
//! The search has its own counting rules, and knows only the figures that the test filed.

use super::*;
use crate::counting::{define_rule, dice};
use std::collections::BTreeSet;
use tamga_ledger::definition::AgainstAllRule;

/// The votes of four candidates, of whom the last two are women, then "against all" and the invalid ballots.
type Counts = [u64; 6];
/// The indices of those who are elected, or of the adopted option, and of those who advance. `None` is a tie.
type Decision = Option<(Vec<usize>, Vec<usize>)>;

struct Law {
    rule: &'static str,
    seats: u32,
    /// Counts of one station around which the outcome is close.
    typical: Counts,
    decide: fn(&Counts) -> Decision,
}

const ELECTORATE: u64 = 300;
const LAWS: [Law; 9] = [
    Law { rule: "plurality", seats: 1, typical: [9, 7, 6, 4, 7, 4], decide: unless_against_all },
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
];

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

fn unless_against_all(votes: &Counts) -> Decision {
    if votes[..4].iter().all(|own| *own < votes[4]) { adopt(false) } else { elect(top(votes, 1, 1)) }
}

fn majority(votes: &Counts, base: u64) -> Decision {
    if 2 * votes[0] > base { adopt(true) } else { Some((Vec::new(), top(votes, 2, 2)?)) }
}

/// Returns `counts`, and every way of adding or removing ballots until there are as many as `voters`.
fn complete(counts: Counts, voters: u64) -> BTreeSet<Counts> {
    let mut all = BTreeSet::from([counts]);
    for position in (0..6).filter(|_| sum(&counts) != voters) {
        let mut next = counts;
        next[position] = if sum(&counts) < voters { next[position] + 1 } else { next[position] - 1 };
        all.extend(complete(next, voters));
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

#[test]
fn result_is_settled_exactly_if_no_choice_of_accounts_changes_it() {
    for (number, law) in LAWS.iter().enumerate() {
        let mut plan = ProtocolsPlan::with_stations(&[4], &[(1, 100); 3]);
        plan.extra.presentation = None;
        plan.extra.counting_rules = vec![define_rule(law.rule)];
        plan.settings().publishes_every_station = true;
        plan.constituencies[0].seats = law.seats;
        plan.constituencies[0].candidates[2..].iter_mut().for_each(|candidate| candidate.sex = 1);
        if number == 0 {
            plan.choices().against_all = AgainstAllRule::FailsIfAhead;
        }
        let founded = plan.found();
        let mut seen = BTreeSet::new();
        for seed in 0..60 {
            let mut roll = dice(100 * seed + number as u64);
            let mut world = World { state: founded.state.clone(), leaves: Vec::new(), ..founded };
            let mut totals: BTreeSet<Counts> = BTreeSet::from([[0; 6]]);
            for station in 1..=3 {
                let own = file_accounts(&mut world, station, law, &mut roll);
                let pairs = totals.iter().cartesian_product(&own);
                totals = pairs.map(|(total, own)| std::array::from_fn(|at| total[at] + own[at])).collect();
            }
            let decisions: BTreeSet<Decision> = totals.iter().map(law.decide).collect();
            let holds = decisions.len() == 1 && !decisions.contains(&None);
            let found = contest(&world);
            // These outcomes need only one of several conditions, and their test may be cautious.
            let may_be_cautious = matches!(found.result.outcome, Outcome::Rejected | Outcome::FailedAgainstAll);
            let is_right = if found.standing == Standing::Settled { holds } else { !holds || may_be_cautious };
            assert!(is_right, "law {number}, seed {seed}: {decisions:?}\n{found:#?}");
            seen.insert(found.standing);
        }
        assert!(seen.contains(&Standing::Settled) && seen.contains(&Standing::Disputed), "law {number}: {seen:?}");
    }
}

#[test]
fn early_winner_is_disputed_if_two_rivals_can_only_overtake_together() {
    for (votes, expected) in [(29, Standing::Disputed), (31, Standing::Incomplete)] {
        let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 100); 2]);
        plan.constituencies[0].seats = 2;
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
        let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 100); 2]);
        plan.extra.presentation = None;
        plan.extra.counting_rules = vec![define_rule("majority")];
        plan.settings().publishes_every_station = true;
        let mut world = plan.found();
        accepted(enact(&mut world, &[1], Scope::Constituency(1), ActEffect::Strike { position: 3 }));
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
    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 100)]);
    plan.extra.presentation = None;
    plan.extra.counting_rules = vec![define_rule("majority")];
    let mut world = plan.found();
    accepted(world.publish(1, &[30, 0, 0, 50, 0]));
    assert_eq!((contest(&world).result.advancing.len(), standing(&world)), (1, Standing::Settled));
    kit::doubts::file_copy(&mut world, 1, &[30, 0, 10, 40, 0]);
    assert_eq!(standing(&world), Standing::Disputed);
}
