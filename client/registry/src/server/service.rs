//! Decides whether a device's request is answered, and signs the attestation. Nothing about a request is logged.

use super::limit::{GuessLimit, RequestBudget};
use crate::protocol::{REVOKED, RequestBody, ResponseBody, Voter};
use crate::signature::{SignatureStatus, TIME_HEADER, check_request};
use crate::{AttestationResponse, StationCard, VoterDirectory};
use axum::Json;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use std::collections::HashMap;
use std::num::NonZeroU32;
use std::sync::{Arc, Mutex, PoisonError};
use tamga_author::registry::{AttestationSigner, LedgerRegistry, PersonalNumber, RegistryAdapter, RevokedKeys};
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::kinds::{AttestedVoter, HolderClass};
use tamga_ledger::record::{Scope, UnitId};
use tamga_platform::clock::Clock;
use zeroize::Zeroizing;

/// The registry's attestation service, with the settings that decide which requests it answers.
pub(super) struct AttestationService<A> {
    pub(super) voters: A,
    pub(super) signer: AttestationSigner,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) ledger: Option<LedgerRegistry>,
    pub(super) revoked: RevokedKeys,
    /// Whether strict checks apply. If so, requests must be signed, and the ledger must list the device's key and the
    /// registry's key as valid. This is only `false` for a rehearsal with a list of device cards.
    pub(super) is_strict: bool,
    pub(super) requires_signatures: bool,
    pub(super) requests_per_minute: NonZeroU32,
    /// The request budgets, keyed by device and by kind of request. Unsigned requests have a separate
    /// budget. An attacker who has stolen only a station's TLS key therefore cannot exhaust the budget for its signed
    /// requests.
    pub(super) budgets: Mutex<HashMap<(KeyId, RequestKind), RequestBudget>>,
    /// The stations' voter lists. Only set if the registry serves these lists and checks voters' surnames.
    pub(super) directory: Option<Arc<VoterDirectory>>,
    /// The random key with which this process encrypts a device's list the same way each time.
    pub(super) sealing_secret: Zeroizing<[u8; 32]>,
    /// The number of wrong surname guesses that each device has made.
    pub(super) guesses: Mutex<HashMap<KeyId, GuessLimit>>,
}

/// The kinds of request to the registry. Each has its own rate limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum RequestKind {
    Attestation { is_signed: bool },
    SurnameCheck,
    VoterList,
}

/// The reason the registry refuses an attestation request.
#[derive(Debug, Clone, Copy)]
pub(super) enum RegistryRefusal {
    Malformed,
    UnknownDevice,
    OtherDevice,
    Revoked,
    SignatureRequired,
    SignatureInvalid,
    SignatureStale {
        now_ms: u64,
    },
    RateLimited {
        wait_s: u64,
    },
    Unavailable,
    /// The registry does not store voters' names, or has no offline voter list for this station.
    NotOffered,
}

impl RegistryRefusal {
    /// Returns the metrics label under which the request is counted.
    pub(super) const fn label(self) -> &'static str {
        match self {
            Self::Malformed => "malformed",
            Self::UnknownDevice | Self::OtherDevice | Self::SignatureRequired | Self::SignatureInvalid => "refused",
            Self::Revoked => "revoked",
            Self::SignatureStale { .. } => "stale",
            Self::RateLimited { .. } => "rate_limited",
            Self::Unavailable | Self::NotOffered => "unavailable",
        }
    }
}

impl IntoResponse for RegistryRefusal {
    /// Builds the HTTP error response. It uses a fixed message, because a parser's error could quote the voter's
    /// personal number, and a gateway might log the response.
    fn into_response(self) -> Response {
        let forbidden = |reason: &'static str| (StatusCode::FORBIDDEN, reason).into_response();
        match self {
            Self::Malformed => (StatusCode::BAD_REQUEST, "request-malformed\n").into_response(),
            Self::UnknownDevice => forbidden("device-unknown\n"),
            Self::OtherDevice => forbidden("a device asks for itself only\n"),
            Self::Revoked => forbidden(REVOKED),
            Self::SignatureRequired => forbidden("signature-required\n"),
            Self::SignatureInvalid => forbidden("signature-invalid\n"),
            Self::SignatureStale { now_ms } => {
                let headers = [(TIME_HEADER, now_ms.to_string()), ("www-authenticate", "Tamga-Signature".to_owned())];
                (StatusCode::UNAUTHORIZED, headers, "signature-stale\n").into_response()
            }
            Self::RateLimited { wait_s } => {
                let headers = [(header::RETRY_AFTER, wait_s.to_string())];
                (StatusCode::TOO_MANY_REQUESTS, headers, "rate-limited\n").into_response()
            }
            Self::Unavailable => (StatusCode::SERVICE_UNAVAILABLE, "ask again\n").into_response(),
            Self::NotOffered => (StatusCode::NOT_FOUND, "not-offered\n").into_response(),
        }
    }
}

