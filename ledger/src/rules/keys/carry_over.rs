//! Carries keys from a first round into the second, and compares the keys of the two ledgers.

use super::{HolderClass, KeyEntry, SequenceWindow, may_have};
use crate::definition::{CarriedKey, CarriedKeys, Definition};
use crate::ids::{Digest, KeyId};
use crate::record::Scope;
use crate::state::State;
use std::sync::Arc;

impl KeyEntry {
    /// Returns whether this key came from a Key or KeyReplacement record, and is not delegated. Only such keys are
    /// carried into a second round.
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

    /// Returns the keys to carry over from this ledger, at its current size, into the election `second_round`.
    ///
    /// A key is carried over if a Key record registered it, it is currently valid, and its scope exists in the second
    /// round. A constituency or territory must have the same number and name in both rounds. Since rules version 6, a
    /// member's key must also hold a seat and not be imposed, because the second round trusts it like a first key.
    #[must_use]
    pub fn keys_to_carry(&self, second_round: &Definition) -> CarriedKeys {
        let root = Digest(*self.head().roots.blake3.as_bytes());
        let mut carried = CarriedKeys::new(self.election_id(), self.size().get(), root);
        for (id, entry) in self.signers.keys.iter().filter(|(_, entry)| entry.is_granted()) {
            if entry.revoked.is_some() {
                carried.revoked.push(*id);
            } else if (entry.valid_from_ms..=entry.valid_until_ms).contains(&self.log.time_ms)
                && self.keeps_scope(entry, second_round)
                && (entry.class != HolderClass::Member || !self.has_rules_6() || self.is_appointed(id, entry))
            {
                carried.keys.push(CarriedKey::new(entry.key, entry.class, entry.scope, entry.kinds.clone()));
            }
        }
        carried.keys.sort_unstable_by_key(|key| key.key);
        carried
    }

    fn is_appointed(&self, id: &KeyId, member: &KeyEntry) -> bool {
        !self.is_imposed(id)
            && self.units_of(member.scope).first().is_some_and(|unit| self.seated_keys(*unit).contains(id))
    }

    fn keeps_scope(&self, entry: &KeyEntry, second_round: &Definition) -> bool {
        let title_in = |definition: &Definition| match (entry.territory(), entry.scope) {
            (Some(number), _) => definition.territory(number).map(|territory| territory.title.clone()),
            (None, Scope::Constituency(number)) => definition.constituency(number).map(|one| one.title.clone()),
            (None, _) => None,
        };
        title_in(&self.definition) == title_in(second_round)
            && may_have(entry.class, entry.scope, &entry.kinds, self.rules(), Some(second_round)).is_ok()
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
