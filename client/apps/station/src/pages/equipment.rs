//! The settings of a desk's document reader and receipt printer, and the slip that the printer prints.

use super::PageState;
use super::answers::{BallotState, LoggedAnswer};
use super::layout::{desk_title, render_page};
use super::paper::in_paper_languages;
use crate::DeskAnswer;
use crate::admission::{USUAL_NUMBER_PLACE, parse_number_place};
use crate::storage::Equipment;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::sync::Arc;
use tamga_platform::calendar::BishkekTime;
use tamga_web::{FormData, FormField, PageLanguage, redirect, url};
use tamga_words::{Language, say};

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new().route("/{language}/equipment", get(show).post(save))
}

async fn show(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    render(&site, &FormData::default(), language)
}

fn render(site: &PageState, form: &FormData, language: Language) -> Response {
    let Equipment { number_place, trusts_documents, prints_slips } = site.desk().admission().equipment();
    let tick = |is_set: bool| if is_set { "yes" } else { "" };
    let main = html! {
        h1 { (language.say("Reader and receipt printer")) }
        (form.render_errors(language))
        form id="equipment" method="post" action=(url(language, "/equipment")) autocomplete="off" {
            (FormField::text("place", language.say("Where an ID card's machine-readable lines hold the personal number"))
                .hint(language.say("1:16-29 means line 1, characters 16 to 29. Separate several parts with spaces."))
                .value(number_place.as_deref().unwrap_or(USUAL_NUMBER_PLACE))
                .state(form)
                .autofocus())
            (FormField::checkbox("trusts", language.say("Admit a voter as soon as their Kyrgyz document is scanned"))
                .hint(language.say("The clerk must then compare the photograph with the voter before scanning."))
                .value(tick(trusts_documents))
                .state(form))
            (FormField::checkbox("slips", language.say("Print each admitted voter's slip automatically"))
                .value(tick(prints_slips))
                .state(form))
            button { (language.say("Save the settings")) }
        }
    };
    render_page(site, language, "/equipment", &main)
}

async fn save(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    let number_place = Some(form.text("place").to_owned());
    let equipment = Equipment { number_place, trusts_documents: form.has("trusts"), prints_slips: form.has("slips") };
    if parse_number_place(form.text("place")).is_none() {
        form.reject("place", language.say("Name 14 characters that the card's check digits cover."));
    } else if let Err(error) = site.desk().admission().set_equipment(equipment) {
        form.reject("", language.translate_error(&error));
    }
    if form.has_errors() { render(&site, &form, language) } else { redirect(language, "") }
}

/// Renders an admitted voter's slip, which appears only in print, and the button that prints it.
///
/// The slip has no entry number, record id, serial number or time of day. Any of them would lead from the voter's name
/// to their entry in the public ledger.
pub(super) fn render_slip(site: &PageState, logged: &LoggedAnswer, language: Language) -> Html {
    let desk = site.desk();
    let title = &desk.context().election().title;
    // A voter who comes back for their ballot has a slip already.
    let is_new = logged.state == BallotState::Unconfirmed && matches!(logged.answer, DeskAnswer::Ballot { .. });
    let is_automatic = is_new && desk.admission().equipment().prints_slips;
    html! {
        button.quiet id="print-slip" type="button" data-print { (language.say("Print the slip")) }
        article id="voter-slip" data-automatic[is_automatic] {
            @if site.plan.rehearsal { p { (language.say("Rehearsal: these votes do not count.")) } }
            p { strong { (in_paper_languages(language, |language| language.say("Identification slip"))) } }
            p { (language.select(&title.ky, &title.ru, &title.en)) }
            p { (desk_title(desk, language)) br; (BishkekTime::new(logged.at_ms).dotted_date()) }
            p {
                @match &logged.name { Some(name) => strong { (name) }, None => span.by-hand { (language.say("Full name")) } }
                br; (say!(language, "number ending in {digits}", digits = logged.last_digits))
            }
            @if desk.definition().constituencies().len() > 1 { p { (logged.answer.headline(language)) } }
            p { span.by-hand { (language.say("Signature")) } }
            p { (in_paper_languages(language, |language| language.say("This slip stays at the station."))) }
        }
    }
}
