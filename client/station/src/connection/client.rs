//! The station's side of the connection to the registry.

use super::signature::{self, SIGNATURE_HEADER, TIME_HEADER, sign_request};
use super::{MESSAGE_BYTES_MAX, PATH, REVOKED, RequestBody, TlsIdentity, Voter};
use crate::{AttestationFuture, AttestationRequest, AttestationResponse, Attestor};
use axum::body::{Body, Bytes};
use ed25519_dalek::SigningKey;
use http::{Response, StatusCode};
use http_body_util::{BodyExt as _, Limited};
use hyper_util::rt::TokioIo;
use rustls::pki_types::ServerName;
use serde_json::{Map, Value};
use std::fmt::Display;
use std::sync::Arc;
use tamga_author::registry::{PersonalNumber, RegistryError};
use tamga_device::pin;
use tamga_ledger::ids::{Digest, ElectionId};
use tamga_platform::clock::Clock;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

/// A client for a registry at one address, with a pinned TLS key.
pub struct RegistryClient {
    address: String,
    tls: TlsConnector,
    signer: Option<RequestSigner>,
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
        Ok(Self { address: address.to_owned(), tls: TlsConnector::from(Arc::new(config)), signer: None })
    }

    /// Signs every request with the device's record key. Registries that do not check signatures ignore them.
    #[must_use]
    pub fn with_signing_key(self, election: ElectionId, key: SigningKey, clock: Arc<dyn Clock>) -> Self {
        Self { signer: Some(RequestSigner { election, key, clock }), ..self }
    }

    async fn ask(&self, payload: &RequestBody) -> Result<Option<AttestationResponse>, RegistryError> {
        let mut response = self.send(payload, None).await?;
        // A wrong clock at the station must not stop the voting, so sign again with the registry's time.
        if response.status() == StatusCode::UNAUTHORIZED
            && let Some(registry_ms) = signature::time_ms(response.headers())
        {
            response = self.send(payload, Some(registry_ms)).await?;
        }
        parse_reply(response.status(), response.body())
    }

    /// Sends one request on a new connection. Voters arrive about once a minute, so connections are not reused.
    async fn send(&self, payload: &RequestBody, time_ms: Option<u64>) -> Result<Response<Bytes>, RegistryError> {
        let name = ServerName::try_from(pin::SERVER_NAME).map_err(unavailable)?;
        let stream = TcpStream::connect(&self.address).await.map_err(unavailable)?;
        // Otherwise the request waits until the end of the handshake has been acknowledged.
        stream.set_nodelay(true).map_err(unavailable)?;
        let stream = self.tls.connect(name, stream).await.map_err(unavailable)?;
        let (mut sender, connection) =
            hyper::client::conn::http1::handshake(TokioIo::new(stream)).await.map_err(unavailable)?;
        // The task ends when the sender is dropped.
        tokio::spawn(connection);
        let body = serde_json::to_vec(payload).map_err(unavailable)?;
        let mut request = http::Request::post(PATH)
            .header(http::header::HOST, &self.address)
            .header(http::header::CONTENT_TYPE, "application/json");
        if let Some(RequestSigner { election, key, clock }) = &self.signer {
            let time_ms = time_ms.unwrap_or_else(|| clock.now_ms());
            let signature = sign_request(key, election, time_ms, &body);
            request = request.header(TIME_HEADER, time_ms).header(SIGNATURE_HEADER, signature.to_string());
        }
        let request = request.body(Body::from(body)).map_err(unavailable)?;
        let (head, body) = sender.send_request(request).await.map_err(unavailable)?.into_parts();
        let body = Limited::new(body, MESSAGE_BYTES_MAX).collect().await.map_err(unavailable)?;
        Ok(Response::from_parts(head, body.to_bytes()))
    }
}

/// Parses the registry's response. Only status 200 with a JSON object that has a `voter` key counts as success. A
/// gateway may return an error with a success status. If that were read as "not on any roll", voters would be turned
/// away.
fn parse_reply(status: StatusCode, body: &[u8]) -> Result<Option<AttestationResponse>, RegistryError> {
    match status {
        StatusCode::OK => {}
        StatusCode::FORBIDDEN if body == REVOKED.as_bytes() => return Err(RegistryError::Revoked),
        StatusCode::FORBIDDEN => return Err(RegistryError::Refused),
        _ => return Err(unavailable(format!("it answers {status}"))),
    }
    let mut reply: Map<String, Value> = serde_json::from_slice(body).map_err(unavailable)?;
    let voter = reply.remove("voter").ok_or_else(|| unavailable("its reply has no key `voter`"))?;
    if voter.is_null() && reply.get("error").is_some_and(|error| !error.is_null()) {
        return Err(unavailable("its reply reports an error"));
    }
    Ok(serde_json::from_value::<Option<Voter>>(voter).map_err(unavailable)?.map(AttestationResponse::from))
}

fn unavailable(error: impl Display) -> RegistryError {
    RegistryError::Unavailable(error.to_string())
}

impl Attestor for RegistryClient {
    fn attest<'a>(&'a self, number: &'a PersonalNumber, request: AttestationRequest) -> AttestationFuture<'a> {
        let AttestationRequest { unit, device, method } = request;
        let payload =
            RequestBody { personal_number: number.to_text(), station: unit.station, unit: unit.unit, device, method };
        Box::pin(async move { self.ask(&payload).await })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_status_200_with_the_key_voter_is_an_answer() {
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
