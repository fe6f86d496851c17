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
/// The length of one pause while a batch waits for more records. Together with the maximum number of pauses per batch,
/// it bounds the added latency.
const PAUSE: Duration = Duration::from_millis(5);
const PAUSES_MAX: u32 = 4;

/// Decides whether the next batch should wait for more records.
#[derive(Debug)]
pub(crate) struct AdaptiveLinger {
    /// The batch size, in records, that indicates a burst of traffic. The wait for more records ends when the queue
    /// reaches twice this size.
    large: usize,
    last_large: Option<Instant>,
}

impl AdaptiveLinger {
    pub(crate) const fn new(large: usize) -> Self {
        Self { large, last_large: None }
    }

    /// Records how many records went into the latest batch.
    pub(crate) fn took(&mut self, records: usize) {
        if records >= self.large {
            self.last_large = Some(Instant::now());
        }
    }

    /// Returns whether the load is light. `outstanding` is the number of records that are waiting or in flight.
    pub(crate) fn is_light_load(&self, outstanding: usize) -> bool {
        outstanding < self.large && !self.is_burst()
    }

    fn is_burst(&self) -> bool {
        self.last_large.is_some_and(|last| last.elapsed() <= BURST_LASTS)
    }

    /// Delays the next batch during a burst of traffic, for as long as the queue is short but still growing. `waiting`
    /// returns the queue length.
    pub(crate) async fn wait(&self, waiting: impl Fn() -> usize) {
        if !self.is_burst() {
            return;
        }
        let mut before = 0;
        for _ in 0..PAUSES_MAX {
            let now = waiting();
            if now <= before || now >= 2 * self.large {
                return;
            }
            before = now;
            sleep(PAUSE).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns how many times `linger` pauses if the queue starts with one record and grows by `coming` records during
    /// each pause.
    async fn pauses(linger: &AdaptiveLinger, coming: usize) -> u32 {
        let began = Instant::now();
        let made = || (began.elapsed().as_millis() / PAUSE.as_millis()) as u32;
        linger.wait(|| 1 + coming * made() as usize).await;
        made()
    }

    #[tokio::test(start_paused = true)]
    async fn records_wait_only_in_a_crowd_and_only_while_more_come() {
        let mut linger = AdaptiveLinger::new(10);
        linger.took(9);
        assert_eq!(pauses(&linger, 1).await, 0, "no crowd");
        linger.took(10);
        assert_eq!(pauses(&linger, 1).await, PAUSES_MAX);
        assert_eq!(pauses(&linger, 10).await, 2, "there are enough");
        assert_eq!(pauses(&linger, 0).await, 1, "no more come");
        sleep(BURST_LASTS).await;
        assert_eq!(pauses(&linger, 1).await, 0, "the crowd has gone");
    }
}
