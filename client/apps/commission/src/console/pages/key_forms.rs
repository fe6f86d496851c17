//! Names beside fingerprints, the second signer's sample of paper forms, and its own copy of the appointments.

use super::super::evidence::{CheckedForm, Evidence, MemberRow, import_appointments, read_appointments};
use super::super::names;
use super::page::Page;
use super::{Routes, enrolment};
use crate::service::fingerprint;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use tamga_enrolment::{EnrolmentRequest, FormCode, Seat};
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::record::Scope;
use tamga_web::{FormData, FormField};
use tamga_words::say;

pub(super) const APPOINTMENTS_PATH: &str = "/appointments";
/// The checkbox with which a signer vouches for keys that came without a form.
const UNVERIFIED: &str = "unverified";

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/appointments", get(show_appointments).post(submit_appointments))
}

/// Asks the enrolment service whose keys a station has, for [`owner_of`].
pub(super) async fn load_owners(page: &Page, station: u32) {
    if let Some(service) = page.console.plan.service.as_ref().filter(|_| page.is_commission())
        && let Ok(owners) = service.key_owners(station).await
    {
        page.console.signer.owners.lock().extend(owners);
    }
}

/// Returns the name and role of a member's key, if the service or an earlier key form has given them.
pub(super) fn owner_of(page: &Page, key: &PublicKey) -> Option<String> {
    let known: Option<Seat> = page.console.signer.owners.lock().get(key).cloned();
    let seat = known.or_else(|| {
        let items = page.console.queue.lock().items();
        let mut members = items.iter().flat_map(|item| item.forms.iter()).flat_map(|form| &form.members);
        members.find(|member| member.key == *key).map(|member| member.seat.clone())
    })?;
    Some(format!("{}, {}", seat.name, seat.role.title(page.language)))
}

/// Describes a registered key, starting with its owner's name if that is known.
pub(super) fn describe_key(page: &Page, key: &KeyId) -> String {
    let described = names::signer(page.state(), key, page.language);
    let is_of_station = |entry: &&tamga_ledger::state::KeyEntry| entry.scope.station().is_some();
    match page.state().key(key).filter(is_of_station).and_then(|entry| owner_of(page, &entry.key)) {
        Some(owner) => format!("{owner} ({described})"),
        None => described,
    }
}

fn place(page: &Page, form: &EnrolmentRequest) -> String {
    let unit = form.unit();
    let scope = if unit.is_mobile() { Scope::Unit(unit) } else { Scope::Station(unit.station) };
    names::place(page.definition(), scope, page.language)
}

/// Renders the key forms of an item. `is_checker` is true for the second signer, who compares them with the
/// appointments.
pub(super) fn render_forms(page: &Page, evidence: &Evidence<'_>, is_checker: bool) -> Html {
    let language = page.language;
    let (sampled, others): (Vec<_>, Vec<_>) = evidence.forms.iter().partition(|one| one.is_sampled);
    let differing = evidence.forms.iter().filter(|one| one.differs).count();
    let render = |one: &CheckedForm<'_>| render_form(page, one, evidence.has_appointments);
    html! {
        @if !evidence.forms.is_empty() {
            section id="forms" {
                h2 { (say!(language, "Key forms: {forms}", forms = evidence.forms.len())) }
                @if differing > 0 {
                    p.notice.bad id="differing" {
                        (say!(
                            language, "Forms that differ from your copy of the appointments: {differing}.", differing
                        ))
                    }
                } @else if evidence.has_appointments {
                    p.notice { (language.say("Every new member is in your copy of the appointments.")) }
                } @else if is_checker {
                    p.notice.bad id="no-appointments" {
                        (language.say(
                            "These names come from the commission, and have not been compared with anything."
                        ))
                        " " a href=(page.url(APPOINTMENTS_PATH)) { (language.say("Add your copy of the appointments")) }
                    }
                }
                @for one in sampled { (render(one)) }
                @if !others.is_empty() {
                    details {
                        summary { (say!(language, "Other forms: {forms}", forms = others.len())) }
                        @for one in others { (render(one)) }
                    }
                }
            }
        }
    }
}

fn render_form(page: &Page, checked: &CheckedForm<'_>, has_appointments: bool) -> Html {
    let language = page.language;
    let form = checked.form;
    let station = form.unit().station;
    let seats = page.state().election().map(|election| page.definition().limits_of(election, station).seats);
    let absent: Vec<&str> = checked.absent.iter().map(|one| one.name.as_str()).collect();
    html! {
        div data-form=(station) {
            h3 { (place(page, form)) }
            p.hint {
                (language.say("computer")) " " code { (fingerprint(&form.card.record_key)) }
                @if let Some(seats) = seats { " · " (say!(language, "Seats: {seats}", seats)) }
            }
            @if !checked.rows.is_empty() {
                table.wide {
                    thead { tr { th { (language.say("Full name")) } th { (language.say("Key fingerprint")) } } }
                    tbody { @for row in &checked.rows {
                        tr {
                            td {
                                (row.member.seat.name) ", " (row.member.seat.role.title(language))
                                @if has_appointments { br; (render_appointment(page, row)) }
                            }
                            td {
                                code { (fingerprint(&row.member.key)) }
                                @if !row.is_new { br; (language.say("not in this draft")) }
                            }
                        }
                    } }
                }
                @if !absent.is_empty() {
                    p.hint { (say!(language, "Appointed, but not on this form: {names}", names = absent.join(", "))) }
                }
            }
        }
    }
}

