//! New links: as cards to print, and as a table for sending them.

use super::list::{ListQuery, download};
use super::{Page, Visit, describe_role};
use crate::inbox::NewLinks;
use crate::{Election, InboxError, Invitation, Invitee};
use maud::{DOCTYPE, Html, html};
use std::sync::Arc;
use tamga_labels::links::qr_svg;
use tamga_labels::places::station_codes;
use tamga_spreadsheets::{Cell, Column, Table};
use tamga_web::{FormData, language_code, notice, redirect, url};
use tamga_words::{Language, say};

const CARDS_SHOWN_MAX: usize = 12;
/// How long new links stay in memory for their files.
const KEPT_MS: u64 = 3_600_000;

/// The hidden field that tells one showing of a form from another.
const FORM_ID: &str = "form-id";

pub(super) fn render_form_id(visit: &Visit) -> Html {
    html! { input type="hidden" name=(FORM_ID) value=(visit.inbox.now_ms()); }
}

/// Returns the links that this form has already made, as when their page is reloaded.
pub(super) fn find_repeated(visit: &Visit, form: &FormData) -> Result<Option<Arc<NewLinks>>, InboxError> {
    let links = visit.inbox.read(|state| state.new_links.get(&visit.person.id).cloned())?;
    let is_valid = |invitation: &Invitation| visit.inbox.find_link(&invitation.token).is_ok();
    Ok(links.filter(|links| {
        form.has(FORM_ID) && links.form_id == form.text(FORM_ID) && links.invitations.first().is_some_and(is_valid)
    }))
}

pub(super) fn present(
    visit: &Visit,
    form: &FormData,
    invitees: Vec<Invitee>,
    invitations: Vec<Invitation>,
    reading: &Html,
) -> Page {
    let language = visit.language;
    let count = invitees.len();
    let shown = count.min(CARDS_SHOWN_MAX);
    let file = |format: &str| url(language, &format!("/links?export={format}"));
    let main = html! {
        div.screen {
            (notice(language.say("Print or copy these links now. The inbox cannot show them again.")))
            (reading)
            @if shown == count {
                button data-print { (language.say("Print")) }
            } @else {
                p.waits { (say!(language, "Links shown: {shown} of {count}. The files have them all.", shown, count)) }
            }
            a.button href=(file("xlsx")) { "↓ " (language.say("Table for sending")) }
            a.button.quiet href=(file("csv")) { "↓ CSV" }
            a.button.quiet href=(file("cards")) { "↓ " (language.say("Cards to print")) }
            p.hint { (language.say("These files are not encrypted. Delete them once the links are handed out.")) }
        }
        (render_cards(visit.inbox.election(), &invitees[..shown], &invitations, true, language))
    };
    let expires_ms = visit.inbox.now_ms().saturating_add(KEPT_MS);
    let links = NewLinks { expires_ms, form_id: form.text(FORM_ID).to_owned(), invitees, invitations };
    visit.inbox.read(|state| state.new_links.insert(visit.person.id, Arc::new(links)))?;
    Ok(visit.render("/people", language.say("New links"), &main))
}

/// Serves a file with the links that this coordinator has made last.
pub(super) fn export(visit: &Visit, form: &FormData) -> Page {
    let language = visit.language;
    let Some(links) = visit.inbox.read(|state| state.new_links.get(&visit.person.id).cloned())? else {
        return Ok(redirect(language, "/people"));
    };
    let NewLinks { invitees, invitations, .. } = &*links;
    let query = ListQuery::new(visit, "/links", form);
    match query.export_form() {
        Some(format) => query.export(&tabulate_links(visit.inbox.election(), invitees, invitations, language), format),
        None => Ok(download(
            "cards.html",
            "text/html",
            render_cards_file(visit.inbox.election(), invitees, invitations, language).into(),
        )),
    }
}

/// Starts a table of people, with one more column.
pub(super) fn start_table(last: Column, language: Language) -> Table {
    let columns = [
        Column::new("person", "№"),
        Column::new("name", language.say("Name or nickname")),
        Column::new("phone", language.say("Phone number")),
        Column::new("role", language.say_as("inbox", "Role")),
        Column::new("stations", language.say("Stations")),
        last,
    ];
    Table::new(language.say("People and links"), language, columns)
}

/// Makes a table with each person's phone number and link, for sending them.
#[must_use]
pub fn tabulate_links(
    election: &Election,
    invitees: &[Invitee],
    invitations: &[Invitation],
    language: Language,
) -> Table {
    let mut table = start_table(Column::new("link", language.say_as("inbox", "Link")), language);
    for (Invitee { role, name, phone, stations, .. }, Invitation { person, link, .. }) in
        invitees.iter().zip(invitations)
    {
        table.push([
            Cell::from(*person),
            name.into(),
            phone.into(),
            describe_role(*role, language).into(),
            join_stations(election, stations).into(),
            link.into(),
        ]);
    }
    table
}

/// Renders the cards as a file to print. It has no names, because it is not encrypted and may be forgotten.
#[must_use]
pub fn render_cards_file(
    election: &Election,
    invitees: &[Invitee],
    invitations: &[Invitation],
    language: Language,
) -> String {
    let page = html! {
        (DOCTYPE)
        html lang=(language_code(language)) {
            head {
                meta charset="utf-8";
                title { (language.say("New links")) }
                style { (Html::from_already_escaped_const(include_str!("inbox.css"))) }
            }
            body { (render_cards(election, invitees, invitations, false, language)) }
        }
    };
    page.into_string()
}

/// Renders a card with a QR code for each link. Names are never printed.
fn render_cards(
    election: &Election,
    invitees: &[Invitee],
    invitations: &[Invitation],
    shows_names: bool,
    language: Language,
) -> Html {
    html! {
        div.cards {
            @for (invitee, Invitation { person, link, .. }) in invitees.iter().zip(invitations) {
                section.card {
                    h2 { (describe_role(invitee.role, language)) " №\u{a0}" (person) }
                    @if shows_names { p.screen { (invitee.name) } }
                    @if !invitee.stations.is_empty() {
                        p { (language.say("Stations")) ": " (join_stations(election, &invitee.stations)) }
                    }
                    div aria-hidden="true" { (Html::from_already_escaped(qr_svg(link).unwrap_or_default())) }
                    a.link href=(link) { (link) }
                    p { (language.say("This link is yours alone. Do not pass it on, and report it if you lose it.")) }
                }
            }
        }
    }
}

pub(super) fn join_stations(election: &Election, stations: &[u32]) -> String {
    station_codes(election.definition(), stations).join(", ")
}
