//! The gRPC channel to one node.
//!
//! No transfer has a deadline. Every timeout of a call runs on a clock of [`NodeChannel::traffic`], which stands still
//! while the node's bytes arrive, or while it confirms ours.

mod paced;

pub(super) use paced::{PacedChannel, SLICE_BYTES_MIN};

use super::answer::Responder;
use super::client::status_text;
use super::dial::{Connection, Dial};
use super::error::DeviceError;
use super::failover::NO_ANSWER;
use crate::pin;
use crate::proto::courier_client::CourierClient;
use crate::proto::documents_client::DocumentsClient;
use crate::proto::reading_client::ReadingClient;
use crate::proto::receipts_client::ReceiptsClient;
use crate::proto::shares_client::SharesClient;
use crate::proto::signers_client::SignersClient;
use crate::proto::submission_client::SubmissionClient;
use http::Uri;
use hyper_util::rt::TokioIo;
use rustls::CertificateError;
use rustls::pki_types::ServerName;
use std::io;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tamga_ledger::history::HISTORY_BYTES_MAX;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::receipt::RECEIPT_BYTES_MAX;
use tamga_net::Traffic;
use tokio_rustls::TlsConnector;
use tonic::transport::{Channel, Endpoint};

/// Maximum size of a reply to a submission: a promise plus protobuf overhead.
const REPLY_BYTES_MAX: usize = 16 * 1024;
/// Maximum size of any other reply, which is tonic's limit.
pub(super) const READ_BYTES_MAX: usize = 4 << 20;

/// The transport used to reach a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Transport {
    /// TLS 1.3, with the server's key pinned to the one that the organisations registered.
    Tls,
    /// Unencrypted HTTP/2, for use on one machine or inside a tunnel. Replies are still signed.
    Plaintext,
}

/// The address of a node's public listener.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeEndpoint {
    /// The node's id.
    pub node: u32,
    /// The node's address, as `host:port`.
    pub address: String,
    /// The transport for this address.
    pub transport: Transport,
}

/// The gRPC clients for one node. They connect lazily and reconnect automatically.
#[derive(Debug, Clone)]
pub(super) struct NodeChannel {
    pub(super) node: u32,
    /// The key that must have signed the node's replies.
    pub(super) responder: Responder,
    /// The bytes that the node has sent or confirmed, on all of its connections.
    pub(super) traffic: Traffic,
    channel: Channel,
    pub(super) submission: SubmissionClient<Channel>,
    /// The client for a submission of more than one slice.
    pub(super) large_submission: SubmissionClient<PacedChannel>,
    pub(super) reading: ReadingClient<Channel>,
    pub(super) receipts: ReceiptsClient<Channel>,
    pub(super) shares: SharesClient<Channel>,
    pub(super) courier: CourierClient<PacedChannel>,
    pub(super) documents: DocumentConnector,
    /// The secret under which the node keeps this client's unfinished uploads. It is chosen at the first upload.
    pub(super) uploader: Arc<OnceLock<[u8; 16]>>,
    pub(super) signers: SignersClient<PacedChannel>,
}

/// Opens a connection for the files of one document. On a slow link, records and pings would otherwise wait behind
/// them. The connection closes when its client is dropped.
#[derive(Clone)]
pub(super) struct DocumentConnector(Arc<dyn Fn() -> PacedChannel + Send + Sync>);

impl DocumentConnector {
    pub(super) fn connect(&self) -> DocumentsClient<PacedChannel> {
        DocumentsClient::new((self.0)())
    }
}

impl std::fmt::Debug for DocumentConnector {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("DocumentConnector")
    }
}

