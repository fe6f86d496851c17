//! Several cores in one process, over loopback TCP. The first byte of each connection identifies the calling node, in
//! place of a certificate.
//!
//! The simulator's cluster (`simulations/simulate/src/cluster.rs`) runs the same core on simulated time, one step at a
//! time. Here threads and time are real, which suits tests that change one thing about one node.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::Duration;
use tamga_ledger::tree::LeafIndex;
use tamga_test_support::wait::until;

use axum::{Extension, Router};
use bytes::Bytes;
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::service::TowerToHyperService;
use tamga_consensus::{Dialer, PeerIdentity, Stream};
use tamga_ledger::ids::RecordId;
use tamga_ledger::promise::Promise;
use tamga_ledger::submission::Submission;
use tamga_node::core::{Answer, Core, CoreDeps, CoreError, CoreSetup, Member, NodeId, NodeSecrets, Tuning};
use tamga_node::peer;
use tamga_node::testing::{TestElection, secrets};
use tamga_platform::blocking::ThreadPool;
use tamga_platform::clock::{Clock, ManualClock, SystemClock};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_platform::tight_disk::TightDisk;
use tamga_test_election as kit;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, JoinSet};

/// A dialer that sends its node's id as the first byte.
#[derive(Debug)]
struct SaysWho {
    node: u32,
    cut_off: Arc<AtomicBool>,
}

#[async_trait::async_trait]
impl Dialer for SaysWho {
    async fn dial(&self, _: NodeId, address: &str) -> io::Result<Box<dyn Stream>> {
        if self.cut_off.load(Ordering::SeqCst) {
            return Err(io::ErrorKind::HostUnreachable.into());
        }
        #[allow(clippy::disallowed_methods, reason = "tests dial their own servers")]
        let mut stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        stream.write_all(&[self.node as u8]).await?;
        Ok(Box::new(stream))
    }
}

/// One running node.
pub(crate) struct RunningNode {
    pub(crate) core: Arc<Core>,
    serving: JoinHandle<()>,
}

/// A cluster of cores in this process.
pub(crate) struct Cluster {
    pub(crate) election: Arc<TestElection>,
    /// A genesis record of `tamga_test_election` and a shared clock. If set, `election` only gives the number of nodes.
    pub(crate) world: Option<(Submission, Arc<ManualClock>)>,
    pub(crate) tuning: Tuning,
    /// The cluster epoch, for nodes that join a recovered cluster.
    pub(crate) cluster_epoch: Option<u32>,
    /// The offset of each node's clock, in ms.
    pub(crate) clocks: BTreeMap<u32, Arc<AtomicI64>>,
    folder: PathBuf,
    listeners: BTreeMap<u32, std::net::TcpListener>,
    pub(crate) disks: BTreeMap<u32, TightDisk>,
    /// If set, all nodes use this disk instead of their entries in `disks`.
    pub(crate) shared_disk: Option<Arc<dyn Disk>>,
    pub(crate) running: BTreeMap<u32, RunningNode>,
    /// Replacements for nodes' peer services. The default is [`peer::router`].
    pub(crate) routers: BTreeMap<u32, RouterOf>,
}

/// A function that creates a node's peer services.
pub(crate) type RouterOf = Arc<dyn Fn(&Arc<Core>) -> Router + Send + Sync>;

/// Returns a node's keys in the elections of `tamga_test_election`.
pub(crate) fn world_secrets(node: u32) -> NodeSecrets {
    NodeSecrets {
        cosigner: kit::cosigner_key(node),
        log: kit::log_key(node),
        promise: kit::promise_key(node),
        batch: kit::batch_key(node),
    }
}

pub(crate) fn now_ms() -> u64 {
    SystemClock.now_ms()
}

