//! The summary tables of territorial commissions (article 55(1), unconfirmed), since rules version 4.
//!
//! A table sums only the counts that its units show. Hidden cells are released for a whole constituency and never by
//! territory, so no subtraction can isolate them.

use super::compare::{Area, TableChecker, protocols_in};
use super::{SUMMARIES_MAX, SUMMARY_SOURCES_MAX, SummaryTable, TableCheck, check_figures, check_shape};
use crate::definition::Form;
use crate::ids::{Maybe, RecordId};
use crate::record::{Body, Kind, Record, Scope};
use crate::rules::acts::Legal;
use crate::rules::denial::require;
use crate::rules::protocols::LineValue;
use crate::rules::{Context, Decision, accept};
use crate::state::State;
use crate::verdict::Refusal;
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};

/// A summary table that adds up one territory's figures for one constituency. It is body version 2 of the summary table
/// record.
///
/// Scope: the election. It is signed by keys of the territory or its region, or by the commission alone.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct TerritorialTable {
    /// The territory's number.
    #[n(0)]
    pub territory: u32,
    /// The constituency whose counts the table adds up. It is 0 if the table covers the stations that publish no
    /// counts.
    #[n(1)]
    pub constituency: u32,
    /// The summary table. Its sources are hand protocols. A region's table may also use its districts' tables as
    /// sources.
    #[n(2)]
    pub table: SummaryTable,
}

impl Body for TerritorialTable {
    const KIND: Kind = Kind::SummaryTable;
    const VERSION: u16 = 2;
}

impl TerritorialTable {
    pub(super) const fn area(&self) -> Area {
        Area::Territory { territory: self.territory, constituency: self.constituency }
    }
}

/// A territorial commission's summary table that is currently in force.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct TerritorialTableInForce {
    /// The id of the table's record.
    #[n(0)]
    pub id: RecordId,
    /// The leaf index of the record.
    #[n(1)]
    pub leaf: u64,
    /// The body of the table's record.
    #[n(2)]
    pub body: TerritorialTable,
}

/// The part of the ledger state that concerns territorial commissions.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct TerritorialState {
    /// The territorial commissions' summary tables that are in force, keyed by territory and constituency number.
    #[n(0)]
    tables: BTreeMap<(u32, u32), TerritorialTableInForce>,
    /// The cases (complaints) that have been appealed. Only the central commission can decide them.
    #[n(1)]
    pub(crate) appealed: BTreeSet<RecordId>,
}

impl State {
    /// Iterates over the territorial tables in force, ascending by territory and constituency.
    pub fn territorial_tables(&self) -> impl Iterator<Item = &TerritorialTableInForce> {
        self.totals.territorial.iter().flat_map(|territorial| territorial.tables.values())
    }

    /// Returns the current summary table for the given territory and constituency.
    #[must_use]
    pub fn territorial_table(&self, territory: u32, constituency: u32) -> Option<&TerritorialTableInForce> {
        self.totals.territorial.as_ref()?.tables.get(&(territory, constituency))
    }
}

pub(in crate::rules) fn decide_territorial(
    state: &State,
    body: &TerritorialTable,
    &Context { record, id, time_ms }: &Context<'_>,
) -> Decision {
    if record.scope != Scope::Election {
        return Err(Refusal::ScopeInvalid.into());
    }
    check_signers(state, record, body.territory)?;
    let definition = &state.definition;
    require(definition.territory(body.territory).is_some(), "territory")?;
    let shows_it = |station| definition.shown_constituency(station) == body.constituency;
    require(definition.stations_in(body.territory).into_iter().any(shows_it), "constituency")?;
    let form = check_shape(state, &body.table, body.constituency, time_ms)?;
    let replaced = state.territorial_table(body.territory, body.constituency);
    if record.supersedes.0 != replaced.map(|old| old.id) {
        return Err(Refusal::SupersedesInvalid.into());
    }
    if replaced.is_none() && state.territorial_tables().count() >= SUMMARIES_MAX {
        return Err(Refusal::TooManyActs.into());
    }
    let mut flags = check_figures(state, body.area(), &body.table, form, time_ms)?;
    flags.extend(replaced.and_then(|old| body.area().correction_flag(state, old.leaf)));
    let body = body.clone();
    accept(flags, move |state, leaf| {
        let key = (body.territory, body.constituency);
        state.totals.territorial.get_or_insert_default().tables.insert(key, TerritorialTableInForce { id, leaf, body });
    })
}

fn check_signers(state: &State, record: &Record, territory: u32) -> Result<(), Refusal> {
    let is_responsible =
        |key| state.territory_of_key(key).is_some_and(|own| state.definition.territory_includes(own, territory));
    if record.signers.iter().all(is_responsible) { Ok(()) } else { state.check_commission(record) }
}

/// Compares a territory's summary table with the protocols and tables that are currently in force. For several
/// tables, a [`TableChecker`] is faster.
#[must_use]
pub fn check_territorial_table(state: &State, body: &TerritorialTable, legal: &Legal) -> TableCheck {
    TableChecker::new(state, legal).check_territorial(body)
}

/// Computes the summary table that a territorial commission would sign now, by adding up the current hand protocols
/// that use `form`.
///
/// If a region has more protocols than one table can list, its districts' tables are added up instead, where they
/// exist.
#[must_use]
pub fn compute_territorial_table(
    state: &State,
    territory: u32,
    constituency: u32,
    form: &Form,
    legal: &Legal,
) -> TerritorialTable {
    let codes = || form.lines.iter().map(|line| &line.code);
    let mut protocols = protocols_in(state, Area::Territory { territory, constituency }, legal);
    protocols.retain(|(_, protocol)| protocol.lines.iter().map(|line| &line.code).eq(codes()));
    let mut sources = Vec::new();
    if protocols.len() > SUMMARY_SOURCES_MAX {
        for district in state.definition.districts_of(territory) {
            let Some(table) = state.territorial_table(district.number, constituency) else { continue };
            protocols.retain(|(unit, _)| !state.definition.territory_contains(district.number, unit.station));
            sources.push((table.id, &table.body.table.lines, &table.body.table.counts));
        }
    }
    sources.extend(protocols.iter().map(|(_, protocol)| (protocol.id, &protocol.lines, &protocol.counts)));

    let mut lines: Vec<LineValue> = codes().map(|code| LineValue { code: code.clone(), value: 0 }).collect();
    let mut counts = vec![0_u64; sources.iter().map(|(_, _, counts)| counts.len()).max().unwrap_or(0)];
    for (_, source_lines, source_counts) in &sources {
        for (sum, line) in lines.iter_mut().zip(*source_lines) {
            sum.value = sum.value.saturating_add(line.value);
        }
        for (sum, count) in counts.iter_mut().zip(*source_counts) {
            *sum = sum.saturating_add(*count);
        }
    }
    let table = SummaryTable {
        form: form.code.clone(),
        form_version: form.version,
        sources: sources.iter().map(|(id, ..)| *id).collect(),
        lines,
        counts,
        dissenting: Vec::new(),
        scan: Maybe(None),
    };
    TerritorialTable { territory, constituency, table }
}
