//! The steps that end a dispute, or close an open act. They are due, and no seal is due before them.

use super::super::names::abbreviate;
use super::{Planner, Step};
use std::collections::BTreeSet;
use tamga_labels::places::unit_codes;
use tamga_ledger::assessment::ContestAssessment;
use tamga_ledger::kinds::Stage;
use tamga_ledger::record::UnitId;
use tamga_words::say;

/// Returns the units whose confirmation is due in any dispute, in ascending order.
pub(in super::super) fn list_due_confirmations(contests: &[ContestAssessment]) -> Vec<UnitId> {
    let disputes = contests.iter().filter_map(|contest| contest.dispute.as_ref());
    disputes.flat_map(|dispute| dispute.list_due_confirmations()).collect::<BTreeSet<_>>().into_iter().collect()
}

impl Planner<'_> {
    /// Inserts the steps before the first of those that need a settled outcome.
    pub(super) fn add_dispute_steps(self, steps: &mut Vec<Step>) {
        if self.state.seal(Stage::Archive).is_some() {
            steps.extend(self.plan_endorsements().map(|step| Step { is_urgent: true, ..step }));
            return;
        }
        let later: &[&str] = match self.state.seal(Stage::Results) {
            Some(_) => &["second-round", "seal-archive"],
            None => &["paper-audit", "appeals"],
        };
        let index = steps.iter().position(|step| later.contains(&step.id)).unwrap_or(steps.len());
        let due = [self.plan_confirmations(), self.plan_endorsements()].into_iter().flatten();
        steps.splice(index..index, due.map(|step| Step { is_urgent: true, ..step }));
    }

    fn plan_confirmations(self) -> Option<Step> {
        let Self { state, language, .. } = self;
        let units = list_due_confirmations(self.contests);
        units.first()?;
        let stations = format!("{}: {}", language.say("Stations"), abbreviate(&unit_codes(state.definition(), &units)));
        let step = Step::new("confirm-disputed", language.say("Confirm the protocols in dispute"), [stations]);
        Some(step.with_page("/acts/new/confirm-disputed"))
    }

    fn plan_endorsements(self) -> Option<Step> {
        let Self { state, language, .. } = self;
        let leaves: BTreeSet<u64> = self.contests.iter().flat_map(|contest| &contest.to_endorse).copied().collect();
        leaves.first()?;
        let hints = leaves.into_iter().map(|leaf| match state.acts().iter().find(|act| act.leaf == leaf) {
            Some(one) => say!(language, "Act {number}: record {id}", number = one.act.number, id = one.id),
            None => say!(language, "Entry {leaf}, which ends an export's claim. Its page shows the record's id.", leaf),
        });
        let step =
            Step::new("endorse", language.say("Have a second organisation endorse the commission's acts"), hints);
        Some(step.with_command("tamga record draft act confirm --endorse"))
    }
}
