//! The ledger of this node as its parts see it: the files, the judging state over them, and what of them is published.
//!
//! Apply and catch-up alone change the state and append to the store. Publishing alone sends `published`.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use tamga_consensus::{Role, Status};
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::HolderClass;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::promise::Judged;
use tamga_ledger::shelf::Folder;
use tamga_ledger::state::State;
use tamga_ledger::store::{Store, StoreError};
use tamga_ledger::tree::LeafIndex;
use tamga_platform::blocking::BlockingExt as _;
use tokio::sync::watch;

use super::damage::Damage;
use super::lock::ReadOnly;
use super::verify::Keys;
use crate::core::Published;
use crate::core::context::Context;
use crate::view::Views;

/// This node's ledger: files, judging state, published checkpoint.
pub(crate) struct Ledger {
    pub(crate) context: Arc<Context>,
    pub(crate) store: Arc<Store>,
    /// What reads have found wrong in the store's files.
    pub(crate) damage: Damage,
    /// Changed by apply and catch-up alone, which have the lock itself.
    pub(crate) state: ReadOnly<State>,
    /// Where the state keeps older entries and whole rolls: see [`Ledger::check_shelf`].
    pub(crate) shelf: Arc<Folder>,
    /// The nodes of the genesis record: those there are before leaf 0.
    pub(crate) genesis_nodes: Nodes,
    /// The registered keys, for authentication.
    pub(crate) keys: Keys,
    pub(crate) views: Views,
    pub(crate) published: watch::Sender<Option<Arc<Published>>>,
    /// Size of the latest checkpoint candidate.
    pub(crate) last_candidate: AtomicU64,
    /// The latest batch's time, with or without leaves.
    pub(crate) last_batch_ms: AtomicU64,
    /// Entries judged again at the start.
    pub(crate) replayed_entries: u64,
}

impl std::fmt::Debug for Ledger {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Ledger").field("context", &self.context).finish_non_exhaustive()
    }
}

/// The result of looking up a record by its whole id.
#[derive(Debug)]
pub(crate) enum RecordStatus {
    Absent,
    Judged(Judged),
    /// Another record has an id with the same first half. The rules treat this one as its duplicate, so it can never be
    /// in the ledger.
    Collides,
}

impl Ledger {
    /// Looks a record up by its whole id, and reads its verdict.
    pub(crate) async fn record_status(self: &Arc<Self>, id: RecordId) -> Result<RecordStatus, StoreError> {
        let Some(leaf) = self.stored_leaf(&id) else { return Ok(RecordStatus::Absent) };
        let this = Arc::clone(self);
        self.context.seams.blocking.run(move || this.read_status(&id, leaf)).await
    }

    /// The leaf of the record with this whole id, if it is applied. Reads the entry.
    pub(crate) fn lookup(&self, id: &RecordId) -> Option<LeafIndex> {
        let status = self.read_status(id, self.stored_leaf(id)?).inspect_err(|error| self.read_failed(error));
        match status.ok()? {
            RecordStatus::Judged(judged) => Some(judged.leaf),
            RecordStatus::Absent | RecordStatus::Collides => None,
        }
    }

    /// The leaf that the index has for the first half of an id. One that is judged but not yet stored does not count: a
    /// waiting caller gets its verdict from apply.
    pub(crate) fn stored_leaf(&self, id: &RecordId) -> Option<LeafIndex> {
        let leaf = self.state.read().leaf_of(id)?;
        LeafIndex::new(leaf).ok().filter(|leaf| leaf.within(self.store.size()).is_ok())
    }

    fn read_status(&self, id: &RecordId, leaf: LeafIndex) -> Result<RecordStatus, StoreError> {
        // Entries were made by this node's own apply; one that cannot be read is damage, found by its hash before.
        Ok(match Entry::from_bytes(&self.store.entry(leaf)?) {
            Ok(entry) if entry.record_id() == *id => {
                RecordStatus::Judged(Judged { leaf, time_ms: entry.time_ms, verdict: entry.verdict })
            }
            Ok(_) => RecordStatus::Collides,
            Err(_) => RecordStatus::Absent,
        })
    }

    /// A read of the ledger has failed. Damage is dealt with here; after anything else this node must stop.
    pub(crate) fn read_failed(&self, error: &StoreError) {
        if error.damage().is_none() {
            self.context.fail(&error.to_string());
        }
    }

    /// To be called between asking the state about records or voters and letting the answer out. After a failed read from
    /// its shelf the state may say what is false, so this node stops.
    pub(crate) fn check_shelf(&self) -> Result<(), String> {
        let Some(failure) = self.shelf.failure() else { return Ok(()) };
        let why = format!(
            "{failure}; nothing is lost: the next start judges the ledger's entries again. Check the disk if this repeats"
        );
        self.context.fail(&why);
        Err(why)
    }

    /// Whether a record needs no sequencing any more: it is in the ledger, or [collides](RecordStatus::Collides).
    pub(crate) fn is_applied(&self, id: &RecordId) -> bool {
        self.state.read().leaf_of(id).is_some()
    }

    /// The number above all that the ledger has of an author whose records are drafted; none for devices, nodes, and
    /// keys that are not registered.
    pub(crate) fn number_after(&self, author: &KeyId) -> Option<u64> {
        let state = self.state.read();
        let drafted = |class| !matches!(class, HolderClass::Device | HolderClass::Node);
        state.key(author).filter(|key| drafted(key.class))?;
        state.next_number(author)
    }

    /// The registered keys.
    pub(crate) fn keys_known(&self) -> Keys {
        self.keys.clone()
    }

    /// The nodes by the ledger's own word: what batches and decisions are judged by.
    pub(crate) fn with_nodes<T>(&self, look: impl FnOnce(&Nodes) -> T) -> T {
        let state = self.state.read();
        if state.size().is_empty() { look(&self.genesis_nodes) } else { look(state.nodes()) }
    }

    /// Waits until this node leads; the term in which it does, none once it was told to stop. With a damaged ledger it
    /// does nothing of what a leader does, whatever consensus says.
    pub(crate) async fn leads_next(&self, statuses: &mut watch::Receiver<Status>) -> Option<u64> {
        let leads = |status: &Status| status.role == Role::Leader && !self.damage.is_known();
        tokio::select! {
            led = statuses.wait_for(leads) => led.ok().map(|status| status.term),
            () = self.context.stopped() => None,
        }
    }
}
