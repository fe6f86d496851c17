//! A typist's page. The blind entry shows only the photographs: neither the earlier figures nor the station's number.
//! In a dispute, another person reads only the figures on which no two people agree yet.

use super::copies::render_warnings;
use super::overview::describe_unchecked;
use super::{Page, Visit, check, render_images};
use crate::review::needs_entry;
use crate::{CopyStatus, InboxError, ProtocolCopy, SetAsideReason};
use axum::response::Response;
use maud::{Html, html};
use tamga_protocol_form::Prefill;
use tamga_web::{FormData, FormField, error_notice, redirect, url};
use tamga_words::say;

/// The things that a typist must look at again before an entry is saved.
#[derive(Default)]
struct Doubts {
    /// The protocol that the typist has read on the photograph, if the copy was sent for another.
    other_unit: Option<String>,
    /// The control relations and the ceiling that the figures violate.
    remarks: Vec<String>,
}

/// Sends the typist to their next copy, or says that there is none.
pub(super) fn choose(visit: &Visit, _: &FormData) -> Page {
    let language = visit.language;
    if let Some(copy) = visit.inbox.assign_copy(visit.person.id)? {
        return Ok(redirect(language, &format!("/type/{copy}")));
    }
    Ok(visit.render("/type", language.say("Type copies"), &render_idle(visit)?))
}

/// Says that nothing is waiting, and points to the photographs that this person could check meanwhile.
pub(super) fn render_idle(visit: &Visit) -> Result<Html, InboxError> {
    let language = visit.language;
    let count = visit.inbox.read(|state| {
        let unchecked = state.copies.all().iter().filter(|copy| state.copies.needs_check(copy));
        unchecked.filter(|copy| !copy.checked_by.contains(&visit.person.id)).count()
    })?;
    Ok(html! {
        div #idle.notice role="status" data-refresh {
            p { (language.say("No copy is waiting for you. This page opens the next one when it arrives.")) }
            @if count > 0 { p { a href=(url(language, "/check")) { (describe_unchecked(count, language)) } } }
        }
    })
}

pub(super) fn show(visit: &Visit, id: u32, _: &FormData) -> Page {
    let (copy, status) = visit.inbox.copy_with_status(id)?;
    if !needs_entry(status) || !copy.accepts_typist(visit.person.id) {
        return Ok(redirect(visit.language, "/type"));
    }
    Ok(render(visit, &copy, status, &FormData::default(), &Doubts::default()))
}

pub(super) fn save(visit: &Visit, id: u32, form: &FormData) -> Page {
    let mut form = form.clone();
    let Visit { inbox, person, language, .. } = visit;
    let next = redirect(*language, "/type");
    let (copy, status) = inbox.copy_with_status(id)?;
    // The form was submitted twice.
    if copy.entries.iter().any(|entry| entry.by == person.id) {
        return Ok(next);
    }
    if form.text("revision") != copy.revision.to_string() || !needs_entry(status) {
        return Err(InboxError::Outdated);
    }
    let reason = match form.text("step") {
        "unreadable" => Some(SetAsideReason::Unreadable),
        "not-a-protocol" => Some(SetAsideReason::NotAProtocol),
        _ => None,
    };
    if let Some(reason) = reason {
        return inbox.set_aside(person.id, &copy, reason).map(|()| next);
    }
    let mut doubts = Doubts::default();
    if status == CopyStatus::Typing {
        let read = read_unit(visit, &mut form).filter(|read| *read != (copy.station, copy.unit));
        if let Some((station, unit)) = read {
            // The button applies only to the number that the typist was asked about.
            let other_unit = visit.describe_unit(station, unit);
            if form.get("move") == Some(&other_unit) {
                return inbox.move_copy(person.id, &copy, station, unit).map(|()| next);
            }
            doubts.other_unit = Some(other_unit);
            return Ok(render(visit, &copy, status, &form, &doubts));
        }
        if !form.has("private") {
            form.reject("private", language.say("Mask the photographs first, or confirm that there is no need to."));
        }
    }
    let protocol = inbox.election().protocol_form(copy.station, *language);
    let protocol = protocol
        .ok_or_else(|| InboxError::UnknownStation { station: visit.inbox.election().stations().name(copy.station) })?;
    let fields = protocol.sheet().fields();
    for (index, field) in fields.iter().enumerate() {
        if let Some(agreed) = copy.agreed_figure(index) {
            form.set(&protocol.field_name(*field), agreed.to_string());
        }
    }
    let typed = protocol.parse(&protocol.groups(), &mut form);
    if typed.len() == fields.len() {
        doubts.remarks = protocol.check(&typed).into_iter().map(|finding| finding.text).collect();
    }
    let figures: Vec<u32> = typed.into_values().collect();
    if figures.len() == fields.len() {
        doubts.remarks.extend(inbox.election().warn_of_excess(copy.station, &figures, *language));
    }
    if !doubts.remarks.is_empty() && !form.has("as-written") {
        form.reject("as-written", language.say("Compare the figures with the photograph again."));
    }
    if form.has_errors() {
        return Ok(render(visit, &copy, status, &form, &doubts));
    }
    check::save_tick(visit, &copy, &form)?;
    inbox.type_copy(person.id, &copy, figures).map(|()| next)
}

