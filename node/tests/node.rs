//! Starts whole nodes from their files in one process, queries them over HTTP and gRPC, and stops them.

mod listeners;
#[path = "node/log.rs"]
mod log;
#[path = "node/readers.rs"]
mod readers;
mod support;

use crate::prelude::*;
use http::{Response, StatusCode, header};
use serde_json::Value;
use std::net::{SocketAddr, TcpListener};
use support::Cluster;
use tamga_consensus::TcpDialer;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::promise::NodeRefusal;
use tamga_ledger::receipt::Receipt;
use tamga_ledger::trust::Trust;
use tamga_node::config::Config;
use tamga_node::proto::reading_client::ReadingClient;
use tamga_node::proto::receipts_client::ReceiptsClient;
use tamga_node::proto::submission_client::SubmissionClient;
use tamga_node::proto::{
    GetReceiptRequest, GetReceiptsRequest, InquireRequest, StreamEntriesRequest, SubmitRequest,
    WatchCheckpointsRequest, get_receipt_request, submit_reply,
};
use tamga_node::provision::generate_node;
use tamga_node::run::{ADDRESSES_FILE, Addresses, NodeDeps, RunError, run};
use tamga_node::server::{Listener, Network, TcpNetwork};
use tamga_platform::blocking::BoxFuture;
use tamga_test_support::http::{Answer, ask, found, post, wait_for};
use tokio::net::TcpStream;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;
use tonic::Streaming;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_client::HealthClient;
use tonic_health::pb::{HealthCheckRequest, HealthCheckResponse};

const PATIENCE: Duration = Duration::from_secs(30);

fn deps() -> NodeDeps {
    NodeDeps {
        disk: Arc::new(OsDisk),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(OsEntropy),
        blocking: Arc::new(ThreadPool),
        dialer: Arc::new(TcpDialer),
        network: Arc::new(TcpNetwork),
        passphrases: tamga_node::keys::Passphrases::nowhere(),
        metrics: None,
        readers: None,
    }
}

async fn start(cluster: &Cluster, node: u32) -> RunningNode {
    RunningNode::start(cluster.config(node)).await
}

async fn start_all(cluster: &Cluster) -> Vec<RunningNode> {
    futures::future::join_all((1..=cluster.n).map(|node| start(cluster, node))).await
}

struct RunningNode {
    addresses: Addresses,
    shutdown: oneshot::Sender<()>,
    task: JoinHandle<Result<(), RunError>>,
}

impl RunningNode {
    async fn start(config: Config) -> Self {
        Self::start_with(config, deps()).await
    }

    async fn start_with(config: Config, deps: NodeDeps) -> Self {
        let file = config.data_dir.join(ADDRESSES_FILE);
        let (shutdown, signal) = oneshot::channel();
        let mut task = tokio::spawn(run(config, deps, async move {
            let _ = signal.await;
        }));
        let addresses = loop {
            if task.is_finished() {
                panic!("{:?}", (&mut task).await);
            }
            if let Ok(text) = std::fs::read(&file)
                && let Ok(addresses) = serde_json::from_slice(&text)
            {
                break addresses;
            }
            sleep(Duration::from_millis(10)).await;
        };
        Self { addresses, shutdown, task }
    }

    async fn stop(self) {
        self.shutdown.send(()).unwrap();
        timeout(PATIENCE, self.task).await.unwrap().unwrap().unwrap();
    }

    async fn get(&self, path: &str) -> Answer {
        ask(self.addresses.public, "GET", path, &[]).await.unwrap()
    }

    /// Waits until a checkpoint of at least this size is published here.
    async fn published(&self, size: u64) -> Value {
        let is_published = |answer: &Answer| answer.status == 200 && answer.json()["size"].as_u64() >= Some(size);
        wait_for(self.addresses.public, "/api/v1/checkpoint", is_published).await.json()
    }

