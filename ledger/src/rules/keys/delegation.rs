//! Keys that an organisation delegates to its own people, so that its record key need not travel (since rules version
//! 5).
//!
//! A delegated key has the class [`HolderClass::Organisation`], but signs only the kinds and units that its
//! organisation has listed. One organisation can have many such keys. The rules count signatures, so
//! [no two signers](State::repeats_an_organisation) of a record may belong to the same organisation. Only an audit
//! count is exempt, because its rule counts [organisations](State::signing_organisations).

use super::grants::check_unregistered;
use super::{GRANTS_MAX, HolderClass, KeyEntry};
use crate::codec;
use crate::ids::{ElectionId, KeyId, PublicKey, Signature};
use crate::record::{Body, Kind, Record, Scope, UnitId};
use crate::rules::denial::{Denial, require};
use crate::rules::{Context, Decision, accept};
use crate::sign::{self, Domain};
use crate::state::State;
use crate::verdict::Refusal;
use itertools::Itertools as _;
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;
use tamga_proof::genesis::is_organisation_name;

/// The most keys that one record key can delegate, including revoked ones. Every node stores them all.
pub const DELEGATED_KEYS_MAX: usize = 4_096;

/// The most units that one delegated key can be assigned.
pub const DELEGATED_UNITS_MAX: usize = 256;

/// The kinds of record that a daily key can be allowed to sign, in ascending order. Seals, holders and decisions about
/// nodes always need the record key.
const DAILY_KINDS: [Kind; 17] = [
    Kind::Key,
    Kind::KeyRevocation,
    Kind::Protocol,
    Kind::Countersign,
    Kind::SummaryTable,
    Kind::LegalAct,
    Kind::Case,
    Kind::UnitClosure,
    Kind::CellProof,
    Kind::UnitSetup,
    Kind::AuditPlan,
    Kind::AuditSeed,
    Kind::KeyReplacement,
    Kind::RemoteTotal,
    Kind::ProtocolScan,
    Kind::OfficialFigures,
    Kind::Takedown,
];

/// A record in which an organisation registers delegated keys, or changes what they may sign. It is encoded as a Key
/// record with body version 2. Scope: the election; signed by the organisation's record key alone.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Delegation {
    /// The name of the organisation that signs, or of a partner that it admits to its parallel count. With it, the
    /// record alone shows whose keys these are.
    #[n(0)]
    pub organisation: String,
    /// Between 1 and 64 keys. If the organisation has delegated one of them before, its kinds and units are replaced.
    #[n(1)]
    pub grants: Vec<DelegatedGrant>,
}

impl Body for Delegation {
    const KIND: Kind = Kind::Key;
    const VERSION: u16 = 2;
}

impl Delegation {
    /// Creates the body with which `organisation` delegates these keys.
    #[must_use]
    pub const fn new(organisation: String, grants: Vec<DelegatedGrant>) -> Self {
        Self { organisation, grants }
    }
}

/// A key to delegate, with its permissions.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct DelegatedGrant {
    /// The public key.
    #[n(0)]
    pub key: PublicKey,
    /// The numbers of the record kinds that the key may sign, in ascending order.
    #[n(1)]
    pub kinds: Vec<u16>,
    /// Up to [`DELEGATED_UNITS_MAX`] units for which the key may sign, in ascending order. An empty list stands for the
    /// whole election, and is not allowed for audit counts.
    #[n(2)]
    pub units: Vec<UnitId>,
    /// The key owner's signature over [`DelegatedGrant::possession_message`].
    #[n(3)]
    pub possession: Signature,
}

impl DelegatedGrant {
    /// Creates the grant for a member of an audit board, who may sign the counts of `units`.
    #[must_use]
    pub fn for_audit_board(key: PublicKey, possession: Signature, units: impl IntoIterator<Item = UnitId>) -> Self {
        let units = units.into_iter().sorted_unstable().dedup().collect();
        Self { key, kinds: vec![Kind::AuditCount as u16], units, possession }
    }

    /// Creates the grant for a key that may sign `kinds`, in ascending order, anywhere in the election.
    #[must_use]
    pub const fn for_whole_election(key: PublicKey, possession: Signature, kinds: Vec<u16>) -> Self {
        Self { key, kinds, units: Vec::new(), possession }
    }

    /// Returns the message that a key's owner signs to prove possession of the key. It names the organisation, so that
    /// no other can claim the key. It leaves out the units, which are only known once the dice have been rolled.
    #[must_use]
    pub fn possession_message(election: &ElectionId, key: &PublicKey, organisation: &str) -> Vec<u8> {
        codec::encode(&(election, key, organisation))
    }
}

