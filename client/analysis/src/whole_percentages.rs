//! Counts the stations whose turnout or share is a whole percentage, and compares that with chance.
//!
//! People who invent a result start from a round percentage. The method is from Kobak, Shpilkin and Pshenichnikov,
//! Annals of Applied Statistics 10(1), 2016. They simulate the expected count; this module sums the binomial terms.

use crate::comparison::{STATIONS_MIN, VOTERS_MIN};
use crate::dataset::{Dataset, Station};
use serde::Serialize;

/// The z-score that chance exceeds in one election in 100.
const Z_99: f64 = 2.326;
/// Larger stations are left out. They are sums or typing errors, and the work grows with their size.
const VOTERS_MAX: u64 = 20_000;
/// Binomial terms below this fraction of the largest one are ignored.
const TERM_MIN: f64 = 1e-10;

/// Whether one station has a whole percentage, and the probability of that.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Roundness {
    pub(crate) is_whole: bool,
    pub(crate) chance: f64,
}

/// The number of stations with a whole percentage in the whole election.
#[derive(Debug, Clone, Copy, Serialize)]
pub(crate) struct WholePercentages {
    pub(crate) compared: usize,
    pub(crate) found: usize,
    pub(crate) expected: f64,
    /// The count that chance exceeds in at most one election in 100.
    pub(crate) chance_max: usize,
    pub(crate) is_excess: bool,
}

impl WholePercentages {
    /// Sums the stations that can be tested. Returns `None` if there are too few.
    pub(crate) fn new(stations: &[Option<Roundness>]) -> Option<Self> {
        let tested = || stations.iter().flatten();
        let compared = tested().count();
        let found = tested().filter(|one| one.is_whole).count();
        let expected: f64 = tested().map(|one| one.chance).sum();
        let variance: f64 = tested().map(|one| one.chance * (1.0 - one.chance)).sum();
        let chance_max = (expected + Z_99 * variance.sqrt()).ceil() as usize;
        let is_excess = found > chance_max;
        (compared >= STATIONS_MIN).then_some(Self { compared, found, expected, chance_max, is_excess })
    }
}

impl Roundness {
    /// Tests a station's turnout, if it is known, and the charted candidate's share. Stations that are very small or
    /// above 99 % are left out, because they reach 100 % honestly.
    pub(crate) fn new(dataset: &Dataset, station: &Station) -> Option<Self> {
        let share = dataset.charted_votes(station)?;
        // The method takes turnout from the ballots issued, because that is the figure that gets announced.
        let turnout = station.turnout().map(|(voted, voters)| (station.issued.unwrap_or(voted), voters));
        let proportions = || std::iter::once(share).chain(turnout);
        let size = turnout.unwrap_or(share).1;
        let is_tested = |(part, whole): (u64, u64)| whole <= VOTERS_MAX && part <= whole && part * 100 <= whole * 99;
        (size >= VOTERS_MIN && proportions().all(is_tested)).then(|| Self {
            is_whole: proportions().any(|(part, whole)| is_near_whole(part, whole)),
            chance: 1.0 - proportions().map(|(part, whole)| 1.0 - find_chance(part, whole)).product::<f64>(),
        })
    }
}

/// Returns whether `part / whole` is within 0.05 of a whole percentage.
pub(crate) const fn is_near_whole(part: u64, whole: u64) -> bool {
    let remainder = part * 100 % whole;
    remainder * 20 <= whole || (whole - remainder) * 20 <= whole
}

/// Returns the probability of a whole percentage if `whole` voters each choose with the probability `part / whole`.
/// `part` must be less than `whole`.
pub(crate) fn find_chance(part: u64, whole: u64) -> f64 {
    // Terms are relative to the one at `part`, which is the largest. Each follows from its neighbour.
    let odds = part as f64 / (whole - part) as f64;
    let mut all = 1.0;
    let mut near = f64::from(is_near_whole(part, whole));
    let mut add = |count: u64, term: f64| {
        all += term;
        near += if is_near_whole(count, whole) { term } else { 0.0 };
    };
    let mut term = 1.0;
    let mut count = part;
    while count < whole && term > TERM_MIN {
        term *= odds * (whole - count) as f64 / (count + 1) as f64;
        count += 1;
        add(count, term);
    }
    term = 1.0;
    count = part;
    while count > 0 && term > TERM_MIN {
        term *= count as f64 / ((whole - count + 1) as f64 * odds);
        count -= 1;
        add(count, term);
    }
    near / all
}
