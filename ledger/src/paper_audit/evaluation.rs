//! Reads one constituency's audit from a ledger's state, and reports it.

use super::assertion::Contest;
use super::batch::{Batch, Observation};
use super::changes::Changes;
use super::draw::tickets;
use super::examination::{Conclusion, CurrentAssertion, Examination};
use super::population::Population;
use super::report::{AssertionStatus, ConstituencyAudit, Decision, Finding, SampledUnit, UnitCount};
use super::risk::StoppingRule;
use super::standing::CountsInForce;
use super::{MILLION, majority_line, saturate};
use crate::irregularities::Guard;
use crate::kinds::BallotCondition;
use crate::record::UnitId;
use crate::state::{Legal, PaperAudit, ProtocolInForce, RecordedAuditCount, State};
use crate::tally::FrozenContest;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The organisations that signed each count, by the count's leaf. A count appears in the sample of every constituency
/// that it covers, so sharing the names halves the memory that a national audit's status needs.
pub(super) type Boards = BTreeMap<u64, Arc<[String]>>;

/// One constituency's paper audit under one plan.
pub(super) struct Evaluation<'a> {
    state: &'a State,
    audit: &'a PaperAudit,
    contest: &'a FrozenContest,
    examination: Examination<'a>,
}

impl<'a> Evaluation<'a> {
    /// `refiled` comes from [`find_refiled_units`](crate::paper_audit::changes::find_refiled_units).
    pub(super) fn new(
        state: &'a State,
        legal: &Legal,
        audit: &'a PaperAudit,
        contest: &'a FrozenContest,
        refiled: &[UnitId],
    ) -> Self {
        let number = contest.constituency;
        let population = Population::from_frozen(state.definition(), &audit.frozen, contest, audit.method);
        let follows_acts = state.enforces(Guard::CurrentAssertions);
        let under_acts = if follows_acts { contest.under(legal) } else { contest.clone() };
        let lots = follows_acts.then(|| legal.lots.get(&number).map_or(&[][..], Vec::as_slice));
        let current = Contest::from_frozen(state.definition(), &under_acts).map(|now| Contest { lots, ..now });
        let changes = Changes::new(state, legal, audit, number, &population.batches, refiled);
        let assertions = current.iter().flat_map(Contest::assertions);
        let other_leaders = current.iter().flat_map(Contest::assertions_of_other_leaders);
        let examination = Examination {
            standings: population.batches.iter().map(|batch| find_standing(state, audit, batch, number)).collect(),
            is_annulled: population.batches.iter().map(|batch| legal.is_annulled(batch.unit)).collect(),
            assertions: assertions.map(|assertion| changes.apply(assertion)).collect(),
            other_leaders: other_leaders.map(|assertion| changes.apply(assertion)).collect(),
            rule: StoppingRule::new(audit.plan.risk_limit_ppm, audit.method),
            population,
        };
        Self { state, audit, contest, examination }
    }

    /// Returns `None` before the dice roll.
    fn conclude(&self) -> Option<Conclusion> {
        let dice = &self.audit.seed.as_ref()?.dice;
        let total_weight = self.examination.population.total_weight();
        Some(self.examination.conclude(tickets(&self.audit.id, self.contest.constituency, dice, total_weight)))
    }

    /// Returns whether the counts confirm the outcome.
    pub(super) fn confirms(&self) -> bool {
        self.conclude().is_some_and(|conclusion| conclusion.decision == Decision::Confirmed)
    }

    /// Returns the units that were drawn beyond a sample of fixed size.
    pub(super) fn optional_units(&self) -> Vec<UnitId> {
        let draws = self.conclude().into_iter().flat_map(|conclusion| conclusion.optional_draws);
        draws.map(|index| self.examination.population.batches[index].unit).collect()
    }

    /// Iterates over the units that have ballots for the constituency, and no count that the audit can use.
    pub(super) fn uncounted_units(&self) -> impl Iterator<Item = UnitId> {
        let batches = self.examination.population.batches.iter().zip(&self.examination.standings);
        batches.filter(|(_, standing)| !standing.is_counted()).map(|(batch, _)| batch.unit)
    }

