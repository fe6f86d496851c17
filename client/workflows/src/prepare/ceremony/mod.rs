//! `tamga ceremony`: the organisations create an election's genesis record, each on its own machine
//! (docs/guides/founding.md). It needs no node, so the signers need not trust one.
//!
//! ```text
//! card (each organisation) ─► draft (one) ─► sign: read, compare aloud, type the digest (each) ─► tamga-node join
//! ```

mod folder;
pub mod options;
pub(crate) mod plan;
mod status;

use super::organisation_keys::create_missing_keys;
use crate::prepare::ceremony::options::{
    CeremonyCardOptions, CeremonyDraftOptions, CeremonyFilesOptions, CeremonyMergeOptions, CeremonyOptions,
    CeremonySignOptions, CeremonyStep,
};
use crate::support::error::{CliResult, Failure, library_error, localized_error, usage_error, write_error};
use crate::support::files::{read_file, write_file, write_json};
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::options::PassphraseOptions;
use crate::support::session::{Question, Session};
use folder::{CeremonyFolder, format_after_signing, resolve_files};
use plan::CeremonyInputs;
use serde::{Deserialize, Serialize};
use status::print_status;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::author::ceremony::{CeremonyError, Review, assemble_under, rules_of_parts};
use tamga_author::author::{GenesisDraft, Share};
use tamga_keys::{KeyFile, NodeCard, OrganisationCard, Purpose, grouped};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Title;
use tamga_ledger::record::RECORD_BYTES_MAX;
use tamga_ledger::sign::Signer;
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_words::{Language, say};

const NAME: &str = "ceremony";
/// The maximum size of a card or of an organisation's signature file.
const FILE_BYTES_MAX: u64 = 256 * 1024;

pub fn run(arguments: &CeremonyOptions, session: &Session) -> CliResult {
    match &arguments.step {
        None => print_status(&arguments.folder, session),
        Some(CeremonyStep::Card(arguments)) => write_card(arguments, session),
        Some(CeremonyStep::Draft(arguments)) => draft(arguments, session),
        Some(CeremonyStep::Show(papers)) => show(papers, session),
        Some(CeremonyStep::Sign(arguments)) => sign(arguments, session),
        Some(CeremonyStep::Merge(arguments)) => merge(arguments, session),
    }
}

fn read_ceremony_json<T: for<'de> Deserialize<'de>>(
    disk: &Arc<dyn Disk>,
    path: &Path,
    what: &str,
) -> Result<T, Failure> {
    let bytes = read_file(disk, path, FILE_BYTES_MAX)?;
    let text = tamga_keys::decode_text(&bytes);
    serde_json::from_slice(text.as_ref().map_or(&bytes, |text| text.as_bytes()))
        .map_err(|error| library_error(format!("{} is not {what}: {error}", path.display())))
}

#[derive(Serialize)]
struct OrganisationCardOutput {
    organisation: String,
    fingerprint: String,
    text: String,
}

fn write_card(arguments: &CeremonyCardOptions, session: &Session) -> CliResult {
    let passphrases = arguments.passphrase.source();
    if !arguments.keys.join(Purpose::Record.file()).exists() {
        let folder = arguments.keys.display();
        session.print_notice(&say!(
            session.language(),
            "Creating the organisation's keys in {folder}. Back it up.",
            folder
        ));
        create_missing_keys(&**session.disk(), &arguments.keys, &passphrases.get_new().map_err(library_error)?)?;
    }
    let key = |purpose: Purpose| {
        let file = KeyFile::read(&**session.disk(), &arguments.keys, purpose).map_err(library_error)?;
        file.check_mode().and_then(|()| file.unlock(&passphrases)).map_err(library_error)
    };
    let record = key(Purpose::Record)?;
    let standby = key(Purpose::Standby)?;
    let nodes: Vec<NodeCard> = arguments
        .nodes
        .iter()
        .map(|path| read_ceremony_json(session.disk(), path, "a node's card"))
        .collect::<Result<_, _>>()?;
    let title =
        Title { ky: arguments.title_ky.clone(), ru: arguments.title_ru.clone(), en: arguments.title_en.clone() };
    let card = OrganisationCard::make(&arguments.name, title, record.signer(), standby.signer(), nodes);
    let card = card.map_err(library_error)?;
    card.check().map_err(library_error)?;
    if let Some(folder) = arguments.out.parent().filter(|folder| !folder.as_os_str().is_empty()) {
        session.disk().create_dir_all(folder).map_err(|error| write_error(folder, error))?;
    }
    write_json(session.disk(), &arguments.out, &card)?;
    let written =
        OrganisationCardOutput { organisation: card.name.clone(), fingerprint: card.fingerprint(), text: card.text() };
    let language = session.language();
    let out = arguments.out.display();
    session.print_verified(NAME, &written, || {
        let fingerprint = language.say("fingerprint");
        let next = say!(
            language,
            "written to {out}: give it to all other organisations, and read the fingerprint aloud to them",
            out
        );
        format!("{}\n{fingerprint}  {}\n{next}", written.text, written.fingerprint)
    });
    Ok(())
}

