//! Crashes a device at every disk operation and at many offsets within each write. Each stored record must end up in
//! the ledger exactly once, and no number may be used twice.

use crate::node::{MockNode, NodeBehaviour};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tamga_device::{Device, DeviceClient, DeviceOptions, NodeEndpoint, TcpDial, Transport, UsedNumbers};
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::sign::public_key;
use tamga_ledger::submission::Submission;
use tamga_platform::disk::MemDisk;
use tamga_platform::entropy::SeededEntropy;
use tamga_platform::sim_disk::Plan;
use tamga_test_client::mirror::StoreSource;
use tamga_test_client::{ORGANISATIONS, World, key};

const WAIT: Duration = Duration::from_secs(5);

/// The positions in the disk's journal at which one record reached each stage.
struct RecordTimeline {
    id: RecordId,
    counter: u64,
    /// The device began to store the record.
    put: usize,
    /// The device reported the record as stored. Only then may it be sent.
    kept: usize,
    /// The record's receipt had been verified.
    settled: usize,
}

fn open(disk: &MemDisk, client: &DeviceClient) -> Device {
    Device::open(Arc::new(disk.clone()), Path::new("/station"), client.for_another_device()).unwrap().0
}

async fn life(disk: &MemDisk, client: &DeviceClient, records: &[Submission]) -> Vec<RecordTimeline> {
    let device = open(disk, client);
    let mut timelines = Vec::new();
    for (record, counter) in records.iter().zip(1..) {
        let put = disk.recorded();
        let id = device.keep(record).unwrap();
        timelines.push(RecordTimeline { id, counter, put, kept: disk.recorded(), settled: usize::MAX });
        // The first record is sent at once. The others wait for a connection.
        if counter == 1 {
            assert!(device.submit_for_verdict(record).await.unwrap().outcome.is_accepted());
        }
    }
    let settled = |delivered: &tamga_device::DeliveredRecord| {
        let id = delivered.receipt.receipt.record_id();
        timelines.iter_mut().filter(|one| one.id == id).for_each(|one| one.settled = disk.recorded());
    };
    device.deliver(WAIT, settled).await.unwrap();
    assert!(device.waiting().is_empty());
    timelines
}

fn check(device: &Device, timelines: &[RecordTimeline], author: &KeyId, done: usize) -> UsedNumbers {
    let waiting = device.waiting();
    for one in timelines.iter().filter(|one| one.kept <= done && one.settled > done) {
        assert!(waiting.contains(&one.id), "record {} was kept and is lost", one.counter);
    }
    let begun = timelines.iter().filter(|one| one.put <= done).map(|one| one.counter).max().unwrap_or(0);
    let kept = timelines.iter().filter(|one| one.kept <= done).map(|one| one.counter).max().unwrap_or(0);
    let used = device.used_numbers(author).unwrap();
    assert!((kept..=begun).contains(&used.identifications), "{used:?}: {kept} were kept, {begun} begun");
    used
}

#[test]
fn each_record_arrives_once_after_a_power_cut_at_any_step() {
    cut_at_each_step(false);
}

#[test]
fn each_record_arrives_once_after_a_power_cut_when_nodes_fail_to_serve_batches_of_receipts() {
    cut_at_each_step(true);
}