/// Parses the station and the unit that the typist has read, or marks the field that is wrong.
fn read_unit(visit: &Visit, form: &mut FormData) -> Option<(u32, u32)> {
    let election = visit.inbox.election();
    let typed = form.read_required("station", visit.language)?;
    let found = election.stations().find(&typed);
    let station = found.map_err(|error| form.reject("station", visit.language.translate_error(&error))).ok()?;
    let unit = if election.has_several_units() { form.number("unit", visit.language)? } else { 1 };
    let Err(error) = election.check_unit(station, unit) else { return Some((station, unit)) };
    let field = if matches!(error, InboxError::UnknownUnit { .. }) { "unit" } else { "station" };
    form.reject(field, visit.language.translate_error(&error));
    None
}

fn render(visit: &Visit, copy: &ProtocolCopy, status: CopyStatus, form: &FormData, doubts: &Doubts) -> Response {
    let language = visit.language;
    let path = format!("/type/{}", copy.id);
    let is_blind = status == CopyStatus::Typing;
    let title =
        if is_blind { language.say("Type what the photograph shows") } else { language.say("Settle a dispute") };
    let main = html! {
        (form.render_errors(language))
        (render_warnings(visit, copy))
        div.columns.entry {
            div {
                p {
                    @let mask = url(language, &format!("/mask/{}", copy.id));
                    a #mask href=(mask) { (language.say("Mask faces and names")) }
                }
                (render_images(&copy.images, language))
            }
            form.figures id=(if is_blind { "entry" } else { "settle" }) data-copy=(copy.id) method="post"
                action=(url(language, &path)) autocomplete="off" {
                input type="hidden" name="revision" value=(copy.revision);
                @if is_blind {
                    (render_unit_fields(visit, form, doubts))
                } @else {
                    p { (language.say("Other people have read these figures differently. Type what you see.")) }
                }
                (render_figure_fields(visit, copy, form))
                @if is_blind { (check::render_tick(copy, form, language)) }
                @if !doubts.remarks.is_empty() {
                    ul #remarks.error { @for remark in &doubts.remarks { li { (remark) } } }
                    @let label = language.say("The protocol really has these figures");
                    (FormField::checkbox("as-written", label).state(form))
                }
                button #save { (language.say("Save")) }
                fieldset {
                    legend { (language.say("If you cannot type this copy")) }
                    button #unreadable.quiet name="step" value="unreadable" { (language.say("It is unreadable")) }
                    button #not-a-protocol.quiet name="step" value="not-a-protocol" {
                        (language.say("It is not a protocol"))
                    }
                    @if is_blind {
                        p.hint {
                            (language.say("If the candidates differ from those on the photograph, type only the \
                                station's number and save."))
                        }
                    }
                }
            }
        }
    };
    visit.render(&path, title, &main)
}

fn render_unit_fields(visit: &Visit, form: &FormData, doubts: &Doubts) -> Html {
    let language = visit.language;
    let field = if visit.inbox.election().stations().has_codes() { FormField::text } else { FormField::number };
    let station = field("station", language.say("Station number on the photograph"));
    html! {
        (station.state(form).autofocus())
        @if visit.inbox.election().has_several_units() {
            (FormField::number("unit", language.say("Unit (1 is the polling room)")).value(1).state(form))
        }
        @if let Some(unit) = &doubts.other_unit {
            (error_notice(language.say("This copy was sent for another station or unit. Check the number again.")))
            button #move name="move" value=(unit) { (say!(language, "Move the copy: {unit}", unit)) }
        }
    }
}

fn render_figure_fields(visit: &Visit, copy: &ProtocolCopy, form: &FormData) -> Html {
    let language = visit.language;
    let Some(protocol) = visit.inbox.election().protocol_form(copy.station, language) else { return html! {} };
    let fields = protocol.groups().into_iter().flat_map(|group| group.fields).enumerate();
    let open: Vec<_> = fields.filter(|(index, _)| copy.agreed_figure(*index).is_none()).collect();
    let is_dispute = copy.entries.len() >= 2;
    let prefill = Prefill::with_focus(open.first().filter(|_| is_dispute).map(|(_, (field, _))| *field));
    let render_label = |index: usize, label: &str| {
        let readings = copy.readings(index).iter().map(u32::to_string).collect::<Vec<_>>().join(", ");
        html! { (label) @if is_dispute { span.typed { (say!(language, "Read so far: {readings}", readings)) } } }
    };
    html! {
        @for (index, (field, label)) in &open {
            (protocol.render_row(*field, &render_label(*index, label), &prefill, form))
        }
    }
}
