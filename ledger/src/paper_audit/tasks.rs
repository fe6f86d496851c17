//! Lists what an audit asks people to do next: the piles that boards count, and the recounts that a commission orders.

use super::changes::find_refiled_units;
use super::evaluation::Evaluation;
use super::population::Population;
use super::report::{AuditStatus, ConstituencyAudit, Decision, Finding, SampledUnit};
use crate::ids::RecordId;
use crate::kinds::Basis;
use crate::record::UnitId;
use crate::state::{PaperAudit, State};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A count that an audit board can usefully make now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingCount {
    /// The record id of the plan.
    pub plan: RecordId,
    /// The unit whose bag is opened.
    pub unit: UnitId,
    /// The constituencies whose ballots are counted, in ascending order. If the plan has no method, a unit is counted
    /// only once, so these are all of the plan's.
    pub piles: Vec<u32>,
    /// Whether a board has counted these piles already, so that another board must do it.
    pub is_second: bool,
    /// Whether the audit can end without this count. That is so for the draws beyond a sample of fixed size, and for
    /// the second count that lets an ordered recount overrule a board.
    pub is_optional: bool,
}

/// A unit whose protocol the boards did not confirm, in a constituency whose audit has ended without success.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recount {
    /// The unit to recount.
    pub unit: UnitId,
    /// The constituencies whose ballots did not match, in ascending order.
    pub constituencies: Vec<u32>,
    /// The board's finding for the first of them. A recount may not help if ballots are missing or seals are broken.
    pub finding: Finding,
}

/// Returns the units whose first count one constituency's audit is waiting for, in ascending order. These are the
/// uncounted units in the sample, or all uncounted units if a full count is required. [`pending_counts`] also lists
/// second and optional counts.
#[must_use]
pub fn remaining_units(state: &State, report: &ConstituencyAudit) -> Vec<UnitId> {
    if report.is_inconclusive { Vec::new() } else { find_uncounted_units(state, report) }
}

/// Returns every count that boards can usefully make now, in ascending order of unit.
#[must_use]
pub fn pending_counts(state: &State, status: &AuditStatus) -> Vec<PendingCount> {
    let mut pending = BTreeMap::new();
    for report in &status.constituencies {
        let Some(audit) = state.paper_audit(&report.plan) else { continue };
        let first = find_uncounted_units(state, report).into_iter().map(|unit| (unit, false, report.is_inconclusive));
        let is_open =
            !matches!(report.decision, Decision::Confirmed | Decision::AwaitingEndorsement | Decision::Restart);
        let wanted = report.sample.iter().filter(|sampled| is_open && can_use_second_count(state, audit, sampled));
        let second = wanted.map(|sampled| (sampled.unit, true, !sampled.needs_second_count));
        for (unit, is_second, is_optional) in first.chain(second) {
            let new = || PendingCount { plan: audit.id, unit, piles: Vec::new(), is_second, is_optional };
            let count = pending.entry((unit, audit.leaf, is_optional, is_second)).or_insert_with(new);
            match audit.method {
                Some(_) => count.piles.push(report.constituency),
                None => count.piles.clone_from(&audit.plan.constituencies),
            }
        }
    }
    pending.into_values().collect()
}

/// Returns the recounts that the audit calls for, in ascending order of unit.
///
/// A unit is left out once it is annulled, has been ordered to recount, or has filed an ordered recount since the
/// board's count. The first order can make the outcome undecided, so the list includes audits that have to restart.
#[must_use]
pub fn recounts_called_for(state: &State, status: &AuditStatus) -> Vec<Recount> {
    let legal = state.legal();
    let mut recounts = BTreeMap::new();
    for report in &status.constituencies {
        let has_ended = report.is_inconclusive || matches!(report.decision, Decision::NotConfirmed | Decision::Restart);
        let Some(audit) = state.paper_audit(&report.plan).filter(|_| has_ended) else { continue };
        for (unit, count) in report.discrepancies().filter_map(|one| Some((one.unit, one.count.as_ref()?))) {
            let is_dealt_with = legal.is_annulled(unit)
                || state.awaits_recount(unit, &legal)
                || state.ordered_recount_after(unit, count.leaf).is_some()
                || is_corrected(state, audit, unit, report.constituency);
            if !is_dealt_with {
                let new = || Recount { unit, constituencies: Vec::new(), finding: count.finding };
                recounts.entry(unit).or_insert_with(new).constituencies.push(report.constituency);
            }
        }
    }
    recounts.into_values().collect()
}

/// Returns whether the unit has corrected its protocol to the public counts that its boards found.
fn is_corrected(state: &State, audit: &PaperAudit, unit: UnitId, constituency: u32) -> bool {
    let Some(frozen) = audit.frozen.units.get(&unit).filter(|frozen| frozen.shown == constituency) else {
        return false;
    };
    let protocol = state.unit(unit).and_then(|recorded| recorded.protocol(Basis::Hand));
    protocol.is_some_and(|protocol| {
        let has_counts = audit.counts_of(unit, constituency).all(|count| count.counts == protocol.counts);
        protocol.counts != frozen.counts && !protocol.counts.is_empty() && has_counts
    })
}

fn can_use_second_count(state: &State, audit: &PaperAudit, sampled: &SampledUnit) -> bool {
    let Some(count) = sampled.count.as_ref().filter(|_| audit.method.is_some() && sampled.other_count.is_none()) else {
        return false;
    };
    sampled.needs_second_count
        || (count.finding != Finding::Matches && state.ordered_recount_after(sampled.unit, count.leaf).is_some())
}

/// Returns the units whose first count could still confirm the outcome, whether or not the plan requires it.
fn find_uncounted_units(state: &State, report: &ConstituencyAudit) -> Vec<UnitId> {
    let audit = state.paper_audit(&report.plan).filter(|_| report.decision.needs_counts());
    let Some((audit, contest)) = audit.and_then(|audit| Some((audit, audit.frozen.contest(report.constituency)?)))
    else {
        return Vec::new();
    };
    let mut units: Vec<UnitId> = if report.decision == Decision::CountEverything {
        let population = Population::from_frozen(state.definition(), &audit.frozen, contest, audit.method);
        population.batches.iter().map(|batch| batch.unit).collect()
    } else if report.is_inconclusive {
        let legal = state.legal();
        Evaluation::new(state, &legal, audit, contest, &find_refiled_units(state, &legal, audit)).optional_units()
    } else {
        report.sample.iter().map(|sampled| sampled.unit).collect()
    };
    units.retain(|unit| audit.counts_of(*unit, report.constituency).next().is_none());
    units.sort_unstable();
    units.dedup();
    units
}
