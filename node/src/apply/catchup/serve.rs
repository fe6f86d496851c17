//! The sending side of catch-up: serves this node's entries with proofs against a checkpoint that the requester holds.
//!
//! A part is read only after the previous one was consumed, so a slow or idle receiver costs only one part's worth of
//! memory.

use std::sync::{Arc, PoisonError};

use bytes::Bytes;
use futures::Stream;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::tree::{Blake3Tree, Hash, LeafIndex, Sha256Tree, TreeSize};
use tamga_platform::blocking::BlockingExt as _;
use tamga_store::{Bodies, Confidential, Store, StoreError};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::CatchUp;
use super::part::{PART_BYTES, PART_CHECKPOINTS_MAX, PART_ENTRIES_MAX, put, put_body};
use crate::proto::{EntriesPart, TakeEntriesRequest};
use crate::shared::ledger::Ledger;

/// The maximum number of catch-up transfers that a node serves at once. Each holds one message in memory.
pub(crate) const SERVED_MAX: usize = 16;

/// Maximum number of concurrent catch-up transfers to a single peer. The limit is higher than a peer normally needs,
/// but low enough that one peer cannot starve the others.
const SERVED_TO_ONE_MAX: usize = 4;

/// The reason a request for entries was not served.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ServeError {
    /// This node's ledger has not reached the target size yet.
    #[error("this node's ledger has {size} entries, less than the target {target}; ask again or another node")]
    NotYet {
        /// The size of this node's ledger.
        size: u64,
        /// The size of the checkpoint that the caller is catching up to.
        target: u64,
    },
    /// The requested range is invalid.
    #[error("entries {from} to {upto} of a ledger of size {target} make no range")]
    Range {
        /// The first requested leaf index.
        from: u64,
        /// One past the last requested leaf index.
        upto: u64,
        /// The size of the checkpoint that the caller is catching up to.
        target: u64,
    },
    /// Too many transfers are in progress.
    #[error("this node serves as many transfers as it can; ask another node")]
    Busy,
    /// This node is stopping or cannot read its own ledger.
    #[error("this node cannot serve entries now; ask another node")]
    Unavailable,
}

/// A stream of ledger entries being sent to a peer that is catching up.
struct OutgoingTransfer {
    ledger: Arc<Ledger>,
    next: u64,
    upto: u64,
    target: TreeSize,
    _permits: [OwnedSemaphorePermit; 2],
}

impl CatchUp {
    /// Handles node `to`'s request for a range of entries, returning them as a stream of chunks.
    pub(crate) fn serve_entries(
        self: &Arc<Self>,
        to: u32,
        request: TakeEntriesRequest,
    ) -> Result<impl Stream<Item = Result<EntriesPart, ServeError>> + use<>, ServeError> {
        let TakeEntriesRequest { from, upto, target } = request;
        let size = self.ledger.store.size();
        if self.context.is_stopping() {
            return Err(ServeError::Unavailable);
        }
        let target_size = TreeSize::new(target).map_err(|_| ServeError::Range { from, upto, target })?;
        if from >= upto || upto > target {
            return Err(ServeError::Range { from, upto, target });
        }
        if target_size > size {
            return Err(ServeError::NotYet { size: size.get(), target });
        }
        let each = {
            let mut each = self.transfers.serving_each.lock().unwrap_or_else(PoisonError::into_inner);
            Arc::clone(each.entry(to).or_insert_with(|| Arc::new(Semaphore::new(SERVED_TO_ONE_MAX))))
        };
        let permit = |of: Arc<Semaphore>| of.try_acquire_owned().map_err(|_| ServeError::Busy);
        let permits = [permit(each)?, permit(Arc::clone(&self.transfers.serving))?];
        let serving = OutgoingTransfer {
            ledger: Arc::clone(&self.ledger),
            next: from,
            upto,
            target: target_size,
            _permits: permits,
        };
        Ok(futures::stream::unfold(Some(serving), |serving| async {
            let mut serving = serving.filter(|serving| serving.next < serving.upto)?;
            match serving.part().await {
                Ok(part) => Some((Ok(part), Some(serving))),
                Err(error) => Some((Err(error), None)),
            }
        }))
    }
}

