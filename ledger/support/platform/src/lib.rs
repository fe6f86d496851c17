//! Tamga's interfaces to the operating system: disk, wall clock, randomness and blocking work.
//!
//! Production code always receives these as trait objects, so that a deterministic simulation can replace all of them
//! (ARCHITECTURE.md). This crate knows nothing about records or Raft.
//!
//! ```
//! use tamga_platform::clock::{Clock, ManualClock};
//!
//! fn has_expired(clock: &dyn Clock, deadline_ms: u64) -> bool {
//!     clock.now_ms() > deadline_ms
//! }
//!
//! // A program passes `SystemClock`. A test passes a clock that it controls.
//! let clock = ManualClock::at(1_000);
//! assert!(!has_expired(&clock, 5_000));
//! clock.advance(60_000);
//! assert!(has_expired(&clock, 5_000));
//! ```
//!
//! | module | trait | real implementation | test implementation |
//! |---|---|---|---|
//! | [`disk`] | [`disk::Disk`], [`disk::DiskFile`] | [`disk::OsDisk`] | `sim_disk::SimDisk` (feature `testing`) |
//! | [`clock`] | [`clock::Clock`] | [`clock::SystemClock`] | [`clock::ManualClock`] |
//! | [`entropy`] | [`entropy::Entropy`] | [`entropy::OsEntropy`] | [`entropy::SeededEntropy`] |
//! | [`blocking`] | [`blocking::BlockingExecutor`] | `ThreadPool` (feature `tokio`) | [`blocking::Inline`] |
//!
//! `SimDisk` distinguishes cached from durable bytes, injects faults and can record a journal of operations.
//!
//! [`calendar`] formats and parses timestamps, and defines Bishkek time. `open_files` raises the open-file limit for
//! programs that serve many connections. [`port`] reserves a port for a server that a rehearsal or a test starts later.
//! [`process`] runs shell commands, opens the browser and waits for stop signals. [`paths`] locates the user's
//! folders, and [`permissions`] finds out whether a file is private. `allocator` limits the memory that glibc retains.
//! `stored` (feature `stored`) reads and writes the files that a program keeps for its own later use.
//!
//! Architecture invariant: no code outside this crate and the two `main` functions calls `SystemTime::now`,
//! `getrandom`, `std::fs` or `spawn_blocking`.

pub mod allocator;
pub mod blocking;
pub mod calendar;
pub mod clock;
pub mod disk;
pub mod entropy;
#[cfg(any(test, feature = "testing"))]
pub mod failing_disk;
#[cfg(unix)]
pub mod open_files;
pub mod paths;
pub mod permissions;
pub mod planted;
pub mod port;
pub mod practice;
pub mod process;
#[cfg(any(test, feature = "testing"))]
pub mod sim_disk;
#[cfg(feature = "stored")]
pub mod stored;
#[cfg(feature = "tokio")]
pub mod stream;
#[cfg(any(test, feature = "testing"))]
pub mod tight_disk;

/// Extracts the message from a panic payload.
#[must_use]
pub fn panic_text(panic: &(dyn std::any::Any + Send)) -> &str {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("without a text")
}
