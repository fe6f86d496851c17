//! The public interface: HTTP for readers and gRPC for programs, on one port.
//!
//! | file | serves |
//! |---|---|
//! | `checkpoint` | `/checkpoint`, `/api/v1/checkpoint`, `/api/v1/genesis` |
//! | `archive` | `/checkpoints/{size}`, `/api/v1/checkpoints`, `/history` |
//! | `tiles` | `/tile/…`, `/blake3/tile/…`, `/tile/entries/…`, `/tile/confidential/…` (C2SP tlog-tiles) |
//! | `bundles` | entry bundles: cached if small, streamed if large |
//! | `tables` | `/{lang}/tables/{file}`: each table is built once and shared |
//! | `tile_cache`, `tree_edge` | the in-memory cache for tiles and proofs |
//! | `response_cache`, `page_inputs` | finished pages, and what each of them depends on |
//! | `station_pages`, `fragments` | stations' pages, kept across checkpoints in compressed parts |
//! | `sized_cache` | a cache with a limit in bytes, for bundles and pages |
//! | `fast_path` | cached tiles, proofs and pages, before the router runs |
//! | `entries` | `/api/v1/records/{id}`, `/api/v1/entries/{index}` |
//! | `log` | `/api/v1/entries`, `/api/v1/records`, `/api/v1/stations/{number}/records` |
//! | `follow` | the streams that follow the log, over HTTP and gRPC |
//! | `court` | `/api/v1/stations/{number}/bundle` |
//! | `proofs` | `/api/v1/proofs/…`, `/api/v1/receipts/{leaf}` |
//! | `figures` | `/api/v1/turnout`, `/api/v1/results`, `/api/v1/units/{station}` |
//! | `territories` | `/api/v1/territories`, `/api/v1/totals`, `/api/v1/paper-audit` |
//! | `custody` | `/api/v1/custody/…`: equipment |
//! | `decisions` | `/api/v1/acts`, `/api/v1/cases`, `/api/v1/tables` |
//! | `documents` | `/documents/{digest}`, `/api/v1/documents`, and the gRPC services that move files |
//! | `byte_range` | the part of a file that a `Range` header asks for |
//! | `catalogue` | the definition, stations, lists of records (`tamga_site::record_index`) |
//! | `admitted` | `/api/v1/admitted`, `/admitted/…`: lets voters check their identification anonymously |
//! | `inquiry` | `POST /api/v1/inquiries`: a registry's or device's signed inquiry about one voter |
//! | `drafts` | `POST /api/v1/authors/{key}/drafts`: a sequence number for a draft, and a preview of its verdict |
//! | `events` | `/api/v1/events`: a live stream of checkpoints, turnout and protocols |
//! | `changes` | `/api/v1/changes`: changes since a given moment |
//! | `site` | `/{lang}/…`, `/site/…`: the web pages of `tamga_site` |
//! | `address` | the site's public address, for QR codes and commands |
//! | `openapi` | `/api/openapi.json`, and the table of routes it is checked against |
//! | `middleware` | request ids, rate limits and ETags for all responses |
//! | `partial_uploads` | lets an interrupted upload continue |
//! | `capacity`, `quota`, `metering` | limits on the memory and threads that readers use at once |
//! | `caching` | keeps made-up addresses out of every cache |
//! | [`peer`] | the gRPC service for the other nodes |
//! | `grpc` | the gRPC services for authors and readers |
//! | `submit` | the gRPC call `Submit`, bypassing the router |
//! | `receipts` | the gRPC service for devices that need many receipts at once |
//! | `shares` | the gRPC service that gives a holder its encrypted shares |
//! | `printed`, `courier` | records that others bring for a station: a printed protocol, and a courier file |
//! | `signers` | the gRPC service that passes drafts between organisations, and lists a station's keys |
//! | `problem` | errors, as RFC 9457 problem documents |
//!
//! Invariants:
//! - Nothing beyond the latest published checkpoint is served.
//! - Confidential bodies are only served once that checkpoint covers the Voting seal, and only those of class V.
//!   The exception is a ciphertext of class S, which its own holder may fetch.
//! - The details of internal failures go to the operator's log, never to the caller.

