//! Carries keys from a ledger into its successor, and compares the keys of the two ledgers.

use super::{HolderClass, KeyEntry, SequenceWindow, may_have};
use crate::definition::{CarriedKey, CarriedKeys, Definition};
use crate::ids::{Digest, KeyId};
use crate::record::Scope;
use crate::state::State;
use crate::succession::{LinkKind, Predecessor};
use std::sync::Arc;

impl KeyEntry {
    /// Returns whether this key came from a Key or KeyReplacement record, and is not delegated. Only such keys are
    /// carried into a successor.
    const fn is_granted(&self) -> bool {
        !matches!(self.class, HolderClass::Organisation | HolderClass::Node | HolderClass::ShareHolder)
    }
}

impl State {
    /// Registers the definition's carried keys at `leaf`. A key that already has a role in this ledger keeps only that
    /// role.
    pub(in crate::rules) fn register_carried_keys(&mut self, leaf: u64) {
        let definition = Arc::clone(&self.definition);
        let Some(carried) = definition.carried_keys() else { return };
        for key in carried.keys.iter().filter(|key| !self.signers.nodes.holds_key(&key.key)) {
            self.signers.keys.insert_if_absent(key.key.id(), || KeyEntry {
                key: key.key,
                class: key.class,
                scope: key.scope,
                kinds: key.kinds.clone(),
                valid_from_ms: carried.valid_from_ms,
                valid_until_ms: carried.valid_until_ms,
                leaf,
                revoked: None,
                sequences: SequenceWindow::default(),
                device_counter: 0,
                delegation: None,
            });
        }
    }

    /// Returns the keys to carry over from this ledger, at its current size, into the election `successor`.
    ///
    /// A key is carried over if a Key record registered it, it is currently valid, and its scope exists in the
    /// successor. A constituency or territory must have the same number and name in both, and a station the same number
    /// and code. Since rules version 6, a member's key must also hold a seat and not be imposed, because the successor
    /// trusts it like a first key. The revoked keys include those that this ledger has taken over itself.
    #[must_use]
    pub fn keys_to_carry(&self, successor: &Definition) -> CarriedKeys {
        let root = Digest(*self.head().roots.blake3.as_bytes());
        let mut carried = CarriedKeys::new(self.election_id(), self.size().get(), root);
        carried.revoked.extend(self.definition.carried_keys().into_iter().flat_map(CarriedKeys::revoked_keys));
        for (id, entry) in self.signers.keys.iter().filter(|(_, entry)| entry.is_granted()) {
            if entry.revoked.is_some() {
                carried.revoked.push(*id);
            } else if (entry.valid_from_ms..=entry.valid_until_ms).contains(&self.log.time_ms)
                && self.keeps_scope(entry, successor)
                && (entry.class != HolderClass::Member || !self.has_rules_6() || self.is_appointed(id, entry))
            {
                carried.keys.push(CarriedKey::new(entry.key, entry.class, entry.scope, entry.kinds.clone()));
            }
        }
        carried.keys.sort_unstable_by_key(|key| key.key);
        carried.revoked.sort_unstable();
        carried
    }

    /// Adds a seat marker to `carried` for each station that loses the key of a seat, or has lost one before. A
    /// correction and a repeat election need the markers, because most of their stations may not have enrolled yet.
    pub fn mark_vacated_seats(&self, carried: &mut CarriedKeys, successor: &Definition) {
        let loses_seat = |station: u32| {
            let units = self.units_of(Scope::Station(station)).into_iter().filter(|unit| successor.has_unit(*unit));
            let mut seated = units.flat_map(|unit| self.seated_keys(unit));
            seated.any(|id| self.signers.keys.get(&id).is_none_or(|entry| !carried.carries(&entry.key)))
        };
        let kept = self.definition.stations().keys().copied().filter(|station| self.keeps_station(*station, successor));
        let vacated = kept.filter(|station| self.has_vacated_seats(*station) || loses_seat(*station));
        let markers: Vec<KeyId> = vacated.map(CarriedKeys::seat_marker).collect();
        carried.revoked.extend(markers);
        carried.revoked.sort_unstable();
    }

