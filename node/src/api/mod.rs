//! The public interface: HTTP for readers, gRPC for programs, on one port.
//!
//! | file | serves |
//! |---|---|
//! | `checkpoint` | `/checkpoint`, `/api/v1/checkpoint`, `/api/v1/genesis` |
//! | `archive` | `/checkpoints/{size}`, `/api/v1/checkpoints`, `/history` |
//! | `tiles` | `/tile/…`, `/blake3/tile/…`, `/tile/entries/…`, `/tile/confidential/…` (C2SP tlog-tiles) |
//! | `bundles` | entry bundles: cached if small, streamed if large |
//! | `tables` | `/{lang}/tables/{file}`: each table is built once and shared |
//! | `tile_cache` | tiles in memory, for those addresses and for proofs |
//! | `fast_path` | some of those at once, before the router |
//! | `entries` | `/api/v1/records/{id}`, `/api/v1/entries/{index}` |
//! | `proofs` | `/api/v1/proofs/…`, `/api/v1/receipts/{leaf}` |
//! | `figures` | `/api/v1/turnout`, `/api/v1/results`, `/api/v1/units/{station}` |
//! | `custody` | `/api/v1/custody/…`: equipment |
//! | `decisions` | `/api/v1/acts`, `/api/v1/cases`, `/api/v1/tables` |
//! | `catalogue` | the definition, stations, lists of records (`tamga_site::record_index`) |
//! | `admitted` | `/api/v1/admitted`, `/admitted/…`: was I identified, asked without saying who I am |
//! | `inquiry` | `POST /api/v1/inquiries`: the signed question of a registry or a device about one voter |
//! | `drafts` | `POST /api/v1/authors/{key}/drafts`: a number for a draft, and what the ledger would say of it |
//! | `events` | `/api/v1/events`: checkpoints, turnout and protocols as they come |
//! | `changes` | `/api/v1/changes`: what is new since a moment of the day |
//! | `address` | the site's public address, for QR codes and commands |
//! | `openapi` | `/api/openapi.json`, and the table of routes it is checked against |
//! | `middleware` | request ids, budgets, tags: what all answers have in common |
//! | `capacity`, `quota`, `metering` | limits on the memory and threads that readers use at once |
//! | `caching` | keeps made-up addresses out of shared caches |
//! | [`peer`] | the gRPC service for the other nodes |
//! | `grpc` | the gRPC services for authors and readers |
//! | `submit` | their call `Submit`, past the router |
//! | `receipts` | the gRPC service for devices that need many receipts at once |
//! | `problem` | every error, as RFC 9457 says |
//!
//! Invariants: nothing beyond the latest published checkpoint is served; confidential bodies only once it covers the
//! Voting seal, and of class V only; what goes wrong inside is told to the operator, not to the caller.

pub(crate) mod address;
mod admitted;
mod archive;
mod bundles;
mod caching;
mod capacity;
mod catalogue;
mod changes;
mod checkpoint;
mod custody;
mod decisions;
mod drafts;
mod entries;
mod events;
mod fast_path;
mod figures;
mod grpc;
mod inquiry;
mod metering;
pub(crate) mod middleware;
mod openapi;
pub mod peer;
pub(crate) mod problem;
mod proofs;
mod quota;
mod receipts;
pub(crate) mod submit;
pub(crate) mod tables;
mod tile_cache;
pub(crate) mod tiles;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::{MatchedPath, Query, Request, State};
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use http::{HeaderValue, Method, Uri, header};
use tamga_ledger::ids::RecordId;
use tamga_ledger::receipt::Receipt;
use tamga_ledger::store::StoreError;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_platform::blocking::{Blocking, BlockingExt as _};
use tamga_platform::clock::Clock;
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
use crate::core::{Core, Published, ReceiptError};
use crate::proto::DESCRIPTORS;
use crate::proto::reading_server::ReadingServer;
use crate::proto::receipts_server::ReceiptsServer;
use crate::proto::submission_server::SubmissionServer;
use crate::server::{Caller, Stop};
use problem::Problem;
use tamga_site::moments::Moments;
use tamga_site::record_index::RecordIndex;

/// Longest gRPC message from outside: a submission (about 75 KiB) with room for its frame.
const REQUEST_BYTES_MAX: usize = 128 * 1024;
/// Longest gRPC message of a reader: 256 record ids, or an address.
const READ_REQUEST_BYTES_MAX: usize = 16 * 1024;
/// How often gRPC's health is brought up to date.
const HEALTH_EVERY: Duration = Duration::from_secs(1);

