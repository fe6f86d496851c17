//! Errors, grouped by who has to act: the caller (by redirecting, retrying or giving up) or the operator ([`Fatal`]).

use std::sync::Arc;

use crate::types::{LogPosition, Member, NodeId};

/// Consensus has stopped on this node and cannot resume until the process restarts. The message gives the cause.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("consensus stopped: {0}")]
pub struct Fatal(Arc<str>);

impl Fatal {
    /// Creates a fatal error with a description of the cause.
    #[must_use]
    pub fn new(what: impl AsRef<str>) -> Self {
        Self(what.as_ref().into())
    }

    /// Returns the description, without the "consensus stopped" prefix.
    #[must_use]
    pub fn what(&self) -> &str {
        &self.0
    }
}

/// The reason [`Consensus::start`](crate::Consensus::start) failed.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The configuration is invalid.
    #[error("configuration of consensus: {0}")]
    Config(String),
    /// The write-ahead log cannot be opened. The message gives the file, the offset and the remedy.
    #[error(transparent)]
    Log(#[from] crate::wal::WalError),
    /// The Raft log and the application's state disagree, or the application failed while entries were reapplied.
    #[error(transparent)]
    Fatal(#[from] Fatal),
}

/// The reason a proposal failed. Each variant says whether the entry may have been appended.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// Not appended, because this node is not the leader. Propose to the leader instead.
    #[error("not the leader; leader: {}", format_leader(.leader))]
    NotLeader {
        /// The leader, when this node knows it.
        leader: Option<Member>,
    },
    /// The entry was not appended, because this node cannot take proposals now. Retry on this node or another one.
    #[error("cannot take proposals now: {0}")]
    Unavailable(String),
    /// The entry may have been appended and may still be committed. Only retry if the application detects duplicates.
    #[error("outcome unknown: {0}")]
    Unknown(String),
    /// Not appended: the payload is larger than [`PAYLOAD_BYTES_MAX`](crate::PAYLOAD_BYTES_MAX).
    #[error("payload of {bytes} bytes exceeds the {max} allowed")]
    TooLarge {
        /// The size of the proposed payload, in bytes.
        bytes: usize,
        /// The maximum payload size, in bytes.
        max: usize,
    },
    /// Consensus has stopped on this node. Other nodes may still have committed the proposal.
    #[error(transparent)]
    Fatal(#[from] Fatal),
}

/// Why a linearizable read is not possible now. Nothing was changed; retrying is safe.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// No leader is known, or the node that was asked is no longer the leader.
    #[error("not the leader; leader: {}", format_leader(.leader))]
    NotLeader {
        /// The leader, when this node knows it.
        leader: Option<Member>,
    },
    /// There is no quorum, or the request timed out.
    #[error("cannot read linearizably now: {0}")]
    Unavailable(String),
    /// Consensus has stopped on this node.
    #[error(transparent)]
    Fatal(#[from] Fatal),
}

/// The reason the application could not install another replica's snapshot.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InstallError {
    /// A temporary failure: no node was reachable, or the data received was invalid. The application may already have
    /// installed part of the snapshot. Installation is retried when the leader next offers a snapshot.
    #[error("interrupted: {0}")]
    Interrupted(String),
    /// A permanent failure on this node. Consensus stops.
    #[error(transparent)]
    Fatal(#[from] Fatal),
}

/// The reason why compacting the Raft log failed. The log is left unchanged.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CompactError {
    /// The application does not yet have a snapshot that could replace the entries to be purged.
    #[error("the application has nothing to snapshot yet")]
    NothingToSnapshot,
    /// The application is busy installing a snapshot or applying entries. Retry later.
    #[error("cannot compact now: {0}")]
    Busy(String),
    /// Consensus has stopped on this node.
    #[error(transparent)]
    Fatal(#[from] Fatal),
}

/// The reason a leadership transfer failed. Nothing was lost, and the caller may retry.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HandOverError {
    /// No other voting member can take over. A successor must be reachable, have enough free disk space and have the
    /// whole Raft log.
    #[error("nobody can take over leadership: {0}")]
    NoSuccessor(String),
    /// No node took over in time. This node may still be the leader.
    #[error("leadership did not pass on within {0:?}")]
    TimedOut(std::time::Duration),
    /// Consensus has stopped on this node.
    #[error(transparent)]
    Fatal(#[from] Fatal),
}

/// The reason a membership change or the cluster's initialisation failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MembershipError {
    /// This node is not the leader. Send the request to the leader instead.
    #[error("not the leader; leader: {}", format_leader(.leader))]
    NotLeader {
        /// The leader, when this node knows it.
        leader: Option<Member>,
    },
    /// The membership request is invalid. For example, the member list is empty, too long or omits this node, a Raft
    /// voter is unknown, or an address is too long.
    #[error("membership refused: {0}")]
    Refused(String),
    /// Another membership change is in progress. Retry later.
    #[error("another change of the members is under way: {0}")]
    InProgress(String),
    /// The learner is unreachable or has taken no entries, so promoting it could stall commits. Retry later.
    #[error("{node} does not answer, as a voter has to")]
    Unresponsive {
        /// The learner's id.
        node: NodeId,
    },
    /// A leader cannot demote or remove itself, so it is transferring leadership. Repeat the request on the next
    /// leader.
    #[error("leadership is being handed on{}; ask the next leader", .successor.as_ref().map_or(String::new(), |to| format!(" to {to}")))]
    HandingOver {
        /// The node that leadership is being transferred to. If it is `None`, no successor was found, and the caller
        /// should retry on this node.
        successor: Option<Member>,
    },
    /// The cluster has already been initialized with a different set of members.
    #[error("already initialized with other members ({present}); these were given: {given}")]
    Conflict {
        /// The cluster's current members, formatted for the error message.
        present: String,
        /// The members that the caller requested, formatted for the error message.
        given: String,
    },
    /// The membership change may or may not have been appended to the Raft log. Check the cluster's status before
    /// retrying.
    #[error("outcome unknown: {0}")]
    Unknown(String),
    /// Consensus has stopped on this node.
    #[error(transparent)]
    Fatal(#[from] Fatal),
}

/// A peer's message or a stored record could not be decoded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum DecodeError {
    #[error("{0} is missing")]
    Missing(&'static str),
    #[error("{0} is not of a known kind ({1})")]
    Kind(&'static str, u32),
    #[error("{what}: {bytes} bytes, at most {max} allowed")]
    TooLarge { what: &'static str, bytes: usize, max: usize },
    #[error("{0} ends too early or carries trailing bytes")]
    Length(&'static str),
    #[error("{0} is not UTF-8")]
    Utf8(&'static str),
    #[error("entry {found} follows entry {previous}")]
    Gap { previous: LogPosition, found: LogPosition },
    #[error("voter {0} has no address")]
    NoAddress(NodeId),
}

fn format_leader(leader: &Option<Member>) -> String {
    leader.as_ref().map_or_else(|| "unknown".to_owned(), ToString::to_string)
}
