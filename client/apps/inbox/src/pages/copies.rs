//! The coordinator's list of copies, and the page on which they decide about one.

use super::list::{ListQuery, ROWS_PER_PAGE};
use super::{Page, Visit, render_images};
use crate::contacts::Contacts;
use crate::election::Defect;
use crate::ledger::LedgerView;
use crate::{CopyStatus, InboxError, ProtocolCopy, SetAsideReason};
use maud::{Html, html};
use tamga_labels::places::station_cell;
use tamga_spreadsheets::{Cell, Column, Table};
use tamga_web::{FormData, error_notice, redirect, url};
use tamga_words::{Language, say};

pub(super) const fn describe_reason(reason: SetAsideReason, language: Language) -> &'static str {
    match reason {
        SetAsideReason::Unreadable => language.say("The photograph is unreadable"),
        SetAsideReason::NotAProtocol => language.say("The photograph shows no protocol"),
        SetAsideReason::Superseded => language.say("Set aside by a coordinator"),
    }
}

/// Returns the code and the title of a defect's filter.
pub(super) const fn describe_defect(defect: Defect, language: Language) -> (&'static str, &'static str) {
    match defect {
        Defect::Impossible => ("impossible", language.say("The figures do not add up")),
        Defect::AboveCeiling => ("above-ceiling", language.say("More ballots than the ceiling")),
    }
}

const fn describe_status(status: CopyStatus, language: Language) -> &'static str {
    match status {
        CopyStatus::Typing => language.say("Waiting for a typist"),
        CopyStatus::Disputed => language.say("Waiting for a third person"),
        CopyStatus::Confirmed => language.say_as("inbox", "Confirmed"),
        CopyStatus::Repeat => language.say("Repeats a confirmed copy"),
        CopyStatus::Conflict => language.say("Contradicts another copy"),
        CopyStatus::Rehearsal => language.say("Rehearsal: not counted"),
        CopyStatus::SetAside(reason) => describe_reason(reason, language),
    }
}

/// Renders a link's number, with its holder's name and phone number if the coordinator can read them.
pub(super) fn describe_person(person: u32, contacts: &Contacts) -> Html {
    html! {
        "№\u{a0}" (person)
        @if let Some(contact) = contacts.get(&person) {
            " " span.person { (contact.name) } " "
            @let digits = contact.phone.replace([' ', '-', '(', ')'], "");
            @if digits.trim_start_matches('+').parse::<u64>().is_ok() {
                a href=(format!("tel:{digits}")) { (contact.phone) }
            } @else {
                (contact.phone)
            }
        }
    }
}

/// The statuses that the list can be filtered by, with their codes.
const STATUSES: [(&str, CopyStatus); 9] = [
    ("typing", CopyStatus::Typing),
    ("disputed", CopyStatus::Disputed),
    ("confirmed", CopyStatus::Confirmed),
    ("repeat", CopyStatus::Repeat),
    ("conflict", CopyStatus::Conflict),
    ("unreadable", CopyStatus::SetAside(SetAsideReason::Unreadable)),
    ("not-a-protocol", CopyStatus::SetAside(SetAsideReason::NotAProtocol)),
    ("superseded", CopyStatus::SetAside(SetAsideReason::Superseded)),
    ("rehearsal", CopyStatus::Rehearsal),
];

/// Lists the copies, newest first.
pub(super) fn list(visit: &Visit, form: &FormData) -> Page {
    let language = visit.language;
    let query = ListQuery::new(visit, "/copies", form);
    let contacts = visit.inbox.read_contacts(&visit.token)?;
    let station = form.text("station");
    let view = LedgerView::read(&visit.inbox);
    let mut copies = visit.inbox.copies()?;
    copies.iter_mut().filter(|(copy, _)| copy.is_rehearsal).for_each(|(_, status)| *status = CopyStatus::Rehearsal);
    copies.retain(|(copy, status)| {
        let used = copy.figures().filter(|_| *status == CopyStatus::Confirmed);
        let has_status = match form.text("status") {
            code @ ("impossible" | "above-ceiling") => {
                let defect = used.and_then(|figures| view.find_defect(visit.inbox.election(), copy.station, figures));
                defect.is_some_and(|defect| describe_defect(defect, language).0 == code)
            }
            "unchecked" => used.is_some() && !copy.is_cleared(),
            code => code.is_empty() || STATUSES.contains(&(code, *status)),
        };
        has_status
            && (station.is_empty() || station.parse() == Ok(copy.station))
            && query.matches(&[copy.station], &[copy.volunteer], &contacts, "")
    });
    if let Some(format) = query.export_form() {
        return query.export(&tabulate(visit, &mut copies), format);
    }
    copies.reverse();
    let mut statuses = STATUSES.map(|(code, status)| (code, describe_status(status, language))).to_vec();
    statuses.extend([Defect::Impossible, Defect::AboveCeiling].map(|defect| describe_defect(defect, language)));
    statuses.push(("unchecked", language.say("The photographs wait for a check")));
    let (rows, pager) = query.paginate(&copies, ROWS_PER_PAGE);
    let main = html! { (query.render_filter(&statuses)) (render_list(visit, rows, &contacts)) (pager) };
    Ok(visit.render("/copies", language.say("All copies"), &main))
}

