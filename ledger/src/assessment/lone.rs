//! Keeps one organisation from deciding alone: what only the commission has signed cannot change or settle a winner.
//!
//! No kind of act is suspect by itself. Each contest is assessed a second time without the *lone* records, and the two
//! assessments are compared. The records are removed together, or two annulments that each suffice would both pass.

use super::archive::Cutoff;
use super::dispute::have_same_outcome;
use super::{ContestAssessment, Standing, VouchedResult};
use crate::ids::RecordId;
use crate::kinds::{ActEffect, Basis, Stage};
use crate::record::Scope;
use crate::state::{ExportPlace, Legal, RecordedAct, State};
use crate::tally::counting::RuleCalculation;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use tamga_platform::planted;

/// A record that only the commission vouches for, and that can change an outcome or a standing.
pub(super) struct LoneRecord {
    leaf: u64,
    /// The place that it concerns.
    place: Scope,
    is_act: bool,
}

/// Returns whether the second assessment leaves out an act, if it is lone.
pub(crate) const fn can_decide(act: &RecordedAct) -> bool {
    match act.act.effect {
        ActEffect::Annul
        | ActEffect::Cancel { .. }
        | ActEffect::Suspend { .. }
        | ActEffect::Strike { .. }
        | ActEffect::Withdraw { .. }
        | ActEffect::Recount
        | ActEffect::Lot { .. }
        | ActEffect::Elect { .. } => true,
        // The rules ask for several organisations, or the act changes no outcome.
        ActEffect::Confirm { .. }
        | ActEffect::RaiseCapacity { .. }
        | ActEffect::ConfirmAdmissions { .. }
        | ActEffect::OpenSum
        | ActEffect::Extend { .. }
        | ActEffect::Succeed { .. } => false,
    }
}

/// Returns the lone acts in force, and the lone records that ended an export's claim.
pub(super) fn list_lone_records(state: &State, legal: &Legal, cutoff: Cutoff) -> Vec<LoneRecord> {
    if planted::is("lone-act-settles") {
        return Vec::new();
    }
    // A declaration only decides whether a later withdrawal changes the winner, or replaces a quorum's other outcome.
    let reads_declarations = |scope: Scope| {
        state.acts().iter().filter(|one| one.scope == scope).any(|one| match one.act.effect {
            ActEffect::Withdraw { .. } => true,
            ActEffect::Elect { .. } => !cutoff.is_lone(state, one.leaf) && state.overrules_calculation(one.leaf),
            _ => false,
        })
    };
    // A cancellation or a suspension concerns the place of the act that it sets aside.
    let mut places: BTreeMap<RecordId, Scope> = BTreeMap::new();
    let mut found = Vec::new();
    for act in state.acts() {
        let place = act.act.effect.about().and_then(|target| places.get(target)).copied().unwrap_or(act.scope);
        places.insert(act.id, place);
        let is_lone =
            can_decide(act) && legal.in_force.binary_search(&act.leaf).is_ok() && cutoff.is_lone(state, act.leaf);
        if is_lone && (!matches!(act.act.effect, ActEffect::Elect { .. }) || reads_declarations(place)) {
            found.push(LoneRecord { leaf: act.leaf, place, is_act: true });
        }
    }
    let withdrawals = state.withdrawn_export_claims().filter(|(_, leaf)| cutoff.is_lone(state, *leaf));
    found.extend(withdrawals.filter(|(_, leaf)| !cutoff.omits(state, *leaf)).map(|(place, leaf)| {
        let place = match *place {
            ExportPlace::Station(_, number) => Scope::Station(number),
            ExportPlace::Row(0, _) => Scope::Election,
            ExportPlace::Remote(_, number) | ExportPlace::Row(number, _) => Scope::Constituency(number),
        };
        LoneRecord { leaf, place, is_act: false }
    }));
    found
}

/// Opens the lone records if a contest differs from `vouched`, which is its assessment without them.
/// `reads_nation` says that a threshold makes it depend on every constituency.
pub(super) fn open_if_decisive(
    state: &State,
    contest: &mut ContestAssessment,
    vouched: ContestAssessment,
    records: &[LoneRecord],
    reads_nation: bool,
) {
    let has_other_standing =
        contest.standing != vouched.standing && contest.open_acts.is_empty() && !planted::is("lone-act-ends-dispute");
    if have_same_outcome(&contest.result, &vouched.result) && !has_other_standing {
        return;
    }
    let number = contest.result.constituency;
    let follows_total = |record: &LoneRecord| {
        let total = state.remote_total(Basis::Hand, number).filter(|_| record.is_act);
        record.place.station().is_some() && total.is_some_and(|total| total.leaf < record.leaf)
    };
    let is_own = |record: &&LoneRecord| reads_nation || follows_total(record) || concerns(state, record.place, number);
    let has_own = records.iter().any(|record| is_own(&record));
    let leaves = records.iter().filter(|record| !has_own || is_own(record)).map(|record| record.leaf).collect_vec();
    for list in [&mut contest.open_acts, &mut contest.to_endorse] {
        list.extend(&leaves);
        list.sort_unstable();
        list.dedup();
    }
    contest.standing = contest.standing.max(Standing::Incomplete);
    if let Some(RuleCalculation::ClosedLists(allocation)) = &mut contest.result.calculation {
        allocation.is_final = false;
    }
    contest.without_open_acts = Some(Box::new(VouchedResult {
        result: vouched.result,
        standing: vouched.standing,
        endorsers: state.other_organisations().map(str::to_owned).collect(),
        is_archived: state.seal(Stage::Archive).is_some(),
    }));
}

/// Returns whether a place has ballots of a constituency, as far as the public entries show.
pub(super) fn concerns(state: &State, place: Scope, constituency: u32) -> bool {
    let is_shown =
        place.station().is_some_and(|station| state.definition().shown_constituency(station) == constituency);
    let has_ballots = |unit| state.hand_ballots(unit, constituency) > Some(0);
    [Scope::Election, Scope::Constituency(constituency)].contains(&place)
        || is_shown
        || state.units_of(place).into_iter().any(has_ballots)
}
