//! Computes the lawful outcome from paper ballots and decisions. It uses no code of the ledger, only its ids.

use crate::scenario::{MajorityOf, Scenario};
use crate::story::{Counts, Decision};
use std::collections::BTreeMap;
use tamga_ledger::record::{Scope, UnitId};

/// Every order of the three candidates.
pub(crate) const ORDERS: [[u32; 3]; 6] = [[1, 2, 3], [1, 3, 2], [2, 1, 3], [2, 3, 1], [3, 1, 2], [3, 2, 1]];
/// The only woman on each ballot. A constituency's two seats cannot both go to men.
const WOMAN: u32 = 2;

/// One unit's paper for one constituency.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Paper {
    pub(crate) ballots: Counts,
    pub(crate) signatures: u64,
}

/// An act that the ledger accepted.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Act {
    /// `None` for an act that only vouches for ballots.
    pub(crate) decision: Option<Decision>,
    /// The index of the earlier act that this one cancels or suspends.
    pub(crate) sets_aside: Option<usize>,
    pub(crate) effective_ms: u64,
}

/// Returns for each act whether it is in force at `time_ms`.
pub(crate) fn find_in_force(acts: &[Act], time_ms: u64) -> Vec<bool> {
    let mut in_force: Vec<bool> = acts.iter().map(|act| act.effective_ms <= time_ms).collect();
    for (index, act) in acts.iter().enumerate().rev() {
        if let Some(earlier) = act.sets_aside.filter(|_| in_force[index]) {
            in_force[earlier] = false;
        }
    }
    in_force
}

/// The decisions in force, oldest first.
#[derive(Debug, Clone)]
pub(crate) struct Law(Vec<Decision>);

impl Law {
    pub(crate) fn new(acts: &[Act], time_ms: u64) -> Self {
        let in_force = acts.iter().zip(find_in_force(acts, time_ms)).filter(|(_, is_in_force)| *is_in_force);
        Self(in_force.filter_map(|(act, _)| act.decision).collect())
    }

    pub(crate) fn annuls(&self, unit: UnitId) -> bool {
        [Scope::Unit(unit), Scope::Station(unit.station)].iter().any(|place| self.0.contains(&Decision::Annul(*place)))
    }

    pub(crate) fn strikes(&self, constituency: u32, candidate: u32) -> bool {
        self.0.contains(&Decision::Strike { constituency, candidate })
    }

    pub(crate) fn excludes(&self, constituency: u32, candidate: u32) -> bool {
        self.strikes(constituency, candidate) || self.0.contains(&Decision::Withdraw { constituency, candidate })
    }

    fn latest_lot(&self, number: u32) -> Option<[u32; 3]> {
        self.0.iter().rev().find_map(|decision| match decision {
            Decision::Lot { constituency, order } if *constituency == number => Some(*order),
            _ => None,
        })
    }
}

/// A constituency's lawful outcome. Candidates are in ascending order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Lawful {
    Annulled,
    Failed,
    Elected(Vec<u32>),
    SecondRound(Vec<u32>),
}

/// Returns a constituency's lawful outcome for each way in which ties could still be broken.
pub(crate) fn find_outcomes(
    scenario: &Scenario,
    law: &Law,
    constituency: u32,
    papers: &BTreeMap<UnitId, Paper>,
) -> Vec<Lawful> {
    if law.0.contains(&Decision::Annul(Scope::Constituency(constituency))) {
        return vec![Lawful::Annulled];
    }
    let mut votes = [0; 5];
    let mut signatures = 0;
    let mut annulled = 0;
    for (unit, paper) in papers {
        if law.annuls(*unit) {
            annulled += paper.ballots.iter().sum::<u64>();
        } else {
            (0..5).for_each(|position| votes[position] += paper.ballots[position]);
            signatures += paper.signatures;
        }
    }
    let votes_of = |candidate: u32| votes[candidate as usize - 1];
    let all: u64 = votes.iter().sum();
    let struck: u64 = (1..=3).filter(|candidate| law.strikes(constituency, *candidate)).map(votes_of).sum();
    let is_running = |candidate: &u32| !law.excludes(constituency, *candidate) && votes_of(*candidate) > 0;
    let lead = (1..=3).filter(is_running).map(votes_of).max().unwrap_or(0);
    let too_many_cancelled = scenario.limits_cancelled && 3 * (annulled + struck) > all + annulled;
    if too_many_cancelled || (scenario.against_all_fails && votes[3] > lead) {
        return vec![Lawful::Failed];
    }

    let base = scenario.majority.map(|base| match base {
        MajorityOf::Signatures => signatures,
        MajorityOf::AllBallots => all,
        MajorityOf::ValidBallots => all - votes[4] - struck,
    });
    let decide = |order: [u32; 3]| {
        let mut ranking: Vec<u32> = order.into_iter().filter(is_running).collect();
        ranking.sort_by_key(|candidate| std::cmp::Reverse(votes_of(*candidate)));
        let has_majority = base.is_some_and(|base| 2 * lead > base);
        let mut named: Vec<u32> = match base {
            Some(_) => ranking.into_iter().take(if has_majority { 1 } else { 2 }).collect(),
            None => {
                let best_man = ranking.iter().copied().find(|candidate| *candidate != WOMAN);
                ranking.into_iter().filter(|candidate| *candidate == WOMAN || Some(*candidate) == best_man).collect()
            }
        };
        named.sort_unstable();
        if base.is_none() || has_majority { Lawful::Elected(named) } else { Lawful::SecondRound(named) }
    };
    match scenario.filing_order.or_else(|| law.latest_lot(constituency)) {
        Some(order) => vec![decide(order)],
        None => ORDERS.map(decide).to_vec(),
    }
}
