//! Builds a valid ledger of millions of entries quickly.
//!
//! An election is founded and its polls are opened on real nodes, which then stop. Three bare consensus replicas in
//! this process take over their logs and addresses, and elect a leader. The leader's batches are signed with its node's
//! key and filled with individually attested and signed identifications. They are replicated and committed as usual;
//! only admission, the outbox and forwarding are skipped. When the nodes restart, they find a committed log, verify and
//! judge every record in it, and build their ledgers.

use super::RecoveryError;
use super::report::Bulk;
use super::test_bed::{POLL_INTERVAL, TestBed};
use crate::aftermath::folder_size;
use crate::cluster::NodeProcess;
use crate::error::{RunResult, io_error};
use crate::scale::{ROLL_2025, Size};
use async_trait::async_trait;
use bytes::Bytes;
use ed25519_dalek::SigningKey;
use rayon::iter::{IntoParallelIterator as _, ParallelIterator as _};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tamga_consensus::{
    Application, ClusterId, CommittedEntry, Config as ConsensusConfig, Consensus, ConsensusDeps, EntryKind, Fatal,
    LogPosition, NodeId, Role, TcpDialer,
};
use tamga_ledger::batch::{BATCH_ITEM_BYTES_MAX, BATCH_ITEMS_MAX, Batch, Item};
use tamga_node::config::Config;
use tamga_platform::blocking::ThreadPool;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::OsEntropy;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};
use tokio_stream::wrappers::TcpListenerStream;
use tonic::transport::Server;

/// The number of voters to put on the roll per generated ledger entry. It is slightly above 1, so that some voters have
/// not been identified yet when generation ends.
const SPARE: f64 = 1.01;
/// The number of stations whose identifications are built in parallel.
const STATIONS_TOGETHER: u32 = 64;
/// The maximum number of batches waiting to be proposed.
const BATCHES_WAITING: usize = 64;
/// The number of entries that the nodes' Raft logs keep after the bulk load.
const LOG_ENTRIES: u64 = 8;
/// The time limit for electing a leader and committing its first entry.
const WITHIN: Duration = Duration::from_secs(60);
/// The time limit for the nodes to judge all records. A slow machine takes about a minute per million records.
pub(super) const JUDGED_WITHIN: Duration = Duration::from_secs(3_600);

/// A running cluster that has judged a bulk-loaded ledger, and the timings of that load.
pub(super) struct BulkLedger {
    pub(super) test_bed: TestBed,
    pub(super) timings: Bulk,
}

/// Builds a ledger of at least `entries` entries, and leaves its nodes running.
pub(super) async fn make(folder: &Path, entries: u64) -> RunResult<BulkLedger> {
    let voters = entries.saturating_add(super::in_use::VOTERS);
    let scale = (voters as f64 * SPARE / ROLL_2025 as f64).clamp(0.001, 1.0);
    let mut test_bed = TestBed::open(folder, Size::at(scale)?).await?;
    let mut listens = BTreeMap::new();
    for node in &mut test_bed.cluster.nodes {
        listens.insert(node.id, node.config()?.listen.peer);
        node.ask_to_end();
        node.end().await;
    }
    let began = Instant::now();
    let written = replicate(&test_bed, &listens, entries).await?;
    let log_s = began.elapsed().as_secs_f64();

    let began = Instant::now();
    let ids: Vec<u32> = test_bed.cluster.nodes.iter().map(|node| node.id).collect();
    for node in &mut test_bed.cluster.nodes {
        node.configure(shorten_log)?;
        node.restart()?;
    }
    wait_until_ready(&mut test_bed, &ids).await?;
    let all = |status: &super::test_bed::Status| status.applied_size >= written && status.published_size >= written;
    test_bed.wait_for_status(&ids, "a checkpoint that covers all entries", JUDGED_WITHIN, all).await?;
    let judged_s = began.elapsed().as_secs_f64();
    test_bed.wait_for_status(&ids, "log compaction", WITHIN, |status| status.log_purged > 0).await?;
    let ledger_bytes = folder_size(&folder.join("node-1/data/ledger"))?;
    Ok(BulkLedger { test_bed, timings: Bulk { entries: written, log_s, judged_s, ledger_bytes } })
}

