//! The console's browser interface.
//!
//! | module | purpose |
//! |---|---|
//! | `page` | what every handler needs: the audited state, whose console this is, and the layout |
//! | `board`, `station` | the live board, and one station's page |
//! | `enrolment` | the members' table, the sheets, and the stations' requests |
//! | `acts`, `cases`, `tables`, `keys` | lists of those records, and the forms that draft them |
//! | `next` | the election's steps, and the forms for stage seals |
//! | `paper_audit` | the paper audit's status, plan, dice roll and boards |
//! | `queue` | the records that wait for signatures, and signing them |
//! | `describe`, `result` | what a record says, and what it does to the result |
//! | `fields`, `documents` | form fields that several pages share |
//!
//! A form only drafts. It redirects to the new item of the queue, where signers read the record before they sign it.

mod acts;
mod board;
mod cases;
mod describe;
mod documents;
mod enrolment;
mod fields;
mod keys;
mod next;
mod page;
mod paper_audit;
mod queue;
mod result;
mod station;
mod tables;
#[cfg(test)]
mod tests;

pub use board::render_board;

use super::Console;
use crate::service::SHEET_CSS;
use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::http::header;
use axum::routing::get;
use std::sync::Arc;
use tamga_station::pages::kit::{script, stylesheet};

/// The maximum size of an HTTP request's body. It is large enough for a scanned court decision.
const REQUEST_BYTES_MAX: usize = 32 << 20;

type Routes = Router<Arc<Console>>;

pub(super) fn router(console: Arc<Console>) -> Router {
    let assets = Router::new()
        .route("/console.css", get(async || stylesheet(include_str!("console.css"))))
        .route("/sheet.css", get(async || stylesheet(SHEET_CSS)))
        .route("/console.js", get(async || script(include_str!("console.js"))));
    let pages = [
        board::routes(),
        station::routes(),
        enrolment::routes(),
        acts::routes(),
        cases::routes(),
        tables::routes(),
        keys::routes(),
        next::routes(),
        paper_audit::routes(),
        queue::routes(),
        documents::routes(),
    ];
    pages.into_iter().fold(assets, Router::merge).layer(DefaultBodyLimit::max(REQUEST_BYTES_MAX)).with_state(console)
}

/// Returns a response that the browser saves as a file. `name` must be plain ASCII without quotes.
fn download(name: &str, bytes: Vec<u8>) -> axum::response::Response {
    let headers = [
        (header::CONTENT_TYPE, "application/octet-stream".to_owned()),
        (header::CONTENT_DISPOSITION, format!("attachment; filename=\"{name}\"")),
    ];
    axum::response::IntoResponse::into_response((headers, bytes))
}
