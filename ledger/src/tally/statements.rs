//! Checks the outcomes that records state (since rules version 6).
//!
//! Signers, nodes and auditors all use this one check. Its result is kept in the state, because it needs the protocols
//! as they were just before the record. No verdict depends on it.

use super::{
    CertainResult, FrozenResults, Outcome, Revision, certain_result_by, certain_results_by, outcome_digest,
    succession_fits,
};
use crate::ids::Maybe;
use crate::kinds::{ActEffect, Issuer, LegalAct, OutcomeClaim};
use crate::record::{Record, Scope};
use crate::rules::Content;
use crate::state::{State, in_force};
use crate::verdict::RefusalKind;
use minicbor::{Decode, Encode};
use serde::Serialize;
use std::collections::BTreeSet;
use std::sync::Arc;

/// How a stated outcome compares with the computed one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Encode, Decode)]
#[serde(rename_all = "kebab-case")]
#[cbor(index_only)]
pub enum StatementStatus {
    /// The outcome follows from the protocols and acts that were in force.
    #[n(0)]
    True,
    /// The revision that the signers named gives another outcome.
    #[n(1)]
    False,
    /// The outcome is true by the revision that the signers named, but the current one gives another.
    #[n(2)]
    Revised,
    /// This software does not know the named revision.
    #[n(3)]
    UnknownRevision,
    /// The calculation does not support the act, but nobody is accused. The counting rule has no answer, a quorum
    /// recorded a court's or its own contrary decision, or lots were drawn although no seat was tied.
    #[n(4)]
    Unconfirmed,
    /// A quorum recorded a court's declaration for undecided seats, and nothing on the ledger speaks against it.
    #[n(5)]
    Consistent,
}

/// An accepted record that states an outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Encode, Decode)]
#[cbor(array)]
pub struct CheckedStatement {
    /// The record's leaf index.
    #[n(0)]
    pub leaf: u64,
    /// The revision that the record names. A lot names none, and is checked by the one that signers would name.
    #[n(1)]
    pub revision: u32,
    /// The result of the check.
    #[n(2)]
    pub status: StatementStatus,
    /// The newest revision that the checking software knew.
    #[n(3)]
    checked_by: u32,
}

/// The check of a record that is about to be applied.
pub(crate) struct PendingStatement {
    checked: CheckedStatement,
    /// For a plan, the results that its dice may audit.
    frozen: Option<FrozenResults>,
}

impl State {
    /// Adds a claim to a record that needs one on this ledger. Any other record is returned unchanged. This does not
    /// check the outcome: see [`outcome_refusal`](Self::outcome_refusal).
    #[must_use]
    pub fn with_claim(&self, time_ms: u64, record: Record) -> Record {
        let content = self.has_rules_6().then(|| Content::from_record(&record).ok()).flatten();
        let Some(content) = content.filter(Content::states_outcome) else { return record };
        let time_ms = self.sequenced_ms(time_ms);
        let is_plan = matches!(content, Content::BettingPlan(_));
        let revision = Revision::for_statement(self, time_ms);
        let claim = OutcomeClaim {
            revision: revision.number(),
            inputs: self.outcome_inputs(time_ms),
            outcome: Maybe(is_plan.then(|| outcome_digest(self, time_ms, revision))),
        };
        let claimed = claim.attach_to(&record).unwrap_or(record);
        let is_false = || self.statement_status(time_ms, &claimed) == Some(StatementStatus::False);
        if matches!(content, Content::LegalAct(_)) && self.is_by_quorum_with_commission(&claimed) && is_false() {
            // An earlier release would accuse the signers, unless they name a revision that it does not know.
            let claim = OutcomeClaim { revision: Revision::QUORUM_DECLARATIONS.number(), ..claim };
            return claim.attach_to(&claimed).unwrap_or(claimed);
        }
        claimed
    }

    fn is_by_quorum_with_commission(&self, record: &Record) -> bool {
        self.check_quorum(record).is_ok() && self.is_by_commission(record)
    }

    /// Returns whether the act at `leaf` was recorded although the calculation did not support it, without accusing its
    /// signers.
    #[must_use]
    pub fn overrules_calculation(&self, leaf: u64) -> bool {
        self.indexes.checked_statements.iter().any(|one| {
            one.leaf == leaf && matches!(one.status, StatementStatus::Unconfirmed | StatementStatus::Consistent)
        })
    }

