//! Divides the stations into groups, each of which keeps its part of every sum.
//!
//! A result adds up the groups' parts, and computes a part when it is first needed. A single computation starts with
//! empty groups. A node keeps them, and only empties those in which a station has changed.
//!
//! A part must be a function of the group's own stations, the definition, and the inputs that
//! `assessment::RunningResults` compares. Anything that reads another station belongs where the parts are added up.

use super::certain::CertainSums;
use super::filings::FilingSums;
use crate::definition::Definition;
use crate::record::UnitId;
use itertools::Itertools as _;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

/// A map whose values are computed on first use.
pub(crate) struct Memo<K, V>(RefCell<BTreeMap<K, Arc<V>>>);

impl<K, V> Default for Memo<K, V> {
    fn default() -> Self {
        Self(RefCell::default())
    }
}

impl<K: Ord, V> Memo<K, V> {
    pub(crate) fn get(&self, key: K, compute: impl FnOnce() -> V) -> Arc<V> {
        let known = self.0.borrow().get(&key).cloned();
        known.unwrap_or_else(|| {
            let value = Arc::new(compute());
            self.0.borrow_mut().insert(key, Arc::clone(&value));
            value
        })
    }
}

/// Stations with consecutive numbers.
pub(crate) struct Group {
    /// The position among all groups. It depends only on the definition.
    pub(crate) index: usize,
    pub(super) stations: RangeInclusive<u32>,
    /// In ascending order.
    pub(crate) units: Vec<UnitId>,
    pub(super) sums: GroupSums,
}

/// A group's parts of the sums, under one set of acts and one revision.
#[derive(Default)]
pub(super) struct GroupSums {
    pub(super) certain: CertainSums,
    pub(super) filings: FilingSums,
}

/// All stations of a definition.
#[derive(Default)]
pub(crate) struct Groups {
    all: Vec<Group>,
    /// The positions of the groups that have a station which shows each constituency.
    by_constituency: BTreeMap<u32, Vec<usize>>,
}

impl Groups {
    pub(crate) fn new(definition: &Definition) -> Self {
        // An update computes one group and adds up all of them, which is cheapest near the square root.
        let size = (definition.stations().len().isqrt() / 2).max(1);
        let mut groups = Self::default();
        for (index, stations) in definition.stations().values().collect_vec().chunks(size).enumerate() {
            let Some((first, last)) = stations.first().zip(stations.last()) else { continue };
            for shown in stations.iter().map(|one| definition.constituency_shown_by(one)).sorted_unstable().dedup() {
                groups.by_constituency.entry(shown).or_default().push(index);
            }
            let units = stations
                .iter()
                .flat_map(|station| station.units.iter().map(|unit| UnitId { station: station.number, unit: *unit }));
            let stations = first.number..=last.number;
            groups.all.push(Group { index, stations, units: units.collect(), sums: GroupSums::default() });
        }
        groups
    }

    pub(crate) fn all(&self) -> &[Group] {
        &self.all
    }

    /// Iterates over the groups in which a station shows a constituency's counts.
    pub(super) fn showing(&self, constituency: u32) -> impl Iterator<Item = &Group> {
        self.by_constituency.get(&constituency).into_iter().flatten().filter_map(|index| self.all.get(*index))
    }

    pub(crate) fn find(&self, station: u32) -> Option<&Group> {
        let index = self.all.partition_point(|group| *group.stations.end() < station);
        self.all.get(index).filter(|group| group.stations.contains(&station))
    }

    /// Drops every sum that includes a station.
    pub(crate) fn forget(&mut self, station: u32) {
        if let Some(index) = self.find(station).map(|group| group.index) {
            self.all[index].sums = GroupSums::default();
        }
    }
}
