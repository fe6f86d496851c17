//! `tamga protocols publish`: files the new and changed rows of a commission's export, and their scans.

use super::publish_args::{CountName, ProtocolsPublishArgs, ResultsTableArgs};
use crate::support::audit::require_audit;
use crate::support::error::{CliResult, Failure, invalid_file, library_error, usage_error};
use crate::support::files::read_file;
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::nodes::{NodeAddress, connect};
use crate::support::sender::find_nodes;
use crate::support::session::{Session, advance};
use crate::support::source::open_source;
use crate::support::table_file::answer_question;
use serde::Serialize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_device::DeviceOptions;
use tamga_keys::{KeyFile, Purpose};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Basis;
use tamga_ledger::sign::Signer;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_platform::paths::config_folder;
use tamga_verify::verify::{FailureKind, VerifiedSource};
use tamga_words::{Language, say};
use tamga_workflows::filing::{DraftChecker, FilingSession, LedgerAccess};
use tamga_workflows::import::{Completeness, ImportReport, ImportRequest, plan_import};
use tamga_workflows::scans::{ScanFolder, ScanReport};
use tamga_workflows::table::{Mapping, TABLE_BYTES_MAX, TableInput, TableReading};
use tamga_workflows::{Progress, WorkflowError};
use tokio::runtime::Runtime;

const NAME: &str = "protocols";

#[derive(Default, Serialize)]
struct PublishOutput {
    #[serde(flatten)]
    table: Option<ImportReport>,
    #[serde(skip_serializing_if = "Option::is_none")]
    scans: Option<ScanReport>,
}

pub(super) fn run(arguments: &ProtocolsPublishArgs, session: &Session) -> CliResult {
    let basis = match arguments.count {
        CountName::Scanner => Basis::Machine,
        CountName::Hand => Basis::Hand,
    };
    if arguments.complete && basis != Basis::Hand {
        return Err(usage_error!("cli.complete_needs_hand_count", "--complete needs the table of hand counts"));
    }
    let request =
        arguments.table.as_ref().map(|path| read_request(path, basis, arguments, session.disk())).transpose()?;
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    let mut content = PublishOutput::default();
    if let Some(request) = request.as_ref().filter(|_| arguments.dry_run) {
        let author =
            KeyFile::read_path(&**session.disk(), &arguments.key, Purpose::Record).map_err(library_error)?.public_key();
        let (_, state) = require_audit(NAME, &opened, session.language(), session)?;
        let checker = DraftChecker::new(&state, author, SystemClock.now_ms(), Arc::new(OsEntropy));
        let folder = find_session_folder(opened.trust.election_id())?;
        let checker = checker.and_then(|checker| checker.with_folder(&**session.disk(), &folder));
        content.table =
            Some(checker.and_then(|checker| plan_import(request, &checker)).map_err(workflow_error)?.report);
        return content.print("shown", session);
    }
    let key = load_record_key(&arguments.key, ElectionMode::from_trust(&opened.trust), &arguments.passphrase, session)?;
    let runtime = Runtime::new().map_err(library_error)?;
    let mut filing = open_session(&opened, &arguments.nodes.nodes, &runtime, session)?;
    content.table = request.map(|request| import_table(&mut filing, &request, key.signer(), session)).transpose()?;
    if let Some(path) = &arguments.scans {
        let folder = ScanFolder { path, basis, has_own_sheets: arguments.own_sheets };
        let publish = |progress: Progress<'_>| folder.publish(&mut filing, key.signer(), progress);
        // The table has been published, whatever happens to the scans.
        let report_table = |_: &Failure| session.print_early(&content.text(session.language()));
        content.scans = Some(show_progress(&session.progress("sending documents"), publish).inspect_err(report_table)?);
    }
    content.print("published", session)
}

impl PublishOutput {
    fn print(&self, outcome: &str, session: &Session) -> CliResult {
        let is_complete = self.table.iter().all(ImportReport::is_complete)
            && self.scans.iter().all(|scans| scans.problems.is_empty());
        session.print(NAME, if is_complete { outcome } else { "faults" }, self, || self.text(session.language()));
        if is_complete { Ok(()) } else { Err(Failure::Reported(FailureKind::Refuted)) }
    }

    fn text(&self, language: Language) -> String {
        let mut lines: Vec<String> = self.table.iter().map(|report| format_report(report, language)).collect();
        if let Some(ScanReport { new, unchanged, withheld, problems }) = &self.scans {
            lines.extend(
                problems.iter().map(|(name, problem)| format!("{name}: {}", language.translate_error(problem))),
            );
            lines.push(say!(
                language,
                "New scans: {new}; unchanged: {unchanged}; withheld: {withheld}; not filed: {failed}",
                new,
                unchanged,
                withheld = withheld.len(),
                failed = problems.len()
            ));
        }
        lines.join("\n")
    }
}

