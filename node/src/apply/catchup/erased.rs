//! Decides whether a peer may have erased a confidential body, instead of withholding it.
//!
//! Nodes erase bodies only after the retention period, whose start may lie beyond the catch-up's target. The receipt of
//! the Archive seal proves that start. No single receipt proves a quorum's statement, and late admissions continue
//! after it, so without that seal, nodes of two organisations must lack the body.
//!
//! Shares can then be missing, because no verdict reads them. Voters' tags can be missing only if the target includes
//! the Voting seal: up to there, this node could not judge the rest of the Raft log without knowing who was admitted.
//! If that log still has a late admission, `judge` stops the node.

use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::kinds::{ConfidentialClass, Content, Seal, Stage};
use tamga_ledger::receipt::Receipt;
use tamga_ledger::tree::{LeafIndex, TreeSize};

use super::CatchUp;
use super::part::{InvalidPart, lacks_body};
use crate::proto::TakeEntriesRequest;

/// Returns whether an entry is the accepted seal of `stage`.
pub(crate) fn is_seal_of(entry: &Entry, stage: Stage) -> bool {
    let Payload::Full(signed) = &entry.payload else { return false };
    let seal = signed.parse().ok().filter(|_| entry.verdict.is_accepted());
    let seal = seal.and_then(|record| Content::decode_as::<Seal>(&record).ok());
    seal.is_some_and(|body| body.stage == stage)
}

impl CatchUp {
    /// Checks that this node can do without the body of `leaf`, which `peer` has not sent, on its way to a ledger of
    /// size `target`.
    pub(super) async fn check_erased(
        &self,
        peer: u32,
        leaf: LeafIndex,
        class: ConfidentialClass,
        target: TreeSize,
    ) -> Result<(), InvalidPart> {
        if !self.transfers.is_erasure_confirmed.load(Ordering::Relaxed) {
            if self.find_seal(Stage::Archive).await.is_none() {
                self.find_seal(Stage::Results).await.ok_or(InvalidPart::Body(leaf))?;
                if !self.is_erased_elsewhere(peer, leaf, target).await {
                    return Err(InvalidPart::Erased(leaf));
                }
            }
            self.transfers.is_erasure_confirmed.store(true, Ordering::Relaxed);
        }
        if class == ConfidentialClass::Shares {
            return Ok(());
        }
        let voting_seal = self.find_seal(Stage::Voting).await;
        if voting_seal.is_some_and(|seal| seal < target.get()) { Ok(()) } else { Err(InvalidPart::Erased(leaf)) }
    }

    /// Returns whether a node of another organisation than `peer`'s lacks the body too, or there is no such node.
    async fn is_erased_elsewhere(&self, peer: u32, leaf: LeafIndex, target: TreeSize) -> bool {
        let mut others = self.members.peers.ids();
        {
            let roster = self.members.roster.now();
            let organisation = |id: u32| roster.get(id).map(|node| node.organisation.as_str());
            others.retain(|other| organisation(*other) != organisation(peer));
        }
        let ask = |other: u32| async move {
            let request = TakeEntriesRequest { from: leaf.get(), upto: leaf.get() + 1, target: target.get() };
            let mut parts = self.members.peers.entries(other, request).await.ok()?;
            Some(lacks_body(&parts.next_part().await.ok()??, leaf))
        };
        let mut answers: FuturesUnordered<_> = others.into_iter().map(ask).collect();
        let is_alone = answers.is_empty();
        while let Some(answer) = answers.next().await {
            if answer == Some(true) {
                return true;
            }
        }
        is_alone
    }

    /// Returns the leaf of a stage's seal, if any peer proves that it is published.
    async fn find_seal(&self, stage: Stage) -> Option<u64> {
        let known = self.transfers.seals.lock().unwrap_or_else(PoisonError::into_inner).get(&stage).copied();
        if known.is_some() {
            return known;
        }
        let peers = self.members.peers.ids().into_iter();
        let mut answers: FuturesUnordered<_> = peers.map(|peer| self.ask_for_seal(peer, stage)).collect();
        while let Some(answer) = answers.next().await {
            if let Some(leaf) = answer {
                tracing::info!(?stage, leaf, "the ledger has this seal, so its confidential bodies may be erased");
                self.transfers.seals.lock().unwrap_or_else(PoisonError::into_inner).insert(stage, leaf);
                return Some(leaf);
            }
        }
        None
    }

    async fn ask_for_seal(&self, peer: u32, stage: Stage) -> Option<u64> {
        let bytes = self.members.peers.seal_receipt(peer, stage).await.ok()?;
        let receipt = Receipt::from_bytes(&bytes).ok()?;
        // The receipt's checkpoint may be newer than the trust policy that this node knows.
        self.members.learn_history(peer).await;
        let verified = receipt.verify(&self.members.trust_now()).ok()?;
        is_seal_of(verified.entry(), stage).then(|| verified.leaf().get())
    }

    /// Handles a peer's request for the receipt of a stage's seal. Returns `None` if that seal is not published.
    pub(crate) async fn seal_receipt(self: &Arc<Self>, stage: Stage) -> Option<Bytes> {
        let leaf = LeafIndex::new(self.ledger.state.read().seal(stage)?).ok()?;
        Some(self.ledger.receipt(leaf, Duration::ZERO).await.ok()?.to_bytes().into())
    }
}
