//! The results as published, if the papers are right, and if their stations are annulled.
//!
//! Each is an ordinary [`Results`], so nothing is counted or judged here. This file only chooses what to suppose, and
//! compares the answers.

use super::paper::{ExaminedPaper, Finding};
use crate::court::influence::{has_same_outcome, is_exact};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use tamga_labels::assessment::{ContestEvidence, EvidenceSummary};
use tamga_ledger::assessment::Standing;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::record::UnitId;
use tamga_ledger::results::{CompletePaper, Results, Supposition};
use tamga_ledger::state::State;
use tamga_ledger::tally::{CertainResult, Outcome};

/// The effect of the paper protocols on the outcome, if they are right.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Effect {
    /// A paper cannot be right.
    Impossible,
    /// Another outcome would be certain.
    Changes,
    /// The outcome would depend on unknown or disputed figures, or on which of two papers is right.
    Undecided,
    Unchanged,
}

/// The supposition behind one set of results.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Premise {
    Published,
    /// Every paper that is not omitted is right.
    Papers,
    /// The same, but of its unit's conflicting papers, the one with this index is right.
    OnePaper(usize),
    Annulled,
}

/// One constituency's official result under one premise, as `tamga results` would give it.
#[derive(Debug, Clone, Serialize)]
pub(super) struct ContestResult {
    #[serde(flatten)]
    pub(super) result: CertainResult,
    standing: Standing,
    #[serde(skip)]
    pub(super) evidence: ContestEvidence,
}

impl ContestResult {
    fn list(results: &Results, definition: &Definition) -> Vec<Self> {
        let contests = results.official(definition).zip(EvidenceSummary::from(results).contests);
        contests
            .map(|(result, evidence)| Self { result: result.into_owned(), standing: evidence.standing, evidence })
            .collect()
    }

    /// Returns whether the ledger names no winner yet, whatever the counts are.
    pub(super) fn is_withheld(&self) -> bool {
        self.result.is_list_open || !self.evidence.open_acts.is_empty()
    }

    /// Returns whether something other than uncounted ballots could change the outcome.
    pub(super) fn is_in_doubt(&self) -> bool {
        // A tie has no proof, so any unanswered difference may break it.
        let is_fragile = self.result.outcome == Outcome::Tied && self.evidence.units_differing > 0;
        self.is_withheld() || self.standing >= Standing::Disputed || is_fragile
    }

    fn is_firm(&self) -> bool {
        is_exact(&self.result) && !self.is_in_doubt()
    }
}

/// One constituency's result under each premise.
#[derive(Debug, Serialize)]
pub(super) struct ContestOutcomes {
    published: ContestResult,
    /// `None` if every paper is omitted, or if conflicting papers lead to different outcomes. If they lead to the same
    /// one, these are the counts with the first of them.
    if_papers_right: Option<ContestResult>,
    /// The result with each paper that conflicts with another, in the order of [`Outcomes::conflicting_papers`].
    if_each_right: Vec<ContestResult>,
    if_annulled: ContestResult,
    /// Whether a paper has ballots for the constituency, or a supposition changes its outcome.
    #[serde(skip)]
    pub(super) is_affected: bool,
}

impl ContestOutcomes {
    fn new(
        published: ContestResult,
        supposed: Vec<ContestResult>,
        if_annulled: ContestResult,
        is_served: bool,
    ) -> Self {
        let differs = |other: &ContestResult| {
            !has_same_outcome(&published.result, &other.result) || published.is_in_doubt() != other.is_in_doubt()
        };
        let is_affected = is_served || supposed.iter().chain([&if_annulled]).any(differs);
        let first = supposed.first();
        let common = first.filter(|first| supposed.iter().all(|other| has_same_outcome(&first.result, &other.result)));
        let if_papers_right = common.cloned();
        let if_each_right = if supposed.len() > 1 { supposed } else { Vec::new() };
        Self { published, if_papers_right, if_each_right, if_annulled, is_affected }
    }

    /// Returns the results in the order of [`Outcomes::premises`].
    pub(super) fn results(&self) -> Vec<&ContestResult> {
        [&self.published].into_iter().chain(self.list_supposed()).chain([&self.if_annulled]).collect()
    }

    fn list_supposed(&self) -> &[ContestResult] {
        if self.if_each_right.is_empty() { self.if_papers_right.as_slice() } else { &self.if_each_right }
    }

    fn is_changed(&self, supposed: &ContestResult) -> bool {
        !has_same_outcome(&self.published.result, &supposed.result)
    }

    /// Returns whether papers of one unit lead to different outcomes.
    pub(super) const fn depends_on_conflict(&self) -> bool {
        self.if_papers_right.is_none() && !self.if_each_right.is_empty()
    }

    fn find_effect(&self) -> Effect {
        let supposed = self.list_supposed();
        match supposed.iter().filter(|one| self.is_changed(one)).count() {
            _ if !self.is_affected => Effect::Unchanged,
            _ if !supposed.iter().all(ContestResult::is_firm) => Effect::Undecided,
            0 => Effect::Unchanged,
            changed if changed == supposed.len() => Effect::Changes,
            _ => Effect::Undecided,
        }
    }
}

