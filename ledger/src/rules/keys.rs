//! Key registration, replacement and revocation, each key's permissions, and the sequence numbers it has used.
//!
//! This module also has the checks that apply to every record after leaf 0: the election is defined, the keys may sign
//! the record, its sequence number is unused, and its stage is still open.

mod carry_over;
mod delegation;
mod grants;
mod replacements;
mod revocations;
mod seats;

use crate::kinds::RotationReason;
pub(super) use delegation::decide_delegation;
pub use delegation::{DELEGATED_KEYS_MAX, DELEGATED_UNITS_MAX, DelegatedGrant, DelegatedRights, Delegation};
pub(super) use grants::decide;
pub(crate) use grants::may_have;
pub(crate) use replacements::Replacements;
pub(super) use replacements::decide_replacement;
pub use replacements::{KeyReplacement, MEMBER_REPLACEMENTS_MAX, ReplacementKey};
pub use revocations::CarriedRevocation;
pub(super) use revocations::{decide_carried_revocation, decide_revocation};
pub(super) use seats::Majority;
pub(crate) use seats::expected_keys;

use crate::code::Code;
use minicbor::{Decode, Encode};

use crate::codec;
use crate::entry::Stub;
use crate::ids::{KeyId, PublicKey, Signature};
use crate::record::{Kind, Record, Scope, UnitId};
use crate::state::State;
use crate::submission::Authentic;
use crate::verdict::{Refusal, RefusalKind};

use super::seals::Stage;
use super::versions::Guard;
use super::{Level, Special, row};

/// A record that registers keys.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct KeyRegistration {
    /// The keys to register. There must be between 1 and 64.
    #[n(0)]
    pub grants: Vec<KeyGrant>,
}

body!(KeyRegistration, Key);

/// The maximum number of keys in one key registration record.
pub const GRANTS_MAX: usize = 64;

/// A record that revokes keys. A revoked key cannot sign any later record, but its earlier signatures stay valid.
///
/// The revocation may be signed either by the commission, which registered the keys, or by a quorum of organisations. A
/// share holder's key can only be revoked by a quorum, and a delegated key by its own organisation or a quorum.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct KeyRevocation {
    /// The ids of the 1 to 64 registered keys to revoke, in ascending order. An organisation's record key cannot be
    /// revoked this way: a Governance record must replace it.
    #[n(0)]
    pub keys: Vec<KeyId>,
    /// Why the keys are revoked.
    #[n(1)]
    pub reason: Code<RotationReason>,
}

body!(KeyRevocation, KeyRevocation);

tamga_proof::numbered! {
    /// The role of a key's holder.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum HolderClass: u8 {
        /// An organisation's record key, or a key that it has delegated. A [`KeyGrant`] cannot register one.
        Organisation = 1,
        /// The registry, which submits the roll and attests voters to the stations.
        Registry = 2,
        /// An identification device.
        Device = 3,
        /// A ballot scanner (АСУ).
        Scanner = 4,
        /// A member of a precinct commission.
        Member = 5,
        /// The key with which a node signs promises. Only the genesis record and Governance records can register one.
        Node = 6,
        /// An observer for a candidate or an organisation.
        Observer = 7,
        /// A person responsible for equipment.
        Custodian = 8,
        /// A holder of shares of hidden cells. Only a Holders record can register such a key.
        ShareHolder = 9,
        /// A territorial commission (since rules version 4). Its scope comes from [`territory_scope`].
        Territorial = 10,
    }
}

/// Returns the scope of a territorial commission's key.
///
/// A [`Scope`] cannot name a territory, so the territory's number is stored as if it were a constituency's. The key's
/// proof of possession signs the scope, and therefore also covers the territory. The key gains no rights in the
/// constituency that has the same number.
#[must_use]
pub const fn territory_scope(territory: u32) -> Scope {
    Scope::Constituency(territory)
}

