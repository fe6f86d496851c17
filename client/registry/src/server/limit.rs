//! The limits on how many voters one device may look up, and on how often it may guess a surname wrongly.

use std::collections::HashMap;
use std::num::NonZeroU32;
use tamga_ledger::ids::RollLeaf;

const MINUTE_MS: u64 = 60_000;
/// The maximum number of wrong guesses that a device may make at one voter's surname.
const MISSES_PER_VOTER_MAX: u8 = 3;
/// The maximum number of wrong surname guesses allowed per device, counted from server startup. A busy desk makes a few
/// dozen wrong guesses a day.
const MISSES_MAX: u32 = 300;

/// A token bucket that holds one minute's worth of requests and starts full.
#[derive(Debug, Default)]
pub(super) struct RequestBudget {
    /// How much of the request budget is in use. Each request adds `MINUTE_MS` to this value. With a limit of N
    /// requests per minute, the value decreases by N every millisecond.
    used: u64,
    updated_ms: u64,
}

impl RequestBudget {
    /// Charges one request to the rate limit. If the limit is exceeded, returns the number of seconds to wait. A
    /// backward clock jump neither refills the client's allowance nor locks the client out.
    pub(super) fn take(&mut self, per_minute: NonZeroU32, now_ms: u64) -> Result<(), u64> {
        let rate = u64::from(per_minute.get());
        self.used = self.used.saturating_sub(now_ms.saturating_sub(self.updated_ms).saturating_mul(rate));
        self.updated_ms = now_ms;
        let excess = (self.used + MINUTE_MS).saturating_sub(rate * MINUTE_MS);
        if excess > 0 {
            return Err(excess.div_ceil(rate * 1_000));
        }
        self.used += MINUTE_MS;
        Ok(())
    }
}

/// Counts one device's wrong surname guesses. The counts never expire, so an attacker cannot avoid the limit by waiting
/// between guesses.
#[derive(Debug, Default)]
pub(super) struct GuessLimit {
    by_voter: HashMap<RollLeaf, u8>,
    total: u32,
}

impl GuessLimit {
    /// Returns whether the device may make another guess at this voter's surname.
    pub(super) fn allows(&self, voter: &RollLeaf) -> bool {
        self.total < MISSES_MAX && self.by_voter.get(voter).is_none_or(|misses| *misses < MISSES_PER_VOTER_MAX)
    }

    /// Records a wrong guess at a voter's surname. Call it only after [`allows`](Self::allows) has permitted the guess.
    pub(super) fn record_miss(&mut self, voter: RollLeaf) {
        *self.by_voter.entry(voter).or_default() += 1;
        self.total += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_device_that_tries_many_voters_runs_out_of_guesses() {
        let mut limit = GuessLimit::default();
        for voter in (0..200).map(|number| RollLeaf([number; 16])) {
            while limit.allows(&voter) {
                limit.record_miss(voter);
            }
        }
        assert_eq!((limit.by_voter.len(), limit.total), (100, 300));
    }

    #[test]
    fn the_budget_refills_at_its_rate_and_survives_a_clock_that_steps_back() {
        let mut budget = RequestBudget::default();
        let mut take = |now_ms| budget.take(NonZeroU32::new(2).unwrap(), now_ms);
        let hour_ms = 3_600_000;
        assert_eq!([hour_ms; 3].map(&mut take), [Ok(()), Ok(()), Err(30)]);
        assert_eq!([hour_ms + 29_999, hour_ms + 30_000].map(&mut take), [Err(1), Ok(())]);
        assert_eq!([0, 30_000].map(&mut take), [Err(30), Ok(())]);
        assert_eq!([u64::MAX; 3].map(&mut take), [Ok(()), Ok(()), Err(30)], "idle time saves up one minute at most");
    }
}
