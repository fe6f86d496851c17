//! `tamga paper-audit size`: how much counting an audit needs.

use super::args::SizeArgs;
use super::{NAME, with_audited_ledger};
use crate::support::error::{CliResult, Failure, unknown_constituency, usage_error};
use crate::support::session::Session;
use serde::Serialize;
use tamga_author::drafting::paper_audit::{
    can_be_audited, find_audit_obstacle, freeze_for_plan, unaudited_constituencies,
};
use tamga_labels::records::TextOptions;
use tamga_ledger::kinds::AuditMethod;
use tamga_ledger::results::Results;
use tamga_ledger::state::State;
use tamga_paper_audit::{Workload, default_method, estimate_plan, words};
use tamga_verify::report::is_single_office;
use tamga_words::say;
use tamga_workflows::record::outcomes::outcome_error;

#[derive(Serialize)]
struct SizeOutput<'a> {
    risk_limit_ppm: u32,
    #[serde(flatten)]
    workload: &'a Workload,
}

pub(super) fn print_size(arguments: &SizeArgs, session: &Session) -> CliResult {
    with_audited_ledger(&arguments.place, &arguments.cache, session, |_, _, state| {
        let wording = TextOptions::for_election(state.definition(), session.language());
        let (workload, method) = estimate_selected(arguments, state)?;
        let risk_limit_ppm = arguments.risk_limit.ppm;
        let content = SizeOutput { risk_limit_ppm, workload: &workload };
        session.print(NAME, "estimated", &content, || format_workload(&workload, risk_limit_ppm, method, wording));
        Ok(())
    })
}

/// Estimates the audit's workload in the constituencies that the user named. The default is every constituency that can
/// be audited and has no audit yet. Also returns the method that a plan would have.
pub(super) fn estimate_selected(
    arguments: &SizeArgs,
    state: &State,
) -> Result<(Workload, Option<AuditMethod>), Failure> {
    let results = Results::new(state).take_certain();
    let mut numbers = arguments.constituencies.clone();
    if let Some(refusal) = find_audit_obstacle(state, &numbers) {
        return Err(outcome_error(refusal));
    }
    for number in numbers.iter().copied() {
        let result = results.iter().find(|result| result.constituency == number);
        if !can_be_audited(result.ok_or_else(|| unknown_constituency(number))?) {
            return Err(if is_single_office(state.definition()) {
                usage_error!(
                    "cli.election_undecided",
                    "the election has no decided outcome to audit: see tamga results"
                )
            } else {
                usage_error!(
                    "cli.outcome_undecided",
                    "constituency {number} has no decided outcome to audit: see tamga results",
                    number
                )
            });
        }
    }
    if numbers.is_empty() {
        numbers = unaudited_constituencies(state, &results);
    }
    numbers.sort_unstable();
    numbers.dedup();
    let method = arguments.method.resolve(default_method(state))?;
    let frozen = freeze_for_plan(state, &numbers, method).ok_or_else(|| {
        usage_error!(
            "cli.nothing_to_audit",
            "there is nothing to plan: every outcome is undecided or already has an audit"
        )
    })?;
    Ok((estimate_plan(state, &frozen, arguments.risk_limit.ppm, method), method))
}

pub(super) fn format_workload(
    workload: &Workload,
    risk_limit_ppm: u32,
    method: Option<AuditMethod>,
    wording: TextOptions,
) -> String {
    let language = wording.language;
    let limit = words::risk(language, risk_limit_ppm);
    let mut lines = vec![say!(language, "With a risk limit of {limit}, and if no discrepancy is found:", limit)];
    for estimate in &workload.constituencies {
        let line = words::estimate(language, estimate, risk_limit_ppm);
        let number = estimate.constituency;
        let label = language.say("Constituency");
        lines.push(if wording.omits(number) { line } else { format!("{label} {number}. {line}") });
    }
    lines.extend((workload.constituencies.len() > 1).then(|| words::workload(language, workload)));
    lines.push(words::assumption(language, method.map_or(0, |method| method.turnout_max_ppm)));
    lines.join("\n  ")
}
