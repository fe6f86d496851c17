//! The station's side of the connection to the registry.

use crate::kept_connection::{KeptConnection, REUSE_QUIET_MAX, RegistryConnection};
use crate::protocol::{
    MESSAGE_BYTES_MAX, PATH, REVOKED, RequestBody, STATUS_PATH, SURNAME_PATH, StatusResponse, SurnameRequest,
    SurnameResponse, VOTER_LIST_PATH, Voter,
};
use crate::signature::{self, SIGNATURE_HEADER, TIME_HEADER, sign_request};
use crate::{
    AttestationFuture, AttestationRequest, AttestationResponse, Attestor, PartialVoterList, RegistryFuture,
    RegistryReply, StationCard, SurnameCheck, SurnameFuture, TlsIdentity, VOTER_LIST_BYTES_MAX,
};
use axum::body::{Body, Bytes};
use ed25519_dalek::SigningKey;
use http::response::Parts;
use http::{Response, StatusCode};
use serde::Serialize;
use serde_json::{Map, Value};
use std::fmt::Display;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tamga_author::registry::{PersonalNumber, RegistryError};
use tamga_device::pin;
use tamga_ledger::ids::{Digest, ElectionId, KeyId};
use tamga_platform::clock::Clock;
use tamga_web::tls::{HttpConnection, connect};
use tokio::time::{Instant, timeout};
use tokio_rustls::TlsConnector;
use zeroize::Zeroizing;

/// How long connecting may take, and how long a connection may be quiet. A waiting voter's desk gives up sooner.
const QUIET_MAX: Duration = Duration::from_secs(20);
/// How long to wait before trying surname checks again, after the registry has answered that it has no names.
const RETRY_NAMES_AFTER: Duration = Duration::from_secs(600);
/// A device's allowance of requests refills within a minute, so no honest registry asks for a longer wait.
const RETRY_AFTER_S_MAX: u64 = 60;
/// An interrupted download continues at once if it has gained this much.
const PROGRESS_BYTES_MIN: usize = 4_096;

/// A client for a registry at one address, with a pinned TLS key.
pub struct RegistryClient {
    address: String,
    tls: TlsConnector,
    signer: Option<RequestSigner>,
    kept: KeptConnection,
    /// When the registry last answered that it does not check surnames.
    found_no_names: Mutex<Option<Instant>>,
}

struct RequestSigner {
    election: ElectionId,
    key: SigningKey,
    clock: Arc<dyn Clock>,
}

impl RegistryClient {
    /// Creates a client for the registry at `HOST:PORT`, which must present the given key.
    ///
    /// # Errors
    /// Fails if the device's TLS key cannot be used.
    pub fn new(address: &str, registry_spki_sha256: Digest, own: &TlsIdentity) -> Result<Self, rustls::Error> {
        let config = pin::mutual_client_config(registry_spki_sha256, own.chain(), own.private_key()?)?;
        Ok(Self {
            address: address.to_owned(),
            tls: TlsConnector::from(Arc::new(config)),
            signer: None,
            kept: KeptConnection::default(),
            found_no_names: Mutex::default(),
        })
    }

    /// Makes the client sign every request with the device's record key. A registry that does not check signatures
    /// still accepts signed requests.
    #[must_use]
    pub fn with_signing_key(self, election: ElectionId, key: SigningKey, clock: Arc<dyn Clock>) -> Self {
        Self { signer: Some(RequestSigner { election, key, clock }), ..self }
    }

    /// Downloads the signed offline voter list for the device on `card`. The list is encrypted for that device, so the
    /// request needs no signature. Read the result with [`VoterListFile`](crate::VoterListFile).
    ///
    /// Returns `None` if this registry offers no lists, or the station has no voters.
    ///
    /// # Errors
    /// [`RegistryError::Refused`] if the ledger does not list the device (yet), [`RegistryError::Revoked`] if its key
    /// has been revoked, and [`RegistryError::Unavailable`] if the download should be retried.
    pub async fn download_voter_list(&self, card: &StationCard) -> Result<Option<Vec<u8>>, RegistryError> {
        self.resume_voter_list(card, &mut PartialVoterList::default()).await
    }

    /// Like [`download_voter_list`](Self::download_voter_list), but continues from `partial`. If the download fails or
    /// is cancelled, `partial` keeps what has arrived.
    ///
    /// # Errors
    /// The same as for that method.
    pub async fn resume_voter_list(
        &self,
        card: &StationCard,
        partial: &mut PartialVoterList,
    ) -> Result<Option<Vec<u8>>, RegistryError> {
        let (head, body) = loop {
            let before = partial.len_bytes();
            match self.request_voter_list(card, partial).await {
                Err(_) if partial.len_bytes() >= before + PROGRESS_BYTES_MIN => {}
                response => break response?.into_parts(),
            }
        };
        if head.status == StatusCode::NOT_FOUND {
            return Ok(None);
        }
        check_status(head.status, &body)?;
        Ok(Some(partial.finish(&head, &body)))
    }

