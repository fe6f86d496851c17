//! Starting elections, transferring leadership, and avoiding leadership while this replica is unfit for it.
//!
//! A replica should not lead while its disk is full, or while its caller says so ([`Consensus::keep_from_leading`]). It
//! then turns off openraft's election timer and transfers leadership if it has it. With a full disk it refuses entries,
//! so it only transfers leadership if the others form a quorum without it.
//!
//! Such a replica is still the leader of last resort. It may be the only one left with the latest entry, which the
//! others can only get from a leader that has it. So it campaigns after twice the maximum election timeout, which lets
//! the others try first. Pre-vote keeps it from disturbing a working leader.

use std::time::Duration;

use tokio::sync::watch;

use super::Consensus;
use crate::error::{Fatal, HandOverError};
use crate::types::{Member, NodeId, Role, Status};

/// How often a leader that is low on disk space looks for a successor.
const LOW_DISK_HANDOVER_INTERVAL: Duration = Duration::from_secs(5);
/// How often a leader that is marked unfit to lead looks for a successor. This is shorter than
/// `LOW_DISK_HANDOVER_INTERVAL`, because an unfit leader may be unable to propose any entries.
const UNFIT_HANDOVER_INTERVAL: Duration = Duration::from_secs(1);
/// The maximum number of log entries by which a replica may lag and still be chosen as the next leader. The chosen
/// replica receives the missing entries before it takes over.
const SUCCESSOR_LAG_MAX: u64 = 1_000;

impl Consensus {
    /// Starts an election now, with a pre-vote to check that it could succeed.
    ///
    /// # Errors
    /// Returns [`Fatal`] if consensus has stopped.
    pub(crate) async fn trigger_election(&self) -> Result<(), Fatal> {
        self.0.raft.trigger().elect(true).await.map_err(|fatal| self.fatal(&fatal))
    }

    /// Marks this replica as unfit to lead, or as fit again. Idempotent and cheap.
    ///
    /// An unfit replica transfers leadership, and only campaigns when no other replica does. It can give up leadership
    /// even while its disk is hung. In that case, it reports itself as a follower with no known leader until the disk
    /// recovers.
    pub fn keep_from_leading(&self, unfit: bool) {
        self.0.unfit.send_if_modified(|before| std::mem::replace(before, unfit) != unfit);
    }

    /// Refuses entries, heartbeats and vote requests from `leader` for `period`, as if it were unreachable.
    ///
    /// If a majority of the replicas refuse them, the leader loses its quorum and another replica is elected. If this
    /// replica is the only one to refuse them, it merely falls behind.
    pub fn shun(&self, leader: NodeId, period: Duration) {
        self.0.blocked_peers.set(leader, tokio::time::Instant::now() + period);
    }

    /// Starts transferring leadership to `successor` and returns without waiting. Has no effect unless this node is the
    /// leader.
    ///
    /// # Errors
    /// Returns [`Fatal`] if consensus has stopped.
    pub async fn transfer_leadership(&self, successor: NodeId) -> Result<(), Fatal> {
        self.0.raft.trigger().transfer_leader(successor.0).await.map_err(|fatal| self.fatal(&fatal))
    }

    /// Transfers leadership to `successor`, or to the most up-to-date voter, and waits until another replica leads. A
    /// leader calls this before it stops.
    ///
    /// Returns the new leader, or `None` immediately if this replica is not the leader.
    ///
    /// # Errors
    /// Returns a [`HandOverError`] if there is no suitable successor, the transfer times out or consensus stops. This
    /// replica may then still be the leader.
    pub async fn hand_over(&self, successor: Option<NodeId>) -> Result<Option<Member>, HandOverError> {
        let status = self.status();
        if status.role != Role::Leader {
            return Ok(None);
        }
        let successor = self.successor(&status, successor).await.ok_or_else(|| {
            let what = "no other voter answers, has room, and has nearly the whole log";
            HandOverError::NoSuccessor(what.to_owned())
        })?;
        self.transfer_leadership(successor.id).await?;
        let time_limit = Duration::from_millis(self.0.config.election_ms_max.saturating_mul(2));
        let mut status = self.watch_status();
        let passed = status.wait_for(|status| {
            status.role == Role::Stopped || status.leader.as_ref().is_some_and(|leader| leader.id != status.id)
        });
        match tokio::time::timeout(time_limit, passed).await {
            Ok(Ok(status)) if status.role == Role::Stopped => {
                Err(self.failure().unwrap_or_else(|| Fatal::new("stopped while handing over")).into())
            }
            Ok(Ok(status)) => Ok(status.leader.clone()),
            Ok(Err(_)) => Err(Fatal::new("stopped while handing over").into()),
            Err(_) => Err(HandOverError::TimedOut(time_limit)),
        }
    }

    /// Picks a Raft voter that could become the next leader: `wanted` if given, otherwise the one with the longest log.
    pub(super) async fn successor(&self, status: &Status, wanted: Option<NodeId>) -> Option<Member> {
        self.eligible_successors(status, wanted).await.into_iter().next()
    }

