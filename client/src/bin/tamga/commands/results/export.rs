//! `tamga export` writes the results as tables and as a NIST file.

use super::args::ExportArgs;
use crate::support::audit::require_audit_with;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, library_error, write_error};
use crate::support::files::{stream_file, write_file};
use crate::support::outputs::check_replaceable;
use crate::support::session::{Session, headline};
use crate::support::source::{open_source, scratch_space};
use serde::Serialize;
use tamga_labels::assessment::terms;
use tamga_spreadsheets::Form;
use tamga_verify::report::{
    NIST_FILE, OCCASIONAL_TABLES, Stamp, TableBuilder, WORKBOOK_FILE, remove_resolved_tables, write_nist_report,
};
use tamga_verify::verify::{VerifiedSource, cited_checkpoint, result_views};
use tamga_workflows::support::options::SourceOptions;

#[derive(Serialize)]
struct ExportOutput {
    checkpoint: CheckpointView,
    files: Vec<String>,
}

pub(crate) fn run(arguments: &ExportArgs, session: &Session) -> CliResult {
    const NAME: &str = "export";
    let language = session.language();
    let SourceOptions { source, pinned } = &arguments.place;
    let source = open_source(source, session)?;
    let opened = VerifiedSource::open(&*source, &pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    let (_, state) = require_audit_with(&arguments.cache, NAME, &opened, language, session)?;
    let checkpoint = CheckpointView::new(&cited_checkpoint(&opened, &state)?, &opened.trust);
    let stamp = Stamp {
        election: checkpoint.election.to_string(),
        size: checkpoint.size,
        sha256: checkpoint.sha256.clone(),
        rehearsal: checkpoint.rehearsal,
    };
    let (view, certain) = result_views(&state);
    let builder = TableBuilder::new(&view, &certain, state.definition(), &stamp, language);
    let tables = builder.start_tables();
    session.disk().create_dir_all(&arguments.out).map_err(|error| write_error(&arguments.out, error))?;
    // Check every table first, so that a refusal leaves no mixture of two exports behind.
    let form = if arguments.spreadsheet { Form::Csv } else { Form::Plain };
    let names = tables.iter().map(|(name, table)| (*name, table));
    let resolved = OCCASIONAL_TABLES.into_iter().filter_map(|name| Some((name, &tables.first()?.1)));
    for (name, table) in names.chain(resolved).filter(|(name, _)| arguments.out.join(name).exists()) {
        check_replaceable(&**session.disk(), &arguments.out.join(name), &table.write(form).map_err(library_error)?)?;
    }
    remove_resolved_tables(&**session.disk(), &arguments.out, &tables)
        .map_err(|error| write_error(&arguments.out, error))?;
    let mut files = Vec::new();
    for (name, table) in &tables {
        let path = arguments.out.join(name);
        let start = table.write(form).map_err(library_error)?;
        let rows = builder.remaining_rows(name, form);
        stream_file(&**session.disk(), &path, &start, |out| table.write_csv(form, rows, out))?;
        files.push(path.display().to_string());
    }
    let workbook = arguments.out.join(WORKBOOK_FILE);
    files.push(workbook.display().to_string());
    // The NIST format names an issuing authority and its winners, and a parallel count has neither.
    if !checkpoint.unofficial {
        let election = opened.trust.election();
        let path = arguments.out.join(NIST_FILE);
        stream_file(&**session.disk(), &path, br#"{"@type": "ElectionResults.ElectionReport"}"#, |out| {
            write_nist_report(&view, &certain, state.definition(), election, &stamp, state.time_ms(), out)
        })?;
        files.push(path.display().to_string());
    }
    // The workbook comes last, because it is the only file with a size limit.
    write_file(session.disk(), &workbook, &builder.workbook().map_err(library_error)?)?;
    let content = ExportOutput { checkpoint, files };
    session.print_verified(NAME, &content, || {
        let line = content.checkpoint.describe(language);
        let written = language.say("written");
        let first = terms::qualify(headline(true, language), certain.assessment.standing(), language);
        format!("{first}\n  {line}\n  {written}: {}", content.files.join(", "))
    });
    Ok(())
}
