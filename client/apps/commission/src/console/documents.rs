//! The console's copies of the documents behind acts and cases, and their delivery to the nodes.
//!
//! | file in `documents/` | contents |
//! |---|---|
//! | `DIGEST.packed` | a draft's document, which is uploaded once the record is accepted |
//! | `DIGEST.sent` | marks that upload as finished |
//! | `DIGEST.opened` | the decrypted content of a case's document |
//! | `DIGEST` | a single file that was fetched or checked here |
//!
//! A scan that may show hidden votes is stored encrypted, and is never uploaded. Its content exists only in memory.

use super::Console;
use super::queue::QueueItem;
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tamga_author::parties::decrypt;
use tamga_device::documents::{DocumentQueue, QueueLayout};
use tamga_keys::Key;
use tamga_ledger::documents::{AccessToken, Document, MediaType, Secrecy, digest_file, named_digest};
use tamga_ledger::ids::Digest;
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_message::{Message, ToMessage as _};
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::stored::{StoredError, StoredFile};
use tokio::time::{Instant, sleep};

const FILE_BYTES_MAX: u64 = 32 << 20;
const UPLOAD_EVERY: Duration = Duration::from_secs(2);
const RETRY_AFTER: Duration = Duration::from_secs(20);
/// How long a decrypted scan stays readable.
const DECRYPTED_KEPT_MS: u64 = 10 * 60_000;

/// The content of the stored document that a signer decrypted last.
pub(super) struct DecryptedDocument {
    digest: Digest,
    content: Document,
    since_ms: u64,
}

/// Reads and decodes a file. If that fails, the folder warns the operator and keeps a copy.
fn read<T>(
    console: &Console,
    digest: &Digest,
    suffix: &str,
    decode: impl FnOnce(Vec<u8>) -> Option<T>,
) -> Result<Option<T>, StoredError> {
    let path = console.plan.folder.join("documents").join(format!("{digest}{suffix}"));
    console.folder.watch(StoredFile::new(&*console.plan.disk, path).with_limit(FILE_BYTES_MAX).read_with(decode))
}

fn write(console: &Console, digest: &Digest, suffix: &str, bytes: &[u8]) -> io::Result<()> {
    let folder = console.plan.folder.join("documents");
    console.plan.disk.create_dir_all(&folder)?;
    console.plan.disk.replace(&folder.join(format!("{digest}{suffix}")), bytes)
}

fn queue(console: &Console) -> DocumentQueue {
    DocumentQueue::with_layout(
        Arc::clone(&console.plan.disk),
        console.plan.folder.join("documents"),
        QueueLayout::Suffixed,
    )
}

fn read_packed(console: &Console, digest: &Digest) -> Result<Option<Document>, StoredError> {
    console.folder.watch(queue(console).find(digest))
}

/// Stores a document that a draft names.
pub(super) fn save(console: &Console, document: &Document) -> io::Result<()> {
    let digest = document.digest();
    if matches!(read_packed(console, &digest), Ok(Some(_))) { Ok(()) } else { queue(console).keep(document) }
}

/// Stores the content of the encrypted document with this digest.
pub(super) fn save_opened(console: &Console, digest: &Digest, content: &Document) -> io::Result<()> {
    write(console, digest, ".opened", &content.to_bytes())
}

/// Returns whether this console has the document in encrypted form.
pub(super) fn is_encrypted(console: &Console, digest: &Digest) -> bool {
    matches!(read_packed(console, digest), Ok(Some(document)) if document.is_encrypted())
}

/// Decrypts a stored document, and keeps its content in memory for a few minutes. Returns whether that succeeded.
pub(super) fn open_stored(console: &Console, digest: &Digest, key: &Key) -> bool {
    let (Key::Memory(secret), Ok(Some(stored))) = (key, read_packed(console, digest)) else { return false };
    let Some(content) = stored.file(digest).and_then(|file| decrypt(file, secret).ok()) else { return false };
    let since_ms = console.plan.clock.now_ms();
    *console.signer.decrypted.lock() = Some(DecryptedDocument { digest: *digest, content, since_ms });
    true
}

/// Stores a file if it is the document with this digest, with or without its camera data. Returns whether it is.
pub(super) fn save_if_matching(console: &Console, digest: &Digest, bytes: &[u8]) -> io::Result<bool> {
    let prepare =
        |bytes: &[u8]| tamga_pictures::prepare_file(bytes).ok().filter(|document| document.digest() == *digest);
    match prepare(bytes).or_else(|| prepare(&tamga_pictures::rewrite_pdf(bytes).ok()?)) {
        Some(document) => save(console, &document).map(|()| true),
        None if digest_file(bytes) == *digest => write(console, digest, "", bytes).map(|()| true),
        None => Ok(false),
    }
}

/// Returns the documents that an item's drafts name, as far as this console has them.
pub(super) fn list_attached(console: &Console, item: &QueueItem) -> Vec<Document> {
    item.documents().iter().filter_map(|digest| read_packed(console, digest).ok()?).collect()
}

