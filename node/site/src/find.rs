//! A single search field for station numbers and places, candidates, constituencies, territories and protocol codes.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use std::collections::{BTreeMap, BTreeSet};
use tamga_words::Language;

use http::{StatusCode, header};
use maud::{Html, html};
use serde_json::json;
use tamga_labels::ballot::BallotKind;
use tamga_labels::names::{
    ACCENTED_LETTERS, has_number, name_position, normalise_for_search, station_name, transliterate,
};
use tamga_labels::places::has_codes;
use tamga_ledger::definition::{Definition, Territory};
use tamga_ledger::kinds::{Candidate, Constituency, Station};

use super::answer::{Response, respond};
use super::frame::{PageContent, still_indexing};
use super::{
    PublishedState, Scene, Site, candidate, constituency, is_single_office, is_unused_spare, paper, parallel,
    territories,
};
use tamga_labels::stations::StationIndex;

/// Search queries are truncated to this many characters.
const LETTERS_MAX: usize = 200;
/// The maximum number of search results shown in each category.
const SHOWN_MAX: usize = 30;

/// How the words begin that people put beside a station's number, as [`normalise_for_search`] spells them. A space
/// ends a word that also begins surnames.
const STATION_WORDS: [&str; 9] =
    ["shailoo ", "uchast", "ushk", "shuk", "uik", "izbirateln", "nomer", "pollin", "station"];

/// Renders the search field, pre-filled with `asked`.
pub(super) fn field(scene: &Scene, asked: &str) -> Html {
    html! {
        form.find role="search" method="get" action=(scene.link("find")) {
            (scene.same_moment())
            label for="q" {
                @if !scene.is_single_office() { (scene.say("My polling station or constituency")) }
                @else if scene.ballot_kind() == BallotKind::Candidates {
                    (scene.say("My polling station or candidate"))
                } @else { (scene.say("My station")) }
            }
            div {
                input #q type="search" name="q" value=(asked) maxlength=(LETTERS_MAX) required autocomplete="off"
                    aria-describedby="q-hint";
                button type="submit" { (scene.say("Find")) }
            }
            small #q-hint {
                @if !scene.has_roll() { (scene.say("Station number or location, or a name")) }
                @else { (scene.say("Station number or location, a name, or a protocol code")) }
            }
        }
    }
}

/// Returns a station's display name, or just its number if it is not in the definition.
pub(super) fn station(scene: &Scene, number: u32) -> String {
    scene.definition.station(number).map_or_else(|| number.to_string(), |station| scene.station_name(station))
}

/// The results of a search.
#[derive(Debug, Default)]
struct SearchResults<'a> {
    constituencies: Vec<&'a Constituency>,
    candidates: Vec<(&'a Constituency, &'a Candidate)>,
    stations: Vec<&'a Station>,
    territories: Vec<&'a Territory>,
}

impl SearchResults<'_> {
    const fn is_empty(&self) -> bool {
        self.constituencies.is_empty()
            && self.candidates.is_empty()
            && self.stations.is_empty()
            && self.territories.is_empty()
    }
}

/// Serves `GET /{lang}/find?q=`, the search page.
pub(super) fn page(scene: Scene) -> Response {
    let asked: String = scene.parameter("q").unwrap_or_default().trim().chars().take(LETTERS_MAX).collect();
    if let Some(code) = paper::code_in(&asked).filter(|code| paper::is_known(&scene, code)) {
        return redirect(&scene.link(&format!("p/{code}")));
    }
    let mut found = search(&scene, &asked);
    // Without a number, a word such as "Шайлообек" is more likely a name.
    if found.is_empty() || (found.stations.is_empty() && asked.contains(|sign: char| sign.is_ascii_digit())) {
        found.stations = guess_stations(&scene, &remove_station_words(&asked));
    }
    found.stations.retain(|station| scene.is_listed(station.number));
    let place = match (&found.constituencies[..], &found.candidates[..], &found.stations[..], &found.territories[..]) {
        ([one], [], [], []) => Some(constituency::path(&scene.definition, one.number)),
        ([], [(within, one)], [], []) => Some(candidate::path(within.number, one.position)),
        ([], [], [one], []) => Some(format!("stations/{}", one.number)),
        ([], [], [], [one]) => Some(format!("territories/{}", one.number)),
        _ => None,
    };
    if let Some(place) = place {
        return redirect(&scene.link(&place));
    }
    let is_nothing = found.is_empty();
    // Names are indexed early, but protocol codes may not be indexed yet.
    if is_nothing && !scene.has_read && paper::code_in(&asked).is_some() {
        return still_indexing(&scene.site, scene.lang);
    }
    let main = html! {
        (field(&scene, &asked))
        @if asked.is_empty() {
            // A mirror searches in the browser, so these lists are the fallback without JavaScript. Nodes serve the
            // same page.
            (browse(&scene))
            p { a href=(scene.link("stations")) { (scene.say("Polling stations")) " →" } }
        }
        @else if is_nothing {
            @if is_written_as_code(&asked) {
                p.note { (paper::explain_unknown_code(&scene)) }
            } @else { p.note { (no_results_message(scene.lang, scene.is_single_office())) } }
            (browse(&scene))
        } @else { (render_results(&scene, &found)) }
    };
    PageContent::new("find", scene.say("Find"), main).answer(&scene)
}

