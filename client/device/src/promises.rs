//! Stores promises on the device until the ledger shows that they were kept or broken.
//!
//! Each promise is a file named `<record>-<node>.promise` that holds the signed bytes as received, which `tamga watch
//! --promises` also reads. A broken promise is replaced by an evidence file.

use super::answer::SubmitOutcome;
use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use tamga_ledger::evidence::{Evidence, VerifiedEvidence, genesis_of_entry};
use tamga_ledger::ids::{ElectionId, RecordId};
use tamga_ledger::promise::{PROMISE_BYTES_MAX, Promise};
use tamga_platform::disk::Disk;
use tamga_platform::stored::StoredError;
use tamga_verify::monitor::is_damaged_promise;
use tamga_verify::monitor::{PromiseStatus, check_promise};
use tamga_verify::source::Source;
use tamga_verify::verify::{VerifiedSource, VerifyError};

/// A folder that stores the nodes' promises. Writes are blocking, small and synced to disk.
#[derive(Debug)]
pub struct PromiseBook {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    fault: Mutex<Option<String>>,
    /// The records that have a stored promise.
    records: Mutex<BTreeSet<RecordId>>,
}

/// A promise that was not kept.
#[derive(Debug)]
pub struct Broken {
    /// The promised record.
    pub record: RecordId,
    /// The node that made the promise.
    pub node: u32,
    /// The evidence file that proves that the node broke its promise.
    pub file: PathBuf,
    /// The verified evidence, or `None` if verifying it needs a copy of the ledger.
    pub evidence: Option<VerifiedEvidence>,
}

/// The reason promises could not be loaded or checked.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("promise_book")]
#[non_exhaustive]
pub enum PromiseBookError {
    /// The folder or one of its files could not be accessed.
    #[error("{path}: {error}")]
    Disk {
        /// The affected path.
        path: PathBuf,
        /// The underlying I/O error.
        error: io::Error,
    },
    /// The source's ledger cannot be read or does not verify.
    #[error(transparent)]
    Ledger(#[from] VerifyError),
    /// The source failed to look up a record.
    #[error("looking for record {record}: {what}")]
    Look {
        /// The record's id.
        record: RecordId,
        /// A description of the failure.
        what: String,
    },
}

impl PromiseBook {
    /// Opens the store of promises in `folder`, and creates the folder if necessary.
    ///
    /// # Errors
    /// [`PromiseBookError::Disk`] if the folder cannot be created or listed.
    pub fn open(disk: Arc<dyn Disk>, folder: &Path) -> Result<Self, PromiseBookError> {
        let fault = |error| PromiseBookError::Disk { path: folder.to_owned(), error };
        disk.create_dir_all(folder).map_err(fault)?;
        let names = disk.list(folder).map_err(fault)?;
        let record = |name: &String| name.strip_suffix(".promise")?.split('-').next()?.parse().ok();
        let records = Mutex::new(names.iter().filter_map(record).collect());
        Ok(Self { disk, folder: folder.to_owned(), fault: Mutex::default(), records })
    }

    /// Stores a node's promise durably. A failure is reported through [`take_fault`](Self::take_fault) rather than
    /// returned, because the record itself is safe in the spool.
    pub fn keep(&self, outcome: &SubmitOutcome) {
        let SubmitOutcome::Promised { promise, bytes } = outcome else { return };
        let path = self.path(promise, "promise");
        if let Err(error) = self.disk.replace(&path, bytes) {
            let what = format!("{}: {error}; the promise is not kept", path.display());
            *self.fault.lock().unwrap_or_else(PoisonError::into_inner) = Some(what);
        }
        self.records.lock().unwrap_or_else(PoisonError::into_inner).insert(promise.record);
    }

    /// Returns whether any node has promised this record.
    pub(crate) fn has(&self, record: &RecordId) -> bool {
        self.records.lock().unwrap_or_else(PoisonError::into_inner).contains(record)
    }

    /// Deletes the given nodes' promises for a record, once the record's receipt shows that the promises were kept.
    pub(crate) fn remove_fulfilled(&self, record: &RecordId, nodes: impl Iterator<Item = u32>) {
        self.records.lock().unwrap_or_else(PoisonError::into_inner).remove(record);
        for node in nodes {
            // If this fails, `check` examines the promise again later.
            let _ = self.disk.remove(&self.folder.join(format!("{record}-{node}.promise")));
        }
    }

    /// Returns and clears the most recent write failure.
    #[must_use]
    pub fn take_fault(&self) -> Option<String> {
        self.fault.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    fn path(&self, promise: &Promise, what: &str) -> PathBuf {
        self.folder.join(format!("{}-{}.{what}", promise.record, promise.node))
    }

    /// Checks every promise against the source's ledger. Fulfilled promises are deleted, and broken ones are turned
    /// into evidence. All other promises remain stored.
    ///
    /// # Errors
    /// [`PromiseBookError`] if the ledger or the folder cannot be used. No promise is deleted without having been
    /// checked.
    pub fn check(&self, source: &dyn Source, pinned: &ElectionId) -> Result<Vec<Broken>, PromiseBookError> {
        let ledger = VerifiedSource::open(source, pinned)?;
        let fault = |path: &Path| {
            let path = path.to_owned();
            move |error| PromiseBookError::Disk { path, error }
        };
        let mut broken = Vec::new();
        let mut damaged = None;
        for name in self.disk.list(&self.folder).map_err(fault(&self.folder))? {
            let path = self.folder.join(&name);
            if path.extension().is_none_or(|extension| extension != "promise") {
                continue;
            }
            let bytes = self.disk.read(&path, PROMISE_BYTES_MAX as u64).map_err(fault(&path))?;
            let promise = match Promise::verify(&bytes, |id| ledger.trust.registry().promise_keys(id)) {
                Ok(promise) if promise.election == *pinned => promise,
                Err(error) if is_damaged_promise(&path, &bytes, &error, pinned) => {
                    damaged = Some(path);
                    continue;
                }
                _ => continue,
            };
            let lookup_error = |what| PromiseBookError::Look { record: promise.record, what };
            match check_promise(&ledger, &promise, &bytes).map_err(lookup_error)? {
                PromiseStatus::Pending => continue,
                PromiseStatus::Kept => {}
                PromiseStatus::Broken(claim) => {
                    let genesis = genesis_of_entry(&ledger.genesis).unwrap_or_default();
                    let mut file = Evidence::new(*pinned, genesis, claim);
                    // A verifier starts from the genesis record and needs the governance decisions since then.
                    file.receipts = ledger.history.receipts();
                    let evidence_path = self.path(&promise, "evidence");
                    self.disk.replace(&evidence_path, &file.to_bytes()).map_err(fault(&evidence_path))?;
                    let evidence = file.trust(pinned).and_then(|trust| file.verify(&trust)).ok();
                    broken.push(Broken { record: promise.record, node: promise.node, file: evidence_path, evidence });
                }
            }
            // After a crash before this line, the promise is checked again with the same result.
            self.disk.remove(&path).map_err(fault(&path))?;
        }
        // A broken promise is reported only once, so it comes first. The next check finds the damaged file again.
        match damaged.filter(|_| broken.is_empty()) {
            Some(path) => Err(fault(&self.folder)(StoredError::Damaged { path }.into())),
            None => Ok(broken),
        }
    }
}
