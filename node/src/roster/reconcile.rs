//! Updates Raft's membership to match governance decisions. The leader makes one change at a time until none is left.
//!
//! ```text
//! added:              non-member ──► learner ──► caught up ──► voter (if so decided)
//! demoted or removed: voter ──► learner ──► gone (if removed); the leader first transfers leadership
//! ```
//!
//! Raft membership has no legal meaning: members only replicate bytes. The steps depend only on the leader's ledger and
//! Raft's membership, so a new leader continues where the old one stopped. Only one change runs at a time, and a node
//! becomes a voter only once it has announced that it holds the history.
//!
//! Decisions take effect immediately and in order. To replace a node, the organisations add the new one, wait until it
//! votes, and then remove the old one.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tamga_consensus::{
    Consensus, HandOverError, LogPosition, Member, MemberStatus, MembershipError, NodeId, Role, Status,
};
use tamga_ledger::kinds::NodeRole;
use tamga_platform::planted;
use tokio::time::{Instant, sleep};

use super::epoch::Epoch;
use super::members::Members;
use crate::shared::context::Context;
use crate::shared::disk_space::DiskSpaceMonitor;
use crate::shared::ledger::Ledger;

/// How often the leader compares the Raft membership with the organisations' decisions.
const TICK: Duration = Duration::from_millis(250);
/// How long a leader that is low on disk space waits before looking for a successor again.
const RESIGN_AGAIN: Duration = Duration::from_secs(10);
/// The delay between attempts to find a node to take over as leader. Only `SUCCESSOR_ATTEMPTS` attempts are made, since
/// there may be no other Raft voter at all.
const SUCCESSOR_RETRY: Duration = Duration::from_millis(200);
const SUCCESSOR_ATTEMPTS: u32 = 3;

/// One change to the Raft membership.
#[derive(Debug, Clone, PartialEq, Eq)]
enum MembershipStep {
    /// Add a node as a learner.
    Learn(Member),
    /// Promote a learner to voter.
    Promote(NodeId),
    /// Demote a voter to learner.
    Demote(NodeId),
    /// Remove a learner.
    Leave(NodeId),
}

/// Returns the Raft membership changes that would move `members` towards the roles in `decided`, most urgent first. The
/// list is empty if no change is needed or none is possible yet.
fn next_steps(
    decided: &BTreeMap<u32, NodeRole>,
    members: &[MemberStatus],
    own: NodeId,
    address_of: impl Fn(u32) -> Option<String>,
) -> Vec<MembershipStep> {
    let id_of = |id: u32| NodeId(u64::from(id));
    let role = |member: &MemberStatus| {
        let id = u32::try_from(member.member.id.0).ok();
        id.and_then(|id| decided.get(&id)).copied()
    };
    let is_member = |id: u32| members.iter().any(|member| member.member.id == id_of(id));
    let missing = decided.keys().copied().filter(|id| !is_member(*id));
    let learn =
        missing.filter_map(|id| Some(MembershipStep::Learn(Member { id: id_of(id), address: address_of(id)? })));
    let with = |voter: bool| members.iter().filter(move |member| member.voter == voter);
    // Demote the other nodes first, while this node is still leader and can do so.
    let (others, this): (Vec<&MemberStatus>, Vec<_>) = with(true).partition(|member| member.member.id != own);
    let surplus = others.into_iter().chain(this).filter(|member| role(member) != Some(NodeRole::Voter));
    let demote = surplus.map(|member| MembershipStep::Demote(member.member.id));
    let gone =
        with(false).filter(|member| role(member).is_none()).map(|member| MembershipStep::Leave(member.member.id));
    let due = with(false).filter(|member| role(member) == Some(NodeRole::Voter));
    let promote = due.map(|member| MembershipStep::Promote(member.member.id));
    learn.chain(demote).chain(gone).chain(promote).collect()
}

/// The task that updates Raft's membership to match governance decisions.
#[derive(Debug)]
pub(crate) struct Reconciler {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) disk_space: Arc<DiskSpaceMonitor>,
    pub(crate) epoch: Arc<Epoch>,
}

impl Reconciler {
    /// While this node is the leader, keeps the Raft membership in line with governance decisions. Runs until the node
    /// stops.
    pub(crate) async fn run(self: Arc<Self>, consensus: Consensus) {
        let mut statuses = consensus.watch_roles();
        while let Some(term) = self.ledger.wait_for_leadership(&mut statuses).await {
            tokio::select! {
                () = self.reconcile_in(&consensus, term) => {}
                () = self.context.stopped() => return,
            }
        }
    }

