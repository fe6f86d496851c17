//! Log compaction, which replaces the oldest part of the log with a metadata snapshot.

use std::time::Duration;

use openraft::RaftMetrics;

use super::Consensus;
use crate::error::{CompactError, Fatal};
use crate::raft::{TypeConfig, position_from_raft};
use crate::types::{CompactionOutcome, LogPosition};

impl Consensus {
    /// Compacts the Raft log. Gets the application's [`snapshot`](crate::Application::snapshot), then purges the log up
    /// to the snapshot's index or `up_to_index`, whichever is lower. Some entries just before that point are retained,
    /// as set by [`log_entries_kept`](crate::Config::log_entries_kept) and
    /// [`log_bytes_kept`](crate::Config::log_bytes_kept).
    ///
    /// The caller must have made its state durable up to `up_to_index`. Each replica compacts its own log. The call is
    /// idempotent, and returns without waiting for the purge.
    ///
    /// # Errors
    /// Returns [`CompactError`] if the application is busy or has no snapshot, or if consensus has stopped. Nothing is
    /// purged in that case.
    pub async fn compact(&self, up_to_index: u64) -> Result<CompactionOutcome, CompactError> {
        self.compact_keeping(up_to_index, self.0.config.log_entries_kept).await
    }

    /// Like [`compact`](Self::compact), but keeps no entry up to `up_to_index`, and removes their bytes from the log's
    /// files.
    ///
    /// # Errors
    /// The same as [`compact`](Self::compact). Also returns [`CompactError::Busy`] until the purge has finished, so
    /// call this repeatedly.
    pub async fn erase(&self, up_to_index: u64) -> Result<(), CompactError> {
        self.compact_keeping(up_to_index, 0).await?;
        let is_purged = self.0.wal.with_view(|view| view.purged.is_some_and(|purged| purged.index >= up_to_index));
        if is_purged && self.0.wal.rewrite().await? {
            return Ok(());
        }
        Err(CompactError::Busy("the log is not purged yet, or is being written".to_owned()))
    }

    async fn compact_keeping(&self, up_to_index: u64, entries_max: u64) -> Result<CompactionOutcome, CompactError> {
        let patience = Duration::from_millis(self.0.config.propose_timeout_ms);
        let compacted = tokio::time::timeout(patience, self.compact_now(up_to_index, entries_max)).await;
        compacted.unwrap_or_else(|_| Err(CompactError::Busy(format!("no snapshot within {patience:?}"))))
    }

    async fn compact_now(&self, up_to_index: u64, entries_max: u64) -> Result<CompactionOutcome, CompactError> {
        if let Some(fatal) = self.failure() {
            return Err(fatal.into());
        }
        if let Some(position) = *self.0.local.installing.borrow() {
            return Err(CompactError::Busy(format!("the snapshot of {position} is being installed")));
        }
        let snapshot = self.build_snapshot().await?;
        let status = self.status();
        let bytes_max = self.0.config.log_bytes_kept;
        let upto = up_to_index.min(snapshot.index);
        let kept = self.0.wal.with_view(|view| view.entries_within(upto, entries_max, bytes_max));
        let purging = upto.checked_sub(kept);
        let purging = purging.filter(|purging| status.purged.is_none_or(|purged| purged < *purging));
        if let Some(purging) = purging {
            self.0.raft.trigger().purge_log(purging).await.map_err(|fatal| self.fatal(&fatal))?;
        }
        Ok(CompactionOutcome { snapshot, purging })
    }

    /// Makes openraft adopt the application's latest snapshot, and returns the snapshot's log position.
    async fn build_snapshot(&self) -> Result<LogPosition, CompactError> {
        let position = self.0.raft.with_state_machine(|machine| {
            let position = machine.snapshot_position();
            Box::pin(std::future::ready(position))
        });
        let position = position.await.map_err(|fatal| self.fatal(&fatal))?;
        let position = position.ok_or(CompactError::NothingToSnapshot)?;
        if self.status().snapshot >= Some(position) {
            return Ok(position);
        }
        self.0.raft.trigger().snapshot().await.map_err(|fatal| self.fatal(&fatal))?;
        let wait = self.0.raft.wait(None);
        let built = |metrics: &RaftMetrics<TypeConfig>| metrics.snapshot.map(position_from_raft) >= Some(position);
        match wait.metrics(built, "a snapshot of metadata").await {
            Ok(metrics) => Ok(metrics.snapshot.map_or(position, position_from_raft)),
            Err(error) => Err(self.failure().unwrap_or_else(|| Fatal::new(error.to_string())).into()),
        }
    }
}
