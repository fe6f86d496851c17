//! The one name of each candidate and station, for pages, printouts and the commands' text.
//!
//! A definition has no English names, so English texts transliterate them. JSON and exported tables keep the
//! definition's spelling, because people join them with other tables and import them again.

use std::borrow::Cow;

use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Code, Constituency, Organisation, Station, StationKind};
use tamga_ledger::record::UnitId;
use tamga_words::Language;

use crate::places;

/// Returns the name of a candidate, a list or an answer as printed on the ballot, or in English its transliteration.
#[must_use]
pub fn candidate_name(candidate: &Candidate, language: Language) -> Cow<'_, str> {
    select_name(&candidate.name_ky, &candidate.name_ru, language)
}

/// Joins the [`name_position`] of each of these ballot positions.
#[must_use]
pub fn join_candidates(
    definition: &Definition,
    known: &Constituency,
    positions: impl IntoIterator<Item = u32>,
    language: Language,
) -> String {
    let name = |position| name_position(definition, known.number, position, language);
    positions.into_iter().map(name).collect::<Vec<_>>().join(", ")
}

/// Names the candidate at a ballot position, or else the position: a draft or a rejected record can have any.
/// The ballot number follows a name that another candidate of the constituency has too.
#[must_use]
pub fn name_position(definition: &Definition, constituency: u32, position: u32, language: Language) -> String {
    let candidates = definition.constituency(constituency).map_or(&[][..], |known| &known.candidates);
    let Some(candidate) = candidates.iter().find(|one| one.position == position) else {
        return format!("{} {position}", language.say("position"));
    };
    let name = candidate_name(candidate, language);
    if candidates.iter().any(|other| other.position != position && candidate_name(other, language) == name) {
        format!("{name} (№ {})", definition.ballot_number(constituency, position))
    } else {
        name.into_owned()
    }
}

/// Like [`candidate_name`], for a caller that has only the Kyrgyz and Russian spellings.
#[must_use]
pub fn select_name<'a>(ky: &'a str, ru: &'a str, language: Language) -> Cow<'a, str> {
    match language {
        Language::Ky => Cow::Borrowed(ky),
        Language::Ru => Cow::Borrowed(ru),
        Language::En => Cow::Owned(transliterate(ky)),
    }
}

/// Returns the title of the organisation with this short name, or else that name. Only operators know the short names.
#[must_use]
pub fn organisation_title<'a>(known: &'a [Organisation], name: &'a str, language: Language) -> &'a str {
    let title = known.iter().find(|one| one.name == name).map(|one| &one.title);
    let title = title.map(|title| language.select(&title.ky, &title.ru, &title.en));
    title.filter(|title| !title.is_empty()).unwrap_or(name)
}

/// Joins the titles of the organisations with these short names.
#[must_use]
pub fn join_organisations(known: &[Organisation], names: &[String], language: Language) -> String {
    names.iter().map(|name| organisation_title(known, name, language)).collect::<Vec<_>>().join(", ")
}

/// Returns the language in which an exported table names candidates, so that they are never transliterated.
#[must_use]
pub const fn export_language(language: Language) -> Language {
    if matches!(language, Language::En) { Language::Ru } else { language }
}

/// Returns a station's name, which has its code or its number once.
#[must_use]
pub fn station_name(definition: &Definition, station: &Station, language: Language) -> String {
    if definition.station_label(station.number).is_some() {
        return format_coded(definition, station, &definition.station_code(station.number), language);
    }
    let title = station_title(&station.title, station.station_kind, language);
    if has_number(&title, station.number) { title } else { format!("{}. {title}", station.number) }
}

/// Returns the [`station_name`] with a unit's code, such as `7/2`, in place of the station's.
#[must_use]
pub fn unit_name(definition: &Definition, station: &Station, unit: u32, language: Language) -> String {
    let code = places::unit_code(definition, UnitId { station: station.number, unit });
    if definition.station_label(station.number).is_some() {
        return format_coded(definition, station, &code, language);
    }
    let title = station_title(&station.title, station.station_kind, language);
    let number = station.number.to_string();
    let stated = StationLabel::parse(&station.title).and_then(|label| label.rest.split([' ', ',']).next());
    if stated == Some(number.as_str()) { title.replacen(&number, &code, 1) } else { format!("{code}. {title}") }
}

fn format_coded(definition: &Definition, station: &Station, code: &str, language: Language) -> String {
    let name = format!("{} {code}", language.say("Polling station"));
    match places::distinct_title(definition, station.number) {
        Some(title) => format!("{name}, {}", select_name(title, title, language)),
        None => name,
    }
}