    /// Returns whether an earlier ledger may have taken seats from this station's members. Such seats go to whoever is
    /// registered first here, so only the carried keys are known to be the members' own.
    pub(crate) fn has_vacated_seats(&self, station: u32) -> bool {
        let Some(carried) = self.definition.carried_keys() else { return false };
        let predecessor = self.election.as_ref().and_then(|one| Predecessor::from_origin(&one.origin_prefix));
        match predecessor.map(|predecessor| predecessor.kind) {
            Some(LinkKind::Correction | LinkKind::RepeatElection) => {
                carried.is_revoked(&CarriedKeys::seat_marker(station))
            }
            Some(LinkKind::SecondRound) | None => !carried.revoked.is_empty(),
        }
    }

    /// Returns this ledger's unrevoked keys that `successor` does not carry over, except those of organisations, nodes
    /// and holders.
    pub fn list_lost_keys<'a>(&'a self, successor: &'a Definition) -> impl Iterator<Item = (&'a KeyId, &'a KeyEntry)> {
        let is_carried = move |entry: &KeyEntry| successor.carried_keys().is_some_and(|all| all.carries(&entry.key));
        self.signers.keys.iter().filter(move |(_, key)| key.is_granted() && key.revoked.is_none() && !is_carried(key))
    }

    fn is_appointed(&self, id: &KeyId, member: &KeyEntry) -> bool {
        let Some(unit) = self.units_of(member.scope).first().copied() else { return false };
        !self.is_imposed(id)
            && self.seated_keys(unit).contains(id)
            && (!self.has_vacated_seats(unit.station) || self.stands_for_carried_key(id, unit.station))
    }

    /// Returns whether a station's key was carried into this ledger, or has replaced one that was.
    fn stands_for_carried_key(&self, id: &KeyId, station: u32) -> bool {
        let is_carried = |entry: &KeyEntry| self.definition.carried_keys().is_some_and(|all| all.carries(&entry.key));
        self.signers.keys.of_station(station).filter(|(_, entry)| is_carried(entry)).any(|(original, _)| {
            std::iter::successors(Some(*original), |key| self.replacement_of(key)).any(|key| key == *id)
        })
    }

    fn keeps_station(&self, station: u32, successor: &Definition) -> bool {
        successor.station(station).is_some() && successor.station_code(station) == self.definition.station_code(station)
    }

    fn keeps_scope(&self, entry: &KeyEntry, successor: &Definition) -> bool {
        let title_in = |definition: &Definition| match (entry.territory(), entry.scope) {
            (Some(number), _) => definition.territory(number).map(|territory| territory.title.clone()),
            (None, Scope::Constituency(number)) => definition.constituency(number).map(|one| one.title.clone()),
            (None, _) => None,
        };
        title_in(&self.definition) == title_in(successor)
            && entry.scope.station().is_none_or(|station| self.keeps_station(station, successor))
            && may_have(entry.class, entry.scope, &entry.kinds, self.rules(), Some(successor)).is_ok()
    }

    /// Returns the keys that `first_round` has revoked but this ledger has not, each with the leaf of its revocation in
    /// the first round. Any organisation can copy those revocations into this ledger
    /// ([`crate::kinds::CarriedRevocation`]).
    #[must_use]
    pub fn uncopied_revocations(&self, first_round: &Self) -> Vec<(KeyId, u64)> {
        let valid_here = self.signers.keys.iter().filter(|(_, entry)| entry.is_granted() && entry.revoked.is_none());
        let revoked_at = |id| first_round.signers.keys.get(id).filter(|entry| entry.is_granted())?.revoked;
        valid_here.filter_map(|(id, _)| Some((*id, revoked_at(id)?))).collect()
    }
}