mod address;
mod admitted;
mod archive;
mod bundles;
mod byte_range;
mod caching;
mod capacity;
mod catalogue;
mod changes;
mod checkpoint;
mod courier;
mod court;
mod custody;
mod decisions;
mod documents;
mod drafts;
mod entries;
mod events;
mod fast_path;
mod figures;
mod follow;
mod fragments;
mod grpc;
mod inquiry;
mod log;
mod metering;
mod middleware;
mod openapi;
mod page_inputs;
mod partial_uploads;
pub mod peer;
mod printed;
mod problem;
mod proofs;
mod quota;
mod receipts;
mod response_cache;
mod shares;
mod signers;
mod site;
mod sized_cache;
mod station_pages;
pub(crate) mod submit;
mod tables;
mod territories;
mod tile_cache;
pub(crate) mod tiles;
mod tree_edge;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::{MatchedPath, Query, Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use http::{Extensions, HeaderMap, HeaderValue, Method, StatusCode, Uri, Version, header};
use http_body_util::BodyExt as _;
use hyper::body::{Body as _, Frame};
use tamga_ledger::ids::RecordId;
use tamga_ledger::receipt::Receipt;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_net::{StallClock, Traffic};
use tamga_platform::blocking::{BlockingExecutor, BlockingExt as _};
use tamga_platform::clock::Clock;
use tamga_store::StoreError;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tonic::server::NamedService;
use tonic::service::Routes;
use tonic_health::ServingStatus;
use tonic_health::server::HealthReporter;
use tower_http::compression::CompressionLayer;
use tower_http::compression::predicate::{DefaultPredicate, NotForContentType, Predicate};
use tower_http::cors::{Any, CorsLayer, Vary};

use crate::config::{Limits, PublicAddress};
use crate::core::{Core, PublishedState, ReceiptError};
use crate::proto::DESCRIPTORS;
use crate::proto::documents_server::DocumentsServer;
use crate::proto::reading_server::ReadingServer;
use crate::proto::receipts_server::ReceiptsServer;
use crate::proto::shares_server::SharesServer;
use crate::proto::signers_server::SignersServer;
use crate::proto::submission_server::SubmissionServer;
use crate::server::{Caller, Stop};
use problem::Problem;
use tamga_site::moments::Moments;
use tamga_site::record_index::RecordIndex;

/// The maximum size of an incoming gRPC message: the largest submission (251 KiB) plus framing.
const REQUEST_BYTES_MAX: usize = 256 * 1024;
const _: () = assert!(tamga_ledger::submission::LARGE_SUBMISSION_BYTES_MAX + 64 <= REQUEST_BYTES_MAX);
/// The maximum size of a reader's gRPC message, which holds up to 256 record ids or one URL.
const READ_REQUEST_BYTES_MAX: usize = 16 * 1024;
/// How often the gRPC health status is updated.
const HEALTH_EVERY: Duration = Duration::from_secs(1);

/// The state shared by all public handlers.
#[derive(Debug)]
pub struct Site {
    pub(crate) core: Arc<Core>,
    blocking: Arc<dyn BlockingExecutor>,
    pub(crate) clock: Arc<dyn Clock>,
    limits: Limits,
    stop: Stop,
    pub(crate) record_index: Arc<RecordIndex>,
    /// The number of entries that the record index covers, updated whenever it grows.
    covered: watch::Sender<u64>,
    pub(crate) moments: Arc<Moments>,
    /// The data sources that the page renderer uses.
    pub(crate) pages: Arc<tamga_site::Site>,
    requests: middleware::Requests,
    budgets: middleware::Budgets,
    /// A separate rate limit per IP address for the gRPC calls of polling devices, which may share an address with
    /// readers.
    device_budgets: middleware::Budgets,
    capacity: capacity::Capacity,
    address: Option<PublicAddress>,
    admitted: admitted::AdmittedVoters,
    tile_cache: Arc<tile_cache::TileCache>,
    bundles: bundles::BundleCache,
    tables: tables::TableCache,
    responses: response_cache::ResponseCache,
    station_pages: station_pages::StationPages,
    compressors: fragments::Compressors,
}

pub(crate) type SiteState = State<Arc<Site>>;

impl Site {
    /// Creates a node's public interface, and starts the task that maintains its record index. `stop` ends that task
    /// and any open-ended response streams.
    #[must_use]
    pub fn new(
        core: Arc<Core>,
        blocking: Arc<dyn BlockingExecutor>,
        clock: Arc<dyn Clock>,
        limits: Limits,
        stop: Stop,
    ) -> Arc<Self> {
        Self::with_address(core, blocking, clock, limits, stop, None)
    }

