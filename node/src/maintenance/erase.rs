//! Erases a node's confidential bodies once the law no longer allows them to be kept.
//!
//! Entries, both trees, proofs and checkpoints are unaffected, because the trees only hash digests of the bodies. The
//! ledger can still be audited to the same extent as by an auditor who never had the bodies.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::{ConfidentialClass, Stage};
use tamga_ledger::store::{Options, Store, StoreError};
use tamga_ledger::tree::LeafIndex;
use tamga_platform::disk::Disk;

use crate::apply::catchup::is_seal_of;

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
    /// The ledger has no Archive seal yet.
    #[error(
        "the ledger has no Archive seal yet: until then courts, auditors and other nodes need the confidential bodies"
    )]
    NotArchived,
    /// The ledger cannot be opened, or a write failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Permanently erases the confidential bodies (class V: voters' tags) in a stopped node's data folder, and returns
/// their size in bytes. The operator must ensure that the storage medium retains no copy, for example by using
/// encrypted disks.
///
/// # Errors
/// Returns an [`EraseError`] if the folder cannot be locked, the ledger is not archived or the store fails. No files
/// have been changed unless the error is [`EraseError::Store`].
pub fn erase(disk: Arc<dyn Disk>, data_dir: &Path) -> Result<u64, EraseError> {
    erase_class(disk, data_dir, ConfidentialClass::UntilVotingSeal)
}

/// Like [`erase`], but erases the encrypted shares of hidden cells (class S) and leaves the voters' tags.
///
/// # Errors
/// The same as [`erase`].
pub fn erase_shares(disk: Arc<dyn Disk>, data_dir: &Path) -> Result<u64, EraseError> {
    erase_class(disk, data_dir, ConfidentialClass::Shares)
}

/// Returns whether the ledger in a node's data folder may have files of encrypted shares. An unreadable folder may.
#[must_use]
pub fn holds_shares(disk: &dyn Disk, data_dir: &Path) -> bool {
    let folder = data_dir.join("ledger").join("confidential").join((ConfidentialClass::Shares as u8).to_string());
    disk.list(&folder).map_or_else(|error| error.kind() != io::ErrorKind::NotFound, |names| !names.is_empty())
}

fn erase_class(disk: Arc<dyn Disk>, data_dir: &Path, class: ConfidentialClass) -> Result<u64, EraseError> {
    let _lock = disk.lock(&data_dir.join("LOCK")).map_err(|source| match source.kind() {
        io::ErrorKind::WouldBlock => EraseError::Running(data_dir.to_owned()),
        _ => EraseError::Lock { path: data_dir.to_owned(), source },
    })?;
    let (store, _) = Store::open(disk, &data_dir.join("ledger"), Options::default())?;
    erase_archived(&store, class)
}

/// Lists the folders that may still hold confidential bodies after [`erase`]. One of them may be the `evidence` folder,
/// whose contents a court may need.
#[must_use]
pub fn not_erased(disk: &dyn Disk, data_dir: &Path) -> Vec<PathBuf> {
    let names = match disk.list(data_dir) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return vec![data_dir.to_owned()],
        names => names.unwrap_or_default(),
    };
    let holding = names.into_iter().filter(|name| {
        matches!(name.as_str(), "evidence" | "outbox" | "quarantine" | "raft") || name.starts_with("before-epoch-")
    });
    let is_empty = |folder: &PathBuf| disk.list(folder).is_ok_and(|names| names.is_empty());
    holding.map(|name| data_dir.join(name)).filter(|folder| !is_empty(folder)).collect()
}

fn erase_archived(store: &Store, class: ConfidentialClass) -> Result<u64, EraseError> {
    if !is_archived(store)? {
        return Err(EraseError::NotArchived);
    }
    let before = store.disk_bytes().confidential;
    store.erase_confidential(class as u8)?;
    Ok(before.saturating_sub(store.disk_bytes().confidential))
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
    use tamga_ledger::store::{Confidential, LogPosition, NewEntry};
    use tamga_ledger::verdict::Verdict;
    use tamga_platform::disk::MemDisk;

    fn seal(stage: Stage) -> Vec<u8> {
        let root = Digest([0; 32]);
        let none = Maybe(None);
        let seal = Seal {
            stage: stage as u8,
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
        assert!(matches!(erase(Arc::clone(&disk), folder), Err(EraseError::NotArchived)));
        append(&seal(Stage::Archive), b"");
        let running = disk.lock(&folder.join("LOCK")).unwrap();
        assert!(matches!(erase(Arc::clone(&disk), folder), Err(EraseError::Running(_))));
        drop(running);
        assert!(erase(Arc::clone(&disk), folder).unwrap() > 0);
        let store = append(b"a key of later years", b"");
        let first = LeafIndex::new(0).unwrap();
        assert_eq!(store.confidential(first).unwrap(), Confidential::Erased { class: 1 });
        assert_eq!(store.entry(first).unwrap(), b"an identification");
    }

    #[test]
    fn tags_and_shares_are_erased_independently() {
        type Erase = fn(Arc<dyn Disk>, &Path) -> Result<u64, EraseError>;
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
            assert!(matches!(erase_one(Arc::clone(&disk), folder), Err(EraseError::NotArchived)));
            append(&seal(Stage::Archive), b"", 0);
            let bytes = erase_one(Arc::clone(&disk), folder).unwrap();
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
        disk.create_dir_all(&data.join("outbox")).unwrap();
        let named = |names: &[&str]| names.iter().map(|name| data.join(name)).collect::<Vec<_>>();
        assert_eq!(not_erased(&disk, data), named(&["before-epoch-1", "evidence", "raft"]));
        disk.replace(&data.join("outbox/1.out"), b"a record with its body").unwrap();
        assert_eq!(not_erased(&disk, data), named(&["before-epoch-1", "evidence", "outbox", "raft"]));
    }
}