    fn url(&self) -> String {
        format!("http://{}", self.addresses.public)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn one_node_publishes_and_answers_every_route() {
    let cluster = Cluster::new(1);
    let node = start(&cluster, 1).await;
    let checkpoint = node.published(1).await;
    let size = checkpoint["size"].as_u64().unwrap();

    let note = node.get("/checkpoint").await;
    let verified = cluster.trust.verify_checkpoint(&note.body).unwrap();
    assert_eq!(verified.checkpoint().size.get(), size);
    assert_eq!(checkpoint["sha256"], verified.checkpoint().roots.sha256.to_string());
    assert_eq!(checkpoint["organisations"], serde_json::json!(["org-1"]));
    assert_eq!(checkpoint["organisations_total"], 1);

    let genesis = node.get("/api/v1/genesis").await;
    Trust::from_entry(&genesis.body, cluster.trust.election_id()).unwrap();
    let entry = node.get("/api/v1/entries/0").await;
    // Another version of the software may read a body that this one cannot.
    assert_eq!(entry.header("cache-control").unwrap(), "public, max-age=3600");
    let entry = entry.json();
    assert_eq!((&entry["verdict"], &entry["kind"]["name"]), (&"accepted".into(), &"election".into()));
    assert_eq!(entry["body"]["organisations"][0]["name"], "org-1");
    let id = entry["record_id"].as_str().unwrap();
    let record = node.get(&format!("/api/v1/records/{id}")).await.json();
    assert_eq!((&record["leaf"], &record["published"]), (&0.into(), &true.into()));

    check_tiles(&node, size, &genesis.body).await;
    check_proofs(&node, &cluster, size).await;
    check_problems(&node, size).await;
    check_admin(&node).await;
    for route in ["turnout", "results"] {
        let answer = node.get(&format!("/api/v1/{route}")).await;
        assert_eq!(answer.status, StatusCode::OK);
        assert_eq!(answer.json()["checkpoint"]["origin"], checkpoint["origin"]);
        assert_eq!(answer.header("access-control-allow-origin").unwrap(), "*");
    }
    check_grpc(&node, &cluster).await;
    node.stop().await;
    assert!(!cluster.path(1).join("data").join(ADDRESSES_FILE).exists());
}

async fn check_tiles(node: &RunningNode, size: u64, entry: &[u8]) {
    assert_eq!(size, 1, "this election has nothing but its genesis record");
    let bundle = node.get("/tile/entries/000.p/1").await;
    assert_eq!(bundle.body[2..], *entry);
    assert_eq!(bundle.body[..2], u16::try_from(entry.len()).unwrap().to_be_bytes());
    for tile in ["/tile/0/000.p/1", "/blake3/tile/0/000.p/1"] {
        assert_eq!(node.get(tile).await.body.len(), 32);
    }
    for (path, status, problem) in [
        ("/tile/0/000", 404, "no-such-tile"),
        ("/tile/0/000.p/2", 404, "no-such-tile"),
        ("/tile/1/000.p/1", 404, "no-such-tile"),
        ("/tile/0/0", 400, "bad-tile-path"),
        ("/tile/64/000.p/1", 400, "bad-tile-path"),
        ("/tile/entries/001.p/1", 404, "no-such-tile"),
        ("/blake3/tile/entries/000.p/1", 400, "bad-tile-path"),
        ("/tile/confidential/000.p/1", 403, "confidential"),
        ("/tile/confidential/000.p/2", 404, "no-such-tile"),
    ] {
        let answer = node.get(path).await;
        assert_eq!((answer.status, answer.problem().as_str()), (status, problem), "{path}");
    }
}

async fn check_proofs(node: &RunningNode, cluster: &Cluster, size: u64) {
    let proof = node.get("/api/v1/proofs/inclusion?leaf=0").await.json();
    assert_eq!(proof["size"], size);
    assert_eq!(proof["sha256"]["path"], serde_json::json!([]));
    let proof = node.get(&format!("/api/v1/proofs/consistency?from=1&to={size}")).await;
    assert_eq!(proof.json()["blake3"]["from_root"], proof.json()["blake3"]["to_root"]);
    let receipt = node.get("/api/v1/receipts/0").await;
    assert_eq!(receipt.header("content-type").unwrap(), "application/cbor");
    Receipt::from_bytes(&receipt.body).unwrap().verify(&cluster.trust).unwrap();
    let receipt = node.get("/api/v1/receipts/0?format=json").await.json();
    assert_eq!(receipt["leaf"], 0);
}

async fn check_problems(node: &RunningNode, size: u64) {
    let beyond = format!("/api/v1/proofs/inclusion?leaf=0&size={}", size + 1);
    let unknown = format!("/api/v1/records/{}", RecordId([9; 32]));
    for (path, status, problem) in [
        ("/nowhere", 404, "no-such-route"),
        ("/api/v1/entries/99", 404, "not-published"),
        ("/api/v1/entries/-1", 400, "bad-parameter"),
        ("/api/v1/entries/18446744073709551615", 404, "not-published"),
        ("/api/v1/records/xyz", 400, "bad-parameter"),
        (unknown.as_str(), 404, "no-such-record"),
        ("/api/v1/proofs/inclusion", 400, "bad-parameter"),
        ("/api/v1/proofs/inclusion?leaf=0&leaf=0", 400, "bad-parameter"),
        ("/api/v1/proofs/inclusion?leaf=0&sise=1", 400, "bad-parameter"),
        ("/api/v1/proofs/inclusion?leaf=5", 404, "not-published"),
        (beyond.as_str(), 404, "size-not-published"),
        ("/api/v1/proofs/consistency?from=0", 400, "bad-parameter"),
        ("/api/v1/receipts/7", 404, "not-published"),
        ("/api/v1/receipts/0?format=xml", 400, "bad-parameter"),
        ("/api/v1/units/1", 404, "no-such-station"),
    ] {
        let answer = node.get(path).await;
        assert_eq!((answer.status, answer.problem().as_str()), (status, problem), "{path}");
    }
    let answer = ask(node.addresses.public, "DELETE", "/checkpoint", &[]).await.unwrap();
    assert_eq!((answer.status, answer.problem().as_str()), (405, "wrong-method"));
}

async fn check_admin(node: &RunningNode) {
    let admin = node.addresses.admin;
    assert_eq!(found(admin, "/healthz").await.text(), "alive\n");
    assert_eq!(found(admin, "/readyz").await.text(), "ready\n");
    let status = found(admin, "/status").await.json();
    assert_eq!((&status["node"], &status["role"]), (&1.into(), &"leader".into()));
    assert_eq!(found(admin, "/metrics").await.status, StatusCode::OK);
}

async fn check_grpc(node: &RunningNode, cluster: &Cluster) {
    let mut reading = ReadingClient::connect(node.url()).await.unwrap();
    let what = Some(get_receipt_request::What::Leaf(0));
    let receipt = reading.get_receipt(GetReceiptRequest { what, wait_ms: 0 }).await.unwrap().into_inner().receipt;
    Receipt::from_bytes(&receipt).unwrap().verify(&cluster.trust).unwrap();
    let what = Some(get_receipt_request::What::RecordId(vec![1; 31].into()));
    let status = reading.get_receipt(GetReceiptRequest { what, wait_ms: 0 }).await.unwrap_err();
    assert_eq!(status.code(), tonic::Code::InvalidArgument);
    check_receipts(node, cluster, &receipt).await;
    let mut entries =
        reading.stream_entries(StreamEntriesRequest { first_leaf: 0, count: 0 }).await.unwrap().into_inner();
    let bundle = entries.next().await.unwrap().unwrap();
    assert_eq!((bundle.first_leaf, bundle.entries.len(), bundle.confidential.len()), (0, 1, 1));
    assert!(entries.next().await.is_none());
    let mut notes = reading.watch_checkpoints(WatchCheckpointsRequest {}).await.unwrap().into_inner();
    let note = notes.next().await.unwrap().unwrap().note;
    cluster.trust.verify_checkpoint(note.as_bytes()).unwrap();

    let mut submission = SubmissionClient::connect(node.url()).await.unwrap();
    let requests = (0..3_u64).map(|correlation| SubmitRequest {
        correlation,
        submission: Bytes::from(vec![0xff; 10]),
        wait_ms: 0,
    });
    let replies = submission.submit_stream(tokio_stream::iter(requests)).await.unwrap().into_inner();
    let replies: Vec<_> = replies.collect().await;
    let mut seen: Vec<u64> = replies.iter().map(|reply| reply.as_ref().unwrap().correlation).collect();
    seen.sort_unstable();
    assert_eq!(seen, [0, 1, 2]);
    let reply = replies[0].as_ref().unwrap();
    let Some(submit_reply::Answer::Refusal(refusal)) = &reply.answer else { panic!("{reply:?}") };
    let key_of = |id| cluster.trust.node(id).map(|node| node.keys.promise_key);
    let refusal = NodeRefusal::verify(refusal, key_of).unwrap();
    assert_eq!((refusal.code.as_str(), refusal.election), ("not-canonical", *cluster.trust.election_id()));
    // A single submission bypasses the router, but gets the same answer and a request id.
    let one = SubmitRequest { correlation: 7, submission: Bytes::from(vec![0xff; 10]), wait_ms: 0 };
    let alone = submission.submit(one).await.unwrap();
    assert!(alone.metadata().contains_key("x-request-id"), "{alone:?}");
    let Some(submit_reply::Answer::Refusal(same)) = &alone.get_ref().answer else { panic!("{alone:?}") };
    assert_eq!((alone.get_ref().correlation, NodeRefusal::verify(same, key_of).unwrap().code), (7, refusal.code));
    let too_long = SubmitRequest { correlation: 1, submission: vec![0; 300_000].into(), wait_ms: 0 };
    let status = submission.submit(too_long).await.unwrap_err();
    assert_eq!(status.code(), tonic::Code::OutOfRange);
}

/// A bulk request returns the same receipts and omits unknown records. One that is too large is refused.
async fn check_receipts(node: &RunningNode, cluster: &Cluster, genesis: &[u8]) {
    let record = Receipt::from_bytes(genesis).unwrap().verify(&cluster.trust).unwrap().record_id();
    let known = Bytes::copy_from_slice(record.as_ref());
    let unknown = Bytes::from(vec![1; 32]);
    let mut client = ReceiptsClient::connect(node.url()).await.unwrap();
    let mut ask = async |record_ids| client.get_receipts(GetReceiptsRequest { record_ids, wait_ms: 0 }).await;
    let receipts = ask(vec![unknown.clone(), known]).await.unwrap().into_inner().receipts;
    assert_eq!(receipts, [genesis]);
    assert!(ask(Vec::new()).await.unwrap().into_inner().receipts.is_empty());
    for wrong in [vec![unknown; 257], vec![Bytes::from_static(b"short")]] {
        assert_eq!(ask(wrong).await.unwrap_err().code(), tonic::Code::InvalidArgument);
    }
}

/// Load balancers check the service with the empty name, which stops serving before the connections end.
#[tokio::test(flavor = "multi_thread")]
async fn grpc_health_follows_the_node_and_inquiries_cost_the_same_everywhere() {
    let cluster = Cluster::new(1);
    let mut config = cluster.config(1);
    (config.limits.cost_per_second, config.limits.cost_burst) = (1, 100);
    let node = RunningNode::start(config).await;
    let channel = tonic::transport::Endpoint::new(node.url()).unwrap().connect().await.unwrap();
    let mut health = HealthClient::new(channel);
    let names = ["", "tamga.v1.Submission", "tamga.v1.Reading", "tamga.v1.Receipts"];
    let mut watched = Vec::new();
    for service in names {
        watched.push(health.watch(HealthCheckRequest { service: service.to_owned() }).await.unwrap().into_inner());
    }
    let next = async |watched: &mut Streaming<HealthCheckResponse>, wanted: ServingStatus| {
        while timeout(PATIENCE, watched.next()).await.unwrap().unwrap().unwrap().status() != wanted {}
    };
    for service in &mut watched {
        next(service, ServingStatus::Serving).await;
    }
    // Two requests fit within an address's burst allowance.
    let mut submission = SubmissionClient::connect(node.url()).await.unwrap();
    let ask = || InquireRequest { inquiry: Bytes::from_static(b"no inquiry") };
    for wanted in [tonic::Code::InvalidArgument, tonic::Code::InvalidArgument, tonic::Code::ResourceExhausted] {
        assert_eq!(submission.inquire(ask()).await.unwrap_err().code(), wanted);
    }
    let over_http = post(node.addresses.public, "/api/v1/inquiries", "application/cbor", &[]).await.unwrap();
    assert_eq!(over_http.status, StatusCode::TOO_MANY_REQUESTS);
    let stopping = tokio::spawn(node.stop());
    for service in &mut watched {
        next(service, ServingStatus::NotServing).await;
    }
    drop(watched);
    stopping.await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn grpc_health_of_a_node_without_a_quorum_offers_reading_only() {
    let cluster = Cluster::new(3);
    let mut nodes = start_all(&cluster).await;
    let last = nodes.pop().unwrap();
    let channel = tonic::transport::Endpoint::new(last.url()).unwrap().connect().await.unwrap();
    let becomes = async |service: &str, wanted: ServingStatus| {
        let request = HealthCheckRequest { service: service.to_owned() };
        let mut watched = HealthClient::new(channel.clone()).watch(request).await.unwrap().into_inner();
        while timeout(PATIENCE, watched.next()).await.unwrap().unwrap().unwrap().status() != wanted {}
    };
    becomes("", ServingStatus::Serving).await;
    for node in nodes {
        node.stop().await;
    }
    becomes("", ServingStatus::NotServing).await;
    becomes("tamga.v1.Submission", ServingStatus::NotServing).await;
    becomes("tamga.v1.Reading", ServingStatus::Serving).await;
    last.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn three_nodes_cosign_stop_and_come_back() {
    let cluster = Cluster::new(3);
    let nodes = start_all(&cluster).await;
    let mut roots = Vec::new();
    for node in &nodes {
        let checkpoint = node.published(1).await;
        assert_eq!(checkpoint["organisations"].as_array().unwrap().len(), 3);
        roots.push((checkpoint["sha256"].clone(), checkpoint["blake3"].clone()));
    }
    assert!(roots.iter().all(|root| *root == roots[0]));
    for node in nodes {
        node.stop().await;
    }
    let nodes = start_all(&cluster).await;
    for node in &nodes {
        assert_eq!(node.published(1).await["sha256"], roots[0].0);
    }
    for node in nodes {
        node.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn node_with_inconsistent_config_keys_or_genesis_does_not_start() {
    let cluster = Cluster::new(3);
    let refused = |config: Config| async move {
        let never = std::future::pending::<()>();
        timeout(PATIENCE, run(config, deps(), never)).await.unwrap().unwrap_err().to_string()
    };
    let config = Config { node: 9, ..cluster.config(1) };
    assert!(refused(config).await.contains("are those of node 1, not of node 9"));
    let config = Config { keys_dir: cluster.path(2).join("keys"), ..cluster.config(1) };
    let error = refused(config).await;
    assert!(error.contains("key in") && error.contains("for node 1"), "{error}");
    let config = Config { peers: Vec::new(), ..cluster.config(1) };
    assert!(refused(config).await.contains("the address of node 2 is missing"));
    let keys = generate_node(&OsEntropy, 9, "org-1/node-9").unwrap();
    keys.write(&OsDisk, &cluster.path(9).join("keys")).unwrap();
    let config = Config { node: 9, keys_dir: cluster.path(9).join("keys"), peers: Vec::new(), ..cluster.config(1) };
    assert!(refused(config).await.contains("needs the address of at least one that is there"));
    let config = Config { genesis: cluster.path(1).join("node.toml"), ..cluster.config(1) };
    assert!(refused(config).await.contains("is not a genesis file"));
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut config = cluster.config(1);
    config.listen.public = taken.local_addr().unwrap();
    assert!(refused(config).await.contains("(listen.public)"));
    assert_ne!(*cluster.trust.election_id(), ElectionId::ZERO);
}

/// The system's sockets, except that a test can make a listener panic at its next connection.
#[derive(Debug, Clone, Default)]
struct FaultyNetwork(Arc<AtomicBool>);

#[derive(Debug)]
struct FaultyListener(Box<dyn Listener>, Arc<AtomicBool>);

#[async_trait::async_trait]
impl Network for FaultyNetwork {
    async fn listen(&self, address: SocketAddr) -> std::io::Result<Box<dyn Listener>> {
        Ok(Box::new(FaultyListener(TcpNetwork.listen(address).await?, Arc::clone(&self.0))))
    }
}

#[async_trait::async_trait]
impl Listener for FaultyListener {
    fn local_address(&self) -> std::io::Result<SocketAddr> {
        self.0.local_address()
    }

    async fn accept(&self) -> std::io::Result<(Box<dyn Stream>, SocketAddr)> {
        let accepted = self.0.accept().await;
        assert!(!self.1.load(Ordering::SeqCst), "the test's network panics");
        accepted
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn node_exits_with_the_name_of_the_task_that_panicked() {
    let cluster = Cluster::new(1);
    let network = FaultyNetwork::default();
    let node =
        RunningNode::start_with(cluster.config(1), NodeDeps { network: Arc::new(network.clone()), ..deps() }).await;
    node.published(1).await;
    network.0.store(true, Ordering::SeqCst);
    let _reset = TcpStream::connect(node.addresses.public).await;
    let ended = timeout(PATIENCE, node.task).await.unwrap().unwrap();
    let Err(RunError::Fatal(reason)) = ended else { panic!("{ended:?}") };
    assert!(reason.contains("\"public listener\" failed: it panicked: the test's network panics"), "{reason}");
    assert!(!cluster.path(1).join("data").join(ADDRESSES_FILE).exists());
    // Nothing is left running, so the folder is unlocked.
    start(&cluster, 1).await.stop().await;
}

/// An executor for blocking work that a test can pause.
#[derive(Debug, Default)]
struct PausablePool(watch::Sender<bool>);

impl BlockingExecutor for PausablePool {
    fn execute(&self, work: Box<dyn FnOnce() + Send + 'static>) -> BoxFuture<()> {
        let mut held = self.0.subscribe();
        Box::pin(async move {
            let _ = held.wait_for(|held| !held).await;
            ThreadPool.execute(work).await;
        })
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_client_that_resets_its_request_leaves_no_waiter_behind() {
    let cluster = Cluster::new(1);
    let held = Arc::new(PausablePool::default());
    let node =
        RunningNode::start_with(cluster.config(1), NodeDeps { blocking: Arc::clone(&held) as _, ..deps() }).await;
    node.published(1).await;
    let until = |count: u64| wait_for(node.addresses.admin, "/status", move |status| status.json()["waiting"] == count);
    until(0).await;
    let submission = Bytes::from(std::fs::read(cluster.folder.path().join("genesis.cbor")).unwrap());
    let mut client = SubmissionClient::connect(node.url()).await.unwrap();
    held.0.send_replace(true);
    let request =
        tokio::spawn(async move { client.submit(SubmitRequest { correlation: 1, submission, wait_ms: 0 }).await });
    until(1).await;
    request.abort();
    until(0).await;
    held.0.send_replace(false);
    node.stop().await;
}
