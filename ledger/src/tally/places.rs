//! Results per unit, and the units and stations whose annulment would change who gets a seat.

use super::{ContestFigures, MajorityContest, Seats, SecondRound, own_counts, seats_with_lots, units_of};
use crate::kinds::Basis;
use crate::record::UnitId;
use crate::rules::versions::Guard;
use crate::state::{BlockReason, Legal, State};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A unit's result for its own constituency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitResult {
    /// The unit that this result is for.
    pub unit: UnitId,
    /// The station's own constituency, or 0 if it has none.
    pub constituency: u32,
    /// The number of voters admitted at this unit, whichever constituency's ballot they received.
    pub identified: u64,
    /// The number of ballots in the scanner's batches, across all constituencies.
    pub papers: u64,
    /// The preliminary machine count, or `None` if it is missing or withheld.
    pub machine: Option<Vec<u64>>,
    /// The legally binding hand count, or `None` if it is missing or withheld.
    pub hand: Option<Vec<u64>>,
    /// Why the hand count is withheld, or `None` if it is shown or still expected. The machine count may be shown in
    /// either case. It is also `None` for a protocol that is blocked without breaking a relation; see
    /// [`State::block_reason`].
    pub withheld: Option<UnitWithheld>,
    /// The leaf indexes of the acts that annul the unit's ballots, whether they name the unit, its station or its
    /// constituency.
    pub annulled_by: Vec<u64>,
}

/// Why a unit's counts are not shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum UnitWithheld {
    /// The station has no constituency of its own, so its ballots appear only in nationwide totals.
    NoOwnConstituency,
    /// The unit has so few ballots that its counts could reveal individual votes. They are only included in the
    /// nationwide total.
    TooFewPapers,
    /// The hand protocol violates a hard control relation.
    RelationBroken,
}

/// Returns every unit's result, sorted by unit.
#[must_use]
pub fn unit_results(state: &State, legal: &Legal) -> Vec<UnitResult> {
    let one = |id: UnitId| {
        let home = state.definition().shown_constituency(id.station);
        let unit = state.unit(id);
        let hand_protocol = unit.and_then(|unit| unit.protocol(Basis::Hand));
        let counts = |basis| {
            let counts = unit.filter(|_| home != 0).and_then(|unit| own_counts(state, unit, home, basis));
            counts.map(<[u64]>::to_vec)
        };
        let machine = counts(Basis::Machine);
        let hand = counts(Basis::Hand);
        let empty = |counts: &Option<Vec<u64>>| counts.as_ref().is_some_and(Vec::is_empty);
        let withheld = match hand_protocol {
            _ if home == 0 => Some(UnitWithheld::NoOwnConstituency),
            Some(protocol) if protocol.blocked => {
                (state.block_reason(id) == Some(BlockReason::HardRelation)).then_some(UnitWithheld::RelationBroken)
            }
            // The counts are still owed, whatever the protocol says.
            _ if state.needlessly_hidden_ballots(id).is_some() && state.enforces(Guard::HiddenLabels) => None,
            Some(_) if empty(&hand) => Some(UnitWithheld::TooFewPapers),
            // A scanner that is absent or has failed says nothing about the number of ballots.
            None if empty(&machine) && state.is_due(id, Basis::Machine) => Some(UnitWithheld::TooFewPapers),
            _ => None,
        };
        let acts = [legal.annulled_units.get(&id), legal.annulled_constituencies.get(&home)];
        UnitResult {
            unit: id,
            constituency: home,
            identified: unit.map_or(0, crate::state::UnitState::identified),
            papers: unit.map_or(0, crate::state::UnitState::papers),
            machine: machine.filter(|counts| !counts.is_empty()),
            hand: hand.filter(|counts| !counts.is_empty()),
            withheld,
            annulled_by: acts.into_iter().flatten().flatten().copied().collect(),
        }
    };
    state.definition().units().map(one).collect()
}

