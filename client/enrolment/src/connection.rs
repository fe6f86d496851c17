//! The client's side of a connection to the enrolment service: JSON over HTTP/1.1 and TLS 1.3, with the key pinned.

use super::code::EnrolmentCode;
use super::error::{EnrolmentError, Rejection};
use super::messages::{Poll, Progress, STATION_PATH, SignedMessage, StationCall, Welcome, to_json};
use super::request::EnrolmentRequest;
use axum::body::{Body, Bytes};
use http::{StatusCode, header};
use serde::de::DeserializeOwned;
use std::fmt::{self, Display};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tamga_device::pin;
use tamga_ledger::ids::Digest;
use tamga_ledger::record::UnitId;
use tamga_web::tls;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

/// The maximum size of a response. It is large enough for the pending enrolment requests of a whole country.
pub const RESPONSE_BYTES_MAX: usize = 64 << 20;
const CONNECT_WITHIN: Duration = Duration::from_secs(10);
/// How long a connection may be quiet. The service may have to ask the registry before it answers.
const QUIET_MAX: Duration = Duration::from_secs(120);

/// A client for the enrolment service. Each call opens a new connection.
#[derive(Clone)]
pub struct ServiceConnection {
    address: String,
    tls: TlsConnector,
    quiet_max: Duration,
}

impl fmt::Debug for ServiceConnection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ServiceConnection({})", self.address)
    }
}

impl ServiceConnection {
    /// Creates a client for the service at `HOST:PORT`, whose TLS key must have the SHA-256 digest `spki_sha256`.
    ///
    /// # Errors
    /// Fails if TLS 1.3 is unavailable, which cannot happen in a correct build.
    pub fn with_key(address: &str, spki_sha256: Digest) -> Result<Self, EnrolmentError> {
        Self::new(address, move |found| *found == spki_sha256)
    }

    /// Creates a client for the service at `HOST:PORT`, which must be the one that issued `code`.
    ///
    /// # Errors
    /// The same as for [`with_key`](Self::with_key).
    pub fn with_code(address: &str, code: &EnrolmentCode) -> Result<Self, EnrolmentError> {
        let code = code.clone();
        Self::new(address, move |found| code.names_service(found))
    }

    fn new(address: &str, is_pinned: impl Fn(&Digest) -> bool + Send + Sync + 'static) -> Result<Self, EnrolmentError> {
        let config = pin::matching_client_config(is_pinned).map_err(unreachable)?;
        Ok(Self { address: address.to_owned(), tls: TlsConnector::from(Arc::new(config)), quiet_max: QUIET_MAX })
    }

    /// Makes calls fail once the service has been quiet for `quiet_max`, for a caller whose user is waiting. A response
    /// that keeps arriving may take longer.
    #[must_use]
    pub fn with_quiet_max(self, quiet_max: Duration) -> Self {
        Self { quiet_max, ..self }
    }

    /// Fetches the election's data and the station's appointed members from the enrolment service.
    ///
    /// # Errors
    /// The same as for [`call`](Self::call).
    pub async fn hello(&self, unit: UnitId, code: &EnrolmentCode) -> Result<Welcome, EnrolmentError> {
        self.call(STATION_PATH, None, to_json(&StationCall::Hello { unit, code_proof: code.prove(&[]) })).await
    }

    /// Submits or revises a station computer's enrolment request.
    ///
    /// # Errors
    /// The same as for [`call`](Self::call).
    pub async fn enrol(&self, request: SignedMessage<EnrolmentRequest>) -> Result<(), EnrolmentError> {
        self.call(STATION_PATH, None, to_json(&StationCall::Enrol(request))).await
    }

    /// Sends a heartbeat, and asks whether the computer's keys are in the ledger.
    ///
    /// # Errors
    /// The same as for [`call`](Self::call).
    pub async fn poll(&self, poll: SignedMessage<Poll>) -> Result<Progress, EnrolmentError> {
        self.call(STATION_PATH, None, to_json(&StationCall::Poll(poll))).await
    }

    /// Posts `json` to `path`, with `token` as the bearer token, and decodes the result.
    ///
    /// # Errors
    /// [`EnrolmentError::Rejected`] if the service refuses, [`EnrolmentError::OtherService`] if the server's TLS key is
    /// not the pinned one, and [`EnrolmentError::Unreachable`] if no usable response arrives in time.
    pub async fn call<R: DeserializeOwned>(
        &self,
        path: &str,
        token: Option<&str>,
        json: String,
    ) -> Result<R, EnrolmentError> {
        let within = CONNECT_WITHIN.min(self.quiet_max) + tamga_net::tunnel_allowance(&self.address);
        let stream = timeout(within, self.connect()).await.map_err(|_| timed_out())??;
        let body = self.post(stream, path, token, json).await?;
        Ok(serde_json::from_slice::<Result<R, Rejection>>(&body).map_err(unreachable)??)
    }

    async fn connect(&self) -> Result<TlsStream<TcpStream>, EnrolmentError> {
        tls::connect(&self.address, pin::SERVER_NAME, &self.tls).await.map_err(|error| {
            match error.get_ref().and_then(|cause| cause.downcast_ref::<rustls::Error>()) {
                Some(rustls::Error::InvalidCertificate(_)) => EnrolmentError::OtherService,
                _ => unreachable(error),
            }
        })
    }

    async fn post(
        &self,
        stream: TlsStream<TcpStream>,
        path: &str,
        token: Option<&str>,
        json: String,
    ) -> Result<Bytes, EnrolmentError> {
        let mut request = http::Request::post(path)
            .header(header::HOST, &self.address)
            .header(header::CONTENT_TYPE, "application/json");
        if let Some(token) = token {
            request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
        }
        let request = request.body(Body::from(json)).map_err(unreachable)?;
        let response = tls::transfer(stream, request, RESPONSE_BYTES_MAX, self.quiet_max).await.map_err(unreachable)?;
        if response.status() != StatusCode::OK {
            return Err(unreachable(response.status()));
        }
        Ok(response.into_body())
    }
}

fn unreachable(error: impl Display) -> EnrolmentError {
    EnrolmentError::Unreachable(error.to_string())
}

fn timed_out() -> EnrolmentError {
    unreachable(io::Error::from(io::ErrorKind::TimedOut))
}
