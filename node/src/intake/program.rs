//! Records in the ledger which program this node runs, so that an audit can list the software that each node judged
//! with.
//!
//! Such statements exist from rules version 2 (docs/reference/RULES.md §13b). A node writes one whenever it starts with
//! a different executable. Until the ledger states a shared log key, the statement also names this node's choice of
//! that key, and the node writes another if its choice changes.

use std::sync::Arc;
use std::time::Duration;

use ed25519_dalek::SigningKey;
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{Statement, Topic};
use tamga_ledger::retention::PROGRAM_MARK;
use tamga_ledger::shared_log_key::format_key_word;
use tamga_ledger::sign::{Signer as _, public_key};
use tokio::time::sleep;

use super::own_records::OwnRecords;
use crate::shared::answer::Answer;

/// How often to check whether a statement is due.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// How long the other nodes get to complete a quorum before this node reconsiders the key that it has named.
const RECONSIDER_AFTER: Duration = Duration::from_secs(10);
/// How often the leader is asked for a key before this node proposes its own. An older leader never has one.
const LEADER_ATTEMPTS: u32 = 5;

/// The progress of this process towards its statement.
struct StatementProgress {
    program: Digest,
    /// Records that were promised before this time may be earlier statements, which must reach the ledger first.
    promised_before_ms: u64,
    /// The statement that this process submitted last. It is not submitted again, even if it was rejected.
    submitted: Option<Statement>,
    failed_attempts: u32,
}

impl OwnRecords {
    /// Submits statements with the hash of this node's executable until the ledger has one, and a shared log key. Then
    /// idles until the node stops. Nothing is submitted if the rules version has no such record, or if no hash is
    /// configured. Returns an error if a record is refused.
    pub(crate) async fn state_program(self: Arc<Self>) -> Result<(), String> {
        let program =
            self.context.tuning.executable_sha256.filter(|_| self.context.trust.election().rules_version >= 2);
        let promised_before_ms = self.intake.time.promised_ms();
        if let Some(program) = program {
            let mut progress = StatementProgress { program, promised_before_ms, submitted: None, failed_attempts: 0 };
            while let Some(pause) = self.state_if_due(&mut progress).await? {
                tokio::select! {
                    () = sleep(pause) => {}
                    () = self.context.stopped() => return Ok(()),
                }
            }
        }
        self.context.stopped().await;
        Ok(())
    }

    /// Submits a statement if one is due. Returns how long to wait before the next check, or `None` if none is needed.
    async fn state_if_due(self: &Arc<Self>, progress: &mut StatementProgress) -> Result<Option<Duration>, String> {
        let (newest, named, has_shared_key) = {
            let place = (self.members.promise_key().public_key().id(), Topic::Program.code());
            let state = self.ledger.state.read();
            let newest = state.statements().get(&place).and_then(|newest| newest.statement.subject.0);
            (newest, state.log_key_named_by(self.context.node), state.shared_log_key().is_some())
        };
        let has_stated = newest == Some(progress.program) || progress.submitted.is_some();
        if has_stated && has_shared_key {
            return Ok(None);
        }
        let oldest_ms = self.intake.outbox.usage().oldest_ms;
        if oldest_ms.is_some_and(|oldest_ms| oldest_ms < progress.promised_before_ms) || self.context.is_catching_up() {
            return Ok(Some(RETRY_INTERVAL));
        }
        if has_shared_key {
            return self.submit_statement(progress, None).await;
        }
        let Some(secret) = self.shared_log.choose(progress.failed_attempts >= LEADER_ATTEMPTS).await else {
            progress.failed_attempts += 1;
            return Ok(Some(RETRY_INTERVAL));
        };
        if has_stated && named == Some(public_key(&secret)) {
            return Ok(Some(RETRY_INTERVAL));
        }
        self.submit_statement(progress, Some(secret)).await
    }

    /// Submits a statement that names the key of `secret`, if there is one.
    async fn submit_statement(
        self: &Arc<Self>,
        progress: &mut StatementProgress,
        secret: Option<SigningKey>,
    ) -> Result<Option<Duration>, String> {
        let key_word = secret.as_ref().map(|secret| format!(" {}", format_key_word(&public_key(secret))));
        let text = format!("{}{}{PROGRAM_MARK}", self.context.tuning.software, key_word.unwrap_or_default());
        let statement = Statement { topic: Topic::Program.code(), subject: Maybe(Some(progress.program)), text };
        if progress.submitted.as_ref() == Some(&statement) {
            return Ok(Some(RECONSIDER_AFTER));
        }
        // The secret must be durable first, or the ledger could state a key that no node has.
        if let Some(secret) = secret
            && !self.shared_log.store(secret).await
        {
            return Ok(None);
        }
        match self.write_own(&statement).await {
            Some(Answer::Promise(_)) => {
                progress.submitted = Some(statement);
                progress.promised_before_ms = self.intake.time.promised_ms().saturating_add(1);
                Ok(Some(RECONSIDER_AFTER))
            }
            Some(Answer::Refusal { code, .. }) => Err(format!("the statement is refused: {code}")),
            // There is no space, or the organisations have not registered this node's key yet.
            Some(Answer::Unavailable { .. }) | None => Ok(Some(RETRY_INTERVAL)),
        }
    }
}
