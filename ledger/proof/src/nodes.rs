//! The node registry: every past and present node with its keys and role, the organisations' keys, and the trust policy
//! of each epoch.
//!
//! The registry starts from the genesis record and changes only through accepted governance records, so all nodes and
//! auditors have the same registry at a given tree size. Entries are never deleted. Signatures by removed nodes and
//! replaced keys therefore remain verifiable, and ids and keys cannot be reused.
//!
//! A program that does not read the whole ledger starts from [`Nodes::of_genesis`], then either applies receipts with
//! [`Nodes::learn`] or replays a [`crate::history::History`].
//!
//! | file | contents |
//! |---|---|
//! | `nodes` | types and lookups |
//! | `change` | applying a governance record |

mod change;

pub use change::decision;

use crate::code::Code;
use crate::genesis::{Election, NodeKeys};
use crate::governance::{NodeRole, RotationReason};
use crate::ids::{Digest, PublicKey};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// Maximum number of nodes in an election, including removed ones. A verifier's policy needs a `log` line for each.
pub const NODES_MAX: usize = crate::policy::LOGS_MAX;
/// Maximum number of key rotations for one node or one organisation.
pub const ROTATIONS_MAX: usize = 64;

/// One node's organisation, keys and role, as recorded in the node registry.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct NodeEntry {
    /// The name of the node's organisation.
    #[n(0)]
    pub organisation: String,
    /// The node's current keys.
    #[n(1)]
    pub keys: NodeKeys,
    /// The node's current role, or its last role if it was removed.
    #[n(2)]
    pub role: NodeRole,
    /// The leaf index of the record that added the node, or 0 for the genesis record.
    #[n(3)]
    pub since_leaf: u64,
    /// The leaf index of the record that assigned the node's role.
    #[n(4)]
    pub role_leaf: u64,
    /// The leaf index of the record that removed the node, if any.
    #[n(5)]
    pub removed: Option<u64>,
    /// The node's previous keys, oldest first.
    #[n(6)]
    pub retired: Vec<RetiredKeys>,
}

/// A set of node keys that has been replaced.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RetiredKeys {
    /// The node's full set of keys before the rotation. Any keys that the rotation did not change remain in use.
    #[n(0)]
    pub keys: NodeKeys,
    /// The leaf index of the record that replaced these keys.
    #[n(1)]
    pub leaf: u64,
    /// Why the keys were replaced.
    #[n(2)]
    pub reason: Code<RotationReason>,
}

impl NodeEntry {
    /// Creates the registry entry for a node that was added by the record at `leaf`.
    #[must_use]
    pub const fn new(organisation: String, keys: NodeKeys, role: NodeRole, leaf: u64) -> Self {
        Self { organisation, keys, role, since_leaf: leaf, role_leaf: leaf, removed: None, retired: Vec::new() }
    }

    /// Returns every key set that the node has had, newest first.
    pub fn all_keys(&self) -> impl Iterator<Item = &NodeKeys> {
        std::iter::once(&self.keys).chain(self.retired.iter().rev().map(|retired| &retired.keys))
    }

    /// Returns the digests of the TLS keys that are accepted for this node. The current key is always accepted. The
    /// previous key is also accepted if the last key rotation was routine.
    pub fn pins(&self) -> impl Iterator<Item = Digest> {
        let last = self.retired.last().filter(|last| last.reason == RotationReason::Routine);
        let before = last.map(|last| last.keys.tls_spki_sha256).filter(|pin| *pin != self.keys.tls_spki_sha256);
        std::iter::once(self.keys.tls_spki_sha256).chain(before)
    }
}

/// An organisation's own keys, as opposed to those of its nodes.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct OrganisationEntry {
    /// The key that signs records on behalf of the organisation.
    #[n(0)]
    pub record_key: PublicKey,
    /// A spare cosigner key, for use if a node's own key is lost.
    #[n(1)]
    pub standby_cosigner_key: PublicKey,
    /// The organisation's previous keys, oldest first. Each tuple holds a record key, a standby key and the leaf index
    /// of the decision that replaced them.
    #[n(2)]
    pub retired: Vec<(PublicKey, PublicKey, u64)>,
}

/// A change of the trust policy.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct PolicyEpoch {
    /// The leaf index of the decision that changed the policy. The new policy applies to every tree size greater than
    /// this index.
    #[n(0)]
    pub leaf: u64,
    /// The new trust policy, as C2SP tlog-policy text without `log` lines.
    #[n(1)]
    pub policy: String,
}

/// A recovery in which the cluster restarted from a published checkpoint.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct ClusterEpoch {
    /// The leaf index of the restart decision, which is also the ledger size that the cluster restarted from.
    #[n(0)]
    pub leaf: u64,
    /// The number of the cluster epoch that the restart began. Every batch of submissions carries it.
    #[n(1)]
    pub number: u32,
}

