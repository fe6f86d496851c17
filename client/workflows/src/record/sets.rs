//! `tamga record` for a file with several records, such as a protocol with its proofs, or many transcribed protocols.
//! Signers use the same commands as for a single record, and sign all of them at once.

use super::change::read_decision;
use super::change::submit::{is_change, submit_change};
use super::confirmation::describe_confirmed;
use super::describe::{Names, describe_record};
use super::proposal::Proposal;
use super::send_set::send_set;
use super::signatures::{ensure_all_signed, find_signature_files, signature_path, signed_path};
use crate::record::signing_options::{MergeOptions, SignOptions, SubmitOptions};
use crate::support::documents::{DocumentSender, announce_public_documents};
use crate::support::error::{CliResult, Failure, invalid_file, library_error, usage_error};
use crate::support::files::{read_file, write_file, write_json};
use crate::support::keys::{ElectionMode, check_keys, load_record_key};
use crate::support::ledger::record_builder;
use crate::support::options::NodeOptions;
use crate::support::preview::{DraftOutlook, first_sequence, number_draft};
use crate::support::session::Session;
use crate::support::signers::signer_names;
use crate::support::source::open_source;
use serde::Serialize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::author::{Draft, DraftSet, SET_BYTES_MAX, Share, SignedSet};
use tamga_keys::{Key, fingerprint};
use tamga_labels::records::TextOptions;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::{Governance, ProtocolNotice};
use tamga_platform::disk::Disk;
use tamga_verify::verify::VerifiedSource;
use tamga_words::Language;

/// The contents of a file with several records.
pub(crate) enum SetFile {
    Drafts(DraftSet),
    Signed(SignedSet),
}

/// Reads a file that contains a set of records. Returns `None` if the file has another format or is unreadable. The
/// caller reports unreadable files.
pub(super) fn read_set(path: &Path, disk: &Arc<dyn Disk>) -> Result<Option<SetFile>, Failure> {
    let Ok(bytes) = disk.read(path, SET_BYTES_MAX as u64) else { return Ok(None) };
    let drafts = DraftSet::from_bytes(&bytes).map(|set| set.map(SetFile::Drafts));
    let set = drafts.or_else(|| SignedSet::from_bytes(&bytes).map(|set| set.map(SetFile::Signed)));
    set.transpose().map_err(|error| invalid_file(path, error))
}

/// A description of a file with several records, for text and JSON output.
#[derive(Serialize)]
struct SetSummary {
    /// The id of the first record in the set.
    record: String,
    election: String,
    records: Vec<RecordDescription>,
    signers: Vec<String>,
    /// The first record's number and expected verdict, if the set has just been drafted.
    #[serde(flatten)]
    outlook: Option<DraftOutlook>,
    #[serde(skip)]
    names: Names,
}

#[derive(Serialize)]
struct RecordDescription {
    record: String,
    sequence: u64,
    says: String,
    /// The human-readable description. Unlike `says`, it omits the constituency in a presidential election, which has
    /// only one.
    #[serde(skip)]
    description: String,
}

impl SetSummary {
    /// Summarises a set of drafts, with the names from the ledger at `place` if there is one.
    fn from_file(set: &DraftSet, place: Option<&str>, session: &Session) -> Result<Self, Failure> {
        Self::new(set, Names::for_signer(set.drafts(), place, session)?)
    }

    fn new(set: &DraftSet, names: Names) -> Result<Self, Failure> {
        let wording = names.wording;
        let describe = |draft: &Draft| {
            let says = describe_record(draft.record(), TextOptions::new(wording.language))?;
            let mut description = names.describe(draft.record())?;
            if let Some(Governance::NodeAdd { keys, .. } | Governance::NodeRotateKeys { keys, .. }) =
                read_decision(draft.record())
            {
                description += &format!("\n  {} {}", wording.language.say("fingerprint"), fingerprint(&keys));
            }
            Ok(RecordDescription {
                record: draft.id().to_string(),
                sequence: draft.record().sequence,
                says,
                description,
            })
        };
        let first = set.drafts().first();
        Ok(Self {
            record: first.map(|draft| draft.id().to_string()).unwrap_or_default(),
            election: first.map(|draft| draft.record().election.to_string()).unwrap_or_default(),
            records: set.drafts().iter().map(describe).collect::<Result<_, Failure>>()?,
            signers: set.signers().iter().map(ToString::to_string).collect(),
            outlook: None,
            names,
        })
    }