/// What the handlers stand on.
#[derive(Debug)]
pub struct Site {
    pub(crate) core: Arc<Core>,
    blocking: Arc<dyn Blocking>,
    pub(crate) clock: Arc<dyn Clock>,
    limits: Limits,
    stop: Stop,
    pub(crate) record_index: Arc<RecordIndex>,
    /// Changes whenever the lists have grown: how many entries they cover.
    covered: watch::Sender<u64>,
    pub(crate) moments: Arc<Moments>,
    /// The same, as the pages see it.
    pub(crate) pages: Arc<tamga_site::Site>,
    requests: middleware::Requests,
    budgets: middleware::Budgets,
    /// A second account of each address, for the gRPC calls of polling devices, which may share it with readers.
    device_budgets: middleware::Budgets,
    capacity: capacity::Capacity,
    address: Option<PublicAddress>,
    admitted: admitted::Admitted,
    tile_cache: Arc<tile_cache::TileCache>,
    bundles: bundles::BundleCache,
    tables: tables::TableCache,
}

pub(crate) type SiteState = State<Arc<Site>>;

impl Site {
    /// The public side of a core, with a task that keeps its lists. `stop` ends it, and answers that would go on for ever.
    #[must_use]
    pub fn new(
        core: Arc<Core>,
        blocking: Arc<dyn Blocking>,
        clock: Arc<dyn Clock>,
        limits: Limits,
        stop: Stop,
    ) -> Arc<Self> {
        Self::with_address(core, blocking, clock, limits, stop, None)
    }

    /// Like [`new`](Self::new), with the address that pages show in QR codes and commands. Without one they show the
    /// address of each request, and shared caches may not store them.
    #[must_use]
    pub fn with_address(
        core: Arc<Core>,
        blocking: Arc<dyn Blocking>,
        clock: Arc<dyn Clock>,
        limits: Limits,
        stop: Stop,
        address: Option<PublicAddress>,
    ) -> Arc<Self> {
        let budgets = middleware::Budgets::new(limits.cost_per_second, limits.cost_burst);
        let device_budgets = middleware::Budgets::new(limits.cost_per_second, limits.cost_burst);
        let capacity = capacity::Capacity::new(&blocking, limits.cost_per_second > 0);
        let (record_index, moments) = (Arc::<RecordIndex>::default(), Arc::new(Moments::new(core.past())));
        let requests = middleware::Requests::default();
        let tile_cache = Arc::default();
        let pages = Arc::new(tamga_site::Site {
            core: Arc::clone(&core) as Arc<dyn tamga_site::Ledger>,
            record_index: Arc::clone(&record_index),
            moments: Arc::clone(&moments),
            is_mirror: false,
        });
        let site = Arc::new(Self {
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
            admitted: admitted::Admitted::default(),
            tile_cache,
            bundles: bundles::BundleCache::default(),
            tables: tables::TableCache::default(),
        });
        // A record that makes them panic costs the lists of records, on all nodes alike, and no node.
        let lists = Arc::clone(&site);
        site.core.supervisor().side("site lists", &site.stop, move || Arc::clone(&lists).keep_lists());
        site
    }

    /// A node that has read damage in its ledger serves nothing out of it until it is repaired.
    pub(crate) fn serves(&self) -> Result<(), Problem> {
        if self.core.is_damaged() { Err(Problem::damaged()) } else { Ok(()) }
    }

    /// The leaf of a record. A node whose read has failed does not say that there is no such record.
    fn lookup(&self, id: &RecordId) -> Result<LeafIndex, Problem> {
        self.core.lookup(id).ok_or_else(|| self.serves().err().unwrap_or_else(Problem::no_such_record))
    }

    /// The latest published checkpoint.
    pub(crate) fn published(&self) -> Result<Arc<Published>, Problem> {
        self.serves()?;
        self.core.published().borrow().clone().ok_or_else(Problem::nothing_published)
    }

    fn published_size(&self) -> Result<TreeSize, Problem> {
        Ok(self.published()?.checkpoint.size)
    }

    /// Whether the lists have come up to a checkpoint. To be asked before something is looked for.
    fn has_read(&self, published: &Published) -> bool {
        self.record_index.now().has_read(published.checkpoint.size)
    }

