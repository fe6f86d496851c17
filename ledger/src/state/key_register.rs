//! The registered keys, indexed by station so that judging a protocol need not scan the keys of the whole country.

use super::KeyEntry;
use crate::ids::KeyId;
use crate::record::{Scope, UnitId};
use minicbor::encode::{self, Write};
use minicbor::{Decode, Decoder, Encode, Encoder, decode};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;

/// All registered keys by id. Only that map is saved, and the index is rebuilt when it is loaded.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct KeyRegister {
    entries: BTreeMap<KeyId, KeyEntry>,
    /// The key ids by station. Keys with a wider scope are listed under `None`.
    by_station: BTreeMap<Option<u32>, BTreeSet<KeyId>>,
}

impl KeyRegister {
    /// Registers a key, replacing any entry with the same id.
    pub(crate) fn insert(&mut self, id: KeyId, entry: KeyEntry) {
        let station = entry.scope.station();
        if let Some(replaced) = self.entries.insert(id, entry) {
            self.by_station.entry(replaced.scope.station()).or_default().remove(&id);
        }
        self.by_station.entry(station).or_default().insert(id);
    }

    /// Registers a key unless it is already registered.
    pub(crate) fn insert_if_absent(&mut self, id: KeyId, entry: impl FnOnce() -> KeyEntry) {
        if !self.entries.contains_key(&id) {
            self.insert(id, entry());
        }
    }

    /// Returns a key's entry for updating. The caller must not change its scope.
    pub(crate) fn get_mut(&mut self, id: &KeyId) -> Option<&mut KeyEntry> {
        self.entries.get_mut(id)
    }

    /// Iterates over the keys whose scope is `station` or one of its units, including revoked keys.
    pub(crate) fn of_station(&self, station: u32) -> impl Iterator<Item = (&KeyId, &KeyEntry)> {
        self.by_station.get(&Some(station)).into_iter().flatten().filter_map(|id| self.entries.get_key_value(id))
    }

    /// Iterates over the keys whose scope is wider than a station, including revoked keys.
    pub(crate) fn above_stations(&self) -> impl Iterator<Item = (&KeyId, &KeyEntry)> {
        self.by_station.get(&None).into_iter().flatten().filter_map(|id| self.entries.get_key_value(id))
    }

    /// Iterates over the unrevoked keys whose scope covers `unit`, in ascending order of id.
    pub(crate) fn covering(&self, unit: UnitId) -> impl Iterator<Item = (&KeyId, &KeyEntry)> {
        let ids_of = |station| self.by_station.get(&station).into_iter().flatten();
        itertools::merge(ids_of(None), ids_of(Some(unit.station)))
            .filter_map(|id| self.entries.get_key_value(id))
            .filter(move |(_, key)| key.revoked.is_none() && key.scope.covers(&Scope::Unit(unit)))
    }
}

impl Deref for KeyRegister {
    type Target = BTreeMap<KeyId, KeyEntry>;

    fn deref(&self) -> &Self::Target {
        &self.entries
    }
}

impl<C> Encode<C> for KeyRegister {
    fn encode<W: Write>(&self, encoder: &mut Encoder<W>, context: &mut C) -> Result<(), encode::Error<W::Error>> {
        self.entries.encode(encoder, context)
    }
}

impl<'b, C> Decode<'b, C> for KeyRegister {
    fn decode(decoder: &mut Decoder<'b>, context: &mut C) -> Result<Self, decode::Error> {
        let mut register = Self::default();
        for item in decoder.map_iter_with(context)? {
            let (id, entry) = item?;
            register.insert(id, entry);
        }
        Ok(register)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::PublicKey;
    use crate::kinds::HolderClass;

    #[test]
    fn the_index_agrees_with_a_full_scan_and_is_not_saved() {
        let units = [(1, 1), (1, 2), (2, 1), (3, 1)].map(|(station, unit)| UnitId { station, unit });
        let mut scopes = vec![Scope::Election, Scope::Constituency(1), Scope::Station(1), Scope::Station(2)];
        scopes.extend(units[..3].iter().copied().map(Scope::Unit));
        let mut register = KeyRegister::default();
        // The last twenty entries replace earlier ones that had other scopes.
        for (number, scope) in (0..60_u8).zip(scopes.into_iter().cycle()) {
            let key = PublicKey([number % 40; 32]);
            let entry = KeyEntry::for_whole_election(key, HolderClass::Member, Vec::new(), 0);
            register.insert(key.id(), KeyEntry { scope, revoked: number.is_multiple_of(5).then_some(1), ..entry });
        }
        let saved = minicbor::to_vec(&register).unwrap();
        assert_eq!(saved, minicbor::to_vec(&register.entries).unwrap());
        let loaded: KeyRegister = decode(&saved).unwrap();
        for unit in units {
            let covers = |key: &KeyEntry| key.revoked.is_none() && key.scope.covers(&Scope::Unit(unit));
            let scanned: Vec<_> = register.iter().filter(|(_, key)| covers(key)).collect();
            assert!(scanned.len() > 1);
            assert_eq!(register.covering(unit).collect::<Vec<_>>(), scanned);
            assert_eq!(loaded.covering(unit).collect::<Vec<_>>(), scanned);
        }
    }
}
