//! A contest's margin, and the sums of the differences that readers set against it.

use super::claim::Figure;
use super::dispute::named_positions;
use super::evidence::{Evidence, EvidenceByGroup};
use super::unit::Question;
use super::{Lead, Source, SummedDifference, change, changes};
use crate::state::State;
use crate::tally::counting::RuleCalculation;
use crate::tally::{CertainResult, Scenarios, Shift, ballots_counted_differently};
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Turns the change from the counts in force to an account's into the gains of the official side.
pub(super) fn to_gains(votes: &[i64], source: Source) -> Vec<i64> {
    votes.iter().map(|votes| if source == Source::Official { *votes } else { -votes }).collect()
}

/// Adds up the differences at the counted units, largest first.
pub(super) fn sum_differences(
    scenarios: &Scenarios<'_>,
    evidence: Evidence<'_>,
    own: &EvidenceByGroup<'_>,
) -> Vec<SummedDifference> {
    let mut sums: BTreeMap<Source, SummedDifference> = BTreeMap::new();
    for (group, found) in own {
        let kept = &evidence.kept[*group].sums.differences;
        for part in kept.get(scenarios.constituency.number, || sum_group(scenarios, &found.questions)).iter() {
            let sum = sums.entry(part.source).or_insert_with(|| start_sum(scenarios, part.source));
            sum.units += part.units;
            sum.ballots += part.ballots;
            crate::tally::add(&mut sum.in_force, &part.in_force);
            crate::tally::add(&mut sum.stated, &part.stated);
        }
    }
    for sum in sums.values_mut() {
        sum.gains = to_gains(&changes(&sum.in_force, &sum.stated), sum.source);
    }
    sums.into_values().sorted_by_key(|sum| Reverse(sum.ballots)).collect()
}

fn start_sum(scenarios: &Scenarios<'_>, source: Source) -> SummedDifference {
    let zeros = || vec![0; scenarios.constituency.positions()];
    SummedDifference { source, units: 0, ballots: 0, in_force: zeros(), stated: zeros(), gains: Vec::new() }
}

/// Adds up one group's differences, without their gains.
fn sum_group(scenarios: &Scenarios<'_>, questions: &[Question]) -> Vec<SummedDifference> {
    let mut largest = BTreeMap::new();
    for question in questions {
        let Figure::Counts(stated) = question.figure() else { continue };
        let part = question.unit.and_then(|unit| scenarios.contribution(unit));
        let Some(part) = part.filter(|part| part.cancelled.is_none() && !part.shown.is_empty()) else { continue };
        let source = match question.source {
            Source::Recount | Source::Transcription => Source::Protocol,
            source => source,
        };
        let found = (ballots_counted_differently(part.shown, stated), part.shown, stated);
        let most = largest.entry((source, question.unit)).or_insert(found);
        *most = found.max(*most);
    }
    let mut sums = Vec::new();
    for (source, units) in &largest.into_iter().chunk_by(|((source, _), _)| *source) {
        let mut sum = start_sum(scenarios, source);
        for (_, (ballots, in_force, stated)) in units {
            sum.units += 1;
            sum.ballots += ballots;
            crate::tally::add(&mut sum.in_force, in_force);
            crate::tally::add(&mut sum.stated, stated);
        }
        sums.push(sum);
    }
    sums
}

fn needs_majority(state: &State, result: &CertainResult) -> bool {
    match &result.calculation {
        None => state.definition().needs_majority(),
        Some(calculation) => matches!(calculation, RuleCalculation::Majority { .. }),
    }
}

pub(super) fn find_margin(state: &State, scenarios: &Scenarios<'_>, result: &CertainResult) -> Option<Lead> {
    let votes = |position: u32| result.counts.get(position as usize - 1).copied().unwrap_or(0);
    let ranked =
        scenarios.runner_positions().into_iter().sorted_by_key(|position| Reverse(votes(*position))).collect_vec();
    let top = ranked.iter().copied().next_tuple::<(u32, u32)>().filter(|(first, _)| votes(*first) > 0)?;
    let exact = Shift { missing: i64::MIN, excess: i64::MIN, ..Shift::default() };
    let so_far = scenarios.result_after(&exact);
    let named = named_positions(&so_far);
    // Under a quota, the next candidate by votes may be unable to take the last winner's seat.
    let can_unseat = |&(leader, rival): &(u32, u32)| {
        let gain = |position| if position == rival { change(votes(rival), votes(leader) + 1) } else { 0 };
        let overtaken = scenarios.result_after(&Shift { votes: (1..=rival).map(gain).collect(), ..exact.clone() });
        overtaken.second_round != so_far.second_round || !named_positions(&overtaken).contains(&leader)
    };
    let losers = ranked.iter().copied().filter(|position| !named.contains(position));
    let pairs =
        named.iter().copied().cartesian_product(losers).filter(|(leader, rival)| votes(*leader) >= votes(*rival));
    let tied = so_far.contenders.iter().copied().next_tuple().filter(|(one, other)| votes(*one) == votes(*other));
    let closest = || pairs.sorted_by_key(|(leader, rival)| votes(*leader) - votes(*rival)).find(can_unseat);
    let (leader, rival) = tied.or_else(closest).unwrap_or(top);
    let above_majority = needs_majority(state, result).then(|| change(result.base.value / 2 + 1, votes(top.0)));
    Some(Lead { leader, rival, votes: votes(leader) - votes(rival), above_majority })
}
