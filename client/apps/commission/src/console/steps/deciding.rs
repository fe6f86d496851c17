//! The steps that would decide an open seat. They are due, and no seal is due before them.

use super::super::names::abbreviate;
use super::{Planner, Step, hide_spares};
use std::collections::{BTreeMap, BTreeSet};
use tamga_labels::places::unit_codes;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Stage;
use tamga_ledger::record::{Scope, UnitId};
use tamga_words::Language;
use tamga_workflows::open_seats::{DecidingStep, OpenContest, list_open_contests};

pub(in super::super) const fn title(step: DecidingStep, definition: &Definition, language: Language) -> &'static str {
    match step {
        DecidingStep::Protocol if definition.is_protocols_only() => language.say("Publish the protocols"),
        DecidingStep::Protocol => language.say("Stations send their protocols"),
        DecidingStep::RecountOrder => language.say("Order a recount"),
        DecidingStep::Confirmation => language.say("Confirm a protocol"),
        DecidingStep::Proof => language.say("Stations prove their hidden counts again"),
        DecidingStep::Release => language.say("Open the totals of hidden counts"),
        DecidingStep::FurtherSum => language.say("Order a further sum"),
        DecidingStep::Lot => language.say("Record a drawing of lots"),
        DecidingStep::Decision => language.say("Declare the winners"),
    }
}

/// Returns the path of the form for a step that is an act about a whole constituency.
pub(in super::super) const fn find_form(step: DecidingStep) -> Option<&'static str> {
    match step {
        DecidingStep::FurtherSum => Some("/acts/new/open-sum"),
        DecidingStep::Lot => Some("/acts/new/lot"),
        DecidingStep::Decision => Some("/acts/new/elect"),
        _ => None,
    }
}

impl Planner<'_> {
    /// Inserts the deciding steps before the first of the steps that need an outcome.
    pub(super) fn add_deciding_steps(self, steps: &mut Vec<Step>) {
        let state = self.state;
        if state.seal(Stage::Archive).is_some() {
            return;
        }
        let open = list_open_contests(state, &state.legal_at(self.now_ms), self.contests);
        let mut by_step = BTreeMap::<DecidingStep, Vec<&OpenContest<'_>>>::new();
        for contest in &open {
            contest.steps.keys().for_each(|step| by_step.entry(*step).or_default().push(contest));
        }
        let later: &[&str] = match state.seal(Stage::Results) {
            Some(_) => &["second-round", "seal-archive"],
            None => &["tables", "paper-audit", "appeals"],
        };
        for (kind, contests) in by_step {
            let step = self.plan_deciding_step(kind, &contests);
            // A routine step that is still pending keeps its turn: the totals must wait for protocols and complaints.
            if steps.iter().any(|other| other.id == step.id && !other.is_done && !other.is_optional) {
                continue;
            }
            steps.retain(|other| other.id != step.id);
            let index = steps.iter().position(|other| later.contains(&other.id)).unwrap_or(steps.len());
            steps.insert(index, step);
        }
    }

    fn plan_deciding_step(self, kind: DecidingStep, contests: &[&OpenContest<'_>]) -> Step {
        let Self { state, language, .. } = self;
        let definition = state.definition();
        let (id, path) = match kind {
            DecidingStep::Protocol => ("protocols", Some(if definition.is_protocols_only() { "/import" } else { "" })),
            DecidingStep::RecountOrder => ("recount", Some("/acts/new/recount")),
            DecidingStep::Confirmation => ("confirm", Some("/acts/new/confirm")),
            DecidingStep::Proof => ("proofs", None),
            DecidingStep::Release => ("totals", Some("/requests")),
            DecidingStep::FurtherSum => ("further-sum", find_form(kind)),
            DecidingStep::Lot => ("lot", find_form(kind)),
            DecidingStep::Decision => ("decision", find_form(kind)),
        };
        let units: BTreeSet<UnitId> =
            contests.iter().filter_map(|one| one.steps.get(&kind)).flatten().copied().collect();
        let units = hide_spares(state, units.into_iter().filter(|_| kind <= DecidingStep::Proof).collect());
        let place = match (kind, &units[..], contests) {
            (DecidingStep::RecountOrder, [unit], _) => Some(Scope::Station(unit.station)),
            (DecidingStep::Confirmation, [unit], _) => Some(Scope::Unit(*unit)),
            (DecidingStep::FurtherSum, _, [contest]) => Some(Scope::Constituency(contest.result.constituency)),
            _ => None,
        };
        let mut hints: Vec<String> = contests.iter().map(|contest| contest.describe(definition, language)).collect();
        if !units.is_empty() {
            hints.push(format!("{}: {}", language.say("Stations"), abbreviate(&unit_codes(definition, &units))));
        }
        hints.extend(kind.explain(state, language).map(str::to_owned));
        let command = (kind == DecidingStep::Proof).then_some("tamga record draft proof");
        Step { is_urgent: true, path, place, command, ..Step::new(id, title(kind, definition, language), hints) }
    }
}