    async fn reconcile_in(self: &Arc<Self>, consensus: &Consensus, term: u64) {
        let leads = || Some(consensus.status()).filter(|status| status.role == Role::Leader && status.term == term);
        // First apply everything committed in earlier terms.
        while consensus.read_barrier().await.is_err() {
            sleep(TICK).await;
            if leads().is_none() {
                return;
            }
        }
        let mut resigned: Option<Instant> = None;
        while let Some(status) = leads() {
            // After a recovery, wait until the ledger contains the decision that says which nodes remain.
            if self.ledger.with_nodes(|nodes| self.epoch.is_ahead_of(nodes)) {
                sleep(TICK).await;
                continue;
            }
            if self.disk_space.gauge.is_low() && resigned.is_none_or(|at| at.elapsed() > RESIGN_AGAIN) {
                resigned = Some(Instant::now());
                self.resign(consensus, &status).await;
            }
            if status.joint {
                self.log_step_result(consensus.settle_membership().await, "completing a change that was half done");
            }
            for step in self.steps(&status) {
                // An unresponsive learner must not block the remaining steps.
                if self.log_step_result(self.take(consensus, &step).await, &step) {
                    break;
                }
            }
            sleep(TICK).await;
        }
    }

    /// Transfers leadership to a Raft voter that recently reported enough disk space. Called when this node is low on
    /// space for the ledger, since a leader with a full disk cannot sequence records. Consensus monitors the space for
    /// the Raft log separately.
    async fn resign(&self, consensus: &Consensus, status: &Status) {
        let has_space = |member: &&MemberStatus| {
            let heard = u32::try_from(member.member.id.0).ok().and_then(|id| self.members.peer_status.fresh(id));
            member.voter && heard.is_some_and(|standing| !standing.disk_low && !standing.stopping)
        };
        let others = status.members.iter().filter(|member| member.member.id != status.id);
        let Some(successor) = others.filter(has_space).max_by_key(|member| member.matched) else { return };
        tracing::warn!(successor = %successor.member, "the leader's disk is nearly full; transferring leadership");
        if let Err(error) = consensus.hand_over(Some(successor.member.id)).await {
            tracing::warn!(%error, "failed to transfer leadership");
        }
    }

    fn steps(&self, status: &Status) -> Vec<MembershipStep> {
        let state = self.ledger.state.read();
        if state.head().size.is_empty() {
            return Vec::new();
        }
        let decided = state.nodes().members().map(|(id, node)| (id, node.role)).collect();
        drop(state);
        let mut steps = next_steps(&decided, &status.members, status.id, |id| self.members.addresses.get(id));
        steps.retain(|step| !matches!(step, MembershipStep::Promote(node) if !self.has_caught_up(*node)));
        steps
    }

    /// Returns whether `node` holds the current history, and is ready to cosign it. Its signature cannot be asked
    /// for, because the trust policy lists a new node's key only after it has its vote.
    fn has_caught_up(&self, node: NodeId) -> bool {
        let standing = u32::try_from(node.0).ok().and_then(|id| self.members.peer_status.fresh(id));
        let expected = self.members.lag.size_expected_of_peers();
        let is_current =
            standing.zip(expected).is_some_and(|(peer, size)| !peer.catching_up && peer.applied_size >= size);
        is_current || planted::is("vote-before-history")
    }

    async fn take(&self, consensus: &Consensus, step: &MembershipStep) -> Result<LogPosition, MembershipError> {
        match step {
            MembershipStep::Learn(member) => consensus.add_learner(member.clone()).await,
            MembershipStep::Promote(node) => consensus.promote(*node).await,
            MembershipStep::Demote(node) => consensus.demote(*node).await,
            MembershipStep::Leave(node) => consensus.remove(*node).await,
        }
    }

    /// Logs the result of a membership change. Returns `false` only if the change was refused or the node concerned
    /// does not respond.
    fn log_step_result(
        &self,
        taken: Result<LogPosition, MembershipError>,
        what: &(impl std::fmt::Debug + ?Sized),
    ) -> bool {
        match taken {
            Ok(position) => {
                metrics::counter!("tamga_membership_changes_total").increment(1);
                tracing::info!(%position, ?what, "updated the cluster's membership to match the organisations' decisions");
                true
            }
            Err(MembershipError::Fatal(fatal)) => {
                self.context.fail(fatal.what());
                true
            }
            // The step is retried until it succeeds.
            Err(error) => {
                tracing::debug!(%error, ?what, "the members are not changed yet");
                !matches!(error, MembershipError::Unresponsive { .. } | MembershipError::Refused(_))
            }
        }
    }
}

