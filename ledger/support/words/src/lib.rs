//! Translates user-facing text into Kyrgyz and Russian.
//!
//! Translations are in `po/ky.po` and `po/ru.po`, which standard translation tools can edit. Errors are looked up by
//! their code, and other messages by their English text. A missing or fuzzy translation is shown in English, and the
//! `complete` test reports it.
//!
//! English is shown as written in the source code; `po/en.po` adds only error codes and plural forms. Programs compare
//! codes, so any text may be reworded.
//!
//! ```
//! use tamga_words::{Language, say};
//!
//! assert_eq!(Language::Ru.say("Constituency"), "Округ");
//! assert_eq!(say!(Language::Ru, "and {count} more", count = 7), "и ещё 7");
//! ```

mod accept_language;
#[cfg(feature = "arguments")]
pub mod arguments;
mod catalogue;
mod errors;
pub mod results;
pub mod spelling;
pub mod stations;

pub use errors::{SYSTEM, error_code};
pub use tamga_message::argument::require_station_name;
pub use tamga_message::template::{check, fill};
pub use tamga_message::{Message, ToMessage, message};

use catalogue::Entry;
use std::fmt::Display;

/// Translates a message into the given language, chooses its plural form and fills in its placeholders.
///
/// ```
/// # use tamga_words::{Language, say};
/// let path = "a.txt";
/// assert_eq!(say!(Language::En, "{path}: {bytes} bytes", path, bytes = 3 + 4), "a.txt: 7 bytes");
/// ```
///
/// A placeholder without a value, or a value without a placeholder, is a compile error. So is a number for `{station}`,
/// because people know a station by its code:
///
/// ```compile_fail,E0277
/// # use tamga_words::{Language, say};
/// say!(Language::En, "Station {station}", station = 7_u32);
/// ```
#[macro_export]
macro_rules! say {
    ($language:expr, $context:literal => $english:literal $(, $name:ident $(= $value:expr)?)* $(,)?) => {{
        const { $crate::check($english, &[$(stringify!($name)),*]) };
        $language.format($context, $english, &[$((stringify!($name), $crate::say!(@ $name $(= $value)?))),*])
    }};
    ($language:expr, $english:literal $(, $name:ident $(= $value:expr)?)* $(,)?) => {
        $crate::say!($language, "" => $english $(, $name $(= $value)?)*)
    };
    (@ $name:ident) => { $crate::say!(@ $name = $name) };
    (@ station = $value:expr) => { $crate::require_station_name(&$value) };
    (@ $name:ident = $value:expr) => { &$value };
}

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

impl Language {
    /// All languages.
    pub const ALL: [Self; 3] = [Self::Ky, Self::Ru, Self::En];

    /// Returns the language with this code, such as `ky`.
    #[must_use]
    pub fn from_code(code: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|language| language.code() == code)
    }

    /// Returns the code that options, URLs and `lang` attributes use.
    #[must_use]
    pub const fn code(self) -> &'static str {
        self.select("ky", "ru", "en")
    }

    /// Returns the language's name in that language.
    #[must_use]
    pub const fn name(self) -> &'static str {
        self.select("Кыргызча", "Русский", "English")
    }

    /// Selects the text for this language.
    #[must_use]
    pub const fn select<'a>(self, ky: &'a str, ru: &'a str, en: &'a str) -> &'a str {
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
        match Entry::find(context, english) {
            Some(entry) if matches!(self, Self::En) => Some(entry.english),
            Some(entry) => entry.text(self),
            None => None,
        }
    }

    /// Implements [`say!`], which also checks the placeholders at compile time.
    #[must_use]
    pub fn format(self, context: &str, english: &str, values: &[(&str, &dyn Display)]) -> String {
        Entry::find(context, english).map_or_else(|| fill(english, values), |entry| entry.format(self, values))
    }

    /// Formats hundredths of a percent as `36,90 %`, or `36.90 %` in English, with a non-breaking space.
    #[must_use]
    pub fn share(self, hundredths: u32) -> String {
        let point = self.select(",", ",", ".");
        format!("{}{point}{:02}\u{a0}%", hundredths / 100, hundredths % 100)
    }

    /// Translates an error and its causes. Text from other software is left unchanged.
    #[must_use]
    pub fn translate_error(self, error: &(impl ToMessage + ?Sized)) -> String {
        errors::translate(self, &error.to_message())
    }
}
