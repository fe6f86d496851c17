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
mod shutdown;
mod silence;
mod start;
mod succession;

use std::fmt;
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
use crate::network::{Gate, LastHeard, Peers, RaftServer, ReadIndex, Service, Shunned};
use crate::raft::{
    Answer, Installer, Local, Payload, Raft, Signals, TypeConfig, leader_of, position_from_raft, status_of,
};
use crate::types::{Accepted, LogPosition, MESSAGE_BYTES_MAX, Member, NodeId, PAYLOAD_BYTES_MAX, Status};
use crate::wal::Wal;

#[cfg(feature = "testing")]
pub use observe::EntrySeen;

/// A running replica. Cheap to clone; all clones are the same replica. It runs until [`shutdown`](Self::shutdown), a
/// fatal error or the end of the async runtime: dropping the handles does not stop it.
#[derive(Clone)]
pub struct Consensus(Arc<Inner>);

struct Inner {
    config: Config,
    raft: Raft,
    wal: Wal,
    peers: Peers,
    installer: Installer,
    status: watch::Receiver<Status>,
    local: Local,
    shunned: Shunned,
    held: watch::Sender<bool>,
    unfit: watch::Sender<bool>,
    /// Streams by which leaders send entries to this replica.
    streams: watch::Sender<usize>,
    last_heard: LastHeard,
    newest_leader: watch::Sender<Option<(u64, NodeId)>>,
    log_was_new: bool,
    /// Answers no replica. Only ever goes from true to false.
    apart: Arc<AtomicBool>,
    signals: Signals,
    fatal: watch::Receiver<Option<Fatal>>,
    /// Bounds what proposals hold in memory, in KiB.
    room: Semaphore,
}

/// A leader whose proposal was refused is shunned for so many of the longest silences after which followers stand.
const SHUN_FACTOR: u64 = 4;
/// What proposals of this node may hold in memory, in KiB.
const ROOM_KIB: u32 = 64 * 1024;

impl fmt::Debug for Consensus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Consensus").field("node", &self.0.config.node).finish_non_exhaustive()
    }
}

