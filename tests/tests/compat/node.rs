//! The folders with an `expected.json`: a node's data, as it was when the power failed.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use ed25519_dalek::SigningKey;
use serde_json::Value;
use tamga_ledger::ids::RecordId;
use tamga_ledger::note::{CosignerKey, KeyName};
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_node::core::NodeSecrets;
use tamga_node::testing::{Alone, AloneSetup, alone_deps, alone_tuning};
use tamga_platform::blocking::Inline;
use tamga_platform::clock::{Clock as _, ManualClock};
use tamga_platform::disk::{Disk, OsDisk};
use tamga_platform::entropy::SeededEntropy;
use tamga_store::{Confidential, fsck};

use super::{folders, list, number, text, unpack};

pub(super) const VERDICT: Duration = Duration::from_secs(10);

/// Returns the stored folders that hold a node's data.
pub(super) fn list_folders() -> Vec<PathBuf> {
    let all = fs::read_dir(folders()).unwrap().map(|entry| entry.unwrap().path());
    all.filter(|path| path.join("expected.json").exists()).collect()
}

pub(super) fn block_on<T>(work: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
    runtime.block_on(work)
}

#[test]
fn node_opens_and_continues_from_every_older_versions_folder() {
    let stored = list_folders();
    assert!(stored.len() >= 8, "{stored:?}");
    for folder in stored {
        check_folder(&folder);
    }
}

pub(super) fn check_folder(folder: &Path) {
    let expected: Value = serde_json::from_slice(&fs::read(folder.join("expected.json")).unwrap()).unwrap();
    let unpacked = tempfile::tempdir().unwrap();
    unpack(folder, unpacked.path());
    block_on(open_and_go_on(unpacked.path(), &expected));
}

/// The saved state and the on-disk index are caches. This state lacks the claims that the assessment reads.
#[test]
fn the_saved_state_and_index_of_79e1e5b_are_rebuilt() {
    let folder = folders().join("0.2.0-79e1e5b");
    let manifest = fs::read_to_string(folder.join("MANIFEST")).unwrap();
    assert!(manifest.contains(" state/shelf-") && manifest.contains(" raft/snapshot"), "{manifest}");
    let expected: Value = serde_json::from_slice(&fs::read(folder.join("expected.json")).unwrap()).unwrap();
    let unpacked = tempfile::tempdir().unwrap();
    unpack(&folder, unpacked.path());
    block_on(async {
        let clock = Arc::new(ManualClock::at(number(&expected, "clock_ms") + 60_000));
        let alone = setup_of(&expected, unpacked.path(), &clock, 1).start().await.unwrap();
        assert_eq!(alone.core.trust().election().rules_version, 3);
        let replayed = alone.core.status().replayed_entries;
        assert!(replayed >= number(&expected, "cosigned_size"), "only {replayed} entries were judged again");
        alone.core.shutdown().await;
    });
}

pub(super) fn behind(leaf: LeafIndex) -> LeafIndex {
    LeafIndex::new(leaf.get() + 1).unwrap()
}

fn bytes(value: &Value, name: &str) -> Vec<u8> {
    hex::decode(text(value, name)).unwrap()
}

fn key(value: &Value, name: &str) -> SigningKey {
    SigningKey::from_bytes(&bytes(value, name).try_into().unwrap())
}

fn record_id(value: &Value) -> RecordId {
    RecordId(hex::decode(value.as_str().unwrap()).unwrap().try_into().unwrap())
}

pub(super) fn setup_of(expected: &Value, folder: &Path, clock: &Arc<ManualClock>, entropy: u64) -> AloneSetup {
    let keys = &expected["secrets"];
    let entropy = Arc::new(SeededEntropy::new(entropy));
    AloneSetup {
        genesis: Submission::from_bytes(&bytes(expected, "genesis")).unwrap(),
        nodes: u32::try_from(number(expected, "nodes")).unwrap(),
        secrets: NodeSecrets {
            cosigner: key(keys, "cosigner"),
            log: key(keys, "log"),
            promise: key(keys, "promise"),
            batch: key(keys, "batch"),
        }
        .into(),
        folder: folder.to_owned(),
        seams: alone_deps(Arc::new(OsDisk), Arc::clone(clock) as _, entropy, Arc::new(Inline)),
        tuning: alone_tuning(),
    }
}

