//! Tells a person's name from the other things that people type into a column of names, and compares names.

use tamga_tables::read::{is_one_of, mentions_removal, words};
use tamga_words::spelling::same;

/// Words that replace a name, such as a role, or say that the person does not serve.
const PLACEHOLDERS: &[&str] = &[
    "вакан*",
    "резерв",
    "бывший",
    "бывшая",
    "нет",
    "назначен",
    "свободно",
    "бош",
    "жок",
    "мурдагы",
    "vacan*",
    "reserve",
    "former",
    "left",
    "none",
    "tbd",
    "уик",
    "шук",
    "участок",
    "участка",
    "участкасы",
    "фио",
    "уточня*",
    "декрет*",
    "отказ",
    "исп",
    "исполнитель",
    "член",
    "члены",
    "председатель",
    "председателя",
    "секретарь",
    "төрага",
    "катчы",
    "мүчө*",
];
/// Phrases that replace a name.
const PLACEHOLDER_PHRASES: &[&str] = &["н д", "n a", "то же", "он же", "она же"];
/// The parts of a name that are written in lower case, such as "son of".
pub(crate) const PARTICLES: &[&str] = &["уулу", "кызы", "оглы", "оглу", "угли", "кизи", "uulu", "kyzy"];
/// The usual number of words in a full name: surname, given name and patronymic.
const NAME_WORDS_MAX: usize = 3;

/// Returns whether a cell has a placeholder instead of a name, or says that the person does not serve.
pub(super) fn is_placeholder(text: &str) -> bool {
    let words = words(text);
    words.iter().all(|word| word.chars().all(|letter| matches!(letter, 'x' | 'х')))
        || words.iter().any(|word| is_one_of(word, PLACEHOLDERS))
        || PLACEHOLDER_PHRASES.contains(&words.join(" ").as_str())
        || mentions_removal(text)
}

/// Returns whether a cell lists full names. A comma may also follow the surname of one person.
pub(super) fn names_several_people(text: &str) -> bool {
    let parts = text.split([',', ';', '/']).flat_map(|part| part.split(" и ")).flat_map(|part| part.split(" жана "));
    let is_full_name = |part: &&str| part.split_whitespace().count() > 1 && !part.contains(['<', '>', '=']);
    parts.filter(is_full_name).count() > 1
}

/// Returns whether a name is possible, but may well be incomplete, include a remark, or be the names of two people.
pub(crate) fn is_unusual(name: &str) -> bool {
    let parts = || name.split([' ', '.']).filter(|part| !part.is_empty());
    let is_word = |part: &&str| {
        part.chars().filter(|letter| letter.is_alphabetic()).count() > 1
            && !PARTICLES.contains(&part.to_lowercase().as_str())
    };
    let has_remark =
        name.contains(char::is_uppercase) && parts().filter(is_word).any(|word| !word.contains(char::is_uppercase));
    parts().count() < 2
        || parts().filter(is_word).count() > NAME_WORDS_MAX
        || has_remark
        || name.starts_with(char::is_numeric)
}

/// Splits a name into words that are equal in their Kyrgyz and Russian spellings.
fn normalise_words(name: &str) -> Vec<String> {
    let name = name.to_lowercase().replace('ө', "о").replace('ң', "н").replace('ь', "");
    name.split([' ', '.', ',']).map(same).filter(|word| !word.is_empty()).collect()
}

/// Returns a key that is equal for one name in any spelling and word order. Initials keep their order.
pub(crate) fn name_key(name: &str) -> String {
    let mut words = normalise_words(name);
    words.sort_by_key(|word| (word.chars().count() > 1).then(|| word.clone()));
    words.join(" ")
}

/// Returns the surname and the first initial, which a full name shares with its abbreviation.
pub(crate) fn short_name_key(name: &str) -> String {
    let mut words = normalise_words(name).into_iter();
    let mut key = words.next().unwrap_or_default();
    key.extend(words.next().and_then(|word| word.chars().next()));
    key
}
