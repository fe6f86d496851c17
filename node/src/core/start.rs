//! Startup, in dependency order, and shutdown.
//!
//! folder lock → genesis → store → index → replay → last-signed state → incarnation → outbox → catch-up, if one was
//! interrupted → consensus (applies what the store lacks) → tasks → incarnation confirmed, if the node is new → caught
//! up

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use async_trait::async_trait;
use tamga_consensus::{
    Config, Consensus, ConsensusDeps, Dialer, LogPlace, Member, NodeId, StartError, Stream, WalError, examine_log,
};
use tamga_ledger::trust::Trust;
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::disk::{Disk, LockGuard, Open};
use tokio::runtime::Handle;
use tokio::task::JoinHandle;

use super::parts::{self, Background, Parts};
use super::{Core, CoreDeps, CoreError, CoreSetup, tasks};
use crate::apply::catchup;
use crate::apply::judge::Machine;
use crate::apply::observer::PrepareAhead;
use crate::apply::open::open_ledger;
use crate::maintenance::files::remove_files;
use crate::maintenance::recovery;
use crate::publish::check_last_signed;
use crate::roster::addresses::{Addresses, RotatingDialer};
use crate::roster::epoch::{self, NewEpoch};
use crate::roster::incarnation::{Incarnations, begin_log, rollback};
use crate::shared::supervisor::Supervisor;

/// How long to wait before trying a folder's lock once more. [`is_in_use`] holds it for much less.
const LOCK_RETRY: Duration = Duration::from_millis(200);

pub(super) async fn start(setup: CoreSetup, deps: CoreDeps, supervisor: Supervisor) -> Result<Core, CoreError> {
    let known = setup.members.clone();
    let (lock, parts, background) = open_folder(setup, deps, supervisor).await?;
    // This must precede consensus, because the log must not be applied to a ledger that is ahead of its position.
    parts.catchup.finish_catch_up().await?;
    let dialer = Arc::clone(&parts.context.deps.dialer);
    let (consensus, first) = start_consensus(&parts, &background, &known, dialer).await?;
    // From here on apply knows the end of the log.
    let _first = parts.context.consensus.set(consensus.clone());
    let tasks = tasks::spawn(&parts, &consensus, background, first);
    Ok(Core { parts: Box::new(Box::new(parts)), running: tokio::sync::Mutex::new(Some(CoreResources { tasks, lock })) })
}

/// Takes the steps of [`start`] without contacting any node, and returns a core that has no tasks and no consensus.
/// Returns `None` if a catch-up has to be finished first. The disk in `deps` must discard what is written.
pub(crate) async fn start_dry(setup: CoreSetup, deps: CoreDeps) -> Result<Option<Core>, CoreError> {
    let known = setup.members.clone();
    let (_lock, parts, background) = open_folder(setup, deps, Supervisor::default()).await?;
    if catchup::is_unfinished(parts.context.deps.disk.as_ref(), &parts.context.data_dir)? {
        return Ok(None);
    }
    let (consensus, _) = start_consensus(&parts, &background, &known, Arc::new(Offline)).await?;
    consensus.shutdown().await;
    Ok(Some(Core { parts: Box::new(Box::new(parts)), running: tokio::sync::Mutex::new(None) }))
}

/// The dialer of a dry run's consensus, which must never ask for a vote: it would forget that it has.
#[derive(Debug)]
struct Offline;

#[async_trait]
impl Dialer for Offline {
    async fn dial(&self, _node: NodeId, _address: &str) -> io::Result<Box<dyn Stream>> {
        Err(io::ErrorKind::NotConnected.into())
    }
}

