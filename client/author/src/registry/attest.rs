//! Issues attestations: single-use statements by the registry that a voter is present at a given unit and device.

use ed25519_dalek::SigningKey;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tamga_ledger::ids::{ElectionId, KeyId, Nonce, Signature};
use tamga_ledger::kinds::{Attestation, AttestedVoter};
use tamga_ledger::sign::{self, Domain, Signer, SignerError};
use tamga_platform::entropy::{Entropy, random_bytes};
use tokio::sync::Semaphore;

/// The maximum number of signing requests that may wait for a hardware key device at once, each on its own thread.
const DEVICE_CALLS_MAX: usize = 32;

/// The registry's signing service for one election.
pub struct Registry {
    election: ElectionId,
    key: SigningKey,
    entropy: Arc<dyn Entropy>,
}

impl Registry {
    /// Creates a service that signs with `key`, which must be registered with class `Registry`.
    #[must_use]
    pub fn new(election: ElectionId, key: SigningKey, entropy: Arc<dyn Entropy>) -> Self {
        Self { election, key, entropy }
    }

    /// Returns the id of the signing key.
    #[must_use]
    pub fn key_id(&self) -> KeyId {
        sign::public_key(&self.key).id()
    }

    /// Returns the registry's signing key. The same key signs both attestations and the roll.
    #[must_use]
    pub const fn key(&self) -> &SigningKey {
        &self.key
    }

    /// Attests that the voter is present at the given unit and device at `now_ms`.
    ///
    /// Each call uses a fresh nonce, so a device that got no response can ask again and use any one of the
    /// attestations.
    #[must_use]
    pub fn attest(&self, voter: &AttestedVoter, now_ms: u64) -> Attestation {
        let nonce = Nonce(random_bytes(&*self.entropy));
        let message = Attestation::message(&self.election, voter, now_ms, &nonce);
        Attestation {
            registry: self.key_id(),
            at_ms: now_ms,
            nonce,
            signature: sign::sign(&self.key, Domain::Attestation, &message),
        }
    }

    /// Returns the part that signs attestations.
    pub fn into_signer(self) -> AttestationSigner {
        AttestationSigner::new(self.election, Arc::new(self.key), self.entropy)
    }
}

/// Signs attestations with a key that is in memory or held by a hardware device.
///
/// It keeps no counter: each nonce is 128 random bits. Any number of instances can therefore sign for one election
/// without coordination, even with the same key.
pub struct AttestationSigner {
    election: ElectionId,
    key: Arc<dyn Signer>,
    key_id: KeyId,
    entropy: Arc<dyn Entropy>,
    device_calls: Arc<Semaphore>,
    has_failed: AtomicBool,
}

impl AttestationSigner {
    /// Creates a signer. `key` must be registered with class `Registry`.
    #[must_use]
    pub fn new(election: ElectionId, key: Arc<dyn Signer>, entropy: Arc<dyn Entropy>) -> Self {
        let key_id = key.public_key().id();
        let device_calls = Arc::new(Semaphore::new(DEVICE_CALLS_MAX));
        Self { election, key, key_id, entropy, device_calls, has_failed: AtomicBool::new(false) }
    }

    /// Returns the id of the signing key.
    #[must_use]
    pub const fn key_id(&self) -> KeyId {
        self.key_id
    }

    /// Returns the election for which attestations are signed.
    pub const fn election(&self) -> &ElectionId {
        &self.election
    }

    /// Returns the signing key.
    pub fn key(&self) -> Arc<dyn Signer> {
        Arc::clone(&self.key)
    }

    /// Returns the source of randomness.
    pub fn entropy(&self) -> Arc<dyn Entropy> {
        Arc::clone(&self.entropy)
    }

    /// Returns whether the last attempt to sign failed, or the hardware key device is too busy to take another request.
    pub fn is_failing(&self) -> bool {
        self.has_failed.load(Ordering::Relaxed) || self.device_calls.available_permits() == 0
    }

    /// Attests that the voter is present at the given unit and device at `now_ms`.
    pub async fn attest(&self, voter: &AttestedVoter, now_ms: u64) -> Result<Attestation, SignerError> {
        let nonce = Nonce(random_bytes(&*self.entropy));
        let message = Attestation::message(&self.election, voter, now_ms, &nonce);
        let signature = self.sign(message).await;
        self.has_failed.store(signature.is_err(), Ordering::Relaxed);
        Ok(Attestation { registry: self.key_id, at_ms: now_ms, nonce, signature: signature? })
    }

    async fn sign(&self, message: Vec<u8>) -> Result<Signature, SignerError> {
        if self.key.is_instant() {
            return sign::sign_with(&*self.key, Domain::Attestation, &message);
        }
        // The thread holds the permit, so a hung device cannot pile up work after its requests have timed out.
        let permit = Arc::clone(&self.device_calls).acquire_owned().await;
        let key = Arc::clone(&self.key);
        let signed = tokio::task::spawn_blocking(move || {
            let _permit = permit;
            sign::sign_with(&*key, Domain::Attestation, &message)
        });
        signed.await.map_err(|error| SignerError(error.to_string()))?
    }
}

impl fmt::Debug for AttestationSigner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "AttestationSigner({})", self.key_id)
    }
}

impl fmt::Debug for Registry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Registry({})", self.key_id())
    }
}
