//! The circumstances in which a holder asks its operator before it agrees to a release.
//!
//! The rules allow all of them. But a total can be released only twice without an order, and the commission can
//! influence which cells it covers, so a person has to judge whether the time and the set are right.

use serde::Serialize;
use tamga_ledger::kinds::{ActEffect, Basis};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::remote::{ReleaseSet, ReleasedCell};
use tamga_ledger::state::{Legal, State, in_force};

/// The operator must confirm a release if annulments remove more than 1/N of the hidden ballots, where N is this value.
const ANNULLED_FRACTION: u64 = 10;

/// A unit's hidden cells may lack this many ballots without a warning, because voters take ballots away.
const CARRIED_AWAY_MAX: u64 = 2;

/// A risk, such as missing protocols, that the holder's operator must acknowledge before a total is released.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "concern", rename_all = "kebab-case")]
pub enum Concern {
    /// Some units may still add or change hidden cells. A release made now would not include those changes.
    Outstanding {
        /// Units whose hand protocol is missing or blocked.
        protocols: Vec<UnitId>,
        /// Units that await a recount.
        recounts: Vec<UnitId>,
        /// The units that have a hidden cell without a cell proof.
        proofs: Vec<UnitId>,
    },
    /// More than a tenth of the ballots in a constituency's hidden cells have been annulled.
    Annulments {
        /// The constituency that loses ballots through the annulments.
        constituency: u32,
        /// The number of hidden ballots in the annulled units.
        annulled_ballots: u64,
        /// The number of hidden ballots in all units, annulled or not.
        hidden_ballots: u64,
        /// The annulled units that have ballots in hidden cells, or would have had them.
        units: Vec<UnitId>,
        /// The leaf indexes of the legal acts that annul the units.
        acts: Vec<u64>,
    },
    /// The constituency's total has already been released once. After a second release, anyone could subtract one total
    /// from the other to learn about the votes in the cells that differ.
    SecondRelease {
        /// The constituency whose total of hidden cells is being released for a second time.
        constituency: u32,
        /// The units whose hidden cells are in the second release but not in the first.
        added: Vec<UnitId>,
        /// The units whose hidden cells are in the first release but not in the second.
        removed: Vec<UnitId>,
        /// The units whose counts differ between the first and the second release.
        corrected: Vec<UnitId>,
        /// The leaf indexes of the legal acts that annul the units in `removed`.
        acts: Vec<u64>,
    },
    /// An unopened release contains invalid shares, and is about to be replaced.
    Repair {
        /// The constituency whose release is being replaced.
        constituency: u32,
        /// The units that are left out of the new release because they have not replaced their invalid shares. Leaving
        /// them out may reveal their counts.
        removed: Vec<UnitId>,
    },
    /// An act orders a further sum. Its difference from an earlier total may be a single station's counts.
    FurtherSum {
        /// The constituency that the order names.
        constituency: u32,
        /// The leaf index of the order.
        order: u64,
        /// The units whose hidden cells enter the total.
        added: Vec<UnitId>,
        /// The units whose hidden cells leave the total.
        removed: Vec<UnitId>,
        /// The units whose hidden cells are replaced.
        corrected: Vec<UnitId>,
    },
}

/// Returns a concern listing the units whose protocol, recount or cell proof is still outstanding, or `None` if there
/// are none.
pub(super) fn outstanding(state: &State, legal: &Legal) -> Option<Concern> {
    let select = |is_outstanding: &dyn Fn(UnitId) -> bool| -> Vec<UnitId> {
        state.definition().units().filter(|unit| !legal.is_annulled(*unit) && is_outstanding(*unit)).collect()
    };
    let protocols = select(&|unit| match state.unit(unit).and_then(|known| known.protocol(Basis::Hand)) {
        Some(protocol) => protocol.blocked || protocol.cells.keys().any(|of| state.cell_awaits_confirmation(unit, *of)),
        None => state.is_due(unit, Basis::Hand),
    });
    let recounts = select(&|unit| state.awaits_recount(unit, legal));
    let proofs = select(&|unit| !state.unproven_cells(unit).is_empty());
    let is_empty = protocols.is_empty() && recounts.is_empty() && proofs.is_empty();
    (!is_empty).then_some(Concern::Outstanding { protocols, recounts, proofs })
}

/// Returns the unconfirmed units whose hidden cells have clearly fewer ballots than they admitted voters, as when a
/// pile was left blank. Ballots that are found after the release may never enter the total.
#[must_use]
pub fn list_short_units(state: &State, legal: &Legal) -> Vec<UnitId> {
    let is_short = |unit: &UnitId| {
        let protocol = state.unit(*unit).and_then(|recorded| recorded.protocol(Basis::Hand));
        let missing = protocol.into_iter().flat_map(|protocol| &protocol.cells).map(|(constituency, (ballots, _))| {
            state.admitted_voters(*unit, *constituency).unwrap_or(0).saturating_sub(u64::from(*ballots))
        });
        missing.sum::<u64>() > CARRIED_AWAY_MAX && !legal.is_annulled(*unit) && !state.is_confirmed(*unit)
    };
    state.units().keys().copied().filter(is_short).collect()
}

