//! Handles voters whose identification was in flight when the connection dropped, and who were then given a ballot
//! offline.
//!
//! Once the connection is back, the same record is resent. If it is accepted, the voter is admitted exactly once. If it
//! is refused for arriving too late, a second record reports the offline identification.
//!
//! The second record cannot be written earlier: if only the response was lost, the ledger would have two admissions of
//! one voter by this unit.

use super::desk::{Desk, permission};
use super::error::DeskError;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::IdentificationSecret;

impl Desk {
    /// Resends the unanswered identifications and acts on their verdicts.
    ///
    /// # Errors
    /// [`DeskError::Device`] if the station is offline. They are retried later.
    pub(crate) async fn hear_unanswered(&self) -> Result<(), DeskError> {
        for record in self.day().unanswered.unwrap_or_default() {
            if let Some(asked) = self.device().submission(&record)? {
                let answered = self.device().submit_for_verdict(&asked).await?;
                if !answered.outcome.is_accepted()
                    && let Some(secret) = permission(&asked)
                {
                    // Take the same lock as a normal identification, so that no two get the same number.
                    let _one_at_a_time = self.in_hand.lock().await;
                    self.report_fact(&record, &secret)?;
                }
                if answered.outcome.judged().is_none() {
                    // Every node rejected it, so it is not in the ledger.
                    self.device().withdraw(&record)?;
                }
            }
            self.book().change(|day| day.forget_unanswered(&record))?;
        }
        Ok(())
    }

    /// Writes an offline identification to replace the refused record.
    fn report_fact(&self, refused: &RecordId, secret: &IdentificationSecret) -> Result<(), DeskError> {
        let voter = secret.tag.roll_leaf();
        let newest = self.day().visits.get(&voter).and_then(|visit| visit.records.last().copied());
        if newest.is_some_and(|newest| newest != *refused && self.device().waiting().contains(&newest)) {
            // It was already written before a power cut.
            return Ok(());
        }
        let fact = self.fact(secret.tag, secret.method)?;
        self.book().change(|day| {
            if let Some(visit) = day.visits.get_mut(&voter) {
                visit.records.push(fact.signed.id());
            }
            day.identified_offline += 1;
        })?;
        self.device().keep(&fact)?;
        Ok(())
    }
}
