//! Volunteers' requests for help. The open ones are at the top of every page of a coordinator or a caller.

use super::copies::describe_person;
use super::list::{ListQuery, ROWS_PER_PAGE};
use super::{Page, Visit};
use crate::contacts::Contacts;
use crate::signals::{Signal, SignalStatus};
use crate::{InboxError, Role};
use axum::response::IntoResponse as _;
use maud::{Html, html};
use tamga_web::{FormData, redirect, url};
use tamga_words::say;

const ALERTS_MAX: usize = 3;

fn list_requests(visit: &Visit) -> Result<Vec<Signal>, InboxError> {
    visit.inbox.read(|state| {
        let mut requests = state.signals.list_help_requests();
        requests.retain(|request| request.is_for(&visit.person, &state.people, visit.inbox.election()));
        requests
    })
}

/// Names a volunteer who should be called. A caller only has the numbers of their own region's volunteers.
pub(super) fn describe_callee(visit: &Visit, person: u32, contacts: &Contacts) -> Html {
    html! {
        (describe_person(person, contacts))
        @if visit.person.role == Role::Caller && !contacts.contains_key(&person) {
            " " (visit.language.say("(from another region: ask a coordinator to call)"))
        }
    }
}

pub(super) fn render_alerts(visit: &Visit) -> Result<Html, InboxError> {
    let language = visit.language;
    let mut open = list_requests(visit)?;
    open.retain(|request| request.status != SignalStatus::Closed);
    let count = open.len();
    open.truncate(ALERTS_MAX);
    Ok(html! {
        div #alerts.screen aria-live="assertive" data-refresh=(url(language, "/alerts")) {
            @if count > 0 {
                section.notice.bad {
                    a.waits href=(url(language, "/help")) {
                        (say!(language, "Volunteers who need help: {count}", count))
                    }
                    (render_requests(visit, &open)?)
                }
            }
        }
    })
}

pub(super) fn serve_alerts(visit: &Visit, _: &FormData) -> Page {
    Ok(axum::response::Html(render_alerts(visit)?.into_string()).into_response())
}

fn render_requests(visit: &Visit, requests: &[Signal]) -> Result<Html, InboxError> {
    let language = visit.language;
    let contacts = visit.inbox.read_contacts(&visit.token)?;
    Ok(html! {
        @for Signal { person, id, station, at_ms, status, .. } in requests {
            form.row.request method="post" action=(url(language, "/help")) {
                span {
                    (visit.describe_time(*at_ms)) " · "
                    strong {
                        @if *station == 0 { (language.say("Station unknown")) }
                        @else { (visit.describe_unit(*station, 1)) }
                    }
                    " · " (describe_callee(visit, *person, &contacts))
                }
                input type="hidden" name="person" value=(person);
                input type="hidden" name="id" value=(id);
                @match status {
                    SignalStatus::Delivered => {
                        button name="step" value="seen" { (language.say("I have seen this")) }
                    }
                    SignalStatus::Seen => {
                        button.quiet name="step" value="close" { (language.say("Mark as resolved")) }
                    }
                    SignalStatus::Closed => { "✓" }
                }
            }
        }
    })
}

pub(super) fn show(visit: &Visit, form: &FormData) -> Page {
    let requests = list_requests(visit)?;
    let (rows, pager) = ListQuery::new(visit, "/help", form).paginate(&requests, ROWS_PER_PAGE);
    let main = html! { (render_requests(visit, rows)?) (pager) };
    Ok(visit.render("/help", visit.language.say("Requests for help"), &main))
}

pub(super) fn change(visit: &Visit, form: &FormData) -> Page {
    let Ok(person) = form.text("person").parse() else { return show(visit, form) };
    let status = if form.text("step") == "close" { SignalStatus::Closed } else { SignalStatus::Seen };
    visit.inbox.answer_signal(&visit.person, person, form.get("id").unwrap_or_default(), status)?;
    Ok(redirect(visit.language, ""))
}
