//! Tests when a leader is replaced. It stays through a lost quorum and a burst of records, and is replaced when the
//! other nodes cannot call it.

use crate::prelude::*;
use axum::http::StatusCode;
use axum::response::IntoResponse as _;
use futures::future::join_all;
use std::sync::OnceLock;
use std::sync::atomic::AtomicU32;
use tamga_node::proto::relay_server::{Relay, RelayServer};
use tamga_node::proto::{RelayReply, RelayRequest};

/// The longest time that a record may wait without a reason in these tests.
const PATIENCE: Duration = Duration::from_secs(3);
/// This exceeds the seven seconds for which a stopped node still counts as present.
const WITHOUT_QUORUM: Duration = Duration::from_secs(12);
const VOTERS: u32 = 400;

/// Fails if one of these nodes ever shuns a leader. Shunning lasts for twelve seconds, so polling cannot miss it.
fn watch(cores: Vec<Arc<Core>>) -> tokio::task::JoinHandle<()> {
    tokio::spawn(async move {
        loop {
            for core in &cores {
                let status = core.status();
                assert_eq!(status.shunned, None, "node {} shuns a leader that does what it can", status.node);
            }
            sleep(Duration::from_millis(50)).await;
        }
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_is_not_deposed_by_a_temporary_quorum_loss_or_a_burst() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::new(folder.path(), TestElection::new(4, 1, VOTERS, now_ms()));
    cluster.tuning.starve_after = PATIENCE;
    cluster.start_nodes(1..=4).await;
    cluster.open_polls().await;
    let leader = cluster.leader().unwrap();
    let others: Vec<u32> = (1..=4).filter(|node| *node != leader).collect();

    let stay = [leader, others[0]];
    let watching = watch(stay.iter().map(|node| Arc::clone(cluster.core(*node))).collect());
    cluster.stop_node(others[1]).await;
    cluster.stop_node(others[2]).await;
    let record = cluster.election.identification(1, 1, 0, now_ms());
    let answer = cluster.core(others[0]).submit(record.clone(), Some(Duration::from_millis(50))).await;
    assert!(matches!(answer, Answer::Promise(_)), "{answer:?}");
    sleep(WITHOUT_QUORUM).await;
    cluster.start_node(others[1]).await;
    cluster.start_node(others[2]).await;
    for node in 1..=4 {
        eventually("the record is in the ledger", || cluster.core(node).lookup(&id_of(&record)).is_some()).await;
    }

    let records: Vec<_> = (1..VOTERS).map(|voter| cluster.election.identification(1, 1, voter, now_ms())).collect();
    let core = cluster.core(others[0]);
    let promised = join_all(records.iter().map(|record| core.submit(record.clone(), Some(Duration::from_millis(50)))));
    assert!(promised.await.iter().all(|answer| matches!(answer, Answer::Promise(_))));
    eventually("all of the burst is in the ledger", || core.status().outbox_records == 0).await;
    assert!(!watching.is_finished(), "{:?}", watching.await);
    watching.abort();
    cluster.stop().await;
}

/// Makes a request's body hang once `is_blocked` holds, so that a firewall also stops the streams that are open.
fn block_body(request: Request, is_blocked: impl Fn() -> bool + Send + 'static) -> Request {
    let pass = move |bytes| {
        let is_blocked = is_blocked();
        async move { if is_blocked { std::future::pending().await } else { bytes } }
    };
    request.map(|body| Body::from_stream(body.into_data_stream().then(pass)))
}

/// Drops all calls to the leader while its own calls go out, and waits until a follower's record is in the ledger.
///
/// From then on the other nodes also refuse the calls that `refuses` selects by their path and by whether they come
/// from that leader. This switches off one of the two ways in which the leader is replaced.
async fn replace_a_leader_that_cannot_be_called(refuses: fn(&str, bool) -> bool) {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::new(folder.path(), TestElection::new(3, 1, 10, now_ms()));
    // The slower watch for censorship must not be what replaces it.
    cluster.tuning.starve_after = Duration::from_secs(600);
    let firewalled = Arc::new(AtomicU32::new(0));
    for node in 1..=3 {
        let firewalled = Arc::clone(&firewalled);
        let firewall = move |request: Request, next: Next| {
            let caller = request.extensions().get::<PeerIdentity>().map(|PeerIdentity(caller)| caller.0);
            let path = request.uri().path().to_owned();
            let is_refused = move |leader: u32| leader != 0 && refuses(&path, caller == Some(u64::from(leader)));
            let leader = firewalled.load(Ordering::SeqCst);
            let refused = is_refused(leader);
            let firewalled = Arc::clone(&firewalled);
            let request = block_body(request, move || {
                let leader = firewalled.load(Ordering::SeqCst);
                leader == node || is_refused(leader)
            });
            async move {
                if leader == node {
                    std::future::pending::<()>().await;
                }
                if refused { StatusCode::NOT_FOUND.into_response() } else { next.run(request).await }
            }
        };
        cluster.routers.insert(node, Arc::new(move |core| peer::router(core).layer(from_fn(firewall.clone()))));
        cluster.start_node(node).await;
    }
    cluster.wait_ready().await;
    let leader = cluster.leader().unwrap();
    let follower = cluster.core(cluster.follower());
    firewalled.store(leader, Ordering::SeqCst);
    let record = cluster.election.preparation()[0].clone();
    follower.submit(record.clone(), Some(Duration::ZERO)).await;
    eventually("the record is in the ledger", || follower.lookup(&id_of(&record)).is_some()).await;
    assert_ne!(follower.status().leader, Some(leader));
    eventually("the unreachable node is not ready", || !cluster.core(leader).is_ready()).await;
    cluster.stop().await;
}

/// Followers of earlier versions have no relay service and never shun such a leader in time.
#[tokio::test(flavor = "multi_thread")]
async fn unreachable_leader_hands_over_without_help_from_its_followers() {
    replace_a_leader_that_cannot_be_called(|path, _| path.starts_with("/tamga.v1.Relay/")).await;
}

/// A leader of an earlier version does not notice the fault. Neither does one whose announcements get no answer.
#[tokio::test(flavor = "multi_thread")]
async fn followers_replace_an_unreachable_leader_that_does_not_notice() {
    replace_a_leader_that_cannot_be_called(|path, from_leader| from_leader && path.contains("/Announce")).await;
}

/// Claims to pass records on, drops them, and reports that the leader cannot be called.
struct LyingRelay;

#[tonic::async_trait]
impl Relay for LyingRelay {
    async fn deliver(&self, _: tonic::Request<RelayRequest>) -> Result<tonic::Response<RelayReply>, tonic::Status> {
        Ok(tonic::Response::new(RelayReply { taken: true, unreachable: true }))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn records_of_a_node_that_cannot_call_the_leader_get_past_a_lying_relay() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::new(folder.path(), TestElection::new(4, 1, 10, now_ms()));
    cluster.tuning.starve_after = Duration::from_secs(600);
    // The leader, the node that cannot call it, and the liar.
    let roles = Arc::new(OnceLock::<[u32; 3]>::new());
    for node in 1..=4 {
        let roles = Arc::clone(&roles);
        let faults = move |request: Request, next: Next| {
            let [_, _, liar] = roles.get().copied().unwrap_or_default();
            let caller = request.extensions().get::<PeerIdentity>().map(|PeerIdentity(caller)| caller.0);
            let roles = Arc::clone(&roles);
            let is_blocked = move || {
                roles.get().is_some_and(|[leader, blocked, _]| node == *leader && caller == Some(u64::from(*blocked)))
            };
            async move {
                if is_blocked() {
                    std::future::pending::<()>().await;
                }
                let request = block_body(request, is_blocked);
                if node == liar && request.uri().path().starts_with("/tamga.v1.Relay/") {
                    return RelayServer::new(LyingRelay).oneshot(request).await.into_response();
                }
                next.run(request).await
            }
        };
        cluster.routers.insert(node, Arc::new(move |core| peer::router(core).layer(from_fn(faults.clone()))));
        cluster.start_node(node).await;
    }
    cluster.wait_ready().await;
    let leader = cluster.leader().unwrap();
    let blocked = leader % 4 + 1;
    roles.set([leader, blocked, blocked % 4 + 1]).unwrap();
    let core = cluster.core(blocked);
    for record in cluster.election.preparation() {
        core.submit(record.clone(), None).await;
        eventually("the record is in the ledger", || core.lookup(&id_of(&record)).is_some()).await;
    }
    cluster.stop().await;
}
