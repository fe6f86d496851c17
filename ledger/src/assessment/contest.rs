//! Decides a contest's standing. A proof settles it, a world with another outcome disputes it, and nothing else does
//! either.

use super::claim::Figure;
use super::declaration::find_other_declaration;
use super::dispute::{Challenge, Finding, names_anything, supports};
use super::evidence::{Evidence, EvidenceByGroup};
use super::fewest::find_fewest;
use super::open_acts::{list_concerning, list_weak_cancellations};
use super::places::{PlaceBuilder, Places, Premises};
use super::summary::{find_margin, sum_differences};
use super::unit::Question;
use super::{ContestAssessment, Dispute, Standing, Step, paper, remote, sample, total};
use crate::record::UnitId;
use crate::rules::parallel::is_slight_difference;
use crate::state::{Legal, State};
use crate::tally::counting::RuleCalculation;
use crate::tally::{CertainResult, Outcome, Proof, Scenarios, ballots_counted_differently};
use itertools::Itertools as _;
use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::rc::Rc;

/// The evidence and the open acts of one ledger, which all its contests share.
pub(super) struct Assessor<'a> {
    state: &'a State,
    evidence: Evidence<'a>,
    contests: BTreeMap<u32, EvidenceByGroup<'a>>,
    /// The places of all constituencies with lists under the acts in force, without and with the open acts.
    nation: [OnceCell<Rc<Places>>; 2],
    /// Whether to fill in [`Dispute::to_confirm`], which takes several more proofs.
    names_fewest: bool,
}

impl<'a> Assessor<'a> {
    pub(super) fn new(evidence: Evidence<'a>) -> Self {
        let contests = evidence.sort_by_constituency();
        Self { state: evidence.state, evidence, contests, nation: Default::default(), names_fewest: true }
    }

    /// Like [`new`](Self::new), for a caller that only reads the results.
    pub(super) fn for_results(evidence: Evidence<'a>) -> Self {
        Self { names_fewest: false, ..Self::new(evidence) }
    }

