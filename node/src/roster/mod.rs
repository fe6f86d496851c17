//! Tracks the cluster's nodes for the purpose of making and accepting connections.
//!
//! ```text
//! genesis ─► Governance records in this node's ledger ───────► active nodes ─┬─► TLS: which nodes to accept or drop
//!            Governance records from peers, ahead of the ledger ────────────┘├─► peers: which nodes to call
//!                                                                            └─► reconciler: Raft's membership
//! ```
//!
//! Judging and batch verification use the judging state at the relevant position instead. The roster only governs
//! connections, and it may be ahead of this node's ledger. Otherwise a new or returning node would reject a leader that
//! joined in the meantime, and could never catch up.
//!
//! | file | purpose |
//! |---|---|
//! | `mod` | the list of nodes |
//! | `members` | everything that a node knows about its peers, for its other components |
//! | `addresses`, `peers` | peers' addresses, and calls to them |
//! | `announce`, `announce_stream`, `peer_status` | the status that nodes exchange |
//! | `lag` | how far this node is behind the others |
//! | `reconcile` | the leader updates Raft's membership to follow governance decisions |
//! | `trust_policy` | who must cosign in each policy epoch |
//! | `shared_log_key` | the secret of the log key that all nodes share |
//! | `incarnation` | stops a node whose disk was wiped from rejoining under its old id |
//! | `epoch` | starts a new epoch after a cluster recovery |

pub(crate) mod addresses;
pub(crate) mod announce;
pub(crate) mod announce_stream;
pub(crate) mod epoch;
pub(crate) mod incarnation;
pub(crate) mod lag;
pub(crate) mod members;
pub(crate) mod peer_status;
pub(crate) mod peers;
pub(crate) mod reconcile;
pub(crate) mod shared_log_key;
pub(crate) mod trust_policy;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use tamga_consensus::NodeId;
use tamga_ledger::ids::{Digest, ElectionId, KeyId};
use tamga_ledger::kinds::{Content, Governance, NodeRole};
use tamga_ledger::nodes::{NodeEntry, Nodes};
use tamga_ledger::sign::VerificationKey;
use tamga_ledger::state::State;
use tamga_ledger::submission::{Confidential, KeySource, Submission, authenticate_submission};
use tamga_ledger::trust::Trust;
use tokio::sync::watch;

/// Maximum number of nodes learned from peers that this node's ledger has not confirmed yet.
const SHOWN_MAX: usize = 64;

/// All nodes that have ever been registered, including removed ones.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Roster {
    ledger: Arc<Nodes>,
    /// The nodes that are known only from records that peers have sent. They are not in `ledger`.
    shown: BTreeMap<u32, NodeEntry>,
    /// The nodes of the newest verified history. While that is ahead of `ledger`, it has their newer TLS keys.
    proven: Arc<Nodes>,
    /// Raft's voters, as known to this node. A removed node stays connected until it is no longer a voter, because its
    /// vote may be needed to commit its own removal.
    voters: BTreeSet<u32>,
}

impl Roster {
    /// Builds the roster from the judging state, or from the genesis record if the ledger is empty.
    #[must_use]
    pub fn from_state(state: &State, trust: &Trust) -> Self {
        if state.head().size.is_empty() {
            return Self::of_genesis(trust);
        }
        Self { ledger: Arc::clone(state.nodes()), ..Self::default() }
    }

    /// Builds a roster from the nodes listed in the genesis record.
    pub(crate) fn of_genesis(trust: &Trust) -> Self {
        Self { ledger: Arc::new(Nodes::of_genesis(trust.election())), ..Self::default() }
    }

    /// Returns a node, unless it is unknown or has been removed.
    #[must_use]
    pub fn get(&self, id: u32) -> Option<&NodeEntry> {
        self.ledger.member(id).or_else(|| self.shown.get(&id).filter(|node| node.removed.is_none()))
    }

    /// Returns whether a node has been permanently removed.
    #[must_use]
    pub fn is_removed(&self, id: u32) -> bool {
        let ever = self.ledger.get(id).or_else(|| self.shown.get(&id));
        ever.is_some_and(|node| node.removed.is_some())
    }

    /// Returns the nodes that this node's own ledger lists. Nodes that it knows of only from peers are not included.
    #[must_use]
    pub fn ledger(&self) -> &Nodes {
        &self.ledger
    }

    /// Returns all nodes that have not been removed.
    pub fn in_force(&self) -> impl Iterator<Item = (u32, &NodeEntry)> {
        let shown = self.shown.iter().map(|(id, node)| (*id, node)).filter(|(_, node)| node.removed.is_none());
        self.ledger.members().chain(shown)
    }

