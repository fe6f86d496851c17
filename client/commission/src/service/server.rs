//! The service's startup, its TLS listener and the limits on callers.

use super::access::{Party, authenticate, prepare_central_access};
use super::calls::{COMMISSION_PATH, Contact};
use super::key_index::KeyIndex;
use super::mailbox::Mailbox;
use super::store::{CONTACTS_FILE, ServiceSettings, Store, read_contacts, read_json, write_json};
use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::routing::post;
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto::Builder;
use hyper_util::service::TowerToHyperService;
use parking_lot::{Mutex, RwLock};
use serde::Serialize;
use std::collections::BTreeMap;
use std::io;
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tamga_author::registry::scan_accepted;
use tamga_ledger::definition::{Definition, part_digest};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Election, Kind, Title};
use tamga_ledger::record::Record;
use tamga_platform::blocking::{BlockingExecutor, BlockingExt as _, ThreadPool};
use tamga_platform::clock::Clock;
use tamga_platform::disk::{Disk, LockGuard};
use tamga_platform::entropy::{Entropy, random_bytes};
use tamga_station::connection::TlsIdentity;
use tamga_station::enrolment::{
    Addresses, ElectionData, EnrolmentError, HEARTBEAT_EVERY, HexBytes, REQUEST_BYTES_MAX, Rejection, STATION_PATH,
};
use tamga_verify::verify::{VerifiedSource, VerifyError};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;

/// The maximum number of concurrent connections.
const CONNECTIONS_MAX: u32 = 2_048;
const HANDSHAKE_WITHIN: Duration = Duration::from_secs(10);
/// How long one connection may last. It is long enough to send a national election's definition over a slow mobile
/// connection.
const CONNECTION_WITHIN: Duration = Duration::from_secs(120);
/// How long open connections may take to finish at shutdown.
const DRAIN_WITHIN: Duration = Duration::from_secs(5);
const HEADER_BYTES_MAX: usize = 16 << 10;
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
    folder: LockedFolder,
}

struct LockedFolder {
    path: PathBuf,
    disk: Arc<dyn Disk>,
    _lock: Option<LockGuard>,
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

    /// Opens the service's folder, and creates its keys and the central commission's access file on first use.
    ///
    /// # Errors
    /// [`EnrolmentError`] if the definition is incomplete, or if the folder is in use, is unreadable or belongs to
    /// another election.
    pub fn open(plan: ServicePlan, election: ElectionData) -> Result<Self, EnrolmentError> {
        let ServicePlan { folder, address, addresses, disk, clock, entropy } = plan;
        let verified = election.verify(&election.id).map_err(|_| EnrolmentError::DefinitionMissing)?;
        disk.create_dir_all(&folder).map_err(EnrolmentError::in_file(&folder))?;
        let lock = match disk.lock(&folder.join("lock")) {
            Ok(lock) => Some(lock),
            Err(error) if error.kind() == io::ErrorKind::Unsupported => None,
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Err(EnrolmentError::InUse(folder)),
            Err(error) => return Err(EnrolmentError::File { path: folder, error }),
        };
        let path = ServiceSettings::path(&folder);
        let identity = TlsIdentity::open(&*disk, &folder)?;
        let service_key = identity.spki_sha256();
        let secret = match read_json::<ServiceSettings>(&*disk, &path)? {
            Some(saved) if saved.election == election.id && saved.service_key == service_key => saved.secret,
            Some(_) => return Err(EnrolmentError::Damaged { path }),
            None => Digest(random_bytes(&*entropy)),
        };
        let genesis = verified.trust.election();
        let territories = verified.definition.territories().iter().map(|territory| Party::Territory(territory.number));
        let organisations =
            genesis.organisations.iter().map(|organisation| Party::Organisation(organisation.name.clone()));
        let parties = std::iter::once(Party::Central).chain(territories).chain(organisations).collect();
        let settings = ServiceSettings { election: election.id, address, service_key, parties, secret };
        write_json(&*disk, &path, &settings)?;
        prepare_central_access(&*disk, &folder, &settings, &*entropy)?;
        Ok(Self {
            settings,
            addresses,
            election,
            title: genesis.title.clone(),
            genesis: genesis.clone(),
            keys: RwLock::new(KeyIndex::new(&verified.definition)),
            definition: verified.definition,
            identity,
            clock,
            store: Mutex::new(Store::open(Arc::clone(&disk), &folder)?),
            contacts: Mutex::new(read_contacts(&*disk, &folder)),
            mailbox: Mutex::default(),
            folder: LockedFolder { path: folder, disk, _lock: lock },
        })
    }

