//! `tamga paper-audit forecast`: how much counting an audit will need, before there are any results.

use super::NAME;
use super::forecast_args::ForecastArgs;
use super::method_args::WHOLE_PPM;
use crate::support::definition::read_plan;
use crate::support::error::{CliResult, Failure, unknown_constituency, usage_error};
use crate::support::session::Session;
use serde::Serialize;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{AuditMethod, Constituency};
use tamga_paper_audit::{
    Estimate, ExpectedElection, ExpectedVotes, Workload, forecast, forecast_default_method, words,
};
use tamga_words::{Language, say};

pub(super) fn print_forecast(arguments: &ForecastArgs, session: &Session) -> CliResult {
    #[derive(Serialize)]
    struct ForecastOutput<'a> {
        risk_limit_ppm: u32,
        method: Option<AuditMethod>,
        #[serde(flatten)]
        workload: &'a Workload,
    }
    let Some(path) = &arguments.election else { return print_simple_forecast(arguments, session) };
    let plan = read_plan(NAME, path, session)?;
    let definition = plan.definition();
    let constituencies = match arguments.constituency {
        Some(number) => vec![definition.constituency(number).ok_or_else(|| unknown_constituency(number))?],
        None => definition.constituencies().iter().filter(|one| definition.holds_vote(one.number)).collect(),
    };
    let election = ExpectedElection {
        definition,
        votes: read_votes(arguments, definition, &constituencies)?,
        constituencies,
        voters: arguments.voters.unwrap_or_default(),
        turnout_ppm: arguments.turnout.unwrap_or_default(),
        remote_ppm: arguments.remote,
    };
    let risk_limit_ppm = arguments.risk_limit.ppm;
    let method = arguments.method.resolve(Some(election.default_method()))?;
    let workload = election.estimate(risk_limit_ppm, method);
    session.print(NAME, "estimated", &ForecastOutput { risk_limit_ppm, method, workload: &workload }, || {
        let language = session.language();
        let mut lines = vec![describe_limit(risk_limit_ppm, language)];
        let describe = |estimate| describe_estimate(estimate, definition, risk_limit_ppm, language);
        lines.extend(workload.constituencies.iter().map(describe));
        if workload.constituencies.len() > 1 {
            lines.push(words::workload(language, &workload));
        }
        lines.push(words::method(language, method));
        lines.push(words::assumption(language, method.map_or(0, |method| method.turnout_max_ppm)));
        lines.join("\n  ")
    });
    Ok(())
}

/// Prints the forecast for a plain lead among equal stations.
fn print_simple_forecast(arguments: &ForecastArgs, session: &Session) -> CliResult {
    #[derive(Serialize)]
    struct SimpleOutput {
        risk_limit_ppm: u32,
        /// The forecast for a plan without a method, which only older ledgers have.
        constituencies: [Estimate; 1],
        /// The forecast for the default method.
        version_5: Estimate,
    }
    arguments.method.resolve(None)?;
    let margin_ppm = arguments.margin.unwrap_or_default();
    let stations = arguments.stations.unwrap_or_default();
    let risk_limit_ppm = arguments.risk_limit.ppm;
    let content = SimpleOutput {
        risk_limit_ppm,
        constituencies: [forecast(margin_ppm, stations, risk_limit_ppm)],
        version_5: forecast_default_method(margin_ppm, stations, risk_limit_ppm),
    };
    session.print(NAME, "estimated", &content, || {
        let language = session.language();
        let work = words::estimate(language, &content.version_5, risk_limit_ppm);
        let advice =
            language.say("A second round or remote ballots can need far more. Name the election to include them.");
        format!("{}\n  {work}\n  {advice}", describe_limit(risk_limit_ppm, language))
    });
    Ok(())
}

fn read_votes(
    arguments: &ForecastArgs,
    definition: &Definition,
    constituencies: &[&Constituency],
) -> Result<ExpectedVotes, Failure> {
    let shares = &arguments.shares;
    match (arguments.margin, constituencies) {
        (Some(_), _) if definition.needs_majority() => Err(usage_error!(
            "cli.forecast_needs_shares",
            "this election needs a majority, so the sample depends on the outcome: give --shares instead of --margin"
        )),
        (Some(lead_ppm), _) => Ok(ExpectedVotes::Lead(lead_ppm)),
        (None, [only]) => {
            let total_ppm: u64 = shares.iter().copied().map(u64::from).sum();
            if shares.len() <= only.positions() && total_ppm <= u64::from(WHOLE_PPM) {
                return Ok(ExpectedVotes::Shares(shares.clone()));
            }
            Err(usage_error!(
                "cli.forecast_shares_invalid",
                "--shares must add up to at most 100, and the ballot has room for only {positions} of them",
                positions = only.positions()
            ))
        }
        (None, _) => Err(usage_error!(
            "cli.forecast_needs_constituency",
            "each constituency has its own candidates: add --constituency to --shares, or give --margin for all"
        )),
    }
}

fn describe_limit(risk_limit_ppm: u32, language: Language) -> String {
    let limit = words::risk(language, risk_limit_ppm);
    say!(language, "With a risk limit of {limit}, and if no discrepancy is found:", limit)
}

fn describe_estimate(estimate: &Estimate, definition: &Definition, risk_limit_ppm: u32, language: Language) -> String {
    let mut line = words::estimate(language, estimate, risk_limit_ppm);
    if let Some(claim) = estimate.closest_claim {
        let number = |position| definition.ballot_number(estimate.constituency, position);
        let name = |position: u32| say!(language, "Candidate {position}", position = number(position));
        line = format!("{line} ({})", words::claim(language, claim, &name));
    }
    if definition.constituencies().len() == 1 {
        return line;
    }
    format!("{} {}. {line}", language.say("Constituency"), estimate.constituency)
}