    /// Returns the nodes that have been removed but are still Raft voters.
    pub(crate) fn on_their_way_out(&self) -> impl Iterator<Item = (u32, &NodeEntry)> {
        let removed = |id: &u32| self.ledger.get(*id).filter(|node| node.removed.is_some()).map(|node| (*id, node));
        self.voters.iter().filter_map(removed)
    }

    /// Returns whether a node may connect: it has not been removed, or Raft still needs its vote.
    #[must_use]
    pub fn hears(&self, id: u32) -> bool {
        self.get(id).is_some() || self.on_their_way_out().any(|(node, _)| node == id)
    }

    /// Returns the certificate pins of all nodes that may connect.
    pub fn pins(&self) -> impl Iterator<Item = (Digest, NodeId)> {
        let is_ahead = self.proven.last_leaf() > self.ledger.last_leaf();
        self.in_force()
            .chain(self.on_their_way_out())
            .chain(self.proven.members().filter(move |(id, _)| is_ahead && self.get(*id).is_some()))
            .flat_map(|(id, node)| node.pins().map(move |pin| (pin, NodeId(u64::from(id)))))
    }

    /// Switches to the ledger's current list of nodes. A node that was known only from peers' reports is dropped once
    /// the ledger lists a node with the same id or TLS key.
    pub(crate) fn follow(&mut self, ledger: Arc<Nodes>) {
        self.shown.retain(|id, node| !(ledger.get(*id).is_some() || ledger.holds_spki(&node.keys.tls_spki_sha256)));
        self.ledger = ledger;
    }

    /// Admits the nodes of a verified history, unless this node already knows a newer one.
    pub(crate) fn adopt_nodes(&mut self, proven: &Nodes) {
        if proven.last_leaf() <= self.ledger.last_leaf().max(self.proven.last_leaf()) {
            return;
        }
        for (id, node) in proven.members().filter(|(id, _)| self.ledger.get(*id).is_none()) {
            self.shown.entry(id).or_insert_with(|| node.clone());
        }
        self.proven = Arc::new(proven.clone());
    }

    /// Applies a signed decision that is not in this node's ledger yet. Nodes that the ledger already lists are left
    /// unchanged, because the ledger is authoritative for them and the decision could still be rejected.
    pub(crate) fn adopt_decisions(&mut self, decision: &SignedDecision) {
        match &decision.0 {
            Governance::NodeAdd { organisation, role, keys } => {
                let Some(role) = role.known() else { return };
                let pin = keys.tls_spki_sha256;
                let known = self.ledger.get(keys.id).is_some()
                    || self.ledger.holds_spki(&pin)
                    || self.shown.contains_key(&keys.id)
                    || self.shown.values().any(|node| node.keys.tls_spki_sha256 == pin);
                if !known && self.shown.len() < SHOWN_MAX {
                    let organisation = organisation.clone();
                    let keys = keys.clone();
                    let node = NodeEntry::new(organisation, keys, role, 0);
                    self.shown.insert(node.keys.id, node);
                }
            }
            Governance::NodeRemove { node, .. } => {
                if let Some(node) = self.shown.get_mut(node) {
                    node.removed = Some(0);
                }
            }
            // TLS does not depend on who votes or cosigns, and a known node's keys come from the ledger.
            Governance::NodeSetRole { .. }
            | Governance::NodeRotateKeys { .. }
            | Governance::OrganisationKeys { .. }
            | Governance::PolicyEpoch { .. }
            | Governance::ClusterEpoch { .. }
            | Governance::Release { .. }
            | Governance::ClockCorrection { .. } => {}
        }
    }
}

/// A governance decision signed by a quorum of organisations. The decision might not be in this node's ledger yet. Only
/// [`SignedDecision::verify`] creates one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SignedDecision(Governance);

impl SignedDecision {
    /// Verifies a record from a peer. Returns `None` unless it is a decision signed by a quorum of organisations.
    pub(crate) fn verify(bytes: &[u8], trust: &Trust) -> Option<Self> {
        let submission = Submission::from_bytes(bytes).ok()?;
        let keys = RecordKeys(trust);
        let election: &ElectionId = trust.election_id();
        let authentic = authenticate_submission(submission, election, &keys, Confidential::Required).ok()?;
        let Content::Governance(decision) = authentic.content() else { return None };
        let signers = &authentic.record().signers;
        let signed = trust.registry().organisations().filter(|(_, one)| signers.contains(&one.record_key.id()));
        let quorum = trust.policy().satisfied_by_organisations(signed.map(|(name, _)| name));
        quorum.then(|| Self(decision.clone()))
    }

