//! Renders and reads the fields of an act's effect, as the table of acts lists them.

use super::super::names;
use super::fields::{self, read_choice, read_time, time_field, with_blank};
use super::page::Page;
use super::{accounts, act_groups};
use maud::{Html, html};
use tamga_author::drafting::{ActScopes, ActType, ActValues, FieldKind, extension_end_ms};
use tamga_labels::records::{confirmation_notice, late_admissions_notice};
use tamga_ledger::assessment::Agreement;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{ActEffect, Basis};
use tamga_ledger::record::{Scope, UnitId};
use tamga_web::{FormData, FormField};
use tamga_words::say;

/// The maximum number of candidates that can be ranked in the form for recording a drawing of lots.
const RANKED_MAX: usize = 12;

/// Returns the places that the user can choose from, or `None` if the candidates or the earlier act imply the place.
fn list_places(page: &Page, act_type: &ActType) -> Option<Vec<Scope>> {
    let has_values = |unit: &UnitId| {
        act_type.fields.iter().all(|field| match field.kind {
            FieldKind::Protocol => find_unconfirmed_protocol(page, *unit).is_some(),
            FieldKind::Admissions => page.state().late_admissions(*unit).to_confirm().is_some(),
            _ => true,
        })
    };
    match act_type.scopes {
        ActScopes::Election => None,
        ActScopes::Constituency => {
            list_candidate_labels(page, act_type).is_empty().then(|| fields::constituency_places(page).collect())
        }
        ActScopes::Station => Some(fields::station_places(page)),
        ActScopes::Unit => Some(page.definition().units().filter(has_values).map(Scope::Unit).collect()),
        ActScopes::AnyPlace => {
            Some(fields::station_places(page).into_iter().chain(fields::constituency_places(page)).collect())
        }
    }
}

/// Returns whether one act of this kind can cover all stations of a territory.
const fn covers_territories(act_type: &ActType) -> bool {
    matches!(act_type.scopes, ActScopes::Station | ActScopes::AnyPlace)
}

/// Returns the id of the unit's hand protocol in force, unless an act confirms it and no later claim differs.
fn find_unconfirmed_protocol(page: &Page, unit: UnitId) -> Option<RecordId> {
    let protocol = page.state().unit(unit)?.protocol(Basis::Hand)?;
    let differs = || page.view.results().unit(unit).is_some_and(|found| found.status == Agreement::Differs);
    (!page.state().is_confirmed(unit) || differs()).then_some(protocol.id)
}

/// Returns the label of each drop-down list that names a candidate, and whether it must be filled in.
fn list_candidate_labels(page: &Page, act_type: &ActType) -> Vec<(String, bool)> {
    let language = page.language;
    let constituencies = || page.definition().constituencies().iter();
    let list_labels = |kind| match kind {
        FieldKind::Candidate { label } => vec![(label.to_owned(), true)],
        FieldKind::Winners => {
            let seats = constituencies().map(|one| one.seats).max().unwrap_or(1);
            (1..=seats).map(|number| (say!(language, "Winner {number}", number), number == 1)).collect()
        }
        FieldKind::Ranking => {
            let most = constituencies().map(|one| one.candidates.len()).max().unwrap_or(2).min(RANKED_MAX);
            (1..=most).map(|number| (say!(language, "Drawn in place {number}", number), number <= 2)).collect()
        }
        _ => Vec::new(),
    };
    act_type.fields.iter().flat_map(|field| list_labels(field.kind)).collect()
}

pub(super) fn render(page: &Page, act_type: &ActType, form: &FormData) -> Html {
    let candidates = with_blank(list_candidates(page).map(|(value, _, name)| (value, name)).collect());
    html! {
        @if let Some(places) = list_places(page, act_type) {
            (fields::render_place(page, form, &places))
            @if let Some(scope) = fields::read_place(page, &mut form.clone(), &places) {
                (accounts::render_summary(page, scope))
            }
        }
        @if covers_territories(act_type) { (act_groups::render_territory(page, form)) }
        @for (index, (label, _)) in list_candidate_labels(page, act_type).iter().enumerate() {
            (FormField::select(&format!("candidate{index}"), label, candidates.clone()).state(form))
        }
        @for field in &act_type.fields { (render_field(page, field.kind, form)) }
    }
}

fn render_field(page: &Page, kind: FieldKind, form: &FormData) -> Html {
    let language = page.language;
    let constituencies = page.definition().constituencies().iter();
    let constituencies =
        constituencies.map(|one| (one.number.to_string(), names::title(&one.title, language).to_owned()));
    html! {
        @match kind {
            FieldKind::ClosingTime => { (time_field("until", language.say("New closing time"), form, page)) }
            FieldKind::EarlierAct => {
                (FormField::select("act", language.say("Earlier act"), with_blank(act_groups::options(page)))
                    .state(form))
            }
            FieldKind::Constituency => {
                (FormField::select("constituency", language.say("Constituency"), constituencies.collect()).state(form))
            }
            FieldKind::Ballots => { (FormField::number("ballots", language.say("New limit on ballots")).state(form)) }
            FieldKind::Protocol => { p.hint { (confirmation_notice(language)) } }
            FieldKind::Admissions => { p.hint { (late_admissions_notice(language)) } }
            FieldKind::Candidate { .. } | FieldKind::Winners | FieldKind::Ranking => {}
        }
    }
}