/// Locks the data folder, and opens everything in it except the Raft log.
async fn open_folder(
    setup: CoreSetup,
    deps: CoreDeps,
    supervisor: Supervisor,
) -> Result<(LockGuard, Parts, Background), CoreError> {
    let lock = lock_folder(&deps, &setup.data_dir).await?;
    let trust = Arc::new(Trust::from_submission(setup.genesis.clone(), None)?);
    check_setup(&setup, &trust)?;
    let addresses = Arc::new(Addresses::new(&setup.members));
    let dialer = RotatingDialer { addresses: Arc::clone(&addresses), dialer: Arc::clone(&deps.dialer) };
    let deps = CoreDeps { dialer: Arc::new(dialer), ..deps };
    check_own_files(deps.disk.as_ref(), &setup.data_dir, setup.node)?;
    let kept = NewEpoch::read(deps.disk.as_ref(), &setup.data_dir, &trust)?;
    let opened = open_ledger(&setup, &deps, &trust).await?;
    if opened.store.size().is_empty() {
        // Only the operator of a folder from an earlier release has to confirm the erasure.
        let confirmed = tamga_store::Retention::new(&*deps.disk, &setup.data_dir).confirm();
        confirmed.map_err(|source| CoreError::Io { action: "write to", path: setup.data_dir.clone(), source })?;
    }
    let (parts, background) = parts::assemble(setup, deps, supervisor, trust, opened, addresses, kept).await?;
    Ok((lock, parts, background))
}

async fn lock_folder(deps: &CoreDeps, folder: &Path) -> Result<LockGuard, CoreError> {
    let io = |action| move |source| CoreError::Io { action, path: folder.to_owned(), source };
    deps.disk.create_dir_all(folder).map_err(io("create"))?;
    let lock = || {
        deps.disk.lock(&folder.join("LOCK")).map_err(|error| match error.kind() {
            io::ErrorKind::WouldBlock => CoreError::Locked(folder.to_owned()),
            _ => io("lock")(error),
        })
    };
    match lock() {
        Err(CoreError::Locked(_)) => tokio::time::sleep(LOCK_RETRY).await,
        locked => return locked,
    }
    lock()
}

/// Returns whether a process holds the lock of a data folder. This creates no file.
#[must_use]
pub fn is_in_use(disk: &dyn Disk, data_dir: &Path) -> bool {
    let path = data_dir.join("LOCK");
    disk.open(&path, Open::Read).is_ok()
        && disk.lock(&path).is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock)
}

/// Checks the files that no other node can restore. This comes first, so that a node which needs a new id is not sent
/// to `repair` for other damage.
fn check_own_files(disk: &dyn Disk, data_dir: &Path, node: u32) -> Result<(), CoreError> {
    let path = || data_dir.to_owned();
    rollback::refuse_if_marked(disk, data_dir, node)?;
    let is_half_recovered = recovery::is_unfinished(disk, data_dir);
    if is_half_recovered.map_err(|source| CoreError::Io { action: "look into", path: path(), source })? {
        let what = "a recovery was interrupted: run `tamga-node recover` with the same decision again".to_owned();
        return Err(CoreError::Damaged { path: path(), what });
    }
    check_last_signed(disk, data_dir)?;
    Incarnations::check(disk, data_dir, node)?;
    catchup::is_unfinished(disk, data_dir).map(drop)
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
    dialer: Arc<dyn Dialer>,
) -> Result<(Consensus, Option<Vec<Member>>), CoreError> {
    parts.members.follow_ledger();
    parts.disk_space.measure_space().await;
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
        dialer,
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
        return CoreError::LivedBefore { node, what: format!("its Raft log is gone from {}", path.display()) };
    }
    let disk = Arc::clone(&parts.context.deps.disk);
    let log = parts.context.deps.blocking.run(move || examine_log(disk.as_ref(), &place)).await;
    // A damaged log is for `repair` to judge.
    let log = log.ok().filter(|log| log.damages().is_empty());
    let purged = log.and_then(|log| log.purged()).map(|purged| purged.index);
    if purged > parts.ledger.store.position().map(|applied| applied.index) {
        let what = "its ledger has lost entries that its Raft log no longer holds".to_owned();
        return CoreError::LivedBefore { node, what };
    }
    CoreError::Consensus(error.to_string())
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
