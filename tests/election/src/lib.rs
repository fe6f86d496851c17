//! A tiny election for tests, with three organisations, two constituencies and four stations. All signatures are real.
//!
//! A [`World`] holds the ledger's state and every key, so a test can submit any record and inspect its verdict:
//!
//! ```
//! use tamga_test_election::{World, planned::Plan4, voter};
//!
//! let mut world = World::open_4(&Plan4::newest(), &[1]);
//! assert!(world.identify(1, 1, voter(1, 0)).is_accepted());
//! // The same voter cannot be admitted twice.
//! assert!(!world.identify(1, 1, voter(1, 0)).is_accepted());
//! ```
//!
//! Under the newest rules, every plan is [untidy]: its stations' codes and its ballot numbers differ from the numbers
//! in records, a candidate withdraws, and so on. Use [`station_code`] and [`ballot_number`] for whatever a person types
//! or reads. A function that gives older rules has their version in its name, such as [`World::open_1`].

#![allow(
    missing_docs,
    clippy::unwrap_used,
    clippy::missing_panics_doc,
    clippy::new_without_default,
    reason = "test code"
)]

pub mod audited;
pub mod bodies;
pub mod copy;
pub mod counted;
mod delegation;
#[cfg(feature = "shelved")]
pub mod disk_index;
pub mod doubts;
pub mod founding;
pub mod late;
pub mod mobile_box;
pub mod older_rules;
pub mod parallel;
pub mod planned;
pub mod protocols;
pub mod remote;
pub mod tools;
pub mod untidy;

pub use bodies::{attest, secret, unit};
pub use founding::{ElectionSettings, Role, relation, sign_by, title};
pub use untidy::{Untidiness, ballot_number, station_code};

use ed25519_dalek::SigningKey;
use tamga_ledger::commitment::{Blinding, BlindingPurpose};
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::ids::RecordId;
use tamga_ledger::ids::{Digest, KeyId, Maybe, Nonce, PublicKey, Tag};
use tamga_ledger::judge::{IntegrationOutcome, NewLeaf, RULES_VERSION};
use tamga_ledger::kinds::*;
use tamga_ledger::record::{Record, Scope, SignedRecord};
use tamga_ledger::sign;
use tamga_ledger::state::State;
use tamga_ledger::submission::{Rejection, Submission, authenticate, confidential_digest};
use tamga_ledger::verdict::Verdict;

pub const NOON_MS: u64 = 1_764_489_600_000;
pub const EMBARGO_MS: u64 = NOON_MS + 1_000_000;

/// The kinds of record that a member's key signs before rules version 4.
pub const MEMBER_KINDS_1: [Kind; 4] =
    [Kind::StationPhase, Kind::IdentificationVoid, Kind::TotalOpening, Kind::Protocol];

/// Returns a signing key that is derived from this number.
pub fn key(seed: u32) -> SigningKey {
    let mut bytes = [0; 32];
    bytes[..4].copy_from_slice(&seed.to_be_bytes());
    bytes[31] = 1;
    SigningKey::from_bytes(&bytes)
}

pub fn public(key: &SigningKey) -> PublicKey {
    sign::public_key(key)
}

pub fn id(key: &SigningKey) -> KeyId {
    public(key).id()
}

pub fn tag(voter: u32) -> Tag {
    Tag(*blake3::hash(&voter.to_be_bytes()).as_bytes())
}

/// Returns an organisation's record key. Each role has its own range of seeds, so all test keys are distinct.
pub fn record_key(organisation: u32) -> SigningKey {
    key(1_000 + organisation)
}
pub fn cosigner_key(organisation: u32) -> SigningKey {
    key(2_000 + organisation)
}
pub fn standby_key(organisation: u32) -> SigningKey {
    key(3_000 + organisation)
}
pub fn log_key(organisation: u32) -> SigningKey {
    key(4_000 + organisation)
}
pub fn promise_key(organisation: u32) -> SigningKey {
    key(5_000 + organisation)
}
pub fn batch_key(organisation: u32) -> SigningKey {
    key(6_000 + organisation)
}
pub fn registry_key() -> SigningKey {
    key(10)
}
pub fn device_key(station: u32) -> SigningKey {
    key(100 + station)
}
pub fn scanner_key(station: u32) -> SigningKey {
    key(200 + station)
}
pub fn member_key(station: u32, member: u32) -> SigningKey {
    key(10_000 + station * 10 + member)
}

