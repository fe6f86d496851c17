//! The registry's signature on a station's offline voter list, which the file format calls a pack.
//!
//! A pack is encrypted to a public key from the device's card, so anyone who has the card can make one that decrypts.
//! The signature shows who made it.
//!
//! ```text
//! file    = "tamga signed station pack v1\n" ‖ registry's public key (32) ‖ signature (64) ‖ encrypted pack
//! message = "tamga/station-pack/v1\n" ‖ election id (32) ‖ encrypted pack
//! ```
//!
//! The encryption already binds the pack to its station and device.

use super::voter_list_error::VoterListError;
use ed25519_dalek::{Signature, VerifyingKey};
use tamga_ledger::ids::{ElectionId, PublicKey};
use tamga_ledger::sign::{Signer, SignerError};

const HEADER: &[u8] = b"tamga signed station pack v1\n";
const DOMAIN: &[u8] = b"tamga/station-pack/v1\n";

/// The contents of a file that holds an offline voter list. The file may be signed or unsigned.
#[derive(Debug, Clone, Copy)]
pub struct VoterListFile<'a> {
    signer: Option<PublicKey>,
    encrypted: &'a [u8],
}

impl<'a> VoterListFile<'a> {
    /// Signs the output of [`OfflineVoterList::seal`](super::OfflineVoterList::seal) and returns the signed file.
    ///
    /// # Errors
    /// [`SignerError`] if the key is held in a hardware device that fails to sign.
    pub fn sign(encrypted: &[u8], election: &ElectionId, registry: &dyn Signer) -> Result<Vec<u8>, SignerError> {
        let signature = registry.sign_bytes(&message(election, encrypted))?;
        Ok([HEADER, &registry.public_key().0, &signature.0, encrypted].concat())
    }

    /// Reads the file and verifies its signature, if it has one.
    ///
    /// # Errors
    /// [`VoterListError::NotOpened`], if the signature is invalid or is for another election.
    pub fn from_bytes(bytes: &'a [u8], election: &ElectionId) -> Result<Self, VoterListError> {
        let Some(signed) = bytes.strip_prefix(HEADER) else { return Ok(Self { signer: None, encrypted: bytes }) };
        let verify = || {
            let (key, rest) = signed.split_first_chunk::<32>()?;
            let (signature, encrypted) = rest.split_first_chunk::<64>()?;
            let verifier = VerifyingKey::from_bytes(key).ok()?;
            verifier.verify_strict(&message(election, encrypted), &Signature::from_bytes(signature)).ok()?;
            Some(Self { signer: Some(PublicKey(*key)), encrypted })
        };
        verify().ok_or(VoterListError::NotOpened)
    }

    /// Returns the key that signed the file. Anyone can sign such a file, so the caller must check the key with
    /// [`is_registry_key`](tamga_author::registry::is_registry_key).
    #[must_use]
    pub const fn signer(&self) -> Option<PublicKey> {
        self.signer
    }

    /// Returns the encrypted list, to be passed to [`OfflineVoterList::open`](super::OfflineVoterList::open).
    #[must_use]
    pub const fn encrypted(&self) -> &'a [u8] {
        self.encrypted
    }
}

fn message(election: &ElectionId, encrypted: &[u8]) -> Vec<u8> {
    [DOMAIN, election.as_ref(), encrypted].concat()
}