/// The node registry: all nodes (by id), organisations (by name), trust policy changes and cluster restarts since
/// genesis.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Nodes {
    #[n(0)]
    nodes: BTreeMap<u32, NodeEntry>,
    #[n(1)]
    organisations: BTreeMap<String, OrganisationEntry>,
    #[n(2)]
    epochs: Vec<PolicyEpoch>,
    #[n(3)]
    cluster_epochs: Vec<ClusterEpoch>,
    /// The initial cluster epoch, as set by the genesis record.
    #[n(4)]
    cluster_epoch_first: u32,
}

impl Nodes {
    /// Creates the node registry defined by the genesis record. All initial nodes vote in consensus.
    #[must_use]
    pub fn of_genesis(election: &Election) -> Self {
        let nodes = election.organisations.iter().flat_map(|organisation| {
            organisation
                .nodes
                .iter()
                .map(|keys| (keys.id, NodeEntry::new(organisation.name.clone(), keys.clone(), NodeRole::Voter, 0)))
        });
        let organisations = election.organisations.iter().map(|organisation| {
            let entry = OrganisationEntry {
                record_key: organisation.record_key,
                standby_cosigner_key: organisation.standby_cosigner_key,
                retired: Vec::new(),
            };
            (organisation.name.clone(), entry)
        });
        Self {
            nodes: nodes.collect(),
            organisations: organisations.collect(),
            epochs: Vec::new(),
            cluster_epochs: Vec::new(),
            cluster_epoch_first: election.cluster_epoch,
        }
    }

    /// Looks up a node, even if it has been removed.
    #[must_use]
    pub fn get(&self, id: u32) -> Option<&NodeEntry> {
        self.nodes.get(&id)
    }

    /// Iterates over all nodes, including removed ones, in order of id.
    pub fn iter(&self) -> impl Iterator<Item = (u32, &NodeEntry)> {
        self.nodes.iter().map(|(id, node)| (*id, node))
    }

    /// Returns the number of nodes, including removed ones.
    #[must_use]
    pub fn len(&self) -> usize {
        self.nodes.len()
    }

    /// Returns whether no node has been registered, which is only the case before the genesis record.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    /// Iterates over the nodes that have not been removed, in order of id.
    pub fn members(&self) -> impl Iterator<Item = (u32, &NodeEntry)> {
        self.iter().filter(|(_, node)| node.removed.is_none())
    }

    /// Looks up a node that has not been removed.
    #[must_use]
    pub fn member(&self, id: u32) -> Option<&NodeEntry> {
        self.get(id).filter(|node| node.removed.is_none())
    }

    /// Iterates over the current nodes that vote in consensus, in order of id.
    pub fn voters(&self) -> impl Iterator<Item = (u32, &NodeEntry)> {
        self.members().filter(|(_, node)| node.role == NodeRole::Voter)
    }

    /// Looks up an organisation's own keys by its name in the genesis record.
    #[must_use]
    pub fn organisation(&self, name: &str) -> Option<&OrganisationEntry> {
        self.organisations.get(name)
    }

    /// Iterates over all organisations, in order of name.
    pub fn organisations(&self) -> impl Iterator<Item = (&str, &OrganisationEntry)> {
        self.organisations.iter().map(|(name, organisation)| (name.as_str(), organisation))
    }

    /// Returns the changes of trust policy, oldest first. The first change has number 1.
    #[must_use]
    pub fn epochs(&self) -> &[PolicyEpoch] {
        &self.epochs
    }

    /// Returns the cluster restarts in order. The list is empty if the cluster has never been recovered.
    #[must_use]
    pub fn cluster_epochs(&self) -> &[ClusterEpoch] {
        &self.cluster_epochs
    }

    /// Returns the current cluster epoch, which increases with each recovery. Batches are signed for one epoch.
    #[must_use]
    pub fn cluster_epoch(&self) -> u32 {
        self.cluster_epochs.last().map_or(self.cluster_epoch_first, |epoch| epoch.number)
    }

    /// Returns the text of the trust policy that the next checkpoint must satisfy.
    #[must_use]
    pub fn policy_text<'a>(&'a self, election: &'a Election) -> &'a str {
        self.epochs.last().map_or(&election.trust_policy, |epoch| &epoch.policy)
    }

    /// Returns a node's batch signing key. This key is never rotated. It is returned even if the node has been removed,
    /// because `tamga_ledger::batch::SignedBatch::check_member` checks cluster membership separately.
    #[must_use]
    pub fn batch_key(&self, id: u32) -> Option<PublicKey> {
        self.get(id).map(|node| node.keys.batch_key)
    }

    /// Returns every key that a node has used to sign promises and refusals, newest first. Removed nodes are included,
    /// because a promise stays valid after its node is removed or its key is replaced.
    pub fn promise_keys(&self, id: u32) -> impl Iterator<Item = PublicKey> {
        self.get(id).into_iter().flat_map(NodeEntry::all_keys).map(|keys| keys.promise_key)
    }