    fn about(&self, constituency: u32) -> &EvidenceByGroup<'a> {
        self.contests.get(&constituency).unwrap_or(const { &BTreeMap::new() })
    }

    pub(super) fn assess(&self, scenarios: &Scenarios<'_>, mut result: CertainResult) -> ContestAssessment {
        let own = self.about(result.constituency);
        let mut open = OpenQuestions::default();
        let mut proof = None;
        let mut dispute = None;
        let is_list_open = super::exports::awaits_complete_list(self.state, scenarios, &result);
        if result.is_decided() || names_anything(&result) {
            let places = self.list_places(scenarios, &result, &Premises::default(), Some(&self.nation[0]));
            match scenarios.prove(&result, &places.worlds) {
                Ok(_) if is_list_open => {}
                Ok(_) if result.outcome == Outcome::TotalsOnly && !self.has_firm_totals(&result) => {}
                Ok(in_force) => {
                    open = self.find_open_acts(scenarios, &result);
                    proof = open.acts.is_empty().then_some(in_force);
                }
                Err(unproven) => {
                    let challenge = Challenge { state: self.state, scenarios, result: &result, places: &places };
                    let found = challenge.find_dispute(&unproven);
                    dispute = found.map(|found| self.record(found, scenarios, &places, &mut result));
                }
            }
            if dispute.is_none()
                && let Some((found, cause)) = sample::find_dispute(self.evidence, &result)
            {
                proof = None;
                open = OpenQuestions::default();
                dispute = Some(found);
                result.doubts = vec![cause];
            }
        }
        result.is_list_open = is_list_open && dispute.is_none() && names_anything(&result);
        if let Some(RuleCalculation::ClosedLists(allocation)) = &mut result.calculation {
            allocation.is_final &= proof.is_some();
        }
        result.other_declaration = find_other_declaration(self.state, self.evidence.legal, &result);
        ContestAssessment {
            standing: find_standing(proof.filter(|_| result.other_declaration.is_none()), dispute.as_ref()),
            margin: find_margin(self.state, scenarios, &result),
            differences: sum_differences(scenarios, self.evidence, own),
            units_differing: own.values().map(|part| part.units_differing).sum(),
            dispute,
            open_acts: open.acts,
            to_endorse: open.to_endorse,
            without_open_acts: None,
            result,
        }
    }

    /// Returns the places that a result depends on. `cache` keeps them if they are the whole nation's. It must be
    /// `None` unless `scenarios` is under the acts in force, and then nothing is kept.
    fn list_places(
        &self,
        scenarios: &Scenarios<'_>,
        result: &CertainResult,
        premises: &Premises,
        cache: Option<&OnceCell<Rc<Places>>>,
    ) -> Rc<Places> {
        let add = |places: &mut Places, scenarios: &Scenarios<'_>, result: &CertainResult| {
            let own = self.about(result.constituency);
            let builder = PlaceBuilder { scenarios, evidence: self.evidence, own, premises };
            places.add(&builder, result, cache.is_some());
        };
        let Some(nation) = scenarios.nation() else {
            let mut places = Places::default();
            add(&mut places, scenarios, result);
            return Rc::new(places);
        };
        let list_all = || {
            let mut places = Places::default();
            for (other, result) in nation.iter().map(|constituency| Scenarios::new(scenarios.units, constituency)) {
                add(&mut places, &other, &result);
            }
            Rc::new(places)
        };
        let cache = cache.filter(|_| premises.confirmed.is_empty());
        cache.map_or_else(list_all, |cache| Rc::clone(cache.get_or_init(list_all)))
    }

    /// Returns the acts that keep a proven result from being settled.
    fn find_open_acts(&self, scenarios: &Scenarios<'_>, result: &CertainResult) -> OpenQuestions {
        let all = self.state.definition().constituencies().iter().map(|one| one.number);
        let read = if scenarios.nation().is_some() { all.collect() } else { vec![result.constituency] };
        let acts = self.prove_with_open_acts(scenarios, result, &read).err().unwrap_or_default();
        OpenQuestions { to_endorse: list_weak_cancellations(self.evidence, &acts), acts }
    }

    /// Proves the result again for each way in which the open acts may end.
    ///
    /// # Errors
    /// Returns the leaves of those acts.
    fn prove_with_open_acts(
        &self,
        scenarios: &Scenarios<'_>,
        result: &CertainResult,
        read: &[u32],
    ) -> Result<(), Vec<u64>> {
        let Evidence { state, legal, open, .. } = self.evidence;
        let leaves = list_concerning(self.evidence, read);
        if leaves.is_empty() {
            return Ok(());
        }
        let premises = Premises { has_open_acts: true, ..Premises::default() };
        let is_proven = |scenarios: &Scenarios<'_>, result: &CertainResult, cache| {
            scenarios.prove(result, &self.list_places(scenarios, result, &premises, cache).worlds).is_ok()
        };
        let holds_under = |legal: &Legal| {
            let units = scenarios.units.under(legal);
            let (scenarios, other) = Scenarios::new(&units, scenarios.constituency);
            supports(&other, result) && is_proven(&scenarios, &other, None)
        };
        let holds = result.outcome != Outcome::TotalsOnly
            && is_proven(scenarios, result, Some(&self.nation[1]))
            && open.list_cases(state, legal, read).is_some_and(|cases| cases.iter().all(holds_under));
        if holds { Ok(()) } else { Err(leaves) }
    }

    /// Returns whether the totals are complete, and differ from no claim by more than honest counts do.
    fn has_firm_totals(&self, result: &CertainResult) -> bool {
        let number = result.constituency;
        let is_slight = |question: &Question| match question.figure() {
            Figure::Counts(counts) if !result.remote_counts.is_empty() => {
                let difference = ballots_counted_differently(&result.remote_counts, counts);
                is_slight_difference(difference, total(&result.remote_counts))
            }
            _ => false,
        };
        result.bound.total() == 0
            && super::exports::count_unfiled(self.state, number, self.evidence.open.cutoff) == 0
            && !self.about(number).values().any(|part| part.needs_attention)
            && remote::list_questions(self.evidence, number).iter().all(is_slight)
            && remote::find_changed_visitors(self.evidence, number, false).is_none()
    }

    /// Adds a finding to the result, and returns its dispute with what the paper says.
    fn record(
        &self,
        finding: Finding,
        scenarios: &Scenarios<'_>,
        places: &Places,
        result: &mut CertainResult,
    ) -> Dispute {
        let Finding { mut dispute, doubts, open_seats } = finding;
        let counted = self.about(result.constituency).values().flat_map(|part| &part.board_counts).collect_vec();
        dispute.paper = paper::refute(scenarios, result, &counted);
        if self.names_fewest {
            dispute.to_confirm = self.find_units_to_confirm(&dispute, scenarios, places, result);
        }
        if dispute.paper.is_some() {
            dispute.step = if dispute.to_confirm.is_empty() { Step::Recount } else { Step::Confirm };
        }
        result.doubts = doubts;
        if let Some(RuleCalculation::ClosedLists(allocation)) = &mut result.calculation {
            allocation.open_seats = open_seats;
        }
        dispute
    }

    fn find_units_to_confirm(
        &self,
        dispute: &Dispute,
        scenarios: &Scenarios<'_>,
        places: &Places,
        result: &CertainResult,
    ) -> Vec<UnitId> {
        // A unit that no failing world blames can still prevent the proof.
        let stakes = places.groups.values().flatten().flat_map(|group| &group.stakes);
        let in_doubt = stakes.filter(|stake| stake.step == Step::Confirm && !stake.causes.is_empty());
        let candidates = dispute.list_due_confirmations().into_iter().chain(in_doubt.filter_map(|stake| stake.unit));
        find_fewest(&candidates.unique().collect_vec(), |confirmed| {
            let premises = Premises { confirmed: confirmed.clone(), ..Premises::default() };
            let places = self.list_places(scenarios, result, &premises, Some(&self.nation[0]));
            let challenge = Challenge { state: self.state, scenarios, result, places: &places };
            match scenarios.prove(result, &places.worlds) {
                Ok(_) => true,
                Err(unproven) => !result.is_decided() && challenge.find_dispute(&unproven).is_none(),
            }
        })
    }
}

/// The acts that keep a result from being settled.
#[derive(Default)]
struct OpenQuestions {
    acts: Vec<u64>,
    to_endorse: Vec<u64>,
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