impl NodeChannel {
    pub(super) fn new(
        endpoint: &NodeEndpoint,
        nodes: &Nodes,
        dial: &Arc<dyn Dial>,
        connect_timeout: Duration,
    ) -> Result<Self, DeviceError> {
        let node = endpoint.node;
        let keys = &nodes.member(node).ok_or(DeviceError::UnknownNode(node))?.keys;
        let tls = match endpoint.transport {
            Transport::Plaintext => None,
            Transport::Tls => {
                Some(tls_connector(keys.tls_spki_sha256).map_err(|what| DeviceError::Tls { node, what })?)
            }
        };
        let bad_address = || DeviceError::Address { node, address: endpoint.address.clone() };
        let uri: Uri = format!("http://{}", endpoint.address).parse().map_err(|_| bad_address())?;
        if uri.port().is_none() {
            return Err(bad_address());
        }
        let address = endpoint.address.clone();
        let dial = Arc::clone(dial);
        let traffic = Traffic::default();
        let counted = traffic.clone();
        let connector = tower::service_fn(move |_: Uri| {
            let counted = counted.clone();
            let tls = tls.clone();
            let dialing = dial.dial(address.clone());
            async move {
                let stream = Box::new(counted.count_reads(dialing.await?));
                Ok::<_, io::Error>(TokioIo::new(connect(stream, tls).await?))
            }
        });
        let bulk = Endpoint::from(uri.clone()).connect_timeout(connect_timeout);
        let bulk_connector = connector.clone();
        let bulk_traffic = traffic.clone();
        let documents = DocumentConnector(Arc::new(move || {
            PacedChannel::new(bulk.connect_with_connector_lazy(bulk_connector.clone()), bulk_traffic.clone())
        }));
        let channel = Endpoint::from(uri)
            .connect_timeout(connect_timeout)
            .http2_keep_alive_interval(Duration::from_secs(20))
            .keep_alive_timeout(Duration::from_secs(5))
            .keep_alive_while_idle(true)
            .initial_stream_window_size(1 << 20)
            .initial_connection_window_size(1 << 22)
            .connect_with_connector_lazy(connector);
        let paced = PacedChannel::new(channel.clone(), traffic.clone());
        Ok(Self {
            node,
            traffic,
            channel: channel.clone(),
            large_submission: SubmissionClient::new(paced.clone()).max_decoding_message_size(REPLY_BYTES_MAX),
            responder: Responder::new(node, keys.promise_key),
            submission: SubmissionClient::new(channel.clone()).max_decoding_message_size(REPLY_BYTES_MAX),
            receipts: ReceiptsClient::new(channel.clone()),
            shares: SharesClient::new(channel.clone()),
            courier: CourierClient::new(paced.clone()).max_decoding_message_size(REPLY_BYTES_MAX),
            documents,
            uploader: Arc::default(),
            signers: SignersClient::new(paced),
            reading: ReadingClient::new(channel).max_decoding_message_size(RECEIPT_BYTES_MAX + HISTORY_BYTES_MAX),
        })
    }

    /// Returns a client for one stream of submissions. A stream lasts, so it must not take a turn from single records.
    pub(super) fn stream_client(&self) -> SubmissionClient<PacedChannel> {
        let paced = PacedChannel::new(self.channel.clone(), self.traffic.clone());
        SubmissionClient::new(paced).max_decoding_message_size(REPLY_BYTES_MAX)
    }

    /// Waits for the reply to a call that moves up to `bytes_max`, until the node has been quiet for `quiet_max`.
    pub(super) async fn call<T>(
        &self,
        quiet_max: Duration,
        bytes_max: usize,
        request: impl Future<Output = Result<T, tonic::Status>>,
    ) -> Result<T, CallError> {
        let reply = self.traffic.start_clock(bytes_max).run(quiet_max, request).await;
        reply.map_err(|_| CallError::Stalled)?.map_err(CallError::Status)
    }

    /// Like [`call`](Self::call), for a small request. A failure is returned as its message.
    pub(super) async fn read<T>(
        &self,
        quiet_max: Duration,
        request: impl Future<Output = Result<tonic::Response<T>, tonic::Status>>,
    ) -> Result<T, String> {
        Ok(self.call(quiet_max, READ_BYTES_MAX, request).await?.into_inner())
    }
}

/// Why a call to a node has no reply.
pub(super) enum CallError {
    /// Too little has moved.
    Stalled,
    /// The node or the connection reported an error.
    Status(tonic::Status),
}

impl From<CallError> for String {
    fn from(error: CallError) -> Self {
        match error {
            CallError::Stalled => NO_ANSWER.to_owned(),
            CallError::Status(status) => status_text(&status),
        }
    }
}

impl From<CallError> for tonic::Status {
    fn from(error: CallError) -> Self {
        match error {
            CallError::Stalled => Self::deadline_exceeded(NO_ANSWER),
            CallError::Status(status) => status,
        }
    }
}

fn tls_connector(spki_sha256: tamga_ledger::ids::Digest) -> Result<TlsConnector, String> {
    let config = pin::client_config(spki_sha256, &[b"h2"]).map_err(|error| error.to_string())?;
    Ok(TlsConnector::from(Arc::new(config)))
}

async fn connect(stream: Box<dyn Connection>, tls: Option<TlsConnector>) -> io::Result<Box<dyn Connection>> {
    let Some(tls) = tls else { return Ok(stream) };
    let name = ServerName::try_from(pin::SERVER_NAME).map_err(io::Error::other)?;
    Ok(Box::new(tls.connect(name, stream).await.map_err(explain_key_mismatch)?))
}

/// The error for a server with the wrong key, which is usually a TLS-terminating proxy.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("wrong_server_key")]
#[error(
    "another server answers at this address: its key is not the node's key. Use the node's direct address; any proxy \
     in between must pass TLS through"
)]
struct WrongServerKey;

/// Replaces the TLS error for an unexpected server key with a message that tells the user how to fix it.
fn explain_key_mismatch(error: io::Error) -> io::Error {
    let stranger = rustls::Error::InvalidCertificate(CertificateError::ApplicationVerificationFailure);
    match error.get_ref().and_then(|error| error.downcast_ref()) == Some(&stranger) {
        true => io::Error::other(WrongServerKey),
        false => error,
    }
}
