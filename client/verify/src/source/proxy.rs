//! Chooses the proxy for a connection from the environment.
//!
//! Observers hide their address behind tunnels and Tor, so a proxy that is named is either used, or nothing connects.
//! The proxy also resolves the server's name, because a local lookup would reveal whom the observer reads.

use super::SourceError;
use ureq::http::Uri;
pub use ureq::{Proxy, ProxyProtocol};

/// Returns the proxy to use for `url`, or `None` to connect directly.
///
/// `ALL_PROXY` comes first, then the variable for the URL's scheme, then the one for the other scheme. Loopback
/// addresses and the hosts in `NO_PROXY` need no proxy.
///
/// # Errors
/// [`SourceError::Proxy`] if the first of these variables that is set does not name a proxy.
pub fn find_proxy(url: &str) -> Result<Option<Proxy>, SourceError> {
    choose_proxy(url, |name| std::env::var_os(name).map(|value| value.to_string_lossy().into_owned()))
}

/// Names a proxy in a message, without its password.
#[must_use]
pub fn describe_proxy(proxy: &Proxy) -> String {
    format!("{} proxy {}:{}", proxy.protocol(), proxy.host(), proxy.port())
}

fn choose_proxy(url: &str, read_variable: impl Fn(&str) -> Option<String>) -> Result<Option<Proxy>, SourceError> {
    let read = |name: &str| {
        let with_value = |name: String| read_variable(&name).filter(|value| !value.trim().is_empty()).zip(Some(name));
        with_value(name.to_owned()).or_else(|| with_value(name.to_lowercase()))
    };
    let uri: Uri = url.parse().unwrap_or_default();
    let names = match uri.scheme_str() {
        Some("http") => ["ALL_PROXY", "HTTP_PROXY", "HTTPS_PROXY"],
        _ => ["ALL_PROXY", "HTTPS_PROXY", "HTTP_PROXY"],
    };
    let Some((value, name)) = names.into_iter().find_map(read).filter(|_| !is_loopback(&uri)) else { return Ok(None) };
    let exempt = read("NO_PROXY").map(|(hosts, _)| hosts).unwrap_or_default();
    let proxy = parse_proxy(value.trim(), &exempt).map_err(|_| SourceError::Proxy(name))?;
    Ok((!proxy.is_no_proxy(&uri)).then_some(proxy))
}

fn parse_proxy(address: &str, exempt: &str) -> Result<Proxy, ureq::Error> {
    let parsed = Proxy::new(address)?;
    if parsed.host().is_empty() {
        return Err(ureq::Error::InvalidProxyUrl);
    }
    let mut builder = Proxy::builder(parsed.protocol()).host(parsed.host()).port(parsed.port()).resolve_target(false);
    if let Some(username) = parsed.username() {
        builder = builder.username(username);
    }
    if let Some(password) = parsed.password() {
        builder = builder.password(password);
    }
    exempt.split(',').fold(builder, |builder, host| builder.no_proxy(host.trim())).build()
}

/// Returns whether `uri` names this machine, which a proxy elsewhere cannot reach.
fn is_loopback(uri: &Uri) -> bool {
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn choose(url: &str, variables: &[(&str, &str)]) -> Result<Option<String>, SourceError> {
        let read = |name: &str| variables.iter().find(|(key, _)| *key == name).map(|(_, value)| (*value).to_owned());
        let proxy = choose_proxy(url, read)?;
        assert!(proxy.as_ref().is_none_or(|proxy| !proxy.resolve_target()));
        Ok(proxy.map(|proxy| proxy.host().to_owned()))
    }

    #[test]
    fn first_variable_that_is_set_decides_and_is_never_skipped() {
        let both = [("HTTP_PROXY", "plain:1"), ("https_proxy", "socks5://user:secret@secure:1"), ("ALL_PROXY", "")];
        assert_eq!(choose("http://ledger.test", &both), Ok(Some("plain".to_owned())));
        assert_eq!(choose("https://ledger.test", &both), Ok(Some("secure".to_owned())));
        assert_eq!(choose("https://ledger.test", &both[..1]), Ok(Some("plain".to_owned())));
        assert_eq!(choose("http://[::1]:8080", &both), Ok(None));
        assert_eq!(choose("http://ledger.test", &[both[0], ("no_proxy", "other.test, ledger.test")]), Ok(None));
        for broken in ["sock5://tor:9050", "socks5://", "http://:8080", "two words"] {
            let chosen = choose("http://ledger.test", &[both[0], ("all_proxy", broken)]);
            assert_eq!(chosen, Err(SourceError::Proxy("all_proxy".to_owned())), "{broken}");
        }
    }
}
