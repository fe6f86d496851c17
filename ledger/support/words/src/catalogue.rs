//! The tables that `build.rs` generates from the PO files, and the choice of a plural form.

use crate::Language;
use std::fmt::Display;

include!("../slots.rs");

/// A message and its translations.
pub(crate) struct Entry {
    pub(crate) context: &'static str,
    /// The message's English text, as written in the source code.
    pub(crate) english: &'static str,
    /// The placeholder whose value selects the plural form, or empty if there is none.
    count: &'static str,
    /// The plural forms for each language, in the order of [`Language::ALL`]. The list is empty for a language without
    /// a translation.
    forms: [&'static [&'static str]; 3],
}

/// All messages, sorted by context and English text.
pub(crate) static ENTRIES: &[Entry] = include!(concat!(env!("OUT_DIR"), "/entries.rs"));

/// A hash table of indexes into [`ENTRIES`], with linear probing. A page of the site looks up about a hundred texts.
static SLOTS: [u16; SLOT_COUNT] = include!(concat!(env!("OUT_DIR"), "/slots.rs"));

/// The error codes in sorted order, each with its index in [`ENTRIES`].
pub(crate) static CODES: &[(&str, usize)] = include!(concat!(env!("OUT_DIR"), "/codes.rs"));

impl Entry {
    pub(crate) const fn find(context: &str, english: &str) -> Option<&'static Self> {
        let mut slot = first_slot(english);
        while SLOTS[slot] != EMPTY_SLOT {
            let entry = &ENTRIES[SLOTS[slot] as usize];
            if are_equal(entry.english, english) && are_equal(entry.context, context) {
                return Some(entry);
            }
            slot = (slot + 1) % SLOT_COUNT;
        }
        None
    }

    pub(crate) fn find_by_code(code: &str) -> Option<&'static Self> {
        let found = CODES.binary_search_by_key(&code, |(code, _)| code).ok()?;
        Some(&ENTRIES[CODES[found].1])
    }

    /// Returns the translation (its last plural form, if it has several), or `None` if it is missing.
    pub(crate) const fn text(&self, language: Language) -> Option<&'static str> {
        match (self.forms[language as usize].last(), language) {
            (Some(text), _) => Some(text),
            (None, Language::En) => Some(self.english),
            (None, _) => None,
        }
    }

    /// Selects the plural form for `values` and fills in its placeholders. A missing translation falls back to English.
    pub(crate) fn format(&self, language: Language, values: &[(&str, &dyn Display)]) -> String {
        let language = if self.text(language).is_some() { language } else { Language::En };
        let forms = self.forms[language as usize];
        let count = values.iter().find(|(name, _)| *name == self.count).and_then(|(_, value)| parse_count(value));
        let form = count.and_then(|count| forms.get(plural_form(language, count))).or(forms.last());
        crate::fill(form.unwrap_or(&self.english), values)
    }
}

/// Parses a formatted count, which may use spaces as thousands separators.
fn parse_count(value: &dyn Display) -> Option<u64> {
    value.to_string().replace(char::is_whitespace, "").parse().ok()
}

/// Returns the index of the plural form for `count`, as in the `Plural-Forms` header of the language's PO file.
const fn plural_form(language: Language, count: u64) -> usize {
    match language {
        // Kyrgyz nouns do not change after a number.
        Language::Ky => 0,
        Language::En => (count != 1) as usize,
        Language::Ru => match (count % 10, count % 100) {
            (_, 11..=14) => 2,
            (1, _) => 0,
            (2..=4, _) => 1,
            _ => 2,
        },
    }
}

/// Compares two strings bytewise, because `==` is not available in const functions.
const fn are_equal(left: &str, right: &str) -> bool {
    let left = left.as_bytes();
    let right = right.as_bytes();
    if left.len() != right.len() {
        return false;
    }
    let mut at = 0;
    while at < left.len() && left[at] == right[at] {
        at += 1;
    }
    at == left.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    const VOTES: Entry = Entry {
        context: "",
        english: "{n} votes",
        count: "n",
        forms: [&[], &["{n} голос", "{n} голоса", "{n} голосов"], &["{n} vote", "{n} votes"]],
    };

    #[test]
    fn every_message_is_found_by_its_own_context_and_text_only() {
        for entry in ENTRIES {
            assert!(Entry::find(entry.context, entry.english).is_some_and(|found| std::ptr::eq(found, entry)));
            assert!(Entry::find("no such context", entry.english).is_none());
            assert!(Entry::find(entry.context, &format!("{}\0", entry.english)).is_none());
        }
    }

    #[test]
    fn the_count_selects_the_plural_form() {
        for expected in
            ["0 голосов", "1 голос", "4 голоса", "11 голосов", "22 голоса", "112 голосов", "2\u{a0}121 голос"]
        {
            let (count, _) = expected.rsplit_once(' ').unwrap();
            assert_eq!(VOTES.format(Language::Ru, &[("n", &count)]), expected);
        }
        assert_eq!(VOTES.format(Language::En, &[("n", &1)]), "1 vote");
        assert_eq!(VOTES.format(Language::En, &[("n", &21)]), "21 votes");
        assert_eq!(VOTES.format(Language::Ru, &[("n", &"?")]), "? голосов");
    }

    #[test]
    fn a_missing_translation_falls_back_to_english_with_its_plurals() {
        assert_eq!(VOTES.format(Language::Ky, &[("n", &1)]), "1 vote");
    }
}
