//! A device among sick nodes, in simulated time and over in-memory connections.

use super::records;
use crate::node::{MockNode, NodeBehaviour};
use std::future::pending;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tamga_device::{
    Connection, Device, DeviceClient, DeviceError, DeviceOptions, Dial, Dialing, NodeEndpoint, PATIENCE, Question,
    SubmitOutcome, Transport,
};
use tamga_ledger::ids::{ElectionId, RecordId, Tag};
use tamga_ledger::submission::Submission;
use tamga_ledger::trust::Trust;
use tamga_platform::disk::{Disk as _, MemDisk};
use tamga_platform::entropy::SeededEntropy;
use tamga_test_client::mirror::StoreSource;
use tamga_test_client::{ORGANISATIONS, World, key};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, DuplexStream, duplex, split};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio::time::{Instant, sleep, sleep_until};

const WITHIN: Duration = Duration::from_secs(10);
const LEADER_CHANGE: Duration = Duration::from_secs(5);
const NEVER: Duration = Duration::from_secs(86_400);

/// One letter for each node: Healthy, Cut off from its peers, Stuck, Failing, or Unreachable (packets are dropped).
const CLUSTERS: [&str; 12] = [
    "CHH", "SHH", "HCH", "HSU", "CCCHHHH", "SSSHHHH", "HCCCHHH", "HHSSSHH", "HUUUCCC", "UUUUUUH", "CCCUUUH", "FCSUUUH",
];

/// Connects to the node whose place is the port of the address. `None` stands for an unreachable node.
#[derive(Debug)]
struct MemoryDial(Vec<Option<UnboundedSender<DuplexStream>>>);

impl Dial for MemoryDial {
    fn dial(&self, address: String) -> Dialing {
        let place: usize = address.rsplit(':').next().unwrap().parse().unwrap();
        let Some(node) = &self.0[place] else { return Box::pin(pending()) };
        let (near, far) = duplex(1 << 16);
        node.send(far).unwrap();
        Box::pin(async move { Ok(Box::new(near) as Box<dyn Connection>) })
    }
}

struct Cluster {
    nodes: Vec<MockNode>,
    client: DeviceClient,
    began: Instant,
}

impl Cluster {
    /// Starts the nodes that `letters` describes. The healthy ones decide nothing for the duration `outage`.
    fn start(trust: &Trust, letters: &str, outage: Duration, options: DeviceOptions) -> Self {
        Self::start_behind(trust, letters, outage, options, |dial| Arc::new(dial))
    }

    /// Like [`start`](Self::start), but the device connects through what `wrap` returns.
    fn start_behind(
        trust: &Trust,
        letters: &str,
        outage: Duration,
        options: DeviceOptions,
        wrap: impl FnOnce(MemoryDial) -> Arc<dyn Dial>,
    ) -> Self {
        let began = Instant::now();
        let election: ElectionId = *trust.election_id();
        let mut nodes = Vec::new();
        let mut connectors = Vec::new();
        let mut endpoints = Vec::new();
        for (place, letter) in letters.chars().enumerate() {
            let behaviour = match letter {
                'H' => NodeBehaviour::DecidesAt(began + outage),
                'C' => NodeBehaviour::DecidesAt(began + NEVER),
                'F' => NodeBehaviour::Fails,
                _ => NodeBehaviour::HangsOnReadsToo,
            };
            // The test election has three nodes. The client treats each endpoint as a node of its own.
            let id = place as u32 % 3 + 1;
            let (node, connector) = MockNode::start_in_memory(id, election, behaviour);
            nodes.push(node);
            connectors.push((letter != 'U').then_some(connector));
            endpoints.push(NodeEndpoint {
                node: id,
                address: format!("node:{place}"),
                transport: Transport::Plaintext,
            });
        }
        let dial = wrap(MemoryDial(connectors));
        let entropy = Arc::new(SeededEntropy::new(3));
        let client = DeviceClient::new(Arc::new(trust.clone()), &endpoints, options, dial, entropy).unwrap();
        Self { nodes, client, began }
    }

    fn requests(&self, record: &RecordId) -> Vec<u64> {
        self.nodes.iter().map(|node| node.seen(record)).collect()
    }
}

