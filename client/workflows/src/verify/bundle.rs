//! `tamga bundle` creates a court bundle. `tamga verify` and `tamga audit` also use this module to check one.

use super::document::{ProvenRecords, compare_with_proof};
use crate::support::audit::require_audit;
use crate::support::audit_cache::attach_index;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure, library_error, read_error, usage_error, write_error};
use crate::support::files::{companion_path, write_file};
use crate::support::ledger::{read_station_option, require_definition};
use crate::support::options::AuditCacheOptions;
use crate::support::session::{Session, headline};
use crate::support::source::{open_source, scratch_space};
use crate::verify::options::{BundleOptions, VerifyOptions};
use serde::Serialize;
use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;
use tamga_author::election::{ProvenCorrection, find_correction};
use tamga_labels::assessment::terms;
use tamga_labels::succession::{describe_link, describe_succession};
use tamga_ledger::assessment::Standing;
use tamga_ledger::court::{COURT_BYTES_MAX, CourtBundle, Subject, VerifiedCourt};
use tamga_ledger::documents::{attach_files, read_attachments};
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::{CONFIDENTIAL_BYTES_MAX, Kind};
use tamga_ledger::results::ContestStatus;
use tamga_ledger::succession::Link;
use tamga_platform::disk::Disk;
use tamga_verify::court::{
    BundleRequest, CourtDocument, GatheredFiles, LedgerFindings, MakeError, court_report_with_documents, court_summary,
    describe_court_bundle, describe_subject, gather_files, list_links, make, read_documents,
};
use tamga_verify::verify::{Refutation, VerifiedSource, VerifyError, trust_of};
use tamga_words::{Language, say};

/// The suffix of the file that holds the documents of some bundles that releases up to 0.6.0 wrote.
const DOCUMENTS_SUFFIX: &str = "documents";

#[derive(Serialize)]
struct BundleOutput<'a> {
    checkpoint: CheckpointView,
    subject: &'a Subject,
    file: &'a Path,
    bytes: usize,
    entries: usize,
    /// The number of entries in the court bundle that match the request. The rest are supporting entries: keys, the
    /// definition and stage seals.
    asked: usize,
    /// The number of confidential bodies included.
    bodies: usize,
    /// The number of attached files: pages and page lists.
    files: usize,
}

pub fn run(arguments: &BundleOptions, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    attach_index(&AuditCacheOptions::default(), &opened, session);
    let correction = find_correction(&opened)?;
    if let Some(ProvenCorrection { link, .. }) = &correction {
        if !arguments.replaced && !arguments.what.link {
            return Err(VerifyError::Replaced(Box::new(link.clone())).into());
        }
        session.print_notice(&describe_link(link, &opened.trust.election().organisations, session.language()));
    }
    let order = arguments.order.clone().unwrap_or_default();
    let read_body = |leaf: u64| {
        let path = arguments.bodies.as_ref()?.join(format!("{leaf}.body"));
        session.disk().read(&path, CONFIDENTIAL_BYTES_MAX as u64).ok()
    };
    let request = BundleRequest {
        subject: subject_from_args(arguments, &opened, correction.as_ref())?,
        order,
        body: &read_body,
        tool: concat!("tamga ", env!("CARGO_PKG_VERSION")).to_owned(),
    };
    let bundle = session.progress("reading bundles").run(|progress| make(&opened, &request, progress));
    let bundle = bundle.map_err(|error| match error {
        MakeError::Verify(error) => Failure::Verify(error),
        MakeError::Court(error) => Failure::Verify(VerifyError::Court(error)),
        error => library_error(error.to_string()),
    })?;
    // After the Archive seal, the cited checkpoint is older than the latest one.
    let last = bundle.checkpoints.last().map(|link| opened.trust.verify_checkpoint(link.note.as_bytes()));
    let cited = last.transpose().map_err(VerifyError::from)?.unwrap_or_else(|| opened.checkpoint.clone());
    let mut bytes = bundle.to_bytes();
    let GatheredFiles { files, is_cut_short } =
        if arguments.no_documents { GatheredFiles::default() } else { gather_files(&bundle, bytes.len(), &*source)? };
    if is_cut_short {
        session.print_notice(session.language().say("Not all documents fit in the bundle. Make one for each station."));
    }
    attach_files(&mut bytes, &files);
    write_file(session.disk(), &arguments.out, &bytes)?;
    remove_separate_documents(&arguments.out, session)?;
    let content = BundleOutput {
        checkpoint: CheckpointView::new(&cited, &opened.trust),
        subject: &bundle.subject,
        file: &arguments.out,
        bytes: bytes.len(),
        entries: bundle.items.len(),
        asked: bundle.items.iter().filter(|item| item.asked).count(),
        bodies: bundle.items.iter().filter(|item| !item.body.is_empty()).count(),
        files: files.len(),
    };
    session.print_verified("bundle", &content, || format_bundle(&content, session.language()));
    Ok(())
}

