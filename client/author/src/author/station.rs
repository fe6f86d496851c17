//! Builds the records that a polling station sends during voting: phase reports and identifications.

use super::RecordBuilder;
use super::error::AuthorError;
use ed25519_dalek::SigningKey;
use tamga_ledger::codec;
use tamga_ledger::ids::{Digest, Maybe, RecordId, Tag};
use tamga_ledger::kinds::{
    Attestation, ClosureReason, Code, Connection, Content, Counters, Identification, IdentificationMethod,
    IdentificationSecret, IdentificationVoid, Phase, StationPhase, UnitClosure, VoidedBallot, VoterMode,
};
use tamga_ledger::record::{CONFIDENTIAL_BYTES_MAX, Scope, UnitId};
use tamga_ledger::sign;
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::Refusal;

/// Builds a unit's report of a phase of election day, such as opening or closing. Its fields are empty: the caller
/// fills in those that the phase needs.
#[must_use]
pub fn phase(phase: Phase) -> StationPhase {
    StationPhase {
        phase: phase.code(),
        list_total: 0,
        counters: Counters::default(),
        seals: Vec::new(),
        equipment: Vec::new(),
        roles: Vec::new(),
        checkpoint_size_seen: 0,
        protocol_digest: Maybe(None),
    }
}

/// Builds the report that a unit has opened, with all counters at zero and `list_total` voters on the roll.
#[must_use]
pub fn open_phase(list_total: u32) -> StationPhase {
    StationPhase { list_total, ..phase(Phase::Open) }
}

/// Builds the report that a unit has closed. `machine_protocol` is the digest of the machine protocol that will be
/// submitted when the embargo ends ([`tamga_ledger::kinds::Protocol::closing_digest`]).
#[must_use]
pub fn close_phase(list_total: u32, counters: Counters, machine_protocol: Option<Digest>) -> StationPhase {
    StationPhase { list_total, counters, protocol_digest: Maybe(machine_protocol), ..phase(Phase::Close) }
}

/// Builds an interim report of a unit's counters while polls are open.
#[must_use]
pub fn balance_phase(list_total: u32, counters: Counters) -> StationPhase {
    StationPhase { list_total, counters, ..phase(Phase::Balance) }
}

/// Builds a phase report stating that the mobile box has left ([`Phase::BoxOut`]) or returned ([`Phase::BoxIn`]).
/// `seals` lists the box's physical seals.
#[must_use]
pub fn box_phase(direction: Phase, seals: Vec<String>) -> StationPhase {
    StationPhase { seals, ..phase(direction) }
}

/// Builds the report that the equipment with serial number `old` was replaced by `new`.
#[must_use]
pub fn replace_phase(old: &str, new: &str) -> StationPhase {
    StationPhase { equipment: vec![old.to_owned(), new.to_owned()], ..phase(Phase::Replace) }
}

/// Which ballot the voter gets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// The ballot for the station's own constituency.
    Local,
    /// The voter receives the ballot of a constituency other than the station's own.
    Remote,
}

/// The details of one voter's identification at a device. It does not implement `Debug`, because it holds the voter's
/// tag.
#[derive(Clone, PartialEq, Eq)]
pub struct IdentificationFacts {
    /// The unit where the voter is identified.
    pub unit: UnitId,
    /// The voter's tag.
    pub tag: Tag,
    /// The station on whose roll the voter is listed.
    pub home_station: u32,
    /// How the voter was recognised: 1 fingerprint, 2 face, 3 Tunduk application, 4 document shown.
    pub method: Code<IdentificationMethod>,
    /// Which ballot the voter gets.
    pub mode: Mode,
    /// The device's running count of its identifications, including this one.
    pub device_counter: u64,
    /// The registry's attestation, or `None` if the device is offline.
    pub attestation: Option<Attestation>,
}

