//! Tests how a quorum of nodes states the shared log key, and that verifiers never count its signature.

use crate::prelude::*;
use tamga_ledger::note::CheckpointVerifyError;
use tamga_ledger::policy::Policy;
use tamga_ledger::shared_log_key::{SharedLogKey, SharedLogKeyFinder, format_key_word, format_standard_policy};

fn naming(shared: &SigningKey) -> Statement {
    let text = format!("0.7.0 {} +retention", format_key_word(&public(shared)));
    Statement { topic: Topic::Program.code(), subject: Maybe(Some(Digest([1; 32]))), text }
}

/// Has each of these founding nodes name a key.
fn name_key(world: &mut World, nodes: &[u32], shared: &SigningKey) {
    for node in nodes {
        assert_eq!(world.record(Scope::Election, &[&promise_key(*node)], &naming(shared)), clean());
    }
}

/// Returns the stated key, after checking that a reader who does not judge finds the same.
fn stated_key(world: &World) -> Option<SharedLogKey> {
    let trust = world.genesis_trust();
    let mut finder = SharedLogKeyFinder::new(&trust);
    let mut found = None;
    for (leaf, entry) in (0..).zip(world.entries()) {
        found = finder.read_entry(LeafIndex::new(leaf).unwrap(), &entry);
    }
    assert_eq!(found, world.state.shared_log_key());
    found
}

fn last_leaf(world: &World) -> u64 {
    world.leaves.len() as u64 - 1
}

#[test]
fn first_key_that_a_quorum_of_nodes_names_is_final() {
    let mut world = closed_world(6);
    let [first, second] = [7_001, 7_002].map(key);
    name_key(&mut world, &[1], &second);
    name_key(&mut world, &[2, 3, 3], &first);
    assert_eq!(stated_key(&world), None, "a repeated statement counts once");
    assert_eq!(world.state.list_log_key_candidates(), [public(&second), public(&first)]);

    name_key(&mut world, &[1], &first);
    let stated = Some(SharedLogKey { key: public(&first), leaf: last_leaf(&world) });
    assert_eq!(stated_key(&world), stated);
    name_key(&mut world, &[1, 2, 3, 4], &second);
    assert_eq!(stated_key(&world), stated);
    check_story(&world);
}

#[test]
fn one_organisation_cannot_state_a_key_with_several_nodes_or_other_keys() {
    let mut world = closed_world(6);
    let shared = key(7_001);
    name_key(&mut world, &[1], &shared);
    for node in [5, 6] {
        let promise = key(7_010 + node);
        let keys = NodeKeys { promise_key: public(&promise), ..node_keys(node) };
        assert_eq!(world.govern(&[1, 2, 3], &node_add(1, NodeRole::Learner, keys)), clean());
        assert_eq!(world.record(Scope::Election, &[&promise], &naming(&shared)), clean());
    }
    let other_topic = Statement { topic: Code::from_number(3), ..naming(&shared) };
    for signer in [promise_key(2), promise_key(3), record_key(2), record_key(3)] {
        assert_eq!(world.record(Scope::Election, &[&signer], &other_topic), clean());
    }
    for signer in [record_key(2), record_key(3)] {
        assert!(!world.record(Scope::Election, &[&signer], &naming(&shared)).is_accepted());
    }
    assert_eq!(stated_key(&world), None);
}

#[test]
fn key_that_has_another_role_is_never_stated() {
    let mut world = closed_world(6);
    for taken in [log_key(1), cosigner_key(1), standby_key(1)] {
        name_key(&mut world, &[1, 2, 3, 4], &taken);
        assert_eq!((stated_key(&world), world.state.list_log_key_candidates()), (None, Vec::new()));
    }
}

#[test]
fn removed_node_no_longer_counts() {
    let mut world = closed_world(6);
    let shared = key(7_001);
    assert_eq!(world.govern(&[1, 2, 3], &node_add(1, NodeRole::Voter, node_keys(5))), clean());
    name_key(&mut world, &[1], &shared);
    let remove = Governance::NodeRemove { node: 1, reason: RemovalReason::Replaced.code() };
    assert_eq!(world.govern(&[1, 2, 3], &remove), clean());
    name_key(&mut world, &[2, 3], &shared);
    assert_eq!(stated_key(&world), None);
    name_key(&mut world, &[4], &shared);
    assert!(stated_key(&world).is_some());
}

#[test]
fn shared_signature_alone_satisfies_neither_our_verifier_nor_the_exported_policy() {
    let mut world = closed_world(6);
    let shared = key(7_001);
    let trust = world.genesis_trust();
    let export = |world: &World, size| {
        format_standard_policy(&trust, size, world.state.shared_log_key()).parse::<Policy>().unwrap()
    };
    name_key(&mut world, &[1, 2], &shared);
    let before = world.state.head().size;
    name_key(&mut world, &[3], &shared);
    assert_eq!(export(&world, before).logs().len(), 4, "the key does not sign earlier checkpoints");
    let policy = export(&world, world.state.head().size);
    let log = LogKey::new(trust.origin().clone(), shared).unwrap();
    assert_eq!(policy.logs().iter().map(|log| &log.key).collect::<Vec<_>>(), [log.verifier_key()]);

    let published = UnverifiedCheckpoint::from_bytes(publish(&trust, &world, 3).as_bytes()).unwrap();
    let mut alone = UnverifiedCheckpoint::new_unsigned(published.claimed().clone()).unwrap();
    alone.add(log.sign(published.note())).unwrap();
    let ours = trust.verify_checkpoint(alone.note().to_string().as_bytes());
    assert!(matches!(ours, Err(CheckpointVerifyError::NoLogSignature { .. })), "{ours:?}");
    let theirs = alone.clone().verify(&policy, trust.origin());
    assert!(matches!(theirs, Err(CheckpointVerifyError::NoQuorum { .. })), "{theirs:?}");

    alone.merge(published.note()).unwrap();
    trust.verify_checkpoint(alone.note().to_string().as_bytes()).unwrap();
    alone.verify(&policy, trust.origin()).unwrap();
}
