//! Normalises typed names, which may differ in invisible characters, case or look-alike letters.

use super::labels::words;
use std::borrow::Cow;
use unicode_normalization::UnicodeNormalization as _;

/// Returns whether a character is invisible, like a soft hyphen. Exports and web pages leave these in cells, even
/// inside words.
fn is_invisible(letter: char) -> bool {
    !letter.is_whitespace()
        && (letter.is_control()
            || matches!(letter, '\u{ad}' | '\u{180e}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}' | '\u{feff}'))
}

fn is_blank(letter: char) -> bool {
    letter.is_whitespace() || is_invisible(letter)
}

/// Trims whitespace and invisible characters from both ends.
pub(super) fn trimmed(text: &str) -> &str {
    text.trim_matches(is_blank)
}

/// Joins each letter with its combining marks, as in `й` or `é`. macOS and some PDF files store them separately.
pub(super) fn compose_letters(text: &str) -> Cow<'_, str> {
    let is_plain = |letter: char| letter < '\u{300}' || ('Ѐ'..='ӿ').contains(&letter);
    if text.chars().all(is_plain) { Cow::Borrowed(text) } else { Cow::Owned(text.nfc().collect()) }
}

/// Replaces the full-width forms that East Asian keyboards type, such as `Ａ１`, with their ASCII characters.
#[must_use]
pub fn narrow_letters(text: &str) -> String {
    text.chars().map(narrow).collect()
}

fn narrow(letter: char) -> char {
    if ('！'..='～').contains(&letter) { char::from((u32::from(letter) - 0xfee0) as u8) } else { letter }
}

/// Removes invisible characters and collapses whitespace, including line breaks and narrow spaces, to single spaces.
#[must_use]
pub fn plain(text: &str) -> String {
    let text = compose_letters(text).replace(is_invisible, "");
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Returns a key that is equal for different spellings of one name, such as `011А` (Cyrillic) and `11a` (Latin).
///
/// It ignores case, width, whitespace, quotation marks and leading zeros, and treats look-alike letters as equal.
#[must_use]
pub fn same(name: &str) -> String {
    let mut text = String::with_capacity(name.len());
    let mut in_number = false;
    let name = compose_letters(name);
    let letters = name
        .chars()
        .map(narrow)
        .filter(|letter| !is_blank(*letter) && !matches!(letter, '"' | '\'' | '«' | '»' | '№' | '`'));
    let mut letters = letters.flat_map(char::to_lowercase).peekable();
    while let Some(letter) = letters.next() {
        let digit = letter.is_ascii_digit();
        // Drop leading zeros, but keep the last digit of a number.
        let lost = letter == '0' && !in_number && letters.peek().is_some_and(char::is_ascii_digit);
        if !lost {
            text.push(alike(letter));
            in_number = digit;
        }
    }
    text
}

/// Normalises a column name for comparison. Works like [`same`], but also ignores punctuation other than `*`, so
/// `Аты-жөнү`, `Аты жөнү:` and `аты_жөнү` compare equal.
///
/// Punctuation is kept in names with digits, because `1.1` is not `11`.
#[must_use]
pub fn same_heading(name: &str) -> String {
    let mut text = same(name);
    if !text.contains(|letter: char| letter.is_ascii_digit()) {
        text.retain(|letter| letter.is_alphanumeric() || letter == '*');
    }
    text
}

/// Maps a Cyrillic letter to its Latin look-alike, and every dash to a hyphen.
const fn alike(letter: char) -> char {
    match letter {
        'а' => 'a',
        'в' => 'b',
        'е' | 'ё' => 'e',
        'к' => 'k',
        'м' => 'm',
        'н' => 'h',
        'о' => 'o',
        'р' => 'p',
        'с' => 'c',
        'т' => 't',
        'у' | 'ү' => 'y',
        'х' => 'x',
        'і' => 'i',
        '\u{2010}'..='\u{2015}' | '−' => '-',
        other => other,
    }
}

/// Returns whether a text is a spreadsheet's error value, or the `####` of a column that is too narrow.
pub(super) fn is_error_value(text: &str) -> bool {
    let is_error = |rest: &str| {
        (rest.ends_with(['!', '?']) && !rest.contains(' '))
            || matches!(rest, "N/A" | "Н/Д" | "NV" | "N/D")
            || (rest.len() > 1 && rest.bytes().all(|byte| byte == b'#'))
    };
    let code = text.strip_prefix("Err:").or_else(|| text.strip_prefix("Ошибка:"));
    text.strip_prefix('#').is_some_and(is_error) || code.is_some_and(|code| code.parse::<u16>().is_ok())
}

/// Words that mark a totals row when they are the first or last word of a label.
const TOTALS: [&str; 10] =
    ["всего", "итого", "итог", "итоги", "жыйынтыгы", "бардыгы", "баардыгы", "total", "totals", "subtotal"];
/// Words that mark a totals row only if they are the cell's whole text, because ordinary names can also start with
/// them. For example, a school's name may start with "Жалпы" ("general").
const WHOLE_TOTALS: [&str; 7] = ["жалпы", "жалпысынан", "баары", "жыйынтык", "сумма", "sum", "grand total"];

/// Returns whether a cell labels a totals row, such as `Итого`, `Всего: 5`, `По округу № 1 всего`,
/// `Округ боюнча бардыгы`.
#[must_use]
pub fn is_total(text: &str) -> bool {
    let words = words(&plain(text));
    let (Some(first), Some(last)) = (words.first(), words.last()) else { return false };
    let is_total_word = |word: &String| TOTALS.contains(&word.as_str());
    // Kyrgyz puts the word after "боюнча" ("for"), and may then add what is being counted.
    let follows_for =
        |pair: &[String]| pair[0] == "боюнча" && (is_total_word(&pair[1]) || WHOLE_TOTALS.contains(&pair[1].as_str()));
    // In quotation marks the word is a name.
    let is_quoted = text.contains(['«', '"', '“']);
    is_total_word(first)
        || (is_total_word(last) && !is_quoted)
        || words.windows(2).any(follows_for)
        || WHOLE_TOTALS.contains(&words.join(" ").as_str())
}
