//! Continues from a folder that was restored from a backup, and has forgotten its latest identifications.
//!
//! The ledger rejects a sequence number that was used before, without saying how many more were. The desk therefore
//! jumps to a number taken from the clock, which is also above that of any earlier restoration, and sends each rejected
//! identification again. Its counter jumps too, so the ledger flags one gap instead of every repeated value.

use super::Admission;
use crate::context::DeskError;
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::Refusal;

/// More than the identifications of any desk. It is the least jump, in case the clock is wrong.
const JUMP_MIN: u64 = 100_000;

pub(super) const fn is_number_taken(refusal: Refusal) -> bool {
    matches!(refusal, Refusal::SequenceUsed | Refusal::SequenceTooOld)
}

impl Admission {
    fn renumbered_above(&self) -> u64 {
        self.context.annex().content().renumbered_above.unwrap_or(0)
    }

    /// Jumps past the number of a rejected identification, unless that was built before the last jump.
    pub(super) fn renumber_after(&self, rejected: &Submission) -> Result<(), DeskError> {
        let sequence = rejected.signed.parse().map_or(0, |record| record.sequence);
        if sequence > self.renumbered_above() {
            self.store.renumber_above(sequence.saturating_add(JUMP_MIN).max(self.context.node_time_ms() / 1_000))?;
        }
        Ok(())
    }

    /// Returns the counter for this device's next identification, and applies any jump to its sequence number. The
    /// caller must hold `numbering`.
    pub(super) fn next_device_counter(&self) -> Result<u64, DeskError> {
        let device = self.context.device_id();
        let floor = self.renumbered_above();
        self.context.builder().resume(device, floor);
        // Take the counter from disk rather than memory, so that a record that could not be stored leaves no gap.
        Ok(self.context.device().used_numbers(&device)?.identifications.max(floor) + 1)
    }

    /// Whether the ledger has admissions of this unit that neither this journal, another desk nor a reported
    /// replacement explains.
    pub(crate) fn has_forgotten_voters(&self) -> bool {
        if self.renumbered_above() > 0 {
            return true;
        }
        let is_only_desk = self.context.room().desks <= 1 && !self.context.is_replaced();
        let journal = self.context.journal();
        let day = journal.day();
        let has_unknown = day.elsewhere.is_some_and(|elsewhere| elsewhere.admitted != [0; 2]);
        has_unknown && is_only_desk && day.before.is_none() && !day.is_new_here()
    }

    /// Whether only the paper list may show that a voter has received a ballot in this unit.
    pub(super) fn lacks_earlier_visits(&self) -> bool {
        self.has_forgotten_voters() || self.context.journal().day().before.is_some()
    }
}
