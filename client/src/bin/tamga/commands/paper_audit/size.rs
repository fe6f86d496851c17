//! `tamga paper-audit forecast` and `size`: how much counting an audit needs.

use super::args::{ForecastArgs, SizeArgs};
use super::{NAME, with_audited_ledger};
use crate::support::error::{CliResult, Failure, unknown_constituency, usage_error};
use crate::support::output::Output;
use serde::Serialize;
use std::sync::Arc;
use tamga_client::report::is_single_office;
use tamga_ledger::state::State;
use tamga_ledger::tally::{CertainResult, Outcome, certain_results};
use tamga_paper_audit::{Estimate, estimate, forecast, words};
use tamga_platform::disk::Disk;
use tamga_verify::words::TextOptions;
use tamga_words::say;

#[derive(Serialize)]
struct SizeOutput<'a> {
    risk_limit_ppm: u32,
    constituencies: &'a [Estimate],
}

pub(super) fn print_forecast(arguments: &ForecastArgs, output: &Output) {
    let limit_ppm = arguments.risk_limit.ppm;
    let estimate = forecast(arguments.margin, arguments.stations, limit_ppm);
    print_estimates(&[estimate], limit_ppm, TextOptions::new(output.language()), output);
}

pub(super) fn print_size(arguments: &SizeArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    with_audited_ledger(&arguments.place, &arguments.cache, disk, output, |_, _, state| {
        let wording = TextOptions::for_election(state.definition(), output.language());
        print_estimates(&estimate_selected(arguments, state)?, arguments.risk_limit.ppm, wording, output);
        Ok(())
    })
}

fn print_estimates(estimates: &[Estimate], risk_limit_ppm: u32, wording: TextOptions, output: &Output) {
    let content = SizeOutput { risk_limit_ppm, constituencies: estimates };
    output.print(NAME, "estimated", &content, || format_estimates(estimates, risk_limit_ppm, wording));
}

/// Estimates the audit's workload in the constituencies that the user named. The default is every constituency that can
/// be audited and has no audit yet.
pub(super) fn estimate_selected(arguments: &SizeArgs, state: &State) -> Result<Vec<Estimate>, Failure> {
    let results = certain_results(state);
    let can_be_audited =
        |result: &CertainResult| result.is_decided() && !matches!(result.outcome, Outcome::Annulled | Outcome::NoVote);
    let mut numbers = arguments.constituencies.clone();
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
        let open = results.iter().filter(|result| can_be_audited(result) && state.paper_audit_of(result).is_none());
        numbers.extend(open.map(|result| result.constituency));
    }
    numbers.sort_unstable();
    numbers.dedup();
    let frozen =
        state.freeze_results(&numbers, &state.legal()).ok().filter(|_| !numbers.is_empty()).ok_or_else(|| {
            usage_error!(
                "cli.nothing_to_audit",
                "there is nothing to plan: every outcome is undecided or already has an audit"
            )
        })?;
    Ok(estimate(state, &frozen, arguments.risk_limit.ppm))
}

pub(super) fn format_estimates(estimates: &[Estimate], risk_limit_ppm: u32, wording: TextOptions) -> String {
    let language = wording.language;
    let limit = words::risk(language, risk_limit_ppm);
    let mut lines = vec![say!(language, "With a risk limit of {limit}, and if no discrepancy is found:", limit)];
    for estimate in estimates {
        let Estimate { constituency, units, expected_units, .. } = *estimate;
        let mut line = match estimate.draws {
            Some(draws) => {
                say!(
                    language,
                    "Draws: {draws}. Units to count: about {expected_units} of {units}",
                    draws,
                    expected_units,
                    units
                )
            }
            None => say!(language, "A sample would save little or nothing. Units to count: all {units}", units),
        };
        if let Some(margin) = estimate.smallest_margin {
            let ballots = estimate.expected_ballots;
            let figures = say!(language, "Ballots: {ballots}. Smallest margin: {margin}", ballots, margin);
            line = format!("{line}. {figures}");
            if !wording.omits(constituency) {
                line = format!("{} {constituency}. {line}", language.say("Constituency"));
            }
        }
        lines.push(line);
    }
    lines.join("\n  ")
}
