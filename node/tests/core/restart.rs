//! Tests of restarts. The saved state only saves work, and is ignored if anything about it is wrong.

use crate::prelude::*;
use tamga_test_support::files::change_file;

const STATIONS: u32 = 2;
const VOTERS: u32 = 100;
const WAIT: Duration = Duration::from_secs(30);

async fn voted(folder: &Path, save_entries: u64) -> Cluster {
    let mut cluster = Cluster::new(folder, TestElection::new(3, STATIONS, VOTERS, now_ms()));
    cluster.tuning.save_entries = save_entries;
    cluster.start_nodes(1..=3).await;
    cluster.open_polls().await;
    vote(&cluster, 0..10).await;
    cluster
}

/// Identifies voters at station 1, and waits until every node has published each tenth one.
async fn vote(cluster: &Cluster, voters: std::ops::Range<u32>) {
    for voter in voters {
        let leaf = cluster.admit(cluster.leader().unwrap(), voter).await;
        for node in cluster.running.keys().filter(|_| voter % 10 == 9) {
            cluster.core(*node).receipt(leaf, WAIT).await.unwrap();
        }
    }
}

/// Asserts that the node judges as if it had never stopped: it refuses an earlier voter and admits a new one.
async fn judges_as_before(cluster: &Cluster, node: u32, new_voter: u32) {
    let again = cluster.submit(node, cluster.election.identification(2, 1, 3, now_ms())).await;
    assert_eq!(again.judged.expect("a verdict").verdict, Verdict::Refused(Refusal::AlreadyAdmitted));
    let first = cluster.submit(node, cluster.election.identification(1, 1, new_voter, now_ms())).await;
    let judged = first.judged.expect("a verdict");
    assert_eq!(judged.verdict, Verdict::Accepted(vec![]));
    let receipt = cluster.core(node).receipt(judged.leaf, WAIT).await.unwrap();
    receipt.verify(cluster.core(node).trust()).unwrap();
    assert_eq!(cluster.core(node).status().fatal, None);
}

fn state_of(cluster: &Cluster, node: u32) -> PathBuf {
    cluster.node_folder(node).join("state")
}

#[tokio::test(flavor = "multi_thread")]
async fn cleanly_stopped_node_restores_its_state_without_replaying_entries() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = voted(folder.path(), u64::MAX).await;
    let before = cluster.core(1).published().borrow().clone().unwrap();
    cluster.stop_node(1).await;
    cluster.start_nodes([1]).await;
    assert_eq!(cluster.core(1).status().replayed_entries, 0);
    let after = cluster.core(1).published().borrow().clone().unwrap();
    assert!(after.checkpoint.size >= before.checkpoint.size);
    judges_as_before(&cluster, 1, 50).await;

    // Without a saved state, replaying the entries gives the same result.
    let size = cluster.core(1).status().applied_size;
    cluster.stop_node(1).await;
    std::fs::remove_dir_all(state_of(&cluster, 1)).unwrap();
    cluster.start_nodes([1]).await;
    assert!(cluster.core(1).status().replayed_entries >= size);
    judges_as_before(&cluster, 1, 51).await;
    let view = |node: u32| cluster.core(node).published().borrow().clone().unwrap();
    eventually("all show the same", || view(1).checkpoint == view(2).checkpoint && view(1).view == view(2).view).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_entries_since_the_last_save_are_replayed_after_a_crash() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = voted(folder.path(), 10).await;
    let state = state_of(&cluster, 1);
    let kept = folder.path().join("kept");
    eventually("the state is saved while the node runs", || state.join("head").exists()).await;
    // Copy what a crash would leave. Copy the head first, because the journal only grows.
    std::fs::create_dir(&kept).unwrap();
    for name in ["head", "journal"] {
        std::fs::copy(state.join(name), kept.join(name)).unwrap();
    }
    vote(&cluster, 10..30).await;
    cluster.stop_node(1).await;
    for name in ["head", "journal"] {
        std::fs::copy(kept.join(name), state.join(name)).unwrap();
    }
    cluster.start_nodes([1]).await;
    let status = cluster.core(1).status();
    assert!(status.replayed_entries >= 20 && status.replayed_entries < status.applied_size, "{status:?}");
    judges_as_before(&cluster, 1, 60).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_saved_state_that_is_damaged_or_of_another_ledger_is_not_used() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = voted(folder.path(), u64::MAX).await;
    let mut voter = 50;
    for (name, at) in [("head", 0.0), ("head", 0.5), ("head", 1.0), ("journal", 0.5)] {
        cluster.stop_node(1).await;
        let path = state_of(&cluster, 1).join(name);
        let mut bytes = std::fs::read(&path).unwrap();
        let place = ((bytes.len() - 1) as f64 * at) as usize;
        bytes[place] ^= 0x40;
        std::fs::write(&path, &bytes).unwrap();
        restarted_from_entries(&mut cluster, &mut voter).await;
    }
    // Truncate each file, and then delete it.
    for name in ["journal", "head"] {
        cluster.stop_node(1).await;
        let path = state_of(&cluster, 1).join(name);
        let bytes = std::fs::read(&path).unwrap();
        std::fs::write(&path, &bytes[..bytes.len() / 2]).unwrap();
        restarted_from_entries(&mut cluster, &mut voter).await;
        cluster.stop_node(1).await;
        std::fs::remove_file(path).unwrap();
        restarted_from_entries(&mut cluster, &mut voter).await;
    }
    // Use a state that is ahead of this node's ledger, from a node that kept running.
    cluster.stop_node(1).await;
    vote(&cluster, 10..19).await;
    let other = cluster.follower();
    cluster.stop_node(other).await;
    for name in ["head", "journal"] {
        std::fs::copy(state_of(&cluster, other).join(name), state_of(&cluster, 1).join(name)).unwrap();
    }
    cluster.start_node(other).await;
    restarted_from_entries(&mut cluster, &mut voter).await;
    cluster.stop().await;
}