/// Returns a station's title without adding its number, for a text that gives the number elsewhere.
///
/// Only a generic title, such as "УИК № 7", is shortened or translated. Any other title names a place and is shown in
/// full. In "Бишкек, школа № 5", for example, 5 is the number of the school, not of the station.
#[must_use]
pub fn station_title(title: &str, station_kind: Code<StationKind>, language: Language) -> String {
    match (language, StationLabel::parse(title)) {
        (Language::Ky, Some(label)) if label.ky == "УИК" => {
            let (number, place) = label.rest.split_at(label.rest.find([' ', ',']).unwrap_or(label.rest.len()));
            format!("№ {number} УШК{place}")
        }
        (Language::Ky, Some(label)) => format!("{} № {}", label.ky, label.rest),
        (Language::Ru, Some(label)) => format!("{} № {}", capitalise(label.ru), label.rest),
        (Language::En, Some(label)) => {
            let kind = ["Polling station", "Remote voting station", "Polling station abroad"];
            let kind = kind.get(usize::from(station_kind.number())).unwrap_or(&kind[0]);
            format!("{kind} {}", transliterate(label.rest))
        }
        (_, None) => select_name(title, title, language).into_owned(),
    }
}

/// Generic Kyrgyz and Russian words in the titles of polling stations, such as "precinct" and "abroad".
const STATION_WORDS: &str = "уик ушк участок участогу участка участкасы избирательный шайлоо чет өлкө өлкөдөгү за рубежом \
                             дистанттык дистанционный";

/// A title that begins with the words for a polling station and its number: "УИК № 7", or in both languages
/// "Чет өлкө / за рубежом № 2520 (Токио)".
struct StationLabel<'a> {
    ky: &'a str,
    ru: &'a str,
    /// The rest of the station's title, from the station number onwards.
    rest: &'a str,
}

impl<'a> StationLabel<'a> {
    fn parse(title: &'a str) -> Option<Self> {
        let (words, rest) = title.split_once('№')?;
        let (ky, ru) = words.split_once(" / ").unwrap_or((words, words));
        let is_generic = |words: &str| {
            let is_known = |word: &str| STATION_WORDS.split(' ').any(|known| known == word);
            !words.trim().is_empty() && words.to_lowercase().split_whitespace().all(is_known)
        };
        (is_generic(ky) && is_generic(ru)).then(|| Self { ky: ky.trim(), ru: ru.trim(), rest: rest.trim_start() })
    }
}

/// Returns whether `text` contains this number.
#[must_use]
pub fn has_number(text: &str, number: u32) -> bool {
    text.split(|sign: char| !sign.is_ascii_digit()).any(|digits| digits.parse() == Ok(number))
}

/// Makes the first letter a capital.
#[must_use]
pub fn capitalise(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map_or_else(String::new, |first| first.to_uppercase().chain(letters).collect())
}

/// Converts a letter to lower case. Most letters of a name already are, and need no search of Unicode's tables.
fn to_lower(letter: char) -> char {
    match letter {
        'а'..='я' => letter,
        _ => letter.to_lowercase().next().unwrap_or(letter),
    }
}

/// Transliterates Kyrgyz and Russian into Latin letters, as in passports and newspapers.
#[must_use]
pub fn transliterate(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for letter in text.chars() {
        let small = to_lower(letter);
        let written = match small {
            'а' => "a",
            'б' => "b",
            'в' => "v",
            'г' => "g",
            'д' => "d",
            'е' | 'э' => "e",
            'ё' => "yo",
            'ж' => "j",
            'з' => "z",
            'и' | 'й' => "i",
            'к' => "k",
            'л' => "l",
            'м' => "m",
            'н' => "n",
            'ң' => "ng",
            'о' | 'ө' => "o",
            'п' => "p",
            'р' => "r",
            'с' => "s",
            'т' => "t",
            'у' | 'ү' => "u",
            'ф' => "f",
            'х' => "kh",
            'ц' => "ts",
            'ч' => "ch",
            'ш' => "sh",
            'щ' => "shch",
            'ы' => "y",
            'ю' => "yu",
            'я' => "ya",
            'ъ' | 'ь' => "",
            _ => {
                out.push(letter);
                continue;
            }
        };
        if small == letter { out.push_str(written) } else { out.push_str(&capitalise(written)) }
    }
    out
}

/// Latin letters, each with the accented letters that a search treats as the same.
pub const ACCENTED_LETTERS: [(char, &str); 15] = [
    ('a', "àáâãäåāăą"),
    ('c', "çćč"),
    ('d', "ďđ"),
    ('e', "èéêëēėęě"),
    ('g', "ğģ"),
    ('i', "ìíîïīįı"),
    ('k', "ķ"),
    ('l', "ļľł"),
    ('n', "ñńņň"),
    ('o', "òóôõöøő"),
    ('r', "ř"),
    ('s', "śşšș"),
    ('t', "ţťț"),
    ('u', "ùúûüūůűų"),
    ('z', "źżž"),
];

