//! Looks up registered keys for authentication without holding up apply.

use std::sync::Arc;

use tamga_ledger::ids::{KeyId, Signature};
use tamga_ledger::kinds::HolderClass;
use tamga_ledger::sign::{Domain, KeyTable, VerificationKey};
use tamga_ledger::state::State;
use tamga_ledger::submission::{KeyRing, KeySource, RandomnessSource};

use super::lock::Lock;

/// The maximum number of registry keys that get a [`KeyTable`], at 640 KiB each.
const TABLES_MAX: usize = 8;

/// A cache of signers' public keys. It locks the judging state only while looking up a key. Signature verification
/// takes about thirty times as long as a lookup, and runs without the lock so that it never blocks a writer.
///
/// Cached keys never go stale, because keys are never removed and a key's id is its hash.
#[derive(Debug, Clone)]
pub(crate) struct KeyCache {
    state: Arc<Lock<State>>,
    found: Arc<Lock<KeyRing>>,
    /// Tables for the registry's keys. These few keys attest every voter, so they make half of all signatures.
    tables: Arc<Lock<Vec<KeyTable>>>,
    /// The rules version. It comes from the pinned genesis record, because signatures may be checked before the judging
    /// state has processed any entry.
    rules: u32,
    /// The randomness for batch verification of signatures.
    pub(crate) randomness: RandomnessSource,
}

impl KeyCache {
    /// Creates an empty key cache for a ledger that uses the rules version `rules`.
    pub(crate) fn new(state: Arc<Lock<State>>, rules: u32, randomness: RandomnessSource) -> Self {
        Self { state, found: Arc::default(), tables: Arc::default(), rules, randomness }
    }

    fn add_table(&self, key: VerificationKey) {
        let mut tables = self.tables.write();
        if tables.len() < TABLES_MAX && !tables.iter().any(|table| table.is_for(&key)) {
            tables.extend(KeyTable::new(key));
        }
    }
}

impl KeySource for KeyCache {
    fn find(&self, id: &KeyId) -> Option<VerificationKey> {
        if let Some(key) = self.found.read().find(id) {
            return Some(key);
        }
        let (key, class) = self.state.read().key(id).map(|entry| (entry.key, entry.class))?;
        // Do this after releasing the lock, because it takes longer than verifying a signature.
        if class == HolderClass::Registry {
            self.add_table(VerificationKey::new(&key));
        }
        self.found.write().extend([(id, &key)]);
        self.found.read().find(id)
    }

    fn rules(&self) -> u32 {
        self.rules
    }

    fn verify_signature(&self, key: &VerificationKey, domain: Domain, bytes: &[u8], signature: &Signature) -> bool {
        if domain == Domain::Attestation
            && let Some(table) = self.tables.read().iter().find(|table| table.is_for(key))
        {
            return table.verify(domain, bytes, signature);
        }
        key.verify(domain, bytes, signature)
    }
}

#[cfg(test)]
mod tests {
    use tamga_ledger::ids::ElectionId;
    use tamga_ledger::sign::{public_key, sign};
    use tamga_ledger::submission::authenticate;

    use super::*;
    use crate::testing::{TestElection, device_key, registry_key};
    use tamga_ledger::judge::RULES_VERSION;

    #[test]
    fn precomputed_table_is_used_only_for_the_registry_key() {
        let now_ms = 1_800_000_000_000;
        let election = TestElection::new(2, 1, 1, now_ms);
        let mut state = State::empty();
        state.integrate(now_ms, authenticate(&election.genesis().to_bytes(), &ElectionId::ZERO, &state).unwrap());
        for record in election.preparation() {
            state.integrate(now_ms, authenticate(&record, &election.id(), &state).unwrap());
        }
        let cache = KeyCache::new(Arc::new(Lock::new(state)), RULES_VERSION, RandomnessSource::Public);
        let secrets = [registry_key(), device_key(1)];
        let keys = secrets.each_ref().map(|secret| cache.find(&public_key(secret).id()).unwrap());
        let tables: Vec<_> = cache.tables.read().iter().map(|table| keys.map(|key| table.is_for(&key))).collect();
        assert_eq!(tables, [[true, false]]);
        for (signer, secret) in secrets.iter().enumerate() {
            let signature = sign(secret, Domain::Attestation, b"a voter");
            for (claimed, key) in keys.iter().enumerate() {
                assert_eq!(cache.verify_signature(key, Domain::Attestation, b"a voter", &signature), signer == claimed);
                assert!(!cache.verify_signature(key, Domain::Attestation, b"another voter", &signature));
            }
        }
    }
}
