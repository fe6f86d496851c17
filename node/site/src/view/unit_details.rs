//! A unit's details since rules version 4: its scanner, embargo, announced protocols and hidden cells.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tamga_ledger::definition::EmbargoRule;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Basis, Kind};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::remote::CellStatus;
use tamga_ledger::state::{BlockReason, Changes, Legal, State};
use tamga_ledger::summary::paper_code;

use super::changed_rows::{share, update_rows};
use super::supplement::EarlierSupplement;

/// The details of a unit that only exist since rules version 4, such as its embargo and hidden cells.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitDetailsView {
    /// The unit's id.
    pub unit: UnitId,
    /// Whether the unit has a working ballot scanner.
    pub scanner: Scanner,
    /// Whether the unit is a mobile box that was declared unused.
    pub unused: bool,
    /// When the unit's counts may be published, in Unix milliseconds.
    pub embargo_ms: u64,
    /// Whether the unit's embargo is still in force.
    pub embargoed: bool,
    /// The protocols that the unit's members have announced, oldest first. They may have been published since.
    pub notices: Vec<NoticeView>,
    /// Why the unit's hand protocol is blocked, if it is.
    pub blocked: Option<BlockReason>,
    /// Whether two organisations have confirmed the unit's hand protocol (since rules version 5).
    #[serde(default)]
    pub confirmed: bool,
    /// The non-empty hidden cells of the unit's hand protocol, if it has filed one.
    pub hidden: Option<HiddenCells>,
}

/// Whether a unit has a ballot scanner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Scanner {
    /// The unit has a scanner, and no failure was reported.
    Present,
    /// The unit was set up without a scanner.
    Absent,
    /// The unit's members reported that the scanner failed.
    Failed,
}

/// The announcement of a protocol that was signed during the embargo.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NoticeView {
    /// The leaf index of the protocol notice.
    pub leaf: u64,
    /// The short code printed on the protocol's paper copy.
    pub code: String,
}

/// A summary of the non-empty hidden cells of one hand protocol.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HiddenCells {
    /// The leaf index of the hand protocol that contains the hidden cells.
    pub protocol_leaf: u64,
    /// The leaf index of the unit's newest cell proof or share complaint, whichever is later.
    pub latest_leaf: Option<u64>,
    /// The number of ballots in all the hidden cells.
    pub ballots: u64,
    /// The number of ballots in hidden cells that have no cell proof.
    pub unproven: u64,
    /// The number of ballots in hidden cells whose latest cell proof contains an invalid share for some holder.
    pub complained: u64,
}

/// Computes the details of the units that have changed, and takes the others from `earlier`.
pub(super) fn describe_units(
    state: &State,
    legal: &Legal,
    changes: &Changes,
    earlier: EarlierSupplement<'_>,
) -> Vec<Arc<UnitDetailsView>> {
    let previous = earlier.supplement;
    let builder = DetailsBuilder::new(state, legal);
    let changes = if builder.may_cross_embargo(legal, earlier.time_ms) { &Changes::Everything } else { changes };
    let describe = |unit: UnitId| {
        let before = previous.unit(unit);
        [share(builder.build(unit, before.map(|before| &**before)), before)]
    };
    update_rows(state, changes, &previous.units, |details| details.unit.station, describe)
}

/// Builds the details of each unit. It caches the values that would otherwise be recomputed for every unit.
struct DetailsBuilder<'a> {
    state: &'a State,
    last_embargo_ms: u64,
    extended_stations: BTreeSet<u32>,
    /// The id of each announced protocol, with the notice's leaf.
    notices: BTreeMap<UnitId, Vec<(RecordId, u64)>>,
}

