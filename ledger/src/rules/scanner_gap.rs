//! Withholds a scanner's counts if subtracting them from the hand count would reveal a few voters' ballots.
//!
//! The ledger shows who was admitted after the last batch, so the difference can be tied to those voters. The hand
//! count is the legal result and must be shown. It is therefore the scanner's counts that wait.
//!
//! One added ballot must not hide swapped columns. So if the withheld counts contradict the hand count, the members say
//! that much in a notice. No verdict reads it, but the assessment does.

use super::Content;
use super::ballots::Basis;
use super::embargo::ProtocolNotice;
use super::protocols::ProtocolBasis;
use crate::record::{Record, Scope, UnitId};
use crate::state::{State, UnitState};
use tamga_platform::planted;

impl State {
    /// Returns whether the record shows a scanner's counts that must be withheld.
    pub(crate) fn exposes_unscanned_ballots(&self, content: &Content, record: &Record) -> bool {
        let Scope::Unit(unit) = record.scope else { return false };
        let machine_protocol = || Some(self.stations.units.get(&unit)?.protocol(Basis::Machine)?.id);
        let counts = match content {
            Content::TotalOpening(opening) => &opening.counts,
            Content::Protocol(body) if body.basis == ProtocolBasis::Machine => &body.counts,
            Content::Countersign(copy) if copy.target.0.is_some() && copy.target.0 == machine_protocol() => {
                &copy.counts
            }
            _ => return false,
        };
        !counts.is_empty() && self.lacks_few_ballots(unit, counts.iter().copied().fold(0, u64::saturating_add))
    }

    /// Returns whether a unit's scanner counts must stay hidden for now. `scanned` is the number of ballots in them.
    #[must_use]
    pub fn withholds_scanner_counts(&self, id: UnitId, scanned: u64) -> bool {
        self.lacks_few_ballots(id, scanned) || self.reveals_small_box(id, scanned)
    }

    /// Returns whether the members must file [`ProtocolNotice::SCANNER_DIFFERS`] instead of opening the `scanned`
    /// counts: those are withheld, they contradict the hand protocol in force, and no notice says so yet.
    #[must_use]
    pub fn must_report_scanner_difference(&self, id: UnitId, scanned: &[u64]) -> bool {
        self.withholds_scanner_counts(id, scanned.iter().copied().fold(0, u64::saturating_add))
            && self.hand_protocol(id).is_some_and(|hand| ProtocolNotice::is_needed_for(scanned, &hand.counts))
            && self.find_scanner_difference(id).is_none()
            && !planted::is("scanner-difference-unstated")
    }

    /// Returns the leaf of the unit's [`ProtocolNotice::SCANNER_DIFFERS`].
    pub(crate) fn find_scanner_difference(&self, id: UnitId) -> Option<u64> {
        let mut notices = self.details(id)?.notices.iter();
        notices.find(|(protocol, _)| *protocol == ProtocolNotice::SCANNER_DIFFERS.protocol).map(|(_, leaf)| *leaf)
    }

    /// Returns whether a scanner's counts of `scanned` ballots may lack a few of the unit's ballots.
    ///
    /// Once a usable hand protocol is in force, they may be shown unless they lack a small group of its ballots. Until
    /// then, the size of that group is estimated from the voters. Version 5 waits for the hand protocol unless every
    /// figure shows that the scanner has all the ballots, because voters who took their ballot away can make a small
    /// group look large.
    fn lacks_few_ballots(&self, id: UnitId, scanned: u64) -> bool {
        // A ledger of protocols does not show who voted when, so it ties no difference to any voter.
        if self.definition.is_protocols_only() {
            return false;
        }
        let is_small = |gap: u64| gap > 0 && !self.may_show(gap);
        let home = self.definition.shown_constituency(id.station);
        if self.hand_protocol(id).is_some_and(|protocol| !protocol.blocked) {
            return is_small(self.hand_ballots(id, home).unwrap_or(0).saturating_sub(scanned));
        }
        let Some(unit) = self.stations.units.get(&id) else { return self.has_rules_5() };
        // Without batches, the ledger cannot know what the scanner read for the other constituencies.
        let is_single = self.definition.constituencies().len() == 1;
        let elsewhere = match unit.last_batch {
            _ if is_single => 0,
            0 => u64::from(unit.identified_remote),
            _ => unit.cells.iter().zip(1..).filter(|(_, of)| *of != home).map(|(cell, _)| u64::from(cell.papers)).sum(),
        };
        let mut gaps = voter_figures(unit).map(|voters| voters.saturating_sub(scanned.saturating_add(elsewhere)));
        if self.has_rules_5() { unit.closing.is_none() || gaps.any(|gap| gap > 0) } else { gaps.any(is_small) }
    }
}

/// Returns each figure that the ledger has for the number of voters who received a ballot at the unit.
fn voter_figures(unit: &UnitState) -> impl Iterator<Item = u64> {
    let reported = unit.closing.into_iter().flat_map(|counters| {
        let printed = u64::from(counters.printed_own) + u64::from(counters.printed_other);
        [u64::from(counters.signatures), printed.saturating_sub(counters.spoiled.into())]
    });
    reported.chain([unit.served()])
}
