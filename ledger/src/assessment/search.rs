//! Finds the choices of accounts under which a result fails.
//!
//! There are too many choices to try, but an outcome is a set of inequalities that are linear in the counts. For one
//! inequality, each unit's worst account can be chosen by itself. So one scenario for each inequality is enough, and
//! the counting rule decides each scenario. Nothing here knows who wins under which rule.

use super::stake::{Stake, Variant, count_moved_ballots};
use crate::state::State;
use crate::tally::counting::{RuleCalculation, Threshold};
use crate::tally::{BaseKind, CertainResult, ElectedCandidate, Outcome, Scenarios, Shift};
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// Returns whether a result says anything that other figures could make untrue.
pub(super) fn names_anything(result: &CertainResult) -> bool {
    let is_fixed = matches!(result.outcome, Outcome::Annulled | Outcome::NoVote | Outcome::TotalsOnly);
    !is_fixed && (result.is_decided() || result.second_round || !result.elected.is_empty())
}

/// Returns whether `other` names everything that `result` does.
pub(super) fn supports(other: &CertainResult, result: &CertainResult) -> bool {
    // A place in the second round stays empty if nobody else has a vote, and other figures may fill it.
    let has_outcome = other.outcome == result.outcome
        && other.winners() == result.winners()
        && other.advancing.len() == result.advancing.len();
    (has_outcome || !result.is_decided())
        && (other.second_round || !result.second_round)
        && find_unseated(other, result).is_empty()
}

/// Returns the positions of those who are elected or advance, in order of votes.
pub(super) fn named_positions(result: &CertainResult) -> Vec<u32> {
    result.elected.iter().chain(&result.advancing).map(|one| one.position).collect()
}

/// Returns the candidates whose place in `result` is not certain in `other`, or the lists whose seats differ.
fn find_unseated(other: &CertainResult, result: &CertainResult) -> Vec<u32> {
    if let Some((ours, theirs)) = result.allocation().zip(other.allocation()) {
        let lists = ours.lists.iter().zip(&theirs.lists);
        return lists.filter(|(ours, theirs)| ours.seats != theirs.seats).map(|(list, _)| list.position).collect();
    }
    let lacks = |all: &[ElectedCandidate], one: &ElectedCandidate| all.iter().all(|own| own.position != one.position);
    let elected = result.elected.iter().filter(|one| lacks(&other.elected, one));
    elected.chain(result.advancing.iter().filter(|one| lacks(&other.advancing, one))).map(|one| one.position).collect()
}

/// The weight of each ballot position in a sum that an outcome needs to be large.
struct Direction(Vec<i128>);

impl Direction {
    fn reversed(&self) -> Self {
        Self(self.0.iter().map(|weight| -weight).collect())
    }

    /// Returns the most that one added ballot can cost the sum, and the most that one removed ballot can.
    fn costs(&self) -> (i128, i128) {
        (-self.0.iter().copied().fold(0, i128::min), self.0.iter().copied().fold(0, i128::max))
    }

    /// Returns the least value of the sum within a result's bound.
    fn least(&self, result: &CertainResult) -> i128 {
        let (added, removed) = self.costs();
        let sum: i128 = result.counts.iter().zip(&self.0).map(|(votes, weight)| i128::from(*votes) * weight).sum();
        sum - added * i128::from(result.bound.missing) - removed * i128::from(result.bound.excess)
    }

    /// Returns the variant that lowers the sum most, and by how many votes.
    fn find_worst<'s>(&self, stake: &'s Stake) -> Option<(&'s Variant, u64)> {
        let (added, removed) = self.costs();
        let loss = |shift: &Shift| {
            let gain: i128 = shift.votes.iter().zip(&self.0).map(|(votes, weight)| i128::from(*votes) * weight).sum();
            added * i128::from(shift.missing) + removed * i128::from(shift.excess) - gain
        };
        let (variant, loss) = stake
            .variants
            .iter()
            .rev()
            .map(|one| (one, loss(&one.shift)))
            .max_by_key(|&(one, loss)| (loss, &one.shift.votes, one.shift.missing, one.shift.excess))?;
        let votes = || loss.unsigned_abs().div_ceil(added.max(removed).unsigned_abs());
        (loss > 0).then(|| (variant, u64::try_from(votes()).unwrap_or(u64::MAX)))
    }
}

