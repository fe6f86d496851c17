//! Counts the linearizable reads that are waiting for a quorum, for which [`super::pipeline`] withholds some
//! acknowledgements.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use openraft::ReadPolicy;
use openraft::errors::{LinearizableReadError, RaftError};

use crate::raft::{LogId, Raft, TypeConfig};

/// The number of reads in progress on one replica. Every read must go through [`confirm`](Self::confirm).
#[derive(Debug, Clone, Default)]
pub(crate) struct PendingReads(Arc<AtomicUsize>);

struct ReadGuard<'a>(&'a AtomicUsize);

impl Drop for ReadGuard<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::SeqCst);
    }
}

impl PendingReads {
    /// Waits until a quorum confirms that this replica leads, and returns the position that a read must have applied.
    pub(crate) async fn confirm(
        &self,
        raft: &Raft,
    ) -> Result<LogId, RaftError<TypeConfig, LinearizableReadError<TypeConfig>>> {
        self.0.fetch_add(1, Ordering::SeqCst);
        let _guard = ReadGuard(&self.0);
        Ok(*raft.get_read_linearizer(ReadPolicy::ReadIndex).await?.read_log_id().log_id())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.load(Ordering::SeqCst) == 0
    }
}