    /// Like [`new`](Self::new), but sets the site's public address, which pages show in QR codes and commands. Without
    /// a configured address, pages use the address from the request, and shared caches must then not store them.
    #[must_use]
    pub fn with_address(
        core: Arc<Core>,
        blocking: Arc<dyn BlockingExecutor>,
        clock: Arc<dyn Clock>,
        limits: Limits,
        stop: Stop,
        address: Option<PublicAddress>,
    ) -> Arc<Self> {
        let site = Self::without_tasks(core, blocking, clock, limits, stop, address);
        // Run it as a non-essential task. A record that made it panic would do so on every node, and must not stop
        // them.
        let lists = Arc::clone(&site);
        site.core.supervisor().side("site lists", &site.stop, move || Arc::clone(&lists).keep_lists());
        site
    }

    fn without_tasks(
        core: Arc<Core>,
        blocking: Arc<dyn BlockingExecutor>,
        clock: Arc<dyn Clock>,
        limits: Limits,
        stop: Stop,
        address: Option<PublicAddress>,
    ) -> Arc<Self> {
        let budgets = middleware::Budgets::new(limits.cost_per_second, limits.cost_burst);
        let device_budgets = middleware::Budgets::new(limits.cost_per_second, limits.cost_burst);
        let capacity = capacity::Capacity::new(&blocking, limits.cost_per_second > 0);
        let record_index = Arc::<RecordIndex>::default();
        let moments = Arc::new(Moments::new(core.past()));
        let requests = middleware::Requests::default();
        let tile_cache = Arc::default();
        let pages = Arc::new(tamga_site::Site {
            core: Arc::clone(&core) as Arc<dyn tamga_site::Ledger>,
            record_index: Arc::clone(&record_index),
            moments: Arc::clone(&moments),
            is_mirror: false,
        });
        Arc::new(Self {
            core,
            blocking,
            clock,
            limits,
            stop,
            record_index,
            covered: watch::Sender::default(),
            moments,
            pages,
            requests,
            budgets,
            device_budgets,
            capacity,
            address,
            admitted: admitted::AdmittedVoters::default(),
            tile_cache,
            bundles: bundles::BundleCache::default(),
            tables: tables::TableCache::default(),
            responses: response_cache::ResponseCache::default(),
            station_pages: station_pages::StationPages::default(),
            compressors: fragments::Compressors::default(),
        })
    }

    /// Returns an error if this node has found damage in its ledger. A damaged ledger is not served until it is
    /// repaired.
    pub(crate) fn serves(&self) -> Result<(), Problem> {
        if self.core.is_damaged() { Err(Problem::damaged()) } else { Ok(()) }
    }

    /// Looks up a record's leaf index. If the record is not found and the ledger is known to be damaged, the error
    /// reports the damage instead of "no such record".
    fn lookup(&self, id: &RecordId) -> Result<LeafIndex, Problem> {
        self.core.lookup(id).ok_or_else(|| self.serves().err().unwrap_or_else(Problem::no_such_record))
    }

    /// The latest published checkpoint.
    pub(crate) fn latest_published(&self) -> Result<Arc<PublishedState>, Problem> {
        self.serves()?;
        self.core.published().borrow().clone().ok_or_else(Problem::nothing_published)
    }

