//! Formats the names of places and people as readers expect them: short, and transliterated on English pages.

use std::borrow::Cow;

use maud::{Markup, html};
use tamga_labels::{ballot, places};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Constituency, Station};
use tamga_ledger::record::UnitId;

use super::lang::Lang;
use super::{Scene, words};

impl Scene {
    /// Returns a station's display name.
    pub(super) fn station_name(&self, station: &Station) -> String {
        self.lang.station_in(&self.definition, station)
    }

    /// Renders a unit's short name as a link to its station.
    pub(super) fn unit_link(&self, unit: UnitId) -> Markup {
        let address = self.link(&format!("stations/{}", unit.station));
        html! { a href=(address) { (places::unit_code(&self.definition, unit)) } }
    }

    /// Returns the [`Lang::count_labels`] that this election's tables list, each with the index of its count.
    pub(super) fn count_rows(
        &self,
        constituency: &Constituency,
    ) -> impl Iterator<Item = (usize, (Option<u32>, String))> {
        let rows = self.lang.count_labels(&constituency.candidates).enumerate();
        rows.filter(move |(place, _)| ballot::is_listed(&self.definition, constituency, *place))
    }
}

impl Lang {
    /// Returns a constituency's number and short name, such as `15 Ноокен`.
    pub(super) fn constituency(self, constituency: &Constituency) -> String {
        let number = constituency.number.to_string();
        let title = self.title(&constituency.title);
        let own = |word: &&str| {
            let word = word.trim_matches(|sign: char| !sign.is_alphanumeric() && sign != '№');
            let small = word.to_lowercase();
            word != number && word != "№" && !self.phrase(words::TITLE_WORDS).split(' ').any(|common| common == small)
        };
        let name = title.split_whitespace().filter(own).collect::<Vec<_>>().join(" ");
        if name.is_empty() { format!("{number} {title}") } else { format!("{number} {name}") }
    }

    /// Returns a constituency's display name, like [`constituency`](Self::constituency). In an election for a single
    /// office, it returns "The whole election" instead.
    pub(super) fn constituency_in(self, definition: &Definition, constituency: &Constituency) -> String {
        if super::is_single_office(definition) {
            return self.language().say("The whole election").to_owned();
        }
        // Constituencies that come with station codes were numbered by a tool, so only their titles mean anything.
        if places::has_codes(definition) {
            return self.title(&constituency.title).to_owned();
        }
        self.constituency(constituency)
    }

