//! A node that has lost entries which it cosigned must not sign the different history that replaces them.
//!
//! Until the new history is as long as the old one, the node cannot compare them. Only its refusal to sign a smaller
//! size protects it then. No simulated fault loses committed entries, so this test runs one node directly.
#![allow(clippy::unwrap_used, reason = "a test")]

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tamga_ledger::kinds::KeyRegistration;
use tamga_ledger::note::{Checkpoint, UnverifiedCheckpoint};
use tamga_ledger::record::Scope;
use tamga_ledger::tree::TreeSize;
use tamga_node::testing::{AloneSetup, TestElection, alone_deps, record_key};
use tamga_platform::blocking::Inline;
use tamga_platform::clock::ManualClock;
use tamga_platform::disk::Disk as _;
use tamga_platform::entropy::SeededEntropy;
use tamga_platform::sim_disk::SimDisk;

const START_MS: u64 = 1_760_000_000_000;
const LAST_SIGNED: &str = "/data/node/cosigning";

/// Runs a node from an empty ledger, and returns what it cosigned after each of `records` new records.
async fn collect_cosigned(election: &TestElection, disk: &Arc<SimDisk>, records: u64) -> Vec<Checkpoint> {
    let clock = Arc::new(ManualClock::at(START_MS));
    let entropy = Arc::new(SeededEntropy::new(1));
    let deps = alone_deps(Arc::clone(disk) as _, Arc::clone(&clock) as _, entropy, Arc::new(Inline));
    let setup = AloneSetup::new(election, Path::new("/data/node"), deps);
    setup.begin().await.unwrap();
    let alone = setup.start().await.unwrap();
    let mut cosigned = Vec::new();
    for number in 1..=records {
        clock.set(START_MS + number * 1_000);
        let record = election.record(Scope::Election, &[&record_key(1)], &KeyRegistration { grants: Vec::new() });
        let leaf = alone.submit(record, Duration::from_secs(10)).await.unwrap().judged.unwrap().leaf.get();
        assert!(alone.eventually(|alone| alone.core.status().cut_size > leaf).await);
        // Simulated time passes only when the node has nothing left to do.
        tokio::time::sleep(Duration::from_secs(10)).await;
        let note = alone.core.cosignatures(TreeSize::new(alone.core.status().cut_size).unwrap()).await;
        if !note.is_empty() {
            cosigned.push(UnverifiedCheckpoint::from_bytes(note.as_bytes()).unwrap().claimed().clone());
        }
    }
    alone.core.shutdown().await;
    cosigned
}

/// Returns the checkpoints that a node cosigned before and after it lost its entries.
async fn cosign_across_loss() -> (Vec<Checkpoint>, Vec<Checkpoint>) {
    let election = TestElection::new(3, 1, 10, START_MS);
    let old_disk = Arc::new(SimDisk::new(1));
    let before = collect_cosigned(&election, &old_disk, 3).await;
    assert_eq!(before.len(), 3);
    let new_disk = Arc::new(SimDisk::new(2));
    let path = Path::new(LAST_SIGNED);
    new_disk.create_dir_all(path.parent().unwrap()).unwrap();
    new_disk.replace(path, &old_disk.read(path, 1 << 20).unwrap()).unwrap();
    (before, collect_cosigned(&election, &new_disk, 4).await)
}

#[tokio::test(start_paused = true)]
async fn cosigner_signs_nothing_of_the_history_that_replaces_lost_entries() {
    let (_, after) = cosign_across_loss().await;
    assert!(after.is_empty(), "{after:?}");
}

#[cfg(feature = "planted-bugs")]
#[tokio::test(start_paused = true)]
async fn cosigner_that_signs_smaller_sizes_signs_two_roots_for_one_size() {
    tamga_platform::planted::choose_for_thread(vec!["cosigns-smaller"]);
    let (before, after) = cosign_across_loss().await;
    tamga_platform::planted::choose_for_thread(Vec::new());
    let contradicts = |new: &Checkpoint| before.iter().any(|old| old.size == new.size && old.roots != new.roots);
    assert!(after.iter().any(contradicts), "{after:?}");
}
