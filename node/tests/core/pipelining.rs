//! Tests that identifications do not wait for earlier calls and batches, and that all other records do.

use crate::health::{Fault, FaultyDisk, RepairOnDrop};
use crate::prelude::*;
use tokio::sync::RwLock;

/// How long a record that must wait is watched. A record that did not wait would move within milliseconds.
const WATCH_FOR: Duration = Duration::from_millis(200);
/// The time after which consensus gives up on a proposal.
const PROPOSAL_TIMEOUT: Duration = Duration::from_secs(10);

/// Starts three nodes and opens a station. The timeouts are long, so that a busy machine causes no failover.
async fn start(cluster: &mut Cluster) {
    cluster.tuning.election_ms_min = 3_000;
    cluster.tuning.election_ms_max = 4_000;
    cluster.tuning.peer_timeout = Duration::from_secs(120);
    cluster.start_nodes(1..=3).await;
    cluster.open_polls().await;
}

/// Waits until the leader has no checkpoint to propose between the batches of a test.
async fn wait_until_idle(leader: &Core) {
    eventually("the leader is idle", || {
        let status = leader.status();
        status.published_size == status.applied_size && status.apply_lag == 0
    })
    .await;
}

async fn submit_without_waiting(core: &Arc<Core>, record: &Bytes) {
    let answer = core.submit(record.clone(), Some(Duration::ZERO)).await;
    assert!(matches!(answer, Answer::Promise(_)), "{answer:?}");
}

async fn assert_applied_in_order(core: &Core, records: &[Bytes]) {
    let leaves = || records.iter().map(|record| core.lookup(&id_of(record)));
    eventually("all records are in the ledger", || leaves().all(|leaf| leaf.is_some())).await;
    assert!(leaves().is_sorted());
}

#[tokio::test(flavor = "multi_thread")]
async fn only_batches_of_identifications_are_in_flight_together() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::new(folder.path(), TestElection::new(3, 1, 20, now_ms()));
    let disk = FaultyDisk::default();
    cluster.shared_disk = Some(disk.mount());
    start(&mut cluster).await;
    let voter = |number| cluster.election.identification(1, 1, number, now_ms());
    let report = || cluster.election.phase(1, Phase::Open);
    let cases = [
        ("another record waits for identifications", vec![voter(0), voter(1), report(), voter(2)], 2),
        ("an identification waits for another record", vec![report(), voter(3)], 1),
        ("the number of batches is limited", (4..14).map(voter).collect(), 8),
    ];
    for (case, records, expected_in_flight) in cases {
        let leader = cluster.core(cluster.leader().unwrap());
        wait_until_idle(leader).await;
        // Batches are now committed but not applied, so the lag counts those in flight.
        disk.has(Some(Fault::Slow("entries")));
        let blocked = RepairOnDrop(disk.clone());
        for (count, record) in (1_u64..).zip(&records) {
            submit_without_waiting(leader, record).await;
            eventually(case, || leader.status().apply_lag >= count.min(expected_in_flight)).await;
        }
        sleep(WATCH_FOR).await;
        assert_eq!(leader.status().apply_lag, expected_in_flight, "{case}");
        drop(blocked);
        assert_applied_in_order(leader, &records).await;
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_identifications_are_forwarded_before_the_leader_has_replied() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::new(folder.path(), TestElection::new(3, 1, 20, now_ms()));
    let gate = Arc::new(RwLock::new(()));
    for node in 1..=3 {
        let gate = Arc::clone(&gate);
        let hold_reply = move |request: Request, next: Next| {
            let gate = Arc::clone(&gate);
            async move {
                let is_held = request.uri().path().ends_with("/Forward") && gate.try_read().is_err();
                let reply = next.run(request).await;
                if is_held {
                    drop(gate.read().await);
                }
                reply
            }
        };
        cluster.routers.insert(node, Arc::new(move |core| peer::router(core).layer(from_fn(hold_reply.clone()))));
    }
    start(&mut cluster).await;
    let follower = cluster.core(cluster.follower());
    let closed = gate.write().await;
    for voter in 0..3 {
        let record = cluster.election.identification(1, 1, voter, now_ms());
        submit_without_waiting(follower, &record).await;
        assert_applied_in_order(follower, &[record]).await;
    }
    let waiting = [cluster.election.phase(1, Phase::Open), cluster.election.identification(1, 1, 3, now_ms())];
    for record in &waiting {
        submit_without_waiting(follower, record).await;
    }
    sleep(WATCH_FOR).await;
    assert!(waiting.iter().all(|record| follower.lookup(&id_of(record)).is_none()));
    drop(closed);
    assert_applied_in_order(follower, &waiting).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn records_survive_proposals_that_fail_with_later_batches_in_flight() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::new(folder.path(), TestElection::new(3, 1, 20, now_ms()));
    let disk = FaultyDisk::default();
    cluster.shared_disk = Some(disk.mount());
    start(&mut cluster).await;
    let leader = cluster.core(cluster.leader().unwrap());
    wait_until_idle(leader).await;
    disk.has(Some(Fault::Slow("entries")));
    let blocked = RepairOnDrop(disk.clone());
    // Eight batches are in flight, and the last record stays in the queue.
    let records: Vec<_> = (0..9).map(|voter| cluster.election.identification(1, 1, voter, now_ms())).collect();
    for (count, record) in (1_u64..).zip(&records) {
        submit_without_waiting(leader, record).await;
        eventually("the record is in flight", || leader.status().apply_lag >= count.min(8)).await;
    }
    sleep(PROPOSAL_TIMEOUT + WATCH_FOR).await;
    assert!(leader.lookup(&id_of(&records[7])).is_none(), "the disk did not block");
    drop(blocked);
    assert_applied_in_order(leader, &records).await;
    cluster.stop().await;
}
