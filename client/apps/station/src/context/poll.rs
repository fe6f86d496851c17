//! Keeps a desk's knowledge of the ledger current with little traffic, because stations pay for mobile data.
//!
//! While a station's only computer serves voters, the ledger rarely has news for it. The desk then asks only whether
//! the station has a new record, which includes every act about it. It reads the rest when there is one, and otherwise
//! every few minutes. Steps that depend on an act for the whole election, such as closing, read the acts themselves.

use super::{DeskError, UnitContext};
use std::time::Duration;
use tokio::time::Instant;

/// How often a desk reads everything, even if its station has no new record.
const READ_ALL_EVERY: Duration = Duration::from_secs(600);

/// The state of a desk's periodic checks of the ledger.
#[derive(Debug, Default)]
pub(crate) struct LedgerPoll {
    /// When the desk last read everything, including the count of its voters.
    read_all_at: Option<Instant>,
}

impl LedgerPoll {
    /// Checks the ledger once. With `must_read_all`, this is the same as [`UnitContext::catch_up`].
    pub(crate) async fn check(&mut self, context: &UnitContext, must_read_all: bool) -> Result<(), DeskError> {
        let is_recent = self.read_all_at.is_some_and(|at| at.elapsed() < READ_ALL_EVERY);
        if !must_read_all && is_recent && context.is_voting_alone() && !context.has_unread_records().await? {
            return Ok(());
        }
        // Voters are not counted while records are in flight.
        let counts_voters = context.waiting().is_empty();
        let first_unread = context.ledger_facts().next_unread_leaf;
        context.catch_up().await?;
        // The acts are read before the station's records, so they may lack the latest of those.
        let had_no_news = context.ledger_facts().next_unread_leaf == first_unread;
        self.read_all_at = (counts_voters && had_no_news).then(Instant::now);
        Ok(())
    }
}

impl UnitContext {
    /// Whether the polls have not closed, and no other computer is known to serve this unit's voters.
    fn is_voting_alone(&self) -> bool {
        if self.room().desks > 1 || !self.is_in_charge() {
            return false;
        }
        let journal = self.journal();
        let day = journal.day();
        let has_begun_elsewhere = day.has_begun() && day.is_new_here();
        !day.is_closed() && !has_begun_elsewhere && day.elsewhere.is_some_and(|elsewhere| elsewhere.admitted == [0; 2])
    }
}
