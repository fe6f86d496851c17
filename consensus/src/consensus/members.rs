//! Cluster membership: the initial members, and changes to them, one at a time.
//!
//! Only the leader makes changes. Every change is idempotent, so a reconciliation loop can keep requesting the desired
//! state. A request that is already satisfied returns the position of the current membership. A change of voters goes
//! through a joint configuration, in which both the old and the new voters must agree. If the leader is lost during
//! that phase, the next change first completes the unfinished one.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ChangeMembershipError, ClientWriteError, InitializeError, RaftError};
use openraft::raft::ClientWriteResponse;
use openraft::{BasicNode, ChangeMembers, RaftMetrics};

use super::Consensus;
use crate::error::MembershipError;
use crate::raft::{TypeConfig, position_from_raft};
use crate::types::{ADDRESS_BYTES_MAX, LogPosition, MEMBERS_MAX, Member, MemberStatus, NodeId, Role, Status};

type WriteResult = Result<ClientWriteResponse<TypeConfig>, RaftError<TypeConfig, ClientWriteError<TypeConfig>>>;

impl Consensus {
    /// Initialises a new cluster with `members`, all of them voters.
    ///
    /// Every node may call this with the same list at every start. It succeeds if the node already has exactly these
    /// members, or if it has voted but not yet received a membership.
    ///
    /// # Errors
    /// Returns [`MembershipError::Conflict`] if the cluster has different members, which is normal after a membership
    /// change and does not affect the cluster. Returns [`MembershipError::Refused`] if the list is invalid.
    pub async fn initialize(&self, members: Vec<Member>) -> Result<(), MembershipError> {
        let given = self.validate_members(members)?;
        if self.is_apart() {
            return Err(MembershipError::Refused(format!("{} takes no part yet", self.0.config.node)));
        }
        if self.is_current_membership(&given)? {
            return Ok(());
        }
        match self.0.raft.initialize(given.clone()).await {
            Ok(()) => Ok(()),
            // Entries or a vote request arrived first, from a node that was given the same list.
            Err(RaftError::APIError(InitializeError::NotAllowed(_))) => self.is_current_membership(&given).map(drop),
            Err(RaftError::APIError(error)) => Err(MembershipError::Refused(error.to_string())),
            Err(RaftError::Fatal(fatal)) => Err(self.fatal(&fatal).into()),
        }
    }

    fn validate_members(&self, members: Vec<Member>) -> Result<BTreeMap<u64, BasicNode>, MembershipError> {
        let count = members.len();
        if count == 0 || count > MEMBERS_MAX {
            return Err(MembershipError::Refused(format!("{count} members; there must be 1 to {MEMBERS_MAX}")));
        }
        let mut given = BTreeMap::new();
        for member in members {
            check_address(&member)?;
            if given.insert(member.id.0, BasicNode { addr: member.address }).is_some() {
                return Err(MembershipError::Refused(format!("{} is listed twice", member.id)));
            }
        }
        if !given.contains_key(&self.0.config.node.0) {
            return Err(MembershipError::Refused(format!("{} itself is not listed", self.0.config.node)));
        }
        Ok(given)
    }

    /// Returns `true` if `given` matches the cluster's current membership, and `false` if the cluster has no membership
    /// yet. Fails if the two differ.
    fn is_current_membership(&self, given: &BTreeMap<u64, BasicNode>) -> Result<bool, MembershipError> {
        let metrics = self.metrics();
        let membership = metrics.membership_config.membership();
        let present: BTreeMap<u64, BasicNode> = membership.nodes().map(|(id, node)| (*id, node.clone())).collect();
        if present.is_empty() {
            return Ok(false);
        }
        if present == *given && membership.voter_ids().eq(given.keys().copied()) {
            return Ok(true);
        }
        Err(MembershipError::Conflict { present: format_members(&present), given: format_members(given) })
    }

    /// Adds a learner, which receives the log but does not vote. Does nothing if the node is already a member, so a
    /// voter is not demoted.
    ///
    /// Returns once the change is committed, without waiting for the learner to catch up (see
    /// [`MemberStatus::matched`](crate::MemberStatus::matched)).
    ///
    /// # Errors
    /// Returns [`MembershipError`] if this node is not the leader, the change cannot be committed, or `member` is
    /// invalid. The call also fails if the id already belongs to a member with a different address.
    pub async fn add_learner(&self, member: Member) -> Result<LogPosition, MembershipError> {
        check_address(&member)?;
        let status = self.finish_pending_change().await?;
        if let Some(member_status) = find(&status, member.id) {
            if member_status.member.address != member.address {
                return Err(MembershipError::Refused(format!("{} is already a member", member_status.member)));
            }
            return self.wait_until_committed().await;
        }
        if status.members.len() >= MEMBERS_MAX {
            return Err(MembershipError::Refused(format!("there are {MEMBERS_MAX} members already")));
        }
        self.change(ChangeMembers::AddNodes([(member.id.0, BasicNode { addr: member.address })].into()), true).await
    }