/// Returns a warning if annulled units hold more than a tenth of the constituency's hidden ballots. The operator must
/// then confirm the release.
///
/// An annulled unit without a cell is measured by its admitted voters. Otherwise the commission could avoid the warning
/// by annulling units before they file.
pub(super) fn annulments(state: &State, legal: &Legal, constituency: u32, now_ms: u64) -> Option<Concern> {
    let measure = |unit: &UnitId| match state.hidden_cell_in_force(*unit, constituency) {
        Some(cell) => Some((*unit, u64::from(cell.ballots))),
        None if legal.is_annulled(*unit) => Some((*unit, hidden_voters(state, *unit, constituency)?)),
        None => None,
    };
    let cells: Vec<(UnitId, u64)> = state.units().keys().filter_map(measure).collect();
    let annulled = || cells.iter().filter(|(unit, _)| legal.is_annulled(*unit));
    let hidden_ballots: u64 = cells.iter().map(|(_, ballots)| ballots).sum();
    let annulled_ballots: u64 = annulled().map(|(_, ballots)| ballots).sum();
    (annulled_ballots * ANNULLED_FRACTION > hidden_ballots).then(|| {
        let units: Vec<UnitId> = annulled().map(|(unit, _)| *unit).collect();
        let acts = annulling_acts(state, &units, now_ms);
        Concern::Annulments { constituency, annulled_ballots, hidden_ballots, units, acts }
    })
}

/// Returns how many voters of `constituency` the unit admitted, if their ballots belong in a hidden cell.
fn hidden_voters(state: &State, unit: UnitId, constituency: u32) -> Option<u64> {
    let is_own = state.definition().shown_constituency(unit.station) == constituency;
    state.admitted_voters(unit, constituency).filter(|voters| *voters > 0 && !(is_own && state.may_show(*voters)))
}

/// Describes how `next` differs from the `first` release of its constituency.
pub(super) fn second_release(state: &State, first: &ReleaseSet, next: &ReleaseSet, now_ms: u64) -> Concern {
    let [added, removed, corrected] = list_changes(Some(first), next);
    let acts = annulling_acts(state, &removed, now_ms);
    Concern::SecondRelease { constituency: next.constituency, added, removed, corrected, acts }
}

/// Describes how the ordered set `next` differs from the total in force.
pub(super) fn further_sum(state: &State, next: &ReleaseSet, order: u64) -> Concern {
    let constituency = next.constituency;
    let [added, removed, corrected] = list_changes(state.opened_total(constituency).map(|(set, _)| set), next);
    Concern::FurtherSum { constituency, order, added, removed, corrected }
}

/// Returns the units that `next` adds, removes and corrects.
fn list_changes(earlier: Option<&ReleaseSet>, next: &ReleaseSet) -> [Vec<UnitId>; 3] {
    let find_earlier = |cell: &ReleasedCell| earlier?.cell(cell.unit);
    let added = next.cells.iter().filter(|cell| find_earlier(cell).is_none());
    let removed = earlier.into_iter().flat_map(|set| &set.cells).filter(|cell| next.cell(cell.unit).is_none());
    let corrected =
        next.cells.iter().filter(|new| find_earlier(new).is_some_and(|old| old.commitment != new.commitment));
    let unit = |cell: &ReleasedCell| cell.unit;
    [added.map(unit).collect(), removed.map(unit).collect(), corrected.map(unit).collect()]
}

/// If the set `next` would replace an unopened release of hidden cells, returns a concern that describes the change.
pub(super) fn repair(state: &State, next: &ReleaseSet) -> Option<Concern> {
    let constituency = next.constituency;
    state.repaired_release_set(constituency).filter(|repaired| repaired == next)?;
    let units = state.total_releases(constituency).last()?.set.cells.iter().map(|cell| cell.unit);
    Some(Concern::Repair { constituency, removed: units.filter(|unit| next.cell(*unit).is_none()).collect() })
}

fn annulling_acts(state: &State, units: &[UnitId], now_ms: u64) -> Vec<u64> {
    let covers = |scope: Scope, unit: &UnitId| match scope {
        Scope::Election => true,
        Scope::Constituency(number) => {
            state.definition().station(unit.station).is_some_and(|station| station.constituency == number)
        }
        Scope::Station(number) => unit.station == number,
        Scope::Unit(named) => *unit == named,
    };
    let annulments = in_force(state.acts(), now_ms).into_iter().filter(|act| act.act.effect == ActEffect::Annul);
    annulments.filter(|act| units.iter().any(|unit| covers(act.scope, unit))).map(|act| act.leaf).collect()
}
