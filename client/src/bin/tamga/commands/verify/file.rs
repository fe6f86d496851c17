//! `tamga verify`: verifies a file, detecting its type from its content. It may be a receipt, a court bundle, evidence,
//! the genesis record, a checkpoint, or a proof for other tools. A source is contacted only for data that the file
//! lacks.

use crate::args::Verify;
use crate::bundle;
use crate::evidence;
use crate::failure::Done;
use crate::governance::write;
use crate::output::{CheckpointView, Output, open_source, standing};
use crate::proof_words::put_right;
use crate::trust::place_of_election;
use serde::Serialize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_client::author::place_in_words;
use tamga_client::court::{kind_name, verdict_in_words};
use tamga_client::evidence::Language;
use tamga_client::report::{receipt_page, text_page};
use tamga_client::source::{Files, Source, SourceError};
use tamga_client::verify::{Change, NoReceipt, ProofFile, VerifyError, Weight, read_proof, trust_of};
use tamga_ledger::court::COURT_BYTES_MAX;
use tamga_ledger::entry::ENTRY_BYTES_MAX;
use tamga_ledger::history::{HISTORY_BYTES_MAX, History};
use tamga_ledger::ids::{ElectionId, RecordId};
use tamga_ledger::kinds::Kind;
use tamga_ledger::receipt::VerifiedReceipt;
use tamga_ledger::submission::record_of;
use tamga_ledger::trust::{Trust, TrustError};
use tamga_platform::calendar::iso_utc;
use tamga_platform::disk::Disk;

#[derive(Serialize)]
struct Content {
    record: RecordId,
    leaf: u64,
    kind: Option<Kind>,
    scope: Option<String>,
    verdict: String,
    time_ms: u64,
    checkpoint: CheckpointView,
}

pub(crate) fn run(arguments: &Verify, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let bytes = read(&**disk, &arguments.file, COURT_BYTES_MAX)?;
    let is_checkpoint = |note: &Vec<u8>| matches!(read_proof(note), Err(NoReceipt::Checkpoint));
    let bytes = crate::checkpoint::restore_note(&bytes).filter(is_checkpoint).unwrap_or(bytes);
    // PowerShell's `>` saves a proof in text form as UTF-16. `read_proof` undoes and reports the other changes.
    let is_utf16 = matches!(bytes[..], [0xff, 0xfe, ..] | [0xfe, 0xff, ..]);
    let decoded = is_utf16.then(|| tamga_keys::decode_text(&bytes)).flatten();
    let bytes = decoded.map_or(bytes, |text| text.as_bytes().to_vec());
    let pinned = &arguments.pinned.genesis;
    let (file, changes) = match read_proof(&bytes) {
        Ok(file) => file,
        Err(NoReceipt::Evidence) => {
            let page = arguments.html.as_deref();
            return evidence::verify("verify", &bytes, pinned, arguments.source.as_deref(), page, disk, output);
        }
        Err(NoReceipt::Entry) => return genesis_record(&bytes, arguments, disk, output),
        Err(NoReceipt::Checkpoint) if has_source(arguments, disk) => {
            return checkpoint(&bytes, arguments, disk, output);
        }
        Err(fault) => return Err(VerifyError::from(fault).into()),
    };
    let (trust, verified) = match file {
        ProofFile::Court(bundle) => {
            let page = arguments.html.as_deref();
            return bundle::verify("verify", &bundle, pinned, page, output.language(), disk, output);
        }
        ProofFile::Bundle(bundle) => {
            let trust = bundle.trust(pinned)?;
            let verified = bundle.receipt.verify(&trust);
            (trust, verified)
        }
        ProofFile::Receipt(receipt) => {
            let trust = trust(arguments, None, disk)?;
            let verified = receipt.verify(&trust);
            (trust, verified)
        }
        ProofFile::Tlog(proof) => {
            let entry = beside(&arguments.file, "entry");
            let genesis = beside(&arguments.file, "genesis");
            let entry = read(&**disk, &entry, ENTRY_BYTES_MAX)?;
            let trust = trust(arguments, Some(&genesis), disk)?;
            let verified = proof.verify(&entry, &trust);
            (trust, verified)
        }
        _ => return Err(VerifyError::NoReceipt(NoReceipt::Text).into()),
    };
    let verified = verified.map_err(|error| blamed(error.into(), &changes))?;
    if let Some(path) = &arguments.html {
        write(disk, path, receipt_page(&verified, &trust).as_bytes())?;
    }
    let content = content(&verified, &trust);
    output.answer("verify", &content, || {
        let mut text = text(&content, &verified, &trust, output.language());
        if !changes.is_empty() {
            text += &format!("\n  {}", put_right(&changes, output.language()));
        }
        text
    });
    Ok(())
}

