//! Tests of first starts ("births"): a cluster's nodes can start in any order, and a node whose disk was wiped never
//! takes part under its old id.

use crate::prelude::*;
use tamga_ledger::kinds::{Governance, NodeKeys, NodeRole, RemovalReason};
use tamga_ledger::sign::public_key;
use tamga_node::core::Birth;
use tamga_node::testing::successor;
use tamga_test_election::founding::cosigner_name;

const STATIONS: u32 = 1;
const VOTERS: u32 = 100;
/// A birth number that no node has.
const OTHER: Birth = Birth::new([9; 16]);

fn election(nodes: u32) -> TestElection {
    TestElection::new(nodes, STATIONS, VOTERS, now_ms())
}

/// Returns whether the node has not voted, acknowledged or received anything.
fn is_untouched(core: &Core) -> bool {
    let consensus = core.consensus().unwrap();
    consensus.is_apart() && consensus.log_ballot().is_none() && consensus.log_range().is_empty()
}

async fn stops_because_it_lived_before(core: &Core) {
    eventually("the node refuses to live again", || core.status().fatal.is_some()).await;
    assert!(core.lived_before());
    assert!(is_untouched(core));
    let why = core.status().fatal.unwrap();
    assert!(why.contains("has run before") && why.contains("operations.md"), "{why}");
}

