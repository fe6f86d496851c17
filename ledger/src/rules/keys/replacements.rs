//! The rules for replacing the key of a station's member, device or scanner (since rules version 4).

use super::grants::{check_signers, check_unregistered, late_members_flag};
use super::{GRANTS_MAX, HolderClass, KeyEntry, KeyGrant, KeyRevocation, Majority, SequenceWindow};
use crate::code::Code;
use crate::ids::{KeyId, PublicKey, Signature};
use crate::record::{Record, Scope};
use crate::rules::denial::{Denial, require};
use crate::rules::{Context, Decision, accept};
use crate::sign::{self, Domain};
use crate::state::State;
use crate::verdict::Refusal;
use itertools::Itertools as _;
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};
use tamga_proof::governance::RotationReason;

/// The maximum number of keys that a station's own members may replace. The limit is needed because every node stores
/// all keys.
pub const MEMBER_REPLACEMENTS_MAX: usize = 64;

/// A record that revokes keys and registers a successor for each, so that a station never has more valid keys than
/// before. Scope: the station, or a unit if all the keys belong to that unit.
///
/// The record is signed either by a quorum of the members whose keys are not being replaced, or by two organisations.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct KeyReplacement {
    /// The key replacements, sorted by the id of the old key. There must be between 1 and 64.
    #[n(0)]
    pub keys: Vec<ReplacementKey>,
    /// Why the keys are replaced.
    #[n(1)]
    pub reason: Code<RotationReason>,
}

body!(KeyReplacement, KeyReplacement);

/// A new key and the key that it replaces. The new key inherits the old key's permissions and period of validity.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct ReplacementKey {
    /// The key to revoke. It may already be revoked, but must not have been replaced before.
    #[n(0)]
    pub old: KeyId,
    /// The new public key.
    #[n(1)]
    pub key: PublicKey,
    /// The class of both the old and the new key. The record repeats the class and the scope so that the new key's
    /// owner can be identified from this record alone.
    #[n(2)]
    pub class: Code<HolderClass>,
    /// The scope of the old key, which the new key must share.
    #[n(3)]
    pub scope: Scope,
    /// The new key's signature over [`KeyGrant::possession_message`].
    #[n(4)]
    pub possession: Signature,
}

impl KeyReplacement {
    /// Returns the revocation of the old keys that this key replacement implies.
    #[must_use]
    pub fn revocation(&self) -> KeyRevocation {
        KeyRevocation { keys: self.keys.iter().map(|key| key.old).collect(), reason: self.reason }
    }
}

/// The part of the ledger state that tracks replaced keys.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct Replacements {
    /// Maps each replaced key to its replacement.
    #[n(0)]
    successors: BTreeMap<KeyId, KeyId>,
    /// The number of keys that each station's own members have replaced.
    #[n(1)]
    by_members: BTreeMap<u32, usize>,
    /// The new keys that no majority of appointed members chose (rules version 5).
    #[n(2)]
    imposed: Option<BTreeSet<KeyId>>,
}

impl State {
    /// Returns the key that replaced `old`, if any. That key may have been replaced in turn.
    #[must_use]
    pub fn replacement_of(&self, old: &KeyId) -> Option<KeyId> {
        self.signers.replacements.as_ref()?.successors.get(old).copied()
    }

    /// Returns whether `key` replaced another without a majority of the station's appointed members. Always false
    /// before rules version 5.
    pub(crate) fn is_imposed(&self, key: &KeyId) -> bool {
        self.signers
            .replacements
            .as_ref()
            .and_then(|all| all.imposed.as_ref())
            .is_some_and(|imposed| imposed.contains(key))
    }
}

