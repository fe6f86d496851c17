//! Conversions between the messages in `proto/raft.proto` and openraft's types. Decoding validates all peer input.

use bytes::Bytes;
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderError, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};

use super::proto;
use crate::codec::Membership;
use crate::error::DecodeError;
use crate::raft::{
    Entry, LogId, Snapshot, SnapshotMeta, StoredMembership, TypeConfig, Vote, entry_from_wal, entry_to_wal,
    membership_from_raft, membership_to_raft, position_from_raft, position_to_raft, vote_from_raft, vote_to_raft,
};
use crate::types::{LogPosition, MEMBERS_MAX, NodeId, PAYLOAD_BYTES_MAX, SNAPSHOT_BYTES_MAX};
use crate::wal;

/// The maximum number of entries that a replica accepts in one message. Senders put at most a quarter as many in a
/// message.
const ENTRIES_MAX: usize = 16 * 1024;

/// Wire codes for the outcome of an append or a leadership transfer.
mod outcome {
    pub(super) const SUCCESS: u32 = 0;
    pub(super) const PARTIAL: u32 = 1;
    pub(super) const CONFLICT: u32 = 2;
    pub(super) const HIGHER: u32 = 3;
    pub(super) const DONE: u32 = 0;
    pub(super) const BALLOT_CHANGED: u32 = 1;
    pub(super) const NOT_FLUSHED: u32 = 2;
}

pub(super) fn position(id: LogId) -> proto::Position {
    let LogPosition { term, leader, index } = position_from_raft(id);
    proto::Position { term, leader: leader.0, index }
}

pub(super) const fn log_id(position: &proto::Position) -> LogId {
    position_to_raft(LogPosition { term: position.term, leader: NodeId(position.leader), index: position.index })
}

fn some_log_id(position: Option<proto::Position>, what: &'static str) -> Result<LogId, DecodeError> {
    position.as_ref().map(log_id).ok_or(DecodeError::Missing(what))
}

pub(super) fn ballot(vote: &Vote) -> proto::Ballot {
    let wal::RaftVote { term, node, committed } = vote_from_raft(vote);
    proto::Ballot { term, node: node.0, committed }
}

pub(super) fn vote(ballot: Option<proto::Ballot>) -> Result<Vote, DecodeError> {
    let proto::Ballot { term, node, committed } = ballot.ok_or(DecodeError::Missing("ballot"))?;
    Ok(vote_to_raft(wal::RaftVote { term, node: NodeId(node), committed }))
}

fn entry(entry: Entry) -> proto::Entry {
    let position = position(entry.log_id);
    let wal::WalEntry { kind, payload, .. } = entry_to_wal(entry);
    proto::Entry { position: Some(position), kind: wal::kind_code(kind).into(), payload }
}

fn entry_back(entry: proto::Entry) -> Result<Entry, DecodeError> {
    let position = position_from_raft(some_log_id(entry.position, "position of an entry")?);
    let code = u8::try_from(entry.kind).map_err(|_| DecodeError::Kind("entry", entry.kind))?;
    check_size("payload", entry.payload.len(), PAYLOAD_BYTES_MAX)?;
    entry_from_wal(wal::WalEntry { position, kind: wal::kind_of(code)?, payload: entry.payload })
}

const fn check_size(what: &'static str, bytes: usize, max: usize) -> Result<(), DecodeError> {
    if bytes > max { Err(DecodeError::TooLarge { what, bytes, max }) } else { Ok(()) }
}

pub(super) fn append_request(
    envelope: proto::Envelope,
    request: AppendEntriesRequest<TypeConfig>,
) -> proto::AppendRequest {
    proto::AppendRequest {
        envelope: Some(envelope),
        ballot: Some(ballot(&request.vote)),
        previous: request.prev_log_id.map(position),
        committed: request.leader_commit.map(position),
        entries: request.entries.into_iter().map(entry).collect(),
    }
}

pub(super) fn append_request_back(
    request: proto::AppendRequest,
) -> Result<AppendEntriesRequest<TypeConfig>, DecodeError> {
    check_size("entries of a message", request.entries.len(), ENTRIES_MAX)?;
    let previous = request.previous.as_ref().map(log_id);
    let entries = request.entries.into_iter().map(entry_back).collect::<Result<Vec<_>, _>>()?;
    let mut expected = previous.map_or(0, |previous| previous.index.saturating_add(1));
    let mut before = previous;
    for entry in &entries {
        if entry.log_id.index != expected {
            let none = LogPosition { term: 0, leader: NodeId(0), index: 0 };
            let previous = before.map_or(none, position_from_raft);
            return Err(DecodeError::Gap { previous, found: position_from_raft(entry.log_id) });
        }
        expected = expected.saturating_add(1);
        before = Some(entry.log_id);
    }
    Ok(AppendEntriesRequest {
        vote: vote(request.ballot)?,
        prev_log_id: previous,
        entries,
        leader_commit: request.committed.as_ref().map(log_id),
    })
}

