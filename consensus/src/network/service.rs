//! The server side of the peer protocol. It checks the sender of each message, then passes the message to openraft.

use std::collections::BTreeMap;
use std::fmt;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::{Stream, StreamExt, stream};
use openraft::ReadPolicy;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::errors::{LinearizableReadError, RaftError};
use openraft::raft::{AppendEntriesRequest, VoteResponse};
use tokio::sync::watch;
use tokio::time::Instant;
use tonic::{Request, Response, Status, Streaming};

use super::heartbeat::{RepeatExpander, add_repeats_header};
use super::proto::{self, raft_server};
use super::wire;
use crate::application::Observer;
use crate::error::DecodeError;
use crate::raft::{EntryPayload, Installer, Local, OfferOutcome, Raft, TypeConfig, Vote, position_from_raft};
use crate::types::{self, ClusterId, NodeId, PeerIdentity, Role};

/// How long a voter may take to notice what a candidate has noticed, and how often it checks meanwhile.
const NOTICE_WITHIN: Duration = Duration::from_millis(50);
const NOTICE_EVERY: Duration = Duration::from_millis(2);

/// The server side of the peer protocol, created by [`Consensus::raft_service`](crate::Consensus::raft_service).
#[derive(Clone)]
pub struct Service {
    raft: Raft,
    installer: Installer,
    gate: Gate,
}

impl fmt::Debug for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Service").field("gate", &self.gate).finish_non_exhaustive()
    }
}

impl Service {
    pub(crate) const fn new(raft: Raft, installer: Installer, gate: Gate) -> Self {
        Self { raft, installer, gate }
    }

    /// Returns whether this replica still hears a leader other than the candidate, once it has had time to notice that
    /// the leader has exited. The candidate may have noticed first, and would otherwise have to wait for its next try.
    async fn keeps_hearing_another_leader(&self, candidate: NodeId) -> bool {
        let deadline = Instant::now() + NOTICE_WITHIN;
        while self.hears_another_leader(candidate) {
            if Instant::now() >= deadline {
                return true;
            }
            tokio::time::sleep(NOTICE_EVERY).await;
        }
        false
    }

    fn hears_another_leader(&self, candidate: NodeId) -> bool {
        let leader = self.raft.metrics().borrow_watched().current_leader.map(NodeId);
        leader
            .is_some_and(|leader| ![candidate, self.gate.node].contains(&leader) && self.gate.last_heard.hears(leader))
    }
}

/// Decides which incoming messages reach openraft.
#[derive(Debug, Clone)]
pub(crate) struct Gate {
    pub(crate) cluster: ClusterId,
    pub(crate) node: NodeId,
    pub(crate) require_peer_identity: bool,
    pub(crate) local: Local,
    /// Set until this replica is allowed to take part in the cluster. While the flag is set, the replica does not
    /// answer its peers.
    pub(crate) apart: Arc<AtomicBool>,
    pub(crate) blocked_peers: BlockedPeers,
    /// Checks the payloads that a leader proposes.
    pub(crate) observer: Option<Arc<dyn Observer>>,
    /// The number of open streams on which leaders send entries or heartbeats to this replica.
    pub(crate) streams: watch::Sender<usize>,
    pub(crate) last_heard: LastHeard,
    pub(crate) roles: watch::Receiver<types::Status>,
    /// Publishes the term and id of the newest leader to [`Local::newest_leader`].
    pub(crate) newest_leader: watch::Sender<Option<(u64, NodeId)>>,
    /// How long this replica blocks a leader after refusing one of its proposals. This is long enough for the other
    /// replicas to elect a new leader.
    pub(crate) shun_for: Duration,
}

/// The nodes whose entries and vote requests are refused, each with the time at which the block expires.
#[derive(Debug, Clone, Default)]
pub(crate) struct BlockedPeers(Arc<Mutex<BTreeMap<NodeId, Instant>>>);