    async fn request_voter_list(
        &self,
        card: &StationCard,
        partial: &mut PartialVoterList,
    ) -> Result<Response<Bytes>, RegistryError> {
        let mut request = self.build_request(VOTER_LIST_PATH, &serde_json::to_vec(card).map_err(unavailable)?, None)?;
        partial.ask_for_rest(request.headers_mut());
        let mut http = self.open_connection().await?.http;
        let mut keep = |head: &Parts, position: usize, bytes: &[u8]| partial.keep(head, position, bytes);
        http.transfer_observed(request, VOTER_LIST_BYTES_MAX as usize, QUIET_MAX, &mut keep).await.map_err(unavailable)
    }

    async fn ask(&self, number: &PersonalNumber, request: AttestationRequest) -> RegistryReply {
        let AttestationRequest { unit, device, method } = request;
        let payload =
            RequestBody { personal_number: number.to_text(), station: unit.station, unit: unit.unit, device, method };
        match self.post(PATH, &payload).await {
            Ok(response) => RegistryReply {
                retry_after_s: read_retry_after_s(&response),
                ..RegistryReply::new(parse_reply(response.status(), response.body()))
            },
            Err(error) => RegistryReply::new(Err(error)),
        }
    }

    /// Sends a surname check. Only a connection failure is an error. An unexpected response yields `Unknown`, so that
    /// the clerk can continue.
    async fn ask_surname(&self, payload: &SurnameRequest) -> Result<SurnameCheck, RegistryError> {
        let response = self.post(SURNAME_PATH, payload).await?;
        if response.status() == StatusCode::NOT_FOUND {
            *self.found_no_names.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
        }
        let reply = serde_json::from_slice::<SurnameResponse>(response.body()).ok();
        Ok(reply.filter(|_| response.status() == StatusCode::OK).map_or(SurnameCheck::Unknown, |reply| reply.result))
    }

    async fn post(&self, path: &str, payload: &(impl Serialize + Sync)) -> Result<Response<Bytes>, RegistryError> {
        let body = Zeroizing::new(serde_json::to_vec(payload).map_err(unavailable)?);
        let response = self.send(path, &body, None).await?;
        // A wrong clock at the station must not stop the voting, so sign again with the registry's time.
        match signature::time_ms(response.headers()).filter(|_| response.status() == StatusCode::UNAUTHORIZED) {
            Some(registry_ms) => self.send(path, &body, Some(registry_ms)).await,
            None => Ok(response),
        }
    }

    /// Sends one request on the kept connection. If there is none or it fails, opens a new one.
    async fn send(&self, path: &str, body: &[u8], time_ms: Option<u64>) -> Result<Response<Bytes>, RegistryError> {
        if let Some(mut connection) = self.kept.take() {
            let request = self.build_request(path, body, time_ms)?;
            if let Ok(response) = connection.http.transfer(request, MESSAGE_BYTES_MAX, REUSE_QUIET_MAX).await {
                self.kept.keep(connection);
                return Ok(response);
            }
        }
        let mut connection = self.open_connection().await?;
        let request = self.build_request(path, body, time_ms)?;
        let response = connection.http.transfer(request, MESSAGE_BYTES_MAX, QUIET_MAX).await.map_err(unavailable)?;
        self.kept.keep(connection);
        Ok(response)
    }

    async fn open_connection(&self) -> Result<RegistryConnection, RegistryError> {
        let began = Instant::now();
        let connecting = connect(&self.address, pin::SERVER_NAME, &self.tls);
        let stream = timeout(QUIET_MAX, connecting).await.map_err(unavailable)?.map_err(unavailable)?;
        Ok(RegistryConnection::new(HttpConnection::open(stream).await.map_err(unavailable)?, began))
    }

    fn build_request(
        &self,
        path: &str,
        body: &[u8],
        time_ms: Option<u64>,
    ) -> Result<http::Request<Body>, RegistryError> {
        let mut request = http::Request::post(path)
            .header(http::header::HOST, &self.address)
            .header(http::header::CONTENT_TYPE, "application/json");
        if let Some(RequestSigner { election, key, clock }) = &self.signer {
            let time_ms = time_ms.unwrap_or_else(|| clock.now_ms());
            let signature = sign_request(key, election, time_ms, body);
            request = request.header(TIME_HEADER, time_ms).header(SIGNATURE_HEADER, signature.to_string());
        }
        request.body(Body::from(body.to_vec())).map_err(unavailable)
    }
}

