//! A Tamga node. It connects the ledger to consensus, and owns the clock, disk, sockets and keys.
//!
//! ```text
//!            ┌ public listener (gRPC, HTTP) ┐                       ┌ peers' listener (mTLS) ┐
//!            └──────────────┬───────────────┘                       └───────────┬────────────┘
//!                           ▼                                                   ▼
//!        intake: check, keep, forward ─► leader: queue, batch ─► consensus ─► apply: verify, judge, store
//!                 ▲                                                             │ pending checkpoint
//!                 └── verdict ──────────────────────────────────────────────────┤
//!                                           api, site ◄── published ◄── publish: cosign
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | [`core`] | assembles and starts the components; [`core::Core`] is the handle that the listeners use |
//! | `intake` | admits submissions, stores them in the durable outbox and forwards them to the leader |
//! | `leader` | queues, batches and timestamps records as leader; monitors the leader as follower |
//! | `gathering` | delays batches and calls briefly under heavy load to make them larger |
//! | `apply` | turns committed batches into leaves; opens and catches up the judging state and ledger files |
//! | `publish` | cosigns and publishes pending checkpoints; receipts; external witnesses |
//! | `roster` | tracks the nodes, their addresses and status, and who must cosign; calls peers |
//! | `evidence` | writes files that prove a key's misbehaviour to a court |
//! | [`api`], `site` | HTTP and gRPC for programs; web pages for people |
//! | [`view`] | the public view at the last published checkpoint, and its on-disk cache |
//! | [`server`] | sockets, limits, TLS and certificates |
//! | [`run`], `supervisor` | run a whole node from a configuration; supervise its tasks and report failures |
//! | [`admin`], [`config`], [`keys`], [`provision`] | status, configuration, keys and setup for operators |
//! | [`repair`], [`recovery`] | repair a damaged node; recover a cluster that lost its majority (in `maintenance/`) |
//! | [`proto`] | the generated gRPC services |
//! | `measures` | help texts and units for all metrics |
//!
//! Architecture invariants:
//! - Time, randomness, files and blocking threads are only accessed through the traits of `tamga_platform`.
//! - A node only signs verdicts that it has computed itself.
//! - Nothing is published unless the trust policy accepts it.

pub mod admin;
pub mod api;
mod apply;
pub mod core;
mod evidence;
mod intake;
mod leader;
mod maintenance;
pub mod proto;
mod publish;
mod roster;
pub mod run;
pub mod server;
mod setup;
mod shared;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
pub mod view;
pub mod witnesses;

pub use api as public;
pub use api::peer;
pub use maintenance::{erase, recovery, repair};
pub use server as listeners;
pub use server::{certificates, tls};
pub use setup::{config, keys, provision};
