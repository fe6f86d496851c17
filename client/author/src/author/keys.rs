//! Key registration. The holder proves possession of a key, and the commission registers it.

use super::RecordBuilder;
use super::draft::Draft;
use super::error::AuthorError;
use ed25519_dalek::SigningKey;
use tamga_ledger::codec::INTEGER_MAX;
use tamga_ledger::ids::{ElectionId, KeyId, PublicKey, Signature};
use tamga_ledger::kinds::{
    GRANTS_MAX, HolderClass, KeyGrant, KeyRegistration, KeyReplacement, Kind, ReplacementKey, RotationReason,
};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::{self, Domain, Signer};
use tamga_ledger::submission::Submission;

/// Returns the record kinds that a key of this class (such as a device key or a member key) must be able to sign.
#[must_use]
pub const fn kinds_of(class: HolderClass) -> &'static [Kind] {
    match class {
        // Organisations get their permissions from the genesis record. Grants for these classes are refused.
        HolderClass::Organisation | HolderClass::Node | HolderClass::ShareHolder => &[],
        HolderClass::Territorial => &[Kind::Key, Kind::SummaryTable, Kind::Case],
        HolderClass::Registry => &[Kind::RollChunk, Kind::RollAmendment, Kind::Identification],
        HolderClass::Device => &[Kind::Identification],
        HolderClass::Scanner => &[Kind::BallotBatch],
        HolderClass::Observer => &[Kind::Countersign, Kind::Case],
        HolderClass::Custodian => &[Kind::Custody],
        HolderClass::Member => &[
            Kind::StationPhase,
            Kind::IdentificationVoid,
            Kind::TotalOpening,
            Kind::Protocol,
            Kind::Countersign,
            Kind::Case,
            Kind::Custody,
        ],
    }
}

/// Extends a key registration request with the extra record kinds that the rules require. For example, a key
/// that signs protocols must also be allowed to sign cell proofs.
///
/// A request is made offline, without knowing the election's rules. The request's proof of possession does not cover
/// the list of record kinds, so the list can be extended when the registration is drafted.
#[must_use]
pub fn with_required_kinds(mut grant: KeyGrant) -> KeyGrant {
    let companions: &[(Kind, Kind)] = match grant.class.known() {
        Some(HolderClass::Member) => &[
            (Kind::Protocol, Kind::CellProof),
            (Kind::Protocol, Kind::ProtocolNotice),
            (Kind::StationPhase, Kind::BallotBatch),
            (Kind::StationPhase, Kind::UnitSetup),
            (Kind::StationPhase, Kind::KeyReplacement),
        ],
        Some(HolderClass::Territorial) => &[(Kind::Key, Kind::UnitSetup), (Kind::Key, Kind::KeyReplacement)],
        _ => &[],
    };
    for (asked, added) in companions {
        if grant.kinds.contains(&(*asked as u16)) && !grant.kinds.contains(&(*added as u16)) {
            grant.kinds.push(*added as u16);
        }
    }
    grant.kinds.sort_unstable();
    grant
}

/// Returns whether a key of this class (such as a device) may be registered for this scope (such as one unit). The
/// ledger rejects the registration otherwise.
#[must_use]
pub const fn place_fits(class: HolderClass, scope: Scope) -> bool {
    match class {
        HolderClass::Organisation | HolderClass::Node | HolderClass::ShareHolder => false,
        HolderClass::Territorial => matches!(scope, Scope::Constituency(_)),
        HolderClass::Registry => matches!(scope, Scope::Election),
        HolderClass::Device | HolderClass::Scanner => matches!(scope, Scope::Unit(_)),
        HolderClass::Member => !matches!(scope, Scope::Election),
        HolderClass::Observer => !matches!(scope, Scope::Constituency(_)),
        HolderClass::Custodian => matches!(scope, Scope::Election | Scope::Station(_)),
    }
}

/// A problem with a key registration request, found before the request is submitted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GrantFault {
    /// The requested class of key is unknown, or keys of that class cannot have the requested scope.
    Place,
    /// The proof of possession does not verify. The request is for another election or is damaged.
    Possession,
}

/// Checks a key request's scope and proof of possession, as the ledger will.
///
/// # Errors
/// Returns [`GrantFault`] if either is invalid.
pub fn check_grant(election: &ElectionId, grant: &KeyGrant) -> Result<(), GrantFault> {
    let class = grant.class.known().ok_or(GrantFault::Place)?;
    if !place_fits(class, grant.scope) {
        return Err(GrantFault::Place);
    }
    let message = KeyGrant::possession_message(election, &grant.key, grant.class, grant.scope);
    if sign::verify(&grant.key, Domain::Possession, &message, &grant.possession) {
        Ok(())
    } else {
        Err(GrantFault::Possession)
    }
}

