//! `tamga ceremony`: the organisations create an election's genesis record, each on its own machine (docs/guides/founding.md).
//!
//! ```text
//! card (each organisation) ─► draft (one) ─► show, compare aloud ─► sign --id … (each) ─► merge ─► check (each)
//! ```

mod folder;
mod plan;

pub(crate) use plan::Beside;

use crate::args::{
    Ceremony, CeremonyCard, CeremonyCheck, CeremonyCommand, CeremonyDraft, CeremonyMerge, CeremonySign, Papers,
};
use crate::failure::{Done, Failure, failed, said, unwritten};
use crate::governance::{read, record_key, write, write_json};
use crate::output::{Output, standing};
use folder::Folder;
use plan::Held;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_client::author::ceremony::{CeremonyError, Review, assemble_under, default_rules};
use tamga_client::author::{GenesisDraft, Share};
use tamga_client::evidence::Language;
use tamga_keys::{NodeCard, OrganisationCard, Purpose, check_mode, grouped, read_key};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Title;
use tamga_ledger::record::RECORD_BYTES_MAX;
use tamga_ledger::submission::{SUBMISSION_BYTES_MAX, Submission};
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_words::say;

const NAME: &str = "ceremony";
/// The maximum size of a card or share file.
const FILE_BYTES_MAX: u64 = 256 * 1024;

pub(crate) fn run(arguments: &CeremonyCommand, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    match &arguments.step {
        None => folder::stand(&arguments.folder, disk, output),
        Some(Ceremony::Card(arguments)) => card(arguments, disk, output),
        Some(Ceremony::Draft(arguments)) => draft(arguments, disk, output),
        Some(Ceremony::Show(papers)) => show(papers, disk, output),
        Some(Ceremony::Sign(arguments)) => sign(arguments, disk, output),
        Some(Ceremony::Merge(arguments)) => merge(arguments, disk, output),
        Some(Ceremony::Check(arguments)) => check(arguments, disk, output),
    }
}

fn json<T: for<'de> Deserialize<'de>>(disk: &Arc<dyn Disk>, path: &Path, what: &str) -> Result<T, Failure> {
    let bytes = read(disk, path, FILE_BYTES_MAX)?;
    let text = tamga_keys::decode_text(&bytes);
    serde_json::from_slice(text.as_ref().map_or(&bytes, |text| text.as_bytes()))
        .map_err(|error| failed(format!("{} is not {what}: {error}", path.display())))
}

#[derive(Serialize)]
struct CardMade {
    organisation: String,
    fingerprint: String,
    text: String,
}

fn card(arguments: &CeremonyCard, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let passphrases = arguments.passphrase.source();
    let key = |purpose: Purpose| {
        check_mode(&arguments.keys.join(purpose.file())).map_err(failed)?;
        read_key(&**disk, &arguments.keys, purpose, &passphrases).map_err(failed)
    };
    let record = key(Purpose::Record)?;
    let standby = key(Purpose::Standby)?;
    let nodes: Vec<NodeCard> =
        arguments.nodes.iter().map(|path| json(disk, path, "a node's card")).collect::<Result<_, _>>()?;
    let title =
        Title { ky: arguments.title_ky.clone(), ru: arguments.title_ru.clone(), en: arguments.title_en.clone() };
    let card = OrganisationCard::make(&arguments.name, title, record.signer(), standby.signer(), nodes);
    let card = card.map_err(failed)?;
    card.check().map_err(failed)?;
    if let Some(folder) = arguments.out.parent().filter(|folder| !folder.as_os_str().is_empty()) {
        disk.create_dir_all(folder).map_err(|error| unwritten(folder, error))?;
    }
    write_json(disk, &arguments.out, &card)?;
    let made = CardMade { organisation: card.name.clone(), fingerprint: card.fingerprint(), text: card.text() };
    let language = output.language();
    let out = arguments.out.display();
    output.answer(NAME, &made, || {
        let fingerprint = language.say("fingerprint");
        let next = say!(
            language,
            "written to {out}: hand it to all other organisations, and read the fingerprint to them",
            out
        );
        format!("{}\n{fingerprint}  {}\n{next}", made.text, made.fingerprint)
    });
    Ok(())
}

