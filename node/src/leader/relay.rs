//! Handles a leader that sends heartbeats but cannot be called, for example behind a wrong firewall rule.
//!
//! - If some node can still call the leader, the others send their records through it.
//! - If a majority of the voters cannot, each of them shuns the leader, and they elect another one.
//!
//! A node shuns the leader only if its own calls fail, so false reports cannot depose a leader that the honest nodes
//! reach. It never shuns alone, which would only cut it off from the log. Records go to all relays at once, so a relay
//! that drops them delays nothing.
//!
//! The leader does not depend on the others: it notices that it is not called, and hands over ([`Stall::Unreachable`]).
//!
//! [`Stall::Unreachable`]: crate::core::Stall::Unreachable

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tamga_consensus::{Consensus, NodeId, Role, Status};
use tamga_ledger::batch::Item;
use tamga_platform::planted;
use tokio::time::sleep;

use super::queue::Queue;
use crate::proto::{RelayReply, RelayRequest};
use crate::roster::members::Members;
use crate::roster::peers::FORWARD_RECORDS_MAX;
use crate::shared::context::Context;
use crate::shared::verify::Verifier;

/// How often this node checks whether the leader answers.
const TICK: Duration = Duration::from_millis(250);

/// Relays records to the leader through other nodes, and forces the replacement of a leader that most Raft voters
/// cannot reach.
#[derive(Debug)]
pub(crate) struct Relay {
    pub(crate) context: Arc<Context>,
    pub(crate) members: Arc<Members>,
    pub(crate) verifier: Arc<Verifier>,
    /// The leader's queue. Relayed records reserve capacity in it, which bounds the memory that they use.
    pub(crate) queue: Arc<Queue>,
}

impl Relay {
    /// Hands records to `leader`, directly if it answers and through the other nodes if not. Returns whether the leader
    /// or a relay took them.
    pub(crate) async fn deliver(&self, leader: u32, submissions: Vec<Bytes>) -> Result<bool, String> {
        // A direct call would most likely wait for its whole timeout.
        let doubtful = self.is_doubtful(leader);
        if doubtful && self.send_through_peers(leader, &submissions).await {
            return Ok(true);
        }
        match self.members.peers.forward(leader, submissions.clone()).await {
            Err(_) if !doubtful && self.send_through_peers(leader, &submissions).await => Ok(true),
            direct => direct,
        }
    }

    async fn send_through_peers(&self, leader: u32, submissions: &[Bytes]) -> bool {
        if planted::is("records-not-relayed") {
            return false;
        }
        let taken = self.ask_peers(leader, submissions, |_, reply| reply.taken).await;
        if taken {
            metrics::counter!("tamga_relayed_total").increment(submissions.len() as u64);
        }
        taken
    }

    /// Sends a request to every node but the leader, and returns true as soon as `is_enough` accepts a reply. The other
    /// calls continue in their own tasks, so that a quick reply cannot cancel them.
    async fn ask_peers(
        &self,
        leader: u32,
        submissions: &[Bytes],
        mut is_enough: impl FnMut(u32, RelayReply) -> bool,
    ) -> bool {
        let ask = |peer: u32| {
            let members = Arc::clone(&self.members);
            let request = RelayRequest { leader, submissions: submissions.to_vec() };
            tokio::spawn(async move { (peer, members.peers.relay(peer, request).await) })
        };
        let peers = self.members.peers.ids().into_iter().filter(|peer| *peer != leader);
        let mut calls: FuturesUnordered<_> = peers.map(ask).collect();
        while let Some(call) = calls.next().await {
            if let Ok((peer, Ok(reply))) = call
                && is_enough(peer, reply)
            {
                return true;
            }
        }
        false
    }

    /// Handles a request from a node that cannot reach the leader. If this node can reach the leader, it forwards the
    /// caller's records.
    pub(crate) fn serve(self: &Arc<Self>, request: &RelayRequest) -> RelayReply {
        let RelayRequest { leader, submissions } = request;
        RelayReply { taken: self.pass_on(*leader, submissions), unreachable: self.is_unreachable(*leader) }
    }

