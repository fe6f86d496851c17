//! Prepares the documents that drafts name, and uploads them once their records are published.
//!
//! A document waits in the folder `tamga-documents` next to its draft, under its digest. Whoever submits the record
//! needs that folder too.

use super::audit_cache::find_sound_ledger;
use super::concurrent::map_in_rounds;
use super::confirm::confirm;
use super::error::{Failure, describe_failure, invalid_file, library_error, usage_error, write_error};
use super::files::{read_document_file, replace_file};
use super::ledger::{read_published_record_if_accepted, require_definition};
use super::sender::NodeClient;
use super::session::Session;
use crate::support::options::{AuditCacheOptions, NodeOptions};
use serde::Serialize;
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use tamga_author::author::Draft;
use tamga_device::documents::{DocumentQueue, QueueLayout};
use tamga_ledger::documents::{Document, NewPage, Secrecy, UnitSecrecy, digest_file, named_digest};
use tamga_ledger::ids::{Digest, PublicKey, RecordId};
use tamga_ledger::kinds::{Content, Countersign};
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::state::State;
use tamga_pictures::{PictureError, prepare_document, rewrite_pdf};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_verify::verify::{SoundLedger, VerifiedSource};
use tamga_words::say;

const FOLDER: &str = "tamga-documents";

/// Returns the folder of the documents that belong to the draft or record in the file `draft`.
fn folder_beside(draft: &Path) -> PathBuf {
    draft.with_file_name(FOLDER)
}

/// A file that a user has given as a record's document.
pub struct DocumentFile {
    path: PathBuf,
    /// The digest to record. For a file that nodes do not keep, it is the digest of the unchanged file.
    pub digest: Digest,
    document: Result<Document, PictureError>,
    /// Whether the file is signed, and the document is not.
    loses_signature: bool,
}

impl DocumentFile {
    /// Reads a file and removes its metadata. See [`NewPage`] for `is_own_sheet`.
    pub fn read(disk: &Arc<dyn Disk>, path: &Path, is_own_sheet: bool) -> Result<Self, Failure> {
        let bytes = read_document_file(disk, path)?;
        let prepare = |bytes: &[u8]| prepare_document(&[NewPage { is_own_sheet, ..NewPage::main(bytes) }]);
        let mut document = prepare(&bytes);
        let loses_signature = matches!(document, Err(PictureError::Signed));
        if loses_signature {
            document = rewrite_pdf(&bytes).and_then(|clean| prepare(&clean));
        }
        let digest = document.as_ref().map_or_else(|_| digest_file(&bytes), Document::digest);
        Ok(Self { path: path.to_owned(), digest, document, loses_signature })
    }

    /// Returns the digest under which the file at `path` is recorded.
    pub fn read_digest(disk: &Arc<dyn Disk>, path: &Path) -> Result<Digest, Failure> {
        Self::read(disk, path, false).map(|file| file.digest)
    }

    /// Encrypts the document to the parties that `find_parties` returns.
    ///
    /// If `author` has already drafted this document beside `draft`, that ciphertext is used again. A new one would
    /// have another digest, and so a complaint that is filed twice would go unnoticed.
    pub fn encrypt(
        self,
        author: &PublicKey,
        find_parties: impl FnOnce() -> Vec<PublicKey>,
        draft: &Path,
        disk: &Arc<dyn Disk>,
    ) -> Result<Self, Failure> {
        let Ok(plain) = &self.document else { return Ok(self) };
        let folder = folder_beside(draft);
        let note = folder.join(format!("{}.{}", self.digest, author.id()));
        let earlier = disk.read(&note, Digest::LEN as u64).ok().and_then(|digest| Digest::try_from(&digest[..]).ok());
        let encrypted = match earlier.and_then(|digest| queue_beside(draft, disk).find(&digest).ok()?) {
            Some(encrypted) => encrypted,
            None => tamga_author::parties::encrypt(plain, &find_parties(), &OsEntropy)
                .map_err(|error| invalid_file(&self.path, error))?,
        };
        disk.create_dir_all(&folder).map_err(|error| write_error(&folder, error))?;
        replace_file(disk, &note, &encrypted.digest().0)?;
        Ok(Self { digest: encrypted.digest(), document: Ok(encrypted), ..self })
    }

