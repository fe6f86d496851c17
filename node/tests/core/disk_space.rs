//! Tests of full disks: a node refuses records that it could not store, keeps serving reads, and recovers by itself.

use super::cluster::{Cluster, eventually, id_of, now_ms};
use crate::prelude::*;

const MIB: u64 = 1 << 20;

/// Submits a record to a node that must be unavailable, and returns its code.
async fn refused(cluster: &Cluster, node: u32, voter: u32) -> &'static str {
    let record = cluster.election.identification(1, 1, voter, now_ms());
    match cluster.core(node).submit(record, None).await {
        Answer::Unavailable { code, .. } => code,
        other => panic!("{other:?}"),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_refuses_records_before_its_disk_is_full_and_resumes_when_space_is_freed() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(folder.path(), TestElection::new(3, 1, 20, now_ms())).await;
    cluster.open_polls().await;
    let before = cluster.admit(1, 0).await;

    // A follower with a full disk accepts nothing but still serves reads. The others continue.
    let follower = cluster.follower();
    let others: Vec<u32> = (1..=3).filter(|node| *node != follower).collect();
    cluster.disks[&follower].has(100 * MIB);
    eventually("the follower sees it", || cluster.core(follower).status().disk_full).await;
    assert!(!cluster.core(follower).status().is_ready() && cluster.core(follower).status().fatal.is_none());
    assert_eq!(refused(&cluster, follower, 1).await, "disk-full");
    let meanwhile = cluster.admit(others[0], 2).await;
    assert!(cluster.core(follower).store().entry(before).is_ok());
    assert!(
        cluster.core(follower).status().applied_size <= meanwhile.get(),
        "it has taken entries without room for them"
    );

    // Once it has space again, it catches up and accepts records without a restart.
    cluster.disks[&follower].has(u64::MAX);
    eventually("the follower takes part again", || {
        cluster.core(follower).status().is_ready() && cluster.core(follower).status().applied_size > meanwhile.get()
    })
    .await;
    cluster.admit(follower, 1).await;

    // A leader with a full disk hands over, and another node sequences the records.
    let leader = cluster.leader().unwrap();
    cluster.disks[&leader].has(200 * MIB);
    eventually("another leads", || cluster.leader().is_some_and(|now| now != leader)).await;
    let other = cluster.leader().unwrap();
    cluster.admit(other, 3).await;
    assert_eq!(refused(&cluster, leader, 4).await, "disk-full");

    // When all disks are full, no node makes a promise that it could not keep.
    for node in 1..=3 {
        cluster.disks[&node].has(200 * MIB);
    }
    for node in 1..=3 {
        eventually("every node sees it", || cluster.core(node).status().disk_low).await;
        assert_eq!(refused(&cluster, node, 4).await, "disk-full");
    }
    for node in 1..=3 {
        assert_eq!(cluster.core(node).status().outbox_records, 0);
        cluster.disks[&node].has(u64::MAX);
    }
    cluster.wait_ready().await;
    let record = cluster.election.identification(1, 1, 4, now_ms());
    // A node's view of its peers' disks lags slightly, so an early request may have to be retried.
    let asking = async {
        loop {
            match cluster.core(2).submit(record.clone(), None).await {
                Answer::Promise(bytes) => break cluster.promise(2, &bytes),
                Answer::Unavailable { code: "disk-full", .. } => sleep(Duration::from_millis(100)).await,
                other => panic!("{other:?}"),
            }
        }
    };
    let promise = timeout(Duration::from_secs(30), asking).await.expect("there is room again");
    eventually("everybody has it", || (1..=3).all(|node| cluster.core(node).lookup(&id_of(&record)).is_some())).await;
    assert!(promise.judged.is_none_or(|judged| judged.verdict.is_accepted()));
    cluster.stop().await;
}
