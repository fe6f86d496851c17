//! The files in which an enrolled computer keeps everything that it needs in order to start, online or offline.
//!
//! | file | contents | protection |
//! |---|---|---|
//! | `enrolment.json` | the unit, members, addresses and encrypted device key | a MAC under the device key |
//! | `election.json` | the genesis entry and the definition | the genesis digest |
//! | `members/KEY-ID/record.key` | one member's key | that member's passphrase |
//! | `voters.pack` | the offline voter list | encrypted to the device, and signed by the registry |
//!
//! The device key is encrypted once for each member, under that member's key. Any member can therefore start the desk
//! with their own passphrase, and there is no shared one. `enrolment.json` is replaced atomically and written last, so
//! a power cut leaves at most an unused key file.

use crate::VOTER_LIST_BYTES_MAX;
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use tamga_enrolment::{
    Addresses, ElectionData, EnrolmentCode, EnrolmentError, HexBytes, RequestedMember, Seat, VerifiedElection, to_json,
};
use tamga_keys::{Key, KeyFile, KeyFileError, Passphrase, Passphrases, Purpose, write_key};
use tamga_ledger::ids::{Digest, ElectionId, PublicKey};
use tamga_ledger::record::UnitId;
use tamga_ledger::sign;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{Entropy, random_bytes};
use tamga_platform::stored::{StoredError, StoredFile};
use zeroize::Zeroizing;

const SETTINGS_FILE: &str = "enrolment.json";
const ELECTION_FILE: &str = "election.json";
const VOTER_LIST_FILE: &str = "voters.pack";
const FILE_BYTES_MAX: u64 = 64 << 20;

/// The contents of `enrolment.json`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Settings {
    pub(super) unit: UnitId,
    pub(super) election: ElectionId,
    /// The service's `HOST:PORT`.
    pub(super) service: String,
    pub(super) code: EnrolmentCode,
    pub(super) device: PublicKey,
    pub(super) members: Vec<Member>,
    /// The revision number of the enrolment request, or 0 if the members have not sent the request yet.
    pub(super) revision: u64,
    /// The enrolment service's answer, or `None` until the device key is registered in the ledger.
    pub(super) registration: Option<Registration>,
    /// The desk's number, unless it is its unit's first. A further desk's members' keys only unlock the computer, and
    /// are never registered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) desk: Option<u32>,
    /// The correction that has replaced this ledger, once its link has been verified.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) corrected_by: Option<ElectionId>,
}

/// The data that the station saves from the enrolment service's answer: addresses, governance history and the
/// registry's keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Registration {
    pub(super) addresses: Addresses,
    pub(super) history: HexBytes,
    pub(super) registry_keys: BTreeSet<PublicKey>,
}

/// A seat on the station's commission, and the keys of the member who holds it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Member {
    /// The person who held this seat on the commission when the computer was enrolled.
    pub(super) appointed: Seat,
    /// Whether the member was skipped during enrolment.
    pub(super) is_absent: bool,
    /// The key with which the member currently signs records.
    pub(super) current: Option<MemberKey>,
    /// The member's new key, while it awaits registration. Once registered, it replaces `current`.
    pub(super) pending: Option<MemberKey>,
}

/// A member's public key, along with an encrypted copy of the device key. The member's secret key decrypts that copy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct MemberKey {
    pub(super) public: RequestedMember,
    wrapped_device_key: Digest,
}

impl Member {
    pub(super) const fn new(appointed: Seat) -> Self {
        Self { appointed, is_absent: false, current: None, pending: None }
    }

    /// Returns the member's key for the next enrolment request: the pending key if there is one, otherwise the current
    /// key.
    pub(super) fn newest_key(&self) -> Option<&MemberKey> {
        self.pending.as_ref().or(self.current.as_ref())
    }

    /// Returns the member's current name and role. These come from their key, or from the appointment if they have no
    /// key.
    pub(super) fn seat(&self) -> &Seat {
        self.current.as_ref().or(self.pending.as_ref()).map_or(&self.appointed, |key| &key.public.seat)
    }
}

/// `enrolment.json` as it was read. Its MAC can only be checked once a member has decrypted the device key.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct SettingsFile {
    pub(super) settings: Settings,
    mac: Digest,
}

impl SettingsFile {
    /// Returns whether these are the unchanged settings of the computer with this key.
    pub(super) fn is_authentic(&self, device: &SigningKey) -> bool {
        sign::public_key(device) == self.settings.device && authenticate(&self.settings, device) == self.mac.0
    }
}

/// An enrolled computer's folder.
#[derive(Debug, Clone)]
pub(super) struct Folder {
    pub(super) path: PathBuf,
    pub(super) disk: Arc<dyn Disk>,
    pub(super) entropy: Arc<dyn Entropy>,
}

impl Folder {
    pub(super) fn read_settings(&self) -> Result<Option<SettingsFile>, EnrolmentError> {
        Ok(self.file(SETTINGS_FILE).read_json()?)
    }

    pub(super) fn write_settings(&self, settings: &Settings, device: &SigningKey) -> Result<(), EnrolmentError> {
        let file = SettingsFile { settings: settings.clone(), mac: Digest(authenticate(settings, device).into()) };
        Ok(self.file(SETTINGS_FILE).write_json(&file)?)
    }

    pub(super) fn remove_settings(&self) -> Result<(), EnrolmentError> {
        let path = self.path.join(SETTINGS_FILE);
        match self.disk.remove(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed.and_then(|()| self.disk.sync_dir(&self.path)).map_err(EnrolmentError::in_file(&path)),
        }
    }

