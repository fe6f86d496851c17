//! Applies the definition's legal choices and the acts in force to one constituency's count.

use super::bases::{Participation, valid_votes};
use super::bound::Count;
use super::contest::{BoundedContest, CancellationLimit, Conclusion, Interval, Majority, TieBreak};
use super::counting::{Allocation, Nation, Rule, RuleCalculation};
use super::nation::{BoundedNation, bound_ballots};
use super::proof::{Obligations, Worlds};
use super::units::TallyUnits;
use super::{CertainResult, Outcome, ShareBase};
use crate::definition::{AgainstAllRule, StruckVotes};
use crate::kinds::Constituency;
use crate::state::{Legal, State};
use crate::tally::Revision;
use std::collections::BTreeMap;

/// The inputs of one constituency's [`CertainResult`].
#[derive(Clone)]
pub(super) struct Calculation<'a> {
    units: &'a TallyUnits<'a>,
    constituency: &'a Constituency,
    pub(super) struck: Vec<u32>,
    without_seat: Vec<u32>,
    /// The counting rule, if the definition gives one that the revision can apply.
    rule: Option<Rule>,
    pub(super) count: Count,
    pub(super) participation: Participation,
    /// National sums to use instead of those in force.
    pub(super) nation: Option<Nation>,
}

impl<'a> Calculation<'a> {
    pub(super) fn new(units: &'a TallyUnits<'a>, constituency: &'a Constituency) -> Self {
        let number = constituency.number;
        let rule = Rule::from_definition(units.state.definition(), number).and_then(Result::ok);
        Self {
            units,
            constituency,
            struck: units.legal.struck(number).collect(),
            without_seat: units.legal.without_seat(number),
            count: Count::new(units, constituency),
            rule: rule.filter(|_| !units.revision.is_frozen()),
            participation: Participation::of_constituency(units, number),
            nation: None,
        }
    }

    pub(super) fn finish(self) -> CertainResult {
        let state = self.units.state;
        let (Conclusion { outcome, elected, second_round, advancing, contenders }, calculation) = self.calculate();
        let base = match &calculation {
            // Otherwise a page could show a candidate above 50 % and still announce a second round.
            Some(RuleCalculation::Majority { test }) => ShareBase { kind: test.threshold.base, value: test.base },
            _ => self.base(),
        };
        let revision = match outcome == Outcome::Allocated && self.is_uncertain() {
            true => Revision::BOUNDED_LISTS,
            false => self.units.revision.min(Revision::COUNTING_RULES),
        };
        let contest = self.contest();
        let includes_struck = contest.cancellation_limit.is_some_and(|limit| limit.includes_struck);
        let cancelled = self.count.annulled.min + if includes_struck { contest.struck_votes() } else { 0 };
        let Count { counts, remote_counts, coverage, bound, .. } = self.count;
        CertainResult {
            constituency: self.constituency.number,
            advisory: !state.has_rules_4(),
            remote_unproven: (!state.has_rules_4() || state.definition().is_protocols_only())
                && !remote_counts.is_empty(),
            shares: base.shares(&counts, &self.struck),
            turnout: self.participation.turnout(state.definition(), valid_votes(&counts, &self.struck)),
            counts,
            remote_counts,
            coverage,
            bound,
            outcome,
            elected,
            second_round,
            advancing,
            contenders,
            base,
            cancelled,
            doubts: Vec::new(),
            is_list_open: false,
            has_open_acts: false,
            other_declaration: None,
            revision,
            calculation,
            obstacle: None,
        }
    }

    pub(super) fn conclude(&self) -> Conclusion {
        self.calculate().0
    }

    fn calculate(&self) -> (Conclusion, Option<RuleCalculation>) {
        let mut contest = self.contest();
        let overriding = self.overriding_outcome().map(Conclusion::new);
        let Some(stated) = self.units.state.definition().counting_rule(self.constituency.number) else {
            return (overriding.unwrap_or_else(|| contest.conclude()), None);
        };
        if overriding.is_some() {
            // The counts settle nothing, so no step of the calculation may appear certain.
            contest.missing = u64::MAX;
            contest.excess = u64::MAX;
        }
        let (conclusion, calculation) = match &self.rule {
            Some(rule) => {
                let electorate = Interval { min: self.participation.roll, max: self.participation.roll_max() };
                let (mut conclusion, mut calculation) = rule.apply(contest, electorate, self.national_sums());
                if let RuleCalculation::ClosedLists(allocation) = &mut calculation
                    && overriding.is_none()
                    && self.has_certain_seats(allocation)
                {
                    conclusion = Conclusion::new(Outcome::Allocated);
                    allocation.is_final = true;
                }
                (conclusion, calculation)
            }
            None => (Conclusion::new(Outcome::UnknownRule), RuleCalculation::Unknown { name: stated.name.clone() }),
        };
        (overriding.unwrap_or(conclusion), Some(calculation))
    }

