//! The desk's page of members. It replaces a member or a forgotten passphrase, and adds a member who was absent.
//!
//! The remaining members can approve a replacement here. Otherwise the new key goes to the commission with a key form,
//! and the old one works until two organisations have replaced it.

use super::{MEMBERS_PATH, Shared, describe, key_form, read_seat, render_role};
use crate::ReportOutcome;
use crate::enrolment::app::App;
use crate::enrolment::error::SetupError;
use crate::enrolment::folder::Member;
use crate::enrolment::session::Session;
use crate::pages::StationPages;
use axum::Router;
use axum::extract::{Path, RawQuery, State};
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::sync::Arc;
use tamga_enrolment::{MEMBERS_MAX, Role, Seat, fingerprint, new_passphrase};
use tamga_keys::{Key, Passphrase};
use tamga_ledger::sign::Signer;
use tamga_web::{FormData, FormField, PageLanguage, notice, redirect, url};
use tamga_words::{Language, say};

/// The name of the submit button that asks the commission to approve a new key, instead of having the other members
/// sign for it.
const ASK_COMMISSION: &str = "ask-commission";
/// The query parameter that makes the members page confirm that a key was replaced.
const REPLACED: &str = "replaced";

pub(super) fn routes() -> Router<Arc<App>> {
    Router::new()
        .route("/{language}/members", get(show_members))
        .route("/{language}/members/{index}", get(show_new_key).post(create_key))
}

fn member_path(index: usize) -> String {
    format!("{MEMBERS_PATH}/{index}")
}

fn render_page(desk: &StationPages, language: Language, path: &str, main: &Html) -> Response {
    desk.render(language, path, &html! { link rel="stylesheet" href="/enrolment.css"; (main) })
}

async fn show_members(State(app): Shared, PageLanguage(language): PageLanguage, RawQuery(query): RawQuery) -> Response {
    match app.desk() {
        Some(desk) => render(&app, desk, language, &query.into_iter().map(|name| (name, String::new())).collect()),
        None => redirect(language, ""),
    }
}

pub(super) fn render(app: &App, desk: &StationPages, language: Language, form: &FormData) -> Response {
    let Some(session) = app.session() else { return redirect(language, "") };
    let members = &session.settings.members;
    let main = html! {
        div.screen {
            h1 { (language.say("Members")) }
            (form.render_errors(language))
            @if form.get(REPLACED).is_some() { (notice(language.say("The key has been replaced. The new passphrase works from now on."))) }
            @if let Some(seats) = session.seats() {
                (seats.render(language))
                (seats.render_warning(session.members_with_keys(), language))
            }
            table #members {
                tr {
                    @for heading in [language.say("Full name"), language.say("Role"), language.say("Key fingerprint"), language.say("Action")] {
                        th scope="col" { (heading) }
                    }
                }
                @for (index, member) in members.iter().enumerate() { (render_row(index, member, language)) }
            }
            @if members.len() < MEMBERS_MAX {
                p { a #add-member href=(url(language, &member_path(members.len()))) { (language.say("Add a newly appointed member")) } }
            }
            p { a #station-keys href=(url(language, "/keys")) { (language.say("Keys registered for this station")) } }
            @if desk.desk().context().allows_spare() {
                p { a href=(url(language, "/spare")) { (language.say("Prepare the spare computer")) } }
            } @else {
                p.hint { (language.say("If this computer breaks, ask the commission for a new code and enrol another computer.")) }
            }
        }
        @if session.is_waiting() {
            (key_form::render(app, &session, language, form))
        } @else {
            details open[form.has_errors()] {
                summary.screen { (language.say("Key form and connection")) }
                (key_form::render_without_status(&session, language, form))
            }
        }
    };
    render_page(desk, language, MEMBERS_PATH, &main)
}

fn render_row(index: usize, member: &Member, language: Language) -> Html {
    let seat = member.seat();
    let action = if member.current.is_some() { language.say("Replace the key") } else { language.say("Create a key") };
    html! {
        tr {
            th scope="row" { (seat.name) }
            td { (seat.role.title(language)) }
            td {
                @if let Some(key) = &member.current { span.fingerprint { (fingerprint(&key.public.key)) } }
                @if member.pending.is_some() { " " span.waits { (language.say("A new key is waiting for approval")) } }
            }
            td { a id=(format!("replace-{index}")) href=(url(language, &member_path(index))) { (action) } }
        }
    }
}

/// Returns the station's pages, the enrolment session and the parsed `index`. Returns `None` unless `index` refers to
/// an existing member or to the next free position in the list of members.
fn open_member<'a>(app: &'a App, index: &str) -> Option<(&'a StationPages, Session, usize)> {
    let session = app.session()?;
    let index = index.parse().ok().filter(|index| *index <= session.settings.members.len() && *index < MEMBERS_MAX)?;
    Some((app.desk()?, session, index))
}

/// Whether the remaining members can replace this member's key without the commission.
fn can_sign_here(desk: &StationPages, session: &Session, index: usize) -> bool {
    let has_key = session.settings.members.get(index).is_some_and(|member| member.current.is_some());
    has_key && session.settings.desk.is_none() && desk.members().len() > desk.protocol_quorum()
}

