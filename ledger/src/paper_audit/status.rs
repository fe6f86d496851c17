//! Chooses each constituency's plan, and sums up the audit of the whole election.

use super::MILLION;
use super::changes::find_refiled_units;
use super::evaluation::{Boards, Evaluation};
use super::report::{AuditCoverage, AuditStatus, Decision};
use crate::definition::{Base, Definition};
use crate::kinds::BallotCondition;
use crate::record::UnitId;
use crate::state::{Legal, PaperAudit, RecordedAuditCount, State, in_force};
use crate::tally::FrozenUnit;
use crate::tally::{CertainResult, Outcome, Revision, certain_results_by};
use std::collections::{BTreeMap, BTreeSet};
use tamga_platform::planted;

/// Computes the state of the paper audit, or returns `None` if none has been planned. Constituencies whose vote was
/// annulled after the plan are left out.
///
/// The time taken is proportional to the number of units times the number of assertions.
#[must_use]
pub fn status(state: &State) -> Option<AuditStatus> {
    state.paper_audits().first()?;
    status_from_certain(state, &certain_results_by(state, &state.legal(), Revision::for_ledger(state)))
}

/// Like [`status`], for a caller that has already computed the certain results of `state` under the acts in force.
#[must_use]
pub fn status_from_certain(state: &State, certain: &[CertainResult]) -> Option<AuditStatus> {
    state.paper_audits().first()?;
    let legal = state.legal();
    let counts = state.paper_audits().iter().flat_map(PaperAudit::all_counts);
    let boards: Boards = counts.map(|(_, count)| (count.leaf, count.board.as_slice().into())).collect();
    // The refiled units of each plan that applies, by the plan's leaf.
    let mut refiled = BTreeMap::new();
    let mut outstanding = BTreeSet::new();
    let vouched = find_law_without_lone_acts(state);
    let mut refiled_if_vouched = BTreeMap::new();
    let audit_constituency = |result: &CertainResult| {
        let current = state.paper_audit_under(result, &legal);
        let latest = || state.paper_audits().iter().rfind(|audit| audit.frozen.contest(result.constituency).is_some());
        let audit = current.or_else(latest).filter(|_| result.outcome != Outcome::Annulled)?;
        let contest = audit.frozen.contest(result.constituency)?;
        let units = refiled.entry(audit.leaf).or_insert_with(|| find_refiled_units(state, &legal, audit));
        let evaluation = Evaluation::new(state, &legal, audit, contest, units);
        let mut report = evaluation.report(&boards);
        if current.is_none() {
            report.decision = Decision::Restart;
            report.is_inconclusive = false;
            report.risk_ppm = MILLION;
        }
        // The commission could otherwise annul a false protocol, or disqualify the true winner, before anybody looks.
        if let Some(legal) = vouched.as_ref().filter(|_| report.decision == Decision::Confirmed) {
            let units = refiled_if_vouched.entry(audit.leaf).or_insert_with(|| find_refiled_units(state, legal, audit));
            if !Evaluation::new(state, legal, audit, contest, units).confirms() {
                report.decision = Decision::AwaitingEndorsement;
            }
        }
        if report.decision == Decision::CountEverything && !report.is_inconclusive {
            outstanding.extend(evaluation.uncounted_units());
        }
        Some(report)
    };
    let constituencies: Vec<_> = certain.iter().filter_map(audit_constituency).collect();
    let decision = constituencies.iter().map(|audit| audit.decision).max()?;
    let mut status = AuditStatus { decision, coverage: AuditCoverage::default(), constituencies };
    let plans = state.paper_audits().iter().filter(|audit| refiled.contains_key(&audit.leaf));
    let mut units: Vec<UnitId> = plans.flat_map(|audit| audit.frozen.units.keys().copied()).collect();
    if !planted::is("unit-counted-for-each-plan") {
        units.sort_unstable();
        units.dedup();
    }
    outstanding.extend(status.units_to_count());
    let sampled = status.constituencies.iter().flat_map(|audit| &audit.sample);
    let counted: BTreeSet<UnitId> = sampled.filter(|one| one.is_counted()).map(|one| one.unit).collect();
    let has_vote = |result: &&CertainResult| !matches!(result.outcome, Outcome::Annulled | Outcome::NoVote);
    status.coverage = AuditCoverage {
        constituencies: certain.iter().filter(has_vote).count() as u32,
        audited: status.constituencies.len() as u32,
        confirmed: status.constituencies.iter().filter(|audit| audit.decision == Decision::Confirmed).count() as u32,
        units: units.len() as u32,
        units_counted: counted.difference(&outstanding).count() as u32,
    };
    Some(status)
}

/// Returns the law without the acts that only the commission vouches for, or `None` if there are no such acts.
fn find_law_without_lone_acts(state: &State) -> Option<Legal> {
    state.acts().iter().find(|act| state.is_lone(act.leaf))?;
    let vouched: Vec<_> = state.acts().iter().filter(|act| !state.is_lone(act.leaf)).cloned().collect();
    Some(state.legal_from(in_force(&vouched, state.legal_time_ms(state.time_ms()))))
}

/// Returns the units whose discrepancies make the sample for `result` demand more counting, each with the votes by
/// which its count narrows a margin. Units that were first counted after the ledger had `size` entries, or that could
/// not be compared, are taken as correct.
pub(crate) fn find_alarming_units(
    state: &State,
    legal: &Legal,
    result: &CertainResult,
    size: u64,
) -> Vec<(UnitId, u64)> {
    let number = result.constituency;
    let audit = state.paper_audit_under(result, legal).filter(|audit| !audit.counts.is_empty());
    let Some((audit, contest)) = audit.and_then(|audit| Some((audit, audit.frozen.contest(number)?))) else {
        return Vec::new();
    };
    // Evaluating an audit reads every unit, so an audit without a discrepancy is recognised first.
    let is_exact = |(unit, count): (UnitId, &RecordedAuditCount)| {
        let is_frozen = |frozen: &FrozenUnit| {
            count.line == frozen.line && (frozen.shown != number || count.counts == frozen.counts)
        };
        let is_read = count.condition == BallotCondition::Intact && !count.mismatches.contains(&number);
        !count.covers(number) || (is_read && audit.frozen.units.get(&unit).is_none_or(is_frozen))
    };
    if audit.all_counts().all(is_exact) {
        return Vec::new();
    }
    Evaluation::new(state, legal, audit, contest, &find_refiled_units(state, legal, audit)).find_alarming_units(size)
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