    fn pass_on(self: &Arc<Self>, leader: u32, submissions: &[Bytes]) -> bool {
        let follows = self.context.consensus.get().and_then(|consensus| followed_leader(&consensus.status()));
        let usable = follows == Some(leader) && !self.is_doubtful(leader) && !self.context.is_stopping();
        if !usable || !(1..=FORWARD_RECORDS_MAX).contains(&submissions.len()) {
            return false;
        }
        let Some(reserved) = self.queue.reserve(submissions.iter()) else { return false };
        let items = submissions.iter().map(|bytes| Item(bytes.to_vec())).collect();
        let this = Arc::clone(self);
        tokio::spawn(async move {
            // The leader would blame this node for a forged record.
            let checked = this.verifier.check_items(items).await;
            let authentic = checked.into_iter().filter(|(_, result)| result.is_ok());
            let records = authentic.map(|(item, _)| Bytes::from(item.0)).collect();
            // The sender keeps the records until they are applied, and sends them again if this call fails.
            if let Err(error) = this.members.peers.forward(leader, records).await {
                tracing::debug!(leader, error, "relayed records did not reach the leader");
            }
            drop(reserved);
        });
        true
    }

    /// Returns whether `node` has been unresponsive long enough to prefer relaying through other nodes over calling it
    /// directly.
    fn is_doubtful(&self, node: u32) -> bool {
        self.members.peers.unanswered_for(node) >= self.context.tuning.peer_timeout / 2
    }

    /// Returns whether `node` has been unresponsive for longer than the timeout of one call.
    fn is_unreachable(&self, node: u32) -> bool {
        self.members.peers.unanswered_for(node) >= self.context.tuning.peer_timeout * 5 / 4
    }

    /// Forces a new leader election whenever most Raft voters cannot reach the leader, by temporarily ignoring that
    /// leader. Runs until the node stops.
    pub(crate) async fn run(self: Arc<Self>, consensus: Consensus) {
        tokio::select! {
            () = self.replace_unreachable_leaders(&consensus) => {}
            () = self.context.stopped() => {}
        }
    }

    async fn replace_unreachable_leaders(&self, consensus: &Consensus) {
        // Long enough for the others to join in and for one election.
        let period = Duration::from_millis(self.context.tuning.election_ms_max.saturating_mul(2));
        let mut suspected = None;
        loop {
            sleep(TICK).await;
            let found = self.unreachable_leader(&consensus.status()).await;
            // Require the same finding twice in a row: after the machine was paused, answers may still be unread.
            let confirmed = std::mem::replace(&mut suspected, found) == found;
            let Some((leader, term)) = found.filter(|_| confirmed && !planted::is("unreachable-leader-stays")) else {
                continue;
            };
            tracing::warn!(leader, term, "most nodes cannot connect to the leader; electing another one");
            metrics::counter!("tamga_leader_unreachable_total").increment(1);
            consensus.shun(NodeId(u64::from(leader)), period);
            suspected = None;
            let mut statuses = consensus.watch_status();
            let _ = tokio::time::timeout(period, statuses.wait_for(|status| status.term != term)).await;
        }
    }

    /// Returns the leader and its term if it is unreachable both from this node and from a majority of the Raft voters.
    async fn unreachable_leader(&self, status: &Status) -> Option<(u32, u64)> {
        let leader = followed_leader(status).filter(|leader| self.is_unreachable(*leader))?;
        let mut agreeing = BTreeSet::new();
        let most_agree = self.ask_peers(leader, &[], |peer, reply| {
            if reply.unreachable {
                agreeing.insert(peer);
            }
            Members::is_majority_with_self(status, |node| agreeing.contains(&node))
        });
        (most_agree.await && self.is_unreachable(leader)).then_some((leader, status.term))
    }
}

/// Returns the id of the Raft leader, or `None` if it is unknown or is this node.
fn followed_leader(status: &Status) -> Option<u32> {
    let leader = status.leader.as_ref().filter(|leader| status.role != Role::Leader && leader.id != status.id)?;
    u32::try_from(leader.id.0).ok()
}
