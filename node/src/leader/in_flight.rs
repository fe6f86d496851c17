//! The batches that the leader has proposed and whose outcome it does not know yet.

use std::collections::VecDeque;

use futures::StreamExt as _;
use futures::future::BoxFuture;
use futures::stream::FuturesOrdered;
use tamga_consensus::ProposeError;
use tokio::time::Instant;

use super::queue::QueuedRecord;
use crate::shared::pipelining::BATCHES_IN_FLIGHT_MAX;

type ProposalResult = Result<(), ProposeError>;

/// The records and times of a batch in flight.
pub(super) struct ProposedBatch {
    pub(super) records: Vec<QueuedRecord>,
    pub(super) time_ms: u64,
    pub(super) started: Instant,
}

/// The unfinished proposals, oldest first. They only make progress while [`next`](Self::next) is awaited.
#[derive(Default)]
pub(super) struct BatchesInFlight {
    batches: VecDeque<ProposedBatch>,
    proposals: FuturesOrdered<BoxFuture<'static, ProposalResult>>,
}

impl BatchesInFlight {
    pub(super) fn push(
        &mut self,
        batch: ProposedBatch,
        proposal: impl Future<Output = ProposalResult> + Send + 'static,
    ) {
        self.batches.push_back(batch);
        self.proposals.push_back(Box::pin(proposal));
    }

    /// Waits for the outcome of the oldest batch, or returns `None` if no batch is in flight. Cancel safe.
    pub(super) async fn next(&mut self) -> Option<(ProposedBatch, ProposalResult)> {
        let result = self.proposals.next().await?;
        Some((self.batches.pop_front()?, result))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.batches.is_empty()
    }

    pub(super) fn is_full(&self) -> bool {
        self.batches.len() >= BATCHES_IN_FLIGHT_MAX
    }

    pub(super) fn record_count(&self) -> usize {
        self.batches.iter().map(|batch| batch.records.len()).sum()
    }

    /// Returns the timestamp of the newest batch in flight, or 0 if there is none.
    pub(super) fn last_time_ms(&self) -> u64 {
        self.batches.back().map_or(0, |batch| batch.time_ms)
    }
}
