//! Identifies a file that a user presents as a proof, undoing any unambiguous changes made by email or a text editor.
//!
//! A file that is not a proof gets a specific explanation. It is not reported as false, because it makes no claim about
//! the election.

use super::bundle::{BundleFileError, ProofBundle};
use super::unsigned::UnsignedProof;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use std::borrow::Cow;
use tamga_ledger::codec::CodecError;
use tamga_ledger::court::{CourtBundle, CourtFileError};
use tamga_ledger::entry::Entry;
use tamga_ledger::evidence::Evidence;
use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_ledger::receipt::{Receipt, ReceiptError, TlogProof};

/// The UTF-8 byte order mark that some editors add.
const MARK: &[u8] = b"\xef\xbb\xbf";
/// U+FFFD in UTF-8. Programs substitute it for bytes that are not valid text, so the original byte is lost.
const REPLACED: &[u8] = b"\xef\xbf\xbd";

/// A decoded but unverified proof.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProofFile {
    /// A receipt bundled with the ledger's genesis entry.
    Bundle(ProofBundle),
    /// A bare receipt, without the ledger's genesis entry.
    Receipt(Receipt),
    /// A court bundle.
    Court(CourtBundle),
    /// A proof in the format for third-party tools. Its entry is in a separate file.
    Tlog(TlogProof),
}

/// A modification that a file underwent in transit, such as an added byte order mark, and that was reversed when the
/// file was read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum TransitChange {
    /// A UTF-8 byte order mark was prepended.
    Mark,
    /// Line feeds were converted to CRLF.
    LineEnds,
    /// The file was encoded as base64.
    Base64,
}

/// The reason a file is not a proof.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("no_receipt")]
pub enum NoReceipt {
    /// The file is empty.
    #[error("this is not a receipt: the file is empty")]
    Empty,
    /// The file is a truncated proof.
    #[error("the file is truncated: the rest of the receipt is missing. Copy it again, as a file, not as text")]
    CutOff,
    /// A program treated the binary file as text and corrupted some of its bytes.
    #[error("the file was sent or saved as text, which corrupted it. Copy it again, as a file")]
    Replaced,
    /// The file is an HTML page.
    #[error("this is a web page, not a receipt: there is no such file at that address")]
    Page,
    /// The file is ordinary text.
    #[error("this is plain text, not a receipt")]
    Text,
    /// The file is of a common type, such as a PDF or a picture.
    #[error("this is not a receipt but {0}")]
    Everyday(Everyday),
    /// The file is a signed checkpoint.
    #[error("this is a checkpoint, not a receipt: compare it with a ledger using tamga checkpoint --since-file")]
    Checkpoint,
    /// The file is an evidence file.
    #[error("this is an evidence file, not a receipt: check it with tamga verify")]
    Evidence,
    /// The file is a ledger entry, usually the genesis record.
    #[error("this is a ledger entry, not a receipt: pass it with --genesis-file")]
    Entry,
    /// The file has a version that this program does not support.
    #[error("this file was created by a newer version of the program; upgrade to read it: {0}")]
    Newer(String),
    /// The file is damaged or of an unknown type.
    #[error("this is not a receipt, or it was damaged: {0}")]
    Other(String),
    /// The file is a node's inclusion proof, which has neither the entry nor a signed checkpoint.
    #[error("this inclusion proof has no signatures, so it proves nothing alone: check it with --ledger LEDGER")]
    UnsignedProof,
    /// The file is an inclusion proof whose roots the ledger does not have. It is unsigned, so it accuses nobody.
    #[error(
        "this inclusion proof does not match the ledger: it is altered, newer than this copy, or of another election"
    )]
    OtherTree,
}

/// A common file type, recognised by its first bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("verify_file")]
pub enum Everyday {
    /// An email, which may have the receipt attached.
    #[error("an email: save the attached file and verify that")]
    Mail,
    /// A PDF document.
    #[error("a PDF document: it may show a receipt, but it proves nothing")]
    Pdf,
    /// A photograph or a screenshot.
    #[error("an image: it may show a receipt, but it proves nothing")]
    Picture,
    /// An office document or spreadsheet.
    #[error("an office document")]
    Office,
    /// An archive or a compressed file.
    #[error("an archive: extract it and verify its contents")]
    Packed,
}

