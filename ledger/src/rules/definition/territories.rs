//! Definition part 7: regions and their districts (article 55(1): results are summed by territorial commissions).
//!
//! Territories are independent of constituencies. Either every station belongs to one, or the election has none.

use super::Definition;
use crate::record::Title;
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of territories.
pub const TERRITORIES_MAX: usize = 1_024;

/// A region, or a district of a region.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, serde::Serialize, serde::Deserialize)]
#[cbor(array)]
pub struct Territory {
    /// The territory's number. Territories are numbered from 1 without gaps.
    #[n(0)]
    pub number: u32,
    /// The number of the region that contains this district, or 0 if this territory is a region. A region's number is
    /// always lower than those of its districts.
    #[n(1)]
    pub parent: u32,
    /// The territory's name.
    #[n(2)]
    pub title: Title,
    /// The territory's column and row on the site's grid map, or empty. Read it with [`Territory::tile_position`].
    #[n(3)]
    pub tile: Vec<u8>,
    /// The stations that belong to this territory directly, ascending. A region's list leaves out its districts'
    /// stations.
    #[n(4)]
    pub stations: Vec<u32>,
}

impl Territory {
    /// Creates a territory without a position on the map. `parent` is 0 for a region.
    #[must_use]
    pub const fn new(number: u32, parent: u32, title: Title, stations: Vec<u32>) -> Self {
        Self { number, parent, title, tile: Vec::new(), stations }
    }

    /// Returns whether this is a region rather than a district.
    #[must_use]
    pub const fn is_region(&self) -> bool {
        self.parent == 0
    }

    /// Returns the territory's column and row on the site's grid map, counted from the top left. Territories with the
    /// same parent share one map.
    #[must_use]
    pub fn tile_position(&self) -> Option<(u8, u8)> {
        match self.tile[..] {
            [column, row] => Some((column, row)),
            _ => None,
        }
    }
}

/// All territories, with an index by station.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(super) struct Territories {
    #[n(0)]
    list: Vec<Territory>,
    #[n(1)]
    by_station: BTreeMap<u32, u32>,
}

impl Territories {
    fn get(&self, number: u32) -> Option<&Territory> {
        self.list.get((number as usize).checked_sub(1)?)
    }

    fn push(&mut self, territory: Territory, definition: &Definition) -> Result<(), String> {
        let number = territory.number;
        if number as usize != self.list.len() + 1 || self.list.len() == TERRITORIES_MAX {
            return Err(format!("territory {number}: territories are numbered from 1 to 1024 without gaps"));
        }
        if !territory.is_region() && !self.get(territory.parent).is_some_and(Territory::is_region) {
            return Err(format!("territory {number}: its parent is not an earlier region"));
        }
        let shares_tile = |other: &Territory| other.parent == territory.parent && other.tile == territory.tile;
        if !territory.tile.is_empty() && (territory.tile.len() != 2 || self.list.iter().any(shares_tile)) {
            return Err(format!("territory {number}: its tile is not a column and a row, or is taken"));
        }
        if !territory.stations.is_sorted() {
            return Err(format!("territory {number}: its stations are not in ascending order"));
        }
        for station in &territory.stations {
            if definition.station(*station).is_none() || self.by_station.insert(*station, number).is_some() {
                return Err(format!("territory {number}: station {station} does not exist or is listed twice"));
            }
        }
        self.list.push(territory);
        Ok(())
    }

    /// Checks that every station belongs to a territory, and that every territory contains stations or districts.
    pub(super) fn check_against(&self, definition: &Definition) -> Result<(), String> {
        if let Some(station) = definition.stations().keys().find(|station| !self.by_station.contains_key(station)) {
            return Err(format!("station {station} belongs to no territory"));
        }
        let parents: BTreeSet<u32> = self.list.iter().map(|territory| territory.parent).collect();
        let empty = self.list.iter().find(|one| one.stations.is_empty() && !parents.contains(&one.number));
        empty.map_or(Ok(()), |territory| Err(format!("territory {} has no stations", territory.number)))
    }
}

impl Definition {
    pub(super) fn add_territories(&mut self, list: Vec<Territory>) -> Result<(), String> {
        let mut territories = self.territories.clone().unwrap_or_default();
        for territory in list {
            territories.push(territory, self)?;
        }
        self.territories = Some(territories);
        Ok(())
    }

    /// Returns all territories in order of their numbers, which start at 1. A region comes before its districts.
    #[must_use]
    pub fn territories(&self) -> &[Territory] {
        self.territories.as_ref().map_or(&[], |territories| &territories.list)
    }

    /// Looks up a territory by number.
    #[must_use]
    pub fn territory(&self, number: u32) -> Option<&Territory> {
        self.territories.as_ref()?.get(number)
    }

    /// Returns the lowest-level territory that contains a station.
    #[must_use]
    pub fn territory_of(&self, station: u32) -> Option<&Territory> {
        self.territory(*self.territories.as_ref()?.by_station.get(&station)?)
    }

    /// Returns the region that contains a station.
    #[must_use]
    pub fn region_of(&self, station: u32) -> Option<&Territory> {
        let territory = self.territory_of(station)?;
        self.territory(territory.parent).or(Some(territory))
    }

    /// Iterates over a region's districts in ascending order.
    pub fn districts_of(&self, region: u32) -> impl Iterator<Item = &Territory> {
        self.territories().iter().filter(move |territory| !territory.is_region() && territory.parent == region)
    }

    /// Returns a territory's stations in ascending order, including those of its districts.
    #[must_use]
    pub fn stations_in(&self, territory: u32) -> Vec<u32> {
        let parts = self.territory(territory).into_iter().chain(self.districts_of(territory));
        let mut stations: Vec<u32> = parts.flat_map(|part| part.stations.iter().copied()).collect();
        stations.sort_unstable();
        stations
    }

    /// Returns whether a station belongs to this territory, directly or through a district.
    #[must_use]
    pub fn territory_contains(&self, territory: u32, station: u32) -> bool {
        self.territory_of(station).is_some_and(|own| self.territory_includes(territory, own.number))
    }

    /// Returns whether `inner` is the territory `outer` or one of its districts.
    #[must_use]
    pub fn territory_includes(&self, outer: u32, inner: u32) -> bool {
        outer != 0 && self.territory(inner).is_some_and(|inner| inner.number == outer || inner.parent == outer)
    }
}
