//! Opens TCP connections through the environment's proxy, so that submitting a record does not reveal an address that
//! reading hides. The proxy resolves the node's name.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use http::Uri;
use hyper_util::client::legacy::connect::proxy::{SocksV4, SocksV5, Tunnel};
use hyper_util::rt::TokioIo;
use std::io;
use tamga_verify::source::{Proxy, ProxyProtocol, describe_proxy, find_proxy};
use tokio::net::TcpStream;
use tower::{BoxError, ServiceExt as _};

/// Connects to `address` (`host:port`), directly only if no proxy applies to it.
pub(super) async fn connect(address: &str) -> io::Result<TcpStream> {
    let url = format!("https://{address}");
    let Some(proxy) = find_proxy(&url).map_err(io::Error::other)? else { return TcpStream::connect(address).await };
    let tunnel = open_tunnel(&proxy, &url).await;
    tunnel.map_err(|error| io::Error::other(format!("{error} ({})", describe_proxy(&proxy))))
}

async fn open_tunnel(proxy: &Proxy, url: &str) -> Result<TcpStream, BoxError> {
    let target: Uri = url.parse()?;
    let address = format!("{}:{}", proxy.host(), proxy.port());
    let connector = tower::service_fn(move |_: Uri| {
        let address = address.clone();
        async move { TcpStream::connect(address).await.map(TokioIo::new) }
    });
    let uri = proxy.uri().clone();
    let login = proxy.username().map(|user| (user.to_owned(), proxy.password().unwrap_or_default().to_owned()));
    let stream = match proxy.protocol() {
        ProxyProtocol::Socks5 | ProxyProtocol::Socks5h => {
            let mut socks = SocksV5::new(uri, connector);
            if let Some((user, password)) = login {
                socks = socks.with_auth(user, password);
            }
            socks.oneshot(target).await?
        }
        ProxyProtocol::Socks4 | ProxyProtocol::Socks4A => SocksV4::new(uri, connector).oneshot(target).await?,
        ProxyProtocol::Http => {
            let mut tunnel = Tunnel::new(uri, connector);
            if let Some((user, password)) = login {
                tunnel = tunnel.with_auth(format!("Basic {}", BASE64.encode(format!("{user}:{password}"))).parse()?);
            }
            tunnel.oneshot(target).await?
        }
        _ => return Err(io::Error::from(io::ErrorKind::Unsupported).into()),
    };
    Ok(stream.into_inner())
}
