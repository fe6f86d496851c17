//! Models how a hand count differs from the machine count, using figures from a country that publishes both. About a
//! quarter of the stations differ, by 2 votes at the median, 8 at p90, 27 at p99 and 85 at most. Of these differences,
//! 28 % move votes between candidates.

use crate::random::{Randomness, below};

const DIFFERS_PER_MILLION: u64 = 250_000;
const SWAP_PER_MILLION: u64 = 280_000;

/// Derives a station's hand count from its machine count. The total number of ballots stays the same.
#[must_use]
pub fn hand_count(randomness: &Randomness, station: u32, machine: &[u64]) -> Vec<u64> {
    let index = u64::from(station);
    let mut counts = machine.to_vec();
    let total: u64 = counts.iter().sum();
    let Some(invalid) = counts.len().checked_sub(1) else { return counts };
    if total == 0 || !randomness.happens("hand differs", index, DIFFERS_PER_MILLION) {
        return counts;
    }
    let pick = |purpose: &str| position_of(machine, below(randomness.fact(purpose, index), total));
    let from = pick("hand takes from");
    let to = if randomness.happens("hand swaps", index, SWAP_PER_MILLION) {
        // Move votes between two candidates, or between a candidate and "against all".
        if from == invalid { return counts } else { (from + 1) % invalid.max(1) }
    } else if from == invalid {
        pick("hand gives to").min(invalid.saturating_sub(1))
    } else {
        invalid
    };
    let moved = size(randomness, index).min(counts[from]);
    counts[from] -= moved;
    counts[to] += moved;
    counts
}

/// Returns the choice on the ballot at index `at`, assuming that the ballots are sorted by choice. `counts` has the
/// number of ballots for each choice.
fn position_of(counts: &[u64], mut at: u64) -> usize {
    for (position, count) in counts.iter().enumerate() {
        if at < *count {
            return position;
        }
        at -= count;
    }
    0
}

fn size(randomness: &Randomness, index: u64) -> u64 {
    let within = |low: u64, high: u64| low + below(randomness.fact("hand size", index), high - low + 1);
    match below(randomness.fact("hand size class", index), 100) {
        0..50 => within(1, 2),
        50..90 => within(3, 8),
        90..99 => within(9, 27),
        _ => within(28, 85),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hand_counts_differ_at_a_quarter_of_the_stations_and_no_ballot_is_lost() {
        let randomness = Randomness::new(3);
        let machine = [200, 90, 40, 20, 12, 9];
        let mut sizes = Vec::new();
        for station in 1..=4_000 {
            let hand = hand_count(&randomness, station, &machine);
            assert_eq!(hand.iter().sum::<u64>(), machine.iter().sum::<u64>());
            let moved: u64 = hand.iter().zip(machine).map(|(hand, machine)| hand.abs_diff(machine)).sum::<u64>() / 2;
            if moved > 0 {
                sizes.push(moved);
            }
        }
        sizes.sort_unstable();
        assert!((850..1_150).contains(&sizes.len()), "{}", sizes.len());
        assert_eq!(sizes[sizes.len() / 2], 2);
        assert!((5..=8).contains(&sizes[sizes.len() * 9 / 10]));
        assert_eq!(hand_count(&randomness, 1, &[0, 0, 0]), [0, 0, 0]);
    }
}
