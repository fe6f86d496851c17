//! The service's folder. Each file is replaced atomically before the call that changed it is answered.
//!
//! | file | contents | if it is damaged |
//! |---|---|---|
//! | `tls.pem` | the TLS key | the service cannot start |
//! | `service.json` | the secret behind the codes | a new secret cancels all codes |
//! | `members.json` | the table of members | it must be imported again |
//! | `stations/N.json` | a station's requests and code generation | its code is reissued, and its computers send their requests again |
//! | `contacts.json` | the last heartbeats, saved periodically | the next heartbeats replace it |
//! | `cases/N/` | the encrypted texts of a station's cases | the station sends them again when it restarts |
//! | `access/` | the hashes of the access tokens | that party is refused until it has a new access file |
//!
//! A station's file may also be missing or out of date, after a restore from a backup. The service cannot tell, so it
//! asks the ledger whether a code is spent, and salts every reissued code so that none is issued twice.

use super::MemberTable;
use super::access::Party;
use super::calls::Contact;
use crate::health::{DamagedFile, WatchedFolder};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_enrolment::{EnrolmentCode, EnrolmentError, EnrolmentRequest, Rejection};
use tamga_ledger::ids::{Digest, ElectionId, PublicKey};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{Entropy, random_bytes};
use tamga_platform::stored::{StoredError, StoredFile};

const SETTINGS_FILE: &str = "service.json";
pub(super) const MEMBERS_FILE: &str = "members.json";
pub(super) const CONTACTS_FILE: &str = "contacts.json";
const STATIONS_FOLDER: &str = "stations";
/// The generation of a registered computer whose code is not in the station's file.
pub(super) const UNKNOWN_GENERATION: u32 = u32::MAX;

/// The enrolment service's identity, and the data needed to issue an access file without reading the ledger.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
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
        let file = StoredFile::new(disk, Self::path(folder));
        Ok(file.read_json()?.ok_or_else(|| file.absence())?)
    }

    /// Takes over the secret that is saved in the folder, and saves these settings if they differ from the saved ones.
    pub(super) fn merge_saved(mut self, folder: &WatchedFolder) -> Result<Self, EnrolmentError> {
        let path = Self::path(&folder.path);
        let must_save = match StoredFile::new(folder, &path).read_json::<Self>() {
            // A first start must fail if the secret cannot be saved, or the sheets would be useless after a restart.
            Ok(None) => return StoredFile::new(folder, &path).write_json(&self).map(|()| self).map_err(Into::into),
            Ok(Some(saved)) if saved.election == self.election && saved.service_key == self.service_key => {
                self.secret = saved.secret;
                saved != self
            }
            Ok(Some(_)) => return Err(EnrolmentError::Damaged { path }),
            Err(StoredError::Damaged { .. }) => folder.report_damage(&path, DamagedFile::Settings),
            Err(error) => return Err(error.into()),
        };
        if must_save {
            // The folder reports a failure, and the next start tries again.
            let _ = StoredFile::new(folder, &path).write_json(&self);
        }
        Ok(self)
    }

    /// Derives a station's enrolment code. `generation` is the number of times that the code has been reissued.
    pub(super) fn code(&self, station: u32, file: &StationFile, generation: u32) -> EnrolmentCode {
        let mut material = [&self.secret.0[..], &station.to_be_bytes(), &generation.to_be_bytes()].concat();
        material.extend(file.salts.get(&generation).into_iter().flat_map(|salt| salt.0));
        let derived = blake3::derive_key("tamga 2025 enrolment code secret v1", &material);
        EnrolmentCode::new(std::array::from_fn(|index| derived[index]), station, &self.service_key, &self.election)
    }

    /// Derives the code that a station has until the commission reissues it.
    pub(super) fn first_code(&self, station: u32) -> EnrolmentCode {
        self.code(station, &StationFile::default(), 0)
    }
}

/// One station's enrolment requests, and how many times its enrolment code has been reissued.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct StationFile {
    /// The number of times that the station's enrolment code has been reissued.
    pub(super) generation: u32,
    /// The random salt of each reissued code, by generation. Codes that version 0.2.0 reissued have none.
    #[serde(default)]
    salts: BTreeMap<u32, Digest>,
    /// The ledger's size when the current code was issued. Computers registered before that have not spent it.
    #[serde(default)]
    pub(super) issued_at_size: u64,
    pub(super) computers: Vec<Computer>,
}