    /// Returns the Raft voters that could take over as leader, most up-to-date first. A voter qualifies if it responds,
    /// has free disk space and has nearly the whole log.
    async fn eligible_successors(&self, status: &Status, wanted: Option<NodeId>) -> Vec<Member> {
        let next = |index: Option<u64>| index.map_or(0, |index| index.saturating_add(1));
        let last = next(status.last_log_index);
        let mut near: Vec<(u64, &Member)> = status
            .members
            .iter()
            .filter(|member_status| member_status.voter && member_status.member.id != status.id)
            .filter(|member_status| wanted.is_none_or(|wanted| member_status.member.id == wanted))
            .map(|member_status| (last.saturating_sub(next(member_status.matched)), &member_status.member))
            .filter(|(lag, _)| *lag <= SUCCESSOR_LAG_MAX)
            .collect();
        near.sort();
        let asked = near.into_iter().map(|(_, member)| async move { (self.0.peers.could_lead(member).await, member) });
        let answers = futures::future::join_all(asked).await;
        answers.into_iter().filter(|(able, _)| *able).map(|(_, member)| member.clone()).collect()
    }

    /// Picks a successor for a leader that should step down. A leader whose disk is full will refuse entries once it
    /// becomes a follower, so it only gets a successor if the other replicas can form a quorum without it.
    async fn choose_replacement(&self, status: &Status) -> Option<Member> {
        let voters = status.members.iter().filter(|member_status| member_status.voter).count();
        let able = self.eligible_successors(status, None).await;
        let enough = if status.disk_full { voters / 2 + 1 } else { 1 };
        able.first().filter(|_| able.len() >= enough).cloned()
    }

    /// Starts the task that keeps this replica from being leader while it is marked as unfit to lead or is short of
    /// disk space.
    pub(super) fn spawn_leadership_guard(&self) {
        let consensus = self.clone();
        let status = self.watch_status();
        // The task ends when the status shows that openraft has stopped.
        tokio::spawn(consensus.avoid_leadership(status));
    }

    async fn avoid_leadership(self, mut status: watch::Receiver<Status>) {
        let mut unfit = self.0.unfit.subscribe();
        loop {
            let now = status.borrow_and_update().clone();
            let is_unfit = *unfit.borrow_and_update();
            if now.role == Role::Stopped {
                return;
            }
            let avoids = now.disk_full || is_unfit;
            self.0.raft.runtime_config().elect(!avoids);
            let hands_on = now.role == Role::Leader && (now.disk_low || is_unfit);
            if hands_on && let Some(successor) = self.choose_replacement(&now).await {
                let disk_low = now.disk_low;
                let unfit = is_unfit;
                tracing::warn!(%successor, disk_low, unfit, "this replica should not lead; transferring leadership");
                if self.transfer_leadership(successor.id).await.is_err() {
                    return;
                }
            }
            // A replica that lost an election stays a candidate until it hears of another one.
            let last_resort = avoids && matches!(now.role, Role::Follower | Role::Candidate);
            let time_limit = match (hands_on, last_resort) {
                (true, _) => Some(if is_unfit { UNFIT_HANDOVER_INTERVAL } else { LOW_DISK_HANDOVER_INTERVAL }),
                (_, true) => Some(Duration::from_millis(self.0.config.election_ms_max.saturating_mul(2))),
                _ => None,
            };
            // The status changes with every entry; only these changes matter.
            let differs = |status: &Status| {
                (status.role, status.disk_low, status.disk_full) != (now.role, now.disk_low, now.disk_full)
            };
            let changed = async {
                tokio::select! {
                    changed = status.wait_for(differs) => changed.map(drop),
                    changed = unfit.wait_for(|unfit| *unfit != is_unfit) => changed.map(drop),
                }
            };
            let ended = match time_limit {
                None => changed.await.is_err(),
                Some(time_limit) => match tokio::time::timeout(time_limit, changed).await {
                    Ok(changed) => changed.is_err(),
                    Err(_) => last_resort && self.trigger_election().await.is_err(),
                },
            };
            if ended {
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::network::wires::{Wires, cluster, leader, propose};

    /// In this test, the only reachable replica that has the latest entry has a full disk, so no other replica can be
    /// elected.
    #[tokio::test(start_paused = true)]
    async fn replica_with_a_full_disk_stands_for_election_as_a_last_resort() {
        let wires = Arc::new(Wires::default());
        let running = cluster(&wires, 3).await;
        let lost = leader(&running[0]).await;
        let full = &running[(lost + 1) % 3];
        let behind = &running[(lost + 2) % 3];
        propose(&running[lost], b"seen by all").await;
        wires.silence(behind.status().id);
        propose(&running[lost], b"seen by two").await;
        wires.silence(running[lost].status().id);

        // Make it a candidate while no other replica is reachable.
        full.0.raft.trigger().elect(false).await.unwrap();
        let mut status = full.watch_status();
        status.wait_for(|status| status.role == Role::Candidate).await.unwrap();
        full.hold_entries(true);
        status.wait_for(|status| status.disk_full).await.unwrap();
        wires.end_silence(behind.status().id);
        let leads = status.wait_for(|status| status.role == Role::Leader);
        tokio::time::timeout(Duration::from_secs(120), leads).await.expect("a leader").unwrap();
    }
}
