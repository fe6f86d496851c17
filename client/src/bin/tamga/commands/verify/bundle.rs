//! `tamga bundle` creates a court bundle. `tamga verify` and `tamga audit` also use this module to check one.

use super::args::{BundleArgs, VerifyArgs};
use crate::support::audit::require_audit;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::files::write_file;
use crate::support::output::{Output, advance, headline};
use crate::support::source::{open_source, scratch_space};
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use tamga_client::court::{
    BundleRequest, LedgerFindings, MakeError, court_report, court_summary, describe_court_bundle, make,
};
use tamga_client::verify::{VerifiedSource, VerifyError, trust_of};
use tamga_ledger::court::{CourtBundle, Subject, VerifiedCourt};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::{CONFIDENTIAL_BYTES_MAX, Kind};
use tamga_platform::disk::Disk;
use tamga_words::{Language, say};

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
}

pub(crate) fn run(arguments: &BundleArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    let source = open_source(&arguments.place.source, disk)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    let order = arguments.order.clone().unwrap_or_default();
    let read_body = |leaf: u64| {
        let path = arguments.bodies.as_ref()?.join(format!("{leaf}.body"));
        disk.read(&path, CONFIDENTIAL_BYTES_MAX as u64).ok()
    };
    let request = BundleRequest {
        subject: subject_from_args(arguments),
        order,
        body: &read_body,
        tool: concat!("tamga ", env!("CARGO_PKG_VERSION")).to_owned(),
    };
    let bar = output.progress("reading bundles");
    let bundle = make(&opened, &request, |done, all| advance(&bar, done, all));
    bar.finish_and_clear();
    let bundle = bundle.map_err(|error| match error {
        MakeError::Verify(error) => Failure::Verify(error),
        MakeError::Court(error) => Failure::Verify(VerifyError::Court(error)),
        error => library_error(error.to_string()),
    })?;
    // After the Archive seal, the cited checkpoint is older than the latest one.
    let last = bundle.checkpoints.last().map(|link| opened.trust.verify_checkpoint(link.note.as_bytes()));
    let cited = last.transpose().map_err(VerifyError::from)?.unwrap_or_else(|| opened.checkpoint.clone());
    let bytes = bundle.to_bytes();
    write_file(disk, &arguments.out, &bytes)?;
    let content = BundleOutput {
        checkpoint: CheckpointView::new(&cited, &opened.trust),
        subject: &bundle.subject,
        file: &arguments.out,
        bytes: bytes.len(),
        entries: bundle.items.len(),
        asked: bundle.items.iter().filter(|item| item.asked).count(),
        bodies: bundle.items.iter().filter(|item| !item.body.is_empty()).count(),
    };
    output.print_verified("bundle", &content, || format_bundle(&content, output.language()));
    Ok(())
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
    let written = say!(language, "written to {file} ({bytes} bytes); check it offline with", file, bytes);
    format!(
        "{}  {counts}\n  {}\n  {written}: tamga verify {file} --genesis {digest}",
        headline(true, language),
        content.checkpoint.describe(language),
    )
}

fn subject_from_args(arguments: &BundleArgs) -> Subject {
    let what = &arguments.what;
    match (what.station, what.constituency) {
        (Some(station), _) => Subject::Station(station),
        (None, Some(constituency)) => Subject::Constituency(constituency),
        (None, None) => {
            let ids: std::collections::BTreeSet<_> = what.record.iter().copied().collect();
            Subject::Records(ids.into_iter().collect())
        }
    }
}

#[derive(Serialize)]
struct BundleListing<'a> {
    checkpoint: CheckpointView,
    subject: &'a Subject,
    order: &'a str,
    tool: &'a str,
    checkpoints: Vec<u64>,
    entries: Vec<BundleEntryView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ledger: Option<&'a LedgerFindings>,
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
/// requested.
pub(super) fn verify_bundle(
    command: &str,
    bundle: &CourtBundle,
    pinned: &ElectionId,
    page: Option<&Path>,
    language: Language,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> CliResult {
    let verified = verify_offline(bundle, pinned)?;
    if let Some(path) = page {
        write_file(disk, path, court_report(bundle, &verified, None, language).as_bytes())?;
    }
    print_bundle(command, bundle, &verified, None, output)
}

/// Like [`verify_bundle`], but if `--ledger` is given, also audits that ledger and reports the additional findings.
pub(super) fn verify_bundle_with_ledger(
    bundle: &CourtBundle,
    arguments: &VerifyArgs,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> CliResult {
    const NAME: &str = "verify";
    let language = output.language();
    let pinned = &arguments.pinned.genesis;
    let page = arguments.html.as_deref();
    let Some(place) = &arguments.ledger else {
        return verify_bundle(NAME, bundle, pinned, page, language, disk, output);
    };
    if matches!(bundle.subject, Subject::Records(_)) {
        return Err(usage_error!(
            "cli.ledger_needs_place",
            "--ledger needs a bundle about a station or a constituency"
        ));
    }
    let verified = verify_offline(bundle, pinned)?;
    let source = open_source(place, disk)?;
    let opened = VerifiedSource::open(&*source, pinned)?.with_scratch(scratch_space(disk));
    // An older copy contradicts nothing, so it must not be reported as a refutation.
    if verified.checkpoints.last().is_some_and(|last| last.checkpoint().size > opened.size()) {
        return Err(usage_error!("cli.ledger_older_than_bundle", "this copy of the ledger is older than the bundle"));
    }
    let (_, state) = require_audit(NAME, &opened, language, output)?;
    let bar = output.progress("reading bundles");
    let findings =
        LedgerFindings::new(&bundle.subject, &verified, &opened, &state, |done, all| advance(&bar, done, all));
    bar.finish_and_clear();
    let findings = findings?;
    if let Some(path) = page {
        write_file(disk, path, court_report(bundle, &verified, Some(&findings), language).as_bytes())?;
    }
    print_bundle(NAME, bundle, &verified, Some(&findings), output)
}

fn verify_offline(bundle: &CourtBundle, pinned: &ElectionId) -> Result<VerifiedCourt, VerifyError> {
    if let Some(first) = bundle.items.first().filter(|first| first.leaf.get() == 0) {
        // If the bundle belongs to another election, this error names it.
        trust_of(&first.entry, pinned)?;
    }
    Ok(bundle.verify(pinned)?)
}

fn print_bundle(
    command: &str,
    bundle: &CourtBundle,
    verified: &VerifiedCourt,
    ledger: Option<&LedgerFindings>,
    output: &Output,
) -> CliResult {
    let language = output.language();
    let Some(last) = verified.checkpoints.last() else {
        return Err(usage_error!("cli.bundle_without_checkpoint", "the bundle has no checkpoint"));
    };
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
        checkpoint: CheckpointView::new(last, &verified.trust),
        subject: &bundle.subject,
        order: &bundle.order,
        tool: &bundle.tool,
        checkpoints: verified.checkpoints.iter().map(|one| one.checkpoint().size.get()).collect(),
        entries: verified.items.iter().map(entry).collect(),
        ledger,
    };
    output.print_verified(command, &content, || {
        // The summary comes last, because a terminal shows the end of a long list of entries.
        let summary = court_summary(bundle, verified, ledger, language).map(|text| format!("\n{text}"));
        let entries = describe_court_bundle(bundle, verified, language);
        format!("{}  {entries}{}", headline(true, language), summary.unwrap_or_default())
    });
    Ok(())
}
