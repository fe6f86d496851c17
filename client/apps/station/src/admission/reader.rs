//! Finds the personal number in what a clerk or a document reader has typed.
//!
//! | input | the number |
//! |---|---|
//! | 14 digits, grouped or not | those digits |
//! | an ID card's three machine-readable lines (ICAO 9303, size TD1) | at the place that the desk's settings name |
//! | a passport's two lines (size TD3) | the personal number field |
//! | several fields, such as a name and a number | the only field of 14 digits |
//!
//! A reader may add a short prefix or suffix to any of these.

use super::{Admission, DeskAnswer};
use crate::context::DeskError;
use crate::storage::Equipment;
use std::ops::Range;
use tamga_author::registry::PersonalNumber;
use tamga_platform::calendar::BishkekTime;
use zeroize::Zeroizing;

/// The place of the personal number on an ID card, unless the settings name another. It is the start of the first
/// line's optional data, and is not taken from an official layout.
pub(crate) const USUAL_NUMBER_PLACE: &str = "1:16-29";
const INPUT_BYTES_MAX: usize = 1_024;
const NUMBER_DIGITS: usize = 14;
/// The most that a reader may add around a document's lines. More could be a part of another scan.
const AFFIX_BYTES_MAX: usize = 16;
/// The most letters that may touch a bare number. More could be the start of a document's first line.
const AFFIX_LETTERS_MAX: usize = 4;
const CARD_LINE: usize = 30;
const PASSPORT_LINE: usize = 44;
/// The parts of an ID card that its last check digit covers.
const CARD_CHECKED: [Range<usize>; 4] = [5..30, 30..37, 38..45, 48..59];
/// The parts of a passport that its last check digit covers.
const PASSPORT_CHECKED: [Range<usize>; 3] = [44..54, 57..64, 65..87];
const PASSPORT_NUMBER: Range<usize> = 72..86;
/// The letters that a reader types on a Russian or Kyrgyz keyboard layout, in the order of `LATIN_KEYS`.
const CYRILLIC_KEYS: &str = "ЙЦУКЕНГШЩЗФЫВАПРОЛДЯЧСМИТЬБ";
const LATIN_KEYS: &str = "QWERTYUIOPASDFGHJKLZXCVBNM<";

/// A personal number that was typed or scanned.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct EnteredNumber {
    pub(crate) number: PersonalNumber,
    /// Whether it comes from a Kyrgyz document whose check digits are correct.
    pub(crate) is_checked: bool,
    /// The document's last day of validity as `YYYY-MM-DD`, if it was scanned and states one.
    expiry: Option<String>,
}

impl EnteredNumber {
    /// Returns whether the scanned document expired before the day of `now_ms`.
    pub(crate) fn has_expired(&self, now_ms: u64) -> bool {
        self.expiry.as_deref().is_some_and(|expiry| expiry < BishkekTime::new(now_ms).date())
    }
}

impl Admission {
    pub(crate) fn equipment(&self) -> Equipment {
        self.context.annex().content().equipment.clone().unwrap_or_default()
    }

    pub(crate) fn set_equipment(&self, equipment: Equipment) -> Result<(), DeskError> {
        Ok(self.store.set_equipment(equipment)?)
    }

    /// Returns the personal number in `input`, or the answer that says why there is none.
    pub(crate) fn read_number(&self, input: &str) -> Result<EnteredNumber, DeskAnswer> {
        read_number(input, self.equipment().number_place.as_deref().unwrap_or(USUAL_NUMBER_PLACE))
    }
}

/// Parses a place on an ID card, such as `1:16-29` or `1:20-30 2:19-21`, into offsets from the card's first character.
/// Returns `None` unless it names 14 characters that the check digits cover.
pub(crate) fn parse_number_place(text: &str) -> Option<Vec<usize>> {
    let mut offsets = Vec::new();
    for part in text.split_whitespace().take(NUMBER_DIGITS + 1) {
        let (line, characters) = part.split_once(':')?;
        let (first, last) = characters.split_once(['-', '–'])?;
        let index = |text: &str| text.parse::<usize>().ok()?.checked_sub(1).filter(|index| *index < CARD_LINE);
        let start = index(line)? * CARD_LINE;
        offsets.extend(start + index(first)?..=start + index(last)?);
    }
    let is_checked = |offset: &usize| CARD_CHECKED.iter().any(|part| part.contains(offset));
    (offsets.len() == NUMBER_DIGITS && offsets.iter().all(is_checked)).then_some(offsets)
}

fn read_number(input: &str, place: &str) -> Result<EnteredNumber, DeskAnswer> {
    if input.len() > INPUT_BYTES_MAX {
        return Err(DeskAnswer::NotANumber);
    }
    let input = strip_symbology(input.trim());
    if let Ok(number) = PersonalNumber::parse_grouped(input) {
        return Ok(EnteredNumber { number, is_checked: false, expiry: None });
    }
    let keys = input.chars().filter(|key| !key.is_whitespace()).flat_map(char::to_uppercase).map(to_latin_key);
    let lines = Zeroizing::new(keys.collect::<String>());
    if lines.contains("<<") {
        return find_document(lines.as_bytes(), place);
    }
    let mut numbers = input.split(|key: char| !key.is_alphanumeric()).filter_map(parse_field);
    let number: PersonalNumber = numbers.next().ok_or(DeskAnswer::NotANumber)?;
    // Two different numbers are two scans that ran together.
    if numbers.all(|other| other == number) {
        Ok(EnteredNumber { number, is_checked: false, expiry: None })
    } else {
        Err(DeskAnswer::Misread)
    }
}

