//! Computes the lawful outcome from paper ballots and decisions. It uses no code of the ledger, only its ids.

pub(crate) mod excuses;
mod lists;
pub(crate) mod releases;

use crate::scenario::{MajorityOf, Order, ROLL, Rule, Scenario, WOMEN};
use crate::story::{AGAINST_ALL, Counts, Decision, INVALID, add};
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use tamga_ledger::ids::RecordId;
use tamga_ledger::record::{Scope, UnitId};

/// One unit's paper for one constituency.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Paper {
    pub(crate) ballots: Counts,
    pub(crate) signatures: u64,
}

/// Stands for a constituency's remote total among its units.
pub(crate) const REMOTE: UnitId = UnitId { station: 0, unit: 1 };

/// An act that the ledger accepted.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Act {
    /// `None` for an act that only vouches for ballots.
    pub(crate) decision: Option<Decision>,
    /// The protocol that the act confirms.
    pub(crate) confirms: Option<RecordId>,
    /// The index of the earlier act that this one cancels or suspends.
    pub(crate) sets_aside: Option<usize>,
    pub(crate) effective_ms: u64,
    /// Whether several organisations have signed or endorsed it.
    pub(crate) is_joint: bool,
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

/// The acts in force, by their index among all acts.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Law(BTreeMap<usize, Act>);

impl Law {
    pub(crate) fn new(acts: &[Act], time_ms: u64) -> Self {
        let in_force = find_in_force(acts, time_ms);
        Self(acts.iter().copied().enumerate().filter(|(index, _)| in_force[*index]).collect())
    }

    /// Returns the law as if only the joint acts had been recorded.
    pub(crate) fn without_lone_acts(acts: &[Act], time_ms: u64) -> Self {
        let disarm = |act: &Act| Act { sets_aside: act.sets_aside.filter(|_| act.is_joint), ..*act };
        let Self(mut in_force) = Self::new(&acts.iter().map(disarm).collect_vec(), time_ms);
        in_force.retain(|_, act| act.is_joint);
        Self(in_force)
    }

    pub(crate) fn has_same_acts(&self, other: &Self) -> bool {
        self.0.keys().eq(other.0.keys())
    }

    /// Returns the laws that may yet prevail: with every act effective, and also without the cancellations and
    /// suspensions by which one organisation overrules several.
    pub(crate) fn list_prospects(acts: &[Act]) -> [Self; 2] {
        let overrules = |act: &Act| !act.is_joint && act.sets_aside.is_some_and(|target| acts[target].is_joint);
        let upheld = acts.iter().map(|act| Act { sets_aside: act.sets_aside.filter(|_| !overrules(act)), ..*act });
        [Self::new(acts, u64::MAX), Self::new(&upheld.collect_vec(), u64::MAX)]
    }

    /// Returns whether several organisations have cancelled an act.
    pub(crate) fn overturns(&self, index: usize) -> bool {
        let cancels = |act: &&Act| act.sets_aside == Some(index) && matches!(act.decision, Some(Decision::Cancel(_)));
        self.0.values().filter(cancels).any(|act| act.is_joint)
    }

    pub(crate) fn has(&self, decision: Decision) -> bool {
        self.0.values().any(|act| act.decision == Some(decision))
    }

    pub(crate) fn is_in_force(&self, index: usize) -> bool {
        self.0.contains_key(&index)
    }

    pub(crate) fn confirms(&self, protocol: RecordId) -> bool {
        self.0.values().any(|act| act.confirms == Some(protocol))
    }

    /// Returns the index of the latest act that orders a recount of the unit.
    pub(crate) fn recount_order(&self, unit: UnitId) -> Option<usize> {
        let orders = [Scope::Unit(unit), Scope::Station(unit.station)].map(|place| Some(Decision::Recount(place)));
        self.0.iter().rfind(|(_, act)| orders.contains(&act.decision)).map(|(index, _)| *index)
    }

    pub(crate) fn annuls(&self, unit: UnitId) -> bool {
        [Scope::Unit(unit), Scope::Station(unit.station)].iter().any(|place| self.has(Decision::Annul(*place)))
    }

    pub(crate) fn strikes(&self, constituency: u32, candidate: u32) -> bool {
        self.has(Decision::Strike { constituency, candidate })
    }

    pub(crate) fn excludes(&self, constituency: u32, candidate: u32) -> bool {
        self.strikes(constituency, candidate) || self.has(Decision::Withdraw { constituency, candidate })
    }

    fn latest_lot(&self, number: u32) -> Option<Order> {
        self.0.values().rev().find_map(|act| match &act.decision? {
            Decision::Lot { constituency, order } if *constituency == number => Some(*order),
            _ => None,
        })
    }
}

/// A constituency's lawful outcome. Candidates are in ascending order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Lawful {
    Annulled,
    /// The election has failed, or the proposal is rejected.
    Failed,
    /// The winners, or the option that is adopted.
    Elected(Vec<u32>),
    SecondRound(Vec<u32>),
    /// Each list's seats.
    Allocated(Vec<u32>),
}

