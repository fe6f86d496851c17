//! Facts about units that releases depend on, taken from the protocols in force.

use crate::record::{Scope, UnitId};
use crate::rules::protocols::ProtocolBasis;
use crate::state::State;

impl State {
    pub(super) fn has_shown_counts(&self, unit: UnitId) -> bool {
        self.units.get(&unit).is_some_and(|unit| {
            unit.own_opening.is_some() || unit.protocols.iter().flatten().any(|protocol| !protocol.counts.is_empty())
        })
    }

    pub(super) fn was_transcribed(&self, unit: UnitId) -> bool {
        self.hand_protocol(unit).is_some_and(|protocol| protocol.basis == ProtocolBasis::Transcribed)
    }

    pub(super) fn is_embargoed(&self, _: Scope, time_ms: u64) -> bool {
        self.election.as_ref().is_none_or(|election| time_ms < election.embargo_ms)
    }
}
