//! Proofs in both trees, and receipts.

use std::io::Write as _;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Path, State};
use axum::response::{IntoResponse as _, Response};
use axum::{Extension, Json};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use http::{HeaderMap, HeaderValue, Uri, header};
use minicbor::bytes::ByteVec;
use serde_json::{Value, json};
use tamga_labels::paper::code_in;
use tamga_ledger::codec;
use tamga_ledger::history::History;
use tamga_ledger::receipt::Receipt;
use tamga_ledger::tree::{Blake3Tree, Hash, LeafIndex, ProveError, Sha256Tree, TreeSize, prove_consistency, root_at};
use tamga_store::{StoreError, StoredTree};

use super::problem::{self, Problem};
use super::tile_cache::{Edges, ProofTiles};
use super::tree_edge::TreeEdge;
use super::{Site, SiteState, number, parameters, tiles};
use crate::core::Core;

/// `GET /api/v1/proofs/inclusion?leaf=&size=`. `size` defaults to that of the latest published checkpoint.
///
/// The tiles are fetched first, from memory or from the store, and then the proof is computed.
pub(super) async fn inclusion(State(site): SiteState, uri: Uri) -> Result<Response, Problem> {
    let asked = parse_inclusion_request(&site, &uri)?;
    let tiles = Tiles::fetch(&site, [asked.leaf.get(), asked.size.get()], asked.published).await?;
    let edges = tiles.read_edges(asked.size).map_err(|error| Problem::internal(&error))?;
    let json = asked.prove(&tiles, &edges).map_err(|error| Problem::internal(&error))?;
    site.tile_cache.keep_edges(asked.size, edges);
    let headers = [(header::CONTENT_TYPE, "application/json"), (header::CACHE_CONTROL, cache_of(asked.named))];
    Ok((headers, Extension(NoCompression), json).into_response())
}

/// Marks an inclusion proof, which is sent as it is. Compression would save a kilobyte, and cost more than the proof.
#[derive(Debug, Clone, Copy)]
pub(super) struct NoCompression;

/// Builds an inclusion proof from the cache alone, and returns its JSON and `Cache-Control` value. Used by `fast_path`.
/// Returns `None`, before computing anything, if something is not cached or the request is invalid.
pub(super) fn inclusion_from_memory(site: &Site, uri: &Uri) -> Option<(Vec<u8>, &'static str)> {
    let asked = parse_inclusion_request(site, uri).ok()?;
    let edges = site.tile_cache.edges(asked.size)?;
    let tiles = Tiles::kept(site, &[asked.leaf.get()], asked.published)?;
    Some((asked.prove(&tiles, &edges).ok()?, cache_of(asked.named)))
}

/// The buffer size for a proof response. It comfortably holds two Merkle paths of 23 hashes, which is enough for eight
/// million entries.
const ANSWER_BYTES: usize = 4 << 10;

/// A validated request for an inclusion proof.
struct InclusionRequest {
    leaf: LeafIndex,
    size: TreeSize,
    /// Whether the caller specified the tree size explicitly.
    named: bool,
    published: TreeSize,
}

fn parse_inclusion_request(site: &Site, uri: &Uri) -> Result<InclusionRequest, Problem> {
    let given = parameters(uri, &["leaf", "size"])?;
    let published = site.published_size()?;
    let size = match given.get("size") {
        Some(text) => problem::size(number("size", text)?, published)?,
        None => published,
    };
    let leaf = given.get("leaf").ok_or_else(|| Problem::missing_parameter("leaf"))?;
    let leaf = problem::leaf(number("leaf", leaf)?, published)?;
    if leaf.within(size).is_err() {
        return Err(Problem::bad_parameter(format!("Leaf {leaf} is not among the first {size} entries.")));
    }
    Ok(InclusionRequest { leaf, size, named: given.contains_key("size"), published })
}

