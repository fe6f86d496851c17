//! Which keys hold a station's appointed seats, and the majority that they must form (since rules version 5).
//!
//! The first member keys that are registered for a unit take its seats, and a seat then passes only by a key
//! replacement. So no later registration or revocation can create a majority. Two organisations can still replace any
//! key, because a station must be able to continue after losing all of them. Such a key is *imposed*: it signs like any
//! other, but a protocol whose majority depends on it needs a confirmation.
//!
//! A mobile box that enrols with a computer of its own also gets keys for the members who go with it. They hold a
//! second set of seats for that box alone, if they are registered no later than its first device.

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
    fn original_keys(&self, unit: UnitId, class: HolderClass) -> Vec<(KeyId, &KeyEntry)> {
        let of_station = || self.signers.keys.of_station(unit.station).filter(move |(_, key)| key.class == class);
        let successors: BTreeSet<KeyId> = of_station().filter_map(|(id, _)| self.replacement_of(id)).collect();
        let originals =
            of_station().filter(|(id, key)| !successors.contains(id) && key.scope.covers(&Scope::Unit(unit)));
        let mut originals: Vec<(KeyId, &KeyEntry)> = originals.map(|(id, key)| (*id, key)).collect();
        originals.sort_unstable_by_key(|(id, key)| (key.leaf, *id));
        originals
    }

    /// Returns the key that now stands in for `original`, which is `original` itself unless it has been replaced.
    fn latest_successor(&self, original: KeyId) -> KeyId {
        std::iter::successors(Some(original), |key| self.replacement_of(key)).last().unwrap_or(original)
    }

    /// Returns the original keys of `class` for `unit`, divided into the groups that share a set of seats or machines.
    /// Only a mobile box's members form a second group.
    pub(crate) fn key_groups(&self, unit: UnitId, class: HolderClass) -> [Vec<(KeyId, &KeyEntry)>; 2] {
        let originals = self.original_keys(unit, class);
        if class != HolderClass::Member || !unit.is_mobile() {
            return [originals, Vec::new()];
        }
        let enrolled = self.original_keys(unit, HolderClass::Device).first().map_or(u64::MAX, |(_, key)| key.leaf);
        let goes_with_box = |key: &KeyEntry| key.scope == Scope::Unit(unit) && key.leaf <= enrolled;
        let (of_station, of_box) = originals.into_iter().partition(|(_, key)| !goes_with_box(key));
        [of_station, of_box]
    }

    fn seats_of(&self, station: u32) -> usize {
        self.election.as_ref().map_or(0, |election| self.definition.limits_of(election, station).seats as usize)
    }

    /// Returns the keys that hold the filled seats of `unit`, for each set of seats.
    fn seated_groups(&self, unit: UnitId) -> [Vec<KeyId>; 2] {
        let seats = self.seats_of(unit.station);
        let groups = self.key_groups(unit, HolderClass::Member);
        groups.map(|group| group.into_iter().take(seats).map(|(id, _)| self.latest_successor(id)).collect())
    }

    /// Returns the key that holds each filled seat of `unit`. The key may have been revoked.
    #[must_use]
    pub fn seated_keys(&self, unit: UnitId) -> Vec<KeyId> {
        self.seated_groups(unit).concat()
    }

    /// Returns how many member keys would take a seat if they were registered for `unit` now.
    #[must_use]
    pub fn vacant_seats(&self, unit: UnitId) -> usize {
        let is_new_box = unit.is_mobile() && self.original_keys(unit, HolderClass::Device).is_empty();
        self.seats_of(unit.station) - self.seated_groups(unit)[usize::from(is_new_box)].len()
    }

    /// Returns whether the appointed members of a box's station signed the record with a majority. The box's own
    /// members stand in for them only if too few of the station's keys may sign for the box.
    pub(in crate::rules) fn has_station_majority(&self, record: &Record, unit: UnitId) -> bool {
        let is_majority = |keys: usize| 2 * keys > self.seats_of(unit.station);
        let [of_room, _] = self.seated_groups(UnitId { unit: 1, ..unit });
        let [_, of_box] = self.seated_groups(unit);
        let covers_box =
            |id: &&KeyId| self.signers.keys.get(id).is_some_and(|key| key.scope.covers(&Scope::Unit(unit)));
        let seated = if is_majority(of_room.iter().filter(covers_box).count()) { of_room } else { of_box };
        is_majority(seated.iter().filter(|key| record.signers.contains(key) && !self.is_imposed(key)).count())
    }

    /// Checks that members signed the record, and under version 5 that they hold a majority of the seats. A record
    /// about a whole station is measured against the seats of its first unit.
    pub(in crate::rules) fn check_member_majority(&self, record: &Record) -> Result<Majority, Refusal> {
        self.check_member_quorum(record)?;
        if !self.has_rules_5() {
            return Ok(Majority::Appointed);
        }
        let unit = *self.units_of(record.scope).first().ok_or(Refusal::ScopeInvalid)?;
        let seats = self.seats_of(unit.station);
        let groups = self.seated_groups(unit);
        let has_majority = |with_imposed: bool| {
            let counts = |key: &&KeyId| record.signers.contains(key) && (with_imposed || !self.is_imposed(key));
            groups.iter().any(|seated| 2 * seated.iter().filter(counts).count() > seats)
        };
        if !has_majority(true) {
            let is_enforced = self.enforces(Guard::MajorityOfSeats);
            return if is_enforced { Err(Refusal::QuorumMissing) } else { Ok(Majority::Appointed) };
        }
        let is_imposed = !has_majority(false) && self.enforces(Guard::ImposedKeys);
        Ok(if is_imposed { Majority::Imposed } else { Majority::Appointed })
    }
}

/// Returns how many keys of `class` a unit should have. `originals` are the keys that it has, oldest first.
pub(crate) fn expected_keys(
    state: &State,
    unit: UnitId,
    class: HolderClass,
    originals: &[(KeyId, &KeyEntry)],
) -> usize {
    let Some(election) = state.election() else { return 0 };
    let limits = state.definition().limits_of(election, unit.station);
    match class {
        HolderClass::Member if state.has_rules_5() => limits.seats as usize,
        HolderClass::Member => originals.chunk_by(|a, b| a.1.leaf == b.1.leaf).next().map_or(0, <[_]>::len),
        HolderClass::Device => limits.desks as usize,
        _ => usize::from(state.has_scanner(unit)),
    }
}