impl Cluster {
    /// Creates nodes 1 to n without starting them.
    pub(crate) fn new(folder: &Path, election: TestElection) -> Self {
        let election_nodes = election.nodes();
        let listen = |node| (node, std::net::TcpListener::bind("127.0.0.1:0").unwrap());
        let listeners = (1..=election.nodes()).map(listen).collect();
        let tuning = Tuning {
            heartbeat_ms: 100,
            election_ms_min: 500,
            election_ms_max: 1_000,
            raft_segment_bytes: 16 << 20,
            disk_reserve_bytes: 0,
            ..Tuning::default()
        };
        let disks = (1..=election.nodes()).map(|node| (node, TightDisk::default())).collect();
        Self {
            election: Arc::new(election),
            world: None,
            tuning,
            cluster_epoch: None,
            clocks: (1..=election_nodes).map(|node| (node, Arc::default())).collect(),
            folder: folder.to_owned(),
            listeners,
            disks,
            shared_disk: None,
            running: BTreeMap::new(),
            routers: BTreeMap::new(),
        }
    }

    /// Prepares for a node that joins later.
    pub(crate) fn add_listener(&mut self, node: u32) {
        self.listeners.insert(node, std::net::TcpListener::bind("127.0.0.1:0").unwrap());
        self.disks.insert(node, TightDisk::default());
    }

    /// Wipes the disk of a stopped node.
    pub(crate) fn wipe(&self, node: u32) {
        std::fs::remove_dir_all(self.node_folder(node)).unwrap();
    }

    /// Starts a cluster and waits until all nodes have caught up.
    pub(crate) async fn start(folder: &Path, election: TestElection) -> Self {
        let mut cluster = Self::new(folder, election);
        cluster.start_nodes(1..=cluster.election.nodes()).await;
        cluster
    }

    pub(crate) fn node_folder(&self, node: u32) -> PathBuf {
        self.folder.join(format!("node-{node}"))
    }

    fn setup(&self, node: u32) -> CoreSetup {
        let member = |(id, listener): (&u32, &std::net::TcpListener)| Member {
            id: NodeId(u64::from(*id)),
            address: listener.local_addr().unwrap().to_string(),
        };
        CoreSetup {
            node,
            genesis: self.world.as_ref().map_or(self.election.genesis(), |(genesis, _)| genesis).clone(),
            data_dir: self.node_folder(node),
            keys: if self.world.is_some() { world_secrets(node) } else { secrets(node) }.into(),
            members: self.listeners.iter().map(member).collect(),
            tuning: self.tuning.clone(),
            cluster_epoch: self.cluster_epoch,
        }
    }

    pub(crate) async fn try_start(&self, node: u32) -> Result<Arc<Core>, CoreError> {
        self.try_start_in(node, self.node_folder(node)).await
    }

    /// Starts a second process with this node's id and keys and its own folder. No peer calls it.
    pub(crate) async fn try_start_in(&self, node: u32, data_dir: PathBuf) -> Result<Arc<Core>, CoreError> {
        let deps = CoreDeps {
            disk: self.shared_disk.clone().unwrap_or_else(|| Arc::new(self.disks[&node].clone())),
            clock: match &self.world {
                Some((_, clock)) => Arc::clone(clock) as _,
                None => Arc::new(WrongClock(self.clocks.get(&node).cloned().unwrap_or_default())),
            },
            entropy: Arc::new(OsEntropy),
            blocking: Arc::new(ThreadPool),
            dialer: Arc::new(SaysWho { node, cut_off: Arc::default() }),
        };
        Core::start(CoreSetup { data_dir, ..self.setup(node) }, deps).await
    }

    pub(crate) async fn start_node(&mut self, node: u32) {
        let core = self.try_start(node).await.unwrap();
        let listener = self.listeners[&node].try_clone().unwrap();
        listener.set_nonblocking(true).unwrap();
        let serving = tokio::spawn(serve(TcpListener::from_std(listener).unwrap(), self.router(node, &core)));
        self.running.insert(node, RunningNode { core, serving });
    }

    /// Starts these nodes, and waits until every running node is ready.
    pub(crate) async fn start_nodes(&mut self, nodes: impl IntoIterator<Item = u32>) {
        for node in nodes {
            self.start_node(node).await;
        }
        self.wait_ready().await;
    }

    fn router(&self, node: u32, core: &Arc<Core>) -> Router {
        self.routers.get(&node).map_or_else(|| peer::router(core), |router| router(core))
    }

    pub(crate) async fn stop_node(&mut self, node: u32) {
        let RunningNode { core, serving } = self.running.remove(&node).unwrap();
        serving.abort();
        let _ = serving.await;
        core.shutdown().await;
    }

