//! Erases a stopped node's confidential bodies at once. A running node does so by itself after the retention period.
//!
//! Entries, both trees, proofs and checkpoints are unaffected, because the trees only hash digests of the bodies. The
//! ledger can still be audited to the same extent as by an auditor who never had the bodies.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::{ConfidentialClass, Stage};
use tamga_ledger::tree::LeafIndex;
use tamga_platform::calendar::BishkekTime;
use tamga_platform::disk::{Disk, LockGuard};
use tamga_store::{Options, Retention, RetentionStage, Store, StoreError};

use crate::apply::catchup::is_seal_of;
use crate::apply::retention::{CLASSES, bodies_folder, has_bodies_in_log, must_forget_voters, request_log_erasure};
use crate::maintenance::startable::Diagnosis;

/// The number of ledger entries read at a time.
const STEP: u64 = 4_096;

/// The reason erasure failed.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("erase")]
pub enum EraseError {
    /// The node is running.
    #[error("{0} is in use: stop the node first")]
    Running(PathBuf),
    /// The folder cannot be locked.
    #[error("cannot lock {path}: {source}")]
    Lock {
        /// The data folder.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The ledger has no Archive seal yet, and the erasure is not due without it.
    #[error(
        "the ledger has no Archive seal yet: until then courts, auditors and other nodes need the confidential bodies"
    )]
    NotArchived,
    /// A case or two organisations hold the erasure until this date.
    #[error("a disputed identification or two organisations hold the erasure until {0}")]
    Held(String),
    /// The operator has recorded a court's order to keep the bodies.
    #[error(
        "a court has ordered the confidential bodies kept ({0}); once it no longer applies, run \
         `tamga-node retention --release`"
    )]
    Ordered(String),
    /// A file in the data folder cannot be removed.
    #[error("{path}: {source}")]
    Io {
        /// The data folder.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The ledger cannot be opened, or a write failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Permanently erases the confidential bodies (class V: voters' tags) in a stopped node's data folder, and returns
/// their size in bytes. The saved state goes too, because it knows who was admitted. The node removes the bodies from
/// its Raft log when it next runs. The operator must ensure that the storage medium retains no copy, for example by
/// using encrypted disks.
///
/// # Errors
/// Returns an [`EraseError`] if the folder cannot be locked, an order or a hold applies at `now_ms`, the ledger is
/// neither archived nor due for erasure, or the disk fails.
pub fn erase(disk: Arc<dyn Disk>, data_dir: &Path, now_ms: u64) -> Result<u64, EraseError> {
    erase_classes(disk, data_dir, &[ConfidentialClass::UntilVotingSeal], false, now_ms)
}

/// Like [`erase`], but erases the encrypted shares of hidden cells (class S) and leaves the voters' tags.
///
/// # Errors
/// The same as [`erase`].
pub fn erase_shares(disk: Arc<dyn Disk>, data_dir: &Path, now_ms: u64) -> Result<u64, EraseError> {
    erase_classes(disk, data_dir, &[ConfidentialClass::Shares], false, now_ms)
}

/// Erases the tags and the shares of a node that the organisations have removed, according to its `diagnosis`. Such a
/// node never receives the Archive seal. It does not run again either, so its Raft log and outbox keep their copies.
///
/// # Errors
/// The same as [`erase`].
pub fn erase_removed(
    disk: Arc<dyn Disk>,
    data_dir: &Path,
    diagnosis: &Diagnosis,
    now_ms: u64,
) -> Result<u64, EraseError> {
    erase_classes(disk, data_dir, &CLASSES, matches!(diagnosis, Diagnosis::Removed), now_ms)
}

/// Returns whether the ledger in a node's data folder may have files of encrypted shares. An unreadable folder may.
#[must_use]
pub fn holds_shares(disk: &dyn Disk, data_dir: &Path) -> bool {
    holds_class(disk, data_dir, ConfidentialClass::Shares)
}

/// Returns what has become of the confidential bodies in a node's data folder. The node may be running.
///
/// # Errors
/// Fails if the folder cannot be listed.
pub fn read_retention(disk: &dyn Disk, data_dir: &Path, now_ms: u64) -> io::Result<RetentionStage> {
    let is_in_ledger = CLASSES.into_iter().any(|class| holds_class(disk, data_dir, class));
    let has_state = disk.list(&data_dir.join("state")).is_ok_and(|names| !names.is_empty());
    let is_in_state = has_state && must_forget_voters(disk, data_dir);
    Retention::new(disk, data_dir).stage(now_ms, is_in_ledger || is_in_state || has_bodies_in_log(disk, data_dir))
}

fn holds_class(disk: &dyn Disk, data_dir: &Path, class: ConfidentialClass) -> bool {
    let folder = bodies_folder(data_dir).join((class as u8).to_string());
    disk.list(&folder).map_or_else(|error| error.kind() != io::ErrorKind::NotFound, |names| !names.is_empty())
}

fn erase_classes(
    disk: Arc<dyn Disk>,
    data_dir: &Path,
    classes: &[ConfidentialClass],
    is_removed: bool,
    now_ms: u64,
) -> Result<u64, EraseError> {
    let _lock = lock_folder(&*disk, data_dir)?;
    let to_error = |source| EraseError::Io { path: data_dir.to_owned(), source };
    let retention = Retention::new(&*disk, data_dir);
    if let Some(order) = retention.order() {
        return Err(EraseError::Ordered(order));
    }
    if let Some(until_ms) = retention.hold_at(now_ms).map_err(to_error)? {
        return Err(EraseError::Held(BishkekTime::new(until_ms).date().to_owned()));
    }
    let is_due = matches!(retention.stage(now_ms, true).map_err(to_error)?, RetentionStage::Due { .. });
    let (store, _) = Store::open(Arc::clone(&disk), &data_dir.join("ledger"), Options::default())?;
    if !is_removed && !is_due && !is_archived(&store)? {
        return Err(EraseError::NotArchived);
    }
    request_log_erasure(&*disk, data_dir).map_err(to_error)?;
    let before = store.disk_bytes().confidential;
    classes.iter().try_for_each(|class| store.erase_confidential(*class as u8))?;
    if must_forget_voters(&*disk, data_dir) {
        remove_files(&*disk, &data_dir.join("state")).map_err(to_error)?;
    }
    Ok(before.saturating_sub(store.disk_bytes().confidential))
}

/// Locks a stopped node's data folder until the result is dropped.
pub(super) fn lock_folder(disk: &dyn Disk, data_dir: &Path) -> Result<LockGuard, EraseError> {
    disk.lock(&data_dir.join("LOCK")).map_err(|source| match source.kind() {
        io::ErrorKind::WouldBlock => EraseError::Running(data_dir.to_owned()),
        _ => EraseError::Lock { path: data_dir.to_owned(), source },
    })
}

fn remove_files(disk: &dyn Disk, folder: &Path) -> io::Result<()> {
    let names = match disk.list(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        names => names?,
    };
    names.iter().try_for_each(|name| disk.remove(&folder.join(name)))?;
    disk.sync_dir(folder)
}

/// Lists the folders that may hold confidential bodies and that a node never erases, because a court may need them.
#[must_use]
pub fn not_erased(disk: &dyn Disk, data_dir: &Path) -> Vec<PathBuf> {
    let names = match disk.list(data_dir) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return vec![data_dir.to_owned()],
        names => names.unwrap_or_default(),
    };
    let holding = names
        .into_iter()
        .filter(|name| matches!(name.as_str(), "evidence" | "quarantine") || name.starts_with("before-epoch-"));
    let is_empty = |folder: &PathBuf| disk.list(folder).is_ok_and(|names| names.is_empty());
    holding.map(|name| data_dir.join(name)).filter(|folder| !is_empty(folder)).collect()
}