/// Removes the documents next to a bundle that was overwritten, which would be read instead of the new bundle's own.
fn remove_separate_documents(bundle: &Path, session: &Session) -> CliResult {
    let path = companion_path(bundle, DOCUMENTS_SUFFIX);
    match session.disk().remove(&path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(write_error(&path, error)),
        _ => Ok(()),
    }
}

/// Returns the bytes that hold a bundle's documents: the file next to it if there is one, or else `bundle` itself.
pub(super) fn load_documents(path: &Path, bundle: Vec<u8>, disk: &Arc<dyn Disk>) -> Result<Vec<u8>, Failure> {
    let path = companion_path(path, DOCUMENTS_SUFFIX);
    match disk.read(&path, COURT_BYTES_MAX as u64) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(bundle),
        read => read.map_err(|error| read_error(&path, error)),
    }
}

fn format_bundle(content: &BundleOutput<'_>, language: Language) -> String {
    let asked = content.asked;
    let beside = content.entries - content.asked;
    let bodies = content.bodies;
    let file = content.file.display();
    let bytes = content.bytes;
    let digest = &content.checkpoint.election;
    let counts = say!(
        language,
        "requested entries: {asked}, supporting entries: {beside}, confidential bodies: {bodies}",
        asked,
        beside,
        bodies
    );
    let files = content.files;
    let counts = if files == 0 { counts } else { say!(language, "{counts}, attached files: {files}", counts, files) };
    let written = say!(language, "written to {file} ({bytes} bytes); check it offline with", file, bytes);
    format!(
        "{}  {counts}\n  {}\n  {written}: tamga verify {file} --genesis {digest}",
        headline(true, language),
        content.checkpoint.describe(language),
    )
}

fn subject_from_args(
    arguments: &BundleOptions,
    opened: &VerifiedSource<'_>,
    correction: Option<&ProvenCorrection>,
) -> Result<Subject, Failure> {
    let what = &arguments.what;
    let receipts = correction.filter(|_| what.link).into_iter().flat_map(|correction| &correction.receipts);
    let link_ids = receipts.filter_map(|receipt| Some(Entry::from_bytes(&receipt.entry).ok()?.record_id()));
    Ok(match (&what.station, what.constituency) {
        (Some(station), _) => Subject::Station(read_station_option(&require_definition(opened)?, station)?),
        (None, Some(constituency)) => Subject::Constituency(constituency),
        (None, None) => {
            let ids: std::collections::BTreeSet<_> = what.record.iter().copied().chain(link_ids).collect();
            Subject::Records(ids.into_iter().collect())
        }
    })
}

