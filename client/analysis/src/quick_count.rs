//! Estimates each constituency's result from the observer's own copies of protocols.

use crate::dataset::{Dataset, DifferingStation, ObserverCopy, Station, id_key};
use crate::error::AnalysisError;
use crate::sample::Sample;
use crate::statistics::ratio;
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::HashMap;
use tamga_ledger::ids::Digest;
pub(crate) use tamga_ledger::parallel::RELIABLE_STATIONS_MIN;
use tamga_ledger::parallel::{Z_95, estimate_ratio};

/// The quick count, together with the observers' copies of protocols that differ from the official versions.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct QuickCount {
    pub(crate) sample: Option<SampleUse>,
    /// The number of stations on which the estimates are based.
    pub(crate) used: usize,
    /// The stations whose copies cannot be true. They are left out.
    pub(crate) impossible: Vec<String>,
    /// The stations for which the observers' copies of protocols are illegible or contradict each other.
    pub(crate) unusable: Vec<String>,
    /// The stations whose counts are secret. The observers' copies of their protocols were discarded.
    pub(crate) hidden: Vec<String>,
    /// The stations with a copy that could not be compared, because the protocol hides counts that it should show.
    pub(crate) uncompared: Vec<String>,
    /// The estimates for each constituency for which observers supplied at least one copy of a protocol.
    pub(crate) constituencies: Vec<ConstituencyEstimate>,
    /// The stations where the observer's copy differs from the official protocol, largest difference first.
    pub(crate) named: Vec<DifferingStation>,
}

/// How many stations' copies a quick count rests on.
#[derive(Debug, Clone, Copy, Serialize)]
pub(crate) struct CopyCounts {
    pub(crate) used: usize,
    pub(crate) left_out: usize,
    /// The number of drawn stations without a usable copy, if there is a sample.
    pub(crate) missing: Option<usize>,
}

/// How well the observers' copies of protocols cover the quick count's sample.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct SampleUse {
    pub(crate) commitment: Digest,
    pub(crate) drawn: usize,
    pub(crate) population: usize,
    /// The sampled stations for which there is no usable observer's copy of the protocol.
    pub(crate) missing: Vec<String>,
    /// The stations that have an observer's copy but are not in the sample. They are excluded from the estimates.
    pub(crate) outside: Vec<String>,
}

#[derive(Debug, Clone, Serialize)]
pub(crate) struct ConstituencyEstimate {
    pub(crate) constituency: usize,
    /// The number of stations on which the quick count's estimate is based.
    pub(crate) stations: usize,
    pub(crate) ballots: u64,
    /// The number of stations that are included in the official vote shares.
    pub(crate) official_stations: usize,
    /// The estimated vote shares, in ballot order. A ballot position is omitted if it has no votes at any station.
    pub(crate) shares: Vec<ShareEstimate>,
}

#[derive(Debug, Clone, Serialize)]
pub(crate) struct ShareEstimate {
    /// The zero-based index of the ballot position.
    pub(crate) position: usize,
    pub(crate) votes: u64,
    pub(crate) share: f64,
    /// The half-width of the 95% confidence interval, or `None` if there is only one station.
    pub(crate) margin: Option<f64>,
    /// The vote share according to the published hand counts, if there are any.
    pub(crate) official: Option<f64>,
}

/// The stations of one constituency.
#[derive(Clone, Default)]
struct Stations<'a> {
    all: usize,
    counted: usize,
    copies: Vec<&'a [u64]>,
    /// The ballot positions that the copies or the official table lack.
    unknown: &'a [usize],
}

impl QuickCount {
    /// Computes the quick count. Returns `None` if the dataset has no observers' copies of protocols.
    pub(crate) fn new(dataset: &Dataset, sample: Option<&Sample>) -> Result<Option<Self>, AnalysisError> {
        let mut is_used: Vec<bool> = dataset.stations.iter().map(|station| station.usable_copy().is_some()).collect();
        let sample = sample.map(|sample| restrict_to_sample(dataset, sample, &mut is_used)).transpose()?;
        if dataset.stations.iter().all(|station| station.copy.is_none()) {
            return Ok(None);
        }
        let mut groups = vec![Stations::default(); dataset.constituencies.len()];
        let mut named = Vec::new();
        for (index, station) in dataset.stations.iter().enumerate() {
            let Some(group) = station.constituency.map(|constituency| &mut groups[constituency]) else { continue };
            group.all += 1;
            group.counted += usize::from(!station.counts.is_empty());
            let Some(copy) = station.usable_copy() else { continue };
            if is_used[index] {
                group.copies.push(&copy.counts);
                group.unknown = &copy.unknown;
            }
            if let Some(difference) = copy.largest_difference() {
                named.push(DifferingStation { station: dataset.station_ref(index), difference });
            }
        }
        named.sort_by_key(|one| Reverse(one.difference.votes()));
        let totals = dataset.official_totals();
        let sampled = groups.iter().enumerate().filter(|(_, group)| !group.copies.is_empty());
        let estimate = |(index, group)| estimate_constituency(index, group, &totals[index], sample.as_ref());
        let constituencies = sampled.map(estimate).collect();
        let with_copy = |copy: ObserverCopy| {
            let stations = dataset.stations.iter().filter(|station| station.copy.as_ref() == Some(&copy));
            stations.map(|station| station.id.clone()).collect()
        };
        let used = groups.iter().map(|group| group.copies.len()).sum();
        let impossible = with_copy(ObserverCopy::Impossible);
        let unusable = with_copy(ObserverCopy::Unusable);
        let hidden = with_copy(ObserverCopy::Hidden);
        let uncompared = dataset.stations.iter().filter(|station| station.has_uncompared_copy);
        let uncompared = uncompared.map(|station| station.id.clone()).collect();
        Ok(Some(Self { sample, used, impossible, unusable, hidden, uncompared, constituencies, named }))
    }

