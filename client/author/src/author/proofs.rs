//! Builds the Holders record, and the CellProof records that follow a hand protocol (rules version 4).

use super::error::AuthorError;
use super::{Draft, RecordBuilder, public_keys};
use crate::counting::{Opening, ShareRecipients};
use ed25519_dalek::SigningKey;
use tamga_ledger::hidden::{self, CellOpening, ProvenRecord};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::{Holder, Holders};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::submission::Submission;
use zeroize::Zeroizing;

impl RecordBuilder {
    /// Drafts the record that appoints the holders. `threshold` is the number of holders needed to open a total.
    /// `organisations` must be a quorum that includes each holder's organisation.
    ///
    /// # Errors
    /// Same as [`RecordBuilder::draft`].
    pub fn draft_holders(
        &self,
        organisations: &[PublicKey],
        threshold: u8,
        holders: &[Holder],
    ) -> Result<Draft, AuthorError> {
        self.draft(Scope::Election, organisations, &Holders { threshold, holders: holders.to_vec() })
    }

    /// Drafts the cell proofs for a unit's hidden cells that have ballots, with shares encrypted for the holders. The
    /// proofs may take several records. Submit them after the protocol.
    ///
    /// # Errors
    /// [`AuthorError::Proof`] if a cell cannot be proven, and otherwise the same as [`RecordBuilder::draft`].
    pub fn draft_cell_proofs(
        &self,
        signers: &[PublicKey],
        unit: UnitId,
        recipients: &ShareRecipients,
        openings: &[Opening],
    ) -> Result<Vec<Draft>, AuthorError> {
        let proven = self.prove_cells(unit, recipients, openings)?;
        proven.into_iter().map(|record| self.draft_proven(signers, unit, recipients, record)).collect()
    }

    /// Like [`draft_cell_proofs`](Self::draft_cell_proofs), for a caller that holds all the signers' keys.
    ///
    /// # Errors
    /// Same as [`draft_cell_proofs`](Self::draft_cell_proofs).
    pub fn cell_proofs(
        &self,
        members: &[&SigningKey],
        unit: UnitId,
        recipients: &ShareRecipients,
        openings: &[Opening],
    ) -> Result<Vec<Submission>, AuthorError> {
        let drafts = self.draft_cell_proofs(&public_keys(members), unit, recipients, openings)?;
        drafts.into_iter().map(|draft| draft.sign(members)).collect()
    }

    /// Creates the cell proofs for a unit's hidden cells and encrypts the holders' shares. It does not draft any
    /// records.
    pub fn prove_cells(
        &self,
        unit: UnitId,
        recipients: &ShareRecipients,
        openings: &[Opening],
    ) -> Result<Vec<ProvenRecord>, AuthorError> {
        let open = |opening: &Opening| CellOpening::new(opening.constituency, &opening.counts, &opening.blinding);
        let cells: Vec<CellOpening> = openings.iter().map(open).collect();
        Ok(hidden::prove(recipients.holder_set(), unit, &cells, &Zeroizing::new(self.random()))?)
    }

    /// Drafts the CellProof record that carries a proof which has already been computed.
    ///
    /// # Errors
    /// Same as [`RecordBuilder::draft`].
    pub fn draft_proven(
        &self,
        signers: &[PublicKey],
        unit: UnitId,
        recipients: &ShareRecipients,
        proven: ProvenRecord,
    ) -> Result<Draft, AuthorError> {
        self.draft(Scope::Unit(unit), signers, &recipients.cell_proof(proven.proof))?
            .with_confidential(proven.ciphertexts)
    }
}
