//! Signed notes (C2SP signed-note): a newline-terminated text, followed by a blank line and the signature lines.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;

use super::key::{KeyHash, KeyName, VerifierKey};

/// Maximum size of a C2SP signed note in bytes, for both reading and writing.
pub const NOTE_BYTES_MAX: usize = 64 * 1024;
/// Maximum number of signature lines in a note. The C2SP specification requires support for at least 16.
pub(crate) const NOTE_SIGNATURES_MAX: usize = 64;
/// Maximum size of one signature, excluding the key hash. Post-quantum signatures can be nearly 5 kB.
pub(crate) const SIGNATURE_BYTES_MAX: usize = 8 * 1024;

/// An error from parsing or building a signed note.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("note")]
pub enum NoteError {
    /// The note is larger than [`NOTE_BYTES_MAX`].
    #[error("the note has {0} bytes; at most 65536 are allowed")]
    TooLarge(usize),
    /// The note is not valid UTF-8.
    #[error("the note is not valid UTF-8 from byte {0} on")]
    NotUtf8(usize),
    /// The note contains a control character other than a newline.
    #[error("the note has control character 0x{character:02x} at byte {at}; only newline is allowed")]
    ControlCharacter {
        /// The byte offset of the control character in the note.
        at: usize,
        /// The offending character.
        character: u8,
    },
    /// The note lacks the required layout: some text, then a blank line.
    #[error("the note has no text followed by a blank line")]
    NoText,
    /// The text does not end in a newline.
    #[error("the text of a note must be non-empty and end in a newline")]
    TextWithoutNewline,
    /// The note has no signature line after the blank line that ends its text.
    #[error("the note has no signature line")]
    NoSignatures,
    /// The note has more than `NOTE_SIGNATURES_MAX` signatures.
    #[error("the note has more than 64 signatures")]
    TooManySignatures,
    /// A line in the note's signature section does not have the form `— name base64`.
    #[error("signature line {line} is not \"— <key name> <base64 of key hash and signature>\"")]
    BadSignatureLine {
        /// The position of the malformed line among the signature lines, starting at 1.
        line: usize,
    },
    /// The notes to be merged have different texts.
    #[error("the notes sign different texts; their signatures cannot be merged")]
    DifferentTexts,
}

/// An unverified signature line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NoteSignature {
    name: KeyName,
    key_hash: KeyHash,
    signature: Vec<u8>,
}

impl NoteSignature {
    pub(super) fn new(key: &VerifierKey, signature: Vec<u8>) -> Self {
        Self { name: key.name().clone(), key_hash: key.hash(), signature }
    }

    /// Returns the name of the key that the signature line claims to be from.
    #[must_use]
    pub const fn name(&self) -> &KeyName {
        &self.name
    }

    /// Returns the hash of the key that the signature line claims to be from.
    #[must_use]
    pub const fn key_hash(&self) -> KeyHash {
        self.key_hash
    }

    /// Returns the signature bytes that follow the key hash.
    #[must_use]
    pub fn signature(&self) -> &[u8] {
        &self.signature
    }

    /// Returns whether the line's name and key hash match `key`. This does not verify the signature.
    #[must_use]
    pub fn claims(&self, key: &VerifierKey) -> bool {
        self.key_hash == key.hash() && self.name == *key.name()
    }

    fn same_key(&self, other: &Self) -> bool {
        self.key_hash == other.key_hash && self.name == other.name
    }
}

impl fmt::Display for NoteSignature {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bytes = [self.key_hash.to_bytes().as_slice(), &self.signature].concat();
        write!(out, "— {} {}", self.name, BASE64.encode(bytes))
    }
}

impl FromStr for NoteSignature {
    type Err = NoteError;

    fn from_str(line: &str) -> Result<Self, NoteError> {
        parse_signature_line(line).ok_or(NoteError::BadSignatureLine { line: 1 })
    }
}

fn parse_signature_line(line: &str) -> Option<NoteSignature> {
    let (name, encoded) = line.strip_prefix("— ")?.split_once(' ')?;
    let name = KeyName::new(name).ok()?;
    if encoded.len() > (4 + SIGNATURE_BYTES_MAX).div_ceil(3) * 4 {
        return None;
    }
    let bytes = BASE64.decode(encoded).ok()?;
    let (key_hash, signature) = bytes.split_first_chunk::<4>()?;
    // The base64 engine rejects non-zero trailing bits and wrong padding, so each signature has only one encoding.
    if signature.is_empty() {
        return None;
    }
    Some(NoteSignature { name, key_hash: KeyHash::new(*key_hash), signature: signature.to_vec() })
}

/// A text with its unverified signatures, including those by unknown keys.
///
/// Invariants: the text ends with a newline and contains no other control characters, there are at most 64 signatures,
/// and the whole note is at most 64 KiB.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignedNote {
    // Shared between clones, because a device may hold hundreds of receipts with the same note.
    text: Arc<str>,
    signatures: Arc<Vec<NoteSignature>>,
}

