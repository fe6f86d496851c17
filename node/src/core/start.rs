//! Startup, in dependency order, and shutdown.
//!
//! folder lock → genesis → store → index → replay → last-signed state → incarnation → outbox → catch-up, if one was
//! interrupted → consensus (applies what the store lacks) → tasks → incarnation confirmed, if the node is new → caught
//! up

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use tamga_consensus::{Config, Consensus, ConsensusDeps, LogPlace, Member, NodeId, StartError, WalError, examine_log};
use tamga_ledger::trust::Trust;
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::disk::LockGuard;
use tokio::runtime::Handle;
use tokio::task::JoinHandle;

use super::parts::{self, Background, Parts};
use super::{Core, CoreDeps, CoreError, CoreSetup, tasks};
use crate::apply::judge::Machine;
use crate::apply::observer::PrepareAhead;
use crate::apply::open::open_ledger;
use crate::maintenance::files::remove_files;
use crate::maintenance::startable::{check_log_covers_ledger, check_own_files, log_gone_error};
use crate::roster::addresses::{Addresses, RotatingDialer};
use crate::roster::epoch::{self, NewEpoch};
use crate::roster::incarnation::begin_log;
use crate::shared::supervisor::Supervisor;

pub(super) async fn start(setup: CoreSetup, deps: CoreDeps, supervisor: Supervisor) -> Result<Core, CoreError> {
    let lock = lock_folder(&deps, &setup.data_dir)?;
    let trust = Arc::new(Trust::from_submission(setup.genesis.clone(), None)?);
    check_setup(&setup, &trust)?;
    let addresses = Arc::new(Addresses::new(&setup.members));
    let dialer = RotatingDialer { addresses: Arc::clone(&addresses), dialer: Arc::clone(&deps.dialer) };
    let deps = CoreDeps { dialer: Arc::new(dialer), ..deps };
    check_own_files(deps.disk.as_ref(), &setup.data_dir, setup.node)?;
    let kept = NewEpoch::read(deps.disk.as_ref(), &setup.data_dir, &trust)?;
    let opened = open_ledger(&setup, &deps, &trust).await?;
    let known = setup.members.clone();
    let (parts, background) = parts::assemble(setup, deps, supervisor, trust, opened, addresses, kept).await?;
    // This must precede consensus, because the log must not be applied to a ledger that is ahead of its position.
    parts.catchup.finish_catch_up().await?;
    parts.members.follow_ledger();
    parts.disk_space.measure_space().await;
    let (consensus, first) = start_consensus(&parts, &background, &known).await?;
    // From here on apply knows the end of the log.
    let _first = parts.context.consensus.set(consensus.clone());
    let tasks = tasks::spawn(&parts, &consensus, background, first);
    Ok(Core { parts: Box::new(Box::new(parts)), running: tokio::sync::Mutex::new(Some(CoreResources { tasks, lock })) })
}

fn lock_folder(deps: &CoreDeps, folder: &Path) -> Result<LockGuard, CoreError> {
    let io = |action| move |source| CoreError::Io { action, path: folder.to_owned(), source };
    deps.disk.create_dir_all(folder).map_err(io("create"))?;
    deps.disk.lock(&folder.join("LOCK")).map_err(|error| match error.kind() {
        std::io::ErrorKind::WouldBlock => CoreError::Locked(folder.to_owned()),
        _ => io("lock")(error),
    })
}

/// Checks the configuration against the genesis record. A node that joins later is checked against the ledger instead.
fn check_setup(setup: &CoreSetup, trust: &Trust) -> Result<(), CoreError> {
    let refuse = |what: String| Err(CoreError::Setup(what));
    let node = setup.node;
    if let Some(own) = trust.node(node) {
        // Only check the batch key. The other keys may have been replaced since, so the ledger decides those.
        if setup.keys.public()[3] != own.keys.batch_key {
            return refuse(format!("the batch key is not the one that the genesis record has for node {node}"));
        }
    }
    if !setup.members.iter().any(|member| member.id.0 == u64::from(node)) {
        return refuse(format!("the address of node {node} itself is missing among the members"));
    }
    Ok(())
}

/// Returns the initial Raft members, or `None` if this node is not one of them. The initial members are the nodes
/// listed in the genesis record, and all are Raft voters.
fn first_members(trust: &Trust, node: u32, known: &[Member]) -> Result<Option<Vec<Member>>, CoreError> {
    if trust.node(node).is_none() {
        return Ok(None);
    }
    let member = |id: u32| {
        let found = known.iter().find(|member| member.id.0 == u64::from(id));
        found.cloned().ok_or_else(|| CoreError::Setup(format!("the address of node {id} is missing among the members")))
    };
    trust.nodes().iter().map(|node| member(node.keys.id)).collect::<Result<_, _>>().map(Some)
}

/// The resources that are released when the node's core stops.
pub(super) struct CoreResources {
    tasks: Vec<JoinHandle<()>>,
    /// The lock on the data folder.
    lock: LockGuard,
}

