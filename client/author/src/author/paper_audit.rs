//! Drafts the records of a paper audit. Each takes organisations' record keys, the first of which is the author.

use super::RecordBuilder;
use super::draft::Draft;
use super::error::AuthorError;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::{AuditCount, AuditPlan, AuditSeed};
use tamga_ledger::record::{Scope, UnitId};

impl RecordBuilder {
    /// Drafts an audit plan for a quorum of organisations to sign.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn audit_plan(&self, organisations: &[PublicKey], plan: &AuditPlan) -> Result<Draft, AuthorError> {
        self.draft(Scope::Election, organisations, plan)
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
}
