//! The keys that the ledger has registered, revoked or replaced, with a receipt for each registration.
//!
//! The index lives in memory, and is rebuilt from the ledger at each start.

use parking_lot::RwLock;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use tamga_author::registry::scan_accepted;
use tamga_enrolment::{HexBytes, RegistryPin, member_scope};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{ElectionId, KeyId, PublicKey};
use tamga_ledger::kinds::{Content, HolderClass, Kind};
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::tree::LeafIndex;
use tamga_verify::verify::{VerifiedSource, VerifyError, prove_entry};

/// A key's status in the ledger for a particular role: unregistered, valid or revoked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum KeyStatus {
    Unregistered,
    Valid,
    Revoked,
}

struct IndexedKey {
    key: PublicKey,
    class: HolderClass,
    scope: Scope,
    leaf: u64,
}

#[derive(Default)]
pub(super) struct KeyIndex {
    keys: BTreeMap<KeyId, IndexedKey>,
    /// The keys in `keys`, by role and scope.
    by_place: BTreeMap<(HolderClass, Scope), BTreeSet<KeyId>>,
    /// The keys that a second round carries over from the first, by role and scope. Carried keys have no registration
    /// receipts.
    carried: BTreeMap<(HolderClass, Scope), Vec<KeyId>>,
    /// The revoked keys, each with the leaf of the record that revoked it.
    revoked: BTreeMap<KeyId, u64>,
    registry_keys: Vec<PublicKey>,
    /// The receipt of each record that has been applied, by leaf.
    receipts: BTreeMap<u64, HexBytes>,
    /// The size of the largest checkpoint read so far, and the history of governance decisions as of that checkpoint.
    history: (u64, HexBytes),
}

impl KeyIndex {
    /// Creates an index that contains only the keys carried over from the first round, as listed in `definition`.
    pub(super) fn new(definition: &Definition) -> Self {
        let mut index = Self::default();
        for carried in definition.carried_keys().into_iter().flat_map(|carried| &carried.keys) {
            index.carried.entry((carried.class, carried.scope)).or_default().push(carried.key.id());
            if carried.class == HolderClass::Registry {
                index.registry_keys.push(carried.key);
            }
        }
        index
    }

    /// Applies the records from leaf `from` up to the source's checkpoint, and returns the leaf to continue from.
    pub(super) fn update(
        index: &RwLock<Self>,
        opened: &VerifiedSource<'_>,
        from: u64,
        progress: impl FnMut(u64, u64),
    ) -> Result<u64, VerifyError> {
        let size = opened.size().get();
        // The history comes first, because a station needs it to verify the receipts.
        let mut written = index.write();
        if size > written.history.0 {
            written.history = (size, HexBytes(opened.history.to_bytes()));
        }
        drop(written);
        let apply = |leaf: LeafIndex, entry: Vec<u8>, record: &Record| {
            let is_applied = index.read().receipts.contains_key(&leaf.get());
            if !is_applied {
                let (receipt, _) = prove_entry(opened, leaf, entry)?;
                index.write().apply(leaf.get(), record, receipt.to_bytes());
            }
            Ok(ControlFlow::Continue(()))
        };
        scan_accepted(opened, &[Kind::Key, Kind::KeyRevocation, Kind::KeyReplacement], from, apply, progress)?;
        Ok(from.max(size))
    }

    fn apply(&mut self, leaf: u64, record: &Record, receipt: Vec<u8>) {
        if self.receipts.insert(leaf, HexBytes(receipt)).is_some() {
            return;
        }
        for granted in Content::granted_keys(record) {
            let Some(class) = granted.class.known() else { continue };
            self.insert(IndexedKey { key: granted.key, class, scope: granted.scope, leaf });
            if class == HolderClass::Registry && granted.replaces.is_none() {
                self.registry_keys.push(granted.key);
            }
        }
        self.revoked.extend(Content::revoked_keys(record).into_iter().map(|id| (id, leaf)));
    }

    fn insert(&mut self, indexed: IndexedKey) {
        let id = indexed.key.id();
        self.by_place.entry((indexed.class, indexed.scope)).or_default().insert(id);
        self.keys.insert(id, indexed);
    }

    /// Iterates over the keys that this ledger has registered in the given role, each with the leaf of its record. This
    /// includes revoked keys, but no carried ones.
    pub(super) fn registered_keys(&self, class: HolderClass, scope: Scope) -> impl Iterator<Item = (KeyId, u64)> + '_ {
        self.by_place.get(&(class, scope)).into_iter().flatten().filter_map(|id| Some((*id, self.keys.get(id)?.leaf)))
    }

    /// Iterates over the [registered keys](Self::registered_keys) that are not revoked.
    pub(super) fn valid_keys(&self, class: HolderClass, scope: Scope) -> impl Iterator<Item = KeyId> + '_ {
        self.registered_keys(class, scope).map(|(id, _)| id).filter(|id| !self.revoked.contains_key(id))
    }

    /// Returns the valid keys that this ledger has registered for a unit's members.
    pub(super) fn valid_member_keys(&self, unit: UnitId) -> Vec<PublicKey> {
        let ids = self.valid_keys(HolderClass::Member, member_scope(unit));
        ids.filter_map(|id| Some(self.keys.get(&id)?.key)).collect()
    }

    /// Returns the status of a key in the given role. A key that is registered in another role, such as an observer's,
    /// counts as unregistered.
    pub(super) fn status(&self, key: &PublicKey, class: HolderClass, scope: Scope) -> KeyStatus {
        let id = key.id();
        let is_registered = self.keys.get(&id).is_some_and(|found| found.class == class && found.scope == scope);
        let is_carried = self.carried.get(&(class, scope)).is_some_and(|carried| carried.contains(&id));
        if !is_registered && !is_carried {
            KeyStatus::Unregistered
        } else if self.revoked.contains_key(&id) {
            KeyStatus::Revoked
        } else {
            KeyStatus::Valid
        }
    }

    /// Returns the receipts for the given keys and for the registry's keys: the revocation of each revoked key, and the
    /// registration of each other key.
    pub(super) fn receipts_for(&self, keys: impl Iterator<Item = PublicKey>) -> Vec<HexBytes> {
        let ids = keys.chain(self.registry_keys.iter().copied()).map(|key| key.id());
        let leaf_of = |id: KeyId| self.revoked.get(&id).copied().or_else(|| Some(self.keys.get(&id)?.leaf));
        let leaves: BTreeSet<u64> = ids.filter_map(leaf_of).collect();
        leaves.iter().filter_map(|leaf| self.receipts.get(leaf).cloned()).collect()
    }

    /// Returns the status of the registry key that signed an instance's TLS key.
    pub(super) fn registry_status(&self, pin: &RegistryPin, election: &ElectionId) -> KeyStatus {
        match self.registry_keys.iter().find(|key| pin.is_signed_by(election, [*key])) {
            None => KeyStatus::Unregistered,
            Some(key) if self.revoked.contains_key(&key.id()) => KeyStatus::Revoked,
            Some(_) => KeyStatus::Valid,
        }
    }

    /// Iterates over the first round's keys that are still valid in the given role.
    pub(super) fn valid_carried_keys(&self, class: HolderClass, scope: Scope) -> impl Iterator<Item = KeyId> + '_ {
        self.carried.get(&(class, scope)).into_iter().flatten().copied().filter(|id| !self.revoked.contains_key(id))
    }

    /// Returns the size of the largest checkpoint read so far.
    pub(super) const fn ledger_size(&self) -> u64 {
        self.history.0
    }

    pub(super) const fn history(&self) -> &HexBytes {
        &self.history.1
    }
}
