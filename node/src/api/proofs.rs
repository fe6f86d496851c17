//! Proofs in both trees, and receipts.

use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::extract::{Path, State};
use axum::response::{IntoResponse as _, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use http::{HeaderMap, HeaderValue, Uri, header};
use serde::Serialize;
use serde::ser::{SerializeStruct as _, Serializer};
use serde_json::{Value, json};
use tamga_ledger::receipt::Receipt;
use tamga_ledger::store::{StoreError, StoredTree};
use tamga_ledger::tree::{
    Blake3Tree, Hash, InclusionProof, LeafIndex, ProveError, Roots, Sha256Tree, TreeHead, TreeSize, prove_consistency,
    prove_inclusion, root_at,
};

use super::problem::{self, Problem};
use super::tile_cache::ProofTiles;
use super::{Site, SiteState, number, parameters, tiles};

/// `GET /api/v1/proofs/inclusion?leaf=&size=`. `size` defaults to that of the latest published checkpoint.
///
/// The tiles are fetched first, from memory or from the store, and then the proof is computed.
pub(super) async fn inclusion(State(site): SiteState, uri: Uri) -> Result<Response, Problem> {
    let asked = parse_inclusion_request(&site, &uri)?;
    let tiles = Tiles::fetch(&site, asked.places(), asked.published.size).await?;
    let proof = asked.prove(&tiles).map_err(|error| Problem::internal(&error))?;
    Ok(cached(proof, asked.named))
}

/// Builds an inclusion proof from cached tiles only, and returns its JSON and `Cache-Control` value. Used by
/// `fast_path`. Returns `None`, before computing anything, if a tile is not cached or the request is invalid.
pub(super) fn inclusion_from_memory(site: &Site, uri: &Uri) -> Option<(Vec<u8>, &'static str)> {
    let asked = parse_inclusion_request(site, uri).ok()?;
    let proof = asked.prove(&Tiles::kept(site, &asked.places(), asked.published.size)?).ok()?;
    let mut json = Vec::with_capacity(ANSWER_BYTES);
    serde_json::to_writer(&mut json, &proof).ok()?;
    Some((json, cache_of(asked.named)))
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
    /// The latest published tree head.
    published: TreeHead,
}

fn parse_inclusion_request(site: &Site, uri: &Uri) -> Result<InclusionRequest, Problem> {
    let given = parameters(uri, &["leaf", "size"])?;
    let head = site.latest_published()?.checkpoint.head();
    let published = head.size;
    let size = match given.get("size") {
        Some(text) => problem::size(number("size", text)?, published)?,
        None => published,
    };
    let leaf = given.get("leaf").ok_or_else(|| Problem::bad_parameter("the parameter leaf is missing".to_owned()))?;
    let leaf = problem::leaf(number("leaf", leaf)?, published)?;
    if leaf.within(size).is_err() {
        return Err(Problem::bad_parameter(format!("leaf {leaf} is not among the first {size} entries")));
    }
    Ok(InclusionRequest { leaf, size, named: given.contains_key("size"), published: head })
}

/// An inclusion proof that is serialised straight to JSON text. Going through an intermediate JSON value would allocate
/// a string for each of the proof's roughly fifty hashes.
#[derive(Serialize)]
struct Inclusion {
    blake3: TreeProof<Blake3Tree>,
    leaf: LeafIndex,
    sha256: TreeProof<Sha256Tree>,
    size: TreeSize,
}

struct TreeProof<H> {
    proof: InclusionProof<H>,
    root: Hash,
}

impl<H> Serialize for TreeProof<H> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut side = serializer.serialize_struct("Side", 2)?;
        side.serialize_field("path", self.proof.path())?;
        side.serialize_field("root", &self.root)?;
        side.end()
    }
}

impl InclusionRequest {
    /// Returns the leaf index and the tree size, which determine the Merkle tree tiles that the proof needs.
    const fn places(&self) -> [u64; 2] {
        [self.leaf.get(), self.size.get()]
    }