    /// Returns why nobody should sign or admit a record with a claim. Its signers and sequence number are not checked.
    #[must_use]
    pub fn outcome_refusal(&self, time_ms: u64, record: &Record) -> Option<RefusalKind> {
        OutcomeClaim::from_record(record)?;
        let content = Content::from_record(record).ok()?;
        let time_ms = self.sequenced_ms(time_ms);
        if let Err(denial) = self.check_claim(&content, record, time_ms) {
            return Some(denial.exact);
        }
        let planned = match &content {
            Content::BettingPlan(body) => body.plan.constituencies.as_slice(),
            _ => &[],
        };
        if planned.iter().any(|number| self.definition.counting_rule(*number).is_some()) {
            return Some(RefusalKind::RuleNotAuditable);
        }
        let PendingStatement { checked, frozen } = self.check_statement(time_ms, &content, record)?;
        match checked.status {
            StatementStatus::False | StatementStatus::Revised => Some(RefusalKind::OutcomeFalse),
            StatementStatus::UnknownRevision => Some(RefusalKind::RevisionUnknown),
            StatementStatus::True | StatementStatus::Unconfirmed | StatementStatus::Consistent => {
                (frozen?.contests.len() < planned.len()).then_some(RefusalKind::AuditExists)
            }
        }
    }

    /// Returns what an auditor would find if the record were accepted at `time_ms`, or `None` if it states no outcome.
    #[must_use]
    pub fn statement_status(&self, time_ms: u64, record: &Record) -> Option<StatementStatus> {
        let pending = self.check_statement(self.sequenced_ms(time_ms), &Content::from_record(record).ok()?, record)?;
        Some(pending.checked.status)
    }

    /// Returns the stated outcomes in leaf order, except the acts that are cancelled or suspended.
    #[must_use]
    pub fn stated_outcomes(&self) -> Vec<CheckedStatement> {
        let acts = in_force(&self.proceedings.acts, self.legal_time_ms(self.log.time_ms));
        let ids: BTreeSet<_> = acts.iter().filter_map(|act| act.act.effect.about()).collect();
        let set_aside: BTreeSet<u64> =
            self.proceedings.acts.iter().filter(|act| ids.contains(&act.id)).map(|act| act.leaf).collect();
        self.indexes.checked_statements.iter().filter(|one| !set_aside.contains(&one.leaf)).copied().collect()
    }

    /// Returns whether this saved state must be rebuilt, because this software may judge its statements differently.
    pub(crate) fn has_checks_by_other_revision(&self) -> bool {
        self.indexes.checked_statements.iter().any(|one| one.checked_by != Revision::CURRENT.number())
    }

    /// Checks the next entry's record before it is applied. Returns `None` if it states no outcome.
    pub(crate) fn check_statement(&self, time_ms: u64, content: &Content, record: &Record) -> Option<PendingStatement> {
        let is_lot = matches!(content, Content::LegalAct(LegalAct { effect: ActEffect::Lot { .. }, .. }));
        if !(self.has_rules_6() && (is_lot || content.states_outcome())) {
            return None;
        }
        let checked_by = Revision::CURRENT.number();
        let revision = OutcomeClaim::from_record(record)
            .map_or_else(|| Revision::for_statement(self, time_ms).number(), |claim| claim.revision);
        let status = match (Revision::from_number(revision), content) {
            (None, _) => StatementStatus::UnknownRevision,
            (Some(named), Content::LegalAct(act)) => self.check_act(time_ms, act, record, named)?,
            (Some(named), _) => self.check_digest(time_ms, content, record, named),
        };
        let frozen = match content {
            Content::BettingPlan(body) => Some(self.freeze_first_rolls(time_ms, &body.plan.constituencies)),
            _ => None,
        };
        let checked = CheckedStatement { leaf: self.size().get(), revision, status, checked_by };
        Some(PendingStatement { checked, frozen })
    }

    /// Stores the check of the record that has just been applied.
    pub(crate) fn keep_statement(&mut self, PendingStatement { checked, frozen }: PendingStatement) {
        self.indexes.checked_statements.push(checked);
        if let Some((audit, frozen)) = self.totals.paper_audits.iter_mut().flatten().next_back().zip(frozen) {
            audit.frozen = Arc::new(frozen);
        }
    }

