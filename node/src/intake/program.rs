//! Records in the ledger which program this node runs, so that an audit can list the software that each node judged
//! with.
//!
//! Such statements exist from rules version 2 (docs/reference/RULES.md §13b). A node writes one whenever it starts with
//! a different executable.

use std::sync::Arc;
use std::time::Duration;

use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{Statement, Topic};
use tamga_ledger::retention::PROGRAM_MARK;
use tamga_ledger::sign::Signer as _;
use tokio::time::sleep;

use super::own_records::OwnRecords;
use crate::shared::answer::Answer;

/// How often to retry submitting the record that states which executable this node runs.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

impl OwnRecords {
    /// Submits a record with the hash of this node's executable, and then idles until the node stops. Nothing is
    /// submitted if the rules version has no such record, if no hash is configured, or if the hash is already in the
    /// ledger. Returns an error if the record is refused.
    pub(crate) async fn state_program(self: Arc<Self>) -> Result<(), String> {
        let program =
            self.context.tuning.executable_sha256.filter(|_| self.context.trust.election().rules_version >= 2);
        let started_ms = self.intake.time.promised_ms();
        if let Some(program) = program {
            while !self.has_stated(program, started_ms).await? {
                tokio::select! {
                    () = sleep(RETRY_INTERVAL) => {}
                    () = self.context.stopped() => return Ok(()),
                }
            }
        }
        self.context.stopped().await;
        Ok(())
    }

    /// Submits a record with the hash of this node's executable, unless that hash has already been reported. Returns
    /// whether such a record is in the ledger or has been promised.
    async fn has_stated(self: &Arc<Self>, program: Digest, started_ms: u64) -> Result<bool, String> {
        let stated = (self.members.promise_key().public_key().id(), Topic::Program.code());
        let newest = self.ledger.state.read().statements().get(&stated).and_then(|newest| newest.statement.subject.0);
        if newest == Some(program) {
            return Ok(true);
        }
        // The outbox may still hold this same statement from an earlier run.
        let earlier = self.intake.outbox.usage().oldest_ms.is_some_and(|oldest_ms| oldest_ms < started_ms);
        if earlier || self.context.is_catching_up() {
            return Ok(false);
        }
        let text = format!("{}{PROGRAM_MARK}", self.context.tuning.software);
        let statement = Statement { topic: Topic::Program.code(), subject: Maybe(Some(program)), text };
        match self.write_own(&statement).await {
            Some(Answer::Promise(_)) => Ok(true),
            Some(Answer::Refusal { code, .. }) => Err(format!("the statement is refused: {code}")),
            // There is no space, or the organisations have not registered this node's key yet.
            Some(Answer::Unavailable { .. }) | None => Ok(false),
        }
    }
}
