//! Keeps each document on disk until a majority of the nodes has stored all its pages.
//!
//! There is one file for each record, named by the record's id and replaced atomically. A crash can leave a `.new`
//! file, which is ignored, or a document that is already stored, which is then confirmed again without being resent.

use super::UploadError;
use crate::client::DeviceClient;
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tamga_ledger::documents::{Document, PACKED_BYTES_MAX, Secrecy, Withheld};
use tamga_ledger::ids::RecordId;
use tamga_platform::disk::Disk;
use tamga_verify::stored::StoredFile;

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

/// A durable queue of documents to upload. Its files are not encrypted, and its disk operations block.
#[derive(Debug)]
pub struct DocumentQueue {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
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
        Ok(Self { disk, folder: folder.to_owned(), queued })
    }

    /// Durably adds the document that `record` names. Call this before submitting the record.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn add(&self, record: RecordId, document: &Document) -> io::Result<()> {
        let mut queued = self.lock();
        self.disk.replace(&self.path(&record), &document.to_bytes())?;
        queued.insert(record, Progress::WAITING);
        Ok(())
    }

    /// Reads a queued document.
    ///
    /// # Errors
    /// `NotFound` if it is not queued, and `InvalidData` if its file is damaged.
    pub fn read(&self, record: &RecordId) -> io::Result<Document> {
        let file = StoredFile::new(&*self.disk, self.path(record)).with_limit(PACKED_BYTES_MAX as u64);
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
                Ok(document) => client.upload_document(record, &document, secrecy).await,
                Err(error) => Err(UploadError::Refused { text: error.to_string() }),
            };
            let stage = match outcome.map(|uploaded| uploaded.withheld.first().copied()) {
                Ok(None) => {
                    self.remove(&record)?;
                    stored.push(record);
                    continue;
                }
                Ok(Some((_, reason))) => QueueStage::Withheld(reason),
                Err(UploadError::Refused { text }) => QueueStage::Refused(text),
                Err(UploadError::Nodes(_)) => continue,
            };
            if let Some(progress) = self.lock().get_mut(&record) {
                *progress = Progress { stage, settled_under: Some(secrecy) };
            }
        }
        Ok(stored)
    }

    fn path(&self, record: &RecordId) -> PathBuf {
        self.folder.join(record.to_string())
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<RecordId, Progress>> {
        self.queued.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
