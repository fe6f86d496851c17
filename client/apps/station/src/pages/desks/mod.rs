//! Desk 1's page about the room's desks: how many are in use, their start codes, and taking over from them.

pub(super) mod further;

use super::layout::render_page;
use super::{PageState, members};
use crate::storage::{Handover, Room};
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::sync::Arc;
use tamga_keys::grouped;
use tamga_web::{FormData, FormField, PageLanguage, redirect, url};
use tamga_words::{Language, say};

/// The name of the field for the number of desks in use. The forms that begin a computer's day have it too.
pub(super) const DESKS: &str = "desks";

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new().route("/{language}/desks", get(show).post(post_step))
}

/// Formats numbers as a list, such as `5, 6, 7`.
pub(super) fn format_list(numbers: impl IntoIterator<Item = u32>) -> String {
    numbers.into_iter().map(|number| number.to_string()).collect::<Vec<_>>().join(", ")
}

/// Returns the field for the number of desks in use, or `None` if there is nothing to choose.
pub(super) fn count_field<'a>(site: &PageState, language: Language) -> Option<FormField<'a>> {
    let desk = site.desk();
    let hint = say!(
        language,
        "From 1 to {most}. It cannot be changed after the first voter.",
        most = desk.context().desks_max()
    );
    let chosen = Some(desk.context().room().desks).filter(|desks| *desks > 0).map(|desks| desks.to_string());
    let field = FormField::number(DESKS, language.say("Desks in use today")).hint(&hint);
    desk.admission().can_choose_desks().then(|| field.value(chosen.unwrap_or_default()))
}

/// Reads the field that [`count_field`] returns. Returns `None` if it is wrong or was not shown.
pub(super) fn read_count(site: &PageState, form: &mut FormData, language: Language) -> Option<u32> {
    if !site.desk().admission().can_choose_desks() && !form.has(DESKS) {
        return None;
    }
    read_required_count(site, form, language)
}

pub(super) fn read_required_count(site: &PageState, form: &mut FormData, language: Language) -> Option<u32> {
    let most = site.desk().context().desks_max();
    let desks = form.number(DESKS, language).filter(|desks| (1..=most).contains(desks));
    if desks.is_none() {
        form.reject(DESKS, say!(language, "Enter a number from 1 to {most}.", most));
    }
    desks
}

async fn show(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    render(&site, &FormData::default(), language)
}

fn render(site: &PageState, form: &FormData, language: Language) -> Response {
    let room = site.desk().context().room();
    let main = html! {
        h1 { (language.say("Desks")) }
        (form.render_errors(language))
        @if room.desks > 1 && site.desk().day().has_begun() {
            (render_desks(site, &room, language))
            (render_handover(site, &room, form, language))
        } @else if let Some(field) = count_field(site, language) {
            form id="choose-desks" method="post" action=(url(language, "/desks")) autocomplete="off" {
                (field.state(form).autofocus())
                p { (language.say("The other desks' start codes appear here once the polls are open.")) }
                button { (language.say("Save the settings")) }
            }
        } @else {
            p { (language.say("This desk serves all voters today.")) }
        }
        @if site.desk().context().allows_spare() { p { (super::spare::render_link(language)) } }
    };
    render_page(site, language, "/desks", &main)
}

fn render_desks(site: &PageState, room: &Room, language: Language) -> Html {
    html! {
        p { (language.say("The desks share the list by the last digit of the personal number.")) }
        ul.desks {
            @for desk in 1..=room.desks {
                li data-desk=(desk) {
                    strong { (say!(language, "Desk {desk}", desk)) } ": " (format_list(room.digits_of(desk)))
                    @match room.stopped.get(&desk) {
                        Some(_) if desk == 1 => p { (language.say("This computer has taken over from it.")) },
                        Some(Handover::WithFile) => p.signed {
                            "✓ " (language.say("Its file has been read. Its voters now come to desk 1."))
                        },
                        Some(Handover::WithoutFile) => p.waits {
                            (language.say("It stopped without a file. Its voters now come to desk 1."))
                        },
                        _ => {}
                    }
                    @if desk > 1 && room.lead != Some(desk) && room.stopped.get(&desk) != Some(&Handover::WithFile) {
                        p { (language.say("Start code")) ": " span.start-code { (grouped(&site.desk().admission().start_code(room, desk))) } }
                    }
                }
            }
        }
    }
}

fn render_handover(site: &PageState, room: &Room, form: &FormData, language: Language) -> Html {
    let action = url(language, "/desks");
    let working = room.working_desks().into_iter().map(|desk| (desk.to_string(), say!(language, "Desk {desk}", desk)));
    let working: Vec<_> = working.collect();
    html! {
        @if !working.is_empty() || room.stopped.values().any(|handover| *handover == Handover::WithoutFile) {
            form id="desk-file" method="post" action=(action) enctype="multipart/form-data" {
                input type="hidden" name="step" value="file";
                (FormField::file("file", language.say("A desk's file"))
                    .hint(language.say("Before you close the polls, stop each other desk and bring its file here."))
                    .state(form))
                button { (language.say("Read the file")) }
            }
        }
        @if !working.is_empty() {
            details open[form.text("step") == "failed"] {
                summary { (language.say("A desk has failed, or was never used")) }
                form id="failed-desk" method="post" action=(action) autocomplete="off" {
                    input type="hidden" name="step" value="failed";
                    p { (language.say("By signing, you confirm that it is switched off and will admit nobody else today. \
                         Bring its paper list to desk 1.")) }
                    (FormField::select("desk", language.say("Which desk?"), working).state(form))
                    (members::render_signature_fields(site, language, "desk", form))
                    button { (language.say("Serve its voters at desk 1")) }
                }
            }
        }
    }
}

async fn post_step(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    let desk = site.desk();
    match form.text("step") {
        "file" => {
            if let Err(error) = desk.admission().read_desk_file(form.file("file").unwrap_or_default()).await {
                form.reject("file", language.translate_error(&error));
            }
        }
        "failed" => {
            let failed =
                form.number("desk", language).filter(|failed| desk.context().room().working_desks().contains(failed));
            if let Some(failed) = failed.filter(|_| members::unlock(&site, &mut form, language).is_some())
                && let Err(error) = desk.admission().take_over(failed, Handover::WithoutFile).await
            {
                form.reject("", language.translate_error(&error));
            }
        }
        _ => {
            if let Some(desks) = read_count(&site, &mut form, language)
                && let Err(error) = desk.admission().choose_desks(desks).await
            {
                form.reject("", language.translate_error(&error));
            }
        }
    }
    if form.has_errors() { render(&site, &form, language) } else { redirect(language, "/desks") }
}
