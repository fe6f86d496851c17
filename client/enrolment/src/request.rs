//! A computer's request to have its own key and its members' keys registered.

use super::code::{EnrolmentCode, FormCode};
use super::messages::Seat;
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use tamga_author::author::{Grant, check_grant, kinds_of};
use tamga_ledger::codec;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{Digest, ElectionId, PublicKey, Signature};
use tamga_ledger::kinds::{Election, HolderClass, KeyGrant};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::sign;
use tamga_registry::StationCard;

#[doc(inline)]
pub use tamga_import::table::members::MEMBERS_MAX;

/// The maximum length of a member's name.
pub const NAME_BYTES_MAX: usize = 200;
/// The maximum size of a station's call to the enrolment service, and of an enrolment request file.
pub const REQUEST_BYTES_MAX: usize = 64 << 10;

/// An enrolment request: the public keys of one computer and of the members who sign on it. The request does not
/// specify the keys' permissions. Whoever approves the request derives the permissions from the unit that it is for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnrolmentRequest {
    /// The computer's unit and public keys.
    pub card: StationCard,
    /// The proof of possession of the computer's key.
    pub possession: Signature,
    /// The members who have created a key.
    pub members: Vec<RequestedMember>,
    /// The request's revision number, which increases with each change. The service keeps only the latest revision from
    /// each computer.
    pub revision: u64,
    /// A MAC of the computer's public key, keyed with the enrolment code.
    pub code_proof: Digest,
}

/// One member's public key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestedMember {
    /// The member's name and role.
    pub seat: Seat,
    /// The member's public key.
    pub key: PublicKey,
    /// The proof of possession for the member's key.
    pub possession: Signature,
}

impl RequestedMember {
    /// Creates a member's entry in an enrolment request, with a proof of possession for `key`.
    #[must_use]
    pub fn new(seat: Seat, key: &SigningKey, election: &ElectionId, unit: UnitId) -> Self {
        let grant = Grant::new(HolderClass::Member, member_scope(unit)).possess(election, key);
        Self { seat, key: grant.key, possession: grant.possession }
    }

    /// Returns the grant that registers this member's key for `unit`.
    pub fn grant(&self, unit: UnitId) -> KeyGrant {
        standard_grant(HolderClass::Member, member_scope(unit), self.key, self.possession)
    }
}

/// Returns a key grant that never expires and has the default permissions for the role `class`.
fn standard_grant(class: HolderClass, scope: Scope, key: PublicKey, possession: Signature) -> KeyGrant {
    let kinds = kinds_of(class).iter().map(|kind| *kind as u16).collect();
    KeyGrant {
        key,
        class: class.code(),
        scope,
        kinds,
        valid_from_ms: 0,
        valid_until_ms: codec::INTEGER_MAX,
        possession,
    }
}

/// Returns the scope of the members' keys on a unit's computer. For the polling room, the scope is the whole station,
/// because its members also sign the reports that declare mobile boxes unused.
#[must_use]
pub const fn member_scope(unit: UnitId) -> Scope {
    if unit.is_mobile() { Scope::Unit(unit) } else { Scope::Station(unit.station) }
}

impl EnrolmentRequest {
    /// Creates the enrolment request for a computer, given its `card` and its `device` key.
    #[must_use]
    pub fn new(
        election: &ElectionId,
        code: &EnrolmentCode,
        device: &SigningKey,
        card: StationCard,
        members: Vec<RequestedMember>,
        revision: u64,
    ) -> Self {
        let grant = Grant::new(HolderClass::Device, Scope::Unit(card.unit_id())).possess(election, device);
        Self { card, possession: grant.possession, members, revision, code_proof: code.prove(&grant.key.0) }
    }

    /// Returns the unit that the computer serves.
    #[must_use]
    pub const fn unit(&self) -> UnitId {
        self.card.unit_id()
    }

    /// Whether the enrolment request was made with the given enrolment code.
    #[must_use]
    pub fn has_code(&self, code: &EnrolmentCode) -> bool {
        code.verify(&self.card.record_key.0, &self.code_proof)
    }

    /// Iterates over the computer's key and then the members' keys.
    pub fn keys(&self) -> impl Iterator<Item = PublicKey> + '_ {
        std::iter::once(self.card.record_key).chain(self.members.iter().map(|member| member.key))
    }

    /// Returns a registration request for each key, in the order of [`keys`](Self::keys).
    #[must_use]
    pub fn grants(&self) -> Vec<KeyGrant> {
        let device =
            standard_grant(HolderClass::Device, Scope::Unit(self.unit()), self.card.record_key, self.possession);
        std::iter::once(device).chain(self.members.iter().map(|member| member.grant(self.unit()))).collect()
    }

    /// Whether the names are printable, the keys are distinct, and the ledger would accept every proof of possession.
    #[must_use]
    pub fn is_valid(&self, election: &ElectionId) -> bool {
        self.is_valid_except(election, &[])
    }

    /// Like [`is_valid`](Self::is_valid), but skips the proofs of the keys in `registered`. A key that is carried over
    /// from the first round only has that round's proof, and is never registered again.
    #[must_use]
    pub fn is_valid_except(&self, election: &ElectionId, registered: &[PublicKey]) -> bool {
        let is_registrable = |grant: &KeyGrant| {
            registered.contains(&grant.key) || (sign::is_acceptable(&grant.key) && check_grant(election, grant).is_ok())
        };
        self.members.len() <= MEMBERS_MAX
            && self.members.iter().all(|member| Seat::is_valid_name(&member.seat.name))
            && self.keys().collect::<BTreeSet<_>>().len() == self.members.len() + 1
            && self.card.is_valid()
            && self.grants().iter().all(is_registrable)
    }

    /// Returns the key form's code. It depends on every name, role and key, but not on the enrolment sheet's one-time
    /// code.
    #[must_use]
    pub fn form_code(&self, election: &ElectionId) -> FormCode {
        let members = self.members.iter().map(|member| (&member.seat.name, member.seat.role as u8, member.key));
        let computer = (self.unit(), self.card.record_key, self.card.opening_key);
        let mut content = codec::encode(&(election, computer, members.collect::<Vec<_>>()));
        if self.card.desk() > 1 {
            content.extend(self.card.desk().to_be_bytes());
        }
        FormCode::from_content(&content)
    }
}

impl Seat {
    /// Whether `name` is not empty, is within [`NAME_BYTES_MAX`], and has no control characters.
    #[must_use]
    pub fn is_valid_name(name: &str) -> bool {
        (1..=NAME_BYTES_MAX).contains(&name.len()) && !name.contains(char::is_control)
    }
}

/// The most desks in one room: one for each last digit.
pub const DESKS_MAX: u32 = 10;

/// Returns how many desks a unit may have. A mobile box has one.
#[must_use]
pub fn desks_max(election: &Election, definition: &Definition, unit: UnitId) -> u32 {
    if unit.is_mobile() { 1 } else { definition.limits_of(election, unit.station).desks.min(DESKS_MAX) }
}
