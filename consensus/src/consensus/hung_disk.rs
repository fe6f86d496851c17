//! Tests that a leader whose disk hangs gives up leadership when its caller asks it to. Time is simulated.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::time::{sleep, timeout};

use super::Consensus;
use crate::error::ProposeError;
use crate::network::wires::{Wires, cluster, leader, propose};
use crate::types::Role;

/// The time allowed for replacing a hung leader. It is shorter than the leader's three-second lease, so the test fails
/// if followers wait for the lease to expire.
const REPLACED_WITHIN: Duration = Duration::from_secs(2);

/// Starts three replicas and makes the leader's disk hang. Returns the replicas and the leader's index.
async fn start_with_hung_leader(wires: &Arc<Wires>) -> (Vec<Consensus>, usize) {
    let running = cluster(wires, 3).await;
    let hung = leader(&running[0]).await;
    propose(&running[hung], b"before").await;
    // Builds a snapshot, so that the log can be purged later.
    running[hung].compact(0).await.unwrap();
    sleep(Duration::from_secs(1)).await;
    wires.hang_disk(running[hung].status().id);
    (running, hung)
}

/// Marks the leader whose disk is hung as unfit to lead, then checks each step of the failover until the disk recovers.
async fn assert_fails_over(wires: &Wires, running: &[Consensus], hung: usize) {
    let old = &running[hung];
    let old_id = old.status().id;
    let follower = &running[(hung + 1) % 3];
    assert_eq!(follower.leader_id(), Some(old_id));
    old.keep_from_leading(true);

    let mut status = follower.watch_status();
    let replaced = status.wait_for(|status| status.leader.as_ref().is_some_and(|leader| leader.id != old_id));
    let term = timeout(REPLACED_WITHIN, replaced).await.expect("another replica leads in time").unwrap().term;
    let new = &running[leader(follower).await];
    propose(new, b"after").await;

    // The old leader cannot store the new vote, but it must know that it no longer leads.
    let mut status = old.watch_status();
    let deposed = status.wait_for(|status| status.role == Role::Follower);
    timeout(REPLACED_WITHIN, deposed).await.expect("the old leader reports that it follows").unwrap();
    assert_eq!((old.status().role, old.leader_id()), (Role::Follower, None));
    let refused = old.propose(Bytes::from_static(b"too late")).await;
    assert!(matches!(refused, Err(ProposeError::NotLeader { leader: None })), "{refused:?}");

    for _ in 0..6 {
        sleep(Duration::from_secs(5)).await;
        propose(new, b"while the disk hangs").await;
    }

    wires.resume_disk(old_id);
    old.keep_from_leading(false);
    sleep(Duration::from_secs(10)).await;
    propose(new, b"after the disk has recovered").await;
    assert_eq!(old.read_barrier().await.ok(), new.status().committed);
    assert_eq!(old.leader_id(), Some(new.status().id));
    assert_eq!(new.status().term, term, "the old leader caused another election");
}

#[tokio::test(start_paused = true)]
async fn a_leader_whose_writes_and_applies_hang_is_replaced_once_it_is_marked_unfit() {
    let wires = Arc::new(Wires::default());
    let (running, hung) = start_with_hung_leader(&wires).await;
    // The followers commit the entry and keep their leader, which can neither store nor apply it.
    let stuck = running[hung].propose(Bytes::from_static(b"stuck")).await;
    assert!(matches!(stuck, Err(ProposeError::Unknown(_))), "{stuck:?}");
    assert_fails_over(&wires, &running, hung).await;
}

/// Tests failover when the leader's disk hangs during a log purge. openraft's main task is then blocked on the purge,
/// so it cannot start a leadership transfer.
#[tokio::test(start_paused = true)]
async fn a_leader_that_hangs_in_a_purge_is_replaced_once_it_is_marked_unfit() {
    let wires = Arc::new(Wires::default());
    let (running, hung) = start_with_hung_leader(&wires).await;
    running[hung].0.raft.trigger().purge_log(1).await.unwrap();
    sleep(Duration::from_millis(10)).await;
    assert!(running[hung].0.wal.with_view(|view| view.purged.is_some()), "the purge has started");
    assert_fails_over(&wires, &running, hung).await;
}
