//! Builds every HTTP client that a reader or a webhook uses, so that all follow the same rules for proxies,
//! certificates and redirects.

mod stall;

use self::stall::StallConnector;
use super::concurrent::CONCURRENT_REQUESTS;
use super::proxy::{HttpProxyConnector, convert_proxy};
use super::tls::{TlsConnector, TrustedKeys, split_pin};
use super::{SourceError, find_proxy};
use std::sync::Arc;
use std::time::Duration;
use ureq::unversioned::resolver::DefaultResolver;
use ureq::unversioned::transport::{Connector as _, SocksConnector, TcpConnector};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Creates an HTTP agent for `url`. If `strict` is set, it rejects unknown servers. A request has no deadline:
/// it fails once its connection has been quiet for `quiet_max`.
///
/// It follows no redirects: the proxy and the trusted keys were chosen for this server alone.
pub(super) fn build_agent(
    url: &str,
    quiet_max: Duration,
    known: Arc<TrustedKeys>,
    strict: bool,
    status_as_error: bool,
) -> Result<ureq::Agent, SourceError> {
    let proxy = find_proxy(url)?;
    let config = ureq::Agent::config_builder()
        // Tor can take much longer than this to build a circuit.
        .timeout_connect(Some(if proxy.is_none() { CONNECT_TIMEOUT.min(quiet_max) } else { quiet_max }))
        .timeout_resolve(Some(quiet_max))
        .proxy(proxy.as_ref().map(convert_proxy).transpose()?)
        .http_status_as_error(status_as_error)
        .timeout_per_write(Some(quiet_max))
        .max_redirects(0)
        // Keep one connection per concurrent download, since a handshake takes longer than fetching a file.
        .max_idle_connections_per_host(CONCURRENT_REQUESTS)
        .user_agent(concat!("tamga/", env!("CARGO_PKG_VERSION")))
        .build();
    let connector =
        ().chain(SocksConnector::default())
            .chain(HttpProxyConnector)
            .chain(TcpConnector::default())
            .chain(StallConnector(quiet_max))
            .chain(TlsConnector::new(known, strict));
    Ok(ureq::Agent::with_parts(config, connector, DefaultResolver::default()))
}

/// Creates an HTTP agent for sending data, such as alarms. Also returns `address` with any pinned key removed.
///
/// Over `https://`, it only connects to a server that the system's root certificates trust, or whose key is pinned in
/// the address (`https://HOST:PORT#KEY`). It uses the proxy that the environment names.
///
/// # Errors
/// Returns a message if the pinned key is malformed or is attached to a non-HTTPS address, or if the proxy's address is
/// malformed.
pub fn strict_agent(address: &str, quiet_max: Duration) -> Result<(ureq::Agent, String), String> {
    let (address, pinned) = split_pin(address)?;
    let agent = build_agent(address, quiet_max, Arc::new(TrustedKeys::pinned_to(pinned)), true, true);
    Ok((agent.map_err(|error| error.to_string())?, address.to_owned()))
}