/// Returns the log id up to which a follower's log matches the leader's once it has accepted all of `request`.
pub(super) fn last_log_id(request: &AppendEntriesRequest<TypeConfig>) -> Option<LogId> {
    request.entries.last().map(|last| last.log_id).or(request.prev_log_id)
}

/// Encodes the result of a single append request that ends at `last`.
pub(super) fn append_reply(result: AppendResult<TypeConfig>, last: Option<LogId>) -> proto::AppendReply {
    let (outcome, matching, ballot) = match result {
        Ok(matching) if matching == last => (outcome::SUCCESS, None, None),
        Ok(matching) => (outcome::PARTIAL, matching.map(position), None),
        Err(AppendError::Conflict { .. }) => (outcome::CONFLICT, None, None),
        Err(AppendError::HigherVote(vote)) => (outcome::HIGHER, None, Some(ballot(&vote))),
    };
    proto::AppendReply { outcome, matching, ballot }
}

/// Decodes the reply to a single append request that follows `previous` and ends at `last`.
pub(super) fn append_reply_back(
    reply: proto::AppendReply,
    previous: Option<LogId>,
    last: Option<LogId>,
) -> Result<AppendResult<TypeConfig>, DecodeError> {
    match reply.outcome {
        outcome::SUCCESS => Ok(Ok(last)),
        outcome::PARTIAL => Ok(Ok(reply.matching.as_ref().map(log_id))),
        outcome::CONFLICT => Ok(Err(conflict(previous)?)),
        outcome::HIGHER => Ok(Err(AppendError::HigherVote(vote(reply.ballot)?))),
        other => Err(DecodeError::Kind("outcome of an append", other)),
    }
}

/// Builds a conflict at `log_id`. The protocol carries no hint, so the leader finds the common prefix by bisection.
fn conflict(log_id: Option<LogId>) -> Result<AppendError<TypeConfig>, DecodeError> {
    let log_id = log_id.ok_or(DecodeError::Missing("position of a conflict"))?;
    Ok(AppendError::Conflict { log_id, hint: None })
}

pub(super) fn stream_reply(result: AppendResult<TypeConfig>) -> proto::AppendStreamReply {
    let (outcome, position, ballot) = match result {
        Ok(matching) => (outcome::SUCCESS, matching.map(position), None),
        Err(AppendError::Conflict { log_id, hint: _ }) => (outcome::CONFLICT, Some(position(log_id)), None),
        Err(AppendError::HigherVote(vote)) => (outcome::HIGHER, None, Some(ballot(&vote))),
    };
    proto::AppendStreamReply { outcome, position, ballot }
}

pub(super) fn stream_reply_back(reply: proto::AppendStreamReply) -> Result<AppendResult<TypeConfig>, DecodeError> {
    match reply.outcome {
        outcome::SUCCESS => Ok(Ok(reply.position.as_ref().map(log_id))),
        outcome::CONFLICT => Ok(Err(conflict(reply.position.as_ref().map(log_id))?)),
        outcome::HIGHER => Ok(Err(AppendError::HigherVote(vote(reply.ballot)?))),
        other => Err(DecodeError::Kind("outcome of an append", other)),
    }
}

pub(super) fn vote_request(
    envelope: proto::Envelope,
    request: VoteRequest<TypeConfig>,
    pre_vote: bool,
) -> proto::VoteRequest {
    proto::VoteRequest {
        envelope: Some(envelope),
        ballot: Some(ballot(&request.vote)),
        last: request.last_log_id.map(position),
        leadership_transfer: request.leadership_transfer_from.is_some(),
        pre_vote,
    }
}

/// Decodes a vote request for a replica whose own vote is `local`.
///
/// openraft only overrides a lease for a transfer that names the lease's holder, but the protocol only says whether the
/// election is a transfer. It is attributed to `local` if that is from an earlier term, so a delayed transfer cannot
/// depose a leader that was elected since. A wrong guess only costs an election, because no read relies on a lease.
pub(super) fn vote_request_back(
    request: proto::VoteRequest,
    local: Vote,
) -> Result<VoteRequest<TypeConfig>, DecodeError> {
    let mut back = VoteRequest::<TypeConfig>::new(vote(request.ballot)?, request.last.as_ref().map(log_id));
    let is_authorised = request.leadership_transfer && local.leader_id.term < back.vote.leader_id.term;
    back.leadership_transfer_from = is_authorised.then_some(local);
    Ok(back)
}

pub(super) fn vote_reply(response: VoteResponse<TypeConfig>) -> proto::VoteReply {
    proto::VoteReply {
        ballot: Some(ballot(&response.vote)),
        granted: response.vote_granted,
        last: response.last_log_id.map(position),
    }
}

