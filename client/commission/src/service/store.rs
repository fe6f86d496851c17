//! The service's folder. Each file is replaced atomically before the call that changed it is answered.
//!
//! | file | contents | if it is lost |
//! |---|---|---|
//! | `service.json`, `tls.pem` | the secret behind the codes, and the TLS key | every station needs a new sheet |
//! | `members.json` | the table of members | import it again |
//! | `stations/N.json` | a station's requests and code generation | stations send their requests again |
//! | `contacts.json` | the last heartbeats, saved periodically | the next heartbeats replace it |
//! | `access/` | the hashes of the access tokens | issue new access files |

use super::access::Party;
use super::calls::Contact;
use super::member_table::MemberTable;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_ledger::ids::{Digest, ElectionId, PublicKey};
use tamga_platform::disk::Disk;
use tamga_station::enrolment::{EnrolmentCode, EnrolmentError, EnrolmentRequest, Rejection};

const SETTINGS_FILE: &str = "service.json";
const MEMBERS_FILE: &str = "members.json";
pub(super) const CONTACTS_FILE: &str = "contacts.json";
const STATIONS_FOLDER: &str = "stations";
const FILE_BYTES_MAX: u64 = 256 << 20;

/// The enrolment service's identity, and the data needed to issue an access file without reading the ledger.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct ServiceSettings {
    pub(super) election: ElectionId,
    /// The `HOST:PORT` at which stations and commissions reach the service.
    pub(super) address: String,
    /// The SHA-256 of the service's TLS key.
    pub(super) service_key: Digest,
    pub(super) parties: Vec<Party>,
    pub(super) secret: Digest,
}

impl ServiceSettings {
    pub(super) fn path(folder: &Path) -> PathBuf {
        folder.join(SETTINGS_FILE)
    }

    pub(super) fn read_existing(disk: &dyn Disk, folder: &Path) -> Result<Self, EnrolmentError> {
        let path = Self::path(folder);
        read_json(disk, &path)?.ok_or_else(|| EnrolmentError::File { path, error: io::ErrorKind::NotFound.into() })
    }

    /// Derives a station's enrolment code. `generation` is the number of times that the code has been reissued.
    pub(super) fn code(&self, station: u32, generation: u32) -> EnrolmentCode {
        let material = [&self.secret.0[..], &station.to_be_bytes(), &generation.to_be_bytes()].concat();
        let derived = blake3::derive_key("tamga 2025 enrolment code secret v1", &material);
        EnrolmentCode::new(std::array::from_fn(|index| derived[index]), station, &self.service_key, &self.election)
    }
}

/// One station's enrolment requests, and how many times its enrolment code has been reissued.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct StationFile {
    /// The number of times that the station's enrolment code has been reissued.
    pub(super) generation: u32,
    pub(super) computers: Vec<Computer>,
}

/// The latest enrolment request from one station computer.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Computer {
    pub(super) request: EnrolmentRequest,
    /// The number of times that the enrolment code had been reissued when this request was made.
    pub(super) generation: u32,
    pub(super) received_ms: u64,
    /// The member keys from earlier revisions of the request. They may still need to be replaced in the ledger.
    pub(super) earlier_keys: Vec<PublicKey>,
}

/// Stores the table of appointed members and the stations' enrolment requests, both in memory and on disk.
pub(super) struct Store {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    members: MemberTable,
    stations: BTreeMap<u32, StationFile>,
}

impl Store {
    pub(super) fn open(disk: Arc<dyn Disk>, folder: &Path) -> Result<Self, EnrolmentError> {
        let path = folder.join(STATIONS_FOLDER);
        let names =
            disk.create_dir_all(&path).and_then(|()| disk.list(&path)).map_err(EnrolmentError::in_file(&path))?;
        let mut stations = BTreeMap::new();
        for name in names {
            if let Some(station) = name.strip_suffix(".json").and_then(|number| number.parse().ok()) {
                stations.insert(station, read_json(&*disk, &path.join(&name))?.unwrap_or_default());
            }
        }
        let members = read_json(&*disk, &folder.join(MEMBERS_FILE))?.unwrap_or_default();
        Ok(Self { disk, folder: folder.to_owned(), members, stations })
    }

    pub(super) const fn members(&self) -> &MemberTable {
        &self.members
    }

    pub(super) fn station(&self, station: u32) -> &StationFile {
        const UNTOUCHED: &StationFile = &StationFile { generation: 0, computers: Vec::new() };
        self.stations.get(&station).unwrap_or(UNTOUCHED)
    }

    pub(super) fn import_members(&mut self, table: MemberTable) -> Result<(), Rejection> {
        let mut merged = self.members.clone();
        merged.0.extend(table.0);
        self.save(&self.folder.join(MEMBERS_FILE), &merged)?;
        self.members = merged;
        Ok(())
    }

    pub(super) fn save_station(&mut self, station: u32, file: StationFile) -> Result<(), Rejection> {
        self.save(&self.folder.join(STATIONS_FOLDER).join(format!("{station}.json")), &file)?;
        self.stations.insert(station, file);
        Ok(())
    }

    fn save(&self, path: &Path, value: &impl Serialize) -> Result<(), Rejection> {
        write_json(&*self.disk, path, value).map_err(|_| Rejection::StorageFailed)
    }
}

/// Reads the saved heartbeats. They are only a convenience, so a damaged file is ignored.
pub(super) fn read_contacts(disk: &dyn Disk, folder: &Path) -> BTreeMap<u32, Contact> {
    read_json(disk, &folder.join(CONTACTS_FILE)).ok().flatten().unwrap_or_default()
}

/// Reads a JSON file, or returns `None` if it does not exist.
pub(super) fn read_json<T: DeserializeOwned>(disk: &dyn Disk, path: &Path) -> Result<Option<T>, EnrolmentError> {
    match disk.read(path, FILE_BYTES_MAX) {
        Ok(bytes) => {
            serde_json::from_slice(&bytes).map(Some).map_err(|_| EnrolmentError::Damaged { path: path.into() })
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(EnrolmentError::File { path: path.to_owned(), error }),
    }
}

pub(super) fn write_json(disk: &dyn Disk, path: &Path, value: &impl Serialize) -> Result<(), EnrolmentError> {
    let bytes = serde_json::to_vec(value).map_err(io::Error::other);
    bytes.and_then(|bytes| disk.replace(path, &bytes)).map_err(EnrolmentError::in_file(path))
}