    /// Stores the document beside `draft`, or warns that it cannot be published. Returns the digest to record.
    ///
    /// If cleaning has broken the file's signature, the user must agree first, unless `yes` is set.
    pub fn keep(&self, draft: &Path, yes: bool, session: &Session) -> Result<Digest, Failure> {
        let language = session.language();
        let path = self.path.display();
        match &self.document {
            Ok(document) => {
                if self.loses_signature {
                    let effect = say!(
                        language,
                        "{path} has a location, camera data or attachments. They will be removed, which breaks its \
                         electronic signature",
                        path
                    );
                    confirm(yes, &effect, session)?;
                    session.print_notice(&format!("tamga: {effect}"));
                }
                queue_beside(draft, session.disk())
                    .keep(document)
                    .map_err(|error| write_error(&folder_beside(draft), error))?
            }
            Err(error) => {
                let reason = language.translate_error(error);
                let warning =
                    say!(language, "WARNING: only the digest of {path} is recorded, because {reason}", path, reason);
                session.print_notice(&format!("tamga: {warning}"));
            }
        }
        Ok(self.digest)
    }
}

fn queue_beside(draft: &Path, disk: &Arc<dyn Disk>) -> DocumentQueue {
    DocumentQueue::with_layout(Arc::clone(disk), folder_beside(draft), QueueLayout::Plain)
}

/// Tells the signers of the drafts in `file` which documents anyone will be able to read.
pub fn announce_public_documents(drafts: &[Draft], file: &Path, session: &Session) {
    let language = session.language();
    let queue = queue_beside(file, session.disk());
    let mut scans = 0;
    for record in drafts.iter().map(Draft::record) {
        let Some(digest) = named_digest(record) else { continue };
        let is_encrypted = || queue.find(&digest).ok().flatten().map(|document| document.is_encrypted());
        match Secrecy::from_accepted(record) {
            Some(Secrecy::PartiesOnly) => {}
            Some(Secrecy::Public) => match is_encrypted() {
                Some(true) => {}
                Some(false) => session.print_notice(&say!(language, "Document {digest} will be published.", digest)),
                None => session.print_notice(&say!(
                    language,
                    "Document {digest} is not in {folder}. If it is sent without encryption, it will be published.",
                    digest,
                    folder = folder_beside(file).display()
                )),
            },
            _ => scans += 1,
        }
    }
    if scans > 0 {
        session.print_notice(language.say("Scans will be published, except for pages that may show hidden counts."));
    }
}

/// Returns the ledger's state, or `None` if it cannot be audited.
fn audit_state(opened: &VerifiedSource<'_>, session: &Session) -> Option<State> {
    find_sound_ledger(opened, &AuditCacheOptions::default(), session).ok()?.map(SoundLedger::into_state)
}

/// Returns the keys to which a record's `signers` encrypt a document about `scope`. `case` is the record that opened
/// the case, if this is a later step.
///
/// Only an audit shows the deciders' keys reliably. If it fails, the commission's record key alone stands for them, so
/// that a complaint can still be filed.
pub(crate) fn find_parties(
    opened: &VerifiedSource<'_>,
    signers: &[PublicKey],
    scope: Scope,
    case: Option<RecordId>,
    session: &Session,
) -> Vec<PublicKey> {
    let commission = opened.trust.election().organisations.first();
    let commission = commission.and_then(|commission| opened.trust.registry().organisation(&commission.name));
    let mut parties = signers.to_vec();
    parties.extend(commission.map(|commission| commission.record_key));
    if let Some(state) = audit_state(opened, session) {
        let filer = case.and_then(|case| state.cases().get(&case)).map(|case| case.opened_by);
        let filer = filer.or_else(|| signers.first().map(PublicKey::id));
        parties.extend(filer.iter().flat_map(|filer| state.case_parties(scope, filer)));
    }
    let mut seen = BTreeSet::new();
    parties.retain(|party| seen.insert(*party));
    parties.truncate(tamga_ledger::documents::PARTIES_MAX);
    parties
}

/// The outcome of sending one record's document.
#[derive(Serialize)]
pub(crate) struct SentDocument {
    record: RecordId,
    digest: Digest,
    /// `stored`, `failed`, or the reason why a page is withheld.
    status: &'static str,
    pub text: String,
}

impl SentDocument {
    pub(crate) fn has_failed(&self) -> bool {
        self.status == "failed"
    }
}

