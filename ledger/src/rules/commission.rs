//! When the commission needs a second organisation, and when a quorum can act without it (since rules version 4).

use super::seals::Stage;
use crate::record::Record;
use crate::state::State;
use crate::verdict::{Flag, FlagCode, Refusal};

impl State {
    /// Returns the commission's deadline for sealing `stage`, under the legal acts in force at `time_ms`. From then on,
    /// a quorum of organisations can seal the stage without the commission. The deadline for [`Stage::Voting`] also
    /// applies to closing units.
    ///
    /// Returns `u64::MAX` if only the commission can seal. This is the case for the Roll seal, and for every seal
    /// before rules version 4.
    #[must_use]
    pub fn commission_deadline_ms(&self, stage: Stage, time_ms: u64) -> u64 {
        if !self.has_rules_4() {
            return u64::MAX;
        }
        let grace_ms = self.definition.choices().closing_grace_ms;
        let grace_end_ms = self.last_closing_hour_ms(time_ms).saturating_add(grace_ms);
        match stage {
            Stage::Roll => u64::MAX,
            Stage::Voting => grace_end_ms,
            Stage::Results | Stage::Archive => grace_end_ms.max(self.definition.result_deadline_ms().unwrap_or(0)),
        }
    }

    /// Checks the signers of a record that ends `stage`. The record is either the stage seal or, for [`Stage::Voting`],
    /// a unit's closure. Returns a flag if a quorum signed instead of the commission.
    pub(super) fn check_stage_signers(
        &self,
        record: &Record,
        stage: Stage,
        time_ms: u64,
    ) -> Result<Option<Flag>, Refusal> {
        if !self.has_rules_4() {
            return self.check_commission(record).map(|()| None);
        }
        if record.signers.iter().any(|key| self.is_commission(key)) {
            if stage >= Stage::Results {
                self.check_two_organisations(record)?;
            }
            return Ok(None);
        }
        if stage == Stage::Roll {
            return Err(Refusal::KeyNotAuthorised);
        }
        self.check_quorum(record)?;
        if time_ms < self.commission_deadline_ms(stage, time_ms) {
            return Err(Refusal::CommissionNotLate);
        }
        Ok(Some(Flag::new(FlagCode::WithoutCommission)))
    }
}
