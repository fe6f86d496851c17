//! Checks whether browsers will accept a public certificate, now and on election night.

use rustls::client::verify_server_name;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::ParsedCertificate;

use super::identity::validity_of;

/// How long after the polls close a certificate must remain valid. Protocols arrive during the night and the next day.
const COUNTING_S: i64 = 2 * 86_400;

/// A reason for which browsers reject a certificate, or will reject it during the election.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CertificateProblem {
    /// It does not cover the site's name.
    WrongName,
    /// Its validity has not begun.
    NotYetValid,
    /// Its validity has ended.
    Expired,
    /// It expires before the count can be expected to end.
    ExpiresBeforeResults,
}

/// Checks a certificate's dates, and its name if `host` is known. `closing_ms` is when the last station closes. The
/// issuer is not checked, because each browser has its own list of authorities.
#[must_use]
pub fn find_problems(
    certificate: &CertificateDer<'_>,
    host: Option<&str>,
    now_ms: u64,
    closing_ms: u64,
) -> Vec<CertificateProblem> {
    let seconds = |ms: u64| (ms / 1_000).cast_signed();
    let mut problems = Vec::new();
    if host.is_some_and(|host| !is_valid_for(certificate, host)) {
        problems.push(CertificateProblem::WrongName);
    }
    let (start_s, end_s) = validity_of(certificate).unwrap_or_default();
    if seconds(now_ms) < start_s {
        problems.push(CertificateProblem::NotYetValid);
    } else if end_s < seconds(now_ms) {
        problems.push(CertificateProblem::Expired);
    } else if end_s < seconds(closing_ms) + COUNTING_S {
        problems.push(CertificateProblem::ExpiresBeforeResults);
    }
    problems
}

/// Returns whether a certificate names `host`, which is a DNS name or an IP address.
#[must_use]
pub fn is_valid_for(certificate: &CertificateDer<'_>, host: &str) -> bool {
    let Ok(name) = ServerName::try_from(host.trim_matches(['[', ']'])) else { return false };
    ParsedCertificate::try_from(certificate).is_ok_and(|parsed| verify_server_name(&parsed, &name).is_ok())
}

#[cfg(test)]
mod tests {
    use super::CertificateProblem::*;
    use super::*;

    #[test]
    fn certificate_is_checked_against_the_host_the_clock_and_election_night() {
        let mut params = rcgen::CertificateParams::new(["*.example.org".to_owned(), "::1".to_owned()]).unwrap();
        params.not_before = rcgen::date_time_ymd(1970, 1, 11);
        params.not_after = rcgen::date_time_ymd(1970, 1, 31);
        let certificate =
            params.self_signed(&rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap()).unwrap();
        let check = |host, today: u64, election_day: u64| {
            find_problems(certificate.der(), Some(host), today * 86_400_000, election_day * 86_400_000)
        };
        assert_eq!(check("Inbox.example.org", 15, 28), []);
        assert_eq!(check("[::1]", 15, 29), [ExpiresBeforeResults]);
        assert_eq!(check("inbox.example.org", 9, 20), [NotYetValid]);
        assert_eq!(check("example.org", 31, 20), [WrongName, Expired]);
    }
}
