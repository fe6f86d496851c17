//! Tamga's consensus layer: an ordered, durable, replicated log of opaque payloads.
//!
//! The caller implements [`Application`] and starts one [`Consensus`] replica on each machine. A payload proposed to
//! the leader is applied on every replica, in the same order, once a majority has stored it.
//!
//! ```text
//!   propose ─► Consensus ─► openraft ─► raft::LogStore ─► wal (one writer: write, fdatasync, then answer)
//!                              │   └──► network::Peer ══► the other replicas' network::Service ─► their openraft
//!                              └──────► raft::StateMachine ─► Application::apply (the caller's)
//! ```
//!
//! # Example
//!
//! A cluster of one replica that counts payloads. A larger cluster also serves [`Consensus::raft_service`] on each
//! member's address.
//!
//! ```no_run
//! use std::sync::Arc;
//!
//! use bytes::Bytes;
//! use tamga_consensus::{
//!     Application, ClusterId, CommittedEntry, Config, Consensus, ConsensusDeps, EntryKind, Fatal, LogPosition, Member,
//!     NodeId, Role, TcpDialer,
//! };
//! use tamga_platform::blocking::ThreadPool;
//! use tamga_platform::clock::SystemClock;
//! use tamga_platform::disk::OsDisk;
//! use tamga_platform::entropy::OsEntropy;
//!
//! #[derive(Default)]
//! struct Counter {
//!     count: u64,
//!     applied: Option<LogPosition>,
//! }
//!
//! #[async_trait::async_trait]
//! impl Application for Counter {
//!     fn applied(&self) -> Option<LogPosition> {
//!         self.applied
//!     }
//!
//!     async fn apply(&mut self, entries: Vec<CommittedEntry>) -> Result<Vec<Bytes>, Fatal> {
//!         let mut responses = Vec::new();
//!         for entry in entries {
//!             self.applied = Some(entry.position);
//!             if entry.kind == EntryKind::Normal {
//!                 self.count += 1;
//!                 responses.push(Bytes::from(self.count.to_string()));
//!             }
//!         }
//!         Ok(responses)
//!     }
//! }
//!
//! #[tokio::main]
//! async fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     let config = Config::new(NodeId(1), ClusterId([1; 32]), "raft");
//!     let deps = ConsensusDeps {
//!         disk: Arc::new(OsDisk),
//!         clock: Arc::new(SystemClock),
//!         entropy: Arc::new(OsEntropy),
//!         blocking: Arc::new(ThreadPool),
//!         dialer: Arc::new(TcpDialer),
//!     };
//!     let replica = Consensus::start(config, deps, Counter::default()).await?;
//!     replica.initialize(vec![Member { id: NodeId(1), address: "127.0.0.1:7001".to_owned() }]).await?;
//!     replica.watch_status().wait_for(|status| status.role == Role::Leader).await?;
//!
//!     let applied = replica.propose(Bytes::from_static(b"hello")).await?;
//!     println!("payload {:?} is at {}", applied.response, applied.position);
//!     replica.shutdown().await;
//!     Ok(())
//! }
//! ```
//!
//! # Modules
//!
//! | module | contents |
//! |---|---|
//! | [`bootstrap`] | starts a new log from an external decision, after a majority is lost |
//! | [`types`], [`error`], [`config`], [`application`] | public types, and the traits that the caller implements |
//! | [`consensus`] | [`Consensus`], the handle of a replica |
//! | `raft` | the adapter for openraft; metadata snapshots and their installation |
//! | `network` | the client and server of the gRPC peer protocol; [`Dialer`]; [`Link`], which times every transfer |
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
pub use bootstrap::{BeginError, NewBeginning, begin_anew, members_beside};
pub use config::{Config, ConsensusDeps};
pub use consensus::Consensus;
#[cfg(feature = "testing")]
pub use consensus::EntrySeen;
pub use error::{
    CompactError, Fatal, HandOverError, InstallError, MembershipError, ProposeError, ReadError, StartError,
};
pub use network::{
    Dialer, LOG_DIRECTIVES, Lane, Link, REPEATS_HEADER, RaftServer, Service, Stream, TRANSFER_BYTES_PER_SECOND_MIN,
    TcpDialer, TransferStalled,
};
pub use types::{
    ADDRESS_BYTES_MAX, AppliedProposal, ClusterId, CommittedEntry, CompactionOutcome, EntryKind, LogPosition,
    MEMBERS_MAX, MESSAGE_BYTES_MAX, Member, MemberStatus, NodeId, PAYLOAD_BYTES_MAX, PeerIdentity, Role, Status,
};
pub use wal::WalError;
pub use wal::repair::{
    LogDamage, LogPlace, LogRemedy, LogRepair, LogRepairError, LogReport, NewIdentity, examine_log, payloads_behind,
    repair_log,
};
