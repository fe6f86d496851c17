//! The "Election day" page of a further desk: its start code, working offline, and stopping with a file for desk 1.

use crate::pages::day::{describe_conflict, render_due_ballots};
use crate::pages::layout::render_page;
use crate::pages::{PageState, offline};
use crate::storage::Room;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use maud::{Html, html};
use std::sync::Arc;
use tamga_web::{FormData, FormField, PageLanguage, error_notice, redirect, url};
use tamga_words::{Language, say};

/// The name of the checkbox with which the clerk goes online although records are waiting.
const ANYWAY: &str = "anyway";

pub(in crate::pages) fn render(site: &PageState, form: &FormData, language: Language) -> Response {
    let room = site.desk().context().room();
    let day = site.desk().day();
    let start = html! {
        (FormField::number("code", language.say("Start code"))
            .hint(language.say("Desk 1 shows it on its “Desks” page once the polls are open."))
            .state(form)
            .autofocus())
    };
    let main = html! {
        h1 { (language.say("Election day")) }
        (form.render_errors(language))
        @if room.desks == 0 {
            (render_form("start", language.say("Start this desk"), &start, language))
        } @else {
            p id="admitted-here" {
                (say!(language, "Voters admitted at this desk: {count}", count = day.admitted_here().iter().sum::<u32>()))
            }
            @for conflict in &day.conflicts { p.conflict { (describe_conflict(conflict, language)) } }
            @if room.is_stopped {
                (render_stopped(site, language))
            } @else {
                (offline::render_allowance(site, language))
                (render_due_ballots(site, &day, language))
                (render_switches(site, &room, form, language))
            }
            details open[form.has("code")] {
                summary { (language.say("Desk 1 has a new computer")) }
                (render_form("start", language.say("Continue"), &start, language))
            }
        }
    };
    render_page(site, language, "/day", &main)
}

fn render_form(step: &str, title: &str, content: &Html, language: Language) -> Html {
    html! {
        form id=(step) method="post" action=(url(language, "/day")) autocomplete="off" {
            input type="hidden" name="step" value=(step);
            (content)
            button { (title) }
        }
    }
}

fn render_switches(site: &PageState, room: &Room, form: &FormData, language: Language) -> Html {
    let switch = |step: &str, title: &str, text: &str, more: Html| {
        html! {
            details open[form.text("step") == step] {
                summary { strong { (title) } }
                (render_form(step, title, &html! { p { (text) } (more) }, language))
            }
        }
    };
    let anyway = FormField::checkbox(ANYWAY, language.say("Go online anyway")).state(form);
    html! {
        @if room.is_offline {
            (switch("online", language.say("Connection restored"),
                language.say("Do this here first. The members then sign “Connection restored” at desk 1."),
                html! { @if form.error(ANYWAY).is_some() { (anyway) } }))
        } @else {
            (switch("offline", language.say("Work offline"),
                language.say("The members must also sign “Work offline” at desk 1."), html! {}))
        }
        @if site.desk().admission().offline_allowance().left <= offline::WARN_FROM && !room.may_exceed {
            (switch("allowance", language.say("Continue beyond the allowance"),
                language.say("Only do this once the members have signed the same decision at desk 1."), html! {}))
        }
        (switch("stop", language.say("Stop this desk"),
            language.say("This cannot be undone. Desk 1 serves this desk's voters once it has read the file."), html! {}))
    }
}

fn render_stopped(site: &PageState, language: Language) -> Html {
    html! {
        p { (language.say("This desk has stopped. Take its file, its slips and its paper list to desk 1.")) }
        a.button id="desk-file" href=(url(language, "/day/file")) download { (language.say("Save the file")) }
        div id="handed-over" data-live=(url(language, "/day")) aria-live="polite" {
            @if site.desk().can_switch_off() {
                p.notice id="switch-off" { (language.say("You may switch off this computer once desk 1 has read the file.")) }
                @if let Some(render) = site.after_finish.get() { (render(language)) }
            }
        }
    }
}

pub(in crate::pages) async fn post_step(site: &PageState, mut form: FormData, language: Language) -> Response {
    let desk = site.desk();
    let step = form.text("step").to_owned();
    let changed = match step.as_str() {
        "offline" => desk.admission().update_room(|room| room.is_offline = true),
        "online" if desk.not_sent() > 0 && !form.has(ANYWAY) => {
            let text = language.say(
                "Some records have not been sent. They wait for the connection, and for desk 1's “Work offline” report. \
                 If you go online now, the ledger may flag them.",
            );
            form.reject(ANYWAY, text);
            Ok(())
        }
        "online" => desk.admission().update_room(|room| room.is_offline = false),
        "allowance" => desk.admission().update_room(|room| room.may_exceed = true),
        "stop" => desk.admission().stop().await,
        _ => {
            if let Err(error) = desk.admission().start(form.text("code")) {
                form.reject("code", language.translate_error(&error));
            }
            Ok(())
        }
    };
    if let Err(error) = changed {
        form.reject("", language.translate_error(&error));
    }
    match form.has_errors() {
        true => render(site, &form, language),
        false => redirect(language, if desk.context().room().is_stopped { "/day" } else { "" }),
    }
}

pub(in crate::pages) async fn download_file(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
) -> Response {
    let desk = site.desk();
    let stopped = if desk.context().is_replaced() { desk.admission().stop().await } else { Ok(()) };
    match stopped.and_then(|()| desk.admission().write_desk_file()) {
        Ok(Some(bytes)) => {
            let name = format!(
                "attachment; filename=\"station-{}-desk-{}.desk\"",
                desk.unit().station,
                desk.context().number()
            );
            ([(header::CONTENT_DISPOSITION, name)], bytes).into_response()
        }
        Ok(None) => redirect(language, "/day"),
        Err(error) => render_page(&site, language, "/day", &error_notice(&language.translate_error(&error))),
    }
}
