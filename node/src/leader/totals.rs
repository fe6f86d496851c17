//! Nationwide totals are sequenced only if the ledger will accept them.
//!
//! A total that is valid at admission becomes secret if a correction is sequenced first: next to the new total it would
//! show the corrected ballots. Only the leader knows the order, so it checks each total again ([`TotalScreen`]) and
//! drops a stale one. A dropped record must not have been promised, so a total bypasses the outbox and is never
//! answered with a pending promise. Its author gets a verdict, or is asked to try again and then gets the refusal.

use std::collections::HashMap;
use std::time::Duration;

use tamga_ledger::ids::RecordId;
use tamga_ledger::record::{Kind, Scope};
use tamga_ledger::submission::{Submission, authenticate};
use tokio::time::Instant;

use super::queue::{Queue, QueuedRecord};
use crate::shared::ledger::Ledger;

/// How long the leader keeps dropping a record whose total of remote ballots is outdated. If the record is still being
/// resent after this time, a node with older software must have promised to get it into the ledger. The leader then
/// adds the record to a batch, because that node would otherwise be unable to keep its promise and would depose the
/// leader.
const PROMISED_AFTER: Duration = Duration::from_secs(8);
/// The maximum number of records that the leader remembers having dropped for containing outdated totals of remote
/// ballots.
const DROPPED_MAX: usize = 4_096;

/// A filter that drops records whose total of remote ballots is out of date because a protocol was corrected. The
/// leader has one filter per Raft term.
#[derive(Debug, Default)]
pub(crate) struct TotalScreen {
    /// For each record with an outdated total of remote ballots, the time at which the leader first dropped it.
    dropped: HashMap<RecordId, Instant>,
}

impl TotalScreen {
    /// Removes records with outdated totals of remote ballots from the next batch. The leader can predict a verdict
    /// only for the first record of a batch. If any other record contains such a total, outdated or not, it is requeued
    /// along with the records after it.
    pub(crate) fn screen(&mut self, records: &mut Vec<QueuedRecord>, queue: &Queue, ledger: &Ledger, time_ms: u64) {
        while let Some((id, bytes)) = records.first()
            && is_stale_total(bytes, ledger, time_ms)
            && !self.is_promised(*id)
        {
            tracing::warn!(record = %id, "a nationwide total is no longer valid; it is dropped so that it stays secret");
            queue.done(&[records.remove(0)]);
        }
        if let Some(position) = records.iter().skip(1).position(|(_, bytes)| is_total(bytes)) {
            queue.put_back(records.split_off(position + 1));
        }
    }

    fn is_promised(&mut self, id: RecordId) -> bool {
        if self.dropped.len() >= DROPPED_MAX {
            self.dropped.clear();
        }
        self.dropped.entry(id).or_insert_with(Instant::now).elapsed() >= PROMISED_AFTER
    }
}

fn is_total(bytes: &[u8]) -> bool {
    // Nearly all records are identifications, which have a confidential body.
    let public = Submission::from_bytes(bytes).ok().filter(|submission| submission.confidential.is_empty());
    public
        .and_then(|submission| submission.signed.parse().ok())
        .is_some_and(|record| record.is_kind(Kind::TotalOpening) && matches!(record.scope, Scope::Constituency(_)))
}

fn is_stale_total(bytes: &[u8], ledger: &Ledger, time_ms: u64) -> bool {
    is_total(bytes)
        && authenticate(bytes, ledger.context.trust.election_id(), &ledger.key_cache())
            .is_ok_and(|authentic| ledger.state.read().exposes_counts(time_ms, &authentic).is_some())
}