impl InclusionRequest {
    /// Returns the proof as JSON. It only has digits, so it is written directly: a serialiser would spend more time
    /// looking for characters to escape than the proof takes to compute.
    fn prove(&self, tiles: &Tiles, edges: &Edges) -> Result<Vec<u8>, StoreError> {
        let mut json = Vec::with_capacity(ANSWER_BYTES);
        json.extend(br#"{"blake3":"#);
        self.write_side(&mut json, &tiles.blake3, &edges.blake3)?;
        // Writing to a vector cannot fail.
        let _ = write!(json, r#","leaf":{},"sha256":"#, self.leaf.get());
        self.write_side(&mut json, &tiles.sha256, &edges.sha256)?;
        let _ = write!(json, r#","size":{}}}"#, self.size.get());
        Ok(json)
    }

    fn write_side<H: StoredTree>(
        &self,
        json: &mut Vec<u8>,
        tiles: &ProofTiles<H>,
        edge: &TreeEdge,
    ) -> Result<(), StoreError> {
        json.extend(br#"{"path":["#);
        for (index, hash) in edge.prove(&mut tiles.hashes(self.size), self.leaf)?.iter().enumerate() {
            if index > 0 {
                json.push(b',');
            }
            write_hash(json, hash);
        }
        json.extend(br#"],"root":"#);
        write_hash(json, &edge.root);
        json.push(b'}');
        Ok(())
    }
}

fn write_hash(json: &mut Vec<u8>, hash: &Hash) {
    let digit = |value: u8| b"0123456789abcdef"[usize::from(value & 15)];
    json.push(b'"');
    json.extend_from_slice(hash.as_bytes().map(|byte| [digit(byte >> 4), digit(byte)]).as_flattened());
    json.push(b'"');
}

type NoProof = ProveError<StoreError>;

/// The tiles of the SHA-256 and BLAKE3 Merkle trees that a proof reads.
struct Tiles {
    sha256: ProofTiles<Sha256Tree>,
    blake3: ProofTiles<Blake3Tree>,
}

impl Tiles {
    fn read_edges(&self, size: TreeSize) -> Result<Edges, StoreError> {
        Ok(Edges {
            sha256: TreeEdge::read::<Sha256Tree, _>(&mut self.sha256.hashes(size), size)?,
            blake3: TreeEdge::read::<Blake3Tree, _>(&mut self.blake3.hashes(size), size)?,
        })
    }

    /// Returns the Merkle tree tiles needed for a proof, or `None` unless all are cached. `places` holds the leaf
    /// indexes and tree sizes that the proof involves.
    fn kept(site: &Site, places: &[u64], published: TreeSize) -> Option<Self> {
        let cache = &site.tile_cache;
        Some(Self {
            sha256: ProofTiles::kept(cache, places, published)?,
            blake3: ProofTiles::kept(cache, places, published)?,
        })
    }

    /// Returns the Merkle tree tiles needed for a proof. Unlike [`kept`](Self::kept), it reads any uncached tiles from
    /// disk, on a blocking thread.
    async fn fetch<const N: usize>(site: &Site, places: [u64; N], published: TreeSize) -> Result<Self, Problem> {
        if let Some(kept) = Self::kept(site, &places, published) {
            return Ok(kept);
        }
        let cache = Arc::clone(&site.tile_cache);
        let read = site.read(move |core| {
            let store = core.store();
            Ok::<_, StoreError>(Self {
                sha256: ProofTiles::read(&cache, store, &places, published)?,
                blake3: ProofTiles::read(&cache, store, &places, published)?,
            })
        });
        read.await.map_err(|error| Problem::internal(&error))
    }
}

/// `GET /api/v1/proofs/consistency?from=&to=`. `to` defaults to the size of the latest published checkpoint.
pub(super) async fn consistency(State(site): SiteState, uri: Uri) -> Result<Response, Problem> {
    let given = parameters(&uri, &["from", "to"])?;
    let published = site.published_size()?;
    let to = match given.get("to") {
        Some(text) => problem::size(number("to", text)?, published)?,
        None => published,
    };
    let from = given.get("from").ok_or_else(|| Problem::missing_parameter("from"))?;
    let from = problem::size(number("from", from)?, published)?;
    if from > to || from.is_empty() {
        return Err(Problem::bad_value("from", format!("a size between 1 and {to}")));
    }
    let tiles = Tiles::fetch(&site, [from.get() - 1, from.get(), to.get()], published).await?;
    let proof = consistency_json(&tiles, from, to).map_err(|error| Problem::internal(&error))?;
    Ok(([(header::CACHE_CONTROL, cache_of(given.contains_key("to")))], Json(proof)).into_response())
}

fn consistency_json(tiles: &Tiles, from: TreeSize, to: TreeSize) -> Result<Value, NoProof> {
    fn side<H: StoredTree>(tiles: &ProofTiles<H>, from: TreeSize, to: TreeSize) -> Result<Value, NoProof> {
        // All of the smaller tree's complete subtrees are in the larger one.
        let mut hashes = tiles.hashes(to);
        let proof = prove_consistency::<H, _>(&mut hashes, from, to)?;
        let old = root_at::<H, _>(&mut hashes, from).map_err(ProveError::Read)?;
        let new = root_at::<H, _>(&mut hashes, to).map_err(ProveError::Read)?;
        Ok(json!({ "from_root": old, "to_root": new, "path": proof.path() }))
    }
    Ok(json!({
        "from": from,
        "to": to,
        "sha256": side(&tiles.sha256, from, to)?,
        "blake3": side(&tiles.blake3, from, to)?,
    }))
}

/// Returns the `Cache-Control` value for a proof. If the URL specifies the tree sizes (`named`), the proof is
/// immutable.
const fn cache_of(named: bool) -> &'static str {
    if named { tiles::IMMUTABLE } else { "no-cache" }
}

/// `GET /api/v1/receipts/{leaf}` returns an entry's receipt: in its canonical encoding, as JSON, or as a proof bundle.
/// The code of a paper protocol can stand for its leaf.
pub(super) async fn receipt(
    State(site): SiteState,
    Path(leaf): Path<String>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let given = parameters(&uri, &["format", "wait_ms"])?;
    site.serves()?;
    let index = match code_in(&leaf).filter(|_| !leaf.bytes().all(|byte| byte.is_ascii_digit())) {
        Some(code) => find_protocol(&site, &code)?,
        None => number("the leaf index", &leaf)?,
    };
    let leaf = LeafIndex::new(index).map_err(|error| Problem::bad_parameter(error.to_string()))?;
    let wait_ms = given.get("wait_ms").map_or(Ok(0), |text| number("wait_ms", text))?;
    let wait_ms = wait_ms.min(u64::from(site.limits.wait_ms_max));
    let receipt = site.receipt(leaf, Duration::from_millis(wait_ms), &site.capacity.reader_threads).await;
    let receipt = receipt.map_err(|error| Problem::receipt(&error))?;
    let caching = [(header::CACHE_CONTROL, "no-cache"), (header::VARY, "accept")];
    let default = if accepts_json(&headers) { "json" } else { "cbor" };
    let bytes = match given.get("format").map_or(default, String::as_str) {
        "json" => return Ok((caching, Json(receipt_json(&receipt))).into_response()),
        "cbor" => receipt.to_bytes(),
        "bundle" => site.read(move |core| encode_bundle(core, &receipt)).await?,
        _ => return Err(Problem::bad_value("format", "json, cbor or bundle")),
    };
    Ok(([(header::CONTENT_TYPE, "application/cbor")], caching, bytes).into_response())
}

/// Returns the leaf index of the published protocol with this code.
fn find_protocol(site: &Site, code: &str) -> Result<u64, Problem> {
    let is_read = site.has_read(&*site.latest_published()?);
    let leaf = site.record_index.now().coded(code);
    leaf.ok_or_else(|| Problem::no_such_protocol(code).if_all_is_read(is_read))
}

/// Encodes a receipt with all that verifies it from the genesis digest alone, as `ProofBundle` in `tamga-verify`
/// reads it.
///
/// The history is read after the receipt, so it has every decision that the receipt's checkpoint depends on.
fn encode_bundle(core: &Core, receipt: &Receipt) -> Result<Vec<u8>, Problem> {
    let genesis = ByteVec::from(core.store().entry(LeafIndex::ZERO).map_err(|error| Problem::internal(&error))?);
    let history = core.history().map_err(|error| Problem::internal(&error))?;
    let receipt = ByteVec::from(receipt.to_bytes());
    if *history == History::default().to_bytes() {
        return Ok(codec::encode(&(1_u8, genesis, receipt)));
    }
    Ok(codec::encode(&(2_u8, genesis, receipt, ByteVec::from(history.to_vec()))))
}

fn accepts_json(headers: &HeaderMap) -> bool {
    let accept = headers.get(header::ACCEPT).map(HeaderValue::as_bytes);
    accept.is_some_and(|accept| accept.starts_with(b"application/json"))
}

fn receipt_json(receipt: &Receipt) -> Value {
    json!({
        "leaf": receipt.leaf,
        "entry": BASE64.encode(&receipt.entry),
        "sha256": receipt.proof.sha256.path(),
        "blake3": receipt.proof.blake3.path(),
        "checkpoint": receipt.checkpoint,
        "cbor": BASE64.encode(receipt.to_bytes()),
    })
}
