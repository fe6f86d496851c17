//! Tests the device client against mock nodes, over real sockets.

mod failover;
mod recovery;
mod shares;

use crate::node::{MockNode, NodeBehaviour};
use rcgen::PublicKeyData as _;
use sha2::{Digest as _, Sha256};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tamga_author::author::phase;
use tamga_device::{
    DeliveryError, DeliveryStage, Device, DeviceClient, DeviceError, DeviceOptions, NodeEndpoint, SubmitOutcome,
    TcpDial, Transport,
};
use tamga_ledger::ids::{Digest, ElectionId};
use tamga_ledger::kinds::{DefinitionPart, PartKind, Phase};
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::trust::Trust;
use tamga_platform::disk::{Disk as _, MemDisk};
use tamga_platform::entropy::SeededEntropy;
use tamga_test_client::mirror::StoreSource;
use tamga_test_client::{ORGANISATIONS, Setting, World, genesis_plan, key, phase_filler, sign_genesis};
use tamga_verify::verify::{VerifiedSource, prove};
use tokio::time::timeout;

const OPTIONS: DeviceOptions = DeviceOptions {
    deadline: Duration::from_secs(4),
    attempt: Duration::from_millis(300),
    wait: Duration::from_millis(100),
    backoff_min: Duration::from_millis(5),
    backoff_max: Duration::from_millis(50),
    window: 64,
};

fn client(trust: &Trust, nodes: &[&MockNode], transport: Transport) -> DeviceClient {
    let endpoint =
        |(node, number): (&&MockNode, u32)| NodeEndpoint { node: number, address: node.address.to_string(), transport };
    let endpoints: Vec<NodeEndpoint> = nodes.iter().zip(1..).map(endpoint).collect();
    let entropy = Arc::new(SeededEntropy::new(3));
    DeviceClient::new(Arc::new(trust.clone()), &endpoints, OPTIONS, Arc::new(TcpDial), entropy).unwrap()
}

pub(crate) fn records(world: &World, count: u32) -> Vec<Submission> {
    (0..count).map(|number| world.report(number % 4 + 1, &phase(Phase::Balance))).collect()
}

async fn nodes(world: &World, behaviours: [NodeBehaviour; 3]) -> [MockNode; 3] {
    let election = *world.scribe.election();
    let [a, b, c] = behaviours;
    [
        MockNode::start(1, election, a).await,
        MockNode::start(2, election, b).await,
        MockNode::start(3, election, c).await,
    ]
}

#[tokio::test]
async fn submission_gets_a_promise_and_verdict_from_the_first_node() {
    let world = World::newest();
    let [a, b, c] = nodes(&world, [NodeBehaviour::Honest, NodeBehaviour::Honest, NodeBehaviour::Honest]).await;
    let client = client(&world.trust, &[&a, &b, &c], Transport::Plaintext);
    let record = records(&world, 1).remove(0);
    let answered = client.submit(&record).await.unwrap();
    assert!(answered.outcome.is_accepted());
    assert_eq!((answered.node, answered.sent), (1, 1));
    assert_eq!(answered.outcome.judged().unwrap().leaf, LeafIndex::new(7).unwrap());
}

#[tokio::test]
async fn unreliable_answer_makes_the_client_send_the_same_record_to_the_next_node() {
    let world = World::newest();
    for bad in [
        NodeBehaviour::SignsWithAnotherKey,
        NodeBehaviour::SpeaksForAnotherNode,
        NodeBehaviour::AnswersForAnotherRecord,
        NodeBehaviour::RefusesOtherBytes,
        NodeBehaviour::Busy,
        NodeBehaviour::Hangs,
        NodeBehaviour::Fails,
        NodeBehaviour::Refuses("unknown-key"),
    ] {
        let [a, b, c] = nodes(&world, [bad.clone(), bad.clone(), NodeBehaviour::Honest]).await;
        let client = client(&world.trust, &[&a, &b, &c], Transport::Plaintext);
        let record = records(&world, 1).remove(0);
        let answered = client.submit(&record).await.unwrap();
        assert_eq!((answered.node, answered.sent, answered.outcome.is_accepted()), (3, 3, true), "{bad:?}");
        let id = record.signed.id();
        assert_eq!((a.seen(&id), b.seen(&id), c.seen(&id)), (1, 1, 1));
        // The node that answered is asked first from now on.
        assert_eq!(client.submit(&record).await.unwrap().node, 3);
    }
}

