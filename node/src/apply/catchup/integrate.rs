//! Integrates verified parts into the ledger. Their entries are judged like any others and stored as one frame per
//! part. The log position is only updated at the end.
//!
//! After a crash at any point, the ledger holds a whole number of verified parts and the marker still exists, so the
//! next start requests the rest.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use tamga_ledger::judge::NewLeaf;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::promise::Judgement;
use tamga_ledger::time::cosigned_ms;
use tamga_ledger::tree::{TreeHead, TwinFrontier};
use tamga_platform::blocking::BlockingExt as _;
use tamga_store::{LogPosition, NewEntry};

use super::{CatchUp, CatchUpError, marker};
use crate::apply::rejudge::{ParsedEntry, VerifiedEntry};

/// The number of fetched entries written between disk syncs. It bounds how many must be fetched again after a power
/// failure.
const SYNC_ENTRIES: u64 = 65_536;

/// A chunk of entries from a peer, proven to belong to the published ledger, with the results of verifying its
/// signatures.
pub(super) struct CheckedPart {
    pub(super) round: Vec<VerifiedEntry>,
    pub(super) checkpoints: Vec<VerifiedCheckpoint>,
    pub(super) frontier: TwinFrontier,
}

impl CheckedPart {
    /// Returns whether every record in this chunk of entries was authenticated, with no signer's key missing.
    pub(super) fn is_authenticated(&self) -> bool {
        self.round.iter().all(|(_, result)| match result {
            Some(Ok(authentic)) => !authentic.wants_key(),
            Some(Err(_)) => false,
            None => true,
        })
    }
}

/// An entry received from a peer, and the leaf produced by judging it locally, which is `None` for a stub.
type JudgedEntry = (ParsedEntry, Option<NewLeaf>);

impl CatchUp {
    /// Judges a chunk of entries from a peer and appends it to the store, tagged with the Raft log position `position`.
    pub(super) async fn integrate(
        self: &Arc<Self>,
        checked: CheckedPart,
        position: LogPosition,
    ) -> Result<(), CatchUpError> {
        let this = Arc::clone(self);
        self.write_part(move || this.integrate_blocking(checked, position)).await
    }

    /// Records the Raft log position from which this node resumes applying entries. It does so by appending an empty
    /// frame to the ledger's store.
    pub(super) async fn move_to(self: &Arc<Self>, position: LogPosition) -> Result<(), CatchUpError> {
        let this = Arc::clone(self);
        self.write_part(move || Ok(this.ledger.store.append(position, &[]).map(drop)?)).await
    }

    /// Finishes a catch-up that has reached its target: publishes the target checkpoint and removes the file that marks
    /// the catch-up as unfinished.
    pub(super) async fn finish_transfer(self: &Arc<Self>, target: VerifiedCheckpoint) -> Result<(), CatchUpError> {
        let this = Arc::clone(self);
        let checkpoint = target.clone();
        self.write_part(move || {
            this.archive_published(&checkpoint)?;
            // A crash before this returns may lose the last frame, but the marker still exists.
            Ok(this.ledger.store.sync()?)
        })
        .await?;
        // The ledger, target and position are now durable. If the node crashes before the marker is removed, the next
        // start repeats this function.
        let this = Arc::clone(self);
        self.write_part(move || {
            marker::remove(this.context.deps.disk.as_ref(), &this.context.data_dir).map_err(CatchUpError::Mark)
        })
        .await?;
        self.ledger.catch_up_unfinished.store(false, Ordering::SeqCst);
        self.publish_target(target).await;
        self.transfers.ended.notify_one();
        Ok(())
    }

    async fn publish_target(self: &Arc<Self>, target: VerifiedCheckpoint) {
        let head = target.checkpoint().head();
        let this = Arc::clone(self);
        let view = self.context.deps.blocking.run(move || {
            let state = this.ledger.state.read();
            this.ledger.last_batch_ms.fetch_max(state.time_ms(), Ordering::Relaxed);
            (state.head() == head).then(|| this.ledger.views.compute(&state))
        });
        // If the ledger has already passed the target, a later checkpoint is published instead.
        if let Some(view) = view.await {
            self.ledger.last_pending_size.fetch_max(head.size.get(), Ordering::Relaxed);
            if let Some(position) = self.ledger.store.position() {
                self.compaction.record_pending(head.size, position);
                self.compaction.record_published(head.size, &target.note().to_string());
            }
            self.publisher.adopt(target, view).await;
        }
    }

