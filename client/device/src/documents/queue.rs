//! Keeps each document on disk until a majority of the nodes has stored all its pages.
//!
//! Each document is one file, which is replaced atomically. A crash can leave a `.new` file, which is ignored, or a
//! document that is already stored, which is then confirmed again without being resent. Each program keeps the file
//! names that its folders have always had ([`QueueLayout`]).

use super::UploadError;
use crate::client::DeviceClient;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tamga_ledger::documents::{Document, PACKED_BYTES_MAX, Secrecy, Withheld};
use tamga_ledger::ids::{Digest, RecordId};
use tamga_platform::disk::{Disk, Open};
use tamga_platform::stored::{StoredError, StoredFile};

/// Why a document is still in the queue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum QueueStage {
    /// Its record has not been accepted yet, or the nodes could not be reached.
    Waiting,
    /// At least one page may not be sent now. All others are stored.
    Withheld(Withheld),
    /// The nodes refused it, or its file is damaged. Holds the explanation, in English.
    Refused(String),
}

#[derive(Debug, Clone)]
struct Progress {
    stage: QueueStage,
    /// The restrictions under which the last attempt got a final answer. Another attempt waits until they change.
    settled_under: Option<Secrecy>,
}

impl Progress {
    const WAITING: Self = Self { stage: QueueStage::Waiting, settled_under: None };
}

/// The names of the files in a queue's folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum QueueLayout {
    /// A document's name has no suffix, and uploads are not noted. Such a folder can travel with its drafts.
    Plain,
    /// `DIGEST.packed` is a document, and `DIGEST.sent` notes its upload.
    Suffixed,
    /// The pages are kept elsewhere, and must not be copied. `RECORD` notes the upload of that record's document.
    NotesOnly,
}

/// A durable queue of documents to upload. Its files are not encrypted, and its disk operations block.
#[derive(Debug)]
pub struct DocumentQueue {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    layout: QueueLayout,
    queued: Mutex<BTreeMap<RecordId, Progress>>,
}

impl DocumentQueue {
    /// Opens the queue in `folder`, which is created if necessary.
    ///
    /// # Errors
    /// Fails if the folder cannot be created or read.
    pub fn open(disk: Arc<dyn Disk>, folder: &Path) -> io::Result<Self> {
        disk.create_dir_all(folder)?;
        let records = disk.list(folder)?.into_iter().filter_map(|name| name.parse().ok());
        let queued = Mutex::new(records.map(|record| (record, Progress::WAITING)).collect());
        Ok(Self { disk, folder: folder.to_owned(), layout: QueueLayout::Plain, queued })
    }

    /// Uses `folder` for a program that tracks its own records, and calls [`send`](Self::send) for each. The folder is
    /// created by the first write.
    #[must_use]
    pub fn with_layout(disk: Arc<dyn Disk>, folder: PathBuf, layout: QueueLayout) -> Self {
        Self { disk, folder, layout, queued: Mutex::default() }
    }

