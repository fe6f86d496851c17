//! The first page after a restart: any one member decrypts the computer's key with their own passphrase.

use super::switch::{render_next_election, render_previous_election};
use super::{Shared, action, describe, finish_step};
use crate::enrolment::app::{App, Stage};
use crate::enrolment::folder::{Member, MemberKey, Settings};
use crate::enrolment::session::Session;
use crate::enrolment::sync;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::post;
use maud::{Html, html};
use std::sync::Arc;
use std::time::Duration;
use tamga_enrolment::EnrolmentError;
use tamga_web::{FormData, FormField, PageLanguage};
use tamga_words::Language;
use tokio::time::timeout;

/// How long to wait for the enrolment service to send up-to-date addresses. After that, the desk uses the saved ones.
const SERVICE_WITHIN: Duration = Duration::from_secs(3);

pub(super) fn routes() -> Router<Arc<App>> {
    Router::new().route("/{language}/enrolment/unlock", post(unlock))
}

/// Returns the key with which a member may unlock the computer: the member's pending key before the computer is
/// registered, and their current key afterwards.
const fn unlocking_key<'a>(settings: &Settings, member: &'a Member) -> Option<&'a MemberKey> {
    if settings.registration.is_some() { member.current.as_ref() } else { member.pending.as_ref() }
}

pub(super) fn render(app: &App, settings: &Settings, language: Language, form: &FormData) -> Html {
    let option = |(index, member): (usize, &Member)| {
        unlocking_key(settings, member).map(|key| (index.to_string(), key.public.seat.name.clone()))
    };
    let options = settings.members.iter().enumerate().filter_map(option).collect();
    html! {
        h1 { (language.say("Unlock this computer")) }
        @if let Ok(Some(election)) = app.folder.read_election(&settings.election) {
            @let title = &election.trust.election().title;
            p #election { strong { (language.select(&title.ky, &title.ru, &title.en)) } }
        }
        p { (language.say("Any one member can unlock it with their own passphrase. No connection is needed.")) }
        form method="post" action=(action(language, "unlock")) autocomplete="off" {
            (form.render_errors(language))
            (FormField::select("member", language.say("Commission member"), options).state(form).autofocus())
            (FormField::password("passphrase", language.say("Passphrase")).state(form))
            button { (language.say("Unlock")) }
        }
        (render_next_election(language))
        (render_previous_election(app, language))
    }
}

async fn unlock(State(app): Shared, PageLanguage(language): PageLanguage, mut form: FormData) -> Response {
    match unlock_stage(&app, &form) {
        Ok(()) => {
            let _ = timeout(SERVICE_WITHIN, sync::exchange(&app, true, &mut None)).await;
            let outcome = app.open_desk().await;
            finish_step(&app, language, form, outcome)
        }
        Err(error) => {
            let field = if matches!(error, EnrolmentError::PassphraseWrong) { "passphrase" } else { "" };
            form.reject(field, describe(&error, language));
            finish_step(&app, language, form, Ok(()))
        }
    }
}

fn unlock_stage(app: &App, form: &FormData) -> Result<(), EnrolmentError> {
    let mut stage = app.stage();
    let Stage::Locked(file) = &*stage else { return Ok(()) };
    let member = form.text("member").parse().ok().and_then(|index: usize| file.settings.members.get(index));
    let key = member.and_then(|member| unlocking_key(&file.settings, member)).ok_or(EnrolmentError::PassphraseWrong)?;
    let device = app.folder.unlock(file, key, form.get("passphrase").unwrap_or_default())?;
    *stage = Stage::Unlocked(Box::new(Session::new(app.folder.clone(), file.settings.clone(), device)?));
    Ok(())
}
