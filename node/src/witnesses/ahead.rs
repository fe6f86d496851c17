//! Notices a witness that stays ahead of the ledger.
//!
//! A witness is often ahead for a moment, because another node has sent it a newer checkpoint. But any node, past or
//! present, can send it a false checkpoint of a huge size under the shared log key. It then refuses every true one.

use std::time::Duration;

use tamga_ledger::tree::TreeSize;
use tokio::time::Instant;

/// How long a working node may lack entries that another node has published.
const AHEAD_FOR_MAX: Duration = Duration::from_secs(60);

/// Tracks the size that one witness claims beyond this node's ledger.
#[derive(Debug, Default)]
pub(super) struct AheadWatch {
    /// The first claimed size that the ledger has not reached, and when it was claimed.
    unreached: Option<(TreeSize, Instant)>,
}

impl AheadWatch {
    /// Records the size that the witness knows, and returns whether it has been ahead for too long. `applied` is the
    /// size of this node's ledger, or `None` if this node may be behind the others.
    pub(super) fn observe(&mut self, known: TreeSize, applied: Option<TreeSize>, now: Instant) -> bool {
        self.unreached = applied.filter(|applied| known > *applied).map(|applied| {
            let earlier = self.unreached.filter(|(size, _)| *size > applied);
            earlier.unwrap_or((known, now))
        });
        self.unreached.is_some_and(|(_, since)| now.duration_since(since) >= AHEAD_FOR_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Plays one answer every 40 seconds, and returns whether each raised the alarm.
    fn play(answers: &[(u64, Option<u64>)]) -> Vec<bool> {
        let mut watch = AheadWatch::default();
        let start = Instant::now();
        let size = |size| TreeSize::new(size).unwrap();
        let observe = |(step, (known, applied)): (u32, &(u64, Option<u64>))| {
            watch.observe(size(*known), applied.map(size), start + Duration::from_secs(40) * step)
        };
        (0..).zip(answers).map(observe).collect()
    }

    #[test]
    fn size_that_the_ledger_does_not_reach_raises_the_alarm_until_the_witness_is_reset() {
        let answers = [(900, Some(10)), (901, Some(20)), (902, Some(30)), (30, Some(30))];
        assert_eq!(play(&answers), [false, false, true, false]);
    }

    #[test]
    fn witness_that_is_always_just_ahead_of_a_growing_ledger_raises_no_alarm() {
        assert_eq!(play(&[(11, Some(10)), (21, Some(20)), (31, Some(30)), (41, Some(40))]), [false; 4]);
    }

    #[test]
    fn time_in_which_this_node_was_cut_off_does_not_count() {
        assert_eq!(play(&[(900, Some(10)), (900, None), (900, Some(10)), (900, Some(10))]), [false; 4]);
    }
}