/// The organisation that a delegated key signs for, and where it may do so. The kinds are in its [`KeyEntry`].
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct DelegatedRights {
    /// The organisation's name.
    #[n(0)]
    pub organisation: String,
    /// The record key that delegated the key.
    #[n(1)]
    pub delegator: KeyId,
    /// The units for which the key may sign, in ascending order. An empty list stands for the whole election.
    #[n(2)]
    pub units: Vec<UnitId>,
}

impl DelegatedRights {
    pub(super) fn covers(&self, scope: Scope) -> bool {
        self.units.is_empty() || matches!(scope, Scope::Unit(unit) if self.units.binary_search(&unit).is_ok())
    }
}

impl KeyEntry {
    /// Returns the key's organisation and units, if it is a delegated key.
    #[must_use]
    pub fn delegation(&self) -> Option<&DelegatedRights> {
        self.delegation.as_deref()
    }

    /// Returns whether this is a delegated key for its organisation's daily work. Such a key covers the whole election,
    /// and can sign registrations of keys.
    #[must_use]
    pub fn is_daily(&self) -> bool {
        self.delegation().is_some_and(|rights| rights.units.is_empty()) && self.kinds.contains(&(Kind::Key as u16))
    }

    /// Returns the kinds that this record key can delegate for the whole election, in ascending order.
    #[must_use]
    pub fn daily_kinds(&self) -> Vec<u16> {
        DAILY_KINDS.iter().map(|kind| *kind as u16).filter(|kind| self.kinds.contains(kind)).collect()
    }
}

impl State {
    /// Iterates over all delegated keys, including revoked ones, in ascending order of id.
    pub fn delegated_keys(&self) -> impl Iterator<Item = (&KeyId, &KeyEntry, &DelegatedRights)> {
        self.signers.keys.above_stations().filter_map(|(id, key)| Some((id, key, key.delegation()?)))
    }

    /// Returns whether the founder of this parallel count can delegate keys to partners, which need no node. Only a
    /// sole founder can, because it could outvote co-founders with invented partners.
    #[must_use]
    pub fn admits_partners(&self) -> bool {
        self.has_rules_6() && self.definition.is_parallel() && self.signers.nodes.organisations().count() == 1
    }

    pub(super) fn keys_delegated_by(&self, delegator: KeyId) -> impl Iterator<Item = KeyId> {
        self.delegated_keys().filter(move |(_, _, rights)| rights.delegator == delegator).map(|(id, ..)| *id)
    }

    /// Returns the name of the organisation that delegated `key`, or whose current record key it is.
    #[must_use]
    pub fn organisation_of(&self, key: &KeyId) -> Option<&str> {
        match self.signers.keys.get(key)?.delegation() {
            Some(rights) => Some(rights.organisation.as_str()),
            None => {
                self.signers.nodes.organisations().find(|(_, own)| own.record_key.id() == *key).map(|(name, _)| name)
            }
        }
    }

    /// Returns the keys that count as one author with `key`: its organisation's record key and delegated keys, or else
    /// only `key` itself.
    #[must_use]
    pub fn keys_of_same_author(&self, key: KeyId) -> BTreeSet<KeyId> {
        let mut keys = BTreeSet::from([key]);
        let may_have_others = self.has_rules_5()
            && self.signers.keys.get(&key).is_some_and(|entry| entry.class == HolderClass::Organisation);
        if let Some(name) = may_have_others.then(|| self.organisation_of(&key)).flatten() {
            keys.extend(self.record_key(name).map(|own| own.id()));
            keys.extend(self.delegated_keys().filter(|(.., rights)| rights.organisation == name).map(|(id, ..)| *id));
        }
        keys
    }

    /// Returns whether two of a record's signers belong to one organisation. An audit board may have several members
    /// from each, so this is never true of an audit count.
    pub(in crate::rules) fn repeats_an_organisation(&self, record: &Record) -> bool {
        let is_delegated = |key: &KeyId| self.signers.keys.get(key).is_some_and(|entry| entry.delegation.is_some());
        record.kind != Kind::AuditCount as u16
            && record.signers.iter().any(is_delegated)
            && !record.signers.iter().filter_map(|key| self.organisation_of(key)).all_unique()
    }

