//! Verifies the signatures of identifications that arrive together on a stream as one batch.
//!
//! This only saves time. Valid records go into the verified cache, where admission finds them. Admission checks all
//! other records itself, so an answer never depends on a record's neighbours.

use bytes::Bytes;
use tamga_ledger::submission::{Confidential, Content, Submission, authenticate_all};

use super::admission::{CHECKED_INLINE_BYTES, Intake};
use crate::shared::verify::{BATCH_VERIFY_ITEMS_MIN, digest};

impl Intake {
    /// Verifies submissions that are about to be passed to [`submit`](Self::submit). Like admission's own check of
    /// small records, this runs on the caller's thread.
    pub(crate) fn verify_in_bulk(&self, submissions: &[&Bytes]) {
        let has_capacity = self.admissions.available_permits() >= submissions.len();
        if submissions.len() < BATCH_VERIFY_ITEMS_MIN || !has_capacity || self.unavailable().is_some() {
            return;
        }
        metrics::counter!("tamga_submissions_in_bulk_total").increment(submissions.len() as u64);
        let election = *self.context.trust.election_id();
        let small = submissions.iter().filter(|bytes| bytes.len() <= CHECKED_INLINE_BYTES);
        let new = small.filter_map(|bytes| {
            let submission = Submission::from_bytes(bytes).ok()?;
            let id = submission.signed.id();
            let is_new = !self.outbox.holds(&id) && !self.ledger.is_applied(&id);
            is_new.then_some((bytes, Some((submission, election))))
        });
        let keys = self.ledger.key_cache();
        for (bytes, result) in authenticate_all(new, &keys, Confidential::Required, keys.randomness) {
            if let Some(Ok(record)) = result
                && matches!(record.content(), Content::Identification(..))
                && self.may_be_recorded(&record).is_ok()
            {
                self.verifier.verified_cache.keep(digest(bytes), bytes.len(), Box::new(record));
            }
        }
    }
}
