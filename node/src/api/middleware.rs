//! Middleware common to all HTTP responses: request ids, rate limits and ETags.
//!
//! Rate limits count *cost* rather than requests, because a proof reads the disk while a full tile can come from any
//! cache. Each address gets [`Limits::cost_per_second`](crate::config::Limits) and may accumulate a burst. Whole
//! provinces can share one address on a mobile network, so the defaults only stop traffic that no crowd of real readers
//! would produce. Behind a proxy, which can tell readers apart, they should be turned off.

use std::cell::Cell;
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::body::Body;
use axum::extract::{MatchedPath, Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use futures::FutureExt as _;
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use metrics::{Counter, Histogram};
use parking_lot::Mutex;
use tokio::time::Instant;
use tower_http::compression::Predicate as _;

use super::SiteState;
use super::problem::Problem;
use crate::server::{Caller, caller_network};

/// The header that identifies a request. The same id appears in problem documents and in the node's log.
pub(crate) const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");
/// The maximum number of IP addresses whose rate-limit budgets are tracked. An evicted address starts again with a full
/// budget, which is the price of keeping memory use bounded.
const CALLERS_MAX: usize = 100_000;
/// The number of downloaded bytes that cost one rate-limit token, on top of the cost of the request. Applies to entry
/// bundles and tables.
const BYTES_PER_UNIT: usize = 32 * 1024;

tokio::task_local! {
    static CURRENT: Cell<u64>;
}

/// A counter that generates request ids. It restarts with the process.
#[derive(Debug, Default)]
pub(crate) struct Requests(AtomicU64);

impl Requests {
    pub(super) fn next(&self) -> u64 {
        self.0.fetch_add(1, Ordering::Relaxed)
    }

    /// Allocates an id for a request that bypasses the router.
    pub(crate) fn next_id(&self) -> String {
        format!("{:08x}", self.next())
    }
}

/// Returns the id of the current request, or `None` outside of one.
pub(crate) fn request_id() -> Option<String> {
    CURRENT.try_with(|current| format!("{:08x}", current.get())).ok()
}

/// Runs `answering` with `number` as the request id, and adds the id to the response.
pub(super) fn with_id(number: u64, answering: impl Future<Output = Response>) -> impl Future<Output = Response> {
    let named = answering.map(|mut response| {
        if let Some(id) = request_id().and_then(|id| HeaderValue::try_from(id).ok()) {
            response.headers_mut().insert(REQUEST_ID, id);
        }
        response
    });
    CURRENT.scope(Cell::new(number), named)
}

/// The metric handles for one route, used to count successful responses that bypass the router.
#[derive(Debug)]
pub(super) struct RouteMetrics {
    pub(super) route: &'static str,
    requests: Counter,
    seconds: Histogram,
}

impl RouteMetrics {
    pub(super) fn new(route: &'static str) -> Self {
        Self {
            route,
            requests: metrics::counter!("tamga_public_requests_total", "route" => route, "status" => "200"),
            seconds: metrics::histogram!("tamga_public_request_seconds", "route" => route),
        }
    }

    pub(super) fn answered(&self, started: Instant) {
        self.requests.increment(1);
        self.seconds.record(started.elapsed());
    }

    pub(super) fn not_modified(&self, started: Instant) {
        metrics::counter!("tamga_public_requests_total", "route" => self.route, "status" => "304").increment(1);
        self.seconds.record(started.elapsed());
    }
}

/// Returns the rate-limit cost of a request to `route`. A small response from memory costs 1.
pub(super) fn cost(route: &str) -> u32 {
    match route {
        // These cacheable routes are cheap, so that copying the whole ledger stays possible.
        "/checkpoint" | "/policy" | "/tile/{*path}" | "/blake3/tile/{*path}" | "/site/{file}" => 1,
        "/admitted/leaves/{*path}" | "/admitted/tile/{*path}" => 1,
        "/api/v1/proofs/inclusion" | "/api/v1/proofs/consistency" | "/api/v1/receipts/{leaf}" => 5,
        // These need a quorum read and a signature, so one key that asks endlessly would slow everyone down.
        super::inquiry::INQUIRIES | super::drafts::DRAFTS | super::printed::PROTOCOLS => 50,
        "/api/v1/results" | "/api/v1/constituencies" | "/api/v1/stations" | "/api/v1/paper-audit" => 10,
        // These load a whole past state, or verify a hundred notes for a page of the archive.
        "/api/v1/changes" | "/api/v1/checkpoints" => 10,
        super::log::ENTRIES => 10,
        "/{lang}/tables/{file}" | "/api/v1/stations/{number}/bundle" => 50,
        _ if route.starts_with("/{lang}") => 10,
        _ => 2,
    }
}

/// The remaining rate-limit budget of each caller, as a token bucket.
#[derive(Debug)]
pub(crate) struct Budgets {
    per_second: f64,
    burst: f64,
    left: Mutex<HashMap<IpAddr, (f64, Instant)>>,
}

impl Budgets {
    /// Creates the rate limiter. If `per_second` is 0, there is no limit.
    pub(crate) fn new(per_second: u32, burst: u32) -> Self {
        Self { per_second: per_second.into(), burst: burst.max(per_second).into(), left: Mutex::default() }
    }

    /// Takes `cost` from a caller's rate-limit budget, or returns a 429 error. Nothing is charged if the caller's
    /// address is unknown.
    pub(crate) fn charge(&self, caller: Option<Caller>, cost: u32) -> Result<(), Problem> {
        let spent = caller.map_or(Ok(()), |caller| self.spend(caller.0, cost, Instant::now()));
        spent.map_err(Problem::too_many_requests)
    }

    /// Charges the size of a response against the caller's rate limit. The cost is capped at half the burst allowance,
    /// so that even the largest file can be downloaded.
    pub(super) fn charge_bytes(&self, caller: Option<Caller>, bytes: usize) -> Result<(), Problem> {
        self.charge(caller, self.price_of_bytes(bytes))
    }

    pub(super) fn price_of_bytes(&self, bytes: usize) -> u32 {
        ((bytes / BYTES_PER_UNIT) as f64).min(self.burst / 2.0) as u32
    }

    /// Returns whether the caller's rate-limit budget currently covers `cost`.
    pub(super) fn can_pay(&self, caller: Option<Caller>, cost: u32) -> bool {
        let account = caller.and_then(|caller| self.left.lock().get(&caller_network(caller.0)).copied());
        account.is_none_or(|(budget, since)| budget + since.elapsed().as_secs_f64() * self.per_second >= cost.into())
    }

    /// Takes `cost` from a caller's rate-limit budget, or returns the number of seconds until the budget covers it.
    fn spend(&self, caller: IpAddr, cost: u32, now: Instant) -> Result<(), u32> {
        if self.per_second == 0.0 {
            return Ok(());
        }
        let cost = f64::from(cost);
        let mut left = self.left.lock();
        if left.len() >= CALLERS_MAX {
            // Callers whose budget is full again need not be remembered.
            let full_after = Duration::from_secs_f64(self.burst / self.per_second);
            left.retain(|_, (_, since)| now.saturating_duration_since(*since) < full_after);
            if left.len() >= CALLERS_MAX {
                left.clear();
            }
        }
        let (budget, since) = left.entry(caller_network(caller)).or_insert((self.burst, now));
        let earned = now.saturating_duration_since(*since).as_secs_f64() * self.per_second;
        *budget = (*budget + earned).min(self.burst);
        *since = now;
        if *budget >= cost {
            *budget -= cost;
            return Ok(());
        }
        // At most burst / per_second + 1.
        Err(((cost - *budget) / self.per_second).ceil().max(1.0) as u32)
    }
}

/// Refuses a request that exceeds the caller's rate limit.
pub(crate) async fn within_budget(State(site): SiteState, request: Request, next: Next) -> Response {
    let route = request.extensions().get::<MatchedPath>().map_or("none", MatchedPath::as_str);
    match site.budgets.charge(request.extensions().get().copied(), cost(route)) {
        Ok(()) => as_problem(next.run(request).await),
        Err(problem) => problem.into_response(),
    }
}

/// Converts a plain-text error response into a problem document, the format that all other errors use. Such responses
/// come from requests that were rejected before any handler ran.
fn as_problem(answer: Response) -> Response {
    let status = answer.status();
    let media = answer.headers().get(header::CONTENT_TYPE).map(HeaderValue::as_bytes);
    let is_text = media.is_some_and(|media| media.starts_with(b"text/plain"));
    if status.is_client_error() && is_text { Problem::unreadable(status).into_response() } else { answer }
}

/// Returns whether `If-None-Match` matches `tag` (RFC 9110 §13.1.2: weak comparison, lists, `*`).
pub(crate) fn is_known(headers: &HeaderMap, tag: &str) -> bool {
    let opaque = |tag: &str| tag.trim().trim_start_matches("W/").to_owned();
    let wanted = opaque(tag);
    headers
        .get_all(header::IF_NONE_MATCH)
        .iter()
        .filter_map(|value| value.to_str().ok())
        .flat_map(|value| value.split(','))
        .any(|known| known.trim() == "*" || opaque(known) == wanted)
}

/// Adds `Vary: accept-encoding`. A 304 needs the same `Vary` as the full response (RFC 9110 §15.4.5), but the
/// compression layer skips it because it has no body.
pub(super) fn vary_by_encoding(headers: &mut HeaderMap) {
    if !headers.get_all(header::VARY).iter().any(|value| value == "accept-encoding") {
        headers.append(header::VARY, HeaderValue::from_static("accept-encoding"));
    }
}

/// Returns a text response with its ETag and caching headers set, or 304 Not Modified if the client already has this
/// version.
pub(crate) fn conditional(
    headers: &HeaderMap,
    tag: String,
    cache: &'static str,
    answer: impl FnOnce() -> Response,
) -> Response {
    let known = is_known(headers, &tag);
    let mut response = if known { StatusCode::NOT_MODIFIED.into_response() } else { answer() };
    let fields = response.headers_mut();
    fields.insert(header::CACHE_CONTROL, HeaderValue::from_static(cache));
    vary_by_encoding(fields);
    if let Ok(tag) = HeaderValue::try_from(tag) {
        fields.insert(header::ETAG, tag);
    }
    response
}

/// Turns a response into 304 Not Modified if the client already has the version that its ETag names.
pub(super) fn unless_known(headers: &HeaderMap, mut response: Response) -> Response {
    let tag = || response.headers().get(header::ETAG)?.to_str().ok();
    if headers.contains_key(header::IF_NONE_MATCH) && tag().is_some_and(|tag| is_known(headers, tag)) {
        if super::worth_compressing().should_compress(&response) {
            vary_by_encoding(response.headers_mut());
        }
        *response.status_mut() = StatusCode::NOT_MODIFIED;
        *response.body_mut() = Body::empty();
        for name in [header::CONTENT_TYPE, header::CONTENT_ENCODING, header::CONTENT_LENGTH] {
            response.headers_mut().remove(name);
        }
    }
    response
}

/// Whether `Accept-Encoding` lists gzip with a weight above zero (RFC 9110 §12.5.3).
pub(super) fn accepts_gzip(headers: &HeaderMap) -> bool {
    let values = headers.get_all(header::ACCEPT_ENCODING).iter().filter_map(|value| value.to_str().ok());
    values.flat_map(|value| value.split(',')).any(|coding| {
        let (name, weight) = coding.split_once(';').unwrap_or((coding, "q=1"));
        let weight = weight.split_once('=').and_then(|(_, weight)| weight.trim().parse::<f32>().ok());
        name.trim().eq_ignore_ascii_case("gzip") && weight.is_some_and(|weight| weight > 0.0)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn request_budget_runs_out_and_refills() {
        let budgets = Budgets::new(10, 30);
        let (one, other): (IpAddr, IpAddr) = ("10.0.0.1".parse().unwrap(), "10.0.0.2".parse().unwrap());
        let now = Instant::now();
        for _ in 0..3 {
            assert_eq!(budgets.spend(one, 10, now), Ok(()));
        }
        assert_eq!(budgets.spend(one, 25, now), Err(3));
        assert_eq!(budgets.spend(other, 10, now), Ok(()), "everybody has their own");
        assert_eq!(budgets.spend(one, 25, now + Duration::from_secs(3)), Ok(()));
        assert_eq!(Budgets::new(0, 0).spend(one, 1_000, now), Ok(()), "0 switches it off");
    }

    #[tokio::test]
    async fn an_ipv6_network_is_one_caller_and_memory_is_bounded() {
        let budgets = Budgets::new(1, 1);
        let now = Instant::now();
        assert_eq!(budgets.spend("2001:db8::1".parse().unwrap(), 1, now), Ok(()));
        assert_eq!(budgets.spend("2001:db8::2".parse().unwrap(), 1, now), Err(1));
        for n in 0..(CALLERS_MAX as u32 + 10) {
            let _ = budgets.spend(IpAddr::V4(n.into()), 1, now);
        }
        assert!(budgets.left.lock().len() <= CALLERS_MAX);
    }

    #[test]
    fn api_routes_cost_the_same_as_the_equivalent_pages() {
        assert_eq!(cost("/api/v1/changes"), cost("/{lang}/changes"));
        assert_eq!(cost("/api/v1/results"), cost("/{lang}/results"));
    }

    #[test]
    fn plain_text_errors_are_converted_to_problem_json() {
        let media = |status: StatusCode| {
            let answer = as_problem((status, "why").into_response());
            assert_eq!(answer.status(), status);
            answer.headers()[header::CONTENT_TYPE].to_str().unwrap().to_owned()
        };
        assert_eq!(media(StatusCode::PAYLOAD_TOO_LARGE), "application/problem+json");
        assert_eq!(media(StatusCode::BAD_REQUEST), "application/problem+json");
        assert_eq!(media(StatusCode::OK), "text/plain; charset=utf-8", "a signed note");
    }

    #[test]
    fn gzip_is_sent_only_to_readers_who_accept_it() {
        let accepts =
            |value| accepts_gzip(&[(header::ACCEPT_ENCODING, HeaderValue::from_static(value))].into_iter().collect());
        assert!(accepts("gzip") && accepts("br, GZIP;q=0.5"));
        assert!(!accepts("br") && !accepts("gzip; q=0") && !accepts("") && !accepts_gzip(&HeaderMap::new()));
    }

    #[test]
    fn if_none_match_uses_weak_etag_comparison_and_accepts_lists() {
        let known = |value: &'static str| {
            let mut headers = HeaderMap::new();
            headers.insert(header::IF_NONE_MATCH, HeaderValue::from_static(value));
            is_known(&headers, "W/\"a-1\"")
        };
        assert!(known("\"a-1\"") && known("W/\"a-1\"") && known("\"x\", W/\"a-1\"") && known("*"));
        assert!(!known("\"a-2\"") && !known("") && !known("a-1"));
    }
}