/// Returns whether a query is written like a protocol's code. A surname has no digit or hyphen, and a town with a
/// station's number rarely has two groups of five.
fn is_written_as_code(asked: &str) -> bool {
    let is_grouped = asked.split_whitespace().all(|group| group.chars().count() >= 5);
    paper::code_in(asked).is_some() && is_grouped && asked.contains(|sign: char| sign == '-' || sign.is_ascii_digit())
}

/// Removes the words for "polling station" from a query such as "Арашан участогу" or "№7101 УШК".
fn remove_station_words(asked: &str) -> String {
    let is_separator = |sign: char| !sign.is_alphanumeric();
    let is_meant = |part: &&str| {
        let word = normalise_for_search(part) + " ";
        !STATION_WORDS.iter().any(|stem| word.starts_with(stem))
    };
    let rest: String = asked.split_inclusive(is_separator).filter(is_meant).collect();
    rest.trim_matches(is_separator).to_owned()
}

/// Finds the stations that a query names. If there are none, its words may also name their region and district, as in
/// "Бишкек 1002".
fn guess_stations<'a>(scene: &'a Scene, asked: &str) -> Vec<&'a Station> {
    let named = search(scene, asked).stations;
    let words = split_query(asked);
    // A number alone has been looked for already, and must not match the number in a district's name.
    if !named.is_empty() || !asked.contains(char::is_alphabetic) {
        return named;
    }
    let definition = &scene.definition;
    let is_meant = |one: &&Station| {
        let place = name_territories(definition, one.number);
        has_words(&[&identify_station(definition, one.number), &one.title, &scene.station_name(one), &place], &words)
    };
    definition.stations().values().filter(is_meant).collect()
}

/// Returns the names of a station's district and region, in every language.
fn name_territories(definition: &Definition, station: u32) -> String {
    let territories = definition.territory_of(station).into_iter().chain(definition.region_of(station));
    let names = territories.flat_map(|one| [&one.title.ky, &one.title.ru, &one.title.en]);
    names.map(|name| normalise_for_search(name)).collect::<BTreeSet<_>>().into_iter().collect::<Vec<_>>().join(" ")
}

/// Splits a query into the texts that a name must contain. Numbers must match in full, so that 7 does not match 17.
fn split_query(asked: &str) -> Vec<String> {
    let is_number = |word: &str| word.bytes().all(|sign| sign.is_ascii_digit());
    let whole = |word: &str| if is_number(word) { format!(" {word} ") } else { word.to_owned() };
    normalise_for_search(asked).split(' ').filter(|word| !word.is_empty()).map(whole).collect()
}

/// Returns whether there are any `words`, and `texts` contain them all.
fn has_words(texts: &[&str], words: &[String]) -> bool {
    let text = format!(" {} ", normalise_for_search(&texts.join(" ")));
    !words.is_empty() && words.iter().all(|word| text.contains(word.as_str()))
}

fn redirect(place: &str) -> Response {
    let mut answer = respond([(header::LOCATION, place), (header::CACHE_CONTROL, "no-cache")], "");
    *answer.status_mut() = StatusCode::SEE_OTHER;
    answer
}

/// Renders links to the lists of constituencies and territories, as an alternative to searching.
fn browse(scene: &Scene) -> Html {
    html! {
        @if !scene.is_single_office() {
            p { a href=(scene.link("constituencies")) { (scene.say("Constituencies")) " →" } }
        }
        @if !scene.definition.territories().is_empty() {
            p { a href=(scene.link("territories")) { (scene.say("Territories")) " →" } }
        }
    }
}

fn no_results_message(lang: Language, is_single_office: bool) -> &'static str {
    if is_single_office {
        return lang
            .say("Nothing was found. Try just the station's number, part of its name, or a candidate's surname.");
    }
    lang.say(
        "Nothing was found. Try just the station's number, part of its name, or a candidate's surname. Stations are \
         also listed under their constituencies.",
    )
}

