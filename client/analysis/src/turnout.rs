//! Finds the stations where both turnout and the charted candidate's share are far above those of their territory.
//!
//! Ballot stuffing raises both at once. So does a regional stronghold, which is why a station is only compared with the
//! others in its territory. Distances are measured in log-odds from the territory's median, and scaled by the spread
//! that the stations actually show, because real stations differ far more than random voters would.

use crate::dataset::{Dataset, Station, StationRef};
use crate::statistics::{beyond_chance, log_odds, median, proportion, ratio, robust_deviation};
use serde::Serialize;
use std::collections::{BTreeMap, HashSet};
use std::f64::consts::SQRT_2;

/// Stations with fewer voters than this are left out of the turnout comparison. They are often in hospitals or
/// barracks, where almost everybody votes.
const VOTERS_MIN: u64 = 100;
/// The minimum number of stations that a territory needs for its stations to be compared with each other.
const TERRITORY_STATIONS_MIN: usize = 8;
/// The minimum number of stations needed for a turnout comparison. With fewer stations, the estimate of their spread is
/// unreliable.
const STATIONS_MIN: usize = 30;
/// A station is reported only if both its turnout and its vote share are at least this many standard deviations above
/// the median.
const EACH_DEVIATIONS_MIN: f64 = 2.0;

/// An analysis of how one candidate's vote share varies with turnout across stations.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct TurnoutAnalysis {
    /// The number of stations for which both the turnout and the vote share are known.
    pub(crate) plotted: usize,
    /// The number of stations that were compared with the other stations in their territory.
    pub(crate) compared: usize,
    /// The areas that are plotted in separate charts.
    pub(crate) panels: Vec<Panel>,
    /// The stations that are recommended for a follow-up visit. The station that deviates most from the rest of its
    /// territory comes first.
    pub(crate) named: Vec<HighStation>,
    #[serde(skip)]
    pub(crate) comparisons: Vec<Comparison>,
}

/// Turnout and vote share statistics for one constituency's stations. If the election has a single constituency, each
/// panel covers one territory instead.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Panel {
    pub(crate) constituency: usize,
    pub(crate) territory: Option<usize>,
    pub(crate) stations: usize,
    pub(crate) named: usize,
    pub(crate) median_turnout: f64,
    pub(crate) median_share: f64,
    #[serde(skip)]
    pub(crate) points: Vec<Point>,
}

/// The point that represents a station in a chart.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Point {
    pub(crate) x: f64,
    pub(crate) y: f64,
    pub(crate) is_named: bool,
}

/// A station where both the turnout and a candidate's vote share are unusually high.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct HighStation {
    pub(crate) station: StationRef,
    pub(crate) turnout: f64,
    pub(crate) share: f64,
    pub(crate) typical_turnout: f64,
    pub(crate) typical_share: f64,
}

/// A station's turnout and vote share, compared with the medians of its territory.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Comparison {
    pub(crate) station: usize,
    pub(crate) turnout: Deviation,
    share: Deviation,
}

/// One station's value of a proportion, such as turnout, along with the median value in the station's territory.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Deviation {
    pub(crate) value: f64,
    pub(crate) typical: f64,
    /// The distance above the median, in standard deviations.
    pub(crate) z: f64,
}

/// A station's turnout and vote share, each as `(numerator, denominator)`.
struct Observation {
    station: usize,
    constituency: usize,
    turnout: (u64, u64),
    share: (u64, u64),
}

/// A function that returns the territory under which a station is grouped, such as its district or its region.
type Level = fn(&Station) -> Option<usize>;

const DISTRICT: Level = |station| station.district.or(station.region);
const REGION: Level = |station| station.region;
const CONSTITUENCY: Level = |_| None;

impl TurnoutAnalysis {
    /// Analyses vote share against turnout. Returns `None` if no station has both figures.
    pub(crate) fn new(dataset: &Dataset) -> Option<Self> {
        let observe = |(index, station): (usize, &Station)| {
            let share = dataset.charted_votes(station)?;
            Some(Observation {
                station: index,
                constituency: station.constituency?,
                turnout: station.turnout()?,
                share,
            })
        };
        let observations: Vec<Observation> = dataset.stations.iter().enumerate().filter_map(observe).collect();
        if observations.is_empty() {
            return None;
        }
        let comparisons = compare(dataset, &observations);
        let describe = |one: &Comparison| HighStation {
            station: dataset.station_ref(one.station),
            turnout: one.turnout.value,
            share: one.share.value,
            typical_turnout: one.turnout.typical,
            typical_share: one.share.typical,
        };
        let named: Vec<HighStation> = high_in_both(&comparisons).into_iter().map(describe).collect();
        let panels = build_panels(dataset, &observations, &named);
        Some(Self { plotted: observations.len(), compared: comparisons.len(), panels, named, comparisons })
    }
}

