//! The records of the paper audit, which compares a random sample of units with their paper ballots (since rules
//! version 4).
//!
//! The rules enforce only who signs and in which order: a plan freezes the protocols, dice that are rolled later seed
//! the draw, and boards then report their counts. No verdict depends on the draw or on the risk, which the module
//! `paper_audit` computes from the state. No audit record changes a result.

mod counts;
mod findings;
mod method;

pub use counts::{AuditCount, BallotCondition, PileCount};
pub(super) use counts::{PlannedProtocol, decide_count, decide_pile_count};
pub use findings::RecordedAuditCount;
pub use method::{AUDIT_DRAWS_MAX, AUDIT_STAKE_PPM, AuditMethod, BettingPlan};

use super::denial::require;
use super::{Context, Decision, accept, frozen_tally};
use crate::ids::RecordId;
use crate::record::UnitId;
use crate::state::State;
use crate::state_cache::compact;
use crate::verdict::Refusal;
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

/// The highest risk limit that a plan may set, in parts per million.
pub const RISK_LIMIT_PPM_MAX: u32 = 200_000;

/// The allowed number of digits in the dice roll that seeds a paper audit's sample. Twenty ten-sided dice give 66 bits.
pub const AUDIT_DICE: RangeInclusive<usize> = 20..=100;

/// The maximum number of paper audit plans. It is limited because the state keeps a copy of the protocols for each
/// plan.
pub const AUDIT_PLANS_MAX: usize = 64;

/// A record that starts a paper audit, and freezes the results and protocols that it checks. Scope: the election;
/// signed by a quorum of organisations.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct AuditPlan {
    /// The constituencies to audit, in ascending order. Each must have a decided outcome.
    #[n(0)]
    pub constituencies: Vec<u32>,
    /// The highest acceptable chance of confirming a wrong outcome, in parts per million.
    #[n(1)]
    pub risk_limit_ppm: u32,
    /// When the dice that seed the paper audit's sample will be rolled in public, in Unix milliseconds. The time must
    /// be at least one checkpoint interval in the future, so that the plan is published before the dice are rolled.
    #[n(2)]
    pub roll_ms: u64,
}

body!(AuditPlan, AuditPlan);

/// A record of the public dice roll that seeds a plan's draw. Scope: the election; signed by a quorum of organisations.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct AuditSeed {
    /// The record id of the paper audit's plan.
    #[n(0)]
    pub plan: RecordId,
    /// The dice rolls that seed the paper audit, in order, as one ASCII digit each ([`AUDIT_DICE`]).
    #[n(1)]
    pub dice: String,
}

body!(AuditSeed, AuditSeed);

/// An accepted audit plan, with its seed and the counts reported so far.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct PaperAudit {
    /// The record id of the paper audit's plan.
    #[n(0)]
    pub id: RecordId,
    /// The plan's leaf index.
    #[n(1)]
    pub leaf: u64,
    /// The plan's body.
    #[n(2)]
    pub plan: AuditPlan,
    /// The results and protocols as they were when the plan was accepted. Since rules version 6 no verdict reads them,
    /// and they leave out any constituency whose outcome was undecided or had already had its dice roll.
    #[n(3)]
    #[cbor(with = "compact::arc")]
    pub frozen: Arc<frozen_tally::PlanResults>,
    /// The dice roll, once it has been recorded.
    #[n(4)]
    pub seed: Option<RecordedSeed>,
    /// The first count of each unit. A plan with a `method` can have more, which [`counts_of`](Self::counts_of) and
    /// [`all_counts`](Self::all_counts) include.
    #[n(5)]
    pub counts: BTreeMap<UnitId, RecordedAuditCount>,
    /// The method that a [`BettingPlan`] fixes, or `None` for a plain [`AuditPlan`].
    #[n(6)]
    pub method: Option<AuditMethod>,
    /// The counts that followed each unit's first, oldest first.
    #[n(7)]
    later_counts: Option<BTreeMap<UnitId, Vec<RecordedAuditCount>>>,
    /// Since rules version 6, the hand protocols that were in force when the plan was accepted.
    #[n(8)]
    protocols: Option<BTreeMap<UnitId, PlannedProtocol>>,
}

