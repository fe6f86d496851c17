//! A node's key folder, with one key per purpose, and the public keys that it contributes to the ceremony.
//!
//! | file | contents |
//! |---|---|
//! | `cosigner.key`, `log.key`, `promise.key`, `batch.key` | encrypted, in a device, or unencrypted: see [`tamga_keys`] |
//! | `tls.key`, `tls.crt` | P-256 key (PKCS #8, optionally encrypted) and certificate, PEM |
//! | `public.json` | the public keys and the certificate's pin, which the organisations exchange |
//!
//! Two subfolders may hold individual keys (`cosigner.key`, `standby.key`, `log.key`, `promise.key`). `next/` has keys
//! that a decision of the organisations will activate, and `previous/` has keys that one has replaced. The ledger
//! determines which of them sign, so no operator has to swap files at a precise moment.
//!
//! Each file states its purpose, so that a key copied to the wrong name is rejected instead of being used for two
//! things. Secret files are created with mode 0600, and [`check_modes`] rejects wider permissions.
//!
//! A real election refuses unencrypted keys, with no override: someone would set it in a hurry and never remove it.

use std::io;
use std::path::{Path, PathBuf};

use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use tamga_keys::{
    Key, KeyFile, NodeCard, Passphrase, TokenUri, check_mode, is_encrypted, protect_pem, read_text, rewrite_key,
    unprotect_pem, write_key, write_new,
};
pub use tamga_keys::{KeyFileError, Passphrases, Purpose, read_key};
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::kinds::NodeKeys;
use tamga_ledger::sign::{self, Signer};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;
use zeroize::Zeroizing;

use crate::core::{NodeSecrets, NodeSigners, OtherKeys};
use crate::tls::TlsIdentity;

/// Files of a node's folder that must not be readable by others.
const SECRET_FILES: [&str; 5] = ["cosigner.key", "log.key", "promise.key", "batch.key", "tls.key"];

/// Why keys cannot be used.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("node_key")]
pub enum KeyError {
    /// A key file cannot be used.
    #[error(transparent)]
    File(#[from] KeyFileError),
    /// An operation on the folder or one of its other files failed.
    #[error("cannot {action} {path}: {source}")]
    Io {
        /// The operation that was attempted.
        action: &'static str,
        /// The file or folder.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// A key is unencrypted although the election is a real one.
    #[error(
        "{path} is unencrypted, but this is a real election: encrypt it with `tamga-node protect-keys {}`; unencrypted \
         keys are only for tests and rehearsals", .path.parent().unwrap_or(.path).display()
    )]
    Clear {
        /// The unencrypted file.
        path: PathBuf,
    },
    /// The node runs in practice mode, and its election is real.
    #[error("this is a real election, and the node was started as part of a practice election: unset TAMGA_PRACTICE")]
    Practice,
    /// The TLS key or certificate cannot be used.
    #[error("{path}: {what}")]
    Tls {
        /// The path of the file.
        path: PathBuf,
        /// A description of the problem.
        what: String,
    },
    /// The key differs from the one that the genesis record registers.
    #[error(
        "the {what} in {folder} is not the one that the genesis record registers for node {node} ({registered}); this is \
         another node's folder, or another election's genesis file"
    )]
    NotRegistered {
        /// The name of the key that does not match.
        what: &'static str,
        /// The folder that contains the mismatched key.
        folder: PathBuf,
        /// The node's id.
        node: u32,
        /// The public key or TLS key digest that is registered for the node.
        registered: String,
    },
}

/// How new key files are protected.
#[derive(Clone, Copy, Default)]
pub struct Protection<'a> {
    /// The passphrase and the randomness source for salts, or `None` to leave the key files unencrypted.
    pub passphrase: Option<(&'a Passphrase, &'a dyn Entropy)>,
    /// The keys held in hardware devices, each with its public key. For these keys, the key file contains only a
    /// reference to the device.
    pub devices: &'a [(Purpose, TokenUri, PublicKey)],
}

