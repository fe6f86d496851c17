//! Adds up the votes of lists across constituencies, for national and regional thresholds.

use super::bases::{Participation, roll_size};
use super::bound::Count;
use super::counting::{CLOSED_LISTS, Nation};
use super::units::TallyUnits;
use crate::kinds::Constituency;
use crate::tally::add;
use std::collections::BTreeMap;

/// Returns the totals of all constituencies that vote for lists and are not annulled.
pub(super) fn sum_nation(units: &TallyUnits<'_>) -> Nation {
    let definition = units.state.definition();
    let has_lists = |constituency: &&Constituency| {
        definition.counting_rule(constituency.number).is_some_and(|rule| rule.name == CLOSED_LISTS)
            && definition.holds_vote(constituency.number)
            && !units.legal.annulled_constituencies.contains_key(&constituency.number)
    };
    let parts = sum_regional_parts(units);
    let mut nation = Nation::default();
    for constituency in definition.constituencies().iter().filter(has_lists) {
        let number = constituency.number;
        let lists = &constituency.candidates;
        let struck: Vec<u32> = units.legal.struck(number).collect();
        let count = Count::new(units, constituency);
        nation.is_uncertain |= count.bound.total() > 0;
        nation.totals.add(lists, &count.counts, &struck, Participation::of_constituency(units, number).roll);
        for ((_, region), (counts, electorate)) in parts.range((number, 0)..=(number, u32::MAX)) {
            let Some(territory) = definition.territory(*region) else { continue };
            let region = nation.regions.entry(*region).or_default();
            region.names = [territory.title.ky.clone(), territory.title.ru.clone()];
            region.totals.add(lists, counts, &struck, *electorate);
        }
    }
    nation
}

/// Returns the shown counts and the electorate for each constituency and region that share a station. Remote totals
/// belong to no region.
fn sum_regional_parts(units: &TallyUnits<'_>) -> BTreeMap<(u32, u32), (Vec<u64>, u64)> {
    let definition = units.state.definition();
    let mut parts = BTreeMap::new();
    for station in units.all.chunk_by(|first, second| first.id.station == second.id.station) {
        let Some(first) = station.first() else { continue };
        let Some(constituency) = definition.constituency(first.shown) else { continue };
        let Some(region) = definition.region_of(first.id.station) else { continue };
        let empty = || (vec![0; constituency.positions()], 0);
        let (counts, electorate) = parts.entry((constituency.number, region.number)).or_insert_with(empty);
        *electorate += roll_size(units.state, first.id.station);
        for protocol in station.iter().filter_map(|unit| unit.counted()) {
            add(counts, &protocol.counts);
        }
    }
    parts
}