/// Identifies voters of station 1 through `node`.
async fn vote(cluster: &Cluster, node: u32, voters: std::ops::Range<u32>) {
    for voter in voters {
        cluster.admit(node, voter).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn cluster_bootstraps_in_any_start_order_once_enough_nodes_are_up() {
    for order in [[1, 2, 3], [1, 3, 2], [2, 1, 3], [2, 3, 1], [3, 1, 2], [3, 2, 1]] {
        let folder = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::new(folder.path(), election(3));
        let [first, second, third] = order;
        cluster.start_node(first).await;
        cluster.start_node(second).await;
        for node in [first, second] {
            let waits = || cluster.core(node).status().unborn.is_some_and(|waits| waits.contains("yes from 1 of 2"));
            eventually("it says what it waits for", waits).await;
            assert!(is_untouched(cluster.core(node)) && !cluster.core(node).status().is_ready());
        }
        cluster.start_nodes([third]).await;
        assert!(cluster.running.values().all(|running| running.core.status().unborn.is_none()));
        cluster.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn node_with_the_wrong_cluster_epoch_names_the_right_one_and_joins_once_corrected() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::new(folder.path(), election(3));
    cluster.start_node(1).await;
    cluster.start_node(2).await;
    cluster.cluster_epoch = Some(2);
    cluster.start_node(3).await;
    eventually("the node stops", || cluster.core(3).status().fatal.is_some()).await;
    let why = cluster.core(3).status().fatal.unwrap();
    assert!(why.contains("`cluster_epoch = 0`"), "{why}");
    cluster.stop_node(3).await;
    cluster.cluster_epoch = None;
    cluster.start_nodes([3]).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn confirmed_node_restarts_without_contacting_peers() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(folder.path(), election(3)).await;
    cluster.stop().await;
    cluster.start_node(2).await;
    let status = cluster.core(2).status();
    assert_eq!(status.unborn, None);
    assert!(!cluster.core(2).consensus().unwrap().is_apart());
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn wiped_follower_and_wiped_leader_never_rejoin_and_the_others_continue() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(folder.path(), election(5)).await;
    cluster.open_polls().await;
    vote(&cluster, cluster.leader().unwrap(), 0..3).await;
    for (wiped, voters) in [(cluster.follower(), 3..6), (cluster.leader().unwrap(), 6..9)] {
        cluster.stop_node(wiped).await;
        cluster.wipe(wiped);
        cluster.start_node(wiped).await;
        stops_because_it_lived_before(cluster.core(wiped)).await;
        // A second start, with the same new birth number, is refused too.
        cluster.stop_node(wiped).await;
        cluster.start_node(wiped).await;
        stops_because_it_lived_before(cluster.core(wiped)).await;
        cluster.stop_node(wiped).await;
        eventually("somebody leads", || cluster.leader().is_some_and(|leader| leader != wiped)).await;
        vote(&cluster, cluster.leader().unwrap(), voters).await;
    }
    cluster.stop().await;
}

/// Two of three nodes hold the acknowledged records. One of them is wiped and the other is offline, while the third
/// missed those records. The wiped node and the third must not agree on a different history.
#[tokio::test(flavor = "multi_thread")]
async fn wiped_node_cannot_be_confirmed_by_a_peer_that_was_offline() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(folder.path(), election(3)).await;
    cluster.open_polls().await;
    let away = cluster.follower();
    cluster.stop_node(away).await;
    eventually("somebody leads", || cluster.leader().is_some()).await;
    let leader = cluster.leader().unwrap();
    vote(&cluster, leader, 0..3).await;
    let wiped = (1..=3).find(|node| ![away, leader].contains(node)).unwrap();
    cluster.stop().await;
    cluster.wipe(wiped);
    cluster.start_node(away).await;
    cluster.start_node(wiped).await;
    stops_because_it_lived_before(cluster.core(wiped)).await;
    cluster.stop_node(wiped).await;
    cluster.start_nodes([leader]).await;
    vote(&cluster, leader, 3..5).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn confirmed_node_without_its_log_does_not_start_but_an_older_versions_folder_does() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(folder.path(), election(3)).await;
    cluster.open_polls().await;
    cluster.stop_node(2).await;
    let raft = cluster.node_folder(2).join("raft");
    let kept = folder.path().join("kept");
    std::fs::rename(&raft, &kept).unwrap();
    for _again in 0..2 {
        let refused = cluster.try_start(2).await.unwrap_err();
        assert!(matches!(refused, CoreError::LivedBefore { node: 2, .. }), "{refused}");
    }
    std::fs::remove_dir_all(&raft).unwrap();
    std::fs::rename(&kept, &raft).unwrap();

    // Leave the folder as a version without births would have.
    std::fs::remove_file(cluster.node_folder(2).join("birth")).unwrap();
    cluster.start_node(2).await;
    assert!(!cluster.core(2).consensus().unwrap().log_was_new());
    cluster.wait_ready().await;
    vote(&cluster, 2, 0..2).await;
    assert!(!cluster.core(2).lived_before());
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_process_with_a_nodes_id_and_keys_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(folder.path(), election(3)).await;
    cluster.open_polls().await;
    let second = cluster.try_start_in(3, folder.path().join("second")).await.unwrap();
    stops_because_it_lived_before(&second).await;
    second.shutdown().await;
    vote(&cluster, 3, 0..2).await;
    assert_eq!(cluster.core(3).status().fatal, None);
    cluster.stop().await;
}

/// Returns the keys of a new node in node 1's organisation.
fn keys(node: u32) -> NodeKeys {
    let cosigner_key = public_key(&secrets(node).cosigner);
    NodeKeys { cosigner_name: cosigner_name(node), cosigner_key, ..successor(node, node) }
}

async fn decide(cluster: &Cluster, decision: &Governance) {
    let organisations: Vec<_> = (1..=3).map(record_key).collect();
    let record = cluster.election.record(Scope::Election, &organisations.iter().collect::<Vec<_>>(), decision);
    let judged = cluster.submit(1, record).await.judged.expect("a verdict");
    assert!(judged.verdict.is_accepted(), "{}", judged.verdict);
}

/// Returns the Raft role of node `id`, according to node `told_by`.
fn member(cluster: &Cluster, told_by: u32, id: u32) -> Option<&'static str> {
    cluster.core(told_by).status().nodes.iter().find(|node| node.id == id).map(|node| node.member)
}

/// Replaces node `old` with node `new` by decisions of the organisations.
async fn replace(cluster: &mut Cluster, old: u32, new: u32) {
    cluster.add_listener(new);
    let add = Governance::NodeAdd { organisation: "org1".to_owned(), role: NodeRole::Voter.code(), keys: keys(new) };
    decide(cluster, &add).await;
    cluster.start_node(new).await;
    let voter = |cluster: &Cluster| member(cluster, 1, new) == Some("voter");
    eventually("the new node votes", || voter(cluster) && cluster.core(new).status().is_ready()).await;
    if cluster.running.contains_key(&old) {
        cluster.stop_node(old).await;
    }
    eventually("somebody leads", || cluster.leader().is_some()).await;
    decide(cluster, &Governance::NodeRemove { node: old, reason: RemovalReason::Replaced.code() }).await;
    eventually("the old node is gone", || member(cluster, 1, old).is_none()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn incarnations_are_remembered_after_their_original_witnesses_are_replaced() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(folder.path(), election(3)).await;
    cluster.open_polls().await;
    // The first node to be replaced has lost its disk.
    cluster.stop_node(2).await;
    cluster.wipe(2);
    eventually("somebody leads", || cluster.leader().is_some()).await;
    replace(&mut cluster, 2, 4).await;
    replace(&mut cluster, 3, 5).await;
    vote(&cluster, 1, 0..3).await;

    let first = cluster.core(1).witness(1, OTHER).await.unwrap().known;
    for node in [4, 5] {
        let core = Arc::clone(cluster.core(node));
        for lived in [1, 2, 3, 4, 5] {
            let known = core.witness(lived, OTHER).await.unwrap().known;
            assert_ne!(known, OTHER.to_bytes().as_slice(), "node {node} has not heard of the birth of node {lived}");
        }
        assert_eq!(core.witness(1, OTHER).await.unwrap().known, first);
    }
    // A wiped new node is still recognised, although only one of its peers is an original member.
    cluster.stop_node(5).await;
    cluster.wipe(5);
    cluster.start_node(5).await;
    stops_because_it_lived_before(cluster.core(5)).await;
    cluster.stop().await;
}
