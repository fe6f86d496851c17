//! A single-node cluster over any disk and clock, for testing what one node persists.
//!
//! The election has several nodes, as every election must, but node 1 sequences records alone because its log is
//! initialised with itself as the only member. The other organisations' cosignatures are produced here with the test
//! election's keys.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use tamga_consensus::{
    Application, ClusterId, CommittedEntry, Config, Consensus, ConsensusDeps, Dialer, EntryKind, Fatal, LogPosition,
    Stream,
};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::note::{CosignerKey, KeyName, SignedNote};
use tamga_ledger::promise::Promise;
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::TreeSize;
use tamga_platform::disk::Disk;

use super::{TestElection, cosigner_name, secrets};
use crate::core::{
    Answer, Core, CoreDeps, CoreError, CoreSetup, Index, Member, NodeId, NodeSigners, PublishedState, Tuning,
};

/// The id of the only running node.
const NODE: u32 = 1;
/// The size of a Raft log segment. It is small enough that a log of a few hundred records spans several segments.
const RAFT_SEGMENT_BYTES: u64 = 64 * 1024;
const WAIT_STEPS: u32 = 12_000;
const WAIT_STEP: Duration = Duration::from_millis(5);

/// A dialer that hangs forever. Failing immediately would make the node redial its peers in a busy loop under a paused
/// clock.
#[derive(Debug)]
struct Nobody;

#[async_trait]
impl Dialer for Nobody {
    async fn dial(&self, _: NodeId, _: &str) -> io::Result<Box<dyn Stream>> {
        std::future::pending().await
    }
}

/// A consensus application that discards all entries.
#[derive(Debug, Default)]
struct Forgetful(Option<LogPosition>);

#[async_trait]
impl Application for Forgetful {
    fn applied(&self) -> Option<LogPosition> {
        self.0
    }

    async fn apply(&mut self, entries: Vec<CommittedEntry>) -> Result<Vec<Bytes>, Fatal> {
        self.0 = entries.last().map(|entry| entry.position).or(self.0);
        Ok(entries.iter().filter(|entry| entry.kind == EntryKind::Normal).map(|_| Bytes::new()).collect())
    }
}

/// A running single-node cluster.
#[derive(Debug)]
pub struct Alone {
    /// The running node's core.
    pub core: Arc<Core>,
}

/// The settings for starting and restarting a single-node test cluster.
#[derive(Clone)]
pub struct AloneSetup {
    /// The genesis record.
    pub genesis: Submission,
    /// The number of nodes in the genesis record, numbered from 1.
    pub nodes: u32,
    /// The keys of node 1.
    pub secrets: NodeSigners,
    /// The node's folder.
    pub folder: PathBuf,
    /// The injected disk, clock, randomness, blocking executor and dialer.
    pub seams: ConsensusDeps,
    /// The node's timeouts and size limits, usually based on [`alone_tuning`].
    pub tuning: Tuning,
}

/// Returns timeouts and sizes suitable for a single-node test cluster.
#[must_use]
pub fn alone_tuning() -> Tuning {
    Tuning {
        // The election's other nodes are not running. Adding them as members would cost this node its quorum.
        reconcile: false,
        recall: false,
        heartbeat_ms: 100,
        election_ms_min: 500,
        election_ms_max: 1_000,
        raft_segment_bytes: RAFT_SEGMENT_BYTES,
        disk_reserve_bytes: 0,
        index: Index::Memory,
        ..Tuning::default()
    }
}

/// Builds the dependencies for a single-node cluster. Its dialer never connects to any peer.
#[must_use]
pub fn alone_deps(
    disk: Arc<dyn Disk>,
    clock: Arc<dyn tamga_platform::clock::Clock>,
    entropy: Arc<dyn tamga_platform::entropy::Entropy>,
    blocking: Arc<dyn tamga_platform::blocking::BlockingExecutor>,
) -> ConsensusDeps {
    ConsensusDeps { disk, clock, entropy, blocking, dialer: Arc::new(Nobody) }
}

impl AloneSetup {
    /// Creates the settings for running node 1 of a test election on its own.
    #[must_use]
    pub fn new(election: &TestElection, folder: &Path, deps: ConsensusDeps) -> Self {
        let genesis = election.genesis().clone();
        let secrets = secrets(NODE).into();
        Self {
            genesis,
            nodes: election.nodes(),
            secrets,
            folder: folder.to_owned(),
            seams: deps,
            tuning: alone_tuning(),
        }
    }

    /// Initialises the Raft log with this node as the only member. Call this once, before the first start.
    ///
    /// # Errors
    /// Returns an error if consensus fails to start or initialise.
    pub async fn begin(&self) -> Result<(), CoreError> {
        self.begin_as(NODE, &[NODE]).await
    }