    /// See [`find_alarming_units`](super::find_alarming_units).
    pub(super) fn find_alarming_units(&self, size: u64) -> Vec<(UnitId, u64)> {
        let Self { audit, contest, examination, .. } = self;
        let Some(seed) = &audit.seed else { return Vec::new() };
        let draw = || tickets(&audit.id, contest.constituency, &seed.dice, examination.population.total_weight());
        let is_evidence = |count: &RecordedAuditCount| {
            count.leaf < size
                && !(count.mismatches.contains(&contest.constituency) && self.state.lacked_audit_code(count.leaf))
        };
        let is_weighed = |unit| audit.counts_of(unit, contest.constituency).any(is_evidence);
        let describe =
            |index: usize| (examination.population.batches[index].unit, examination.count_overstated_votes(index));
        examination.find_alarming(draw, is_weighed).into_iter().map(describe).collect()
    }

    pub(super) fn report(&self, boards: &Boards) -> ConstituencyAudit {
        let Self { audit, contest, examination, .. } = self;
        let conclusion = self.conclude().unwrap_or(Conclusion {
            decision: Decision::AwaitingSeed,
            risk_ppm: MILLION,
            is_inconclusive: false,
            draws: Vec::new(),
            optional_draws: Vec::new(),
        });
        let describe = |current: &CurrentAssertion| AssertionStatus {
            claim: current.assertion.claim,
            margin: saturate(current.margin),
        };
        let mut assertions: Vec<_> = examination.assertions.iter().map(describe).collect();
        assertions.sort_by_key(|assertion| assertion.margin);
        ConstituencyAudit {
            constituency: contest.constituency,
            decision: conclusion.decision,
            is_inconclusive: conclusion.is_inconclusive,
            plan: audit.id,
            plan_leaf: audit.leaf,
            method: audit.method,
            roll_ms: audit.plan.roll_ms,
            seed: audit.seed.as_ref().map(|seed| seed.dice.clone()),
            seed_leaf: audit.seed.as_ref().map(|seed| seed.leaf),
            outcome: contest.outcome,
            named: contest.elected.iter().chain(&contest.advancing).copied().collect(),
            risk_limit_ppm: examination.rule.limit_ppm,
            risk_ppm: conclusion.risk_ppm,
            assertions,
            units: examination.standings.len() as u32,
            units_counted: examination.standings.iter().filter(|standing| standing.is_counted()).count() as u32,
            initial_draws: examination.rule.initial_draws(examination.population.total_weight()),
            draws: conclusion.draws.len() as u32,
            sample: self.describe_sample(&conclusion.draws, boards),
        }
    }

    fn describe_sample(&self, draws: &[usize], boards: &Boards) -> Vec<SampledUnit> {
        let mut times: BTreeMap<usize, u32> = BTreeMap::new();
        let mut order = Vec::new();
        for index in draws {
            let drawn = times.entry(*index).or_default();
            *drawn += 1;
            if *drawn == 1 {
                order.push(*index);
            }
        }
        let standings = &self.examination.standings;
        let with_count = (0..standings.len()).filter(|index| !matches!(standings[*index], CountsInForce::Uncounted));
        order.extend(with_count.filter(|index| !times.contains_key(index)));
        let describe = |index: usize| self.describe_unit(index, times.get(&index).copied().unwrap_or(0), boards);
        order.into_iter().map(describe).collect()
    }

    fn describe_unit(&self, index: usize, draws: u32, boards: &Boards) -> SampledUnit {
        let batch = &self.examination.population.batches[index];
        let standing = self.examination.standings[index];
        let recorded = self.audit.counts_of(batch.unit, self.contest.constituency);
        let mut counts = recorded.map(|count| self.compare(index, count, boards));
        let mut count = counts.next();
        let mut other_count = counts.next();
        let severity =
            |count: &Option<UnitCount>| count.as_ref().map(|one| (one.taint_ppm, one.finding != Finding::Matches));
        let second_stands = match standing {
            CountsInForce::Second(_) => true,
            CountsInForce::Worse(..) => severity(&other_count) > severity(&count),
            _ => false,
        };
        if second_stands {
            std::mem::swap(&mut count, &mut other_count);
        }
        if let Some((count, error)) = count.as_mut().zip(self.examination.error(index)) {
            count.taint_ppm = self.examination.population.taint_ppm(index, error);
        }
        SampledUnit {
            unit: batch.unit,
            draws,
            ballots: batch.ballots,
            is_hidden: batch.counts.is_none(),
            count,
            other_count: other_count.map(Box::new),
            needs_second_count: standing.awaits_second_count(),
        }
    }