impl BlockedPeers {
    pub(crate) fn set(&self, node: NodeId, until: Instant) {
        let mut blocked_peers = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        blocked_peers.retain(|_, until| Instant::now() < *until);
        blocked_peers.insert(node, until);
    }

    fn holds(&self, node: NodeId) -> bool {
        let blocked_peers = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        blocked_peers.get(&node).is_some_and(|until| Instant::now() < *until)
    }
}

/// Tracks when entries or heartbeats last arrived from each replica.
///
/// openraft's leader lease prevents needless elections. Once `end_lease` has been called, openraft does not renew the
/// lease until the next vote. In the meantime, this replica refuses vote requests for as long as it keeps hearing from
/// its leader.
#[derive(Debug, Clone)]
pub(crate) struct LastHeard {
    silence_max: Duration,
    heard: Arc<Mutex<BTreeMap<NodeId, LastMessage>>>,
}

#[derive(Debug, Clone, Copy)]
struct LastMessage {
    at: Instant,
    /// Whether the replica is presumed dead. Its next message clears this.
    lost: bool,
}

impl LastHeard {
    pub(crate) fn new(silence_max: Duration) -> Self {
        Self { silence_max, heard: Arc::default() }
    }

    fn with_entry<T>(&self, node: NodeId, update: impl FnOnce(&mut LastMessage) -> T) -> T {
        let mut heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        update(heard.entry(node).or_insert(LastMessage { at: Instant::now(), lost: false }))
    }

    fn hear(&self, node: NodeId) {
        self.with_entry(node, |heard| *heard = LastMessage { at: Instant::now(), lost: false });
    }

    /// Returns the time since the last message from `node`. If it has never sent one, the time is measured from the
    /// first call to this method.
    pub(crate) fn silence(&self, node: NodeId) -> Duration {
        self.with_entry(node, |heard| heard.at.elapsed())
    }

    /// Returns whether `node` was heard from recently and has not been presumed dead since.
    pub(crate) fn hears(&self, node: NodeId) -> bool {
        self.with_entry(node, |heard| !heard.lost && heard.at.elapsed() < self.silence_max)
    }

    /// Marks `node` as presumed dead until its next append or heartbeat arrives.
    pub(crate) fn lose(&self, node: NodeId) {
        self.with_entry(node, |heard| heard.lost = true);
    }
}

impl Gate {
    /// Returns the authenticated identity of the request's connection, if it has one.
    fn identity<T>(&self, request: &Request<T>) -> Result<Option<NodeId>, Status> {
        match request.extensions().get::<PeerIdentity>() {
            Some(PeerIdentity(node)) => Ok(Some(*node)),
            None if self.require_peer_identity => {
                Err(Status::permission_denied("the connection does not prove which node it comes from"))
            }
            None => Ok(None),
        }
    }

    /// Checks that a message is addressed to this cluster and node, and returns its sender. If the connection is
    /// authenticated, the sender must match `identity`.
    fn admit(&self, identity: Option<NodeId>, envelope: Option<&proto::Envelope>) -> Result<NodeId, Status> {
        let envelope = envelope.ok_or_else(|| Status::invalid_argument("envelope is missing"))?;
        if envelope.cluster[..] != self.cluster.0 {
            return Err(Status::permission_denied(format!("this node belongs to cluster {}", self.cluster)));
        }
        if envelope.target != self.node.0 {
            let what = format!("this is {}, the message is for {}", self.node, NodeId(envelope.target));
            return Err(Status::permission_denied(what));
        }
        let sender = NodeId(envelope.sender);
        if let Some(proven) = identity.filter(|proven| *proven != sender) {
            let what = format!("the connection is {proven}'s, the message names {sender}");
            return Err(Status::permission_denied(what));
        }
        // Behave as if unreachable, so that no vote or acknowledgement is sent.
        if self.apart.load(Ordering::SeqCst) {
            return Err(Status::unavailable("this replica takes no part yet"));
        }
        Ok(sender)
    }

