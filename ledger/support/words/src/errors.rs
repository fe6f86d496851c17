//! Looks up error messages by their code.
//!
//! Some errors exist only as formatted English: those of the operating system or another process, and those in the
//! `String` fields of public types. Their code is first recovered by matching the text against the catalogue. The match
//! only selects a wording and the code that is printed beside it.

use crate::Language;
use crate::catalogue::{CODES, ENTRIES, Entry};
use std::fmt::Display;
use std::io;
use std::sync::LazyLock;
use tamga_message::template::{fill, split};
use tamga_message::{Message, ToMessage};

/// The code of an error that is not in the message catalogue.
const UNKNOWN_CODE: &str = "other";

/// The maximum number of nested causes that are recognised in a formatted error message.
const DEPTH_MAX: usize = 8;

/// The translatable messages from the operating system and `tamga_platform::disk`. Other system messages stay in
/// English.
pub const SYSTEM: &[&str] = &[
    "{path} is {len} bytes long; the limit is {max}",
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

/// Returns an error's stable code, or `other` if it has none. An error that only adds a location to its cause, such as
/// `{path}: {error}`, has the code of that cause.
#[must_use]
pub fn error_code(error: &(impl ToMessage + ?Sized)) -> &'static str {
    let message = error.to_message();
    catalogue_code(&message).or(message.code()).unwrap_or(UNKNOWN_CODE)
}

fn catalogue_code(message: &Message) -> Option<&'static str> {
    match message {
        Message::Coded { code, .. } if Entry::find_by_code(code).is_some() => Some(code),
        Message::Coded { arguments, .. } => arguments.iter().rev().find_map(|(_, cause)| catalogue_code(cause)),
        Message::Text(text) => {
            let line = text.lines().next()?;
            let mut suffixes = std::iter::successors(Some(line), |rest| Some(rest.split_once(": ")?.1)).take(DEPTH_MAX);
            suffixes.find_map(recognise)?.code()
        }
        _ => None,
    }
}

pub(crate) fn translate(language: Language, message: &Message) -> String {
    translate_nested(language, message, DEPTH_MAX)
}

fn translate_nested(language: Language, message: &Message, depth: usize) -> String {
    match message {
        Message::Coded { code, template, arguments } => {
            let texts: Vec<_> = arguments.iter().map(|(_, value)| translate_nested(language, value, depth)).collect();
            let values: Vec<(&str, &dyn Display)> =
                arguments.iter().zip(&texts).map(|((name, _), text)| (*name, text as _)).collect();
            Entry::find_by_code(code).map_or_else(|| fill(template, &values), |entry| entry.format(language, &values))
        }
        Message::Text(text) if depth > 0 => translate_text(language, text, depth - 1),
        other => other.to_string(),
    }
}

fn translate_text(language: Language, text: &str, depth: usize) -> String {
    let translate_part = |part: &str| translate_nested(language, &part.to_message(), depth);
    if let Some(message) = recognise(text) {
        translate_nested(language, &message, depth)
    } else if text.contains('\n') {
        text.split('\n').map(translate_part).collect::<Vec<_>>().join("\n")
    } else if let Some((location, cause)) = text.split_once(": ") {
        format!("{}: {}", translate_part(location), translate_part(cause))
    } else {
        text.to_owned()
    }
}

/// Recovers the code and arguments of a formatted English error.
fn recognise(text: &str) -> Option<Message> {
    let standard = if cfg!(windows) { standard_system_text(text) } else { None };
    let text = standard.as_deref().unwrap_or(text);
    PATTERNS.iter().find_map(|pattern| {
        let values = pattern.match_values(text)?;
        let arguments = pattern.names.iter().zip(values).map(|(name, value)| (*name, value.to_message())).collect();
        Some(Message::Coded { code: pattern.code, template: pattern.template, arguments })
    })
}

/// Replaces the text of an OS error with its standard text in [`SYSTEM`]. The error is matched by number, because
/// Windows uses different, localised messages.
fn standard_system_text(text: &str) -> Option<String> {
    let (description, number) = text.strip_suffix(')')?.rsplit_once("(os error ")?;
    if description.contains(": ") {
        return None;
    }
    let standard = match io::Error::from_raw_os_error(number.parse().ok()?).kind() {
        io::ErrorKind::NotFound => "No such file or directory",
        io::ErrorKind::PermissionDenied => "Permission denied",
        io::ErrorKind::AlreadyExists => "File exists",
        io::ErrorKind::StorageFull => "No space left on device",
        io::ErrorKind::ConnectionRefused => "Connection refused",
        io::ErrorKind::ConnectionReset => "Connection reset by peer",
        io::ErrorKind::TimedOut => "Connection timed out",
        io::ErrorKind::NetworkUnreachable => "Network is unreachable",
        _ => return None,
    };
    Some(format!("{standard} (os error {number})"))
}

