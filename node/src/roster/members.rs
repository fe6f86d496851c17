//! This node's knowledge of all nodes: their identities, addresses and status, and which of them must cosign.
//!
//! The ledger is the authority on membership. This node also follows decisions that the organisations have signed but
//! that are not in its ledger yet, whatever their source. Otherwise a node that was offline could not be reached by one
//! that joined in the meantime.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use tamga_consensus::{Consensus, MemberStatus, Status};
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::sign::Signer as _;
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::blocking::BlockingExt as _;
use tamga_store::StoreError;

use super::addresses::Addresses;
use super::lag::LagWatch;
use super::peer_status::PeerStatuses;
use super::peers::Peers;
use super::trust_policy::TrustTracker;
use super::{LiveRoster, SignedDecision};
use crate::shared::clock::PeerClocks;
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;
use crate::shared::settings::NodeSigner;

/// The maximum number of governance decisions in one reply. `DECISIONS_BYTES_MAX` limits their total size. A caller
/// that needs more asks again.
const DECISIONS_MAX: usize = 256;
const DECISIONS_BYTES_MAX: usize = super::peers::ANNOUNCE_BYTES_MAX / 2;

/// Everything that this node knows about the other nodes.
#[derive(Debug)]
pub(crate) struct Members {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    /// The current roster, used by everything that manages connections.
    pub(crate) roster: LiveRoster,
    pub(crate) addresses: Arc<Addresses>,
    /// The status that each peer last announced.
    pub(crate) peer_status: PeerStatuses,
    pub(crate) lag: LagWatch,
    pub(crate) peers: Peers,
    /// Tracks the trust policy that is currently in force.
    pub(crate) trusted: TrustTracker,
}

impl Members {
    /// Returns the promise key that the ledger lists for this node. If the node does not hold that key, returns its
    /// default promise key.
    pub(crate) fn promise_key(&self) -> NodeSigner {
        let registered = self.roster.now().ledger().get(self.context.node).map(|own| own.keys.promise_key);
        Arc::clone(self.context.secrets.promise_for(registered))
    }

    /// Returns the signed decisions after leaf `after`, or `None` if they cannot be read.
    pub(crate) async fn decisions(self: &Arc<Self>, after: u64) -> Option<Vec<Bytes>> {
        let this = Arc::clone(self);
        let read = self.context.deps.blocking.run(move || this.decisions_after(after)).await;
        read.map_err(|error| self.ledger.read_failed(&error)).ok()
    }

    /// Returns the leaf of the last decision about nodes in this node's ledger, or 0 if there is only the genesis
    /// record.
    pub(crate) fn decided_leaf(&self) -> u64 {
        self.decision_leaves().last().copied().unwrap_or(0)
    }

    fn decision_leaves(&self) -> Vec<u64> {
        self.roster.now().ledger().leaves()
    }

    /// Reads the signed decisions after `leaf`. Blocks.
    fn decisions_after(&self, leaf: u64) -> Result<Vec<Bytes>, StoreError> {
        let mut decisions = Vec::new();
        let mut bytes = 0;
        let size = self.ledger.store.size().get();
        for leaf in self.decision_leaves().into_iter().filter(|at| *at > leaf && *at < size).take(DECISIONS_MAX) {
            let Ok(index) = LeafIndex::new(leaf) else { continue };
            // This node's own apply wrote the entry, so it should always parse.
            let Ok(Entry { payload: Payload::Full(signed), .. }) = Entry::from_bytes(&self.ledger.store.entry(index)?)
            else {
                continue;
            };
            let decision = Bytes::from(Submission::public(signed).to_bytes());
            bytes += decision.len();
            if bytes > DECISIONS_BYTES_MAX {
                break;
            }
            decisions.push(decision);
        }
        Ok(decisions)
    }

    /// Adopts governance decisions from a peer that are not yet in this node's ledger. Only signatures by the
    /// organisations' current keys count, so a leaked key is useless once it has been replaced.
    pub(crate) async fn adopt_decisions(self: &Arc<Self>, from: u32, decisions: Vec<Bytes>) {
        if decisions.is_empty() {
            return;
        }
        let trust = self.trust_now();
        let verified = self.context.deps.blocking.run(move || {
            let decisions = decisions.iter().take(DECISIONS_MAX);
            decisions.map(|decision| SignedDecision::verify(decision, &trust)).collect::<Vec<_>>()
        });
        let verified = verified.await;
        let bad = verified.iter().filter(|decision| decision.is_none()).count();
        if bad > 0 {
            // They may also have been signed under a policy, or with keys, that this node's ledger does not have yet.
            tracing::warn!(
                from,
                bad,
                "a peer presented decisions that the organisations known to this node have not signed"
            );
            self.learn_history(from).await;
        }
        self.roster.adopt_decisions(&verified.into_iter().flatten().collect::<Vec<_>>());
    }

