//! Tells the members that a correction has replaced their ledger, and what they must do about it, if anything.

use super::{Shared, action, describe, finish_step};
use crate::enrolment::app::App;
use crate::enrolment::correction::Handover;
use crate::enrolment::session::Session;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::post;
use maud::{Html, html};
use std::sync::Arc;
use tamga_keys::grouped;
use tamga_ledger::succession::LinkKind;
use tamga_web::{FormData, PageLanguage, url};
use tamga_words::{Language, say};

pub(super) fn routes() -> Router<Arc<App>> {
    Router::new().route("/{language}/enrolment/correction", post(accept))
}

async fn accept(State(app): Shared, PageLanguage(language): PageLanguage, form: FormData) -> Response {
    let outcome = app.accept_correction().await;
    finish_step(&app, language, form, outcome)
}

/// Returns whether the session's ledger is a correction that has carried this computer's key over.
fn has_moved(session: &Session) -> bool {
    session.election.as_ref().is_some_and(|election| {
        let mut carried = election.definition.carried_keys().into_iter().flat_map(|carried| &carried.keys);
        election.successor_kind() == Some(LinkKind::Correction) && carried.any(|one| one.key == session.settings.device)
    })
}

/// Returns whether a computer without an open desk is between two ledgers, so that a key form would be of no use.
pub(super) fn is_in_transit(session: &Session) -> bool {
    let is_arriving = session.settings.registration.is_none() || session.can_open_desk();
    session.settings.corrected_by.is_some() || (is_arriving && has_moved(session))
}

/// Names what the page has to say about a correction. The page is loaded again when this changes.
pub(super) fn name_state(app: &App) -> &'static str {
    match app.handover() {
        Handover::Abolished => "abolished",
        Handover::Offered(_) => "offered",
        _ if app.corrected_by().is_some() => "replaced",
        _ if app.desk().is_none() && app.session().is_some_and(|session| is_in_transit(&session)) => "arriving",
        _ => "",
    }
}

/// Describes the wait for the correction's service, or its error.
fn describe_wait(app: &App, language: Language) -> String {
    let problem = app.problem().as_deref().map(|problem| describe(problem, language));
    let advice = language.say("Keep this computer online. It changes to the corrected election by itself.");
    problem.map_or_else(|| advice.to_owned(), |problem| [advice, &problem].join(" "))
}

/// Renders the page of a computer that is [in transit](is_in_transit).
pub(super) fn render(app: &App, language: Language, form: &FormData) -> Html {
    html! {
        h1 { (language.say("The election has been corrected")) }
        (form.render_errors(language))
        (render_task(app, language))
        @if matches!(app.handover(), Handover::Waiting | Handover::Found(_)) {
            (super::key_form::render_files(language, form))
        }
    }
}

/// Renders what the members have to do, and the script that reloads the page when that changes.
fn render_task(app: &App, language: Language) -> Html {
    let has_begun = app.desk().is_some_and(|pages| pages.desk().day().has_begun());
    html! {
        @if has_begun {
            p #old-ballot {
                (language.say("The polls were opened with the old ballot, which does not count. Stop the voting, and \
                    telephone the commission. This computer still sends the records that it has."))
            }
        }
        @match app.handover() {
            Handover::Abolished => p #abolished {
                (language.say("The corrected election no longer has this station or mobile box. Do not open the \
                    polls. Ask the commission where its voters go."))
            },
            Handover::Offered(destination) => {
                @if !destination.session.is_sent() {
                    p #new-keys {
                        (language.say("The corrected election does not have this computer's keys. The members must \
                            create new ones, and sign another key form. No new sheet is needed."))
                    }
                }
                @if app.would_strand_records(&destination) {
                    p { (language.say("Some records are not in the ledger yet: leave the program running.")) }
                } @else {
                    form method="post" action=(action(language, "correction")) {
                        button #accept-correction { (language.say("Change to the corrected election")) }
                    }
                }
            },
            Handover::Waiting | Handover::Found(_) => {
                p #correction-status role="status" data-url=(action(language, "status"))
                    data-step=(super::key_form::name_step(app)) data-next=(url(language, "")) {
                    (describe_wait(app, language))
                }
                script src="/correction.js" defer {}
            }
        }
    }
}

/// Renders the notice above the desk's pages: on a replaced ledger, and on a correction until its polls open.
pub(in crate::enrolment) fn render_banner(app: &App, language: Language) -> Html {
    let Some((session, pages)) = app.session().zip(app.desk()) else { return html! {} };
    let waiting: usize = app.leftovers().iter().map(|desk| desk.not_sent()).sum();
    html! {
        @if pages.desk().context().is_corrected() {
            section.notice.bad.screen #replaced-ledger {
                p { strong { (language.say("The election has been corrected")) } }
                (render_task(app, language))
            }
        } @else if !pages.desk().day().has_begun() && has_moved(&session) {
            section.notice.screen #corrected {
                p {
                    (language.say("The election has been corrected, and your keys stay valid. Use only the new \
                        ballots. Print the voter list and the blank protocol again, and prepare the spare computer \
                        again."))
                }
                p { (language.say("Genesis digest")) ": " (grouped(&session.settings.election.to_string())) }
            }
        }
        @if waiting > 0 {
            p.notice.screen #leftovers {
                (say!(language, "Records for the replaced ledger that are not sent yet: {count}", count = waiting))
            }
        }
    }
}