#[derive(Serialize)]
struct BundleListing<'a> {
    checkpoint: CheckpointView,
    subject: &'a Subject,
    order: &'a str,
    tool: &'a str,
    checkpoints: Vec<u64>,
    entries: Vec<BundleEntryView>,
    documents: &'a [CourtDocument<'a>],
    #[serde(skip_serializing_if = "Option::is_none")]
    ledger: Option<&'a LedgerFindings>,
    /// The stage, standing and outcome of the subject's contest. Empty unless the ledger was audited.
    statuses: &'a [ContestStatus],
    /// The links to successors that the bundle proves, or that the audited ledger has.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    links: Vec<Link>,
}

#[derive(Serialize)]
struct BundleEntryView {
    leaf: u64,
    about: bool,
    record: String,
    kind: Option<Kind>,
    scope: Option<String>,
    time_ms: u64,
    verdict: String,
    body: bool,
    first_checkpoint: u64,
}

/// Verifies a bundle of entries and proofs prepared for a court, prints its contents, and writes an HTML page if
/// requested. `file` comes from [`load_documents`].
pub(super) fn verify_bundle(
    command: &str,
    bundle: &CourtBundle,
    file: &[u8],
    pinned: &ElectionId,
    page: Option<&Path>,
    session: &Session,
) -> CliResult {
    let verified = verify_offline(bundle, pinned)?;
    let documents = verify_documents(command, &verified, file, session)?;
    session
        .deliver_page(page, || court_report_with_documents(bundle, &verified, None, &documents, session.language()))?;
    print_bundle(command, bundle, &verified, None, &documents, session)
}

/// Matches the attached files with the bundle's records. A file that none of them names refutes the bundle.
fn verify_documents<'a>(
    command: &str,
    verified: &VerifiedCourt,
    file: &'a [u8],
    session: &Session,
) -> Result<Vec<CourtDocument<'a>>, Failure> {
    let language = session.language();
    read_documents(verified, file).map_err(|error| {
        let refutation = Refutation::from_unnamed_attachment(file);
        let text = || match refutation {
            Some(_) => format!("{}  {}", headline(false, language), language.translate_error(&error)),
            None => language.say("could not check: the bundle's attached files are damaged. Copy it again").to_owned(),
        };
        session.report_failed_check(command, refutation, &serde_json::json!({ "error": error.to_string() }), text)
    })
}

/// Like [`verify_bundle`], but if `--ledger` is given, also audits that ledger and reports the additional findings.
pub(super) fn verify_bundle_with_ledger(
    bundle: &CourtBundle,
    file: &[u8],
    arguments: &VerifyOptions,
    session: &Session,
) -> CliResult {
    const NAME: &str = "verify";
    let language = session.language();
    let pinned = &arguments.pinned.genesis;
    let page = arguments.html.as_deref();
    if let Some(path) = &arguments.document {
        let verified = verify_offline(bundle, pinned)?;
        let proven = ProvenRecords {
            checkpoint: last_checkpoint(&verified)?,
            records: verify_documents(NAME, &verified, file, session)?.iter().map(|one| one.record).collect(),
            attached: read_attachments(file).unwrap_or_default(),
        };
        return compare_with_proof(path, proven, arguments, session);
    }
    let Some(place) = &arguments.ledger else {
        return verify_bundle(NAME, bundle, file, pinned, page, session);
    };
    if matches!(bundle.subject, Subject::Records(_)) {
        return Err(usage_error!(
            "cli.ledger_needs_place",
            "--ledger needs a bundle about a station or a constituency"
        ));
    }
    let verified = verify_offline(bundle, pinned)?;
    let documents = verify_documents(NAME, &verified, file, session)?;
    let source = open_source(place, session)?;
    let opened = VerifiedSource::open(&*source, pinned)?.with_scratch(scratch_space(session.disk()));
    // An older copy contradicts nothing, so it must not be reported as a refutation.
    if verified.checkpoints.last().is_some_and(|last| last.checkpoint().size > opened.size()) {
        return Err(usage_error!("cli.ledger_older_than_bundle", "this copy of the ledger is older than the bundle"));
    }
    let (_, state) = require_audit(NAME, &opened, language, session)?;
    let findings = session
        .progress("reading bundles")
        .run(|progress| LedgerFindings::new(&bundle.subject, &verified, &opened, &state, progress))?;
    session
        .deliver_page(page, || court_report_with_documents(bundle, &verified, Some(&findings), &documents, language))?;
    print_bundle(NAME, bundle, &verified, Some(&findings), &documents, session)
}

