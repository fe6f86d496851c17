//! A device continues after a cluster recovery, without a restart.

use super::*;
use tamga_ledger::kinds::{Governance, RemovalReason};

#[tokio::test]
async fn records_that_a_recovery_moved_or_lost_are_submitted_again_and_get_receipts() {
    let world = World::newest().opened();
    let sent = records(&world, 3);
    let ids: Vec<_> = sent.iter().map(|record| record.signed.id()).collect();
    let [node, ..] = nodes(&world, [NodeBehaviour::Honest, NodeBehaviour::Honest, NodeBehaviour::Honest]).await;
    let client = client(&world.trust, &[&node], Transport::Plaintext);
    let (device, _) = Device::open(Arc::new(MemDisk::default()), Path::new("/station"), client).unwrap();
    for record in &sent {
        assert!(device.submit_for_verdict(record).await.unwrap().outcome.is_accepted());
    }

    // While nothing is published, the device only asks again about its oldest record.
    let wait = Duration::from_millis(200);
    assert!(device.deliver(wait, |_| panic!("nothing is published")).await.is_err());
    assert!(node.seen(&ids[0]) > 1);
    let last_seen = node.seen(&ids[2]);
    assert!(device.stages().iter().all(|pending| matches!(pending.stage, DeliveryStage::Judged(_))));

    // The new epoch knows none of the records, and judges each one when it arrives.
    let first_leaf = world.leaves.len() as u64;
    node.judge_in(&Arc::new(std::sync::Mutex::new(world)));
    let mut delivered = Vec::new();
    let note = |record: &tamga_device::DeliveredRecord| {
        delivered.push((record.receipt.receipt.record_id(), record.judged.leaf.get()));
    };
    device.deliver(Duration::from_secs(2), note).await.unwrap();
    assert_eq!(delivered, ids.iter().copied().zip(first_leaf..).collect::<Vec<_>>());
    assert!(device.waiting().is_empty() && node.seen(&ids[2]) > last_seen);
}

#[tokio::test]
async fn removed_node_is_skipped_unless_no_other_is_left() {
    let world = World::newest();
    let [first, second, _] = nodes(&world, [NodeBehaviour::Honest, NodeBehaviour::Honest, NodeBehaviour::Honest]).await;
    let mut registry = world.trust.registry().clone();
    assert!(registry.apply(&Governance::NodeRemove { node: 1, reason: RemovalReason::Lost.code() }, 5));
    let endpoint = |node, mock: &MockNode| NodeEndpoint {
        node,
        address: mock.address.to_string(),
        transport: Transport::Plaintext,
    };
    let endpoints = [endpoint(1, &first), endpoint(2, &second)];
    let connect = |endpoints: &[NodeEndpoint]| {
        let trust = Arc::new(world.trust.clone());
        DeviceClient::of_nodes(trust, &registry, endpoints, OPTIONS, Arc::new(TcpDial), Arc::new(SeededEntropy::new(1)))
    };
    let client = connect(&endpoints).unwrap();
    assert_eq!(client.skipped_nodes(), [1]);
    let record = records(&world, 1).remove(0);
    assert_eq!(client.submit(&record).await.unwrap().node, 2);
    assert_eq!(first.seen(&record.signed.id()), 0);
    assert_eq!(connect(&endpoints[..1]).map(drop), Err(DeviceError::UnknownNode(1)));
}
