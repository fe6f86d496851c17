//! Cores and whole nodes in one process: what they promise, and that it holds across restarts and lost quorums.

#![allow(clippy::disallowed_methods, reason = "tests dial their own servers")]
// The futures of whole nodes are nested deeply.
#![recursion_limit = "256"]
#![allow(clippy::unwrap_used, clippy::panic, reason = "tests")]

mod admission;
mod backdating;
mod birth;
mod birth_crash;
mod catchup;
mod clocks;
mod cluster;
mod crash_catchup;
mod crash_points;
mod crash_saved;
mod device;
mod disk_space;
mod erase;
mod health;
mod initiative;
mod malicious;
#[path = "../node.rs"]
mod node;
mod patience;
mod pipelining;
mod prelude;
mod restart;
mod shared_log_key;
mod shares;
mod story;