/// Each test station's number, kind and constituency. Stations 1 and 2 belong to constituency 1, and station 3 to
/// constituency 2. Station 4 serves only remote voters.
pub const STATIONS: [(u32, u8, u32); 4] = [(1, 0, 1), (2, 0, 1), (3, 0, 2), (4, 1, 0)];
pub const VOTERS_A_STATION: u32 = 30;

/// Returns the id of a voter on an ordinary station's roll, which is 1000 × `station` + `number`.
pub fn voter(station: u32, number: u32) -> u32 {
    station * 1_000 + number
}

/// Returns the default settings for an election with this many organisations, under the newest rules.
pub fn founding(organisations: u32) -> ElectionSettings {
    ElectionSettings {
        organisations,
        rules: RULES_VERSION,
        stations: STATIONS.to_vec(),
        opens_ms: NOON_MS - 1,
        closes_ms: NOON_MS + 900_000,
        embargo_ms: EMBARGO_MS,
        official_hour: OfficialHour { label: "12:05".to_owned(), at_ms: NOON_MS + 300_000 },
        checkpoint_interval_ms: 1_000,
        attestation_validity_ms: 600_000,
        relations: vec![
            relation(&["2"], 0, &["9", "10"], 1),
            relation(&["10"], 0, &["@valid"], 1),
            relation(&["1"], 1, &["2"], 0),
        ],
        key: |role, number| match role {
            Role::Record => record_key(number),
            Role::Cosigner => cosigner_key(number),
            Role::Standby => standby_key(number),
            Role::Log => log_key(number),
            Role::Promise => promise_key(number),
            Role::Batch => batch_key(number),
        },
    }
}

pub fn parts() -> Vec<DefinitionPart> {
    founding(3).parts()
}

pub fn election_1() -> Election {
    election_1_of(3)
}

/// Returns a version 1 election with `count` organisations. Its quorum is the smallest one that prevents a split view.
pub fn election_1_of(count: u32) -> Election {
    ElectionSettings { rules: 1, ..founding(count) }.election()
}

/// Returns the keys of a node that joins after the genesis record.
pub fn node_keys(id: u32) -> NodeKeys {
    let own = |role: u32| public(&key(100_000 + id * 10 + role));
    NodeKeys {
        id,
        cosigner_name: format!("node{id}.example/cosigner"),
        cosigner_key: own(1),
        log_key: own(2),
        promise_key: own(3),
        batch_key: own(4),
        tls_spki_sha256: Digest([(100 + id) as u8; 32]),
    }
}

pub fn node_add(organisation: u32, role: NodeRole, keys: NodeKeys) -> Governance {
    Governance::NodeAdd { organisation: format!("org{organisation}"), role: role.code(), keys }
}

pub fn sign_genesis(election: &Election) -> Submission {
    let keys: Vec<SigningKey> = (1..=election.organisations.len() as u32).map(record_key).collect();
    sign_by(election, &keys)
}

/// The result of submitting a record.
#[derive(Debug)]
pub enum Outcome {
    Leaf(Box<NewLeaf>),
    Duplicate,
    Rejected(Rejection),
}

/// A test ledger: its state, its clock, the last sequence number used, and all its leaves.
#[derive(Debug, Clone)]
pub struct World {
    pub state: State,
    pub time_ms: u64,
    pub sequence: u64,
    pub leaves: Vec<NewLeaf>,
}

impl World {
    /// Returns a world without any record.
    pub fn empty() -> Self {
        Self { state: State::empty(), time_ms: NOON_MS, sequence: 1, leaves: Vec::new() }
    }

    pub fn new_1() -> Self {
        Self::with_organisations_1(3)
    }

    /// Creates a version 1 world that contains only a genesis record with this many organisations.
    pub fn with_organisations_1(organisations: u32) -> Self {
        let mut world = Self::empty();
        assert_eq!(world.submit(&sign_genesis(&election_1_of(organisations))), Verdict::Accepted(vec![]));
        world
    }

    /// Submits a governance decision signed by these organisations. The first is its author.
    pub fn govern(&mut self, organisations: &[u32], change: &Governance) -> Verdict {
        self.by_organisations(organisations, Scope::Election, change)
    }

    /// Returns a version 1 world in which the election is defined, the keys are registered, the roll is sealed and all
    /// units are open.
    pub fn open_1() -> Self {
        Self::open_under(1, &STATIONS.map(|(station, ..)| station))
    }

