//! The console's browser interface.
//!
//! | module | purpose |
//! |---|---|
//! | `page` | what every handler needs: the audited state, whose console this is, and the layout |
//! | `board`, `station` | the live board, and one station's page |
//! | `accounts` | the assessment: a station's accounts side by side, and the evidence for signers |
//! | `station_file`, `late_admissions` | delivers a courier's file; its admissions after the Voting seal |
//! | `import` | publishes the commission's export on a ledger of protocols |
//! | `enrolment` | the members' table, the sheets, and the stations' requests |
//! | `acts`, `cases`, `tables`, `keys` | lists of those records, and the forms that draft them |
//! | `overview`, `print` | turnout, progress and health; the result, tables and acts as sheets to print |
//! | `paper`, `requests` | the form for a paper protocol; requests for keys, and the holders' appointment |
//! | `places`, `act_groups` | the search for a place; acts that cover many places |
//! | `next`, `retention` | the election's steps, and the forms for stage seals and the retention period |
//! | `paper_audit` | the paper audit's status, plan, dice roll and boards |
//! | `queue` | the records that wait for signatures, and signing them |
//! | `key_forms`, `case_history` | the evidence for stations' keys, and a case's steps and documents |
//! | `delegation`, `notices` | daily keys, and what waits for the user |
//! | `succession` | the notices about a predecessor and successors |
//! | `result` | each contest's status and figures |
//! | `describe`, `effect` | what a record says, and what it does to the result |
//! | `fields`, `documents` | form fields that several pages share |
//!
//! A form only drafts. It redirects to the new item of the queue, where signers read the record before they sign it.

mod accounts;
mod act_fields;
mod act_groups;
#[cfg(test)]
mod act_tests;
mod acts;
mod board;
mod case_history;
mod cases;
mod delegation;
mod describe;
mod disputed;
mod documents;
mod effect;
mod enrolment;
mod fields;
mod import;
mod key_forms;
mod keys;
mod late_admissions;
mod next;
mod notices;
#[cfg(test)]
mod open_seat_tests;
mod overview;
mod page;
mod paper;
mod paper_audit;
mod places;
mod print;
mod queue;
mod requests;
mod result;
mod retention;
#[cfg(test)]
mod running_tests;
mod station;
mod station_file;
mod succession;
mod tables;
#[cfg(test)]
mod tests;

pub use board::render_board;
pub(super) use import::ImportState;

use super::Console;
use crate::service::SHEET_CSS;
use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::http::header;
use axum::routing::get;
use std::sync::Arc;
use tamga_web::{script, stylesheet};

/// The maximum size of an HTTP request's body. It is large enough for a scanned court decision.
const REQUEST_BYTES_MAX: usize = 32 << 20;

type Routes = Router<Arc<Console>>;

pub(super) fn router(console: Arc<Console>) -> Router {
    let assets = Router::new()
        .route("/form.css", get(async || stylesheet(tamga_protocol_form::STYLESHEET)))
        .route(
            "/console.css",
            get(async || stylesheet(concat!(include_str!("console.css"), tamga_labels::accounts_css!()))),
        )
        .route("/sheet.css", get(async || stylesheet(SHEET_CSS)))
        .route("/console.js", get(async || script(include_str!("console.js"))));
    let pages = [
        board::routes(),
        station::routes(),
        station_file::routes(),
        enrolment::routes(),
        acts::routes(),
        cases::routes(),
        tables::routes(),
        import::routes(),
        keys::routes(),
        next::routes(),
        retention::routes(),
        overview::routes(),
        paper::routes(),
        places::routes(),
        print::routes(),
        requests::routes(),
        paper_audit::routes(),
        queue::routes(),
        documents::routes(),
        delegation::routes(),
        key_forms::routes(),
        notices::routes(),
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
