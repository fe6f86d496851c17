//! The paper audit: the plan, the dice roll, and rounds of counting until the audit ends.

use super::Day;
use super::tasks::for_each;
use crate::console::Console;
use crate::error::{OutOfOrder, RunError, RunResult};
use crate::holders::HolderOffice;
use crate::nodes::NodesError;
use std::sync::Arc;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{AuditMethod, AuditPlan};
use tamga_ledger::state::State;
use tamga_ledger::testing::certain_results;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_paper_audit::{default_method, pending_counts, status};
use tokio::task::block_in_place;

const RISK_LIMIT_PPM: u32 = 50_000;
const COUNTS_AT_ONCE: usize = 32;
/// The number of units that one board is assigned.
const UNITS_PER_BOARD: usize = 16;
/// The time allowed for the audit plan to reach the ledger, in milliseconds. On a slow machine the plan may arrive too
/// late, in which case the allowance is doubled for the next attempt.
const PLAN_DELAY_MS: u64 = 1_000;
const PLAN_DELAY_MS_MAX: u64 = 64_000;

/// Returns whether the ledger has rejected a plan because the time of its dice roll had passed.
fn is_too_late(error: &RunError) -> bool {
    let too_late = Verdict::Refused(Refusal::AuditOutOfOrder);
    matches!(error.downcast_ref(), Some(NodesError::Refused { verdict, .. }) if *verdict == too_late)
}

impl Day {
    /// Audits every constituency whose outcome is decided in `state`. `office` is one of the holders, and its audited
    /// ledger state is used to compute the sample of units.
    pub(super) async fn audit_paper(&self, state: &State, office: &mut HolderOffice, console: &Console) -> RunResult {
        let decided = certain_results(state).into_iter().filter(|result| result.is_decided());
        let constituencies: Vec<u32> = decided.map(|result| result.constituency).collect();
        if constituencies.is_empty() {
            return Ok(());
        }
        let phase = console.phase("paper audit: plan and dice", 1);
        let (plan, roll_ms) = self.announce_audit(state, constituencies, default_method(state)).await?;
        self.advance_to(roll_ms + 1).await?;
        self.send("the dice roll", &self.world.audit_seed(plan)?).await?;
        phase.advance(1);
        phase.finish("");
        // Every round has new boards, so a second count is always made by another board.
        let mut next_board = 0;
        loop {
            let state = block_in_place(|| office.audit_until(self.last_leaf(), None, |_| true))?;
            let mut pending = status(&state).map(|status| pending_counts(&state, &status)).unwrap_or_default();
            pending.retain(|count| !count.is_optional);
            if pending.is_empty() {
                return Ok(());
            }
            let audit = Arc::new(state.paper_audit(&plan).cloned().ok_or(OutOfOrder("no audit plan"))?);
            let boards: Vec<_> = (next_board..).zip(pending.chunks(UNITS_PER_BOARD)).collect();
            next_board += boards.len() as u32;
            if audit.method.is_some() {
                for record in self.world.delegate_boards(&boards)? {
                    self.send("the boards' keys", &record).await?;
                }
            }
            let phase = console.phase("paper audit: boards count", pending.len() as u64);
            let mut counts = Vec::new();
            for (board, assigned) in boards {
                counts.extend(assigned.iter().map(|count| (board, count.clone())));
            }
            for_each(Some(&phase), counts, COUNTS_AT_ONCE, |(board, count)| {
                let day = self.clone();
                let audit = Arc::clone(&audit);
                async move { day.send("an audit count", &day.world.audit_count(&audit, board, &count)?).await.map(|_| 1) }
            })
            .await?;
            phase.finish("");
        }
    }

    /// Records the paper audit's plan, and returns its record id and the time of the dice roll.
    async fn announce_audit(
        &self,
        state: &State,
        constituencies: Vec<u32>,
        method: Option<AuditMethod>,
    ) -> RunResult<(RecordId, u64)> {
        let mut plan = AuditPlan { constituencies, risk_limit_ppm: RISK_LIMIT_PPM, roll_ms: 0 };
        let mut delay_ms = PLAN_DELAY_MS;
        loop {
            plan.roll_ms = self.world.now_ms() + self.world.trust.election().checkpoint_interval_ms + delay_ms;
            let record = self.world.audit_plan(state, &plan, method)?;
            match self.send("the audit plan", &record).await {
                Err(error) if is_too_late(&error) && delay_ms < PLAN_DELAY_MS_MAX => delay_ms *= 2,
                sent => return sent.map(|_| (record.signed.id(), plan.roll_ms)),
            }
        }
    }
}
