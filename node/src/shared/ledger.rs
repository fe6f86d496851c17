//! This node's ledger as its components see it: the files, the judging state and the published checkpoint.
//!
//! Only apply and catch-up change the state and append to the store. Only publishing updates `published`.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use tamga_consensus::{Role, Status};
use tamga_ledger::disk_index::StateFolder;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::HolderClass;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::promise::Judgement;
use tamga_ledger::state::State;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::blocking::BlockingExt as _;
use tamga_store::{Store, StoreError};
use tokio::sync::watch;

use super::answer::PublishedState;
use super::context::Context;
use super::damage::Damage;
use super::key_cache::KeyCache;
use super::lock::ReadOnly;
use super::restoration::Restoration;
use crate::view::Views;

/// This node's copy of the ledger: its files, the state that records are judged against, and the latest published
/// checkpoint.
pub(crate) struct Ledger {
    pub(crate) context: Arc<Context>,
    pub(crate) store: Arc<Store>,
    /// The corruption that has been detected while reading the ledger's files.
    pub(crate) damage: Damage,
    /// A read-only handle to the state that records are judged against. Only the code that applies entries or catches
    /// up has write access.
    pub(crate) state: ReadOnly<State>,
    /// The on-disk index, where the state keeps older entries and complete rolls. See [`Ledger::check_disk_index`].
    pub(crate) disk_index: Arc<StateFolder>,
    /// The nodes listed in the genesis record. This list is used until that record has been applied as leaf 0.
    pub(crate) genesis_nodes: Nodes,
    /// The registered keys, for authentication.
    pub(crate) keys: KeyCache,
    pub(crate) views: Views,
    pub(crate) published: watch::Sender<Option<Arc<PublishedState>>>,
    /// The number of entries that the latest pending checkpoint covers.
    pub(crate) last_pending_size: AtomicU64,
    /// Whether entries have waited unusually long for a published checkpoint. Only the health monitor sets it.
    pub(crate) is_publication_stalled: AtomicBool,
    /// The timestamp of the latest batch of records, even if that batch added no entries to the ledger.
    pub(crate) last_batch_ms: AtomicU64,
    /// The number of entries that were judged again at startup.
    pub(crate) replayed_entries: u64,
    /// Whether a catch-up is unfinished. Set before its marker file is written, and cleared after the file is removed.
    pub(crate) catch_up_unfinished: AtomicBool,
    /// The records that a cluster recovery took out of the ledger, while they are being put back.
    pub(crate) restoration: Restoration,
}

impl std::fmt::Debug for Ledger {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Ledger").field("context", &self.context).finish_non_exhaustive()
    }
}

/// The result of looking up a record by its full id.
#[derive(Debug)]
pub(crate) enum RecordStatus {
    Absent,
    Judged(Judgement),
    /// The ledger holds another record whose id matches the requested id in its first half. The rules treat the
    /// requested record as a duplicate, so it can never enter the ledger.
    Collides,
}

impl Ledger {
    /// Looks up a record by its full id, and reads its verdict.
    pub(crate) async fn record_status(self: &Arc<Self>, id: RecordId) -> Result<RecordStatus, StoreError> {
        let Some(leaf) = self.stored_leaf(&id) else { return Ok(RecordStatus::Absent) };
        let this = Arc::clone(self);
        self.context.deps.blocking.run(move || this.read_status(&id, leaf)).await
    }

    /// Returns a record's leaf index if the record is in the ledger. The lookup table holds only half of each record
    /// id, so this reads the entry to compare the full id.
    pub(crate) fn lookup(&self, id: &RecordId) -> Option<LeafIndex> {
        let leaf = self.stored_leaf(id)?;
        match self.read_status(id, leaf).inspect_err(|error| self.read_failed(error)) {
            // A damaged entry must not make an acknowledged record look absent. Whoever reads the leaf gets the error.
            Ok(RecordStatus::Judged(_)) | Err(_) => Some(leaf),
            Ok(RecordStatus::Absent | RecordStatus::Collides) => None,
        }
    }