impl Everyday {
    fn detect(bytes: &[u8]) -> Option<Self> {
        let begins = |with: &[u8]| bytes.starts_with(with);
        let has = |part: &[u8]| {
            bytes.get(..bytes.len().min(4096)).unwrap_or_default().windows(part.len()).any(|window| window == part)
        };
        let pictures: [&[u8]; 6] = [b"\x89PNG", b"\xff\xd8\xff", b"GIF8", b"BM", b"II*\0", b"MM\0*"];
        let media = bytes.get(4..8) == Some(b"ftyp") || (begins(b"RIFF") && bytes.get(8..12) == Some(b"WEBP"));
        let packed: [&[u8]; 5] = [b"PK\x03\x04", b"\x1f\x8b", b"7z\xbc\xaf", b"Rar!", b"\xfd7zXZ"];
        let office = begins(b"\xd0\xcf\x11\xe0") || begins(b"{\\rtf");
        Some(if begins(b"%PDF-") {
            Self::Pdf
        } else if media || pictures.into_iter().any(begins) {
            Self::Picture
        } else if office || (begins(b"PK\x03\x04") && (has(b"[Content_Types].xml") || has(b"opendocument"))) {
            Self::Office
        } else if packed.into_iter().any(begins) {
            Self::Packed
        } else if is_mail(bytes) {
            Self::Mail
        } else {
            return None;
        })
    }
}

/// Recognises an email by finding at least three well-known headers before the first empty line.
fn is_mail(bytes: &[u8]) -> bool {
    const NAMES: [&str; 9] =
        ["from", "received", "return-path", "delivered-to", "message-id", "mime-version", "subject", "date", "to"];
    let head = bytes.get(..bytes.len().min(1 << 16)).unwrap_or_default();
    let text = String::from_utf8_lossy(head);
    let known =
        |line: &str| line.split_once(':').is_some_and(|(name, _)| NAMES.contains(&name.to_ascii_lowercase().as_str()));
    text.lines().take_while(|line| !line.is_empty()).filter(|line| known(line)).count() >= 3
}

/// Decodes a proof file, undoing any changes made in transit, such as converted line endings. Returns the proof and the
/// changes that were undone. Guessing at changes is safe: the encoding is canonical, so a wrong guess fails to decode.
///
/// # Errors
/// Returns [`NoReceipt`] if the file is not a proof, saying what it appears to be.
pub fn read_proof(bytes: &[u8]) -> Result<(ProofFile, Vec<TransitChange>), NoReceipt> {
    let mut cause = match parse(bytes) {
        Ok(file) => return Ok((file, Vec::new())),
        Err(cause) => cause,
    };
    for (changes, restored) in guess_originals(bytes) {
        match parse(&restored) {
            Ok(file) => return Ok((file, changes)),
            Err(why @ (NoReceipt::CutOff | NoReceipt::Newer(_))) => cause = why,
            Err(_) => {}
        }
    }
    Err(cause)
}

/// Guesses what the file contained before it was altered in transit, for example by adding a byte order mark. The most
/// likely guess comes first.
fn guess_originals(bytes: &[u8]) -> Vec<(Vec<TransitChange>, Vec<u8>)> {
    let (marked, rest) = bytes.strip_prefix(MARK).map_or((false, bytes), |rest| (true, rest));
    let mut found = Vec::new();
    let mark = || if marked { vec![TransitChange::Mark] } else { Vec::new() };
    if marked {
        found.push((mark(), rest.to_vec()));
    }
    if let Cow::Owned(unix) = without_returns(rest) {
        found.push(([mark(), vec![TransitChange::LineEnds]].concat(), unix));
    }
    // A node's JSON response contains the receipt as base64, so that encoding is not a change.
    let json: Option<serde_json::Value> = rest.starts_with(b"{").then(|| serde_json::from_slice(rest).ok()).flatten();
    let field = json.as_ref().and_then(|answer| answer.get("cbor")?.as_str());
    let written = field.map_or(rest, str::as_bytes);
    let text: Vec<u8> = written.iter().copied().filter(|byte| !byte.is_ascii_whitespace()).collect();
    // Drop an incomplete base64 group at the end of a truncated file.
    let whole = text.get(..text.len() - text.len() % 4).unwrap_or_default();
    if let Ok(decoded) = BASE64.decode(whole)
        && !decoded.is_empty()
    {
        found.push((if field.is_some() { mark() } else { vec![TransitChange::Base64] }, decoded));
    }
    found
}