    /// Reads new key registrations, revocations and replacements, starting at leaf `from`. Returns the leaf at which to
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
        KeyIndex::update(&self.keys, opened, from, progress)
    }

    /// Returns the address of a registry instance whose TLS key is not signed by any valid registry key. Stations would
    /// refuse to use such an instance. Call this after [`update`](Self::update).
    #[must_use]
    pub fn find_unsigned_registry(&self) -> Option<&str> {
        let keys = self.keys.read().valid_registry_keys();
        let unsigned = self.addresses.registries.iter().find(|pin| !pin.is_signed_by(&self.settings.election, &keys));
        unsigned.map(|pin| pin.address.as_str())
    }

    /// Serves calls until `stop` completes, then lets open connections finish and saves the heartbeats.
    ///
    /// # Errors
    /// [`EnrolmentError`] if the TLS key is unusable, or the heartbeats cannot be saved at the end.
    pub async fn serve_until(
        self: Arc<Self>,
        listener: TcpListener,
        stop: impl Future<Output = ()>,
    ) -> Result<(), EnrolmentError> {
        let mut config = self.identity.server_config().map_err(io::Error::other)?;
        // With thousands of stations, a session would leave the cache before its station returns.
        config.send_tls13_tickets = 0;
        let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX as usize));
        let keep_saving = async {
            loop {
                sleep(HEARTBEAT_EVERY).await;
                // A full disk must not take the board away on election day.
                let _ = run_blocking(&self, Self::save_contacts).await;
            }
        };
        tokio::select! {
            () = accept_connections(listener, TlsAcceptor::from(Arc::new(config)), &self, &permits) => {}
            () = keep_saving => {}
            () = stop => {}
        }
        let _ = timeout(DRAIN_WITHIN, permits.acquire_many(CONNECTIONS_MAX)).await;
        self.save_contacts()
    }

    fn save_contacts(&self) -> Result<(), EnrolmentError> {
        let contacts = self.contacts.lock().clone();
        write_json(&*self.folder.disk, &self.folder.path.join(CONTACTS_FILE), &contacts)
    }
}

/// Encodes a response's body. The service's types have no map with non-string keys, so this cannot fail.
pub(super) fn encode_result<T: Serialize>(result: &Result<T, Rejection>) -> Vec<u8> {
    serde_json::to_vec(result).unwrap_or_default()
}

async fn run_blocking<T: Send + 'static>(
    service: &Arc<EnrolmentService>,
    work: impl FnOnce(&EnrolmentService) -> T + Send + 'static,
) -> T {
    let service = Arc::clone(service);
    let pool: &dyn BlockingExecutor = &ThreadPool;
    pool.run(move || work(&service)).await
}

async fn accept_connections(
    listener: TcpListener,
    tls: TlsAcceptor,
    service: &Arc<EnrolmentService>,
    permits: &Arc<Semaphore>,
) {
    let router = Router::new()
        .route(STATION_PATH, post(handle_station))
        .route(COMMISSION_PATH, post(handle_commission))
        .with_state(Arc::clone(service));
    // The semaphore is never closed.
    while let Ok(permit) = Arc::clone(permits).acquire_owned().await {
        let Ok((stream, _)) = listener.accept().await else {
            // Too many open files, for example.
            sleep(Duration::from_millis(100)).await;
            continue;
        };
        let connection = serve_connection(stream, tls.clone(), router.clone());
        tokio::spawn(async move {
            // A client that disconnects is not a server error.
            let _ = timeout(CONNECTION_WITHIN, connection).await;
            drop(permit);
        });
    }
}

async fn serve_connection(stream: TcpStream, tls: TlsAcceptor, router: Router) -> Option<()> {
    stream.set_nodelay(true).ok()?;
    let stream = timeout(HANDSHAKE_WITHIN, tls.accept(stream)).await.ok()?.ok()?;
    let mut builder = Builder::new(TokioExecutor::new()).http1_only();
    builder.http1().max_buf_size(HEADER_BYTES_MAX).keep_alive(false);
    builder.serve_connection(TokioIo::new(stream), TowerToHyperService::new(router)).await.ok()
}

async fn handle_station(State(service): State<Arc<EnrolmentService>>, body: Body) -> Vec<u8> {
    // A body that is too large or incomplete is answered like any other malformed call.
    let body = to_bytes(body, REQUEST_BYTES_MAX).await.unwrap_or_default();
    run_blocking(&service, move |service| service.answer_station(&body)).await
}

async fn handle_commission(State(service): State<Arc<EnrolmentService>>, headers: HeaderMap, body: Body) -> Vec<u8> {
    let token = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    let token = token.unwrap_or_default().to_owned();
    let party =
        run_blocking(&service, move |service| authenticate(&*service.folder.disk, &service.folder.path, &token));
    let Some(party) = party.await else { return encode_result::<()>(&Err(Rejection::AccessDenied)) };
    let body = to_bytes(body, COMMISSION_CALL_BYTES_MAX).await.unwrap_or_default();
    run_blocking(&service, move |service| service.answer_commission(&party, &body)).await
}
