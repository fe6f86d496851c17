//! Definition part 10: each station's appointed seats, desks and ceiling on voters (since rules version 5).

use super::Definition;
use crate::record::SIGNERS_MAX;
use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};
use tamga_proof::genesis::Election;

/// The most seats that a station's commission can have. A majority of them must fit among a record's signers.
pub const SEATS_MAX: u32 = 2 * SIGNERS_MAX as u32 - 1;

/// The size of a station, as the founders expect it. Keys and voters beyond these limits are accepted and reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[cbor(array)]
pub struct StationLimits {
    /// The station's number, or 0 for every station that has no limits of its own.
    #[n(0)]
    pub station: u32,
    /// The number of seats on the station's commission. A hand protocol needs a majority of them.
    #[n(1)]
    pub seats: u32,
    /// The number of identification devices in each unit.
    #[n(2)]
    pub desks: u32,
    /// The most voters whom one unit is expected to admit, or 0 for no ceiling. The protocol of a unit that admits more
    /// only counts once two organisations have confirmed it.
    #[n(3)]
    pub voters_max: u32,
}

impl StationLimits {
    /// Creates the limits of one station, or the usual limits if `station` is 0.
    #[must_use]
    pub const fn new(station: u32, seats: u32, desks: u32, voters_max: u32) -> Self {
        Self { station, seats, desks, voters_max }
    }
}

impl Definition {
    pub(super) fn check_station_limits(&self, list: &[StationLimits]) -> Result<(), String> {
        if !self.station_limits().last().into_iter().chain(list).is_sorted_by(|a, b| a.station < b.station) {
            return Err("station limits must be in ascending order of station, without duplicates".to_owned());
        }
        for StationLimits { station, seats, desks, .. } in list {
            if *station != 0 && self.station(*station).is_none() {
                return Err(format!("station {station} has limits but does not exist"));
            }
            if !(1..=SEATS_MAX).contains(seats) || *desks == 0 {
                return Err(format!("station {station} needs 1 to {SEATS_MAX} seats and at least one desk"));
            }
        }
        Ok(())
    }

    pub(super) fn add_station_limits(&mut self, list: Vec<StationLimits>) -> Result<(), String> {
        self.check_station_limits(&list)?;
        self.station_limits.get_or_insert_default().extend(list);
        Ok(())
    }

    /// Returns the limits that the definition states, in ascending order of station.
    #[must_use]
    pub fn station_limits(&self) -> &[StationLimits] {
        self.station_limits.as_deref().unwrap_or_default()
    }

    /// Returns the limits that apply to `station`. If the definition states none, a unit has one desk and no ceiling,
    /// and the station has the most seats of which the member quorum is a majority.
    #[must_use]
    pub fn limits_of(&self, election: &Election, station: u32) -> StationLimits {
        let implied = || StationLimits::new(0, election.member_quorum.saturating_mul(2).saturating_sub(1), 1, 0);
        StationLimits { station, ..self.find_limits(station).unwrap_or_else(implied) }
    }

    /// Returns a station's ceiling on voters, or 0 if it has none.
    ///
    /// On a ledger without a roll, it defaults to the station's electorate. A station without one, such as a hospital,
    /// can still have hundreds of voters, so it gets the largest electorate of any station.
    #[must_use]
    pub fn ceiling(&self, station: u32) -> u64 {
        let stated = self.find_limits(station).map_or(0, |limits| limits.voters_max.into());
        if stated > 0 || self.has_roll() {
            return stated;
        }
        Some(self.electorate(station)).filter(|voters| *voters > 0).unwrap_or_else(|| self.electorate_max())
    }

    /// Returns a station whose ballots a ledger without a roll could not bound: it has no ceiling, or several units.
    pub(super) fn find_unbounded_station(&self) -> Option<u32> {
        self.stations().values().find(|one| one.units.len() != 1 || self.ceiling(one.number) == 0).map(|one| one.number)
    }

    fn find_limits(&self, station: u32) -> Option<StationLimits> {
        let stated = self.station_limits();
        let find = |number| stated.get(stated.binary_search_by_key(&number, |limits| limits.station).ok()?).copied();
        find(station).or_else(|| find(0))
    }

    /// Returns how many members of `station` must sign a hand protocol, a key replacement or the declaration that a
    /// mobile box was unused. Before rules version 5, this is the member quorum.
    #[must_use]
    pub fn protocol_quorum(&self, election: &Election, station: u32) -> u32 {
        let majority = if election.rules_version >= 5 { self.limits_of(election, station).seats / 2 + 1 } else { 0 };
        majority.max(election.member_quorum)
    }
}
