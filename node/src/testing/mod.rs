//! A small test election with all its keys: `n` organisations with one node each, two constituencies and a few
//! stations. All signatures are real. This module is never part of a production build.

mod alone;
mod paperwork;

use std::collections::BTreeMap;
use std::sync::{Mutex, OnceLock, PoisonError};

use bytes::Bytes;
use ed25519_dalek::SigningKey;
use tamga_ledger::ids::{Digest, ElectionId, KeyId, Maybe, Nonce, PublicKey, Tag};
use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::kinds::{
    AttestedVoter, Body, Code, Connection, Counters, GRANTS_MAX, Governance, HolderClass, Identification,
    IdentificationMethod, KeyGrant, KeyRegistration, Kind, NodeKeys, OfficialHour, Phase, Stage,
};
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::sign;
use tamga_ledger::submission::{Submission, confidential_digest};
use tamga_ledger::tree::TreeHead;
use tamga_test_election::World;
use tamga_test_election::bodies::{self, unit};
use tamga_test_election::founding::{ElectionSettings, Role, cosigner_name, sign_by, standby_name};

pub use tamga_test_election::founding::organisation_name;

pub use self::alone::{Alone, AloneSetup, alone_deps, alone_tuning, other_cosigners};
pub use self::paperwork::{RecordWithDocument, read_file, store_file, upload_document};
use crate::core::{Core, NodeSecrets};

/// An election for tests, which builds signed records and tracks each author's sequence number.
#[derive(Debug)]
pub struct TestElection {
    founding: ElectionSettings,
    voters: u32,
    now_ms: u64,
    id: ElectionId,
    genesis: Submission,
    sequences: Mutex<BTreeMap<KeyId, u64>>,
    /// The registry's signing key, and the signing key of each station's device.
    voters_keys: OnceLock<(SigningKey, Vec<SigningKey>)>,
    holders: OnceLock<(World, Vec<Bytes>)>,
}

fn key(role: u32, number: u32) -> SigningKey {
    let mut seed = [0x5a; 32];
    seed[..4].copy_from_slice(&role.to_be_bytes());
    seed[4..8].copy_from_slice(&number.to_be_bytes());
    SigningKey::from_bytes(&seed)
}

fn public(key: &SigningKey) -> PublicKey {
    sign::public_key(key)
}

/// The key with which an organisation signs records.
#[must_use]
pub fn record_key(organisation: u32) -> SigningKey {
    key(1, organisation)
}

/// Returns a test node's secret keys.
#[must_use]
pub fn secrets(node: u32) -> NodeSecrets {
    NodeSecrets { cosigner: key(2, node), log: key(4, node), promise: key(5, node), batch: key(6, node) }
}

/// Returns the secret keys of a node that replaces an organisation's first node. The new node cosigns with the
/// organisation's standby key.
#[must_use]
pub fn successor_secrets(node: u32, organisation: u32) -> NodeSecrets {
    NodeSecrets { cosigner: standby_key(organisation), ..secrets(node) }
}

/// Returns the public keys of a node that replaces an organisation's first node, for a Governance record.
#[must_use]
pub fn successor(node: u32, organisation: u32) -> NodeKeys {
    let secrets = successor_secrets(node, organisation);
    NodeKeys {
        id: node,
        cosigner_name: standby_name(organisation),
        cosigner_key: public(&secrets.cosigner),
        log_key: public(&secrets.log),
        promise_key: public(&secrets.promise),
        batch_key: public(&secrets.batch),
        tls_spki_sha256: Digest([node as u8; 32]),
    }
}

fn standby_key(organisation: u32) -> SigningKey {
    key(3, organisation)
}

/// The registry's key.
#[must_use]
pub fn registry_key() -> SigningKey {
    key(10, 0)
}

/// The key of a station's device.
#[must_use]
pub fn device_key(station: u32) -> SigningKey {
    key(11, station)
}

fn scanner_key(station: u32) -> SigningKey {
    key(12, station)
}

fn member_key(station: u32, member: u32) -> SigningKey {
    key(13, station * 10 + member)
}

/// Returns the tag of a voter on a station's roll.
#[must_use]
pub fn tag(station: u32, voter: u32) -> Tag {
    Tag(*blake3::hash(&[station.to_be_bytes(), voter.to_be_bytes()].concat()).as_bytes())
}

impl TestElection {
    /// Creates an election at time `now_ms` with the given numbers of nodes, stations and voters per station. It has
    /// the newest rules, under which the polls open only with at least three nodes.
    ///
    /// # Panics
    /// Panics if the arguments do not describe a valid election.
    #[must_use]
    pub fn new(nodes: u32, stations: u32, voters: u32, now_ms: u64) -> Self {
        Self::under_rules(RULES_VERSION, nodes, stations, voters, now_ms)
    }

    /// Like [`TestElection::new`], but with the given rules version.
    ///
    /// # Panics
    /// Panics if the arguments do not describe a valid election.
    #[must_use]
    pub fn under_rules(version: u32, nodes: u32, stations: u32, voters: u32, now_ms: u64) -> Self {
        Self::from_founding(founding(version, nodes, stations, now_ms), voters, now_ms)
    }