/// Every constituency's results.
#[derive(Debug, Serialize)]
pub(super) struct Outcomes {
    pub(super) effect: Effect,
    /// The codes of the stations that are supposed to be annulled: those whose papers do not agree, or else all.
    pub(super) annulled_stations: Vec<String>,
    /// The indexes of the papers that another paper of their unit contradicts.
    conflicting_papers: Vec<usize>,
    /// The constituencies, starting with those whose outcome the papers change.
    pub(super) constituencies: Vec<ContestOutcomes>,
    #[serde(skip)]
    pub(super) premises: Vec<Premise>,
}

/// Each unit's distinct papers that can be right, with their indexes.
type Claims<'a> = BTreeMap<UnitId, Vec<(usize, &'a CompletePaper)>>;

impl Outcomes {
    pub(super) fn new(papers: &[ExaminedPaper], state: &State) -> Self {
        let definition = state.definition();
        let claims = list_claims(papers);
        let conflicts = claims.values().filter(|own| own.len() > 1);
        let conflicting_papers: Vec<usize> = conflicts.flatten().map(|(index, _)| *index).collect();
        let has_omissions = papers.iter().any(|paper| paper.omission.is_some());
        let mut premises: Vec<Premise> = conflicting_papers.iter().copied().map(Premise::OnePaper).collect();
        if premises.is_empty() && !(has_omissions && claims.is_empty()) {
            premises.push(Premise::Papers);
        }
        let list = |results: Results| ContestResult::list(&results, definition).into_iter();
        let mut supposed: Vec<_> = premises.iter().map(|one| list(suppose_papers(&claims, *one, state))).collect();

        let all_agree = papers.iter().all(|paper| paper.finding == Finding::Agrees);
        let disputed = papers.iter().filter(|paper| all_agree || paper.finding != Finding::Agrees);
        let stations: BTreeSet<u32> = disputed.map(|paper| paper.unit().station).collect();
        let mut annulment = Supposition::new(state);
        stations.iter().for_each(|station| annulment.annul(*station));

        let homes = papers.iter().map(|paper| definition.shown_constituency(paper.unit().station));
        let served: BTreeSet<u32> =
            homes.chain(papers.iter().flat_map(|paper| paper.figures.hidden_ballots.keys().copied())).collect();
        let mut constituencies = Vec::new();
        for (published, if_annulled) in list(Results::new(state)).zip(list(annulment.results())) {
            let is_served = served.contains(&published.result.constituency);
            let supposed = supposed.iter_mut().filter_map(Iterator::next).collect();
            constituencies.push(ContestOutcomes::new(published, supposed, if_annulled, is_served));
        }
        constituencies.sort_by_key(|one| !one.list_supposed().iter().any(|supposed| one.is_changed(supposed)));

        let has_effect = |effect: Effect| constituencies.iter().any(|one| one.find_effect() == effect);
        let effect = if papers.iter().any(ExaminedPaper::is_impossible) {
            Effect::Impossible
        } else if has_omissions {
            Effect::Undecided
        } else {
            [Effect::Changes, Effect::Undecided].into_iter().find(|one| has_effect(*one)).unwrap_or(Effect::Unchanged)
        };
        premises.insert(0, Premise::Published);
        premises.push(Premise::Annulled);
        let annulled_stations = stations.iter().map(|station| definition.station_code(*station)).collect();
        Self { effect, annulled_stations, conflicting_papers, constituencies, premises }
    }

    /// Iterates over the constituencies that the papers affect.
    pub(super) fn affected<'a>(
        &'a self,
        definition: &'a Definition,
    ) -> impl Iterator<Item = (&'a Constituency, &'a ContestOutcomes)> {
        let affected = self.constituencies.iter().filter(|one| one.is_affected);
        affected.filter_map(|one| Some((definition.constituency(one.published.result.constituency)?, one)))
    }
}

fn list_claims(papers: &[ExaminedPaper]) -> Claims<'_> {
    let mut claims = Claims::new();
    for (index, paper) in papers.iter().enumerate() {
        let Some(supposed) = &paper.supposed else { continue };
        let own = claims.entry(paper.unit()).or_default();
        if own.iter().all(|(_, other)| *other != supposed) {
            own.push((index, supposed));
        }
    }
    claims.values_mut().for_each(|own| own.sort_by_key(|(index, _)| papers[*index].copy));
    claims
}

/// Computes the results if the papers are right. The conflicts that `premise` does not decide stay open, so a result is
/// only settled if it holds however they end.
fn suppose_papers(claims: &Claims<'_>, premise: Premise, state: &State) -> Results {
    let mut supposition = Supposition::new(state);
    for own in claims.values() {
        let chosen = own.iter().find(|(index, _)| premise == Premise::OnePaper(*index));
        let copies = chosen.map_or(&own[..], std::slice::from_ref);
        supposition.accept_one_of(&copies.iter().map(|(_, paper)| *paper).collect::<Vec<_>>());
    }
    supposition.results()
}
