//! The key form that the members sign on paper, the status of the request, and the files that replace a connection.

use super::setup::read_invitation;
use super::{MEMBERS_PATH, Shared, action, describe, finish_step, name_place};
use crate::enrolment::app::App;
use crate::enrolment::error::SetupError;
use crate::enrolment::session::Session;
use axum::extract::{DefaultBodyLimit, State};
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use maud::{Html, html};
use serde::Serialize;
use std::sync::Arc;
use tamga_enrolment::{EnrolmentError, RESPONSE_BYTES_MAX, Rejection, Role, fingerprint, to_json};
use tamga_keys::grouped;
use tamga_labels::stations::StationIndex;
use tamga_web::{FormData, FormField, PageLanguage, redirect, url};
use tamga_words::{Language, say};

pub(super) fn routes() -> Router<Arc<App>> {
    Router::new()
        .route("/{language}/enrolment/status", get(report_status))
        .route("/{language}/enrolment/request", get(download_request))
        .route("/{language}/enrolment/answer", post(upload_answer).layer(DefaultBodyLimit::max(RESPONSE_BYTES_MAX)))
        .route("/{language}/enrolment/code", post(change_code))
}

/// Renders the page that is shown while the computer's enrolment request is awaiting approval.
pub(super) fn render_waiting(app: &App, session: &Session, language: Language, form: &FormData) -> Html {
    html! {
        h1.screen { (language.say("Sign the key form")) }
        (form.render_errors(language))
        (render(app, session, language, form))
    }
}

/// Renders the printable key form, together with instructions and the enrolment status.
pub(super) fn render(app: &App, session: &Session, language: Language, form: &FormData) -> Html {
    let status = read_status(app, language);
    html! {
        div.screen {
            p { (language.say("Print this form. Each member checks their own fingerprint and signs beside it. Then deliver it to your territorial commission.")) }
            p.notice.bad[status.has_problem] #status role="status" data-url=(action(language, "status")) data-step=(status.step)
                data-next=(url(language, if app.desk().is_some() { MEMBERS_PATH } else { "" })) { (status.text) }
            button #print type="button" data-print autofocus[!form.has_errors()] { (language.say("Print")) }
        }
        (render_without_status(session, language, form))
        script src="/enrolment.js" defer {}
    }
}

/// Renders the printable key form, followed by the forms for enrolling by file and for entering a new enrolment code.
pub(super) fn render_without_status(session: &Session, language: Language, form: &FormData) -> Html {
    html! {
        (render_sheet(session, language))
        div.screen.enrolment {
            (render_files(language, form))
            (render_new_code(session, language, form))
        }
    }
}

fn render_sheet(session: &Session, language: Language) -> Html {
    let request = session.request();
    let election = &session.settings.election;
    let unit = session.settings.unit;
    let labels = session.election.as_ref().map_or(&[][..], |election| election.definition.station_labels());
    let station = StationIndex::from_labels(labels).name(unit.station);
    html! {
        section.key-form {
            h2 { (say!(language, "Key form of station {station}, unit {unit}", station, unit = unit.unit)) }
            p {
                (language.say("Form code")) ": " strong.code #form-code { (request.form_code(election)) }
            }
            p { strong { (name_place(session.election.as_deref(), &session.settings, language)) } }
            @if session.settings.desk.is_some() {
                p { (language.say("By signing, we confirm that this computer is a desk in our polling room.")) }
            } @else {
                p { (language.say("By signing, I confirm that I created the key beside my name, and that only I know its passphrase.")) }
            }
            table {
                tr {
                    @for heading in [language.say("Full name"), language.say("Role"), language.say("Key fingerprint"), language.say("Signature")] {
                        th scope="col" { (heading) }
                    }
                }
                @for role in [Role::Chair, Role::Secretary].into_iter().filter(|_| session.settings.desk.is_some()) {
                    tr { td {} td { (role.title(language)) } td { "–" } td.signature {} }
                }
                @for member in &request.members {
                    tr {
                        td { (member.seat.name) }
                        td { (member.seat.role.title(language)) }
                        td.fingerprint { (fingerprint(&member.key)) }
                        td.signature {}
                    }
                }
            }
            p { (language.say("Computer's fingerprint")) ": " span.fingerprint { (fingerprint(&request.card.record_key)) } }
            p { (language.say("Genesis digest")) ": " (grouped(&election.to_string())) }
        }
    }
}

