//! Processes, especially leaders, are killed and paused during voting. A paused leader wakes up believing that it still
//! leads, and its answers must not contradict what has happened in the meantime.

use crate::prelude::*;
use tamga_tests::faults::signals::{pause, resume};

/// The number of verdicts between two faults.
const SOME: usize = 60;

async fn open(nodes: u32) -> Rehearsal {
    let ground = FaultyGround::plain().tuned(crate::faults_network::tuning());
    Rehearsal::open_on(Plan { voters: 300, ..Plan::with_nodes(nodes) }, Arc::new(ground)).await
}

async fn over(rehearsal: &Rehearsal, crowd: Crowd) {
    crowd.more(SOME).await;
    check_crowd(rehearsal, crowd).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn paused_leader_is_replaced_and_rejoins_when_it_resumes() {
    let rehearsal = open(3).await;
    let crowd = Crowd::start(&rehearsal, 1);
    crowd.more(SOME).await;
    for _ in 0..2 {
        let leader = rehearsal.leader(rehearsal.ids()).await;
        pause(&rehearsal, leader);
        let others: Vec<u32> = rehearsal.ids().filter(|id| *id != leader).collect();
        assert_ne!(rehearsal.leader(others).await, leader);
        crowd.more_elsewhere(&[leader], SOME).await;
        resume(&rehearsal, leader);
        crowd.more(SOME).await;
        let leader = rehearsal.leader(rehearsal.ids()).await;
        // A paused follower does not hold up the cluster.
        let follower = leader % 3 + 1;
        pause(&rehearsal, follower);
        crowd.more_elsewhere(&[follower], SOME).await;
        resume(&rehearsal, follower);
        rehearsal.leader(rehearsal.ids()).await;
    }
    over(&rehearsal, crowd).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: slow"]
async fn five_nodes_survive_successive_leader_kills_and_two_at_once() {
    let mut rehearsal = open(5).await;
    let crowd = Crowd::start(&rehearsal, 2);
    crowd.more(SOME).await;
    for _ in 0..3 {
        let leader = rehearsal.leader(rehearsal.ids()).await;
        rehearsal.node_mut(leader).kill().await;
        crowd.more_elsewhere(&[leader], SOME).await;
        rehearsal.restart(leader).await;
    }
    let leader = rehearsal.leader(rehearsal.ids()).await;
    let gone = [leader, leader % 5 + 1];
    for id in gone {
        rehearsal.node_mut(id).kill().await;
    }
    crowd.more_elsewhere(&gone, SOME).await;
    for id in gone {
        rehearsal.restart(id).await;
    }
    over(&rehearsal, crowd).await;
}
