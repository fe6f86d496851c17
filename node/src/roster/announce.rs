//! Announcements, in which nodes tell each other their address, software version and status.
//!
//! ```text
//! every few seconds, to every other node:   Announce(status, my last decision) ─►
//!                                           ◄─ (its status, the signed decisions that I lack, other nodes' addresses)
//! ```
//!
//! Nothing with legal effect depends on them. An address is only a hint, because the certificate proves who answers.
//! The version helps operators follow an upgrade, and a full disk makes a leader prefer another successor. The
//! decisions are signed by the organisations.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use tamga_consensus::{Consensus, NodeId};
use tamga_ledger::judge::RULES_VERSION;
use tokio::time::{MissedTickBehavior, interval};

use super::incarnation::Incarnation;
use super::members::Members;
use crate::proto::{AnnounceReply, AnnounceRequest, NodeAddress, Standing};
use crate::shared::context::Context;
use crate::shared::disk_space::DiskSpaceMonitor;
use crate::shared::ledger::Ledger;

/// How often this node sends its status to the other nodes.
const EVERY: Duration = Duration::from_secs(2);
/// The maximum number of addresses in one reply.
const ADDRESSES_MAX: usize = 128;
/// The length to which a peer's version string is truncated.
const SOFTWARE_BYTES_MAX: usize = 64;
/// The length of the longest host name with a scheme and a port.
const URL_BYTES_MAX: usize = 270;

/// Sends this node's status to the other nodes and records theirs.
#[derive(Debug)]
pub(crate) struct Announcer {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) disk_space: Arc<DiskSpaceMonitor>,
    pub(crate) incarnation: Arc<Incarnation>,
}

impl Announcer {
    /// Sends this node's status to all other nodes, both periodically and immediately after a change. Runs until the
    /// node stops.
    pub(crate) async fn run(self: Arc<Self>) {
        let mut roster = self.members.roster.subscribe();
        let mut tick = interval(EVERY);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                _ = tick.tick() => {}
                () = self.context.announce_now.notified() => {}
                changed = roster.changed() => {
                    if changed.is_err() {
                        return;
                    }
                    self.members.peers.forget_removed();
                }
                () = self.context.stopped() => return,
            }
            for peer in self.members.peers.ids() {
                tokio::spawn(Arc::clone(&self).announce_to(peer));
            }
        }
    }

    async fn announce_to(self: Arc<Self>, peer: u32) {
        let birth =
            self.incarnation.known.announced().map_or_else(Bytes::new, |birth| birth.to_bytes().to_vec().into());
        let request =
            AnnounceRequest { standing: Some(self.standing()), decided_leaf: self.members.decided_leaf(), birth };
        match self.members.peers.announce(peer, request).await {
            Ok(AnnounceReply { standing, decisions, addresses, leads_quorum }) => {
                self.hear(peer, standing);
                let follows_peer = |consensus: &Consensus| consensus.hears(NodeId(u64::from(peer)));
                if leads_quorum && self.context.consensus.get().is_some_and(follows_peer) {
                    self.members.peer_status.record_quorum();
                }
                self.members.adopt_decisions(peer, decisions).await;
                // Only keep the addresses of current nodes, so that a peer cannot exhaust this node's memory.
                let roster = self.members.roster.now();
                for NodeAddress { node, address } in addresses.into_iter().take(ADDRESSES_MAX) {
                    if roster.get(node).is_some() {
                        self.members.addresses.gossip(node, &address);
                    }
                }
            }
            Err(error) => tracing::debug!(peer, error, "an announcement was not heard"),
        }
    }

    /// Peer service: handles an announcement from node `from`.
    pub(crate) async fn announced(self: &Arc<Self>, from: u32, request: AnnounceRequest) -> AnnounceReply {
        self.members.peer_status.record_call(from);
        self.hear(from, request.standing);
        self.incarnation.heard_of(from, &request.birth).await;
        let decisions = self.members.decisions(request.decided_leaf).await.unwrap_or_default();
        let roster = self.members.roster.now();
        let known = roster.in_force().filter_map(|(node, _)| Some((node, self.members.addresses.get(node)?)));
        let addresses = known.map(|(node, address)| NodeAddress { node, address }).take(ADDRESSES_MAX).collect();
        let leads_quorum = self.context.consensus.get().is_some_and(Consensus::leads_quorum);
        AnnounceReply { standing: Some(self.standing()), decisions, addresses, leads_quorum }
    }

    fn standing(&self) -> Standing {
        Standing {
            address: self.members.addresses.get(self.context.node).unwrap_or_default(),
            software: self.context.tuning.software.clone(),
            rules_version: RULES_VERSION,
            applied_size: self.ledger.store.size().get(),
            catching_up: self.context.is_catching_up(),
            disk_low: self.disk_space.disk_low(),
            stopping: self.context.leaving.load(Ordering::Relaxed)
                || self.context.is_stopping()
                || self.ledger.damage.is_known(),
            clock_ms: self.context.now_ms(),
            url: self.members.addresses.own_url.get().cloned().unwrap_or_default(),
        }
    }

    fn hear(&self, from: u32, standing: Option<Standing>) {
        let Some(mut standing) = standing else { return };
        self.members.addresses.announced(from, &standing.address);
        standing.address.clear();
        if standing.url.len() > URL_BYTES_MAX || !standing.url.bytes().all(|byte| byte.is_ascii_graphic()) {
            standing.url.clear();
        }
        standing.software = standing.software.chars().filter(char::is_ascii_graphic).take(SOFTWARE_BYTES_MAX).collect();
        let software = standing.software.clone();
        let rules_version = standing.rules_version;
        let earlier = self.members.peer_status.keep(from, standing);
        if earlier.is_none_or(|earlier| earlier.software != software) {
            let own = &self.context.tuning.software;
            tracing::info!(node = from, software, own, rules_version, "a node announced its software version");
        }
    }
}