    fn published_size(&self) -> Result<TreeSize, Problem> {
        Ok(self.latest_published()?.checkpoint.size)
    }

    /// Returns whether the record index has caught up with a checkpoint. Call this before searching the index.
    fn has_read(&self, published: &PublishedState) -> bool {
        self.record_index.now().has_read(published.checkpoint.size)
    }

    /// Runs a short read of the ledger on one of the blocking threads that serve read requests.
    pub(crate) async fn read<T: Send + 'static>(&self, work: impl FnOnce(&Core) -> T + Send + 'static) -> T {
        let core = Arc::clone(&self.core);
        self.capacity.reader_threads.run(move || work(&core)).await
    }

    /// Waits up to `wait` for a checkpoint that covers `leaf`, then builds that leaf's receipt on the `threads` pool.
    async fn receipt(
        &self,
        leaf: LeafIndex,
        wait: Duration,
        threads: &capacity::Threads,
    ) -> Result<Receipt, ReceiptError> {
        self.core.covering(leaf, wait).await?;
        let _thread = threads.reserve().await;
        self.core.receipt(leaf, Duration::ZERO).await
    }

    /// Returns the snapshot of the view (a moment) that was saved at this ledger size, if there is one. Loading a
    /// snapshot from disk is expensive, so such loads are queued.
    pub(crate) async fn moment(
        &self,
        size: u64,
        caller: Option<Caller>,
    ) -> Result<Option<Arc<PublishedState>>, Problem> {
        if let Some(loaded) = self.moments.loaded(size) {
            return Ok(Some(loaded));
        }
        let pages = Arc::clone(&self.pages);
        Ok(self.capacity.heavy_turn(caller).await?.run(move || pages.moment(size)).await)
    }

    /// Updates the record index and saves snapshots of the view (moments) as checkpoints are published. Runs until the
    /// node stops.
    async fn keep_lists(self: Arc<Self>) {
        let mut published = self.core.published();
        let site = Arc::clone(&self);
        self.blocking.run(move || site.moments.open()).await;
        let mut saved = None;
        loop {
            let latest = published.borrow_and_update().clone();
            if let Some(latest) = latest {
                let due = self.moments.follow(&latest);
                if !due.is_empty() {
                    let site = Arc::clone(&self);
                    self.blocking.run(move || due.iter().for_each(|moment| site.moments.keep(moment))).await;
                }
                let size = latest.checkpoint.size;
                let site = Arc::clone(&self);
                let (advanced, now_saved) = self.blocking.run(move || site.advance_lists(size, saved)).await;
                saved = Some(now_saved);
                self.covered.send_replace(self.record_index.now().size());
                match advanced {
                    Ok(true) => continue,
                    Ok(false) => {}
                    // The ledger's own checks handle damaged files. The lists merely fall behind.
                    Err(error) => tracing::warn!(%error, "failed to update the lists of published records"),
                }
            }
            tokio::select! {
                changed = published.changed() => if changed.is_err() { return },
                () = self.stop.stopped() => return,
            }
        }
    }

    /// Indexes the next chunk of entries, up to the ledger size `published`. Returns whether more entries remain, and
    /// the ledger size at which the record index was last saved. If `saved` is `None`, the index is first loaded from
    /// its file. This call blocks.
    fn advance_lists(&self, published: TreeSize, saved: Option<u64>) -> (Result<bool, StoreError>, u64) {
        let ((disk, path, every), store, lists) = (self.core.lists_file(), self.core.store(), &self.record_index);
        let saved = saved.unwrap_or_else(|| {
            lists.load(disk, &path, store, published);
            lists.now().size()
        });
        let advanced = lists.advance(store, published);
        let size = lists.now().size();
        if size.saturating_sub(saved) < every {
            return (advanced, saved);
        }
        if let Err(error) = lists.save(disk, &path, store) {
            tracing::warn!(%error, "failed to save the lists of published records; they will be rebuilt after a restart");
        }
        (advanced, size)
    }

