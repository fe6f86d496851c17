//! The spellings of a station's code or number: `УИК № 1012`, `1012-участок`, `01012` and `1012.0` are all `1012`.

use crate::spelling::{is_one_of, same, trimmed, words};

/// Number signs and ordinal suffixes that may accompany any number, as in `No 5`, `5-й` or `5th`.
pub const NEUTRAL: &[&str] =
    &["no", "n", "nr", "number", "номер*", "й", "ый", "ой", "ий", "е", "чи", "чү", "чы", "чу", "th", "st", "nd", "rd"];
/// Words that may accompany the name of a station or a commission.
pub const ELECTORAL: &[&str] = &["избирательн*", "шайлоо", "electoral", "polling", "комисси*", "commission"];
/// Words for a polling station.
pub const STATION: &[&str] = &["уик", "шук", "ушк", "уч", "участ*", "uik", "pec", "station", "precinct"];

/// Returns a key that is equal for all spellings of a station's code or number, or of its district.
#[must_use]
pub fn station_key(text: &str) -> String {
    let text = trimmed(text);
    if is_number(text) {
        return same(text);
    }
    let code = find_labelled_number(text).unwrap_or_else(|| strip_label(text));
    // Three zeros may be thousands, and stations 1.100 and 1100 may be different ones.
    let is_zero = |decimals: &str| decimals.len() != 3 && decimals.bytes().all(|digit| digit == b'0');
    match code.split_once(['.', ',']) {
        Some((whole, decimals)) if is_number(whole) && is_zero(decimals) => same(whole),
        _ => same(code),
    }
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|digit| digit.is_ascii_digit())
}

fn is_label_word(word: &str) -> bool {
    [NEUTRAL, ELECTORAL, STATION].iter().any(|list| is_one_of(word, list))
}

/// Returns the only number in a text whose words all belong to a label, as in `No 5` or `5-й участок`.
fn find_labelled_number(text: &str) -> Option<&str> {
    let (before, rest) = text.split_at(text.find(|sign: char| sign.is_ascii_digit())?);
    let (number, after) = rest.split_at(rest.find(|sign: char| !sign.is_ascii_digit()).unwrap_or(rest.len()));
    // Without a word, most signs are part of the code, as in `-5` or `+1`.
    let is_label = |part: &str, signs: &str| match words(part) {
        words if words.is_empty() => part.chars().all(|sign| sign.is_whitespace() || signs.contains(sign)),
        words => words.iter().all(|word| is_label_word(word)),
    };
    let is_alone = !after.starts_with(char::is_alphabetic)
        && !after.contains(|sign: char| sign.is_ascii_digit())
        && !text.contains(['/', '?']);
    (is_alone && is_label(before, "№#'") && is_label(after, ".)*¹²³⁴⁵⁶⁷⁸⁹")).then_some(number)
}

/// Removes the label before any other code, as in `УИК № 12А`. The label must have a word for a station.
fn strip_label(text: &str) -> &str {
    let mut rest = text;
    let mut names_station = false;
    loop {
        let code = rest.trim_start_matches(|sign: char| !sign.is_alphanumeric());
        let (word, after) = code.split_at(code.find(|sign: char| !sign.is_alphabetic()).unwrap_or(code.len()));
        let word = word.to_lowercase();
        if after.is_empty() || after.starts_with('/') || !is_label_word(&word) {
            return if names_station { code } else { text };
        }
        names_station |= is_one_of(&word, STATION);
        rest = after;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spellings_of_one_code_have_one_key() {
        for text in ["01012", "1012.0", "1 012", "1012.", "№1012 УШК", "УИК № 1012", "1012-й участок", "No 1012"]
        {
            assert_eq!(station_key(text), "1012", "{text}");
        }
        assert_eq!(station_key("Участок № 012А"), station_key("12a"));
        assert_eq!(station_key("УИК № North"), "north");
    }

    #[test]
    fn other_codes_keep_their_own_keys() {
        for text in ["5А", "-5", "+5", "N/5", "5?", "5.5", "5.000", "Округ № 5", "Школа 5"] {
            assert_ne!(station_key(text), "5", "{text}");
        }
    }
}