fn remove_accent(letter: char) -> char {
    if letter.is_ascii() {
        return letter;
    }
    ACCENTED_LETTERS.iter().find(|(_, accented)| accented.contains(letter)).map_or(letter, |(plain, _)| *plain)
}

/// Normalises text for searching: lower-case Latin letters and digits, with common spelling variants merged.
#[must_use]
pub fn normalise_for_search(text: &str) -> String {
    let latin: String = transliterate(text).to_lowercase().chars().map(remove_accent).collect();
    // Many keyboards lack ң, so people type н.
    let small = latin.replace("zh", "j").replace("kh", "h").replace("yo", "e").replace('y', "i").replace("ng", "n");
    let plain: String = small.chars().map(|sign| if sign.is_alphanumeric() { sign } else { ' ' }).collect();
    plain.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::kinds::Sex;

    fn station(number: u32, station_kind: Code<StationKind>, title: &str) -> Station {
        let title = title.to_owned();
        let units = vec![1];
        Station { number, station_kind, constituency: 1, title, opens_ms: 0, closes_ms: 0, units }
    }

    fn name(language: Language, station: &Station) -> String {
        station_name(&Definition::default(), station, language)
    }

    #[test]
    fn english_transliterates_a_candidate_except_in_exports() {
        let name_ky = "Бекова Айгүл".to_owned();
        let candidate =
            Candidate {
                position: 1, name_ky, name_ru: "Бекова Айгуль".to_owned(), sex: Sex::Female.code()
            };
        let names = Language::ALL.map(|language| candidate_name(&candidate, language));
        assert_eq!(names, ["Бекова Айгүл", "Бекова Айгуль", "Bekova Aigul"]);
        assert_eq!(candidate_name(&candidate, export_language(Language::En)), "Бекова Айгуль");
    }

    #[test]
    fn unit_code_replaces_only_the_stations_own_number() {
        let name = |title, language| {
            unit_name(&Definition::default(), &station(7, StationKind::Ordinary.code(), title), 2, language)
        };
        let names = Language::ALL.map(|language| name("УИК № 7", language));
        assert_eq!(names, ["№ 7/2 УШК", "УИК № 7/2", "Polling station 7/2"]);
        assert_eq!(name("УИК № 77", Language::Ru), "7/2. УИК № 77");
        assert_eq!(name("Школа № 7", Language::En), "7/2. Shkola № 7");
    }

    #[test]
    fn station_names_are_formatted_for_each_language() {
        let abroad = station(2520, StationKind::Abroad.code(), "Чет өлкө / за рубежом № 2520 (Токио, Сеул)");
        assert_eq!(name(Language::Ky, &abroad), "Чет өлкө № 2520 (Токио, Сеул)");
        assert_eq!(name(Language::Ru, &abroad), "За рубежом № 2520 (Токио, Сеул)");
        assert_eq!(name(Language::En, &abroad), "Polling station abroad 2520 (Tokio, Seul)");
        assert_eq!(name(Language::En, &station(7, StationKind::Ordinary.code(), "УИК № 7")), "Polling station 7");
        assert_eq!(name(Language::Ky, &station(7, StationKind::Ordinary.code(), "УИК № 7, школа")), "№ 7 УШК, школа");
        assert_eq!(
            name(Language::Ru, &station(7, StationKind::Ordinary.code(), "Школа № 3, Баткен")),
            "7. Школа № 3, Баткен"
        );
    }

    #[test]
    fn a_number_in_the_name_of_a_place_is_not_the_stations_number() {
        for (number, title, english) in [
            (1001, "Бишкек, школа № 5", "1001. Bishkek, shkola № 5"),
            (5001, "Ош, лицей №3", "5001. Osh, litsei №3"),
            (5, "Бишкек, школа № 5", "Bishkek, shkola № 5"),
            (1002, "№ 12 мектеп / школа № 12", "1002. № 12 mektep / shkola № 12"),
            (1003, "ул. Токтогула 12 / 3", "1003. ul. Toktogula 12 / 3"),
            (1004, "УИК № 1004, школа № 5", "Polling station 1004, shkola № 5"),
        ] {
            let station = station(number, StationKind::Ordinary.code(), title);
            assert_eq!(name(Language::En, &station), english);
            for language in [Language::Ky, Language::Ru] {
                let place = title.trim_start_matches("УИК № 1004");
                assert!(name(language, &station).ends_with(place), "{}", name(language, &station));
            }
        }
    }

    #[test]
    fn search_matches_cyrillic_and_latin_spellings() {
        assert_eq!(normalise_for_search("Жумабаев  Өмүрбек"), normalise_for_search("zhumabaev OMURBEK"));
        assert_eq!(normalise_for_search("Шералиева Айгуль"), "sheralieva aigul");
        assert_eq!(transliterate("Жээнбаева Салтанат"), "Jeenbaeva Saltanat");
    }
}
