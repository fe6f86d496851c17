//! Serves tiles, proofs and cached pages before the router runs. They are the bulk of the traffic on election night.
//!
//! The router's layers (timeout, ETags, compression, CORS) cost more than such a response, so the headers that they
//! would add are added here, or were cached with the page. Any request that is not in memory, not found, over budget or
//! otherwise unusual falls through to the router. A test compares the two paths header by header.

use std::sync::Arc;

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, Request, StatusCode, header};
use tamga_ledger::tree::{Blake3Tree, Sha256Tree, TileKind, TreeHash as _};
use tamga_store::StoredTree;
use tokio::time::Instant;

use super::metering::REQUEST_BYTES;
use super::middleware::{self, RouteMetrics};
use super::{Site, caching, proofs, response_cache, site, tiles};
use crate::server::Caller;

const SHA256: &str = "/tile/{*path}";
const BLAKE3: &str = "/blake3/tile/{*path}";
const JSON: &str = "application/json";
const INCLUSION: &str = "/api/v1/proofs/inclusion";

/// Answers requests for Merkle tree tiles, proofs and pages directly from memory, bypassing the router.
pub(crate) struct FastPath {
    site: Arc<Site>,
    sha256: RouteMetrics,
    blake3: RouteMetrics,
    inclusion: RouteMetrics,
    station: RouteMetrics,
}

/// A tile or a proof, with its specific headers. The headers common to all responses are added later.
struct TreeData {
    content_type: &'static str,
    cache: &'static str,
    body: Bytes,
}

impl FastPath {
    pub(crate) fn new(site: Arc<Site>) -> Self {
        Self {
            site,
            sha256: RouteMetrics::new(SHA256),
            blake3: RouteMetrics::new(BLAKE3),
            inclusion: RouteMetrics::new(INCLUSION),
            station: RouteMetrics::new(site::STATION),
        }
    }

    /// Returns the response if it is available immediately. Otherwise returns `None`, without updating the metrics or
    /// charging the caller's rate limit.
    pub(crate) fn answer<B>(&self, request: &Request<B>) -> Option<Response> {
        if request.method() != Method::GET {
            return None;
        }
        let started = Instant::now();
        let path = request.uri().path();
        let is_gzip = middleware::accepts_gzip(request.headers());
        let (counted, mut found) = if let Some(tile) = path.strip_prefix("/tile/") {
            (&self.sha256, self.tile::<Sha256Tree>(tile, is_gzip)?)
        } else if let Some(tile) = path.strip_prefix("/blake3/tile/") {
            (&self.blake3, self.tile::<Blake3Tree>(tile, is_gzip)?)
        } else if path == INCLUSION {
            let (json, cache) = proofs::inclusion_from_memory(&self.site, request.uri())?;
            (&self.inclusion, TreeData { content_type: JSON, cache, body: json.into() })
        } else {
            return self.station(request, started).or_else(|| self.page(request, started));
        };
        if !caching::is_canonical(counted.route, request.uri()) {
            return None;
        }
        let price = middleware::cost(counted.route) + self.site.budgets.price_of_bytes(found.body.len());
        found.body = self.charge(request, price, found.body)?;
        counted.answered(started);
        let mut response = found.into_response();
        if path.starts_with("/tile/entries/") {
            super::bundles::state_encoding(response.headers_mut(), is_gzip);
        }
        Some(self.with_request_id(response))
    }

    fn page<B>(&self, request: &Request<B>, started: Instant) -> Option<Response> {
        let cached = response_cache::find(&self.site, request)?;
        let body = self.charge(request, middleware::cost(cached.route), cached.body.clone())?;
        Some(self.finish_page(cached.to_response(request.headers(), body), cached.metrics(), started))
    }

    fn station<B>(&self, request: &Request<B>, started: Instant) -> Option<Response> {
        let (mut head, body) = site::station_from_memory(&self.site, request)?.into_parts();
        let body = self.charge(request, middleware::cost(site::STATION), body.into())?;
        allow_any_origin(&mut head.headers);
        let response = middleware::unless_known(request.headers(), Response::from_parts(head, Body::from(body)));
        Some(self.finish_page(response, &self.station, started))
    }

    fn finish_page(&self, response: Response, metrics: &RouteMetrics, started: Instant) -> Response {
        match response.status() {
            StatusCode::NOT_MODIFIED => metrics.not_modified(started),
            _ => metrics.answered(started),
        }
        self.with_request_id(response)
    }

    /// Takes `price` from the caller's rate limit, and counts `body` against the memory quota until it has been sent.
    fn charge<B>(&self, request: &Request<B>, price: u32, body: Bytes) -> Option<Bytes> {
        let caller = request.extensions().get::<Caller>().copied();
        let lease = self.site.capacity.responses.lease(caller, REQUEST_BYTES + body.len()).ok()?;
        self.site.budgets.charge(caller, price).ok()?;
        Some(Arc::new(lease).attach(body))
    }

    fn tile<H: StoredTree>(&self, path: &str, is_gzip: bool) -> Option<TreeData> {
        let published = self.site.published_size().ok()?;
        let tile = tiles::parse(path, published).ok()?;
        let body = match tile.kind() {
            TileKind::Hashes(_) => self.site.tile_cache.kept::<H>(&tile)?.bytes.clone(),
            TileKind::Entries if H::NAME == Sha256Tree::NAME => self.site.bundles.whole(&tile, is_gzip)?,
            TileKind::Entries => return None,
        };
        Some(TreeData { content_type: "application/octet-stream", cache: tiles::cache_of(&tile), body })
    }

    fn with_request_id(&self, mut response: Response) -> Response {
        if let Ok(id) = HeaderValue::try_from(self.site.requests.next_id()) {
            response.headers_mut().insert(middleware::REQUEST_ID, id);
        }
        response
    }
}

impl TreeData {
    fn into_response(self) -> Response {
        let mut answer = Response::new(Body::from(self.body));
        let fields = answer.headers_mut();
        fields.insert(header::CONTENT_TYPE, HeaderValue::from_static(self.content_type));
        fields.insert(header::CACHE_CONTROL, HeaderValue::from_static(self.cache));
        allow_any_origin(fields);
        answer
    }
}

fn allow_any_origin(fields: &mut HeaderMap) {
    fields.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
    fields.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static("*"));
}
