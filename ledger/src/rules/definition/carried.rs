//! Definition part 9: keys that a ledger takes over from its predecessor, so that nobody has to request them again.
//! The fields call the predecessor the first round, but it may also be a ledger that is corrected or repeated.
//!
//! A verdict cannot read another ledger. The list is trusted because every founder signs its digest, after recomputing
//! it from their own audit of the first round ([`crate::state::State::keys_to_carry`]).

use super::Definition;
use crate::ids::{Digest, ElectionId, KeyId, PublicKey};
use crate::record::Scope;
use crate::rules::keys::{HolderClass, may_have};
use crate::sign;
use minicbor::{Decode, Encode};

/// The rules version that introduced carried keys. A carried key's permissions are checked against this version's
/// rules.
const CARRIED_KEYS_RULES: u32 = 4;

/// The number of zero bytes that start a [seat marker](CarriedKeys::seat_marker). Nobody can generate a key whose id
/// starts with this many.
const MARKER_ZEROS: usize = KeyId::LEN - 4;

/// A carried key: a key from the first round of the election, with the permissions that it had in that round.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct CarriedKey {
    /// The public key.
    #[n(0)]
    pub key: PublicKey,
    /// The role of the key's owner.
    #[n(1)]
    pub class: HolderClass,
    /// The scope within which the key may sign.
    #[n(2)]
    pub scope: Scope,
    /// The numbers of the record kinds that the key may sign, in ascending order.
    #[n(3)]
    pub kinds: Vec<u16>,
}

impl CarriedKey {
    /// Creates a carried key with the given permissions.
    #[must_use]
    pub const fn new(key: PublicKey, class: HolderClass, scope: Scope, kinds: Vec<u16>) -> Self {
        Self { key, class, scope, kinds }
    }
}

/// The keys that are carried over from an election's first round, as of one of that round's checkpoints. A long list is
/// split over several definition parts, each of which repeats all fields other than the key lists.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct CarriedKeys {
    /// The election id of the first round.
    #[n(0)]
    pub election: ElectionId,
    /// The size of the first-round checkpoint at which the keys were listed.
    #[n(1)]
    pub size: u64,
    /// The BLAKE3 root of the first-round checkpoint at which the keys were listed.
    #[n(2)]
    pub blake3_root: Digest,
    /// The ledger time from which the carried keys are valid in this election, in milliseconds.
    #[n(3)]
    pub valid_from_ms: u64,
    /// The last ledger time at which the carried keys are valid in this election, in milliseconds.
    #[n(4)]
    pub valid_until_ms: u64,
    /// The keys that were valid in the first round as of the checkpoint of size `size`, in ascending order of public
    /// key.
    #[n(5)]
    pub keys: Vec<CarriedKey>,
    /// The keys that had already been revoked in the first round when this list was made, in ascending order. They can
    /// never be registered in this election. The list may also have [seat markers](Self::seat_marker).
    #[n(6)]
    pub revoked: Vec<KeyId>,
}

impl CarriedKeys {
    /// Creates an empty list of carried keys for the given first-round checkpoint. By default, carried keys never
    /// expire.
    #[must_use]
    pub const fn new(election: ElectionId, size: u64, blake3_root: Digest) -> Self {
        Self {
            election,
            size,
            blake3_root,
            valid_from_ms: 0,
            valid_until_ms: crate::codec::INTEGER_MAX,
            keys: Vec::new(),
            revoked: Vec::new(),
        }
    }

    /// Returns whether this key was already revoked in the first round at the time the list of carried keys was made.
    #[must_use]
    pub fn is_revoked(&self, id: &KeyId) -> bool {
        self.revoked.binary_search(id).is_ok()
    }

    /// Returns the id by which the list of revoked keys marks a station that has lost a member's key. The list says
    /// nothing else about whose keys it has.
    #[must_use]
    pub fn seat_marker(station: u32) -> KeyId {
        KeyId(u128::from(station).to_be_bytes())
    }

    /// Iterates over the revoked keys, without the seat markers.
    pub fn revoked_keys(&self) -> impl Iterator<Item = &KeyId> {
        self.revoked.iter().filter(|id| !id.0.starts_with(&[0; MARKER_ZEROS]))
    }

    /// Returns whether this key is carried over.
    #[must_use]
    pub fn carries(&self, key: &PublicKey) -> bool {
        self.keys.binary_search_by_key(key, |carried| carried.key).is_ok()
    }

    /// Returns a copy of the header fields only, leaving the lists `keys` and `revoked` empty.
    pub(super) const fn header(&self) -> Self {
        let mut header = Self::new(self.election, self.size, self.blake3_root);
        header.valid_from_ms = self.valid_from_ms;
        header.valid_until_ms = self.valid_until_ms;
        header
    }

    /// Checks that every carried key's permissions are allowed by the complete definition, and that no key is listed as
    /// both carried and revoked.
    pub(super) fn check_against(&self, definition: &Definition) -> Result<(), String> {
        let is_allowed = |key: &&CarriedKey| {
            may_have(key.class, key.scope, &key.kinds, CARRIED_KEYS_RULES, Some(definition)).is_ok()
                && !self.is_revoked(&key.key.id())
        };
        match self.keys.iter().find(|key| !is_allowed(key)) {
            Some(key) => Err(format!("carried key {} is revoked or cannot have these permissions", key.key.id())),
            None => Ok(()),
        }
    }
}

impl Definition {
    pub(super) fn add_carried_keys(&mut self, part: CarriedKeys) -> Result<(), String> {
        let header = part.header();
        let earlier = self.carried_keys.as_deref().unwrap_or(&header);
        if earlier.header() != header || header.valid_from_ms > header.valid_until_ms {
            return Err("all carried keys must have one checkpoint and one valid period".to_owned());
        }
        let keys = earlier.keys.last().into_iter().chain(&part.keys);
        let revoked = earlier.revoked.last().into_iter().chain(&part.revoked);
        if !keys.is_sorted_by(|a, b| a.key < b.key) || !revoked.is_sorted_by(|a, b| a < b) {
            return Err("carried keys must be in ascending order, without duplicates".to_owned());
        }
        if let Some(key) = part.keys.iter().find(|key| !sign::is_acceptable(&key.key)) {
            return Err(format!("carried key {} is not an acceptable public key", key.key.id()));
        }
        let carried = self.carried_keys.get_or_insert_with(|| Box::new(header));
        carried.keys.extend(part.keys);
        carried.revoked.extend(part.revoked);
        Ok(())
    }

    /// Returns the keys carried over from the first round, if the definition lists any.
    #[must_use]
    pub fn carried_keys(&self) -> Option<&CarriedKeys> {
        self.carried_keys.as_deref()
    }
}