impl StationFile {
    /// Replaces the station's code with one that has never been issued.
    pub(super) fn reissue_code(&mut self, ledger_size: u64, entropy: &dyn Entropy) {
        self.generation = self.generation.saturating_add(1);
        self.salts.insert(self.generation, Digest(random_bytes(entropy)));
        self.issued_at_size = ledger_size;
    }

    /// Reads a station's file. If it is damaged, any earlier code may have been cancelled, so a new one is issued.
    fn load(folder: &WatchedFolder, path: &Path, station: u32, entropy: &dyn Entropy) -> Self {
        let is_consistent = |file: &Self| file.salts.last_key_value().is_none_or(|(last, _)| *last <= file.generation);
        if let Some(file) = StoredFile::new(folder, path).read_json::<Self>().ok().flatten().filter(is_consistent) {
            return file;
        }
        let mut file = Self::default();
        file.reissue_code(0, entropy);
        // The damaged file is overwritten and never removed: without a file, the first code would be valid again.
        if folder.report_damage(path, DamagedFile::Station(station)) {
            // The folder reports a failure, and the next start cancels the code again.
            let _ = StoredFile::new(folder, path).write_json(&file);
        }
        file
    }
}

/// The latest enrolment request from one station computer.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Computer {
    pub(super) request: EnrolmentRequest,
    /// The number of times that the enrolment code had been reissued when this request was made, or
    /// [`UNKNOWN_GENERATION`].
    pub(super) generation: u32,
    pub(super) received_ms: u64,
    /// The member keys from earlier revisions of the request. They may still need to be replaced in the ledger.
    pub(super) earlier_keys: Vec<PublicKey>,
}

/// Stores the table of appointed members and the stations' enrolment requests, both in memory and on disk.
pub(super) struct Store {
    folder: Arc<WatchedFolder>,
    members: MemberTable,
    stations: BTreeMap<u32, StationFile>,
}

impl Store {
    pub(super) fn open(folder: Arc<WatchedFolder>, entropy: &dyn Entropy) -> Result<Self, EnrolmentError> {
        let path = folder.path.join(STATIONS_FOLDER);
        let names =
            folder.create_dir_all(&path).and_then(|()| folder.list(&path)).map_err(EnrolmentError::in_file(&path))?;
        let mut stations = BTreeMap::new();
        for name in names {
            if let Some(station) = name.strip_suffix(".json").and_then(|number| number.parse().ok()) {
                stations.insert(station, StationFile::load(&folder, &path.join(&name), station, entropy));
            }
        }
        let path = folder.path.join(MEMBERS_FILE);
        let members = StoredFile::new(&*folder, &path).read_json().unwrap_or_else(|_| {
            folder.report_damage(&path, DamagedFile::Members);
            None
        });
        Ok(Self { folder, members: members.unwrap_or_default(), stations })
    }

    pub(super) const fn members(&self) -> &MemberTable {
        &self.members
    }

    pub(super) fn station(&self, station: u32) -> &StationFile {
        const UNTOUCHED: &StationFile =
            &StationFile { generation: 0, salts: BTreeMap::new(), issued_at_size: 0, computers: Vec::new() };
        self.stations.get(&station).unwrap_or(UNTOUCHED)
    }

    pub(super) fn import_members(&mut self, table: MemberTable) -> Result<(), Rejection> {
        let mut merged = self.members.clone();
        merged.merge(table);
        self.save(&self.folder.path.join(MEMBERS_FILE), &merged)?;
        self.members = merged;
        Ok(())
    }

    pub(super) fn save_station(&mut self, station: u32, file: StationFile) -> Result<(), Rejection> {
        self.save(&station_path(&self.folder.path, station), &file)?;
        self.stations.insert(station, file);
        Ok(())
    }

    fn save(&self, path: &Path, value: &impl Serialize) -> Result<(), Rejection> {
        StoredFile::new(&*self.folder, path).write_json(value).map_err(|_| Rejection::StorageFailed)
    }
}

pub(super) fn station_path(folder: &Path, station: u32) -> PathBuf {
    folder.join(STATIONS_FOLDER).join(format!("{station}.json"))
}

/// Reads the saved heartbeats. They are only a convenience, so a damaged file is ignored.
pub(super) fn read_contacts(disk: &dyn Disk, folder: &Path) -> BTreeMap<u32, Contact> {
    StoredFile::new(disk, folder.join(CONTACTS_FILE)).read_json().ok().flatten().unwrap_or_default()
}