    /// Compares one count with the protocol, as if the batch had no other.
    fn compare(&self, index: usize, count: &RecordedAuditCount, boards: &Boards) -> UnitCount {
        let population = &self.examination.population;
        let batch = &population.batches[index];
        let observation = observe(self.state, count, batch, self.contest.constituency);
        let difference = |found: u64, reported: u64| saturate(i128::from(found) - i128::from(reported));
        let mut differences = Vec::new();
        let mut line_difference = 0;
        if let Observation::Counted { counts, line } | Observation::Impossible { counts, line } = observation {
            if let Some(reported) = batch.counts.filter(|reported| *reported != counts) {
                differences.extend(counts.iter().zip(reported).map(|(found, reported)| difference(*found, *reported)));
            }
            if majority_line(self.state.definition()).is_some() {
                line_difference = difference(line, batch.line);
            }
        }
        let finding = match (count.condition, observation) {
            (BallotCondition::BallotsMissing, _) => Finding::BallotsMissing,
            (BallotCondition::SealsBroken, _) => Finding::SealsBroken,
            (_, Observation::Unverifiable) if self.state.lacked_audit_code(count.leaf) => Finding::NotCompared,
            (_, Observation::Unverifiable) => Finding::HiddenMismatch,
            _ if differences.is_empty() && line_difference == 0 => Finding::Matches,
            _ => Finding::Differs,
        };
        let taint_ppm = population.taint_ppm(index, population.error(index, &CountsInForce::First(observation)));
        let board = boards.get(&count.leaf).cloned().unwrap_or_default();
        UnitCount { leaf: count.leaf, board, finding, differences, line_difference, taint_ppm }
    }
}

fn observe<'a>(state: &State, count: &'a RecordedAuditCount, batch: &Batch<'_>, constituency: u32) -> Observation<'a> {
    let observation = Observation::new(count, batch, constituency);
    if state.enforces(Guard::ImpossibleCounts) { observation.within(batch) } else { observation }
}

fn find_standing<'a>(state: &State, audit: &'a PaperAudit, batch: &Batch<'_>, constituency: u32) -> CountsInForce<'a> {
    let mut counts = audit.counts_of(batch.unit, constituency);
    let Some(first) = counts.next() else { return CountsInForce::Uncounted };
    let observation = observe(state, first, batch, constituency);
    if audit.method.is_none() {
        return CountsInForce::First(observation);
    }
    let Some(second) = counts.next() else { return CountsInForce::new(observation, None, [false; 2]) };
    let recount = state.ordered_recount_after(batch.unit, first.leaf);
    let is_upheld = |count: &RecordedAuditCount| {
        recount.is_some_and(|recount| has_same_figures(state, audit, recount, batch, constituency, count))
    };
    CountsInForce::new(observation, Some(observe(state, second, batch, constituency)), [first, second].map(is_upheld))
}

/// Returns whether `recount` states what the board found. For a hidden cell, the board must have reported a match, and
/// the recount must repeat the frozen commitment.
fn has_same_figures(
    state: &State,
    audit: &PaperAudit,
    recount: &ProtocolInForce,
    batch: &Batch<'_>,
    constituency: u32,
    count: &RecordedAuditCount,
) -> bool {
    let Observation::Counted { counts, line } = Observation::new(count, batch, constituency) else { return false };
    let has_line = |code: &str| recount.lines.iter().any(|stated| stated.code == code && stated.value == line);
    let has_votes = if batch.counts.is_some() {
        recount.counts == counts
    } else {
        let mut cells = audit.frozen.units.get(&batch.unit).into_iter().flat_map(|frozen| &frozen.cells);
        let frozen = cells.find(|cell| cell.constituency == constituency).map(|cell| cell.commitment.0);
        frozen.is_some() && frozen == recount.cells.get(&constituency).map(|(_, commitment)| commitment.to_bytes())
    };
    has_votes && majority_line(state.definition()).is_none_or(has_line)
}