    /// Adopts a peer's complete list of governance decisions, and returns the valid ones. Use this when this node knows
    /// only the genesis record. Unlike [`adopt_decisions`](Self::adopt_decisions), it verifies each decision with the
    /// keys that were current when that decision was signed.
    pub(crate) async fn adopt_all_decisions(&self, mut decisions: Vec<Bytes>) -> Vec<SignedDecision> {
        decisions.truncate(DECISIONS_MAX);
        let genesis = Arc::clone(&self.context.trust);
        let signed = self.context.deps.blocking.run(move || SignedDecision::walk(&decisions, &genesis)).await;
        self.roster.adopt_decisions(&signed);
        signed
    }

    /// Reloads the list of nodes and the trust policy from the ledger, in case they have changed.
    pub(crate) fn follow_ledger(&self) {
        let nodes = {
            let state = self.ledger.state.read();
            if state.head().size.is_empty() {
                Arc::new(self.ledger.genesis_nodes.clone())
            } else {
                Arc::clone(state.nodes())
            }
        };
        self.follow_trust(&nodes);
        self.roster.follow(nodes);
        self.check_own_place();
    }

    /// Keeps the roster and the addresses up to date with Raft's membership, until this node stops.
    pub(crate) async fn follow_voters(self: Arc<Self>, consensus: Consensus) {
        let mut status = consensus.watch_roles();
        loop {
            let members = status.borrow_and_update().members.clone();
            self.addresses.follow_membership(members.iter().map(|member| &member.member));
            let voters = members.iter().filter(|member| member.voter);
            self.roster.vote(voters.filter_map(|member| u32::try_from(member.member.id.0).ok()).collect());
            tokio::select! {
                changed = status.wait_for(|now| !same_members(&now.members, &members)) => {
                    if changed.is_err() {
                        return;
                    }
                }
                () = self.context.stopped() => return,
            }
        }
    }

    /// Checks this node's keys and membership against the ledger.
    fn check_own_place(&self) {
        let roster = self.roster.now();
        let Some(own) = roster.ledger().get(self.context.node) else { return };
        let held = [
            ("cosigner", self.context.secrets.cosigners().any(|key| key.public_key() == own.keys.cosigner_key)),
            ("log", self.context.secrets.logs().any(|key| key.public_key() == own.keys.log_key)),
            (
                "promise",
                self.context.secrets.promise_for(Some(own.keys.promise_key)).public_key() == own.keys.promise_key,
            ),
        ];
        if self.context.secrets.batch.public_key() != own.keys.batch_key {
            self.context.fail(&format!(
                "the ledger registers node {} with another batch key than the one in this node's folder: it is another node's id",
                self.context.node
            ));
        }
        // Only warn: a node whose ledger is behind may hold only keys that are registered later.
        for (name, _) in held.iter().filter(|(_, held)| !held) {
            tracing::warn!(
                node = self.context.node,
                "the {name} key that the ledger registers for this node is not in its folder"
            );
        }
        if own.removed.is_some() && !self.context.removed.swap(true, Ordering::Relaxed) {
            tracing::error!(
                node = self.context.node,
                "the organisations have removed this node; stop it once its status no longer lists it as a voter"
            );
        }
    }

    /// Returns whether a majority of the Raft voters, including this node, have recently announced a status for which
    /// `counts` returns true.
    pub(crate) fn is_majority_reporting(
        &self,
        status: &Status,
        counts: impl Fn(&crate::proto::Standing) -> bool,
    ) -> bool {
        Self::is_majority_with_self(status, |node| self.peer_status.fresh(node).is_some_and(|one| counts(&one)))
    }

    /// Returns whether this node and the nodes for which `includes` returns true make up a majority of the Raft voters.
    pub(crate) fn is_majority_with_self(status: &Status, includes: impl Fn(u32) -> bool) -> bool {
        let voters = || status.members.iter().filter(|member| member.voter).map(|voter| voter.member.id);
        let included = voters().filter(|id| *id == status.id || u32::try_from(id.0).is_ok_and(&includes));
        included.count() > voters().count() / 2
    }
}

impl PeerClocks for Members {
    fn peer_clocks_ms(&self) -> Vec<u64> {
        let roster = self.roster.now();
        self.peer_status.clocks(|node| node != self.context.node && roster.get(node).is_some())
    }

    fn has_majority_reported(&self, status: &Status) -> bool {
        self.is_majority_reporting(status, |_| true)
    }
}

/// Returns whether two Raft memberships have the same ids and voter flags. Replication progress is ignored, because it
/// changes with every entry.
fn same_members(one: &[MemberStatus], other: &[MemberStatus]) -> bool {
    one.iter()
        .map(|member| (&member.member, member.voter))
        .eq(other.iter().map(|member| (&member.member, member.voter)))
}