impl Members {
    /// Transfers leadership if this node is the leader, and waits for the transfer. Returns whether this node is no
    /// longer leader.
    pub(crate) async fn hand_over_leadership(&self, limit: Duration) -> bool {
        let Some(consensus) = self.context.consensus.get() else { return true };
        let deadline = Instant::now() + limit;
        let mut without_successor = 0;
        loop {
            match consensus.hand_over(None).await {
                Ok(None) => return true,
                Ok(Some(successor)) => {
                    tracing::info!(%successor, "leadership was handed over");
                    metrics::counter!("tamga_leader_transfers_total").increment(1);
                    return true;
                }
                Err(HandOverError::Fatal(fatal)) => {
                    self.context.fail(fatal.what());
                    return true;
                }
                Err(error) => {
                    without_successor += u32::from(matches!(error, HandOverError::NoSuccessor(_)));
                    tracing::debug!(%error, "leadership is not handed over yet");
                }
            }
            if without_successor >= SUCCESSOR_ATTEMPTS || Instant::now() + SUCCESSOR_RETRY >= deadline {
                tracing::warn!("failed to transfer leadership; the other nodes will elect a leader");
                return consensus.status().role != Role::Leader;
            }
            sleep(SUCCESSOR_RETRY).await;
        }
    }

    /// Prepares for a planned shutdown: stops accepting new work and transfers leadership.
    pub(crate) async fn leave(&self, limit: Duration) {
        self.context.leaving.store(true, Ordering::Relaxed);
        self.context.announce_now.notify_one();
        self.hand_over_leadership(limit).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use NodeRole::{Learner, Voter};

    fn members(listed: &[(u64, bool)]) -> Vec<MemberStatus> {
        let member = |(id, voter): &(u64, bool)| MemberStatus {
            member: Member { id: NodeId(*id), address: format!("host:{id}") },
            voter: *voter,
            matched: None,
        };
        listed.iter().map(member).collect()
    }

    fn steps(decided: &[(u32, NodeRole)], listed: &[(u64, bool)]) -> Vec<MembershipStep> {
        let decided = decided.iter().copied().collect();
        next_steps(&decided, &members(listed), NodeId(1), |id| (id != 9).then(|| format!("host:{id}")))
    }

    const THREE: [(u64, bool); 3] = [(1, true), (2, true), (3, true)];

    #[test]
    fn no_steps_are_planned_when_membership_matches_the_ledger() {
        let decided = [(1, Voter), (2, Voter), (3, Voter), (4, Learner)];
        assert_eq!(steps(&decided, &[&THREE[..], &[(4, false)]].concat()), []);
    }

    #[test]
    fn new_node_joins_as_a_learner_before_it_is_promoted() {
        let decided = [(1, Voter), (2, Voter), (3, Voter), (4, Voter), (9, Voter)];
        let learn = MembershipStep::Learn(Member { id: NodeId(4), address: "host:4".to_owned() });
        assert_eq!(steps(&decided, &THREE), [learn], "nobody knows where node 9 is yet");
        assert_eq!(steps(&decided, &[&THREE[..], &[(4, false)]].concat()), [MembershipStep::Promote(NodeId(4))]);
        assert_eq!(steps(&decided, &[&THREE[..], &[(4, true)]].concat()), []);
    }

    #[test]
    fn removed_nodes_are_demoted_before_they_leave_and_the_leader_goes_last() {
        assert_eq!(
            steps(&[(2, Voter)], &THREE),
            [MembershipStep::Demote(NodeId(3)), MembershipStep::Demote(NodeId(1))]
        );
        let without_three = [(1, Voter), (2, Voter)];
        assert_eq!(steps(&without_three, &[(1, true), (2, true), (3, false)]), [MembershipStep::Leave(NodeId(3))]);
        assert_eq!(steps(&without_three, &[(1, true), (2, true)]), []);
    }

    #[test]
    fn a_demoted_voter_stays_as_a_learner() {
        let decided = [(1, Voter), (2, Learner), (3, Voter)];
        assert_eq!(steps(&decided, &THREE), [MembershipStep::Demote(NodeId(2))]);
        assert_eq!(steps(&decided, &[(1, true), (2, false), (3, true)]), []);
    }
}