    /// Refuses the request if its sender is currently blocked. To the sender, this replica appears unreachable.
    fn refuse_if_blocked(&self, sender: NodeId) -> Result<(), Status> {
        if self.blocked_peers.holds(sender) {
            return Err(Status::unavailable(format!("{sender} is shunned here for a while: see this node's log")));
        }
        Ok(())
    }

    /// Records that a request from `leader` in `term` is being passed to openraft.
    fn record_leader(&self, term: u64, leader: NodeId) {
        self.newest_leader.send_if_modified(|newest| {
            let before = *newest;
            *newest = before.max(Some((term, leader)));
            *newest != before
        });
    }

    /// Passes each payload that `sender` proposes in its own term to the `Observer` hook for validation.
    ///
    /// Entries from earlier terms are skipped, as are entries that the sender reports as committed. Refusing a
    /// committed entry would stall this replica forever. The sender's report cannot be verified, so a dishonest leader
    /// can bypass the check.
    fn check_proposals(&self, sender: NodeId, request: &AppendEntriesRequest<TypeConfig>) -> Result<(), Status> {
        let Some(observer) = &self.observer else { return Ok(()) };
        let committed = request.leader_commit.map(|id| id.index);
        for entry in &request.entries {
            let position = position_from_raft(entry.log_id);
            let is_new = (position.leader, position.term) == (sender, request.vote.leader_id.term);
            let EntryPayload::Normal(payload) = &entry.payload else { continue };
            if !is_new || Some(position.index) <= committed {
                continue;
            }
            if let Err(why) = observer.check(position, &payload.0) {
                tracing::error!(%position, why, "rejected an entry from the leader; blocking the leader for a while");
                self.blocked_peers.set(sender, Instant::now() + self.shun_for);
                return Err(Status::unavailable(format!("{position} is refused: {why}")));
            }
        }
        Ok(())
    }

    /// Refuses a request that needs disk space while the disk is full. The leader treats this replica as unreachable,
    /// continues without it and retries later.
    fn check_disk_space(&self) -> Result<(), Status> {
        if self.local.disk_space().full {
            Err(Status::unavailable("the disk that holds the log is full"))
        } else {
            Ok(())
        }
    }
}

/// Checks that `vote` belongs to `sender`. No node may send another node's vote.
fn own(sender: NodeId, vote: &Vote) -> Result<(), Status> {
    let owner = NodeId(vote.leader_id.node_id);
    if owner == sender {
        return Ok(());
    }
    Err(Status::permission_denied(format!("{sender} sent a ballot of {owner}")))
}

fn malformed(error: DecodeError) -> Status {
    Status::invalid_argument(error.to_string())
}

fn stopped(error: impl fmt::Display) -> Status {
    Status::unavailable(format!("consensus on this node has stopped: {error}"))
}

/// A guard that counts an append stream as open until it is dropped.
struct OpenStreamGuard(watch::Sender<usize>);

impl OpenStreamGuard {
    fn new(streams: watch::Sender<usize>) -> Self {
        streams.send_modify(|open| *open += 1);
        Self(streams)
    }
}

impl Drop for OpenStreamGuard {
    fn drop(&mut self) {
        self.0.send_modify(|open| *open = open.saturating_sub(1));
    }
}

type ReplyStream = Pin<Box<dyn Stream<Item = Result<proto::AppendStreamReply, Status>> + Send>>;

#[tonic::async_trait]
impl raft_server::Raft for Service {
    async fn append(&self, request: Request<proto::AppendRequest>) -> Result<Response<proto::AppendReply>, Status> {
        let identity = self.gate.identity(&request)?;
        let request = checked_append(&self.gate, identity, request.into_inner())?;
        let last = wire::last_log_id(&request);
        let response = self.raft.append_entries(request).await.map_err(stopped)?;
        Ok(Response::new(wire::append_reply(response, last)))
    }

