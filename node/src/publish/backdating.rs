//! A cosigner does not sign a checkpoint that covers a backdated entry.
//!
//! Followers reject a batch with a wrong time when it is proposed, but a lying leader can present it as committed. It
//! then stays in the ledger, so every later checkpoint covers it, and this node signs none of them: publication stops
//! until the organisations recover the cluster from the last published checkpoint.
//!
//! A step back is compared with two times ([`tamga_ledger::time`]): the one that this process confirmed with its own
//! cosignatures, and the one that the latest published checkpoint confirms. The second survives a restart.

use std::sync::Arc;

use tamga_ledger::entry::Entry;
use tamga_ledger::time::{ConfirmedTime, StepBack, cosigned_ms};
use tamga_ledger::tree::LeafIndex;
use tamga_platform::blocking::BlockingExt as _;
use tamga_store::StoreError;

use super::{CheckpointSigner, SigningState};

/// The largest checkpoint size that this process has cosigned, and the latest ledger time that those cosignatures vouch
/// for.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct SignedTime {
    size: u64,
    confirmed: ConfirmedTime,
}

impl SignedTime {
    /// Records that this node cosigned a checkpoint at `now_ms`.
    pub(super) fn observe(&mut self, size: u64, last_entry_ms: u64, now_ms: u64) {
        self.size = size;
        self.confirmed.observe(last_entry_ms, now_ms);
    }
}

impl CheckpointSigner {
    /// Returns the first backdated entry among the first `size` ledger entries. Skips entries that are already covered
    /// by a signed or published checkpoint.
    pub(super) async fn find_backdated(
        self: &Arc<Self>,
        inner: &SigningState,
        size: u64,
        now_ms: u64,
    ) -> Result<Option<StepBack>, StoreError> {
        let new_leaves = inner.signed_time.size.max(inner.published)..size;
        let steps: Vec<StepBack> = {
            let state = self.ledger.state.read();
            state.steps_back().iter().filter(|step| new_leaves.contains(&step.leaf)).copied().collect()
        };
        if steps.is_empty() {
            return Ok(None);
        }
        let this = Arc::clone(self);
        let published = self.context.deps.blocking.run(move || this.read_published_time()).await?;
        let times = [inner.signed_time.confirmed, published];
        Ok(steps.into_iter().find(|step| times.iter().any(|time| time.refutes(step, now_ms))))
    }

    /// Returns the ledger time confirmed by the cosignatures on the latest published checkpoint. Blocks.
    fn read_published_time(&self) -> Result<ConfirmedTime, StoreError> {
        let mut time = ConfirmedTime::default();
        let Some(archived) = self.ledger.store.checkpoint_latest()? else { return Ok(time) };
        let Ok(last_leaf) = LeafIndex::new(archived.size.get().saturating_sub(1)) else { return Ok(time) };
        let last_entry = Entry::from_bytes(&self.ledger.store.entry(last_leaf)?).ok();
        let checkpoint = self.members.trust_now().verify_checkpoint(archived.note.as_bytes()).ok();
        if let Some((entry, cosigned_ms)) = last_entry.zip(checkpoint.as_ref().and_then(cosigned_ms)) {
            time.observe(entry.time_ms, cosigned_ms);
        }
        Ok(time)
    }
}
