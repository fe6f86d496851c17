//! Measures how much of each station's work was done offline, where the registry confirms no voter's presence.
//!
//! Losing the connection is ordinary, so offline work alone names no station unless it exceeds the allowance.

use crate::dataset::{Dataset, Identifications, StationRef};
use crate::statistics::{beyond_chance, ratio};
use crate::turnout::Comparison;
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::HashSet;

/// The upper bounds of the histogram bins for a station's share of offline identifications, in percent.
const RANGE_ENDS: [u64; 6] = [5, 10, 25, 50, 75, 100];
/// A station's turnout is examined only if at least this fraction of its identifications were offline.
const EXAMINED_SHARE_MIN: f64 = 0.25;

/// An analysis of how many of each station's identifications were made offline.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct OfflineAnalysis {
    pub(crate) identifications: u64,
    pub(crate) offline: u64,
    /// The number of stations that identified at least one voter and made all their identifications online.
    pub(crate) always_online: usize,
    pub(crate) shares: Vec<ShareBin>,
    /// The stations that the report recommends visiting, starting with the one that has the most offline
    /// identifications.
    pub(crate) named: Vec<OfflineStation>,
}

/// A histogram bin: the number of stations whose percentage of offline identifications is above `above_percent` and at
/// most `to_percent`.
#[derive(Debug, Clone, Copy, Serialize)]
pub(crate) struct ShareBin {
    pub(crate) above_percent: u64,
    pub(crate) to_percent: u64,
    pub(crate) stations: usize,
}

/// A station that exceeded the offline allowance, or that has both many offline identifications and an unusually high
/// turnout.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct OfflineStation {
    pub(crate) station: StationRef,
    #[serde(flatten)]
    pub(crate) identifications: Identifications,
    pub(crate) high_turnout: bool,
}

impl OfflineAnalysis {
    /// Analyses the offline identifications. Returns `None` if the dataset has no identifications at all.
    pub(crate) fn new(dataset: &Dataset, comparisons: &[Comparison]) -> Option<Self> {
        let starts = std::iter::once(0).chain(RANGE_ENDS);
        let bin = |(above_percent, to_percent)| ShareBin { above_percent, to_percent, stations: 0 };
        let shares = starts.zip(RANGE_ENDS).map(bin).collect();
        let mut analysis = Self { identifications: 0, offline: 0, always_online: 0, shares, named: Vec::new() };
        let high_turnouts = high_turnouts(dataset, comparisons);
        for (index, station) in dataset.stations.iter().enumerate() {
            let Some(identifications) = station.identifications else { continue };
            let Identifications { total, offline, above_allowance } = identifications;
            analysis.identifications += total;
            analysis.offline += offline;
            if offline == 0 {
                analysis.always_online += 1;
            } else if let Some(bin) = analysis.shares.iter_mut().find(|bin| offline * 100 <= total * bin.to_percent) {
                bin.stations += 1;
            }
            let high_turnout = high_turnouts.contains(&index);
            if above_allowance || high_turnout {
                let station = dataset.station_ref(index);
                analysis.named.push(OfflineStation { station, identifications, high_turnout });
            }
        }
        analysis.named.sort_by_key(|one| Reverse(one.identifications.offline));
        (analysis.identifications > 0).then_some(analysis)
    }
}

impl ShareBin {
    pub(crate) fn label(&self) -> String {
        format!("{}–{}\u{a0}%", self.above_percent, self.to_percent)
    }
}

/// Returns the indexes of the stations that identified many voters offline and whose turnout is too high to be
/// explained by chance.
fn high_turnouts(dataset: &Dataset, comparisons: &[Comparison]) -> HashSet<usize> {
    let is_examined = |one: &&Comparison| {
        let identifications = dataset.stations[one.station].identifications;
        identifications.is_some_and(|counts| ratio(counts.offline, counts.total) >= EXAMINED_SHARE_MIN)
    };
    let examined: Vec<_> = comparisons.iter().filter(is_examined).map(|one| (one.station, one.turnout.z)).collect();
    let tested = examined.len();
    beyond_chance(examined, tested).into_iter().collect()
}
