//! The page on which voters are identified: one field for the keyboard or a scanner, and one answer.
//!
//! After each form the browser is redirected to `?answer=ID`, so a tab keeps showing its own voter, and its buttons
//! apply to that voter.

use super::PageState;
use super::answers::{BallotState, LoggedAnswer, RequestOrigin};
use super::layout::{language_code, parse_language, render_page};
use crate::format_time_of_day;
use axum::extract::{Path, Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::{get, post};
use axum::{Form, Router};
use maud::{Markup, html};
use serde::Deserialize;
use std::sync::Arc;
use tamga_words::{Language, say};
use zeroize::Zeroize as _;

/// The identification method for a voter whose document the operator has checked.
const DOCUMENT_SHOWN: u8 = 4;

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new()
        .route("/", get(redirect_to_default_language))
        .route("/station.css", get(stylesheet))
        .route("/identify.js", get(script))
        .route("/{language}", get(show).post(identify))
        .route("/{language}/kept", post(not_handed_out))
}

async fn redirect_to_default_language(State(site): State<Arc<PageState>>) -> Redirect {
    Redirect::to(&format!("/{}", language_code(site.plan.language)))
}

async fn stylesheet() -> Response {
    ([(header::CONTENT_TYPE, "text/css; charset=utf-8")], include_str!("station.css")).into_response()
}

async fn script() -> Response {
    ([(header::CONTENT_TYPE, "text/javascript; charset=utf-8")], include_str!("identify.js")).into_response()
}

/// The fields of this page's forms and query string.
#[derive(Deserialize)]
struct Fields {
    #[serde(default)]
    number: String,
    /// The id of the desk's answer shown on the page, or an empty string if none is shown. If the field is absent, the
    /// newest answer is assumed.
    answer: Option<String>,
}

impl Fields {
    fn answer_id(&self, site: &PageState) -> String {
        let current = || site.answers().current().map(|logged| logged.id.clone());
        let id = self.answer.clone().or_else(current).unwrap_or_default();
        // Sanitise the id, because it is echoed in URLs.
        id.chars().filter(char::is_ascii_hexdigit).collect()
    }
}

async fn show(State(site): State<Arc<PageState>>, Path(code): Path<String>, Query(fields): Query<Fields>) -> Response {
    let Some(language) = parse_language(&code) else { return StatusCode::NOT_FOUND.into_response() };
    let id = fields.answer_id(&site);
    let logged = site.answers().get(&id).cloned();
    let is_current = site.answers().current().is_some_and(|current| current.id == id);
    let main = html! {
        form method="post" action=(format!("/{code}")) autocomplete="off" {
            label for="number" { (language.say("Personal number")) }
            input id="number" name="number" inputmode="numeric" autocomplete="off" autofocus;
            input type="hidden" name="answer" value=(logged.as_ref().map_or("", |logged| &logged.id));
            button { (language.say("Identify")) }
        }
        div role="status" {
            section.answer.neutral id="waiting" hidden {
                h1 { (language.say("Checking: please wait")) }
                p { (language.say("Do not hand out a ballot yet.")) }
            }
        }
        div id="previous" {
            @match &logged {
                Some(logged) => (render_answer(&site, logged, is_current, language)),
                None if id.is_empty() => {}
                None => (render_out_of_date(language)),
            }
        }
        script src="/identify.js" {}
    };
    render_page(&site, language, &query(&id), &main)
}

fn render_answer(site: &PageState, logged: &LoggedAnswer, is_current: bool, language: Language) -> Markup {
    let answer = &logged.answer;
    let [headline, reason] = answer.text_for_desk(site.desk(), language);
    html! {
        @match logged.state {
            BallotState::Superseded => (render_out_of_date(language)),
            BallotState::NotHandedOut => {
                (render_label(logged, language))
                p.notice.bad role="status" {
                    (language.say("The ballot has not been handed out yet. When you can hand it out, type the same number again."))
                }
            }
            BallotState::HandedOut if answer.is_ballot() => {
                (render_label(logged, language))
                p role="status" { (say!(language, "{ballot}: handed out.", ballot = headline)) }
            }
            BallotState::Unconfirmed | BallotState::HandedOut => {
                section.answer.good[answer.is_ballot() && is_current].neutral[!is_current]
                    role="status" data-answer=(answer.name()) {
                    (render_label(logged, language))
                    h1 { (headline) }
                    p { (reason) }
                }
                @if !is_current {
                    p.waits { (language.say("This is an earlier answer. Another number has been entered since.")) }
                } @else if answer.is_ballot() {
                    p { (language.say("Press Enter when the voter has the ballot, or type the next number.")) }
                }
            }
        }
        @if logged.controls_ballot() {
            form method="post" action=(format!("/{}/kept", language_code(language))) {
                input type="hidden" name="answer" value=(logged.id);
                button.quiet { (language.say("The ballot was not handed out")) }
            }
        }
    }
}

/// Renders the label of one of the desk's answers: its serial number, its time and the last digits of the personal
/// number. The clerk uses it to tell identical answers apart and to match an answer with the voter's document.
fn render_label(logged: &LoggedAnswer, language: Language) -> Markup {
    html! {
        p.label {
            (say!(language, "Answer {serial} at {time}", serial = logged.serial, time = format_time_of_day(logged.at_ms)))
            @if !logged.last_digits.is_empty() {
                " · " (say!(language, "number ending in {digits}", digits = logged.last_digits))
            }
        }
    }
}

fn render_out_of_date(language: Language) -> Markup {
    html! {
        p.notice.bad role="status" {
            (language.say("This page is out of date, and nothing was changed. Type the voter's number again."))
        }
    }
}

async fn identify(
    State(site): State<Arc<PageState>>,
    Path(code): Path<String>,
    Form(mut fields): Form<Fields>,
) -> Response {
    if fields.number.trim().is_empty() {
        // Enter alone confirms that the voter has the ballot, and clears any other answer.
        let id = fields.answer_id(&site);
        let is_ballot = site.answers().get(&id).is_some_and(|logged| logged.answer.is_ballot());
        return if is_ballot { record_ballot(&site, &code, &id, true).await } else { redirect(&code, "") };
    }
    let logged = site.identify(&fields.number, DOCUMENT_SHOWN, RequestOrigin::Browser).await;
    fields.number.zeroize();
    redirect(&code, &logged.id)
}

async fn not_handed_out(
    State(site): State<Arc<PageState>>,
    Path(code): Path<String>,
    Form(fields): Form<Fields>,
) -> Response {
    record_ballot(&site, &code, &fields.answer_id(&site), false).await
}

async fn record_ballot(site: &PageState, code: &str, id: &str, handed_out: bool) -> Response {
    match site.record_ballot(id, handed_out).await {
        // The page shows whether it was recorded.
        Ok(_) => redirect(code, id),
        Err(error) => redirect(code, &site.log_disk_error(&error)),
    }
}

fn query(id: &str) -> String {
    format!("?answer={id}")
}

/// Redirects to the page that shows the desk's answer `id`, so that reloading the page does not resubmit the form.
fn redirect(code: &str, id: &str) -> Response {
    match parse_language(code) {
        Some(language) => Redirect::to(&format!("/{}{}", language_code(language), query(id))).into_response(),
        None => StatusCode::NOT_FOUND.into_response(),
    }
}
