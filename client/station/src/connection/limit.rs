//! The limit on how many voters one device may look up.

use std::num::NonZeroU32;

const MINUTE_MS: u64 = 60_000;

/// A token bucket that holds one minute's worth of requests and starts full.
#[derive(Debug, Default)]
pub(super) struct RequestBudget {
    /// The part of the request budget that has been spent. Each request adds `MINUTE_MS` units. Every millisecond, the
    /// value drops by the per-minute request limit.
    used: u64,
    updated_ms: u64,
}

impl RequestBudget {
    /// Takes one request from the budget, or returns the number of seconds to wait. If the clock jumps backwards, the
    /// budget is not refilled and the client is not locked out.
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

#[cfg(test)]
mod tests {
    use super::*;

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