pub(in crate::rules) fn decide_replacement(
    state: &State,
    body: &KeyReplacement,
    &Context { record, .. }: &Context<'_>,
) -> Decision {
    let station = record.scope.station().ok_or(Refusal::ScopeInvalid)?;
    let is_member = |id| state.signers.keys.get(id).is_some_and(|key| key.class == HolderClass::Member);
    let is_by_members = record.signers.iter().any(is_member);
    let mut majority = Majority::Imposed;
    if is_by_members {
        majority = check_members(state, record, station, body)?;
    } else if state.check_quorum(record).is_err() || state.check_two_organisations(record).is_err() {
        check_signers(state, record, [record.scope], true)?;
    }
    let is_ascending = body.keys.is_sorted_by(|a, b| a.old < b.old);
    require((1..=GRANTS_MAX).contains(&body.keys.len()) && is_ascending, "keys")?;
    require(body.keys.iter().map(|new| new.key).all_unique(), "keys")?;
    body.reason.known().ok_or(Denial::field("reason"))?;
    let check = |new: &ReplacementKey| Ok((new.old, check_key(state, record.scope, new)?));
    let entries: Vec<(KeyId, KeyEntry)> = body.keys.iter().map(check).collect::<Result<_, Denial>>()?;
    let flag = late_members_flag(state, entries.iter().map(|(_, entry)| entry)).filter(|_| !is_by_members);
    accept(flag.into_iter().collect(), move |state, leaf| {
        if is_by_members {
            *state.signers.replacements.get_or_insert_default().by_members.entry(station).or_default() += entries.len();
        }
        for (old, entry) in entries {
            let new = entry.key.id();
            state.revoke(&old, leaf);
            state.insert_keys(vec![(new, entry)], leaf);
            state.signers.replacements.get_or_insert_default().successors.insert(old, new);
            if majority == Majority::Imposed && state.has_rules_5() {
                state.signers.replacements.get_or_insert_default().imposed.get_or_insert_default().insert(new);
            }
        }
    })
}

/// Checks a key replacement record that was signed by the station's own members.
fn check_members(state: &State, record: &Record, station: u32, body: &KeyReplacement) -> Result<Majority, Refusal> {
    let majority = state.check_member_majority(record)?;
    // A key that may be stolen must not help to choose its successor. And a scanner's count is a check on the members,
    // so they must not be able to give themselves its key.
    let is_forbidden = |new: &ReplacementKey| record.signers.contains(&new.old) || new.class == HolderClass::Scanner;
    if body.keys.iter().any(is_forbidden) {
        return Err(Refusal::KeyNotAuthorised);
    }
    let earlier =
        state.signers.replacements.as_ref().and_then(|all| all.by_members.get(&station)).copied().unwrap_or(0);
    if earlier + body.keys.len() <= MEMBER_REPLACEMENTS_MAX { Ok(majority) } else { Err(Refusal::TooManyActs) }
}

/// Validates one key replacement in a record whose scope is `scope`, and returns the state's entry for the new key.
fn check_key(state: &State, scope: Scope, new: &ReplacementKey) -> Result<KeyEntry, Denial> {
    let old = state.signers.keys.get(&new.old).filter(|_| state.replacement_of(&new.old).is_none());
    let old = old.ok_or(Refusal::KeyUnknown)?;
    let is_replaceable = matches!(old.class, HolderClass::Member | HolderClass::Device | HolderClass::Scanner);
    require(is_replaceable && new.class == old.class, "class")?;
    require(new.scope == old.scope && scope.covers(&old.scope), "scope")?;
    check_unregistered(state, &new.key)?;
    if !sign::is_acceptable(&new.key) {
        return Err(Refusal::KeyUnacceptable.into());
    }
    let message = KeyGrant::possession_message(&state.election_id(), &new.key, new.class, new.scope);
    if !sign::verify(&new.key, Domain::Possession, &message, &new.possession) {
        return Err(Refusal::PossessionInvalid.into());
    }
    Ok(KeyEntry { key: new.key, revoked: None, sequences: SequenceWindow::default(), device_counter: 0, ..old.clone() })
}
