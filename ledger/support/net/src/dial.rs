//! Opens TCP and TLS connections, through a tunnel if a proxy applies.

use crate::proxy::{Proxy, ProxyError, ProxyKind, find_proxy, split_server};
use http::Uri;
use hyper_util::client::legacy::connect::proxy::{SocksV4, SocksV5, Tunnel};
use hyper_util::rt::TokioIo;
use std::error::Error;
use std::io;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::ServerName;
use tower::{BoxError, ServiceExt as _};

/// Connects to `address` (`HOST:PORT`), directly only if no proxy applies to it. A timeout around this call must
/// include the [`tunnel_allowance`](crate::tunnel_allowance), unless somebody cannot wait that long.
///
/// # Errors
/// Fails if the server cannot be reached. The error names the proxy.
pub async fn connect(address: &str) -> io::Result<TcpStream> {
    connect_through(find_proxy(address).map_err(io::Error::other)?.as_ref(), address).await
}

/// Like [`connect`], but also shakes hands with the TLS server `name`.
///
/// # Errors
/// Fails if the server cannot be reached. If the handshake fails, the error wraps a `rustls::Error`.
pub async fn connect_tls(address: &str, name: &str, tls: &TlsConnector) -> io::Result<TlsStream<TcpStream>> {
    let name = ServerName::try_from(name.to_owned()).map_err(io::Error::other)?;
    tls.connect(name, connect(address).await?).await
}

pub(crate) async fn connect_through(proxy: Option<&Proxy>, address: &str) -> io::Result<TcpStream> {
    let Some(proxy) = proxy else { return connect_directly(address).await };
    open_tunnel(proxy, connect_to_proxy(proxy).await?, address).await.map_err(|error| blame(proxy, &*error))
}

pub(crate) async fn connect_to_proxy(proxy: &Proxy) -> io::Result<TcpStream> {
    connect_directly(&format!("{}:{}", proxy.host, proxy.port)).await.map_err(|error| blame(proxy, &error))
}

fn blame(proxy: &Proxy, error: &dyn Error) -> io::Error {
    io::Error::other(format!("{proxy}: {error}"))
}

#[allow(clippy::disallowed_methods, reason = "the policy has chosen this address")]
async fn connect_directly(address: &str) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(address).await?;
    // Otherwise a request waits until the end of the handshake has been acknowledged.
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// Asks the proxy at the other end of `stream` to connect it to `address`.
async fn open_tunnel(proxy: &Proxy, stream: TcpStream, address: &str) -> Result<TcpStream, BoxError> {
    let target: Uri = format!("https://{address}").parse()?;
    let (_, port) = split_server(&target);
    // hyper-util wants to dial the proxy itself, so this connector ignores the address and returns the open stream.
    let mut stream = Some(TokioIo::new(stream));
    let connector = tower::service_fn(move |_: Uri| {
        std::future::ready(stream.take().ok_or(io::Error::from(io::ErrorKind::NotConnected)))
    });
    let stream = match proxy.kind {
        ProxyKind::Socks5 => {
            let mut socks = SocksV5::new(Uri::default(), connector);
            if let Some((user, password)) = proxy.login.clone() {
                socks = socks.with_auth(user, password);
            }
            socks.oneshot(target).await?
        }
        ProxyKind::Socks4 => SocksV4::new(Uri::default(), connector).oneshot(target).await?,
        ProxyKind::Http => {
            let mut tunnel = Tunnel::new(Uri::default(), connector);
            if let Some(authorization) = proxy.authorization() {
                tunnel = tunnel.with_auth(authorization.parse()?);
            }
            // hyper-util exports neither its error type nor the proxy's status.
            tunnel.oneshot(target).await.map_err(|error| match error.to_string().ends_with("unsuccessful") {
                true => BoxError::from(ProxyError::Refused { port }),
                false => error.into(),
            })?
        }
        ProxyKind::Https => return Err(ProxyError::Address(format!("https://{}", proxy.host)).into()),
    };
    Ok(stream.into_inner())
}
