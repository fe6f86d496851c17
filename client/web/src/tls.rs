//! One-shot HTTP/1.1 requests to a service behind TLS, whose server is `tamga-server`.

use axum::BoxError;
use axum::body::{Body, Bytes};
use axum::http::{Request, Response};
use http_body_util::{BodyExt as _, Limited};
use hyper_util::rt::TokioIo;
use rustls::pki_types::ServerName;
use std::io;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

pub use tamga_server::ClientCertificate;
pub use tamga_server::service::{TlsServer, TlsTimeouts};

/// Opens a TLS connection to `HOST:PORT`.
///
/// # Errors
/// Fails if the server cannot be reached. If the handshake fails, the error wraps a [`rustls::Error`].
pub async fn connect(address: &str, name: &'static str, tls: &TlsConnector) -> io::Result<TlsStream<TcpStream>> {
    let name = ServerName::try_from(name).map_err(io::Error::other)?;
    let stream = TcpStream::connect(address).await?;
    // Otherwise the request waits until the end of the handshake has been acknowledged.
    stream.set_nodelay(true)?;
    tls.connect(name, stream).await
}

/// Sends one request, reads the response, and closes the connection.
///
/// # Errors
/// Fails if the connection breaks, or if the response's body has more than `bytes_max` bytes.
pub async fn exchange(
    stream: TlsStream<TcpStream>,
    request: Request<Body>,
    bytes_max: usize,
) -> Result<Response<Bytes>, BoxError> {
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    // The task ends when the sender is dropped.
    tokio::spawn(connection);
    let (head, body) = sender.send_request(request).await?.into_parts();
    let body = Limited::new(body, bytes_max).collect().await?;
    Ok(Response::from_parts(head, body.to_bytes()))
}
