//! The registry's side of the protocol: its TLS listener, its settings and its shutdown.
//!
//! | module | purpose |
//! |---|---|
//! | `service` | decides whether a request is answered, and signs the attestation |
//! | `directory` | answers surname checks, and serves offline voter lists |
//! | `limit` | limits each device's requests and wrong guesses |
//! | `clock` | compares this instance's clock with the nodes' |
//! | `admin` | readiness and metrics |

mod admin;
mod clock;
mod directory;
mod limit;
mod service;

pub use clock::ClockCheck;
use tamga_ledger::kinds::Code;

use crate::kept_connection::{AGE_MAX, IDLE_MAX};
use crate::protocol::{MESSAGE_BYTES_MAX, PATH, STATUS_PATH, SURNAME_PATH, StatusResponse, VOTER_LIST_PATH};
use crate::voter_list_resume::omit_received;
use crate::{LocalRegistry, StationCard, TlsIdentity, VoterDirectory};
use admin::ServerMetrics;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, State};
use axum::http::header::CONNECTION;
use axum::http::{HeaderMap, HeaderValue};
use axum::middleware::map_response_with_state;
use axum::response::{IntoResponse as _, Response};
use axum::routing::post;
use axum::{Extension, Json, Router};
use service::{AttestationService, RegistryRefusal};
use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tamga_author::registry::{AttestationSigner, LedgerRegistry, RegistryAdapter, RevokedKeys};
use tamga_device::pin;
use tamga_ledger::ids::Digest;
use tamga_ledger::trust::Trust;
use tamga_platform::clock::Clock;
use tamga_platform::entropy::random_bytes;
use tamga_web::admin::AdminPort;
use tamga_web::tls::{ClientCertificate, TlsServer, TlsTimeouts};
use tokio::net::TcpListener;
use tokio::time::{Instant, sleep};
use zeroize::Zeroizing;

/// The default number of voters that one device may look up per minute. This is one every two seconds, which is faster
/// than a desk can serve voters.
pub const DEFAULT_REQUESTS_PER_MINUTE: NonZeroU32 = NonZeroU32::new(30).unwrap();
/// A station waits eight seconds for a response, so a slower handshake or shutdown would help nobody.
const TIMEOUTS: TlsTimeouts = TlsTimeouts {
    handshake: Duration::from_secs(8),
    connection: AGE_MAX.saturating_add(KEEP_MARGIN),
    drain: Duration::from_secs(8),
};
/// How much longer than a station this server keeps a connection, so that it does not close one that is being reused.
const KEEP_MARGIN: Duration = Duration::from_secs(10);
/// With more open connections than this, none is kept. They could all come from one mobile operator's address, and must
/// leave room below the limit for an address.
const KEPT_CONNECTIONS_MAX: usize = 768;
const COMPACT_METRICS_EVERY: Duration = Duration::from_secs(5);