    type AppendStreamStream = ReplyStream;

    async fn append_stream(
        &self,
        request: Request<Streaming<proto::AppendRequest>>,
    ) -> Result<Response<ReplyStream>, Status> {
        let identity = self.gate.identity(&request)?;
        let gate = self.gate.clone();
        // The error that ended the input early. It is sent after the replies to the earlier requests.
        let refusal = Arc::new(Mutex::new(None));
        let slot = Arc::clone(&refusal);
        let open = OpenStreamGuard::new(gate.streams.clone());
        let mut repeats = RepeatExpander::default();
        let input = request.into_inner().map(move |message| {
            // Move the guard into the closure, so that it is dropped with the stream.
            let _ = &open;
            checked_append(&gate, identity, repeats.expand(message?))
        });
        // A leader keeps its streams open, and they must not hold up this node's shutdown.
        let mut roles = self.gate.roles.clone();
        let has_stopped = async move { drop(roles.wait_for(|status| status.role == Role::Stopped).await) };
        let input = input.take_until(has_stopped).scan(slot, |slot, checked| {
            let good = checked.map_err(|status| *slot.lock().unwrap_or_else(PoisonError::into_inner) = Some(status));
            std::future::ready(good.ok())
        });
        let replies = self.raft.stream_append(input.fuse()).map(|result| match result {
            Ok(result) => Ok(wire::stream_reply(result)),
            Err(fatal) => Err(stopped(fatal)),
        });
        let roles = self.gate.roles.clone();
        let end = stream::once(async move {
            let refusal = refusal.lock().unwrap_or_else(PoisonError::into_inner).take();
            refusal.or_else(|| (roles.borrow().role == Role::Stopped).then(|| stopped("it takes no more entries")))
        });
        let end = end.filter_map(|refusal| std::future::ready(refusal.map(Err)));
        let mut response = Response::<ReplyStream>::new(Box::pin(replies.chain(end)));
        add_repeats_header(response.metadata_mut());
        Ok(response)
    }

    async fn vote(&self, request: Request<proto::VoteRequest>) -> Result<Response<proto::VoteReply>, Status> {
        let identity = self.gate.identity(&request)?;
        let request = request.into_inner();
        let sender = self.gate.admit(identity, request.envelope.as_ref())?;
        self.gate.refuse_if_blocked(sender)?;
        let pre_vote = request.pre_vote;
        let vote = self.raft.metrics().borrow_watched().vote;
        let request = wire::vote_request_back(request, vote).map_err(malformed)?;
        own(sender, &request.vote)?;
        if request.leadership_transfer_from.is_none() && self.keeps_hearing_another_leader(sender).await {
            return Ok(Response::new(wire::vote_reply(VoteResponse::new(vote, None, false))));
        }
        #[cfg(feature = "testing")]
        let request = blind_to_logs(request);
        let response = if pre_vote { self.raft.pre_vote(request).await } else { self.raft.vote(request).await };
        Ok(Response::new(wire::vote_reply(response.map_err(stopped)?)))
    }

    async fn snapshot(
        &self,
        request: Request<proto::SnapshotRequest>,
    ) -> Result<Response<proto::SnapshotReply>, Status> {
        let identity = self.gate.identity(&request)?;
        let request = request.into_inner();
        let sender = self.gate.admit(identity, request.envelope.as_ref())?;
        let (vote, snapshot) = wire::snapshot_request_back(request).map_err(malformed)?;
        own(sender, &vote)?;
        self.gate.check_disk_space()?;
        match self.installer.offer(vote, snapshot).await {
            OfferOutcome::Answer(response) => Ok(Response::new(wire::snapshot_reply(&response))),
            OfferOutcome::Later(why) => Err(Status::unavailable(why)),
            OfferOutcome::Stopped(why) => Err(stopped(why)),
        }
    }

