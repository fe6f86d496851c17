//! Delegated keys. The holder proves possession of a key, and its organisation registers it alone.

use super::RecordBuilder;
use super::draft::Draft;
use super::error::AuthorError;
use tamga_ledger::codec;
use tamga_ledger::ids::{ElectionId, PublicKey, Signature};
use tamga_ledger::kinds::{DelegatedGrant, Delegation, GRANTS_MAX};
use tamga_ledger::record::{RECORD_BYTES_MAX, Scope};
use tamga_ledger::sign::{self, Domain, Signer};

/// The most bytes of grants in one record. The rest is room for its header and the organisation's name.
const GRANT_BYTES_MAX: usize = RECORD_BYTES_MAX - 1_024;

/// Signs the proof that `holder` has its secret key and will sign for `organisation`.
///
/// # Errors
/// Returns [`AuthorError::Signer`] if the key is in a device that fails to sign.
pub fn prove_delegated_key(
    election: &ElectionId,
    organisation: &str,
    holder: &dyn Signer,
) -> Result<Signature, AuthorError> {
    let message = DelegatedGrant::possession_message(election, &holder.public_key(), organisation);
    Ok(sign::sign_with(holder, Domain::Possession, &message)?)
}

/// Returns whether `possession` is the proof that [`prove_delegated_key`] makes for this key and organisation.
#[must_use]
pub fn is_delegated_key_proven(
    election: &ElectionId,
    organisation: &str,
    key: &PublicKey,
    possession: &Signature,
) -> bool {
    let message = DelegatedGrant::possession_message(election, key, organisation);
    sign::verify(key, Domain::Possession, &message, possession)
}

impl RecordBuilder {
    /// Drafts as many records as it takes for `organisation` to delegate these keys (rules version 5). Only its
    /// `record_key` signs them.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn delegate_keys(
        &self,
        record_key: &PublicKey,
        organisation: &str,
        grants: &[DelegatedGrant],
    ) -> Result<Vec<Draft>, AuthorError> {
        let largest = grants.iter().map(|grant| codec::encode(grant).len()).max().unwrap_or(1);
        let draft = |grants: &[DelegatedGrant]| {
            self.draft(Scope::Election, &[*record_key], &Delegation::new(organisation.to_owned(), grants.to_vec()))
        };
        grants.chunks((GRANT_BYTES_MAX / largest).clamp(1, GRANTS_MAX)).map(draft).collect()
    }
}
