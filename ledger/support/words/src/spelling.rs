//! Normalises typed names, which may differ in invisible characters, case or look-alike letters.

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
#[must_use]
pub fn trimmed(text: &str) -> &str {
    text.trim_matches(is_blank)
}

/// Joins each letter with its combining marks, as in `й` or `é`. macOS and some PDF files store them separately.
#[must_use]
pub fn compose_letters(text: &str) -> Cow<'_, str> {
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

/// Splits a text into lower-case words, dropping digits and punctuation.
#[must_use]
pub fn words(text: &str) -> Vec<String> {
    let text = compose_letters(text);
    text.split(|letter: char| !letter.is_alphabetic()).filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

/// Returns whether a lower-case word is in the list. A trailing `*` in a list entry is a wildcard for the rest of the
/// word.
#[must_use]
pub fn is_one_of(word: &str, list: &[&str]) -> bool {
    list.iter().any(|entry| entry.strip_suffix('*').map_or(word == *entry, |stem| word.starts_with(stem)))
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

/// Returns whether `text` looks as if it was decoded with the wrong code page, such as `РњРёСЃР°Р»` for `Мисал`.
#[must_use]
pub fn is_garbled(text: &str) -> bool {
    // What Windows-1251 makes of the second byte of a Cyrillic letter in UTF-8.
    const SECOND_BYTES: &str = "ЂЃ‚ѓ„…†‡€‰Љ‹ЊЌЋЏђ‘’“”•–—™љ›њќћџЎўЈ¤Ґ¦§Ё©Є«¬®Ї°±Ііґµ¶·ё№є»јЅѕї";
    let letters: Vec<char> = text.chars().collect();
    let is_split_letter = |pair: &&[char]| match pair {
        ['Р' | 'С' | 'Т' | 'У', second] => SECOND_BYTES.contains(*second),
        ['Ð' | 'Ñ', second] => !second.is_ascii(),
        _ => false,
    };
    let is_accented = |letter: &char| ('\u{c0}'..='\u{ff}').contains(letter);
    letters.windows(2).filter(is_split_letter).count() >= 3 || letters.windows(4).any(|run| run.iter().all(is_accented))
}

/// Returns whether `text` contains any of the letters that legacy Kyrgyz fonts substitute for `ң`, `ү` and `ө`.
#[must_use]
pub fn has_old_font_letters(text: &str) -> bool {
    text.contains(['ў', 'Ў', 'ї', 'Ї', 'є', 'Є', 'њ', 'Њ', 'ђ', 'Ђ', 'ѓ', 'Ѓ', 'ќ', 'Ќ'])
}
