//! A cluster for tests: connections stay in memory, time may be simulated. A test can switch a replica's machine
//! off, hang its disk, limit its line, or delay what one replica sends to another.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use futures::stream;
use tamga_platform::blocking::{BlockingExecutor, BoxFuture};
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::MemDisk;
use tamga_platform::entropy::SeededEntropy;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream};
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use super::{Dialer, Stream};
use crate::{
    Application, ClusterId, CommittedEntry, Config, Consensus, ConsensusDeps, Fatal, InstallError, LogPosition, Member,
    NodeId, ProposeError,
};

/// Blocks a replica's disk access for as long as the test simulates a hung disk.
#[derive(Debug, Clone)]
struct DiskGate {
    node: NodeId,
    hung: watch::Receiver<BTreeSet<NodeId>>,
}

impl DiskGate {
    async fn pass(mut self) {
        let _ = self.hung.wait_for(|hung| !hung.contains(&self.node)).await;
    }
}

impl BlockingExecutor for DiskGate {
    fn execute(&self, work: Box<dyn FnOnce() + Send + 'static>) -> BoxFuture<()> {
        let gate = self.clone();
        Box::pin(async move {
            gate.pass().await;
            work();
        })
    }
}

/// A test application that stores only its last applied log position. It blocks while the replica's disk is hung.
struct PositionOnly {
    applied: Option<LogPosition>,
    disk: DiskGate,
}

#[async_trait]
impl Application for PositionOnly {
    fn applied(&self) -> Option<LogPosition> {
        self.applied
    }

    async fn apply(&mut self, entries: Vec<CommittedEntry>) -> Result<Vec<Bytes>, Fatal> {
        self.disk.clone().pass().await;
        self.applied = entries.last().map(|last| last.position).or(self.applied);
        Ok(entries.iter().filter(|entry| entry.kind == crate::EntryKind::Normal).map(|_| Bytes::new()).collect())
    }

    fn snapshot(&self) -> Option<(LogPosition, Bytes)> {
        self.applied.map(|position| (position, Bytes::from_static(b"position only")))
    }

    async fn install(&mut self, position: LogPosition, _: Bytes) -> Result<(), InstallError> {
        self.applied = Some(position);
        Ok(())
    }
}

/// A direction of traffic on the connections from `caller` to `callee`: either requests or replies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Flow {
    Requests { caller: NodeId, callee: NodeId },
    Replies { caller: NodeId, callee: NodeId },
}

/// An in-memory network. Connections to a replica that is not listening are refused and counted.
#[derive(Debug, Default)]
pub(crate) struct Wires {
    listening: Mutex<BTreeMap<NodeId, mpsc::UnboundedSender<DuplexStream>>>,
    pub(crate) refused: watch::Sender<usize>,
    /// The replicas that the test has powered off. Traffic to and from them is silently dropped.
    silent: watch::Sender<BTreeSet<NodeId>>,
    hung_disks: watch::Sender<BTreeSet<NodeId>>,
    delayed: watch::Sender<BTreeSet<Flow>>,
    lines: Mutex<BTreeMap<NodeId, SlowLine>>,
}

/// A limited line towards one replica, which all its connections share.
#[derive(Debug)]
struct SlowLine {
    bytes_per_second: u32,
    free_at: Instant,
    carried: usize,
}

impl Wires {
    /// Limits the rate at which the replica receives.
    pub(crate) fn limit(&self, node: NodeId, bytes_per_second: u32) {
        self.lines.lock().unwrap().insert(node, SlowLine { bytes_per_second, free_at: Instant::now(), carried: 0 });
    }

    /// Returns how many bytes the replica has received since its line was limited.
    pub(crate) fn carried(&self, node: NodeId) -> usize {
        self.lines.lock().unwrap()[&node].carried
    }

    /// Queues `bytes` on the receiver's line, and returns when they arrive. Returns `None` if it has no limit.
    fn enqueue(&self, flow: Flow, bytes: usize) -> Option<Instant> {
        let (Flow::Requests { callee: receiver, .. } | Flow::Replies { caller: receiver, .. }) = flow;
        let mut lines = self.lines.lock().unwrap();
        let line = lines.get_mut(&receiver)?;
        line.carried += bytes;
        line.free_at = line.free_at.max(Instant::now()) + Duration::from_secs(bytes as u64) / line.bytes_per_second;
        Some(line.free_at)
    }

    pub(crate) fn silence(&self, node: NodeId) {
        self.silent.send_if_modified(|silent| silent.insert(node));
    }

    /// Powers the replica back on. Connections that were open when it lost power stay dead.
    pub(crate) fn end_silence(&self, node: NodeId) {
        self.silent.send_if_modified(|silent| silent.remove(&node));
    }

    /// Blocks the replica's reads, writes, syncs and applies until [`resume_disk`](Self::resume_disk).
    pub(crate) fn hang_disk(&self, node: NodeId) {
        self.hung_disks.send_if_modified(|hung| hung.insert(node));
    }

    pub(crate) fn resume_disk(&self, node: NodeId) {
        self.hung_disks.send_if_modified(|hung| hung.remove(&node));
    }

    /// Holds back traffic in the direction `flow` until [`deliver`](Self::deliver) is called. No bytes are lost.
    pub(crate) fn delay(&self, flow: Flow) {
        self.delayed.send_if_modified(|delayed| delayed.insert(flow));
    }