/// Lists every candidate as `(drop-down value, (constituency, ballot position), name)`.
fn list_candidates(page: &Page) -> impl Iterator<Item = (String, (u32, u32), String)> {
    let definition = page.definition();
    definition.constituencies().iter().flat_map(move |constituency| {
        let number = constituency.number;
        constituency.candidates.iter().map(move |candidate| {
            let mut name = names::candidate(definition, number, candidate.position, page.language);
            if definition.constituencies().len() > 1 {
                name = format!("{name} · {}", names::title(&constituency.title, page.language));
            }
            (format!("{number}-{}", candidate.position), (number, candidate.position), name)
        })
    })
}

/// Returns the constituency and the ballot positions of the chosen candidates, in the order of the fields.
fn read_candidates(page: &Page, act_type: &ActType, form: &mut FormData) -> Option<(Scope, Vec<u32>)> {
    let language = page.language;
    let mut chosen: Vec<(u32, u32)> = Vec::new();
    for (index, (_, is_required)) in list_candidate_labels(page, act_type).into_iter().enumerate() {
        let name = format!("candidate{index}");
        if !is_required && form.text(&name).is_empty() {
            continue;
        }
        let candidate = read_choice(form, &name, list_candidates(page).map(|(value, id, _)| (value, id)), language)?;
        if chosen.iter().any(|earlier| earlier.0 != candidate.0 || *earlier == candidate) {
            form.reject(&name, language.say("Choose different candidates from the same constituency."));
        }
        chosen.push(candidate);
    }
    Some((Scope::Constituency(chosen.first()?.0), chosen.into_iter().map(|(_, position)| position).collect()))
}

/// Returns the act's effect on each place that it covers. The ledger needs one record for each place.
pub(super) fn read(page: &Page, act_type: &ActType, form: &mut FormData) -> Option<Vec<(Scope, ActEffect)>> {
    let none = ActValues::default;
    let targets: Vec<(Scope, ActValues)> = match list_places(page, act_type) {
        None if act_type.has_field(FieldKind::EarlierAct) => {
            let earlier = act_groups::read_earlier(page, form)?.into_iter();
            earlier.map(|id| (Scope::Election, ActValues { record: Some(id), ..none() })).collect()
        }
        None => {
            let (scope, positions) = read_candidates(page, act_type, form)?;
            vec![(scope, ActValues { positions, ..none() })]
        }
        Some(_) if covers_territories(act_type) && !form.text("territory").is_empty() => {
            act_groups::read_territory(page, form)?.into_iter().map(|number| (Scope::Station(number), none())).collect()
        }
        Some(places) => vec![(fields::read_place(page, form, &places)?, none())],
    };
    let targets = match act_type.has_field(FieldKind::ClosingTime) {
        true => add_closing_times(page, targets, form)?,
        false => targets,
    };
    let build =
        |(scope, values)| Some((scope, act_type.build_effect(add_values(page, act_type, scope, values, form)?)?));
    targets.into_iter().map(build).collect()
}

/// Gives each place its new closing time. Leaves out the stations that it would not extend, such as those abroad that
/// close later anyway.
fn add_closing_times(
    page: &Page,
    targets: Vec<(Scope, ActValues)>,
    form: &mut FormData,
) -> Option<Vec<(Scope, ActValues)>> {
    let until = read_time(form, "until", page)?;
    let mut extended = Vec::new();
    let mut refusal = None;
    for (scope, values) in targets {
        match extension_end_ms(page.definition(), scope.station()?, until) {
            Ok(until_ms) => extended.push((scope, ActValues { until_ms: Some(until_ms), ..values })),
            Err(error) => refusal = Some(error),
        }
    }
    if let Some(error) = refusal.filter(|_| extended.is_empty()) {
        form.reject("until", error.message(page.language));
        return None;
    }
    Some(extended)
}

/// Adds the numbers from the form, and the values that the ledger has for the unit.
fn add_values(
    page: &Page,
    act_type: &ActType,
    scope: Scope,
    mut values: ActValues,
    form: &mut FormData,
) -> Option<ActValues> {
    for field in &act_type.fields {
        match (field.kind, scope) {
            (FieldKind::Constituency, _) => values.constituency = Some(form.number("constituency", page.language)?),
            (FieldKind::Ballots, _) => values.count = Some(form.number("ballots", page.language)?),
            (FieldKind::Protocol, Scope::Unit(unit)) => values.record = find_unconfirmed_protocol(page, unit),
            (FieldKind::Admissions, Scope::Unit(unit)) => {
                values.count = page.state().late_admissions(unit).to_confirm();
            }
            _ => {}
        }
    }
    Some(values)
}
