//! The keys of everybody who signs. They are created on first use, and serve both rounds.

use crate::StepResult;
use ed25519_dalek::SigningKey;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::path::PathBuf;
use tamga_keys::{Key, KeyFile, Passphrase, Passphrases, Purpose, write_key};
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::entropy::{Entropy, OsEntropy, random_bytes};

/// The passphrase of every key. It has only digits, so that it can be typed with any keyboard layout.
pub(crate) const PASSPHRASE: &str = "111122223333";

/// The folder of keys, with one subfolder for each owner.
pub(crate) struct Keys {
    folder: PathBuf,
    unlocked: Mutex<BTreeMap<String, SigningKey>>,
}

impl Keys {
    pub(crate) fn new(folder: PathBuf) -> Self {
        Self { folder, unlocked: Mutex::default() }
    }

    pub(crate) fn folder_of(&self, owner: &str) -> PathBuf {
        self.folder.join(owner)
    }

    pub(crate) fn file_of(&self, owner: &str) -> PathBuf {
        self.folder_of(owner).join(Purpose::Record.file())
    }

    /// Returns a key whose passphrase the pages ask for.
    pub(crate) fn load_encrypted(&self, owner: &str) -> StepResult<SigningKey> {
        self.load(owner, Some(&Passphrase::new(PASSPHRASE)))
    }

    /// Returns a key that no person uses. It has no passphrase, because key derivation would slow the start.
    pub(crate) fn load_unencrypted(&self, owner: &str) -> StepResult<SigningKey> {
        self.load(owner, None)
    }

    /// Creates an organisation's two keys.
    pub(crate) fn create_organisation(&self, name: &str) -> StepResult {
        self.load_encrypted(name)?;
        Ok(write_key(&OsDisk, &self.folder.join(name), Purpose::Standby, &generate(), None)?)
    }

    pub(crate) fn read_file(&self, owner: &str) -> StepResult<KeyFile> {
        Ok(KeyFile::read_path(&OsDisk, &self.file_of(owner), Purpose::Record)?)
    }

    fn load(&self, owner: &str, passphrase: Option<&Passphrase>) -> StepResult<SigningKey> {
        let mut unlocked = self.unlocked.lock();
        if let Some(key) = unlocked.get(owner) {
            return Ok(key.clone());
        }
        let key = if self.file_of(owner).exists() {
            match self.read_file(owner)?.unlock(&Passphrases::fixed(PASSPHRASE))? {
                Key::Memory(key) => *key,
                Key::Device(_) => return Err("a practice key must be in a file".into()),
            }
        } else {
            let key = generate();
            let folder = self.folder.join(owner);
            let protection = passphrase.map(|passphrase| (passphrase, &OsEntropy as &dyn Entropy));
            OsDisk.create_dir_all(&folder)?;
            write_key(&OsDisk, &folder, Purpose::Record, &key, protection)?;
            key
        };
        unlocked.insert(owner.to_owned(), key.clone());
        Ok(key)
    }
}

pub(crate) fn generate() -> SigningKey {
    SigningKey::from_bytes(&random_bytes(&OsEntropy))
}