    /// Promotes a learner to a voter. Does nothing if it is already a voter.
    ///
    /// The caller decides when the learner has caught up, because only it knows what the entries weigh. A voter that is
    /// far behind still counts towards the quorum, and can stall commits.
    ///
    /// # Errors
    /// Returns [`MembershipError::Unresponsive`] until the learner takes entries. A non-member is refused.
    pub async fn promote(&self, node: NodeId) -> Result<LogPosition, MembershipError> {
        let status = self.finish_pending_change().await?;
        if member_status(&status, node)?.voter {
            return self.wait_until_committed().await;
        }
        self.check_can_vote(&status, node).await?;
        self.change(ChangeMembers::AddVoterIds([node.0].into()), true).await
    }

    /// Demotes a voter to a learner, which still receives the log. Does nothing if it is already a learner.
    ///
    /// # Errors
    /// Returns [`MembershipError::HandingOver`] if `node` is this replica and it is the leader. Also fails if `node` is
    /// the last voter or is not a member.
    pub async fn demote(&self, node: NodeId) -> Result<LogPosition, MembershipError> {
        let status = self.finish_pending_change().await?;
        if !member_status(&status, node)?.voter {
            return self.wait_until_committed().await;
        }
        self.check_can_leave(&status, node).await?;
        self.change(ChangeMembers::RemoveVoters([node.0].into()), true).await
    }

    /// Removes a voter or learner. Does nothing if it is not a member. The node receives no more messages, so it may
    /// never learn that it was removed.
    ///
    /// # Errors
    /// Returns [`MembershipError::HandingOver`] if `node` is this leader. Removing the last voter is refused.
    pub async fn remove(&self, node: NodeId) -> Result<LogPosition, MembershipError> {
        let status = self.finish_pending_change().await?;
        let Some(leaving) = find(&status, node) else { return self.wait_until_committed().await };
        if !leaving.voter {
            return self.change(ChangeMembers::RemoveNodes([node.0].into()), true).await;
        }
        self.check_can_leave(&status, node).await?;
        self.change(ChangeMembers::RemoveVoters([node.0].into()), false).await
    }

    /// Replaces the set of voters in a single change, using a joint configuration. Use this to swap one voter for
    /// another. Does nothing if `voters` is already the current set.
    ///
    /// Every listed node must be a member, and new voters must respond. Unlisted voters become learners, or are
    /// removed if `keep_others_as_learners` is false.
    ///
    /// # Errors
    /// Returns [`MembershipError`] if those conditions are not met or the change cannot be committed, and
    /// [`MembershipError::HandingOver`] if this leader is not in `voters`.
    pub async fn change_membership(
        &self,
        voters: Vec<NodeId>,
        keep_others_as_learners: bool,
    ) -> Result<LogPosition, MembershipError> {
        let voters: BTreeSet<NodeId> = voters.into_iter().collect();
        if voters.is_empty() {
            return Err(MembershipError::Refused("no voters are listed".to_owned()));
        }
        let status = self.finish_pending_change().await?;
        let present: BTreeSet<NodeId> = status
            .members
            .iter()
            .filter(|member_status| member_status.voter)
            .map(|member_status| member_status.member.id)
            .collect();
        if present == voters {
            return self.wait_until_committed().await;
        }
        for node in &voters {
            self.check_can_vote(&status, *node).await?;
        }
        if !voters.contains(&status.id) {
            return Err(self.start_handover(&status).await);
        }
        let voters = voters.into_iter().map(|node| node.0).collect();
        self.change(ChangeMembers::ReplaceAllVoters(voters), keep_others_as_learners).await
    }

    /// Completes a change of voters that a previous leader left unfinished ([`Status::joint`]).
    ///
    /// # Errors
    /// Returns [`MembershipError`] if this node is not the leader or the change cannot be committed. It is safe to
    /// retry.
    pub async fn settle_membership(&self) -> Result<LogPosition, MembershipError> {
        self.finish_pending_change().await?;
        self.wait_until_committed().await
    }

    /// Checks that this node is the leader, completes any unfinished membership change, and returns the node's Raft
    /// status.
    async fn finish_pending_change(&self) -> Result<Status, MembershipError> {
        let status = self.require_leader()?;
        if !status.joint {
            return Ok(status);
        }
        // An empty change ends the joint configuration. Voters that are only in the old set become learners.
        self.change(ChangeMembers::AddVoterIds(BTreeSet::new()), true).await?;
        self.require_leader()
    }

