//! Unsigned record bodies for stations, the registry and the commission.

use ed25519_dalek::SigningKey;
use tamga_ledger::codec;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::ids::RecordId;
use tamga_ledger::ids::{Digest, ElectionId, KeyId, Maybe, Nonce, RollLeaf, Tag};
use tamga_ledger::kinds::{
    Attestation, AttestedVoter, CommissionRole, Counters, HolderClass, IdentificationMethod, IdentificationSecret,
    KeyGrant, Kind, MemberRole, Phase, RollChunk, Seal, Stage, StationPhase,
};
use tamga_ledger::kinds::{Case, CaseState, Countersign, CountersignFinding, Custody, CustodyEvent, EquipmentKind};
use tamga_ledger::kinds::{Governance, RotationReason};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::sign::{self, Domain};
use tamga_ledger::tree::TreeHead;

/// Returns a station's only unit.
pub const fn unit(station: u32) -> UnitId {
    UnitId { station, unit: 1 }
}

/// Builds a request to register `key`, with a proof of possession.
pub fn grant(
    election: &ElectionId,
    key: &SigningKey,
    class: HolderClass,
    scope: Scope,
    kinds: &[Kind],
    until_ms: u64,
) -> KeyGrant {
    let public = sign::public_key(key);
    let message = KeyGrant::possession_message(election, &public, class.code(), scope);
    KeyGrant {
        key: public,
        class: class.code(),
        scope,
        kinds: kinds.iter().map(|kind| *kind as u16).collect(),
        valid_from_ms: 0,
        valid_until_ms: until_ms,
        possession: sign::sign(key, Domain::Possession, &message),
    }
}

/// Builds a station's whole roll as one chunk.
pub fn roll(tags: impl Iterator<Item = Tag>) -> RollChunk {
    let mut leaves: Vec<RollLeaf> = tags.map(|tag| tag.roll_leaf()).collect();
    leaves.sort();
    let total = leaves.len() as u32;
    RollChunk { list_version: 1, number: 0, chunks: 1, total, leaves: leaves.iter().flat_map(|leaf| leaf.0).collect() }
}

/// Builds a stage seal for the tree head `head`.
pub fn seal(stage: Stage, head: &TreeHead, admitted: Option<Digest>, tally: Option<Digest>) -> Seal {
    Seal {
        stage: stage.code(),
        size: head.size.get(),
        sha256_root: Digest(head.roots.sha256.to_bytes()),
        blake3_root: Digest(head.roots.blake3.to_bytes()),
        admitted_root: Maybe(admitted),
        tally: Maybe(tally),
    }
}

/// Builds a phase report for a unit whose chair has the key `chair`.
pub fn phase(phase: Phase, list_total: u32, counters: Counters, chair: KeyId) -> StationPhase {
    StationPhase {
        phase: phase.code(),
        list_total,
        counters,
        seals: vec!["A-1".to_owned()],
        equipment: vec![],
        roles: vec![MemberRole { key: chair, role: CommissionRole::Chair.code() }],
        checkpoint_size_seen: 0,
        protocol_digest: Maybe(None),
    }
}

/// Builds the registry's attestation of a voter.
pub fn attest(
    registry: &SigningKey,
    election: &ElectionId,
    voter: &AttestedVoter,
    at_ms: u64,
    nonce: Nonce,
) -> Attestation {
    let message = Attestation::message(election, voter, at_ms, &nonce);
    Attestation {
        registry: sign::public_key(registry).id(),
        at_ms,
        nonce,
        signature: sign::sign(registry, Domain::Attestation, &message),
    }
}

/// Builds the confidential body of an identification. Its salt is the hash of `salt`.
pub fn secret(salt: &[u8], tag: Tag, home_station: u32, attestation: Vec<Attestation>) -> Vec<u8> {
    let salt = Digest(*blake3::hash(salt).as_bytes());
    codec::encode(&IdentificationSecret {
        salt,
        tag,
        home_station,
        method: IdentificationMethod::Fingerprint.code(),
        attestation,
    })
}

/// Builds a phase report that names no seals, equipment or members.
pub fn bare_phase(phase: Phase, list_total: u32, counters: Counters) -> StationPhase {
    StationPhase { seals: vec![], roles: vec![], ..self::phase(phase, list_total, counters, KeyId([0; 16])) }
}

/// Returns counters in which every voter has a slip, a signature and a scanned ballot.
pub const fn balanced_counters(local: u32, remote: u32) -> Counters {
    Counters {
        identified_local: local,
        identified_remote: remote,
        slips: local + remote,
        signatures: local + remote,
        printed_own: local,
        printed_other: remote,
        spoiled: 0,
        scanned: local + remote,
    }
}

/// Builds a step of a case that names no deadline, record or act.
pub const fn case_step(state: CaseState, opened_by: Option<RecordId>) -> Case {
    Case {
        category: 1,
        state: state as u8,
        opened_by: Maybe(opened_by),
        deadline_ms: 0,
        target: Maybe(None),
        act: Maybe(None),
        document: Digest([7; 32]),
    }
}

/// Builds an observer's finding without a target, figures or a photograph.
pub const fn countersign(finding: CountersignFinding) -> Countersign {
    Countersign { target: Maybe(None), finding: finding.code(), lines: vec![], counts: vec![], photo: Maybe(None) }
}

/// Builds a custody event that names no people, seals or checks.
pub fn custody_event(item: EquipmentKind, serial: &str, event: CustodyEvent) -> Custody {
    Custody {
        item: item.code(),
        serial: serial.to_owned(),
        event: event.code(),
        from: Maybe(None),
        to: Maybe(None),
        seals: vec![],
        checks: 0,
        place: String::new(),
        key: Maybe(None),
    }
}

/// Builds the decision that begins cluster epoch `number` at `head`.
pub fn cluster_epoch(number: u32, head: &TreeHead, voters: &[u32], learners: &[u32]) -> Governance {
    let Seal { size, sha256_root: sha256, blake3_root: blake3, .. } = seal(Stage::Roll, head, None, None);
    Governance::ClusterEpoch { number, size, sha256, blake3, voters: voters.to_vec(), learners: learners.to_vec() }
}

/// Builds the decision that gives an organisation another record key and standby key.
pub fn organisation_keys(
    election: &ElectionId,
    organisation: u32,
    record: &SigningKey,
    standby_cosigner_key: PublicKey,
    reason: RotationReason,
) -> Governance {
    let KeyGrant { key: record_key, possession, .. } =
        grant(election, record, HolderClass::Organisation, Scope::Election, &[], 0);
    let organisation = crate::founding::organisation_name(organisation);
    Governance::OrganisationKeys { organisation, record_key, standby_cosigner_key, possession, reason: reason.code() }
}