impl<'a> DetailsBuilder<'a> {
    fn new(state: &'a State, legal: &Legal) -> Self {
        let mut notices: BTreeMap<UnitId, Vec<_>> = BTreeMap::new();
        // Listing the notices reads every unit, even on a ledger that has none.
        if state.counts().by_kind.contains_key(&Kind::ProtocolNotice) {
            for (unit, protocol, leaf) in state.protocol_notices() {
                notices.entry(unit).or_default().push((protocol, leaf));
            }
        }
        Self {
            state,
            last_embargo_ms: state.embargo_end_ms(Scope::Election, state.time_ms()),
            extended_stations: legal.extended_until_ms.keys().map(|unit| unit.station).collect(),
            notices,
        }
    }

    /// Returns whether some unit's embargo may end between `earlier_ms` and the ledger's time, which can step back.
    fn may_cross_embargo(&self, legal: &Legal, earlier_ms: u64) -> bool {
        let definition = self.state.definition();
        let is_crossed = |end_ms: u64| (earlier_ms < end_ms) != (self.state.time_ms() < end_ms);
        let closing_ms = definition.stations().values().map(|station| station.closes_ms);
        let mut own_ends_ms = closing_ms.chain(legal.extended_until_ms.values().copied());
        is_crossed(self.last_embargo_ms)
            || (definition.choices().embargo == EmbargoRule::OwnStation && own_ends_ms.any(is_crossed))
    }

    /// Computes a unit's details. `previous` is its details in the preceding view.
    fn build(&self, unit: UnitId, previous: Option<&UnitDetailsView>) -> UnitDetailsView {
        let state = self.state;
        let scanner = match (state.has_scanner(unit), state.scanner_failed(unit)) {
            (false, _) => Scanner::Absent,
            (true, true) => Scanner::Failed,
            (true, false) => Scanner::Present,
        };
        let embargo_ms = self.embargo_ms(unit.station);
        let notices = self.notices.get(&unit).into_iter().flatten();
        UnitDetailsView {
            unit,
            scanner,
            unused: state.is_unused(unit),
            embargo_ms,
            embargoed: state.time_ms() < embargo_ms,
            notices: notices.map(|(protocol, leaf)| NoticeView { leaf: *leaf, code: paper_code(protocol) }).collect(),
            blocked: state.block_reason(unit),
            confirmed: state.is_confirmed(unit),
            hidden: summarise_hidden_cells(state, unit, previous.and_then(|previous| previous.hidden)),
        }
    }

    /// Returns when a station's embargo ends. This is a faster equivalent of [`State::embargo_end_ms`], which is too
    /// slow to call for each unit because it reads every legal act and station.
    fn embargo_ms(&self, station: u32) -> u64 {
        let definition = self.state.definition();
        if definition.choices().embargo != EmbargoRule::OwnStation {
            self.last_embargo_ms
        } else if self.extended_stations.contains(&station) {
            self.state.embargo_end_ms(Scope::Station(station), self.state.time_ms())
        } else {
            definition.station(station).map_or(self.last_embargo_ms, |station| station.closes_ms)
        }
    }
}

/// Summarises a unit's hidden cells. Reuses `previous` unless the unit has a newer protocol, cell proof or share
/// complaint.
fn summarise_hidden_cells(state: &State, unit: UnitId, previous: Option<HiddenCells>) -> Option<HiddenCells> {
    let protocol = state.unit(unit)?.protocol(Basis::Hand)?;
    let latest_leaf = state.cell_proofs(unit).map(|proof| proof.complaint.unwrap_or(proof.leaf)).max();
    if previous.is_some_and(|cells| cells.protocol_leaf == protocol.leaf && cells.latest_leaf == latest_leaf) {
        return previous;
    }
    let mut summary = HiddenCells { protocol_leaf: protocol.leaf, latest_leaf, ..HiddenCells::default() };
    for cell in protocol.cells.keys().filter_map(|constituency| state.hidden_cell_in_force(unit, *constituency)) {
        let ballots = u64::from(cell.ballots);
        summary.ballots += ballots;
        match cell.status {
            CellStatus::Proven => {}
            CellStatus::Unproven => summary.unproven += ballots,
            CellStatus::Complained => summary.complained += ballots,
        }
    }
    Some(summary)
}
