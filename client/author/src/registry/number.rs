//! The personal number (ПИН).

use std::fmt;
use std::str::FromStr;
use zeroize::{Zeroize as _, Zeroizing};

/// The error for text that is not a personal number. It omits the text, because error messages end up in logs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("personal_number")]
#[error("a personal number must have 14 digits")]
pub struct NumberError;

/// A 14-digit personal number. It is zeroed on drop and never printed.
#[derive(Clone, PartialEq, Eq)]
pub struct PersonalNumber([u8; 14]);

impl PersonalNumber {
    /// Parses a number as people write it: 14 digits, optionally grouped with spaces or hyphens (`1 0101 1990 00001`).
    ///
    /// # Errors
    /// [`NumberError`] if the text is not in that form.
    pub fn parse_grouped(text: &str) -> Result<Self, NumberError> {
        if let Ok(number) = text.parse() {
            return Ok(number);
        }
        let whole = Zeroizing::new(text.replace(|letter: char| letter.is_whitespace() || letter == '-', ""));
        if text.starts_with('-') { Err(NumberError) } else { whole.parse() }
    }

    /// Returns whether the number ends in these digits.
    #[must_use]
    pub fn ends_with(&self, digits: &str) -> bool {
        self.0.ends_with(digits.as_bytes())
    }

    pub(super) const fn digits(&self) -> &[u8; 14] {
        &self.0
    }

    /// Returns the digits, for sending to the registry over an encrypted connection. The caller must zero the string.
    pub fn to_text(&self) -> String {
        self.0.iter().copied().map(char::from).collect()
    }

    /// Returns a keyed hash of the number, which a station's offline voter list uses for lookups.
    pub fn keyed_hash(&self, key: &[u8; 32], domain: &[u8]) -> [u8; 32] {
        *blake3::Hasher::new_keyed(key).update(domain).update(&self.0).finalize().as_bytes()
    }
}

impl FromStr for PersonalNumber {
    type Err = NumberError;

    fn from_str(text: &str) -> Result<Self, NumberError> {
        let digits: [u8; 14] = text.as_bytes().try_into().map_err(|_| NumberError)?;
        if digits.iter().all(u8::is_ascii_digit) { Ok(Self(digits)) } else { Err(NumberError) }
    }
}

impl Drop for PersonalNumber {
    fn drop(&mut self) {
        self.0.zeroize();
    }
}

impl fmt::Debug for PersonalNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PersonalNumber(secret)")
    }
}
