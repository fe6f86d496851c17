//! `tamga record` drafts a record, has each key holder review and sign it, merges the signatures and submits it. The
//! older commands (`day`, `act`, `case`, `governance`, `key draft`) use this module too.
//!
//! ```text
//! draft ─► pause.cbor ─► sign ─► pause.….share … ─► merge ─► pause.record ─► submit
//! ```
//!
//! `draft` reads the ledger. `sign` works offline and prints what is being signed.

use crate::act::{self, case_in_words};
use crate::args::{Merge, Numbering, RecordCommand, RecordKind, Sign};
use crate::confirm::confirmed;
use crate::counts::new_seed;
use crate::day;
use crate::drafting::{Outlook, asking_key, ready_with, signer_names, signing_keys};
use crate::failure::{Done, Failure, failed, said};
use crate::governance::{self, FILE_BYTES_MAX, read, record_key, write, write_json};
use crate::key;
use crate::output::Output;
use crate::record_sets::{self, SetFile, read_set};
use crate::share_holder::draft_holders;
use crate::submit::{submit, submit_to_source};
use serde::Serialize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_client::author::{BrokenRelation, Draft, Share, record_in_words, sealed_in_words};
use tamga_client::evidence::Language;
use tamga_client::verify::Opened;
use tamga_keys::Key;
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::{Body as _, Case, Governance as Decision, KeyRevocation, Kind, LegalAct, Stage, VotingSeal};
use tamga_ledger::record::{RECORD_BYTES_MAX, Record};
use tamga_ledger::submission::{LARGE_SUBMISSION_BYTES_MAX, Submission};
use tamga_platform::disk::Disk;

/// The extension of a signature file, stored next to its draft.
const SHARE: &str = "share";

/// The command name that was used. Older commands keep their JSON fields.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Family {
    Record,
    Day,
    Act,
    Case,
    Governance,
}

impl Family {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Record => "record",
            Self::Day => "day",
            Self::Act => "act",
            Self::Case => "case",
            Self::Governance => "governance",
        }
    }

    /// Returns whether JSON output has a translated description with warnings for members, rather than an English
    /// `decision`.
    const fn says(self) -> bool {
        matches!(self, Self::Record | Self::Day)
    }
}

pub(crate) fn run(arguments: &RecordCommand, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    const OWN: Family = Family::Record;
    match arguments {
        RecordCommand::Draft(kind) => match &**kind {
            RecordKind::Day(record) => day::draft(OWN, &record.of, &record.what, disk, output),
            RecordKind::Act(record) => act::draft(OWN, &record.of, &record.what, disk, output),
            RecordKind::Case(record) => act::draft_case(OWN, record, disk, output),
            RecordKind::Keys(record) => key::draft(OWN, record, disk, output),
            RecordKind::Holders(record) => draft_holders(OWN, record, disk, output),
            RecordKind::Governance(record) => governance::draft(OWN, &record.of, &record.what, disk, output),
        },
        RecordCommand::Show { file } => show(file, disk, output),
        RecordCommand::Sign(arguments) => sign(OWN, arguments, disk, output),
        RecordCommand::Merge(arguments) => merge(OWN, arguments, disk, output),
        RecordCommand::Submit(arguments) => submit(OWN, arguments, disk, output),
        RecordCommand::Seed(arguments) => new_seed(arguments, disk, output),
        RecordCommand::Policy(arguments) => governance::policy(arguments, disk, output),
    }
}

/// A description of the record being signed, for text and JSON output.
#[derive(Serialize)]
pub(crate) struct Content<'a> {
    record: String,
    election: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    says: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    decision: Option<String>,
    signers: Vec<String>,
    /// The soft relations that do not hold, which members must see before they sign.
    #[serde(skip_serializing_if = "Option::is_none")]
    soft_relations_broken: Option<&'a [BrokenRelation]>,
    #[serde(flatten)]
    outlook: Option<Outlook>,
    /// The record's description in the requested language.
    #[serde(skip)]
    said: String,
    /// The signers' names, or their key ids where the name is unknown.
    #[serde(skip)]
    names: Vec<String>,
}