fn territory_in(class: Code<HolderClass>, scope: Scope) -> Option<u32> {
    match scope {
        Scope::Constituency(number) if class == HolderClass::Territorial => Some(number),
        _ => None,
    }
}

/// A key to register, with its permissions.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct KeyGrant {
    /// The public key.
    #[n(0)]
    pub key: PublicKey,
    /// The role of the key's owner.
    #[n(1)]
    pub class: Code<HolderClass>,
    /// The scope within which the key may sign.
    #[n(2)]
    pub scope: Scope,
    /// The numbers of the record kinds that the key may sign, in ascending order.
    #[n(3)]
    pub kinds: Vec<u16>,
    /// The earliest ledger time at which the key is valid, in milliseconds.
    #[n(4)]
    pub valid_from_ms: u64,
    /// The latest ledger time at which the key is valid, in milliseconds.
    #[n(5)]
    pub valid_until_ms: u64,
    /// The key owner's signature over [`KeyGrant::possession_message`].
    #[n(6)]
    pub possession: Signature,
}

impl KeyGrant {
    /// Returns the message that a key's owner signs to prove possession of the key. The message contains the election
    /// id, the key, its class and its scope.
    #[must_use]
    pub fn possession_message(
        election: &crate::ids::ElectionId,
        key: &PublicKey,
        class: Code<HolderClass>,
        scope: Scope,
    ) -> Vec<u8> {
        codec::encode(&(election, key, class, scope))
    }

    /// Returns the territory, if this is a territorial commission's key.
    #[must_use]
    pub fn territory(&self) -> Option<u32> {
        territory_in(self.class, self.scope)
    }

    /// Returns whether registering this key needs a second organisation's signature under rules version 4.
    #[must_use]
    pub fn needs_second_signature(&self) -> bool {
        !matches!(self.class.known(), Some(HolderClass::Observer | HolderClass::Custodian))
    }
}

/// A registered key.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct KeyEntry {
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
    /// The earliest ledger time at which the key is valid, in milliseconds.
    #[n(4)]
    pub valid_from_ms: u64,
    /// The latest ledger time at which the key is valid, in milliseconds.
    #[n(5)]
    pub valid_until_ms: u64,
    /// The leaf index of the record that registered the key.
    #[n(6)]
    pub leaf: u64,
    /// The leaf at which the key was revoked, if it was.
    #[n(7)]
    pub revoked: Option<u64>,
    #[n(8)]
    pub(crate) sequences: SequenceWindow,
    #[n(9)]
    pub(crate) device_counter: u64,
    #[n(10)]
    pub(crate) delegation: Option<Box<DelegatedRights>>,
}

impl KeyEntry {
    /// Creates the entry for a key that covers the whole election and never expires, registered at `leaf`.
    pub(crate) fn for_whole_election(key: PublicKey, class: HolderClass, kinds: Vec<u16>, leaf: u64) -> Self {
        Self {
            key,
            class,
            scope: Scope::Election,
            kinds,
            valid_from_ms: 0,
            valid_until_ms: codec::INTEGER_MAX,
            leaf,
            revoked: None,
            sequences: SequenceWindow::default(),
            device_counter: 0,
            delegation: None,
        }
    }

    /// Returns the territory, if this is a territorial commission's key.
    #[must_use]
    pub fn territory(&self) -> Option<u32> {
        territory_in(self.class.code(), self.scope)
    }
}

/// A sliding window that tracks which of an author's latest 256 sequence numbers have been used.
///
/// A device may have up to 256 records in flight. A sequence number that is older than the window is always rejected,
/// so it need not be remembered.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct SequenceWindow {
    #[n(0)]
    highest: u64,
    #[n(1)]
    used: [u64; 4],
}

/// Whether a sequence number is still available.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SequenceUse {
    Free,
    Used,
    TooOld,
}

impl SequenceWindow {
    const WIDTH: u64 = 256;

