//! The simulated nodes. Each is a turmoil host that runs a real core on its own disk and clock, and serves requests.
//!
//! The cluster in the node's own tests (`node/tests/core/cluster.rs`) uses real time and threads, and calls cores
//! directly. Here, code outside a host must not touch that host's runtime, so the world queues requests and polls for
//! the answers.

use std::collections::{BTreeMap, VecDeque};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use tamga_ledger::documents::Document;
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::submission::Submission;
use tamga_node::core::{Answer, Core, CoreDeps, CoreSetup, Index, Member, NodeId, NodeSecrets, Tuning};
use tamga_node::peer;
use tamga_node::testing::{TestElection, secrets, successor_secrets, upload_document};
use tamga_platform::entropy::SeededEntropy;
use tamga_platform::sim_disk::SimDisk;
use tokio::sync::Notify;

use crate::environment::{DiskBound, SimBlocking, SimClock, SimTime};
use crate::firewall::{Firewall, FirewalledDialer};
use crate::lines::Lines;
use crate::network::{Mischief, PORT, SimDialer, host_name, serve};
use crate::plan::Plan;
use crate::random::SplitMix;

/// A client's request to a node.
#[derive(Debug, Clone)]
pub enum Ask {
    /// Submits a record.
    Submit(Bytes),
    /// Submits a record, and asks for a promise without waiting for the verdict.
    Promise(Bytes),
    /// Uploads the document that a record names.
    Upload(RecordId, Document),
    /// Waits for a read barrier, then asks which of these records are in the ledger.
    Read(Vec<RecordId>),
}

/// A node's answer to a request.
#[derive(Debug, Clone)]
pub enum NodeReply {
    /// The answer to a submission.
    Submitted(Answer),
    /// A majority of the nodes has stored this record's document.
    Uploaded(RecordId),
    /// The answer to a linearizable read: the number of records requested, and the result. `Ok` holds the tree size at
    /// the read barrier and the ids of the missing records. `Err` says why the barrier failed.
    Read(usize, Result<(u64, Vec<RecordId>), String>),
}

/// The state of a node's process, as the simulator sees it.
#[derive(Default)]
pub struct Process {
    /// The number of times that the process has been started.
    pub incarnation: u64,
    /// The node's core, or `None` if it is not running.
    pub core: Option<Arc<Core>>,
    /// The reason why the process failed to start or had to stop.
    pub ended: Option<ProcessExit>,
}

/// The reason why a node's process exited without being killed.
#[derive(Debug, Clone)]
pub enum ProcessExit {
    /// The node failed to start.
    NotStarted(String),
    /// The node stopped with a fatal error.
    Fatal(String),
}

/// A handle to the state that a node shares with the simulator.
#[derive(Clone)]
pub struct Node(Arc<Inner>);

