//! The site's three languages, and how each formats numbers, percentages and times.

use http::{HeaderMap, header};
use maud::{Markup, html};
use tamga_ledger::kinds::Title;
use tamga_ledger::tally::{Coverage, share};
use tamga_words::Language;

use tamga_labels::zone::Zone;
use tamga_platform::calendar::iso_utc;

/// A language of the site.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lang {
    /// Kyrgyz, the state language; the default.
    Ky,
    /// Russian.
    Ru,
    /// English.
    En,
}

impl Lang {
    /// All supported languages.
    pub const ALL: [Self; 3] = [Self::Ky, Self::Ru, Self::En];

    /// Returns the language code used in URLs and `lang` attributes.
    pub const fn code(self) -> &'static str {
        match self {
            Self::Ky => "ky",
            Self::Ru => "ru",
            Self::En => "en",
        }
    }

    /// Returns the language's name in that language.
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Ky => "Кыргызча",
            Self::Ru => "Русский",
            Self::En => "English",
        }
    }

    /// Returns the language with this code.
    pub fn parse(code: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|lang| lang.code() == code)
    }

    /// Picks the best match for `Accept-Language` (RFC 9110 §12.5.4), defaulting to Kyrgyz.
    pub fn accepted(headers: &HeaderMap) -> Self {
        let wanted = headers.get(header::ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let preferred = Language::from_accept_language(wanted);
        Self::ALL.into_iter().find(|lang| Some(lang.language()) == preferred).unwrap_or(Self::Ky)
    }

    /// Translates an English text into this language.
    pub(super) const fn say(self, english: &str) -> &str {
        self.language().say(english)
    }

    /// Like [`say`](Self::say), for an English text that has several meanings.
    pub(super) const fn say_as<'a>(self, context: &str, english: &'a str) -> &'a str {
        self.language().say_as(context, english)
    }

    /// Converts to the `Language` type that all Tamga programs share.
    #[must_use]
    pub const fn language(self) -> Language {
        match self {
            Self::Ky => Language::Ky,
            Self::Ru => Language::Ru,
            Self::En => Language::En,
        }
    }

    /// Selects this language's version of a title from the ledger.
    pub(super) fn title(self, title: &Title) -> &str {
        match self {
            Self::Ky => &title.ky,
            Self::Ru => &title.ru,
            Self::En => &title.en,
        }
    }

    /// Formats a number as `1 584 446`, or `1,584,446` in English.
    pub(super) fn number(self, number: u64) -> String {
        tamga_labels::number(number, self.language())
    }

    /// Formats `to - from` with its sign.
    pub(super) fn difference(self, from: u64, to: u64) -> String {
        match to.cmp(&from) {
            std::cmp::Ordering::Less => format!("−{}", self.number(from - to)),
            std::cmp::Ordering::Equal => "0".to_owned(),
            std::cmp::Ordering::Greater => format!("+{}", self.number(to - from)),
        }
    }

    /// Formats hundredths of a per cent as `36,90 %`, or `36.90 %` in English.
    pub(super) fn hundredths(self, hundredths: u32) -> String {
        self.language().share(hundredths)
    }

    /// Formats a percentage, or a dash if it is undefined or would exceed 100%.
    pub(super) fn share(self, part: u64, whole: u64) -> String {
        share(part, whole).map_or_else(|_| "–".to_owned(), |hundredths| self.hundredths(hundredths))
    }

    /// Formats how many of the expected units or stations have reported, as in `12 / 40`.
    pub(super) fn coverage(self, coverage: Coverage) -> String {
        format!("{}\u{a0}/\u{a0}{}", self.number(coverage.n.into()), self.number(coverage.of.into()))
    }

    /// Renders a time in `zone`, with a machine-readable UTC attribute.
    pub(super) fn time(self, zone: Zone, ms: u64) -> Markup {
        let local = zone.local(ms);
        let time = local.hour_minute_second();
        html! { time datetime=(iso_utc(ms)) { (self.date(local.date())) " " (time) } }
    }

    /// Converts an ISO date such as `2025-12-05` to this language's date format.
    pub(super) fn date(self, date: &str) -> String {
        if self == Self::En {
            return date.to_owned();
        }
        let mut dotted = String::with_capacity(date.len() + 1);
        dotted.extend(date.rsplit('-').flat_map(|part| [part, "."]));
        dotted.pop();
        dotted
    }
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;

    fn chosen(value: &'static str) -> Lang {
        let mut headers = HeaderMap::new();
        headers.insert(header::ACCEPT_LANGUAGE, HeaderValue::from_static(value));
        Lang::accepted(&headers)
    }

    #[test]
    fn language_is_chosen_from_the_accept_language_header() {
        assert_eq!(chosen("ru-RU,ru;q=0.9,en;q=0.8"), Lang::Ru);
        assert_eq!(chosen("de, en;q=0.5, ky;q=0.7"), Lang::Ky);
        assert_eq!(chosen("en;q=0.2,ru;q=0"), Lang::En);
        assert_eq!(chosen("de"), Lang::Ky);
        assert_eq!(chosen(";;q=x,,q=9;ru;q=1.0000"), Lang::Ky);
        assert_eq!(Lang::accepted(&HeaderMap::new()), Lang::Ky);
    }

    #[test]
    fn numbers_are_formatted_for_each_language() {
        assert_eq!(Lang::Ru.number(1_584_446), "1\u{a0}584\u{a0}446");
        assert_eq!(Lang::En.number(999), "999");
        assert_eq!(Lang::En.number(1_000), "1,000");
        assert_eq!(Lang::Ky.share(1, 3), "33,33\u{a0}%");
        assert_eq!(Lang::En.share(3, 2), "–", "never above 100 %");
        assert_eq!(Lang::En.difference(7, 5), "−2");
        assert_eq!(
            Lang::Ru.time(Zone::default(), 1_764_512_100_000).into_string(),
            r#"<time datetime="2025-11-30T14:15:00.000Z">30.11.2025 20:15:00</time>"#
        );
    }
}