impl Protection<'_> {
    /// Writes one key's file.
    pub(crate) fn write(
        &self,
        disk: &dyn Disk,
        folder: &Path,
        purpose: Purpose,
        key: &SigningKey,
    ) -> Result<(), KeyFileError> {
        match self.devices.iter().find(|(held, ..)| *held == purpose) {
            Some((_, uri, public)) => {
                let text = format!("tamga-key/v2 {} {public}\n{uri}\n", purpose.name());
                write_new(disk, &folder.join(purpose.file()), text.as_bytes())
            }
            None => write_key(disk, folder, purpose, key, self.passphrase),
        }
    }
}

/// A node's newly generated keys, all in memory.
#[derive(Debug, Clone)]
pub struct NodeIdentity {
    /// The node's cosigner, log, promise and batch keys.
    pub secrets: NodeSecrets,
    /// TLS certificate with its key.
    pub tls: TlsIdentity,
}

impl NodeIdentity {
    /// Writes a node's key folder. Existing files are never replaced.
    ///
    /// # Errors
    /// Returns a [`KeyError`] if a write fails, with an I/O error of kind `AlreadyExists` if there are keys already.
    pub fn write(&self, disk: &dyn Disk, folder: &Path, protection: Protection<'_>) -> Result<(), KeyError> {
        disk.create_dir_all(folder).map_err(io_error("create", folder))?;
        let NodeSecrets { cosigner, log, promise, batch } = &self.secrets;
        protection.write(disk, folder, Purpose::Cosigner, cosigner)?;
        protection.write(disk, folder, Purpose::Log, log)?;
        protection.write(disk, folder, Purpose::Promise, promise)?;
        protection.write(disk, folder, Purpose::Batch, batch)?;
        let path = folder.join("tls.key");
        let key = match protection.passphrase {
            Some((passphrase, entropy)) => Zeroizing::new(
                protect_pem(self.tls.key_pem(), passphrase, entropy)
                    .map_err(|error| KeyError::Tls { path: path.clone(), what: error.to_string() })?,
            ),
            None => Zeroizing::new(self.tls.key_pem().to_owned()),
        };
        write_new(disk, &path, key.as_bytes())?;
        write_new(disk, &folder.join("tls.crt"), self.tls.certificate_pem().as_bytes())?;
        disk.sync_dir(folder).map_err(io_error("sync", folder))
    }

    /// Returns the public keys in the form that the genesis record lists.
    #[must_use]
    pub fn public(&self, id: u32, cosigner_name: &str) -> NodeKeys {
        NodeKeys {
            id,
            cosigner_name: cosigner_name.to_owned(),
            cosigner_key: sign::public_key(&self.secrets.cosigner),
            log_key: sign::public_key(&self.secrets.log),
            promise_key: sign::public_key(&self.secrets.promise),
            batch_key: sign::public_key(&self.secrets.batch),
            tls_spki_sha256: self.tls.spki_sha256(),
        }
    }
}

/// The unlocked keys of a running node, in memory or in hardware devices.
#[derive(Debug, Clone)]
pub struct LoadedIdentity {
    /// The signers for the node's cosigner, log, promise and batch keys.
    pub signers: NodeSigners,
    /// TLS certificate with its key.
    pub tls: TlsIdentity,
    /// The key files that are unencrypted.
    pub clear: Vec<PathBuf>,
}

impl LoadedIdentity {
    /// Reads and unlocks a node's key folder.
    ///
    /// # Errors
    /// Returns a [`KeyError`] with the path if a file cannot be read or unlocked.
    pub fn load(disk: &dyn Disk, folder: &Path, passphrases: &Passphrases) -> Result<Self, KeyError> {
        let mut clear = Vec::new();
        let mut key = |purpose: Purpose| -> Result<_, KeyFileError> {
            let file = KeyFile::read(disk, folder, purpose)?;
            if file.is_clear() {
                clear.push(folder.join(purpose.file()));
            }
            Ok(file.unlock(passphrases)?.into_signer())
        };
        let signers = NodeSigners {
            cosigner: key(Purpose::Cosigner)?,
            log: key(Purpose::Log)?,
            promise: key(Purpose::Promise)?,
            batch: key(Purpose::Batch)?,
            other: OtherKeys::default(),
        };
        let signers = NodeSigners { other: other_keys_in(disk, folder, passphrases, &mut clear)?, ..signers };
        let (tls, tls_clear) = load_tls(disk, folder, passphrases)?;
        if tls_clear {
            clear.push(folder.join("tls.key"));
        }
        Ok(Self { signers, tls, clear })
    }

