//! The keys of an audit board's members, and the requests with which their organisations register them.
//!
//! A board's folder holds `ID/record.key` and `ID.request` for each member. The request is written last, so a crash
//! leaves at most a key that nobody has heard of.

use super::BoardMember;
use crate::health::{DamagedFile, WatchedFolder};
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::author::{AuthorError, is_delegated_key_proven, prove_delegated_key};
use tamga_keys::{KeyFile, KeyFileError, Passphrase, Purpose, write_key};
use tamga_ledger::ids::{ElectionId, PublicKey, Signature};
use tamga_ledger::kinds::{DELEGATED_UNITS_MAX, DelegatedGrant};
use tamga_ledger::record::UnitId;
use tamga_ledger::sign::public_key;
use tamga_ledger::state::State;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{Entropy, random_bytes};
use tamga_platform::stored::{StoredError, StoredFile, list_folder};
use zeroize::Zeroizing;

/// The maximum size of a request file.
pub const REQUEST_BYTES_MAX: u64 = 4_096;
const REQUEST_EXTENSION: &str = ".request";

/// Why a member's key cannot be created, read or assigned.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("board_key")]
pub enum BoardKeyError {
    /// The file is something else, or its proof of possession does not verify.
    #[error("this is not a request file from an audit board's page, or it is damaged")]
    NotARequest,
    /// The request names another genesis digest.
    #[error("this request was made for another election")]
    OtherElection,
    /// The key can never be assigned again.
    #[error("this key has been revoked: the member must create a new one")]
    Revoked,
    /// The key's earlier and new units together exceed the ledger's limit.
    #[error("one key can be assigned at most {DELEGATED_UNITS_MAX} units")]
    TooManyUnits,
    /// The folder cannot be read or written.
    #[error(transparent)]
    Storage(#[from] io::Error),
    /// A key file cannot be read or written.
    #[error(transparent)]
    KeyFile(#[from] KeyFileError),
    /// The proof of possession cannot be signed.
    #[error(transparent)]
    Signing(#[from] AuthorError),
}

/// A member's request that their organisation register their key. It holds no secret.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct KeyRequest {
    election: ElectionId,
    /// The name of the member's organisation.
    pub organisation: String,
    /// The member's public key.
    pub key: PublicKey,
    pub(crate) possession: Signature,
}

impl KeyRequest {
    /// Parses a request file, and verifies its proof of possession.
    ///
    /// # Errors
    /// Fails if the file is not an intact request for `election`.
    pub fn from_bytes(bytes: &[u8], election: &ElectionId) -> Result<Self, BoardKeyError> {
        let request: Self = serde_json::from_slice(bytes).map_err(|_| BoardKeyError::NotARequest)?;
        if request.election != *election {
            return Err(BoardKeyError::OtherElection);
        }
        let is_proven = is_delegated_key_proven(election, &request.organisation, &request.key, &request.possession);
        is_proven.then_some(request).ok_or(BoardKeyError::NotARequest)
    }

    /// Returns the grant that assigns `units` to this key, in addition to the units that it already has.
    ///
    /// # Errors
    /// Fails if the key is revoked, or would have too many units.
    pub fn grant(&self, state: &State, units: &[UnitId]) -> Result<DelegatedGrant, BoardKeyError> {
        let registered = state.key(&self.key.id());
        if registered.is_some_and(|key| key.revoked.is_some()) {
            return Err(BoardKeyError::Revoked);
        }
        let earlier = registered.and_then(|key| key.delegation()).into_iter().flat_map(|rights| &rights.units);
        let grant = DelegatedGrant::for_audit_board(self.key, self.possession, earlier.chain(units).copied());
        if grant.units.len() > DELEGATED_UNITS_MAX { Err(BoardKeyError::TooManyUnits) } else { Ok(grant) }
    }

    pub(crate) fn to_bytes(&self) -> io::Result<Vec<u8>> {
        Ok(serde_json::to_vec_pretty(self)?)
    }

    pub(crate) fn save(&self, disk: &dyn Disk, folder: &Path) -> io::Result<()> {
        disk.create_dir_all(folder)?;
        disk.replace(&folder.join(format!("{}{REQUEST_EXTENSION}", self.key.id())), &self.to_bytes()?)
    }
}

/// Reads the requests that were saved in `folder`. Skips those of other elections, such as the first round.
pub(crate) fn read_requests(disk: &dyn Disk, folder: &Path, election: &ElectionId) -> io::Result<Vec<KeyRequest>> {
    disk.create_dir_all(folder)?;
    Ok(read_each_request(disk, folder, election).into_iter().collect::<Result<_, _>>()?)
}

fn read_each_request(disk: &dyn Disk, folder: &Path, election: &ElectionId) -> Vec<Result<KeyRequest, StoredError>> {
    let decode = |bytes: Vec<u8>| {
        let stated = serde_json::from_slice::<KeyRequest>(&bytes).ok()?.election;
        KeyRequest::from_bytes(&bytes, &stated).ok()
    };
    let read = |name: &String| {
        let request = StoredFile::new(disk, folder.join(name)).with_limit(REQUEST_BYTES_MAX).read_with(decode);
        request.map(|request| request.filter(|request| request.election == *election)).transpose()
    };
    match list_folder(disk, folder) {
        Ok(names) => names.iter().filter(|name| name.ends_with(REQUEST_EXTENSION)).filter_map(read).collect(),
        Err(error) => vec![Err(error)],
    }
}

/// The folder in which a board keeps its members' keys, each encrypted under its owner's passphrase.
pub struct KeyFolder {
    disk: Arc<dyn Disk>,
    path: PathBuf,
    election: ElectionId,
    entropy: Arc<dyn Entropy>,
}

impl KeyFolder {
    /// Creates a handle to the folder at `path`. The folder itself is created when it is first read.
    #[must_use]
    pub fn new(disk: Arc<dyn Disk>, path: PathBuf, election: ElectionId, entropy: Arc<dyn Entropy>) -> Self {
        Self { disk, path, election, entropy }
    }

    /// Returns the requests of the board's members.
    pub fn requests(&self) -> io::Result<Vec<KeyRequest>> {
        read_requests(&*self.disk, &self.path, &self.election)
    }

    /// Returns the file that holds the counts which a node has accepted, but may not have published.
    pub(super) fn signed_file(&self) -> StoredFile<'_> {
        StoredFile::new(&*self.disk, self.path.join("signed.json"))
    }

    pub(crate) fn members(&self) -> Result<Vec<BoardMember>, BoardKeyError> {
        self.requests()?.into_iter().map(|request| self.read_member(request)).collect()
    }

    /// Returns the members whose files are intact, and has `watched` warn of the others.
    pub(crate) fn intact_members(&self, watched: &WatchedFolder) -> Vec<BoardMember> {
        let read = |request: Result<KeyRequest, StoredError>| {
            let request = watched.watch(request).ok()?;
            let key = request.key;
            let member = self.read_member(request).ok().filter(|member| member.key.public_key() == key);
            if member.is_none() {
                watched.report_damage(&self.key_folder(&key).join(Purpose::Record.file()), DamagedFile::Other);
            }
            member
        };
        read_each_request(&*self.disk, &self.path, &self.election).into_iter().filter_map(read).collect()
    }

    /// Creates and stores a key for a member of `organisation`.
    pub fn create(&self, organisation: &str, passphrase: &Passphrase) -> Result<BoardMember, BoardKeyError> {
        self.create_with_request(organisation, passphrase).map(|(member, _)| member)
    }

    /// Like [`create`](Self::create), and also returns the key's request.
    pub(crate) fn create_with_request(
        &self,
        organisation: &str,
        passphrase: &Passphrase,
    ) -> Result<(BoardMember, KeyRequest), BoardKeyError> {
        let secret = SigningKey::from_bytes(&Zeroizing::new(random_bytes(&*self.entropy)));
        let key = public_key(&secret);
        let possession = prove_delegated_key(&self.election, organisation, &secret)?;
        let folder = self.key_folder(&key);
        self.disk.create_dir_all(&folder)?;
        write_key(&*self.disk, &folder, Purpose::Record, &secret, Some((passphrase, &*self.entropy)))?;
        let request = KeyRequest { election: self.election, organisation: organisation.to_owned(), key, possession };
        request.save(&*self.disk, &self.path)?;
        Ok((self.read_member(request.clone())?, request))
    }

    fn read_member(&self, request: KeyRequest) -> Result<BoardMember, BoardKeyError> {
        let key = KeyFile::read(&*self.disk, &self.key_folder(&request.key), Purpose::Record)?;
        Ok(BoardMember { organisation: request.organisation, key })
    }

    fn key_folder(&self, key: &PublicKey) -> PathBuf {
        self.path.join(key.id().to_string())
    }
}
