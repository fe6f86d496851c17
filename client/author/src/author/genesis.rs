//! The genesis record. One person assembles it, every organisation checks and signs it separately, and the signatures
//! are merged.

use super::definition;
use super::draft::{Draft, Share};
use super::error::AuthorError;
use ed25519_dalek::SigningKey;
use tamga_ledger::ids::{ElectionId, KeyId, Nonce, PublicKey};
use tamga_ledger::judge::check_genesis;
use tamga_ledger::kinds::{Code, Content, Decree, DefinitionPart, Election, OfficialHour, Organisation, Title};
use tamga_ledger::note::{KeyName, KeyRole, VerifierKey};
use tamga_ledger::policy::{Name, Policy, Witness, smallest_intersecting_k};
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::sign::{self, Domain, Signer};
use tamga_ledger::submission::Submission;
use tamga_platform::entropy::{Entropy, random_bytes};

/// The settings that the commission chooses for a new election.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(missing_docs, reason = "each field is the one of the same name in `Election`")]
pub struct GenesisPlan {
    pub real: bool,
    pub title: Title,
    pub origin_prefix: String,
    pub decree: Decree,
    /// The participating organisations. The first is the commission.
    pub organisations: Vec<Organisation>,
    /// How many organisations must cosign. `None` selects the smallest number for which any two quorums intersect.
    pub quorum: Option<usize>,
    pub cluster_epoch: u32,
    pub embargo_ms: u64,
    pub official_hours: Vec<OfficialHour>,
    pub checkpoint_interval_ms: u64,
    pub cell_papers_min: u32,
    pub attestation_validity_ms: u64,
    pub member_quorum: u32,
    pub offline_identifications_max: u32,
    pub retention_months: u32,
}

/// Returns the name under which the trust policy lists an organisation's standby key.
#[must_use]
pub fn standby_cosigner_name(organisation: &str) -> String {
    format!("{organisation}-standby")
}

/// A validated genesis record that has not been signed yet.
#[derive(Debug, Clone)]
pub struct GenesisDraft {
    election: Election,
    draft: Draft,
}

impl GenesisDraft {
    /// Encodes and validates a genesis draft under any rules version, which a stored definition's dry run needs. To
    /// found an election, call [`assemble_under`](super::ceremony::assemble_under), which refuses older versions.
    ///
    /// # Errors
    /// Returns [`AuthorError::Policy`] if no trust policy can be built, [`AuthorError::Genesis`] if the record breaks a
    /// rule, and [`AuthorError::TooLong`] if it is too large.
    pub fn under(
        rules_version: u32,
        plan: GenesisPlan,
        parts: &[DefinitionPart],
        entropy: &dyn Entropy,
    ) -> Result<Self, AuthorError> {
        let trust_policy = policy_of(&plan)?.to_string();
        let election = Election {
            real: Code::from(plan.real),
            title: plan.title,
            origin_prefix: plan.origin_prefix,
            decree: plan.decree,
            rules_version,
            parts: definition::digests(parts),
            organisations: plan.organisations,
            trust_policy,
            cluster_epoch: plan.cluster_epoch,
            embargo_ms: plan.embargo_ms,
            official_hours: plan.official_hours,
            checkpoint_interval_ms: plan.checkpoint_interval_ms,
            cell_papers_min: plan.cell_papers_min,
            attestation_validity_ms: plan.attestation_validity_ms,
            member_quorum: plan.member_quorum,
            offline_identifications_max: plan.offline_identifications_max,
            retention_months: plan.retention_months,
        };
        let mut signers: Vec<KeyId> = election.organisations.iter().map(|one| one.record_key.id()).collect();
        let commission = signers.first().copied();
        signers.sort_unstable();
        let nonce = Nonce(random_bytes(entropy));
        let mut record = Record::draft(ElectionId::ZERO, Scope::Election, &[], 1, nonce, &election);
        record.author = signers.iter().position(|id| Some(*id) == commission).unwrap_or(0) as u32;
        record.signers = signers;
        check_genesis(&election, &record)?;
        Ok(Self { election, draft: Draft::new(record)? })
    }

