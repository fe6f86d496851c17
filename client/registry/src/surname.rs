//! Compares the first letters of a surname, so that a mistyped personal number does not admit a stranger.

use serde::{Deserialize, Serialize};
use std::pin::Pin;
use tamga_author::registry::RegistryError;

/// The number of letters at the start of a surname that are compared.
const LETTERS: usize = 3;

/// The registry's answer to a guess of a voter's surname.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SurnameCheck {
    /// The surname begins with the submitted letters.
    Match,
    /// The surname does not begin with the submitted letters.
    NoMatch,
    /// The registry has no name for this personal number.
    Unknown,
    /// The surname was not checked, because the device has made too many wrong guesses.
    TooManyGuesses,
}

impl SurnameCheck {
    /// Returns the label under which the registry's metrics count this answer.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Match => "match",
            Self::NoMatch => "no_match",
            Self::Unknown => "unknown",
            Self::TooManyGuesses => "too_many_guesses",
        }
    }
}

/// The future returned by a surname check.
pub type SurnameFuture<'a> = Pin<Box<dyn Future<Output = Result<SurnameCheck, RegistryError>> + Send + 'a>>;

/// The first three letters of a surname, or all of a shorter one, in a form that ignores spelling variants.
///
/// Matching requires exact equality. Prefix matching would let an attacker discover a surname one letter at a time.
#[derive(Debug, PartialEq, Eq)]
pub struct SurnameStart(String);

impl SurnameStart {
    /// Extracts the leading letters of the first word of `name`. Returns `None` if that word has no letters.
    #[must_use]
    pub fn new(name: &str) -> Option<Self> {
        let word = name.split_whitespace().next()?.to_lowercase();
        let letters: String = word.chars().filter(|letter| letter.is_alphabetic()).map(fold).take(LETTERS).collect();
        (!letters.is_empty()).then_some(Self(letters))
    }

    /// Returns the normalised letters.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// Maps a Cyrillic letter to the one that is commonly written in its place, such as `ө` to `о`, so that spelling
/// variants of a surname match.
const fn fold(letter: char) -> char {
    match letter {
        '\u{451}' => '\u{435}',             // ё → е
        '\u{439}' => '\u{438}',             // й → и
        '\u{4a3}' | '\u{4a5}' => '\u{43d}', // ң → н
        '\u{4e9}' => '\u{43e}',             // ө → о
        '\u{4af}' => '\u{443}',             // ү → у
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn surname_matches_by_three_letters_in_any_spelling_but_not_by_fewer() {
        for (name, typed, matches) in [
            ("Өмүрова Айгүл", "ому", true),
            ("Өмүрова Айгүл", " ӨМҮРОВА ", true),
            ("Өмүрова Айгүл", "ом", false),
            ("Өмүрова Айгүл", "айг", false),
            ("Ли Анна", "ли", true),
            ("Ли Анна", "лиа", false),
            ("Д'Арк Жанна", "дар", true),
            ("Ёлкин Пётр", "елк", true),
        ] {
            assert_eq!(SurnameStart::new(name) == SurnameStart::new(typed), matches, "{name}, {typed}");
        }
        assert_eq!(SurnameStart::new("123"), None);
    }
}
