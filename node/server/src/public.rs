//! The public listener. It serves gRPC and HTTP on one port, and detects TLS or plaintext from the first byte.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use rustls::pki_types::CertificateDer;
use tamga_platform::stream::Stream;
use tokio::io::AsyncWriteExt as _;
use tokio::runtime::Handle;
use tokio_rustls::TlsAcceptor;

use super::accept::{DetectedProtocol, GuardedStream, Handler};
use super::http::{HttpServer, Version};
use super::inbound::Meter;
use crate::stop::Stop;

/// The response to a plaintext client when TLS is required.
const TLS_NEEDED: &[u8] =
    b"HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\
    Content-Length: 63\r\n\r\nThis port speaks TLS only. Use https:// with the same address.\n";

/// The maximum number of encrypted bytes to buffer for a slow reader. The limit is the size of one TLS record.
const TLS_BUFFER_BYTES: usize = 16 * 1024;

/// The client's IP address. It is stored in the extensions of every public request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Caller(pub IpAddr);

/// Whether the request arrived over TLS. This value is stored in the extensions of every public request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Secure(pub bool);

/// The certificate that the client presented, if the server asked for one. Every request has it as an extension.
#[derive(Debug, Clone)]
pub struct ClientCertificate(pub Option<CertificateDer<'static>>);

/// Records whether a submission on this connection has been refused. It is stored in the extensions of every public
/// request.
#[derive(Debug, Clone, Default)]
pub struct RefusalMark(Arc<AtomicBool>);

impl RefusalMark {
    /// Records a refusal.
    pub fn set(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    /// Returns whether a submission has been refused.
    pub fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

/// Serves connections from readers and polling devices.
pub struct PublicListener {
    /// The HTTP server that handles the public routes.
    pub server: HttpServer,
    /// The TLS acceptor, created by [`super::tls::public_server`].
    pub tls: TlsAcceptor,
    /// Whether to serve plaintext HTTP as well as TLS.
    pub plaintext: bool,
    /// The combined time limit for receiving a connection's first bytes and completing the TLS handshake.
    pub handshake_timeout: Duration,
    /// How long a write may stay blocked because the client is not reading.
    pub write_stall_max: Duration,
    /// A separate runtime for serving connections, so that heavy read traffic cannot delay consensus or writes. If
    /// `None`, connections are served on the runtime that accepts them.
    pub readers: Option<Handle>,
}

impl std::fmt::Debug for PublicListener {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PublicListener").field("plaintext", &self.plaintext).finish_non_exhaustive()
    }
}

/// The result of preparing a connection for HTTP: a TLS stream, a plaintext stream or a refusal.
enum Ready {
    Tls(Box<tokio_rustls::server::TlsStream<GuardedStream>>, Version),
    Plain(GuardedStream, Version),
    Refused,
}

impl PublicListener {
    async fn open(&self, stream: Box<dyn Stream>, meter: Option<Meter>) -> io::Result<Ready> {
        let mut stream = GuardedStream::new(stream, self.write_stall_max).with_meter(meter);
        let version = match stream.detect_protocol().await? {
            DetectedProtocol::Tls => {
                let mut stream = self.tls.accept(stream).await?;
                stream.get_mut().1.set_buffer_limit(Some(TLS_BUFFER_BYTES));
                let http2 = stream.get_ref().1.alpn_protocol() == Some(b"h2");
                return Ok(Ready::Tls(Box::new(stream), if http2 { Version::Two } else { Version::One }));
            }
            DetectedProtocol::Http2 => Version::Two,
            DetectedProtocol::Http1 => Version::One,
        };
        if self.plaintext {
            return Ok(Ready::Plain(stream, version));
        }
        if version == Version::One {
            stream.write_all(TLS_NEEDED).await?;
            stream.shutdown().await?;
        }
        Ok(Ready::Refused)
    }

    async fn serve_metered(&self, stream: Box<dyn Stream>, from: SocketAddr, stop: &Stop, meter: Option<Meter>) {
        let opened = tokio::time::timeout(self.handshake_timeout, self.open(stream, meter.clone())).await;
        let caller = Caller(from.ip());
        let secure = Secure(matches!(opened, Ok(Ok(Ready::Tls(..)))));
        let certificate = match &opened {
            Ok(Ok(Ready::Tls(stream, _))) => stream.get_ref().1.peer_certificates().and_then(<[_]>::first).cloned(),
            _ => None,
        };
        let refusal_mark = RefusalMark::default();
        let known = move |request: &mut http::Request<_>| {
            request.extensions_mut().insert(caller);
            request.extensions_mut().insert(secure);
            request.extensions_mut().insert(refusal_mark.clone());
            request.extensions_mut().insert(ClientCertificate(certificate.clone()));
            if let Some(meter) = &meter {
                request.extensions_mut().insert(meter.clone());
            }
        };
        let stall_max = self.write_stall_max;
        let served = match opened {
            Ok(Ok(Ready::Tls(stream, version))) => {
                self.server.serve_paced(stream, version, stop, known, stall_max).await
            }
            Ok(Ok(Ready::Plain(stream, version))) => {
                self.server.serve_paced(stream, version, stop, known, stall_max).await
            }
            Ok(Ok(Ready::Refused)) => return tracing::debug!(%from, "refused plaintext where TLS is needed"),
            Ok(Err(error)) => return tracing::debug!(%from, %error, "a connection did not come about"),
            Err(_) => return tracing::debug!(%from, "a connection took too long to say what it speaks"),
        };
        if let Err(error) = served {
            tracing::debug!(%from, %error, "a connection ended");
        }
    }
}

#[async_trait]
impl Handler for PublicListener {
    fn name(&self) -> &'static str {
        "public"
    }

    fn runtime(&self) -> Option<&Handle> {
        self.readers.as_ref()
    }

    async fn serve(&self, stream: Box<dyn Stream>, from: SocketAddr, stop: &Stop) {
        let Some(registration) = self.server.register(from.ip()) else {
            return self.serve_metered(stream, from, stop, None).await;
        };
        tokio::select! {
            biased;
            () = registration.evicted() => tracing::debug!(%from, "closed a connection to free memory"),
            () = self.serve_metered(stream, from, stop, Some(registration.meter.clone())) => {}
        }
    }
}
