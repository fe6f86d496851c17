//! The site's public address, for texts that lead back to it: commands on pages, and QR codes on paper.
//!
//! It comes from the configuration. Without one it is taken from the request, which the reader controls, so such a
//! response is marked private: a shared cache would otherwise show one reader's address to everybody.

use std::convert::Infallible;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::response::Response;
use http::header::{CACHE_CONTROL, HOST, HeaderMap, VARY};
use http::request::Parts;
use http::{Extensions, HeaderValue, Uri};
use serde_json::{Value, json};
use tamga_ledger::summary::paper_address;

use super::Site;
use crate::server::Secure;
use crate::view::UnitView;

/// The length of the longest DNS name with a port. Some pages repeat the address a hundred times.
const HOST_BYTES_MAX: usize = 253 + ":65535".len();

/// The site's public address, as determined for the current request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct OwnAddress {
    /// The site's public URL, such as `https://example.org`. `None` if neither the configuration nor the request gives
    /// one, for example in a gRPC request.
    pub(crate) url: Option<String>,
    is_configured: bool,
}

impl FromRequestParts<Arc<Site>> for OwnAddress {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, site: &Arc<Site>) -> Result<Self, Infallible> {
        Ok(Self::new(site, &parts.headers, &parts.uri, &parts.extensions))
    }
}

fn asked_at(headers: &HeaderMap, uri: &Uri, secure: bool) -> Option<String> {
    let field = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    // Each proxy appends the value that it received, so the first one is the reader's.
    let first = |name: &str| field(name).and_then(|all| all.split(',').next()).map(str::trim);
    // HTTP/2 has the host in the URI and HTTP/1.1 in a header. A proxy passes on the one that its reader used.
    let own = || field(HOST.as_str()).or_else(|| uri.authority().map(http::uri::Authority::as_str));
    let host = first("x-forwarded-host").or_else(own)?;
    let plain = |sign: char| sign.is_ascii_alphanumeric() || ".-:[]".contains(sign);
    let scheme = first("x-forwarded-proto").filter(|scheme| ["http", "https"].contains(scheme));
    let scheme = scheme.unwrap_or(if secure { "https" } else { "http" });
    ((1..=HOST_BYTES_MAX).contains(&host.len()) && host.chars().all(plain)).then(|| format!("{scheme}://{host}"))
}

impl OwnAddress {
    pub(super) fn new(site: &Site, headers: &HeaderMap, uri: &Uri, extensions: &Extensions) -> Self {
        let configured = site.address.as_ref().map(|address| address.as_str().to_owned());
        let is_configured = configured.is_some();
        let secure = extensions.get() == Some(&Secure(true));
        Self { url: configured.or_else(|| asked_at(headers, uri, secure)), is_configured }
    }

    /// Prevents shared caches from storing a response if the site's address was taken from the request rather than from
    /// the configuration.
    pub(crate) fn restrict_caching<B>(&self, mut response: Response<B>) -> Response<B> {
        let headers = response.headers_mut();
        if !self.is_configured && headers.get(CACHE_CONTROL).is_none_or(|value| value != "no-store") {
            headers.insert(CACHE_CONTROL, HeaderValue::from_static("private, no-cache"));
            // For proxies that are configured to ignore `Cache-Control`.
            headers.append(VARY, HeaderValue::from_static("host, x-forwarded-host, x-forwarded-proto"));
        }
        response
    }

    /// Converts units to JSON. If this site's address is known, each protocol's `qr` field is set to the URL of the
    /// protocol's page.
    pub(super) fn units<'a>(&self, units: impl Iterator<Item = &'a UnitView>) -> Vec<Value> {
        units.map(|unit| self.unit(unit)).collect()
    }

    fn unit(&self, unit: &UnitView) -> Value {
        let mut shown = json!(unit);
        for basis in ["machine", "hand"] {
            let Some(protocol) = shown.get_mut(basis).and_then(Value::as_object_mut) else { continue };
            if let (Some(own), Some(code)) = (&self.url, protocol.get("code").and_then(Value::as_str)) {
                let address = paper_address(own, code);
                protocol.insert("qr".to_owned(), address.into());
            }
        }
        shown
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn origin_is_derived_from_the_request_and_its_proxy_headers() {
        let path = Uri::from_static("/ru/");
        let whole = Uri::from_static("https://node.example:8443/ru/");
        let mut headers = HeaderMap::new();
        assert_eq!(asked_at(&headers, &path, false), None, "gRPC names no host");
        assert_eq!(asked_at(&headers, &whole, true).as_deref(), Some("https://node.example:8443"), "HTTP/2");
        headers.insert(HOST, HeaderValue::from_static("127.0.0.1:8080"));
        assert_eq!(asked_at(&headers, &path, false).as_deref(), Some("http://127.0.0.1:8080"));
        headers.insert("x-forwarded-host", HeaderValue::from_static("results.example"));
        headers.insert("x-forwarded-proto", HeaderValue::from_static("https"));
        assert_eq!(asked_at(&headers, &path, false).as_deref(), Some("https://results.example"));
        headers.insert("x-forwarded-host", HeaderValue::from_static("results.example, edge.example:8080"));
        headers.insert("x-forwarded-proto", HeaderValue::from_static("https, http"));
        assert_eq!(asked_at(&headers, &path, false).as_deref(), Some("https://results.example"), "two proxies");
        headers.insert("x-forwarded-host", HeaderValue::from_static("a\"><script>"));
        assert_eq!(asked_at(&headers, &path, false), None, "it goes into pages");
        headers.insert("x-forwarded-host", HeaderValue::try_from("a".repeat(HOST_BYTES_MAX + 1)).unwrap());
        assert_eq!(asked_at(&headers, &path, false), None, "it would inflate pages");
    }
}
