//! Finds the counts that the audit still needs, and those that this board may make.

use super::BoardMember;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tamga_ledger::ids::KeyId;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::{PaperAudit, RecordedAuditCount, State};
use tamga_paper_audit::{AuditStatus, PendingCount, pending_counts, status};

/// A unit to be counted under an audit plan. The plan is identified by its entry number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Task {
    pub(super) unit: UnitId,
    pub(super) plan_leaf: u64,
}

impl Task {
    pub(super) fn path(self) -> String {
        format!("/count/{}/{}/{}", self.plan_leaf, self.unit.station, self.unit.unit)
    }

    pub(super) fn finding_path(self) -> String {
        format!("{}/finding", self.path())
    }
}

/// The piles of one unit that this board should count next.
pub(super) struct Assignment {
    pub(super) task: Task,
    /// The constituencies whose ballots are needed, in ascending order.
    pub(super) piles: BTreeSet<u32>,
    pub(super) is_second: bool,
    pub(super) is_optional: bool,
}

/// The state of the paper audit, as of the last checkpoint that the board read.
pub(super) struct AuditView {
    pub(super) state: State,
    pub(super) status: Option<AuditStatus>,
    /// The counts that any board could make now. Required counts come first.
    pending: Vec<PendingCount>,
}

impl AuditView {
    pub(super) fn new(state: State) -> Self {
        let status = status(&state);
        let mut pending = status.as_ref().map(|status| pending_counts(&state, status)).unwrap_or_default();
        pending.sort_by_key(|count| count.is_optional);
        Self { state, status, pending }
    }
}

/// A snapshot of the audit and of this board, which does not change while a request is handled.
#[derive(Clone)]
pub(super) struct BoardView {
    pub(super) audit: Arc<AuditView>,
    pub(super) members: Vec<Arc<BoardMember>>,
    /// The piles, by constituency, whose counts a node has accepted. They might not have been published yet.
    pub(super) signed: BTreeSet<(Task, u32)>,
    /// Why the ledger could not be read for this request, so that `audit` may be out of date.
    pub(super) read_error: Option<String>,
}

impl BoardView {
    pub(super) fn state(&self) -> &State {
        &self.audit.state
    }

    pub(super) fn plan(&self, task: Task) -> Option<&PaperAudit> {
        self.state().paper_audits().iter().find(|audit| audit.leaf == task.plan_leaf)
    }

    fn key_ids(&self) -> Vec<KeyId> {
        self.members.iter().map(|member| member.key.public_key().id()).collect()
    }

    /// Returns the members who may sign this task's count, each with the name of their passphrase field.
    pub(super) fn signers(&self, task: Task) -> Vec<(String, &BoardMember)> {
        let state = self.state();
        let may_sign = |member: &BoardMember| state.may_count(&member.key.public_key().id(), task.unit);
        let members = self.members.iter().enumerate().map(|(index, member)| (format!("passphrase{index}"), &**member));
        members.filter(|(_, member)| may_sign(member)).collect()
    }

    /// Returns what this board can count now. A unit's optional piles are left out while it has required ones.
    ///
    /// The ledger only stops the keys that signed a first count from signing the second. Here, all members of this
    /// board are stopped, because they have all seen the first figures.
    pub(super) fn assignments(&self) -> BTreeMap<Task, Assignment> {
        let keys = self.key_ids();
        let mut assignments = BTreeMap::new();
        for &PendingCount { ref plan, unit, ref piles, is_second, is_optional, .. } in &self.audit.pending {
            let Some(audit) = self.state().paper_audit(plan) else { continue };
            let task = Task { unit, plan_leaf: audit.leaf };
            let is_open =
                |pile: &u32| !self.signed.contains(&(task, *pile)) && audit.check_board(unit, *pile, &keys).is_ok();
            let open: Vec<u32> = piles.iter().copied().filter(is_open).collect();
            if open.is_empty() || !spans_two_organisations(self.signers(task).into_iter().map(|(_, member)| member)) {
                continue;
            }
            let empty = Assignment { task, piles: BTreeSet::new(), is_second, is_optional };
            let assignment = assignments.entry(task).or_insert(empty);
            if assignment.is_optional == is_optional {
                assignment.piles.extend(open);
                assignment.is_second |= is_second;
            }
        }
        assignments
    }

    /// Returns how many units the audit needs that are not among this board's `assignments`.
    pub(super) fn units_for_other_boards(&self, assignments: &BTreeMap<Task, Assignment>) -> usize {
        let own: BTreeSet<UnitId> = assignments.keys().map(|task| task.unit).collect();
        let required = self.audit.pending.iter().filter(|count| !count.is_optional).map(|count| count.unit);
        required.filter(|unit| !own.contains(unit)).collect::<BTreeSet<_>>().len()
    }

    /// Returns this board's published counts for a task, oldest first.
    pub(super) fn own_counts(&self, task: Task) -> Vec<&RecordedAuditCount> {
        let keys = self.key_ids();
        let counts = self.plan(task).into_iter().flat_map(PaperAudit::all_counts);
        let counts = counts.filter(|(unit, _)| *unit == task.unit).map(|(_, count)| count);
        counts.filter(|count| count.signers().iter().any(|key| keys.contains(key))).collect()
    }

    /// Returns whether a node has accepted a count for this task that the last checkpoint does not include.
    pub(super) fn awaits_publication(&self, task: Task) -> bool {
        let published = self.own_counts(task);
        let mut piles = self.signed.iter().filter(|(signed, _)| *signed == task);
        piles.any(|(_, pile)| !published.iter().any(|count| count.covers(*pile)))
    }
}

pub(super) fn spans_two_organisations<'a>(members: impl IntoIterator<Item = &'a BoardMember>) -> bool {
    members.into_iter().map(|member| &member.organisation).collect::<BTreeSet<_>>().len() >= 2
}