/// Uploads documents from the folder beside one file of records.
pub(crate) struct DocumentSender<'a> {
    /// The file that holds the records or their drafts.
    pub file: &'a Path,
    pub opened: &'a VerifiedSource<'a>,
    pub nodes: &'a NodeOptions,
    pub session: &'a Session,
}

impl DocumentSender<'_> {
    /// Uploads the documents of records that have just been submitted, and reports on standard error. The records'
    /// verdicts decide the exit code, so this never fails.
    pub(crate) fn send_after_submitting<'r>(&self, records: impl IntoIterator<Item = &'r Record>) {
        let language = self.session.language();
        let (mut lines, has_failed) = match self.send(records) {
            Ok(sent) => (sent.iter().map(|one| one.text.clone()).collect(), sent.iter().any(SentDocument::has_failed)),
            Err(failure) => (vec![describe_failure(&failure, language)], true),
        };
        let file = self.file.display();
        lines.extend(has_failed.then(|| say!(language, "To try again, run: tamga documents send {file} LEDGER", file)));
        lines.iter().for_each(|line| self.session.print_notice(line));
    }

    /// Uploads the documents that these records name.
    pub(crate) fn send<'r>(&self, records: impl IntoIterator<Item = &'r Record>) -> Result<Vec<SentDocument>, Failure> {
        let named: Vec<_> = records.into_iter().filter_map(|record| Some((record, named_digest(record)?))).collect();
        if named.is_empty() {
            return Ok(Vec::new());
        }
        // The records were published after `opened` was.
        let source = self.opened.files.source();
        let latest = VerifiedSource::open(source, self.opened.trust.election_id())?;
        let client = NodeClient::new(latest.trust.clone(), self.nodes, source)?;
        let queue = queue_beside(self.file, self.session.disk());
        let state = OnceLock::new();
        let language = self.session.language();
        let send = |(record, digest): &(&Record, Digest)| {
            let id = RecordId::from_record_bytes(&record.to_bytes());
            let upload = || {
                let folder = folder_beside(self.file);
                let document = queue.find(digest).map_err(library_error)?.ok_or_else(|| {
                    usage_error!("cli.document_not_here", "it is not in {folder}", folder = folder.display())
                })?;
                let secrecy = self.find_secrecy(&latest, &id, &state)?;
                client.upload_document(&queue, id, &document, secrecy).map_err(library_error)
            };
            let (status, outcome) = match upload() {
                Ok(None) => ("stored", language.say("stored on a majority of the nodes").to_owned()),
                Ok(Some(reason)) => (reason.slug(), language.translate_error(&reason)),
                Err(failure) => {
                    ("failed", say!(language, "NOT SENT: {reason}", reason = describe_failure(&failure, language)))
                }
            };
            let text = say!(language, "document {digest}: {outcome}", digest, outcome);
            Ok::<_, Infallible>(SentDocument { record: id, digest: *digest, status, text })
        };
        let Ok(sent) = map_in_rounds(&named, &self.session.progress("sending documents"), send);
        Ok(sent)
    }

    /// Determines the restrictions on a record's document from verified data alone, because a node that lied about them
    /// would be sent hidden counts.
    fn find_secrecy(
        &self,
        latest: &VerifiedSource<'_>,
        id: &RecordId,
        state: &OnceLock<Option<State>>,
    ) -> Result<Secrecy, Failure> {
        let unpublished = || usage_error!("cli.document_unpublished", "its record is not accepted and published");
        let record = read_published_record_if_accepted(latest, id)?.ok_or_else(unpublished)?;
        if let Some(secrecy) = Secrecy::from_accepted(&record) {
            return Ok(secrecy);
        }
        // With one constituency, a copy that has published its counts leaves nothing hidden, and needs no audit.
        let copy = Content::decode_as::<Countersign>(&record).ok();
        if copy.is_some_and(|copy| !copy.counts.is_empty()) && require_definition(latest)?.constituencies().len() == 1 {
            return Ok(Secrecy::Unit(UnitSecrecy {
                is_embargoed: false,
                hides_own_counts: false,
                hides_remote_counts: false,
                withholds_scanner_counts: true,
            }));
        }
        let state = state.get_or_init(|| audit_state(latest, self.session)).as_ref();
        state.and_then(|state| Some(state.document_secrecy(state.document_named_by(id)?))).ok_or_else(unpublished)
    }
}
