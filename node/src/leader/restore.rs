//! Starts a cluster epoch by sequencing the previous epoch's unpublished records at their original times.
//!
//! ```text
//! collect from the continuing nodes ─► the decision ─► the records, one batch for each second ─► a batch that asks for
//!                                                                                    a checkpoint: the polls reopen
//! ```
//!
//! The ledger's time stopped at the last published entry, so these times never step back. Every rule that reads the
//! time therefore gives its original verdict, under any rules version and however long the recovery took. That covers
//! attestations, voting hours and the validity of keys.
//!
//! A new leader starts again from the beginning, and skips what is already in the ledger.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Bytes;
use tamga_consensus::{Consensus, ProposeError};
use tamga_ledger::batch::{BATCH_ITEM_BYTES_MAX, BATCH_ITEMS_MAX, Item};
use tokio::time::sleep;

use super::queue::QueuedRecord;
use super::sequencer::{BACKOFF, LeaderTerm, Sequencer};
use super::unpublished::{DatedRecord, collect};
use crate::shared::proofs::is_cell_proof;
use crate::shared::verify::digest;

impl Sequencer {
    /// Carries out the restoration, if one is pending. Returns when it has ended or this node no longer leads.
    pub(super) async fn restore(self: &Arc<Self>, consensus: &Consensus, term: &mut LeaderTerm) {
        let Some(index) = self.ledger.restoration.pending() else { return };
        let raft_term = term.term;
        let leads = move || self.leads(consensus, raft_term);
        let Some(mut records) = collect(&self.members, &self.outbox, &index, leads).await else { return };
        tracing::info!(records = records.len(), "restoring the unpublished records at their original times");
        while leads() {
            let Some(now_ms) = self.time.batch_time_ms() else {
                sleep(BACKOFF).await;
                continue;
            };
            while records.front().is_some_and(|first| self.ledger.is_applied(&first.id)) {
                records.pop_front();
            }
            let ledger_ms = self.ledger.state.read().time_ms();
            let time_ms = records.front().map_or(now_ms, |first| first.time_ms.max(ledger_ms).min(now_ms));
            if let Some(decision) = self.due_decision() {
                // With the first record's time, the published head stays a checkpoint that a restored seal can name.
                self.commit(consensus, term, time_ms, &[decision], false).await;
            } else if records.is_empty() {
                if self.commit(consensus, term, now_ms, &[], true).await {
                    return;
                }
            } else {
                let (examined, batch) = self.next_restored_batch(&records).await;
                if batch.is_empty() || self.commit(consensus, term, time_ms, &batch, false).await {
                    records.drain(..examined);
                }
            }
        }
    }

    /// Returns how many records it examined, and the authentic ones among them. They all belong to the same second as
    /// the first, so dating them by the first moves none across a deadline.
    async fn next_restored_batch(&self, records: &VecDeque<DatedRecord>) -> (usize, Vec<QueuedRecord>) {
        let second = records.front().map(|first| first.time_ms / 1_000);
        let mut bytes = 0;
        let fits = |record: &&DatedRecord| {
            let is_first = bytes == 0;
            bytes += record.bytes.len();
            is_first || (Some(record.time_ms / 1_000) == second && bytes <= BATCH_ITEM_BYTES_MAX)
        };
        let items = records.iter().take(BATCH_ITEMS_MAX).take_while(fits).map(|record| Item(record.bytes.to_vec()));
        let items: Vec<Item> = items.collect();
        let mut examined = 0;
        let mut batch = Vec::new();
        for (item, result) in self.verifier.check_items(items).await {
            match result {
                // An earlier record of this batch may register the key.
                Err(rejection) if rejection.wants_key() && !batch.is_empty() => break,
                Err(rejection) => tracing::warn!(code = rejection.slug(), "an unpublished record cannot be restored"),
                Ok(authentic) => {
                    let id = *authentic.id();
                    if !is_cell_proof(&authentic) {
                        self.verifier.verified_cache.keep(digest(&item.0), item.0.len(), authentic);
                    }
                    batch.push((id, Bytes::from(item.0)));
                }
            }
            examined += 1;
        }
        (examined, batch)
    }

    /// Proposes one batch, waits for its outcome and returns whether it was applied.
    async fn commit(
        &self,
        consensus: &Consensus,
        term: &mut LeaderTerm,
        time_ms: u64,
        records: &[QueuedRecord],
        cut: bool,
    ) -> bool {
        if let Some(payload) = self.sign_batch(term, time_ms, records, cut).await {
            match consensus.propose_in(term.term, payload).await {
                Ok(_) => return true,
                Err(ProposeError::Fatal(fatal)) => self.context.fail(fatal.what()),
                Err(error) => {
                    tracing::debug!(%error, "a batch of the restoration was not committed yet");
                    self.wait_until_log_is_applied(consensus, term.term).await;
                }
            }
        }
        sleep(BACKOFF).await;
        false
    }
}
