//! The gRPC service `Receipts`, which returns many receipts at once for a device that was offline.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::RecordId;
use tamga_ledger::receipt::Receipt;
use tamga_ledger::tree::{InclusionProof, LeafIndex, ProveError, TreeSize, TwinInclusionProof, prove_inclusion};
use tamga_store::{Store, StoreError, StoredTree};
use tonic::{Request, Response, Status};

use super::Site;
use super::grpc::RECEIPT_COST;
use super::problem::Problem;
use super::tile_cache::{ProofTiles, TileCache};
use crate::core::PublishedState;
use crate::proto::receipts_server::Receipts;
use crate::proto::{GetReceiptsReply, GetReceiptsRequest};

/// The maximum number of records in one request.
const RECORDS_MAX: usize = 256;
/// How many receipts a caller can request for one rate-limit token.
const RECORDS_PER_UNIT: usize = 4;
/// No more receipts are added once a reply reaches this size. gRPC clients accept 4 MiB by default.
const REPLY_BYTES: usize = 1 << 20;

/// The gRPC service `Receipts`.
#[derive(Debug, Clone)]
pub(super) struct ReceiptsService {
    site: Arc<Site>,
}

impl ReceiptsService {
    pub(super) const fn new(site: Arc<Site>) -> Self {
        Self { site }
    }
}

#[tonic::async_trait]
impl Receipts for ReceiptsService {
    async fn get_receipts(&self, request: Request<GetReceiptsRequest>) -> Result<Response<GetReceiptsReply>, Status> {
        self.site.serves().map_err(Problem::into_grpc)?;
        let caller = request.extensions().get().copied();
        let GetReceiptsRequest { record_ids, wait_ms } = request.into_inner();
        if record_ids.len() > RECORDS_MAX {
            let asked = record_ids.len();
            return Err(Status::invalid_argument(format!("{asked} records; ask for {RECORDS_MAX} at most")));
        }
        // Receipts of one request share their tiles, so each further one costs little.
        let cost = RECEIPT_COST + (record_ids.len() / RECORDS_PER_UNIT) as u32;
        self.site.device_budgets.charge(caller, cost).map_err(Problem::into_grpc)?;
        let ids = record_ids.iter().map(|id| {
            RecordId::try_from(&id[..])
                .map_err(|_| Status::invalid_argument(format!("a record id has 32 bytes, not {}", id.len())))
        });
        let ids = ids.collect::<Result<Vec<_>, _>>()?;
        let none = || Response::new(GetReceiptsReply::default());
        let find = |id: RecordId| Some((id, self.site.core.lookup_by_prefix(&id)?));
        let mut leaves: Vec<(RecordId, LeafIndex)> = ids.into_iter().filter_map(find).collect();
        // After a failed read, records would seem to be missing.
        self.site.serves().map_err(Problem::into_grpc)?;
        let Some(last) = leaves.iter().map(|(_, leaf)| *leaf).max() else { return Ok(none()) };
        let wait = self.site.wait(wait_ms).unwrap_or(Duration::ZERO);
        let covering = self.site.core.covering(last, wait).await;
        let covering = covering.map_err(|error| Problem::receipt(&error).into_grpc())?;
        let Some(published) = covering.or_else(|| self.site.latest_published().ok()) else { return Ok(none()) };
        leaves.retain(|(_, leaf)| leaf.within(published.checkpoint.size).is_ok());
        let cache = Arc::clone(&self.site.tile_cache);
        let store = Arc::clone(self.site.core.store());
        let receipts = self.site.capacity.device_threads.run(move || many(&cache, &store, leaves, &published)).await;
        let receipts = receipts.map_err(|error| Problem::internal(&error).into_grpc())?;
        Ok(Response::new(GetReceiptsReply { receipts }))
    }
}

/// Builds receipts for leaves that the checkpoint covers, and stops once the receipts total [`REPLY_BYTES`]. Performs
/// blocking I/O.
fn many(
    cache: &TileCache,
    store: &Store,
    leaves: Vec<(RecordId, LeafIndex)>,
    published: &PublishedState,
) -> Result<Vec<Bytes>, ProveError<StoreError>> {
    let mut receipts = Vec::with_capacity(leaves.len());
    let mut total = 0;
    for (id, leaf) in leaves {
        let entry = store.entry(leaf).map_err(ProveError::Read)?;
        if !Entry::from_bytes(&entry).is_ok_and(|entry| entry.record_id() == id) {
            continue;
        }
        let proof = TwinInclusionProof {
            sha256: prove(cache, store, leaf, published.checkpoint.size)?,
            blake3: prove(cache, store, leaf, published.checkpoint.size)?,
        };
        let receipt = Receipt { leaf, entry, proof, checkpoint: published.note.clone() }.to_bytes();
        total += receipt.len();
        receipts.push(receipt.into());
        if total >= REPLY_BYTES {
            break;
        }
    }
    Ok(receipts)
}

/// Builds an inclusion proof from the tile cache.
///
/// The cache holds the subtree hashes of each tile, and a device's recent records span only a few tiles. Without the
/// cache, hashing took a quarter of a node's time when all stations requested receipts at once.
fn prove<H: StoredTree>(
    cache: &TileCache,
    store: &Store,
    leaf: LeafIndex,
    size: TreeSize,
) -> Result<InclusionProof<H>, ProveError<StoreError>> {
    let tiles = ProofTiles::<H>::read(cache, store, &[leaf.get(), size.get()], size).map_err(ProveError::Read)?;
    prove_inclusion::<H, _>(&mut tiles.hashes(size), leaf, size)
}