    /// Returns the public keys in the form that the genesis record lists.
    #[must_use]
    pub fn public(&self, id: u32, cosigner_name: &str) -> NodeKeys {
        let [cosigner_key, log_key, promise_key, batch_key] = self.signers.public();
        let cosigner_name = cosigner_name.to_owned();
        let tls_spki_sha256 = self.tls.spki_sha256();
        NodeKeys { id, cosigner_name, cosigner_key, log_key, promise_key, batch_key, tls_spki_sha256 }
    }

    /// Rejects unencrypted keys in a real election, and otherwise warns about them.
    ///
    /// # Errors
    /// Returns [`KeyError::Clear`] if `real` is true and any key is unencrypted.
    pub fn check_clear(&self, real: bool) -> Result<(), KeyError> {
        metrics::gauge!("tamga_keys_in_the_clear").set(self.clear.len() as f64);
        match self.clear.first() {
            _ if real && tamga_platform::practice::is_clock_shifted() => Err(KeyError::Practice),
            None => Ok(()),
            Some(path) if real => Err(KeyError::Clear { path: path.clone() }),
            Some(path) => {
                let files = self.clear.len();
                let folder = path.parent().unwrap_or(path).display().to_string();
                tracing::warn!(
                    files,
                    folder,
                    "SECRET KEYS ARE IN THE CLEAR: whoever reads these files can sign as this node; for tests and rehearsals only"
                );
                Ok(())
            }
        }
    }

    /// Checks that the key that signs batches is the one that the organisations registered for this node.
    ///
    /// # Errors
    /// Returns [`KeyError::NotRegistered`] if it differs.
    pub fn check(&self, registered: &NodeKeys, folder: &Path) -> Result<(), KeyError> {
        let own = self.public(registered.id, &registered.cosigner_name);
        let refuse = |what, registered_key: String| {
            let folder = folder.to_owned();
            let node = registered.id;
            Err(KeyError::NotRegistered { what, folder, node, registered: registered_key })
        };
        // The batch key never changes. The other keys may have been replaced by a decision, so the ledger decides
        // those.
        if own.batch_key != registered.batch_key {
            return refuse("batch key", registered.batch_key.to_string());
        }
        Ok(())
    }
}

/// The subfolders that hold a node's next and previous sets of keys.
const OTHER_FOLDERS: [&str; 2] = ["next", "previous"];

/// Loads the node's upcoming and previous keys, if any. Every file is optional.
fn other_keys_in(
    disk: &dyn Disk,
    folder: &Path,
    passphrases: &Passphrases,
    clear: &mut Vec<PathBuf>,
) -> Result<OtherKeys, KeyError> {
    let mut other = OtherKeys::default();
    for folder in OTHER_FOLDERS.map(|name| folder.join(name)) {
        for purpose in [Purpose::Cosigner, Purpose::Standby, Purpose::Log, Purpose::Promise] {
            let file = match KeyFile::read(disk, &folder, purpose) {
                Ok(file) => file,
                Err(KeyFileError::Io { source, .. }) if source.kind() == io::ErrorKind::NotFound => continue,
                Err(error) => return Err(error.into()),
            };
            if file.is_clear() {
                clear.push(folder.join(purpose.file()));
            }
            let signer = file.unlock(passphrases)?.into_signer();
            match purpose {
                Purpose::Log => other.logs.push(signer),
                Purpose::Promise => other.promises.push(signer),
                _ => other.cosigners.push(signer),
            }
        }
    }
    Ok(other)
}

/// Loads a folder's TLS key and certificate, and returns whether the key is unencrypted.
pub(crate) fn load_tls(
    disk: &dyn Disk,
    folder: &Path,
    passphrases: &Passphrases,
) -> Result<(TlsIdentity, bool), KeyError> {
    let certificate = read_text(disk, &folder.join("tls.crt"))?;
    let path = folder.join("tls.key");
    let mut key = read_text(disk, &path)?;
    let clear = !is_encrypted(&key);
    if !clear {
        let passphrase = passphrases.get();
        let passphrase = passphrase.map_err(|source| KeyFileError::Passphrase { path: path.clone(), source })?;
        key = unprotect_pem(&key, &passphrase)
            .map_err(|source| KeyFileError::Encryption { path: path.clone(), source })?;
    }
    let tls = TlsIdentity::from_pem(&certificate, &key)
        .map_err(|error| KeyError::Tls { path: folder.join("tls.crt"), what: error.to_string() })?;
    Ok((tls, clear))
}