/// Returns whether a ceremony folder has its genesis record.
pub fn is_founded(folder: &Path, disk: &Arc<dyn Disk>) -> Result<bool, Failure> {
    Ok(CeremonyFolder::read(folder, disk)?.is_founded())
}

/// Drafts the genesis record in a ceremony folder, and signs it with `keys`, if there are any.
pub fn draft_and_sign(folder: &Path, keys: &[PathBuf], passphrase: &PassphraseOptions, session: &Session) -> CliResult {
    let papers = CeremonyFilesOptions::for_folder(folder);
    let arguments = CeremonyDraftOptions { papers: papers.clone(), plan: None, rules: None };
    if keys.is_empty() {
        return draft(&arguments, session);
    }
    let (id, ..) = write_draft(&arguments, session)?;
    let id = Some(id);
    sign(&CeremonySignOptions { papers, id, keys: keys.to_vec(), passphrase: passphrase.clone(), out: None }, session)
}

fn draft(arguments: &CeremonyDraftOptions, session: &Session) -> CliResult {
    let (_, review, path) = write_draft(arguments, session)?;
    let language = session.language();
    let out = path.display();
    let read = arguments.papers.draft.display();
    let next = say!(language, "written to {out}; everyone runs: tamga ceremony sign {read}", out, read);
    print_review(session, &review, &next, language);
    Ok(())
}

/// Writes the genesis draft, and returns the genesis digest, the draft's summary and its path.
pub(crate) fn write_draft(
    arguments: &CeremonyDraftOptions,
    session: &Session,
) -> Result<(ElectionId, Review, PathBuf), Failure> {
    let (files, folder) = resolve_files(&arguments.papers, session.disk())?;
    let inputs = CeremonyInputs::read(&files, session)?;
    let plan = inputs.plan(session.disk(), arguments.plan.as_deref())?;
    let rules = arguments.rules.unwrap_or_else(|| rules_of_parts(&inputs.parts));
    let draft = assemble_under(rules, plan, &inputs.cards, &inputs.parts, &OsEntropy)
        .map_err(|error| ceremony_error(&error))?;
    // Reuse the existing draft if the inputs are unchanged. A new id would invalidate the signatures collected so far.
    let founded = folder.is_some_and(|folder| folder.is_founded());
    let earlier = session.disk().read(&files.draft, RECORD_BYTES_MAX as u64).ok().filter(|_| !founded);
    let earlier = earlier.and_then(|bytes| GenesisDraft::from_bytes(&bytes).ok());
    let draft = earlier.filter(|earlier| earlier.election() == draft.election()).unwrap_or(draft);
    let review = inputs.review(&draft).map_err(|error| ceremony_error(&error))?;
    write_file(session.disk(), &files.draft, draft.draft().bytes())?;
    Ok((draft.election_id(), review, files.draft))
}

pub(crate) fn ceremony_error(error: &CeremonyError) -> Failure {
    localized_error(tamga_words::error_code(error), |language| error.in_words(language))
}

fn print_review(session: &Session, review: &Review, next: &str, language: Language) {
    session.print_verified(NAME, review, || [&format_review(review, language), next].join("\n\n"));
}

/// Checks the draft in a ceremony folder, and returns what its founders must read.
pub(crate) fn describe_draft(files: &CeremonyFilesOptions, session: &Session) -> Result<String, Failure> {
    Ok(format_review(&read_and_review(files, session)?.1, session.language()))
}

fn format_review(review: &Review, language: Language) -> String {
    let fingerprints: Vec<String> =
        review.organisations.iter().map(|(name, fingerprint)| format!("  {fingerprint}  {name}")).collect();
    format!(
        "{}\n{}\n\n{}:\n{}\n\n{}:\n  {}",
        review.lines_in(language).join("\n"),
        language.say("No organisation can join later: check that none is missing below"),
        language.say("key cards; each organisation reads its own aloud"),
        fingerprints.join("\n"),
        language.say("THE GENESIS DIGEST, to be read aloud by everyone"),
        review.read_aloud
    )
}

