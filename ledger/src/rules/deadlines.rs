//! Legal deadlines from the definition (articles 37 and 55, unconfirmed). A late record is flagged, never rejected.

use crate::state::State;
use crate::verdict::{Flag, FlagCode};

impl State {
    /// Returns a flag if a Results seal recorded at `time_ms` misses the legal deadline for results.
    pub(super) fn late_result_flag(&self, time_ms: u64) -> Option<Flag> {
        flag_if_late(FlagCode::ResultLate, self.definition.result_deadline_ms(), time_ms)
    }

    /// Returns a flag if a complaint filed at `time_ms` misses the legal deadline for filing.
    pub(super) fn late_complaint_flag(&self, time_ms: u64) -> Option<Flag> {
        flag_if_late(FlagCode::ComplaintLate, self.definition.filing_deadline_ms(), time_ms)
    }

    /// Returns the deadline for deciding a complaint that is filed or appealed at `time_ms`. Returns `None` if the
    /// election's definition sets no such deadline.
    pub(super) fn decision_deadline_ms(&self, time_ms: u64) -> Option<u64> {
        let period_ms = self.definition.choices().deadlines.complaint_decision_ms;
        (period_ms != 0).then(|| time_ms.saturating_add(period_ms))
    }
}

fn flag_if_late(code: FlagCode, deadline_ms: Option<u64>, time_ms: u64) -> Option<Flag> {
    deadline_ms.filter(|deadline_ms| time_ms > *deadline_ms).map(|deadline_ms| Flag::with(code, deadline_ms))
}
