//! Tests of replication streams over a slow line, and of those that are open when the log is purged or truncated.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;

use super::Consensus;
use crate::network::wires::{Flow, Wires, cluster, leader, propose};

/// Waits until `replica` has applied everything that `leader` has applied so far.
async fn wait_until_caught_up(replica: &Consensus, leader: &Consensus) {
    let target = leader.read_barrier().await.unwrap();
    let mut status = replica.watch_status();
    let applied = status.wait_for(|status| status.applied >= Some(target));
    tokio::time::timeout(Duration::from_secs(30), applied).await.expect("the replica catches up").unwrap();
}

/// Makes a follower miss `count` payloads of `bytes` each, and brings it back on a line of 1 Mbit/s. Returns the leader
/// and the follower.
async fn return_on_a_slow_line(wires: &Arc<Wires>, count: usize, bytes: usize) -> (Consensus, Consensus) {
    let running = cluster(wires, 3).await;
    let leading = leader(&running[0]).await;
    let follower = running[(leading + 1) % 3].clone();
    let leading = running[leading].clone();
    propose(&leading, b"seen by all").await;
    wires.silence(follower.status().id);
    for _ in 0..count {
        leading.propose(Bytes::from(vec![7; bytes])).await.unwrap();
    }
    tokio::time::sleep(Duration::from_secs(10)).await;
    wires.limit(follower.status().id, 125_000);
    wires.end_silence(follower.status().id);
    (leading, follower)
}

#[tokio::test(start_paused = true)]
async fn follower_on_a_slow_line_receives_what_it_lacks_once_and_keeps_its_leader() {
    for (count, bytes) in [(500, 4_000), (2, 1_000_000)] {
        let wires = Arc::new(Wires::default());
        let (leading, follower) = return_on_a_slow_line(&wires, count, bytes).await;
        let term = leading.status().term;
        wait_until_caught_up(&follower, &leading).await;
        let carried = wires.carried(follower.status().id);
        assert!((2_000_000..2_100_000).contains(&carried), "{carried} bytes for {count} payloads");
        assert_eq!(follower.status().term, term);
    }
}

/// The megabyte alone would be given more than four minutes.
#[tokio::test(start_paused = true)]
async fn transfer_to_a_follower_that_loses_power_resumes_when_it_is_back() {
    let wires = Arc::new(Wires::default());
    let (leading, follower) = return_on_a_slow_line(&wires, 1, 1_000_000).await;
    let id = follower.status().id;
    while wires.carried(id) < 200_000 {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    wires.silence(id);
    tokio::time::sleep(Duration::from_secs(1)).await;
    wires.end_silence(id);
    wait_until_caught_up(&follower, &leading).await;
}

/// The leader must move on to a snapshot instead of sending empty requests for the entries that it has purged.
#[tokio::test(start_paused = true)]
async fn a_follower_catches_up_after_the_leader_purges_entries_that_it_was_sending() {
    // The follower's replies resume before, around and after the moment when its stream times out.
    for delay_ms in [10, 1_900, 2_100, 2_500, 4_500] {
        let wires = Arc::new(Wires::default());
        let running = cluster(&wires, 3).await;
        let leading = leader(&running[0]).await;
        let follower = &running[(leading + 1) % 3];
        let leading = &running[leading];
        propose(leading, b"seen by all").await;
        wait_until_caught_up(follower, leading).await;

        let replies = Flow::Replies { caller: leading.status().id, callee: follower.status().id };
        wires.delay(replies);
        for _ in 0..60 {
            propose(leading, b"more than fit in flight").await;
        }
        let snapshot = leading.compact(u64::MAX).await.unwrap().snapshot;
        leading.0.raft.trigger().purge_log(snapshot.index).await.unwrap();
        tokio::time::sleep(Duration::from_millis(delay_ms)).await;
        wires.deliver(replies);

        propose(leading, b"after the purge").await;
        wait_until_caught_up(follower, leading).await;
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(leading.status().purged, Some(snapshot.index), "after {delay_ms} ms");
    }
}

/// The deposed leader's streams must neither read its truncated log nor pass on its successor's commit position.
#[tokio::test(start_paused = true)]
async fn a_deposed_leader_with_open_streams_truncates_its_log_and_follows() {
    let wires = Arc::new(Wires::default());
    let running = cluster(&wires, 3).await;
    let old = leader(&running[0]).await;
    let followers = [&running[(old + 1) % 3], &running[(old + 2) % 3]];
    let old = &running[old];
    propose(old, b"before").await;
    for follower in followers {
        wait_until_caught_up(follower, old).await;
    }

    let caller = old.status().id;
    let requests = followers.map(|follower| Flow::Requests { caller, callee: follower.status().id });
    requests.into_iter().for_each(|flow| wires.delay(flow));
    let mut proposals = Vec::new();
    for _ in 0..5 {
        let old = old.clone();
        proposals.push(tokio::spawn(async move { old.propose(Bytes::from_static(b"never committed")).await }));
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    // Replace the leader now, before its streams time out.
    let status = followers[0].status();
    let lost = status.leader.clone().unwrap();
    let other = followers[1].status();
    let (first, second) = tokio::join!(followers[0].replace(&status, &lost), followers[1].replace(&other, &lost));
    first.and(second).unwrap();
    let new = &running[leader(followers[0]).await];
    assert_ne!(new.status().id, caller);
    propose(new, b"after").await;
    wait_until_caught_up(old, new).await;

    requests.into_iter().for_each(|flow| wires.deliver(flow));
    for proposal in proposals {
        proposal.await.unwrap().expect_err("the new leader has replaced the entry");
    }
    propose(new, b"seen by all").await;
    for replica in &running {
        wait_until_caught_up(replica, new).await;
        assert_eq!(replica.status().applied, new.status().applied);
        assert_eq!(replica.failure(), None);
    }
}
