//! The benchmarks and the attack on ballot secrecy. This library is behind the programs `speed`, `recovery`,
//! `reconnect`, `uploads`, `phones` and `national-ledger`. It re-exports the simulated election that they run on.
//!
//! | subject | module | purpose |
//! |---|---|---|
//! | secrecy | [`attack`] | the attacks on vote secrecy that a reader of the ledger could try |
//! | speed | [`speed`] | write throughput, compared with etcd |
//! | recovery | [`recovery`] | the time that failover, restart and catch-up take |
//! | an outage | [`reconnect`] | devices that reconnect at the same time with their spooled records |
//! | documents | [`uploads`] | the time and memory that storing every station's scans takes |
//! | observers | [`phones`] | the time and memory that an inbox needs for every station's copy, and what a kill loses |
//! | measuring programs | [`program`] | signals, reports, exit codes |

pub mod attack;
pub mod dry;
pub mod phones;
pub mod program;
pub mod reconnect;
pub mod recovery;
pub mod speed;
pub mod uploads;

pub use tamga_election_day::*;
