//! Tests reading over TLS from a server with a self-signed certificate: which requests an unknown server may get, and
//! how large a response may be.

use flate2::Compression;
use flate2::write::GzEncoder;
use rustls::pki_types::{PrivateKeyDer, PrivatePkcs8KeyDer};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use sha2::{Digest as _, Sha256};
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::sync::Arc;
use std::time::Duration;
use tamga_ledger::ids::{Maybe, Nonce};
use tamga_ledger::record::{Record, Scope};
use tamga_verify::source::{DraftQuestion, FetchOutcome, HttpSource, Resource, Source as _, SourceError, strict_agent};
use tamga_words::Language;

/// A server, and the SHA-256 of its public key.
struct Server {
    address: String,
    key: String,
}

/// Answers every request with this body.
fn serve(body: Vec<u8>, compressed: bool) -> Server {
    let certified = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let key = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(certified.signing_key.serialize_der()));
    let spki = rcgen::PublicKeyData::subject_public_key_info(&certified.signing_key);
    let config = ServerConfig::builder_with_provider(tamga_pin::provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certified.cert.der().clone()], key)
        .unwrap();
    let config = Arc::new(config);
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let stream = StreamOwned::new(ServerConnection::new(Arc::clone(&config)).unwrap(), stream.unwrap());
            let mut stream = BufReader::new(stream);
            let mut line = String::new();
            let mut length = 0;
            // A handshake that the client gives up ends here.
            while stream.read_line(&mut line).is_ok_and(|read| read > 2) {
                if let Some(bytes) = line.to_ascii_lowercase().strip_prefix("content-length:") {
                    length = bytes.trim().parse().unwrap();
                }
                line.clear();
            }
            let _ = stream.read_exact(&mut vec![0; length]);
            let encoding = if compressed { "Content-Encoding: gzip\r\n" } else { "" };
            let head =
                format!("HTTP/1.1 200 OK\r\n{encoding}Content-Length: {}\r\nConnection: close\r\n\r\n", body.len());
            let stream = stream.get_mut();
            let _ =
                stream.write_all(head.as_bytes()).and_then(|()| stream.write_all(&body)).and_then(|()| stream.flush());
        }
    });
    let digest: [u8; 32] = Sha256::digest(spki).into();
    Server { address, key: digest.iter().map(|byte| format!("{byte:02x}")).collect() }
}

fn packed(bytes: &[u8]) -> Vec<u8> {
    let mut packer = GzEncoder::new(Vec::new(), Compression::best());
    packer.write_all(bytes).unwrap();
    packer.finish().unwrap()
}

/// Returns a dummy record. Only the request's destination matters.
fn record() -> Record {
    Record {
        format: 1,
        election: "07".repeat(32).parse().unwrap(),
        kind: 2,
        kind_version: 1,
        scope: Scope::Election,
        signers: vec!["07".repeat(16).parse().unwrap()],
        author: 0,
        sequence: 0,
        not_after_ms: 0,
        supersedes: Maybe(None),
        nonce: Nonce([7; 16]),
        body: Vec::new(),
        confidential: Maybe(None),
    }
}

#[test]
fn unknown_certificate_is_accepted_for_verifiable_data_only() {
    let server = serve(b"{\"number\":7}".to_vec(), false);
    let source = HttpSource::new(&format!("https://{}", server.address)).unwrap();
    assert_eq!(source.fetch(&Resource::Checkpoint).unwrap(), FetchOutcome::Found(b"{\"number\":7}".to_vec()));
    assert_eq!(source.unknown_certificate().map(|key| key.to_string()), Some(server.key.clone()));
    // The server's answer about a draft is unsigned.
    let record = record();
    let question = DraftQuestion { record: &record, numbers: 1, reservation: None, language: Language::En };
    let refused = source.draft(&question).unwrap_err().to_string();
    assert!(refused.contains("certificate"), "{refused}");
    let (agent, url) = strict_agent(&format!("https://{}/alarm", server.address), Duration::from_secs(10)).unwrap();
    assert!(agent.post(url).send(&b"alarm"[..]).is_err());
}

#[test]
fn pinned_key_is_trusted_and_any_other_key_is_rejected() {
    let server = serve(b"hello".to_vec(), false);
    let source = HttpSource::new(&format!("https://{}#{}", server.address, server.key)).unwrap();
    assert!(source.fetch(&Resource::Checkpoint).is_ok());
    assert_eq!(source.unknown_certificate(), None);
    let other = HttpSource::new(&format!("https://{}#{}", server.address, "07".repeat(32))).unwrap();
    assert!(other.fetch(&Resource::Checkpoint).unwrap_err().to_string().contains("certificate"));
    assert!(matches!(HttpSource::new("http://127.0.0.1:1#07"), Err(SourceError::Address { .. })));
}

#[test]
fn compressed_response_is_decoded_within_the_same_size_limit() {
    let server = serve(packed(b"a checkpoint"), true);
    let source = HttpSource::new(&format!("https://{}", server.address)).unwrap();
    assert_eq!(source.fetch(&Resource::Checkpoint).unwrap(), FetchOutcome::Found(b"a checkpoint".to_vec()));
    // 64 MiB, compressed to 64 KiB.
    let small = packed(&vec![0; 64 << 20]);
    assert!(small.len() < 100_000);
    let server = serve(small, true);
    let source = HttpSource::new(&format!("https://{}", server.address)).unwrap();
    assert!(matches!(source.fetch(&Resource::Checkpoint), Err(SourceError::TooLarge { .. })));
}

#[test]
fn a_busy_node_is_asked_again_and_a_damaged_one_is_not() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let source = HttpSource::new(&format!("http://{}", listener.local_addr().unwrap())).unwrap();
    let problem = |slug: &str| format!(r#"{{"type": "urn:tamga:problem:{slug}"}}"#);
    let answers = [(503, problem("busy")), (429, String::new()), (200, "note".to_owned()), (503, problem("damaged"))];
    let server = std::thread::spawn(move || {
        for (status, body) in answers {
            let (mut stream, _) = listener.accept().unwrap();
            BufReader::new(&stream).lines().find(|line| line.as_ref().unwrap().is_empty());
            let head = format!("HTTP/1.1 {status} X\r\nRetry-After: 1\r\nConnection: close\r\n");
            write!(stream, "{head}Content-Length: {}\r\n\r\n{body}", body.len()).unwrap();
        }
    });
    assert!(matches!(source.fetch(&Resource::Checkpoint), Ok(FetchOutcome::Found(body)) if body == b"note"));
    assert!(source.fetch(&Resource::Checkpoint).unwrap_err().to_string().contains("status 503"));
    server.join().unwrap();
}

#[test]
fn a_preview_waits_until_the_node_has_budget_for_it() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let source = HttpSource::new(&format!("http://{}", listener.local_addr().unwrap())).unwrap();
    let server = std::thread::spawn(move || {
        for (status, body) in [(429, ""), (200, r#"{"sequence": 7, "refusal": null}"#)] {
            let (mut stream, _) = listener.accept().unwrap();
            // The request ends with its JSON body, which has no nested object.
            BufReader::new(&stream).read_until(b'}', &mut Vec::new()).unwrap();
            let head = format!("HTTP/1.1 {status} X\r\nRetry-After: 1\r\nConnection: close\r\n");
            write!(stream, "{head}Content-Length: {}\r\n\r\n{body}", body.len()).unwrap();
        }
    });
    let question = DraftQuestion { record: &record(), numbers: 1, reservation: None, language: Language::En };
    assert_eq!(source.draft(&question).unwrap().unwrap().sequence, 7);
    server.join().unwrap();
}
