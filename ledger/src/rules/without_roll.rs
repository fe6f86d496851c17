//! The rules that a [parallel count](super::parallel) and a [ledger of protocols](super::publication) share. Neither
//! identifies voters, so each takes only some kinds of records, and bounds a station by its ceiling.

use super::Content;
use super::keys::{HolderClass, KeyGrant};
use super::protocols::count_ballots;
use super::versions::Guard;
use crate::record::{Kind, UnitId};
use crate::state::State;

impl State {
    /// Returns whether this type of ledger takes the record. The first organisation of a parallel count has the keys of
    /// a commission, and must not be able to annul a station or to invent its members.
    pub(super) fn takes(&self, content: &Content) -> bool {
        let is_parallel = self.election.as_ref().is_some_and(|election| election.is_unofficial());
        let is_protocols_only = self.definition.is_protocols_only();
        match content {
            Content::OfficialFigures(_) => is_parallel && !self.has_rules_6(),
            Content::OfficialCounts(_) => is_parallel,
            Content::RemoteTotal(_) | Content::ProtocolScan(_) => is_protocols_only,
            Content::DefinitionPart(_)
            | Content::Delegation(_)
            | Content::KeyRevocation(_)
            | Content::Countersign(_)
            | Content::Governance(_)
            | Content::RefusalSummary(_)
            | Content::Takedown(_)
            | Content::Statement(_) => true,
            _ if is_parallel => !self.enforces(Guard::CopiesOnly),
            Content::Key(registration) if is_protocols_only => registration.grants.iter().all(is_for_oversight),
            _ => {
                !is_protocols_only
                    || matches!(content.kind(), Kind::Protocol | Kind::LegalAct | Kind::Case | Kind::Seal)
            }
        }
    }

    /// Returns a unit's ceiling, which an act of two organisations can raise.
    pub(crate) fn ceiling_in_force(&self, unit: UnitId) -> u64 {
        let home = self.definition.shown_constituency(unit.station);
        let raised = self.details(unit).and_then(|details| details.raised_capacity.get(&home).copied());
        self.definition.ceiling(unit.station).max(raised.map_or(0, u64::from))
    }

    /// Returns the most ballots that a unit may hold while it is not counted: its ceiling, or more if its protocol or
    /// a copy that stands in for one says so.
    pub(crate) fn uncounted_ballots_max(&self, unit: UnitId) -> u64 {
        let in_copies = self.copies(unit.station).into_iter().map(|copy| count_ballots(&copy.counts));
        let in_protocol = self.hand_ballots(unit, self.definition.shown_constituency(unit.station));
        in_copies.chain(in_protocol).fold(self.ceiling_in_force(unit), u64::max)
    }
}

/// Returns whether the key is for someone who files copies and complaints, or decides them.
fn is_for_oversight(grant: &KeyGrant) -> bool {
    matches!(grant.class.known(), Some(HolderClass::Observer | HolderClass::Territorial))
}
