//! A typed code in a record's body, which keeps numbers that this version does not know.
//!
//! A record with an unknown number must still decode, so that the rules can reject it with a verdict. A plain enum
//! would fail earlier, and change the verdicts of stored ledgers.

use minicbor::{Decode, Decoder, Encode, Encoder};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::marker::PhantomData;

/// A type whose values have one-byte numbers in the wire format.
pub trait WireNumber: Copy {
    /// Returns the value with this number, or `None` if this version does not know it.
    fn from_wire(number: u8) -> Option<Self>;

    /// Returns the value's number.
    fn to_wire(self) -> u8;
}

impl WireNumber for bool {
    fn from_wire(number: u8) -> Option<Self> {
        (number <= 1).then_some(number == 1)
    }

    fn to_wire(self) -> u8 {
        u8::from(self)
    }
}

/// The number of a `T`, or an unknown number. It is encoded and printed as that number.
///
/// ```
/// use tamga_proof::code::Code;
/// use tamga_proof::governance::NodeRole;
///
/// assert_eq!(NodeRole::Voter.code().known(), Some(NodeRole::Voter));
/// assert_eq!(Code::<NodeRole>::from_number(200).known(), None);
/// ```
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Code<T>(u8, PhantomData<T>);

impl<T: Copy> Code<T> {
    /// Wraps a number, whether or not it has a meaning.
    #[must_use]
    pub const fn from_number(number: u8) -> Self {
        Self(number, PhantomData)
    }

    /// Returns the number as it is on the wire.
    #[must_use]
    pub const fn number(self) -> u8 {
        self.0
    }
}

impl<T: WireNumber> Code<T> {
    /// Returns the value, or `None` if this version does not know the number.
    #[must_use]
    pub fn known(self) -> Option<T> {
        T::from_wire(self.0)
    }
}

impl Code<bool> {
    /// The flag is set.
    pub const TRUE: Self = Self::from_number(1);
    /// The flag is not set.
    pub const FALSE: Self = Self::from_number(0);

    /// Returns whether the flag is set. An unknown number is neither true nor false.
    #[must_use]
    pub const fn is_true(self) -> bool {
        self.0 == 1
    }

    /// Returns whether the flag is not set.
    #[must_use]
    pub const fn is_false(self) -> bool {
        self.0 == 0
    }
}

impl<T: WireNumber> From<T> for Code<T> {
    fn from(value: T) -> Self {
        Self::from_number(value.to_wire())
    }
}

impl<T: WireNumber> PartialEq<T> for Code<T> {
    fn eq(&self, value: &T) -> bool {
        self.0 == value.to_wire()
    }
}

impl<T: Copy> Default for Code<T> {
    fn default() -> Self {
        Self::from_number(0)
    }
}

impl<T> fmt::Debug for Code<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, formatter)
    }
}

impl<T> fmt::Display for Code<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, formatter)
    }
}

impl<T, C> Encode<C> for Code<T> {
    fn encode<W: minicbor::encode::Write>(
        &self,
        encoder: &mut Encoder<W>,
        context: &mut C,
    ) -> Result<(), minicbor::encode::Error<W::Error>> {
        self.0.encode(encoder, context)
    }
}

impl<'b, T: Copy, C> Decode<'b, C> for Code<T> {
    fn decode(decoder: &mut Decoder<'b>, context: &mut C) -> Result<Self, minicbor::decode::Error> {
        u8::decode(decoder, context).map(Self::from_number)
    }
}

impl<T> Serialize for Code<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u8(self.0)
    }
}

impl<'de, T: Copy> Deserialize<'de> for Code<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        u8::deserialize(deserializer).map(Self::from_number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec::{decode, encode};
    use crate::governance::NodeRole;

    #[test]
    fn every_number_keeps_its_bytes_whether_or_not_it_is_known() {
        for number in 0..=u8::MAX {
            let bytes = encode(&number);
            let code: Code<NodeRole> = decode(&bytes, 2).unwrap();
            assert_eq!(encode(&code), bytes);
            assert_eq!(code.known().is_some(), matches!(number, 1 | 2));
            let flag = Code::<bool>::from_number(number);
            assert_eq!([flag.is_false(), flag.is_true()], [number == 0, number == 1]);
        }
    }
}
