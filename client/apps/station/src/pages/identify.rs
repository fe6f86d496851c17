//! The page on which voters are identified: one field for the keyboard or a document reader, and one answer.
//!
//! After each form the browser is redirected to `?answer=ID`, so a tab keeps showing its own voter, and its buttons
//! apply to that voter.

use super::answers::{BallotState, LoggedAnswer};
use super::layout::render_page;
use super::{PageState, confirm, desks, equipment, offline};
use crate::DeskAnswer;
use crate::context::format_time_of_day;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::{get, post};
use maud::{Html, html};
use std::sync::Arc;
use tamga_ledger::kinds::{Code, IdentificationMethod};
use tamga_web::{FormData, PageLanguage, error_notice, redirect, script, url};
use tamga_words::{Language, say};

/// The identification method for a voter whose document the operator has checked.
pub(super) const DOCUMENT_SHOWN: Code<IdentificationMethod> = IdentificationMethod::Document.code();

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new()
        .route("/identify.js", get(|| async { script(include_str!("identify.js")) }))
        .route("/{language}", get(show).post(identify))
        .route("/{language}/kept", post(not_handed_out))
        .route("/{language}/repeat", post(allow_repeat))
}

/// Returns the id of the desk's answer that the page shows, or an empty string if it shows none. Defaults to the newest
/// answer if the form has no `answer` field.
fn answer_id(site: &PageState, form: &FormData) -> String {
    let current = || site.answers().current().map(|logged| logged.id.clone());
    let id = form.get("answer").map(str::to_owned).or_else(current).unwrap_or_default();
    // Sanitise the id, because it is echoed in URLs.
    id.chars().filter(char::is_ascii_hexdigit).collect()
}

async fn show(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage, query: FormData) -> Response {
    let id = answer_id(&site, &query);
    let logged = site.answers().get(&id).cloned();
    let is_current = site.answers().current().is_some_and(|current| current.id == id);
    let main = html! {
        form method="post" action=(url(language, "")) autocomplete="off" {
            label for="number" { (language.say("Personal number")) }
            input.large id="number" name="number" inputmode="numeric" autocomplete="off" data-reader
                autofocus;
            input type="hidden" name="answer" value=(logged.as_ref().map_or("", |logged| &logged.id));
            button { (language.say("Identify")) }
        }
        (render_waiting_notice(language))
        div id="previous" {
            @match &logged {
                Some(logged) => (render_answer(&site, logged, is_current, language)),
                None if id.is_empty() => {}
                None => (render_out_of_date(language)),
            }
        }
        (render_reminders(&site, logged.is_none(), language))
        p { a href=(url(language, "/equipment")) { (language.say("Reader and receipt printer")) } }
    };
    render_page(&site, language, &query_for(&id), &main)
}

/// Renders the notice that the page's script shows until the desk has answered.
pub(super) fn render_waiting_notice(language: Language) -> Html {
    html! {
        div role="status" {
            section.answer.neutral id="waiting" hidden {
                h1 { (language.say("Checking: please wait")) }
                p { (language.say("Do not hand out a ballot yet.")) }
            }
        }
        script src="/identify.js" defer {}
    }
}

/// Renders reminders of what members still have to do, each with a link to the "Election day" page.
fn render_reminders(site: &PageState, is_idle: bool, language: Language) -> Html {
    let day = site.desk().day();
    let due = if is_idle && !day.is_closed() { day.due().len() } else { 0 };
    let remind = |text: &str| {
        html! { p.notice.bad { (text) " " a href=(url(language, "/day")) { (language.say("Election day")) } } }
    };
    html! {
        @if is_idle && !day.has_begun() { (remind(language.say("The polls are not open yet."))) }
        @if let Some(digits) = Some(site.desk().admission().own_digits()).filter(|digits| digits.len() < 10 && day.is_open()) {
            p id="digits" {
                (say!(language, "This desk serves personal numbers that end in {digits}.", digits = desks::format_list(digits)))
            }
        }
        @if due > 0 {
            (remind(&format!("{}.", say!(language, "Voters admitted who have no ballot yet: {count}", count = due))))
        }
        (offline::render_connection(site, language))
        (offline::render_allowance(site, language))
    }
}

