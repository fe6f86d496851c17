//! [`Consensus`]: the handle of a running replica.

mod compact;
#[cfg(test)]
mod crash;
#[cfg(test)]
mod hung_disk;
mod leadership;
mod members;
#[cfg(feature = "testing")]
mod observe;
#[cfg(test)]
mod replication;
#[cfg(test)]
mod shutdown;
mod silence;
mod start;
mod succession;

use std::fmt;
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use openraft::ReadPolicy;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::errors::{ClientWriteError, ForwardReason, ForwardToLeader, LinearizableReadError, RaftError};
use openraft::impls::ProgressResponder;
use openraft::impls::leader_id_adv::LeaderId;
use openraft::raft::{ClientWriteResponse, ClientWriteResult};
use tamga_platform::planted;
use tokio::sync::{Semaphore, SemaphorePermit, watch};

use crate::config::Config;
use crate::error::{Fatal, ProposeError, ReadError};
use crate::network::{BlockedPeers, Gate, LastHeard, PeerConnections, RaftServer, ReadIndex, Service};
use crate::raft::{
    Installer, Local, Payload, ProposalOutcome, Raft, Signals, TypeConfig, leader_of, position_from_raft, status_of,
};
use crate::types::{AppliedProposal, LogPosition, MESSAGE_BYTES_MAX, Member, NodeId, PAYLOAD_BYTES_MAX, Role, Status};
use crate::wal::Wal;

#[cfg(feature = "testing")]
pub use observe::EntrySeen;

/// A handle to a running replica. Clones are cheap and refer to the same replica.
///
/// The replica runs until [`shutdown`](Self::shutdown), a fatal error or the end of the async runtime. Dropping the
/// handles does not stop it.
#[derive(Clone)]
pub struct Consensus(Arc<OpaqueReplica>);

/// Hides openraft's types from the compiler's proofs of `Send` and `Sync`, which otherwise slow down the build of every
/// crate that holds a [`Consensus`].
type OpaqueReplica = dyn Deref<Target = Replica> + Send + Sync;

struct Replica {
    config: Config,
    raft: Raft,
    wal: Wal,
    peers: PeerConnections,
    installer: Installer,
    status: watch::Receiver<Status>,
    roles: watch::Receiver<Status>,
    local: Local,
    blocked_peers: BlockedPeers,
    held: watch::Sender<bool>,
    unfit: watch::Sender<bool>,
    /// The number of open streams on which leaders send entries to this replica.
    streams: watch::Sender<usize>,
    last_heard: LastHeard,
    newest_leader: watch::Sender<Option<(u64, NodeId)>>,
    log_was_new: bool,
    /// While this flag is set, the replica does not respond to any peer. Once cleared, the flag is never set again.
    apart: Arc<AtomicBool>,
    signals: Signals,
    fatal: watch::Receiver<Option<Fatal>>,
    /// Limits the memory held by pending proposals. One permit is one KiB.
    queue_permits: Semaphore,
}

/// How long this replica ignores a leader after refusing one of its proposals, as a multiple of the maximum election
/// timeout.
const SHUN_FACTOR: u64 = 4;
/// The memory limit for this node's pending proposals, in KiB.
const QUEUE_KIB_MAX: u32 = 64 * 1024;

impl fmt::Debug for Consensus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Consensus").field("node", &self.0.config.node).finish_non_exhaustive()
    }
}

