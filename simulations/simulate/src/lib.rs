//! Deterministic simulation of a cluster under faults.
//!
//! The product's real consensus, storage and node code runs under turmoil, with simulated disks, clocks, network and
//! randomness. Everything runs on one thread, and one seed determines every choice. All invariants are checked after
//! every simulated millisecond. At the end all faults are healed, and the cluster must converge and serve requests.
//!
//! The `simulate` binary runs plans, because only it can replace the clocks that libraries see. The library also
//! generates and checks them:
//!
//! ```
//! let plan = tamga_simulate::generate::plan(1);
//! plan.check()?;
//! println!("{} nodes, {} faults", plan.nodes, plan.faults.len());
//! # Ok::<(), tamga_simulate::plan::PlanError>(())
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | [`plan`], [`generate`] | the plan of a run, read from a scenario file or generated from a seed |
//! | [`world`], `decisions`, `finish` | runs one simulation: startup, faults, membership changes and final checks |
//! | [`cluster`], [`network`], `lines`, [`environment`] | nodes, sockets, bandwidth, clocks and blocking work |
//! | [`clients`], `paperwork`, [`model`] | the load, and the answers that clients received |
//! | `half_dead`, `firewall` | faults that leave a node running: hung and slow disks, one-way connections |
//! | `device`, `availability` | a polling device, and the check that it gets each verdict within ten seconds |
//! | [`observe`], [`invariants`], [`trace`] | observes the nodes, checks the invariants and records events |
//! | [`machine`] | controls the time and randomness that libraries see, which only the binary can do |
//! | [`arguments`], [`harness`] | runs many seeds, each in its own process |
//!
//! Architecture invariant: no decision here depends on real time, real randomness, addresses or hash map order. The
//! same plan produces the same trace, byte for byte.
#![forbid(unsafe_code)]

pub mod arguments;
pub mod bugs;
pub mod clients;
pub mod cluster;
pub mod environment;
pub mod generate;
pub mod harness;
pub mod invariants;
pub mod log;
pub mod machine;
pub mod model;
pub mod network;
pub mod observe;
pub mod plan;
pub mod random;
pub mod trace;
pub mod world;

mod availability;
mod decisions;
mod device;
mod finish;
mod firewall;
mod half_dead;
mod lines;
mod paperwork;