    /// Runs a short read of the ledger on one of the readers' blocking threads.
    pub(crate) async fn read<T: Send + 'static>(&self, work: impl FnOnce(&Core) -> T + Send + 'static) -> T {
        let core = Arc::clone(&self.core);
        self.capacity.reader_threads.run(move || work(&core)).await
    }

    /// Waits up to `wait` for a checkpoint that covers the leaf, then builds its receipt on one of `threads`.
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

    /// Returns what was published at a kept moment, by its size. Loading one from disk is a heavy job.
    pub(crate) async fn moment(&self, size: u64, caller: Option<Caller>) -> Result<Option<Arc<Published>>, Problem> {
        if let Some(loaded) = self.moments.loaded(size) {
            return Ok(Some(loaded));
        }
        let pages = Arc::clone(&self.pages);
        Ok(self.capacity.heavy_turn(caller).await?.run(move || pages.moment(size)).await)
    }

    /// Follows the published checkpoint until the node stops.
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
                    // The ledger's own checks stop the node if its files are damaged; lists only stay behind.
                    Err(error) => tracing::warn!(%error, "the lists of published records cannot be continued now"),
                }
            }
            tokio::select! {
                changed = published.changed() => if changed.is_err() { return },
                () = self.stop.stopped() => return,
            }
        }
    }

    /// One step towards `published`, and whether there is more; and the size at which the lists were last saved. They
    /// begin with their file when that size is not known yet. Blocks.
    fn advance_lists(&self, published: TreeSize, saved: Option<u64>) -> (Result<bool, StoreError>, u64) {
        let ((disk, path, every), store, lists) = (self.core.lists_file(), self.core.store(), &self.record_index);
        let saved = saved.unwrap_or_else(|| {
            lists.load(disk, &path, store, published);
            lists.now().size()
        });
        let (advanced, size) = (lists.advance(store, published), lists.now().size());
        if size.saturating_sub(saved) < every {
            return (advanced, saved);
        }
        if let Err(error) = lists.save(disk, &path, store) {
            tracing::warn!(%error, "the lists of published records are not saved; after a start they come later");
        }
        (advanced, size)
    }

    /// How long a caller may wait who asked for `wait_ms`; 0 leaves it to the node.
    fn wait(&self, wait_ms: u32) -> Option<Duration> {
        (wait_ms > 0).then(|| Duration::from_millis(u64::from(wait_ms.min(self.limits.wait_ms_max))))
    }
}

/// Answers that need neither the router nor a thread that may block.
pub(crate) fn quick(site: &Arc<Site>) -> Arc<fast_path::FastPath> {
    Arc::new(fast_path::FastPath::new(Arc::clone(site)))
}

/// Everything on the public port.
pub fn router(site: &Arc<Site>) -> Router {
    let reading = CorsLayer::new()
        .allow_origin(Any)
        .allow_methods([Method::GET, Method::HEAD])
        .allow_headers([header::ACCEPT, header::IF_NONE_MATCH])
        .expose_headers(Any)
        // Every origin gets the same answer: a cache need not keep one for each.
        .vary(Vary::list([]))
        .max_age(Duration::from_secs(86_400));
    let mut pages = Router::new().route("/api/", get(index));
    for (path, route) in openapi::routes().into_iter().chain(crate::site::routes()) {
        pages = pages.route(path, route);
    }
    let pages = pages
        // Before the layers: a browser's preflight (OPTIONS) is no method that a route has, and CORS has to see it.
        .method_not_allowed_fallback(wrong_method)
        .layer(from_fn_with_state(Arc::clone(site), middleware::within_budget))
        .layer(from_fn(caching::uncached_if_made_up))
        .layer(CompressionLayer::new().compress_when(worth_compressing()))
        .layer(reading)
        .with_state(Arc::clone(site));
    let lost = Arc::clone(site);
    services(site)
        .merge(pages)
        .fallback(async move |request: Request| no_such_route(lost, request).await)
        .method_not_allowed_fallback(wrong_method)
        .layer(from_fn_with_state(Arc::clone(site), metering::within_capacity))
        .layer(from_fn_with_state(Arc::clone(site), bounded))
        .layer(from_fn_with_state(Arc::clone(site), middleware::identified))
}

/// Texts. Hashes and signed bytes do not become smaller, and what tiles look like on the wire is C2SP's.
fn worth_compressing() -> impl Predicate {
    DefaultPredicate::new()
        .and(NotForContentType::const_new("application/octet-stream"))
        .and(NotForContentType::const_new("application/cbor"))
        // Tables are compressed once, when they are built.
        .and(NotForContentType::const_new("text/csv"))
        .and(NotForContentType::const_new("application/vnd.openxmlformats"))
}

