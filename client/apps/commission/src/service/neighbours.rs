//! Links to other services: the second round's enrolment service, and the registry's instances.
//!
//! A station that is registered in the first round asks this service for its second round's sheet, so nobody has to
//! deliver one. Both services run on one machine, and the first reads the code from the second's folder.

use super::access::authenticate;
use super::client::ServiceClient;
use super::key_index::KeyStatus;
use super::server::{EnrolmentService, encode_result, run_blocking};
use super::store::{MEMBERS_FILE, ServiceSettings, StationFile, station_path};
use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::routing::post;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tamga_enrolment::{EnrolmentCode, EnrolmentError, NEXT_ROUND_PATH, Poll, Rejection, SignedMessage};
use tamga_ledger::kinds::HolderClass;
use tamga_ledger::record::Scope;
use tamga_platform::disk::Disk;
use tamga_platform::stored::StoredFile;
use tokio::task::JoinSet;
use tokio::time::timeout;

const REGISTRIES_PATH: &str = "/v1/registries";
/// The file in the first round's folder that names the second round's folder.
const NEXT_ROUND_FILE: &str = "next-round.json";
const POLL_BYTES_MAX: usize = 4_096;
const CONNECT_WITHIN: Duration = Duration::from_secs(3);

pub(super) fn routes() -> Router<Arc<EnrolmentService>> {
    Router::new().route(NEXT_ROUND_PATH, post(handle_next_round)).route(REGISTRIES_PATH, post(handle_registries))
}

/// Makes the service in `second` the successor of the one in `first`. It starts with the first's table of members, and
/// the first hands out its codes. Call this before the second service opens its folder.
///
/// # Errors
/// Fails if `first` is not a service's folder, or if a file cannot be written.
pub fn link_rounds(disk: &dyn Disk, first: &Path, second: &Path) -> Result<(), EnrolmentError> {
    ServiceSettings::read_existing(disk, first)?;
    disk.create_dir_all(second).map_err(EnrolmentError::in_file(second))?;
    let members = second.join(MEMBERS_FILE);
    if matches!(StoredFile::new(disk, &members).read_json::<serde_json::Value>(), Ok(None))
        && let Some(table) = StoredFile::new(disk, first.join(MEMBERS_FILE)).read_json::<serde_json::Value>()?
    {
        StoredFile::new(disk, &members).write_json(&table)?;
    }
    let second = std::path::absolute(second).map_err(EnrolmentError::in_file(second))?;
    Ok(StoredFile::new(disk, first.join(NEXT_ROUND_FILE)).write_json(&second)?)
}

impl EnrolmentService {
    /// Returns the second round's address and the caller's code there, or `None` if that round has no service yet.
    pub(super) fn find_next_sheet(&self, body: &[u8]) -> Result<Option<(String, EnrolmentCode)>, Rejection> {
        let signed: SignedMessage<Poll> = serde_json::from_slice(body).map_err(|_| Rejection::RequestInvalid)?;
        let (device, Poll { unit, .. }) = signed.verify(&self.settings.election)?;
        match self.keys.read().status(&device, HolderClass::Device, Scope::Unit(unit)) {
            KeyStatus::Valid => {}
            KeyStatus::Revoked => return Err(Rejection::ComputerRevoked),
            KeyStatus::Unregistered => return Err(Rejection::AccessDenied),
        }
        let disk = &*self.folder;
        let unreadable = |_| Rejection::StorageFailed;
        let folder =
            StoredFile::new(disk, disk.path.join(NEXT_ROUND_FILE)).read_json::<PathBuf>().map_err(unreadable)?;
        let Some(folder) = folder else { return Ok(None) };
        let next =
            StoredFile::new(disk, ServiceSettings::path(&folder)).read_json::<ServiceSettings>().map_err(unreadable)?;
        let Some(next) = next.filter(|next| next.election != self.settings.election) else { return Ok(None) };
        let file = StoredFile::new(disk, station_path(&folder, unit.station))
            .read_json::<StationFile>()
            .map_err(unreadable)?;
        let file = file.unwrap_or_default();
        // A commission reissues a code when it distrusts whoever has the old one, so a reissued code needs its sheet.
        if file.generation != 0 {
            return Err(Rejection::CodeInvalid);
        }
        Ok(Some((next.address.clone(), next.code(unit.station, &file, 0))))
    }
}

async fn handle_next_round(State(service): State<Arc<EnrolmentService>>, body: Body) -> Vec<u8> {
    let body = to_bytes(body, POLL_BYTES_MAX).await.unwrap_or_default();
    run_blocking(&service, move |service| encode_result(&service.find_next_sheet(&body))).await
}

async fn handle_registries(State(service): State<Arc<EnrolmentService>>, headers: HeaderMap) -> Vec<u8> {
    let token = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    let token = token.unwrap_or_default().to_owned();
    let party = run_blocking(&service, move |service| authenticate(&*service.folder, &service.folder.path, &token));
    if party.await.is_none() {
        return encode_result::<()>(&Err(Rejection::AccessDenied));
    }
    let mut probes = JoinSet::new();
    for registry in &service.addresses.registries {
        let address = registry.address.clone();
        probes.spawn(async move {
            let within = CONNECT_WITHIN + tamga_net::tunnel_allowance(&address);
            let is_up = matches!(timeout(within, tamga_net::connect(&address)).await, Ok(Ok(_)));
            (address, is_up)
        });
    }
    let mut registries = probes.join_all().await;
    registries.sort();
    encode_result(&Ok(registries))
}

impl ServiceClient {
    /// Returns the address of each registry instance that stations use, and whether it accepts connections.
    pub(crate) async fn probe_registries(&self) -> Result<Vec<(String, bool)>, EnrolmentError> {
        self.connection.call(REGISTRIES_PATH, Some(&self.access.token.0), String::new()).await
    }
}
