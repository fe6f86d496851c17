//! Links between nodes are cut in every way, and packets are lost, delayed, duplicated and reordered during voting. A
//! majority keeps working, and nobody is admitted twice, even by a leader that does not yet know it was deposed. After
//! healing, all nodes agree and no acknowledged record is missing.

use crate::prelude::*;
use tamga_tests::faults::links::{FOUL, Links};
use tamga_tests::faults::needs::namespaces;

/// The number of verdicts between two faults.
const SOME: usize = 60;
/// The number of times that the leader's links go down and up again.
const FLAPS: usize = 4;

/// Shortens the election timeouts, because these tests have many leader elections.
pub(crate) fn tuning() -> CoreTuning {
    CoreTuning {
        heartbeat_ms: Some(200),
        election_ms_min: Some(900),
        election_ms_max: Some(1_800),
        ..CoreTuning::default()
    }
}

/// Starts nodes in network namespaces connected by our switch, and returns the links that control their packets.
async fn switched(nodes: u32) -> (Rehearsal, Links) {
    namespaces().unwrap();
    let links = Links::clear(nodes);
    let ground = FaultyGround::with_switch(nodes, &links, 1).unwrap().tuned(tuning());
    let rehearsal = Rehearsal::open_on(Plan { voters: 300, ..Plan::with_nodes(nodes) }, Arc::new(ground)).await;
    (rehearsal, links)
}

/// Heals all links, then checks that all nodes are ready and agree, and that the clients' history is linearizable.
async fn healed(rehearsal: &Rehearsal, links: &Links, crowd: Crowd) {
    links.heal();
    rehearsal.leader(rehearsal.ids()).await;
    crowd.more(SOME).await;
    check_crowd(rehearsal, crowd).await;
    println!("packets passed, cut, lost, doubled, held back: {:?}", links.counters().seen());
}

fn others(rehearsal: &Rehearsal, node: u32) -> Vec<u32> {
    rehearsal.ids().filter(|id| *id != node).collect()
}

/// Isolates the leader, then cuts its inbound links, then its outbound ones. Each time the others elect a new leader.
async fn the_leader_is_cut_off(rehearsal: &Rehearsal, links: &Links, crowd: Crowd) {
    crowd.more(SOME).await;
    for cut in [Links::isolate, Links::deafen, Links::mute] {
        let leader = rehearsal.leader(rehearsal.ids()).await;
        cut(links, leader);
        crowd.more_elsewhere(&[leader], SOME).await;
        let others = others(rehearsal, leader);
        assert_ne!(rehearsal.leader(others).await, leader);
        links.heal();
        // It comes back as a follower and catches up.
        rehearsal.leader(rehearsal.ids()).await;
        crowd.more(SOME).await;
    }
    assert!(links.counters().seen()[1] > 0, "nothing was cut");
    healed(rehearsal, links, crowd).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs root, for network namespaces"]
async fn a_leader_cut_off_both_ways_and_each_way_loses_nothing_and_admits_nobody_twice() {
    let (rehearsal, links) = switched(3).await;
    let crowd = Crowd::start(&rehearsal, 1);
    the_leader_is_cut_off(&rehearsal, &links, crowd).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_cut_off_by_loopback_proxies_loses_nothing_and_admits_nobody_twice() {
    let links = Links::clear(3);
    let ground = FaultyGround::with_proxies(3, &links).await.unwrap().tuned(tuning());
    let rehearsal = Rehearsal::open_on(Plan { voters: 300, ..Plan::with_nodes(3) }, Arc::new(ground)).await;
    let crowd = Crowd::start(&rehearsal, 2);
    the_leader_is_cut_off(&rehearsal, &links, crowd).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: needs root, for network namespaces"]
async fn five_nodes_survive_ring_partitions_and_flapping_links_on_a_lossy_network() {
    let (rehearsal, links) = switched(5).await;
    let crowd = Crowd::start(&rehearsal, 3);
    links.set_all(FOUL);
    crowd.more(SOME).await;

    // Partial: each node reaches its two neighbours only. Someone still reaches a majority, itself included.
    for node in 1..=5 {
        links.part(&[node], &[(node + 1) % 5 + 1]);
    }
    crowd.more(SOME).await;
    links.heal();
    links.set_all(FOUL);
    crowd.more(SOME).await;

    // A minority of two, the leader in it.
    let leader = rehearsal.leader(rehearsal.ids()).await;
    let companion = leader % 5 + 1;
    let majority: Vec<u32> = rehearsal.ids().filter(|id| ![leader, companion].contains(id)).collect();
    links.part(&[leader, companion], &majority);
    crowd.more_elsewhere(&[leader, companion], SOME).await;
    assert!(majority.contains(&rehearsal.leader(majority.clone()).await));
    links.heal();
    links.set_all(FOUL);

    // The current leader's links flap.
    for _ in 0..FLAPS {
        let leader = until("a leader", async || {
            let status = rehearsal.status(1).await?;
            status["leader"].as_u64().map(|id| id as u32).ok_or("no leader is known".to_owned())
        })
        .await;
        links.isolate(leader);
        crowd.more_elsewhere(&[leader], SOME / 4).await;
        links.heal();
        links.set_all(FOUL);
    }
    let [passed, cut, lost, doubled, held_back] = links.counters().seen();
    assert!([passed, cut, lost, doubled, held_back].iter().all(|count| *count > 0), "the weather was not foul");
    healed(&rehearsal, &links, crowd).await;
}
