//! Verifier keys (C2SP signed-note, "Verifier keys"), which consist of a name, a role and an Ed25519 public key.

use std::fmt;
use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use ed25519_dalek::VerifyingKey;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sha2::{Digest, Sha256};

/// Maximum length of a key name. C2SP itself sets no limit.
pub(crate) const KEY_NAME_BYTES_MAX: usize = 255;

/// An error from parsing or constructing a verifier key.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("verifier_key")]
pub enum VerifierKeyError {
    /// The text does not have the form `name+hash+key`.
    #[error("a verifier key is written name+hash+base64; a plus sign is missing")]
    Shape,
    /// The key name breaks the rules of the C2SP signed-note format.
    #[error("a key name must be 1 to 255 bytes without spaces, plus signs or control characters")]
    BadName,
    /// The `hash` part of `name+hash+key` is not 8 lower-case hexadecimal digits.
    #[error("the key hash of {name} is not 8 lower-case hexadecimal digits")]
    BadHash {
        /// The key's name.
        name: KeyName,
    },
    /// The `key` part of `name+hash+key` is not the canonical base64 of 33 bytes.
    #[error("the key of {name} is not the padded base64 of a type byte and a 32-byte Ed25519 key")]
    BadKeyBytes {
        /// The key's name.
        name: KeyName,
    },
    /// The key's type byte is neither 0x01 (log key) nor 0x04 (cosigner key).
    #[error("the key of {name} has type 0x{found:02x}; only 0x01 (log) and 0x04 (cosignature/v1) are known here")]
    UnknownType {
        /// The key's name.
        name: KeyName,
        /// The unsupported signature type byte found in the key.
        found: u8,
    },
    /// The stated hash does not match the name, type and key, so something was altered or mistyped.
    #[error("the key of {name} states hash {stated}, but its bytes hash to {computed}")]
    WrongHash {
        /// The key's name.
        name: KeyName,
        /// The key hash stated in the verifier key's text.
        stated: KeyHash,
        /// The hash computed from the name, type and key.
        computed: KeyHash,
    },
    /// The key is not a canonical Ed25519 point of large order, so no signature could pass strict verification.
    #[error("the 32 bytes are not a canonical Ed25519 public key of large order")]
    BadPoint,
}

/// A key name: 1 to 255 bytes, without whitespace, `+` or control characters.
///
/// C2SP signed-note forbids *Unicode* spaces. We list those characters explicitly, so that the rule cannot change with
/// a library's Unicode tables.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct KeyName(String);

impl KeyName {
    /// Validates a key name.
    ///
    /// # Errors
    /// [`VerifierKeyError::BadName`] if the name is empty, too long or contains a forbidden character.
    pub fn new(name: &str) -> Result<Self, VerifierKeyError> {
        let forbidden = |c: char| c == '+' || c.is_ascii_control() || is_unicode_space(c);
        if name.is_empty() || name.len() > KEY_NAME_BYTES_MAX || name.contains(forbidden) {
            return Err(VerifierKeyError::BadName);
        }
        Ok(Self(name.to_owned()))
    }

    /// The name as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// Returns whether `c` is one of the 25 characters with Unicode's `White_Space` property. That set has not changed
/// since Unicode 6.3.
const fn is_unicode_space(c: char) -> bool {
    matches!(c, '\u{09}'..='\u{0d}' | ' ' | '\u{85}' | '\u{a0}' | '\u{1680}' | '\u{2000}'..='\u{200a}'
        | '\u{2028}' | '\u{2029}' | '\u{202f}' | '\u{205f}' | '\u{3000}')
}

impl fmt::Display for KeyName {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.0)
    }
}

/// The first four bytes of SHA-256(name ‖ 0x0A ‖ type ‖ key). It identifies a key but provides no security, because
/// 32-bit collisions are easy to find.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct KeyHash([u8; 4]);

impl KeyHash {
    /// Creates a key hash from its four raw bytes.
    #[must_use]
    pub const fn new(bytes: [u8; 4]) -> Self {
        Self(bytes)
    }

    /// Returns the key hash as four raw bytes.
    #[must_use]
    pub const fn to_bytes(self) -> [u8; 4] {
        self.0
    }

    fn compute(name: &KeyName, type_byte: u8, key: &[u8]) -> Self {
        let digest =
            Sha256::new().chain_update(name.as_str()).chain_update([b'\n', type_byte]).chain_update(key).finalize();
        let [a, b, c, d, ..]: [u8; 32] = digest.into();
        Self([a, b, c, d])
    }
}

impl fmt::Display for KeyHash {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&hex::encode(self.0))
    }
}

impl fmt::Debug for KeyHash {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, out)
    }
}

/// A key's purpose. It corresponds to the signature type byte in the signed note format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum KeyRole {
    /// 0x01: Ed25519 over the note text. Used for a node's log key, whose name is the log's origin.
    Log,
    /// 0x04: timestamped Ed25519 cosignature (`cosignature/v1`).
    Cosigner,
}

impl KeyRole {
    /// Returns the signature type byte for this role.
    #[must_use]
    pub const fn type_byte(self) -> u8 {
        match self {
            Self::Log => 0x01,
            Self::Cosigner => 0x04,
        }
    }