    fn prove(&self, tiles: &Tiles) -> Result<Inclusion, NoProof> {
        let Roots { sha256, blake3 } = self.published.roots;
        Ok(Inclusion {
            blake3: self.prove_in(&tiles.blake3, blake3)?,
            leaf: self.leaf,
            sha256: self.prove_in(&tiles.sha256, sha256)?,
            size: self.size,
        })
    }

    fn prove_in<H: StoredTree>(&self, tiles: &ProofTiles<H>, published: Hash) -> Result<TreeProof<H>, NoProof> {
        let mut hashes = tiles.hashes(self.size);
        let proof = prove_inclusion::<H, _>(&mut hashes, self.leaf, self.size)?;
        // Most requests are for the published size, whose signed root need not be recomputed.
        let root = match self.size == self.published.size {
            true => published,
            false => root_at::<H, _>(&mut hashes, self.size).map_err(ProveError::Read)?,
        };
        Ok(TreeProof { proof, root })
    }
}

type NoProof = ProveError<StoreError>;

/// The tiles of the SHA-256 and BLAKE3 Merkle trees that a proof reads.
struct Tiles {
    sha256: ProofTiles<Sha256Tree>,
    blake3: ProofTiles<Blake3Tree>,
}

impl Tiles {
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
    let from = given.get("from").ok_or_else(|| Problem::bad_parameter("the parameter from is missing".to_owned()))?;
    let from = problem::size(number("from", from)?, published)?;
    if from > to || from.is_empty() {
        return Err(Problem::bad_parameter(format!("from is a size from 1 to {to}, not {from}")));
    }
    let tiles = Tiles::fetch(&site, [from.get() - 1, from.get(), to.get()], published).await?;
    let proof = consistency_json(&tiles, from, to).map_err(|error| Problem::internal(&error))?;
    Ok(cached(proof, given.contains_key("to")))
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

/// Responds with a proof and its `Cache-Control` header. `named` is true if the URL specifies the tree sizes, in which
/// case the proof never changes. Otherwise, the proof changes with the latest checkpoint.
fn cached(proof: impl Serialize, named: bool) -> Response {
    ([(header::CACHE_CONTROL, cache_of(named))], Json(proof)).into_response()
}

/// Returns the `Cache-Control` value for a proof. If the URL specifies the tree sizes (`named`), the proof is
/// immutable.
const fn cache_of(named: bool) -> &'static str {
    if named { tiles::IMMUTABLE } else { "no-cache" }
}

/// `GET /api/v1/receipts/{leaf}` returns an entry's receipt in its canonical encoding, or as JSON if the client asks
/// for it.
pub(super) async fn receipt(
    State(site): SiteState,
    Path(leaf): Path<String>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let given = parameters(&uri, &["format", "wait_ms"])?;
    site.serves()?;
    let index = number("the leaf index", &leaf)?;
    let leaf = LeafIndex::new(index).map_err(|error| Problem::bad_parameter(error.to_string()))?;
    let wait_ms = given.get("wait_ms").map_or(Ok(0), |text| number("wait_ms", text))?;
    let wait_ms = wait_ms.min(u64::from(site.limits.wait_ms_max));
    let receipt = site.receipt(leaf, Duration::from_millis(wait_ms), &site.capacity.reader_threads).await;
    let receipt = receipt.map_err(|error| Problem::receipt(&error))?;
    let wants_json = match given.get("format").map(String::as_str) {
        Some("json") => true,
        Some("cbor") => false,
        Some(_) => return Err(Problem::bad_parameter("format is json or cbor".to_owned())),
        None => accepts_json(&headers),
    };
    let caching = [(header::CACHE_CONTROL, "no-cache"), (header::VARY, "accept")];
    if wants_json {
        return Ok((caching, Json(receipt_json(&receipt))).into_response());
    }
    Ok(([(header::CONTENT_TYPE, "application/cbor")], caching, receipt.to_bytes()).into_response())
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