    /// Returns whether `key` is a delegated key that may now sign an audit count of `unit`.
    #[must_use]
    pub fn may_count(&self, key: &KeyId, unit: UnitId) -> bool {
        let may_sign = |key: &&KeyEntry| key.revoked.is_none() && key.kinds.contains(&(Kind::AuditCount as u16));
        let rights = self.signers.keys.get(key).filter(may_sign).and_then(KeyEntry::delegation);
        rights.is_some_and(|rights| rights.covers(Scope::Unit(unit)))
    }

    /// Returns the names of the organisations whose record keys or delegated keys signed `record`, in ascending order.
    pub(in crate::rules) fn signing_organisations(&self, record: &Record) -> Vec<String> {
        let names = record.signers.iter().filter_map(|key| self.organisation_of(key));
        names.sorted_unstable().dedup().map(str::to_owned).collect()
    }
}

pub(in crate::rules) fn decide_delegation(
    state: &State,
    body: &Delegation,
    &Context { record, .. }: &Context<'_>,
) -> Decision {
    if !state.is_defined() {
        return Err(Refusal::NotReady.into());
    }
    let own = state.record_key(&body.organisation).map(|key| key.id());
    let founder = state.signers.nodes.organisations().next().filter(|_| state.admits_partners());
    let delegator = own.or_else(|| founder.map(|(_, founder)| founder.record_key.id()));
    let delegator = delegator.filter(|key| record.signers == [*key]).ok_or(Refusal::KeyNotAuthorised)?;
    if own.is_none() {
        require(is_organisation_name(&body.organisation), "organisation")?;
        let allowed = state.inbox_kinds();
        require(body.grants.iter().flat_map(|grant| &grant.kinds).all(|kind| allowed.contains(kind)), "kinds")?;
    }
    let is_unique = body.grants.iter().map(|grant| grant.key).all_unique();
    require((1..=GRANTS_MAX).contains(&body.grants.len()) && is_unique, "grants")?;
    for grant in &body.grants {
        check_grant(state, &body.organisation, delegator, grant)?;
    }
    let new_keys = body.grants.iter().filter(|grant| !state.signers.keys.contains_key(&grant.key.id())).count();
    if state.keys_delegated_by(delegator).count() + new_keys > DELEGATED_KEYS_MAX {
        return Err(Refusal::TooManyActs.into());
    }
    let Delegation { organisation, grants } = body.clone();
    accept(Vec::new(), move |state, leaf| {
        for DelegatedGrant { key, kinds, units, .. } in grants {
            let id = key.id();
            // A key that is delegated again keeps its sequence numbers, and the leaf of its first registration.
            let new_entry = || KeyEntry::for_whole_election(key, HolderClass::Organisation, Vec::new(), leaf);
            state.signers.keys.insert_if_absent(id, new_entry);
            if let Some(entry) = state.signers.keys.get_mut(&id) {
                let rights = DelegatedRights { organisation: organisation.clone(), delegator, units };
                entry.kinds = kinds;
                entry.delegation = Some(Box::new(rights));
            }
        }
    })
}

fn check_grant(state: &State, organisation: &str, delegator: KeyId, grant: &DelegatedGrant) -> Result<(), Denial> {
    let DelegatedGrant { key, kinds, units, possession } = grant;
    let earlier =
        state.signers.keys.get(&key.id()).filter(|entry| entry.revoked.is_none()).and_then(KeyEntry::delegation);
    if earlier.is_none_or(|rights| rights.delegator != delegator || rights.organisation != organisation) {
        check_unregistered(state, key)?;
    }
    if !sign::is_acceptable(key) {
        return Err(Refusal::KeyUnacceptable.into());
    }
    let audit_count = Kind::AuditCount as u16;
    let daily = state.signers.keys.get(&delegator).map(KeyEntry::daily_kinds).unwrap_or_default();
    let are_delegable = kinds.iter().all(|kind| *kind == audit_count || daily.contains(kind));
    require(!kinds.is_empty() && kinds.is_sorted_by(|a, b| a < b) && are_delegable, "kinds")?;
    let all_exist = units.iter().all(|unit| state.definition.has_unit(*unit));
    let is_ascending = units.is_sorted_by(|a, b| a < b);
    let units_min = usize::from(kinds.contains(&audit_count));
    require((units_min..=DELEGATED_UNITS_MAX).contains(&units.len()) && is_ascending && all_exist, "units")?;
    let message = DelegatedGrant::possession_message(&state.election_id(), key, organisation);
    if sign::verify(key, Domain::Possession, &message, possession) {
        Ok(())
    } else {
        Err(Refusal::PossessionInvalid.into())
    }
}