    /// Returns a sequence number that is higher than any used so far.
    pub(crate) const fn next(&self) -> u64 {
        self.highest.saturating_add(1)
    }

    pub(crate) fn usage(&self, number: u64) -> SequenceUse {
        if number > self.highest {
            return SequenceUse::Free;
        }
        let back = self.highest - number;
        if back >= Self::WIDTH {
            SequenceUse::TooOld
        } else if self.used[(back / 64) as usize] >> (back % 64) & 1 == 1 {
            SequenceUse::Used
        } else {
            SequenceUse::Free
        }
    }

    pub(crate) fn mark(&mut self, number: u64) {
        if number > self.highest {
            self.shift(number - self.highest);
            self.highest = number;
        }
        let back = self.highest - number;
        if back < Self::WIDTH {
            self.used[(back / 64) as usize] |= 1 << (back % 64);
        }
    }

    fn shift(&mut self, by: u64) {
        for _ in 0..by.min(Self::WIDTH) {
            for word in (1..4).rev() {
                self.used[word] = self.used[word] << 1 | self.used[word - 1] >> 63;
            }
            self.used[0] <<= 1;
        }
    }
}

impl State {
    /// Iterates over the keys of a station and of its units, including revoked keys.
    pub fn station_keys(&self, station: u32) -> impl Iterator<Item = &KeyEntry> {
        self.signers.keys.of_station(station).map(|(_, entry)| entry)
    }

    /// Returns whether the ledger would reject any further record with this author and sequence number.
    #[must_use]
    pub fn is_number_spent(&self, author: &KeyId, sequence: u64) -> bool {
        self.signers.keys.get(author).is_some_and(|key| key.sequences.usage(sequence) != SequenceUse::Free)
    }

    pub(super) fn insert_keys(&mut self, keys: Vec<(KeyId, KeyEntry)>, leaf: u64) {
        for (id, entry) in keys {
            self.signers.keys.insert(id, KeyEntry { leaf, ..entry });
        }
    }

    /// Revokes a key from `leaf` onwards. If the key is already revoked, the earlier revocation stands.
    ///
    /// The keys that a record key has delegated are revoked with it, because a thief may have registered them.
    pub(super) fn revoke(&mut self, id: &KeyId, leaf: u64) {
        let Some(key) = self.signers.keys.get_mut(id).filter(|key| key.revoked.is_none()) else { return };
        key.revoked = Some(leaf);
        if key.class == HolderClass::Organisation && key.delegation.is_none() {
            let delegated: Vec<KeyId> = self.keys_delegated_by(*id).collect();
            for id in &delegated {
                self.revoke(id, leaf);
            }
        }
    }
}

impl State {
    pub(crate) fn check_authority(&self, time_ms: u64, authentic: &Authentic) -> Result<(), RefusalKind> {
        let record = authentic.record();
        let kind = authentic.content().kind();
        self.check_keys(time_ms, &record.signers, Some(&record.scope), kind)?;
        self.check_sequence(record.author_key(), record.sequence)?;
        if record.not_after_ms != 0 && time_ms > record.not_after_ms {
            return Err(RefusalKind::Expired);
        }
        let row = row(kind);
        if !(row.has(Special::Late) && self.is_open_to_late_admissions(record.scope)) {
            self.check_stage(kind)?;
        }
        if record.supersedes.0.is_some() && !row.has(Special::Corrects) {
            return Err(RefusalKind::SupersedesInvalid);
        }
        if !self.exists(record.scope, row.about) {
            return Err(RefusalKind::ScopeInvalid);
        }
        if self.takes(authentic.content()) { Ok(()) } else { Err(RefusalKind::KindNotTaken) }
    }

