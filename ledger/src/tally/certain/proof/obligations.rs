//! States what each outcome needs in every world. The matches have no wildcard, so a new rule or outcome does not
//! compile until it states its own conditions.

use super::super::contest::{BoundedContest, TieBreak};
use super::super::counting::{Referendum, Rule, RuleCalculation, Threshold};
use super::super::units::TallyUnits;
use super::form::{LinearForm, Terms};
use super::{Proof, Prover, Worlds};
use crate::kinds::Candidate;
use crate::tally::seats::SexLimits;
use crate::tally::{BaseKind, CertainResult, ElectedCandidate, Outcome};
use itertools::Itertools as _;
use std::cmp::Reverse;

/// How many unproven forms are collected for a dispute. It bounds the work on a result that is wide open.
const UNPROVEN_MAX: usize = 64;

/// The law of one constituency.
#[derive(Clone, Copy)]
pub(in crate::tally) struct Obligations<'a> {
    pub(in crate::tally::certain) units: &'a TallyUnits<'a>,
    pub(in crate::tally::certain) constituency: u32,
    pub(in crate::tally::certain) contest: BoundedContest<'a>,
    /// `None` if the legal choices decide.
    pub(in crate::tally::certain) rule: Option<&'a Rule>,
}

impl<'a> Obligations<'a> {
    /// Proves that `result`, which these rules gave for the counts in force, holds in all `worlds`.
    ///
    /// # Errors
    /// Returns the forms whose worst worlds may give another outcome. There may be none.
    pub(in crate::tally) fn prove(self, result: &CertainResult, worlds: &Worlds) -> Result<Proof, Vec<LinearForm>> {
        if result.is_decided() && worlds.is_exact() {
            return Ok(Proof(()));
        }
        let prover = &mut Prover { worlds, unproven: Vec::new(), unproven_max: UNPROVEN_MAX };
        let holds = match result.outcome {
            Outcome::Annulled | Outcome::NoVote | Outcome::TotalsOnly => true,
            Outcome::Voting | Outcome::MayFail | Outcome::UnknownRule => false,
            Outcome::Undecided | Outcome::Tied => {
                self.challenge_early_winners(prover, result);
                false
            }
            Outcome::FailedCancelled => self.too_many_cancelled().is_some_and(|form| prover.proves(form)),
            Outcome::FailedAgainstAll => self.leads_all(prover, self.against_all()),
            Outcome::FailedNoMajority | Outcome::Rejected => self.follows_rule(prover, result),
            Outcome::Elected | Outcome::SecondRound | Outcome::Adopted | Outcome::Allocated => {
                self.follows_rule(prover, result) & self.is_valid(prover)
            }
        };
        if holds { Ok(Proof(())) } else { Err(std::mem::take(&mut prover.unproven)) }
    }

    fn follows_rule(self, prover: &mut Prover<'_>, result: &CertainResult) -> bool {
        let BoundedContest { seats, same_sex_max, .. } = self.contest;
        let quota = SexLimits::new(same_sex_max);
        let winners = positions(&result.elected);
        match (self.rule, &result.calculation) {
            (None | Some(Rule::Plurality | Rule::Majority { .. }), _) => match self.majority(result) {
                Some((base, advancing)) => self.follows_majority(prover, result, base, advancing),
                None => self.take_seats(prover, &winners, seats, quota),
            },
            (Some(Rule::ReservedSeats { .. }), Some(RuleCalculation::ReservedSeats { reserved, .. })) => {
                self.take_seats(prover, &winners, seats, quota.with_reserved(*reserved, seats))
            }
            (Some(Rule::Referendum(rule)), Some(RuleCalculation::Referendum(vote))) => match result.outcome {
                Outcome::Adopted => self.is_adopted(prover, rule, vote.option),
                _ => self.is_rejected(prover, rule),
            },
            (Some(Rule::ClosedLists(rule)), Some(RuleCalculation::ClosedLists(allocation))) => {
                self.keep_seats(prover, rule, allocation)
            }
            (Some(Rule::ReservedSeats { .. } | Rule::Referendum(_) | Rule::ClosedLists(_) | Rule::TotalsOnly), _) => {
                false
            }
        }
    }

