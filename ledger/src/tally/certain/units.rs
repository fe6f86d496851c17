//! Decides for each unit whether its hand protocol counts, and bounds its ballots if it does not.

use super::Reason;
use crate::kinds::{Basis, Stage};
use crate::record::UnitId;
use crate::rules::capacity::Capacities;
use crate::state::{Legal, ProtocolInForce, State, UnitState};

/// All units in the election's definition, in ascending order, each with its status in the hand count. This is computed
/// once and shared by all constituencies.
pub(super) struct TallyUnits<'a> {
    pub(super) state: &'a State,
    pub(super) legal: &'a Legal,
    pub(super) all: Vec<TallyUnit<'a>>,
    /// Whether every unit has an upper bound on its number of ballots. This is false before the Voting seal, because
    /// more voters may still arrive.
    pub(super) are_bounded: bool,
}

/// One unit's contribution to the hand count.
pub(super) struct TallyUnit<'a> {
    pub(super) id: UnitId,
    /// The constituency whose counts the unit publishes instead of hiding them, or 0 for none.
    pub(super) shown: u32,
    pub(super) is_annulled: bool,
    /// The hand protocol that gives the unit's ballot counts, or the reason why there is none.
    pub(super) protocol: Result<&'a ProtocolInForce, Reason>,
    pub(super) recorded: Option<&'a UnitState>,
    /// `None` before the Voting seal, and before rules version 4.
    pub(super) capacities: Option<Capacities<'a>>,
}

impl<'a> TallyUnits<'a> {
    pub(super) fn new(state: &'a State, legal: &'a Legal) -> Self {
        let all: Vec<TallyUnit<'a>> = state.definition().units().map(|id| TallyUnit::new(state, legal, id)).collect();
        // Earlier versions allow a result from paper protocols alone, without any seal.
        let has_protocol =
            |unit: &TallyUnit<'_>| unit.is_annulled || unit.protocol.err() != Some(Reason::ProtocolMissing);
        let is_counted = !state.has_rules_4() && all.iter().all(has_protocol);
        Self { state, legal, all, are_bounded: state.seal(Stage::Voting).is_some() || is_counted }
    }

    /// Returns the most ballots that a protocol of `unit` can contribute to a constituency.
    pub(super) fn capacity(&self, unit: &TallyUnit<'_>, constituency: u32) -> u64 {
        if self.state.has_rules_4() {
            return unit.capacities.as_ref().map_or(0, |capacities| capacities.get(constituency));
        }
        self.estimate_capacity(unit, constituency)
    }

    /// Estimates a unit's capacity under rules versions 1 to 3: the voters whom it identified, plus its offline
    /// allowance. Those versions do not record a visitor's constituency, so each visitor counts towards every
    /// constituency other than the unit's own.
    fn estimate_capacity(&self, unit: &TallyUnit<'_>, constituency: u32) -> u64 {
        if !self.state.is_due(unit.id, Basis::Hand) {
            return 0;
        }
        let allowance = self.state.election().map_or(0, |election| u64::from(election.offline_identifications_max));
        let identified = unit.recorded.map_or(0, |recorded| match unit.shown {
            0 => recorded.identified(),
            shown if shown == constituency => u64::from(recorded.identified_local),
            _ => u64::from(recorded.identified_remote),
        });
        // Nothing stops a protocol from stating more, for example where voters were identified on paper.
        let stated = unit.recorded.and_then(|recorded| recorded.protocol(Basis::Hand));
        let stated = stated.map_or(0, |protocol| unit.ballots(protocol, constituency));
        stated.max(identified + if unit.shown == constituency { allowance } else { 0 })
    }
}

impl<'a> TallyUnit<'a> {
    fn new(state: &'a State, legal: &Legal, id: UnitId) -> Self {
        let recorded = state.unit(id);
        let protocol = match recorded.and_then(|recorded| recorded.protocol(Basis::Hand)) {
            None => Err(Reason::ProtocolMissing),
            Some(_) if state.awaits_recount(id, legal) => Err(Reason::RecountAwaited),
            Some(protocol) if protocol.blocked => Err(Reason::ProtocolBlocked),
            Some(protocol) => Ok(protocol),
        };
        let shown = state.definition().shown_constituency(id.station);
        Self { id, shown, is_annulled: legal.is_annulled(id), protocol, recorded, capacities: state.capacities(id) }
    }

    /// Returns the unit's protocol if it is part of the result.
    pub(super) fn counted(&self) -> Option<&'a ProtocolInForce> {
        self.protocol.ok().filter(|_| !self.is_annulled)
    }

    /// Returns the number of ballots that `protocol` reports for a constituency, whether their counts are public or
    /// hidden.
    pub(super) fn ballots(&self, protocol: &ProtocolInForce, constituency: u32) -> u64 {
        let shown: u64 = if self.shown == constituency { protocol.counts.iter().sum() } else { 0 };
        shown + hidden_ballots(protocol, constituency)
    }
}

/// Returns the number of ballots in a protocol's hidden cell for a constituency.
pub(super) fn hidden_ballots(protocol: &ProtocolInForce, constituency: u32) -> u64 {
    protocol.cells.get(&constituency).map_or(0, |(ballots, _)| u64::from(*ballots))
}