    /// Adds the figures of the protocols that the set confirms. `path` is the set's own file.
    fn with_confirmed(mut self, set: &DraftSet, path: &Path, disk: &dyn Disk) -> Self {
        for (one, draft) in self.records.iter_mut().zip(set.drafts()) {
            one.description.extend(describe_confirmed(draft, path, disk, &self.names).map(|text| format!("\n{text}")));
        }
        self
    }

    fn text(&self, signers: &[String], done: &str, language: Language) -> String {
        let name = language.say_as("prove", "record");
        let records: String =
            self.records.iter().map(|one| format!("{}\n  {name} {}\n", one.description, one.record)).collect();
        let election = format!("{} {}", language.say("election"), self.election);
        format!("{records}{election}\n{} {}\n{done}", language.say("to be signed by"), signers.join(", "))
    }
}

/// The records that are signed together with a draft: a protocol's proofs and notice, or the rest of a change.
pub(crate) struct FollowUpRecords<'a> {
    pub drafts: Vec<Draft>,
    /// The signers of a protocol notice, if the draft is a protocol that has to wait for the end of the embargo.
    pub notice_by: Option<&'a [PublicKey]>,
}

/// Assigns sequence numbers to a draft and its follow-up records, writes them to one file, and submits them if the
/// signers' keys were given.
pub(super) fn propose_set(
    opened: &VerifiedSource<'_>,
    (proposal, followers): (Proposal<'_>, FollowUpRecords<'_>),
    out: &Path,
    session: &Session,
) -> CliResult {
    let language = session.language();
    let Proposal { draft, soft, labels, sequence, key, signers, yes } = proposal;
    let count = 1 + followers.drafts.len() + usize::from(followers.notice_by.is_some());
    let first = first_sequence(opened, draft.record(), count, (sequence, key), session)?;
    let (draft, outlook) = number_draft(opened, draft, (Some(first), key), session)?;
    let mut rest = followers.drafts;
    if let Some(members) = followers.notice_by {
        let notice = ProtocolNotice { protocol: draft.id() };
        rest.push(record_builder(opened).draft(draft.record().scope, members, &notice).map_err(library_error)?);
    }
    let names = signer_names(opened, &draft, labels);
    let numbered = rest.into_iter().zip(first + 1..).map(|(draft, sequence)| draft.with_sequence(sequence));
    let drafts = std::iter::once(Ok(draft)).chain(numbered).collect::<Result<_, _>>().map_err(library_error)?;
    let set = DraftSet::new(drafts).map_err(library_error)?;
    write_file(session.disk(), out, &set.to_bytes())?;
    soft.iter().for_each(|broken| session.print_notice(&format!("! {broken}")));
    let mut content = SetSummary::new(&set, Names::from_ledger(opened, set.drafts(), language)?)?.with_confirmed(
        &set,
        out,
        &**session.disk(),
    );
    content.outlook = Some(outlook);
    let path = out.display();
    if signers.is_empty() {
        let name = "record";
        let done = format!("→ {path}; {} tamga {name} sign {path} --key record.key", language.say("each signer runs:"));
        session.print_verified(name, &content, || content.text(&names, &done, language));
        return Ok(());
    }
    session.print_early(&content.text(&names, &format!("→ {path}"), language));
    if is_change(&set) {
        let signatures = sign_locally(&set, signers)?;
        let signed = merge_signatures(set, &signatures)?;
        return submit_change((&signed, yes), opened, &NodeOptions { nodes: Vec::new() }, session);
    }
    sign_and_send((set, out), signers, opened, session)
}

