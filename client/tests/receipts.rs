//! Tests the files that people present as receipts: intact, altered by an email program, from another election, or not
//! receipts at all.

use crate::prelude::*;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use tamga_ledger::submission::record_of;
use tamga_ledger::summary::paper_code;
use tamga_verify::verify::{NoReceipt, ProofBundle, ProofFile, read_proof};

/// A folder with a copy of a ledger and the proofs of one entry: `bundle`, `leaf.tlog-proof`.
struct Proofs {
    folder: TempDir,
    election: String,
    record: String,
    /// The id and the short code of a protocol.
    protocol: (String, String),
}

fn proofs() -> &'static Proofs {
    static PROOFS: OnceLock<Proofs> = OnceLock::new();
    PROOFS.get_or_init(|| {
        let world = World::finished();
        let folder = tempfile::tempdir().unwrap();
        world.save_copy(&folder.path().join("copy"));
        let mut entries = world.leaves.iter().map(|leaf| Entry::from_bytes(&leaf.entry).unwrap());
        let protocol = entries.find(|entry| record_of(entry).is_some_and(|record| record.is_kind(Kind::Protocol)));
        let protocol = protocol.unwrap().record_id();
        let proofs = Proofs {
            folder,
            election: world.scribe.election().to_string(),
            record: world.leaves[20].id.to_string(),
            protocol: (protocol.to_string(), paper_code(&protocol)),
        };
        let [copy, out, tlog] = ["copy", "bundle", "leaf.tlog-proof"].map(|name| proofs.path(name));
        let (code, printed) =
            tamga(&["prove", &copy, "--leaf", "20", "--out", &out, "--tlog-proof", &tlog], &proofs.election);
        assert_eq!(code, 0, "{printed}");
        proofs
    })
}

impl Proofs {
    fn path(&self, name: &str) -> String {
        self.folder.path().join(name).display().to_string()
    }

    fn bytes(&self, name: &str) -> Vec<u8> {
        std::fs::read(self.path(name)).unwrap()
    }

    fn write(&self, name: &str, bytes: &[u8]) -> PathBuf {
        let path = self.folder.path().join(name);
        std::fs::write(&path, bytes).unwrap();
        path
    }
}

fn tamga(arguments: &[&str], election: &str) -> (i32, Value) {
    program().arg("--json").args(arguments).args(["--genesis", election]).run_blocking().code_and_json()
}

fn verify(path: &Path) -> (i32, Value) {
    tamga(&["verify", &path.display().to_string()], &proofs().election)
}

/// Converts line endings to CRLF, as email programs and editors do on Windows.
fn with_returns(bytes: &[u8]) -> Vec<u8> {
    bytes.iter().flat_map(|byte| if *byte == b'\n' { vec![b'\r', b'\n'] } else { vec![*byte] }).collect()
}

#[test]
fn text_proof_saved_on_windows_verifies() {
    let proofs = proofs();
    let text = format!("\u{feff}{}", String::from_utf8(with_returns(&proofs.bytes("leaf.tlog-proof"))).unwrap());
    for bytes in [text.encode_utf16().flat_map(u16::to_le_bytes).collect(), text.into_bytes()] {
        let (code, printed) = verify(&proofs.write("leaf.tlog-proof", &bytes));
        assert_eq!((code, &printed["record"]), (0, &proofs.record.as_str().into()), "{printed}");
    }
}

#[test]
fn binary_receipt_saved_as_text_is_unchecked_and_the_error_says_so() {
    let proofs = proofs();
    let clean = proofs.bytes("bundle");
    for bytes in [with_returns(&clean), [b"\xef\xbb\xbf", &clean[..]].concat()] {
        let (code, printed) = verify(&proofs.write("as-text", &bytes));
        assert_eq!((code, printed["code"].as_str()), (2, Some("no_receipt.replaced")), "{printed}");
    }
}