fn draft(arguments: &CeremonyDraft, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let (papers, folder) = folder::found(&arguments.papers, disk)?;
    let held = Held::read(disk, &papers, output)?;
    let plan = held.plan(disk, arguments.plan.as_deref())?;
    let language = output.language();
    let unsound = |error: CeremonyError| failed(error.in_words(language));
    let rules = arguments.rules.unwrap_or_else(|| default_rules(&held.parts));
    let draft = assemble_under(rules, plan, &held.cards, &held.parts, &OsEntropy).map_err(unsound)?;
    // Reuse the existing draft if the inputs are unchanged. A new id would invalidate the signatures collected so far.
    let founded = folder.is_some_and(|folder| folder.is_founded());
    let earlier = disk.read(&papers.draft, RECORD_BYTES_MAX as u64).ok().filter(|_| !founded);
    let earlier = earlier.and_then(|bytes| GenesisDraft::from_bytes(&bytes).ok());
    let draft = earlier.filter(|earlier| earlier.election() == draft.election()).unwrap_or(draft);
    let review = held.review(&draft).map_err(unsound)?;
    write(disk, &papers.draft, draft.draft().bytes())?;
    let out = papers.draft.display();
    let read = arguments.papers.draft.display();
    let next = say!(language, "written to {out}; everybody runs: tamga ceremony show {read}", out, read);
    print(output, &review, &next, language);
    Ok(())
}

fn print(output: &Output, review: &Review, next: &str, language: Language) {
    output.answer(NAME, review, || {
        let fingerprints: Vec<String> =
            review.organisations.iter().map(|(name, fingerprint)| format!("  {fingerprint}  {name}")).collect();
        format!(
            "{}\n\n{}:\n{}\n\n{}:\n  {}\n\n{next}",
            review.lines_in(language).join("\n"),
            language.say("cards, to be read aloud by each organisation itself"),
            fingerprints.join("\n"),
            language.say("THE ELECTION'S ID, to be read aloud by everybody"),
            review.read_aloud
        )
    });
}

/// Reads and reviews the draft. Prints a refutation if it does not match the user's own copies of the inputs.
fn reviewed(
    disk: &Arc<dyn Disk>,
    papers: &Papers,
    output: &Output,
) -> Result<(GenesisDraft, Review, Option<Folder>), Failure> {
    let (papers, folder) = folder::found(papers, disk)?;
    let draft = GenesisDraft::from_bytes(&read(disk, &papers.draft, RECORD_BYTES_MAX as u64)?).map_err(failed)?;
    match Held::read(disk, &papers, output)?.review(&draft) {
        Ok(review) => Ok((draft, review, folder)),
        Err(error) => Err(refuted(output, &error, output.language())),
    }
}

fn refuted(output: &Output, error: &CeremonyError, language: Language) -> Failure {
    #[derive(Serialize)]
    struct Refuted {
        error: String,
    }
    let content = Refuted { error: error.to_string() };
    output.refutation(NAME, &content, || error.in_words(language))
}

fn show(papers: &Papers, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let (_, review, _) = reviewed(disk, papers, output)?;
    let language = output.language();
    let next = language.say("if all of this is right and everybody reads the same: tamga ceremony sign");
    print(output, &review, next, language);
    Ok(())
}

fn sign(arguments: &CeremonySign, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let (draft, review, folder) = reviewed(disk, &arguments.papers, output)?;
    let language = output.language();
    if arguments.id != draft.election_id() {
        let found = &review.read_aloud;
        return Err(failed(say!(
            language,
            "this draft has the id {found}, not the one that was read aloud: nothing is signed",
            found
        )));
    }
    if arguments.out.is_some() && arguments.keys.len() > 1 {
        return Err(said!("--out has one signature: name one --key, or leave --out away"));
    }
    let mut out = PathBuf::new();
    for path in &arguments.keys {
        let key = record_key(disk, path, &arguments.passphrase)?;
        out = match (&arguments.out, &folder) {
            (Some(out), _) => out.clone(),
            (None, Some(folder)) => folder.share_of(&key.signer().public_key())?,
            (None, None) => return Err(no_out("share.json")),
        };
        let share = draft.share_with(key.signer()).map_err(failed)?;
        write_json(disk, &out, &share)?;
    }
    let next = match folder.filter(|_| arguments.out.is_none()) {
        Some(_) => {
            let folder = Folder::read(&arguments.papers.draft, disk)?;
            let missing: Vec<String> = folder.unsigned(&draft).into_iter().map(str::to_owned).collect();
            let mut made = out;
            if missing.is_empty() {
                made = folder.genesis();
                merged(draft, &folder.shares(), &made, disk)?;
            }
            folder::after_signing(&missing, &made, language)
        }
        None => {
            let out = out.display();
            say!(language, "signed; hand {out} to whoever merges", out)
        }
    };
    print(output, &review, &next, language);
    Ok(())
}

