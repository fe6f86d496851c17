//! Form fields in which people choose signers, places and candidates by name.

use super::super::names;
use super::page::Page;
use maud::{Html, html};
use tamga_author::author::TypedTime;
use tamga_labels::zone::Zone;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::record::{Scope, UnitId};
use tamga_web::{FormData, FormField};
use tamga_words::{Language, say};

pub(super) use tamga_author::drafting::Cosigners;

pub(super) type Options = Vec<(String, String)>;

/// The checkbox that asks for the signature of any one of the ticked organisations, instead of all of them.
pub(super) const ANY_ONE: &str = "any";

/// Returns whether this console's author cannot sign the record alone.
fn needs_others(page: &Page, cosigners: Cosigners) -> bool {
    !page.is_commission() || matches!(cosigners, Cosigners::Quorum | Cosigners::Required)
}

/// Returns the name, display title and record key of each organisation other than the record's author. A territorial
/// commission and the central one count as the same organisation.
fn other_organisations(page: &Page) -> Vec<(String, String, PublicKey)> {
    let organisations = page.state().election().into_iter().flat_map(|election| &election.organisations);
    let with_keys = organisations.skip(usize::from(page.is_commission())).filter_map(|one| {
        let key = page.state().nodes().organisation(&one.name)?.record_key;
        Some((one.name.clone(), names::title(&one.title, page.language).to_owned(), key))
    });
    with_keys.filter(|(name, ..)| Some(name.as_str()) != page.organisation()).collect()
}

pub(super) fn render_cosigners(page: &Page, form: &FormData, cosigners: Cosigners) -> Html {
    let language = page.language;
    let error = form.error("with");
    html! {
        @if needs_others(page, cosigners) || cosigners == Cosigners::Optional {
            fieldset {
                legend { (language.say("Who else signs")) }
                @if !needs_others(page, cosigners) {
                    p.hint {
                        (language.say("Usually nobody. A court's declaration for an undecided seat needs a quorum, and \
                             undoing an act that several organisations signed may need them again."))
                    }
                }
                @for (index, (name, title, _)) in other_organisations(page).iter().enumerate() {
                    label.choice.inline {
                        input type="checkbox" name="with" value=(name)
                        checked[form.all("with").contains(&name.as_str())]
                            autofocus[error.is_some() && index == 0];
                        " " (title)
                    }
                }
                @if cosigners == Cosigners::Required && page.is_commission() {
                    (FormField::checkbox(ANY_ONE, language.say("Any one of the ticked organisations is enough"))
                        .state(form))
                }
                @if let Some(error) = error { p.error { (error) } }
            }
        }
    }
}

/// Returns the author's key, or rejects the form if this console cannot author records.
pub(super) fn read_author(page: &Page, form: &mut FormData) -> Option<PublicKey> {
    let author = page.author();
    if author.is_none() {
        form.reject("", page.language.say("This console's key does not belong to a commission or an organisation."));
    }
    author
}

/// Returns the record's signers, starting with its author.
pub(super) fn read_signers(page: &Page, form: &mut FormData, cosigners: Cosigners) -> Option<Vec<PublicKey>> {
    let mut signers = vec![read_author(page, form)?];
    let has_added = cosigners == Cosigners::Optional && form.has("with");
    if !needs_others(page, cosigners) && !has_added {
        return Some(signers);
    }
    let chosen = other_organisations(page).into_iter().filter(|(name, ..)| form.all("with").contains(&name.as_str()));
    signers.extend(chosen.map(|(.., key)| key));
    if cosigners == Cosigners::Quorum && lacks_quorum(page, &signers) {
        form.reject("with", explain_missing_signers(page, cosigners));
        return None;
    }
    if signers.len() < 2 {
        form.reject("with", explain_missing_signers(page, cosigners));
        return None;
    }
    Some(signers)
}

/// Says how many more organisations must be chosen.
pub(super) fn explain_missing_signers(page: &Page, cosigners: Cosigners) -> String {
    let language = page.language;
    let Some(trust) = page.view.trust.as_ref().filter(|_| cosigners == Cosigners::Quorum) else {
        return language.say("Choose another organisation to sign with you.").to_owned();
    };
    let names: Vec<&str> = page.state().nodes().organisations().map(|(name, _)| name).collect();
    let all = names.len();
    let is_quorum = |count: &usize| trust.policy().satisfied_by_organisations(names.iter().copied().take(*count));
    let quorum = (1..all).find(is_quorum).unwrap_or(all);
    say!(language, "This needs a quorum: {quorum} of the {all} organisations, including yours.", quorum, all)
}

