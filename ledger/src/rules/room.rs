//! Room in the limited lists of acts, cases and countersignatures.
//!
//! The commission can fill each list alone, either by itself or through observers' keys that it registers. So the last
//! quarter is reserved: for a quorum, which records courts' decisions, or for the other organisations' cases and
//! copies. This is a rule since version 5, and nodes apply it at admission under the earlier versions.

use super::Content;
use super::acts::ACTS_MAX;
use super::countersigns::COUNTERSIGNS_MAX;
use super::keys::HolderClass;
use crate::record::{Record, Scope};
use crate::state::State;
use tamga_platform::planted;

/// The switch with which the simulator shrinks the lists, so that a story can fill them quickly.
pub const SMALL_LISTS: &str = "small-lists";

/// Returns the most acts that a ledger holds. The same limit applies to cases.
pub(super) fn acts_max() -> usize {
    if planted::is(SMALL_LISTS) { 256 } else { ACTS_MAX }
}

/// Returns the most countersignatures that a unit holds.
pub(super) fn countersigns_max() -> usize {
    if planted::is(SMALL_LISTS) { 32 } else { COUNTERSIGNS_MAX }
}

impl State {
    /// Returns whether the record would take a place that is reserved for other signers.
    pub(crate) fn takes_reserved_room(&self, content: &Content, record: &Record) -> bool {
        let is_reserved = |used: usize, max: usize| used >= max - max / 4;
        let is_by_other_organisation =
            || self.check_single(record, HolderClass::Organisation).is_ok() && self.check_commission(record).is_err();
        match (content, record.scope) {
            (Content::LegalAct(_), _) => {
                is_reserved(self.proceedings.acts.len(), acts_max()) && self.check_quorum(record).is_err()
            }
            (Content::Case(case), _) if case.opened_by.0.is_none() => {
                is_reserved(self.proceedings.cases.len(), acts_max()) && !is_by_other_organisation()
            }
            (Content::Countersign(_), Scope::Unit(unit)) => {
                let used = self.stations.units.get(&unit).map_or(0, |unit| unit.countersigned.len());
                is_reserved(used, countersigns_max()) && !is_by_other_organisation()
            }
            _ => false,
        }
    }
}