    /// Returns the number of the cluster epoch that this decision starts, or `None` if it is about something else.
    pub(crate) const fn cluster_epoch(&self) -> Option<u32> {
        if let Governance::ClusterEpoch { number, .. } = &self.0 { Some(*number) } else { None }
    }

    /// Verifies a peer's list of all decisions since genesis, in order. Each is checked against the keys and policy
    /// that result from the earlier ones.
    ///
    /// Use this only when nothing newer than the genesis record is known. By omitting a key replacement or replaying an
    /// old one, a peer can make this function accept a key that has been replaced.
    pub(crate) fn walk(shown: &[Bytes], genesis: &Trust) -> Vec<Self> {
        let mut trust = genesis.clone();
        let mut nodes = Nodes::of_genesis(genesis.election());
        let mut signed = Vec::new();
        for (number, bytes) in (1..).zip(shown) {
            let Some(decision) = Self::verify(bytes, &trust) else { continue };
            // Only their order matters here, not their real leaf indexes.
            let changed = nodes.apply(&decision.0, number);
            if changed && let Ok(next) = trust.with_nodes(&nodes) {
                trust = next;
            }
            signed.push(decision);
        }
        signed
    }
}

/// Returns the Raft voters after applying `decisions` in ledger order.
pub(crate) fn voters_after(genesis: &Nodes, decisions: &[SignedDecision]) -> BTreeSet<u32> {
    let mut voters: BTreeSet<u32> = genesis.voters().map(|(id, _)| id).collect();
    for SignedDecision(decision) in decisions {
        if let Governance::ClusterEpoch { voters: going_on, .. } = decision {
            voters = going_on.iter().copied().collect();
            continue;
        }
        let (node, role) = match decision {
            Governance::NodeAdd { role, keys, .. } => (keys.id, role.known()),
            Governance::NodeSetRole { node, role } => (*node, role.known()),
            Governance::NodeRemove { node, .. } => (*node, None),
            // They do not change who votes.
            Governance::NodeRotateKeys { .. }
            | Governance::OrganisationKeys { .. }
            | Governance::PolicyEpoch { .. }
            | Governance::ClusterEpoch { .. }
            | Governance::Release { .. }
            | Governance::ClockCorrection { .. } => continue,
        };
        if role == Some(NodeRole::Voter) {
            voters.insert(node);
        } else {
            voters.remove(&node);
        }
    }
    voters
}

/// The keys with which the organisations sign governance decisions.
struct RecordKeys<'a>(&'a Trust);

impl KeySource for RecordKeys<'_> {
    fn find(&self, id: &KeyId) -> Option<VerificationKey> {
        let organisations = self.0.registry().organisations();
        organisations.map(|(_, one)| one.record_key).find(|key| key.id() == *id).as_ref().map(VerificationKey::new)
    }

    fn rules(&self) -> u32 {
        self.0.election().rules_version
    }
}

/// Publishes the current roster to the components that manage connections.
#[derive(Debug)]
pub(crate) struct LiveRoster(watch::Sender<Arc<Roster>>);

impl LiveRoster {
    pub(crate) fn new(roster: Roster) -> Self {
        Self(watch::Sender::new(Arc::new(roster)))
    }

    pub(crate) fn now(&self) -> Arc<Roster> {
        Arc::clone(&self.0.borrow())
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<Arc<Roster>> {
        self.0.subscribe()
    }

    /// Updates the roster of nodes. Called after the ledger records a governance decision or is replayed.
    pub(crate) fn follow(&self, ledger: Arc<Nodes>) {
        self.change(|roster| roster.follow(ledger));
    }

    /// Applies decisions received from peers.
    pub(crate) fn adopt_decisions(&self, decisions: &[SignedDecision]) {
        self.change(|roster| decisions.iter().for_each(|decision| roster.adopt_decisions(decision)));
    }

    /// Admits the nodes of a verified history.
    pub(crate) fn adopt_nodes(&self, proven: &Nodes) {
        self.change(|roster| roster.adopt_nodes(proven));
    }

    /// Updates the stored set of Raft voters.
    pub(crate) fn vote(&self, voters: BTreeSet<u32>) {
        self.change(|roster| roster.voters = voters);
    }

    fn change(&self, change: impl FnOnce(&mut Roster)) {
        self.0.send_if_modified(|roster| {
            let mut changed = Roster::clone(roster);
            change(&mut changed);
            let other = changed != **roster;
            if other {
                *roster = Arc::new(changed);
            }
            other
        });
    }
}

#[cfg(test)]
mod tests;
