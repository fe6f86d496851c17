//! Counts the complaints and acts that may still change each contest's result.

use crate::kinds::{Code, Stage};
use crate::record::Scope;
use crate::state::{Legal, RecordedAct, State};
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The proceedings about a contest that the ledger shows to be unfinished. It cannot know that there are no others.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenMatters {
    /// The leaves of the complaints, incidents and disputed identifications that await a decision, in ascending order.
    pub cases: Vec<u64>,
    /// The leaves of the acts in force that can be appealed, in ascending order.
    pub appealable_acts: Vec<u64>,
    /// The leaves of the acts that have yet to take effect, in ascending order.
    pub pending_acts: Vec<u64>,
    /// The leaves of the records that only the commission vouches for, if the result or its paper audit would differ
    /// without them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lone_records: Vec<u64>,
}

impl OpenMatters {
    /// Returns whether the ledger shows none.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.cases.is_empty()
            && self.appealable_acts.is_empty()
            && self.pending_acts.is_empty()
            && self.lone_records.is_empty()
    }
}

/// Returns the open matters by constituency.
pub(super) fn find_open_matters(state: &State, legal: &Legal) -> BTreeMap<u32, OpenMatters> {
    let mut open: BTreeMap<u32, OpenMatters> = BTreeMap::new();
    let mut note = |scope: Scope, leaf: u64, list: fn(&mut OpenMatters) -> &mut Vec<u64>| {
        for number in list_constituencies(state, scope) {
            list(open.entry(number).or_default()).push(leaf);
        }
    };
    for case in state.cases().values().filter(|case| case.is_open()).sorted_unstable_by_key(|case| case.leaf) {
        note(case.scope, case.leaf, |matters| &mut matters.cases);
    }
    let is_in_force = |act: &RecordedAct| legal.in_force.binary_search(&act.leaf).is_ok();
    // A confirmation decides nothing, and organisations that seal together state that the earlier acts stand.
    let can_be_appealed = |act: &RecordedAct| {
        act.act.final_act != Code::TRUE
            && !act.act.effect.vouches_for_ballots()
            && act.leaf >= state.jointly_sealed_size()
    };
    for act in state.acts().iter().filter(|act| is_in_force(act) && can_be_appealed(act)) {
        note(find_subject(state, act), act.leaf, |matters| &mut matters.appealable_acts);
    }
    // An act that was pending at the Archive seal never takes effect.
    if state.seal(Stage::Archive).is_none() {
        for act in state.pending_acts(state.time_ms()).into_iter().filter(|act| !is_in_force(act)) {
            note(find_subject(state, act), act.leaf, |matters| &mut matters.pending_acts);
        }
    }
    open
}

/// Returns the place that an act concerns. A cancellation concerns the place of the act that it cancels.
fn find_subject(state: &State, act: &RecordedAct) -> Scope {
    let find_target = |later: &&RecordedAct| {
        let target = later.act.effect.about()?;
        state.acts().iter().find(|one| one.id == *target && one.leaf < later.leaf)
    };
    std::iter::successors(Some(act), find_target).last().map_or(act.scope, |first| first.scope)
}

/// Returns the constituencies that have ballots at a place. A station's remote ballots are taken from its protocols,
/// because its admissions must not reveal where a visitor lives.
fn list_constituencies(state: &State, scope: Scope) -> Vec<u32> {
    let definition = state.definition();
    let Some(station) = scope.station() else {
        let all = definition.constituencies().iter().map(|one| one.number);
        return all.filter(|number| scope == Scope::Election || scope == Scope::Constituency(*number)).collect();
    };
    let protocols = state.units_of(scope).into_iter().filter_map(|unit| state.hand_protocol(unit));
    let cells = protocols.flat_map(|protocol| &protocol.cells).filter(|(_, (ballots, _))| *ballots > 0);
    let numbers = cells.map(|(number, _)| *number).chain([definition.shown_constituency(station)]);
    numbers.sorted_unstable().dedup().collect()
}
