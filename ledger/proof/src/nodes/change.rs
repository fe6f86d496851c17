//! Applies accepted governance records to the registry. Reapplying a record, or applying an older one, has no effect.

use super::{ClusterEpoch, NodeEntry, Nodes, PolicyEpoch, RetiredKeys};
use crate::entry::{Entry, Payload};
use crate::governance::{Governance, NodeRole};
use crate::ids::ElectionId;
use crate::record::{Body as _, Kind};
use crate::tree::LeafIndex;

impl Nodes {
    /// Applies an entry to the node registry if it is an accepted governance decision, and returns whether anything
    /// changed. Changes of trust policy are applied too. Only use this when reading every entry in order from a ledger
    /// whose root hashes are already known.
    pub fn learn_entry(&mut self, entry: &Entry, leaf: LeafIndex, election: &ElectionId) -> bool {
        decision(entry, election).is_some_and(|change| self.apply(&change, leaf.get()))
    }

    /// Applies an accepted governance decision to the node registry, and returns whether anything changed.
    pub fn apply(&mut self, change: &Governance, leaf: u64) -> bool {
        match change {
            Governance::NodeAdd { organisation, role, keys } => {
                let Some(role) = role.known().filter(|_| !self.nodes.contains_key(&keys.id)) else {
                    return false;
                };
                self.nodes.insert(keys.id, NodeEntry::new(organisation.clone(), keys.clone(), role, leaf));
                true
            }
            Governance::NodeSetRole { node, role } => {
                let (Some(node), Some(role)) = (self.nodes.get_mut(node), role.known()) else {
                    return false;
                };
                let newer = leaf > node.role_leaf;
                if newer {
                    (node.role, node.role_leaf) = (role, leaf);
                }
                newer
            }
            Governance::NodeRemove { node, .. } => {
                let Some(node) = self.nodes.get_mut(node).filter(|node| node.removed.is_none()) else { return false };
                node.removed = Some(leaf);
                true
            }
            Governance::NodeRotateKeys { keys, reason } => {
                let Some(node) = self.nodes.get_mut(&keys.id) else { return false };
                let newer = leaf > node.retired.last().map_or(node.since_leaf, |last| last.leaf);
                if newer {
                    let old = std::mem::replace(&mut node.keys, keys.clone());
                    node.retired.push(RetiredKeys { keys: old, leaf, reason: *reason });
                }
                newer
            }
            Governance::OrganisationKeys { organisation, record_key, standby_cosigner_key, .. } => {
                let Some(own) = self.organisations.get_mut(organisation) else { return false };
                let newer = leaf > own.retired.last().map_or(0, |(.., leaf)| *leaf);
                if newer {
                    own.retired.push((own.record_key, own.standby_cosigner_key, leaf));
                    (own.record_key, own.standby_cosigner_key) = (*record_key, *standby_cosigner_key);
                }
                newer
            }
            Governance::PolicyEpoch { number, policy } => {
                let next = *number as usize == self.epochs.len() + 1;
                if next {
                    self.epochs.push(PolicyEpoch { leaf, policy: policy.clone() });
                }
                next
            }
            Governance::ClusterEpoch { number, voters, learners, .. } => {
                let next = self.cluster_epoch().checked_add(1) == Some(*number);
                if next {
                    self.cluster_epochs.push(ClusterEpoch { leaf, number: *number });
                    self.keep_only(voters, learners, leaf);
                }
                next
            }
            // A release concerns the software, not the nodes or their keys.
            Governance::Release { .. } | Governance::ClockCorrection { .. } => false,
        }
    }
}

impl Nodes {
    /// Assigns the voter and learner roles to the listed nodes, and removes all other nodes from the cluster.
    fn keep_only(&mut self, voters: &[u32], learners: &[u32], leaf: u64) {
        for (id, node) in self.nodes.iter_mut().filter(|(_, node)| node.removed.is_none()) {
            let role = match (voters.contains(id), learners.contains(id)) {
                (true, _) => NodeRole::Voter,
                (false, true) => NodeRole::Learner,
                (false, false) => {
                    node.removed = Some(leaf);
                    continue;
                }
            };
            if role != node.role {
                (node.role, node.role_leaf) = (role, leaf);
            }
        }
    }
}

/// Extracts the decision from an entry, if it is an accepted governance record of this election.
#[must_use]
#[expect(clippy::disallowed_methods, reason = "a verifier has no rules, and this checks the body version")]
pub fn decision(entry: &Entry, election: &ElectionId) -> Option<Governance> {
    let Entry { verdict, payload: Payload::Full(signed), .. } = entry else { return None };
    let record = signed.parse().ok()?;
    let fits = verdict.is_accepted()
        && record.is_kind(Kind::Governance)
        && record.kind_version == Kind::Governance.version()
        && record.election == *election;
    if fits { Governance::from_bytes(&record.body).ok() } else { None }
}