    /// Submits a record. With the `shelved` feature, the record is also judged against a copy of the state that has
    /// been flushed to its on-disk index. That way, every test of a rule also tests the index.
    pub fn try_submit(&mut self, submission: &Submission) -> Outcome {
        let election = self.state.election_id();
        let authentic = match authenticate(&submission.to_bytes(), &election, &self.state) {
            Ok(authentic) => authentic,
            Err(rejection) => return Outcome::Rejected(rejection),
        };
        self.state.advance_time(self.time_ms);
        #[cfg(feature = "shelved")]
        let twin =
            disk_index::twin(&self.state).map(|mut twin| (twin.integrate(self.time_ms, authentic.clone()), twin));
        let integrated = self.state.integrate(self.time_ms, authentic);
        #[cfg(feature = "shelved")]
        if let Some((from_disk, twin)) = twin {
            assert_eq!(
                (&from_disk, disk_index::describe_voters(&twin)),
                (&integrated, disk_index::describe_voters(&self.state))
            );
        }
        match integrated {
            IntegrationOutcome::Leaf(leaf) => {
                self.leaves.push((*leaf).clone());
                Outcome::Leaf(leaf)
            }
            IntegrationOutcome::Duplicate { .. } => Outcome::Duplicate,
            IntegrationOutcome::Full => panic!("the log is full"),
        }
    }

    pub fn submit(&mut self, submission: &Submission) -> Verdict {
        match self.try_submit(submission) {
            Outcome::Leaf(leaf) => leaf.verdict,
            other => panic!("{other:?}"),
        }
    }

    pub fn draft<B: Body>(&mut self, scope: Scope, keys: &[&SigningKey], body: &B) -> Record {
        self.sequence += 1;
        let mut nonce = [0; 16];
        nonce[..8].copy_from_slice(&self.sequence.to_be_bytes());
        let record = Record::draft(self.state.election_id(), scope, keys, self.sequence, Nonce(nonce), body);
        self.state.with_claim(self.time_ms, record)
    }

    pub fn record<B: Body>(&mut self, scope: Scope, keys: &[&SigningKey], body: &B) -> Verdict {
        let signed = self.draft(scope, keys, body).sign(keys).unwrap();
        self.submit(&Submission::public(signed))
    }

    /// Like [`record`](Self::record), for a record that may correct an earlier one.
    pub fn supersede<B: Body>(
        &mut self,
        scope: Scope,
        keys: &[SigningKey],
        body: &B,
        old: Option<RecordId>,
    ) -> Verdict {
        let keys: Vec<&SigningKey> = keys.iter().collect();
        let record = Record { supersedes: Maybe(old), ..self.draft(scope, &keys, body) };
        self.submit(&Submission::public(record.sign(&keys).unwrap()))
    }

    /// Returns whether the last entry is a stub, which keeps nothing of its record's body.
    pub fn ends_with_stub(&self) -> bool {
        matches!(Entry::from_bytes(&self.leaves.last().unwrap().entry).unwrap().payload, Payload::Stub(_))
    }

    pub fn define(&mut self) {
        for part in parts() {
            assert_eq!(self.record(Scope::Election, &[&record_key(1)], &part), Verdict::Accepted(vec![]));
        }
    }

    pub fn grant(&self, key: &SigningKey, class: HolderClass, scope: Scope, kinds: &[Kind]) -> KeyGrant {
        bodies::grant(&self.state.election_id(), key, class, scope, kinds, NOON_MS * 2)
    }

    /// Returns the grants for the registry, and for every station's device, any scanner and two members.
    pub fn station_grants(&self, member_kinds: &[Kind]) -> Vec<KeyGrant> {
        let kinds = [Kind::RollChunk, Kind::RollAmendment, Kind::Identification];
        let mut grants = vec![self.grant(&registry_key(), HolderClass::Registry, Scope::Election, &kinds)];
        for station in self.state.definition().stations().keys().copied() {
            let scope = Scope::Unit(unit(station));
            grants.push(self.grant(&device_key(station), HolderClass::Device, scope, &[Kind::Identification]));
            // The vectors of older rules have a scanner's key for every station.
            if self.state.rules() < RULES_VERSION || self.state.definition().has_scanner(unit(station)) {
                grants.push(self.grant(&scanner_key(station), HolderClass::Scanner, scope, &[Kind::BallotBatch]));
            }
            for key in planned::members(station) {
                grants.push(self.grant(&key, HolderClass::Member, Scope::Station(station), member_kinds));
            }
        }
        grants
    }

