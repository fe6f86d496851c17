//! Legal acts, confirmations and stage seals.

use super::{DAY_MS, World};
use crate::invariants::Symptom;
use crate::oracle::{Act, find_in_force};
use crate::scenario::Party;
use crate::story::{Decision, size};
use ed25519_dalek::SigningKey;
use itertools::Itertools as _;
use tamga_ledger::ids::Maybe;
use tamga_ledger::kinds::{ActEffect, ClosureReason, Issuer, LegalAct, Stage, UnitClosure, VotingSeal};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::UnitStatus;
use tamga_ledger::tally::results_digest;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_test_election::planned::legal_act;
use tamga_test_election::{self as kit, bodies};

const HOUR_MS: u64 = 3_600_000;

impl World<'_> {
    pub(crate) fn decide_lawfully(&mut self, decision: Decision, delay_days: u64, by_quorum: bool) {
        let signers = if by_quorum { self.quorum() } else { self.commission() };
        let verdict = self.decide(&signers, decision, delay_days, true);
        if verdict == Verdict::Refused(Refusal::TooManyActs) {
            self.violate(Symptom::ActRejected, format!("a lawful act is {verdict}"));
        }
    }

    pub(super) fn decide(
        &mut self,
        keys: &[SigningKey],
        decision: Decision,
        delay_days: u64,
        is_honest: bool,
    ) -> Verdict {
        let mut sets_aside = None;
        let (scope, effect) = match decision {
            Decision::Annul(scope) => (scope, ActEffect::Annul),
            Decision::Recount(scope) => (scope, ActEffect::Recount),
            Decision::Strike { constituency, candidate } => {
                (Scope::Constituency(constituency), ActEffect::Strike { position: candidate })
            }
            Decision::Withdraw { constituency, candidate } => {
                (Scope::Constituency(constituency), ActEffect::Withdraw { position: candidate })
            }
            Decision::Lot { constituency, order } => {
                (Scope::Constituency(constituency), ActEffect::Lot { order: self.scenario.list_order(order) })
            }
            Decision::Extend(station) => {
                (Scope::Station(station), ActEffect::Extend { until_ms: kit::EMBARGO_MS + HOUR_MS })
            }
            Decision::OpenSum(constituency) => (Scope::Constituency(constituency), ActEffect::OpenSum),
            Decision::Cancel(back) | Decision::Suspend(back) => {
                sets_aside = self.acts.len().checked_sub(back + 1);
                let Some(index) = sets_aside else { return Verdict::Refused(Refusal::ActUnknown) };
                let act = self.acts[index].1;
                let is_final = matches!(decision, Decision::Cancel(_));
                (Scope::Election, if is_final { ActEffect::Cancel { act } } else { ActEffect::Suspend { act } })
            }
        };
        let effective_ms = if delay_days == 0 { 0 } else { self.ledger.time_ms + delay_days * DAY_MS };
        self.enact(
            keys,
            scope,
            effect,
            Act { decision: Some(decision), confirms: None, sets_aside, effective_ms, is_joint: keys.len() > 1 },
            is_honest,
        )
    }

    fn enact(&mut self, keys: &[SigningKey], scope: Scope, effect: ActEffect, act: Act, is_honest: bool) -> Verdict {
        let issuer = if keys.len() > 2 { Issuer::Supreme } else { Issuer::Central };
        let body =
            LegalAct { effective_ms: act.effective_ms, ..legal_act(&self.acts.len().to_string(), issuer, effect) };
        let verdict = self.submit(scope, keys, &body);
        if verdict.is_accepted() {
            self.acts.push((act, self.last_id(), is_honest));
            if act.sets_aside.is_some() {
                self.restore_protocols();
            }
        }
        verdict
    }

    /// Ends every contest between acts in favour of the side that is in force. A cancellation is endorsed if that is
    /// enough, and otherwise a court cancels the losing side.
    pub(crate) fn close_open_acts(&mut self) {
        let acts = self.list_acts();
        let law = self.law();
        let list_against =
            |target: usize| (0..acts.len()).filter(|index| acts[*index].sets_aside == Some(target)).collect_vec();
        for target in (0..acts.len()).filter(|index| acts[*index].sets_aside.is_none()) {
            let against = list_against(target);
            let is_final = |index: &&usize| {
                matches!(acts[**index].decision, Some(Decision::Cancel(_))) && list_against(**index).is_empty()
            };
            if let Some(cancellation) = against.iter().find(is_final) {
                self.endorse(Scope::Election, self.acts[*cancellation].1);
                self.acts[*cancellation].0.is_joint = true;
                continue;
            }
            for loser in if law.is_in_force(target) { against } else { vec![target] } {
                self.decide_lawfully(Decision::Cancel(self.acts.len() - 1 - loser), 0, true);
            }
        }
        self.restore_protocols();
    }

    /// Has a second organisation endorse the commission's own records at `leaves`.
    pub(crate) fn endorse_records(&mut self, leaves: &[u64]) {
        for leaf in leaves {
            let id = self.ledger.leaves[*leaf as usize].id;
            self.endorse(Scope::Election, id);
            if let Some((act, ..)) = self.acts.iter_mut().find(|(_, own, _)| *own == id) {
                act.is_joint = true;
                self.coverage.count("lone acts", "endorsed");
            }
        }
    }

    pub(super) fn vouch(&mut self, keys: &[SigningKey], unit: UnitId, effect: ActEffect) -> Verdict {
        let confirms = if let ActEffect::Confirm { protocol } = effect { Some(protocol) } else { None };
        self.enact(
            keys,
            Scope::Unit(unit),
            effect,
            Act { decision: None, confirms, sets_aside: None, effective_ms: 0, is_joint: true },
            true,
        )
    }

    /// Raises each capacity that is below the unit's true ballots. The signers have counted them.
    pub(crate) fn raise_capacity(&mut self, unit: UnitId) {
        for constituency in 1..=self.scenario.constituencies() {
            let ballots = size(&self.units[&unit].figures().cells[constituency as usize - 1]);
            if self.state().capacity(unit, constituency).is_some_and(|capacity| capacity < ballots) {
                let effect = ActEffect::RaiseCapacity { constituency, ballots: ballots as u32 };
                self.vouch(&self.two_organisations(), unit, effect);
            }
        }
    }

    /// Confirms the protocol in force if it agrees with the paper.
    pub(crate) fn confirm(&mut self, unit: UnitId) {
        let truth = &self.units[&unit];
        if let Some(filed) = truth.filed.filter(|_| self.is_evening() && truth.has_true_protocol()) {
            self.vouch(&self.two_organisations(), unit, ActEffect::Confirm { protocol: filed.id });
        }
    }

    pub(crate) fn end_voting(&mut self) {
        if !self.is_evening() || self.is_sealed(Stage::Voting) {
            return;
        }
        if self.scenario.party == Party::Commission {
            // A quorum must wait for the commission's deadline.
            self.wait_until(kit::EMBARGO_MS + 4 * HOUR_MS);
        }
        let signers = self.commission();
        for unit in self.scenario.units() {
            let recorded = self.state().unit(unit).filter(|_| self.state().has_opened(unit));
            if recorded.is_some_and(|recorded| recorded.status != UnitStatus::Closed || !recorded.batches_complete) {
                self.close_from_above(&signers, unit);
            }
        }
        self.seal(&signers, Stage::Voting);
    }

    pub(super) fn close_from_above(&mut self, keys: &[SigningKey], unit: UnitId) {
        self.submit(Scope::Unit(unit), keys, &UnitClosure { reason: ClosureReason::Connection.code() });
    }

    pub(super) fn seal(&mut self, keys: &[SigningKey], stage: Stage) {
        if stage == Stage::Voting {
            for table in self.state().admission_tables(self.ledger.time_ms) {
                self.submit(Scope::Election, &[kit::promise_key(1)], &table);
            }
        }
        self.ledger.time_ms += 2_000;
        let admitted = (stage == Stage::Voting).then(|| self.state().admitted_root());
        let mut seal = bodies::seal(stage, &self.state().head(), admitted, None);
        seal.tally = Maybe((stage == Stage::Results).then(|| results_digest(self.state(), self.ledger.time_ms)));
        let verdict = match stage {
            Stage::Voting => {
                let units = self.state().never_opened().collect();
                self.submit(Scope::Election, keys, &VotingSeal { seal, units })
            }
            _ => self.submit(Scope::Election, keys, &seal),
        };
        if verdict.is_accepted() && keys.len() > 1 {
            self.sealed_acts = self.acts.len();
        }
        // A quorum could have cancelled the act, so its seal is a lawful way to drop it.
        if stage == Stage::Archive && verdict.is_accepted() && keys.len() < 3 && self.has_pending_lawful_act() {
            self.violate(Symptom::ActLost, "the ledger is archived before a lawful act takes effect".to_owned());
        }
    }

    fn has_pending_lawful_act(&self) -> bool {
        let now_ms = self.state().time_ms();
        let acts = self.list_acts();
        let in_force = find_in_force(&acts, now_ms);
        let is_set_aside =
            |index| acts.iter().zip(&in_force).any(|(act, holds)| *holds && act.sets_aside == Some(index));
        let mut pending = self.acts.iter().enumerate().filter(|(_, (act, ..))| act.effective_ms > now_ms);
        pending.any(|(index, (_, _, is_honest))| *is_honest && !is_set_aside(index))
    }
}
