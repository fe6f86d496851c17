//! Looks up registered keys for authentication without holding up apply.

use std::sync::Arc;

use tamga_ledger::ids::KeyId;
use tamga_ledger::sign::VerificationKey;
use tamga_ledger::state::State;
use tamga_ledger::submission::{KeyRing, KeySource, RandomnessSource};

use super::lock::Lock;

/// A cache of signers' public keys that locks the judging state only for each lookup. Verifying a signature takes
/// thirty times as long as a lookup, and must not block a writer.
///
/// Keys are only ever added, and an id is the hash of its key, so lookups at different times agree. A key that has been
/// found is cached with its curve point.
#[derive(Debug, Clone)]
pub(crate) struct KeyCache {
    state: Arc<Lock<State>>,
    found: Arc<Lock<KeyRing>>,
    /// The rules version, taken from the pinned genesis record because records may be checked before the state has read
    /// that record.
    rules: u32,
    /// The randomness for batch verification of signatures.
    pub(crate) randomness: RandomnessSource,
}

impl KeyCache {
    /// Creates an empty cache for a ledger that is judged by this version of the rules.
    pub(crate) fn new(state: Arc<Lock<State>>, rules: u32, randomness: RandomnessSource) -> Self {
        Self { state, found: Arc::default(), rules, randomness }
    }
}

impl KeySource for KeyCache {
    fn find(&self, id: &KeyId) -> Option<VerificationKey> {
        if let Some(key) = self.found.read().find(id) {
            return Some(key);
        }
        let key = self.state.read().find(id)?;
        // Do this after releasing the lock, because it takes as long as verifying a signature.
        let key = key.for_many();
        self.found.write().insert(*id, key);
        Some(key)
    }

    fn rules(&self) -> u32 {
        self.rules
    }
}