    pub(crate) fn deliver(&self, flow: Flow) {
        self.delayed.send_if_modified(|delayed| delayed.remove(&flow));
    }

    /// Forwards the bytes for one direction of a connection, `flow`, until the sending side closes.
    async fn carry(
        &self,
        flow: Flow,
        source: &mut (impl AsyncRead + Unpin),
        sink: &mut (impl AsyncWrite + Unpin),
    ) -> io::Result<()> {
        let mut delayed = self.delayed.subscribe();
        let mut buffer = vec![0; 8 << 10];
        loop {
            let length = source.read(&mut buffer).await?;
            let _ = delayed.wait_for(|delayed| !delayed.contains(&flow)).await;
            if length == 0 {
                return sink.shutdown().await;
            }
            if let Some(arrival) = self.enqueue(flow, length) {
                tokio::time::sleep_until(arrival).await;
            }
            sink.write_all(&buffer[..length]).await?;
        }
    }
}

/// A dialer that opens connections from one replica over the in-memory network.
#[derive(Debug)]
struct From(NodeId, Arc<Wires>);

#[async_trait]
impl Dialer for From {
    async fn dial(&self, node: NodeId, _address: &str) -> io::Result<Box<dyn Stream>> {
        let Self(from, wires) = self;
        let from = *from;
        let mut silent = wires.silent.subscribe();
        let is_silent = move |silent: &BTreeSet<NodeId>| silent.contains(&node) || silent.contains(&from);
        if is_silent(&silent.borrow()) {
            std::future::pending::<()>().await;
        }
        let cut = async move {
            let _ = silent.wait_for(is_silent).await;
        };
        let listener = wires.listening.lock().unwrap().get(&node).cloned();
        let (near, near_end) = tokio::io::duplex(64 << 10);
        let (far_end, far) = tokio::io::duplex(64 << 10);
        if listener.is_none_or(|listener| listener.send(far).is_err()) {
            wires.refused.send_modify(|count| *count += 1);
            return Err(io::ErrorKind::ConnectionRefused.into());
        }
        let wires = Arc::clone(wires);
        tokio::spawn(async move {
            let (mut from_caller, mut to_caller) = tokio::io::split(near_end);
            let (mut from_callee, mut to_callee) = tokio::io::split(far_end);
            let requests = wires.carry(Flow::Requests { caller: from, callee: node }, &mut from_caller, &mut to_callee);
            let replies = wires.carry(Flow::Replies { caller: from, callee: node }, &mut from_callee, &mut to_caller);
            tokio::select! {
                biased;
                // Both ends stay open.
                () = cut => std::future::pending().await,
                _ended = futures::future::try_join(requests, replies) => {}
            }
        });
        Ok(Box::new(near))
    }
}

async fn start(wires: &Arc<Wires>, id: u64) -> Consensus {
    let config = Config {
        segment_bytes: 65_536,
        disk_reserve_bytes: 0,
        require_peer_identity: false,
        ..Config::new(NodeId(id), ClusterId([6; 32]), "/node")
    };
    let disk = DiskGate { node: NodeId(id), hung: wires.hung_disks.subscribe() };
    let deps = ConsensusDeps {
        disk: Arc::new(MemDisk::default()),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(SeededEntropy::new(id)),
        blocking: Arc::new(disk.clone()),
        dialer: Arc::new(From(NodeId(id), Arc::clone(wires))),
    };
    let consensus = Consensus::start(config, deps, PositionOnly { applied: None, disk }).await.unwrap();
    let (sender, receiver) = mpsc::unbounded_channel();
    let incoming = stream::unfold(receiver, async |mut receiver: mpsc::UnboundedReceiver<DuplexStream>| {
        Some((Ok::<_, io::Error>(receiver.recv().await?), receiver))
    });
    let server = tonic::transport::Server::builder().add_service(consensus.raft_service());
    tokio::spawn(server.serve_with_incoming(Box::pin(incoming)));
    wires.listening.lock().unwrap().insert(NodeId(id), sender);
    consensus
}

/// Creates a three-member cluster, starts only replicas 1 to `running`, and waits for a leader to be elected.
pub(crate) async fn cluster(wires: &Arc<Wires>, running: u64) -> Vec<Consensus> {
    let mut cluster = Vec::new();
    for id in 1..=running {
        cluster.push(start(wires, id).await);
    }
    let members = [1, 2, 3].map(|id| Member { id: NodeId(id), address: id.to_string() }).to_vec();
    cluster[0].initialize(members).await.unwrap();
    leader(&cluster[0]).await;
    cluster
}

/// Waits until the replica `asked` knows of a leader, and returns the leader's index in the cluster.
pub(crate) async fn leader(asked: &Consensus) -> usize {
    let mut status = asked.watch_status();
    let leader = status.wait_for(|status| status.leader.is_some()).await.unwrap().leader.clone().unwrap();
    usize::try_from(leader.id.0).unwrap() - 1
}

/// Proposes a payload. Retries for up to ten seconds while the leader cannot reach a quorum.
pub(crate) async fn propose(leader: &Consensus, what: &'static [u8]) {
    for _ in 0..100 {
        match leader.propose(Bytes::from_static(what)).await {
            Ok(_) => return,
            Err(ProposeError::Unavailable(_)) => tokio::time::sleep(Duration::from_millis(100)).await,
            Err(error) => panic!("{error}"),
        }
    }
    panic!("no quorum answers the leader");
}
