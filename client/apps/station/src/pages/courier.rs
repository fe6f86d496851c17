//! The page from which a station without a connection saves its unsent records for a courier.

use super::PageState;
use super::layout::render_page;
use crate::context::format_date_time;
use axum::Router;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use maud::{Html, html};
use std::sync::Arc;
use tamga_web::{PageLanguage, error_notice, url};
use tamga_words::{Language, say};

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new().route("/{language}/finish/courier", get(show)).route("/{language}/finish/courier/file", get(download))
}

/// Renders the checklist's link to this page, if anything is waiting for a connection.
pub(super) fn render_link(site: &PageState, language: Language) -> Html {
    html! {
        @if site.desk().context().device().not_sent() > 0 {
            a.button.quiet #courier href=(url(language, "/finish/courier")) {
                (language.say("No connection? Send a file by courier"))
            }
        }
    }
}

async fn show(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    render(&site, &html! {}, language)
}

fn render(site: &PageState, error: &Html, language: Language) -> Response {
    let desk = site.desk();
    let main = html! {
        h1 { (language.say("Courier file")) }
        (error)
        @if desk.delivery().leaves_scan_behind() {
            (error_notice(language.say("The file lacks the scan, which is too large or shows the scanner's secret \
                 counts. Attach a scan of the protocol alone.")))
        } @else {
            p { (language.say("The file holds everything that has not been sent. Only the ledger's servers can read it.")) }
        }
        @if !desk.delivery().is_embargo_over() {
            p.waits {
                (say!(
                    language,
                    "Counts may not leave this computer before {time}. A file saved earlier lacks the protocol.",
                    time = format_date_time(desk.protocol_due_ms())
                ))
            }
        } @else if desk.counting().signed_count().is_none() {
            p.waits { (language.say("The protocol is not signed yet, so the file will lack it.")) }
        } @else if desk.delivery().needs_scan() {
            p.waits { a href=(url(language, "/finish/scan")) { (language.say("Attach a scan of the signed protocol")) } }
        }
        ol {
            li { (language.say("Save the file on a USB stick.")) }
            li { (language.say("Take it to any commission that has a connection. They deliver it from their console.")) }
            li { (language.say("Keep this computer: it sends anything that is still missing once it has a connection.")) }
        }
        a.button #save href=(url(language, "/finish/courier/file")) { (language.say("Save the file")) }
    };
    render_page(site, language, "/finish/courier", &main)
}

async fn download(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    let unit = site.desk().unit();
    match site.desk().write_courier_file() {
        Ok(bytes) => {
            let disposition = format!("attachment; filename=\"{}-{}.courier\"", unit.station, unit.unit);
            ([(header::CONTENT_DISPOSITION, disposition)], bytes).into_response()
        }
        Err(error) => render(&site, &error_notice(&language.translate_error(&error)), language),
    }
}