#[tokio::test]
async fn submission_fails_over_when_a_node_is_unreachable() {
    let world = World::newest();
    let [a, b, _] = nodes(&world, [NodeBehaviour::Honest, NodeBehaviour::Honest, NodeBehaviour::Honest]).await;
    let client = client(&world.trust, &[&a, &b], Transport::Plaintext);
    drop(a);
    tokio::time::sleep(Duration::from_millis(20)).await;
    let answered = client.submit(&records(&world, 1)[0]).await.unwrap();
    assert_eq!(answered.node, 2);
}

#[tokio::test]
async fn refusal_is_final_but_unknown_key_refusal_must_come_from_all_nodes() {
    let world = World::newest();
    let [a, b, c] =
        nodes(&world, [NodeBehaviour::Refuses("embargo"), NodeBehaviour::Honest, NodeBehaviour::Honest]).await;
    let client = client(&world.trust, &[&a, &b, &c], Transport::Plaintext);
    let answered = client.submit(&records(&world, 1)[0]).await.unwrap();
    assert!(matches!(answered.outcome, SubmitOutcome::Refused { refusal, .. } if refusal.code == "embargo"));
    for node in [&a, &b, &c] {
        node.behave(NodeBehaviour::Refuses("unknown-key"));
    }
    let answered = client.submit(&records(&world, 1)[0]).await.unwrap();
    assert!(matches!(answered.outcome, SubmitOutcome::Refused { refusal, .. } if refusal.code == "unknown-key"));
    assert_eq!(answered.sent, 3);
}

#[tokio::test]
async fn submit_for_verdict_waits_while_the_verdict_is_pending() {
    let world = World::newest();
    let [a, ..] = nodes(&world, [NodeBehaviour::Pending, NodeBehaviour::Honest, NodeBehaviour::Honest]).await;
    let client = client(&world.trust, &[&a], Transport::Plaintext);
    let record = records(&world, 1).remove(0);
    assert!(client.submit(&record).await.unwrap().outcome.verdict().is_none());
    assert!(client.submit_for_verdict(&record).await.unwrap().outcome.is_accepted());
}

#[tokio::test]
async fn deadline_error_lists_the_failure_of_each_node() {
    let world = World::newest();
    let [a, b, c] = nodes(&world, [NodeBehaviour::Fails, NodeBehaviour::Busy, NodeBehaviour::Hangs]).await;
    let client = client(&world.trust, &[&a, &b, &c], Transport::Plaintext);
    let error = timeout(Duration::from_secs(8), client.submit(&records(&world, 1)[0])).await.unwrap().unwrap_err();
    let text = error.to_string();
    assert!(matches!(error, DeviceError::Deadline { ref attempts, .. } if attempts.len() == 3), "{text}");
    for words in ["broken", "busy", "no answer in time", "submit it again"] {
        assert!(text.contains(words), "{text}");
    }
}

#[tokio::test]
async fn records_in_flight_survive_broken_streams() {
    let world = World::newest();
    let [a, b, c] =
        nodes(&world, [NodeBehaviour::Drops(70), NodeBehaviour::OftenBusy, NodeBehaviour::Drops(150)]).await;
    let client = client(&world.trust, &[&a, &b, &c], Transport::Plaintext);
    let stream = client.stream(0);
    let tasks: Vec<_> = records(&world, 600)
        .into_iter()
        .map(|record| {
            let stream = stream.clone();
            tokio::spawn(async move {
                let answered = stream.submit(&record).await.unwrap();
                let SubmitOutcome::Promised { promise, .. } = answered.outcome else { panic!() };
                assert_eq!(promise.record, record.signed.id());
                answered.node
            })
        })
        .collect();
    let mut by_node = [0; 4];
    for task in tasks {
        by_node[timeout(Duration::from_secs(20), task).await.unwrap().unwrap() as usize] += 1;
    }
    assert_eq!(by_node.iter().sum::<i32>(), 600);
    assert!(by_node[1] >= 70 && by_node[2] > 0, "{by_node:?}");
}