/// A unit or station whose annulment or reinstatement would change who is elected or advances to a second round.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Flip {
    /// The station that would be annulled or reinstated, in whole or in part.
    pub station: u32,
    /// The unit that would be annulled or reinstated, or `None` for the whole station.
    pub unit: Option<u32>,
    /// Whether the unit or station is currently annulled. If so, the outcome would change if it were reinstated.
    pub annulled_now: bool,
    /// The seat allocation that would result from annulling or reinstating the unit or station.
    pub(crate) seats: Seats,
    /// The second round, if any, that would result from annulling or reinstating this unit or station.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) second_round: Option<SecondRound>,
}

/// The ballots cast for a station's own constituency, in one or several of its units.
struct PlaceBallots {
    annulled: bool,
    counts: Vec<u64>,
    /// The total number of ballots, including those cast for ineligible candidates.
    papers: u64,
    units: usize,
}

/// Finds the units and stations whose annulment or reinstatement would change the outcome of a constituency's hand
/// count.
///
/// Each unit is tested by removing it from the result, or by adding it back if it is annulled. A station with several
/// units is also tested as a whole. Remote ballots are ignored, because they cannot be separated from their totals. The
/// list is empty while the winners or the second-round candidates are undecided.
#[must_use]
pub fn flips(state: &State, result: &ContestFigures, legal: &Legal) -> Vec<Flip> {
    let Some(constituency) = state.definition().constituency(result.constituency) else { return Vec::new() };
    if state.has_rules_4() {
        return super::certain::find_flips(state, constituency, legal);
    }
    let named = |seats: &Seats, second_round: &Option<SecondRound>| {
        seats.positions().map(|elected| (elected, second_round.as_ref().and_then(SecondRound::positions)))
    };
    let now = named(&result.seats, &result.standing.second_round);
    if now.is_none() {
        return Vec::new();
    }
    let ranked = result.ranked();
    let mut parts: BTreeMap<(u32, Option<u32>), PlaceBallots> = BTreeMap::new();
    for id in units_of(state, result.constituency) {
        let Some(protocol) = state.unit(id).and_then(|unit| unit.protocol(Basis::Hand)) else { continue };
        if protocol.blocked || protocol.counts.len() != ranked.len() {
            continue;
        }
        let part = super::without(&protocol.counts, &result.standing.without_seat);
        let annulled = legal.is_annulled(id);
        let papers = protocol.counts.iter().fold(0, |sum: u64, count| sum.saturating_add(*count));
        parts.insert((id.station, Some(id.unit)), PlaceBallots { annulled, counts: part.clone(), papers, units: 1 });
        let none = || PlaceBallots { annulled, counts: vec![0; part.len()], papers: 0, units: 0 };
        let whole = parts.entry((id.station, None)).or_insert_with(none);
        // Units with a different annulment status cannot be part of the same station-wide change.
        if whole.annulled == annulled {
            super::add(&mut whole.counts, &part);
            whole.papers = whole.papers.saturating_add(papers);
            whole.units += 1;
        }
    }
    let same_sex_max = state.definition().seat_rule().map_or(0, |rule| rule.same_sex_max);
    let lots = legal.lots.get(&result.constituency).map_or(&[][..], Vec::as_slice);
    let mut flips = Vec::new();
    for ((station, unit), PlaceBallots { annulled: annulled_now, counts: part, papers, units }) in parts {
        if unit.is_none() && units < 2 {
            continue;
        }
        let change = |sum: u64, own: u64| if annulled_now { sum.checked_add(own) } else { sum.checked_sub(own) };
        let counts: Option<Vec<u64>> = ranked.iter().zip(&part).map(|(sum, own)| change(*sum, *own)).collect();
        let Some((counts, took_part)) = counts.zip(change(result.took_part(), papers)) else { continue };
        let candidates = &constituency.candidates;
        let counts = &counts[..];
        let (seats, second_round) = if state.definition().needs_majority() {
            MajorityContest { candidates, counts, took_part }.outcome(0, lots)
        } else {
            (seats_with_lots(candidates, counts, constituency.seats, same_sex_max, lots), None)
        };
        if named(&seats, &second_round) != now {
            flips.push(Flip { station, unit, annulled_now, seats, second_round });
        }
    }
    flips
}
