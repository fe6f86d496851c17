//! The certificate that phones see. It is reloaded after a renewal, and checked against the inbox's address and the
//! election day, because a phone that rejects it only says that there is no connection.

use crate::{Inbox, ServerError};
use axum::http::Uri;
use rustls::ServerConfig;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject as _;
use std::convert::Infallible;
use std::sync::Arc;
use tamga_platform::calendar::iso_utc;
use tamga_server::tls::{
    CertificateProblem, RELOAD_INTERVAL, ReloadableCertificate, TlsIdentity, find_problems, not_after_s,
};
use tamga_words::{Language, say};

/// A certificate chain with its private key.
pub struct PublicCertificate {
    identity: TlsIdentity,
    presented: ReloadableCertificate,
}

impl PublicCertificate {
    /// Parses a certificate chain and its private key.
    pub fn from_pem(chain: &[u8], key: &[u8]) -> Result<Self, ServerError> {
        let chain = String::from_utf8_lossy(chain);
        not_after_s(&chain).map_err(|_| ServerError::Certificate)?;
        PrivateKeyDer::from_pem_slice(key).map_err(|_| ServerError::Key)?;
        let identity =
            TlsIdentity::from_pem(&chain, &String::from_utf8_lossy(key)).map_err(|_| ServerError::Mismatch)?;
        let presented = ReloadableCertificate::new(&identity).map_err(|_| ServerError::Mismatch)?;
        Ok(Self { identity, presented })
    }

    /// Builds TLS settings that present this certificate, and later its renewals.
    pub fn server_config(&self) -> Result<ServerConfig, ServerError> {
        // Old phones have only TLS 1.2, which the default versions include.
        let builder = ServerConfig::builder_with_provider(tamga_pin::provider()).with_safe_default_protocol_versions();
        let builder = builder.map_err(|_| ServerError::Mismatch)?;
        Ok(builder.with_no_client_auth().with_cert_resolver(Arc::new(self.presented.clone())))
    }

    /// Returns a warning for each reason why phones reject this certificate, or will do so on election night.
    #[must_use]
    pub fn warnings(&self, inbox: &Inbox, language: Language) -> Vec<String> {
        let url: Uri = inbox.url().parse().unwrap_or_default();
        let host = url.host().unwrap_or_default();
        let time = iso_utc(u64::try_from(self.identity.valid_s().1).unwrap_or_default().saturating_mul(1_000));
        let closing_ms = inbox.election().definition().last_closing_ms();
        let describe = |problem| match problem {
            CertificateProblem::WrongName => {
                say!(language, "WARNING: the certificate is not for {host}, so phones cannot connect.", host)
            }
            CertificateProblem::NotYetValid => {
                language.say("WARNING: the certificate is not valid yet. Check this machine's clock.").to_owned()
            }
            CertificateProblem::Expired => {
                say!(language, "WARNING: the certificate expired on {time}, so phones cannot connect.", time)
            }
            CertificateProblem::ExpiresBeforeResults => say!(
                language,
                "WARNING: the certificate expires on {time}, before the count ends. Renew it in time.",
                time
            ),
        };
        find_problems(self.identity.certificate(), url.host(), inbox.now_ms(), closing_ms)
            .into_iter()
            .map(describe)
            .collect()
    }

    /// Calls `read` every minute, and presents the certificate that it returns. If it fails, as in the middle of a
    /// renewal, the previous certificate stays in use. `report` gets the new warnings and the seconds until expiry.
    pub async fn keep_renewed(
        mut self,
        inbox: Inbox,
        language: Language,
        read: impl Fn() -> Option<Self> + Clone + Send + 'static,
        report: impl Fn(&[String], i64),
    ) -> Infallible {
        let mut reported = self.warnings(&inbox, language);
        loop {
            let read = read.clone();
            let renewed = inbox.run(move |_| read()).await;
            let mut warnings = Vec::new();
            match renewed.filter(|renewed| self.presented.show(&renewed.identity).is_ok()) {
                Some(renewed) => self.identity = renewed.identity,
                None => warnings.push(language.say("WARNING: the certificate's files are unreadable or do not match. The old one stays in use.").to_owned()),
            }
            warnings.extend(self.warnings(&inbox, language));
            let new: Vec<_> = warnings.iter().filter(|warning| !reported.contains(warning)).cloned().collect();
            report(&new, self.identity.valid_s().1 - (inbox.now_ms() / 1_000).cast_signed());
            reported = warnings;
            tokio::time::sleep(RELOAD_INTERVAL).await;
        }
    }
}
