//! Finds the acts with which the commission alone may have overruled a court or other organisations.
//!
//! No kind of act is suspect by itself. The contest is computed again without those acts, and the outcomes are
//! compared.

use crate::ids::RecordId;
use crate::kinds::{ActEffect, Issuer, LegalAct};
use crate::record::Scope;
use crate::state::{Legal, RecordedAct, State, in_force};
use std::collections::BTreeMap;
use tamga_platform::planted;

/// A ledger's rulings, and the acts that nobody but the commission vouches for.
#[derive(Default, PartialEq, Eq)]
pub(super) struct Rulings {
    /// The position of each ruling among the acts, with the place that it concerns, oldest first.
    rulings: Vec<(usize, Scope)>,
    /// The same for the commission's own acts that can change an outcome.
    unendorsed: Vec<(usize, Scope)>,
}

impl Rulings {
    /// `may_stand` says whether the act at a leaf may end up in force.
    pub(super) fn find(state: &State, may_stand: impl Fn(u64) -> bool) -> Self {
        let mut found = Self::default();
        // A cancellation or a suspension concerns the place of the act that it sets aside.
        let mut places: BTreeMap<RecordId, Scope> = BTreeMap::new();
        let mut constituencies_with_lot = Vec::new();
        for (index, RecordedAct { leaf, id, scope, act, .. }) in state.proceedings.acts.iter().enumerate() {
            let place = act.effect.about().and_then(|target| places.get(target)).copied().unwrap_or(*scope);
            places.insert(*id, place);
            let is_endorsed = state.endorsement(*leaf).is_some();
            let is_by_court = act.issuer >= Issuer::Court.code();
            let (is_ruling, can_overrule) = match act.effect {
                ActEffect::Extend { .. } => (false, false),
                // Two organisations who check a unit's paper decide nothing about the contest.
                ActEffect::Confirm { .. } | ActEffect::RaiseCapacity { .. } | ActEffect::ConfirmAdmissions { .. } => {
                    (is_by_court, false)
                }
                ActEffect::Elect { .. } | ActEffect::Succeed { .. } | ActEffect::OpenSum => {
                    (is_by_court || is_endorsed, false)
                }
                // The first lot breaks a tie that nobody had decided.
                ActEffect::Lot { .. } if !constituencies_with_lot.contains(scope) => {
                    constituencies_with_lot.push(*scope);
                    (is_by_court || is_endorsed, false)
                }
                ActEffect::Lot { .. }
                | ActEffect::Annul
                | ActEffect::Cancel { .. }
                | ActEffect::Suspend { .. }
                | ActEffect::Strike { .. }
                | ActEffect::Withdraw { .. }
                | ActEffect::Recount => (is_by_court || is_endorsed, !is_endorsed),
            };
            found.rulings.extend((is_ruling && may_stand(*leaf)).then_some((index, place)));
            found.unendorsed.extend(can_overrule.then_some((index, place)));
        }
        found
    }

    /// Returns the leaves of the commission's own acts that follow a ruling about one of `constituencies`, in
    /// ascending order. `own` is the contest that is assessed.
    pub(super) fn list_later_acts(&self, state: &State, legal: &Legal, own: u32, constituencies: &[u32]) -> Vec<u64> {
        if self.unendorsed.is_empty() || planted::is("ruling-overruled") {
            return Vec::new();
        }
        let resolve = |(index, place): &(usize, Scope)| {
            state
                .proceedings
                .acts
                .get(*index)
                .filter(|_| constituencies.iter().any(|number| concerns(state, *place, *number)))
        };
        let rulings: Vec<&RecordedAct> = self.rulings.iter().filter_map(resolve).collect();
        // Those who endorse a declaration accept the acts that led to it.
        let accepted = legal.declared.get(&own).and_then(|(leaf, _)| Some(state.endorsement(*leaf)?.min(*leaf)));
        let follows_ruling = |act: &&RecordedAct| {
            let mut earlier = rulings.iter().take_while(|ruling| ruling.leaf < act.leaf);
            earlier.any(|ruling| state.endorsement(ruling.leaf).is_some() || !is_same_decision(&ruling.act, &act.act))
        };
        let later = self.unendorsed.iter().filter_map(resolve).filter(follows_ruling);
        later.map(|act| act.leaf).filter(|leaf| Some(*leaf) >= accepted).collect()
    }
}

/// Returns the law as if the acts at `leaves` had never been recorded.
pub(super) fn find_law_without(state: &State, legal: &Legal, leaves: &[u64]) -> Legal {
    let kept = state.proceedings.acts.iter().filter(|act| leaves.binary_search(&act.leaf).is_err());
    let mut kept: Vec<RecordedAct> = kept.cloned().collect();
    // `legal` may be that of a later time than the ledger's.
    for act in kept.iter_mut().filter(|act| legal.in_force.binary_search(&act.leaf).is_ok()) {
        act.act.effective_ms = 0;
    }
    state.legal_from(in_force(&kept, state.legal_time_ms(state.time_ms())))
}

fn concerns(state: &State, place: Scope, constituency: u32) -> bool {
    let is_shown =
        place.station().is_some_and(|station| state.definition().shown_constituency(station) == constituency);
    let has_ballots = |unit| state.hand_ballots(unit, constituency) > Some(0);
    place == Scope::Constituency(constituency) || is_shown || state.units_of(place).into_iter().any(has_ballots)
}

/// One decision about several places takes a record for each of them.
fn is_same_decision(one: &LegalAct, other: &LegalAct) -> bool {
    (&one.number, one.issuer, one.issuer_number, one.document)
        == (&other.number, other.issuer, other.issuer_number, other.document)
}