fn group<'a>(
    dataset: &Dataset,
    observations: impl IntoIterator<Item = &'a Observation>,
    level: Level,
) -> BTreeMap<(usize, Option<usize>), Vec<&'a Observation>> {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for one in observations {
        groups.entry((one.constituency, level(&dataset.stations[one.station]))).or_default().push(one);
    }
    groups
}

/// Compares each station with the others in its district, region or constituency. It uses the lowest of these levels at
/// which at least two thirds of the stations belong to a territory with enough stations to compare.
///
/// Stations in territories that are too small are skipped. Comparing them at a higher level would make a candidate's
/// stronghold look anomalous.
fn compare(dataset: &Dataset, observations: &[Observation]) -> Vec<Comparison> {
    let large: Vec<&Observation> = observations.iter().filter(|one| one.turnout.1 >= VOTERS_MIN).collect();
    let territories = [DISTRICT, REGION, CONSTITUENCY].into_iter().find_map(|level| {
        let mut groups: Vec<_> = group(dataset, large.iter().copied(), level).into_values().collect();
        groups.retain(|group| group.len() >= TERRITORY_STATIONS_MIN);
        let covered: usize = groups.iter().map(Vec::len).sum();
        (covered >= STATIONS_MIN && covered * 3 >= large.len() * 2).then_some(groups)
    });
    let territories = territories.unwrap_or_default();
    let turnouts = deviations(&territories, |one| one.turnout);
    let shares = deviations(&territories, |one| one.share);
    let stations = territories.iter().flatten().zip(turnouts).zip(shares);
    stations.map(|((one, turnout), share)| Comparison { station: one.station, turnout, share }).collect()
}

/// Measures how far each station deviates from its territory's median. `measure` selects the ratio to compare, such as
/// turnout.
fn deviations(territories: &[Vec<&Observation>], measure: fn(&Observation) -> (u64, u64)) -> Vec<Deviation> {
    let centre = |stations: &Vec<&Observation>| {
        let values: Vec<f64> = stations.iter().map(|one| measure(one)).map(|(a, m)| log_odds(a, m)).collect();
        let middle = median(values.iter().copied());
        (proportion(middle), values.into_iter().map(|value| value - middle).collect())
    };
    let centred: Vec<(f64, Vec<f64>)> = territories.iter().map(centre).collect();
    let overall = robust_deviation(centred.iter().flat_map(|(_, distances)| distances).copied());
    let mut deviations = Vec::new();
    for (stations, (typical, distances)) in territories.iter().zip(centred) {
        // A small territory can be uniform by chance, so never assume less spread than the whole election shows.
        let spread = robust_deviation(distances.iter().copied()).max(overall);
        // The median is an estimate too, and its error is larger in a small territory.
        let between_stations = spread.powi(2) * (1.0 + 2.0 / stations.len() as f64);
        for (one, distance) in stations.iter().zip(distances) {
            let (part, whole) = measure(one);
            let within_station = 1.0 / (whole as f64 * typical * (1.0 - typical));
            let z = distance / (between_stations + within_station).sqrt();
            deviations.push(Deviation { value: ratio(part, whole), typical, z });
        }
    }
    deviations
}

fn high_in_both(comparisons: &[Comparison]) -> Vec<&Comparison> {
    let sum = |one: &Comparison| one.turnout.z + one.share.z;
    // Turnout and share may rise together for honest reasons, which widens the spread of their sum.
    let spread = robust_deviation(comparisons.iter().map(sum)).max(SQRT_2);
    let high = comparisons.iter().filter(|one| one.turnout.z.min(one.share.z) >= EACH_DEVIATIONS_MIN);
    beyond_chance(high.map(|one| (one, sum(one) / spread)).collect(), comparisons.len())
}

fn build_panels(dataset: &Dataset, observations: &[Observation], named: &[HighStation]) -> Vec<Panel> {
    let named: HashSet<usize> = named.iter().map(|one| one.station.index).collect();
    let mut levels = [CONSTITUENCY, REGION, DISTRICT].into_iter().map(|level| group(dataset, observations, level));
    let groups = levels.find(|groups| groups.len() > 1).unwrap_or_else(|| group(dataset, observations, CONSTITUENCY));
    let point = |one: &Observation| Point {
        x: ratio(one.turnout.0, one.turnout.1),
        y: ratio(one.share.0, one.share.1),
        is_named: named.contains(&one.station),
    };
    let panel = |((constituency, territory), stations): (_, Vec<&Observation>)| {
        let points: Vec<Point> = stations.into_iter().map(point).collect();
        Panel {
            constituency,
            territory,
            stations: points.len(),
            named: points.iter().filter(|point| point.is_named).count(),
            median_turnout: median(points.iter().map(|point| point.x)),
            median_share: median(points.iter().map(|point| point.y)),
            points,
        }
    };
    groups.into_iter().map(panel).collect()
}
