//! Tests that a replaced leader cannot confirm a read with acknowledgements that were sent before the read began.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;

use super::wires::{Flow, Wires, cluster, leader, propose};
use crate::types::Role;

/// Lets every task run until it blocks. Time is simulated, so this does not depend on the machine's speed.
async fn run_until_idle() {
    tokio::time::sleep(Duration::from_millis(5)).await;
}

#[tokio::test(start_paused = true)]
async fn a_replaced_leader_does_not_confirm_a_read_with_delayed_acknowledgements() {
    let wires = Arc::new(Wires::default());
    let running = cluster(&wires, 3).await;
    let old = leader(&running[0]).await;
    propose(&running[old], b"before").await;
    run_until_idle().await;
    let caller = running[old].status().id;
    let followers = [&running[(old + 1) % 3], &running[(old + 2) % 3]];
    let callees = followers.map(|follower| follower.status().id);

    // Both followers store one more entry, but their acknowledgements are delayed. Then they hear nothing more.
    callees.into_iter().for_each(|callee| wires.delay(Flow::Replies { caller, callee }));
    let proposer = running[old].clone();
    let delayed = tokio::spawn(async move { proposer.propose(Bytes::from_static(b"acknowledged late")).await });
    run_until_idle().await;
    for callee in callees {
        wires.delay(Flow::Requests { caller, callee });
        // The old leader must not learn of its successor either.
        wires.delay(Flow::Requests { caller: callee, callee: caller });
    }

    let mut status = followers[0].watch_status();
    status.wait_for(|status| status.leader.as_ref().is_some_and(|leader| leader.id != caller)).await.unwrap();
    propose(&running[leader(followers[0]).await], b"unknown to the old leader").await;
    assert_eq!(running[old].status().role, Role::Leader);

    let reader = running[old].clone();
    let read = tokio::spawn(async move { reader.read_barrier().await });
    // The first acknowledgement commits the entry, so the leader sends the commit to the other follower. The second
    // acknowledgement must not count as the reply to that request.
    for callee in callees {
        run_until_idle().await;
        wires.deliver(Flow::Replies { caller, callee });
    }
    delayed.await.unwrap().expect("the delayed acknowledgements reach the old leader");
    let read = read.await.unwrap();
    assert!(read.is_err(), "the old leader served a stale read at {read:?}");
}