fn read_request(
    path: &Path,
    basis: Basis,
    arguments: &ProtocolsPublishArgs,
    disk: &Arc<dyn Disk>,
) -> Result<ImportRequest, Failure> {
    let mapping = match &arguments.mapping {
        Some(file) => {
            Mapping::from_bytes(&read_file(disk, file, TABLE_BYTES_MAX)?).map_err(|error| invalid_file(file, error))?
        }
        None => Mapping::from_folder(&**disk, &find_session_folder(&arguments.place.pinned.genesis)?)
            .map_err(library_error)?,
    };
    let accepted_rows = arguments.waiting.accept_rows.clone();
    Ok(ImportRequest {
        table: TableInput { accepted_rows, ..read_table(path, &arguments.reading, mapping, disk)? },
        basis,
        is_remote: arguments.remote,
        reason: arguments.reason.map(|reason| reason as u32),
        confirms_zeros: arguments.waiting.confirm_zeros,
        recounted: arguments.recounted.clone(),
        added: arguments.waiting.add_stations.clone(),
        closed: arguments.close_stations.clone(),
        completeness: Completeness::from_answers(arguments.complete, arguments.partial),
    })
}

pub(super) fn read_table(
    path: &Path,
    arguments: &ResultsTableArgs,
    mut mapping: Mapping,
    disk: &Arc<dyn Disk>,
) -> Result<TableInput, Failure> {
    mapping.name_encoding(arguments.input.encoding);
    mapping.empty_is_zero |= arguments.empty_is_zero;
    mapping.no_invalid |= arguments.no_invalid;
    let mut table = TableInput {
        bytes: read_file(disk, path, TABLE_BYTES_MAX)?,
        sheet: arguments.input.sheet.clone(),
        columns: arguments.column.clone(),
        skipped_rows: arguments.skip_rows.clone(),
        mapping,
        ..TableInput::default()
    };
    for file in &arguments.with {
        table.add_file(&read_file(disk, file, TABLE_BYTES_MAX)?);
    }
    Ok(table.ignoring(&arguments.ignored.ignore_column))
}

/// Returns the folder of this user's imports. It does not depend on the working directory, so that a repeated command
/// always finds the records that an interrupted one was sending.
fn find_session_folder(election: &ElectionId) -> Result<PathBuf, Failure> {
    let folder = config_folder().map(|folder| folder.join("imports").join(election.to_string()));
    folder.ok_or_else(|| {
        usage_error!("cli.no_settings_folder", "cannot find a folder for settings: set the HOME variable")
    })
}

pub(super) fn open_session<'a>(
    opened: &'a VerifiedSource<'_>,
    nodes: &[NodeAddress],
    runtime: &Runtime,
    session: &Session,
) -> Result<FilingSession<'a>, Failure> {
    let source = opened.files.source();
    let nodes = find_nodes(&opened.trust, nodes, source)?;
    let access = LedgerAccess {
        source,
        client: runtime.block_on(async { connect(opened.trust.clone(), &nodes, DeviceOptions::default()) })?,
        runtime: runtime.handle().clone(),
        disk: Arc::clone(session.disk()),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(OsEntropy),
    };
    let folder = find_session_folder(opened.trust.election_id())?;
    show_progress(&session.progress("auditing entries"), |progress| FilingSession::open(access, &folder, progress))
}

pub(super) fn import_table(
    filing: &mut FilingSession<'_>,
    request: &ImportRequest,
    signer: &dyn Signer,
    session: &Session,
) -> Result<ImportReport, Failure> {
    let mut request = request.clone();
    let plan = loop {
        let plan = filing.checker(signer.public_key()).and_then(|checker| plan_import(&request, &checker));
        if plan.is_ok() || !answer_question(&mut request.table, session) {
            break plan.map_err(workflow_error)?;
        }
    };
    show_progress(&session.progress("submitting"), |progress| plan.file(filing, signer, progress))
}

pub(super) fn show_progress<T>(
    bar: &crate::support::session::ProgressBar,
    step: impl FnOnce(Progress<'_>) -> Result<T, WorkflowError>,
) -> Result<T, Failure> {
    let outcome = step(&|done, all| advance(bar, done, all));
    bar.finish_and_clear();
    outcome.map_err(workflow_error)
}

pub(super) fn workflow_error(error: WorkflowError) -> Failure {
    library_error(error.into_message())
}

pub(super) fn format_reading(reading: &TableReading, language: Language) -> String {
    let mut lines = vec![reading.format_columns(language)];
    lines.extend(reading.describe_notices(language));
    lines.join("\n")
}

pub(super) fn format_report(report: &ImportReport, language: Language) -> String {
    let mut lines = vec![format_reading(&report.reading, language)];
    lines.extend(report.describe_rows(language));
    lines.push(report.summarise(language));
    lines.join("\n")
}
