//! The buttons that start the computer's next election, and that return to the previous one.

use super::{Shared, action, finish_step};
use crate::enrolment::app::App;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::post;
use maud::{Html, html};
use std::sync::Arc;
use tamga_web::{FormData, PageLanguage};
use tamga_words::Language;

pub(super) fn routes() -> Router<Arc<App>> {
    Router::new()
        .route("/{language}/enrolment/next", post(open_next))
        .route("/{language}/enrolment/previous", post(open_previous))
}

/// Renders the button that switches this computer to the next election. The button is inside a collapsed section, so
/// that it cannot be pressed by accident.
pub(in crate::enrolment) fn render_next_election(language: Language) -> Html {
    html! {
        details #next-election {
            summary { (language.say("Use this computer for the next election or round")) }
            p {
                (language.say(
                    "A second round or a repeat election needs no new sheet; any other election does. This election's \
                     keys and records are kept, and you can return to them. Until you do, none of its records are sent."
                ))
            }
            form method="post" action=(action(language, "next")) {
                button.quiet { (language.say("Start the next election")) }
            }
        }
    }
}

/// Renders the button that switches back to the previous election, if this computer was used for one.
pub(super) fn render_previous_election(app: &App, language: Language) -> Html {
    html! {
        @if app.previous_election().is_some() {
            form method="post" action=(action(language, "previous")) {
                button.quiet #previous-election { (language.say("Return to the previous election")) }
            }
        }
    }
}

async fn open_next(State(app): Shared, PageLanguage(language): PageLanguage, form: FormData) -> Response {
    let outcome = app.next_election().map_or(Ok(()), |number| app.switch_election(number));
    finish_step(&app, language, form, outcome.map_err(Into::into))
}

async fn open_previous(State(app): Shared, PageLanguage(language): PageLanguage, form: FormData) -> Response {
    let outcome = app.previous_election().map_or(Ok(()), |number| app.switch_election(number));
    finish_step(&app, language, form, outcome.map_err(Into::into))
}
