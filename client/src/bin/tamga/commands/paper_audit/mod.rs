//! `tamga paper-audit`: plans a risk-limiting audit, records its dice roll and counts, and shows its state.

pub(super) mod args;
mod board;
mod draft;
mod size;

use crate::commands::record::draft::counts::read_seed;
use crate::support::args::{AuditCacheArgs, SourceArgs};
use crate::support::audit::require_audit_with;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure, usage_error};
use crate::support::ledger::require_rules_4;
use crate::support::output::Output;
use crate::support::source::{open_source, scratch_space};
use args::{CodeArgs, PaperAuditArgs, PaperAuditCommand, StatusArgs};
use serde::Serialize;
use std::sync::Arc;
use tamga_client::counting::AuditCode;
use tamga_client::report::audit::paper_audit_details;
use tamga_client::report::doubt_lines;
use tamga_client::verify::{FailureKind, VerifiedSource};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_paper_audit::{AuditStatus, Decision};
use tamga_platform::disk::Disk;

const NAME: &str = "paper-audit";

pub(crate) fn run(arguments: &PaperAuditArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    match &arguments.command {
        PaperAuditCommand::Forecast(arguments) => {
            size::print_forecast(arguments, output);
            Ok(())
        }
        PaperAuditCommand::Size(arguments) => size::print_size(arguments, disk, output),
        PaperAuditCommand::Plan(arguments) => draft::draft_plan(arguments, disk, output),
        PaperAuditCommand::Seed(arguments) => draft::draft_seed(arguments, disk, output),
        PaperAuditCommand::Status(arguments) => print_status(arguments, disk, output),
        PaperAuditCommand::Board(arguments) => board::serve(arguments, disk, output),
        PaperAuditCommand::Code(arguments) => print_code(arguments, disk, output),
    }
}

/// Audits a ledger, and passes its checkpoint and state to `command`. The ledger must use rules version 4.
fn with_audited_ledger(
    place: &SourceArgs,
    cache: &AuditCacheArgs,
    disk: &Arc<dyn Disk>,
    output: &Output,
    command: impl FnOnce(&VerifiedSource<'_>, CheckpointView, &State) -> CliResult,
) -> CliResult {
    let source = open_source(&place.source, disk)?;
    let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?.with_scratch(scratch_space(disk));
    require_rules_4(&opened)?;
    let (checkpoint, state) = require_audit_with(cache, NAME, &opened, output.language(), output)?;
    command(&opened, checkpoint, &state)
}

fn print_status(arguments: &StatusArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    #[derive(Serialize)]
    struct StatusOutput {
        checkpoint: CheckpointView,
        paper_audit: AuditStatus,
        /// The constituencies whose outcome is doubtful, whatever the sample has found.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        doubtful: Vec<u32>,
    }
    with_audited_ledger(&arguments.place, &arguments.cache, disk, output, |_, checkpoint, state| {
        let paper_audit = tamga_paper_audit::status(state).ok_or_else(|| {
            usage_error!("cli.no_paper_audit", "no paper audit has been planned: start with tamga paper-audit plan")
        })?;
        let mut results = tamga_ledger::tally::certain_results(state);
        results.retain(|result| !result.doubts.is_empty());
        let doubtful = results.iter().map(|result| result.constituency).collect();
        let content = StatusOutput { checkpoint, paper_audit, doubtful };
        let decision = content.paper_audit.decision;
        output.print(NAME, decision.slug(), &content, || {
            let mut lines = paper_audit_details(&content.paper_audit, state.definition(), output.language());
            lines.extend(results.iter().flat_map(|result| doubt_lines(result, output.language())));
            lines.push(content.checkpoint.describe(output.language()));
            lines.join("\n  ")
        });
        match decision {
            Decision::Confirmed => Ok(()),
            Decision::NotConfirmed => Err(Failure::Reported(FailureKind::Refuted)),
            _ => Err(Failure::Reported(FailureKind::Unchecked)),
        }
    })
}

fn print_code(arguments: &CodeArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    #[derive(Serialize)]
    struct CodeOutput<'a> {
        unit: UnitId,
        code: &'a str,
    }
    let unit = UnitId { station: arguments.station, unit: arguments.unit };
    let code = AuditCode::new(&read_seed(&arguments.seed, disk)?, &arguments.pinned.genesis, unit).to_text();
    output.print(NAME, "shown", &CodeOutput { unit, code: &code }, || {
        let advice =
            output.language().say("Seal this code with the ballots, and keep no copy: it reveals hidden counts.");
        format!("{unit}: {}\n{advice}", *code)
    });
    Ok(())
}
