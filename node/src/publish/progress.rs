//! Tells operators whether publication keeps up, and which keys in the trust policy need a decision.
//!
//! Publication counts as current only for a short time after it was last *seen* to keep up. It is therefore reported as
//! stuck whatever stops it, even if that is a hang of the task that watches it.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::NodeRole;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::policy::Policy;
use tamga_ledger::tree::TreeSize;
use tokio::time::Instant;

use super::Checkpoints;

/// How long publication may stand still, in addition to the election's interval between checkpoints.
const PUBLISHED_WITHIN: Duration = Duration::from_secs(10);

/// Whether entries are being published.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Progress {
    /// Every entry is published, or the published size has just grown.
    Current,
    /// The node has started or caught up too recently to tell.
    Unknown,
    /// Entries are waiting, and the published size does not grow.
    Stuck,
}

/// The field `publication` of a node's `/status`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublicationStatus {
    /// Whether entries are being published.
    pub progress: Progress,
    /// Whether the trust policy lists a cosigner key that this node holds.
    pub is_listed: bool,
    /// Whether this node is listed or has a vote. Only a read replica need not cosign.
    pub must_cosign: bool,
    /// The organisations whose standby key a node has held. Such a key cannot rescue its organisation again.
    pub spent_standby_keys: Vec<String>,
    /// The names under which the trust policy still lists keys of removed nodes, or keys that have been replaced.
    pub withdrawn_keys: Vec<String>,
}

/// Remembers when publication was last seen to keep up.
#[derive(Debug, Clone, Copy)]
pub(super) struct ProgressWatch {
    published: u64,
    since: Instant,
    has_kept_up: bool,
}

impl ProgressWatch {
    pub(super) fn new(published: u64) -> Self {
        Self { published, since: Instant::now(), has_kept_up: false }
    }

    fn observe(&mut self, published: u64, applied: u64) {
        if published > self.published || published >= applied.max(1) {
            *self = Self { published, since: Instant::now(), has_kept_up: true };
        }
    }

    fn progress(&self, limit: Duration) -> Progress {
        match (self.since.elapsed() > limit, self.has_kept_up) {
            (true, _) => Progress::Stuck,
            (false, true) => Progress::Current,
            (false, false) => Progress::Unknown,
        }
    }
}

impl Checkpoints {
    fn published_size(&self) -> TreeSize {
        self.ledger.published.borrow().as_ref().map_or(TreeSize::ZERO, |published| published.checkpoint.size)
    }

    /// Compares the published size with the ledger's, and returns the updated watch. Call this regularly.
    pub(super) fn watch_progress(&self) -> ProgressWatch {
        let published = self.published_size().get();
        let applied = self.ledger.store.size().get();
        let mut watch = self.cosigning.progress.write();
        if self.context.is_catching_up() {
            *watch = ProgressWatch::new(published);
        } else {
            watch.observe(published, applied);
        }
        *watch
    }

    /// Returns whether the next checkpoint can carry this node's cosignature. During a changeover, either policy will
    /// do.
    pub(crate) fn is_listed(&self) -> bool {
        let trust = self.members.trust_now();
        let mut due = trust.policies_due(self.published_size(), self.ledger.store.size());
        due.any(|policy| self.cosigning.cosigns_under(policy))
    }

    pub(crate) fn publication_status(&self) -> PublicationStatus {
        let trust = self.members.trust_now();
        let registry = trust.registry();
        let interval = Duration::from_millis(trust.election().checkpoint_interval_ms);
        let is_listed = self.is_listed();
        // The ledger does not show a standby key that is used from `keys/next`, so only its node can report it.
        let is_spent =
            |key: &PublicKey| registry.is_of_node(key) || self.cosigning.keys.iter().any(|own| own.1 == *key);
        let spent = registry.organisations().filter(|(_, keys)| is_spent(&keys.standby_cosigner_key));
        PublicationStatus {
            progress: self.watch_progress().progress(interval.saturating_add(PUBLISHED_WITHIN)),
            is_listed,
            must_cosign: is_listed || registry.member(self.context.node).is_some_and(|own| own.role == NodeRole::Voter),
            spent_standby_keys: spent.map(|(name, _)| name.to_owned()).collect(),
            withdrawn_keys: find_withdrawn_keys(trust.policy(), registry),
        }
    }
}

/// Returns the names of the keys in `policy` that a node has held, but that no current node is registered with.
fn find_withdrawn_keys(policy: &Policy, registry: &Nodes) -> Vec<String> {
    let is_withdrawn =
        |key: PublicKey| registry.is_of_node(&key) && registry.members().all(|(_, node)| node.keys.cosigner_key != key);
    let keys = policy.witnesses().iter().map(|witness| &witness.key);
    keys.filter(|key| is_withdrawn(PublicKey(*key.key_bytes()))).map(|key| key.name().to_string()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn publication_is_current_only_while_it_is_seen_to_keep_up() {
        let mut watch = ProgressWatch::new(5);
        let mut after = async |seconds, published, applied| {
            tokio::time::advance(Duration::from_secs(seconds)).await;
            watch.observe(published, applied);
            watch.progress(PUBLISHED_WITHIN)
        };
        assert_eq!(after(1, 5, 6).await, Progress::Unknown, "restarted with an unpublished entry");
        assert_eq!(after(10, 5, 6).await, Progress::Stuck);
        assert_eq!(after(1, 6, 6).await, Progress::Current);
        assert_eq!(after(60, 6, 6).await, Progress::Current, "idle");
        assert_eq!(after(9, 7, 90).await, Progress::Current, "busy");
        assert_eq!(after(9, 7, 99).await, Progress::Current);
        assert_eq!(after(2, 7, 99).await, Progress::Stuck);
    }
}
