//! The paper audit: its plan, its dice and the boards' counts.

use super::truth::Figures;
use super::{World, organisations};
use crate::invariants::Symptom;
use crate::oracle::Paper;
use crate::scenario::{CELL_MIN, MajorityOf, Party};
use crate::secrecy::Pile;
use crate::story::{Edit, size};
use ed25519_dalek::SigningKey;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{
    AuditCount, AuditMethod, AuditPlan, AuditSeed, BallotCondition, BettingPlan, Delegation, PileCount,
};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::PaperAudit;
use tamga_ledger::tally::{CertainResult, Outcome};
use tamga_ledger::testing::certain_results;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_test_election as kit;
use tamga_test_election::founding::organisation_name;

/// The outcome that an audit is asked to confirm, and the candidates in the running.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Question {
    outcome: Outcome,
    named: [bool; 5],
    struck: [bool; 5],
    excluded: [bool; 5],
}

/// One constituency of an accepted plan, with what the simulator knew at the time.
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
    pub(crate) has_false_count: bool,
    /// Whether the ledger warned that the outcome was doubtful.
    pub(crate) was_doubtful: bool,
    /// The false counts that stay within the ballots of their units, whether by a slip or by a dishonest board.
    misstated: BTreeMap<UnitId, Paper>,
    /// The units that an honest board has counted correctly, without finding more than the unit stated or admitted.
    truly_counted: BTreeSet<UnitId>,
}

/// The people who sign a count. Under a plan with a method, each board has delegated keys of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Board {
    First,
    Second,
    Dishonest,
}

