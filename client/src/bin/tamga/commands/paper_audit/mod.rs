//! `tamga paper-audit`: plans a risk-limiting audit, records its dice roll and counts, and shows its state.

pub(super) mod args;
mod assign;
mod board;
mod draft;
mod forecast;
mod forecast_args;
mod method;
mod method_args;
mod size;
mod status;

use crate::support::args::{AuditCacheArgs, SourceArgs};
use crate::support::audit::require_audit_with;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::CliResult;
use crate::support::ledger::require_rules_4;
use crate::support::output::Output;
use crate::support::source::{open_source, scratch_space};
use args::{CodeArgs, PaperAuditArgs, PaperAuditCommand};
use serde::Serialize;
use std::sync::Arc;
use tamga_client::counting::AuditCode;
use tamga_client::verify::VerifiedSource;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_platform::disk::Disk;
use tamga_workflows::record::draft::counts::read_seed;

const NAME: &str = "paper-audit";

pub(crate) fn run(arguments: &PaperAuditArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    match &arguments.command {
        PaperAuditCommand::Forecast(arguments) => forecast::print_forecast(arguments, &**disk, output),
        PaperAuditCommand::Size(arguments) => size::print_size(arguments, disk, output),
        PaperAuditCommand::Plan(arguments) => draft::draft_plan(arguments, disk, output),
        PaperAuditCommand::Seed(arguments) => draft::draft_seed(arguments, disk, output),
        PaperAuditCommand::Status(arguments) => status::print_status(arguments, disk, output),
        PaperAuditCommand::Assign(arguments) => assign::draft_assignment(arguments, disk, output),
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
    let source = open_source(&place.source, disk, output)?;
    let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?.with_scratch(scratch_space(disk));
    require_rules_4(&opened)?;
    let (checkpoint, state) = require_audit_with(cache, NAME, &opened, output.language(), output)?;
    command(&opened, checkpoint, &state)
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