async fn show_new_key(
    State(app): Shared,
    PageLanguage(language): PageLanguage,
    Path((_, index)): Path<(String, String)>,
) -> Response {
    let Some((desk, session, index)) = open_member(&app, &index) else { return redirect(language, MEMBERS_PATH) };
    // Tick a quorum that does not include the member whose key is replaced.
    let position = session.settings.members[..index].iter().filter(|member| member.current.is_some()).count();
    let others = (0..desk.members().len()).filter(|signer| *signer != position).take(desk.protocol_quorum());
    let mut form: FormData = others.map(|signer| (format!("signs{signer}"), "yes".to_owned())).collect();
    form.set(&format!("signs{position}"), "");
    render_new_key(desk, &session, index, language, &form)
}

fn render_new_key(
    desk: &StationPages,
    session: &Session,
    index: usize,
    language: Language,
    form: &FormData,
) -> Response {
    let seat = session.settings.members.get(index).map(Member::seat);
    let name = seat.map_or("", |seat| seat.name.as_str());
    let hint =
        language.say("Keep the name if the passphrase was forgotten. Change it if another person takes this place.");
    let name_field = FormField::text("name", language.say("Full name")).value(name).state(form).autofocus();
    let can_sign = can_sign_here(desk, session, index);
    let main = html! {
        h1 {
            @if seat.is_some() { (say!(language, "New key in the place of {name}", name)) }
            @else { (language.say("Add a newly appointed member")) }
        }
        form method="post" action=(url(language, &member_path(index))) autocomplete="off" {
            (form.render_errors(language))
            div.columns {
                div {
                    (if seat.is_some() { name_field.hint(hint) } else { name_field })
                    (render_role(language, form, seat.map_or(Role::Member, |seat| seat.role)))
                    (new_passphrase::render(form, language, false))
                }
                div {
                    @if can_sign {
                        (desk.render_majority_signatures(language, "replace", form))
                        button #sign-replacement { (language.say("Sign the replacement")) }
                    }
                    p { (language.say("If the other members cannot sign, the commission and a second organisation approve the new key.")) }
                    button #ask-commission .quiet[can_sign] name=(ASK_COMMISSION) value="yes" { (language.say("Ask the commission")) }
                }
            }
        }
    };
    render_page(desk, language, &member_path(index), &main)
}

async fn create_key(
    State(app): Shared,
    PageLanguage(language): PageLanguage,
    Path((_, index)): Path<(String, String)>,
    mut form: FormData,
) -> Response {
    let Some((desk, session, index)) = open_member(&app, &index) else { return redirect(language, MEMBERS_PATH) };
    let seat = read_seat(&mut form, language);
    let passphrase = new_passphrase::read(&mut form, language);
    let old = session.settings.members.get(index).and_then(|member| member.current.as_ref());
    if old.is_some() && desk.desk().counting().has_unsent_protocol() {
        // The ledger would reject a protocol that carries the old key's signature.
        form.reject("", language.say("The signed protocol has not been sent yet. Replace the key after it is sent."));
    }
    let mut signers = None;
    if !form.has(ASK_COMMISSION) && can_sign_here(desk, &session, index) && !form.has_errors() {
        signers = desk.unlock_majority(&mut form, language);
        if signers.iter().flatten().any(|key| Some(key.signer().public_key()) == old.map(|old| old.public.key)) {
            form.reject("", language.say("The member whose key is replaced cannot sign the replacement."));
        }
    }
    if let Some((seat, passphrase)) = seat.zip(passphrase).filter(|_| !form.has_errors()) {
        match apply(&app, desk, index, (seat, passphrase), signers).await {
            Ok(Some(ReportOutcome::Refused(refusal))) => form.reject("", describe_rejection(refusal.slug(), language)),
            Ok(Some(ReportOutcome::NotTaken(reason))) => form.reject("", describe_rejection(&reason, language)),
            Ok(Some(_)) => return redirect(language, &format!("{MEMBERS_PATH}?{REPLACED}")),
            Ok(None) => return redirect(language, MEMBERS_PATH),
            Err(error) => form.reject("", describe(&error, language)),
        }
    }
    render_new_key(desk, &session, index, language, &form)
}

/// Creates a new key for a member. If `signers` are given, also replaces the member's old key with the new one.
async fn apply(
    app: &App,
    desk: &StationPages,
    index: usize,
    (seat, passphrase): (Seat, Passphrase),
    signers: Option<Vec<Key>>,
) -> Result<Option<ReportOutcome>, SetupError> {
    app.change(|session| session.create_key(index, seat, &passphrase))?;
    let Some(keys) = signers else { return Ok(None) };
    let signers: Vec<&dyn Signer> = keys.iter().map(Key::signer).collect();
    app.replace_member(desk.desk(), index, &signers).await
}

fn describe_rejection(reason: &str, language: Language) -> String {
    say!(language, "The ledger rejected the replacement ({reason}). Ask the commission instead.", reason)
}
