//! Compares this instance's clock with those of the servers from which it reads the ledger.
//!
//! Nodes reject an attestation whose time is far from theirs. The servers' times are not signed, so a difference only
//! affects readiness: the instance keeps attesting, and the ledger decides.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, PoisonError};

/// How far an instance's clock may differ from the servers' before it reports that it is not ready.
const OFFSET_MS_MAX: u64 = 60_000;

/// The latest comparison with each server's clock. Clones share their state.
#[derive(Debug, Clone, Default)]
pub struct ClockCheck(Arc<Mutex<BTreeMap<String, i64>>>);

impl ClockCheck {
    /// Records the time that a server reported while this machine's clock was within `local_ms`. `None` means that the
    /// server did not answer, and discards its earlier time, which may date from before this clock was set.
    pub fn record(&self, server: &str, server_ms: Option<u64>, local_ms: RangeInclusive<u64>) {
        let mut offsets = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(server_ms) = server_ms else {
            offsets.remove(server);
            return;
        };
        // A slow response is no evidence of a wrong clock, so use the nearest local time.
        let nearest_ms = server_ms.max(*local_ms.start()).min(*local_ms.end());
        let distance_ms = i64::try_from(nearest_ms.abs_diff(server_ms)).unwrap_or(i64::MAX);
        offsets.insert(server.to_owned(), if nearest_ms < server_ms { -distance_ms } else { distance_ms });
    }

    /// Returns how far this clock is ahead of the servers' clocks, or `None` if none has answered. It is the median by
    /// size, so one server with a wrong clock cannot raise an alarm while another one answers.
    pub(super) fn offset_ms(&self) -> Option<i64> {
        let mut offsets: Vec<i64> = self.0.lock().unwrap_or_else(PoisonError::into_inner).values().copied().collect();
        offsets.sort_by_key(|offset_ms| offset_ms.unsigned_abs());
        offsets.get(offsets.len().saturating_sub(1) / 2).copied()
    }

    pub(super) fn is_wrong(&self) -> bool {
        self.offset_ms().is_some_and(|offset_ms| offset_ms.unsigned_abs() > OFFSET_MS_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_is_wrong_only_if_most_servers_that_answer_disagree_with_it() {
        let check = ClockCheck::default();
        assert_eq!(check.offset_ms(), None);
        check.record("slow response", Some(1_000_000), 900_000..=1_100_000);
        check.record("wrong", Some(2_000_000), 1_000_000..=1_000_010);
        assert_eq!((check.offset_ms(), check.is_wrong()), (Some(0), false));
        check.record("another", Some(100_000), 1_000_000..=1_000_010);
        assert_eq!((check.offset_ms(), check.is_wrong()), (Some(900_000), true));
        check.record("another", None, 0..=0);
        check.record("slow response", None, 0..=0);
        assert_eq!((check.offset_ms(), check.is_wrong()), (Some(-999_990), true));
    }
}
