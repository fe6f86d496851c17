//! The estimate from the copies of a parallel count's random sample of stations.

use super::{WHOLE, share, share_base};
use crate::definition::Base;
use crate::kinds::{Basis, Constituency, Station};
use crate::record::UnitId;
use crate::rules::parallel::draw_stations;
use crate::rules::versions::Guard;
use crate::state::State;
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
#[non_exhaustive]
pub struct SampleEstimate {
    /// The leaf index of the statement that revealed the seed.
    pub leaf: u64,
    /// The drawn stations, in ascending order.
    pub drawn: Vec<u32>,
    /// The drawn stations that are not counted. The margins assume that these are missing at random.
    pub missing: Vec<u32>,
    /// The estimate for each constituency in which a drawn station is counted.
    pub constituencies: Vec<ConstituencyEstimate>,
}

/// The estimated shares in one constituency. They leave out ballots that were cast for it at other stations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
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
#[non_exhaustive]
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
    let Some(parallel) = state.parallel.as_ref().filter(|_| size > 0) else { return SampleStatus::None };
    let is_late = definition.stations().values().any(|station| station.closes_ms <= parallel.defined_ms);
    if is_late && state.enforces(Guard::SampleInAdvance) {
        return SampleStatus::Late;
    }
    let Some((seed, leaf)) = parallel.seed else { return SampleStatus::Sealed { size } };
    let drawn = draw_stations(definition, &seed, size);
    let is_counted = |number: u32| definition.station(number).and_then(|one| counted_copy(state, one)).is_some();
    let missing = drawn.iter().copied().filter(|number| !is_counted(*number)).collect();
    let constituencies = definition.constituencies().iter().filter_map(|one| estimate(state, one, &drawn)).collect();
    SampleStatus::Revealed(SampleEstimate { leaf, drawn, missing, constituencies })
}

fn counted_copy<'a>(state: &'a State, station: &Station) -> Option<&'a [u64]> {
    let unit = state.unit(UnitId { station: station.number, unit: *station.units.first()? })?;
    unit.protocol(Basis::Hand).filter(|copy| !copy.blocked).map(|copy| &copy.counts[..])
}

fn estimate(state: &State, constituency: &Constituency, drawn: &[u32]) -> Option<ConstituencyEstimate> {
    let definition = state.definition();
    let is_own = |station: &&Station| definition.constituency_shown_by(station) == constituency.number;
    let own: Vec<&Station> = definition.stations().values().filter(is_own).collect();
    let sampled = own.iter().filter(|station| drawn.binary_search(&station.number).is_ok());
    let copies: Vec<&[u64]> = sampled.filter_map(|station| counted_copy(state, station)).collect();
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
    Some(ConstituencyEstimate {
        constituency: constituency.number,
        stations: copies.len() as u32,
        is_reliable: copies.len() >= RELIABLE_STATIONS_MIN,
        shares: (0..valid_positions).map(estimate_share).collect::<Option<_>>()?,
    })
}