/// Returns the error for a missing `--out`, which is required when there is no ceremony folder.
fn no_out(example: &str) -> Failure {
    said!("where is it to be written? Name --out {example}, or the folder in place of the draft", example)
}

#[derive(Serialize)]
struct Founded {
    election_id: String,
    read_aloud: String,
}

impl Founded {
    fn of(id: &ElectionId) -> Self {
        let election_id = id.to_string();
        Self { read_aloud: grouped(&election_id), election_id }
    }
}

/// Merges the signatures and writes the genesis record. Fails unless every organisation has signed this draft.
fn merged(draft: GenesisDraft, shares: &[PathBuf], out: &Path, disk: &Arc<dyn Disk>) -> Done {
    let share = |path: &PathBuf| json(disk, path, "a signature of tamga ceremony sign");
    let shares: Vec<Share> = shares.iter().map(share).collect::<Result<_, _>>()?;
    let genesis = draft.merge(&shares).map_err(failed)?;
    Trust::from_submission(genesis.clone(), None).map_err(failed)?;
    write(disk, out, &genesis.to_bytes())
}

fn merge(arguments: &CeremonyMerge, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let folder = arguments.draft.is_dir().then(|| Folder::read(&arguments.draft, disk)).transpose()?;
    let path = folder.as_ref().map_or_else(|| arguments.draft.clone(), Folder::draft);
    let shares = match &folder {
        Some(folder) if arguments.shares.is_empty() => folder.shares(),
        _ => arguments.shares.clone(),
    };
    let draft = GenesisDraft::from_bytes(&read(disk, &path, RECORD_BYTES_MAX as u64)?).map_err(failed)?;
    let out = arguments.out.clone().or_else(|| folder.as_ref().map(Folder::genesis));
    let out = out.ok_or_else(|| no_out("genesis.cbor"))?;
    let missing = folder.as_ref().filter(|_| arguments.shares.is_empty()).map(|folder| folder.unsigned(&draft));
    if let Some(missing) = missing.filter(|missing| !missing.is_empty()) {
        let names = missing.join(", ");
        return Err(said!("these organisations have not signed this draft yet: {names}", names));
    }
    let founded = Founded::of(&draft.election_id());
    merged(draft, &shares, &out, disk)?;
    let language = output.language();
    let out = out.display();
    let id = &founded.read_aloud;
    output.answer(NAME, &founded, || {
        say!(
            language,
            "all organisations have signed\nelection {id}\nwritten to {out}: every node's genesis file; everybody \
             runs: tamga ceremony check",
            id,
            out
        )
    });
    Ok(())
}

fn check(arguments: &CeremonyCheck, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let bytes = read(disk, &arguments.genesis_file, SUBMISSION_BYTES_MAX as u64)?;
    let genesis = Submission::from_bytes(&bytes).map_err(failed)?;
    let founded = Founded::of(&arguments.id);
    let language = output.language();
    match Trust::from_submission(genesis, Some(&arguments.id)) {
        Ok(trust) => {
            let all = trust.election().organisations.len();
            let id = &founded.read_aloud;
            output.answer(NAME, &founded, || {
                say!(
                    language,
                    "election {id}\nsigned by all {all} organisations; this is the record you agreed on",
                    id,
                    all
                )
            });
            Ok(())
        }
        Err(error) => {
            #[derive(Serialize)]
            struct Refuted {
                error: String,
            }
            let content = Refuted { error: error.to_string() };
            Err(output.refutation(NAME, &content, || format!("{}: {}", standing(false, language), content.error)))
        }
    }
}
