//! The service's startup, its routes and the limits on callers.

use super::access::{Party, authenticate, prepare_access};
use super::calls::{COMMISSION_PATH, Contact};
use super::key_index::{KeyIndex, KeyStatus};
use super::mailbox::Mailbox;
use super::store::{CONTACTS_FILE, ServiceSettings, Store, read_contacts};
use crate::health::WatchedFolder;
use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, header};
use axum::middleware::map_response;
use axum::response::Response;
use axum::routing::post;
use parking_lot::{Mutex, RwLock};
use serde::Serialize;
use std::collections::BTreeMap;
use std::io;
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tamga_author::registry::scan_accepted;
use tamga_enrolment::{
    Addresses, CorrectionProof, ElectionData, EnrolmentError, HEARTBEAT_EVERY, HexBytes, REQUEST_BYTES_MAX,
    RegistryPin, Rejection, STATION_PATH,
};
use tamga_ledger::definition::{Definition, part_digest};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Election, Kind, Title};
use tamga_ledger::record::Record;
use tamga_platform::blocking::{BlockingExecutor, BlockingExt as _, ThreadPool};
use tamga_platform::clock::Clock;
use tamga_platform::disk::{Disk, LockGuard};
use tamga_platform::entropy::{Entropy, random_bytes};
use tamga_platform::stored::StoredFile;
use tamga_registry::TlsIdentity;
use tamga_verify::verify::{VerifiedSource, VerifyError};
use tamga_web::tls::{TlsServer, TlsTimeouts};
use tokio::net::TcpListener;
use tokio::time::sleep;

const TIMEOUTS: TlsTimeouts = TlsTimeouts {
    handshake: Duration::from_secs(10),
    // The time in which data moves does not count, so a definition of any size can be sent.
    connection: Duration::from_secs(120),
    drain: Duration::from_secs(5),
};
/// The maximum size, in bytes, of a request from the commission. The request body is read only after the caller's token
/// has been verified.
const COMMISSION_CALL_BYTES_MAX: usize = 32 << 20;

/// The settings and dependencies of the enrolment service.
#[derive(Debug)]
pub struct ServicePlan {
    /// The service's folder. It is created if it is missing.
    pub folder: PathBuf,
    /// The `HOST:PORT` at which stations and commissions reach the service. It is printed on the sheets.
    pub address: String,
    /// The servers that enrolled stations use.
    pub addresses: Addresses,
    /// The disk that holds the enrolment service's folder.
    pub disk: Arc<dyn Disk>,
    /// The clock used to timestamp requests and heartbeats.
    pub clock: Arc<dyn Clock>,
    /// The source of the service's secrets.
    pub entropy: Arc<dyn Entropy>,
}

/// The enrolment service of one election. Lock order: `store` before `keys`.
pub struct EnrolmentService {
    pub(super) settings: ServiceSettings,
    pub(super) addresses: Addresses,
    pub(super) election: ElectionData,
    pub(super) definition: Definition,
    pub(super) title: Title,
    pub(super) genesis: Election,
    pub(super) identity: TlsIdentity,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) store: Mutex<Store>,
    pub(super) keys: RwLock<KeyIndex>,
    pub(super) contacts: Mutex<BTreeMap<u32, Contact>>,
    pub(super) mailbox: Mutex<Mailbox>,
    pub(super) entropy: Arc<dyn Entropy>,
    pub(super) folder: Arc<WatchedFolder>,
    pub(super) server: TlsServer,
    /// When an up-to-date source of the ledger was last read, in Unix milliseconds.
    pub(super) ledger_read_ms: AtomicU64,
    /// Set once a correction has replaced the ledger.
    pub(super) correction: OnceLock<CorrectionProof>,
    _folder_lock: Option<LockGuard>,
}