    /// Converts the caller's `wait_ms` to a duration, capped at the node's limit. Returns `None` for 0, which means
    /// that the node's default applies.
    fn wait(&self, wait_ms: u32) -> Option<Duration> {
        (wait_ms > 0).then(|| Duration::from_millis(u64::from(wait_ms.min(self.limits.wait_ms_max))))
    }
}

/// Creates the fast path for responses that need neither the router nor a blocking thread.
pub(crate) fn quick(site: &Arc<Site>) -> Arc<fast_path::FastPath> {
    Arc::new(fast_path::FastPath::new(Arc::clone(site)))
}

/// Returns the response for a reader whose connection would take a place that is kept for devices.
pub(crate) fn refuse_reader() -> Response {
    Problem::busy().into_response()
}

/// Returns the router for everything on the public port.
pub fn router(site: &Arc<Site>) -> Router {
    let reading = CorsLayer::new()
        .allow_origin(Any)
        .allow_methods([Method::GET, Method::HEAD])
        .allow_headers([header::ACCEPT, header::IF_NONE_MATCH])
        .expose_headers(Any)
        // Every origin gets the same response, so caches need not store one per origin.
        .vary(Vary::list([]))
        .max_age(Duration::from_secs(86_400));
    let mut pages = Router::new().route("/api/", get(index));
    for (path, route) in openapi::routes().into_iter().chain(site::routes()) {
        pages = pages.route(path, route);
    }
    let pages = pages
        // Set this before the layers. No route accepts a browser's preflight (OPTIONS), and the CORS layer has to see
        // it.
        .method_not_allowed_fallback(wrong_method)
        // The outermost comes first. Each call of `layer` adds a boxed service that every request has to clone.
        .layer((
            from_fn_with_state(Arc::clone(site), caching::cache_if_canonical),
            reading,
            CompressionLayer::new().compress_when(worth_compressing()),
            from_fn_with_state(Arc::clone(site), middleware::within_budget),
        ))
        .with_state(Arc::clone(site));
    let not_found = Arc::clone(site);
    services(site)
        .merge(pages)
        .fallback(async move |request: Request| no_such_route(not_found, request).await)
        .method_not_allowed_fallback(wrong_method)
        .layer(from_fn_with_state(Arc::clone(site), admit))
}

/// Returns a predicate that compresses only text responses. Hashes and signed binary data compress poorly, and entry
/// bundles are compressed before they are cached.
fn worth_compressing() -> impl Predicate {
    DefaultPredicate::new()
        .and(NotForContentType::const_new("application/octet-stream"))
        .and(NotForContentType::const_new("application/cbor"))
        // A document's ETag and byte ranges refer to the file as it was filed.
        .and(|_: StatusCode, _: Version, headers: &HeaderMap, _: &Extensions| {
            !headers.contains_key(header::ACCEPT_RANGES)
        })
        .and(|_: StatusCode, _: Version, _: &HeaderMap, marks: &Extensions| {
            marks.get::<proofs::NoCompression>().is_none()
        })
        // Tables are compressed once, when they are built.
        .and(NotForContentType::const_new("text/csv"))
        .and(NotForContentType::const_new("application/vnd.openxmlformats"))
}

fn submission_service(site: &Arc<Site>) -> SubmissionServer<grpc::SubmissionService> {
    SubmissionServer::new(grpc::SubmissionService::new(Arc::clone(site))).max_decoding_message_size(REQUEST_BYTES_MAX)
}

/// The services that reflection lists. The descriptors also describe those that only the peers' port serves.
const PUBLIC_SERVICES: [&str; 9] = [
    crate::proto::courier_server::SERVICE_NAME,
    crate::proto::documents_server::SERVICE_NAME,
    crate::proto::reading_server::SERVICE_NAME,
    crate::proto::receipts_server::SERVICE_NAME,
    crate::proto::shares_server::SERVICE_NAME,
    crate::proto::signers_server::SERVICE_NAME,
    crate::proto::submission_server::SERVICE_NAME,
    tonic_health::pb::health_server::SERVICE_NAME,
    tonic_reflection::pb::v1::server_reflection_server::SERVICE_NAME,
];