    /// Returns whether votes in other constituencies can change the outcome.
    pub(super) fn reads_nation(&self) -> bool {
        matches!(&self.rule, Some(Rule::ClosedLists(lists)) if lists.reads_nation())
    }

    fn bounded_nation(&self) -> &'a BoundedNation {
        self.units.nation.get_or_init(|| BoundedNation::new(self.units))
    }

    fn national_sums(&self) -> Option<&Nation> {
        self.reads_nation().then(|| self.nation.as_ref().unwrap_or_else(|| &self.bounded_nation().sums))
    }

    fn is_uncertain(&self) -> bool {
        self.count.bound.total() > 0 || self.national_sums().is_some_and(|nation| nation.is_uncertain)
    }

    /// Returns whether some ballots are uncertain, but cannot move a seat or make the election fail (since revision 3).
    fn has_certain_seats(&self, allocation: &Allocation) -> bool {
        let Some(Rule::ClosedLists(rule)) = &self.rule else { return false };
        let is_valid =
            || self.contest().unless_failed(Conclusion::new(Outcome::Allocated)).outcome == Outcome::Allocated;
        if self.units.revision < Revision::BOUNDED_LISTS
            || allocation.undrawn > 0
            || !self.is_uncertain()
            || !is_valid()
        {
            return false;
        }
        let mut obligations = self.obligations();
        if let TieBreak::Lots(lots) = &mut obligations.contest.ties {
            *lots = &[];
        }
        if self.reads_nation() {
            return obligations.proves_seats(rule, allocation, &self.bounded_nation().worlds);
        }
        let own = bound_ballots(&self.count, &self.participation, BTreeMap::new());
        obligations.proves_seats(rule, allocation, &Worlds(BTreeMap::from([(self.constituency.number, own)])))
    }

    pub(super) fn obligations(&self) -> Obligations<'_> {
        let Self { units, constituency, rule, .. } = self;
        Obligations { units, constituency: constituency.number, contest: self.contest(), rule: rule.as_ref() }
    }

    /// Returns the outcome that holds whatever the counts are, if there is one.
    fn overriding_outcome(&self) -> Option<Outcome> {
        let number = self.constituency.number;
        if !self.units.state.definition().holds_vote(number) {
            Some(Outcome::NoVote)
        } else if self.units.legal.annulled_constituencies.contains_key(&number) {
            Some(Outcome::Annulled)
        } else {
            (!self.units.are_bounded).then_some(Outcome::Voting)
        }
    }

    pub(super) fn base(&self) -> ShareBase {
        self.participation.base(self.units.state.definition(), &self.count.counts, &self.struck)
    }

    pub(super) fn contest(&self) -> BoundedContest<'_> {
        let definition = self.units.state.definition();
        let choices = definition.choices();
        BoundedContest {
            candidates: &self.constituency.candidates,
            counts: &self.count.counts,
            missing: self.count.bound.missing,
            excess: self.count.bound.excess,
            annulled: self.count.annulled,
            struck: &self.struck,
            without_seat: &self.without_seat,
            seats: self.constituency.seats,
            same_sex_max: definition.seat_rule().map_or(0, |rule| rule.same_sex_max),
            reserved_for_women: 0,
            ties: tie_break(self.units.state, self.units.legal, self.constituency.number),
            majority: definition.needs_majority().then(|| Majority {
                base: self.participation.majority_base(self.base()),
                advancing: if definition.is_second_round() { 0 } else { choices.second_round.candidates },
            }),
            against_all_fails: choices.against_all == AgainstAllRule::FailsIfAhead && definition.offers_against_all(),
            cancellation_limit: choices.cancelled_limit().map(|limit| CancellationLimit {
                numerator: limit.numerator,
                denominator: limit.denominator,
                includes_struck: limit.struck_votes == StruckVotes::Counted,
            }),
        }
    }
}

pub(super) fn tie_break<'a>(state: &'a State, legal: &'a Legal, constituency: u32) -> TieBreak<'a> {
    match state.definition().registration_order(constituency) {
        Some(order) => TieBreak::Order(order),
        None => TieBreak::Lots(legal.lots.get(&constituency).map_or(&[][..], Vec::as_slice)),
    }
}