/// Returns a document's readable pages. The list is empty if this console lacks it or has not decrypted it.
pub(super) fn read_pages(console: &Console, digest: &Digest) -> Vec<Vec<u8>> {
    let opened = read(console, digest, ".opened", |packed| Document::from_bytes(&packed).ok()).ok().flatten();
    let decrypted =
        || Some(console.signer.decrypted.lock().as_ref().filter(|one| one.digest == *digest)?.content.clone());
    match opened.or_else(decrypted).or_else(|| read_packed(console, digest).ok()?) {
        Some(document) if document.is_encrypted() => Vec::new(),
        Some(document) => {
            document.pages().iter().filter_map(|page| document.file(&page.digest)).map(<[u8]>::to_vec).collect()
        }
        None => {
            let file = read(console, digest, "", |bytes| (digest_file(&bytes) == *digest).then_some(bytes));
            file.into_iter().flatten().collect()
        }
    }
}

/// Fetches a public document from the nodes, and stores it. Returns whether that succeeded.
pub(super) async fn fetch_public(console: &Console, digest: Digest) -> bool {
    let fetch = async {
        let nodes = console.node_client().ok()?;
        let first = nodes.fetch_file(digest, None).await.ok()?;
        if MediaType::detect(&first) != Some(MediaType::PageList) {
            return write(console, &digest, "", &first).ok();
        }
        let mut pages = Vec::new();
        for page in tamga_ledger::documents::read_pages(&first).ok()? {
            pages.push((page, nodes.fetch_file(page.digest, None).await.ok()?));
        }
        let pages = pages.iter().map(|(page, bytes)| tamga_ledger::documents::NewPage {
            role: page.role,
            is_own_sheet: page.is_own_sheet,
            bytes,
        });
        save_opened(console, &digest, &Document::from_pages(&pages.collect::<Vec<_>>()).ok()?).ok()
    };
    fetch.await.is_some()
}

/// Fetches a case's document, decrypts it with one of its parties' keys, and stores the content. Returns whether that
/// succeeded. A key in a hardware device cannot decrypt.
pub(super) async fn open(console: &Console, digest: Digest, scope: Scope, key: &Key) -> bool {
    let Key::Memory(secret) = key else { return false };
    // The record of a case from a station's pages names the plain text, and the enrolment service has the file.
    let from_service = async {
        let file = console.plan.service.as_ref()?.case_text(scope.station()?, digest).await.ok()??;
        decrypt(&file.0, secret).ok().filter(|text| text.digest() == digest)
    };
    let from_nodes = async {
        let access = AccessToken::sign(secret, &console.plan.election, &digest);
        decrypt(&console.node_client().ok()?.fetch_file(digest, Some(&access)).await.ok()?, secret).ok()
    };
    let content = match from_service.await {
        Some(content) => Some(content),
        None => from_nodes.await,
    };
    content.is_some_and(|content| save_opened(console, &digest, &content).is_ok())
}

/// Uploads the documents of the queue's records once the ledger has accepted them. Also forgets a decrypted scan in
/// time.
pub(super) async fn keep_uploading(console: &Arc<Console>) -> Infallible {
    // When each item's upload last failed, or `None` once it has succeeded.
    let mut attempts: BTreeMap<Digest, Option<Instant>> = BTreeMap::new();
    loop {
        sleep(UPLOAD_EVERY).await;
        let now_ms = console.plan.clock.now_ms();
        console.signer.decrypted.lock().take_if(|one| now_ms.abs_diff(one.since_ms) > DECRYPTED_KEPT_MS);
        let state = Arc::clone(&console.view().state);
        let items = console.queue.lock().items();
        for item in items {
            let is_due = attempts.get(&item.id).is_none_or(|last| last.is_some_and(|at| at.elapsed() >= RETRY_AFTER));
            if is_due && !item.is_pending(&state) {
                let error = upload(console, &state, &item).await.err();
                attempts.insert(item.id, error.is_some().then(Instant::now));
                console.deliveries.lock().uploads.insert(item.id, error);
            }
        }
    }
}

async fn upload(console: &Arc<Console>, state: &State, item: &QueueItem) -> Result<(), Message> {
    let mut handled = BTreeSet::new();
    for draft in item.set.drafts() {
        let Some(digest) = named_digest(draft.record()) else { continue };
        let Some(named) = state.document_named_by(&draft.id()).filter(|_| handled.insert(digest)) else { continue };
        let own = Arc::clone(console);
        let record = draft.id();
        let unsent = move || if queue(&own).is_sent(&record, &digest) { Ok(None) } else { read_packed(&own, &digest) };
        let Some(document) = console.plan.blocking.run(unsent).await.map_err(|error| error.to_message())? else {
            continue;
        };
        let secrecy = state.document_secrecy(named);
        if document.is_encrypted() && matches!(secrecy, Secrecy::Unit(_)) {
            continue;
        }
        let nodes = console.node_client()?;
        let uploaded = queue(console).send(&nodes, record, &document, secrecy).await;
        if let Some(reason) = uploaded.map_err(|error| error.to_message())? {
            return Err(reason.to_message());
        }
    }
    Ok(())
}
