//! A terminal recognises a person and supplies their personal number, and the desk says what to do.

use super::problem::DeviceError;
use super::records::RecordProgress;
use crate::pages::PageState;
use crate::pages::answers::{LoggedAnswer, RequestOrigin};
use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use tamga_ledger::kinds::Code;
use tamga_words::Language;
use zeroize::Zeroize as _;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Identify {
    personal_number: String,
    /// How the voter was identified, for example by fingerprint or by document.
    method: Method,
    /// A name that is new for each visit to the terminal, and the same in each retry.
    request_id: Option<String>,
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
    /// The record with which this desk has admitted the voter, now or earlier.
    #[serde(skip_serializing_if = "Option::is_none")]
    identification: Option<RecordProgress>,
}

/// The headline and the explanation of the desk's answer in each language, for the device's display.
#[derive(Serialize)]
struct Texts {
    ky: [String; 2],
    ru: [String; 2],
    en: [String; 2],
}

pub(super) async fn identify(State(site): State<Arc<PageState>>, Json(mut request): Json<Identify>) -> Response {
    let origin = RequestOrigin::Device(request.request_id.as_deref());
    let logged = site.identify(&request.personal_number, Code::from_number(request.method as u8), origin).await;
    request.personal_number.zeroize();
    let identification = RecordProgress::from_visit(site.desk(), |voter, _| logged.voter() == Some(*voter));
    let LoggedAnswer { id, answer, .. } = logged;
    let text = |language: Language| answer.text_for_desk(site.desk().context(), language);
    let text = Texts { ky: text(Language::Ky), ru: text(Language::Ru), en: text(Language::En) };
    let name = answer.name();
    let ballot = answer.is_ballot();
    let constituency = answer.constituency();
    let check_paper_list = ballot && site.desk().context().lacks_earlier_day();
    Json(IdentifyResponse { id, answer: name, ballot, constituency, text, check_paper_list, identification })
        .into_response()
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Ballot {
    handed_out: bool,
    /// The id that was returned when this ballot's voter was identified. If it is omitted, the request applies to the
    /// voter whom the device identified last.
    id: Option<String>,
}

pub(super) async fn ballot(State(site): State<Arc<PageState>>, Json(ballot): Json<Ballot>) -> Response {
    let is_named = ballot.id.is_some();
    let id = ballot.id.or_else(|| site.answers().last_for_device());
    // After a restart, only the annex knows the device's last answer. The clerk may have typed in a voter since.
    let is_idle = !site.desk().can_keep_ballot();
    let id = id.or_else(|| site.desk().admission().device_answer().filter(|_| is_idle).map(|last| last.id));
    let recorded = match id {
        Some(id) => site.record_ballot(&id, ballot.handed_out).await,
        // A device that only prints ballots is reporting on the voter whom the clerk typed in.
        None if ballot.handed_out => site.desk().ballot_given().await.map(|()| true),
        None => site.desk().keep_ballot().await.map(|()| true),
    };
    match recorded {
        Ok(false) if is_named => DeviceError::OutdatedAnswer.into_response(),
        Ok(_) => StatusCode::NO_CONTENT.into_response(),
        Err(error) => DeviceError::DiskFailed(error.to_string()).into_response(),
    }
}
