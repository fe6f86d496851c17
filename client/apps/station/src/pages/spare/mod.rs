//! The "Spare computer" page. Desk 1 writes the spare's file here, and the spare reads it and later takes over.

mod takeover;

use super::layout::render_page;
use super::{PageState, members};
use crate::{Day, DeskError};
use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use maud::{Html, html};
use std::sync::Arc;
use tamga_keys::grouped;
use tamga_web::{FormData, FormField, PageLanguage, error_notice, redirect, url};
use tamga_words::Language;

const PATH: &str = "/spare";

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new().route("/{language}/spare", get(show).post(post_step))
}

pub(super) fn render_link(language: Language) -> Html {
    html! { a href=(url(language, PATH)) { (language.say("Spare computer")) } }
}

/// Renders the warnings that every page shows after a takeover.
pub(super) fn render_notices(site: &PageState, day: &Day, language: Language) -> Html {
    let context = site.desk().context();
    html! {
        @if context.is_replaced() {
            p.notice.bad.screen #replaced {
                (language.say("Another computer has taken over. Admit nobody here, and take this computer's file to it."))
                " " (render_link(language))
            }
        } @else if context.lacks_earlier_day() && day.is_open() {
            p.notice.bad.screen #paper-list {
                (language.say("This computer does not know who voted before it took over. Check the paper list first, and \
                     admit nobody who has signed it."))
            }
        }
    }
}

/// Warns at desk 1 if a member has a key that the spare lacks.
pub(super) fn render_outdated(site: &PageState, language: Language) -> Html {
    let spare = site.desk().context().spare();
    let mut keys = site.members().into_iter().filter_map(|member| site.public_key(&member).ok());
    let is_outdated = spare.link.is_some() && keys.any(|key| spare.keys().all(|shared| shared != key.id()));
    html! {
        @if is_outdated {
            p.waits #spare-outdated {
                (language.say("The members' keys have changed. Prepare the spare computer again.")) " " (render_link(language))
            }
        }
    }
}

async fn show(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    render(&site, &FormData::default(), language)
}

