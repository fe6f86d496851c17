//! Installs snapshots from other replicas. The slow part runs outside openraft, which is only told afterwards.
//!
//! ```text
//! leader ─ Snapshot ─► Installer::offer ─► StateMachine::prepare (minutes; heartbeats and votes continue)
//!          ◄─ "installing", retry in a second                 │ done
//!                                    openraft drops the log and adopts the membership
//! leader ─ Snapshot ─► already installed ─► success: entries follow
//! ```
//!
//! Only one installation runs at a time. If it does not finish quickly, the leader has to retry. Its next offer may
//! be a later snapshot, in which case the application only needs to fetch the difference.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::SnapshotResponse;
use tokio::sync::Mutex;

use super::{Raft, Signals, Snapshot, TypeConfig, Vote, position_from_raft};
use crate::error::{Fatal, InstallError};

/// The outcome of handling a snapshot that the leader offered to this replica.
#[derive(Debug)]
pub(crate) enum OfferOutcome {
    /// openraft's response to the offered snapshot, to be returned to the leader.
    Answer(SnapshotResponse<TypeConfig>),
    /// The snapshot is not installed yet, for the given reason. The leader should retry.
    Later(String),
    /// Consensus has stopped, for the given reason.
    Stopped(String),
}

/// Installs snapshots on this replica.
#[derive(Clone)]
pub(crate) struct Installer {
    raft: Raft,
    signals: Signals,
    /// How long to wait for an installation before telling the leader to retry.
    time_limit: Duration,
    /// Locked while an installation is running.
    busy: Arc<Mutex<()>>,
}

impl Installer {
    pub(crate) fn new(raft: Raft, signals: Signals, time_limit: Duration) -> Self {
        Self { raft, signals, time_limit, busy: Arc::default() }
    }

    /// Handles a snapshot offered by the leader. `vote` is the leader's Raft vote.
    pub(crate) async fn offer(&self, vote: Vote, snapshot: Snapshot) -> OfferOutcome {
        let stale = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            metrics.vote > vote || metrics.last_applied >= snapshot.meta.last_log_id
        };
        if stale {
            // There is nothing to install, so openraft answers immediately.
            return self.notify_raft(vote, snapshot).await;
        }
        let Ok(busy) = Arc::clone(&self.busy).try_lock_owned() else {
            return OfferOutcome::Later(self.under_way());
        };
        let this = self.clone();
        // Use a separate task, so that the installation survives a timeout or a dropped connection.
        let mut work = tokio::spawn(async move {
            let offered = this.install(vote, snapshot).await;
            drop(busy);
            offered
        });
        match tokio::time::timeout(self.time_limit, &mut work).await {
            Ok(Ok(offered)) => offered,
            Ok(Err(error)) => OfferOutcome::Stopped(format!("the installation ended: {error}")),
            Err(_) => OfferOutcome::Later(self.under_way()),
        }
    }

    fn under_way(&self) -> String {
        let installing = *self.signals.installing.borrow();
        installing.map_or_else(|| "installing".to_owned(), |position| format!("installing {position}"))
    }

    async fn install(&self, vote: Vote, snapshot: Snapshot) -> OfferOutcome {
        let position = snapshot.meta.last_log_id.map(position_from_raft);
        let bytes = snapshot.clone();
        tracing::info!(?position, "the leader has purged entries that this node needs; installing its snapshot");
        let prepared =
            self.raft.with_state_machine(move |machine| Box::pin(async move { machine.prepare(&bytes).await }));
        match prepared.await {
            Ok(Ok(())) => self.notify_raft(vote, snapshot).await,
            Ok(Err(InstallError::Interrupted(why))) => {
                tracing::warn!(?position, why, "failed to install the snapshot; will retry when it is offered again");
                OfferOutcome::Later(why)
            }
            Ok(Err(InstallError::Fatal(fatal))) => OfferOutcome::Stopped(fatal.to_string()),
            Err(fatal) => self.ended(&fatal.to_string()),
        }
    }

    /// Called when a shutdown or an application panic stops the state machine during a snapshot installation. Reports a
    /// panic immediately, because openraft would not notice it until the next entry is applied.
    fn ended(&self, why: &str) -> OfferOutcome {
        let story = Fatal::new(format!("the state machine ended while a snapshot was being installed ({why})"));
        if !*self.signals.stop.borrow() {
            self.signals.failed.send_if_modified(|failed| failed.is_none() && failed.replace(story.clone()).is_none());
        }
        OfferOutcome::Stopped(story.to_string())
    }

    async fn notify_raft(&self, vote: Vote, snapshot: Snapshot) -> OfferOutcome {
        match self.raft.install_full_snapshot(vote, snapshot).await {
            Ok(response) => OfferOutcome::Answer(response),
            Err(fatal) => OfferOutcome::Stopped(fatal.to_string()),
        }
    }
}
