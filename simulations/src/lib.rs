//! Simulates a national election on real nodes, from key generation to the final audit. This library is behind the
//! programs `election-day`, `speed`, `recovery` and `reconnect`.
//!
//! | layer | modules | purpose |
//! |---|---|---|
//! | the plan | [`scale`], [`schedule`], [`definition`], [`blueprint`] | sizes, hours, and the contents of the genesis record |
//! | the people | [`random`], [`population`] | voters, visits, votes and hand counts, derived from a seed |
//! | the stations | [`keys`], [`world`] | authors' keys, ballot boxes, and the records that stations sign |
//! | the cluster | [`cluster`], [`nodes`] | `tamga-node` processes and their clients |
//! | the day | [`day`], [`measure`], [`console`] | the phases in order, measurements and progress output |
//! | other parties | `holders`, `readers` | holders who audit and release the hidden totals; anonymous readers of the site |
//! | afterwards | [`truth`], [`aftermath`], [`report`], [`tables`], `summary` | audit of a copy, comparison with the voters, the report |
//! | secrecy | [`attack`] | the attacks on vote secrecy that a reader of the ledger could try |
//! | speed | [`speed`] | write throughput, compared with etcd |
//! | recovery | [`recovery`] | the time that failover, restart and catch-up take |
//! | an outage | [`reconnect`] | devices that reconnect at the same time with their spooled records |
//! | the program | [`arguments`], [`election_day`], `round`, [`pace`] | the command line and the steps of a run |
//! | measuring programs | [`program`] | signals, reports, exit codes |
//!
//! The simulation knows every ballot, while the ledger sees only what stations would send. The two are compared at the
//! end.

pub mod aftermath;
pub mod arguments;
pub mod attack;
pub mod blueprint;
pub mod chance;
pub mod cluster;
pub mod console;
pub mod day;
pub mod definition;
mod device_disk;
pub mod devices;
pub mod election_day;
mod folder;
mod holders;
pub mod keys;
pub mod measure;
pub mod nodes;
pub mod pace;
pub mod population;
pub mod program;
mod readers;
pub mod reconnect;
pub mod recovery;
pub mod report;
mod round;
pub mod scale;
pub mod schedule;
pub mod speed;
mod summary;
pub mod tables;
pub mod truth;
pub mod world;