    async fn transfer_leader(
        &self,
        request: Request<proto::TransferLeaderRequest>,
    ) -> Result<Response<proto::TransferLeaderReply>, Status> {
        let identity = self.gate.identity(&request)?;
        let request = request.into_inner();
        let sender = self.gate.admit(identity, request.envelope.as_ref())?;
        let request = wire::transfer_request_back(request).map_err(malformed)?;
        own(sender, request.from_leader())?;
        self.gate.last_heard.lose(sender);
        let response = self.raft.handle_transfer_leader(request).await.map_err(stopped)?;
        Ok(Response::new(wire::transfer_reply(response)))
    }

    async fn read_index(
        &self,
        request: Request<proto::ReadIndexRequest>,
    ) -> Result<Response<proto::ReadIndexReply>, Status> {
        let identity = self.gate.identity(&request)?;
        self.gate.admit(identity, request.get_ref().envelope.as_ref())?;
        let mut reply = proto::ReadIndexReply::default();
        match self.raft.get_read_linearizer(ReadPolicy::ReadIndex).await {
            Ok(read) => reply.position = Some(wire::position(*read.read_log_id().log_id())),
            Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward))) => {
                reply.leader = forward.leader_id;
            }
            Err(RaftError::APIError(error)) => reply.unavailable = error.to_string(),
            Err(RaftError::Fatal(fatal)) => return Err(stopped(fatal)),
        }
        Ok(Response::new(reply))
    }

    async fn health(&self, request: Request<proto::HealthRequest>) -> Result<Response<proto::HealthReply>, Status> {
        let identity = self.gate.identity(&request)?;
        self.gate.admit(identity, request.get_ref().envelope.as_ref())?;
        // After consensus has failed, the process keeps listening for a while but can no longer lead.
        self.raft.metrics().borrow_watched().running_state.clone().map_err(stopped)?;
        let local = &self.gate.local;
        let installing = local.installing.borrow().is_some();
        Ok(Response::new(proto::HealthReply { roomy: !local.disk_space().low && !*local.unfit.borrow(), installing }))
    }
}

/// A deliberate bug for the simulator to find: it makes every Raft candidate's log look longer than this replica's.
#[cfg(feature = "testing")]
fn blind_to_logs(request: openraft::raft::VoteRequest<TypeConfig>) -> openraft::raft::VoteRequest<TypeConfig> {
    if !tamga_platform::planted::is("election-ignores-logs") {
        return request;
    }
    let last = types::LogPosition { term: request.vote.leader_id.term, leader: NodeId(0), index: u64::MAX / 2 };
    let last = Some(crate::raft::position_to_raft(last));
    openraft::raft::VoteRequest { last_log_id: last, ..request }
}

/// Returns whether an append request's commit position comes from a newer leader than the sender.
///
/// No correct leader sends one. A follower that still has the old vote would apply stale entries that the new leader
/// has replaced.
fn has_later_commit(request: &AppendEntriesRequest<TypeConfig>) -> bool {
    request.leader_commit.is_some_and(|commit| commit.leader_id > request.vote.leader_id)
}

fn checked_append(
    gate: &Gate,
    identity: Option<NodeId>,
    message: proto::AppendRequest,
) -> Result<AppendEntriesRequest<TypeConfig>, Status> {
    let sender = gate.admit(identity, message.envelope.as_ref())?;
    gate.refuse_if_blocked(sender)?;
    let request = wire::append_request_back(message).map_err(malformed)?;
    own(sender, &request.vote)?;
    if has_later_commit(&request) {
        return Err(Status::invalid_argument("the commit belongs to a later leader than the vote"));
    }
    gate.last_heard.hear(sender);
    if !request.entries.is_empty() {
        gate.check_disk_space()?;
        gate.check_proposals(sender, &request)?;
    }
    gate.record_leader(request.vote.leader_id.term, sender);
    Ok(request)
}