/// Builds the search index that `files.js` uses on a mirror: normalised names, display names and URLs.
pub(super) fn places(site: &Site, published: &PublishedState, lang: Language) -> String {
    let lists = site.record_index.now();
    let definition = lists.definition();
    let address = |rest: String| format!("{}/{rest}", lang.code());
    let mut places: Vec<(String, String, String)> = Vec::new();
    let mut add = |texts: &[&str], shown: String, rest: String| {
        places.push((format!(" {} ", normalise_for_search(&texts.join(" "))), shown, address(rest)));
    };
    let called = station_terms();
    let is_listed = |station: &&Station| !is_unused_spare(definition, &published.view, station.number);
    for station in definition.stations().values().filter(is_listed) {
        let number = station.number;
        let shown = station_name(definition, station, lang);
        add(
            &[&identify_station(definition, number), &station.title, &shown, &called],
            shown.clone(),
            format!("stations/{number}"),
        );
    }
    for one in definition.constituencies() {
        let number = one.number.to_string();
        let is_parallel = parallel::is_parallel(site);
        let path_of = if is_parallel { parallel::contest_path } else { constituency::path };
        let place = path_of(definition, one.number);
        let is_single = is_single_office(definition);
        if !is_single {
            add(
                &[&number, &one.title.ky, &one.title.ru, &one.title.en],
                lang.constituency_in(definition, one),
                place.clone(),
            );
        }
        for candidate in &one.candidates {
            let name = name_position(definition, one.number, candidate.position, lang);
            let shown = if is_single { name } else { format!("{name}, {}", lang.constituency_in(definition, one)) };
            let path = if is_parallel { place.clone() } else { candidate::path(one.number, candidate.position) };
            add(&[&candidate.name_ky, &candidate.name_ru], shown, path);
        }
    }
    for one in definition.territories() {
        let title = &one.title;
        add(&[&title.ky, &title.ru, &title.en], lang.title(title).to_owned(), format!("territories/{}", one.number));
    }
    let letters =
        ('а'..='я').chain(['ё', 'ң', 'ө', 'ү']).map(|sign| (sign.to_string(), transliterate(&sign.to_string())));
    let mut letters: BTreeMap<String, String> = letters.collect();
    for (plain, accented) in ACCENTED_LETTERS {
        letters.extend(accented.chars().map(|letter| (letter.to_string(), plain.to_string())));
    }
    let nothing = no_results_message(lang, is_single_office(definition));
    // The stations come first in `places`, in this order.
    let stations = definition.stations().values().filter(is_listed);
    let within: Vec<String> = stations.map(|station| name_territories(definition, station.number)).collect();
    json!({ "letters": letters, "nothing": nothing, "stationWords": STATION_WORDS, "places": places, "within": within })
        .to_string()
}

/// Finds the constituencies, candidates, territories and stations whose name contains every word of the query. If the
/// query is a number, it finds the stations and the constituency with that number instead.
fn search<'a>(scene: &'a Scene, asked: &str) -> SearchResults<'a> {
    let definition = &scene.definition;
    let number = asked.trim_start_matches(|sign: char| sign == '№' || sign.is_whitespace()).parse::<u32>();
    let found = StationIndex::new(definition).find_all(asked);
    if let (Ok(number), false) = (number, has_codes(definition)) {
        // People know the number in a station's name, which may differ from its number in the ledger.
        let named = |station: &&Station| found.contains(&station.number) || has_number(&station.title, number);
        return SearchResults {
            constituencies: definition.constituency(number).into_iter().filter(|_| !scene.is_single_office()).collect(),
            candidates: Vec::new(),
            territories: Vec::new(),
            stations: definition.stations().values().filter(named).collect(),
        };
    }
    if !found.is_empty() {
        let stations = found.into_iter().filter_map(|number| definition.station(number)).collect();
        return SearchResults { stations, ..SearchResults::default() };
    }
    let words = split_query(asked);
    let has = |texts: &[&str]| has_words(texts, &words);
    // Match the words for "station" only in full, because they contain names such as `Ли` and `Ток`.
    let called = normalise_for_search(&station_terms());
    let called = called.split(' ').filter(|one| words.iter().any(|word| word == one)).collect::<Vec<_>>().join(" ");
    let is_meant = |one: &&Station| {
        has(&[&identify_station(definition, one.number), &one.title, &scene.station_name(one), &called])
    };
    let constituencies = definition.constituencies();
    let in_one = |one: &'a Constituency| {
        let here = one.candidates.iter().filter(|candidate| has(&[&candidate.name_ky, &candidate.name_ru]));
        here.map(move |candidate| (one, candidate)).collect::<Vec<_>>()
    };
    // List exact spellings first, since there may be many approximate matches.
    let mut candidates: Vec<_> = constituencies.iter().flat_map(in_one).collect();
    candidates.sort_by_key(|(_, one)| !is_spelled(asked, &[&one.name_ky, &one.name_ru, &transliterate(&one.name_ky)]));
    let is_territory = |one: &&Territory| has(&[&one.title.ky, &one.title.ru, &one.title.en]);
    let titles = |one: &&Constituency| !scene.is_single_office() && has(&[&one.title.ky, &one.title.ru, &one.title.en]);
    SearchResults {
        constituencies: constituencies.iter().filter(titles).collect(),
        candidates,
        territories: definition.territories().iter().filter(is_territory).collect(),
        stations: definition.stations().values().filter(is_meant).collect(),
    }
}

