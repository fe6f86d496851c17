//! The page on which a coordinator makes and revokes links, and the cards on which links are handed out.

use super::copies::describe_person;
use super::{Page, Visit, describe_role};
use crate::people_table::parse_stations;
use crate::{InboxError, Invitation, Invitee, Role, read_people_table};
use maud::{DOCTYPE, Markup, PreEscaped, html};
use tamga_site::qr_svg;
use tamga_web::{FormData, FormField, language_code, notice, redirect, url};
use tamga_words::{Language, say};

const ROLES: [(&str, Role); 3] =
    [("volunteer", Role::Volunteer), ("typist", Role::Typist), ("coordinator", Role::Coordinator)];
/// The number of a table's errors that the page lists.
const ERRORS_SHOWN_MAX: usize = 20;

pub(super) fn show(visit: &Visit, form: &FormData) -> Page {
    let language = visit.language;
    let action = url(language, "/people");
    let people = visit.inbox.read(|state| state.people.all().to_vec())?;
    let (contacts, faults) = visit.inbox.read_contacts_and_faults(&visit.token)?;
    let roles = ROLES.map(|(value, role)| (value.to_owned(), describe_role(role, language).to_owned()));
    let main = html! {
        (form.render_errors(language))
        @for fault in &faults { p.notice.bad { (language.translate_error(fault)) } }
        div.columns {
            form method="post" action=(action) autocomplete="off" {
                h2 { (language.say("One person")) }
                (FormField::select("role", language.say_as("inbox", "Role"), roles.to_vec()).state(form))
                (FormField::text("name", language.say("Name or nickname")).state(form))
                (FormField::text("phone", language.say("Phone number")).state(form))
                (FormField::text("stations", language.say("A volunteer's stations, separated by commas")).state(form))
                button #invite name="step" value="invite" { (language.say("Make a link")) }
            }
            form method="post" action=(action) enctype="multipart/form-data" {
                h2 { (language.say("Many people")) }
                @let label = language.say("A table with the columns Name, Phone, Station and Role");
                (FormField::file("table", label).state(form))
                (FormField::checkbox("again", language.say("Invite everybody again")).state(form))
                button #invite-table name="step" value="table" { (language.say("Make the links")) }
            }
        }
        form method="post" action=(action) data-confirm=(language.say("A revoked link never works again. Revoke it?")) {
            table #people {
                tr {
                    th scope="col" { (language.say_as("inbox", "Link")) }
                    th scope="col" { (language.say_as("inbox", "Role")) }
                    th scope="col" { (language.say("Stations")) }
                    td {}
                }
                @for person in people {
                    tr {
                        th scope="row" { (describe_person(person.id, &contacts)) }
                        td { (describe_role(person.role, language)) }
                        td { (join_stations(&person.stations)) }
                        td {
                            @if person.is_revoked {
                                (language.say_as("inbox", "Revoked"))
                            } @else if person.id != visit.person.id {
                                button.quiet name="revoke" value=(person.id) { (language.say_as("inbox", "Revoke")) }
                            }
                        }
                    }
                }
            }
        }
    };
    Ok(visit.render("/people", language.say("People and links"), &main))
}

pub(super) fn change(visit: &Visit, mut form: FormData) -> Page {
    let language = visit.language;
    if let Ok(person) = form.text("revoke").parse() {
        return visit.inbox.revoke(person).map(|()| redirect(language, "/people"));
    }
    let read = if form.text("step") == "table" { read_table(visit, &mut form) } else { read_one(visit, &mut form) };
    let Some((invitees, omitted)) = read else { return show(visit, &form) };
    let invitations = match visit.inbox.invite(&invitees, Some(&visit.token)) {
        Err(error @ (InboxError::ContactTooLong | InboxError::TooManyPeople { .. })) => {
            form.reject("", language.translate_error(&error));
            return show(visit, &form);
        }
        other => other?,
    };
    let main = html! {
        div.screen {
            (notice(language.say("Print or copy these links now. The inbox cannot show them again.")))
            @for line in omitted.lines() { p.hint { (line) } }
            button data-print { (language.say("Print")) }
        }
        (render_cards(&invitees, &invitations, true, language))
    };
    Ok(visit.render("/people", language.say("New links"), &main))
}