/// Returns whether the ledger contains the Archive seal. Searches backwards, since the seal is near the end: only
/// decisions about nodes and keys can follow it.
fn is_archived(store: &Store) -> Result<bool, StoreError> {
    let mut end = store.size().get();
    while end > 0 {
        let start = end.saturating_sub(STEP);
        let (Ok(from), Ok(to)) = (LeafIndex::new(start), LeafIndex::new(end)) else { return Ok(false) };
        if store.entries(from..to, usize::MAX)?.iter().any(|entry| is_archive_seal(entry)) {
            return Ok(true);
        }
        end = start;
    }
    Ok(false)
}

fn is_archive_seal(entry: &[u8]) -> bool {
    Entry::from_bytes(entry).is_ok_and(|entry| is_seal_of(&entry, Stage::Archive))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "test code")]

    use super::*;
    use tamga_ledger::entry::Payload;
    use tamga_ledger::ids::{Digest, ElectionId, KeyId, Maybe, Nonce, Signature};
    use tamga_ledger::kinds::{Body as _, Kind, Seal};
    use tamga_ledger::record::{RECORD_FORMAT, Record, Scope, SignedRecord};
    use tamga_ledger::verdict::Verdict;
    use tamga_platform::disk::MemDisk;
    use tamga_store::{Confidential, LogPosition, NewEntry};

    fn seal(stage: Stage) -> Vec<u8> {
        let root = Digest([0; 32]);
        let none = Maybe(None);
        let seal = Seal {
            stage: stage.code(),
            size: 1,
            sha256_root: root,
            blake3_root: root,
            admitted_root: none,
            tally: none,
        };
        let record = Record {
            format: RECORD_FORMAT,
            election: ElectionId([1; 32]),
            kind: Kind::Seal as u16,
            kind_version: 1,
            scope: Scope::Election,
            signers: vec![KeyId([2; 16])],
            author: 0,
            sequence: 1,
            not_after_ms: 0,
            supersedes: Maybe(None),
            nonce: Nonce([3; 16]),
            body: seal.to_bytes(),
            confidential: Maybe(None),
        };
        let signed = SignedRecord { record: record.to_bytes(), signatures: vec![Signature([0; 64])] };
        Entry { time_ms: 1, verdict: Verdict::Accepted(Vec::new()), payload: Payload::Full(signed) }.to_bytes()
    }

    #[test]
    fn bodies_are_erased_once_the_ledger_is_archived() {
        let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
        let folder = Path::new("data");
        disk.create_dir_all(folder).unwrap();
        let append = |entry: &[u8], confidential: &[u8]| {
            let (store, _) = Store::open(Arc::clone(&disk), &folder.join("ledger"), Options::default()).unwrap();
            store.append(LogPosition::default(), &[NewEntry { entry, confidential, class: 1 }]).unwrap();
            store
        };
        append(b"an identification", b"a voter's tag");
        append(&seal(Stage::Results), b"");
        assert!(matches!(erase(Arc::clone(&disk), folder, 0), Err(EraseError::NotArchived)));
        append(&seal(Stage::Archive), b"");
        let running = disk.lock(&folder.join("LOCK")).unwrap();
        assert!(matches!(erase(Arc::clone(&disk), folder, 0), Err(EraseError::Running(_))));
        drop(running);
        assert!(erase(Arc::clone(&disk), folder, 0).unwrap() > 0);
        let store = append(b"a key of later years", b"");
        let first = LeafIndex::new(0).unwrap();
        assert_eq!(store.confidential(first).unwrap(), Confidential::Erased { class: 1 });
        assert_eq!(store.entry(first).unwrap(), b"an identification");
    }

    #[test]
    fn only_a_removed_node_erases_without_the_archive_seal() {
        let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
        let folder = Path::new("data");
        disk.create_dir_all(folder).unwrap();
        let (store, _) = Store::open(Arc::clone(&disk), &folder.join("ledger"), Options::default()).unwrap();
        let entries = [1, 3].map(|class| NewEntry { entry: b"an entry", confidential: b"its body", class });
        store.append(LogPosition::default(), &entries).unwrap();
        drop(store);
        let refused = erase_removed(Arc::clone(&disk), folder, &Diagnosis::KeysLocked, 0);
        assert!(matches!(refused, Err(EraseError::NotArchived)));
        assert!(erase_removed(Arc::clone(&disk), folder, &Diagnosis::Removed, 0).unwrap() > 0);
        assert!(CLASSES.into_iter().all(|class| !holds_class(&*disk, folder, class)));
    }

    #[test]
    fn tags_and_shares_are_erased_independently() {
        type Erase = fn(Arc<dyn Disk>, &Path, u64) -> Result<u64, EraseError>;
        let folder = Path::new("data");
        for (erase_one, erased_class) in [(erase as Erase, 1), (erase_shares, 3)] {
            let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
            disk.create_dir_all(folder).unwrap();
            let append = |entry: &[u8], confidential: &[u8], class| {
                let (store, _) = Store::open(Arc::clone(&disk), &folder.join("ledger"), Options::default()).unwrap();
                store.append(LogPosition::default(), &[NewEntry { entry, confidential, class }]).unwrap();
                store
            };
            append(b"an identification", b"a voter's tag", 1);
            append(b"a cell proof", &vec![7; 196_608], 3);
            assert!(matches!(erase_one(Arc::clone(&disk), folder, 0), Err(EraseError::NotArchived)));
            append(&seal(Stage::Archive), b"", 0);
            let bytes = erase_one(Arc::clone(&disk), folder, 0).unwrap();
            assert_eq!(bytes > 196_608, erased_class == 3, "{bytes}");
            assert_eq!(holds_shares(&*disk, folder), erased_class != 3);
            let store = append(b"a key of later years", b"", 0);
            for (leaf, class) in [(0, 1), (1, 3)] {
                let body = store.confidential(LeafIndex::new(leaf).unwrap()).unwrap();
                assert_eq!(matches!(body, Confidential::Kept { .. }), class != erased_class);
            }
        }
    }

    #[test]
    fn erase_lists_the_folders_that_may_still_hold_bodies() {
        let disk = MemDisk::default();
        let data = Path::new("/data");
        for file in ["raft/wal/1.wal", "evidence/own.raw", "before-epoch-1/ledger/a", "index/db", "birth"] {
            disk.replace(&data.join(file), b"bytes").unwrap();
        }
        disk.create_dir_all(&data.join("quarantine")).unwrap();
        let named = |names: &[&str]| names.iter().map(|name| data.join(name)).collect::<Vec<_>>();
        assert_eq!(not_erased(&disk, data), named(&["before-epoch-1", "evidence"]));
        disk.replace(&data.join("quarantine/1.out"), b"a record with its body").unwrap();
        assert_eq!(not_erased(&disk, data), named(&["before-epoch-1", "evidence", "quarantine"]));
    }
}
