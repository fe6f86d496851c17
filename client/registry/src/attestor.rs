//! The interface for getting the registry's attestation that a voter is present, from Tamga's registry service or
//! from a country's own system.

use crate::surname::{SurnameCheck, SurnameFuture};
use std::pin::Pin;
use tamga_author::registry::{PersonalNumber, Registry, RegistryAdapter, RegistryError, RollEntry};
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::{Attestation, AttestedVoter, Code, IdentificationMethod};
use tamga_ledger::record::UnitId;

/// A request for an attestation. It names the requesting unit and device, and says how the voter was recognised.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AttestationRequest {
    /// The unit where the voter is present.
    pub unit: UnitId,
    /// The id of the device's key.
    pub device: KeyId,
    /// How the voter was recognised: 1 fingerprint, 2 face, 3 Tunduk application, 4 document shown.
    pub method: Code<IdentificationMethod>,
}

/// A voter known to the registry, with a single-use attestation. This type does not implement `Debug`, because it holds
/// the voter's tag.
#[derive(Clone)]
pub struct AttestationResponse {
    /// The voter's tag and home station.
    pub voter: RollEntry,
    /// The attestation to include in the identification.
    pub attestation: Attestation,
}

/// The future returned by an attestation request.
pub type AttestationFuture<'a> =
    Pin<Box<dyn Future<Output = Result<Option<AttestationResponse>, RegistryError>> + Send + 'a>>;

/// The outcome of asking the registry, with the details that a desk needs in order to try again.
pub struct RegistryReply {
    /// The attestation, or `None` for a person who is on no roll.
    pub answer: Result<Option<AttestationResponse>, RegistryError>,
    /// The number of the instance that answered.
    pub instance: usize,
    /// If the device is above its rate limit, the number of seconds that it must wait.
    pub retry_after_s: Option<u64>,
}

impl RegistryReply {
    pub(crate) const fn new(answer: Result<Option<AttestationResponse>, RegistryError>) -> Self {
        Self { answer, instance: 0, retry_after_s: None }
    }

    pub(crate) const fn unavailable() -> Self {
        Self::new(Err(RegistryError::Unavailable(String::new())))
    }
}

/// The future that a call to the registry returns.
pub type RegistryFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// A source of attestations. Retrying a request is always safe, because each attestation has its own nonce and only one
/// of them is used.
pub trait Attestor: Send + Sync {
    /// Requests an attestation. Resolves to `None` if the voter is not on any roll.
    fn attest<'a>(&'a self, number: &'a PersonalNumber, request: AttestationRequest) -> AttestationFuture<'a>;

    /// Returns whether the voter's surname can be checked, so that the clerk should be asked to enter it. If not, the
    /// clerk types the voter's personal number twice instead.
    fn can_check_surnames(&self) -> bool {
        false
    }

    /// Asks whether the surname of the voter with this personal number begins with `letters`.
    fn check_surname<'a>(
        &'a self,
        _number: &'a PersonalNumber,
        _letters: &'a str,
        _request: AttestationRequest,
    ) -> SurnameFuture<'a> {
        Box::pin(async { Ok(SurnameCheck::Unknown) })
    }

    /// Like [`attest`](Self::attest), but skips the instances that have given an unusable attestation for this voter.
    fn attest_except<'a>(
        &'a self,
        number: &'a PersonalNumber,
        request: AttestationRequest,
        tried: &'a [usize],
    ) -> RegistryFuture<'a, RegistryReply> {
        Box::pin(async move {
            if !tried.is_empty() {
                return RegistryReply::unavailable();
            }
            RegistryReply::new(self.attest(number, request).await)
        })
    }

    /// Checks, without naming a voter, whether an instance could attest one now. An instance that signs with one of
    /// `rejected_keys` does not count. An attestor that cannot tell reports `true`.
    fn is_ready<'a>(&'a self, _rejected_keys: &'a [KeyId]) -> RegistryFuture<'a, bool> {
        Box::pin(async { true })
    }
}

/// An in-process registry, for rehearsals and tests.
pub struct LocalRegistry<A> {
    /// The roll in which voters are looked up.
    pub voters: A,
    /// The service that signs attestations.
    pub registry: Registry,
    /// The registry's clock.
    pub clock: std::sync::Arc<dyn tamga_platform::clock::Clock>,
}

impl<A: RegistryAdapter> LocalRegistry<A> {
    /// The synchronous form of [`Attestor::attest`].
    ///
    /// # Errors
    /// [`RegistryError::Unavailable`] if the voter cannot be looked up.
    pub fn attest_now(
        &self,
        number: &PersonalNumber,
        request: &AttestationRequest,
    ) -> Result<Option<AttestationResponse>, RegistryError> {
        let Some(voter) = self.voters.find(number)? else { return Ok(None) };
        let AttestationRequest { unit, device, method } = *request;
        let attested = AttestedVoter { unit, device, tag: voter.tag, home_station: voter.home_station, method };
        Ok(Some(AttestationResponse { voter, attestation: self.registry.attest(&attested, self.clock.now_ms()) }))
    }
}

impl<A: RegistryAdapter> Attestor for LocalRegistry<A> {
    fn attest<'a>(&'a self, number: &'a PersonalNumber, request: AttestationRequest) -> AttestationFuture<'a> {
        Box::pin(async move { self.attest_now(number, &request) })
    }
}
