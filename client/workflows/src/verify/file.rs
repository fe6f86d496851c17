//! `tamga verify`: verifies a file, detecting its type from its content. It may be a receipt, a court bundle, evidence,
//! the genesis record, a checkpoint, an inclusion proof or a paper protocol's code. A source is contacted only for data
//! that the file lacks.

use super::bundle::{load_documents, verify_bundle_with_ledger};
use super::checkpoint::restore_note;
use super::document::search_ledger;
use super::evidence::verify_evidence;
use super::lookup::{RecordName, find_paper_code, prove_named};
use super::receipt::{ProvenReceipt, find_counted_unit};
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, saved_checkpoint_error, usage_error};
use crate::support::files::companion_path;
use crate::support::pins::pinned_name;
use crate::support::session::{Session, headline};
use crate::support::source::open_source;
use crate::verify::options::VerifyOptions;
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use tamga_labels::names::join_organisations;
use tamga_ledger::court::COURT_BYTES_MAX;
use tamga_ledger::entry::{ENTRY_BYTES_MAX, Entry, Payload};
use tamga_ledger::history::HISTORY_BYTES_MAX;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Kind;
use tamga_ledger::receipt::ReceiptError;
use tamga_ledger::submission::{Submission, record_of};
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::Verdict;
use tamga_platform::disk::Disk;
use tamga_platform::stored::StoredFile;
use tamga_verify::report::text_page;
use tamga_verify::source::{LedgerFiles, Source, SourceError};
use tamga_verify::verify::{
    NoReceipt, ProofFile, UnsignedProof, VerifiedSource, VerifyError, follow_history, read_proof, trust_of,
};
use tamga_words::{Language, say};

pub fn run(arguments: &VerifyOptions, session: &Session) -> CliResult {
    let bytes = match read_input(&**session.disk(), &arguments.file, COURT_BYTES_MAX) {
        Ok(bytes) => bytes,
        Err(error) => return verify_without_file(error, arguments, session),
    };
    let is_checkpoint = |note: &Vec<u8>| matches!(read_proof(note), Err(NoReceipt::Checkpoint));
    let bytes = restore_note(&bytes).filter(is_checkpoint).unwrap_or(bytes);
    // Windows may save a proof in text form as UTF-16 or with CR LF. A binary file never decodes as text.
    let bytes = tamga_keys::decode_text(&bytes).map_or(bytes, |text| text.as_bytes().to_vec());
    let bytes = wrap_genesis_file(bytes);
    let pinned = &arguments.pinned.genesis;
    let ledger = arguments.ledger.as_deref();
    let proof = read_proof(&bytes);
    if proof == Err(NoReceipt::Text)
        && let Some(code) = find_paper_code(&String::from_utf8_lossy(&bytes))
    {
        // A link in a file is never followed: it would tell its author who checks the file.
        return verify_paper_code(code, None, arguments, session);
    }
    if let Some(unsigned) = UnsignedProof::from_json(&bytes) {
        let place = find_ledger(arguments, session.disk()).ok_or(NoReceipt::UnsignedProof)?;
        let source = open_source(&place, session)?;
        let opened = VerifiedSource::open(&*source, pinned)?;
        let verified = unsigned.verify(&opened)?;
        let receipt = ProvenReceipt { verified: &verified, trust: &opened.trust, ledger, note: None };
        return receipt.report(arguments, session);
    }
    if let (Some(place), Err(NoReceipt::Everyday(_) | NoReceipt::Text)) = (ledger, &proof) {
        return search_ledger(place, arguments, session);
    }
    if arguments.document.is_some() {
        // Only receipts and bundles have records. Any other file would verify, and seem to vouch for the document.
        proof.as_ref().map_err(|fault| VerifyError::from(fault.clone()))?;
    }
    let is_self_contained = matches!(proof, Ok(ProofFile::Bundle(_)) | Err(NoReceipt::Entry));
    let warn_of_unused_ledger = || {
        if is_self_contained && ledger.is_some() && arguments.document.is_none() {
            session
                .print_notice(session.language().say("--ledger is ignored, because this file can be verified alone"));
        }
    };
    let file = match proof {
        Ok(file) => file,
        Err(NoReceipt::Evidence) => {
            let page = arguments.html.as_deref();
            return verify_evidence(&bytes, pinned, arguments.ledger.as_deref(), page, session);
        }
        Err(NoReceipt::Entry) => {
            warn_of_unused_ledger();
            return verify_genesis(&bytes, arguments, session);
        }
        Err(NoReceipt::Checkpoint) if has_source(arguments, session.disk()) => {
            return verify_saved_checkpoint(&bytes, arguments, session);
        }
        Err(fault) => return Err(VerifyError::from(fault).into()),
    };
    let unless_damaged =
        |error: VerifyError, bytes: &[u8], path: &Path| error.unless_zero_filled(bytes, &path.display().to_string());
    let (trust, verified) = match file {
        ProofFile::Court(bundle) => {
            let documents = load_documents(&arguments.file, bytes, session.disk())?;
            return verify_bundle_with_ledger(&bundle, &documents, arguments, session);
        }
        ProofFile::Bundle(bundle) => {
            let trust = bundle.trust(pinned).map_err(|error| unless_damaged(error, &bytes, &arguments.file))?;
            let verified = bundle.receipt.verify(&trust);
            (trust, verified)
        }
        ProofFile::Receipt(_) if !has_source(arguments, session.disk()) => {
            return Err(usage_error!(
                "cli.receipt_needs_ledger",
                "this receipt does not include the election's keys. Add --ledger LEDGER, or download it again with \
                 the link “Receipt” on the record's page"
            ));
        }
        ProofFile::Receipt(receipt) => {
            let trust = load_trust(arguments, None, session)?;
            let verified = receipt.verify(&trust);
            (trust, verified)
        }
        ProofFile::Tlog(proof) => {
            let path = companion_path(&arguments.file, "entry");
            let genesis = companion_path(&arguments.file, "genesis");
            let entry = read_input(&**session.disk(), &path, ENTRY_BYTES_MAX)?;
            let trust = load_trust(arguments, Some(&genesis), session)?;
            let verified = proof.verify(&entry, &trust).map_err(|error| match Entry::from_bytes(&entry) {
                // A file that is not a whole entry contradicts nothing.
                Err(damage) => ReceiptError::Entry(damage),
                Ok(_) => error,
            });
            (trust, Ok(verified.map_err(|error| unless_damaged(error.into(), &entry, &path))?))
        }
    };
    let verified = verified.map_err(|error| unless_damaged(error.into(), &bytes, &arguments.file))?;
    if find_counted_unit(&verified).is_none() {
        warn_of_unused_ledger();
    }
    ProvenReceipt { verified: &verified, trust: &trust, ledger, note: None }.report(arguments, session)
}

