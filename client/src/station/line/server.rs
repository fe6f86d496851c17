//! The registry's side of the connection, for rehearsals. It signs attestations from an imported roll, and only known
//! devices can complete its TLS handshake.

use super::limit::RequestBudget;
use super::signature::{SignatureStatus, TIME_HEADER, check_request};
use super::{MESSAGE_BYTES_MAX, PATH, Question, REVOKED, Reply, TlsIdentity, Voter};
use crate::registry::{PersonalNumber, RegistryAdapter};
use crate::station::{Asking, LocalRegistry, RevokedKeys, StationCard};
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::post;
use axum::{Extension, Json, Router};
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto::Builder;
use hyper_util::service::TowerToHyperService;
use rustls::ServerConfig;
use std::num::NonZeroU32;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tamga_device::pin;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::record::UnitId;
use tamga_ledger::trust::Trust;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;

/// How many voters one device may look up per minute by default: one every two seconds, more than a desk can serve.
pub const DEFAULT_REQUESTS_PER_MINUTE: NonZeroU32 = NonZeroU32::new(30).unwrap();
/// The maximum number of concurrent connections.
const CONNECTIONS_MAX: usize = 1_024;
/// How long one connection may last.
const CONNECTION_WITHIN: Duration = Duration::from_secs(30);

/// Why the server cannot be created.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ServerError {
    /// The election is real, and this server is only for rehearsals.
    #[error("this is a real election: its attestations come from the national register and not from this program")]
    RealElection,
    /// The server's TLS key is unusable.
    #[error("the TLS key cannot be used: {0}")]
    Tls(#[from] rustls::Error),
}

/// A server that issues attestations to the devices whose cards it was given.
pub struct RegistryServer<A> {
    service: Service<A>,
    devices: Arc<Vec<Arc<KnownDevice>>>,
    tls: TlsAcceptor,
}

/// The registry and the conditions under which it answers.
struct Service<A> {
    registry: LocalRegistry<A>,
    election: ElectionId,
    revoked: RevokedKeys,
    requires_signatures: bool,
    requests_per_minute: NonZeroU32,
}

struct KnownDevice {
    card: StationCard,
    signed_budget: Mutex<RequestBudget>,
    /// Separate, so that someone who has copied only the TLS key cannot use up the budget of a station that signs.
    unsigned_budget: Mutex<RequestBudget>,
}

impl<A: RegistryAdapter + 'static> RegistryServer<A> {
    /// Creates a server for these devices.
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
        let known = cards.iter().map(|card| card.tls_spki_sha256).collect();
        let config: ServerConfig = pin::mutual_server_config(known, own.chain(), own.private_key()?)?;
        let service = Service {
            registry,
            election: *trust.election_id(),
            revoked: RevokedKeys::default(),
            requires_signatures: false,
            requests_per_minute: DEFAULT_REQUESTS_PER_MINUTE,
        };
        let device =
            |card| Arc::new(KnownDevice { card, signed_budget: Mutex::default(), unsigned_budget: Mutex::default() });
        let devices = Arc::new(cards.into_iter().map(device).collect());
        Ok(Self { service, devices, tls: TlsAcceptor::from(Arc::new(config)) })
    }

    /// Refuses devices whose record key is in this set. The caller keeps it up to date with [`RevokedKeys::update`].
    #[must_use]
    pub fn with_revoked_keys(mut self, revoked: RevokedKeys) -> Self {
        self.service.revoked = revoked;
        self
    }

    /// Sets whether unsigned requests are refused. By default they are answered; an invalid signature never is.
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

    /// Serves requests until the program ends.
    pub async fn serve(self, listener: TcpListener) {
        let router = Router::new()
            .route(PATH, post(attest::<A>))
            .layer(DefaultBodyLimit::max(MESSAGE_BYTES_MAX))
            .with_state(Arc::new(self.service));
        let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX));
        loop {
            // The semaphore is never closed.
            let Ok(permit) = Arc::clone(&permits).acquire_owned().await else { return };
            let Ok((stream, _)) = listener.accept().await else {
                // Too many open files, for example.
                sleep(Duration::from_millis(100)).await;
                continue;
            };
            let tls = self.tls.clone();
            let devices = Arc::clone(&self.devices);
            let router = router.clone();
            tokio::spawn(async move {
                // A client that disconnects or is unknown is not a server error.
                let _ = timeout(CONNECTION_WITHIN, answer(tls, stream, &devices, router)).await;
                drop(permit);
            });
        }
    }
}