/// Reads and reviews the genesis draft. Reports a verification failure if it does not match the user's own copies of
/// the cards and the definition.
fn read_and_review(
    files: &CeremonyFilesOptions,
    session: &Session,
) -> Result<(GenesisDraft, Review, Option<CeremonyFolder>), Failure> {
    let (files, folder) = resolve_files(files, session.disk())?;
    let draft = GenesisDraft::from_bytes(&read_file(session.disk(), &files.draft, RECORD_BYTES_MAX as u64)?)
        .map_err(library_error)?;
    match CeremonyInputs::read(&files, session)?.review(&draft) {
        Ok(review) => Ok((draft, review, folder)),
        Err(error) => Err(report_mismatch(session, &error, session.language())),
    }
}

fn report_mismatch(session: &Session, error: &CeremonyError, language: Language) -> Failure {
    // Practice mode says nothing about the draft.
    if matches!(error, CeremonyError::Practice) {
        return ceremony_error(error);
    }
    let content = MismatchOutput { error: error.to_string() };
    session.report_refutation(NAME, &content, || error.in_words(language))
}

fn show(files: &CeremonyFilesOptions, session: &Session) -> CliResult {
    let (_, review, _) = read_and_review(files, session)?;
    let language = session.language();
    let next = language.say("if all of this is correct and everyone reads out the same id: tamga ceremony sign");
    print_review(session, &review, next, language);
    Ok(())
}

/// Checks the draft in a ceremony folder, and returns it with the path of its definition.
pub(crate) fn read_folder_draft(folder: &Path, session: &Session) -> Result<(GenesisDraft, PathBuf), Failure> {
    let (draft, _, read) = read_and_review(&CeremonyFilesOptions::for_folder(folder), session)?;
    Ok((draft, read.and_then(|read| read.election).unwrap_or_else(|| folder.to_owned())))
}

fn sign(arguments: &CeremonySignOptions, session: &Session) -> CliResult {
    sign_with(arguments, None, &|_| Ok(()), session)
}

/// Signs the draft, and passes each unlocked key to `also_sign`. For a successor, `checked` is the id of the draft that
/// the caller has checked, with the changes that its founders must read.
pub(crate) fn sign_with(
    arguments: &CeremonySignOptions,
    checked: Option<(ElectionId, &[String])>,
    also_sign: &dyn Fn(&dyn Signer) -> CliResult,
    session: &Session,
) -> CliResult {
    let (draft, review, folder) = read_and_review(&arguments.papers, session)?;
    review.check_signable().map_err(|error| ceremony_error(&error))?;
    let language = session.language();
    let changes = format_changes(checked.map(|(_, changes)| changes).unwrap_or_default(), language);
    let id = arguments.id.map_or_else(|| ask_for_digest(&review, &changes, session), Ok)?;
    if id != draft.election_id() || checked.is_some_and(|(checked, _)| checked != id) {
        let found = &review.read_aloud;
        return Err(library_error(say!(
            language,
            "this draft has the id {found}, not the one that was read aloud: nothing was signed",
            found
        )));
    }
    if arguments.out.is_some() && arguments.keys.len() > 1 {
        return Err(usage_error!(
            "cli.one_signature_only",
            "--out holds only one signature: give a single --key, or omit --out"
        ));
    }
    let mut out = PathBuf::new();
    for path in &arguments.keys {
        let key = load_record_key(path, ElectionMode::from_flag(review.real), &arguments.passphrase, session)?;
        out = match (&arguments.out, &folder) {
            (Some(out), _) => out.clone(),
            (None, Some(folder)) => folder.signature_path(&key.signer().public_key())?,
            (None, None) => return Err(missing_out_error("share.json")),
        };
        let share = draft.share_with(key.signer()).map_err(library_error)?;
        also_sign(key.signer())?;
        write_json(session.disk(), &out, &share)?;
    }
    let next = match folder.filter(|_| arguments.out.is_none()) {
        Some(_) => {
            let folder = CeremonyFolder::read(&arguments.papers.draft, session.disk())?;
            let missing: Vec<String> = folder.unsigned(&draft).into_iter().map(str::to_owned).collect();
            let mut written = out;
            if missing.is_empty() {
                written = folder.genesis();
                write_genesis(draft, &folder.shares(), &written, session.disk())?;
            }
            format_after_signing(&missing, &written, language)
        }
        None => {
            let out = out.display();
            say!(language, "signed; give {out} to the person who merges the signatures", out)
        }
    };
    match arguments.id {
        Some(_) => print_review(session, &review, &(changes + &next), language),
        None => session.print_verified(NAME, &review, || next),
    }
    Ok(())
}