/// Encrypts every key in a folder with a new passphrase, including a hardware device's stored PIN. Returns the names of
/// the rewritten files.
///
/// # Errors
/// Returns a [`KeyError`] if a file cannot be unlocked or replaced. Files that were already rewritten keep the new
/// passphrase.
pub fn protect_folder(
    disk: &dyn Disk,
    folder: &Path,
    old: &Passphrases,
    (passphrase, entropy): (&Passphrase, &dyn Entropy),
) -> Result<Vec<String>, KeyError> {
    use Purpose::{Batch, Cosigner, Log, Promise, Record, Standby};
    let mut done = Vec::new();
    let names = disk.list(folder).map_err(io_error("list", folder))?;
    // Files that an interrupted run rewrote already use the new passphrase.
    let renewed = Passphrases::fixed(passphrase.as_str());
    for purpose in [Cosigner, Log, Promise, Batch, Record, Standby] {
        if !names.contains(&purpose.file()) {
            continue;
        }
        let file = KeyFile::read(disk, folder, purpose)?;
        let key = file.unlock(old).or_else(|error| file.unlock(&renewed).map_err(|_| error))?;
        if let Key::Memory(key) = key {
            rewrite_key(disk, folder, purpose, &key, (passphrase, entropy))?;
            done.push(purpose.file());
        } else if let Some(pin) = old.get().ok().and_then(|old| file.decrypt_pin(&old).ok().flatten()) {
            tamga_keys::store_device_pin(disk, folder, purpose, &pin, (passphrase, entropy))?;
            done.push(purpose.file());
        }
    }
    if names.iter().any(|name| name == tamga_keys::SHARE_KEY_FILE) {
        tamga_keys::protect_share_key(disk, folder, old, (passphrase, entropy))?;
        done.push(tamga_keys::SHARE_KEY_FILE.to_owned());
    }
    if names.iter().any(|name| name == "tls.key") {
        let (tls, _) =
            load_tls(disk, folder, old).or_else(|error| load_tls(disk, folder, &renewed).map_err(|_| error))?;
        let path = folder.join("tls.key");
        let text = protect_pem(tls.key_pem(), passphrase, entropy)
            .map_err(|error| KeyError::Tls { path: path.clone(), what: error.to_string() })?;
        disk.replace(&path, text.as_bytes()).map_err(io_error("replace", &path))?;
        done.push("tls.key".to_owned());
    }
    Ok(done)
}

/// The contents of `public.json`, which a node's operator gives to the other organisations before the genesis record is
/// made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PublicNode {
    /// The node's id, which the organisations agree on beforehand.
    pub id: u32,
    /// The C2SP key name under which the node cosigns.
    pub cosigner_name: String,
    /// The public key with which the node cosigns checkpoints.
    pub cosigner_key: PublicKey,
    /// The public key with which the node signs published checkpoints.
    pub log_key: PublicKey,
    /// The public key with which the node signs promises and refusals.
    pub promise_key: PublicKey,
    /// The public key with which the node signs batches of records.
    pub batch_key: PublicKey,
    /// The SHA-256 of the TLS certificate's SubjectPublicKeyInfo.
    pub tls_spki_sha256: Digest,
    /// The node's TLS certificate, for clients that want to pin it.
    pub tls_certificate: String,
}

impl PublicNode {
    /// Builds the contents of `public.json` from keys that are already loaded.
    #[must_use]
    pub fn new(keys: &NodeKeys, tls: &TlsIdentity) -> Self {
        Self {
            id: keys.id,
            cosigner_name: keys.cosigner_name.clone(),
            cosigner_key: keys.cosigner_key,
            log_key: keys.log_key,
            promise_key: keys.promise_key,
            batch_key: keys.batch_key,
            tls_spki_sha256: keys.tls_spki_sha256,
            tls_certificate: tls.certificate_pem().to_owned(),
        }
    }

