//! Builds the organisations' decisions about their cluster. A [`Draft`] is circulated, so that each organisation can
//! sign it where its key is kept.

use super::RecordBuilder;
use super::draft::Draft;
use super::error::AuthorError;
use super::genesis::{policy_over, standby_cosigner_name};
use tamga_ledger::ids::{Digest, ElectionId, KeyId, PublicKey};
use tamga_ledger::kinds::{
    Governance, HolderClass, KeyGrant, KeyRevocation, NodeKeys, NodeRole, RemovalReason, RotationReason,
};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::{self, Domain, Signer};
use tamga_ledger::trust::Trust;

/// Builds a decision to add a node to `organisation`, which must be one of the signers.
#[must_use]
pub fn node_add(organisation: &str, role: NodeRole, keys: NodeKeys) -> Governance {
    Governance::NodeAdd { organisation: organisation.to_owned(), role: role.code(), keys }
}

/// Builds a decision to promote or demote a node.
#[must_use]
pub const fn node_set_role(node: u32, role: NodeRole) -> Governance {
    Governance::NodeSetRole { node, role: role.code() }
}

/// Builds a decision to remove a node permanently.
#[must_use]
pub const fn node_remove(node: u32, reason: RemovalReason) -> Governance {
    Governance::NodeRemove { node, reason: reason.code() }
}

/// Builds a decision to replace a node's keys. `keys` must include the unchanged keys too, and the node's organisation
/// must be one of the signers.
#[must_use]
pub const fn node_rotate_keys(keys: NodeKeys, reason: RotationReason) -> Governance {
    Governance::NodeRotateKeys { keys, reason: reason.code() }
}

/// Builds a decision to approve a software release, given the SHA-256 digests of its executables. Requires rules
/// version 2 or later.
#[must_use]
pub fn release(version: &str, mut digests: Vec<Digest>) -> Governance {
    digests.sort_unstable();
    digests.dedup();
    Governance::Release { version: version.to_owned(), digests }
}

/// Builds a decision to replace an organisation's keys. It includes a proof of possession for the new record key, so
/// call this where that key is kept.
///
/// # Errors
/// Returns [`AuthorError`] if the device that holds the key fails to sign.
pub fn organisation_keys(
    election: &ElectionId,
    organisation: &str,
    record: &dyn Signer,
    standby_cosigner_key: PublicKey,
    reason: RotationReason,
) -> Result<Governance, AuthorError> {
    let record_key = record.public_key();
    let message =
        KeyGrant::possession_message(election, &record_key, HolderClass::Organisation.code(), Scope::Election);
    Ok(Governance::OrganisationKeys {
        organisation: organisation.to_owned(),
        record_key,
        standby_cosigner_key,
        possession: sign::sign_with(record, Domain::Possession, &message)?,
        reason: reason.code(),
    })
}

/// Returns the text of a trust policy that lists all registered organisations except those in `without`.
///
/// An organisation can sign with any of its nodes' cosigner keys or with its standby key. `quorum` defaults to the
/// smallest number for which any two quorums intersect.
///
/// # Errors
/// Returns [`AuthorError::Policy`] if the result is not a valid policy.
pub fn policy_text(trust: &Trust, quorum: Option<usize>, without: &[String]) -> Result<String, AuthorError> {
    let registry = trust.registry();
    let mut groups = Vec::new();
    // Keep the order of the genesis record.
    for organisation in trust.election().organisations.iter().filter(|one| !without.contains(&one.name)) {
        let Some(own) = registry.organisation(&organisation.name) else { continue };
        let nodes = registry.members().filter(|(_, node)| node.organisation == organisation.name);
        let mut cosigners: Vec<(String, PublicKey)> =
            nodes.map(|(_, node)| (node.keys.cosigner_name.clone(), node.keys.cosigner_key)).collect();
        // A standby key that a node now uses is listed under the node's name, and one of a removed node not at all.
        if !registry.is_of_node(&own.standby_cosigner_key) {
            cosigners.push((standby_cosigner_name(&organisation.name), own.standby_cosigner_key));
        }
        groups.push((organisation.name.clone(), cosigners));
    }
    let policy = policy_over(&groups, quorum)?;
    Ok(policy.to_string())
}

impl RecordBuilder {
    /// Drafts a governance decision for these organisations' record keys to sign. The first key is the author, and the
    /// record gets that author's next sequence number.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn governance(&self, organisations: &[PublicKey], change: &Governance) -> Result<Draft, AuthorError> {
        self.draft(Scope::Election, organisations, change)
    }

    /// Drafts a revocation of `keys`, to be signed by the commission alone or by the given organisations.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn revoke_keys(
        &self,
        organisations: &[PublicKey],
        keys: &[KeyId],
        reason: RotationReason,
    ) -> Result<Draft, AuthorError> {
        let mut keys = keys.to_vec();
        keys.sort_unstable();
        keys.dedup();
        self.draft(Scope::Election, organisations, &KeyRevocation { keys, reason: reason.code() })
    }
}