    /// Returns a candidate's name as printed on the ballot. Ballots are not printed in English, so English pages show a
    /// transliteration of the Kyrgyz name.
    pub(super) fn candidate(self, candidate: &Candidate) -> Cow<'_, str> {
        match self {
            Self::Ky => Cow::Borrowed(&candidate.name_ky),
            Self::Ru => Cow::Borrowed(&candidate.name_ru),
            Self::En => Cow::Owned(transliterate(&candidate.name_ky)),
        }
    }

    /// Returns the labels of a protocol's counts, in order: each candidate with their ballot position, then "against
    /// all" and invalid ballots.
    pub(super) fn count_labels(self, candidates: &[Candidate]) -> impl Iterator<Item = (Option<u32>, String)> {
        let names = candidates.iter().map(move |one| (Some(one.position), self.candidate(one).into_owned()));
        names.chain([words::AGAINST_ALL, words::INVALID].map(|word| (None, self.phrase(word).to_owned())))
    }

    /// Names a unit within its station, in lower case: the polling room or one of the mobile boxes.
    pub(super) fn unit(self, number: u32) -> String {
        tamga_labels::unit(number, self.language())
    }

    /// Returns a station's display name: its code if it has one, and otherwise [`station`](Self::station).
    pub(super) fn station_in(self, definition: &Definition, station: &Station) -> String {
        if definition.station_label(station.number).is_none() {
            return self.station(station);
        }
        let name = format!("{} {}", self.phrase(words::STATION), definition.station_code(station.number));
        match places::distinct_title(definition, station.number) {
            Some(title) => format!("{name}, {title}"),
            None => name,
        }
    }

    /// Returns a station's display title. The station's number is prepended unless the title already contains it.
    ///
    /// Only a generic title (a [`StationLabel`]) is shortened or translated. Any other title names a place and is shown
    /// in full. In "Бишкек, школа № 5", for example, 5 is the number of the school, not of the station.
    pub(super) fn station(self, station: &Station) -> String {
        let title = match (self, StationLabel::parse(&station.title)) {
            (Self::Ky, Some(label)) if label.ky == "УИК" => {
                let (number, place) = label.rest.split_at(label.rest.find([' ', ',']).unwrap_or(label.rest.len()));
                format!("№ {number} УШК{place}")
            }
            (Self::Ky, Some(label)) => format!("{} № {}", label.ky, label.rest),
            (Self::Ru, Some(label)) => format!("{} № {}", capitalise(label.ru), label.rest),
            (Self::En, Some(label)) => {
                let kind = ["Polling station", "Remote voting station", "Polling station abroad"];
                let kind = kind.get(usize::from(station.station_kind)).unwrap_or(&kind[0]);
                format!("{kind} {}", transliterate(label.rest))
            }
            (Self::En, None) => transliterate(&station.title),
            (Self::Ky | Self::Ru, None) => station.title.clone(),
        };
        if has_number(&title, station.number) { title } else { format!("{}. {title}", station.number) }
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
pub(super) fn has_number(text: &str, number: u32) -> bool {
    text.split(|sign: char| !sign.is_ascii_digit()).any(|digits| digits.parse() == Ok(number))
}

pub(super) fn capitalise(text: &str) -> String {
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
pub(super) fn transliterate(text: &str) -> String {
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

/// Normalises text for searching: lower-case Latin letters and digits, with common spelling variants merged.
pub(super) fn normalise_for_search(text: &str) -> String {
    let small =
        transliterate(text).to_lowercase().replace("zh", "j").replace("kh", "h").replace("yo", "e").replace('y', "i");
    let plain: String = small.chars().map(|sign| if sign.is_alphanumeric() { sign } else { ' ' }).collect();
    plain.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use tamga_ledger::kinds::Title;

    use super::*;

    fn station(number: u32, station_kind: u8, title: &str) -> Station {
        let title = title.to_owned();
        let units = vec![1];
        Station { number, station_kind, constituency: 1, title, opens_ms: 0, closes_ms: 0, units }
    }

    #[test]
    fn place_names_are_formatted_for_each_language() {
        let title = |ky: &str, ru: &str, en: &str| Title { ky: ky.to_owned(), ru: ru.to_owned(), en: en.to_owned() };
        let nooken = title("№ 15 Ноокен шайлоо округу", "Избирательный округ № 15 Ноокен", "Constituency No 15 Nooken");
        let nooken = Constituency { number: 15, title: nooken, seats: 3, candidates: Vec::new() };
        assert_eq!(Lang::ALL.map(|lang| lang.constituency(&nooken)), ["15 Ноокен", "15 Ноокен", "15 Nooken"]);

        let abroad = station(2520, 2, "Чет өлкө / за рубежом № 2520 (Токио, Сеул)");
        assert_eq!(Lang::Ky.station(&abroad), "Чет өлкө № 2520 (Токио, Сеул)");
        assert_eq!(Lang::Ru.station(&abroad), "За рубежом № 2520 (Токио, Сеул)");
        assert_eq!(Lang::En.station(&abroad), "Polling station abroad 2520 (Tokio, Seul)");
        assert_eq!(Lang::En.station(&station(7, 0, "УИК № 7")), "Polling station 7");
        assert_eq!(Lang::Ky.station(&station(7, 0, "УИК № 7, школа")), "№ 7 УШК, школа");
        assert_eq!(Lang::Ru.station(&station(7, 0, "Школа № 3, Баткен")), "7. Школа № 3, Баткен");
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
            let station = station(number, 0, title);
            assert_eq!(Lang::En.station(&station), english);
            for lang in [Lang::Ky, Lang::Ru] {
                let place = title.trim_start_matches("УИК № 1004");
                assert!(lang.station(&station).ends_with(place), "{}", lang.station(&station));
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
