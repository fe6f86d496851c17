//! Serves the list of admitted voters ([`tamga_site::admitted`]) from the Voting seal to the end
//! of the retention period. It links each voter to an entry, so it is as personal as the confidential bodies.

use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use axum::Json;
use axum::extract::{Path, State};
use axum::response::{IntoResponse as _, Response};
use http::header;
use parking_lot::Mutex;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Content, Seal, Stage};
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::{LeafIndex, TilePath, TreeSize};
use tamga_site::admitted::Buckets;

use super::problem::Problem;
use super::tiles::PARTIAL;
use super::{Site, SiteState};
use crate::core::Core;

/// How often a node that holds the list checks whether the retention period has ended.
const CHECK_EVERY: Duration = Duration::from_secs(60);

/// The list of admitted voters, built on the first request after the Voting seal. Nobody can be admitted after that
/// seal, so the list never changes.
#[derive(Debug, Default)]
pub(super) struct AdmittedVoters(Mutex<Arc<BuiltList>>);

type BuiltList = OnceLock<Result<Arc<Buckets>, Unavailable>>;

/// Why a node cannot build the sealed list.
#[derive(Debug)]
enum Unavailable {
    /// The node has rebuilt its state without the confidential bodies. Its list would refute the seal.
    Erased,
    ReadFailed,
}

fn build_list(core: &Core) -> Result<Arc<Buckets>, Unavailable> {
    let (buckets, sealed_root) = core.admitted().zip(read_sealed_root(core)).ok_or(Unavailable::ReadFailed)?;
    if buckets.root() == sealed_root { Ok(Arc::new(buckets)) } else { Err(Unavailable::Erased) }
}

fn read_sealed_root(core: &Core) -> Option<Digest> {
    let leaf = LeafIndex::new(core.read_key_state(|state| state.seal(Stage::Voting))?).ok()?;
    let entry = Entry::from_bytes(&core.store().entry(leaf).ok()?).ok()?;
    Content::decode_as::<Seal>(&record_of(&entry)?).ok()?.admitted_root.0
}

async fn buckets(site: &Arc<Site>) -> Result<Arc<Buckets>, Problem> {
    site.serves()?;
    if !site.core.confidential_is_public() {
        return Err(Problem::confidential());
    }
    if site.read(|core| core.has_retention_ended()).await {
        return Err(Problem::retention_ended());
    }
    let list = Arc::clone(&site.admitted.0.lock());
    if list.get().is_none() {
        let shared = Arc::clone(site);
        let built = Arc::clone(&list);
        let runtime = tokio::runtime::Handle::current();
        let turn = site.capacity.heavy_turn(None).await?;
        let build = move || {
            runtime.spawn(drop_after_retention(Arc::downgrade(&shared)));
            build_list(&shared.core)
        };
        turn.run(move || built.get_or_init(build).is_ok()).await;
    }
    match list.get() {
        Some(Ok(buckets)) => Ok(Arc::clone(buckets)),
        Some(Err(Unavailable::Erased)) => Err(Problem::retention_ended()),
        Some(Err(Unavailable::ReadFailed)) | None => {
            Err(Problem::internal(&"the list of admitted voters cannot be made"))
        }
    }
}

/// Frees the list, and with it its unlinked file, once the retention period has ended.
async fn drop_after_retention(site: Weak<Site>) {
    loop {
        tokio::time::sleep(CHECK_EVERY).await;
        let Some(site) = site.upgrade() else { return };
        if site.read(|core| core.has_retention_ended()).await {
            *site.admitted.0.lock() = Arc::default();
            return;
        }
    }
}

/// `GET /api/v1/admitted` returns the number of admitted voters, the Merkle root of their list, and the Voting seal
/// that contains that root.
pub(super) async fn summary(State(site): SiteState) -> Result<Response, Problem> {
    let found = buckets(&site).await?;
    let answer = found.summary(&site.record_index.now());
    Ok(([(header::CACHE_CONTROL, "no-cache")], Json(answer)).into_response())
}

fn file(bytes: Vec<u8>) -> Response {
    // No cache may keep the list for long after the retention period.
    ([(header::CONTENT_TYPE, "application/octet-stream"), (header::CACHE_CONTROL, PARTIAL)], bytes).into_response()
}

/// `GET /admitted/index` returns every 256th roll leaf in the list of admitted voters, starting with the first.
pub(super) async fn index(State(site): SiteState) -> Result<Response, Problem> {
    Ok(file(buckets(&site).await?.index()))
}

/// Parses a tile path and checks that it exactly matches a tile of the admitted voters' Merkle tree.
fn parse(path: &str, size: TreeSize) -> Result<TilePath, Problem> {
    let tile: TilePath =
        path.parse().map_err(|error: tamga_ledger::tree::TileError| Problem::bad_tile_path(error.to_string()))?;
    match TilePath::in_tree(tile.kind(), tile.index(), size) {
        Some(widest) if widest == tile => Ok(tile),
        _ => Err(Problem::no_such_tile(&tile, size)),
    }
}

/// `GET /admitted/leaves/{*path}` returns a group of up to 256 roll leaves from the list of admitted voters.
pub(super) async fn leaves(State(site): SiteState, Path(path): Path<String>) -> Result<Response, Problem> {
    let found = buckets(&site).await?;
    let tile = parse(&format!("tile/entries/{path}"), found.size())?;
    read(&site, found, tile, Buckets::bucket).await
}

/// `GET /admitted/tile/{*path}` returns a tile of the admitted voters' Merkle tree.
pub(super) async fn tile(State(site): SiteState, Path(path): Path<String>) -> Result<Response, Problem> {
    let found = buckets(&site).await?;
    let tile = parse(&format!("tile/{path}"), found.size())?;
    read(&site, found, tile, Buckets::tile).await
}

/// Reads part of the admitted voters' list or its Merkle tree on a blocking thread, because the list may be in a file.
async fn read(
    site: &Arc<Site>,
    found: Arc<Buckets>,
    tile: TilePath,
    bytes_of: fn(&Buckets, &TilePath) -> Option<Vec<u8>>,
) -> Result<Response, Problem> {
    let size = found.size();
    let bytes = site.read(move |_| bytes_of(&found, &tile)).await;
    site.serves()?;
    Ok(file(bytes.ok_or_else(|| Problem::no_such_tile(&tile, size))?))
}