/// Signs the drafts with the keys of all their signers, and submits them. `file` is where the set was written.
pub fn sign_and_send(
    (set, file): (DraftSet, &Path),
    signers: &[Key],
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> CliResult {
    let signatures = sign_locally(&set, signers)?;
    let nodes = &NodeOptions { nodes: Vec::new() };
    send_set(&merge_signatures(set, &signatures)?, &DocumentSender { file, opened, nodes, session })
}

pub(super) fn show_set(file: &SetFile, session: &Session) -> CliResult {
    let language = session.language();
    let (content, done) = match file {
        SetFile::Drafts(set) => (SetSummary::from_file(set, None, session)?, language.say("a draft, not signed yet")),
        SetFile::Signed(set) => (
            SetSummary::from_file(&set.to_drafts().map_err(library_error)?, None, session)?,
            language.say("signed by all"),
        ),
    };
    session.print("record", "shown", &content, || content.text(&content.signers, done, language));
    Ok(())
}

pub(super) fn sign_set(set: &DraftSet, mode: ElectionMode, arguments: &SignOptions, session: &Session) -> CliResult {
    let language = session.language();
    let content = SetSummary::from_file(set, arguments.ledger.as_deref(), session)?.with_confirmed(
        set,
        &arguments.draft,
        &**session.disk(),
    );
    let key = load_record_key(&arguments.key, mode, &arguments.passphrase, session)?;
    let id = key.signer().public_key().id();
    let out = arguments.out.clone().unwrap_or_else(|| signature_path(&arguments.draft, &id));
    write_json(session.disk(), &out, &set.sign_with(key.signer()).map_err(library_error)?)?;
    let done = format!("{} {id}\n→ {}", language.say("signed with key"), out.display());
    session.print_verified("record", &content, || content.text(&content.signers, &done, language));
    Ok(())
}

pub(super) fn merge_set(set: DraftSet, arguments: &MergeOptions, session: &Session) -> CliResult {
    let language = session.language();
    let content = SetSummary::from_file(&set, None, session)?;
    let paths = if arguments.shares.is_empty() {
        find_signature_files(&arguments.draft, session.disk())?
    } else {
        arguments.shares.clone()
    };
    let signed = merge_signatures(set, &read_signatures(&paths, session.disk())?)?;
    let out = arguments.out.clone().unwrap_or_else(|| signed_path(&arguments.draft));
    write_file(session.disk(), &out, &signed.to_bytes())?;
    let done = format!("{}\n→ {}", language.say("signed by all"), out.display());
    session.print_verified("record", &content, || content.text(&content.signers, &done, language));
    Ok(())
}

/// Submits a file that contains several records. If they are drafts, they are first signed with the given keys. Any
/// remaining signatures are read from signature files in the same folder.
pub(super) fn submit_set(file: SetFile, mode: ElectionMode, arguments: &SubmitOptions, session: &Session) -> CliResult {
    let signed = match file {
        SetFile::Signed(set) => set,
        SetFile::Drafts(set) => {
            let open = |path: &PathBuf| load_record_key(path, mode, &arguments.passphrase, session);
            let keys = arguments.keys.iter().map(open).collect::<Result<Vec<_>, _>>()?;
            announce_public_documents(set.drafts(), &arguments.record, session);
            let mut signatures = sign_locally(&set, &keys)?;
            if keys.len() < set.signers().len() {
                signatures.extend(read_signatures(
                    &find_signature_files(&arguments.record, session.disk())?,
                    session.disk(),
                )?);
            }
            merge_signatures(set, &signatures)?
        }
    };
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    check_keys(&arguments.keys, &opened.trust, &**session.disk())?;
    let nodes = &arguments.nodes;
    if is_change(&signed.to_drafts().map_err(library_error)?) {
        return submit_change((&signed, arguments.yes), &opened, nodes, session);
    }
    send_set(&signed, &DocumentSender { file: &arguments.record, opened: &opened, nodes, session })
}

fn sign_locally(set: &DraftSet, keys: &[Key]) -> Result<Vec<Vec<Share>>, Failure> {
    keys.iter().map(|key| set.sign_with(key.signer()).map_err(library_error)).collect()
}

fn read_signatures(paths: &[PathBuf], disk: &Arc<dyn Disk>) -> Result<Vec<Vec<Share>>, Failure> {
    let parse = |path: &PathBuf| {
        let parsed = serde_json::from_slice(&read_file(disk, path, SET_BYTES_MAX as u64)?);
        parsed.map_err(|error| {
            usage_error!(
                "cli.invalid_signature_file",
                "{path} is not a signature file: {error}",
                path = path.display(),
                error
            )
        })
    };
    paths.iter().map(parse).collect()
}

fn merge_signatures(set: DraftSet, signatures: &[Vec<Share>]) -> Result<SignedSet, Failure> {
    let firsts: Vec<Share> = signatures.iter().filter_map(|shares| shares.first().cloned()).collect();
    ensure_all_signed(set.signers(), &firsts)?;
    set.merge(signatures).map_err(library_error)
}
