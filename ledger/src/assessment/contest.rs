//! Decides a contest's standing. A proof settles it, a world with another outcome disputes it, and nothing else does
//! either.

use super::boards::BoardCount;
use super::claim::Figure;
use super::dispute::{Challenge, Finding, names_anything, supports};
use super::open_acts::OpenActs;
use super::places::Places;
use super::summary::{find_margin, sum_differences};
use super::unit::{Question, examine};
use super::{Agreement, ContestAssessment, Dispute, Standing, Step, UnitAssessment, paper, remote, total};
use crate::rules::parallel::is_slight_difference;
use crate::state::{Legal, State};
use crate::tally::counting::RuleCalculation;
use crate::tally::{CertainResult, Outcome, Proof, Scenarios, ballots_counted_differently};
use itertools::Itertools as _;
use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::rc::Rc;

/// The units' unanswered figures for one constituency, in ascending order of unit.
#[derive(Default)]
pub(super) struct ContestEvidence<'a> {
    pub(super) questions: Vec<Question<'a>>,
    board_counts: Vec<BoardCount<'a>>,
    units_differing: u32,
    /// Whether any of those units differs by more than honest counts do.
    needs_attention: bool,
}

/// The units' unanswered figures for each constituency.
pub(super) struct Evidence<'a> {
    contests: BTreeMap<u32, ContestEvidence<'a>>,
    none: ContestEvidence<'a>,
}

impl<'a> Evidence<'a> {
    /// Examines every unit, and passes its assessment to `keep`.
    fn collect(state: &'a State, legal: &Legal, open: &OpenActs<'_>, mut keep: impl FnMut(UnitAssessment)) -> Self {
        let mut contests: BTreeMap<u32, ContestEvidence<'a>> = BTreeMap::new();
        for unit in state.definition().units() {
            let found = examine(state, legal, open, unit);
            if found.assessment.status == Agreement::Differs {
                let is_own = found.questions.is_empty() || !found.assessment.objections.is_empty();
                let piles = found.questions.iter().map(|one| one.constituency);
                for pile in piles.chain(is_own.then_some(found.assessment.constituency)).sorted_unstable().dedup() {
                    let contest = contests.entry(pile).or_default();
                    contest.units_differing += 1;
                    contest.needs_attention |= found.assessment.needs_attention;
                }
            }
            for question in found.questions {
                contests.entry(question.constituency).or_default().questions.push(question);
            }
            for count in found.board_counts {
                contests.entry(count.constituency).or_default().board_counts.push(count);
            }
            keep(found.assessment);
        }
        Self { contests, none: ContestEvidence::default() }
    }

    pub(super) fn about(&self, constituency: u32) -> &ContestEvidence<'a> {
        self.contests.get(&constituency).unwrap_or(&self.none)
    }
}

/// The evidence and the open acts of one ledger, which all its contests share.
pub(super) struct Assessor<'a> {
    state: &'a State,
    legal: &'a Legal,
    evidence: Evidence<'a>,
    open: OpenActs<'a>,
    /// The places of all constituencies with lists under the acts in force, without and with the open acts.
    nation: [OnceCell<Rc<Places>>; 2],
}

impl<'a> Assessor<'a> {
    /// Examines every unit, and passes its assessment to `keep`.
    pub(super) fn new(state: &'a State, legal: &'a Legal, keep: impl FnMut(UnitAssessment)) -> Self {
        let open = OpenActs::find(state, legal);
        let evidence = Evidence::collect(state, legal, &open, keep);
        Self { state, legal, evidence, open, nation: Default::default() }
    }

    pub(super) fn assess(&self, scenarios: &Scenarios<'_>, mut result: CertainResult) -> ContestAssessment {
        let own = self.evidence.about(result.constituency);
        let mut open_acts = Vec::new();
        let mut proof = None;
        let mut dispute = None;
        if result.is_decided() || names_anything(&result) {
            let places = self.list_places(scenarios, &result, false, Some(&self.nation[0]));
            match scenarios.prove(&result, &places.worlds) {
                Ok(_) if result.outcome == Outcome::TotalsOnly && !self.has_firm_totals(&result) => {}
                Ok(in_force) => match self.prove_with_open_acts(scenarios, &result) {
                    Ok(()) => proof = Some(in_force),
                    Err(leaves) => open_acts = leaves,
                },
                Err(unproven) => {
                    let challenge = Challenge { state: self.state, scenarios, result: &result, places: &places };
                    dispute = challenge.find_dispute(&unproven).map(|found| self.record(found, scenarios, &mut result));
                }
            }
        }
        if let Some(RuleCalculation::ClosedLists(allocation)) = &mut result.calculation {
            allocation.is_final &= proof.is_some();
        }
        ContestAssessment {
            standing: find_standing(proof, dispute.as_ref()),
            margin: find_margin(self.state, scenarios, &result),
            differences: sum_differences(scenarios, &own.questions),
            units_differing: own.units_differing,
            dispute,
            open_acts,
            result,
        }
    }