pub(super) fn vote_reply_back(reply: proto::VoteReply) -> Result<VoteResponse<TypeConfig>, DecodeError> {
    Ok(VoteResponse::new(vote(reply.ballot)?, reply.last.as_ref().map(log_id), reply.granted))
}

pub(super) fn snapshot_request(
    envelope: proto::Envelope,
    vote: &Vote,
    Snapshot { meta, snapshot }: Snapshot,
) -> proto::SnapshotRequest {
    proto::SnapshotRequest {
        envelope: Some(envelope),
        ballot: Some(ballot(vote)),
        last: meta.last_log_id.map(position),
        membership_position: meta.last_membership.log_id().map(position),
        membership: membership_from_raft(meta.last_membership.membership()).encode().into(),
        state: snapshot,
    }
}

pub(super) fn snapshot_request_back(request: proto::SnapshotRequest) -> Result<(Vote, Snapshot), DecodeError> {
    check_size("state of a snapshot", request.state.len(), SNAPSHOT_BYTES_MAX)?;
    check_size("members of a snapshot", request.membership.len(), 1024 * MEMBERS_MAX)?;
    let membership = Membership::decode(&request.membership)?;
    // Before the first membership exists, use openraft's empty default.
    let membership = if membership.voters.is_empty() { Default::default() } else { membership_to_raft(membership)? };
    let last_membership = StoredMembership::new(request.membership_position.as_ref().map(log_id), membership);
    let meta = SnapshotMeta { last_log_id: request.last.as_ref().map(log_id), last_membership };
    Ok((vote(request.ballot)?, Snapshot { meta, snapshot: request.state }))
}

pub(super) fn snapshot_reply(response: &SnapshotResponse<TypeConfig>) -> proto::SnapshotReply {
    proto::SnapshotReply { ballot: Some(ballot(&response.vote)) }
}

pub(super) fn snapshot_reply_back(reply: proto::SnapshotReply) -> Result<SnapshotResponse<TypeConfig>, DecodeError> {
    Ok(SnapshotResponse::new(vote(reply.ballot)?))
}

pub(super) fn transfer_request(
    envelope: proto::Envelope,
    request: &TransferLeaderRequest<TypeConfig>,
) -> proto::TransferLeaderRequest {
    proto::TransferLeaderRequest {
        envelope: Some(envelope),
        ballot: Some(ballot(request.from_leader())),
        successor: *request.to_node_id(),
        last: request.last_log_id().copied().map(position),
    }
}

pub(super) fn transfer_request_back(
    request: proto::TransferLeaderRequest,
) -> Result<TransferLeaderRequest<TypeConfig>, DecodeError> {
    let last = request.last.as_ref().map(log_id);
    Ok(TransferLeaderRequest::new(vote(request.ballot)?, request.successor, last))
}

pub(super) fn transfer_reply(response: TransferLeaderResponse<TypeConfig>) -> proto::TransferLeaderReply {
    let mut reply = proto::TransferLeaderReply { outcome: outcome::DONE, ..Default::default() };
    match response {
        Ok(()) => {}
        Err(TransferLeaderError::VoteChanged { expected, actual }) => {
            reply.outcome = outcome::BALLOT_CHANGED;
            reply.expected_ballot = Some(ballot(&expected));
            reply.actual_ballot = Some(ballot(&actual));
        }
        Err(TransferLeaderError::LogNotFlushed { expected, actual }) => {
            reply.outcome = outcome::NOT_FLUSHED;
            reply.expected_position = expected.map(position);
            reply.actual_position = actual.map(position);
        }
    }
    reply
}

pub(super) fn transfer_reply_back(
    reply: proto::TransferLeaderReply,
) -> Result<TransferLeaderResponse<TypeConfig>, DecodeError> {
    match reply.outcome {
        outcome::DONE => Ok(Ok(())),
        outcome::BALLOT_CHANGED => Ok(Err(TransferLeaderError::VoteChanged {
            expected: vote(reply.expected_ballot)?,
            actual: vote(reply.actual_ballot)?,
        })),
        outcome::NOT_FLUSHED => Ok(Err(TransferLeaderError::LogNotFlushed {
            expected: reply.expected_position.as_ref().map(log_id),
            actual: reply.actual_position.as_ref().map(log_id),
        })),
        other => Err(DecodeError::Kind("outcome of a transfer", other)),
    }
}

/// Builds a message envelope with the cluster id, the sender and the target.
pub(super) fn envelope(cluster: crate::ClusterId, sender: NodeId, target: NodeId) -> proto::Envelope {
    proto::Envelope { cluster: Bytes::copy_from_slice(&cluster.0), sender: sender.0, target: target.0 }
}