/// Turns a ceremony's `genesis.cbor`, which is a signed record, into the entry that it becomes. The genesis digest
/// covers only the record. Returns any other file unchanged.
fn wrap_genesis_file(bytes: Vec<u8>) -> Vec<u8> {
    let wrap = |file: Submission| Entry {
        time_ms: 0,
        verdict: Verdict::Accepted(Vec::new()),
        payload: Payload::Full(file.signed),
    };
    Submission::from_bytes(&bytes).ok().map(wrap).filter(is_genesis).map_or(bytes, |entry| entry.to_bytes())
}

fn is_genesis(entry: &Entry) -> bool {
    record_of(entry).is_some_and(|record| record.is_kind(Kind::Election))
}

/// Handles an argument that is not a readable file: it may be a paper protocol's code, a folder or an address.
fn verify_without_file(error: SourceError, arguments: &VerifyOptions, session: &Session) -> CliResult {
    let place = arguments.file.to_string_lossy();
    let is_folder = arguments.file.is_dir();
    let link = place.contains("://").then_some(&*place);
    match find_paper_code(&place).filter(|_| !is_folder) {
        Some(code) => verify_paper_code(code, link, arguments, session),
        None if is_folder || link.is_some() => Err(usage_error!(
            "cli.verify_needs_file",
            "{place} is not a file. To check a whole ledger, run: tamga audit {place}",
            place = place.to_string()
        )),
        None => Err(error.into()),
    }
}

/// Proves that the protocol with this code is recorded. Asks the site of `link` if no ledger is named or pinned.
fn verify_paper_code(code: String, link: Option<&str>, arguments: &VerifyOptions, session: &Session) -> CliResult {
    let place = find_ledger(arguments, session.disk()).or_else(|| link.map(str::to_owned));
    let place = place.ok_or_else(|| {
        usage_error!("cli.code_needs_ledger", "to look up the protocol with the code {code}, add --ledger LEDGER", code)
    })?;
    let source = open_source(&place, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.pinned.genesis)?;
    let note = say!(
        session.language(),
        "Only the code {code} was checked. Compare the figures on the paper yourself: `tamga unit` lists every version.",
        code
    );
    let (_, verified) = prove_named(&opened, &RecordName::PaperCode(code), session)?;
    let ledger = Some(place.as_str());
    ProvenReceipt { verified: &verified, trust: &opened.trust, ledger, note: Some(note) }.report(arguments, session)
}

#[derive(Serialize)]
struct GenesisEntryOutput {
    /// The genesis digest, which is printed in the official gazette.
    election: ElectionId,
    rehearsal: bool,
    title: String,
    organisations: Vec<String>,
    nodes: usize,
}

