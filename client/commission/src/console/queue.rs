//! The durable queue of records that wait for signatures.
//!
//! Each item is one file, which is replaced atomically before a change is shown or sent anywhere. A crash therefore
//! loses at most the change that was being made. Whether a record has been submitted is not stored: the audited ledger
//! answers that, and submitting a record twice adds nothing.

use crate::health::{DamagedFile, WatchedFolder};
use minicbor::bytes::ByteVec;
use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use tamga_author::author::{Draft, DraftSet, Share};
use tamga_ledger::codec;
use tamga_ledger::ids::{Digest, ElectionId, KeyId, PublicKey, Signature};
use tamga_ledger::kinds::Kind;
use tamga_ledger::sign::{self, Domain};
use tamga_ledger::state::State;
use tamga_platform::disk::Disk;

const HEADER: &[u8] = b"tamga queue item v1\n";
const EXTENSION: &str = ".item";
/// The maximum size, in bytes, of a queue item's file. The same limit applies to files that are added to the queue.
pub(super) const ITEM_BYTES_MAX: usize = 8 << 20;
/// The maximum number of records in one item of the console's signing queue.
pub(super) const RECORDS_MAX: usize = 120;
/// The kinds of record that the console can describe. The console accepts no other kinds, so that nobody signs blindly.
const KINDS: [Kind; 12] = [
    Kind::Key,
    Kind::KeyRevocation,
    Kind::KeyReplacement,
    Kind::LegalAct,
    Kind::Case,
    Kind::Seal,
    Kind::SummaryTable,
    Kind::UnitClosure,
    Kind::UnitSetup,
    Kind::Holders,
    Kind::AuditPlan,
    Kind::AuditSeed,
];

/// The contents of a queue item's file: its timestamp, whether it is discarded, its drafts, and each signer's
/// signatures.
type StoredItem = (u64, bool, ByteVec, Vec<(PublicKey, Vec<Signature>)>);

/// Why the queue did not accept a file or a signature.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("console_queue")]
pub(super) enum QueueError {
    #[error("this file is neither a draft nor a signature")]
    UnknownFile,
    #[error("this draft belongs to another election")]
    OtherElection,
    #[error("the console does not sign records of this kind: use tamga record sign")]
    UnsupportedKind,
    #[error("one item of the queue can hold at most {RECORDS_MAX} records")]
    TooManyRecords,
    #[error("this signature does not belong to any record in the queue")]
    SignatureInvalid,
    #[error("the queue could not be saved: {0}")]
    Storage(io::Error),
}

/// One or more drafts that the same signers sign together, with the signatures collected so far.
///
/// Invariant: every signature in it has been verified.
#[derive(Debug, Clone)]
pub(super) struct QueueItem {
    /// The BLAKE3 digest of the file that holds the drafts. The digest is the same on every signer's machine.
    pub(super) id: Digest,
    pub(super) set: DraftSet,
    /// Each signer's signatures, one for each draft.
    pub(super) signatures: BTreeMap<KeyId, Vec<Share>>,
    pub(super) created_ms: u64,
    /// Whether the item was discarded on this console. The item is kept, so that a message from another signer cannot
    /// add it again.
    pub(super) is_discarded: bool,
}

impl QueueItem {
    pub(super) fn new(set: DraftSet, election: &ElectionId, now_ms: u64) -> Result<Self, QueueError> {
        let records = || set.drafts().iter().map(Draft::record);
        if records().any(|record| record.election != *election) {
            return Err(QueueError::OtherElection);
        }
        if !records().all(|record| KINDS.iter().any(|kind| *kind as u16 == record.kind)) {
            return Err(QueueError::UnsupportedKind);
        }
        if set.drafts().len() > RECORDS_MAX {
            return Err(QueueError::TooManyRecords);
        }
        let id = digest_of(&set.to_bytes());
        Ok(Self { id, set, signatures: BTreeMap::new(), created_ms: now_ms, is_discarded: false })
    }

    /// Decodes a queue item from its file or from another console's message, and verifies its signatures.
    pub(super) fn from_bytes(bytes: &[u8], election: &ElectionId) -> Result<Self, QueueError> {
        let (created_ms, is_discarded, set, signatures) = decode(bytes).ok_or(QueueError::UnknownFile)?;
        let set = DraftSet::from_bytes(&set).and_then(Result::ok).ok_or(QueueError::UnknownFile)?;
        let mut item = Self { is_discarded, ..Self::new(set, election, created_ms)? };
        for (key, signatures) in signatures {
            item.add_signatures(signatures.into_iter().map(|signature| Share { key, signature }).collect())?;
        }
        Ok(item)
    }

    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let pack = |shares: &Vec<Share>| Some((shares.first()?.key, shares.iter().map(|one| one.signature).collect()));
        let signatures = self.signatures.values().filter_map(pack).collect();
        let stored: StoredItem = (self.created_ms, self.is_discarded, self.set.to_bytes().into(), signatures);
        [HEADER, &codec::encode(&stored)].concat()
    }

    /// Adds one signer's signatures, which must cover all drafts in order.
    pub(super) fn add_signatures(&mut self, shares: Vec<Share>) -> Result<(), QueueError> {
        let key = shares.first().ok_or(QueueError::SignatureInvalid)?.key;
        let verifies = |(draft, share): (&Draft, &Share)| {
            share.key == key && sign::verify(&key, Domain::Record, draft.bytes(), &share.signature)
        };
        let drafts = self.set.drafts();
        let is_complete = self.set.signers().contains(&key.id()) && shares.len() == drafts.len();
        if !is_complete || !drafts.iter().zip(&shares).all(verifies) {
            return Err(QueueError::SignatureInvalid);
        }
        self.signatures.insert(key.id(), shares);
        Ok(())
    }

    /// Returns the signers who have not signed yet.
    pub(super) fn missing_signers(&self) -> impl Iterator<Item = &KeyId> {
        self.set.signers().iter().filter(|signer| !self.signatures.contains_key(signer))
    }

    /// Returns the drafts that are not in the ledger yet.
    pub(super) fn unrecorded<'a>(&'a self, state: &'a State) -> impl Iterator<Item = &'a Draft> {
        self.set.drafts().iter().filter(|draft| state.leaf_of(&draft.id()).is_none())
    }

    /// Returns whether the item is still waiting to be signed or recorded in the ledger.
    pub(super) fn is_open(&self, state: &State) -> bool {
        !self.is_discarded && self.unrecorded(state).next().is_some()
    }
}

