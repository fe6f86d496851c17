//! Canonical encoding: the deterministic subset of CBOR used for everything that is hashed or signed.
//!
//! This is RFC 8949 §4.2.1 (core deterministic encoding) with further restrictions (FORMAT.md §2). Lengths are
//! definite. The only types are unsigned integers up to 2⁵³−1, byte strings, UTF-8 text and arrays, nested at most 8
//! deep. There are no maps, tags, floats, booleans or nulls; an absent value is an empty byte string or an empty array.
//! Input that does not re-encode to the same bytes is rejected, so every value has exactly one encoding and every byte
//! string decodes to at most one value.
//!
//! [`check`] handles arbitrary input without panicking or allocating. The typed decoder only runs on input that has
//! passed it.

use minicbor::{Decode, Encode};

/// Maximum nesting depth of arrays.
pub(crate) const NESTING_MAX: usize = 8;
/// The largest integer that the encoding allows. It fits exactly in an IEEE double, so a verifier written in any
/// language can read it.
pub const INTEGER_MAX: u64 = (1 << 53) - 1;

/// The reason why bytes are not canonical. Offsets point to the start of the offending item.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("codec")]
pub enum CodecError {
    /// The input ends in the middle of an item.
    #[error("the data ends inside the item at offset {0}")]
    Truncated(usize),
    /// There is trailing data after the outermost item.
    #[error("trailing data after the item, at offset {0}")]
    Trailing(usize),
    /// The item has a CBOR type other than unsigned integer, byte string, text or array.
    #[error(
        "the item at offset {0} is of a CBOR type that is not allowed (only unsigned integers, byte strings, text, arrays)"
    )]
    Type(usize),
    /// A length or integer not in its shortest form, or an indefinite length.
    #[error("the length or integer at offset {0} is not in its shortest definite form")]
    NotShortest(usize),
    /// An integer is greater than 2⁵³ − 1.
    #[error("the integer at offset {0} is above 2^53-1")]
    IntegerTooLarge(usize),
    /// Arrays are nested more than `NESTING_MAX` levels deep.
    #[error("arrays are nested deeper than {NESTING_MAX} at offset {0}")]
    TooDeep(usize),
    /// A text string is not valid UTF-8.
    #[error("the text at offset {0} is not UTF-8")]
    NotUtf8(usize),
    /// The input is canonical CBOR but does not match the expected type.
    #[error("unexpected structure: {0}")]
    Shape(String),
    /// The input exceeds the size limit for this structure.
    #[error("{actual} bytes, more than the {max} allowed")]
    TooLong {
        /// The input's length, in bytes.
        actual: usize,
        /// The size limit, in bytes.
        max: usize,
    },
}

/// Encodes a value. The output is canonical by construction for any `#[cbor(array)]` type without `Option` fields.
///
/// # Panics
/// Never: writing to a `Vec` cannot fail, and no encoder in this crate returns errors of its own.
pub fn encode<T: Encode<()>>(value: &T) -> Vec<u8> {
    // Most values fit in this capacity, which avoids reallocation.
    let mut bytes = Vec::with_capacity(256);
    minicbor::encode(value, &mut bytes).expect("encoding into memory does not fail");
    bytes
}

/// A writer that stores nothing. It only checks that the bytes written to it match the expected bytes.
struct ComparingWriter<'a>(&'a [u8]);

impl minicbor::encode::Write for ComparingWriter<'_> {
    type Error = ();

    fn write_all(&mut self, bytes: &[u8]) -> Result<(), ()> {
        self.0 = self.0.strip_prefix(bytes).ok_or(())?;
        Ok(())
    }
}

/// Decodes canonical bytes: scans the input, decodes it, then checks that re-encoding gives the same bytes.
///
/// # Errors
/// Returns an error for the first rule that `bytes` violates.
pub fn decode<T: Encode<()> + for<'b> Decode<'b, ()>>(bytes: &[u8], bytes_max: usize) -> Result<T, CodecError> {
    if bytes.len() > bytes_max {
        return Err(CodecError::TooLong { actual: bytes.len(), max: bytes_max });
    }
    check(bytes)?;
    let value: T = minicbor::decode(bytes).map_err(|error| CodecError::Shape(error.to_string()))?;
    let mut rest = ComparingWriter(bytes);
    if minicbor::encode(&value, &mut rest).is_ok() && rest.0.is_empty() {
        Ok(value)
    } else {
        Err(CodecError::Shape("an array has more or fewer elements than this kind and version".to_owned()))
    }
}