    /// Returns the base of the majority and the number of places in a second round, if a majority is needed.
    fn majority(self, result: &CertainResult) -> Option<(BaseKind, u32)> {
        match self.rule {
            Some(Rule::Majority { base, advancing }) => Some((*base, *advancing)),
            Some(_) => None,
            None => self.contest.majority.map(|majority| (result.base.kind, majority.advancing)),
        }
    }

    fn follows_majority(self, prover: &mut Prover<'_>, result: &CertainResult, base: BaseKind, advancing: u32) -> bool {
        let unlimited = SexLimits::new(0);
        if result.outcome == Outcome::Elected {
            let winners = positions(&result.elected);
            let reaches = |prover: &mut Prover<'_>, one: &u32| prover.proves(self.has_majority(*one, base));
            return prover.all(&winners, reaches) & self.take_seats(prover, &winners, 1, unlimited);
        }
        self.lack_majority(prover, base) & self.take_seats(prover, &positions(&result.advancing), advancing, unlimited)
    }

    fn has_majority(self, position: u32, base: BaseKind) -> LinearForm {
        self.reaches(position, Threshold::more_than_half(base))
    }

    fn lack_majority(self, prover: &mut Prover<'_>, base: BaseKind) -> bool {
        prover.all(self.runners(), |prover, one| prover.proves(self.has_majority(one, base).opposite()))
    }

