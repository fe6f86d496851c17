//! The client side of the peer protocol. Short calls have a timeout, and entries travel on a [`Lane`].

use std::collections::BTreeMap;
use std::future::Future;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures::{Stream, StreamExt, stream};
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable};
use openraft::network::{RPCOption, RPCTypes};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse, VoteRequest,
    VoteResponse,
};
use openraft::{BasicNode, OptionalSend, RaftNetworkFactory, RaftNetworkV2};
use tonic::transport::Channel;
use tonic::{Response, Status};

use super::contact::Contact;
use super::dialer::Dialer;
use super::heartbeat::HeartbeatStream;
use super::link::{Lane, Link};
use super::pipeline::Pipeline;
use super::proto::{self, raft_client::RaftClient};
use super::wire;
use crate::error::DecodeError;
use crate::raft::{Snapshot, TypeConfig, Vote, position_from_raft};
use crate::types::{ClusterId, LogPosition, MESSAGE_BYTES_MAX, Member, NodeId};

/// A node's listener pings an idle connection every 20 s. One that has been silent for longer than this may have lost
/// its other end in a power cut, and a vote request must not have to find that out.
const STALE_AFTER: Duration = Duration::from_secs(25);

/// The connections to all peers.
#[derive(Debug, Clone)]
pub(crate) struct PeerConnections(Arc<ConnectionPool>);

#[derive(Debug)]
struct ConnectionPool {
    cluster: ClusterId,
    node: NodeId,
    timeout: Duration,
    dialer: Arc<dyn Dialer>,
    links: Mutex<BTreeMap<NodeId, PeerLink>>,
    contact: Contact,
}

#[derive(Debug, Clone)]
struct PeerLink {
    address: String,
    link: Link,
    entries: Lane,
}

impl PeerConnections {
    pub(crate) fn new(cluster: ClusterId, node: NodeId, timeout: Duration, dialer: Arc<dyn Dialer>) -> Self {
        let links = Mutex::default();
        let contact = Contact::default();
        Self(Arc::new(ConnectionPool { cluster, node, timeout, dialer, links, contact }))
    }

    fn peer(&self, target: &Member) -> Peer {
        let mut links = self.0.links.lock().unwrap_or_else(PoisonError::into_inner);
        let PeerLink { link, entries, .. } = match links.get(&target.id) {
            Some(known) if known.address == target.address && known.link.silence() < STALE_AFTER => known.clone(),
            _ => {
                let link = Link::new(Arc::clone(&self.0.dialer), target.clone(), self.0.timeout);
                let new = PeerLink { address: target.address.clone(), entries: link.open_lane(self.0.timeout), link };
                links.insert(target.id, new.clone());
                new
            }
        };
        drop(links);
        Peer {
            peers: self.clone(),
            target: target.id,
            client: client(link.control()),
            entries: Some(entries),
            heartbeats: None,
        }
    }

    /// Returns whether `member` responds and reports that it is able to lead.
    pub(crate) async fn could_lead(&self, member: &Member) -> bool {
        self.health(member).await.is_some_and(|health| health.roomy && !health.installing)
    }

    /// Returns whether `member` responds at all, whatever the state of its disk.
    pub(crate) async fn answers(&self, member: &Member) -> bool {
        self.health(member).await.is_some()
    }

    async fn health(&self, member: &Member) -> Option<proto::HealthReply> {
        let mut peer = self.peer(member);
        let request = proto::HealthRequest { envelope: Some(peer.envelope()) };
        let reply = tokio::time::timeout(self.0.timeout, peer.client.health(request)).await;
        reply.ok()?.ok().map(Response::into_inner)
    }

    /// Returns whether `member` refuses connections, which means that its process has exited. A timeout does not count
    /// as a refusal.
    pub(crate) async fn refuses_connections(&self, member: &Member) -> bool {
        let dialed = tokio::time::timeout(self.0.timeout, self.0.dialer.dial(member.id, &member.address)).await;
        matches!(dialed, Ok(Err(error)) if error.kind() == std::io::ErrorKind::ConnectionRefused)
    }

    /// Asks `leader` for the Raft log position that this replica must apply before it can serve a linearizable read.
    pub(crate) async fn read_index(&self, leader: &Member) -> Result<ReadIndex, String> {
        let mut peer = self.peer(leader);
        let request = proto::ReadIndexRequest { envelope: Some(peer.envelope()) };
        let call = tokio::time::timeout(self.0.timeout, peer.client.read_index(request));
        let reply = match call.await {
            Ok(Ok(reply)) => reply.into_inner(),
            Ok(Err(status)) => return Err(format!("{leader}: {status}")),
            Err(_) => return Err(format!("{leader} did not answer in {:?}", self.0.timeout)),
        };
        match (reply.position, reply.unavailable) {
            (Some(position), _) => Ok(ReadIndex::At(position_from_raft(wire::log_id(&position)))),
            (None, why) if why.is_empty() => Ok(ReadIndex::NotLeader),
            (None, why) => Err(format!("{leader}: {why}")),
        }
    }
}

