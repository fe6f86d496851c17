//! Translates error messages. Error types only produce English, and their formatted messages are matched against the
//! table's patterns, placeholders included. No error type therefore needs to know about languages.

use crate::places::{fill, split};
use crate::{Language, TABLE};
use std::fmt::Display;
use std::sync::LazyLock;

/// The message context of error messages.
const CONTEXT: &str = "error";

/// Maximum depth to which nested causes are translated.
const DEPTH_MAX: usize = 8;

/// The translatable messages from the operating system and `tamga_platform::disk`. Other system messages stay in
/// English.
pub const SYSTEM: &[&str] = &[
    "{path} has {len} bytes, more than the {max} allowed",
    "No such file or directory (os error {number})",
    "Permission denied (os error {number})",
    "File exists (os error {number})",
    "Is a directory (os error {number})",
    "Not a directory (os error {number})",
    "Directory not empty (os error {number})",
    "No space left on device (os error {number})",
    "Read-only file system (os error {number})",
    "Input/output error (os error {number})",
    "Connection refused (os error {number})",
    "Connection reset by peer (os error {number})",
    "Connection timed out (os error {number})",
    "Network is unreachable (os error {number})",
];

struct Pattern {
    /// The literal text before, between and after the placeholders.
    pieces: Vec<&'static str>,
    names: Vec<&'static str>,
    english: &'static str,
}

/// The error patterns, most specific first (those with the most literal text).
static PATTERNS: LazyLock<Vec<Pattern>> = LazyLock::new(|| {
    let mut patterns: Vec<Pattern> = TABLE
        .iter()
        .filter(|entry| entry.context == CONTEXT)
        .map(|entry| {
            let (pieces, names) = split(entry.english);
            Pattern { pieces, names, english: entry.english }
        })
        .collect();
    patterns.sort_by_key(|pattern| std::cmp::Reverse(pattern.pieces.iter().map(|piece| piece.len()).sum::<usize>()));
    patterns
});

pub(crate) fn translate(language: Language, english: &str) -> String {
    if language == Language::En { english.to_owned() } else { within(language, english, DEPTH_MAX) }
}

fn within(language: Language, english: &str, depth: usize) -> String {
    if depth == 0 {
        return english.to_owned();
    }
    for pattern in PATTERNS.iter() {
        let Some(found) = pattern.places(english) else { continue };
        let Some(text) = language.translated(CONTEXT, pattern.english) else { continue };
        let values: Vec<String> = found.into_iter().map(|value| within(language, value, depth - 1)).collect();
        let values: Vec<(&str, &dyn Display)> =
            pattern.names.iter().zip(&values).map(|(name, value)| (*name, value as &dyn Display)).collect();
        return fill(text, &values);
    }
    if english.contains('\n') {
        return english.split('\n').map(|line| within(language, line, depth - 1)).collect::<Vec<_>>().join("\n");
    }
    // Translate the halves of a message such as "file: problem" separately.
    match english.split_once(": ") {
        Some((before, after)) => {
            format!("{}: {}", within(language, before, depth - 1), within(language, after, depth - 1))
        }
        None => english.to_owned(),
    }
}

impl Pattern {
    /// Returns the placeholder values if `sentence` matches this pattern.
    fn places<'a>(&self, sentence: &'a str) -> Option<Vec<&'a str>> {
        let [first, between @ ..] = &self.pieces[..] else { return None };
        let mut rest = sentence.strip_prefix(first)?;
        let [between @ .., last] = between else { return rest.is_empty().then(Vec::new) };
        rest = rest.strip_suffix(last)?;
        let mut found = Vec::with_capacity(self.names.len());
        for piece in between {
            let (value, after) = rest.split_once(piece)?;
            found.push(value);
            rest = after;
        }
        found.push(rest);
        Some(found)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_is_said_with_its_causes_and_what_is_unknown_stays() {
        let english = "cannot read the passphrase from stdin: No such file or directory (os error 2)";
        let russian = "парольная фраза не читается из stdin: нет такого файла или папки (код ошибки 2)";
        assert_eq!(translate(Language::Ru, english), russian);
        assert_eq!(translate(Language::En, english), english);
        assert_eq!(translate(Language::Ky, "a.toml: expected `=`"), "a.toml: expected `=`");
        assert_eq!(translate(Language::Ky, "{path}: {error}"), "{path}: {error}");
        let lines = "a.toml:7:9: closes before it opens\nb.toml:1:1: expected `=`";
        assert_eq!(translate(Language::Ru, lines), "a.toml:7:9: закрытие раньше открытия\nb.toml:1:1: expected `=`");
        assert_eq!(translate(Language::Ky, &": ".repeat(100_000)).len(), 200_000);
    }

    #[test]
    fn the_most_particular_pattern_is_taken() {
        let pattern = |english| {
            let (pieces, names) = split(english);
            Pattern { pieces, names, english }
        };
        let one = pattern("leaf {leaf} is not in this ledger of size {size}");
        assert_eq!(one.places("leaf 7 is not in this ledger of size 5"), Some(vec!["7", "5"]));
        assert_eq!(one.places("leaf 7 is not in this ledger"), None);
        assert_eq!(pattern("{0} is not there").places("a b is not there"), Some(vec!["a b"]));
        assert_eq!(pattern("it differs").places("it differs here"), None);
    }
}
