//! The whole node from a configuration: start-up in order, serving, and an orderly end.
//!
//! ```text
//!   keys, genesis ─► checked against each other ─► sockets bound ─► admin answers ─► core (replays its ledger)
//!     ─► peers' listener ─► public listener ─► addresses.json ─► … ─► signal or fatal
//!     ─► leadership handed over ─► public listener drained ─► promises settled ─► core stopped, everything durable
//!     ─► peers' listener, admin ─► end
//! ```

mod prepare;
mod serve;
mod sockets;

use std::future::Future;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use metrics_exporter_prometheus::PrometheusHandle;
use serde::{Deserialize, Serialize};
use tamga_consensus::Dialer;
use tamga_ledger::trust::TrustError;
use tamga_platform::blocking::Blocking;
use tamga_platform::clock::Clock;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use self::prepare::Prepared;
use self::serve::{serve_admin, serve_peers, serve_public};
use self::sockets::{AddressesFile, Sockets};
use crate::admin::Admin;
use crate::config::{Config, PublicAddress};
use crate::core::{Core, CoreError, Roster};
use crate::keys::{KeyError, Passphrases};
use crate::provision::ProvisionError;
use crate::publish::witnesses::WitnessesError;
use crate::server::tls::{LivePins, Pins, TlsError};
use crate::server::{Network, Stop, Stopper};
use crate::supervisor::Supervisor;

/// Name of the file in the data folder that tells where the node listens.
pub const ADDRESSES_FILE: &str = "addresses.json";
/// How long connecting to a peer may take, handshake included.
const DIAL_TIMEOUT: Duration = Duration::from_secs(5);
/// How long handing leadership over may take at a planned stop.
const HAND_OVER: Duration = Duration::from_secs(10);

/// What a node takes from outside, so that a simulation can replace it.
#[derive(Clone)]
pub struct Seams {
    /// Files.
    pub disk: Arc<dyn Disk>,
    /// Wall clock.
    pub clock: Arc<dyn Clock>,
    /// Randomness.
    pub entropy: Arc<dyn Entropy>,
    /// Work that blocks or computes for long.
    pub blocking: Arc<dyn Blocking>,
    /// Plain connections to peers; TLS is put on top here.
    pub dialer: Arc<dyn Dialer>,
    /// Listening sockets.
    pub network: Arc<dyn Network>,
    /// What opens the node's keys.
    pub passphrases: Passphrases,
    /// Renders the process's metrics, if it has a recorder.
    pub metrics: Option<PrometheusHandle>,
    /// Where the public listener's connections are served; nothing for the runtime that runs the node.
    pub readers: Option<Handle>,
}

impl std::fmt::Debug for Seams {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Seams").field("disk", &self.disk).field("network", &self.network).finish_non_exhaustive()
    }
}

/// Where a node listens, as `addresses.json` in its data folder says while it runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Addresses {
    /// This node.
    pub node: u32,
    /// For other nodes.
    pub peer: SocketAddr,
    /// For the public.
    pub public: SocketAddr,
    /// For the operator.
    pub admin: SocketAddr,
}

