//! A verifier's root of trust: the pinned genesis digest and the genesis record that matches it. There is no trust on
//! first use.

use crate::checkpoint::{CheckpointVerifyError, UnverifiedCheckpoint, VerifiedCheckpoint};
use crate::entry::{Entry, EntryError, Payload};
use crate::genesis::{Election, GenesisError, NodeRegistration, check_genesis};
use crate::ids::{ElectionId, PublicKey};
use crate::nodes::{NodeEntry, Nodes};
use crate::note::{KeyName, KeyRole, SignedNote, VerifierKey, VerifierKeyError};
use crate::policy::{Log, Policy};
use crate::record::{Body as _, Kind, Record};
use crate::submission::{Rejection, Submission};
use crate::tree::TreeSize;

/// An election whose genesis record matched the pinned digest and is signed by all its organisations.
#[derive(Debug, Clone)]
pub struct Trust {
    id: ElectionId,
    election: Election,
    origin: KeyName,
    /// All trust policies, oldest first. Each is paired with the leaf index of the record that introduced it, which is
    /// 0 for the genesis policy. The list is never empty.
    policies: Vec<(u64, Policy)>,
    registry: Nodes,
    nodes: Vec<NodeRegistration>,
}

/// The reason why a genesis record is invalid or does not match the trusted genesis digest.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("trust")]
pub enum TrustError {
    /// The record belongs to a different election.
    #[error("the genesis record's digest is {found}, but {pinned} was pinned: this is another election")]
    OtherElection {
        /// The election id (genesis digest) that the caller trusts.
        pinned: ElectionId,
        /// The election id computed from the supplied genesis record.
        found: ElectionId,
    },
    /// Entry 0 cannot be decoded.
    #[error("entry 0: {0}")]
    Entry(#[from] EntryError),
    /// The record is malformed or not authentic.
    #[error("genesis record: {0}")]
    Rejected(#[from] Rejection),
    /// The genesis record is correctly signed, but its contents are invalid.
    #[error("genesis record: {0}")]
    Invalid(#[from] GenesisError),
    /// The entry is not an accepted `Election` record.
    #[error("entry 0 is not an accepted genesis record")]
    NotGenesis,
}

impl Trust {
    /// Establishes trust from entry 0, as served by a node.
    ///
    /// # Errors
    /// A [`TrustError`] unless the entry is the valid genesis record for `pinned`. After an error, do not trust
    /// anything in the entry.
    pub fn from_entry(entry: &[u8], pinned: &ElectionId) -> Result<Self, TrustError> {
        let Entry { payload: Payload::Full(signed), verdict, .. } = Entry::from_bytes(entry)? else {
            return Err(TrustError::NotGenesis);
        };
        if !verdict.is_accepted() {
            return Err(TrustError::NotGenesis);
        }
        Self::from_submission(Submission::public(signed), Some(pinned))
    }

    /// Establishes trust from the signed genesis record, checking it against `pinned` if given. Without a pin, the
    /// caller vouches for the record, as a node does for the file that its operator configured.
    ///
    /// # Errors
    /// A [`TrustError`] if the record is invalid or does not match `pinned`.
    pub fn from_submission(genesis: Submission, pinned: Option<&ElectionId>) -> Result<Self, TrustError> {
        let found = ElectionId::of_genesis(&genesis.signed.record);
        if let Some(pinned) = pinned
            && *pinned != found
        {
            return Err(TrustError::OtherElection { pinned: *pinned, found });
        }
        let (election, record) = authentic_genesis(&genesis)?;
        check_genesis(&election, &record)?;
        let origin = origin(&election, &found).map_err(|error| GenesisError::Policy(error.to_string()))?;
        let registry = Nodes::of_genesis(&election);
        Self::with_registry(found, election, origin, registry)
    }

    fn with_registry(id: ElectionId, election: Election, origin: KeyName, registry: Nodes) -> Result<Self, TrustError> {
        let registration =
            |node: &NodeEntry| NodeRegistration { organisation: node.organisation.clone(), keys: node.keys.clone() };
        // Include replaced log keys and those of removed nodes, so that their earlier signatures still verify.
        let keys = registry.log_keys().filter_map(|key| VerifierKey::new(origin.clone(), KeyRole::Log, &key.0).ok());
        let logs: String = keys.map(|key| format!("{}\n", Log { key, url: None })).collect();
        let texts = std::iter::once((0, &election.trust_policy));
        let texts = texts.chain(registry.epochs().iter().map(|epoch| (epoch.leaf, &epoch.policy)));
        let policies = texts
            .map(|(leaf, text)| Ok((leaf, Policy::of_record(&(logs.clone() + text))?)))
            .collect::<Result<Vec<_>, crate::policy::PolicyError>>()
            .map_err(|error| GenesisError::Policy(error.to_string()))?;
        let nodes = registry.members().map(|(_, node)| registration(node)).collect();
        Ok(Self { id, election, origin, policies, registry, nodes })
    }

    /// Returns a copy of this `Trust` that uses a different node registry. The copy recognises all nodes and log keys
    /// in that registry. Each change of trust policy takes effect at the leaf that recorded it.
    ///
    /// The registry can come from the ledger (`tamga_ledger::state::State::nodes`), from receipts ([`Nodes::learn`]) or
    /// from a history ([`Trust::follow`]).
    ///
    /// # Errors
    /// [`TrustError::Invalid`] if the log keys do not form a valid policy. This cannot happen with a registry that the
    /// rules produced.
    pub fn with_nodes(&self, registry: &Nodes) -> Result<Self, TrustError> {
        Self::with_registry(self.id, self.election.clone(), self.origin.clone(), registry.clone())
    }

    /// Returns the registry of all known nodes, including removed ones.
    #[must_use]
    pub const fn registry(&self) -> &Nodes {
        &self.registry
    }

    /// Returns the election id, which is the trusted genesis digest.
    #[must_use]
    pub const fn election_id(&self) -> &ElectionId {
        &self.id
    }

    /// Returns the body of the genesis record.
    #[must_use]
    pub const fn election(&self) -> &Election {
        &self.election
    }

    /// Returns the origin (log name) that this election's checkpoints must state.
    #[must_use]
    pub const fn origin(&self) -> &KeyName {
        &self.origin
    }

    /// Returns the trust policy that the next checkpoint must satisfy. It includes the nodes' log keys.
    #[must_use]
    pub fn policy(&self) -> &Policy {
        self.policy_of(self.policies.len())
    }

    /// Returns the trust policy that a checkpoint of the given size must satisfy. It is the last policy set within the
    /// first `size` entries.
    #[must_use]
    pub fn policy_at(&self, size: TreeSize) -> &Policy {
        self.policy_of(self.epoch_at(size))
    }

    /// Returns how many changes of trust policy have taken effect at the given size. 0 means that the genesis policy
    /// applies.
    #[must_use]
    pub fn epoch_at(&self, size: TreeSize) -> usize {
        self.registry.epochs().partition_point(|epoch| epoch.leaf < size.get())
    }

    fn policy_of(&self, epoch: usize) -> &Policy {
        // The list is never empty: the constructor always adds the genesis policy first.
        let last = self.policies.len() - 1;
        &self.policies[epoch.min(last)].1
    }

    /// Returns every key in any of the policies, without duplicates, starting with the log keys.
    #[must_use]
    pub fn verifier_keys(&self) -> Vec<&VerifierKey> {
        let mut keys: Vec<&VerifierKey> = Vec::new();
        for key in self.policies.iter().flat_map(|(_, policy)| policy.keys()) {
            if !keys.contains(&key) {
                keys.push(key);
            }
        }
        keys
    }

    /// Returns the log keys of the current nodes. Keys that were registered after the first `size` entries are omitted.
    /// While all nodes are up, every node signs every checkpoint, so a client needs only one of these keys.
    #[must_use]
    pub fn log_keys_at(&self, size: TreeSize) -> Vec<VerifierKey> {
        let known = |key: &PublicKey| self.registry.log_key_since(key).is_some_and(|leaf| leaf < size.get());
        let keys = self.registry.members().map(|(_, node)| node.keys.log_key).filter(known);
        keys.filter_map(|key| VerifierKey::new(self.origin.clone(), KeyRole::Log, &key.0).ok()).collect()
    }

    /// Iterates over the policies, from genesis to the latest.
    pub fn policies(&self) -> impl Iterator<Item = &Policy> {
        self.policies.iter().map(|(_, policy)| policy)
    }

    /// Returns all trust policies that a checkpoint must satisfy. `size` is the checkpoint's size, and `before` is the
    /// size of the previous published checkpoint. The result includes every policy that was in force between those two
    /// sizes, inclusive.
    pub fn policies_due(&self, before: TreeSize, size: TreeSize) -> impl Iterator<Item = &Policy> {
        let last = self.epoch_at(size);
        let first = self.epoch_at(before).min(last);
        (first..=last).map(|epoch| self.policy_of(epoch))
    }

    /// Verifies a checkpoint that directly follows the published checkpoint of size `before`. The first checkpoint that
    /// covers a policy change must satisfy both the old and the new policy.
    ///
    /// # Errors
    /// A [`CheckpointVerifyError`] if the note is malformed or fails any of these policies.
    pub fn verify_due(&self, before: TreeSize, note: &[u8]) -> Result<VerifiedCheckpoint, CheckpointVerifyError> {
        let unverified = UnverifiedCheckpoint::from_bytes(note)?;
        for policy in self.policies_due(before, unverified.claimed().size) {
            self.verify_by(policy, unverified.clone())?;
        }
        self.verify_checkpoint(note)
    }

    /// Returns the cluster's current nodes in order of id. These are the genesis nodes unless later governance
    /// decisions have been applied.
    #[must_use]
    pub fn nodes(&self) -> &[NodeRegistration] {
        &self.nodes
    }

    /// Looks up a current node of the cluster by id.
    #[must_use]
    pub fn node(&self, id: u32) -> Option<&NodeRegistration> {
        self.nodes.iter().find(|node| node.keys.id == id)
    }

    /// Verifies a signed checkpoint under the trust policy in force at its size.
    ///
    /// # Errors
    /// A [`CheckpointVerifyError`] if the note is malformed or does not satisfy the policy.
    pub fn verify_checkpoint(&self, note: &[u8]) -> Result<VerifiedCheckpoint, CheckpointVerifyError> {
        let unverified = UnverifiedCheckpoint::from_bytes(note)?;
        self.verify_by(self.policy_at(unverified.claimed().size), unverified)
    }

    /// Verifies a signed checkpoint under `policy`.
    ///
    /// An invalid signature is ignored if its log key was registered after the checkpoint. Verifiers skipped that
    /// signature while the key was unknown, and registering the key must not make an old checkpoint invalid.
    fn verify_by(
        &self,
        policy: &Policy,
        mut note: UnverifiedCheckpoint,
    ) -> Result<VerifiedCheckpoint, CheckpointVerifyError> {
        let size = note.claimed().size.get();
        let came_later = |key: &VerifierKey| {
            let since = || self.registry.log_key_since(&PublicKey(*key.key_bytes()));
            key.role() == KeyRole::Log && since().is_some_and(|leaf| leaf >= size)
        };
        note.drop_bad_signatures_of(policy, came_later);
        note.verify(policy, &self.origin)
    }
}

/// Parses a genesis record and verifies its signatures with the keys that the record itself lists.
fn authentic_genesis(genesis: &Submission) -> Result<(Election, Record), TrustError> {
    let Submission { signed, confidential } = genesis;
    let record = signed.parse().map_err(Rejection::from)?;
    if record.election != ElectionId::ZERO {
        return Err(Rejection::WrongElection(record.election).into());
    }
    let kind = record.kind;
    let version = record.kind_version;
    if kind != Kind::Election as u16 {
        return Err(TrustError::NotGenesis);
    }
    if version != Kind::Election.version() {
        return Err(Rejection::UnknownKindVersion { kind, version }.into());
    }
    if record.confidential.0.is_some() || !confidential.is_empty() {
        return Err(Rejection::ConfidentialDigest.into());
    }
    #[expect(clippy::disallowed_methods, reason = "a verifier has no rules, and this checks the body version")]
    let election = Election::from_bytes(&record.body).map_err(Rejection::Body)?;
    signed.verify(&record, |id| election.record_key(id)).map_err(Rejection::from)?;
    Ok((election, record))
}

/// Builds the checkpoint origin: the genesis record's prefix, a slash, and the first 16 hexadecimal digits of the
/// election id.
///
/// # Errors
/// Fails if the result is not a valid key name.
pub fn origin(election: &Election, id: &ElectionId) -> Result<KeyName, VerifierKeyError> {
    KeyName::new(&format!("{}/{}", election.origin_prefix, &id.to_string()[..16]))
}

/// Returns the known keys (from the trust policy or the nodes) that have validly signed a checkpoint, each with the
/// time stated in its signature. Invalid signatures and unknown keys are ignored, since they prove nothing about
/// anyone.
#[must_use]
pub fn signers_of<'t>(trust: &'t Trust, note: &SignedNote) -> Vec<(&'t VerifierKey, Option<u64>)> {
    let verified = |key: &'t VerifierKey| {
        let lines = note.signatures().iter().filter(|line| line.claims(key));
        let time_s = lines.filter_map(|line| key.verify(note.text(), line).ok()).max()?;
        Some((key, time_s))
    };
    trust.verifier_keys().into_iter().filter_map(verified).collect()
}
