//! The registry's side of the connection: its TLS listener, its limits and its shutdown.

use super::admin::{self, ServerMetrics};
use super::service::AttestationService;
use super::{MESSAGE_BYTES_MAX, PATH, SURNAME_PATH, TlsIdentity, VOTER_LIST_PATH};
use crate::{LocalRegistry, RevokedKeys, StationCard, VoterDirectory};
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, State};
use axum::http::HeaderMap;
use axum::response::{IntoResponse as _, Response};
use axum::routing::post;
use axum::{Extension, Router};
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto::Builder;
use hyper_util::service::TowerToHyperService;
use rustls::ServerConfig;
use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tamga_author::registry::{AttestationSigner, LedgerRegistry, RegistryAdapter};
use tamga_device::pin;
use tamga_ledger::ids::Digest;
use tamga_ledger::trust::Trust;
use tamga_platform::clock::Clock;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout};
use tokio_rustls::TlsAcceptor;

/// The default number of voters that one device may look up per minute. This is one every two seconds, which is faster
/// than a desk can serve voters.
pub const DEFAULT_REQUESTS_PER_MINUTE: NonZeroU32 = NonZeroU32::new(30).unwrap();
/// The maximum number of concurrent connections.
const CONNECTIONS_MAX: u32 = 2_048;
/// How long one connection may last.
const CONNECTION_WITHIN: Duration = Duration::from_secs(30);
/// How long a station waits for the registry's response. The server also uses it as the timeout for TLS handshakes, and
/// for draining connections at shutdown.
const STATION_TIMEOUT: Duration = Duration::from_secs(8);
/// The maximum size of a request's headers.
const HEADER_BYTES_MAX: usize = 16 << 10;
const COMPACT_METRICS_EVERY: Duration = Duration::from_secs(5);

/// Why the server cannot be created.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("registry_server")]
#[non_exhaustive]
pub enum ServerError {
    /// The election is not a rehearsal, so the server must be created with [`RegistryServer::from_ledger`].
    #[error("this is a real election: its registry must follow the ledger")]
    RealElection,
    /// The server's TLS key is unusable.
    #[error("the TLS key cannot be used: {0}")]
    Tls(#[from] rustls::Error),
    /// The metrics could not be set up.
    #[error("{0}")]
    Metrics(String),
}

/// A server that issues attestations to devices.
pub struct RegistryServer<A> {
    service: AttestationService<A>,
    /// The devices' cards, keyed by TLS key digest, or `None` if the ledger alone decides which devices may send
    /// requests.
    cards: Option<BTreeMap<Digest, Arc<StationCard>>>,
    tls: TlsAcceptor,
    metrics: ServerMetrics,
}

/// The state that a server's connections and its admin port share.
pub(super) struct RunningServer<A> {
    pub(super) service: AttestationService<A>,
    pub(super) metrics: ServerMetrics,
    pub(super) is_stopping: AtomicBool,
    cards: Option<BTreeMap<Digest, Arc<StationCard>>>,
    tls: TlsAcceptor,
    permits: Arc<Semaphore>,
}

impl RegistryServer<LedgerRegistry> {
    /// Creates a server for a real election or a rehearsal. The caller must keep `registry` up to date with
    /// [`LedgerRegistry::update`].
    ///
    /// The server answers signed requests from devices that are registered in the ledger. If `cards` is not empty, only
    /// the devices on those cards can connect. In a rehearsal, such devices need not be registered or sign their
    /// requests.
    ///
    /// # Errors
    /// [`ServerError`] if the TLS key is unusable.
    pub fn from_ledger(
        trust: &Trust,
        registry: LedgerRegistry,
        signer: AttestationSigner,
        cards: Vec<StationCard>,
        own: &TlsIdentity,
    ) -> Result<Self, ServerError> {
        let cards = (!cards.is_empty()).then_some(cards);
        let mut server = Self::with_parts(registry.clone(), signer, registry.clock(), cards, own)?;
        server.service.is_strict = trust.election().real != 0 || server.cards.is_none();
        server.service.ledger = Some(registry);
        Ok(server)
    }
}

impl<A: RegistryAdapter + 'static> RegistryServer<A> {
    /// Creates a rehearsal server that serves only the given devices and does not consult the ledger.
    ///
    /// # Errors
    /// [`ServerError`] if the election is not a rehearsal or the TLS key is unusable.
    pub fn new(
        trust: &Trust,
        registry: LocalRegistry<A>,
        cards: Vec<StationCard>,
        own: &TlsIdentity,
    ) -> Result<Self, ServerError> {
        if trust.election().real != 0 {
            return Err(ServerError::RealElection);
        }
        Self::with_parts(registry.voters, registry.registry.into_signer(), registry.clock, Some(cards), own)
    }

