//! Withholds counts that may cover a whole station, if subtracting its protocols would reveal a small mobile box.
//!
//! A room's scanner often reads the box's ballots too, and an observer may copy one posted protocol for both. Only the
//! numbers of ballots are compared, because a mistyped protocol can be corrected after the other counts are public.

use super::Content;
use super::protocols::{ProtocolBasis, count_ballots};
use crate::record::{Record, Scope, UnitId};
use crate::state::{State, UnitState};

impl State {
    /// Returns whether the record shows a scanner's counts or a copy that [must be withheld](Self::reveals_small_box).
    pub(super) fn exposes_small_box(&self, content: &Content, record: &Record) -> bool {
        let Scope::Unit(unit) = record.scope else { return false };
        let counts = match content {
            Content::TotalOpening(opening) => &opening.counts,
            Content::Protocol(body) if body.basis == ProtocolBasis::Machine => &body.counts,
            Content::Countersign(copy) => &copy.counts,
            _ => return false,
        };
        !counts.is_empty() && self.reveals_small_box(unit, count_ballots(counts))
    }

    /// Returns whether a scanner's counts or a copy for `unit`, with this many `ballots`, must stay hidden for now.
    ///
    /// Until a room has a usable protocol, its ballots are estimated from its voters. Since rules version 6, its counts
    /// wait for that protocol if a box had voters, because a ballot that was taken away makes the estimate too high.
    #[must_use]
    pub fn reveals_small_box(&self, unit: UnitId, ballots: u64) -> bool {
        let units = self.units_of(Scope::Station(unit.station));
        let hiding: Vec<UnitId> = units.iter().copied().filter(|id| self.may_hide_ballots(*id)).collect();
        let counted = self.usable_ballots(unit);
        if units.len() < 2 || hiding.is_empty() || counted == Some(ballots) {
            return false;
        }
        let must_wait = self.has_rules_6() && !unit.is_mobile() && counted.is_none();
        if must_wait && hiding.iter().any(|id| id.is_mobile() && self.had_voters(*id)) {
            return true;
        }
        // The counts may cover the room, the room and one large box, or everything.
        let room = self.shown_ballots(UnitId { unit: 1, ..unit });
        let large: Vec<u64> = units.iter().filter(|id| id.is_mobile()).map(|id| self.shown_ballots(*id)).collect();
        [0, count_ballots(&large)].into_iter().chain(large).any(|added| {
            let gap = ballots.saturating_sub(room.saturating_add(added));
            // Even a large sum of this station's hidden cells could be subtracted from a released total.
            gap > 0 && !self.may_show(gap.div_ceil(hiding.len() as u64))
        })
    }

    /// Returns whether the station has a mobile box that was used, and whose counts are not shown.
    pub(crate) fn has_hidden_box(&self, station: u32) -> bool {
        let is_hidden = |id: UnitId| id.is_mobile() && self.had_voters(id) && self.may_hide_ballots(id);
        self.units_of(Scope::Station(station)).into_iter().any(is_hidden)
    }

    /// Returns whether a unit's protocol hides ballots of its own constituency, or may do so once it arrives.
    fn may_hide_ballots(&self, id: UnitId) -> bool {
        let home = self.definition.shown_constituency(id.station);
        let stayed_empty = |unit: &UnitState| unit.closing.is_some() && unit.served() == 0;
        match self.hand_protocol(id) {
            Some(protocol) => protocol.cells.get(&home).is_some_and(|(ballots, _)| *ballots > 0),
            None if !id.is_mobile() => self.had_voters(id) && self.shown_ballots(id) == 0,
            None => !self.is_unused(id) && !self.stations.units.get(&id).is_some_and(stayed_empty),
        }
    }

    fn had_voters(&self, id: UnitId) -> bool {
        self.hand_protocol(id).is_some() || self.stations.units.get(&id).is_some_and(|unit| unit.served() > 0)
    }

    /// Returns the ballots of the unit's own constituency in its hand protocol, unless that is missing or blocked.
    fn usable_ballots(&self, id: UnitId) -> Option<u64> {
        self.hand_protocol(id).filter(|protocol| !protocol.blocked)?;
        self.hand_ballots(id, self.definition.shown_constituency(id.station))
    }

    /// Returns how many ballots the unit's hand protocol shows, or is expected to show.
    fn shown_ballots(&self, id: UnitId) -> u64 {
        let is_single = self.definition.constituencies().len() == 1;
        let elsewhere = |unit: &UnitState| if is_single { 0 } else { u64::from(unit.identified_remote) };
        let voters = || self.stations.units.get(&id).map(|unit| unit.served().saturating_sub(elsewhere(unit)));
        let ballots = self.hand_ballots(id, self.definition.shown_constituency(id.station)).or_else(voters);
        ballots.filter(|ballots| self.may_show(*ballots)).unwrap_or(0)
    }
}
