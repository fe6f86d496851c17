//! Translates user-facing text into Kyrgyz and Russian.
//!
//! The English text in the code is the lookup key. Translations are in `po/ky.po` and `po/ru.po`, which standard
//! translation tools can edit. An untranslated message is shown in English, and the `complete` test reports it.
//!
//! ```
//! use tamga_words::{Language, say};
//!
//! let (size, language) = (7, Language::Ru);
//! assert_eq!(language.say("What was signed:"), "Что подписано:");
//! assert_eq!(say!(Language::En, "checkpoint of {size} entries", size), "checkpoint of 7 entries");
//! assert_ne!(say!(language, "checkpoint of {size} entries", size), "");
//! ```

#[cfg(feature = "arguments")]
pub mod arguments;
mod fault;
mod places;
pub mod results;

pub use fault::SYSTEM;
pub use places::{check, fill};

/// A supported language.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Language {
    /// Kyrgyz.
    Ky,
    /// Russian.
    Ru,
    /// English.
    En,
}

/// A message and its translations. An empty translation is missing.
struct Entry {
    context: &'static str,
    english: &'static str,
    ky: &'static str,
    ru: &'static str,
}

/// The translation table, sorted by context and English text. `build.rs` generates it from `po/`.
static TABLE: &[Entry] = include!(concat!(env!("OUT_DIR"), "/table.rs"));

impl Language {
    /// All languages.
    pub const ALL: [Self; 3] = [Self::Ky, Self::Ru, Self::En];

    /// Selects the text for this language.
    #[must_use]
    pub const fn of<'a>(self, ky: &'a str, ru: &'a str, en: &'a str) -> &'a str {
        match self {
            Self::Ky => ky,
            Self::Ru => ru,
            Self::En => en,
        }
    }

    /// Translates an English text, or returns it unchanged if it has no translation.
    #[must_use]
    pub const fn say(self, english: &str) -> &str {
        self.say_as("", english)
    }

    /// Translates an English text that has several meanings, using `context` to choose between them.
    #[must_use]
    pub const fn say_as<'a>(self, context: &str, english: &'a str) -> &'a str {
        match self.translated(context, english) {
            Some(text) => text,
            None => english,
        }
    }

    /// Looks up a translation. Returns `None` if there is none for this language.
    #[must_use]
    pub const fn translated(self, context: &str, english: &str) -> Option<&'static str> {
        let mut from = 0;
        let mut to = TABLE.len();
        while from < to {
            let middle = usize::midpoint(from, to);
            let entry = &TABLE[middle];
            match order(entry.context, context, order(entry.english, english, 0)) {
                0 => {
                    let text = self.of(entry.ky, entry.ru, entry.english);
                    return if text.is_empty() { None } else { Some(text) };
                }
                1 => to = middle,
                _ => from = middle + 1,
            }
        }
        None
    }

    /// Formats hundredths of a percent as `36,90 %`, or `36.90 %` in English, with a non-breaking space.
    #[must_use]
    pub fn share(self, hundredths: u32) -> String {
        let point = self.of(",", ",", ".");
        format!("{}{point}{:02}\u{a0}%", hundredths / 100, hundredths % 100)
    }

    /// Translates an English error message by matching it against the messages with context `error`. Unrecognised
    /// parts, such as names and most operating system messages, are left unchanged.
    #[must_use]
    pub fn fault(self, english: &str) -> String {
        fault::translate(self, english)
    }
}

/// Compares two strings bytewise, returning -1 if `left` sorts first, 1 if it sorts last, and `equal` if they are the
/// same. `Ord` is not available in const functions.
const fn order(left: &str, right: &str, equal: i8) -> i8 {
    let left = left.as_bytes();
    let right = right.as_bytes();
    let mut at = 0;
    while at < left.len() && at < right.len() {
        if left[at] != right[at] {
            return if left[at] < right[at] { -1 } else { 1 };
        }
        at += 1;
    }
    if left.len() == right.len() {
        equal
    } else if left.len() < right.len() {
        -1
    } else {
        1
    }
}