    fn require_leader(&self) -> Result<Status, MembershipError> {
        let status = self.status();
        match status.role {
            Role::Leader => Ok(status),
            _ => Err(MembershipError::NotLeader { leader: status.leader }),
        }
    }

    /// Waits until the current membership is committed, and returns its position.
    async fn wait_until_committed(&self) -> Result<LogPosition, MembershipError> {
        let position = self.metrics().membership_config.log_id().map(position_from_raft);
        let position = position.ok_or_else(|| MembershipError::Refused("there are no members yet".to_owned()))?;
        let patience = Duration::from_millis(self.0.config.propose_timeout_ms);
        let wait = self.0.raft.wait(Some(patience));
        match wait.applied_index_at_least(Some(position.index), "members in force").await {
            Ok(_) => Ok(position),
            Err(error) => match self.failure() {
                Some(fatal) => Err(fatal.into()),
                None => Err(MembershipError::Unknown(error.to_string())),
            },
        }
    }

    async fn change(
        &self,
        change: ChangeMembers<u64, BasicNode>,
        keep_others_as_learners: bool,
    ) -> Result<LogPosition, MembershipError> {
        if self.0.local.disk_space().low {
            return Err(MembershipError::InProgress("the disk that holds the log is nearly full".to_owned()));
        }
        let patience = Duration::from_millis(self.0.config.propose_timeout_ms);
        let written = self.0.raft.change_membership(change, keep_others_as_learners);
        match tokio::time::timeout(patience, written).await {
            Ok(written) => self.change_result(written),
            Err(_) => Err(MembershipError::Unknown(format!("not committed within {patience:?}"))),
        }
    }

    /// Checks that `node` is a voter or can safely become one. The node must be reachable, because its vote may be
    /// needed to commit the promotion, or to undo it later.
    async fn check_can_vote(&self, status: &Status, node: NodeId) -> Result<(), MembershipError> {
        let member_status = member_status(status, node)?;
        if member_status.voter {
            return Ok(());
        }
        if member_status.matched.is_none() || !self.0.peers.answers(&member_status.member).await {
            return Err(MembershipError::Unresponsive { node });
        }
        Ok(())
    }

    /// Checks that the voter `node` can be demoted or removed.
    async fn check_can_leave(&self, status: &Status, node: NodeId) -> Result<(), MembershipError> {
        if status.members.iter().filter(|member_status| member_status.voter).count() == 1 {
            return Err(MembershipError::Refused(format!("{node} is the last voter")));
        }
        if node == status.id {
            return Err(self.start_handover(status).await);
        }
        Ok(())
    }

    /// Starts a leadership transfer, so that the next leader can demote or remove this node.
    async fn start_handover(&self, status: &Status) -> MembershipError {
        let successor = self.successor(status, None).await;
        if let Some(successor) = &successor
            && let Err(fatal) = self.transfer_leadership(successor.id).await
        {
            return fatal.into();
        }
        MembershipError::HandingOver { successor }
    }

    fn change_result(&self, written: WriteResult) -> Result<LogPosition, MembershipError> {
        match written {
            Ok(written) => Ok(position_from_raft(written.log_id)),
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(forward))) => {
                Err(MembershipError::NotLeader { leader: self.leader(&forward) })
            }
            Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(error))) => match error {
                ChangeMembershipError::InProgress(_) | ChangeMembershipError::UncommittedLeaderLog(_) => {
                    Err(MembershipError::InProgress(error.to_string()))
                }
                error => Err(MembershipError::Refused(error.to_string())),
            },
            Err(RaftError::APIError(error)) => Err(MembershipError::Unknown(error.to_string())),
            Err(RaftError::Fatal(fatal)) => Err(self.fatal(&fatal).into()),
        }
    }

    fn metrics(&self) -> RaftMetrics<TypeConfig> {
        self.0.raft.metrics().borrow_watched().clone()
    }
}

fn find(status: &Status, node: NodeId) -> Option<&MemberStatus> {
    status.members.iter().find(|member_status| member_status.member.id == node)
}

fn member_status(status: &Status, node: NodeId) -> Result<&MemberStatus, MembershipError> {
    find(status, node).ok_or_else(|| MembershipError::Refused(format!("{node} is no member; add it as a learner")))
}

fn check_address(member: &Member) -> Result<(), MembershipError> {
    let bytes = member.address.len();
    if bytes == 0 || bytes > ADDRESS_BYTES_MAX {
        let what = format!("address of {}: {bytes} bytes; there must be 1 to {ADDRESS_BYTES_MAX}", member.id);
        return Err(MembershipError::Refused(what));
    }
    Ok(())
}

fn format_members(members: &BTreeMap<u64, BasicNode>) -> String {
    let each: Vec<String> = members.iter().map(|(id, node)| format!("{} at {}", NodeId(*id), node.addr)).collect();
    each.join(", ")
}