    /// Returns the role for a type byte, or `None` if it is unsupported.
    #[must_use]
    pub(crate) const fn from_type_byte(byte: u8) -> Option<Self> {
        match byte {
            0x01 => Some(Self::Log),
            0x04 => Some(Self::Cosigner),
            _ => None,
        }
    }
}

/// A public key with its name and role, formatted and parsed as a C2SP *vkey*.
///
/// Invariant: the key is canonically encoded and has large order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VerifierKey {
    name: KeyName,
    role: KeyRole,
    key: VerifyingKey,
    hash: KeyHash,
}

impl VerifierKey {
    /// Validates a 32-byte public key and gives it a name and role.
    ///
    /// # Errors
    /// [`VerifierKeyError::BadPoint`] if the bytes are not a canonical point of large order.
    pub fn new(name: KeyName, role: KeyRole, key: &[u8; 32]) -> Result<Self, VerifierKeyError> {
        let point = VerifyingKey::from_bytes(key).map_err(|_| VerifierKeyError::BadPoint)?;
        // `from_bytes` accepts non-canonical field elements, but each key must have exactly one encoding.
        if point.is_weak() || point.to_edwards().compress().as_bytes() != key {
            return Err(VerifierKeyError::BadPoint);
        }
        let hash = KeyHash::compute(&name, role.type_byte(), key);
        Ok(Self { name, role, key: point, hash })
    }

    /// Returns the key's name.
    #[must_use]
    pub const fn name(&self) -> &KeyName {
        &self.name
    }

    /// Returns the key's role.
    #[must_use]
    pub const fn role(&self) -> KeyRole {
        self.role
    }

    /// Returns the key hash that appears in signature lines.
    #[must_use]
    pub const fn hash(&self) -> KeyHash {
        self.hash
    }

    /// The 32 bytes of the Ed25519 key.
    #[must_use]
    pub fn key_bytes(&self) -> &[u8; 32] {
        self.key.as_bytes()
    }

    pub(super) const fn key(&self) -> &VerifyingKey {
        &self.key
    }
}

impl fmt::Display for VerifierKey {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut bytes = [self.role.type_byte(); 33];
        bytes[1..].copy_from_slice(self.key_bytes());
        write!(out, "{}+{}+{}", self.name, self.hash, BASE64.encode(bytes))
    }
}

impl FromStr for VerifierKey {
    type Err = VerifierKeyError;

    fn from_str(text: &str) -> Result<Self, VerifierKeyError> {
        let (name, stated, key) = parts(text)?;
        let Some([type_byte, key @ ..]) = parse_key_bytes(key) else {
            return Err(VerifierKeyError::BadKeyBytes { name });
        };
        let Some(role) = KeyRole::from_type_byte(type_byte) else {
            return Err(VerifierKeyError::UnknownType { name, found: type_byte });
        };
        let computed = KeyHash::compute(&name, type_byte, &key);
        if computed != stated {
            return Err(VerifierKeyError::WrongHash { name, stated, computed });
        }
        Self::new(name, role, &key)
    }
}

/// Splits a verifier key into its name, stated hash and base64 part.
fn parts(text: &str) -> Result<(KeyName, KeyHash, &str), VerifierKeyError> {
    let (name, rest) = text.split_once('+').ok_or(VerifierKeyError::Shape)?;
    let (hash, key) = rest.split_once('+').ok_or(VerifierKeyError::Shape)?;
    let name = KeyName::new(name)?;
    let stated = parse_hash(hash).ok_or_else(|| VerifierKeyError::BadHash { name: name.clone() })?;
    Ok((name, stated, key))
}

/// Size of an ML-DSA-44 public key (FIPS 204).
const ML_DSA_44_BYTES: usize = 1_312;
/// The signature type of ML-DSA-44 cosignatures (C2SP tlog-cosignature).
const ML_DSA_44_TYPE: u8 = 0x06;

/// Extracts the public key from an ML-DSA-44 verifier key, or returns `None` for any other text. This crate never
/// verifies signatures by such keys, because they do not cover a checkpoint's BLAKE3 root.
///
/// # Errors
/// [`VerifierKeyError::WrongHash`] if the stated hash does not match the key.
pub(crate) fn ml_dsa_44(text: &str) -> Result<Option<Vec<u8>>, VerifierKeyError> {
    let Ok((name, stated, key)) = parts(text) else { return Ok(None) };
    let Ok(bytes) = BASE64.decode(key) else { return Ok(None) };
    let Some((&ML_DSA_44_TYPE, key)) = bytes.split_first() else { return Ok(None) };
    if key.len() != ML_DSA_44_BYTES {
        return Ok(None);
    }
    let computed = KeyHash::compute(&name, ML_DSA_44_TYPE, key);
    if computed == stated {
        Ok(Some(key.to_vec()))
    } else {
        Err(VerifierKeyError::WrongHash { name, stated, computed })
    }
}

fn parse_hash(text: &str) -> Option<KeyHash> {
    let mut bytes = [0; 4];
    hex::decode_to_slice(text, &mut bytes).ok()?;
    let hash = KeyHash(bytes);
    (hash.to_string() == text).then_some(hash)
}

fn parse_key_bytes(text: &str) -> Option<[u8; 33]> {
    if text.len() != 44 {
        return None;
    }
    BASE64.decode(text).ok()?.try_into().ok()
}

impl Serialize for VerifierKey {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for VerifierKey {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = std::borrow::Cow::<'de, str>::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}
