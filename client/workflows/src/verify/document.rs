//! `tamga verify` for a scan or another document: says whether the file is the one that a record names.
//!
//! A file that no record names contradicts nothing, so it is never refuted.

use crate::support::audit_cache::attach_index;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure};
use crate::support::files::read_document_file;
use crate::support::options::AuditCacheOptions;
use crate::support::session::{Session, headline};
use crate::support::source::open_source;
use crate::verify::options::VerifyOptions;
use serde::Serialize;
use std::path::Path;
use tamga_ledger::documents::remove_metadata;
use tamga_pictures::{PictureError, prepare_pages, rewrite_pdf};
use tamga_verify::court::describe_naming_record;
use tamga_verify::documents::{FileMatch, FileSearch, NamingRecord, find_file, read_naming_records};
use tamga_verify::verify::{FailureKind, VerifiedSource};
use tamga_words::{Language, say};

#[derive(Serialize)]
struct DocumentOutput {
    checkpoint: CheckpointView,
    #[serde(flatten)]
    search: FileSearch,
    /// Whether the file is converted before it is published.
    #[serde(skip)]
    is_converted: bool,
}

/// The records of a verified receipt or court bundle.
pub(super) struct ProvenRecords<'a> {
    pub(super) checkpoint: CheckpointView,
    pub(super) records: Vec<NamingRecord>,
    /// The files that are attached to a bundle.
    pub(super) attached: Vec<&'a [u8]>,
}

/// Compares the file at `path` with the documents of a receipt or bundle.
pub(super) fn compare_with_proof(
    path: &Path,
    proven: ProvenRecords<'_>,
    arguments: &VerifyOptions,
    session: &Session,
) -> CliResult {
    let place = arguments.ledger.as_ref();
    let source = place.map(|place| open_source(place, session)).transpose()?;
    let find = |file: &[u8]| find_file(file, &proven.records, &proven.attached, source.as_deref());
    let (search, is_converted) = find_as_published(&read_document_file(session.disk(), path)?, find)?;
    report(&DocumentOutput { checkpoint: proven.checkpoint, search, is_converted }, session)
}

/// Looks for a file among all the documents of the ledger at `place`.
pub(super) fn search_ledger(place: &str, arguments: &VerifyOptions, session: &Session) -> CliResult {
    let file = read_document_file(session.disk(), &arguments.file)?;
    let source = open_source(place, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.pinned.genesis)?;
    attach_index(&AuditCacheOptions::default(), &opened, session);
    let records = read_naming_records(&opened)?;
    let (search, is_converted) = find_as_published(&file, |file| find_file(file, &records, &[], Some(&*source)))?;
    let checkpoint = CheckpointView::new(&opened.checkpoint, &opened.trust);
    report(&DocumentOutput { checkpoint, search, is_converted }, session)
}

/// Looks for a file, and then for the form in which it would have been published. One document must have all its pages.
/// Also returns whether that form comes from an encoder.
fn find_as_published<E>(file: &[u8], find: impl Fn(&[u8]) -> Result<FileSearch, E>) -> Result<(FileSearch, bool), E> {
    let exact = find(file)?;
    if !exact.matches.is_empty() {
        return Ok((exact, false));
    }
    let prepared = prepare_pages(file);
    let is_converted = match &prepared {
        Ok(pages) => pages.first() != remove_metadata(file).ok().as_ref(),
        Err(error) => matches!(error, PictureError::Signed | PictureError::TooMuchMemory),
    };
    // A person may have agreed to break a signature, and earlier versions rewrote more PDF files than this one.
    let pages = prepared.ok().filter(|_| is_converted).unwrap_or_else(|| rewrite_pdf(file).into_iter().collect());
    let Some((first, others)) = pages.split_first() else { return Ok((exact, is_converted)) };
    let mut search = find(first)?;
    for page in others {
        let found = find(page)?.matches;
        search.matches.retain(|one| found.iter().any(|other| other.record.digest == one.record.digest));
    }
    search.matches.iter_mut().for_each(|one| one.without_metadata = true);
    Ok((search, is_converted))
}

fn report(content: &DocumentOutput, session: &Session) -> CliResult {
    let language = session.language();
    let FileSearch { matches, unread } = &content.search;
    // Without its page list, a genuine page looks like any other file. So does one that another version converted.
    let is_absent = *unread == 0 && !content.is_converted;
    let (outcome, word) = match matches.is_empty() {
        false => ("verified", headline(true, language)),
        true if is_absent => ("not-recorded", language.say("NOT RECORDED")),
        true => ("unchecked", language.say("NOT EVERYTHING COULD BE CHECKED")),
    };
    session.print("verify", outcome, content, || {
        let finding = match matches.is_empty() {
            true => language.say("this file is not among the recorded documents that could be read"),
            false => language.say("this file is a recorded document"),
        };
        let mut lines = vec![format!("{word}  {finding}")];
        lines.extend(matches.iter().map(|one| describe_match(one, language)));
        if matches.is_empty() {
            let reassurance = language.say(
                "This does not make it a forgery: another photograph of the same paper is always a different file.",
            );
            lines.push(reassurance.to_owned());
        }
        lines.extend((*unread > 0).then(|| {
            say!(
                language,
                "documents that could not be read: {unread}. If the file is one of several pages, name a node or a \
                 mirror that has the document with --ledger",
                unread
            )
        }));
        if matches.is_empty() && content.is_converted {
            let advice = language.say(
                "such a file is converted before it is published, and another version of Tamga may convert it \
                 differently. Compare it with the published pages by eye",
            );
            lines.push(advice.to_owned());
        }
        lines.push(content.checkpoint.describe(language));
        lines.join("\n  ")
    });
    if matches.is_empty() { Err(Failure::Reported(FailureKind::Unchecked)) } else { Ok(()) }
}

fn describe_match(found: &FileMatch, language: Language) -> String {
    let record = describe_naming_record(&found.record, language);
    let page = found.page;
    match found.without_metadata {
        true => say!(language, "{record}; page {page}, recorded without its location and camera data", record, page),
        false => say!(language, "{record}; page {page}", record, page),
    }
}
