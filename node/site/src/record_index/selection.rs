//! Finds the entries of one kind or one station, in a time that grows with the answer and not with the ledger.
//!
//! Unlike the lists of summaries, this index has every entry and no limit. It therefore stores only leaf indexes: four
//! bytes for each entry about a station, and eight for each run of entries of one kind.

use std::collections::BTreeMap;
use std::ops::Range;

use minicbor::{Decode, Encode};
use tamga_ledger::kinds::Kind;

/// The conditions that an entry must meet to be listed. The default lists every entry.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct EntryFilter {
    /// The record's kind.
    pub kind: Option<Kind>,
    /// The station in the record's scope. A stub has no scope, and so belongs to no station.
    pub station: Option<u32>,
    /// The kinds that a station's list leaves out.
    pub omitted: &'static [Kind],
}

impl EntryFilter {
    /// Returns whether every entry passes, so that no index is needed.
    #[must_use]
    pub const fn is_open(&self) -> bool {
        self.kind.is_none() && self.station.is_none()
    }

    fn admits_kind(&self, number: u16) -> bool {
        self.kind.is_none_or(|kind| kind as u16 == number) && self.omitted.iter().all(|kind| *kind as u16 != number)
    }
}

/// One page of the leaves that pass a filter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Selection {
    /// The leaves, in ascending order.
    pub leaves: Vec<u64>,
    /// The first leaf that passes the filter, but did not fit on the page.
    pub following: Option<u64>,
}

impl Selection {
    /// Takes up to `limit` of the ascending `leaves`.
    pub fn from_leaves(mut leaves: impl Iterator<Item = u64>, limit: usize) -> Self {
        Self { leaves: leaves.by_ref().take(limit).collect(), following: leaves.next() }
    }
}

/// The leaves of each kind, and of each kind at each station. They fit in 32 bits, as in the ledger's own index.
#[derive(Debug, Default, Encode, Decode)]
pub(super) struct LeafLists {
    /// The first and last leaf of each run.
    #[n(0)]
    runs_by_kind: BTreeMap<u16, Vec<(u32, u32)>>,
    #[n(1)]
    by_station_and_kind: BTreeMap<(u32, u16), Vec<u32>>,
}

impl LeafLists {
    /// Adds a leaf beyond all earlier ones. `station` is 0 if the record has none.
    pub(super) fn push(&mut self, leaf: u64, kind: u16, station: u32) {
        let Ok(leaf) = u32::try_from(leaf) else { return };
        let runs = self.runs_by_kind.entry(kind).or_default();
        match runs.last_mut() {
            Some((_, last)) if *last + 1 == leaf => *last = leaf,
            _ => runs.push((leaf, leaf)),
        }
        if station != 0 {
            let leaves = self.by_station_and_kind.entry((station, kind)).or_default();
            // Doubling would leave megabytes unused in a national election.
            if leaves.len() == leaves.capacity() {
                leaves.reserve_exact(leaves.len() / 4 + 1);
            }
            leaves.push(leaf);
        }
    }

    pub(super) fn select(&self, filter: &EntryFilter, range: Range<u64>, limit: usize) -> Selection {
        let is_within = |leaf: &u64| *leaf < range.end;
        match (filter.station, filter.kind) {
            (None, None) => Selection::from_leaves(range.clone(), limit),
            (None, Some(kind)) => {
                let runs = self.runs_by_kind.get(&(kind as u16)).map_or(&[][..], Vec::as_slice);
                let runs = runs.iter().skip(runs.partition_point(|(_, last)| u64::from(*last) < range.start));
                let leaves = runs.flat_map(|(first, last)| u64::from(*first).max(range.start)..=u64::from(*last));
                Selection::from_leaves(leaves.take_while(is_within), limit)
            }
            (Some(station), _) => {
                let lists = self.by_station_and_kind.range((station, 0)..=(station, u16::MAX));
                let heads = lists.filter(|((_, kind), _)| filter.admits_kind(*kind)).flat_map(|(_, leaves)| {
                    let start = leaves.partition_point(|leaf| u64::from(*leaf) < range.start);
                    leaves.iter().skip(start).take(limit.saturating_add(1)).copied().map(u64::from)
                });
                let mut leaves: Vec<u64> = heads.filter(is_within).collect();
                leaves.sort_unstable();
                Selection::from_leaves(leaves.into_iter(), limit)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_of_every_filter_equal_a_scan_of_the_ledger() {
        let kinds = [Kind::Identification, Kind::Identification, Kind::Protocol, Kind::Identification, Kind::Seal];
        let ledger: Vec<(Kind, u32)> = (0..60_u32).map(|leaf| (kinds[leaf as usize % 5], leaf * leaf % 7)).collect();
        let mut lists = LeafLists::default();
        (0..).zip(&ledger).for_each(|(leaf, (kind, station))| lists.push(leaf, *kind as u16, *station));
        let mut filters = vec![EntryFilter { kind: None, station: Some(1), omitted: &[Kind::Identification] }];
        for kind in [None, Some(Kind::Identification), Some(Kind::Protocol), Some(Kind::Case)] {
            filters.extend([None, Some(1), Some(2), Some(3)].map(|station| EntryFilter {
                kind,
                station,
                omitted: &[],
            }));
        }
        for filter in filters {
            let passes = |leaf: &u64| {
                let (kind, station) = ledger[*leaf as usize];
                filter.kind.is_none_or(|only| only == kind)
                    && filter.station.is_none_or(|only| only == station)
                    && !filter.omitted.contains(&kind)
            };
            for (from, limit) in (0..62).flat_map(|from| [1, 3, 100].map(|limit| (from, limit))) {
                let all: Vec<u64> = (from..56).filter(passes).collect();
                let page = lists.select(&filter, from..56, limit);
                assert_eq!(page.leaves, all[..limit.min(all.len())], "{filter:?} {from} {limit}");
                assert_eq!(page.following, all.get(limit).copied(), "{filter:?} {from} {limit}");
            }
        }
    }
}