fn render_appointment(page: &Page, row: &MemberRow<'_>) -> Html {
    let language = page.language;
    html! {
        @match &row.appointed {
            Some((seat, _)) if row.matches() => { span.hint { (say!(language, "appointed to seat {seat}", seat)) } }
            Some((_, appointed)) => {
                span.waits {
                    (say!(language, "appointed in another role: {role}", role = appointed.role.title(language)))
                }
            }
            None => { span.waits { (language.say("not appointed")) } }
        }
    }
}

/// Returns the name of the field for a form's code. A unit has several forms if it has several computers.
fn field_name(form: &EnrolmentRequest) -> String {
    let unit = form.unit();
    format!("form-{}-{}-{:.8}", unit.station, unit.unit, form.card.record_key.id().to_string())
}

/// Renders the fields that the second signer fills in before signing. It never shows a form's code.
pub(super) fn render_checks(page: &Page, evidence: &Evidence<'_>, sent: &FormData) -> Html {
    let language = page.language;
    let warning = say!(
        language,
        "Keys of members or computers that came without a key form: {keys}. Nothing shows whose they are. Ask the \
         commission for the draft with its evidence, or have each owner read their fingerprint to you.",
        keys = evidence.unexplained
    );
    html! {
        @if !evidence.forms.is_empty() {
            p {
                (language.say(
                    "Get these key forms on paper, with the members' signatures, and type their codes. This computer \
                     chose them, and the commission could not predict which."
                ))
            }
        }
        @for one in evidence.forms.iter().filter(|one| one.is_sampled) {
            @let label = format!("{}: {}", language.say("Form code"), place(page, one.form));
            @let hint = format!("{} {}", language.say("computer"), fingerprint(&one.form.card.record_key));
            (FormField::text(&field_name(one.form), &label).hint(&hint).state(sent))
        }
        @if evidence.unexplained > 0 {
            p.notice.bad { (warning) }
            (FormField::checkbox(UNVERIFIED, language.say("I have checked these keys with their owners")).state(sent))
        }
    }
}

/// Rejects each field of [`render_checks`] that does not confirm the evidence.
pub(super) fn read_checks(page: &Page, evidence: &Evidence<'_>, sent: &mut FormData) {
    let language = page.language;
    for one in evidence.forms.iter().filter(|one| one.is_sampled) {
        let name = field_name(one.form);
        match FormCode::parse(sent.text(&name)) {
            Some(code) if code == one.form.form_code(&page.console.plan.election) => {}
            Some(_) => sent.reject(
                &name,
                language.say(
                    "This code does not match the names and keys in the draft. Check your typing. If the paper has \
                     this code, decline to sign.",
                ),
            ),
            None => sent.reject(&name, language.say("A form code has 20 Latin letters and digits.")),
        }
    }
    if evidence.unexplained > 0 && !sent.has(UNVERIFIED) {
        sent.reject(UNVERIFIED, language.say("Check these keys first, or decline to sign."));
    }
}

async fn show_appointments(page: Page) -> Response {
    page.blocking(|page| render_appointments(page, &FormData::default(), &Html::default())).await
}

async fn submit_appointments(page: Page, mut form: FormData) -> Response {
    let import = move |page: &Page| {
        let language = page.language;
        let (table, report) = enrolment::read_table(page, &mut form, None);
        if let Some(Err(error)) = table.map(|table| import_appointments(&page.console, table)) {
            form.reject("table", language.translate_error(&error));
        }
        render_appointments(page, &form, &report)
    };
    page.blocking(import).await
}

fn render_appointments(page: &Page, form: &FormData, report: &Html) -> Response {
    let language = page.language;
    let main = html! {
        (form.render_errors(language))
        p {
            (language.say(
                "Before you sign for a station's keys, this console compares their owners with the appointed members. \
                 Take the table from the published decisions, not from whoever asks you to sign."
            ))
        }
        @let appointments = read_appointments(&page.console);
        @if let Err(error) = &appointments { p.notice.bad { (language.translate_error(error)) } }
        @if let Ok(Some(table)) = appointments {
            p.notice id="appointed" {
                (say!(
                    language,
                    "The table is imported. Stations: {stations}. Members: {members}.",
                    stations = table.stations(),
                    members = table.members()
                ))
            }
        }
        (report)
        (enrolment::render_import(page, form, APPOINTMENTS_PATH))
        p { a href=(page.url("/queue")) { (language.say("To sign")) } }
    };
    page.render(APPOINTMENTS_PATH, language.say("Your copy of the appointments"), &main)
}
