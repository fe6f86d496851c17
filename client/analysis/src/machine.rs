//! Compares each station's machine count with its hand count.

use crate::dataset::{Dataset, DifferingStation};
use serde::Serialize;
use std::cmp::Reverse;

/// A station is reported if its hand and machine counts differ by at least this many votes and by at least 1% of the
/// station's ballots. Smaller differences are routine, because members accept ballots that the scanner could not read.
pub(crate) const NAMED_VOTES_MIN: u64 = 10;
/// The histogram bins for the difference between the hand count and the machine count. A bound of `None` means that the
/// bin is open-ended.
const RANGES: [(Option<i64>, Option<i64>); 8] = [
    (Some(50), None),
    (Some(10), Some(49)),
    (Some(3), Some(9)),
    (Some(1), Some(2)),
    (Some(-2), Some(-1)),
    (Some(-9), Some(-3)),
    (Some(-49), Some(-10)),
    (None, Some(-50)),
];

/// A comparison of the stations' machine counts with their hand counts.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct MachineAnalysis {
    /// The number of stations that have both a machine count and a hand count.
    pub(crate) compared: usize,
    /// The number of stations whose machine and hand counts agree at every ballot position.
    pub(crate) identical: usize,
    /// A histogram of each station's hand count minus its machine count, for the candidate shown in the charts.
    pub(crate) changes: Vec<ChangeBin>,
    /// The stations that the report recommends visiting, sorted by the difference between machine and hand counts,
    /// largest first.
    pub(crate) named: Vec<DifferingStation>,
}

/// A histogram bin: the number of stations whose hand count minus machine count is in `from..=to`.
#[derive(Debug, Clone, Copy, Serialize)]
pub(crate) struct ChangeBin {
    pub(crate) from: Option<i64>,
    pub(crate) to: Option<i64>,
    pub(crate) stations: usize,
}

impl MachineAnalysis {
    /// Compares machine counts with hand counts. Returns `None` if no station has both.
    pub(crate) fn new(dataset: &Dataset) -> Option<Self> {
        let changes = RANGES.into_iter().map(|(from, to)| ChangeBin { from, to, stations: 0 }).collect();
        let mut analysis = Self { compared: 0, identical: 0, changes, named: Vec::new() };
        for (index, station) in dataset.stations.iter().enumerate() {
            let Some(machine) = &station.machine else { continue };
            analysis.compared += 1;
            let Some(difference) = machine.largest_difference() else {
                analysis.identical += 1;
                continue;
            };
            if let Some(candidate) = dataset.charted_candidate(station) {
                let change = machine.official[candidate].cast_signed() - machine.counts[candidate].cast_signed();
                if let Some(bin) = analysis.changes.iter_mut().find(|bin| bin.contains(change)) {
                    bin.stations += 1;
                }
            }
            if difference.votes() >= NAMED_VOTES_MIN && difference.votes() * 100 >= machine.official.iter().sum() {
                analysis.named.push(DifferingStation { station: dataset.station_ref(index), difference });
            }
        }
        analysis.named.sort_by_key(|one| Reverse(one.difference.votes()));
        (analysis.compared > 0).then_some(analysis)
    }
}

impl ChangeBin {
    fn contains(&self, change: i64) -> bool {
        self.from.is_none_or(|from| from <= change) && self.to.is_none_or(|to| change <= to)
    }

    /// Returns a language-independent label for the range, such as `+3 … +9`.
    pub(crate) fn label(&self) -> String {
        let label = match (self.from, self.to) {
            (Some(from), Some(to)) if from > 0 => format!("{from:+} … {to:+}"),
            (Some(from), Some(to)) => format!("{to:+} … {from:+}"),
            (Some(from), None) => format!("≥ {from:+}"),
            (None, to) => format!("≤ {:+}", to.unwrap_or(0)),
        };
        label.replace('-', "−")
    }
}