    /// Reads the saved election data. If that fails, the enrolment service can send it again.
    pub(super) fn read_election(&self, pinned: &ElectionId) -> Result<Option<VerifiedElection>, StoredError> {
        self.file(ELECTION_FILE)
            .read_with(|bytes| serde_json::from_slice::<ElectionData>(&bytes).ok()?.verify(pinned).ok())
    }

    pub(super) fn write_election(&self, election: &ElectionData) -> Result<(), EnrolmentError> {
        self.write(ELECTION_FILE, to_json(election).as_bytes())
    }

    pub(super) fn voter_list_file(&self) -> StoredFile<'_> {
        self.file(VOTER_LIST_FILE).with_limit(VOTER_LIST_BYTES_MAX)
    }

    pub(super) fn write_voter_list(&self, bytes: &[u8]) -> Result<(), EnrolmentError> {
        self.write(VOTER_LIST_FILE, bytes)
    }

    pub(super) fn key_path(&self, key: &PublicKey) -> PathBuf {
        self.key_folder(key).join(Purpose::Record.file())
    }

    /// Generates a member's key, and saves it under their passphrase.
    pub(super) fn create_member_key(
        &self,
        seat: Seat,
        passphrase: &Passphrase,
        settings: &Settings,
        device: &SigningKey,
    ) -> Result<MemberKey, EnrolmentError> {
        let key = self.generate_key();
        let public = RequestedMember::new(seat, &key, &settings.election, settings.unit);
        let folder = self.key_folder(&public.key);
        self.disk.create_dir_all(&folder).map_err(EnrolmentError::in_file(&folder))?;
        write_key(&*self.disk, &folder, Purpose::Record, &key, Some((passphrase, &*self.entropy)))?;
        Ok(MemberKey { public, wrapped_device_key: Digest(*apply_pad(device.as_bytes(), &key, &settings.device)) })
    }

    /// Copies a member's key file from another election's folder. The key stays encrypted under their passphrase.
    pub(super) fn copy_member_key(&self, from: &Self, key: &PublicKey) -> Result<(), EnrolmentError> {
        let source = from.key_path(key);
        let bytes = from.disk.read(&source, FILE_BYTES_MAX).map_err(EnrolmentError::in_file(&source))?;
        let folder = self.key_folder(key);
        self.disk.create_dir_all(&folder).map_err(EnrolmentError::in_file(&folder))?;
        let path = self.key_path(key);
        self.disk.replace(&path, &bytes).map_err(EnrolmentError::in_file(&path))
    }

    pub(super) fn generate_key(&self) -> SigningKey {
        SigningKey::from_bytes(&Zeroizing::new(random_bytes(&*self.entropy)))
    }

    /// Decrypts the device key with one member's passphrase, and uses that key to verify the settings file.
    pub(super) fn unlock(
        &self,
        file: &SettingsFile,
        member: &MemberKey,
        passphrase: &str,
    ) -> Result<SigningKey, EnrolmentError> {
        let path = self.key_path(&member.public.key);
        let key_file = KeyFile::read_path(&*self.disk, &path, Purpose::Record)?;
        let key = match key_file.unlock(&Passphrases::fixed(passphrase)) {
            // An unencrypted file would accept any passphrase, and is never written here.
            Ok(Key::Memory(key)) if !key_file.is_clear() => key,
            Ok(_) => return Err(EnrolmentError::Damaged { path }),
            Err(KeyFileError::Encryption { .. } | KeyFileError::Passphrase { .. }) => {
                return Err(EnrolmentError::PassphraseWrong);
            }
            Err(error) => return Err(error.into()),
        };
        let device = SigningKey::from_bytes(&apply_pad(&member.wrapped_device_key.0, &key, &file.settings.device));
        if file.is_authentic(&device) { Ok(device) } else { Err(self.damaged(SETTINGS_FILE)) }
    }

    pub(super) fn write(&self, name: &str, bytes: &[u8]) -> Result<(), EnrolmentError> {
        Ok(self.file(name).write(bytes)?)
    }

    pub(super) fn read(&self, name: &str, bytes_max: u64) -> Result<Option<Vec<u8>>, EnrolmentError> {
        Ok(self.file(name).with_limit(bytes_max).read()?)
    }

    fn file(&self, name: &str) -> StoredFile<'_> {
        StoredFile::new(&*self.disk, self.path.join(name)).with_limit(FILE_BYTES_MAX)
    }

    fn key_folder(&self, key: &PublicKey) -> PathBuf {
        self.path.join("members").join(key.id().to_string())
    }

    pub(super) fn damaged(&self, name: &str) -> EnrolmentError {
        EnrolmentError::Damaged { path: self.path.join(name) }
    }
}

/// Encrypts or decrypts a device's secret key by XORing it with a pad derived from a member's key. The pad also depends
/// on the device's public key, so the same pad never encrypts two different secrets. Tampering is detected because the
/// decrypted key no longer matches the public key.
fn apply_pad(secret: &[u8; 32], member: &SigningKey, device: &PublicKey) -> Zeroizing<[u8; 32]> {
    let material = Zeroizing::new([&member.as_bytes()[..], &device.0].concat());
    let pad = Zeroizing::new(blake3::derive_key("tamga 2025 station key wrap v1", &material));
    Zeroizing::new(std::array::from_fn(|index| secret[index] ^ pad[index]))
}

fn authenticate(settings: &Settings, device: &SigningKey) -> blake3::Hash {
    let key = Zeroizing::new(blake3::derive_key("tamga 2025 station enrolment file v1", device.as_bytes()));
    blake3::keyed_hash(&key, to_json(settings).as_bytes())
}
