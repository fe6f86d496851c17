//! Finds the acts that may or may not end up in force. An outcome is only settled if it holds either way.

use super::archive::Cutoff;
use super::evidence::Evidence;
use super::remote;
use crate::ids::RecordId;
use crate::kinds::{ActEffect, Basis, Issuer};
use crate::record::{Scope, UnitId};
use crate::state::{Legal, RecordedAct, State};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// The most open acts about constituencies whose combinations are tried.
const CASE_ACTS_MAX: usize = 4;

/// The open acts that can change an outcome.
#[derive(Default, PartialEq, Eq)]
pub(super) struct OpenActs {
    /// The units that may or may not be annulled, each with the leaves of the acts.
    pub(super) annulments: BTreeMap<UnitId, Vec<u64>>,
    /// The units that may yet have to be recounted.
    pub(super) recounts: BTreeMap<UnitId, Vec<u64>>,
    /// The leaves of the acts about a whole constituency, each after its number.
    others: Vec<(u32, u64)>,
    /// The leaves of the acts that are in force and not open, in ascending order. Only these can answer a claim.
    pub(super) firm: Vec<u64>,
    pub(super) cutoff: Cutoff,
}

impl OpenActs {
    pub(super) fn find(state: &State, legal: &Legal, cutoff: Cutoff) -> Self {
        let acts = list_open_acts(state, legal, cutoff);
        let leaves: BTreeSet<u64> = acts.iter().map(|act| act.leaf).collect();
        let is_open = |leaf: &u64| leaves.contains(leaf);
        let firm = legal.in_force.iter().copied().filter(|leaf| !is_open(leaf)).collect();
        let mut open = Self { firm, cutoff, ..Self::default() };
        for (unit, leaf) in cutoff.list_unseen_protocols(state) {
            open.recounts.entry(unit).or_default().push(leaf);
        }
        for &act in &acts {
            let units = state.units_of(act.scope).into_iter();
            match (&act.act.effect, act.scope) {
                (
                    ActEffect::Annul
                    | ActEffect::Strike { .. }
                    | ActEffect::Withdraw { .. }
                    | ActEffect::Lot { .. }
                    | ActEffect::Elect { .. },
                    Scope::Constituency(number),
                ) => open.others.push((number, act.leaf)),
                (ActEffect::Annul, _) => {
                    let is_firm =
                        |unit: &UnitId| legal.annulled_units.get(unit).is_some_and(|all| !all.iter().all(is_open));
                    units
                        .filter(|unit| !is_firm(unit))
                        .for_each(|unit| open.annulments.entry(unit).or_default().push(act.leaf));
                }
                (ActEffect::Recount, _) => {
                    // A recount that was filed is a claim, whether or not its order stands.
                    let is_awaited = |unit: &UnitId| {
                        let mut documents = state.unit_claims(*unit).into_iter().flat_map(|claims| &claims.documents);
                        !documents.any(|one| match state.has_rules_6() {
                            true => one.order == Some(act.id),
                            false => one.leaf > act.leaf && one.is_original(Basis::Hand),
                        })
                    };
                    units.filter(is_awaited).for_each(|unit| open.recounts.entry(unit).or_default().push(act.leaf));
                }
                // These have another scope. An open act that vouches for ballots answers nothing, and the rest change
                // no outcome by themselves.
                (
                    ActEffect::Strike { .. }
                    | ActEffect::Withdraw { .. }
                    | ActEffect::Lot { .. }
                    | ActEffect::Elect { .. }
                    | ActEffect::Confirm { .. }
                    | ActEffect::RaiseCapacity { .. }
                    | ActEffect::ConfirmAdmissions { .. }
                    | ActEffect::Cancel { .. }
                    | ActEffect::Suspend { .. }
                    | ActEffect::Extend { .. }
                    | ActEffect::Succeed { .. }
                    | ActEffect::OpenSum,
                    _,
                ) => {}
            }
        }
        open
    }

    fn about(&self, constituencies: &[u32]) -> impl Iterator<Item = u64> {
        self.others.iter().filter(|(number, _)| constituencies.contains(number)).map(|(_, leaf)| *leaf)
    }