/// Makes a table of the confirmed figures. It has neither senders nor times, and is in the order of the stations.
fn tabulate(visit: &Visit, copies: &mut [(ProtocolCopy, CopyStatus)]) -> Table {
    let language = visit.language;
    let election = visit.inbox.election();
    copies.sort_by_key(|(copy, _)| (copy.station, copy.unit));
    let ballot_of = |copy: &ProtocolCopy| election.definition().shown_constituency(copy.station);
    let has_one_ballot = copies.windows(2).all(|pair| ballot_of(&pair[0].0) == ballot_of(&pair[1].0));
    let mut columns = vec![
        Column::new("station", language.say("Station")),
        Column::new("unit", language.say("Unit (1 is the polling room)")),
        Column::new("region", language.say("Region")),
        Column::new("status", language.say("Status")),
    ];
    // Different ballots cannot share columns, so each of their figures gets a row.
    let labels = match copies.first().filter(|_| has_one_ballot) {
        Some((copy, _)) => election.exported_labels(copy.station, language),
        None => vec![language.say("Line or candidate").to_owned(), language.say("Number on the protocol").to_owned()],
    };
    columns.extend(labels.into_iter().map(|label| Column::new("figure", label)));
    let mut table = Table::new(language.say("All copies"), language, columns);
    for (copy, status) in &*copies {
        let start = [
            station_cell(election.definition(), copy.station),
            copy.unit.into(),
            visit.describe_region(copy.station).into(),
            describe_status(*status, language).into(),
        ];
        let figures = copy.figures().unwrap_or_default().iter().copied().map(Cell::from);
        if has_one_ballot || copy.figures().is_none() {
            table.push(start.into_iter().chain(figures));
        } else {
            for (label, figure) in election.exported_labels(copy.station, language).into_iter().zip(figures) {
                table.push(start.iter().cloned().chain([Cell::from(label), figure]));
            }
        }
    }
    table
}

/// Renders what a person should know about a copy's origin, without naming its sender or its station.
pub(super) fn render_warnings(visit: &Visit, copy: &ProtocolCopy) -> Html {
    let language = visit.language;
    let sender = visit.inbox.read(|state| state.people.get(copy.volunteer).cloned()).ok().flatten();
    html! {
        @if copy.is_rehearsal { p.rehearsal { (language.say("Rehearsal: not counted")) } }
        @if sender.as_ref().is_some_and(|sender| sender.is_revoked) {
            (error_notice(language.say("The sender's link is no longer valid.")))
        } @else if sender.is_some_and(|one| !one.stations.is_empty() && !one.stations.contains(&copy.station)) {
            (error_notice(language.say("The sender was not expected at this station.")))
        }
    }
}

fn render_list(visit: &Visit, copies: &[(ProtocolCopy, CopyStatus)], contacts: &Contacts) -> Html {
    let language = visit.language;
    html! {
        table #copies.list {
            tr.head {
                th scope="col" { (language.say("Station")) }
                th scope="col" { (language.say("Sent by")) }
                th scope="col" { (language.say("Time")) }
                th scope="col" { (language.say("Status")) }
            }
            @for (copy, status) in copies {
                @let address = url(language, &format!("/copies/{}", copy.id));
                tr {
                    td { a href=(address) { (visit.describe_unit(copy.station, copy.unit)) } }
                    td { (describe_person(copy.volunteer, contacts)) }
                    td { (visit.describe_time(copy.received_ms)) }
                    td {
                        (describe_status(*status, language))
                        @if copy.filed.len() > copy.withdrawn.len() { " · " (language.say("Filed on a ledger")) }
                        @else if !copy.withdrawn.is_empty() { " · " (language.say("Withdrawn from the ledger")) }
                    }
                }
            }
        }
    }
}

