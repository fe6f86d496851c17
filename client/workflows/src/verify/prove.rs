//! `tamga prove` writes a proof that a record is in the published ledger.

use super::lookup::prove_named;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::CliResult;
use crate::support::files::{companion_path, write_file};
use crate::support::session::{Session, headline};
use crate::support::source::open_source;
use crate::verify::options::ProveOptions;
use serde::Serialize;
use std::path::Path;
use tamga_ledger::ids::RecordId;
use tamga_ledger::tree::LeafIndex;
use tamga_verify::court::verdict_in_words;
use tamga_verify::source::SourceError;
use tamga_verify::verify::{ProofBundle, VerifiedSource, prove};
use tamga_words::{Language, say};

#[derive(Serialize)]
struct ProveOutput<'a> {
    record: RecordId,
    leaf: u64,
    verdict: String,
    /// The record's verdict as text, in the user's language.
    #[serde(skip)]
    verdict_text: String,
    time_ms: u64,
    file: &'a Path,
    bytes: usize,
    checkpoint: CheckpointView,
}

pub fn run(arguments: &ProveOptions, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    let (receipt, verified) = match &arguments.what.record {
        Some(name) => prove_named(&opened, name, session)?,
        None => {
            let leaf = arguments.what.leaf.and_then(|leaf| LeafIndex::new(leaf).ok());
            prove(&opened, leaf.ok_or_else(|| SourceError::Missing("a leaf with this index".to_owned()))?)?
        }
    };
    if let Some(path) = &arguments.tlog_proof {
        write_file(session.disk(), path, receipt.to_tlog_proof().as_bytes())?;
        write_file(session.disk(), &companion_path(path, "entry"), &receipt.entry)?;
        // These files let `tamga verify` check such a proof offline too.
        write_file(session.disk(), &companion_path(path, "genesis"), &opened.genesis)?;
        if !opened.history.is_empty() {
            write_file(session.disk(), &companion_path(path, "history"), &opened.history.to_bytes())?;
        }
    }
    let bytes = ProofBundle { genesis: opened.genesis.clone(), receipt, history: opened.history.clone() }.to_bytes();
    let path = &arguments.out;
    write_file(session.disk(), path, &bytes)?;
    let content = ProveOutput {
        record: verified.record_id(),
        leaf: verified.leaf().get(),
        verdict: verified.entry().verdict.to_string(),
        verdict_text: verdict_in_words(&verified.entry().verdict, session.language()),
        time_ms: verified.entry().time_ms,
        file: path,
        bytes: bytes.len(),
        checkpoint: CheckpointView::new(&opened.checkpoint, &opened.trust),
    };
    session.print_verified("prove", &content, || format_receipt(&content, session.language()));
    Ok(())
}

fn format_receipt(content: &ProveOutput<'_>, language: Language) -> String {
    let file = content.file.display();
    let bytes = content.bytes;
    let digest = &content.checkpoint.election;
    let written = say!(language, "written to {file} ({bytes} bytes); check it offline with", file, bytes);
    format!(
        "{}  {} {}\n  {} {}, {}\n  {}\n  {written}: tamga verify {file} --genesis {digest}",
        headline(true, language),
        language.say_as("prove", "record"),
        content.record,
        language.say("is entry"),
        content.leaf,
        content.verdict_text,
        content.checkpoint.describe(language),
    )
}