#[tokio::test(start_paused = true)]
async fn verdict_arrives_within_ten_seconds_whichever_nodes_are_faulty() {
    let world = World::newest();
    let [first, second] = records(&world, 2).try_into().unwrap();
    for letters in CLUSTERS {
        for (outage, options) in
            [(Duration::ZERO, PATIENCE), (LEADER_CHANGE, PATIENCE), (LEADER_CHANGE, DeviceOptions::default())]
        {
            let cluster = Cluster::start(&world.trust, letters, outage, options);
            let answered = cluster.client.submit_for_verdict(&first).await;
            assert!(answered.as_ref().is_ok_and(|answered| answered.outcome.is_accepted()), "{letters}: {answered:?}");
            assert!(cluster.began.elapsed() < WITHIN, "{letters}: {:?}", cluster.began.elapsed());
            // The next voter starts at the node that had the verdict.
            assert_eq!(cluster.client.submit_for_verdict(&second).await.unwrap().sent, 1, "{letters}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn plain_submissions_and_streams_also_fail_over_to_get_a_verdict() {
    let world = World::newest();
    let [first, second] = records(&world, 2).try_into().unwrap();
    for letters in CLUSTERS {
        let cluster = Cluster::start(&world.trust, letters, LEADER_CHANGE, DeviceOptions::default());
        let stream = cluster.client.stream(0);
        let (plain, streamed) = tokio::join!(cluster.client.submit(&first), stream.submit(&second));
        assert!(plain.unwrap().outcome.is_accepted(), "{letters}");
        assert!(streamed.unwrap().outcome.is_accepted(), "{letters}");
        assert!(cluster.began.elapsed() < WITHIN, "{letters}: {:?}", cluster.began.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn stream_switches_away_from_nodes_that_return_no_verdicts() {
    let world = World::newest();
    let cluster = Cluster::start(&world.trust, "CSH", Duration::ZERO, DeviceOptions::default());
    let stream = cluster.client.stream(0);
    let mut sent = Vec::new();
    for record in records(&world, 4) {
        sent.push(stream.submit(&record).await.unwrap().sent);
    }
    assert_eq!(sent, [3, 2, 1, 1]);
}

#[tokio::test(start_paused = true)]
async fn a_slow_cluster_is_not_flooded() {
    let world = World::newest();
    let record = records(&world, 1).remove(0);
    // Polling a single node would cost one request every two seconds.
    for (seconds, requests_max) in [(1, 1), (3, 2), (5, 3), (7, 4), (9, 8), (29, 20)] {
        let outage = Duration::from_secs(seconds);
        let cluster = Cluster::start(&world.trust, "HHHHHHH", outage, DeviceOptions::default());
        assert!(cluster.client.submit_for_verdict(&record).await.unwrap().outcome.is_accepted());
        assert!(cluster.began.elapsed() < outage + Duration::from_millis(200), "the verdict waited for a poll");
        let requests = cluster.requests(&record.signed.id());
        assert!(requests.iter().sum::<u64>() <= requests_max, "{seconds} s: {requests:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn without_a_majority_the_promise_is_kept_and_no_node_becomes_preferred() {
    let world = World::newest();
    let [first, second, third] = records(&world, 3).try_into().unwrap();
    let cluster = Cluster::start(&world.trust, "FCC", Duration::ZERO, PATIENCE);
    let disk = MemDisk::default();
    let (device, _) = Device::open(Arc::new(disk.clone()), Path::new("/station"), cluster.client.clone()).unwrap();
    let error = device.submit_for_verdict(&first).await.unwrap_err();
    assert!(error.to_string().contains("node 2: a promise, but no verdict in time"), "{error}");
    let promises = disk.list(Path::new("/station/promises")).unwrap();
    assert!(promises.contains(&format!("{}-2.promise", first.signed.id())), "{promises:?}");

    let answered = cluster.client.submit(&second).await.unwrap();
    assert!(matches!(answered.outcome, SubmitOutcome::Promised { promise, .. } if promise.judged.is_none()));

    cluster.nodes[0].behave(NodeBehaviour::Honest);
    let answered = cluster.client.submit_for_verdict(&third).await.unwrap();
    assert_eq!((answered.node, answered.sent), (1, 1));
}

#[tokio::test(start_paused = true)]
async fn a_refusal_does_not_override_another_nodes_promise() {
    let world = World::newest();
    let record = records(&world, 1).remove(0);
    for code in ["embargo", "unknown-key"] {
        let cluster = Cluster::start(&world.trust, "CHH", Duration::ZERO, PATIENCE);
        cluster.nodes[1..].iter().for_each(|node| node.behave(NodeBehaviour::Refuses(code)));
        let answered = cluster.client.submit_for_verdict(&record).await;
        assert!(matches!(answered, Err(DeviceError::Deadline { .. })), "{answered:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn backlog_is_sent_in_order_within_ten_seconds() {
    let world = World::newest();
    let backlog = records(&world, 6);
    let cluster = Cluster::start(&world.trust, "CSUUUCH", LEADER_CHANGE, PATIENCE);
    let (device, _) =
        Device::open(Arc::new(MemDisk::default()), Path::new("/station"), cluster.client.clone()).unwrap();
    let ids: Vec<RecordId> = backlog.iter().map(|record| device.keep(record).unwrap()).collect();
    assert!(device.submit_for_verdict(&backlog[5]).await.unwrap().outcome.is_accepted());
    assert!(cluster.began.elapsed() < WITHIN, "{:?}", cluster.began.elapsed());
    assert_eq!(cluster.nodes[6].order(), ids);
}

#[tokio::test(start_paused = true)]
async fn receipts_arrive_within_ten_seconds_whichever_nodes_are_faulty() {
    let world = World::newest();
    let id = world.leaves[1].id;
    let receipt = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS)).receipt(1).to_bytes();
    let wait = Duration::from_secs(30);
    for letters in CLUSTERS {
        let cluster = Cluster::start(&world.trust, letters, Duration::ZERO, PATIENCE);
        let healthy = cluster.nodes.iter().zip(letters.chars()).filter(|(_, letter)| *letter == 'H');
        healthy.for_each(|(node, _)| node.give_receipt(id, receipt.clone()));
        let other = cluster.client.for_another_device();
        let ids = [id];
        let (one, many) = tokio::join!(cluster.client.receipt(&id, wait), other.receipts(&ids, wait));
        assert_eq!(one.unwrap().bytes, receipt, "{letters}");
        assert_eq!(many.unwrap().len(), 1, "{letters}");
        assert!(cluster.began.elapsed() < WITHIN, "{letters}: {:?}", cluster.began.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn inquiry_survives_a_leader_change_whichever_nodes_are_faulty() {
    let world = World::newest();
    let trust = world.trust.clone();
    let now_ms = world.time_ms;
    let world = Arc::new(Mutex::new(world));
    let question = Question { home_station: 1, tag: Tag([7; 32]), standing: None };
    for letters in CLUSTERS {
        let cluster = Cluster::start(&trust, letters, LEADER_CHANGE, PATIENCE);
        let healthy = cluster.nodes.iter().zip(letters.chars()).filter(|(_, letter)| *letter == 'H');
        for (node, _) in healthy {
            node.judge_in(&world);
            node.behave(NodeBehaviour::DecidesAt(cluster.began + LEADER_CHANGE));
        }
        let answer = cluster.client.inquire(&question, &key("registry"), now_ms).await;
        assert!(answer.is_ok(), "{letters}: {answer:?}");
        assert!(cluster.began.elapsed() < WITHIN, "{letters}: {:?}", cluster.began.elapsed());
    }
}

/// A tunnel that takes longer to open than an attempt may last without one.
#[derive(Debug)]
struct SlowTunnel(MemoryDial);

impl Dial for SlowTunnel {
    fn dial(&self, address: String) -> Dialing {
        let dialing = self.0.dial(address);
        Box::pin(async move {
            sleep(Duration::from_secs(7)).await;
            dialing.await
        })
    }

    fn allowance(&self, _address: &str) -> Duration {
        Duration::from_secs(30)
    }
}

#[tokio::test(start_paused = true)]
async fn record_is_submitted_through_a_tunnel_that_opens_slowly() {
    let world = World::newest();
    let record = records(&world, 1).remove(0);
    for options in [PATIENCE, DeviceOptions::default()] {
        let behaviour = NodeBehaviour::DecidesAt(Instant::now());
        let (_node, connector) = MockNode::start_in_memory(1, *world.trust.election_id(), behaviour);
        let endpoint = NodeEndpoint { node: 1, address: "node:0".to_owned(), transport: Transport::Plaintext };
        let dial = Arc::new(SlowTunnel(MemoryDial(vec![Some(connector)])));
        let entropy = Arc::new(SeededEntropy::new(3));
        let client = DeviceClient::new(Arc::new(world.trust.clone()), &[endpoint], options, dial, entropy).unwrap();
        assert!(client.submit_for_verdict(&record).await.unwrap().outcome.is_accepted());
    }
}

/// One direction of a slow connection. Its queue has no limit, like the buffers of a kernel and a mobile network.
#[derive(Debug)]
struct Wire {
    bytes_per_second: u32,
    free_at: Mutex<Instant>,
}

impl Wire {
    fn new(bytes_per_second: u32) -> Arc<Self> {
        Arc::new(Self { bytes_per_second, free_at: Mutex::new(Instant::now()) })
    }

    async fn carry(self: Arc<Self>, mut from: impl AsyncRead + Unpin, mut to: impl AsyncWrite + Unpin) {
        let (sender, mut packets) = unbounded_channel();
        let send = async move {
            let mut packet = [0; 1_400];
            while let Ok(length @ 1..) = from.read(&mut packet).await {
                let mut free_at = self.free_at.lock().unwrap();
                *free_at = Instant::now().max(*free_at) + Duration::from_secs(length as u64) / self.bytes_per_second;
                let _ = sender.send((*free_at + Duration::from_millis(300), packet[..length].to_vec()));
            }
        };
        let deliver = async move {
            while let Some((arrives_at, packet)) = packets.recv().await {
                sleep_until(arrives_at).await;
                let _ = to.write_all(&packet).await;
            }
        };
        tokio::join!(send, deliver);
    }
}

/// A station's 2G connection, which all nodes share: 30 kbit/s up, 80 down, and a round trip of 0.6 s.
#[derive(Debug)]
struct MobileDial {
    nodes: MemoryDial,
    up: Arc<Wire>,
    down: Arc<Wire>,
}

impl Dial for MobileDial {
    fn dial(&self, address: String) -> Dialing {
        let dialing = self.nodes.dial(address);
        let up = Arc::clone(&self.up);
        let down = Arc::clone(&self.down);
        Box::pin(async move {
            let (from_node, to_node) = split(dialing.await?);
            sleep(Duration::from_millis(600)).await;
            let (near, far) = duplex(1 << 20);
            let (from_device, to_device) = split(far);
            tokio::spawn(up.carry(from_device, to_node));
            tokio::spawn(down.carry(from_node, to_device));
            Ok(Box::new(near) as Box<dyn Connection>)
        })
    }
}

fn start_behind_2g(world: &World, letters: &str) -> Cluster {
    let wrap = |nodes| Arc::new(MobileDial { nodes, up: Wire::new(3_750), down: Wire::new(10_000) }) as Arc<dyn Dial>;
    Cluster::start_behind(&world.trust, letters, Duration::ZERO, PATIENCE, wrap)
}

/// Returns a record of 70 kB, like a proof for 27 constituencies. The mock nodes do not read it.
fn large_record(world: &World) -> Submission {
    let mut record = records(world, 1).remove(0);
    record.signed.record.resize(55_000, 0);
    record.confidential = vec![0; 15_000];
    record
}

#[tokio::test(start_paused = true)]
async fn large_record_is_sent_once_over_2g_and_lets_a_voter_pass() {
    let world = World::newest();
    let large = large_record(&world);
    let voters = records(&world, 4);
    let cluster = start_behind_2g(&world, "HHH");
    let vote = async {
        for voter in &voters {
            sleep(Duration::from_secs(4)).await;
            let began = Instant::now();
            assert_eq!(cluster.client.submit_for_verdict(voter).await.unwrap().sent, 1);
            assert!(began.elapsed() < Duration::from_secs(2), "{:?}", began.elapsed());
        }
    };
    let (answered, ()) = tokio::join!(cluster.client.submit_for_verdict(&large), vote);
    assert_eq!(answered.unwrap().sent, 1);
    // The bytes alone take 19 s.
    assert!(cluster.began.elapsed() < Duration::from_secs(35), "{:?}", cluster.began.elapsed());
}

#[tokio::test(start_paused = true)]
async fn stream_sends_large_records_once_over_2g() {
    let world = World::newest();
    let [mut first, mut second, small] = <[Submission; 3]>::try_from(records(&world, 3)).unwrap();
    first.signed.record.resize(55_000, 0);
    second.signed.record.resize(55_000, 0);
    let cluster = start_behind_2g(&world, "HHH");
    let stream = cluster.client.stream(0);
    let answers = tokio::join!(stream.submit(&first), stream.submit(&second), stream.submit(&small));
    assert_eq!([answers.0, answers.1, answers.2].map(|answer| answer.unwrap().sent), [1; 3]);
    // The bytes alone take 30 s.
    assert!(cluster.began.elapsed() < Duration::from_secs(55), "{:?}", cluster.began.elapsed());
}

#[tokio::test(start_paused = true)]
async fn large_record_leaves_faulty_nodes_as_fast_as_a_small_one() {
    let world = World::newest();
    let large = large_record(&world);
    for letters in CLUSTERS {
        let cluster = Cluster::start(&world.trust, letters, LEADER_CHANGE, PATIENCE);
        assert!(cluster.client.submit_for_verdict(&large).await.unwrap().outcome.is_accepted(), "{letters}");
        assert!(cluster.began.elapsed() < WITHIN, "{letters}: {:?}", cluster.began.elapsed());
    }
    let cluster = start_behind_2g(&world, "UHH");
    assert_eq!(cluster.client.submit_for_verdict(&large).await.unwrap().sent, 2);
}
