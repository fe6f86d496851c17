//! Adds up the votes of lists across constituencies, for national and regional thresholds.

use super::bases::Participation;
use super::bound::Count;
use super::contest::Interval;
use super::counting::{CLOSED_LISTS, Nation};
use super::proof::{Ballots, LinearForm, Place, PlaceContents, PlaceGroup, World, Worlds};
use super::units::TallyUnits;
use crate::kinds::Constituency;
use crate::tally::{Group, add};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The national sums on the counts so far, and everything that the constituencies' bounds allow instead.
pub(super) struct BoundedNation {
    pub(super) sums: Nation,
    pub(super) worlds: Worlds,
}

impl BoundedNation {
    pub(super) fn new(units: &TallyUnits<'_>) -> Self {
        let mut worlds = Worlds::default();
        let mut is_uncertain = false;
        for constituency in list_constituencies(units) {
            let count = Count::new(units, constituency);
            let participation = Participation::of_constituency(units, constituency.number);
            is_uncertain |= count.bound.total() > 0;
            let regions = sum_regional_parts(units, constituency);
            worlds.0.insert(constituency.number, bound_ballots(&count, &participation, regions));
        }
        let sums = Nation { is_uncertain, ..sum_nation(units, &worlds.find_worst(&LinearForm::default(), false)) };
        Self { sums, worlds }
    }
}

/// Iterates over the constituencies that vote for lists and are not annulled.
pub(super) fn list_constituencies<'a>(units: &TallyUnits<'a>) -> impl Iterator<Item = &'a Constituency> + use<'a> {
    let definition = units.state.definition();
    let legal = units.legal;
    definition.constituencies().iter().filter(move |constituency| {
        definition.counting_rule(constituency.number).is_some_and(|rule| rule.name == CLOSED_LISTS)
            && definition.holds_vote(constituency.number)
            && !legal.annulled_constituencies.contains_key(&constituency.number)
    })
}

/// Returns the national and regional totals in one world.
pub(super) fn sum_nation(units: &TallyUnits<'_>, world: &World) -> Nation {
    let definition = units.state.definition();
    let mut nation = Nation::default();
    for (&(number, region), figures) in &world.figures {
        let Some(constituency) = definition.constituency(number) else { continue };
        let totals = match region.and_then(|region| definition.territory(region)) {
            None => &mut nation.totals,
            Some(territory) => {
                let region = nation.regions.entry(territory.number).or_default();
                region.names = [territory.title.ky.clone(), territory.title.ru.clone()];
                &mut region.totals
            }
        };
        let struck: Vec<u32> = units.legal.struck(number).collect();
        totals.add(&constituency.candidates, &figures.counts, &struck, figures.electorate);
    }
    nation
}

/// The shown counts and the electorate of a constituency's part of each region.
pub(super) type RegionalParts = BTreeMap<u32, (Vec<u64>, u64)>;

/// Returns a constituency as one place, which its bound can change. Its part of each region can change as much.
pub(super) fn bound_ballots(count: &Count, participation: &Participation, regions: RegionalParts) -> Ballots {
    let bound = |counts: Vec<u64>, electorate: u64| Place {
        readings: vec![PlaceContents {
            counts,
            added: count.bound.missing,
            removed: Interval::up_to(count.bound.excess),
            withdrawn: 0,
        }],
        electorate: Interval { min: electorate, max: electorate.saturating_add(participation.roll_growth_max) },
        ..Place::default()
    };
    let parts = regions.into_iter().map(|(region, (counts, electorate))| Place {
        region: Some(region),
        is_only_regional: true,
        ..bound(counts, electorate)
    });
    let whole = bound(count.counts.clone(), participation.roll);
    let places = PlaceGroup::new(count.counts.len(), parts.chain([whole]).collect());
    Ballots::new(count.counts.len(), Vec::new(), vec![Arc::new(places)])
}

/// Remote totals belong to no region.
fn sum_regional_parts(units: &TallyUnits<'_>, constituency: &Constituency) -> RegionalParts {
    let mut parts = RegionalParts::new();
    for group in units.groups.showing(constituency.number) {
        let part = group.sums.certain.regions.get(constituency.number, || sum_group(units, group, constituency));
        for (region, (counts, electorate)) in part.iter() {
            let sum = parts.entry(*region).or_insert_with(|| (vec![0; constituency.positions()], 0));
            add(&mut sum.0, counts);
            sum.1 += electorate;
        }
    }
    parts
}

fn sum_group(units: &TallyUnits<'_>, group: &Group, constituency: &Constituency) -> RegionalParts {
    let mut parts = RegionalParts::new();
    for unit in units.in_group(group).filter(|unit| unit.shown == constituency.number) {
        let Some(region) = units.state.definition().region_of(unit.id.station) else { continue };
        let (counts, electorate) = parts.entry(region.number).or_insert_with(|| (vec![0; constituency.positions()], 0));
        *electorate += units.electorate(&unit).min;
        add(counts, unit.counted().map_or(&[], |protocol| &protocol.counts));
    }
    parts
}
