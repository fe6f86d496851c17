//! The field in which people choose a place. It is a list in a small election, and a search in a large one.

use super::super::names;
use super::Routes;
use super::fields::{place_value, station_places, with_blank};
use super::page::Page;
use axum::extract::Query;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use maud::{Html, html};
use tamga_labels::places::has_codes;
use tamga_labels::stations::StationIndex;
use tamga_ledger::record::Scope;
use tamga_web::{FormData, FormField, script};

/// With more places than this, the field is a search.
const LISTED_MAX: usize = 40;
const MATCHES_SHOWN: usize = 12;

pub(super) fn routes() -> Routes {
    Routes::new()
        .route("/places.js", get(async || script(include_str!("places.js"))))
        .route("/{language}/places", get(suggest))
}

/// Returns the places that `typed` means: the one with exactly that number, or all whose names contain every word.
fn search(page: &Page, places: &[Scope], typed: &str) -> Vec<Scope> {
    let number = if has_codes(page.definition()) { typed.to_owned() } else { typed.replace('/', "-") };
    if let Some(exact) = places.iter().find(|scope| to_value(page, **scope) == number) {
        return vec![*exact];
    }
    let coded = StationIndex::new(page.definition()).find_all(typed);
    if !coded.is_empty() {
        let is_coded = |scope: &Scope| scope.station().is_some_and(|station| coded.binary_search(&station).is_ok());
        return places.iter().copied().filter(is_coded).collect();
    }
    let typed = typed.to_lowercase();
    let is_match = |scope: &Scope| {
        let name = names::searchable(page.definition(), *scope, page.language);
        // A number matches only whole, or a mistyped 501 would silently choose station 5010.
        let has_word = |word: &str| match word.parse::<u32>() {
            Ok(_) => name.split(|letter: char| !letter.is_ascii_digit()).any(|number| number == word),
            Err(_) => name.contains(word),
        };
        !typed.is_empty() && typed.split_whitespace().take(8).all(has_word)
    };
    places.iter().copied().filter(is_match).collect()
}

fn to_options(page: &Page, places: &[Scope]) -> Vec<(String, String)> {
    places
        .iter()
        .map(|scope| (to_value(page, *scope), names::place(page.definition(), *scope, page.language)))
        .collect()
}

/// Returns the options that the browser suggests while somebody types.
async fn suggest(page: Page, Query(query): Query<Vec<(String, String)>>) -> Response {
    let query: FormData = query.into_iter().collect();
    page.blocking(move |page| {
        let mut found = search(page, &station_places(page), query.text("typed"));
        found.truncate(MATCHES_SHOWN);
        let options = html! { @for (value, name) in to_options(page, &found) { option value=(value) { (name) } } };
        axum::response::Html(options.into_string()).into_response()
    })
    .await
}

pub(super) fn render(page: &Page, form: &FormData, places: &[Scope]) -> Html {
    let language = page.language;
    if places.len() <= LISTED_MAX {
        return html! {
            (FormField::select("place", language.say("Place"), with_blank(to_options(page, places))).state(form))
        };
    }
    let found = search(page, places, form.text("place"));
    let shown = to_options(page, &found[..found.len().min(MATCHES_SHOWN)]);
    html! {
        (FormField::text("place", language.say("Place")).hint(language.say("Station's number or name")).state(form))
        datalist id="place-suggestions" data-source=(page.url("/places")) {}
        @if let [(_, name)] = &shown[..] {
            p id="place-found" { strong { (name) } }
        } @else if !shown.is_empty() {
            (FormField::radios("found", language.say("Matching places"), shown).state(form))
        }
        script src="/places.js" defer {}
    }
}

pub(super) fn read(page: &Page, form: &mut FormData, places: &[Scope]) -> Option<Scope> {
    let language = page.language;
    let found = search(page, places, form.text("place"));
    let chosen = found.iter().find(|scope| found.len() == 1 || to_value(page, **scope) == form.text("found"));
    if chosen.is_none() {
        let error = match found.len() {
            0 if places.len() <= LISTED_MAX => language.say("Choose one of the options."),
            0 => language.say("No place matches. Type a station's number, or part of its name."),
            _ => language.say("Several places match. Choose one below, or type more."),
        };
        form.reject("place", error);
    }
    chosen.copied()
}

/// Returns the text that chooses a place. A station with a code is never chosen by its number, which may be the code of
/// another station.
fn to_value(page: &Page, scope: Scope) -> String {
    let definition = page.definition();
    let station = scope.station().and_then(|number| definition.station(number)).filter(|_| has_codes(definition));
    match (station, scope) {
        (Some(station), Scope::Unit(unit)) if station.units.len() > 1 => {
            format!("{}/{}", definition.station_code(station.number), unit.unit)
        }
        (Some(station), _) => definition.station_code(station.number),
        (None, _) => place_value(scope),
    }
}

/// Returns the value of the query parameter `place` that fills in a form's field.
pub(super) fn to_query(page: &Page, scope: Scope) -> String {
    tamga_labels::links::encoded(&to_value(page, scope))
}

/// Returns the address of the form at `path`, with `place` filled in.
pub(super) fn link(page: &Page, path: &str, place: Option<Scope>) -> String {
    page.url(&place.map_or_else(|| path.to_owned(), |scope| format!("{path}?place={}", to_query(page, scope))))
}
