//! Every step of every case. The ledger's state keeps only a case's latest status.

use std::collections::BTreeMap;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::{Case, CaseState, Content};
use tamga_ledger::state::State;

/// An accepted Case record.
#[derive(Debug, Clone)]
pub(super) struct CaseStep {
    pub(super) leaf: u64,
    pub(super) time_ms: u64,
    pub(super) author: KeyId,
    pub(super) body: Case,
    id: RecordId,
}

/// The steps that the follower has read, by leaf. Some may not have passed the audit yet.
#[derive(Default)]
pub(super) struct CaseHistory {
    steps: BTreeMap<u64, CaseStep>,
    /// The leaf of each case's latest appeal.
    appeals: BTreeMap<RecordId, u64>,
}

impl CaseHistory {
    /// Notes the entry at `leaf`, in place of whatever an earlier, failed audit read there.
    pub(super) fn note(&mut self, leaf: u64, entry: &Entry) {
        let Some(step) = read_step(leaf, entry) else {
            self.steps.remove(&leaf);
            return;
        };
        if step.body.state == CaseState::Appealed as u8 {
            self.appeals.extend(step.body.opened_by.0.map(|case| (case, leaf)));
        }
        self.steps.insert(leaf, step);
    }

    /// Returns whether a case has ever been appealed. From then on, only the central commission decides it.
    pub(super) fn was_appealed(&self, case: &RecordId) -> bool {
        let step = self.appeals.get(case).and_then(|leaf| self.steps.get(leaf));
        step.is_some_and(|step| step.body.opened_by.0 == Some(*case))
    }

    /// Returns the audited steps of the case that the record `opened` opened, oldest first.
    pub(super) fn steps_of(&self, state: &State, opened: &RecordId) -> Vec<CaseStep> {
        let is_own = |step: &&CaseStep| step.body.opened_by.0.unwrap_or(step.id) == *opened;
        self.steps.values().filter(is_own).filter(|step| state.leaf_of(&step.id) == Some(step.leaf)).cloned().collect()
    }
}

pub(super) fn is_case_step(entry: &Entry) -> bool {
    read_step(0, entry).is_some()
}

fn read_step(leaf: u64, entry: &Entry) -> Option<CaseStep> {
    let Payload::Full(signed) = &entry.payload else { return None };
    let record = signed.parse().ok().filter(|_| entry.verdict.is_accepted())?;
    let body = Content::decode_as::<Case>(&record).ok()?;
    Some(CaseStep { leaf, time_ms: entry.time_ms, author: record.author_key()?, body, id: signed.id() })
}