fn services(site: &Arc<Site>) -> Router {
    let reading = ReadingServer::new(grpc::ReadingService::new(Arc::clone(site)))
        .max_decoding_message_size(READ_REQUEST_BYTES_MAX);
    let receipts = ReceiptsServer::new(receipts::ReceiptsService::new(Arc::clone(site)))
        .max_decoding_message_size(READ_REQUEST_BYTES_MAX);
    let health = tonic_health::server::HealthService::from_health_reporter(health(site));
    let mut routes = Routes::new(submission_service(site)).add_service(reading).add_service(receipts).add_service(
        tonic_health::pb::health_server::HealthServer::new(health).max_decoding_message_size(READ_REQUEST_BYTES_MAX),
    );
    let shares = SharesServer::new(shares::SharesService::new(Arc::clone(site)));
    routes = routes.add_service(shares.max_decoding_message_size(READ_REQUEST_BYTES_MAX));
    let courier = crate::proto::courier_server::CourierServer::new(courier::CourierService::new(Arc::clone(site)));
    routes = routes.add_service(courier.max_decoding_message_size(courier::REQUEST_BYTES_MAX));
    let signers = SignersServer::new(signers::SignersService::new(Arc::clone(site)));
    routes = routes.add_service(signers.max_decoding_message_size(signers::REQUEST_BYTES_MAX));
    let documents = DocumentsServer::new(documents::DocumentsService(Arc::clone(site)));
    routes = routes.add_service(documents.max_decoding_message_size(documents::MESSAGE_BYTES_MAX));
    let reflection = PUBLIC_SERVICES
        .into_iter()
        .fold(tonic_reflection::server::Builder::configure(), |builder, name| builder.with_service_name(name))
        .register_encoded_file_descriptor_set(DESCRIPTORS)
        .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
        .build_v1();
    match reflection {
        Ok(reflection) => routes = routes.add_service(reflection.max_decoding_message_size(READ_REQUEST_BYTES_MAX)),
        Err(error) => tracing::error!(%error, "gRPC reflection is not available"),
    }
    std::mem::take(routes.axum_router_mut())
}

/// Reports gRPC health. The `Reading` service is healthy unless the node is shutting down, has to stop, or has found
/// damage in its ledger. The `Submission` service and the server as a whole are only healthy if the node is also ready.
fn health(site: &Arc<Site>) -> HealthReporter {
    let reporter = HealthReporter::new();
    let site = Arc::clone(site);
    let after = reporter.clone();
    let stopped = site.stop.stopped();
    tokio::spawn(async move {
        tokio::pin!(stopped);
        loop {
            let status = site.core.status();
            let serves = !status.leaving && status.fatal.is_none() && !site.core.is_damaged();
            report(&after, serves, serves && site.core.is_ready()).await;
            tokio::select! {
                () = sleep(HEALTH_EVERY) => {}
                () = &mut stopped => return report(&after, false, false).await,
            }
        }
    });
    reporter
}

/// Sets the gRPC health status of each service. Also sets it for the empty service name, which stands for the whole
/// server and is what load balancers check.
async fn report(reporter: &HealthReporter, reads: bool, is_ready: bool) {
    for (service, serves) in [
        ("", is_ready),
        (SubmissionServer::<grpc::SubmissionService>::NAME, is_ready),
        (ReadingServer::<grpc::ReadingService>::NAME, reads),
        (ReceiptsServer::<receipts::ReceiptsService>::NAME, reads),
        (SharesServer::<shares::SharesService>::NAME, reads),
    ] {
        let status = if serves { ServingStatus::Serving } else { ServingStatus::NotServing };
        reporter.set_service_status(service, status).await;
    }
}