/// The permissions requested for a key. By default, the key never expires and may sign every kind of record that its
/// class (such as device or member) needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Grant {
    class: HolderClass,
    scope: Scope,
    kinds: Vec<u16>,
    valid_from_ms: u64,
    valid_until_ms: u64,
}

impl Grant {
    /// Requests permission to sign every kind of record that keys of `class` may sign, within one scope.
    ///
    /// Use [`Scope::Election`] for the registry and for nationwide observers and custodians, the unit for devices and
    /// scanners, and the station or unit for members.
    #[must_use]
    pub fn new(class: HolderClass, scope: Scope) -> Self {
        // Members of a commission above the precinct level only sign summary tables.
        let kinds: &[Kind] = match (class, scope) {
            (HolderClass::Member, Scope::Constituency(_)) => &[Kind::SummaryTable],
            _ => kinds_of(class),
        };
        let kinds = kinds.iter().map(|kind| *kind as u16).collect();
        Self { class, scope, kinds, valid_from_ms: 0, valid_until_ms: INTEGER_MAX }
    }

    /// Limits the key's validity to the period from `from_ms` to `until_ms` inclusive, in ledger time.
    #[must_use]
    pub const fn valid(mut self, from_ms: u64, until_ms: u64) -> Self {
        (self.valid_from_ms, self.valid_until_ms) = (from_ms, until_ms);
        self
    }

    /// Completes the registration request with proof that its owner has the secret key. Call this on the owner's
    /// device, so that the secret key never has to be copied elsewhere.
    #[must_use]
    pub fn possess(self, election: &ElectionId, holder: &SigningKey) -> KeyGrant {
        let key = sign::public_key(holder);
        let possession = sign::sign(holder, Domain::Possession, &self.message(election, &key));
        self.into_key_grant(key, possession)
    }

    /// Like [`possess`](Self::possess), but the key may be held in a hardware device.
    ///
    /// # Errors
    /// Returns [`AuthorError::Signer`] if the device fails to sign.
    pub fn possess_with(self, election: &ElectionId, holder: &dyn Signer) -> Result<KeyGrant, AuthorError> {
        let key = holder.public_key();
        let possession = sign::sign_with(holder, Domain::Possession, &self.message(election, &key))?;
        Ok(self.into_key_grant(key, possession))
    }

    fn message(&self, election: &ElectionId, key: &PublicKey) -> Vec<u8> {
        KeyGrant::possession_message(election, key, self.class.code(), self.scope)
    }

    fn into_key_grant(self, key: PublicKey, possession: Signature) -> KeyGrant {
        KeyGrant {
            key,
            class: self.class.code(),
            scope: self.scope,
            kinds: self.kinds,
            valid_from_ms: self.valid_from_ms,
            valid_until_ms: self.valid_until_ms,
            possession,
        }
    }
}

impl RecordBuilder {
    /// Builds the records that register these keys, with at most 64 keys per record.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn register_keys(&self, commission: &SigningKey, grants: &[KeyGrant]) -> Result<Vec<Submission>, AuthorError> {
        let registration = |grants: &[KeyGrant]| KeyRegistration { grants: grants.to_vec() };
        grants
            .chunks(GRANTS_MAX)
            .map(|grants| self.write(Scope::Election, &[commission], &registration(grants)))
            .collect()
    }

    /// Like [`register_keys`](Self::register_keys), with the two signers that the rules require. `signers` holds the
    /// key of the commission or of a territorial commission, followed by another organisation's key. Each registration
    /// is extended by [`with_required_kinds`].
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn register_keys_jointly(
        &self,
        signers: &[&SigningKey],
        grants: &[KeyGrant],
    ) -> Result<Vec<Submission>, AuthorError> {
        let register = |grants: &[KeyGrant]| {
            let grants = grants.iter().cloned().map(with_required_kinds).collect();
            self.write(Scope::Election, signers, &KeyRegistration { grants })
        };
        grants.chunks(GRANTS_MAX).map(register).collect()
    }

    /// Drafts a record that replaces keys of a station or unit. Each item of `keys` is an old key and
    /// the new key's registration request, which must have the old key's class and scope.
    ///
    /// `signers` must be one of two groups. The first is a quorum of the members whose keys are not being replaced. The
    /// second is the central or a territorial commission, together with another organisation.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn replace_keys(
        &self,
        signers: &[PublicKey],
        scope: Scope,
        keys: &[(KeyId, KeyGrant)],
        reason: RotationReason,
    ) -> Result<Draft, AuthorError> {
        let replace = |(old, new): &(KeyId, KeyGrant)| ReplacementKey {
            old: *old,
            key: new.key,
            class: new.class,
            scope: new.scope,
            possession: new.possession,
        };
        let mut keys: Vec<ReplacementKey> = keys.iter().map(replace).collect();
        keys.sort_unstable_by_key(|key| key.old);
        self.draft(scope, signers, &KeyReplacement { keys, reason: reason.code() })
    }
}
