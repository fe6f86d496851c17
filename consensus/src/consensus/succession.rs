//! Fast failover when the leader's process has exited.
//!
//! A silent leader might only be slow, so it is probed first ([`silence`](super::silence)). An exited process is easier
//! to recognise: its streams close and its address refuses connections. A follower that sees both ends the leader's
//! lease locally and starts an election. Followers take turns in order of node id to avoid a split vote.
//!
//! A live leader is not deposed if one follower wrongly presumes it lost, because the other followers reject the
//! pre-vote while they still hear from the leader.

use std::time::Duration;

use openraft::raft::TransferLeaderRequest;
use tokio::sync::watch;

use super::Consensus;
use crate::error::Fatal;
use crate::types::{Member, NodeId, Role, Status};

/// Delays in milliseconds between attempts to connect to the leader after its replication streams have closed. One
/// attempt is not enough, because an exiting process may close its connections before it stops listening.
const PROBE_DELAYS_MS: [u64; 9] = [0, 2, 4, 8, 16, 32, 64, 128, 256];
/// After the leader is lost, followers take turns to start an election. This is the length of one turn.
const TURN: Duration = Duration::from_millis(600);
/// How many elections a follower starts during its turn to replace a lost leader. The first attempts may fail because
/// the other followers have not yet noticed that the leader is gone.
const ATTEMPTS: u32 = 4;

impl Consensus {
    /// Starts a task that watches the leader's replication streams. Whenever a stream closes, the task checks whether
    /// the leader is still running. Also starts the task that ends a lease from before a restart.
    pub(super) fn spawn_succession_watch(&self) {
        tokio::spawn(self.clone().replace_lost_leaders(self.0.streams.subscribe()));
        tokio::spawn(self.clone().end_restored_lease());
    }

    /// Ends the lease of the leader that this replica followed before it restarted, unless a leader makes contact
    /// within the minimum election timeout.
    ///
    /// openraft renews that lease at startup to protect lease reads, which this crate does not use. Left alone, it
    /// would delay the first election after a restart of the whole cluster by the maximum election timeout.
    async fn end_restored_lease(self) {
        let mut status = self.watch_roles();
        let stopped = async { status.wait_for(|status| status.role == Role::Stopped).await.map(drop) };
        let time_limit = Duration::from_millis(self.0.config.election_ms_min);
        let is_running = tokio::time::timeout(time_limit, stopped).await.is_err();
        let has_heard = self.0.newest_leader.borrow().is_some();
        let leader = self.leader_id().filter(|leader| *leader != self.0.config.node);
        if let Some(leader) = leader.filter(|_| is_running && !has_heard) {
            // An error means that consensus has stopped, which `watch_fatal` reports.
            let _ = self.end_lease(leader).await;
        }
    }

    async fn replace_lost_leaders(self, mut streams: watch::Receiver<usize>) {
        let mut status = self.watch_roles();
        loop {
            let stopped = async { status.wait_for(|status| status.role == Role::Stopped).await.map(drop) };
            tokio::select! {
                _ = stopped => return,
                changed = streams.changed() => if changed.is_err() { return },
            }
            if let Some((lost, leader)) = self.lost_leader(&mut streams).await {
                tracing::warn!(%leader, "the leader's process has exited; expiring its lease");
                if self.replace(&lost, &leader).await.is_err() {
                    return;
                }
            }
        }
    }

    /// Returns this replica's status and the former leader if the leader's process has exited. The process is presumed
    /// to have exited when its replication streams have closed and it refuses connections.
    async fn lost_leader(&self, streams: &mut watch::Receiver<usize>) -> Option<(Status, Member)> {
        for pause in PROBE_DELAYS_MS {
            tokio::time::sleep(Duration::from_millis(pause)).await;
            let now = self.status();
            let leader =
                now.leader.clone().filter(|_| now.role == Role::Follower && *streams.borrow_and_update() == 0)?;
            if self.0.peers.refuses_connections(&leader).await {
                return Some((now, leader));
            }
        }
        None
    }

    /// Replaces a leader that is presumed dead. First ends the leader's lease on this replica, then starts an election
    /// once it is this replica's turn to stand. `lost` is the Raft status at the time the failure was detected.
    pub(super) async fn replace(&self, lost: &Status, leader: &Member) -> Result<(), Fatal> {
        self.end_lease(leader.id).await?;
        let others = lost.members.iter().filter(|known| known.voter && known.member.id != leader.id);
        let mut others: Vec<NodeId> = others.map(|known| known.member.id).collect();
        others.sort_unstable();
        let Some(turn) = others.iter().position(|id| *id == lost.id).and_then(|turn| u32::try_from(turn).ok()) else {
            return Ok(());
        };
        let mut pause = TURN * turn;
        for _ in 0..ATTEMPTS {
            if self.term_ends_within(lost.term, pause).await {
                return Ok(());
            }
            let now = self.status();
            // Stop if the leader is back, an election has changed the term, or this replica is unfit to lead.
            let back = self.0.last_heard.hears(leader.id);
            if back || now.term != lost.term || now.disk_full || *self.0.unfit.borrow() {
                return Ok(());
            }
            self.trigger_election().await?;
            pause = TURN / ATTEMPTS;
        }
        self.term_ends_within(lost.term, pause).await;
        Ok(())
    }

    /// Waits for up to `limit`, and returns whether `term` has ended. A replica that slept through the election would
    /// not notice if the new leader's process exited too.
    async fn term_ends_within(&self, term: u64, limit: Duration) -> bool {
        let mut status = self.watch_roles();
        let ended = async { status.wait_for(|status| status.term != term).await.map(drop) };
        tokio::time::timeout(limit, ended).await.is_ok()
    }

    /// Lets this replica vote for another node before `leader`'s lease expires.
    ///
    /// openraft only allows that during a leadership transfer, so this method simulates one. The transfer's target is
    /// the lost leader itself, so it does not trigger an election.
    async fn end_lease(&self, leader: NodeId) -> Result<(), Fatal> {
        self.0.last_heard.lose(leader);
        let metrics = self.0.raft.metrics();
        let vote = openraft::async_runtime::watch::WatchReceiver::borrow_watched(&metrics).vote;
        let ended = self.0.raft.handle_transfer_leader(TransferLeaderRequest::new(vote, leader.0, None)).await;
        ended.map(drop).map_err(|fatal| self.fatal(&fatal))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tokio::time::Instant;

    use super::*;
    use crate::network::wires::{Wires, cluster, leader, propose};

    /// A follower does not watch the new leader until `replace` has returned.
    #[tokio::test(start_paused = true)]
    async fn follower_stops_waiting_for_its_turn_once_a_leader_is_elected() {
        let wires = Arc::new(Wires::default());
        let running = cluster(&wires, 3).await;
        let lost = leader(&running[0]).await;
        propose(&running[lost], b"before").await;
        tokio::time::sleep(TURN).await;
        wires.silence(running[lost].status().id);
        let began = Instant::now();
        let replace = async |follower: &Consensus| {
            let status = follower.status();
            follower.replace(&status, status.leader.as_ref().unwrap()).await.unwrap();
            assert!(follower.status().term > status.term);
        };
        tokio::join!(replace(&running[(lost + 1) % 3]), replace(&running[(lost + 2) % 3]));
        assert!(began.elapsed() < TURN, "{:?}", began.elapsed());
    }
}