impl EnrolmentService {
    /// Reads the genesis entry and the parts of the definition that the ledger has so far.
    ///
    /// # Errors
    /// [`VerifyError`] if the source cannot be read.
    pub fn read_election(opened: &VerifiedSource<'_>) -> Result<ElectionData, VerifyError> {
        let listed = &opened.trust.election().parts;
        let mut found = BTreeMap::new();
        // The genesis record lists each part's digest, so the parts need no proofs.
        let keep = |_, _, record: &Record| {
            if let Some(index) = listed.iter().position(|digest| *digest == part_digest(&record.body)) {
                found.insert(index, HexBytes(record.body.clone()));
            }
            Ok(if found.len() == listed.len() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
        };
        scan_accepted(opened, &[Kind::DefinitionPart], 0, keep, |_, _| {})?;
        let genesis = HexBytes(opened.genesis.clone());
        Ok(ElectionData { id: *opened.trust.election_id(), genesis, parts: found.into_values().collect() })
    }

    /// Opens the service's folder, and creates its keys and the central commission's access file on first use. After
    /// that, it also opens on a full disk, and with any damaged file other than the TLS key.
    ///
    /// # Errors
    /// [`EnrolmentError`] if the definition is incomplete, or if the folder is in use, is unreadable or belongs to
    /// another election.
    pub fn open(plan: ServicePlan, election: ElectionData) -> Result<Self, EnrolmentError> {
        let ServicePlan { folder, address, addresses, disk, clock, entropy } = plan;
        let verified = election.verify(&election.id).map_err(|_| EnrolmentError::DefinitionMissing)?;
        let watched = WatchedFolder::new(folder.clone(), disk, Arc::clone(&clock));
        let watched = watched.map_err(EnrolmentError::in_file(&folder))?;
        let lock = match watched.lock(&folder.join("lock")) {
            Ok(lock) => Some(lock),
            Err(error) if error.kind() == io::ErrorKind::Unsupported => None,
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Err(EnrolmentError::InUse(folder)),
            Err(error) => return Err(EnrolmentError::File { path: folder, error }),
        };
        let identity = TlsIdentity::open(&*watched, &folder)?;
        let service_key = identity.spki_sha256();
        let secret = Digest(random_bytes(&*entropy));
        let genesis = verified.trust.election();
        let territories = verified.definition.territories().iter().map(|territory| Party::Territory(territory.number));
        let organisations =
            genesis.organisations.iter().map(|organisation| Party::Organisation(organisation.name.clone()));
        let parties = std::iter::once(Party::Central).chain(territories).chain(organisations).collect();
        let settings = ServiceSettings { election: election.id, address, service_key, parties, secret };
        let settings = settings.merge_saved(&watched)?;
        prepare_access(&watched, &settings, &*entropy)?;
        let service = Self {
            settings,
            addresses,
            election,
            title: genesis.title.clone(),
            genesis: genesis.clone(),
            keys: RwLock::new(KeyIndex::new(&verified.definition)),
            definition: verified.definition,
            server: TlsServer::new(identity.server_config().map_err(io::Error::other)?, TIMEOUTS),
            identity,
            clock,
            store: Mutex::new(Store::open(Arc::clone(&watched), &*entropy)?),
            contacts: Mutex::new(read_contacts(&*watched, &folder)),
            mailbox: Mutex::default(),
            entropy,
            folder: watched,
            ledger_read_ms: AtomicU64::new(0),
            correction: OnceLock::new(),
            _folder_lock: lock,
        };
        service.offer_election();
        Ok(service)
    }

    /// Reads new keys, revocations and any link to a correction, starting at leaf `from`. Returns the leaf at which to
    /// continue. Call this once before serving, and periodically after that. Track `from` separately for each source.
    ///
    /// # Errors
    /// [`VerifyError`] if the source cannot be read or a proof fails. Records that were already proven stay applied.
    pub fn update(
        &self,
        opened: &VerifiedSource<'_>,
        from: u64,
        progress: impl FnMut(u64, u64),
    ) -> Result<u64, VerifyError> {
        let next = KeyIndex::update(&self.keys, opened, from, progress)?;
        self.read_correction(opened, from)?;
        if opened.size().get() >= self.keys.read().ledger_size() {
            self.ledger_read_ms.store(self.clock.now_ms(), Ordering::Relaxed);
        }
        Ok(next)
    }

    /// Returns the addresses of the registry instances whose signing key has a status that `is_wanted` accepts.
    pub(super) fn find_registries(&self, is_wanted: impl Fn(KeyStatus) -> bool) -> Vec<&str> {
        let keys = self.keys.read();
        let has_status = |pin: &&RegistryPin| is_wanted(keys.registry_status(pin, &self.settings.election));
        self.addresses.registries.iter().filter(has_status).map(|pin| pin.address.as_str()).collect()
    }

    /// Returns the addresses for stations, without the registry instances whose key is revoked.
    ///
    /// If no instance is left, all of them stay. An empty list would replace the addresses that stations have saved.
    pub(super) fn usable_addresses(&self, keys: &KeyIndex) -> Addresses {
        let mut usable = self.addresses.clone();
        usable.registries.retain(|pin| keys.registry_status(pin, &self.settings.election) != KeyStatus::Revoked);
        if usable.registries.is_empty() { self.addresses.clone() } else { usable }
    }

    /// Serves calls until `stop` completes, then lets open connections finish and saves the heartbeats.
    ///
    /// # Errors
    /// None at present. Heartbeats that cannot be saved only cause a warning, because the stations repeat them.
    pub async fn serve_until(
        self: Arc<Self>,
        listener: TcpListener,
        stop: impl Future<Output = ()>,
    ) -> Result<(), EnrolmentError> {
        let router = Router::new()
            .route(STATION_PATH, post(handle_station))
            .route(tamga_enrolment::CASE_TEXT_PATH, post(handle_case_text))
            .route(COMMISSION_PATH, post(handle_commission))
            .merge(super::registries::routes())
            .merge(super::succession::routes())
            .layer(map_response(close_connection))
            .with_state(Arc::clone(&self));
        let keep_saving = async {
            loop {
                sleep(HEARTBEAT_EVERY).await;
                run_blocking(&self, Self::save_contacts).await;
            }
        };
        tokio::select! {
            () = self.server.serve_until(listener, router, stop) => {}
            () = keep_saving => {}
        }
        self.save_contacts();
        Ok(())
    }

    fn save_contacts(&self) {
        let contacts = self.contacts.lock().clone();
        // The folder reports a failure. A full disk must not take the board away on election day.
        let _ = StoredFile::new(&*self.folder, self.folder.path.join(CONTACTS_FILE)).write_json(&contacts);
    }
}

/// Encodes a response's body. The service's types have no map with non-string keys, so this cannot fail.
pub(super) fn encode_result<T: Serialize>(result: &Result<T, Rejection>) -> Vec<u8> {
    serde_json::to_vec(result).unwrap_or_default()
}

pub(super) async fn run_blocking<T: Send + 'static>(
    service: &Arc<EnrolmentService>,
    work: impl FnOnce(&EnrolmentService) -> T + Send + 'static,
) -> T {
    let service = Arc::clone(service);
    let pool: &dyn BlockingExecutor = &ThreadPool;
    pool.run(move || work(&service)).await
}

