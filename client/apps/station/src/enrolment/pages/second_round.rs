//! Joins a second round or a repeat election without a new sheet.
//!
//! The computer signs a question with its first round's key, and that round's service answers with what the sheet would
//! have said. The service is not trusted for the election: its definition must carry this computer's keys, and
//! the members still compare its digest with the official announcement.

use super::setup::{self, start_online};
use super::{Shared, action, describe, finish_step};
use crate::enrolment::app::{App, Stage};
use crate::enrolment::carry_over::ask_about_successor;
use crate::enrolment::folder::{Folder, Member, MemberKey, SettingsFile};
use crate::enrolment::session::{Invitation, Session};
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::post;
use maud::{Html, html};
use std::sync::Arc;
use tamga_enrolment::{EnrolmentError, NEXT_ROUND_PATH, NextSheet};
use tamga_ledger::succession::LinkKind;
use tamga_web::{FormData, FormField, PageLanguage};
use tamga_words::Language;

pub(super) fn routes() -> Router<Arc<App>> {
    Router::new().route("/{language}/enrolment/second-round", post(join))
}

/// Returns the folder and the settings of the previous election, if this computer was registered in it.
fn read_first_round(app: &App) -> Option<(Folder, SettingsFile)> {
    let folder = app.previous_folder()?;
    let file = folder.read_settings().ok()??;
    file.settings.registration.is_some().then_some((folder, file))
}

fn unlocking_key(member: &Member) -> Option<&MemberKey> {
    member.current.as_ref().or(member.pending.as_ref())
}

/// Renders the first page of a new election: the form for a sheet, and the way to do without one if there is any.
pub(super) fn render_start(app: &App, language: Language, form: &FormData) -> Html {
    let Some((_, file)) = read_first_round(app) else { return setup::render_start(app, language, form) };
    let blank = FormData::default();
    let (own, sheet) = if form.has("first-member") { (form, &blank) } else { (&blank, form) };
    let option =
        |(index, member)| unlocking_key(member).map(|key| (usize::to_string(&index), key.public.seat.name.clone()));
    let members = file.settings.members.iter().enumerate().filter_map(option).collect();
    let passphrase = FormField::password("first-passphrase", language.say("Passphrase")).state(own);
    html! {
        h1 { (language.say("Join the second round or the repeat election")) }
        p { (language.say("No new sheet is needed. Any one member types their passphrase.")) }
        form method="post" action=(action(language, "second-round")) autocomplete="off" {
            (own.render_errors(language))
            div.columns {
                div { (FormField::select("first-member", language.say("Commission member"), members).state(own)) }
                div { (if sheet.has_errors() { passphrase } else { passphrase.autofocus() }) }
            }
            button #join-second-round { (language.say("Continue")) }
        }
        (setup::render_start(app, language, sheet))
    }
}

async fn join(State(app): Shared, PageLanguage(language): PageLanguage, mut form: FormData) -> Response {
    let member = form.text("first-member").parse().unwrap_or(usize::MAX);
    match start_session(&app, member, form.get("first-passphrase").unwrap_or_default()).await {
        Ok(Some(session)) => {
            let mut stage = app.stage();
            if matches!(*stage, Stage::New) {
                *stage = Stage::Unlocked(Box::new(session));
            }
        }
        Ok(None) => {
            form.reject("", language.say("The commission has not started a second round yet. Try again later."))
        }
        Err(error) => {
            let field = if matches!(error, EnrolmentError::PassphraseWrong) { "first-passphrase" } else { "" };
            form.reject(field, describe(&error, language));
        }
    }
    finish_step(&app, language, form, Ok(()))
}

/// Asks the first round's service for the second round. Returns `None` if it knows of none.
async fn start_session(app: &App, member: usize, passphrase: &str) -> Result<Option<Session>, EnrolmentError> {
    let is_new = matches!(*app.stage(), Stage::New);
    let Some((folder, file)) = read_first_round(app).filter(|_| is_new) else { return Ok(None) };
    let first = &file.settings;
    let key = first.members.get(member).and_then(unlocking_key).ok_or(EnrolmentError::PassphraseWrong)?;
    let device = folder.unlock(&file, key, passphrase)?;
    let unit = first.unit;
    let sheet: Option<NextSheet> = ask_about_successor(first, &device, NEXT_ROUND_PATH, false).await?;
    let Some((service, code)) = sheet else { return Ok(None) };
    let mut session = start_online(app, Invitation { unit, service, code }).await?;
    session.settings.desk = first.desk;
    let election = session.election.as_ref().ok_or(EnrolmentError::AnswerInvalid)?;
    let carried = election.definition.carried_keys().ok_or(EnrolmentError::AnswerInvalid)?;
    let follows_directly = carried.election == first.election;
    match (election.successor_kind() == Some(LinkKind::Correction), follows_directly) {
        // Only its link shows that a correction is in force, and the computer follows that from the earlier ledger.
        (true, true) => Ok(None),
        (false, false) => Err(EnrolmentError::AnswerInvalid),
        // The second round may have been corrected before this computer joined it.
        (true, false) | (false, true) => Ok(Some(session)),
    }
}