impl<A: RegistryAdapter> AttestationService<A> {
    /// Answers one attestation request. If the server has a list of device cards, `card` is the one that matches the
    /// client's TLS key.
    pub(super) async fn answer(
        &self,
        card: Option<&StationCard>,
        headers: &HeaderMap,
        body: &[u8],
    ) -> Result<Json<ResponseBody>, RegistryRefusal> {
        let now_ms = self.clock.now_ms();
        let payload: RequestBody = serde_json::from_slice(body).map_err(|_| RegistryRefusal::Malformed)?;
        let (key, unit) = self.identify_device(card, &payload.device, now_ms)?;
        let device = key.id();
        let is_signed = self.check_signature(&key, headers, body, now_ms)?;
        self.take_budget(device, RequestKind::Attestation { is_signed }, now_ms)?;
        if (payload.station, payload.unit, payload.device) != (unit.station, unit.unit, device) {
            return Err(RegistryRefusal::OtherDevice);
        }
        let number: PersonalNumber = payload.personal_number.parse().map_err(|_| RegistryRefusal::Malformed)?;
        // Nodes would refuse the attestation, so let the station try another instance.
        if !self.has_valid_key(now_ms) {
            return Err(RegistryRefusal::Unavailable);
        }
        let Some(voter) = self.voters.find(&number).map_err(|_| RegistryRefusal::Unavailable)? else {
            return Ok(Json(ResponseBody { voter: None }));
        };
        let facts =
            AttestedVoter { unit, device, tag: voter.tag, home_station: voter.home_station, method: payload.method };
        let attestation = self.signer.attest(&facts, now_ms).await.map_err(|_| RegistryRefusal::Unavailable)?;
        Ok(Json(ResponseBody { voter: Some(Voter::from(AttestationResponse { voter, attestation })) }))
    }

    /// Returns whether nodes would accept attestations that are signed now.
    pub(super) fn has_valid_key(&self, now_ms: u64) -> bool {
        let id = self.signer.key_id();
        let is_valid = |ledger: &LedgerRegistry| {
            ledger.has_registry_key(&id) && ledger.key(&id).is_some_and(|key| key.is_valid_at(now_ms))
        };
        !self.is_strict || self.ledger.as_ref().is_some_and(is_valid)
    }

    /// Returns whether a correction has replaced the ledger. No request is answered then.
    pub(super) fn is_replaced(&self) -> bool {
        self.ledger.as_ref().is_some_and(LedgerRegistry::is_replaced)
    }

    /// Returns the requesting device's key and unit. If the connection matches a device card, the card's key is used
    /// instead of the key id in `claimed`. Revocation and rate limits therefore apply even to unsigned requests.
    pub(super) fn identify_device(
        &self,
        card: Option<&StationCard>,
        claimed: &KeyId,
        now_ms: u64,
    ) -> Result<(PublicKey, UnitId), RegistryRefusal> {
        if self.is_replaced() {
            return Err(RegistryRefusal::Unavailable);
        }
        let id = card.map_or(*claimed, |card| card.record_key.id());
        if self.revoked.contains(&id) || self.ledger.as_ref().is_some_and(|ledger| ledger.is_revoked(&id)) {
            return Err(RegistryRefusal::Revoked);
        }
        if let Some(card) = card.filter(|_| !self.is_strict) {
            return Ok((card.record_key, card.unit_id()));
        }
        let key = self.ledger.as_ref().and_then(|ledger| ledger.key(&id)).ok_or(RegistryRefusal::UnknownDevice)?;
        match key.scope {
            Scope::Unit(unit) if key.class == HolderClass::Device && key.is_valid_at(now_ms) => Ok((key.key, unit)),
            _ => Err(RegistryRefusal::UnknownDevice),
        }
    }

    /// Verifies the request's signature, if any, and returns whether the request was signed. Fails if the signature is
    /// invalid or stale, or is required but missing.
    pub(super) fn check_signature(
        &self,
        key: &PublicKey,
        headers: &HeaderMap,
        body: &[u8],
        now_ms: u64,
    ) -> Result<bool, RegistryRefusal> {
        match check_request(headers, body, self.signer.election(), key, now_ms) {
            SignatureStatus::Valid => Ok(true),
            SignatureStatus::Absent if self.is_strict || self.requires_signatures => {
                Err(RegistryRefusal::SignatureRequired)
            }
            SignatureStatus::Absent => Ok(false),
            SignatureStatus::Invalid => Err(RegistryRefusal::SignatureInvalid),
            SignatureStatus::Stale => Err(RegistryRefusal::SignatureStale { now_ms }),
        }
    }

    pub(super) fn take_budget(&self, device: KeyId, kind: RequestKind, now_ms: u64) -> Result<(), RegistryRefusal> {
        let mut budgets = self.budgets.lock().unwrap_or_else(PoisonError::into_inner);
        let budget = budgets.entry((device, kind)).or_default();
        budget.take(self.requests_per_minute, now_ms).map_err(|wait_s| RegistryRefusal::RateLimited { wait_s })
    }
}