/// Returns the words that single a station out: its number, or else its code and territory. People often leave out a
/// code's leading zeros.
fn identify_station(definition: &Definition, number: u32) -> String {
    let Some(label) = definition.station_label(number) else { return number.to_string() };
    let territory = definition.territory_of(number).map_or("", |territory| &territory.title.ky);
    format!("{} {territory}", label.code.trim_start_matches('0'))
}

/// Returns the translations of "polling station" in all supported languages, joined by spaces.
fn station_terms() -> String {
    Language::ALL.map(|lang| lang.say("Polling station")).join(" ")
}

/// Returns whether any of `names` contains the search query as typed, ignoring case.
fn is_spelled(asked: &str, names: &[&str]) -> bool {
    let asked = asked.to_lowercase();
    names.iter().any(|name| name.to_lowercase().contains(&asked))
}

fn render_results(scene: &Scene, found: &SearchResults<'_>) -> Html {
    let constituency = |one: &Constituency| scene.constituency_link(one.number);
    let more = |all: usize| {
        html! { @if all > SHOWN_MAX { p.aside { (scene.say("There are more results. Add a word to narrow the search.")) } } }
    };
    html! {
        @if !found.territories.is_empty() {
            h2 { (scene.say("Territories")) }
            ul.plain { @for one in found.territories.iter().take(SHOWN_MAX) { li { (territories::link(scene, one)) } } }
            (more(found.territories.len()))
        }
        @if !found.stations.is_empty() {
            h2 { (scene.say("Polling stations")) }
            ul.plain {
                @for one in found.stations.iter().take(SHOWN_MAX) {
                    li {
                        a href=(scene.link(&format!("stations/{}", one.number))) { (scene.station_name(one)) }
                        (super::evidence::render_flag(scene, scene.supplement.assessed_station(one.number)))
                    }
                }
            }
            (more(found.stations.len()))
        }
        @if !found.candidates.is_empty() {
            h2 { (scene.choices_heading()) }
            ul.plain {
                @for (place, one) in found.candidates.iter().take(SHOWN_MAX) {
                    li {
                        (candidate::link(scene, place, one.position))
                        @if !scene.is_single_office() { ", " (scene.constituency_name(place)) }
                    }
                }
            }
            (more(found.candidates.len()))
        }
        @if !found.constituencies.is_empty() {
            h2 { (scene.say("Constituencies")) }
            ul.plain { @for one in &found.constituencies { li { a href=(constituency(one)) { (scene.constituency_name(one)) } } } }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_for_a_station_are_removed_from_beside_its_number() {
        for asked in ["1002-шайлоо участкасы", "№1002 УШК", "избирательный участок № 1002", "Polling station 1002"]
        {
            assert_eq!(remove_station_words(asked), "1002", "{asked}");
        }
        assert_eq!(remove_station_words("УИК North/1"), "North/1");
        assert_eq!(remove_station_words("Шайлообеков"), "Шайлообеков");
    }

    #[test]
    fn letters_that_a_keyboard_may_lack_match_their_plain_forms() {
        for (typed, name) in [("Жаны-Арык", "Жаңы-Арык"), ("Tirane", "Tiranë"), ("Chisinau", "Chișinău")]
        {
            assert_eq!(normalise_for_search(typed), normalise_for_search(name));
        }
    }

    #[test]
    fn town_with_a_number_is_not_taken_for_a_code() {
        assert_eq!(["Tirane 1700", "p2djz jacr0", "P2DJZ-JACR0"].map(is_written_as_code), [false, true, true]);
    }
}
