//! Messages with named placeholders, such as `written to {file}`.

use std::fmt::{Display, Write as _};

/// Translates a message into the given language and fills in its placeholders.
///
/// ```
/// # use tamga_words::{Language, say};
/// let path = "a.txt";
/// assert_eq!(say!(Language::En, "{path}: {bytes} bytes", path, bytes = 3 + 4), "a.txt: 7 bytes");
/// ```
///
/// A placeholder without a value, or a value without a placeholder, is a compile error.
#[macro_export]
macro_rules! say {
    ($language:expr, $context:literal => $english:literal $(, $name:ident $(= $value:expr)?)* $(,)?) => {{
        const { $crate::check($english, &[$(stringify!($name)),*]) };
        $crate::fill($language.say_as($context, $english), &[$((stringify!($name), $crate::say!(@ $name $(= $value)?))),*])
    }};
    ($language:expr, $english:literal $(, $name:ident $(= $value:expr)?)* $(,)?) => {{
        const { $crate::check($english, &[$(stringify!($name)),*]) };
        $crate::fill($language.say($english), &[$((stringify!($name), $crate::say!(@ $name $(= $value)?))),*])
    }};
    (@ $name:ident) => { &$name };
    (@ $name:ident = $value:expr) => { &$value };
}

/// Finds the next placeholder at or after byte `at`, and returns the start and end of its name.
const fn next(text: &[u8], mut at: usize) -> Option<(usize, usize)> {
    while at < text.len() {
        if text[at] == b'{' {
            let mut end = at + 1;
            while end < text.len() && (text[end].is_ascii_alphanumeric() || text[end] == b'_') {
                end += 1;
            }
            if end > at + 1 && end < text.len() && text[end] == b'}' {
                return Some((at + 1, end));
            }
        }
        at += 1;
    }
    None
}

/// Checks that a message's placeholders are exactly `names`. In a const context, a mismatch is a compile error.
pub const fn check(english: &str, names: &[&str]) {
    let text = english.as_bytes();
    let mut at = 0;
    let mut used = 0_u64;
    while let Some((from, to)) = next(text, at) {
        let mut name = 0;
        while name < names.len() && !is(text, from, to, names[name].as_bytes()) {
            name += 1;
        }
        assert!(name < names.len(), "a place of this sentence has no value");
        used |= 1 << name;
        at = to;
    }
    assert!(used.count_ones() as usize == names.len(), "a value has no place in this sentence");
}

const fn is(text: &[u8], from: usize, to: usize, name: &[u8]) -> bool {
    let mut at = 0;
    while at < name.len() && from + at < to && text[from + at] == name[at] {
        at += 1;
    }
    at == name.len() && from + at == to
}

/// Fills in a message's placeholders. [`say!`](crate::say) also checks that no value is missing.
#[must_use]
pub fn fill(sentence: &str, values: &[(&str, &dyn Display)]) -> String {
    let mut filled = String::with_capacity(sentence.len() + 16 * values.len());
    let mut done = 0;
    let mut at = 0;
    while let Some((from, to)) = next(sentence.as_bytes(), at) {
        if let Some((_, value)) = values.iter().find(|(name, _)| *name == &sentence[from..to]) {
            filled.push_str(&sentence[done..from - 1]);
            let _ = write!(filled, "{value}");
            done = to + 1;
        }
        at = to;
    }
    filled + &sentence[done..]
}

/// Splits a message into its literal pieces and its placeholder names.
pub(crate) fn split(sentence: &str) -> (Vec<&str>, Vec<&str>) {
    let mut pieces = Vec::new();
    let mut names = Vec::new();
    let mut done = 0;
    let mut at = 0;
    while let Some((from, to)) = next(sentence.as_bytes(), at) {
        pieces.push(&sentence[done..from - 1]);
        names.push(&sentence[from..to]);
        (done, at) = (to + 1, to);
    }
    pieces.push(&sentence[done..]);
    (pieces, names)
}