    /// Like [`check_authority`](Self::check_authority), but for a stub. Runs only the checks that are possible without
    /// the record's content.
    pub(crate) fn check_stub_authority(&self, time_ms: u64, stub: &Stub, kind: Kind) -> Result<(), Refusal> {
        self.check_keys(time_ms, &stub.signers, None, kind)?;
        self.check_sequence(stub.signers.get(stub.author as usize).copied(), stub.sequence)?;
        self.check_stage(kind)
    }

    fn check_stage(&self, kind: Kind) -> Result<(), Refusal> {
        let row = row(kind);
        let until = if row.has(Special::Recounts) && self.enforces(Guard::LateRecounts) {
            Some(Stage::Archive)
        } else {
            row.until[usize::from(self.has_rules_2())]
        };
        if until.is_some_and(|stage| self.proceedings.seals.contains_key(&stage)) {
            return Err(Refusal::StageClosed);
        }
        if !row.has(Special::Early) && !self.is_defined() {
            return Err(Refusal::NotReady);
        }
        Ok(())
    }

    fn check_keys(&self, time_ms: u64, signers: &[KeyId], scope: Option<&Scope>, kind: Kind) -> Result<(), Refusal> {
        for id in signers {
            let key = self.signers.keys.get(id).ok_or(Refusal::KeyNotAuthorised)?;
            let is_in_scope = scope.is_none_or(|scope| self.key_covers(key, scope, kind));
            if !is_in_scope || key.kinds.binary_search(&(kind as u16)).is_err() {
                return Err(Refusal::KeyNotAuthorised);
            }
            if key.revoked.is_some() {
                return Err(Refusal::KeyRevoked);
            }
            if time_ms < key.valid_from_ms || time_ms > key.valid_until_ms {
                return Err(Refusal::KeyNotValidNow);
            }
        }
        Ok(())
    }

    fn key_covers(&self, key: &KeyEntry, scope: &Scope, kind: Kind) -> bool {
        if let Some(rights) = key.delegation() {
            return rights.covers(*scope) || !self.enforces(Guard::AssignedUnits);
        }
        let Some(territory) = key.territory() else { return key.scope.covers(scope) };
        match scope.station() {
            Some(station) => self.definition.territory_contains(territory, station),
            // The rules of registrations and tables check the territory against the body.
            None => *scope == Scope::Election && matches!(kind, Kind::Key | Kind::SummaryTable | Kind::Statement),
        }
    }

    fn check_sequence(&self, author: Option<KeyId>, sequence: u64) -> Result<(), Refusal> {
        let author = author.and_then(|id| self.signers.keys.get(&id)).ok_or(Refusal::KeyNotAuthorised)?;
        match author.sequences.usage(sequence) {
            SequenceUse::Free => Ok(()),
            SequenceUse::Used => Err(Refusal::SequenceUsed),
            SequenceUse::TooOld => Err(Refusal::SequenceTooOld),
        }
    }

    /// Returns whether `scope` exists in this election and is of one of the types in `levels`, such as a station or a
    /// unit.
    fn exists(&self, scope: Scope, levels: &[Level]) -> bool {
        let (level, there) = match scope {
            Scope::Election => (Level::Election, true),
            Scope::Constituency(number) => (Level::Constituency, self.definition.constituency(number).is_some()),
            Scope::Station(number) => (Level::Station, self.definition.station(number).is_some()),
            Scope::Unit(unit) => (Level::Unit, self.definition.has_unit(unit)),
        };
        there && levels.contains(&level)
    }

    /// Checks that all of a record's signers have the same role (key class), such as member or observer, and returns
    /// that role.
    pub(super) fn signer_class(&self, record: &Record) -> Result<HolderClass, Refusal> {
        let mut classes = record.signers.iter().filter_map(|id| self.signers.keys.get(id)).map(|key| key.class);
        let first = classes.next().ok_or(Refusal::KeyNotAuthorised)?;
        if classes.all(|class| class == first) { Ok(first) } else { Err(Refusal::KeyNotAuthorised) }
    }

