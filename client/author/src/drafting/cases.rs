//! Drafts the steps of complaints and incidents, for commands and pages.

use crate::author::TypedTime;
use tamga_ledger::ids::{Digest, Maybe, RecordId};
use tamga_ledger::kinds::{Case, CaseState};

/// The category of a case whose drafter names none.
const COMPLAINT: u8 = 1;

/// One step of a case, as its drafter has described it.
#[derive(Debug, Clone, Copy)]
pub struct CaseRequest {
    /// The state that the case enters.
    pub state: CaseState,
    /// The record that filed the case, unless this step does.
    pub opened_by: Option<RecordId>,
    /// The case's category. Every step must repeat that of the filing.
    pub category: Option<u8>,
    /// When a decision is due, if the law sets no deadline.
    pub deadline: Option<TypedTime>,
    /// The record that the case is about.
    pub target: Option<RecordId>,
    /// The act that decides it.
    pub act: Option<RecordId>,
}

impl CaseRequest {
    /// Describes a step with no further details.
    #[must_use]
    pub const fn new(state: CaseState) -> Self {
        Self { state, opened_by: None, category: None, deadline: None, target: None, act: None }
    }

    /// Returns whether the step's document may be published. Any other is encrypted to the parties.
    #[must_use]
    pub const fn may_be_published(&self) -> bool {
        matches!(self.state, CaseState::Granted | CaseState::Dismissed)
    }

    /// Returns the record's body. A deadline without a date is on the day of `now_ms`.
    #[must_use]
    pub fn draft(&self, document: Digest, now_ms: u64) -> Case {
        Case {
            category: self.category.unwrap_or(COMPLAINT),
            state: self.state as u8,
            opened_by: Maybe(self.opened_by),
            deadline_ms: self.deadline.map_or(0, |time| time.on_day_of(now_ms)),
            target: Maybe(self.target),
            act: Maybe(self.act),
            document,
        }
    }
}
