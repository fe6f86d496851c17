//! A holder's two keys: `record.key` signs its records, and `share.key` decrypts its shares.
//!
//! They are separate so that the share key can be destroyed after the election, and so that a lost signing key can be
//! replaced after stations have encrypted their shares.

use super::ShareHolderError;
use crate::author::AuthorError;
use ed25519_dalek::SigningKey;
use std::path::Path;
use tamga_keys::{
    Key, KeyFileError, Passphrase, Passphrases, Purpose, read_key, read_share_key, write_key, write_share_key,
};
use tamga_ledger::hidden::HolderSecret;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Holder as HolderEntry;
use tamga_ledger::sign::{self, Domain, Signer};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{Entropy, random_bytes};
use zeroize::Zeroizing;

/// A holder's unlocked keys. Use new ones for every election and round.
pub struct HolderKeys {
    signing: Key,
    secret: HolderSecret,
    file_key: Zeroizing<[u8; 32]>,
}

impl std::fmt::Debug for HolderKeys {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("HolderKeys").field("signing", &self.signing).finish_non_exhaustive()
    }
}

impl HolderKeys {
    /// Creates a holder's keys from its signing key and the seed of the key that decrypts its shares.
    #[must_use]
    pub fn new(signing: Key, share_seed: &[u8; 32]) -> Self {
        let file_key = Zeroizing::new(blake3::derive_key("tamga holder files v1", share_seed));
        Self { signing, secret: HolderSecret::from_seed(share_seed), file_key }
    }

    /// Generates keys that exist only in memory, for simulations.
    #[must_use]
    pub fn generate(entropy: &dyn Entropy) -> Self {
        let signing = SigningKey::from_bytes(&Zeroizing::new(random_bytes(entropy)));
        Self::new(Key::Memory(Box::new(signing)), &Zeroizing::new(random_bytes(entropy)))
    }

    /// Generates keys and writes them to `folder`, encrypted if there is a passphrase. Never replaces a key file.
    ///
    /// # Errors
    /// [`KeyFileError`] if a file exists already or cannot be written.
    pub fn create(
        disk: &dyn Disk,
        folder: &Path,
        passphrase: Option<&Passphrase>,
        entropy: &dyn Entropy,
    ) -> Result<Self, KeyFileError> {
        let protection = passphrase.map(|passphrase| (passphrase, entropy));
        let signing = SigningKey::from_bytes(&Zeroizing::new(random_bytes(entropy)));
        let seed = Zeroizing::new(random_bytes(entropy));
        write_key(disk, folder, Purpose::Record, &signing, protection)?;
        write_share_key(disk, folder, &seed, protection)?;
        Ok(Self::new(Key::Memory(Box::new(signing)), &seed))
    }

    /// Reads and unlocks the keys in `folder`.
    ///
    /// # Errors
    /// [`KeyFileError`] if a file cannot be read or unlocked.
    pub fn read(disk: &dyn Disk, folder: &Path, passphrases: &Passphrases) -> Result<Self, KeyFileError> {
        let seed = read_share_key(disk, folder, passphrases)?;
        Ok(Self::new(read_key(disk, folder, Purpose::Record, passphrases)?, &seed))
    }

    /// Returns the key that signs the holder's records and its requests for shares.
    #[must_use]
    pub fn signer(&self) -> &dyn Signer {
        self.signing.signer()
    }

    /// Returns the key that authenticates the holder's journal and audit cache.
    ///
    /// This protects against an attacker who can write to the holder's folder but lacks the passphrase. A forged ledger
    /// state could otherwise trick the holder into publishing a sum that covers only one cell.
    #[must_use]
    pub fn file_key(&self, purpose: &str) -> [u8; 32] {
        *blake3::keyed_hash(&self.file_key, purpose.as_bytes()).as_bytes()
    }

    pub(super) const fn secret(&self) -> &HolderSecret {
        &self.secret
    }

    /// Returns the holder's entry for the Holders record: its public keys, with proofs of possession.
    ///
    /// # Errors
    /// [`ShareHolderError::Author`] if the signing key is in a hardware device and the device fails to sign.
    pub fn card(&self, election: &ElectionId, organisation: &str) -> Result<HolderEntry, ShareHolderError> {
        let signing_key = self.signer().public_key();
        let encryption_key = self.secret.encryption_key();
        let message = HolderEntry::possession_message(election, organisation, &signing_key, &encryption_key);
        Ok(HolderEntry {
            organisation: organisation.to_owned(),
            signing_key,
            encryption_key,
            possession: sign::sign_with(self.signer(), Domain::Possession, &message).map_err(AuthorError::from)?,
            key_proof: self.secret.prove_possession(*election, &signing_key),
        })
    }
}