impl World<'_> {
    pub(super) fn plan_audit(&mut self, constituency: u32, method: Option<AuditMethod>, covers_all: bool) {
        let method = match self.state().rules() {
            ..5 => None,
            5 => method,
            _ => method.or(Some(AuditMethod::new(1_000_000, 0, 0))),
        };
        // The plan must be judged under the same acts as `results`.
        if self.state().legal_at(self.ledger.time_ms) != self.state().legal() {
            return;
        }
        let results = certain_results(self.state());
        let roll_ms = self.ledger.time_ms + 2_000;
        let mut planned = &results[..];
        let is_joint = covers_all && method.is_some() && results.len() > 1;
        if !is_joint || !self.submit_plan(planned, method, roll_ms).is_accepted() {
            planned = std::slice::from_ref(&results[constituency as usize - 1]);
            let question = self.question(&planned[0]);
            let verdict = self.submit_plan(planned, method, roll_ms);
            let is_new = !self.plans.iter().any(|plan| plan.constituency == constituency && plan.question == question);
            if is_new && verdict == Verdict::Refused(Refusal::AuditExists) {
                self.violate(Symptom::PlanRejected, format!("the first plan for these candidates is {verdict}"));
            }
            if !verdict.is_accepted() {
                return;
            }
        }
        let id = self.last_id();
        planned.iter().for_each(|result| self.remember_plan(id, result));
        self.ledger.time_ms = roll_ms;
        self.submit(
            Scope::Election,
            &self.quorum(),
            &AuditSeed { plan: id, dice: format!("{:020}", self.last_leaf()) },
        );
    }

    fn submit_plan(&mut self, results: &[CertainResult], method: Option<AuditMethod>, roll_ms: u64) -> Verdict {
        let constituencies = results.iter().map(|result| result.constituency).collect();
        let plan = AuditPlan { constituencies, risk_limit_ppm: 50_000, roll_ms };
        match method {
            Some(method) => self.submit(Scope::Election, &self.quorum(), &BettingPlan::new(plan, method)),
            None => self.submit(Scope::Election, &self.quorum(), &plan),
        }
    }

    fn question(&self, result: &CertainResult) -> Question {
        let law = self.law();
        let is_named = |candidate| result.elected.iter().chain(&result.advancing).any(|one| one.position == candidate);
        Question {
            outcome: result.outcome,
            named: [1, 2, 3, 4, 5].map(is_named),
            struck: [1, 2, 3, 4, 5].map(|candidate| law.strikes(result.constituency, candidate)),
            excluded: [1, 2, 3, 4, 5].map(|candidate| law.excludes(result.constituency, candidate)),
        }
    }

    fn remember_plan(&mut self, id: RecordId, result: &CertainResult) {
        let cell = result.constituency as usize - 1;
        let law = self.law();
        let has_ceiling = self.state().rules() >= 5;
        let annulled = self.units.iter().filter(|(unit, _)| law.annuls(**unit));
        let plan = Plan {
            id,
            constituency: result.constituency,
            question: self.question(result),
            stated: self.units.iter().filter_map(|(unit, truth)| Some((*unit, truth.filed?.figures))).collect(),
            annulled: annulled.map(|(unit, truth)| (*unit, truth.excused_paper(cell, has_ceiling))).collect(),
            has_omission: self.units.values().any(|truth| truth.omits_voters(cell)),
            was_doubtful: self.state().rules() < 5 && !result.doubts.is_empty(),
            has_false_count: false,
            misstated: BTreeMap::new(),
            truly_counted: BTreeSet::new(),
        };
        self.plans.push(plan);
    }

    /// Returns the false counts that the audit may rely on. A true count of the same pile leaves no such excuse, unless
    /// an ordered recount has since chosen between the two.
    pub(crate) fn standing_misstatements(&self, plan: &Plan) -> Vec<(UnitId, Paper)> {
        let is_recounted = |unit: UnitId| self.units[&unit].filed.is_some_and(|filed| filed.order.is_some());
        let misstated = plan.misstated.iter().map(|(unit, paper)| (*unit, *paper));
        misstated.filter(|(unit, _)| !plan.truly_counted.contains(unit) || is_recounted(*unit)).collect()
    }

    pub(crate) fn count_audit(&mut self) {
        for index in 0..self.plans.len() {
            for unit in self.scenario.units() {
                if self.times_counted(index, unit) == 0 {
                    self.count_truly(index, unit, Board::First);
                }
            }
        }
    }

    pub(super) fn count_again(&mut self, unit: UnitId) {
        for index in 0..self.plans.len() {
            if self.times_counted(index, unit) == 1 && self.count_truly(index, unit, Board::Second) {
                self.coverage.count("audit counts", "second");
            }
        }
    }

    /// Has an honest board count a unit without error. Returns whether the count was accepted.
    fn count_truly(&mut self, index: usize, unit: UnitId, board: Board) -> bool {
        let found = self.units[&unit].figures();
        let Some(has_counts) = self.count_unit(index, unit, board, found) else { return false };
        let plan = &self.plans[index];
        let cell = plan.constituency as usize - 1;
        let signatures_max = plan.stated[&unit].signatures.max(self.units[&unit].admitted[cell]);
        if self.is_within_unit(index, unit, found) && found.signatures <= signatures_max {
            self.plans[index].truly_counted.insert(unit);
        }
        if has_counts {
            self.publish_sum(unit, cell, &[Pile::Scanned, Pile::Unscanned]);
        }
        true
    }

    pub(super) fn miscount(&mut self, unit: UnitId, slip: Edit) {
        let Some(index) = self.plans.len().checked_sub(1) else { return };
        let found = self.units[&unit].figures().edit(self.scenario, unit.station, &[slip]);
        if self.times_counted(index, unit) == 0 && self.count_falsely(index, unit, Board::First, found) {
            self.coverage.count("audit counts", "with a slip");
        }
    }

    /// Signs the dishonest board's count for the latest plan. For a hidden cell, the board claims a match.
    pub(super) fn misstate_count(&mut self, unit: UnitId, edits: &[Edit]) {
        let Some(index) = self.plans.len().checked_sub(1) else { return };
        let Some(stated) = self.plans[index].stated.get(&unit).copied() else { return };
        let mut figures = stated.edit(self.scenario, unit.station, edits);
        if !self.is_shown(index, unit) {
            figures.cells = stated.cells;
        }
        // The invariant excuses one false count for each pile.
        if !self.plans[index].misstated.contains_key(&unit) {
            self.count_falsely(index, unit, Board::Dishonest, figures);
        }
    }

    fn count_falsely(&mut self, index: usize, unit: UnitId, board: Board, figures: Figures) -> bool {
        let is_accepted = self.count_unit(index, unit, board, figures).is_some();
        self.plans[index].has_false_count |= is_accepted;
        if is_accepted && self.is_within_unit(index, unit, figures) {
            let plan = &mut self.plans[index];
            plan.misstated.insert(unit, figures.paper(plan.constituency as usize - 1));
        }
        is_accepted
    }

    /// Has the dishonest party copy the protocols of the units that it was not sent to. Nothing excuses such a count.
    pub(super) fn count_others(&mut self) {
        let Some(index) = self.plans.len().checked_sub(1) else { return };
        if self.audit(index).method.is_none() {
            return;
        }
        for (unit, stated) in self.plans[index].stated.clone() {
            if self.scenario.party != Party::Board(unit) {
                self.count_unit(index, unit, Board::Dishonest, stated);
            }
        }
    }

    fn audit(&self, index: usize) -> &PaperAudit {
        self.state().paper_audit(&self.plans[index].id).unwrap()
    }

    fn times_counted(&self, index: usize, unit: UnitId) -> usize {
        self.audit(index).counts_of(unit, self.plans[index].constituency).count()
    }

    fn is_shown(&self, index: usize, unit: UnitId) -> bool {
        self.audit(index).frozen.units.get(&unit).is_some_and(|frozen| frozen.shown == self.plans[index].constituency)
    }

    /// Returns whether `found` has no more ballots than the unit stated or admitted.
    fn is_within_unit(&self, index: usize, unit: UnitId, found: Figures) -> bool {
        let plan = &self.plans[index];
        let cell = plan.constituency as usize - 1;
        size(&found.cells[cell]) <= size(&plan.stated[&unit].cells[cell]).max(self.units[&unit].admitted[cell])
    }

    /// Returns the organisations that a board's two members work for.
    fn organisations_of(&self, board: Board) -> [u32; 2] {
        match (board, self.scenario.party) {
            (Board::Dishonest, Party::Commission) => [1, 1],
            (Board::Dishonest, Party::Observer) => [3, 3],
            (Board::Dishonest, _) => [3, 4],
            (_, Party::Commission) => [2, 4],
            _ => [1, 2],
        }
    }

    /// Returns a board's delegated keys, after registering them if they are new. A dishonest board is assigned only its
    /// own unit.
    fn equip(&mut self, board: Board) -> Vec<SigningKey> {
        let units = match (board, self.scenario.party) {
            (Board::Dishonest, Party::Board(own)) => vec![own],
            _ => self.scenario.units(),
        };
        let keys = [0, 1].map(|member| kit::key(40_000 + 2 * board as u32 + member));
        for (key, organisation) in keys.iter().zip(self.organisations_of(board)) {
            if !self.is_valid(key) {
                let grants = vec![self.ledger.delegated_grant(organisation, key, &units)];
                let delegation = Delegation::new(organisation_name(organisation), grants);
                self.submit(Scope::Election, &organisations(&[organisation]), &delegation);
            }
        }
        keys.to_vec()
    }

    /// Submits a board's count. Returns whether it showed counts, or `None` if it was not due or not accepted.
    fn count_unit(&mut self, index: usize, unit: UnitId, board: Board, found: Figures) -> Option<bool> {
        let plan = &self.plans[index];
        let constituency = plan.constituency;
        let audit = self.audit(index);
        if !audit.frozen.units.contains_key(&unit) || audit.check_board(unit, constituency, &[]).is_err() {
            return None;
        }
        let has_method = audit.method.is_some();
        let cell = constituency as usize - 1;
        let mut count = AuditCount {
            plan: plan.id,
            condition: BallotCondition::Intact.code(),
            counts: Vec::new(),
            mismatches: Vec::new(),
            line: if self.scenario.majority == Some(MajorityOf::Signatures) { found.signatures } else { 0 },
        };
        if !self.is_shown(index, unit) {
            count.mismatches.extend((plan.stated[&unit].cells[cell] != found.cells[cell]).then_some(constituency));
        } else if size(&found.cells[cell]) >= CELL_MIN {
            count.counts = self.scenario.list_counts(&found.cells[cell]);
        } else {
            count.condition = BallotCondition::BallotsMissing.code();
            count.line = 0;
        }
        let has_counts = !count.counts.is_empty();
        let truth = self.units[&unit].figures();
        let is_witness = found == truth && (has_counts || !count.mismatches.is_empty());
        let is_contrary = found != truth || plan.stated[&unit] != truth;
        let verdict = if has_method {
            let keys = self.equip(board);
            self.submit(Scope::Unit(unit), &keys, &PileCount::new(count, vec![constituency]))
        } else {
            self.submit(Scope::Unit(unit), &organisations(&self.organisations_of(board)), &count)
        };
        let known = self.units.get_mut(&unit).unwrap();
        known.is_witnessed[cell] |= is_witness && verdict.is_accepted();
        known.false_counts[cell].extend((verdict.is_accepted() && found != truth).then_some(found.cells[cell]));
        known.has_contrary_audit |= is_contrary && verdict.is_accepted();
        verdict.is_accepted().then_some(has_counts)
    }
}