fn render_answer(site: &PageState, logged: &LoggedAnswer, is_current: bool, language: Language) -> Html {
    let answer = &logged.answer.without_doubt();
    if *answer != logged.answer && is_current && logged.state == BallotState::Unconfirmed {
        return render_repeat_question(logged, language);
    }
    let [headline, _] = answer.text_for_desk(site.desk().context(), language);
    let [_, reason] = logged.answer.text_for_desk(site.desk().context(), language);
    let names_ballot = headline != language.say("Give a ballot");
    let is_no = !answer.is_ballot() && answer.constituency().is_none();
    html! {
        @match logged.state {
            BallotState::Superseded => (render_out_of_date(language)),
            BallotState::NotHandedOut => {
                (render_label(logged, language))
                p.notice.bad role="status" {
                    (language.say("The ballot has not been handed out yet. When you can hand it out, type the same \
                         number again."))
                }
            }
            BallotState::HandedOut if answer.is_ballot() => {
                (render_label(logged, language))
                @let ballot = if names_ballot { headline.as_str() } else { language.say("Ballot") };
                p role="status" { (say!(language, "{ballot}: handed out.", ballot)) }
            }
            BallotState::Unconfirmed | BallotState::HandedOut => {
                section.answer.good[answer.is_ballot() && is_current].no[is_no && is_current].neutral[!is_current]
                    role="status" data-answer=(answer.name()) {
                    (render_label(logged, language))
                    @if is_current && answer.is_ballot() {
                        h1 { (render_icon("M3 13l6 6L21 5")) (language.say("Give a ballot")) }
                        @if names_ballot { p.headline { (headline) } }
                    } @else if is_current && is_no {
                        h1 { (render_icon("M4 4l16 16M20 4L4 20")) (language.say("Do not give a ballot")) }
                        p.headline { (shorten_refusal(answer, language).unwrap_or(&headline)) }
                    } @else {
                        h1 { (if names_ballot { headline.as_str() } else { language.say("Ballot") }) }
                    }
                    p { (reason) }
                }
                @if !is_current {
                    p.waits { (language.say("This is an earlier answer. Another number has been entered since.")) }
                } @else if answer.is_ballot() {
                    p { (language.say("Press Enter when the voter has the ballot, or type the next number.")) }
                } @else if matches!(answer, DeskAnswer::NotTaken(_)) {
                    p {
                        (language.say("If this happens for every voter, tell the commission. Members can switch to \
                             offline work in the meantime."))
                    }
                }
            }
        }
        @if logged.controls_ballot() {
            form method="post" action=(url(language, "/kept")) {
                input type="hidden" name="answer" value=(logged.id);
                button.quiet { (language.say("The ballot was not handed out")) }
            }
        }
        @if logged.controls_ballot() && is_current { (equipment::render_slip(site, logged, language)) }
        @if logged.disputable_voter().is_some() && site.desk().context().is_further() {
            @if !matches!(answer, DeskAnswer::OtherDesk(_)) {
                p { (language.say("A voter who says that they have not voted can file a dispute at desk 1.")) }
            }
        } @else if logged.disputable_voter().is_some() {
            a.button.quiet id="dispute" href=(url(language, &format!("/dispute?answer={}", logged.id))) {
                @if matches!(answer, DeskAnswer::OtherDesk(_)) {
                    (language.say("That desk refused the voter, who says that they have not voted"))
                } @else {
                    (language.say("The voter says that they have not voted"))
                }
            }
        }
    }
}

/// Asks whether the voter already has the ballot that an earlier answer announced.
fn render_repeat_question(logged: &LoggedAnswer, language: Language) -> Html {
    html! {
        section.answer.neutral role="status" data-answer=(logged.answer.without_doubt().name()) {
            (render_label(logged, language))
            h1 { (logged.answer.headline(language)) }
            @if let Some(earlier) = logged.repeats {
                p {
                    (say!(language, "Answer {earlier} already said to give one. If the voter has it, press Enter.",
                        earlier))
                }
            } @else {
                p { (logged.answer.reason(language)) " " (language.say("If the voter has the ballot, press Enter.")) }
            }
        }
        form method="post" action=(url(language, "/repeat")) {
            input type="hidden" name="answer" value=(logged.id);
            button.quiet id="repeat" { (language.say("No, the voter has no ballot yet")) }
        }
    }
}

/// Renders a tick or a cross. It is drawn, because a station's computer may have no font with those signs.
fn render_icon(path: &str) -> Html {
    html! { svg.icon viewBox="0 0 24 24" aria-hidden="true" { path d=(path) {} } }
}

/// Returns a refusal's headline without its "No ballot", which the page has already said.
const fn shorten_refusal(answer: &DeskAnswer, language: Language) -> Option<&'static str> {
    match answer {
        DeskAnswer::HadBallot { .. } | DeskAnswer::Elsewhere => Some(language.say_as("desk", "Already admitted")),
        DeskAnswer::Refused(_) | DeskAnswer::NotTaken(_) => Some(language.say_as("desk", "Not admitted")),
        _ => None,
    }
}

/// Renders the label of an identification result: its serial number, its time and the last digits of the personal
/// number. The clerk uses the label to tell similar results apart and to match a result with the voter's document.
fn render_label(logged: &LoggedAnswer, language: Language) -> Html {
    html! {
        p.label {
            (say!(language, "Answer {serial} at {time}", serial = logged.serial,
                time = format_time_of_day(logged.at_ms)))
            @if !logged.last_digits.is_empty() {
                " · " (say!(language, "number ending in {digits}", digits = logged.last_digits))
            }
            @if let Some(name) = &logged.name { " · " (name) }
        }
    }
}

fn render_out_of_date(language: Language) -> Html {
    error_notice(language.say("This page is out of date, and nothing was changed. Type the voter's number again."))
}

async fn identify(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    form: FormData,
) -> Response {
    let number = form.text("number");
    if number.is_empty() {
        // Enter alone confirms that the voter has the ballot, and clears any other answer.
        let id = answer_id(&site, &form);
        let is_ballot = site.answers().get(&id).is_some_and(|logged| logged.answer.without_doubt().is_ballot());
        return if is_ballot { record_ballot(&site, language, &id, true).await } else { show_answer(language, "") };
    }
    confirm::begin(&site, number, false, language).await
}

async fn not_handed_out(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    form: FormData,
) -> Response {
    record_ballot(&site, language, &answer_id(&site, &form), false).await
}

async fn allow_repeat(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    form: FormData,
) -> Response {
    let id = answer_id(&site, &form);
    site.answers().allow_repeat(&id);
    show_answer(language, &id)
}

async fn record_ballot(site: &PageState, language: Language, id: &str, handed_out: bool) -> Response {
    match site.record_ballot(id, handed_out).await {
        // The page shows whether it was recorded.
        Ok(_) => show_answer(language, id),
        Err(error) => show_answer(language, &site.log_failure(DeskAnswer::Disk(error.to_string()))),
    }
}

fn query_for(id: &str) -> String {
    format!("?answer={id}")
}

/// Redirects to the page that shows the identification result `id`. If the id is unknown, that page says that the
/// result is out of date.
pub(super) fn show_answer(language: Language, id: &str) -> Response {
    redirect(language, &query_for(id))
}