/// Parses the form for one person. Like [`read_table`], it also returns what was left out, which is nothing.
fn read_one(visit: &Visit, form: &mut FormData) -> Option<(Vec<Invitee>, String)> {
    let Some(stations) = parse_stations(form.text("stations"), visit.inbox.election()) else {
        form.reject("stations", visit.language.say("Enter the numbers of this election's stations."));
        return None;
    };
    let role = ROLES.iter().find(|(value, _)| *value == form.text("role")).map_or(Role::Volunteer, |(_, role)| *role);
    let invitee = Invitee { role, name: form.text("name").to_owned(), phone: form.text("phone").to_owned(), stations };
    Some((vec![invitee], String::new()))
}

fn read_table(visit: &Visit, form: &mut FormData) -> Option<(Vec<Invitee>, String)> {
    let language = visit.language;
    let (rows, omitted) = match read_people_table(form.file("table").unwrap_or_default(), visit.inbox.election(), &[]) {
        Ok(table) => table,
        Err(errors) => {
            let errors = errors.iter().take(ERRORS_SHOWN_MAX).map(|error| language.translate_error(error));
            form.reject("table", errors.collect::<Vec<_>>().join("\n"));
            return None;
        }
    };
    if form.has("again") {
        return Some((rows, omitted.text(language)));
    }
    let invitees = visit.inbox.select_uninvited(&rows, Some(&visit.token));
    let invitees = invitees.map_err(|error| form.reject("table", language.translate_error(&error))).ok()?;
    let text = omitted.text(language) + &describe_repeated_rows(rows.len() - invitees.len(), language);
    Some((invitees, text))
}

/// Says how many rows of a table were left out because their people have a link. Returns an empty string for none.
#[must_use]
pub fn describe_repeated_rows(count: usize, language: Language) -> String {
    if count == 0 {
        String::new()
    } else {
        say!(language, "rows left out, because the person has a link: {count}", count)
    }
}

/// Renders the cards as a file to print. It has no names, because it is not encrypted and may be forgotten.
#[must_use]
pub fn render_cards_file(invitees: &[Invitee], invitations: &[Invitation], language: Language) -> String {
    let page = html! {
        (DOCTYPE)
        html lang=(language_code(language)) {
            head {
                meta charset="utf-8";
                title { (language.say("New links")) }
                style { (PreEscaped(include_str!("inbox.css"))) }
            }
            body { (render_cards(invitees, invitations, false, language)) }
        }
    };
    page.into_string()
}

/// Renders a card with a QR code for each link. Names are never printed.
fn render_cards(invitees: &[Invitee], invitations: &[Invitation], shows_names: bool, language: Language) -> Markup {
    html! {
        div.cards {
            @for (invitee, Invitation { person, link, .. }) in invitees.iter().zip(invitations) {
                section.card {
                    h2 { (describe_role(invitee.role, language)) " №\u{a0}" (person) }
                    @if shows_names { p.screen { (invitee.name) } }
                    @if !invitee.stations.is_empty() {
                        p { (language.say("Stations")) ": " (join_stations(&invitee.stations)) }
                    }
                    div aria-hidden="true" { (PreEscaped(qr_svg(link).unwrap_or_default())) }
                    a.link href=(link) { (link) }
                    p { (language.say("This link is yours alone. Do not pass it on, and report it if you lose it.")) }
                }
            }
        }
    }
}

fn join_stations(stations: &[u32]) -> String {
    stations.iter().map(u32::to_string).collect::<Vec<_>>().join(", ")
}
