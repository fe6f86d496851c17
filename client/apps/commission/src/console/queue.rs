//! The durable queue of records that wait for signatures.
//!
//! Each item is one file, which is replaced atomically before a change is shown or sent anywhere. A crash therefore
//! loses at most the change that was being made. Whether a record has been submitted is not stored: the audited ledger
//! answers that, and submitting a record twice adds nothing.

use super::packet;
use crate::health::{DamagedFile, WatchedFolder};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use tamga_author::author::{Draft, DraftSet, Share};
use tamga_enrolment::EnrolmentRequest;
use tamga_labels::records::is_joint_statement;
use tamga_ledger::documents::named_digest;
use tamga_ledger::ids::{Digest, ElectionId, KeyId};
use tamga_ledger::kinds::{Content, Kind, Protocol, ProtocolBasis};
use tamga_ledger::letter::Letter;
use tamga_ledger::record::Record;
use tamga_ledger::sign::{self, Domain};
use tamga_ledger::state::State;
use tamga_platform::disk::Disk;

const EXTENSION: &str = ".item";
/// The maximum size, in bytes, of a queue item's file. The same limit applies to files that are added to the queue.
pub(super) const ITEM_BYTES_MAX: usize = 8 << 20;
/// The maximum number of records in one item of the console's signing queue.
pub(super) const RECORDS_MAX: usize = 120;
/// The same limit for an item that only has legal acts. An act for a whole territory has a record for each station.
const ACTS_MAX: usize = 4_096;
/// The maximum length of a signer's reason for declining, in characters.
pub(super) const REASON_CHARS_MAX: usize = 500;
const REFUSAL_PREFIX: &[u8] = b"decline";
/// The kinds of record that the console can describe. The console accepts no other kinds, so that nobody signs blindly.
const KINDS: [Kind; 13] = [
    Kind::CellProof,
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

fn is_supported(record: &Record) -> bool {
    let is_transcribed = |protocol: Protocol| protocol.basis == ProtocolBasis::Transcribed;
    KINDS.iter().any(|kind| record.is_kind(*kind))
        || is_joint_statement(record)
        || Content::decode_as::<Protocol>(record).is_ok_and(is_transcribed)
}

/// A signer's statement that they will not sign an item.
#[derive(Debug, Clone)]
pub(super) struct SignerRefusal {
    pub(super) reason: String,
    /// The signed statement, which other consoles verify for themselves.
    pub(super) letter: Vec<u8>,
}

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
/// Invariant: every signature and refusal in it has been verified.
#[derive(Debug, Clone)]
pub(super) struct QueueItem {
    /// The BLAKE3 digest of the file that holds the drafts. The digest is the same on every signer's machine.
    pub(super) id: Digest,
    pub(super) set: DraftSet,
    /// Each signer's signatures, one for each draft.
    pub(super) signatures: BTreeMap<KeyId, Vec<Share>>,
    pub(super) refusals: BTreeMap<KeyId, SignerRefusal>,
    /// The key forms behind a registration of stations' keys, as the author supplied them.
    pub(super) forms: Arc<Vec<EnrolmentRequest>>,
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
        if !records().all(is_supported) {
            return Err(QueueError::UnsupportedKind);
        }
        let has_only_acts = records().all(|record| record.is_kind(Kind::LegalAct));
        if set.drafts().len() > if has_only_acts { ACTS_MAX } else { RECORDS_MAX } {
            return Err(QueueError::TooManyRecords);
        }
        Ok(Self {
            id: digest_of(&set.to_bytes()),
            set,
            signatures: BTreeMap::new(),
            refusals: BTreeMap::new(),
            forms: Arc::default(),
            created_ms: now_ms,
            is_discarded: false,
        })
    }

    /// Returns the key whose sequence numbers the drafts use.
    pub(super) fn author(&self) -> Option<KeyId> {
        self.set.drafts().first()?.record().author_key()
    }

    /// Returns the digests of the documents that the drafts name.
    pub(super) fn documents(&self) -> BTreeSet<Digest> {
        self.set.drafts().iter().filter_map(|draft| named_digest(draft.record())).collect()
    }

    /// Returns whether the two items differ at most in whom their author asks to cosign. Such versions share their
    /// sequence numbers, so the ledger accepts only one of them.
    pub(super) fn is_version_of(&self, other: &Self) -> bool {
        let unsigned = |record: &Record| Record { signers: Vec::new(), author: 0, ..record.clone() };
        let is_same = |(own, other): (&Draft, &Draft)| {
            own.record().nonce == other.record().nonce
                && own.record().author_key() == other.record().author_key()
                && unsigned(own.record()) == unsigned(other.record())
        };
        let own = self.set.drafts();
        self.id == other.id
            || (own.len() == other.set.drafts().len() && own.iter().zip(other.set.drafts()).all(is_same))
    }

    /// Returns the body of the letter with which a signer declines this item.
    pub(super) fn write_refusal(&self, reason: &str) -> Vec<u8> {
        [REFUSAL_PREFIX, &self.id.0, reason.as_bytes()].concat()
    }

    /// Verifies and adds a signer's letter that declines this item.
    pub(super) fn add_refusal(&mut self, letter: &[u8], election: &ElectionId) -> Result<(), QueueError> {
        let read = || {
            let signed = Letter::from_bytes(letter, election)?;
            let reason = std::str::from_utf8(signed.body.strip_prefix(&self.write_refusal("")[..])?).ok()?;
            let is_valid = self.set.signers().contains(&signed.key.id()) && reason.chars().count() <= REASON_CHARS_MAX;
            is_valid.then(|| (signed.key.id(), reason.to_owned()))
        };
        let (key, reason) = read().ok_or(QueueError::SignatureInvalid)?;
        self.refusals.insert(key, SignerRefusal { reason, letter: letter.to_vec() });
        Ok(())
    }

    /// Iterates over the signers who have declined and have not signed since, with their reasons.
    pub(super) fn decliners(&self) -> impl Iterator<Item = (&KeyId, &str)> {
        let standing = self.refusals.iter().filter(|(key, _)| !self.signatures.contains_key(key));
        standing.map(|(key, refusal)| (key, refusal.reason.as_str()))
    }

    /// Counts the signatures and refusals. The item is sent to its other signers whenever this grows.
    pub(super) fn answers(&self) -> usize {
        self.signatures.len() + self.refusals.len()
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

    /// Returns the drafts that are not in the ledger yet, except those whose sequence number can no longer be used.
    pub(super) fn unrecorded<'a>(&'a self, state: &'a State) -> impl Iterator<Item = &'a Draft> {
        let is_spent =
            |record: &Record| record.author_key().is_some_and(|key| state.is_number_spent(&key, record.sequence));
        self.set.drafts().iter().filter(move |draft| !is_spent(draft.record()) && state.leaf_of(&draft.id()).is_none())
    }

    /// Returns whether any of the drafts can still enter the ledger.
    pub(super) fn is_pending(&self, state: &State) -> bool {
        self.unrecorded(state).next().is_some()
    }

    /// Returns whether the item is still waiting to be signed or recorded in the ledger.
    pub(super) fn is_open(&self, state: &State) -> bool {
        !self.is_discarded && self.is_pending(state)
    }
}

pub(super) fn digest_of(drafts: &[u8]) -> Digest {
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
            let is_intact = packet::read_id(&bytes).is_some_and(|id| file_name(&id) == name);
            match QueueItem::from_packet(&bytes, &election) {
                Ok((item, _)) if is_intact => {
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

    /// Returns `item` and its other [versions](QueueItem::is_version_of).
    pub(super) fn versions(&self, item: &QueueItem) -> Vec<Arc<QueueItem>> {
        self.items.values().filter(|other| other.is_version_of(item)).cloned().collect()
    }

    /// Returns the items that `select` accepts, oldest first, with only one version of each.
    pub(super) fn distinct_items(&self, select: impl Fn(&QueueItem) -> bool) -> Vec<Arc<QueueItem>> {
        let mut distinct: Vec<Arc<QueueItem>> = Vec::new();
        for item in self.items().into_iter().filter(|item| select(item)) {
            // Versions are created at the same time.
            let mut peers = distinct.iter().rev().take_while(|other| other.created_ms == item.created_ms);
            if !peers.any(|other| other.is_version_of(&item)) {
                distinct.push(item);
            }
        }
        distinct
    }

    /// Adds an item to the queue. If it is already there, adds whatever the stored item lacks.
    pub(super) fn merge(&mut self, item: QueueItem) -> Result<(), QueueError> {
        let Some(stored) = self.items.get(&item.id) else { return self.save(item) };
        let mut merged = QueueItem::clone(stored);
        merged.signatures.extend(item.signatures);
        merged.refusals.extend(item.refusals);
        if merged.forms.is_empty() {
            merged.forms = item.forms;
        }
        let is_unchanged = merged.answers() == stored.answers() && merged.forms.len() == stored.forms.len();
        if is_unchanged { Ok(()) } else { self.save(merged) }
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