    /// Returns the law under every other combination of the open acts about whole constituencies, or `None` if there
    /// are too many.
    pub(super) fn list_cases(&self, state: &State, legal: &Legal, constituencies: &[u32]) -> Option<Vec<Legal>> {
        let open = self.about(constituencies).collect_vec();
        let reverse = |reversed: Vec<u64>| {
            let stands =
                |act: &&RecordedAct| legal.in_force.binary_search(&act.leaf).is_ok() != reversed.contains(&act.leaf);
            state.legal_from(self.cutoff.list_acts(state, legal).filter(stands))
        };
        (open.len() <= CASE_ACTS_MAX).then(|| open.into_iter().powerset().skip(1).map(reverse).collect())
    }
}

/// Returns the leaves of the open acts about some constituencies, their remote totals and the units that serve them, in
/// ascending order.
pub(super) fn list_concerning(evidence: Evidence<'_>, constituencies: &[u32]) -> Vec<u64> {
    let open = evidence.open;
    let definition = evidence.state.definition();
    let serves =
        |unit: &UnitId| definition.has_roll() || constituencies.contains(&definition.shown_constituency(unit.station));
    let of_units = open.annulments.iter().chain(&open.recounts).filter(|(unit, _)| serves(unit));
    let of_totals = constituencies.iter().flat_map(|number| remote::list_open_acts(evidence, *number));
    let leaves = of_units.flat_map(|(_, leaves)| leaves.iter().copied()).chain(of_totals);
    leaves.chain(open.about(constituencies)).sorted_unstable().dedup().collect()
}

/// Returns the leaves of the acts whose endorsement would close some of the `open` ones: the commission's own
/// cancellations of them.
pub(super) fn list_weak_cancellations(evidence: Evidence<'_>, open: &[u64]) -> Vec<u64> {
    let Evidence { state, legal, .. } = evidence;
    if open.is_empty() {
        return Vec::new();
    }
    let targets = state.proceedings.acts.iter().filter(|act| open.binary_search(&act.leaf).is_ok());
    let targets: BTreeSet<RecordId> = targets.map(|act| act.id).collect();
    let is_weak = |act: &&RecordedAct| {
        matches!(&act.act.effect, ActEffect::Cancel { act } if targets.contains(act))
            && legal.in_force.binary_search(&act.leaf).is_ok()
            && evidence.open.cutoff.is_lone(state, act.leaf)
    };
    state.proceedings.acts.iter().filter(is_weak).map(|act| act.leaf).collect()
}

/// An act can only be set aside by a later one, so one pass from newest to oldest is enough.
fn list_open_acts<'a>(state: &'a State, legal: &'a Legal, cutoff: Cutoff) -> Vec<&'a RecordedAct> {
    let is_archived = cutoff.is_archived;
    let time_ms = state.legal_time_ms(state.time_ms());
    // The acts that a later one may set aside, and those that it surely does.
    let mut challenged: BTreeSet<RecordId> = BTreeSet::new();
    let mut fallen: BTreeSet<RecordId> = BTreeSet::new();
    // Those that it surely does unless they name a court, or another organisation vouches for them.
    let mut cancelled_alone: BTreeSet<RecordId> = BTreeSet::new();
    let mut open = Vec::new();
    for act in cutoff.list_acts(state, legal).rev() {
        let is_pending = act.act.effective_ms > time_ms && legal.in_force.binary_search(&act.leaf).is_err();
        let is_vouched = !cutoff.is_lone(state, act.leaf);
        // Anyone can write that a court decided, so a cancellation's own issuer does not matter.
        let is_protected = is_vouched || act.act.issuer >= Issuer::Court.code();
        if (is_pending && is_archived)
            || fallen.contains(&act.id)
            || (cancelled_alone.contains(&act.id) && !is_protected)
        {
            continue;
        }
        let may_fall = is_pending || challenged.contains(&act.id);
        open.extend(may_fall.then_some(act));
        if let Some(&target) = act.act.effect.about() {
            challenged.insert(target);
            if !may_fall && (is_archived || matches!(act.act.effect, ActEffect::Cancel { .. })) {
                if is_vouched { &mut fallen } else { &mut cancelled_alone }.insert(target);
            }
        }
    }
    open
}
