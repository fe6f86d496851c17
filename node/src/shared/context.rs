//! The context shared by all components of a node: its identity, settings, injected dependencies and shutdown state.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use tamga_consensus::Consensus;
use tamga_ledger::sign::{Signer, SignerError};
use tamga_ledger::trust::Trust;
use tamga_platform::blocking::BlockingExt as _;
use tokio::sync::{Notify, watch};

use super::settings::{CoreDeps, NodeSigner, NodeSigners, Tuning};
use super::stall::Stall;
use super::supervisor::Supervisor;

/// The state that all components of a running node share.
pub(crate) struct Context {
    pub(crate) node: u32,
    pub(crate) secrets: NodeSigners,
    pub(crate) tuning: Tuning,
    pub(crate) deps: CoreDeps,
    pub(crate) data_dir: PathBuf,
    /// The election's identity, from the genesis record. For the current cosigning policy, use `Members::trust_now`.
    pub(crate) trust: Arc<Trust>,
    /// Starts this node's tasks and tracks which of them have failed.
    pub(crate) supervisor: Supervisor,
    /// The reason why this node must stop. Shared with the supervisor.
    pub(crate) fatal: watch::Sender<Option<String>>,
    pub(crate) stop: watch::Sender<bool>,
    /// The consensus handle. It is set once, right after consensus has started and applied any committed entries that
    /// the ledger was missing.
    pub(crate) consensus: OnceLock<Consensus>,
    /// Set until this node has applied everything that was committed when it started.
    pub(crate) catching_up: AtomicBool,
    /// Set during a planned shutdown, in which submissions are refused and leadership is transferred.
    pub(crate) leaving: AtomicBool,
    /// Set once the organisations have removed this node.
    pub(crate) removed: AtomicBool,
    /// Why this node cannot do its work at present. Only the health monitor sets it.
    pub(crate) stall: watch::Sender<Option<Stall>>,
    /// Notified when this node's status has changed and should be announced to its peers immediately.
    pub(crate) announce_now: Notify,
}

impl std::fmt::Debug for Context {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Context").field("node", &self.node).finish_non_exhaustive()
    }
}

impl Context {
    /// Creates the context of a node that is starting, and so has not caught up yet.
    pub(crate) fn new(
        node: u32,
        secrets: NodeSigners,
        tuning: Tuning,
        deps: CoreDeps,
        data_dir: PathBuf,
        trust: Arc<Trust>,
        supervisor: Supervisor,
    ) -> Self {
        Self {
            node,
            secrets,
            tuning,
            deps,
            data_dir,
            trust,
            fatal: supervisor.fatal().clone(),
            supervisor,
            stop: watch::Sender::new(false),
            consensus: OnceLock::new(),
            catching_up: AtomicBool::new(true),
            leaving: AtomicBool::new(false),
            removed: AtomicBool::new(false),
            stall: watch::Sender::new(None),
            announce_now: Notify::new(),
        }
    }

    /// Returns the time on this node's clock, in ms since the Unix epoch.
    pub(crate) fn now_ms(&self) -> u64 {
        self.deps.clock.now_ms()
    }

    /// Whether this node has yet to apply some of the entries that were already committed when it started.
    pub(crate) fn is_catching_up(&self) -> bool {
        self.catching_up.load(Ordering::Relaxed)
    }

    /// Returns the reason why this node cannot do its work at present, or `None` if it can.
    pub(crate) fn stall(&self) -> Option<Stall> {
        *self.stall.borrow()
    }

    /// Whether this node is stalled in a way that makes it unfit to lead.
    pub(crate) fn is_unfit_to_lead(&self) -> bool {
        self.stall().is_some_and(Stall::rules_out_leading)
    }

    /// Stops this node with a fatal error. Only the first reason is kept.
    pub(crate) fn fail(&self, what: &str) {
        self.supervisor.fail(what);
    }

    /// Returns whether this node has failed or is shutting down.
    pub(crate) fn is_stopping(&self) -> bool {
        *self.stop.borrow() || self.fatal.borrow().is_some()
    }

    /// Resolves once shutdown has been requested.
    pub(crate) async fn stopped(&self) {
        // This cannot fail, because `self` owns the sender.
        let _ = self.stop.subscribe().wait_for(|stop| *stop).await;
    }

    /// Runs `work`, which should do little more than sign with `signer`. It runs inline if the key is in memory, and on
    /// a blocking thread if the key is on a hardware device.
    pub(crate) async fn signing<T: Send + 'static>(
        &self,
        signer: &NodeSigner,
        work: impl FnOnce(&dyn Signer) -> Result<T, SignerError> + Send + 'static,
    ) -> Result<T, SignerError> {
        let signed = if signer.is_instant() {
            work(&**signer)
        } else {
            let signer = Arc::clone(signer);
            self.deps.blocking.run(move || work(&*signer)).await
        };
        if let Err(error) = &signed {
            metrics::counter!("tamga_signer_failures_total").increment(1);
            tracing::error!(%error, "this node cannot sign");
        }
        signed
    }
}