/// Removes the prefix with which a reader names the kind of barcode, such as `]Q1`. Its digit would join the number.
fn strip_symbology(input: &str) -> &str {
    let kind = input.strip_prefix([']', 'ъ', 'Ъ']).and_then(|rest| rest.strip_prefix(char::is_alphabetic));
    kind.and_then(|rest| rest.strip_prefix(char::is_alphanumeric)).unwrap_or(input)
}

fn parse_field(field: &str) -> Option<PersonalNumber> {
    let is_short = field.chars().count() <= NUMBER_DIGITS + AFFIX_LETTERS_MAX;
    field.trim_matches(char::is_alphabetic).parse().ok().filter(|_| is_short)
}

/// Reads the one part of the input that starts like a document and has correct check digits.
fn find_document(keys: &[u8], place: &str) -> Result<EnteredNumber, DeskAnswer> {
    let lengths =
        [3 * CARD_LINE, 2 * PASSPORT_LINE].into_iter().filter(|length| keys.len() <= length + AFFIX_BYTES_MAX);
    let parts = lengths.flat_map(|length| keys.windows(length));
    let documents = parts.filter(|part| part.len() == keys.len() || b"IACP".contains(&part[0]));
    let mut readings =
        documents.map(|lines| read_document(lines, place)).filter(|one| *one != Err(DeskAnswer::Misread));
    match (readings.next(), readings.next()) {
        (Some(only), None) => only,
        _ => Err(DeskAnswer::Misread),
    }
}

fn to_latin_key(key: char) -> char {
    CYRILLIC_KEYS.chars().zip(LATIN_KEYS.chars()).find(|(cyrillic, _)| *cyrillic == key).map_or(key, |(_, latin)| latin)
}

fn read_document(lines: &[u8], place: &str) -> Result<EnteredNumber, DeskAnswer> {
    let is_right = |field: Range<usize>| has_check_digit(lines, &[field]);
    let offsets = if lines.len() == 3 * CARD_LINE {
        // A document number of more than nine characters continues in the optional data, in place of its check digit.
        let are_fields_right = (lines[14] == b'<' || is_right(5..14)) && is_right(30..36) && is_right(38..44);
        parse_number_place(place).filter(|_| are_fields_right && has_check_digit(lines, &CARD_CHECKED))
    } else if lines.len() == 2 * PASSPORT_LINE {
        let are_fields_right = [44..53, 57..63, 65..71, PASSPORT_NUMBER].into_iter().all(is_right);
        (are_fields_right && has_check_digit(lines, &PASSPORT_CHECKED)).then(|| PASSPORT_NUMBER.collect())
    } else {
        None
    };
    let digits = offsets.ok_or(DeskAnswer::Misread)?.into_iter().map(|offset| char::from(lines[offset]));
    let number = Zeroizing::new(digits.collect::<String>()).parse().map_err(|_| DeskAnswer::NoNumberInDocument)?;
    let expiry = read_expiry(&lines[if lines.len() == 3 * CARD_LINE { 38..44 } else { 65..71 }]);
    Ok(EnteredNumber { number, is_checked: lines[2..5] == *b"KGZ", expiry })
}

/// Converts a date of expiry from `YYMMDD`. A document that never expires has filler characters or zeros instead.
fn read_expiry(field: &[u8]) -> Option<String> {
    let date = std::str::from_utf8(field).ok().filter(|date| date.bytes().all(|key| key.is_ascii_digit()))?;
    let month = date.get(2..4).filter(|month| *month != "00")?;
    Some(format!("20{}-{month}-{}", date.get(..2)?, date.get(4..)?))
}

