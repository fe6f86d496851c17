//! Runs a whole node from its configuration: startup, serving and graceful shutdown.
//!
//! ```text
//!   keys, genesis ─► checked against each other ─► sockets bound ─► admin answers ─► core (replays its ledger)
//!     ─► peer listener ─► public listener ─► addresses.json ─► … ─► signal or fatal error
//!     ─► leadership transferred ─► public listener drained ─► promises kept ─► core stopped, everything durable
//!     ─► peer listener, admin ─► end
//! ```

mod joining;
pub(crate) mod prepare;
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
use tamga_platform::blocking::BlockingExecutor;
use tamga_platform::clock::Clock;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use self::prepare::NodeInputs;
use self::serve::{serve_admin, serve_peers, serve_public};
use self::sockets::{AddressesFile, Sockets};
use crate::admin::Admin;
use crate::config::{Config, PublicAddress};
use crate::core::{Core, CoreError, Roster};
use crate::keys::{KeyError, LoadedIdentity, Passphrases};
use crate::provision::ProvisionError;
use crate::server::tls::{LivePins, Pins, TlsError};
use crate::server::{Network, Stop, Stopper};
use crate::shared::supervisor::Supervisor;
use crate::witnesses::WitnessesError;

/// The name of the file in the data folder that lists the node's listening addresses.
pub const ADDRESSES_FILE: &str = "addresses.json";
/// How long connecting to a peer may take, handshake included.
const DIAL_TIMEOUT: Duration = Duration::from_secs(5);
/// The timeout for transferring leadership during a planned shutdown.
const HAND_OVER: Duration = Duration::from_secs(10);

/// A node's injected dependencies, which a simulation can replace.
#[derive(Clone)]
pub struct NodeDeps {
    /// The file system.
    pub disk: Arc<dyn Disk>,
    /// Wall clock.
    pub clock: Arc<dyn Clock>,
    /// The source of random bytes.
    pub entropy: Arc<dyn Entropy>,
    /// The executor for blocking or long-running work.
    pub blocking: Arc<dyn BlockingExecutor>,
    /// Opens plain connections to peers. The node adds TLS on top.
    pub dialer: Arc<dyn Dialer>,
    /// Listening sockets.
    pub network: Arc<dyn Network>,
    /// The source of the passphrase that unlocks the node's keys.
    pub passphrases: Passphrases,
    /// The handle that renders the process's Prometheus metrics. `None` if no metrics recorder is installed.
    pub metrics: Option<PrometheusHandle>,
    /// The runtime that serves public connections. `None` uses the node's own runtime.
    pub readers: Option<Handle>,
}

impl std::fmt::Debug for NodeDeps {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("NodeDeps").field("disk", &self.disk).field("network", &self.network).finish_non_exhaustive()
    }
}

/// A node's listening addresses, as written to `addresses.json` in its data folder while it runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Addresses {
    /// The node's id.
    pub node: u32,
    /// The address of the listener for other nodes.
    pub peer: SocketAddr,
    /// The address of the public listener.
    pub public: SocketAddr,
    /// The address of the operator's listener.
    pub admin: SocketAddr,
}

