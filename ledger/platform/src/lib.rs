//! What enters Tamga from outside: disk, wall clock, randomness and blocking work.
//!
//! Product code takes these as trait objects from the first line on, so that a deterministic simulation can replace
//! every one of them (ARCHITECTURE.md). Nothing here knows of records or of Raft.
//!
//! | module | trait | the real one | the one for tests |
//! |---|---|---|---|
//! | [`disk`] | [`disk::Disk`], [`disk::DiskFile`] | [`disk::OsDisk`] | `sim_disk::SimDisk` (feature `testing`): live against durable bytes, faults, a journal |
//! | [`clock`] | [`clock::Clock`] | [`clock::SystemClock`] | [`clock::ManualClock`] |
//! | [`entropy`] | [`entropy::Entropy`] | [`entropy::OsEntropy`] | [`entropy::SeededEntropy`] |
//! | [`blocking`] | [`blocking::Blocking`] | `ThreadPool` (feature `tokio`) | [`blocking::Inline`] |
//!
//! [`calendar`] writes and reads instants for people. [`open_files`] is for programs that serve many connections.
//! [`port`] keeps a port for a server that a rehearsal or a test starts later.
//!
//! Architecture invariant: no code outside this crate and the two `main` functions calls `SystemTime::now`,
//! `getrandom`, `std::fs` or `spawn_blocking`.

pub mod blocking;
pub mod calendar;
pub mod clock;
pub mod disk;
pub mod entropy;
pub mod open_files;
pub mod planted;
pub mod port;
#[cfg(any(test, feature = "testing"))]
pub mod sim_disk;
#[cfg(any(test, feature = "testing"))]
pub mod tight_disk;

/// What a panic says.
#[must_use]
pub fn panic_text(panic: &(dyn std::any::Any + Send)) -> &str {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("without a text")
}
