//! This machine's time, and an estimate of the time on the nodes' clocks.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;
use tamga_author::author::time_in_words;
use tamga_ledger::receipt::VerifiedReceipt;
use tamga_platform::calendar::BishkekTime;
use tamga_platform::clock::Clock;

/// This machine's clock, with what the nodes' responses have shown about theirs.
pub(super) struct DeskClock {
    local: Arc<dyn Clock>,
    /// How far this machine's clock is ahead of the nodes' clocks.
    ahead_ms: AtomicU64,
    /// The latest known time on the nodes' clocks (Unix milliseconds), and the local instant at which it was observed.
    last_node_time: Mutex<Option<(u64, Instant)>>,
}

impl DeskClock {
    pub(super) fn new(local: Arc<dyn Clock>) -> Self {
        Self { local, ahead_ms: AtomicU64::new(0), last_node_time: Mutex::default() }
    }

    pub(super) fn now_ms(&self) -> u64 {
        self.local.now_ms()
    }

    /// Estimates the current time on the nodes' clocks, using the clock offset measured from their responses. Without
    /// this correction, a machine whose clock is a day behind would send its protocol a day late.
    pub(super) fn node_time_ms(&self) -> u64 {
        self.now_ms().saturating_sub(self.ahead_ms.load(Ordering::Relaxed)).max(self.node_time_lower_bound_ms())
    }

    /// Measures how far this machine's clock is ahead, from a time that a node has just reported.
    pub(super) fn compare_with_node(&self, node_ms: u64) {
        self.ahead_ms.store(self.now_ms().saturating_sub(node_ms), Ordering::Relaxed);
    }

    /// Updates the estimate of the nodes' current time, using the earliest cosignature on the receipt's checkpoint.
    /// Taking the earliest ensures that one node with a fast clock cannot make the station send its counts during the
    /// embargo.
    pub(super) fn observe_receipt(&self, receipt: &VerifiedReceipt) {
        let earliest_s = receipt.checkpoint().cosignatures().iter().map(|one| one.time_s).min();
        let time_ms = earliest_s.unwrap_or(0).saturating_mul(1_000);
        if time_ms > self.node_time_lower_bound_ms() {
            *self.last_node_time.lock().unwrap_or_else(PoisonError::into_inner) = Some((time_ms, Instant::now()));
        }
    }

    /// Returns a lower bound on the current time at the nodes: the last node time observed plus the time elapsed since.
    /// Returns 0 if no node time has been observed.
    fn node_time_lower_bound_ms(&self) -> u64 {
        let last_node_time = *self.last_node_time.lock().unwrap_or_else(PoisonError::into_inner);
        let passed_ms = |at: Instant| u64::try_from(at.elapsed().as_millis()).unwrap_or(u64::MAX);
        last_node_time.map_or(0, |(time_ms, at)| time_ms.saturating_add(passed_ms(at)))
    }
}

/// Formats a local date and time as the station's printouts do, such as `30.12.2026 07:58`.
pub(crate) fn format_date_time(at_ms: u64) -> String {
    let local = BishkekTime::new(at_ms);
    if local.is_in_range() { format!("{} {}", local.dotted_date(), local.hour_minute()) } else { time_in_words(at_ms) }
}

/// Formats a local time of day, such as `10:12`, for contexts in which the date is obvious.
pub(crate) fn format_time_of_day(at_ms: u64) -> String {
    let time = time_in_words(at_ms);
    time.split(' ').nth(1).unwrap_or(&time).to_owned()
}
