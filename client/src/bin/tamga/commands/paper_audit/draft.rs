//! `tamga paper-audit plan` and `seed`. Their drafts are signed and submitted with `tamga record`.

use super::args::{DiceArgs, PlanArgs, QuorumDraftArgs};
use super::size::{estimate_selected, format_workload};
use super::with_audited_ledger;
use crate::support::dates::check_dice_roll;
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::ledger::{record_builder, require_writable};
use crate::support::session::Session;
use crate::support::signers::organisation_record_keys;
use std::collections::BTreeSet;
use tamga_labels::records::TextOptions;
use tamga_ledger::ids::{PublicKey, RecordId};
use tamga_ledger::kinds::{AuditPlan, AuditSeed};
use tamga_ledger::state::State;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::verify::VerifiedSource;
use tamga_workflows::record::outcomes::claim_outcome;
use tamga_workflows::record::propose::write_draft;

pub(super) fn draft_plan(arguments: &PlanArgs, session: &Session) -> CliResult {
    let PlanArgs { size, roll_at, draft: drafting } = arguments;
    with_audited_ledger(&size.place, &size.cache, session, |opened, _, state| {
        require_writable(opened)?;
        let signers = quorum_keys(opened, drafting)?;
        let now_ms = SystemClock.now_ms();
        let roll_ms = roll_at.on_day_of(now_ms);
        if roll_ms <= now_ms {
            return Err(usage_error!(
                "cli.dice_roll_in_past",
                "the dice must be rolled after the plan is published: give a later time with --roll-at"
            ));
        }
        check_dice_roll(roll_ms, now_ms)?;
        let (workload, method) = estimate_selected(size, state)?;
        let wording = TextOptions::for_election(state.definition(), session.language());
        session.print_early(&format_workload(&workload, size.risk_limit.ppm, method, wording));
        let constituencies = workload.constituencies.iter().map(|estimate| estimate.constituency).collect();
        let plan = AuditPlan { constituencies, risk_limit_ppm: size.risk_limit.ppm, roll_ms };
        let draft = record_builder(opened).audit_plan_with(&signers, &plan, method).map_err(library_error)?;
        let draft = claim_outcome(draft, state, session)?;
        write_draft(opened, (draft, &drafting.numbering), &drafting.out, session)
    })
}

pub(super) fn draft_seed(arguments: &DiceArgs, session: &Session) -> CliResult {
    let drafting = &arguments.draft;
    with_audited_ledger(&arguments.place, &arguments.cache, session, |opened, _, state| {
        require_writable(opened)?;
        let signers = quorum_keys(opened, drafting)?;
        let seed = AuditSeed { plan: select_plan(state, arguments.plan)?, dice: arguments.dice.clone() };
        let draft = record_builder(opened).audit_seed(&signers, &seed).map_err(library_error)?;
        write_draft(opened, (draft, &drafting.numbering), &drafting.out, session)
    })
}

/// Returns the id of the published paper audit plan that is waiting for its dice roll. If several plans are waiting,
/// `wanted` must select one.
fn select_plan(state: &State, wanted: Option<RecordId>) -> Result<RecordId, Failure> {
    let audits = tamga_paper_audit::status(state).map(|status| status.constituencies).unwrap_or_default();
    let waiting = audits.iter().filter(|audit| audit.seed.is_none() && wanted.is_none_or(|id| id == audit.plan));
    let plans: Vec<RecordId> = waiting.map(|audit| audit.plan).collect::<BTreeSet<_>>().into_iter().collect();
    match plans[..] {
        [only] => Ok(only),
        [] => Err(usage_error!("cli.no_plan_awaits_dice", "no such published plan is waiting for its dice roll")),
        _ => Err(usage_error!(
            "cli.plan_ambiguous",
            "several plans are waiting for their dice roll. Name one with --plan: {plans}",
            plans = plans.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
        )),
    }
}

fn quorum_keys(opened: &VerifiedSource<'_>, drafting: &QuorumDraftArgs) -> Result<Vec<PublicKey>, Failure> {
    let keys = organisation_record_keys(opened, &drafting.by)?;
    if opened.trust.policy().satisfied_by_organisations(drafting.by.iter().map(String::as_str)) {
        return Ok(keys);
    }
    Err(usage_error!("cli.paper_audit_needs_quorum", "a quorum of organisations must sign: add more signers with --by"))
}