pub(super) fn show(visit: &Visit, id: u32, _: &FormData) -> Page {
    let Visit { inbox, language, .. } = visit;
    let language = *language;
    let (copy, status) = inbox.copy_with_status(id)?;
    let contacts = inbox.read_contacts(&visit.token)?;
    let mut others = inbox.copies()?;
    others.retain(|(other, _)| (other.station, other.unit) == (copy.station, copy.unit) && other.id != id);
    others.reverse();
    others.truncate(ROWS_PER_PAGE);
    let note = inbox.read_notes(&visit.token)?.remove(&copy.station).unwrap_or_default();
    let path = format!("/copies/{id}");
    let steps = [(language.say("Sent by"), Some(copy.volunteer)), (language.say("Moved by"), copy.moved_by)];
    let steps = steps.into_iter().chain(copy.masked_by.iter().map(|by| (language.say("Masked by"), Some(*by))));
    let steps = steps.chain(copy.checked_by.iter().map(|by| (language.say("Photographs checked by"), Some(*by))));
    let steps = steps.chain([(language.say("Set aside by"), copy.set_aside.map(|(by, _)| by))]);
    let main = html! {
        p #status { strong { (visit.describe_unit(copy.station, copy.unit)) ": " (describe_status(status, language)) } }
        (render_warnings(visit, &copy))
        div.columns {
            div {
                @if !copy.images.is_empty() {
                    @let mask = url(language, &format!("/mask/{id}"));
                    p { a #mask href=(mask) { (language.say("Mask faces and names")) } }
                }
                (render_images(&copy.images, language))
                @if copy.sent.images != copy.images {
                    details {
                        summary { (language.say("Photographs before masking")) }
                        (render_images(&copy.sent.images, language))
                    }
                }
            }
            div {
                @for (step, person) in steps {
                    @if let Some(person) = person { p { (step) ": " (describe_person(person, &contacts)) } }
                }
                @if !note.is_empty() { p { (language.say_as("inbox", "Note")) ": " (note) } }
                // A coordinator may still be the one who types this copy.
                @if copy.entries.len() > 1 { (render_entries(visit, &copy)) }
                (render_decisions(visit, &copy, &path))
                @if !others.is_empty() {
                    h2 { (language.say("Other copies of this protocol")) }
                    (render_list(visit, &others, &contacts))
                }
            }
        }
    };
    Ok(visit.render(&path, &say!(language, "Copy № {id}", id), &main))
}

fn render_entries(visit: &Visit, copy: &ProtocolCopy) -> Html {
    let language = visit.language;
    let election = visit.inbox.election();
    html! {
        table {
            caption { (language.say("Figures, by who typed them")) }
            tr { td {} @for entry in &copy.entries { th.n scope="col" { "№\u{a0}" (entry.by) } } }
            @for (index, label) in election.labels(copy.station, language).iter().enumerate() {
                tr {
                    td { (label) }
                    @for reading in copy.readings(index) {
                        @let is_agreed = copy.agreed_figure(index) == Some(reading);
                        td.n { @if is_agreed { (reading) } @else { mark { (reading) } } }
                    }
                }
            }
        }
        @for remark in election.remarks(copy.station, copy.figures().unwrap_or_default()) {
            p.error { (remark.text(language)) }
        }
        @if let Some(warning) = election.warn_of_excess(copy.station, copy.figures().unwrap_or_default(), language) {
            p.error { (warning) }
        }
    }
}

fn render_decisions(visit: &Visit, copy: &ProtocolCopy, path: &str) -> Html {
    let language = visit.language;
    let question = language.say("This also takes its photographs down for good. Continue?");
    let question = (copy.is_frozen && copy.set_aside.is_none()).then_some(question);
    html! {
        form method="post" action=(url(language, path)) data-confirm=[question] {
            input type="hidden" name="revision" value=(copy.revision);
            @if copy.set_aside.is_some() {
                button #reopen name="step" value="reopen" { (language.say("Use this copy again")) }
            } @else {
                button #set-aside name="step" value="set-aside" { (language.say("Set this copy aside")) }
                @if !copy.is_frozen {
                    button #reopen.quiet name="step" value="reopen" { (language.say("Undo the typing and masking")) }
                }
            }
            @if copy.is_frozen {
                p.hint { (language.say("To take a published photograph down and keep the figures, mask it.")) }
            }
        }
    }
}

pub(super) fn change(visit: &Visit, id: u32, form: &FormData) -> Page {
    let Visit { inbox, person, .. } = visit;
    let copy = inbox.copy(id)?;
    match form.text("step") {
        _ if form.text("revision") != copy.revision.to_string() => Err(InboxError::Outdated),
        "set-aside" => inbox.set_aside(person.id, &copy, SetAsideReason::Superseded),
        "reopen" => inbox.reopen(person.id, &copy),
        _ => Ok(()),
    }?;
    Ok(redirect(visit.language, &format!("/copies/{id}")))
}
