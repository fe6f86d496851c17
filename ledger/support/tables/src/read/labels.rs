//! The words around numbers: `УИК № 5` is a station, `Округ № 5` is not, and `По округу № 5 всего` is a total.

use super::figure::{Marks, NotWhole};
use super::names::is_total;
use tamga_words::spelling::{compose_letters, same};

/// Number signs and ordinal suffixes that may accompany any number, as in `No 5`, `5-й` or `5th`.
const NEUTRAL: &[&str] =
    &["no", "n", "nr", "number", "номер*", "й", "ый", "ой", "ий", "е", "чи", "чү", "чы", "чу", "th", "st", "nd", "rd"];
const ELECTORAL: &[&str] = &["избирательн*", "шайлоо", "electoral", "polling", "комисси*", "commission"];
const STATION: &[&str] = &["уик", "шук", "ушк", "уч", "участ*", "uik", "pec", "station", "precinct"];
const CONSTITUENCY: &[&str] = &["округ*", "окр", "constituency", "district"];
const AREA: &[&str] = &[
    "район",
    "району",
    "области",
    "область",
    "облусу",
    "областы",
    "город",
    "шаары",
    "тик",
    "ашк",
    "республика",
    "республикасы",
    "region",
    "province",
    "city",
];
const QUANTITY: &[&str] = &["мандат*", "мест*", "орун", "seat*", "бирдик", "единиц*", "unit*", "position"];
const STATUS: &[&str] = &[
    "выбыл",
    "выбыла",
    "умер",
    "умерла",
    "исключен",
    "исключена",
    "исключён",
    "снят",
    "снята",
    "снялся",
    "снялась",
    "отказано",
    "отменена",
    "закрыт",
    "освобожден",
    "освобождён",
    "освобождена",
    "выведен",
    "выведена",
    "отказался",
    "отказалась",
    "резерв",
    "совещательн*",
    "черновик",
    "чыкты",
    "чыгарылды",
    "чыгарылган",
    "withdrawn",
    "refused",
    "deceased",
    "removed",
    "closed",
];
/// More words that take a row out of its list: orders, as in a list of changes, and notes on a protocol.
const REMOVAL: &[&str] = &[
    "исключить",
    "исключае*",
    "исключаются",
    "исключены",
    "исключенн*",
    "исключённ*",
    "исключение",
    "исключении",
    "исключению",
    "выведены",
    "убрать",
    "выбывш*",
    "удалить",
    "вычеркнуть",
    "аннулир*",
    "вводить",
    "чыгаруу",
    "чыгарылсын",
    "өчүрүү",
    "киргизбе*",
    "киргизилбе*",
    "exclude",
    "excluded",
    "remove",
    "delete",
    "annulled",
    "cancelled",
];
/// More words with which a title or a subheading introduces rows that do not belong in the list.
const REMOVED_GROUPS: &[&str] = &["резерв", "умерш*", "reserve", "withdrawn", "removed", "removal*", "deceased"];
/// Words with which a title says that such rows are absent or marked, as in "without those who withdrew".
const QUALIFIERS: &[&str] = &[
    "без",
    "кроме",
    "исключением",
    "включая",
    "учетом",
    "учётом",
    "указанием",
    "тышкары",
    "without",
    "except",
    "including",
];

/// The kind of number that a cell holds, such as a station number or a number of seats.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Noun {
    /// A polling station: `УИК № 5`, `5-участок`.
    Station,
    /// A constituency's number, optionally followed by its name: `Округ № 5 Северный`.
    Constituency,
    /// A number of seats, a ballot position or a unit number, such as `2 мандата` ("2 seats").
    Quantity,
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

fn has_any(words: &[String], list: &[&str]) -> bool {
    words.iter().any(|word| is_one_of(word, list))
}

fn has_only(words: &[String], lists: &[&[&str]]) -> bool {
    words.iter().all(|word| lists.iter().any(|list| is_one_of(word, list)))
}

impl Marks {
    /// Parses a whole number that may have a label matching `noun`. For a station, it accepts both `5` and `УИК № 5`.
    ///
    /// # Errors
    /// [`NotWhole`] if the text does not contain exactly one whole number, or if its label does not match `noun`.
    pub fn read_as(self, noun: Noun, text: &str) -> Result<u64, NotWhole> {
        let number = self.read_among_words(text)?;
        if self.read(text).is_ok() {
            return Ok(number);
        }
        let words = words(text);
        let understood = match noun {
            Noun::Station => has_only(&words, &[NEUTRAL, ELECTORAL, STATION]),
            Noun::Quantity => has_only(&words, &[NEUTRAL, QUANTITY]),
            Noun::Constituency if has_any(&words, CONSTITUENCY) => {
                !has_any(&words, STATION) && !has_any(&words, STATUS) && !is_total(text)
            }
            Noun::Constituency => has_only(&words, &[NEUTRAL]),
        };
        if understood && !text.contains('?') { Ok(number) } else { Err(NotWhole::Other) }
    }
}

/// Returns whether a cell names a constituency, district or region rather than a station.
#[must_use]
pub fn is_area(text: &str) -> bool {
    let words = words(text);
    (has_any(&words, CONSTITUENCY) || has_any(&words, AREA)) && !has_any(&words, STATION)
}

/// Returns whether a table cell's text contains a word that means "polling station".
pub(super) fn mentions_station(text: &str) -> bool {
    has_any(&words(text), STATION)
}

/// Returns whether a table cell's text marks a person, a station or a protocol as removed.
#[must_use]
pub fn mentions_removal(text: &str) -> bool {
    let words = words(text);
    has_any(&words, STATUS) || has_any(&words, REMOVAL)
}

/// Returns whether a title or a subheading says that the rows below it do not belong in the list.
pub(super) fn announces_removal(text: &str) -> bool {
    let words = words(text);
    (has_any(&words, REMOVAL) || has_any(&words, REMOVED_GROUPS)) && !has_any(&words, QUALIFIERS)
}

/// Normalises a station's label into a comparison key. For example, `1012`, `01012`, `1012.0` and `УИК № 1012` all give
/// the same key.
#[must_use]
pub fn station_key(text: &str) -> String {
    if let Ok(number) = Marks::default().read_as(Noun::Station, text) {
        // Stations 1.100 and 1100 may be different ones.
        if !text.contains(['.', ',']) || text.contains(&number.to_string()) {
            return number.to_string();
        }
    }
    let (prefix, rest) = text.split_at(text.find(|letter: char| letter.is_ascii_digit()).unwrap_or(0));
    let prefix = words(prefix);
    let is_label = has_any(&prefix, STATION) && has_only(&prefix, &[NEUTRAL, ELECTORAL, STATION]);
    same(if is_label { rest } else { text })
}
