//! Gives the stations that were added on the night a spare each.
//!
//! An unknown row could also be a misspelt station or a total, whose votes would then count twice. It therefore gets a
//! spare only when the user has named it. The mapping remembers the spare. Without the mapping, the row's figures find
//! it again.

use super::places::RowScopes;
use crate::Problem;
use crate::table::GridRow;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::{ProtocolInForce, State};

/// Names every unknown row as an added station.
pub(super) const ALL_STATIONS: &str = "all";

/// A row whose station the definition lacks.
pub(super) struct UnknownRow<'a> {
    pub(super) row: &'a GridRow,
    pub(super) name: String,
    pub(super) constituency: u32,
    pub(super) counts: Option<Vec<u64>>,
}

pub(super) struct SpareStations<'a> {
    state: &'a State,
    /// The spares that no row of this table has.
    unclaimed: BTreeSet<u32>,
    /// The code of each added station's spare, by its name.
    pub(super) codes: BTreeMap<String, String>,
}

pub(super) const fn to_unit(station: u32) -> UnitId {
    UnitId { station, unit: 1 }
}

fn list_protocols(state: &State, station: u32) -> impl Iterator<Item = &ProtocolInForce> {
    [Basis::Hand, Basis::Machine].into_iter().filter_map(move |basis| state.unit(to_unit(station))?.protocol(basis))
}

fn count_ballots(protocol: &ProtocolInForce) -> u64 {
    let withheld = protocol.cells.values().map(|(ballots, _)| u64::from(*ballots));
    protocol.counts.iter().copied().chain(withheld).fold(0, u64::saturating_add)
}

impl<'a> SpareStations<'a> {
    pub(super) fn new(state: &'a State, scopes: &RowScopes, codes: BTreeMap<String, String>) -> Self {
        let definition = state.definition();
        let mut unclaimed: BTreeSet<u32> =
            definition.stations().keys().copied().filter(|station| definition.is_spare(*station)).collect();
        for station in scopes.values().flatten().filter_map(|scope| scope.station()) {
            unclaimed.remove(&station);
        }
        Self { state, unclaimed, codes }
    }

    /// Places the rows that already have a spare, and then those that `added` names, as `NAME` or `NAME=SPARE`.
    pub(super) fn place_rows(&mut self, rows: &[UnknownRow<'_>], added: &[String], scopes: &mut RowScopes) {
        for (name, code) in added.iter().filter_map(|choice| choice.rsplit_once('=')) {
            self.remember(name, code.to_owned());
        }
        let mut others = Vec::new();
        for one in rows {
            match self.find_remembered(one) {
                Some(spare) => drop(scopes.insert(one.row.line, Ok(self.claim(one, spare)))),
                None => others.push(one),
            }
        }
        others.retain(|one| {
            let found = self.find_published(one).map(|spare| self.claim(one, spare));
            scopes.extend(found.map(|scope| (one.row.line, Ok(scope))));
            found.is_none()
        });
        let adds_all = added.iter().any(|name| name == ALL_STATIONS);
        for one in others.into_iter().filter(|one| (adds_all && !one.name.is_empty()) || added.contains(&one.name)) {
            // A repeated row finds the spare of the first, and both are then rejected.
            let spare = self.find_remembered(one).map_or_else(|| self.find_free(one), Ok);
            scopes.insert(one.row.line, spare.map(|spare| self.claim(one, spare)));
        }
    }

    /// Lists the spares that neither this table nor the ledger has figures for.
    pub(super) fn list_free(&self) -> impl Iterator<Item = u32> {
        self.unclaimed.iter().copied().filter(|spare| self.state.is_unused_spare(*spare))
    }

    fn list_unclaimed(&self, constituency: u32) -> impl Iterator<Item = u32> {
        let definition = self.state.definition();
        self.unclaimed.iter().copied().filter(move |spare| definition.shown_constituency(*spare) == constituency)
    }

    fn find_remembered(&self, one: &UnknownRow<'_>) -> Option<u32> {
        let definition = self.state.definition();
        let spare = definition.find_labelled_station("", self.codes.get(&one.name)?)?;
        (definition.is_spare(spare) && definition.shown_constituency(spare) == one.constituency).then_some(spare)
    }

    fn find_published(&self, one: &UnknownRow<'_>) -> Option<u32> {
        let has_counts =
            |protocol: &ProtocolInForce| count_ballots(protocol) > 0 && Some(&protocol.counts) == one.counts.as_ref();
        self.list_unclaimed(one.constituency).find(|spare| list_protocols(self.state, *spare).any(has_counts))
    }

    fn find_free(&self, one: &UnknownRow<'_>) -> Result<u32, Problem> {
        let name = one.name.clone();
        let (free, used): (Vec<u32>, Vec<u32>) =
            self.list_unclaimed(one.constituency).partition(|spare| self.state.is_unused_spare(*spare));
        // A station that has vanished from the table may have returned under another name.
        match used.first() {
            Some(spare) => Err(Problem::UnclaimedSpare { name, spare: self.state.definition().station_code(*spare) }),
            None => free.first().copied().ok_or(Problem::NoSpare { name }),
        }
    }

    fn claim(&mut self, one: &UnknownRow<'_>, spare: u32) -> Scope {
        self.unclaimed.remove(&spare);
        self.remember(&one.name, self.state.definition().station_code(spare));
        Scope::Unit(to_unit(spare))
    }

    fn remember(&mut self, name: &str, code: String) {
        self.codes.retain(|_, other| *other != code);
        self.codes.insert(name.to_owned(), code);
    }
}