/// The leader's reply to a ReadIndex request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReadIndex {
    /// The Raft log position that the requesting replica must apply before it serves the read.
    At(LogPosition),
    /// The node is no longer the leader.
    NotLeader,
}

fn client(channel: Channel) -> RaftClient<Channel> {
    RaftClient::new(channel).max_decoding_message_size(MESSAGE_BYTES_MAX).max_encoding_message_size(MESSAGE_BYTES_MAX)
}

impl RaftNetworkFactory<TypeConfig> for PeerConnections {
    type Network = Peer;

    async fn new_client(&mut self, target: u64, node: &BasicNode) -> Peer {
        self.peer(&Member { id: NodeId(target), address: node.addr.clone() })
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &BasicNode) -> Peer {
        Peer { entries: None, ..self.new_client(target, node).await }
    }
}

/// The client through which openraft calls one peer.
#[derive(Debug)]
pub(crate) struct Peer {
    peers: PeerConnections,
    target: NodeId,
    client: RaftClient<Channel>,
    /// The connection for append streams. It is `None` if this client only sends heartbeats, which are short calls.
    entries: Option<Lane>,
    heartbeats: Option<HeartbeatStream>,
}

impl Peer {
    fn envelope(&self) -> proto::Envelope {
        wire::envelope(self.peers.0.cluster, self.peers.0.node, self.target)
    }

    fn timed_out(&self, action: RPCTypes, timeout: Duration) -> RPCError<TypeConfig> {
        RPCError::Timeout(Timeout { action, id: self.peers.0.node.0, target: self.target.0, timeout })
    }

    /// Returns the timeout for a short call to the peer. openraft's own timeout is just one heartbeat interval, which
    /// is too short for a distant peer or a stalled disk.
    fn time_limit(&self, option: &RPCOption) -> Duration {
        option.soft_ttl().max(self.peers.0.timeout)
    }

    async fn call<T>(
        &self,
        action: RPCTypes,
        timeout: Duration,
        call: impl Future<Output = Result<Response<T>, Status>>,
    ) -> Result<T, RPCError<TypeConfig>> {
        self.record_outcome(action, timeout, tokio::time::timeout(timeout, call).await.ok()).map(Response::into_inner)
    }

    /// Sends one heartbeat. Its stream is kept for the next one, unless the peer rejects it or does not reply in time.
    async fn send_heartbeat(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        timeout: Duration,
    ) -> Result<AppendResult<TypeConfig>, RPCError<TypeConfig>> {
        let heartbeat = wire::append_request(self.envelope(), request);
        let exchange = HeartbeatStream::exchange(self.heartbeats.take(), self.client.clone(), heartbeat);
        let outcome = tokio::time::timeout(timeout, exchange).await.ok();
        let (reply, stream) = self.record_outcome(RPCTypes::AppendEntries, timeout, outcome)?;
        let result = wire::stream_reply_back(reply).map_err(malformed)?;
        self.heartbeats = result.is_ok().then_some(stream);
        Ok(result)
    }

    /// Records whether the peer is reachable, and converts the outcome for openraft. `None` is a timeout.
    fn record_outcome<T>(
        &self,
        action: RPCTypes,
        timeout: Duration,
        outcome: Option<Result<T, Status>>,
    ) -> Result<T, RPCError<TypeConfig>> {
        match outcome {
            Some(Ok(reply)) => {
                self.peers.0.contact.answered(self.target);
                Ok(reply)
            }
            Some(Err(status)) => Err(self.refused(&status)),
            None => {
                self.peers.0.contact.failed(self.target, &"no answer in time");
                Err(self.timed_out(action, timeout))
            }
        }
    }

    fn refused(&self, status: &Status) -> RPCError<TypeConfig> {
        self.peers.0.contact.failed(self.target, status);
        unreachable(status)
    }
}

/// Converts a gRPC error into openraft's "unreachable" error, so that openraft backs off. Retrying faster would not
/// help with any of these errors.
fn unreachable(status: &Status) -> RPCError<TypeConfig> {
    RPCError::Unreachable(Unreachable::from_string(format!("{:?}: {}", status.code(), status.message())))
}

fn malformed(error: DecodeError) -> RPCError<TypeConfig> {
    RPCError::Unreachable(Unreachable::from_string(format!("unusable reply: {error}")))
}

