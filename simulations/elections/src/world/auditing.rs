//! The paper audit: its plan, its dice and the boards' counts.

use super::truth::{Figures, size};
use super::{World, organisations};
use crate::invariants::Symptom;
use crate::oracle::Paper;
use crate::scenario::{CELL_MIN, MajorityOf, Party};
use crate::secrecy::Pile;
use crate::story::Edit;
use ed25519_dalek::SigningKey;
use std::collections::BTreeMap;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{AuditCount, AuditPlan, AuditSeed, BallotCondition};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::tally::{Outcome, certain_results};
use tamga_ledger::verdict::{Refusal, Verdict};

/// The outcome that an audit is asked to confirm, and the candidates in the running.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Question {
    outcome: Outcome,
    named: [bool; 3],
    struck: [bool; 3],
    excluded: [bool; 3],
}

/// An accepted plan, with what the simulator knew at the time.
#[derive(Debug, Clone)]
pub(crate) struct Plan {
    pub(crate) id: RecordId,
    pub(crate) constituency: u32,
    question: Question,
    stated: BTreeMap<UnitId, Figures>,
    /// The paper of the units that were annulled. No board counts them, so the audit relies on their protocols.
    pub(crate) annulled: BTreeMap<UnitId, Paper>,
    /// Whether a station had left out voters together with their ballots.
    pub(crate) has_omission: bool,
    /// Whether the ledger warned that the outcome was doubtful.
    pub(crate) was_doubtful: bool,
    /// A dishonest board's count, if it stays within the ballots of its unit.
    pub(crate) misstated: Option<(UnitId, Paper)>,
}

impl World<'_> {
    pub(super) fn plan_audit(&mut self, constituency: u32) {
        let cell = constituency as usize - 1;
        let law = self.law();
        let result = certain_results(self.state()).remove(cell);
        let is_named = |candidate| result.elected.iter().chain(&result.advancing).any(|one| one.position == candidate);
        let question = Question {
            outcome: result.outcome,
            named: [1, 2, 3].map(is_named),
            struck: [1, 2, 3].map(|candidate| law.strikes(constituency, candidate)),
            excluded: [1, 2, 3].map(|candidate| law.excludes(constituency, candidate)),
        };
        // The plan must be judged under the same acts as `result`.
        if self.state().legal_at(self.ledger.time_ms) != self.state().legal() {
            return;
        }
        let roll_ms = self.ledger.time_ms + 2_000;
        let body = AuditPlan { constituencies: vec![constituency], risk_limit_ppm: 50_000, roll_ms };
        let verdict = self.submit(Scope::Election, &self.quorum(), &body);
        let is_new = !self.plans.iter().any(|plan| plan.constituency == constituency && plan.question == question);
        if is_new && verdict == Verdict::Refused(Refusal::AuditExists) {
            self.violate(Symptom::PlanRejected, format!("the first plan for these candidates is {verdict}"));
        }
        if !verdict.is_accepted() {
            return;
        }
        let id = self.last_id();
        let has_ceiling = self.state().rules() >= 5;
        let annulled = self.units.iter().filter(|(unit, _)| law.annuls(**unit));
        self.plans.push(Plan {
            id,
            constituency,
            question,
            stated: self.units.iter().filter_map(|(unit, truth)| Some((*unit, truth.filed?.figures))).collect(),
            annulled: annulled.map(|(unit, truth)| (*unit, truth.excused_paper(cell, has_ceiling))).collect(),
            has_omission: self.units.values().any(|truth| truth.omits_voters(cell)),
            was_doubtful: !result.doubts.is_empty(),
            misstated: None,
        });
        self.ledger.time_ms = roll_ms;
        self.submit(
            Scope::Election,
            &self.quorum(),
            &AuditSeed { plan: id, dice: format!("{:020}", self.last_leaf()) },
        );
    }

    pub(super) fn count_audit(&mut self) {
        let board = organisations(if self.scenario.party == Party::Commission { &[2, 4] } else { &[1, 2] });
        for index in 0..self.plans.len() {
            for unit in self.scenario.units() {
                let cell = self.plans[index].constituency as usize - 1;
                if self.count_unit(index, unit, &board, self.units[&unit].figures()) == Some(true) {
                    self.publish_sum(unit, cell, &[Pile::Scanned, Pile::Unscanned]);
                }
            }
        }
    }

    /// Signs the dishonest board's count for the latest plan. For a hidden cell, the board claims a match.
    pub(super) fn misstate_count(&mut self, unit: UnitId, edits: &[Edit]) {
        let Some(index) = self.plans.len().checked_sub(1) else { return };
        let Some(stated) = self.plans[index].stated.get(&unit).copied() else { return };
        let cell = self.plans[index].constituency as usize - 1;
        let mut figures = stated.edit(self.scenario, unit.station, edits);
        let audit = self.state().paper_audit(&self.plans[index].id).unwrap();
        if audit.frozen.units.get(&unit).is_some_and(|frozen| frozen.counts.is_empty()) {
            figures.cells = stated.cells;
        }
        let ballots = size(&stated.cells[cell]).max(self.units[&unit].admitted[cell]);
        let is_within = size(&figures.cells[cell]) <= ballots;
        if self.count_unit(index, unit, &organisations(&[3, 4]), figures).is_some() && is_within {
            self.plans[index].misstated = Some((unit, figures.paper(cell)));
        }
    }

    /// Submits a board's count. Returns whether it showed counts, or `None` if it was not due or not accepted.
    fn count_unit(&mut self, index: usize, unit: UnitId, board: &[SigningKey], found: Figures) -> Option<bool> {
        let plan = &self.plans[index];
        let audit = self.state().paper_audit(&plan.id).filter(|audit| !audit.counts.contains_key(&unit))?;
        let is_shown = !audit.frozen.units.get(&unit)?.counts.is_empty();
        let cell = plan.constituency as usize - 1;
        let mut count = AuditCount {
            plan: plan.id,
            condition: BallotCondition::Intact as u8,
            counts: Vec::new(),
            mismatches: Vec::new(),
            line: if self.scenario.majority == Some(MajorityOf::Signatures) { found.signatures } else { 0 },
        };
        if !is_shown {
            count.mismatches.extend((plan.stated[&unit].cells[cell] != found.cells[cell]).then_some(plan.constituency));
        } else if size(&found.cells[cell]) >= CELL_MIN {
            count.counts = found.cells[cell].to_vec();
        } else {
            count.condition = BallotCondition::BallotsMissing as u8;
            count.line = 0;
        }
        self.submit(Scope::Unit(unit), board, &count).is_accepted().then_some(!count.counts.is_empty())
    }
}
