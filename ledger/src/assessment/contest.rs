//! Decides a contest's standing, and describes its dispute.

use super::boards::BoardCount;
use super::search::{Failure, Search, names_anything};
use super::stake::{Stake, Variant};
use super::summary::{find_margin, sum_differences, to_gains};
use super::unit::{Question, examine};
use super::{Agreement, ContestAssessment, Dispute, DisputedUnit, Standing, Step, UnitAssessment, paper};
use crate::rules::versions::Guard;
use crate::state::{Legal, State};
use crate::tally::counting::{Area, RuleCalculation};
use crate::tally::{Cause, CertainResult, Effect, Outcome, Reason, Remedy, Scenarios, Shift, UnitBallots};
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The units' unanswered figures for one constituency, in ascending order of unit.
#[derive(Default)]
struct ContestEvidence<'a> {
    questions: Vec<Question<'a>>,
    board_counts: Vec<BoardCount<'a>>,
    units_differing: u32,
}

/// The units' unanswered figures for each constituency.
pub(super) struct Evidence<'a>(BTreeMap<u32, ContestEvidence<'a>>);

impl<'a> Evidence<'a> {
    /// Examines every unit, and passes its assessment to `keep`.
    pub(super) fn collect(state: &'a State, legal: &Legal, mut keep: impl FnMut(UnitAssessment)) -> Self {
        let mut contests: BTreeMap<u32, ContestEvidence<'a>> = BTreeMap::new();
        for unit in state.definition().units() {
            let found = examine(state, legal, unit);
            if found.assessment.status == Agreement::Differs {
                let is_own = found.questions.is_empty() || !found.assessment.objections.is_empty();
                let piles = found.questions.iter().map(|one| one.constituency);
                for pile in piles.chain(is_own.then_some(found.assessment.constituency)).sorted_unstable().dedup() {
                    contests.entry(pile).or_default().units_differing += 1;
                }
            }
            for question in found.questions {
                contests.entry(question.constituency).or_default().questions.push(question);
            }
            for count in found.board_counts {
                contests.entry(count.constituency).or_default().board_counts.push(count);
            }
            keep(found.assessment);
        }
        Self(contests)
    }
}

/// One constituency's result and the evidence about it.
pub(super) struct Contest<'s, 'a> {
    pub(super) state: &'s State,
    pub(super) evidence: &'s Evidence<'s>,
    pub(super) scenarios: Scenarios<'a>,
    pub(super) result: CertainResult,
}

impl Contest<'_, '_> {
    pub(super) fn assess(mut self) -> ContestAssessment {
        let nothing = ContestEvidence::default();
        let own = self.evidence.0.get(&self.result.constituency).unwrap_or(&nothing);
        let is_weighed = names_anything(&self.result) && self.state.enforces(Guard::Doubts);
        let stakes = if is_weighed { self.list_stakes(&own.questions) } else { Vec::new() };
        let search = Search { state: self.state, scenarios: &self.scenarios, result: &self.result, stakes: &stakes };
        let (dispute, doubts) = search.find_failure().map(|failure| self.describe(&stakes, failure, own)).unzip();
        self.result.doubts = doubts.unwrap_or_default();

        let mut is_complete = match self.result.outcome {
            Outcome::TotalsOnly => self.result.bound.total() == 0,
            _ => self.result.is_decided(),
        };
        if let Some(RuleCalculation::ClosedLists(allocation)) = &mut self.result.calculation
            && allocation.is_final
        {
            let mut thresholds = allocation.lists.iter().flat_map(|list| &list.thresholds);
            let differs_elsewhere = thresholds.any(|threshold| threshold.area != Area::Constituency)
                && self.evidence.0.values().any(|other| other.units_differing > 0);
            is_complete = own.units_differing == 0 && stakes.is_empty() && !differs_elsewhere;
            allocation.is_final = is_complete;
        }
        ContestAssessment {
            standing: match &dispute {
                Some(dispute) if dispute.paper.is_some() => Standing::Refuted,
                Some(_) => Standing::Disputed,
                None if is_complete => Standing::Settled,
                None => Standing::Incomplete,
            },
            margin: find_margin(self.state, &self.scenarios, &self.result),
            differences: sum_differences(&self.scenarios, &own.questions),
            units_differing: own.units_differing,
            dispute,
            result: self.result,
        }
    }