    /// Creates an election of three nodes for load tests with thousands of voters per second.
    ///
    /// Its attestations are valid for 30 seconds instead of the usual hour. A node keeps each used attestation in
    /// memory until it expires, so with an hour's validity none would be freed during the test.
    ///
    /// # Panics
    /// Panics if the arguments do not describe a valid election.
    #[must_use]
    pub fn in_a_hurry(stations: u32, voters: u32, now_ms: u64) -> Self {
        let founding =
            ElectionSettings { attestation_validity_ms: 30_000, ..founding(RULES_VERSION, 3, stations, now_ms) };
        Self::from_founding(founding, voters, now_ms)
    }

    fn from_founding(founding: ElectionSettings, voters: u32, now_ms: u64) -> Self {
        let nodes = founding.organisations;
        let keys: Vec<SigningKey> = (1..=nodes).map(record_key).collect();
        let genesis = sign_by(&founding.election(), &keys);
        let id = ElectionId::of_genesis(&genesis.signed.record);
        Self {
            founding,
            voters,
            now_ms,
            id,
            genesis,
            sequences: Mutex::default(),
            voters_keys: OnceLock::new(),
            holders: OnceLock::new(),
        }
    }

    /// The election's id.
    #[must_use]
    pub const fn id(&self) -> ElectionId {
        self.id
    }

    /// The signed genesis record.
    #[must_use]
    pub const fn genesis(&self) -> &Submission {
        &self.genesis
    }

    /// How many nodes there are, numbered from 1.
    #[must_use]
    pub const fn nodes(&self) -> u32 {
        self.founding.organisations
    }

    /// Returns the setup records, from the definition to the rolls, in submission order.
    #[must_use]
    pub fn preparation(&self) -> Vec<Bytes> {
        let parts = self.founding.parts();
        let mut due: Vec<Bytes> =
            parts.iter().map(|part| self.record(Scope::Election, &[&record_key(1)], part)).collect();
        due.extend(self.keys());
        due.extend(self.stations().map(|station| self.roll(station)));
        due
    }

    /// Submits everything up to the stations' opening reports. `submit` returns whether a record was accepted, and
    /// `pause` lets a checkpoint interval pass on the ledger's clock.
    ///
    /// # Panics
    /// Panics if a record is rejected.
    pub async fn open_polls(&self, core: &Core, mut submit: impl AsyncFnMut(Bytes) -> bool, pause: impl AsyncFn()) {
        for (number, record) in self.preparation().into_iter().chain(self.appointment()).enumerate() {
            assert!(submit(record).await, "record {number} of the preparation was rejected");
        }
        // A node's own record may arrive just behind the sealed tree head, which then never becomes a checkpoint.
        for attempt in 1.. {
            let seal = self.seal_ledger(Stage::Roll, core);
            pause().await;
            if submit(seal).await {
                break;
            }
            assert!(attempt < 10, "the Roll seal was rejected");
        }
        for station in self.stations() {
            assert!(submit(self.phase(station, Phase::Open)).await, "station {station} did not open");
        }
    }

    /// Returns a record signed by `keys`, ready to submit. The first key is the author.
    ///
    /// # Panics
    /// Panics if a key appears twice.
    pub fn record<B: Body>(&self, scope: Scope, keys: &[&SigningKey], body: &B) -> Bytes {
        let draft = self.draft(scope, keys, body);
        #[expect(clippy::expect_used, reason = "the keys are the signers")]
        let signed = draft.sign(keys).expect("the keys are the signers");
        Submission::public(signed).to_bytes().into()
    }

    /// Returns an encoded governance decision for `change`, signed by all organisations.
    #[must_use]
    pub fn decision(&self, change: &Governance) -> Bytes {
        let keys: Vec<SigningKey> = (1..=self.nodes()).map(record_key).collect();
        self.record(Scope::Election, &keys.iter().collect::<Vec<_>>(), change)
    }

    fn draft<B: Body>(&self, scope: Scope, keys: &[&SigningKey], body: &B) -> Record {
        let author = public(keys[0]).id();
        let mut sequences = self.sequences.lock().unwrap_or_else(PoisonError::into_inner);
        let sequence = sequences.entry(author).or_insert(1);
        *sequence += 1;
        let mut nonce = author.0;
        nonce[..8].copy_from_slice(&sequence.to_be_bytes());
        Record::draft(self.id, scope, keys, *sequence, Nonce(nonce), body)
    }

    fn stations(&self) -> impl Iterator<Item = u32> {
        self.founding.stations.iter().map(|(number, ..)| *number)
    }

