//! The checks and the renewal of the certificate that phones see.

use super::{TestInbox, presidential_files};
use crate::PublicCertificate;
use std::sync::Arc;
use tamga_ledger::ids::Digest;
use tamga_words::Language;
use tokio::sync::{mpsc, watch};
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// Returns a certificate that expires on this day of January 2027, its key, and the key's digest.
fn issue(host: &str, day: u8) -> (String, String, Digest) {
    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
    let mut params = rcgen::CertificateParams::new([host.to_owned()]).unwrap();
    params.not_after = rcgen::date_time_ymd(2027, 1, day);
    let certificate = params.self_signed(&key).unwrap();
    (certificate.pem(), key.serialize_pem(), tamga_pin::key_digest(certificate.der()).unwrap())
}

async fn presents(server: &TlsAcceptor, pin: Digest) -> bool {
    let (near, far) = tokio::io::duplex(1 << 16);
    let client = TlsConnector::from(Arc::new(tamga_device::pin::client_config(pin, &[]).unwrap()));
    tokio::join!(client.connect("inbox.example".try_into().unwrap(), near), server.accept(far)).0.is_ok()
}

#[tokio::test(start_paused = true)]
async fn unsuitable_certificate_is_reported_and_its_renewal_is_presented() {
    let inbox = TestInbox::new(&presidential_files()).inbox;
    let (old_chain, old_key, old_pin) = issue("other.example", 25);
    let old = PublicCertificate::from_pem(old_chain.as_bytes(), old_key.as_bytes()).unwrap();
    let warnings = old.warnings(&inbox, Language::En).concat();
    assert!(warnings.contains("not for inbox.example") && warnings.contains("before the count ends"), "{warnings}");
    let server = TlsAcceptor::from(Arc::new(old.server_config().unwrap()));

    // Halfway through a renewal, the certificate is new but the key is not.
    let (new_chain, new_key, new_pin) = issue("inbox.example", 31);
    let (key_writer, key) = watch::channel(old_key);
    let read = move || PublicCertificate::from_pem(new_chain.as_bytes(), key.borrow().as_bytes()).ok();
    let (sender, mut reports) = mpsc::unbounded_channel();
    let report = move |warnings: &[String], left_s: i64| sender.send((warnings.concat(), left_s / 86_400)).unwrap();
    tokio::spawn(old.keep_renewed(inbox, Language::En, read, report));
    assert!(reports.recv().await.unwrap().0.contains("do not match"));
    assert!(presents(&server, old_pin).await);

    key_writer.send_replace(new_key);
    assert_eq!(reports.recv().await.unwrap(), (String::new(), 6));
    assert!(presents(&server, new_pin).await && !presents(&server, old_pin).await);
}
