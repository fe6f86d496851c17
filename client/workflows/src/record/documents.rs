//! `tamga documents` sends, fetches and takes down the files that records name.

use super::propose::write_draft;
use super::sets::{SetFile, read_set};
use crate::record::documents_options::{DocumentsRequest, GetDocumentOptions, SendDocumentsOptions, TakeDownOptions};
use crate::support::documents::{DocumentSender, SentDocument};
use crate::support::error::{CliResult, Failure, library_error, usage_error, write_error};
use crate::support::files::{read_file, write_file};
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::ledger::record_builder;
use crate::support::sender::NodeClient;
use crate::support::session::Session;
use crate::support::signers::organisation_record_keys;
use crate::support::source::open_source;
use serde_json::json;
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::Draft;
use tamga_keys::Key;
use tamga_ledger::documents::{AccessToken, Document, MediaType, read_pages, takedown_statement};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Kind, STATEMENT_TEXT_BYTES_MAX, Takedown};
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::submission::{LARGE_SUBMISSION_BYTES_MAX, Submission};
use tamga_platform::disk::Disk;
use tamga_verify::documents::{FetchedFile, fetch_file};
use tamga_verify::verify::{FailureKind, VerifiedSource};
use tamga_words::say;

const NAME: &str = "documents";

pub fn run(command: &DocumentsRequest, session: &Session) -> CliResult {
    match command {
        DocumentsRequest::Send(arguments) => send(arguments, session),
        DocumentsRequest::Get(arguments) => get(arguments, session),
        DocumentsRequest::TakeDown(arguments) => draft_takedown(arguments, session),
    }
}

/// Reads the records in a file of one or several records, signed or not.
fn read_records(path: &Path, disk: &Arc<dyn Disk>) -> Result<Vec<Record>, Failure> {
    let set = match read_set(path, disk)? {
        Some(SetFile::Drafts(set)) => set,
        Some(SetFile::Signed(set)) => set.to_drafts().map_err(library_error)?,
        None => {
            let bytes = read_file(disk, path, LARGE_SUBMISSION_BYTES_MAX as u64)?;
            return Ok(vec![match Submission::from_bytes(&bytes) {
                Ok(submission) => submission.signed.parse().map_err(library_error)?,
                Err(_) => Draft::from_bytes(&bytes).map_err(library_error)?.record().clone(),
            }]);
        }
    };
    Ok(set.drafts().iter().map(|draft| draft.record().clone()).collect())
}

fn send(arguments: &SendDocumentsOptions, session: &Session) -> CliResult {
    let records = read_records(&arguments.records, session.disk())?;
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    let sender = DocumentSender { file: &arguments.records, opened: &opened, nodes: &arguments.nodes, session };
    let sent = sender.send(&records)?;
    if sent.is_empty() {
        return Err(usage_error!("cli.no_documents", "no record in this file names a document"));
    }
    let has_failed = sent.iter().any(SentDocument::has_failed);
    let text = || sent.iter().map(|one| one.text.as_str()).collect::<Vec<_>>().join("\n");
    session.print(NAME, if has_failed { "unchecked" } else { "verified" }, &json!({ "documents": sent }), text);
    if has_failed { Err(Failure::Reported(FailureKind::Unchecked)) } else { Ok(()) }
}

fn get(arguments: &GetDocumentOptions, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    let fetch = |digest: &Digest| match fetch_file(&*source, digest)? {
        FetchedFile::Intact(file) => Ok(Some(file)),
        FetchedFile::Altered => {
            Err(usage_error!("cli.document_altered", "the source's copy of {digest} has been altered", digest))
        }
        FetchedFile::Missing | FetchedFile::Withheld => Ok(None),
    };
    let files: Vec<Option<Vec<u8>>> = match (fetch(&arguments.digest)?, &arguments.key) {
        (Some(root), _) => read_pages(&root)
            .map_err(library_error)?
            .iter()
            .map(|page| fetch(&page.digest))
            .collect::<Result<_, _>>()?,
        (None, Some(key)) => {
            let document = fetch_encrypted(arguments, key, &opened, session)?;
            document.pages().iter().map(|page| document.file(&page.digest).map(<[u8]>::to_vec)).collect()
        }
        (None, None) => {
            return Err(usage_error!(
                "cli.document_unavailable",
                "the source does not serve this document. If it is encrypted, give a party's key with --key"
            ));
        }
    };
    session.disk().create_dir_all(&arguments.out).map_err(|error| write_error(&arguments.out, error))?;
    let mut paths = Vec::new();
    for (page, file) in (1..).zip(&files) {
        let Some(file) = file else {
            session.print_notice(&say!(session.language(), "page {page} is withheld or missing", page));
            continue;
        };
        let name = format!("{:.16}-{page}.{}", arguments.digest.to_string(), MediaType::from_start(file).extension());
        let path = arguments.out.join(name);
        write_file(session.disk(), &path, file)?;
        paths.push(path);
    }
    let text = || paths.iter().map(|path| format!("→ {}\n", path.display())).collect();
    session.print_verified(NAME, &json!({ "pages": files.len(), "files": paths }), text);
    Ok(())
}

fn fetch_encrypted(
    arguments: &GetDocumentOptions,
    key: &Path,
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<Document, Failure> {
    let Key::Memory(key) =
        load_record_key(key, ElectionMode::from_trust(&opened.trust), &arguments.passphrase, session)?
    else {
        return Err(usage_error!("cli.device_cannot_decrypt", "a key in a device cannot decrypt: use a delegated key"));
    };
    let token = AccessToken::sign(&key, opened.trust.election_id(), &arguments.digest);
    let client = NodeClient::new(opened.trust.clone(), &arguments.nodes, opened.files.source())?;
    tamga_author::parties::decrypt(&client.fetch_file(arguments.digest, &token)?, &key).map_err(library_error)
}

fn draft_takedown(arguments: &TakeDownOptions, session: &Session) -> CliResult {
    let statement = takedown_statement(arguments.digest, &arguments.reason);
    if statement.text.len() > STATEMENT_TEXT_BYTES_MAX || statement.text.contains(char::is_control) {
        return Err(usage_error!("cli.takedown_reason", "the reason must be one line of at most 120 letters"));
    }
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    let signers = organisation_record_keys(&opened, std::slice::from_ref(&arguments.by))?;
    let builder = record_builder(&opened);
    let draft = match opened.trust.election().has_kind(Kind::Takedown) {
        true => builder.draft(Scope::Election, &signers, &Takedown::new(arguments.digest, &arguments.reason)),
        false => builder.draft(Scope::Election, &signers, &statement),
    };
    let draft = draft.map_err(library_error)?;
    write_draft(&opened, (draft, &arguments.numbering), &arguments.out, session)
}