    /// Builds a node's public description from its key folder. The id and name come from `public.json`, and each key is
    /// derived from its secret.
    ///
    /// # Errors
    /// Returns a [`KeyError`] if the keys cannot be loaded, or if `public.json` is invalid or lists different keys.
    pub fn of_folder(disk: &dyn Disk, folder: &Path, passphrases: &Passphrases) -> Result<Self, KeyError> {
        Self::load_with_keys(disk, folder, passphrases).map(|(public, _)| public)
    }

    /// Reads a folder's `public.json`, without comparing it with the keys.
    pub(super) fn read(disk: &dyn Disk, folder: &Path) -> Result<Self, KeyError> {
        let path = folder.join("public.json");
        serde_json::from_str(&read_text(disk, &path)?).map_err(|error| other_keys(&path, &error.to_string()))
    }

    /// Like [`of_folder`](Self::of_folder), but also returns the unlocked keys, because decrypting them is slow.
    fn load_with_keys(
        disk: &dyn Disk,
        folder: &Path,
        passphrases: &Passphrases,
    ) -> Result<(Self, LoadedIdentity), KeyError> {
        let stated = Self::read(disk, folder)?;
        let identity = LoadedIdentity::load(disk, folder, passphrases)?;
        let found = Self::new(&identity.public(stated.id, &stated.cosigner_name), &identity.tls);
        if found != stated {
            return Err(other_keys(&folder.join("public.json"), "it lists other keys than the folder holds"));
        }
        Ok((found, identity))
    }

    /// Creates the node's card for the founding ceremony: its public description, with a proof of possession for each
    /// key. `address` is the `host:port` at which other nodes reach this one.
    ///
    /// # Errors
    /// Returns a [`KeyError`] in the same cases as [`of_folder`](Self::of_folder), or if a device fails to sign.
    pub fn card_of_folder(
        disk: &dyn Disk,
        folder: &Path,
        passphrases: &Passphrases,
        address: Option<&str>,
    ) -> Result<NodeCard, KeyError> {
        let (stated, LoadedIdentity { signers, tls, .. }) = Self::load_with_keys(disk, folder, passphrases)?;
        let keys = [&*signers.cosigner, &*signers.log, &*signers.promise, &*signers.batch];
        make_card((stated.id, &stated.cosigner_name), keys.map(|key| key as &dyn Signer), &tls, address, folder)
    }

    /// Returns the public keys in the form that the genesis record lists.
    #[must_use]
    pub fn keys(&self) -> NodeKeys {
        NodeKeys {
            id: self.id,
            cosigner_name: self.cosigner_name.clone(),
            cosigner_key: self.cosigner_key,
            log_key: self.log_key,
            promise_key: self.promise_key,
            batch_key: self.batch_key,
            tls_spki_sha256: self.tls_spki_sha256,
        }
    }
}

/// Creates and checks a node's card. `signers` are its cosigner, log, promise and batch keys.
pub(super) fn make_card(
    (id, cosigner_name): (u32, &str),
    signers: [&dyn Signer; 4],
    tls: &TlsIdentity,
    address: Option<&str>,
    folder: &Path,
) -> Result<NodeCard, KeyError> {
    let fault = |what: String| KeyError::Tls { path: folder.join("tls.key"), what };
    let spki = tls.spki().map_err(|error| fault(error.to_string()))?;
    let tls_sign = |message: &[u8]| tls.sign(message).map_err(|error| error.to_string());
    let made = NodeCard::make_at(id, cosigner_name, signers, &spki, address, tls_sign);
    let card = made.map_err(|error| fault(error.to_string()))?;
    card.check().map_err(|error| fault(error.to_string()))?;
    Ok(card)
}

fn other_keys(path: &Path, what: &str) -> KeyError {
    io_error("use", path)(io::Error::new(io::ErrorKind::InvalidData, what.to_owned()))
}

/// Rejects secret files that other users of the machine could read. Intended to be called from `main`; see
/// [`tamga_keys::check_mode`].
///
/// # Errors
/// Returns a [`KeyFileError`] if a file's permissions are too wide.
pub fn check_modes(folder: &Path) -> Result<(), KeyFileError> {
    SECRET_FILES.iter().try_for_each(|name| check_mode(&folder.join(name)))
}

