//! Which keys hold a station's appointed seats, and the majority that they must form (since rules version 5).
//!
//! The first member keys that are registered for a unit take its seats, and a seat then passes only by a key
//! replacement. So no later registration or revocation can create a majority. Two organisations can still replace any
//! key, because a station must be able to continue after losing all of them. Such a key is *imposed*: it signs like any
//! other, but a protocol whose majority depends on it needs a confirmation.

use super::{HolderClass, KeyEntry};
use crate::ids::KeyId;
use crate::record::{Record, Scope, UnitId};
use crate::rules::versions::Guard;
use crate::state::State;
use crate::verdict::Refusal;
use std::collections::BTreeSet;

/// The kind of majority that signed a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::rules) enum Majority {
    /// The appointed members, or successors whom they chose.
    Appointed,
    /// The signers are only a majority if imposed keys are counted.
    Imposed,
}

impl State {
    /// Returns the keys of `class` that were registered for `unit` rather than as successors, oldest first. Revoked
    /// keys are included.
    pub(crate) fn original_keys(&self, unit: UnitId, class: HolderClass) -> Vec<(KeyId, &KeyEntry)> {
        let of_station = || self.keys.of_station(unit.station).filter(move |(_, key)| key.class == class);
        let successors: BTreeSet<KeyId> = of_station().filter_map(|(id, _)| self.replacement_of(id)).collect();
        let originals =
            of_station().filter(|(id, key)| !successors.contains(id) && key.scope.covers(&Scope::Unit(unit)));
        let mut originals: Vec<(KeyId, &KeyEntry)> = originals.map(|(id, key)| (*id, key)).collect();
        originals.sort_unstable_by_key(|(id, key)| (key.leaf, *id));
        originals
    }

    /// Returns the key that now stands in for `original`, which is `original` itself unless it has been replaced.
    pub(crate) fn latest_successor(&self, original: KeyId) -> KeyId {
        std::iter::successors(Some(original), |key| self.replacement_of(key)).last().unwrap_or(original)
    }

    /// Returns the key that holds each filled seat of `unit`. The key may have been revoked.
    #[doc(hidden)]
    #[must_use]
    pub fn seated_keys(&self, unit: UnitId) -> Vec<KeyId> {
        let Some(election) = &self.election else { return Vec::new() };
        let seats = self.definition.limits_of(election, unit.station).seats as usize;
        let originals = self.original_keys(unit, HolderClass::Member).into_iter().take(seats);
        originals.map(|(id, _)| self.latest_successor(id)).collect()
    }

    /// Checks that members signed the record, and under version 5 that they hold a majority of the seats. A record
    /// about a whole station is measured against the seats of its first unit.
    pub(in crate::rules) fn check_member_majority(&self, record: &Record) -> Result<Majority, Refusal> {
        self.check_member_quorum(record)?;
        let Some(election) = self.election.as_ref().filter(|_| self.has_rules_5()) else {
            return Ok(Majority::Appointed);
        };
        let unit = *self.units_of(record.scope).first().ok_or(Refusal::ScopeInvalid)?;
        let mut seated = self.seated_keys(unit);
        seated.retain(|key| record.signers.contains(key));
        let needed = self.definition.limits_of(election, unit.station).seats as usize / 2 + 1;
        if seated.len() < needed {
            let is_enforced = self.enforces(Guard::MajorityOfSeats);
            return if is_enforced { Err(Refusal::QuorumMissing) } else { Ok(Majority::Appointed) };
        }
        seated.retain(|key| !self.is_imposed(key));
        let is_imposed = seated.len() < needed && self.enforces(Guard::ImposedKeys);
        Ok(if is_imposed { Majority::Imposed } else { Majority::Appointed })
    }
}
