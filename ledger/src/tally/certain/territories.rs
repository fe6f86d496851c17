//! Results and turnout by territory.
//!
//! These figures are sums of what units publish. They never include an opened total: it covers the whole country, and
//! dividing it among territories would let a subtraction reveal a hidden cell.

use super::bases::{Participation, count_voters, roll_size, valid_votes};
use super::units::{TallyUnit, TallyUnits};
use super::{ShareBase, Turnout};
use crate::definition::Base;
use crate::kinds::Basis;
use crate::tally::{Coverage, Group, Shares, add};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use tamga_platform::planted;

/// The published counts and the turnout of a region or district. A region includes its districts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TerritoryResult {
    /// The territory's number.
    pub territory: u32,
    /// The number of stations in the territory, without unused spares.
    pub stations: u32,
    /// How many of the territory's units have a hand protocol that is included in the result. Annulled units are left
    /// out.
    pub protocols: Coverage,
    /// The turnout at the territory's stations: the voters who took part there, including visitors, divided by the
    /// voters on those stations' rolls.
    pub turnout: Turnout,
    /// The number of ballots in the hidden cells of the territory's counted protocols. Their votes appear only in
    /// national totals.
    pub hidden_ballots: u64,
    /// The territory's published counts, by constituency. A constituency is listed if any station in the territory
    /// publishes counts for it.
    pub constituencies: Vec<TerritoryCounts>,
}

/// A territory's published counts for one constituency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TerritoryCounts {
    /// The constituency's number.
    pub constituency: u32,
    /// The counts by ballot position: first the candidates, then "against all", then invalid ballots.
    pub counts: Vec<u64>,
    /// The figure that votes are divided by to give `shares`.
    pub base: ShareBase,
    /// The vote share of each candidate, followed by that of "against all".
    pub shares: Shares,
}

/// Computes the result of every territory, in order of number. Returns an empty list if the definition has none.
pub(crate) fn sum_territories(units: &TallyUnits<'_>) -> Vec<TerritoryResult> {
    let territories = units.state.definition().territories().iter();
    let mut sums: BTreeMap<u32, TerritorySums> =
        territories.map(|one| (one.number, TerritorySums::default())).collect();
    for group in units.groups.all() {
        for (territory, part) in group.sums.certain.territories.get_or_init(|| sum_group(units, group)) {
            sums.entry(*territory).or_default().add(part);
        }
    }
    sums.into_iter().map(|(territory, sum)| sum.finish(units, territory)).collect()
}

fn sum_group(units: &TallyUnits<'_>, group: &Group) -> BTreeMap<u32, TerritorySums> {
    let mut sums: BTreeMap<u32, TerritorySums> = BTreeMap::new();
    for station in group.units.chunk_by(|first, second| first.station == second.station) {
        let Some(number) = station.first().map(|unit| unit.station) else { continue };
        let Some(territory) = units.state.definition().territory_of(number) else { continue };
        for territory in [territory.number, territory.parent].into_iter().filter(|number| *number != 0) {
            let sum = sums.entry(territory).or_default();
            sum.add_station(units, number);
            station.iter().filter_map(|id| units.get(*id)).for_each(|unit| sum.add_unit(units, &unit));
        }
    }
    sums
}

#[derive(Default)]
pub(super) struct TerritorySums {
    stations: u32,
    protocols: Coverage,
    hidden_ballots: u64,
    participation: Participation,
    /// For each constituency, by number: its published vote counts in this territory, and the voter and ballot totals
    /// of the stations that published those counts.
    shown: BTreeMap<u32, (Vec<u64>, Participation)>,
}

impl TerritorySums {
    fn add(&mut self, other: &Self) {
        let Self { stations, protocols, hidden_ballots, participation, shown } = other;
        self.stations += stations;
        self.protocols.add(*protocols);
        self.hidden_ballots += hidden_ballots;
        self.participation.add(participation);
        for (constituency, (counts, bases)) in shown {
            let empty = || (vec![0; counts.len()], Participation::default());
            let sum = self.shown.entry(*constituency).or_insert_with(empty);
            add(&mut sum.0, counts);
            sum.1.add(bases);
        }
    }

    fn add_station(&mut self, units: &TallyUnits<'_>, station: u32) {
        let definition = units.state.definition();
        let roll = roll_size(units.state, station);
        self.stations += u32::from(!units.state.is_unused_spare(station));
        self.participation.roll += roll;
        if let Some(constituency) = definition.constituency(definition.shown_constituency(station)) {
            let empty = || (vec![0; constituency.positions()], Participation::default());
            self.shown.entry(constituency.number).or_insert_with(empty).1.roll += roll;
        }
    }

    fn add_unit(&mut self, units: &TallyUnits<'_>, unit: &TallyUnit<'_>) {
        if units.state.is_unused_spare(unit.id.station) {
            return;
        }
        self.participation.identified += count_voters(units, unit);
        self.protocols.of += u32::from(!unit.is_annulled && units.state.is_due(unit.id, Basis::Hand));
        let Some(protocol) = unit.counted() else { return };
        let hidden: u64 = protocol.cells.values().map(|(ballots, _)| u64::from(*ballots)).sum();
        self.protocols.n += 1;
        self.hidden_ballots += hidden;
        self.participation.ballots += hidden + protocol.counts.iter().sum::<u64>();
        self.participation.add_turnout_line(units, unit);
        if let Some((counts, bases)) = self.shown.get_mut(&unit.shown).filter(|_| !protocol.counts.is_empty()) {
            add(counts, &protocol.counts);
            if !(unit.awaits_recount && planted::is("recount-leaves-base")) {
                bases.add_share_line(units, unit, unit.shown);
            }
        }
    }

    fn finish(self, units: &TallyUnits<'_>, territory: u32) -> TerritoryResult {
        let definition = units.state.definition();
        let mut valid = 0;
        let mut constituencies = Vec::new();
        for (constituency, (counts, bases)) in self.shown {
            let struck: Vec<u32> = units.legal.struck(constituency).collect();
            let base = bases.base(definition, &counts, &struck);
            valid += valid_votes(&counts, &struck);
            constituencies.push(TerritoryCounts { constituency, shares: base.shares(&counts, &struck), counts, base });
        }
        let mut turnout = self.participation.turnout(definition, valid);
        // Without a protocol, no voters means that their number is unknown, unless identifications count them.
        let is_identified = definition.has_roll() && definition.choices().turnout_base == Base::IdentifiedVoters;
        turnout.hundredths.take_if(|_| self.protocols.n == 0 && !is_identified);
        TerritoryResult {
            territory,
            stations: self.stations,
            protocols: self.protocols,
            turnout,
            hidden_ballots: self.hidden_ballots,
            constituencies,
        }
    }
}
