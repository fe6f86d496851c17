//! `tamga download` copies a published ledger to a folder.

use crate::support::checkpoint_view::CheckpointView;
use crate::support::corrections::{CORRECTION_FOLDER, CorrectionChain};
use crate::support::error::{CliResult, Failure, describe_failure};
use crate::support::options::SourceOptions;
use crate::support::session::Session;
use crate::support::source::open_source;
use crate::verify::options::DownloadOptions;
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use tamga_author::election::find_correction;
use tamga_ledger::succession::Link;
use tamga_verify::documents::{CopiedDocuments, download_documents};
use tamga_verify::source::{DirectorySource, DownloadSummary, download};
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};

#[derive(Serialize)]
struct DownloadOutput<'a> {
    checkpoint: CheckpointView,
    folder: &'a Path,
    files_written: u64,
    files_kept: u64,
    bytes: u64,
    confidential: bool,
    /// The number of past checkpoints in the downloaded archive, or `None` if the source has no checkpoint archive.
    archived: Option<u64>,
    /// The files that records name, unless they were left out.
    documents: Option<CopiedDocuments>,
}

/// Copies the ledger. The correction of a replaced one goes into its subfolder, where audits of the copy look for it.
pub fn run(arguments: &DownloadOptions, session: &Session) -> CliResult {
    let mut place = SourceOptions { source: arguments.source.clone(), pinned: arguments.pinned.clone() };
    let mut folder = arguments.folder.clone();
    let mut chain = CorrectionChain::default();
    while let Some(link) = copy_ledger(arguments, &place, &folder, session)? {
        place = chain.follow(&place, &link, session)?;
        folder.push(CORRECTION_FOLDER);
    }
    Ok(())
}

/// Copies one ledger, and prints the report. If the ledger has been replaced, returns its link instead.
fn copy_ledger(
    arguments: &DownloadOptions,
    place: &SourceOptions,
    folder: &Path,
    session: &Session,
) -> Result<Option<Link>, Failure> {
    let source = open_source(&place.source, session)?;
    let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?;
    let done = session
        .progress("copying files")
        .run(|progress| download(&*source, &opened.trust, &**session.disk(), folder, progress));
    let DownloadSummary { checkpoint, files, kept, bytes, confidential, archived } = done?;
    let copy = DirectorySource::new(Arc::clone(session.disk()), folder);
    let copy_documents = || {
        download_documents(&VerifiedSource::open(&copy, &place.pinned.genesis)?, &*source, &**session.disk(), folder)
    };
    let documents = match (!arguments.no_documents).then(copy_documents).transpose() {
        // A spoiled copy is kept for the audit, which says what is wrong with it.
        Err(error) if !error.is_out_of_reach() => {
            session.print_notice(&describe_failure(&Failure::Verify(error), session.language()));
            None
        }
        documents => documents?,
    };
    let correction = VerifiedSource::open(&copy, &place.pinned.genesis).and_then(|copy| find_correction(&copy));
    if let Ok(Some(correction)) = correction {
        return Ok(Some(correction.link));
    }
    let content = DownloadOutput {
        checkpoint: CheckpointView::new(&checkpoint, &opened.trust),
        folder,
        files_written: files,
        files_kept: kept,
        bytes,
        confidential,
        archived,
        documents,
    };
    session.print_verified("download", &content, || format_download(&content, session.language()));
    Ok(None)
}

fn format_download(content: &DownloadOutput<'_>, language: Language) -> String {
    let files = content.files_written;
    let bytes = content.bytes;
    let kept = content.files_kept;
    let folder = content.folder.display();
    let copied = say!(
        language,
        "COPIED    {files} files ({bytes} bytes) into {folder}; already present: {kept}",
        files,
        bytes,
        kept,
        folder
    );
    let mut bodies = describe_bodies(content.confidential, language);
    if let Some(documents) = content.documents.as_ref().filter(|one| one.written > 0 || !one.unavailable.is_empty()) {
        bodies += "\n  ";
        bodies += &say!(
            language,
            "documents: {files} files ({bytes} bytes) copied; not served by the source: {unavailable}",
            files = documents.written,
            bytes = documents.bytes,
            unavailable = documents.unavailable.len()
        );
    }
    let archived = content.archived.map_or_else(
        || language.say("only the latest; the source shows no archive").to_owned(),
        |archived| archived.to_string(),
    );
    let checkpoints = language.say("published checkpoints");
    let next = language.say("the contents have not been audited yet");
    format!(
        "{copied}\n  {}\n  {bodies}\n  {checkpoints}: {archived}\n  {next}: tamga audit {folder} --genesis {}",
        content.checkpoint.describe(language),
        content.checkpoint.election,
    )
}

/// Returns a line saying whether the downloaded copy of the ledger includes the confidential bodies.
pub fn describe_bodies(there: bool, language: Language) -> String {
    let what = language.say("confidential bodies");
    let standing =
        if there { language.say("copied") } else { language.say("not public (published after the Voting seal)") };
    format!("{what}: {standing}")
}