    /// Proves that exactly `winners` take the `seats`. A loser only has to trail the winners whom they could replace.
    fn take_seats(self, prover: &mut Prover<'_>, winners: &[u32], seats: u32, limits: SexLimits) -> bool {
        let terms = self.terms();
        let all = self.contest.runners().map(|(candidate, _)| candidate);
        let (seated, losers): (Vec<&Candidate>, Vec<&Candidate>) = all.partition(|one| winners.contains(&one.position));
        let stays_out = |prover: &mut Prover<'_>, loser: &Candidate| {
            let is_at_limit = seated.iter().filter(|one| one.sex == loser.sex).count() as u32 >= limits.get(loser.sex);
            if !is_at_limit && seated.len() < seats as usize {
                return prover.proves(terms.votes(loser.position).opposite());
            }
            prover.all(seated.iter().filter(|one| !is_at_limit || one.sex == loser.sex), |prover, winner| {
                let lead = terms.votes(winner.position) - terms.votes(loser.position);
                self.beats(prover, winner.position, loser.position, lead)
            })
        };
        prover.all(losers, stays_out) & prover.all(winners, |prover, one| prover.proves(terms.votes(*one)))
    }

    /// Proves that `lead` is positive, or that it is a tie which the winner is known to take.
    pub(super) fn beats(self, prover: &mut Prover<'_>, winner: u32, loser: u32, lead: LinearForm) -> bool {
        let worlds = prover.worlds;
        let is_never_behind = || worlds.is_positive(&(lead.clone() + 1));
        match self.contest.ties {
            TieBreak::Order(order) => {
                let is_earlier = order.iter().find(|one| [winner, loser].contains(one)) == Some(&winner);
                prover.proves(lead + i128::from(is_earlier))
            }
            // A lot only settles the tie for which it was drawn.
            TieBreak::Lots([_, ..]) if worlds.is_positive(&lead.clone().opposite()) && is_never_behind() => true,
            TieBreak::Lots(_) => prover.proves(lead),
        }
    }

    fn is_adopted(self, prover: &mut Prover<'_>, rule: &Referendum, option: u32) -> bool {
        let conditions = self.has_turnout(rule).into_iter().chain([self.reaches(option, rule.majority)]);
        prover.all(conditions, Prover::proves)
            & match rule.proposal {
                Some(proposal) => self.leads_all(prover, proposal),
                None => self.take_seats(prover, &[option], 1, SexLimits::new(0)),
            }
    }

    fn is_rejected(self, prover: &mut Prover<'_>, rule: &Referendum) -> bool {
        let falls_short = |option: u32| self.reaches(option, rule.majority).opposite();
        prover.either(|prover| {
            prover.any(self.has_turnout(rule).map(LinearForm::opposite))
                || match rule.proposal {
                    Some(proposal) => {
                        !self.runners().contains(&proposal)
                            || prover.proves(falls_short(proposal))
                            || self.is_matched(prover, proposal)
                    }
                    None => {
                        prover.all(self.runners().map(falls_short), Prover::proves)
                            || prover.proves(self.terms().sum(|one| self.runners().contains(&one)).opposite())
                    }
                }
        })
    }

    fn has_turnout(self, rule: &Referendum) -> Option<LinearForm> {
        let terms = self.terms();
        rule.turnout.map(|turnout| terms.base(rule.turnout_base).reaches(turnout, terms.base(turnout.base)))
    }

    /// Proves that neither cancelled votes nor "against all" make the election fail.
    fn is_valid(self, prover: &mut Prover<'_>) -> bool {
        self.too_many_cancelled().is_none_or(|form| prover.proves(form.opposite()))
            & (!self.contest.against_all_fails || self.is_matched(prover, self.against_all()))
    }

    fn too_many_cancelled(self) -> Option<LinearForm> {
        let limit = self.contest.cancellation_limit?;
        let terms = self.terms();
        let is_cancelled = |position: u32| limit.includes_struck && terms.struck.contains(&position);
        let complement = limit.denominator.saturating_sub(limit.numerator);
        let cancelled = terms.annulled() + terms.sum(is_cancelled);
        Some(cancelled * complement.into() - terms.sum(|one| !is_cancelled(one)) * limit.numerator.into())
    }

    /// Proves that `position` has votes, and more than every other runner.
    fn leads_all(self, prover: &mut Prover<'_>, position: u32) -> bool {
        let terms = self.terms();
        let leads = self.runners().filter(|one| *one != position).map(|one| terms.votes(position) - terms.votes(one));
        prover.all(leads.chain([terms.votes(position)]), Prover::proves)
    }

    /// Proves that some other runner has at least the votes of `position`. It may be a different one in each world, but
    /// one of a group does if the group's average does.
    fn is_matched(self, prover: &mut Prover<'_>, position: u32) -> bool {
        let terms = self.terms();
        let matches = |group: Vec<u32>| {
            let size = group.len() as i128;
            terms.sum(|one| group.contains(&one)) - terms.votes(position) * size + size
        };
        prover.any(self.list_groups(&[position]).map(matches).chain([terms.votes(position).opposite()]))
    }

    /// Lists the groups of leading runners and then each other runner alone, without the `excluded` positions.
    fn list_groups(self, excluded: &[u32]) -> impl Iterator<Item = Vec<u32>> + use<> {
        let others = self.contest.runners().filter(|(one, _)| !excluded.contains(&one.position));
        let ranking = others.sorted_by_key(|(_, votes)| Reverse(*votes)).map(|(one, _)| one.position).collect_vec();
        let alone = ranking.clone().into_iter().skip(1).map(|position| vec![position]);
        (1..=ranking.len()).map(move |size| ranking[..size].to_vec()).chain(alone)
    }

    /// Collects the forms under which a result that is still open might withdraw a name. A candidate may only lose to
    /// several rivals together.
    fn challenge_early_winners(self, prover: &mut Prover<'_>, result: &CertainResult) {
        let terms = self.terms();
        let named = [positions(&result.elected), positions(&result.advancing)].concat();
        prover.all(&named, |prover, &one| {
            let lead = |group: Vec<u32>| terms.votes(one) * group.len() as i128 - terms.sum(|of| group.contains(&of));
            prover.all(self.list_groups(&named).map(lead).chain([terms.votes(one)]), Prover::proves)
        });
        if let Some((base, _)) = self.majority(result).filter(|_| result.second_round) {
            self.lack_majority(prover, base);
        }
        self.is_valid(prover);
    }

    pub(super) fn reaches(self, position: u32, threshold: Threshold) -> LinearForm {
        self.terms().votes(position).reaches(threshold, self.terms().base(threshold.base))
    }

    pub(super) const fn terms(self) -> Terms<'a> {
        Terms {
            constituency: self.constituency,
            positions: self.contest.counts.len() as u32,
            struck: self.contest.struck,
        }
    }

    fn runners(self) -> impl Iterator<Item = u32> {
        self.contest.runners().map(|(candidate, _)| candidate.position)
    }

    const fn against_all(self) -> u32 {
        self.contest.candidates.len() as u32 + 1
    }
}

fn positions(named: &[ElectedCandidate]) -> Vec<u32> {
    named.iter().map(|one| one.position).collect()
}