/// An error's English message template, split at its placeholders so that formatted messages can be matched against it.
struct Pattern {
    code: &'static str,
    template: &'static str,
    /// The literal text before, between and after the placeholders.
    pieces: Vec<&'static str>,
    names: Vec<&'static str>,
}

/// The message patterns of all errors. Those with the most literal text come first, because they are the most specific.
static PATTERNS: LazyLock<Vec<Pattern>> = LazyLock::new(|| {
    let mut patterns: Vec<_> = CODES.iter().map(|(code, index)| Pattern::new(code, ENTRIES[*index].english)).collect();
    patterns.sort_by_key(|pattern| std::cmp::Reverse(pattern.pieces.iter().map(|piece| piece.len()).sum::<usize>()));
    patterns
});

impl Pattern {
    fn new(code: &'static str, template: &'static str) -> Self {
        let (pieces, names) = split(template);
        Self { code, template, pieces, names }
    }

    /// Returns the values of the placeholders if `text` matches this pattern.
    fn match_values<'a>(&self, text: &'a str) -> Option<Vec<&'a str>> {
        let [first, between @ ..] = &self.pieces[..] else { return None };
        // A translation may move a placeholder, so none may swallow other lines or a prefix such as `file:7: `.
        if text.contains('\n') && !self.template.contains('\n') {
            return None;
        }
        let mut rest = text.strip_prefix(first)?;
        let [between @ .., last] = between else { return rest.is_empty().then(Vec::new) };
        rest = rest.strip_suffix(last)?;
        let mut values = Vec::with_capacity(self.names.len());
        for piece in between {
            let (value, after) = rest.split_once(piece)?;
            values.push(value);
            rest = after;
        }
        values.push(rest);
        (!first.is_empty() || !values[0].contains(": ")).then_some(values)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOT_FOUND: &str = "No such file or directory (os error 2)";
    const NOT_FOUND_RU: &str = "нет такого файла или папки (код ошибки 2)";

    #[test]
    fn an_error_is_translated_by_its_code_whatever_its_english() {
        let arguments = vec![("number", "2".to_message())];
        let error = Message::Coded { code: "system.not_found", template: "reworded {number}", arguments };
        assert_eq!(Language::Ru.translate_error(&error), NOT_FOUND_RU);
        assert_eq!(error_code(&error), "system.not_found");
    }

    #[test]
    fn a_location_is_not_translated_and_has_the_code_of_its_cause() {
        let arguments = vec![("path", Message::Verbatim(NOT_FOUND.to_owned())), ("error", NOT_FOUND.to_message())];
        let error = Message::Coded { code: "test.file", template: "{path}: {error}", arguments };
        assert_eq!(Language::Ru.translate_error(&error), format!("{NOT_FOUND}: {NOT_FOUND_RU}"));
        assert_eq!(error_code(&error), "system.not_found");
    }

    #[test]
    fn formatted_text_is_recognised_line_by_line_and_unknown_text_is_kept() {
        let text = format!("a.toml: {NOT_FOUND}\nb.toml:1:1: expected `=`");
        assert_eq!(Language::Ru.translate_error(&text), format!("a.toml: {NOT_FOUND_RU}\nb.toml:1:1: expected `=`"));
        assert_eq!(error_code(&text), "system.not_found");
        assert_eq!(error_code("a.toml: expected `=`"), "other");
        assert_eq!(Language::Ky.translate_error("{path}: {error}"), "{path}: {error}");
        assert_eq!(Language::Ky.translate_error(&": ".repeat(100_000)).len(), 200_000);
    }

    #[test]
    fn a_placeholder_swallows_neither_a_prefix_nor_another_line() {
        assert_eq!(Pattern::new("test", "{0} is empty").match_values("a.toml:7: title is empty"), None);
        assert_eq!(Pattern::new("test", "no column {0}").match_values("no column 7\nno rows"), None);
    }

    #[test]
    fn a_pattern_matches_only_the_whole_text() {
        let pattern = Pattern::new("test", "leaf {leaf} is not in this ledger of size {size}");
        assert_eq!(pattern.match_values("leaf 7 is not in this ledger of size 5"), Some(vec!["7", "5"]));
        assert_eq!(pattern.match_values("leaf 7 is not in this ledger"), None);
        assert_eq!(Pattern::new("test", "{0} is not there").match_values("a b is not there"), Some(vec!["a b"]));
        assert_eq!(Pattern::new("test", "it differs").match_values("it differs here"), None);
    }
}
