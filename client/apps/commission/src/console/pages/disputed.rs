//! The fields of the act that confirms the protocols in dispute. Each organisation signs all its records at once.

use super::super::names;
use super::super::queue::RECORDS_MAX;
use super::super::steps::list_due_confirmations;
use super::accounts;
use super::fields::{place_value, render_choice};
use super::page::Page;
use maud::{Html, html};
use tamga_author::drafting::{ActType, ActValues};
use tamga_labels::records::confirmation_notice;
use tamga_ledger::kinds::{ActEffect, Basis};
use tamga_ledger::record::{Scope, UnitId};
use tamga_web::FormData;

/// Returns the units whose confirmation is due, as many as one item of the queue can hold.
pub(super) fn list_units(page: &Page) -> Vec<UnitId> {
    let mut units = list_due_confirmations(&page.view.results().contests);
    units.truncate(RECORDS_MAX);
    units
}

/// Renders a ticked checkbox for each unit, with the figures that differ there.
pub(super) fn render_choices(page: &Page, form: &FormData) -> Html {
    let language = page.language;
    html! {
        fieldset {
            legend { (language.say("Stations")) }
            p.hint { (confirmation_notice(language)) }
            @for scope in list_units(page).into_iter().map(Scope::Unit) {
                @let title = names::place(page.definition(), scope, language);
                (render_choice(form, "place", &place_value(scope), &title, true))
                (accounts::render_summary(page, scope))
            }
            @if let Some(error) = form.error("place") { p.error { (error) } }
        }
    }
}

/// Returns the confirmation of each ticked unit, or rejects the form if there is none.
pub(super) fn read_choices(page: &Page, act_type: &ActType, form: &mut FormData) -> Option<Vec<(Scope, ActEffect)>> {
    let is_ticked = |unit: &UnitId| form.all("place").contains(&place_value(Scope::Unit(*unit)).as_str());
    let confirm = |unit: UnitId| {
        let protocol = page.state().unit(unit)?.protocol(Basis::Hand)?.id;
        Some((Scope::Unit(unit), act_type.build_effect(ActValues { record: Some(protocol), ..ActValues::default() })?))
    };
    let chosen: Vec<_> = list_units(page).into_iter().filter(is_ticked).filter_map(confirm).collect();
    if chosen.is_empty() {
        form.reject("place", page.language.say("Tick at least one."));
        return None;
    }
    Some(chosen)
}
