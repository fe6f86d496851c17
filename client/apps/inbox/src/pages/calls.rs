//! The list of whom to call, with the callers' notes.

use super::copies::{describe_defect, describe_reason};
use super::help::describe_callee;
use super::list::{ListQuery, ROWS_PER_PAGE};
use super::{Page, Visit};
use crate::SetAsideReason;
use crate::calls::{Call, CallReason, NOTE_CHARS_MAX};
use crate::contacts::Contacts;
use crate::election::Defect;
use maud::{Html, html};
use tamga_labels::places::station_cell;
use tamga_spreadsheets::{Cell, Column, Table};
use tamga_web::FormData;
use tamga_words::Language;

/// The most volunteers that a row shows. The export has all of them.
const PEOPLE_SHOWN_MAX: usize = 6;
const REASONS: [CallReason; 7] = [
    CallReason::Refused,
    CallReason::Defect(Defect::Impossible),
    CallReason::Defect(Defect::AboveCeiling),
    CallReason::Conflict,
    CallReason::SetAside(SetAsideReason::Unreadable),
    CallReason::Silent,
    CallReason::Arrived,
];

/// Returns the code and the title of a reason's filter.
const fn describe(reason: CallReason, language: Language) -> (&'static str, &'static str) {
    match reason {
        CallReason::Refused => ("refused", language.say("The volunteer was refused a copy")),
        CallReason::Defect(defect) => describe_defect(defect, language),
        CallReason::Conflict => ("conflict", language.say("Contradicts another copy")),
        CallReason::SetAside(_) => ("set-aside", language.say("The copy was set aside")),
        CallReason::Silent => ("silent", language.say("Nothing has arrived")),
        CallReason::Arrived => ("arrived", language.say("The volunteer is at the station")),
    }
}

pub(super) fn change(visit: &Visit, form: &FormData) -> Page {
    if let Ok(station) = form.text("called").parse() {
        // An untouched field must not undo the note that a colleague has written meanwhile.
        let note = Some(form.text("note")).filter(|note| *note != form.text("old-note"));
        visit.inbox.record_call(&visit.person, station, note)?;
    }
    show(visit, form)
}

pub(super) fn show(visit: &Visit, form: &FormData) -> Page {
    let language = visit.language;
    let query = ListQuery::new(visit, "/calls", form);
    let contacts = visit.inbox.read_contacts(&visit.token)?;
    let notes = visit.inbox.read_notes(&visit.token)?;
    let mut calls = Vec::new();
    for call in visit.inbox.list_calls()? {
        let note = notes.get(&call.station).map_or("", String::as_str);
        let called = if call.called_ms.is_some() { "called" } else { "not-called" };
        if visit.person.covers(call.station, visit.inbox.election())
            && query.has_status(&[
                describe(call.reason, language).0,
                called,
                if call.is_sampled { "sample" } else { "" },
            ])
            && query.matches(&[call.station], &Vec::from_iter(call.people.iter().copied()), &contacts, note)
        {
            calls.push((call, note));
        }
    }
    if let Some(format) = query.export_form() {
        return query.export(&tabulate(visit, &calls, &contacts), format);
    }
    let mut statuses = vec![
        ("not-called", language.say("Not called yet")),
        ("called", language.say("Called")),
        ("sample", language.say("Sample")),
    ];
    statuses.extend(REASONS.map(|reason| describe(reason, language)));
    let (rows, pager) = query.paginate(&calls, ROWS_PER_PAGE);
    let main = html! {
        p.hint {
            (language.say("The inbox has no usable copy from these stations. A station is listed if it has a volunteer \
                or is in the sample."))
        }
        (query.render_filter(&statuses))
        table #calls.list {
            tr.head {
                th scope="col" { (language.say("Station")) }
                th scope="col" { (language.say("Reason")) }
                th scope="col" { (language.say("Whom to call")) }
                th scope="col" { (language.say_as("inbox", "Note")) }
            }
            @for (call, note) in rows { (render_row(visit, &query, call, note, &contacts)) }
        }
        (pager)
    };
    Ok(visit.render("/calls", language.say("Whom to call"), &main))
}

fn render_row(visit: &Visit, query: &ListQuery<'_>, call: &Call, note: &str, contacts: &Contacts) -> Html {
    let language = visit.language;
    let reason = match call.reason {
        CallReason::SetAside(reason) => describe_reason(reason, language),
        other => describe(other, language).1,
    };
    let controls = html! {
        input name="note" value=(note) maxlength=(NOTE_CHARS_MAX) aria-label=(language.say_as("inbox", "Note"));
        input type="hidden" name="old-note" value=(note);
        button.quiet name="called" value=(call.station) { (language.say("Called")) }
    };
    html! {
        tr data-station=(call.station) {
            th scope="row" {
                (visit.describe_unit(call.station, call.unit))
                div.hint {
                    (visit.describe_region(call.station))
                    @if call.is_sampled { " " mark { (language.say("Sample")) } }
                }
            }
            td.waits[call.reason == CallReason::Refused] { (reason) }
            td {
                @for person in call.people.iter().take(PEOPLE_SHOWN_MAX) {
                    div { (describe_callee(visit, *person, contacts)) }
                }
                @if call.people.len() > PEOPLE_SHOWN_MAX { "…" }
                @if call.people.is_empty() { span.waits { (language.say("No volunteer")) } }
            }
            td {
                (query.render_form(&controls))
                @if let Some(at_ms) = call.called_ms { div.hint { "✓ " (visit.describe_time(at_ms)) " " (note) } }
            }
        }
    }
}

/// Makes a row for each volunteer, and for each station without one.
fn tabulate(visit: &Visit, calls: &[(Call, &str)], contacts: &Contacts) -> Table {
    let language = visit.language;
    let columns = [
        Column::new("station", language.say("Station")),
        Column::new("region", language.say("Region")),
        Column::new("sample", language.say("Sample")),
        Column::new("reason", language.say("Reason")),
        Column::new("name", language.say("Name or nickname")),
        Column::new("phone", language.say("Phone number")),
        Column::new("called", language.say("Called")),
        Column::new("note", language.say_as("inbox", "Note")),
    ];
    let mut table = Table::new(language.say("Whom to call"), language, columns);
    for (call, note) in calls {
        for contact in call.people.iter().map(|one| contacts.get(one)).chain(call.people.is_empty().then_some(None)) {
            table.push([
                station_cell(visit.inbox.election().definition(), call.station),
                visit.describe_region(call.station).into(),
                call.is_sampled.into(),
                describe(call.reason, language).1.into(),
                contact.map(|one| &one.name).into(),
                contact.map(|one| &one.phone).into(),
                call.called_ms.map(Cell::Time).into(),
                (*note).into(),
            ]);
        }
    }
    table
}