fn verify_offline(bundle: &CourtBundle, pinned: &ElectionId) -> Result<VerifiedCourt, VerifyError> {
    if let Some(first) = bundle.items.first().filter(|first| first.leaf.get() == 0) {
        // If the bundle belongs to another election, this error names it.
        trust_of(&first.entry, pinned)?;
    }
    bundle.verify(pinned).map_err(|error| VerifyError::from(error).unless_zero_filled(&bundle.to_bytes(), "bundle"))
}

fn last_checkpoint(verified: &VerifiedCourt) -> Result<CheckpointView, Failure> {
    let last = verified.checkpoints.last().map(|last| CheckpointView::new(last, &verified.trust));
    last.ok_or_else(|| usage_error!("cli.bundle_without_checkpoint", "the bundle has no checkpoint"))
}

fn print_bundle(
    command: &str,
    bundle: &CourtBundle,
    verified: &VerifiedCourt,
    ledger: Option<&LedgerFindings>,
    documents: &[CourtDocument<'_>],
    session: &Session,
) -> CliResult {
    let language = session.language();
    let entry = |item: &tamga_ledger::court::VerifiedItem| BundleEntryView {
        leaf: item.leaf.get(),
        about: item.asked,
        record: item.entry.record_id().to_string(),
        kind: item.record.as_ref().and_then(|record| Kind::from_number(record.kind)),
        scope: item.record.as_ref().map(|record| format!("{:?}", record.scope)),
        time_ms: item.entry.time_ms,
        verdict: item.entry.verdict.to_string(),
        body: item.body,
        first_checkpoint: item.covered_by.get(),
    };
    let content = BundleListing {
        checkpoint: last_checkpoint(verified)?,
        subject: &bundle.subject,
        order: &bundle.order,
        tool: &bundle.tool,
        checkpoints: verified.checkpoints.iter().map(|one| one.checkpoint().size.get()).collect(),
        entries: verified.items.iter().map(entry).collect(),
        documents,
        ledger,
        statuses: ledger.map(LedgerFindings::statuses).unwrap_or_default(),
        links: list_links(verified, ledger),
    };
    session.print_verified(command, &content, || {
        let details = || describe_court_bundle(bundle, verified, language);
        let mut text = match court_summary(bundle, verified, ledger, language) {
            None => format!("{}  {}", headline(true, language), details()),
            Some(summary) => {
                let title = describe_subject(&bundle.subject, &verified.definition, language);
                let standing = ledger.map_or(Standing::Incomplete, LedgerFindings::standing);
                let first = terms::qualify(&format!("{}  {title}", headline(true, language)), standing, language);
                let rest = match session.is_verbose() {
                    true => details(),
                    false => language
                        .say("Add --verbose to list the entries, or --html FILE for the full report.\n")
                        .to_owned(),
                };
                format!("{first}\n  {}\n\n{summary}\n{rest}", content.checkpoint.describe(language))
            }
        };
        for line in describe_succession(verified.trust.election(), &content.links, language) {
            text = format!("{}\n{line}\n", text.trim_end());
        }
        if ledger.is_none() {
            let remark =
                language.say("Later entries may have replaced a protocol or annulled a vote. A file cannot show that.");
            text = format!("{}\n{remark}\n", text.trim_end());
        }
        if !documents.is_empty() {
            let lines: Vec<String> = documents.iter().map(|document| document.describe(language)).collect();
            text += &format!("\n{}:\n  {}\n", language.say("Documents"), lines.join("\n  "));
        }
        text
    });
    Ok(())
}
