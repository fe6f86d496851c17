//! Finds the stations whose two leading candidates seem to have each other's votes.
//!
//! A swap keeps every sum on the protocol, so no control relation can expose it. It shows as a station whose split
//! between the two is far from its territory's, but would be typical the other way round.
//!
//! A community that prefers the runner-up, such as a town or the voters abroad, looks the same. But its stations have
//! neighbouring numbers, whereas a swap is one station's error.

use crate::comparison::{Deviation, VOTERS_MIN, choose_territories, deviations};
use crate::dataset::{Dataset, StationRef};
use crate::statistics::beyond_chance;
use serde::Serialize;
use std::cmp::Reverse;

/// The most standard deviations by which the swapped figures may differ from the territory's median.
const TYPICAL_DEVIATIONS_MAX: f64 = 2.5;
/// The number of stations on each side, in the order of their numbers, that are a station's neighbours.
const NEIGHBOURS_EACH_SIDE: usize = 4;
/// A station belongs to a community if this many neighbours lean at least half as far. One may do so by chance.
const SIMILAR_NEIGHBOURS_MIN: usize = 2;

/// The search for swapped votes.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct SwapAnalysis {
    /// The number of stations that were compared with the others in their territory.
    pub(crate) compared: usize,
    pub(crate) named: Vec<SwappedStation>,
}

/// A station whose figures would be typical if two candidates' votes were swapped.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct SwappedStation {
    pub(crate) station: StationRef,
    /// The ballot positions of the constituency's leader and runner-up.
    pub(crate) positions: [usize; 2],
    /// The leader's share of the two candidates' votes.
    pub(crate) share: f64,
    pub(crate) typical_share: f64,
}

impl SwapAnalysis {
    /// Returns `None` if too few stations can be compared.
    pub(crate) fn new(dataset: &Dataset) -> Option<Self> {
        let finalists = find_finalists(dataset);
        let positions = |station: usize| finalists[dataset.stations[station].constituency?];
        let split = |station: usize| {
            let [first, second] = positions(station)?.map(|position| dataset.stations[station].counts.get(position));
            Some((*first?, first? + second?))
        };
        let is_large = |station: &usize| split(*station).is_some_and(|(_, both)| both >= VOTERS_MIN);
        let mut large: Vec<usize> = (0..dataset.stations.len()).filter(is_large).collect();
        large.sort_by_key(|station| (dataset.stations[*station].id.len(), &dataset.stations[*station].id));
        let territories = choose_territories(dataset, &large);
        let deviations = deviations(&territories, |station| split(station).unwrap_or_default());
        let compared = deviations.len();
        let mut deviations = deviations.into_iter();
        let candidates = territories.into_iter().flat_map(|stations| {
            let all: Vec<Deviation> = deviations.by_ref().take(stations.len()).collect();
            stations.into_iter().enumerate().filter_map(move |(index, station)| {
                let one = all[index];
                let may_be_swap = one.complement_z.abs() <= TYPICAL_DEVIATIONS_MAX && !is_in_community(&all, index);
                may_be_swap.then(|| ((station, one), measure_lean(&one)))
            })
        });
        let named = beyond_chance(candidates.collect(), compared).into_iter().filter_map(|(station, one)| {
            Some(SwappedStation {
                station: dataset.station_ref(station),
                positions: positions(station)?,
                share: one.value,
                typical_share: one.typical,
            })
        });
        (compared > 0).then(|| Self { compared, named: named.collect() })
    }
}

/// Returns how far a station leans towards its territory's loser, in standard deviations. Only that can be a swap.
fn measure_lean(station: &Deviation) -> f64 {
    if station.typical > 0.5 { -station.z } else { station.z }
}

fn is_in_community(territory: &[Deviation], index: usize) -> bool {
    let before = territory[..index].iter().rev().take(NEIGHBOURS_EACH_SIDE);
    let after = territory[index + 1..].iter().take(NEIGHBOURS_EACH_SIDE);
    let half = measure_lean(&territory[index]) / 2.0;
    before.chain(after).filter(|one| measure_lean(one) >= half).count() >= SIMILAR_NEIGHBOURS_MIN
}

/// Returns the ballot positions of the two candidates with the most votes in each constituency.
fn find_finalists(dataset: &Dataset) -> Vec<Option<[usize; 2]>> {
    let totals = dataset.official_totals();
    let finalists = dataset.constituencies.iter().zip(totals).map(|(constituency, totals)| {
        let mut positions: Vec<usize> = (0..constituency.candidates.len().min(totals.len())).collect();
        positions.sort_by_key(|position| Reverse(totals[*position]));
        positions.first_chunk().copied()
    });
    finalists.collect()
}
