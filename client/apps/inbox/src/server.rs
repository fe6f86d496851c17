//! The inbox's web server: HTTPS with the operator's certificate, or plain HTTP within this machine.

use crate::{Inbox, InboxError, pages, phone};
use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::http::{HeaderValue, header};
use axum::middleware::map_response;
use axum::response::Response;
use maud::Html;
use rustls::ServerConfig;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tamga_web::tls::{TlsServer, TlsTimeouts};
use tamga_words::Language;
use tokio::net::TcpListener;

/// The size limit for forms. Routes that take files set their own.
const FORM_BYTES_MAX: usize = 64 << 10;
/// A connection lasts long enough for a few photographs over 2G.
const TIMEOUTS: TlsTimeouts = TlsTimeouts {
    handshake: Duration::from_secs(30),
    connection: Duration::from_secs(15 * 60),
    drain: Duration::from_secs(5),
};
/// An unused connection is closed this soon, because there are more phones than the server has connections.
const IDLE_MAX: Duration = Duration::from_secs(20);
const POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self' blob: data:; \
                      connect-src 'self'; worker-src 'self'; manifest-src 'self'; form-action 'self'; \
                      base-uri 'none'; frame-ancestors 'none'";

/// The part of the overview that describes the filing of copies on a ledger.
pub trait FilingPanel: Send + Sync + 'static {
    /// Renders the current state. This may block briefly.
    fn render(&self, language: Language) -> Html;
}

/// The reason that the server cannot start.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("inbox_server")]
pub enum ServerError {
    #[error(
        "phones need HTTPS: give --certificate and --key, or listen on 127.0.0.1 behind a web server that has them"
    )]
    NeedsCertificate,
    #[error("the certificate's file has no certificate in PEM format")]
    Certificate,
    #[error("the key's file has no unencrypted private key in PEM format")]
    Key,
    #[error("the key does not belong to the certificate, or is of an unsupported type")]
    Mismatch,
}

/// A listening socket.
pub struct Server {
    listener: TcpListener,
    address: SocketAddr,
    tls: Option<ServerConfig>,
}

impl Server {
    /// Listens on `address`. Without `tls`, it must be a loopback address.
    pub async fn bind(address: SocketAddr, tls: Option<ServerConfig>) -> io::Result<Self> {
        if tls.is_none() && !address.ip().is_loopback() {
            return Err(io::Error::other(ServerError::NeedsCertificate));
        }
        let listener = TcpListener::bind(address).await?;
        Ok(Self { address: listener.local_addr()?, listener, tls })
    }

    #[must_use]
    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    #[must_use]
    pub fn url(&self) -> String {
        format!("{}://{}", if self.tls.is_some() { "https" } else { "http" }, self.address)
    }

    /// Serves until `stop` completes, or until the disk fails. Cutting requests short is safe, because nothing is
    /// acknowledged before it is durable.
    pub async fn serve(
        self,
        inbox: Inbox,
        filing: Option<Arc<dyn FilingPanel>>,
        stop: impl Future<Output = ()>,
    ) -> io::Result<()> {
        inbox.run(Inbox::remove_unfinished_uploads).await?;
        let server = match self.tls {
            Some(tls) => TlsServer::new(tls, TIMEOUTS),
            None => TlsServer::behind_proxy(TIMEOUTS).map_err(io::Error::other)?,
        };
        let server = server.with_idle_timeout(IDLE_MAX);
        tokio::select! {
            () = server.serve_until(self.listener, router(&inbox, filing), stop) => Ok(()),
            () = inbox.journal().wait_for_failure() => Err(io::Error::other(InboxError::Failed)),
        }
    }
}

/// Returns all the inbox's routes.
pub(crate) fn router(inbox: &Inbox, filing: Option<Arc<dyn FilingPanel>>) -> Router {
    let routes = pages::routes(inbox, filing).merge(phone::routes()).with_state(inbox.clone());
    let routes = routes.merge(tamga_web::kit_routes(Language::En));
    routes.layer(DefaultBodyLimit::max(FORM_BYTES_MAX)).layer(map_response(add_security_headers))
}

async fn add_security_headers(mut response: Response) -> Response {
    for (name, value) in [
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::CACHE_CONTROL, "no-store"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        // With `no-referrer`, browsers would also hide the origin of form submissions.
        (header::REFERRER_POLICY, "same-origin"),
    ] {
        response.headers_mut().entry(name).or_insert(HeaderValue::from_static(value));
    }
    response
}