impl Consensus {
    /// The service that peers call, to be mounted on the listener for peers. That listener puts the
    /// [`PeerIdentity`](crate::PeerIdentity) of the connection into each request's extensions. It must set `TCP_NODELAY`
    /// on accepted connections (tonic does not when it is given a stream of connections; each write then takes 44 ms),
    /// and should allow HTTP/2 windows of a few MiB (`initial_stream_window_size`): messages are up to 16 MiB long.
    #[must_use]
    pub fn raft_service(&self) -> RaftServer<Service> {
        RaftServer::new(self.service())
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX)
    }

    /// Whether nothing had ever been recorded in the log when it was opened: this replica had not voted, acknowledged or
    /// heard of anything.
    #[must_use]
    pub fn log_was_new(&self) -> bool {
        self.0.log_was_new
    }

    /// Whether this replica takes no part yet ([`Config::apart_while_new`](crate::Config::apart_while_new)): it answers
    /// no replica, and having no members it stands for nothing and proposes nothing.
    #[must_use]
    pub fn is_apart(&self) -> bool {
        self.0.apart.load(Ordering::SeqCst)
    }

    /// Takes part from now on. Idempotent.
    pub fn take_part(&self) {
        self.0.apart.store(false, Ordering::SeqCst);
    }

    /// Proposes a payload and waits until this node applied it. Only the leader takes proposals.
    ///
    /// # Errors
    /// [`ProposeError`]; each variant says whether the payload may still be committed.
    pub async fn propose(&self, payload: Bytes) -> Result<Accepted, ProposeError> {
        let _room = self.room_for(payload.len()).await?;
        let written = tokio::time::timeout(self.patience(), self.0.raft.client_write(Payload(payload))).await;
        accepted(written.map_err(|_| self.late())?.map_err(|error| self.propose_error(error))?)
    }

    /// As [`propose`](Self::propose), for a payload that is void in any term but the one it was made for. A leader that was
    /// deposed and elected again meanwhile leads in another one, and refuses it.
    ///
    /// # Errors
    /// As [`propose`](Self::propose); the leader that `NotLeader` names may be this replica.
    pub async fn propose_in(&self, term: u64, payload: Bytes) -> Result<Accepted, ProposeError> {
        let _room = self.room_for(payload.len()).await?;
        let written = async {
            let (responder, written) = ProgressResponder::<TypeConfig, ClientWriteResult<TypeConfig>>::complete_only();
            let leader = LeaderId { term, node_id: self.0.config.node.0 };
            let taken = self.0.raft.write(Payload(payload)).with_leader(leader).responder(responder).await;
            taken.map_err(|fatal| self.fatal(&fatal))?;
            // Without an answer consensus has ended; the next proposal is told why.
            let written = written.await.map_err(|_| ProposeError::Unknown("consensus has ended".to_owned()))?;
            written.map_err(|error| self.propose_error(RaftError::APIError(error)))
        };
        accepted(tokio::time::timeout(self.patience(), written).await.map_err(|_| self.late())??)
    }

    /// Room for a payload among those that are under way, if it can be taken now.
    async fn room_for(&self, bytes: usize) -> Result<SemaphorePermit<'_>, ProposeError> {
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
        if self.0.local.room().low {
            return Err(ProposeError::Unavailable("the disk that holds the log is nearly full".to_owned()));
        }
        let kib = u32::try_from(bytes / 1024 + 1).unwrap_or(ROOM_KIB);
        match tokio::time::timeout(self.patience(), self.0.room.acquire_many(kib)).await {
            Ok(Ok(room)) => Ok(room),
            _ => Err(ProposeError::Unavailable("too many proposals are waiting".to_owned())),
        }
    }

    /// How long a proposal waits for room, and how long for its end.
    fn patience(&self) -> Duration {
        Duration::from_millis(self.0.config.propose_timeout_ms)
    }

    fn late(&self) -> ProposeError {
        ProposeError::Unknown(format!("not applied within {:?}", self.patience()))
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
            // Discarded here, yet another leader may have committed it.
            RaftError::APIError(error) => ProposeError::Unknown(error.to_string()),
            RaftError::Fatal(fatal) => self.fatal(&fatal).into(),
        }
    }

    /// Waits until this node has applied everything that was committed before the call, and returns how far that is.
    /// Works on the leader and, by asking the leader, on followers and learners.
    ///
    /// # Errors
    /// [`ReadError`]; the caller may retry.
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

    /// Boxes openraft's deeply nested future. Inlined, it enlarges every submission's future and makes callers exceed
    /// the compiler's recursion limit.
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

    /// The position up to which a replica must have applied the log to have seen everything committed so far: the leader's,
    /// once a quorum has confirmed that it still leads.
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

    /// This replica's view, now.
    #[must_use]
    pub fn status(&self) -> Status {
        let metrics = self.0.raft.metrics();
        let metrics = metrics.borrow_watched().clone();
        status_of(&metrics, &self.0.local)
    }

    /// The leader's id alone: a whole [`status`](Self::status) is too much to ask for with each record.
    #[must_use]
    pub fn leader_id(&self) -> Option<NodeId> {
        let metrics = self.0.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.current_leader.filter(|_| !self.0.local.is_deposed(&metrics)).map(NodeId)
    }

    /// Whether [`status`](Self::status) says `disk_low` or `disk_full`.
    #[must_use]
    pub fn lacks_room(&self) -> bool {
        let room = self.0.local.room();
        room.low || room.full
    }

    /// Tells consensus whether the caller could no longer store what is committed, for example because another file
    /// system is full. While it is held, this replica behaves as with a full disk of its own
    /// ([`Status::disk_full`]). Idempotent and cheap.
    pub fn hold_entries(&self, hold: bool) {
        self.0.held.send_if_modified(|held| std::mem::replace(held, hold) != hold);
    }

    /// This replica's view as it changes.
    #[must_use]
    pub fn watch_status(&self) -> watch::Receiver<Status> {
        self.0.status.clone()
    }

    /// Becomes `Some` when consensus on this node stopped for good because something failed: the process should exit.
    /// Stays `None` after [`shutdown`](Self::shutdown).
    #[must_use]
    pub fn watch_fatal(&self) -> watch::Receiver<Option<Fatal>> {
        self.0.fatal.clone()
    }

    /// Stops taking part. What was queued for the log is written first, an installation is broken off, and what is
    /// being applied is applied. Idempotent. Afterwards neither this replica nor its application writes any more: its
    /// folders may be opened again.
    pub async fn shutdown(&self) {
        self.0.signals.stop.send_replace(true);
        // An application that is dropped at its next await is soon done.
        let mut installing = self.0.local.installing.clone();
        let _ended = installing.wait_for(Option::is_none).await.is_ok();
        if let Err(error) = self.0.raft.shutdown().await {
            tracing::warn!(%error, "consensus did not stop cleanly");
        }
        // openraft has ended, its state machine perhaps not.
        self.0.signals.over.send_replace(true);
        self.0.signals.writers.closed().await;
        // Already closed, or failed and reported as such.
        let _ = self.0.wal.close().await;
    }

    pub(crate) fn service(&self) -> Service {
        let Config { cluster, node, require_peer_identity, election_ms_max, .. } = self.0.config;
        let gate = Gate {
            cluster,
            node,
            require_peer_identity,
            local: self.0.local.clone(),
            apart: Arc::clone(&self.0.apart),
            shunned: self.0.shunned.clone(),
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

    /// The story behind openraft's end, when we know a better one.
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

fn accepted(written: ClientWriteResponse<TypeConfig>) -> Result<Accepted, ProposeError> {
    match written.data {
        Answer::Applied(response) => Ok(Accepted { position: position_from_raft(written.log_id), response }),
        Answer::Superseded => Err(ProposeError::Unknown("it came by another replica's snapshot".to_owned())),
    }
}
