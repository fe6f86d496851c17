//! Tests of wrong clocks: the affected node stops leading and reports the problem, and the election continues.

use crate::prelude::*;
use tamga_ledger::kinds::{Countersign, CountersignFinding};
use tamga_ledger::promise::Judgement;
use tamga_node::core::NodeStatus;

const DAY_MS: i64 = 86_400_000;
const MINUTE_MS: u64 = 60_000;

/// Starts three nodes and opens the polls.
async fn cluster(folder: &tempfile::TempDir) -> Cluster {
    let cluster = Cluster::start(folder.path(), TestElection::new(3, 1, 60, now_ms())).await;
    cluster.open_polls().await;
    cluster
}

fn set(cluster: &Cluster, node: u32, off_ms: i64) {
    cluster.clocks[&node].store(off_ms, Ordering::SeqCst);
}

/// Admits a voter through `node`, waits for the verdict, and returns it with its leaf and time.
async fn admitted(cluster: &Cluster, node: u32, voter: u32) -> Judgement {
    let record = cluster.election.identification(1, 1, voter, now_ms());
    cluster.submit(node, record.clone()).await;
    eventually("the record is in the ledger", || cluster.core(node).lookup(&id_of(&record)).is_some()).await;
    // The same record again gives the same answer.
    cluster.submit(node, record).await.judged.expect("a verdict")
}

fn is_off(status: &NodeStatus, off_ms: i64) -> bool {
    (status.clock_off_ms - off_ms).unsigned_abs() < MINUTE_MS / 2
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_whose_clock_jumps_a_day_ahead_hands_over_and_the_cluster_continues() {
    for (round, all_run) in (1..).zip([true, false]) {
        let folder = tempfile::tempdir().unwrap();
        let mut cluster = cluster(&folder).await;
        let wrong = cluster.leader().unwrap();
        let others: Vec<u32> = (1..=3).filter(|node| *node != wrong).collect();
        if !all_run {
            // If there are only two clocks and they differ, the one closer to the ledger's time counts.
            cluster.stop_node(others[1]).await;
        }
        set(&cluster, wrong, DAY_MS);
        eventually("another leads", || cluster.leader().is_some_and(|leader| leader != wrong)).await;
        for (node, voter) in [(others[0], 10), (wrong, 11)] {
            let judged = admitted(&cluster, node, voter).await;
            assert!(judged.verdict.is_accepted(), "round {round}: {}", judged.verdict);
            assert!(judged.time_ms < now_ms() + MINUTE_MS, "round {round}: the false time is in the ledger");
        }
        eventually("its status says how far its clock is off", || is_off(&cluster.core(wrong).status(), DAY_MS)).await;
        assert!(is_off(&cluster.core(others[0]).status(), 0));
        set(&cluster, wrong, 0);
        eventually("its clock is right again", || is_off(&cluster.core(wrong).status(), 0)).await;
        if !all_run {
            cluster.start_node(others[1]).await;
        }
        // With three organisations all of them have to cosign.
        let judged = admitted(&cluster, wrong, 12).await;
        cluster.core(wrong).receipt(judged.leaf, Duration::from_secs(30)).await.unwrap();
        cluster.stop().await;
    }
}

/// The follower goes by the other nodes' clocks, so it accepts their batches, even when it is needed for the majority.
#[tokio::test(flavor = "multi_thread")]
async fn follower_whose_clock_is_a_day_slow_keeps_up_and_reports_the_skew() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = cluster(&folder).await;
    let leader = cluster.leader().unwrap();
    let slow = cluster.follower();
    set(&cluster, slow, -DAY_MS);
    eventually("its status says how far its clock is off", || is_off(&cluster.core(slow).status(), -DAY_MS)).await;
    let judged = admitted(&cluster, leader, 10).await;
    assert!(judged.verdict.is_accepted() && judged.time_ms.abs_diff(now_ms()) < MINUTE_MS);
    let third = (1..=3).find(|node| ![leader, slow].contains(node)).unwrap();
    cluster.stop_node(third).await;
    let judged = admitted(&cluster, leader, 11).await;
    assert!(judged.verdict.is_accepted() && judged.time_ms.abs_diff(now_ms()) < MINUTE_MS);
    eventually("the slow one has it", || cluster.core(slow).status().applied_size > judged.leaf.get()).await;
    eventually("it withholds its cosignature", || cluster.core(slow).status().cosigner.contains("withholding")).await;
    set(&cluster, slow, 0);
    cluster.start_node(third).await;
    let judged = admitted(&cluster, slow, 12).await;
    cluster.core(slow).receipt(judged.leaf, Duration::from_secs(30)).await.unwrap();
    cluster.stop().await;
}

