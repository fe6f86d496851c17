//! Tamga's consensus layer: an ordered, durable, replicated log of opaque payloads.
//!
//! ```text
//!   propose ─► Consensus ─► openraft ─► raft::LogStore ─► wal (one writer: write, fdatasync, then answer)
//!                              │   └──► network::Peer ══► the other replicas' network::Service ─► their openraft
//!                              └──────► raft::StateMachine ─► Application::apply (the caller's)
//! ```
//!
//! | module | contents |
//! |---|---|
//! | [`bootstrap`] | starts a new log from an external decision, after a majority is lost |
//! | [`types`], [`error`], [`config`], [`application`] | public types, and the traits that the caller implements |
//! | [`consensus`] | [`Consensus`], the handle of a replica |
//! | `raft` | the adapter for openraft; metadata snapshots and their installation |
//! | `network` | the client and server of the gRPC peer protocol; [`Dialer`] |
//! | `wal` | the write-ahead log, which knows nothing about openraft |
//! | `codec` | the encoding of a membership |
//!
//! Architecture invariants:
//! - This crate knows nothing about political elections. *Election*, *vote*, *candidate* and *term* have only their
//!   Raft meaning, and a payload is just bytes.
//! - openraft's types do not appear in the public interface. `raft` and `network` convert them.
//! - Only [`Consensus::compact`] purges the log. It never purges more than the caller allows or a snapshot covers.
//! - Nothing is acknowledged before it is durable on this node's disk. Any failed write or sync stops consensus
//!   permanently (fail-stop), and a failed sync is never retried.
//! - Correctness does not depend on clocks. Timers use the async runtime, and reads ask a quorum (ReadIndex) instead of
//!   relying on a lease.
//! - The caller may refuse what a leader proposes ([`Observer::check`]), but not what the leader reports as committed.
//! - Input from disk or from a peer is size-checked before memory is allocated, and never causes a panic.
//! - Raft membership has no legal meaning. The caller reconciles it with its own records.

pub mod application;
pub mod bootstrap;
pub mod config;
pub mod consensus;
pub mod error;
pub mod types;

mod codec;
mod network;
mod raft;
mod wal;

pub use application::{Application, Observer};
/// The former name of [`bootstrap`].
pub use bootstrap as anew;
pub use bootstrap::{BeginError, NewBeginning, begin_anew, members_beside};
pub use config::{Config, Seams};
pub use consensus::Consensus;
#[cfg(feature = "testing")]
pub use consensus::EntrySeen;
pub use error::{
    CompactError, Fatal, HandOverError, InstallError, MembershipError, ProposeError, ReadError, StartError,
};
pub use network::{Dialer, LOG_DIRECTIVES, RaftServer, Service, Stream, TcpDialer};
pub use types::{
    ADDRESS_BYTES_MAX, Accepted, ClusterId, Committed, Compacted, EntryKind, LogPosition, MEMBERS_MAX,
    MESSAGE_BYTES_MAX, Member, MemberStatus, NodeId, PAYLOAD_BYTES_MAX, PeerIdentity, Role, SNAPSHOT_BYTES_MAX, Status,
};
pub use wal::WalError;
pub use wal::repair::{
    LogDamage, LogPlace, LogRemedy, LogRepair, LogRepairError, LogReport, NewIdentity, examine_log, payloads_behind,
    repair_log,
};