    pub(crate) fn count_copies(&self) -> CopyCounts {
        let outside = self.sample.as_ref().map_or(0, |sample| sample.outside.len());
        CopyCounts {
            used: self.used,
            left_out: self.impossible.len() + self.unusable.len() + self.hidden.len() + outside,
            missing: self.sample.as_ref().map(|sample| sample.missing.len()),
        }
    }
}

/// Sets `is_used` to false for the stations that are not in the sample.
fn restrict_to_sample(dataset: &Dataset, sample: &Sample, is_used: &mut [bool]) -> Result<SampleUse, AnalysisError> {
    let drawn: HashMap<_, usize> = sample.drawn().iter().map(|id| id_key(id)).zip(0..).collect();
    let find = |station: &Station| {
        let key = id_key(&station.recorded_id());
        // A sample that was drawn from a ledger identifies stations by their numbers alone.
        drawn.get(&key).or_else(|| drawn.get(&(String::new(), key.1))).copied()
    };
    let mut has_copy = vec![false; sample.drawn().len()];
    let mut outside = Vec::new();
    for (station, is_used) in dataset.stations.iter().zip(is_used).filter(|(_, is_used)| **is_used) {
        match find(station) {
            Some(index) if !has_copy[index] => has_copy[index] = true,
            _ => {
                *is_used = false;
                outside.push(station.id.clone());
            }
        }
    }
    if !has_copy.contains(&true) {
        return Err(AnalysisError::SampleWithoutCopies);
    }
    let missing = sample.drawn().iter().zip(&has_copy).filter(|(_, has_copy)| !**has_copy);
    Ok(SampleUse {
        commitment: sample.commitment(),
        drawn: sample.drawn().len(),
        population: sample.population(),
        missing: missing.map(|(id, _)| id.clone()).collect(),
        outside,
    })
}

fn estimate_constituency(
    constituency: usize,
    group: &Stations<'_>,
    official: &[u64],
    sample: Option<&SampleUse>,
) -> ConstituencyEstimate {
    let sizes: Vec<u64> = group.copies.iter().map(|counts| counts.iter().sum()).collect();
    let ballots = sizes.iter().sum();
    // Official shares must have the same base as the copies, which may lack a column.
    let find_official = |position: usize| official.get(position).filter(|_| !group.unknown.contains(&position));
    let official_ballots = (0..official.len()).filter_map(find_official).sum();
    // Incomplete official results overstate the sampled fraction, which would narrow the margin. So take the lowest of
    // the available estimates, and assume an infinite population if there is none.
    let fractions = [
        (official_ballots > 0).then(|| ratio(ballots, official_ballots).min(sizes.len() as f64 / group.all as f64)),
        sample.map(|sample| ratio((sample.drawn - sample.missing.len()) as u64, sample.population as u64)),
    ];
    let fraction = fractions.into_iter().flatten().reduce(f64::min).unwrap_or(0.0);
    let estimate = |position: usize| {
        let votes: Vec<u64> = group.copies.iter().map(|counts| counts.get(position).copied().unwrap_or(0)).collect();
        let (share, variance) = estimate_ratio(&votes, &sizes, fraction);
        ShareEstimate {
            position,
            votes: votes.iter().sum(),
            share,
            margin: variance.map(|variance| Z_95 * variance.sqrt()),
            official: find_official(position).map(|votes| ratio(*votes, official_ballots)),
        }
    };
    let positions = group.copies.first().map_or(0, |counts| counts.len());
    let shares = (0..positions).map(estimate).filter(|one| one.votes > 0 || one.official > Some(0.0)).collect();
    ConstituencyEstimate { constituency, stations: sizes.len(), ballots, official_stations: group.counted, shares }
}
