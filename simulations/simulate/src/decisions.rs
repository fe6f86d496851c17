//! Membership changes during a simulation: the organisations' decisions, and the operators' part in them.
//!
//! ```text
//! replace: new node starts ─► added ─► promoted ─► votes ─► old node removed ─► old node shut down
//! demote:  node becomes a learner ─► … ─► promoted again
//! ```
//!
//! Each decision is a Governance record. It is submitted to any node like other records, and the nodes do the rest.

use std::collections::BTreeSet;

use tamga_consensus::MemberStatus;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Governance, NodeRole, RemovalReason};
use tamga_node::testing::{organisation_name, successor};

use crate::world::{Failure, World};

/// A change to the simulated cluster's membership, and how far it has progressed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Change {
    node: u32,
    /// The id of the new node, if this change replaces `node` with another one.
    by: Option<u32>,
    /// The time at which a demoted node is promoted again.
    until_ms: u64,
    /// The size of the ledger when the new node started, until that node has been seen to reach it.
    awaited_size: Option<u64>,
    stage: ChangeStep,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ChangeStep {
    Adding(RecordId),
    Promoting(RecordId),
    /// The organisations have decided to promote the new node. The old node must stay until the new one has become a
    /// Raft voter.
    Voting,
    Removing(RecordId),
    Demoting(RecordId),
    Waiting,
    Done,
}

impl Change {
    /// Returns whether the membership change is complete.
    pub(crate) const fn is_done(&self) -> bool {
        matches!(self.stage, ChangeStep::Done)
    }
}

impl World<'_> {
    /// Starts replacing a node.
    pub(crate) fn replace(&mut self, node: u32, by: u32) {
        let organisation = organisation_name(node);
        let role = NodeRole::Learner.code();
        let added = self.decide(
            &format!("n{by} is added, for n{node}"),
            &Governance::NodeAdd { organisation, role, keys: successor(by, node) },
        );
        self.start_newcomer(by);
        let awaited_size = Some(self.seen.leaves.len() as u64);
        self.changes.push(Change { node, by: Some(by), until_ms: 0, awaited_size, stage: ChangeStep::Adding(added) });
    }

    /// Starts demoting a node to a learner.
    pub(crate) fn demote(&mut self, node: u32, until_ms: u64) {
        let change = Governance::NodeSetRole { node, role: NodeRole::Learner.code() };
        let demoted = self.decide(&format!("n{node} learns"), &change);
        self.changes.push(Change {
            node,
            by: None,
            until_ms,
            awaited_size: None,
            stage: ChangeStep::Demoting(demoted),
        });
    }

    fn decide(&mut self, description: &str, change: &Governance) -> RecordId {
        self.trace.note(format_args!("decided: {description}"));
        self.clients.decide(change, &mut self.model)
    }

    /// Advances every membership change that is ready for its next stage.
    pub(crate) fn advance_changes(&mut self) {
        for at in 0..self.changes.len() {
            let Change { node, by, until_ms, stage, .. } = self.changes[at];
            let joined = by.unwrap_or(node);
            self.changes[at].stage = match stage {
                ChangeStep::Adding(record) if self.model.is_judged(&record) => {
                    ChangeStep::Promoting(self.promote(joined))
                }
                ChangeStep::Demoting(record) if self.model.is_judged(&record) => ChangeStep::Waiting,
                ChangeStep::Waiting if self.clients.quiet || self.time.ms() >= until_ms => {
                    ChangeStep::Promoting(self.promote(joined))
                }
                ChangeStep::Promoting(record) if self.model.is_judged(&record) => match by {
                    Some(_) => ChangeStep::Voting,
                    None => ChangeStep::Done,
                },
                ChangeStep::Voting if self.votes(joined) => {
                    let reason = RemovalReason::Replaced.code();
                    let change = Governance::NodeRemove { node, reason };
                    ChangeStep::Removing(self.decide(&format!("n{node} is removed"), &change))
                }
                // Raft may still need the old node's vote, so keep it running until then, as docs/guides/operations.md
                // advises.
                ChangeStep::Removing(record) if self.model.is_judged(&record) && self.is_out(node) => {
                    self.shut_down_removed(node);
                    ChangeStep::Done
                }
                waiting => waiting,
            };
        }
    }

    /// Checks that no new node has a vote before it has held the ledger that existed when it started.
    pub(crate) fn check_new_voters(&mut self) -> Result<(), Failure> {
        for at in 0..self.changes.len() {
            let Change { by: Some(joined), awaited_size: Some(awaited), .. } = self.changes[at] else { continue };
            let size = self.seen.nodes.get(&joined).map_or(0, |seen| seen.size);
            if size >= awaited {
                self.changes[at].awaited_size = None;
            } else if self.votes(joined) {
                return Err(
                    self.failed("voter-has-history", &format!("n{joined} votes with {size} of {awaited} entries"))
                );
            }
        }
        Ok(())
    }

    fn promote(&mut self, node: u32) -> RecordId {
        let change = Governance::NodeSetRole { node, role: NodeRole::Voter.code() };
        self.decide(&format!("n{node} votes"), &change)
    }

    /// Returns whether any node that claims to be the leader lists `node` as a Raft voter.
    fn votes(&self, node: u32) -> bool {
        self.voters_by_leaders().iter().any(|voters| voters.contains(&u64::from(node)))
    }

    /// Returns whether any node that claims to be the leader has removed `node` from its Raft voters.
    fn is_out(&self, node: u32) -> bool {
        self.voters_by_leaders().iter().any(|voters| !voters.contains(&u64::from(node)))
    }

    /// Asks every node that considers itself the leader for its set of Raft voters, and returns those sets.
    fn voters_by_leaders(&self) -> Vec<BTreeSet<u64>> {
        let leading = self.seen.nodes.values().filter(|seen| seen.leads().is_some());
        let cores = leading.filter_map(|seen| self.nodes.get(&seen.id)?.core());
        let members = cores.filter_map(|core| Some(core.consensus()?.status().members));
        let voters = |members: Vec<MemberStatus>| {
            members.into_iter().filter(|known| known.voter).map(|known| known.member.id.0).collect()
        };
        members.map(voters).collect()
    }

    /// Returns whether this node's Raft membership matches the membership in its ledger.
    pub(crate) fn members_are_decided(&self, node: u32) -> bool {
        let Some(core) = self.nodes[&node].core() else { return false };
        let Some(mut members) = core.consensus().map(|consensus| consensus.status().members) else { return false };
        members.sort_by_key(|known| known.member.id);
        let roster = core.nodes().borrow().clone();
        let decided = roster.ledger().members().map(|(id, entry)| (u64::from(id), entry.role == NodeRole::Voter));
        decided.eq(members.iter().map(|known| (known.member.id.0, known.voter)))
    }
}