/// Verifies that a ledger's first entry is the genesis record with the pinned digest.
fn verify_genesis(bytes: &[u8], arguments: &VerifyOptions, session: &Session) -> CliResult {
    if !Entry::from_bytes(bytes).is_ok_and(|entry| entry.verdict.is_accepted() && is_genesis(&entry)) {
        return Err(VerifyError::NoReceipt(NoReceipt::Entry).into());
    }
    let trust = trust_of(bytes, &arguments.pinned.genesis)
        .map_err(|error| error.unless_zero_filled(bytes, &arguments.file.display().to_string()))?;
    let election = trust.election();
    let title = tamga_labels::parallel::words::title(election);
    let content = GenesisEntryOutput {
        election: *trust.election_id(),
        rehearsal: election.real.is_false(),
        title: session.language().select(&title.ky, &title.ru, &title.en).to_owned(),
        organisations: trust.registry().organisations().map(|(name, _)| name.to_owned()).collect(),
        nodes: trust.nodes().len(),
    };
    let text = |language: Language| {
        let what = language.say("this is the genesis record whose digest was printed in the gazette");
        let founded = language.say("founded by");
        format!(
            "{what}: {}\n  {founded}: {}",
            content.election,
            join_organisations(&election.organisations, &content.organisations, language)
        )
    };
    session.deliver_page(arguments.html.as_deref(), || {
        let description = |language: Language| (language.say("Genesis record").to_owned(), text(language));
        text_page(&title, content.rehearsal, description)
    })?;
    session.print_verified("verify", &content, || {
        let language = session.language();
        let rehearsal = match content.rehearsal {
            true => format!("\n  {}", language.say("REHEARSAL, not a real election")),
            false => String::new(),
        };
        format!("{}  {}{rehearsal}\n  {}", headline(true, language), content.title, text(language))
    });
    Ok(())
}

#[derive(Serialize)]
struct SavedCheckpointOutput {
    checkpoint: CheckpointView,
}

/// Verifies a saved checkpoint and shows who signed it. To check that a ledger still extends the checkpoint, use
/// `tamga checkpoint --since-file`.
fn verify_saved_checkpoint(bytes: &[u8], arguments: &VerifyOptions, session: &Session) -> CliResult {
    let trust = load_trust(arguments, None, session)?;
    let verified = trust.verify_checkpoint(bytes).map_err(|error| saved_checkpoint_error(&arguments.file, error))?;
    let content = SavedCheckpointOutput { checkpoint: CheckpointView::new(&verified, &trust) };
    let language = session.language();
    let title = &trust.election().title;
    session.deliver_page(arguments.html.as_deref(), || {
        let description =
            |language: Language| (language.say("Checkpoint").to_owned(), content.checkpoint.describe(language));
        text_page(title, content.checkpoint.rehearsal, description)
    })?;
    session.print_verified("verify", &content, || {
        let name = language.select(&title.ky, &title.ru, &title.en);
        format!("{}  {name}\n  {}", headline(true, language), content.checkpoint.describe(language))
    });
    Ok(())
}

/// Loads the election's keys and trust policy from the files or the source named on the command line. Falls back to the
/// files stored next to the proof file.
fn load_trust(arguments: &VerifyOptions, genesis: Option<&Path>, session: &Session) -> Result<Trust, VerifyError> {
    // Avoid the network if files were given or are next to the proof.
    let pinned = || pinned_name(&arguments.pinned.genesis, &**session.disk()).filter(|_| genesis.is_none());
    let place = arguments.ledger.as_deref().map(str::to_owned).or_else(pinned);
    let mut source: Option<Box<dyn Source>> = None;
    let (entry, mut history) = match (&arguments.genesis_file, &place, genesis) {
        (Some(path), ..) => (wrap_genesis_file(read_input(&**session.disk(), path, ENTRY_BYTES_MAX)?), None),
        (None, Some(place), _) => {
            let files = LedgerFiles::new(&**source.insert(open_source(place, session)?));
            (files.genesis(None)?, files.history()?)
        }
        (None, None, Some(path)) => {
            let history = StoredFile::new(&**session.disk(), companion_path(&arguments.file, "history"))
                .with_limit(HISTORY_BYTES_MAX as u64);
            (read_input(&**session.disk(), path, ENTRY_BYTES_MAX)?, history.read().map_err(VerifyError::Stored)?)
        }
        (None, None, None) => return Err(SourceError::Missing("entry 0".to_owned()).into()),
    };
    if let Some(path) = &arguments.history {
        history = Some(read_input(&**session.disk(), path, HISTORY_BYTES_MAX)?);
    }
    let (trust, _) = follow_history(&trust_of(&entry, &arguments.pinned.genesis)?, history.as_deref(), "history")?;
    if let Some(source) = source {
        source.recognise(trust.registry());
    }
    Ok(trust)
}

/// Whether the keys needed to verify a checkpoint can be loaded from a source, a genesis file or a pinned election.
fn has_source(arguments: &VerifyOptions, disk: &Arc<dyn Disk>) -> bool {
    arguments.genesis_file.is_some() || find_ledger(arguments, disk).is_some()
}

/// Returns the ledger that the command line names, or else the pinned one.
fn find_ledger(arguments: &VerifyOptions, disk: &Arc<dyn Disk>) -> Option<String> {
    arguments.ledger.as_deref().map(str::to_owned).or_else(|| pinned_name(&arguments.pinned.genesis, &**disk))
}

fn read_input(disk: &dyn Disk, path: &Path, max: usize) -> Result<Vec<u8>, SourceError> {
    let fault =
        |error: std::io::Error| SourceError::Unreadable { place: path.display().to_string(), what: error.to_string() };
    disk.read(path, max as u64).map_err(fault)
}