#[derive(Serialize)]
struct Founding {
    /// The digest that is printed in the official gazette.
    election: ElectionId,
    rehearsal: bool,
    title: String,
    organisations: Vec<String>,
    nodes: usize,
}

/// Verifies that a ledger's first entry is the genesis record with the pinned digest.
fn genesis_record(bytes: &[u8], arguments: &Verify, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let trust = match trust_of(bytes, &arguments.pinned.genesis) {
        Ok(trust) => trust,
        // The file is a ledger entry, but not a genesis record.
        Err(VerifyError::Trust(error)) if !matches!(error, TrustError::OtherElection { .. }) => {
            return Err(VerifyError::NoReceipt(NoReceipt::Entry).into());
        }
        Err(error) => return Err(error.into()),
    };
    let election = trust.election();
    let title = |language: Language| language.of(&election.title.ky, &election.title.ru, &election.title.en).to_owned();
    let content = Founding {
        election: *trust.election_id(),
        rehearsal: election.real == 0,
        title: title(output.language()),
        organisations: trust.registry().organisations().map(|(name, _)| name.to_owned()).collect(),
        nodes: trust.nodes().len(),
    };
    let text = |language: Language| {
        let what = language.say("this is the genesis record whose digest the gazette has printed");
        let founded = language.say("founded by");
        format!("{what}: {}\n  {founded}: {}", content.election, content.organisations.join(", "))
    };
    if let Some(path) = &arguments.html {
        let said = |language: Language| (language.say("Genesis record").to_owned(), text(language));
        write(disk, path, text_page(&election.title, content.rehearsal, said).as_bytes())?;
    }
    output.answer("verify", &content, || {
        let language = output.language();
        let rehearsal = match content.rehearsal {
            true => format!("\n  {}", language.say("REHEARSAL, no real election")),
            false => String::new(),
        };
        format!("{}  {}{rehearsal}\n  {}", standing(true, language), content.title, text(language))
    });
    Ok(())
}

#[derive(Serialize)]
struct Signed {
    checkpoint: CheckpointView,
}

/// Verifies a saved checkpoint and shows who signed it. To check that a ledger still extends it, use `tamga checkpoint
/// --since-file`.
fn checkpoint(bytes: &[u8], arguments: &Verify, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let trust = trust(arguments, None, disk)?;
    let verified = trust.verify_checkpoint(bytes).map_err(VerifyError::from)?;
    let content = Signed { checkpoint: CheckpointView::of(&verified, &trust) };
    let language = output.language();
    let title = &trust.election().title;
    if let Some(path) = &arguments.html {
        let said = |language: Language| (language.say("Checkpoint").to_owned(), content.checkpoint.line_in(language));
        write(disk, path, text_page(title, content.checkpoint.rehearsal, said).as_bytes())?;
    }
    output.answer("verify", &content, || {
        let name = language.of(&title.ky, &title.ru, &title.en);
        format!("{}  {name}\n  {}", standing(true, language), content.checkpoint.line_in(language))
    });
    Ok(())
}

/// Downgrades a refutation if the file's line endings had to be repaired. Such a file was altered in transit, so its
/// failure proves nothing about the ledger.
fn blamed(error: VerifyError, changes: &[Change]) -> VerifyError {
    if changes.contains(&Change::LineEnds) && error.weight() == Weight::Refuted {
        return VerifyError::NoReceipt(NoReceipt::Other(error.to_string()));
    }
    error
}

