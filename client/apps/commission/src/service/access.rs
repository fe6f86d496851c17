//! Access files, which let a commission or an organisation call the service.
//!
//! A file has the service's address and TLS key, and a random token. The service keeps only the token's hash, in one
//! file for each party, and reads it at every call. A new access file therefore works at once, and withdraws the
//! party's earlier one.

use super::store::ServiceSettings;
use crate::health::{DamagedFile, WatchedFolder};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::path::{Path, PathBuf};
use tamga_enrolment::EnrolmentError;
use tamga_ledger::ids::{Digest, ElectionId};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{Entropy, random_bytes};
use tamga_platform::stored::{StoredFile, list_folder};

/// The maximum size of an access file.
pub const ACCESS_BYTES_MAX: u64 = 4_096;
/// The central commission's access file, which the service writes into its folder when it first starts.
pub const CENTRAL_ACCESS_FILE: &str = "central.access";
const GRANTS_FOLDER: &str = "access";
/// The number of hex digits at the start of an access token that identify its owner.
const PARTY_ID_DIGITS: usize = 32;

/// A commission or organisation that may call the enrolment service.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Party {
    /// The central commission, which sees every station.
    Central,
    /// The commission of the territory with this number. It can see only its own stations.
    Territory(u32),
    /// The organisation with this name. It may only send and receive drafts.
    Organisation(String),
}

/// The error returned when the election has no such territory or organisation.
#[derive(Debug, Clone, Copy, thiserror::Error, tamga_message::ToMessage)]
#[error_code("unknown_party")]
#[error("the election has no such territory or organisation")]
pub struct UnknownParty;

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Token(pub(super) String);

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Token(secret)")
    }
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct AccessFile {
    pub(super) address: String,
    pub(super) service_key: Digest,
    pub(super) election: ElectionId,
    pub(super) party: Party,
    pub(super) token: Token,
}

impl AccessFile {
    /// Writes the file without a checksum, because people carry it and may correct its address.
    fn write(&self, disk: &dyn Disk, path: &Path) -> Result<(), EnrolmentError> {
        let bytes = serde_json::to_vec(self).map_err(std::io::Error::other);
        bytes.and_then(|bytes| disk.replace(path, &bytes)).map_err(EnrolmentError::in_file(path))
    }

    pub(super) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        serde_json::from_str(&tamga_keys::decode_text(bytes)?).ok()
    }
}

/// The service's record of an access file.
#[derive(Serialize, Deserialize)]
struct AccessGrant {
    party: Party,
    token_hash: Digest,
}

fn party_id(party: &Party) -> String {
    let name = match party {
        Party::Central => "central".to_owned(),
        Party::Territory(number) => format!("territory {number}"),
        Party::Organisation(name) => format!("organisation {name}"),
    };
    blake3::hash(name.as_bytes()).to_hex()[..PARTY_ID_DIGITS].to_owned()
}

fn grant_path(folder: &Path, party_id: &str) -> PathBuf {
    folder.join(GRANTS_FOLDER).join(party_id)
}

/// Writes a new access file for `party` to `out`, and revokes the party's previous access file. `folder` is the
/// enrolment service's folder. The service must have been started at least once, and may still be running.
///
/// # Errors
/// Returns the outer error if a file cannot be read or written, and the inner error if the party is unknown.
pub fn issue_access_file(
    disk: &dyn Disk,
    folder: &Path,
    party: &Party,
    out: &Path,
    entropy: &dyn Entropy,
) -> Result<Result<(), UnknownParty>, EnrolmentError> {
    let settings = ServiceSettings::read_existing(disk, folder)?;
    if !settings.parties.contains(party) {
        return Ok(Err(UnknownParty));
    }
    issue(disk, folder, &settings, party, out, entropy).map(Ok)
}

fn issue(
    disk: &dyn Disk,
    folder: &Path,
    settings: &ServiceSettings,
    party: &Party,
    out: &Path,
    entropy: &dyn Entropy,
) -> Result<(), EnrolmentError> {
    let id = party_id(party);
    let token = Token(format!("{id}{}", hex::encode(random_bytes::<32>(entropy))));
    let grant = AccessGrant { party: party.clone(), token_hash: Digest(blake3::hash(token.0.as_bytes()).into()) };
    let ServiceSettings { address, service_key, election, .. } = settings.clone();
    // The file comes first, so that a mistyped path does not withdraw a working access file.
    AccessFile { address, service_key, election, party: party.clone(), token }.write(disk, out)?;
    let grants = folder.join(GRANTS_FOLDER);
    disk.create_dir_all(&grants).map_err(EnrolmentError::in_file(&grants))?;
    Ok(StoredFile::new(disk, grant_path(folder, &id)).write_json(&grant)?)
}

/// Reports damaged access files, and writes the central commission's if it has none. Later starts update the address in
/// that file.
pub(super) fn prepare_access(
    folder: &WatchedFolder,
    settings: &ServiceSettings,
    entropy: &dyn Entropy,
) -> Result<(), EnrolmentError> {
    let ids = list_folder(folder, &folder.path.join(GRANTS_FOLDER))?;
    for path in ids.iter().filter(|id| id.len() == PARTY_ID_DIGITS).map(|id| grant_path(&folder.path, id)) {
        if StoredFile::new(folder, &path).read_json::<AccessGrant>().is_err() {
            folder.report_damage(&path, DamagedFile::Access);
        }
    }
    let path = folder.path.join(CENTRAL_ACCESS_FILE);
    let central = grant_path(&folder.path, &party_id(&Party::Central));
    if matches!(StoredFile::new(folder, &central).read_json::<AccessGrant>(), Ok(None)) {
        return issue(folder, &folder.path, settings, &Party::Central, &path, entropy);
    }
    match StoredFile::new(folder, &path).read_json::<AccessFile>() {
        Ok(Some(file)) if file.address != settings.address => {
            // The folder reports a failure, and the next start tries again.
            let _ = AccessFile { address: settings.address.clone(), ..file }.write(folder, &path);
        }
        Ok(_) => {}
        Err(_) => {
            folder.report_damage(&path, DamagedFile::Access);
        }
    }
    Ok(())
}

/// Returns the party that `token` belongs to, or `None` if the token is not currently valid.
pub(super) fn authenticate(disk: &dyn Disk, folder: &Path, token: &str) -> Option<Party> {
    let id = token.get(..PARTY_ID_DIGITS).filter(|id| id.bytes().all(|digit| digit.is_ascii_hexdigit()))?;
    let grant: AccessGrant = StoredFile::new(disk, grant_path(folder, id)).read_json().ok()??;
    (blake3::hash(token.as_bytes()) == grant.token_hash.0).then_some(grant.party)
}
