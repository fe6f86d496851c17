//! The rule for every transfer between a client and a server: it fails only when too little moves.
//!
//! A transfer is *quiet* since some moment, and each timeout counts from there. Moved bytes bring that moment forward
//! by the time that they would take at [`BYTES_PER_SECOND_MIN`], but never past their arrival. So a transfer at that
//! rate never times out, a dead peer is left after one timeout, and a peer that drips gains almost nothing.

use std::ops::Add;
use std::time::Duration;

/// The slowest rate at which a transfer of any size finishes: 8 kbit/s.
pub const BYTES_PER_SECOND_MIN: u64 = 1_000;

/// Returns how long `bytes` take at [`BYTES_PER_SECOND_MIN`].
pub(crate) const fn time_at_floor(bytes: u64) -> Duration {
    Duration::from_millis(bytes.saturating_mul(1_000) / BYTES_PER_SECOND_MIN)
}

/// Returns since when a transfer is quiet, after `bytes` more have moved by the time `moved_at`.
pub fn credit_progress<I: Copy + Ord + Add<Duration, Output = I>>(quiet_since: I, bytes: u64, moved_at: I) -> I {
    // The limit keeps the sum from overflowing.
    (quiet_since + time_at_floor(bytes.min(u32::MAX.into()))).min(moved_at).max(quiet_since)
}
