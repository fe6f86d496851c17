//! The registry's signed TLS key.
//!
//! A station learns the registry's address from the enrolment service, and then sends it voters' personal numbers. The
//! registry therefore signs its TLS key with its key in the ledger, so that the service cannot name a server of its
//! own. The address needs no signature, because a server without that TLS key fails the handshake.

use crate::EnrolmentError;
use ed25519_dalek::VerifyingKey;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::io;
use tamga_ledger::ids::{Digest, ElectionId, PublicKey, Signature};
use tamga_ledger::sign::{Signer, SignerError};
use tamga_registry::{RegistryClient, TlsIdentity};

const DOMAIN: &[u8] = b"tamga/registry-tls-key/v1\n";

/// One registry instance's address and signed TLS key, written as `HOST:PORT#KEY#SIGNATURE`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegistryPin {
    /// The registry server's address, as `HOST:PORT`.
    pub address: String,
    /// The SHA-256 hash of the registry server's TLS key.
    pub tls_key: Digest,
    signature: Signature,
}

impl RegistryPin {
    /// Signs `tls_key` with the registry's record key.
    ///
    /// # Errors
    /// [`SignerError`] if the device that holds the key fails to sign.
    pub fn new(address: &str, tls_key: Digest, election: &ElectionId, key: &dyn Signer) -> Result<Self, SignerError> {
        let signature = key.sign_bytes(&signed_bytes(election, &tls_key))?;
        Ok(Self { address: address.to_owned(), tls_key, signature })
    }

    /// Parses `HOST:PORT#KEY#SIGNATURE` without verifying the signature.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (address, rest) = text.split_once('#')?;
        let (tls_key, signature) = rest.split_once('#')?;
        Some(Self { address: address.to_owned(), tls_key: tls_key.parse().ok()?, signature: signature.parse().ok()? })
    }

    /// Returns whether one of `registry_keys` has signed the TLS key for this election.
    #[must_use]
    pub fn is_signed_by<'a>(
        &self,
        election: &ElectionId,
        registry_keys: impl IntoIterator<Item = &'a PublicKey>,
    ) -> bool {
        let message = signed_bytes(election, &self.tls_key);
        let signature = ed25519_dalek::Signature::from_bytes(&self.signature.0);
        let mut keys = registry_keys.into_iter().filter_map(|key| VerifyingKey::from_bytes(&key.0).ok());
        keys.any(|key| key.verify_strict(&message, &signature).is_ok())
    }
}

impl fmt::Display for RegistryPin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{}#{}", self.address, self.tls_key, self.signature)
    }
}

fn signed_bytes(election: &ElectionId, tls_key: &Digest) -> Vec<u8> {
    [DOMAIN, &election.0[..], &tls_key.0[..]].concat()
}

/// Creates a client for a registry instance.
///
/// # Errors
/// Fails if the caller's own TLS key is unusable.
pub fn registry_client(registry: &RegistryPin, own: &TlsIdentity) -> Result<RegistryClient, EnrolmentError> {
    Ok(RegistryClient::new(&registry.address, registry.tls_key, own).map_err(io::Error::other)?)
}

#[cfg(test)]
mod tests {
    use super::super::answer::Addresses;
    use super::*;
    use ed25519_dalek::SigningKey;
    use std::collections::BTreeSet;

    #[test]
    fn a_station_keeps_only_registries_that_a_registry_key_has_signed() {
        let election = ElectionId([1; 32]);
        let registry = SigningKey::from_bytes(&[2; 32]);
        let service = SigningKey::from_bytes(&[3; 32]);
        let sign = |election, key: &SigningKey| RegistryPin::new("registry:1", Digest([4; 32]), election, key).unwrap();
        let genuine = RegistryPin::parse(&sign(&election, &registry).to_string()).unwrap();
        let forged = vec![
            sign(&election, &service),
            sign(&ElectionId([5; 32]), &registry),
            RegistryPin { tls_key: Digest([6; 32]), ..genuine.clone() },
        ];
        let keep = |registries| {
            let keys = BTreeSet::from([registry.public_key()]);
            let kept = Addresses { registries, ..Addresses::default() }.without_unsigned_registries(&election, &keys);
            kept.ok().map(|addresses| addresses.registries)
        };
        assert_eq!(keep([forged.clone(), vec![genuine.clone()]].concat()), Some(vec![genuine]));
        assert_eq!(keep(forged), None);
        assert_eq!(keep(Vec::new()), Some(Vec::new()));
    }
}