    /// Initialises the log in this folder for `node`, with the given members. A node that already has a log counts as
    /// established, so its first start needs no confirmation from peers.
    ///
    /// # Errors
    /// Returns an error if consensus fails to start or initialise.
    pub async fn begin_as(&self, node: u32, members: &[u32]) -> Result<(), CoreError> {
        let failed = |error: &dyn std::fmt::Display| CoreError::Consensus(error.to_string());
        let config = Config {
            heartbeat_ms: 100,
            election_ms_min: 500,
            election_ms_max: 1_000,
            segment_bytes: RAFT_SEGMENT_BYTES,
            disk_reserve_bytes: 0,
            ..Config::new(
                NodeId(u64::from(node)),
                ClusterId(ElectionId::of_genesis(&self.genesis.signed.record).0),
                self.folder.join("raft"),
            )
        };
        let started = Consensus::start(config, self.seams.clone(), Forgetful::default()).await;
        let consensus = started.map_err(|error| failed(&error))?;
        let begun = consensus.initialize(members.iter().copied().map(member).collect()).await;
        consensus.shutdown().await;
        begun.map_err(|error| failed(&error))
    }

    /// Starts the node and waits until it is leader and has caught up.
    ///
    /// # Errors
    /// Returns an error if [`Core::start`] fails, or if the node hits a fatal error or never becomes ready.
    pub async fn start(&self) -> Result<Alone, CoreError> {
        let ConsensusDeps { disk, clock, entropy, blocking, dialer } = self.seams.clone();
        let deps = CoreDeps { disk, clock, entropy, blocking, dialer };
        let setup = CoreSetup {
            node: NODE,
            genesis: self.genesis.clone(),
            data_dir: self.folder.clone(),
            keys: self.secrets.clone(),
            members: (1..=self.nodes).map(member).collect(),
            tuning: self.tuning.clone(),
            cluster_epoch: None,
        };
        let alone = Alone { core: Core::start(setup, deps).await? };
        let ready = |alone: &Alone| {
            let status = alone.core.status();
            (status.is_ready() && status.role == "leader" && status.applied_size > 0) || status.fatal.is_some()
        };
        if alone.eventually(ready).await && alone.core.status().fatal.is_none() {
            return Ok(alone);
        }
        let status = alone.core.status();
        alone.core.shutdown().await;
        Err(CoreError::Consensus(format!("never ready: {status:?}")))
    }
}

fn member(node: u32) -> Member {
    Member { id: NodeId(u64::from(node)), address: format!("127.0.0.1:{node}") }
}

impl Alone {
    /// Polls until `holds` returns true. Returns false on timeout.
    pub async fn eventually(&self, holds: impl Fn(&Self) -> bool) -> bool {
        for _ in 0..WAIT_STEPS {
            if holds(self) {
                return true;
            }
            tokio::time::sleep(WAIT_STEP).await;
        }
        false
    }

    /// Submits a record and returns the verified promise. `wait` is how long to wait for a verdict.
    ///
    /// # Errors
    /// Returns a description of the answer if it is not a valid promise.
    pub async fn submit(&self, submission: Bytes, wait: Duration) -> Result<Promise, String> {
        match self.core.submit(submission, Some(wait)).await {
            Answer::Promise(bytes) => {
                let trust = self.core.trust();
                let key = |id| trust.node(id).map(|node| node.keys.promise_key);
                Promise::verify(&bytes, key).map_err(|error| error.to_string())
            }
            other => Err(format!("{other:?}")),
        }
    }

    /// Waits until this node has cosigned its newest pending checkpoint, and returns the checkpoint as a signed note.
    pub async fn cosigned(&self) -> Option<SignedNote> {
        let signed = |alone: &Self| {
            let status = alone.core.status();
            status.cut_size > 0 && status.cosigned_size == status.cut_size
        };
        if !self.eventually(signed).await {
            return None;
        }
        let size = TreeSize::new(self.core.status().cosigned_size).ok()?;
        SignedNote::from_bytes(self.core.cosignatures(size).await.as_bytes()).ok()
    }

    /// Adds cosignatures from `others`, dated `time_s`, to the newest pending checkpoint and waits until it is
    /// published.
    pub async fn publish(&self, others: &[CosignerKey], time_s: u64) -> Option<Arc<PublishedState>> {
        let own = self.cosigned().await?;
        let size = self.core.status().cosigned_size;
        let mut note = SignedNote::new_unsigned(own.text().to_owned()).ok()?;
        for other in others {
            let line = other.cosign(&note, time_s).ok()?;
            note.add(line).ok()?;
        }
        self.core.offer_cosignature(2, &note.to_string()).await;
        let published = |alone: &Self| alone.core.status().published_size >= size;
        if !self.eventually(published).await {
            return None;
        }
        self.core.published().borrow().clone()
    }

    /// Like [`publish`](Self::publish), for everything that this node has applied, with all other organisations.
    pub async fn publish_applied(&self, election: &TestElection, now_ms: u64) -> Option<Arc<PublishedState>> {
        let size = self.core.store().size().get();
        self.eventually(|alone| alone.core.status().cut_size >= size).await;
        self.publish(&other_cosigners(election), now_ms / 1_000).await
    }
}

/// Returns the cosigner keys of all nodes except node 1, the only one that runs.
#[must_use]
pub fn other_cosigners(election: &TestElection) -> Vec<CosignerKey> {
    let key = |node| CosignerKey::new(KeyName::new(&cosigner_name(node)).ok()?, secrets(node).cosigner).ok();
    (NODE + 1..=election.nodes()).filter_map(key).collect()
}
