//! Looks up registered keys for authentication without holding up apply.

use std::sync::Arc;

use tamga_ledger::ids::KeyId;
use tamga_ledger::sign::VerificationKey;
use tamga_ledger::state::State;
use tamga_ledger::submission::{KeyRing, KeySource, RandomnessSource};

use super::lock::Lock;

/// A cache of signers' public keys. It locks the judging state only while looking up a key. Signature verification
/// takes about thirty times as long as a lookup, and runs without the lock so that it never blocks a writer.
///
/// Cached keys never go stale, because keys are never removed and a key's id is its hash. Each key is cached together
/// with its decoded curve point.
#[derive(Debug, Clone)]
pub(crate) struct KeyCache {
    state: Arc<Lock<State>>,
    found: Arc<Lock<KeyRing>>,
    /// The rules version. It comes from the pinned genesis record, because signatures may be checked before the judging
    /// state has processed any entry.
    rules: u32,
    /// The randomness for batch verification of signatures.
    pub(crate) randomness: RandomnessSource,
}

impl KeyCache {
    /// Creates an empty key cache for a ledger that uses the rules version `rules`.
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
