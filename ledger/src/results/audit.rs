//! Keeps the paper audit's status between the states of a ledger, because it is slow to compute.

use super::AuditProgress;
use crate::assessment::{ContestAssessment, can_decide};
use crate::kinds::Kind;
use crate::paper_audit::{self, AuditStatus, Decision};
use crate::state::{Legal, State};
use crate::tally::CertainResult;
use std::sync::Arc;

/// The last status, with everything that it was computed from.
#[derive(Debug, Default)]
pub(super) struct AuditCache {
    status: Option<Arc<AuditStatus>>,
    /// The number of entries about the paper audit, and of protocols.
    entries: u64,
    /// The acts in force. One can change the audit without changing any result, by reinstating a candidate who lost.
    acts: Vec<u64>,
    /// The acts that only the commission vouches for. An endorsement can end the audit.
    lone_acts: Vec<u64>,
    results: Vec<CertainResult>,
}

impl AuditCache {
    /// Returns the status of `state`, or `None` if no audit is planned.
    pub(super) fn update(
        &mut self,
        state: &State,
        legal: &Legal,
        contests: &[ContestAssessment],
    ) -> Option<Arc<AuditStatus>> {
        state.paper_audits().first()?;
        let count = |kind: &Kind| state.counts().by_kind.get(kind).map_or(0, |counts| counts.iter().sum::<u64>());
        let entries = [Kind::AuditPlan, Kind::AuditSeed, Kind::AuditCount, Kind::Protocol].iter().map(count).sum();
        let results = || contests.iter().map(|contest| &contest.result);
        let lone_acts = state.list_lone_acts_from(0);
        let has_same_acts = legal.in_force == self.acts && lone_acts == self.lone_acts;
        if entries != self.entries || !has_same_acts || !results().eq(&self.results) {
            let status = paper_audit::status(state).map(Arc::new);
            let results = results().cloned().collect();
            *self = Self { status, entries, acts: legal.in_force.clone(), lone_acts, results };
        }
        self.status.clone()
    }
}

/// Returns how far the audit of `result` has come. A conclusion about another outcome, such as the one before a
/// proposed act, does not count.
pub(super) fn find_progress(
    state: &State,
    legal: &Legal,
    status: &AuditStatus,
    result: &CertainResult,
) -> Option<AuditProgress> {
    let audit = status.constituencies.iter().find(|audit| audit.constituency == result.constituency)?;
    let applies = || state.paper_audit_under(result, legal).is_some_and(|plan| plan.leaf == audit.plan_leaf);
    Some(match audit.decision {
        Decision::Confirmed if applies() => AuditProgress::Confirmed,
        Decision::NotConfirmed if applies() => AuditProgress::NotConfirmed,
        _ => AuditProgress::Unfinished,
    })
}

/// Returns the leaves of the lone acts, if a constituency's audit only confirms its outcome with them.
pub(super) fn list_awaited_acts(state: &State, status: &AuditStatus, constituency: u32) -> Vec<u64> {
    let audit = status.constituencies.iter().find(|audit| audit.constituency == constituency);
    let acts = audit.filter(|audit| audit.decision == Decision::AwaitingEndorsement).map_or(&[][..], |_| state.acts());
    acts.iter().filter(|act| can_decide(act) && state.is_lone(act.leaf)).map(|act| act.leaf).collect()
}
