//! `tamga bundle` creates a court bundle. `tamga verify` and `tamga audit` also use this module to check one.

use super::args::BundleArgs;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::files::write_file;
use crate::support::output::{Output, advance, headline};
use crate::support::source::open_source;
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use tamga_client::court::{BundleRequest, MakeError, court_page, describe_court_bundle, make};
use tamga_client::verify::{VerifiedSource, VerifyError, trust_of};
use tamga_ledger::court::{CourtBundle, Subject};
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
    if let Some(first) = bundle.items.first().filter(|first| first.leaf.get() == 0) {
        // If the bundle belongs to another election, this error names it.
        trust_of(&first.entry, pinned)?;
    }
    let verified = bundle.verify(pinned).map_err(VerifyError::from)?;
    if let Some(path) = page {
        write_file(disk, path, court_page(bundle, &verified).as_bytes())?;
    }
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
    };
    output.print_verified(command, &content, || {
        format!("{}  {}", headline(true, language), describe_court_bundle(bundle, &verified, language))
    });
    Ok(())
}
