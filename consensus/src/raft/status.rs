//! Converts openraft's metrics to a [`Status`].

use openraft::async_runtime::watch::WatchReceiver;
use openraft::{Instant, RaftMetrics, ServerState};
use tokio::sync::watch;

use super::{Raft, TypeConfig, position_from_raft};
use crate::types::{LogPosition, Member, MemberStatus, NodeId, Role, Status};
use crate::wal::DiskSpace;

/// The parts of this replica's state that openraft does not track.
#[derive(Debug, Clone)]
pub(crate) struct Local {
    pub(crate) space: watch::Receiver<DiskSpace>,
    /// Whether the node that embeds this replica has reported that it cannot store any more entries.
    pub(crate) held: watch::Receiver<bool>,
    pub(crate) installing: watch::Receiver<Option<LogPosition>>,
    /// Whether the node that embeds this replica has marked it as unfit to lead.
    pub(crate) unfit: watch::Receiver<bool>,
    /// The term and id of the newest leader whose requests were passed to openraft.
    pub(crate) newest_leader: watch::Receiver<Option<(u64, NodeId)>>,
}

impl Local {
    /// Returns whether the log's disk is low on space or full. It also counts as full if the node that embeds this
    /// replica cannot store any more entries.
    pub(crate) fn disk_space(&self) -> DiskSpace {
        let space = *self.space.borrow();
        let held = *self.held.borrow();
        DiskSpace { low: space.low || held, full: space.full || held }
    }

    /// Returns whether `metrics` still show this replica as the leader even though a newer leader has contacted it.
    ///
    /// openraft publishes no metrics while it waits for a vote or a purge to reach the disk. If the disk hangs, the
    /// metrics stay out of date until it recovers.
    pub(crate) fn is_deposed(&self, metrics: &RaftMetrics<TypeConfig>) -> bool {
        let own = (metrics.current_term, NodeId(metrics.id));
        metrics.state == ServerState::Leader && *self.newest_leader.borrow() > Some(own)
    }

    async fn wait_for_change(&mut self) -> bool {
        let changed = tokio::select! {
            biased;
            changed = self.space.changed() => changed,
            changed = self.held.changed() => changed,
            changed = self.installing.changed() => changed,
            changed = self.newest_leader.changed() => changed,
        };
        changed.is_ok()
    }
}

/// Returns the current leader, if its address is known.
pub(crate) fn leader_of(metrics: &RaftMetrics<TypeConfig>) -> Option<Member> {
    let id = metrics.current_leader?;
    let node = metrics.membership_config.get_node(&id)?;
    Some(Member { id: NodeId(id), address: node.addr.clone() })
}

/// Builds the status from openraft's metrics and the local state.
pub(crate) fn status_of(metrics: &RaftMetrics<TypeConfig>, local: &Local) -> Status {
    let space = local.disk_space();
    let is_deposed = local.is_deposed(metrics);
    let role = match metrics.state {
        _ if metrics.running_state.is_err() => Role::Stopped,
        _ if is_deposed => Role::Follower,
        ServerState::Learner => Role::Learner,
        ServerState::Follower => Role::Follower,
        ServerState::Candidate => Role::Candidate,
        ServerState::Leader => Role::Leader,
        ServerState::Shutdown => Role::Stopped,
    };
    let membership = metrics.membership_config.membership();
    let matched = |id: &u64| metrics.replication.as_ref()?.get(id)?.as_ref().map(|matched| matched.index);
    let members = membership.nodes().map(|(id, node)| MemberStatus {
        member: Member { id: NodeId(*id), address: node.addr.clone() },
        voter: membership.voter_ids().any(|voter| voter == *id),
        matched: matched(id),
    });
    Status {
        id: NodeId(metrics.id),
        role,
        term: metrics.current_term,
        leader: leader_of(metrics).filter(|_| !is_deposed),
        last_log_index: metrics.last_log_index,
        committed: metrics.local_committed.map(position_from_raft),
        applied: metrics.last_applied.map(position_from_raft),
        members: members.collect(),
        quorum_ack_age_ms: metrics
            .last_quorum_acked
            .map(|acked| u64::try_from(acked.elapsed().as_millis()).unwrap_or(u64::MAX)),
        joint: membership.get_joint_config().len() > 1,
        snapshot: metrics.snapshot.map(position_from_raft),
        purged: metrics.purged.map(|purged| purged.index),
        installing: *local.installing.borrow(),
        disk_low: space.low,
        disk_full: space.full,
    }
}

/// Publishes every status change until openraft stops. The metrics must not be borrowed across an await, because that
/// would block openraft.
pub(crate) async fn follow(raft: Raft, mut local: Local, status: watch::Sender<Status>, roles: watch::Sender<Status>) {
    let mut metrics = raft.metrics();
    drop(raft);
    loop {
        let now = status_of(&metrics.borrow_watched(), &local);
        if !has_same_roles(&roles.borrow(), &now) {
            roles.send_replace(now.clone());
        }
        status.send_if_modified(|status| {
            let changed = *status != now;
            *status = now;
            changed
        });
        let gone = tokio::select! {
            biased;
            changed = metrics.changed() => changed.is_err(),
            changed = local.wait_for_change() => !changed,
        };
        if gone {
            break;
        }
    }
    status.send_modify(|status| status.role = Role::Stopped);
    roles.send_modify(|status| status.role = Role::Stopped);
}

/// Compares the fields that [`Consensus::watch_roles`](crate::Consensus::watch_roles) reports.
fn has_same_roles(one: &Status, other: &Status) -> bool {
    const fn member_role(status: &MemberStatus) -> (&Member, bool) {
        (&status.member, status.voter)
    }
    let own_role = |status: &Status| (status.role, status.term, status.disk_low, status.disk_full);
    own_role(one) == own_role(other)
        && one.leader == other.leader
        && one.members.iter().map(member_role).eq(other.members.iter().map(member_role))
}
