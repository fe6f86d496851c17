//! The estimate from the copies of a parallel count's random sample of stations.

use super::{WHOLE, add, share, share_base};
use crate::definition::Base;
use crate::kinds::{Basis, Constituency, Station};
use crate::record::UnitId;
use crate::rules::parallel::draw_stations;
use crate::rules::versions::Guard;
use crate::state::State;
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

/// The half-width of a 95% confidence interval, in standard errors.
pub const Z_95: f64 = 1.96;
/// The minimum number of stations for a reliable estimate. With fewer, the normal approximation understates the margin
/// of error.
pub const RELIABLE_STATIONS_MIN: usize = 30;

/// Estimates a vote share from each sampled station's `votes` and `ballots`. Also returns the estimate's variance if
/// there are at least two stations.
///
/// Stations are clusters of ballots, so this is the ratio estimator. From `k` stations with `a` votes out of `m`
/// ballots each, the share is `p = Σa / Σm`, and its variance is `(1 − f) · Σ(a − p·m)² / (k · (k − 1) · m̄²)`, where
/// `f` is the sampled fraction.
#[must_use]
pub fn estimate_ratio(votes: &[u64], ballots: &[u64], sampled_fraction: f64) -> (f64, Option<f64>) {
    let all_ballots: u64 = ballots.iter().sum();
    if all_ballots == 0 {
        return (0.0, None);
    }
    let share = votes.iter().sum::<u64>() as f64 / all_ballots as f64;
    let stations = ballots.len() as f64;
    let mean_ballots = all_ballots as f64 / stations;
    let squares: f64 = votes.iter().zip(ballots).map(|(a, m)| (*a as f64 - share * *m as f64).powi(2)).sum();
    let variance = (1.0 - sampled_fraction) * squares / (stations * (stations - 1.0) * mean_ballots.powi(2));
    (share, (ballots.len() >= 2).then_some(variance))
}

/// Returns whether enough of a sample's `drawn` stations are `counted` for an estimate: four in five. The first copies
/// come from small or nearby stations, or from one partner's regions, so they are no random sample.
#[must_use]
pub const fn sample_supports_estimate(counted: usize, drawn: usize) -> bool {
    counted > 0 && counted >= drawn - drawn / 5
}

/// Why a constituency's estimate is not shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NoEstimate {
    /// Too few of the drawn stations are counted.
    TooFewCopies,
    /// The count itself is now more precise, or rules an estimated share out.
    Overtaken,
}

/// The status of a parallel count's sample.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "status", rename_all = "kebab-case")]
pub enum SampleStatus {
    /// The definition has no sample.
    #[default]
    None,
    /// The seed has not been revealed yet.
    Sealed {
        /// The number of stations in the sample.
        size: u32,
    },
    /// The count was founded after a station had closed. Its founders could have chosen the seed to suit the results,
    /// so there is no estimate.
    Late,
    /// The sample is public.
    Revealed(SampleEstimate),
}

/// A public sample, and what its copies say.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SampleEstimate {
    /// The leaf index of the statement that revealed the seed.
    pub leaf: u64,
    /// The drawn stations, in ascending order.
    pub drawn: Vec<u32>,
    /// The drawn stations that are not counted. The margins assume that these are missing at random.
    pub missing: Vec<u32>,
    /// The estimate for each constituency whose sample supports one, until the count overtakes it.
    pub constituencies: Vec<ConstituencyEstimate>,
    /// The other constituencies, each with the reason why it has no estimate.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub withheld: Vec<(u32, NoEstimate)>,
}

/// The estimated shares in one constituency. They leave out ballots that were cast for it at other stations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConstituencyEstimate {
    /// The constituency's number.
    pub constituency: u32,
    /// The number of drawn stations that are counted.
    pub stations: u32,
    /// Whether there are at least [`RELIABLE_STATIONS_MIN`] of them.
    pub is_reliable: bool,
    /// The share of each candidate, followed by that of "against all". The base is that of the result's shares.
    pub shares: Vec<ShareEstimate>,
}

/// One estimated share.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShareEstimate {
    /// The share, in hundredths of a per cent.
    pub hundredths: u32,
    /// The half-width of the 95% confidence interval, rounded up. `None` if there is only one station.
    pub margin_hundredths: Option<u32>,
}

