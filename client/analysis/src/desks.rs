//! Counts each desk's online identifications in 15-minute bins, and compares them with what one desk can do.
//!
//! A desk is one device key in one unit. Offline identifications are ignored, because they reach the ledger in bursts
//! when the connection returns.

use crate::dataset::{Dataset, Station, StationRef};
use crate::statistics::median;
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::{Connection, Content, Identification};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::submission::record_of;

/// The length of the time intervals (bins) in which identifications are counted.
pub(crate) const BIN_MS: u64 = 15 * 60_000;

/// The number of identifications in each non-empty time interval, keyed by the interval's start time.
pub(crate) type Bins = BTreeMap<u64, u32>;

/// The accepted online identifications of every desk.
#[derive(Debug, Clone, Default)]
pub(crate) struct DeskActivity(BTreeMap<(UnitId, KeyId), Bins>);

/// An analysis of how fast desks identified voters online.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct DeskAnalysis {
    /// The assumed maximum number of voters that one desk can identify in one 15-minute interval.
    pub(crate) limit: u32,
    /// The number of stations that identified voters online.
    pub(crate) stations: usize,
    /// The number of stations where a desk identified voters faster than the assumed maximum rate (`limit`).
    pub(crate) above_limit: usize,
    /// Whether the assumed maximum identification rate per desk is realistic for this election, meaning that at most
    /// half of the stations exceeded it. If this is false, no station is reported.
    pub(crate) limit_fits: bool,
    /// The time intervals that have at least one identification, in chronological order.
    pub(crate) bins: Vec<PaceBin>,
    /// The stations whose identification speed is worth investigating, fastest first.
    pub(crate) named: Vec<FastStation>,
}

/// The identifications made by all desks in one time interval.
#[derive(Debug, Clone, Copy, Serialize)]
pub(crate) struct PaceBin {
    pub(crate) start_ms: u64,
    pub(crate) identifications: u64,
    /// The number of desks that identified at least one voter in this time interval.
    pub(crate) desks: usize,
    pub(crate) median: f64,
    pub(crate) busiest: u32,
}

/// A station where one desk exceeded the assumed maximum rate of identifications.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct FastStation {
    pub(crate) station: StationRef,
    /// The highest number of identifications at one desk in one time interval.
    pub(crate) peak: u32,
    pub(crate) peak_start_ms: u64,
    /// The number of identifications in each time interval of the day, at the station's fastest desk.
    pub(crate) bins: Bins,
}

impl DeskActivity {
    /// Reads a ledger's entries. Unreadable ones are skipped, because the audit reports them.
    pub(crate) fn from_entries(entries: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Self {
        let mut activity = Self::default();
        for (unit, device, time_ms) in entries.into_iter().filter_map(|bytes| online_identification(bytes.as_ref())) {
            activity.add(unit, device, time_ms);
        }
        activity
    }

    pub(crate) fn add(&mut self, unit: UnitId, device: KeyId, time_ms: u64) {
        *self.0.entry((unit, device)).or_default().entry(time_ms - time_ms % BIN_MS).or_default() += 1;
    }

    fn pace(&self) -> Vec<PaceBin> {
        let mut by_time: BTreeMap<u64, Vec<u32>> = BTreeMap::new();
        for (start_ms, count) in self.0.values().flatten() {
            by_time.entry(*start_ms).or_default().push(*count);
        }
        let summarise = |(start_ms, counts): (u64, Vec<u32>)| PaceBin {
            start_ms,
            identifications: counts.iter().copied().map(u64::from).sum(),
            desks: counts.len(),
            median: median(counts.iter().copied().map(f64::from)),
            busiest: counts.iter().copied().max().unwrap_or(0),
        };
        by_time.into_iter().map(summarise).collect()
    }

    /// Returns the number of identifications per time interval at each station's fastest desk, keyed by station number.
    /// The fastest desk is the one with the highest count in any interval.
    fn fastest_desks(&self) -> BTreeMap<u32, &Bins> {
        let mut fastest: BTreeMap<u32, &Bins> = BTreeMap::new();
        for ((unit, _), bins) in &self.0 {
            let known = fastest.entry(unit.station).or_insert(bins);
            if bins.values().max() > known.values().max() {
                *known = bins;
            }
        }
        fastest
    }
}

fn online_identification(bytes: &[u8]) -> Option<(UnitId, KeyId, u64)> {
    let entry = Entry::from_bytes(bytes).ok().filter(|entry| entry.verdict.is_accepted())?;
    let record = record_of(&entry)?;
    let Scope::Unit(unit) = record.scope else { return None };
    let is_online = Content::decode_as::<Identification>(&record).ok()?.online == Connection::Online;
    is_online.then_some((unit, record.author_key()?, entry.time_ms))
}

impl DeskAnalysis {
    /// Finds the stations that identified voters faster than `limit`. Returns `None` if the dataset has no online
    /// identifications.
    pub(crate) fn new(dataset: &Dataset, limit: u32) -> Option<Self> {
        let activity = dataset.desks.as_ref().filter(|activity| !activity.0.is_empty())?;
        let indexes: HashMap<String, usize> = dataset.stations.iter().map(Station::recorded_id).zip(0..).collect();
        let fastest = activity.fastest_desks();
        let above = |(number, bins): (&u32, &&Bins)| {
            let (start_ms, peak) = bins.iter().rev().max_by_key(|(_, count)| **count).filter(|bin| *bin.1 > limit)?;
            let station = dataset.station_ref(*indexes.get(number.to_string().as_str())?);
            Some(FastStation { station, peak: *peak, peak_start_ms: *start_ms, bins: (*bins).clone() })
        };
        let mut named: Vec<FastStation> = fastest.iter().filter_map(above).collect();
        named.sort_by_key(|one| Reverse(one.peak));
        let above_limit = named.len();
        let limit_fits = above_limit * 2 <= fastest.len();
        if !limit_fits {
            named.clear();
        }
        Some(Self { limit, stations: fastest.len(), above_limit, limit_fits, bins: activity.pace(), named })
    }
}