    /// Checks a seal or a plan.
    fn check_digest(&self, time_ms: u64, content: &Content, record: &Record, named: Revision) -> StatementStatus {
        let legal = self.legal_at(time_ms);
        let results = |revision| certain_results_by(self, &legal, revision);
        let stated = match content {
            Content::Seal(seal) => seal.tally.0,
            Content::BettingPlan(body) => {
                let planned = &body.plan.constituencies;
                let is_decided = select_auditable(&results(named), planned) == *planned;
                OutcomeClaim::from_record(record).and_then(|claim| claim.outcome.0).filter(|_| is_decided)
            }
            _ => None,
        };
        let summarise = |result: CertainResult| {
            let advancing: BTreeSet<u32> = result.advancing.iter().map(|candidate| candidate.position).collect();
            (result.outcome, result.winners(), advancing)
        };
        let outcomes = |revision| results(revision).into_iter().map(summarise);
        if stated != Some(outcome_digest(self, time_ms, named)) {
            StatementStatus::False
        } else if named == Revision::CURRENT || outcomes(named).eq(outcomes(Revision::CURRENT)) {
            StatementStatus::True
        } else {
            StatementStatus::Revised
        }
    }

    fn check_act(&self, time_ms: u64, act: &LegalAct, record: &Record, named: Revision) -> Option<StatementStatus> {
        let Scope::Constituency(number) = record.scope else { return None };
        let constituency = self.definition.constituency(number)?;
        let legal = self.legal_at(time_ms);
        // Returns `None` where the calculation has no answer.
        let holds = |revision| {
            let result = certain_result_by(self, constituency, &legal, revision);
            match &act.effect {
                _ if matches!(result.outcome, Outcome::TotalsOnly | Outcome::UnknownRule) => None,
                ActEffect::Elect { positions } => Some(result.winners().as_ref() == Some(positions)),
                // Revisions 2 to 4 agree on successions. One that does not must be passed to this function too.
                ActEffect::Succeed { vacated, successor } if result.calculation.is_none() => {
                    Some(succession_fits(self, constituency, *vacated, *successor, time_ms))
                }
                // A lot may also settle a succession, so it is never false.
                ActEffect::Lot { order } if result.outcome == Outcome::Tied => {
                    result.contenders.iter().all(|position| order.contains(position)).then_some(true)
                }
                _ => None,
            }
        };
        // Anyone can write that a court decided, so the commission's word alone is not enough.
        let is_by_court = act.issuer >= Issuer::Court.code() && self.check_quorum(record).is_ok();
        // The founders may have misstated the law, which the ledger cannot know.
        let may_differ = named >= Revision::QUORUM_DECLARATIONS && self.is_by_quorum_with_commission(record);
        let is_consistent = || match &act.effect {
            ActEffect::Elect { positions } => {
                certain_result_by(self, constituency, &legal, named).is_consistent_with(&self.definition, positions)
            }
            _ => false,
        };
        Some(match holds(named) {
            Some(true) if named == Revision::CURRENT || holds(Revision::CURRENT) == Some(true) => StatementStatus::True,
            Some(true) => StatementStatus::Revised,
            Some(false) if !is_by_court && !may_differ => StatementStatus::False,
            Some(false) if is_by_court && is_consistent() => StatementStatus::Consistent,
            Some(false) | None => StatementStatus::Unconfirmed,
        })
    }

    /// Freezes those of the `planned` outcomes that have not had their dice roll. It ignores what the plan claims, so
    /// that stating another outcome or revision cannot buy a second roll.
    fn freeze_first_rolls(&self, time_ms: u64, planned: &[u32]) -> FrozenResults {
        let legal = self.legal_at(time_ms);
        let auditable = select_auditable(&certain_results_by(self, &legal, Revision::CURRENT), planned);
        let mut frozen = self.freeze_results_with_rolls(&auditable, &legal).unwrap_or_default();
        frozen.contests.retain(|contest| !self.has_had_dice_roll(contest, time_ms));
        frozen
    }
}

fn select_auditable(results: &[CertainResult], planned: &[u32]) -> Vec<u32> {
    let auditable = results.iter().filter(|result| result.can_be_audited()).map(|result| result.constituency);
    auditable.filter(|number| planned.contains(number)).collect()
}