/// Checks that `bytes` contains exactly one canonical item.
///
/// # Errors
/// Returns the first violation, with its offset.
pub fn check(bytes: &[u8]) -> Result<(), CodecError> {
    // Items still to be read at each open level; level 0 is the single outermost item.
    let mut pending = [0_u64; NESTING_MAX + 1];
    pending[0] = 1;
    let mut depth = 0;
    let mut at = 0;
    loop {
        while pending[depth] == 0 {
            if depth == 0 {
                return if at == bytes.len() { Ok(()) } else { Err(CodecError::Trailing(at)) };
            }
            depth -= 1;
        }
        pending[depth] -= 1;
        let head = read_head(bytes, at)?;
        match head.major {
            0 if head.argument > INTEGER_MAX => return Err(CodecError::IntegerTooLarge(at)),
            0 => at = head.next,
            2 | 3 => {
                let end = usize::try_from(head.argument).ok().and_then(|len| head.next.checked_add(len));
                let content = end.and_then(|end| bytes.get(head.next..end)).ok_or(CodecError::Truncated(at))?;
                if head.major == 3 && std::str::from_utf8(content).is_err() {
                    return Err(CodecError::NotUtf8(at));
                }
                at = head.next + content.len();
            }
            4 => {
                if depth == NESTING_MAX {
                    return Err(CodecError::TooDeep(at));
                }
                depth += 1;
                pending[depth] = head.argument;
                at = head.next;
            }
            _ => return Err(CodecError::Type(at)),
        }
    }
}

struct CborHead {
    major: u8,
    argument: u64,
    next: usize,
}

fn read_head(bytes: &[u8], at: usize) -> Result<CborHead, CodecError> {
    let initial = *bytes.get(at).ok_or(CodecError::Truncated(at))?;
    let major = initial >> 5;
    let info = initial & 0x1f;
    if !matches!(major, 0 | 2 | 3 | 4) {
        return Err(CodecError::Type(at));
    }
    let (width, least) = match info {
        0..=23 => return Ok(CborHead { major, argument: u64::from(info), next: at + 1 }),
        24 => (1, 24),
        25 => (2, 1 << 8),
        26 => (4, 1 << 16),
        27 => (8, 1 << 32),
        _ => return Err(CodecError::NotShortest(at)),
    };
    let content = bytes.get(at + 1..at + 1 + width).ok_or(CodecError::Truncated(at))?;
    let argument = content.iter().fold(0_u64, |value, byte| value << 8 | u64::from(*byte));
    if argument < least {
        return Err(CodecError::NotShortest(at));
    }
    Ok(CborHead { major, argument, next: at + 1 + width })
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn each_encoding_violation_gives_its_own_error() {
        let cases: [(&[u8], CodecError); 12] = [
            (&[], CodecError::Truncated(0)),
            (&[0x82, 0x00], CodecError::Truncated(2)),
            (&[0x00, 0x00], CodecError::Trailing(1)),
            (&[0x20], CodecError::Type(0)),
            (&[0xa0], CodecError::Type(0)),
            (&[0xf6], CodecError::Type(0)),
            (&[0xfb, 0, 0, 0, 0, 0, 0, 0, 0], CodecError::Type(0)),
            (&[0x18, 0x17], CodecError::NotShortest(0)),
            (&[0x9f, 0xff], CodecError::NotShortest(0)),
            (&[0x1b, 0, 0x20, 0, 0, 0, 0, 0, 0], CodecError::IntegerTooLarge(0)),
            (&[0x81, 0x81, 0x81, 0x81, 0x81, 0x81, 0x81, 0x81, 0x81, 0x00], CodecError::TooDeep(8)),
            (&[0x61, 0xff], CodecError::NotUtf8(0)),
        ];
        for (bytes, expected) in cases {
            assert_eq!(check(bytes), Err(expected), "{bytes:02x?}");
        }
        assert_eq!(check(&[0x1b, 0, 0x1f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff]), Ok(()));
        assert_eq!(check(&[0x81, 0x81, 0x81, 0x81, 0x81, 0x81, 0x81, 0x81, 0x00]), Ok(()));
    }

    #[test]
    fn huge_declared_length_is_rejected_without_allocating() {
        assert_eq!(check(&[0x9b, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff]), Err(CodecError::Truncated(9)));
        assert_eq!(check(&[0x5b, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1]), Err(CodecError::Truncated(0)));
    }

    #[test]
    fn typed_decode_refuses_extra_and_missing_elements() {
        let bytes = encode(&(1_u64, 2_u64));
        assert_eq!(decode::<(u64, u64)>(&bytes, 16), Ok((1, 2)));
        assert!(matches!(decode::<(u64, u64)>(&[0x83, 1, 2, 3], 16), Err(CodecError::Shape(_))));
        assert!(matches!(decode::<(u64, u64)>(&[0x81, 1], 16), Err(CodecError::Shape(_))));
        assert!(matches!(decode::<(u64, u64)>(&bytes, 2), Err(CodecError::TooLong { actual: 3, max: 2 })));
    }

    proptest! {
        #[test]
        fn canonical_check_never_panics_on_arbitrary_bytes(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
            let _ = check(&bytes);
        }

        #[test]
        fn encoded_values_are_canonical_and_round_trip(
            a in 0..=INTEGER_MAX,
            text in ".{0,40}",
            list in proptest::collection::vec(0..1_000_000_u64, 0..40)
        ) {
            let value = (a, text, list);
            let bytes = encode(&value);
            prop_assert_eq!(decode::<(u64, String, Vec<u64>)>(&bytes, 1 << 16), Ok(value));
        }
    }
}