/// Why a node did not start, or had to stop.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RunError {
    /// The genesis file.
    #[error(transparent)]
    Genesis(#[from] ProvisionError),
    /// The genesis record.
    #[error("genesis file {path}: {source}")]
    Trust {
        /// Which file.
        path: PathBuf,
        /// What is wrong.
        source: TrustError,
    },
    /// The keys.
    #[error(transparent)]
    Keys(#[from] KeyError),
    /// TLS.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// The configuration contradicts the genesis record.
    #[error("configuration: {field}: {what}")]
    Config {
        /// The field.
        field: &'static str,
        /// What is wrong and what would be right.
        what: String,
    },
    /// A socket.
    #[error("cannot listen on {address} ({field}): {source}")]
    Listen {
        /// The field.
        field: &'static str,
        /// Which address.
        address: SocketAddr,
        /// What the system said.
        source: std::io::Error,
    },
    /// The data folder.
    #[error("cannot {action} {path}: {source}")]
    Disk {
        /// What was tried.
        action: &'static str,
        /// On what.
        path: PathBuf,
        /// What the system said.
        source: std::io::Error,
    },
    /// The witnesses' policy.
    #[error(transparent)]
    Witnesses(#[from] WitnessesError),
    /// The core did not start.
    #[error(transparent)]
    Core(#[from] CoreError),
    /// The node must never take part under its id again.
    #[error("the node had to stop: {0}")]
    LivedBefore(String),
    /// The node must not go on: its storage failed, or it differs from a quorum.
    #[error("the node had to stop: {0}")]
    Fatal(String),
}

/// Runs a node until `shutdown` resolves.
///
/// # Errors
/// [`RunError`]: it did not start, or had to stop. The process should then exit with a non-zero code.
pub async fn run(config: Config, seams: Seams, shutdown: impl Future<Output = ()> + Send) -> Result<(), RunError> {
    run_with_address(config, None, seams, shutdown).await
}

/// Like [`run`], with the address that the site shows in QR codes and commands.
///
/// # Errors
/// As [`run`].
pub async fn run_with_address(
    config: Config,
    address: Option<PublicAddress>,
    seams: Seams,
    shutdown: impl Future<Output = ()> + Send,
) -> Result<(), RunError> {
    let prepared = Prepared::new(&config, &seams)?;
    let supervisor = Supervisor::default();
    let (admin_stopper, admin_stop) = Stopper::new();
    let admin = Admin::new(seams.metrics.clone());
    let sockets = Sockets::bind(&config, seams.network.as_ref()).await?;
    let addresses = sockets.addresses(&config)?;
    let admin_task = serve_admin(&config, &supervisor, &admin, sockets.admin, admin_stop);
    tokio::pin!(shutdown);
    let setup = prepared.setup(&config, addresses.peer);
    let core_seams = prepared.core_seams(&seams)?;
    // Replaying may take long: a signal ends it too. Nothing is half-done then: replay only reads.
    let core = tokio::select! {
        biased;
        () = &mut shutdown => return Ok(()),
        core = Core::start_under(supervisor.clone(), setup, core_seams) => core?,
    };
    admin.started(&core);
    admin.certified(&prepared.certificates);
    let (peer_stopper, peer_stop) = Stopper::new();
    let (public_stopper, public_stop) = Stopper::new();
    let connections = follow_keys(&supervisor, &prepared, &core, &peer_stop);
    let witnesses = ask_witnesses(&supervisor, &prepared, &core, &admin, &public_stop);
    let peer_task = serve_peers(&config, &prepared, &core, sockets.peer, peer_stop)?;
    let public_task = serve_public(&config, address, &seams, &prepared, &core, sockets.public, public_stop)?;
    let file = AddressesFile::write(seams.disk.as_ref(), &config.data_dir, &addresses)?;
    tracing::info!(
        node = config.node, election = %prepared.trust.election_id(), peer = %addresses.peer,
        public = %addresses.public, admin = %addresses.admin, size = %core.store().size(), "node started"
    );
    tokio::select! {
        biased;
        reason = fatal(core.watch_fatal()) => tracing::error!(reason, "stopping"),
        () = &mut shutdown => {
            tracing::info!("shutting down");
            // While everything still runs: requests in flight then wait for the new leader, not until this node is gone.
            core.leave(HAND_OVER).await;
        }
    }
    file.remove(seams.disk.as_ref());
    public_stopper.stop();
    ended(witnesses).await;
    ended([public_task]).await;
    let drain = Duration::from_millis(config.limits.drain_ms);
    if core.watch_fatal().borrow().is_none() && !core.settle_promises(drain).await {
        tracing::warn!("records that this node promised are not sequenced yet; it takes them up again when it starts");
    }
    // Crash before this point: like a power cut; everything acknowledged is durable already.
    core.shutdown().await;
    peer_stopper.stop();
    ended([peer_task]).await;
    ended(connections).await;
    admin_stopper.stop();
    ended([admin_task]).await;
    tracing::info!("stopped");
    // Also what failed on the way down: then not everything is durable, or not everything is known.
    let fatal = core.watch_fatal().borrow().clone();
    match fatal {
        None => Ok(()),
        Some(reason) if core.lived_before() => Err(RunError::LivedBefore(reason)),
        Some(reason) => Err(RunError::Fatal(reason)),
    }
}

/// Which keys are let in, and which certificates are shown: the ledger says so from here on, as it changes.
fn follow_keys(supervisor: &Supervisor, prepared: &Prepared, core: &Arc<Core>, stop: &Stop) -> [JoinHandle<()>; 2] {
    let (nodes, pins, until) = (core.nodes(), prepared.pins.clone(), stop.clone());
    let follow = move || follow_nodes(nodes.clone(), pins.clone(), until.clone());
    let (nodes, certificates, until) = (core.nodes(), prepared.certificates.clone(), stop.clone());
    let keep = move || certificates.clone().keep(nodes.clone(), until.clone());
    [supervisor.side("pinned keys", stop, follow), supervisor.side("certificates", stop, keep)]
}

fn ask_witnesses(
    supervisor: &Supervisor,
    prepared: &Prepared,
    core: &Arc<Core>,
    admin: &Admin,
    stop: &Stop,
) -> Option<JoinHandle<()>> {
    let witnesses = prepared.witnesses.clone()?;
    admin.witnessed(&witnesses);
    let (core, until) = (Arc::clone(core), stop.clone());
    Some(supervisor.side("witnesses", stop, move || witnesses.clone().ask(Arc::clone(&core), until.clone())))
}

/// TLS lets in whom the roster has in force, until the signal.
async fn follow_nodes(mut nodes: watch::Receiver<Arc<Roster>>, pins: LivePins, stop: Stop) {
    loop {
        let now = nodes.borrow_and_update().pins().collect::<Pins>();
        pins.set(now);
        tokio::select! {
            changed = nodes.changed() => if changed.is_err() { return },
            () = stop.stopped() => return,
        }
    }
}

/// Waits for the end of tasks. If one failed, the supervisor has said so.
async fn ended(tasks: impl IntoIterator<Item = JoinHandle<()>>) {
    for task in tasks {
        let _ = task.await;
    }
}

/// Resolves when the core says that the node must not go on.
async fn fatal(mut receiver: watch::Receiver<Option<String>>) -> String {
    match receiver.wait_for(Option::is_some).await {
        Ok(reason) => reason.clone().unwrap_or_default(),
        Err(_) => "the core ended unexpectedly".to_owned(),
    }
}

fn disk_error(action: &'static str, path: &Path) -> impl FnOnce(std::io::Error) -> RunError {
    let path = path.to_owned();
    move |source| RunError::Disk { action, path, source }
}
