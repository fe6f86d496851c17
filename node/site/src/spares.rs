//! Keeps unused spare stations out of sight. A definition reserves spares for boxes that are added on the night.

use tamga_ledger::definition::Definition;
use tamga_ledger::tally::{Cause, CertainResult, Reason};

use super::Scene;
use crate::view::{ProtocolView, UnitView, View};

/// Returns whether a station is a spare that has no ballots in `view`.
#[must_use]
pub fn is_unused_spare(definition: &Definition, view: &View, station: u32) -> bool {
    let supplement = &view.supplement;
    let has_votes = |protocol: &ProtocolView| protocol.counts.iter().any(|votes| *votes > 0);
    // Where a scanner's counts are withheld, only the form's lines show that there were ballots.
    let has_figures = |protocol: &ProtocolView| has_votes(protocol) || protocol.lines.iter().any(|line| line.value > 0);
    let is_used = |unit: &UnitView| unit.hand.iter().any(has_votes) || unit.machine.iter().any(has_figures);
    definition.is_spare(station)
        // The view of a parallel count has no protocols.
        && supplement.parallel.as_ref().is_none_or(|report| report.station(station).is_none())
        && !view.units_of(station).iter().any(|unit| is_used(unit))
        && supplement.units_of(station).iter().all(|details| details.hidden.is_none_or(|cells| cells.ballots == 0))
}

impl Scene {
    /// Returns whether a station belongs in lists, tables and search results.
    pub(super) fn is_listed(&self, station: u32) -> bool {
        !is_unused_spare(&self.definition, self.view(), station)
    }
}

/// Counts the unused spares among the units of a cause in this constituency's result.
pub(super) fn count_in(scene: &Scene, constituency: u32, cause: &Cause) -> u64 {
    if cause.reason != Reason::ProtocolMissing {
        return 0;
    }
    // The cause only names its largest units.
    let waiting = scene.view().units.iter().filter(|unit| unit.constituency == constituency && unit.hand.is_none());
    let spares = waiting.filter(|unit| !scene.is_listed(unit.unit.station));
    cause.unit_count.min(spares.count() as u64)
}

/// Returns whether the result would be exact if the commission closed its unused spares.
pub(super) fn are_only_cause(scene: &Scene, result: &CertainResult) -> bool {
    let is_spares = |cause: &Cause| count_in(scene, result.constituency, cause) == cause.unit_count.max(1);
    result.coverage.is_complete() && !result.bound.causes.is_empty() && result.bound.causes.iter().all(is_spares)
}

/// Says that nothing but unused spares keeps a result open, without a full stop.
pub(super) const fn explain_open_result(scene: &Scene) -> &'static str {
    scene.say("Every station has reported. The result stays open only because the commission can still add stations")
}