    pub(crate) async fn stop(&mut self) {
        while let Some((node, _)) = self.running.last_key_value() {
            self.stop_node(*node).await;
        }
    }

    pub(crate) fn core(&self, node: u32) -> &Arc<Core> {
        &self.running[&node].core
    }

    pub(crate) async fn wait_ready(&self) {
        for running in self.running.values() {
            let ready = || running.core.status().is_ready() && running.core.status().applied_size > 0;
            eventually("a node becomes ready", ready).await;
        }
    }

    pub(crate) fn leader(&self) -> Option<u32> {
        self.running.iter().find(|(_, running)| running.core.status().role == "leader").map(|(node, _)| *node)
    }

    /// Returns a node that is not the leader.
    pub(crate) fn follower(&self) -> u32 {
        let leader = self.leader();
        *self.running.keys().find(|node| Some(**node) != leader).unwrap()
    }

    /// Submits through `node` and returns the promise, verified.
    pub(crate) async fn submit(&self, node: u32, submission: Bytes) -> Promise {
        self.submit_within(node, submission, None).await
    }

    /// Admits a voter of station 1 through a node, and returns the leaf.
    pub(crate) async fn admit(&self, node: u32, voter: u32) -> LeafIndex {
        let record = self.election.identification(1, 1, voter, now_ms());
        let judged = self.submit(node, record).await.judged.expect("a verdict");
        assert!(judged.verdict.is_accepted(), "{}", judged.verdict);
        judged.leaf
    }

    /// Like [`submit`](Self::submit), with the given timeout for the verdict.
    pub(crate) async fn submit_within(&self, node: u32, submission: Bytes, wait: Option<Duration>) -> Promise {
        match self.core(node).submit(submission, wait).await {
            Answer::Promise(bytes) => self.promise(node, &bytes),
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn promise(&self, node: u32, bytes: &[u8]) -> Promise {
        let trust = self.core(node).trust();
        Promise::verify(bytes, |id| trust.node(id).map(|node| node.keys.promise_key)).unwrap()
    }

    /// Defines the election, registers keys, loads rolls and opens all stations.
    pub(crate) async fn open_polls(&self) {
        let leader = self.leader().unwrap();
        let submit = async |record| {
            // On a busy machine a verdict can take a while.
            let promise = self.submit_within(leader, record, Some(Duration::from_secs(30))).await;
            promise.judged.expect("a verdict").verdict.is_accepted()
        };
        let pause = async || tokio::time::sleep(Duration::from_millis(500)).await;
        self.election.open_polls(self.core(leader), submit, pause).await;
    }
}

pub(crate) fn id_of(submission: &Bytes) -> RecordId {
    Submission::from_bytes(submission).unwrap().signed.id()
}

async fn serve(listener: TcpListener, router: Router) {
    let mut connections = JoinSet::new();
    loop {
        let Ok((mut stream, _)) = listener.accept().await else { return };
        let router = router.clone();
        connections.spawn(async move {
            let _ = stream.set_nodelay(true);
            let Ok(node) = stream.read_u8().await else { return };
            let service = router.layer(Extension(PeerIdentity(NodeId(u64::from(node)))));
            let server = hyper_util::server::conn::auto::Builder::new(TokioExecutor::new()).http2_only();
            let _ = server.serve_connection(TokioIo::new(stream), TowerToHyperService::new(service)).await;
        });
    }
}

/// Waits up to 60 seconds for `holds` to return true.
pub(crate) async fn eventually(what: &str, holds: impl Fn() -> bool) {
    eventually_or(what, holds, String::new).await;
}

/// Like [`eventually`], but reports the current state on timeout.
pub(crate) async fn eventually_or(what: &str, holds: impl Fn() -> bool, standing: impl Fn() -> String) {
    until(what, async || if holds() { Ok(()) } else { Err(standing()) }).await;
}

/// The system clock, shifted by an offset in milliseconds.
#[derive(Debug)]
struct WrongClock(Arc<AtomicI64>);

impl Clock for WrongClock {
    fn now_ms(&self) -> u64 {
        SystemClock.now_ms().saturating_add_signed(self.0.load(Ordering::SeqCst))
    }
}