/// Returns the valid votes that a constituency adds to a national threshold.
pub(crate) fn count_valid(law: &Law, constituency: u32, papers: &BTreeMap<UnitId, Paper>) -> Counts {
    if law.has(Decision::Annul(Scope::Constituency(constituency))) {
        return Counts::default();
    }
    let counted = papers.iter().filter(|(unit, _)| !law.annuls(**unit));
    lists::keep_valid(law, constituency, counted.map(|(_, paper)| paper.ballots).fold(Counts::default(), add))
}

/// Returns a constituency's lawful outcome for each way in which ties could still be broken. `elsewhere` has the
/// other constituency's valid votes, which only a national threshold reads.
pub(crate) fn find_outcomes(
    scenario: &Scenario,
    law: &Law,
    constituency: u32,
    papers: &BTreeMap<UnitId, Paper>,
    elsewhere: Counts,
) -> Vec<Lawful> {
    if law.has(Decision::Annul(Scope::Constituency(constituency))) {
        return vec![Lawful::Annulled];
    }
    let mut votes = Counts::default();
    let mut signatures = 0;
    let mut annulled = 0;
    for (unit, paper) in papers {
        if law.annuls(*unit) {
            annulled += paper.ballots.iter().sum::<u64>();
        } else {
            votes = add(votes, paper.ballots);
            signatures += paper.signatures;
        }
    }
    let votes_of = |candidate: u32| votes[candidate as usize - 1];
    let all: u64 = votes.iter().sum();
    let struck: u64 = (1..=5).filter(|candidate| law.strikes(constituency, *candidate)).map(votes_of).sum();
    let is_running = |candidate: &u32| !law.excludes(constituency, *candidate) && votes_of(*candidate) > 0;
    let lead = (1..=5).filter(is_running).map(votes_of).max().unwrap_or(0);
    let too_many_cancelled = scenario.limits_cancelled && 3 * (annulled + struck) > all + annulled;
    if too_many_cancelled || (scenario.against_all_fails && votes[AGAINST_ALL] > lead) {
        return vec![Lawful::Failed];
    }

    let order = scenario.filing_order.or_else(|| law.latest_lot(constituency));
    let mut ranking: Vec<u32> = order.unwrap_or([1, 2, 3, 4, 5]).into_iter().filter(is_running).collect();
    if scenario.rule == Some(Rule::Referendum) {
        let has_turnout = 2 * all >= u64::from(ROLL * scenario.ordinary_stations);
        let is_adopted = has_turnout && is_running(&1) && 2 * votes_of(1) > all - votes[INVALID] - struck;
        return vec![if is_adopted { Lawful::Elected(vec![1]) } else { Lawful::Failed }];
    }
    if let Some(Rule::Lists(rule)) = scenario.rule {
        let valid = lists::keep_valid(law, constituency, votes);
        let draws = ranking.iter().copied().permutations(ranking.len());
        let share = |draw: Vec<u32>| lists::share_seats(scenario, rule, &draw, valid, elsewhere);
        return draws.take(if order.is_some() { 1 } else { usize::MAX }).map(share).map(Lawful::Allocated).collect();
    }

    let base = scenario.majority.filter(|_| !scenario.is_second_round).map(|base| match base {
        MajorityOf::Signatures => signatures,
        MajorityOf::AllBallots => all,
        MajorityOf::ValidBallots => all - votes[INVALID] - struck,
    });
    let decide = |ranking: Vec<u32>| match base {
        Some(base) if 2 * lead <= base => Lawful::SecondRound(ranking.into_iter().take(2).sorted().collect()),
        _ => Lawful::Elected(fill_seats(scenario, &ranking)),
    };
    ranking.sort_by_key(|candidate| Reverse(votes_of(*candidate)));
    if order.is_some() || ranking.is_empty() {
        return vec![decide(ranking)];
    }
    let ties = ranking.chunk_by(|first, second| votes_of(*first) == votes_of(*second));
    let draws = ties.map(|tied| tied.iter().copied().permutations(tied.len())).multi_cartesian_product();
    draws.map(|groups| decide(groups.concat())).collect()
}

/// Gives out the seats in order of rank. If there are several, one sex cannot take them all.
fn fill_seats(scenario: &Scenario, ranking: &[u32]) -> Vec<u32> {
    let seats = scenario.mandates();
    let mut elected: Vec<u32> = Vec::new();
    for candidate in ranking {
        let same_sex = elected.iter().filter(|other| WOMEN.contains(other) == WOMEN.contains(candidate)).count();
        let is_reserved = scenario.rule == Some(Rule::ReservedSeats) && !WOMEN.contains(candidate) && same_sex > 0;
        if elected.len() < seats && (seats == 1 || same_sex + 1 < seats) && !is_reserved {
            elected.push(*candidate);
        }
    }
    elected.sort_unstable();
    elected
}
