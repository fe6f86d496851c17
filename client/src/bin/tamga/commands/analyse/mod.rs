//! `tamga analyse` writes an observer's report on a ledger or on a table of protocols.

pub(super) mod args;
mod sample;
mod tables;

use crate::support::audit::require_audit_with;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, library_error, write_error};
use crate::support::files::write_file;
use crate::support::ledger::{require_definition, scan_entries, select_form};
use crate::support::protocol_tables::{TypedBy, read_protocol_table};
use crate::support::session::{Session, advance, headline};
use crate::support::source::{open_source, scratch_space};
use args::{AnalyseArgs, AnalyseCommand, AnalyseLedgerArgs, AnalyseTableArgs};
use serde::Serialize;
use std::path::Path;
use tamga_analysis::{Analysis, LedgerDataset, Options, Summary};
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;
use tamga_workflows::table::TableReading;

const NAME: &str = "analyse";

#[derive(Serialize)]
struct AnalyseOutput {
    #[serde(skip_serializing_if = "Option::is_none")]
    checkpoint: Option<CheckpointView>,
    #[serde(flatten)]
    summary: Summary,
    files: Vec<String>,
    /// How each table without a form was read.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    readings: Vec<TableReading>,
}

pub(crate) fn run(arguments: &AnalyseArgs, session: &Session) -> CliResult {
    match &arguments.command {
        AnalyseCommand::Ledger(arguments) => analyse_ledger(arguments, session),
        AnalyseCommand::Table(arguments) => analyse_tables(arguments, session),
        AnalyseCommand::Sample(command) => sample::run(command, session),
    }
}

fn analyse_tables(arguments: &AnalyseTableArgs, session: &Session) -> CliResult {
    let sample = sample::read_sample(&arguments.report, session.disk())?;
    let (dataset, readings) = tables::read_dataset(arguments, session)?;
    let options = Options { sample: sample.as_ref(), candidate: arguments.report.candidate, ..Options::default() };
    let analysis = Analysis::new(dataset, &options).map_err(library_error)?;
    write_report(&analysis, None, readings, &arguments.report.out, session)
}

fn analyse_ledger(arguments: &AnalyseLedgerArgs, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened =
        VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    // Report errors in the input files before starting a long audit.
    let sample = sample::read_sample(&arguments.report, session.disk())?;
    let mut copies = Vec::new();
    let mut copied_form = None;
    if let Some(path) = &arguments.report.copies {
        let definition = require_definition(&opened)?;
        let form = select_form(&definition, arguments.form.as_deref())?;
        let input = (&**path, &arguments.reading);
        let (typed, hidden, skipped) = read_protocol_table(input, TypedBy::Observers, (&definition, form), session)?;
        skipped.text(session.language()).lines().for_each(|line| session.print_notice(line));
        if !hidden.is_empty() {
            session
                .print_notice(session.language().say("The copies' votes for other constituencies are not analysed."));
        }
        copies = typed.protocols;
        copied_form = Some(form.clone());
    }
    let (checkpoint, state) = require_audit_with(&arguments.cache, NAME, &opened, session.language(), session)?;
    let dataset = LedgerDataset::new(&state).with_copies(&copies).with_form(copied_form.as_ref());
    let dataset = scan_entries(&opened, session, |entries| dataset.with_entries(entries.map(|(_, entry)| entry)))?;
    let options = Options {
        sample: sample.as_ref(),
        candidate: arguments.report.candidate,
        desk_limit: arguments.desk_limit.unwrap_or(Options::default().desk_limit),
    };
    let analysis = Analysis::new(dataset.build(), &options).map_err(library_error)?;
    write_report(&analysis, Some(checkpoint), Vec::new(), &arguments.report.out, session)
}

fn write_report(
    analysis: &Analysis,
    checkpoint: Option<CheckpointView>,
    readings: Vec<TableReading>,
    folder: &Path,
    session: &Session,
) -> CliResult {
    let language = session.language();
    session.disk().create_dir_all(folder).map_err(|error| write_error(folder, error))?;
    let bar = session.progress("writing the report");
    let mut files = Vec::new();
    let mut write = |name: &str, bytes: Vec<u8>| {
        let path = folder.join(name);
        files.push(path.display().to_string());
        advance(&bar, files.len() as u64, 4);
        write_file(session.disk(), &path, &bytes)
    };
    write("report.html", analysis.to_html(language).into_bytes())?;
    write("analysis.json", serde_json::to_vec(analysis).map_err(|error| library_error(error.to_string()))?)?;
    write("analysis.xlsx", analysis.to_workbook(language).map_err(library_error)?)?;
    write("stations.xlsx", analysis.to_stations_workbook(language).map_err(library_error)?)?;
    bar.finish_and_clear();
    let content = AnalyseOutput { checkpoint, summary: analysis.summary(), files, readings };
    session.print(NAME, "written", &content, || {
        let verified = |view: &CheckpointView| format!("{}\n  {}", headline(true, language), view.describe(language));
        let written = content.files.iter().map(|file| say!(language, "written to {file}", file));
        let lines = content.checkpoint.iter().map(verified).chain([analysis.to_text(language)]).chain(written);
        lines.collect::<Vec<_>>().join("\n")
    });
    Ok(())
}
