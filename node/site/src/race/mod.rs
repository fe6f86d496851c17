//! The current state of one constituency's race: who is elected or leading, and by which count.
//!
//! | file | contents |
//! |---|---|
//! | `labels` | the race's status in words |
//! | `panels` | its card, leaders and calculation as HTML |
//! | `questions` | what is still unknown, and why |

mod labels;
mod panels;
mod questions;
#[cfg(test)]
mod tests;

pub(super) use labels::{elected_label, elected_label_for, heading, quota_label, rule_headline, summary_line};
pub(super) use panels::{calculation, card, explain_quota, leaders, link, list_seats};
pub(super) use questions::{open_questions, since_elected};

use std::borrow::Cow;

use tamga_labels::ballot::BallotKind;
use tamga_labels::names::join_candidates;
use tamga_labels::outcome::Winners;
use tamga_ledger::assessment::Standing;
use tamga_ledger::kinds::{Candidate, Constituency, Sex};
use tamga_ledger::record::UnitId;
use tamga_ledger::results::QuotaEffect;
use tamga_ledger::tally::counting::RuleCalculation;
use tamga_ledger::tally::{
    BasisResult, CertainResult, Contest, ContestFigures, ElectedCandidate, Obstacle, Outcome, SeatLead,
};

use super::Scene;
use crate::view::{ProtocolView, Supplement, View};

/// The status of a constituency's leading candidates, such as ahead, elected or in a second round.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outlook {
    /// Nothing has been counted yet.
    Nothing,
    /// The candidates are in the lead, based on the votes counted so far.
    Ahead,
    /// The leading candidates are elected. Other seats may still be undecided.
    Elected,
    /// The leading candidates advance to a second round.
    SecondRound,
    /// A counting rule decides, and having the most votes says nothing about its outcome. Nobody is marked as leading.
    ByRule,
    /// The constituency's election was annulled, has failed or is not being held.
    Annulled,
}

/// One constituency's result, prepared for display.
#[derive(Debug)]
pub(super) struct Race<'a> {
    pub(super) constituency: &'a Constituency,
    pub(super) row: &'a ContestFigures,
    /// The official result.
    pub(super) result: Cow<'a, CertainResult>,
    /// The candidates whom that result names. Nothing else names a winner.
    pub(super) winners: Winners,
    /// Whether the evidence bears the result out. Whatever names the outcome must show this too.
    pub(super) standing: Standing,
    /// Whether the figures are from the hand count rather than the preliminary machine count.
    pub(super) by_hand: bool,
    pub(super) outlook: Outlook,
    /// The kind of choice on the ballot.
    pub(super) kind: BallotKind,
    /// The leading candidates, in order of votes.
    pub(super) first: Vec<ElectedCandidate>,
    /// The candidates who are among the leaders only because of a quota, which passes over others with more votes.
    pub(super) by_rule: Vec<u32>,
    /// The effect of the gender quota on the leaders.
    pub(super) quota: Option<QuotaEffect>,
}

impl<'a> Race<'a> {
    /// Evaluates a constituency's result for display. `same_sex_max` is the gender quota, or 0 for none. `majority`
    /// means that the seat needs more than half of the votes.
    pub(super) fn new(
        (same_sex_max, majority): (u32, bool),
        constituency: &'a Constituency,
        row: &'a ContestFigures,
        result: Cow<'a, CertainResult>,
    ) -> Self {
        let hand = &row.hand;
        let machine = &row.machine;
        // Use the machine count for as long as it covers more units than the hand count. Units whose counts are hidden
        // are covered without adding votes, so it must also have some.
        let is_machine_ahead = machine.coverage.n > hand.coverage.n && votes_at(machine, 0).is_some();
        let by_hand = hand.is_complete() || (hand.coverage.n > 0 && !is_machine_ahead);
        let winners = Winners::from_certain(&result);
        let settled = settled_outlook(&winners);
        let by_hand = by_hand || settled.is_some() || !result.remote_counts.is_empty();
        let counts = eligible_counts(row, by_hand);
        let candidates = &constituency.candidates[..];
        let seats = constituency.seats;
        let (outlook, first) = settled.map(|outlook| (outlook, winners.named.clone())).unwrap_or_else(|| {
            // List tied candidates in ballot order. This is only for display: it decides no tie.
            let order = [candidates.iter().map(|candidate| candidate.position).collect()];
            let (places, same_sex_max) = if majority { (2, 0) } else { (seats, same_sex_max) };
            let leaders = Contest { candidates, counts: &counts, seats: places, same_sex_max }.leaders(&order);
            (if leaders.is_empty() { Outlook::Nothing } else { Outlook::Ahead }, leaders)
        });
        let has_quota = same_sex_max > 0 && !majority && first.len() as u32 == seats;
        let quota = has_quota.then(|| QuotaEffect::new(constituency, &counts, &[], &first)).flatten();
        Self {
            constituency,
            row,
            result,
            winners,
            standing: Standing::Incomplete,
            by_hand,
            outlook,
            first,
            kind: BallotKind::Candidates,
            by_rule: quota.iter().flat_map(|quota| &quota.promoted).map(|one| one.position).collect(),
            quota,
        }
    }

