//! An adaptive batching delay: under heavy load, waits briefly so that more records share a batch.
//!
//! However small a batch is, it costs each node a sync, several messages and thread switches. Batch signature
//! verification also needs many records to pay off. Without a delay, overloaded nodes waste their time on many small
//! batches. At a typical election-day rate of about 50 records per second, batches are never large and no record is
//! delayed.

use std::time::Duration;

use tokio::time::{Instant, sleep};

/// A burst of traffic is considered over once this much time has passed without a large batch.
const BURST_LASTS: Duration = Duration::from_secs(1);
/// A burst is also over after this many small batches in a row. One large batch after a stall must not delay a whole
/// second of moderate traffic.
const SMALL_BATCHES_MAX: u32 = 3;
/// The longest time for which a batch waits for more records. Doubling this and [`SILENCE_MAX`] gains little with 1,024
/// clients, and loses over a tenth of the rate with 256, who then leave the cores idle.
const LINGER_MAX: Duration = Duration::from_millis(20);
/// A batch stops waiting when no record has arrived for this long.
const SILENCE_MAX: Duration = Duration::from_millis(5);
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// Decides whether the next batch should wait for more records.
#[derive(Debug)]
pub(crate) struct AdaptiveLinger {
    /// The batch size, in records, that indicates a burst of traffic. The wait for more records ends when the queue
    /// reaches twice this size.
    large: usize,
    last_large: Option<Instant>,
    /// The number of batches since the last large one.
    small_batches: u32,
}

impl AdaptiveLinger {
    pub(crate) const fn new(large: usize) -> Self {
        Self { large, last_large: None, small_batches: 0 }
    }

    /// Records how many records went into the latest batch.
    pub(crate) fn took(&mut self, records: usize) {
        if records >= self.large {
            self.last_large = Some(Instant::now());
            self.small_batches = 0;
        } else if records > 0 {
            self.small_batches = self.small_batches.saturating_add(1);
        }
    }

    /// Returns whether the load is light. `outstanding` is the number of records that are waiting or in flight.
    pub(crate) fn is_light_load(&self, outstanding: usize) -> bool {
        outstanding < self.large && !self.is_burst()
    }

    /// Returns whether a recent batch was large.
    fn is_burst(&self) -> bool {
        self.small_batches < SMALL_BATCHES_MAX && self.last_large.is_some_and(|last| last.elapsed() <= BURST_LASTS)
    }

    /// Delays the next batch during a burst of traffic, for as long as the queue is short but still growing. `waiting`
    /// returns the queue length.
    pub(crate) async fn wait(&self, waiting: impl Fn() -> usize) {
        if self.is_burst() {
            wait_for_more(2 * self.large, waiting).await;
        }
    }
}

/// Waits briefly while fewer than `enough` records are `waiting`, and more keep arriving.
pub(super) async fn wait_for_more(enough: usize, waiting: impl Fn() -> usize) {
    let began = Instant::now();
    let mut count = waiting();
    let mut grew = began;
    while (1..enough).contains(&count) && grew.elapsed() < SILENCE_MAX && began.elapsed() < LINGER_MAX {
        sleep(POLL_INTERVAL).await;
        let before = std::mem::replace(&mut count, waiting());
        if count > before {
            grew = Instant::now();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns how long `linger` waits if the queue starts with one record and grows by `per_ms` each millisecond.
    async fn delay(linger: &AdaptiveLinger, per_ms: usize) -> Duration {
        let began = Instant::now();
        linger.wait(|| 1 + per_ms * began.elapsed().as_millis() as usize).await;
        began.elapsed()
    }

    #[tokio::test(start_paused = true)]
    async fn records_wait_only_during_a_burst_and_only_while_more_arrive() {
        let mut linger = AdaptiveLinger::new(100);
        linger.took(99);
        assert_eq!(delay(&linger, 1).await, Duration::ZERO, "no burst");
        linger.took(100);
        assert_eq!(delay(&linger, 1).await, LINGER_MAX);
        assert_eq!(delay(&linger, 100).await, Duration::from_millis(2), "there are enough");
        assert_eq!(delay(&linger, 0).await, SILENCE_MAX, "no more arrive");
        sleep(BURST_LASTS).await;
        assert_eq!(delay(&linger, 1).await, Duration::ZERO, "the burst is over");
    }

    #[tokio::test(start_paused = true)]
    async fn a_few_small_batches_end_a_burst() {
        let mut linger = AdaptiveLinger::new(100);
        linger.took(100);
        for _ in 0..SMALL_BATCHES_MAX {
            assert_eq!(delay(&linger, 1).await, LINGER_MAX);
            linger.took(20);
        }
        assert_eq!(delay(&linger, 1).await, Duration::ZERO);
    }
}
