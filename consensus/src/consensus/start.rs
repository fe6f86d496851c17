//! Starts the components of a replica in order and watches them for failures.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use futures::future::BoxFuture;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::sync::{Semaphore, watch};

use super::{Consensus, QUEUE_KIB_MAX, Replica};
use crate::application::Application;
use crate::config::{Config, ConsensusDeps};
use crate::error::{Fatal, StartError};
use crate::network::{BlockedPeers, LastHeard, PeerConnections};
use crate::raft::{Installer, Local, LogStore, MetadataFiles, Raft, StateMachine, TypeConfig, follow, status_of};
use crate::wal::{Settings, View, Wal, WalDeps};

impl Consensus {
    /// Opens the log, reapplies the entries that the application lacks, and starts the replica. Peers can only reach it
    /// once [`raft_service`](Self::raft_service) is mounted.
    ///
    /// # Errors
    /// Returns a [`StartError`] if the configuration is invalid, or the log cannot be opened or reapplied. Nothing is
    /// left running.
    pub async fn start(config: Config, deps: ConsensusDeps, application: impl Application) -> Result<Self, StartError> {
        Self::start_boxed(config, deps, Box::new(application)).await
    }

    /// Starts the replica, returning a boxed future to erase its type. An `async fn` is compiled in the crate that
    /// awaits it, so without boxing, every calling crate and test program would compile all of openraft again.
    #[inline(never)]
    fn start_boxed(
        config: Config,
        deps: ConsensusDeps,
        application: Box<dyn Application>,
    ) -> BoxFuture<'static, Result<Self, StartError>> {
        Box::pin(Self::start_parts(config, deps, application))
    }

    async fn start_parts(
        config: Config,
        deps: ConsensusDeps,
        application: Box<dyn Application>,
    ) -> Result<Self, StartError> {
        config.check()?;
        let settings = config.openraft()?;
        let wal = open_wal(&config, &deps).await?;
        // This must be read before openraft writes anything.
        let log_was_new = wal.with_view(View::is_untouched);
        let files = MetadataFiles::new(deps.disk, deps.blocking, config.folder.clone());
        let machine = StateMachine::open(application, &wal, files).await?;
        let signals = machine.signals();
        let failures = [wal.watch_failed(), signals.failed.subscribe()];

        let timeout = Duration::from_millis(config.rpc_timeout_ms);
        let store = LogStore::new(wal.clone(), config.observer.clone());
        let peers = PeerConnections::new(config.cluster, config.node, timeout, deps.dialer);
        // This applies the committed entries after the application's position, before any request is served.
        let started = Raft::new(config.node.0, settings, peers.clone(), store, machine).await;
        let raft = match started {
            Ok(raft) => raft,
            Err(error) => {
                let known = failures.iter().find_map(|failed| failed.borrow().clone());
                return Err(known.unwrap_or_else(|| Fatal::new(error.to_string())).into());
            }
        };

        let held = watch::Sender::new(false);
        let unfit = watch::Sender::new(false);
        let newest_leader = watch::Sender::new(None);
        let local = Local {
            space: wal.watch_space(),
            held: held.subscribe(),
            installing: signals.installing.subscribe(),
            unfit: unfit.subscribe(),
            newest_leader: newest_leader.subscribe(),
        };
        let first = status_of(&raft.metrics().borrow_watched().clone(), &local);
        let (publish_roles, roles) = watch::channel(first.clone());
        let (status, watched) = watch::channel(first);
        tokio::spawn(follow(raft.clone(), local.clone(), status, publish_roles));
        let fatal = guard(&raft, failures);
        let installer = Installer::new(raft.clone(), signals.clone(), timeout / 2);
        let queue_permits = Semaphore::new(QUEUE_KIB_MAX as usize);
        let apart = Arc::new(AtomicBool::new(config.apart_while_new && log_was_new));
        let status = watched;
        let last_heard = LastHeard::new(config.silence_max());
        let inner = Replica {
            config,
            raft,
            wal,
            peers,
            installer,
            status,
            roles,
            local,
            blocked_peers: BlockedPeers::default(),
            held,
            unfit,
            streams: watch::Sender::new(0),
            last_heard,
            newest_leader,
            log_was_new,
            apart,
            signals,
            fatal,
            queue_permits,
        };
        let consensus = Self(Arc::new(Box::new(inner)));
        consensus.spawn_leadership_guard();
        consensus.spawn_succession_watch();
        consensus.spawn_silence_watch();
        Ok(consensus)
    }
}

async fn open_wal(config: &Config, deps: &ConsensusDeps) -> Result<Wal, StartError> {
    let deps = WalDeps {
        disk: Arc::clone(&deps.disk),
        clock: Arc::clone(&deps.clock),
        entropy: Arc::clone(&deps.entropy),
        blocking: Arc::clone(&deps.blocking),
    };
    let settings = Settings {
        folder: config.folder.join("wal"),
        cluster: config.cluster,
        node: config.node,
        segment_bytes: config.segment_bytes,
        cache_bytes: config.cache_bytes,
        disk_reserve_bytes: config.disk_reserve_bytes,
        must_exist: config.log_must_exist,
    };
    Ok(Wal::open(deps, settings).await?)
}

/// Spawns a task that waits for the log, the application or openraft to fail. The task then reports the first failure
/// on the returned channel and stops openraft. Otherwise a replica with a failed log would keep leading or voting until
/// openraft's next write.
fn guard(raft: &Raft, failures: [watch::Receiver<Option<Fatal>>; 2]) -> watch::Receiver<Option<Fatal>> {
    let (tell, fatal) = watch::channel(None);
    let raft = raft.clone();
    let [mut log, mut machine] = failures;
    tokio::spawn(async move {
        let first = tokio::select! {
            biased;
            Some(fatal) = failure(&mut log) => Some(fatal),
            Some(fatal) = failure(&mut machine) => Some(fatal),
            stopped = stopped(&raft) => stopped,
        };
        // Prefer the component's own error to openraft's version of it.
        let story = log.borrow().clone().or_else(|| machine.borrow().clone()).or(first);
        let failed = story.is_some();
        tell.send_replace(story);
        if failed {
            // The result adds nothing to the error that was just published.
            let _ = raft.shutdown().await;
        }
    });
    fatal
}

/// Waits until openraft has stopped, and returns the cause, or `None` after a requested shutdown.
async fn stopped(raft: &Raft) -> Option<Fatal> {
    let mut metrics = raft.metrics();
    loop {
        let state = metrics.borrow_watched().running_state.clone();
        match state {
            Err(openraft::errors::Fatal::<TypeConfig>::Stopped) => return None,
            Err(error) => return Some(Fatal::new(error.to_string())),
            Ok(()) => {}
        }
        if metrics.changed().await.is_err() && metrics.borrow_watched().running_state.is_ok() {
            return Some(Fatal::new("openraft ended without saying why; it has probably panicked"));
        }
    }
}

async fn failure(failed: &mut watch::Receiver<Option<Fatal>>) -> Option<Fatal> {
    failed.wait_for(Option::is_some).await.ok().and_then(|fatal| fatal.clone())
}
