//! Builds legal acts and cases. An act is drafted, reviewed and signed like a governance decision, but usually by the
//! commission alone.

use super::RecordBuilder;
use super::draft::Draft;
use super::error::AuthorError;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::{Case, LegalAct};
use tamga_ledger::record::Scope;

impl RecordBuilder {
    /// Drafts a legal act about `scope`, to be signed with the record keys in `organisations`. The first key is the
    /// record's author.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn legal_act(&self, organisations: &[PublicKey], scope: Scope, act: &LegalAct) -> Result<Draft, AuthorError> {
        self.draft(scope, organisations, act)
    }

    /// Drafts a step in a case (a complaint or incident) about `scope`. It has a single signer: an organisation, a
    /// member or an observer.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn case(&self, author: PublicKey, scope: Scope, case: &Case) -> Result<Draft, AuthorError> {
        self.draft(scope, &[author], case)
    }
}
