//! Compares a summary table with the protocols and tables that it names as its sources.

use super::{SummaryTable, TableCheck, TerritorialTable};
use crate::definition::Definition;
use crate::ids::RecordId;
use crate::record::{Scope, UnitId};
use crate::rules::acts::Legal;
use crate::rules::ballots::Basis;
use crate::rules::protocols::{LineValue, ProtocolInForce, RANK_PLAIN};
use crate::state::State;
use crate::verdict::{Flag, FlagCode};
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

/// The part of the election that a summary table has to cover, such as a constituency or a territory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Area {
    Election,
    Constituency(u32),
    Territory { territory: u32, constituency: u32 },
}

impl Area {
    pub(super) const fn from_scope(scope: Scope) -> Self {
        match scope {
            Scope::Constituency(number) => Self::Constituency(number),
            _ => Self::Election,
        }
    }

    fn contains(self, definition: &Definition, unit: UnitId) -> bool {
        self == Self::Election || self.includes(definition, Location::new(definition, unit))
    }

    fn includes(self, definition: &Definition, location: Location) -> bool {
        match self {
            Self::Election => true,
            Self::Constituency(number) => location.constituency == number,
            Self::Territory { territory, constituency } => {
                location.constituency == constituency
                    && location.territory.is_some_and(|own| definition.territory_includes(territory, own))
            }
        }
    }

    /// Returns the flag for replacing this area's table at leaf `replaced`. Under rules version 5 there is none if an
    /// ordered recount has arrived since, because the commission must then sign a new table.
    pub(super) fn correction_flag(self, state: &State, replaced: u64) -> Option<Flag> {
        let is_new_recount = |protocol: &ProtocolInForce| protocol.rank > RANK_PLAIN && protocol.leaf > replaced;
        let follows_recount = state.has_rules_5()
            && state.units().iter().any(|(id, unit)| {
                unit.protocol(Basis::Hand).is_some_and(is_new_recount) && self.contains(state.definition(), *id)
            });
        (!follows_recount).then(|| Flag::with(FlagCode::Correction, replaced))
    }

    /// Returns whether a summary table for this area may use a table for the smaller area `source` as one of its
    /// sources.
    fn may_sum(self, definition: &Definition, source: Self) -> bool {
        match (self, source) {
            (Self::Election, source) => source != Self::Election,
            (Self::Constituency(number), Self::Territory { constituency, .. }) => constituency == number,
            (Self::Territory { territory, constituency }, Self::Territory { territory: inner, constituency: same }) => {
                constituency == same && inner != territory && definition.territory_includes(territory, inner)
            }
            _ => false,
        }
    }
}

/// The constituency whose counts a unit shows, and the territory that directly contains the unit.
#[derive(Debug, Clone, Copy)]
struct Location {
    constituency: u32,
    territory: Option<u32>,
}

impl Location {
    fn new(definition: &Definition, unit: UnitId) -> Self {
        let territory = definition.territory_of(unit.station).map(|territory| territory.number);
        Self { constituency: definition.shown_constituency(unit.station), territory }
    }
}

/// The figures that one protocol or lower-level table adds to a summary table.
#[derive(Debug, Clone)]
struct Contribution<'a> {
    lines: &'a [LineValue],
    counts: &'a [u64],
    hides: bool,
    units: BTreeSet<UnitId>,
}

/// The protocols and tables in force that a summary table can add up.
#[derive(Debug)]
struct Sources<'a> {
    state: &'a State,
    protocols: BTreeMap<RecordId, (UnitId, &'a ProtocolInForce)>,
    territorial: BTreeMap<RecordId, (Area, Contribution<'a>)>,
    /// The units that owe a hand protocol, whether or not it has arrived.
    due: Vec<(UnitId, Location)>,
}

impl<'a> Sources<'a> {
    fn new(state: &'a State, legal: &Legal) -> Self {
        let protocols = protocols_in(state, Area::Election, legal);
        let protocols = protocols.into_iter().map(|(unit, protocol)| (protocol.id, (unit, protocol))).collect();
        let due = state.definition().units().filter(|unit| state.is_due(*unit, Basis::Hand));
        let due = due.map(|unit| (unit, Location::new(state.definition(), unit))).collect();
        let mut sources = Self { state, protocols, territorial: BTreeMap::new(), due };
        // A district has a higher number than its region, so this order adds it first.
        let tables: Vec<_> = state.territorial_tables().collect();
        for in_force in tables.into_iter().rev() {
            let area = in_force.body.area();
            let table = &in_force.body.table;
            let mut units = sources.units_covered_by(area, table);
            units.retain(|unit| area.contains(state.definition(), *unit));
            let hides = units.iter().any(|unit| !shows_counts(state, *unit));
            let contribution = Contribution { lines: &table.lines, counts: &table.counts, hides, units };
            sources.territorial.insert(in_force.id, (area, contribution));
        }
        sources
    }

    /// Returns the units that a summary table covers, directly or through territorial tables. Protocols that are no
    /// longer in force are ignored, because they are reported when the table that lists them is checked.
    fn units_covered_by(&self, area: Area, table: &SummaryTable) -> BTreeSet<UnitId> {
        let mut units = BTreeSet::new();
        for id in table.sources.iter().collect::<BTreeSet<_>>() {
            units.extend(self.protocols.get(id).map(|(unit, _)| *unit));
            units.extend(self.territorial_table(area, id).into_iter().flat_map(|source| &source.units));
        }
        units
    }

    fn territorial_table(&self, area: Area, id: &RecordId) -> Option<&Contribution<'a>> {
        let (own_area, contribution) = self.territorial.get(id)?;
        area.may_sum(self.state.definition(), *own_area).then_some(contribution)
    }

    /// Returns the figures that the record `id` contributes to a summary table for `area`, or `None` if it is not a
    /// valid source for that table.
    fn contribution(&self, area: Area, id: &RecordId) -> Option<Contribution<'a>> {
        let definition = self.state.definition();
        if let Some(&(unit, protocol)) = self.protocols.get(id) {
            return area.contains(definition, unit).then(|| Contribution {
                lines: &protocol.lines,
                counts: &protocol.counts,
                hides: protocol.counts.is_empty(),
                units: BTreeSet::from([unit]),
            });
        }
        let Some(other) = self.state.tables().get(id) else { return self.territorial_table(area, id).cloned() };
        let other_area = Area::from_scope(other.scope);
        area.may_sum(definition, other_area).then(|| Contribution {
            lines: &other.table.lines,
            counts: &[],
            hides: true,
            units: self.units_covered_by(other_area, &other.table),
        })
    }
}

