//! Compares individual and batch verification: `cargo bench --package tamga-ledger --bench signatures`.
//!
//! Method: like an identification, each record has one signature by its own device and one by the registry, whose key
//! has a precomputed table. One thread parses and authenticates all records in groups of a given size, as a node does.
//! Each figure is the fastest of several rounds. Batch verification should start at the size where it stops being
//! slower than groups of one.

#![allow(clippy::unwrap_used, reason = "a benchmark")]

use std::time::{Duration, Instant};

use ed25519_dalek::SigningKey;
use tamga_ledger::ids::{ElectionId, KeyId, Nonce, Signature};
use tamga_ledger::kinds::RollChunk;
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::sign::{Domain, KeyTable, VerificationKey, public_key};
use tamga_ledger::submission::{Confidential, KeyRing, KeySource, RandomnessSource, Submission, authenticate_all};

const ELECTION: ElectionId = ElectionId([1; 32]);
const RECORDS: u32 = 2_048;
const ROUNDS: usize = 15;
const GROUP_SIZES: [usize; 7] = [1, 64, 128, 256, 512, 1_024, 2_048];

struct NodeKeys {
    ring: KeyRing,
    registry: KeyTable,
}

impl KeySource for NodeKeys {
    fn find(&self, id: &KeyId) -> Option<VerificationKey> {
        self.ring.find(id)
    }

    fn verify_signature(&self, key: &VerificationKey, domain: Domain, bytes: &[u8], signature: &Signature) -> bool {
        if self.registry.is_for(key) {
            self.registry.verify(domain, bytes, signature)
        } else {
            key.verify(domain, bytes, signature)
        }
    }
}

fn main() {
    let new_key = |number: u32| SigningKey::from_bytes(blake3::hash(&number.to_be_bytes()).as_bytes());
    let registry = new_key(RECORDS);
    let devices: Vec<SigningKey> = (0..RECORDS).map(new_key).collect();
    let mut ring = KeyRing::default();
    for key in devices.iter().chain([&registry]).map(public_key) {
        ring.insert(key.id(), VerificationKey::new(&key).for_many());
    }
    let keys = NodeKeys { ring, registry: KeyTable::new(VerificationKey::new(&public_key(&registry))).unwrap() };
    let records: Vec<Submission> = devices.iter().map(|device| sign_record(&[device, &registry])).collect();
    // Each round measures every size, so that a slow period of the machine affects them all alike.
    let rounds: Vec<_> = (0..ROUNDS).map(|_| GROUP_SIZES.map(|size| time_groups(&records, size, &keys))).collect();
    for (index, size) in GROUP_SIZES.into_iter().enumerate() {
        let fastest = rounds.iter().map(|round| round[index]).min().unwrap();
        println!("groups of {size:>4}: {:>3} µs a record", (fastest / RECORDS).as_micros());
    }
}

fn sign_record(signers: &[&SigningKey]) -> Submission {
    let body = RollChunk { list_version: 1, number: 0, chunks: 1, total: 1, leaves: vec![0; 16] };
    let record = Record::draft(ELECTION, Scope::Station(1), signers, 1, Nonce([1; 16]), &body);
    Submission::public(record.sign(signers).unwrap())
}

fn time_groups(records: &[Submission], size: usize, keys: &NodeKeys) -> Duration {
    let started = Instant::now();
    for group in records.chunks(size) {
        let items = group.iter().map(|record| ((), Some((record.clone(), ELECTION))));
        for ((), result) in authenticate_all(items, keys, Confidential::Required, RandomnessSource::Secret([7; 32])) {
            result.unwrap().unwrap();
        }
    }
    started.elapsed()
}
