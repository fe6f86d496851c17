//! Derives the sample, the discrepancies and the risk from the audit records in a ledger's state.

use crate::assertion::{Assertion, Contest, Inequality};
use crate::batch::{Batch, Observation};
use crate::draw::tickets;
use crate::population::Population;
use crate::report::{AssertionStatus, AuditStatus, ConstituencyAudit, Decision, Finding, SampledUnit, UnitCount};
use crate::risk::{Sample, clean_draws};
use crate::{MILLION, ONE};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tamga_ledger::definition::{Base, Definition};
use tamga_ledger::irregularities::Guard;
use tamga_ledger::kinds::BallotCondition;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::{FrozenContest, Legal, PaperAudit, RecordedAuditCount, State};
use tamga_ledger::tally::{CertainResult, Outcome, certain_results_under};

/// The organisations that signed each count, by the count's leaf. A count appears in the sample of every constituency
/// that the unit has ballots for, so sharing the names halves the memory that a national audit's status needs.
type Boards = BTreeMap<u64, Arc<[String]>>;

/// Computes the state of the paper audit, or returns `None` if none has been planned. Constituencies whose vote was
/// annulled after the plan are left out.
///
/// The time taken is proportional to the number of units times the number of assertions.
#[must_use]
pub fn status(state: &State) -> Option<AuditStatus> {
    if state.paper_audits().is_empty() {
        return None;
    }
    status_from_certain(state, &certain_results_under(state, &state.legal()))
}

/// Like [`status`], for a caller that has already computed the certain results of `state` under the acts in force.
#[must_use]
pub fn status_from_certain(state: &State, certain: &[CertainResult]) -> Option<AuditStatus> {
    let legal = state.legal();
    let counts = state.paper_audits().iter().flat_map(|audit| audit.counts.values());
    let boards: Boards = counts.map(|count| (count.leaf, count.board.as_slice().into())).collect();
    let audit_constituency = |result: &CertainResult| {
        let current = state.paper_audit_under(result, &legal);
        let latest = || state.paper_audits().iter().rfind(|audit| audit.frozen.contest(result.constituency).is_some());
        let audit = current.or_else(latest).filter(|_| result.outcome != Outcome::Annulled)?;
        let contest = audit.frozen.contest(result.constituency)?;
        let mut report = Evaluation::new(state, &legal, audit, contest).finish(&boards);
        if current.is_none() {
            report.decision = Decision::Restart;
            report.risk_ppm = MILLION;
        }
        Some(report)
    };
    let constituencies: Vec<_> = certain.iter().filter_map(audit_constituency).collect();
    let decision = constituencies.iter().map(|audit| audit.decision).max()?;
    Some(AuditStatus { decision, constituencies })
}

/// Returns the units that audit boards must count next for one constituency, in ascending order. These are the
/// uncounted units in the sample, or all uncounted units if a full count is required.
#[must_use]
pub fn remaining_units(state: &State, report: &ConstituencyAudit) -> Vec<UnitId> {
    let Some(audit) = state.paper_audit(&report.plan).filter(|_| report.decision.needs_counts()) else {
        return Vec::new();
    };
    let mut units: Vec<UnitId> = match audit.frozen.contest(report.constituency) {
        Some(contest) if report.decision == Decision::CountEverything => {
            let population = Population::from_frozen(state.definition(), &audit.frozen, contest);
            population.batches.iter().map(|batch| batch.unit).collect()
        }
        _ => report.sample.iter().map(|sampled| sampled.unit).collect(),
    };
    units.retain(|unit| !audit.counts.contains_key(unit));
    units.sort_unstable();
    units
}

/// Returns the code of the form line against which a majority is measured, if there is one. Audit boards check this
/// line as well as the ballots, because a false figure on it can change the outcome.
#[must_use]
pub fn majority_line(definition: &Definition) -> Option<&str> {
    match &definition.choices().majority_base {
        Base::Line(code) if definition.needs_majority() => Some(code),
        _ => None,
    }
}

/// The data needed to evaluate one constituency's paper audit under one audit plan.
struct Evaluation<'a> {
    audit: &'a PaperAudit,
    contest: &'a FrozenContest,
    legal: &'a Legal,
    has_line: bool,
    population: Population<'a>,
    /// The assertions that imply the outcome under the acts now in force. They differ from the population's if a
    /// candidate has been struck, withdrawn or reinstated since the plan.
    assertions: Vec<Assertion>,
    /// For each batch that can be sampled, the audit board's count, or `None` if the batch has not been counted.
    observations: Vec<Option<Observation<'a>>>,
    /// The total capacity, in ballots, of the units whose annulment was lifted after the paper audit was planned.
    restored_ballots: i128,
    /// The most ballots that were not counted when the audit was planned, and that have been annulled since.
    uncounted_annulled: i128,
}