impl Consensus {
    /// Returns the gRPC service that peers call. Mount it on the peer listener.
    ///
    /// The listener must put the connection's [`PeerIdentity`](crate::PeerIdentity) into each request's extensions.
    ///
    /// It must also set `TCP_NODELAY` on accepted connections, or each write takes 44 ms. tonic does not set this
    /// option when it is given a stream of connections.
    ///
    /// Messages can be up to 16 MiB, so the listener should allow HTTP/2 windows of a few MiB
    /// (`initial_stream_window_size`).
    #[must_use]
    pub fn raft_service(&self) -> RaftServer<Service> {
        RaftServer::new(self.service())
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX)
    }

    /// Returns whether the Raft log had never been written to before this replica opened it. If so, the replica had not
    /// yet voted, or received or acknowledged any entry.
    #[must_use]
    pub fn log_was_new(&self) -> bool {
        self.0.log_was_new
    }

    /// Returns whether this replica is still waiting for permission to join the cluster (see
    /// [`Config::apart_while_new`](crate::Config::apart_while_new)). While it waits, it ignores its peers, starts no
    /// elections and makes no proposals.
    #[must_use]
    pub fn is_apart(&self) -> bool {
        self.0.apart.load(Ordering::SeqCst)
    }

    /// Lets this replica participate in the cluster from now on. Idempotent.
    pub fn take_part(&self) {
        self.0.apart.store(false, Ordering::SeqCst);
    }

    /// Proposes a payload and waits until this node has applied it. Only the leader accepts proposals.
    ///
    /// # Errors
    /// Fails if the proposal is refused or its outcome is unknown. Each [`ProposeError`] variant says whether the
    /// payload may still be committed.
    pub async fn propose(&self, payload: Bytes) -> Result<AppliedProposal, ProposeError> {
        let _permit = self.reserve_memory(payload.len()).await?;
        let written = tokio::time::timeout(self.time_limit(), self.0.raft.client_write(Payload(payload))).await;
        to_applied_proposal(written.map_err(|_| self.timeout_error())?.map_err(|error| self.propose_error(error))?)
    }

    /// Like [`propose`](Self::propose), for a payload that is only valid in `term`. If the leader has since been
    /// deposed and re-elected, it is in a later term and refuses the payload.
    ///
    /// # Errors
    /// The same as [`propose`](Self::propose). The leader named in `NotLeader` may be this replica.
    pub async fn propose_in(&self, term: u64, payload: Bytes) -> Result<AppliedProposal, ProposeError> {
        let _permit = self.reserve_memory(payload.len()).await?;
        let written = async {
            let (responder, written) = ProgressResponder::<TypeConfig, ClientWriteResult<TypeConfig>>::complete_only();
            let leader = LeaderId { term, node_id: self.0.config.node.0 };
            let taken = self.0.raft.write(Payload(payload)).with_leader(leader).responder(responder).await;
            taken.map_err(|fatal| self.fatal(&fatal))?;
            // A dropped responder means that consensus has stopped. The next proposal gets the reason.
            let written = written.await.map_err(|_| ProposeError::Unknown("consensus has ended".to_owned()))?;
            written.map_err(|error| self.propose_error(RaftError::APIError(error)))
        };
        to_applied_proposal(tokio::time::timeout(self.time_limit(), written).await.map_err(|_| self.timeout_error())??)
    }

    /// Checks that a proposal can be accepted now, and reserves memory for its payload.
    async fn reserve_memory(&self, bytes: usize) -> Result<SemaphorePermit<'_>, ProposeError> {
        let max = PAYLOAD_BYTES_MAX;
        if bytes > max {
            return Err(ProposeError::TooLarge { bytes, max });
        }
        if let Some(fatal) = self.failure() {
            return Err(fatal.into());
        }
        if self.0.local.is_deposed(&self.0.raft.metrics().borrow_watched()) {
            return Err(ProposeError::NotLeader { leader: None });
        }
        if self.0.local.disk_space().low {
            return Err(ProposeError::Unavailable("the disk that holds the log is nearly full".to_owned()));
        }
        let kib = u32::try_from(bytes / 1024 + 1).unwrap_or(QUEUE_KIB_MAX);
        match tokio::time::timeout(self.time_limit(), self.0.queue_permits.acquire_many(kib)).await {
            Ok(Ok(queue_permits)) => Ok(queue_permits),
            _ => Err(ProposeError::Unavailable("too many proposals are waiting".to_owned())),
        }
    }

    /// Returns the timeout for a proposal. The timeout is applied twice: once while reserving memory, and again while
    /// waiting for the outcome.
    fn time_limit(&self) -> Duration {
        Duration::from_millis(self.0.config.propose_timeout_ms)
    }

    fn timeout_error(&self) -> ProposeError {
        ProposeError::Unknown(format!("not applied within {:?}", self.time_limit()))
    }

    fn propose_error(&self, error: RaftError<TypeConfig, ClientWriteError<TypeConfig>>) -> ProposeError {
        match error {
            RaftError::APIError(ClientWriteError::ForwardToLeader(forward)) => match forward.reason {
                ForwardReason::NotLeader => ProposeError::NotLeader { leader: self.leader(&forward) },
                ForwardReason::LeadershipTransfer => {
                    ProposeError::Unavailable("leadership is being handed over".to_owned())
                }
                ForwardReason::LeaseExpired => ProposeError::Unavailable("no quorum answers this leader".to_owned()),
            },
            // The entry was discarded here, but another leader may have committed it.
            RaftError::APIError(error) => ProposeError::Unknown(error.to_string()),
            RaftError::Fatal(fatal) => self.fatal(&fatal).into(),
        }
    }

    /// Returns the commit position as of this call, after waiting until this node has applied the log up to it.
    /// Followers and learners get the position from the leader.
    ///
    /// # Errors
    /// Returns a [`ReadError`] if no leader confirms the position, the wait times out or consensus has stopped. The
    /// caller may retry.
    pub async fn read_barrier(&self) -> Result<LogPosition, ReadError> {
        if planted::is("read-without-barrier")
            && let Some(applied) = self.status().applied
        {
            return Ok(applied);
        }
        let patience = Duration::from_millis(self.0.config.read_timeout_ms);
        let read = tokio::time::timeout(patience, self.read_position_applied_boxed()).await;
        read.unwrap_or_else(|_| Err(ReadError::Unavailable(format!("no answer within {patience:?}"))))
    }

    /// Returns whether a leader with a quorum keeps this replica supplied. Unlike [`read_barrier`](Self::read_barrier),
    /// this does not wait for entries that are still on their way.
    #[inline(never)]
    pub fn confirm_leader(&self) -> BoxFuture<'_, bool> {
        Box::pin(async move {
            if self.leads_quorum() {
                return true;
            }
            let Ok(position) = self.read_position().await else { return false };
            self.status().applied.is_some_and(|applied| applied.index >= position.index)
                || self.leader_id().is_some_and(|leader| self.hears(leader))
        })
    }

    /// Returns whether this replica leads, and a quorum has recently acknowledged its heartbeats. This costs no
    /// traffic, but proves nothing about the present, so a read must not rely on it.
    #[must_use]
    pub fn leads_quorum(&self) -> bool {
        let status = self.status();
        let is_recent = |age_ms| Duration::from_millis(age_ms) < self.0.config.silence_max();
        status.role == Role::Leader && status.quorum_ack_age_ms.is_some_and(is_recent)
    }

    #[cfg(test)]
    pub(crate) fn count_streams(&self) -> usize {
        *self.0.streams.borrow()
    }

    /// Returns whether `leader` is this replica's leader, and has recently sent it entries or a heartbeat.
    #[must_use]
    pub fn hears(&self, leader: NodeId) -> bool {
        self.leader_id() == Some(leader) && self.0.last_heard.hears(leader)
    }

    /// Boxes the future of `read_position_applied`. openraft's future is deeply nested. Without boxing, it would bloat
    /// every submission's future and push callers over the compiler's recursion limit.
    #[inline(never)]
    fn read_position_applied_boxed(&self) -> BoxFuture<'_, Result<LogPosition, ReadError>> {
        Box::pin(self.read_position_applied())
    }

    async fn read_position_applied(&self) -> Result<LogPosition, ReadError> {
        let position = self.read_position().await?;
        let applied = self.0.raft.wait(None).applied_index_at_least(Some(position.index), "read barrier").await;
        match applied {
            Ok(_) => Ok(position),
            Err(error) => Err(self.failure().unwrap_or_else(|| Fatal::new(error.to_string())).into()),
        }
    }

    /// Returns the log position up to which a replica must apply entries to see everything committed so far. The leader
    /// supplies the position once a quorum has confirmed that it is still the leader.
    async fn read_position(&self) -> Result<LogPosition, ReadError> {
        let forward = match self.0.raft.get_read_linearizer(ReadPolicy::ReadIndex).await {
            Ok(read) => return Ok(position_from_raft(*read.read_log_id().log_id())),
            Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward))) => forward,
            Err(RaftError::APIError(error)) => return Err(ReadError::Unavailable(error.to_string())),
            Err(RaftError::Fatal(fatal)) => return Err(self.fatal(&fatal).into()),
        };
        let leader = self.leader(&forward);
        let Some(leader) = leader.filter(|leader| leader.id != self.0.config.node) else {
            return Err(ReadError::NotLeader { leader: None });
        };
        match self.0.peers.read_index(&leader).await {
            Ok(ReadIndex::At(position)) => Ok(position),
            Ok(ReadIndex::NotLeader) => Err(ReadError::NotLeader { leader: None }),
            Err(why) => Err(ReadError::Unavailable(why)),
        }
    }

    /// Returns this replica's current status.
    #[must_use]
    pub fn status(&self) -> Status {
        status_of(&self.0.raft.metrics().borrow_watched(), &self.0.local)
    }

    /// Returns the leader's id. This is cheap enough to call for every record, unlike [`status`](Self::status).
    #[must_use]
    pub fn leader_id(&self) -> Option<NodeId> {
        let metrics = self.0.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.current_leader.filter(|_| !self.0.local.is_deposed(&metrics)).map(NodeId)
    }

    /// Returns whether this replica is short of disk space, that is, whether [`status`](Self::status) would report
    /// `disk_low` or `disk_full`.
    #[must_use]
    pub fn lacks_room(&self) -> bool {
        let queue_permits = self.0.local.disk_space();
        queue_permits.low || queue_permits.full
    }

    /// Sets whether the application is currently unable to store committed entries, for example because its file system
    /// is full.
    ///
    /// While `hold` is true, this replica behaves as if its own disk were full ([`Status::disk_full`]). Idempotent and
    /// cheap.
    pub fn hold_entries(&self, hold: bool) {
        self.0.held.send_if_modified(|held| std::mem::replace(held, hold) != hold);
    }

    /// Subscribes to changes of this replica's status.
    #[must_use]
    pub fn watch_status(&self) -> watch::Receiver<Status> {
        self.0.status.clone()
    }

    /// Like [`watch_status`](Self::watch_status), but only reports changes of the role, the term, the leader, the
    /// members and the free disk space. The other fields are stale. Prefer this for a long wait, because the full
    /// status changes several times for each entry.
    #[must_use]
    pub fn watch_roles(&self) -> watch::Receiver<Status> {
        self.0.roles.clone()
    }

    /// Subscribes to fatal errors. The value becomes `Some` when a failure has permanently stopped consensus on this
    /// node, and the process should then exit. It stays `None` after [`shutdown`](Self::shutdown).
    #[must_use]
    pub fn watch_fatal(&self) -> watch::Receiver<Option<Fatal>> {
        self.0.fatal.clone()
    }

    /// Stops this replica. Idempotent.
    ///
    /// Queued log writes and a running apply are completed; a snapshot installation is cancelled. After this returns,
    /// neither the replica nor its application writes anything, so their folders may be reopened.
    pub async fn shutdown(&self) {
        self.0.signals.stop.send_replace(true);
        // This wait is short: the installation is dropped at its next await point.
        let mut installing = self.0.local.installing.clone();
        let _ended = installing.wait_for(Option::is_none).await.is_ok();
        if let Err(error) = self.0.raft.shutdown().await {
            tracing::warn!(%error, "consensus did not stop cleanly");
        }
        // openraft has stopped, but its state machine may still be running.
        self.0.signals.over.send_replace(true);
        self.0.signals.writers.closed().await;
        // An error means that the log was already closed, or that its failure was already reported.
        let _ = self.0.wal.close().await;
    }

    pub(crate) fn service(&self) -> Service {
        let Config { cluster, node, require_peer_identity, election_ms_max, .. } = self.0.config;
        let gate = Gate {
            roles: self.watch_roles(),
            cluster,
            node,
            require_peer_identity,
            local: self.0.local.clone(),
            apart: Arc::clone(&self.0.apart),
            blocked_peers: self.0.blocked_peers.clone(),
            observer: self.0.config.observer.clone(),
            streams: self.0.streams.clone(),
            last_heard: self.0.last_heard.clone(),
            newest_leader: self.0.newest_leader.clone(),
            shun_for: Duration::from_millis(election_ms_max.saturating_mul(SHUN_FACTOR)),
        };
        Service::new(self.0.raft.clone(), self.0.installer.clone(), gate)
    }

    fn failure(&self) -> Option<Fatal> {
        self.0.fatal.borrow().clone()
    }

    /// Converts openraft's fatal error to a `Fatal`. If an underlying failure was recorded, returns that instead.
    fn fatal(&self, fatal: &openraft::errors::Fatal<TypeConfig>) -> Fatal {
        self.failure().unwrap_or_else(|| Fatal::new(fatal.to_string()))
    }

    fn leader(&self, forward: &ForwardToLeader<TypeConfig>) -> Option<Member> {
        match (forward.leader_id, &forward.leader_node) {
            (Some(id), Some(node)) => Some(Member { id: NodeId(id), address: node.addr.clone() }),
            _ => {
                let metrics = self.0.raft.metrics();
                leader_of(&metrics.borrow_watched().clone())
            }
        }
    }
}

fn to_applied_proposal(written: ClientWriteResponse<TypeConfig>) -> Result<AppliedProposal, ProposeError> {
    match written.data {
        ProposalOutcome::Applied(response) => {
            Ok(AppliedProposal { position: position_from_raft(written.log_id), response })
        }
        ProposalOutcome::Superseded => Err(ProposeError::Unknown("it came by another replica's snapshot".to_owned())),
    }
}