impl SignedNote {
    /// Creates a note with no signatures.
    ///
    /// # Errors
    /// A [`NoteError`] if the text is too long, contains a control character or lacks a final newline.
    pub fn new_unsigned(text: String) -> Result<Self, NoteError> {
        check_characters(&text)?;
        if !text.ends_with('\n') {
            return Err(NoteError::TextWithoutNewline);
        }
        Ok(Self { text: text.into(), signatures: Arc::default() })
    }

    /// Parses a note, which must have at least one signature.
    ///
    /// # Errors
    /// A [`NoteError`] if the note is malformed or exceeds a limit.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, NoteError> {
        if bytes.len() > NOTE_BYTES_MAX {
            return Err(NoteError::TooLarge(bytes.len()));
        }
        let note = std::str::from_utf8(bytes).map_err(|error| NoteError::NotUtf8(error.valid_up_to()))?;
        check_characters(note)?;
        // "The text is separated from the signatures by the last empty line in the note."
        let blank = note.rfind("\n\n").ok_or(NoteError::NoText)?;
        let text = &note[..=blank];
        let lines = &note[blank + 2..];
        let lines = lines.strip_suffix('\n').ok_or(NoteError::NoSignatures)?;
        let mut signatures = Vec::new();
        for (number, line) in (1..).zip(lines.split('\n')) {
            if number > NOTE_SIGNATURES_MAX {
                return Err(NoteError::TooManySignatures);
            }
            signatures.push(parse_signature_line(line).ok_or(NoteError::BadSignatureLine { line: number })?);
        }
        Ok(Self { text: text.into(), signatures: Arc::new(signatures) })
    }

    /// Returns the signed text, including its final newline but not the blank line before the signatures.
    #[must_use]
    pub fn text(&self) -> &str {
        &self.text
    }

    /// All signature lines in order.
    #[must_use]
    pub fn signatures(&self) -> &[NoteSignature] {
        &self.signatures
    }

    /// Adds a signature. Returns `false` and keeps the existing one if the note already has a signature with the same
    /// name and key hash.
    ///
    /// # Errors
    /// [`NoteError::TooManySignatures`] or [`NoteError::TooLarge`] if the note would exceed a limit.
    pub fn add(&mut self, signature: NoteSignature) -> Result<bool, NoteError> {
        if self.signatures.iter().any(|present| present.same_key(&signature)) {
            return Ok(false);
        }
        if self.signatures.len() >= NOTE_SIGNATURES_MAX {
            return Err(NoteError::TooManySignatures);
        }
        let size = self.to_string().len() + signature.to_string().len() + 1;
        if size > NOTE_BYTES_MAX {
            return Err(NoteError::TooLarge(size));
        }
        Arc::make_mut(&mut self.signatures).push(signature);
        Ok(true)
    }

    /// Copies the signatures from another note with the same text. This is how late and surplus cosignatures are added
    /// to an archived checkpoint.
    ///
    /// Only one signature is kept per name and key hash, and existing ones win. Call
    /// [`crate::checkpoint::UnverifiedCheckpoint::drop_bad_signatures`] first, or an invalid signature in this note
    /// would block a valid one from `other`.
    ///
    /// # Errors
    /// [`NoteError::DifferentTexts`] if the texts differ, or an error from [`SignedNote::add`] if a limit is reached.
    /// Signatures added before the error are kept.
    pub fn merge(&mut self, other: &Self) -> Result<(), NoteError> {
        if self.text != other.text {
            return Err(NoteError::DifferentTexts);
        }
        other.signatures.iter().try_for_each(|signature| self.add(signature.clone()).map(drop))
    }

    /// Keeps only the signatures for which `keep` returns `true`.
    pub fn retain(&mut self, keep: impl FnMut(&NoteSignature) -> bool) {
        Arc::make_mut(&mut self.signatures).retain(keep);
    }
}

impl fmt::Display for SignedNote {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(out, "{}", self.text)?;
        self.signatures.iter().try_for_each(|signature| writeln!(out, "{signature}"))
    }
}

impl FromStr for SignedNote {
    type Err = NoteError;

    fn from_str(text: &str) -> Result<Self, NoteError> {
        Self::from_bytes(text.as_bytes())
    }
}

fn check_characters(text: &str) -> Result<(), NoteError> {
    if text.len() > NOTE_BYTES_MAX {
        return Err(NoteError::TooLarge(text.len()));
    }
    match text.bytes().enumerate().find(|(_, byte)| *byte < 0x20 && *byte != b'\n') {
        Some((at, character)) => Err(NoteError::ControlCharacter { at, character }),
        None => Ok(()),
    }
}
