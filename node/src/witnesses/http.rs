//! Sends POST requests to witnesses, through the environment's proxy. Each has a timeout and a response size limit.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::Uri;
use http::header::CONTENT_TYPE;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::{ClientConfig, RootCertStore};
use tokio_rustls::TlsConnector;

use super::protocol::ANSWER_BYTES_MAX;

/// Returns the URL of `add-checkpoint` under a witness's base URL, which C2SP calls the submission prefix.
pub(super) fn parse_endpoint(prefix: &str) -> Result<Uri, String> {
    let fault = |what: &str| format!("{prefix:?} is not the URL of a witness: {what}");
    let uri: Uri = prefix.parse().map_err(|_| fault("it cannot be read"))?;
    let scheme = uri.scheme_str().filter(|scheme| matches!(*scheme, "http" | "https"));
    let scheme = scheme.ok_or_else(|| fault("http:// or https:// is needed"))?;
    let authority = uri.authority().ok_or_else(|| fault("it has no host"))?;
    let url = format!("{scheme}://{authority}{}/add-checkpoint", uri.path().trim_end_matches('/'));
    url.parse().map_err(|_| fault("it cannot be read"))
}

/// A response's status, content type and body.
pub(super) type Exchange = (u16, String, Bytes);

/// An HTTP client for witnesses.
pub(super) struct Caller {
    tls: TlsConnector,
    timeout: Duration,
}

impl Caller {
    /// Creates a client that trusts the PEM bundle `authorities`, or the system's root certificates if there is none.
    pub(super) fn new(authorities: Option<&[u8]>, timeout: Duration) -> Result<Self, String> {
        let mut roots = RootCertStore::empty();
        // Skip unparsable certificates, as is common practice.
        roots.add_parsable_certificates(match authorities {
            Some(pem) => CertificateDer::pem_slice_iter(pem).flatten().collect(),
            None => rustls_native_certs::load_native_certs().certs,
        });
        let provider = tamga_pin::provider();
        let config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|error| error.to_string())?
            .with_root_certificates(roots)
            .with_no_client_auth();
        Ok(Self { tls: TlsConnector::from(Arc::new(config)), timeout })
    }

    #[allow(clippy::disallowed_methods, reason = "a checkpoint and its cosignature are small")]
    pub(super) async fn post(&self, url: &Uri, body: String) -> Result<Exchange, String> {
        let request = http::Request::post(url).header(CONTENT_TYPE, "text/plain; charset=utf-8").body(body);
        let sending = tamga_net::send(request.map_err(|error| error.to_string())?, Some(&self.tls), ANSWER_BYTES_MAX);
        let within = self.timeout + tamga_net::tunnel_allowance(&url.to_string());
        let sent = tokio::time::timeout(within, sending).await;
        let sent = sent.map_err(|_| format!("no answer within {} s", within.as_secs()))?;
        let (head, body) = sent.map_err(|error| error.to_string())?.into_parts();
        let content_type = head.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
        Ok((head.status.as_u16(), content_type.to_owned(), body))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn witness_endpoint_is_derived_from_its_submission_prefix() {
        for (prefix, url) in [
            ("https://w.example", "https://w.example/add-checkpoint"),
            ("http://127.0.0.1:80/a/", "http://127.0.0.1:80/a/add-checkpoint"),
            ("https://[::1]:7/a", "https://[::1]:7/a/add-checkpoint"),
        ] {
            assert_eq!(parse_endpoint(prefix).unwrap(), url);
        }
        for bad in ["", "ftp://x", "w.example", "https://"] {
            assert!(parse_endpoint(bad).is_err(), "{bad}");
        }
    }
}
