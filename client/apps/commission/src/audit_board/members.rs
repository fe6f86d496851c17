//! The page on which a board's members create their keys, and download the requests for their organisations.

use super::pages::{organisation_title, refresh_button, render_page};
use super::view::BoardView;
use super::{Board, BoardMember};
use crate::service::fingerprint;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use maud::{Html, html};
use std::sync::Arc;
use tamga_enrolment::new_passphrase;
use tamga_web::{FormData, FormField, redirect, url};
use tamga_words::Language;

pub(super) const MEMBERS_PATH: &str = "/members";

impl Board {
    /// Creates a key from the submitted form, or shows the form again with its errors.
    pub(super) fn add_member(&self, mut form: FormData, language: Language) -> Response {
        let view = self.view();
        let organisation = form.text("organisation").to_owned();
        if view.state().nodes().organisation(&organisation).is_none() {
            form.reject("organisation", language.say("Choose one of the options."));
        }
        if let Some(passphrase) = new_passphrase::read(&mut form, language) {
            match self.folder.create(&organisation, &passphrase) {
                Ok(member) => {
                    self.view.lock().members.push(Arc::new(member));
                    return redirect(language, MEMBERS_PATH);
                }
                Err(error) => form.reject("", language.translate_error(&error)),
            }
        }
        render(&view, &form, language)
    }

    /// Returns the request file of the member whose key has this id.
    pub(super) fn download_request(&self, id: &str) -> Option<Response> {
        let requests = self.folder.requests().ok()?;
        let request = requests.iter().find(|request| request.key.id().to_string() == id)?;
        let headers = [
            (header::CONTENT_TYPE, "application/octet-stream".to_owned()),
            (header::CONTENT_DISPOSITION, format!("attachment; filename=\"board-{id:.8}.request\"")),
        ];
        Some((headers, request.to_bytes().ok()?).into_response())
    }
}

pub(super) fn render(view: &BoardView, form: &FormData, language: Language) -> Response {
    let names = view.state().nodes().organisations().map(|(name, _)| name);
    let organisations = names.map(|name| (name.to_owned(), organisation_title(view, name, language).to_owned()));
    let organisations: Vec<_> = [(String::new(), "—".to_owned())].into_iter().chain(organisations).collect();
    let main = html! {
        p {
            (language.say(
                "Each member creates a key here, sends the request file to their own organisation, and reads the \
                 fingerprint to them by telephone. The organisation then assigns the units to count."
            ))
        }
        @if !view.members.is_empty() {
            ul #members { @for member in &view.members { (render_member(view, member, language)) } }
            (refresh_button(language))
        }
        h2 { (language.say("Add a member")) }
        form method="post" action=(url(language, MEMBERS_PATH)) autocomplete="off" {
            (form.render_errors(language))
            (FormField::select("organisation", language.say("Organisation"), organisations).state(form))
            (new_passphrase::render(form, language, false))
            button #create { (language.say("Create the key")) }
        }
    };
    render_page(view, MEMBERS_PATH, language.say("Members of the board"), language, &main)
}

fn render_member(view: &BoardView, member: &BoardMember, language: Language) -> Html {
    let key = member.key.public_key();
    let registered = view.state().key(&key.id());
    html! {
        li data-organisation=(member.organisation) {
            strong { (organisation_title(view, &member.organisation, language)) } br;
            (language.say("Fingerprint")) ": " code { (fingerprint(&key)) } br;
            (crate::console::describe_board_key(registered, language)) br;
            a href=(url(language, &format!("{MEMBERS_PATH}/{}", key.id()))) {
                (language.say("Download the request file"))
            }
        }
    }
}