async fn open_and_go_on(folder: &Path, expected: &Value) {
    let clock = Arc::new(ManualClock::at(number(expected, "clock_ms") + 60_000));
    let alone = setup_of(expected, folder, &clock, 1).start().await.unwrap();
    holds(&alone, expected);
    for id in list(expected, "pending").iter().map(record_id) {
        let found = alone.eventually(|alone| alone.core.lookup(&id).is_some()).await;
        assert!(found, "the record promised last is lost");
    }

    let others = list(expected, "others").iter();
    let cosigner = |one: &Value| CosignerKey::new(KeyName::new(text(one, "name")).unwrap(), key(one, "key")).unwrap();
    let others: Vec<CosignerKey> = others.map(cosigner).collect();
    let mut leaves = Vec::new();
    for submission in list(expected, "next") {
        let submission = Bytes::from(hex::decode(submission.as_str().unwrap()).unwrap());
        let judged = alone.submit(submission, VERDICT).await.unwrap().judged.unwrap();
        assert!(judged.verdict.is_accepted(), "{}", judged.verdict);
        leaves.push(judged.leaf);
        // Advance the clock so that the next record triggers a checkpoint that covers this one.
        clock.advance(2_000);
    }
    alone.publish(&others, clock_s(&clock)).await.expect("publishing goes on");
    let receipt = alone.core.receipt(leaves[0], VERDICT).await.unwrap();
    receipt.verify(alone.core.trust()).unwrap();
    let size = alone.core.store().size();
    alone.core.shutdown().await;
    drop(alone);

    let disk: Arc<dyn Disk> = Arc::new(OsDisk);
    let report = fsck(&disk, &folder.join("ledger")).unwrap();
    assert!(report.is_clean(), "{:#?}", report.faults);
    let alone = setup_of(expected, folder, &clock, 2).start().await.unwrap();
    holds(&alone, expected);
    assert!(alone.core.store().size() >= size);
    alone.core.shutdown().await;
}

/// Asserts that the node still has everything that the old version had when it stopped.
fn holds(alone: &Alone, expected: &Value) {
    let store = alone.core.store();
    let status = alone.core.status();
    let size = TreeSize::new(number(expected, "size")).unwrap();
    let roots = store.roots_at(size).unwrap();
    assert_eq!(hex::encode(roots.sha256.to_bytes()), text(expected, "sha256_root"));
    assert_eq!(hex::encode(roots.blake3.to_bytes()), text(expected, "blake3_root"));
    assert!(status.term > number(expected, "term"), "the vote of term {} is forgotten", number(expected, "term"));
    assert!(status.cosigned_size >= number(expected, "cosigned_size"), "what was cosigned is forgotten");
    assert!(status.published_size >= number(expected, "published_size"));
    for note in list(expected, "published") {
        let kept = store.checkpoint_at(TreeSize::new(number(note, "size")).unwrap()).unwrap().unwrap();
        assert_eq!(kept.note, text(note, "note"));
    }
    for record in list(expected, "records") {
        let leaf = LeafIndex::new(number(record, "leaf")).unwrap();
        assert_eq!(alone.core.lookup(&record_id(&record["id"])), Some(leaf));
        let entry = store.entries(leaf..behind(leaf), usize::MAX).unwrap().remove(0);
        assert_eq!(blake3::hash(&entry).to_hex().as_str(), text(record, "entry"));
        let body = match store.confidential(leaf).unwrap() {
            Confidential::Kept { body, .. } => blake3::hash(&body).to_hex().to_string(),
            other => format!("{other:?}"),
        };
        assert_eq!(body, text(record, "body"));
    }
}

pub(super) fn clock_s(clock: &ManualClock) -> u64 {
    clock.now_ms() / 1_000
}
