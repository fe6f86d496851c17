//! The words around numbers: `УИК № 5` is a station, `Округ № 5` is not, and `По округу № 5 всего` is a total.

use super::figure::{Marks, NotWhole};
use super::names::is_total;
use tamga_words::spelling::{is_one_of, words};
use tamga_words::stations::{ELECTORAL, NEUTRAL, STATION};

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