    fn with_parts(
        voters: A,
        signer: AttestationSigner,
        clock: Arc<dyn Clock>,
        cards: Option<Vec<StationCard>>,
        own: &TlsIdentity,
    ) -> Result<Self, ServerError> {
        let cards: Option<BTreeMap<_, _>> =
            cards.map(|cards| cards.into_iter().map(|card| (card.tls_spki_sha256, Arc::new(card))).collect());
        let mut config = match &cards {
            Some(cards) => pin::mutual_server_config(cards.keys().copied().collect(), own.chain(), own.private_key()?)?,
            None => ServerConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()))
                .with_protocol_versions(&[&rustls::version::TLS13])?
                .with_no_client_auth()
                .with_single_cert(own.chain(), own.private_key()?)?,
        };
        // With thousands of stations, a session would leave the cache before its station returns.
        config.send_tls13_tickets = 0;
        let service = AttestationService {
            voters,
            signer,
            clock,
            ledger: None,
            revoked: RevokedKeys::default(),
            is_strict: false,
            requires_signatures: false,
            requests_per_minute: DEFAULT_REQUESTS_PER_MINUTE,
            budgets: Mutex::default(),
            directory: None,
            guesses: Mutex::default(),
        };
        Ok(Self { service, cards, tls: TlsAcceptor::from(Arc::new(config)), metrics: ServerMetrics::new()? })
    }

    /// Refuses devices whose record key is in this set. The caller keeps it up to date with [`RevokedKeys::update`].
    #[must_use]
    pub fn with_revoked_keys(mut self, revoked: RevokedKeys) -> Self {
        self.service.revoked = revoked;
        self
    }

    /// Sets whether unsigned requests are refused. Only a rehearsal server with a list of device cards can accept
    /// unsigned requests, so other servers ignore this setting. Requests with an invalid signature are always refused.
    #[must_use]
    pub const fn with_signatures_required(mut self, required: bool) -> Self {
        self.service.requires_signatures = required;
        self
    }

    /// Limits each device to this many requests per minute instead of [`DEFAULT_REQUESTS_PER_MINUTE`].
    #[must_use]
    pub const fn with_requests_per_minute(mut self, limit: NonZeroU32) -> Self {
        self.service.requests_per_minute = limit;
        self
    }

    /// Lets registered devices download their station's offline voter list, and check surnames.
    #[must_use]
    pub fn with_directory(mut self, directory: VoterDirectory) -> Self {
        self.service.directory = Some(Arc::new(directory));
        self
    }

    /// Serves requests until the program ends.
    pub async fn serve(self, listener: TcpListener) {
        self.serve_until(listener, None, std::future::pending()).await;
    }

    /// Serves requests until `stop` completes, then closes the listener and lets open connections finish.
    ///
    /// `admin` serves `/healthz`, `/readyz` and `/metrics` without authentication, so bind it to loopback.
    pub async fn serve_until(self, listener: TcpListener, admin: Option<TcpListener>, stop: impl Future<Output = ()>) {
        let Self { service, cards, tls, metrics } = self;
        let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX as usize));
        let server =
            Arc::new(RunningServer { service, metrics, is_stopping: AtomicBool::new(false), cards, tls, permits });
        let admin =
            admin.map(|admin| tokio::spawn(axum::serve(admin, admin::router(Arc::clone(&server))).into_future()));
        let compact_metrics = async {
            loop {
                sleep(COMPACT_METRICS_EVERY).await;
                server.metrics.compact();
            }
        };
        tokio::select! {
            () = accept_connections(listener, &server) => {}
            () = compact_metrics => {}
            () = stop => {}
        }
        server.is_stopping.store(true, Ordering::Relaxed);
        let _ = timeout(STATION_TIMEOUT, server.permits.acquire_many(CONNECTIONS_MAX)).await;
        if let Some(admin) = admin {
            admin.abort();
        }
    }
}

