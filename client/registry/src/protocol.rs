//! The protocol between a station and the registry: JSON over HTTP/1.1 and TLS 1.3, with the registry's key pinned.
//! docs/reference/registry-api.md specifies it.
//!
//! Retrying is always safe: each answer has its own nonce, and the ledger accepts only one of them.

use crate::{AttestationResponse, SurnameCheck};
use serde::{Deserialize, Serialize};
use tamga_author::registry::RollEntry;
use tamga_ledger::ids::{KeyId, Nonce, Signature, Tag};
use tamga_ledger::kinds::{Attestation, Code, IdentificationMethod};

pub(crate) const PATH: &str = "/v1/attestations";
pub(crate) const SURNAME_PATH: &str = "/v1/surname-checks";
pub(crate) const VOTER_LIST_PATH: &str = "/v1/voter-list";
pub(crate) const STATUS_PATH: &str = "/v1/status";
/// The maximum size of a request or response body.
pub(crate) const MESSAGE_BYTES_MAX: usize = 4_096;
/// The body of the 403 response to a revoked device.
pub(crate) const REVOKED: &str = "key-revoked\n";

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RequestBody {
    pub(crate) personal_number: String,
    pub(crate) station: u32,
    pub(crate) unit: u32,
    pub(crate) device: KeyId,
    pub(crate) method: Code<IdentificationMethod>,
}

impl Drop for RequestBody {
    fn drop(&mut self) {
        zeroize::Zeroize::zeroize(&mut self.personal_number);
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct SurnameRequest {
    pub(crate) personal_number: String,
    pub(crate) station: u32,
    pub(crate) unit: u32,
    pub(crate) device: KeyId,
    pub(crate) letters: String,
}

impl Drop for SurnameRequest {
    fn drop(&mut self) {
        zeroize::Zeroize::zeroize(&mut self.personal_number);
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct SurnameResponse {
    pub(crate) result: SurnameCheck,
}

/// The answer of an instance that is able to attest voters.
#[derive(Serialize, Deserialize)]
pub(crate) struct StatusResponse {
    /// The key that signs its attestations.
    pub(crate) registry: KeyId,
}

#[derive(Serialize)]
pub(crate) struct ResponseBody {
    pub(crate) voter: Option<Voter>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Voter {
    tag: Tag,
    home_station: u32,
    registry: KeyId,
    at_ms: u64,
    nonce: Nonce,
    signature: Signature,
}

impl From<AttestationResponse> for Voter {
    fn from(AttestationResponse { voter, attestation }: AttestationResponse) -> Self {
        let Attestation { registry, at_ms, nonce, signature } = attestation;
        Self { tag: voter.tag, home_station: voter.home_station, registry, at_ms, nonce, signature }
    }
}

impl From<Voter> for AttestationResponse {
    fn from(Voter { tag, home_station, registry, at_ms, nonce, signature }: Voter) -> Self {
        let attestation = Attestation { registry, at_ms, nonce, signature };
        Self { voter: RollEntry { tag, home_station }, attestation }
    }
}
