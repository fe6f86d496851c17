//! Compares the wording of a test's output with a reviewed file in the `snapshots` folder beside the test.
//!
//! A test starts with `let _snapshot = snapshot!();`. Everything that its thread then [`add`]s is compared when the
//! test ends. `INSTA_UPDATE=always` rewrites the files, so rewording a message edits no test. Assert exit codes and the
//! absence of secrets in the test itself, where an update cannot change them.

use std::cell::RefCell;
use std::fmt::Display;

const LOOPBACK: &str = "127.0.0.1:";
/// The shape of a log line's time. Only these times have microseconds.
const LOG_TIME: &str = "0000-00-00T00:00:00.000000Z";

thread_local! {
    static TEXT: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Starts the calling test's snapshot, and returns the guard that compares it when dropped.
#[macro_export]
macro_rules! snapshot {
    () => {
        $crate::snapshot::Snapshot::start(|text| {
            $crate::insta::with_settings!({ omit_expression => true }, { $crate::insta::assert_snapshot!(text) })
        })
    };
}

/// Compares the text that a test has added with its file, unless the test has already failed.
#[derive(Debug)]
#[must_use]
pub struct Snapshot {
    compare: fn(String),
}

impl Snapshot {
    /// Use [`snapshot!`](crate::snapshot!), which names the file after the test.
    pub fn start(compare: fn(String)) -> Self {
        assert!(TEXT.replace(Some(String::new())).is_none(), "a test has one snapshot");
        Self { compare }
    }
}

impl Drop for Snapshot {
    fn drop(&mut self) {
        let text = TEXT.take().unwrap_or_default();
        if !std::thread::panicking() {
            (self.compare)(mask(&text));
        }
    }
}

/// Adds a text to the running test's snapshot, under a heading that says what caused it.
#[track_caller]
pub fn add(heading: &str, text: impl Display) {
    let entry = format!("{heading}\n{text}");
    let lines: String = entry.lines().map(|line| format!("{}\n", line.trim_end())).collect();
    let is_added = TEXT.with_borrow_mut(|whole| whole.as_mut().map(|whole| *whole += &format!("{lines}\n")).is_some());
    assert!(is_added, "the test must start with `let _snapshot = snapshot!();`");
}

/// Replaces what differs between runs: temporary folders, loopback ports, the times of log lines, and digests.
fn mask(text: &str) -> String {
    let temporary = std::env::temp_dir().join(".tmp").display().to_string();
    let mut masked = String::new();
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        let word = length_while(rest, char::is_alphanumeric).max(first.len_utf8());
        let (length, replacement) = if let Some(name) = rest.strip_prefix(&temporary) {
            (temporary.len() + length_while(name, char::is_alphanumeric), "[folder]")
        } else if let Some(port) = rest.strip_prefix(LOOPBACK) {
            (LOOPBACK.len() + length_while(port, |letter| letter.is_ascii_digit()), "[address]")
        } else if starts_with_log_time(rest) {
            (LOG_TIME.len(), "[time]")
        } else if let Some(length) = digest_length(rest) {
            (length, "[digest]")
        } else {
            (word, &rest[..word])
        };
        masked += replacement;
        rest = &rest[length..];
    }
    masked
}

fn starts_with_log_time(text: &str) -> bool {
    text.chars()
        .take(LOG_TIME.len())
        .map(|letter| if letter.is_ascii_digit() { '0' } else { letter })
        .eq(LOG_TIME.chars())
}

/// Measures the digest that starts `text`: at least 16 hexadecimal digits, in one word or in groups of four.
fn digest_length(text: &str) -> Option<usize> {
    let digits = |text: &str| {
        let word = &text[..length_while(text, char::is_alphanumeric)];
        if word.chars().all(|letter| letter.is_ascii_hexdigit()) { word.len() } else { 0 }
    };
    let mut groups = 0;
    for word in text.split(' ').take_while(|word| digits(word) == 4) {
        groups += 1;
        if word.len() > 4 {
            break;
        }
    }
    if groups >= 4 { Some(groups * 5 - 1) } else { Some(digits(text)).filter(|length| *length >= 16) }
}

fn length_while(text: &str, belongs: fn(char) -> bool) -> usize {
    text.find(|letter| !belongs(letter)).unwrap_or(text.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folders_ports_and_digests_are_masked_but_figures_and_dates_are_kept() {
        let folder = tempfile::tempdir().unwrap();
        let text = format!("{}/a.key at 127.0.0.1:40123, id {}.", folder.path().display(), "0f".repeat(32));
        assert_eq!(mask(&text), "[folder]/a.key at [address], id [digest].");
        assert_eq!(mask("read 12ab 34cd 56ef 7890\n1234 aloud"), "read [digest]\n1234 aloud");
        assert_eq!(mask("2027-01-04T04:31:55.016639Z WARN"), "[time] WARN");
        let kept = "ПИН 10000000000001, stations 1001 1002, 2026-05-17T18:00:00.000Z, deadbeefdeadbeefs";
        assert_eq!(mask(kept), kept);
    }

    #[test]
    #[should_panic(expected = "must start with")]
    fn text_is_never_added_without_being_compared() {
        add("heading", "text");
    }
}
