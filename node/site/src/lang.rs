//! How the site chooses a language, and how each language formats numbers, percentages and times.

use http::{HeaderMap, header};
use maud::{Html, html};
use tamga_labels::zone::Zone;
use tamga_ledger::kinds::Title;
use tamga_ledger::tally::Coverage;
use tamga_platform::calendar::iso_utc;
use tamga_words::Language;

/// Picks the best match for `Accept-Language` (RFC 9110 §12.5.4), defaulting to Kyrgyz, the state language.
pub fn accepted_language(headers: &HeaderMap) -> Language {
    let wanted = headers.get(header::ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    Language::from_accept_language(wanted).unwrap_or(Language::Ky)
}

/// Formats values for the site's pages.
pub(crate) trait SiteFormat {
    /// Selects this language's version of a title from the ledger.
    fn title(self, title: &Title) -> &str;

    /// Formats a number as `1 584 446`, or `1,584,446` in English.
    fn number(self, number: u64) -> String;

    /// Formats `to - from` with its sign.
    fn difference(self, from: u64, to: u64) -> String;

    /// Formats a percentage that is given in hundredths, or a dash if there is none.
    fn share_or_dash(self, hundredths: Option<u32>) -> String;

    /// Formats how many of the expected units or stations have reported, as in `12 / 40`.
    fn coverage(self, coverage: Coverage) -> String;

    /// Renders a time in `zone`, with a machine-readable UTC attribute.
    fn time(self, zone: Zone, ms: u64) -> Html;

    /// Converts an ISO date such as `2025-12-05` to this language's date format.
    fn date(self, date: &str) -> String;
}

impl SiteFormat for Language {
    fn title(self, title: &Title) -> &str {
        self.select(&title.ky, &title.ru, &title.en)
    }

    fn number(self, number: u64) -> String {
        tamga_labels::number(number, self)
    }

    fn difference(self, from: u64, to: u64) -> String {
        match to.cmp(&from) {
            std::cmp::Ordering::Less => format!("−{}", self.number(from - to)),
            std::cmp::Ordering::Equal => "0".to_owned(),
            std::cmp::Ordering::Greater => format!("+{}", self.number(to - from)),
        }
    }

    fn share_or_dash(self, hundredths: Option<u32>) -> String {
        hundredths.map_or_else(|| "–".to_owned(), |hundredths| self.share(hundredths))
    }

    fn coverage(self, coverage: Coverage) -> String {
        format!("{}\u{a0}/\u{a0}{}", self.number(coverage.n.into()), self.number(coverage.of.into()))
    }

    fn time(self, zone: Zone, ms: u64) -> Html {
        let local = zone.local(ms);
        let time = local.hour_minute_second();
        html! { time datetime=(iso_utc(ms)) { (self.date(local.date())) " " (time) } }
    }

    fn date(self, date: &str) -> String {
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

    fn chosen(value: &'static str) -> Language {
        let mut headers = HeaderMap::new();
        headers.insert(header::ACCEPT_LANGUAGE, HeaderValue::from_static(value));
        accepted_language(&headers)
    }

    #[test]
    fn language_is_chosen_from_the_accept_language_header() {
        assert_eq!(chosen("ru-RU,ru;q=0.9,en;q=0.8"), Language::Ru);
        assert_eq!(chosen("de, en;q=0.5, ky;q=0.7"), Language::Ky);
        assert_eq!(chosen("en;q=0.2,ru;q=0"), Language::En);
        assert_eq!(chosen("de"), Language::Ky);
        assert_eq!(chosen(";;q=x,,q=9;ru;q=1.0000"), Language::Ky);
        assert_eq!(accepted_language(&HeaderMap::new()), Language::Ky);
    }

    #[test]
    fn numbers_are_formatted_for_each_language() {
        assert_eq!(Language::Ru.number(1_584_446), "1\u{a0}584\u{a0}446");
        assert_eq!(Language::En.number(999), "999");
        assert_eq!(Language::En.number(1_000), "1,000");
        assert_eq!(Language::Ky.share_or_dash(Some(3_333)), "33,33\u{a0}%");
        assert_eq!(Language::En.share_or_dash(None), "–");
        assert_eq!(Language::En.difference(7, 5), "−2");
        assert_eq!(
            Language::Ru.time(Zone::default(), 1_764_512_100_000).into_string(),
            r#"<time datetime="2025-11-30T14:15:00.000Z">30.11.2025 20:15:00</time>"#
        );
    }
}