    /// Decodes and validates a draft that someone else assembled. It must still be reviewed before signing
    /// ([`review`](super::ceremony::review)).
    ///
    /// # Errors
    /// Returns [`AuthorError::Malformed`] if the bytes are not a genesis draft, and [`AuthorError::Genesis`] if it
    /// breaks a rule.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, AuthorError> {
        let draft = Draft::from_bytes(bytes)?;
        let record = draft.record();
        let malformed = || AuthorError::Malformed("it is not a genesis record".to_owned());
        let election = Content::decode_as::<Election>(record).map_err(|_| malformed())?;
        check_genesis(&election, record)?;
        Ok(Self { election, draft })
    }

    /// Returns the record's body, for the organisations to read before they sign.
    #[must_use]
    pub const fn election(&self) -> &Election {
        &self.election
    }

    /// Returns the id that the election will have, which verifiers pin.
    #[must_use]
    pub fn election_id(&self) -> ElectionId {
        ElectionId::of_genesis(self.draft.bytes())
    }

    /// Returns the record without signatures.
    #[must_use]
    pub const fn draft(&self) -> &Draft {
        &self.draft
    }

    /// Signs the draft with one organisation's record key.
    ///
    /// # Errors
    /// Returns [`AuthorError::NotASigner`] if the draft does not list this key.
    pub fn share(&self, record_key: &SigningKey) -> Result<Share, AuthorError> {
        self.draft.share(record_key)
    }

    /// Like [`share`](Self::share), but the key may be held in a hardware device.
    ///
    /// # Errors
    /// Returns [`AuthorError::NotASigner`] if the draft does not list the key, and [`AuthorError::Signer`] if the
    /// device fails.
    pub fn share_with(&self, record_key: &dyn Signer) -> Result<Share, AuthorError> {
        self.draft.share_with(record_key)
    }

    /// Returns whether `share` is a valid signature over this exact draft. A signature over an earlier draft is not.
    #[must_use]
    pub fn is_signed_by(&self, share: &Share) -> bool {
        sign::verify(&share.key, Domain::Record, self.draft.bytes(), &share.signature)
    }

    /// Combines all organisations' signatures (`shares`) with the draft to produce the signed genesis record.
    ///
    /// # Errors
    /// Returns [`AuthorError::ShareMissing`] if an organisation has no share, [`AuthorError::ShareInvalid`] if a share
    /// does not verify, and [`AuthorError::NotASigner`] if a share is from an unlisted key.
    pub fn merge(self, shares: &[Share]) -> Result<Submission, AuthorError> {
        self.draft.merge(shares)
    }
}

fn policy_of(plan: &GenesisPlan) -> Result<Policy, AuthorError> {
    policy_over(&cosigner_groups(&plan.organisations), plan.quorum)
}

/// Returns the text of the policy in which any `k` of these organisations form a quorum.
pub(super) fn policy_text(organisations: &[Organisation], k: usize) -> Result<String, AuthorError> {
    policy_over(&cosigner_groups(organisations), Some(k)).map(|policy| policy.to_string())
}

/// Lists each organisation's cosigners as (name, key): one per node, plus its standby key.
fn cosigner_groups(organisations: &[Organisation]) -> Vec<(String, Vec<(String, PublicKey)>)> {
    let group = |one: &Organisation| {
        let nodes = one.nodes.iter().map(|node| (node.cosigner_name.clone(), node.cosigner_key));
        let standby = (standby_cosigner_name(&one.name), one.standby_cosigner_key);
        (one.name.clone(), nodes.chain([standby]).collect())
    };
    organisations.iter().map(group).collect()
}

/// Builds a trust policy from a list of organisations, each with its cosigners as (name, key) pairs.
pub(super) fn policy_over(
    groups: &[(String, Vec<(String, PublicKey)>)],
    quorum: Option<usize>,
) -> Result<Policy, AuthorError> {
    let policy_error = |what: String| AuthorError::Policy(what);
    let witness = |name: &str, key: &[u8; 32]| -> Result<Witness, AuthorError> {
        let key_name = KeyName::new(name).map_err(|error| policy_error(format!("cosigner {name:?}: {error}")))?;
        let key = VerifierKey::new(key_name, KeyRole::Cosigner, key);
        Ok(Witness {
            name: Name::new(name).map_err(|error| policy_error(format!("cosigner {name:?}: {error}")))?,
            key: key.map_err(|error| policy_error(format!("cosigner {name:?}: {error}")))?,
            url: None,
        })
    };
    let mut organisations = Vec::new();
    for (name, cosigners) in groups {
        let group = Name::new(name).map_err(|error| policy_error(format!("organisation {name:?}: {error}")))?;
        let witnesses = cosigners.iter().map(|(name, key)| witness(name, &key.0)).collect::<Result<Vec<_>, _>>()?;
        organisations.push((group, witnesses));
    }
    let k = quorum.unwrap_or_else(|| smallest_intersecting_k(organisations.len()));
    Policy::of_organisations(&[], &organisations, k).map_err(|error| policy_error(error.to_string()))
}