#[tokio::test]
async fn stream_times_out_when_no_node_accepts_the_record() {
    let world = World::newest();
    let [a, b, _] = nodes(&world, [NodeBehaviour::Hangs, NodeBehaviour::Busy, NodeBehaviour::Honest]).await;
    let client = client(&world.trust, &[&a, &b], Transport::Plaintext);
    let stream = client.stream(1);
    let answer = timeout(Duration::from_secs(10), stream.submit(&records(&world, 1)[0])).await.unwrap();
    assert!(matches!(answer, Err(DeviceError::Deadline { .. })), "{answer:?}");
}

#[tokio::test]
async fn receipt_is_accepted_only_for_the_requested_record() {
    let mut world = World::newest().opened();
    phase_filler(&mut world, 20);
    let [a, b, _] = nodes(&world, [NodeBehaviour::Honest, NodeBehaviour::Honest, NodeBehaviour::Honest]).await;
    let client = client(&world.trust, &[&a, &b], Transport::Plaintext);
    let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
    let opened = VerifiedSource::open(&source, world.scribe.election()).unwrap();
    let (right, _) = prove(&opened, LeafIndex::new(10).unwrap()).unwrap();
    let (other, _) = prove(&opened, LeafIndex::new(11).unwrap()).unwrap();
    let id = world.leaves[10].id;
    a.give_receipt(id, other.to_bytes());
    b.give_receipt(id, right.to_bytes());
    let wait = Duration::from_secs(2);
    let receipt = client.receipt_at(&id, LeafIndex::new(10).unwrap(), wait).await.unwrap();
    assert_eq!((receipt.receipt.record_id(), receipt.receipt.leaf().get()), (id, 10));
    let error = client.receipt_at(&id, LeafIndex::new(9).unwrap(), Duration::from_millis(200)).await.unwrap_err();
    assert!(error.to_string().contains("not where it was promised"), "{error}");
    let error = client.receipt(&world.leaves[12].id, Duration::from_millis(200)).await.unwrap_err();
    assert!(matches!(error, DeviceError::UnknownRecord(_)), "{error}");
}

/// Returns a certificate, and an election in which node 1 has that certificate's key.
fn pinned() -> (rustls::ServerConfig, Trust, ElectionId) {
    let certified = rcgen::generate_simple_self_signed(vec!["tamga-node".to_owned()]).unwrap();
    let spki = Sha256::digest(certified.signing_key.subject_public_key_info()).into();
    let mut plan = genesis_plan();
    plan.organisations[0].nodes[0].tls_spki_sha256 = Digest(spki);
    let part = DefinitionPart { part_kind: PartKind::SeatRule.code(), number: 0, content: Vec::new() };
    let (_, trust) = sign_genesis(Setting::NEWEST.rules, plan, &[part], &SeededEntropy::new(8));
    let election = *trust.election_id();
    let private = rustls::pki_types::PrivateKeyDer::try_from(certified.signing_key.serialize_der()).unwrap();
    let provider = tamga_pin::provider();
    let mut tls = rustls::ServerConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certified.cert.der().clone()], private)
        .unwrap();
    tls.alpn_protocols = vec![b"h2".to_vec()];
    (tls, trust, election)
}

#[tokio::test]
async fn tls_connects_only_to_the_pinned_key() {
    let world = World::newest();
    let (tls, trust, election) = pinned();
    let node = MockNode::start_tls(1, election, tls).await;
    let record = records(&world, 1).remove(0);
    let right = client(&trust, &[&node], Transport::Tls);
    assert!(right.submit(&record).await.unwrap().outcome.is_accepted());
    // In this election node 1 has another key.
    let wrong = client(&world.trust, &[&node], Transport::Tls);
    let error = timeout(Duration::from_secs(8), wrong.submit(&record)).await.unwrap().unwrap_err();
    assert!(matches!(error, DeviceError::Deadline { .. }));
    assert!(error.to_string().contains("any proxy in between must pass TLS through"), "{error}");
    assert_eq!(node.seen(&record.signed.id()), 1, "nothing was sent to a server that is not the node");
}