    /// Durably stores a document under its digest, before there is a record that names it.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn keep(&self, document: &Document) -> io::Result<()> {
        self.write(&self.path(&document.digest()), &document.to_bytes())
    }

    /// Reads a document that was [kept](Self::keep), if there is one.
    ///
    /// # Errors
    /// Fails if its file is unreadable or damaged.
    pub fn find(&self, digest: &Digest) -> Result<Option<Document>, StoredError> {
        self.file(digest).read_with(|packed| Document::from_bytes(&packed).ok().filter(|one| one.digest() == *digest))
    }

    /// Returns whether the upload of a record's document has been noted.
    #[must_use]
    pub fn is_sent(&self, record: &RecordId, digest: &Digest) -> bool {
        self.note_path(record, digest).is_some_and(|note| self.disk.open(&note, Open::Read).is_ok())
    }

    /// Uploads an accepted record's document. Returns why a page is withheld, or else notes that all are stored.
    ///
    /// # Errors
    /// Fails like [`DeviceClient::upload_document`].
    pub async fn send(
        &self,
        client: &DeviceClient,
        record: RecordId,
        document: &Document,
        secrecy: Secrecy,
    ) -> Result<Option<Withheld>, UploadError> {
        let uploaded = client.upload_document(record, document, secrecy).await?;
        let withheld = uploaded.withheld.first().map(|(_, reason)| *reason);
        if let Some(note) = self.note_path(&record, &document.digest()).filter(|_| withheld.is_none()) {
            // Without the note, the document is only confirmed once more.
            let _ = self.write(&note, &[]);
        }
        Ok(withheld)
    }

    /// Durably adds the document that `record` names. Call this before submitting the record.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn add(&self, record: RecordId, document: &Document) -> io::Result<()> {
        let mut queued = self.lock();
        self.write(&self.path(&record), &document.to_bytes())?;
        queued.insert(record, Progress::WAITING);
        Ok(())
    }

    /// Reads a queued document.
    ///
    /// # Errors
    /// `NotFound` if it is not queued, and `InvalidData` if its file is damaged.
    pub fn read(&self, record: &RecordId) -> io::Result<Document> {
        let file = self.file(record);
        Ok(file.read_with(|packed| Document::from_bytes(&packed).ok())?.ok_or_else(|| file.absence())?)
    }

    /// Removes a document from the queue, if it is there.
    ///
    /// # Errors
    /// Fails if the file cannot be removed.
    pub fn remove(&self, record: &RecordId) -> io::Result<()> {
        let mut queued = self.lock();
        if queued.contains_key(record) {
            self.disk.remove(&self.path(record))?;
            queued.remove(record);
            self.disk.sync_dir(&self.folder)?;
        }
        Ok(())
    }

    /// Returns the records whose documents are queued.
    #[must_use]
    pub fn list(&self) -> Vec<(RecordId, QueueStage)> {
        self.lock().iter().map(|(record, progress)| (*record, progress.stage.clone())).collect()
    }

    /// Tries once to upload each document, and returns the records whose documents are now stored and have left the
    /// queue. `secrecy` returns `None` for a record that has not been accepted.
    ///
    /// # Errors
    /// Fails if a file cannot be removed. [`list`](Self::list) reports all other problems.
    pub async fn deliver(
        &self,
        client: &DeviceClient,
        secrecy: impl Fn(&RecordId) -> Option<Secrecy> + Send + Sync,
    ) -> io::Result<Vec<RecordId>> {
        let queued = self.lock().clone();
        let mut stored = Vec::new();
        for (record, progress) in queued {
            let Some(secrecy) = secrecy(&record).filter(|now| Some(*now) != progress.settled_under) else { continue };
            let outcome = match self.read(&record) {
                Ok(document) => self.send(client, record, &document, secrecy).await,
                Err(error) => Err(UploadError::Refused { text: error.to_string() }),
            };
            let stage = match outcome {
                Ok(None) => {
                    self.remove(&record)?;
                    stored.push(record);
                    continue;
                }
                Ok(Some(reason)) => QueueStage::Withheld(reason),
                Err(UploadError::Refused { text }) => QueueStage::Refused(text),
                Err(UploadError::Nodes(_)) => continue,
            };
            if let Some(progress) = self.lock().get_mut(&record) {
                *progress = Progress { stage, settled_under: Some(secrecy) };
            }
        }
        Ok(stored)
    }

    fn path(&self, name: &dyn Display) -> PathBuf {
        self.folder.join(if self.layout == QueueLayout::Plain { name.to_string() } else { format!("{name}.packed") })
    }

    fn note_path(&self, record: &RecordId, digest: &Digest) -> Option<PathBuf> {
        match self.layout {
            QueueLayout::Plain => None,
            QueueLayout::Suffixed => Some(self.folder.join(format!("{digest}.sent"))),
            QueueLayout::NotesOnly => Some(self.folder.join(record.to_string())),
        }
    }

    fn file(&self, name: &dyn Display) -> StoredFile<'_> {
        StoredFile::new(&*self.disk, self.path(name)).with_limit(PACKED_BYTES_MAX as u64)
    }

    fn write(&self, path: &Path, bytes: &[u8]) -> io::Result<()> {
        self.disk.create_dir_all(&self.folder)?;
        self.disk.replace(path, bytes)
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<RecordId, Progress>> {
        self.queued.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
