//! Earlier names of public items.

use crate::Language;

impl Language {
    #[doc(hidden)]
    #[must_use]
    pub const fn of<'a>(self, ky: &'a str, ru: &'a str, en: &'a str) -> &'a str {
        self.select(ky, ru, en)
    }

    #[doc(hidden)]
    #[must_use]
    pub fn fault(self, english: &str) -> String {
        if self == Self::En { english.to_owned() } else { self.translate_error(english) }
    }
}
