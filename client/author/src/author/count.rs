//! Builds ballot batches and their openings. The arithmetic is in [`crate::counting`].

use super::RecordBuilder;
use super::error::AuthorError;
use crate::counting::Opening;
use ed25519_dalek::SigningKey;
use tamga_ledger::kinds::BallotBatch;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::submission::Submission;

impl RecordBuilder {
    /// Builds a ballot batch, signed by the unit's scanner.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn ballot_batch(
        &self,
        scanner: &SigningKey,
        unit: UnitId,
        batch: &BallotBatch,
    ) -> Result<Submission, AuthorError> {
        self.write(Scope::Unit(unit), &[scanner], batch)
    }

    /// Builds the record that opens (reveals) a unit's machine count for its own constituency, signed by the unit's
    /// members.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn own_opening(
        &self,
        members: &[&SigningKey],
        unit: UnitId,
        opening: &Opening,
    ) -> Result<Submission, AuthorError> {
        self.write(Scope::Unit(unit), members, &opening.body())
    }
}