/// The dice roll that seeds a paper audit's random sample, as recorded in the ledger.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RecordedSeed {
    /// The leaf index of the record that holds the paper audit's random seed.
    #[n(0)]
    pub leaf: u64,
    /// The values rolled, as one ASCII digit per die.
    #[n(1)]
    pub dice: String,
}

impl State {
    /// Returns all paper audits, oldest first.
    #[must_use]
    pub fn paper_audits(&self) -> &[PaperAudit] {
        self.totals.paper_audits.as_deref().unwrap_or_default()
    }

    /// Returns the paper audit whose plan has this record id.
    #[must_use]
    pub fn paper_audit(&self, plan: &RecordId) -> Option<&PaperAudit> {
        self.paper_audits().iter().find(|audit| audit.id == *plan)
    }

    fn paper_audit_mut(&mut self, plan: &RecordId) -> Option<&mut PaperAudit> {
        self.totals.paper_audits.as_mut()?.iter_mut().find(|audit| audit.id == *plan)
    }
}

pub(super) fn decide_plan(state: &State, plan: &AuditPlan, context: &Context<'_>) -> Decision {
    decide_any_plan(state, plan, None, context)
}

pub(super) fn decide_betting_plan(state: &State, body: &BettingPlan, context: &Context<'_>) -> Decision {
    decide_any_plan(state, &body.plan, Some(body.method), context)
}

fn decide_any_plan(
    state: &State,
    plan: &AuditPlan,
    method: Option<AuditMethod>,
    &Context { record, id, time_ms }: &Context<'_>,
) -> Decision {
    state.check_quorum(record)?;
    let numbers = &plan.constituencies;
    let all_exist = numbers.iter().all(|number| state.definition.constituency(*number).is_some());
    require(!numbers.is_empty() && numbers.is_sorted_by(|a, b| a < b) && all_exist, "constituencies")?;
    require((1..=RISK_LIMIT_PPM_MAX).contains(&plan.risk_limit_ppm), "risk_limit_ppm")?;
    method.map_or(Ok(()), AuditMethod::check)?;
    // A backdated batch must not make a dice roll that has already happened look like a future one.
    let now_ms = state.highest_time_ms(time_ms);
    let interval_ms = state.election.as_ref().map_or(0, |election| election.checkpoint_interval_ms);
    if plan.roll_ms < now_ms.saturating_add(interval_ms) {
        return Err(Refusal::AuditOutOfOrder.into());
    }
    if state.paper_audits().len() >= AUDIT_PLANS_MAX {
        return Err(Refusal::TooManyActs.into());
    }
    let (frozen, protocols) = match state.has_rules_6() {
        true => (frozen_tally::PlanResults::default(), Some(counts::freeze_protocols(state, numbers))),
        false => (frozen_tally::freeze_for_plan(state, numbers, method.is_some(), time_ms)?, None),
    };
    let plan = plan.clone();
    accept(Vec::new(), move |state, leaf| {
        let frozen = Arc::new(frozen);
        let counts = BTreeMap::new();
        let audit = PaperAudit { id, leaf, plan, frozen, seed: None, counts, method, later_counts: None, protocols };
        state.totals.paper_audits.get_or_insert_default().push(audit);
    })
}

pub(super) fn decide_seed(state: &State, seed: &AuditSeed, &Context { record, time_ms, .. }: &Context<'_>) -> Decision {
    state.check_quorum(record)?;
    require(AUDIT_DICE.contains(&seed.dice.len()) && seed.dice.bytes().all(|die| die.is_ascii_digit()), "dice")?;
    let audit = state.paper_audit(&seed.plan).ok_or(Refusal::AuditUnknown)?;
    if audit.seed.is_some() {
        return Err(Refusal::AuditExists.into());
    }
    if time_ms < audit.plan.roll_ms {
        return Err(Refusal::AuditOutOfOrder.into());
    }
    let AuditSeed { plan, dice } = seed.clone();
    accept(Vec::new(), move |state, leaf| {
        if let Some(audit) = state.paper_audit_mut(&plan) {
            audit.seed = Some(RecordedSeed { leaf, dice });
        }
    })
}