/// Configures a node to compact its Raft log early, so that a new node has to catch up from the ledger. The bulk load
/// writes few batches, and by default the Raft log would keep them all.
fn shorten_log(config: &mut Config) {
    config.tuning.log_entries_kept = Some(LOG_ENTRIES);
    config.tuning.compact_entries = Some(LOG_ENTRIES);
}

/// Waits until the nodes in `ids` are ready.
pub(crate) async fn wait_until_ready(test_bed: &mut TestBed, ids: &[u32]) -> RunResult {
    for id in ids {
        wait_for_node(test_bed.node_mut(*id)?, JUDGED_WITHIN).await?;
    }
    Ok(())
}

/// Waits until one node is ready.
pub(super) async fn wait_for_node(node: &mut NodeProcess, within: Duration) -> RunResult {
    let began = Instant::now();
    while let Err(last) = node.ready().await {
        node.check_alive()?;
        if began.elapsed() > within {
            return Err(RecoveryError::Late { what: "a node to become ready", seconds: within.as_secs(), last }.into());
        }
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Commits batches of identifications, and returns the number of identifications written.
async fn replicate(test_bed: &TestBed, listens: &BTreeMap<u32, SocketAddr>, entries: u64) -> RunResult<u64> {
    let mut replicas = Vec::new();
    for (node, address) in listens {
        replicas.push(replica(test_bed, *node, *address).await?);
    }
    let (leader, term) = wait_for_leader(&replicas).await?;
    let identity = test_bed.founded.nodes.iter().find(|node| u64::from(node.public.id) == leader.status().id.0);
    let identity = identity.ok_or("the leader has no keys")?;
    let (batches, mut written) = mpsc::channel(BATCHES_WAITING);
    let proposer = Proposer {
        proposer: identity.public.id,
        term,
        epoch: test_bed.founded.trust.election().cluster_epoch,
        key: identity.identity.secrets.batch.clone(),
    };
    let day = test_bed.day.clone();
    let writing = tokio::task::spawn_blocking(move || write(&day, &proposer, entries, &batches));
    while let Some(batch) = written.recv().await {
        // Propose one at a time, because a batch's number must match its position in the log.
        leader.propose(batch).await?;
    }
    let written = writing.await??;
    wait_for_followers(&replicas, &leader).await?;
    for replica in &replicas {
        replica.shutdown().await;
    }
    Ok(written)
}

/// Starts a bare consensus replica that stands in for a node and uses that node's Raft log.
async fn replica(test_bed: &TestBed, node: u32, address: SocketAddr) -> RunResult<Consensus> {
    let folder = test_bed.folder.join(format!("node-{node}")).join("data/raft");
    let cluster = ClusterId(test_bed.founded.trust.election_id().0);
    let config = ConsensusConfig {
        require_peer_identity: false,
        ..ConsensusConfig::new(NodeId(u64::from(node)), cluster, folder)
    };
    let deps = ConsensusDeps {
        disk: Arc::new(OsDisk),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(OsEntropy),
        blocking: Arc::new(ThreadPool),
        dialer: Arc::new(TcpDialer),
    };
    let consensus = Consensus::start(config, deps, DiscardingApplication::default()).await?;
    let listener = TcpListener::bind(address).await.map_err(io_error(format!("listen on {address}")))?;
    let server = Server::builder().initial_stream_window_size(4 << 20).initial_connection_window_size(16 << 20);
    let serving = server.tcp_nodelay(true).add_service(consensus.raft_service());
    let incoming = TcpListenerStream::new(listener);
    let stopped = consensus.clone();
    tokio::spawn(async move {
        let ended = async { drop(stopped.watch_status().wait_for(|status| status.role == Role::Stopped).await) };
        // The server stops with the replica, and its result is of no interest then.
        let _ = serving.serve_with_incoming_shutdown(incoming, ended).await;
    });
    Ok(consensus)
}

async fn wait_for_leader(replicas: &[Consensus]) -> RunResult<(Consensus, u64)> {
    let late = |last: String| RecoveryError::Late { what: "a leader", seconds: WITHIN.as_secs(), last };
    let found = timeout(WITHIN, async {
        loop {
            for replica in replicas {
                let status = replica.status();
                // A leader accepts proposals once a quorum has answered it.
                if status.role == Role::Leader && replica.read_barrier().await.is_ok() {
                    return (replica.clone(), status.term);
                }
            }
            sleep(POLL_INTERVAL).await;
        }
    });
    found.await.map_err(|_| late("no node is the leader".to_owned()).into())
}

async fn wait_for_followers(replicas: &[Consensus], leader: &Consensus) -> RunResult {
    let due = leader.status().last_log_index;
    for replica in replicas {
        let mut status = replica.watch_status();
        let there = status.wait_for(|status| status.applied.map(|at| at.index) >= due);
        let there = timeout(WITHIN, there).await;
        let late = RecoveryError::Late { what: "replication", seconds: WITHIN.as_secs(), last: String::new() };
        there.map_err(|_| late)??;
    }
    Ok(())
}

/// A consensus application that discards all entries. The nodes judge them later, from the log.
#[derive(Debug, Default)]
struct DiscardingApplication {
    applied: Option<LogPosition>,
}

#[async_trait]
impl Application for DiscardingApplication {
    fn applied(&self) -> Option<LogPosition> {
        self.applied
    }

    async fn apply(&mut self, entries: Vec<CommittedEntry>) -> Result<Vec<Bytes>, Fatal> {
        self.applied = entries.last().map(|entry| entry.position).or(self.applied);
        Ok(entries.iter().filter(|entry| entry.kind == EntryKind::Normal).map(|_| Bytes::new()).collect())
    }
}

/// The identity, term and signing key of the leader that proposes the batches.
struct Proposer {
    proposer: u32,
    term: u64,
    epoch: u32,
    key: SigningKey,
}

/// Builds batches of identifications, station by station. This blocks and uses all cores.
fn write(day: &crate::day::Day, proposer: &Proposer, entries: u64, batches: &mpsc::Sender<Bytes>) -> RunResult<u64> {
    let mut written = 0;
    let mut number = 0;
    let mut batch = PendingBatch::default();
    let size = *day.world.population.size();
    let mut send = |batch: PendingBatch| {
        number += 1;
        // If the receiver is gone, it reports the reason itself.
        let _ = batches.blocking_send(batch.sign(proposer, number, day));
    };
    for first in (1..=size.ordinary).step_by(STATIONS_TOGETHER as usize) {
        let stations = first..(first + STATIONS_TOGETHER).min(size.ordinary + 1);
        let items: Vec<Vec<Item>> =
            stations.into_par_iter().map(|station| identify_station(day, station)).collect::<Result<_, _>>()?;
        for item in items.into_iter().flatten() {
            if written == entries {
                break;
            }
            if !batch.can_fit(&item) {
                send(std::mem::take(&mut batch));
            }
            batch.add(item);
            written += 1;
        }
    }
    send(batch);
    if written < entries {
        return Err(format!("the roll only has enough voters for {written} entries").into());
    }
    Ok(written)
}

/// Builds the records with which a station identifies every voter on its own roll.
fn identify_station(day: &crate::day::Day, station: u32) -> RunResult<Vec<Item>> {
    let world = &day.world;
    let Some(desk) = world.desk(station) else { return Ok(Vec::new()) };
    let mut device = desk.device.blocking_lock();
    let roll = world.population.roll(station);
    roll.map(|voter| {
        let visit = crate::population::Visit { voter: crate::population::Voter(voter), station, remote: false };
        Ok(Item(world.identification(desk, &mut device, &visit)?.to_bytes()))
    })
    .collect()
}

#[derive(Default)]
struct PendingBatch {
    items: Vec<Item>,
    bytes: usize,
}

impl PendingBatch {
    fn can_fit(&self, item: &Item) -> bool {
        self.items.len() < BATCH_ITEMS_MAX && self.bytes + item.0.len() <= BATCH_ITEM_BYTES_MAX
    }

    fn add(&mut self, item: Item) {
        self.bytes += item.0.len();
        self.items.push(item);
    }

    fn sign(self, proposer: &Proposer, number: u64, day: &crate::day::Day) -> Bytes {
        let batch = Batch {
            version: 1,
            election: *day.world.trust.election_id(),
            epoch: proposer.epoch,
            term: proposer.term,
            number,
            time_ms: SystemClock.now_ms(),
            proposer: proposer.proposer,
            cut: 0,
            items: self.items,
        };
        Bytes::copy_from_slice(batch.sign(&proposer.key).bytes())
    }
}
