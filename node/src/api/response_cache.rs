//! Keeps finished responses, so that a page is rendered and compressed once for each state of the ledger.
//!
//! A response is served again only if it would be rendered the same:
//!
//! | a response depends on | how that is checked |
//! |---|---|
//! | the path with its language, the query, gzip | they are the [`Key`] |
//! | the checkpoint, the trust policy, the record index, the moments, the clock | they are the [`SiteVersion`] |
//! | the site's address, the files of documents | [`PageInputs`] compares them for each request |
//! | anything else that a page reads from the node | such a page is not kept |
//! | damage to the ledger | a damaged node has no [`SiteVersion`] |
//!
//! Only successful responses to canonical URLs are kept, one for each key. The main pages have memory of their own, so
//! a reader who walks through every station or record cannot evict them.

#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::sync::{Arc, OnceLock, Weak};

use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use http::uri::PathAndQuery;
use http::{HeaderMap, HeaderValue, StatusCode, header};
use parking_lot::Mutex;
use tamga_ledger::trust::Trust;

use super::Site;
use super::middleware::{self, RouteMetrics};
use super::page_inputs::PageInputs;
use super::problem::Problem;
use super::site::{ASSETS, TABLES};
use super::sized_cache::SizedCache;
use crate::core::PublishedState;

/// The memory limit for the main pages, and also that for all other pages.
const POOL_BYTES_MAX: usize = 8 << 20;
/// The size of the largest response that is kept.
const RESPONSE_BYTES_MAX: usize = 1 << 20;
/// The estimated memory for a response's headers and its place in the cache.
const ENTRY_BYTES: usize = 4 * 1024;
/// The cached routes that are not pages. Their handlers must use nothing but the URL and the published state.
const PLAIN_ROUTES: [&str; 4] = ["/checkpoint", "/api/v1/turnout", "/api/v1/results", ASSETS];

/// Returns `route` if its responses are cached here. Tables have their own cache, because they are streamed.
pub(super) fn cached_route(route: &str) -> Option<&'static str> {
    let pages = tamga_site::pages().map(|(route, _)| route).filter(|route| *route != TABLES);
    PLAIN_ROUTES.into_iter().chain(pages).find(|cached| *cached == route)
}

/// The parts of a request that select a response.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Key {
    /// The path and the query.
    target: Box<str>,
    is_gzip: bool,
}

impl Key {
    fn new<B>(request: &http::Request<B>) -> Self {
        let target = request.uri().path_and_query().map_or("", PathAndQuery::as_str);
        Self { target: target.into(), is_gzip: middleware::accepts_gzip(request.headers()) }
    }

    /// Returns whether this is one of the few URLs of `route` that a reader cannot vary.
    fn is_main(&self, route: &str) -> bool {
        route == ASSETS || !(route.trim_start_matches("/{lang}").contains('{') || self.target.contains('?'))
    }
}

/// Identifies the state that all responses are built from. The pointers are weak so that they keep no old view alive.
#[derive(Debug)]
pub(super) struct SiteVersion {
    /// A late cosignature replaces the published state too.
    published: Weak<PublishedState>,
    trust: Weak<Trust>,
    record_index: u64,
    moments: u64,
    /// Whether pages warn that the roll is not sealed. Nothing else on a cached page depends on the node's clock.
    is_roll_due: bool,
    warning: Option<tamga_site::NodeWarning>,
}

impl SiteVersion {
    /// Returns `None` if nothing is published or the ledger is damaged.
    pub(super) fn current(site: &Site) -> Option<Self> {
        let published = site.latest_published().ok()?;
        Some(Self {
            published: Arc::downgrade(&published),
            trust: Arc::downgrade(&site.core.trust_now()),
            record_index: site.record_index.revision(),
            moments: site.moments.revision(),
            is_roll_due: published.view.is_roll_due(site.core.now_ms()),
            warning: site.core.warning(),
        })
    }

    /// Returns whether this version has that very checkpoint.
    pub(super) fn shows(&self, published: &Arc<PublishedState>) -> bool {
        std::ptr::eq(self.published.as_ptr(), Arc::as_ptr(published))
    }
}

impl PartialEq for SiteVersion {
    fn eq(&self, other: &Self) -> bool {
        self.published.ptr_eq(&other.published)
            && self.trust.ptr_eq(&other.trust)
            && self.record_index == other.record_index
            && self.moments == other.moments
            && self.is_roll_due == other.is_roll_due
            && self.warning == other.warning
    }
}

/// A response with status 200, as it left the layers for compression and CORS.
#[derive(Debug)]
pub(super) struct CachedResponse {
    pub(super) route: &'static str,
    headers: HeaderMap,
    pub(super) body: Bytes,
    inputs: PageInputs,
    metrics: OnceLock<RouteMetrics>,
}

impl CachedResponse {
    /// Builds the response to a request with the headers `asked`. `body` is the cached body, perhaps with a lease.
    pub(super) fn to_response(&self, asked: &HeaderMap, body: Bytes) -> Response {
        let mut response = Response::new(Body::from(body));
        response.headers_mut().clone_from(&self.headers);
        middleware::unless_known(asked, response)
    }

    pub(super) fn metrics(&self) -> &RouteMetrics {
        self.metrics.get_or_init(|| RouteMetrics::new(self.route))
    }
}

