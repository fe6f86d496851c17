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
//! # Example
//!
//! [`run::run`] runs a whole node from its configuration, as `tamga-node run` does:
//!
//! ```no_run
//! use std::path::Path;
//! use std::sync::Arc;
//!
//! use tamga_consensus::TcpDialer;
//! use tamga_node::config::Config;
//! use tamga_node::keys::Passphrases;
//! use tamga_node::run::{NodeDeps, run};
//! use tamga_node::server::TcpNetwork;
//! use tamga_platform::blocking::ThreadPool;
//! use tamga_platform::clock::SystemClock;
//! use tamga_platform::disk::OsDisk;
//! use tamga_platform::entropy::OsEntropy;
//!
//! #[tokio::main]
//! async fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     let config = Config::load(&OsDisk, Path::new("node.toml"))?;
//!     // A simulation passes its own disk, clock and network here.
//!     let deps = NodeDeps {
//!         disk: Arc::new(OsDisk),
//!         clock: Arc::new(SystemClock),
//!         entropy: Arc::new(OsEntropy),
//!         blocking: Arc::new(ThreadPool),
//!         dialer: Arc::new(TcpDialer),
//!         network: Arc::new(TcpNetwork),
//!         passphrases: Passphrases::choose(Some(Path::new("passphrase.txt")), None),
//!         metrics: None,
//!         readers: None,
//!     };
//!     let shutdown = async {
//!         let _ = tokio::signal::ctrl_c().await;
//!     };
//!     run(config, deps, shutdown).await?;
//!     Ok(())
//! }
//! ```
//!
//! # Modules
//!
//! | module | purpose |
//! |---|---|
//! | `shared` | what the stages share: settings, the ledger handle, the clock, disk space, the outbox |
//! | `intake` | admits submissions, stores them in the outbox and forwards them to the leader |
//! | `leader` | queues, batches and timestamps records as leader; monitors the leader as follower |
//! | `apply` | turns committed batches into leaves; opens and catches up the judging state and ledger files |
//! | `publish` | cosigns and publishes pending checkpoints |
//! | `roster` | tracks the nodes, their addresses and status, and who must cosign; calls peers |
//! | `documents` | keeps the files that records name, and copies them between nodes |
//! | `evidence` | writes files that prove a key's misbehaviour to a court |
//! | [`core`] | assembles and starts the stages; [`core::Core`] is the handle that the listeners use |
//! | [`api`] | HTTP and gRPC for programs; web pages for people |
//! | [`admin`] | health, status and metrics for operators |
//! | [`server`] | sockets, limits, TLS and certificates |
//! | [`witnesses`] | asks outside witnesses to cosign published checkpoints |
//! | [`view`] | the public view at the last published checkpoint, and its on-disk cache |
//! | [`run`] | runs a whole node from a configuration |
//! | [`config`], [`keys`], [`provision`] | read and generate a node's configuration and keys (in `setup/`) |
//! | [`repair`], [`recovery`] | repair a damaged node; recover a cluster that lost its majority (in `maintenance/`) |
//! | [`proto`] | the generated gRPC services |
//!
//! Architecture invariants:
//! - Imports point one way. `shared` imports no stage, no two stages import each other, and none imports `core`.
//! - Time, randomness, files and blocking threads are only accessed through the traits of `tamga_platform`.
//! - A node only signs verdicts that it has computed itself.
//! - Nothing is published unless the trust policy accepts it.

pub mod admin;
pub mod api;
mod apply;
pub mod core;
mod documents;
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

pub use api::peer;
pub use maintenance::startable;
pub use maintenance::{disclose, erase, recovery, repair};
pub use server::{certificates, tls};
pub use setup::rotation;
pub use setup::{config, keys, provision};