async fn restarted_from_entries(cluster: &mut Cluster, voter: &mut u32) {
    cluster.start_nodes([1]).await;
    // The ledger has more entries than the ten initial voters, and all of them were replayed.
    assert!(cluster.core(1).status().replayed_entries > 15);
    judges_as_before(cluster, 1, *voter).await;
    *voter += 1;
}

/// Returns a cluster in which node 1 has the roll and its first voters in its on-disk index.
async fn shelved(folder: &Path) -> Cluster {
    let mut cluster = voted(folder, 2).await;
    cluster.stop_node(1).await;
    // A replay moves everything that it has judged to the on-disk index.
    std::fs::remove_dir_all(state_of(&cluster, 1)).unwrap();
    cluster.start_nodes([1]).await;
    cluster.stop_node(1).await;
    cluster
}

/// Flips a bit in every page of these files of node 1's on-disk index.
fn spoil(cluster: &Cluster, kind: &str) {
    let paths = std::fs::read_dir(state_of(cluster, 1)).unwrap().map(|file| file.unwrap().path());
    let paths: Vec<PathBuf> = paths.filter(|path| path.to_str().unwrap().ends_with(kind)).collect();
    assert!(!paths.is_empty(), "{kind}");
    for path in paths {
        change_file(&path, |bytes| bytes.iter_mut().step_by(4_096).for_each(|byte| *byte ^= 1));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_disk_index_causes_no_false_verdict_and_is_rebuilt_on_restart() {
    for kind in ["-marks", "-rolls"] {
        let folder = tempfile::tempdir().unwrap();
        let mut cluster = shelved(folder.path()).await;
        spoil(&cluster, kind);
        cluster.start_nodes([1]).await;
        // Without the marks, node 1 would admit this voter again. Without the roll, it would not know them.
        let again = cluster.submit(2, cluster.election.identification(2, 1, 3, now_ms())).await;
        let judged = again.judged.expect("a verdict");
        assert_eq!(judged.verdict, Verdict::Refused(Refusal::AlreadyAdmitted));
        eventually("node 1 stops", || cluster.core(1).status().fatal.is_some()).await;
        let why = cluster.core(1).status().fatal.unwrap();
        assert!(why.contains(&format!("{kind} is damaged in the page at byte")), "{why}");
        assert!(cluster.core(1).store().size().get() <= judged.leaf.get());
        cluster.stop_node(1).await;
        restarted_from_entries(&mut cluster, &mut 50).await;
        cluster.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn disk_index_damage_found_at_startup_only_causes_a_replay() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = shelved(folder.path()).await;
    // Let node 1 continue, then restore its earlier saved state, so that its next start has entries to judge.
    let state = state_of(&cluster, 1);
    let kept = folder.path().join("kept");
    std::fs::rename(&state, &kept).unwrap();
    cluster.start_nodes([1]).await;
    judges_as_before(&cluster, 1, 49).await;
    cluster.stop_node(1).await;
    std::fs::remove_dir_all(&state).unwrap();
    std::fs::rename(&kept, &state).unwrap();
    spoil(&cluster, "-rolls");
    restarted_from_entries(&mut cluster, &mut 50).await;
    // The whole Bloom filter is read when the state is loaded.
    cluster.stop_node(1).await;
    spoil(&cluster, "-filter");
    restarted_from_entries(&mut cluster, &mut 51).await;
    cluster.stop().await;
}
