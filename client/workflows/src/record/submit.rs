//! `tamga record submit` sends a signed record to a node and reports its verdict and publication.

use super::describe::irreversible_effect;
use super::duplicates::ensure_new;
use super::sets::{read_set, submit_set};
use super::signatures::sign_with_keys;
use crate::record::signing_options::SubmitOptions;
use crate::support::confirm::confirm;
use crate::support::documents::{DocumentSender, announce_public_documents};
use crate::support::embargo::{embargo_end_ms, is_held_by_embargo, suggest_notice};
use crate::support::error::{CliResult, Failure, draft_error, embargo_error, library_error, usage_error};
use crate::support::files::read_file;
use crate::support::keys::{ElectionMode, check_keys, load_record_key};
use crate::support::options::NodeOptions;
use crate::support::preview::{preview_or_warn, print_invalid_field};
use crate::support::sender::{NodeClient, NodeVerdict, Publication};
use crate::support::session::Session;
use crate::support::source::open_source;
use crate::support::verdict::ReportedVerdict;
use crate::warnings::describe_admission_refusal;
use serde::Serialize;
use std::path::PathBuf;
use tamga_author::author::Draft;
use tamga_author::drafting::discloses_counts;
use tamga_ledger::ids::RecordId;
use tamga_ledger::record::Record;
use tamga_ledger::submission::{LARGE_SUBMISSION_BYTES_MAX, Submission};
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::verdict::{Refusal, RefusalKind};
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};

#[derive(Serialize)]
struct SubmitOutput {
    record: String,
    /// The node that answered, or 0 if the source did not say which it is.
    node: u32,
    leaf: Option<u64>,
    verdict: ReportedVerdict,
    accepted: bool,
    /// The size of a published checkpoint that covers the record, or `None` if none appeared in time.
    published: Option<u64>,
    /// The organisations whose cosignatures were still missing when the wait for a checkpoint ended.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    waits_for: Vec<String>,
}

/// Submits one record and prints its verdict. The file is either fully signed, or a draft to sign with the given keys.
pub(super) fn submit_record(arguments: &SubmitOptions, session: &Session) -> CliResult {
    let mode = ElectionMode::from_pins(&arguments.place.pinned.genesis, &**session.disk());
    if let Some(set) = read_set(&arguments.record, session.disk())? {
        return submit_set(set, mode, arguments, session);
    }
    let bytes = read_file(session.disk(), &arguments.record, LARGE_SUBMISSION_BYTES_MAX as u64)?;
    let submission = if arguments.keys.is_empty() {
        Submission::from_bytes(&bytes).map_err(|error| not_signed_error(&bytes, error))?
    } else {
        let open = |path: &PathBuf| load_record_key(path, mode, &arguments.passphrase, session);
        let keys = arguments.keys.iter().map(open).collect::<Result<Vec<_>, _>>()?;
        let draft = Draft::from_bytes(&bytes).map_err(library_error)?;
        announce_public_documents(std::slice::from_ref(&draft), &arguments.record, session);
        sign_with_keys(draft, &keys)?
    };
    confirm_if_irreversible(&submission, arguments.yes, session)?;
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    check_keys(&arguments.keys, &opened.trust, &**session.disk())?;
    let record = submission.signed.parse().map_err(library_error)?;
    if !arguments.duplicates.allow_duplicate {
        ensure_new(&opened, &record, session)?;
    }
    submit_to_nodes(&submission, &opened, &arguments.nodes, session)?;
    let documents = DocumentSender { file: &arguments.record, opened: &opened, nodes: &arguments.nodes, session };
    documents.send_after_submitting([&record]);
    Ok(())
}

/// Submits a record to the node that was consulted when it was drafted.
pub(super) fn submit_to_source(submission: &Submission, opened: &VerifiedSource<'_>, session: &Session) -> CliResult {
    submit_to_nodes(submission, opened, &NodeOptions { nodes: Vec::new() }, session)
}

