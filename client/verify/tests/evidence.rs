//! Tests that the description of an evidence file claims no more than the file proves.

use crate::prelude::*;
use tamga_author::author::node_rotate_keys;
use tamga_ledger::evidence::EvidenceKind;
use tamga_ledger::kinds::NodeKeys;
use tamga_ledger::promise::Judgement;
use tamga_test_client::copy::{CheckpointArchive, MemoryCopy, decide};
use tamga_verify::evidence::{SourceCopy, describe_evidence};
use tamga_verify::source::LedgerFiles;

/// After a recovery, another record may occupy a leaf that an honest node had confirmed.
#[test]
fn node_that_confirmed_a_leaf_reassigned_by_a_recovery_is_not_accused() {
    let world = World::newest();
    let leaf = 3;
    let election = *world.scribe.election();
    let entry = Entry::from_bytes(&world.leaves[3].entry).unwrap();
    let judged = Judgement { leaf: LeafIndex::new(leaf).unwrap(), time_ms: entry.time_ms, verdict: entry.verdict };
    let record = RecordId([7; 32]);
    let deadline_ms = world.time_ms;
    let promise = Promise { election, record, node: 2, deadline_ms, judged: Some(judged) };
    let receipt = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS)).receipt(leaf);
    let promise = promise.sign(&key("university/promise"));
    let claim = Claim::PromisedLeaf { promise, receipt: receipt.to_bytes() };
    let file = Evidence::new(election, world.genesis.signed.to_bytes(), claim);
    let verified = file.verify(&file.trust(&election).unwrap()).unwrap();
    assert_eq!(verified.kind(), EvidenceKind::FalsePromise);
    let text = describe_evidence(&verified, Language::En);
    assert!(text.contains("signed something that contradicts the published ledger: organisation university"), "{text}");
    assert!(text.contains("a recovery") && !text.contains("no honest key owner"), "{text}");
    let signed = |line: &&str| line.contains("cosigner key") && line.contains(", 1970-01-01T00:00:0");
    assert_eq!(text.lines().filter(signed).count(), ORGANISATIONS.len(), "each says when it was made: {text}");
}

/// The ledger keeps growing while a copy is made for checking the file.
#[test]
fn evidence_verifies_against_a_newer_copy_of_the_ledger() {
    let mut world = World::newest();
    let election = *world.scribe.election();
    let size = world.state.head().size;
    let promise = Promise { election, record: RecordId([7; 32]), node: 2, deadline_ms: 0, judged: None };
    let promise = promise.sign(&key("university/promise"));
    let claim = Claim::Promise { promise, checkpoint: world.checkpoint(&ORGANISATIONS), entries: Entries::Copy };
    let file = Evidence::new(election, world.genesis.signed.to_bytes(), claim);
    let trust = file.trust(&election).unwrap();
    for is_newer in [false, true] {
        if is_newer {
            world.seal_roll();
        }
        let copy = MemoryCopy::new(&world, &CheckpointArchive::new());
        let verified = file.verify_with(&trust, &mut SourceCopy::new(LedgerFiles::new(&copy), size)).unwrap();
        assert_eq!(verified.kind(), EvidenceKind::BrokenPromise);
    }
}

/// A court that reads what a node's key signed must also learn that the organisations consider the key stolen.
#[test]
fn evidence_against_a_replaced_key_reports_the_replacement_and_its_reason() {
    let mut world = World::newest();
    let election = *world.scribe.election();
    let registered = world.trust.node(2).unwrap().keys.clone();
    let keys = NodeKeys { promise_key: public_key(&key("university/another promise")), ..registered };
    let decided = decide(&mut world, 1, &node_rotate_keys(keys, RotationReason::Compromised));
    let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
    for (by, is_replaced) in [("university/promise", true), ("university/another promise", false)] {
        let promise = Promise { election, record: RecordId([7; 32]), node: 2, deadline_ms: 0, judged: None };
        let entries = Entries::Here(world.leaves.iter().map(|leaf| leaf.entry.clone()).collect());
        let checkpoint = world.checkpoint(&ORGANISATIONS);
        let claim = Claim::Promise { promise: promise.sign(&key(by)), checkpoint, entries };
        let mut file = Evidence::new(election, world.genesis.signed.to_bytes(), claim);
        file.receipts = vec![source.receipt(decided).to_bytes()];
        let verified = file.verify(&file.trust(&election).unwrap()).unwrap();
        let replaced: Vec<_> = verified.replaced().iter().map(|one| (one.leaf, one.reason)).collect();
        let due = if is_replaced { vec![(decided, Some(RotationReason::Compromised))] } else { Vec::new() };
        assert_eq!(replaced, due, "{by}");
        for (language, words) in [
            (Language::En, "was replaced by a decision of the organisations"),
            (Language::Ru, "заменён решением организаций"),
            (Language::Ky, "уюмдардын чечими менен алмаштырылган"),
        ] {
            let text = describe_evidence(&verified, language);
            assert_eq!(text.contains(words), is_replaced, "{text}");
        }
    }
}