impl<'a> Content<'a> {
    fn of(family: Family, draft: &Draft, soft: &'a [BrokenRelation], language: Language) -> Result<Self, Failure> {
        let record = draft.record();
        let said = describe_record(draft.record(), language)?;
        let signers: Vec<String> = record.signers.iter().map(ToString::to_string).collect();
        let decision = if family.says() { None } else { Some(describe_record(record, Language::En)?) };
        Ok(Self {
            record: draft.id().to_string(),
            election: record.election.to_string(),
            says: family.says().then(|| said.clone()),
            decision,
            names: signers.clone(),
            signers,
            soft_relations_broken: family.says().then_some(soft),
            outlook: None,
            said,
        })
    }

    fn text(&self, done: &str, language: Language) -> String {
        let soft: String =
            self.soft_relations_broken.unwrap_or_default().iter().map(|broken| format!("\n  ! {broken}")).collect();
        format!(
            "{}{soft}\n  {} {}\n  {} {}\n  {} {}\n{done}",
            self.said,
            language.say("election"),
            self.election,
            language.say_as("prove", "record"),
            self.record,
            language.say("to be signed by"),
            self.names.join(", "),
        )
    }
}

/// Describes a record for its signers. Fails for a record that this program cannot describe, so that nobody signs it
/// blindly.
pub(crate) fn describe_record(record: &Record, language: Language) -> Result<String, Failure> {
    let unknown = |_| said!("this program does not know what the record says: do not sign it");
    let said = if record.kind == Kind::KeyRevocation as u16 {
        governance::revocation_in_words(&KeyRevocation::from_any_version(&record.body).map_err(unknown)?, language)
    } else if record.kind == Kind::LegalAct as u16 {
        act::in_words(record.scope, &LegalAct::from_bytes(&record.body).map_err(unknown)?, language)
    } else if record.kind == Kind::Case as u16 {
        case_in_words(record.scope, &Case::from_bytes(&record.body).map_err(unknown)?, language)
    } else if let Some(said) = record_in_words(record, language).map_err(unknown)? {
        said
    } else {
        governance::in_words(&Decision::from_bytes(&record.body).map_err(unknown)?, language)
    };
    Ok(said)
}

/// A draft that is to be numbered and written.
pub(crate) struct Proposal<'a> {
    pub(crate) draft: Draft,
    pub(crate) soft: &'a [BrokenRelation],
    /// The signers' names as the drafter gave them.
    pub(crate) called: &'a [(KeyId, String)],
    pub(crate) sequence: Option<u64>,
    /// Signs the request for a number.
    pub(crate) key: Option<&'a Key>,
    /// The keys of all signers, if the record is to be signed and submitted at once.
    pub(crate) signers: &'a [Key],
    /// Whether `--yes` was given, which skips the confirmation for irreversible records.
    pub(crate) yes: bool,
}