#[test]
fn file_that_is_not_a_receipt_is_unchecked_and_the_error_names_its_type() {
    let proofs = proofs();
    let clean = proofs.bytes("bundle");
    let lossy = String::from_utf8_lossy(&clean).into_owned().into_bytes();
    let note = proofs.bytes("copy/checkpoint");
    let cases: [(&str, &[u8], &str); 10] = [
        ("empty", b"", "empty"),
        ("hello", b"hello", "text"),
        ("page", b"<!doctype html><title>Not found</title>", "web page"),
        ("picture", b"\x89PNG\r\n\x1a\n and so on", "an image"),
        ("mail", b"From: a@b\r\nTo: c@d\r\nSubject: the receipt\r\n\r\nattached", "an email"),
        ("document", b"%PDF-1.7\n", "a PDF"),
        ("cut", &clean[..clean.len() / 2], "truncated"),
        ("text", &lossy, "as text"),
        ("checkpoint", &note, "checkpoint"),
        ("newer", b"c2sp.org/tlog-proof@v2\nindex 7\n\n", "newer"),
    ];
    for (name, bytes, words) in cases {
        let (code, printed) = verify(&proofs.write(name, bytes));
        let error = printed["error"].as_str().unwrap_or_default();
        assert_eq!((code, printed["outcome"].as_str()), (2, Some("unchecked")), "{name}: {printed}");
        assert!(error.contains(words), "{name}: {error}");
    }
}

#[test]
fn verify_recognises_a_genesis_record_and_a_checkpoint_by_content() {
    let proofs = proofs();
    let (code, printed) = verify(Path::new(&proofs.path("copy/genesis")));
    assert_eq!((code, &printed["election"]), (0, &proofs.election.as_str().into()), "{printed}");
    let copy = proofs.path("copy");
    let note = proofs.path("copy/checkpoint");
    let (code, printed) = tamga(&["verify", &note, "--ledger", &copy], &proofs.election);
    assert_eq!((code, printed["checkpoint"]["organisations_of"].as_u64()), (0, Some(3)), "{printed}");
}

#[test]
fn inclusion_proof_verifies_only_against_a_signed_checkpoint() {
    let proofs = proofs();
    let bundle = ProofBundle::from_bytes(&proofs.bytes("bundle")).unwrap();
    let head = bundle.verify(&proofs.election.parse().unwrap()).unwrap().checkpoint().checkpoint().head();
    let honest = json!({
        "leaf": 20,
        "size": head.size,
        "sha256": { "path": bundle.receipt.proof.sha256.path(), "root": head.roots.sha256 },
        "blake3": { "path": bundle.receipt.proof.blake3.path(), "root": head.roots.blake3 },
    });
    let file = proofs.write("inclusion.json", honest.to_string().as_bytes());
    let (code, printed) = verify(&file);
    assert_eq!((code, printed["code"].as_str()), (2, Some("no_receipt.unsigned_proof")), "{printed}");

    let arguments = ["verify", file.to_str().unwrap(), "--ledger", &proofs.path("copy")];
    let (code, printed) = tamga(&arguments, &proofs.election);
    assert_eq!((code, &printed["record"]), (0, &proofs.record.as_str().into()), "{printed}");
    let other_hash = json!("07".repeat(32));
    for (field, value, expected) in [
        ("/leaf", json!(21), 1),
        ("/sha256/path/0", other_hash.clone(), 1),
        ("/blake3/path/0", other_hash.clone(), 1),
        ("/blake3/root", other_hash, 2),
        ("/size", json!(head.size.get() - 1), 2),
        ("/size", json!(head.size.get() + 1), 2),
    ] {
        let mut altered = honest.clone();
        *altered.pointer_mut(field).unwrap() = value;
        std::fs::write(&file, altered.to_string()).unwrap();
        let (code, printed) = tamga(&arguments, &proofs.election);
        assert_eq!(code, expected, "{field}: {printed}");
    }
}

