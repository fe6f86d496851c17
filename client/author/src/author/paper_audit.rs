//! Drafts the records of a paper audit. Each takes its signers' keys, the first of which is the author.

use super::RecordBuilder;
use super::draft::Draft;
use super::error::AuthorError;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::{AuditCount, AuditMethod, AuditPlan, AuditSeed, BettingPlan, PileCount};
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::state::{PaperAudit, nonce_without_audit_code};

impl Draft {
    /// States that the board had no audit code, so that the count's mismatches are piles that it could not compare.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn without_audit_code(self) -> Result<Self, AuthorError> {
        let record = self.record().clone();
        Self::new(Record { nonce: nonce_without_audit_code(record.nonce), ..record })
    }
}

impl RecordBuilder {
    /// Drafts an audit plan for a quorum of organisations to sign.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn audit_plan(&self, organisations: &[PublicKey], plan: &AuditPlan) -> Result<Draft, AuthorError> {
        self.draft(Scope::Election, organisations, plan)
    }

    /// Like [`audit_plan`](Self::audit_plan), with a method if one is given. A method needs rules version 5.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn audit_plan_with(
        &self,
        organisations: &[PublicKey],
        plan: &AuditPlan,
        method: Option<AuditMethod>,
    ) -> Result<Draft, AuthorError> {
        match method {
            Some(method) => self.draft(Scope::Election, organisations, &BettingPlan::new(plan.clone(), method)),
            None => self.audit_plan(organisations, plan),
        }
    }

    /// Drafts the record of the public dice roll for a quorum of organisations to sign.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn audit_seed(&self, organisations: &[PublicKey], seed: &AuditSeed) -> Result<Draft, AuthorError> {
        self.draft(Scope::Election, organisations, seed)
    }

    /// Drafts an audit board's count of one unit, for at least two organisations to sign.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn audit_count(&self, board: &[PublicKey], unit: UnitId, count: &AuditCount) -> Result<Draft, AuthorError> {
        self.draft(Scope::Unit(unit), board, count)
    }

    /// Drafts a count in the form that `audit` requires. If its plan has a method, the count covers the constituencies
    /// in `piles`, and `board` must hold delegated keys. Otherwise it covers all constituencies of the plan.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn audit_pile_count(
        &self,
        board: &[PublicKey],
        unit: UnitId,
        audit: &PaperAudit,
        count: &AuditCount,
        piles: &[u32],
    ) -> Result<Draft, AuthorError> {
        if audit.method.is_none() {
            return self.audit_count(board, unit, count);
        }
        let mut piles = piles.to_vec();
        piles.sort_unstable();
        piles.dedup();
        self.draft(Scope::Unit(unit), board, &PileCount::new(count.clone(), piles))
    }
}
