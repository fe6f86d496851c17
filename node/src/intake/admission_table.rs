//! Publishes the admission table once voting is over, because the Voting seal waits for it (rules version 4).
//!
//! Only nodes know the visitors' constituencies before that seal. The leader writes the table at once. The other nodes
//! write it if it is still missing some time later, so no single node can withhold it. Duplicates are harmless.

use std::sync::Arc;
use std::time::Duration;

use tamga_ledger::kinds::{AdmissionTable, Stage};
use tamga_platform::blocking::BlockingExt as _;
use tokio::time::sleep;

use super::own_records::OwnRecords;

/// How often to check whether voting has ended, so that the admission table can be written.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The number of polling intervals that a follower waits for the leader to write the admission table. This is also the
/// delay before any node retries writing it.
const RETRY_AFTER_POLLS: u32 = 40;

impl OwnRecords {
    /// Polls for rows of the admission table that are missing from the ledger, and submits them. Runs until the node
    /// stops.
    pub(crate) async fn publish_admission_table(self: Arc<Self>) -> Result<(), String> {
        let mut polls_missing = 0_u32;
        while self.context.trust.election().rules_version >= 4 {
            tokio::select! {
                () = sleep(POLL_INTERVAL) => {}
                () = self.context.stopped() => return Ok(()),
            }
            let Some(tables) = self.missing_tables().await else { break };
            if tables.is_empty() || self.context.is_catching_up() {
                polls_missing = 0;
                continue;
            }
            if polls_missing.is_multiple_of(RETRY_AFTER_POLLS) && (polls_missing > 0 || self.is_leader()) {
                for table in &tables {
                    // A table that is not accepted is still missing at a later poll.
                    let _answer = self.write_own(table).await;
                }
            }
            polls_missing = polls_missing.wrapping_add(1);
        }
        self.context.stopped().await;
        Ok(())
    }

    /// Returns the admission table records that still have to be written, or `None` after the Voting seal.
    async fn missing_tables(self: &Arc<Self>) -> Option<Vec<AdmissionTable>> {
        let ledger = Arc::clone(&self.ledger);
        let now_ms = self.intake.time.now_ms();
        let draft = move || {
            let state = ledger.state.read();
            state.seal(Stage::Voting).is_none().then(|| state.admission_tables(now_ms))
        };
        self.context.deps.blocking.run(draft).await
    }

    fn is_leader(&self) -> bool {
        let leader = self.context.consensus.get().and_then(|consensus| consensus.leader_id());
        leader.is_some_and(|leader| leader.0 == u64::from(self.context.node))
    }
}