#[test]
fn endpoints_are_checked_when_they_are_configured() {
    let world = World::newest();
    let trust = Arc::new(world.trust);
    let make = |endpoints: &[NodeEndpoint]| {
        DeviceClient::new(Arc::clone(&trust), endpoints, OPTIONS, Arc::new(TcpDial), Arc::new(SeededEntropy::new(1)))
            .map(drop)
    };
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let _inside = runtime.enter();
    let endpoint =
        |node, address: &str| NodeEndpoint { node, address: address.to_owned(), transport: Transport::Plaintext };
    assert_eq!(make(&[]), Err(DeviceError::NoNodes));
    assert_eq!(make(&[endpoint(9, "127.0.0.1:1")]), Err(DeviceError::UnknownNode(9)));
    assert!(matches!(make(&[endpoint(1, "nowhere")]), Err(DeviceError::Address { .. })));
    assert_eq!(make(&[endpoint(1, "127.0.0.1:1")]), Ok(()));
}

#[tokio::test]
async fn device_keeps_a_record_across_restarts_until_it_has_the_receipt() {
    let mut world = World::newest().opened();
    let record = records(&world, 1).remove(0);
    let id = record.signed.id();
    world.accept(record.clone());
    let leaf = world.leaves.len() as u64 - 1;
    let [a, ..] = nodes(&world, [NodeBehaviour::Hangs, NodeBehaviour::Honest, NodeBehaviour::Honest]).await;
    let disk = MemDisk::default();
    let folder = Path::new("/station");
    let open = || Device::open(Arc::new(disk.clone()), folder, client(&world.trust, &[&a], Transport::Plaintext));

    let (device, _) = open().unwrap();
    assert!(matches!(device.submit(&record).await, Err(DeliveryError::Nodes(DeviceError::Deadline { .. }))));
    drop(device);

    let (device, opened) = open().unwrap();
    assert_eq!((opened.waiting, device.waiting()), (1, vec![id]));
    a.behave(NodeBehaviour::Honest);
    assert!(device.submit_again(&id).await.unwrap().unwrap().outcome.is_accepted());
    assert_eq!(disk.list(&folder.join("promises")).unwrap().len(), 1);

    let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
    let opened = VerifiedSource::open(&source, world.scribe.election()).unwrap();
    a.give_receipt(id, prove(&opened, LeafIndex::new(leaf).unwrap()).unwrap().0.to_bytes());
    let receipt = device.receipt(&id, Duration::from_secs(2)).await.unwrap();
    assert_eq!(device.waiting(), [id], "a receipt that was not stored yet may be asked for again");
    assert!(device.forget(&receipt).unwrap());
    assert!(device.waiting().is_empty());
    assert!(device.submit_again(&id).await.unwrap().is_none());
}

#[tokio::test]
async fn records_spooled_offline_arrive_in_order_and_refusals_are_reported() {
    let world = World::newest();
    let kept = records(&world, 3);
    let ids: Vec<_> = kept.iter().map(|record| record.signed.id()).collect();
    let [a, b, _] = nodes(&world, [NodeBehaviour::Hangs, NodeBehaviour::Fails, NodeBehaviour::Honest]).await;
    let disk = MemDisk::default();
    let folder = Path::new("/station");
    let open = || Device::open(Arc::new(disk.clone()), folder, client(&world.trust, &[&a, &b], Transport::Plaintext));
    let (device, _) = open().unwrap();
    assert!(matches!(open(), Err(DeliveryError::InUse(_))), "one program at a time");

    device.keep(&kept[0]).unwrap();
    device.keep(&kept[1]).unwrap();
    let no_line = device.deliver(Duration::from_millis(10), |_| {}).await;
    assert!(matches!(no_line, Err(DeliveryError::Nodes(DeviceError::Deadline { .. }))), "{no_line:?}");
    assert_eq!(device.not_sent(), 2);

    // The connection is back and a voter is waiting. The spooled records are sent first.
    b.behave(NodeBehaviour::Honest);
    assert!(device.submit_for_verdict(&kept[2]).await.unwrap().outcome.is_accepted());
    assert_eq!(b.order(), ids);
    assert_eq!((device.not_sent(), device.waiting().len()), (0, 3));

    // A record that is rejected at admission does not block later ones, and the operator can see it.
    b.behave(NodeBehaviour::Refuses("embargo"));
    let refused = records(&world, 1).remove(0);
    assert!(!device.submit_for_verdict(&refused).await.unwrap().outcome.is_accepted());
    let stages = device.stages();
    assert!(matches!(&stages[3].stage, DeliveryStage::Refused { code, .. } if code == "embargo"), "{stages:?}");
    assert!(device.withdraw(&refused.signed.id()).unwrap());
    assert_eq!(device.not_sent(), 0);
}