fn submission_service(site: &Arc<Site>) -> SubmissionServer<grpc::SubmissionService> {
    SubmissionServer::new(grpc::SubmissionService::new(Arc::clone(site))).max_decoding_message_size(REQUEST_BYTES_MAX)
}

fn services(site: &Arc<Site>) -> Router {
    let reading = ReadingServer::new(grpc::ReadingService::new(Arc::clone(site)))
        .max_decoding_message_size(READ_REQUEST_BYTES_MAX);
    let receipts = ReceiptsServer::new(receipts::ReceiptsService::new(Arc::clone(site)))
        .max_decoding_message_size(READ_REQUEST_BYTES_MAX);
    let health = tonic_health::server::HealthService::from_health_reporter(health(site));
    let mut routes = Routes::new(submission_service(site)).add_service(reading).add_service(receipts).add_service(
        tonic_health::pb::health_server::HealthServer::new(health).max_decoding_message_size(READ_REQUEST_BYTES_MAX),
    );
    let reflection = tonic_reflection::server::Builder::configure()
        .register_encoded_file_descriptor_set(DESCRIPTORS)
        .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
        .build_v1();
    match reflection {
        Ok(reflection) => routes = routes.add_service(reflection.max_decoding_message_size(READ_REQUEST_BYTES_MAX)),
        Err(error) => tracing::error!(%error, "gRPC reflection is not available"),
    }
    std::mem::take(routes.axum_router_mut())
}

/// Reports gRPC health. Reading is served until the node leaves, has to stop, or finds its ledger damaged. Submission
/// and the server as a whole are served only while the node is also ready.
fn health(site: &Arc<Site>) -> HealthReporter {
    let reporter = HealthReporter::new();
    let (site, after, stopped) = (Arc::clone(site), reporter.clone(), site.stop.stopped());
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

/// Of each service, and of the nameless one: that stands for the whole server, and balancers ask for it.
async fn report(reporter: &HealthReporter, reads: bool, is_ready: bool) {
    for (service, serves) in [
        ("", is_ready),
        (SubmissionServer::<grpc::SubmissionService>::NAME, is_ready),
        (ReadingServer::<grpc::ReadingService>::NAME, reads),
        (ReceiptsServer::<receipts::ReceiptsService>::NAME, reads),
    ] {
        let status = if serves { ServingStatus::Serving } else { ServingStatus::NotServing };
        reporter.set_service_status(service, status).await;
    }
}

/// Bounds the time until an answer begins, and counts.
async fn bounded(State(site): SiteState, request: Request, next: Next) -> Response {
    let route = request.extensions().get::<MatchedPath>().map_or("none", MatchedPath::as_str).to_owned();
    let grpc = is_grpc(&request);
    let started = Instant::now();
    let limit = Duration::from_millis(site.limits.request_timeout_ms);
    let response = match tokio::time::timeout(limit, next.run(request)).await {
        Ok(response) => response,
        Err(_) if grpc => grpc_too_slow(),
        Err(_) => Problem::too_slow().into_response(),
    };
    let status = response.status().as_str().to_owned();
    metrics::counter!("tamga_public_requests_total", "route" => route.clone(), "status" => status).increment(1);
    metrics::histogram!("tamga_public_request_seconds", "route" => route).record(started.elapsed());
    response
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
    crate::site::lost(&site, request.headers(), request.uri().path())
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

/// The query's parameters; each may stand once, and only those in `known`.
fn parameters(uri: &Uri, known: &[&str]) -> Result<BTreeMap<String, String>, Problem> {
    let Query(pairs) = Query::<Vec<(String, String)>>::try_from_uri(uri)
        .map_err(|_| Problem::bad_parameter("the query string cannot be read".to_owned()))?;
    let mut found = BTreeMap::new();
    for (name, value) in pairs {
        if !known.contains(&name.as_str()) {
            let shown: String = name.chars().take(40).collect();
            return Err(Problem::bad_parameter(format!("unknown parameter {shown:?}; known: {}", known.join(", "))));
        }
        if found.insert(name.clone(), value).is_some() {
            return Err(Problem::bad_parameter(format!("parameter {name:?} stands twice")));
        }
    }
    Ok(found)
}

/// A decimal number out of a path or a query.
fn number(name: &str, text: &str) -> Result<u64, Problem> {
    let digits = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    text.parse().ok().filter(|_| digits).ok_or_else(|| {
        let shown: String = text.chars().take(40).collect();
        Problem::bad_parameter(format!("{name} is a decimal number, not {shown:?}"))
    })
}
