//! Identifies a file that a user presents as a proof.
//!
//! A file that is not a proof gets a specific explanation. It is not reported as false, because it makes no claim about
//! the election.

use super::bundle::{BundleFileError, ProofBundle};
use super::unsigned::UnsignedProof;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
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
/// The start of a checkpoint's signature line, after its line endings were converted.
const CR_LF_SIGNATURE: &[u8] = "\r\n— ".as_bytes();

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

/// Decodes a proof file, or a node's JSON response that contains one.
///
/// # Errors
/// Returns [`NoReceipt`] if the file is not a proof, saying what it appears to be.
pub fn read_proof(bytes: &[u8]) -> Result<ProofFile, NoReceipt> {
    #[derive(serde::Deserialize)]
    struct NodeResponse {
        cbor: String,
    }
    let proof = match serde_json::from_slice::<NodeResponse>(bytes) {
        Ok(response) => BASE64.decode(response.cbor).map_err(|error| NoReceipt::Other(error.to_string()))?,
        Err(_) => return parse(bytes).map_err(|fault| name_text_damage(fault, bytes)),
    };
    parse(&proof)
}

/// Names the cause if a proof that cannot be decoded has traces of a program that treated it as text.
fn name_text_damage(fault: NoReceipt, bytes: &[u8]) -> NoReceipt {
    let has = |part: &[u8]| bytes.windows(part.len()).any(|window| window == part);
    match fault {
        NoReceipt::CutOff | NoReceipt::Other(_) if bytes.starts_with(MARK) || has(REPLACED) || has(CR_LF_SIGNATURE) => {
            NoReceipt::Replaced
        }
        other => other,
    }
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
            error => NoReceipt::Other(error.to_string()),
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
        (Err(_), fault) => Err(NoReceipt::Other(fault.to_string())),
    }
}

/// Returns whether `bytes` starts like a receipt or a bundle: a CBOR array of the right length, then a known version.
fn starts_like_proof(bytes: &[u8]) -> bool {
    matches!(bytes, [0x83 | 0x84 | 0x86, 1 | 2, ..])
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