pub(crate) fn io_error(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> KeyError {
    let path = path.to_owned();
    move |source| KeyError::Io { action, path, source }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use tamga_platform::disk::{MemDisk, OsDisk};
    use tamga_platform::entropy::SeededEntropy;

    use super::*;
    use crate::provision::generate_node;

    fn generated() -> crate::provision::GeneratedNode {
        generate_node(&SeededEntropy::new(1), 3, "obs-a/node-3").unwrap()
    }

    #[test]
    fn node_keys_round_trip_through_files() {
        let disk = MemDisk::default();
        let folder = Path::new("/keys");
        let node = generated();
        node.identity.write(&disk, folder, Protection::default()).unwrap();
        let read = LoadedIdentity::load(&disk, folder, &Passphrases::nowhere()).unwrap();
        assert_eq!(read.public(3, "obs-a/node-3"), node.public);
        let again = node.identity.write(&disk, folder, Protection::default()).unwrap_err();
        let KeyError::File(KeyFileError::Io { source, .. }) = again else { panic!("{again}") };
        assert_eq!(source.kind(), io::ErrorKind::AlreadyExists);
    }

    #[test]
    fn unencrypted_keys_are_refused_in_a_real_election_and_can_be_encrypted_in_place() {
        let disk = MemDisk::default();
        let folder = Path::new("/keys");
        let node = generated();
        node.identity.write(&disk, folder, Protection::default()).unwrap();
        let read = LoadedIdentity::load(&disk, folder, &Passphrases::nowhere()).unwrap();
        assert_eq!(read.clear.len(), 5);
        read.check_clear(false).unwrap();
        assert!(matches!(read.check_clear(true), Err(KeyError::Clear { .. })));
        let first = Passphrase::new("a first passphrase");
        let entropy = SeededEntropy::new(2);
        let done = protect_folder(&disk, folder, &Passphrases::nowhere(), (&first, &entropy)).unwrap();
        assert_eq!(done.len(), 5);
        LoadedIdentity::load(&disk, folder, &Passphrases::nowhere()).unwrap_err();
        LoadedIdentity::load(&disk, folder, &Passphrases::fixed("another one")).unwrap_err();
        let read = LoadedIdentity::load(&disk, folder, &Passphrases::fixed(first.as_str())).unwrap();
        assert_eq!(read.public(3, "obs-a/node-3"), node.public);
        read.check_clear(true).unwrap();
        let secret = node.identity.secrets.log.to_bytes();
        let text = disk.read(&folder.join("log.key"), 65_536).unwrap();
        assert!(!String::from_utf8(text).unwrap().contains(&hex::encode(secret)));
    }

    #[test]
    fn a_key_under_the_wrong_name_is_refused() {
        let disk = MemDisk::default();
        let folder = Path::new("/keys");
        generated().identity.write(&disk, folder, Protection::default()).unwrap();
        disk.rename(&folder.join("log.key"), &folder.join("batch.key")).unwrap();
        let error = LoadedIdentity::load(&disk, folder, &Passphrases::nowhere()).unwrap_err().to_string();
        assert!(error.contains("log.key"), "{error}");
        let read = || read_key(&disk, folder, Purpose::Batch, &Passphrases::nowhere()).unwrap_err().to_string();
        let error = read();
        assert!(error.contains("holds a log key, but a batch key is needed"), "{error}");
        disk.replace(&folder.join("batch.key"), b"secret").unwrap();
        let error = read();
        assert!(error.contains("not a key file") && !error.contains("secret"), "{error}");
    }

    #[test]
    fn permissive_key_file_modes_are_rejected() {
        let folder = tempfile::tempdir().unwrap();
        generated().identity.write(&OsDisk, folder.path(), Protection::default()).unwrap();
        check_modes(folder.path()).unwrap();
        let path = folder.path().join("promise.key");
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o640)).unwrap();
        let error = check_modes(folder.path()).unwrap_err().to_string();
        assert!(error.contains("promise.key has mode 0640"), "{error}");
    }
}