/// Why the server cannot be created.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("registry_server")]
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
    cards: Option<BTreeMap<Digest, StationCard>>,
    tls: TlsServer,
    metrics: ServerMetrics,
    clock_check: ClockCheck,
    is_stopping: AtomicBool,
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
        server.service.is_strict = trust.election().real != Code::FALSE || server.cards.is_none();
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
        if trust.election().real != Code::FALSE {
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
            cards.map(|cards| cards.into_iter().map(|card| (card.tls_spki_sha256, card)).collect());
        let config = match &cards {
            Some(cards) => pin::mutual_server_config(cards.keys().copied().collect(), own.chain(), own.private_key()?)?,
            None => own.server_config()?,
        };
        let service = AttestationService {
            sealing_secret: Zeroizing::new(random_bytes(&*signer.entropy())),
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
        let tls = TlsServer::new(config, TIMEOUTS).with_idle_timeout(IDLE_MAX + KEEP_MARGIN);
        Ok(Self {
            service,
            cards,
            tls,
            metrics: ServerMetrics::new(),
            clock_check: ClockCheck::default(),
            is_stopping: AtomicBool::new(false),
        })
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

    /// Makes the server report that it is not ready while `check` finds its clock wrong. The caller keeps the check up
    /// to date.
    #[must_use]
    pub fn with_clock_check(mut self, check: ClockCheck) -> Self {
        self.clock_check = check;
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
        let server = Arc::new(self);
        let _admin = admin.map(|admin| AdminPort::spawn(admin, Arc::<Self>::clone(&server)));
        let router = Router::new()
            .route(PATH, post(attest::<A>))
            .route(SURNAME_PATH, post(check_surname::<A>))
            .route(VOTER_LIST_PATH, post(send_voter_list::<A>))
            .route(STATUS_PATH, post(report_status::<A>))
            .layer(DefaultBodyLimit::max(MESSAGE_BYTES_MAX))
            .layer(map_response_with_state(Arc::clone(&server), close_if_crowded::<A>))
            .with_state(Arc::clone(&server));
        let compact_metrics = async {
            loop {
                sleep(COMPACT_METRICS_EVERY).await;
                server.metrics.compact();
            }
        };
        let stopping = async {
            tokio::select! {
                () = compact_metrics => {}
                () = stop => {}
            }
            server.is_stopping.store(true, Ordering::Relaxed);
        };
        server.tls.serve_until(listener, router, stopping).await;
    }

    /// Returns the card that matches the client's TLS key, or `None` if the server has no list of cards.
    fn find_card(&self, client: &ClientCertificate) -> Result<Option<&StationCard>, RegistryRefusal> {
        let Some(cards) = &self.cards else { return Ok(None) };
        let presented = client.0.as_ref().and_then(pin::spki_sha256_of);
        presented.and_then(|key| cards.get(&key)).map(Some).ok_or(RegistryRefusal::UnknownDevice)
    }
}

async fn close_if_crowded<A: RegistryAdapter + 'static>(
    State(server): State<Arc<RegistryServer<A>>>,
    mut response: Response,
) -> Response {
    if server.tls.connections() > KEPT_CONNECTIONS_MAX {
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    }
    response
}

async fn attest<A: RegistryAdapter + 'static>(
    State(server): State<Arc<RegistryServer<A>>>,
    Extension(client): Extension<ClientCertificate>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, RegistryRefusal> {
    let started = Instant::now();
    let answer = server.service.answer(server.find_card(&client)?, &headers, &body).await;
    let outcome = match &answer {
        Ok(reply) if reply.voter.is_some() => "attested",
        Ok(_) => "not_listed",
        Err(rejection) => rejection.label(),
    };
    server.metrics.record_request(outcome, started.elapsed());
    Ok(answer.into_response())
}

async fn check_surname<A: RegistryAdapter + 'static>(
    State(server): State<Arc<RegistryServer<A>>>,
    Extension(client): Extension<ClientCertificate>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, RegistryRefusal> {
    let answer = server.service.check_surname(server.find_card(&client)?, &headers, &body);
    let outcome = answer.as_ref().map_or_else(|error| error.label(), |reply| reply.result.name());
    server.metrics.record_surname_check(outcome);
    Ok(answer.into_response())
}

async fn send_voter_list<A: RegistryAdapter + 'static>(
    State(server): State<Arc<RegistryServer<A>>>,
    Extension(client): Extension<ClientCertificate>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<(HeaderMap, Vec<u8>), RegistryRefusal> {
    let file = server.service.seal_voter_list(server.find_card(&client)?, &body).await?;
    Ok(omit_received(&headers, file))
}

/// Tells a station that works offline whether this instance could attest its voters.
async fn report_status<A: RegistryAdapter + 'static>(
    State(server): State<Arc<RegistryServer<A>>>,
    _body: Bytes,
) -> Result<Json<StatusResponse>, RegistryRefusal> {
    server.check_attesting().map_err(|_| RegistryRefusal::Unavailable)?;
    Ok(Json(StatusResponse { registry: server.service.signer.key_id() }))
}
