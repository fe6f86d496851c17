//! Makes the blocking HTTP client follow the proxy policy of `tamga-net`.

use super::SourceError;
use std::io;
use tamga_net::{ProxyError, ProxyKind};
use ureq::unversioned::transport::{ConnectProxyConnector, ConnectionDetails, Connector, Transport};
use ureq::{Proxy, ProxyProtocol};

/// Returns the proxy to use for `url`, or `None` to connect directly.
///
/// # Errors
/// [`SourceError::Proxy`] if the environment variable that applies does not name a proxy.
pub fn find_proxy(url: &str) -> Result<Option<tamga_net::Proxy>, SourceError> {
    tamga_net::find_proxy(url).map_err(|error| match error {
        ProxyError::Address(variable) => SourceError::Proxy(variable),
        error => SourceError::Unreadable { place: url.to_owned(), what: error.to_string() },
    })
}

/// Names a proxy in a message, without its password.
pub(super) fn describe_proxy(proxy: &Proxy) -> String {
    format!("{} proxy {}:{}", proxy.protocol(), proxy.host(), proxy.port())
}

/// Converts a proxy to ureq's type. The proxy resolves the server's name.
pub(super) fn convert_proxy(proxy: &tamga_net::Proxy) -> Result<Proxy, SourceError> {
    let protocol = match proxy.kind {
        ProxyKind::Http => ProxyProtocol::Http,
        ProxyKind::Https => ProxyProtocol::Https,
        ProxyKind::Socks4 => ProxyProtocol::Socks4A,
        ProxyKind::Socks5 => ProxyProtocol::Socks5,
    };
    let mut builder = Proxy::builder(protocol).host(&proxy.host).port(proxy.port).resolve_target(false);
    if let Some((user, password)) = &proxy.login {
        builder = builder.username(user).password(password);
    }
    builder.build().map_err(|_| SourceError::Proxy(proxy.to_string()))
}

/// Connects through an HTTP proxy, and explains a refused tunnel. Plain requests need none: the proxy forwards them.
#[derive(Debug)]
pub(super) struct HttpProxyConnector;

impl<In: Transport> Connector<In> for HttpProxyConnector {
    type Out = Box<dyn Transport>;

    fn connect(&self, details: &ConnectionDetails<'_>, chained: Option<In>) -> Result<Option<Self::Out>, ureq::Error> {
        let connection = ConnectProxyConnector::default().connect(details, chained);
        Ok(connection.map_err(|error| explain_refusal(error, details))?.map(Transport::boxed))
    }
}

/// Replaces ureq's error for a forbidden tunnel with one that names the proxy's rule.
fn explain_refusal(error: ureq::Error, details: &ConnectionDetails<'_>) -> ureq::Error {
    match error {
        ureq::Error::ConnectProxyFailed(reason) if reason.contains("403") => {
            io::Error::other(ProxyError::Refused { port: details.uri.port_u16().unwrap_or(443) }).into()
        }
        error => error,
    }
}