/// Whether the character after the last of `parts` is their check digit (ICAO 9303, part 3, section 4.9).
fn has_check_digit(lines: &[u8], parts: &[Range<usize>]) -> bool {
    let value = |offset: usize| match *lines.get(offset)? {
        b'<' => Some(0),
        character => char::from(character).to_digit(36),
    };
    let weighted = parts.iter().cloned().flatten().zip([7, 3, 1].into_iter().cycle());
    let sum: Option<u32> = weighted.map(|(offset, weight)| Some(value(offset)? * weight)).sum();
    sum.is_some_and(|sum| parts.last().and_then(|last| value(last.end)) == Some(sum % 10))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test")]

    use super::*;
    use tamga_platform::entropy::{SeededEntropy, random_bytes};

    const NUMBER: &str = "21208197400123";
    const CARD: &str = "IDKGZID1234567321208197400123< 7408122F3204153KGZ<<<<<<<<<<<4 BEKOVA<<AIGUL<<<<<<<<<<<<<<<<<";
    const PASSPORT: &str = "P<KGZBEKOVA<<AIGUL<<<<<<<<<<<<<<<<<<<<<<<<<< AC12345674KGZ7408122F32041532120819740012360";

    fn read(input: &str) -> Result<(String, bool), DeskAnswer> {
        read_number(input, USUAL_NUMBER_PLACE).map(|reading| (reading.number.to_text(), reading.is_checked))
    }

    #[test]
    fn icao_specimens_pass_their_check_digits_but_have_no_personal_number() {
        for specimen in [
            "I<UTOD231458907<<<<<<<<<<<<<<< 7408122F1204159UTO<<<<<<<<<<<6 ERIKSSON<<ANNA<MARIA<<<<<<<<<<",
            "P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<< L898902C36UTO7408122F1204159ZE184226B<<<<<10",
        ] {
            assert_eq!(read(specimen), Err(DeskAnswer::NoNumberInDocument));
            assert_eq!(read(&specimen.replace("740812", "740813")), Err(DeskAnswer::Misread));
        }
    }

    #[test]
    fn number_is_found_in_every_form_that_a_reader_types() {
        let to_cyrillic = |key| LATIN_KEYS.find(key).and_then(|at| CYRILLIC_KEYS.chars().nth(at)).unwrap_or(key);
        let cyrillic: String = CARD.chars().map(to_cyrillic).collect();
        for input in [CARD, &CARD.replace(' ', ""), &CARD.replace(' ', "\r\n"), &cyrillic, PASSPORT] {
            assert_eq!(read(input), Ok((NUMBER.to_owned(), true)), "{input}");
        }
        for input in ["2 1208 1974 00123", "Бекова\tАйгүл\t21208197400123\t12.08.1974", &CARD.replace("IDKGZ", "IDUZB")]
        {
            assert_eq!(read(input), Ok((NUMBER.to_owned(), false)), "{input}");
        }
        assert_eq!(read("21208197400123 21208197400124"), Err(DeskAnswer::Misread));
        assert_eq!(read(&CARD[..61]), Err(DeskAnswer::Misread));
        assert_eq!(read("212081974001234"), Err(DeskAnswer::NotANumber));
    }

    #[test]
    fn document_is_valid_until_the_end_of_its_last_day_in_bishkek() {
        let midnight_ms = tamga_platform::calendar::parse_utc("2032-04-15T18:00:00Z").unwrap();
        for (input, expires) in [(CARD, true), (PASSPORT, true), (NUMBER, false)] {
            let reading = read_number(input, USUAL_NUMBER_PLACE).unwrap();
            assert_eq!([midnight_ms - 1, midnight_ms].map(|now_ms| reading.has_expired(now_ms)), [false, expires]);
        }
        assert_eq!([b"<<<<<<", b"000000"].map(|field| read_expiry(field)), [None, None]);
    }

    #[test]
    fn prefix_and_suffix_of_a_reader_are_ignored() {
        for (prefix, suffix) in [("*", ""), ("", "#"), ("]Q1", ""), ("ъЙ1", ""), ("\u{2}", "\u{3}"), ("P", "END")] {
            for (scan, is_checked) in [(CARD, true), (PASSPORT, true), (NUMBER, false)] {
                let input = format!("{prefix}{scan}{suffix}");
                assert_eq!(read(&input), Ok((NUMBER.to_owned(), is_checked)), "{input}");
            }
        }
        assert_eq!(read(&format!("*{}", CARD.replace("400123", "400124"))), Err(DeskAnswer::Misread));
        assert_eq!(read(&format!("{CARD}{}", &PASSPORT[..44])), Err(DeskAnswer::Misread));
        assert_eq!(read(&CARD[..21]), Err(DeskAnswer::NotANumber));
    }

    #[test]
    fn custom_number_position_must_lie_within_the_checked_characters() {
        let number = read_number(CARD, "1:16-16 2:1-6 1:23-29").unwrap().number;
        assert_eq!(number.to_text(), "27408127400123");
        for place in ["", "1:16-28", "1:1-14", "3:1-14", "1:18-31", "0:1-14", "1:29-16", "99999999999999999999:1-14"] {
            assert_eq!(parse_number_place(place), None, "{place}");
        }
    }

    #[test]
    fn misread_digit_never_yields_another_number_and_damaged_input_never_panics() {
        let entropy = SeededEntropy::new(61);
        for document in [CARD, PASSPORT] {
            for at in 0..document.len() {
                for digit in '0'..='9' {
                    let misread = format!("{}{digit}{}", &document[..at], &document[at + 1..]);
                    assert!(read(&misread).ok().is_none_or(|(number, _)| number == NUMBER), "{misread}");
                }
            }
            for _ in 0..2_000 {
                let mut bytes = document.as_bytes().to_vec();
                let [at, byte, cut] = random_bytes(&entropy);
                bytes[usize::from(at) % document.len()] = byte;
                bytes.truncate(document.len() - usize::from(cut % 4));
                let _ = read(&String::from_utf8_lossy(&bytes));
            }
        }
    }
}
