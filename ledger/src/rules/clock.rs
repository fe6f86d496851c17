//! The consequences of a step back in the ledger's time (since rules version 4).
//!
//! The rules cannot tell a corrected clock from a backdated batch. So the entry that steps back is flagged, and voting
//! hours are judged by the highest time seen until a quorum of organisations confirms that the clock was wrong.

use super::{Decision, accept};
use crate::state::State;
use crate::verdict::{Flag, FlagCode, Refusal};

impl State {
    /// Returns the time that is checked against the voting hours for an entry dated `time_ms`.
    ///
    /// The result is normally `time_ms`. If the ledger's time has jumped backwards and no quorum has confirmed the
    /// jump, the result is the latest time seen so far. Rules versions 1 to 3 always use `time_ms`.
    #[must_use]
    pub fn highest_time_ms(&self, time_ms: u64) -> u64 {
        if !self.has_rules_4() {
            return time_ms;
        }
        let unconfirmed_ms = self.stations.unit_register.as_ref().map_or(0, |register| register.unconfirmed_time_ms);
        time_ms.max(self.log.time_ms).max(unconfirmed_ms)
    }

    /// Returns the flag that an accepted entry gets if it is dated before the previous entry.
    pub(crate) fn step_back_flag(&self, time_ms: u64) -> Option<Flag> {
        (self.has_rules_4() && time_ms < self.log.time_ms)
            .then(|| Flag::with(FlagCode::TimeSteppedBack, self.log.time_ms))
    }

    /// Sets the ledger's time to `time_ms`, the time of the next leaf, regardless of that leaf's verdict. If the time
    /// jumps backwards, the state remembers the latest time that the ledger had reached.
    pub(crate) fn move_clock(&mut self, time_ms: u64) {
        if self.step_back_flag(time_ms).is_some() {
            let highest_ms = self.highest_time_ms(time_ms);
            self.stations.unit_register.get_or_insert_default().unconfirmed_time_ms = highest_ms;
        }
        self.set_time(time_ms);
    }
}

/// Judges a record in which a quorum confirms that the ledger's time was set back at `leaf` to correct a wrong clock.
/// `leaf` must be the most recent entry at which the time went backwards.
pub(super) fn decide_correction(state: &State, leaf: u64) -> Decision {
    let is_latest = move |state: &State| state.steps_back().last().is_some_and(|step| step.leaf == leaf);
    if !is_latest(state) {
        return Err(Refusal::StepBackUnknown.into());
    }
    accept(Vec::new(), move |state, _| {
        // If this entry steps back too, the quorum has not seen that step.
        if is_latest(state) {
            state.stations.unit_register.get_or_insert_default().unconfirmed_time_ms = 0;
        }
    })
}
