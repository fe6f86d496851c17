//! The files in a desk's folder, and the data that they hold. This module imports nothing else from the crate.
//!
//! | module | purpose |
//! |---|---|
//! | `encrypted_file` | the file format of the journal and its annex |
//! | `journal` | [`Day`]: the voters, the reports and the ledger's verdicts |
//! | `count` | [`Count`]: the hand count, its draft protocol and the signatures |
//! | `attachments` | the records that accompany a protocol: its notice and its proofs |
//! | `annex` | the scanner's counts, and the list of cases |
//! | `cases` | one complaint, incident, dissenting opinion or disputed admission |
//! | `room` | how several desks share the voters, and a desk's equipment |
//! | `scans` | a scan of the signed protocol |
//! | `spare` | what desk 1 shares with a spare computer |
//! | `stores` | the handles through which admission, the count and delivery change their own data |
//! | `tracked` | a record in the annex, from signing to verdict |

mod annex;
mod attachments;
mod cases;
mod count;
mod encrypted_file;
mod journal;
mod room;
mod scans;
mod spare;
mod stores;
mod tracked;

pub(crate) use annex::{Annex, DeviceAnswer, ScannerCount};
pub(crate) use attachments::Attachment;
pub use attachments::ProofStatus;
pub(crate) use cases::{CaseKind, CaseStatement, FiledCase};
pub(crate) use count::MemberSignature;
pub use count::{Count, MemberFigures};
pub(crate) use encrypted_file::EncryptedFile;
pub use journal::{Conflict, Day, Elsewhere, MemberReport, Visit, VisitState};
pub(crate) use journal::{StationJournal, listed_numbers};
pub(crate) use room::{DeskFile, Equipment, Handover, Room};
pub(crate) use scans::FiledScan;
pub(crate) use spare::{SharedMember, Spare, SpareFile};
pub(crate) use stores::{AdmissionStore, Admissions, CountStore, DeliveryStore, Protocols};
pub(crate) use tracked::TrackedRecord;

use ed25519_dalek::SigningKey;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tamga_ledger::ids::ElectionId;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;
use tamga_platform::stored::StoredFile;
use zeroize::Zeroizing;

/// A desk's folder. Every change is durable before its method returns.
pub(crate) struct Storage {
    files: Files,
    journal: Mutex<StationJournal>,
    annex: Mutex<EncryptedFile<Annex>>,
}

impl Storage {
    /// Reads the journal and its annex, which are encrypted to the device's key.
    pub(crate) fn open(
        disk: Arc<dyn Disk>,
        entropy: &Arc<dyn Entropy>,
        folder: &Path,
        device: &SigningKey,
        election: &ElectionId,
    ) -> io::Result<Self> {
        let journal = Mutex::new(EncryptedFile::open(&disk, entropy, folder, device, election)?);
        let annex = Mutex::new(EncryptedFile::open(&disk, entropy, folder, device, election)?);
        Ok(Self { files: Files { disk, folder: folder.to_owned() }, journal, annex })
    }

    pub(crate) fn journal(&self) -> MutexGuard<'_, StationJournal> {
        self.journal.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn annex(&self) -> MutexGuard<'_, EncryptedFile<Annex>> {
        self.annex.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the disk and the path of the scanner table's corrected columns. That file holds no counts.
    pub(crate) fn locate_scanner_columns(&self) -> (Arc<dyn Disk>, PathBuf) {
        (Arc::clone(&self.files.disk), self.files.folder.join("scanner-columns.toml"))
    }

    pub(crate) const fn files(&self) -> &Files {
        &self.files
    }
}

/// The files beside the journal and its annex.
pub(crate) struct Files {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
}

impl Files {
    pub(crate) fn contains(&self, name: &str) -> io::Result<bool> {
        Ok(self.disk.list(&self.folder)?.iter().any(|file| file == name))
    }

    pub(crate) fn read_if_present(&self, name: &str, bytes_max: u64) -> io::Result<Option<Zeroizing<Vec<u8>>>> {
        Ok(StoredFile::new(&*self.disk, self.folder.join(name)).with_limit(bytes_max).read()?.map(Zeroizing::new))
    }

    /// Creates or replaces a file atomically.
    pub(crate) fn replace(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        self.disk.replace(&self.folder.join(name), bytes)
    }

    pub(crate) fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.disk.rename(&self.folder.join(from), &self.folder.join(to))?;
        self.disk.sync_dir(&self.folder)
    }

    pub(crate) fn remove_if_present(&self, name: &str) -> io::Result<()> {
        match self.disk.remove(&self.folder.join(name)) {
            Ok(()) => self.disk.sync_dir(&self.folder),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            Err(error) => Err(error),
        }
    }
}