impl OutgoingTransfer {
    async fn part(&mut self) -> Result<EntriesPart, ServeError> {
        if self.ledger.context.is_stopping() {
            return Err(ServeError::Unavailable);
        }
        let store = Arc::clone(&self.ledger.store);
        let from = self.next;
        let upto = self.upto;
        let target = self.target;
        let part = self.ledger.context.deps.blocking.run(move || read_part(&store, from, upto, target)).await;
        let (part, end) = part.map_err(|error| {
            tracing::error!(%error, "failed to read the entries that a peer requested");
            ServeError::Unavailable
        })?;
        self.next = end;
        metrics::counter!("tamga_entries_served_total").increment(end - from);
        Ok(part)
    }
}

/// Reads one chunk of entries and returns it with the leaf index at which it ends.
pub(super) fn read_part(
    store: &Store,
    from: u64,
    upto: u64,
    target: TreeSize,
) -> Result<(EntriesPart, u64), StoreError> {
    let index = |leaf| LeafIndex::new(leaf).unwrap_or_default();
    let size = |size| TreeSize::new(size).unwrap_or_default();
    let limit = upto.min(from + PART_ENTRIES_MAX as u64);
    let read = store.entries(index(from)..index(limit), PART_BYTES)?;
    let mut end = from + read.len() as u64;
    let notes = store.checkpoints(size(from + 1)..size(end + 1), PART_CHECKPOINTS_MAX)?;
    if let Some(last) = notes.get(PART_CHECKPOINTS_MAX - 1) {
        // There may be more checkpoints, so end here and leave them for the next part.
        end = last.size.get();
    }
    let mut entries = Vec::new();
    let mut bodies = Vec::new();
    let mut at = from;
    let mut kept = store.bodies();
    for entry in read.iter().take((end - from) as usize) {
        let body = body_of(&mut kept, index(at), entry)?;
        let full = at > from && entries.len() + bodies.len() + entry.len() + body.len() > PART_BYTES;
        if full {
            break;
        }
        put(&mut entries, entry);
        put_body(&mut bodies, &body);
        at += 1;
    }
    let (sha256_proof, blake3_proof) =
        if size(at) < target { proofs(store, size(at), target)? } else { Default::default() };
    let part = EntriesPart {
        first_leaf: from,
        entries: entries.into(),
        bodies: bodies.into(),
        sha256_proof,
        blake3_proof,
        checkpoints: notes.into_iter().filter(|note| note.size.get() <= at).map(|note| note.note).collect(),
    };
    Ok((part, at))
}

/// Returns an entry's confidential body. For a stub the result is empty, because a stub contains nothing against which
/// a peer could verify the body.
fn body_of(kept: &mut Bodies<'_>, leaf: LeafIndex, entry: &[u8]) -> Result<Vec<u8>, StoreError> {
    let body = match kept.read(leaf)? {
        Confidential::Kept { body, .. } => body,
        Confidential::None | Confidential::Erased { .. } => return Ok(Vec::new()),
    };
    let stub = Entry::from_bytes(entry).is_ok_and(|entry| matches!(entry.payload, Payload::Stub(_)));
    Ok(if stub { Vec::new() } else { body })
}

type Hashes = Vec<Bytes>;

fn proofs(store: &Store, old: TreeSize, new: TreeSize) -> Result<(Hashes, Hashes), StoreError> {
    let bytes = |path: &[Hash]| path.iter().map(|hash| Bytes::copy_from_slice(hash.as_bytes())).collect();
    let sha256 = store.consistency_proof::<Sha256Tree>(old, new)?;
    let blake3 = store.consistency_proof::<Blake3Tree>(old, new)?;
    Ok((bytes(sha256.path()), bytes(blake3.path())))
}
