//! The regions and districts of a simulated election, derived from those of the shipped presidential definition.

use std::collections::BTreeMap;
use tamga_author::author::DefinitionPlan;
use tamga_ledger::definition::{Definition, Territory};
use tamga_ledger::kinds::{StationKind, Title};

/// The shipped region of each parliamentary constituency.
const CONSTITUENCY_REGIONS: [u32; 30] =
    [9, 9, 9, 8, 8, 7, 7, 8, 8, 8, 8, 6, 6, 6, 6, 6, 6, 5, 5, 2, 2, 2, 2, 2, 1, 1, 1, 1, 3, 4];
/// The shipped regions to which a parliamentary election's stations without a constituency belong.
const BISHKEK: u32 = 1;
const ABROAD: u32 = 10;

/// Returns the shipped regions, each with a district for every constituency in it.
pub(crate) fn follow_constituencies(shipped: &Definition, plan: &DefinitionPlan) -> Vec<Territory> {
    let regions = shipped.territories().iter().filter(|territory| territory.is_region());
    let mut territories: Vec<Territory> =
        regions.map(|region| Territory { stations: Vec::new(), ..region.clone() }).collect();
    let last_region = territories.len() as u32;
    for (constituency, region) in plan.constituencies.iter().zip(CONSTITUENCY_REGIONS) {
        let title = name_district(&constituency.title, constituency.number);
        territories.push(Territory::new(last_region + constituency.number, region, title, Vec::new()));
    }
    for station in &plan.stations {
        let territory = match station.station_kind.known() {
            Some(StationKind::Ordinary) => last_region + station.constituency,
            Some(StationKind::Abroad) => ABROAD,
            _ => BISHKEK,
        };
        territories[territory as usize - 1].stations.push(station.number);
    }
    territories
}

/// Returns the place after which a constituency is named: "Batken" for "Constituency No 1 Batken".
fn name_district(constituency: &Title, number: u32) -> Title {
    let number = format!(" {number} ");
    let shorten = |title: &str| {
        let place = title.split_once(&number).map_or(title, |(_, place)| place);
        place.trim_end_matches(" шайлоо округу").to_owned()
    };
    Title { ky: shorten(&constituency.ky), ru: shorten(&constituency.ru), en: shorten(&constituency.en) }
}

/// Drops the territories that have no stations left, and renumbers the rest from 1. `new_numbers` maps each remaining
/// station's old number to its new one.
pub(crate) fn renumber_territories(shipped: &Definition, new_numbers: &BTreeMap<u32, u32>) -> Vec<Territory> {
    let has_stations = |territory: &&Territory| {
        shipped.stations_in(territory.number).iter().any(|station| new_numbers.contains_key(station))
    };
    let mut territories: Vec<Territory> = shipped.territories().iter().filter(has_stations).cloned().collect();
    let numbers: BTreeMap<u32, u32> = territories.iter().map(|territory| territory.number).zip(1..).collect();
    let renumber = |old: u32| numbers.get(&old).copied().unwrap_or(0);
    for territory in &mut territories {
        territory.number = renumber(territory.number);
        territory.parent = renumber(territory.parent);
        territory.stations = territory.stations.iter().filter_map(|old| new_numbers.get(old).copied()).collect();
        territory.stations.sort_unstable();
    }
    territories
}
