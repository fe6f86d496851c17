//! The governance history: a chain of published decisions, each with its proof, that leads from the pinned genesis
//! digest to the current trust policy.
//!
//! ```text
//! genesis policy ─► decision 1 under a checkpoint ─► … ─► policy epoch: its checkpoint satisfies old AND new policy
//!                                                                           │
//!                                              from here on, checkpoints must satisfy the new policy
//! ```
//!
//! The server does not have to be trusted. Each step is a [`Receipt`] for a governance record, under a checkpoint that
//! satisfies the policy established so far. Omitting a step makes later checkpoints fail verification rather than pass.

use crate::checkpoint::{CheckpointVerifyError, UnverifiedCheckpoint};
use crate::code::Code;
use crate::codec::{self, CodecError};
use crate::entry::{Entry, EntryError};
use crate::governance::Governance;
use crate::governance::NodeRole;
use crate::nodes::{Nodes, decision};
use crate::policy::{Policy, PolicyError};
use crate::receipt::{RECEIPT_BYTES_MAX, Receipt, ReceiptError, VerifiedReceipt};
use crate::tree::TwinProofError;
use crate::trust::{Trust, TrustError};
use minicbor::{Decode, Encode};

/// Maximum size of an encoded governance history, in bytes.
pub const HISTORY_BYTES_MAX: usize = 8 << 20;
/// Maximum number of decisions in a governance history.
pub const HISTORY_STEPS_MAX: usize = 4_096;

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct HistoryBytes {
    #[n(0)]
    version: u64,
    #[n(1)]
    steps: Vec<StepBytes>,
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
struct StepBytes(
    #[n(0)]
    #[cbor(with = "minicbor::bytes")]
    Vec<u8>,
);

/// An unverified list of receipts for governance decisions, in ascending leaf order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct History {
    /// One receipt for each governance decision. A receipt normally uses the first published checkpoint that covers the
    /// decision. It may use a later checkpoint, provided that no other decision lies between the two.
    pub steps: Vec<Receipt>,
}

/// An error from decoding or verifying a governance history.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("history")]
pub enum HistoryError {
    /// The encoding is not canonical.
    #[error("the history is not canonical: {0}")]
    Codec(#[from] CodecError),
    /// The history's format version is unknown, or it has too many receipts.
    #[error("the history has an unknown version or too many steps")]
    Content,
    /// One of the receipts is malformed.
    #[error("a step of the history: {0}")]
    Receipt(#[from] ReceiptError),
    /// A receipt in the history is out of order, is not for an accepted governance decision, or changes nothing.
    #[error("entry {leaf} of the history is not the next accepted decision")]
    NotNext {
        /// The leaf index of the offending receipt.
        leaf: u64,
    },
    /// The checkpoint in a decision's receipt must satisfy both the old and the new trust policy, but fails one of
    /// them.
    #[error("the checkpoint that covers the decision in entry {leaf}, under the policy {which}: {error}")]
    Checkpoint {
        /// The leaf index of the governance decision.
        leaf: u64,
        /// Which trust policy was not satisfied, worded to fit the error message: `before it` means the old policy, and
        /// `that it puts in force` means the new one.
        which: &'static str,
        /// Why verification failed.
        error: CheckpointVerifyError,
    },
    /// The inclusion proof in one of the history's receipts is invalid.
    #[error("the decision in entry {leaf}: {error}")]
    Proof {
        /// The leaf index of the receipt whose proof is invalid.
        leaf: u64,
        /// Why the proof is invalid.
        error: TwinProofError,
    },
    /// The entry in one of the history's receipts cannot be decoded.
    #[error("the decision in entry {leaf}: {error}")]
    Entry {
        /// The leaf index of the entry that cannot be decoded.
        leaf: u64,
        /// The decoding error.
        error: EntryError,
    },
    /// A decision in the history sets a trust policy that the rules would have rejected.
    #[error("the policy in entry {leaf}: {error}")]
    Policy {
        /// The leaf index of the decision with the invalid policy.
        leaf: u64,
        /// The error from parsing the trust policy.
        error: PolicyError,
    },
    /// Applying the history's decisions results in nodes and keys that do not form a valid trust policy.
    #[error("{0}")]
    Trust(#[from] TrustError),
}

impl History {
    /// Builds a governance history. `receipts` must hold one receipt for each decision listed by [`Nodes::leaves`], in
    /// ascending leaf order.
    ///
    /// For each node, `Nodes::leaves` lists only the last role change. If that change restores the node's original
    /// role, it is left out of the history: replaying it would have no effect, and a step with no effect makes a
    /// history invalid (FORMAT.md §8).
    #[must_use]
    pub fn of_decisions(mut receipts: Vec<Receipt>, trust: &Trust) -> Self {
        let mut registry = Nodes::of_genesis(trust.election());
        receipts.retain(|receipt| {
            let entry = Entry::from_bytes(&receipt.entry).ok();
            let Some(change) = entry.and_then(|entry| decision(&entry, trust.election_id())) else { return false };
            let has_role = |node: u32, role: Code<NodeRole>| registry.get(node).is_some_and(|node| role == node.role);
            let is_idle = matches!(change, Governance::NodeSetRole { node, role } if has_role(node, role));
            !is_idle && registry.apply(&change, receipt.leaf.get())
        });
        Self { steps: receipts }
    }

    /// Returns whether the history contains no governance decisions.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.steps.is_empty()
    }

    /// Returns the history's receipts, each encoded separately. This is how evidence files store them.
    #[must_use]
    pub fn receipts(&self) -> Vec<Vec<u8>> {
        self.steps.iter().map(Receipt::to_bytes).collect()
    }

    /// Encodes the history canonically.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        codec::encode(&HistoryBytes {
            version: 1,
            steps: self.steps.iter().map(|step| StepBytes(step.to_bytes())).collect(),
        })
    }

    /// Decodes a history without verifying it.
    ///
    /// # Errors
    /// [`HistoryError::Codec`] for non-canonical bytes, [`HistoryError::Content`] for an unknown version or too many
    /// steps, or [`HistoryError::Receipt`] for a malformed step.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, HistoryError> {
        let raw: HistoryBytes = codec::decode(bytes, HISTORY_BYTES_MAX)?;
        if raw.version != 1 || raw.steps.len() > HISTORY_STEPS_MAX {
            return Err(HistoryError::Content);
        }
        let step = |StepBytes(bytes): &StepBytes| {
            if bytes.len() > RECEIPT_BYTES_MAX { Err(ReceiptError::Content) } else { Receipt::from_bytes(bytes) }
        };
        Ok(Self { steps: raw.steps.iter().map(step).collect::<Result<_, _>>()? })
    }
}