fn submit_to_nodes(
    submission: &Submission,
    opened: &VerifiedSource<'_>,
    nodes: &NodeOptions,
    session: &Session,
) -> CliResult {
    let parsed = submission.signed.parse().map_err(library_error)?;
    if is_held_by_embargo(opened, &parsed)? {
        suggest_notice(opened, &parsed, session);
        return Err(embargo_error(embargo_end_ms(opened, parsed.scope)?));
    }
    if discloses_counts(opened, &parsed).map_err(draft_error)? {
        ensure_acceptable(submission.signed.id(), &parsed, opened, session)?;
    }
    let sender = NodeClient::new(opened.trust.clone(), nodes, opened.files.source())?;
    let record = submission.signed.id();
    let NodeVerdict { node, leaf, verdict, accepted } = sender.submit_for_verdict(submission)?;
    let language = session.language();
    let mut content = SubmitOutput {
        record: record.to_string(),
        node,
        leaf: leaf.map(LeafIndex::get),
        verdict,
        accepted,
        published: None,
        waits_for: Vec::new(),
    };
    // Print the verdict now, because publication may take a minute.
    session.print_early(&format_verdict(&content, language));
    if content.verdict.is_refused_as(Refusal::ContentInvalid) {
        print_invalid_field(opened, &parsed, session);
    }
    // The entry only says that the record expired, although it has no deadline.
    if content.verdict.is_refused_as(Refusal::Expired) && parsed.not_after_ms == 0 {
        session.print_notice(&format!("tamga: {}", language.say(RefusalKind::OutcomeOutdated.text())));
    }
    // Nodes only turn an Archive seal away with this code.
    if matches!(&content.verdict, ReportedVerdict::NotTaken { code, .. } if code == Refusal::SealPremature.slug()) {
        session.print_notice(&format!("tamga: {}", describe_admission_refusal(Refusal::SealPremature, language)));
    }
    let Publication { size, waits_for } = sender.wait_for_publication(&record, leaf, session);
    content.published = size;
    content.waits_for = waits_for;
    session.report_check("record", accepted, &content, || format_publication(&content, language))
}

/// Asks the node whether the ledger would reject the record now. If so, fails as if the record had been rejected.
///
/// The check is needed because the ledger may have changed since the record was drafted. Even a rejected record can be
/// published, and comparing its counts with those of an accepted version could reveal how a single ballot was marked.
fn ensure_acceptable(id: RecordId, record: &Record, opened: &VerifiedSource<'_>, session: &Session) -> CliResult {
    let language = session.language();
    let Some(refusal) = preview_or_warn(opened, record, 0, None, session)?.and_then(|answer| answer.refusal) else {
        return Ok(());
    };
    let content = SubmitOutput {
        record: id.to_string(),
        node: opened.files.source().node()?.unwrap_or(0),
        leaf: None,
        verdict: ReportedVerdict::from_refusal_code(refusal.code),
        accepted: false,
        published: None,
        waits_for: Vec::new(),
    };
    let why = language.say("not sent: the ledger would reject the record, which could make its counts public");
    Err(session.report_refutation("record", &content, || format!("{}\n  {why}", format_verdict(&content, language))))
}

/// Returns the error for a file that is not a signed record, with a hint if it is an unsigned draft.
fn not_signed_error(bytes: &[u8], error: impl tamga_words::ToMessage) -> Failure {
    if Draft::from_bytes(bytes).is_err() {
        return library_error(error);
    }
    usage_error!(
        "cli.draft_unsigned",
        "this is an unsigned draft: run sign and merge first, or pass the signers' keys with --key"
    )
}

/// Formats the node's verdict.
fn format_verdict(content: &SubmitOutput, language: Language) -> String {
    let SubmitOutput { record, node, leaf, verdict, .. } = content;
    let leaf_in_words = match leaf {
        Some(leaf) => format!("{} {leaf}", language.say_as("submit", "entry")),
        None => language.say("no entry number").to_owned(),
    };
    let name = language.say_as("prove", "record");
    let by = if *node == 0 { String::new() } else { format!(", {} {node}", language.say("according to node")) };
    let verdict = verdict.describe(language);
    format!("{name} {record}\n  {leaf_in_words}{by}: {verdict}")
}

/// Formats the record's publication status.
fn format_publication(content: &SubmitOutput, language: Language) -> String {
    let text = match (content.leaf, content.published) {
        (_, Some(size)) => say!(language, "published: the checkpoint of size {size} covers it", size),
        (Some(_), None) => language.say("not published yet").to_owned(),
        (None, None) => language.say("not recorded").to_owned(),
    };
    format!("  {text}")
}

/// Asks for confirmation before submitting an irreversible record.
pub(super) fn confirm_if_irreversible(submission: &Submission, yes: bool, session: &Session) -> CliResult {
    let language = session.language();
    let record = submission.signed.parse().map_err(library_error)?;
    irreversible_effect(&record, language).map_or(Ok(()), |what| confirm(yes, what, session))
}