/// Parses the registry's response. Only status 200 with a JSON object that has a `voter` key counts as success. The
/// check is strict because a gateway may return an error with a success status. Mistaking such an error for "not on any
/// roll" would turn voters away.
fn parse_reply(status: StatusCode, body: &[u8]) -> Result<Option<AttestationResponse>, RegistryError> {
    check_status(status, body)?;
    let mut reply: Map<String, Value> = serde_json::from_slice(body).map_err(unavailable)?;
    let voter = reply.remove("voter").ok_or_else(|| unavailable("its reply has no key `voter`"))?;
    if voter.is_null() && reply.get("error").is_some_and(|error| !error.is_null()) {
        return Err(unavailable("its reply reports an error"));
    }
    Ok(serde_json::from_value::<Option<Voter>>(voter).map_err(unavailable)?.map(AttestationResponse::from))
}

/// Returns how many seconds to wait if the response says that the device is above its rate limit.
fn read_retry_after_s(response: &Response<Bytes>) -> Option<u64> {
    let header = response.headers().get(http::header::RETRY_AFTER);
    let stated = header.and_then(|value| value.to_str().ok()?.parse::<u64>().ok());
    let wait_s = stated.unwrap_or(RETRY_AFTER_S_MAX).clamp(1, RETRY_AFTER_S_MAX);
    (response.status() == StatusCode::TOO_MANY_REQUESTS).then_some(wait_s)
}

fn check_status(status: StatusCode, body: &[u8]) -> Result<(), RegistryError> {
    match status {
        StatusCode::OK => Ok(()),
        StatusCode::FORBIDDEN if body == REVOKED.as_bytes() => Err(RegistryError::Revoked),
        StatusCode::FORBIDDEN => Err(RegistryError::Refused),
        _ => Err(unavailable(format!("it answers {status}"))),
    }
}

fn unavailable(error: impl Display) -> RegistryError {
    RegistryError::Unavailable(error.to_string())
}

impl Attestor for RegistryClient {
    fn attest<'a>(&'a self, number: &'a PersonalNumber, request: AttestationRequest) -> AttestationFuture<'a> {
        Box::pin(async move { self.ask(number, request).await.answer })
    }

    fn attest_except<'a>(
        &'a self,
        number: &'a PersonalNumber,
        request: AttestationRequest,
        tried: &'a [usize],
    ) -> RegistryFuture<'a, RegistryReply> {
        Box::pin(async move {
            if tried.is_empty() { self.ask(number, request).await } else { RegistryReply::unavailable() }
        })
    }

    fn is_ready<'a>(&'a self, rejected_keys: &'a [KeyId]) -> RegistryFuture<'a, bool> {
        Box::pin(async move {
            let Ok(response) = self.post(STATUS_PATH, &()).await else { return false };
            match response.status() {
                StatusCode::OK => serde_json::from_slice::<StatusResponse>(response.body())
                    .is_ok_and(|status| !rejected_keys.contains(&status.registry)),
                _ => false,
            }
        })
    }

    fn can_check_surnames(&self) -> bool {
        let found_no_names = *self.found_no_names.lock().unwrap_or_else(PoisonError::into_inner);
        found_no_names.is_none_or(|at| at.elapsed() > RETRY_NAMES_AFTER)
    }

    fn check_surname<'a>(
        &'a self,
        number: &'a PersonalNumber,
        letters: &'a str,
        request: AttestationRequest,
    ) -> SurnameFuture<'a> {
        let payload = SurnameRequest {
            personal_number: number.to_text(),
            station: request.unit.station,
            unit: request.unit.unit,
            device: request.device,
            letters: letters.to_owned(),
        };
        Box::pin(async move { self.ask_surname(&payload).await })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reply_is_accepted_only_with_status_200_and_a_voter_field() {
        let parse = |status, body: &str| parse_reply(StatusCode::from_u16(status).unwrap(), body.as_bytes());
        for body in [r#"{"voter":null}"#, r#"{"voter":null,"error":null,"request":7}"#] {
            assert!(matches!(parse(200, body), Ok(None)), "{body}");
        }
        for (status, body) in [
            (200, "{}"),
            (200, r#"{"error":"database timeout","code":17}"#),
            (200, r#"{"voter":null,"error":"database timeout"}"#),
            (200, r#"{"Voter":null}"#),
            (200, r#"{"voter":{}}"#),
            (200, "[null]"),
            (200, "null"),
            (202, r#"{"status":"queued"}"#),
            (202, r#"{"voter":null}"#),
            (204, ""),
            (429, ""),
        ] {
            assert!(matches!(parse(status, body), Err(RegistryError::Unavailable(_))), "{status} {body}");
        }
    }
}
