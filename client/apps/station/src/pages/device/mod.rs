//! The API for vendors' terminals and ballot scanners: JSON over HTTP on this machine (docs/guides/vendors.md).
//!
//! `openapi.json` is the contract, and is written by hand. The API holds no member's key, so it only prepares the
//! scanner's counts and the protocol, which the members then sign on the pages. Every request may be repeated.
//!
//! | module | purpose |
//! |---|---|
//! | `access` | requires the device's token |
//! | `problem` | errors, each with its code |
//! | `voters` | identifies a voter, and hears whether they got their ballot |
//! | `counts` | takes the scanner's counts and the protocol's figures |
//! | `records` | says how far a record has come, and fetches its receipt |

mod access;
mod counts;
mod problem;
mod records;
mod voters;

use super::PageState;
use axum::extract::State;
use axum::http::header;
use axum::middleware::{from_fn_with_state, map_response};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{any, get, post};
use axum::{Json, Router};
use problem::DeviceError;
use serde::Serialize;
use std::sync::Arc;

pub(super) fn router(site: Arc<PageState>) -> Router {
    let document = ([(header::CONTENT_TYPE, "application/json")], include_str!("openapi.json"));
    Router::new()
        .route("/device/v1/openapi.json", get(move || std::future::ready(document)))
        .route("/device/v1/state", get(state))
        .route("/device/v1/identify", post(voters::identify))
        .route("/device/v1/ballot", post(voters::ballot))
        .route("/device/v1/scanner", post(counts::scanner))
        .route("/device/v1/form", get(counts::form))
        .route("/device/v1/protocol", post(counts::protocol))
        .route("/device/v1/records/{record}", get(records::show))
        .route("/device/v1/records/{record}/receipt", get(records::receipt))
        .route("/device/v1/{*unknown}", any(async || DeviceError::NoSuchRoute))
        .method_not_allowed_fallback(async || DeviceError::WrongMethod)
        .layer(map_response(problem::convert_rejection))
        .layer(from_fn_with_state(Arc::clone(&site), access::require_token))
        .with_state(site)
}

#[derive(Serialize)]
struct StateResponse {
    station: u32,
    unit: u32,
    open: bool,
    closed: bool,
    offline: bool,
    admitted: u32,
    ballots_due: usize,
    not_sent: usize,
    offline_allowance_left: u32,
    may_exceed_allowance: bool,
}

async fn state(State(site): State<Arc<PageState>>) -> Response {
    let desk = site.desk();
    let day = site.desk().day();
    let allowance = desk.admission().offline_allowance();
    Json(StateResponse {
        station: desk.unit().station,
        unit: desk.unit().unit,
        open: day.is_open(),
        closed: day.is_closed(),
        offline: day.is_offline(),
        admitted: day.admitted().iter().sum(),
        ballots_due: day.due().len(),
        not_sent: desk.not_sent(),
        offline_allowance_left: allowance.left,
        may_exceed_allowance: allowance.may_exceed,
    })
    .into_response()
}