/// The responses for one [`SiteVersion`].
#[derive(Debug)]
struct Responses {
    version: SiteVersion,
    main: SizedCache<Key, Arc<CachedResponse>>,
    other: SizedCache<Key, Arc<CachedResponse>>,
}

/// The finished responses for the latest state of the site.
#[derive(Debug, Default)]
pub(super) struct ResponseCache {
    responses: Mutex<Option<Responses>>,
    /// A lock for each key that has requests in progress. The quota for responses limits their number.
    rendering: Mutex<HashMap<Key, Weak<tokio::sync::Mutex<()>>>>,
}

impl ResponseCache {
    fn get(&self, version: &SiteVersion, key: &Key) -> Option<Arc<CachedResponse>> {
        let mut responses = self.responses.lock();
        let Responses { main, other, .. } = responses.as_mut().filter(|kept| kept.version == *version)?;
        main.get(key).or_else(|| other.get(key)).cloned()
    }

    /// Adds a response, and drops all those of other versions.
    fn insert(&self, version: SiteVersion, key: Key, response: CachedResponse) {
        let bytes = ENTRY_BYTES + key.target.len() + response.body.len() + response.inputs.bytes();
        if bytes > RESPONSE_BYTES_MAX {
            return;
        }
        let mut responses = self.responses.lock();
        let outdated = responses.take_if(|kept| kept.version != version);
        let pool = || SizedCache::new(POOL_BYTES_MAX);
        let kept = responses.get_or_insert_with(|| Responses { version, main: pool(), other: pool() });
        let pool = if key.is_main(response.route) { &mut kept.main } else { &mut kept.other };
        pool.insert(key, Arc::new(response), bytes);
        // Other readers need not wait while megabytes are freed.
        drop(responses);
        drop(outdated);
    }

    /// Returns the lock that a request holds while it renders the response for `key`.
    fn render_lock(&self, key: &Key) -> Arc<tokio::sync::Mutex<()>> {
        let mut rendering = self.rendering.lock();
        rendering.get(key).and_then(Weak::upgrade).unwrap_or_else(|| {
            rendering.retain(|_, lock| lock.strong_count() > 0);
            let lock = Arc::default();
            rendering.insert(key.clone(), Arc::downgrade(&lock));
            lock
        })
    }
}

/// Returns the cached response to a GET request, if it is up to date. Does not block.
pub(super) fn find<B>(site: &Site, request: &http::Request<B>) -> Option<Arc<CachedResponse>> {
    let cached = site.responses.get(&SiteVersion::current(site)?, &Key::new(request))?;
    cached.inputs.are_current(site, request).then_some(cached)
}

/// Answers a GET request for a canonical URL of `route` from the cache, or else passes it on and keeps the response.
/// Concurrent requests for one URL wait for the first.
pub(super) async fn respond(site: &Site, route: &'static str, mut request: Request, next: Next) -> Response {
    let key = Key::new(&request);
    let lock = site.responses.render_lock(&key);
    let _rendering = lock.lock().await;
    // A caller who is over the rate limit goes on to the layer that refuses such requests.
    if let Some(cached) = find(site, &request)
        && site.budgets.charge(request.extensions().get().copied(), middleware::cost(route)).is_ok()
    {
        return cached.to_response(request.headers(), cached.body.clone());
    }
    let conditions = normalise(request.headers_mut(), &key);
    let version = SiteVersion::current(site);
    let mut response = next.run(request).await;
    let inputs = response.extensions_mut().remove::<PageInputs>();
    let inputs = inputs.or_else(|| PLAIN_ROUTES.contains(&route).then(PageInputs::default));
    let may_store = response.status() == StatusCode::OK
        && response.headers().get(header::CACHE_CONTROL).is_some_and(|value| value != "no-store");
    // If the version has changed meanwhile, the response may mix two states.
    let version = version.filter(|before| may_store && SiteVersion::current(site).as_ref() == Some(before));
    let Some((version, inputs)) = version.zip(inputs.filter(|inputs| !inputs.is_volatile)) else {
        return middleware::unless_known(&conditions, response);
    };
    let (head, body) = response.into_parts();
    let body = match to_bytes(body, usize::MAX).await {
        Ok(body) => body,
        Err(error) => return Problem::internal(&error).into_response(),
    };
    // The body is part of a larger buffer. A copy keeps only what is counted.
    let body = Bytes::copy_from_slice(&body);
    let cached = CachedResponse { route, headers: head.headers, body, inputs, metrics: OnceLock::new() };
    let response = cached.to_response(&conditions, cached.body.clone());
    site.responses.insert(version, key, cached);
    response
}

/// Makes a request ask for the whole response, in exactly the encoding of `key`. Returns the conditions that it had.
fn normalise(headers: &mut HeaderMap, key: &Key) -> HeaderMap {
    headers.remove(header::ACCEPT_ENCODING);
    if key.is_gzip {
        headers.insert(header::ACCEPT_ENCODING, HeaderValue::from_static("gzip"));
    }
    let tags = headers.get_all(header::IF_NONE_MATCH).iter();
    let conditions = tags.map(|tag| (header::IF_NONE_MATCH, tag.clone())).collect();
    headers.remove(header::IF_NONE_MATCH);
    conditions
}
