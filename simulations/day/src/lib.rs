//! Simulates a national election on real nodes, from key generation to the final audit. This library is behind
//! `cargo demo` and `election-day`. The benchmarks in `tamga-simulations` build on it.
//!
//! ```no_run
//! use clap::Parser as _;
//! use std::sync::OnceLock;
//! use tamga_election_day::arguments::Options;
//! use tamga_election_day::console::Console;
//! use tamga_election_day::election_day::run_election;
//! use tamga_election_day::error::RunResult;
//!
//! #[tokio::main]
//! async fn main() -> RunResult {
//!     let options = Options::parse_from(["election-day", "--scale", "0.002", "--nodes", "3"]);
//!     let passed = run_election(&options, &Console::default(), &OnceLock::new()).await?;
//!     assert!(passed, "the ledger should match the simulated votes");
//!     Ok(())
//! }
//! ```
//!
//! | layer | modules | purpose |
//! |---|---|---|
//! | the plan | [`scale`], [`schedule`], [`definition`], `territories`, [`untidy`], [`blueprint`] | sizes, hours, and the contents of the genesis record |
//! | the people | [`random`], [`population`] | voters, visits, votes and hand counts, derived from a seed |
//! | the stations | [`keys`], [`world`] | authors' keys, ballot boxes, and the records that stations sign |
//! | the cluster | [`cluster`], [`nodes`], [`clock`] | `tamga-node` processes, their clients, and the simulated time |
//! | the day | [`day`], [`measure`], [`console`] | the phases in order, measurements and progress output |
//! | other parties | [`holders`], `readers` | holders who audit and release the hidden totals; anonymous readers of the site |
//! | afterwards | [`truth`], [`aftermath`], [`report`], [`tables`], `summary` | audit of a copy, comparison with the voters, the report |
//! | the program | [`arguments`], [`command`], [`election_day`], [`error`], `round` | the options and steps of a run |
//!
//! The simulation knows every ballot, while the ledger sees only what stations would send. The two are compared at the
//! end.

pub mod aftermath;
pub mod arguments;
pub mod blueprint;
pub mod clock;
pub mod cluster;
pub mod command;
pub mod console;
pub mod day;
pub mod definition;
pub mod device_disk;
pub mod devices;
pub mod election_day;
pub mod error;
pub mod folder;
pub mod holders;
pub mod keys;
pub mod measure;
pub mod nodes;
pub mod population;
pub mod random;
mod readers;
pub mod report;
mod round;
pub mod scale;
pub mod schedule;
mod summary;
pub mod tables;
mod territories;
pub mod truth;
pub mod untidy;
pub mod world;
