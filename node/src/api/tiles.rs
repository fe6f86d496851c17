//! Serves the tiles of both trees, entry bundles and bundles of confidential bodies (C2SP tlog-tiles).
//!
//! Full tiles never change and may be cached forever. A partial tile is served at any requested width within the
//! published checkpoint, even after the tile has become full.

use std::sync::Arc;

use axum::Extension;
use axum::extract::{Path, State};
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use http::{HeaderMap, HeaderName, Method, header};
use tamga_ledger::kinds::ConfidentialClass;
use tamga_ledger::tree::{Blake3Tree, LeafIndex, Sha256Tree, TILE_WIDTH, TileKind, TilePath, TileWidth, TreeSize};
use tamga_store::{Confidential, Store, StoreError, StoredTree};

use super::problem::Problem;
use super::{Site, SiteState, bundles};
use crate::core::Core;
use crate::server::Caller;

/// The `Cache-Control` value for responses that never change.
pub(crate) const IMMUTABLE: &str = "public, max-age=31536000, immutable";
/// The `Cache-Control` value for partial tiles. They never change, but larger tiles soon supersede them.
pub(super) const PARTIAL: &str = "public, max-age=3600";

/// `GET /tile/{*path}` returns a tile of the SHA-256 tree, an entry bundle, or a bundle of confidential bodies.
pub(crate) async fn sha256(
    State(site): SiteState,
    Path(path): Path<String>,
    caller: Option<Extension<Caller>>,
    method: Method,
    asked: HeaderMap,
) -> Result<Response, Problem> {
    let caller = caller.map(|Extension(caller)| caller);
    let published = site.published_size()?;
    if let Some(rest) = path.strip_prefix("confidential/") {
        let tile = parse(&format!("entries/{rest}"), published)?;
        if !site.core.confidential_is_public() {
            return Err(Problem::confidential());
        }
        let bundle = site.read(move |core| confidential_bundle(core, &tile)).await;
        site.budgets.charge_bytes(caller, bundle.as_ref().map_or(0, Vec::len))?;
        let bundle = bundle.map_err(|error| store_problem(&tile, error, published))?;
        // No cache may keep the bodies for long after the retention period.
        let headers = [(header::CONTENT_TYPE, "application/octet-stream"), (header::CACHE_CONTROL, PARTIAL)];
        return Ok((headers, bundle).into_response());
    }
    let tile = parse(&path, published)?;
    match tile.kind() {
        TileKind::Hashes(_) => hashes::<Sha256Tree>(&site, &tile, published).await,
        TileKind::Entries => bundles::respond(site, caller, tile, published, &method, &asked).await,
    }
}

/// Serves a hash tile from the cache, or reads it on a blocking thread.
async fn hashes<H: StoredTree>(site: &Site, tile: &TilePath, published: TreeSize) -> Result<Response, Problem> {
    let tile_cache = Arc::clone(&site.tile_cache);
    let path = *tile;
    let found = match tile_cache.kept::<H>(tile) {
        Some(kept) => Ok(kept),
        None => site.read(move |core| tile_cache.tile::<H>(core.store(), &path, published)).await,
    };
    answer(tile, found.map(|tile| tile.bytes.clone()), published)
}

/// `GET /blake3/tile/{*path}`.
pub(crate) async fn blake3(State(site): SiteState, Path(path): Path<String>) -> Result<Response, Problem> {
    let published = site.published_size()?;
    let tile = parse(&path, published)?;
    if tile.kind() == TileKind::Entries {
        let detail = format!("Both trees share the same entries, which are at /{tile}.");
        return Err(Problem::bad_tile_path(detail));
    }
    hashes::<Blake3Tree>(&site, &tile, published).await
}

/// Parses a tile path and checks that the tile is within the published checkpoint.
pub(crate) fn parse(path: &str, published: TreeSize) -> Result<TilePath, Problem> {
    let tile: TilePath = format!("tile/{path}")
        .parse()
        .map_err(|error: tamga_ledger::tree::TileError| Problem::bad_tile_path(error.to_string()))?;
    let widest = TilePath::in_tree(tile.kind(), tile.index(), published);
    match widest {
        Some(widest) if tile.width().count() <= widest.width().count() => Ok(tile),
        _ => Err(Problem::no_such_tile(&tile, published)),
    }
}

fn answer(tile: &TilePath, bytes: Result<Bytes, StoreError>, published: TreeSize) -> Result<Response, Problem> {
    let bytes = bytes.map_err(|error| store_problem(tile, error, published))?;
    Ok((headers(tile), bytes).into_response())
}

pub(super) fn store_problem(tile: &TilePath, error: StoreError, published: TreeSize) -> Problem {
    match error {
        StoreError::NoSuchTile { .. } | StoreError::NoSuchLeaf { .. } => Problem::no_such_tile(tile, published),
        other => Problem::internal(&other),
    }
}

pub(super) fn headers(tile: &TilePath) -> [(HeaderName, &'static str); 2] {
    [(header::CONTENT_TYPE, "application/octet-stream"), (header::CACHE_CONTROL, cache_of(tile))]
}

/// Returns the `Cache-Control` value for a tile.
pub(crate) fn cache_of(tile: &TilePath) -> &'static str {
    if tile.width() == TileWidth::Full { IMMUTABLE } else { PARTIAL }
}

/// Builds a bundle with the confidential bodies (class V: voters' tags) of a tile's entries. Each body has a length
/// prefix, which is 0 if the entry has none or the retention period has ended.
fn confidential_bundle(core: &Core, tile: &TilePath) -> Result<Vec<u8>, StoreError> {
    if core.has_retention_ended() {
        return Ok(vec![0; 2 * tile.width().count()]);
    }
    let store = core.store();
    let first = tile.index() * TILE_WIDTH;
    let mut bundle = Vec::new();
    let mut bodies = store.bodies();
    for index in first..first + tile.width().count() as u64 {
        let leaf = LeafIndex::new(index).map_err(|_| StoreError::NoSuchLeaf { leaf: index, size: store.size() })?;
        let body = public(bodies.read(leaf)?);
        // A class V body has at most 16 KiB.
        let length = u16::try_from(body.len()).unwrap_or(0);
        bundle.extend_from_slice(&length.to_be_bytes());
        bundle.extend_from_slice(&body[..usize::from(length)]);
    }
    Ok(bundle)
}

/// Returns an entry's confidential body if it is of a kind that the Voting seal makes public. Otherwise returns an
/// empty vector.
pub(crate) fn public_body(store: &Store, leaf: LeafIndex) -> Result<Vec<u8>, StoreError> {
    store.confidential(leaf).map(public)
}

fn public(body: Confidential) -> Vec<u8> {
    match body {
        Confidential::Kept { class, body } if class == ConfidentialClass::UntilVotingSeal as u8 => body,
        Confidential::Kept { .. } | Confidential::Erased { .. } | Confidential::None => Vec::new(),
    }
}
