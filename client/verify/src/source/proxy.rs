//! Makes the blocking HTTP client follow the proxy policy of `tamga-net`.

use super::SourceError;
use std::io;
use tamga_net::{ProxyError, ProxyKind};
use ureq::unversioned::transport::{
    Buffers, ConnectProxyConnector, ConnectionDetails, Connector, NextTimeout, TcpConnector, Transport,
};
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

/// Connects through an HTTP proxy, with this `Proxy-Authorization` header.
///
/// ureq would ask for a tunnel even for plain HTTP, but proxies usually allow one only to port 443. So plain requests
/// are handed to the proxy to forward, as curl does.
pub(super) struct HttpProxyConnector(pub(super) Option<String>);

impl std::fmt::Debug for HttpProxyConnector {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("HttpProxyConnector")
    }
}

impl<In: Transport> Connector<In> for HttpProxyConnector {
    type Out = Box<dyn Transport>;

    fn connect(&self, details: &ConnectionDetails<'_>, chained: Option<In>) -> Result<Option<Self::Out>, ureq::Error> {
        let forwards = |proxy: &&Proxy| proxy.protocol() == ProxyProtocol::Http && !details.needs_tls();
        let Some(proxy) = details.config.proxy().filter(forwards) else {
            let tunnel = ConnectProxyConnector::default().connect(details, chained);
            return Ok(tunnel.map_err(|error| explain_refusal(error, details))?.map(Transport::boxed));
        };
        let to_proxy = ConnectionDetails {
            uri: proxy.uri(),
            addrs: details.resolver.resolve(proxy.uri(), details.config, details.timeout)?,
            current_time: details.current_time.clone(),
            run_connector: details.run_connector.clone(),
            register_shutdown: details.register_shutdown.clone(),
            ..*details
        };
        let authority = details.uri.authority().map_or("", |authority| authority.as_str());
        let origin = format!("http://{}", authority.rsplit('@').next().unwrap_or_default());
        let header = self.0.as_ref().map(|value| format!("Proxy-Authorization: {value}\r\n")).unwrap_or_default();
        let connection = TcpConnector::default().connect(&to_proxy, None::<()>)?;
        Ok(connection.map(|inner| ForwardingTransport { inner: inner.boxed(), origin, header, is_idle: true }.boxed()))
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

/// A connection to a forwarding proxy. It puts each request into absolute form (RFC 9112 §3.2.2), which ureq cannot.
struct ForwardingTransport {
    inner: Box<dyn Transport>,
    /// The text that goes before each request's path.
    origin: String,
    /// The header line with the proxy's login, or nothing.
    header: String,
    /// Whether the next output begins a request. Requests are never pipelined, so one begins after each response.
    is_idle: bool,
}

impl std::fmt::Debug for ForwardingTransport {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("ForwardingTransport").field(&self.origin).finish()
    }
}

impl Transport for ForwardingTransport {
    fn buffers(&mut self) -> &mut dyn Buffers {
        self.inner.buffers()
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), ureq::Error> {
        if !std::mem::take(&mut self.is_idle) {
            return self.inner.transmit_output(amount, timeout);
        }
        let output = self.inner.buffers().output();
        let capacity = output.len().max(1);
        let mut request = output.get(..amount).unwrap_or_default().to_vec();
        for (after, text) in [(b'\n', &self.header), (b' ', &self.origin)] {
            let at = request.iter().position(|byte| *byte == after).map_or(0, |at| at + 1);
            request.splice(at..at, text.bytes());
        }
        for piece in request.chunks(capacity) {
            io::Write::write_all(&mut self.inner.buffers().output(), piece)?;
            self.inner.transmit_output(piece.len(), timeout)?;
        }
        Ok(())
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, ureq::Error> {
        self.is_idle = true;
        self.inner.await_input(timeout)
    }

    fn is_open(&mut self) -> bool {
        self.inner.is_open()
    }
}
