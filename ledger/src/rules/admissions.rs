//! The admission table: how many voters of each constituency each unit admitted (since rules version 4).
//!
//! A visitor's constituency is in the confidential body of their identification, but capacities depend on it, and
//! results depend on capacities. So the totals are published in records of their own, which the Voting seal waits for.
//! From then on the rules read only the published figures. An auditor therefore gets the same result without
//! confidential bodies, and erasing those bodies changes nothing.
//!
//! No table is accepted while anyone can still vote: successive tables would reveal where each visitor lives.

use super::denial::require;
use super::seals::Stage;
use super::{Context, Decision, accept};
use crate::codec;
use crate::record::UnitId;
use crate::state::State;
use crate::verdict::Refusal;
use minicbor::{Decode, Encode};

/// The target size of an admission table record, in bytes. Rows are added to a draft until it reaches this size. The
/// target leaves enough room below the record size limit for the last row, even in an election with 512 constituencies.
const ROWS_BYTES_TARGET: usize = 48_000;

/// A part of the admission table. Scope: the election; signed by one node or one organisation.
///
/// The signer does not have to be trusted, because the rules compare every row with the identifications.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct AdmissionTable {
    /// The table's rows, in ascending order of unit. There is at least one.
    #[n(0)]
    pub rows: Vec<AdmissionRow>,
}

body!(AdmissionTable, AdmissionTable);

/// The voters whom a unit admitted from the rolls of other stations.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct AdmissionRow {
    /// The unit that admitted the visitors.
    #[n(0)]
    pub unit: UnitId,
    /// The number of visitors that the unit admitted from each constituency, in the order in which the definition lists
    /// the constituencies.
    #[n(1)]
    pub visitors: Vec<u32>,
}

/// The voters whom one unit admitted, by constituency.
#[derive(Clone, Copy, Default)]
pub(super) struct PublishedVoters<'a> {
    own_constituency: u32,
    local: u64,
    visitors: &'a [u32],
}

impl PublishedVoters<'_> {
    pub(super) fn count(&self, constituency: u32) -> u64 {
        let local = if constituency == self.own_constituency { self.local } else { 0 };
        let visitors = (constituency as usize).checked_sub(1).and_then(|column| self.visitors.get(column));
        local + u64::from(visitors.copied().unwrap_or(0))
    }
}

impl State {
    /// Returns how many voters of `constituency` the unit admitted. Returns `None` before the Voting seal, and before
    /// version 4 of the rules.
    #[must_use]
    pub fn admitted_voters(&self, unit: UnitId, constituency: u32) -> Option<u64> {
        self.has_final_admissions().then(|| self.published_voters(unit).count(constituency))
    }

    pub(super) fn has_final_admissions(&self) -> bool {
        self.has_rules_4() && self.definition.has_roll() && self.proceedings.seals.contains_key(&Stage::Voting)
    }