    /// Returns every past and present key with which nodes sign checkpoints on behalf of the log, without duplicates.
    pub fn log_keys(&self) -> impl Iterator<Item = PublicKey> {
        let mut seen = std::collections::BTreeSet::new();
        let all = self.nodes.values().flat_map(NodeEntry::all_keys).map(|keys| keys.log_key);
        all.filter(move |key| seen.insert(*key))
    }

    /// Returns the index of the leaf that registered a node's log key (0 for genesis), or `None` if it was never a log
    /// key. A reader whose copy of the ledger ends before that leaf does not know the key.
    #[must_use]
    pub fn log_key_since(&self, key: &PublicKey) -> Option<u64> {
        let since = |node: &NodeEntry| {
            let mut since = node.since_leaf;
            for retired in &node.retired {
                if retired.keys.log_key == *key {
                    return Some(since);
                }
                since = retired.leaf;
            }
            (node.keys.log_key == *key).then_some(since)
        };
        self.nodes.values().filter_map(since).min()
    }

    /// Returns the leaf index of the decision that replaced this key, or `None` if the key is still current or never
    /// belonged to a node or an organisation.
    #[must_use]
    pub fn replaced_at(&self, key: &PublicKey) -> Option<u64> {
        let nodes = self.nodes.values().filter(|node| !signing_keys(&node.keys).contains(key));
        let retired = nodes.flat_map(|node| &node.retired).filter(|one| signing_keys(&one.keys).contains(key));
        let own = self.organisations.values().filter(|own| ![own.record_key, own.standby_cosigner_key].contains(key));
        let before = own.flat_map(|own| &own.retired).filter(|(record, standby, _)| [record, standby].contains(&key));
        retired.map(|one| one.leaf).chain(before.map(|(.., leaf)| *leaf)).max()
    }

    /// Finds the current node whose TLS certificate has this `SubjectPublicKeyInfo` digest.
    #[must_use]
    pub fn by_spki(&self, digest: &Digest) -> Option<u32> {
        self.members().find(|(_, node)| node.pins().any(|pin| pin == *digest)).map(|(id, _)| id)
    }

    /// Returns whether a public key has ever belonged to a node, in any role.
    #[must_use]
    pub fn is_of_node(&self, key: &PublicKey) -> bool {
        self.nodes.values().flat_map(NodeEntry::all_keys).any(|keys| signing_keys(keys).contains(key))
    }

    /// Returns whether a public key has ever belonged to a node or an organisation, in any role.
    #[must_use]
    pub fn holds_key(&self, key: &PublicKey) -> bool {
        let own = |organisation: &OrganisationEntry| {
            organisation.record_key == *key
                || organisation.standby_cosigner_key == *key
                || organisation.retired.iter().any(|(record, standby, _)| record == key || standby == key)
        };
        self.is_of_node(key) || self.organisations.values().any(own)
    }

    /// Returns whether a TLS key has ever belonged to a node.
    #[must_use]
    pub fn holds_spki(&self, digest: &Digest) -> bool {
        self.nodes.values().flat_map(NodeEntry::all_keys).any(|keys| keys.tls_spki_sha256 == *digest)
    }

    /// Returns the leaf index of the last record that changed this node registry, or 0 if it is unchanged since
    /// genesis. Use it to tell which of two registries for the same ledger is newer.
    #[must_use]
    pub fn last_leaf(&self) -> u64 {
        self.leaves().last().copied().unwrap_or(0)
    }

    /// Returns the leaf indices of the governance decisions that are needed to rebuild this node registry from the
    /// genesis record, in ascending order.
    #[must_use]
    pub fn leaves(&self) -> Vec<u64> {
        let nodes = self.nodes.values().flat_map(|node| {
            let retired = node.retired.iter().map(|retired| Some(retired.leaf));
            [Some(node.since_leaf), Some(node.role_leaf), node.removed].into_iter().chain(retired)
        });
        let organisations = self.organisations.values().flat_map(|one| one.retired.iter().map(|(.., leaf)| *leaf));
        let epochs = self.epochs.iter().map(|epoch| epoch.leaf);
        let epochs = epochs.chain(self.cluster_epochs.iter().map(|epoch| epoch.leaf));
        let mut leaves: Vec<u64> =
            nodes.flatten().chain(organisations).chain(epochs).filter(|leaf| *leaf > 0).collect();
        leaves.sort_unstable();
        leaves.dedup();
        leaves
    }
}

/// Returns a node's signing keys: cosigner, log, promise and batch.
#[must_use]
pub const fn signing_keys(keys: &NodeKeys) -> [PublicKey; 4] {
    [keys.cosigner_key, keys.log_key, keys.promise_key, keys.batch_key]
}
