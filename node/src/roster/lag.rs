//! How far this node's ledger is behind the other nodes', and whether it is gaining.
//!
//! The measure is the size that at least two peers have announced, so that one dishonest peer cannot make the others
//! look behind. A busy node always lacks the newest entries. It counts as behind only if it lacks older ones.

use std::collections::VecDeque;
use std::fmt;
use std::time::Duration;

use parking_lot::Mutex;
use serde::Serialize;
use tokio::time::Instant;

/// A node is behind if it lacks entries that the others had this long ago.
const BEHIND_AFTER: Duration = Duration::from_secs(10);
/// The period over which the trend is measured.
const TREND_OVER: Duration = Duration::from_secs(30);
/// The shortest period that shows a trend.
const TREND_AFTER: Duration = Duration::from_secs(5);
/// How old a peer's announcement usually is at most.
const ANNOUNCED_WITHIN: Duration = Duration::from_secs(3);

/// How far a node is behind the others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Lag {
    /// The number of entries that the others have and this node lacks.
    pub entries: u64,
    /// Whether that number is falling. `None` while it is too early to tell.
    pub gaining: Option<bool>,
    /// The time until the node has caught up at its present rate, in seconds. `None` unless it is gaining.
    pub remaining_s: Option<u64>,
}

impl fmt::Display for Lag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let noun = if self.entries == 1 { "entry" } else { "entries" };
        write!(f, "this node is {} {noun} behind the others", self.entries)?;
        match (self.remaining_s, self.gaining) {
            (Some(seconds), _) => write!(f, " and will catch up in about {seconds} s"),
            (None, Some(_)) => f.write_str(" and is not gaining: check its connection and its disk"),
            (None, None) => Ok(()),
        }
    }
}

#[derive(Debug, Clone, Copy)]
struct Sample {
    at: Instant,
    own: u64,
    others: u64,
}

impl Sample {
    const fn lacking(&self) -> u64 {
        self.others.saturating_sub(self.own)
    }
}

/// The recent sizes of this node's ledger and of the others'.
#[derive(Debug, Default)]
pub(crate) struct LagWatch(Mutex<VecDeque<Sample>>);

impl LagWatch {
    /// Records the size of this node's ledger, and those that its peers have just announced.
    pub(crate) fn record(&self, own: u64, mut announced: Vec<u64>) {
        announced.sort_unstable();
        let others = announced.into_iter().nth_back(1).unwrap_or(0);
        let mut samples = self.0.lock();
        samples.retain(|sample| sample.at.elapsed() <= TREND_OVER);
        samples.push_back(Sample { at: Instant::now(), own, others });
    }

    /// Returns whether this node still lacks entries that the others had a while ago.
    pub(crate) fn is_behind(&self) -> bool {
        let samples = self.0.lock();
        let earlier = samples.iter().rfind(|sample| sample.at.elapsed() >= BEHIND_AFTER);
        samples.back().zip(earlier).is_some_and(|(now, earlier)| now.own < earlier.others.min(now.others))
    }

    /// Returns the size that the latest announcement of a peer shows if that peer keeps up: the ledger's size at the
    /// time of the announcement. Returns `None` until this node has run for long enough.
    pub(crate) fn size_expected_of_peers(&self) -> Option<u64> {
        let samples = self.0.lock();
        let earlier = samples.iter().rfind(|sample| sample.at.elapsed() >= ANNOUNCED_WITHIN)?;
        Some(earlier.own.max(earlier.others))
    }

    /// Returns the present lag, or `None` if this node lacks nothing that it knows of.
    pub(crate) fn lag(&self) -> Option<Lag> {
        let samples = self.0.lock();
        let now = samples.back()?;
        let first = samples.iter().rev().take_while(|sample| sample.lacking() > 0).last()?;
        let period = now.at.duration_since(first.at);
        let gained = (period >= TREND_AFTER).then(|| first.lacking().saturating_sub(now.lacking()));
        let remaining_s = gained.and_then(|gained| now.lacking().saturating_mul(period.as_secs()).checked_div(gained));
        Some(Lag { entries: now.lacking(), gaining: gained.map(|gained| gained > 0), remaining_s })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Records a sample each second, from second 0 to `seconds`. `sizes` returns the node's own size and its peers'.
    async fn watch(seconds: u64, sizes: impl Fn(u64) -> (u64, [u64; 3])) -> LagWatch {
        let watch = LagWatch::default();
        for second in 0..=seconds {
            tokio::time::advance(Duration::from_secs(1)).await;
            let (own, peers) = sizes(second);
            watch.record(own, peers.to_vec());
        }
        watch
    }

    #[tokio::test(start_paused = true)]
    async fn lagging_node_reports_its_distance_and_trend() {
        let early = watch(2, |_| (10, [500; 3])).await;
        assert_eq!(early.lag(), Some(Lag { entries: 490, gaining: None, remaining_s: None }));
        let stuck = watch(20, |second| (10 + second, [500 + 2 * second; 3])).await;
        assert!(stuck.is_behind());
        assert_eq!(stuck.lag(), Some(Lag { entries: 510, gaining: Some(false), remaining_s: None }));
        let gaining = watch(20, |second| (10 * second, [500; 3])).await;
        assert!(gaining.is_behind());
        assert_eq!(gaining.lag(), Some(Lag { entries: 300, gaining: Some(true), remaining_s: Some(30) }));
        let arrived = watch(50, |second| (10 * second, [500; 3])).await;
        assert_eq!((arrived.is_behind(), arrived.lag()), (false, None));
    }

    #[test]
    fn lag_reads_as_a_sentence() {
        let describe = |entries, gaining, remaining_s| Lag { entries, gaining, remaining_s }.to_string();
        assert_eq!(describe(1, None, None), "this node is 1 entry behind the others");
        assert_eq!(
            describe(300, Some(true), Some(30)),
            "this node is 300 entries behind the others and will catch up in about 30 s"
        );
        assert_eq!(
            describe(510, Some(false), None),
            "this node is 510 entries behind the others and is not gaining: check its connection and its disk"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn neither_a_busy_cluster_nor_one_boasting_peer_makes_a_node_behind() {
        assert!(!watch(60, |second| (1_000 * second, [1_000 * (second + 2); 3])).await.is_behind());
        assert!(!watch(60, |_| (10, [10, u64::MAX, 10])).await.is_behind());
    }

    #[tokio::test(start_paused = true)]
    async fn peers_are_compared_with_the_size_when_they_announced() {
        assert_eq!(watch(2, |second| (second, [0; 3])).await.size_expected_of_peers(), None);
        assert_eq!(watch(20, |second| (second, [0; 3])).await.size_expected_of_peers(), Some(17));
    }
}