fn render(site: &PageState, form: &FormData, language: Language) -> Response {
    let context = site.desk().context();
    if !context.allows_spare() {
        return StatusCode::NOT_FOUND.into_response();
    }
    let blank = FormData::default();
    let sent = |step: &str| if form.text("step") == step { form } else { &blank };
    let main = html! {
        h1 { (language.say("Spare computer")) }
        (form.render_errors(language))
        @if context.is_further() {
            (render_reading(site, sent("read"), language))
        } @else if context.is_replaced() {
            p { a.button #desk-file href=(url(language, "/day/file")) download { (language.say("Save the file")) } }
        } @else {
            @if context.room().lead.is_some() { (render_earlier_day(site, sent("day"), language)) }
            @if context.number() == 1 { (render_writing(site, sent("write"), language)) }
            @if context.spare().link.is_some() { (render_stopping(site, sent("stop"), language)) }
        }
        @if context.can_take_over() { (takeover::render(site, sent("take-over"), language)) }
    };
    render_page(site, language, PATH, &main)
}

/// Renders a form that can be collapsed.
fn render_step(step: &str, title: &str, is_open: bool, content: &Html, language: Language) -> Html {
    let encoding = matches!(step, "read" | "day").then_some("multipart/form-data");
    html! {
        details open[is_open] {
            summary { strong { (title) } }
            form id=(step) method="post" action=(url(language, PATH)) enctype=[encoding] autocomplete="off" {
                input type="hidden" name="step" value=(step);
                (content)
            }
        }
    }
}

fn render_reading(site: &PageState, sent: &FormData, language: Language) -> Html {
    let is_ready = site.members().len() >= site.protocol_quorum();
    let content = html! {
        p { (language.say("At desk 1, open “Desks” and then “Spare computer”, and type this code. Do not write it down.")) }
        p { span.start-code #spare-code { (grouped(site.desk().counting().spare_code().as_str())) } }
        (FormField::file("file", language.say("The other computer's file")).state(sent))
        button { (language.say("Read the file")) }
    };
    html! {
        @if is_ready {
            p.notice #spare-ready {
                (language.say("This computer can take over from desk 1. Guard it as you do that one, and seal both with the ballots."))
            }
        }
        @if site.desk().listed().is_none() && site.desk().station().constituency > 0 {
            (error_notice(language.say("This device has no offline voter list for the station.")))
        }
        (render_step("read", language.say("Prepare the spare computer"), !is_ready || !sent.is_empty(), &content, language))
    }
}

fn render_writing(site: &PageState, sent: &FormData, language: Language) -> Html {
    let content = html! {
        p {
            (language.say("The file gives the spare your keys, which still need your passphrases, and the secret of the \
                 hidden counts. Sign only if you can see the code on the spare's screen. Delete the file once it is read."))
        }
        (FormField::number("code", language.say("The spare computer's code")).state(sent))
        (members::render_fields_for(site, site.protocol_quorum(), language, "write", sent))
        button { (language.say("Save the file")) }
    };
    render_step("write", language.say("Prepare the spare computer"), true, &content, language)
}

fn render_earlier_day(site: &PageState, sent: &FormData, language: Language) -> Html {
    let is_missing = site.desk().context().lacks_earlier_day();
    let hint = language.say("If that computer works again, stop it on its “Spare computer” page, and save its file.");
    let content = html! {
        (FormField::file("file", language.say("The other computer's file")).hint(hint).state(sent))
        button { (language.say("Read the file")) }
    };
    html! {
        @if !is_missing { p.notice #day-read { (language.say("This computer knows who voted before it took over.")) } }
        (render_step("day", language.say("Read the earlier admissions"), is_missing || !sent.is_empty(), &content, language))
    }
}

fn render_stopping(site: &PageState, sent: &FormData, language: Language) -> Html {
    let content = html! {
        (members::render_fields_for(site, site.protocol_quorum(), language, "stop", sent))
        button { (language.say("Stop this desk")) }
    };
    render_step("stop", language.say("Another computer has taken over"), !sent.is_empty(), &content, language)
}

async fn post_step(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    form: FormData,
) -> Response {
    // A takeover may wait for the nodes, and must not stop halfway if the browser leaves the page.
    let step = tokio::spawn(async move { take_step(&site, form, language).await });
    step.await.unwrap_or_else(|_| StatusCode::INTERNAL_SERVER_ERROR.into_response())
}

async fn take_step(site: &PageState, mut form: FormData, language: Language) -> Response {
    let desk = site.desk();
    let context = desk.context();
    let step = form.text("step").to_owned();
    match step.as_str() {
        "write" if context.number() == 1 && context.allows_spare() => {
            if let Some(bytes) = write_file(site, &mut form, language) {
                let name = format!("attachment; filename=\"station-{}.spare\"", desk.unit().station);
                return ([(header::CONTENT_DISPOSITION, name)], bytes).into_response();
            }
        }
        "read" if context.is_further() => {
            let read = desk.counting().read_spare_file(form.file("file").unwrap_or_default());
            check_file(read.map_err(|error| language.translate_error(&DeskError::from(error))), &mut form, language);
        }
        "day" if context.room().lead.is_some() => {
            let read = desk.admission().read_earlier_day(form.file("file").unwrap_or_default()).await;
            check_file(read.map_err(|error| language.translate_error(&error)), &mut form, language);
        }
        "stop" if context.spare().link.is_some() && !context.is_further() => {
            if members::unlock_at_least(site, site.protocol_quorum(), &mut form, language).is_some()
                && let Err(error) = desk.admission().stop().await
            {
                form.reject("", language.translate_error(&error));
            }
        }
        "take-over" => {
            if let Err(error) = takeover::sign(site, &mut form, language).await {
                form.reject("", language.translate_error(&error));
            }
        }
        _ => form.reject("", language.say("This form did not come from these pages.")),
    }
    match form.has_errors() {
        true => render(site, &form, language),
        false => redirect(language, if step == "take-over" { "/day" } else { PATH }),
    }
}

fn check_file(read: Result<bool, String>, form: &mut FormData, language: Language) {
    match read {
        Ok(true) => {}
        Ok(false) => form.reject("file", language.say("This file is damaged, or was not saved for this computer.")),
        Err(error) => form.reject("file", error),
    }
}

fn write_file(site: &PageState, form: &mut FormData, language: Language) -> Option<Vec<u8>> {
    let counting = site.desk().counting();
    let Some(code) = counting.parse_spare_code(form.text("code")) else {
        form.reject("code", language.say("The code is mistyped, or belongs to another station."));
        return None;
    };
    members::unlock_at_least(site, site.protocol_quorum(), form, language)?;
    let members = site.share_members().map_err(|error| form.reject("", language.translate_error(&error))).ok()?;
    let written = counting.write_spare_file(&code, members).map_err(DeskError::from);
    written.map_err(|error| form.reject("", language.translate_error(&error))).ok()
}