/// How a result can fail.
pub(super) struct Failure<'s> {
    pub(super) challenged: BTreeSet<u32>,
    /// For each stake, its most harmful variant in any scenario that fails, and the votes that it costs.
    pub(super) harm: Vec<Option<(&'s Variant, u64)>>,
}

/// A search of one constituency's scenarios.
pub(super) struct Search<'s, 'a> {
    pub(super) state: &'s State,
    pub(super) scenarios: &'s Scenarios<'a>,
    pub(super) result: &'s CertainResult,
    pub(super) stakes: &'s [Stake],
}

impl<'s> Search<'s, '_> {
    /// Returns `None` if the result holds in every scenario. For the seats of lists, that only means that none of the
    /// scenarios which were tried changes them.
    pub(super) fn find_failure(&self) -> Option<Failure<'s>> {
        let mut envelope = Shift::default();
        self.stakes.iter().for_each(|stake| envelope.add(&stake.envelope()));
        let widest = self.scenarios.result_after(&envelope);
        if supports(&widest, self.result) {
            return None;
        }
        let Some(directions) = self.list_directions() else {
            let challenged = find_unseated(&widest, self.result).into_iter().collect();
            return Some(Failure { challenged, harm: self.stakes.iter().map(find_largest).collect() });
        };
        let tried = directions.iter().map(|one| (one, self.scenarios.result_after(&self.build_worst_case(one))));
        let failing = tried.filter(|(_, other)| !supports(other, self.result));
        // One inequality's worst case can break another by accident. Blaming its units would raise needless alarms.
        let (exhausted, others): (Vec<_>, Vec<_>) = failing.partition(|(direction, other)| {
            self.result.outcome != Outcome::Allocated && direction.least(self.result) > 0 && direction.least(other) <= 0
        });
        let mut failure = None;
        for (direction, other) in if exhausted.is_empty() { others } else { exhausted } {
            self.note_failure(&mut failure, direction, find_unseated(&other, self.result));
        }
        if failure.is_none() && !self.result.is_decided() {
            named_positions(self.result).into_iter().for_each(|named| self.try_all_rivals(named, &mut failure));
        }
        failure
    }

    fn note_failure(&self, failure: &mut Option<Failure<'s>>, direction: &Direction, unseated: Vec<u32>) {
        let empty = || Failure { challenged: BTreeSet::new(), harm: vec![None; self.stakes.len()] };
        let failure = failure.get_or_insert_with(empty);
        failure.challenged.extend(unseated);
        for (harm, stake) in failure.harm.iter_mut().zip(self.stakes) {
            *harm = direction.find_worst(stake).into_iter().chain(*harm).max_by_key(|(_, votes)| *votes);
        }
    }

    fn build_worst_case(&self, direction: &Direction) -> Shift {
        let mut shift = Shift { votes: vec![0; direction.0.len()], ..Shift::default() };
        for stake in self.stakes {
            shift.add(&stake.bases);
            if let Some((variant, _)) = direction.find_worst(stake) {
                shift.add(&variant.shift);
            }
        }
        if self.result.outcome == Outcome::Allocated {
            // The rule for lists decides nothing while a ballot is uncertain, so those are marked in the worst way.
            let (worst, best) = direction.0.iter().position_minmax().into_option().unwrap_or_default();
            shift.votes[worst] = shift.votes[worst].saturating_add(std::mem::take(&mut shift.missing));
            shift.votes[best] = shift.votes[best].saturating_sub(std::mem::take(&mut shift.excess));
        }
        shift
    }

    /// While other seats are open, a candidate may only lose to several rivals together. This lets every rival gain
    /// as much on that candidate as any choice of accounts allows.
    fn try_all_rivals(&self, named: u32, failure: &mut Option<Failure<'s>>) {
        let positions = 1..=self.scenarios.constituency.candidates.len() as u32;
        let directions: Vec<Direction> = positions.map(|rival| self.lead(named, rival)).collect();
        let sum_losses = |direction: &Direction| {
            let losses = self.stakes.iter().filter_map(|stake| direction.find_worst(stake));
            losses.map(|(_, votes)| votes).fold(0, i64::saturating_add_unsigned)
        };
        let votes = directions.iter().map(sum_losses).collect();
        if !named_positions(&self.scenarios.result_after(&Shift { votes, ..Shift::default() })).contains(&named) {
            directions.iter().for_each(|direction| self.note_failure(failure, direction, vec![named]));
        }
    }

    /// Returns the inequalities that the result may depend on. Returns `None` for an outcome that only needs one of
    /// several conditions to hold, which no single scenario can test.
    fn list_directions(&self) -> Option<Vec<Direction>> {
        let result = self.result;
        let choices = self.state.definition().choices();
        let runners = self.scenarios.runner_positions();
        let against_all = self.scenarios.constituency.candidates.len() as u32 + 1;
        let named = match result.outcome {
            Outcome::Elected | Outcome::SecondRound | Outcome::Undecided | Outcome::Tied => named_positions(result),
            Outcome::Adopted | Outcome::Allocated => result.winners()?,
            Outcome::FailedNoMajority => Vec::new(),
            _ => return None,
        };
        // Position 0 stands for nobody, which gives the directions of one candidate's own votes.
        let rivals = runners.iter().copied().chain([against_all, 0]);
        let is_rival = |rival: &u32| !named.contains(rival) || result.outcome == Outcome::Allocated;
        let pairs = named.iter().copied().chain([0]).cartesian_product(rivals.filter(is_rival));
        let mut directions: Vec<_> =
            pairs.filter(|(one, rival)| one != rival).map(|(one, rival)| self.lead(one, rival)).collect();
        let mut shares = Vec::new();
        if let Some(RuleCalculation::Referendum(referendum)) = &result.calculation {
            let Threshold { share, base, .. } = referendum.majority.threshold;
            shares.push(self.share(&[referendum.option], share.numerator, share.denominator, base));
            shares.extend([BaseKind::ValidBallots, BaseKind::AllBallots].map(|base| self.share(&[], 1, 1, base)));
        } else if needs_majority(self.state, result) {
            let tested = if result.outcome == Outcome::Elected { &named } else { &runners };
            shares.extend(tested.iter().map(|runner| self.share(&[*runner], 1, 2, result.base.kind)));
        }
        if let Some(limit) = choices.cancelled_limit() {
            for cancelled in [self.scenarios.struck_positions(), &[]] {
                shares.push(self.share(cancelled, limit.numerator, limit.denominator, BaseKind::AllBallots));
            }
        }
        directions.extend(shares.into_iter().flat_map(|share| [share.reversed(), share]));
        Some(directions)
    }

    /// Returns the direction of one position's lead over another.
    fn lead(&self, leader: u32, rival: u32) -> Direction {
        let positions = 1..=self.result.counts.len() as u32;
        Direction(positions.map(|position| i128::from(position == leader) - i128::from(position == rival)).collect())
    }

    /// Returns the direction in which the votes for `positions` exceed a share of a base.
    fn share(&self, positions: &[u32], numerator: u32, denominator: u32, base: BaseKind) -> Direction {
        let invalid = self.result.counts.len() as u32;
        let weigh = |position: u32| {
            let is_in_base = match base {
                BaseKind::AllBallots => true,
                BaseKind::ValidBallots => position != invalid && !self.scenarios.struck_positions().contains(&position),
                BaseKind::ProtocolLine | BaseKind::Roll => false,
            };
            i128::from(denominator) * i128::from(positions.contains(&position))
                - i128::from(numerator) * i128::from(is_in_base)
        };
        Direction((1..=invalid).map(weigh).collect())
    }
}

pub(super) fn needs_majority(state: &State, result: &CertainResult) -> bool {
    match &result.calculation {
        None => state.definition().needs_majority(),
        Some(calculation) => matches!(calculation, RuleCalculation::Majority { .. }),
    }
}

/// Returns the variant that moves the most ballots, and the most that they can change a lead.
fn find_largest(stake: &Stake) -> Option<(&Variant, u64)> {
    let measure = |shift: &Shift| {
        let (added, removed) = count_moved_ballots(shift);
        added.max(0).unsigned_abs() + removed.max(0).unsigned_abs()
    };
    stake.variants.iter().map(|variant| (variant, measure(&variant.shift))).max_by_key(|(_, votes)| *votes)
}
