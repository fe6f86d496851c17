//! The headings that importers recognise.
//!
//! A list's columns are found by their whole headings. A table of results quotes the long titles of a form, so its
//! columns are found by the words in `words.txt`, and then tested against its sums.

mod columns;
mod unread;

pub use columns::*;
pub use unread::*;

use std::sync::LazyLock;
use tamga_words::spelling::{is_one_of, plain, same_heading, words};

/// The words that may surround a ballot number in a heading.
pub const NUMBERED: &[&str] = &[
    "n",
    "no",
    "nr",
    "к",
    "k",
    "candidate",
    "cand",
    "list",
    "party",
    "option",
    "votes",
    "кандидат*",
    "список",
    "партия",
    "талапкер*",
    "тизме",
];
/// The further words with which scanners label a ballot position.
pub const SCANNER_POSITION: &[&str] = &["c", "p", "т", "позиция", "pos", "position", "count"];
/// Words used in generic headings such as "votes". A generic heading spans all count columns and does not name a ballot
/// position.
pub const ALL_COUNTS: &[&str] = &["голос*", "добуш*", "votes", "counts", "by", "ballot", "position"];
/// The words for a scanner's batch of ballots.
pub const BATCH: &[&str] = &["batch", "партия", "партии", "пакет*", "топтом*"];
/// The words for a vote in favour.
pub const YES: &[&str] = &["yes", "for", "да", "за", "ооба", "макул"];
/// The words for a vote against.
pub const NO: &[&str] = &["no", "against", "нет", "против", "жок", "каршы"];
/// Words that say that a column counts votes, but not whose.
pub const VOTES: &[&str] = &[
    "vote",
    "votes",
    "count",
    "counts",
    "number",
    "of",
    "голос",
    "голоса",
    "голосов",
    "число",
    "количество",
    "кол",
    "во",
    "абс",
    "чел",
    "добуш*",
    "саны",
];
/// Words that mark a place's name, as opposed to its code.
pub const PLACE_NAME: &[&str] = &["name", "title", "названи*", "наименовани*", "аталышы", "аты"];
/// The headings of a column that only numbers the rows.
pub const ROW_NUMBER: &[&str] = &["n", "no", "nr", "id", "row", "index", "unnamed", "п", "пп", "номер", "катар"];
/// Words that mark the name or the phone number of someone other than the row's person.
const OTHER_PEOPLE: &[&str] = &[
    "координатор*",
    "руководител*",
    "куратор*",
    "старшего",
    "ответственного",
    "родственник*",
    "жетекчи*",
    "coordinator*",
    "supervisor*",
    "emergency",
];

/// A meaning, and the lists of words of which a heading needs one each.
type WordRule = (&'static str, Vec<Vec<&'static str>>);

static WORD_RULES: LazyLock<Vec<WordRule>> = LazyLock::new(|| {
    let rows = include_str!("words.txt").lines().filter(|row| !row.starts_with('#'));
    let split = |lists: &'static str| lists.split(" & ").map(|list| list.split(' ').collect()).collect();
    rows.filter_map(|row| row.split_once(": ")).map(|(meaning, lists)| (meaning, split(lists))).collect()
});

/// Returns what a heading stands for in a table of results, by its name in `words.txt`.
#[must_use]
pub fn recognise_heading(heading: &str) -> Option<&'static str> {
    if heading.contains('%') {
        return Some("other/share");
    }
    let words = words(heading);
    let has_word = |list: &Vec<&str>| words.iter().any(|word| is_one_of(word, list));
    WORD_RULES.iter().find(|(_, lists)| lists.iter().all(has_word)).map(|(meaning, _)| *meaning)
}

/// Returns whether a heading announces percentages.
#[must_use]
pub fn is_share(heading: &str) -> bool {
    recognise_heading(heading) == Some("other/share")
}

/// Returns whether a heading is only a unit, such as "votes" or "%", which needs the name above it.
#[must_use]
pub fn is_unit(heading: &str) -> bool {
    let words = words(heading);
    (!words.is_empty() || heading.contains('%'))
        && !heading.contains(char::is_numeric)
        && words.iter().all(|word| is_one_of(word, VOTES) || word == "в" || is_share(word))
}

pub(super) fn names_another_person(heading: &str) -> bool {
    words(heading).iter().any(|word| is_one_of(word, OTHER_PEOPLE))
}

/// Returns whether a cell says "the same as above".
#[must_use]
pub fn is_ditto(text: &str) -> bool {
    let mark = text.trim_matches(['-', '–', '—', ' ', '.']).to_lowercase();
    matches!(&*mark, "//" | "\"" | "''" | "»" | "«" | "„" | "〃" | "то же" | "тоже" | "там же" | "ошол эле" | "ditto")
}

/// Returns a key that is equal for the usual spellings of a territory: `Чуйская область`, `Чуйская обл.` and `Чуйская`.
#[must_use]
pub fn place_key(name: &str) -> String {
    let name = plain(name).to_lowercase().replace('.', ". ");
    let mut key = String::new();
    for word in name.split_whitespace() {
        let word = match word.trim_end_matches('.') {
            "обл" | "облусу" | "областы" => "область",
            "р-н" | "р-он" | "рн" | "району" => "район",
            "г" | "гор" => "город",
            "ш" => "шаары",
            _ => word,
        };
        // An adjective implies its noun. After any other name, the noun tells a region from its city.
        if !((word == "область" && key.ends_with("ая")) || (word == "район" && key.ends_with("ий"))) {
            key += word;
        }
    }
    same_heading(&key)
}