/// Ends each connection after one call. There are more stations than the server accepts connections.
async fn close_connection(mut response: Response) -> Response {
    response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
    response
}

async fn handle_station(State(service): State<Arc<EnrolmentService>>, body: Body) -> Vec<u8> {
    // A body that is too large or incomplete is answered like any other malformed call.
    let body = to_bytes(body, REQUEST_BYTES_MAX).await.unwrap_or_default();
    run_blocking(&service, move |service| service.answer_station(&body)).await
}

async fn handle_case_text(State(service): State<Arc<EnrolmentService>>, body: Body) -> Vec<u8> {
    let body = to_bytes(body, REQUEST_BYTES_MAX).await.unwrap_or_default();
    run_blocking(&service, move |service| encode_result(&service.store_case_text(&body))).await
}

async fn handle_commission(State(service): State<Arc<EnrolmentService>>, headers: HeaderMap, body: Body) -> Vec<u8> {
    let token = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    let token = token.unwrap_or_default().to_owned();
    let party = run_blocking(&service, move |service| authenticate(&*service.folder, &service.folder.path, &token));
    let Some(party) = party.await else { return encode_result::<()>(&Err(Rejection::AccessDenied)) };
    let body = to_bytes(body, COMMISSION_CALL_BYTES_MAX).await.unwrap_or_default();
    run_blocking(&service, move |service| service.answer_commission(&party, &body)).await
}