    /// Returns whether an author may add an item to a size-limited list. The author already has `own` items in the
    /// list, and `left` slots are free.
    ///
    /// The quota applies from rules version 3 onwards, and keeps one author from crowding out the others. An
    /// election-wide key represents many people, so it may fill half of the list. A key for a station or a unit is
    /// limited to `few` items.
    pub(super) fn has_quota(&self, author: &KeyId, own: usize, left: usize, few: usize) -> bool {
        let for_all = self.signers.keys.get(author).is_some_and(|key| key.scope == Scope::Election);
        let most = if for_all { left } else { few };
        !self.has_rules_3() || own < most
    }

    /// Checks that the record is signed by a quorum of the unit's registered members, and by nobody else.
    pub(super) fn check_member_quorum(&self, record: &Record) -> Result<(), Refusal> {
        if self.signer_class(record)? != HolderClass::Member {
            return Err(Refusal::KeyNotAuthorised);
        }
        let quorum = self.election.as_ref().map_or(u32::MAX, |election| election.member_quorum) as usize;
        if record.signers.len() < quorum { Err(Refusal::QuorumMissing) } else { Ok(()) }
    }

    /// Checks that the record is signed by at least two members of the unit, as witnesses, and by nobody else.
    pub(super) fn check_two_members(&self, record: &Record) -> Result<(), Refusal> {
        if self.signer_class(record)? != HolderClass::Member {
            return Err(Refusal::KeyNotAuthorised);
        }
        if record.signers.len() < 2 { Err(Refusal::QuorumMissing) } else { Ok(()) }
    }

    /// Checks that the record's only signer is the current promise key of `node`.
    pub(super) fn check_node(&self, record: &Record, node: u32) -> Result<(), Refusal> {
        let own = self.signers.nodes.member(node).ok_or(Refusal::NodeUnknown)?.keys.promise_key.id();
        if record.signers == [own] { Ok(()) } else { Err(Refusal::KeyNotAuthorised) }
    }

    /// Checks that the record's only signer is the commission.
    pub(super) fn check_commission(&self, record: &Record) -> Result<(), Refusal> {
        let commission = self.election.as_ref().and_then(|election| election.organisations.first());
        self.record_key(&commission.ok_or(Refusal::NotReady)?.name).ok_or(Refusal::NotReady)?;
        match record.signers.as_slice() {
            [only] if self.is_commission(only) => Ok(()),
            _ => Err(Refusal::KeyNotAuthorised),
        }
    }

    /// Checks that the record has exactly one signer, whose key has the role `class`, and returns that key.
    pub(super) fn check_single(&self, record: &Record, class: HolderClass) -> Result<&KeyEntry, Refusal> {
        let [id] = record.signers.as_slice() else { return Err(Refusal::KeyNotAuthorised) };
        self.signers.keys.get(id).filter(|key| key.class == class).ok_or(Refusal::KeyNotAuthorised)
    }
}

/// Returns the unit in the record's scope. `check_authority` has already ensured that the scope is a unit.
pub(super) fn unit_of(record: &Record) -> Result<UnitId, Refusal> {
    match record.scope {
        Scope::Unit(unit) => Ok(unit),
        _ => Err(Refusal::ScopeInvalid),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sequence_number_is_used_once_within_the_window() {
        let mut window = SequenceWindow::default();
        for number in [5, 3, 4, 300, 299] {
            assert_eq!(window.usage(number), SequenceUse::Free);
            window.mark(number);
            assert_eq!(window.usage(number), SequenceUse::Used);
        }
        assert_eq!(window.usage(44), SequenceUse::TooOld);
        assert_eq!(window.usage(45), SequenceUse::Free);
        assert_eq!(window.usage(301), SequenceUse::Free);
        window.mark(10_000);
        assert_eq!(window.usage(300), SequenceUse::TooOld);
        assert_eq!(window.usage(9_999), SequenceUse::Free);
    }
}
