//! The keys of each station's members, against which a reader's browser checks a printed protocol.

use std::collections::BTreeMap;

use minicbor::{Decode, Encode};
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::kinds::{Content, GrantedKey, HolderClass};
use tamga_ledger::record::{Record, Scope};

/// A member's key, and the record that registered it.
#[derive(Debug, Clone, Copy, Encode, Decode)]
pub(crate) struct MemberKey {
    #[n(0)]
    pub(crate) key: PublicKey,
    #[n(1)]
    pub(crate) scope: Scope,
    #[n(2)]
    pub(crate) leaf: u64,
}

/// The members' keys that records have registered or revoked. A second round's definition carries further keys.
#[derive(Debug, Default, Encode, Decode)]
pub(crate) struct MemberKeys {
    #[n(0)]
    by_station: BTreeMap<u32, Vec<MemberKey>>,
    /// The leaf at which each key of any class was revoked.
    #[n(1)]
    revoked: BTreeMap<KeyId, u64>,
}

impl MemberKeys {
    /// Notes the keys that an accepted record registers, replaces or revokes.
    pub(super) fn learn(&mut self, leaf: u64, record: &Record) {
        for GrantedKey { key, class, scope, .. } in Content::granted_keys(record) {
            if let Some(station) = scope.station().filter(|_| class == HolderClass::Member) {
                self.by_station.entry(station).or_default().push(MemberKey { key, scope, leaf });
            }
        }
        for id in Content::revoked_keys(record) {
            self.revoked.entry(id).or_insert(leaf);
        }
    }

    /// Returns a station's keys in the order of their registration.
    pub(crate) fn station(&self, station: u32) -> &[MemberKey] {
        self.by_station.get(&station).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn revoked_at(&self, id: &KeyId) -> Option<u64> {
        self.revoked.get(id).copied()
    }

    /// Returns whether one of the station's keys was registered or revoked at `leaf` or later.
    pub(crate) fn has_changed_since(&self, station: u32, leaf: u64) -> bool {
        let is_revoked_since = |one: &MemberKey| self.revoked_at(&one.key.id()).is_some_and(|at| at >= leaf);
        self.station(station).iter().any(|one| one.leaf >= leaf || (!self.revoked.is_empty() && is_revoked_since(one)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::ids::{ElectionId, Nonce};
    use tamga_ledger::kinds::{Body, CarriedRevocation, Code, KeyRevocation};

    fn record(body: &impl Body) -> Record {
        Record::draft_for(ElectionId::ZERO, Scope::Election, &[], 1, Nonce([0; 16]), body)
    }

    #[test]
    fn revocation_copied_from_the_first_round_counts_like_a_direct_one() {
        let revoke = |key: u8| KeyRevocation { keys: vec![KeyId([key; 16])], reason: Code::from_number(1) };
        let copy = CarriedRevocation { revocation: revoke(2), genesis: vec![], history: vec![], receipt: vec![] };
        let mut members = MemberKeys::default();
        members.learn(7, &record(&revoke(1)));
        members.learn(8, &record(&copy));
        assert_eq!([1, 2, 3].map(|key| members.revoked_at(&KeyId([key; 16]))), [Some(7), Some(8), None]);
    }
}