type Replies<'s> = BoxStream<'s, Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>>;

impl RaftNetworkV2<TypeConfig> for Peer {
    type SnapshotData = Bytes;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RPCError<TypeConfig>> {
        let previous = request.prev_log_id;
        let last = wire::last_log_id(&request);
        let message = wire::append_request(self.envelope(), request);
        let mut client = self.client.clone();
        let reply = self.call(RPCTypes::AppendEntries, self.time_limit(&option), client.append(message)).await?;
        wire::append_reply_back(reply, previous, last).map_err(malformed)
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<Replies<'s>, RPCError<TypeConfig>>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        Box::pin(async move {
            let time_limit = self.time_limit(&option);
            let Some(lane) = self.entries.clone() else {
                let replies = stream::unfold((self, input), move |(this, mut input)| async move {
                    let request = input.next().await?;
                    let reply = this.send_heartbeat(request, time_limit).await;
                    Some((reply, (this, input)))
                });
                return Ok(replies.boxed());
            };
            let (mut pipeline, messages) = Pipeline::new(input, self.envelope());
            let mut client = client(lane.channel());
            // The peer opens its replies before it reads a request.
            let opened = pipeline.send_until(lane.transfer(0, client.append_stream(messages))).await.ok();
            let replies = self.record_outcome(RPCTypes::AppendEntries, time_limit, opened)?.into_inner();
            let state = Some(AppendCall { lane, pipeline, replies, time_limit });
            let this = &*self;
            Ok(stream::unfold(state, move |state| this.next_reply(state)).boxed())
        })
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let message = wire::vote_request(self.envelope(), request, false);
        let mut client = self.client.clone();
        let reply = self.call(RPCTypes::Vote, option.soft_ttl(), client.vote(message)).await?;
        wire::vote_reply_back(reply).map_err(malformed)
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let message = wire::vote_request(self.envelope(), request, true);
        let mut client = self.client.clone();
        let reply = self.call(RPCTypes::Vote, option.soft_ttl(), client.vote(message)).await?;
        wire::vote_reply_back(reply).map_err(malformed)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let message = wire::snapshot_request(self.envelope(), &vote, snapshot);
        let mut client = self.client.clone();
        let call = self.call(RPCTypes::InstallSnapshot, option.soft_ttl(), client.snapshot(message));
        tokio::select! {
            biased;
            closed = cancel => Err(closed.into()),
            reply = call => Ok(wire::snapshot_reply_back(reply?).map_err(malformed)?),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RPCError<TypeConfig>> {
        let message = wire::transfer_request(self.envelope(), &request);
        let mut client = self.client.clone();
        let reply = self.call(RPCTypes::TransferLeader, self.time_limit(&option), client.transfer_leader(message));
        wire::transfer_reply_back(reply.await?).map_err(malformed)
    }
}

/// An open gRPC stream that carries append requests to a peer, and the peer's replies.
struct AppendCall<S> {
    lane: Lane,
    pipeline: Pipeline<S>,
    replies: tonic::Streaming<proto::AppendStreamReply>,
    time_limit: Duration,
}

type NextReply<S> = (Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>, Option<AppendCall<S>>);

impl Peer {
    /// Sends append requests until the peer replies. The stream can only stall while the peer owes a reply, because it
    /// is normally idle between proposals. openraft never cancels a stream, so nothing else ends a stalled one.
    async fn next_reply<S>(&self, call: Option<AppendCall<S>>) -> Option<NextReply<S>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + Unpin,
    {
        let mut call = call?;
        loop {
            let reply = if call.pipeline.awaits_reply() {
                let reply = call.lane.transfer(call.pipeline.oldest_bytes(), call.replies.message());
                call.pipeline.send_until(reply).await.ok()
            } else {
                tokio::select! {
                    biased;
                    reply = call.replies.message() => Some(reply),
                    () = call.pipeline.send_next() => continue,
                }
            };
            match reply {
                Some(Ok(Some(reply))) => match wire::stream_reply_back(reply) {
                    Ok(Ok(matching)) => {
                        if call.pipeline.acknowledge() {
                            return Some((Ok(Ok(matching)), Some(call)));
                        }
                    }
                    Ok(Err(refusal)) => return Some((Ok(Err(refusal)), None)),
                    Err(error) => return Some((Err(malformed(error)), None)),
                },
                Some(Ok(None)) => return None,
                Some(Err(status)) => return Some((Err(self.refused(&status)), None)),
                None => {
                    tracing::debug!(target = %self.target, "no reply to an append");
                    return Some((Err(self.timed_out(RPCTypes::AppendEntries, call.time_limit)), None));
                }
            }
        }
    }
}