impl RecordBuilder {
    /// Builds a unit's report of a phase of election day, such as opening or closing, signed by its members. The first
    /// member is the author.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn phase(
        &self,
        members: &[&SigningKey],
        unit: UnitId,
        phase: &StationPhase,
    ) -> Result<Submission, AuthorError> {
        self.write(Scope::Unit(unit), members, phase)
    }

    /// Builds the record with which the commission closes a unit when the unit's members cannot. Requires rules version
    /// 2 or later.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn unit_closure(
        &self,
        commission: &SigningKey,
        unit: UnitId,
        reason: ClosureReason,
    ) -> Result<Submission, AuthorError> {
        self.write(Scope::Unit(unit), &[commission], &UnitClosure { reason: reason.code() })
    }

    /// Builds a record stating that an admitted voter did not receive a ballot. At least two members must sign, and the
    /// first is the author.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn void(
        &self,
        members: &[&SigningKey],
        unit: UnitId,
        target: RecordId,
        ballot: VoidedBallot,
    ) -> Result<Submission, AuthorError> {
        self.write(Scope::Unit(unit), members, &IdentificationVoid { target, ballot: ballot.code() })
    }

    /// Builds an identification. The voter's tag and the attestation go into the confidential body, with a fresh salt.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn identification(&self, device: &SigningKey, facts: &IdentificationFacts) -> Result<Submission, AuthorError> {
        let public = Identification {
            mode: if facts.mode == Mode::Remote { VoterMode::Remote } else { VoterMode::Local }.code(),
            online: if facts.attestation.is_some() { Connection::Online } else { Connection::Offline }.code(),
            device_counter: facts.device_counter,
        };
        let secret = IdentificationSecret {
            salt: Digest(self.random()),
            tag: facts.tag,
            home_station: facts.home_station,
            method: facts.method,
            attestation: facts.attestation.clone().into_iter().collect(),
        };
        self.sign_identification(device, Scope::Unit(facts.unit), &public, &secret)
    }

    /// Builds the record that replaces a rejected identification whose voter has already received a ballot. That
    /// happens when a cluster recovery loses the verdict that admitted the voter.
    ///
    /// If `may_restore` is set, an online identification is replaced by a restored one. Otherwise, or if that is
    /// rejected too, the replacement is an offline identification. Returns `None` if `rejected` is not an
    /// identification, or if the replacement would be rejected for the same reason.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn refile_identification(
        &self,
        device: &SigningKey,
        rejected: &Submission,
        refusal: Refusal,
        device_counter: u64,
        may_restore: bool,
    ) -> Result<Option<Submission>, AuthorError> {
        let Some((scope, old, secret)) = parse_identification(rejected) else { return Ok(None) };
        if old.online == Connection::Offline && refusal != Refusal::SequenceTooOld {
            return Ok(None);
        }
        let (online, attestation) = if old.online == Connection::Online && may_restore {
            (Connection::Restored.code(), secret.attestation)
        } else {
            (Connection::Offline.code(), Vec::new())
        };
        let public = Identification { mode: old.mode, online, device_counter };
        let secret = IdentificationSecret { salt: Digest(self.random()), attestation, ..secret };
        self.sign_identification(device, scope, &public, &secret).map(Some)
    }

    fn sign_identification(
        &self,
        device: &SigningKey,
        scope: Scope,
        public: &Identification,
        secret: &IdentificationSecret,
    ) -> Result<Submission, AuthorError> {
        self.draft(scope, &[sign::public_key(device)], public)?
            .with_confidential(codec::encode(secret))?
            .sign(&[device])
    }
}

/// Returns the scope and both parts of an identification, or `None` for any other record.
fn parse_identification(submission: &Submission) -> Option<(Scope, Identification, IdentificationSecret)> {
    let record = submission.signed.parse().ok()?;
    let secret = codec::decode(&submission.confidential, CONFIDENTIAL_BYTES_MAX).ok()?;
    Some((record.scope, Content::decode_as::<Identification>(&record).ok()?, secret))
}
