//! Chooses the proxy for a connection from the environment.

use crate::no_proxy::is_exempt;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use http::Uri;
use percent_encoding::percent_decode_str;
use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

/// How much longer a connection may take through a proxy. Tor often needs several seconds to build a circuit.
const TUNNEL_ALLOWANCE: Duration = Duration::from_secs(30);

/// Why no connection was made through a proxy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("proxy")]
pub enum ProxyError {
    /// The environment variable of this name holds no usable address.
    #[error("{0} is not the address of a proxy: write http://HOST:PORT or socks5://HOST:PORT, or unset it")]
    Address(String),
    /// An HTTP proxy did not open a tunnel. Squid's default rules allow none except to port 443.
    #[error(
        "the proxy did not connect to port {port}. If the server is running, allow CONNECT to that port in the proxy \
         (in Squid: acl SSL_ports port {port}), or list the server in NO_PROXY"
    )]
    Refused {
        /// The server's port.
        port: u16,
    },
}

/// The protocol that a proxy speaks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProxyKind {
    /// HTTP: plain requests are forwarded, and everything else needs CONNECT.
    Http,
    /// CONNECT inside TLS, which only the blocking client supports.
    Https,
    /// SOCKS4a.
    Socks4,
    /// SOCKS5.
    Socks5,
}

/// A proxy that the environment names. It is displayed without its login.
#[derive(Clone, PartialEq, Eq)]
pub struct Proxy {
    /// The proxy's protocol.
    pub kind: ProxyKind,
    /// The proxy's host. An IPv6 address is in brackets.
    pub host: String,
    /// The proxy's port.
    pub port: u16,
    /// The user name and the password.
    pub login: Option<(String, String)>,
}

impl Proxy {
    fn parse(address: &str) -> Option<Self> {
        let uri: Uri = address.parse().ok()?;
        let (kind, default_port) = match uri.scheme_str().unwrap_or("http").to_ascii_lowercase().as_str() {
            "http" => (ProxyKind::Http, 80),
            "https" => (ProxyKind::Https, 443),
            "socks4" | "socks4a" => (ProxyKind::Socks4, 1080),
            "socks" | "socks5" | "socks5h" => (ProxyKind::Socks5, 1080),
            _ => return None,
        };
        let decode = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let login = uri.authority()?.as_str().rsplit_once('@').map(|(login, _)| {
            let (user, password) = login.split_once(':').unwrap_or((login, ""));
            (decode(user), decode(password))
        });
        let host = uri.host().filter(|host| !host.is_empty())?.to_owned();
        Some(Self { kind, host, port: uri.port_u16().unwrap_or(default_port), login })
    }

    /// Returns the value of the `Proxy-Authorization` header, if the proxy has a login.
    #[must_use]
    pub fn authorization(&self) -> Option<String> {
        self.login.as_ref().map(|(user, password)| format!("Basic {}", BASE64.encode(format!("{user}:{password}"))))
    }
}

impl fmt::Display for Proxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} proxy {}:{}", format!("{:?}", self.kind).to_uppercase(), self.host, self.port)
    }
}

impl fmt::Debug for Proxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Returns the proxy to use for `server`, or `None` to connect directly. `server` is a URL, or `HOST:PORT` for TLS.
///
/// `ALL_PROXY` comes first, then the variable for the URL's scheme, then the one for the other scheme. Loopback
/// addresses and the hosts in `NO_PROXY` need no proxy.
///
/// # Errors
/// [`ProxyError::Address`] if the first of these variables that is set does not name a proxy.
pub fn find_proxy(server: &str) -> Result<Option<Proxy>, ProxyError> {
    choose_proxy(server, |name| std::env::var_os(name).map(|value| value.to_string_lossy().into_owned()))
}

/// Returns the time to add to a timeout that includes connecting to `server`. It is zero without a proxy.
#[must_use]
pub fn tunnel_allowance(server: &str) -> Duration {
    if matches!(find_proxy(server), Ok(Some(_))) { TUNNEL_ALLOWANCE } else { Duration::ZERO }
}

fn choose_proxy(server: &str, read_variable: impl Fn(&str) -> Option<String>) -> Result<Option<Proxy>, ProxyError> {
    let read = |name: String| read_variable(&name).filter(|value| !value.trim().is_empty()).zip(Some(name));
    let uri: Uri = server.parse().unwrap_or_default();
    let names = match uri.scheme_str() {
        Some("http") => ["ALL_PROXY", "HTTP_PROXY", "HTTPS_PROXY"],
        _ => ["ALL_PROXY", "HTTPS_PROXY", "HTTP_PROXY"],
    };
    let named = names.into_iter().find_map(|name| read(name.to_owned()).or_else(|| read(name.to_lowercase())));
    let (host, port) = split_server(&uri);
    // Like curl, prefer the lower-case list.
    let (exempt, _) = read("no_proxy".to_owned()).or_else(|| read("NO_PROXY".to_owned())).unwrap_or_default();
    let is_direct = is_loopback(host) || is_exempt(&exempt, host, port);
    let parse = |(value, name): (String, String)| Proxy::parse(value.trim()).ok_or(ProxyError::Address(name));
    named.filter(|_| !is_direct).map(parse).transpose()
}

/// Returns a URL's host, without the brackets of an IPv6 address, and its port.
pub(crate) fn split_server(uri: &Uri) -> (&str, u16) {
    let default_port = if uri.scheme_str() == Some("http") { 80 } else { 443 };
    (uri.host().unwrap_or_default().trim_matches(['[', ']']), uri.port_u16().unwrap_or(default_port))
}

/// Returns whether `host` is this machine, which a proxy elsewhere cannot reach.
fn is_loopback(host: &str) -> bool {
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn choose(server: &str, variables: &[(&str, &str)]) -> Result<Option<String>, ProxyError> {
        let read = |name: &str| variables.iter().find(|(key, _)| *key == name).map(|(_, value)| (*value).to_owned());
        Ok(choose_proxy(server, read)?.map(|proxy| proxy.host))
    }

    #[test]
    fn first_variable_that_is_set_decides_and_is_never_skipped() {
        let both = [("HTTP_PROXY", "plain:1"), ("https_proxy", "socks5://user:secret@secure:1"), ("ALL_PROXY", "")];
        assert_eq!(choose("http://ledger.test", &both), Ok(Some("plain".to_owned())));
        assert_eq!(choose("https://ledger.test", &both), Ok(Some("secure".to_owned())));
        assert_eq!(choose("ledger.test:8443", &both), Ok(Some("secure".to_owned())));
        assert_eq!(choose("https://ledger.test", &both[..1]), Ok(Some("plain".to_owned())));
        assert_eq!(choose("http://[::1]:8080", &both), Ok(None));
        assert_eq!(
            choose("http://ledger.test", &[both[0], ("no_proxy", "ledger.test:80"), ("NO_PROXY", "a")]),
            Ok(None)
        );
        for broken in ["sock5://tor:9050", "socks5://", "http://:8080", "two words"] {
            let chosen = choose("http://ledger.test", &[both[0], ("all_proxy", broken)]);
            assert_eq!(chosen, Err(ProxyError::Address("all_proxy".to_owned())), "{broken}");
        }
    }

    #[test]
    fn login_is_decoded_and_never_displayed() {
        // The example of RFC 7617.
        let proxy = Proxy::parse("http://Aladdin:open%20sesame@gate:3128").unwrap();
        assert_eq!(proxy.authorization().unwrap(), "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==");
        assert_eq!(format!("{proxy:?}"), "HTTP proxy gate:3128");
    }
}
