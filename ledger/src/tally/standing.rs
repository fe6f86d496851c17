//! The effect of the legal acts in force on a constituency's result.

use super::{Seats, SecondRound};
use crate::kinds::Constituency;
use crate::record::UnitId;
use crate::state::{Legal, State};
use serde::{Deserialize, Serialize};

/// A constituency's legal status under the acts in force.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LegalStatus {
    /// Leaves of the acts that annul the vote in the constituency.
    pub annulled_by: Vec<u64>,
    /// The constituency's units whose vote is annulled.
    pub annulled_units: Vec<UnitId>,
    /// The constituency's units that have been ordered to recount but have not yet submitted a new hand protocol.
    pub awaiting_recount: Vec<UnitId>,
    /// Disqualified candidates, whose votes do not count.
    pub struck: Vec<u32>,
    /// Candidates excluded from seat allocation: disqualified, or withdrawn before the winners were declared.
    pub without_seat: Vec<u32>,
    /// The candidates for the second round, if the seat requires a majority and nobody reached it. In that case nobody
    /// is elected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) second_round: Option<SecondRound>,
    /// The latest official declaration of the winners, if any.
    pub declared: Option<Declaration>,
    /// The current seat holders: the elected candidates, or their successors where a seat has changed hands.
    pub seated: Vec<u32>,
    /// The elected candidates who gave up their seat and have no successor yet. They are still listed in `seated`.
    pub vacant: Vec<u32>,
}

/// A declaration of who is elected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Declaration {
    /// The leaf index of the legal act that declares the winners.
    pub leaf: u64,
    /// The ballot positions of the declared winners, in ascending order.
    pub positions: Vec<u32>,
    /// Whether the winners that the legal act declares are the same as those computed from the ledger.
    pub as_computed: bool,
}

impl LegalStatus {
    pub(super) fn new(state: &State, constituency: &Constituency, legal: &Legal) -> Self {
        let number = constituency.number;
        let declared = legal.declared.get(&number);
        let definition = state.definition();
        let is_own = |id: &UnitId| definition.has_unit(*id) && definition.shown_constituency(id.station) == number;
        Self {
            annulled_by: legal.annulled_constituencies.get(&number).cloned().unwrap_or_default(),
            annulled_units: legal.annulled_units.keys().copied().filter(is_own).collect(),
            awaiting_recount: list_awaited_recounts(state, legal).filter(is_own).collect(),
            struck: legal.struck(number).collect(),
            without_seat: legal.without_seat(number),
            second_round: None,
            declared: declared.map(|(leaf, positions)| Declaration {
                leaf: *leaf,
                positions: positions.clone(),
                as_computed: false,
            }),
            seated: Vec::new(),
            vacant: Vec::new(),
        }
    }

    /// Records who holds each seat after any successions, and whether the officially declared winners match the
    /// computed ones.
    pub(super) fn apply_declaration(&mut self, seats: &Seats, legal: &Legal, constituency: u32) {
        let Some(elected) = seats.positions().filter(|_| self.second_round.is_none()) else { return };
        if let Some(declared) = &mut self.declared {
            declared.as_computed = declared.positions == elected;
        }
        self.seated = elected;
        for (vacated, successor) in legal.successions.get(&constituency).into_iter().flatten() {
            if let Some(seat) = self.seated.iter_mut().find(|seat| *seat == vacated) {
                *seat = *successor;
            }
        }
        let withdrawn = legal.withdrawn.get(&constituency);
        let gave_back = |position: &&u32| withdrawn.is_some_and(|withdrawn| withdrawn.contains_key(position));
        self.vacant = self.seated.iter().filter(gave_back).copied().collect();
    }
}

impl Legal {
    /// Returns the candidates who were disqualified, or who withdrew before the winners were declared.
    #[must_use]
    pub fn without_seat(&self, constituency: u32) -> Vec<u32> {
        let declared_leaf = self.declared.get(&constituency).map_or(u64::MAX, |(leaf, _)| *leaf);
        let withdrawn = self.withdrawn.get(&constituency).into_iter().flatten();
        let early = withdrawn.filter(|(_, leaf)| **leaf < declared_leaf).map(|(position, _)| *position);
        let mut positions: Vec<u32> = self.struck(constituency).chain(early).collect();
        positions.sort_unstable();
        positions.dedup();
        positions
    }
}

/// Iterates over the units that have filed no hand protocol since their recount was ordered, in ascending order.
pub(super) fn list_awaited_recounts(state: &State, legal: &Legal) -> impl Iterator<Item = UnitId> {
    let is_awaited = |(id, ordered): &(&UnitId, &u64)| {
        state.definition().has_unit(**id) && state.hand_protocol(**id).is_none_or(|newest| newest.leaf < **ordered)
    };
    legal.recounts.iter().filter(is_awaited).map(|(id, _)| *id)
}