/// Serves one connection, identifying the device by its TLS key.
async fn answer(tls: TlsAcceptor, stream: TcpStream, devices: &[Arc<KnownDevice>], router: Router) -> Option<()> {
    let stream = tls.accept(stream).await.ok()?;
    let shown = stream.get_ref().1.peer_certificates()?.first().and_then(pin::spki_sha256_of)?;
    let device = devices.iter().find(|device| device.card.tls_spki_sha256 == shown)?;
    let service = TowerToHyperService::new(router.layer(Extension(Arc::clone(device))));
    Builder::new(TokioExecutor::new()).serve_connection(TokioIo::new(stream), service).await.ok()
}

async fn attest<A: RegistryAdapter + 'static>(
    State(service): State<Arc<Service<A>>>,
    Extension(known): Extension<Arc<KnownDevice>>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    if let Some(refusal) = service.refusal(&known, &headers, &body) {
        return refusal;
    }
    let question = match Json::<Question>::from_bytes(&body) {
        Ok(Json(question)) => question,
        Err(rejection) => return rejection.into_response(),
    };
    let card = &known.card;
    let (unit, device) = (UnitId { station: question.station, unit: question.unit }, question.device);
    if unit != card.unit_id() || device != card.record_key.id() {
        return (StatusCode::FORBIDDEN, "a device asks for itself only\n").into_response();
    }
    let Ok(number) = question.personal_number.parse::<PersonalNumber>() else {
        return (StatusCode::BAD_REQUEST, "a personal number has 14 digits\n").into_response();
    };
    match service.registry.attest_now(&number, &Asking { unit, device, method: question.method }) {
        Ok(attested) => Json(Reply { voter: attested.map(Voter::from) }).into_response(),
        Err(_) => (StatusCode::SERVICE_UNAVAILABLE, "ask again\n").into_response(),
    }
}

impl<A> Service<A> {
    /// Checks revocation, signature and rate limit, and returns the response if one of them refuses the request. The
    /// device is known from its TLS key, so revocation and the limit also apply to requests without a signature.
    fn refusal(&self, device: &KnownDevice, headers: &HeaderMap, body: &[u8]) -> Option<Response> {
        let forbidden = |reason: &'static str| Some((StatusCode::FORBIDDEN, reason).into_response());
        let key = &device.card.record_key;
        if self.revoked.contains(&key.id()) {
            return forbidden(REVOKED);
        }
        let now_ms = self.registry.clock.now_ms();
        let budget = match check_request(headers, body, &self.election, key, now_ms) {
            SignatureStatus::Valid => &device.signed_budget,
            SignatureStatus::Absent if self.requires_signatures => return forbidden("signature-required\n"),
            SignatureStatus::Absent => &device.unsigned_budget,
            SignatureStatus::Invalid => return forbidden("signature-invalid\n"),
            SignatureStatus::Stale => {
                let headers = [(TIME_HEADER, now_ms.to_string()), ("www-authenticate", "Tamga-Signature".to_owned())];
                return Some((StatusCode::UNAUTHORIZED, headers, "signature-stale\n").into_response());
            }
        };
        let wait_s =
            budget.lock().unwrap_or_else(PoisonError::into_inner).take(self.requests_per_minute, now_ms).err()?;
        Some(
            (StatusCode::TOO_MANY_REQUESTS, [(header::RETRY_AFTER, wait_s.to_string())], "rate-limited\n")
                .into_response(),
        )
    }
}