impl<A> RunningServer<A> {
    pub(super) fn connections(&self) -> usize {
        CONNECTIONS_MAX as usize - self.permits.available_permits()
    }
}

async fn accept_connections<A: RegistryAdapter + 'static>(listener: TcpListener, server: &Arc<RunningServer<A>>) {
    let router = Router::new()
        .route(PATH, post(attest::<A>))
        .route(SURNAME_PATH, post(check_surname::<A>))
        .route(VOTER_LIST_PATH, post(send_voter_list::<A>))
        .layer(DefaultBodyLimit::max(MESSAGE_BYTES_MAX))
        .with_state(Arc::clone(server));
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            // Too many open files, for example.
            sleep(Duration::from_millis(100)).await;
            continue;
        };
        // The semaphore is never closed.
        let Ok(permit) = Arc::clone(&server.permits).acquire_owned().await else { return };
        let server = Arc::clone(server);
        let router = router.clone();
        tokio::spawn(async move {
            // A client that disconnects or is unknown is not a server error.
            let _ = timeout(CONNECTION_WITHIN, serve_connection(&server, stream, router)).await;
            drop(permit);
        });
    }
}

async fn serve_connection<A>(server: &RunningServer<A>, stream: TcpStream, router: Router) -> Option<()> {
    stream.set_nodelay(true).ok()?;
    let stream = timeout(STATION_TIMEOUT, server.tls.accept(stream)).await.ok()?.ok()?;
    let card = match &server.cards {
        Some(cards) => {
            let presented = stream.get_ref().1.peer_certificates()?.first().and_then(pin::spki_sha256_of)?;
            Some(Arc::clone(cards.get(&presented)?))
        }
        None => None,
    };
    let service = TowerToHyperService::new(router.layer(Extension(card)));
    let mut builder = Builder::new(TokioExecutor::new()).http1_only();
    builder.http1().max_buf_size(HEADER_BYTES_MAX);
    builder.serve_connection(TokioIo::new(stream), service).await.ok()
}

async fn attest<A: RegistryAdapter + 'static>(
    State(server): State<Arc<RunningServer<A>>>,
    Extension(card): Extension<Option<Arc<StationCard>>>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let started = Instant::now();
    let answer = server.service.answer(card.as_deref(), &headers, &body).await;
    let outcome = match &answer {
        Ok(reply) if reply.voter.is_some() => "attested",
        Ok(_) => "not_listed",
        Err(rejection) => rejection.label(),
    };
    server.metrics.record_request(outcome, started.elapsed());
    answer.into_response()
}

async fn check_surname<A: RegistryAdapter + 'static>(
    State(server): State<Arc<RunningServer<A>>>,
    Extension(card): Extension<Option<Arc<StationCard>>>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let answer = server.service.check_surname(card.as_deref(), &headers, &body);
    server
        .metrics
        .record_surname_check(answer.as_ref().map_or_else(|error| error.label(), |reply| reply.result.name()));
    answer.into_response()
}

async fn send_voter_list<A: RegistryAdapter + 'static>(
    State(server): State<Arc<RunningServer<A>>>,
    Extension(card): Extension<Option<Arc<StationCard>>>,
    body: Bytes,
) -> Response {
    server.service.seal_voter_list(card.as_deref(), &body).await.into_response()
}
