//! Discovers the cluster's nodes during a repair, including those added after genesis.
//!
//! The ledger that would list them is damaged, so TLS pins and addresses come from three other sources:
//! 1. the genesis record;
//! 2. this node's saved state and Raft membership, which are private and checksummed;
//! 3. governance decisions that peers supply, each with the organisations' signatures.
//!
//! Known nodes are also asked for the others' addresses, since the configuration may list only one peer. If the saved
//! state is damaged too, discovery still works as long as any current node with a known address responds.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use tamga_consensus::{Dialer, LogPlace, NodeId, members_beside};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::nodes::NodeEntry;
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;

use crate::apply::state_cache;
use crate::config::Config;
use crate::keys::LoadedIdentity;
use crate::proto::AnnounceReply;
use crate::roster::{Roster, SignedDecision, epoch};
use crate::run::{NodeDeps, RunError};
use crate::server::introduction::{TIMEOUT, fetch_newest_trust};
use crate::server::tls::{ReloadableCertificate, TlsDialer};

/// Maximum number of addresses taken from a peer's reply.
const ADDRESSES_MAX: usize = 128;

/// The nodes and addresses that a repair can discover without reading the damaged ledger.
#[derive(Debug)]
pub(super) struct KnownNodes {
    pub(super) roster: Roster,
    /// The addresses of the other nodes.
    pub(super) addresses: BTreeMap<u32, String>,
    own: u32,
}

impl KnownNodes {
    /// Loads the known nodes and their addresses from this node's own files. May block on I/O.
    pub(super) fn load_local(config: &Config, trust: &Trust, disk: &dyn Disk) -> Self {
        let mut roster = Roster::of_genesis(trust);
        let (folder, election): (&Path, &ElectionId) = (&config.data_dir.join("state"), trust.election_id());
        if let Some(nodes) = state_cache::nodes(disk, folder, election) {
            roster.follow(nodes);
        }
        let cluster = epoch::cluster_id(trust, roster.ledger().cluster_epoch());
        let log = LogPlace { folder: config.data_dir.join("raft"), cluster, node: NodeId(u64::from(config.node)) };
        let members = members_beside(disk, &log).into_iter().filter(|member| !member.address.is_empty());
        let members = members.filter_map(|member| Some((u32::try_from(member.id.0).ok()?, member.address)));
        let configured = config.peers.iter().map(|peer| (peer.id, peer.address.clone()));
        let addresses = members.chain(configured).filter(|(id, _)| *id != config.node).collect();
        Self { roster, addresses, own: config.node }
    }

    /// Learns the keys of the nodes that are known only by their address, from the history that they prove.
    pub(super) async fn meet_strangers(
        &mut self,
        genesis: &Trust,
        certificate: &ReloadableCertificate,
        deps: &NodeDeps,
    ) {
        let is_stranger = |(id, _): &(u32, String)| self.roster.get(*id).is_none() && !self.roster.is_removed(*id);
        let strangers = self.addresses.clone().into_iter().filter(is_stranger).collect();
        let dialer: Arc<dyn Dialer> = Arc::new(TlsDialer::without_pins(certificate, Arc::clone(&deps.dialer), TIMEOUT));
        if let Some(trust) = fetch_newest_trust(genesis, strangers, &dialer).await {
            self.roster.adopt_nodes(trust.registry());
        }
    }

    /// Returns whether peers must be asked for more information about the cluster's nodes. That is the case if the
    /// roster omits this node, if it omits a node with a known address, or if an active node's address is unknown.
    pub(super) fn is_incomplete(&self) -> bool {
        let missing = |id: u32| id != self.own && !self.addresses.contains_key(&id);
        self.roster.get(self.own).is_none()
            || self.addresses.keys().any(|id| self.roster.get(*id).is_none())
            || self.roster.in_force().any(|(id, _)| missing(id))
    }

    /// Merges a peer's reply, keeping only properly signed decisions and the addresses of active nodes. Returns whether
    /// anything was new.
    pub(super) fn merge_reply(&mut self, reply: &AnnounceReply, trust: &Trust) -> bool {
        let before = (self.roster.clone(), self.addresses.len());
        SignedDecision::walk(&reply.decisions, trust).iter().for_each(|decision| self.roster.adopt_decisions(decision));
        for reported in reply.addresses.iter().take(ADDRESSES_MAX) {
            if reported.node != self.own && self.roster.get(reported.node).is_some() {
                self.addresses.entry(reported.node).or_insert_with(|| reported.address.clone());
            }
        }
        before != (self.roster.clone(), self.addresses.len())
    }

    /// Checks that this node is registered and that its keys match the registration.
    pub(super) fn check_own(&self, config: &Config, identity: &LoadedIdentity) -> Result<(), RunError> {
        let refuse = |what: String| Err(RunError::Config { field: "node", what });
        let node = self.own;
        if self.roster.is_removed(node) {
            return refuse(format!("the organisations have removed node {node}: there is nothing to repair it for"));
        }
        let Some(NodeEntry { keys, .. }) = self.roster.get(node) else {
            return refuse(format!(
                "neither the genesis record nor this node's saved state names node {node}, and no node under [[peers]] could \
                 be asked who it is: add the addresses of nodes that run"
            ));
        };
        Ok(identity.check(keys, &config.keys_dir)?)
    }
}
