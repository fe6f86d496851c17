//! Printable fallbacks for when machines fail: the voter list, showing who was admitted, and a blank protocol.

use super::figures::sheet;
use super::layout::{desk_title, render_page};
use super::{PageState, protocol};
use crate::context::{format_date_time, format_time_of_day};
use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use maud::{Html, html};
use std::sync::Arc;
use tamga_labels::names::station_title;
use tamga_web::{FormData, FormField, PageLanguage, language_code, url};
use tamga_words::{Language, say};

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new()
        .route("/{language}/paper", get(index))
        .route("/{language}/paper/voters", get(voters))
        .route("/{language}/paper/admitted", get(admitted_numbers))
        .route("/{language}/paper/protocol", get(blank_protocol))
}

/// Returns the languages of an official printout: Kyrgyz and Russian, plus English if the page is in English.
pub(super) const fn paper_languages(language: Language) -> &'static [Language] {
    match language {
        Language::En => &Language::ALL,
        Language::Ky | Language::Ru => &[Language::Ky, Language::Ru],
    }
}

/// Renders a text in all the languages used on official printouts. Identical translations appear only once.
pub(super) fn in_paper_languages<T: AsRef<str>>(language: Language, text: impl Fn(Language) -> T) -> Html {
    let mut texts: Vec<_> = paper_languages(language).iter().map(|language| (*language, text(*language))).collect();
    texts.dedup_by(|(_, one), (_, other)| one.as_ref() == other.as_ref());
    html! { @for (language, text) in texts { span.version lang=(language_code(language)) { (text.as_ref()) } } }
}

/// Renders the button that opens the browser's print dialogue.
pub(super) fn render_print_button(language: Language) -> Html {
    html! { button.screen type="button" data-print autofocus { (language.say_as("button", "Print")) } }
}

async fn index(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    let main = html! {
        h1 { (language.say("Paper backup")) }
        p {
            (language.say("Print these pages while the computer is working. If it fails, the station can continue on \
                 paper."))
        }
        ul {
            li {
                p {
                    a href=(url(language, "/paper/voters")) { (language.say("Voter list with admitted voters marked")) }
                }
            }
            li { p { a href=(url(language, "/paper/admitted")) { (language.say("List numbers of the admitted voters")) } } }
            li { p { a href=(url(language, "/paper/protocol")) { (language.say("Blank protocol")) } } }
        }
        @if site.desk().definition().constituencies().len() > 1 {
            form method="get" action=(url(language, "/paper/protocol")) autocomplete="off" {
                p {
                    (language.say("If the boxes may contain ballots for other constituencies, print a protocol that \
                         includes them:"))
                }
                (FormField::number("also", language.say("Constituency numbers, separated by spaces")))
                button.quiet { (language.say("Blank protocol")) }
            }
        }
    };
    render_page(&site, language, "/paper", &main)
}

/// Renders a heading with the station, unit and time of printing.
fn heading(site: &PageState, language: Language, title: &str) -> Html {
    let station = site.desk().station();
    let now = format_date_time(site.desk().now_ms());
    html! {
        h1 { (title) }
        p {
            (station_title(&station.title, station.station_kind, language)) ". "
            (desk_title(site.desk(), language)) ". " (now)
        }
    }
}

async fn voters(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    let listed = site.desk().list();
    let day = site.desk().day();
    let [own, other] = day.admitted();
    let nameless = if listed.is_empty() { 0 } else { site.desk().listed().unwrap_or(0).saturating_sub(listed.len()) };
    let main = html! {
        (render_print_button(language))
        article.paper {
            (heading(&site, language, language.say("Voter list with admitted voters marked")))
            table {
                tr { td { (language.say("Voters admitted from this station")) } td.n { (own) } }
                tr { td { (super::reports::visitors_label(&site, language)) } td.n { (other) } }
            }
            @if listed.is_empty() {
                p.notice.bad {
                    (language.say("This device has no voter names. Ask the registry for an offline voter list with \
                         names, or use the station's printed list."))
                }
            } @else {
                p {
                    (language.say("A voter with no time shown here and no signature on any list signs and receives a \
                         ballot. No time is shown for voters who came after this page was printed or were admitted \
                         elsewhere."))
                }
                @if nameless > 0 {
                    p.notice.bad {
                        (say!(language, "Voters on the roll whose names are missing here: {count}", count = nameless))
                    }
                }
                ol.voters {
                    @for (number, voter) in (1..).zip(&listed) {
                        li {
                            span { (number) }
                            span { (voter.name) }
                            span { @if let Some(at_ms) = voter.admitted_ms { (format_time_of_day(at_ms)) } }
                        }
                    }
                }
            }
        }
    };
    render_page(&site, language, "/paper/voters", &main)
}

/// Renders one sheet that brings a printed voter list up to date.
async fn admitted_numbers(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    let listed = site.desk().list();
    let main = html! {
        (render_print_button(language))
        article.paper {
            (heading(&site, language, language.say("List numbers of the admitted voters")))
            p {
                (say!(
                    language,
                    "The voters with these numbers on the printed list have been admitted. Use this sheet only with a \
                     list whose last number is {last}.",
                    last = listed.len()
                ))
            }
            p.admitted-numbers {
                @for (number, _) in (1..).zip(&listed).filter(|(_, voter)| voter.admitted_ms.is_some()) { (number) " " }
            }
        }
    };
    render_page(&site, language, "/paper/admitted", &main)
}

async fn blank_protocol(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    query: FormData,
) -> Response {
    let Some(sheet) = sheet(&site, &query) else { return StatusCode::NOT_FOUND.into_response() };
    render_page(&site, language, "/paper/protocol", &protocol::render_blank(&site, &sheet, language))
}
