//! Handles voters whose identification was in flight when the connection dropped, and who were then given a ballot
//! offline.
//!
//! Once the connection is back, the same record is resent. If it is accepted, the voter is admitted exactly once. If it
//! is refused for arriving too late, a second record reports the offline identification.
//!
//! The second record cannot be written earlier: if only the response was lost, the ledger would have two admissions of
//! one voter by this unit.

use super::{Desk, DeskError, attested_secret};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::IdentificationSecret;

impl Desk {
    /// Resends the identifications that were in flight when the connection dropped, and acts on their verdicts.
    ///
    /// # Errors
    /// [`DeskError::Device`] if the station is offline. The identifications are then retried later.
    pub(crate) async fn resend_unanswered(&self) -> Result<(), DeskError> {
        for record in self.day().unanswered.unwrap_or_default() {
            if let Some(submission) = self.device().submission(&record)? {
                let answered = self.device().submit_for_verdict(&submission).await?;
                if !answered.outcome.is_accepted()
                    && let Some(secret) = attested_secret(&submission)
                {
                    // Take the same lock as a normal identification, so that no two get the same number.
                    let _one_at_a_time = self.last_announced.lock().await;
                    self.replace_with_offline_identification(&record, &secret)?;
                }
                if answered.outcome.judged().is_none() {
                    // Every node rejected it, so it is not in the ledger.
                    self.device().withdraw(&record)?;
                }
            }
            self.journal().update(|day| day.forget_unanswered(&record))?;
        }
        Ok(())
    }

    /// Replaces the rejected identification `refused` with an offline identification of the same voter.
    fn replace_with_offline_identification(
        &self,
        refused: &RecordId,
        secret: &IdentificationSecret,
    ) -> Result<(), DeskError> {
        let voter = secret.tag.roll_leaf();
        let newest = self.day().visits.get(&voter).and_then(|visit| visit.records.last().copied());
        if newest.is_some_and(|newest| newest != *refused && self.device().waiting().contains(&newest)) {
            // It was already written before a power cut.
            return Ok(());
        }
        let identification = self.build_offline_identification(secret.tag, secret.method)?;
        self.journal().update(|day| {
            if let Some(visit) = day.visits.get_mut(&voter) {
                visit.records.push(identification.signed.id());
            }
            day.identified_offline += 1;
        })?;
        self.device().keep(&identification)?;
        Ok(())
    }
}