    /// Returns the voters whom the unit admitted, according to public figures. The public figures are incomplete until
    /// the whole admission table has been recorded.
    pub(super) fn published_voters(&self, unit: UnitId) -> PublishedVoters<'_> {
        let Some(recorded) = self.stations.units.get(&unit) else { return PublishedVoters::default() };
        if !self.needs_admission_table() {
            return PublishedVoters { own_constituency: 1, local: recorded.identified(), visitors: &[] };
        }
        PublishedVoters {
            own_constituency: self.definition.shown_constituency(unit.station),
            local: recorded.identified_local.into(),
            visitors: self.details(unit).map_or(&[][..], |details| &details.published_visitors),
        }
    }

    /// Returns the units whose row of the admission table is missing or out of date, in ascending order. The Voting
    /// seal cannot be accepted while there are any.
    pub fn units_without_admissions(&self) -> impl Iterator<Item = UnitId> + '_ {
        let published = |unit: UnitId| self.details(unit).map_or(0, |details| sum(&details.published_visitors));
        let units = self.stations.units.iter().filter(|_| self.needs_admission_table());
        units.filter(move |(id, unit)| published(**id) != u64::from(unit.identified_remote)).map(|(id, _)| *id)
    }

    /// Drafts the records that complete the admission table. Returns an empty list until voting has ended everywhere.
    ///
    /// The state must have been built with all confidential bodies available, as it is on a node.
    #[must_use]
    pub fn admission_tables(&self, time_ms: u64) -> Vec<AdmissionTable> {
        // Nodes keep asking, and the search reads every unit.
        let has_gaps = self.definition.has_roll() && self.units_without_admissions().next().is_some();
        if !has_gaps || !self.has_voting_ended(time_ms) {
            return Vec::new();
        }
        let mut tables = Vec::new();
        let mut rows = Vec::new();
        let mut bytes = 0;
        for unit in self.units_without_admissions() {
            let row = AdmissionRow { unit, visitors: self.known_visitors(unit).to_vec() };
            bytes += codec::encode(&row).len();
            rows.push(row);
            if bytes >= ROWS_BYTES_TARGET {
                tables.push(AdmissionTable { rows: std::mem::take(&mut rows) });
                bytes = 0;
            }
        }
        tables.extend((!rows.is_empty()).then_some(AdmissionTable { rows }));
        tables
    }

    /// Counts a visitor whom `unit` admitted from the roll of station `home`.
    pub(super) fn count_visitor(&mut self, unit: UnitId, home: u32) {
        if !self.needs_admission_table() {
            return;
        }
        let constituencies = self.definition.constituencies().len();
        let column = (self.definition.shown_constituency(home) as usize).saturating_sub(1);
        let visitors = &mut self.details_mut(unit).visitors;
        visitors.resize(constituencies, 0);
        if let Some(count) = visitors.get_mut(column) {
            *count = count.saturating_add(1);
        }
    }

    /// Returns whether the election needs an admission table. With a single constituency it does not, because the
    /// units' public counters already give the same figures.
    fn needs_admission_table(&self) -> bool {
        self.has_rules_4() && self.definition.constituencies().len() > 1
    }

    fn known_visitors(&self, unit: UnitId) -> &[u32] {
        self.details(unit).map_or(&[], |details| &details.visitors)
    }
}

pub(super) fn decide(
    state: &State,
    table: &AdmissionTable,
    &Context { record, time_ms, .. }: &Context<'_>,
) -> Decision {
    if record.signers.len() != 1 {
        return Err(Refusal::KeyNotAuthorised.into());
    }
    // This comes before any comparison, so that a verdict on a guess reveals nothing during the vote.
    if !state.has_voting_ended(time_ms) {
        return Err(Refusal::VotingNotOver.into());
    }
    let rows = &table.rows;
    let is_well_formed = |row: &AdmissionRow| {
        state.definition.has_unit(row.unit) && row.visitors.len() == state.definition.constituencies().len()
    };
    let is_ascending = rows.is_sorted_by(|a, b| a.unit < b.unit);
    require(!rows.is_empty() && is_ascending && rows.iter().all(is_well_formed), "rows")?;
    if !rows.iter().all(|row| matches_identifications(state, row)) {
        return Err(Refusal::AdmissionsDiffer.into());
    }
    let rows = rows.clone();
    accept(Vec::new(), move |state, _| {
        for row in rows {
            state.details_mut(row.unit).published_visitors = row.visitors;
        }
    })
}

/// Returns whether a row of the admission table matches the unit's identifications.
///
/// The row must add up to the unit's public visitor count, and include every visitor whose constituency is known. The
/// check is exact if all confidential bodies are available. Without any, only the row's total is checked.
fn matches_identifications(state: &State, row: &AdmissionRow) -> bool {
    let visitors = state.stations.units.get(&row.unit).map_or(0, |unit| unit.identified_remote);
    let mut pairs = row.visitors.iter().zip(state.known_visitors(row.unit));
    sum(&row.visitors) == u64::from(visitors) && pairs.all(|(stated, known)| stated >= known)
}

fn sum(counts: &[u32]) -> u64 {
    counts.iter().copied().map(u64::from).sum()
}