struct Inner {
    id: u32,
    disk: SimDisk,
    clock: SimClock,
    blocking: SimBlocking,
    disk_hung: Arc<AtomicBool>,
    firewall: Firewall,
    lines: Lines,
    mischief: Mischief,
    dials: Arc<AtomicU64>,
    process: Mutex<Process>,
    requests: Mutex<VecDeque<(u64, Ask)>>,
    ask: Notify,
    replies: Mutex<Vec<(u64, NodeReply)>>,
    genesis: Submission,
    keys: NodeSecrets,
    members: Mutex<Vec<Member>>,
    tuning: Tuning,
    seed: u64,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// All nodes, by id.
pub type Nodes = BTreeMap<u32, Node>;

/// Creates the nodes of a simulation without starting them.
#[must_use]
pub fn nodes(plan: &Plan, time: &SimTime, election: &TestElection) -> Nodes {
    let seed = plan.seed;
    let member = |id: u32| Member { id: NodeId(u64::from(id)), address: format!("{}:{PORT}", host_name(id)) };
    let first = (1..=election.nodes()).map(|id| (id, secrets(id)));
    let later = plan.newcomers().map(|(id, place)| (id, successor_secrets(id, place)));
    let lines = Lines::new(plan, time);
    let node = |(id, keys): (u32, NodeSecrets)| {
        // A node that joins later knows itself and the initial nodes.
        let others = (1..=election.nodes()).filter(|other| *other != id);
        let members = others.chain([id]).map(member).collect();
        let stream = |purpose: &str| SplitMix::new(seed, &format!("{purpose} {id}"));
        let inner = Inner {
            id,
            disk: SimDisk::new(stream("disk").any()),
            clock: SimClock::new(time.clone()),
            blocking: SimBlocking::new(stream("blocking")),
            disk_hung: Arc::default(),
            firewall: Firewall::default(),
            lines: lines.clone(),
            mischief: Mischief::new(stream("mischief")),
            dials: Arc::default(),
            process: Mutex::default(),
            requests: Mutex::default(),
            ask: Notify::new(),
            replies: Mutex::default(),
            genesis: election.genesis().clone(),
            keys,
            members: Mutex::new(members),
            tuning: tuning(plan),
            seed,
        };
        (id, Node(Arc::new(inner)))
    };
    first.chain(later).map(node).collect()
}

/// Returns the nodes' tuning parameters for a plan. Timeouts are short, so that a 30-second simulation has many leader
/// elections. Log segments are small, so that they roll over.
///
/// Most simulations purge the Raft log early, which forces a node to catch up from its peers' ledgers after a long
/// outage. Plans that only impair nodes, without stopping them, keep the default timeouts.
fn tuning(plan: &Plan) -> Tuning {
    let mut rng = SplitMix::new(plan.seed, "tuning");
    let usual = Tuning::default();
    let short = rng.permille(600) && !plan.has_backlog();
    let or = |short_value, usual_value| if short { short_value } else { usual_value };
    let small = Tuning {
        save_entries: or(rng.between(5, 30), usual.save_entries),
        compact_entries: or(rng.between(5, 30), usual.compact_entries),
        compact_bytes: or(16 << 10, usual.compact_bytes),
        log_entries_kept: or(rng.between(0, 20), usual.log_entries_kept),
        raft_segment_bytes: 32 << 10,
        disk_reserve_bytes: 128 << 10,
        index: Index::Memory,
        executable_sha256: plan.shares_log_key().then_some(Digest([1; 32])),
        ..usual
    };
    if plan.is_half_dead() {
        // With tiny segments, every large batch would wait for the several syncs that a new segment needs.
        return Tuning { raft_segment_bytes: 512 << 10, ..small };
    }
    Tuning {
        heartbeat_ms: 100,
        election_ms_min: 500,
        election_ms_max: 1_000,
        peer_timeout: Duration::from_secs(1),
        reforward_after: Duration::from_secs(1),
        ..small
    }
}

impl Node {
    /// Returns the node's id.
    #[must_use]
    pub fn id(&self) -> u32 {
        self.0.id
    }

    /// Returns the node's clock.
    #[must_use]
    pub fn clock(&self) -> &SimClock {
        &self.0.clock
    }

    /// Returns the node's disk.
    #[must_use]
    pub fn disk(&self) -> &SimDisk {
        &self.0.disk
    }

    /// Returns the executor for the node's blocking work.
    #[must_use]
    pub fn blocking(&self) -> &SimBlocking {
        &self.0.blocking
    }

    /// Takes all other nodes out of the node's configuration, as if it had only named nodes that are gone.
    pub(crate) fn forget_configured_peers(&self) {
        lock(&self.0.members).retain(|member| member.id.0 == u64::from(self.0.id));
    }

    /// Makes the node's disk hang, or lets it continue.
    pub(crate) fn set_disk_hung(&self, hung: bool) {
        self.0.disk_hung.store(hung, Ordering::Relaxed);
    }

    /// Returns the firewall that filters the node's outgoing connections.
    pub(crate) fn firewall(&self) -> &Firewall {
        &self.0.firewall
    }

    /// Returns the number of connections that the node has tried to open.
    #[must_use]
    pub fn dials(&self) -> u64 {
        self.0.dials.load(Ordering::Relaxed)
    }

    /// Returns the faults that apply to the node's incoming messages.
    #[must_use]
    pub fn mischief(&self) -> &Mischief {
        &self.0.mischief
    }

    /// Locks and returns the state of the node's process.
    pub fn process(&self) -> MutexGuard<'_, Process> {
        lock(&self.0.process)
    }

    /// Returns the node's core, or `None` if it is not running.
    #[must_use]
    pub fn core(&self) -> Option<Arc<Core>> {
        self.process().core.clone()
    }

