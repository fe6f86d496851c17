//! Disks fill up during voting. A node with a full disk rejects new records, stays readable, never leads, and recovers
//! by itself when there is space again. No acknowledged record is lost, even when all disks are full at once.

use crate::prelude::*;
use tamga_tests::faults::needs::mounts;

/// The number of verdicts between two faults.
const SOME: usize = 60;
/// The size of each node's file system.
const DISK_MIB: u32 = 64;
/// A node's disk counts as low below this much free space, and as full below a quarter of it.
const RESERVE_BYTES: u64 = 8 << 20;
/// The free space left when a node notices that its disk is full. Writes in progress still fit: frames, notes, and one
/// more 1 MiB log segment, which may be allocated at that very moment.
const LEFT_BYTES: u64 = (2 << 20) - (64 << 10);
/// The space left for checkpoints that were already cut when all disks are full.
const ARCHIVE_BYTES: u64 = 512 << 10;

async fn open() -> (Rehearsal, Arc<FaultyGround>) {
    mounts().unwrap();
    let tuning = CoreTuning {
        raft_segment_bytes: Some(1 << 20),
        disk_reserve_bytes: Some(RESERVE_BYTES),
        ledger_reserve_bytes: Some(RESERVE_BYTES),
        ..crate::faults_network::tuning()
    };
    let ground = Arc::new(FaultyGround::plain().tuned(tuning).on_small_disks(DISK_MIB));
    let rehearsal = Rehearsal::open_on(Plan { voters: 300, ..Plan::with_nodes(3) }, ground.clone()).await;
    (rehearsal, ground)
}

/// Waits until a node says that its disk is full, or that it is not.
async fn says_full(rehearsal: &Rehearsal, node: u32, full: bool) {
    until("the node to notice its disk", async || {
        let status = rehearsal.status(node).await?;
        if status["disk_full"].as_bool() == Some(full) { Ok(()) } else { Err(status.to_string()) }
    })
    .await;
}

/// Returns a device that uses one node and gives up quickly.
fn impatient(rehearsal: &Rehearsal, node: u32) -> DeviceClient {
    let options = DeviceOptions { deadline: Duration::from_secs(4), ..DeviceOptions::default() };
    rehearsal.client_with(&[rehearsal.endpoint_of(node)], options)
}

/// A full node is up, and serves what it has published.
async fn stays_readable(rehearsal: &mut Rehearsal, node: u32) {
    rehearsal.node_mut(node).check_alive().unwrap();
    assert!(rehearsal.checkpoint(node).await.is_ok(), "node {node} is not readable");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs root, to mount file systems"]
async fn a_follower_then_the_leader_with_a_full_disk_stays_readable_and_recovers() {
    let (mut rehearsal, ground) = open().await;
    let crowd = Crowd::start(&rehearsal, 1);
    crowd.more(SOME).await;
    for follows in [true, false] {
        let leader = rehearsal.leader(rehearsal.ids()).await;
        let victim = if follows { leader % 3 + 1 } else { leader };
        ground.with_disk(victim, |disk| disk.fill_up_to(LEFT_BYTES)).unwrap();
        says_full(&rehearsal, victim, true).await;
        crowd.more_elsewhere(&[victim], SOME).await;
        // A node that already counts as full tolerates losing the last byte.
        ground.with_disk(victim, |disk| disk.fill_up_to(0)).unwrap();
        crowd.more_elsewhere(&[victim], SOME).await;
        let others: Vec<u32> = rehearsal.ids().filter(|id| *id != victim).collect();
        assert_ne!(rehearsal.leader(others).await, victim);
        stays_readable(&mut rehearsal, victim).await;
        ground.with_disk(victim, |disk| disk.empty()).unwrap();
        says_full(&rehearsal, victim, false).await;
        crowd.more(SOME).await;
    }
    check_crowd(&rehearsal, crowd).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: needs root, to mount file systems"]
async fn cluster_with_all_disks_full_refuses_records_and_serves_reads_until_space_is_freed() {
    let (mut rehearsal, ground) = open().await;
    let crowd = Crowd::start(&rehearsal, 2);
    crowd.more(SOME).await;
    for node in rehearsal.ids() {
        ground.with_disk(node, |disk| disk.fill_up_to(LEFT_BYTES)).unwrap();
    }
    for node in rehearsal.ids() {
        says_full(&rehearsal, node, true).await;
    }
    // Leave some space, because checkpoints that were already cut may still be archived. Any failed write is fatal.
    for node in rehearsal.ids() {
        ground.with_disk(node, |disk| disk.fill_up_to(ARCHIVE_BYTES)).unwrap();
        stays_readable(&mut rehearsal, node).await;
    }
    // No new record is acknowledged. A device gets a disk-full answer, or none at all.
    let device = impatient(&rehearsal, 1);
    let late = rehearsal.world.identification(5, Voter { home: 1, number: 299 });
    assert!(device.submit_for_verdict(&late).await.is_err(), "a full cluster took a record");
    for node in rehearsal.ids() {
        ground.with_disk(node, |disk| disk.empty()).unwrap();
    }
    for node in rehearsal.ids() {
        says_full(&rehearsal, node, false).await;
        rehearsal.node_mut(node).check_alive().unwrap();
    }
    crowd.more(SOME).await;
    check_crowd(&rehearsal, crowd).await;
}
