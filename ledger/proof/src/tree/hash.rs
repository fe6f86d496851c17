//! The log's two hash functions and their 32-byte output type.

use std::fmt;
use std::str::FromStr;
use std::sync::LazyLock;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sha2::{Digest, Sha256};

/// The 32-byte hash of a Merkle tree node. It is written as 64 lower-case hexadecimal digits, or as base64 in
/// checkpoints.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Hash([u8; 32]);

/// An error from parsing a [`Hash`](struct@Hash).
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("hash_parse")]
pub enum HashParseError {
    /// Not 64 lower-case hexadecimal digits.
    #[error("a hash must be 64 lower-case hexadecimal digits; these {length} bytes are not")]
    NotHex {
        /// The length of the input, in bytes.
        length: usize,
    },
    /// The input is not the canonical base64 encoding of 32 bytes.
    #[error("a hash in a checkpoint must be the padded base64 (RFC 4648 §4) of 32 bytes; these {length} bytes are not")]
    NotBase64 {
        /// The length of the input, in bytes.
        length: usize,
    },
}

impl Hash {
    /// Wraps 32 raw bytes.
    #[must_use]
    pub const fn new(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// Returns a reference to the hash's 32 bytes.
    #[must_use]
    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// Returns the hash's 32 bytes by value.
    #[must_use]
    pub const fn to_bytes(self) -> [u8; 32] {
        self.0
    }

    /// The padded base64 used on checkpoint lines (C2SP tlog-checkpoint, RFC 4648 §4).
    #[must_use]
    pub fn to_base64(&self) -> String {
        BASE64.encode(self.0)
    }

    /// Parses the output of [`Hash::to_base64`], rejecting any other encoding of the same bytes.
    ///
    /// # Errors
    /// [`HashParseError::NotBase64`] for any other text.
    pub fn from_base64(text: &str) -> Result<Self, HashParseError> {
        let refuse = || HashParseError::NotBase64 { length: text.len() };
        if text.len() != 44 {
            return Err(refuse());
        }
        let bytes = BASE64.decode(text).map_err(|_| refuse())?;
        let hash = Self(bytes.try_into().map_err(|_| refuse())?);
        if hash.to_base64() == text { Ok(hash) } else { Err(refuse()) }
    }
}

impl Hash {
    /// Formats the hash as hexadecimal and passes the text to `use_text`. A stack buffer avoids allocating for each
    /// hash, which matters because a response with a proof contains about fifty of them.
    fn with_hex<T>(&self, use_text: impl FnOnce(&str) -> T) -> T {
        let mut text = [b'0'; 64];
        // Neither call can fail: the buffer has the right length, and hexadecimal digits are valid UTF-8.
        let _ = hex::encode_to_slice(self.0, &mut text);
        use_text(std::str::from_utf8(&text).unwrap_or_default())
    }
}

impl From<[u8; 32]> for Hash {
    fn from(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }
}

impl AsRef<[u8]> for Hash {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Display for Hash {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.with_hex(|text| out.write_str(text))
    }
}

impl fmt::Debug for Hash {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, out)
    }
}

impl FromStr for Hash {
    type Err = HashParseError;

    fn from_str(text: &str) -> Result<Self, HashParseError> {
        let refuse = HashParseError::NotHex { length: text.len() };
        if text.len() != 64 || text.bytes().any(|byte| byte.is_ascii_uppercase()) {
            return Err(refuse);
        }
        let mut bytes = [0; 32];
        match hex::decode_to_slice(text, &mut bytes) {
            Ok(()) => Ok(Self(bytes)),
            Err(_) => Err(refuse),
        }
    }
}

impl Serialize for Hash {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.with_hex(|text| serializer.serialize_str(text))
    }
}

impl<'de> Deserialize<'de> for Hash {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = std::borrow::Cow::<'de, str>::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

/// Defines how a tree hashes leaves, inner nodes and the empty tree (the three cases of MTH in RFC 9162 §2.1.1).
///
/// Leaf and node hashes must be domain-separated, or an inner node could be passed off as a leaf.
pub trait TreeHash: 'static {
    /// The name of the tree's hash function, as used in paths, texts and messages.
    const NAME: &'static str;

    /// The hash of one entry's bytes.
    fn leaf(entry: &[u8]) -> Hash;

    /// The hash of an inner node over its two children.
    fn node(left: &Hash, right: &Hash) -> Hash;

    /// The root of the empty tree.
    fn empty() -> Hash;
}

/// SHA-256 exactly as in RFC 6962 §2.1: a leaf is prefixed with 0x00, a node is prefixed with 0x01, and the empty tree
/// is the hash of the empty string.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sha256Tree {}

impl TreeHash for Sha256Tree {
    const NAME: &'static str = "sha256";

    fn leaf(entry: &[u8]) -> Hash {
        Hash(Sha256::new_with_prefix([0x00]).chain_update(entry).finalize().into())
    }

    fn node(left: &Hash, right: &Hash) -> Hash {
        let mut input = [0x01; 65];
        input[1..33].copy_from_slice(&left.0);
        input[33..].copy_from_slice(&right.0);
        Hash(Sha256::digest(input).into())
    }

    fn empty() -> Hash {
        Hash(Sha256::digest([]).into())
    }
}

/// Merkle tree hashing with keyed BLAKE3. Leaves and interior nodes use different keys instead of RFC 6962's prefix
/// bytes, so hashing a node takes exactly one 64-byte compression. The empty tree's root is the hash of the empty
/// string under the *node* key. It cannot collide with another hash, because a node's input is never empty and leaves
/// use the other key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Blake3Tree {}

static LEAF_KEY: LazyLock<[u8; 32]> = LazyLock::new(|| blake3::derive_key("tamga 2025 leaf v1", &[]));
static NODE_KEY: LazyLock<[u8; 32]> = LazyLock::new(|| blake3::derive_key("tamga 2025 node v1", &[]));

impl TreeHash for Blake3Tree {
    const NAME: &'static str = "blake3";

    fn leaf(entry: &[u8]) -> Hash {
        Hash(*blake3::keyed_hash(&LEAF_KEY, entry).as_bytes())
    }

    fn node(left: &Hash, right: &Hash) -> Hash {
        let mut input = [0; 64];
        input[..32].copy_from_slice(&left.0);
        input[32..].copy_from_slice(&right.0);
        Hash(*blake3::keyed_hash(&NODE_KEY, &input).as_bytes())
    }

    fn empty() -> Hash {
        Hash(*blake3::keyed_hash(&NODE_KEY, &[]).as_bytes())
    }
}

/// The leaf hashes of one entry in the SHA-256 and BLAKE3 trees.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LeafHashes {
    /// The entry's leaf hash in the SHA-256 tree.
    pub sha256: Hash,
    /// The entry's leaf hash in the BLAKE3 tree.
    pub blake3: Hash,
}

impl LeafHashes {
    /// Hashes an entry's bytes, as they are stored and served, for both trees.
    #[must_use]
    pub fn from_entry(entry: &[u8]) -> Self {
        Self { sha256: Sha256Tree::leaf(entry), blake3: Blake3Tree::leaf(entry) }
    }
}