    /// Returns whether the gender quota has passed over the candidate at this ballot position.
    pub(super) fn is_passed_over(&self, position: u32) -> bool {
        self.quota.iter().flat_map(|quota| &quota.passed_over).any(|one| one.position == position)
    }

    /// Returns whether the result is disputed or refuted.
    pub(super) fn is_disputed(&self) -> bool {
        self.standing >= Standing::Disputed
    }

    /// Returns the calculation of the counting rule, if the definition gives the constituency one.
    pub(super) fn calculation(&self) -> Option<&RuleCalculation> {
        self.result.calculation.as_ref()
    }

    /// Removes the leaders by votes, unless the counting rule elects exactly those.
    fn apply_rule(mut self) -> Self {
        match self.calculation() {
            None | Some(RuleCalculation::Plurality | RuleCalculation::Majority { .. }) => return self,
            Some(RuleCalculation::ReservedSeats { promoted, .. }) => {
                let is_elected = |position: &u32| self.outlook == Outlook::Elected && self.is_first(*position);
                self.by_rule = promoted.iter().copied().filter(is_elected).collect();
            }
            Some(_) => self.by_rule.clear(),
        }
        self.quota = None;
        if self.outlook == Outlook::Ahead {
            self.outlook = Outlook::ByRule;
            self.first.clear();
        }
        self
    }

    /// Returns the count, by hand or by machine, that the displayed figures come from.
    pub(super) const fn basis(&self) -> &BasisResult {
        if self.by_hand { &self.row.hand } else { &self.row.machine }
    }

    /// Returns the lead of each candidate who wins a seat according to the displayed count. The list is empty if the
    /// vote is annulled. It is also empty if the election requires a majority, since a lead alone then does not win a
    /// seat.
    pub(super) fn seat_leads(&self, scene: &Scene) -> Vec<SeatLead> {
        if self.outlook == Outlook::Annulled || scene.definition.needs_majority() || self.calculation().is_some() {
            return Vec::new();
        }
        let Constituency { candidates, seats, .. } = self.constituency;
        let same_sex_max = scene.definition.seat_rule().map_or(0, |rule| rule.same_sex_max);
        let counts = eligible_counts(self.row, self.by_hand);
        let mut order: Vec<u32> = candidates.iter().map(|candidate| candidate.position).collect();
        order.sort_by_key(|position| !self.is_first(*position));
        Contest { candidates, counts: &counts, seats: *seats, same_sex_max }.leads(&[order])
    }

    /// Returns whether a candidate is elected, or `None` while that is undecided.
    pub(super) fn is_elected(&self, position: u32) -> Option<bool> {
        let named = self.is_first(position);
        match self.outlook {
            Outlook::Elected if named || self.has_all_winners() => Some(named),
            Outlook::Annulled if self.kind == BallotKind::Candidates => Some(false),
            _ => None,
        }
    }

    /// Returns whether the candidate at this ballot position is elected, advances to the second round or is in the
    /// lead.
    pub(super) fn is_first(&self, position: u32) -> bool {
        self.first.iter().any(|one| one.position == position)
    }

    /// Returns whether a winner is known for every seat that can be filled.
    pub(super) fn has_all_winners(&self) -> bool {
        self.winners.outcome == Outcome::Elected
    }

    /// Returns whether disputed ballots leave the outcome undecided. Always false under rules version 4, where the
    /// certain result accounts for such ballots.
    pub(super) fn has_disputed_ballots(&self) -> bool {
        matches!(self.result.obstacle, Some(Obstacle::DisputedBallots(_)))
    }

    /// Joins the names of the candidates at these ballot positions.
    pub(super) fn names(&self, scene: &Scene, positions: impl Iterator<Item = u32>) -> String {
        join_candidates(&scene.definition, self.constituency, positions, scene.lang)
    }

    /// Returns the number of seats whose winner is known.
    pub(super) fn decided(&self) -> u32 {
        let is_allocated = self.winners.outcome == Outcome::Allocated;
        match self.calculation() {
            Some(RuleCalculation::ClosedLists(lists)) if is_allocated && lists.is_final => {
                lists.lists.iter().map(|one| one.seats).sum()
            }
            _ if self.outlook == Outlook::Elected => self.first.len() as u32,
            _ => 0,
        }
    }

    pub(super) fn votes(&self, position: u32) -> u64 {
        self.basis().counts.get(position as usize - 1).copied().unwrap_or(0)
    }

