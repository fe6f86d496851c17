//! Printable fallbacks for when machines fail: the voter list, showing who was admitted, and a blank protocol.

use super::PageState;
use super::layout::{language_code, parse_language, render_page};
use super::protocol::{field_groups, sheet};
use crate::format_time_of_day;
use axum::Router;
use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use maud::{Markup, html};
use std::collections::HashMap;
use std::sync::Arc;
use tamga_author::author::time_in_words;
use tamga_words::{Language, say};

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new()
        .route("/{language}/paper", get(index))
        .route("/{language}/paper/voters", get(voters))
        .route("/{language}/paper/protocol", get(protocol))
}

async fn index(State(site): State<Arc<PageState>>, Path(code): Path<String>) -> Response {
    let Some(language) = parse_language(&code) else { return StatusCode::NOT_FOUND.into_response() };
    let link = |path: &str, text: &str| {
        let address = format!("/{}/paper/{path}", language_code(language));
        html! { li { a href=(address) { (text) } } }
    };
    let main = html! {
        h1 { (language.say("Paper backup")) }
        p { (language.say("Print these pages while the computer is working. If it fails, the station can continue on paper.")) }
        ul {
            (link("voters", language.say("Voter list with admitted voters marked")))
            (link("protocol", language.say("Blank protocol")))
        }
        form method="get" action=(format!("/{}/paper/protocol", language_code(language))) autocomplete="off" {
            p { (language.say("If the boxes may contain ballots for other constituencies, print a protocol that includes them:")) }
            label for="also" { (language.say("Constituency numbers, separated by spaces")) }
            input id="also" name="also" inputmode="numeric";
            button.quiet { (language.say("Blank protocol")) }
        }
    };
    render_page(&site, language, "/paper", &main)
}

/// Renders a heading with the station, unit and time of printing.
fn heading(site: &PageState, language: Language, title: &str) -> Markup {
    let unit = site.desk().unit();
    let now = time_in_words(site.desk().now_ms());
    html! {
        h1 { (title) }
        p {
            (site.desk().station().title) ". "
            (say!(language, "Unit {unit}.", unit = unit.unit)) " " (now)
        }
    }
}

async fn voters(State(site): State<Arc<PageState>>, Path(code): Path<String>) -> Response {
    let Some(language) = parse_language(&code) else { return StatusCode::NOT_FOUND.into_response() };
    let listed = site.desk().list();
    let day = site.desk().day();
    let [own, other] = day.admitted();
    let nameless = if listed.is_empty() { 0 } else { site.desk().listed().unwrap_or(0).saturating_sub(listed.len()) };
    let main = html! {
        article.paper {
            (heading(&site, language, language.say("Voter list with admitted voters marked")))
            table {
                tr { td { (language.say("Voters admitted from this station")) } td.n { (own) } }
                tr { td { (super::reports::visitors_label(&site, language)) } td.n { (other) } }
            }
            @if listed.is_empty() {
                p.notice.bad {
                    (language.say("This device has no voter names. Ask the registry for an offline voter list with names, or \
                         use the station's printed list."))
                }
            } @else {
                p { (language.say("A voter with no time shown here and no signature on any list signs and receives a ballot. No \
                     time is shown for voters who came after this page was printed or were admitted elsewhere.")) }
                @if nameless > 0 {
                    p.notice.bad { (say!(language, "Voters on the roll whose names are missing here: {count}", count = nameless)) }
                }
                table.list {
                    thead {
                        tr {
                            th { "№" }
                            th { (language.say("Name")) }
                            th { (language.say_as("voter", "Admitted")) }
                            th { (language.say("Signature")) }
                        }
                    }
                    @for (number, voter) in (1..).zip(&listed) {
                        tr {
                            td.n { (number) }
                            td { (voter.name) }
                            td { @if let Some(at_ms) = voter.admitted_ms { (format_time_of_day(at_ms)) } }
                            td.line {}
                        }
                    }
                }
            }
        }
    };
    render_page(&site, language, "/paper/voters", &main)
}

async fn protocol(
    State(site): State<Arc<PageState>>,
    Path(code): Path<String>,
    Query(params): Query<HashMap<String, String>>,
) -> Response {
    let Some(language) = parse_language(&code) else { return StatusCode::NOT_FOUND.into_response() };
    let Some(sheet) = sheet(&site, &params) else { return StatusCode::NOT_FOUND.into_response() };
    let main = html! {
        article.paper {
            (heading(&site, language, language.say("Hand count protocol")))
            @for group in field_groups(&sheet, language) {
                table.list {
                    caption { (group.title) }
                    @for (_, title) in &group.fields { tr { td { (title) } td.figure {} } }
                }
            }
            table.list {
                caption { (language.say("Members")) }
                @for member in &site.plan.members { tr { td { (member.name) } td.line {} } }
                tr { td { "\u{a0}" } td.line {} }
            }
        }
    };
    render_page(&site, language, "/paper/protocol", &main)
}
