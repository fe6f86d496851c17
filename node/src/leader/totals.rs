//! Nationwide totals are sequenced only if the ledger will accept them.
//!
//! A total that is valid at admission becomes secret if a correction is sequenced first: next to the new total it would
//! show the corrected ballots. Only the leader knows the order, so it checks each total again ([`screen_totals`]) and
//! drops a stale one. A dropped record must not have been promised, so a total bypasses the outbox and is never
//! answered with a pending promise. Its author gets a verdict, or is asked to try again and then gets the refusal.

use tamga_ledger::record::{Kind, Scope};
use tamga_ledger::submission::{Submission, authenticate};

use super::queue::{Queue, QueuedRecord};
use crate::shared::ledger::Ledger;

/// Removes records with outdated totals of remote ballots from the next batch. The leader can predict a verdict only
/// for the first record of a batch. If any other record contains such a total, outdated or not, it is requeued along
/// with the records after it.
pub(crate) fn screen_totals(records: &mut Vec<QueuedRecord>, queue: &Queue, ledger: &Ledger, time_ms: u64) {
    while let Some((id, bytes)) = records.first()
        && is_stale_total(bytes, ledger, time_ms)
    {
        tracing::warn!(record = %id, "a nationwide total is no longer valid; it is dropped so that it stays secret");
        queue.done(&[records.remove(0)]);
    }
    if let Some(position) = records.iter().skip(1).position(|(_, bytes)| is_total(bytes)) {
        queue.put_back(records.split_off(position + 1));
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