    /// Returns the places that a result depends on. `cache` keeps them if they are the whole nation's.
    fn list_places(
        &self,
        scenarios: &Scenarios<'_>,
        result: &CertainResult,
        has_open_acts: bool,
        cache: Option<&OnceCell<Rc<Places>>>,
    ) -> Rc<Places> {
        let none = OpenActs::default();
        let open = if has_open_acts { &self.open } else { &none };
        let Some(nation) = scenarios.nation() else {
            let mut places = Places::default();
            places.add(self.state, (scenarios, result), &self.evidence, open);
            return Rc::new(places);
        };
        let list_all = || {
            let mut places = Places::default();
            for (other, result) in nation.iter().map(|constituency| Scenarios::new(scenarios.units, constituency)) {
                places.add(self.state, (&other, &result), &self.evidence, open);
            }
            Rc::new(places)
        };
        cache.map_or_else(list_all, |cache| Rc::clone(cache.get_or_init(list_all)))
    }

    /// Proves the result again for each way in which the open acts may end.
    ///
    /// # Errors
    /// Returns the leaves of those acts.
    fn prove_with_open_acts(&self, scenarios: &Scenarios<'_>, result: &CertainResult) -> Result<(), Vec<u64>> {
        let all = self.state.definition().constituencies().iter().map(|one| one.number);
        let read = if scenarios.nation().is_some() { all.collect() } else { vec![result.constituency] };
        let leaves = self.open.concerning(self.state, &read);
        if leaves.is_empty() {
            return Ok(());
        }
        let is_proven = |scenarios: &Scenarios<'_>, result: &CertainResult, cache| {
            scenarios.prove(result, &self.list_places(scenarios, result, true, cache).worlds).is_ok()
        };
        let holds_under = |legal: &Legal| {
            let units = scenarios.units.under(legal);
            let (scenarios, other) = Scenarios::new(&units, scenarios.constituency);
            supports(&other, result) && is_proven(&scenarios, &other, None)
        };
        let holds = result.outcome != Outcome::TotalsOnly
            && is_proven(scenarios, result, Some(&self.nation[1]))
            && self.open.list_cases(self.state, self.legal, &read).is_some_and(|cases| cases.iter().all(holds_under));
        if holds { Ok(()) } else { Err(leaves) }
    }

    /// Returns whether the totals are complete, and differ from no claim by more than honest counts do.
    fn has_firm_totals(&self, result: &CertainResult) -> bool {
        let number = result.constituency;
        let is_slight = |question: &Question<'_>| match question.figure {
            Figure::Counts(counts) if !result.remote_counts.is_empty() => {
                let difference = ballots_counted_differently(&result.remote_counts, counts);
                is_slight_difference(difference, total(&result.remote_counts))
            }
            _ => false,
        };
        result.bound.total() == 0
            && self.state.unfiled_ballots(number) == 0
            && !self.evidence.about(number).needs_attention
            && remote::list_questions(self.state, number).iter().all(is_slight)
    }

    /// Adds a finding to the result, and returns its dispute with what the paper says.
    fn record(&self, finding: Finding, scenarios: &Scenarios<'_>, result: &mut CertainResult) -> Dispute {
        let Finding { mut dispute, doubts, open_seats } = finding;
        dispute.paper = paper::refute(scenarios, result, &self.evidence.about(result.constituency).board_counts);
        if dispute.paper.is_some() {
            dispute.step = Step::Recount;
        }
        result.doubts = doubts;
        if let Some(RuleCalculation::ClosedLists(allocation)) = &mut result.calculation {
            allocation.open_seats = open_seats;
        }
        dispute
    }
}

/// This is the only place that calls a result settled, and it takes a [`Proof`] to get there.
const fn find_standing(proof: Option<Proof>, dispute: Option<&Dispute>) -> Standing {
    match (proof, dispute) {
        (Some(_), _) => Standing::Settled,
        (None, Some(Dispute { paper: Some(_), .. })) => Standing::Refuted,
        (None, Some(_)) => Standing::Disputed,
        (None, None) => Standing::Incomplete,
    }
}