/// Why a node did not start, or had to stop.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("node_start")]
pub enum RunError {
    /// The genesis file cannot be read.
    #[error(transparent)]
    Genesis(#[from] ProvisionError),
    /// The genesis record is invalid.
    #[error("genesis file {path}: {source}")]
    Trust {
        /// The path of the genesis file.
        path: PathBuf,
        /// The underlying error.
        source: TrustError,
    },
    /// The node's keys cannot be used.
    #[error(transparent)]
    Keys(#[from] KeyError),
    /// TLS cannot be set up.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// The configuration contradicts the genesis record.
    #[error("configuration: {field}: {what}")]
    Config {
        /// The configuration field.
        field: &'static str,
        /// The problem and how to fix it.
        what: String,
    },
    /// A socket cannot be bound.
    #[error("cannot listen on {address} ({field}): {source}")]
    Listen {
        /// The configuration field that specifies the address.
        field: &'static str,
        /// The address that could not be bound.
        address: SocketAddr,
        /// The underlying error.
        source: std::io::Error,
    },
    /// An operation in the data folder failed.
    #[error("cannot {action} {path}: {source}")]
    Disk {
        /// The operation that was attempted.
        action: &'static str,
        /// The file or folder.
        path: PathBuf,
        /// The underlying error.
        source: std::io::Error,
    },
    /// The witnesses' configuration is invalid.
    #[error(transparent)]
    Witnesses(#[from] WitnessesError),
    /// The node's core failed to start.
    #[error(transparent)]
    Core(#[from] CoreError),
    /// The node must never run under this id again. Either its data folder was lost or rolled back, or another process
    /// is using the same id.
    #[error("the node had to stop: {0}")]
    LivedBefore(String),
    /// The node had to stop, because its storage failed or it diverged from a quorum.
    #[error("the node had to stop: {0}")]
    Fatal(String),
}

impl RunError {
    /// Returns whether the node must be set up again under a new id.
    #[must_use]
    pub const fn needs_new_id(&self) -> bool {
        matches!(self, Self::LivedBefore(_) | Self::Core(CoreError::LivedBefore { .. } | CoreError::Irreparable { .. }))
    }
}

/// Runs a node until `shutdown` resolves.
///
/// # Errors
/// Returns a [`RunError`] if the node did not start or had to stop. The process should then exit with a non-zero code.
pub async fn run(config: Config, deps: NodeDeps, shutdown: impl Future<Output = ()> + Send) -> Result<(), RunError> {
    run_with_address(config, None, deps, shutdown).await
}

/// Like [`run`], but also takes the public address that the site shows in QR codes and commands.
///
/// # Errors
/// As [`run`].
pub async fn run_with_address(
    config: Config,
    address: Option<PublicAddress>,
    deps: NodeDeps,
    shutdown: impl Future<Output = ()> + Send,
) -> Result<(), RunError> {
    let unlock_keys = || LoadedIdentity::load(deps.disk.as_ref(), &config.keys_dir, &deps.passphrases);
    let inputs = NodeInputs::new(&config, &deps, unlock_keys)?;
    let supervisor = Supervisor::default();
    let (admin_stopper, admin_stop) = Stopper::new();
    let admin = Admin::new(deps.metrics.clone());
    let sockets = Sockets::bind(&config, deps.network.as_ref()).await?;
    let addresses = sockets.addresses(&config)?;
    let admin_task = serve_admin(&config, &supervisor, &admin, sockets.admin, admin_stop);
    tokio::pin!(shutdown);
    let setup = inputs.setup(&config, addresses.peer);
    let core_deps = inputs.core_deps(&deps)?;
    // Replay can take a long time, so a signal cancels it. That is safe, because replay only reads.
    let core = tokio::select! {
        biased;
        () = &mut shutdown => return Ok(()),
        core = Core::start_under(supervisor.clone(), setup, core_deps) => core?,
    };
    if let Some(url) = joining::find_own_url(&config, address.as_ref(), addresses.public) {
        core.set_own_url(url);
    }
    admin.set_core(&core);
    admin.set_certificates(&inputs.certificates);
    let (peer_stopper, peer_stop) = Stopper::new();
    let (public_stopper, public_stop) = Stopper::new();
    let introduction = joining::meet_peers(&supervisor, (&config, &deps), &inputs, &core, &peer_stop);
    let connections = follow_keys(&supervisor, &inputs, &core, &peer_stop).into_iter().chain([introduction]);
    let witnesses = ask_witnesses(&supervisor, &inputs, &core, &admin, &public_stop);
    let peer_task = serve_peers(&config, &inputs, &core, sockets.peer, peer_stop)?;
    let public_task = serve_public(&config, address, &deps, &inputs, &core, sockets.public, public_stop)?;
    // If this fails, the node still stops in order. Otherwise the runtime would end under its running tasks.
    let written = AddressesFile::write(deps.disk.as_ref(), &config.data_dir, &addresses);
    if let Ok(file) = &written {
        tracing::info!(
            node = config.node, election = %inputs.trust.election_id(), peer = %addresses.peer,
            public = %addresses.public, admin = %addresses.admin, size = %core.store().size(), "node started"
        );
        // Do not wait for a quorum: the nodes that it needs may be started only after this one.
        tamga_platform::process::notify_started();
        tokio::select! {
            biased;
            reason = fatal(core.watch_fatal()) => tracing::error!(reason, "stopping"),
            () = &mut shutdown => {
                tracing::info!("shutting down");
                // Transfer leadership while everything is still running, so that requests in flight only wait for the
                // new leader and not for this node to exit.
                core.leave(HAND_OVER).await;
            }
        }
        file.remove(deps.disk.as_ref());
    }
    public_stopper.stop();
    join_all(witnesses).await;
    join_all([public_task]).await;
    let drain = Duration::from_millis(config.limits.drain_ms);
    if core.watch_fatal().borrow().is_none() && !core.settle_promises(drain).await {
        tracing::warn!(
            "some records that this node promised are not sequenced yet; it will resubmit them when it restarts"
        );
    }
    // A crash before this point is like a power cut: everything acknowledged is already durable.
    core.shutdown().await;
    peer_stopper.stop();
    join_all([peer_task]).await;
    join_all(connections).await;
    admin_stopper.stop();
    join_all([admin_task]).await;
    tracing::info!("stopped");
    written?;
    // Also report failures during shutdown, after which some data may not be durable or its state may be unknown.
    check_not_failed(&core)
}

/// Fails if the core has reported a fatal error.
pub(crate) fn check_not_failed(core: &Core) -> Result<(), RunError> {
    let fatal = core.watch_fatal().borrow().clone();
    match fatal {
        None => Ok(()),
        Some(reason) if core.lived_before() => Err(RunError::LivedBefore(reason)),
        Some(reason) => Err(RunError::Fatal(reason)),
    }
}

/// Starts the tasks that update the trusted peer keys and this node's TLS certificates as the ledger changes.
fn follow_keys(supervisor: &Supervisor, inputs: &NodeInputs, core: &Arc<Core>, stop: &Stop) -> [JoinHandle<()>; 2] {
    let nodes = core.nodes();
    let pins = inputs.pins.clone();
    let until = stop.clone();
    let follow = move || follow_nodes(nodes.clone(), pins.clone(), until.clone());
    let nodes = core.nodes();
    let certificates = inputs.certificates.clone();
    let until = stop.clone();
    let core = Arc::downgrade(core);
    let closing_ms =
        move || core.upgrade().map_or(0, |core| core.read_key_state(|state| state.definition().last_closing_ms()));
    let keep = move || certificates.clone().keep_for_election(nodes.clone(), closing_ms.clone(), until.clone());
    [supervisor.side("pinned keys", stop, follow), supervisor.side("certificates", stop, keep)]
}

fn ask_witnesses(
    supervisor: &Supervisor,
    inputs: &NodeInputs,
    core: &Arc<Core>,
    admin: &Admin,
    stop: &Stop,
) -> Option<JoinHandle<()>> {
    let witnesses = inputs.witnesses.clone()?;
    admin.set_witnesses(&witnesses);
    let core = Arc::clone(core);
    let until = stop.clone();
    Some(supervisor.side("witnesses", stop, move || witnesses.clone().ask(Arc::clone(&core), until.clone())))
}

/// Updates the TLS certificate pins whenever the list of nodes changes, until `stop` is signalled.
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

/// Waits for tasks to finish. The supervisor has already reported any failure.
async fn join_all(tasks: impl IntoIterator<Item = JoinHandle<()>>) {
    for task in tasks {
        let _ = task.await;
    }
}

/// Resolves with the reason when the core reports a fatal error.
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