/// Compares summary tables with the protocols and tables that are currently in force.
///
/// The first comparison indexes the whole country's protocols, so use one checker for all tables.
#[derive(Debug)]
pub struct TableChecker<'a> {
    state: &'a State,
    legal: &'a Legal,
    sources: OnceCell<Sources<'a>>,
}

impl<'a> TableChecker<'a> {
    /// Creates a checker for `state` under the legal acts in `legal`.
    #[must_use]
    pub const fn new(state: &'a State, legal: &'a Legal) -> Self {
        Self { state, legal, sources: OnceCell::new() }
    }

    /// Checks the summary table of a constituency or of the whole election.
    #[must_use]
    pub fn check(&self, scope: Scope, table: &SummaryTable) -> TableCheck {
        self.check_area(Area::from_scope(scope), table)
    }

    /// Checks a territory's summary table.
    #[must_use]
    pub fn check_territorial(&self, body: &TerritorialTable) -> TableCheck {
        self.check_area(body.area(), &body.table)
    }

    pub(super) fn check_area(&self, area: Area, table: &SummaryTable) -> TableCheck {
        compare(self.sources.get_or_init(|| Sources::new(self.state, self.legal)), area, table, self.legal)
    }
}

fn compare(sources: &Sources<'_>, area: Area, table: &SummaryTable, legal: &Legal) -> TableCheck {
    let state = sources.state;
    let mut check = TableCheck::default();
    let mut lines: BTreeMap<&str, u64> = BTreeMap::new();
    let mut counts = vec![0_u64; table.counts.len()];
    let mut covered = BTreeSet::new();
    let mut seen = BTreeSet::new();
    for id in &table.sources {
        let source = seen.insert(id).then(|| sources.contribution(area, id)).flatten();
        let source = source.filter(|source| has_same_form(source.lines, table) && source.units.is_disjoint(&covered));
        let Some(source) = source else {
            check.void_sources.push(*id);
            continue;
        };
        for line in source.lines {
            let sum = lines.entry(line.code.as_str()).or_default();
            *sum = sum.saturating_add(line.value);
        }
        for (sum, count) in counts.iter_mut().zip(source.counts) {
            *sum = sum.saturating_add(*count);
        }
        check.hides |= source.hides;
        covered.extend(source.units);
    }
    for line in &table.lines {
        let due = lines.get(line.code.as_str()).copied().unwrap_or(0);
        if line.value != due {
            check.lines.push((line.code.clone(), line.value, due));
        }
    }
    check.counts = list_differences(&table.counts, counts.iter().copied());
    // An opened total is public, so a table that adds it reveals nothing.
    if let Area::Constituency(number) = area
        && let Some((_, total)) = state.opened_total(number).filter(|_| state.has_rules_6())
    {
        let sums = counts.iter().zip(&total.counts).map(|(shown, remote)| shown.saturating_add(*remote));
        let with_total = list_differences(&table.counts, sums);
        if with_total.len() < check.counts.len() {
            check.counts = with_total;
        }
    }
    let due = sources.due.iter().filter(|(_, location)| area.includes(state.definition(), *location));
    let left_out: Vec<UnitId> = due.map(|(id, _)| *id).filter(|id| !covered.contains(id)).collect();
    // The table's figures might still include the ballots of a unit that it omits (since rules version 3).
    check.hides |= state.has_rules_3() && left_out.iter().any(|id| !shows_counts(state, *id));
    check.uncovered = left_out.into_iter().filter(|id| !legal.is_annulled(*id)).collect();
    check
}

fn list_differences(stated: &[u64], due: impl Iterator<Item = u64>) -> Vec<(usize, u64, u64)> {
    let differing = (1..).zip(stated.iter().zip(due)).filter(|(_, (stated, due))| **stated != *due);
    differing.map(|(position, (stated, due))| (position, *stated, due)).collect()
}

fn has_same_form(lines: &[LineValue], table: &SummaryTable) -> bool {
    lines.iter().map(|line| &line.code).eq(table.lines.iter().map(|line| &line.code))
}

fn shows_counts(state: &State, unit: UnitId) -> bool {
    let protocol = state.unit(unit).and_then(|unit| unit.protocol(Basis::Hand));
    protocol.is_some_and(|protocol| !protocol.counts.is_empty())
}

/// Returns the current hand protocols of the units in `area`, sorted by unit. Blocked protocols and annulled units are
/// skipped.
pub(super) fn protocols_in<'a>(state: &'a State, area: Area, legal: &Legal) -> Vec<(UnitId, &'a ProtocolInForce)> {
    let is_summed = |id: UnitId| area.contains(state.definition(), id) && !legal.is_annulled(id);
    let units = state.units().iter().filter(|(id, _)| is_summed(**id));
    let protocols = units.filter_map(|(id, unit)| Some((*id, unit.protocol(Basis::Hand)?)));
    protocols.filter(|(_, protocol)| !protocol.blocked).collect()
}