impl Trust {
    /// Replays a history from the genesis record and returns the resulting nodes, keys and trust policies. Anything
    /// that `self` has learned since genesis is ignored.
    ///
    /// # Errors
    /// A [`HistoryError`] naming the leaf of the invalid step. No part of such a history may be trusted.
    pub fn follow(&self, history: &History) -> Result<Self, HistoryError> {
        // Build the policies once, at the end. Rebuilding them at each step would take quadratic time.
        let mut registry = Nodes::of_genesis(self.election());
        let mut last = 0;
        for step in &history.steps {
            let leaf = step.leaf.get();
            if leaf <= last || !self.take(step, &mut registry)? {
                return Err(HistoryError::NotNext { leaf });
            }
            last = leaf;
        }
        Ok(self.with_nodes(&registry)?)
    }

    /// Applies one step of the governance history, given as a decision's receipt. Returns `None` if the entry is not an
    /// accepted decision, or if the decision changes nothing.
    ///
    /// # Errors
    /// A [`HistoryError`] if the step's checkpoint or proof is invalid.
    pub fn step(&self, step: &Receipt) -> Result<Option<Self>, HistoryError> {
        let mut registry = self.registry().clone();
        if self.take(step, &mut registry)? { Ok(Some(self.with_nodes(&registry)?)) } else { Ok(None) }
    }

    /// Verifies a decision's receipt against the current trust policy, and applies the decision to the node registry.
    /// Returns whether the registry changed.
    fn take(&self, step: &Receipt, registry: &mut Nodes) -> Result<bool, HistoryError> {
        let leaf = step.leaf.get();
        let entry = Entry::from_bytes(&step.entry).map_err(|error| HistoryError::Entry { leaf, error })?;
        let Some(change) = decision(&entry, self.election_id()) else { return Ok(false) };
        let fault = |which| move |error| HistoryError::Checkpoint { leaf, which, error };
        let checkpoint = UnverifiedCheckpoint::from_bytes(step.checkpoint.as_bytes()).map_err(fault("before it"))?;
        // This policy has no `log` lines, because this very step may introduce the log key that signed the checkpoint.
        let policy = policy_of(registry.policy_text(self.election()), leaf)?;
        let verified = checkpoint.clone().verify(&policy, self.origin()).map_err(fault("before it"))?;
        let head = verified.checkpoint().head();
        step.proof.verify(&step.entry, step.leaf, &head).map_err(|error| HistoryError::Proof { leaf, error })?;
        if let Governance::PolicyEpoch { policy, .. } = &change {
            let next = policy_of(policy, leaf)?;
            checkpoint.verify(&next, self.origin()).map_err(fault("that it puts in force"))?;
        }
        Ok(registry.apply(&change, leaf))
    }
}

impl Nodes {
    /// Applies a published governance record and returns whether anything changed. This is for verifiers that do not
    /// read the whole ledger.
    ///
    /// Pass receipts in ledger order. If two key rotations for one node are applied out of order, the keys from the
    /// earlier rotation are never registered, and their signatures will not verify.
    ///
    /// The receipt must have been verified under the pinned election's policy, which means that a quorum cosigned the
    /// entry's verdict. Changes of trust policy are ignored here, because they need a checkpoint that satisfies both
    /// the old and the new policy. Use [`Trust::follow`] to apply them.
    pub fn learn(&mut self, receipt: &VerifiedReceipt, trust: &Trust) -> bool {
        match decision(receipt.entry(), trust.election_id()) {
            Some(Governance::PolicyEpoch { .. }) | None => false,
            Some(change) => self.apply(&change, receipt.leaf().get()),
        }
    }
}

fn policy_of(text: &str, leaf: u64) -> Result<Policy, HistoryError> {
    Policy::of_record(text).map_err(|error| HistoryError::Policy { leaf, error })
}