/// Middleware for every request: gives it an id, a time limit and a share of the memory quotas. An id supplied by the
/// client is ignored, because it would let anyone inject text into the server's log.
async fn admit(State(site): SiteState, request: Request, next: Next) -> Response {
    middleware::with_id(site.requests.next(), with_timeout(&site, request, next)).await
}

/// Fails a request if its response does not start in time, and records the request's metrics.
async fn with_timeout(site: &Site, request: Request, next: Next) -> Response {
    let route = request.extensions().get::<MatchedPath>().map_or("none", MatchedPath::as_str).to_owned();
    let grpc = is_grpc(&request);
    let started = Instant::now();
    let (request, clock) = start_request_clock(request);
    let limit = Duration::from_millis(site.limits.request_timeout_ms);
    let response = match clock.run(limit, metering::within_capacity(site, request, next)).await {
        Ok(response) => response,
        Err(_) if grpc => grpc_too_slow(),
        Err(_) => Problem::too_slow().into_response(),
    };
    let status = response.status().as_str().to_owned();
    metrics::counter!("tamga_public_requests_total", "route" => route.clone(), "status" => status).increment(1);
    metrics::histogram!("tamga_public_request_seconds", "route" => route).record(started.elapsed());
    response
}

/// Starts the clock for `request_timeout_ms`. It stands still while the request's body arrives, whose size each route
/// limits.
fn start_request_clock(request: Request) -> (Request, StallClock) {
    let traffic = Traffic::default();
    let clock = traffic.start_clock(usize::MAX);
    if request.body().is_end_stream() {
        return (request, clock);
    }
    let count = move |frame: &Frame<Bytes>| traffic.record(frame.data_ref().map_or(0, Bytes::len));
    (request.map(|body| Body::new(body.inspect_frame(count))), clock)
}

fn grpc_too_slow() -> Response {
    tonic::Status::deadline_exceeded("the node did not answer in time; retrying is safe").into_http()
}

fn is_grpc<B>(request: &Request<B>) -> bool {
    let content_type = request.headers().get(header::CONTENT_TYPE).map(HeaderValue::as_bytes);
    content_type.is_some_and(|value| value.starts_with(b"application/grpc"))
}

async fn no_such_route(site: Arc<Site>, request: Request) -> Response {
    if is_grpc(&request) {
        return tonic::Status::unimplemented("no such service or method; reflection lists those there are").into_http();
    }
    site::not_found(&site, request.headers(), request.uri().path())
}

async fn wrong_method(request: Request) -> Response {
    Problem::wrong_method(request.method()).into_response()
}

async fn index(State(site): SiteState) -> String {
    let trust = site.core.trust();
    format!(
        "A node of the ledger {}\nelection id (genesis digest): {}\n\n{}",
        trust.origin(),
        trust.election_id(),
        include_str!("index.txt")
    )
}

/// Parses the query parameters, rejecting repeated ones and any that are not in `known`.
fn parameters(uri: &Uri, known: &[&str]) -> Result<BTreeMap<String, String>, Problem> {
    let Query(pairs) = Query::<Vec<(String, String)>>::try_from_uri(uri)
        .map_err(|_| Problem::bad_parameter("The query string is malformed.".to_owned()))?;
    let mut found = BTreeMap::new();
    for (name, value) in pairs {
        if !known.contains(&name.as_str()) {
            let shown: String = name.chars().take(40).collect();
            return Err(Problem::bad_parameter(format!(
                "Unknown parameter {shown:?}. Allowed here: {}.",
                known.join(", ")
            )));
        }
        if found.insert(name.clone(), value).is_some() {
            return Err(Problem::bad_parameter(format!("The parameter {name:?} is given twice.")));
        }
    }
    Ok(found)
}

/// Parses a decimal number from a path or a query.
fn number(name: &str, text: &str) -> Result<u64, Problem> {
    let digits = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    text.parse().ok().filter(|_| digits).ok_or_else(|| {
        let shown: String = text.chars().take(40).collect();
        Problem::bad_value(name, format!("a decimal number, not {shown:?}"))
    })
}
