//! The paper audit: the plan, the dice roll, and rounds of counting until the audit ends.

use super::tasks::for_each;
use super::{Day, DayError};
use crate::console::Console;
use crate::holders::HolderOffice;
use crate::nodes::NodesError;
use crate::world::WorldError;
use std::collections::BTreeSet;
use std::sync::Arc;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::AuditPlan;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_ledger::tally::certain_results;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_paper_audit::{remaining_units, status};
use tokio::task::block_in_place;

const RISK_LIMIT_PPM: u32 = 50_000;
const BOARDS_AT_ONCE: usize = 32;
/// The time allowed for the audit plan to reach the ledger, in milliseconds. On a slow machine the plan may arrive too
/// late, in which case the allowance is doubled for the next attempt.
const PLAN_DELAY_MS: u64 = 1_000;
const PLAN_DELAY_MS_MAX: u64 = 64_000;

impl Day {
    /// Audits every constituency whose outcome is decided in `state`. `office` is one of the holders, and its audited
    /// ledger state is used to compute the sample of units.
    pub(super) async fn audit_paper(
        &self,
        state: &State,
        office: &mut HolderOffice,
        console: &Console,
    ) -> Result<(), DayError> {
        let decided = certain_results(state).into_iter().filter(|result| result.is_decided());
        let constituencies: Vec<u32> = decided.map(|result| result.constituency).collect();
        if constituencies.is_empty() {
            return Ok(());
        }
        let phase = console.phase("paper audit: plan and dice", 1);
        let (plan, roll_ms) = self.announce_audit(constituencies).await?;
        self.sleep_until(roll_ms + 1).await;
        self.send("the dice roll", &self.world.audit_seed(plan)?).await?;
        phase.advance(1);
        phase.finish("");
        loop {
            let state = block_in_place(|| office.audit_until(self.last_leaf(), None, |_| true))?;
            let audits = status(&state).map(|status| status.constituencies).unwrap_or_default();
            let units: BTreeSet<UnitId> = audits.iter().flat_map(|audit| remaining_units(&state, audit)).collect();
            if units.is_empty() {
                return Ok(());
            }
            let audit = Arc::new(state.paper_audit(&plan).cloned().ok_or(WorldError::Order("no audit plan"))?);
            let phase = console.phase("paper audit: boards count", units.len() as u64);
            for_each(Some(&phase), units, BOARDS_AT_ONCE, |unit| {
                let day = self.clone();
                let audit = Arc::clone(&audit);
                async move { day.send("an audit count", &day.world.audit_count(&audit, unit)?).await.map(|_| 1) }
            })
            .await?;
            phase.finish("");
        }
    }

    /// Records the paper audit's plan, and returns its record id and the time of the dice roll.
    async fn announce_audit(&self, constituencies: Vec<u32>) -> Result<(RecordId, u64), DayError> {
        let mut plan = AuditPlan { constituencies, risk_limit_ppm: RISK_LIMIT_PPM, roll_ms: 0 };
        let mut delay_ms = PLAN_DELAY_MS;
        loop {
            plan.roll_ms = self.world.now_ms() + self.world.trust.election().checkpoint_interval_ms + delay_ms;
            let record = self.world.audit_plan(&plan)?;
            match self.send("the audit plan", &record).await {
                Err(DayError::Nodes(NodesError::Refused { verdict, .. }))
                    if verdict == Verdict::Refused(Refusal::AuditOutOfOrder) && delay_ms < PLAN_DELAY_MS_MAX =>
                {
                    delay_ms *= 2;
                }
                sent => return sent.map(|_| (record.signed.id(), plan.roll_ms)),
            }
        }
    }
}