    pub(super) fn candidate(&self, position: u32) -> Option<&'a Candidate> {
        self.constituency.candidates.iter().find(|candidate| candidate.position == position)
    }

    pub(super) fn is_woman(&self, position: u32) -> bool {
        self.candidate(position).is_some_and(|candidate| candidate.sex == Sex::Female)
    }

    /// Returns the votes that annulled units counted for this constituency, by ballot position. Legal acts have removed
    /// these votes from the totals.
    pub(super) fn taken_out(&self, view: &View) -> Vec<u64> {
        let mut sum = vec![0; self.constituency.candidates.len()];
        for id in &self.row.standing.annulled_units {
            for (sum, count) in
                sum.iter_mut().zip(counting_protocol(view, *id, self.by_hand).map_or(&[][..], |one| &one.counts))
            {
                *sum += count;
            }
        }
        sum
    }
}

/// Returns the votes for the ballot choice at index `place`, or `None` if nothing has been counted, which is not the
/// same as zero.
pub(super) fn votes_at(basis: &BasisResult, place: usize) -> Option<u64> {
    basis.counts.get(place).copied().filter(|_| basis.counts.iter().any(|count| *count > 0))
}

/// Returns how to present an outcome, or `None` if it is undecided and names nobody yet.
fn settled_outlook(winners: &Winners) -> Option<Outlook> {
    match winners.outcome {
        _ if !winners.named.is_empty() => {
            Some(if winners.second_round { Outlook::SecondRound } else { Outlook::Elected })
        }
        Outcome::Allocated | Outcome::Adopted | Outcome::Rejected => Some(Outlook::ByRule),
        Outcome::TotalsOnly => None,
        _ => winners.is_decided().then_some(Outlook::Annulled),
    }
}

/// Returns the ballot positions of a constituency's disqualified candidates.
pub(super) fn struck_positions(view: &View, constituency: u32) -> &[u32] {
    let row = view.results.constituencies.iter().find(|row| row.constituency == constituency);
    row.map_or(&[][..], |row| &row.standing.struck)
}

/// Returns a unit's hand or machine protocol in force, unless it is blocked.
fn counting_protocol(view: &View, id: UnitId, by_hand: bool) -> Option<&ProtocolView> {
    view.unit(id)?.protocol(by_hand).filter(|protocol| !protocol.blocked)
}

/// Returns the hand or machine count, with zero for the candidates who cannot take a seat.
fn eligible_counts(row: &ContestFigures, by_hand: bool) -> Vec<u64> {
    let counts = if by_hand { &row.hand.counts } else { &row.machine.counts };
    let eligible =
        |(count, position): (&u64, u32)| if row.standing.without_seat.contains(&position) { 0 } else { *count };
    counts.iter().zip(1..).map(eligible).collect()
}

/// Computes the result for the constituency identified by the `number` parameter in the URL path.
pub(super) fn from_path(scene: &Scene) -> Option<Race<'_>> {
    let constituency = scene.definition.constituency(scene.segment("number").parse().ok()?)?;
    let row = scene.view().results.constituencies.iter().find(|row| row.constituency == constituency.number)?;
    Some(evaluate_current(scene, constituency, row))
}

/// Evaluates every constituency's result for display, in order.
pub(super) fn all(scene: &Scene) -> Vec<Race<'_>> {
    let rows = scene.view().results.constituencies.iter();
    rows.filter_map(|row| Some(evaluate_current(scene, scene.definition.constituency(row.constituency)?, row)))
        .collect()
}

/// Prepares one constituency's result for display, as of the checkpoint that the page shows.
pub(super) fn evaluate_current<'a>(
    scene: &'a Scene,
    constituency: &'a Constituency,
    row: &'a ContestFigures,
) -> Race<'a> {
    evaluate(scene, &scene.supplement, constituency, row)
}

/// Evaluates one constituency's result for display. `supplement` and `row` must come from the same checkpoint.
pub(super) fn evaluate<'a>(
    scene: &Scene,
    supplement: &'a Supplement,
    constituency: &'a Constituency,
    row: &'a ContestFigures,
) -> Race<'a> {
    let same_sex_max = scene.definition.seat_rule().map_or(0, |rule| rule.same_sex_max);
    let result = row.official(&scene.definition, constituency, supplement.certain_result(constituency.number));
    let standing = supplement.standing(constituency.number);
    let majority = match &result.calculation {
        Some(calculation) => matches!(calculation, RuleCalculation::Majority { .. }),
        None => scene.definition.needs_majority(),
    };
    let kind = BallotKind::new(&scene.definition, constituency.number);
    Race { standing, kind, ..Race::new((same_sex_max, majority), constituency, row, result) }.apply_rule()
}

/// Returns the number of seats that the election fills.
pub(super) fn total_seats(races: &[Race<'_>]) -> u32 {
    races.iter().filter(|race| race.kind.has_seats()).map(|race| race.constituency.seats).fold(0, u32::saturating_add)
}