/// Starts consensus. If the Raft log has not been initialised yet, also returns the initial members. The log is
/// initialised later, once peers have confirmed this node's data folder.
async fn start_consensus(
    parts: &Parts,
    background: &Background,
    members: &[Member],
) -> Result<(Consensus, Option<Vec<Member>>), CoreError> {
    let cluster = epoch::cluster_id(&parts.context.trust, background.sequencer.epoch.number());
    let tuning = &parts.context.tuning;
    let folder = parts.context.data_dir.join("raft");
    let place = LogPlace { folder: folder.clone(), cluster, node: NodeId(u64::from(parts.context.node)) };
    let config = Config {
        heartbeat_ms: tuning.heartbeat_ms,
        election_ms_min: tuning.election_ms_min,
        election_ms_max: tuning.election_ms_max,
        segment_bytes: tuning.raft_segment_bytes,
        disk_reserve_bytes: tuning.disk_reserve_bytes,
        log_entries_kept: tuning.log_entries_kept,
        log_bytes_kept: tuning.log_bytes_kept,
        require_peer_identity: tuning.require_peer_identity,
        log_must_exist: parts.incarnation.known.is_confirmed(),
        apart_while_new: !parts.incarnation.known.is_confirmed(),
        observer: Some(Arc::new(PrepareAhead { apply: Arc::downgrade(&background.apply), runtime: Handle::current() })),
        ..Config::new(place.node, cluster, folder)
    };
    let deps = ConsensusDeps {
        disk: Arc::clone(&parts.context.deps.disk),
        clock: Arc::clone(&parts.context.deps.clock),
        entropy: Arc::clone(&parts.context.deps.entropy),
        blocking: Arc::clone(&parts.context.deps.blocking),
        dialer: Arc::clone(&parts.context.deps.dialer),
    };
    let start = || Consensus::start(config.clone(), deps.clone(), Machine::new(Arc::clone(&background.apply)));
    let mut started = start().await;
    let has_never_joined = !parts.incarnation.known.is_confirmed() && parts.ledger.store.position().is_none();
    if has_never_joined && matches!(started, Err(StartError::Log(WalError::Foreign { .. }))) {
        tracing::info!("replacing the unused Raft log, which was created for another cluster epoch");
        let removed = remove_files(parts.context.deps.disk.as_ref(), &place.folder);
        removed.map_err(|source| CoreError::Io { action: "remove", path: place.folder.clone(), source })?;
        started = start().await;
    }
    let consensus = match started {
        Ok(consensus) => consensus,
        Err(error) => return Err(explain_start_error(parts, place, &error).await),
    };
    match begin(parts, &consensus, members).await {
        Ok(first) => Ok((consensus, first)),
        Err(error) => {
            consensus.shutdown().await;
            Err(error)
        }
    }
}

/// Converts a consensus startup error into a `CoreError`. Failures after which the node needs a new id get their own
/// specific errors.
async fn explain_start_error(parts: &Parts, place: LogPlace, error: &StartError) -> CoreError {
    let node = parts.context.node;
    if let StartError::Log(WalError::Gone { path }) = error {
        return log_gone_error(node, path);
    }
    let disk = Arc::clone(&parts.context.deps.disk);
    let log = parts.context.deps.blocking.run(move || examine_log(disk.as_ref(), &place)).await;
    // A damaged log is for `repair` to judge.
    let log = log.ok().filter(|log| log.damages().is_empty());
    let gap = log.and_then(|log| check_log_covers_ledger(node, &log, parts.ledger.store.position()).err());
    gap.unwrap_or_else(|| CoreError::Consensus(error.to_string()))
}

/// Initialises the Raft log if needed. Initialisation is deferred if peers have not yet confirmed this node's
/// incarnation. In that case, returns the initial members, so that the caller can initialise the log later.
async fn begin(parts: &Parts, consensus: &Consensus, members: &[Member]) -> Result<Option<Vec<Member>>, CoreError> {
    if !consensus.log_was_new() {
        parts.incarnation.confirm_used_log().await?;
    }
    // An existing cluster needs no initial members, so their addresses need not be known any more.
    if !consensus.status().members.is_empty() {
        return Ok(None);
    }
    let Some(first) = first_members(&parts.context.trust, parts.context.node, members)? else {
        tracing::info!(node = parts.context.node, "this node is not in the genesis record; waiting to be added");
        return Ok(None);
    };
    if consensus.is_apart() {
        return Ok(Some(first));
    }
    begin_log(consensus, first).await.map_err(|error| CoreError::Consensus(error.to_string()))?;
    Ok(None)
}

/// Shuts the core down. A second call waits for the first to finish.
pub(super) async fn stop(core: &Core) {
    let parts = &core.parts;
    parts.context.stop.send_replace(true);
    let mut running = core.running.lock().await;
    let Some(CoreResources { tasks, lock }) = running.take() else { return };
    for task in tasks {
        // The supervisor has already reported any panic.
        let _ = task.await;
    }
    if let Some(consensus) = parts.context.consensus.get() {
        consensus.shutdown().await;
    }
    parts.catchup.catch_up_has_stopped().await;
    let store = Arc::clone(&parts.ledger.store);
    if let Err(error) = parts.context.deps.blocking.run(move || store.sync()).await {
        parts.context.fail(&error.to_string());
    }
    parts.context.supervisor.last("saving", parts.state_saver.save_last()).await;
    parts.context.catching_up.store(true, Ordering::Relaxed);
    // Nothing writes to the folder any more.
    drop(lock);
}