fn lacks_quorum(page: &Page, signers: &[PublicKey]) -> bool {
    let names = signers.iter().filter_map(|key| page.state().organisation_of(&key.id()));
    page.view.trust.as_ref().is_some_and(|trust| !trust.policy().satisfied_by_organisations(names))
}

/// Renders one of several checkboxes that share a `name`. `is_default` applies until the form has been submitted.
pub(super) fn render_choice(form: &FormData, name: &str, value: &str, title: &str, is_default: bool) -> Html {
    let is_ticked = if form.is_empty() { is_default } else { form.all(name).contains(&value) };
    html! { label.choice { input type="checkbox" name=(name) value=(value) checked[is_ticked]; " " (title) } }
}

/// Adds a blank option at the top of a drop-down list, so that nothing is selected by accident.
pub(super) fn with_blank(options: Options) -> Options {
    [(String::new(), "—".to_owned())].into_iter().chain(options).collect()
}

/// Returns the chosen option's value, or rejects the field if it is not one of `options`.
pub(super) fn read_choice<T>(
    form: &mut FormData,
    name: &str,
    options: impl IntoIterator<Item = (String, T)>,
    language: Language,
) -> Option<T> {
    let chosen = options.into_iter().find(|(value, _)| value == form.text(name)).map(|(_, chosen)| chosen);
    if chosen.is_none() {
        form.reject(name, language.say("Choose one of the options."));
    }
    chosen
}

/// Encodes a scope, such as a constituency or a station, for use in forms and links.
pub(super) fn place_value(scope: Scope) -> String {
    match scope {
        Scope::Election => "election".to_owned(),
        Scope::Constituency(number) => format!("c{number}"),
        Scope::Station(number) => number.to_string(),
        Scope::Unit(unit) => format!("{}-{}", unit.station, unit.unit),
    }
}

/// Lists the stations that this console covers. A station with several units is followed by those units. An unused
/// spare is only listed until it has its empty protocol, because it keeps the result open until then.
pub(super) fn station_places(page: &Page) -> Vec<Scope> {
    let stations = page.definition().stations().values().filter(|station| page.covers_station(station.number));
    let is_closed = |station| page.state().unit(UnitId { station, unit: 1 }).is_some();
    let stations = stations.filter(|one| !(page.state().is_unused_spare(one.number) && is_closed(one.number)));
    let places = stations.flat_map(|station| {
        let units = station.units.iter().filter(|_| station.units.len() > 1);
        let units = units.map(|unit| Scope::Unit(UnitId { station: station.number, unit: *unit }));
        [Scope::Station(station.number)].into_iter().chain(units)
    });
    places.collect()
}

pub(super) fn constituency_places(page: &Page) -> impl Iterator<Item = Scope> {
    page.definition().constituencies().iter().map(|constituency| Scope::Constituency(constituency.number))
}

pub(super) use super::places::{read as read_place, render as render_place};

/// Lists the recorded acts, newest first. An option's value is the act's record id.
pub(super) fn act_options(page: &Page) -> Options {
    let acts = page.state().acts().iter().rev();
    acts.map(|act| (act.id.to_string(), names::act(page.definition(), act, page.language))).collect()
}

pub(super) fn time_field<'a>(name: &str, label: &str, form: &'a FormData, page: &Page) -> FormField<'a> {
    let hint = match Zone::new(page.definition()) {
        zone if zone.is_bishkek() => page.language.say("In Bishkek time, such as 20:45 or 24.01.2027 20:45").to_owned(),
        zone => say!(page.language, "In {zone}, such as 20:45 (today) or 24.01.2027 20:45", zone),
    };
    FormField::text(name, label).hint(&hint).state(form)
}

/// Parses a time, or rejects the field.
pub(super) fn read_time(form: &mut FormData, name: &str, page: &Page) -> Option<TypedTime> {
    let language = page.language;
    let parsed = Zone::new(page.definition()).complete_time(form.text(name), page.now_ms).parse::<TypedTime>();
    parsed.map_err(|error| form.reject(name, language.translate_error(&error))).ok()
}
