//! Acts that cover many places. The ledger has one record for each place, and people see them as one act.

use super::super::names;
use super::describe::{read_act, render_act};
use super::fields::{Options, read_choice, with_blank};
use super::page::Page;
use maud::{Html, html};
use std::collections::BTreeMap;
use tamga_author::author::Draft;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::LegalAct;
use tamga_ledger::record::Scope;
use tamga_ledger::state::RecordedAct;
pub(super) use tamga_verify::act_copies::group_by_decision as group;
use tamga_verify::report::effect_word;
use tamga_web::{FormData, FormField};
use tamga_words::say;

/// The value of the option that stands for every station.
const EVERYWHERE: &str = "all";
/// The prefix of an option that stands for all records of an act.
const WHOLE: &str = "whole-";

pub(super) fn name(page: &Page, parts: &[&RecordedAct]) -> String {
    match parts {
        [only] => names::act(page.definition(), only, page.language),
        [] => String::new(),
        [RecordedAct { act, .. }, ..] => say!(
            page.language,
            "{number}, {date}: {effect}; places: {places}",
            number = act.number,
            date = act.date,
            effect = effect_word(act.effect.slug(), page.language),
            places = parts.len()
        ),
    }
}

/// Lists what can be cancelled or suspended, newest first: each whole act, followed by its single places.
pub(super) fn options(page: &Page) -> Options {
    let mut options = Vec::new();
    for parts in group(page.state().acts()).iter().rev() {
        options.extend((parts.len() > 1).then(|| ([WHOLE, &parts[0].id.to_string()].concat(), name(page, parts))));
        options.extend(parts.iter().map(|part| (part.id.to_string(), name(page, &[part]))));
    }
    options
}

/// Returns the records that the user has chosen from [`options`].
pub(super) fn read_earlier(page: &Page, form: &mut FormData) -> Option<Vec<RecordId>> {
    let acts = page.state().acts();
    let whole = group(acts).into_iter();
    let whole =
        whole.map(|parts| ([WHOLE, &parts[0].id.to_string()].concat(), parts.iter().map(|part| part.id).collect()));
    read_choice(form, "act", whole.chain(acts.iter().map(|act| (act.id.to_string(), vec![act.id]))), page.language)
}

/// Lists the territories that this console covers, as `(value, title, stations)`.
fn list_territories(page: &Page) -> Vec<(String, String, Vec<u32>)> {
    let definition = page.definition();
    let all = definition.stations().keys().copied().collect();
    let mut territories = vec![(EVERYWHERE.to_owned(), page.language.say("All stations").to_owned(), all)];
    for one in definition.territories() {
        let title = names::title(&one.title, page.language).to_owned();
        territories.push((one.number.to_string(), title, definition.stations_in(one.number)));
    }
    territories.retain(|(.., stations)| !stations.is_empty() && stations.iter().all(|one| page.covers_station(*one)));
    territories
}

pub(super) fn render_territory(page: &Page, form: &FormData) -> Html {
    let options = list_territories(page).into_iter().map(|(value, title, _)| (value, title)).collect();
    html! {
        (FormField::select("territory", page.language.say("Or a whole territory"), with_blank(options)).state(form))
    }
}

/// Returns the stations of the chosen territory.
pub(super) fn read_territory(page: &Page, form: &mut FormData) -> Option<Vec<u32>> {
    if !form.text("place").is_empty() {
        form.reject("territory", page.language.say("Choose either a place or a territory."));
        return None;
    }
    let choices = list_territories(page).into_iter().map(|(value, _, stations)| (value, stations));
    read_choice(form, "territory", choices, page.language)
}

/// Describes drafts to their signers if they are several legal acts. Returns `None` for all other drafts.
pub(super) fn describe(page: &Page, drafts: &[Draft]) -> Option<Html> {
    let acts: Vec<LegalAct> = drafts.iter().map(|draft| read_act(draft.record())).collect::<Option<_>>()?;
    let parts: Vec<_> = drafts.iter().map(|draft| draft.record().scope).zip(&acts).collect();
    (parts.len() > 1).then(|| render_parts(page, &parts))
}

/// Describes an act's records. Those that differ only in their station are described once, with a list of stations.
pub(super) fn render_parts(page: &Page, parts: &[(Scope, &LegalAct)]) -> Html {
    let language = page.language;
    let definition = page.definition();
    let is_station = |scope| matches!(scope, Scope::Station(_));
    html! {
        @for run in parts.chunk_by(|one, next| one.1 == next.1 && is_station(one.0) && is_station(next.0)) {
            @if let [(scope, act)] = run { (render_act(page, *scope, act)) } @else {
                (render_act(page, Scope::Election, run[0].1))
                p.covered { strong { (language.say("Stations")) ": " (run.len()) } }
                @for (territory, scopes) in &group_by_territory(page, run) {
                    @let all = territory.and_then(|number| definition.territory(number)).map(|one| one.stations.len());
                    details open[run.len() <= 100] {
                        summary {
                            (territory.map_or_else(|| language.say("Stations").to_owned(),
                                |one| names::territory(definition, one, language))) ": "
                            (say!(
                                language,
                                "{received} of {total}",
                                received = scopes.len(),
                                total = all.unwrap_or(scopes.len())
                            ))
                        }
                        ul.places { @for scope in scopes { li { (names::place(definition, *scope, language)) } } }
                    }
                }
            }
        }
    }
}

fn group_by_territory(page: &Page, parts: &[(Scope, &LegalAct)]) -> BTreeMap<Option<u32>, Vec<Scope>> {
    let mut territories: BTreeMap<_, Vec<Scope>> = BTreeMap::new();
    for (scope, _) in parts {
        let territory = scope.station().and_then(|station| page.definition().territory_of(station));
        territories.entry(territory.map(|territory| territory.number)).or_default().push(*scope);
    }
    territories
}
