//! Texts with named placeholders, such as `written to {file}`.

use std::fmt::{Display, Write as _};

/// Finds the next placeholder at or after byte `at`, and returns the start and end of its name.
const fn next_placeholder(text: &[u8], mut at: usize) -> Option<(usize, usize)> {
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

/// Checks that a template's placeholders are exactly `names`.
///
/// # Panics
/// If they differ. In a const context, this is a compile error.
pub const fn check(template: &str, names: &[&str]) {
    let text = template.as_bytes();
    let mut at = 0;
    let mut used = 0_u64;
    while let Some((from, to)) = next_placeholder(text, at) {
        let mut name = 0;
        while name < names.len() && !range_equals(text, from, to, names[name].as_bytes()) {
            name += 1;
        }
        assert!(name < names.len(), "a placeholder has no value");
        used |= 1 << name;
        at = to;
    }
    assert!(used.count_ones() as usize == names.len(), "a value has no placeholder");
}

const fn range_equals(text: &[u8], from: usize, to: usize, name: &[u8]) -> bool {
    let mut at = 0;
    while at < name.len() && from + at < to && text[from + at] == name[at] {
        at += 1;
    }
    at == name.len() && from + at == to
}

/// Fills in a template's placeholders. A placeholder without a value is left as it is.
#[must_use]
pub fn fill(template: &str, values: &[(&str, &dyn Display)]) -> String {
    let mut filled = String::with_capacity(template.len() + 16 * values.len());
    let mut copied = 0;
    let mut at = 0;
    while let Some((from, to)) = next_placeholder(template.as_bytes(), at) {
        if let Some((_, value)) = values.iter().find(|(name, _)| *name == &template[from..to]) {
            filled.push_str(&template[copied..from - 1]);
            let _ = write!(filled, "{value}");
            copied = to + 1;
        }
        at = to;
    }
    filled + &template[copied..]
}

/// Splits a template into its literal pieces and its placeholder names. There is one more piece than there are names.
#[must_use]
pub fn split(template: &str) -> (Vec<&str>, Vec<&str>) {
    let mut pieces = Vec::new();
    let mut names = Vec::new();
    let mut at = 0;
    while let Some((from, to)) = next_placeholder(template.as_bytes(), at) {
        pieces.push(&template[at..from - 1]);
        names.push(&template[from..to]);
        at = to + 1;
    }
    pieces.push(&template[at..]);
    (pieces, names)
}