impl<'a> Evaluation<'a> {
    fn new(state: &State, legal: &'a Legal, audit: &'a PaperAudit, contest: &'a FrozenContest) -> Self {
        let number = contest.constituency;
        let population = Population::from_frozen(state.definition(), &audit.frozen, contest);
        let limits_counts = state.enforces(Guard::ImpossibleCounts);
        let observe = |batch: &Batch<'_>| {
            let observation = Observation::new(audit.counts.get(&batch.unit)?, batch, number);
            Some(if limits_counts { observation.within(batch) } else { observation })
        };
        let observations = population.batches.iter().map(observe).collect();
        let current = if state.enforces(Guard::CurrentAssertions) { contest.under(legal) } else { contest.clone() };
        let assertions = Contest::new(state.definition(), &current).map(|now| now.assertions()).unwrap_or_default();

        let restored = audit.frozen.annulled.iter().filter(|unit| !legal.is_annulled(**unit));
        let restored_ballots = restored.map(|unit| i128::from(state.ballots_max(*unit, number))).sum();
        let uncounted = |unit: &UnitId| match audit.frozen.units.get(unit) {
            Some(frozen) => {
                let left_out = frozen.cells.iter().filter(|cell| cell.constituency == number && !cell.is_in_total);
                left_out.map(|cell| u64::from(cell.ballots)).sum()
            }
            None => state.ballots_max(*unit, number),
        };
        let annulled = legal.annulled_units.keys().filter(|unit| audit.frozen.annulled.binary_search(unit).is_err());
        let uncounted_annulled = annulled.map(|unit| i128::from(uncounted(unit))).sum();
        let has_line = majority_line(state.definition()).is_some();
        Self {
            audit,
            contest,
            legal,
            has_line,
            population,
            assertions,
            observations,
            restored_ballots,
            uncounted_annulled,
        }
    }

    fn finish(self, boards: &Boards) -> ConstituencyAudit {
        let Self { audit, contest, population, .. } = &self;
        let limit_ppm = audit.plan.risk_limit_ppm;
        let annulled: Vec<_> = population.batches.iter().filter(|batch| self.legal.is_annulled(batch.unit)).collect();
        let margins: Vec<i128> = self.assertions.iter().map(|one| self.current_margin(one, &annulled)).collect();
        let initial_draws = clean_draws(population.total_weight(), limit_ppm);
        let sample = audit.seed.as_ref().map(|seed| {
            let tickets = tickets(&audit.id, contest.constituency, &seed.dice, population.total_weight());
            Sample::new(population, tickets, &self.observations, self.threshold(&margins), limit_ppm)
        });
        let (decision, risk_ppm) = match &sample {
            Some(sample) => self.decide(sample, &margins, initial_draws),
            None => (Decision::AwaitingSeed, MILLION),
        };
        let draws = sample.map(|sample| sample.draws).unwrap_or_default();
        let describe = |(assertion, margin): (&Assertion, &i128)| AssertionStatus {
            claim: assertion.claim,
            margin: saturate(*margin),
        };
        let mut assertions: Vec<_> = self.assertions.iter().zip(&margins).map(describe).collect();
        assertions.sort_by_key(|assertion| assertion.margin);
        ConstituencyAudit {
            constituency: contest.constituency,
            decision,
            plan: audit.id,
            plan_leaf: audit.leaf,
            roll_ms: audit.plan.roll_ms,
            seed: audit.seed.as_ref().map(|seed| seed.dice.clone()),
            seed_leaf: audit.seed.as_ref().map(|seed| seed.leaf),
            outcome: contest.outcome,
            named: contest.elected.iter().chain(&contest.advancing).copied().collect(),
            risk_limit_ppm: limit_ppm,
            risk_ppm,
            assertions,
            units: population.batches.len() as u32,
            units_counted: self.observations.iter().flatten().count() as u32,
            initial_draws,
            draws: draws.len() as u32,
            sample: self.describe_sample(&draws, boards),
        }
    }

    /// Returns the vote margin for `assertion`, one of the claims that the paper audit tests. The margin is reduced by
    /// the worst-case effect of any annulments made or lifted since the audit was planned.
    fn current_margin(&self, assertion: &Assertion, annulled: &[&Batch<'_>]) -> i128 {
        let inequality = &assertion.inequality;
        let removed =
            |batch: &Batch<'_>| batch.reported(inequality) - inequality.annulled.min(0) * i128::from(batch.line_max);
        let loss_per_ballot = inequality.loss_max() - inequality.line.min(0) + inequality.annulled.max(0);
        assertion.margin - annulled.iter().copied().map(removed).sum::<i128>() - loss_per_ballot * self.restored_ballots
            + inequality.annulled.min(0) * self.uncounted_annulled
    }

    /// Returns the smallest total counting error that would reduce one of the current `margins` to zero. The result
    /// uses the same scale as the weights with which the paper audit samples batches.
    ///
    /// The weights were fixed before the dice, so the sample says nothing about an assertion that the plan did not
    /// have. The threshold is then 0, and only counting enough batches can confirm the outcome.
    fn threshold(&self, margins: &[i128]) -> u128 {
        let share = |(assertion, margin): (&Assertion, &i128)| {
            if !self.population.assertions.contains(assertion) {
                return 0;
            }
            margin.max(&0).unsigned_abs().saturating_mul(ONE) / assertion.margin.max(1).unsigned_abs()
        };
        self.assertions.iter().zip(margins).map(share).fold(ONE, u128::min)
    }

    fn decide(&self, sample: &Sample, margins: &[i128], initial_draws: Option<u32>) -> (Decision, u32) {
        let mut assertions = self.assertions.iter().zip(margins);
        if assertions.all(|(assertion, margin)| self.worst_overstatement(&assertion.inequality) < *margin) {
            return (Decision::Confirmed, 0);
        }
        if self.batches_in_force().all(|(_, observation)| observation.is_some()) {
            return (Decision::NotConfirmed, MILLION);
        }
        let drawn: BTreeSet<usize> = sample.draws.iter().copied().collect();
        let ballots = |index: usize| u128::from(self.population.batches[index].ballots_max);
        let drawn_ballots: u128 = drawn.iter().copied().map(ballots).sum();
        let all_ballots: u128 = (0..self.population.batches.len()).map(ballots).sum();
        let decision = if !sample.is_sufficient {
            Decision::CountEverything
        } else if drawn.iter().all(|index| self.observations[*index].is_some()) {
            Decision::Confirmed
        } else if is_most_of(drawn_ballots, all_ballots) {
            Decision::CountEverything
        } else if initial_draws.is_some_and(|initial| sample.draws.len() > initial as usize) {
            Decision::DrawMore
        } else {
            Decision::Counting
        };
        (decision, sample.risk_ppm)
    }

    /// Returns the total overstatement of the margin, assuming that every uncounted batch has the largest possible
    /// error.
    fn worst_overstatement(&self, inequality: &Inequality) -> i128 {
        let overstatement = |(batch, observation): (&Batch<'_>, Option<Observation<'_>>)| {
            batch.overstatement(inequality, observation.unwrap_or(Observation::Unverifiable))
        };
        self.batches_in_force().map(overstatement).fold(0, i128::saturating_add)
    }

    /// Iterates over the batches that have not been annulled since the audit plan was recorded, each with the audit
    /// board's findings.
    fn batches_in_force(&self) -> impl Iterator<Item = (&Batch<'a>, Option<Observation<'a>>)> {
        let all = self.population.batches.iter().zip(self.observations.iter().copied());
        all.filter(|(batch, _)| !self.legal.is_annulled(batch.unit))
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
        let counted = self.observations.iter().enumerate().filter(|(_, observation)| observation.is_some());
        order.extend(counted.map(|(index, _)| index).filter(|index| !times.contains_key(index)));
        let describe = |index: usize| {
            let batch = &self.population.batches[index];
            SampledUnit {
                unit: batch.unit,
                draws: times.get(&index).copied().unwrap_or(0),
                ballots: batch.ballots,
                is_hidden: batch.counts.is_none(),
                count: self.audit.counts.get(&batch.unit).map(|count| self.compare(index, count, boards)),
            }
        };
        order.into_iter().map(describe).collect()
    }

    fn compare(&self, index: usize, count: &RecordedAuditCount, boards: &Boards) -> UnitCount {
        let batch = &self.population.batches[index];
        let observation = self.observations[index].unwrap_or(Observation::Unverifiable);
        let difference = |found: u64, reported: u64| saturate(i128::from(found) - i128::from(reported));
        let mut differences = Vec::new();
        let mut line_difference = 0;
        if let Observation::Counted { counts, line } | Observation::Impossible { counts, line } = observation {
            if let Some(reported) = batch.counts.filter(|reported| *reported != counts) {
                differences.extend(counts.iter().zip(reported).map(|(found, reported)| difference(*found, *reported)));
            }
            if self.has_line {
                line_difference = difference(line, batch.line);
            }
        }
        let finding = match (count.condition, observation) {
            (BallotCondition::BallotsMissing, _) => Finding::BallotsMissing,
            (BallotCondition::SealsBroken, _) => Finding::SealsBroken,
            (_, Observation::Unverifiable) => Finding::HiddenMismatch,
            _ if differences.is_empty() && line_difference == 0 => Finding::Matches,
            _ => Finding::Differs,
        };
        let error = self.population.error(index, observation) * u128::from(MILLION);
        let taint_ppm = error.div_ceil(self.population.weight(index).max(1)) as u32;
        let board = boards.get(&count.leaf).cloned().unwrap_or_default();
        UnitCount { leaf: count.leaf, board, finding, differences, line_difference, taint_ppm }
    }
}

/// Returns whether a sample holds so many of the ballots that it is simpler to count them all.
pub(crate) const fn is_most_of(sampled_ballots: u128, all_ballots: u128) -> bool {
    4 * sampled_ballots > 3 * all_ballots
}

pub(crate) fn saturate(value: i128) -> i64 {
    value.clamp(i64::MIN.into(), i64::MAX.into()) as i64
}
