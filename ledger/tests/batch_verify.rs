//! Tests that authenticating submissions in a batch gives the same results as authenticating each alone.

use crate::prelude::*;
use std::cell::Cell;
use tamga_ledger::ids::Signature;
use tamga_ledger::kinds::{Content, IdentificationMethod};
use tamga_ledger::sign::VerificationKey;
use tamga_ledger::submission::{
    AttestationCheck, Confidential, KeySource, RandomnessSource, Secret, authenticate_all, authenticate_submission,
};

/// Returns 300 identifications with two signatures each. That is enough for batch verification with either source of
/// randomness.
fn identifications(world: &mut World) -> Vec<Submission> {
    (0..300).map(|number| world.identification(1, 1, voter(1, number % 10))).collect()
}

/// Asserts that batch and single authentication agree, and returns the number of authentic submissions.
fn assert_alike(world: &World, submissions: &[Submission]) -> usize {
    let election = world.state.election_id();
    let policy = Confidential::Required;
    let alone: Vec<_> =
        submissions.iter().map(|one| authenticate_submission(one.clone(), &election, &world.state, policy)).collect();
    for randomness in [RandomnessSource::Public, RandomnessSource::Secret([3; 32])] {
        let due = submissions.iter().enumerate().map(|(at, one)| (at, (at != 20).then(|| (one.clone(), election))));
        for (at, verifier) in authenticate_all(due, &world.state, policy, randomness) {
            assert_eq!(verifier.as_ref(), (at != 20).then_some(&alone[at]), "{at}, {randomness:?}");
        }
    }
    alone.iter().filter(|result| result.is_ok()).count()
}

#[test]
fn batch_and_single_verification_give_the_same_results() {
    let mut world = World::open_1();
    let sound = identifications(&mut world);
    assert_eq!(assert_alike(&world, &sound), 300);

    let other = World::open_1().identification(1, 1, voter(1, 0));
    let spoil: [fn(&mut Submission, &Submission); 5] = [
        |one, _| one.signed.signatures[0].0[40] ^= 1,
        |one, _| one.signed.signatures.clear(),
        |one, _| one.signed.record.truncate(30),
        |one, other| one.confidential.clone_from(&other.confidential),
        |one, _| one.confidential.clear(),
    ];
    for (at, spoil) in spoil.into_iter().enumerate() {
        let mut submissions = sound.clone();
        spoil(&mut submissions[70 + at], &other);
        assert_eq!(assert_alike(&world, &submissions), 299, "{at}");
    }
}

/// The record is still authentic, but its verdict says that the registry did not attest the voter.
#[test]
fn false_attestation_is_detected_in_a_batch() {
    let mut world = World::open_1();
    let mut submissions = identifications(&mut world);
    let unit = UnitId { station: 1, unit: 1 };
    let another = AttestedVoter {
        unit,
        device: id(&device_key(1)),
        tag: tag(8),
        home_station: 1,
        method: IdentificationMethod::Fingerprint.code(),
    };
    let attestation = attest(&registry_key(), &world.state.election_id(), &another, world.time_ms, Nonce([1; 16]));
    submissions[70] = world.identification_with(1, 1, voter(1, 3), 1, vec![attestation]);
    let election = world.state.election_id();
    let policy = Confidential::Required;
    let alone = authenticate_submission(submissions[70].clone(), &election, &world.state, policy).unwrap();
    assert!(matches!(alone.content(), Content::Identification(_, Secret::Known(_, AttestationCheck::Invalid))));
    assert_eq!(assert_alike(&world, &submissions), 300);
}

/// Counts the signatures that are verified individually.
struct CountingKeys<'a> {
    state: &'a State,
    single_checks: Cell<usize>,
}

impl KeySource for CountingKeys<'_> {
    fn find(&self, id: &KeyId) -> Option<VerificationKey> {
        self.state.find(id)
    }

    fn verify_signature(&self, key: &VerificationKey, domain: Domain, bytes: &[u8], signature: &Signature) -> bool {
        self.single_checks.set(self.single_checks.get() + 1);
        key.verify(domain, bytes, signature)
    }
}

/// The tests above, and the node's test of a forwarded burst, only reach batch verification while these limits hold.
#[test]
fn batch_verification_starts_at_128_identifications_on_a_node_and_256_in_an_audit() {
    let mut world = World::open_1();
    let submissions = identifications(&mut world);
    let count_single_checks = |records: usize, randomness| {
        let keys = CountingKeys { state: &world.state, single_checks: Cell::new(0) };
        let items = submissions[..records].iter().map(|one| ((), Some((one.clone(), world.state.election_id()))));
        let results = authenticate_all(items, &keys, Confidential::Required, randomness);
        assert!(results.iter().all(|((), result)| matches!(result, Some(Ok(_)))));
        keys.single_checks.get()
    };
    for (randomness, threshold) in [(RandomnessSource::Secret([3; 32]), 128), (RandomnessSource::Public, 256)] {
        assert_eq!(count_single_checks(threshold - 1, randomness), 2 * (threshold - 1));
        assert_eq!(count_single_checks(threshold, randomness), 0);
    }
}