fn without_returns(bytes: &[u8]) -> Cow<'_, [u8]> {
    if !bytes.windows(2).any(|pair| pair == b"\r\n") {
        return Cow::Borrowed(bytes);
    }
    let mut kept = Vec::with_capacity(bytes.len());
    let mut rest = bytes.iter().copied().peekable();
    while let Some(byte) = rest.next() {
        if byte != b'\r' || rest.peek() != Some(&b'\n') {
            kept.push(byte);
        }
    }
    Cow::Owned(kept)
}

fn parse(bytes: &[u8]) -> Result<ProofFile, NoReceipt> {
    if bytes.is_empty() {
        return Err(NoReceipt::Empty);
    }
    if let Some(kind) = Everyday::detect(bytes) {
        return Err(NoReceipt::Everyday(kind));
    }
    if CourtBundle::is_one(bytes) {
        return CourtBundle::from_bytes(bytes).map(ProofFile::Court).map_err(|error| match error {
            CourtFileError::Codec(CodecError::Truncated(_)) => NoReceipt::CutOff,
            CourtFileError::Version => NoReceipt::Newer(error.to_string()),
            error => damaged(bytes, &error.to_string()),
        });
    }
    if let Some(text) = std::str::from_utf8(bytes).ok().filter(|text| !text.contains(is_binary)) {
        return parse_text(text);
    }
    let fault = match ProofBundle::from_bytes(bytes) {
        Ok(bundle) => return Ok(ProofFile::Bundle(bundle)),
        Err(fault) => fault,
    };
    match (Receipt::from_bytes(bytes), fault) {
        (Ok(receipt), _) => Ok(ProofFile::Receipt(receipt)),
        (Err(ReceiptError::Codec(CodecError::Truncated(_))), _) if starts_like_proof(bytes) => Err(NoReceipt::CutOff),
        (Err(_), fault @ BundleFileError::Version(_)) => Err(NoReceipt::Newer(fault.to_string())),
        _ if Evidence::from_bytes(bytes).is_ok() => Err(NoReceipt::Evidence),
        _ if Entry::from_bytes(bytes).is_ok() => Err(NoReceipt::Entry),
        (Err(_), fault) => Err(damaged(bytes, &fault.to_string())),
    }
}

/// Returns whether `bytes` starts like a receipt or a bundle: a CBOR array of the right length, then a known version.
fn starts_like_proof(bytes: &[u8]) -> bool {
    matches!(bytes, [0x83 | 0x84 | 0x86, 1 | 2, ..])
}

fn damaged(bytes: &[u8], what: &str) -> NoReceipt {
    if bytes.windows(REPLACED.len()).any(|window| window == REPLACED) {
        return NoReceipt::Replaced;
    }
    NoReceipt::Other(what.to_owned())
}

fn is_binary(character: char) -> bool {
    character.is_control() && !matches!(character, '\n' | '\r' | '\t')
}

fn parse_text(text: &str) -> Result<ProofFile, NoReceipt> {
    if TlogProof::is_one(text) {
        return match TlogProof::from_text(text) {
            Ok(proof) => Ok(ProofFile::Tlog(proof)),
            Err(_) if !text.starts_with("c2sp.org/tlog-proof@v1") => {
                Err(NoReceipt::Newer(text.lines().next().unwrap_or_default().to_owned()))
            }
            // A complete proof has a blank line and ends with a line feed.
            Err(_) if !text.ends_with('\n') || !text.contains("\n\n") => Err(NoReceipt::CutOff),
            Err(error) => Err(NoReceipt::Other(error.to_string())),
        };
    }
    if crate::source::is_page(text.as_bytes()) {
        return Err(NoReceipt::Page);
    }
    if UnverifiedCheckpoint::from_bytes(text.as_bytes()).is_ok() {
        return Err(NoReceipt::Checkpoint);
    }
    if UnsignedProof::from_json(text.as_bytes()).is_some() {
        return Err(NoReceipt::UnsignedProof);
    }
    Err(if text.contains('\u{fffd}') { NoReceipt::Replaced } else { NoReceipt::Text })
}