    pub fn register_keys(&mut self) {
        let registration = KeyRegistration { grants: self.station_grants(&MEMBER_KINDS_1) };
        assert_eq!(self.by_organisations(&[1], Scope::Election, &registration), Verdict::Accepted(vec![]));
    }

    pub fn roll(&mut self, station: u32) -> Verdict {
        let chunk = bodies::roll((0..VOTERS_A_STATION).map(|number| tag(voter(station, number))));
        self.record(Scope::Station(station), &[&registry_key()], &chunk)
    }

    pub fn seal(&mut self, stage: Stage) -> Verdict {
        let seal = self.seal_of(stage);
        self.record(Scope::Election, &[&record_key(1)], &seal)
    }

    /// Builds a stage seal over the ledger's current tree head. It also advances the clock far enough for that head to
    /// become a pending checkpoint.
    pub fn seal_of(&mut self, stage: Stage) -> Seal {
        self.time_ms += 2_000;
        let admitted = (stage == Stage::Voting).then(|| self.state.admitted_root());
        let tally = (stage == Stage::Results).then(|| tamga_ledger::testing::tally(&self.state).digest());
        bodies::seal(stage, &self.state.head(), admitted, tally)
    }

    pub fn phase(&mut self, station: u32, phase: Phase, counters: Counters) -> Verdict {
        let list_total = if STATIONS[station as usize - 1].1 == 0 { VOTERS_A_STATION } else { 0 };
        let body = bodies::phase(phase, list_total, counters, id(&member_key(station, 1)));
        self.by_members(station, &body)
    }

    pub fn by_members<B: Body>(&mut self, station: u32, body: &B) -> Verdict {
        self.by_members_of(unit(station), body)
    }

    /// Builds an online identification at `station` of a voter who is on the roll of `home`.
    pub fn identification(&mut self, station: u32, home: u32, voter: u32) -> Submission {
        let device = device_key(station);
        let counter = self.sequence + 1;
        let election = self.state.election_id();
        let attested = AttestedVoter {
            unit: unit(station),
            device: id(&device),
            tag: tag(voter),
            home_station: home,
            method: IdentificationMethod::Fingerprint.code(),
        };
        let mut nonce = [9; 16];
        nonce[..8].copy_from_slice(&counter.to_be_bytes());
        let attestation = attest(&registry_key(), &election, &attested, self.time_ms, Nonce(nonce));
        self.identification_with(station, home, voter, 1, vec![attestation])
    }

    pub fn identification_with(
        &mut self,
        station: u32,
        home: u32,
        voter: u32,
        online: u8,
        attestation: Vec<Attestation>,
    ) -> Submission {
        let device = device_key(station);
        let secret = secret(&self.sequence.to_be_bytes(), tag(voter), home, attestation);
        let body = Identification {
            mode: Code::from_number(u8::from(home != station)),
            online: Code::from_number(online),
            device_counter: self.sequence + 1,
        };
        let mut record = self.draft(Scope::Unit(unit(station)), &[&device], &body);
        record.confidential = Maybe(Some(confidential_digest(&secret)));
        Submission { signed: record.sign(&[&device]).unwrap(), confidential: secret }
    }

    pub fn identify(&mut self, station: u32, home: u32, voter: u32) -> Verdict {
        let submission = self.identification(station, home, voter);
        self.submit(&submission)
    }

    /// Submits a ballot batch. `counts[c]` has the counts by position for constituency c + 1.
    pub fn batch(&mut self, station: u32, number: u32, counts: [[u64; 5]; 2], last: bool) -> Verdict {
        let body = BallotBatch { number, cells: counted::cells(station, number, counts), last: Code::from(last) };
        self.record(Scope::Unit(unit(station)), &[&scanner_key(station)], &body)
    }
}

pub fn blinding(station: u32, number: u32, constituency: u32) -> Blinding {
    Blinding::derive(&[station as u8; 32], u64::from(number), constituency as u16, BlindingPurpose::BallotBatch)
}

pub fn signed(leaf: &NewLeaf) -> SignedRecord {
    match Entry::from_bytes(&leaf.entry).unwrap().payload {
        Payload::Full(signed) => signed,
        Payload::Stub(_) => panic!("a stub"),
    }
}