#[test]
fn protocol_is_found_by_its_paper_code_or_the_text_of_its_qr_code() {
    let proofs = proofs();
    let (id, short) = &proofs.protocol;
    let [copy, out] = ["copy", "by-code"].map(|name| proofs.path(name));
    let link = format!("https://example.org/ky/paper/1#TAMGA2:1:{short}:1:1:33369");
    let saved = proofs.write("scanned.txt", format!("{link}\n").as_bytes());
    for arguments in [
        &["prove", &copy, "--record", &short.to_lowercase(), "--out", &out][..],
        &["verify", short, "--ledger", &copy],
        &["verify", &link, "--ledger", &copy],
        &["verify", saved.to_str().unwrap(), "--ledger", &copy],
    ] {
        let (code, printed) = tamga(arguments, &proofs.election);
        assert_eq!((code, printed["record"].as_str()), (0, Some(id.as_str())), "{arguments:?}: {printed}");
    }
    let (code, printed) = tamga(&["verify", "00000-00000", "--ledger", &copy], &proofs.election);
    assert_eq!((code, printed["code"].as_str()), (2, Some("cli.unknown_paper_code")), "{printed}");
    assert_eq!(verify(&saved).1["code"], "cli.code_needs_ledger");
}

#[test]
fn folder_and_scan_are_answered_with_the_command_that_checks_them() {
    let proofs = proofs();
    let scan = proofs.write("scan.pdf", b"%PDF-1.7\n");
    for (path, command) in [(proofs.path("copy").into(), "tamga audit"), (scan, "--ledger")] {
        let (code, printed) = verify(&path);
        assert!(code == 2 && printed["message"].as_str().unwrap().contains(command), "{printed}");
    }
}

#[test]
fn receipt_of_another_election_is_unchecked_and_the_error_names_that_election() {
    let proofs = proofs();
    let other = "07".repeat(32);
    for file in ["bundle", "leaf.tlog-proof"] {
        let (code, printed) = tamga(&["verify", &proofs.path(file)], &other);
        let error = printed["error"].as_str().unwrap();
        assert_eq!((code, printed["outcome"].as_str()), (2, Some("unchecked")), "{printed}");
        assert!(
            error.contains("another election") && error.contains("a rehearsal") && error.contains(&proofs.election),
            "{error}"
        );
    }
}

#[test]
fn receipt_with_a_wrong_entry_or_signature_is_refuted() {
    let proofs = proofs();
    let ProofFile::Bundle(bundle) = read_proof(&proofs.bytes("bundle")).unwrap() else { panic!("a bundle") };
    // A different entry at this leaf, and a signature that does not match its key.
    let mut entry = bundle.clone();
    *entry.receipt.entry.last_mut().unwrap() ^= 1;
    let mut signature = bundle;
    let note = &mut signature.receipt.checkpoint;
    *note = note.replacen("AA", "BA", 1);
    for (name, forged) in [("entry", entry), ("signature", signature)] {
        let (code, printed) = verify(&proofs.write(&format!("forged-{name}"), &ProofBundle::to_bytes(&forged)));
        assert_eq!((code, printed["outcome"].as_str()), (1, Some("refuted")), "{name}: {printed}");
    }
}

#[test]
fn receipt_renders_as_a_page_in_three_languages() {
    let proofs = proofs();
    for file in ["bundle", "leaf.tlog-proof"] {
        let html = proofs.path("receipt.html");
        assert_eq!(tamga(&["verify", &proofs.path(file), "--html", &html], &proofs.election).0, 0);
        let page = std::fs::read_to_string(html).unwrap();
        for part in ["id=\"ky\"", "id=\"ru\"", "id=\"en\"", &proofs.record, &proofs.election] {
            assert!(page.contains(part), "{part}");
        }
        assert!(!page.contains("<script") && !page.contains("src="), "nothing is fetched");
    }
}

#[test]
fn proof_reader_accepts_a_nodes_response_and_rejects_truncated_input() {
    let clean = proofs().bytes("bundle");
    let response = json!({ "leaf": 20, "cbor": BASE64.encode(&clean) }).to_string();
    assert_eq!(read_proof(response.as_bytes()).unwrap(), read_proof(&clean).unwrap());
    assert_eq!(read_proof(b""), Err(NoReceipt::Empty));
    for end in 0..clean.len() {
        assert!(read_proof(&clean[..end]).is_err());
    }
}
