//! The HTTP endpoint for signed inquiries (`ledger::inquiry`), which ask whether a voter is on the roll and has been
//! admitted. The gRPC `submission` service offers the same call.
//!
//! An inquiry is only accepted in a POST body. Logs, caches and browsers store URLs, and a voter's tag must not end up
//! there.

use axum::Json;
use axum::body::{Body, to_bytes};
use axum::extract::State;
use axum::response::{IntoResponse as _, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, header};
use serde::Deserialize;
use serde_json::json;
use tamga_ledger::inquiry::{INQUIRY_BYTES_MAX, InquiryError};

use super::SiteState;
use super::problem::Problem;
use crate::core::InquiryFailed;

/// The route for inquiries about whether a voter has been admitted.
pub(super) const INQUIRIES: &str = "/api/v1/inquiries";
const CBOR: &str = "application/cbor";
const JSON: &str = "application/json";
/// Maximum body size: enough for a base64 inquiry and the JSON around it.
const BODY_BYTES_MAX: usize = 2 * INQUIRY_BYTES_MAX;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct InquiryRequest {
    inquiry: String,
}

/// `POST /api/v1/inquiries` takes a signed inquiry as CBOR, or as JSON with the same bytes in base64. The signed answer
/// uses the request's format.
pub(super) async fn ask(State(site): SiteState, headers: HeaderMap, body: Body) -> Result<Response, Problem> {
    let given = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let media = given.split(';').next().unwrap_or_default().trim();
    let as_json = media.eq_ignore_ascii_case(JSON);
    if !as_json && !media.eq_ignore_ascii_case(CBOR) {
        return Err(Problem::media_type());
    }
    let body = to_bytes(body, BODY_BYTES_MAX).await;
    let body = body.map_err(|_| Problem::bad_inquiry(&format!("The body is longer than {BODY_BYTES_MAX} bytes.")))?;
    let inquiry = if as_json { decode_json_inquiry(&body)? } else { body };
    let answer = site.core.inquire(inquiry).await.map_err(|error| problem(&error))?;
    let mut response = if as_json {
        Json(json!({ "answer": BASE64.encode(answer) })).into_response()
    } else {
        ([(header::CONTENT_TYPE, CBOR)], answer).into_response()
    };
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    Ok(response)
}

/// Extracts the inquiry from a JSON body. Error messages never echo the input.
fn decode_json_inquiry(body: &[u8]) -> Result<Bytes, Problem> {
    let asked: Option<InquiryRequest> = serde_json::from_slice(body).ok();
    let inquiry = asked.and_then(|asked| BASE64.decode(asked.inquiry).ok());
    inquiry.map(Bytes::from).ok_or_else(|| {
        Problem::bad_inquiry(
            "The body must be a JSON object whose only field, \"inquiry\", is the signed inquiry in base64.",
        )
    })
}

fn problem(error: &InquiryFailed) -> Problem {
    match error {
        InquiryFailed::Refused(why @ (InquiryError::Codec(_) | InquiryError::Content)) => {
            Problem::bad_inquiry(&why.to_string())
        }
        InquiryFailed::Refused(why) => Problem::may_not_ask(&why.to_string()),
        InquiryFailed::Unavailable(why) => Problem::no_quorum_now(&why.to_string()),
    }
}