fn cut_at_each_step(fails_batches: bool) {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let _inside = runtime.enter();
    let mut world = World::newest().opened();
    let author = public_key(&key("device 1")).id();
    let records = ["10000000000001", "10000000000002", "10000000000003"].map(|number| world.identify(1, number));
    let first = world.leaves.len() as u64;
    let ids = records.clone().map(|record| world.accept(record));
    let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
    let node = runtime.block_on(MockNode::start(1, *world.scribe.election(), NodeBehaviour::Honest));
    if fails_batches {
        node.fail_receipt_batches();
    }
    for (id, leaf) in ids.iter().zip(first..) {
        node.place(*id, leaf);
        node.give_receipt(*id, source.receipt(leaf).to_bytes());
    }
    let endpoint = NodeEndpoint { node: 1, address: node.address.to_string(), transport: Transport::Plaintext };
    let entropy = Arc::new(SeededEntropy::new(3));
    let trust = Arc::new(world.trust);
    let client = DeviceClient::new(trust, &[endpoint], DeviceOptions::default(), Arc::new(TcpDial), entropy).unwrap();

    let disk = MemDisk::default();
    disk.record();
    let timelines = runtime.block_on(life(&disk, &client, &records));
    assert!(timelines.iter().all(|one| one.settled < usize::MAX));

    let promises: Vec<usize> = timelines.iter().flat_map(|one| [one.kept, one.settled]).collect();
    let plan = Plan { cuts_max: 12, combined_max: 3, outcomes: 4 };
    let mut tried = 0;
    let crashes = disk.journal().each_crash(&plan, &promises, |crash, disk| {
        let device = open(&disk, &client);
        let used = check(&device, &timelines, &author, crash.operations);
        let waiting = device.waiting();
        drop(device);
        // Records found after a crash may be in the page cache only. Opening writes them again, so that a second crash
        // loses none.
        disk.power_loss();
        let device = open(&disk, &client);
        assert_eq!((device.waiting(), device.used_numbers(&author).unwrap()), (waiting, used), "{crash}");
        tried += 1;
        if tried % 16 == 0 {
            runtime.block_on(device.deliver(WAIT, |_| {})).unwrap();
            assert!(device.waiting().is_empty(), "{crash}");
            assert_eq!(device.used_numbers(&author).unwrap(), used, "{crash}: numbers outlive their records");
        }
    });
    assert!(crashes > 150, "{crashes}");
    assert_eq!(node.order(), ids, "three records, however often they came");
}

/// Promises are stored on disk, so records that nodes accepted before a restart are not submitted again.
#[tokio::test]
async fn a_device_that_restarts_resubmits_only_records_without_a_receipt() {
    let mut world = World::newest().opened();
    let records = ["10000000000001", "10000000000002", "10000000000003"].map(|number| world.identify(1, number));
    let first = world.leaves.len() as u64;
    let ids = records.clone().map(|record| world.accept(record));
    let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
    let node = MockNode::start(1, *world.scribe.election(), NodeBehaviour::Honest).await;
    for (id, leaf) in ids.iter().zip(first..) {
        node.place(*id, leaf);
    }
    let endpoint = NodeEndpoint { node: 1, address: node.address.to_string(), transport: Transport::Plaintext };
    let trust = Arc::new(world.trust.clone());
    let entropy = Arc::new(SeededEntropy::new(3));
    let client = DeviceClient::new(trust, &[endpoint], DeviceOptions::default(), Arc::new(TcpDial), entropy).unwrap();
    let disk = MemDisk::default();
    let device = open(&disk, &client);
    for record in &records {
        assert!(device.submit_for_verdict(record).await.unwrap().outcome.is_accepted());
    }
    drop(device);
    disk.power_loss();
    let device = open(&disk, &client);
    // No checkpoint covers the third record yet.
    node.give_receipt(ids[0], source.receipt(first).to_bytes());
    node.give_receipt(ids[1], source.receipt(first + 1).to_bytes());
    let mut timelines = Vec::new();
    let some = device.deliver(Duration::from_millis(200), |delivered| timelines.push(delivered.clone())).await;
    assert!(some.is_err(), "the third has no receipt yet");
    assert_eq!(device.waiting(), ids[2..]);
    node.give_receipt(ids[2], source.receipt(first + 2).to_bytes());
    device.deliver(WAIT, |delivered| timelines.push(delivered.clone())).await.unwrap();
    assert!(device.waiting().is_empty());
    let places: Vec<u64> = timelines.iter().map(|delivered| delivered.judged.leaf.get()).collect();
    assert_eq!(places, [first, first + 1, first + 2]);
    assert!(timelines.iter().all(|delivered| delivered.judged.verdict.is_accepted()));
    // The third is sent after the restart, and again to check that its verdict still holds when no receipt comes.
    assert_eq!(ids.map(|id| node.seen(&id)), [1, 1, 3], "only the one without a receipt was submitted again");
}