    fn keys(&self) -> Vec<Bytes> {
        let mut grants = vec![self.grant(
            &registry_key(),
            HolderClass::Registry,
            Scope::Election,
            &[Kind::RollChunk, Kind::Identification],
        )];
        for station in self.stations() {
            let scope = Scope::Unit(unit(station));
            grants.push(self.grant(&device_key(station), HolderClass::Device, scope, &[Kind::Identification]));
            grants.push(self.grant(&scanner_key(station), HolderClass::Scanner, scope, &[Kind::BallotBatch]));
            for member in 1..=2 {
                let mut kinds = vec![Kind::StationPhase, Kind::TotalOpening, Kind::Protocol];
                kinds.extend((self.founding.rules >= 4).then_some(Kind::CellProof));
                let member = member_key(station, member);
                grants.push(self.grant(&member, HolderClass::Member, Scope::Station(station), &kinds));
            }
        }
        let registration = |grants: &[KeyGrant]| KeyRegistration { grants: grants.to_vec() };
        let chunks = grants.chunks(GRANTS_MAX).map(registration);
        let keys = [record_key(1), record_key(2)];
        let signers = if self.founding.rules >= 4 { 2 } else { 1 };
        chunks.map(|body| self.record(Scope::Election, &keys.each_ref()[..signers], &body)).collect()
    }

    fn grant(&self, key: &SigningKey, class: HolderClass, scope: Scope, kinds: &[Kind]) -> KeyGrant {
        bodies::grant(&self.id, key, class, scope, kinds, self.now_ms * 2)
    }

    fn roll(&self, station: u32) -> Bytes {
        let chunk = bodies::roll((0..self.voters).map(|voter| tag(station, voter)));
        self.record(Scope::Station(station), &[&registry_key()], &chunk)
    }

    /// Returns a stage seal that refers to `head`, which must be the tree size and roots of a checkpoint.
    #[must_use]
    pub fn seal(&self, stage: Stage, head: &TreeHead, admitted: Option<Digest>) -> Bytes {
        self.record(Scope::Election, &[&record_key(1)], &bodies::seal(stage, head, admitted, None))
    }

    /// Returns a signed phase report for a station's unit.
    #[must_use]
    pub fn phase(&self, station: u32, phase: Phase) -> Bytes {
        let chair = public(&member_key(station, 1)).id();
        let body = bodies::phase(phase, self.voters, Counters::default(), chair);
        let keys = [member_key(station, 1), member_key(station, 2)];
        self.record(Scope::Unit(unit(station)), &[&keys[0], &keys[1]], &body)
    }

    /// Returns an online identification at `station` of a voter registered at `home`, attested at `at_ms`.
    ///
    /// # Panics
    /// Panics if `station` is beyond the election's last station.
    #[must_use]
    pub fn identification(&self, station: u32, home: u32, voter: u32, at_ms: u64) -> Bytes {
        // Cache the keys: deriving one takes as long as signing, and benchmarks create millions of records.
        let keys = || (registry_key(), (0..=self.founding.stations.len() as u32).map(device_key).collect());
        let (registry, devices) = self.voters_keys.get_or_init(keys);
        let device = &devices[station as usize];
        let body = |counter| Identification {
            mode: Code::from_number(u8::from(home != station)),
            online: Connection::Online.code(),
            device_counter: counter,
        };
        let mut record = self.draft(Scope::Unit(unit(station)), &[device], &body(0));
        record.body = body(record.sequence).to_bytes();
        let attested = AttestedVoter {
            unit: unit(station),
            device: public(device).id(),
            tag: tag(home, voter),
            home_station: home,
            method: IdentificationMethod::Fingerprint.code(),
        };
        let nonce = record.nonce;
        let attestation = bodies::attest(registry, &self.id, &attested, at_ms, nonce);
        let secret = bodies::secret(&[nonce.0.as_slice(), b"salt"].concat(), attested.tag, home, vec![attestation]);
        record.confidential = Maybe(Some(confidential_digest(&secret)));
        #[expect(clippy::expect_used, reason = "the key is the signer")]
        let signed = record.sign(&[device]).expect("the key is the signer");
        Submission { signed, confidential: secret }.to_bytes().into()
    }
}

/// Returns the test election's settings. Odd-numbered stations belong to constituency 1, even ones to constituency 2.
fn founding(rules: u32, organisations: u32, stations: u32, now_ms: u64) -> ElectionSettings {
    ElectionSettings {
        organisations,
        rules,
        stations: (1..=stations).map(|number| (number, 0, 2 - number % 2)).collect(),
        opens_ms: now_ms.saturating_sub(1),
        closes_ms: now_ms + 3_600_000,
        embargo_ms: now_ms + 3_600_000,
        official_hour: OfficialHour { label: "later".to_owned(), at_ms: now_ms + 1_800_000 },
        checkpoint_interval_ms: 500,
        attestation_validity_ms: 3_600_000,
        relations: Vec::new(),
        key: |role, number| match role {
            Role::Record => record_key(number),
            Role::Standby => standby_key(number),
            Role::Cosigner => secrets(number).cosigner,
            Role::Log => secrets(number).log,
            Role::Promise => secrets(number).promise,
            Role::Batch => secrets(number).batch,
        },
    }
}
