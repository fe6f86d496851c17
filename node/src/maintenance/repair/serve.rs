//! Serves repair data to a node with a damaged disk. Everything is read through the store, which checks what it
//! returns, so a node with a bad disk of its own does not spread corruption.

use std::sync::Arc;

use bytes::Bytes;
use tamga_consensus::PeerIdentity;
use tamga_ledger::tree::{Blake3Tree, LeafIndex, Sha256Tree, TileWidth, TreeSize};
use tamga_platform::blocking::BlockingExt as _;
use tamga_store::{Confidential, Store, StoreError};
use tokio::sync::Semaphore;
use tonic::{Request, Response, Status};

use crate::core::Core;
use crate::proto::repair_server::{Repair, RepairServer};
use crate::proto::{
    RepairCheckpointsReply, RepairCheckpointsRequest, RepairEntriesReply, RepairEntriesRequest, RepairTileReply,
    RepairTileRequest,
};

/// The target size of a reply to a repair request, in bytes. A reply may exceed this size by at most one entry and that
/// entry's confidential body.
pub(super) const REPLY_BYTES: usize = 3 << 20;
/// Maximum number of entries per reply.
const ENTRIES_MAX: u64 = 2_048;
/// Maximum number of checkpoints per reply.
pub(super) const CHECKPOINTS_MAX: usize = 256;
/// Maximum number of concurrent requests, so that repairs do not slow down the node's normal work.
const AT_ONCE: usize = 2;

/// Creates the repair service, to be mounted on the peer listener.
pub(crate) fn service(core: &Arc<Core>) -> RepairServer<RepairService> {
    let service = RepairService { core: Arc::clone(core), permits: Semaphore::new(AT_ONCE) };
    RepairServer::new(service).max_encoding_message_size(REPLY_BYTES + (1 << 20))
}

/// The gRPC service that sends ledger data to a node that is being repaired.
#[derive(Debug)]
pub(crate) struct RepairService {
    core: Arc<Core>,
    permits: Semaphore,
}

impl RepairService {
    /// Runs a read on a blocking thread, provided that the caller's certificate identifies it as a node.
    async fn read<T: Send + 'static>(
        &self,
        caller: Option<PeerIdentity>,
        work: impl FnOnce(&Store) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<Response<T>, Status> {
        if caller.is_none() {
            return Err(Status::permission_denied("the connection does not prove which node it comes from"));
        }
        let Ok(_permit) = self.permits.acquire().await else {
            return Err(Status::unavailable("this node is stopping"));
        };
        let store = Arc::clone(self.core.store());
        match self.core.blocking().run(move || work(&store)).await {
            Ok(found) => Ok(Response::new(found)),
            Err(error @ (StoreError::Damaged(_) | StoreError::Io { .. } | StoreError::Poisoned { .. })) => {
                tracing::error!(%error, "failed to read the data that a peer requested");
                Err(Status::data_loss("this node cannot read that part of its own ledger"))
            }
            Err(error) => Err(Status::not_found(error.to_string())),
        }
    }
}

fn caller<T>(request: &Request<T>) -> Option<PeerIdentity> {
    request.extensions().get::<PeerIdentity>().copied()
}

#[tonic::async_trait]
impl Repair for RepairService {
    async fn get_repair_tile(&self, request: Request<RepairTileRequest>) -> Result<Response<RepairTileReply>, Status> {
        let caller = caller(&request);
        let RepairTileRequest { blake3, level, index, width } = request.into_inner();
        let (Ok(level), Some(width)) = (u8::try_from(level), TileWidth::new(width.into())) else {
            return Err(Status::invalid_argument("levels go to 63, widths from 1 to 256"));
        };
        self.read(caller, move |store| {
            let hashes = if blake3 {
                store.tile::<Blake3Tree>(level, index, width)
            } else {
                store.tile::<Sha256Tree>(level, index, width)
            };
            Ok(RepairTileReply { hashes: hashes?.into() })
        })
        .await
    }

    async fn get_repair_entries(
        &self,
        request: Request<RepairEntriesRequest>,
    ) -> Result<Response<RepairEntriesReply>, Status> {
        let caller = caller(&request);
        let RepairEntriesRequest { first_leaf, count } = request.into_inner();
        self.read(caller, move |store| entries(store, first_leaf, count)).await
    }

    async fn get_repair_checkpoints(
        &self,
        request: Request<RepairCheckpointsRequest>,
    ) -> Result<Response<RepairCheckpointsReply>, Status> {
        let caller = caller(&request);
        let RepairCheckpointsRequest { from, below } = request.into_inner();
        self.read(caller, move |store| {
            let size = |size| TreeSize::new(size).map_err(StoreError::from);
            let found = if below == 0 {
                store.checkpoint_latest()?.into_iter().collect()
            } else {
                store.checkpoints(size(from)?..size(below)?, CHECKPOINTS_MAX)?
            };
            let mut notes: Vec<String> = Vec::new();
            let mut bytes = 0;
            for archived in found {
                bytes += archived.note.len();
                if bytes > REPLY_BYTES && !notes.is_empty() {
                    break;
                }
                notes.push(archived.note);
            }
            Ok(RepairCheckpointsReply { notes })
        })
        .await
    }
}

fn entries(store: &Store, first: u64, count: u64) -> Result<RepairEntriesReply, StoreError> {
    let size = store.size().get();
    let end = first.saturating_add(count.clamp(1, ENTRIES_MAX)).min(size);
    if first >= size {
        return Err(StoreError::NoSuchLeaf { leaf: first, size: store.size() });
    }
    let leaf = |index| LeafIndex::new(index).map_err(StoreError::from);
    let found = store.entries(leaf(first)?..leaf(end)?, REPLY_BYTES / 2)?;
    let mut reply = RepairEntriesReply::default();
    let mut bytes = 0;
    let mut bodies = store.bodies();
    for (index, entry) in (first..).zip(found) {
        let body = match bodies.read(leaf(index)?)? {
            Confidential::Kept { body, .. } => body,
            Confidential::None | Confidential::Erased { .. } => Vec::new(),
        };
        bytes += entry.len() + body.len();
        if bytes > REPLY_BYTES && !reply.entries.is_empty() {
            break;
        }
        reply.entries.push(Bytes::from(entry));
        reply.bodies.push(Bytes::from(body));
    }
    Ok(reply)
}
