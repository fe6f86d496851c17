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

use crate::support::audit::require_audit_with;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::CliResult;
use crate::support::ledger::read_station_option;
use crate::support::session::Session;
use crate::support::source::{open_source, scratch_space};
use args::{CodeArgs, PaperAuditArgs, PaperAuditCommand};
use serde::Serialize;
use tamga_author::counting::AuditCode;
use tamga_labels::places::unit_code;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_verify::verify::VerifiedSource;
use tamga_workflows::record::draft::counts::read_seed;
use tamga_workflows::support::options::{AuditCacheOptions, SourceOptions};

const NAME: &str = "paper-audit";

pub(crate) fn run(arguments: &PaperAuditArgs, session: &Session) -> CliResult {
    match &arguments.command {
        PaperAuditCommand::Forecast(arguments) => forecast::print_forecast(arguments, session),
        PaperAuditCommand::Size(arguments) => size::print_size(arguments, session),
        PaperAuditCommand::Plan(arguments) => draft::draft_plan(arguments, session),
        PaperAuditCommand::Seed(arguments) => draft::draft_seed(arguments, session),
        PaperAuditCommand::Status(arguments) => status::print_status(arguments, session),
        PaperAuditCommand::Assign(arguments) => assign::draft_assignment(arguments, session),
        PaperAuditCommand::Board(arguments) => board::serve(arguments, session),
        PaperAuditCommand::Code(arguments) => print_code(arguments, session),
    }
}

/// Audits a ledger, and passes its checkpoint and state to `command`.
fn with_audited_ledger(
    place: &SourceOptions,
    cache: &AuditCacheOptions,
    session: &Session,
    command: impl FnOnce(&VerifiedSource<'_>, CheckpointView, &State) -> CliResult,
) -> CliResult {
    let source = open_source(&place.source, session)?;
    let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    let (checkpoint, state) = require_audit_with(cache, NAME, &opened, session.language(), session)?;
    command(&opened, checkpoint, &state)
}

fn print_code(arguments: &CodeArgs, session: &Session) -> CliResult {
    #[derive(Serialize)]
    struct CodeOutput<'a> {
        unit: UnitId,
        code: &'a str,
    }
    let definition = arguments.codes.read(&**session.disk())?;
    let unit = UnitId { station: read_station_option(&definition, &arguments.station)?, unit: arguments.unit };
    let code = AuditCode::new(&read_seed(&arguments.seed, session.disk())?, &arguments.pinned.genesis, unit).to_text();
    session.print(NAME, "shown", &CodeOutput { unit, code: &code }, || {
        let advice =
            session.language().say("Seal this code with the ballots, and keep no copy: it reveals hidden counts.");
        format!("{}: {}\n{advice}", unit_code(&definition, unit), *code)
    });
    Ok(())
}
