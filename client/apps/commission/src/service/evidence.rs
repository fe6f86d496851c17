//! Stores the encrypted texts of stations' cases, and lists the owners of their keys. The ledger has neither.

use super::key_index::KeyStatus;
use super::server::EnrolmentService;
use std::path::PathBuf;
use tamga_enrolment::{CaseText, HexBytes, REQUEST_BYTES_MAX, Rejection, Seat, SignedMessage};
use tamga_ledger::documents::MediaType;
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::kinds::HolderClass;
use tamga_ledger::record::Scope;
use tamga_platform::disk::Disk as _;

/// The most texts that are kept for one station.
const TEXTS_MAX: usize = 256;

impl EnrolmentService {
    fn cases_folder(&self, station: u32) -> PathBuf {
        self.folder.path.join("cases").join(station.to_string())
    }

    /// Stores the encrypted text of a case, if a registered computer has signed it. Blocks on disk I/O.
    pub(super) fn store_case_text(&self, body: &[u8]) -> Result<(), Rejection> {
        let signed: SignedMessage<CaseText> = serde_json::from_slice(body).map_err(|_| Rejection::RequestInvalid)?;
        let (device, case) = signed.verify(&self.settings.election)?;
        if self.keys.read().status(&device, HolderClass::Device, Scope::Unit(case.unit)) != KeyStatus::Valid {
            return Err(Rejection::AccessDenied);
        }
        if MediaType::detect(&case.encrypted.0) != Some(MediaType::Encrypted) {
            return Err(Rejection::RequestInvalid);
        }
        let folder = self.cases_folder(case.unit.station);
        let name = case.digest.to_string();
        let stored = self.folder.create_dir_all(&folder).and_then(|()| self.folder.list(&folder));
        let stored = stored.map_err(|_| Rejection::StorageFailed)?;
        if stored.len() >= TEXTS_MAX && !stored.contains(&name) {
            return Err(Rejection::TooManyRequests);
        }
        self.folder.replace(&folder.join(name), &case.encrypted.0).map_err(|_| Rejection::StorageFailed)
    }

    pub(super) fn read_case_text(&self, station: u32, digest: &Digest) -> Option<HexBytes> {
        let bytes = self.folder.read(&self.cases_folder(station).join(digest.to_string()), REQUEST_BYTES_MAX as u64);
        bytes.ok().map(HexBytes)
    }

    /// Lists the members' keys on a station's key forms. The forms of registered computers come last, so that they win
    /// over any other form that names the same key.
    pub(super) fn list_key_owners(&self, station: u32) -> Vec<(PublicKey, Seat)> {
        let mut computers = self.store.lock().station(station).computers.clone();
        computers.sort_by_cached_key(|computer| computer.status(&self.keys.read()) != KeyStatus::Unregistered);
        computers.into_iter().flat_map(|computer| computer.request.members).map(|one| (one.key, one.seat)).collect()
    }
}