/// Formats what a successor changes. It follows the draft's long description, so that it stays on the screen.
fn format_changes(changes: &[String], language: Language) -> String {
    if changes.is_empty() {
        return String::new();
    }
    format!("{}\n  {}\n\n", language.say("CHANGES from the earlier ledger:"), changes.join("\n  "))
}

/// Shows the draft, and waits for the digest that the organisations have compared.
fn ask_for_digest(review: &Review, changes: &str, session: &Session) -> Result<ElectionId, Failure> {
    let shown = format!("{}\n\n{changes}", format_review(review, session.language()));
    session.print_early(&format!("{}\n", shown.trim_end()));
    let answer = session.ask(&Question::GenesisDigest).map_err(library_error)?;
    answer.trim().parse().map_err(|_| {
        usage_error!("cli.digest_not_typed", "nothing was signed: type all 64 digits of the digest, or pass --id")
    })
}

/// Returns the error for a missing `--out`, which is required when there is no ceremony folder.
fn missing_out_error(example: &str) -> Failure {
    usage_error!(
        "cli.output_missing",
        "no output file was given: pass --out {example}, or the ceremony folder instead of the draft",
        example
    )
}

#[derive(Serialize)]
struct GenesisOutput {
    election_id: String,
    read_aloud: String,
}

impl GenesisOutput {
    fn new(id: &ElectionId) -> Self {
        let election_id = id.to_string();
        Self { read_aloud: grouped(&election_id), election_id }
    }
}

/// Merges the signatures and writes the genesis record. Fails unless every organisation has signed this draft.
fn write_genesis(draft: GenesisDraft, shares: &[PathBuf], out: &Path, disk: &Arc<dyn Disk>) -> CliResult {
    let share = |path: &PathBuf| read_ceremony_json(disk, path, "a signature of tamga ceremony sign");
    let shares: Vec<Share> = shares.iter().map(share).collect::<Result<_, _>>()?;
    let genesis = draft.merge(&shares).map_err(library_error)?;
    Trust::from_submission(genesis.clone(), None).map_err(library_error)?;
    write_file(disk, out, &genesis.to_bytes())
}

fn merge(arguments: &CeremonyMergeOptions, session: &Session) -> CliResult {
    let folder =
        arguments.draft.is_dir().then(|| CeremonyFolder::read(&arguments.draft, session.disk())).transpose()?;
    let path = folder.as_ref().map_or_else(|| arguments.draft.clone(), CeremonyFolder::draft);
    let shares = match &folder {
        Some(folder) if arguments.shares.is_empty() => folder.shares(),
        _ => arguments.shares.clone(),
    };
    let draft =
        GenesisDraft::from_bytes(&read_file(session.disk(), &path, RECORD_BYTES_MAX as u64)?).map_err(library_error)?;
    let out = arguments.out.clone().or_else(|| folder.as_ref().map(CeremonyFolder::genesis));
    let out = out.ok_or_else(|| missing_out_error("genesis.cbor"))?;
    let missing = folder.as_ref().filter(|_| arguments.shares.is_empty()).map(|folder| folder.unsigned(&draft));
    if let Some(missing) = missing.filter(|missing| !missing.is_empty()) {
        let names = missing.join(", ");
        return Err(usage_error!(
            "cli.organisations_not_signed",
            "these organisations have not signed this draft yet: {names}",
            names
        ));
    }
    let founded = GenesisOutput::new(&draft.election_id());
    write_genesis(draft, &shares, &out, session.disk())?;
    let language = session.language();
    let out = out.display();
    let id = &founded.read_aloud;
    session.print_verified(NAME, &founded, || {
        say!(
            language,
            "all organisations have signed\nelection {id}\nwritten to {out}: the genesis file for every node",
            id,
            out
        )
    });
    Ok(())
}

/// The JSON output for a draft that fails its check.
#[derive(Serialize)]
struct MismatchOutput {
    error: String,
}