/// Otherwise counts would reach every node's log before the embargo ends. A promise would also have a deadline in the
/// past, so a published checkpoint without the record would convict an honest node.
#[tokio::test(flavor = "multi_thread")]
async fn node_with_a_wrong_clock_uses_cluster_time_for_refusals_and_promises() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = cluster(&folder).await;
    let wrong = cluster.follower();
    set(&cluster, wrong, DAY_MS);
    eventually("it knows that its clock is fast", || is_off(&cluster.core(wrong).status(), DAY_MS)).await;
    let counts = Countersign {
        target: Maybe(None),
        finding: CountersignFinding::Copy.code(),
        lines: Vec::new(),
        counts: vec![2; 5],
        photo: Maybe(None),
    };
    let early = cluster.election.record(Scope::Unit(unit(1)), &[&record_key(1)], &counts);
    let answer = cluster.core(wrong).submit(early, None).await;
    assert!(matches!(&answer, Answer::Refusal { code, .. } if code == "embargo"), "{answer:?}");

    set(&cluster, wrong, -DAY_MS);
    eventually("it knows that its clock is slow", || is_off(&cluster.core(wrong).status(), -DAY_MS)).await;
    let record = cluster.election.identification(1, 1, 10, now_ms());
    // The wait is too short for a verdict.
    let promise = cluster.submit_within(wrong, record, Some(Duration::ZERO)).await;
    assert_eq!(promise.judged, None);
    assert!(promise.deadline_ms > now_ms(), "{} ms ago", now_ms() - promise.deadline_ms);
    cluster.stop().await;
}

/// An earlier version may have left the ledger's time a day ahead of every clock.
#[tokio::test(flavor = "multi_thread")]
async fn ledger_with_a_future_timestamp_keeps_growing_and_is_published() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::new(folder.path(), TestElection::new(3, 1, 60, now_ms()));
    (1..=3).for_each(|node| set(&cluster, node, DAY_MS));
    cluster.start_nodes(1..=3).await;
    cluster.open_polls().await;
    cluster.stop().await;
    (1..=3).for_each(|node| set(&cluster, node, 0));
    cluster.start_nodes(1..=3).await;
    for node in 1..=3 {
        // Under rules version 1 the attestation counts as expired, but the record still enters the ledger.
        let judged = admitted(&cluster, node, 10 + node).await;
        cluster.core(node).receipt(judged.leaf, Duration::from_secs(30)).await.unwrap();
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_starts_a_day_ahead_cosigns_nothing_and_archives_by_the_clusters_time() {
    let folder = tempfile::tempdir().unwrap();
    // Three of the four organisations are enough to publish.
    let mut cluster = Cluster::start(folder.path(), TestElection::new(4, 1, 60, now_ms())).await;
    cluster.open_polls().await;
    let wrong = cluster.follower();
    cluster.stop_node(wrong).await;
    set(&cluster, wrong, DAY_MS);
    cluster.start_nodes([wrong]).await;
    let judged = admitted(&cluster, wrong % 4 + 1, 10).await;
    let core = cluster.core(wrong);
    core.receipt(judged.leaf, Duration::from_secs(30)).await.unwrap();
    let archived = core.store().checkpoint_covering(judged.leaf).unwrap().unwrap();
    let checkpoint = core.trust().verify_checkpoint(archived.note.as_bytes()).unwrap();
    let latest_ms = checkpoint.cosignatures().iter().map(|one| one.time_s * 1_000).max().unwrap();
    assert!(latest_ms < now_ms() + MINUTE_MS, "a cosignature is dated tomorrow");
    assert!(archived.time_ms < now_ms() + MINUTE_MS, "the archive is dated tomorrow");
    eventually("it says why", || cluster.core(wrong).status().cosigner.contains("clock")).await;
    assert!(cluster.core(wrong).status().cosigned_size <= judged.leaf.get());

    set(&cluster, wrong, 0);
    eventually("its clock is right again", || is_off(&cluster.core(wrong).status(), 0)).await;
    let judged = admitted(&cluster, wrong, 11).await;
    eventually("it cosigns again", || cluster.core(wrong).status().cosigned_size > judged.leaf.get()).await;
    cluster.stop().await;
}