    /// Runs `work` unless the core is stopping. Shutdown waits for work that has already started.
    async fn write_part<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce() -> Result<T, CatchUpError> + Send + 'static,
    ) -> Result<T, CatchUpError> {
        let this = Arc::clone(self);
        let write = move || {
            let _writing = this.transfers.writing.lock();
            if this.context.is_stopping() { Err(CatchUpError::Stopping) } else { work() }
        };
        self.context.deps.blocking.run(write).await
    }

    fn integrate_blocking(&self, checked: CheckedPart, position: LogPosition) -> Result<(), CatchUpError> {
        let CheckedPart { round, checkpoints, frontier } = checked;
        let taken = self.judge_part(round, &checkpoints);
        // Check this first, so that a failure of this node's own disk is not blamed on an entry.
        self.ledger.check_disk_index().map_err(CatchUpError::DiskIndex)?;
        let taken = taken?;
        // After a crash here or during the append, the part is fetched again.
        self.store_part(position, &taken, frontier.head())?;
        for checkpoint in &checkpoints {
            self.archive_published(checkpoint)?;
        }
        let before = frontier.size().get() - taken.len() as u64;
        let after = frontier.size().get();
        if before / SYNC_ENTRIES != after / SYNC_ENTRIES {
            self.ledger.store.sync()?;
        }
        self.deliver_verdicts(&taken);
        Ok(())
    }

    fn judge_part(
        &self,
        round: Vec<VerifiedEntry>,
        checkpoints: &[VerifiedCheckpoint],
    ) -> Result<Vec<JudgedEntry>, CatchUpError> {
        let rejudge = self.rejudge();
        let mut due = checkpoints.iter().map(|verified| verified.checkpoint().size).peekable();
        let mut taken = Vec::with_capacity(round.len());
        let mut state = self.state.write();
        for verified in round {
            state.advance_time(verified.0.entry.time_ms);
            taken.push(rejudge.judge(&mut state, verified)?);
            // Every published size was a pending checkpoint, including those made while idle, which leaf times do not
            // reveal.
            if due.next_if_eq(&state.size()).is_some() {
                state.checkpoint_candidate();
            }
        }
        Ok(taken)
    }

    fn store_part(&self, position: LogPosition, taken: &[JudgedEntry], proven: TreeHead) -> Result<(), CatchUpError> {
        let entries: Vec<NewEntry<'_>> = taken
            .iter()
            .map(|(read, leaf)| NewEntry {
                entry: &read.bytes,
                confidential: &read.body,
                class: leaf.as_ref().and_then(|leaf| leaf.kind.confidential_class()).map_or(0, |class| class as u8),
            })
            .collect();
        let judged = self.ledger.state.read().head();
        if judged != proven {
            return Err(CatchUpError::Roots(Box::new((proven, judged))));
        }
        let stored = self.ledger.store.append(position, &entries)?;
        if stored != judged {
            return Err(CatchUpError::Roots(Box::new((stored, judged))));
        }
        Ok(())
    }

    /// Archives a checkpoint unless it is already archived. Its timestamp is the median of its cosignature times, so
    /// that a single wrong clock cannot skew it.
    fn archive_published(&self, verified: &VerifiedCheckpoint) -> Result<(), CatchUpError> {
        let size = verified.checkpoint().size;
        if self.ledger.store.checkpoint_at(size)?.is_none() {
            let time_ms = cosigned_ms(verified).unwrap_or(0);
            self.ledger.store.archive_checkpoint(size, time_ms, &verified.note().to_string())?;
        }
        Ok(())
    }

    /// Sends the verdicts of the entries in `taken` to waiting callers, and removes their records from the outbox.
    fn deliver_verdicts(&self, taken: &[JudgedEntry]) {
        metrics::counter!("tamga_entries_caught_up_total").increment(taken.len() as u64);
        let ids: Vec<_> = taken.iter().map(|(read, _)| read.id()).collect();
        self.waiters.deliver_verdicts(taken.iter().zip(&ids).map(|((read, _), id)| {
            (*id, Judgement { leaf: read.leaf, time_ms: read.entry.time_ms, verdict: read.entry.verdict.clone() })
        }));
        self.outbox.remove(ids.iter(), self.context.now_ms());
    }
}