/// Assigns a sequence number to a draft, writes it and prints what is to be signed.
pub(crate) fn written(
    family: Family,
    opened: &Opened<'_>,
    (draft, numbering): (Draft, &Numbering),
    out: &Path,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Done {
    let signers = signing_keys(numbering, disk)?;
    let key = asking_key(numbering, disk)?;
    let key = key.as_ref().or(signers.first());
    let proposal = Proposal {
        draft,
        soft: &[],
        called: &[],
        sequence: numbering.sequence,
        key,
        signers: &signers,
        yes: numbering.yes,
    };
    propose(family, opened, proposal, out, disk, output)
}

/// Like [`written`], but includes warnings for the members and takes keys that are already unlocked.
pub(crate) fn propose(
    family: Family,
    opened: &Opened<'_>,
    proposal: Proposal<'_>,
    out: &Path,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Done {
    let language = output.language();
    let Proposal { draft, soft, called, sequence, key, signers, yes } = proposal;
    let (draft, outlook) = ready_with(opened, draft, (sequence, key), output)?;
    write(disk, out, draft.bytes())?;
    let content = Content::of(family, &draft, soft, language)?;
    let content = Content { names: signer_names(opened, &draft, called), outlook: Some(outlook), ..content };
    if !signers.is_empty() {
        output.say(&content.text(&format!("→ {}", out.display()), language));
        if content.outlook.as_ref().is_some_and(Outlook::is_refused) {
            return Err(said!("nothing was submitted: the ledger would refuse the record now"));
        }
        let submission = signed_here(draft, signers)?;
        undoable_or_confirmed(family, &submission, yes, language)?;
        return submit_to_source(family, &submission, opened, output);
    }
    let next = language.say("each signer runs:");
    let path = out.display();
    let name = family.name();
    let done = format!("→ {path}; {next} tamga {name} sign {path} --key record.key");
    output.answer(name, &content, || content.text(&done, language));
    Ok(())
}

fn read_draft(disk: &Arc<dyn Disk>, path: &Path) -> Result<Draft, Failure> {
    Draft::from_bytes(&read(disk, path, RECORD_BYTES_MAX as u64)?).map_err(failed)
}

/// Prints a description of a draft or a signed record.
fn show(path: &Path, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    #[derive(Serialize)]
    struct Shown<'a> {
        #[serde(flatten)]
        content: Content<'a>,
        signed: bool,
    }
    if let Some(set) = read_set(path, disk)? {
        return record_sets::show(&set, output);
    }
    let language = output.language();
    let bytes = read(disk, path, LARGE_SUBMISSION_BYTES_MAX as u64)?;
    let (draft, signed) = match Submission::from_bytes(&bytes) {
        Ok(submission) => (unsigned(&submission)?, true),
        Err(_) => (Draft::from_bytes(&bytes).map_err(failed)?, false),
    };
    let content = Shown { content: Content::of(Family::Record, &draft, &[], language)?, signed };
    let done = match signed {
        true => language.say("signed by all"),
        false => language.say("a draft, not signed yet"),
    };
    output.print(Family::Record.name(), "shown", &content, || content.content.text(done, language));
    Ok(())
}

/// Returns a submission's record as an unsigned draft.
fn unsigned(submission: &Submission) -> Result<Draft, Failure> {
    let record = submission.signed.parse().map_err(failed)?;
    Draft::from_bytes(&record.to_bytes()).map_err(failed)
}

/// Returns the name prefix of a draft's related files. Only `.cbor` is stripped, because `1.open` and `1.close` are
/// different drafts.
fn stem(draft: &Path) -> String {
    let name = draft.file_name().unwrap_or_default().to_string_lossy();
    name.strip_suffix(".cbor").unwrap_or(&name).to_owned()
}

/// Returns the default path of one key's signature of a draft.
pub(crate) fn share_path(draft: &Path, key: &KeyId) -> PathBuf {
    draft.with_file_name(format!("{}.{}.{SHARE}", stem(draft), &key.to_string()[..8]))
}

/// Returns the default path of a draft's signed record.
pub(crate) fn signed_path(draft: &Path) -> PathBuf {
    draft.with_file_name(format!("{}.record", stem(draft)))
}

pub(crate) fn sign(family: Family, arguments: &Sign, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    if let Some(SetFile::Drafts(set)) = read_set(&arguments.draft, disk)? {
        return record_sets::sign(family, &set, arguments, disk, output);
    }
    let draft = read_draft(disk, &arguments.draft)?;
    let language = output.language();
    let content = Content::of(family, &draft, &[], language)?;
    let key = record_key(disk, &arguments.key, &arguments.passphrase)?;
    let share = draft.share_with(key.signer()).map_err(failed)?;
    let out = arguments.out.clone().unwrap_or_else(|| share_path(&arguments.draft, &share.key.id()));
    write_json(disk, &out, &share)?;
    let signed = language.say("signed with key");
    let done = format!("{signed} {}\n→ {}", share.key.id(), out.display());
    output.answer(family.name(), &content, || content.text(&done, language));
    Ok(())
}

/// Finds the signature files that [`sign`] wrote next to a draft.
pub(crate) fn shares_beside(draft: &Path, disk: &Arc<dyn Disk>) -> Result<Vec<PathBuf>, Failure> {
    let folder = draft.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let stem = stem(draft) + ".";
    let names = disk.list(folder).map_err(|error| crate::failure::unread(folder, error))?;
    let ending = format!(".{SHARE}");
    let mut found: Vec<PathBuf> = names
        .iter()
        .filter(|name| {
            name.strip_prefix(&stem).and_then(|rest| rest.strip_suffix(&ending)).is_some_and(|id| id.len() == 8)
        })
        .map(|name| folder.join(name))
        .collect();
    found.sort();
    Ok(found)
}

pub(crate) fn merge(family: Family, arguments: &Merge, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    if let Some(SetFile::Drafts(set)) = read_set(&arguments.draft, disk)? {
        return record_sets::merge(family, set, arguments, disk, output);
    }
    let draft = read_draft(disk, &arguments.draft)?;
    // Under the older commands, `merge` outputs a `decision` field, even for `day` records.
    let shape = if family == Family::Day { Family::Governance } else { family };
    let language = output.language();
    let content = Content::of(shape, &draft, &[], language)?;
    let beside = arguments.shares.is_empty();
    let paths = if beside { shares_beside(&arguments.draft, disk)? } else { arguments.shares.clone() };
    let mut shares: Vec<Share> = Vec::new();
    for path in &paths {
        let text = governance::read_text(&**disk, path, FILE_BYTES_MAX)?;
        let share: Share = serde_json::from_str(&text).map_err(|error| {
            let path = path.display();
            said!("{path} is not a share: {error}", path, error)
        })?;
        shares.push(share);
    }
    if beside {
        still_unsigned(&draft, &shares)?;
    }
    let submission = draft.merge(&shares).map_err(failed)?;
    let out = arguments.out.clone().unwrap_or_else(|| signed_path(&arguments.draft));
    write(disk, &out, &submission.to_bytes())?;
    let signed = language.say("signed by all");
    let done = format!("{signed}\n→ {}", out.display());
    output.answer(family.name(), &content, || content.text(&done, language));
    Ok(())
}

/// Returns an error listing the keys that have not signed yet, if there are any.
fn still_unsigned(draft: &Draft, shares: &[Share]) -> Done {
    let signers = &draft.record().signers;
    let missing = signers.iter().filter(|key| !shares.iter().any(|share| share.key.id() == **key));
    let missing: Vec<String> = missing.map(ToString::to_string).collect();
    if missing.is_empty() {
        return Ok(());
    }
    let keys = missing.join(", ");
    Err(said!("these keys have not signed yet: {keys}", keys))
}

/// Signs a draft locally with all required keys.
pub(crate) fn signed_here(draft: Draft, keys: &[Key]) -> Result<Submission, Failure> {
    let shares =
        keys.iter().map(|key| draft.share_with(key.signer())).collect::<Result<Vec<_>, _>>().map_err(failed)?;
    still_unsigned(&draft, &shares)?;
    draft.merge(&shares).map_err(failed)
}

/// Asks for confirmation before submitting an irreversible record. The older commands only ask about seals, because
/// existing scripts submit the other kinds.
pub(crate) fn undoable_or_confirmed(family: Family, submission: &Submission, yes: bool, language: Language) -> Done {
    let record = submission.signed.parse().map_err(failed)?;
    match for_good(&record, language) {
        Some(what) if family == Family::Record || record.kind == Kind::Seal as u16 => confirmed(yes, what, language),
        _ => Ok(()),
    }
}

/// Describes a record's irreversible effect, if it has one.
fn for_good(record: &Record, language: Language) -> Option<&'static str> {
    match Kind::from_number(record.kind)? {
        Kind::Seal => {
            let seal = VotingSeal::of_record(record).ok()?.seal;
            Some(sealed_in_words(Stage::from_number(seal.stage)?, language))
        }
        Kind::TotalOpening => Some(language.say("everybody will see these counts")),
        Kind::KeyRevocation => Some(language.say("these keys will never sign anything again")),
        Kind::Governance => match Decision::from_bytes(&record.body).ok()? {
            Decision::NodeRemove { .. } => {
                Some(language.say("the node leaves for good, and its id and keys are never used again"))
            }
            _ => None,
        },
        _ => None,
    }
}