    /// Looks up a record's leaf index by the first 16 bytes of `id`. Returns `None` if the entry has been judged but is
    /// not stored yet. In that case, waiting callers get the verdict from the task that is applying the record.
    pub(crate) fn stored_leaf(&self, id: &RecordId) -> Option<LeafIndex> {
        let leaf = self.state.read().leaf_of(id)?;
        LeafIndex::new(leaf).ok().filter(|leaf| leaf.within(self.store.size()).is_ok())
    }

    fn read_status(&self, id: &RecordId, leaf: LeafIndex) -> Result<RecordStatus, StoreError> {
        // This node's own apply wrote the entry. An unreadable one is damage, which the hash check would already have
        // caught.
        Ok(match Entry::from_bytes(&self.store.entry(leaf)?) {
            Ok(entry) if entry.record_id() == *id => {
                RecordStatus::Judged(Judgement { leaf, time_ms: entry.time_ms, verdict: entry.verdict })
            }
            Ok(_) => RecordStatus::Collides,
            Err(_) => RecordStatus::Absent,
        })
    }

    /// Returns whether a catch-up is unfinished. If so, the ledger may be ahead of its recorded Raft log position, and
    /// no Raft entry may be applied.
    pub(crate) fn is_catch_up_unfinished(&self) -> bool {
        self.catch_up_unfinished.load(Ordering::SeqCst)
    }

    /// Stops this node after a failed read from the ledger. Does nothing if the error reports corruption, which is
    /// handled separately.
    pub(crate) fn read_failed(&self, error: &StoreError) {
        if error.damage().is_none() {
            self.context.fail(&error.to_string());
        }
    }

    /// Stops this node if a read from the on-disk index has failed, because the state may then give wrong answers. Call
    /// this after querying the state about records or voters and before sending the answer.
    pub(crate) fn check_disk_index(&self) -> Result<(), String> {
        let Some(failure) = self.disk_index.failure() else { return Ok(()) };
        let why = format!(
            "{failure}; nothing is lost: the next start judges the ledger's entries again. Check the disk if this repeats"
        );
        self.context.fail(&why);
        Err(why)
    }

    /// Returns whether a record no longer needs sequencing. Either it is in the ledger, or it can never get there
    /// because its id [collides](RecordStatus::Collides) with another record's.
    pub(crate) fn is_applied(&self, id: &RecordId) -> bool {
        self.state.read().leaf_of(id).is_some()
    }

    /// Returns a sequence number higher than any that `author` has used in the ledger. Returns `None` for unregistered
    /// keys, and for devices and nodes, whose records are not prepared as drafts.
    pub(crate) fn number_after(&self, author: &KeyId) -> Option<u64> {
        let state = self.state.read();
        let drafted = |class| !matches!(class, HolderClass::Device | HolderClass::Node);
        state.key(author).filter(|key| drafted(key.class))?;
        state.next_number(author)
    }

    /// Returns the cache of registered keys.
    pub(crate) fn key_cache(&self) -> KeyCache {
        self.keys.clone()
    }

    /// Calls `read` with the ledger's current list of nodes, against which batches and decisions are checked.
    pub(crate) fn with_nodes<T>(&self, read: impl FnOnce(&Nodes) -> T) -> T {
        let state = self.state.read();
        if state.size().is_empty() { read(&self.genesis_nodes) } else { read(state.nodes()) }
    }

    /// Waits until this node is the leader and returns the term, or `None` if the node is stopping. A node with a
    /// damaged ledger never acts as leader, even if consensus elects it.
    pub(crate) async fn wait_for_leadership(&self, statuses: &mut watch::Receiver<Status>) -> Option<u64> {
        let leads = |status: &Status| status.role == Role::Leader && !self.damage.is_known();
        tokio::select! {
            led = statuses.wait_for(leads) => led.ok().map(|status| status.term),
            () = self.context.stopped() => None,
        }
    }
}