    fn list_stakes(&self, questions: &[Question<'_>]) -> Vec<Stake> {
        let mut stakes = Vec::new();
        let mut by_unit = questions.chunk_by(|first, second| first.unit == second.unit).peekable();
        for (unit, is_outstanding) in self.scenarios.serving_units() {
            let asked = by_unit.next_if(|asked| asked[0].unit == unit).unwrap_or_default();
            if is_outstanding || !asked.is_empty() {
                let part = self.scenarios.contribution(unit);
                stakes.extend(part.and_then(|part| Stake::for_unit(self.state, unit, &part, asked)));
            }
        }
        stakes.extend(Stake::for_remote_total(self.state, self.result.constituency, &self.result.remote_counts));
        stakes
    }

    /// Returns the dispute, and the same units as the causes of [`CertainResult::doubts`].
    fn describe(&self, stakes: &[Stake], failure: Failure<'_>, own: &ContestEvidence<'_>) -> (Dispute, Vec<Cause>) {
        let harmful =
            stakes.iter().zip(failure.harm).filter_map(|(stake, harm)| Some((stake, describe_unit(stake, harm)?)));
        let (stakes, units): (Vec<&Stake>, Vec<DisputedUnit>) =
            harmful.sorted_by_key(|(_, one)| Reverse(one.votes)).unzip();
        let mut gains = Shift { votes: vec![0; self.result.counts.len()], ..Shift::default() };
        units.iter().for_each(|unit| gains.add(&Shift { votes: unit.gains.clone(), ..Shift::default() }));
        let paper = paper::refute(&self.scenarios, &self.result, &own.board_counts);
        let step = units.first().filter(|_| paper.is_none()).map_or(Step::Recount, |largest| largest.step);
        let challenged = failure.challenged.into_iter().collect();
        (Dispute { challenged, units, gains: gains.votes, step, paper }, list_causes(self.state, &stakes))
    }
}

/// Returns `None` if the unit's accounts could only strengthen the result.
fn describe_unit(stake: &Stake, harm: Option<(&Variant, u64)>) -> Option<DisputedUnit> {
    let (reason, votes, gains) = match harm {
        Some((variant, votes)) => {
            (variant.reason, votes, variant.source.map(|source| to_gains(&variant.shift.votes, source)))
        }
        None if stake.bases == Shift::default() => return None,
        None => stake.causes.iter().map(|((reason, _), ballots)| (*reason, *ballots, None)).max_by_key(|one| one.1)?,
    };
    Some(DisputedUnit { unit: stake.unit, votes, reason, gains: gains.unwrap_or_default(), step: stake.step })
}

fn list_causes(state: &State, stakes: &[&Stake]) -> Vec<Cause> {
    let mut causes: BTreeMap<(Reason, Effect, bool), Cause> = BTreeMap::new();
    for stake in stakes {
        for (&(reason, effect), &ballots) in &stake.causes {
            let remedy = match stake.step {
                Step::CorrectRemoteTotal => Remedy::RemoteTotal,
                Step::Court if reason == Reason::AccountsDiffer => Remedy::Act,
                _ => reason.remedy(state),
            };
            let empty = || Cause { reason, effect, remedy, ballots: 0, unit_count: 0, units: Vec::new() };
            let cause = causes.entry((reason, effect, stake.unit.is_none())).or_insert_with(empty);
            cause.ballots = cause.ballots.saturating_add(ballots);
            cause.units.extend(stake.unit.map(|unit| UnitBallots { unit, ballots }));
            cause.unit_count = cause.units.len() as u64;
        }
    }
    causes.values_mut().for_each(|cause| cause.units.sort_by_key(|one| (Reverse(one.ballots), one.unit)));
    causes.into_values().sorted_by_key(|cause| Reverse(cause.ballots)).collect()
}