fn decode(bytes: &[u8]) -> Option<StoredItem> {
    minicbor::decode(bytes.strip_prefix(HEADER)?).ok()
}

fn digest_of(drafts: &[u8]) -> Digest {
    Digest(*blake3::hash(drafts).as_bytes())
}

fn file_name(id: &Digest) -> String {
    format!("{id}{EXTENSION}")
}

/// The queue's folder, and the items in it.
pub(super) struct Queue {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    items: BTreeMap<Digest, Arc<QueueItem>>,
}

impl Queue {
    /// Reads the queue in a console's folder. A damaged item is reported and set aside.
    pub(super) fn open(console: &Arc<WatchedFolder>, election: ElectionId) -> io::Result<Self> {
        let folder = console.path.join("queue");
        console.create_dir_all(&folder)?;
        let mut items = BTreeMap::new();
        for name in console.list(&folder)?.into_iter().filter(|name| name.ends_with(EXTENSION)) {
            let path = folder.join(&name);
            let bytes = console.read(&path, 2 * ITEM_BYTES_MAX as u64).unwrap_or_default();
            // An unsigned draft may still decode after a bit has flipped, but it no longer matches its file's name.
            let is_intact = decode(&bytes).is_some_and(|(_, _, set, _)| file_name(&digest_of(&set)) == name);
            match QueueItem::from_bytes(&bytes, &election) {
                Ok(item) if is_intact => {
                    items.insert(item.id, Arc::new(item));
                }
                // This is the wrong folder, and its items must stay as they are.
                Err(error @ QueueError::OtherElection) if is_intact => {
                    return Err(io::Error::other(format!("{}: {error}", path.display())));
                }
                _ => {
                    if console.report_damage(&path, DamagedFile::Draft) {
                        // The folder reports a failure, and the next start tries again.
                        let _ = console.remove(&path);
                    }
                }
            }
        }
        Ok(Self { disk: Arc::<WatchedFolder>::clone(console), folder, items })
    }

    pub(super) fn get(&self, id: &Digest) -> Option<Arc<QueueItem>> {
        self.items.get(id).cloned()
    }

    /// Returns all items, oldest first.
    pub(super) fn items(&self) -> Vec<Arc<QueueItem>> {
        let mut items: Vec<_> = self.items.values().cloned().collect();
        items.sort_by_key(|item| item.created_ms);
        items
    }

    /// Adds an item to the queue. If it is already there, merges its signatures into the existing item.
    pub(super) fn merge(&mut self, item: QueueItem) -> Result<(), QueueError> {
        let Some(stored) = self.items.get(&item.id) else { return self.save(item) };
        if item.signatures.keys().all(|signer| stored.signatures.contains_key(signer)) {
            return Ok(());
        }
        let mut merged = QueueItem::clone(stored);
        merged.signatures.extend(item.signatures);
        self.save(merged)
    }

    pub(super) fn set_discarded(&mut self, id: &Digest, is_discarded: bool) -> Result<(), QueueError> {
        let Some(stored) = self.items.get(id).filter(|item| item.is_discarded != is_discarded) else { return Ok(()) };
        self.save(QueueItem { is_discarded, ..QueueItem::clone(stored) })
    }

    /// Imports a file with a draft, a set of drafts, or signatures from `tamga record sign`. Returns the id of the
    /// queue item that the file belongs to.
    pub(super) fn add_file(&mut self, bytes: &[u8], election: &ElectionId, now_ms: u64) -> Result<Digest, QueueError> {
        let single = || serde_json::from_slice::<Share>(bytes).map(|share| vec![share]);
        if let Ok(shares) = serde_json::from_slice::<Vec<Share>>(bytes).or_else(|_| single()) {
            let mut candidates = self.items.values().map(|item| QueueItem::clone(item));
            let signed = candidates.find_map(|mut item| item.add_signatures(shares.clone()).ok().map(|()| item));
            let signed = signed.ok_or(QueueError::SignatureInvalid)?;
            let id = signed.id;
            return self.merge(signed).map(|()| id);
        }
        let set = DraftSet::from_bytes(bytes).unwrap_or_else(|| DraftSet::new(vec![Draft::from_bytes(bytes)?]));
        let item = QueueItem::new(set.map_err(|_| QueueError::UnknownFile)?, election, now_ms)?;
        let id = item.id;
        self.merge(item)?;
        self.set_discarded(&id, false).map(|()| id)
    }

    fn save(&mut self, item: QueueItem) -> Result<(), QueueError> {
        let path = self.folder.join(file_name(&item.id));
        self.disk.replace(&path, &item.to_bytes()).map_err(QueueError::Storage)?;
        self.items.insert(item.id, Arc::new(item));
        Ok(())
    }
}