/// Returns the status of the sample, with its estimate once there is one.
#[must_use]
pub fn sample_status(state: &State) -> SampleStatus {
    let definition = state.definition();
    let size = definition.parallel().map_or(0, |settings| settings.sample_size);
    let Some(parallel) = state.totals.parallel.as_ref().filter(|_| size > 0) else { return SampleStatus::None };
    let is_late = definition.stations().values().any(|station| station.closes_ms <= parallel.defined_ms);
    if is_late && state.enforces(Guard::SampleInAdvance) {
        return SampleStatus::Late;
    }
    let Some((seed, leaf)) = parallel.seed else { return SampleStatus::Sealed { size } };
    let drawn = draw_stations(definition, &seed, size);
    let is_counted = |number: u32| definition.station(number).and_then(|one| counted_copy(state, one)).is_some();
    let missing = drawn.iter().copied().filter(|number| !is_counted(*number)).collect();
    let estimate_one = |one: &Constituency| estimate(state, one, &drawn).map_err(|reason| (one.number, reason));
    let (constituencies, withheld) = definition.constituencies().iter().map(estimate_one).partition_result();
    SampleStatus::Revealed(SampleEstimate { leaf, drawn, missing, constituencies, withheld })
}

fn counted_copy<'a>(state: &'a State, station: &Station) -> Option<&'a [u64]> {
    let unit = state.unit(UnitId { station: station.number, unit: *station.units.first()? })?;
    unit.protocol(Basis::Hand).filter(|copy| !copy.blocked).map(|copy| &copy.counts[..])
}

fn estimate(state: &State, constituency: &Constituency, drawn: &[u32]) -> Result<ConstituencyEstimate, NoEstimate> {
    let definition = state.definition();
    let is_own = |station: &&Station| definition.constituency_shown_by(station) == constituency.number;
    let own: Vec<&Station> = definition.stations().values().filter(is_own).collect();
    let sampled = own.iter().filter(|station| drawn.binary_search(&station.number).is_ok());
    let copies: Vec<&[u64]> = sampled.clone().filter_map(|station| counted_copy(state, station)).collect();
    if !sample_supports_estimate(copies.len(), sampled.count()) {
        return Err(NoEstimate::TooFewCopies);
    }
    let valid_positions = constituency.positions() - 1;
    let base_positions = valid_positions + usize::from(*share_base(definition) == Base::AllBallots);
    let ballots: Vec<u64> = copies.iter().map(|counts| counts.iter().take(base_positions).sum()).collect();
    let estimate_share = |position: usize| {
        let votes: Vec<u64> = copies.iter().map(|counts| counts.get(position).copied().unwrap_or(0)).collect();
        let (_, variance) = estimate_ratio(&votes, &ballots, copies.len() as f64 / own.len() as f64);
        Some(ShareEstimate {
            hundredths: share(votes.iter().sum(), ballots.iter().sum()).ok()?,
            margin_hundredths: variance.map(|variance| (Z_95 * variance.sqrt() * f64::from(WHOLE)).ceil() as u32),
        })
    };
    let shares =
        (0..valid_positions).map(estimate_share).collect::<Option<Vec<_>>>().ok_or(NoEstimate::TooFewCopies)?;
    let mut counts = vec![0; base_positions];
    let mut uncounted = 0;
    for station in &own {
        match counted_copy(state, station) {
            Some(copy) => add(&mut counts, copy),
            None => uncounted += definition.ceiling(station.number),
        }
    }
    let intervals: Vec<_> = shares.iter().map(|one| (one.hundredths, one.margin_hundredths)).collect();
    if count_overtakes_estimate(&counts, uncounted, &intervals) {
        return Err(NoEstimate::Overtaken);
    }
    Ok(ConstituencyEstimate {
        constituency: constituency.number,
        stations: copies.len() as u32,
        is_reliable: copies.len() >= RELIABLE_STATIONS_MIN,
        shares,
    })
}

/// Returns whether the count leaves less open than the widest margin of error, or rules an interval out.
///
/// `counts` add up to the base of the shares so far, and may lack `uncounted` ballots. `intervals` has each position's
/// estimate and margin, in hundredths of a per cent.
#[must_use]
pub fn count_overtakes_estimate(counts: &[u64], uncounted: u64, intervals: &[(u32, Option<u32>)]) -> bool {
    let base = counts.iter().copied().fold(uncounted, u64::saturating_add);
    let to_share = |votes: u64| share(votes, base).unwrap_or(0);
    let is_ruled_out = |(&(estimate, margin), &votes): (&(u32, Option<u32>), &u64)| {
        let nearest = estimate.max(to_share(votes)).min(to_share(votes.saturating_add(uncounted)));
        margin.is_some_and(|margin| nearest.abs_diff(estimate) > margin)
    };
    let widest = intervals.iter().filter_map(|(_, margin)| *margin).max().unwrap_or(0);
    to_share(uncounted) <= widest || intervals.iter().zip(counts).any(is_ruled_out)
}