/// Returns the path of a companion file, such as `FILE.entry` or `FILE.genesis`, that `tamga prove` writes next to a
/// proof for other tools.
pub(crate) fn beside(path: &Path, what: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(format!(".{what}"));
    name.into()
}

/// Builds the trust from the given files or source, or else from the proof's companion files.
fn trust(arguments: &Verify, genesis: Option<&Path>, disk: &Arc<dyn Disk>) -> Result<Trust, VerifyError> {
    // Avoid the network if files were given or are next to the proof.
    let pinned = || place_of_election(&arguments.pinned.genesis, &**disk).filter(|_| genesis.is_none());
    let place = arguments.source.clone().or_else(pinned);
    let mut source: Option<Box<dyn Source>> = None;
    let (entry, mut history) = match (&arguments.genesis_file, &place, genesis) {
        (Some(path), ..) => (read(&**disk, path, ENTRY_BYTES_MAX)?, None),
        (None, Some(place), _) => {
            let files = Files::new(&**source.insert(open_source(place, disk)?));
            (files.genesis(None)?, files.history()?)
        }
        (None, None, Some(path)) => {
            let history = disk.read(&beside(&arguments.file, "history"), HISTORY_BYTES_MAX as u64);
            (read(&**disk, path, ENTRY_BYTES_MAX)?, history.ok())
        }
        (None, None, None) => {
            let what =
                "entry 0: this is a bare receipt; give --genesis-file or --source (it is checked against --genesis)";
            return Err(SourceError::Missing(what.to_owned()).into());
        }
    };
    if let Some(path) = &arguments.history {
        history = Some(read(&**disk, path, HISTORY_BYTES_MAX)?);
    }
    let history = history.map(|bytes| History::from_bytes(&bytes)).transpose()?.unwrap_or_default();
    let trust = trust_of(&entry, &arguments.pinned.genesis)?.follow(&history)?;
    if let Some(source) = source {
        source.recognise(trust.registry());
    }
    Ok(trust)
}

/// Whether there is a source for the keys that must sign a checkpoint.
fn has_source(arguments: &Verify, disk: &Arc<dyn Disk>) -> bool {
    arguments.source.is_some()
        || arguments.genesis_file.is_some()
        || place_of_election(&arguments.pinned.genesis, &**disk).is_some()
}

fn read(disk: &dyn Disk, path: &Path, max: usize) -> Result<Vec<u8>, SourceError> {
    let fault =
        |error: std::io::Error| SourceError::Unreadable { place: path.display().to_string(), what: error.to_string() };
    disk.read(path, max as u64).map_err(fault)
}

fn content(verified: &VerifiedReceipt, trust: &Trust) -> Content {
    let entry = verified.entry();
    let record = record_of(entry);
    Content {
        record: verified.record_id(),
        leaf: verified.leaf().get(),
        kind: record.as_ref().and_then(|record| Kind::from_number(record.kind)),
        scope: record.as_ref().map(|record| format!("{:?}", record.scope)),
        verdict: entry.verdict.to_string(),
        time_ms: entry.time_ms,
        checkpoint: CheckpointView::of(verified.checkpoint(), trust),
    }
}

fn text(content: &Content, verified: &VerifiedReceipt, trust: &Trust, language: Language) -> String {
    let entry = verified.entry();
    let title = &trust.election().title;
    let mut lines = vec![
        format!("{}  {}", standing(true, language), language.of(&title.ky, &title.ru, &title.en)),
        format!("{} {} ({})", language.say("record"), content.record, kind_name(content.kind, language)),
    ];
    if let Some(record) = record_of(entry) {
        lines.push(place_in_words(record.scope, language));
    }
    let place = language.say("is entry");
    lines.push(format!(
        "{place} {}, {}, {}",
        content.leaf,
        verdict_in_words(&entry.verdict, language),
        iso_utc(entry.time_ms)
    ));
    lines.push(content.checkpoint.line_in(language));
    lines.push(content.checkpoint.origin.clone());
    lines.join("\n  ")
}