pub(super) fn render_files(language: Language, form: &FormData) -> Html {
    html! {
        details #files open[form.error("answer").is_some()] {
            summary { (language.say("This station has no connection")) }
            p { (language.say("Take the request file to the commission with the signed form. The commission gives you an answer file.")) }
            p { a.button #request-file href=(action(language, "request")) download { (language.say("Save the request file")) } }
            form method="post" action=(action(language, "answer")) enctype="multipart/form-data" {
                (FormField::file("answer", language.say("Answer file")).state(form))
                button #load-answer { (language.say("Load the answer")) }
            }
        }
    }
}

fn render_new_code(session: &Session, language: Language, form: &FormData) -> Html {
    html! {
        details #new-code open[form.has("code")] {
            summary { (language.say("The commission has given us a new code")) }
            form method="post" action=(action(language, "code")) autocomplete="off" {
                (FormField::text("address", language.say("Service address")).value(&session.settings.service).state(form))
                (FormField::text("code", language.say("One-time code")).state(form))
                button { (language.say("Continue")) }
            }
        }
    }
}

/// The request's status, for the script that keeps the page current.
#[derive(Serialize)]
struct Status {
    /// A marker of the request's progress. When it changes, the page must be reloaded.
    step: String,
    text: String,
    has_problem: bool,
}

/// Names the request's progress.
pub(super) fn name_step(app: &App) -> String {
    let session = app.session();
    let pending =
        session.iter().flat_map(|session| &session.settings.members).filter(|member| member.pending.is_some());
    // Before the desk opens, a page that was loaded again would look the same.
    let step = if app.desk().is_some() { format!("desk-{}", pending.count()) } else { "setup".to_owned() };
    step + super::correction::name_state(app)
}

fn read_status(app: &App, language: Language) -> Status {
    let step = name_step(app);
    let problem = app.problem().clone();
    let text = match problem.as_deref() {
        None => language.say("Waiting for the commission's approval. This page continues by itself.").to_owned(),
        Some(SetupError::Enrolment(EnrolmentError::Unreachable(_))) => {
            language.say("There is no connection to the commission's service. The computer keeps trying.").to_owned()
        }
        Some(error) => describe(error, language),
    };
    Status { step, text, has_problem: problem.is_some() }
}

async fn report_status(State(app): Shared, PageLanguage(language): PageLanguage) -> Response {
    Json(read_status(&app, language)).into_response()
}

async fn download_request(State(app): Shared, PageLanguage(language): PageLanguage) -> Response {
    let Some(session) = app.session().filter(Session::is_sent) else { return redirect(language, "") };
    let unit = session.settings.unit;
    let name = format!("attachment; filename=\"station-{}-{}.request\"", unit.station, unit.unit);
    let headers = [(header::CONTENT_TYPE, "application/octet-stream".to_owned()), (header::CONTENT_DISPOSITION, name)];
    (headers, to_json(&session.signed_request())).into_response()
}

async fn upload_answer(State(app): Shared, PageLanguage(language): PageLanguage, mut form: FormData) -> Response {
    if let Err(error) = app.apply_answer_file(form.file("answer").unwrap_or_default()).await {
        form.reject("answer", describe(&error, language));
    }
    let outcome = app.open_desk().await;
    finish_step(&app, language, form, outcome)
}

/// Switches to a new enrolment code. All keys are kept, so that the signed key form stays valid.
async fn change_code(State(app): Shared, PageLanguage(language): PageLanguage, mut form: FormData) -> Response {
    let outcome = app.change(|session| match read_invitation(&mut form, session.settings.unit, language) {
        Some(sheet) if !sheet.code.names_election(&session.settings.election) => Err(Rejection::RequestInvalid.into()),
        Some(sheet) => session.revise(|settings| {
            settings.service = sheet.service;
            settings.code = sheet.code;
        }),
        None => Ok(()),
    });
    finish_step(&app, language, form, outcome.map_err(Into::into))
}
