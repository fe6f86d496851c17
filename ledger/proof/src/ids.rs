//! Identifiers: fixed-size byte strings, each with its own type so that they cannot be mixed up.

use std::fmt;
use std::str::FromStr;

/// An error from parsing a hexadecimal identifier.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("parse_id")]
#[error("expected {expected_digits} hexadecimal digits (in quotation marks if they contain spaces), got {got:?}")]
pub struct ParseIdError {
    expected_digits: usize,
    got: String,
}

macro_rules! byte_id {
    ($(#[$doc:meta])* $name:ident, $len:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub [u8; $len]);

        impl $name {
            /// The identifier's length, in bytes.
            pub const LEN: usize = $len;
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&hex::encode(self.0))
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}({})", stringify!($name), hex::encode(self.0))
            }
        }

        impl FromStr for $name {
            type Err = ParseIdError;
            fn from_str(text: &str) -> Result<Self, ParseIdError> {
                let mut bytes = [0; $len];
                let error = || ParseIdError { expected_digits: 2 * $len, got: text.chars().take(100).collect() };
                // People read ids aloud and copy them from paper in groups of four, so accept spaces and either case.
                let digits: String = text.chars().filter(|letter| !letter.is_whitespace()).collect();
                hex::decode_to_slice(digits, &mut bytes).map_err(|_| error())?;
                Ok(Self(bytes))
            }
        }

        impl AsRef<[u8]> for $name {
            fn as_ref(&self) -> &[u8] {
                &self.0
            }
        }

        impl TryFrom<&[u8]> for $name {
            type Error = std::array::TryFromSliceError;
            fn try_from(bytes: &[u8]) -> Result<Self, Self::Error> {
                bytes.try_into().map(Self)
            }
        }

        impl<C> minicbor::Encode<C> for $name {
            fn encode<W: minicbor::encode::Write>(
                &self,
                e: &mut minicbor::Encoder<W>,
                _: &mut C,
            ) -> Result<(), minicbor::encode::Error<W::Error>> {
                e.bytes(&self.0)?.ok()
            }
        }

        impl<'b, C> minicbor::Decode<'b, C> for $name {
            fn decode(d: &mut minicbor::Decoder<'b>, _: &mut C) -> Result<Self, minicbor::decode::Error> {
                let bytes = d.bytes()?;
                bytes.try_into().map(Self).map_err(|_| {
                    minicbor::decode::Error::message(concat!(stringify!($name), " has the wrong length"))
                })
            }
        }

        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let text = <std::borrow::Cow<'de, str>>::deserialize(deserializer)?;
                text.parse().map_err(serde::de::Error::custom)
            }
        }
    };
}

byte_id!(
    /// An election's id: the BLAKE3 hash of the genesis record (context `tamga 2025 election id v1`). It is also called
    /// the genesis digest, and is the value that a verifier pins.
    ElectionId,
    32
);
byte_id!(
    /// A record's id: the BLAKE3 hash of its bytes without signatures (context `tamga 2025 record id v1`).
    RecordId,
    32
);
byte_id!(
    /// A public key's id: the first 16 bytes of the BLAKE3 hash of the 32-byte key (context `tamga 2025 key id v1`).
    KeyId,
    16
);
byte_id!(
    /// An Ed25519 public key in RFC 8032 encoding. The bytes might not encode a valid curve point; [`crate::sign`]
    /// checks that.
    PublicKey,
    32
);
byte_id!(
    /// An Ed25519 signature, R ‖ S.
    Signature,
    64
);
byte_id!(
    /// A 32-byte digest. The hash function and context are documented wherever it is used.
    Digest,
    32
);
byte_id!(
    /// A voter's tag: a keyed hash of their personal number (see docs/design/how-it-works.md). This crate treats it as
    /// opaque bytes. Tags are confidential until the Voting seal (confidentiality class V).
    Tag,
    32
);
byte_id!(
    /// A voter's entry on the roll: the first 16 bytes of the BLAKE3 hash of the tag, with context
    /// `tamga 2025 roll leaf v1`. Anyone who knows a tag can compute its roll leaf, but not the other way round.
    RollLeaf,
    16
);
byte_id!(
    /// 16 bytes that a record's author chooses so that the record's id cannot be guessed.
    Nonce,
    16
);

const ELECTION_ID: &str = "tamga 2025 election id v1";
const RECORD_ID: &str = "tamga 2025 record id v1";
const KEY_ID: &str = "tamga 2025 key id v1";
const ROLL_LEAF: &str = "tamga 2025 roll leaf v1";

fn derive<const N: usize>(context: &str, bytes: &[u8]) -> [u8; N] {
    let mut out = [0; N];
    blake3::Hasher::new_derive_key(context).update(bytes).finalize_xof().fill(&mut out);
    out
}

impl ElectionId {
    /// The all-zero election id. It is the placeholder in an empty state, and in the genesis record, which cannot
    /// contain its own id.
    pub const ZERO: Self = Self([0; 32]);

    /// Computes the election id from the bytes of the genesis record.
    #[must_use]
    pub fn of_genesis(record: &[u8]) -> Self {
        Self(derive(ELECTION_ID, record))
    }
}

impl RecordId {
    /// Computes the id from a record's bytes, without signatures.
    #[must_use]
    pub fn from_record_bytes(record: &[u8]) -> Self {
        Self(derive(RECORD_ID, record))
    }

    /// Returns the first 16 bytes of the record id. Nodes keep this prefix in memory instead of the full id when
    /// judging records.
    #[must_use]
    pub fn short(&self) -> [u8; 16] {
        let mut short = [0; 16];
        short.copy_from_slice(&self.0[..16]);
        short
    }
}

impl PublicKey {
    /// Computes the key's id.
    #[must_use]
    pub fn id(&self) -> KeyId {
        KeyId(derive(KEY_ID, &self.0))
    }
}

impl Tag {
    /// Derives the roll leaf from this tag. The roll leaf represents the voter on the roll.
    #[must_use]
    pub fn roll_leaf(&self) -> RollLeaf {
        RollLeaf(derive(ROLL_LEAF, &self.0))
    }
}

/// An optional value, encoded as an empty byte string when absent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Maybe<T>(pub Option<T>);

impl<T> Default for Maybe<T> {
    fn default() -> Self {
        Self(None)
    }
}

impl<T> From<T> for Maybe<T> {
    fn from(value: T) -> Self {
        Self(Some(value))
    }
}

impl<C, T: AsRef<[u8]>> minicbor::Encode<C> for Maybe<T> {
    fn encode<W: minicbor::encode::Write>(
        &self,
        e: &mut minicbor::Encoder<W>,
        _: &mut C,
    ) -> Result<(), minicbor::encode::Error<W::Error>> {
        e.bytes(self.0.as_ref().map_or(&[], AsRef::as_ref))?.ok()
    }
}

impl<'b, C, T: TryFrom<&'b [u8]>> minicbor::Decode<'b, C> for Maybe<T> {
    fn decode(d: &mut minicbor::Decoder<'b>, _: &mut C) -> Result<Self, minicbor::decode::Error> {
        match d.bytes()? {
            [] => Ok(Self(None)),
            bytes => T::try_from(bytes)
                .map(|value| Self(Some(value)))
                .map_err(|_| minicbor::decode::Error::message("an optional value has the wrong length")),
        }
    }
}