    /// Queues a request. Its answer, if one ever comes, is tagged with `number`.
    pub fn ask(&self, number: u64, ask: Ask) {
        lock(&self.0.requests).push_back((number, ask));
        self.0.ask.notify_one();
    }

    /// Takes the answers that have arrived since the last call.
    #[must_use]
    pub fn take_replies(&self) -> Vec<(u64, NodeReply)> {
        std::mem::take(&mut *lock(&self.0.replies))
    }

    /// Clears the state of a process that has died. Its outstanding requests are never answered.
    pub fn forget(&self) {
        lock(&self.0.requests).clear();
        lock(&self.0.replies).clear();
        let mut process = self.process();
        (process.core, process.ended) = (None, None);
    }

    /// Runs the host: starts a core and serves requests until the simulator crashes the host.
    ///
    /// # Errors
    /// May return turmoil's socket errors.
    pub async fn run(self) -> turmoil::Result {
        let incarnation = {
            let mut process = self.process();
            process.incarnation += 1;
            process.incarnation
        };
        let inner = &self.0;
        let entropy = SeededEntropy::new(inner.seed ^ (u64::from(inner.id) << 48) ^ (incarnation << 32));
        let deps = CoreDeps {
            disk: Arc::new(inner.disk.clone()),
            clock: Arc::new(inner.clock.clone()),
            entropy: Arc::new(entropy),
            blocking: Arc::new(DiskBound {
                blocking: inner.blocking.clone(),
                disk: inner.disk.clone(),
                hung: Arc::clone(&inner.disk_hung),
            }),
            dialer: Arc::new(FirewalledDialer {
                dialer: SimDialer { node: inner.id, dials: Arc::clone(&inner.dials), lines: inner.lines.clone() },
                firewall: inner.firewall.clone(),
            }),
        };
        let core = match Core::start(self.setup(), deps).await {
            Ok(core) => core,
            Err(error) => {
                self.process().ended = Some(ProcessExit::NotStarted(error.to_string()));
                return std::future::pending().await;
            }
        };
        self.process().core = Some(Arc::clone(&core));
        tokio::spawn(serve(peer::router(&core), inner.mischief.clone(), core.nodes()));
        self.serve_requests(&core).await;
        // Like the product's `main`, shut down cleanly if that is still possible. The process then counts as ended.
        core.shutdown().await;
        std::future::pending().await
    }

    fn setup(&self) -> CoreSetup {
        CoreSetup {
            node: self.0.id,
            genesis: self.0.genesis.clone(),
            data_dir: PathBuf::from("/data"),
            keys: self.0.keys.clone().into(),
            members: lock(&self.0.members).clone(),
            tuning: self.0.tuning.clone(),
            cluster_epoch: None,
        }
    }

    /// Serves client requests until the core reports a fatal error.
    async fn serve_requests(&self, core: &Arc<Core>) {
        let mut fatal = core.watch_fatal();
        loop {
            while let Some((number, ask)) = { lock(&self.0.requests).pop_front() } {
                tokio::spawn(self.clone().answer(Arc::clone(core), number, ask));
            }
            tokio::select! {
                biased;
                reason = fatal.wait_for(Option::is_some) => {
                    let reason = reason.ok().and_then(|reason| reason.clone()).unwrap_or_default();
                    self.process().ended = Some(ProcessExit::Fatal(reason));
                    return;
                }
                () = self.0.ask.notified() => {}
            }
        }
    }

    async fn answer(self, core: Arc<Core>, number: u64, ask: Ask) {
        let reply = match ask {
            Ask::Submit(submission) => NodeReply::Submitted(core.submit(submission, None).await),
            Ask::Promise(submission) => NodeReply::Submitted(core.submit(submission, Some(Duration::ZERO)).await),
            Ask::Upload(record, document) => {
                if !upload_document(&core, record, &document).await {
                    return;
                }
                NodeReply::Uploaded(record)
            }
            Ask::Read(ids) => NodeReply::Read(
                ids.len(),
                match core.read_barrier().await {
                    Ok(size) => {
                        let missing = ids.into_iter().filter(|id| core.lookup(id).is_none()).collect();
                        Ok((size.get(), missing))
                    }
                    Err(error) => Err(error.to_string()),
                },
            ),
        };
        lock(&self.0.replies).push((number, reply));
    }
}
