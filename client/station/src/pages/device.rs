//! The local API for a country's existing identification devices and ballot scanners: JSON over HTTP on this machine
//! (docs/guides/station.md). The device recognises the person and supplies their personal number, and the desk replies
//! with what to do. A scanner supplies its final counts.

use super::PageState;
use super::answers::{LoggedAnswer, RequestOrigin};
use crate::DeskAnswer;
use crate::count::ScannerError;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use tamga_author::counting::CountsByConstituency;
use tamga_words::Language;
use zeroize::Zeroize as _;

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new()
        .route("/device/v1/identify", post(identify))
        .route("/device/v1/ballot", post(ballot))
        .route("/device/v1/scanner", post(scanner))
        .route("/device/v1/state", get(state))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Identify {
    personal_number: String,
    /// How the voter was identified, for example by fingerprint or by document.
    method: Method,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    Fingerprint = 1,
    Face = 2,
    Application = 3,
    Document = 4,
}

#[derive(Serialize)]
struct IdentifyResponse {
    /// The id of this response. The device sends the id back when it reports whether the ballot was handed out.
    id: String,
    answer: &'static str,
    /// Whether a ballot is to be printed and handed out.
    ballot: bool,
    constituency: Option<u32>,
    text: Texts,
    /// Whether the clerk must first check that the voter has not signed the paper list.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    check_paper_list: bool,
}

/// The headline and the explanation of the desk's answer in each language, for the device's display.
#[derive(Serialize)]
struct Texts {
    ky: [String; 2],
    ru: [String; 2],
    en: [String; 2],
}

async fn identify(State(site): State<Arc<PageState>>, Json(mut request): Json<Identify>) -> Response {
    let LoggedAnswer { id, answer, .. } =
        site.identify(&request.personal_number, request.method as u8, RequestOrigin::Device).await;
    request.personal_number.zeroize();
    let text = |language: Language| answer.text_for_desk(site.desk().context(), language);
    let text = Texts { ky: text(Language::Ky), ru: text(Language::Ru), en: text(Language::En) };
    let name = answer.name();
    let ballot = answer.is_ballot();
    let constituency = answer.constituency();
    let check_paper_list = ballot && site.desk().context().lacks_earlier_day();
    Json(IdentifyResponse { id, answer: name, ballot, constituency, text, check_paper_list }).into_response()
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Ballot {
    handed_out: bool,
    /// The id that was returned when this ballot's voter was identified. If it is omitted, the request applies to the
    /// voter whom the device identified last.
    id: Option<String>,
}

async fn ballot(State(site): State<Arc<PageState>>, Json(ballot): Json<Ballot>) -> Response {
    let is_named = ballot.id.is_some();
    let id = ballot.id.or_else(|| site.answers().last_for_device());
    let recorded = match id {
        Some(id) => site.record_ballot(&id, ballot.handed_out).await,
        // A device that only prints ballots is reporting on the voter whom the clerk typed in.
        None if ballot.handed_out => site.desk().ballot_given().await.map(|()| true),
        None => site.desk().keep_ballot().await.map(|()| true),
    };
    match recorded {
        Ok(false) if is_named => {
            (StatusCode::CONFLICT, "this answer is out of date or has no ballot; identify the voter again\n")
                .into_response()
        }
        Ok(_) => StatusCode::NO_CONTENT.into_response(),
        Err(error) => {
            let answer = DeskAnswer::Disk(error.to_string());
            (StatusCode::INSUFFICIENT_STORAGE, answer.headline(Language::En)).into_response()
        }
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ScannerReport {
    counts: CountsByConstituency,
}

/// Stores a scanner's final counts for the members to sign. Counts sent before closing time are refused. The station's
/// pages would display them, and watching the totals change would reveal each voter's choice.
async fn scanner(State(site): State<Arc<PageState>>, Json(report): Json<ScannerReport>) -> Response {
    let desk = site.desk();
    let result = match desk.context().is_before_closing_time().await {
        true => Err(ScannerError::NotExpected),
        false => desk.counting().enter_scanner_counts(report.counts),
    };
    let Err(error) = result else { return StatusCode::NO_CONTENT.into_response() };
    let status = match error {
        ScannerError::NotExpected => StatusCode::CONFLICT,
        ScannerError::Counts(_) => StatusCode::UNPROCESSABLE_ENTITY,
        ScannerError::Desk(_) => StatusCode::INSUFFICIENT_STORAGE,
    };
    (status, format!("{error}\n")).into_response()
}

#[derive(Serialize)]
struct StateResponse {
    station: u32,
    unit: u32,
    open: bool,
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
        offline: day.is_offline(),
        admitted: day.admitted().iter().sum(),
        ballots_due: day.due().len(),
        not_sent: desk.not_sent(),
        offline_allowance_left: allowance.left,
        may_exceed_allowance: allowance.may_exceed,
    })
    .into_response()
}
