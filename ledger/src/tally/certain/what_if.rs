//! Questions about a certain result: who succeeds to a seat, and which places would change the outcome if annulled.

use super::bases::{read_line, share_base};
use super::calculation::{Calculation, tie_break};
use super::contest::{Conclusion, Interval, TieBreak};
use super::units::{TallyUnit, TallyUnits};
use super::{CertainResult, Outcome, certain_result_by};
use crate::kinds::Constituency;
use crate::state::{Legal, State};
use crate::tally::{ElectedCandidate, Flip, Revision, Succession, successor};
use itertools::Itertools as _;

/// Returns whether the candidate `named` takes over the seat of `vacated` no matter how the uncounted ballots were
/// marked. For `seated` and `gone`, see [`successor`].
pub(crate) fn certainly_succeeds(
    state: &State,
    constituency: &Constituency,
    legal: &Legal,
    seated: &[u32],
    vacated: u32,
    gone: &[u32],
    named: u32,
) -> bool {
    let CertainResult { counts, bound, .. } =
        certain_result_by(state, constituency, legal, Revision::for_ledger(state));
    let least_favourable = |(votes, position): (&u64, u32)| match position == named {
        true => votes.saturating_sub(bound.excess),
        false => votes.saturating_add(bound.missing),
    };
    let counts: Vec<u64> = counts.iter().zip(1..).map(least_favourable).collect();
    let same_sex_max = state.definition().seat_rule().map_or(0, |rule| rule.same_sex_max);
    let tied = match successor(&constituency.candidates, &counts, seated, vacated, gone, same_sex_max) {
        Succession::Next { position, .. } => return position == named,
        Succession::NeedsLot { tied } => tied,
        Succession::Nobody => return false,
    };
    let order = match tie_break(state, legal, constituency.number) {
        TieBreak::Lots(_) if bound.total() > 0 => None,
        ties => ties.order_for(&tied),
    };
    order.and_then(|order| order.iter().find(|position| tied.contains(position))) == Some(&named)
}

/// Implements [`crate::tally::flips`] under rules version 4, where annulling a station or unit can also make the
/// election fail.
pub(in crate::tally) fn find_flips(state: &State, constituency: &Constituency, legal: &Legal) -> Vec<Flip> {
    let units = TallyUnits::new(state, legal);
    let mut calculation = Calculation::new(&units, constituency);
    let now = calculation.conclude();
    if !matches!(now.outcome, Outcome::Elected | Outcome::SecondRound) {
        return Vec::new();
    }
    let shows_counts = |unit: &TallyUnit<'_>| {
        unit.shown == constituency.number && unit.protocol.is_ok_and(|protocol| !protocol.counts.is_empty())
    };
    let showing: Vec<TallyUnit<'_>> = units.all().filter(shows_counts).collect();
    let mut flips = Vec::new();
    for station in showing.chunk_by(|first, second| first.id.station == second.id.station) {
        let is_one_change = station.len() > 1 && station.iter().map(|unit| unit.is_annulled).all_equal();
        for place in is_one_change.then_some(station).into_iter().chain(station.chunks(1)) {
            let Some(first) = place.first() else { continue };
            let annulled_now = first.is_annulled;
            shift_place(&mut calculation, &units, place, annulled_now);
            let then = calculation.conclude();
            if names(&then) != names(&now) {
                let (seats, second_round) =
                    then.into_seats(Some(calculation.count.bound.total()), calculation.base().value);
                let unit = (place.len() == 1).then_some(first.id.unit);
                flips.push(Flip { station: first.id.station, unit, annulled_now, seats, second_round });
            }
            shift_place(&mut calculation, &units, place, !annulled_now);
        }
    }
    flips
}

/// Simulates reinstating (`into_count` is true) or annulling (false) the units in `place`, by adding their published
/// counts to the result or subtracting them.
fn shift_place(calculation: &mut Calculation<'_>, units: &TallyUnits<'_>, place: &[TallyUnit<'_>], into_count: bool) {
    let shift = |sum: u64, part: u64, up: bool| if up { sum.saturating_add(part) } else { sum.saturating_sub(part) };
    let shift_both =
        |sum: Interval, part, up| Interval { min: shift(sum.min, part, up), max: shift(sum.max, part, up) };
    for unit in place {
        let Ok(protocol) = unit.protocol else { continue };
        for (sum, part) in calculation.count.counts.iter_mut().zip(&protocol.counts) {
            *sum = shift(*sum, *part, into_count);
        }
        let ballots = protocol.counts.iter().sum();
        calculation.count.annulled = shift_both(calculation.count.annulled, ballots, !into_count);
        let line =
            read_line(units, &TallyUnit { is_annulled: false, ..*unit }, share_base(units.state.definition())).min;
        calculation.participation.share_line = shift_both(calculation.participation.share_line, line, into_count);
    }
}

/// Returns a conclusion's outcome and the ballot positions of its elected and advancing candidates, without their
/// votes.
fn names(conclusion: &Conclusion) -> (Outcome, Vec<u32>, Vec<u32>) {
    let positions = |named: &[ElectedCandidate]| named.iter().map(|one| one.position).sorted_unstable().collect();
    (conclusion.outcome, positions(&conclusion.elected), positions(&conclusion.advancing))
}
