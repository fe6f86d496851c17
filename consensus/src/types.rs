//! The types of the public interface: identities, positions, members and status.

use std::fmt;

use bytes::Bytes;

/// Maximum payload size of an entry, in bytes: 1 MiB for the caller's batch, plus its framing.
pub const PAYLOAD_BYTES_MAX: usize = 1024 * 1024 + 128 * 1024;

/// Maximum size of a message between replicas, in bytes. Senders limit the entries in one message to a quarter of this
/// size.
pub const MESSAGE_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Maximum size of a snapshot's metadata, in bytes.
pub(crate) const SNAPSHOT_BYTES_MAX: usize = 64 * 1024;

/// Maximum length of a member's address, in bytes.
pub const ADDRESS_BYTES_MAX: usize = 256;

/// Maximum number of members, including learners.
pub const MEMBERS_MAX: usize = 128;

/// Identifies a replica. Never reused: a node whose disk was lost comes back under a new id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(pub u64);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

/// Identifies a cluster. A replica refuses messages and files that belong to another cluster.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClusterId(pub [u8; 32]);

impl fmt::Debug for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl fmt::Display for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

/// An entry's index in the replicated log, together with the term and leader that appended it.
///
/// Positions are ordered by term and leader first, then by index. For *committed* entries, this matches index order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LogPosition {
    /// Term of the leader that appended the entry.
    pub term: u64,
    /// The leader that appended the entry.
    pub leader: NodeId,
    /// The entry's index in the Raft log. Indexes start at 0 and have no gaps. They are unrelated to the application's
    /// own indexes.
    pub index: u64,
}

impl fmt::Display for LogPosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "t{}-{}.{}", self.term, self.leader, self.index)
    }
}

/// A replica's id and network address.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Member {
    /// The replica's id.
    pub id: NodeId,
    /// The address of the replica's listener for peer connections. Only the [`Dialer`](crate::Dialer) interprets it.
    pub address: String,
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}", self.id, self.address)
    }
}

/// The type of a log entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum EntryKind {
    /// An ordinary entry, which carries a proposed payload.
    Normal,
    /// The empty entry that a new leader appends first.
    Blank,
    /// A membership change. The application only needs to record its position.
    Membership,
}

/// A committed entry, as passed to the application.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommittedEntry {
    /// The entry's position in the log.
    pub position: LogPosition,
    /// The entry's type.
    pub kind: EntryKind,
    /// The proposed payload. Empty unless the kind is [`EntryKind::Normal`].
    pub payload: Bytes,
}

/// A proposal that was committed and applied on this node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AppliedProposal {
    /// The entry's position in the log.
    pub position: LogPosition,
    /// The response that the application returned when it applied the entry.
    pub response: Bytes,
}

/// A replica's Raft role.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Role {
    /// The replica copies the leader's log but does not vote in leader elections.
    Learner,
    /// The replica copies the leader's log and votes in leader elections.
    Follower,
    /// The replica is asking the others to elect it leader.
    Candidate,
    /// Accepts proposals and decides their order in the log.
    Leader,
    /// Stopped, by [`Consensus::shutdown`](crate::Consensus::shutdown) or by a fatal error.
    Stopped,
}

/// One cluster member's role and replication progress, as listed in a [`Status`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberStatus {
    /// The member's id and address.
    pub member: Member,
    /// Whether the member is a voter rather than a learner.
    pub voter: bool,
    /// The highest index known to be replicated to this member. `None` unless this node is the leader.
    pub matched: Option<u64>,
}

/// One replica's view of itself and the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Status {
    /// This node's id.
    pub id: NodeId,
    /// This node's current role.
    pub role: Role,
    /// The highest term that this node has seen.
    pub term: u64,
    /// The current leader, which may be this node.
    pub leader: Option<Member>,
    /// The index of the last entry in this node's log.
    pub last_log_index: Option<u64>,
    /// The last entry that this node knows to be committed.
    pub committed: Option<LogPosition>,
    /// The last entry that this node has applied.
    pub applied: Option<LogPosition>,
    /// The current members, sorted by id. Empty before [`Consensus::initialize`](crate::Consensus::initialize).
    pub members: Vec<MemberStatus>,
    /// Milliseconds since a quorum last acknowledged this leader. `None` if this node is not the leader or has had no
    /// acknowledgement yet.
    pub quorum_ack_age_ms: Option<u64>,
    /// Whether the cluster is in joint consensus: a change of voting members is unfinished, so both the old and the new
    /// set must agree. The leader completes that change before any further membership change, or when
    /// [`Consensus::settle_membership`](crate::Consensus::settle_membership) is called.
    pub joint: bool,
    /// The position of the snapshot that replaces the purged part of the log.
    pub snapshot: Option<LogPosition>,
    /// The index of the last purged entry.
    pub purged: Option<u64>,
    /// The position of the snapshot that the application is currently installing, if any.
    pub installing: Option<LogPosition>,
    /// Whether the log's disk is nearly full. New proposals are refused, but those in flight still complete.
    pub disk_low: bool,
    /// Whether the disk that holds the Raft log is full. If so, even entries from the leader are refused, and this node
    /// only stands for election if no other node does. Reads and votes still work.
    pub disk_full: bool,
}

/// The result of [`Consensus::compact`](crate::Consensus::compact).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CompactionOutcome {
    /// The position of the current snapshot.
    pub snapshot: LogPosition,
    /// The index up to which the log will be purged, or `None` if there is nothing more to purge. The purge is delayed
    /// while the affected entries are being sent to a replica. [`Status::purged`] shows when it has happened.
    pub purging: Option<u64>,
}

/// The identity of the peer on a connection, as authenticated by its certificate.
///
/// The node's listener adds it to each request's extensions, and this crate checks it against the sender named in the
/// message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PeerIdentity(pub NodeId);
