//! Writes the entry that ends late admissions on an idle ledger. Nothing can be erased before the ledger's own time has
//! passed that end ([`tamga_ledger::retention`]).

use std::sync::Arc;
use std::time::Duration;

use tamga_ledger::retention::closing_statement;
use tokio::time::sleep;

use super::own_records::OwnRecords;
use crate::shared::answer::Answer;

const CHECK_EVERY: Duration = Duration::from_secs(1);

impl OwnRecords {
    /// Submits a statement whenever one is due, until the node stops. Returns an error if it is refused.
    pub(crate) async fn end_late_admissions(self: Arc<Self>) -> Result<(), String> {
        loop {
            tokio::select! {
                () = sleep(CHECK_EVERY) => {}
                () = self.context.stopped() => return Ok(()),
            }
            if self.is_closing_due()
                && let Some(Answer::Refusal { code, .. }) = self.write_own(&closing_statement()).await
            {
                return Err(format!("the statement is refused: {code}"));
            }
        }
    }

    fn is_closing_due(&self) -> bool {
        let Some(end_ms) = self.ledger.state.read().late_admissions_end_ms() else { return false };
        // The leader dates the entry, and its clock may be a little behind.
        let due_ms = end_ms.saturating_add(self.context.tuning.skew_withhold_ms);
        self.intake.time.agreed_ms().is_some_and(|now_ms| now_ms >= due_ms)
            && self.intake.outbox.usage().records == 0
            && self.ledger.state.read().needs_admitted_voters()
    }
}
